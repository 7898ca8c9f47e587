/* Simulated runs under a strategy of injectors/adversary or under the scenario's attack, in a worker.
 *
 * After the attack the network is healed, but the traitors continue. Recovery is judged in that phase.
 *
 * A protocol file with `replicas = "pbft"` can read and judge the reference replicas, which tests that file:
 *
 *   turncoat hunt hunt-pbft --protocol tests/zoo/described/pbft.lua --bug prepared-dropped
 *
 * Decisions, views and clients' histories then come from the replicas, so `decided` is not used. The file names the
 * leaders, so the strategy twins enumerates only partitions. */
#include "runs.h"
#include "sums.h"

#include "oracles/judge/causes.h"
#include "oracles/judge/live.h"
#include "proxy/base/net/loop.h"
#include "proxy/run/run.h"
#include "proxy/run/session/guard.h"
#include "proxy/run/session/trial_greedy.h"
#include "reports/json.h"

#include <assert.h>
#include <stdlib.h>
#include <time.h>

#define IDLE_RUNS      32 /* of the survey */
#define STRATEGIES_MAX 16

static struct tc_run_request request; /* its scenario is NULL until it is loaded */

static const struct tc_protocol *get_protocol(void)
{
    return tc_protocol_find(request.scenario->cluster.protocol);
}

/* The trial of this run's strategy, which the worker keeps. NULL: errors of tc_job_load and tc_trial_new. */
static struct tc_trial *open_trial(const struct tc_job *job, uint64_t run, struct tc_error *err)
{
    static struct tc_trial *trials[STRATEGIES_MAX];
    assert(tc_draws_count_strategies(job->spec) <= STRATEGIES_MAX);
    struct tc_trial **trial = &trials[run % tc_draws_count_strategies(job->spec)];
    if (*trial != NULL)
        return *trial;
    if (!request.scenario) {
        if (tc_job_load(job, json_object_get(job->spec, "words"), &request, err) < 0)
            return NULL;
        tc_session_guard_hold();
    }
    const struct tc_trial_setup setup = {.scenario = request.scenario,
                                         .lua_dir = request.lua_dir,
                                         .strategy = tc_adversary_find(tc_draws_get_strategy(job->spec, run)),
                                         .decisions_max = (uint64_t)tc_json_integer(job->spec, "decisions_max"),
                                         .ed25519 = request.ed25519};
    return tc_trial_new(&setup, trial, err) < 0 ? NULL : *trial;
}

/* ---- the survey ---- */

static const struct tc_handler *remove_attack(void *self, const struct tc_handler *handler, struct tc_ledger *ledger)
{
    return NULL;
}

static void add_unprovoked_rules(const struct tc_judgement *j, json_t *unprovoked)
{
    for (size_t i = 0; i < j->finding_count; i++) {
        struct tc_outcome_finding finding = {0};
        tc_outcome_copy_finding(&j->findings[i], &finding);
        if (finding.is_unprovoked && finding.rule[0])
            tc_json_set(unprovoked, finding.id, json_true());
    }
}

/* Finds the rules of a protocol file that are broken without any attack. They are mistakes of the program or of its
 * description, and would end every hunt in its first run. */
static int find_unprovoked(const struct tc_job *job, struct tc_trial *trial, json_t *unprovoked, struct tc_error *err)
{
    int status = 0;
    if (!get_protocol()->has_stated_rules || !get_protocol()->justifier)
        return 0;
    for (uint64_t i = 0; status == 0 && i < IDLE_RUNS; i++) {
        struct tc_trial_result result;
        const struct tc_trial_request run = {.seed = tc_draws_get_seed(job->spec, i), .wrap = remove_attack};
        status = tc_trial_run(trial, &run, &result, err);
        for (size_t k = 0; status == 0 && k < tc_judge_count(result.judge); k++)
            add_unprovoked_rules(tc_judge_get(result.judge, k), unprovoked);
    }
    return status;
}

json_t *tc_trials_survey(const struct tc_job *job, struct tc_error *err)
{
    json_auto_t *outcome = json_pack("{s:{}, s:{}}", "unprovoked", "limits");
    struct tc_trial *trial = open_trial(job, 0, err);
    if (!trial)
        return NULL;
    const bool names_claims = request.scenario->require[0] || request.scenario->waive[0];
    if ((names_claims && tc_trial_check_claim_names(trial, err) < 0) ||
        find_unprovoked(job, trial, json_object_get(outcome, "unprovoked"), err) < 0)
        return NULL;
    for (size_t i = 0; i < tc_draws_count_strategies(job->spec); i++) {
        const struct tc_adversary_class *strategy = tc_adversary_find(tc_draws_get_strategy(job->spec, i));
        if (strategy)
            tc_json_set(json_object_get(outcome, "limits"), strategy->name,
                        json_pack("{s:s*}", "cannot", tc_adversary_cannot(strategy, get_protocol())));
        if (tc_draws_has_strategy(job->spec, i, TC_DRAWS_MEASURED))
            tc_json_set(outcome, "actions", json_integer(tc_greedy_count_actions(get_protocol())));
    }
    return json_incref(outcome);
}

/* ---- the greedy search. Between two rounds it needs only its baseline, and the worst action of each ---- */

static struct tc_greedy unpack_greedy(const struct tc_job *job)
{
    const json_t *packed = json_object_get(job->hints, "greedy"), *rounds = json_object_get(packed, "rounds");
    struct tc_greedy greedy = {.seed = strtoull(tc_json_string(job->spec, "seed"), NULL, 0),
                               .ended = tc_json_true(packed, "ended")};
    for (size_t i = 0; i < TC_GREEDY_SEEDS; i++)
        greedy.baseline[i] = json_number_value(json_array_get(json_object_get(packed, "baseline"), i));
    for (; greedy.round_count < json_array_size(rounds) && greedy.round_count < TC_PERFORMANCE_TOGETHER;
         greedy.round_count++) {
        const json_t *worst = json_array_get(rounds, greedy.round_count);
        greedy.rounds[greedy.round_count].worst[0] =
            (struct tc_greedy_action){(uint32_t)tc_json_integer(worst, "action"), tc_json_number(worst, "times")};
    }
    return greedy;
}

static json_t *pack_greedy(const struct tc_greedy *greedy)
{
    json_t *baseline = json_array(), *rounds = json_array();
    for (size_t i = 0; i < TC_GREEDY_SEEDS; i++)
        json_array_append_new(baseline, json_real(greedy->baseline[i]));
    for (const struct tc_greedy_round *round = greedy->rounds; round < greedy->rounds + greedy->round_count; round++)
        json_array_append_new(
            rounds, json_pack("{s:i, s:f}", "action", (int)round->worst[0].candidate, "times", round->worst[0].times));
    return json_pack("{s:b, s:o, s:o}", "ended", greedy->ended, "baseline", baseline, "rounds", rounds);
}

json_t *tc_trials_measure(const struct tc_job *job, struct tc_error *err)
{
    struct tc_greedy greedy = unpack_greedy(job);
    const struct tc_greedy_round *round = &greedy.rounds[greedy.round_count];
    uint64_t run = 0;
    assert(!greedy.ended);
    while (!tc_draws_has_strategy(job->spec, run, TC_DRAWS_MEASURED))
        run++;
    struct tc_trial *trial = open_trial(job, run, err);
    while (round == &greedy.rounds[greedy.round_count])
        if (!trial || tc_greedy_step(&greedy, trial, get_protocol(), err) < 0)
            return NULL;
    json_t *slowest = json_array();
    for (uint32_t i = 0; i < round->worst_count; i++) {
        char action[96];
        tc_performance_text(get_protocol(), round->worst[i].candidate, action, sizeof action);
        json_array_append_new(slowest, json_pack("{s:i, s:o, s:f}", "round", (int)greedy.round_count, "action",
                                                 tc_json_text(action), "times", round->worst[i].times));
    }
    return json_pack("{s:o, s:o}", "greedy", pack_greedy(&greedy), "slowest", slowest);
}

/* ---- a run ---- */

/* Processor time of this process, so that the load of the machine does not change the measured speed. */
static uint64_t read_busy_ns(void)
{
    return tc_clock_ns(CLOCK_PROCESS_CPUTIME_ID);
}

/* The number of the strategy's earlier runs. For the strategy performance it encodes the greedy search's actions. */
static uint64_t choose_index(const struct tc_job *job, uint64_t run)
{
    const uint64_t earlier = run / tc_draws_count_strategies(job->spec);
    if (!tc_draws_has_strategy(job->spec, run, TC_DRAWS_MEASURED))
        return earlier;
    const struct tc_greedy greedy = unpack_greedy(job);
    return tc_greedy_index(&greedy, get_protocol(), earlier);
}

static json_t *pack_finding(const struct tc_job *job, const struct tc_causes *causes, uint32_t at)
{
    struct tc_outcome_finding flat = {0};
    tc_outcome_copy_cause(causes, at, &flat);
    return tc_sums_pack_finding(&flat, job->hints);
}

static void add_violation(const struct tc_job *job, uint64_t run, const struct tc_trial_result *result, json_t *tally)
{
    struct tc_causes causes;
    json_auto_t *origin =
        json_pack("{s:I, s:{s:I, s:I}}", "run", (json_int_t)run, "attack", "seed",
                  (json_int_t)tc_draws_get_seed(job->spec, run), "index", (json_int_t)choose_index(job, run));
    for (size_t i = 0; i < tc_judge_count(result->judge); i++)
        if (tc_judge_get(result->judge, i)->status == TC_VIOLATED)
            tc_sums_add_occurrence(tally, "oracles", tc_judge_get(result->judge, i)->oracle->name, run, NULL);
    tc_judge_list_causes(result->judge, TC_VIOLATED, &causes);
    for (uint32_t i = 0; i < causes.count; i++) {
        json_auto_t *finding = pack_finding(job, &causes, i);
        tc_sums_add_finding(tally, tc_draws_get_strategy(job->spec, run), origin, finding);
    }
}

static void add_run(const struct tc_job *job, uint64_t run, const struct tc_trial_result *result, uint64_t busy_ns,
                    json_t *tally)
{
    struct tc_causes waived;
    struct tc_sums_run sum = {.is_violated = result->summary.status == TC_VIOLATED,
                              .is_expected = result->summary.status == TC_EXPECTED,
                              .effective = result->effective,
                              .decided = result->decided,
                              .busy_ns = busy_ns};
    const struct tc_claim *doubt = tc_outcome_find_doubt(&result->summary, &sum.has_missed);
    tc_sums_add_run(tally, tc_draws_get_strategy(job->spec, run), &sum);
    if (doubt)
        tc_sums_add_occurrence(tally, "doubts", "failure", run, tc_draws_name_run(job->spec, run, doubt->text));
    if (sum.is_violated)
        add_violation(job, run, result, tally);
    tc_judge_list_waived(result->judge, &waived);
    for (uint32_t i = 0; i < waived.count; i++) {
        json_t *finding = pack_finding(job, &waived, i);
        tc_sums_add_occurrence(tally, "waived", tc_json_string(finding, "id"), run, finding);
    }
}

static int make_run(const struct tc_job *job, uint64_t run, json_t *tally, struct tc_error *err)
{
    struct tc_trial_result result;
    struct tc_trial *trial = open_trial(job, run, err);
    if (!trial)
        return err->code;
    const uint64_t began_ns = read_busy_ns();
    const struct tc_trial_request asked = {
        .seed = tc_draws_get_seed(job->spec, run), .index = choose_index(job, run), .skips_hash = true};
    const int status = tc_trial_run(trial, &asked, &result, err);
    if (status < 0)
        return status;
    for (size_t i = 0; result.summary.status != TC_VIOLATED && i < tc_judge_count(result.judge); i++)
        if (tc_judge_get(result.judge, i)->result.has_failed) /* else the hunt would pass without this oracle */
            return tc_error_set(err, TC_ESCRIPT, "%s", tc_judge_get(result.judge, i)->result.reason);
    add_run(job, run, &result, read_busy_ns() - began_ns, tally);
    return 0;
}

void tc_trials_make_run(const struct tc_job *job, json_t *outcome)
{
    json_t *rest = json_object_get(outcome, "rest");
    const uint64_t run = tc_draws_get_due(job->spec, rest, 0);
    struct tc_error err = {0};
    if (make_run(job, run, outcome, &err) < 0)
        tc_json_set(outcome, "error", tc_draws_name_run(job->spec, run, err.text));
    else
        json_array_remove(rest, 0);
}
