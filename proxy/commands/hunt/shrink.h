/* Shrinks the recorded decisions of a run, for hunts and for `turncoat shrink`. */
#ifndef TC_HUNT_SHRINK_H
#define TC_HUNT_SHRINK_H

#include "hunt.h"
#include "proxy/run/outcome.h"

/* ---- shrink_simulated.c ---- */

#define TC_HUNT_READABLE 10 /* decisions; if more are left, further orders and runs are tried */

struct tc_hunt_shrunk {
    bool *left_out; /* malloc'ed; the caller frees */
    struct tc_shrink_result result;
    bool fails; /* the run is violated; otherwise nothing was shrunk */
    struct tc_nodeset signed_for;
    enum tc_hunt_cause cause;
    char first_bad[256]; /* description of the first decision that is needed */
};

/* Shrinks the tape of run `index` of its strategy in `trial` to decisions that still have the finding `id` of `oracle`
 * (both
 * "": the first finding of the whole tape), and determines the cause. After an interrupt, the result is the smallest so
 * far. Errors of tc_trial_run; TC_EMEMORY. */
int tc_hunt_shrink(struct tc_trial *trial, uint64_t seed, uint64_t index, const struct tc_tape *tape,
                   const struct tc_scenario *scenario, const char *oracle, const char *id, struct tc_hunt_shrunk *out,
                   struct tc_error *err);

/* Whether the run has the finding with this identity; if that is "", whether it violates the oracle. */
bool tc_hunt_is_violated(const struct tc_trial_result *result, const char *oracle, const char *id);

/* ---- shrink_virtual.c ---- */

/* The strategy in the header of a shrunk recording: a replay then follows its decisions, and not the attack. */
#define TC_HUNT_RECORDED "script"

/* The finding with the identity of `wanted`. One from an older result has none, and is told by its oracle and rule. If
 * the oracle is "" too, it is the first finding that is not unprovoked, else the first. NULL: there is none. */
const struct tc_outcome_finding *tc_hunt_find_again(const struct tc_run_outcome *outcome,
                                                    const struct tc_outcome_finding *wanted);

/* As tc_hunt_shrink, for a request that replays a tape in virtual time. `finding`, as `wanted` above, is replaced by
 * that of the shrunk run. `job` is the job of a pool that gets a heartbeat after each run, or NULL. Errors of tc_run;
 * TC_EMEMORY; TC_EINTERRUPTED if not even the first run has ended. */
int tc_hunt_shrink_recording(const struct tc_run_request *run, struct tc_outcome_finding *finding, void *job,
                             struct tc_hunt_shrunk *out, struct tc_error *err);

#endif
