/* Tells halts apart by the step of the protocol at which the correct replicas are stuck. */
#ifndef TC_JUDGE_HALT_H
#define TC_JUDGE_HALT_H

#include "oracles/facts/oracle.h"

/* The steps with which a view begins, in their order. */
enum tc_halt_step { TC_HALT_ASK, TC_HALT_NEW_VIEW, TC_HALT_PROPOSE, TC_HALT_VOTE, TC_HALT_STEP_COUNT };

/* What a replica has sent since its last decision. */
struct tc_halt_replica {
    uint64_t decided;                   /* its highest sequence number */
    uint64_t views[TC_HALT_STEP_COUNT]; /* the highest view of each step, plus 1; 0: it has not taken the step */
    uint64_t asked_ns;                  /* when it first asked for its highest view */
    uint64_t restarted_ns;              /* when it last restarted, also before that decision; 0: never */
    bool has_restarted;
};

/* Initialise with {0}. */
struct tc_halt {
    struct tc_halt_replica replicas[TC_REPLICAS_MAX];
    uint64_t front;           /* the highest sequence number that a replica has decided */
    uint64_t fault_front;     /* `front` when a fault was last in force */
    uint64_t fault_decisions; /* the number of the cluster's decisions at that time */
    uint8_t past_kinds;       /* the kinds of fault from which the cluster has recovered */
};

void tc_halt_observe(struct tc_halt *halt, const struct tc_oracle_env *env, const struct tc_observation *o);

/* Whether the finding says that no replica decides any more. */
bool tc_halt_is_of_cluster(const struct tc_finding *finding);

/* Sets the signature of such a finding, unless its cause already explains it. If a single replica is stuck,
 * equivocates or breaks a rule, the signature says whether it has restarted since its last decision, or since the
 * first evidence of its misconduct. The faults of the finding must be filled in. */
void tc_halt_sign(const struct tc_halt *halt, const struct tc_protocol_env *env, struct tc_finding *finding);

/* The finding's mix of faults. Only a halt or a crash has past kinds: a cluster that decides again may still hold the
 * seed of a fork. The faults of the finding must be filled in. */
uint8_t tc_halt_find_mix(const struct tc_halt *halt, const struct tc_finding *finding);

#endif
