/* Writes a cluster file. */
#include "discover.h"

#include <string.h>

static void add_field(struct tc_buf *t, const char *name, const char *text)
{
    if (!text[0])
        return;
    tc_buf_format(t, ", %s = ", name);
    tc_buf_lua(t, text);
}

/* A path, relative to the cluster file's folder if it lies below that. */
static void add_path(struct tc_buf *t, const char *name, const char *path, const char *folder)
{
    const size_t len = strlen(folder);
    add_field(t, name, len && strncmp(path, folder, len) == 0 && path[len] == '/' ? path + len + 1 : path);
}

/* One file for several replicas cannot be read: its lines do not say whose they are. */
static bool has_own_log(const struct tc_discovered_cluster *cluster, size_t replica)
{
    for (size_t i = 0; i < cluster->replica_count; i++)
        if (i != replica && strcmp(cluster->replicas[i].program.log, cluster->replicas[replica].program.log) == 0)
            return false;
    return true;
}

static void add_replica(struct tc_buf *t, const struct tc_discovered_cluster *cluster, size_t id, const char *folder)
{
    char address[TC_SOCKET_END_TEXT_MAX];
    const struct tc_discovered_replica *replica = &cluster->replicas[id];
    const struct tc_program *program = &replica->program;
    tc_buf_format(t, "    { id = %zu", id);
    add_field(t, "address", tc_socket_end_text(&replica->process.address, address));
    add_path(t, "home", program->home, folder);
    add_path(t, "key", program->key, folder);
    if (has_own_log(cluster, id))
        add_path(t, "log", program->log, folder);
    if (replica->rpc.port)
        add_field(t, "rpc", tc_socket_end_text(&replica->rpc, address));
    if (program->container[0]) {
        char id_text[13]; /* the short form, as 'docker ps' prints it */
        memcpy(id_text, program->container, 12);
        id_text[12] = '\0';
        add_field(t, "container", id_text);
    }
    tc_buf_format(t, " },%s\n", replica->is_guess ? " -- on another machine; the port is a guess" : "");
}

/* What is not known of at least one replica. */
struct missing {
    bool numbers, keys, logs;
    bool is_inside; /* its files are in a container */
};

static struct missing find_missing(const struct tc_discovered_cluster *cluster)
{
    struct missing missing = {.numbers = !cluster->numbered};
    for (size_t i = 0; i < cluster->replica_count; i++) {
        const struct tc_program *program = &cluster->replicas[i].program;
        const bool has_files = program->home[0] || program->key[0];
        if (program->home[0]) /* its messages name it by its key */
            missing.numbers = false;
        missing.is_inside |= program->has_own_files;
        missing.keys |= !has_files;
        missing.logs |= !cluster->replicas[i].rpc.port && (!program->log[0] || !has_own_log(cluster, i));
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
    if (missing.is_inside)
        tc_buf_add(t, "-- Paths through /proc lead into a container, and work only while it runs. You may copy the "
                      "files instead.\n");
    if (missing.keys)
        tc_buf_add(t, "-- Some keys are missing. To forge the messages of a replica, give it key = \"FILE\", or "
                      "home = \"DIR\" for CometBFT.\n");
    if (missing.logs)
        tc_buf_add(t,
                   "-- Some logs are missing. To have the decisions of a replica checked, give it log = \"FILE\".\n");
}

void tc_discovered_describe(const struct tc_discovered_cluster *cluster, const char *folder, const char *learned,
                            struct tc_buf *t)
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
        tc_buf_lua(t, learned ? learned : "tcp");
        tc_buf_add(t, learned ? ", -- learned from its traffic, and not tested\n"
                              : ", -- not known. Give each replica `start`, and 'turncoat init' learns it\n");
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
