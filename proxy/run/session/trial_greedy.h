/* Greedy search for the combination of actions that slows a cluster down most, for the strategy `performance`
 * (injectors/adversary/adversary.h). Each round measures every action in combination with the worst ones of all earlier
 * rounds, and adds the new worst one. A run is measured in decisions per virtual second; the damage is the baseline's
 * rate divided by the run's, with the same seed. The result depends only on scenario and seed, so all processes of a
 * hunt find the same.
 *
 * Lee, Hoque, Killian, Nita-Rotaru: Gatling, NDSS'12, section 4.3 (greedy choice of actions). */
#ifndef TC_TRIAL_GREEDY_H
#define TC_TRIAL_GREEDY_H

#include "trial.h"

#define TC_GREEDY_SEEDS          3    /* seeds per action */
#define TC_GREEDY_GAIN_MIN       1.05 /* a round that slows the cluster by a smaller factor ends the search */
#define TC_GREEDY_CANDIDATES_MAX 512  /* actions of a protocol; later ones are ignored */
#define TC_GREEDY_WORST          5    /* actions kept of each round */

struct tc_greedy_action {
    uint32_t candidate; /* its description: tc_performance_text */
    double times;       /* slowdown relative to the baseline, together with the actions of earlier rounds */
};

struct tc_greedy_round {
    uint32_t worst_count;
    struct tc_greedy_action worst[TC_GREEDY_WORST]; /* in descending order; equal ones by number */
};

/* Zero-initialise, and set `seed`. */
struct tc_greedy {
    uint64_t seed;
    uint32_t round_count; /* completed rounds */
    struct tc_greedy_round rounds[TC_PERFORMANCE_TOGETHER];
    bool ended; /* the last round gained too little, or the maximum number of actions was reached */
    /* of the current round: */
    uint32_t measured; /* measured candidates */
    double baseline[TC_GREEDY_SEEDS];
};

/* Measures the next action of the current round, in TC_GREEDY_SEEDS runs. `trial` must have the strategy performance,
 * and `protocol` be its protocol. Does nothing after the end of the search. Errors as tc_trial_run. */
int tc_greedy_step(struct tc_greedy *greedy, struct tc_trial *trial, const struct tc_protocol *protocol,
                   struct tc_error *err);

/* The actions that each round measures. */
uint32_t tc_greedy_count_actions(const struct tc_protocol *protocol);
/* The number of completed rounds that tc_greedy_index needs for run number `run`, if each has `count` actions. */
uint32_t tc_greedy_needs(uint32_t count, uint64_t run);

/* The index of the strategy in run number `run`: first the baseline, then each action alone, each with the worst of
 * round one, each with the worst of rounds one and two, and then pairs. If the search ended early, pairs follow its
 * last round. The needed rounds (tc_greedy_needs) must be complete. */
uint64_t tc_greedy_index(const struct tc_greedy *greedy, const struct tc_protocol *protocol, uint64_t run);

#endif
