/* Performance: the decision rate during and after the attack, compared with the phase before it.
 *
 * Decisions are counted in slices of a tenth of a second. Where most slices before the attack have none, longer slices
 * are used, the shortest in which a few decisions occur, because a chain may have a block in five seconds. The median
 * slice before the attack and the median absolute deviation (MAD) around it define the usual rate. A phase whose median
 * slice is more than three scaled deviations below is called slower. That is a measurement: machines differ from hour
 * to hour, so only a scenario's thresholds can fail a live run. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "oracles/facts/oracles.h"
#include "proxy/base/array.h"

#define SLICE_NS   100000000u
#define SLICES_MAX 36000 /* an hour */
#define SLICES_MIN 5     /* least number of slices in a phase */
#define FEW        3     /* decisions in the median slice before the attack, for longer slices */

static const struct {
    uint32_t slices;
    const char *unit;
} lengths[] = {{1, "slices of 0.1 s"}, {10, "slices of 1 s"}, {50, "slices of 5 s"}, {200, "slices of 20 s"}};

struct slices {
    uint32_t *counts;
    uint32_t begin, end; /* slices wholly within the phase */
    bool seen;
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint32_t *counts; /* decisions in each slice of the run, up to the last with any */
    uint32_t counts_size;
    struct slices phases[TC_RUN_PHASE_COUNT];
    enum tc_run_phase phase;
    uint64_t highest;
    uint32_t length; /* counted slices that form one slice of the judgement */
};

static bool performance_init(struct tc_oracle *o)
{
    o->phase = TC_RUN_PHASE_COUNT;
    o->length = 1;
    return true;
}

static void performance_release(struct tc_oracle *o)
{
    free(o->counts);
}

static void end_phase(struct tc_oracle *o, uint64_t now_ns)
{
    if (o->phase != TC_RUN_PHASE_COUNT)
        o->phases[o->phase].end = now_ns / SLICE_NS < SLICES_MAX ? (uint32_t)(now_ns / SLICE_NS) : SLICES_MAX;
}

static void begin_measured_phase(struct tc_oracle *o, enum tc_run_phase phase, uint64_t now_ns)
{
    if ((unsigned)phase >= TC_RUN_PHASE_COUNT || phase == o->phase)
        return;
    end_phase(o, now_ns);
    o->phase = phase;
    uint64_t begin = (now_ns + SLICE_NS - 1) / SLICE_NS;
    o->phases[phase].begin = begin < SLICES_MAX ? (uint32_t)begin : SLICES_MAX;
    o->phases[phase].end = o->phases[phase].begin;
    o->phases[phase].seen = true;
}

/* Without memory for it the decision is not counted: the rate is only a measurement. */
static void count_decision(struct tc_oracle *o, uint32_t slice)
{
    const uint32_t before = o->counts_size;
    if (!TC_RESERVE(o->counts, o->counts_size, slice + 1))
        return;
    memset(o->counts + before, 0, (o->counts_size - before) * sizeof *o->counts);
    o->counts[slice]++;
}

static void performance_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_PHASE) {
        begin_measured_phase(o, observation->phase.phase, observation->time_ns);
        return;
    }
    if (!tc_oracle_judges(o->env, observation->node) || observation->executed.origin != TC_EXEC_EXECUTED ||
        observation->executed.sequence <= o->highest)
        return;
    o->highest = observation->executed.sequence;
    if (observation->time_ns / SLICE_NS < SLICES_MAX)
        count_decision(o, (uint32_t)(observation->time_ns / SLICE_NS));
}

static int compare_counts(const void *a, const void *b)
{
    uint32_t left = *(const uint32_t *)a;
    uint32_t right = *(const uint32_t *)b;
    return (left > right) - (left < right);
}

/* The median of `count` numbers, doubled so that it stays an integer; sorts them. */
static uint64_t double_median(uint32_t *numbers, uint32_t count)
{
    qsort(numbers, count, sizeof *numbers, compare_counts);
    return (uint64_t)numbers[(count - 1) / 2] + numbers[count / 2];
}

/* The median and the MAD of a phase's slices, both doubled; false if there are too few slices or too little memory. */
static bool measure_phase_rate(const struct tc_oracle *o, enum tc_run_phase phase, uint64_t *median, uint64_t *mad)
{
    const struct slices *slices = &o->phases[phase];
    const uint32_t count = slices->end > slices->begin ? (slices->end - slices->begin) / o->length : 0;
    if (!slices->seen || count < SLICES_MIN)
        return false;
    uint32_t *numbers = calloc(count, sizeof *numbers);
    if (!numbers)
        return false;
    for (uint32_t i = 0; i < count * o->length && slices->begin + i < o->counts_size; i++)
        numbers[i / o->length] += o->counts[slices->begin + i];
    *median = double_median(numbers, count);
    for (uint32_t i = 0; i < count; i++) {
        uint64_t twice = (uint64_t)numbers[i] * 2;
        numbers[i] = (uint32_t)(twice > *median ? twice - *median : *median - twice);
    }
    *mad = double_median(numbers, count) / 2;
    free(numbers);
    return true;
}

/* Chooses the length of a slice by the phase before the attack; false if no length is suitable. */
static bool choose_length(struct tc_oracle *o, uint64_t *median, uint64_t *mad, const char **unit)
{
    for (size_t i = 0; i < sizeof lengths / sizeof *lengths; i++) {
        o->length = lengths[i].slices;
        if (measure_phase_rate(o, TC_RUN_BEFORE, median, mad) && *median >= (i == 0 ? 1 : 2 * FEW)) {
            *unit = lengths[i].unit;
            return true;
        }
    }
    o->length = 1;
    return false;
}

/* Adds the rate of a doubled median; below ten a second with a decimal. */
static void describe_rate(const struct tc_oracle *o, struct tc_text *t, uint64_t median)
{
    const uint64_t tenths = median * 50 / o->length;
    if (o->length == 1 || tenths >= 100)
        tc_text_add(t, "%s", tc_say_number(tenths / 10).text);
    else
        tc_text_add(t, "%" PRIu64 ".%" PRIu64, tenths / 10, tenths % 10);
}

/* Returns whether the median of the phase is no decision at all. */
static bool describe_phase(const struct tc_oracle *o, struct tc_text *t, enum tc_run_phase phase, const char *name,
                           uint64_t before, uint64_t mad)
{
    uint64_t median;
    uint64_t own_mad;
    if (!measure_phase_rate(o, phase, &median, &own_mad))
        return false;
    tc_text_add(t, "; %s ", name);
    describe_rate(o, t, median);
    /* 1.4826 MAD is one standard deviation; at least 5 % of the median, because the deviation of an idle machine is
     * 0 */
    uint64_t spread = mad * 14826 / 10000 > before / 20 ? mad * 14826 / 10000 : before / 20;
    if (median + 3 * spread < before)
        tc_text_add(t, " (slower)");
    return median == 0;
}

static void performance_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    end_phase(o, now_ns);
    result->status = TC_HOLDS;
    const char *unit = lengths[0].unit;
    uint64_t before = 0, mad = 0;
    const bool has_before = measure_phase_rate(o, TC_RUN_BEFORE, &before, &mad),
               can_compare = choose_length(o, &before, &mad, &unit);
    snprintf(result->unit, sizeof result->unit, "%s", unit);
    if (!o->env->has_executions || !has_before) {
        tc_oracle_not_judged(result, o->env->has_executions ? "the phase before the attack is too short to compare with"
                                                            : "no replica reports its decisions");
        return;
    }
    if (!can_compare) {
        tc_oracle_not_judged(result, "too few decisions before the attack to compare with: a longer phase has more");
        return;
    }
    for (int phase = 0; phase < TC_RUN_ENDED; phase++)
        result->compared += (o->phases[phase].end - o->phases[phase].begin) / o->length;
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    tc_text_add(&t, "decisions/s, median: before ");
    describe_rate(o, &t, before);
    const bool stands_during = describe_phase(o, &t, TC_RUN_DURING, "during", before, mad);
    if (describe_phase(o, &t, TC_RUN_AFTER, "after", before, mad) || stands_during) {
        result->status = TC_NOT_JUDGED;
        tc_text_add(&t, "; the cluster stood still, which bounded-recovery judges");
    }
}

const struct tc_oracle_class tc_oracle_performance = {
    .name = "performance",
    .summary = "measures the decision rate against the run's own phase before the attack",
    .property = TC_MEASURE,
    .observations = TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_PHASE),
    .size = sizeof(struct tc_oracle),
    .init = performance_init,
    .observe = performance_observe,
    .finish = performance_finish,
    .release = performance_release,
};
