/* Abstract states: what makes a new one and what does not. The message types and oracles that a run reached. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "oracles/metrics/coverage.h"

static struct tc_coverage coverage;

static void send_as(uint16_t node, enum toy_type type, uint64_t view, uint64_t sequence, bool touched)
{
    struct tc_statement s = {.kind = toy_protocol.rows[type].kind,
                             .phase = toy_protocol.rows[type].phase,
                             .type = (uint8_t)type,
                             .signer = node,
                             .view = view,
                             .sequence = sequence,
                             .has_view = true,
                             .has_sequence = true};
    const struct tc_message m = {.from = node, .touched = touched, .statements = &s, .statement_count = 1};
    tc_coverage_observe(&coverage, &(struct tc_observation){.node = node, .message = {&m, true, true}});
}

static void observe(enum tc_observation_kind kind, uint16_t node)
{
    tc_coverage_observe(&coverage, &(struct tc_observation){.kind = kind, .node = node});
}

/* The first `count` replicas from the leader on decide. */
static void decide(uint64_t view, uint64_t sequence, uint16_t leader, uint16_t count)
{
    send_as(leader, TOY_PROPOSE, view, sequence, false);
    for (int step = 0; step < 3; step++)
        for (uint16_t i = 0; i < count; i++) {
            const uint16_t node = (leader + i) % 4;
            if (step < 2)
                send_as(node, step ? TOY_COMMIT : TOY_PREPARE, view, sequence, false);
            else
                tc_coverage_observe(
                    &coverage,
                    &(struct tc_observation){.kind = TC_OBS_EXECUTED, .node = node, .executed.sequence = sequence});
        }
}

/* How many states were added since the last call. */
static uint32_t count_new(void)
{
    static uint32_t known;
    const uint32_t count = coverage.reach.state_count - known;
    known = coverage.reach.state_count;
    return count;
}

static void a_steady_cluster_has_few_states_and_faults_add_some(void **state)
{
    uint64_t sequence = 1;
    tc_coverage_init(&coverage, &toy_protocol, 4);
    while (sequence < 3)
        decide(0, sequence++, 0, 4);
    assert_in_range(count_new(), 10, 40);
    while (sequence < 100)
        decide(0, sequence++, 0, 4);
    send_as(1, TOY_VIEW_CHANGE, 9, 0, true);
    assert_int_equal(count_new(), 0);
    while (sequence < 105)
        decide(0, sequence++, 0, 3);
    assert_true(count_new() > 0);
    while (sequence < 200) /* how far it lags no longer matters */
        decide(0, sequence++, 0, 3);
    assert_int_equal(count_new(), 0);
    observe(TC_OBS_NODE_EXIT, 3);
    assert_int_equal(count_new(), 1);
    observe(TC_OBS_NODE_UP, 3);
    assert_int_equal(count_new(), 1);
    send_as(1, TOY_VIEW_CHANGE, 1, 0, false);
    assert_int_equal(count_new(), 2); /* a position and a type */
}

static void replicas_have_no_names_but_the_leader_is_special(void **state)
{
    struct tc_reach reach[3];
    static const uint16_t leaders[] = {0, 2, 0}, downs[] = {1, 3, 0};
    for (size_t i = 0; i < 3; i++) {
        tc_coverage_init(&coverage, &toy_protocol, 4);
        decide(0, 1, leaders[i], 4);
        observe(TC_OBS_NODE_EXIT, downs[i]);
        reach[i] = coverage.reach;
    }
    assert_memory_equal(reach[0].states, reach[1].states, sizeof reach[0].states);
    assert_memory_not_equal(reach[0].states, reach[2].states, sizeof reach[0].states);
}

static void print_line(uint16_t node, const char *text)
{
    tc_coverage_line(&coverage, node, (struct tc_slice){(const uint8_t *)text, strlen(text)});
}

static void lines_differ_by_their_words_alone(void **state)
{
    char line[32];
    tc_coverage_init(&coverage, &toy_protocol, 4);
    print_line(0, "2026-12-18T10:00:00.1Z INFO view.go:12 decided seq=7 digest=9a0f from 10.0.0.1:7000 in 3µs");
    print_line(1, "2027-01-02T23:59:59.9Z INFO view.go:12 decided seq=1234 digest=abcd from [::1]:80 in 1.5ms\r");
    print_line(2, "2027-01-02T23:59:59.9Z INFO view.go:12 decided seq=8 digest=q+Zx/7w== from node3 in \"\\x01ok\"");
    print_line(3, "2027-01-02T23:59:59.9Z INFO view.go:12 decided seq=9 digest=ToCaR+ from: XVulEg in 2s");
    print_line(TC_CLIENT_FIRST, "a client's line");
    print_line(0, "12 34");
    assert_int_equal(coverage.reach.state_count, 1);
    print_line(0, "2026-12-18T10:00:00.1Z WARN view.go:12 decided seq=7 digest=9a0f from 10.0.0.1:7000 in 3µs");
    assert_int_equal(coverage.reach.state_count, 2);
    for (int i = 0; i < 26 * 26; i++) {
        snprintf(line, sizeof line, "word %c%c", 'a' + i / 26, 'a' + i % 26);
        print_line(0, line);
    }
    assert_int_equal(coverage.reach.state_count, TC_COVERAGE_LINES_MAX);
}

static void states_are_bounded(void **state)
{
    uint32_t random = 1;
    tc_coverage_init(&coverage, &toy_protocol, 7);
    for (int i = 0; i < 100000; i++) {
        random = random * 1664525 + 1013904223;
        send_as((uint16_t)(random >> 8) % 7, TOY_PROPOSE + (random >> 24) % 6, UINT64_MAX - (random >> 20) % 3,
                UINT64_MAX - (random >> 16) % 3, false);
    }
    assert_int_equal(coverage.reach.state_count, TC_REACH_STATES_MAX);
}

static uint64_t count_runs(const struct tc_reach_list *list, const char *name)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (strcmp(list->items[i].name, name) == 0)
            return list->items[i].runs;
    return UINT64_MAX;
}

static void types_and_oracles_are_listed(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NULL);
    tc_coverage_init(&coverage, &toy_protocol, 4);
    decide(0, 1, 0, 4);
    send_as(1, TOY_NEW_VIEW, 1, 0, true);
    for (uint16_t node = 0; node < 4; node++)
        bench_execute(&b, node, 0, 1, 'a');
    bench_finish(&b, "agreement");
    tc_coverage_finish(&coverage, b.judge);
    assert_int_equal(count_runs(&coverage.reach.types, toy_protocol.rows[TOY_COMMIT].name), 1);
    assert_int_equal(count_runs(&coverage.reach.types, toy_protocol.rows[TOY_NEW_VIEW].name), 0);
    assert_int_equal(count_runs(&coverage.reach.rules, "agreement"), 1);
    assert_int_equal(count_runs(&coverage.reach.rules, "crashes"), 0);
    bench_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_steady_cluster_has_few_states_and_faults_add_some),
        cmocka_unit_test(replicas_have_no_names_but_the_leader_is_special),
        cmocka_unit_test(lines_differ_by_their_words_alone),
        cmocka_unit_test(states_are_bounded),
        cmocka_unit_test(types_and_oracles_are_listed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
