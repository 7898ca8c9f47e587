/* Reports an executed operation that no client signed. A request inside another message counts; nothing is judged
 * if traffic bypasses the proxy. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"
#include "proxy/base/nodeset.h"

#define NAME "client-validity"

static void send_request(struct bench *b, uint16_t from, uint16_t to, uint16_t signer, char value, bool forged)
{
    struct toy s = {.type = TOY_REQUEST, .sequence = 1, .value = value, .signer = signer, .forged = forged};
    bench_message(b, from, to, &s, 1);
}

static void an_operation_without_a_request_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    send_request(&b, 128, 0, 128, 'q', false);
    bench_execute_as(&b, 1, 0, 4, 'a', TC_EXEC_EXECUTED, 128, 9, 'r');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_string_equal(j->findings[0].cause, "unrequested");
    assert_int_equal(j->findings[0].view, 0);
    assert_int_equal(j->findings[0].sequence, 4);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 1));
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void a_forged_request_is_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    send_request(&b, 0, 1, 128, 'r', true); /* invented by the primary */
    bench_execute_as(&b, 1, 0, 4, 'a', TC_EXEC_EXECUTED, 128, 9, 'r');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_string_equal(j->findings[0].cause, "unrequested");
    assert_int_equal(j->findings[0].view, 0);
    assert_int_equal(j->findings[0].sequence, 4);
    assert_true(tc_nodeset_has(&j->findings[0].suspects, 1));
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void requests_seen_elsewhere_hold(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    send_request(&b, 128, 0, 128, 'q', true); /* a request from an honest client's own link needs no verification */
    struct toy proposal[2] = {{.type = TOY_PROPOSE, .sequence = 1, .value = 'a', .signer = 0},
                              {.type = TOY_REQUEST, .value = 'r', .signer = 129}};
    bench_message(&b, 0, 1, proposal, 2); /* first received inside the proposal, and verified there */
    send_request(&b, 0, 2, 129, 't', true);
    send_request(&b, 129, 0, 129, 't', false); /* an invalid copy does not affect the valid one */
    bench_execute_as(&b, 1, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'q');
    bench_execute_as(&b, 1, 0, 2, 'b', TC_EXEC_EXECUTED, 129, 1, 'r');
    bench_execute_as(&b, 1, 0, 3, 'c', TC_EXEC_EXECUTED, 129, 2, 't');
    bench_execute_as(&b, 1, 0, 4, 'd', TC_EXEC_REPLAYED, 129, 3, 'u'); /* from before a restart */
    bench_execute(&b, 1, 0, 5, '-');                                   /* the null request */
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_int_equal(j->result.compared, 3);
    bench_close(&b);
}

static void unobserved_traffic_is_not_judged(void **state)
{
    struct bench b;
    bench_open_config(&b, 4, 1, NAME, (struct tc_judge_config){.has_messages = true, .has_executions = true});
    bench_execute_as(&b, 1, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'q');
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
    bench_open(&b, 4, 1, NAME);
    struct tc_observation spliced = {.kind = TC_OBS_SPLICED, .node = 0, .peer = 2};
    bench_observe(&b, spliced);
    bench_execute_as(&b, 1, 0, 1, 'a', TC_EXEC_EXECUTED, 128, 1, 'q');
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_NOT_JUDGED);
    assert_int_equal(j->result.compared, 0);
    assert_wording(j->result.reason);
    bench_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_operation_without_a_request_is_a_breach),
        cmocka_unit_test(a_forged_request_is_a_breach),
        cmocka_unit_test(requests_seen_elsewhere_hold),
        cmocka_unit_test(unobserved_traffic_is_not_judged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
