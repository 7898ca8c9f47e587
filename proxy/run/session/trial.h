/* One simulated run from scenario to verdict, without a run directory: a hunt runs thousands of them per second. Keys,
 * cluster and world are kept between runs; engine, replicas, oracles and script start again, so that a run gives the
 * same result in a used trial as in a new one. Does no I/O, but for naming the place of a replica's crash (guard.h). */
#ifndef TC_TRIAL_H
#define TC_TRIAL_H

#include "proxy/worlds/sim/sim.h"
#include "session.h"

/* What all runs of a hunt share. All pointers are borrowed until the trial is freed. */
struct tc_trial_setup {
    const struct tc_scenario *scenario;
    const char *lua_dir;
    const struct tc_adversary_class *strategy; /* NULL: the scenario's own attack */
    struct tc_adversary_limits limits;
    uint64_t bugs;          /* TC_BUG_BITs of every replica, in addition to the scenario's bug */
    uint64_t decisions_max; /* the run ends after this many decisions since the attack began; 0: only with its phases */
    bool ed25519;           /* Ed25519 signatures instead of the keyed hash */
    bool has_claims;        /* as tc_session_config.has_claims; the phases are not lengthened */
    uint32_t properties;    /* only oracles of these properties: TC_PROPERTY_BITs; 0: all */
    /* Replaces the scenario's world: plan, load, network, disk, clocks, decisions_max and `interrupted` are used. NULL:
     * tc_trial_world. */
    const struct tc_sim_config *world;
};

struct tc_trial_request {
    uint64_t seed;
    uint64_t index;                   /* number of the run in its hunt */
    const struct tc_handler *handler; /* replaces strategy and attack, for replay and ablation; NULL: not replaced */
    /* With `handler`: the replicas for which it signs, which count as faulty from the beginning; NULL: none. */
    const struct tc_nodeset *traitors;
    /* With `handler`: the ledger in which it records its signatures; NULL: the trial's. */
    struct tc_ledger *ledger;
    /* May replace the handler of strategy or attack (NULL: there is none) by one that calls it, such as a tape that
     * records its answers. `handler` is valid until the run ends. NULL: not needed. */
    const struct tc_handler *(*wrap)(void *wrap_self, const struct tc_handler *handler, struct tc_ledger *ledger);
    void *wrap_self;
    struct tc_sink sink; /* also receives every observation and decision; zeroed: not needed */
    bool skips_hash;     /* the result's `hash` is not computed, and is 0 */
};

struct tc_trial_result {
    struct tc_verdict_summary summary; /* `first` is valid until the next run of the trial */
    const struct tc_judge *judge;      /* the outcome of every oracle; also valid until the next run */
    struct tc_nodeset traitors;        /* as chosen when the attack began */
    struct tc_faults faults;
    struct tc_sim_stats stats;
    struct tc_engine_stats engine_stats;
    uint64_t effective, decided, now_ns; /* decided: the largest sequence number that a replica executed */
    uint64_t hash;                       /* of all observations and decisions: equal for equal runs */
};

struct tc_trial;

/* TC_EUSAGE: the scenario has an external cluster or an unknown protocol; TC_ENOT_FOUND: its attack; TC_EMEMORY. Other
 * mistakes in scenario, script or world are found by the first run. */
int tc_trial_new(const struct tc_trial_setup *setup, struct tc_trial **out, struct tc_error *err);

/* Checks the names that the scenario requires or waives, before the first run. TC_EUSAGE: one cannot be meant. */
int tc_trial_check_claim_names(struct tc_trial *trial, struct tc_error *err);

/* Runs the simulation and the oracles. Errors as tc_script_load, tc_sim_open and tc_sim_run; a script error is
 * TC_ESCRIPT. After an error of tc_sim_run, `out` contains the results until then (judge is not NULL), and the trial
 * can be used again. */
int tc_trial_run(struct tc_trial *trial, const struct tc_trial_request *request, struct tc_trial_result *out,
                 struct tc_error *err);

/* Safe on NULL. */
void tc_trial_free(struct tc_trial *trial);

/* Fills in the simulation that the scenario describes: plan, load, network, disk, clocks. The rest of `out` is zeroed.
 * The phases begin after the first decision if there is a phase before the attack, else immediately. */
void tc_trial_world(const struct tc_scenario *scenario, struct tc_sim_config *out);

/* Overwrites the conditions of links in `to` by those of the cluster. Part of tc_trial_world. */
void tc_trial_links(const struct tc_links_spec *spec, struct tc_sim_config *to);

/* Overwrites network, disks and clocks in `to` by those that the scenario sets. Part of tc_trial_world. */
void tc_trial_models(const struct tc_world_spec *spec, struct tc_sim_config *to);

#endif
