/* The processes of a cluster that turncoat did not start. They can be paused, resumed and killed, but not started
 * again. */
#define _GNU_SOURCE
#include "processes.h"

#include "join.h"
#include "lab.h"
#include "proxy/base/names.h"
#include "proxy/base/net/loop.h"
#include "proxy/nodes/start/commands.h"
#include "rpc.h"
#include "settings.h"
#include "sides.h"
#include "twins.h"
#include "upgrade.h"

#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define AWAIT_NS UINT64_C(10000000000) /* for a cluster that is just being started */
#define RETRY_NS 100000000L

struct tc_run_processes {
    struct tc_adopted *adopted;
    struct tc_run_process of[TC_REPLICAS_MAX];
    struct tc_error missing[TC_REPLICAS_MAX]; /* why the process of a replica is not known */
};

/* Takes the process, unless it ended meanwhile and another one has its pid. */
static int adopt_process(struct tc_run_processes *processes, uint16_t node, const struct tc_run_process *process,
                         struct tc_error *err)
{
    for (uint16_t other = 0; other < TC_REPLICAS_MAX; other++)
        if (other != node && processes->of[other].pid == process->pid &&
            processes->of[other].started == process->started)
            return tc_error_set(err, TC_EUNSUPPORTED, "its process %d is also that of replica %u", (int)process->pid,
                                other);
    const int fd = tc_adopted_find(process->pid, err);
    if (fd < 0)
        return fd;
    if (tc_process_started(process->pid) != process->started) {
        close(fd);
        return tc_error_set(err, TC_ENOT_FOUND, "its process %d has just ended", (int)process->pid);
    }
    processes->of[node] = *process;
    return tc_adopted_add(processes->adopted, node, fd, err);
}

void tc_run_process_found(struct tc_run_nodes *nodes, uint16_t node, const struct tc_run_process *process)
{
    if (nodes->processes)
        (void)adopt_process(nodes->processes, node, process, &nodes->processes->missing[node]);
}

/* Looks for the processes that are not known yet. Only some attacks need them, so what goes wrong is kept as the
 * reason. */
static void find_all(const struct tc_run_nodes *nodes, struct tc_run_processes *processes)
{
    struct tc_survey survey = {0};
    struct tc_run_process process;
    struct tc_error failed = {0};
    const int result = tc_survey_update(&survey, NULL, 0, &failed);
    for (uint16_t node = 0; node < nodes->session->cluster.n; node++) {
        struct tc_error *why = &processes->missing[node];
        if (tc_adopted_has(processes->adopted, node))
            continue;
        if (result < 0)
            *why = failed;
        else if (tc_run_locate(nodes, &survey, node, &process, why) == 0)
            (void)adopt_process(processes, node, &process, why);
    }
    tc_survey_free(&survey);
}

/* ---- what the attack needs ---- */

/* The first replica without a known process; n: none. */
static uint16_t find_missing(const struct tc_run_nodes *nodes, const struct tc_run_processes *processes)
{
    uint16_t node = 0;
    while (node < nodes->session->cluster.n && tc_adopted_has(processes->adopted, node))
        node++;
    return node;
}

/* Whether the action needs more of running replicas than that turncoat knows their processes. */
static bool lacks_start(const struct tc_run_processes *processes, unsigned action)
{
    return tc_action_has(action, TC_NEEDS_OWN_START) ||
           (tc_action_has(action, TC_NEEDS_COMMAND) && !tc_adopted_can_start(processes->adopted));
}

/* Refuses an attack that does to processes what cannot be done to those of this cluster. Replicas are started again
 * only by what started them. */
static int check_attack(const struct tc_run_nodes *nodes, struct tc_run_processes *processes, struct tc_error *err)
{
    const struct tc_script_info *info = nodes->session->script ? tc_script_info(nodes->session->script) : NULL;
    const bool needs = info && tc_script_needs(info, TC_ON_REPLICA);
    const uint64_t until_ns = tc_loop_clock_ns() + AWAIT_NS;
    for (enum tc_verb verb = 0; needs && verb < TC_VERB_COUNT; verb++)
        if (tc_script_does(info, verb) && lacks_start(processes, verb))
            return tc_error_set(err, TC_EUNSUPPORTED,
                                "attack '%s' needs to %s replicas, but those of %s run already: let turncoat start "
                                "them, by start = \"…\" in the cluster file and without --intercept",
                                info->name, tc_verb_name(verb), tc_run_cluster_path(nodes));
    uint16_t node = needs ? find_missing(nodes, processes) : nodes->session->cluster.n;
    while (node < nodes->session->cluster.n && processes->missing[node].code == TC_ENOT_FOUND &&
           tc_loop_clock_ns() < until_ns) {
        nanosleep(&(struct timespec){.tv_nsec = RETRY_NS}, NULL);
        find_all(nodes, processes);
        node = find_missing(nodes, processes);
    }
    if (node == nodes->session->cluster.n)
        return 0;
    return tc_error_set(err, processes->missing[node].code == TC_EPERMISSION ? TC_EPERMISSION : TC_EUNSUPPORTED,
                        "attack '%s' acts on processes, but that of replica %u is out of reach: %s", info->name, node,
                        processes->missing[node].text);
}

/* ---- the run ---- */

int tc_run_processes_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    struct tc_run_processes *processes = calloc(1, sizeof *processes);
    nodes->processes = processes;
    if (!processes)
        return tc_error_set(err, TC_EMEMORY, "no memory for the processes of the cluster");
    const int result = tc_adopted_open(&processes->adopted, err);
    if (result == 0)
        find_all(nodes, processes);
    return result < 0 ? result : tc_run_settings(nodes, err);
}

/* Why this cannot be done to the replicas; NULL: it can. */
static const char *find_obstacle(const struct tc_run_nodes *nodes, unsigned action)
{
    const struct tc_run_processes *processes = nodes->processes;
    const char *why = NULL;
    if (tc_action_has(action, TC_NEEDS_VIRTUAL_TIME) && !nodes->world->has_machines)
        return "it needs --world virtual";
    if (tc_action_has(action, TC_NEEDS_LOAD))
        why = tc_run_load_obstacle(nodes);
    if (!why && tc_action_has(action, TC_NEEDS_TWIN))
        why = tc_run_twin_obstacle(nodes);
    if (!why && tc_action_has(action, TC_NEEDS_UPGRADE))
        why = tc_run_upgrade_obstacle(nodes);
    if (!why && tc_action_has(action, TC_NEEDS_SNAPSHOT))
        why = tc_run_snapshot_obstacle(nodes);
    if (!why && tc_action_has(action, TC_NEEDS_SIDES))
        why = tc_run_sides_obstacle(nodes);
    if (!why && tc_action_has(action, TC_NEEDS_NAMES))
        why = tc_run_move_obstacle(nodes);
    if (why || !processes)
        return why;
    if (lacks_start(processes, action))
        return "the replicas run already, and turncoat did not start them";
    if (tc_action_has(action, TC_NEEDS_REACH) && find_missing(nodes, processes) < nodes->session->cluster.n)
        return "the process of a replica is out of reach";
    return NULL;
}

static int refuse_action(const char *attack, unsigned action, const char *why, struct tc_error *err)
{
    if (action == TC_TWIN)
        return tc_error_set(err, TC_EUNSUPPORTED, "attack '%s' cannot start a replica a second time: %s", attack, why);
    if (action == TC_USE_SNAPSHOT)
        return tc_error_set(err, TC_EUNSUPPORTED, "attack '%s' cannot let a replica join by a snapshot: %s", attack,
                            why);
    return tc_error_set(err, TC_EUNSUPPORTED, "attack '%s' cannot use c:%s: %s", attack, tc_action_name(action), why);
}

int tc_run_processes_check(struct tc_run_nodes *nodes, struct tc_error *err)
{
    static const char *cannot[TC_ACTION_COUNT]; /* one run at a time */
    const struct tc_script_info *info = nodes->session->script ? tc_script_info(nodes->session->script) : NULL;
    for (unsigned action = 0; info && action < TC_ACTION_COUNT; action++)
        if (tc_script_does(info, action) && tc_action_has(action, TC_NEEDS_PROGRAMS) && find_obstacle(nodes, action))
            return refuse_action(info->name, action, find_obstacle(nodes, action), err);
    if (nodes->processes)
        tc_run_start_again(nodes, nodes->processes->adopted);
    const int result = nodes->processes ? check_attack(nodes, nodes->processes, err) : 0;
    for (unsigned action = 0; action < TC_ACTION_COUNT; action++)
        cannot[action] = find_obstacle(nodes, action);
    tc_engine_set_limits(nodes->session->engine, cannot);
    tc_engine_set_sides(nodes->session->engine, tc_run_list_sides(nodes));
    return result < 0 ? result : tc_run_joins_open(nodes, err);
}

const struct tc_run_process *tc_run_process(const struct tc_run_nodes *nodes, uint16_t node)
{
    return &nodes->processes->of[node];
}

int tc_run_process_missing(const struct tc_run_nodes *nodes, uint16_t node, struct tc_error *err)
{
    const struct tc_error *missing = &nodes->processes->missing[node];
    return tc_error_set(err, missing->code == TC_ENOT_FOUND ? TC_EUNREACHABLE : missing->code,
                        "the process of replica %u is out of reach: %s", node, missing->text);
}

struct tc_adopted *tc_run_adopted(const struct tc_run_nodes *nodes)
{
    return nodes->processes ? nodes->processes->adopted : NULL;
}

void tc_run_processes_close(struct tc_run_nodes *nodes)
{
    if (nodes->processes)
        tc_adopted_close(nodes->processes->adopted);
    free(nodes->processes);
    nodes->processes = NULL;
}
