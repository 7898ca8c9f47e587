/* Narrows the findings of a violated run in virtual time: to the points of its walk that each needs, and to the file
 * with the loss that the first one needs. It adds the answers to the run's result.json and report. The verdict stays as
 * it is. Known and waived findings are left out. */
#ifndef TC_RUNNER_NARROW_H
#define TC_RUNNER_NARROW_H

#include "proxy/runner/work/source.h"

/* Whether a run with this result.json has anything to narrow. For the worker that has made the run. */
bool tc_narrow_is_needed(const json_t *result);

/* Narrows the run that this request has made in `dir`, and prints the answers unless it is quiet. */
void tc_narrow_run(const struct tc_run_request *request, const char *dir);

/* Does that in a batch. Set its `name` and `take`, and if needed `owner` and `need`. Its `tests` have `words`, which
 * made the run, with its seed and date; `dir`; and optionally `ids`, the only identities to narrow. The outcome has:
 *
 *   lines     for the terminal, after the run's verdict: each {label, text}, such as "shortest" and a command
 *   variants  further points that are worth a run each, such as "A, kill; A, torn". A walk makes such a pair only by
 *             chance, and each kind of damage can end in another error */
void tc_narrow_add(struct tc_campaign *campaign, struct tc_test_batch batch);

/* Prints the `lines` of an outcome. */
void tc_narrow_print(const json_t *outcome);

#endif
