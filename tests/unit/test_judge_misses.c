/* A missed bound that turncoat derived has an error and is followed up; a distrusted world accuses no replica of it. */
#include "claims_bench.h"

#define OTHERS 0x7U /* all but replica 3 */

/* Returns the bound. */
static uint64_t begin(struct chain *c)
{
    chain_begin(c);
    return tc_judge_bound_ns(c->b.judge);
}

static void stand_still(struct chain *c, uint64_t duration_ns)
{
    bench_wait(&c->b, duration_ns);
    tc_judge_tick(c->b.judge, c->b.now_ns);
}

static void expect_sequel(struct chain *c, const char *oracle, enum tc_sequel sequel)
{
    assert_int_equal(chain_finish(c), 1);
    assert_string_equal(c->summary.first->oracle, oracle);
    assert_int_equal(c->summary.first->miss.sequel, sequel);
    assert_true(c->summary.first->miss.waited_ns >= c->summary.first->miss.bound_ns);
    bench_close(&c->b);
}

static void a_miss_within_the_error_is_no_violation_unless_the_bound_is_exact(void **state)
{
    enum { DERIVED, STATED, RECORDED };
    for (int how = DERIVED; how <= RECORDED; how++) {
        struct chain c;
        chain_init(&c);
        c.b.config.recovery_bound_ns = how == STATED ? 2000000000 : 0;
        c.b.config.is_bound_exact = how == RECORDED;
        const uint64_t bound_ns = begin(&c);
        stand_still(&c, bound_ns + bound_ns / 10);
        assert_int_equal(chain_needs_time(&c, TC_RUN_AFTER, 0), how == DERIVED);
        assert_false(tc_judge_is_confirming(c.b.judge, c.b.now_ns));
        chain_steps(&c, LONG_STEPS, ALL, ALL);
        assert_int_equal(chain_finish(&c), how != DERIVED);
        bench_close(&c.b);
    }
}

static void a_run_that_ends_within_the_error_is_inconclusive(void **state)
{
    struct chain c;
    chain_init(&c);
    const uint64_t bound_ns = begin(&c);
    stand_still(&c, bound_ns + bound_ns / 10);
    assert_int_equal(chain_finish(&c), 3);
    bench_close(&c.b);
}

static void a_standstill_is_followed_until_it_ends_or_is_a_halt(void **state)
{
    for (enum tc_sequel sequel = TC_SEQUEL_UNKNOWN; sequel <= TC_SEQUEL_HALTED; sequel++) {
        struct chain c;
        chain_init(&c);
        const uint64_t bound_ns = begin(&c);
        stand_still(&c, 2 * bound_ns);
        assert_true(tc_judge_is_confirming(c.b.judge, c.b.now_ns));
        chain_steps(&c, sequel == TC_SEQUEL_RECOVERED, ALL, ALL);
        if (sequel == TC_SEQUEL_HALTED)
            stand_still(&c, (TC_HALT_BOUNDS - 1) * bound_ns);
        assert_int_equal(tc_judge_is_confirming(c.b.judge, c.b.now_ns), sequel == TC_SEQUEL_UNKNOWN);
        expect_sequel(&c, "bounded-recovery", sequel);
    }
}

static void a_cluster_that_needs_the_end_of_a_long_attack_was_halted(void **state)
{
    struct chain c;
    chain_init(&c);
    const uint64_t bound_ns = begin(&c);
    chain_attack(&c, true);
    stand_still(&c, (TC_HALT_BOUNDS + 1) * bound_ns);
    chain_attack(&c, false);
    chain_steps(&c, 5, ALL, ALL);
    expect_sequel(&c, "bounded-recovery", TC_SEQUEL_HALTED);
}

static void a_recovery_says_whether_the_attack_had_to_end_first(void **state)
{
    for (int is_long = 0; is_long < 2; is_long++) {
        struct chain c;
        chain_init(&c);
        const uint64_t bound_ns = begin(&c);
        chain_attack(&c, true);
        stand_still(&c, is_long ? 2 * bound_ns : bound_ns / 2);
        chain_attack(&c, false);
        stand_still(&c, is_long ? 0 : 2 * bound_ns);
        chain_steps(&c, 5, ALL, ALL);
        assert_int_equal(chain_finish(&c), 1);
        assert_int_equal(c.summary.first->miss.sequel, TC_SEQUEL_RECOVERED);
        assert_non_null(strstr(c.summary.first->text, is_long ? "only once the attack had ended" : "recovered late"));
        bench_close(&c.b);
    }
}

static void a_stuck_replica_is_followed_too(void **state)
{
    for (int recovers = 0; recovers < 2; recovers++) {
        struct chain c;
        chain_init(&c);
        begin(&c);
        chain_steps(&c, LONG_STEPS, OTHERS, OTHERS);
        assert_true(tc_judge_is_confirming(c.b.judge, c.b.now_ns));
        chain_steps(&c, TC_HALT_BOUNDS * LONG_STEPS, recovers ? ALL : OTHERS, recovers ? ALL : OTHERS);
        assert_false(tc_judge_is_confirming(c.b.judge, c.b.now_ns));
        expect_sequel(&c, "replica-progress", recovers ? TC_SEQUEL_RECOVERED : TC_SEQUEL_HALTED);
    }
}

static void a_stuck_replica_is_noticed_between_the_steps_of_the_others(void **state)
{
    struct chain c;
    chain_init(&c);
    const uint64_t bound_ns = begin(&c);
    chain_steps(&c, (uint32_t)(bound_ns / STEP), OTHERS, OTHERS);
    assert_false(tc_judge_is_confirming(c.b.judge, c.b.now_ns));
    stand_still(&c, 2 * bound_ns / 3);
    assert_true(tc_judge_is_confirming(c.b.judge, c.b.now_ns));
    expect_sequel(&c, "replica-progress", TC_SEQUEL_UNKNOWN);
}

static void a_distrusted_world_shows_no_halt_or_crash_but_a_fork(void **state)
{
    enum { NOTHING, HALT, CRASH, FORK };
    static const int exit_codes[] = {0, 3, 3, 1};
    for (int what = NOTHING; what <= FORK; what++) {
        struct chain c;
        chain_init(&c);
        const uint64_t bound_ns = begin(&c);
        if (what == HALT)
            stand_still(&c, 2 * bound_ns);
        if (what == CRASH)
            bench_observe(&c.b, (struct tc_observation){.kind = TC_OBS_NODE_EXIT, .node = 3, .text = "panic: x"});
        if (what == FORK)
            bench_execute(&c.b, 3, 0, 1, 'b');
        tc_judge_distrust(c.b.judge, "a call is not known");
        assert_int_equal(chain_finish(&c), exit_codes[what]);
        if (exit_codes[what] == 3)
            assert_string_equal(chain_claim(&c, "run")->cause, "not-faithful");
        bench_close(&c.b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_miss_within_the_error_is_no_violation_unless_the_bound_is_exact),
        cmocka_unit_test(a_run_that_ends_within_the_error_is_inconclusive),
        cmocka_unit_test(a_standstill_is_followed_until_it_ends_or_is_a_halt),
        cmocka_unit_test(a_cluster_that_needs_the_end_of_a_long_attack_was_halted),
        cmocka_unit_test(a_recovery_says_whether_the_attack_had_to_end_first),
        cmocka_unit_test(a_stuck_replica_is_followed_too),
        cmocka_unit_test(a_stuck_replica_is_noticed_between_the_steps_of_the_others),
        cmocka_unit_test(a_distrusted_world_shows_no_halt_or_crash_but_a_fork),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
