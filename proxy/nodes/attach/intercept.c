/* A replica that is elsewhere has no relay. Its links to the replicas that have one are redirected at their end, in
 * both directions.
 *
 * On links that prove a node's key, turncoat lacks the key of such a replica. It shows a key of its own, which a node
 * accepts from a dialler, but not from the peer that it has dialled. So turncoat refuses these dials, and dials both
 * ends itself. That works because the handshake is the same for both roles. */
#include "intercept.h"

#include "diallers.h"
#include "handover.h"
#include "legs.h"
#include "processes.h"
#include "proxy/base/net/listen_link.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/notes.h"
#include "proxy/nodes/running/running.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SETTLE_NS UINT64_C(1000000000) /* in which a connection may stand that was dialled before the redirection */
#define QUICK_NS  UINT64_C(80000000)   /* between scans while links are closed */
#define SCAN_NS   UINT64_C(1000000000) /* between the other scans */
#define FLIGHT_NS UINT64_C(200000000)  /* in which a decision may still come of messages that went directly */

enum stage {
    DIVERTING = 0, /* the relays make their tables */
    TAKING,        /* the links are taken over */
    HOLDING,       /* the other direct connections are closed, and the run takes place */
    RETURNING,     /* the links are handed back */
    RESTORING      /* the relays remove their tables */
};

/* There is one run at a time. Times are of tc_loop_clock_ns. */
static struct {
    struct tc_run_nodes *nodes; /* NULL: no interception */
    enum stage stage;
    struct tc_nodeset undiverted, unscanned, unrestored;
    uint64_t scan_ns, cut_ns;              /* when these last happened */
    uint64_t diverted_ns[TC_REPLICAS_MAX]; /* likewise */
    enum stage scanned;                    /* in which the last complete scan began */
    enum stage scanning;                   /* in which the present one began; DIVERTING: there is none */
    struct tc_nodeset linked;              /* replicas with a link through turncoat so far */
    struct tc_nodeset bypassed;            /* replicas to which a new connection has come directly */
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

static bool is_seed(uint16_t node)
{
    return node < count_nodes() && state.nodes->map->nodes[node].role == TC_TOPOLOGY_SEED;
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

/* True if the address is that of a peer in the map that is no replica. */
static bool is_bystander(const struct tc_socket_end *source)
{
    const struct tc_topology *map = state.nodes->map;
    for (uint16_t node = map->replica_count; node < map->node_count; node++)
        if (map->nodes[node].address.port && memcmp(map->nodes[node].address.ip, source->ip, sizeof source->ip) == 0)
            return true;
    return false;
}

/* Turncoat only forwards a stranger on an encrypted link if it may lack the key to stand in for that stranger. Beside
 * replicas without a relay, a stranger may be one of them, and would carry messages past turncoat. */
static enum treatment choose_treatment(const struct tc_arrival *arrival)
{
    const struct tc_run_nodes *nodes = state.nodes;
    const bool lacks_key = nodes->identities || (nodes->tls && !nodes->scenario->cluster.client_tls.certificate[0]);
    if (arrival->from == arrival->to || (is_seed(arrival->to) && is_elsewhere(arrival->from)))
        return FORWARD;
    if (dials_peers() && arrival->from == TC_NODE_NONE)
        return is_bystander(&arrival->ends.source) || is_seed(arrival->to) ? FORWARD : REFUSE;
    if (dials_peers() && is_elsewhere(arrival->to))
        return REFUSE;
    if (arrival->from != TC_NODE_NONE)
        return READ;
    const bool is_apart = !tc_running_pid(arrival->relay) || tc_running_has_own_network(arrival->relay);
    return nodes->driver->identities || (lacks_key && is_apart) ? FORWARD : READ;
}

/* Closing it would not help, because the next one would take the same way. */
static void report_bypass(const struct tc_arrival *direct)
{
    char text[384], source[TC_SOCKET_END_TEXT_MAX], destination[TC_SOCKET_END_TEXT_MAX];
    const struct tc_observation o = {.kind = TC_OBS_BYPASS, .node = direct->to, .peer = direct->from, .text = text};
    struct tc_error err = {0};
    if (tc_nodeset_has(&state.bypassed, direct->to))
        return;
    tc_nodeset_add(&state.bypassed, direct->to);
    (void)snprintf(text, sizeof text,
                   "replica %u has a new connection that bypasses turncoat, from %s to %s. Does a bridge or another "
                   "rule of its firewall take it past the redirection?",
                   direct->to, tc_socket_end_text(&direct->ends.source, source),
                   tc_socket_end_text(&direct->ends.destination, destination));
    if (tc_live_has_begun(state.nodes->live)) {
        tc_live_tell_fact(state.nodes->live, &o);
        return;
    }
    (void)tc_error_set(&err, TC_EUNREACHABLE, "the interception failed: %s", text);
    tc_live_abort(state.nodes->live, &err);
}

/* Clients lose their connections last, when it is known that the links come back. A stranger that proves a key keeps
 * its connection, unless it may be a replica behind NAT. */
static bool must_close_unknown(uint16_t node)
{
    return state.stage == HOLDING && (!dials_peers() || tc_handover_misses_peer(node));
}

static void handle_direct(const struct tc_arrival *direct)
{
    struct tc_contact *contact = tc_running_contact(direct->relay);
    const bool is_link = direct->from != TC_NODE_NONE;
    if (!contact || choose_treatment(direct) == FORWARD || is_seed(direct->to))
        return;
    if (direct->quiet_ms == TC_DIRECT_NEW && state.stage < RETURNING) {
        report_bypass(direct);
        return;
    }
    if (is_link && state.stage == TAKING) {
        tc_legs_probe(direct->to, &direct->ends.source);
        tc_legs_probe(direct->from, &direct->ends.destination);
    }
    if (is_link ? !tc_handover_see(direct) : !must_close_unknown(direct->relay))
        return;
    tc_mux_send(&contact->mux, TC_MUX_CUT, 0, 0, TC_MUX_BYTES(direct->ends));
    state.cut_ns = tc_loop_clock_ns();
}

static void pass_arrival(const struct tc_arrival *arrival)
{
    const bool is_read = choose_treatment(arrival) == READ;
    tc_live_take_connection(state.nodes->live, is_read ? arrival->from : TC_NODE_NONE, arrival->to,
                            is_read ? TC_CARRY_LINK : TC_CARRY_SERVICE, arrival->fd, arrival->ticket);
}

static void take_arrival(const struct tc_arrival *arrival)
{
    if (arrival->fd < 0) {
        handle_direct(arrival);
        return;
    }
    const enum treatment treatment = choose_treatment(arrival);
    const bool is_link = arrival->from != TC_NODE_NONE && treatment != FORWARD;
    if (arrival->is_too_late && arrival->from == TC_NODE_NONE)
        note_stranger();
    if (is_link && treatment == REFUSE)
        tc_handover_refuse(arrival->from, arrival->to);
    if (treatment != REFUSE && !is_link) {
        pass_arrival(arrival);
    } else if (treatment == REFUSE || !tc_handover_admit(arrival)) {
        close(arrival->fd);
        tc_legs_release(NULL, arrival->ticket);
    }
}

static void handle_arrival(uint16_t node, const struct tc_mux_frame *frame)
{
    struct tc_mux *mux = &tc_running_contact(node)->mux;
    struct tc_arrival arrival = {
        .relay = node, .fd = frame->fd, .quiet_ms = frame->value, .ticket = tc_legs_ticket(node, frame->id)};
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

/* ---- the relays ---- */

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

void tc_run_intercept_frame(uint16_t node, const struct tc_mux_frame *frame)
{
    if (!state.nodes) {
        tc_files_close(frame->fd);
    } else if (frame->kind == TC_MUX_ACCEPTED || frame->kind == TC_MUX_DIRECT) {
        handle_arrival(node, frame);
    } else if (frame->kind == TC_MUX_DIALLED) {
        if (tc_legs_dialled(node, frame))
            tc_nodeset_add(&state.linked, node);
    } else if (frame->kind == TC_MUX_DATAGRAM) {
        handle_datagram(node, frame->payload);
    } else if (frame->kind == TC_MUX_OWNER) {
        tc_diallers_answer(node, frame->id, (enum tc_relay_owner)frame->value);
    } else if (frame->kind == TC_MUX_SCANNED) {
        tc_nodeset_remove(&state.unscanned, node);
    } else if (frame->kind == TC_MUX_UNCUT || (frame->kind == TC_MUX_DIVERTED && frame->value != 0)) {
        fail_interception(node, frame);
    } else if (frame->kind == TC_MUX_DIVERTED) {
        tc_nodeset_remove(&state.undiverted, node);
        state.diverted_ns[node] = tc_loop_clock_ns();
    } else if (frame->kind == TC_MUX_RESTORED) {
        tc_nodeset_remove(&state.unrestored, node);
    }
}

static void divert_replica(uint16_t node)
{
    struct tc_socket_end peers[TC_REPLICAS_MAX];
    size_t count = 0;
    for (uint16_t peer = 0; peer < count_nodes(); peer++)
        if (is_elsewhere(peer) && !is_seed(peer) && tc_diallers_address(peer).port)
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

void tc_run_intercept_relay(uint16_t node)
{
    if (!state.nodes || state.stage >= RETURNING)
        return;
    divert_replica(node);
    tc_legs_reset_unknown(node);
}

/* Its next process may run for long before a new relay reports it, so the links count as hidden from now on. */
void tc_run_intercept_detach(uint16_t node)
{
    char why[96];
    if (!state.nodes)
        return;
    (void)snprintf(why, sizeof why, "replica %u lost its relay, and may have been connected directly afterwards", node);
    if (state.stage < RETURNING)
        hide_links(why);
    tc_diallers_forget(node);
    tc_legs_detach(node);
    tc_nodeset_remove(&state.unscanned, node);
    tc_nodeset_remove(&state.undiverted, node);
    tc_nodeset_remove(&state.unrestored, node);
}

/* ---- the stages ---- */

/* Returns the relays that have got the order. */
static struct tc_nodeset tell_relays(enum tc_mux_kind kind)
{
    struct tc_nodeset told = {0};
    for (uint16_t node = 0; node < count_nodes(); node++) {
        struct tc_contact *contact = tc_running_contact(node);
        if (!contact)
            continue;
        tc_nodeset_add(&told, node);
        tc_mux_tell(&contact->mux, kind, 0, 0);
    }
    return told;
}

bool tc_run_intercept_is_settling(void)
{
    for (uint16_t node = 0; state.nodes && node < count_nodes(); node++)
        if (!is_elsewhere(node) && (!tc_running_contact(node) || tc_nodeset_has(&state.undiverted, node) ||
                                    tc_loop_clock_ns() < state.diverted_ns[node] + SETTLE_NS))
            return true;
    return state.nodes && state.stage != HOLDING;
}

/* A scan that has begun in an earlier stage does not count. True: the next one should follow at once. */
static bool finish_scan(void)
{
    state.scanned = state.scanning;
    state.scanning = DIVERTING;
    if (state.scanned != state.stage)
        return true;
    const bool is_probing = state.stage == TAKING && tc_legs_are_probing();
    if (is_probing)
        tc_live_restart_wait(state.nodes->live);
    const bool has_closed = tc_handover_advance(!is_probing);
    if (is_probing || state.stage == HOLDING || tc_handover_is_busy())
        return has_closed;
    state.stage++;
    if (state.stage == RESTORING)
        state.unrestored = tell_relays(TC_MUX_RESTORE);
    return true;
}

/* True while turncoat closes connections, or may have to. */
static bool is_changing(uint64_t now_ns)
{
    for (uint16_t node = 0; node < count_nodes(); node++)
        if (tc_nodeset_has(&state.undiverted, node) || now_ns < state.diverted_ns[node] + SETTLE_NS)
            return true;
    return state.stage != HOLDING || state.scanned != HOLDING;
}

static bool take_turn(void *self)
{
    const uint64_t now_ns = tc_loop_clock_ns();
    if (state.stage == DIVERTING && tc_nodeset_empty(&state.undiverted))
        state.stage = TAKING;
    if (state.stage == DIVERTING || state.stage == RESTORING)
        return state.stage == DIVERTING || !tc_nodeset_empty(&state.unrestored);
    tc_handover_turn();
    if (!tc_nodeset_empty(&state.unscanned) || tc_diallers_are_waiting())
        return is_changing(now_ns);
    const bool is_urgent = state.scanning != DIVERTING && finish_scan();
    if (state.stage != RESTORING &&
        (is_urgent || now_ns >= state.scan_ns + (is_changing(now_ns) ? QUICK_NS : SCAN_NS))) {
        state.unscanned = tell_relays(TC_MUX_SCAN);
        state.scanning = state.stage;
        state.scan_ns = now_ns;
    }
    return is_changing(now_ns);
}

/* The relay of a replica that only dials has nothing to dial itself. */
static bool is_linked(uint16_t node)
{
    for (uint16_t peer = 0; peer < count_nodes(); peer++)
        if (peer != node && tc_live_carries(state.nodes->live, node, peer))
            return true;
    return tc_nodeset_has(&state.linked, node);
}

static bool is_handed_over(void *self)
{
    if (state.is_handed_over || state.scanned != HOLDING || tc_loop_clock_ns() < state.cut_ns + FLIGHT_NS)
        return state.is_handed_over;
    for (uint16_t node = 0; state.has_elsewhere && node < count_nodes(); node++)
        if (!is_elsewhere(node) && !is_seed(node) && !is_linked(node))
            return false;
    state.is_handed_over = !tc_nodeset_empty(&state.linked);
    return state.is_handed_over;
}

static const char *explain_wait(void *self)
{
    return tc_handover_explain();
}

/* A relay handles its orders in turn, so it has stopped redirecting when it answers the next scan. */
static void hand_back(void *self)
{
    state.stage = RETURNING;
    (void)tell_relays(TC_MUX_RELEASE);
    tc_handover_reverse();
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
            const char *port = strrchr(tc_run_node_address(nodes, to), ':'); /* NULL: it is known only by its key */
            struct tc_live_listener *listener = &nodes->listeners[nodes->listener_count++];
            *listener = (struct tc_live_listener){.fd = -1, .from = other == to ? TC_NODE_NONE : other, .to = to};
            (void)snprintf(listener->address, sizeof listener->address, "%s%s", tc_link_host(listener->from, to, host),
                           port ? port : ":0");
        }
}

void tc_run_intercept_configure(struct tc_live_running *running)
{
    running->dial = tc_legs_dial;
    running->release = tc_legs_release;
    running->send_datagram = tc_legs_send_datagram;
    running->is_handed_over = is_handed_over;
    running->turn = take_turn;
    running->explain = explain_wait;
    running->hand_back = hand_back;
}

int tc_run_intercept(struct tc_run_nodes *nodes, struct tc_error *err)
{
    memset(&state, 0, sizeof state);
    if (!tc_handover_open(nodes, pass_arrival))
        return tc_error_set(err, TC_EMEMORY, "no memory for the links of the cluster");
    tc_legs_open(nodes);
    state.nodes = nodes;
    tc_diallers_open(nodes, take_arrival);
    for (uint16_t node = 0; node < count_nodes(); node++)
        if (is_elsewhere(node))
            state.has_elsewhere = true;
        else
            divert_replica(node);
    /* Protocols that decide continuously leave the past behind at once. Others repeat messages about slots that began
     * before, and whose first messages turncoat did not see. */
    if (!tc_protocol_expects_decisions(nodes->session->protocol))
        hide_links("the replicas were connected directly until the run began");
    return 0;
}

bool tc_run_intercept_has_cut(uint16_t a, uint16_t b)
{
    return tc_handover_has_cut(a, b);
}

void tc_run_intercept_close(void)
{
    tc_diallers_close();
    tc_handover_close();
    tc_legs_close();
    memset(&state, 0, sizeof state);
}
