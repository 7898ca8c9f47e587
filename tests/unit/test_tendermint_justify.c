/* Justification of Tendermint, as CometBFT uses it: runs without faults, prevotes, locks and proposals. Each rule where
 * it must find a breach and where it must not, in many orders of the same history. Block 0 is nil. The other rules are
 * in test_tendermint_majorities.c. */
#include "../lib/wording.h"
#include "tendermint_fixture.h"

#define A      1
#define B      2
#define ALL    EVERYONE
#define BUT(i) (EVERYONE & ~(1u << (i)))

/* ---- without faults ---- */

static void test_agreement(void **state)
{
    struct fixture *f = *state;
    for (int64_t height = 1; height <= 6; height++)
        agree(f, height, (uint8_t)height);
    expect_silence(f, 6 * 13);
    assert_int_equal(f->unjudged, 0);
}

/* Old heights are judged and dropped while the chain goes on. */
static void test_long_run(void **state)
{
    struct fixture *f = *state;
    for (int64_t height = 1; height <= 75; height++)
        agree(f, height, (uint8_t)height);
    judge(f, 0);
    assert_int_equal(f->breaches, 0);
    assert_int_equal(f->judged, 75 * 13);
}

/* A traitor's vote for a far height does not keep that height from being judged. */
static void test_far_height(void **state)
{
    struct fixture *f = *state;
    add_event(f, (struct event){.message = make_vote(f, "prevote", 1, 40, 0, B), .replica = 3, .delivered = true});
    for (int64_t height = 1; height <= 40; height++)
        agree(f, height, A);
    judge(f, 0);
    assert_int_equal(f->breaches, 0);
    assert_int_equal(f->judged, 40 * 13);
}

/* A run that begins inside a height judges neither it nor the next. */
static void test_late_start(void **state)
{
    struct fixture *f = *state;
    f->first_height = 7;
    precommit(f, ALL, 7, 0, A);
    decide(f, ALL, 7, A);
    agree(f, 8, B);
    agree(f, 9, B);
    expect_silence(f, 13);
    assert_int_equal(f->late, 8 + 13);
}

/* A node that is slow to start is first heard at height 3: the others were seen from the beginning. */
static void test_late_joiner(void **state)
{
    struct fixture *f = *state;
    f->late_joiner = 3;
    for (int64_t height = 1; height <= 5; height++)
        agree(f, height, A);
    expect_silence(f, 5 * 13);
}

/* Validators that run already are led to turncoat one link after the other: until height 10 only those of validator 0
 * are observed, and what the others decide rests on messages that were not seen. */
static void test_links_that_are_observed_later(void **state)
{
    struct fixture *f = *state;
    f->first_height = 7;
    for (int64_t height = 7; height <= 9; height++) {
        propose(f, 0, height, 0, -1, A);
        for (uint16_t i = 0; i < N; i++) {
            say(f, make_vote(f, "prevote", i, height, 0, A), i == 0 ? EVERYONE : 1);
            say(f, make_vote(f, "precommit", i, height, 0, A), i == 0 ? EVERYONE : 1);
        }
        decide(f, ALL, (uint64_t)height, A);
    }
    judge(f, 0);
    assert_true(f->breaches > 0); /* without the other links nothing excuses it */
    for (uint16_t i = 0; i < N; i++)
        for (uint16_t to = 0; to < N; to++) {
            struct tc_message *vote = tc_arena_alloc(&f->arena, sizeof *vote);
            *vote = *make_vote(f, "prevote", i, 10, 0, A);
            vote->to = to;
            if (to != i)
                say(f, vote, 1u << to);
        }
    for (int64_t height = 10; height <= 13; height++)
        agree(f, height, A);
    judge(f, 0);
    assert_int_equal(f->breaches, 0);
    assert_int_equal(f->judged, 2 * 13); /* 12 and 13 */
}

enum attack_start { NEVER, BEFORE_THE_VALIDATORS, AFTER_THE_VALIDATORS };

static void judge_attacked(struct fixture *f, enum attack_start start)
{
    const struct tc_observation attack = {.kind = TC_OBS_PHASE, .node = TC_NODE_NONE, .phase = {TC_RUN_DURING}};
    struct tc_justifier *j = make_justifier(f);
    f->breaches = 0;
    if (start == BEFORE_THE_VALIDATORS)
        tc_cometbft.justifier->observed(j, &attack);
    tell_start(f, j);
    for (uint16_t i = 1; i < N; i++) { /* a star around validator 0 */
        struct tc_message vote = *make_vote(f, "prevote", i, (int64_t)f->first_height, 0, A);
        vote.to = 0;
        tc_cometbft.justifier->sent(j, i, &vote);
    }
    if (start == AFTER_THE_VALIDATORS)
        tc_cometbft.justifier->observed(j, &attack);
    for (size_t i = 0; i < f->count; i++)
        tell_event(j, &f->events[i]);
    tc_cometbft.justifier->finish(j);
    tc_cometbft.justifier->counts(j, &f->judged, &f->unjudged, &f->late);
    tc_cometbft.justifier->destroy(j);
}

/* A seed dials the validators every 30 s, and they dial each other at an exchange of peers. Such a link may come up at
 * the very end of a run. Here it is that between 1 and 2, after 1 has prevoted for a block without a proposal. */
static void test_a_new_link_discards_no_height(void **state)
{
    struct fixture *f = *state;
    f->first_height = 7;
    for (int64_t height = 7; height <= 11; height++)
        agree(f, height, A);
    struct tc_message vote = *make_vote(f, "prevote", 1, 12, 0, B);
    vote.to = 2;
    say(f, &vote, 1 << 2);
    judge_attacked(f, AFTER_THE_VALIDATORS);
    assert_int_equal(f->late, 2 * 13); /* 7 and 8 */
    assert_int_equal(f->judged, 3 * 13 + 1);
    assert_int_equal(f->breaches, 1);
    for (enum attack_start start = NEVER; start <= BEFORE_THE_VALIDATORS; start++) {
        judge_attacked(f, start);
        assert_int_equal(f->breaches, 0); /* the two may have been connected directly */
    }
}

/* Validators 0 and 1 are first heard at these heights, 0 first, and the others at 10. Then 1 prevotes. */
static void judge_second(struct fixture *f, uint64_t first, uint64_t second, int64_t height)
{
    const uint64_t at[N] = {first, second, 10, 10};
    struct tc_justifier *j = make_justifier(f);
    for (uint16_t i = 0; i < N; i++) {
        struct tc_message *step = build(f, "new-round-step", i);
        step->to = i == 0 ? 1 : 0;
        step->statements[0].has_sequence = step->statements[0].has_view = true;
        step->statements[0].sequence = at[i];
        tc_cometbft.justifier->sent(j, i, step);
    }
    tc_cometbft.justifier->sent(j, 1, make_vote(f, "prevote", 1, height, 0, A));
    tc_cometbft.justifier->finish(j);
    tc_cometbft.justifier->counts(j, &f->judged, &f->unjudged, &f->late);
    tc_cometbft.justifier->destroy(j);
}

/* What a peer said on a link before its other end was heard. */
static void test_the_other_end_is_heard_later(void **state)
{
    struct fixture *f = *state;
    judge_second(f, 10, 8, 10); /* 0 may have told it of this height */
    assert_int_equal(f->judged, 0);
    assert_int_equal(f->late, 1);
    judge_second(f, 1, 1, 2); /* it has just begun */
    assert_int_equal(f->judged, 1);
}

static void test_nil(void **state)
{
    struct fixture *f = *state;
    prevote(f, 1, 1, 5, NIL);
    precommit(f, 1, 1, 5, NIL);
    expect_silence(f, 0);
}

/* ---- proposals and prevotes ---- */

static void test_prevote_unproposed(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    prevote(f, BUT(3), 1, 0, A);
    prevote(f, 1 << 3, 1, 0, B);
    expect_breach(f, "prevote-without-proposal", 3);
}

/* It saw only the prevotes of the others: they name the block that CometBFT then fetches. */
static void test_prevote_told(void **state)
{
    struct fixture *f = *state;
    say(f, make_proposal(f, 1, 1, 0, -1, A), BUT(3));
    prevote(f, ALL, 1, 0, A);
    expect_silence(f, 5);
    f->is_paper = true;
    f->version = "1.0.1";
    expect_breach(f, "prevote-without-proposal", 3);
}

static void test_prevote_hidden_proposal(void **state)
{
    struct fixture *f = *state;
    say(f, make_proposal(f, 1, 1, 0, -1, A), BUT(3));
    prevote(f, 1 << 3, 1, 0, A);
    expect_breach(f, "prevote-without-proposal", 3);
}

/* Its own proposal may have reached no other replica. */
static void test_prevote_own_proposal(void **state)
{
    struct fixture *f = *state;
    prevote(f, 1 << 3, 1, 0, A);
    expect_silence(f, 1);
}

/* A forged proposal is none. */
static void test_prevote_forged_proposal(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    struct tc_message *forged = tc_arena_zalloc(&f->arena, sizeof *forged);
    *forged = *make_proposal(f, 1, 1, 0, -1, B);
    struct tc_statement *s = tc_arena_alloc(&f->arena, sizeof *s);
    *s = forged->statements[0];
    s->signature = (struct tc_slice){(const uint8_t *)"no", 2};
    s->signer = 1;
    ((Cometbft__Proposal *)s->fields.base)->signature = (ProtobufCBinaryData){0, NULL};
    forged->statements = s;
    add_event(f, (struct event){.message = forged, .replica = 3, .delivered = true});
    prevote(f, 1 << 3, 1, 0, B);
    expect_breach(f, "prevote-without-proposal", 3);
}

/* Once the order of proposers is known, only the one whose turn it is counts. */
static void test_proposal_out_of_turn(void **state)
{
    struct fixture *f = *state;
    for (int64_t height = 1; height <= 5; height++)
        agree(f, height, A);
    propose(f, 1, 6, 0, -1, B);
    expect_breach(f, "proposal-out-of-turn", 1);
}

/* After a change of power the first turns make up for what was before. What is learnt later says nothing of them. */
static void test_turns_before_the_learnt_ones(void **state)
{
    static const uint16_t first[] = {3, 1, 3, 0};
    struct fixture *f = *state;
    for (int64_t height = 1; height <= 4; height++)
        agree_with(f, first[height - 1], height, A);
    for (int64_t height = 5; height <= 12; height++)
        agree(f, height, A);
    expect_silence(f, 12 * 13);
}

static void test_prevote_out_of_turn(void **state)
{
    struct fixture *f = *state;
    for (int64_t height = 1; height <= 5; height++)
        agree(f, height, A);
    const struct tc_message *m = make_proposal(f, 1, 6, 0, -1, B); /* of a traitor: delivered, not said */
    add_event(f, (struct event){.message = m, .replica = 3, .delivered = true});
    prevote(f, 1 << 3, 6, 0, B);
    expect_breach(f, "prevote-without-proposal", 3);
}

/* ---- locks ---- */

/* Round 0: all but replica 0 lock A, whose precommits do not suffice. */
static void lock_block(struct fixture *f)
{
    propose(f, 1, 1, 0, -1, A);
    prevote(f, ALL, 1, 0, A);
    precommit(f, 6, 1, 0, A);
    precommit(f, 9, 1, 0, NIL);
}

static void test_lock_broken(void **state)
{
    struct fixture *f = *state;
    for (int i = 0; i < 2; i++) {
        f->version = i ? "1.0.1" : "0.38.25";
        f->count = 0;
        lock_block(f);
        propose(f, 3, 1, 1, -1, B);
        prevote(f, 1 << 2, 1, 1, B);
        expect_breach(f, "prevote-against-lock", 2);
        assert_wording(f->text);
    }
}

/* Until v0.40 a locked validator prevotes its block though another one is proposed. */
static void test_lock_prevoted(void **state)
{
    struct fixture *f = *state;
    lock_block(f);
    propose(f, 3, 1, 1, -1, B);
    prevote(f, 6, 1, 1, A);
    expect_silence(f, 1 + 4 + 2 + 1 + 2);
    f->version = "1.0.1";
    judge(f, 0);
    assert_int_equal(f->breaches, 2);
    assert_string_equal(f->rule, "prevote-without-proposal");
    f->version = "";
    expect_silence(f, 10);
}

/* Until v0.40 a majority of prevotes for nil releases the lock. */
static void test_lock_released(void **state)
{
    struct fixture *f = *state;
    lock_block(f);
    prevote(f, ALL, 1, 1, NIL);
    precommit(f, ALL, 1, 1, NIL);
    propose(f, 3, 1, 2, -1, B);
    prevote(f, 1 << 2, 1, 2, B);
    expect_silence(f, 9);
    f->version = "1.0.1";
    expect_breach(f, "prevote-against-lock", 2);
}

/* A later proof of lock for another block: A is locked in round 0, B has a majority in round 1. */
static void test_lock_outvoted(void **state)
{
    struct fixture *f = *state;
    for (int i = 0; i < 2; i++) {
        f->version = i ? "1.0.1" : "0.38.25";
        f->count = 0;
        propose(f, 1, 1, 0, -1, A);
        prevote(f, ALL, 1, 0, A);
        precommit(f, 1 << 2, 1, 0, A);
        precommit(f, BUT(2), 1, 0, NIL);
        propose(f, 3, 1, 1, -1, B);
        prevote(f, BUT(2), 1, 1, B);
        prevote(f, 1 << 2, 1, 1, NIL);
        precommit(f, ALL, 1, 1, NIL);
        propose(f, 0, 1, 2, 1, B);
        prevote(f, ALL, 1, 2, B);
        expect_silence(f, 1 + 4 + 1 + 1 + 3 + 1 + 4);
    }
}

/* The precommit that locks the block was lost. */
static void test_lock_unseen(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    prevote(f, ALL, 1, 0, A);
    precommit(f, BUT(2), 1, 0, NIL);
    propose(f, 3, 1, 1, -1, B);
    prevote(f, 1 << 2, 1, 1, A);
    expect_silence(f, 7);
}

/* Replica 2 locks A in round 0, and B in round 1 unless it is seen to precommit nil. Then B is proposed without proof.
 */
static void test_later_lock_unseen(void **state)
{
    struct fixture *f = *state;
    f->version = "1.0.1";
    propose(f, 1, 1, 0, -1, A);
    prevote(f, ALL, 1, 0, A);
    precommit(f, 1 << 2, 1, 0, A);
    precommit(f, BUT(2), 1, 0, NIL);
    propose(f, 3, 1, 1, -1, B);
    prevote(f, BUT(2), 1, 1, B);
    precommit(f, BUT(2), 1, 1, NIL);
    propose(f, 0, 1, 2, -1, B);
    prevote(f, 1 << 2, 1, 2, B);
    expect_silence(f, 1 + 4 + 1 + 1 + 3 + 1 + 1);
    precommit(f, 1 << 2, 1, 1, NIL);
    expect_breach(f, "prevote-against-lock", 2);
}

/* ---- proposals with a history ---- */

/* Replica 2 locks A in round 0 unless it is seen to precommit nil, confirms the lock in round 1, and proposes A with
 * the proof of round 0. */
static void test_proposal_after_unseen_lock(void **state)
{
    struct fixture *f = *state;
    propose(f, 1, 1, 0, -1, A);
    prevote(f, ALL, 1, 0, A);
    precommit(f, BUT(2), 1, 0, NIL);
    propose(f, 3, 1, 1, 0, A);
    prevote(f, ALL, 1, 1, A);
    precommit(f, 1 << 2, 1, 1, A);
    precommit(f, BUT(2), 1, 1, NIL);
    propose(f, 2, 1, 2, 0, A);
    expect_silence(f, 1 + 4 + 1 + 4 + 1 + 1);
    precommit(f, 1 << 2, 1, 0, NIL);
    expect_breach(f, "proposal-forgets-valid-block", 2);
}

static void test_proposal_of_valid_block(void **state)
{
    struct fixture *f = *state;
    lock_block(f);
    propose(f, 2, 1, 1, 0, A);
    expect_silence(f, 8);
}

static void test_proposal_forgets(void **state)
{
    struct fixture *f = *state;
    lock_block(f);
    propose(f, 2, 1, 1, -1, B);
    expect_breach(f, "proposal-forgets-valid-block", 2);
}

static void test_proposal_unproved(void **state)
{
    struct fixture *f = *state;
    lock_block(f);
    propose(f, 3, 1, 1, 0, B);
    expect_breach(f, "proposal-without-proof-of-lock", 3);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_agreement),
        TEST(test_long_run),
        TEST(test_far_height),
        TEST(test_late_start),
        TEST(test_late_joiner),
        TEST(test_links_that_are_observed_later),
        TEST(test_a_new_link_discards_no_height),
        TEST(test_the_other_end_is_heard_later),
        TEST(test_nil),
        TEST(test_prevote_unproposed),
        TEST(test_prevote_told),
        TEST(test_prevote_hidden_proposal),
        TEST(test_prevote_own_proposal),
        TEST(test_prevote_forged_proposal),
        TEST(test_proposal_out_of_turn),
        TEST(test_turns_before_the_learnt_ones),
        TEST(test_prevote_out_of_turn),
        TEST(test_lock_broken),
        TEST(test_lock_prevoted),
        TEST(test_lock_released),
        TEST(test_lock_outvoted),
        TEST(test_lock_unseen),
        TEST(test_later_lock_unseen),
        TEST(test_proposal_after_unseen_lock),
        TEST(test_proposal_of_valid_block),
        TEST(test_proposal_forgets),
        TEST(test_proposal_unproved),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
