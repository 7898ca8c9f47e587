/* Whole runs: faults that take effect are not enough for an attack whose premise is not met. */
#include "proxy/run/session/trial.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define MS UINT64_C(1000000)

/* Runs the attack (with one argument, or NULL) on the scenario's cluster. Its steps, or without them its premise,
 * must end so. */
static void expect_premise(const char *name, const char *attack, const char *argument, enum tc_outcome outcome)
{
    static struct tc_scenario scenario;
    struct tc_error err = {0};
    struct tc_trial *trial = NULL;
    struct tc_trial_result result = {0};
    assert_int_equal(tc_scenario_load(TC_SOURCE_LUA_DIR, name, &scenario, &err), 0);
    (void)snprintf(scenario.attack, sizeof scenario.attack, "%s", attack);
    (void)snprintf(scenario.args[0], sizeof scenario.args[0], "%s", argument ? argument : "");
    scenario.arg_count = argument ? 1 : 0;
    scenario.phase_ns[TC_RUN_BEFORE] = 50 * MS;
    scenario.phase_ns[TC_RUN_DURING] = 900 * MS;
    scenario.phase_ns[TC_RUN_AFTER] = 100 * MS;
    const struct tc_trial_setup setup = {.scenario = &scenario, .lua_dir = TC_SOURCE_LUA_DIR, .has_claims = true};
    if (tc_trial_new(&setup, &trial, &err) != 0 ||
        tc_trial_run(trial, &(struct tc_trial_request){.seed = 1}, &result, &err) != 0)
        fail_msg("%s", err.text);
    enum tc_outcome found = TC_OUTCOME_COUNT;
    for (size_t i = 0; i < result.summary.claim_count; i++)
        if (strcmp(result.summary.claims[i].name, "steps") == 0 ||
            (strcmp(result.summary.claims[i].name, "premise") == 0 && found == TC_OUTCOME_COUNT))
            found = result.summary.claims[i].outcome;
    if (found != outcome || result.effective == 0 || result.summary.status == TC_VIOLATED ||
        (outcome == TC_OPEN && result.summary.exit_code != 3))
        fail_msg("%s: %s", attack, result.summary.sentence);
    tc_trial_free(trial);
}

static void test_a_lie_that_is_not_sent_overrules_the_script(void **state)
{
    expect_premise("correct", TC_SOURCE_DIR "/tests/sim/unsent-lie.lua", NULL, TC_OPEN);
    expect_premise("correct", TC_SOURCE_DIR "/tests/sim/unsent-lie.lua", "send=true", TC_SHOWN);
}

static void test_a_pause_that_brings_no_view_change_shows_nothing(void **state)
{
    expect_premise("correct", "padded-certificate", "pause=0.01", TC_OPEN);
    expect_premise("correct", "padded-certificate", NULL, TC_SHOWN);
}

static void test_a_vote_must_reach_both_halves(void **state)
{
    expect_premise("tendermint-correct", "split-vote", "share=1", TC_OPEN);
    expect_premise("tendermint-correct", "split-vote", NULL, TC_SHOWN);
}

static void test_scripts_know_the_proposer_of_a_height(void **state)
{
    expect_premise("tendermint-correct", TC_SOURCE_DIR "/tests/sim/right-leader.lua", NULL, TC_SHOWN);
    expect_premise("hunt-tendermint-powers", TC_SOURCE_DIR "/tests/sim/right-leader.lua", NULL, TC_SHOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_lie_that_is_not_sent_overrules_the_script),
                                       cmocka_unit_test(test_a_pause_that_brings_no_view_change_shows_nothing),
                                       cmocka_unit_test(test_a_vote_must_reach_both_halves),
                                       cmocka_unit_test(test_scripts_know_the_proposer_of_a_height)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
