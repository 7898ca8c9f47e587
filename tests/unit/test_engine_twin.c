/* Twins: what the world is told, which connections are reset, and that the replica is Byzantine. */
#include "engine_fixture.h"

static struct fixture fixture, *const f = &fixture;
static struct tc_op next_op; /* of the handler's next call; verb TC_FORWARD: none */
static const char *cannot[TC_ACTION_COUNT];

static int answer(struct fixture *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    if (call->kind == TC_CALL_BEGIN)
        tc_nodeset_add(&plan->traitors, 2);
    if (next_op.verb != TC_FORWARD)
        plan->ops[plan->op_count++] = next_op;
    next_op.verb = TC_FORWARD;
    return 0;
}

/* Pair 0 is the link 0 → 1. The traitor 2 has the pairs 1 (to 1), 2 (from 3) and 3 (from a client without a name). */
static int begin(void **state)
{
    fixture_init(f);
    f->answer = answer;
    f->config.quiet_ns = UINT64_C(1000000000);
    attack_on_link(f, 0, 0, 1);
    cannot[TC_TWIN] = NULL;
    tc_engine_set_limits(f->e, cannot);
    accept_pair(f, 1, 2, 1);
    accept_pair(f, 2, 3, 2);
    accept_pair(f, 3, TC_NODE_NONE, 2);
    return 0;
}

static int end(void **state)
{
    fixture_end(f);
    return 0;
}

/* Connects one node to the twin of `replica`. The trace begins anew. */
static void twin(uint16_t replica, uint16_t node)
{
    clear_trace(f);
    next_op = (struct tc_op){.verb = TC_TWIN, .node = replica, .block_count = 1};
    tc_nodeset_add(&next_op.blocks[0], node);
    receive(f, 0, "V000");
}

static bool has_line(const char *text)
{
    return strstr(f->trace, text) != NULL;
}

/* Bit i: pair i was reset. */
static unsigned find_resets(void)
{
    return has_line("close 0 reset") | has_line("close 2 reset") << 1 | has_line("close 4 reset") << 2 |
           has_line("close 6 reset") << 3;
}

static void only_nodes_that_move_lose_their_connections(void **state)
{
    twin(2, 1);
    assert_true(has_line("node 2 twin\n") && has_line("decision 1 twin node 2 bitten\n"));
    assert_int_equal(find_resets(), 1u << 1);
    accept_pair(f, 1, 2, 1);
    twin(2, 1);
    assert_true(has_line("decision 2 twin node 2\n") && !has_line("node 2 twin\n"));
    assert_int_equal(find_resets(), 0);
    twin(2, 3);
    assert_int_equal(find_resets(), 1u << 1 | 1u << 2);
}

static void clients_move_together(void **state)
{
    twin(2, TC_CLIENT_FIRST + 5);
    assert_int_equal(find_resets(), 1u << 3);
}

static void the_twin_ends_with_the_attack_and_the_replica_stays_byzantine(void **state)
{
    twin(2, 3);
    assert_true(tc_nodeset_has(&tc_engine_faults(f->e)->signed_for, 2));
    accept_pair(f, 2, 3, 2);
    clear_trace(f);
    enter_phase(f, TC_RUN_AFTER);
    assert_true(has_line("node 2 twin\n"));
    assert_int_equal(find_resets(), 1u << 2);
    assert_true(tc_nodeset_has(&tc_engine_faults(f->e)->signed_for, 2));
}

/* Where nothing is sent again, they need not catch up. */
static void both_sides_miss_messages_while_there_is_a_twin(void **state)
{
    const struct tc_nodeset *missing = &tc_engine_faults(f->e)->missing;
    assert_true(tc_nodeset_empty(missing));
    twin(2, 3);
    assert_true(tc_nodeset_has(missing, 3) && tc_nodeset_has(missing, 1));
    enter_phase(f, TC_RUN_AFTER);
    assert_true(tc_nodeset_empty(missing));
}

/* A recording may hold anything. */
static void a_twin_needs_a_traitor_and_a_world_with_twins(void **state)
{
    static const uint16_t others[] = {1, 100, TC_CLIENT_FIRST, TC_NODE_NONE};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        twin(others[i], 0);
        assert_true(has_line("only a traitor") && !has_line("bitten") && find_resets() == 0);
    }
    cannot[TC_TWIN] = "no";
    twin(2, 1);
    assert_true(has_line("no second process") && !has_line("bitten") && find_resets() == 0);
    assert_true(tc_nodeset_empty(&tc_engine_faults(f->e)->signed_for));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_nodes_that_move_lose_their_connections, begin, end),
        cmocka_unit_test_setup_teardown(clients_move_together, begin, end),
        cmocka_unit_test_setup_teardown(the_twin_ends_with_the_attack_and_the_replica_stays_byzantine, begin, end),
        cmocka_unit_test_setup_teardown(both_sides_miss_messages_while_there_is_a_twin, begin, end),
        cmocka_unit_test_setup_teardown(a_twin_needs_a_traitor_and_a_world_with_twins, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
