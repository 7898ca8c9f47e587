/* The *outcome* of a run is what a verdict needs of its result.json. It never changes afterwards: known, waived and
 * quarantined are states of its findings and thresholds, which suite/verdict.c weighs. Empty members are left out.
 *
 *   seed, exit    as text, and as a number. A run that was not made has no `exit`
 *   status        a gate's verdict apart from findings and thresholds: "passed", "inconclusive", "not tested", "not
 * run", "skipped" or "error". It is "violated" only for a breach that `findings` does not list text          why the
 * status is not "passed" findings      as tc_found_write has them, each new or waived breaches      what describes a
 * violation, the deciding one first: `finding`, `text`, `because`, `file`, `first_bad` thresholds    the missed ones,
 * each with its metric as `finding`, and a `text` omissions     the reason for each part that could not be tested. The
 * part "" is the whole case inapplicable  why the attack has found that it does not apply can_retry     only the
 * situation of its attack did not arise, so that another seed may help lacks_check   it has not come to the checks of
 * its attack. Delete this if other runs take its remaining tests excused       members that replace the others if all
 * its findings are known unrestored, punishment   how it has changed a running cluster directory, seconds       where
 * it is, and how long it took; tc_outcome_take adds them
 *
 * Further members only describe it, such as `repeat`, `claims`, `remarks` and `summary`.
 *
 * A *case's result* is what the sources of `turncoat run` return:
 *
 *   runs        the scenario's name
 *   outcomes    in the order of the plan
 *   exit        the worst exit code of these
 *   omissions, remarks, notes   of the whole case; `notes` are sentences
 *
 * Their spec has these members beside those of proxy/commands/cli/runner.h:
 *
 *   name        of the scenario. Its runs are in OUT/NAME
 *   words       of a run, without --seed
 *   world       its name
 *   need        an enum tc_batch_need
 *   can_renew   turncoat starts the cluster, so that each run has a fresh one */
#ifndef TC_RUNNER_OUTCOME_H
#define TC_RUNNER_OUTCOME_H

#include "proxy/runner/work/source.h"

/* ---- in a worker ---- */

/* Makes the run of these words with this seed in a new directory OUT/NAME/TIME-SEED, and returns its outcome, also if
 * the run could not begin. It adds --known. A gate's run that passes loses its large files. Unless `result` is NULL,
 * *result gets the run's result.json or NULL, which the caller releases. NULL: the directory could not be made. */
json_t *tc_outcome_make_run(const struct tc_job *job, const json_t *words, uint64_t seed, json_t **result,
                            struct tc_error *err);

/* The pure part of that. `result` is NULL if the run has none, and `error` then says why. */
json_t *tc_outcome_of_run(const json_t *result, int exit_code, const char *error);

/* ---- in a source ---- */

/* A copy of the outcome of a batch that is not ELSEWHERE, with its directory and time. If the batch has none, this is
 * an outcome with the status "not run" or "error". */
json_t *tc_outcome_take(const struct tc_batch_end *end, uint64_t seed);

/* Whether a running cluster must get no further run after this outcome, as a clause for tc_scope_stop_all. NULL: it may
 * get one. The findings are not looked at. Static. */
const char *tc_outcome_find_damage(const json_t *outcome);

/* The result of a case with these outcomes, which it takes over. Add to it by the functions below. */
json_t *tc_outcome_conclude(const struct tc_scope *scope, json_t *outcomes);

/* Records in an outcome or a case's result why a part could not be tested. A gate is then inconclusive, unless its
 * suite names that part. In a case's result it raises an exit code of 0 to 3. */
void tc_outcome_omit(json_t *object, const char *part, const char *format, ...) __attribute__((format(printf, 3, 4)));
/* Adds a remark to either, unless it has one of this kind and name. A `name` of NULL stands for the text. */
void tc_outcome_remark(json_t *object, const char *kind, const char *name, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Adds a sentence to the notes of either. */
void tc_outcome_note(json_t *object, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
