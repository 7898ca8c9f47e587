/* Justification for Tendermint: whichever rule is removed from the replica, as a seeded bug, the justifier reports it.
 * It is written from the paper, without the replica's code, and accuses no replica in the same runs without the bug. */
#include "proxy/run/session/trial.h"
#include "reference/tendermint/replica.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define SEED          4
#define RUNS_MAX      20000
#define DECISIONS_MAX 10

/* Sanitizers make the runs ten times slower, so only every fourth rule is removed. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define STRIDE 4
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define STRIDE 4
#endif
#endif
#ifndef STRIDE
#define STRIDE 1
#endif

static const char *const strategies[] = {"byzzfuzz", "strategic"};

static struct tc_trial *begin(int bug, const char *strategy)
{
    static struct tc_scenario scenario;
    struct tc_error err = {0};
    struct tc_trial *trial;
    if (tc_scenario_load(TC_SOURCE_LUA_DIR, "hunt-tendermint", &scenario, &err) != 0)
        fail_msg("%s", err.text);
    if (bug == TC_BUG_QUORUM_RULE) /* right for n = 3f+1 */
        scenario.cluster.cluster.n = 5;
    scenario.cluster.cluster.f = 1;
    const struct tc_trial_setup setup = {.scenario = &scenario,
                                         .lua_dir = TC_SOURCE_LUA_DIR,
                                         .strategy = tc_adversary_find(strategy),
                                         .bugs = bug < 0 ? 0 : TC_BUG_BIT(bug),
                                         .decisions_max = DECISIONS_MAX};
    if (tc_trial_new(&setup, &trial, &err) != 0)
        fail_msg("%s", err.text);
    return trial;
}

/* The text of the first breach of justification in a run; NULL: there is none. */
static const char *find_breach(struct tc_trial *trial, uint64_t run)
{
    struct tc_error err = {0};
    struct tc_trial_result result;
    if (tc_trial_run(trial, &(struct tc_trial_request){.seed = SEED * RUNS_MAX + run, .index = run}, &result, &err) !=
        0)
        fail_msg("run %llu: %s", (unsigned long long)run, err.text);
    for (size_t i = 0; i < tc_judge_count(result.judge); i++) {
        const struct tc_judgement *j = tc_judge_get(result.judge, i);
        if (strcmp(j->oracle->name, "justification") == 0)
            return j->status == TC_VIOLATED ? j->findings[0].text : NULL;
    }
    fail_msg("justification is not judged");
    return NULL;
}

/* Runs both strategies in turn until a rule is broken, and repeats that run without the bug. Returns whether one was.
 */
static bool is_reported(int bug)
{
    struct tc_trial *trials[] = {begin(bug, strategies[0]), begin(bug, strategies[1])};
    const char *breach = NULL;
    uint64_t run = 0;
    while (!breach && run < RUNS_MAX) {
        breach = find_breach(trials[run % 2], run / 2);
        run++;
    }
    print_message("%s, run %llu: %s\n", tc_tendermint_bugs[bug].name, (unsigned long long)run,
                  breach ? breach : "nothing");
    struct tc_trial *correct = begin(-1, strategies[(run - 1) % 2]);
    assert_null(find_breach(correct, (run - 1) / 2));
    const bool found = breach != NULL;
    tc_trial_free(correct);
    tc_trial_free(trials[0]);
    tc_trial_free(trials[1]);
    return found;
}

static void test_each_missing_rule_is_reported(void **state)
{
    uint32_t missed = 0, rules = 0;
    for (int bug = 0; tc_tendermint_bugs[bug].name; bug++) {
        const struct tc_bug_row *row = &tc_tendermint_bugs[bug];
        if (strcmp(row->caught_by, "justification") != 0 && strcmp(row->caught_by, "equivocation") != 0)
            continue;
        missed += rules++ % STRIDE == 0 && !is_reported(bug);
    }
    assert_true(rules >= 10);
    assert_int_equal(missed, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_missing_rule_is_reported)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
