/* The recorded decisions of a run as a kind of attack, whatever script or strategy made them.
 *
 * The spec has `words`, which tc_job_load turns into the request of the hunt's runs, and these optional members:
 *
 *   strategy       the name of a strategy of injectors/adversary; without it the scenario's attack runs
 *   limits         struct tc_adversary_limits, as by tc_recorded_pack_limits
 *   decisions_max  as in struct tc_decisions_header
 *   repeat         the line that repeats the hunt, for the report
 *
 * The attack is {seed, index}, where `index` is as in struct tc_trial_request. After shrinking it has the numbers of
 * the remaining decisions as `parts`, and its run has `traitors`, `first_bad` and `cause`, which is one of "network",
 * "traitor", "forged" and "outside". The other seeds and the controls are runs of the strategy itself. The directory
 * gets decisions.jsonl and shrunk.jsonl, with their runs in full/ and shrunk/. With the count `shrink_runs` 0, it gets
 * only the former. */
#ifndef TC_RUNNER_RECORDED_H
#define TC_RUNNER_RECORDED_H

#include "triage.h"

struct tc_adversary_limits;

/* For the simulation, and for real processes. A live run cannot be replayed, so set `shrink_runs` to 0 for it. */
extern const struct tc_attack_kind tc_kind_simulated, tc_kind_recorded;

json_t *tc_recorded_pack_limits(const struct tc_adversary_limits *limits);

#endif
