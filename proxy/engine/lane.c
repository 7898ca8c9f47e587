/* Splits the byte stream into frames. Whole frames are handled in place, in the event's bytes; the lane buffers only
 * incomplete ones.
 *
 * The bytes in lane->in precede those of the event. A frame that spans both is completed in lane->in and copied out, so
 * that the rest of the event is again handled in place. */
#include "internal.h"
#include "proxy/base/array.h"
#include "stream.h"

#include <stdlib.h>
#include <string.h>

#define COMPLETE_STEP   64          /* bytes of the event that are tried first for the rest of a frame */
#define ARENA_FRAME_MAX (64u << 10) /* larger frames are not copied out: they take over the lane's buffer */
#define IN_SIZE_KEPT    (64u << 10) /* a larger buffer is freed once it is empty */

static int append_input(struct tc_engine *e, struct tc_lane *lane, struct tc_slice bytes)
{
    if (!TC_RESERVE(lane->in, lane->in_size, lane->in_len + bytes.len)) {
        e->out_of_memory = true;
        return TC_EMEMORY;
    }
    if (bytes.len > 0)
        memcpy(lane->in + lane->in_len, bytes.data, bytes.len);
    lane->in_len += bytes.len;
    return 0;
}

/* Returns the lane's buffered bytes, valid until the next step, and empties the buffer. */
static struct tc_slice take_input(struct tc_engine *e, struct tc_lane *lane)
{
    struct tc_slice bytes = {lane->in, lane->in_len};
    tc_engine_retire(e, lane->in);
    lane->in = NULL;
    lane->in_len = 0;
    lane->in_size = 0;
    return bytes;
}

/* The length of the preamble, which is measured like a frame. If there is none, that of the first frame. */
static int64_t measure_preamble(struct tc_engine *e, uint32_t conn, struct tc_lane *lane, struct tc_slice in)
{
    const int64_t len = e->protocol->preamble(e->protocol, (conn & 1) == 0, in);
    lane->past_preamble = len == 0;
    return len == 0 ? e->protocol->frame(e->protocol, in) : len == TC_PREAMBLE_PARTIAL ? TC_FRAME_PARTIAL : len;
}

static bool awaits_preamble(const struct tc_engine *e, const struct tc_lane *lane)
{
    return e->protocol->preamble && !lane->past_preamble;
}

static int64_t measure_frame(struct tc_engine *e, uint32_t conn, struct tc_lane *lane, struct tc_slice in)
{
    const size_t most = tc_protocol_frame_max(e->protocol);
    int64_t len = awaits_preamble(e, lane) ? measure_preamble(e, conn, lane, in) : e->protocol->frame(e->protocol, in);
    if (len > (int64_t)in.len || len > (int64_t)most || (len == TC_FRAME_PARTIAL && in.len >= most))
        return TC_FRAME_MALFORMED;
    return len < 0 ? TC_FRAME_MALFORMED : len;
}

/* True if the connection does not come from the node that its address stands for. If the protocol has a hello, a
 * connection that begins with other bytes was opened by an unrelated program and does not count as the link's. In a
 * capture the beginning may be missing. */
static bool is_unrelated(const struct tc_engine *e, uint32_t conn, const struct tc_lane *lane)
{
    return e->protocol->hello && !e->config.links_certain && !e->config.transport.class && (conn & 1) == 0 &&
           !lane->first_seen && lane->shows == 0 && lane->from != TC_NODE_NONE;
}

static void stop_framing(struct tc_engine *e, uint32_t conn, struct tc_lane *lane)
{
    e->stats.spliced++;
    if (is_unrelated(e, conn, lane)) {
        tc_engine_unlink_pair(e, conn);
        tc_engine_observe(e, TC_OBS_SPLICED, TC_NODE_NONE, lane->to)->text =
            "a stranger's connection, which begins with no hello: passed raw";
        return;
    }
    lane->raw = true;
    tc_engine_observe(e, TC_OBS_SPLICED, lane->from, lane->to)->text = "bytes cannot be framed: passed raw from here";
}

/* A capture may show the same bytes twice. */
static void count_unframed(struct tc_engine *e, const struct tc_lane *lane, size_t len)
{
    if (lane->from >= TC_REPLICAS_MAX || lane->to >= TC_REPLICAS_MAX || lane->shows == TC_SHOWS_DELIVERED)
        return;
    if (!e->unframed)
        e->unframed = calloc((size_t)TC_REPLICAS_MAX * TC_REPLICAS_MAX, sizeof *e->unframed);
    e->out_of_memory |= !e->unframed;
    if (e->unframed)
        e->unframed[lane->from * TC_REPLICAS_MAX + lane->to] += len;
}

uint64_t tc_engine_unframed_bytes(const struct tc_engine *e, uint16_t from, uint16_t to)
{
    return e->unframed && from < TC_REPLICAS_MAX && to < TC_REPLICAS_MAX ? e->unframed[from * TC_REPLICAS_MAX + to] : 0;
}

static void forward_raw(struct tc_engine *e, uint32_t conn, struct tc_slice bytes)
{
    struct tc_lane *lane = tc_engine_lane(e, conn);
    if (bytes.len == 0)
        return;
    if (lane && e->config.observe && tc_engine_pair(e, conn)->carriage != TC_CARRY_SERVICE)
        count_unframed(e, lane, bytes.len);
    const bool is_whole = lane && lane->raw ? tc_engine_chunk(e, conn, lane, bytes)
                                            : tc_engine_forward_bytes(e, conn, bytes, TC_ITEM_RAW, 0);
    if (!is_whole)
        tc_engine_pair_down(e, conn, true, true); /* a stream with missing bytes must not continue */
}

/* Moves bytes from `rest` until the frame in lane->in is complete. True: `frame` is that frame. False: it is still
 * incomplete (`rest` is then empty), or the lane is now unframed and everything before `rest` was forwarded. */
static bool complete_frame(struct tc_engine *e, uint32_t conn, struct tc_slice *rest, struct tc_slice *frame)
{
    struct tc_lane *lane = tc_engine_lane(e, conn);
    size_t begun = lane->in_len, taken = 0;
    while (taken < rest->len) {
        /* The frame's length is unknown until it is complete, so try pieces that grow with it. At most about twice its
         * bytes are copied; the surplus is handled in place. */
        size_t step = lane->in_len > COMPLETE_STEP ? lane->in_len : COMPLETE_STEP;
        size_t take = rest->len - taken < step ? rest->len - taken : step;
        if (append_input(e, lane, (struct tc_slice){rest->data + taken, take}))
            return false;
        taken += take;
        int64_t len = measure_frame(e, conn, lane, (struct tc_slice){lane->in, lane->in_len});
        if (len == TC_FRAME_PARTIAL)
            continue;
        /* The frame would end within bytes that were reported as incomplete before: malformed. */
        if (len > 0 && (size_t)len <= begun)
            len = TC_FRAME_MALFORMED;
        size_t used = taken;
        if (len > 0) {
            lane->in_len = (size_t)len;
            used = (size_t)len - begun;
        }
        *rest = (struct tc_slice){rest->data + used, rest->len - used};
        uint8_t *copy = lane->in_len <= ARENA_FRAME_MAX ? tc_arena_alloc(&e->arena, lane->in_len) : NULL;
        if (copy) {
            memcpy(copy, lane->in, lane->in_len);
            *frame = (struct tc_slice){copy, lane->in_len};
            lane->in_len = 0;
        } else {
            *frame = take_input(e, lane);
        }
        if (len > 0)
            return true;
        stop_framing(e, conn, lane);
        forward_raw(e, conn, *frame);
        return false;
    }
    rest->len = 0;
    return false;
}

/* Handles a whole frame; one with several messages as if each had come alone. Unless that changes something, it is
 * forwarded as it came. */
static void handle_frame(struct tc_engine *e, uint32_t conn, struct tc_lane *lane, struct tc_slice frame)
{
    struct tc_slice *frames;
    size_t count;
    if (awaits_preamble(e, lane)) {
        lane->past_preamble = true;
        if (!tc_engine_forward_bytes(e, conn, frame, TC_ITEM_RAW, 0))
            tc_engine_pair_down(e, conn, true, true);
        return;
    }
    if (!e->protocol->split || !e->protocol->split(e->protocol, frame, &e->arena, &frames, &count)) {
        tc_engine_message(e, conn, lane, frame);
        return;
    }
    e->split = (struct tc_split){.conn = TC_CONN_PEER(conn), .whole = frame, .frames = frames, .count = count};
    for (size_t i = 0; i < count && (lane = tc_engine_lane(e, conn)) && !lane->raw; i++)
        tc_engine_message(e, conn, lane, frames[i]);
    tc_engine_end_split(e, conn);
}

/* Handles all whole frames of `rest` in place and buffers the remainder. A script may close the pair at any frame. */
static void handle_frames(struct tc_engine *e, uint32_t conn, struct tc_slice rest)
{
    struct tc_lane *lane = tc_engine_lane(e, conn);
    struct tc_slice frame;
    if (!lane) /* the transport closed it after a protocol violation */
        return;
    if (!lane->raw && lane->in_len > 0 && rest.len > 0 && complete_frame(e, conn, &rest, &frame))
        handle_frame(e, conn, lane, frame);
    while ((lane = tc_engine_lane(e, conn)) && rest.len > 0) {
        lane->past_preamble |= lane->lost;
        if (lane->lost && !tc_engine_resynchronise(e, lane, rest))
            return;
        if (lane->raw) {
            forward_raw(e, conn, rest);
            return;
        }
        int64_t len = measure_frame(e, conn, lane, rest);
        if (len == TC_FRAME_PARTIAL) {
            lane->partial_ns = e->now_ns;
            append_input(e, lane, rest);
            return;
        }
        if (len == TC_FRAME_MALFORMED) {
            stop_framing(e, conn, lane);
            continue;
        }
        frame = (struct tc_slice){rest.data, (size_t)len};
        rest = (struct tc_slice){rest.data + len, rest.len - (size_t)len};
        handle_frame(e, conn, lane, frame);
    }
    if (lane && lane->in_len == 0 && lane->in_size > IN_SIZE_KEPT)
        take_input(e, lane);
}

/* Returns the frames that these bytes complete. Frames of the other side that they release are handled first. */
static struct tc_slice open_bytes(struct tc_engine *e, uint32_t conn, struct tc_slice bytes)
{
    if (!tc_engine_pair(e, conn)->transport)
        return bytes;
    const struct tc_slice frames = tc_engine_transport_receive(e, conn, bytes);
    const struct tc_slice released = tc_engine_transport_take_released(e, TC_CONN_PEER(conn));
    if (released.len > 0)
        handle_frames(e, TC_CONN_PEER(conn), released);
    return frames;
}

void tc_engine_bytes(struct tc_engine *e, uint32_t conn, struct tc_slice bytes)
{
    struct tc_pair *pair = tc_engine_pair(e, conn);
    if (!pair || bytes.len == 0)
        return;
    struct tc_lane *lane = &pair->lanes[conn & 1];
    if (lane->eof || lane->closed)
        return;
    if (pair->dialled) {
        handle_frames(e, conn, open_bytes(e, conn, bytes));
    } else if (lane->in_len + bytes.len > e->config.lane_budget_bytes + TC_FRAME_MAX) {
        /* The world ignored TC_ACT_STOP_READ. */
        tc_engine_overflow(e, lane->from, lane->to, "bytes before the connection was dialled");
        tc_engine_pair_down(e, conn, true, true);
        return;
    } else {
        append_input(e, lane, bytes);
    }
    tc_engine_update_lane(e, conn);
}

void tc_engine_lane_drain(struct tc_engine *e, uint32_t conn)
{
    struct tc_lane *lane = tc_engine_lane(e, conn);
    if (!lane || lane->in_len == 0)
        return;
    const struct tc_slice waiting = open_bytes(e, conn, take_input(e, lane));
    e->event_bytes = waiting;
    handle_frames(e, conn, waiting);
    lane = tc_engine_lane(e, conn);
    if (lane && lane->eof)
        tc_engine_lane_flush(e, conn);
}

void tc_engine_lane_flush(struct tc_engine *e, uint32_t conn)
{
    const struct tc_pair *pair = tc_engine_pair(e, conn);
    if (pair && pair->transport)
        handle_frames(e, conn, tc_engine_transport_end(e, conn));
    struct tc_lane *lane = tc_engine_lane(e, conn);
    if (!lane || lane->in_len == 0)
        return;
    if (e->protocol->is_whole_connection && !lane->raw && lane->in_len <= tc_protocol_frame_max(e->protocol))
        tc_engine_message(e, conn, lane, take_input(e, lane));
    else
        forward_raw(e, conn, take_input(e, lane));
}

bool tc_engine_oldest_partial(const struct tc_engine *e, struct tc_partial_frame *out)
{
    out->since_ns = TC_NEVER_NS;
    for (uint32_t conn = 0; conn < 2 * e->pair_count; conn++) {
        const struct tc_pair *pair = e->pairs[conn / 2];
        const struct tc_lane *lane = pair && pair->open && pair->dialled ? &pair->lanes[conn & 1] : NULL;
        if (lane && lane->in_len > 0 && !lane->stopped && lane->from < TC_REPLICAS_MAX && lane->to < TC_REPLICAS_MAX &&
            lane->partial_ns < out->since_ns)
            *out = (struct tc_partial_frame){lane->from, lane->to, lane->partial_ns, {lane->in, lane->in_len}};
    }
    return out->since_ns != TC_NEVER_NS;
}
