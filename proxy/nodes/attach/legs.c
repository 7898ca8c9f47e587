#include "legs.h"

#include "diallers.h"
#include "intercept.h"
#include "proxy/base/bytes.h"
#include "proxy/base/net/listen_link.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/notes.h"
#include "proxy/nodes/running/running.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define PROBE_NS UINT64_C(2000000000) /* for a dial within one machine, and for the way there and back */

/* The tag of a stream. Except for TC_RUN_DIALLED, any other one is 1 plus the number of the live world's connection
 * that waits for this dial. */
#define ACCEPTED  0u
#define FOR_JOIN  (1u << 31) /* plus `from` << 8, plus `to` */
#define FOR_PROBE (1u << 30)

struct probe {
    uint64_t ticket; /* 0: none is under way */
    uint64_t since_ns;
    bool has_begun;
    bool is_filtered; /* the relay cannot dial under a peer's address */
};

/* There is one run at a time. */
static struct {
    struct tc_run_nodes *nodes;
    uint16_t generations[TC_REPLICAS_MAX];      /* of each replica's relays */
    struct tc_nodeset joining[TC_REPLICAS_MAX]; /* by `to` */
    struct probe probes[TC_REPLICAS_MAX];
} legs;

void tc_legs_open(struct tc_run_nodes *nodes)
{
    tc_legs_close();
    legs.nodes = nodes;
}

void tc_legs_close(void)
{
    memset(&legs, 0, sizeof legs);
}

static uint16_t count_nodes(void)
{
    return (uint16_t)legs.nodes->session->cluster.n;
}

static bool is_elsewhere(uint16_t node)
{
    return node < count_nodes() && tc_is_elsewhere(&legs.nodes->scenario->cluster.nodes[node]);
}

/* ---- tickets ---- */

uint64_t tc_legs_ticket(uint16_t relay, uint32_t stream)
{
    return (uint64_t)relay << 48 | (uint64_t)legs.generations[relay] << 32 | stream;
}

/* NULL: the stream has ended, or its relay has. */
static struct tc_mux_stream *find_stream(uint64_t ticket)
{
    const uint16_t relay = (uint16_t)(ticket >> 48);
    struct tc_contact *contact = legs.nodes && ticket ? tc_running_contact(relay) : NULL;
    return contact && tc_legs_ticket(relay, (uint32_t)ticket) == ticket
               ? tc_mux_find_stream(&contact->mux, (uint32_t)ticket)
               : NULL;
}

/* A stream with a socket notices by itself that the other end of that was closed. */
void tc_legs_release(void *self, uint64_t ticket)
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
    tc_mux_send(&contact->mux, TC_MUX_DIAL, stream->id, tag != FOR_PROBE, TC_MUX_BYTES(*ends));
    return tc_legs_ticket(relay, stream->id);
}

/* A replica that has moved has another address than at the start. */
static struct tc_socket_end find_address(uint16_t node)
{
    struct tc_socket_end address = tc_diallers_address(node);
    (void)tc_running_address(node, &address);
    return address;
}

/* Each link has its own, because some replicas take only one peer for each address. */
static struct tc_socket_end make_loopback(uint16_t from, uint16_t to)
{
    struct tc_socket_end end = {.ip = {[10] = 0xff, [11] = 0xff}};
    tc_store_be(end.ip + 12, 4, tc_link_ipv4(from, to));
    return end;
}

/* CometBFT gives up dialling an address from which it has a peer. So a stand-in must not come from the address of the
 * node that it stands for, or that node would not be dialled after the run. */
static bool needs_loopback(uint16_t from, uint16_t to)
{
    return legs.probes[to].is_filtered || (is_elsewhere(from) && legs.nodes->driver->identities);
}

static struct tc_relay_ends choose_ends(const struct tc_mux_stream *accepted, uint16_t from, uint16_t to)
{
    struct tc_relay_ends ends = {.destination = find_address(to)};
    if (accepted && accepted->tag == ACCEPTED)
        ends = accepted->ends;
    else if (from < count_nodes())
        ends.source = find_address(from);
    if (needs_loopback(from, to))
        ends.source = make_loopback(from < count_nodes() ? from : TC_NODE_NONE, to);
    return ends;
}

uint64_t tc_legs_dial(void *self, uint64_t near, uint16_t from, uint16_t to, uint32_t conn)
{
    const struct tc_relay_ends ends = choose_ends(find_stream(near), from, to);
    const uint16_t relay = !is_elsewhere(to) ? to : near ? (uint16_t)(near >> 48) : from;
    return dial_through(relay, &ends, conn + 1);
}

void tc_legs_join(uint16_t from, uint16_t to)
{
    const struct tc_relay_ends ends = choose_ends(NULL, to, from);
    if (!tc_nodeset_has(&legs.joining[to], from) &&
        dial_through(is_elsewhere(from) ? to : from, &ends, FOR_JOIN | (uint32_t)from << 8 | to))
        tc_nodeset_add(&legs.joining[to], from);
}

void tc_legs_send_datagram(void *self, uint16_t to, const struct tc_endpoint *source,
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

/* ---- probes ---- */

static void send_probe(uint16_t node, const struct tc_socket_end *source)
{
    const struct tc_relay_ends ends = {*source, find_address(node)};
    legs.probes[node].ticket = dial_through(node, &ends, FOR_PROBE);
    legs.probes[node].since_ns = tc_loop_clock_ns();
}

void tc_legs_probe(uint16_t node, const struct tc_socket_end *peer)
{
    const struct tc_contact *contact = tc_running_contact(node);
    if (!contact || legs.probes[node].has_begun || tc_socket_end_is_loopback(peer) ||
        tc_contact_has_address(contact, peer->ip))
        return;
    legs.probes[node].has_begun = true;
    send_probe(node, peer);
}

static void note_filter(uint16_t node)
{
    char text[192];
    const struct tc_observation o = {
        .kind = TC_OBS_NOTE, .note.kind = TC_NOTE_CONNECTION, .node = node, .peer = TC_NODE_NONE, .text = text};
    (void)snprintf(text, sizeof text,
                   "a firewall of replica %u drops local connections from its peers' addresses, so its peers appear to "
                   "come from addresses of the loopback",
                   node);
    tc_live_tell_fact(legs.nodes->live, &o);
}

/* `reason` is 0 or an errno. */
static void finish_probe(uint16_t node, int reason)
{
    struct probe *probe = &legs.probes[node];
    const struct tc_socket_end loopback = make_loopback(TC_NODE_NONE, node);
    struct tc_error err = {0};
    tc_legs_release(NULL, probe->ticket);
    probe->ticket = 0;
    if (reason == 0 && probe->is_filtered) {
        note_filter(node);
    } else if (reason != 0 && !probe->is_filtered) {
        probe->is_filtered = true;
        send_probe(node, &loopback);
    } else if (reason != 0) {
        (void)tc_error_set(&err, TC_EUNREACHABLE,
                           "the interception failed: the relay of replica %u cannot dial it on its own machine (%s). "
                           "Let the firewall there admit the loopback. turncoat has closed no connection",
                           node, strerror(reason));
        tc_live_abort(legs.nodes->live, &err);
    }
}

bool tc_legs_are_probing(void)
{
    bool is_probing = false;
    for (uint16_t node = 0; node < count_nodes(); node++) {
        const struct probe *probe = &legs.probes[node];
        is_probing |= probe->ticket != 0;
        if (probe->ticket && tc_loop_clock_ns() > probe->since_ns + PROBE_NS)
            finish_probe(node, ETIMEDOUT);
    }
    return is_probing;
}

/* ---- the relays' answers ---- */

/* `fd` is the connected socket; -1: the dial has failed for this reason. */
static void finish_dial(uint32_t tag, uint64_t ticket, int fd, int reason)
{
    const uint8_t from = (uint8_t)(tag >> 8), to = (uint8_t)tag;
    if (!(tag & FOR_JOIN)) {
        tc_live_finish_dial(legs.nodes->live, tag - 1, fd, reason);
        return;
    }
    tc_nodeset_remove(&legs.joining[to], from);
    if (fd >= 0)
        tc_live_take_connection(legs.nodes->live, from, to, TC_CARRY_LINK, fd, ticket);
}

static bool is_dialling(const struct tc_mux_stream *stream)
{
    return stream && stream->tag != ACCEPTED && stream->tag != TC_RUN_DIALLED;
}

bool tc_legs_dialled(uint16_t node, const struct tc_mux_frame *frame)
{
    const uint64_t ticket = tc_legs_ticket(node, frame->id);
    struct tc_mux_stream *stream = find_stream(ticket);
    if (!is_dialling(stream) || stream->tag == FOR_PROBE) {
        tc_files_close(frame->fd);
        if (ticket == legs.probes[node].ticket)
            finish_probe(node, frame->value);
        return false;
    }
    const uint32_t tag = stream->tag;
    stream->tag = TC_RUN_DIALLED;
    const int fd = frame->fd >= 0 || frame->value != 0 ? frame->fd : tc_contact_connect(stream);
    if (fd < 0 && frame->value != 0)
        tc_mux_drop(stream);
    finish_dial(tag, ticket, fd, frame->value ? frame->value : EMFILE);
    return fd >= 0;
}

void tc_legs_reset_unknown(uint16_t node)
{
    for (uint16_t other = 0; other < count_nodes(); other++) {
        const struct tc_contact *contact = other == node ? NULL : tc_running_contact(other);
        for (const struct tc_mux_stream *s = NULL; contact && (s = tc_mux_next_stream(&contact->mux, s));)
            if (s->tag == ACCEPTED && tc_contact_has_address(tc_running_contact(node), s->ends.source.ip))
                tc_live_reset_connection(legs.nodes->live, tc_legs_ticket(other, s->id));
    }
}

void tc_legs_detach(uint16_t node)
{
    struct tc_mux *mux = &tc_running_contact(node)->mux;
    for (struct tc_mux_stream *stream = NULL; (stream = tc_mux_next_stream(mux, stream));)
        if (is_dialling(stream) && stream->tag != FOR_PROBE) { /* the live world may close any other stream meanwhile */
            const uint32_t tag = stream->tag;
            tc_mux_drop(stream);
            finish_dial(tag, 0, -1, ECONNREFUSED);
            stream = NULL;
        }
    legs.probes[node].ticket = 0;
    legs.generations[node]++;
}
