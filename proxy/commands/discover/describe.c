/* Writes a cluster file. */
#include "discover.h"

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
    for (size_t i = 0; i < cluster->replica_count; i++)
        if (cluster->replicas[i].peers > 0)
            return true;
    return cluster->has_relays;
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
    char address[TC_LOCATION_PART_MAX + 8];
    struct tc_location location;
    const bool is_container =
        tc_location_parse(replica->program.at, false, &location, NULL) == 0 && tc_way_has_engine(location.way);
    const size_t len = strcspn(location.name, "*");
    if (is_container && is_connected(cluster))
        snprintf(address, sizeof address, "%.*s:%u", (int)(len - (location.name[len] && len > 0)), location.name,
                 replica->process.address.port);
    else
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

static void add_replica(struct tc_buf *t, const struct tc_discovered_cluster *cluster, size_t id, const char *folder)
{
    char address[TC_SOCKET_END_TEXT_MAX];
    const struct tc_discovered_replica *replica = &cluster->replicas[id];
    const struct tc_program *program = &replica->program;
    folder = program->at[0] ? "" : folder;
    tc_buf_format(t, "    { id = %zu", id);
    add_location(t, cluster, replica);
    add_path(t, "home", program->home, folder);
    add_path(t, "key", program->key, folder);
    if (has_own_log(cluster, id))
        add_path(t, "log", program->log, folder);
    if (has_own_log(cluster, id) && program->unit[0]) {
        tc_buf_add(t, ", log = { \"journalctl\", \"--follow\", \"--lines=0\", \"--output=cat\", \"--unit\", ");
        tc_buf_lua(t, program->unit);
        tc_buf_add(t, " }");
    }
    if (replica->rpc.port)
        tc_buf_lua_field(t, "rpc", tc_socket_end_text(&replica->rpc, address));
    tc_buf_format(t, " },%s\n", replica->is_guess ? " -- on another machine; the port is a guess" : "");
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
    if (cluster->remote_count > 0 && tc_discovered_can_intercept(cluster))
        tc_buf_add(t, "-- The decisions of a replica that is elsewhere come from its `rpc`, which is a guess. Remove "
                      "one that is closed.\n");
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
        tc_buf_add(t, ",\n  id       = ");
        tc_buf_lua(t, program->id);
        tc_buf_add(t, ",\n");
    } else {
        tc_buf_add(t, "  protocol = ");
        tc_buf_lua(t, protocol ? protocol : "tcp");
        tc_buf_add(t, !protocol    ? ", -- not known. Give each replica `start`, and 'turncoat init' learns it\n"
                      : is_learned ? ", -- learned from its traffic, and not tested\n"
                                   : ",\n");
    }
    if (program->f)
        tc_buf_format(t, "  f        = %u,\n", program->f);
    else
        tc_buf_format(t, "  f        = %zu, -- assumed: the most faulty replicas that %zu replicas can tolerate\n",
                      (cluster->replica_count - 1) / 3, cluster->replica_count);
    tc_buf_add(t, "  replicas = {\n");
    for (size_t i = 0; i < cluster->replica_count; i++)
        add_replica(t, cluster, i, folder);
    tc_buf_add(t, "  },\n}\n");
}
