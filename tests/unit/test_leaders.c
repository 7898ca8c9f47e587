/* Leaders that depend on the sequence number, or are known only from proposals and decisions. */
#include "described_fixture.h"
#include "proxy/protocol/leaders.h"

#define LEADER_FILE(name, leader)                                                                                      \
    "return protocol '" name "' { summary = 's', schema = json {}, frame = delimited '\\n', type = 'type',\n"          \
    "  says = { propose = propose { view = 'view', sequence = 'seq', value = 'digest' } }, leader = " leader " }"

static const struct tc_protocol *protocol;
static struct tc_leaders leaders;

static void begin(const struct tc_protocol *chosen)
{
    assert_non_null(chosen);
    protocol = chosen;
    leaders = (struct tc_leaders){0};
}

static void propose(uint16_t signer, uint64_t view, uint64_t sequence)
{
    const struct tc_statement s = {.kind = TC_KIND_PROPOSE,
                                   .signer = signer,
                                   .view = view,
                                   .sequence = sequence,
                                   .has_view = true,
                                   .has_sequence = true};
    tc_leaders_observe(&leaders, protocol, &env, &s);
}

static uint16_t find(uint64_t view, uint64_t sequence)
{
    return tc_leaders_find(&leaders, protocol, &env, view, sequence);
}

static void test_a_stable_leader_is_that_of_the_view(void **state)
{
    begin(tc_protocol_find("pbft"));
    propose(0, 0, 7);
    propose(2, 1, 8); /* not its view */
    assert_int_equal(leaders.view, 0);
    propose(1, 1, 8);
    propose(0, 0, 9); /* the old leader has not noticed */
    assert_int_equal(leaders.view, 1);
    assert_int_equal(find(1, 100), 1);
}

static void test_each_height_has_rounds_of_its_own(void **state)
{
    begin(tc_protocol_find("tendermint"));
    assert_int_equal(find(0, 0), 0);
    assert_int_equal(find(0, 3), 2);
    assert_int_equal(find(2, 3), 0);
    propose(3, 1, 3);
    assert_int_equal(leaders.view, 1);
    propose(3, 0, 4);
    propose(0, 2, 3); /* late */
    assert_int_equal(leaders.view, 0);
    assert_int_equal(leaders.sequence, 4);
}

static void test_an_order_by_power_is_learnt(void **state)
{
    static const uint16_t order[] = {1, 0, 3, 2, 1};
    struct tc_cluster weighted = {.n = 5, .f = 1, .powers = {10, 20, 10, 10, 0}};
    struct tc_powers *powers = tc_powers_new(&weighted, NULL);
    env = (struct tc_protocol_env){.cluster = &weighted, .powers = powers};
    begin(tc_protocol_find("cometbft"));
    propose(3, 0, 12);
    assert_int_equal(find(0, 12), 3);
    assert_int_equal(find(1, 12), 0); /* a guess, but never a replica without power */
    for (uint64_t height = 13; height < 17; height++)
        propose(order[height % 5], 0, height);
    for (uint64_t height = 12; height < 40; height++)
        assert_int_equal(find(height % 3, height), order[(height + height % 3) % 5]);
    env = (struct tc_protocol_env){.cluster = &cluster};
    tc_powers_free(powers);
}

static void test_a_description_is_told_the_sequence_number(void **state)
{
    begin(describe(LEADER_FILE("by-rule", "function(view, n, sequence) return (view + sequence // 10) % n end"), NULL));
    assert_int_equal(find(0, 25), 2);
    assert_int_equal(find(1, 25), 3);
    assert_int_equal(tc_protocol_leader(protocol, &env, 1), 1); /* with a number, also before any proposal */
    assert_int_equal(tc_described_of(protocol)->error.code, 0);
}

static void test_who_proposes_leads(void **state)
{
    begin(describe(LEADER_FILE("as-seen", "'who proposes'"), NULL));
    assert_int_equal(find(5, 0), 1);
    propose(2, 5, 40);
    propose(2, 5, 41);
    assert_int_equal(find(5, 50), 2);
    assert_int_equal(find(6, 50), 3);
    assert_int_equal(find(4, 50), 1);
    propose(3, 5, 42); /* it depends on the sequence number after all */
    assert_int_equal(find(5, 41), 2);
    assert_int_equal(find(5, 43), 0);
}

static void test_a_sticky_leader_stays_until_a_round_fails(void **state)
{
    begin(describe(LEADER_FILE("sticky", "'who proposes', rounds = true"), NULL));
    propose(2, 0, 1);
    assert_int_equal(find(0, 2), 3);
    propose(2, 0, 2);
    assert_int_equal(find(0, 3), 2);
    assert_int_equal(find(1, 3), 3);
    propose(3, 1, 3);
    assert_int_equal(find(2, 3), 0);
    assert_int_equal(find(0, 4), 3);
    propose(3, 0, 4);
    propose(0, 0, 5); /* it was chance */
    assert_int_equal(find(0, 7), 2);
}

static void test_decisions_name_the_view_until_a_proposal_does(void **state)
{
    begin(tc_protocol_find("pbft"));
    tc_leaders_decide(&leaders, 2, false, 10);
    tc_leaders_decide(&leaders, 1, false, 4); /* a replica that catches up */
    assert_int_equal(leaders.view, 2);
    assert_int_equal(leaders.sequence, 11);
    propose(3, 3, 11);
    tc_leaders_decide(&leaders, 2, false, 11);
    assert_int_equal(leaders.view, 3);
}

static void test_views_restart_with_an_epoch(void **state)
{
    struct tc_statement s = {.kind = TC_KIND_PROPOSE, .signer = 1, .view = 1, .has_view = true, .has_epoch = true};
    begin(tc_protocol_find("pbft"));
    propose(3, 7, 0);
    s.epoch = 1;
    tc_leaders_observe(&leaders, protocol, &env, &s);
    assert_int_equal(leaders.view, 1);
    s.epoch = 0;
    s.view = 9;
    tc_leaders_observe(&leaders, protocol, &env, &s);
    assert_int_equal(leaders.view, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_a_stable_leader_is_that_of_the_view),
                                       cmocka_unit_test(test_each_height_has_rounds_of_its_own),
                                       cmocka_unit_test(test_an_order_by_power_is_learnt),
                                       cmocka_unit_test(test_a_description_is_told_the_sequence_number),
                                       cmocka_unit_test(test_who_proposes_leads),
                                       cmocka_unit_test(test_a_sticky_leader_stays_until_a_round_fails),
                                       cmocka_unit_test(test_views_restart_with_an_epoch),
                                       cmocka_unit_test(test_decisions_name_the_view_until_a_proposal_does)};
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
