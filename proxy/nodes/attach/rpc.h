/* Where the nodes of a cluster that runs already answer RPC requests. A node in a network of its own, as in a
 * container, often answers only on that network's loopback; its relay reaches it there. Kept in static storage: there
 * is one run at a time. */
#ifndef TC_ATTACH_RPC_H
#define TC_ATTACH_RPC_H

#include "nodes.h"
#include "proxy/base/net/listen.h"

/* Finds the network of each `rpc`. Call it after tc_run_processes_open, if that is called, and before threads start.
 * TC_EUSAGE: two replicas have the same one. */
int tc_run_rpc_open(const struct tc_run_nodes *nodes, struct tc_error *err);

/* The `rpc` of a replica; "": it has none, or its home names one that is out of reach. */
const char *tc_run_rpc_address(const struct tc_run_nodes *nodes, uint16_t node);

/* Callback of struct tc_follow_config: `nodes` is a struct tc_run_nodes. A socket through a relay is connected. */
int tc_run_rpc_socket(void *nodes, uint16_t node, const struct tc_endpoint *address);

/* The built-in load of the scenario, else of the cluster, else the defaults. */
struct tc_chain_load tc_run_get_load(const struct tc_run_nodes *nodes);

/* Why the built-in load cannot send requests to this cluster (static); NULL: it can. */
const char *tc_run_load_obstacle(const struct tc_run_nodes *nodes);

#endif
