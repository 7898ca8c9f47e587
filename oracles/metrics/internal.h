/* The internals of metrics: metrics.c dispatches, slots.c follows votes, rounds.c follows rounds, report.c writes the
 * list. */
#ifndef TC_METRICS_INTERNAL_H
#define TC_METRICS_INTERNAL_H

#include "metrics.h"
#include "oracles/facts/growth.h"
#include "oracles/facts/reads.h"
#include "oracles/facts/table.h"
#include "replicas_parts.h"
#include "table.h"

#define METRICS_MAX    208
#define VIEW_STEPS_MAX 8192
#define SEQUENCES_MAX  16384
#define VOTE_SLOTS_MAX 2048 /* small enough for a processor's cache, because every message reads this table */
#define SIGNERS_MAX    TC_REPLICAS_MAX
#define SIGNER_WORDS   (SIGNERS_MAX / 64)

/* One sequence number on its way to its decision. */
struct sequence_row {
    /* run time + 1 of the first proposal, or of the first message of the height (rounds.c); 0 none */
    uint64_t proposed_ns;
    uint64_t executed[SIGNER_WORDS];
    bool first_seen, latency_known;
    bool on_wire;      /* decided by its votes, before any execution line of the run */
    bool is_shared;    /* without votes: several replicas made a proposal with this sequence number */
    uint16_t proposer; /* of the first proposal */
};

/* One slot's votes in every phase. `words` contains the proposers' set, then for each phase the time of its first vote
 * (+ 1; 0 none yet) and the set of its signers. Sets are only as long as the cluster needs, because most messages read
 * a row from a slower cache. */
struct vote_row {
    uint64_t quorums; /* bit set of the phases that have a quorum */
    uint64_t words[];
};

/* Where views restart with every sequence number: the cluster's highest height and round, and the round of each
 * replica. */
struct rounds {
    bool known;
    uint64_t due;           /* highest height in which a proposal was due */
    uint64_t height, round; /* valid if known */
    struct {
        uint64_t height, round;
        bool known;
    } nodes[SIGNERS_MAX]; /* highest height and round that each replica reported */
};

/* How busy the modelled processors were between decisions (basis.c). A window ends with a decision or a phase. */
struct pace {
    uint64_t window_ns, window_computing_ns; /* time and computing time at the start of the current window */
    uint64_t window_count;                   /* its decisions */
    uint64_t last_computing_ns;              /* computing time at the last decision */
    uint64_t busy[TC_RUN_PHASE_COUNT];       /* decisions in windows of which computing was no small part */
};

/* Time in which a node waited for its modelled processor. */
struct processor {
    uint64_t (*read_ns)(void *self); /* NULL: the run has none */
    void *self;
    uint64_t phase_ns[TC_RUN_PHASE_COUNT], counted_ns; /* in each phase so far; their sum */
    uint64_t recovery_ns, pause_ns;                    /* within recovery_time and recovery_pause */
    uint64_t recovered_ns;                             /* time of the recovery that these two belong to */
};

/* Counters that exist once for execution lines and once for votes. Execution lines take precedence. */
struct decisions {
    uint64_t count[TC_RUN_PHASE_COUNT];
    uint64_t last_ns, first_ns;
    struct tc_histogram latency[TC_RUN_PHASE_COUNT];
    struct pace pace;
};

struct tc_metrics {
    const struct tc_protocol *protocol;
    struct tc_protocol_env env;
    uint32_t n, f;
    uint32_t phase_count;             /* the common phases and the protocol's own */
    uint32_t quorums[TC_PHASE_COUNT]; /* of votes */
    uint32_t set_words;               /* length of a set in a vote_row */
    enum tc_phase last_phase;         /* of the votes that decide */

    enum tc_run_phase phase;
    uint64_t begin_ns[TC_RUN_PHASE_COUNT], end_ns;
    bool finished;

    struct tc_table *sequences, *slots;
    struct tc_table *values;      /* run time + 1 of the first proposal of each value; NULL if the protocol has votes */
    struct decisions lines, wire; /* by execution lines; by quorums of the last votes */
    uint64_t operations[TC_RUN_PHASE_COUNT];
    struct tc_histogram client_latency[TC_RUN_PHASE_COUNT];
    struct tc_histogram *quorum_time; /* [phase_count] */
    uint64_t client_failures[TC_RUN_PHASE_COUNT];
    struct tc_read_log *reads; /* NULL: all reads are ordered, so that none is stale */
    struct tc_staleness staleness;

    uint64_t messages[TC_RUN_PHASE_COUNT][TC_KIND_COUNT], bytes[TC_RUN_PHASE_COUNT][TC_KIND_COUNT];
    uint64_t view, view_changes[TC_RUN_PHASE_COUNT], timeout_max_ns;
    uint64_t wire_view; /* the highest view with a proposal of its leader */
    uint64_t wire_view_changes[TC_RUN_PHASE_COUNT];
    bool wire_view_known;
    bool has_timeouts;   /* a replica reported its view timer */
    uint64_t timeout_ns; /* the longest view timer in force */
    uint64_t sequence;   /* highest sequence number executed */
    uint64_t common;     /* highest sequence number that more than f replicas executed */
    struct rounds rounds;

    struct tc_metrics_bucket *buckets;
    size_t bucket_count;
    uint64_t bucket_ns, bucket_begin_ns; /* length; start of the last one */
    struct tc_histogram bucket_latency;  /* of the last bucket */

    struct tc_metrics_view_step *views;
    size_t view_count;
    uint64_t recovered_ns, pause_ns;
    struct processor processor;
    const struct tc_usage *usage; /* NULL: the run has no processes */

    struct tc_growth growth, growth_phase[TC_RUN_PHASE_COUNT]; /* of a phase: only the counts */
    struct tc_nodeset liars;                                   /* the Byzantine set, as of the last TC_OBS_FAULTS */

    struct replicas replicas;

    struct tc_metric list[METRICS_MAX];
    size_t list_count;
};

/* A message was sent: proposals and votes (slots.c). */
void tc_metrics_statements(struct tc_metrics *m, const struct tc_observation *observation);

/* The run time + 1 at which the decided value was proposed; 0 if that is not known. `row` is the decision's. */
uint64_t tc_metrics_proposed_ns(const struct tc_metrics *m, const struct sequence_row *row,
                                const struct tc_value *value);

/* A message was sent, and views restart with every sequence number (rounds.c). */
void tc_metrics_round(struct tc_metrics *m, const struct tc_observation *observation);

/* The cluster entered a later view than any before. */
void tc_metrics_view_changed(struct tc_metrics *m, uint64_t now_ns);

/* A replica's change of view, for the plot. */
void tc_metrics_add_step(struct tc_metrics *m, const struct tc_metrics_view_step *step);

/* Counts a decision with its latency, or with TC_NEVER_NS if the latency is not known. */
void tc_metrics_decided(struct tc_metrics *m, struct decisions *decisions, uint64_t now_ns);
void tc_metrics_add_latency(struct tc_metrics *m, struct decisions *decisions, uint64_t now_ns, uint64_t latency_ns);

/* The counters of execution lines if there were any, else those of votes. */
const struct decisions *tc_metrics_decisions(const struct tc_metrics *m);

/* The view changes of each phase: those that replicas reported if they report views, else those seen in proposals. */
const uint64_t *tc_metrics_changes(const struct tc_metrics *m);

/* Length of a phase so far. */
uint64_t tc_metrics_phase_ns(const struct tc_metrics *m, enum tc_run_phase phase);

/* The number of the phase that `tags` name; TC_RUN_PHASE_COUNT for "", which means all; else -1 (threshold.c). */
int tc_metrics_find_phase(const char *tags);

/* Whether the run has shown so far what metrics of this source are made of (threshold.c). */
bool tc_metrics_has_source(const struct tc_metrics *m, enum tc_metric_source source);

/* Read the modelled processor, if there is one: after a decision was counted, and before m->phase ends (basis.c). */
void tc_metrics_pace_decision(struct tc_metrics *m, struct pace *pace, uint64_t now_ns);
void tc_metrics_pace_phase(struct tc_metrics *m, uint64_t now_ns);

/* A metric of the source TC_FROM_PROCESSES, for a result of tc_metrics_find_phase; NaN without data (resources.c). */
double tc_metrics_measure_resource(const struct tc_metrics *m, enum tc_metric_id id, int phase);

/* A metric of the source TC_FROM_REPLICAS, for one replica or for TC_NODE_NONE; NaN without data (replicas_table.c). */
double tc_metrics_measure_replicas(const struct tc_metrics *m, enum tc_metric_id id, const char *statistic,
                                   uint32_t node);

/* Makes the list of scalars (report.c). */
void tc_metrics_make_list(struct tc_metrics *m);

#endif
