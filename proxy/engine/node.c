/* Handles events about processes, log lines and signatures. */
#include "internal.h"
#include "progress.h"
#include "side.h"

#include <stdio.h>
#include <string.h>

#define NO_TEXT ""

/* The bounds of liveness have room for a start of this time, or of so many view timers. */
#define QUICK_START_NS     UINT64_C(2000000000)
#define QUICK_START_TIMERS 2

static bool starts_slowly(const struct tc_engine *e)
{
    const uint64_t start_ns = e->config.start_time_ns;
    return start_ns > QUICK_START_NS && start_ns > QUICK_START_TIMERS * e->config.env.cluster->view_timeout_ns;
}

static const char *copy_observation_text(struct tc_engine *e, const char *text)
{
    if (!text || !text[0])
        return NO_TEXT;
    struct tc_slice copy = tc_arena_copy(&e->arena, (struct tc_slice){(const uint8_t *)text, strlen(text) + 1});
    return copy.data ? (const char *)copy.data : NO_TEXT;
}

void tc_engine_node_up(struct tc_engine *e, uint16_t node, uint32_t incarnation, const char *program)
{
    if (node >= TC_NODES_MAX)
        return;
    e->incarnation[node] = incarnation;
    if (node < TC_REPLICAS_MAX && tc_nodeset_has(&e->restarting, node) && starts_slowly(e))
        e->started_ns[node] = e->now_ns + e->config.start_time_ns;
    tc_nodeset_remove(&e->exited, node);
    /* A real process may be reported late: it was killed again after the order that started it. */
    if (tc_nodeset_has(&e->killed, node) && e->config.awaits_links && !e->config.nodes_untold)
        tc_nodeset_add(&e->exit_asked, node);
    else
        tc_nodeset_remove(&e->killed, node);
    tc_nodeset_remove(&e->paused, node);
    tc_nodeset_remove(&e->restarting, node);
    tc_engine_side_up(e, node);
    if (!tc_nodeset_has(&e->restart_due, node)) /* else it was started before the repair */
        tc_nodeset_remove(&e->faults.disk_failed, node);
    e->faults_dirty = true;
    if (program && *program)
        tc_nodeset_add(&e->upgraded, node);
    else
        tc_nodeset_remove(&e->upgraded, node);
    struct tc_observation *o = tc_engine_observe(e, TC_OBS_NODE_UP, node, TC_NODE_NONE);
    o->text = copy_observation_text(e, program);
    o->erased_by = e->erased_by[node];
    if (!tc_nodeset_has(&e->killed, node))
        e->erased_by[node] = 0;
    o->joins_by = tc_engine_begin_join(e, node);
    tc_engine_progress_observe(e, o);
    tc_engine_resolve_node_ops(e, TC_WAIT_UP, node, true);
}

static void count_crash(struct tc_engine *e, const struct tc_observation *o)
{
    if (o->node >= TC_REPLICAS_MAX || (o->kind != TC_OBS_HALTED && o->exit.asked))
        return;
    e->mishaps.crashes[o->node]++;
    snprintf(e->mishaps.crash, sizeof e->mishaps.crash, "%.*s", (int)strcspn(o->text, "\n"), o->text);
}

void tc_engine_node_exit(struct tc_engine *e, const struct tc_event *event)
{
    const uint16_t node = event->node;
    if (node >= TC_NODES_MAX)
        return;
    e->incarnation[node] = event->incarnation;
    if (event->ours || tc_engine_side_exit(e, node, event->text))
        tc_nodeset_add(&e->exit_asked, node);
    struct tc_observation *o = tc_engine_observe(e, TC_OBS_NODE_EXIT, node, TC_NODE_NONE);
    o->exit.status = event->status;
    o->exit.is_endless = event->is_endless;
    o->text = copy_observation_text(e, event->text);
    /* For a process that turncoat did not start, the world knows better. It may have found a process again before its
     * node accepted a connection, and counted as up. */
    o->exit.asked = e->ended || (e->config.nodes_untold ? !event->is_crash : tc_nodeset_has(&e->exit_asked, node));
    count_crash(e, o);
    tc_nodeset_remove(&e->exit_asked, node);
    tc_nodeset_remove(&e->paused, node);
    tc_nodeset_remove(&e->ending, node);
    tc_nodeset_add(&e->exited, node);
    e->faults_dirty = true;
    tc_engine_resolve_node_ops(e, TC_WAIT_EXIT, node, true);
}

static void copy_operations(struct tc_engine *e, struct tc_observation *o)
{
    size_t size = o->executed.operation_count * sizeof *o->executed.operations;
    struct tc_operation *copy = size ? tc_arena_alloc(&e->arena, size) : NULL;
    if (size && !copy) {
        tc_engine_overflow(e, o->node, TC_NODE_NONE, "an execution line is too large");
        o->executed.operation_count = 0;
    } else if (size) {
        memcpy(copy, o->executed.operations, size);
    }
    o->executed.operations = copy;
}

/* The observation's memory is valid only during the step, the action until the next one: everything it points to is
 * copied. */
void tc_engine_observed(struct tc_engine *e, const struct tc_observation *observation)
{
    struct tc_observation *o = tc_engine_observe(e, observation->kind, observation->node, observation->peer);
    const struct tc_observation made = *o;
    *o = *observation;
    o->id = made.id;
    if (o->time_ns == 0)
        o->time_ns = made.time_ns;
    if (o->incarnation == 0)
        o->incarnation = made.incarnation;
    o->text = copy_observation_text(e, observation->text);
    if (o->kind == TC_OBS_CHECK)
        o->check.name = copy_observation_text(e, observation->check.name);
    const bool may_stop = tc_engine_side_may_stop(e, o->node, o->text);
    if (o->kind == TC_OBS_HALTED && (may_stop || tc_nodeset_has(&e->ending, o->node)))
        o->kind = TC_OBS_PANICKED; /* its application may have ended first */
    if (o->kind == TC_OBS_PANICKED)
        o->exit.asked = e->ended || may_stop || tc_nodeset_has(&e->exit_asked, o->node);
    if (o->kind == TC_OBS_PANICKED || o->kind == TC_OBS_HALTED)
        count_crash(e, o);
    if (o->kind == TC_OBS_EXECUTED) {
        copy_operations(e, o);
        tc_engine_advance_join(e, o->node, o->executed.sequence);
        if (e->side_faults && o->executed.origin == TC_EXEC_EXECUTED)
            tc_engine_side_decision(e, o->node);
    } else if (o->kind == TC_OBS_REQUESTED || o->kind == TC_OBS_REPLIED) {
        o->client.operation = tc_arena_copy(&e->arena, o->client.operation);
        o->client.result = tc_arena_copy(&e->arena, o->client.result);
    }
    if (o->kind == TC_OBS_EXECUTED && o->executed.origin == TC_EXEC_EXECUTED && o->node < TC_NODES_MAX)
        e->executed_ns[o->node] = e->now_ns;
    tc_engine_progress_observe(e, o);
}

void tc_engine_erase_disk(struct tc_engine *e, uint16_t node, enum tc_verb by)
{
    tc_nodeset_add(&e->wiped, node);
    tc_nodeset_add(&e->damaged, node);
    e->erased_by[node] = (uint8_t)by;
    e->faults_dirty = true;
}

/* A wipe was accounted for when it was ordered. */
void tc_engine_disk_changed(struct tc_engine *e, const struct tc_event *event)
{
    const struct tc_observation *change = event->observation;
    if (event->ok)
        tc_engine_observed(e, change);
    else
        tc_nodeset_remove(&e->damaged, change->node);
    if (change->disk.verb == TC_WIPE)
        return;
    if (event->ok)
        tc_engine_erase_disk(e, change->node, change->disk.verb);
    tc_engine_resolve_oldest_op(e, TC_WAIT_FILES, change->node, event->ok);
}

void tc_engine_verified(struct tc_engine *e, uint64_t token, bool ok)
{
    if (ok)
        return;
    tc_engine_observe(e, TC_OBS_COMPLAINT, (uint16_t)(token & 0xffff), TC_NODE_NONE)->text =
        "a signature seen on the wire does not verify";
}
