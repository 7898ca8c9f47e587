#include "directory.h"

#include "homes.h"
#include "launch.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DEPTH_MAX 2 /* node0, or node0/simd as Cosmos SDK chains make it */

static bool has_file(const struct tc_cluster_spec *spec, const char *home, const char *name)
{
    char path[2 * TC_PATH_MAX + 64];
    snprintf(path, sizeof path, "%s%s%s%s", spec->path, home, *home ? "/" : "", name);
    return access(path, F_OK) == 0;
}

/* Adds the homes in the directory `below`, in the order of their numbers. */
static void find_homes(struct tc_cluster_spec *spec, const char *below, int depth)
{
    char path[2 * TC_PATH_MAX], inner[TC_PATH_MAX];
    struct dirent **entries = NULL;
    if (has_file(spec, below, tc_cometbft_settings.file)) {
        if (spec->cluster.n < TC_REPLICAS_MAX)
            snprintf(spec->nodes[spec->cluster.n].home, TC_PATH_MAX, "%s", *below ? below : ".");
        spec->cluster.n++;
        return;
    }
    snprintf(path, sizeof path, "%s%s", spec->path, below);
    const int count = depth < DEPTH_MAX ? scandir(path, &entries, NULL, versionsort) : 0;
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        const int len = snprintf(inner, sizeof inner, "%s%s%s", below, *below ? "/" : "", name);
        if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && len < (int)sizeof inner)
            find_homes(spec, inner, depth + 1);
        free(entries[i]);
    }
    free(entries);
}

/* ---- the command of each node ---- */

/* Puts the arguments in a row. False: there is no room for all. */
static bool set_arguments(struct tc_start_spec *start, const char *const *arguments)
{
    static char row[TC_COMMAND_MAX];
    size_t used = 0;
    for (; *arguments; arguments++) {
        const size_t size = strlen(*arguments) + 1;
        if (size > sizeof row - used)
            return false;
        memcpy(row + used, *arguments, size);
        used += size;
        start->argument_count++;
    }
    start->command = tc_start_keep(row, used);
    return start->command != NULL;
}

/* The application of a new home answers on a socket, if at all. In its place the node runs the built-in noop: the other
 * one, kvstore, changes the voting powers for each piece of evidence. */
static int choose_command(struct tc_cluster_spec *spec, uint32_t node, const struct tc_home *home, const char *program,
                          struct tc_error *err)
{
    const struct tc_slice application = home->places.application;
    struct tc_start_spec *start = &spec->nodes[node].start;
    const bool is_default = application.len == strlen(TC_COMETBFT_APPLICATION) &&
                            memcmp(application.data, TC_COMETBFT_APPLICATION, application.len) == 0;
    const char *const arguments[] = {
        program, "start", "--home", spec->nodes[node].home, is_default ? "--proxy_app=noop" : NULL, NULL};
    if (!is_default && application.len > 0 && memmem(application.data, application.len, "://", 3))
        return tc_error_set(
            err, TC_EUSAGE,
            "%s%s/%s: proxy_app is %.*s, which turncoat cannot start: write a cluster file whose 'start' "
            "starts both the application and the node",
            spec->path, spec->nodes[node].home, tc_cometbft_settings.file, (int)application.len,
            (const char *)application.data);
    if (home->settings.signs_remotely)
        return tc_error_set(err, TC_EUSAGE,
                            "%s%s/%s: priv_validator_laddr is %.*s, and turncoat cannot start that signer: write a "
                            "cluster file whose 'start' starts both the signer and the node",
                            spec->path, spec->nodes[node].home, tc_cometbft_settings.file, (int)home->places.signer.len,
                            (const char *)home->places.signer.data);
    if (!set_arguments(start, arguments))
        return tc_error_set(err, TC_EUSAGE, "%s: path too long", program);
    if (is_default)
        snprintf(
            spec->note, sizeof spec->note,
            "the nodes of %s have no application yet (proxy_app is the default): they run with the built-in one, noop",
            spec->path);
    return 0;
}

/* The version that wrote the file, as tests/targets/install names it; "": not known. */
static void format_version(struct tc_slice version, char text[static 32])
{
    const bool is_known = version.len > 0 && version.len < 24 && version.data[0] >= '0' && version.data[0] <= '9';
    snprintf(text, 32, "%s%.*s", is_known ? "v" : "", is_known ? (int)version.len : 0, (const char *)version.data);
}

/* Some releases write the version of an earlier one, which then may be missing. */
static int find_program(const char *version, char program[static PATH_MAX], struct tc_error *err)
{
    char found[TC_PROGRAM_MAX];
    const int status = tc_cometbft_program(version, found, err);
    if (status < 0 && (getenv("TURNCOAT_COMETBFT") || !tc_cometbft_program_near(version, found)))
        return status;
    /* An absolute path, as the nodes start in the directory of their homes. */
    return realpath(found, program) ? 0 : tc_error_set(err, TC_EUSAGE, "%s: %s", found, strerror(errno));
}

static int choose_commands(struct tc_cluster_spec *spec, struct tc_error *err)
{
    char program[PATH_MAX], version[32];
    int status = 0;
    spec->commands = true; /* first, as they inherit turncoat's environment, which may name the application */
    for (uint32_t i = 0; status == 0 && i < spec->cluster.n; i++) {
        struct tc_home home = {0};
        status = tc_home_open(spec, i, &home, err);
        if (status == 0 && i == 0) {
            format_version(home.places.version, version);
            status = find_program(version, program, err);
        }
        if (status == 0)
            status = choose_command(spec, i, &home, program, err);
        tc_home_close(&home);
    }
    return status;
}

/* Nodes that run already must have turncoat between them. */
static int check_running(const struct tc_cluster_spec *spec, struct tc_error *err)
{
    bool dials = false;
    for (uint32_t i = 0; !dials && i < spec->cluster.n; i++) {
        struct tc_home home = {0};
        dials = tc_home_open(spec, i, &home, NULL) == 0 && tc_home_dials_turncoat(&home);
        tc_home_close(&home);
    }
    return dials ? 0
                 : tc_error_set(
                       err, TC_EUSAGE,
                       "%s: its nodes run already and dial each other: --intercept puts turncoat between them; or end "
                       "them, and turncoat starts them itself",
                       spec->path);
}

/* ---- a directory ---- */

/* The nodes themselves would make some of these files anew, and then belong to no chain. */
static int check_files(const struct tc_cluster_spec *spec, uint32_t node, struct tc_error *err)
{
    struct tc_settings settings = {0};
    if (tc_cometbft_homes_settings(spec, node, &settings, err) < 0)
        return err->code;
    const struct tc_node_files *files = &settings.files;
    const bool needs_key = !settings.signs_remotely && files->signing_key[0] != '/';
    const char *const names[] = {files->link_key, files->genesis, needs_key ? files->signing_key : NULL};
    for (size_t i = 0; i < sizeof names / sizeof *names && names[i]; i++) {
        char path[TC_HOME_PATH_MAX];
        tc_home_find_file(spec, node, spec->nodes[node].home, names[i], path);
        if (access(path, F_OK) != 0)
            return tc_error_set(err, TC_EUSAGE, "%s: %s", path, strerror(errno));
    }
    return 0;
}

/* A Cosmos SDK chain has a program of its own. The message is a cluster file that works, if the homes are numbered. */
static int refuse_chain(const struct tc_cluster_spec *spec, struct tc_error *err)
{
    const char *first = spec->nodes[0].home, *zero = strchr(first, '0'), *slash = strchr(first, '/');
    const int before = zero ? (int)(zero - first) : 0;
    return tc_error_set(err, TC_EUSAGE,
                        "%s: the homes of a Cosmos SDK chain: turncoat does not know its program. Write %scluster.lua, "
                        "with the command that starts a node:\n\n"
                        "return cluster { protocol = \"cometbft\", n = %u,\n"
                        "  home = function(id) return \"%.*s\" .. id .. \"%s\" end,\n"
                        "  start = function(id) return \"%s start --home %.*s\" .. id .. \"%s\" end,\n"
                        "}\n",
                        spec->path, spec->path, spec->cluster.n, before, first, zero ? zero + 1 : "",
                        slash ? slash + 1 : "simd", before, first, zero ? zero + 1 : "");
}

int tc_cometbft_directory_read(const char *path, bool intercepts, struct tc_cluster_spec *spec, struct tc_error *err)
{
    *spec = (struct tc_cluster_spec){.protocol = "cometbft"};
    snprintf(spec->path, sizeof spec->path, "%s%s", path, path[strlen(path) - 1] == '/' ? "" : "/");
    find_homes(spec, "", 0);
    if (spec->cluster.n < TC_CLUSTER_N_MIN || spec->cluster.n > TC_REPLICAS_MAX)
        return tc_error_set(err, TC_EUSAGE,
                            "%s: expected the homes of %d to %d CometBFT nodes, as 'cometbft testnet' makes them, or a "
                            "cluster.lua; found %u home%s",
                            path, TC_CLUSTER_N_MIN, TC_REPLICAS_MAX, spec->cluster.n, spec->cluster.n == 1 ? "" : "s");
    tc_cluster_defaults(&spec->cluster);
    bool runs = false;
    for (uint32_t i = 0; i < spec->cluster.n; i++) {
        spec->nodes[i].id = (uint16_t)i;
        if (check_files(spec, i, err) < 0)
            return err->code;
        runs |= tc_home_is_running(spec, i);
    }
    if (runs || intercepts)
        return intercepts ? 0 : check_running(spec, err);
    return has_file(spec, spec->nodes[0].home, TC_COMETBFT_CHAIN_FILE) ? refuse_chain(spec, err)
                                                                       : choose_commands(spec, err);
}
