/* `--dry-run` with `--intercept`: opens a run as far as its plan, so that both refuse the same. */
#include "plan.h"

#include "proxy/nodes/running/way.h"
#include "proxy/nodes/start/names.h"
#include "proxy/nodes/topology/forecast.h"
#include "proxy/nodes/topology/order.h"
#include "reports/replica_names.h"

#include <stdio.h>

/* Prints the links that an interception would take over, and what its relays start. */
static void show_details(const struct tc_run *run)
{
    const struct tc_topology *map = run->nodes.map;
    bool is_used[TC_WAY_COUNT] = {0};
    for (const struct tc_topology_link *link = map->links; link < map->links + map->link_count; link++) {
        char line[TC_RUN_LINK_TEXT_MAX];
        struct tc_text text = tc_text_begin(line, sizeof line);
        tc_forecast_describe_link(map, link, &text);
        if (tc_order_is_taken(map, link))
            printf("link      %s\n", line);
    }
    for (uint16_t node = 0; node < map->replica_count; node++)
        is_used[tc_location_way(run->scenario->cluster.nodes[node].at)] = true;
    for (enum tc_way way = 0; way < TC_WAY_COUNT; way++)
        if (is_used[way] && tc_way_of(way))
            printf("touches   %s\n", tc_way_of(way)->touches);
}

/* Takes the place of the live world's `open`. */
static int open_plan(struct tc_run *run, struct tc_error *err)
{
    const int result = tc_run_plan(run, err);
    if (result == 0 && !tc_run_is_quiet(run))
        show_details(run);
    return result < 0 ? result : TC_RUN_NOTHING;
}

int tc_run_dry_plan(const struct tc_run_request *request, struct tc_error *err)
{
    struct tc_run_request dry = *request;
    struct tc_run_world world = *tc_run_world_of(request->world);
    struct tc_run_result ignored;
    if (!request->world->has_processes || request->world->has_virtual_time)
        return tc_error_set(err, TC_EUSAGE, "--intercept tests the running cluster, so it expects --world live");
    dry.is_lean = true;
    dry.junit_path = NULL;
    world.open = open_plan;
    tc_names_set_current(tc_cluster_names(&request->scenario->cluster));
    const int result = tc_run_here(&dry, &world, &ignored, err);
    return result < 0 ? result : 0;
}
