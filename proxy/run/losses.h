/* Which of the data that a loss of power took does a finding need? A run in virtual time repeats exactly, so it can be
 * made again with a loss that spares some files: first all of them, and then all but one. */
#ifndef TC_RUN_LOSSES_H
#define TC_RUN_LOSSES_H

#include "proxy/worlds/virtual/warp.h"
#include "run.h"

/* Makes one run in virtual time. 0, or an error as of tc_run. */
typedef int tc_run_trial_function(const struct tc_run_request *request, const struct tc_warp_trial *trial,
                                  struct tc_error *err);

/* If the request's run was violated after such a loss, makes up to nine further runs, adds the answer to result.json
 * and the report, and prints it. The verdict stays as it is, also if a trial fails or is interrupted. Does nothing for
 * a replay, for a run that is part of a hunt, and for a known finding. Before that, it finds and publishes the short
 * attacks of a walk (short_attack.h). */
void tc_run_narrow_losses(const struct tc_run_request *request, const struct tc_run_result *result,
                          tc_run_trial_function *run_trial);

#endif
