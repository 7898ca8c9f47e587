/* Entries of a cluster file that only protocols in a file have: the adapter, and the files in a node's home. And
 * such a protocol in place of a scenario's own. */
#include "protocol_file.h"
#include "proxy/protocol/registry/registry.h"
#include "proxy/wire/described/described.h"
#include "scenario_read.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEADLINE_NS UINT64_C(5000000000)

/* A directory with the files of one node. */
struct home {
    struct tc_reader *r;
    const char *key;  /* that names it, for errors */
    const char *path; /* relative to the cluster file */
};

/* Sets `to`, unless it is set, to the one file of the home that matches. No match is a mistake if `is_needed`. */
static void find_file(const struct home *home, const char *pattern, bool is_needed, char to[static TC_PATH_MAX])
{
    const char *file = home->r->source->path, *slash = home->path[0] == '/' ? NULL : strrchr(file, '/');
    const size_t base = slash ? (size_t)(slash - file) + 1 : 0;
    char folder[2 * TC_PATH_MAX], whole[5 * TC_PATH_MAX + 1];
    size_t len = 0;
    glob_t found = {0};
    if (!pattern || to[0] || home->r->code)
        return;
    snprintf(folder, sizeof folder, "%.*s%s/", (int)base, file, home->path);
    for (const char *at = folder; *at; at++) {
        if (strchr("*?[{\\", *at))
            whole[len++] = '\\';
        whole[len++] = *at;
    }
    snprintf(whole + len, sizeof whole - len, "%s", pattern);
    const size_t count = glob(whole, GLOB_BRACE, NULL, &found) == 0 ? found.gl_pathc : 0;
    if (count == 1 && strlen(found.gl_pathv[0] + base) < TC_PATH_MAX)
        snprintf(to, TC_PATH_MAX, "%s", found.gl_pathv[0] + base);
    else if (count > 0 || is_needed)
        tc_read_fail(home->r, home->key, "home: expected one file %s%s, found %zu", folder, pattern, count);
    globfree(&found);
}

static void find_tls(const struct home *home, const struct tc_home_files *files, struct tc_tls_spec *tls)
{
    if (tls->certificate[0])
        return;
    find_file(home, files->certificate, true, tls->certificate);
    find_file(home, files->certificate_key, true, tls->key);
    find_file(home, files->ca, false, tls->ca);
    tls->line = tc_source_line(home->r->source, home->key, home->r->line);
}

static const struct tc_home_files *get_files(const char *protocol)
{
    const struct tc_described *described = tc_described_of(tc_protocol_find(protocol));
    return described ? &described->description->home : NULL;
}

void tc_home_files_read(struct tc_reader *r, const char *path, const char *protocol, struct tc_cluster_node *node)
{
    const struct tc_home_files *files = get_files(protocol);
    const struct home home = {r, "home", node->home};
    if (!files || !node->home[0])
        return;
    find_file(&home, files->key, true, node->key);
    find_file(&home, files->bls_key, false, node->bls_key);
    find_file(&home, files->public_key, true, node->public_key);
    if (files->identity && !node->identity[0] && !strpbrk(files->identity, "*?[{")) /* the node may yet make it */
        snprintf(node->identity, sizeof node->identity, "%s/%s", node->home, files->identity);
    find_file(&home, files->identity, true, node->identity);
    find_tls(&home, files, &node->tls);
}

void tc_client_home_read(struct tc_reader *r, int load, struct tc_cluster_spec *spec)
{
    const struct tc_home_files *files = get_files(spec->protocol);
    char path[TC_PATH_MAX];
    if (!tc_read_string(r, load, "load", "home", path, sizeof path))
        return;
    if (files && files->certificate)
        find_tls(&(struct home){r, "load.home", path}, files, &spec->client_tls);
    else
        tc_read_fail(r, "load.home", "load.home: the protocol does not say which files a home has; give `tls` instead");
}

/* Takes the adapter of the cluster file at the absolute `path`. A run is also judged on machines that lack that file,
 * so the cluster then has no adapter. */
static void borrow_adapter(const char *lua_dir, const char *path, struct tc_adapter_spec *adapter)
{
    static struct tc_cluster_spec other;
    static bool is_loading; /* the file could name itself */
    if (is_loading || path[0] != '/')
        return;
    is_loading = true;
    if (tc_cluster_load(lua_dir, path, &other, &(struct tc_error){0}) == 0) {
        const int folder_len = other.adapter.directory[0] == '/' ? 0 : (int)(strrchr(path, '/') + 1 - path);
        *adapter = other.adapter;
        snprintf(adapter->directory, sizeof adapter->directory, "%.*s%s", folder_len, path, other.adapter.directory);
    }
    is_loading = false;
}

void tc_adapter_spec_read(struct tc_reader *r, int cluster, struct tc_adapter_spec *adapter)
{
    static const char *const keys[] = {"start", "directory", "deadline", "of"};
    char path[TC_PATH_MAX];
    const int top = lua_gettop(r->L);
    *adapter = (struct tc_adapter_spec){.deadline_ns = DEADLINE_NS};
    if (lua_getfield(r->L, cluster, "adapter") == LUA_TTABLE) {
        tc_read_keys(r, top + 1, "adapter", "adapter", keys, sizeof keys / sizeof *keys);
        if (tc_read_string(r, top + 1, "adapter", "of", path, sizeof path))
            borrow_adapter(tc_sandbox_of(r->L)->lua_dir, path, adapter);
        else if (!tc_read_string(r, top + 1, "adapter", "start", adapter->start, sizeof adapter->start))
            tc_read_fail(r, "adapter", "adapter: expected start = \"COMMAND\"");
        tc_read_string(r, top + 1, "adapter", "directory", adapter->directory, sizeof adapter->directory);
        tc_read_seconds(r, top + 1, "adapter", "deadline", 0.01, 9, &adapter->deadline_ns); /* below the watchdog's */
    } else {
        tc_read_string(r, cluster, "", "adapter", adapter->start, sizeof adapter->start);
    }
    lua_settop(r->L, top);
}

/* Gives the usual cluster of four the nodes and settings of the model's own; timers and phases stay the scenario's. */
static int take_model_nodes(const char *lua_dir, const struct tc_protocol *model, struct tc_scenario *scenario,
                            struct tc_error *err)
{
    struct tc_cluster *cluster = &scenario->cluster.cluster;
    if (cluster->n != 4 || cluster->powers[0] > 0 || strcmp(scenario->cluster.protocol, model->name) == 0)
        return 0;
    struct tc_scenario *own = calloc(1, sizeof *own);
    if (!own)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    const int rc = tc_scenario_load(lua_dir, tc_protocol_file_path(model), own, err);
    if (rc == 0) {
        const struct tc_cluster *given = &own->cluster.cluster;
        cluster->n = given->n;
        cluster->f = given->f;
        cluster->quorum = given->quorum;
        cluster->client_count = given->client_count;
        scenario->load.clients = own->load.clients;
        memcpy(cluster->powers, given->powers, sizeof cluster->powers);
        memcpy(cluster->settings, given->settings, sizeof cluster->settings);
    }
    free(own);
    return rc;
}

int tc_scenario_set_protocol(const char *lua_dir, const char *name, struct tc_scenario *scenario, struct tc_error *err)
{
    struct tc_cluster_spec *spec = &scenario->cluster;
    const struct tc_protocol *protocol;
    if (!spec->start || scenario->sweep.protocol_count > 0)
        return tc_error_set(err, TC_EUSAGE,
                            "--protocol expects one cluster of turncoat's own reference replicas; a cluster file or a "
                            "sweep names its protocol itself");
    const int rc = tc_protocol_named(lua_dir, name, &protocol, err);
    if (rc != 0)
        return tc_error_wrap(err, "--protocol");
    if (!tc_replica_find(protocol->name))
        return tc_error_set(err, TC_EUSAGE,
                            "--protocol: %s has no reference replica; expected a built-in protocol that has one, or a "
                            "protocol file with an entry like replicas = \"%s\"",
                            protocol->name, tc_protocols[0]->name);
    if (spec->bug[0] && !tc_bug_bit_of(protocol->name, spec->bug))
        return tc_error_set(err, TC_EUSAGE, "--protocol: the replicas of %s do not have the scenario's bug '%s'",
                            protocol->name, spec->bug);
    const int taken =
        tc_registry_find(protocol->name)->is_model ? take_model_nodes(lua_dir, protocol, scenario, err) : 0;
    snprintf(spec->protocol, sizeof spec->protocol, "%s", protocol->name);
    return taken;
}
