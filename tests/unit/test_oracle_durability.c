/* Reports a restart that loses executions, acknowledged operations or a requested view; not replay, state
 * transfer, wiped disks, or bytes from before the restart that are read late. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "oracle_described.h"
#include "proxy/base/nodeset.h"

#define NAME "durability"

static void execute(struct bench *b, uint16_t node, uint64_t sequence, uint32_t incarnation,
                    enum tc_execution_origin origin)
{
    struct tc_observation o = {.kind = TC_OBS_EXECUTED, .node = node, .incarnation = incarnation};
    o.executed.sequence = sequence;
    o.executed.value = toy_value('a');
    o.executed.origin = origin;
    bench_observe(b, o);
}

/* Restarts the node with this incarnation number: the supervisor and the process itself report it. */
static void restart_as(struct bench *b, uint16_t node, uint32_t incarnation)
{
    const struct tc_observation up = {.kind = TC_OBS_NODE_UP, .node = node, .incarnation = incarnation};
    bench_down(b, node);
    bench_observe(b, up);
    bench_observe(b, up);
}

static void restart(struct bench *b, uint16_t node)
{
    restart_as(b, node, 2);
}

static void losing_executions_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    for (uint64_t sequence = 1; sequence <= 9; sequence++)
        execute(&b, 2, sequence, 1, TC_EXEC_EXECUTED);
    restart(&b, 2);
    for (uint64_t sequence = 1; sequence <= 7; sequence++)
        execute(&b, 2, sequence, 2, TC_EXEC_REPLAYED);
    execute(&b, 2, 8, 2, TC_EXEC_EXECUTED);
    execute(&b, 2, 9, 2, TC_EXEC_EXECUTED); /* reported once */
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_int_equal(j->finding_total, 1);
    assert_string_equal(j->findings[0].cause, "forgotten-execution");
    assert_int_equal(j->findings[0].view, 0);
    assert_int_equal(j->findings[0].sequence, 8);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 2));
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void a_decision_may_be_repeated_after_a_loss_of_power(void **state)
{
    static const enum tc_verb causes[] = {TC_POWER_OFF, TC_FAIL_SYNC};
    for (size_t i = 0; i < 2; i++) {
        struct bench b;
        bench_open(&b, 4, 1, NAME);
        execute(&b, 2, 1, 1, TC_EXEC_EXECUTED);
        bench_observe(&b,
                      (struct tc_observation){.kind = TC_OBS_DISK, .node = 2, .text = "wal", .disk.verb = causes[i]});
        restart(&b, 2);
        execute(&b, 2, 1, 2, TC_EXEC_EXECUTED);
        assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
        bench_close(&b);
    }
}

static void a_log_may_begin_with_sequence_0(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    restart_as(&b, 2, 1); /* the first start */
    execute(&b, 2, 0, 1, TC_EXEC_EXECUTED);
    assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
    bench_close(&b);
}

static void a_complete_recovery_holds(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    for (uint64_t sequence = 1; sequence <= 9; sequence++)
        execute(&b, 2, sequence, 1, TC_EXEC_EXECUTED);
    restart(&b, 2);
    execute(&b, 2, 8, 2, TC_EXEC_REPLAYED);
    execute(&b, 2, 9, 2, TC_EXEC_REPLAYED);
    execute(&b, 2, 10, 2, TC_EXEC_EXECUTED);
    restart_as(&b, 2, 3);
    execute(&b, 2, 20, 3, TC_EXEC_TRANSFERRED);
    execute(&b, 2, 21, 3, TC_EXEC_EXECUTED);
    bench_traitor(&b, 3); /* its disk was wiped */
    execute(&b, 3, 1, 1, TC_EXEC_EXECUTED);
    restart(&b, 3);
    execute(&b, 3, 1, 2, TC_EXEC_EXECUTED);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_wording(j->result.reason);
    bench_close(&b);
}

static void described_output_may_repeat_decisions(void **state)
{
    struct tc_protocol described = toy_protocol;
    described.may_repeat_decisions = true;
    struct bench b;
    bench_open_config(&b, 4, 1, NAME, (struct tc_judge_config){.protocol = &described, .has_executions = true});
    execute(&b, 2, 1, 1, TC_EXEC_EXECUTED);
    execute(&b, 2, 2, 1, TC_EXEC_EXECUTED);
    restart(&b, 2);
    execute(&b, 2, 1, 2, TC_EXEC_EXECUTED); /* replayed, fetched or lost: the line does not say */
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

static void acknowledge_request(struct bench *b, uint16_t client, uint64_t timestamp)
{
    bench_request(b, client, timestamp, true);
    bench_request(b, client, timestamp, false);
}

/* Every replica prints executions, otherwise acknowledgements are not judged. */
static void execute_everywhere(struct bench *b, uint64_t sequence, uint64_t timestamp)
{
    for (uint16_t node = 0; node < 4; node++)
        bench_execute_as(b, node, 0, sequence, 'a', TC_EXEC_EXECUTED, 128, timestamp, 'r');
}

static void an_acknowledged_operation_without_execution_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    execute_everywhere(&b, 1, 1);
    acknowledge_request(&b, 128, 1);
    acknowledge_request(&b, 128, 2);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_int_equal(j->finding_total, 1);
    assert_string_equal(j->findings[0].cause, "lost-operation");
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void an_acknowledged_operation_lost_by_all_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    execute_everywhere(&b, 5, 1);
    execute_everywhere(&b, 6, 2);
    acknowledge_request(&b, 128, 2);
    for (uint16_t node = 0; node < 4; node++) {
        restart(&b, node);
        execute(&b, node, 5, 2, TC_EXEC_REPLAYED);
    }
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_string_equal(j->findings[0].cause, "lost-operation");
    assert_int_equal(j->findings[0].sequence, 6);
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void an_operation_kept_by_one_replica_holds(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    execute_everywhere(&b, 5, 1);
    execute_everywhere(&b, 6, 2);
    acknowledge_request(&b, 128, 2);
    for (uint16_t node = 0; node < 4; node++) {
        restart(&b, node);
        if (node != 3) /* it has not printed anything yet */
            execute(&b, node, 5, 2, TC_EXEC_REPLAYED);
    }
    /* an execution that is read after the client's line */
    bench_request(&b, 129, 7, true);
    bench_request(&b, 129, 7, false);
    bench_execute_as(&b, 1, 0, 7, 'b', TC_EXEC_REPLAYED, 129, 7, 'r');
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

static void replicas_without_output_may_have_executed_it(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    execute(&b, 0, 1, 1, TC_EXEC_EXECUTED);
    acknowledge_request(&b, 128, 1);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_int_equal(j->result.compared, 1);
    assert_wording(j->result.reason);
    bench_close(&b);
}

static void send_prepare(struct bench *b, uint64_t view, uint64_t sequence)
{
    const struct toy s = {.type = TOY_PREPARE, .view = view, .sequence = sequence, .value = 'a', .signer = 1};
    bench_message(b, 1, 0, &s, 1);
}

static void send_view_change(struct bench *b, uint64_t view)
{
    const struct toy s = {.type = TOY_VIEW_CHANGE, .view = view, .signer = 1};
    bench_message(b, 1, 0, &s, 1);
}

static void a_vote_below_the_requested_view_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    execute(&b, 1, 3, 1, TC_EXEC_EXECUTED);
    send_prepare(&b, 0, 4);
    send_view_change(&b, 1);
    restart(&b, 1);
    bench_link_up(&b, 1, 0);
    send_prepare(&b, 0, 4); /* sent before the restart */
    send_prepare(&b, 1, 5);
    send_prepare(&b, 0, 3); /* already executed: it helps others */
    assert_int_equal(tc_judge_violations(b.judge), 0);
    send_prepare(&b, 0, 6);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_int_equal(j->finding_total, 1);
    assert_string_equal(j->findings[0].cause, "broken-promise");
    assert_int_equal(j->findings[0].view, 0);
    assert_int_equal(j->findings[0].sequence, 6);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 1));
    assert_wording(j->findings[0].text);
    assert_true(j->findings[0].evidence[0].signature_valid);
    bench_close(&b);
}

static void send_proposal(struct bench *b, uint64_t sequence)
{
    const struct toy s = {.type = TOY_PROPOSE, .view = 0, .sequence = sequence, .value = 'a', .signer = 0};
    bench_message(b, 0, 1, &s, 1);
}

/* A vote from before the crash may have been lost before turncoat received it, and is sent again. A vote for a proposal
 * that arrived only after the restart is a breach. */
static void a_vote_that_was_lost_before_the_crash_is_sent_again(void **state)
{
    struct bench b;
    for (int late = 0; late < 2; late++) {
        bench_open(&b, 4, 1, NAME);
        execute(&b, 1, 3, 1, TC_EXEC_EXECUTED);
        if (!late)
            send_proposal(&b, 6);
        send_view_change(&b, 1);
        restart(&b, 1);
        bench_link_up(&b, 1, 0);
        if (late)
            send_proposal(&b, 6);
        send_prepare(&b, 0, 6);
        assert_int_equal(bench_verdict(&b, NAME), late ? TC_VIOLATED : TC_HOLDS);
    }
}

static void bytes_from_before_the_restart_hold(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    execute(&b, 1, 1, 1, TC_EXEC_EXECUTED);
    send_view_change(&b, 1);
    restart(&b, 1);
    send_prepare(&b, 0, 6); /* read late, from the old connection */
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

/* The view that it asked for may have been a round of an earlier height, unless views were seen to last. */
static void described_rounds_may_restart(void **state)
{
    for (int lasts = 0; lasts < 2; lasts++) {
        struct bench b;
        open_described(&b, 4, NAME);
        execute(&b, 1, 3, 1, TC_EXEC_EXECUTED);
        send_view_change(&b, 1);
        for (uint64_t sequence = 1; lasts && sequence <= 3; sequence++)
            bench_round(&b, 1, sequence, 'x');
        restart(&b, 1);
        bench_link_up(&b, 1, 0);
        send_prepare(&b, 0, 6);
        assert_int_equal(bench_verdict(&b, NAME), lasts ? TC_VIOLATED : TC_HOLDS);
    }
}

static void a_complaint_is_no_promise(void **state)
{
    struct tc_protocol protocol = toy_protocol;
    for (int only_complains = 0; only_complains < 2; only_complains++) {
        struct bench b;
        protocol.only_complains = only_complains;
        bench_open_config(&b, 4, 1, NAME,
                          (struct tc_judge_config){.protocol = &protocol, .has_messages = true, .expect = TC_HOLDS});
        execute(&b, 1, 3, 1, TC_EXEC_EXECUTED);
        send_view_change(&b, 1);
        restart(&b, 1);
        bench_link_up(&b, 1, 0);
        send_prepare(&b, 0, 6);
        assert_int_equal(bench_verdict(&b, NAME) == TC_VIOLATED, !only_complains);
    }
}

static void a_timeout_in_simplex_binds_only_the_later_votes(void **state)
{
    static const uint8_t orders[][3] = {{TC_PHASE_PREPARE, TC_PHASE_COMMIT}, {TC_PHASE_PREVOTE, TC_PHASE_PREPARE}};
    struct tc_protocol protocol = toy_protocol;
    protocol.has_late_votes = true;
    for (int is_later = 0; is_later < 2; is_later++) {
        struct bench b;
        protocol.phase_order = orders[is_later];
        bench_open_config(&b, 4, 1, NAME,
                          (struct tc_judge_config){.protocol = &protocol, .has_messages = true, .expect = TC_HOLDS});
        execute(&b, 1, 3, 1, TC_EXEC_EXECUTED);
        send_view_change(&b, 1);
        restart(&b, 1);
        bench_link_up(&b, 1, 0);
        send_prepare(&b, 0, 6);
        assert_int_equal(bench_verdict(&b, NAME) == TC_VIOLATED, is_later);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(losing_executions_is_a_breach),
        cmocka_unit_test(a_complaint_is_no_promise),
        cmocka_unit_test(a_timeout_in_simplex_binds_only_the_later_votes),
        cmocka_unit_test(a_decision_may_be_repeated_after_a_loss_of_power),
        cmocka_unit_test(a_log_may_begin_with_sequence_0),
        cmocka_unit_test(a_complete_recovery_holds),
        cmocka_unit_test(described_output_may_repeat_decisions),
        cmocka_unit_test(an_acknowledged_operation_without_execution_is_a_breach),
        cmocka_unit_test(an_acknowledged_operation_lost_by_all_is_a_breach),
        cmocka_unit_test(an_operation_kept_by_one_replica_holds),
        cmocka_unit_test(replicas_without_output_may_have_executed_it),
        cmocka_unit_test(a_vote_below_the_requested_view_is_a_breach),
        cmocka_unit_test(a_vote_that_was_lost_before_the_crash_is_sent_again),
        cmocka_unit_test(bytes_from_before_the_restart_hold),
        cmocka_unit_test(described_rounds_may_restart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
