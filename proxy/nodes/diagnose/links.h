/* Failures of encrypted links, each reported once. */
#ifndef TC_DIAGNOSE_LINKS_H
#define TC_DIAGNOSE_LINKS_H

#include "checks.h"

/* Does nothing if the protocol has no encrypted links. TC_EMEMORY. */
int tc_run_links_open(struct tc_run_checks *checks, struct tc_error *err);
/* Returns true if `text` is a line to print. Call before the judge gets the observation: if a link has not come up when
 * the attack begins or the run ends, the judge is told that its messages are missing. */
bool tc_run_links_observe(struct tc_run_checks *checks, const struct tc_observation *observation,
                          char text[static TC_RUN_LINK_TEXT_MAX]);
/* True if each link is up or it is known why not. `checks` is a struct tc_run_checks (callback of struct
 * tc_world_plan). */
bool tc_run_links_known(void *checks);
/* Finds the next link that is not up, starting at *at (0 for the first call), and describes it in `text`. False: no
 * more. */
bool tc_run_links_missing(struct tc_run_checks *checks, uint32_t *at, char text[static TC_RUN_LINK_TEXT_MAX]);
/* Call before the verdict: the run is inconclusive if a peer of an external cluster accepted connections but never
 * completed a handshake. */
void tc_run_links_end(struct tc_run_checks *checks);
void tc_run_links_close(struct tc_run_checks *checks);

/* True if a vote or proposal has passed that has no replica as its signer. */
bool tc_run_links_have_unknown_signers(const struct tc_run_checks *checks);

#endif
