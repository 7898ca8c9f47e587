/* Executes the actions of a script other than verdicts: sends, cuts, and operations on processes. */
#include "internal.h"
#include "machine.h"
#include "note.h"
#include "outage.h"
#include "quiet.h"
#include "side.h"
#include "stream.h"
#include "twin.h"

#include <stdlib.h>
#include <string.h>

static struct tc_decision start_decision(struct tc_engine *e, const struct tc_op *op)
{
    struct tc_decision d = tc_engine_decide(e, op->verb, NULL);
    d.from = op->from;
    d.to = op->to;
    return d;
}

static void observe_note(struct tc_engine *e, uint16_t node, uint16_t peer, const char *text)
{
    tc_engine_note(e, TC_NOTE_NO_EFFECT, node, peer)->text = text;
}

/* The first of the frames in `bytes`; all of them if together they may be one message, or if they are no frames. */
static struct tc_slice take_frame(const struct tc_engine *e, struct tc_slice *bytes)
{
    const struct tc_protocol *p = e->protocol;
    const int64_t len = p->gather || p->is_whole_connection ? 0 : p->frame(p, *bytes);
    const struct tc_slice first = {bytes->data, len > 0 ? (size_t)len : bytes->len};
    *bytes = (struct tc_slice){first.data ? first.data + first.len : NULL, bytes->len - first.len};
    return first;
}

void tc_engine_note_unsent(struct tc_engine *e, uint16_t from, uint16_t to)
{
    observe_note(e, from, to, "send: the link has no live connection that could carry it");
    tc_engine_count_lost(e, to);
}

/* `first` is the first of the frames, decoded; `rest` are those behind it. */
static void write_frames(struct tc_engine *e, uint32_t conn, struct tc_slice frames, struct tc_message *first,
                         struct tc_slice rest)
{
    const struct tc_lane *lane = tc_engine_lane(e, conn);
    tc_engine_write(e, TC_CONN_PEER(conn), frames);
    for (struct tc_message *m = first; m;) {
        m->touched = true;
        tc_engine_observe_message(e, m, false, true);
        m = rest.len > 0 ? tc_engine_decode(e, lane, conn, take_frame(e, &rest), true) : NULL;
    }
}

void tc_engine_write_sent(struct tc_engine *e, uint32_t conn, struct tc_slice frames)
{
    struct tc_slice rest = frames;
    struct tc_message *first = tc_engine_decode(e, tc_engine_lane(e, conn), conn, take_frame(e, &rest), true);
    write_frames(e, conn, frames, first, rest);
}

/* Written at once, between whole frames: a message that a script creates does not queue behind the link's others. It
 * takes the place of an answer on hold, or goes on the link's connection, or on one of turncoat's own. */
static void send_script_frame(struct tc_engine *e, const struct tc_op *op)
{
    const struct tc_lane own_lane = {.from = op->from, .to = op->to};
    struct tc_slice frame = op->frame, replaced = {NULL, 0};
    uint32_t conn = frame.len > 0 ? tc_engine_take_answer(e, op->from, op->to, &replaced) : UINT32_MAX;
    const bool is_own = !replaced.data && frame.len > 0 && tc_engine_own_is_needed(e, op->from, op->to, frame);
    if (!replaced.data)
        conn = is_own ? 0 : tc_engine_link_conn(e, op->from, op->to);
    const struct tc_lane *lane = is_own ? &own_lane : tc_engine_lane(e, conn);
    if (e->protocol->fit && frame.len > 0 && (frame = tc_arena_copy(&e->arena, frame)).data)
        e->protocol->fit(e->protocol, replaced, (uint8_t *)(uintptr_t)frame.data, frame.len);
    if (!lane || lane->raw || frame.len == 0 || (!is_own && tc_engine_has_target_left(e, conn)) ||
        (is_own && !tc_engine_own_send(e, op->from, op->to, frame))) {
        struct tc_decision d = start_decision(e, op);
        d.bytes = op->frame;
        tc_engine_resolve(e, &d);
        tc_engine_note_unsent(e, op->from, op->to);
        return;
    }
    struct tc_slice rest = frame;
    struct tc_message *m = tc_engine_decode(e, lane, conn, take_frame(e, &rest), true);
    struct tc_decision d = tc_engine_decide(e, TC_SEND, m);
    d.from = op->from;
    d.to = op->to;
    d.bytes = frame;
    d.count = 1;
    d.effective = is_own || tc_engine_measure_carried(e, conn, frame) > 0;
    if (m)
        tc_engine_record_fault(e, m, TC_SEND, true);
    tc_engine_faults_update(e);
    const uint64_t refused = tc_engine_count_refused(e, op->to);
    if (!is_own)
        write_frames(e, conn, frame, m, rest);
    d.effective &= tc_engine_count_refused(e, op->to) == refused;
    tc_engine_resolve(e, &d);
    if (replaced.data) {
        tc_engine_transport_drop(e, conn, replaced);
        tc_engine_update_lane(e, conn);
    }
}

/* ---- cuts ---- */

static uint32_t cut_pairs(struct tc_engine *e)
{
    uint32_t cut = 0;
    for (uint32_t i = 0; i < e->pair_count; i++) {
        const struct tc_pair *pair = e->pairs[i];
        if (pair && pair->open && tc_links_has(&e->cut, pair->from, pair->to)) {
            tc_engine_pair_down(e, TC_CONN_NEAR(i), true, true);
            cut++;
        }
    }
    return cut;
}

static void cut_links(struct tc_engine *e, const struct tc_op *op)
{
    struct tc_decision d = op->verb == TC_PARTITION ? tc_engine_decide(e, op->verb, NULL) : start_decision(e, op);
    uint32_t n = e->config.env.cluster ? e->config.env.cluster->n : 0;
    if (op->verb == TC_PARTITION) {
        uint32_t blocks = op->block_count < 8 ? op->block_count : 8;
        d.count = blocks ? tc_links_partition(&e->cut, op->blocks, blocks, n) : 0;
    } else if (op->verb == TC_OUTAGE) {
        d.count = tc_engine_outage_begin(e, op);
    } else {
        d.count = tc_links_add(&e->cut, op->from, op->to);
    }
    if (d.count == 0) {
        tc_engine_resolve(e, &d);
        return;
    }
    e->cut_ns = e->cut_any ? e->cut_ns : e->now_ns;
    e->cut_any = true;
    e->faults_dirty = true;
    /* Without an open connection the cut takes effect when the first new one is refused. The dials that an outage
     * makes fail do not reach the engine. */
    d.effective = cut_pairs(e) > 0 || op->verb == TC_OUTAGE;
    if (d.effective || !tc_engine_add_pending(e, &d, TC_WAIT_CUT, 1))
        tc_engine_resolve(e, &d);
}

/* Marks healed links as down until their nodes reconnect. turncoat cannot control when they do: after long cuts some
 * implementations retry only every few minutes. */
static void await_links(struct tc_engine *e, const struct tc_links *links)
{
    for (uint32_t a = 0; a < TC_NODES_MAX; a++)
        for (uint32_t b = a + 1; !tc_links_excludes(links, a) && b < TC_NODES_MAX; b++)
            if (tc_links_has(links, a, b) && tc_links_has(&e->linked, a, b))
                e->away_any |= tc_links_add(&e->away, a, b);
    tc_engine_quiet_await(e);
}

void tc_engine_link_restored(struct tc_engine *e, uint16_t from, uint16_t to)
{
    e->faults_dirty |= tc_links_add(&e->linked, from, to);
    tc_links_remove(&e->unsynced, from, to);
    if ((e->outage && !tc_engine_outage_connect(e, from, to)) || !tc_links_remove(&e->away, from, to))
        return;
    e->away_any = !tc_links_empty(&e->away);
    e->faults_dirty = true;
}

void tc_engine_reopen_links(struct tc_engine *e, const struct tc_links *links)
{
    await_links(e, links);
    for (uint32_t i = 0; i < e->pair_count; i++) {
        const struct tc_pair *pair = e->pairs[i];
        if (pair && pair->open && pair->carriage == TC_CARRY_LINK && tc_links_has(links, pair->from, pair->to))
            tc_engine_pair_down(e, TC_CONN_NEAR(i), true, true);
    }
}

bool tc_engine_heal_links(struct tc_engine *e)
{
    bool healed = e->cut_any;
    if (healed && e->config.awaits_links)
        await_links(e, &e->cut);
    if (healed)
        e->cut.ends = (struct tc_nodeset){0};
    e->cut_any = false;
    e->faults_dirty |= healed;
    tc_engine_resolve_cuts(e, false);
    return healed;
}

/* ---- processes ---- */

static bool is_start(enum tc_verb verb)
{
    return tc_action_has(verb, TC_STARTS);
}

static struct tc_action *act_on_node(struct tc_engine *e, uint16_t node, enum tc_verb verb)
{
    struct tc_action *action = tc_engine_add_action(e, TC_ACT_NODE);
    action->node = node;
    action->verb = verb;
    if (is_start(verb) && tc_engine_is_late(e, node)) {
        action->verb = verb == TC_RESTART || verb == TC_MOVE ? TC_JOIN : verb;
        tc_engine_order_join(e, node, TC_HOW_ANY);
    }
    e->faults_dirty = true;
    if (is_start(verb))
        tc_nodeset_add(&e->restarting, node);
    if (is_start(verb) && !tc_engine_has_disk_errors(e, node))
        tc_nodeset_remove(&e->restart_due, node);
    return action;
}

/* A copy that is valid until the next step, since the script may be called again in this one. NULL: out of memory. */
static const struct tc_op *keep_op(struct tc_engine *e, const struct tc_op *op)
{
    const size_t name_size = op->name ? strlen(op->name) + 1 : 0;
    struct tc_op *copy = malloc(sizeof *copy + name_size);
    if (!copy) {
        e->out_of_memory = true;
        return NULL;
    }
    *copy = *op;
    copy->name = op->name ? memcpy(copy + 1, op->name, name_size) : NULL;
    tc_engine_retire(e, copy);
    return copy;
}

static void mark_stale(struct tc_engine *e, uint16_t node)
{
    for (uint32_t i = 0; i < e->pair_count; i++)
        if (e->pairs[i] && (e->pairs[i]->from == node || e->pairs[i]->to == node) &&
            !tc_engine_is_twins_pair(e, e->pairs[i], node))
            e->pairs[i]->is_stale = e->pairs[i]->up;
}

void tc_engine_restart(struct tc_engine *e, uint16_t node)
{
    tc_nodeset_remove(&e->restart_due, node);
    if (tc_nodeset_has(&e->restarting, node) || tc_nodeset_has(&e->killed, node))
        return;
    if (!tc_nodeset_has(&e->exited, node))
        tc_nodeset_add(&e->exit_asked, node);
    mark_stale(e, node);
    act_on_node(e, node, TC_RESTART);
}

void tc_engine_node_stopping(struct tc_engine *e, uint16_t node)
{
    tc_nodeset_add(&e->restarting, node);
    if (tc_nodeset_has(&e->exited, node))
        return;
    tc_nodeset_add(&e->exit_asked, node);
    tc_nodeset_add(&e->ending, node);
    mark_stale(e, node);
    e->faults_dirty = true;
}

static void defer_or_resolve(struct tc_engine *e, const struct tc_decision *d, enum tc_wait wait)
{
    if (!tc_engine_add_pending(e, d, wait, 1))
        tc_engine_resolve(e, d);
}

static void stop_process(struct tc_engine *e, const struct tc_op *op, struct tc_decision *d)
{
    bool runs = !tc_nodeset_has(&e->exited, op->node);
    if (op->verb == TC_WIPE)
        tc_engine_erase_disk(e, op->node, TC_WIPE);
    if (!is_start(op->verb))
        tc_nodeset_add(&e->killed, op->node);
    else
        tc_nodeset_remove(&e->killed, op->node);
    if (op->verb == TC_UPGRADE || op->verb == TC_DOWNGRADE)
        tc_engine_node_stopping(e, op->node);
    if (runs)
        tc_nodeset_add(&e->exit_asked, op->node);
    if (op->verb == TC_DAMAGE || op->verb == TC_RESTORE) {
        tc_nodeset_remove(&e->damaged, op->node);
        defer_or_resolve(e, d, TC_WAIT_FILES);
    } else if (runs) {
        defer_or_resolve(e, d, TC_WAIT_EXIT);
    } else if (is_start(op->verb)) {
        defer_or_resolve(e, d, TC_WAIT_UP);
    } else {
        d->effective = op->verb != TC_KILL && op->verb != TC_STOP;
        tc_engine_resolve(e, d);
    }
}

static void run_node_op(struct tc_engine *e, const struct tc_op *op)
{
    struct tc_decision d = tc_engine_decide(e, op->verb, NULL);
    d.node = op->node;
    if (op->node >= TC_NODES_MAX) {
        tc_engine_resolve(e, &d);
        observe_note(e, TC_NODE_NONE, TC_NODE_NONE, "there is no such node to act on");
        return;
    }
    const bool needs_programs = tc_action_has(op->verb, TC_NEEDS_PROGRAMS);
    const struct tc_op *kept = needs_programs ? keep_op(e, op) : NULL;
    if (needs_programs && (!kept || !e->cannot || e->cannot[op->verb] || op->node >= TC_REPLICAS_MAX)) {
        tc_engine_resolve(e, &d);
        return;
    }
    /* A process that was started in this step is not reported yet, but another start ends it. */
    if (is_start(op->verb) && tc_nodeset_has(&e->restarting, op->node) && tc_nodeset_has(&e->exited, op->node))
        tc_nodeset_add(&e->exit_asked, op->node);
    if (op->verb == TC_JOIN && !tc_engine_is_late(e, op->node)) {
        act_on_node(e, op->node, TC_WIPE);
        tc_engine_erase_disk(e, op->node, TC_JOIN);
    }
    if (op->verb == TC_JOIN)
        tc_engine_order_join(e, op->node, op->how);
    if (op->verb == TC_MOVE)
        tc_engine_side_move(e, op->node);
    act_on_node(e, op->node, op->verb)->op = kept;
    if (op->verb == TC_BACK_UP || op->verb == TC_BURST) {
        d.effective = op->verb == TC_BURST && !tc_nodeset_has(&e->exited, op->node);
        tc_engine_resolve(e, &d);
        return;
    }
    if (tc_nodeset_has(&e->traitors, op->node))
        e->traitors_acted = true;
    if (op->verb != TC_PAUSE && op->verb != TC_RESUME) {
        mark_stale(e, op->node);
        stop_process(e, op, &d);
        return;
    }
    bool paused = tc_nodeset_has(&e->paused, op->node);
    bool pause = op->verb == TC_PAUSE;
    d.effective = pause != paused && !tc_nodeset_has(&e->exited, op->node);
    if (pause && d.effective)
        tc_nodeset_add(&e->paused, op->node);
    else if (!pause)
        tc_nodeset_remove(&e->paused, op->node);
    tc_engine_resolve(e, &d);
}

void tc_engine_run_ops(struct tc_engine *e)
{
    for (uint32_t i = 0; i < e->plan->op_count; i++) {
        const struct tc_op *op = &e->plan->ops[i];
        struct tc_decision d;
        switch (op->verb) {
        case TC_SEND:
            send_script_frame(e, op);
            break;
        case TC_RELEASE:
            d = tc_engine_decide(e, op->verb, NULL);
            d.bytes = op->frame;
            d.count = tc_engine_release(e, op);
            d.effective = d.count > 0;
            tc_engine_resolve(e, &d);
            break;
        case TC_PARTITION:
        case TC_SEVER:
        case TC_OUTAGE:
            cut_links(e, op);
            break;
        case TC_HEAL:
            d = tc_engine_decide(e, op->verb, NULL);
            d.effective = tc_engine_heal_links(e);
            tc_engine_resolve(e, &d);
            break;
        case TC_HANDSHAKE:
            d = start_decision(e, op);
            tc_engine_handshake_op(e, op, &d);
            break;
        case TC_TWIN:
            tc_engine_twin_op(e, op);
            break;
        default: /* verdicts are handled in verdict.c */
            if (tc_action_has(op->verb, TC_ON_SIDE))
                tc_engine_side_op(e, op);
            else if (tc_action_has(op->verb, TC_ON_PROCESS))
                run_node_op(e, op);
            else if (tc_action_has(op->verb, TC_ON_MACHINE))
                tc_engine_machine_op(e, op);
            break;
        }
    }
}

/* Ends all faults of links, machines and processes after the attack. From then on the cluster must recover by itself.
 */
void tc_engine_heal_all(struct tc_engine *e)
{
    tc_engine_heal_links(e);
    tc_engine_reopen_links(e, &e->unsynced);
    e->unsynced.ends = (struct tc_nodeset){0};
    e->hindered = e->missing; /* the traitors' links are repaired, too */
    e->hindered_before = e->missing_before;
    tc_engine_whole_turn(e, true);
    tc_engine_handshakes_end(e);
    tc_engine_machines_end(e);
    tc_engine_twins_end(e);
    tc_engine_sides_end(e);
    for (uint32_t node = 0; node < TC_NODES_MAX; node++) {
        if (tc_nodeset_has(&e->paused, node)) {
            tc_nodeset_remove(&e->paused, node);
            act_on_node(e, (uint16_t)node, TC_RESUME);
        }
        if (tc_nodeset_has(&e->killed, node)) {
            tc_nodeset_remove(&e->killed, node);
            act_on_node(e, (uint16_t)node, TC_RESTART);
        }
    }
}
