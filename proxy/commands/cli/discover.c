/* turncoat discover: lists running clusters, and writes the cluster file of one. */
#include "proxy/commands/discover/discover.h"
#include "command.h"
#include "proxy/base/shell.h"
#include "proxy/commands/init/init.h"
#include "proxy/nodes/driver/launch_files.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <jansson.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* What the operands ask for. */
struct target {
    uint16_t port;                 /* 0: any */
    struct tc_locations locations; /* none: this machine */
};

static int read_operands(const struct tc_arguments *a, struct target *target, struct tc_error *err)
{
    int result = 0;
    for (size_t i = 0; result == 0 && i < a->operand_count; i++) {
        char *end;
        const unsigned long number = strtoul(a->operands[i], &end, 10);
        if (*end)
            result = tc_discover_add_locations(a->operands[i], &target->locations, err);
        else if (number == 0 || number > UINT16_MAX || target->port)
            result = tc_error_set(err, TC_EUSAGE, "'turncoat discover' expects a port, found '%s'", a->operands[i]);
        else
            target->port = (uint16_t)number;
    }
    return result;
}

/* A port that a container publishes stands for that container's cluster. */
static int follow_published_port(struct target *target, struct tc_discovered *found, struct tc_error *err)
{
    char text[TC_PATH_MAX];
    struct tc_location location;
    if (!tc_way_find_publisher(target->port, &location))
        return 0;
    if (location.group[0]) {
        snprintf(text, sizeof text, "compose://%s", location.group);
        target->port = 0;
        tc_discovered_free(found);
        const int result = tc_discover_add_locations(text, &target->locations, err);
        return result < 0 ? result : tc_discover(&target->locations, found, err);
    }
    (void)tc_location_text(&location, text);
    for (size_t i = 0; i < found->cluster_count; i++)
        for (size_t k = 0; k < found->clusters[i].replica_count; k++)
            if (strcmp(found->clusters[i].replicas[k].program.at, text) == 0)
                target->port = found->clusters[i].replicas[k].process.address.port;
    return 0;
}

/* The cluster of the port, or the only one. */
static struct tc_discovered_cluster *choose_cluster(uint16_t port, const struct tc_discovered *found,
                                                    struct tc_error *err)
{
    if (found->cluster_count == 0 && found->location_count > 0) {
        tc_error_set(err, TC_ENOT_FOUND,
                     "no cluster found: expected a node of a known protocol, or three listening processes of one "
                     "program that are connected to each other, found neither at %zu location%s",
                     found->location_count, found->location_count == 1 ? "" : "s");
        return NULL;
    }
    if (found->cluster_count == 0) {
        tc_error_set(err, TC_ENOT_FOUND,
                     "no cluster found: this machine has no node of a known protocol, and no three listening processes "
                     "of one program that are connected to each other%s",
                     found->hidden || found->closed ? ", as far as this user can see" : "");
        return NULL;
    }
    if (!port && found->cluster_count > 1) {
        tc_error_set(
            err, TC_EUSAGE,
            "%zu clusters found: name one by a port of its replicas, as in 'turncoat discover %s%u --write FILE'",
            found->cluster_count, found->location_count ? "… " : "",
            found->clusters[0].replicas[0].process.address.port);
        return NULL;
    }
    struct tc_discovered_cluster *chosen = port ? tc_discovered_by_port(found, port) : found->clusters;
    if (!chosen)
        tc_error_set(err, TC_ENOT_FOUND, "no replica of a cluster listens on port %u", port);
    return chosen;
}

static void print_next_step(const struct tc_discovered_cluster *cluster, const char *path, bool has_protocol)
{
    char word[2 * PATH_MAX] = "";
    tc_shell_add(word, sizeof word, path);
    printf("The cluster file %s was written.\n", path);
    if (!has_protocol && cluster->has_relays)
        printf("The protocol is not known. Let 'turncoat init' learn it from your Compose file or start command.\n"
               "Then run this command again, with --protocol turncoat/protocol.lua.\n");
    else if (!has_protocol)
        printf("The protocol is not known. To let turncoat learn it, add `start` and `load` to the file, and run:\n"
               "  turncoat init %s\n",
               word);
    else if (tc_discovered_can_intercept(cluster))
        printf("To attack the running cluster:\n  %sturncoat run silent-leader --cluster %s --intercept\n",
               cluster->has_relays ? "" : "sudo ", word);
    else
        printf("The replicas must connect to each other through turncoat. This command lists the addresses:\n  "
               "turncoat proxy --cluster %s --dry-run\n",
               word);
}

/* Writes the protocol file `name` from the cluster's traffic, and sets the keys that fit its signatures. 0; more if
 * that tells too little; errors of tc_init_run.
 */
static int learn_protocol(const struct tc_arguments *a, struct tc_discovered_cluster *cluster, const char *folder,
                          const char *name, struct tc_error *err)
{
    json_auto_t *root = json_pack("{s:s s:s s:[] s:[]}", "folder", folder, "name", name, "logs", "pids");
    for (size_t i = 0; i < cluster->replica_count; i++) {
        const struct tc_discovered_replica *replica = &cluster->replicas[i];
        json_t *log = json_string(cluster->has_relays ? "" : replica->program.log);
        json_array_append_new(json_object_get(root, "logs"), log ? log : json_string(""));
        json_array_append_new(json_object_get(root, "pids"),
                              json_integer(cluster->has_relays ? 0 : replica->process.pid));
    }
    char *options = root ? json_dumps(root, 0) : NULL;
    const struct tc_init_request request = {
        .lua_dir = tc_command_lua_dir(a), .module = "watch", .options = options, .jobs = 1, .running = cluster};
    const int result = options ? tc_init_run(&request, err) : 1;
    free(options);
    return result;
}

/* Only the traffic of this machine can be captured. */
static bool is_on_this_machine(const struct tc_discovered_cluster *cluster)
{
    struct tc_location location;
    return !cluster->has_relays ||
           (tc_location_parse(cluster->replicas[0].program.at, false, &location, NULL) == 0 &&
            (location.way == TC_WAY_DOCKER || location.way == TC_WAY_PODMAN) && !location.context[0]);
}

/* Writes how a cluster file in `folder` names the protocol of --protocol. */
static int name_protocol(const char *given, const char *folder, char name[static PATH_MAX], struct tc_error *err)
{
    char whole[PATH_MAX];
    const size_t len = strlen(folder);
    if (tc_protocol_find(given))
        snprintf(name, PATH_MAX, "%s", given);
    else if (realpath(given, whole))
        snprintf(name, PATH_MAX, "%s", strncmp(whole, folder, len) == 0 && whole[len] == '/' ? whole + len + 1 : whole);
    else
        return tc_error_set(err, TC_EUSAGE, "--protocol %s: %s", given, strerror(errno));
    return 0;
}

static int write_cluster(const struct tc_arguments *a, struct tc_discovered_cluster *cluster, struct tc_error *err)
{
    const char *path = a->values[TC_OPTION_WRITE], *given = a->values[TC_OPTION_PROTOCOL];
    char parent[PATH_MAX], folder[PATH_MAX], name[PATH_MAX];
    TC_AUTO(tc_buf) text = {0};
    const char *slash = strrchr(path, '/');
    snprintf(parent, sizeof parent, "%.*s", slash ? (int)(slash - path) + 1 : 1, slash ? path : ".");
    if (!realpath(parent, folder))
        return tc_error_set(err, TC_EUSAGE, "%s: %s", parent, strerror(errno));
    const char *base = slash ? slash + 1 : path;
    const bool is_known = cluster->replicas[0].program.protocol[0] != '\0';
    snprintf(name, sizeof name, "%.*s-protocol.lua", (int)strcspn(base, "."), base);
    int learning = given ? name_protocol(given, folder, name, err) : 1;
    if (!given && !is_known && access(path, F_OK) != 0 && is_on_this_machine(cluster))
        learning = learn_protocol(a, cluster, folder, name, err);
    if (learning < 0)
        return learning;
    if (given && !is_known)
        tc_discovered_guess_keys(cluster);
    tc_discovered_describe(cluster, folder, learning == 0 ? name : NULL, !given, &text);
    const int result = text.failed ? tc_error_set(err, TC_EMEMORY, "no memory for the cluster file")
                                   : tc_files_create(path, 0644, tc_buf_get(&text), text.len, err);
    if (result == 0)
        print_next_step(cluster, path, is_known || learning == 0);
    return result;
}

/* Network namespaces, routes and tables end with the processes; only directories can stay. */
static int clean(struct tc_error *err)
{
    const char *other = getenv("TMPDIR");
    const char *const parents[] = {"/dev/shm", other && *other ? other : "/tmp"};
    char pattern[PATH_MAX];
    size_t removed = 0;
    glob_t found = {0};
    for (size_t i = 0; i < sizeof parents / sizeof *parents; i++) {
        snprintf(pattern, sizeof pattern, "%s/turncoat-??????", parents[i]);
        (void)glob(pattern, i ? GLOB_APPEND : 0, NULL, &found);
    }
    int result = 0;
    for (size_t i = 0; result == 0 && i < found.gl_pathc; i++) {
        if (!tc_scratch_is_left(found.gl_pathv[i]))
            continue;
        if (!tc_files_remove(found.gl_pathv[i], NULL))
            result = tc_error_set(err, TC_EIO, "%s: cannot be removed completely", found.gl_pathv[i]);
        removed += result == 0;
    }
    globfree(&found);
    if (result == 0)
        printf("removed %zu director%s of runs that were killed\n", removed, removed == 1 ? "y" : "ies");
    return result;
}

static int show_target(const struct tc_arguments *a, struct target *target, struct tc_discovered *found,
                       struct tc_error *err)
{
    const bool writes = tc_arguments_has(a, TC_OPTION_WRITE);
    int result = tc_discover(target->locations.count ? &target->locations : NULL, found, err);
    if (result == 0 && target->port && !target->locations.count && !tc_discovered_by_port(found, target->port))
        result = follow_published_port(target, found, err);
    if (result < 0)
        return result;
    if (!target->port)
        tc_discovered_print(found);
    if (!writes && !target->port && found->cluster_count > 0)
        return 0;
    struct tc_discovered_cluster *cluster = choose_cluster(target->port, found, err);
    if (!cluster)
        return err->code;
    if (target->port)
        tc_discovered_print_cluster(cluster);
    return writes ? write_cluster(a, cluster, err) : 0;
}

int tc_command_discover(const struct tc_arguments *a, struct tc_error *err)
{
    static struct target target; /* large */
    TC_AUTO(tc_discovered) found = {0};
    if (tc_arguments_has(a, TC_OPTION_CLEAN))
        return clean(err);
    int result = read_operands(a, &target, err);
    if (result == 0)
        result = show_target(a, &target, &found, err);
    return result;
}
