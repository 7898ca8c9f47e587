/* Writes a cluster file. */
#include "discover.h"
#include "lua/host/config/scenario.h"
#include "proxy/nodes/topology/connections.h"
#include "proxy/nodes/topology/sight.h"

#include <stdio.h>
#include <string.h>

/* A path, relative to the cluster file's folder if it lies below that. */
static void add_path(struct tc_buf *t, const char *name, const char *path, const char *folder)
{
    const size_t len = strlen(folder);
    tc_buf_lua_field(t, name, len && strncmp(path, folder, len) == 0 && path[len] == '/' ? path + len + 1 : path);
}

/* One file for several replicas cannot be read: its lines do not say whose they are. */
static bool has_own_log(const struct tc_discovered_cluster *cluster, size_t replica)
{
    const struct tc_program *own = &cluster->replicas[replica].program;
    for (size_t i = 0; i < cluster->replica_count; i++) {
        const struct tc_program *other = &cluster->replicas[i].program;
        if (i != replica && strcmp(other->log, own->log) == 0 && strcmp(other->unit, own->unit) == 0 &&
            strcmp(other->at, own->at) == 0)
            return false;
    }
    return own->log[0] || own->unit[0] || tc_way_has_engine(tc_location_way(own->at));
}

static bool is_connected(const struct tc_discovered_cluster *cluster)
{
    return cluster->is_connected || cluster->has_relays;
}

bool tc_discovered_can_intercept(const struct tc_discovered_cluster *cluster)
{
    for (size_t i = 0; cluster->remote_count > 0 && i < cluster->replica_count; i++)
        if (cluster->replicas[i].program.home[0])
            return true;
    return cluster->has_relays || (cluster->remote_count == 0 && is_connected(cluster));
}

/* A container gets another IP address when it is made anew, so its name stands in the address. Containers that are not
 * connected may be configured to dial turncoat, which then needs no engine. */
static void add_location(struct tc_buf *t, const struct tc_discovered_cluster *cluster,
                         const struct tc_discovered_replica *replica)
{
    char address[TC_LOCATION_PART_MAX + 8] = "";
    struct tc_location location;
    const bool is_container =
        tc_location_parse(replica->program.at, false, &location, NULL) == 0 && tc_way_has_engine(location.way);
    const size_t len = strcspn(location.name, "*");
    if (is_container && is_connected(cluster))
        snprintf(address, sizeof address, "%.*s:%u", (int)(len - (location.name[len] && len > 0)), location.name,
                 replica->process.address.port);
    else if (replica->process.address.port)
        (void)tc_socket_end_text(&replica->process.address, address);
    tc_buf_lua_field(t, "address", address);
    if (is_container && !is_connected(cluster)) {
        tc_buf_lua_field(t, "at", "here");
        tc_buf_lua_field(t, "container", location.name);
    } else {
        const bool is_elsewhere = !replica->process.pid && tc_discovered_can_intercept(cluster);
        tc_buf_lua_field(t, "at", is_elsewhere ? "elsewhere" : replica->program.at);
    }
}

/* A name that is made from an address says no more than the id does, unless the ids are only turncoat's. */
static void add_name(struct tc_buf *t, const struct tc_topology *map, const struct tc_topology_node *node)
{
    if (map->has_validator_set || strcmp(node->name, node->host) == 0)
        tc_buf_lua_field(t, "name", node->name);
}

/* A cluster file needs two replicas that are no followers. */
static void add_role(struct tc_buf *t, const struct tc_topology *map, const struct tc_topology_node *node, size_t id)
{
    if (node->power > 0 && node->key.len > 0 && !node->is_in_reach) {
        tc_buf_add(t, ", public_key = \"");
        tc_buf_hex(t, (struct tc_slice){node->key.bytes, node->key.len});
        tc_buf_add(t, "\"");
    }
    const bool is_without_vote = map->has_validator_set && node->power == 0;
    tc_buf_add(t, is_without_vote && id >= TC_CLUSTER_N_MIN ? ", follower = true }," : " },");
    if (is_without_vote)
        tc_buf_format(t, " -- %s",
                      node->role == TC_TOPOLOGY_PEER ? "perhaps one of the validators above"
                                                     : tc_topology_role_name(node->role));
    if (node->has_guessed_port)
        tc_buf_add(t, is_without_vote ? "; the port is a guess" : " -- the port is a guess");
    tc_buf_add(t, "\n");
}

static void add_replica(struct tc_buf *t, const struct tc_discovered_cluster *cluster, size_t id, const char *folder)
{
    char address[TC_SOCKET_END_TEXT_MAX];
    const struct tc_discovered_replica *replica = &cluster->replicas[id];
    const struct tc_program *program = &replica->program;
    const struct tc_topology_node *node = &cluster->map->nodes[replica->node];
    folder = program->at[0] ? "" : folder;
    tc_buf_format(t, "    { id = %zu", id);
    add_name(t, cluster->map, node);
    add_location(t, cluster, replica);
    add_path(t, "home", program->home, folder);
    add_path(t, "key", program->key, folder);
    add_path(t, "public_key", program->public_key, folder);
    if (has_own_log(cluster, id))
        add_path(t, "log", program->log, folder);
    if (has_own_log(cluster, id) && program->unit[0]) {
        tc_buf_add(t, ", log = { \"journalctl\", \"--follow\", \"--lines=0\", \"--output=cat\", \"--unit\", ");
        tc_buf_lua(t, program->unit);
        tc_buf_add(t, " }");
    }
    if (replica->rpc.port)
        tc_buf_lua_field(t, "rpc", tc_socket_end_text(&replica->rpc, address));
    add_role(t, cluster->map, node, id);
}

static bool is_public_peer(const struct tc_discovered_cluster *cluster, uint16_t node)
{
    const struct tc_socket_end *address = &cluster->map->nodes[node].address;
    if (address->port == 0 || tc_topology_is_private(address) || tc_socket_end_is_loopback(address))
        return false;
    for (uint16_t replica = 0; replica < cluster->map->replica_count; replica++)
        if (tc_topology_find_link(cluster->map, replica, node))
            return !tc_discovered_find_node(cluster, node);
    return false;
}

/* They may be other people's nodes, which no attack must reach unless the user says so. */
static void add_public_peers(struct tc_buf *t, const struct tc_discovered_cluster *cluster)
{
    char address[TC_SOCKET_END_TEXT_MAX];
    size_t count = 0;
    for (uint16_t node = 0; cluster->map->has_validator_set && node < cluster->map->node_count; node++) {
        if (!is_public_peer(cluster, node))
            continue;
        if (count++ == 0)
            tc_buf_add(t, "    -- These peers have public addresses. Add only those that you are allowed to attack.\n");
        tc_buf_add(t, "    -- { at = \"elsewhere\"");
        tc_buf_lua_field(t, "name", cluster->map->nodes[node].name);
        tc_buf_lua_field(t, "address", tc_socket_end_text(&cluster->map->nodes[node].address, address));
        tc_buf_add(t, ", follower = true },\n");
    }
}

/* A large chain may have more validators than the file has room for. */
static void add_faults(struct tc_buf *t, const struct tc_discovered_cluster *cluster)
{
    const size_t count = cluster->replica_count;
    const uint32_t f = cluster->replicas[0].program.f;
    uint32_t voters = 0;
    for (size_t i = 0; i < count; i++)
        voters += cluster->map->nodes[cluster->replicas[i].node].power > 0;
    if (cluster->map->has_validator_set && tc_topology_count_bearable(cluster->map) < voters)
        tc_buf_format(t, "  f        = %u, -- from the validators %s\n", tc_topology_count_bearable(cluster->map),
                      cluster->map->is_from_genesis ? "in the genesis file, because no RPC has answered"
                                                    : "of the chain");
    else if (f)
        tc_buf_format(t, "  f        = %u,\n", f);
    else if (!cluster->map->has_validator_set)
        tc_buf_format(t, "  f        = %zu, -- assumed: the most faulty replicas that %zu replicas can tolerate\n",
                      (count - 1) / 3, count);
}

/* What is not known of at least one replica. */
struct missing {
    bool numbers, keys, logs;
};

static struct missing find_missing(const struct tc_discovered_cluster *cluster)
{
    struct missing missing = {.numbers = !cluster->numbered};
    for (size_t i = 0; i < cluster->replica_count; i++) {
        const struct tc_program *program = &cluster->replicas[i].program;
        const bool has_files = program->home[0] || program->key[0];
        if (program->home[0]) /* its messages name it by its key */
            missing.numbers = false;
        if (!cluster->replicas[i].process.pid && tc_discovered_can_intercept(cluster))
            continue;
        missing.keys |= !has_files;
        missing.logs |= !cluster->replicas[i].rpc.port && !has_own_log(cluster, i);
    }
    return missing;
}

static void add_missing(struct tc_buf *t, const struct tc_discovered_cluster *cluster)
{
    const struct missing missing = find_missing(cluster);
    if (missing.numbers)
        tc_buf_add(
            t,
            "-- The ids were assigned in the order of the addresses. Check that this is the order of your replicas.\n");
    if (cluster->has_guessed_keys)
        tc_buf_add(
            t, "-- The keys were chosen by the names of their files. Check that they sign the replicas' messages.\n");
    if (cluster->map->has_validator_set)
        tc_buf_add(t, "-- The chain punishes a double vote for good. To allow that for a validator, give it "
                      "expendable = true.\n");
    if (missing.keys)
        tc_buf_add(t, "-- Some keys are missing. To forge the messages of a replica, give it key = \"FILE\", or "
                      "home = \"DIR\" for CometBFT.\n");
    if (missing.logs)
        tc_buf_add(t,
                   "-- Some logs are missing. To have the decisions of a replica checked, give it log = \"FILE\".\n");
}

void tc_discovered_describe(const struct tc_discovered_cluster *cluster, const char *folder, const char *protocol,
                            bool is_learned, struct tc_buf *t)
{
    const struct tc_program *program = &cluster->replicas[0].program;
    tc_buf_add(t, "-- Written by 'turncoat discover'. 'turncoat help api' explains the entries.\n");
    add_missing(t, cluster);
    tc_buf_add(t, "return cluster {\n");
    if (program->protocol[0]) {
        tc_buf_add(t, "  protocol = ");
        tc_buf_lua(t, program->protocol);
        if (program->id[0]) {
            tc_buf_add(t, ",\n  id       = ");
            tc_buf_lua(t, program->id);
        }
        tc_buf_add(t, ",\n");
    } else {
        tc_buf_add(t, "  protocol = ");
        tc_buf_lua(t, protocol ? protocol : "tcp");
        tc_buf_add(t, !protocol    ? ", -- not known. Give each replica `start`, and 'turncoat init' learns it\n"
                      : is_learned ? ", -- learned from its traffic, and not tested\n"
                                   : ",\n");
    }
    add_faults(t, cluster);
    tc_buf_add(t, "  replicas = {\n");
    for (size_t i = 0; i < cluster->replica_count; i++)
        add_replica(t, cluster, i, folder);
    add_public_peers(t, cluster);
    tc_buf_add(t, "  },\n}\n");
}
