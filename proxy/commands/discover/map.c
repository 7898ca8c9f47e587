/* Reads the map of a cluster, and takes from it the replicas that are out of reach. */
#include "internal.h"
#include "proxy/base/net/listen.h"
#include "proxy/nodes/driver/homes.h"
#include "proxy/nodes/mapping/mapping.h"
#include "proxy/nodes/start/driver.h"

#include <stdlib.h>
#include <string.h>

#define FILES_RESERVED  1024
#define FILES_FOR_RELAY 16 /* descriptors for each, with its requests */

const struct tc_discovered_replica *tc_discovered_find_node(const struct tc_discovered_cluster *cluster, uint16_t node)
{
    for (size_t i = 0; i < cluster->replica_count; i++)
        if (cluster->replicas[i].node == node)
            return &cluster->replicas[i];
    return NULL;
}

/* ---- reading ---- */

static int compare_addresses(const void *a, const void *b)
{
    const struct tc_discovered_replica *one = a, *other = b;
    const int order = tc_socket_end_compare(&one->process.address, &other->process.address);
    return order ? order : strcmp(one->program.at, other->program.at);
}

/* A replica on this machine gets a relay, too, which reaches its loopback. */
static int open_replicas(struct tc_discovered_cluster *cluster, struct tc_mapping_replica *replicas,
                         struct tc_error *err)
{
    int status = 0;
    qsort(cluster->replicas, cluster->replica_count, sizeof *cluster->replicas, compare_addresses);
    (void)tc_descriptors_raise(FILES_RESERVED + FILES_FOR_RELAY * cluster->replica_count);
    for (uint16_t node = 0; status == 0 && node < cluster->replica_count; node++) {
        struct tc_discovered_replica *own = &cluster->replicas[node];
        own->node = node;
        replicas[node] = (struct tc_mapping_replica){.at = own->program.at,
                                                     .address = own->process.address,
                                                     .power = 1,
                                                     .contact = own->contact,
                                                     .process = own->inspected};
        if (!own->contact)
            status = tc_contact_start_here(own->process.pid, &replicas[node].contact, err);
    }
    return status;
}

static int read_map(struct tc_discovered_cluster *cluster, struct tc_error *err)
{
    struct tc_mapping_replica replicas[TC_REPLICAS_MAX] = {0};
    int status = open_replicas(cluster, replicas, err);
    const struct tc_program *program = &cluster->replicas[0].program;
    const struct tc_protocol *protocol = program->protocol[0] ? tc_protocol_find(program->protocol) : NULL;
    const struct tc_homes_class *homes = protocol ? tc_driver_of(protocol)->homes : NULL;
    struct tc_mapping mapping = {.replicas = replicas,
                                 .replica_count = (uint16_t)cluster->replica_count,
                                 .chain = program->id,
                                 .read_program = homes ? homes->read_map : NULL};
    if (status == 0)
        status = tc_mapping_read(&mapping, cluster->map, err);
    for (size_t i = 0; !cluster->has_relays && i < cluster->replica_count; i++)
        tc_contact_dismiss(replicas[i].contact);
    for (size_t i = 0; !cluster->has_relays && i < cluster->replica_count; i++)
        tc_contact_close(replicas[i].contact);
    return status;
}

/* ---- replicas out of reach ---- */

/* A public address may be that of a stranger's node, and must not stand in a file for attacks. */
static void add_remote(struct tc_discovered_cluster *cluster, uint16_t node)
{
    const struct tc_topology_node *own = &cluster->map->nodes[node];
    const struct tc_program *shared = &cluster->replicas[0].program;
    if (cluster->replica_count == TC_REPLICAS_MAX || tc_discovered_find_node(cluster, node))
        return;
    struct tc_discovered_replica *replica = &cluster->replicas[cluster->replica_count++];
    *replica = (struct tc_discovered_replica){.node = node, .rpc = own->rpc, .program = {.f = shared->f, .number = -1}};
    if (tc_topology_is_private(&own->address))
        replica->process.address = own->address;
    memcpy(replica->program.protocol, shared->protocol, sizeof shared->protocol);
    memcpy(replica->program.id, shared->id, sizeof shared->id);
    cluster->remote_count++;
}

/* A seed closes the connections of others at once, so that such a link is there only by chance. */
static bool is_lasting_peer(const struct tc_topology *map, uint16_t node)
{
    for (uint16_t replica = 0; replica < map->replica_count; replica++) {
        const struct tc_topology_link *link = tc_topology_find_link(map, replica, node);
        if (link && map->nodes[link->ends[1]].role != TC_TOPOLOGY_SEED)
            return true;
    }
    return false;
}

/* The peers come first, because a run must stand on their links. Then come the validators, for their votes. */
static void add_remotes(struct tc_discovered_cluster *cluster)
{
    const struct tc_topology *map = cluster->map;
    for (uint16_t node = map->replica_count; node < map->node_count; node++)
        if (is_lasting_peer(map, node) && tc_topology_is_private(&map->nodes[node].address))
            add_remote(cluster, node);
    for (uint16_t node = map->replica_count; node < map->node_count; node++)
        if (map->nodes[node].power > 0)
            add_remote(cluster, node);
}

/* ---- their order ---- */

/* Validators come before the others, and among both, those in reach come first. */
static int rank_replica(const struct tc_topology *map, const struct tc_discovered_replica *replica)
{
    const struct tc_topology_node *node = &map->nodes[replica->node];
    const int distance = node->is_in_reach ? 0 : replica->process.address.port ? 1 : 2;
    return (node->power > 0 ? 0 : 3) + distance;
}

static int compare_ranks(const void *a, const void *b, void *map)
{
    const struct tc_discovered_replica *one = a, *other = b;
    const int order = rank_replica(map, one) - rank_replica(map, other);
    return order ? order : one->program.number - other->program.number;
}

int tc_discovered_map(struct tc_discovered_cluster *cluster, struct tc_error *err)
{
    cluster->map = calloc(1, sizeof *cluster->map);
    if (!cluster->map)
        return tc_error_set(err, TC_EMEMORY, "no memory for the map of a cluster");
    const int status = read_map(cluster, err);
    if (status < 0)
        return status;
    for (size_t i = 0; i < cluster->replica_count; i++)
        if (cluster->replicas[i].program.home[0] && !cluster->map->nodes[i].has_rpc) /* the others are not asked */
            cluster->replicas[i].rpc = (struct tc_socket_end){0};
    if (cluster->replicas[0].program.protocol[0])
        add_remotes(cluster);
    tc_discovered_number(cluster);
    if (cluster->map->has_validator_set)
        qsort_r(cluster->replicas, cluster->replica_count, sizeof *cluster->replicas, compare_ranks, cluster->map);
    return 0;
}
