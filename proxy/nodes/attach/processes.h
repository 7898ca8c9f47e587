/* The processes of a run: what an attack can do to them, and for a cluster that turncoat did not start, what their
 * relays tell the live world. */
#ifndef TC_RUN_PROCESSES_H
#define TC_RUN_PROCESSES_H

#include "nodes.h"

/* Starts the relays of a cluster that runs already, unless that was done, and reads the replicas' addresses and
 * settings. TC_EMEMORY, TC_EUSAGE, and with interception the errors of tc_run_intercept_check. */
int tc_run_processes_open(struct tc_run_nodes *nodes, struct tc_error *err);
/* Call it once the session has begun. TC_EUNSUPPORTED, TC_EPERMISSION: the attack acts on processes in a way that is
 * not possible here; the error names the replica and the remedy. */
int tc_run_processes_check(struct tc_run_nodes *nodes, struct tc_error *err);
/* The error with which the process of this replica was not found. */
int tc_run_process_missing(uint16_t node, struct tc_error *err);
/* The callbacks for the live world; {0} unless the cluster runs already. */
struct tc_live_running tc_run_processes_running(struct tc_run_nodes *nodes);
/* Restores the network, and resumes the replicas that are paused. Safe if it was not opened. */
void tc_run_processes_close(struct tc_run_nodes *nodes);

#endif
