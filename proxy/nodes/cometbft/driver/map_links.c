#include "map_internal.h"

#include "proxy/base/bytes.h"
#include "proxy/nodes/cometbft/address.h"
#include "proxy/nodes/cometbft/redial.h"

#include <stdio.h>
#include <string.h>

#define NODES_MAX (TC_TOPOLOGY_NODES_MAX - TC_COMETBFT_VALIDATORS_MAX) /* the rest is kept for validators */

static struct tc_slice get_book(const struct tc_crawled *node)
{
    return tc_slice_of(node->book ? node->book : "");
}

/* ---- which node a peer is ---- */

static bool is_at_address(const struct tc_topology_node *node, const struct tc_socket_end *address)
{
    return address->port != 0 && memcmp(node->address.ip, address->ip, sizeof address->ip) == 0 &&
           (node->address.port == address->port || node->has_guessed_port);
}

/* The node with this id, or else one without an id at this address, or else a new one. If the map is full, the result
 * is TC_TOPOLOGY_NONE, and `witness`, whose peer it is, lacks a link. */
static uint16_t identify_peer(struct tc_crawl *crawl, uint16_t witness, const char *id,
                              const struct tc_socket_end *address)
{
    struct tc_topology *map = crawl->map;
    uint16_t node = tc_topology_find_id(map, id);
    if (node != TC_TOPOLOGY_NONE)
        return node;
    node = 0;
    while (node < map->node_count && (map->nodes[node].id[0] || !is_at_address(&map->nodes[node], address)))
        node++;
    if (node >= NODES_MAX) {
        map->nodes[witness].has_all_links = false;
        return TC_TOPOLOGY_NONE;
    }
    if (node == map->node_count)
        crawl->nodes[tc_topology_add_node(map)].relay = crawl->nodes[witness].relay;
    (void)snprintf(map->nodes[node].id, sizeof map->nodes[node].id, "%s", id);
    map->nodes[node].address = *address;
    map->nodes[node].has_guessed_port = false;
    return node;
}

/* ---- lists of peers ---- */

/* A peer that is dialled at a published port announces another one. */
static struct tc_socket_end find_dialled(const struct tc_crawled *own, const struct tc_cometbft_peer *peer)
{
    char text[TC_COMETBFT_ADDRESS_MAX];
    struct tc_socket_end address = peer->address, entry;
    if (!own->home || !peer->is_outbound)
        return address;
    const struct tc_slice lists[] = {own->home->places.persistent_peers, own->home->places.seeds};
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        if (tc_cometbft_address_find(lists[i], peer->info.id, text, sizeof text)) {
            (void)tc_cometbft_end_parse(text, &entry);
            address.port = entry.port;
            break;
        }
    return address;
}

static void add_peer(struct tc_crawl *crawl, uint16_t node, const struct tc_cometbft_peer *peer)
{
    struct tc_topology *map = crawl->map;
    const struct tc_socket_end address = find_dialled(&crawl->nodes[node], peer);
    const uint16_t other = identify_peer(crawl, node, peer->info.id, &address);
    if (other == TC_TOPOLOGY_NONE)
        return;
    if (!map->nodes[other].has_rpc) {
        crawl->nodes[other].info = peer->info;
        memcpy(map->nodes[other].moniker, peer->info.moniker, sizeof peer->info.moniker);
    }
    if (!map->nodes[node].is_in_reach && map->nodes[other].is_in_reach && crawl->nodes[other].is_listed)
        return; /* a node in reach knows its own links best */
    tc_topology_add_link(map, peer->is_outbound ? node : other, peer->is_outbound ? other : node);
}

void tc_crawl_add_peers(struct tc_crawl *crawl, uint16_t node, struct tc_slice body)
{
    if (!tc_cometbft_peers_parse(body, &crawl->peers))
        return;
    crawl->nodes[node].is_listed = crawl->map->nodes[node].has_all_links = true;
    for (size_t i = 0; i < crawl->peers.count; i++)
        add_peer(crawl, node, &crawl->peers.list[i]);
}

/* ---- sockets ---- */

/* The node's own lists tell the id at an address. A dialler is known only by its IP address. */
static void explain_by_lists(struct tc_crawl *crawl, struct tc_topology_socket *socket)
{
    const struct tc_crawled *own = &crawl->nodes[socket->node];
    const struct tc_slice lists[] = {own->home->places.persistent_peers, own->home->places.seeds, get_book(own)};
    struct tc_socket_end address = socket->peer;
    char id[TC_IDENTITY_ID_SIZE];
    if (socket->is_accepted)
        address.port = 0;
    if (socket->is_accepted && tc_socket_end_is_loopback(&address))
        return;
    for (size_t i = 0; !socket->is_explained && i < sizeof lists / sizeof *lists; i++)
        socket->is_explained = tc_cometbft_list_find(lists[i], &address, id);
    const uint16_t peer = socket->is_explained ? identify_peer(crawl, socket->node, id, &address) : TC_TOPOLOGY_NONE;
    if (peer != TC_TOPOLOGY_NONE)
        tc_topology_add_link(crawl->map, socket->is_accepted ? peer : socket->node,
                             socket->is_accepted ? socket->node : peer);
}

void tc_crawl_add_sockets(struct tc_crawl *crawl)
{
    const struct tc_topology_sockets sockets = crawl->mapping->sockets;
    struct tc_topology *map = crawl->map;
    for (size_t i = 0; i < sockets.count; i++)
        sockets.list[i].is_explained = crawl->nodes[sockets.list[i].node].is_listed;
    tc_topology_pair_sockets(map, sockets);
    for (size_t i = 0; i < sockets.count; i++)
        if (!sockets.list[i].is_explained && crawl->nodes[sockets.list[i].node].home)
            explain_by_lists(crawl, &sockets.list[i]);
    const uint16_t known = map->node_count;
    tc_topology_place_sockets(map, sockets, true);
    for (const struct tc_topology_link *link = map->links; link < map->links + map->link_count; link++)
        for (int end = 0; end < 2; end++)
            if (link->ends[end] >= known)
                crawl->nodes[link->ends[end]].relay = crawl->nodes[link->ends[!end]].relay;
}

/* ---- roles and redials ---- */

/* Seed programs have only the channel for addresses. Any node can be another's seed, so that is only a last resort. */
static bool is_seed(const struct tc_crawl *crawl, uint16_t node)
{
    const struct tc_crawled *own = &crawl->nodes[node];
    const char *id = crawl->map->nodes[node].id;
    bool is_listed = false, is_persistent = false;
    if (own->home)
        return own->home->settings.is_seed;
    if (own->info.has_pex && !own->info.has_consensus)
        return true;
    for (uint16_t other = 0; other < crawl->map->replica_count; other++) {
        const struct tc_process_home *home = crawl->nodes[other].home;
        is_listed |= home && tc_cometbft_list_has(home->places.seeds, id);
        is_persistent |= home && tc_cometbft_list_has(home->places.persistent_peers, id);
    }
    return is_listed && !is_persistent;
}

/* True if the node keeps a peer secret that votes, or may. */
static bool hides_validator(const struct tc_crawl *crawl, uint16_t node)
{
    const struct tc_topology *map = crawl->map;
    const struct tc_process_home *home = crawl->nodes[node].home;
    for (uint16_t other = 0; home && map->nodes[node].key.len > 0 && other < map->node_count; other++)
        if ((map->nodes[other].power > 0 || map->nodes[other].key.len == 0) &&
            tc_cometbft_list_has(home->places.private_peers, map->nodes[other].id) &&
            tc_topology_find_link(map, node, other))
            return true;
    return false;
}

static struct tc_cometbft_end describe_end(const struct tc_crawl *crawl, uint16_t node, uint32_t outbound)
{
    const struct tc_crawled *own = &crawl->nodes[node];
    return (struct tc_cometbft_end){.node = &crawl->map->nodes[node],
                                    .info = &own->info,
                                    .settings = own->home ? &own->home->settings : NULL,
                                    .places = own->home ? &own->home->places : NULL,
                                    .book = get_book(own),
                                    .outbound = outbound};
}

void tc_crawl_judge_links(struct tc_crawl *crawl)
{
    struct tc_topology *map = crawl->map;
    uint32_t outbound[TC_TOPOLOGY_NODES_MAX] = {0};
    for (uint16_t node = 0; node < map->node_count; node++) {
        if (map->nodes[node].power == 0 && is_seed(crawl, node))
            map->nodes[node].role = TC_TOPOLOGY_SEED;
        else if (map->has_validator_set && map->nodes[node].power == 0 && hides_validator(crawl, node))
            map->nodes[node].role = TC_TOPOLOGY_SENTRY;
    }
    for (uint32_t i = 0; i < map->link_count; i++)
        outbound[map->links[i].ends[0]]++;
    for (struct tc_topology_link *link = map->links; link < map->links + map->link_count; link++) {
        const struct tc_cometbft_end dialler = describe_end(crawl, link->ends[0], outbound[link->ends[0]]);
        const struct tc_cometbft_end listener = describe_end(crawl, link->ends[1], outbound[link->ends[1]]);
        link->redial[0] = tc_cometbft_redial(&dialler, &listener, true);
        link->redial[1] = tc_cometbft_redial(&listener, &dialler, false);
    }
}
