/* Reports a pending request without a decision in time, while at most f replicas are faulty. Healed links, idle
 * times and longer view timers extend the time. These tests use the clients' histories and the replicas' execution
 * lines; test_oracle_bounded_recovery_wire.c uses observed messages, test_oracle_bounded_recovery_pace.c the run's own
 * pace. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/wording.h"
#include "recovery_bench.h"

static void no_decision_in_time_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_request(&b, 128, 1, true);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    bench_request(&b, 128, 1, false);
    bench_request(&b, 128, 2, true);
    bench_wait(&b, BOUND + 1000000);
    bench_view(&b, 1, 1, false, 0);
    bench_wait(&b, BOUND);
    bench_view(&b, 1, 1, false, 0); /* one finding a wait */
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_int_equal(j->finding_total, 1);
    assert_string_equal(j->findings[0].cause, "late-decision");
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

/* The links between replicas 0, 1 and replicas 2, 3 go down, and some come back. These may close again, unused or not.
 */
static void a_halt_names_connections_that_a_cut_has_reset(void **state)
{
    static const struct {
        bool is_cut;
        uint16_t back;
        const char *cause;
        bool closes, is_used;
    } cases[] = {{true, 0, "not-reconnected", false, false},
                 {true, 3, "late-decision", false, false},
                 {false, 0, "late-decision", false, false},
                 {true, 3, "not-reconnected", true, false},
                 {true, 3, "late-decision", true, true}};
    const struct toy vote = {.type = TOY_PREPARE, .sequence = 1, .value = 'a'};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bench b;
        bench_open(&b, 4, 1, NAME);
        bench_message(&b, 0, 1, &vote, 1);
        for (uint16_t link = 0; link < 4; link++) {
            const uint16_t from = link / 2, to = 2 + link % 2;
            bench_observe(&b, (struct tc_observation){
                                  .kind = TC_OBS_LINK_DOWN, .node = from, .peer = to, .is_cut = cases[i].is_cut});
            if (link < cases[i].back)
                bench_link_up(&b, to, from);
            if (cases[i].is_used)
                bench_message(&b, from, to, &vote, 1);
            if (cases[i].closes)
                bench_observe(&b, (struct tc_observation){.kind = TC_OBS_LINK_DOWN, .node = from, .peer = to});
        }
        bench_request(&b, 128, 1, true);
        bench_wait(&b, 2 * (uint64_t)BOUND);
        bench_view(&b, 1, 1, false, 0);
        assert_string_equal(bench_finish(&b, NAME)->findings[0].cause, cases[i].cause);
        bench_close(&b);
    }
}

static void a_decision_in_time_holds(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_request(&b, 128, 1, true);
    bench_wait(&b, BOUND - 1000000);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    bench_execute_as(&b, 3, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    bench_wait(&b, 10 * (uint64_t)BOUND); /* idle: no request is pending */
    bench_request(&b, 128, 2, true);
    bench_wait(&b, 1000);
    bench_execute_as(&b, 0, 0, 2, 'b', TC_EXEC_EXECUTED, 128, 2, 'r');
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

static void healing_restarts_the_time_limit(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_request(&b, 128, 1, true);
    bench_down(&b, 0);
    bench_down(&b, 1); /* two faulty of one allowed: no decision is due */
    bench_wait(&b, 5 * (uint64_t)BOUND);
    bench_up(&b, 0);
    bench_up(&b, 1);
    bench_wait(&b, BOUND - 1000000);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->finding_total, 0);
    assert_int_equal(j->status, TC_HOLDS);
    bench_close(&b);
}

/* The findings if two replicas were down for five bounds, and the next decision then takes this many bounds. */
/* With `fresh`, views begin anew with each sequence number, and so many decisions come between the two waits. */
static uint64_t count_findings_after_stall(bool backs_off, uint64_t bounds, uint64_t fresh)
{
    struct bench b;
    struct tc_protocol protocol = toy_protocol;
    protocol.backs_off = backs_off;
    protocol.views_restart = fresh > 0;
    bench_open_config(
        &b, 4, 1, NAME,
        (struct tc_judge_config){.protocol = &protocol, .has_executions = true, .has_client_history = true});
    bench_request(&b, 128, 1, true);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    bench_request(&b, 128, 1, false);
    bench_wait(&b, 100 * (uint64_t)BOUND); /* idle time is no stall */
    bench_request(&b, 128, 2, true);
    bench_down(&b, 0);
    bench_down(&b, 1);
    bench_wait(&b, 5 * (uint64_t)BOUND);
    bench_up(&b, 0);
    bench_up(&b, 1);
    for (uint64_t i = 0; i < fresh; i++)
        bench_execute_as(&b, 0, 0, 2 + i, 'c', TC_EXEC_EXECUTED, 129, 1 + i, 'r');
    bench_wait(&b, bounds * (uint64_t)BOUND);
    bench_execute_as(&b, 0, 0, 2 + fresh, 'b', TC_EXEC_EXECUTED, 128, 2, 'r');
    const uint64_t count = bench_finish(&b, NAME)->finding_total;
    bench_close(&b);
    return count;
}

static void timers_without_a_limit_get_three_times_the_stall(void **state)
{
    assert_int_equal(count_findings_after_stall(false, 14, 0), 1);
    assert_int_equal(count_findings_after_stall(true, 14, 0), 0);
    assert_int_equal(count_findings_after_stall(true, 20, 0), 1);
    assert_int_equal(count_findings_after_stall(true, 14, 2), 0);
    assert_int_equal(count_findings_after_stall(true, 14, 3), 1);
}

static void a_longer_view_timer_extends_the_time_limit(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_down(&b, 0);
    bench_down(&b, 1);
    bench_request(&b, 128, 1, true);
    bench_view(&b, 2, 3, false, 800000000u); /* the view timer has grown to 0.8 s */
    bench_up(&b, 0);
    bench_up(&b, 1);
    bench_wait(&b, 5 * (uint64_t)BOUND);
    bench_execute_as(&b, 2, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
}

static void no_decision_is_due_for_a_faulty_client(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_request(&b, 128, 1, true);
    bench_request(&b, 129, 1, true);
    b.faults.effective++;
    bench_execute_as(&b, 2, 0, 1, 'a', TC_EXEC_EXECUTED, 129, 1, 'r');
    bench_execute_as(&b, 3, 0, 1, 'a', TC_EXEC_EXECUTED, 129, 1, 'r');
    tc_nodeset_add(&b.faults.signed_for, 128); /* turncoat now signs for this client */
    bench_traitor(&b, 0);
    bench_wait(&b, 5 * (uint64_t)BOUND);
    assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
    bench_close(&b);
}

/* The client's requests were dropped. No decision is due for them until its links are healed, but decisions are due for
 * other clients. */
static const struct tc_judgement *judge_client_cut_off(struct bench *b, uint16_t another, uint64_t healed_ns)
{
    bench_open(b, 4, 1, NAME);
    bench_execute_as(b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 0, 0, 0);
    bench_phase(b, TC_RUN_DURING);
    bench_cut_off(b, 128, true);
    bench_request(b, 128, 1, true);
    if (another)
        bench_request(b, another, 1, true);
    bench_wait(b, 5 * (uint64_t)BOUND);
    bench_cut_off(b, 128, false);
    bench_wait(b, healed_ns);
    bench_view(b, 1, 1, false, 0);
    return bench_finish(b, NAME);
}

static void no_decision_is_due_for_a_client_that_is_cut_off(void **state)
{
    struct bench b;
    const struct tc_judgement *j = judge_client_cut_off(&b, 0, BOUND / 4);
    assert_int_equal(j->finding_total, 0);
    assert_int_equal(j->status, TC_NOT_JUDGED);
    assert_int_equal(j->result.compared, 1);
    assert_wording(j->result.reason);
    bench_close(&b);
    assert_int_equal(judge_client_cut_off(&b, 0, BOUND + 1000000)->status, TC_VIOLATED);
    bench_close(&b);
    assert_int_equal(judge_client_cut_off(&b, 129, 0)->status, TC_VIOLATED);
    bench_close(&b);
}

static void a_decision_is_due_with_one_silent_replica(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_request(&b, 128, 1, true);
    bench_traitor(&b, 0);
    bench_wait(&b, BOUND + 1000000);
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

static void a_halt_with_too_many_faults_is_expected(void **state)
{
    struct bench b;
    bench_open(&b, 3, 0, NAME);
    bench_request(&b, 128, 1, true);
    bench_traitor(&b, 0);
    bench_wait(&b, BOUND);
    bench_phase(&b, TC_RUN_ENDED);
    bench_down(&b, 1); /* the run itself stops the nodes at its end */
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_EXPECTED);
    assert_string_equal(j->findings[0].cause, "standstill");
    assert_false(tc_judge_violations(b.judge));
    bench_close(&b);
}

/* f is a setting; the number of faults that n replicas tolerate may be smaller. */
static void f_is_limited_by_the_number_of_replicas(void **state)
{
    for (uint32_t n = 3; n <= 4; n++) {
        struct bench b;
        bench_open(&b, n, 1, NAME);
        bench_request(&b, 128, 1, true);
        bench_traitor(&b, 0);
        bench_wait(&b, BOUND + 1000000);
        bench_phase(&b, TC_RUN_ENDED);
        assert_int_equal(bench_verdict(&b, NAME), n == 3 ? TC_EXPECTED : TC_VIOLATED);
        bench_open(&b, n, 1, NAME);
        bench_request(&b, 128, 1, true);
        bench_wait(&b, BOUND + 1000000); /* without a faulty replica a decision is due */
        bench_phase(&b, TC_RUN_ENDED);
        assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
    }
}

/* A temporary halt: three replicas, all of which are needed, and one of them is down for a while. */
static enum tc_status judge_temporary_halt(enum tc_status expect)
{
    struct bench b;
    struct tc_judge_config config = {.has_executions = true, .has_client_history = true, .expect = expect};
    bench_open_config(&b, 3, 0, NAME, config);
    bench_request(&b, 128, 1, true);
    bench_down(&b, 0);
    bench_wait(&b, BOUND);
    bench_view(&b, 1, 1, false, 0);
    bench_up(&b, 0);
    bench_wait(&b, 1000);
    bench_execute_as(&b, 1, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    return bench_verdict(&b, NAME);
}

static void a_temporary_halt_is_reported_if_expected(void **state)
{
    assert_int_equal(judge_temporary_halt(TC_EXPECTED), TC_EXPECTED);
    assert_int_equal(judge_temporary_halt(TC_HOLDS), TC_HOLDS);
}

static void executions_of_a_traitor_are_no_decisions(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_traitor(&b, 0);
    bench_request(&b, 128, 1, true);
    bench_wait(&b, BOUND / 2);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    bench_wait(&b, BOUND / 2 + 1000000);
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

static void executions_of_a_faulty_replica_are_no_decisions(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_down(&b, 0); /* in F_l, although turncoat did not sign for it */
    bench_request(&b, 128, 1, true);
    bench_wait(&b, BOUND / 2);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    bench_wait(&b, BOUND / 2 + 1000000);
    assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
}

static void an_executed_request_is_not_pending(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    bench_execute_as(&b, 2, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    bench_request(&b, 128, 1, true); /* the client's line arrives late, and its answer never */
    bench_wait(&b, 2 * (uint64_t)BOUND);
    assert_int_equal(bench_finish(&b, NAME)->finding_total, 0);
    bench_close(&b);
}

static void one_execution_does_not_answer_a_request(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_request(&b, 128, 1, true);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    /* another value: the log forked, and the cluster halted */
    bench_execute_as(&b, 1, 0, 1, 'b', TC_EXEC_EXECUTED, 128, 1, 'r');
    bench_wait(&b, BOUND + 1000000);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_string_equal(j->findings[0].cause, "late-decision");
    bench_close(&b);
}

/* Two replicas execute a request, with these resulting states. */
static enum tc_status judge_states(char left, char right)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_request(&b, 128, 1, true);
    struct tc_operation operation = {.client = 128, .timestamp = 1, .fresh = true};
    for (uint16_t node = 1; node <= 2; node++) {
        struct tc_observation o = {.kind = TC_OBS_EXECUTED, .node = node};
        o.executed.sequence = 1;
        o.executed.value = toy_value('a');
        o.executed.state = toy_value(node == 1 ? left : right);
        o.executed.operations = &operation;
        o.executed.operation_count = 1;
        bench_observe(&b, o);
    }
    bench_wait(&b, BOUND + 1000000);
    return bench_verdict(&b, NAME);
}

static void different_states_do_not_answer_a_request(void **state)
{
    assert_int_equal(judge_states('s', 't'), TC_VIOLATED);
    assert_int_equal(judge_states('s', 's'), TC_HOLDS);
}

/* A client that gives up and sends a new request is still waiting; one that stops sending requests is not. */
static enum tc_status judge_client_that_gives_up(bool asks_anew)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 0, 0, 0);
    for (uint64_t timestamp = 1; timestamp <= 3; timestamp++) {
        if (timestamp == 1 || asks_anew)
            bench_request(&b, 128, timestamp, true);
        bench_wait(&b, BOUND / 2);
        struct tc_observation o = {.kind = TC_OBS_REPLIED, .node = 128};
        o.client.timestamp = timestamp; /* not ok: the client gave up */
        bench_observe(&b, o);
    }
    return bench_verdict(&b, NAME);
}

static void a_client_that_retries_is_still_waiting(void **state)
{
    assert_int_equal(judge_client_that_gives_up(true), TC_VIOLATED);
    assert_int_equal(judge_client_that_gives_up(false), TC_HOLDS);
}

/* For most of the attack more than f replicas are faulty. At its end the cluster decides again, or does not within the
 * judged time. */
static const struct tc_judgement *judge_excess_faults(struct bench *b, uint64_t beyond_ns, bool decides)
{
    bench_open(b, 4, 1, NAME);
    bench_execute_as(b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 0, 0, 0);
    bench_phase(b, TC_RUN_DURING);
    bench_request(b, 128, 1, true);
    bench_down(b, 0);
    bench_down(b, 1);
    bench_wait(b, beyond_ns);
    bench_up(b, 0);
    bench_up(b, 1);
    bench_wait(b, BOUND / 4);
    if (decides)
        bench_execute_as(b, 2, 0, 2, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    bench_phase(b, TC_RUN_ENDED);
    return bench_finish(b, NAME);
}

static void unjudged_time_is_stated(void **state)
{
    struct bench b;
    const struct tc_judgement *j = judge_excess_faults(&b, 5 * (uint64_t)BOUND, true);
    assert_int_equal(j->status, TC_NOT_JUDGED);
    assert_wording(j->result.reason);
    bench_close(&b);
    assert_int_equal(judge_excess_faults(&b, BOUND / 3 - 1000000, false)->status, TC_NOT_JUDGED);
    bench_close(&b);
    j = judge_excess_faults(&b, BOUND / 3 - 1000000, true); /* the whole wait is within the bound, judged or not */
    assert_int_equal(j->status, TC_HOLDS);
    assert_wording(j->result.reason);
    bench_close(&b);
}

/* The faulty replica stops and restarts repeatedly, and is a traitor as well or not. */
static enum tc_status judge_restarts(bool traitor, bool decides)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 0, 0, 0);
    bench_phase(&b, TC_RUN_DURING);
    bench_request(&b, 128, 1, true);
    if (traitor)
        bench_traitor(&b, 3);
    for (uint64_t i = 0; i < 8; i++) {
        bench_down(&b, 3);
        bench_wait(&b, BOUND / 4);
        bench_up(&b, 3);
        if (traitor)
            bench_traitor(&b, 3);
        bench_wait(&b, BOUND / 4);
        if (decides)
            bench_execute_as(&b, 0, 0, 2 + i, 'a', TC_EXEC_EXECUTED, 0, 0, 0);
    }
    if (decides) {
        bench_execute_as(&b, 0, 0, 10, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
        bench_execute_as(&b, 1, 0, 10, 'a', TC_EXEC_EXECUTED, 128, 1, 'r');
    }
    return bench_verdict(&b, NAME);
}

static void restarts_of_a_faulty_replica_do_not_extend_the_time_limit(void **state)
{
    assert_int_equal(judge_restarts(false, false), TC_VIOLATED);
    assert_int_equal(judge_restarts(true, false), TC_VIOLATED);
    assert_int_equal(judge_restarts(false, true), TC_HOLDS);
    assert_int_equal(judge_restarts(true, true), TC_HOLDS);
}

/* The attack's only fault, just after the last decision: what lacks is time. */
static void one_late_fault_is_no_change(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 0, 0, 0);
    bench_request(&b, 128, 1, true);
    bench_wait(&b, BOUND / 8);
    bench_down(&b, 1);
    bench_wait(&b, BOUND - 1000000);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_INCONCLUSIVE);
    assert_int_equal(j->result.compared, 1);
    assert_wording(j->result.reason);
    bench_close(&b);
}

/* A different replica each time: the time restarts for each, so nothing is judged in the end. */
static void changing_faults_are_inconclusive(void **state)
{
    struct bench b;
    for (int decides = 0; decides <= 1; decides++) {
        bench_open(&b, 4, 1, NAME);
        bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 0, 0, 0);
        bench_request(&b, 128, 1, true);
        for (uint16_t i = 0; i < 8; i++) {
            bench_down(&b, i % 4);
            bench_wait(&b, BOUND / 2);
            bench_up(&b, i % 4);
            if (decides)
                bench_execute_as(&b, (i + 1) % 4, 0, 2 + i, 'a', TC_EXEC_EXECUTED, 0, 0, 0);
        }
        if (decides)
            bench_request(&b, 128, 1, false);
        const struct tc_judgement *j = bench_finish(&b, NAME);
        assert_int_equal(j->status, decides ? TC_HOLDS : TC_INCONCLUSIVE);
        assert_int_equal(j->finding_total, 0);
        if (!decides)
            assert_wording(j->result.reason);
        bench_close(&b);
    }
}

/* One decision, then a request that is unanswered when the run ends. */
static const struct tc_judgement *judge_pending_request(struct bench *b, uint64_t waited_ns)
{
    bench_open(b, 4, 1, NAME);
    bench_execute_as(b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 0, 0, 0);
    bench_request(b, 128, 1, true);
    bench_wait(b, waited_ns);
    return bench_finish(b, NAME);
}

static void a_short_run_is_inconclusive(void **state)
{
    struct bench b;
    const struct tc_judgement *j = judge_pending_request(&b, BOUND / 3 + 1000000);
    assert_int_equal(j->status, TC_INCONCLUSIVE);
    assert_int_equal(j->result.compared, 1);
    assert_wording(j->result.reason);
    bench_close(&b);
    assert_int_equal(judge_pending_request(&b, BOUND / 3 - 1000000)->status,
                     TC_HOLDS); /* within the protocol's own bound */
    bench_close(&b);
    bench_open_config(&b, 4, 1, NAME, (struct tc_judge_config){.has_executions = true});
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_decision_in_time_is_a_breach),
        cmocka_unit_test(a_halt_names_connections_that_a_cut_has_reset),
        cmocka_unit_test(a_decision_in_time_holds),
        cmocka_unit_test(healing_restarts_the_time_limit),
        cmocka_unit_test(timers_without_a_limit_get_three_times_the_stall),
        cmocka_unit_test(a_longer_view_timer_extends_the_time_limit),
        cmocka_unit_test(no_decision_is_due_for_a_faulty_client),
        cmocka_unit_test(no_decision_is_due_for_a_client_that_is_cut_off),
        cmocka_unit_test(a_decision_is_due_with_one_silent_replica),
        cmocka_unit_test(f_is_limited_by_the_number_of_replicas),
        cmocka_unit_test(a_halt_with_too_many_faults_is_expected),
        cmocka_unit_test(a_temporary_halt_is_reported_if_expected),
        cmocka_unit_test(executions_of_a_traitor_are_no_decisions),
        cmocka_unit_test(executions_of_a_faulty_replica_are_no_decisions),
        cmocka_unit_test(an_executed_request_is_not_pending),
        cmocka_unit_test(one_execution_does_not_answer_a_request),
        cmocka_unit_test(different_states_do_not_answer_a_request),
        cmocka_unit_test(a_client_that_retries_is_still_waiting),
        cmocka_unit_test(unjudged_time_is_stated),
        cmocka_unit_test(restarts_of_a_faulty_replica_do_not_extend_the_time_limit),
        cmocka_unit_test(one_late_fault_is_no_change),
        cmocka_unit_test(changing_faults_are_inconclusive),
        cmocka_unit_test(a_short_run_is_inconclusive),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
