/* The parent's side of the search by schedules. Results are taken in the order of the runs' numbers, and a schedule
 * enters the corpus only for runs that are a window later. So the search does not depend on which job ends first. */
#include "schedule_search.h"

#include "corpus.h"
#include "injectors/process/process.h"
#include "proxy/base/random.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WINDOW_MIN  32 /* runs */
#define RUN_FACTOR  30 /* in virtual time a run may take so many times as long as the one without faults … */
#define RUN_MIN_NS  UINT64_C(30000000000)  /* … and at least this long */
#define RUN_MAX_NS  UINT64_C(600000000000) /* real time of any run */
#define LIVE_FACTOR 3                      /* live runs at once for each job: they mostly wait */
#define SLOW_MIN    1.5                    /* times slower: less is not listed */

_Static_assert(WINDOW_MIN > TC_HUNT_STRATEGIES_MAX, "a window has a run that is not skipped");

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

/* A run that has ended, and waits for those before it. */
struct ended {
    bool is_there;
    uint64_t took_ns;
    struct tc_error error;
    struct tc_run_outcome outcome;
};

struct search {
    const struct tc_hunt_request *request;
    struct tc_hunt_result *result;
    struct tc_hunt *hunt;
    struct tc_corpus *corpus;
    struct tc_examiner examiner;
    struct ended *window;
    json_t *sent;                              /* the types of message that surveys have listed */
    uint64_t unlisted;                         /* types and fields that they had to leave out */
    struct ended surveys[1 + TC_JOB_SETTINGS]; /* by their setting */
    uint32_t survey_count, surveys_wanted;     /* that were started; that the present stage is to start */
    uint32_t window_size;
    uint32_t examining;                /* jobs */
    uint64_t next;                     /* the next run to start; result->next[0] is the next one to take */
    uint64_t searched_ns, examined_ns; /* sums of the jobs' times */
};

static struct ended *find_place(const struct search *s, uint64_t index)
{
    return &s->window[index / s->request->shards % s->window_size];
}

static void count_states(struct search *s)
{
    struct tc_hunt_result *r = s->result;
    if (tc_corpus_states(s->corpus) > r->states)
        r->states = tc_corpus_states(s->corpus);
    r->corpus_size = tc_corpus_size(s->corpus);
    tc_hunt_add_point(r, r->seconds);
}

/* Copies a text that is only shown. If it is too long, it ends with an ellipsis after a whole character. */
static void copy_abridged(char *to, size_t size, const char *text)
{
    if ((size_t)snprintf(to, size, "%s", text) < size)
        return;
    size_t len = size - sizeof "…";
    while (len > 0 && (to[len] & 0xc0) == 0x80)
        len--;
    memcpy(to + len, "…", sizeof "…");
}

/* ---- what a job brings back ---- */

static const struct tc_schedule_job *settle_job(const struct tc_hunt_ended *ended)
{
    struct tc_schedule_job *job = ended->job;
    if (ended->failure)
        job->error = *ended->failure;
    if (!ended->is_complete)
        job->outcome.is_finished = job->is_repeated = false;
    return job;
}

static void keep_ended(struct ended *run, const struct tc_schedule_job *job)
{
    assert(!run->is_there);
    run->is_there = true;
    run->took_ns = job->took_ns;
    run->error = job->error;
    if (job->outcome.is_finished)
        run->outcome = job->outcome;
    else
        memset(&run->outcome, 0, sizeof run->outcome);
}

/* Reads the table that lua/hunt/schedule.lua has handed over. *out is NULL if there is none, and after an error. Errors
 * of tc_schedule_check. */
static int read_handed(const struct tc_run_outcome *outcome, json_t **out, struct tc_error *err)
{
    *out = NULL;
    if (outcome->schedule_len == 0)
        return 0;
    if (outcome->schedule_len > sizeof outcome->schedule)
        return tc_error_set(err, TC_ELIMIT, "expected at most %zu bytes of data from a schedule, found %zu",
                            sizeof outcome->schedule, outcome->schedule_len);
    json_t *handed = json_loadb(outcome->schedule, outcome->schedule_len, 0, NULL);
    if (!handed)
        return tc_error_set(err, TC_EMALFORMED, "cannot read the data of a schedule");
    int status = tc_schedule_check(json_object_get(handed, "faults"), err);
    if (status == 0)
        status = tc_schedule_check(json_object_get(handed, "effective"), err);
    if (status == 0)
        *out = handed;
    else
        json_decref(handed);
    return status;
}

static bool has_provoked(const struct search *s, const struct tc_run_outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->finding_count; i++)
        if (!tc_findings_is_unprovoked(s->hunt, &outcome->findings[i]))
            return true;
    return false;
}

static bool is_searching(const struct search *s)
{
    return s->next < s->hunt->limit && tc_hunt_left_ns(s->hunt) > 0;
}

/* ---- surveys ---- */

/* The oracles' bounds are tight once they have seen eight decisions, and a load counts as steady after half a second.
 * If those decisions take long, the wider bound costs less. */
static uint32_t choose_before_ds(uint64_t interval_ns)
{
    const uint64_t least_ds = 6, most_ds = 25, needed_ds = 9 * interval_ns / 100000000 + 1;
    return (uint32_t)(interval_ns == 0 ? 10 : needed_ds < least_ds || needed_ds > most_ds ? least_ds : needed_ds);
}

static int add_sent(struct search *s, const json_t *handed, struct tc_error *err)
{
    json_t *sent = json_object_get(handed, "sent");
    s->unlisted += (uint64_t)tc_json_integer(handed, "unlisted");
    if (json_is_array(sent) && json_array_extend(s->sent, sent) < 0)
        return tc_error_set(err, TC_EMEMORY, "no memory for a survey");
    return 0;
}

/* Whether one of the strategies that this shard's runs have can do something. */
static bool read_limits(struct search *s, const json_t *limits)
{
    struct tc_hunt_result *r = s->result;
    bool can_act = false;
    for (uint32_t i = 0; i < r->strategy_count; i++) {
        const json_t *limit = json_object_get(limits, r->strategies[i].name);
        copy_abridged(r->strategies[i].cannot, sizeof r->strategies[i].cannot, tc_json_string(limit, "cannot"));
        copy_abridged(r->strategies[i].lacks, sizeof r->strategies[i].lacks, tc_json_string(limit, "lacks"));
    }
    for (uint64_t i = 0; i < r->strategy_count; i++)
        can_act |= !r->strategies[tc_hunt_strategy(s->request, r->shard + i * r->shards)].cannot[0];
    return can_act;
}

/* Counts the findings of the run without faults as those of run 0. After one that keeps an attack from beginning,
 * further runs are pointless, unless it is a crash: that may be rare. */
static void take_unprovoked(struct search *s, const struct ended *survey)
{
    const struct tc_run_outcome *outcome = &survey->outcome;
    for (uint32_t i = 0; i < outcome->finding_count; i++)
        tc_findings_add_unprovoked(s->hunt, &outcome->findings[i]);
    if (s->next == s->request->shard)
        tc_examiner_add(&s->examiner, 0, outcome, NULL);
    if (!survey->error.code || strcmp(outcome->findings[0].oracle, "crashes") == 0)
        return;
    s->hunt->limit = 0;
    snprintf(s->result->error, sizeof s->result->error, "%s", survey->error.text);
}

static int fill_survey(struct tc_hunt *hunt, void *shared, struct tc_error *err)
{
    struct search *s = hunt->search;
    struct tc_schedule_job *job = shared;
    if (s->survey_count == s->surveys_wanted || (s->survey_count > 0 && !is_searching(s)))
        return 0;
    job->kind = TC_JOB_SURVEY;
    job->start = s->examiner.start;
    job->setting = s->survey_count++;
    const int status = tc_packed_set(&job->sent, s->sent, err);
    return status < 0 ? status : 1;
}

static int take_survey(struct tc_hunt *hunt, const struct tc_hunt_ended *ended, struct tc_error *err)
{
    struct search *s = hunt->search;
    const struct tc_schedule_job *job = settle_job(ended);
    assert(job->kind == TC_JOB_SURVEY && job->setting < s->survey_count);
    keep_ended(&s->surveys[job->setting], job);
    return 0;
}

static int run_surveys(struct search *s, uint32_t count, struct tc_error *err)
{
    const struct tc_hunt_stage surveys = {s->request->jobs, fill_survey, take_survey};
    s->surveys_wanted += count;
    assert(s->surveys_wanted <= sizeof s->surveys / sizeof *s->surveys);
    return tc_hunt_do_jobs(s->hunt, &surveys, err);
}

static uint64_t choose_run_limit_ns(uint64_t survey_ns)
{
    const uint64_t limit_ns = RUN_FACTOR * survey_ns;
    if (limit_ns < RUN_MIN_NS)
        return RUN_MIN_NS;
    return limit_ns < RUN_MAX_NS ? limit_ns : RUN_MAX_NS;
}

/* Finds out whether the cluster runs at all, what is violated without a fault, and what the strategies can do. */
static int survey_cluster(struct search *s, struct tc_error *err)
{
    const struct ended *survey = &s->surveys[0];
    const struct tc_run_outcome *outcome = &survey->outcome;
    json_t *handed;
    int status = run_surveys(s, 1, err);
    if (status < 0 || !survey->is_there)
        return status;
    if (survey->error.code && outcome->finding_count == 0)
        return tc_error_set(err, survey->error.code, "%s", survey->error.text);
    if (s->request->run->world->has_virtual_time)
        tc_hunt_limit_run(s->hunt, choose_run_limit_ns(survey->took_ns));
    if (!s->request->strategies[0]) /* the run had the scenario's attack */
        return 0;
    s->examiner.start = (struct tc_job_start){choose_before_ds(outcome->interval_ns), !outcome->is_slow_to_start};
    take_unprovoked(s, survey);
    status = read_handed(outcome, &handed, err);
    if (status < 0)
        return status;
    if (!read_limits(s, json_object_get(handed, "limits")))
        s->hunt->limit = 0;
    status = add_sent(s, handed, err);
    json_decref(handed);
    return status < 0 ? status : tc_corpus_add(s->corpus, &outcome->coverage.reach, NULL, 0, err);
}

/* A setting that has a finding would hide those of the lies beside it, so its messages are not swept. */
static int take_recovery(struct search *s, const struct tc_run_outcome *outcome, struct tc_error *err)
{
    json_t *handed;
    int status = read_handed(outcome, &handed, err);
    if (status == 0 && !has_provoked(s, outcome))
        status = add_sent(s, handed, err);
    else if (status == 0 && s->next == s->request->shard)
        tc_examiner_add(&s->examiner, 0, outcome, handed);
    json_decref(handed);
    return status;
}

static void note_unlisted(const struct search *s)
{
    char *lacks = s->result->strategies[0].lacks, text[2 * sizeof s->result->strategies[0].lacks];
    if (s->unlisted == 0)
        return;
    snprintf(text, sizeof text, "the sweep of %" PRIu64 " fields or types (the surveys cannot list them)%s%s",
             s->unlisted, *lacks ? "; " : "", lacks);
    copy_abridged(lacks, sizeof s->result->strategies[0].lacks, text);
}

/* Only swarm, which is always the first strategy, sweeps the fields of the messages of recoveries. The findings of
 * these surveys count as those of run 0, but not for --stop-after. */
static int survey_recoveries(struct search *s, struct tc_error *err)
{
    if (s->request->strategies[0] != &tc_hunt_swarm)
        return 0;
    int status = run_surveys(s, TC_JOB_SETTINGS, err);
    for (uint32_t setting = 1; status == 0 && setting < s->survey_count; setting++)
        status = take_recovery(s, &s->surveys[setting].outcome, err);
    for (uint32_t i = 0; s->next == s->request->shard && i < s->result->group_count; i++)
        s->result->groups[i].provoked_in = TC_HUNT_NEVER;
    note_unlisted(s);
    return status;
}

/* ---- runs ---- */

static bool is_skipped(const struct search *s, uint64_t index)
{
    return s->result->strategies[tc_hunt_strategy(s->request, index)].cannot[0] != 0;
}

static bool has_feedback(const struct search *s, uint64_t index)
{
    return s->request->has_feedback && s->request->strategies[tc_hunt_strategy(s->request, index)] == &tc_hunt_swarm;
}

static void add_slowdown(struct tc_hunt_result *r, const json_t *faults, double times)
{
    struct tc_hunt_slow row = {.round = 1, .times = times};
    if (tc_schedule_count(faults) != 1 || times < SLOW_MIN)
        return;
    struct tc_buf action = {0};
    tc_schedule_write_value(json_array_get(faults, 0), &action);
    copy_abridged(row.action, sizeof row.action, tc_buf_get(&action));
    tc_buf_free(&action);
    if (r->slow_count == TC_HUNT_SLOW_MAX && r->slowest[r->slow_count - 1].times < times)
        r->slow_count--;
    tc_hunt_slow_add(r, &row);
}

static void count_run(struct search *s, uint64_t index, const struct ended *run, const json_t *faults)
{
    struct tc_hunt_result *r = s->result;
    const struct tc_run_outcome *outcome = &run->outcome;
    const char *doubt = run->error.code ? run->error.text : outcome->doubt;
    const struct tc_hunt_sum sum = {.runs = 1,
                                    .violated = outcome->finding_count > 0,
                                    .expected = outcome->status == TC_EXPECTED,
                                    .inconclusive = outcome->effective == 0,
                                    .effective = outcome->effective,
                                    .choices = outcome->choices,
                                    .decided = outcome->decided,
                                    .busy_ns = run->took_ns};
    tc_hunt_add_sum(&r->strategies[tc_hunt_strategy(s->request, index)].sum, &sum);
    if ((!*doubt && outcome->is_finished) || sum.violated || r->failed_runs++ > 0)
        return;
    struct tc_buf text = {0};
    tc_buf_format(&text, "run %" PRIu64 " (seed 0x%012" PRIx64 "): %.*s", index, tc_hunt_seed(s->request->seed, index),
                  (int)strcspn(doubt, "\n"), doubt);
    for (uint32_t i = 0; i < tc_schedule_count(faults); i++) {
        tc_buf_add(&text, i == 0 ? "; its faults: " : ", ");
        tc_schedule_write_value(json_array_get(faults, i), &text);
    }
    copy_abridged(r->failure, sizeof r->failure, tc_buf_get(&text));
    tc_buf_free(&text);
}

static int take_outcome(struct search *s, uint64_t index, const struct ended *run, const json_t *handed,
                        struct tc_error *err)
{
    struct tc_hunt_result *r = s->result;
    const struct tc_run_outcome *outcome = &run->outcome;
    json_t *faults = json_object_get(handed, "effective");
    tc_examiner_add(&s->examiner, index, outcome, handed);
    tc_findings_limit_runs(s->hunt);
    tc_hunt_add_reach(r, &outcome->coverage.reach);
    if (strcmp(r->strategies[tc_hunt_strategy(s->request, index)].name, "performance") == 0)
        add_slowdown(r, faults, outcome->slowdown);
    /* Most variations of a schedule that caused an error or a finding would only cause the same again. */
    const bool is_barren = run->error.code || has_provoked(s, outcome);
    return tc_corpus_add(s->corpus, &outcome->coverage.reach, is_barren ? NULL : faults,
                         index + (uint64_t)s->request->shards * s->window_size, err);
}

/* A schedule that cannot be kept whole ends the search. The findings of its run count, but get no attack. */
static void refuse_run(struct search *s, uint64_t index, const struct tc_run_outcome *outcome, const char *reason)
{
    tc_hunt_fail(s->hunt, index, reason);
    tc_findings_count_oracles(s->hunt, index, outcome->violated);
    for (uint32_t i = 0; i < outcome->finding_count; i++)
        tc_findings_count(s->hunt, index, &outcome->findings[i], s->result->seconds);
}

static int take_run(struct search *s, uint64_t index, const struct ended *run, struct tc_error *err)
{
    struct tc_error refusal = {0};
    json_t *handed;
    int status = 0;
    if (read_handed(&run->outcome, &handed, &refusal) < 0)
        refuse_run(s, index, &run->outcome, refusal.text);
    else if (run->outcome.is_finished)
        status = take_outcome(s, index, run, handed, err);
    count_run(s, index, run, json_object_get(handed, "effective"));
    json_decref(handed);
    count_states(s);
    return status;
}

static int take_runs(struct search *s, struct tc_error *err)
{
    uint64_t *index = &s->result->next[0];
    int status = 0;
    for (; status == 0 && *index < s->hunt->limit && find_place(s, *index)->is_there; *index += s->request->shards) {
        status = is_skipped(s, *index) ? 0 : take_run(s, *index, find_place(s, *index), err);
        find_place(s, *index)->is_there = false;
    }
    return status;
}

static bool is_in_window(const struct search *s)
{
    return s->next < s->result->next[0] + (uint64_t)s->request->shards * s->window_size;
}

static int fill_run(struct search *s, struct tc_schedule_job *job, struct tc_error *err)
{
    for (; s->next < s->hunt->limit && is_in_window(s) && is_skipped(s, s->next); s->next += s->request->shards)
        find_place(s, s->next)->is_there = true;
    if (!is_searching(s) || !is_in_window(s))
        return take_runs(s, err); /* the skipped ones */
    const uint64_t seed = tc_random_mix_text(tc_hunt_seed(s->request->seed, s->next), "corpus");
    const json_t *parent = has_feedback(s, s->next) && seed % 2 ? tc_corpus_pick(s->corpus, s->next, seed) : NULL;
    job->kind = TC_JOB_RUN;
    job->start = s->examiner.start;
    job->index = s->next;
    s->next += s->request->shards;
    int status = tc_packed_set(&job->faults, parent, err);
    if (status == 0)
        status = tc_packed_set(&job->sent, s->sent, err);
    return status < 0 ? status : 1;
}

/* ---- the search ---- */

/* While the search goes on, examinations get half of the jobs; and better attacks are looked for only while they have
 * had less than a quarter of the time. */
static int fill_job(struct tc_hunt *hunt, void *job, struct tc_error *err)
{
    struct search *s = hunt->search;
    const bool may_examine = !s->request->find_only && (!is_searching(s) || 2 * s->examining < s->request->jobs);
    const bool may_improve = tc_hunt_left_ns(hunt) > 0 && (!is_searching(s) || 3 * s->examined_ns < s->searched_ns);
    if (!may_examine || !tc_examiner_next(&s->examiner, may_improve, job))
        return fill_run(s, job, err);
    s->examining++;
    return 1;
}

static int fill_live_job(struct tc_hunt *hunt, void *job, struct tc_error *err)
{
    struct search *s = hunt->search;
    return tc_examiner_next_live(&s->examiner, job);
}

static int take_job(struct tc_hunt *hunt, const struct tc_hunt_ended *ended, struct tc_error *err)
{
    struct search *s = hunt->search;
    const struct tc_schedule_job *job = settle_job(ended);
    if (job->kind == TC_JOB_RUN) {
        s->searched_ns += job->took_ns;
        keep_ended(find_place(s, job->index), job);
        return take_runs(s, err);
    }
    s->examining -= job->kind != TC_JOB_LIVE;
    s->examined_ns += job->took_ns;
    tc_examiner_take(&s->examiner, job);
    return 0;
}

static int open_search(struct tc_hunt *hunt, struct tc_error *err)
{
    const struct tc_hunt_request *request = hunt->request;
    struct search *s = hunt->search;
    struct tc_schedule_reader *reader;
    s->hunt = hunt;
    s->request = request;
    s->result = hunt->result;
    s->next = hunt->result->next[0];
    s->window_size = 2 * request->jobs > WINDOW_MIN ? 2 * request->jobs : WINDOW_MIN;
    s->window = calloc(s->window_size, sizeof *s->window);
    s->sent = json_array();
    if (!s->window || !s->sent)
        return tc_error_set(err, TC_EMEMORY, "no memory for a hunt");
    int status = tc_schedule_reader_open(request->run->lua_dir, &reader, err);
    if (status == 0)
        status = tc_examiner_init(&s->examiner, hunt, reader, err);
    if (status == 0)
        status = tc_corpus_open(request->corpus, reader, &s->corpus, err);
    tc_schedule_reader_free(reader);
    return status;
}

static int search_schedules(struct tc_hunt *hunt, struct tc_error *err)
{
    const struct tc_hunt_request *request = hunt->request;
    const struct tc_hunt_stage runs = {request->jobs, fill_job, take_job};
    const struct tc_hunt_stage live_runs = {request->can_run_live_twice ? LIVE_FACTOR * request->jobs : 1,
                                            fill_live_job, take_job};
    tc_hunt_set_timed(hunt, true);
    tc_hunt_limit_run(hunt, RUN_MAX_NS);
    int status = open_search(hunt, err);
    if (status == 0)
        status = survey_cluster(hunt->search, err);
    if (status == 0)
        status = survey_recoveries(hunt->search, err);
    if (status == 0)
        status = tc_hunt_do_jobs(hunt, &runs, err);
    if (status < 0)
        return status;
    tc_hunt_set_timed(hunt, false); /* the live runs are no part of the search */
    tc_hunt_limit_run(hunt, RUN_MAX_NS);
    return tc_hunt_do_jobs(hunt, &live_runs, err);
}

static void describe_progress(const struct tc_hunt *hunt, char *line, size_t size)
{
    const struct search *s = hunt->search;
    const struct tc_hunt_result *r = hunt->result;
    snprintf(line, size, "%.0f s   %" PRIu64 " runs   %" PRIu64 " states   %u finding%s%s", r->seconds,
             tc_hunt_total(r).runs, r->states, r->group_count, r->group_count == 1 ? "" : "s",
             s->examining ? "   shrinking" : "");
}

static int finish_search(struct tc_hunt *hunt, int status, struct tc_error *err)
{
    struct search *s = hunt->search;
    char scratch[700];
    if (s->corpus) { /* it is opened last */
        tc_examiner_finish(&s->examiner);
        count_states(s);
    }
    snprintf(scratch, sizeof scratch, "%s/" TC_HUNT_SCRATCH, hunt->request->dir);
    tc_process_remove_directory(scratch);
    tc_examiner_free(&s->examiner);
    tc_corpus_free(s->corpus);
    json_decref(s->sent);
    free(s->window);
    return status;
}

const struct tc_hunt_search tc_hunt_by_schedules = {
    .state_size = sizeof(struct search),
    .job_size = sizeof(struct tc_schedule_job),
    .search = search_schedules,
    .work = tc_schedule_job_do,
    .describe = describe_progress,
    .finish = finish_search,
};
