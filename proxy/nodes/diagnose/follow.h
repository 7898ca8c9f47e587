/* Queries to the nodes over RPC, and what is known of their executions with or without these. */
#ifndef TC_DIAGNOSE_FOLLOW_H
#define TC_DIAGNOSE_FOLLOW_H

#include "checks.h"

/* True if at least one node can be queried. */
bool tc_run_can_query(const struct tc_run_checks *checks);
/* Number of replicas with known executions, from their output or by queries. */
uint32_t tc_run_reporting(const struct tc_run_checks *checks);
/* True if a bad signature is reported, by turncoat or by the output of a replica. */
bool tc_run_reports_complaints(const struct tc_run_checks *checks);

#define TC_RUN_LEFT_OUT_MAX 480 /* bytes, with the NUL */

/* Lists in `text` what was missing in the nodes' answers, as one line for the report: complete entries, and "and 3
 * more" if there is no room for all; "" if nothing. Call while the world is open. */
const char *tc_run_left_out(const struct tc_run_checks *checks, char text[static TC_RUN_LEFT_OUT_MAX]);
/* For struct tc_live_config; {0} if no node can be queried. */
struct tc_live_feed tc_run_feed(struct tc_run_checks *checks);

/* Starts the built-in load with the first phase, and asks for the mempools while the judge needs them. */
void tc_run_load_observe(struct tc_run_checks *checks, const struct tc_observation *observation);

#endif
