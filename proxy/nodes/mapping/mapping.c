#include "mapping.h"

#include "proxy/nodes/topology/naming.h"
#include "proxy/nodes/topology/roles.h"

#include <assert.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PING_NS    (TC_RELAY_LEASE_NS / 5)
#define LASTING_MS 100 /* that a connection must last to count as a link */

void tc_mapping_ping(struct tc_mapping *mapping)
{
    if (tc_loop_clock_ns() < mapping->ping_ns + PING_NS)
        return;
    mapping->ping_ns = tc_loop_clock_ns();
    for (uint16_t node = 0; node < mapping->replica_count; node++)
        if (mapping->replicas[node].contact)
            tc_mux_tell(&mapping->replicas[node].contact->mux, TC_MUX_PING, 0, 0);
}

/* ---- replicas ---- */

/* Without the user of ssh, and without the part of a pod's name that its Deployment chooses. */
static void read_host(const char *at, char host[static TC_NAME_MAX])
{
    struct tc_location location;
    if (!at[0] || tc_location_parse(at, false, &location, NULL) < 0)
        return;
    const char *sign = strrchr(location.name, '@'), *name = sign ? sign + 1 : location.name;
    const size_t len = strcspn(name, "*");
    (void)snprintf(host, TC_NAME_MAX, "%.*s", (int)(name[len] && len > 0 ? len - 1 : len), name);
}

static void add_replica(struct tc_topology *map, const struct tc_mapping_replica *replica)
{
    struct tc_topology_node *node = &map->nodes[tc_topology_add_node(map)];
    (void)snprintf(node->name, sizeof node->name, "%s", replica->name ? replica->name : "");
    read_host(replica->at, node->host);
    node->address = replica->address;
    node->key = replica->key;
    node->is_in_reach = node->has_all_links = replica->contact != NULL;
    map->replica_count++;
}

static void use_given_powers(const struct tc_mapping *mapping)
{
    for (uint16_t node = 0; node < mapping->replica_count; node++) {
        struct tc_topology_node *own = &mapping->map->nodes[node];
        own->power = own->role == TC_TOPOLOGY_SEED ? 0 : mapping->replicas[node].power;
        if (own->power == 0 && own->role == TC_TOPOLOGY_PEER)
            own->role = TC_TOPOLOGY_FOLLOWER;
    }
}

/* ---- sockets ---- */

/* The number of the first replica in the same network namespace. */
static uint16_t find_network(const struct tc_mapping *mapping, uint16_t node)
{
    const char *name = mapping->replicas[node].contact->network.name;
    uint16_t first = 0;
    while (!mapping->replicas[first].contact || strcmp(mapping->replicas[first].contact->network.name, name) != 0)
        first++;
    return first;
}

static bool is_own(const struct tc_mapping_replica *replica, const struct tc_relay_socket *socket)
{
    return socket->pid == (uint32_t)replica->process.pid;
}

/* The port of its address may be one that its container publishes under another number. Then any listener may be that
 * for its peers. */
static bool is_peer_port(const struct tc_mapping *mapping, uint16_t node, uint16_t port)
{
    bool has_own = false, listens = false;
    for (size_t i = 0; i < mapping->listeners.count; i++) {
        const struct tc_topology_socket *listener = &mapping->listeners.list[i];
        has_own |= listener->node == node && listener->local.port == mapping->replicas[node].address.port;
        listens |= listener->node == node && listener->local.port == port;
    }
    return has_own ? port == mapping->replicas[node].address.port : listens;
}

static bool reserve_sockets(struct tc_topology_sockets *sockets, size_t more)
{
    struct tc_topology_socket *larger = reallocarray(sockets->list, sockets->count + more + 1, sizeof *larger);
    if (larger)
        sockets->list = larger;
    return larger != NULL;
}

/* A connection at another listener of the process is a client's, and is left out. */
static void add_sockets(struct tc_mapping *mapping, uint16_t node, const struct tc_relay_socket *all, size_t count)
{
    const uint16_t network = find_network(mapping, node);
    const size_t first_listener = mapping->listeners.count;
    for (const struct tc_relay_socket *one = all; one < all + count; one++) {
        struct tc_topology_socket socket = {one->ends.source, one->ends.destination, node, network, false, false};
        if (!is_own(&mapping->replicas[node], one))
            continue;
        if (socket.peer.port == 0) {
            mapping->listeners.list[mapping->listeners.count++] = socket;
            continue;
        }
        for (size_t i = first_listener; i < mapping->listeners.count; i++)
            socket.is_accepted |= mapping->listeners.list[i].local.port == socket.local.port;
        if (!socket.is_accepted || is_peer_port(mapping, node, socket.local.port))
            mapping->sockets.list[mapping->sockets.count++] = socket;
    }
}

static int survey_replica(struct tc_mapping *mapping, uint16_t node, struct tc_error *err)
{
    size_t count;
    tc_mapping_ping(mapping);
    struct tc_relay_socket *all = tc_contact_survey(mapping->replicas[node].contact, &count);
    if (!all)
        return tc_error_set(err, TC_EUNREACHABLE, "the relay of replica %u cannot list its sockets", node);
    const bool has_room = reserve_sockets(&mapping->sockets, count) && reserve_sockets(&mapping->listeners, count);
    if (has_room)
        add_sockets(mapping, node, all, count);
    free(all);
    if (count == TC_MUX_PAYLOAD_MAX / sizeof *all) /* the relay has left out the rest */
        mapping->map->nodes[node].has_all_links = false;
    return has_room ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for %zu sockets", count);
}

static int compare_sockets(const void *a, const void *b)
{
    const struct tc_topology_socket *one = a, *other = b;
    const int order =
        one->node != other->node ? one->node - other->node : tc_socket_end_compare(&one->peer, &other->peer);
    return order ? order : tc_socket_end_compare(&one->local, &other->local);
}

static int survey_replicas(struct tc_mapping *mapping, struct tc_error *err)
{
    if (!reserve_sockets(&mapping->sockets, 0))
        return tc_error_set(err, TC_EMEMORY, "no memory for sockets");
    for (uint16_t node = 0; node < mapping->replica_count; node++)
        if (mapping->replicas[node].contact && survey_replica(mapping, node, err) < 0)
            return err->code;
    qsort(mapping->sockets.list, mapping->sockets.count, sizeof *mapping->sockets.list, compare_sockets);
    return 0;
}

/* Some programs dial for each message. Such a connection is there only by chance, and nothing would restore it. */
static int keep_lasting_sockets(struct tc_mapping *mapping, struct tc_error *err)
{
    const struct tc_topology_sockets earlier = mapping->sockets;
    struct tc_topology_sockets *later = &mapping->sockets;
    size_t kept = 0;
    if (earlier.count == 0)
        return 0;
    *later = (struct tc_topology_sockets){0};
    mapping->listeners.count = 0;
    (void)poll(NULL, 0, LASTING_MS);
    const int status = survey_replicas(mapping, err);
    for (size_t i = 0; i < later->count; i++)
        if (bsearch(&later->list[i], earlier.list, earlier.count, sizeof *earlier.list, compare_sockets))
            later->list[kept++] = later->list[i];
    later->count = kept;
    free(earlier.list);
    return status;
}

/* ---- the map ---- */

static int compare_links(const void *a, const void *b)
{
    const struct tc_topology_link *one = a, *other = b;
    return one->ends[0] != other->ends[0] ? one->ends[0] - other->ends[0] : one->ends[1] - other->ends[1];
}

static int read_links(struct tc_mapping *mapping, struct tc_error *err)
{
    if (mapping->read_program)
        return mapping->read_program(mapping, err);
    if (keep_lasting_sockets(mapping, err) < 0)
        return err->code;
    tc_topology_pair_sockets(mapping->map, mapping->sockets);
    tc_topology_place_sockets(mapping->map, mapping->sockets, false);
    return 0;
}

int tc_mapping_read(struct tc_mapping *mapping, struct tc_topology *out, struct tc_error *err)
{
    assert(mapping->replica_count <= TC_REPLICAS_MAX);
    memset(out, 0, sizeof *out);
    mapping->map = out;
    mapping->ping_ns = 0;
    for (uint16_t node = 0; node < mapping->replica_count; node++)
        add_replica(out, &mapping->replicas[node]);
    int status = survey_replicas(mapping, err);
    if (status == 0)
        status = read_links(mapping, err);
    free(mapping->sockets.list);
    free(mapping->listeners.list);
    mapping->sockets = mapping->listeners = (struct tc_topology_sockets){0};
    if (status < 0)
        return status;
    if (!out->has_validator_set)
        use_given_powers(mapping);
    tc_topology_assign_roles(out);
    tc_topology_name_nodes(out);
    qsort(out->links, out->link_count, sizeof *out->links, compare_links);
    return 0;
}
