/* Reports two different values at one sequence number; not different views, tentative executions, traitors or
 * repeated lines. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "oracle_described.h"
#include "oracles/facts/oracles.h"
#include "proxy/base/nodeset.h"

#define NAME "agreement"

static void vote(struct bench *b, enum toy_type type, uint16_t signer, uint16_t to, char value)
{
    struct toy s = {.type = type, .view = 0, .sequence = 41, .value = value, .signer = signer};
    bench_message(b, signer, to, &s, 1);
}

static void a_fork_is_reported_with_reason_and_votes(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 0);
    vote(&b, TOY_PROPOSE, 0, 1, 'a');
    vote(&b, TOY_PROPOSE, 0, 3, 'b');
    vote(&b, TOY_PREPARE, 1, 3, 'a');
    vote(&b, TOY_PREPARE, 2, 3, 'a');
    vote(&b, TOY_PREPARE, 3, 1, 'b');
    vote(&b, TOY_COMMIT, 0, 3, 'b');
    vote(&b, TOY_COMMIT, 3, 1, 'b');
    bench_execute(&b, 1, 0, 41, 'a');
    bench_execute(&b, 3, 0, 41, 'b');
    bench_execute(&b, 2, 0, 41, 'b'); /* one finding a sequence number */
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_int_equal(j->finding_count, 1);
    const struct tc_finding *f = &j->findings[0];
    assert_string_equal(f->cause, "fork");
    assert_int_equal(f->view, 0);
    assert_true(tc_nodeset_has(&f->suspects, 1));
    assert_true(tc_nodeset_has(&f->suspects, 3));
    assert_wording(f->text);
    assert_wording(f->because);
    assert_true(f->evidence_count >= 6);
    assert_int_equal(f->evidence[0].frame.len, 0); /* the two execution lines come first */
    assert_true(f->evidence[2].frame.len > 0);
    assert_true(f->evidence[2].signature_valid);
    assert_true(f->has_sequence && f->sequence == 41);
    bench_close(&b);
}

static void replicas_that_signed_both_values_are_named(void **state)
{
    struct bench b;
    bench_open(&b, 3, 0, NAME);
    b.cluster.quorum = 2;
    bench_traitor(&b, 0);
    for (int side = 0; side < 2; side++) {
        char value = side ? 'b' : 'a';
        uint16_t backup = side ? 2 : 1;
        vote(&b, TOY_PROPOSE, 0, backup, value);
        vote(&b, TOY_PREPARE, backup, 0, value);
        vote(&b, TOY_COMMIT, 0, backup, value);
        vote(&b, TOY_COMMIT, backup, 0, value);
        bench_execute(&b, backup, 0, 41, value);
    }
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_EXPECTED); /* one traitor where none is tolerated */
    assert_wording(j->findings[0].because);
    bench_close(&b);
}

static void a_collector_counts_its_own_vote(void **state)
{
    struct bench b;
    bench_open(&b, 3, 0, NAME);
    b.cluster.quorum = 2;
    for (uint16_t backup = 1; backup <= 2; backup++) {
        const char value = backup == 1 ? 'a' : 'b';
        vote(&b, TOY_PROPOSE, 0, backup, value);
        vote(&b, TOY_PREPARE, backup, 0, value);
        vote(&b, TOY_COMMIT, backup, 0, value);
        bench_execute(&b, backup, 0, 41, value);
    }
    assert_wording(bench_finish(&b, NAME)->findings[0].because);
    bench_close(&b);
}

static void evidence_shows_what_was_delivered(void **state)
{
    struct bench b;
    bench_open(&b, 3, 0, NAME);
    b.cluster.quorum = 2;
    bench_traitor(&b, 0);
    struct toy s = {.type = TOY_PROPOSE, .sequence = 41, .value = 'a', .signer = 0};
    bench_message_as(&b, 0, 2, &s, 1, true, false, false); /* sent to replica 2 first, and replaced on the way */
    s.value = 'b';
    bench_message_as(&b, 0, 2, &s, 1, false, true, true);
    s.value = 'a';
    bench_message(&b, 0, 1, &s, 1);
    bench_execute(&b, 1, 0, 41, 'a');
    bench_execute(&b, 2, 0, 41, 'b');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    const struct tc_finding *f = &j->findings[0];
    assert_int_equal(f->evidence_count, 4);
    assert_int_equal(f->evidence[2].to, 1); /* 'a' as delivered to replica 1, not as sent to replica 2 */
    assert_non_null(strstr(f->evidence[2].text, "6161…61"));
    assert_int_equal(f->evidence[3].to, 2);
    assert_non_null(strstr(f->evidence[3].text, "6262…62"));
    bench_close(&b);
}

static void different_views_and_repeated_lines_hold(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_execute(&b, 0, 0, 1, 'a');
    bench_execute(&b, 1, 2, 1, 'a'); /* values are compared, not views */
    bench_execute_as(&b, 1, 0, 1, 'a', TC_EXEC_REPLAYED, 0, 0, 0);
    bench_execute_as(&b, 2, 0, 1, 'b', TC_EXEC_TENTATIVE, 0, 0, 0); /* a tentative execution is not compared */
    bench_execute_as(&b, 2, 0, 1, 0, TC_EXEC_TRANSFERRED, 0, 0, 0); /* without a value */
    bench_execute(&b, 0, 0, 2, '-');
    bench_execute(&b, 1, 0, 2, '-'); /* the null request is a value */
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_int_equal(j->result.compared, 2);
    assert_wording(j->result.reason);
    bench_close(&b);
}

/* A replica executes a different batch long after the others. If the others' values are no longer stored, the verdict
 * says so. */
static void a_late_fork_is_found(void **state)
{
    for (uint64_t last = 20000; last <= TC_SEQUENCES_COMPARED + 20000; last += TC_SEQUENCES_COMPARED) {
        struct bench b;
        bench_open(&b, 4, 1, NAME);
        for (uint64_t sequence = 1; sequence <= last; sequence++) {
            bench_execute(&b, 0, 0, sequence, 'a');
            bench_execute(&b, 1, 0, sequence, 'a');
        }
        bench_execute(&b, 3, 0, 100, 'b');
        const struct tc_judgement *j = bench_finish(&b, NAME);
        assert_int_equal(j->status, last == 20000 ? TC_VIOLATED : TC_HOLDS);
        if (last != 20000)
            assert_wording(j->result.reason);
        bench_close(&b);
    }
}

static void executions_of_traitors_are_not_compared(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 3);
    bench_execute(&b, 3, 0, 1, 'z');
    bench_execute(&b, 0, 0, 1, 'a');
    bench_execute(&b, 1, 0, 1, 'a');
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

static void a_replayed_line_that_differs_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_execute(&b, 0, 0, 1, 'a');
    bench_execute_as(&b, 0, 0, 1, 'b', TC_EXEC_REPLAYED, 0, 0, 0); /* after a restart it replays another value */
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

static void not_judged_without_lines(void **state)
{
    struct bench b;
    bench_open_config(&b, 4, 1, NAME, (struct tc_judge_config){.has_messages = true});
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
    bench_open(&b, 4, 1, NAME);
    bench_execute(&b, 0, 0, 1, 'a');
    assert_int_equal(bench_finish(&b, NAME)->status, TC_INCONCLUSIVE); /* there is no other replica to compare with */
    bench_close(&b);
}

/* Replica 3 receives both proposals first; the evidence shows those delivered to the replicas that executed them. */
static void evidence_shows_the_proposals_of_the_executing_replicas(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 0);
    struct toy s = {.type = TOY_PROPOSE, .view = 0, .sequence = 9, .signer = 0};
    for (uint16_t to = 3; to >= 1; to--) {
        if (to != 2) {
            s.value = 'a';
            bench_message_as(&b, 0, to, &s, 1, false, true, true);
        }
        if (to != 1) {
            s.value = 'b';
            bench_message_as(&b, 0, to, &s, 1, false, true, true);
        }
    }
    bench_execute(&b, 1, 0, 9, 'a');
    bench_execute(&b, 2, 0, 9, 'b');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->finding_total, 1);
    const struct tc_finding *f = &j->findings[0];
    assert_int_equal(f->evidence_count, 4);
    assert_int_equal(f->evidence[2].to, 1);
    assert_non_null(strstr(f->evidence[2].text, "6161…61"));
    assert_int_equal(f->evidence[3].to, 2);
    assert_non_null(strstr(f->evidence[3].text, "6262…62"));
    bench_close(&b);
}

static void a_replica_is_not_compared_with_itself(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_execute(&b, 0, 0, 1, 'a');
    bench_execute(&b, 0, 0, 1, 'a');
    assert_int_equal(bench_verdict(&b, NAME), TC_INCONCLUSIVE);
}

static void decisions_without_values_show_nothing(void **state)
{
    struct bench b;
    open_described(&b, 4, NAME);
    for (uint16_t node = 0; node < 4; node++)
        bench_execute(&b, node, 0, 1, node == 3 ? 0 : 'a');
    assert_int_equal(bench_verdict(&b, NAME), TC_INCONCLUSIVE);
}

enum sample { HALVES, HALVES_ONE_DOWN, ONE_APART, HALF_FAR_AHEAD, NEIGHBOURS, HALF_DOWN, ONE_LAGS, LAST_ONES_DIFFER };

static bool is_reported(enum sample sample, uint16_t node, uint64_t sequence)
{
    const bool is_early = sequence < 30;
    switch (sample) {
    case HALVES:
        return is_early || sequence % 2 == node / 2;
    case HALVES_ONE_DOWN:
        return is_early || (node < 3 && sequence % 2 == node / 2);
    case ONE_APART:
        return is_early || sequence % 2 == node / 3;
    case HALF_FAR_AHEAD:
        return is_early || sequence / 45 == node / 2;
    case NEIGHBOURS:
        return (sequence + node) % 4 < 2;
    case HALF_DOWN:
        return is_early || node < 2;
    case ONE_LAGS:
        return is_early == (node == 3);
    default:
        return sequence < 56 || sequence % 2 == node / 2;
    }
}

/* The decisions come replica by replica, newest first. */
static void sparse_decisions_must_overlap(void **state)
{
    for (enum sample sample = HALVES; sample <= LAST_ONES_DIFFER; sample++) {
        struct bench b;
        open_described(&b, 4, NAME)->has_gaps = true;
        for (uint16_t node = 0; node < 4; node++)
            for (uint64_t sequence = 59; sequence > 0; sequence--)
                if (is_reported(sample, node, sequence))
                    bench_execute(&b, node, 0, sequence, 'a');
        const struct tc_judgement *j = bench_finish(&b, NAME);
        assert_int_equal(j->status, sample < NEIGHBOURS ? TC_INCONCLUSIVE : TC_HOLDS);
        assert_wording(j->result.reason);
        bench_close(&b);
    }
}

static void halves_with_different_ranges_show_nothing(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    for (uint16_t node = 0; node < 4; node++)
        bench_execute(&b, node, 0, node < 2 ? 1 : 1001, 'a');
    assert_int_equal(bench_verdict(&b, NAME), TC_INCONCLUSIVE);
    for (int is_ahead = 0; is_ahead < 2; is_ahead++) { /* one replica alone */
        bench_open(&b, 4, 1, NAME);
        for (uint16_t node = 0; node < 4; node++)
            for (uint64_t sequence = 1; sequence <= 10; sequence++)
                bench_execute(&b, node, 0, sequence + ((node == 3) == is_ahead ? 1000 : 0), 'a');
        assert_int_equal(bench_verdict(&b, NAME), is_ahead ? TC_INCONCLUSIVE : TC_HOLDS);
    }
}

static void one_value_for_different_decisions_shows_nothing(void **state)
{
    enum { REQUESTS, RIVALS, EMPTY_BATCHES, EQUAL_PROPOSALS, CHANGES_AT_LAST, TRAITOR_VOTES_TWICE };
    for (int how = REQUESTS; how <= TRAITOR_VOTES_TWICE; how++) {
        struct bench b;
        bench_open(&b, 4, 1, NAME);
        bench_traitor(&b, 0);
        for (uint64_t sequence = 33; sequence <= 41; sequence++) {
            const char own = (char)('A' + sequence), proposed = how == EQUAL_PROPOSALS ? 'a' : own;
            const struct toy request = {.type = TOY_REQUEST, .value = own, .signer = TC_CLIENT_FIRST};
            if (how == REQUESTS || how == EQUAL_PROPOSALS || how == CHANGES_AT_LAST)
                bench_message(&b, TC_CLIENT_FIRST, 1, &request, 1);
            bench_broadcast(&b, (struct toy){.type = TOY_COMMIT, .sequence = sequence, .value = proposed, .signer = 1});
            for (uint16_t node = 1; node < 4; node++)
                bench_execute(&b, node, 0, sequence, how == CHANGES_AT_LAST && sequence == 41 ? 'e' : 'd');
        }
        if (how == RIVALS || how == TRAITOR_VOTES_TWICE)
            vote(&b, TOY_COMMIT, how == RIVALS ? 2 : 0, 3, '!');
        assert_int_equal(bench_verdict(&b, NAME), how <= RIVALS ? TC_INCONCLUSIVE : TC_HOLDS);
    }
}

struct logged {
    size_t shown;      /* bytes of the value 'a'; the others are 0 */
    bool is_shortened; /* as the protocol file says */
};

/* The traitor 0 logs its decision, after so many others have signed `value`. */
static enum tc_status judge_witness(bool is_witness, uint16_t signers, char value, bool is_forged, struct logged logged)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 0);
    tc_judge_set_witnesses(b.judge, &(struct tc_nodeset){{is_witness}});
    b.is_relayed = true;
    for (uint16_t signer = 1; signer <= signers; signer++) {
        const struct toy s = {
            .type = TOY_COMMIT, .sequence = 41, .value = value, .signer = signer, .forged = is_forged && signer == 2};
        bench_message(&b, 1, 0, &s, 1);
    }
    struct tc_observation o = {.kind = TC_OBS_EXECUTED,
                               .executed = {.sequence = 41, .value = toy_value('a'), .origin = TC_EXEC_EXECUTED}};
    memset(o.executed.value.bytes + logged.shown, 0, TC_VALUE_SIZE - logged.shown);
    o.executed.is_shortened = logged.is_shortened;
    bench_observe(&b, o);
    return bench_verdict(&b, NAME);
}

static void a_witness_is_compared_with_the_signed_commits(void **state)
{
    const struct logged whole = {TC_VALUE_SIZE, false};
    assert_int_equal(judge_witness(true, 3, 'a', false, whole), TC_HOLDS);
    assert_int_equal(judge_witness(true, 3, 'b', false, whole), TC_VIOLATED);
    assert_int_equal(judge_witness(true, 3, 'b', true, whole), TC_INCONCLUSIVE);
    assert_int_equal(judge_witness(true, 2, 'a', false, whole), TC_INCONCLUSIVE);
    assert_int_equal(judge_witness(false, 3, 'a', false, whole), TC_INCONCLUSIVE);
    assert_int_equal(judge_witness(true, 3, 'a', false, (struct logged){6, true}), TC_INCONCLUSIVE);
    assert_int_equal(judge_witness(true, 3, 'b', false, (struct logged){6, true}), TC_VIOLATED);
    assert_int_equal(judge_witness(true, 3, 'a', false, (struct logged){6, false}), TC_VIOLATED);
    assert_int_equal(judge_witness(true, 3, 'a', false, (struct logged){0, true}), TC_VIOLATED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_fork_is_reported_with_reason_and_votes),
        cmocka_unit_test(replicas_that_signed_both_values_are_named),
        cmocka_unit_test(a_collector_counts_its_own_vote),
        cmocka_unit_test(evidence_shows_the_proposals_of_the_executing_replicas),
        cmocka_unit_test(evidence_shows_what_was_delivered),
        cmocka_unit_test(different_views_and_repeated_lines_hold),
        cmocka_unit_test(a_late_fork_is_found),
        cmocka_unit_test(executions_of_traitors_are_not_compared),
        cmocka_unit_test(a_replayed_line_that_differs_is_a_breach),
        cmocka_unit_test(not_judged_without_lines),
        cmocka_unit_test(a_replica_is_not_compared_with_itself),
        cmocka_unit_test(decisions_without_values_show_nothing),
        cmocka_unit_test(sparse_decisions_must_overlap),
        cmocka_unit_test(halves_with_different_ranges_show_nothing),
        cmocka_unit_test(one_value_for_different_decisions_shows_nothing),
        cmocka_unit_test(a_witness_is_compared_with_the_signed_commits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
