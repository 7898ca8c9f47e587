/* The oracles that need the simulation: memory, slowdown and starvation. */
#include "tests/lib/judge_bench.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SECOND UINT64_C(1000000000)

static void open_simulated(struct bench *b, const char *oracle)
{
    bench_open_config(b, 4, 1, oracle,
                      (struct tc_judge_config){.is_simulated = true,
                                               .has_executions = true,
                                               .has_messages = true,
                                               .has_client_history = true,
                                               .links_complete = true});
}

enum growth { STEADY, DOUBLING, LIMITED, ONCE, TINY, WITH_DECISIONS, OF_TRAITOR, BRIEF };

static uint64_t compute_bytes(enum growth growth, uint64_t frames, uint64_t flood)
{
    uint64_t capacity = 1;
    while (capacity < frames)
        capacity *= 2;
    if (growth == DOUBLING)
        return 8 * capacity;
    if (growth == LIMITED)
        return 100 * (frames < flood / 2 ? frames : flood / 2);
    if (growth == ONCE)
        return frames > flood / 2 ? 1000000 : 0;
    return growth == TINY ? frames : 40 * frames;
}

/* A replica that catches up gets a window of votes from each peer. Together they are as many as a flood has. */
static void a_flood_is_counted_for_each_peer(void **state)
{
    for (uint64_t floods = 1; floods <= 4; floods *= 4) {
        struct bench b;
        open_simulated(&b, "memory");
        const uint64_t samples = floods * tc_meter_flood_frames(b.cluster.window) / TC_METER_FRAMES;
        for (uint64_t i = 0; i <= samples; i++)
            tc_judge_meter(b.judge, &(struct tc_meter){.kind = TC_METER_MEMORY,
                                                       .node = 3,
                                                       .memory = {.peer = (uint16_t)(i % 3), .bytes = 10000 * i}});
        assert_int_equal(bench_verdict(&b, "memory"), floods == 1 ? TC_NOT_JUDGED : TC_VIOLATED);
    }
}

/* The comparisons fall on ever higher points of the teeth, as if the heap grew. The first, large fall
 * comes before the comparisons, and hides no leak. */
static void memory_that_rises_and_falls_must_also_grow(void **state)
{
    static const uint64_t teeth[] = {0, 300, 6, 9, 0, 4, 9, 0, 3, 6, 9, 0, 4, 9, 0, 4, 9};
    for (uint64_t leak = 0; leak <= 5000; leak += 5000) {
        struct bench b;
        open_simulated(&b, "memory");
        b.cluster.window = 6;
        for (uint64_t i = 0; i < sizeof teeth / sizeof *teeth; i++) {
            const struct tc_meter meter = {.kind = TC_METER_MEMORY, .memory.bytes = 1000 * teeth[i] + leak * i};
            tc_judge_meter(b.judge, &meter);
        }
        assert_int_equal(bench_verdict(&b, "memory"), leak > 0 ? TC_VIOLATED : TC_NOT_JUDGED);
    }
}

static void memory_must_stop_growing_in_a_flood(void **state)
{
    static const enum tc_status wanted[] = {TC_VIOLATED, TC_VIOLATED,   TC_HOLDS,      TC_HOLDS,
                                            TC_HOLDS,    TC_NOT_JUDGED, TC_NOT_JUDGED, TC_NOT_JUDGED};
    for (enum growth growth = STEADY; growth <= BRIEF; growth++) {
        struct bench b;
        open_simulated(&b, "memory");
        b.cluster.window = 6;
        const uint64_t flood = tc_meter_flood_frames(b.cluster.window);
        if (growth == OF_TRAITOR)
            bench_traitor(&b, 1);
        for (uint64_t frames = 0; frames <= (growth == BRIEF ? flood - 1 : flood); frames += TC_METER_FRAMES) {
            if (growth == WITH_DECISIONS && frames % 256 == 0)
                bench_execute(&b, 2, 0, frames / 256 + 1, 'a');
            tc_judge_meter(b.judge, &(struct tc_meter){.kind = TC_METER_MEMORY,
                                                       .node = 1,
                                                       .memory.bytes = 5000 + compute_bytes(growth, frames, flood)});
        }
        assert_int_equal(bench_verdict(&b, "memory"), wanted[growth]);
    }
}

/* The view timer is 0.5 s. */
static void a_slowdown_must_be_large_and_unexplained(void **state)
{
    static const struct {
        uint64_t took_ms, delayed_ms, operations, calm_ms, calm_operations;
        enum tc_status status;
    } rows[] = {{4000, 0, 100, 1000, 100, TC_VIOLATED}, {4000, 0, 0, 1000, 100, TC_VIOLATED},
                {2900, 0, 100, 1000, 100, TC_HOLDS},    {4000, 1500, 100, 1000, 100, TC_HOLDS},
                {4000, 0, 200, 1000, 100, TC_HOLDS},    {1900, 0, 100, 100, 100, TC_HOLDS},
                {4000, 0, 0, 4000, 0, TC_NOT_JUDGED}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct bench b;
        open_simulated(&b, "slowdown");
        b.cluster.view_timeout_ns = SECOND / 2;
        tc_judge_meter(b.judge, &(struct tc_meter){.kind = TC_METER_PACE,
                                                   .time_ns = rows[i].took_ms * 1000000,
                                                   .pace = {.operations = rows[i].operations,
                                                            .calm_operations = rows[i].calm_operations,
                                                            .calm_ns = rows[i].calm_ms * 1000000,
                                                            .repeated = 1,
                                                            .delayed_ns = rows[i].delayed_ms * 1000000}});
        assert_int_equal(bench_verdict(&b, "slowdown"), rows[i].status);
    }
}

static void begin_request(struct bench *b, uint16_t client, uint64_t timestamp, char value, uint16_t receivers)
{
    bench_observe(b, (struct tc_observation){.kind = TC_OBS_REQUESTED,
                                             .node = client,
                                             .client = {.timestamp = timestamp, .digest = toy_value(value)}});
    for (uint16_t to = 0; to < receivers; to++)
        bench_message(b, client, to, &(struct toy){.type = TOY_REQUEST, .value = value, .signer = client}, 1);
}

static void a_request_that_enough_replicas_have_is_due(void **state)
{
    enum { STARVES, REACHES_ONE, REACHES_TRAITOR, RECEIVER_RESTARTS, IS_TRAITOR, IS_SERVED, BEYOND_F, ALL_WAIT };
    for (int how = STARVES; how <= ALL_WAIT; how++) {
        struct bench b;
        open_simulated(&b, "starvation");
        if (how == REACHES_TRAITOR || how == IS_TRAITOR)
            bench_traitor(&b, how == IS_TRAITOR ? TC_CLIENT_FIRST : 0);
        begin_request(&b, TC_CLIENT_FIRST, 1, 'x', how == REACHES_ONE ? 1 : 2);
        if (how == RECEIVER_RESTARTS)
            bench_up(&b, 0);
        for (uint16_t node = 2; how == BEYOND_F && node < 4; node++)
            bench_down(&b, node);
        for (uint64_t i = 1; i <= 100; i++) {
            const bool is_own = how == IS_SERVED && i == 2;
            bench_wait(&b, SECOND);
            begin_request(&b, TC_CLIENT_FIRST + 1, i, 'y', 1);
            if (how != ALL_WAIT || i == 100)
                bench_execute_as(&b, 1, 0, i, 'a', TC_EXEC_EXECUTED, TC_CLIENT_FIRST + !is_own, is_own ? 1 : i, 'y');
        }
        assert_int_equal(bench_verdict(&b, "starvation"), how == STARVES ? TC_VIOLATED : TC_HOLDS);
    }
}

static void other_worlds_do_not_list_them(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NULL);
    for (size_t i = 0; i < tc_judge_count(b.judge); i++)
        assert_false(tc_judge_get(b.judge, i)->oracle->needs_simulation);
    bench_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_flood_is_counted_for_each_peer),
        cmocka_unit_test(memory_that_rises_and_falls_must_also_grow),
        cmocka_unit_test(memory_must_stop_growing_in_a_flood),
        cmocka_unit_test(a_slowdown_must_be_large_and_unexplained),
        cmocka_unit_test(a_request_that_enough_replicas_have_is_due),
        cmocka_unit_test(other_worlds_do_not_list_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
