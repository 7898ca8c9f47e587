/* Replicas that store no votes (`stores_votes = false`). After a restart, such a replica is one of the f faulty ones
 * for the sequence numbers at which it was working: it may contradict what it had sent there. It must still keep its
 * decisions, run and catch up. Pure. */
#ifndef TC_JUDGE_RESTARTS_H
#define TC_JUDGE_RESTARTS_H

#include "oracles/facts/oracle.h"

/* Zeroed: no replica has restarted. */
struct tc_restarts {
    struct tc_restart_replica {
        uint64_t decided, spoken; /* the highest sequence numbers of its decisions, and of its own statements */
        size_t window;            /* 1 + the index of its latest window; 0: none */
        bool is_unlinked;         /* its new process has no connection yet, so the old one's bytes may still come */
    } replicas[TC_REPLICAS_MAX];
    struct tc_restart_window {
        uint16_t node;
        uint64_t first, last; /* sequence numbers */
    } * windows;
    size_t window_count, window_size;
};

void tc_restarts_free(struct tc_restarts *restarts);

/* Grants and ends TC_EXCUSE_RESTARTED. False: out of memory. */
bool tc_restarts_observe(struct tc_restarts *restarts, const struct tc_oracle_env *env,
                         const struct tc_observation *observation);

/* The replicas that are faulty at the finding's sequence number; without one, at present. */
struct tc_nodeset tc_restarts_find_faulty(const struct tc_restarts *restarts, const struct tc_oracle_env *env,
                                          const struct tc_finding *finding);

#endif
