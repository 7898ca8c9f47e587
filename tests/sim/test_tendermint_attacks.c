/* Schedules that correct Tendermint replicas must withstand, and that random ones do not reach. */
#include "sim_run.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "../lib/wording.h"

#define SECOND UINT64_C(1000000000)

/* Runs an attack of this folder against n replicas with short timers. It must take effect, and all oracles must hold.
 */
static void withstand(const char *attack, uint32_t n, uint64_t during_s, uint64_t after_s)
{
    static struct sim_run run;
    sim_run_load(&run, "tendermint-correct", 1);
    snprintf(run.scenario.attack, sizeof run.scenario.attack, TC_SOURCE_DIR "/tests/sim/%s.lua", attack);
    run.cluster.n = n;
    run.cluster.f = 1;
    run.cluster.view_timeout_ns = SECOND / 50;
    run.cluster.view_timeout_max_ns = 8 * run.cluster.view_timeout_ns;
    run.scenario.phase_ns[TC_RUN_BEFORE] = 0;
    run.scenario.phase_ns[TC_RUN_DURING] = during_s * SECOND;
    run.scenario.phase_ns[TC_RUN_AFTER] = after_s * SECOND;
    tc_trial_world(&run.scenario, &run.config);
    run.config.seed = 1;
    sim_run_go(&run);
    if (run.summary.status != TC_HOLDS)
        fail_msg("%s: %s", attack, run.summary.sentence);
    assert_true(run.effective > 0 && run.decided > 100);
    sim_run_free(&run);
}

static void test_a_third_is_enough_to_join_a_round(void **state)
{
    withstand("join-by-third", 6, 1, 1);
}

static void test_a_lock_outlives_the_rounds_that_are_kept(void **state)
{
    withstand("old-lock", 4, 16, 4);
}

/* A block accuses it, and takes its voting power: the verdict then names none. */
static void test_a_double_vote_costs_the_power(void **state)
{
    static struct sim_run run;
    sim_run_load(&run, "tendermint-double-vote", 3);
    sim_run_go(&run);
    assert_int_equal(run.summary.status, TC_HOLDS);
    assert_wording(run.summary.sentence);
    sim_run_free(&run);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_third_is_enough_to_join_a_round),
                                       cmocka_unit_test(test_a_lock_outlives_the_rounds_that_are_kept),
                                       cmocka_unit_test(test_a_double_vote_costs_the_power)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
