/* Reports gaps, decreasing sequence numbers and different operations; not after state transfers and restarts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "proxy/base/nodeset.h"

#define NAME "total-order"

static void a_gap_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_execute(&b, 1, 0, 1, 'a');
    bench_execute(&b, 1, 0, 3, 'c');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_string_equal(j->findings[0].cause, "gap");
    assert_int_equal(j->findings[0].view, 0);
    assert_int_equal(j->findings[0].sequence, 3);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 1));
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void a_gap_that_may_be_a_transfer_says_how_to_report_one(void **state)
{
    struct tc_protocol described = toy_protocol;
    described.may_hide_transfers = true;
    struct bench b;
    bench_open_config(&b, 4, 1, NAME, (struct tc_judge_config){.protocol = &described, .has_executions = true});
    bench_execute(&b, 1, 0, 1, 'a');
    bench_execute(&b, 1, 0, 3, 'c');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void a_step_back_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_execute(&b, 1, 0, 1, 'a');
    bench_execute(&b, 1, 0, 2, 'b');
    bench_execute(&b, 1, 0, 2, 'b');
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

static void a_log_on_a_full_disk_may_have_gaps_but_not_go_back(void **state)
{
    struct bench b;
    struct tc_observation faults = {.kind = TC_OBS_FAULTS, .node = TC_NODE_NONE};
    tc_nodeset_add(&faults.faults.disk_failed, 1);
    bench_open(&b, 4, 1, NAME);
    bench_execute(&b, 1, 0, 1, 'a');
    bench_observe(&b, faults);
    bench_execute(&b, 1, 0, 3, 'c');
    bench_execute(&b, 1, 0, 2, 'b');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->finding_total, 1);
    assert_string_equal(j->findings[0].cause, "went-back");
    assert_int_equal(j->findings[0].view, 0);
    assert_int_equal(j->findings[0].sequence, 2);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 1));
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void each_exit_of_an_external_replica_explains_one_gap(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_execute(&b, 1, 0, 1, 'a');
    bench_observe(&b, (struct tc_observation){.kind = TC_OBS_NODE_EXIT, .node = 1, .exit.asked = true});
    bench_execute(&b, 1, 0, 2, 'b'); /* the old process's last line is read late */
    bench_execute(&b, 1, 0, 4, 'd');
    bench_execute(&b, 1, 0, 6, 'f');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->finding_total, 1);
    assert_int_equal(j->findings[0].sequence, 6);
    bench_close(&b);
}

static void different_operations_are_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 7, 'r');
    bench_execute_as(&b, 1, 0, 1, 'a', TC_EXEC_EXECUTED, 129, 7, 'r');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_string_equal(j->findings[0].cause, "operations-differ");
    assert_int_equal(j->findings[0].view, 0);
    assert_int_equal(j->findings[0].sequence, 1);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 0));
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 1));
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void transfers_and_restarts_may_leave_gaps(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_execute(&b, 1, 0, 1, 'a');
    bench_execute_as(&b, 1, 0, 128, 0, TC_EXEC_TRANSFERRED, 0, 0, 0);
    bench_execute(&b, 1, 0, 129, 'x');
    struct tc_observation up = {.kind = TC_OBS_NODE_UP, .node = 1, .incarnation = 2};
    bench_observe(&b, up);
    struct tc_observation again = {.kind = TC_OBS_EXECUTED, .node = 1, .incarnation = 2};
    again.executed.sequence = 64; /* from its last snapshot */
    again.executed.value = toy_value('s');
    again.executed.origin = TC_EXEC_REPLAYED;
    bench_observe(&b, again);
    again.executed.sequence = 65;
    again.executed.origin = TC_EXEC_EXECUTED;
    bench_observe(&b, again);
    bench_execute_as(&b, 2, 0, 9, 'q', TC_EXEC_TENTATIVE, 0, 0, 0);
    bench_execute(&b, 2, 0, 1, 'a');
    bench_execute(&b, 2, 0, 2, 'b');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_int_equal(j->result.compared, 1);
    bench_close(&b);
}

/* Heights fetched during catch-up, reported by RPC after later ones were printed. */
static void late_reports_do_not_change_the_last_height(void **state)
{
    for (uint64_t next = 24; next <= 25; next++) {
        struct bench b;
        bench_open(&b, 4, 1, NAME);
        bench_execute(&b, 1, 0, 23, 'a');
        bench_execute(&b, 2, 0, 23, 'a');
        for (uint64_t late = 13; late < 23; late++)
            bench_execute_as(&b, 1, 0, late, 'a', TC_EXEC_REPLAYED, 0, 0, 0);
        bench_execute(&b, 1, 0, next, 'a');
        assert_int_equal(bench_verdict(&b, NAME), next == 24 ? TC_HOLDS : TC_VIOLATED);
    }
}

static void execute_restarted(struct bench *b, uint64_t sequence, enum tc_execution_origin origin)
{
    struct tc_observation line = {.kind = TC_OBS_EXECUTED, .node = 1, .incarnation = 2};
    line.executed.sequence = sequence;
    line.executed.value = toy_value('a');
    line.executed.origin = origin;
    bench_observe(b, line);
}

/* A node fetches 2 and 3, prints 4, and is restarted before RPC has reported the fetched heights. If it had printed
 * them, the same lines are a replay of its journal, after which 4 is missing. */
static void late_reports_after_a_restart_leave_no_gap(void **state)
{
    for (int has_printed = 0; has_printed <= 1; has_printed++) {
        struct bench b;
        bench_open(&b, 4, 1, NAME);
        bench_execute(&b, 2, 0, 1, 'a');
        for (uint64_t sequence = 1; sequence <= (has_printed ? 3u : 1u); sequence++)
            bench_execute(&b, 1, 0, sequence, 'a');
        bench_execute_as(&b, 1, 0, 4, 'a', TC_EXEC_TRANSFERRED, 0, 0, 0);
        bench_observe(&b, (struct tc_observation){.kind = TC_OBS_NODE_UP, .node = 1, .incarnation = 2});
        execute_restarted(&b, 2, TC_EXEC_REPLAYED);
        execute_restarted(&b, 3, TC_EXEC_REPLAYED);
        execute_restarted(&b, 5, TC_EXEC_EXECUTED);
        assert_int_equal(bench_verdict(&b, NAME), has_printed ? TC_VIOLATED : TC_HOLDS);
    }
}

static void executions_of_a_traitor_are_not_judged(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 1);
    bench_execute(&b, 1, 0, 1, 'a');
    bench_execute(&b, 1, 0, 9, 'a');
    assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
    bench_close(&b);
}

static void after_a_fork_the_order_is_not_judged(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    for (uint16_t node = 0; node < 2; node++) {
        bench_execute(&b, node, 0, 1, 'a');
        bench_execute(&b, node, 0, 2, node == 0 ? 'a' : 'b');
        bench_execute(&b, node, 0, 3, 'c');
    }
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_NOT_JUDGED);
    assert_int_equal(j->result.compared, 1);
    assert_wording(j->result.reason);
    bench_close(&b);
    bench_open(&b, 4, 1, NAME); /* a fork does not hide a gap */
    bench_execute(&b, 0, 0, 1, 'a');
    bench_execute(&b, 1, 0, 1, 'b');
    bench_execute(&b, 1, 0, 3, 'c');
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

/* The replicas execute 1, 4 and 7; those from `omitter` on leave out 4. */
static void execute_sparse(struct bench *b, uint16_t omitter, bool is_proposed, bool reports_samples)
{
    static struct tc_protocol sparse;
    sparse = toy_protocol;
    sparse.has_gaps = sparse.may_hide_transfers = true;
    sparse.reports_samples = reports_samples;
    bench_open_config(b, 4, 1, NAME,
                      (struct tc_judge_config){.protocol = &sparse, .has_executions = true, .expect = TC_HOLDS});
    for (uint64_t sequence = 1; sequence <= 7; sequence += 3) {
        if (is_proposed)
            bench_round(b, 0, sequence, 'a');
        for (uint16_t node = 0; node < 3; node++)
            if (node < omitter || sequence != 4)
                bench_execute(b, node, 0, sequence, 'a');
    }
}

static const struct tc_judgement *judge_sparse(struct bench *b, uint16_t omitter, bool is_proposed)
{
    execute_sparse(b, omitter, is_proposed, false);
    return bench_finish(b, NAME);
}

static void a_later_traitor_hides_no_omission(void **state)
{
    struct bench b;
    execute_sparse(&b, 1, true, false);
    bench_traitor(&b, 1);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 2));
    bench_close(&b);
}

static void gaps_by_design_are_the_same_for_all(void **state)
{
    struct bench b;
    assert_int_equal(judge_sparse(&b, 3, true)->status, TC_HOLDS);
    bench_close(&b);
    const struct tc_judgement *j = judge_sparse(&b, 2, true);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_int_equal(j->finding_total, 1);
    assert_string_equal(j->findings[0].cause, "omission");
    assert_non_null(strstr(j->findings[0].because, "sparse = \"samples\""));
    assert_int_equal(j->findings[0].sequence, 7);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 2));
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void replicas_may_report_different_samples(void **state)
{
    struct bench b;
    assert_int_equal(judge_sparse(&b, 2, false)->status, TC_HOLDS);
    bench_close(&b);
    assert_int_equal(judge_sparse(&b, 1, true)->status, TC_INCONCLUSIVE);
    bench_close(&b);
    for (uint16_t omitter = 1; omitter <= 2; omitter++) {
        execute_sparse(&b, omitter, true, true);
        assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
    }
}

static void absent_values_are_neither_equal_nor_different(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    for (uint16_t node = 0; node < 3; node++)
        bench_execute(&b, node, 0, 1, node == 2 ? 'a' : 0);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->result.compared, 0);
    assert_wording(j->result.reason);
    bench_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_gap_is_a_breach),
        cmocka_unit_test(a_gap_that_may_be_a_transfer_says_how_to_report_one),
        cmocka_unit_test(a_step_back_is_a_breach),
        cmocka_unit_test(a_log_on_a_full_disk_may_have_gaps_but_not_go_back),
        cmocka_unit_test(each_exit_of_an_external_replica_explains_one_gap),
        cmocka_unit_test(different_operations_are_a_breach),
        cmocka_unit_test(transfers_and_restarts_may_leave_gaps),
        cmocka_unit_test(late_reports_do_not_change_the_last_height),
        cmocka_unit_test(late_reports_after_a_restart_leave_no_gap),
        cmocka_unit_test(executions_of_a_traitor_are_not_judged),
        cmocka_unit_test(after_a_fork_the_order_is_not_judged),
        cmocka_unit_test(gaps_by_design_are_the_same_for_all),
        cmocka_unit_test(a_later_traitor_hides_no_omission),
        cmocka_unit_test(replicas_may_report_different_samples),
        cmocka_unit_test(absent_values_are_neither_equal_nor_different),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
