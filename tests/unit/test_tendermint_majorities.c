/* Justification of Tendermint: precommits, rounds, decisions and powers. The rules for proposals and prevotes are in
 * test_tendermint_justify.c. */
#include "../lib/wording.h"
#include "tendermint_fixture.h"

#define A      1
#define B      2
#define ALL    EVERYONE
#define BUT(i) (EVERYONE & ~(1u << (i)))

/* ---- precommits ---- */

static void test_precommit_unvoted(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    prevote(f, 3, 1, 0, A);
    prevote(f, 12, 1, 0, NIL);
    precommit(f, 1, 1, 0, A);
    expect_breach(f, "precommit-without-prevotes", 0);
    assert_wording(f->text);
}

/* Its own prevote was not seen, and may be the third. */
static void test_precommit_own_prevote(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    prevote(f, 6, 1, 0, A);
    precommit(f, 1, 1, 0, A);
    expect_silence(f, 4);
}

/* It was offered no proposal, so it cannot have cast the third prevote. */
static void test_own_prevote_unproposed(void **state)
{
    struct fixture *f = *state;
    say(f, make_proposal(f, 1, 1, 0, -1, A), BUT(0));
    prevote(f, 6, 1, 0, A);
    precommit(f, 1, 1, 0, A);
    expect_breach(f, "precommit-without-prevotes", 0);
    assert_wording(f->text);
}

/* A traitor's proposal names other contents, but the parts of block A, from which CometBFT makes that block. */
static void test_own_prevote_by_parts(void **state)
{
    struct fixture *f = *state;
    struct tc_message *m = build(f, "proposal", 1);
    Cometbft__Proposal *proposal = m->statements[0].fields.base;
    *proposal = *(Cometbft__Proposal *)make_proposal(f, 1, 1, 0, -1, A)->statements[0].fields.base;
    proposal->block_id = make_id(f, A);
    proposal->block_id->hash = make_id(f, B)->hash;
    say(f, sign(f, m, 1), 1u << 2 | 1u << 3 | 1);
    prevote(f, 12, 1, 0, A);
    precommit(f, 1, 1, 0, A);
    expect_silence(f, 4);
}

/* Until v0.40 a validator prevotes its locked block without a proposal. None of replica 0's prevotes is seen. */
static void test_own_prevote_for_its_lock(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    prevote(f, 6, 1, 0, A);
    precommit(f, BUT(0), 1, 0, NIL);
    say(f, make_proposal(f, 2, 1, 1, 0, A), BUT(0));
    prevote(f, 3u << 1, 1, 1, A);
    prevote(f, 1 << 3, 1, 0, A);
    precommit(f, 1, 1, 1, A);
    expect_silence(f, 8);
    f->version = "1.0.1";
    expect_breach(f, "precommit-without-prevotes", 0);
}

/* Prevotes that were offered to others only do not count. */
static void test_precommit_cut_off(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    for (uint16_t i = 0; i < 3; i++)
        say(f, make_vote(f, "prevote", i, 1, 0, A), BUT(3));
    precommit(f, 1 << 3, 1, 0, A);
    expect_breach(f, "precommit-without-prevotes", 3);
}

static void test_extension(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    prevote(f, ALL, 1, 0, A);
    f->is_extended = true;
    precommit(f, BUT(3), 1, 0, A);
    expect_silence(f, 8);
    f->is_extended = false;
    precommit(f, 1 << 3, 1, 0, A);
    expect_breach(f, "extension-missing", 3);
}

static void test_extension_unasked(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    prevote(f, ALL, 1, 0, A);
    precommit(f, BUT(3), 1, 0, A);
    f->is_extended = true;
    precommit(f, 1 << 3, 1, 0, A);
    expect_breach(f, "extension-unasked", 3);
}

/* ---- rounds ---- */

static void test_round_unentered(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    prevote(f, 3, 1, 0, NIL);
    precommit(f, 1, 1, 0, NIL); /* with its own, which was not seen, there may be two */
    propose(f, 2, 1, 1, -1, B);
    expect_breach(f, "round-without-majority", 2);
    assert_wording(f->text);
}

/* Prevotes of more than two thirds take a validator to a later round. */
static void test_round_skipped(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    prevote(f, BUT(3), 1, 4, NIL);
    propose(f, 3, 1, 4, -1, B);
    expect_silence(f, 2);
}

/* In the paper messages of more than a third suffice. */
static void test_round_skipped_early(void **state)
{
    struct fixture *f = *state;
    prevote(f, 1, 1, 4, NIL);
    precommit(f, 2, 1, 4, NIL);
    propose(f, 3, 1, 4, -1, B);
    expect_breach(f, "round-without-majority", 3);
    f->is_paper = true;
    expect_silence(f, 1);
}

/* ---- decisions ---- */

static void test_decision_uncommitted(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    prevote(f, ALL, 1, 0, A);
    precommit(f, 3, 1, 0, A);
    precommit(f, 12, 1, 0, NIL);
    decide(f, 1, 1, A);
    expect_breach(f, "decision-without-precommits", 0);
}

/* Its own precommit was not seen, and is the third only if it had a majority of prevotes. */
static void test_decision_own_precommit(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    for (uint16_t i = 1; i < N; i++)
        say(f, make_vote(f, "prevote", i, 1, 0, A), i == 1 ? ALL : BUT(0));
    precommit(f, 6, 1, 0, A);
    decide(f, 1, 1, A);
    expect_breach(f, "decision-without-precommits", 0);
    assert_wording(f->text);
    say(f, make_vote(f, "prevote", 2, 1, 0, A), 1);
    expect_silence(f, 7);
}

/* The precommits come with a block that is sent for catching up: one of a traitor, so their signatures count. */
static void decide_by_commit(struct fixture *f, unsigned signers)
{
    struct tc_message *m = tc_arena_zalloc(&f->arena, sizeof *m);
    m->statements = tc_arena_zalloc(&f->arena, 6 * sizeof *m->statements);
    m->type = "block-response";
    m->statements[0] = (struct tc_statement){.kind = TC_KIND_SYNC, .parent = 0xffff, .signer = TC_NODE_NONE};
    m->statements[1] = (struct tc_statement){
        .kind = TC_KIND_CERTIFICATE, .phase = TC_PHASE_PRECOMMIT, .has_sequence = true, .sequence = 1};
    m->statement_count = 2;
    for (uint16_t i = 0; i < N; i++)
        if (signers >> i & 1) {
            struct tc_statement *s = &m->statements[m->statement_count++];
            *s = make_vote(f, "precommit", i, 1, 0, A)->statements[0];
            s->parent = 1;
        }
    add_event(f, (struct event){.message = m, .replica = 3, .delivered = true});
    decide(f, 1 << 3, 1, A);
}

static void test_decision_fetched(void **state)
{
    struct fixture *f = *state;
    decide_by_commit(f, 7);
    expect_silence(f, 1);
}

static void test_decision_short_commit(void **state)
{
    struct fixture *f = *state;
    precommit(f, 1 << 3, 1, 0, NIL);
    decide_by_commit(f, 3);
    expect_breach(f, "decision-without-precommits", 3);
}

/* The block that it asked for was too long to decode. */
static void test_decision_unseen(void **state)
{
    struct fixture *f = *state;
    struct tc_message *ask = build(f, "block-request", 3);
    ask->statements[0].sequence = 2;
    say(f, ask, 0);
    decide(f, 1 << 3, 1, A);
    expect_silence(f, 0);
    assert_int_equal(f->unjudged, 1);
}

/* ---- power ---- */

/* Replica 0 has as much power as the others together: three others are no majority, two with it are one. */
static void test_power(void **state)
{
    struct fixture *f = *state;
    const uint64_t powers[N] = {30, 10, 10, 10};
    memcpy(f->cluster.powers, powers, sizeof powers);
    struct tc_powers *table = tc_powers_new(&f->cluster, f->env.keys);
    f->env.powers = table;
    propose(f, 1, 1, 0, -1, A);
    prevote(f, 7, 1, 0, A);
    prevote(f, 8, 1, 0, NIL);
    precommit(f, 7, 1, 0, A);
    decide(f, 7, 1, A);
    expect_silence(f, 10);
    f->count = 0;
    propose(f, 1, 1, 0, -1, A);
    prevote(f, BUT(0), 1, 0, A);
    prevote(f, 1, 1, 0, NIL);
    precommit(f, 1 << 3, 1, 0, A);
    expect_breach(f, "precommit-without-prevotes", 3);
    assert_wording(f->text);
    f->env.powers = NULL;
    tc_powers_free(table);
}

/* Replica 0 has 70 % of the power, and decides before it has sent anything about the height. */
static void test_majority_alone(void **state)
{
    struct fixture *f = *state;
    const uint64_t powers[N] = {70, 10, 10, 10};
    memcpy(f->cluster.powers, powers, sizeof powers);
    struct tc_powers *table = tc_powers_new(&f->cluster, f->env.keys);
    f->env.powers = table;
    propose(f, 1, 1, 0, -1, A);
    decide(f, 1, 1, A);
    expect_silence(f, 1);
    decide(f, 1 << 2, 1, A);
    expect_breach(f, "decision-without-precommits", 2);
    f->count = 0;
    propose(f, 1, 1, 0, -1, A);
    precommit(f, 1, 1, 0, A);
    decide(f, 1, 1, B);
    expect_breach(f, "decision-without-precommits", 0);
    f->env.powers = NULL;
    tc_powers_free(table);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_precommit_unvoted),
        TEST(test_precommit_own_prevote),
        TEST(test_own_prevote_unproposed),
        TEST(test_own_prevote_by_parts),
        TEST(test_own_prevote_for_its_lock),
        TEST(test_precommit_cut_off),
        TEST(test_extension),
        TEST(test_extension_unasked),
        TEST(test_round_unentered),
        TEST(test_round_skipped),
        TEST(test_round_skipped_early),
        TEST(test_decision_uncommitted),
        TEST(test_decision_own_precommit),
        TEST(test_decision_fetched),
        TEST(test_decision_short_commit),
        TEST(test_decision_unseen),
        TEST(test_power),
        TEST(test_majority_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
