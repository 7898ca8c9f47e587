/* The present state of a cluster, for operators: stalls, slowdowns, partitions, participation. It needs no phases, no
 * end and no knowledge of an attack, and changes no verdict. Pure; its memory does not grow. health.c
 * has the definitions. */
#ifndef TC_HEALTH_H
#define TC_HEALTH_H

#include "metrics.h"
#include "oracles/judge/judge.h"

struct tc_health;

/* A ratio that is not known is NaN. */
struct tc_health_state {
    bool is_work_known;            /* decisions and pending work can be seen; else the next three are 0 */
    bool is_stalled;               /* until the next decision */
    uint64_t waiting_ns, limit_ns; /* with pending work since the last decision; more than the limit is a stall */
    bool is_pace_known;            /* else the next four are 0 */
    bool is_slow;
    bool is_by_latency;             /* the next two are latencies; else times with pending work for each decision */
    uint64_t present_ns, usual_ns;  /* of the last window that was slow */
    uint32_t partitions;            /* 0: not known */
    uint8_t group[TC_REPLICAS_MAX]; /* the lowest replica that this one reaches and is reached by */
    double participation[TC_REPLICAS_MAX];
    double messages_per_decision, bytes_per_decision, timer_growth;
    bool has_reverted; /* `reverted` can be counted */
    uint64_t reverted, bad_signatures;
};

/* Both are borrowed for life; the judge may be NULL. NULL if out of memory. */
struct tc_health *tc_health_new(const struct tc_metrics *metrics, const struct tc_judge *judge);
void tc_health_free(struct tc_health *h);

/* Call it for every observation, after judge and metrics have got it. */
void tc_health_observe(struct tc_health *h, const struct tc_observation *observation);

/* Call it several times a second, also while nothing is observed. The result is valid until the next call. */
const struct tc_health_state *tc_health_update(struct tc_health *h, uint64_t now_ns);

#endif
