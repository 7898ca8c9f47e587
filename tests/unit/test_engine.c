/* The engine without an active script: connections, names, observations. test_engine_bytes.c covers the bytes. */
#include "engine_fixture.h"

static void test_bytes_are_forwarded_once_connected(void **state)
{
    struct fixture f;
    fixture_init(&f);
    f.config.handler = NULL;
    fixture_start(&f);
    accept_pair(&f, 0, 1, 2);
    expect_trace(&f, "dial 1 to 2\n");
    receive(&f, 0, "H100|V101");
    expect_trace(&f, ""); /* not dialled yet: nothing is said before it can be passed on */
    dialled(&f, 0);
    expect_trace(&f, "write 1 H100|V101\nlink_up 1 2\nsaid+heard 1>2 H100\nsaid+heard 1>2 V101\n");
    receive(&f, 1, "V202");
    expect_trace(&f, "write 0 V202\nsaid+heard 2>1 V202\n");
    fixture_end(&f);
}

static void test_a_failed_connection_closes_the_pair(void **state)
{
    struct fixture f;
    fixture_init(&f);
    fixture_start(&f);
    accept_pair(&f, 3, 1, 2);
    receive(&f, 6, "H100");
    clear_trace(&f);
    step(&f, (struct tc_event){.kind = TC_EV_DIAL_FAILED, .conn = 7});
    expect_trace(&f, "close 6 reset\n");
    receive(&f, 6, "V100"); /* received before the failure was known */
    expect_trace(&f, "");
    accept_pair(&f, 3, 2, 3); /* the pair number is free again */
    dialled(&f, 3);
    expect_trace(&f, "dial 7 to 3\nlink_up 2 3\n");
    fixture_end(&f);
}

/* Without a supervisor's reports, a node that accepts no connection and has none counts as down, until it accepts
 * one. */
static void test_a_node_that_accepts_no_connection_is_down(void **state)
{
    for (int untold = 0; untold < 2; untold++) {
        struct fixture f;
        fixture_init(&f);
        f.config.nodes_untold = untold;
        fixture_start(&f);
        accept_pair(&f, 3, 1, 2);
        clear_trace(&f);
        step(&f, (struct tc_event){.kind = TC_EV_DIAL_FAILED, .conn = 7});
        assert_int_equal(tc_nodeset_has(&tc_engine_faults(f.e)->down, 2), untold);
        assert_int_equal(tc_nodeset_has(&tc_engine_faults(f.e)->liveness, 2), untold);
        accept_pair(&f, 3, 1, 2);
        dialled(&f, 3);
        assert_false(tc_nodeset_has(&tc_engine_faults(f.e)->liveness, 2));
        accept_pair(&f, 4, 3, 2);
        /* a further connection, which the node rejects */
        step(&f, (struct tc_event){.kind = TC_EV_DIAL_FAILED, .conn = 9});
        assert_false(tc_nodeset_has(&tc_engine_faults(f.e)->liveness, 2));
        fixture_end(&f);
    }
}

/* A lack of descriptors in turncoat does not mean that the node is down. */
static void test_a_local_shortage_does_not_make_a_node_down(void **state)
{
    struct fixture f;
    fixture_init(&f);
    f.config.nodes_untold = true;
    fixture_start(&f);
    accept_pair(&f, 3, 1, 2);
    clear_trace(&f);
    step(&f, (struct tc_event){.kind = TC_EV_DIAL_FAILED, .conn = 7, .ours = true, .text = "Too many open files"});
    assert_non_null(strstr(f.trace, "close 6 reset\n"));
    assert_non_null(strstr(f.trace, "no connection to replica 2 could be opened from here: Too many open files"));
    assert_false(tc_nodeset_has(&tc_engine_faults(f.e)->down, 2));
    assert_false(tc_nodeset_has(&tc_engine_faults(f.e)->liveness, 2));
    fixture_end(&f);
}

static void test_half_close(void **state)
{
    struct fixture f;
    fixture_init(&f);
    f.config.handler = NULL;
    begin_linked(&f, "H100");
    closed(&f, 0, false);
    expect_trace(&f, "close 1\n");
    receive(&f, 1, "V200"); /* the other direction stays open */
    expect_trace(&f, "write 0 V200\nsaid+heard 2>1 V200\n");
    closed(&f, 1, false);
    expect_trace(&f, "close 0\nlink_down 1 2\n");
    accept_pair(&f, 0, 3, 1);
    expect_trace(&f, "dial 1 to 1\n");
    fixture_end(&f);
}

static void test_fin_waits_for_the_connection(void **state)
{
    struct fixture f;
    fixture_init(&f);
    fixture_start(&f);
    accept_pair(&f, 0, 1, 2);
    receive(&f, 0, "H100|~\001");
    closed(&f, 0, false);
    clear_trace(&f);
    dialled(&f, 0);
    /* An incomplete frame at the end is forwarded unchanged, followed by FIN. */
    expect_trace(&f, "write 1 H100\nwrite 1 ~1\nclose 1\nlink_up 1 2\nsaid+heard 1>2 H100\n");
    fixture_end(&f);
}

static void test_reset(void **state)
{
    struct fixture f;
    fixture_init(&f);
    begin_linked(&f, NULL);
    closed(&f, 1, true);
    expect_trace(&f, "close 0 reset\nlink_down 1 2\n");
    closed(&f, 0, true);
    expect_trace(&f, "");
    fixture_end(&f);
}

static void test_a_hello_names_the_link(void **state)
{
    struct fixture f;
    fixture_init(&f);
    f.config.handler = NULL;
    fixture_start(&f);
    accept_pair(&f, 0, TC_NODE_NONE, 2);
    dialled(&f, 0);
    expect_trace(&f, "dial 1 to 2\n"); /* up only once it has a name */
    receive(&f, 0, "H300|V301");
    expect_trace(&f, "write 1 H300|V301\nlink_up 3 2\nsaid+heard 3>2 H300\nsaid+heard 3>2 V301\n");
    receive(&f, 1, "V200");
    expect_trace(&f, "write 0 V200\nsaid+heard 2>3 V200\n");
    fixture_end(&f);
}

static void test_executions_are_counted_once(void **state)
{
    struct fixture f;
    fixture_init(&f);
    fixture_start(&f);
    enter_phase(&f, TC_RUN_DURING);
    clear_trace(&f);
    step(&f, (struct tc_event){.kind = TC_EV_NODE_UP, .node = 1, .incarnation = 1});
    f.now_ns = 5 * MS;
    step(&f, (struct tc_event){.kind = TC_EV_NODE_EXIT, .node = 1, .incarnation = 1, .status = -11});
    f.now_ns = 7 * MS;
    step(&f, (struct tc_event){.kind = TC_EV_NODE_UP, .node = 1, .incarnation = 2});
    expect_trace(&f, "node_up 1 -\n"
                     "node_exit 1 -11\nfaults s{} l{1} down{1} healed never active\n"
                     "node_up 1 -\nfaults s{} l{} down{} healed 7 active\n");
    struct tc_observation executed = {.kind = TC_OBS_EXECUTED, .node = 2, .text = ""};
    executed.executed.sequence = 4;
    /* the execution of each replica is reported; the first one counts as the decision */
    for (uint16_t node = 1; node < 4; node++) {
        executed.node = node;
        step(&f, (struct tc_event){.kind = TC_EV_OBSERVED, .observation = &executed});
        assert_int_equal(f.calls[TC_CALL_DECIDE], node);
        assert_int_equal(f.last.first, node == 1);
    }
    executed.executed.sequence = 3; /* late, so not a new decision */
    step(&f, (struct tc_event){.kind = TC_EV_OBSERVED, .observation = &executed});
    assert_int_equal(f.calls[TC_CALL_DECIDE], 4);
    assert_false(f.last.first);
    executed.executed.origin = TC_EXEC_TRANSFERRED;
    step(&f, (struct tc_event){.kind = TC_EV_OBSERVED, .observation = &executed});
    assert_int_equal(f.calls[TC_CALL_DECIDE], 4);
    assert_int_equal(f.calls[TC_CALL_TRANSFER], 1);
    struct tc_observation view = {.kind = TC_OBS_VIEW, .node = 2, .text = "x"};
    step(&f, (struct tc_event){.kind = TC_EV_OBSERVED, .observation = &view});
    assert_int_equal(f.calls[TC_CALL_VIEW], 0);
    view.view.active = true;
    step(&f, (struct tc_event){.kind = TC_EV_OBSERVED, .observation = &view});
    assert_int_equal(f.calls[TC_CALL_VIEW], 1);
    fixture_end(&f);
}

static void test_verify_all(void **state)
{
    struct fixture f;
    fixture_init(&f);
    f.config.handler = NULL;
    f.config.verify_all = true;
    begin_linked(&f, "H100");
    receive(&f, 0, "V301");
    expect_trace(&f, "write 1 V301\nsaid+heard 1>2 V301\nverify 20003\n");
    step(&f, (struct tc_event){.kind = TC_EV_VERIFIED, .token = 0x20003, .ok = true});
    expect_trace(&f, "");
    step(&f, (struct tc_event){.kind = TC_EV_VERIFIED, .token = 0x20003, .ok = false});
    expect_trace(&f, "complaint 3 - a signature seen on the wire does not verify\n");
    fixture_end(&f);
}

static void test_observation_ids_rise(void **state)
{
    struct fixture f;
    fixture_init(&f);
    f.config.handler = NULL;
    fixture_start(&f);
    uint64_t last = 0;
    for (uint32_t pair = 0; pair < 300; pair++) {
        struct tc_event event = {.kind = TC_EV_ACCEPTED, .conn = TC_CONN_NEAR(pair), .from = 1, .to = 2};
        struct tc_actions acts;
        assert_int_equal(tc_engine_step(f.e, &event, &acts), 0);
        event = (struct tc_event){.kind = TC_EV_DIALLED, .conn = TC_CONN_FAR(pair)};
        assert_int_equal(tc_engine_step(f.e, &event, &acts), 0);
        assert_int_equal(acts.count, 1);
        assert_true(acts.items[0].observation->id == last + 1);
        last = acts.items[0].observation->id;
    }
    fixture_end(&f);
}

static int delay_all(struct fixture *f, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    if (call->kind == TC_CALL_MESSAGE)
        plan->verdict = (struct tc_verdict){.verb = TC_DELAY, .delay_ns = 5 * MS};
    return 0;
}

/* Writes precede the observations about them, even if one step has many. */
static void test_many_writes_before_their_facts(void **state)
{
    static const uint32_t counts[] = {1, 15, 16, 17, 40, 200};
    for (size_t i = 0; i < sizeof counts / sizeof *counts; i++) {
        struct fixture f;
        struct tc_actions acts;
        fixture_init(&f);
        f.answer = delay_all;
        f.quiet = true;
        fixture_start(&f);
        step(&f, (struct tc_event){.kind = TC_EV_PHASE, .phase = TC_RUN_DURING});
        for (uint32_t pair = 0; pair < counts[i]; pair++) {
            accept_pair(&f, pair, 1, 2);
            dialled(&f, pair);
            receive(&f, TC_CONN_NEAR(pair), "V101");
        }
        const struct tc_event timer = {.kind = TC_EV_TIMER, .now_ns = f.now_ns + 5 * MS};
        assert_int_equal(tc_engine_step(f.e, &timer, &acts), 0);
        assert_int_equal(acts.count, 3 * counts[i]); /* a write, a message and a decision each */
        for (uint32_t at = 0; at < acts.count; at++) {
            const struct tc_action *action = &acts.items[at];
            assert_int_equal(action->kind == TC_ACT_WRITE, at < counts[i]);
            assert_true(action->kind != TC_ACT_WRITE || action->conn == TC_CONN_FAR(at));
            assert_true(action->kind != TC_ACT_OBSERVE ||
                        (action->observation->kind == TC_OBS_MESSAGE && !action->observation->message.sent &&
                         action->observation->message.delivered && !action->observation->text[0]));
        }
        fixture_end(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bytes_are_forwarded_once_connected),
        cmocka_unit_test(test_a_failed_connection_closes_the_pair),
        cmocka_unit_test(test_a_node_that_accepts_no_connection_is_down),
        cmocka_unit_test(test_a_local_shortage_does_not_make_a_node_down),
        cmocka_unit_test(test_half_close),
        cmocka_unit_test(test_fin_waits_for_the_connection),
        cmocka_unit_test(test_reset),
        cmocka_unit_test(test_a_hello_names_the_link),
        cmocka_unit_test(test_executions_are_counted_once),
        cmocka_unit_test(test_verify_all),
        cmocka_unit_test(test_observation_ids_rise),
        cmocka_unit_test(test_many_writes_before_their_facts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
