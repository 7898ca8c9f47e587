/* A replica that is elsewhere has no relay. Its links to the replicas that have one are redirected at their end, in
 * both directions.
 *
 * On links that prove a node's key, turncoat lacks the key of such a replica. It shows a key of its own, which a node
 * accepts from a dialler, but not from the peer that it has dialled. So turncoat refuses these dials, and dials both
 * ends itself. That works because the handshake is the same for both roles. */
#include "intercept.h"

#include "diallers.h"
#include "processes.h"
#include "proxy/base/net/listen_link.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/notes.h"
#include "proxy/nodes/running/running.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define HALFWAY_NS UINT64_C(8000000000) /* for the first links; some may be missing for good */
#define SETTLE_NS  UINT64_C(1000000000) /* in which a connection may stand that was dialled before the redirection */
#define SCAN_NS    UINT64_C(1000000000) /* between later scans, and between turncoat's dials of one peer */
#define FLIGHT_NS  UINT64_C(200000000)  /* in which a decision may still come of messages that went directly */

/* The tag of a stream. Except for TC_RUN_DIALLED, any other one is 1 plus the number of the live world's connection
 * that waits for this dial. */
#define ACCEPTED 0u
#define FOR_PEER (1u << 31) /* plus the number of the replica without a relay that turncoat dials */

/* There is one run at a time. */
static struct {
    struct tc_run_nodes *nodes; /* NULL: no interception */
    struct tc_nodeset undiverted, unscanned;
    /* Where a driver tracks the links of gossiping replicas, half of them are led to turncoat first. So they decide on,
     * and do so soon if turncoat is killed now: CometBFT waits for 5 to 8 s after a handshake that was cut. */
    enum tc_half led;                         /* 0: none */
    uint64_t led_ns, scan_ns, cut_ns;         /* when these last happened */
    uint64_t diverted_ns[TC_REPLICAS_MAX];    /* likewise */
    uint16_t generations[TC_REPLICAS_MAX];    /* of each replica's relays, for tickets */
    struct tc_nodeset linked;                 /* replicas with a link through turncoat so far */
    struct tc_nodeset peers[TC_REPLICAS_MAX]; /* by replica: those without a relay that turncoat dials at the moment */
    bool has_elsewhere, is_handed_over;
    bool has_strangers; /* a connection was closed before its process could be found, which was noted */
} state;

static uint16_t count_nodes(void)
{
    return (uint16_t)state.nodes->session->cluster.n;
}

static bool is_elsewhere(uint16_t node)
{
    return node < count_nodes() && tc_is_elsewhere(&state.nodes->scenario->cluster.nodes[node]);
}

/* True if turncoat must dial the replicas without a relay itself. */
static bool dials_peers(void)
{
    return state.has_elsewhere && state.nodes->driver->identities;
}

/* ---- tickets, which name a stream of a relay ---- */

static uint64_t make_ticket(uint16_t relay, uint32_t id)
{
    return (uint64_t)relay << 48 | (uint64_t)state.generations[relay] << 32 | id;
}

/* NULL: the stream has ended, or its relay has. */
static struct tc_mux_stream *find_stream(uint64_t ticket)
{
    const uint16_t relay = (uint16_t)(ticket >> 48);
    struct tc_contact *contact = state.nodes && ticket ? tc_running_contact(relay) : NULL;
    return contact && make_ticket(relay, (uint32_t)ticket) == ticket
               ? tc_mux_find_stream(&contact->mux, (uint32_t)ticket)
               : NULL;
}

/* A stream with a socket notices by itself that the other end of that was closed. */
static void release_ticket(void *self, uint64_t ticket)
{
    struct tc_mux_stream *stream = find_stream(ticket);
    if (stream && stream->fd < 0)
        tc_mux_reset(stream);
}

/* ---- dialling ---- */

static uint64_t dial_through(uint16_t relay, const struct tc_relay_ends *ends, uint32_t tag)
{
    struct tc_contact *contact = tc_running_contact(relay);
    struct tc_mux_stream *stream = contact ? tc_mux_add_stream(&contact->mux, 0, -1) : NULL;
    errno = contact ? EMFILE : ECONNREFUSED;
    if (!stream)
        return 0;
    stream->tag = tag;
    stream->ends = *ends;
    tc_mux_send(&contact->mux, TC_MUX_DIAL, stream->id, 1, TC_MUX_BYTES(*ends));
    return make_ticket(relay, stream->id);
}

/* A replica that has moved has another address than at the start. */
static struct tc_socket_end find_address(uint16_t node)
{
    struct tc_socket_end address = tc_diallers_address(node);
    (void)tc_running_address(node, &address);
    return address;
}

static uint64_t dial_replica(void *self, uint64_t near, uint16_t from, uint16_t to, uint32_t conn)
{
    const struct tc_mux_stream *accepted = find_stream(near);
    struct tc_relay_ends ends = {.destination = find_address(to)};
    if (accepted && accepted->tag == ACCEPTED)
        ends = accepted->ends;
    else if (from < count_nodes())
        ends.source = find_address(from);
    const uint16_t relay = !is_elsewhere(to) ? to : near ? (uint16_t)(near >> 48) : from;
    return dial_through(relay, &ends, conn + 1);
}

static void dial_peers(void)
{
    for (uint16_t node = 0; node < count_nodes(); node++)
        for (uint16_t peer = 0; tc_running_contact(node) && peer < count_nodes(); peer++) {
            const struct tc_relay_ends ends = {.destination = tc_diallers_address(peer)};
            if (is_elsewhere(peer) && (tc_half_of(node, peer, count_nodes()) & state.led) &&
                !tc_nodeset_has(&state.peers[node], peer) && !tc_live_has_link(state.nodes->live, peer, node) &&
                dial_through(node, &ends, FOR_PEER | peer))
                tc_nodeset_add(&state.peers[node], peer);
        }
}

/* `fd` is the connected socket; -1: the dial has failed for this reason. */
static void finish_dial(uint16_t node, uint32_t tag, uint64_t ticket, int fd, int reason)
{
    const uint16_t peer = (uint16_t)tag;
    if (fd >= 0)
        tc_nodeset_add(&state.linked, node);
    if (!(tag & FOR_PEER)) {
        tc_live_finish_dial(state.nodes->live, tag - 1, fd, reason);
        return;
    }
    tc_nodeset_remove(&state.peers[node], peer);
    if (fd >= 0)
        tc_live_take_connection(state.nodes->live, peer, node, TC_CARRY_LINK, fd, ticket);
}

static bool is_dialling(const struct tc_mux_stream *stream)
{
    return stream && stream->tag != ACCEPTED && stream->tag != TC_RUN_DIALLED;
}

static void handle_dialled(uint16_t node, const struct tc_mux_frame *frame)
{
    const uint64_t ticket = make_ticket(node, frame->id);
    struct tc_mux_stream *stream = find_stream(ticket);
    if (!is_dialling(stream)) {
        tc_files_close(frame->fd);
        return;
    }
    const uint32_t tag = stream->tag;
    stream->tag = TC_RUN_DIALLED;
    const int fd = frame->fd >= 0 || frame->value != 0 ? frame->fd : tc_contact_connect(stream);
    if (fd < 0 && frame->value != 0)
        tc_mux_drop(stream);
    finish_dial(node, tag, ticket, fd, frame->value ? frame->value : EMFILE);
}

/* ---- arrivals ---- */

/* Once: the attack may be about the messages on such connections. */
static void note_stranger(void)
{
    const struct tc_observation o = {
        .kind = TC_OBS_NOTE,
        .note.kind = TC_NOTE_CONNECTION,
        .node = TC_NODE_NONE,
        .peer = TC_NODE_NONE,
        .text = "connections were closed so soon that their replica is not known, so attacks do not act on them: "
                "replicas that dial for each message need networks of their own"};
    if (!state.has_strangers)
        tc_live_tell_fact(state.nodes->live, &o);
    state.has_strangers = true;
}

enum treatment { READ, FORWARD, REFUSE };

/* Turncoat only forwards a stranger on an encrypted link if it may lack the key to stand in for that stranger. Beside
 * replicas without a relay, a stranger may be one of them, and would carry messages past turncoat. */
static enum treatment choose_treatment(const struct tc_arrival *arrival)
{
    const struct tc_run_nodes *nodes = state.nodes;
    const bool lacks_key = nodes->identities || (nodes->tls && !nodes->scenario->cluster.client_tls.certificate[0]);
    if (arrival->from == arrival->to)
        return FORWARD;
    if (dials_peers() && (arrival->from == TC_NODE_NONE || is_elsewhere(arrival->to)))
        return REFUSE;
    if (arrival->from != TC_NODE_NONE)
        return READ;
    const bool is_apart = !tc_running_pid(arrival->relay) || tc_running_has_own_network(arrival->relay);
    return nodes->driver->identities || (lacks_key && is_apart) ? FORWARD : READ;
}

static void cut_direct(const struct tc_arrival *arrival)
{
    struct tc_contact *contact = tc_running_contact(arrival->relay);
    const enum tc_half half =
        arrival->from == TC_NODE_NONE ? TC_HALF_FIRST : tc_half_of(arrival->from, arrival->to, count_nodes());
    if (!contact || !(half & state.led) || choose_treatment(arrival) == FORWARD)
        return;
    tc_mux_send(&contact->mux, TC_MUX_CUT, 0, 0, TC_MUX_BYTES(arrival->ends));
    state.cut_ns = tc_live_now_ns(state.nodes->live);
    if (state.nodes->session->protocol->gossips) /* one connection carries both directions */
        tc_live_dial_together(state.nodes->live);
}

static void take_arrival(const struct tc_arrival *arrival)
{
    if (arrival->fd < 0) {
        cut_direct(arrival);
        return;
    }
    const enum treatment treatment = choose_treatment(arrival);
    if (arrival->is_too_late && arrival->from == TC_NODE_NONE)
        note_stranger();
    if (treatment == REFUSE) {
        close(arrival->fd);
        release_ticket(NULL, arrival->ticket);
        return;
    }
    tc_live_take_connection(state.nodes->live, treatment == READ ? arrival->from : TC_NODE_NONE, arrival->to,
                            treatment == READ ? TC_CARRY_LINK : TC_CARRY_SERVICE, arrival->fd, arrival->ticket);
}

static void handle_arrival(uint16_t node, const struct tc_mux_frame *frame)
{
    struct tc_mux *mux = &tc_running_contact(node)->mux;
    struct tc_arrival arrival = {.relay = node, .fd = frame->fd, .ticket = make_ticket(node, frame->id)};
    memcpy(&arrival.ends, frame->payload.data, sizeof arrival.ends);
    if (frame->kind == TC_MUX_DIRECT) {
        tc_diallers_identify(&arrival);
        return;
    }
    struct tc_mux_stream *stream = frame->id ? tc_mux_add_stream(mux, frame->id, -1) : NULL;
    if (!stream) {
        tc_mux_tell(mux, TC_MUX_RESET, frame->id, 0);
        tc_files_close(frame->fd);
        return;
    }
    stream->ends = arrival.ends;
    if (arrival.fd >= 0 || (arrival.fd = tc_contact_connect(stream)) >= 0)
        tc_diallers_identify(&arrival);
}

/* ---- datagrams ---- */

static void handle_datagram(uint16_t node, struct tc_slice payload)
{
    struct tc_relay_ends ends;
    memcpy(&ends, payload.data, sizeof ends);
    const uint16_t sender = tc_diallers_find_sender(node, &ends.source);
    const struct tc_endpoint source = tc_endpoint_of(ends.source.ip, ends.source.port);
    const struct tc_live_route route = {.from = sender == TC_NODE_NONE || sender == node ? TC_CLIENT_FIRST : sender,
                                        .to = node,
                                        .carriage = TC_CARRY_LINK_DATAGRAMS,
                                        .address = tc_endpoint_of(ends.destination.ip, ends.destination.port)};
    if (route.from != TC_CLIENT_FIRST)
        tc_nodeset_add(&state.linked, node);
    tc_live_take_datagram(state.nodes->live, &route, &source,
                          (struct tc_slice){payload.data + sizeof ends, payload.len - sizeof ends});
}

static void send_datagram(void *self, uint16_t to, const struct tc_endpoint *source,
                          const struct tc_endpoint *destination, struct tc_slice bytes)
{
    static uint8_t payload[TC_ENDS_SIZE + TC_MUX_CHUNK_MAX];
    struct tc_contact *contact = tc_running_contact(to);
    struct tc_relay_ends ends = {{.port = tc_endpoint_port(source)}, {.port = tc_endpoint_port(destination)}};
    if (!contact || bytes.len > TC_MUX_CHUNK_MAX || tc_mux_is_congested(&contact->mux))
        return;
    tc_endpoint_ip(source, ends.source.ip);
    tc_endpoint_ip(destination, ends.destination.ip);
    memcpy(payload, &ends, sizeof ends);
    if (bytes.len > 0)
        memcpy(payload + sizeof ends, bytes.data, bytes.len);
    tc_mux_send(&contact->mux, TC_MUX_DATAGRAM, 0, 0, (struct tc_slice){payload, sizeof ends + bytes.len});
}

/* ---- the hand-over ---- */

static void fail_interception(uint16_t node, const struct tc_mux_frame *frame)
{
    const struct tc_way_class *way = tc_way_of(tc_location_way(state.nodes->scenario->cluster.nodes[node].at));
    struct tc_error err = {0};
    if (frame->kind == TC_MUX_UNCUT)
        (void)tc_error_set(&err, TC_EUNREACHABLE, "its kernel cannot close connections: it needs INET_DIAG_DESTROY");
    else if (frame->value == EPERM)
        (void)tc_error_set(&err, TC_EPERMISSION, "its relay lacks the capability NET_ADMIN. %s",
                           way ? way->rights : "In a container, add --cap-add NET_ADMIN");
    else if (frame->value == EEXIST)
        (void)tc_error_set(&err, TC_EUNREACHABLE, "another turncoat intercepts it already");
    else
        (void)tc_error_set(&err, TC_EUNREACHABLE,
                           "its kernel has refused the rule (%s): it needs Linux 5.12 with the modules nf_tables, "
                           "nft_tproxy and nft_fib_inet",
                           strerror(frame->value));
    (void)tc_error_wrap(&err, "the interception failed at replica %u", node);
    tc_live_abort(state.nodes->live, &err);
}

static void scan_relay(uint16_t node)
{
    struct tc_contact *contact = tc_running_contact(node);
    if (!contact || tc_nodeset_has(&state.undiverted, node) || tc_nodeset_has(&state.unscanned, node))
        return;
    tc_nodeset_add(&state.unscanned, node);
    tc_mux_tell(&contact->mux, TC_MUX_SCAN, 0, 0);
}

static void lead_half(enum tc_half half)
{
    state.led |= half;
    state.led_ns = tc_live_now_ns(state.nodes->live);
    for (uint16_t node = 0; node < count_nodes(); node++)
        scan_relay(node);
}

static void handle_diverted(uint16_t node)
{
    tc_nodeset_remove(&state.undiverted, node);
    state.diverted_ns[node] = tc_live_now_ns(state.nodes->live);
    if (state.led)
        scan_relay(node);
    else if (tc_nodeset_empty(&state.undiverted))
        lead_half(state.nodes->driver->identities ? TC_HALF_FIRST : TC_HALF_BOTH);
}

void tc_run_intercept_frame(uint16_t node, const struct tc_mux_frame *frame)
{
    if (!state.nodes) {
        tc_files_close(frame->fd);
    } else if (frame->kind == TC_MUX_ACCEPTED || frame->kind == TC_MUX_DIRECT) {
        handle_arrival(node, frame);
    } else if (frame->kind == TC_MUX_DIALLED) {
        handle_dialled(node, frame);
    } else if (frame->kind == TC_MUX_DATAGRAM) {
        handle_datagram(node, frame->payload);
    } else if (frame->kind == TC_MUX_OWNER) {
        tc_diallers_answer(node, frame->id, (enum tc_relay_owner)frame->value);
    } else if (frame->kind == TC_MUX_SCANNED) {
        tc_nodeset_remove(&state.unscanned, node);
    } else if (frame->kind == TC_MUX_UNCUT || (frame->kind == TC_MUX_DIVERTED && frame->value != 0)) {
        fail_interception(node, frame);
    } else if (frame->kind == TC_MUX_DIVERTED) {
        handle_diverted(node);
    }
}

static void divert_replica(uint16_t node)
{
    struct tc_socket_end peers[TC_REPLICAS_MAX];
    size_t count = 0;
    for (uint16_t peer = 0; peer < count_nodes(); peer++)
        if (is_elsewhere(peer))
            peers[count++] = tc_diallers_address(peer);
    tc_nodeset_add(&state.undiverted, node);
    tc_mux_send(&tc_running_contact(node)->mux, TC_MUX_DIVERT, 0, 0,
                (struct tc_slice){(const uint8_t *)peers, count * sizeof *peers});
}

static void hide_links(const char *why)
{
    if (state.nodes->session->judge)
        tc_judge_links_hidden(state.nodes->session->judge, why);
}

/* What it has dialled from a new address before its relay was there has counted as a client's. */
void tc_run_intercept_relay(uint16_t node)
{
    if (!state.nodes)
        return;
    divert_replica(node);
    for (uint16_t other = 0; other < count_nodes(); other++) {
        const struct tc_contact *contact = other == node ? NULL : tc_running_contact(other);
        for (const struct tc_mux_stream *s = NULL; contact && (s = tc_mux_next_stream(&contact->mux, s));)
            if (s->tag == ACCEPTED && tc_contact_has_address(tc_running_contact(node), s->ends.source.ip))
                tc_live_reset_connection(state.nodes->live, make_ticket(other, s->id));
    }
}

/* Its next process may run for long before a new relay reports it, so the links count as hidden from now on. */
void tc_run_intercept_detach(uint16_t node)
{
    char why[96];
    if (!state.nodes)
        return;
    (void)snprintf(why, sizeof why, "replica %u lost its relay, and may have been connected directly afterwards", node);
    hide_links(why);
    struct tc_mux *mux = &tc_running_contact(node)->mux;
    tc_diallers_forget(node);
    for (struct tc_mux_stream *stream = NULL; (stream = tc_mux_next_stream(mux, stream));)
        if (is_dialling(stream)) { /* the live world may close any other stream meanwhile */
            const uint32_t tag = stream->tag;
            tc_mux_drop(stream);
            finish_dial(node, tag, 0, -1, ECONNREFUSED);
            stream = NULL;
        }
    state.generations[node]++;
    tc_nodeset_remove(&state.unscanned, node);
    tc_nodeset_remove(&state.undiverted, node);
}

static bool is_handed_over(void *self)
{
    if (state.is_handed_over || state.led != TC_HALF_BOTH || !tc_nodeset_empty(&state.unscanned) ||
        tc_diallers_are_waiting() || tc_live_now_ns(state.nodes->live) < state.cut_ns + FLIGHT_NS)
        return state.is_handed_over;
    for (uint16_t node = 0; state.has_elsewhere && node < count_nodes(); node++)
        if (!is_elsewhere(node) && !tc_nodeset_has(&state.linked, node))
            return false;
    state.is_handed_over = !tc_nodeset_empty(&state.linked);
    return state.is_handed_over;
}

void tc_run_intercept_turn(uint64_t now_ns, bool are_links_up)
{
    if (!state.led)
        return;
    if (tc_run_intercept_is_halfway() && (now_ns >= state.led_ns + HALFWAY_NS || are_links_up))
        lead_half(TC_HALF_SECOND);
    const bool is_due = state.has_elsewhere && now_ns >= state.scan_ns + SCAN_NS;
    for (uint16_t node = 0; node < count_nodes(); node++)
        if (is_due || now_ns < state.led_ns + SETTLE_NS || now_ns < state.diverted_ns[node] + SETTLE_NS)
            scan_relay(node);
    if (dials_peers() && (is_due || now_ns < state.led_ns + SETTLE_NS))
        dial_peers();
    state.scan_ns = is_due ? now_ns : state.scan_ns;
}

bool tc_run_intercept_is_halfway(void)
{
    return state.nodes && state.led != TC_HALF_BOTH;
}

bool tc_run_intercept_is_settling(void)
{
    for (uint16_t node = 0; state.nodes && node < count_nodes(); node++)
        if (!is_elsewhere(node) && (!tc_running_contact(node) || tc_nodeset_has(&state.undiverted, node) ||
                                    tc_live_now_ns(state.nodes->live) < state.diverted_ns[node] + SETTLE_NS))
            return true;
    return tc_run_intercept_is_halfway();
}

/* ---- the run ---- */

int tc_run_intercept_check(const struct tc_cluster_spec *spec, struct tc_error *err)
{
    for (uint16_t node = 0; node < spec->cluster.n; node++) {
        const bool is_here = tc_location_way(spec->nodes[node].at) <= TC_WAY_HERE || tc_running_pid(node);
        if (is_here && geteuid() != 0)
            return tc_error_set(err, TC_EPERMISSION,
                                "only root may stand between replicas that run on this machine: run the same command "
                                "by sudo");
        if (!tc_is_elsewhere(&spec->nodes[node]) && tc_running_missing(node))
            return tc_run_process_missing(node, err);
    }
    return tc_running_check_locations(err);
}

void tc_run_intercept_listeners(struct tc_run_nodes *nodes)
{
    const uint16_t n = (uint16_t)nodes->session->cluster.n;
    char host[TC_LINK_HOST_MAX];
    for (uint16_t to = 0; to < n; to++)
        for (uint16_t other = 0; other < n; other++) {
            struct tc_live_listener *listener = &nodes->listeners[nodes->listener_count++];
            *listener = (struct tc_live_listener){.fd = -1, .from = other == to ? TC_NODE_NONE : other, .to = to};
            (void)snprintf(listener->address, sizeof listener->address, "%s%s", tc_link_host(listener->from, to, host),
                           strrchr(tc_run_node_address(nodes, to), ':'));
        }
}

void tc_run_intercept_configure(struct tc_live_running *running)
{
    running->dial = dial_replica;
    running->release = release_ticket;
    running->send_datagram = send_datagram;
    running->is_handed_over = is_handed_over;
}

void tc_run_intercept(struct tc_run_nodes *nodes)
{
    memset(&state, 0, sizeof state);
    state.nodes = nodes;
    tc_diallers_open(nodes, take_arrival);
    for (uint16_t node = 0; node < count_nodes(); node++)
        if (is_elsewhere(node))
            state.has_elsewhere = true;
        else
            divert_replica(node);
    /* Protocols that decide continuously leave the past behind at once. Others repeat messages about slots that began
     * before, and whose first messages turncoat did not see. */
    if (state.has_elsewhere)
        hide_links("turncoat sees no link between two replicas that are elsewhere");
    else if (!tc_protocol_expects_decisions(nodes->session->protocol))
        hide_links("the replicas were connected directly until the run began");
}

void tc_run_intercept_close(void)
{
    tc_diallers_close();
    memset(&state, 0, sizeof state);
}
