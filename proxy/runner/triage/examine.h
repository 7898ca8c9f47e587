/* Between the planning half of a triage (stages.c) and its workers (examine.c). */
#ifndef TC_RUNNER_TRIAGE_EXAMINE_H
#define TC_RUNNER_TRIAGE_EXAMINE_H

#include "triage.h"

/* The kind that tc_triage_add has named in this spec. A worker inherits the kinds from the command. */
const struct tc_attack_kind *tc_triage_get_kind(const json_t *spec);
struct tc_triage_counts tc_triage_get_counts(const json_t *spec);
/* Adds to the `hits` and `of` of a rate. */
void tc_triage_count(json_t *rate, int64_t hits, int64_t of);

/* The hints of both are the result so far. The first does the stages before store, and returns the result after them.
 * The second runs the attack in the `mode` of its tests, with the seed of the `number` there, and up to `tries` times.
 * Its outcome is a rate with the last `run`, and the `finding` in that. */
tc_work_fn tc_triage_examine, tc_triage_run_attack;

#endif
