#include "usage.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_INTERVAL_NS UINT64_C(500000000)

struct tc_usage *tc_usage_new(uint32_t n)
{
    assert(n <= TC_REPLICAS_MAX);
    struct tc_usage *usage = calloc(1, sizeof *usage + (size_t)n * TC_USAGE_ROWS_MAX * sizeof *usage->samples);
    if (!usage)
        return NULL;
    usage->n = n;
    usage->interval_ns = FIRST_INTERVAL_NS;
    usage->phase = TC_RUN_ENDED;
    usage->flood_begin_ns = usage->flood_end_ns = TC_NEVER_NS;
    return usage;
}

const struct tc_usage_sample *tc_usage_row(const struct tc_usage *usage, uint32_t row)
{
    assert(row < usage->row_count);
    return usage->samples + (size_t)row * usage->n;
}

static void set_row(struct tc_usage *usage, uint32_t row, uint64_t time_ns, const struct tc_usage_sample *samples)
{
    usage->times_ns[row] = time_ns;
    memcpy(usage->samples + (size_t)row * usage->n, samples, usage->n * sizeof *samples);
}

static void widen_range(struct tc_usage_range *range, int64_t value)
{
    if (!range->has_sample)
        *range = (struct tc_usage_range){.has_sample = true, .first = value};
    if (value > range->peak)
        range->peak = value;
}

static void count_last_row(struct tc_usage *usage)
{
    const struct tc_usage_sample *samples = tc_usage_row(usage, usage->row_count - 1);
    for (uint32_t node = 0; node < usage->n; node++)
        for (int resource = 0; samples[node].pid && resource < TC_RESOURCE_COUNT; resource++) {
            const int64_t value = samples[node].of[resource];
            if (value == TC_USAGE_UNKNOWN) {
                tc_nodeset_remove(&usage->measured[resource], node);
                continue;
            }
            tc_nodeset_add(&usage->measured[resource], node);
            widen_range(&usage->ranges[node][resource][usage->phase], value);
            widen_range(&usage->ranges[node][resource][TC_RUN_PHASE_COUNT], value);
        }
}

void tc_usage_add(struct tc_usage *usage, uint64_t now_ns, const struct tc_usage_sample *samples)
{
    if (usage->row_count == TC_USAGE_ROWS_MAX) {
        for (uint32_t row = 2; row < TC_USAGE_ROWS_MAX; row += 2)
            set_row(usage, row / 2, usage->times_ns[row], tc_usage_row(usage, row));
        usage->row_count /= 2;
        usage->interval_ns *= 2;
    }
    set_row(usage, usage->row_count++, now_ns, samples);
    count_last_row(usage);
}

void tc_usage_observe(struct tc_usage *usage, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_CHECK && usage->flood_begin_ns == TC_NEVER_NS && usage->phase == TC_RUN_DURING &&
        strcmp(observation->check.name, TC_FLOOD_CHECK) == 0)
        usage->flood_begin_ns = observation->time_ns;
    if (observation->kind != TC_OBS_PHASE)
        return;
    if (usage->phase == TC_RUN_DURING && usage->flood_begin_ns != TC_NEVER_NS)
        usage->flood_end_ns = observation->time_ns;
    usage->phase = observation->phase.phase;
    if (usage->row_count > 0)
        count_last_row(usage);
}

double tc_usage_peak(const struct tc_usage *usage, enum tc_resource resource, int phase, bool is_growth)
{
    int64_t most = TC_USAGE_UNKNOWN;
    assert(phase >= 0 && phase <= TC_RUN_PHASE_COUNT);
    if (!usage || tc_nodeset_count(&usage->measured[resource]) < usage->n)
        return NAN;
    for (uint32_t node = 0; node < usage->n; node++) {
        const struct tc_usage_range *range = &usage->ranges[node][resource][phase];
        const int64_t value = range->peak - (is_growth ? range->first : 0);
        if (range->has_sample && value > most)
            most = value;
    }
    return most == TC_USAGE_UNKNOWN ? (double)NAN : (double)most;
}

void tc_usage_add_bytes(struct tc_text *t, uint64_t bytes)
{
    if (bytes < 1000000)
        tc_text_add(t, "%.0f kB", (double)bytes / 1e3);
    else
        tc_text_add(t, "%.1f MB", (double)bytes / 1e6);
}
