/* Connections: accept, connect, close, identification of the connecting node, back-pressure. */
#include "internal.h"
#include "note.h"
#include "proxy/base/array.h"
#include "proxy/base/names.h"
#include "proxy/wire/link/link.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NO_CONN UINT32_MAX

/* After this time a silent dialler is connected, because the other side may speak first. */
#define PREAMBLE_NS UINT64_C(5000000000)

/* ---- the connection of a link ---- */

static uint32_t *find_link_slot(struct tc_engine *e, uint16_t from, uint16_t to)
{
    if (from >= TC_NODES_MAX || to >= TC_NODES_MAX)
        return NULL;
    if (!e->link_conn[from]) {
        e->link_conn[from] = calloc(TC_NODES_MAX, sizeof *e->link_conn[from]);
        e->out_of_memory |= !e->link_conn[from];
    }
    return e->link_conn[from] ? &e->link_conn[from][to] : NULL;
}

/* Prefers the near lane, which the receiver certainly reads as this link; the far lane is used if there is no other. */
static void register_link(struct tc_engine *e, uint32_t conn, const struct tc_lane *lane)
{
    uint32_t *slot = find_link_slot(e, lane->from, lane->to);
    if (slot && (*slot == 0 || (conn & 1) == 0))
        *slot = conn + 1;
}

static void unregister_link(struct tc_engine *e, uint32_t conn, const struct tc_lane *lane)
{
    uint32_t *slot = find_link_slot(e, lane->from, lane->to);
    if (!slot || *slot != conn + 1)
        return;
    *slot = 0;
    for (uint32_t i = 0; i < e->pair_count; i++) {
        const struct tc_pair *pair = e->pairs[i];
        if (!pair || !pair->open || !pair->up || i == conn >> 1)
            continue;
        for (uint32_t side = 0; side < 2; side++)
            if (pair->lanes[side].from == lane->from && pair->lanes[side].to == lane->to && !pair->lanes[side].closed)
                register_link(e, (i << 1) | side, &pair->lanes[side]);
    }
}

static bool can_carry(struct tc_engine *e, uint32_t conn)
{
    const struct tc_pair *pair = tc_engine_pair(e, conn);
    const struct tc_transport_class *class = e->config.transport.class;
    return !pair->transport || !class->can_send || class->can_send(pair->transport, ~conn & 1);
}

/* Two nodes may have several connections, with the stream of their messages on only one. */
static uint32_t choose_conn(struct tc_engine *e, uint32_t first, uint16_t from, uint16_t to)
{
    if (can_carry(e, first))
        return first;
    for (uint32_t conn = 0; conn < 2 * e->pair_count; conn++) {
        const struct tc_lane *lane = tc_engine_lane(e, conn);
        if (lane && lane->from == from && lane->to == to && !lane->closed && tc_engine_pair(e, conn)->up &&
            can_carry(e, conn))
            return conn;
    }
    return first;
}

uint32_t tc_engine_link_conn(struct tc_engine *e, uint16_t from, uint16_t to)
{
    uint32_t *slot = find_link_slot(e, from, to);
    if (!slot || *slot == 0)
        return NO_CONN;
    const struct tc_lane *lane = tc_engine_lane(e, *slot - 1);
    return lane && !lane->closed ? choose_conn(e, *slot - 1, from, to) : NO_CONN;
}

void tc_engine_ends(const struct tc_engine *e, uint32_t conn, uint16_t *from, uint16_t *to)
{
    const struct tc_pair *pair = conn >> 1 < e->pair_count ? e->pairs[conn >> 1] : NULL;
    *from = pair ? pair->lanes[TC_CONN_PEER(conn) & 1].from : TC_NODE_NONE;
    *to = pair ? pair->lanes[TC_CONN_PEER(conn) & 1].to : TC_NODE_NONE;
}

/* ---- opening ---- */

static struct tc_pair *create_pair(struct tc_engine *e, uint32_t number)
{
    const uint32_t before = e->pair_count;
    if (!TC_RESERVE(e->pairs, e->pair_count, number + 1))
        return NULL;
    memset(e->pairs + before, 0, (e->pair_count - before) * sizeof *e->pairs);
    if (!e->pairs[number])
        e->pairs[number] = calloc(1, sizeof *e->pairs[number]);
    return e->pairs[number];
}

static bool is_connected(const struct tc_engine *e, uint16_t node)
{
    for (uint32_t i = 0; i < e->pair_count; i++)
        if (e->pairs[i] && e->pairs[i]->open && e->pairs[i]->dialled && !e->pairs[i]->is_connecting &&
            (e->pairs[i]->to == node || e->pairs[i]->from == node))
            return true;
    return false;
}

/* Marks a node as up or down by its connections: the only source of this fact when process exits are not observable. */
static void mark_reachable(struct tc_engine *e, uint16_t node, bool is_reachable)
{
    if (!e->config.nodes_untold || node >= TC_NODES_MAX || is_reachable == !tc_nodeset_has(&e->exited, node))
        return;
    if (is_reachable) { /* after a kill, its own service manager started it again */
        tc_nodeset_remove(&e->exited, node);
        tc_nodeset_remove(&e->killed, node);
        tc_engine_resolve_node_ops(e, TC_WAIT_UP, node, true);
    } else if (!is_connected(e, node))
        tc_nodeset_add(&e->exited, node);
    e->faults_dirty = true;
}

static void mark_link_up(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    if (pair->up || pair->is_own || !pair->dialled || pair->from == TC_NODE_NONE)
        return;
    if (pair->transport && !e->config.transport.class->open(pair->transport))
        return;
    pair->up = true;
    const uint32_t back = tc_engine_link_conn(e, pair->to, pair->from);
    e->has_mutual_dials |= back != NO_CONN && back % 2 == 0;
    register_link(e, conn & ~1u, &pair->lanes[0]);
    register_link(e, conn | 1u, &pair->lanes[1]);
    if (e->config.transport.class) /* it has shown its key: after a restart it may dial all others, and none dial it */
        mark_reachable(e, pair->from, true);
    if (e->config.awaits_links)
        tc_engine_link_restored(e, pair->from, pair->to);
    if (pair->lanes[0].shows != TC_SHOWS_SENT) /* a capture shows a connection twice: report it once */
        tc_engine_observe(e, TC_OBS_LINK_UP, pair->from, pair->to);
}

void tc_engine_link_up(struct tc_engine *e, uint32_t conn)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    if (pair)
        mark_link_up(e, conn, pair);
}

static void refuse_pair(struct tc_engine *e, uint32_t conn)
{
    struct tc_action *close = tc_engine_add_action(e, TC_ACT_CLOSE);
    close->conn = conn & ~1u;
    close->reset = true;
    tc_engine_resolve_cuts(e, true);
}

void tc_engine_dial(struct tc_engine *e, uint32_t conn, const struct tc_pair *pair)
{
    struct tc_action *dial = tc_engine_add_action(e, TC_ACT_DIAL);
    dial->conn = conn | 1u;
    dial->to = pair->to;
}

/* Datagrams are a link if they can be decoded, or if nothing of the protocol can. */
static void start_datagrams(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    const bool is_decoded = pair->carriage == TC_CARRY_LINK_DATAGRAMS && e->protocol->is_whole_connection;
    pair->dialled = true;
    pair->lanes[0].raw = pair->lanes[1].raw = pair->lanes[0].raw || !is_decoded;
    if (is_decoded || e->protocol->is_undecoded) {
        mark_link_up(e, conn, pair);
    } else if (pair->carriage == TC_CARRY_LINK_DATAGRAMS && !e->has_datagram_note) {
        e->has_datagram_note = true;
        tc_engine_note(e, TC_NOTE_CONNECTION, pair->from, pair->to)->text =
            e->config.blocks_udp
                ? "the replicas send UDP, which is blocked: udp = true in the cluster file lets it pass"
                : "the replicas send UDP, which is attacked as bytes: it is decoded only with frame = connection { }";
    }
}

/* A node may read the preamble together with the handshake, and then lose the handshake. A dialler sends both at once
 * if its peer's preamble is already there, as on a second connection that has waited for the first one. So the peer is
 * dialled only when the dialler has sent its own. */
static bool must_await_preamble(const struct tc_engine *e, const struct tc_pair *pair)
{
    const struct tc_link *link = e->protocol->link;
    return link && link->preamble > 0 && pair->from < TC_CLIENT_FIRST && pair->to < TC_CLIENT_FIRST;
}

static void start_stream(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    if (pair->carriage == TC_CARRY_SERVICE) {
        pair->dialled = pair->is_connecting = true;
        pair->is_postponed = must_await_preamble(e, pair);
        if (pair->is_postponed) {
            tc_engine_whole_set_due(e, pair, PREAMBLE_NS);
            return;
        }
    } else if (e->protocol->is_whole_connection && tc_engine_whole_accepted(e, pair)) {
        pair->dialled = pair->is_connecting = true;
        mark_link_up(e, conn, pair);
        return;
    }
    tc_engine_dial(e, conn, pair);
}

void tc_engine_accepted(struct tc_engine *e, const struct tc_event *event)
{
    uint32_t conn = event->conn & ~1u;
    if (conn >> 1 >= TC_PAIRS_MAX) {
        refuse_pair(e, conn);
        tc_engine_overflow(e, event->from, event->to, "connection pairs");
        return;
    }
    if (tc_engine_pair(e, conn)) /* the world reuses the number, so the old pair is closed */
        tc_engine_pair_down(e, conn, false, false);
    if (tc_links_has(&e->cut, event->from, event->to)) {
        refuse_pair(e, conn);
        return;
    }
    struct tc_pair *pair = create_pair(e, conn >> 1);
    if (!pair) {
        e->out_of_memory = true;
        return;
    }
    bool raw = (!e->handler && !e->config.observe) || e->protocol->is_undecoded;
    *pair = (struct tc_pair){.open = true, .generation = event->generation, .from = event->from, .to = event->to};
    pair->lanes[0] = (struct tc_lane){.from = event->from, .to = event->to, .raw = raw};
    pair->lanes[1] = (struct tc_lane){.from = event->to, .to = event->from, .raw = raw};
    pair->lanes[0].host = event->has_host ? event->node : TC_NODE_NONE;
    pair->lanes[1].host = TC_NODE_NONE;
    tc_engine_set_capture_point(pair, event->capture_point);
    pair->carriage = event->carriage;
    if (event->is_own)
        tc_engine_own_accepted(e, conn, pair);
    else if (tc_carries_datagrams(pair->carriage))
        start_datagrams(e, conn, pair);
    else
        start_stream(e, conn, pair);
}

void tc_engine_dialled(struct tc_engine *e, uint32_t conn)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    if (!pair || (pair->dialled && !pair->is_connecting))
        return;
    mark_reachable(e, pair->to, true);
    pair->is_connecting = false;
    if (pair->dialled)
        return;
    pair->dialled = true;
    if (e->config.transport.class && !pair->lanes[0].raw) { /* the link is up after the handshake */
        if (!tc_engine_transport_start(e, conn))
            return;
    } else {
        mark_link_up(e, conn, pair);
    }
    if (pair->is_own)
        tc_engine_own_dialled(e, conn & ~1u, pair);
    /* Bytes that arrived before the far side was connected wait on the near side, and on the far side if the world
     * reads ahead. */
    tc_engine_lane_drain(e, conn & ~1u);
    tc_engine_update_lane(e, conn & ~1u);
    tc_engine_lane_drain(e, conn | 1u);
    tc_engine_update_lane(e, conn | 1u);
}

/* turncoat could not open the connection for lack of a local resource, so the state of the node is unknown. This fault
 * was not requested by the script. */
static void report_local_failure(struct tc_engine *e, const struct tc_pair *pair, const char *why)
{
    char text[256], name[8];
    snprintf(text, sizeof text, "no connection to replica %s could be opened from here: %s",
             tc_node_name(pair->to, name), why);
    char *copy = tc_engine_copy(text, strlen(text) + 1);
    struct tc_observation *o = tc_engine_overflow(e, pair->from, pair->to, copy ? copy : "a connection of ours failed");
    o->not_carried = true;
    tc_engine_retire(e, copy);
}

void tc_engine_dial_failed(struct tc_engine *e, const struct tc_event *event)
{
    const struct tc_pair *pair = tc_engine_pair(e, event->conn);
    if (!pair || (pair->dialled && !pair->is_connecting))
        return;
    if (event->ours)
        report_local_failure(e, pair, event->text);
    else
        mark_reachable(e, pair->to, false);
    tc_engine_pair_down(e, event->conn, true, false);
}

bool tc_engine_name_pair(struct tc_engine *e, uint32_t conn, uint16_t from)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    if (tc_links_has(&e->cut, from, pair->to)) {
        tc_engine_pair_down(e, conn, true, true);
        tc_engine_resolve_cuts(e, true);
        return false;
    }
    pair->from = from;
    pair->lanes[0].from = from;
    pair->lanes[1].to = from;
    mark_link_up(e, conn, pair);
    return true;
}

/* ---- closing ---- */

static void count_dropped_item(void *self, const struct tc_scheduled *item)
{
    tc_engine_count_delivery(self, (uint32_t)item->token, false);
}

static void clear_lane(struct tc_engine *e, uint32_t conn, struct tc_lane *lane)
{
    tc_schedule_drop_lane(e->schedule, conn + 1, count_dropped_item, e);
    tc_engine_drop_held(e, conn);
    tc_engine_retire(e, lane->gathered.data);
    lane->gathered = (struct tc_bytes){0};
    lane->gathering = (struct tc_gathering){0};
    tc_engine_retire(e, lane->in);
    lane->in = NULL;
    lane->in_len = 0;
    lane->in_size = 0;
}

/* Reports a handshake that did not complete: the node to which turncoat connected did not reply as the protocol
 * requires. */
static void report_unfinished_handshake(struct tc_engine *e, struct tc_pair *pair)
{
    if (!pair->open || !pair->transport || !pair->dialled || pair->up || pair->broken || pair->is_own ||
        pair->io.is_unread)
        return;
    pair->broken = true;
    struct tc_observation *o = tc_engine_observe(e, TC_OBS_BROKEN, pair->to, pair->from);
    o->text = "the handshake never came to its end";
    o->exit.status = TC_EUNREACHABLE;
}

void tc_engine_report_unfinished(struct tc_engine *e)
{
    for (uint32_t i = 0; e->config.transport.class && i < e->pair_count; i++)
        if (e->pairs[i])
            report_unfinished_handshake(e, e->pairs[i]);
}

void tc_engine_pair_down(struct tc_engine *e, uint32_t conn, bool close_near, bool close_far)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    if (!pair)
        return;
    tc_engine_end_split(e, conn); /* its messages came before the end */
    conn &= ~1u;
    tc_engine_own_learn(e, pair);
    report_unfinished_handshake(e, pair);
    tc_engine_transport_free(e, pair);
    for (uint32_t side = 0; side < 2; side++) {
        clear_lane(e, conn | side, &pair->lanes[side]);
        unregister_link(e, conn | side, &pair->lanes[side]);
        if (side == 0 ? close_near : close_far) {
            struct tc_action *close = tc_engine_add_action(e, TC_ACT_CLOSE);
            close->conn = conn | side;
            close->reset = true;
        }
    }
    pair->open = false;
    if (pair->up && pair->from < TC_REPLICAS_MAX && pair->to < TC_REPLICAS_MAX) {
        e->mishaps.disconnects[pair->from]++;
        e->mishaps.disconnects[pair->to]++;
    }
    if (pair->up && pair->lanes[0].shows != TC_SHOWS_SENT)
        tc_engine_observe(e, TC_OBS_LINK_DOWN, pair->from, pair->to)->is_cut =
            tc_links_has(&e->cut, pair->from, pair->to);
}

void tc_engine_unlink_pair(struct tc_engine *e, uint32_t conn)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    const uint16_t from = pair->from, to = pair->to;
    const bool was_reported = pair->up && pair->lanes[0].shows != TC_SHOWS_SENT;
    for (uint32_t side = 0; side < 2; side++) {
        tc_engine_lane_flush(e, (conn & ~1u) | side); /* what waits for the rest of its frame comes first */
        unregister_link(e, (conn & ~1u) | side, &pair->lanes[side]);
        pair->lanes[side].raw = true;
    }
    pair->up = false;
    const uint32_t other = tc_engine_link_conn(e, from, to); /* another connection that serves the link */
    const struct tc_pair *serving = other == NO_CONN ? NULL : tc_engine_pair(e, other);
    /* Without a hello on any connection, this may be the link itself, in a protocol that cannot be decoded: attacks on
     * the link apply to it. */
    if (serving && serving->lanes[0].first_seen)
        pair->from = pair->lanes[0].from = pair->lanes[1].to = TC_NODE_NONE;
    if (was_reported && !serving)
        tc_engine_observe(e, TC_OBS_LINK_DOWN, from, to);
}

void tc_engine_closed(struct tc_engine *e, uint32_t conn, bool reset)
{
    struct tc_lane *lane = tc_engine_lane(e, conn);
    if (!lane)
        return;
    if (reset) {
        const struct tc_pair *pair = tc_engine_pair(e, conn);
        if (pair->transport && !pair->up &&
            e->config.transport.class->needs_identities) /* a layer may know why its handshake has failed */
            (void)tc_engine_transport_end(e, conn);
        tc_engine_pair_down(e, conn, conn & 1, !(conn & 1));
        return;
    }
    lane->eof = true;
    lane->message_step = e->step;
    if (tc_engine_pair(e, conn)->dialled)
        tc_engine_lane_flush(e, conn);
    tc_engine_update_lane(e, conn);
}

/* Forwards a FIN once everything before it on the lane was written. Of what is on hold, only undecoded bytes, answers
 * and a message that takes the whole connection delay it. True: the pair is closed. */
static bool forward_fin(struct tc_engine *e, uint32_t conn, struct tc_pair *pair, struct tc_lane *lane)
{
    if (!lane->eof || lane->closed || !pair->dialled || lane->in_len > 0 || lane->chunks_held > 0 ||
        lane->answers_held > 0 || tc_schedule_lane_bytes(e->schedule, conn + 1) > 0)
        return false;
    if (pair->is_whole && !tc_engine_whole_end(e, conn, pair))
        return !pair->open;
    if (pair->is_postponed && pair->carriage == TC_CARRY_SERVICE)
        tc_engine_whole_dial(e, conn, pair);
    tc_engine_transport_flush(e, conn, pair);
    if (pair->transport && pair->io.holds_end[conn & 1])
        return false;
    lane->closed = true;
    unregister_link(e, conn, lane);
    struct tc_action *close = tc_engine_add_action(e, TC_ACT_CLOSE);
    close->conn = TC_CONN_PEER(conn);
    if (!pair->lanes[~conn & 1].closed)
        return false;
    tc_engine_pair_down(e, conn, false, false);
    return true;
}

/* ---- back-pressure ---- */

/* One delayed block can be larger than a lane's budget. What an attack delays or holds therefore counts only once all
 * lanes together fill half of the schedule. The other half leaves room for the lanes that have not reached their
 * budget. A stopped lane waits for a quarter, so that it does not stop again after each read. */
static bool has_shared_room(const struct tc_engine *e, const struct tc_lane *lane)
{
    const size_t parts = lane->stopped ? 4 : 2;
    return tc_schedule_bytes(e->schedule) + e->held_bytes < e->config.schedule_bytes_max / parts &&
           tc_schedule_items(e->schedule) + e->held_count < e->config.schedule_items_max / parts;
}

/* Stops and resumes reading by the bytes that wait. An incomplete frame counts, but does not stop reading by itself,
 * since the rest of it must still arrive. */
static void apply_back_pressure(struct tc_engine *e, uint32_t conn, const struct tc_pair *pair, struct tc_lane *lane)
{
    const bool is_shared = has_shared_room(e, lane);
    const size_t held = is_shared ? 0 : lane->held;
    const size_t blocked = lane->chunks_held > 0 ? held : 0; /* holds up what follows it */
    const size_t scheduled = tc_schedule_lane_bytes(e->schedule, conn + 1);
    const size_t waiting = (is_shared ? 0 : scheduled) + lane->queued + blocked;
    const size_t drains = waiting + (pair->dialled ? 0 : lane->in_len);
    const size_t used = waiting + lane->in_len + held - blocked;
    size_t budget = e->config.lane_budget_bytes;
    if (!lane->stopped && drains > 0 && used >= budget) {
        lane->stopped = true;
        tc_engine_add_action(e, TC_ACT_STOP_READ)->conn = conn;
        /* Bytes that wait only for a slow receiver would wait in the sender without turncoat: no bound of turncoat's
         * was reached. */
        if (waiting > lane->queued || held > 0 || !pair->dialled)
            tc_engine_overflow(e, lane->from, lane->to, "lane budget: reading stopped");
        /* Copies and added messages are no fault of their link, until they hold up what its sender writes. */
        if (scheduled > 0 && lane->from != TC_NODE_NONE && lane->to != TC_NODE_NONE)
            tc_engine_record_fault(e, &(struct tc_message){.from = lane->from, .to = lane->to}, TC_DELAY, false);
    } else if (lane->stopped && (drains == 0 || used < budget / 2)) {
        lane->stopped = false;
        if (!lane->eof)
            tc_engine_add_action(e, TC_ACT_RESUME_READ)->conn = conn;
    }
}

void tc_engine_update_lane(struct tc_engine *e, uint32_t conn)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    if (!pair)
        return;
    struct tc_lane *lane = &pair->lanes[conn & 1];
    if (pair->transport && pair->io.long_waits[conn & 1])
        tc_engine_transport_drop_waiting(e, conn, pair);
    if (!forward_fin(e, conn, pair, lane))
        apply_back_pressure(e, conn, pair, lane);
}

void tc_engine_queue(struct tc_engine *e, uint32_t conn, size_t queued_bytes)
{
    uint32_t source = TC_CONN_PEER(conn);
    struct tc_lane *lane = tc_engine_lane(e, source);
    if (!lane)
        return;
    lane->queued = queued_bytes;
    tc_engine_update_lane(e, source);
}
