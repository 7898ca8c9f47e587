/* The measurements of a run, from the same observations that the oracles receive. Pure. */
#ifndef TC_METRICS_H
#define TC_METRICS_H

#include "oracles/facts/histogram.h"
#include "oracles/facts/oracle.h"

#define TC_METRICS_BUCKETS_MAX 3600 /* of the time series; in a longer run the buckets become longer */

/* One bucket of the time series. */
struct tc_metrics_bucket {
    uint64_t decisions;  /* sequence numbers executed for the first time */
    uint64_t operations; /* client operations in them */
    /* from sending the proposal to the (f+1)-th execution line (or a quorum of last votes). Where views restart with
     * every sequence number, from the first message of the height: failed rounds count */
    uint64_t latency_p50_ns, latency_p95_ns, latency_p99_ns, latency_max_ns;
    uint64_t messages, bytes;
    uint64_t view_changes;
};

/* What set a value. */
enum tc_basis {
    TC_MEASURED = 0,    /* the run has no modelled processor, or the value is a process's resource */
    TC_MODELLED,        /* it has one; the value is a count, or timers and links set it */
    TC_PROCESSOR_BOUND, /* the modelled processor set it: it says nothing about the program, and is not judged */
};

/* One scalar with its name, as in metrics.tsv, result.json and thresholds. */
struct tc_metric {
    const char *name; /* decision_latency, client_latency, throughput, quorum_time, view_changes, chain_growth … */
    char tags[96];    /* phase:after,kind:vote,… "" none */
    const char *statistic; /* p50, p95, p99, max, count, rate, value */
    double value;          /* in `unit` */
    const char *unit;      /* ns, 1/s, messages, bytes, "" */
    enum tc_basis basis;
};

/* A replica's change of view, for the plot. */
struct tc_metrics_view_step {
    uint64_t time_ns;
    uint16_t node;
    uint64_t view;
    uint64_t timeout_ns;
    bool active;
};

struct tc_judge;
struct tc_metrics;
struct tc_usage;

/* Measures in buckets of bucket_ns; protocol and env must outlive it. NULL if out of memory. */
struct tc_metrics *tc_metrics_new(const struct tc_protocol *protocol, const struct tc_protocol_env *env,
                                  uint64_t bucket_ns);
void tc_metrics_free(struct tc_metrics *m);

/* Declares that the nodes run on modelled processors; call it before the first observation. `computing_ns` returns the
 * part of the run's time so far in which a node waited for its processor. It is called at decisions, at phases and by
 * tc_metrics_finish, and never decreases. */
void tc_metrics_set_processor(struct tc_metrics *m, uint64_t (*computing_ns)(void *self), void *self);

/* Sets the samples of the replicas' resources, which are borrowed; gives them, or NULL if the run has none. */
void tc_metrics_set_usage(struct tc_metrics *m, const struct tc_usage *usage);
const struct tc_usage *tc_metrics_usage(const struct tc_metrics *m);

/* The basis of a value with the fields of struct tc_metric. */
enum tc_basis tc_metrics_basis(const struct tc_metrics *m, const char *name, const char *tags, const char *unit,
                               double value);
/* Whether the modelled processor has set the decision rate of a phase so far. */
bool tc_metrics_is_busy(const struct tc_metrics *m, enum tc_run_phase phase);
/* Whether it has set that rate, or the 99th percentile of the phase's decision latency. */
bool tc_metrics_is_phase_bound(const struct tc_metrics *m, enum tc_run_phase phase);

/* Measures every observation of the run, in order, until tc_metrics_finish. */
void tc_metrics_observe(struct tc_metrics *m, const struct tc_observation *observation);

/* Current values for the progress line. */
struct tc_metrics_now {
    const struct tc_protocol *protocol;
    enum tc_run_phase phase;
    uint64_t phase_begin_ns;
    uint64_t decisions, decisions_phase;
    double decisions_per_s;
    uint64_t latency_p99_ns;
    bool is_bound; /* as tc_metrics_is_phase_bound */
    uint64_t view;
    bool view_known;   /* replicas report their views, or a leader sent a proposal */
    uint64_t sequence; /* highest height in progress, where views restart with each; else 0 */
};
/* The values of the phase that runs at now_ns. */
void tc_metrics_now(const struct tc_metrics *m, uint64_t now_ns, struct tc_metrics_now *out);

/* Ends the measurement. The results are valid until free. */
void tc_metrics_finish(struct tc_metrics *m, uint64_t now_ns);
/* After that: adds what an oracle of a family has measured. */
void tc_metrics_add_measures(struct tc_metrics *m, const struct tc_oracle_result *result);
/* After that, and after tc_judge_finish: makes the table of the replicas' health (replicas.h), and adds its metrics. */
void tc_metrics_add_replicas(struct tc_metrics *m, const struct tc_judge *judge);
/* Every metric that was measured; the buckets from the start of the run, each bucket_ns long; each replica's changes of
 * view in order of time. Borrowed. */
const struct tc_metric *tc_metrics_all(const struct tc_metrics *m, size_t *count);
const struct tc_metrics_bucket *tc_metrics_series(const struct tc_metrics *m, size_t *count, uint64_t *bucket_ns);
const struct tc_metrics_view_step *tc_metrics_views(const struct tc_metrics *m, size_t *count);
/* When each phase began (TC_NEVER_NS if it never did). */
uint64_t tc_metrics_phase_begin_ns(const struct tc_metrics *m, enum tc_run_phase phase);
/* How often the cluster entered a later view in a phase (so far, if the phase still runs). Where views restart with
 * every sequence number: the number of rounds above 0. */
uint64_t tc_metrics_view_changes(const struct tc_metrics *m, enum tc_run_phase phase);
/* The first decision at or after the start of the attack that ended a pause; TC_NEVER_NS if there is none. */
uint64_t tc_metrics_recovered_ns(const struct tc_metrics *m);
/* A pause is a time without decisions longer than this: the view timer, or twice the mean distance of the decisions
 * before the attack if that is longer. */
uint64_t tc_metrics_pause_min_ns(const struct tc_metrics *m);
const struct tc_histogram *tc_metrics_latency(const struct tc_metrics *m,
                                              enum tc_run_phase phase); /* decision latency */
const struct tc_histogram *
tc_metrics_quorum_time(const struct tc_metrics *m,
                       enum tc_phase protocol_phase); /* first vote of a slot → quorum-th vote */

/* One threshold: metric{tag:v} and condition, e.g. "p(99)<800ms", "rate>100", "value<=3". TC_EUSAGE for a metric or
 * statistic that does not exist (an unknown metric is an error, never a pass). *met says whether it was met, *value
 * what was measured: NaN if the run has no data for it, which is never met. */
int tc_metrics_threshold(const struct tc_metrics *m, const char *metric, const char *condition, bool *met,
                         double *value, struct tc_error *err);
/* The basis of the value that tc_metrics_threshold found for a valid threshold. A lack of data is never
 * TC_PROCESSOR_BOUND. */
enum tc_basis tc_metrics_threshold_basis(const struct tc_metrics *m, const char *metric, const char *condition,
                                         double value);

#endif
