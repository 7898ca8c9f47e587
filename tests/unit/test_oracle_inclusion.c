/* The oracle inclusion, on a chain in which a transaction is a letter and a block is a word. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "proxy/protocol/transactions.h"

#define NAME      "inclusion"
#define SECOND_NS UINT64_C(1000000000)
#define MANY      200 /* blocks that outlast the bound */

static struct bench bench;
static uint64_t height;
static const char *contents; /* of the block that is being decided; NULL: it was not seen */
static struct tc_transaction decided[8];

static bool read_gossip(const struct tc_statement *s, size_t index, struct tc_transaction *out)
{
    *out = (struct tc_transaction){s->value, 100};
    return index == 0;
}

static bool read_block(struct tc_blocks *blocks, uint64_t sequence, const struct tc_value *value,
                       const struct tc_transaction **list, size_t *count)
{
    *list = decided;
    for (*count = 0; contents && contents[*count]; ++*count)
        decided[*count] = (struct tc_transaction){toy_value(contents[*count]), 100};
    return contents != NULL;
}

static struct tc_blocks *create_blocks(void)
{
    return (void *)decided;
}

static void ignore_part(struct tc_blocks *blocks, const struct tc_statement *s)
{
}

static void keep_blocks(struct tc_blocks *blocks)
{
}

static void gossip(const char *letters)
{
    for (; *letters; letters++)
        for (uint16_t to = 1; to < 4; to++)
            bench_message(&bench, 0, to, &(struct toy){.type = TOY_REQUEST, .value = *letters}, 1);
}

static void decide(const char *letters, int times)
{
    contents = letters;
    for (int i = 0; i < times; i++) {
        bench_wait(&bench, SECOND_NS);
        bench_execute(&bench, 0, 0, ++height, 'B');
    }
}

static void answer(uint16_t node, enum tc_transaction_stage stage, char letter)
{
    bench_observe(&bench, (struct tc_observation){.kind = TC_OBS_TRANSACTION,
                                                  .node = node,
                                                  .text = "",
                                                  .transaction = {.hash = toy_value(letter), .stage = (uint8_t)stage}});
}

/* The first `holders` nodes list these transactions, and the others none. */
static void list_mempools(const char *letters, uint16_t holders, enum tc_transaction_stage end)
{
    for (uint16_t node = 0; node < 4; node++) {
        for (const char *letter = letters; node < holders && *letter; letter++)
            answer(node, TC_TRANSACTION_HELD, *letter);
        answer(node, end, 0);
    }
}

/* The transaction z is decided, and `waiting` are gossiped after that. */
static void open_chain(const char *require, const char *waiting)
{
    static const struct tc_transactions_class class = {read_gossip, create_blocks, ignore_part,
                                                       read_block,  keep_blocks,   NULL};
    static struct tc_protocol protocol;
    protocol = toy_protocol;
    protocol.transactions = &class;
    height = 0;
    bench_open_config(&bench, 4, 1, NAME,
                      (struct tc_judge_config){.protocol = &protocol, .has_executions = true, .require = require});
    gossip("z");
    decide("z", 1);
    gossip(waiting);
}

static void assert_finding(const char *cause)
{
    const struct tc_judgement *j = bench_finish(&bench, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_string_equal(j->findings[0].cause, cause);
    bench_close(&bench);
}

static void mempools_tell_stuck_from_evicted(void **state)
{
    static const struct {
        const char *require, *waiting, *block;
        uint16_t holders;
        enum tc_transaction_stage end;
        enum tc_status status;
    } cases[] = {
        {NAME, "a", "", 2, TC_TRANSACTION_ALL_LISTED, TC_VIOLATED},
        {NAME, "a", "i", 2, TC_TRANSACTION_SOME_LISTED, TC_VIOLATED}, /* the proposers add their own transaction */
        {NAME, "a", "", 1, TC_TRANSACTION_ALL_LISTED, TC_VIOLATED},
        {NAME, "a", "", 1, TC_TRANSACTION_SOME_LISTED, TC_NOT_JUDGED},
        {NAME, "a", "i", 0, TC_TRANSACTION_ALL_LISTED, TC_HOLDS},
        {NAME, "a", "", 0, TC_TRANSACTION_SOME_LISTED, TC_NOT_JUDGED},
        {NAME, "a", NULL, 0, TC_TRANSACTION_ALL_LISTED, TC_NOT_JUDGED},
        {NAME, "a", NULL, 4, TC_TRANSACTION_ALL_LISTED, TC_NOT_JUDGED},
        {"", "abcd", "", 4, TC_TRANSACTION_ALL_LISTED, TC_VIOLATED},
        {"", "abcde", "", 4, TC_TRANSACTION_ALL_LISTED, TC_VIOLATED},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        open_chain(cases[i].require, cases[i].waiting);
        assert_false(tc_judge_needs_mempools(bench.judge));
        decide(cases[i].block, MANY);
        assert_true(tc_judge_needs_mempools(bench.judge));
        list_mempools(cases[i].waiting, cases[i].holders, cases[i].end);
        assert_int_equal(bench_verdict(&bench, NAME), cases[i].status);
    }
}

static void a_lone_holder_is_accused_only_without_a_fault(void **state)
{
    enum { NO_FAULT, CUT_OFF, GOSSIP_LOST };
    for (int fault = NO_FAULT; fault <= GOSSIP_LOST; fault++) {
        open_chain(NAME, "a");
        if (fault == CUT_OFF)
            bench_down(&bench, 0);
        if (fault == GOSSIP_LOST)
            bench_message_as(&bench, 0, 1, &(struct toy){.type = TOY_REQUEST, .value = 'a'}, 1, true, false, false);
        decide("", MANY);
        list_mempools("a", 1, TC_TRANSACTION_ALL_LISTED);
        if (fault == NO_FAULT)
            assert_finding("held");
        else
            assert_int_equal(bench_verdict(&bench, NAME), TC_NOT_JUDGED);
    }
}

/* Under a steady load, all blocks are equally large, and so may be full. */
static void full_blocks_do_not_excuse_a_node_that_never_gossips(void **state)
{
    for (int may_propose = 0; may_propose < 2; may_propose++) {
        open_chain(NAME, "");
        bench.cluster.follower_count = !may_propose;
        answer(3, TC_TRANSACTION_ACCEPTED, 'a');
        for (char later[] = "A"; later[0] <= 'Z'; later[0]++) {
            bench_wait(&bench, 8 * SECOND_NS);
            gossip(later);
            decide(later, 1);
        }
        bench_execute(&bench, 3, 0, height, 'B');
        answer(3, TC_TRANSACTION_HELD, 'a');
        if (may_propose)
            assert_int_equal(bench_verdict(&bench, NAME), TC_NOT_JUDGED);
        else
            assert_finding("held");
    }
}

/* At each sequence number, replica 0 accepts two transactions and replica 1 refuses five. */
static void a_node_must_not_begin_to_refuse_all(void **state)
{
    static const struct {
        int sequences;
        bool has_accepted, is_level, accepts_too;
        enum tc_status status;
    } cases[] = {
        {4, true, true, false, TC_VIOLATED}, {2, true, true, false, TC_NOT_JUDGED}, {4, false, true, false, TC_HOLDS},
        {4, true, false, false, TC_HOLDS},   {4, true, true, true, TC_HOLDS}, /* its mempool may be full */
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char letters[] = "ABC";
        open_chain(NAME, "");
        if (cases[i].has_accepted)
            answer(1, TC_TRANSACTION_ACCEPTED, 'y');
        decide("y", 1);
        for (int k = 0; k < cases[i].sequences; k++) {
            if (cases[i].is_level)
                bench_execute(&bench, 1, 0, height, 'B');
            for (uint16_t at = 0; at < 2 + cases[i].accepts_too; at++)
                answer(at / 2, TC_TRANSACTION_ACCEPTED, letters[at] = (char)('A' + 3 * k + at));
            for (int times = 0; times < 5; times++)
                answer(1, TC_TRANSACTION_REFUSED, 'x');
            decide(letters, 1);
        }
        if (cases[i].status == TC_VIOLATED)
            assert_finding("refusing");
        else
            assert_int_equal(bench_verdict(&bench, NAME), cases[i].status);
    }
}

static void only_the_end_of_all_holders_excuses_a_loss(void **state)
{
    for (uint16_t ended = 3; ended <= 4; ended++) {
        open_chain(NAME, "a");
        for (uint16_t node = 0; node < ended; node++)
            bench_observe(&bench, (struct tc_observation){.kind = TC_OBS_NODE_EXIT, .node = node, .text = ""});
        decide("", MANY);
        assert_int_equal(bench_verdict(&bench, NAME), ended == 4 ? TC_HOLDS : TC_NOT_JUDGED);
    }
}

static void full_blocks_drain_a_backlog_in_any_order(void **state)
{
    static const char letters[] = "abcdefghijklmnopqrst";
    for (int is_reversed = 0; is_reversed < 2; is_reversed++) {
        open_chain(NAME, letters);
        for (size_t i = 0; letters[i]; i++) {
            bench_wait(&bench, MANY * SECOND_NS);
            list_mempools(is_reversed ? "a" : "t", 4, TC_TRANSACTION_SOME_LISTED);
            decide((char[]){letters[is_reversed ? strlen(letters) - 1 - i : i], 0}, 1);
        }
        assert_int_equal(bench_verdict(&bench, NAME), TC_HOLDS);
    }
}

static void time_under_attack_does_not_count(void **state)
{
    open_chain(NAME, "abcde");
    bench_observe(&bench, (struct tc_observation){.kind = TC_OBS_FAULTS, .text = "", .faults.active = true});
    decide("", MANY);
    list_mempools("abcde", 4, TC_TRANSACTION_ALL_LISTED);
    decide("abcde", 1);
    assert_int_equal(bench_verdict(&bench, NAME), TC_HOLDS);
}

static void a_halt_under_attack_does_not_count(void **state)
{
    open_chain("", "abcde");
    bench_observe(&bench, (struct tc_observation){.kind = TC_OBS_FAULTS, .text = "", .faults.active = true});
    bench.now_ns += MANY * SECOND_NS;
    bench_observe(&bench, (struct tc_observation){.kind = TC_OBS_FAULTS, .text = ""});
    contents = "";
    for (int i = 0; i < 10; i++)
        bench_execute(&bench, 0, 0, ++height, 'B');
    list_mempools("abcde", 4, TC_TRANSACTION_ALL_LISTED);
    decide("abcde", 1);
    assert_int_equal(bench_verdict(&bench, NAME), TC_HOLDS);
}

static void an_old_transaction_can_wait_again(void **state)
{
    open_chain(NAME, "a");
    decide("a", 1);
    gossip("z");
    decide("", MANY);
    list_mempools("z", 4, TC_TRANSACTION_ALL_LISTED);
    assert_finding("stuck");
}

static void a_repeat_needs_evidence_that_it_was_sent_once(void **state)
{
    open_chain(NAME, "");
    decide("z", 1);
    assert_finding("decided-twice");

    open_chain(NAME, "z");
    answer(0, TC_TRANSACTION_ACCEPTED, 'z');
    decide("z", 1);
    assert_finding("decided-twice");

    open_chain(NAME, "z"); /* this gossip may be a late copy */
    decide("z", 1);
    assert_int_equal(bench_verdict(&bench, NAME), TC_NOT_JUDGED);

    open_chain(NAME, "");
    decide("", 1);
    gossip("z");
    decide("z", 1);
    assert_int_equal(bench_verdict(&bench, NAME), TC_HOLDS);
}

/* Replica 1 has lost its cache of transactions, and is sent an old one. */
static void a_restarted_node_may_accept_a_decided_transaction(void **state)
{
    open_chain("", "");
    answer(0, TC_TRANSACTION_ACCEPTED, 'y');
    decide("y", 1);
    bench_observe(&bench, (struct tc_observation){.kind = TC_OBS_NODE_EXIT, .node = 1, .text = ""});
    gossip("y");
    decide("y", 1);
    assert_int_equal(bench_verdict(&bench, NAME), TC_HOLDS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(mempools_tell_stuck_from_evicted),
        cmocka_unit_test(a_lone_holder_is_accused_only_without_a_fault),
        cmocka_unit_test(full_blocks_do_not_excuse_a_node_that_never_gossips),
        cmocka_unit_test(a_node_must_not_begin_to_refuse_all),
        cmocka_unit_test(only_the_end_of_all_holders_excuses_a_loss),
        cmocka_unit_test(full_blocks_drain_a_backlog_in_any_order),
        cmocka_unit_test(time_under_attack_does_not_count),
        cmocka_unit_test(a_halt_under_attack_does_not_count),
        cmocka_unit_test(an_old_transaction_can_wait_again),
        cmocka_unit_test(a_repeat_needs_evidence_that_it_was_sent_once),
        cmocka_unit_test(a_restarted_node_may_accept_a_decided_transaction),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
