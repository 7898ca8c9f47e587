/* Narrows the findings of a violated run in virtual time: to the points of its walk that each needs, and to the file
 * with the loss that the first one needs. It opens a triage for each, and adds the answers to the run's result.json and
 * report. The verdict stays as it is. Known and waived findings are left out.
 *
 * The spec has `words`, which made the run, with its seed and date; `dir`, its directory; and optionally `ids`, the
 * only identities to narrow. The result has:
 *
 *   causes    for each finding that a shorter run has shown, {id, point, repeat}, as in the run's `causes`
 *   first     the run's `first` as it is then, if its losses were narrowed
 *   lines     for the terminal, after the run's verdict: each {label, text}, such as "shortest" and a command
 *   variants  further points that are worth a run each, such as "A, kill; A, torn". A walk makes such a pair only by
 *             chance, and each kind of damage can end in another error */
#ifndef TC_RUNNER_NARROW_H
#define TC_RUNNER_NARROW_H

#include "proxy/runner/work/source.h"

extern const struct tc_test_source tc_source_narrow;

/* Whether a run with this result.json has anything to narrow. For the worker that has made the run. */
bool tc_narrow_is_needed(const json_t *result);

/* As tc_triage_add. */
void tc_narrow_add(struct tc_campaign *campaign, struct tc_test_batch batch);

/* Prints the `lines` of a result. */
void tc_narrow_print(const json_t *result);

#endif
