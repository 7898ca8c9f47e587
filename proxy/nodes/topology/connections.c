#include "connections.h"

#include <string.h>

static bool is_same_host(const struct tc_socket_end *one, const struct tc_socket_end *other)
{
    return memcmp(one->ip, other->ip, sizeof one->ip) == 0;
}

bool tc_topology_is_private(const struct tc_socket_end *address)
{
    const uint8_t *ip = address->ip;
    if (!tc_socket_end_is_ipv4(address))
        return (ip[0] & 0xfe) == 0xfc || (ip[0] == 0xfe && (ip[1] & 0xc0) == 0x80); /* fc00::/7, fe80::/10 */
    ip += 12;
    return ip[0] == 10 || (ip[0] == 172 && (ip[1] & 0xf0) == 16) || (ip[0] == 192 && ip[1] == 168) ||
           (ip[0] == 100 && (ip[1] & 0xc0) == 64); /* 10/8, 172.16/12, 192.168/16, 100.64/10 */
}

static uint16_t find_only_node(const struct tc_topology *map, const struct tc_socket_end *address, bool is_in_reach)
{
    uint16_t found = TC_TOPOLOGY_NONE, count = 0;
    for (uint16_t node = 0; node < map->node_count; node++) {
        const struct tc_socket_end *own = &map->nodes[node].address;
        const bool has_port = own->port != 0 && (address->port == 0 || address->port == own->port);
        if (map->nodes[node].is_in_reach == is_in_reach && has_port && is_same_host(own, address)) {
            found = node;
            count++;
        }
    }
    return count == 1 ? found : TC_TOPOLOGY_NONE;
}

uint16_t tc_topology_find_address(const struct tc_topology *map, const struct tc_socket_end *address)
{
    return find_only_node(map, address, false);
}

/* ---- both ends are in reach ---- */

/* Each network has a loopback of its own. Masquerading changes the dialler's address, but keeps its port if it can. */
static bool is_other_end(const struct tc_topology_socket *dialled, const struct tc_topology_socket *accepted,
                         bool is_masqueraded)
{
    if (accepted->peer.port != dialled->local.port || !accepted->is_accepted || accepted->node == dialled->node)
        return false;
    const bool is_loopback = tc_socket_end_is_loopback(&dialled->local);
    if (is_masqueraded)
        return !is_loopback && !accepted->is_explained && !tc_socket_end_is_loopback(&accepted->peer);
    if (!is_same_host(&accepted->peer, &dialled->local))
        return false;
    if (dialled->network == accepted->network && (is_loopback || dialled->is_accepted))
        return tc_socket_end_compare(&dialled->peer, &accepted->local) == 0;
    return !is_loopback;
}

/* One port may be the source of several connections. Then the one with an unchanged destination counts. */
static struct tc_topology_socket *find_other_end(struct tc_topology_sockets sockets,
                                                 const struct tc_topology_socket *dialled, bool is_masqueraded)
{
    struct tc_topology_socket *found = NULL;
    for (struct tc_topology_socket *other = sockets.list; other < sockets.list + sockets.count; other++) {
        if (!is_other_end(dialled, other, is_masqueraded))
            continue;
        if (tc_socket_end_compare(&dialled->peer, &other->local) == 0)
            return other;
        if (!dialled->is_accepted)
            found = other;
    }
    return found;
}

static void join_ends(struct tc_topology *map, struct tc_topology_socket *dialled, struct tc_topology_socket *accepted)
{
    if (!dialled->is_explained || !accepted->is_explained)
        tc_topology_add_link(map, dialled->node, accepted->node);
    dialled->is_explained = accepted->is_explained = true;
}

/* Some programs, such as those with libp2p, dial from the port on which they listen. */
static bool may_have_dialled(const struct tc_topology *map, const struct tc_topology_socket *socket)
{
    return !socket->is_accepted || find_only_node(map, &socket->peer, true) != TC_TOPOLOGY_NONE;
}

void tc_topology_pair_sockets(struct tc_topology *map, struct tc_topology_sockets sockets)
{
    for (struct tc_topology_socket *socket = sockets.list; socket < sockets.list + sockets.count; socket++) {
        struct tc_topology_socket *other =
            may_have_dialled(map, socket) ? find_other_end(sockets, socket, false) : NULL;
        if (other)
            join_ends(map, socket, other);
    }
}

/* ---- the other end is not seen as such ---- */

/* A node is missing from a full map, so its peer then lacks a link. */
static uint16_t add_stranger(struct tc_topology *map, uint16_t peer, const struct tc_socket_end *address)
{
    const uint16_t node = tc_topology_add_node(map);
    if (node == TC_TOPOLOGY_NONE)
        map->nodes[peer].has_all_links = false;
    else
        map->nodes[node].address = *address;
    return node;
}

/* A process also dials databases and the like. An unknown destination is a node only if it has the dialler's port. */
static void place_dialled(struct tc_topology *map, struct tc_topology_sockets sockets,
                          struct tc_topology_socket *socket)
{
    uint16_t peer = tc_topology_find_address(map, &socket->peer);
    const bool is_loopback = tc_socket_end_is_loopback(&socket->peer);
    if (peer == TC_TOPOLOGY_NONE && !is_loopback)
        peer = find_only_node(map, &socket->peer, true);
    struct tc_topology_socket *other = peer == TC_TOPOLOGY_NONE ? find_other_end(sockets, socket, true) : NULL;
    if (other) {
        join_ends(map, socket, other);
        return;
    }
    if (peer == TC_TOPOLOGY_NONE && !is_loopback && socket->peer.port == map->nodes[socket->node].address.port)
        peer = add_stranger(map, socket->node, &socket->peer);
    if (peer != TC_TOPOLOGY_NONE)
        tc_topology_add_link(map, socket->node, peer);
}

/* A proxy, such as Docker's for a published port, dials from an address and a port of its own. Its connections belong
 * to links that are known from their diallers. */
static bool has_unknown_dialler(const struct tc_topology *map, struct tc_topology_sockets sockets, uint16_t node)
{
    size_t accepted = 0, known = 0;
    for (size_t i = 0; i < sockets.count; i++)
        accepted += sockets.list[i].node == node && sockets.list[i].is_accepted;
    for (uint32_t i = 0; i < map->link_count; i++)
        known += map->links[i].ends[1] == node;
    return accepted > known;
}

static void place_accepted(struct tc_topology *map, struct tc_topology_sockets sockets,
                           const struct tc_topology_socket *socket, bool is_for_peers_only)
{
    struct tc_socket_end address = socket->peer;
    address.port = 0;
    if (tc_socket_end_is_loopback(&address))
        return;
    uint16_t peer = tc_topology_find_address(map, &address);
    if (peer == TC_TOPOLOGY_NONE && is_for_peers_only && has_unknown_dialler(map, sockets, socket->node)) {
        address.port = socket->local.port;
        peer = add_stranger(map, socket->node, &address);
        if (peer != TC_TOPOLOGY_NONE)
            map->nodes[peer].has_guessed_port = true;
    }
    if (peer != TC_TOPOLOGY_NONE)
        tc_topology_add_link(map, peer, socket->node);
}

void tc_topology_place_sockets(struct tc_topology *map, struct tc_topology_sockets sockets, bool is_for_peers_only)
{
    struct tc_topology_socket *const end = sockets.list + sockets.count;
    for (struct tc_topology_socket *socket = sockets.list; socket < end; socket++)
        if (!socket->is_explained && !socket->is_accepted)
            place_dialled(map, sockets, socket);
    for (struct tc_topology_socket *socket = sockets.list; socket < end; socket++)
        if (!socket->is_explained && socket->is_accepted)
            place_accepted(map, sockets, socket, is_for_peers_only);
}
