#include "open.h"

#include "driver.h"
#include "lua/host/config/directory_overrides.h"
#include "proxy/nodes/running/running.h"
#include "proxy/protocol/registry/registry.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* NULL: the cluster names no known protocol. */
static const struct tc_driver *find_driver(const struct tc_cluster_spec *spec)
{
    const struct tc_protocol *protocol = tc_protocol_find(spec->protocol);
    return protocol ? tc_driver_of(protocol) : NULL;
}

bool tc_cluster_has_locations(const struct tc_cluster_spec *spec)
{
    for (uint32_t i = 0; i < spec->cluster.n; i++)
        if (spec->nodes[i].at[0] && (tc_location_way(spec->nodes[i].at) != TC_WAY_COMPOSE || !spec->commands))
            return true;
    return false;
}

/* Takes the cluster's id and a missing home from the replica's process, and refuses the replica of another cluster. */
static int recognise_replica(struct tc_cluster_spec *spec, const struct tc_homes_class *homes, uint16_t id,
                             struct tc_error *err)
{
    struct tc_cluster_node *node = &spec->nodes[id];
    struct tc_program program = {0};
    struct tc_inspected process;
    if (!tc_running_inspect(id, &process) || !homes->recognise(&process, &program))
        return 0;
    if (spec->id_given && strcmp(spec->cluster.id, program.id) != 0)
        return tc_error_set(
            err, TC_EUSAGE,
            "%s: expected the chain \"%s\", found \"%s\" at replica %u (%s). turncoat has touched nothing", spec->path,
            spec->cluster.id, program.id, id, node->at[0] ? node->at : node->address);
    spec->id_given = true;
    (void)snprintf(spec->cluster.id, sizeof spec->cluster.id, "%s", program.id);
    if (node->at[0] && !node->home[0])
        memcpy(node->home, program.home, sizeof node->home);
    return 0;
}

int tc_homes_complete(struct tc_cluster_spec *spec, struct tc_error *err)
{
    if (spec->start)
        return 0;
    const struct tc_driver *driver = find_driver(spec);
    const struct tc_homes_class *homes = driver ? driver->homes : NULL;
    for (uint32_t i = 0; i < spec->cluster.n; i++) {
        const struct tc_cluster_node *node = &spec->nodes[i];
        const bool is_key_alone = driver && driver->identities && tc_is_elsewhere(node) && !node->home[0];
        if (!node->address[0] && !is_key_alone && (!homes || !node->home[0] || tc_cluster_has_locations(spec)))
            return tc_error_set(err, TC_EUSAGE,
                                "%s:%u: replica %u: expected its address (as in address = \"127.0.0.1:7000\"), found "
                                "nothing",
                                spec->path, node->address_line, i);
        if (homes && recognise_replica(spec, homes, (uint16_t)i, err) < 0)
            return TC_EUSAGE;
    }
    return homes && (tc_running_is_open() || !tc_cluster_has_locations(spec)) ? homes->complete(spec, err) : 0;
}

/* The first driver that finds a home reads the directory. If none does, the error is that of the last. */
static int read_directory(const char *lua_dir, const char *path, bool intercepts, struct tc_cluster_spec *spec,
                          struct tc_error *err)
{
    int status = tc_error_set(err, TC_EUSAGE, "%s: expected a cluster.lua, found none", path);
    spec->cluster.n = 0;
    for (size_t i = 0; spec->cluster.n == 0 && tc_registry_at(i); i++) {
        const struct tc_homes_class *homes = tc_driver_of(tc_registry_at(i)->protocol)->homes;
        if (homes) {
            *err = (struct tc_error){0};
            status = homes->read_directory(path, intercepts, spec, err);
        }
    }
    return status < 0 ? status : tc_directory_overrides_apply(lua_dir, path, spec, err);
}

int tc_cluster_open(const char *lua_dir, const char *path, bool intercepts, struct tc_cluster_spec *out,
                    struct tc_error *err)
{
    char file[PATH_MAX];
    struct stat st;
    const bool is_directory = stat(path, &st) == 0 && S_ISDIR(st.st_mode);
    snprintf(file, sizeof file, "%s%s", path, is_directory ? "/cluster.lua" : "");
    const int status = is_directory && access(file, F_OK) != 0 ? read_directory(lua_dir, path, intercepts, out, err)
                                                               : tc_cluster_load(lua_dir, file, out, err);
    return status < 0 ? status : tc_homes_complete(out, err);
}

int tc_cluster_replace(const char *lua_dir, const char *path, bool intercepts, struct tc_scenario *scenario,
                       struct tc_error *err)
{
    char before[sizeof scenario->cluster.protocol]; /* "": turncoat proxy, which has no phases */
    memcpy(before, scenario->cluster.protocol, sizeof before);
    const int status = tc_cluster_open(lua_dir, path, intercepts, &scenario->cluster, err);
    if (status < 0 || !before[0] || strcmp(before, scenario->cluster.protocol) == 0)
        return status;
    const struct tc_driver *driver = find_driver(&scenario->cluster);
    for (int phase = 0; driver && phase < TC_RUN_PHASE_COUNT; phase++)
        if (driver->phase_ns[phase] > 0)
            scenario->phase_ns[phase] = driver->phase_ns[phase];
    if (driver && driver->phase_ns[TC_RUN_DURING] > 0)
        tc_scenario_take_phases(lua_dir, scenario);
    return 0;
}
