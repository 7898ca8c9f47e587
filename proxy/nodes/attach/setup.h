/* The steps of a cluster's `setup`, which run in the clients' network. One that runs beside the replicas is a service.
 * There is one run at a time. Each `void *self` is a struct tc_run_nodes. */
#ifndef TC_ATTACH_SETUP_H
#define TC_ATTACH_SETUP_H

#include "nodes.h"

/* Starts the steps that precede the replicas, and waits until each has ended or is ready. Call it once the supervisor
 * runs, before anything else reads its events. TC_EUNREACHABLE with a step's last output; TC_EINTERRUPTED; errors of
 * tc_commands_start and tc_commands_end_step. */
int tc_run_setup(struct tc_run_nodes *nodes, struct tc_error *err);

/* Gives the output of the services to `live`, which logs it as that of clients. NULL: closes it. */
void tc_run_setup_release(struct tc_live *live);

/* `begin` of struct tc_live_starting: starts the clients' command and the steps that run with it. */
int tc_run_setup_start_load(void *self, struct tc_error *err);

/* `ended` of the same. The failure of a service that the replicas need aborts the run. */
bool tc_run_setup_handle_exit(void *self, uint16_t node, int status, const char *output);

/* The steps without which the run went on, and why; "": none. Static. */
const char *tc_run_setup_note(void);

#endif
