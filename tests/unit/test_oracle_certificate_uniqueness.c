/* Reports two values with a quorum of valid votes each; not two sets of signers for one value, and not forged
 * votes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "oracle_described.h"

#define NAME "certificate-uniqueness"

static void vote(struct bench *b, enum toy_type type, uint16_t signer, char value, bool forged)
{
    struct toy s = {.type = type, .view = 3, .sequence = 9, .value = value, .signer = signer, .forged = forged};
    bench_message_as(b, signer, signer == 0 ? 1 : 0, &s, 1, true, true, false);
}

static void two_quorums_are_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    for (uint16_t i = 0; i < 3; i++)
        vote(&b, TOY_COMMIT, i, 'a', false);
    for (uint16_t i = 1; i < 4; i++)
        vote(&b, TOY_COMMIT, i, 'b', false);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_int_equal(j->finding_total, 1);
    assert_string_equal(j->findings[0].cause, "two-quorums");
    assert_int_equal(j->findings[0].view, 3);
    assert_int_equal(j->findings[0].sequence, 9);
    assert_wording(j->findings[0].text);
    assert_wording(j->findings[0].because);
    assert_int_equal(j->findings[0].evidence_count, 6);
    bench_close(&b);
}

static void two_quorums_are_expected_with_more_than_f_traitors(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 1);
    bench_traitor(&b, 2);
    for (uint16_t i = 0; i < 3; i++)
        vote(&b, TOY_COMMIT, i, 'a', false);
    for (uint16_t i = 1; i < 4; i++)
        vote(&b, TOY_COMMIT, i, 'b', false);
    assert_int_equal(bench_verdict(&b, NAME), TC_EXPECTED);
}

static void the_proposer_counts_as_preparing(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    for (int side = 0; side < 2; side++) {
        vote(&b, TOY_PROPOSE, 3, side ? 'a' : 'b', false);
        vote(&b, TOY_PREPARE, 1, side ? 'a' : 'b', false);
        vote(&b, TOY_PREPARE, 2, side ? 'a' : 'b', false);
    }
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

static void forged_votes_make_no_quorum(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    for (uint16_t i = 0; i < 3; i++)
        vote(&b, TOY_COMMIT, i, 'a', false);
    vote(&b, TOY_COMMIT, 1, 'b', true);
    vote(&b, TOY_COMMIT, 2, 'b', true);
    vote(&b, TOY_COMMIT, 3, 'b', false);
    assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
    bench_close(&b);
}

static void similar_votes_hold(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    for (uint16_t i = 0; i < 4; i++) /* one value, two sets of signers */
        vote(&b, TOY_COMMIT, i, 'a', false);
    vote(&b, TOY_COMMIT, 3, 'b', false); /* two votes are no quorum */
    vote(&b, TOY_COMMIT, 2, 'b', false);
    for (uint16_t i = 0; i < 3; i++) /* another phase of the same slot */
        vote(&b, TOY_PREPARE, i, 'b', false);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_int_equal(j->result.compared, 2);
    bench_close(&b);
}

/* Replica 3 passes on the votes for the second value, or their signers send them. */
static void quorums_that_cannot_be_verified_do_not_hold(void **state)
{
    for (int is_relayed = 0; is_relayed < 2; is_relayed++) {
        struct bench b;
        open_described(&b, 4, NAME)->verify = verify_without_key;
        for (uint16_t i = 0; i < 6; i++) {
            const struct toy s = {.type = TOY_COMMIT, .sequence = 1, .value = i < 3 ? 'a' : 'b', .signer = i % 3};
            bench_message(&b, is_relayed && i >= 3 ? 3 : s.signer, (s.signer + 1) % 3, &s, 1);
        }
        assert_int_equal(bench_verdict(&b, NAME), is_relayed ? TC_INCONCLUSIVE : TC_VIOLATED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(two_quorums_are_a_breach),
        cmocka_unit_test(two_quorums_are_expected_with_more_than_f_traitors),
        cmocka_unit_test(the_proposer_counts_as_preparing),
        cmocka_unit_test(forged_votes_make_no_quorum),
        cmocka_unit_test(similar_votes_hold),
        cmocka_unit_test(quorums_that_cannot_be_verified_do_not_hold),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
