/* One engine step and its actions. Events that actions cause (a full queue, a failed connection attempt) are sent to
 * the engine after the current step, because the actions are valid only until the next step. */
#include "injectors/signature_cost.h"
#include "internal.h"
#include "outage.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/prefetch.h"
#include "proxy/engine/retain.h"
#include "side.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define MESSAGE_BYTES 384 /* that a decoded vote takes, with its envelope and statement */

void tc_live_schedule(struct tc_live *live)
{
    if (live->draining)
        return;
    tc_live_outage_follow(live);
    const uint64_t engine_ns = tc_engine_deadline_ns(live->config.engine);
    const uint64_t transit_ns = tc_live_transit_deadline_ns(live);
    const uint64_t own_ns = live->survey_ns < live->chore_ns ? live->survey_ns : live->chore_ns;
    const uint64_t other_ns = transit_ns < own_ns ? transit_ns : own_ns;
    if (engine_ns == TC_NEVER_NS && other_ns == TC_NEVER_NS) /* the sum with the epoch would lie in the past */
        tc_loop_set_deadline(live->loop, TC_NEVER_NS, 0);
    else if (engine_ns <= other_ns)
        tc_loop_set_deadline(live->loop, engine_ns + live->epoch_ns,
                             live->config.is_clock_exact ? 0 : TC_LOOP_EARLY_NS);
    else
        tc_loop_set_deadline(live->loop, other_ns + live->epoch_ns, 0);
}

void tc_live_queue_event(struct tc_live_conn *conn, uint32_t what)
{
    struct tc_live *live = conn->live;
    const bool waiting = conn->events != 0;
    conn->events |= what;
    if (waiting)
        return;
    conn->event_next = NULL;
    if (live->event_last)
        live->event_last->event_next = conn;
    else
        live->event_first = conn;
    live->event_last = conn;
}

/* A failure gets its place from the node's output, and a link after an outage gets its dials. */
static void pass_observation(struct tc_live *live, const struct tc_observation *o)
{
    struct tc_observation explained;
    tc_backlog_flush(&live->backlog, &live->config.sink);
    const bool is_exit = o->kind == TC_OBS_NODE_EXIT;
    if ((is_exit || o->kind == TC_OBS_HALTED || o->kind == TC_OBS_PANICKED) && o->node < TC_REPLICAS_MAX) {
        explained = *o;
        tc_trace_explain(&live->traces[o->node], is_exit && o->exit.status < 0, &explained.exit.place,
                         &explained.exit.message);
        if (is_exit && !*explained.exit.place && !*explained.exit.message)
            explained.exit.message =
                tc_last_words_choose(&live->last_words[o->node], o->exit.status, tc_live_time_ns(live));
        /* The refusal of a damaged disk may have any words. */
        if (is_exit && !o->exit.asked && o->exit.status > 0 && !*explained.exit.message &&
            tc_nodeset_has(&tc_engine_faults(live->config.engine)->wiped, o->node))
            explained.exit.message = tc_trace_last_line(&live->traces[o->node]);
        o = &explained;
    } else if (o->kind == TC_OBS_OUTAGE) {
        explained = *o;
        tc_live_outage_add_dials(live, &explained);
        o = &explained;
    }
    live->config.sink.observe(live->config.sink.self, o);
}

/* A decoder that remembers messages learns leaders from proposals. The sink must not lag behind what it has learned. */
static bool may_wait(const struct tc_live *live, const struct tc_observation *o)
{
    if (!live->config.remembers_messages || o->kind != TC_OBS_MESSAGE)
        return true;
    return o->message.message->decoded && o->message.message->statements->kind == TC_KIND_VOTE;
}

/* What happens while the links are handed back is neither recorded nor judged. */
static bool is_muted(const struct tc_live *live, enum tc_action_kind kind)
{
    return live->handed_back_ns && (kind == TC_ACT_OBSERVE || kind == TC_ACT_DECISION || kind == TC_ACT_VERIFY ||
                                    kind == TC_ACT_END_ATTACK || kind == TC_ACT_FINISH);
}

static void execute_action(struct tc_live *live, const struct tc_action *action)
{
    if (is_muted(live, action->kind))
        return;
    if (action->kind != TC_ACT_WRITE && action->kind != TC_ACT_OBSERVE)
        tc_backlog_flush(&live->backlog, &live->config.sink);
    switch (action->kind) {
    case TC_ACT_WRITE:
        if (live->transit)
            tc_live_transit_write(live, action->conn, action->bytes);
        else
            tc_live_write(live, action->conn, action->bytes);
        break;
    case TC_ACT_OBSERVE:
        if (tc_live_phase_needs(live, action->observation))
            tc_live_phase_observe(live, action->observation);
        if (!may_wait(live, action->observation) || !tc_backlog_add(&live->backlog, action->observation))
            pass_observation(live, action->observation);
        break;
    case TC_ACT_DECISION:
        live->config.sink.decide(live->config.sink.self, action->decision);
        break;
    case TC_ACT_DIAL:
        tc_live_dial(live, action->conn, action->to);
        break;
    case TC_ACT_OPEN:
        tc_live_open_own(live, action->node, action->to);
        break;
    case TC_ACT_CLOSE:
        if (live->transit)
            tc_live_transit_close(live, action->conn, action->reset);
        else
            tc_live_close(live, action->conn, action->reset);
        break;
    case TC_ACT_STOP_READ:
    case TC_ACT_RESUME_READ:
        tc_live_read_stop(live, action->conn, action->kind == TC_ACT_STOP_READ);
        break;
    case TC_ACT_NODE:
        if (action->verb == TC_TWIN)
            tc_live_twin_act(live, action->node, action->nodes);
        else if (tc_action_has(action->verb, TC_ON_SIDE))
            tc_live_side_act(live, action);
        else
            tc_live_node_act(live, action->node, tc_live_machine_prepare(live, action), action->op);
        break;
    case TC_ACT_MACHINE:
        tc_live_machine_act(live, action);
        break;
    case TC_ACT_VERIFY:
        tc_live_verify_ask(live, action->token, action->bytes);
        break;
    case TC_ACT_PLAIN:
        if (live->capture)
            tc_capture_bytes(live->capture, tc_live_time_ns(live), action->conn,
                             action->received == ((action->conn & 1) == 0), action->bytes);
        break;
    case TC_ACT_END_ATTACK:
        live->is_phase_cut = true;
        live->chore_ns = live->phase_end_ns = tc_live_time_ns(live); /* the chores enter the next phase */
        break;
    case TC_ACT_FINISH:
        live->finished = true;
        tc_loop_stop(live->loop);
        break;
    }
}

/* The messages of a long read exceed the nearest cache. Each one's first statement follows it closely in the arena. */
static void execute_actions(struct tc_live *live, struct tc_actions actions)
{
    for (size_t i = 0; i < actions.count; i++) {
        const struct tc_action *action = &actions.items[i];
        if (i + 2 < actions.count && action[1].kind == TC_ACT_OBSERVE) {
            __builtin_prefetch(action[2].observation);
            if (action[1].observation->kind == TC_OBS_MESSAGE)
                tc_prefetch(action[1].observation->message.message, MESSAGE_BYTES);
        }
        execute_action(live, action);
    }
}

/* The backlog waits only through steps that forward or deliver bytes. Nothing waits in virtual time, where the sink's
 * system calls are part of the schedule, nor before the first phase, whose start depends on what the sink has seen. */
static void prepare_backlog(struct tc_live *live, struct tc_event *event)
{
    const bool is_traffic = event->kind == TC_EV_BYTES || event->kind == TC_EV_TIMER;
    if (live->backlog.count > 0 && !(is_traffic && tc_engine_retain(live->config.engine)))
        tc_backlog_flush(&live->backlog, &live->config.sink);
    if (event->kind == TC_EV_BYTES && live->phase_begun && !live->config.is_clock_exact && !live->draining)
        event->bytes = tc_backlog_copy(&live->backlog, event->bytes);
}

static void step_engine(struct tc_live *live, struct tc_event *event)
{
    struct tc_actions actions = {0};
    event->now_ns = tc_live_time_ns(live);
    if (!event->text)
        event->text = "";
    prepare_backlog(live, event);
    tc_live_watch_begin(live->watcher, tc_loop_now_ns(live->loop));
    const int status = tc_engine_step(live->config.engine, event, &actions);
    tc_live_watch_end(live->watcher);
    if (status) {
        tc_live_fail(live, status, NULL);
        return;
    }
    for (size_t i = 0; live->config.signatures && i < actions.count; i++) /* observations follow their writes */
        if (actions.items[i].kind == TC_ACT_OBSERVE)
            tc_signature_cost_add(live->config.signatures, actions.items[i].observation);
    execute_actions(live, actions);
}

static void send_queue_event(struct tc_live *live, struct tc_live_conn *conn)
{
    const size_t queued = tc_live_queued(conn) + tc_live_transit_bytes(conn);
    conn->reported_quarters = (uint32_t)((queued + live->quarter - 1) / live->quarter);
    step_engine(live, &(struct tc_event){.kind = TC_EV_QUEUE, .conn = conn->number, .queued_bytes = queued});
}

static void send_dial_failed(struct tc_live *live, const struct tc_live_conn *conn)
{
    char text[256];
    const char *address = live->config.node_address(live->config.node_self, conn->node);
    snprintf(text, sizeof text, "%s: %s", address && *address ? address : "no address", strerror(conn->undialled));
    live->stats.dial_failures++;
    step_engine(live,
                &(struct tc_event){.kind = TC_EV_DIAL_FAILED, .conn = conn->number, .ours = conn->ours, .text = text});
}

static void send_conn_events(struct tc_live *live, struct tc_live_conn *conn, uint32_t what)
{
    if (what & TC_LIVE_EVENT_OPENED)
        step_engine(live, &(struct tc_event){.kind = TC_EV_ACCEPTED,
                                             .conn = conn->number,
                                             .from = conn->node,
                                             .to = conn->listener->to,
                                             .is_own = true});
    if (what & TC_LIVE_EVENT_QUEUE)
        send_queue_event(live, conn);
    if (what & TC_LIVE_EVENT_DIAL_FAILED)
        send_dial_failed(live, conn);
    if (what & TC_LIVE_EVENT_RESET)
        step_engine(live, &(struct tc_event){.kind = TC_EV_CLOSED, .conn = conn->number, .reset = true});
}

static void send_notes(struct tc_live *live)
{
    while (live->note_count > 0) {
        const struct tc_live_note note = live->notes[0];
        live->note_count--;
        for (size_t i = 0; i < live->note_count; i++)
            live->notes[i] = live->notes[i + 1];
        struct tc_observation observation = {.kind = note.kind,
                                             .node = note.node,
                                             .peer = note.peer,
                                             .not_carried = note.not_carried,
                                             .text = note.text};
        if (note.kind == TC_OBS_BROKEN)
            observation.exit.status = note.status;
        else
            observation.note.kind = note.note_kind;
        step_engine(live, &(struct tc_event){.kind = TC_EV_OBSERVED, .observation = &observation});
    }
}

/* Terminates: only the queue event can repeat for one connection, and the engine stops writing when the queue is
 * full. */
static void send_all_events(struct tc_live *live)
{
    while ((live->event_first || live->note_count > 0) && !live->status) {
        send_notes(live);
        struct tc_live_conn *conn = live->event_first;
        if (!conn)
            continue;
        const uint32_t what = conn->events;
        live->event_first = conn->event_next;
        if (!live->event_first)
            live->event_last = NULL;
        conn->events = 0;
        send_conn_events(live, conn, what);
        tc_live_close_if_done(conn);
    }
}

void tc_live_step(struct tc_live *live, struct tc_event *event)
{
    assert(!live->stepping);
    live->stepping = true;
    struct tc_event effect;
    while (live->machine_count > 0 && tc_live_next_effect(live, &effect))
        step_engine(live, &effect);
    const struct tc_machines *machines = live->config.machines;
    if (machines && event->kind == TC_EV_PHASE && event->phase == TC_RUN_DURING)
        machines->begin_attack();
    step_engine(live, event);
    for (struct tc_observation loss; machines && machines->take_loss(&loss);)
        step_engine(live, &(struct tc_event){.kind = TC_EV_OBSERVED, .observation = &loss});
    if (live->event_first || live->note_count > 0)
        send_all_events(live);
    live->stepping = false;
    tc_live_schedule(live);
}

void tc_live_send_events(struct tc_live *live)
{
    if ((!live->event_first && live->note_count == 0) || live->stepping)
        return;
    live->stepping = true;
    send_all_events(live);
    live->stepping = false;
    tc_live_schedule(live);
}

static void queue_note(struct tc_live *live, const struct tc_live_note *head, const char *format, va_list arguments)
{
    if (live->note_count == TC_LIVE_NOTES_MAX) {
        live->notes_lost++; /* reported at the end of the run */
        live->lost_not_carried = live->lost_not_carried || head->not_carried;
        return;
    }
    struct tc_live_note *note = &live->notes[live->note_count++];
    *note = *head;
    vsnprintf(note->text, sizeof note->text, format, arguments);
    tc_live_send_events(live);
}

void tc_live_note(struct tc_live *live, enum tc_note_kind kind, uint16_t node, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    queue_note(live, &(struct tc_live_note){.kind = TC_OBS_NOTE, .note_kind = kind, .node = node, .peer = TC_NODE_NONE},
               format, arguments);
    va_end(arguments);
}

void tc_live_note_overflow(struct tc_live *live, uint16_t node, const char *format, ...)
{
    const struct tc_live_note head = {.kind = TC_OBS_OVERFLOW, .node = node, .peer = TC_NODE_NONE};
    va_list arguments;
    va_start(arguments, format);
    queue_note(live, &head, format, arguments);
    va_end(arguments);
}

void tc_live_note_held_up(struct tc_live *live, const char *format, ...)
{
    const struct tc_live_note head = {.kind = TC_OBS_OVERFLOW,
                                      .note_kind = TC_NOTE_HELD_UP,
                                      .node = TC_NODE_NONE,
                                      .peer = TC_NODE_NONE,
                                      .not_carried = true};
    va_list arguments;
    va_start(arguments, format);
    queue_note(live, &head, format, arguments);
    va_end(arguments);
}

void tc_live_note_not_carried(struct tc_live *live, uint16_t node, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    queue_note(live,
               &(struct tc_live_note){.kind = TC_OBS_OVERFLOW, .node = node, .peer = TC_NODE_NONE, .not_carried = true},
               format, arguments);
    va_end(arguments);
}

void tc_live_note_broken(struct tc_live *live, uint16_t node, uint16_t peer, int status, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    queue_note(live, &(struct tc_live_note){.kind = TC_OBS_BROKEN, .node = node, .peer = peer, .status = status},
               format, arguments);
    va_end(arguments);
}
