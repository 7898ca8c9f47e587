/* Compares each phase with the run's own phase `before`; never fails a run. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "../lib/judge_bench.h"
#include "../lib/wording.h"

#define NAME  "performance"
#define SLICE 100000000u

/* `seconds` of a phase with `rate` decisions in every tenth of a second. */
static void run_phase(struct bench *b, enum tc_run_phase run_phase, uint32_t seconds, uint32_t rate, uint64_t *sequence)
{
    bench_phase(b, run_phase);
    for (uint32_t slice = 0; slice < seconds * 10; slice++) {
        uint64_t begin_ns = b->now_ns;
        for (uint32_t i = 0; i < rate; i++)
            bench_execute(b, 0, 0, ++*sequence, 'a');
        b->now_ns = begin_ns + SLICE;
    }
}

static void a_slower_phase_is_reported(void **state)
{
    struct bench b;
    uint64_t sequence = 0;
    bench_open(&b, 4, 1, NAME);
    run_phase(&b, TC_RUN_BEFORE, 2, 20, &sequence);
    run_phase(&b, TC_RUN_DURING, 2, 10, &sequence);
    run_phase(&b, TC_RUN_AFTER, 2, 19, &sequence);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS); /* a measurement: only thresholds can fail a run */
    assert_int_equal(j->finding_total, 0);
    assert_wording(j->result.reason);
    bench_close(&b);
}

/* `seconds` of a phase with a decision every `gap` tenths of a second. */
static void run_slow_phase(struct bench *b, enum tc_run_phase run_phase, uint32_t seconds, uint32_t gap,
                           uint64_t *sequence)
{
    bench_phase(b, run_phase);
    for (uint32_t slice = 0; slice < seconds * 10; slice++) {
        const uint64_t begin_ns = b->now_ns;
        if (slice % gap == 0)
            bench_execute(b, 0, 0, ++*sequence, 'a');
        b->now_ns = begin_ns + SLICE;
    }
}

static void rare_decisions_are_counted_in_longer_intervals(void **state)
{
    struct bench b;
    uint64_t sequence = 0;
    bench_open(&b, 4, 1, NAME);
    run_slow_phase(&b, TC_RUN_BEFORE, 10, 2, &sequence);
    run_slow_phase(&b, TC_RUN_DURING, 10, 10, &sequence);
    run_slow_phase(&b, TC_RUN_AFTER, 10, 2, &sequence);
    const struct tc_judgement *j = bench_finish(&b, NAME);
    assert_int_equal(j->status, TC_HOLDS);
    assert_wording(j->result.reason);
    assert_string_equal(j->result.unit, "slices of 1 s");
    assert_in_range(j->result.compared, 27, 30); /* complete intervals only */
    bench_close(&b);
    sequence = 0;
    bench_open(&b, 4, 1, NAME);
    run_slow_phase(&b, TC_RUN_BEFORE, 120, 50, &sequence);
    run_slow_phase(&b, TC_RUN_DURING, 120, 50, &sequence);
    j = bench_finish(&b, NAME);
    assert_wording(j->result.reason);
    bench_close(&b);
    sequence = 0;
    bench_open(&b, 4, 1, NAME);
    run_slow_phase(&b, TC_RUN_BEFORE, 10, 50, &sequence);
    assert_int_equal(bench_finish(&b, NAME)->status, TC_NOT_JUDGED);
    bench_close(&b);
}

static void a_short_phase_is_not_judged(void **state)
{
    struct bench b;
    bench_open(&b, 4, 1, NAME);
    bench_phase(&b, TC_RUN_BEFORE);
    bench_execute(&b, 0, 0, 1, 'a');
    assert_int_equal(bench_verdict(&b, NAME), TC_NOT_JUDGED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slower_phase_is_reported),
        cmocka_unit_test(rare_decisions_are_counted_in_longer_intervals),
        cmocka_unit_test(a_short_phase_is_not_judged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
