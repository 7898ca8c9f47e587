/* The oracle growth and the metrics of resources, on made-up samples. Replica 0 floods replica 1. */
#include "oracles/facts/flood.h"
#include "tests/lib/judge_bench.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define SECOND UINT64_C(1000000000)
#define MB     INT64_C(1000000)

enum shape { FLAT, LEAK, COLLECTED_LEAK, SLOW_LEAK, STEP_AND_LEAK, HUGE_LEAK, SAWTOOTH, CACHE, STEP, RESTARTED };

static int64_t compute_bytes(enum shape shape, int64_t s)
{
    const int64_t added[] = {[LEAK] = s * MB,
                             [COLLECTED_LEAK] = s * MB + s % 2 * 9 * MB,
                             [SLOW_LEAK] = s * MB / 5,
                             [STEP_AND_LEAK] = s * MB + (s > 1 ? 90 * MB : 0),
                             [HUGE_LEAK] = s * 100 * MB,
                             [SAWTOOTH] = s % 23 * 5 * MB,
                             [CACHE] = (s < 45 ? s : 45) * 5 * MB,
                             [STEP] = s > 12 ? 90 * MB : 0,
                             [RESTARTED] = 0};
    return 20 * MB + added[shape];
}

static void enter_phase(struct tc_usage *usage, enum tc_run_phase phase)
{
    tc_usage_observe(usage, &(struct tc_observation){.kind = TC_OBS_PHASE, .phase = {phase}});
}

static struct tc_usage *begin_flood(void)
{
    struct tc_usage *usage = tc_usage_new(4);
    enter_phase(usage, TC_RUN_DURING);
    tc_usage_observe(usage, &(struct tc_observation){.kind = TC_OBS_CHECK, .check.name = TC_FLOOD_CHECK});
    tc_nodeset_add(&usage->flooded, 1);
    return usage;
}

static void add_second(struct tc_usage *usage, uint16_t node, enum shape shape, uint64_t s)
{
    struct tc_usage_sample samples[4];
    for (uint16_t i = 0; i < 4; i++)
        samples[i] = (struct tc_usage_sample){1, {compute_bytes(i == node ? shape : FLAT, (int64_t)s), 10}};
    samples[node].pid += shape == RESTARTED && s > 5;
    tc_usage_add(usage, s * SECOND, samples);
}

static void only_growth_that_the_flood_causes_and_that_goes_on_is_a_finding(void **state)
{
    static const struct {
        uint16_t node;
        enum shape shape;
        int control; /* its shape; -1: there is none */
        enum tc_status status;
        uint64_t length_s;
    } cases[] = {
        {1, FLAT, -1, TC_HOLDS, 16},
        {1, LEAK, FLAT, TC_VIOLATED, 64},
        {2, LEAK, FLAT, TC_VIOLATED, 64},
        {0, LEAK, FLAT, TC_HOLDS, 16},
        {1, LEAK, LEAK, TC_HOLDS, 16},
        {1, LEAK, -1, TC_NOT_JUDGED, 64},
        {1, COLLECTED_LEAK, FLAT, TC_VIOLATED, 64},
        {1, SLOW_LEAK, FLAT, TC_NOT_JUDGED, 64},
        {1, HUGE_LEAK, FLAT, TC_VIOLATED, 16},
        {1, SAWTOOTH, FLAT, TC_HOLDS, 32},
        {1, STEP_AND_LEAK, LEAK, TC_NOT_JUDGED, 64},
        {1, CACHE, FLAT, TC_HOLDS, 64},
        {1, STEP, FLAT, TC_HOLDS, 32},
        {1, RESTARTED, -1, TC_NOT_JUDGED, 16},
        {1, LEAK, RESTARTED, TC_NOT_JUDGED, 16},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bench b;
        struct tc_flood_levels control;
        struct tc_usage *usage = begin_flood(), *calm = begin_flood();
        const struct tc_flood_samples samples = {usage, cases[i].control < 0 ? NULL : &control};
        for (uint64_t s = 0; samples.control && s <= 64; s++)
            add_second(calm, cases[i].node, (enum shape)cases[i].control, s);
        tc_flood_measure(calm, 64 * SECOND, &control);
        bench_open(&b, 4, 1, "growth");
        bench_traitor(&b, 0);
        tc_judge_meter(b.judge, &(struct tc_meter){.kind = TC_METER_USAGE, .samples = &samples});
        for (b.now_ns = 0; b.now_ns < 100 * SECOND; b.now_ns += SECOND) {
            add_second(usage, cases[i].node, cases[i].shape, b.now_ns / SECOND);
            if (!tc_judge_needs_time(b.judge, TC_RUN_DURING, b.now_ns, 0))
                break;
        }
        const uint64_t length_s = b.now_ns / SECOND;
        for (int late = 0; length_s < 64 && late < 3; late++) { /* these samples must not reopen the verdict */
            b.now_ns += SECOND;
            add_second(usage, cases[i].node, HUGE_LEAK, b.now_ns / SECOND);
        }
        const enum tc_status status = bench_verdict(&b, "growth");
        if (status != cases[i].status || length_s != cases[i].length_s)
            fail_msg("case %zu: %s after %u s", i, tc_status_name(status), (unsigned)length_s);
        free(usage);
        free(calm);
    }
}

static void a_long_run_keeps_its_peak_and_unknown_is_not_zero(void **state)
{
    struct tc_usage *usage = tc_usage_new(1);
    uint32_t count = 0;
    enter_phase(usage, TC_RUN_BEFORE);
    for (uint64_t now_ns = 0; now_ns < 86400 * SECOND; now_ns += usage->interval_ns, count++)
        tc_usage_add(usage, now_ns, &(struct tc_usage_sample){1, {count == 1 ? 9 : 2, TC_USAGE_UNKNOWN}});
    assert_in_range(count, 2000, 3000);
    assert_float_equal(tc_usage_peak(usage, TC_RESOURCE_MEMORY, TC_RUN_BEFORE, false), 9, 0);
    assert_float_equal(tc_usage_peak(usage, TC_RESOURCE_MEMORY, TC_RUN_PHASE_COUNT, true), 7, 0);
    assert_true(isnan(tc_usage_peak(usage, TC_RESOURCE_MEMORY, TC_RUN_AFTER, false)));
    assert_true(isnan(tc_usage_peak(usage, TC_RESOURCE_FILES, TC_RUN_BEFORE, false)));
    free(usage);
}

static void a_cluster_with_groups_is_judged_as_a_whole(void **state)
{
    struct bench b;
    struct tc_usage *usage = begin_flood();
    const struct tc_flood_samples samples = {usage, NULL};
    bench_open(&b, 4, 0, "growth");
    tc_judge_free(b.judge);
    b.cluster.group_count = 2;
    for (int node = 0; node < 4; node++)
        b.cluster.group_of[node] = (uint8_t)(1 + node / 2);
    b.judge = tc_judge_new(&b.config);
    tc_judge_meter(b.judge, &(struct tc_meter){.kind = TC_METER_USAGE, .samples = &samples});
    for (b.now_ns = 0; b.now_ns < 20 * SECOND; b.now_ns += SECOND)
        add_second(usage, 1, FLAT, b.now_ns / SECOND);
    assert_int_equal(bench_verdict(&b, "growth"), TC_HOLDS);
    free(usage);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_cluster_with_groups_is_judged_as_a_whole),
        cmocka_unit_test(only_growth_that_the_flood_causes_and_that_goes_on_is_a_finding),
        cmocka_unit_test(a_long_run_keeps_its_peak_and_unknown_is_not_zero),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
