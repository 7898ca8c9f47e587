#include "flood.h"

#include <assert.h>

#define WINDOWS         16    /* a window is this part of the flood */
#define BYTES_MIN_PER_S 80000 /* slower growth is taken for noise */
#define FILES_MIN       1     /* in a quarter, likewise */
#define NEARLY          0.8
#define BYTES_MAX       1e9 /* a gain that ends the flood early, so that the machine does not run out of memory */

/* The lowest sample from `from_ns` to `to_ns`. It is unknown if one is missing or of another process than *pid, which
 * is set if it is 0. */
static int64_t find_level(const struct tc_usage *usage, uint32_t node, int resource, uint64_t from_ns, uint64_t to_ns,
                          int *pid)
{
    int64_t lowest = TC_USAGE_UNKNOWN;
    for (uint32_t row = 0; row < usage->row_count && usage->times_ns[row] <= to_ns; row++) {
        const struct tc_usage_sample *sample = &tc_usage_row(usage, row)[node];
        /* A sample holds until the next one, so that a window between two samples has a level. */
        if (row + 1 < usage->row_count && usage->times_ns[row + 1] <= from_ns)
            continue;
        *pid = *pid ? *pid : sample->pid;
        if (!sample->pid || sample->pid != *pid || sample->of[resource] == TC_USAGE_UNKNOWN)
            return TC_USAGE_UNKNOWN;
        if (lowest == TC_USAGE_UNKNOWN || sample->of[resource] < lowest)
            lowest = sample->of[resource];
    }
    return lowest;
}

static uint32_t count_rows(const struct tc_usage *usage, uint64_t from_ns, uint64_t to_ns)
{
    uint32_t count = 0;
    for (uint32_t row = 0; row < usage->row_count; row++)
        count += usage->times_ns[row] >= from_ns && usage->times_ns[row] <= to_ns;
    return count;
}

void tc_flood_measure(const struct tc_usage *usage, uint64_t until_ns, struct tc_flood_levels *out)
{
    const uint64_t begin_ns = usage->flood_begin_ns;
    const uint64_t end_ns = until_ns < usage->flood_end_ns ? until_ns : usage->flood_end_ns;
    const bool has_rows = count_rows(usage, begin_ns, end_ns) >= 2 * TC_FLOOD_QUARTERS;
    out->length_ns = end_ns > begin_ns ? end_ns - begin_ns : 0;
    for (uint32_t node = 0; node < usage->n; node++)
        for (int resource = 0; resource < TC_FLOOD_RESOURCES; resource++) {
            int64_t *levels = out->of[node][resource];
            bool is_known = has_rows;
            int pid = 0;
            for (uint32_t i = 0; is_known && i <= TC_FLOOD_QUARTERS; i++) {
                const uint64_t to_ns = begin_ns + out->length_ns / TC_FLOOD_QUARTERS * i;
                levels[i] = find_level(usage, node, resource, to_ns - (i ? out->length_ns / WINDOWS : 0), to_ns, &pid);
                is_known = levels[i] != TC_USAGE_UNKNOWN;
            }
            for (uint32_t i = 0; !is_known && i <= TC_FLOOD_QUARTERS; i++)
                levels[i] = TC_USAGE_UNKNOWN;
        }
}

/* The levels of the other replica that gained least after the first quarter; NULL if none has levels. */
static const int64_t *find_calmest(const struct tc_flood_levels *levels, uint32_t n, uint32_t node, int resource)
{
    const int64_t *calmest = NULL;
    for (uint32_t other = 0; other < n; other++) {
        const int64_t *of = levels->of[other][resource];
        if (other != node && of[0] != TC_USAGE_UNKNOWN &&
            (!calmest || of[TC_FLOOD_QUARTERS] - of[1] < calmest[TC_FLOOD_QUARTERS] - calmest[1]))
            calmest = of;
    }
    return calmest;
}

static int64_t sum_gains(const int64_t *levels)
{
    return levels[TC_FLOOD_QUARTERS] - levels[0];
}

/* A heap that the flood does not reach takes longer to grow to its working size, which a flooded replica shows. */
static bool is_warming_up(const struct tc_usage *usage, const struct tc_flood_levels *levels, uint32_t node)
{
    const int64_t *own = levels->of[node][TC_RESOURCE_MEMORY];
    for (uint32_t other = 0; !tc_nodeset_has(&usage->flooded, node) && other < usage->n; other++) {
        const int64_t *of = levels->of[other][TC_RESOURCE_MEMORY];
        if (tc_nodeset_has(&usage->flooded, other) && sum_gains(own) < sum_gains(of))
            return true;
    }
    return false;
}

/* What `own` gained in a quarter beyond the gain of `usual`, scaled to a flood of the same length. */
static double find_excess(const int64_t *own, const int64_t *usual, double scale, int quarter)
{
    const int64_t usual_gain = usual[quarter] - usual[quarter - 1];
    return (double)(own[quarter] - own[quarter - 1]) - (usual_gain > 0 ? (double)usual_gain * scale : 0);
}

/* An excess below `least` in a quarter is noise. */
static enum tc_flood_trend compare_levels(const int64_t *own, const int64_t *usual, double scale, double least,
                                          enum tc_resource resource, uint64_t length_ns)
{
    const double second = find_excess(own, usual, scale, 2);
    const double third = find_excess(own, usual, scale, 3);
    const double last = find_excess(own, usual, scale, 4);
    const double sum = second + third + last;
    /* A last gain below a third of the mean is growth that levels off. */
    if (second < least || third < least || last < least || 3 * last < sum / 3)
        return last >= least && third + last >= 3 * least ? TC_TREND_RISING : TC_TREND_LEVEL;
    /* A garbage collector may let a heap double before it frees anything. */
    const bool may_be_garbage = resource == TC_RESOURCE_MEMORY && sum / 3 * TC_FLOOD_QUARTERS < (double)own[0];
    const bool is_long = length_ns >= TC_FLOOD_LONG_NS || sum >= BYTES_MAX;
    return is_long && !may_be_garbage ? TC_TREND_UNBOUNDED : TC_TREND_STEADY;
}

enum tc_flood_trend tc_flood_trend(const struct tc_flood_samples *samples, const struct tc_flood_levels *levels,
                                   uint32_t node, enum tc_resource resource)
{
    assert(node < samples->usage->n && resource < TC_FLOOD_RESOURCES);
    const struct tc_flood_levels *control = samples->control;
    const int64_t *own = levels->of[node][resource];
    const int64_t *usual =
        control ? control->of[node][resource] : find_calmest(levels, samples->usage->n, node, resource);
    if (own[0] == TC_USAGE_UNKNOWN || !usual || usual[0] == TC_USAGE_UNKNOWN || (control && control->length_ns == 0))
        return TC_TREND_UNKNOWN;
    if (resource == TC_RESOURCE_MEMORY && is_warming_up(samples->usage, levels, node))
        return TC_TREND_LEVEL;
    const double scale = control ? (double)levels->length_ns / (double)control->length_ns : 1;
    const double quarter_s = (double)levels->length_ns / 1e9 / TC_FLOOD_QUARTERS;
    const double least = resource == TC_RESOURCE_FILES ? FILES_MIN : quarter_s * BYTES_MIN_PER_S;
    const enum tc_flood_trend trend = compare_levels(own, usual, scale, least, resource, levels->length_ns);
    /* The usual heap may still be warming up, which would hide a leak of the same speed. So fast growth stays in doubt
     * unless the usual heap has gained nearly as much in all. */
    if (trend >= TC_TREND_STEADY || resource != TC_RESOURCE_MEMORY ||
        (double)sum_gains(usual) * scale >= NEARLY * (double)sum_gains(own))
        return trend;
    return compare_levels(own, usual, 0, 2 * least, resource, 0) >= TC_TREND_STEADY ? TC_TREND_STEADY : trend;
}

enum tc_flood_trend tc_flood_worst_trend(const struct tc_flood_samples *samples, uint64_t until_ns,
                                         const struct tc_nodeset *byzantine)
{
    struct tc_flood_levels levels;
    enum tc_flood_trend worst = TC_TREND_UNKNOWN;
    tc_flood_measure(samples->usage, until_ns, &levels);
    for (uint32_t node = 0; node < samples->usage->n; node++)
        for (int resource = 0; !tc_nodeset_has(byzantine, node) && resource < TC_FLOOD_RESOURCES; resource++) {
            const enum tc_flood_trend trend = tc_flood_trend(samples, &levels, node, resource);
            worst = trend > worst ? trend : worst;
        }
    return worst;
}
