/* The values that are compared. Throughput and effort count operations of clients; where a run has none, as with a
 * chain's own load, they count decisions. */
#include "compare.h"

#include <math.h>
#include <string.h>

#define PROCESSOR "processor_ns" /* a member of the result, not a metric */

const struct tc_gauge tc_gauges[] = {
    {"operations per second", "throughput", "", "rate", "1/s", TC_GAUGE_TIMING, true, 0.10},
    {"decisions per second", "decisions", "", "rate", "1/s", TC_GAUGE_TIMING, true, 0.10},
    {"decision latency, median", "decision_latency", "phase:during", "p50", "ns", TC_GAUGE_TIMING, false, 0.10},
    {"decision latency, p95", "decision_latency", "phase:during", "p95", "ns", TC_GAUGE_TIMING, false, 0.10},
    {"client latency, median", "client_latency", "phase:during", "p50", "ns", TC_GAUGE_TIMING, false, 0.10},
    {"processor time per operation", PROCESSOR, "throughput", "", "ns", TC_GAUGE_TIMING, false, 0.10},
    {"processor time per decision", PROCESSOR, "decisions", "", "ns", TC_GAUGE_TIMING, false, 0.10},
    {"recovery time", "recovery_time", "", "value", "ns", TC_GAUGE_TIMING, false, 0.10},
    {"messages per decision", "messages_per_decision", "phase:during", "value", "", TC_GAUGE_LASTING, false, 0.02},
    {"bytes per decision", "bytes_per_decision", "phase:during", "value", "", TC_GAUGE_LASTING, false, 0.02},
    {"view changes", "view_changes", "", "count", "", TC_GAUGE_LASTING, false, 0.02},
};
const size_t tc_gauge_count = sizeof tc_gauges / sizeof *tc_gauges;

static double find_metric(const json_t *result, const char *name, const char *tags, const char *statistic)
{
    const json_t *metric = tc_json_metric(result, name, tags, statistic);
    return tc_json_has(metric, "value") ? tc_json_number(metric, "value") : NAN;
}

double tc_gauge_read(const struct tc_gauge *gauge, const json_t *result, bool *is_bound)
{
    const char *work = find_metric(result, "throughput", "", "count") > 0 ? "throughput" : "decisions";
    const bool is_processor = strcmp(gauge->name, PROCESSOR) == 0;
    const char *counted = is_processor ? gauge->tags : strcmp(gauge->statistic, "rate") == 0 ? gauge->name : work;
    const bool applies = strcmp(counted, work) == 0;
    /* Real processor time under a scheduler of turncoat's is mostly the price of being traced. */
    *is_bound =
        applies &&
        (is_processor ? tc_world_of(tc_json_string(result, "world"))->has_machines
                      : tc_json_is_processor_bound(tc_json_metric(result, gauge->name, gauge->tags, gauge->statistic)));
    if (!applies || *is_bound)
        return NAN;
    if (!is_processor)
        return find_metric(result, gauge->name, gauge->tags, gauge->statistic);
    const double done = find_metric(result, work, "", "count");
    return done > 0 && tc_json_has(result, PROCESSOR) ? tc_json_number(result, PROCESSOR) / done : NAN;
}
