/* The parent's side of the search by trials.
 *
 * After the attack the network is healed, but the traitors continue. Recovery is judged in that phase. With the
 * strategy script, a run lasts for all phases of its scenario. An attack without a scenario gets 2.2 s instead of
 * the usual 9 s.
 *
 * A protocol file with `replicas = "pbft"` can read and judge the reference replicas, which tests that file:
 *
 *   turncoat hunt hunt-pbft --protocol tests/zoo/described/pbft.lua --bug prepared-dropped
 *
 * Decisions, views and clients' histories then come from the replicas, so `decided` is not used. The file names the
 * leaders, so the strategy twins enumerates only partitions. 32 runs without an adversary find the rules that are
 * broken without any attack, by a mistake of the program or of the file. Each such rule is reported once, with
 * "without_attack": true, and does not count towards --stop-after. */
#include "trial_search.h"

#include "proxy/base/net/loop.h"
#include "proxy/commands/jobs/pool.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define JOB_NS    UINT64_C(100000000) /* after this time a job reports its sums */
#define IDLE_RUNS 32                  /* without the attack */

/* ---- before the search ---- */

static const struct tc_handler *remove_attack(void *self, const struct tc_handler *handler, struct tc_ledger *ledger)
{
    return NULL;
}

static void add_unprovoked_rules(struct tc_hunt *hunt, const struct tc_judgement *j)
{
    for (size_t i = 0; i < j->finding_count; i++) {
        struct tc_outcome_finding finding = {0};
        tc_outcome_copy_finding(&j->findings[i], &finding);
        if (finding.is_unprovoked && finding.rule[0])
            tc_findings_add_unprovoked(hunt, &finding);
    }
}

/* Finds the rules of a protocol file that are broken without any attack. They are mistakes of the program or of its
 * description, and would end every hunt in its first run. */
static int find_unprovoked(struct tc_hunt *hunt, struct tc_error *err)
{
    const struct tc_hunt_request *request = hunt->request;
    const struct tc_protocol *protocol = tc_protocol_find(request->scenario->cluster.protocol);
    struct tc_trial *trial = NULL;
    if (!protocol || !protocol->has_stated_rules || !protocol->justifier)
        return 0;
    int status = tc_hunt_open_trial(request, 0, &trial, err);
    for (uint64_t index = 0; status == 0 && index < IDLE_RUNS && !tc_jobs_is_interrupted(hunt->pool); index++) {
        struct tc_trial_result result;
        const struct tc_trial_request run = {.seed = tc_hunt_seed(request->seed, index), .wrap = remove_attack};
        status = tc_trial_run(trial, &run, &result, err);
        for (size_t i = 0; status == 0 && i < tc_judge_count(result.judge); i++)
            add_unprovoked_rules(hunt, tc_judge_get(result.judge, i));
    }
    tc_trial_free(trial);
    return status;
}

static int check_claim_names(const struct tc_hunt_request *request, struct tc_error *err)
{
    struct tc_trial *trial = NULL;
    if (!request->scenario->require[0] && !request->scenario->waive[0])
        return 0;
    int status = tc_hunt_open_trial(request, 0, &trial, err);
    if (status == 0)
        status = tc_trial_check_claim_names(trial, err);
    tc_trial_free(trial);
    return status;
}

static void note_unable_strategies(const struct tc_hunt_request *request, struct tc_hunt_result *r)
{
    const struct tc_protocol *protocol = tc_protocol_find(r->protocol);
    for (uint32_t i = 0; protocol && i < request->strategy_count; i++) {
        const char *cannot = request->strategies[i] ? tc_adversary_cannot(request->strategies[i], protocol) : NULL;
        snprintf(r->strategies[i].cannot, sizeof r->strategies[i].cannot, "%s", cannot ? cannot : "");
    }
}

/* ---- jobs ---- */

static int fill_job(struct tc_hunt *hunt, void *shared, struct tc_error *err)
{
    struct tc_trial_search *s = hunt->search;
    const struct tc_hunt_result *r = hunt->result;
    struct tc_trial_job *job = shared;
    const uint64_t left_ns = tc_hunt_left_ns(hunt);
    for (uint32_t series = 0; left_ns > 0 && series < r->jobs; series++) {
        if (s->running[series] || r->next[series] >= hunt->limit)
            continue;
        s->running[series] = job;
        job->series = series;
        job->next = r->next[series];
        job->step = (uint64_t)r->shards * r->jobs;
        job->limit = hunt->limit;
        job->deadline_ns = tc_loop_clock_ns() + (left_ns < JOB_NS ? left_ns : JOB_NS);
        return 1;
    }
    return 0;
}

/* All workers measure the same, so each round is taken from the first that completes it. */
static void take_rounds(struct tc_hunt *hunt, const struct tc_greedy *greedy)
{
    struct tc_trial_search *s = hunt->search;
    const struct tc_protocol *protocol = tc_protocol_find(hunt->result->protocol);
    for (; s->round_count < greedy->round_count; s->round_count++) {
        const struct tc_greedy_round *round = &greedy->rounds[s->round_count];
        for (uint32_t i = 0; i < round->worst_count; i++) {
            struct tc_hunt_slow row = {.round = s->round_count + 1, .times = round->worst[i].times};
            tc_performance_text(protocol, round->worst[i].candidate, row.action, sizeof row.action);
            tc_hunt_slow_add(hunt->result, &row);
        }
    }
}

static void take_runs(struct tc_hunt *hunt, const struct tc_trial_job *job)
{
    struct tc_hunt_result *r = hunt->result;
    assert(job->next >= r->next[job->series]);
    r->next[job->series] = job->next;
    for (uint32_t i = 0; i < r->strategy_count; i++)
        tc_hunt_add_sum(&r->strategies[i].sum, &job->sums[i]);
    if (r->failed_runs == 0)
        memcpy(r->failure, job->failure, sizeof r->failure);
    r->failed_runs += job->failed_runs;
    take_rounds(hunt, &job->greedy);
    for (uint32_t i = 0; i < job->waived_count; i++)
        tc_findings_add_waived(hunt, job->waived_in[i], &job->waived[i]);
    if (job->error.code)
        tc_hunt_fail(hunt, job->next, job->error.text);
    if (job->finding_count == 0)
        return;
    const uint64_t last = job->next - job->step;
    tc_findings_count_oracles(hunt, last, job->violated);
    for (uint32_t i = 0; i < job->finding_count; i++)
        tc_findings_count(hunt, last, &job->findings[i], r->seconds);
    tc_findings_limit_runs(hunt);
}

static int take_job(struct tc_hunt *hunt, const struct tc_hunt_ended *ended, struct tc_error *err)
{
    struct tc_trial_search *s = hunt->search;
    const struct tc_trial_job *job = ended->job;
    assert(s->running[job->series] == job);
    s->running[job->series] = NULL;
    if (!ended->failure)
        take_runs(hunt, job);
    else if (!ended->is_cut)
        tc_hunt_fail(hunt, job->next, ended->failure->text);
    for (uint32_t series = 0; series < hunt->result->jobs; series++)
        if (s->running[series])
            s->running[series]->limit = hunt->limit;
    return 0;
}

/* ---- the search ---- */

static int search_trials(struct tc_hunt *hunt, struct tc_error *err)
{
    const struct tc_hunt_stage runs = {.jobs = hunt->result->jobs, .fill = fill_job, .take = take_job};
    note_unable_strategies(hunt->request, hunt->result);
    int status = check_claim_names(hunt->request, err);
    if (status < 0 || (status = find_unprovoked(hunt, err)) < 0)
        return status;
    tc_hunt_set_timed(hunt, true);
    return tc_hunt_do_jobs(hunt, &runs, err);
}

static void describe_progress(const struct tc_hunt *hunt, char *line, size_t size)
{
    const struct tc_hunt_result *r = hunt->result;
    const struct tc_hunt_sum sum = tc_hunt_total(r);
    snprintf(line, size,
             "%.1f s   %" PRIu64 " runs   %.0f runs/s   %" PRIu64 " effective faults   %" PRIu64
             " violated runs, %u kind%s",
             r->seconds, sum.runs, r->seconds > 0 ? (double)sum.runs / r->seconds : 0, sum.effective, sum.violated,
             r->group_count, r->group_count == 1 ? "" : "s");
}

/* Drops the groups that were found only after the run that --stop-after waited for, because they depend on how fast
 * each worker was. */
static void drop_late_groups(struct tc_hunt *hunt)
{
    struct tc_hunt_result *r = hunt->result;
    tc_hunt_sort(r);
    if (r->error[0] || hunt->limit == hunt->request->runs)
        return;
    while (r->group_count > 0 && r->groups[r->group_count - 1].all.index >= hunt->limit)
        r->group_count--;
}

/* Examines the new groups in the order of their first runs. After an interrupt, and with --find-only, only stores their
 * decisions. */
static int examine_groups(struct tc_hunt *hunt, int status, struct tc_error *err)
{
    struct tc_hunt_result *r = hunt->result;
    drop_late_groups(hunt);
    for (uint32_t i = 0; status == 0 && i < r->group_count; i++) {
        const bool is_brief = tc_hunt_interrupted() || hunt->request->find_only;
        const struct tc_hunt_group *g = &r->groups[i];
        if (g->is_known || (g->stored && (is_brief || g->cause != TC_HUNT_UNKNOWN)))
            continue;
        status = tc_hunt_examine(hunt->request, r, i, is_brief, err);
        tc_hunt_save(hunt);
    }
    return status;
}

const struct tc_hunt_search tc_hunt_by_trials = {
    .state_size = sizeof(struct tc_trial_search),
    .job_size = sizeof(struct tc_trial_job),
    .keeps_stderr = true,
    .search = search_trials,
    .work = tc_trial_job_do,
    .describe = describe_progress,
    .finish = examine_groups,
};
