/* Faults of machines: what the world is told, when a decision has taken effect, and how long a replica is faulty. */
#include "engine_fixture.h"

#define SECOND INT64_C(1000000000)

static struct fixture fixture, *const f = &fixture;
static struct tc_op next_op; /* of the handler's next call; verb TC_FORWARD: none */

static int answer(struct fixture *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    if (next_op.verb != TC_FORWARD)
        plan->ops[plan->op_count++] = next_op;
    next_op.verb = TC_FORWARD;
    return 0;
}

static int begin(void **state)
{
    fixture_init(f);
    f->answer = answer;
    attack_on_link(f, 0, 0, 1);
    return 0;
}

static int end(void **state)
{
    fixture_end(f);
    return 0;
}

static void plan_op(enum tc_verb verb, int64_t amount_ns, int64_t drift_ppm)
{
    next_op = (struct tc_op){.verb = verb, .from = TC_NODE_NONE, .to = TC_NODE_NONE, .node = 2};
    next_op.amount_ns = amount_ns;
    next_op.drift_ppm = drift_ppm;
}

/* Executes an operation on replica 2 now. The trace begins anew. */
static void act(enum tc_verb verb, int64_t amount_ns, int64_t drift_ppm)
{
    clear_trace(f);
    plan_op(verb, amount_ns, drift_ppm);
    receive(f, 0, "V000");
}

static void report_effect(enum tc_machine_part part)
{
    step(f, (struct tc_event){.kind = TC_EV_EFFECT, .node = 2, .part = part});
}

static void report_process(enum tc_event_kind kind)
{
    step(f, (struct tc_event){.kind = kind, .node = 2, .status = 1});
}

static bool has_line(const char *text)
{
    return strstr(f->trace, text) != NULL;
}

static bool is_faulty(void)
{
    const struct tc_faults *faults = tc_engine_faults(f->e);
    assert_true(tc_nodeset_empty(&faults->signed_for)); /* it stays correct for safety */
    return tc_nodeset_has(&faults->liveness, 2);
}

static bool has_disk_failed(void)
{
    return tc_nodeset_has(&tc_engine_faults(f->e)->disk_failed, 2);
}

static void faults_accumulate_until_the_attack_ends(void **state)
{
    act(TC_SKEW, -3 * SECOND, -500000);
    assert_true(has_line("machine 2: -3000 ms -500000 ppm, turn 0 ms, sync 0 ms\n") && is_faulty());
    assert_true(tc_engine_faults(f->e)->healed_ns == TC_NEVER_NS);
    act(TC_STEP_CLOCK, SECOND, 0);
    act(TC_SLOW_DOWN, SECOND, 0);
    act(TC_SLOW_SYNC, 2 * SECOND, 0);
    act(TC_FAIL_SYNC, 0, 0);
    act(TC_FILL_DISK, 0, 0);
    assert_true(has_line("machine 2: -2000 ms -500000 ppm, turn 1000 ms, sync 2000 ms fails full\n"));
    timer_at(f, 1000);
    enter_phase(f, TC_RUN_AFTER);
    assert_true(has_line("machine 2: 0 ms 0 ppm, turn 0 ms, sync 0 ms\n"));
    assert_true(has_line("decision 1 skew node 2\n") && has_line("decision 6 fill_disk node 2\n"));
    assert_false(has_line("bitten") || has_line("restart"));
}

static void values_of_a_recording_are_kept_within_the_limits(void **state)
{
    act(TC_SKEW, INT64_MAX, INT64_MIN);
    act(TC_STEP_CLOCK, INT64_MAX, 0);
    act(TC_SLOW_DOWN, -1, 0);
    act(TC_SLOW_SYNC, INT64_MAX, 0);
    assert_true(has_line("machine 2: 630720000000 ms -990000 ppm, turn 0 ms, sync 3600000 ms\n"));
    clear_trace(f);
    plan_op(TC_FILL_DISK, 0, 0);
    next_op.node = TC_CLIENT_FIRST;
    receive(f, 0, "V000");
    timer_at(f, 1000);
    assert_true(has_line("decision 5 fill_disk node 128\n") && !has_line("machine"));
}

static void a_fault_takes_effect_when_the_world_says_so(void **state)
{
    act(TC_SLOW_SYNC, SECOND, 0);
    act(TC_REPAIR, 0, 0);
    timer_at(f, 1000);
    assert_true(has_line("decision 1 slow_sync node 2\n") && has_line("decision 2 repair node 2\n"));
    act(TC_SLOW_SYNC, SECOND, 0);
    act(TC_SLOW_DOWN, SECOND, 0);
    assert_false(has_line("decision"));
    report_effect(TC_MACHINE_PROCESSOR);
    timer_at(f, 2000);
    assert_true(has_line("decision 4 slow_down node 2 bitten\n") && !has_line("slow_sync"));
    report_effect(TC_MACHINE_DISK);
    assert_true(has_line("decision 3 slow_sync node 2 measured 0 bitten\n") && !has_disk_failed());
    act(TC_REPAIR, 0, 0);
    assert_true(has_line("decision 5 repair node 2 bitten\n"));
}

/* Ends the attack after four seconds, and expects that the replica is faulty for so much longer. */
static void expect_settling(uint64_t length_ns)
{
    timer_at(f, 4 * SECOND);
    enter_phase(f, TC_RUN_AFTER);
    assert_int_equal(tc_engine_faults(f->e)->is_settling, length_ns > 0 && length_ns <= 30 * SECOND);
    if (length_ns > 0) {
        assert_int_equal(tc_engine_deadline_ns(f->e), 4 * SECOND + length_ns);
        timer_at(f, 4 * SECOND + length_ns - 1);
        assert_true(is_faulty());
        timer_at(f, 4 * SECOND + length_ns);
    }
    assert_false(is_faulty() || tc_engine_faults(f->e)->is_settling);
    assert_int_equal(tc_engine_faults(f->e)->healed_ns, 4 * SECOND + length_ns);
    assert_true(tc_engine_deadline_ns(f->e) == TC_NEVER_NS);
}

static void a_clock_that_was_ahead_must_pass_its_latest_time(void **state)
{
    act(TC_SKEW, SECOND, 500000);
    expect_settling(3 * SECOND);
}

static void so_must_one_that_was_set_back_during_the_attack(void **state)
{
    act(TC_STEP_CLOCK, 10 * SECOND, 0);
    timer_at(f, SECOND);
    act(TC_STEP_CLOCK, -10 * SECOND, 0);
    expect_settling(7 * SECOND);
}

static void no_run_waits_for_a_clock_that_was_far_ahead(void **state)
{
    act(TC_SKEW, 3600 * SECOND, 0);
    expect_settling(3600 * SECOND);
}

static void a_clock_that_was_behind_is_right_at_once(void **state)
{
    act(TC_SKEW, -60 * SECOND, 500000);
    expect_settling(0);
}

static void a_slow_turn_and_sync_must_end(void **state)
{
    act(TC_SLOW_DOWN, SECOND, 0);
    act(TC_SLOW_SYNC, 5 * SECOND, 0);
    expect_settling(6 * SECOND);
}

static void a_faulty_machine_does_not_make_a_wiped_replica_a_traitor(void **state)
{
    act(TC_SLOW_SYNC, SECOND, 0);
    act(TC_WIPE, 0, 0);
    assert_true(tc_nodeset_has(&tc_engine_faults(f->e)->wiped, 2));
}

static void a_replica_that_exited_after_a_disk_error_is_restarted(void **state)
{
    act(TC_FAIL_SYNC, 0, 0);
    assert_false(has_disk_failed());
    report_effect(TC_MACHINE_DISK);
    report_process(TC_EV_NODE_EXIT);
    enter_phase(f, TC_RUN_AFTER);
    assert_true(has_line("sync 0 ms\nnode 2 restart\n") && has_disk_failed());
    report_process(TC_EV_NODE_UP);
    assert_false(has_disk_failed() || is_faulty());
    clear_trace(f);
    report_process(TC_EV_NODE_EXIT);
    assert_true(has_line("node_exit 2 1\n")); /* not asked for */
}

static void so_is_one_that_still_runs(void **state)
{
    act(TC_FILL_DISK, 0, 0);
    report_effect(TC_MACHINE_DISK);
    act(TC_REPAIR, 0, 0);
    assert_true(is_faulty() && !has_line("restart"));
    enter_phase(f, TC_RUN_AFTER);
    report_process(TC_EV_NODE_EXIT);
    assert_true(has_line("node 2 restart\n") && has_line("node_exit 2 1 asked\n"));
}

static void so_is_one_with_an_error_just_before_the_end(void **state)
{
    act(TC_FAIL_SYNC, 0, 0);
    enter_phase(f, TC_RUN_AFTER);
    assert_false(has_line("restart"));
    report_effect(TC_MACHINE_DISK);
    assert_true(has_line("node 2 restart\n") && has_disk_failed());
}

static void only_a_restart_on_a_working_disk_counts(void **state)
{
    act(TC_FAIL_SYNC, 0, 0);
    report_effect(TC_MACHINE_DISK);
    report_process(TC_EV_NODE_EXIT);
    act(TC_RESTART, 0, 0);
    report_process(TC_EV_NODE_UP);
    assert_true(has_disk_failed());
    report_process(TC_EV_NODE_EXIT);
    act(TC_REPAIR, 0, 0);
    act(TC_RESTART, 0, 0);
    report_process(TC_EV_NODE_UP);
    assert_false(has_disk_failed());
    clear_trace(f);
    enter_phase(f, TC_RUN_AFTER);
    assert_false(has_line("restart"));
}

static void a_restart_by_the_last_call_is_not_repeated(void **state)
{
    act(TC_FAIL_SYNC, 0, 0);
    report_effect(TC_MACHINE_DISK);
    report_process(TC_EV_NODE_EXIT);
    plan_op(TC_RESTART, 0, 0);
    enter_phase(f, TC_RUN_AFTER);
    const char *first = strstr(f->trace, "node 2 restart\n");
    assert_true(first && !strstr(first + 1, "node 2 restart\n"));
    report_process(TC_EV_NODE_UP);
    assert_false(has_disk_failed() || is_faulty());
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(faults_accumulate_until_the_attack_ends),
        TEST(values_of_a_recording_are_kept_within_the_limits),
        TEST(a_fault_takes_effect_when_the_world_says_so),
        TEST(a_clock_that_was_ahead_must_pass_its_latest_time),
        TEST(so_must_one_that_was_set_back_during_the_attack),
        TEST(no_run_waits_for_a_clock_that_was_far_ahead),
        TEST(a_clock_that_was_behind_is_right_at_once),
        TEST(a_slow_turn_and_sync_must_end),
        TEST(a_faulty_machine_does_not_make_a_wiped_replica_a_traitor),
        TEST(a_replica_that_exited_after_a_disk_error_is_restarted),
        TEST(so_is_one_that_still_runs),
        TEST(so_is_one_with_an_error_just_before_the_end),
        TEST(only_a_restart_on_a_working_disk_counts),
        TEST(a_restart_by_the_last_call_is_not_repeated),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
