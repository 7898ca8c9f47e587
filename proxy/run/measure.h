/* What a run measures for a sweep, or for --measure: "[LABEL: ]METRIC[=STATISTIC]", in the grammar of thresholds. */
#ifndef TC_MEASURE_H
#define TC_MEASURE_H

#include "lua/host/config/scenario.h"
#include "oracles/metrics/metrics.h"

/* In the run directory: { "measures": [ { "value", "processor_bound" } … ], "holds": [ { "value", "met", … } … ] }, in
 * the order of the entries. Times are seconds; a value without data is null. */
#define TC_MEASURES_FILE "measures.json"

struct tc_measure_spec {
    char label[160]; /* as given; else the metric, with the statistic if that was given */
    char metric[128], statistic[24];
    char condition[128]; /* with which tc_metrics_threshold gives the value */
    bool is_time;
};

/* Reads a measure. `metrics` says what exists. TC_EUSAGE: no such metric, tag or statistic, or a text is too long. */
int tc_measure_parse(const struct tc_metrics *metrics, const char *text, struct tc_measure_spec *out,
                     struct tc_error *err);

/* Reads "METRIC=CONDITION"; label and statistic stay empty. Errors as above. */
int tc_measure_parse_condition(const struct tc_metrics *metrics, const char *text, struct tc_measure_spec *out,
                               struct tc_error *err);

/* Writes the values of the sweep's measures and conditions into `dir`, and prints them unless `is_silent`. Does nothing
 * if there are none. Errors as above, TC_EIO, TC_EMEMORY. */
int tc_measures_report(const struct tc_metrics *metrics, const struct tc_sweep_spec *sweep, const char *dir,
                       bool is_silent, struct tc_error *err);

#endif
