/* Faults that end while the attack goes on. */
#include "verdict_fixture.h"

#include "proxy/engine/internal.h"

#define QUIET (100 * MS)
#define BOUND (10 * QUIET)

static uint64_t start_time_ns;

static uint64_t get_bound_ns(const struct tc_protocol *protocol, const struct tc_cluster *cluster, uint64_t timeout_ns)
{
    return BOUND;
}

static void begin_quiet(struct fixture *f, enum tc_loss loss, struct tc_verdict verdict)
{
    fixture_init(f);
    given = verdict;
    planned_op_count = 0;
    match = "V";
    f->answer = answer;
    f->protocol.loss = loss;
    f->protocol.recovery_bound_ns = get_bound_ns;
    f->config.quiet_ns = QUIET;
    f->config.start_time_ns = start_time_ns;
    f->config.awaits_links = true;
    attack_on_link(f, 0, 0, 1);
}

/* Sends every timer that the engine asks for up to this time. */
static void wait_until(struct fixture *f, uint64_t until_ns)
{
    for (; tc_engine_deadline_ns(f->e) <= until_ns; clear_trace(f))
        timer_at(f, tc_engine_deadline_ns(f->e));
    f->now_ns = until_ns;
}

static uint32_t count_faulty(const struct fixture *f)
{
    return tc_nodeset_count(&tc_engine_faults(f->e)->liveness);
}

static void a_quiet_link_works_again_unless_its_loss_is_final(void **state)
{
    for (int is_final = 0; is_final < 2; is_final++) {
        struct fixture f;
        begin_quiet(&f, is_final ? TC_LOSS_FINAL : TC_LOSS_RETRANSMITTED, (struct tc_verdict){.verb = TC_DROP});
        for (uint64_t i = 1; i <= 5; i++) {
            receive(&f, 0, "V001");
            wait_until(&f, i * QUIET * 9 / 10);
            assert_int_equal(count_faulty(&f), 1);
            assert_true(tc_nodeset_has(&tc_engine_faults(f.e)->missing, 1));
            assert_false(tc_nodeset_has(&tc_engine_faults(f.e)->missing, 0));
        }
        wait_until(&f, 8 * QUIET);
        assert_int_equal(count_faulty(&f), is_final);
        assert_true(tc_nodeset_empty(&tc_engine_faults(f.e)->missing));
        assert_int_equal(tc_engine_deadline_ns(f.e), TC_NEVER_NS);
        fixture_end(&f);
    }
}

static void a_link_with_a_delayed_message_is_not_quiet(void **state)
{
    struct fixture f;
    begin_quiet(&f, TC_LOSS_RETRANSMITTED, (struct tc_verdict){.verb = TC_DELAY, .delay_ns = 10 * QUIET});
    receive(&f, 0, "V001");
    wait_until(&f, 9 * QUIET);
    assert_int_equal(count_faulty(&f), 1);
    assert_true(tc_nodeset_empty(&tc_engine_faults(f.e)->missing));
    wait_until(&f, 13 * QUIET);
    assert_int_equal(count_faulty(&f), 0);
    fixture_end(&f);
}

static void a_link_that_is_never_dialled_again_excuses_no_replica_for_ever(void **state)
{
    struct fixture f;
    begin_quiet(&f, TC_LOSS_RETRANSMITTED, (struct tc_verdict){0});
    planned_ops[0] = (struct tc_op){.verb = TC_SEVER, .from = 0, .to = 1};
    planned_op_count = 1;
    receive(&f, 0, "V001");
    wait_until(&f, 2000 * MS);
    enter_phase(&f, TC_RUN_AFTER);
    wait_until(&f, 17000 * MS); /* the cut's end, 10 s, and three times its length are 18 s */
    assert_true(tc_engine_faults(f.e)->away);
    wait_until(&f, 19000 * MS);
    assert_false(tc_engine_faults(f.e)->away);
    assert_int_equal(count_faulty(&f), 0);
    fixture_end(&f);
}

static void a_kill_that_overtakes_the_report_of_a_restart_is_no_crash(void **state)
{
    struct fixture f;
    begin_quiet(&f, TC_LOSS_RETRANSMITTED, (struct tc_verdict){0});
    const enum tc_verb verbs[] = {TC_KILL, TC_RESTART, TC_KILL};
    for (planned_op_count = 0; planned_op_count < 3; planned_op_count++)
        planned_ops[planned_op_count] = (struct tc_op){.verb = verbs[planned_op_count], .node = 2};
    receive(&f, 0, "V001");
    step(&f, (struct tc_event){.kind = TC_EV_NODE_EXIT, .node = 2, .incarnation = 1, .status = -9});
    step(&f, (struct tc_event){.kind = TC_EV_NODE_UP, .node = 2, .incarnation = 2});
    clear_trace(&f);
    step(&f, (struct tc_event){.kind = TC_EV_NODE_EXIT, .node = 2, .incarnation = 2, .status = -9});
    assert_non_null(strstr(f.trace, " asked"));
    enter_phase(&f, TC_RUN_AFTER);
    assert_non_null(strstr(f.trace, "node 2 restart"));
    fixture_end(&f);
}

static void a_replica_that_starts_slowly_is_faulty_meanwhile(void **state)
{
    for (int is_slow = 0; is_slow < 2; is_slow++) {
        struct fixture f;
        start_time_ns = (is_slow ? 8000 : 1000) * MS;
        begin_quiet(&f, TC_LOSS_RETRANSMITTED, (struct tc_verdict){0});
        start_time_ns = 0;
        planned_ops[0] = (struct tc_op){.verb = TC_RESTART, .node = 2};
        planned_op_count = 1;
        receive(&f, 0, "V001");
        step(&f, (struct tc_event){.kind = TC_EV_NODE_EXIT, .node = 2, .incarnation = 1, .status = -9});
        step(&f, (struct tc_event){.kind = TC_EV_NODE_UP, .node = 2, .incarnation = 2});
        assert_int_equal(count_faulty(&f), is_slow);
        wait_until(&f, 7900 * MS);
        assert_int_equal(count_faulty(&f), is_slow);
        wait_until(&f, 8100 * MS);
        assert_int_equal(count_faulty(&f), 0);
        fixture_end(&f);
    }
}

static void a_connection_that_lost_a_message_is_reset_once_a_replica_stalls(void **state)
{
    for (int retransmits = 0; retransmits < 2; retransmits++) {
        struct fixture f;
        begin_quiet(&f, TC_LOSS_RESYNCHRONISED, (struct tc_verdict){.verb = TC_DROP});
        f.cluster.retransmits = retransmits;
        receive(&f, 0, "V001");
        wait_until(&f, BOUND - QUIET);
        assert_int_equal(count_faulty(&f), !retransmits);
        assert_false(tc_engine_faults(f.e)->away);
        wait_until(&f, BOUND + 2 * QUIET);
        assert_int_equal(tc_engine_faults(f.e)->away, !retransmits);
        accept_pair(&f, 1, 0, 1);
        dialled(&f, 1);
        receive(&f, TC_CONN_NEAR(1), "H000");
        assert_int_equal(count_faulty(&f), 0);
        fixture_end(&f);
    }
}

static void only_a_link_to_a_correct_replica_hinders(void **state)
{
    for (int is_traitor = 0; is_traitor < 2; is_traitor++) {
        struct fixture f;
        begin_quiet(&f, TC_LOSS_RETRANSMITTED, (struct tc_verdict){.verb = TC_DROP});
        if (is_traitor)
            tc_nodeset_add(&f.e->traitors, 0);
        receive(&f, 0, "V001");
        assert_true(tc_nodeset_has(&tc_engine_faults(f.e)->missing, 1));
        assert_true(tc_nodeset_has(&tc_engine_faults(f.e)->hindered, 1)); /* it has no other peer yet */
        accept_pair(&f, 1, 2, 1);
        dialled(&f, 1);
        receive(&f, TC_CONN_NEAR(1), "H002");
        assert_int_equal(tc_nodeset_has(&tc_engine_faults(f.e)->hindered, 1), !is_traitor);
        assert_false(tc_nodeset_has(&tc_engine_faults(f.e)->hindered, 2));
        fixture_end(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_quiet_link_works_again_unless_its_loss_is_final),
        cmocka_unit_test(a_link_with_a_delayed_message_is_not_quiet),
        cmocka_unit_test(a_link_that_is_never_dialled_again_excuses_no_replica_for_ever),
        cmocka_unit_test(a_kill_that_overtakes_the_report_of_a_restart_is_no_crash),
        cmocka_unit_test(a_replica_that_starts_slowly_is_faulty_meanwhile),
        cmocka_unit_test(a_connection_that_lost_a_message_is_reset_once_a_replica_stalls),
        cmocka_unit_test(only_a_link_to_a_correct_replica_hinders),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
