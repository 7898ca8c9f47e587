/* The rules of view changes and new views, on signed messages of the reference PBFT: for each a history that breaks
 * it and a similar one that does not. */
#include "../lib/wording.h"
#include "justify_fixture.h"

/* ---- view change ---- */

static void test_view_change_omits_prepared(void **state)
{
    struct fixture *f = *state;
    agree(f, 0, 1, 9);
    send_to(f, 1, tc_make_view_change(&f->make, 3, 1, 0, NULL, 0));
    EXPECT("reports", 3);
}

static void test_view_change_with_certificate(void **state)
{
    struct fixture *f = *state;
    agree(f, 0, 1, 9);
    Pbft__Prepared *prepared = tc_make_prepared(&f->make, 0, 1, digest(f, 9), (uint32_t[]){1, 2}, 2);
    send_to(f, 1, tc_make_view_change(&f->make, 3, 1, 0, &prepared, 1));
    EXPECT_NONE();
}

static void test_view_change_behind_stable_checkpoint(void **state)
{
    struct fixture *f = *state;
    for (uint64_t s = 1; s <= 16; s++)
        agree(f, 0, s, 9);
    send_to(f, 1, tc_make_view_change(&f->make, 3, 1, 16, NULL, 0));
    EXPECT_NONE();
}

static void test_view_change_older_certificate(void **state)
{
    struct fixture *f = *state;
    agree(f, 0, 1, 9);
    Pbft__Prepared *prepared = tc_make_prepared(&f->make, 0, 1, digest(f, 9), (uint32_t[]){1, 2}, 2);
    Wire__Envelope *changes[3];
    for (uint32_t i = 0; i < 3; i++) {
        changes[i] = tc_make_view_change(&f->make, i + 1, 1, 0, &prepared, 1);
        multicast(f, changes[i]);
    }
    Wire__Envelope *order = propose(f, 1, 1, 9);
    multicast(f, tc_make_new_view(&f->make, 1, 1, changes, 3, &order, 1));
    agree(f, 1, 1, 9);
    EXPECT_NONE();
    send_to(f, 2, tc_make_view_change(&f->make, 3, 2, 0, &prepared, 1)); /* of view 0, but it committed in view 1 */
    EXPECT("reports", 3);
}

/* ---- new view ---- */

/* Replicas 1 and 2 prepare the value in view 0. Returns the certificate. */
static Pbft__Prepared *prepare_slot(struct fixture *f, uint64_t sequence, uint8_t fill)
{
    multicast(f, propose(f, 0, sequence, fill));
    multicast(f, prepare(f, 1, 0, sequence, fill));
    multicast(f, prepare(f, 2, 0, sequence, fill));
    return tc_make_prepared(&f->make, 0, sequence, digest(f, fill), (uint32_t[]){1, 2}, 2);
}

/* View changes of 1, 2, 3 to view 1; the one of replica 2 has sequence 1 prepared as `fill`. */
static void make_view_changes(struct fixture *f, Wire__Envelope *changes[3], uint8_t fill)
{
    Pbft__Prepared *prepared = prepare_slot(f, 1, fill);
    for (uint32_t i = 0; i < 3; i++) {
        changes[i] = tc_make_view_change(&f->make, i + 1, 1, 0, &prepared, i == 1 ? 1 : 0);
        multicast(f, changes[i]);
    }
}

static void test_new_view(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *changes[3], *order = propose(f, 1, 1, 9);
    make_view_changes(f, changes, 9);
    multicast(f, tc_make_new_view(&f->make, 1, 1, changes, 3, &order, 1));
    multicast(f, prepare(f, 2, 1, 1, 9));
    multicast(f, propose(f, 1, 2, 7));
    multicast(f, prepare(f, 3, 1, 2, 7));
    EXPECT_NONE();
}

static void test_new_view_without_quorum(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *changes[3], *order = propose(f, 1, 1, 9);
    make_view_changes(f, changes, 9);
    changes[2] = changes[0]; /* the same replica twice */
    deliver_to(f, 2, tc_make_new_view(&f->make, 1, 1, changes, 3, &order, 1), false);
    send_to(f, 3, prepare(f, 2, 1, 1, 9));
    EXPECT("enter", 2);
    assert_wording(f->text);
}

static void test_new_view_wrong_order(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *changes[3], *order = propose(f, 1, 1, 8);
    make_view_changes(f, changes, 9);
    send_to(f, 2, tc_make_new_view(&f->make, 1, 1, changes, 3, &order, 1));
    EXPECT("adopts", 1);
    assert_wording(f->text);
}

static void test_new_view_missing_order(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *changes[3];
    make_view_changes(f, changes, 9);
    send_to(f, 2, tc_make_new_view(&f->make, 1, 1, changes, 3, NULL, 0));
    EXPECT("fills", 1);
    assert_wording(f->text);
}

/* The view changes report only sequence 2. Replica 2 votes for the null request or for sequence 2, replica 3 for the
 * latter. */
static void test_null_request_fills_a_gap(void **state)
{
    struct fixture *f = *state;
    Pbft__Prepared *prepared = prepare_slot(f, 2, 9);
    Wire__Envelope *changes[3], *orders[] = {propose(f, 1, 1, 0), propose(f, 1, 2, 9)};
    for (uint32_t i = 0; i < 3; i++)
        changes[i] = tc_make_view_change(&f->make, i + 1, 1, 0, &prepared, 1);
    for (uint16_t to = 2; to <= 3; to++)
        deliver_to(f, to, tc_make_new_view(&f->make, 1, 1, changes, 3, orders + 1, 1), false);
    deliver_to(f, 2, tc_make_new_view(&f->make, 1, 1, changes, 3, orders, 2), false);
    multicast(f, prepare(f, 2, 1, 1, 0));
    EXPECT_NONE();
    multicast(f, prepare(f, 3, 1, 2, 9));
    EXPECT("fills", 3);
}

static void test_a_forged_proposal_fills_no_gap(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *changes[3], *order = propose(f, 1, 1, 9);
    make_view_changes(f, changes, 9);
    order->signature.data[0] ^= 1;
    deliver_to(f, 2, tc_make_new_view(&f->make, 1, 1, changes, 3, &order, 1), false);
    deliver_to(f, 2, propose(f, 1, 2, 8), false);
    send_to(f, 3, prepare(f, 2, 1, 2, 8));
    EXPECT("fills", 2);
}

/* Only one view change has the checkpoint of sequence 16, and the others report sequence 1. */
static void test_a_new_view_begins_above_its_highest_checkpoint(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *changes[3];
    make_view_changes(f, changes, 9);
    changes[2] = tc_make_view_change(&f->make, 3, 1, 16, NULL, 0);
    multicast(f, tc_make_new_view(&f->make, 1, 1, changes, 3, NULL, 0));
    EXPECT_NONE();
}

static void test_prepare_in_an_unchecked_new_view(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *changes[3], *order = propose(f, 1, 1, 8);
    make_view_changes(f, changes, 9);
    deliver_to(f, 2, tc_make_new_view(&f->make, 1, 1, changes, 3, &order, 1), false);
    EXPECT_NONE(); /* receiving it is no breach */
    send_to(f, 3, prepare(f, 2, 1, 1, 8));
    EXPECT("adopts", 2);
    assert_wording(f->text);
}

static void test_prepare_when_one_of_two_new_views_holds(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *changes[3], *wrong = propose(f, 1, 1, 8), *right = propose(f, 1, 1, 9);
    make_view_changes(f, changes, 9);
    deliver_to(f, 2, tc_make_new_view(&f->make, 1, 1, changes, 3, &wrong, 1), false);
    deliver_to(f, 2, tc_make_new_view(&f->make, 1, 1, changes, 3, &right, 1), false);
    send_to(f, 3, prepare(f, 2, 1, 1, 9));
    EXPECT_NONE();
    send_to(f, 3, prepare(f, 2, 1, 2, 8)); /* above the new view's slots, but never proposed */
    EXPECT("prepare", 2);
}

static void test_prepare_against_the_new_view(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *changes[3], *order = propose(f, 1, 1, 9);
    make_view_changes(f, changes, 9);
    deliver_to(f, 2, tc_make_new_view(&f->make, 1, 1, changes, 3, &order, 1), false);
    deliver_to(f, 2, propose(f, 1, 1, 8), false);
    send_to(f, 3, prepare(f, 2, 1, 1, 8));
    EXPECT("adopts", 2);
}

static void test_prepare_outside_view(void **state)
{
    struct fixture *f = *state;
    deliver_to(f, 2, propose(f, 1, 1, 8), true);
    send_to(f, 3, prepare(f, 2, 1, 1, 8));
    EXPECT("enter", 2);
}

static void test_one_bad_view_change_among_enough(void **state)
{
    struct fixture *f = *state;
    Wire__Envelope *changes[4], *order = propose(f, 1, 1, 9);
    Pbft__Prepared *bad = tc_make_prepared(&f->make, 0, 1, digest(f, 7), (uint32_t[]){1}, 1);
    make_view_changes(f, changes, 9);
    changes[3] = tc_make_view_change(&f->make, 0, 1, 0, &bad, 1);
    deliver_to(f, 2, tc_make_new_view(&f->make, 1, 1, changes, 4, &order, 1), false);
    send_to(f, 3, prepare(f, 2, 1, 1, 9));
    EXPECT_NONE();
}

/* The store of views follows the replicas through more views than it has slots. */
static void test_many_views(void **state)
{
    struct fixture *f = *state;
    for (uint64_t view = 1; view <= 300; view++) {
        Wire__Envelope *changes[3];
        for (uint32_t i = 0; i < 3; i++) {
            changes[i] = tc_make_view_change(&f->make, i + 1, view, 0, NULL, 0);
            multicast(f, changes[i]);
        }
        multicast(f, tc_make_new_view(&f->make, (uint32_t)(view % 4), view, changes, 3, NULL, 0));
    }
    agree(f, 300, 1, 9);
    EXPECT_NONE();
    deliver_to(f, 2, propose(f, 301, 2, 8), true);
    send_to(f, 3, prepare(f, 2, 301, 2, 8));
    EXPECT("enter", 2);
}

/* ---- leaving a view ---- */

static void test_vote_after_view_change(void **state)
{
    struct fixture *f = *state;
    send_to(f, 3, tc_make_view_change(&f->make, 2, 1, 0, NULL, 0));
    deliver_to(f, 2, propose(f, 0, 1, 9), true);
    send_to(f, 3, prepare(f, 2, 0, 1, 9));
    EXPECT("leaves", 2);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        T(test_view_change_omits_prepared),
        T(test_view_change_with_certificate),
        T(test_view_change_behind_stable_checkpoint),
        T(test_view_change_older_certificate),
        T(test_new_view),
        T(test_new_view_without_quorum),
        T(test_new_view_wrong_order),
        T(test_new_view_missing_order),
        T(test_null_request_fills_a_gap),
        T(test_a_forged_proposal_fills_no_gap),
        T(test_a_new_view_begins_above_its_highest_checkpoint),
        T(test_prepare_in_an_unchecked_new_view),
        T(test_prepare_when_one_of_two_new_views_holds),
        T(test_prepare_against_the_new_view),
        T(test_prepare_outside_view),
        T(test_one_bad_view_change_among_enough),
        T(test_many_views),
        T(test_vote_after_view_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
