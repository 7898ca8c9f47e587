/* The cost of a decision: messages and bytes between replicas, counted in a simulated run without failures. */
#ifndef TC_TRIAL_COST_H
#define TC_TRIAL_COST_H

#include "trial.h"

struct tc_cost_point {
    const struct tc_protocol *protocol;
    uint32_t n;
    uint64_t formula;   /* messages per decision by the protocol's formula: protocol->cost(protocol, n) */
    uint32_t decisions; /* number of counted decisions, consecutive, after the beginning of the run */
    /* Messages of the types in the formula, including retransmissions. */
    uint64_t messages_min, messages_max; /* of one decision */
    uint64_t messages, bytes;            /* of all counted decisions */
    uint64_t apart;                      /* messages of other types, in the whole run */
    enum tc_status verdict;              /* of the oracles over the run */
};

/* Runs `scenario` with this protocol and number of replicas until `decisions` are counted. TC_EUSAGE: unknown protocol,
 * or it has no formula; TC_EINTERNAL: too few decisions within the scenario's phases; others as tc_trial_run. */
int tc_cost_measure(const struct tc_scenario *scenario, const char *lua_dir, const char *protocol, uint32_t n,
                    uint32_t decisions, uint64_t seed, struct tc_cost_point *out, struct tc_error *err);

#endif
