/* Keeps the output of a gate small. A pruned run has "pruned": true in its result.json, and a note on how to get the
 * deleted files. */
#ifndef TC_GATE_PRUNE_H
#define TC_GATE_PRUNE_H

#include "gate.h"

/* Prunes the runs that passed, and the earlier tries of cases that passed, and writes their pages again. Call it after
 * the comparisons and tc_gate_judge. A failure becomes a note of the result. */
void tc_gate_prune(const struct tc_gate_request *request, struct tc_gate_result *result);

/* For a file that could not be read, with the error `status`. If it belongs to a pruned run: TC_ENOT_FOUND, and the
 * text says so and how to get the file. Otherwise returns `status` and leaves `err` alone. */
int tc_gate_explain_pruned(const char *path, int status, struct tc_error *err);

#endif
