/* The rules of agreement and execution, on signed messages of the reference PBFT: for each a history that breaks it
 * and a similar one that does not; and statements that are not judged. */
#include "../lib/wording.h"
#include "justify_fixture.h"

static void test_a_correct_run_has_no_breach(void **state)
{
    struct fixture *f = *state;
    for (uint64_t s = 1; s <= 500; s++) {
        agree(f, 0, s, (uint8_t)(s % 200 + 1));
        for (uint32_t i = 0; s % 16 == 0 && i < 4; i++)
            multicast(f, tc_make_checkpoint(&f->make, i, s, digest(f, 1)));
    }
    EXPECT_NONE();
    uint64_t judged, unjudged, late;
    tc_pbft.justifier->counts(f->j, &judged, &unjudged, &late);
    assert_int_equal(unjudged, 0);
    /* a pre-prepare, 3 prepares, 4 commits, 4 executions; and the proposal of the fixture */
    assert_int_equal(judged, 500 * (1 + 3 + 4 + 4) + 1);
}

/* ---- prepare ---- */

static void test_prepare_without_pre_prepare(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 1, propose(f, 0, 1, 9), true);
    send_to(f, 2, prepare(f, 1, 0, 1, 9));
    EXPECT_NONE();
    send_to(f, 3, prepare(f, 2, 0, 1, 9)); /* nothing was delivered to replica 2 */
    EXPECT("prepare", 2);
    assert_wording(f->text);
    send_to(f, 1, prepare(f, 2, 0, 1, 9)); /* sent again: no second breach */
    assert_int_equal(f->breaches, 1);
}

static void test_prepare_for_another_digest(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 2, propose(f, 0, 1, 9), true);
    send_to(f, 3, prepare(f, 2, 0, 1, 8));
    EXPECT("prepare", 2);
    assert_wording(f->text);
}

static void test_prepare_after_a_forged_pre_prepare(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *forged = propose(f, 0, 1, 9);
    forged->signature.data[5] ^= 1;
    deliver_to(f, 2, forged, false);
    send_to(f, 3, prepare(f, 2, 0, 1, 9));
    EXPECT("prepare", 2);
}

static void test_prepare_after_an_untrusted_but_genuine_pre_prepare(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 2, propose(f, 0, 1, 9), false);
    send_to(f, 3, prepare(f, 2, 0, 1, 9));
    EXPECT_NONE();
}

/* ---- pre-prepare ---- */

static void test_pre_prepare_by_backup(void **state)
{
    struct fixture *f = *state;
    send_to(f, 2, propose(f, 0, 1, 9));
    EXPECT_NONE();
    send_to(f, 2, tc_make_pre_prepare(&f->make, 1, 0, 1, digest(f, 9)));
    EXPECT("propose", 1);
}

static void test_pre_prepare_outside_view(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 1, tc_make_view_change(&f->make, 2, 1, 0, NULL, 0), true);
    send_to(f, 2, propose(f, 1, 1, 9));
    EXPECT("enter", 1);
    assert_wording(f->text);
}

static void test_pre_prepare_in_its_view(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 1, tc_make_view_change(&f->make, 2, 1, 0, NULL, 0), true);
    deliver_to(f, 1, tc_make_view_change(&f->make, 3, 1, 0, NULL, 0), true);
    send_to(f, 2, propose(f, 1, 1, 9));
    EXPECT_NONE();
}

/* ---- commit ---- */

static void test_commit_one_prepare_short(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 3, propose(f, 0, 31, 0x77), true);
    send_to(f, 0, prepare(f, 3, 0, 31, 0x77));
    deliver_to(f, 3, prepare(f, 2, 0, 31, 0x9c), true);
    deliver_to(f, 3, prepare(f, 0, 0, 31, 0x77), true); /* the primary's prepare does not count */
    send_to(f, 0, commit(f, 3, 0, 31, 0x77));
    EXPECT("commit", 3);
    assert_wording(f->text);
}

static void test_commit_with_its_quorum(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 3, propose(f, 0, 31, 0x77), true);
    deliver_to(f, 3, prepare(f, 2, 0, 31, 0x77), true); /* its own prepare is still unread on a socket */
    send_to(f, 0, commit(f, 3, 0, 31, 0x77));
    EXPECT_NONE();
}

static void test_commit_with_a_forged_prepare(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *forged = prepare(f, 2, 0, 31, 0x77);
    forged->signature.data[0] ^= 1;
    deliver_to(f, 3, propose(f, 0, 31, 0x77), true);
    deliver_to(f, 3, forged, false);
    send_to(f, 0, commit(f, 3, 0, 31, 0x77));
    EXPECT("commit", 3);
}

static void test_commit_with_an_untrusted_prepare(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 3, propose(f, 0, 31, 0x77), false);
    deliver_to(f, 3, prepare(f, 2, 0, 31, 0x77), false);
    send_to(f, 0, commit(f, 3, 0, 31, 0x77));
    EXPECT_NONE();
}

static void test_commit_against_its_own_prepare(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 3, propose(f, 0, 31, 0x77), true);
    deliver_to(f, 3, propose(f, 0, 31, 0x78), false);
    deliver_to(f, 3, prepare(f, 2, 0, 31, 0x77), true);
    send_to(f, 0, prepare(f, 3, 0, 31, 0x78));
    send_to(f, 0, commit(f, 3, 0, 31, 0x77));
    EXPECT("commit", 3);
}

static void test_commit_without_pre_prepare(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 3, prepare(f, 1, 0, 31, 0x77), true);
    deliver_to(f, 3, prepare(f, 2, 0, 31, 0x77), true);
    send_to(f, 0, commit(f, 3, 0, 31, 0x77));
    EXPECT("commit", 3);
}

static void test_commit_by_primary(void **state)
{
    struct fixture *f = *state;
    send_to(f, 1, propose(f, 0, 31, 0x77));
    deliver_to(f, 0, prepare(f, 1, 0, 31, 0x77), true);
    deliver_to(f, 0, prepare(f, 2, 0, 31, 0x77), true);
    send_to(f, 1, commit(f, 0, 0, 31, 0x77));
    EXPECT_NONE();
    deliver_to(f, 0, prepare(f, 1, 0, 32, 0x77), true);
    send_to(f, 1, commit(f, 0, 0, 32, 0x77));
    EXPECT("commit", 0);
}

/* ---- watermarks ---- */

static void test_beyond_the_high_watermark(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 3, propose(f, 0, 32, 0x77), true);
    send_to(f, 0, prepare(f, 3, 0, 32, 0x77)); /* the initial high watermark: the window is 32 */
    assert_int_equal(f->breaches, 0);
    deliver_to(f, 3, propose(f, 0, 33, 0x77), true);
    send_to(f, 0, prepare(f, 3, 0, 33, 0x77));
    EXPECT("window", 3);
}

/* ---- execution ---- */

/* Replica 3 is offered what it needs to be prepared for digest 9, and the commits of replicas 0 and 1. */
static void offer_slot(struct fixture *f, uint64_t sequence, bool has_proposal, bool has_prepare)
{
    if (has_proposal)
        deliver_to(f, 3, propose(f, 0, sequence, 9), false);
    if (has_prepare)
        deliver_to(f, 3, prepare(f, 1, 0, sequence, 9), false);
    deliver_to(f, 3, commit(f, 0, 0, sequence, 9), true);
    deliver_to(f, 3, commit(f, 1, 0, sequence, 9), false);
}

static void test_execution(void **state)
{
    struct fixture *f = *state;
    offer_slot(f, 1, true, true);
    execute(f, 3, 1, 9); /* with its own, which is still unread on a socket, there are three */
    offer_slot(f, 2, false, false);
    deliver_to(f, 3, commit(f, 2, 0, 2, 9), false); /* its own is not needed */
    execute(f, 3, 2, 9);
    offer_slot(f, 3, false, false);
    deliver_to(f, 3, commit(f, 3, 0, 3, 9), false); /* a peer relays its own */
    execute(f, 3, 3, 9);
    EXPECT_NONE();
    deliver_to(f, 3, propose(f, 0, 4, 9), true);
    deliver_to(f, 3, prepare(f, 1, 0, 4, 9), true);
    deliver_to(f, 3, commit(f, 0, 0, 4, 9), true);
    deliver_to(f, 3, commit(f, 1, 0, 4, 8), true);
    execute(f, 3, 4, 9);
    EXPECT("decide", 3);
    assert_wording(f->text);
}

static void test_an_unseen_commit_needs_its_premise(void **state)
{
    struct fixture *f = *state;
    for (uint64_t sequence = 1; sequence <= 3; sequence++) {
        offer_slot(f, sequence, sequence != 1, sequence != 2);
        if (sequence == 3) { /* its own prepare is for another digest */
            deliver_to(f, 3, propose(f, 0, sequence, 8), true);
            send_to(f, 0, prepare(f, 3, 0, sequence, 8));
        }
        f->breaches = 0;
        execute(f, 3, sequence, 9);
        EXPECT("decide", 3);
        assert_wording(f->text);
    }
}

static void test_forged_prepares_do_not_hide_a_genuine_one(void **state)
{
    struct fixture *f = *state;
    for (uint64_t sequence = 1; sequence <= 2; sequence++) {
        deliver_to(f, 3, propose(f, 0, sequence, 9), true);
        for (uint32_t i = 0; i < 40; i++) {
            Wire__Envelope *forged = prepare(f, 2, 0, sequence, 9);
            forged->signature.data[i] ^= 1;
            deliver_to(f, 3, forged, false);
        }
        if (sequence == 1)
            deliver_to(f, 3, prepare(f, 2, 0, sequence, 9), false);
        EXPECT_NONE();
        send_to(f, 0, commit(f, 3, 0, sequence, 9));
    }
    EXPECT("commit", 3);
}

static void test_execution_counts_one_view(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 3, commit(f, 0, 0, 1, 9), true);
    deliver_to(f, 3, commit(f, 1, 1, 1, 9), true);
    execute(f, 3, 1, 9);
    EXPECT("decide", 3);
}

static void test_replays_and_transfers_are_not_executions(void **state)
{
    struct fixture *f = *state;
    struct tc_observation line = {.kind = TC_OBS_EXECUTED, .node = 3, .incarnation = 2};
    line.executed.sequence = 1;
    line.executed.value.state = TC_VALUE_BYTES;
    line.executed.origin = TC_EXEC_REPLAYED;
    tc_pbft.justifier->observed(f->j, &line);
    line.executed.origin = TC_EXEC_TRANSFERRED;
    tc_pbft.justifier->observed(f->j, &line);
    EXPECT_NONE();
}

/* ---- what is not judged ---- */

static void test_observation_may_begin_during_a_run(void **state)
{
    struct fixture *f = *state;
    tc_pbft.justifier->destroy(f->j);
    f->j = tc_pbft.justifier->create(&f->make.env, on_breach, f);
    send_to(f, 3, commit(f, 2, 6, 900, 9));
    send_to(f, 3, prepare(f, 3, 6, 901, 9));
    send_to(f, 3, tc_make_checkpoint(&f->make, 2, 896, digest(f, 9)));
    EXPECT_NONE();
    uint64_t judged, unjudged, late;
    tc_pbft.justifier->counts(f->j, &judged, &unjudged, &late);
    assert_int_equal(judged, 0);
    assert_true(unjudged >= 2);
    assert_int_equal(late, unjudged);
    for (uint64_t s = 902; s < 1100; s++)
        agree(f, 6, s, 9);
    EXPECT_NONE();
    multicast(f, propose(f, 6, 1100, 9));
    send_to(f, 3, commit(f, 1, 6, 1100, 9));
    EXPECT("commit", 1);
}

static void test_distant_sequence_numbers_have_no_effect(void **state)
{
    struct fixture *f = *state;
    send_to(f, 1, propose(f, 0, UINT64_C(1) << 40, 9)); /* replica 0 is the traitor */
    deliver_to(f, 1, propose(f, 0, UINT64_C(1) << 40, 9), false);
    for (uint64_t s = 1; s <= 20; s++)
        agree(f, 0, s, 9);
    f->breaches = 0; /* replica 0's breaches do not matter here */
    send_to(f, 3, commit(f, 2, 0, 21, 9));
    EXPECT("commit", 2);
}

static void test_a_flooded_slot_is_not_judged(void **state)
{
    struct fixture *f = *state;
    for (uint32_t i = 0; i < 2000; i++)
        deliver_to(f, 2, prepare(f, 1, i, 1, 1), false);
    send_to(f, 3, prepare(f, 2, 0, 1, 251));
    EXPECT_NONE();
    send_to(f, 3, prepare(f, 2, 0, 2, 251)); /* the next slot is judged */
    EXPECT("prepare", 2);
}

static void test_a_decision_in_a_flooded_slot(void **state)
{
    struct fixture *f = *state;
    uint64_t judged[2], unjudged[2], late;
    agree(f, 0, 1, 9);
    multicast(f, propose(f, 0, 2, 9));
    for (uint32_t i = 0; i < 3; i++)
        deliver_to(f, 3, commit(f, i, 0, 2, 9), true);
    for (uint32_t view = 1; view < 2000; view++)
        deliver_to(f, 3, commit(f, 1, view, 2, 9), true);
    tc_pbft.justifier->counts(f->j, &judged[0], &unjudged[0], &late);
    execute(f, 3, 2, 9); /* with its quorum */
    execute(f, 2, 2, 9); /* its votes may be among those that were not kept */
    tc_pbft.justifier->counts(f->j, &judged[1], &unjudged[1], &late);
    EXPECT_NONE();
    assert_int_equal(judged[1] - judged[0], 1);
    assert_int_equal(unjudged[1] - unjudged[0], 1);
}

static void test_relayed_messages_are_not_judged(void **state)
{
    struct fixture *f = *state;
    tc_pbft.justifier->sent(f->j, 2, tc_make_message(&f->make, prepare(f, 1, 0, 1, 9), 2, 3));
    EXPECT_NONE();
    tc_pbft.justifier->delivered(f->j, 3, tc_make_message(&f->make, propose(f, 0, 1, 9), 2, 3), true);
    send_to(f, 1, prepare(f, 3, 0, 1, 9)); /* a relayed pre-prepare counts, too */
    EXPECT_NONE();
}

static void test_a_wiped_replica_may_only_forget(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 2, propose(f, 0, 1, 9), true);
    send_to(f, 3, prepare(f, 2, 0, 1, 9));
    tc_pbft.justifier->observed(f->j,
                                &(struct tc_observation){.kind = TC_OBS_NODE_UP, .node = 2, .erased_by = TC_WIPE});
    deliver_to(f, 2, propose(f, 0, 1, 8), false);
    deliver_to(f, 2, prepare(f, 1, 0, 1, 8), true);
    send_to(f, 3, commit(f, 2, 0, 1, 8)); /* its second prepare has not been seen yet */
    EXPECT_NONE();
    send_to(f, 1, prepare(f, 2, 0, 1, 8));
    EXPECT_NONE();
    send_to(f, 1, prepare(f, 2, 0, 1, 7));
    EXPECT("prepare", 2);
    assert_true(f->binds_wiped);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        T(test_a_wiped_replica_may_only_forget),
        T(test_a_correct_run_has_no_breach),
        T(test_prepare_without_pre_prepare),
        T(test_prepare_for_another_digest),
        T(test_prepare_after_a_forged_pre_prepare),
        T(test_prepare_after_an_untrusted_but_genuine_pre_prepare),
        T(test_pre_prepare_by_backup),
        T(test_pre_prepare_outside_view),
        T(test_pre_prepare_in_its_view),
        T(test_commit_one_prepare_short),
        T(test_commit_with_its_quorum),
        T(test_commit_with_a_forged_prepare),
        T(test_commit_with_an_untrusted_prepare),
        T(test_commit_against_its_own_prepare),
        T(test_commit_without_pre_prepare),
        T(test_commit_by_primary),
        T(test_execution),
        T(test_an_unseen_commit_needs_its_premise),
        T(test_forged_prepares_do_not_hide_a_genuine_one),
        T(test_execution_counts_one_view),
        T(test_replays_and_transfers_are_not_executions),
        T(test_beyond_the_high_watermark),
        T(test_observation_may_begin_during_a_run),
        T(test_distant_sequence_numbers_have_no_effect),
        T(test_a_flooded_slot_is_not_judged),
        T(test_a_decision_in_a_flooded_slot),
        T(test_relayed_messages_are_not_judged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
