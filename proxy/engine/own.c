/* Connections that turncoat opens itself, each for one message of a script. They serve links without a lasting
 * connection: where a node reads one message from each, is called over HTTP, or was never dialled by the sender.
 *
 * Such a pair has no near side. The messages are sent one after the other, so that they keep their order and do not
 * overflow the receiver's backlog. What the receiver answers is shown to the script and the oracles, and goes nowhere.
 */
#include "internal.h"
#include "note.h"

#include <stdlib.h>
#include <string.h>

#define SINGLES_MIN   3         /* connections in a row with one message, after which a node is taken to read no more */
#define QUEUED_MAX    4096      /* messages */
#define SINGLES_NEVER UINT8_MAX /* a node has got several messages on one connection, whatever others carry */
#define TURN_NS       UINT64_C(5000000)    /* the next message waits at most so long for the end of the one before */
#define OPEN_NS       UINT64_C(5000000000) /* a connection that the receiver leaves open is closed after this time */

struct tc_own_message {
    struct tc_own_message *next;
    uint16_t from, to;
    size_t len;
    uint8_t bytes[];
};

/* ---- which links need them ---- */

void tc_engine_own_learn(struct tc_engine *e, const struct tc_pair *pair)
{
    if (pair->is_own || pair->carriage != TC_CARRY_LINK || pair->from >= TC_REPLICAS_MAX || pair->to >= TC_REPLICAS_MAX)
        return;
    uint8_t *singles = &e->own.singles[pair->to];
    const uint64_t single = e->protocol->hello ? 2 : 1;
    if (pair->lanes[0].messages == single && (pair->lanes[0].eof || pair->lanes[1].eof) && *singles < SINGLES_MIN)
        ++*singles;
}

void tc_engine_own_note_early(struct tc_engine *e, const struct tc_lane *lane, enum tc_kind kind)
{
    if (lane->from >= TC_REPLICAS_MAX || lane->to >= TC_REPLICAS_MAX)
        return;
    if (lane->messages == 1) {
        tc_nodeset_add(&e->own.dialled[lane->from], lane->to);
        e->own.has_openings |= kind == TC_KIND_OTHER;
    } else if (lane->messages > (e->protocol->hello ? 2 : 1)) {
        e->own.singles[lane->to] = SINGLES_NEVER;
    }
}

/* Whether `from` would dial `to` for its first message, and has had none so far: a backup, where votes go to the
 * leader. */
static bool is_undialled(const struct tc_engine *e, uint16_t from, uint16_t to)
{
    const struct tc_nodeset *dialled = &e->own.dialled[from];
    return e->has_mutual_dials && !e->own.has_openings && !tc_nodeset_empty(dialled) && !tc_nodeset_has(dialled, to);
}

bool tc_engine_reads_one_message(const struct tc_engine *e, uint16_t node)
{
    return e->protocol->is_whole_connection || (node < TC_REPLICAS_MAX && e->own.singles[node] == SINGLES_MIN);
}

static enum tc_frame_role get_role(const struct tc_engine *e, struct tc_slice frame)
{
    const struct tc_transport_class *transport = e->config.transport.class;
    return transport && transport->role ? transport->role(frame) : TC_ROLE_NONE;
}

bool tc_engine_has_target_left(struct tc_engine *e, uint32_t conn)
{
    const struct tc_pair *pair = tc_engine_pair(e, conn);
    return pair && conn % 2 == 0 && pair->transport && e->config.transport.class->role && pair->lanes[1].eof;
}

bool tc_engine_own_is_needed(struct tc_engine *e, uint16_t from, uint16_t to, struct tc_slice frame)
{
    const struct tc_transport_class *transport = e->config.transport.class;
    const uint32_t conn = tc_engine_link_conn(e, from, to);
    const struct tc_pair *pair = tc_engine_pair(e, conn);
    const bool has_near_lane = pair && conn % 2 == 0 && !tc_engine_has_target_left(e, conn);
    /* turncoat cannot make up the first bytes of a connection, or a handshake of its own. */
    if (!e->config.can_dial_late || e->protocol->hello || e->protocol->preamble || (transport && !transport->role) ||
        from >= TC_REPLICAS_MAX || to >= TC_REPLICAS_MAX || tc_links_has(&e->cut, from, to))
        return false;
    if (pair && (pair->carriage != TC_CARRY_LINK || pair->lanes[conn & 1].messages > 1) &&
        (has_near_lane || !transport))
        return false;
    if (!transport)
        return tc_engine_reads_one_message(e, to) || (!has_near_lane && is_undialled(e, from, to));
    if (frame.len > 0 && get_role(e, frame) != TC_ROLE_REQUEST)
        return false;
    return tc_engine_reads_one_message(e, to) || (frame.len > 0 && !has_near_lane);
}

bool tc_engine_is_answer(void *engine, const struct tc_message *m)
{
    struct tc_engine *e = engine;
    const struct tc_pair *pair = tc_engine_pair(e, m->conn);
    if (!pair || pair->carriage != TC_CARRY_LINK || pair->to != m->from)
        return false;
    return pair->transport ? get_role(e, m->frame) == TC_ROLE_ANSWER : tc_engine_reads_one_message(e, pair->to);
}

/* ---- the queue ---- */

void tc_engine_count_lost(struct tc_engine *e, uint16_t to)
{
    if (to < TC_REPLICAS_MAX)
        e->own.unsent[to].lost++;
}

void tc_engine_note_dead_receiver(struct tc_engine *e, const struct tc_message *m)
{
    const struct tc_pair *pair = tc_engine_pair(e, m->conn);
    if (!pair || !pair->is_stale || !pair->lanes[pair->to == m->to].eof)
        return;
    struct tc_observation *note = tc_engine_note(e, TC_NOTE_NO_EFFECT, m->from, m->to);
    note->not_carried = true;
    note->text = "a message of the attack was written to the connection of a process that had been stopped";
    tc_engine_count_lost(e, m->to);
}

struct tc_unsent tc_engine_get_unsent(void *engine, uint16_t to)
{
    const struct tc_engine *e = engine;
    return to < TC_REPLICAS_MAX ? e->own.unsent[to] : (struct tc_unsent){0};
}

bool tc_engine_own_send(struct tc_engine *e, uint16_t from, uint16_t to, struct tc_slice frame)
{
    const bool has_room = e->own.count < QUEUED_MAX && frame.len <= e->config.schedule_bytes_max - e->own.bytes;
    struct tc_own_message *m = has_room ? malloc(sizeof *m + frame.len) : NULL;
    if (!m)
        return false;
    *m = (struct tc_own_message){.from = from, .to = to, .len = frame.len};
    memcpy(m->bytes, frame.data, frame.len);
    if (e->protocol->fit)
        e->protocol->fit(e->protocol, (struct tc_slice){NULL, 0}, m->bytes, m->len);
    *(e->own.first ? &e->own.last->next : &e->own.first) = m;
    e->own.last = m;
    e->own.count++;
    e->own.bytes += frame.len;
    e->own.unsent[to].waiting++;
    return true;
}

/* Its bytes stay valid until the next step. */
static void remove_first(struct tc_engine *e)
{
    struct tc_own_message *m = e->own.first;
    e->own.first = m->next;
    e->own.count--;
    e->own.bytes -= m->len;
    e->own.unsent[m->to].waiting--;
    tc_engine_retire(e, m);
}

void tc_engine_own_free(struct tc_engine *e)
{
    while (e->own.first) {
        struct tc_own_message *m = e->own.first;
        e->own.first = m->next;
        free(m);
    }
}

/* ---- one connection ---- */

void tc_engine_own_accepted(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    if (e->own.state != TC_OWN_ASKED) { /* it was given up */
        tc_engine_pair_down(e, conn, true, true);
        return;
    }
    pair->is_own = true;
    e->own.conn = conn;
    e->own.state = TC_OWN_DIALLING;
    tc_engine_dial(e, conn, pair);
}

void tc_engine_own_dialled(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    if (e->own.state != TC_OWN_DIALLING || e->own.conn != conn)
        return;
    const struct tc_slice frame = {e->own.first->bytes, e->own.first->len};
    remove_first(e);
    e->own.state = TC_OWN_WRITTEN;
    e->own.due_ns = e->now_ns + TURN_NS;
    tc_engine_whole_set_due(e, pair, OPEN_NS);
    tc_engine_write_sent(e, conn, frame);
    if (!pair->transport) /* a server of HTTP may give up a request once its sender has closed */
        tc_engine_closed(e, conn, false);
}

/* Ends a call that has its answer, or that the receiver has ended without one. */
static void end_call(struct tc_engine *e, uint32_t conn)
{
    const struct tc_pair *pair = tc_engine_pair(e, conn);
    if (pair && pair->is_own && pair->transport && !pair->lanes[0].eof &&
        (pair->lanes[1].eof || pair->lanes[1].messages > 0))
        tc_engine_closed(e, conn & ~1u, false);
}

void tc_engine_own_turn(struct tc_engine *e, const struct tc_event *event)
{
    if (event->kind == TC_EV_BYTES || event->kind == TC_EV_CLOSED)
        end_call(e, event->conn);
    if (e->own.state == TC_OWN_IDLE && !e->own.first)
        return;
    const struct tc_pair *pair = tc_engine_pair(e, e->own.conn);
    const bool is_open = pair && pair->is_own;
    const bool is_refused = event->kind == TC_EV_ACCEPTED && event->is_own && e->own.state == TC_OWN_ASKED;
    const bool is_due = is_refused || e->now_ns >= e->own.due_ns;
    if (e->own.state == TC_OWN_WRITTEN && is_open && !is_due)
        return;
    if (e->own.state == TC_OWN_ASKED || e->own.state == TC_OWN_DIALLING) {
        if (!is_due && (is_open || e->own.state == TC_OWN_ASKED))
            return;
        if (is_open && e->own.state == TC_OWN_DIALLING)
            tc_engine_pair_down(e, e->own.conn, true, true);
        tc_engine_note_unsent(e, e->own.first->from, e->own.first->to);
        remove_first(e);
    }
    e->own.state = e->own.first ? TC_OWN_ASKED : TC_OWN_IDLE;
    e->own.due_ns = e->own.first ? e->now_ns + OPEN_NS : TC_NEVER_NS;
    if (!e->own.first)
        return;
    struct tc_action *open = tc_engine_add_action(e, TC_ACT_OPEN);
    open->node = e->own.first->from;
    open->to = e->own.first->to;
}
