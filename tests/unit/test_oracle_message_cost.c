/* Reports failure-free decisions that cost more messages than the formula. Retransmissions, other types and later
 * phases do not count. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"

#define NAME "message-cost"

static void decisions_cost_what_the_formula_says(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_phase(&b, TC_RUN_BEFORE);
    for (uint64_t sequence = 1; sequence <= 30; sequence++)
        bench_round(&b, 0, sequence, 'a');
    b.occurrence = 1;
    for (uint64_t sequence = 1; sequence <= 30; sequence++) /* every message is sent again */
        bench_round(&b, 0, sequence, 'a');
    b.occurrence = 0;
    struct toy other = {.type = TOY_CHECKPOINT, .sequence = 30, .value = 'k', .signer = 1};
    for (int i = 0; i < 1000; i++)
        bench_broadcast(&b, other);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_int_equal(j->result.compared, 30);
    assert_wording(j->result.reason);
    bench_close(&b);
}

/* One more round of prepares, each with a different key. */
static void send_extra_prepares(struct bench *b, uint64_t sequence)
{
    struct toy s = {.type = TOY_PREPARE, .sequence = sequence, .value = 'a'};
    for (s.signer = 0; s.signer < 4; s.signer++)
        bench_broadcast(b, s);
}

static void too_many_messages_are_a_breach(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_phase(&b, TC_RUN_BEFORE);
    for (uint64_t sequence = 1; sequence <= 30; sequence++) {
        bench_round(&b, 0, sequence, 'a');
        send_extra_prepares(&b, sequence);
    }
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_VIOLATED);
    assert_string_equal(j->findings[0].cause, "above-formula");
    assert_wording(j->findings[0].text);
    bench_close(&b);
}

static void only_the_failure_free_phase_counts(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_phase(&b, TC_RUN_BEFORE);
    for (uint64_t sequence = 1; sequence <= 30; sequence++)
        bench_round(&b, 0, sequence, 'a');
    bench_phase(&b, TC_RUN_DURING);
    for (uint64_t sequence = 31; sequence <= 60; sequence++) {
        bench_round(&b, 0, sequence, 'a');
        send_extra_prepares(&b, sequence);
    }
    assert_int_equal(bench_verdict(&b, NAME), TC_HOLDS);
    bench_open(&b, 4, 1, NAME);
    for (uint64_t sequence = 1; sequence <= 30; sequence++)
        bench_round(&b, 0, sequence, 'a');
    bench_view(&b, 2, 1, false, 0);
    assert_int_equal(bench_finish(&b, NAME)->status, TC_NOT_JUDGED); /* a failure occurred */
    bench_close(&b);
    bench_open(&b, 4, 1, NAME);
    bench_round(&b, 0, 1, 'a');
    assert_int_equal(bench_finish(&b, NAME)->status, TC_NOT_JUDGED); /* too few decisions */
    bench_close(&b);
}

/* In a chain every block has a new leader: a new view is not a failure, but a view change after a timeout is. */
static void new_leaders_of_a_chain_are_no_failures(void **state)
{
    for (int timeout = 0; timeout < 2; timeout++) {
        struct bench b;
        const struct tc_judge_config config = {
            .protocol = &toy_chain, .has_messages = true, .links_complete = true, .expect = TC_HOLDS};
        bench_open_config(&b, 4, 1, NAME, config);
        bench_phase(&b, TC_RUN_BEFORE);
        for (uint64_t view = 1; view <= 30; view++) {
            const uint16_t leader = (uint16_t)(view % 4);
            bench_view(&b, 0, view, !(timeout && view == 20), 0);
            struct toy s = {.type = TOY_PROPOSE, .view = view, .sequence = view, .value = 'a', .signer = leader};
            bench_broadcast(&b, s);
            for (s.type = TOY_PREPARE; s.type <= TOY_COMMIT; s.type++)
                for (s.signer = 0; s.signer < 4; s.signer++)
                    if (s.signer != leader)
                        bench_message(&b, s.signer, leader, &s, 1);
        }
        const struct tc_judgement *j = bench_finish(&b, NAME);
        assert_int_equal(j->status, timeout ? TC_NOT_JUDGED : TC_HOLDS);
        if (!timeout)
            assert_wording(j->result.reason);
        bench_close(&b);
    }
}

static uint64_t cost_called(const struct tc_protocol *self, uint32_t n, uint64_t *by_row)
{
    const uint64_t cost = toy_chain.cost(&toy_chain, n, by_row);
    if (by_row)
        by_row[TOY_NEW_VIEW] = n - 1;
    return cost + n - 1;
}

/* A view of a chain in which every replica sends its new-view message to the leader, and repeats it `again` times with
 * a higher certificate. `astray`: the last time also to other replicas. */
static void run_view(struct bench *b, uint64_t view, int again, bool astray)
{
    const uint16_t leader = (uint16_t)(view % 4);
    struct toy s = {.type = TOY_NEW_VIEW, .view = view};
    for (int time = 0; time <= again; time++)
        for (s.signer = 0; s.signer < 4; s.signer++)
            for (uint16_t to = 0; to < 4; to++)
                if (to != s.signer && (to == leader || (astray && time == again)))
                    bench_message(b, s.signer, to, &s, 1);
    s = (struct toy){.type = TOY_PROPOSE, .view = view, .sequence = view, .value = 'a', .signer = leader};
    bench_broadcast(b, s);
    for (s.type = TOY_PREPARE; s.type <= TOY_COMMIT; s.type++)
        for (s.signer = 0; s.signer < 4; s.signer++)
            if (s.signer != leader)
                bench_message(b, s.signer, leader, &s, 1);
}

/* In a long view the replicas send their new-view messages again and help lagging ones: these messages are not part of
 * a decision's cost. */
static void repeated_new_views_are_not_counted(void **state)
{
    struct tc_protocol protocol = toy_chain;
    protocol.cost = cost_called;
    for (int again = 0; again < 3; again++) {
        struct bench b;
        const struct tc_judge_config config = {
            .protocol = &protocol, .has_messages = true, .links_complete = true, .expect = TC_HOLDS};
        bench_open_config(&b, 4, 1, NAME, config);
        b.called = true;
        bench_phase(&b, TC_RUN_BEFORE);
        for (uint64_t view = 1; view <= 30; view++)
            run_view(&b, view, again, again > 1);
        const struct tc_judgement *j = bench_finish(&b, NAME);
        assert_int_equal(j->status, TC_HOLDS);
        assert_int_equal(j->result.compared, 30);
        assert_wording(j->result.reason); /* not the first calls */
        bench_close(&b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(decisions_cost_what_the_formula_says),
        cmocka_unit_test(too_many_messages_are_a_breach),
        cmocka_unit_test(only_the_failure_free_phase_counts),
        cmocka_unit_test(new_leaders_of_a_chain_are_no_failures),
        cmocka_unit_test(repeated_new_views_are_not_counted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
