/* A gate on a running cluster. It cannot renew that cluster, so it announces what cannot be undone, does that last, and
 * ends once a run has changed the cluster. */
#ifndef TC_GATE_RUNNING_H
#define TC_GATE_RUNNING_H

#include "gate.h"

/* Whether the gate intercepts, and the case signs messages for which the cluster punishes the traitor. */
bool tc_gate_is_punishable(const struct tc_gate_request *request, const struct tc_suite_case *what);

/* Whether the gate intercepts a cluster that punishes, and that has an expendable replica. */
bool tc_gate_may_punish(const struct tc_gate_request *request);

/* Notes what the planned runs cannot undo. Unless the gate is quiet, it also prints that, after the cluster's plan.
 * TC_EIO; TC_EINTERRUPTED. */
int tc_gate_announce(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err);

/* Prints the plan of each case in the order of the runs, and changes nothing. Returns 0, the highest exit code of a
 * refusal, or an error of tc_gate_plan and tc_jobs_run_foreground. */
int tc_gate_dry(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err);

/* The note in a run's result.json which says that the cluster was not restored; NULL: it has none. Borrowed. */
const char *tc_gate_find_unrestored(const json_t *run);

/* True if the run in `dir` has left the cluster changed, so that no further one may follow. The result then says why.
 */
bool tc_gate_note_change(struct tc_gate_result *result, const char *name, const char *dir);

#endif
