/* The recorded decisions of a run as a kind of attack, whatever script or strategy made them.
 *
 * The spec has `words`, which tc_job_load turns into the request of the hunt's runs, and these optional members:
 *
 *   strategy       the name of a strategy of injectors/adversary; without it the scenario's attack runs
 *   decisions_max  as in struct tc_decisions_header
 *   repeat         the line that repeats the hunt, for the report
 *
 * The attack is {seed, index}, where `index` is as in struct tc_trial_request. After shrinking it has the numbers of
 * the remaining decisions as `parts`, and its run has `traitors` and `cause`, an enum tc_hunt_cause. The stored
 * run adds `first_bad`. The seed is another one if that gave a better attack. The other seeds, the controls and the
 * live runs are runs of the strategy or script itself.
 *
 * The stage repeat stores the whole run as full/ and decisions.jsonl, and the stage store the shrunk one as shrunk/ and
 * shrunk.jsonl. A live run has no recording, so set `shrink_runs` and `seeds` to 0 for it. Its files are in shrunk/. */
#ifndef TC_RUNNER_RECORDED_H
#define TC_RUNNER_RECORDED_H

#include "triage.h"

/* For the simulation, and for real processes. */
extern const struct tc_attack_kind tc_kind_simulated, tc_kind_recorded;

#endif
