/* Times that go back, run ahead or stand still are findings; those of the genesis and after a halt are not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"

#define NAME      "block-time"
#define SECOND_NS INT64_C(1000000000)
#define DATE_S    1900000000

static struct bench b;
static uint64_t height;

/* A second later, replica 1 decides a block with a time so far ahead of the true time. */
static void decide(int64_t ahead_s)
{
    bench_wait(&b, SECOND_NS);
    const int64_t true_ns = (DATE_S + (int64_t)b.now_ns / SECOND_NS) * SECOND_NS;
    bench_observe(
        &b, (struct tc_observation){
                .kind = TC_OBS_CLOCK,
                .node = 1,
                .clock = {.sequence = ++height, .carried_ns = true_ns + ahead_s * SECOND_NS, .true_ns = true_ns}});
}

static void set_clock(uint16_t node, bool is_wrong)
{
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_CLOCK, .node = node, .clock.is_wrong = is_wrong});
}

static void open_chain(const char *require)
{
    bench_open_config(&b, 4, 1, NAME, (struct tc_judge_config){.has_executions = true, .require = require});
    height = 0;
}

static void begin_required_chain(const char *require)
{
    open_chain(require);
    decide(-86400);
    for (int i = 0; i < 300; i++)
        decide(0);
}

static void begin_chain(void)
{
    begin_required_chain(NULL);
}

static void expect_violation(const char *cause)
{
    const struct tc_judgement *judgement = bench_finish(&b, NAME);
    assert_int_equal(judgement->status, TC_VIOLATED);
    assert_string_equal(judgement->findings[judgement->finding_count - 1].cause, cause);
    bench_close(&b);
}

static void test_times_are_old_after_a_halt(void **state)
{
    begin_chain();
    bench_wait(&b, 3600 * SECOND_NS);
    for (int i = 0; i < 4; i++)
        decide(-3600);
    decide(0);
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

static void test_time_goes_back(void **state)
{
    begin_chain();
    decide(-2);
    expect_violation("went-back");
}

static void test_time_stands_still(void **state)
{
    begin_chain();
    for (int i = 1; i < 30; i++)
        decide(-i);
    expect_violation("behind");
}

static void test_one_clock_moves_the_time(void **state)
{
    begin_chain();
    set_clock(0, true);
    decide(11);
    expect_violation("ahead");
}

static void test_the_tolerance_can_be_raised(void **state)
{
    begin_chain();
    b.cluster.time_tolerance_ns = 15 * SECOND_NS;
    decide(11);
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

/* Two clocks move the time ahead, and it stands still until the true time has reached it. */
static void displace_time(const char *require)
{
    begin_required_chain(require);
    set_clock(0, true);
    set_clock(2, true);
    decide(100);
    set_clock(0, false);
    set_clock(2, false);
    for (int i = 99; i >= 0; i--)
        decide(i);
}

static void test_too_many_wrong_clocks_excuse_until_the_time_is_back(void **state)
{
    displace_time(NULL);
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
    displace_time(NAME);
    assert_int_equal(bench_verdict(&b, NAME), TC_EXPECTED);
    displace_time(NULL);
    decide(50);
    expect_violation("ahead");
}

static void test_old_decisions_are_reported_again_only_at_the_start(void **state)
{
    for (int is_late = 0; is_late < 2; is_late++) {
        open_chain(NULL);
        for (int i = 0; i < 8; i++)
            decide(-86400);
        bench_observe(&b, (struct tc_observation){.kind = TC_OBS_PHASE, .phase.phase = TC_RUN_DURING});
        decide(is_late ? -86400 : 0);
        assert_int_equal(bench_verdict(&b, NAME), is_late ? TC_VIOLATED : TC_HOLDS);
    }
}

static void test_reports_of_a_traitor_are_ignored(void **state)
{
    begin_chain();
    bench_traitor(&b, 1);
    decide(-1000);
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_times_are_old_after_a_halt),
        cmocka_unit_test(test_time_goes_back),
        cmocka_unit_test(test_time_stands_still),
        cmocka_unit_test(test_one_clock_moves_the_time),
        cmocka_unit_test(test_the_tolerance_can_be_raised),
        cmocka_unit_test(test_too_many_wrong_clocks_excuse_until_the_time_is_back),
        cmocka_unit_test(test_old_decisions_are_reported_again_only_at_the_start),
        cmocka_unit_test(test_reports_of_a_traitor_are_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
