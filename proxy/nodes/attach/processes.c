#include "processes.h"

#include "intercept.h"
#include "join.h"
#include "lab.h"
#include "proxy/base/names.h"
#include "proxy/base/notes.h"
#include "proxy/nodes/running/running.h"
#include "proxy/worlds/live/output.h"
#include "rpc.h"
#include "settings.h"
#include "sides.h"
#include "twins.h"
#include "upgrade.h"

#include <stdio.h>
#include <time.h>

#define AWAIT_NS UINT64_C(10000000000) /* for a cluster that is just being started */
#define RETRY_NS 100000000L

/* ---- what the relays report ---- */

static void report_process(void *self, uint16_t node, bool is_new_relay)
{
    const struct tc_run_nodes *nodes = self;
    if (is_new_relay)
        tc_run_intercept_relay(node);
    tc_live_report_process(nodes->live, node);
}

/* Each exit ends an incarnation, whatever its cause. */
static void report_exit(void *self, uint16_t node, struct tc_exit_facts facts)
{
    const struct tc_run_nodes *nodes = self;
    char text[TC_ERROR_TEXT_MAX];
    const struct tc_observation note = {
        .kind = TC_OBS_NOTE, .note.kind = TC_NOTE_NODE, .node = node, .peer = TC_NODE_NONE, .text = text};
    facts.is_set_up = nodes->intercept || tc_live_has_begun(nodes->live);
    const struct tc_exit_verdict verdict = tc_exit_judge(&facts);
    (void)snprintf(text, sizeof text, "the process of replica %u ended, and turncoat did not end it: %s", node,
                   verdict.why);
    if (verdict.why[0])
        tc_live_tell_fact(nodes->live, &note);
    if (verdict.cause == TC_EXIT_UNKNOWN && nodes->session->judge)
        tc_judge_leave_open(nodes->session->judge, "run", text);
    tc_live_report_exit(nodes->live, node, facts.ending.status, verdict.cause == TC_EXIT_CRASHED);
}

static void pass_output(void *self, uint16_t node, enum tc_output_event event, struct tc_slice text)
{
    const struct tc_run_nodes *nodes = self;
    if (event == TC_OUTPUT_BEGIN)
        tc_live_begin_output(nodes->live, node);
    else if (event == TC_OUTPUT_TEXT)
        tc_live_feed_output(nodes->live, node, text);
    else if (event == TC_OUTPUT_PAUSE)
        tc_live_pause_output(nodes->live, node);
    else
        tc_live_skip_output(nodes->live, node);
}

/* The replica may decide or halt unseen, so missing progress accuses no replica, and the run cannot pass. */
static void report_unobserved(void *self, uint16_t node, const char *why)
{
    const struct tc_run_nodes *nodes = self;
    char text[TC_ERROR_TEXT_MAX];
    const struct tc_observation note = {
        .kind = TC_OBS_NOTE, .note.kind = TC_NOTE_NODE, .node = node, .peer = TC_NODE_NONE, .text = text};
    (void)snprintf(text, sizeof text, "replica %u was not observed to the end: %s", node, why);
    tc_live_tell_fact(nodes->live, &note);
    if (!nodes->session->judge)
        return;
    tc_judge_executions_partial(nodes->session->judge);
    tc_judge_excuse(nodes->session->judge, text);
    tc_judge_unsure(nodes->session->judge, text);
}

static void report_failure(void *self, uint16_t node, enum tc_verb verb, const char *why)
{
    const struct tc_run_nodes *nodes = self;
    char text[TC_ERROR_TEXT_MAX];
    const struct tc_observation note = {
        .kind = TC_OBS_NOTE, .note.kind = TC_NOTE_NO_EFFECT, .node = node, .peer = TC_NODE_NONE, .text = text};
    (void)snprintf(text, sizeof text, "the %s of replica %u has failed: %s", tc_verb_name(verb), node, why);
    tc_live_tell_fact(nodes->live, &note);
    tc_judge_unsure(nodes->session->judge, text);
}

static void forget_relay(void *self, uint16_t node)
{
    tc_run_intercept_detach(node);
}

/* Turncoat has not seen that replica's links for some seconds, so whatever seems to have gone wrong is its own fault.
 */
static void report_loss(void *self, uint16_t node, const char *why)
{
    const struct tc_run_nodes *nodes = self;
    struct tc_error err = {0};
    (void)tc_error_set(&err, TC_EPOINTLESS, "the relay of replica %u was lost (%s)", node, why);
    if (nodes->session->judge) {
        tc_judge_links_hidden(nodes->session->judge, err.text);
        tc_judge_excuse(nodes->session->judge, err.text);
        tc_judge_unsure(nodes->session->judge, err.text);
    }
    tc_live_abort(nodes->live, &err);
}

static void pass_frame(void *self, uint16_t node, const struct tc_mux_frame *frame)
{
    tc_run_intercept_frame(node, frame);
}

static int watch_replicas(void *self, struct tc_loop *loop, struct tc_error *err)
{
    const struct tc_running_sink sink = {.self = self,
                                         .found = report_process,
                                         .exited = report_exit,
                                         .output = pass_output,
                                         .unobserved = report_unobserved,
                                         .failed = report_failure,
                                         .detached = forget_relay,
                                         .lost = report_loss,
                                         .frame = pass_frame};
    const struct tc_run_nodes *nodes = self;
    uint32_t watched = 0;
    for (uint16_t node = 0; node < nodes->session->cluster.n; node++)
        watched += tc_running_sees_exit(node);
    if (nodes->session->judge)
        tc_judge_set_watched(nodes->session->judge, watched);
    return tc_running_watch(loop, &sink, err);
}

static int act_on_replica(void *self, uint16_t node, enum tc_verb verb, struct tc_error *err)
{
    const struct tc_run_nodes *nodes = self;
    if (!nodes->intercept) /* a script is refused earlier, but a replay is not */
        return tc_error_set(err, TC_EUNSUPPORTED, "turncoat touches a running replica only with --intercept");
    return tc_running_act(node, verb, err);
}

struct tc_live_running tc_run_processes_running(struct tc_run_nodes *nodes)
{
    struct tc_live_running running = {.self = nodes,
                                      .open = watch_replicas,
                                      .act = act_on_replica,
                                      .get_pid = tc_running_pid,
                                      .is_busy = tc_running_is_busy};
    for (uint16_t node = 0; node < nodes->session->cluster.n; node++)
        running.has_output |= tc_running_has_output(node);
    if (nodes->intercept)
        tc_run_intercept_configure(&running);
    return nodes->is_running ? running : (struct tc_live_running){0};
}

/* ---- what the attack needs ---- */

static bool is_elsewhere(const struct tc_run_nodes *nodes, uint16_t node)
{
    return tc_is_elsewhere(&nodes->scenario->cluster.nodes[node]);
}

/* The first replica without a known process, of those that should have one; n: none. */
static uint16_t find_missing(const struct tc_run_nodes *nodes)
{
    uint16_t node = 0;
    while (node < nodes->session->cluster.n && (!tc_running_missing(node) || is_elsewhere(nodes, node)))
        node++;
    return node;
}

/* Why the action needs more of running replicas than that turncoat knows their processes; NULL: it does not. */
static const char *find_start_obstacle(const struct tc_run_nodes *nodes, unsigned action)
{
    const char *why = tc_action_has(action, TC_NEEDS_OWN_START) ? "turncoat did not start it" : NULL;
    for (uint16_t node = 0; !why && tc_action_has(action, TC_NEEDS_REACH) && node < nodes->session->cluster.n; node++)
        why = tc_running_obstacle(node, (enum tc_verb)action);
    return why;
}

/* Refuses an attack that does to processes what cannot be done to those of this cluster. */
static int check_attack(const struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_script_info *info = nodes->session->script ? tc_script_info(nodes->session->script) : NULL;
    const bool needs = info && tc_script_needs(info, TC_ON_REPLICA);
    const uint64_t until_ns = tc_loop_clock_ns() + AWAIT_NS;
    if (needs && !nodes->intercept)
        return tc_error_set(err, TC_EUNSUPPORTED,
                            "attack '%s' acts on the replicas' processes, but those of %s run already, and turncoat "
                            "touches them only with --intercept",
                            info->name, tc_run_cluster_path(nodes));
    for (enum tc_verb verb = 0; needs && verb < TC_VERB_COUNT; verb++)
        if (tc_script_does(info, verb) && find_start_obstacle(nodes, verb))
            return tc_error_set(err, TC_EUNSUPPORTED,
                                "attack '%s' needs to %s replicas, but those of %s run already, and for one of them "
                                "%s. Without --intercept, turncoat starts a cluster of its own by start = \"…\"",
                                info->name, tc_verb_name(verb), tc_run_cluster_path(nodes),
                                find_start_obstacle(nodes, verb));
    uint16_t node = needs ? find_missing(nodes) : nodes->session->cluster.n;
    while (node < nodes->session->cluster.n && tc_running_missing(node)->code == TC_ENOT_FOUND &&
           tc_loop_clock_ns() < until_ns) {
        nanosleep(&(struct timespec){.tv_nsec = RETRY_NS}, NULL);
        tc_running_retry();
        node = find_missing(nodes);
    }
    if (node == nodes->session->cluster.n)
        return 0;
    return tc_error_set(err, tc_running_missing(node)->code == TC_EPERMISSION ? TC_EPERMISSION : TC_EUNSUPPORTED,
                        "attack '%s' acts on processes, but that of replica %u is out of reach: %s", info->name, node,
                        tc_running_missing(node)->text);
}

/* ---- the run ---- */

int tc_run_processes_open(struct tc_run_nodes *nodes, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    nodes->is_running = true;
    int result = tc_running_open(spec, err);
    if (result == 0 && nodes->intercept)
        result = tc_run_intercept_check(spec, err);
    if (result == 0)
        result = tc_run_places(nodes, err);
    for (uint16_t node = 0; node < nodes->session->cluster.n; node++)
        if (tc_running_has_output(node))
            nodes->logs[node][0] = '\0';
    return result < 0 ? result : tc_run_settings(nodes, err);
}

/* Why this cannot be done to the replicas; NULL: it can. */
static const char *find_obstacle(const struct tc_run_nodes *nodes, unsigned action)
{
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
    if (why || !nodes->is_running)
        return why;
    if (tc_action_has(action, TC_NEEDS_REACH) && !nodes->intercept)
        return "the replicas run already, and turncoat touches their processes only with --intercept";
    if (find_start_obstacle(nodes, action))
        return "the replicas run already, and turncoat did not start them";
    if (tc_action_has(action, TC_NEEDS_REACH) && find_missing(nodes) < nodes->session->cluster.n)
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
    const int result = nodes->is_running ? check_attack(nodes, err) : 0;
    for (unsigned action = 0; action < TC_ACTION_COUNT; action++)
        cannot[action] = find_obstacle(nodes, action);
    tc_engine_set_limits(nodes->session->engine, cannot);
    tc_engine_set_sides(nodes->session->engine, tc_run_list_sides(nodes));
    if (nodes->machines)
        tc_engine_set_timers(nodes->session->engine, nodes->machines->find_timer_ns);
    return result < 0 ? result : tc_run_joins_open(nodes, err);
}

int tc_run_process_missing(uint16_t node, struct tc_error *err)
{
    const struct tc_error *missing = tc_running_missing(node);
    return tc_error_set(err, missing->code == TC_ENOT_FOUND ? TC_EUNREACHABLE : missing->code,
                        "the process of replica %u is out of reach: %s", node, missing->text);
}

void tc_run_processes_close(struct tc_run_nodes *nodes)
{
    tc_run_intercept_close();
    tc_running_close();
}
