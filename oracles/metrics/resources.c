/* The metrics of memory, open files and disk space. */
#include "internal.h"
#include "oracles/facts/usage.h"

#include <assert.h>

void tc_metrics_set_usage(struct tc_metrics *m, const struct tc_usage *usage)
{
    m->usage = usage;
}

const struct tc_usage *tc_metrics_usage(const struct tc_metrics *m)
{
    return m->usage;
}

double tc_metrics_measure_resource(const struct tc_metrics *m, enum tc_metric_id id, int phase)
{
    assert(tc_metric_rows[id].source == TC_FROM_PROCESSES);
    if (id == TC_METRIC_MEMORY_PEAK || id == TC_METRIC_MEMORY_GROWTH)
        return tc_usage_peak(m->usage, TC_RESOURCE_MEMORY, phase, id == TC_METRIC_MEMORY_GROWTH);
    if (id == TC_METRIC_FILES_PEAK || id == TC_METRIC_FILES_GROWTH)
        return tc_usage_peak(m->usage, TC_RESOURCE_FILES, phase, id == TC_METRIC_FILES_GROWTH);
    return tc_usage_peak(m->usage, TC_RESOURCE_DISK, phase, id == TC_METRIC_DISK_GROWTH);
}
