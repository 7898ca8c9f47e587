/* The parent process of a hunt by schedules. Results are taken in the order of the runs' numbers, and a schedule enters
 * the corpus only for runs that are a window later. So the search does not depend on which job ends first. */
#include "search.h"

#include "injectors/process/process.h"
#include "proxy/base/random.h"
#include "proxy/net/loop.h"
#include "reports/screen.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WINDOW_MIN  32 /* runs */
#define RUN_FACTOR  30 /* in virtual time a run may take so many times as long as the one without faults … */
#define RUN_MIN_NS  UINT64_C(30000000000) /* … and at least this long */
#define SAVE_NS     UINT64_C(1000000000)
#define LIVE_FACTOR 3   /* live runs at once for each job: they mostly wait */
#define SLOW_MIN    1.5 /* times slower: less is not listed */

const struct tc_adversary_class tc_hunt_swarm = {
    .name = "swarm",
    .summary = "a few faults of a drawn subset of all kinds, aimed at events of the protocol; with --corpus, varies "
               "the runs that reach new states",
    .source = "Groce et al., Swarm testing, ISSTA'12; Meng et al., Greybox fuzzing of distributed systems, CCS'23"};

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
    struct tc_workers *pool;
    struct tc_corpus *corpus;
    struct tc_findings findings;
    struct ended *window;
    char sent[TC_JOB_SENT_SIZE];
    struct tc_run_outcome surveys[TC_JOB_SETTINGS];
    uint32_t settings; /* surveys with faults that were started */
    uint32_t window_size;
    uint32_t examining; /* jobs */
    uint64_t next;      /* the next run to start; result->next[0] is the next one to take */
    uint64_t limit;     /* runs from this number on are not needed */
    uint64_t began_ns, saved_ns;
    uint64_t searched_ns, examined_ns; /* sums of the jobs' times */
    double seconds_before;             /* of the resumed hunt */
};

static struct ended *find_place(const struct search *s, uint64_t index)
{
    return &s->window[index / s->request->shards % s->window_size];
}

static void update_result(struct search *s, bool must_save)
{
    struct tc_hunt_result *r = s->result;
    const uint64_t now_ns = tc_loop_clock_ns();
    struct tc_error ignored = {0}; /* the last write reports it */
    char line[256];
    r->seconds = s->seconds_before + (double)(now_ns - s->began_ns) / 1e9;
    r->states = tc_corpus_states(s->corpus) > r->states ? tc_corpus_states(s->corpus) : r->states;
    r->corpus_size = tc_corpus_size(s->corpus);
    if (!must_save && now_ns - s->saved_ns < SAVE_NS)
        return;
    s->saved_ns = now_ns;
    tc_hunt_add_point(r, r->seconds);
    (void)tc_hunt_write(s->request->dir, r, &ignored);
    snprintf(line, sizeof line, "%.0f s   %" PRIu64 " runs   %" PRIu64 " states   %u finding%s%s", r->seconds,
             tc_hunt_total(r).runs, r->states, r->group_count, r->group_count == 1 ? "" : "s",
             s->examining ? "   shrinking" : "");
    if (s->request->run->terminal && !s->request->run->quiet)
        tc_screen_progress(line);
}

/* ---- the run without faults ---- */

/* Copies the rest of the note's line "-- strategy NAME WORD: …". */
static void read_remark(const char *note, const char *name, const char *word, char *to, size_t size)
{
    char head[TC_NAME_MAX + 32];
    snprintf(head, sizeof head, "-- strategy %s %s: ", name, word);
    const char *line = strstr(note, head), *rest = line ? line + strlen(head) : "";
    snprintf(to, size, "%.*s", (int)strcspn(rest, "\n"), rest);
}

/* The oracles' bounds are tight once they have seen eight decisions, and a load counts as steady after half a second.
 * If those decisions take long, the wider bound costs less. */
static uint32_t choose_before_ds(uint64_t interval_ns)
{
    const uint64_t least_ds = 6, most_ds = 25, needed_ds = 9 * interval_ns / 100000000 + 1;
    return (uint32_t)(interval_ns == 0 ? 10 : needed_ds < least_ds || needed_ds > most_ds ? least_ds : needed_ds);
}

/* Adds the rest of each line "-- sent: …" of a survey's note. */
static void read_sent(struct search *s, const char *note)
{
    static const char head[] = "-- sent: ";
    for (const char *line = note; (line = strstr(line, head)) != NULL;) {
        line += strlen(head);
        const size_t used = strlen(s->sent), len = strcspn(line, "\n");
        if (line[len - 1] == ',' && used + len + 1 < sizeof s->sent)
            snprintf(s->sent + used, sizeof s->sent - used, "%.*s ", (int)len, line);
        line += len;
    }
}

/* Whether one of the strategies that this shard's runs have can do something. */
static bool read_limits(struct search *s, const char *note)
{
    struct tc_hunt_result *r = s->result;
    bool can_act = false;
    for (uint32_t i = 0; i < r->strategy_count; i++) {
        read_remark(note, r->strategies[i].name, "cannot", r->strategies[i].cannot, sizeof r->strategies[i].cannot);
        read_remark(note, r->strategies[i].name, "lacks", r->strategies[i].lacks, sizeof r->strategies[i].lacks);
    }
    for (uint64_t i = 0; i < r->strategy_count; i++)
        can_act |= !r->strategies[tc_hunt_strategy(s->request, r->shard + i * r->shards)].cannot[0];
    return can_act;
}

/* Counts the findings of the run without faults as those of run 0. After one that keeps an attack from beginning,
 * further runs are pointless, unless it is a crash: that may be rare. */
static void take_unprovoked(struct search *s, const struct tc_job *job)
{
    const struct tc_run_outcome *outcome = &job->outcome;
    s->findings.unprovoked_count = outcome->finding_count;
    memcpy(s->findings.unprovoked, outcome->findings, sizeof s->findings.unprovoked);
    if (s->next == s->request->shard)
        tc_findings_add(&s->findings, 0, outcome, (double)job->took_ns / 1e9);
    if (!job->error.code || strcmp(outcome->findings[0].oracle, "crashes") == 0)
        return;
    s->limit = 0;
    snprintf(s->result->error, sizeof s->result->error, "%s", job->error.text);
}

/* Finds out whether the cluster runs at all, what is violated without a fault, and what the strategies can do. */
static int survey_cluster(struct search *s, struct tc_error *err)
{
    const struct tc_job *job = NULL;
    int status = tc_workers_start(s->pool, tc_workers_take(s->pool, 1), err);
    while (status == 0 && !job && !tc_hunt_interrupted())
        job = tc_workers_wait(s->pool);
    if (!job || tc_hunt_interrupted())
        return status;
    if (job->error.code && (!job->outcome.is_finished || job->outcome.finding_count == 0))
        return tc_error_set(err, job->error.code, "%s", job->error.text);
    if (s->request->run->world->has_virtual_time)
        tc_workers_limit(s->pool, RUN_FACTOR * job->took_ns > RUN_MIN_NS ? RUN_FACTOR * job->took_ns : RUN_MIN_NS);
    if (!read_limits(s, job->outcome.note))
        s->limit = 0;
    if (!s->request->strategies[0]) /* the run had the scenario's attack */
        return 0;
    s->findings.start =
        (struct tc_job_start){choose_before_ds(job->outcome.interval_ns), !job->outcome.is_slow_to_start};
    read_sent(s, job->outcome.note);
    take_unprovoked(s, job);
    return tc_corpus_add(s->corpus, &job->outcome.coverage.reach, NULL, 0, err);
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

static bool is_in_budget(const struct search *s)
{
    return s->request->budget_ns == 0 || s->result->seconds * 1e9 < (double)s->request->budget_ns;
}

static bool fill_run(struct search *s, struct tc_job *job)
{
    const uint64_t step = s->request->shards, window_end = s->result->next[0] + step * s->window_size;
    for (; s->next < s->limit && s->next < window_end && is_skipped(s, s->next); s->next += step)
        find_place(s, s->next)->is_there = true;
    if (s->next >= s->limit || s->next >= window_end || !is_in_budget(s))
        return false;
    const uint64_t seed = tc_random_mix_text(tc_hunt_seed(s->request->seed, s->next), "corpus");
    const struct tc_schedule *parent =
        has_feedback(s, s->next) && seed % 2 ? tc_corpus_pick(s->corpus, s->next, seed) : NULL;
    if (parent)
        job->faults = *parent;
    memcpy(job->sent, s->sent, sizeof job->sent);
    job->kind = TC_JOB_RUN;
    job->start = s->findings.start;
    job->index = s->next;
    s->next += step;
    return true;
}

static void add_slowdown(struct tc_hunt_result *r, const struct tc_schedule *faults, double times)
{
    struct tc_hunt_slow row = {.round = 1, .times = times};
    if (tc_schedule_count(faults) != 1 || times < SLOW_MIN)
        return;
    snprintf(row.action, sizeof row.action, "%.*s", (int)strlen(faults->text) - 2, faults->text);
    if (r->slow_count == TC_HUNT_SLOW_MAX && r->slowest[r->slow_count - 1].times < times)
        r->slow_count--;
    tc_hunt_slow_add(r, &row);
}

static void count_run(struct search *s, uint64_t index, const struct ended *run, const struct tc_schedule *faults)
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
    snprintf(r->failure, sizeof r->failure, "run %" PRIu64 " (seed 0x%012" PRIx64 "): %.*s%s%s", index,
             tc_hunt_seed(s->request->seed, index), (int)strcspn(doubt, "\n"), doubt,
             faults->text[0] ? "; its faults: " : "", faults->text);
    for (char *end = r->failure; (end = strchr(end, '\n')) != NULL;)
        *end = ' ';
}

static int take_run(struct search *s, uint64_t index, const struct ended *run, struct tc_error *err)
{
    struct tc_hunt_result *r = s->result;
    const struct tc_run_outcome *outcome = &run->outcome;
    struct tc_schedule faults;
    uint32_t provoked = 0;
    tc_schedule_read(outcome->note, true, &faults);
    count_run(s, index, run, &faults);
    if (!outcome->is_finished)
        return 0;
    tc_findings_add(&s->findings, index, outcome, r->seconds);
    for (uint32_t i = 0; i < r->group_count; i++)
        provoked += r->groups[i].provoked_in != TC_HUNT_NEVER;
    if (s->request->stop_after > 0 && provoked >= s->request->stop_after)
        s->limit = index + 1;
    tc_hunt_add_reach(r, &outcome->coverage.reach);
    if (strcmp(r->strategies[tc_hunt_strategy(s->request, index)].name, "performance") == 0)
        add_slowdown(r, &faults, outcome->slowdown);
    /* Its variations would mostly end in the same way. */
    const bool is_barren = run->error.code || tc_findings_has_provoked(&s->findings, outcome);
    return tc_corpus_add(s->corpus, &outcome->coverage.reach, is_barren ? NULL : &faults,
                         index + (uint64_t)s->request->shards * s->window_size, err);
}

static int take_runs(struct search *s, struct tc_error *err)
{
    uint64_t *index = &s->result->next[0];
    int status = 0;
    for (; status == 0 && *index < s->limit && find_place(s, *index)->is_there; *index += s->request->shards) {
        status = is_skipped(s, *index) ? 0 : take_run(s, *index, find_place(s, *index), err);
        find_place(s, *index)->is_there = false;
    }
    return status;
}

/* ---- the loop ---- */

/* While the search goes on, examinations get half of the jobs; and better attacks are looked for only while they have
 * had less than a quarter of the time. */
static bool fill_job(struct search *s, struct tc_job *job)
{
    const bool is_searching = s->next < s->limit && is_in_budget(s);
    const bool may_improve = is_in_budget(s) && (!is_searching || 3 * s->examined_ns < s->searched_ns);
    if (!s->request->find_only && (!is_searching || 2 * s->examining < s->request->jobs) &&
        tc_findings_next(&s->findings, may_improve, job)) {
        s->examining++;
        return true;
    }
    return fill_run(s, job);
}

static bool fill_live_job(struct search *s, struct tc_job *job)
{
    return tc_findings_next_live(&s->findings, job);
}

/* Only swarm sweeps the fields of the messages of recoveries. */
static bool fill_survey(struct search *s, struct tc_job *job)
{
    bool is_needed = false;
    for (uint32_t i = 0; i < s->request->strategy_count; i++)
        is_needed |= s->request->strategies[i] == &tc_hunt_swarm;
    if (!is_needed || s->settings == TC_JOB_SETTINGS || s->next >= s->limit || !is_in_budget(s))
        return false;
    memcpy(job->sent, s->sent, sizeof job->sent);
    job->kind = TC_JOB_SURVEY;
    job->start = s->findings.start;
    job->setting = ++s->settings;
    return true;
}

static void take_job(struct search *s, const struct tc_job *job)
{
    if (job->kind == TC_JOB_SURVEY) {
        s->surveys[job->setting - 1] = job->outcome;
        return;
    }
    if (job->kind != TC_JOB_RUN) {
        s->examining -= job->kind != TC_JOB_LIVE;
        s->examined_ns += job->took_ns;
        tc_findings_take(&s->findings, job);
        return;
    }
    struct ended *run = find_place(s, job->index);
    assert(!run->is_there);
    run->is_there = true;
    run->took_ns = job->took_ns;
    s->searched_ns += job->took_ns;
    run->error = job->error;
    run->outcome = job->outcome;
    if (!job->outcome.is_finished)
        memset(&run->outcome, 0, sizeof run->outcome);
}

/* Keeps up to `limit` workers busy until `fill` has no job left. */
static int do_jobs(struct search *s, bool (*fill)(struct search *, struct tc_job *), uint32_t limit,
                   struct tc_error *err)
{
    int status = 0;
    while (status == 0 && !tc_hunt_interrupted()) {
        const uint64_t taken = s->result->next[0];
        for (struct tc_job *job; status == 0 && (job = tc_workers_take(s->pool, limit)) != NULL && fill(s, job);)
            status = tc_workers_start(s->pool, job, err);
        const bool is_idle = tc_workers_busy(s->pool) == 0;
        const struct tc_job *ended = is_idle ? NULL : tc_workers_wait(s->pool);
        update_result(s, false);
        if (ended && !tc_hunt_interrupted())
            take_job(s, ended);
        if (status == 0)
            status = take_runs(s, err);
        if (is_idle && taken == s->result->next[0])
            break;
    }
    return status;
}

/* A setting that has a finding would hide those of the lies beside it. Its findings count as those of run 0, but not
 * for --stop-after. */
static int survey_recoveries(struct search *s, struct tc_error *err)
{
    const int status = do_jobs(s, fill_survey, s->request->jobs, err);
    for (const struct tc_run_outcome *outcome = s->surveys; outcome < s->surveys + s->settings; outcome++) {
        if (outcome->is_finished && !tc_findings_has_provoked(&s->findings, outcome))
            read_sent(s, outcome->note);
        else if (outcome->is_finished && s->next == s->request->shard)
            tc_findings_add(&s->findings, 0, outcome, s->result->seconds);
    }
    for (uint32_t i = 0; s->next == s->request->shard && i < s->result->group_count; i++)
        s->result->groups[i].provoked_in = TC_HUNT_NEVER;
    return status;
}

int tc_hunt_search(const struct tc_hunt_request *request, struct tc_hunt_result *result, struct tc_error *err)
{
    static struct search s;
    char scratch[700];
    s = (struct search){.request = request,
                        .result = result,
                        .window_size = 2 * request->jobs > WINDOW_MIN ? 2 * request->jobs : WINDOW_MIN,
                        .next = result->next[0],
                        .limit = request->runs ? request->runs : UINT64_MAX,
                        .began_ns = tc_loop_clock_ns(),
                        .seconds_before = result->seconds};
    tc_findings_init(&s.findings, request, result);
    s.findings.honest_runs = result->group_count > 0 ? result->groups[0].honest_of : 0;
    s.window = calloc(s.window_size, sizeof *s.window);
    int status = s.window ? tc_corpus_open(request->corpus, &s.corpus, err)
                          : tc_error_set(err, TC_EMEMORY, "no memory for a hunt");
    if (status == 0)
        status = tc_workers_open(request, &s.pool, err);
    if (status == 0)
        status = survey_cluster(&s, err);
    if (status == 0)
        status = survey_recoveries(&s, err);
    if (status == 0)
        status = do_jobs(&s, fill_job, request->jobs, err);
    if (status == 0)
        update_result(&s, true);
    const double seconds = result->seconds; /* the live runs are no part of the search */
    if (status == 0)
        tc_workers_limit(s.pool, 0);
    if (status == 0)
        status = do_jobs(&s, fill_live_job, request->can_run_live_twice ? LIVE_FACTOR * request->jobs : 1, err);
    result->seconds = seconds;
    tc_workers_free(s.pool);
    tc_findings_finish(&s.findings);
    tc_hunt_add_point(result, seconds);
    snprintf(scratch, sizeof scratch, "%s/" TC_HUNT_SCRATCH, request->dir);
    tc_process_remove_directory(scratch);
    tc_corpus_free(s.corpus);
    free(s.window);
    return status;
}
