/* An attack that asks to begin again (c:again). The phases `during` and `after` then take turns, and the oracles judge
 * each turn like the only one of a run. */
#ifndef TC_RUN_REPEATED_ATTACK_H
#define TC_RUN_REPEATED_ATTACK_H

#include "proxy/run/session/decisions.h"

struct tc_run;

/* Zeroed at the start of a run. */
struct tc_run_again {
    struct tc_earlier_attacks earlier;
    bool is_due;                        /* the phase after the attack is over, and the attack begins again */
    bool has_waited;                    /* that phase went on for the cluster to become whole */
    bool is_after;                      /* that phase has begun */
    uint64_t after_ns;                  /* when it began */
    uint64_t goal, top;                 /* the highest sequence number that was decided then, and by now */
    uint64_t executed[TC_REPLICAS_MAX]; /* the latest of each replica; 0: none */
    uint64_t began_real_ns;             /* of the present attack, where the world has real_ns */
};

/* Call it for every observation that the judge gets. */
void tc_run_again_observe(struct tc_run *run, const struct tc_observation *observation);

/* Call it when the claims of the phase after the attack are settled. True: that phase must go on, because the cluster
 * is not yet whole. False: the phase ends, and `is_due` tells whether the attack begins again. */
bool tc_run_again_must_wait(struct tc_run *run, uint64_t now_ns);

/* Call it when the phase after the attack has ended. True: the attack begins again, and the lengths of the phases count
 * from zero. */
bool tc_run_again_begin(struct tc_run *run);

/* Call it before the judge finishes. If the script has asked in vain to begin again, the run becomes inconclusive,
 * unless the request has `attacks_real_ns`. */
void tc_run_again_end(struct tc_run *run);

#endif
