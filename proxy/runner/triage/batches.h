/* Between the planning half of a triage (stages.c) and its workers (batches.c). */
#ifndef TC_RUNNER_TRIAGE_BATCHES_H
#define TC_RUNNER_TRIAGE_BATCHES_H

#include "triage.h"

/* The kind that tc_triage_add has named in this spec. A worker inherits the kinds from the command. */
const struct tc_attack_kind *tc_triage_get_kind(const json_t *spec);
struct tc_triage_counts tc_triage_get_counts(const json_t *spec);
/* As `vary` of the kind. Number 0 is the attack itself. */
json_t *tc_triage_vary(const json_t *spec, const json_t *attack, uint32_t number);

/* The finding of the run that has the id of `wanted`, or NULL. Borrowed. */
json_t *tc_triage_find(const json_t *run, const json_t *wanted);
/* Adds an entry to the list `met`, unless that is full or has the same finding with an attack that is no longer. */
void tc_triage_keep_met(json_t *met, json_t *entry);

/* Runs each of the `attacks` up to `tries` times in this `mode`, or only the first `enough` if all of them show the
 * `finding`. With `writes`, one that shows it is written. The hints are the result so far. The outcome has `hits`, `of`
 * and `met`; `run` and its `attack`, which are the first that showed it or else the last; and `missed`, the number from
 * 1 on of the first attack that did not. */
tc_work_fn tc_triage_run_attacks;

/* Shrinks the `attack` that made the `run`; with `second_seed`, each step must also show the `finding` with the seed of
 * that number. The outcome has the members of struct tc_shrinking, `met`, and `hurried` if the budget is nearly spent.
 * It has no `attack` if the second seed does not show the finding at all. */
tc_work_fn tc_triage_shrink;

#endif
