/* What the kinds of attack share: a run in a worker, and its form as JSON. */
#ifndef TC_RUNNER_TRIAGE_RUNS_H
#define TC_RUNNER_TRIAGE_RUNS_H

#include "proxy/run/outcome.h"
#include "proxy/run/run.h"

#include <jansson.h>

/* Makes the run without printing, and returns its outcome, which is valid until the next call. Without a directory, the
 * run is lean. `result` may be NULL. NULL: errors of tc_run; TC_EMEMORY; TC_EINTERRUPTED; or the run has ended with an
 * error, and without a finding. */
const struct tc_run_outcome *tc_triage_run(struct tc_run_request request, struct tc_run_result *result,
                                           struct tc_error *err);
/* The outcome of the last run as far as it came, also if that has failed. NULL: there was none. */
const struct tc_run_outcome *tc_triage_get_last(void);

/* {id, oracle, rule, has_rule, property, text, because, last_words, without_attack, mix}; `mix` is a number. */
json_t *tc_triage_describe_finding(const struct tc_outcome_finding *finding);
/* The run of triage.h: {findings, traitors, duration_ns}. NULL for NULL. */
json_t *tc_triage_describe_run(const struct tc_run_outcome *outcome);

/* Makes the run in the directory DIR/NAME, and copies its recording, if it has one, to DIR/FILE. An interrupted run
 * leaves neither, because its report would not show the finding. Returns as tc_triage_run. */
const struct tc_run_outcome *tc_triage_store_run(struct tc_run_request request, const char *dir, const char *name,
                                                 const char *file, struct tc_error *err);
/* Copies the recording of a run's directory to this path. TC_EIO. */
int tc_triage_copy_recording(const char *run_dir, const char *to, struct tc_error *err);

#endif
