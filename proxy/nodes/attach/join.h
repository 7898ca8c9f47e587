/* Replicas that start late or empty, and what they need to fetch a snapshot. */
#ifndef TC_ATTACH_JOIN_H
#define TC_ATTACH_JOIN_H

#include "nodes.h"

/* Why no replica can join by a snapshot; NULL: one can. Static. */
const char *tc_run_snapshot_obstacle(const struct tc_run_nodes *nodes);

/* Keeps the attack's late replicas from starting. Call it once for each run, before the replicas start. TC_EUSAGE: a
 * recording names a late replica that the cluster lacks. */
int tc_run_joins_open(struct tc_run_nodes *nodes, struct tc_error *err);

/* Call it for each observation: a node that fetches a snapshot is told to trust a recent decision. */
void tc_run_joins_observe(const struct tc_observation *observation);

/* Callback of struct tc_live_config: `self` is a struct tc_run_nodes. */
int tc_run_prepare_join(void *self, uint16_t node, enum tc_how how, struct tc_error *err);

/* True if this address in the node's network is its gateway: a port of turncoat's that leads to another node's RPC. */
bool tc_run_is_gateway(uint16_t node, const struct tc_endpoint *address);

/* Starts the other half of a connection to the node's gateway. As tc_connect_start. */
int tc_run_connect_gateway(struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err);

#endif
