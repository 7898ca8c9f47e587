/* Connections with a transport: decrypts received bytes into frames, and encrypts frames before writing them. All
 * frames written in one step are encrypted together at its end, so that small messages share an encrypted frame. */
#include "internal.h"
#include "note.h"
#include "proxy/base/array.h"
#include "proxy/base/names.h"
#include "proxy/base/random.h"
#include "stream.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PREAMBLE_PAUSE_NS UINT64_C(5000000)
#define STAGGER_NS        UINT64_C(200000000)

/* Counts a message that exceeds the frame limit and was forwarded as a whole. It is noted once per connection and
 * direction, since block sync sends one such message after another. */
static void count_long_message(struct tc_engine *e, struct tc_pair *pair, uint32_t side)
{
    const struct tc_lane *lane = &pair->lanes[side];
    const uint64_t len = pair->io.long_passed[side];
    char text[160], from[8], to[8];
    pair->io.long_passed[side] = 0;
    e->stats.bytes += len;
    if (pair->io.long_noted[side])
        return;
    pair->io.long_noted[side] = true;
    snprintf(text, sizeof text, "%s → %s: a message of %" PRIu64 " bytes is too long to decode: forwarded as it came",
             tc_node_name(lane->from, from), tc_node_name(lane->to, to), len);
    char *copy = tc_engine_copy(text, strlen(text) + 1);
    tc_engine_note(e, TC_NOTE_CONNECTION, lane->from, lane->to)->text = copy ? copy : "a message is too long to decode";
    tc_engine_retire(e, copy);
}

/* Passes the transport's note on, unless the run has had it or has had too many. */
static void pass_note(struct tc_engine *e, struct tc_pair *pair)
{
    const char *text = pair->io.note;
    const uint64_t hash = tc_random_mix_text(1, text) | 1;
    pair->io.note = NULL;
    for (size_t i = 0; i < sizeof e->noted / sizeof *e->noted && e->noted[i] != hash; i++) {
        if (e->noted[i] != 0)
            continue;
        char *copy = tc_engine_copy(text, strlen(text) + 1);
        e->noted[i] = hash;
        tc_engine_note(e, TC_NOTE_CONNECTION, pair->from, pair->to)->text = copy ? copy : "";
        tc_engine_retire(e, copy);
        return;
    }
}

/* How long the first bytes for the dialler wait, in place of what a real network does by itself.
 *
 * The listener's preamble makes the dialler send its handshake, and Kaia's listener discards that if it reads it
 * together with the dialler's preamble. And two nodes that dial each other at one instant may each keep another
 * connection, and so lose both. Exact clocks would repeat that for ever. */
static uint64_t choose_pause_ns(const struct tc_engine *e, const struct tc_pair *pair)
{
    const uint64_t link = (uint64_t)pair->from << 16 | pair->to;
    const uint64_t random = tc_random_mix(tc_random_mix(e->config.seed, link), e->now_ns);
    return (pair->io.has_preamble ? PREAMBLE_PAUSE_NS : 0) +
           (pair->io.keeps_first ? 1 + tc_random_below(random, STAGGER_NS) : 0);
}

/* Whether the bytes for the dialler must wait. */
static bool is_paused(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    const uint64_t pause_ns =
        pair->resume_ns == 0 && (pair->io.has_preamble || pair->io.keeps_first) ? choose_pause_ns(e, pair) : 0;
    if (pause_ns > 0 && tc_schedule_put(e->schedule, (conn | 1) + 1, e->now_ns, e->now_ns + pause_ns, true,
                                        tc_bytes_slice(&pair->io.wire[0]), 0, TC_ITEM_RESUME) == 0)
        pair->resume_ns = e->now_ns + pause_ns;
    return e->now_ns < pair->resume_ns;
}

/* Writes the encrypted bytes of both sides. They are valid until the next step. */
static void write_sealed(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    if (pair->io.note)
        pass_note(e, pair);
    for (uint32_t side = 0; side < 2; side++) {
        struct tc_bytes *wire = &pair->io.wire[side];
        if (pair->io.long_passed[side] > 0)
            count_long_message(e, pair, side);
        if (wire->len == 0 || (side == 0 && is_paused(e, conn, pair)))
            continue;
        struct tc_action *write = tc_engine_add_action(e, TC_ACT_WRITE);
        write->conn = (conn & ~1u) | side;
        write->bytes = tc_bytes_slice(wire);
        tc_engine_retire(e, wire->data);
        *wire = (struct tc_bytes){0};
    }
}

/* Passes the plaintext of the connection to the recorder. */
static void show_plaintext(struct tc_engine *e, uint32_t conn, struct tc_slice bytes, bool received)
{
    if (!e->config.show_plain || bytes.len == 0)
        return;
    struct tc_action *plain = tc_engine_add_action(e, TC_ACT_PLAIN);
    plain->conn = conn;
    plain->bytes = bytes;
    plain->received = received;
}

/* Closes the connection after a deliberate handshake fault. The peer may still read everything that was sent. */
static void close_gracefully(struct tc_engine *e, uint32_t conn)
{
    tc_engine_pair_down(e, conn, false, false);
    for (uint32_t side = 0; side < 2; side++)
        tc_engine_add_action(e, TC_ACT_CLOSE)->conn = (conn & ~1u) | side;
}

/* Reports the error and closes the connection as a peer would; the run continues. */
static void break_pair(struct tc_engine *e, uint32_t conn, struct tc_pair *pair, const struct tc_error *err)
{
    const uint32_t side = conn & 1;
    const uint16_t nodes[2] = {pair->from, pair->to};
    char *text = tc_engine_copy(err->text, sizeof err->text);
    struct tc_observation *o = tc_engine_observe(e, TC_OBS_BROKEN, nodes[side], nodes[!side]);
    o->text = text ? text : "an encrypted connection broke";
    o->exit.status = err->code;
    if (pair->io.found_id[0]) {
        char *id = tc_engine_copy(pair->io.found_id, sizeof pair->io.found_id);
        o->exit.found_id = id;
        tc_engine_retire(e, id);
    }
    pair->broken = true;
    tc_engine_retire(e, text);
    if (err->code == TC_ELIMIT) /* a bound of turncoat's, not a fault of the peer */
        tc_engine_overflow(e, nodes[side], nodes[!side], o->text)->not_carried = true;
    write_sealed(e, conn, pair);
    if (err->code == TC_EREFUSED)
        close_gracefully(e, conn);
    else
        tc_engine_pair_down(e, conn, true, true);
}

static int start_handshakes(struct tc_engine *e, uint32_t conn, struct tc_pair *pair, struct tc_error *err)
{
    const struct tc_engine_transport *kind = &e->config.transport;
    struct tc_transport_config config = {.nodes = {pair->from, pair->to},
                                         .number = (uint64_t)pair->generation << 32 | conn >> 1,
                                         .link = e->protocol->link,
                                         .traitors = &e->traitors,
                                         .shared = &e->shared};
    const int status = kind->configure ? kind->configure(kind->self, &config, err) : 0;
    if (status)
        return status;
    tc_engine_handshake_fault(e, &config);
    pair->broken = config.fault != TC_HANDSHAKE_HONEST; /* a failure is then not the peer's fault */
    pair->transport = kind->class->create(&config);
    if (!pair->transport)
        return tc_error_set(err, TC_EMEMORY, "no memory for an encrypted connection");
    return kind->class->start(pair->transport, &pair->io, err);
}

/* Handles what a handshake has found out: which node has dialled, or that the connection cannot be read. False: the
 * pair was closed. */
static bool apply_handshake(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    if (pair->io.has_dialler) {
        pair->io.has_dialler = false;
        if (!tc_engine_name_pair(e, conn, pair->io.dialler))
            return false;
    }
    if (!pair->io.is_unread || pair->lanes[0].raw)
        return true;
    char *text = tc_engine_copy(pair->io.unread_reason, strlen(pair->io.unread_reason) + 1);
    struct tc_observation *o = tc_engine_observe(e, TC_OBS_SPLICED, pair->from, pair->to);
    o->text = text ? text : "the link cannot be read";
    o->exit.status = pair->io.lacks_key ? TC_EKEY : TC_EUNSUPPORTED;
    tc_engine_retire(e, text);
    pair->lanes[0].raw = pair->lanes[1].raw = true;
    e->stats.spliced++;
    return true;
}

bool tc_engine_transport_start(struct tc_engine *e, uint32_t conn)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    struct tc_error err = {0};
    const int status = start_handshakes(e, conn, pair, &err);
    if (status) {
        e->out_of_memory |= status == TC_EMEMORY;
        break_pair(e, conn, pair, &err);
        return false;
    }
    if (!apply_handshake(e, conn, pair))
        return false;
    write_sealed(e, conn, pair);
    if (e->config.transport.class->open(pair->transport)) /* there is no handshake */
        tc_engine_link_up(e, conn);
    return true;
}

static struct tc_transport_io *prepare_io(const struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    pair->io.now_ns = e->now_ns;
    for (uint32_t side = 0; side < 2; side++)
        pair->io.delayed[side] = tc_schedule_lane_bytes(e->schedule, ((conn & ~1u) | side) + 1);
    pair->io.is_passive = !tc_engine_wants(e, TC_CALL_MESSAGE) && !tc_engine_wants(e, TC_CALL_HEAR);
    return &pair->io;
}

/* Returns the buffer's bytes, valid until the next step, and empties it. */
static struct tc_slice take_buffer(struct tc_engine *e, struct tc_bytes *buffer)
{
    const struct tc_slice bytes = tc_bytes_slice(buffer);
    tc_engine_retire(e, buffer->data);
    *buffer = (struct tc_bytes){0};
    return bytes;
}

/* Handles messages that the transport has forwarded already. A verdict could have no effect, so no script is asked. */
static void observe_passed(struct tc_engine *e, uint32_t conn, struct tc_slice rest)
{
    const struct tc_handler *handler = e->handler;
    int64_t len;
    e->handler = NULL;
    while (rest.len > 0 && (len = e->protocol->frame(e->protocol, rest)) > 0) {
        struct tc_slice frame = {rest.data, (size_t)len}, *parts;
        struct tc_lane *lane;
        size_t count;
        if (!e->protocol->split || !e->protocol->split(e->protocol, frame, &e->arena, &parts, &count)) {
            parts = &frame;
            count = 1;
        }
        for (size_t i = 0; i < count && (lane = tc_engine_lane(e, conn)) && !lane->raw; i++)
            tc_engine_message(e, conn, lane, parts[i]);
        rest = (struct tc_slice){rest.data + len, rest.len - (size_t)len};
    }
    e->handler = handler;
}

/* The frames that were completed; `status` is that of the transport's function. */
static struct tc_slice take_frames(struct tc_engine *e, uint32_t conn, struct tc_pair *pair, int status,
                                   const struct tc_error *err)
{
    const struct tc_slice frames = take_buffer(e, &pair->io.frames[conn & 1]);
    const struct tc_slice passed = take_buffer(e, &pair->io.passed[conn & 1]);
    show_plaintext(e, conn, passed, true);
    show_plaintext(e, conn, frames, true);
    if (status) {
        e->out_of_memory |= status == TC_EMEMORY;
        break_pair(e, conn, pair, err);
        return (struct tc_slice){NULL, 0};
    }
    if (!apply_handshake(e, conn, pair))
        return (struct tc_slice){NULL, 0};
    write_sealed(e, conn, pair);
    if (pair->io.needs_flush)
        tc_engine_transport_dirty(e, conn, pair);
    pair->io.needs_flush = false;
    observe_passed(e, conn, passed);
    return frames;
}

struct tc_slice tc_engine_transport_end(struct tc_engine *e, uint32_t conn)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    const struct tc_transport_class *class = e->config.transport.class;
    struct tc_error err = {0};
    if (!class->end)
        return (struct tc_slice){NULL, 0};
    return take_frames(e, conn, pair, class->end(pair->transport, conn & 1, prepare_io(e, conn, pair), &err), &err);
}

struct tc_slice tc_engine_transport_receive(struct tc_engine *e, uint32_t conn, struct tc_slice bytes)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    const struct tc_transport_class *class = e->config.transport.class;
    const bool was_open = class->open(pair->transport);
    struct tc_error err = {0};
    const int status = class->receive(pair->transport, conn & 1, bytes, prepare_io(e, conn, pair), &err);
    const struct tc_slice frames = take_frames(e, conn, pair, status, &err);
    if (status == 0 && !was_open && pair->transport && class->open(pair->transport)) {
        tc_engine_transport_dirty(e, conn, pair); /* send the frames that waited for the handshake */
        tc_engine_link_up(e, conn);
    }
    return frames;
}

struct tc_slice tc_engine_transport_take_released(struct tc_engine *e, uint32_t conn)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    if (!pair || !pair->transport || pair->io.frames[conn & 1].len == 0)
        return (struct tc_slice){NULL, 0};
    const struct tc_slice frames = take_buffer(e, &pair->io.frames[conn & 1]);
    show_plaintext(e, conn, frames, true);
    return frames;
}

void tc_engine_transport_drop(struct tc_engine *e, uint32_t conn, struct tc_slice frame)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    if (!pair || !pair->transport || !e->config.transport.class->drop)
        return;
    if (e->config.transport.class->needs_identities &&
        !e->protocol->stream) /* only layers with streams act on a drop */
        return;
    tc_engine_end_split(e, conn); /* a call whose first message was forwarded is not one that was dropped */
    e->config.transport.class->drop(pair->transport, conn & 1, frame);
    tc_engine_transport_dirty(e, conn, pair);
}

bool tc_engine_find_waiting_caller(const struct tc_engine *e, uint16_t *caller, uint16_t *target)
{
    for (uint32_t i = 0; i < e->pair_count; i++) {
        const struct tc_pair *pair = e->pairs[i];
        if (!pair || !pair->open || pair->is_own || !pair->transport || pair->from >= TC_CLIENT_FIRST ||
            pair->to >= TC_CLIENT_FIRST || tc_nodeset_has(&e->traitors, pair->from) ||
            !e->config.transport.class->awaits_dropped || !e->config.transport.class->awaits_dropped(pair->transport))
            continue;
        *caller = pair->from;
        *target = pair->to;
        return true;
    }
    return false;
}

void tc_engine_transport_drop_waiting(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    const struct tc_lane *lane = &pair->lanes[conn & 1];
    if (tc_schedule_lane_bytes(e->schedule, conn + 1) > 0 || lane->held > 0 || lane->gathered.len > 0)
        return;
    e->config.transport.class->drop_waiting(pair->transport, conn & 1);
    tc_engine_transport_dirty(e, conn, pair);
}

void tc_engine_transport_dirty(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    if (pair->sealing)
        return;
    if (!TC_RESERVE(e->sealing, e->sealing_size, e->sealing_count + 1)) {
        e->out_of_memory = true;
        return;
    }
    pair->sealing = true;
    e->sealing[e->sealing_count++] = conn & ~1u;
}

/* The length of the frame with which the bytes begin; 0 if they begin with no whole frame. */
static size_t measure_frame(const struct tc_engine *e, struct tc_slice bytes)
{
    const int64_t len = bytes.len > 0 ? e->protocol->frame(e->protocol, bytes) : 0;
    return len > 0 && (size_t)len <= bytes.len ? (size_t)len : 0;
}

size_t tc_engine_measure_carried(struct tc_engine *e, uint32_t conn, struct tc_slice bytes)
{
    const struct tc_pair *pair = tc_engine_pair(e, conn);
    if (!pair || !pair->transport || pair->io.carries_bytes)
        return bytes.len;
    size_t carried = 0;
    while (carried < bytes.len) {
        const size_t len = measure_frame(e, (struct tc_slice){bytes.data + carried, bytes.len - carried});
        if (len == 0)
            break;
        carried += len;
    }
    return carried;
}

/* `status` is that of the transport's `send`. The judge does not count such a message as a lie that arrived. */
static void note_refusal(struct tc_engine *e, const struct tc_lane *lane, int status)
{
    struct tc_observation *note = tc_engine_note(e, TC_NOTE_NO_EFFECT, lane->from, lane->to);
    note->not_carried = true;
    tc_engine_count_lost(e, lane->to);
    if (status == TC_EMALFORMED)
        note->text = "this link carries only whole messages, and the attack's bytes are none: they were not sent";
    else if (status == TC_ENOT_FOUND)
        note->text = "a message that is too long to decode can be forwarded once, and not be changed: nothing was sent";
    else if (e->config.transport.class->refusal)
        note->text = e->config.transport.class->refusal;
    else
        note->text = "a connection carries requests from its dialler, and one answer to each: nothing was sent";
}

void tc_engine_transport_send(struct tc_engine *e, uint32_t conn, struct tc_pair *pair, struct tc_slice bytes)
{
    const struct tc_lane *lane = &pair->lanes[~conn & 1];
    while (bytes.len > 0) {
        const struct tc_slice frame = {bytes.data, pair->io.carries_bytes ? bytes.len : measure_frame(e, bytes)};
        if (frame.len == 0) {
            note_refusal(e, lane, TC_EMALFORMED);
            break;
        }
        const int status = e->config.transport.class->send(pair->transport, conn & 1, frame);
        e->out_of_memory |= status == TC_EMEMORY;
        if (status == TC_ELIMIT)
            tc_engine_overflow(e, lane->from, lane->to,
                               "no room to keep a message until a long one before it has ended: dropped");
        if (status == TC_EMALFORMED || status == TC_ENOT_FOUND || status == TC_EUNSUPPORTED)
            note_refusal(e, lane, status);
        show_plaintext(e, conn, frame, false);
        bytes = (struct tc_slice){bytes.data + frame.len, bytes.len - frame.len};
    }
    tc_engine_transport_dirty(e, conn, pair);
}

void tc_engine_transport_flush(struct tc_engine *e, uint32_t conn, struct tc_pair *pair)
{
    if (!pair->transport || !pair->sealing)
        return;
    pair->sealing = false;
    if (e->config.transport.class->flush(pair->transport, prepare_io(e, conn, pair)))
        e->out_of_memory = true;
    write_sealed(e, conn, pair);
}

void tc_engine_transport_flush_all(struct tc_engine *e)
{
    for (size_t i = 0; i < e->sealing_count; i++) {
        struct tc_pair *pair = tc_engine_pair(e, e->sealing[i]);
        if (pair)
            tc_engine_transport_flush(e, e->sealing[i], pair);
        /* An end that the transport has held back may be due now. */
        for (uint32_t side = 0; pair && side < 2; side++)
            if (pair->lanes[side].eof && !pair->lanes[side].closed && !pair->io.holds_end[side])
                tc_engine_update_lane(e, e->sealing[i] | side);
    }
    e->sealing_count = 0;
}

void tc_engine_transport_free(struct tc_engine *e, struct tc_pair *pair)
{
    if (!pair->transport)
        return;
    e->config.transport.class->destroy(pair->transport);
    pair->transport = NULL;
    pair->sealing = false;
    for (size_t side = 0; side < 2; side++) {
        tc_bytes_free(&pair->io.wire[side]);
        tc_bytes_free(&pair->io.frames[side]);
        tc_bytes_free(&pair->io.passed[side]);
    }
}
