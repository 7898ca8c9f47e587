/* The map of the running cluster of a run. */
#ifndef TC_ATTACH_MAP_H
#define TC_ATTACH_MAP_H

#include "nodes.h"

/* Reads the cluster as it is, and changes nothing there. It blocks, so call it before tc_live_run or after it, while
 * the relays are open. The replicas have the same numbers in each reading; the other nodes must be matched by their id,
 * key or address. A replica without a process counts as out of reach. Errors as of tc_mapping_read. */
int tc_run_read_map(const struct tc_run_nodes *nodes, struct tc_topology *out, struct tc_error *err);

/* Sets nodes->map in a run that intercepts, and does nothing in others. The caller frees it, also after an error. */
int tc_run_map_open(struct tc_run_nodes *nodes, struct tc_error *err);

#endif
