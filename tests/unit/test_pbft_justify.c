/* The justifier's rules of agreement, execution and checkpoints: for each a history that breaks it and a similar one
 * that does not; and statements that are not judged. */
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
    /* a pre-prepare, 3 prepares, 4 commits, 4 executions; checkpoints judge each slot once a replica */
    assert_int_equal(judged, 500 * (1 + 3 + 4 + 4) + 4 * 496);
}

/* ---- prepare ---- */

static void test_prepare_without_pre_prepare(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 1, propose(f, 0, 1, 9), true);
    send_to(f, 2, prepare(f, 1, 0, 1, 9));
    EXPECT_NONE();
    send_to(f, 3, prepare(f, 2, 0, 1, 9)); /* nothing was delivered to replica 2 */
    EXPECT("prepare-without-pre-prepare", 2);
    assert_wording(f->text);
    send_to(f, 1, prepare(f, 2, 0, 1, 9)); /* sent again: no second breach */
    assert_int_equal(f->breaches, 1);
}

static void test_prepare_for_another_digest(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 2, propose(f, 0, 1, 9), true);
    send_to(f, 3, prepare(f, 2, 0, 1, 8));
    EXPECT("prepare-without-pre-prepare", 2);
    assert_wording(f->text);
}

static void test_prepare_after_a_forged_pre_prepare(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *forged = propose(f, 0, 1, 9);
    forged->signature.data[5] ^= 1;
    deliver_to(f, 2, forged, false);
    send_to(f, 3, prepare(f, 2, 0, 1, 9));
    EXPECT("prepare-without-pre-prepare", 2);
}

static void test_prepare_after_an_untrusted_but_genuine_pre_prepare(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 2, propose(f, 0, 1, 9), false);
    send_to(f, 3, prepare(f, 2, 0, 1, 9));
    EXPECT_NONE();
}

static void test_prepare_by_primary(void **state)
{
    struct fixture *f = *state;
    multicast(f, propose(f, 0, 1, 9));
    send_to(f, 3, prepare(f, 0, 0, 1, 9));
    EXPECT("prepare-by-primary", 0);
}

static void test_conflicting_prepares(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 2, propose(f, 0, 1, 9), true);
    deliver_to(f, 2, propose(f, 0, 1, 8), false);
    send_to(f, 3, prepare(f, 2, 0, 1, 9));
    send_to(f, 1, prepare(f, 2, 0, 1, 9));
    EXPECT_NONE();
    send_to(f, 1, prepare(f, 2, 0, 1, 8));
    EXPECT("conflicting-prepares", 2);
}

/* ---- pre-prepare ---- */

static void test_pre_prepare_by_backup(void **state)
{
    struct fixture *f = *state;
    send_to(f, 2, propose(f, 0, 1, 9));
    EXPECT_NONE();
    send_to(f, 2, tc_make_pre_prepare(&f->make, 1, 0, 1, digest(f, 9)));
    EXPECT("pre-prepare-by-backup", 1);
}

static void test_conflicting_pre_prepares(void **state)
{
    struct fixture *f = *state;
    send_to(f, 1, propose(f, 0, 1, 9));
    send_to(f, 2, propose(f, 0, 1, 9));
    EXPECT_NONE();
    send_to(f, 3, propose(f, 0, 1, 8));
    EXPECT("conflicting-pre-prepares", 0);
}

static void test_pre_prepare_outside_view(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 1, tc_make_view_change(&f->make, 2, 1, 0, NULL, 0), true);
    send_to(f, 2, propose(f, 1, 1, 9));
    EXPECT("view-without-quorum", 1);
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

static void test_invalid_request(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *requests[] = {tc_make_request(&f->make, 128, 1, "a"), tc_make_request(&f->make, 129, 1, "b")};
    send_to(f, 1, tc_make_proposal(&f->make, 0, 0, 1, requests, 2));
    EXPECT_NONE();
    requests[1] = tc_make_request(&f->make, 130, 1, "c");
    requests[1]->signature.data[0] ^= 1;
    send_to(f, 1, tc_make_proposal(&f->make, 0, 0, 2, requests, 2));
    EXPECT("pre-prepare-invalid-request", 0);
    assert_wording(f->text);
}

static void test_wrong_batch_digest(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *requests[] = {tc_make_request(&f->make, 128, 1, "a")};
    Wire__Envelope *proposal = propose(f, 0, 1, 9);
    proposal->requests = requests;
    proposal->n_requests = 1;
    send_to(f, 1, proposal);
    EXPECT("pre-prepare-wrong-digest", 0);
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
    EXPECT("commit-without-prepared", 3);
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
    EXPECT("commit-without-prepared", 3);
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
    EXPECT("commit-without-prepared", 3);
}

static void test_commit_without_pre_prepare(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 3, prepare(f, 1, 0, 31, 0x77), true);
    deliver_to(f, 3, prepare(f, 2, 0, 31, 0x77), true);
    send_to(f, 0, commit(f, 3, 0, 31, 0x77));
    EXPECT("commit-without-pre-prepare", 3);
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
    EXPECT("commit-without-prepared", 0);
}

static void test_conflicting_commits(void **state)
{
    struct fixture *f = *state;
    agree(f, 0, 1, 9);
    EXPECT_NONE();
    send_to(f, 1, commit(f, 3, 0, 1, 8));
    EXPECT("conflicting-commits", 3);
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
    EXPECT("beyond-watermark", 3);
}

static void test_a_checkpoint_moves_the_watermarks(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 3, tc_make_checkpoint(&f->make, 1, 16, digest(f, 5)), true);
    deliver_to(f, 3, propose(f, 0, 48, 0x77), true);
    send_to(f, 0, prepare(f, 3, 0, 48, 0x77));
    assert_int_equal(f->breaches, 0);
}

/* ---- execution and checkpoints ---- */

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
    EXPECT("execution-without-commits", 3);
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
        EXPECT("execution-without-commits", 3);
        assert_wording(f->text);
    }
}

/* More votes of doubtful origin than are kept for later verification. */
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
    EXPECT("commit-without-prepared", 3);
}

static void test_execution_counts_one_view(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 3, commit(f, 0, 0, 1, 9), true);
    deliver_to(f, 3, commit(f, 1, 1, 1, 9), true);
    execute(f, 3, 1, 9);
    EXPECT("execution-without-commits", 3);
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

static void test_checkpoint_without_execution(void **state)
{
    struct fixture *f = *state;
    for (uint64_t s = 1; s <= 16; s++)
        if (s != 7)
            agree(f, 0, s, 9);
    EXPECT_NONE();
    send_to(f, 0, tc_make_checkpoint(&f->make, 1, 16, digest(f, 5)));
    EXPECT("checkpoint-without-execution", 1);
    assert_wording(f->text);
}

static Wire__Envelope *make_state(struct fixture *f, uint64_t sequence, uint32_t signers)
{
    static Wire__Envelope *checkpoints[4];
    Pbft__State body = PBFT__STATE__INIT;
    ProtobufCBinaryData certified = digest(f, 0);
    body.sequence = sequence;
    body.snapshot = (ProtobufCBinaryData){8, (uint8_t *)"snapshot"};
    tc_digest(tc_wire_slice(body.snapshot), certified.data);
    for (uint32_t i = 0; i < signers; i++)
        checkpoints[i] = tc_make_checkpoint(&f->make, i, sequence, certified);
    body.checkpoints = checkpoints;
    body.n_checkpoints = signers;
    return tc_make_envelope(&f->make, PBFT__TYPE__STATE, 0, &body);
}

static void test_checkpoint_after_state_transfer(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 1, make_state(f, 16, 3), true);
    send_to(f, 0, tc_make_checkpoint(&f->make, 1, 16, digest(f, 5)));
    EXPECT_NONE();
    deliver_to(f, 2, make_state(f, 16, 2), true); /* its certificate lacks one signer */
    send_to(f, 0, tc_make_checkpoint(&f->make, 2, 16, digest(f, 5)));
    EXPECT("checkpoint-without-execution", 2);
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
    send_to(f, 3, commit(f, 1, 6, 1100, 9));
    EXPECT("commit-without-pre-prepare", 1);
}

/* Sequence numbers that were in progress when the observation began are judged in a later view: one above every view in
 * which a replica was observed. */
static void test_slots_in_progress_are_judged_in_a_later_view(void **state)
{
    struct fixture *f = *state;
    for (uint32_t found = 3; found <= 4; found++) {
        tc_pbft.justifier->destroy(f->j);
        f->j = tc_pbft.justifier->create(&f->make.env, on_breach, f);
        for (uint32_t i = 0; i < found; i++)
            send_to(f, (i + 1) % 4, commit(f, i, 6, 900, 9));
        send_to(f, 3, commit(f, 1, 6, 905, 9)); /* of the view that was in progress */
        EXPECT_NONE();
        send_to(f, 3, commit(f, 1, 7, 905, 9));
        if (found == 4)
            EXPECT("commit-without-pre-prepare", 1);
        else /* the fourth replica may have been in view 7 before */
            EXPECT_NONE();
    }
}

/* A replica that was not observed in view 6 may have asked for view 7 before the observation began. */
static void test_earlier_view_changes_are_taken_into_account(void **state)
{
    struct fixture *f = *state;
    for (uint32_t found = 3; found <= 4; found++) {
        tc_pbft.justifier->destroy(f->j);
        f->j = tc_pbft.justifier->create(&f->make.env, on_breach, f);
        for (uint32_t i = 0; i < found; i++)
            send_to(f, (uint16_t)i, commit(f, (i + 3) % 4, 6, 900, 9));
        deliver_to(f, 3, tc_make_view_change(&f->make, 0, 7, 0, NULL, 0), true);
        send_to(f, 1, propose(f, 7, 950, 9));
        if (found == 4)
            EXPECT("view-without-quorum", 3);
        else
            EXPECT_NONE();
    }
}

/* The replica receives the missing messages from the first peer that reconnects, and executes before turncoat has
 * received any message from it. */
static void test_an_execution_may_precede_the_first_message(void **state)
{
    struct fixture *f = *state;
    tc_pbft.justifier->destroy(f->j);
    f->j = tc_pbft.justifier->create(&f->make.env, on_breach, f);
    send_to(f, 1, commit(f, 3, 6, 901, 9));
    deliver_to(f, 1, commit(f, 3, 6, 901, 9), true);
    execute(f, 1, 901, 9);
    EXPECT_NONE();
    send_to(f, 3, commit(f, 1, 6, 901, 9));
    execute(f, 1, 960, 9); /* far beyond the sequence numbers that may have been in progress */
    EXPECT("execution-without-commits", 1);
}

/* Sequence numbers in progress are at most one window above the last checkpoint: 896 here, so 928 is the last. */
static void test_slots_in_progress_end_with_the_window(void **state)
{
    struct fixture *f = *state;
    tc_pbft.justifier->destroy(f->j);
    f->j = tc_pbft.justifier->create(&f->make.env, on_breach, f);
    send_to(f, 3, commit(f, 1, 6, 900, 9));
    send_to(f, 3, tc_make_checkpoint(&f->make, 1, 912, digest(f, 9)));
    send_to(f, 3, commit(f, 1, 6, 928, 9));
    EXPECT_NONE();
    send_to(f, 3, commit(f, 1, 6, 929, 9));
    EXPECT("commit-without-pre-prepare", 1);
}

/* A new connection begins with the latest view change, which names no sequence number in progress. */
static void test_watching_from_a_repeated_view_change(void **state)
{
    struct fixture *f = *state;
    tc_pbft.justifier->destroy(f->j);
    f->j = tc_pbft.justifier->create(&f->make.env, on_breach, f);
    send_to(f, 3, tc_make_view_change(&f->make, 2, 6, 0, NULL, 0));
    execute(f, 2, 901, 9); /* by commits from before the observation began */
    send_to(f, 3, commit(f, 2, 6, 902, 9));
    EXPECT_NONE();
    for (uint64_t s = 903; s < 1100; s++)
        agree(f, 6, s, 9);
    send_to(f, 3, commit(f, 1, 6, 1100, 9));
    EXPECT("commit-without-pre-prepare", 1);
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
    EXPECT("commit-without-pre-prepare", 2);
}

static void test_a_flooded_slot_is_not_judged(void **state)
{
    struct fixture *f = *state;
    for (uint32_t i = 0; i < 200; i++)
        deliver_to(f, 2, prepare(f, 1, i, 1, (uint8_t)(1 + i % 250)), false);
    send_to(f, 3, prepare(f, 2, 0, 1, 251));
    EXPECT_NONE();
    send_to(f, 3, prepare(f, 2, 0, 2, 251)); /* the next slot is judged */
    EXPECT("prepare-without-pre-prepare", 2);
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
    EXPECT("conflicting-prepares", 2);
    assert_false(f->binds_wiped);
    send_to(f, 1, prepare(f, 2, 0, 1, 7));
    assert_string_equal(f->rule, "prepare-without-pre-prepare");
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
        T(test_prepare_by_primary),
        T(test_conflicting_prepares),
        T(test_pre_prepare_by_backup),
        T(test_conflicting_pre_prepares),
        T(test_pre_prepare_outside_view),
        T(test_pre_prepare_in_its_view),
        T(test_invalid_request),
        T(test_wrong_batch_digest),
        T(test_commit_one_prepare_short),
        T(test_commit_with_its_quorum),
        T(test_commit_with_a_forged_prepare),
        T(test_commit_with_an_untrusted_prepare),
        T(test_commit_against_its_own_prepare),
        T(test_commit_without_pre_prepare),
        T(test_commit_by_primary),
        T(test_conflicting_commits),
        T(test_execution),
        T(test_an_unseen_commit_needs_its_premise),
        T(test_forged_prepares_do_not_hide_a_genuine_one),
        T(test_execution_counts_one_view),
        T(test_replays_and_transfers_are_not_executions),
        T(test_beyond_the_high_watermark),
        T(test_a_checkpoint_moves_the_watermarks),
        T(test_checkpoint_without_execution),
        T(test_checkpoint_after_state_transfer),
        T(test_observation_may_begin_during_a_run),
        T(test_slots_in_progress_are_judged_in_a_later_view),
        T(test_earlier_view_changes_are_taken_into_account),
        T(test_an_execution_may_precede_the_first_message),
        T(test_slots_in_progress_end_with_the_window),
        T(test_watching_from_a_repeated_view_change),
        T(test_distant_sequence_numbers_have_no_effect),
        T(test_a_flooded_slot_is_not_judged),
        T(test_relayed_messages_are_not_judged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
