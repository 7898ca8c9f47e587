/* Which point of a walking attack, such as a crash point or a field, does a finding need? The attack lists its tries in
 * result.json (lua/attacks/lib/trail.lua). The last try before a finding is usually its cause, but a fork or a damaged
 * file can show later. So the last few are repeated on a fresh cluster: each alone, and then the last one with
 * earlier tries on the same replica. For example, a kill leaves unsynced data for a later loss of power. */
#ifndef TC_RUN_SHORT_ATTACK_H
#define TC_RUN_SHORT_ATTACK_H

#include "losses.h"
#include "reports/json.h"

/* Gives `point` and `repeat` to each of the result's causes for which such a run has the same id. Known and waived
 * causes are left out. `lean` is the run's request, but lean and with a shared `outcome`. Returns whether the result
 * has changed. A run that fails or is interrupted ends the search. If no single crash shows a cause, the result gets
 * `variants`. */
bool tc_run_find_short_attacks(const struct tc_run_request *lean, tc_run_trial_function *run_trial, json_t *result);

#endif
