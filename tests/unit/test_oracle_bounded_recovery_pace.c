/* The time limit for a decision, derived from the run's pace before the attack. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "recovery_bench.h"

/* Decisions at this pace until the attack; then none for `halted_ns`. */
static enum tc_status judge_halt(uint64_t decisions, uint64_t pace_ns, uint64_t halted_ns)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_phase(&b, TC_RUN_BEFORE);
    for (uint64_t i = 1; i <= decisions; i++) {
        bench_request(&b, 128, i, true);
        bench_wait(&b, pace_ns);
        bench_execute_as(&b, 0, 0, i, 'a', TC_EXEC_EXECUTED, 128, i, 'r');
        bench_request(&b, 128, i, false);
    }
    bench_request(&b, 128, decisions + 1, true);
    bench_phase(&b, TC_RUN_DURING);
    bench_wait(&b, halted_ns);
    return bench_verdict(&b, NAME);
}

/* The toy protocol's bound is 400 ms. At 2 ms between decisions, 500 ms are added for the machine, ten times 2 ms, and
 * the 300 ms after which a client retries. */
static void the_time_limit_depends_on_the_runs_pace(void **state)
{
    assert_int_equal(judge_halt(30, 2000000, 830000000), TC_VIOLATED);
    assert_int_equal(judge_halt(30, 2000000, 810000000), TC_INCONCLUSIVE);
    /* too few decisions to know the machine's pace */
    assert_int_equal(judge_halt(7, 2000000, 850000000), TC_INCONCLUSIVE);
    assert_int_equal(judge_halt(30, 10000000, 890000000), TC_INCONCLUSIVE);
    assert_int_equal(judge_halt(30, 10000000, 910000000), TC_VIOLATED);
    /* never more than three times the bound */
    assert_int_equal(judge_halt(30, 50000000, BOUND - 1000000), TC_INCONCLUSIVE);
    assert_int_equal(judge_halt(30, 50000000, BOUND + 2000000), TC_VIOLATED);
}

/* A request is pending when the run ends, for less than the protocol's own bound of 400 ms. The first 200 ms of the
 * attack had decisions or none. */
static enum tc_status judge_pending_request(bool decides, uint64_t waited_ns)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_phase(&b, TC_RUN_BEFORE);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 0, 0, 0);
    bench_request(&b, 128, 1, true);
    bench_phase(&b, TC_RUN_DURING);
    bench_wait(&b, 200000000);
    if (decides) {
        bench_execute_as(&b, 0, 0, 2, 'b', TC_EXEC_EXECUTED, 128, 1, 'r');
        bench_request(&b, 128, 1, false);
        bench_request(&b, 128, 2, true);
    }
    bench_wait(&b, waited_ns);
    return bench_verdict(&b, NAME);
}

/* If clients waited and almost nothing was decided, the run shows nothing, however long the view timer is. */
static void a_run_of_waiting_is_inconclusive(void **state)
{
    assert_int_equal(judge_pending_request(false, 150000000), TC_INCONCLUSIVE);
    assert_int_equal(judge_pending_request(true, 150000000), TC_HOLDS);
    assert_int_equal(judge_pending_request(true, 250000000), TC_INCONCLUSIVE);
    assert_int_equal(judge_halt(30, 2000000, 390000000), TC_INCONCLUSIVE);
}

/* A chain that decides every 30 ms without requests, while two of four replicas are cut off; they return, and the chain
 * has halted. */
static enum tc_status judge_stopped_chain(uint64_t calm_decisions, uint64_t stopped_ns)
{
    static struct tc_protocol chain;
    struct bench b;
    chain = toy_protocol;
    chain.decides_always = true;
    bench_open_config(&b, 4, 1, NAME,
                      (struct tc_judge_config){
                          .protocol = &chain, .has_executions = true, .has_messages = true, .links_complete = true});
    bench_phase(&b, TC_RUN_BEFORE);
    for (uint64_t i = 1; i <= calm_decisions + 1; i++) {
        bench_wait(&b, 30000000);
        if (i > calm_decisions) {
            bench_phase(&b, TC_RUN_DURING);
            bench_down(&b, 2);
            bench_down(&b, 3);
        }
        bench_execute(&b, 0, 0, i, 'a');
    }
    bench_wait(&b, stopped_ns - 50000000);
    bench_up(&b, 2);
    bench_up(&b, 3);
    bench_wait(&b, 50000000);
    return bench_verdict(&b, NAME);
}

/* The view timer is 100 ms, ten normal intervals are 300 ms, the protocol's own bound is 400 ms. */
static void a_stopped_chain_is_inconclusive(void **state)
{
    assert_int_equal(judge_stopped_chain(5, 310000000), TC_INCONCLUSIVE);
    assert_int_equal(judge_stopped_chain(5, 290000000), TC_NOT_JUDGED); /* most of the time two replicas were faulty */
    assert_int_equal(judge_stopped_chain(1, 310000000), TC_NOT_JUDGED); /* the pace is unknown */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_time_limit_depends_on_the_runs_pace),
        cmocka_unit_test(a_run_of_waiting_is_inconclusive),
        cmocka_unit_test(a_stopped_chain_is_inconclusive),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
