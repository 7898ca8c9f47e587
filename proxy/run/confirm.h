/* A halt or a crash in a run in virtual time that was not faithful counts only if it also shows live. */
#ifndef TC_RUN_CONFIRM_H
#define TC_RUN_CONFIRM_H

#include "run.h"

/* If that has left the request's run inconclusive, runs the request again in the live world and prints the outcome. If
 * the live run is violated, it replaces `result`. Does nothing for a replay, and for a run that is part of a hunt, a
 * probe, a gate or a sweep: those use all cores, and a live run on a loaded machine may halt by itself. */
void tc_run_confirm_live(const struct tc_run_request *request, struct tc_run_result *result);

/* Prints a line after a run's verdict. The label is followed by a text that may quote a replica. */
void tc_run_print_line(const char *label, const char *text);

#endif
