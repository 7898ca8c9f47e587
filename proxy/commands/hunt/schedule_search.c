/* The parent's side of the search by schedules: which kind of job gets the time.
 *
 * While the search goes on, examinations get half of the jobs and a fifth of the time. If findings still wait for them,
 * the search is over when a fifth of the budget is left, and earlier by the time that live runs need. The search goes
 * on with the time that those leave. At the end of the budget all jobs are stopped. */
#include "schedule_state.h"

#include "code_coverage.h"
#include "proxy/base/files/files.h"

#include <inttypes.h>
#include <stdio.h>

#define LIVE_FACTOR     3 /* live runs at once for each job: they mostly wait */
#define SHARE           5 /* examinations get one part in so many of the time */
#define LIVE_SHARE      3 /* live runs that need more than one part in so many of the budget get no time reserved */
#define SHRINK_RUNS_MIN 8 /* with less time than so many surveys take, shrinking waits for the end of the search */

const struct tc_adversary_class tc_hunt_swarm = {
    .name = "swarm",
    .summary = "a few faults of a drawn subset of all kinds, aimed at events of the protocol; with --corpus, varies "
               "the runs that reach new states",
    .source = "Groce et al., Swarm testing, ISSTA'12; Meng et al., Greybox fuzzing of distributed systems, CCS'23"};

const struct tc_adversary_class tc_hunt_operations = {
    .name = "operations",
    .summary = "one incident of operation in each run, such as a power loss, a damaged disk, a joining replica or an "
               "upgrade, often beside a fault of the network or a lie",
    .source = "operators' public reports on CometBFT, Cosmos SDK and Fabric networks"};

/* ---- the budget ---- */

static uint64_t subtract_ns(uint64_t ns, uint64_t less_ns)
{
    return ns > less_ns ? ns - less_ns : 0;
}

static uint32_t count_live_jobs(const struct tc_hunt_request *request)
{
    return request->can_run_live_twice ? LIVE_FACTOR * request->jobs : 1;
}

static uint64_t get_survey_ns(const struct tc_search *s)
{
    return s->surveys[0] ? s->surveys[0]->took_ns : 0;
}

/* The rest of the budget without the time for live runs. */
static uint64_t find_examining_left_ns(const struct tc_search *s)
{
    const uint64_t live_ns =
        tc_examiner_live_ns(&s->examiner, count_live_jobs(s->request), s->request->budget_ns / LIVE_SHARE);
    return subtract_ns(tc_hunt_left_ns(s->hunt), live_ns);
}

static uint64_t find_search_left_ns(const struct tc_search *s)
{
    const bool is_owed = !s->request->find_only && tc_examiner_count_waiting(&s->examiner) > 0;
    return subtract_ns(find_examining_left_ns(s), is_owed ? s->request->budget_ns / SHARE : 0);
}

static bool is_searching(const struct tc_search *s)
{
    return find_search_left_ns(s) > 0 && tc_queue_is_waiting(&s->queue, s->hunt->limit);
}

/* The real time for shrinking one run. After the search, the findings that wait share the rest. */
static uint64_t find_shrinking_ns(const struct tc_search *s)
{
    const uint32_t jobs = s->request->jobs, waiting = tc_examiner_count_waiting(&s->examiner);
    if (s->request->budget_ns == 0)
        return TC_NEVER_NS;
    const uint64_t left_ns = find_examining_left_ns(s),
                   share_ns = subtract_ns(s->request->budget_ns / SHARE * jobs, s->examined_ns);
    if (is_searching(s))
        return share_ns < left_ns / 2 ? share_ns : left_ns / 2;
    return waiting > jobs ? left_ns / waiting * jobs : left_ns;
}

static enum tc_examining choose_examining(const struct tc_search *s)
{
    const uint64_t least_ns = SHRINK_RUNS_MIN * get_survey_ns(s);
    const bool has_time = find_shrinking_ns(s) >= least_ns;
    if (!is_searching(s))
        return has_time ? TC_EXAMINE_AGAIN : TC_EXAMINE_NEW;
    const bool has_share = (SHARE - 1) * (s->examined_ns + least_ns) <= s->searched_ns;
    return has_time && has_share && 2 * s->examining < s->request->jobs ? TC_EXAMINE_AGAIN : TC_EXAMINE_STORE;
}

/* ---- the jobs ---- */

static int fill_job(struct tc_hunt *hunt, void *shared, struct tc_error *err)
{
    struct tc_search *s = hunt->search;
    struct tc_schedule_job *job = shared;
    const uint64_t shrinking_ns = find_shrinking_ns(s);
    if (!s->request->find_only && tc_examiner_next(&s->examiner, choose_examining(s), job)) {
        job->limit_ns = shrinking_ns;
        job->is_limit_final = !is_searching(s);
        s->examining++;
        return 1;
    }
    job->limit_ns = find_search_left_ns(s);
    return job->limit_ns > 0 ? tc_search_fill_runs(s, job, err) : 0;
}

static int fill_live_job(struct tc_hunt *hunt, void *job, struct tc_error *err)
{
    struct tc_search *s = hunt->search;
    return tc_examiner_next_live(&s->examiner, tc_hunt_left_ns(hunt), job);
}

static int take_job(struct tc_hunt *hunt, const struct tc_hunt_ended *ended, struct tc_error *err)
{
    struct tc_search *s = hunt->search;
    const struct tc_schedule_job *job = tc_search_settle_job(ended);
    if (job->kind == TC_JOB_RUN) {
        s->searched_ns += job->took_ns;
        const int status = tc_search_end_runs(s, job, ended->is_cut, err);
        return status < 0 ? status : tc_search_take_runs(s, err);
    }
    s->examining -= job->kind != TC_JOB_LIVE;
    s->examined_ns += job->kind == TC_JOB_LIVE ? 0 : job->took_ns;
    tc_examiner_take(&s->examiner, job, ended->is_cut);
    return 0;
}

/* ---- the search ---- */

static int open_search(struct tc_hunt *hunt, struct tc_error *err)
{
    const struct tc_hunt_request *request = hunt->request;
    struct tc_search *s = hunt->search;
    struct tc_schedule_reader *reader;
    s->hunt = hunt;
    s->request = request;
    s->result = hunt->result;
    s->sent = json_array();
    if (!s->sent)
        return tc_error_set(err, TC_EMEMORY, "no memory for a hunt");
    int status = tc_schedule_reader_open(request->run->lua_dir, &reader, err);
    if (status == 0)
        status = tc_queue_init(&s->queue, hunt->result->next[0], request->shards, request->jobs,
                               tc_schedule_has_lives(request), err);
    for (uint32_t i = 0; status == 0 && i < hunt->result->ahead_count; i++)
        tc_queue_pass_over(&s->queue, hunt->result->ahead[i]);
    if (status == 0)
        status = tc_examiner_init(&s->examiner, hunt, reader, err);
    if (status == 0)
        status = tc_corpus_open(request->corpus, reader, &s->corpus, err);
    tc_schedule_reader_free(reader);
    return status;
}

/* Live runs have the machine to themselves. */
static int run_live(struct tc_hunt *hunt, struct tc_error *err)
{
    const struct tc_hunt_stage stage = {
        .jobs = count_live_jobs(hunt->request), .fill = fill_live_job, .take = take_job, .ends_at_budget = true};
    const uint64_t run_max_ns = hunt->run_max_ns;
    tc_hunt_limit_run(hunt, TC_SCHEDULE_RUN_MAX_NS);
    const int status = tc_hunt_do_jobs(hunt, &stage, err);
    tc_hunt_limit_run(hunt, run_max_ns);
    return status;
}

static int search_schedules(struct tc_hunt *hunt, struct tc_error *err)
{
    const struct tc_hunt_stage runs = {
        .jobs = hunt->request->jobs, .fill = fill_job, .take = take_job, .ends_at_budget = true};
    tc_hunt_set_timed(hunt, true);
    tc_hunt_limit_run(hunt, TC_SCHEDULE_RUN_MAX_NS);
    tc_code_coverage_open(hunt->request->dir, hunt->result);
    int status = open_search(hunt, err);
    if (status == 0)
        status = tc_search_survey(hunt->search, err);
    while (status == 0) {
        status = tc_hunt_do_jobs(hunt, &runs, err);
        if (status == 0)
            status = run_live(hunt, err);
        if (tc_hunt_interrupted() || !is_searching(hunt->search))
            break;
    }
    return status;
}

static void describe_progress(const struct tc_hunt *hunt, char *line, size_t size)
{
    const struct tc_search *s = hunt->search;
    const struct tc_hunt_result *r = hunt->result;
    snprintf(line, size, "%.0f s   %" PRIu64 " runs   %" PRIu64 " states   %u finding%s%s", r->seconds,
             tc_hunt_total(r).runs, r->states, r->group_count, r->group_count == 1 ? "" : "s",
             s->examining ? "   shrinking" : "");
}

static int finish_search(struct tc_hunt *hunt, int status, struct tc_error *err)
{
    struct tc_search *s = hunt->search;
    char scratch[700];
    if (s->corpus) { /* it is opened last */
        status = status < 0 ? status : tc_search_take_rest(s, err);
        tc_examiner_finish(&s->examiner);
        tc_search_count_states(s);
    }
    snprintf(scratch, sizeof scratch, "%s/" TC_HUNT_SCRATCH, hunt->request->dir);
    (void)tc_files_remove(scratch, NULL);
    tc_code_coverage_finish(hunt->result);
    tc_examiner_free(&s->examiner);
    tc_corpus_free(s->corpus);
    json_decref(s->sent);
    tc_queue_free(&s->queue, tc_search_free_run);
    for (size_t i = 0; i < 1 + TC_JOB_SETTINGS; i++)
        tc_search_free_run(s->surveys[i]);
    return status;
}

const struct tc_hunt_search tc_hunt_by_schedules = {
    .state_size = sizeof(struct tc_search),
    .job_size = sizeof(struct tc_schedule_job),
    .search = search_schedules,
    .work = tc_schedule_job_do,
    .describe = describe_progress,
    .finish = finish_search,
};
