/* A job of the search by trials: executes runs, and sums them up. */
#include "trial_search.h"

#include "proxy/base/net/loop.h"
#include "proxy/run/session/guard.h"
#include "reports/findings/known.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

/* Processor time of this process, so that the load of the machine does not change the measured speed. */
static uint64_t busy_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

/* The protocol of the run if its index depends on the greedy search; otherwise NULL. */
static const struct tc_protocol *find_searched_protocol(const struct tc_hunt_request *request, uint64_t index)
{
    const struct tc_adversary_class *strategy = request->strategies[tc_hunt_strategy(request, index)];
    return strategy == tc_adversary_find("performance") ? tc_protocol_find(request->scenario->cluster.protocol) : NULL;
}

uint64_t tc_hunt_index(const struct tc_hunt_request *request, uint64_t index)
{
    const struct tc_protocol *protocol = find_searched_protocol(request, index);
    const uint64_t run = index / request->strategy_count;
    return protocol ? tc_greedy_index(request->greedy, protocol, run) : run;
}

int tc_hunt_open_trial(const struct tc_hunt_request *request, uint32_t strategy, struct tc_trial **out,
                       struct tc_error *err)
{
    const struct tc_trial_setup setup = {.scenario = request->scenario,
                                         .lua_dir = request->run->lua_dir,
                                         .strategy = request->strategies[strategy],
                                         .limits = request->limits,
                                         .decisions_max = request->header.decisions_max,
                                         .ed25519 = request->run->ed25519};
    return tc_trial_new(&setup, out, err);
}

int tc_hunt_measure(const struct tc_hunt_request *request, uint64_t index, struct tc_trial *trial, struct tc_error *err)
{
    const struct tc_protocol *protocol = find_searched_protocol(request, index);
    if (!protocol || request->greedy->ended ||
        request->greedy->round_count >= tc_greedy_needs(protocol, index / request->strategy_count))
        return 0;
    const int status = tc_greedy_step(request->greedy, trial, protocol, err);
    return status < 0 ? status : 1;
}

static void add_waived(const struct tc_judge *judge, struct tc_trial_job *job)
{
    struct tc_causes causes;
    tc_judge_list_waived(judge, &causes);
    for (uint32_t i = 0; i < causes.count && job->waived_count < TC_CAUSES_MAX; i++) {
        struct tc_outcome_finding *added = &job->waived[job->waived_count], *first = job->waived;
        tc_outcome_copy_finding(causes.items[i], added);
        while (strcmp(first->id, added->id) != 0)
            first++;
        if (first == added)
            job->waived_in[job->waived_count++] = job->next;
    }
}

/* A hunt that stops after some new findings takes no more than so many from one run. */
static void add_causes(const struct tc_hunt *hunt, const struct tc_judge *judge, struct tc_trial_job *job)
{
    struct tc_causes causes;
    uint32_t wanted = hunt->request->stop_after ? hunt->request->stop_after : TC_CAUSES_MAX;
    tc_judge_list_causes(judge, TC_VIOLATED, &causes);
    for (uint32_t i = 0; i < causes.count; i++) {
        struct tc_outcome_finding *finding = &job->findings[job->finding_count];
        tc_outcome_copy_finding(causes.items[i], finding);
        const bool is_new = !tc_findings_is_unprovoked(hunt, finding) && !tc_known_has(finding->id);
        if (is_new && wanted == 0)
            continue;
        wanted -= is_new;
        job->finding_count++;
    }
}

static void add_violation(const struct tc_hunt *hunt, const struct tc_trial_result *result, struct tc_trial_job *job)
{
    const struct tc_protocol *protocol = tc_protocol_find(hunt->request->scenario->cluster.protocol);
    assert(job->finding_count == 0);
    for (size_t i = 0; i < TC_HUNT_ORACLES_MAX && tc_oracle_at(protocol, i); i++)
        if (tc_hunt_is_violated(result, tc_oracle_at(protocol, i)->name, ""))
            job->violated |= UINT64_C(1) << i;
    add_causes(hunt, result->judge, job);
    if (job->finding_count == 0) {
        struct tc_outcome_finding *unknown = &job->findings[job->finding_count++];
        snprintf(unknown->oracle, sizeof unknown->oracle, "unknown");
        snprintf(unknown->text, sizeof unknown->text, "%s", result->summary.sentence);
    }
}

static void add_run(struct tc_trial_job *job, uint32_t strategy, const struct tc_trial_result *result, uint64_t took_ns)
{
    struct tc_hunt_sum *sum = &job->sums[strategy];
    bool has_missed;
    const struct tc_claim *doubt = tc_outcome_find_doubt(&result->summary, &has_missed);
    if (doubt && job->failed_runs++ == 0)
        snprintf(job->failure, sizeof job->failure, "run %" PRIu64 ": %.400s", job->next, doubt->text);
    sum->runs++;
    sum->violated += result->summary.status == TC_VIOLATED;
    sum->expected += result->summary.status == TC_EXPECTED;
    sum->inconclusive += (result->effective == 0 || has_missed) && result->summary.status != TC_VIOLATED;
    sum->effective += result->effective;
    for (int verb = 0; verb < TC_VERB_COUNT; verb++)
        sum->choices += result->engine_stats.asked[verb];
    sum->decided += result->decided;
    sum->busy_ns += took_ns;
}

static int execute_run(const struct tc_hunt *hunt, struct tc_trial *trial, struct tc_trial_job *job)
{
    const struct tc_hunt_request *request = hunt->request;
    struct tc_trial_result result;
    const uint64_t began_ns = busy_ns();
    const struct tc_trial_request run = {
        .seed = tc_hunt_seed(request->seed, job->next), .index = tc_hunt_index(request, job->next), .skips_hash = true};
    const int status = tc_trial_run(trial, &run, &result, &job->error);
    if (status < 0)
        return status;
    for (size_t i = 0; result.summary.status != TC_VIOLATED && i < tc_judge_count(result.judge); i++)
        if (tc_judge_get(result.judge, i)->result.has_failed) /* else the hunt would pass without this oracle */
            return tc_error_set(&job->error, TC_ESCRIPT, "%s", tc_judge_get(result.judge, i)->result.reason);
    add_run(job, tc_hunt_strategy(request, job->next), &result, busy_ns() - began_ns);
    if (result.summary.status == TC_VIOLATED)
        add_violation(hunt, &result, job);
    add_waived(result.judge, job);
    job->next += job->step;
    return 0;
}

/* Makes the next run, or one of the measurements that it depends on. */
static int advance_series(const struct tc_hunt *hunt, struct tc_trial_job *job)
{
    struct tc_trial_search *s = hunt->search;
    const uint32_t strategy = tc_hunt_strategy(hunt->request, job->next);
    int status = 0;
    if (!s->trials[strategy])
        status = tc_hunt_open_trial(hunt->request, strategy, &s->trials[strategy], &job->error);
    if (status == 0)
        status = tc_hunt_measure(hunt->request, job->next, s->trials[strategy], &job->error);
    if (status == 0)
        status = execute_run(hunt, s->trials[strategy], job);
    return status < 0 ? status : 0;
}

void tc_trial_job_do(struct tc_hunt *hunt, uint32_t worker, void *shared)
{
    struct tc_trial_job *job = shared;
    assert(job->step > 0);
    tc_session_guard_hold();
    while (job->next < job->limit) {
        job->error.code = advance_series(hunt, job);
        if (job->error.code || job->finding_count > 0 || tc_loop_clock_ns() >= job->deadline_ns)
            break;
    }
    tc_session_guard_release();
    job->greedy = *hunt->request->greedy;
}
