/* What turncoat needs of each replica to ask it for its decisions in its own name: decided = call { … }. */
#ifndef TC_ATTACH_QUERY_H
#define TC_ATTACH_QUERY_H

#include "nodes.h"

/* Reads the replicas' certificates, and gives them and their organisations to the protocol's functions. TC_EMEMORY. */
int tc_run_query_open(struct tc_run_nodes *nodes, struct tc_error *err);
void tc_run_query_close(struct tc_run_nodes *nodes); /* also if it was not opened */

/* tc_follow_config.identity; `nodes` is a struct tc_run_nodes. Valid until it is closed. */
bool tc_run_query_identity(void *nodes, uint16_t node, struct tc_slice *pem);

#endif
