/* O12 in a running cluster without client histories or execution lines: requests, replies and decisions are derived
 * from observed messages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/wording.h"
#include "recovery_bench.h"

static void send_request(struct bench *b, uint64_t timestamp)
{
    struct toy request = {.type = TOY_REQUEST, .sequence = timestamp, .value = 'r', .signer = 128};
    bench_message(b, 128, 0, &request, 1);
}

static void send_reply(struct bench *b, uint16_t replica, uint64_t timestamp, char result)
{
    struct toy reply = {.type = TOY_REPLY, .sequence = timestamp, .value = result, .signer = replica};
    bench_message(b, replica, 128, &reply, 1);
}

/* A cluster that is already running: no client history; with or without execution lines. */
static void open_wire(struct bench *b, bool executions)
{
    bench_open_config(
        b, 4, 1, NAME,
        (struct tc_judge_config){.has_messages = true, .has_executions = executions, .links_complete = true});
}

static void requests_and_replies_are_taken_from_messages(void **state)
{
    struct bench b;
    open_wire(&b, false);
    send_request(&b, 1);
    bench_wait(&b, BOUND - 1000000);
    bench_round(&b, 0, 1, 'a');
    send_reply(&b, 0, 1, 'x');
    send_reply(&b, 1, 1, 'x');
    bench_wait(&b, 10 * (uint64_t)BOUND); /* answered: no request is pending */
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->finding_total, 0);
    assert_int_equal(j->status, TC_HOLDS);
    assert_int_equal(j->result.compared, 1);
    bench_close(&b);
}

static void a_halt_of_a_running_cluster_is_reported(void **state)
{
    struct bench b;
    for (int executions = 0; executions <= 1; executions++) {
        open_wire(&b, executions);
        send_request(&b, 1);
        bench_round(&b, 0, 1, 'a');
        send_reply(&b, 0, 1, 'x');
        send_reply(&b, 0, 1, 'x'); /* the same replica again */
        send_reply(&b, 2, 1, 'y'); /* another result: together these are no answer */
        bench_wait(&b, BOUND + 1000000);
        assert_int_equal(bench_verdict(&b, NAME), TC_VIOLATED);
    }
}

/* A replica that stops printing has not halted: decisions in observed messages count. Without any, the cluster has
 * halted. */
static void a_replica_that_stops_printing_has_not_halted(void **state)
{
    struct bench b;
    for (int partial = 0; partial <= 1; partial++) {
        for (int halted = 0; halted <= 1; halted++) {
            open_wire(&b, true);
            if (partial)
                tc_judge_executions_partial(b.judge);
            send_request(&b, 1);
            bench_wait(&b, BOUND - 1000000);
            if (!halted)
                bench_round(&b, 0, 1, 'a');
            bench_wait(&b, BOUND - 1000000);
            assert_int_equal(bench_finish(&b, NAME)->finding_total, partial && !halted ? 0 : 1);
            bench_close(&b);
        }
    }
}

static void messages_without_requests_are_not_judged(void **state)
{
    struct bench b;
    open_wire(&b, false);
    bench_round(&b, 0, 1, 'a');
    bench_wait(&b, 2 * (uint64_t)BOUND);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_NOT_JUDGED);
    assert_wording(j->result.reason);
    bench_close(&b);
    open_wire(&b, false);
    send_request(&b, 1);
    struct tc_observation spliced = {.kind = TC_OBS_SPLICED, .node = 2, .peer = 3};
    bench_observe(&b, spliced); /* from here on votes may pass unobserved */
    bench_wait(&b, 2 * (uint64_t)BOUND);
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
}

static void quorums_count_as_decisions_without_execution_lines(void **state)
{
    struct bench b;
    struct tc_judge_config config = {.has_messages = true, .has_client_history = true, .links_complete = true};
    bench_open_config(&b, 4, 1, NAME, config);
    bench_request(&b, 128, 1, true);
    bench_wait(&b, BOUND - 1000000);
    bench_round(&b, 0, 1, 'a');
    bench_wait(&b, BOUND - 1000000);
    bench_round(&b, 0, 2, 'b');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->finding_total, 0);
    assert_int_equal(j->result.compared, 2);
    bench_close(&b);
}

/* One replica of four prints its executions and stops printing, while the others continue, or all halt. */
static enum tc_status judge_one_source(bool partial, bool goes_on)
{
    struct bench b;
    struct tc_judge_config config = {.has_messages = true,
                                     .has_executions = true,
                                     .executions_partial = partial,
                                     .has_client_history = true,
                                     .links_complete = true};
    bench_open_config(&b, 4, 1, NAME, config);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 0, 0, 0);
    bench_request(&b, 128, 1, true);
    for (uint64_t sequence = 2; sequence <= 5; sequence++) {
        bench_wait(&b, BOUND - 1000000);
        if (goes_on)
            bench_round(&b, 0, sequence, 'a');
    }
    return bench_verdict(&b, NAME);
}

static void one_replica_that_stops_printing_is_no_halt(void **state)
{
    assert_int_equal(judge_one_source(true, true), TC_HOLDS);
    assert_int_equal(judge_one_source(true, false), TC_VIOLATED);
    /* all replicas print, so votes alone do not count as executions */
    assert_int_equal(judge_one_source(false, true), TC_VIOLATED);
}

static void incomplete_lines_and_messages_are_not_judged(void **state)
{
    struct bench b;
    struct tc_judge_config config = {
        .has_messages = true, .has_executions = true, .executions_partial = true, .has_client_history = true};
    bench_open_config(&b, 4, 1, NAME, config);
    bench_execute_as(&b, 0, 0, 1, 'a', TC_EXEC_EXECUTED, 0, 0, 0);
    bench_request(&b, 128, 1, true);
    bench_wait(&b, 2 * (uint64_t)BOUND);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_NOT_JUDGED);
    assert_string_equal(j->result.reason, "traffic bypasses the proxy");
    bench_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_and_replies_are_taken_from_messages),
        cmocka_unit_test(a_halt_of_a_running_cluster_is_reported),
        cmocka_unit_test(a_replica_that_stops_printing_has_not_halted),
        cmocka_unit_test(messages_without_requests_are_not_judged),
        cmocka_unit_test(quorums_count_as_decisions_without_execution_lines),
        cmocka_unit_test(one_replica_that_stops_printing_is_no_halt),
        cmocka_unit_test(incomplete_lines_and_messages_are_not_judged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
