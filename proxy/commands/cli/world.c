/* The world of the commands that make many runs, each with a fresh cluster. */
#include "command.h"

#include "lua/host/config/scenario.h"
#include "proxy/base/worlds.h"
#include "proxy/nodes/attach/intercept.h"
#include "proxy/nodes/running/running.h"
#include "proxy/nodes/start/open.h"
#include "proxy/worlds/virtual/warp.h"
#include "reference/replica/replica.h"

#include <time.h>

bool tc_command_can_renew(const struct tc_arguments *a, const struct tc_cluster_spec *cluster)
{
    return (cluster->start || cluster->commands) && !tc_arguments_has(a, TC_OPTION_INTERCEPT);
}

int tc_command_reach_cluster(const struct tc_arguments *a, struct tc_cluster_spec *cluster, struct tc_error *err)
{
    const bool intercepts = tc_arguments_has(a, TC_OPTION_INTERCEPT), has_locations = tc_cluster_has_locations(cluster);
    for (uint32_t i = 0; has_locations && !intercepts && i < cluster->cluster.n; i++)
        if (tc_way_is_remote(tc_location_way(cluster->nodes[i].at)))
            return tc_error_set(
                err, TC_EUSAGE,
                "%s: replica %u runs already (at = \"%s\"). Add --intercept to run, probe, gate or proxy",
                cluster->path, i, cluster->nodes[i].at);
    const bool runs_itself = a->command == TC_COMMAND_RUN || a->command == TC_COMMAND_PROXY;
    const struct tc_world *world = TC_WORLD(live);
    if (tc_arguments_has(a, TC_OPTION_WORLD) && tc_world_parse(a->values[TC_OPTION_WORLD], &world, err) < 0)
        return TC_EUSAGE;
    if (!runs_itself || world->has_virtual_time || cluster->start ||
        (!intercepts && (!has_locations || cluster->commands)))
        return 0;
    int status = tc_running_open(cluster, err);
    if (status == 0 && intercepts)
        status = tc_run_intercept_check(cluster, err);
    return status < 0 ? status : tc_homes_complete(cluster, err);
}

static int do_nothing(void *self, struct tc_error *err)
{
    return 0;
}

bool tc_command_has_virtual_time(struct tc_error *why)
{
    char unused = 0;
    const struct tc_warp_config config = {.date_s = tc_virtual_default_date(time(NULL)),
                                          .host = do_nothing,
                                          .result = &unused,
                                          .result_size = sizeof unused};
    return tc_warp_run(&config, why) == 0;
}

int tc_command_select_world(const struct tc_arguments *a, const struct tc_cluster_spec *cluster,
                            const struct tc_world **world, struct tc_error *err)
{
    if (tc_arguments_has(a, TC_OPTION_WORLD))
        return tc_world_parse(a->values[TC_OPTION_WORLD], world, err) < 0 ? TC_EUSAGE : 0;
    if (cluster->start && tc_replica_find(cluster->protocol) && !tc_arguments_has(a, TC_OPTION_PROGRAM))
        *world = TC_WORLD(sim);
    else
        *world = tc_command_can_renew(a, cluster) ? TC_WORLD(virtual) : TC_WORLD(live);
    if (!(*world)->has_virtual_time || tc_command_has_virtual_time(err))
        return 0;
    return err->code == TC_EINTERRUPTED ? err->code : tc_error_wrap(err, "expected --world live on this machine");
}

bool tc_command_can_run_twice(const struct tc_arguments *a, const struct tc_cluster_spec *cluster,
                              const struct tc_world *world)
{
    if (!world->has_processes)
        return true;
    if (!tc_command_can_renew(a, cluster) || cluster->data_dir[0] ||
        (cluster->commands && cluster->network != TC_NETWORK_LAB))
        return false;
    for (uint32_t i = 0; cluster->start && !world->has_virtual_time && i < cluster->cluster.n; i++)
        if (cluster->nodes[i].address[0] || cluster->nodes[i].listen[0])
            return false;
    return true;
}
