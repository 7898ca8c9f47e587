/* Processes: forwards events of the supervisor to the engine, and actions of the engine to the supervisor. */
#include "internal.h"
#include "proxy/base/names.h"
#include "side.h"
#include "upgrade.h"

#include <errno.h>
#include <string.h>

#define EVENTS_MAX 64 /* events of the supervisor handled in one turn */

void tc_live_forget_process(struct tc_live *live, uint16_t node)
{
    tc_live_panic_begin(live, node);
    if (node < TC_REPLICAS_MAX) {
        live->traces[node] = (struct tc_trace){0};
        tc_last_words_restart(&live->last_words[node]);
    }
}

static void handle_process_event(struct tc_live *live, const struct tc_process_event *what)
{
    struct tc_event event = {.node = what->node, .incarnation = what->incarnation, .status = what->status};
    if (what->up) {
        tc_live_forget_process(live, what->node);
        if (what->stdout_fd >= 0)
            tc_live_source_add(live, what->node, what->incarnation, what->stdout_fd);
        if (what->stderr_fd >= 0)
            tc_live_source_add(live, what->node, what->incarnation, what->stderr_fd);
        if (live->config.starting.up)
            live->config.starting.up(live->config.starting.self, what->node, what->pid);
        event.kind = TC_EV_NODE_UP;
        tc_live_upgrade_event(live, &event);
    } else {
        tc_live_source_finish(live, what->node); /* report its remaining output before its exit */
        event.kind = TC_EV_NODE_EXIT;
        event.ours = what->is_asked;
        event.text = tc_live_panic_text(live, what->node);
        if (!tc_live_upgrade_event(live, &event) || tc_live_start_exited(live, what->node, what->status))
            return;
        tc_live_survey(live, what->node, true);
    }
    tc_live_survey_soon(live);
    tc_live_step(live, &event);
    tc_live_upgrades_turn(live);
}

static void read_supervisor(void *self, uint32_t events)
{
    struct tc_live *live = self;
    struct tc_process_event event;
    for (int i = 0; i < EVENTS_MAX && !live->status; i++) {
        const int got = tc_supervisor_next(live->config.supervisor, &event);
        if (got == 0)
            return;
        if (got == 1) {
            if (event.side_verb)
                tc_live_side_event(live, &event);
            else if (event.disk.verb)
                tc_live_disk_event(live, &event);
            else if (!tc_live_twin_event(live, &event))
                handle_process_event(live, &event);
            continue;
        }
        struct tc_error err = {0};
        tc_error_set(&err, TC_EIO, "the supervisor exited, and every node with it");
        tc_live_fail(live, TC_EIO, &err);
    }
}

int tc_live_nodes_open(struct tc_live *live, struct tc_error *err)
{
    if (live->config.supervisor &&
        tc_loop_add(live->loop, &live->supervisor_watch, tc_supervisor_fd(live->config.supervisor), EPOLLIN,
                    read_supervisor, live))
        return tc_error_set(err, TC_EIO, "cannot watch the supervisor: %s", strerror(errno));
    return 0;
}

/* The engine has ordered a wipe before, unless the replica is late. */
static void join_node(struct tc_live *live, uint16_t node, enum tc_how how)
{
    const struct tc_live_config *config = &live->config;
    struct tc_error err = {0};
    const int status = config->prepare_join ? config->prepare_join(config->node_self, node, how, &err) : 0;
    if (status == TC_ENOT_FOUND)
        tc_live_note(live, TC_NOTE_NO_EFFECT, node, "replica %u joins without a snapshot: %.150s", node, err.text);
    if (status == 0 || status == TC_ENOT_FOUND)
        tc_live_start_as(live, node, TC_START_JOIN);
    else
        tc_live_fail(live, tc_error_wrap(&err, "replica %u cannot join", node), &err);
}

void tc_live_node_act(struct tc_live *live, uint16_t node, enum tc_verb verb, const struct tc_op *op)
{
    struct tc_error err = {0};
    char name[8];
    int result;
    if (verb == TC_MOVE) {
        tc_live_move(live, node);
        verb = TC_RESTART;
    }
    if (tc_live_upgrade_act(live, node, verb))
        return;
    if (verb == TC_JOIN) {
        join_node(live, node, op ? op->how : TC_HOW_ANY);
        return;
    }
    if (live->config.supervisor && verb == TC_DAMAGE)
        result = tc_live_damage(live, op, &err);
    else if (verb == TC_BURST && live->config.feed.burst)
        result = live->config.feed.burst(live->config.feed.self, op, &err);
    else if (live->config.supervisor)
        result = tc_supervisor_act(live->config.supervisor, node, verb, &err);
    else if (live->config.running.act)
        result = live->config.running.act(live->config.running.self, node, verb, &err);
    else
        result = tc_error_set(&err, TC_ENOT_FOUND, "its process is not ours");
    if (result)
        tc_live_note(live, TC_NOTE_NO_EFFECT, node, "%s of node %s: %.150s", tc_verb_name(verb),
                     tc_node_name(node, name), err.text);
}
