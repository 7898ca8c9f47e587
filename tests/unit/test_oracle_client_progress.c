/* A client that starves while others are served, and requests that may rightly go unserved. */
#include "claims_bench.h"

static void send_request(struct chain *c, uint32_t conn, char value)
{
    c->b.conn = conn;
    bench_message(&c->b, TC_CLIENT_FIRST, 0,
                  &(struct toy){.type = TOY_REQUEST, .value = value, .signer = TC_CLIENT_FIRST}, 1);
    c->b.conn = 0;
}

/* A request on connection 2, and its decision. */
static void serve_other(struct chain *c)
{
    const char value = (char)('0' + ++c->height);
    bench_wait(&c->b, STEP);
    send_request(c, 2, value);
    for (uint16_t node = 0; node < 4; node++)
        bench_execute(&c->b, node, 0, c->height, value);
}

static void an_unserved_request_is_judged_by_what_its_client_does(void **state)
{
    static const struct {
        uint32_t conn;
        bool repeats, sends_more, is_attacked;
        int exit_code;
        enum tc_outcome outcome;
    } rows[] = {{4, true, false, false, 1, TC_BROKEN}, {4, false, true, false, 1, TC_BROKEN},
                {2, true, false, false, 1, TC_BROKEN}, /* two clients share a connection */
                {4, false, false, false, 3, TC_OPEN},  /* it waits, or has given up */
                {2, false, false, false, 0, TC_SHOWN}, /* it went on with other requests */
                {4, false, false, true, 0, TC_SHOWN}}; /* the attack may have lost it */
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct chain c;
        chain_init(&c);
        chain_open(&c);
        serve_other(&c);
        send_request(&c, rows[i].conn, '!');
        if (rows[i].is_attacked) {
            chain_attack(&c, true);
            chain_attack(&c, false);
        }
        for (int step = 1; step <= LONG_STEPS; step++) {
            serve_other(&c);
            if (step % 5 == 0 && (rows[i].repeats || rows[i].sends_more))
                send_request(&c, rows[i].conn, (char)(rows[i].repeats ? '!' : '!' + step / 5));
        }
        chain_expect(&c, rows[i].exit_code, "clients", rows[i].outcome);
    }
}

static void a_run_that_ends_between_two_served_requests_is_judged(void **state)
{
    struct chain c;
    chain_init(&c);
    chain_open(&c);
    serve_other(&c);
    send_request(&c, 4, '!');
    for (int step = 1; step <= 28; step++) { /* past the bound, but within its error */
        serve_other(&c);
        send_request(&c, 4, '!');
    }
    assert_int_equal(tc_judge_violations(c.b.judge), 0);
    bench_wait(&c.b, 8 * STEP);
    assert_int_equal(chain_finish(&c), 1);
    assert_int_equal(chain_claim(&c, "clients")->outcome, TC_BROKEN);
    bench_close(&c.b);
}

static void the_end_waits_for_a_request_that_is_passed_over(void **state)
{
    struct chain c;
    chain_init(&c);
    chain_open(&c);
    send_request(&c, 4, '!');
    for (int step = 0; step < 12; step++)
        serve_other(&c);
    assert_true(chain_needs_time(&c, TC_RUN_AFTER, 0));
    c.height++;
    for (uint16_t node = 0; node < 4; node++)
        bench_execute(&c.b, node, 0, c.height, '!');
    assert_false(chain_needs_time(&c, TC_RUN_AFTER, STEP));
    chain_expect(&c, 0, "clients", TC_SHOWN);
}

static void a_repeated_request_is_no_pass_where_it_is_not_seen_what_is_served(void **state)
{
    struct chain c;
    chain_init(&c);
    chain_open(&c);
    for (int step = 0; step < LONG_STEPS; step++) {
        send_request(&c, 2, (char)('0' + step));
        send_request(&c, 4, '!');
        chain_steps(&c, 1, ALL, ALL);
    }
    chain_expect(&c, 3, "clients", TC_OPEN);
}

static void requests_that_no_decision_names_are_not_claimed(void **state)
{
    struct chain c;
    chain_init(&c);
    chain_open(&c);
    for (int step = 0; step < LONG_STEPS; step++) {
        send_request(&c, 2, (char)('0' + step));
        chain_steps(&c, 1, ALL, ALL);
    }
    assert_int_equal(chain_finish(&c), 0);
    assert_null(chain_claim(&c, "clients"));
    bench_close(&c.b);
}

static void under_attack_a_request_is_due_if_a_quorum_of_correct_replicas_has_it(void **state)
{
    enum { DUE, TOO_FEW, HINDERED };
    for (int how = DUE; how <= HINDERED; how++) {
        struct chain c;
        chain_init(&c);
        chain_open(&c);
        tc_nodeset_add(&c.b.faults.liveness, 3);
        if (how == HINDERED)
            tc_nodeset_add(&c.b.faults.hindered, 1);
        chain_attack(&c, true);
        for (int step = 0; step <= LONG_STEPS; step++) {
            serve_other(&c);
            for (uint16_t node = 0; step % 5 == 0 && node < (how == TOO_FEW ? 2 : 3); node++) {
                c.b.conn = 4 + 2 * node;
                bench_message(&c.b, TC_CLIENT_FIRST, node,
                              &(struct toy){.type = TOY_REQUEST, .value = '!', .signer = TC_CLIENT_FIRST}, 1);
            }
        }
        chain_finish(&c);
        assert_int_equal(chain_claim(&c, "clients")->outcome, how == DUE ? TC_BROKEN : TC_SHOWN);
        bench_close(&c.b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_unserved_request_is_judged_by_what_its_client_does),
        cmocka_unit_test(a_run_that_ends_between_two_served_requests_is_judged),
        cmocka_unit_test(the_end_waits_for_a_request_that_is_passed_over),
        cmocka_unit_test(a_repeated_request_is_no_pass_where_it_is_not_seen_what_is_served),
        cmocka_unit_test(requests_that_no_decision_names_are_not_claimed),
        cmocka_unit_test(under_attack_a_request_is_due_if_a_quorum_of_correct_replicas_has_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
