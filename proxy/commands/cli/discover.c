/* turncoat discover: lists the clusters that run on this machine, and writes the cluster file of one. */
#define _GNU_SOURCE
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

/* The cluster of the operand's port, or the only one. */
static const struct tc_discovered_cluster *choose_cluster(const struct tc_arguments *a,
                                                          const struct tc_discovered *found, struct tc_error *err)
{
    const char *port = a->operand_count ? a->operands[0] : NULL;
    char *end = NULL;
    const unsigned long number = port ? strtoul(port, &end, 10) : 0;
    if (port && (!*port || *end || number == 0 || number > 65535)) {
        tc_error_set(err, TC_EUSAGE, "'turncoat discover' expects a port, found '%s'", port);
        return NULL;
    }
    if (found->cluster_count == 0) {
        tc_error_set(err, TC_ENOT_FOUND,
                     "no cluster found: this machine has no three listening processes of one program that are "
                     "connected to each other%s",
                     found->hidden || found->closed ? ", as far as this user can see" : "");
        return NULL;
    }
    if (!port && found->cluster_count > 1) {
        tc_error_set(
            err, TC_EUSAGE,
            "%zu clusters found: name one by a port of its replicas, as in 'turncoat discover %u --write FILE'",
            found->cluster_count, found->clusters[0].replicas[0].process.address.port);
        return NULL;
    }
    const struct tc_discovered_cluster *chosen =
        port ? tc_discovered_by_port(found, (uint16_t)number) : found->clusters;
    if (!chosen)
        tc_error_set(err, TC_ENOT_FOUND, "no replica of a cluster listens on port %lu", number);
    return chosen;
}

/* Never replaces a file: it may have been edited. */
static int write_new_file(const char *path, const struct tc_buf *text, struct tc_error *err)
{
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd < 0)
        return tc_error_set(err, TC_EUSAGE, "%s: %s", path,
                            errno == EEXIST ? "there is such a file already; give another name" : strerror(errno));
    const ssize_t written = write(fd, tc_buf_get(text), text->len);
    const int reason = errno;
    close(fd);
    if (written == (ssize_t)text->len)
        return 0;
    unlink(path);
    return tc_error_set(err, TC_EIO, "%s: %s", path, written < 0 ? strerror(reason) : "the disk is full");
}

/* --intercept needs all replicas on this machine: all in networks of their own, or none. */
static void print_next_step(const struct tc_discovered_cluster *cluster, const char *path, bool has_protocol)
{
    char word[2 * PATH_MAX] = "";
    size_t connections = 0, apart = 0;
    tc_shell_add(word, sizeof word, path);
    for (size_t i = 0; i < cluster->replica_count; i++) {
        connections += cluster->replicas[i].peers;
        apart += cluster->replicas[i].is_apart;
    }
    printf("The cluster file %s was written.\n", path);
    if (!has_protocol)
        printf("The protocol is not known. To let turncoat learn it, add `start` and `load` to the file, and run:\n"
               "  turncoat init %s\n",
               word);
    else if (connections > 0 && cluster->remote_count == 0 && (apart == 0 || apart == cluster->replica_count))
        printf("To attack the running cluster:\n  sudo turncoat run silent-leader --cluster %s --intercept\n", word);
    else
        printf("The replicas must connect to each other through turncoat. This command lists the addresses:\n  "
               "turncoat proxy --cluster %s --dry-run\n",
               word);
}

/* Writes the protocol file `name` from the cluster's traffic. 0; more if that tells too little; errors of tc_init_run.
 */
static int learn_protocol(const struct tc_arguments *a, const struct tc_discovered_cluster *cluster, const char *folder,
                          const char *name, struct tc_error *err)
{
    json_t *root = json_pack("{s:s s:s s:[] s:[]}", "folder", folder, "name", name, "logs", "pids");
    for (size_t i = 0; i < cluster->replica_count; i++) {
        json_t *log = json_string(cluster->replicas[i].program.log);
        json_array_append_new(json_object_get(root, "logs"), log ? log : json_string(""));
        json_array_append_new(json_object_get(root, "pids"), json_integer(cluster->replicas[i].process.pid));
    }
    char *options = root ? json_dumps(root, 0) : NULL;
    const struct tc_init_request request = {
        .lua_dir = tc_command_lua_dir(a), .module = "watch", .options = options, .jobs = 1, .running = cluster};
    const int result = options ? tc_init_run(&request, err) : 1;
    json_decref(root);
    free(options);
    return result;
}

static int write_cluster(const struct tc_arguments *a, const struct tc_discovered_cluster *cluster,
                         struct tc_error *err)
{
    const char *path = a->values[TC_OPTION_WRITE];
    char parent[PATH_MAX], folder[PATH_MAX], name[PATH_MAX];
    struct tc_buf text = {0};
    const char *slash = strrchr(path, '/');
    snprintf(parent, sizeof parent, "%.*s", slash ? (int)(slash - path) + 1 : 1, slash ? path : ".");
    if (!realpath(parent, folder))
        return tc_error_set(err, TC_EUSAGE, "%s: %s", parent, strerror(errno));
    const char *base = slash ? slash + 1 : path;
    const bool is_known = cluster->replicas[0].program.protocol[0] != '\0';
    snprintf(name, sizeof name, "%.*s-protocol.lua", (int)strcspn(base, "."), base);
    const int learning = is_known || access(path, F_OK) == 0 ? 1 : learn_protocol(a, cluster, folder, name, err);
    if (learning < 0)
        return learning;
    tc_discovered_describe(cluster, folder, learning == 0 ? name : NULL, &text);
    const int result = text.failed ? tc_error_set(err, TC_EMEMORY, "no memory for the cluster file")
                                   : write_new_file(path, &text, err);
    tc_buf_free(&text);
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
        if (tc_scratch_is_used(found.gl_pathv[i]) || access(found.gl_pathv[i], W_OK))
            continue;
        result = tc_remove_tree(found.gl_pathv[i], err);
        removed += result == 0;
    }
    globfree(&found);
    if (result == 0)
        printf("removed %zu director%s of runs that were killed\n", removed, removed == 1 ? "y" : "ies");
    return result;
}

int tc_command_discover(const struct tc_arguments *a, struct tc_error *err)
{
    if (tc_arguments_has(a, TC_OPTION_CLEAN))
        return clean(err);
    struct tc_discovered found;
    const bool writes = tc_arguments_has(a, TC_OPTION_WRITE);
    const struct tc_discovered_cluster *cluster = NULL;
    int result = tc_discover(&found, err);
    if (result == 0 && !a->operand_count)
        tc_discovered_print(&found);
    if (result == 0 && (writes || a->operand_count || !found.cluster_count)) {
        cluster = choose_cluster(a, &found, err);
        result = cluster ? 0 : err->code;
    }
    if (cluster && a->operand_count)
        tc_discovered_print_cluster(cluster);
    if (cluster && writes)
        result = write_cluster(a, cluster, err);
    tc_discovered_free(&found);
    return result;
}
