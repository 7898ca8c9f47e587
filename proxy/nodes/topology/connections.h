/* Finds the links of a map in the TCP sockets of the nodes that are in reach. It needs to know no protocol.
 *
 * First call tc_topology_pair_sockets, then explain what else is known, and then call tc_topology_place_sockets. */
#ifndef TC_TOPOLOGY_CONNECTIONS_H
#define TC_TOPOLOGY_CONNECTIONS_H

#include "topology.h"

/* A connection of a node's process. */
struct tc_topology_socket {
    struct tc_socket_end local, peer;
    uint16_t node;
    uint16_t network;  /* equal for the sockets of one network namespace */
    bool is_accepted;  /* at the port for peers */
    bool is_explained; /* its link is in the map, or it is known to be none */
};

struct tc_topology_sockets {
    struct tc_topology_socket *list;
    size_t count;
};

/* Adds the connections of which both ends are seen, also if a Service or a published port has changed the address that
 * was dialled. A pair that was explained before adds nothing. */
void tc_topology_pair_sockets(struct tc_topology *map, struct tc_topology_sockets sockets);

/* Adds the connections of which the other end is behind NAT or out of reach, and the nodes at these ends. Unless
 * `is_for_peers_only`, an unknown dialler of the port is a client. */
void tc_topology_place_sockets(struct tc_topology *map, struct tc_topology_sockets sockets, bool is_for_peers_only);

/* The only node out of reach with this address; with the port 0, any port fits. TC_TOPOLOGY_NONE: none, or several. */
uint16_t tc_topology_find_address(const struct tc_topology *map, const struct tc_socket_end *address);

/* True for the addresses of private networks. A node with another one may be a stranger's. */
bool tc_topology_is_private(const struct tc_socket_end *address);

#endif
