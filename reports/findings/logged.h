/* The warnings and errors of a finding's run that healthy runs lack. They come from "log_warnings" of result.json. */
#ifndef TC_LOGGED_H
#define TC_LOGGED_H

#include "found.h"

/* Adds the warnings of a run that passed to `healthy`, which is an object that begins empty. Other results, such as
 * those of a hunt or of the simulation, add nothing. */
void tc_logged_add_healthy(json_t *healthy, const json_t *result);

/* Replaces found->logged by at most three lines of the run with this result, the most telling first. A line is like
 * `view.go:12 "invalid proposal"`, and has no control characters. What the run logged before its attack is healthy,
 * too. If there is neither such a time nor a healthy run, there are no lines. `healthy` may be NULL. */
void tc_logged_set_from(const json_t *healthy, const json_t *result, struct tc_found *found);

#endif
