#include "upgrade.h"

#include "lab.h"
#include "proxy/nodes/start/commands.h"
#include "proxy/nodes/start/driver.h"
#include "proxy/worlds/live/upgrade.h"

#include <stdio.h>

const char *tc_run_upgrade_obstacle(const struct tc_run_nodes *nodes)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    if (spec->start)
        return spec->upgrade[0] ? NULL : "the cluster has no second program: add upgrade = \"PROGRAM\"";
    if (!tc_run_has_commands(nodes))
        return "the replicas run already, and turncoat did not start them";
    for (uint32_t node = 0; node < spec->cluster.n; node++) {
        const struct tc_start_spec *second = spec->nodes[node].others[TC_START_UPGRADE];
        if (!second)
            return "the cluster file does not give each replica a second program: add upgrade = \"PROGRAM\"";
        if (second->left_out)
            return second->left_out;
    }
    return NULL;
}

/* Commands are not quoted, since they may hold secrets. */
static const char *name_program(void *self, uint16_t node, enum tc_start_kind kind)
{
    static char text[200];
    const struct tc_run_nodes *nodes = self;
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    const struct tc_start_spec *other = tc_run_has_commands(nodes) ? spec->nodes[node].others[kind] : NULL;
    const char *name = kind == TC_START_UPGRADE && spec->upgrade[0] ? spec->upgrade : NULL;
    if (!other && !name)
        return NULL;
    if (other)
        name = other->has_other_image && other->container.image ? other->container.image : other->program;
    snprintf(text, sizeof text, "the second program%s%.120s%s", name ? " (" : "", name ? name : "", name ? ")" : "");
    return text;
}

static int start_program(void *self, uint16_t node, enum tc_start_kind kind, struct tc_error *err)
{
    struct tc_run_nodes *nodes = self;
    if (nodes->launch)
        return tc_launch_restart(nodes->launch, nodes->supervisor, node, kind == TC_START_UPGRADE, err);
    const int status = tc_commands_choose(tc_run_lab_commands(nodes->lab), node, kind, err);
    return status < 0 ? status : tc_run_lab_start_node(nodes, node, err);
}

static bool start_afresh(void *self, uint16_t node)
{
    struct tc_run_nodes *nodes = self;
    struct tc_error ignored = {0};
    const bool is_fresh = nodes->launch ? tc_supervisor_act(nodes->supervisor, node, TC_WIPE, &ignored) == 0
                                        : tc_commands_use_fresh(tc_run_lab_commands(nodes->lab), node);
    return is_fresh && start_program(nodes, node, TC_START_UPGRADE, &ignored) == 0;
}

/* A chain can also be tested under another protocol, such as tcp. Its nodes still announce their stops in the same way.
 */
static const struct tc_stop_line *find_stop_lines(const struct tc_driver *driver)
{
    for (size_t i = 0; !driver->stop_lines && tc_protocols[i]; i++)
        driver = tc_driver_of(tc_protocols[i]);
    return driver->stop_lines;
}

int tc_run_upgrades_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    const struct tc_live_programs programs = {.self = nodes,
                                              .name = name_program,
                                              .start = start_program,
                                              .start_afresh = start_afresh,
                                              .planned = &spec->planned_stop,
                                              .stop_lines = find_stop_lines(nodes->driver),
                                              .count = (uint16_t)nodes->session->cluster.n};
    for (uint16_t node = 0; tc_run_has_commands(nodes) && node < programs.count; node++)
        if (spec->nodes[node].others[TC_START_UPGRADE])
            tc_commands_keep_fresh(tc_run_lab_commands(nodes->lab), node);
    return tc_live_upgrades_open(nodes->live, &programs, err);
}
