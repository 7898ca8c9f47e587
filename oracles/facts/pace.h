/* The time that a cluster may take for its next decision, from the protocol's timers and from the speed of the machine
 * before the attack. Pure. */
#ifndef TC_PACE_H
#define TC_PACE_H

#include "oracle.h"
#include "proxy/base/order.h"

#define TC_PACE_GUARD 3  /* factor on the protocol's own bound while the machine's speed is not known */
#define TC_PACE_WAITS 10 /* factor on the longest wait before the attack once it is known */

/* A zeroed struct is ready for use. */
struct tc_pace {
    uint64_t timeout_ns[TC_REPLICAS_MAX]; /* view timer that each replica reported; 0: none */
    uint64_t calm_ns;                     /* longest wait between two decisions before the attack */
    uint64_t calm_decisions;              /* number of decisions before the attack */
    uint64_t decisions;                   /* number of all decisions */
    uint64_t stall_ns;                    /* longest stall by which timers may still be backed off */
    /* highest round of the sequence number in progress, where views restart with each sequence number */
    uint64_t round;
    uint32_t misses; /* waits that the judge was asked to follow up */
    bool attacked;
    bool is_stated;      /* an earlier run has shown that the cluster decides steadily, and how fast */
    bool is_done;        /* the load has ended, and no work is left */
    bool needs_mempools; /* a transaction is overdue; the oracle inclusion keeps this current */
};

/* Takes the longest wait for a decision from an earlier run without faults, in place of a warm-up. 0: there is none. */
void tc_pace_state(struct tc_pace *pace, uint64_t calm_ns);

/* Whether the message names the sender's own height and round. A relayed message does not. */
bool tc_pace_tells_place(const struct tc_protocol *protocol, const struct tc_message *message);

/* Records the round that a correct replica names for a sequence number after the last decided one. */
void tc_pace_message(struct tc_pace *pace, const struct tc_oracle_env *env, const struct tc_observation *observation,
                     uint64_t decided);

/* The longest view timer in force among the running replicas. */
uint64_t tc_pace_timeout_ns(const struct tc_pace *pace, const struct tc_oracle_env *env);

/* The bound by the protocol's own timers, or a third of the scenario's bound. */
uint64_t tc_pace_own_ns(const struct tc_pace *pace, const struct tc_oracle_env *env);

/* The bound that waits are judged by from now on. */
uint64_t tc_pace_bound_ns(const struct tc_pace *pace, const struct tc_oracle_env *env);

/* The bound for one replica or client while the others go on. A scenario's bound is for the cluster: it can only
 * lengthen this one. */
uint64_t tc_pace_single_bound_ns(const struct tc_pace *pace, const struct tc_oracle_env *env);

/* The longest wait that is no violation of this bound. A bound that turncoat derives has an error: a quarter of it, and
 * a view timer that may just have been started, at most another quarter. One that the scenario states has none. */
uint64_t tc_pace_limit_ns(const struct tc_pace *pace, const struct tc_oracle_env *env, uint64_t bound_ns);

/* Lets the judge follow up the wait of this finding, if turncoat has derived its bound. Returns the id for
 * env->end_miss, or 0 if there is nothing to follow. */
uint64_t tc_pace_follow(struct tc_pace *pace, const struct tc_oracle_env *env, uint64_t since_ns, uint64_t bound_ns,
                        struct tc_finding *f);

/* Calls env->end_miss if `*id` is not 0, and makes it 0. */
void tc_pace_end_miss(const struct tc_oracle_env *env, uint64_t *id, bool has_recovered, uint64_t now_ns);

/* The time without a decision after which the end of a phase waits for the next one. */
uint64_t tc_pace_pause_ns(const struct tc_pace *pace, const struct tc_oracle_env *env);

/* 0 if `then_ns` is not earlier. */
static inline uint64_t tc_since_ns(uint64_t now_ns, uint64_t then_ns)
{
    return now_ns > then_ns ? now_ns - then_ns : 0;
}

#endif
