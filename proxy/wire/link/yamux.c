/* The frames and windows of yamux (github.com/libp2p/specs: yamux/README.md).
 *
 *    0         1      2       4        8        12
 *   +---------+------+-------+--------+--------+------+
 *   | version | type | flags | stream | length | data |      integers are big-endian
 *   +---------+------+-------+--------+--------+------+
 *
 * An attack removes and adds bytes, so sender and receiver count differently, and each has its own window with
 * turncoat. The sender is credited with the receiver's window, less the bytes that wait in turncoat. Thus a slow
 * reader or a delay slows the sender down, and dropped bytes do not. Streams keep their numbers. */
#include "yamux.h"

#include "proxy/base/array.h"
#include "proxy/base/bytes.h"

#include <assert.h>
#include <stdlib.h>

#define WINDOW_FIRST ((int64_t)256 << 10)
#define CREDIT_MAX   ((int64_t)2 << 20) /* bytes; a delayed stream stays below what the engine keeps of a connection */
#define DATA_MAX     (((size_t)64 << 10) - TC_YAMUX_HEAD) /* bytes in a frame that turncoat writes */

enum frame_type { TYPE_DATA, TYPE_WINDOW, TYPE_PING, TYPE_GO_AWAY };
enum { FLAG_SYN = 1, FLAG_ACK = 2, FLAG_FIN = 4, FLAG_RST = 8 };

static int write_head(struct tc_yamux *y, unsigned side, enum frame_type type, unsigned flags, uint32_t stream,
                      uint32_t length)
{
    uint8_t head[TC_YAMUX_HEAD] = {0, (uint8_t)type, 0, (uint8_t)flags};
    tc_store_be(head + 4, 4, stream);
    tc_store_be(head + 8, 4, length);
    return tc_layer_down_bytes(&y->base, side, (struct tc_slice){head, sizeof head});
}

/* ---- the table of streams ---- */

/* The index of the first stream with this id or a higher one. */
static size_t locate_stream(const struct tc_yamux *y, uint32_t id)
{
    size_t low = 0, high = y->stream_count;
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (y->streams[middle]->id < id)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct tc_yamux_stream *tc_yamux_find_stream(const struct tc_yamux *y, uint32_t id)
{
    const size_t at = locate_stream(y, id);
    return at < y->stream_count && y->streams[at]->id == id ? y->streams[at] : NULL;
}

static int add_stream(struct tc_yamux *y, unsigned opener, uint32_t id)
{
    if (id == 0 || tc_yamux_find_stream(y, id))
        return tc_error_set(y->base.err, TC_EMALFORMED, "the node opens stream %u of yamux, which is in use", id);
    if (y->stream_count == TC_YAMUX_STREAMS_MAX)
        return tc_error_set(y->base.err, TC_ELIMIT, "more than %d streams of yamux are open", TC_YAMUX_STREAMS_MAX);
    if (!TC_RESERVE(y->streams, y->stream_size, y->stream_count + 1))
        return TC_EMEMORY;
    struct tc_yamux_stream *s = malloc(sizeof *s);
    if (!s)
        return TC_EMEMORY;
    const struct tc_yamux_half half = {.credit = WINDOW_FIRST, .window = WINDOW_FIRST};
    *s = (struct tc_yamux_stream){.id = id, .opener = opener, .halves = {half, half}};
    const size_t at = locate_stream(y, id);
    memmove(y->streams + at + 1, y->streams + at, (y->stream_count - at) * sizeof(struct tc_yamux_stream *));
    y->streams[at] = s;
    y->stream_count++;
    return 0;
}

static void remove_stream(struct tc_yamux *y, struct tc_yamux_stream *s)
{
    const size_t at = locate_stream(y, s->id);
    assert(y->streams[at] == s && !s->is_marked);
    y->stream_count--;
    memmove(y->streams + at, y->streams + at + 1, (y->stream_count - at) * sizeof(struct tc_yamux_stream *));
    tc_yamux_free_stream(y, s);
}

void tc_yamux_mark_stream(struct tc_yamux *y, struct tc_yamux_stream *s)
{
    if (s->is_marked)
        return;
    s->is_marked = true;
    s->next_marked = NULL;
    if (y->first_marked)
        y->last_marked->next_marked = s;
    else
        y->first_marked = s;
    y->last_marked = s;
}

/* ---- receiving ---- */

static int begin_frame(struct tc_yamux *y, unsigned side)
{
    struct tc_yamux_side *in = &y->sides[side];
    const struct tc_slice head = {in->head, sizeof in->head};
    struct tc_cursor c = tc_cursor_over(head);
    const unsigned version = tc_cursor_u8(&c), type = tc_cursor_u8(&c);
    in->flags = tc_cursor_u16(&c);
    in->stream = tc_cursor_u32(&c);
    in->length = tc_cursor_u32(&c);
    in->left = type == TYPE_DATA ? in->length : 0;
    if (version != 0 || type > TYPE_GO_AWAY)
        return tc_error_set(y->base.err, TC_EMALFORMED, "expected a frame of yamux, found version %u and type %u",
                            version, type);
    if (type == TYPE_PING)
        return tc_layer_down_bytes(&y->base, !side, head);
    if (type == TYPE_GO_AWAY) {
        in->is_leaving = true;
        in->leaving_code = in->length;
        return 0;
    }
    const int status = in->flags & FLAG_SYN ? add_stream(y, side, in->stream) : 0;
    const unsigned opening = in->flags & (FLAG_SYN | FLAG_ACK);
    if (status || !opening || !tc_yamux_find_stream(y, in->stream))
        return status;
    return write_head(y, !side, TYPE_WINDOW, opening, in->stream, 0);
}

static void end_frame(struct tc_yamux_stream *s, unsigned side, const struct tc_yamux_side *in)
{
    struct tc_yamux_half *own = &s->halves[side], *other = &s->halves[!side];
    const uint32_t number = in->head[1] == TYPE_WINDOW ? in->length : 0;
    own->has_ended |= (in->flags & FLAG_FIN) != 0;
    if (in->flags & FLAG_RST) {
        own->has_reset = true;
        own->reset_code = number;
    } else if (other->window <= UINT32_MAX) {
        other->window += number;
    }
}

/* Handles as much of the present frame as `rest` has. Frames of closed streams are discarded, as a node does. */
static int continue_frame(struct tc_yamux *y, unsigned side, struct tc_slice *rest)
{
    struct tc_yamux_side *in = &y->sides[side];
    struct tc_yamux_stream *s = in->head[1] <= TYPE_WINDOW ? tc_yamux_find_stream(y, in->stream) : NULL;
    const struct tc_slice data = tc_slice_take(rest, in->left);
    in->left -= (uint32_t)data.len;
    if (in->left == 0)
        in->head_len = 0;
    if (!s || s->halves[side].has_reset)
        return 0;
    tc_yamux_mark_stream(y, s);
    s->halves[side].credit -= (int64_t)data.len;
    const int status = data.len > 0 && !s->halves[side].has_ended ? tc_yamux_receive_data(y, s, side, data) : 0;
    if (in->left == 0)
        end_frame(s, side, in);
    return status;
}

static int receive_bytes(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct tc_yamux *y = (struct tc_yamux *)l;
    struct tc_yamux_side *in = &y->sides[side];
    struct tc_slice rest = piece->payload;
    int status = 0;
    while (status == 0 && rest.len > 0) {
        if (in->head_len < TC_YAMUX_HEAD) {
            const struct tc_slice more = tc_slice_take(&rest, TC_YAMUX_HEAD - in->head_len);
            memcpy(in->head + in->head_len, more.data, more.len);
            in->head_len += more.len;
            if (in->head_len < TC_YAMUX_HEAD)
                break;
            status = begin_frame(y, side);
        }
        if (status == 0)
            status = continue_frame(y, side, &rest);
    }
    return status;
}

/* ---- sending ---- */

int tc_yamux_check_room(const struct tc_yamux *y, size_t len)
{
    for (unsigned side = 0; side < 2; side++)
        len += y->sides[side].queued + y->sides[side].records.len;
    if (y->buffered + len <= TC_YAMUX_BUFFER_MAX)
        return 0;
    return tc_error_set(y->base.err, TC_ELIMIT, "more than %zu MiB wait in the streams of yamux",
                        TC_YAMUX_BUFFER_MAX >> 20);
}

int tc_yamux_queue_bytes(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, struct tc_slice bytes)
{
    int status = tc_yamux_check_room(y, bytes.len);
    if (status == 0)
        status = tc_bytes_append(&s->halves[from].queue, bytes);
    if (status == 0)
        y->sides[from].queued += bytes.len;
    tc_yamux_mark_stream(y, s);
    return status;
}

bool tc_yamux_begin_data(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, size_t len)
{
    struct tc_yamux_half *h = &s->halves[from];
    if (h->queue.len > 0 || len > DATA_MAX || (int64_t)len > h->window ||
        write_head(y, !from, TYPE_DATA, 0, s->id, (uint32_t)len))
        return false;
    h->window -= (int64_t)len;
    return true;
}

static int write_data(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from)
{
    struct tc_yamux_half *h = &s->halves[from];
    while (h->sent < h->queue.len && h->window > 0) {
        struct tc_slice rest = {h->queue.data + h->sent, h->queue.len - h->sent};
        const struct tc_slice data = tc_slice_take(&rest, (size_t)h->window < DATA_MAX ? (size_t)h->window : DATA_MAX);
        if (write_head(y, !from, TYPE_DATA, 0, s->id, (uint32_t)data.len) || tc_layer_down_bytes(&y->base, !from, data))
            return TC_EMEMORY;
        h->sent += data.len;
        h->window -= (int64_t)data.len;
        y->sides[from].queued -= data.len;
    }
    if (h->sent > h->queue.len / 2) { /* Moving the rest after each frame would take quadratic time. */
        tc_bytes_drop(&h->queue, h->sent);
        tc_bytes_shrink(&h->queue, CREDIT_MAX);
        h->sent = 0;
    }
    return 0;
}

/* Like a node, turncoat grants credit only once half of it is used. Messages on hold do not count, since later ones
 * must be able to overtake them. */
static int credit_sender(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from)
{
    struct tc_yamux_half *h = &s->halves[from];
    const uint64_t waiting = h->queue.len - h->sent + (s->content == TC_YAMUX_BYTES ? h->held : 0);
    const bool has_messages = s->content != TC_YAMUX_BYTES && h->held > 0;
    const int64_t room = CREDIT_MAX - (has_messages ? (int64_t)tc_layer_io(&y->base)->delayed[from] : 0);
    const int64_t grant = (h->window < room ? h->window : room) - (int64_t)waiting - h->credit;
    y->is_throttled |= room < h->window && room < CREDIT_MAX;
    if (grant <= 0 || grant < h->credit || h->has_ended || h->has_reset || y->sides[from].has_closed)
        return 0;
    h->credit += grant;
    return write_head(y, from, TYPE_WINDOW, 0, s->id, (uint32_t)grant);
}

static int flush_half(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from)
{
    struct tc_yamux_half *h = &s->halves[from];
    const bool is_ending = h->has_ended && !h->is_end_forwarded && h->held == 0;
    if (is_ending && h->partial.len > 0) { /* The receiver sees the same truncated record as without turncoat. */
        y->buffered -= h->partial.len;
        const int status = tc_yamux_queue_bytes(y, s, from, tc_bytes_slice(&h->partial));
        h->partial.len = 0;
        if (status)
            return status;
    }
    if (write_data(y, s, from) || credit_sender(y, s, from))
        return TC_EMEMORY;
    if (!is_ending || h->queue.len > 0)
        return 0;
    h->is_end_forwarded = true;
    return write_head(y, !from, TYPE_WINDOW, FLAG_FIN, s->id, 0);
}

/* A reset waits for delayed data, but not for a window. */
static int flush_stream(struct tc_yamux *y, struct tc_yamux_stream *s)
{
    bool is_reset = false;
    int status = 0;
    for (unsigned from = 0; status == 0 && from < 2; from++) {
        const struct tc_yamux_half *h = &s->halves[from];
        status = flush_half(y, s, from);
        if (status == 0 && (s->is_broken || (h->has_reset && h->held == 0))) {
            status = write_head(y, !from, TYPE_WINDOW, FLAG_RST, s->id, h->reset_code);
            is_reset = true;
        }
    }
    s->is_marked = false;
    if (is_reset || (s->halves[0].is_end_forwarded && s->halves[1].is_end_forwarded))
        remove_stream(y, s);
    return status;
}

static int flush_streams(struct tc_layer *l)
{
    struct tc_yamux *y = (struct tc_yamux *)l;
    struct tc_transport_io *io = tc_layer_io(l);
    int status = 0;
    for (size_t i = 0; y->is_throttled && i < y->stream_count; i++)
        tc_yamux_mark_stream(y, y->streams[i]);
    y->is_throttled = false;
    while (status == 0 && y->first_marked) {
        struct tc_yamux_stream *s = y->first_marked;
        y->first_marked = s->next_marked;
        status = flush_stream(y, s);
    }
    for (unsigned side = 0; status == 0 && side < 2; side++) {
        struct tc_yamux_side *in = &y->sides[side];
        /* Pieces of the present input must not count as lost before the engine has seen them. */
        const bool is_input = tc_layer_input(l) == (int)side;
        io->long_waits[side] = in->held > 0 && !is_input;
        io->needs_flush |= in->held > 0 && is_input;
        io->holds_end[side] = in->queued > 0 && !y->sides[!side].has_closed;
        if (in->is_leaving && in->held == 0 && in->queued == 0) {
            in->is_leaving = false;
            status = write_head(y, !side, TYPE_GO_AWAY, 0, 0, in->leaving_code);
        }
    }
    return status;
}

static int note_end(struct tc_layer *l, unsigned side)
{
    ((struct tc_yamux *)l)->sides[side].has_closed = true;
    return 0;
}

static void free_streams(struct tc_layer *l)
{
    struct tc_yamux *y = (struct tc_yamux *)l;
    for (size_t i = 0; i < y->stream_count; i++)
        tc_yamux_free_stream(y, y->streams[i]);
    free(y->streams);
    for (unsigned side = 0; side < 2; side++) {
        assert(y->sides[side].held == 0 && y->sides[side].queued == 0);
        tc_bytes_free(&y->sides[side].records);
    }
    assert(y->buffered == 0);
}

const struct tc_layer_class tc_yamux_layer = {
    .name = "yamux",
    .role = TC_LAYER_MULTIPLEXER,
    .protocol = "/yamux/1.0.0",
    .below = "tcp, multistream, noise, secret-connection",
    .size = sizeof(struct tc_yamux),
    .has_names = true,
    .receive = receive_bytes,
    .send = tc_yamux_send_piece,
    .flush = flush_streams,
    .drop = tc_yamux_drop_piece,
    .drop_waiting = tc_yamux_drop_waiting,
    .end = note_end,
    .can_send = tc_yamux_can_send,
    .destroy = free_streams,
};
