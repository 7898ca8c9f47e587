/* The *outcome* of a run is what a verdict needs of its result.json. No excuse changes it: known, waived and
 * quarantined are states of its findings and thresholds, which suite/verdict.c weighs. Empty members may be left out.
 *
 *   seed, exit    as text, and as a number. A run that was not made has no `exit`
 *   status        a gate's verdict apart from findings and thresholds: "passed", "inconclusive", "not run" or "error".
 *                 It is "violated" only for a breach that `findings` does not list
 *   text          why the status is not "passed"
 *   findings      as tc_found_write has them, each new or waived
 *   breach        what describes the deciding violation: `id`, `finding`, `text`, `because`, `file`, `first_bad`
 *   thresholds    the missed ones, each with its metric as `finding`, and a `text`
 *   omissions     the reason for each part that could not be tested. The part "" is the whole case
 *   unfit         why the attack was refused as not fitting the cluster
 *   can_narrow    tc_outcome_narrow may find a shorter attack
 *   can_retry     only the situation of its attack did not arise, so that another seed may help
 *   lacks_check   it has not come to the checks of its attack. Delete this if other runs take its remaining tests
 *   excused       members that replace the others if all its findings are known
 *   unrestored, punishment   how it has changed a running cluster
 *   directory, seconds       where it is, and how long it took; tc_outcome_take adds them
 *
 * Further members only describe it, such as `repeat`, `claims`, `remarks` and `summary`.
 *
 * A *case's result* is what the sources of `turncoat run` return:
 *
 *   scenario, source   the names of both
 *   outcomes           in the order of the plan
 *   exit               the worst exit code of these
 *   omissions, remarks, notes   of the whole case; `notes` are sentences
 *
 * Their spec has these members beside those of proxy/commands/cli/runner.h:
 *
 *   name        of the scenario. Its runs are in OUT/NAME
 *   words       of a run, without --seed
 *   world       its name
 *   need        an enum tc_batch_need
 *   can_renew   turncoat starts the cluster, so that each run has a fresh one
 *   is_inside   the runs stay in the source's own directory
 *   prunes      those that pass lose their large files
 *   shows_runs  they are the command itself, and so appear on the terminal */
#ifndef TC_RUNNER_OUTCOME_H
#define TC_RUNNER_OUTCOME_H

#include "proxy/runner/verdict.h"
#include "proxy/runner/work/source.h"
#include "reports/json_items.h"

extern const struct tc_test_source tc_list_source;

/* ---- in a worker ---- */

/* Makes the run of these words with this seed in a new directory OUT/NAME/TIME-SEED, and returns its outcome, also if
 * the run could not begin. It adds --known. Unless `result` is NULL,
 * *result gets the run's result.json or NULL, which the caller releases. NULL: the directory could not be made. */
json_t *tc_outcome_make_run(const struct tc_job *job, const json_t *words, uint64_t seed, json_t **result,
                            struct tc_error *err);

/* The pure part of that. `result` is NULL if the run has none, and `error` then says why. */
json_t *tc_outcome_of_run(const json_t *result, int exit_code, const char *error);

/* Deletes the large files of a run that has passed, and says so in its result and page. */
void tc_outcome_prune(const char *dir);

/* ---- of a search ---- */

/* The `reduce` of their sources. */
json_t *tc_outcome_of_probe(const json_t *result, const char *dir);
json_t *tc_outcome_of_hunt(const json_t *result, const char *dir);
/* What all outcomes have: `exit`, `findings`, and the protocol, world and names of the replicas. */
json_t *tc_outcome_of_result(const json_t *result, const char *dir, int exit_code);
/* Sets `status` and `text` by the exit code that the test would have without its findings and thresholds. */
void tc_outcome_set_status(json_t *outcome, int exit_code, const char *text);

/* ---- in a source ---- */

/* A copy of the outcome of a batch that is not ELSEWHERE, with its directory and time. If the batch has none, this is
 * an outcome with the status "not run" or "error". */
json_t *tc_outcome_take(const struct tc_batch_end *end, uint64_t seed);

/* Whether a running cluster must get no further run after this outcome, as a clause for tc_campaign_stop_all. NULL: it
 * may get one. The findings are not looked at. Static. */
const char *tc_outcome_find_damage(const json_t *outcome);

/* Narrows the findings of a taken outcome (proxy/runner/triage/narrow.h), which then gets `variants`, and its findings
 * their short attacks. It takes over `words`, which have no seed, and `ids`, which may be NULL. */
void tc_outcome_narrow(struct tc_campaign *campaign, const char *name, json_t *words, json_t *ids, json_t *outcome);

/* What the outcome is as a part of a command that excuses nothing. */
enum tc_part_status tc_outcome_weigh(const json_t *outcome);

/* The result of a case with these outcomes, which it takes over. Add to it by the functions below. */
json_t *tc_outcome_conclude(const struct tc_campaign *campaign, json_t *outcomes);

/* Records in an outcome or a case's result why a part could not be tested. A gate is then inconclusive, unless its
 * suite names that part. In a case's result it raises an exit code of 0 to 3. */
void tc_outcome_omit(json_t *object, const char *part, const char *format, ...) __attribute__((format(printf, 3, 4)));
/* Adds a remark to either, unless it has one of this kind and name. A `name` of NULL stands for the text. */
void tc_outcome_remark(json_t *object, const char *kind, const char *name, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Adds a sentence to the notes of either. */
void tc_outcome_note(json_t *object, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The member with this name, which is made first if it is missing. Borrowed. */
json_t *tc_outcome_open(json_t *object, const char *name, json_t *(*make)(void));

#endif
