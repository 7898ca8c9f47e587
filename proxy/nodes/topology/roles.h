/* Derives the roles of a map's nodes from their powers and links. */
#ifndef TC_TOPOLOGY_ROLES_H
#define TC_TOPOLOGY_ROLES_H

#include "topology.h"

/* Each node with power becomes a validator. Seeds and sentries that are marked already stay so. A node of which it is
 * not known whether it votes stays TC_TOPOLOGY_PEER. */
void tc_topology_assign_roles(struct tc_topology *map);

/* How many nodes have this role. */
uint16_t tc_topology_count_role(const struct tc_topology *map, enum tc_topology_role role);

#endif
