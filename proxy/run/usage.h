/* Samples what the replicas use, and makes the control run of a flood.
 *
 * A run cannot start another one before its verdict. So a run that suspects growth ends without a report. The same seed
 * then runs without the flood, and once more with it. Only that last run leaves files. */
#ifndef TC_RUN_USAGE_H
#define TC_RUN_USAGE_H

#include "run.h"

struct tc_run;

/* Call it once the session has begun. It does nothing in a world without processes, nor do the next four then.
 * TC_EMEMORY. */
int tc_run_usage_open(struct tc_run *run, struct tc_error *err);

/* Takes a sample if one is due. It uses no timer of its own, which would change a run in virtual time. */
void tc_run_usage_poll(struct tc_run *run, uint64_t now_ns);

/* Call it with each phase and each check. */
void tc_run_usage_observe(struct tc_run *run, const struct tc_observation *observation);

/* Call it when a run has ended without an error. It sets result->flood and result->control_ns. */
void tc_run_usage_end(struct tc_run *run, struct tc_run_result *result);

/* Call it after the session has ended. */
void tc_run_usage_close(struct tc_run *run);

/* For a result with control_ns: makes the two further runs, and replaces the result. Errors as tc_run. */
int tc_run_confirm_growth(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err);

#endif
