/* The health of each replica over a whole run, and the correct replicas that stand out from their peers. That is
 * statistics, so only a threshold makes it a failure. Pure; its memory is bounded. */
#ifndef TC_METRICS_REPLICAS_H
#define TC_METRICS_REPLICAS_H

#include "metrics.h"
#include "oracles/facts/text.h"

/* The respects in which a replica can stand out. */
enum tc_symptom {
    TC_SYMPTOM_CERTIFICATES,
    TC_SYMPTOM_ROUNDS,
    TC_SYMPTOM_LAG,
    TC_SYMPTOM_REFUSED,
    TC_SYMPTOM_UNDECIDED,
    TC_SYMPTOM_COUNT
};

/* What shows the signers of a certificate, from the weakest source to the strongest. */
enum tc_signers_source { TC_SIGNERS_UNKNOWN, TC_SIGNERS_VOTES, TC_SIGNERS_CERTIFICATES, TC_SIGNERS_BLOCKS };

/* How often a replica could have shown a symptom while no fault would have explained it, and how often it did. */
struct tc_tally_of_symptom {
    uint64_t chances, cases;
};

/* A value that is not known is NaN. metrics.def says what they measure. */
struct tc_replica_health {
    double certificate_share;
    double rounds_led, rounds_lost;
    double lag_max, lag;
    double requests_accepted, requests_refused, requests_undecided;
    struct tc_tally_of_symptom own[TC_SYMPTOM_COUNT];
    struct tc_tally_of_symptom peers[TC_SYMPTOM_COUNT]; /* the sum over the peers that it was compared with */
    uint32_t compared, symptoms;                        /* bit sets of enum tc_symptom */
    uint32_t reported;                                  /* the symptoms of which an oracle tells as well */
};

struct tc_health_table {
    uint32_t n;            /* 0: the table is not made yet */
    uint64_t certificates; /* that were counted */
    enum tc_signers_source source;
    struct tc_replica_health rows[TC_REPLICAS_MAX];
};

/* The table that tc_metrics_add_replicas has made. Borrowed. */
const struct tc_health_table *tc_metrics_health(const struct tc_metrics *m);

/* Appends a clause on each wanted symptom of the replica, with "; " before it if `t` is not empty. */
void tc_health_describe(const struct tc_metrics *m, uint32_t node, uint32_t wanted, struct tc_text *t);

/* The names in result.json; static. That of TC_SIGNERS_UNKNOWN is NULL. */
const char *tc_symptom_name(enum tc_symptom symptom);
const char *tc_signers_source_name(enum tc_signers_source source);

#endif
