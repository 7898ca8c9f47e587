/* Chooses the names of a map's nodes. */
#ifndef TC_TOPOLOGY_NAMING_H
#define TC_TOPOLOGY_NAMING_H

#include "topology.h"

/* Names each node that has no name yet: by its moniker, its host, its address or its key, whichever first tells it from
 * the others. All names are different, and tc_is_replica_name accepts them. No other node can take a replica's name. */
void tc_topology_name_nodes(struct tc_topology *map);

/* False for a container's id, a random moniker and the like, which tell a reader less than a number does. */
bool tc_topology_is_telling(const char *name);

#endif
