/* Suspects: replicas whose votes are late, missing or sent to their peers unequally. Suspicion is statistics, not
 * evidence: no verdict depends on it. Pure and bounded. Only delivered messages are read, so nothing of scripts,
 * faults or the ledger is known here. tests/bench/suspects.md has the scores. */
#ifndef TC_SUSPECTS_H
#define TC_SUSPECTS_H

#include "detector.h"
#include "proxy/protocol/protocol.h"

/* One window: at least a second, and longer until the cluster has voted often enough. */
struct tc_suspects_window {
    uint64_t index;            /* 0, 1, … */
    uint64_t begin_ns, end_ns; /* whole seconds; each window begins where the previous one ends */
    uint32_t n;
    struct tc_features features[TC_REPLICAS_MAX];
    struct tc_suspicion suspicions[TC_REPLICAS_MAX];
    struct tc_nodeset named; /* the replicas with a suspicion */
    struct tc_nodeset fresh; /* of these, the ones that none of the ten windows before has named */
};

/* One replica over all windows so far. */
struct tc_suspect {
    uint64_t windows;           /* in which it was named; 0: never, and the rest is zero */
    uint64_t first_ns, last_ns; /* the begin of the first of them, the end of the last */
    struct tc_suspicion worst;  /* the largest deviation for the most frequent reason */
};

struct tc_suspects;

/* protocol and env must outlive it. NULL if out of memory. */
struct tc_suspects *tc_suspects_new(const struct tc_protocol *protocol, const struct tc_protocol_env *env);
void tc_suspects_free(struct tc_suspects *s);

/* Takes every observation of the run, in order. Returns the window that ended with it, valid until the next one ends;
 * mostly NULL. A window ends a second after its end_ns, since votes may take that long. */
const struct tc_suspects_window *tc_suspects_observe(struct tc_suspects *s, const struct tc_observation *observation);

/* The latest window; NULL: none has ended, so nothing is known (a protocol without votes never has one). */
const struct tc_suspects_window *tc_suspects_latest(const struct tc_suspects *s);

/* The record of a replica, 0 to n - 1. */
struct tc_suspect tc_suspects_get(const struct tc_suspects *s, uint32_t replica);

#endif
