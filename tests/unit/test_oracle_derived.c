/* Decisions without a value: where the messages tell it, and where agreement must stay open. Replica 0 is a traitor. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "oracle_described.h"

#define NAME "agreement"

static void offer(struct bench *b, enum toy_type type, uint16_t from, uint16_t to, char value)
{
    bench_message(b, from, to, &(struct toy){.type = type, .sequence = 2, .value = value, .signer = from}, 1);
}

static void decide(struct bench *b, uint16_t node, char state)
{
    bench_observe(b, (struct tc_observation){.kind = TC_OBS_EXECUTED,
                                             .node = node,
                                             .executed = {.sequence = 2, .state = toy_value(state)}});
}

/* All decide sequence 1. Replicas 1 and 2 decide 'a' at sequence 2, of which replica 3 is offered nothing. */
static void open_majority(struct bench *b, char state)
{
    open_described(b, 4, NAME);
    bench_traitor(b, 0);
    bench_round(b, 0, 1, 'x');
    for (uint16_t node = 1; node < 4; node++)
        bench_execute(b, node, 0, 1, 0);
    for (uint16_t node = 1; node < 3; node++) {
        offer(b, TOY_PROPOSE, 0, node, 'a');
        offer(b, TOY_COMMIT, 0, node, 'a');
        offer(b, TOY_COMMIT, 3 - node, node, 'a');
        decide(b, node, state);
    }
}

/* The same, and replica 3 has voted for a proposal of 'b'. */
static void open_split(struct bench *b, char state)
{
    open_majority(b, state);
    offer(b, TOY_PROPOSE, 0, 3, 'b');
    offer(b, TOY_PREPARE, 3, 1, 'b');
}

static void offer_quorum(struct bench *b, char value)
{
    for (uint16_t from = 0; from < 3; from++)
        offer(b, TOY_COMMIT, from, 3, value);
}

static enum tc_status judge_decision(struct bench *b)
{
    decide(b, 3, 0);
    return bench_verdict(b, NAME);
}

static void the_only_value_is_derived(void **state)
{
    struct bench b;
    open_majority(&b, 0);
    offer(&b, TOY_PROPOSE, 0, 3, 'a');
    assert_int_equal(judge_decision(&b), TC_HOLDS);
    open_majority(&b, 0);
    assert_int_equal(judge_decision(&b), TC_INCONCLUSIVE);
}

static void a_fork_is_found_with_or_without_a_quorum(void **state)
{
    struct bench b;
    open_split(&b, 0);
    offer(&b, TOY_COMMIT, 1, 3, 'a');
    assert_int_equal(judge_decision(&b), TC_VIOLATED);
    open_split(&b, 0);
    offer_quorum(&b, 'b');
    assert_int_equal(judge_decision(&b), TC_VIOLATED);
}

static void a_quorum_for_another_value_needs_the_own_vote(void **state)
{
    struct bench b;
    open_split(&b, 0);
    offer_quorum(&b, 'a');
    assert_int_equal(judge_decision(&b), TC_INCONCLUSIVE);
    open_split(&b, 0);
    offer_quorum(&b, 'a');
    offer(&b, TOY_COMMIT, 3, 1, 'a');
    assert_int_equal(judge_decision(&b), TC_HOLDS);
}

static void the_own_vote_may_follow_the_line(void **state)
{
    struct bench b;
    open_split(&b, 0);
    offer(&b, TOY_COMMIT, 1, 3, 'a');
    offer(&b, TOY_COMMIT, 2, 3, 'a');
    assert_int_equal(judge_decision(&b), TC_INCONCLUSIVE);
}

static void two_proposals_without_a_quorum_tell_nothing(void **state)
{
    struct bench b;
    open_split(&b, 0);
    offer(&b, TOY_PROPOSE, 0, 3, 'a');
    assert_int_equal(judge_decision(&b), TC_INCONCLUSIVE);
}

static void a_described_transfer_tells_the_value(void **state)
{
    struct bench b;
    struct toy transfer[4] = {{.type = TOY_SYNC, .signer = 1}};
    for (uint16_t i = 0; i < 3; i++)
        transfer[i + 1] = (struct toy){.type = TOY_COMMIT, .sequence = 2, .value = 'a', .signer = i};
    open_split(&b, 0);
    bench_message(&b, 1, 3, transfer, 4);
    assert_int_equal(judge_decision(&b), TC_HOLDS);
}

static void a_replica_that_may_have_caught_up_is_not_accused(void **state)
{
    struct bench b;
    open_split(&b, 0);
    offer(&b, TOY_SYNC, 1, 3, 0);
    assert_int_equal(judge_decision(&b), TC_INCONCLUSIVE);
    open_split(&b, 0);
    offer_quorum(&b, 'b'); /* it may have rejected their signatures */
    bench_unread(&b, 1, 3);
    assert_int_equal(judge_decision(&b), TC_INCONCLUSIVE);
}

static void an_opaque_transfer_counts_unless_it_is_forged(void **state)
{
    struct bench b;
    open_majority(&b, 0);
    offer(&b, TOY_SYNC, 1, 3, 0);
    assert_int_equal(judge_decision(&b), TC_HOLDS);
    open_majority(&b, 0);
    bench_message_as(&b, 0, 3, &(struct toy){.type = TOY_SYNC}, 1, false, true, true);
    assert_int_equal(judge_decision(&b), TC_INCONCLUSIVE);
}

static void only_an_equal_state_stands_in_for_the_value(void **state)
{
    static const struct {
        char others, own;
        enum tc_status status;
    } cases[] = {{'s', 's', TC_HOLDS}, {'s', 't', TC_INCONCLUSIVE}, {0, 's', TC_INCONCLUSIVE}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bench b;
        open_split(&b, cases[i].others);
        offer_quorum(&b, 'a');
        decide(&b, 3, cases[i].own);
        assert_int_equal(bench_verdict(&b, NAME), cases[i].status);
    }
}

static void a_value_in_another_spelling_is_no_fork(void **state)
{
    struct bench b;
    open_split(&b, 0);
    bench_execute(&b, 3, 0, 2, 'A');
    assert_int_equal(bench_verdict(&b, NAME), TC_INCONCLUSIVE);
    open_split(&b, 0);
    bench_execute(&b, 3, 0, 2, 'b');
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

static void a_log_that_counts_ahead_is_no_fork(void **state)
{
    struct bench b;
    open_described(&b, 4, NAME);
    bench_traitor(&b, 0);
    offer(&b, TOY_PROPOSE, 0, 1, 'a');
    offer(&b, TOY_PROPOSE, 0, 3, 'b');
    bench_round(&b, 0, 1, 'x');
    decide(&b, 1, 0);
    assert_int_equal(judge_decision(&b), TC_INCONCLUSIVE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_only_value_is_derived),
        cmocka_unit_test(a_fork_is_found_with_or_without_a_quorum),
        cmocka_unit_test(a_quorum_for_another_value_needs_the_own_vote),
        cmocka_unit_test(the_own_vote_may_follow_the_line),
        cmocka_unit_test(two_proposals_without_a_quorum_tell_nothing),
        cmocka_unit_test(a_described_transfer_tells_the_value),
        cmocka_unit_test(a_replica_that_may_have_caught_up_is_not_accused),
        cmocka_unit_test(an_opaque_transfer_counts_unless_it_is_forged),
        cmocka_unit_test(only_an_equal_state_stands_in_for_the_value),
        cmocka_unit_test(a_value_in_another_spelling_is_no_fork),
        cmocka_unit_test(a_log_that_counts_ahead_is_no_fork),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
