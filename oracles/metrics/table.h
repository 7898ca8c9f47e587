/* The table of metrics, made from metrics.def. */
#ifndef TC_METRICS_TABLE_H
#define TC_METRICS_TABLE_H

#include "oracles/facts/text.h"

enum tc_metric_id {
#define TC_METRIC(id, ...) TC_METRIC_##id,
#include "metrics.def"
#undef TC_METRIC
    TC_METRIC_COUNT
};

/* The statistics that a threshold can bound, as bits. */
enum tc_statistics {
    TC_STATISTICS_NONE = 0, /* the metric is only served */
    TC_STATISTICS_TIMES = 1,
    TC_STATISTICS_COUNT = 2,
    TC_STATISTICS_RATE = 4,
    TC_STATISTICS_VALUE = 8,
    TC_STATISTICS_MAX = 16
};

/* The tags by which a threshold selects a part of the run. */
enum tc_metric_tags { TC_TAGS_NONE, TC_TAGS_PHASE, TC_TAGS_PHASE_KIND, TC_TAGS_VOTE, TC_TAGS_REPLICA };

/* What a run must have seen for a metric to have a value. */
enum tc_metric_source {
    TC_FROM_RUN,
    TC_FROM_DECISIONS,
    TC_FROM_EXECUTIONS,
    TC_FROM_OPERATIONS,
    TC_FROM_VIEWS,
    TC_FROM_TIMERS,
    TC_FROM_REPLIES,
    TC_FROM_READS,
    TC_FROM_MESSAGES,
    TC_FROM_PROCESSES,
    TC_FROM_COMPLAINTS,
    TC_FROM_REPLICAS /* the table of replicas.h */
};

/* The type with which Prometheus gets a metric. */
enum tc_metric_type { TC_SERVED_NO, TC_SERVED_COUNTER, TC_SERVED_GAUGE, TC_SERVED_HISTOGRAM };

struct tc_metric_row {
    const char *name;
    const char *unit;    /* "ns", "messages", "bytes" or "" */
    unsigned statistics; /* bits of enum tc_statistics */
    enum tc_metric_tags tags;
    enum tc_metric_source source;
    enum tc_metric_type served;
    const char *labels; /* Prometheus's, at most two, with a comma between them */
    const char *text;   /* what it measures, in whole sentences */
};

extern const struct tc_metric_row tc_metric_rows[TC_METRIC_COUNT];

/* The row of this name, or NULL. */
const struct tc_metric_row *tc_metric_find(const char *name);

bool tc_metric_is_time(const struct tc_metric_row *row);

/* The bit of a named statistic other than those of times; 0 for an unknown name. */
unsigned tc_metric_statistic(const char *name);

/* Append the row's statistics ("count, rate"); its tags ("phase, kind"); its name for Prometheus
 * ("turncoat_decisions_total"). */
void tc_metric_add_statistics(struct tc_text *t, const struct tc_metric_row *row);
void tc_metric_add_tags(struct tc_text *t, const struct tc_metric_row *row);
void tc_metric_add_series(struct tc_text *t, const struct tc_metric_row *row);

#endif
