/* On a fork the replicas that their own signatures convict are blamed; without a fork none is. Blaming a correct
 * replica is a violation. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "proxy/base/nodeset.h"

#define NAME "accountability"

static void open_all(struct bench *b)
{
    bench_open(b, 3, 0, NULL);
}

/* Replica 0 sends value a to replica 1 and value b to replica 2, and both decide. */
static void fork_log(struct bench *b)
{
    for (uint16_t to = 1; to <= 2; to++) {
        struct toy s = {.type = TOY_PROPOSE, .view = 0, .sequence = 7, .value = (char)('a' + to), .signer = 0};
        bench_message_as(b, 0, to, &s, 1, false, true, true);
        s.type = TOY_COMMIT;
        bench_message_as(b, 0, to, &s, 1, false, true, true);
        s.signer = to;
        bench_message(b, to, (uint16_t)(3 - to), &s, 1);
        bench_execute(b, to, 0, 7, (char)('a' + to));
    }
}

static void the_traitor_is_blamed(void **state)
{
    struct bench b;
    open_all(&b);
    bench_traitor(&b, 0);
    fork_log(&b);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_CAUGHT);
    assert_int_equal(j->finding_total, 1);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 0));
    assert_int_equal(tc_nodeset_count(&j->findings[0].suspects), 1);
    assert_string_equal(j->findings[0].cause, "two-values");
    assert_int_equal(j->findings[0].view, 0);
    assert_int_equal(j->findings[0].sequence, 7);
    assert_wording(j->findings[0].text);
    assert_wording(j->findings[0].because);
    assert_int_equal(j->findings[0].evidence_count, 2);
    assert_wording(j->result.reason);
    struct tc_verdict_summary summary;
    tc_judge_summary(b.judge, 0, &summary);
    assert_int_equal(summary.status, TC_EXPECTED);
    assert_wording(summary.sentence);
    bench_close(&b);
}

static void blaming_a_correct_replica_is_a_violation(void **state)
{
    struct bench b;
    open_all(&b);
    fork_log(&b);
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

static void no_replica_is_blamed_without_a_fork(void **state)
{
    struct bench b;
    open_all(&b);
    bench_traitor(&b, 0);
    for (char value = 'a'; value <= 'b'; value++) {
        const struct toy s = {.type = TOY_PROPOSE, .view = 0, .sequence = 7, .value = value, .signer = 0};
        bench_message_as(&b, 0, 1, &s, 1, false, true, true);
    }
    bench_execute(&b, 1, 0, 7, 'a');
    bench_execute(&b, 2, 0, 7, 'a');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_int_equal(j->finding_total, 0);
    assert_wording(j->result.reason);
    bench_close(&b);
}

static void insufficient_proof_is_stated(void **state)
{
    struct bench b;
    open_all(&b);
    bench_traitor(&b, 0);
    bench_execute(&b, 1, 0, 7, 'a');
    bench_execute(&b, 2, 0, 7, 'b');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_INCONCLUSIVE);
    assert_wording(j->result.reason);
    bench_close(&b);
}

/* A fork across views: the replica committed a value in the first view and omitted it from its view change. */
static void omitting_a_committed_value_is_blamed(void **state)
{
    struct bench b;
    open_all(&b);
    bench_traitor(&b, 0);
    const struct toy commit = {.type = TOY_COMMIT, .view = 0, .sequence = 7, .value = 'a', .signer = 0};
    const struct toy forged = {.type = TOY_VIEW_CHANGE, .view = 1, .signer = 2, .forged = true};
    const struct toy change = {.type = TOY_VIEW_CHANGE, .view = 1, .signer = 0};
    const struct toy honest = {.type = TOY_COMMIT, .view = 0, .sequence = 7, .value = 'a', .signer = 2};
    bench_message_as(&b, 0, 1, &commit, 1, false, true, true);
    bench_message(&b, 2, 1, &honest, 1);
    bench_execute(&b, 1, 0, 7, 'a');
    bench_message_as(&b, 0, 2, &change, 1, false, true, true);
    bench_message_as(&b, 2, 1, &forged, 1, false, true, true); /* forged, so it convicts no replica */
    bench_execute(&b, 2, 1, 7, 'b');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_CAUGHT);
    assert_wording(j->result.reason);
    bench_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_traitor_is_blamed),
        cmocka_unit_test(blaming_a_correct_replica_is_a_violation),
        cmocka_unit_test(no_replica_is_blamed_without_a_fork),
        cmocka_unit_test(insufficient_proof_is_stated),
        cmocka_unit_test(omitting_a_committed_value_is_blamed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
