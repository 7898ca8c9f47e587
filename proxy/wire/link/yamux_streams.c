/* What the streams of yamux carry. Each begins with multistream-select, which passes apart from attacks and gives the
 * stream its name. The opener need not wait for the answer: whatever follows a proposal is data, unless the proposal
 * was declined first.
 *
 * The messages of most protocols are unknown, so an attack gets pieces of bytes. The receiver must still get a prefix
 * of what a correct node has sent. Therefore pieces are delivered once and in order, and a gap resets the stream.
 * The streams that the link names are cut into messages instead, with which an attack can do anything. */
#include "yamux.h"

#include "proxy/base/bytes.h"
#include "proxy/base/random.h"
#include "proxy/protocol/protocol.h"

#include <assert.h>
#include <stdlib.h>

#define EARLY_MAX    4096              /* pieces that may wait between a gap and a further piece */
#define PARTIAL_KEPT ((size_t)2 << 20) /* bytes of an empty buffer that stay allocated */

/* The envelope of a piece of bytes. That of a message has its number in the stream as the offset. */
struct place {
    uint64_t offset, len;
    uint64_t digest; /* of the bytes */
    uint64_t check;  /* of the fields above, the connection, the stream and the side */
};

struct tc_yamux_early {
    struct tc_yamux_early *next;
    struct place place;
    bool is_lost;
    size_t len;
    uint8_t data[];
};

static void change_held(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, int64_t change)
{
    assert(change >= 0 || s->halves[from].held >= (uint64_t)-change);
    s->halves[from].held += (uint64_t)change;
    y->sides[from].held += (uint64_t)change;
    tc_yamux_mark_stream(y, s);
}

/* ---- the negotiation ---- */

static bool has_word(struct tc_slice name, const char *word)
{
    for (; name.len > 0; tc_slice_take(&name, 1))
        if (tc_libp2p_has_prefix(name, tc_libp2p_wrap_text(word)))
            return true;
    return false;
}

/* As tc_libp2p_read_record, for a stream of tc_link.streams. */
static int64_t read_message(const struct tc_link *link, struct tc_slice in, struct tc_slice *body)
{
    uint64_t len = 0;
    if (link->length_bytes == 0)
        return tc_libp2p_read_record(in, TC_PIECE_PAYLOAD_MAX, body);
    if (in.len < link->length_bytes)
        return TC_FRAME_PARTIAL;
    for (uint8_t i = 0; i < link->length_bytes; i++)
        len = len << 8 | in.data[i];
    if (len > TC_PIECE_PAYLOAD_MAX)
        return TC_FRAME_MALFORMED;
    *body = (struct tc_slice){in.data + link->length_bytes, len};
    return in.len < link->length_bytes + len ? TC_FRAME_PARTIAL : (int64_t)(link->length_bytes + len);
}

/* The index of the name in tc_link.streams; -1: none. */
static int find_protocol(const struct tc_link *link, struct tc_slice name)
{
    for (size_t i = 0; i < link->stream_count; i++)
        if (tc_slices_equal(name, tc_libp2p_wrap_text(link->streams[i])))
            return (int)i;
    return -1;
}

static enum tc_yamux_content classify_protocol(const struct tc_layer *l, struct tc_slice name)
{
    if (has_word(name, "/ipfs/ping/") || has_word(name, "/ipfs/id/") || has_word(name, "/p2p/id/"))
        return TC_YAMUX_APART;
    const bool is_pubsub = has_word(name, "meshsub") || has_word(name, "floodsub") || has_word(name, "gossipsub") ||
                           (l->link->pubsub[0] && tc_libp2p_has_prefix(name, tc_libp2p_wrap_text(l->link->pubsub)));
    if (is_pubsub && l->upper && l->upper->class == &tc_gossipsub_layer)
        return TC_YAMUX_RECORDS;
    return find_protocol(l->link, name) >= 0 ? TC_YAMUX_MESSAGES : TC_YAMUX_BYTES;
}

static int follow_line(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, struct tc_slice line)
{
    if (from != s->opener && tc_slices_equal(line, TC_LIBP2P_TEXT("na"))) {
        struct tc_yamux_half *opener = &s->halves[s->opener];
        if (opener->stage == TC_YAMUX_DATA && !opener->has_data)
            opener->stage = TC_YAMUX_LINES;
        return 0;
    }
    s->halves[from].stage = TC_YAMUX_DATA;
    if (from != s->opener || s->halves[!from].has_data)
        return 0;
    uint8_t *name = realloc(s->name.data, line.len);
    if (!name)
        return TC_EMEMORY;
    memcpy(name, line.data, line.len);
    s->name.data = name;
    s->name.len = s->name.size = line.len;
    s->content = classify_protocol(&y->base, line);
    return 0;
}

/* Forwards the whole lines at the start of `rest`. Other bytes end the negotiation. */
static int forward_lines(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, struct tc_slice *rest)
{
    struct tc_yamux_half *h = &s->halves[from];
    int status = 0;
    while (status == 0 && h->stage != TC_YAMUX_DATA) {
        struct tc_slice line = {0};
        const bool is_header = h->stage == TC_YAMUX_HEADER;
        const int64_t size = is_header ? tc_libp2p_read_header(*rest) : tc_libp2p_read_line(*rest, &line);
        if (size == TC_FRAME_MALFORMED)
            h->stage = TC_YAMUX_DATA;
        if (size <= 0)
            break;
        h->stage = TC_YAMUX_LINES;
        status = tc_yamux_queue_bytes(y, s, from, tc_slice_take(rest, (size_t)size));
        if (status == 0 && !is_header)
            status = follow_line(y, s, from, line);
    }
    return status;
}

/* ---- records ---- */

/* The stream, if it can take another record of the side `from`. */
static struct tc_yamux_stream *find_record_stream(const struct tc_yamux *y, unsigned from, uint32_t id)
{
    struct tc_yamux_stream *s = tc_yamux_find_stream(y, id);
    if (!s || s->content != TC_YAMUX_RECORDS || s->halves[!from].has_reset)
        return NULL;
    const struct tc_yamux_half *h = &s->halves[from];
    return h->has_data && (h->held > 0 || (!h->has_ended && !h->has_reset)) ? s : NULL;
}

static int hand_up_records(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, struct tc_slice *rest)
{
    struct tc_piece piece = {.stream = s->id, .flags = TC_PIECE_MESSAGE};
    int64_t size;
    while ((size = tc_libp2p_read_record(*rest, TC_PIECE_PAYLOAD_MAX, &piece.payload)) > 0) {
        tc_slice_take(rest, (size_t)size);
        if (from == s->opener)
            y->sides[from].record_stream = s->id;
        const int status = tc_layer_up(&y->base, from, &piece);
        if (status)
            return status;
    }
    if (size == TC_FRAME_PARTIAL)
        return 0;
    return tc_error_set(y->base.err, TC_ELIMIT, "an RPC of gossipsub is longer than %zu MiB",
                        TC_PIECE_PAYLOAD_MAX >> 20);
}

/* The stream for records that have none. It must be accepted, and gossipsub 1.3 needs its own first RPC to lead. */
static struct tc_yamux_stream *find_present_stream(const struct tc_yamux *y, unsigned from)
{
    struct tc_yamux_stream *s = find_record_stream(y, from, y->sides[from].record_stream);
    return s && s->halves[!from].stage == TC_YAMUX_DATA && !s->halves[from].has_ended && !s->halves[from].has_reset
               ? s
               : NULL;
}

static int release_records(struct tc_yamux *y, unsigned from)
{
    struct tc_bytes records = y->sides[from].records;
    struct tc_yamux_stream *s = records.len > 0 ? find_present_stream(y, from) : NULL;
    if (!s)
        return 0;
    y->sides[from].records = (struct tc_bytes){0};
    const int status = tc_yamux_queue_bytes(y, s, from, tc_bytes_slice(&records));
    tc_bytes_free(&records);
    return status;
}

bool tc_yamux_can_send(const struct tc_layer *l, unsigned side)
{
    const struct tc_yamux *y = (const struct tc_yamux *)l;
    return y->sides[!side].has_messages || find_present_stream(y, !side);
}

void tc_yamux_count_message(struct tc_layer *l, unsigned from, uint32_t stream, int change)
{
    struct tc_yamux *y = (struct tc_yamux *)l;
    struct tc_yamux_stream *s = tc_yamux_find_stream(y, stream);
    if (s && s->content == TC_YAMUX_RECORDS && (change > 0 || s->halves[from].held > 0))
        change_held(y, s, from, change);
}

/* `s` NULL: the record waits for the next stream of gossipsub. */
static int write_record(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, const struct tc_slice *parts,
                        size_t count)
{
    size_t len = 0;
    for (size_t i = 0; i < count; i++)
        len += parts[i].len;
    uint8_t head[TC_LIBP2P_HEAD_MAX];
    struct tc_slice length = tc_libp2p_write_head(0, len, head);
    tc_slice_take(&length, 1); /* A record is a field without its tag. */
    const uint8_t fixed = s && s->content == TC_YAMUX_MESSAGES ? y->base.link->length_bytes : 0;
    if (fixed > 0 && fixed < sizeof len && len >> 8 * fixed > 0)
        return TC_EUNSUPPORTED;
    for (uint8_t i = 0; i < fixed; i++)
        head[i] = (uint8_t)((uint64_t)len >> 8 * (fixed - 1 - i));
    if (fixed > 0)
        length = (struct tc_slice){head, fixed};
    int status = tc_yamux_check_room(y, length.len + len);
    const bool is_direct = status == 0 && s && tc_yamux_begin_data(y, s, from, length.len + len);
    for (size_t i = 0; status == 0 && i <= count; i++) {
        const struct tc_slice part = i == 0 ? length : parts[i - 1];
        if (is_direct)
            status = tc_layer_down_bytes(&y->base, !from, part);
        else
            status = s ? tc_yamux_queue_bytes(y, s, from, part) : tc_bytes_append(&y->sides[from].records, part);
    }
    return status;
}

int tc_yamux_send_record(struct tc_layer *l, unsigned side, uint32_t stream, const struct tc_slice *parts, size_t count)
{
    struct tc_yamux *y = (struct tc_yamux *)l;
    struct tc_yamux_stream *s = find_record_stream(y, !side, stream);
    return write_record(y, s ? s : find_present_stream(y, !side), !side, parts, count);
}

/* ---- pieces of bytes ---- */

static uint64_t compute_check(const struct tc_layer *l, uint32_t stream, unsigned from, const struct place *place)
{
    const uint64_t half = tc_random_fold(l->config->number, (uint64_t)stream << 1 | from);
    return tc_random_fold_bytes(half, (struct tc_slice){(const uint8_t *)place, offsetof(struct place, check)});
}

static int hand_up_bytes(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, struct tc_slice bytes)
{
    const struct tc_yamux_half *h = &s->halves[from];
    struct place place = {.offset = h->offset + h->held, .len = bytes.len, .digest = tc_random_fold_bytes(0, bytes)};
    place.check = compute_check(&y->base, s->id, from, &place);
    change_held(y, s, from, (int64_t)bytes.len);
    const struct tc_piece piece = {.stream = s->id,
                                   .name = s->name.len > 0 ? tc_bytes_slice(&s->name) : TC_LIBP2P_TEXT("yamux/unnamed"),
                                   .envelope = {(const uint8_t *)&place, sizeof place},
                                   .payload = bytes};
    return tc_layer_up(&y->base, from, &piece);
}

/* False: the side `from` has not sent this piece on this connection. */
static bool read_place(const struct tc_layer *l, unsigned from, const struct tc_piece *piece, struct place *place)
{
    if (piece->envelope.len != sizeof *place)
        return false;
    memcpy(place, piece->envelope.data, sizeof *place);
    return place->check == compute_check(l, piece->stream, from, place);
}

static void free_first_early(struct tc_yamux *y, struct tc_yamux_half *h)
{
    struct tc_yamux_early *first = h->early;
    h->early = first->next;
    y->buffered -= sizeof *first + first->len;
    free(first);
}

static int keep_early(struct tc_yamux *y, struct tc_yamux_half *h, const struct place *place,
                      const struct tc_slice *bytes)
{
    struct tc_yamux_early **link = &h->early;
    size_t count = 0;
    for (; *link && (*link)->place.offset + (*link)->place.len <= place->offset; link = &(*link)->next)
        count++;
    if (*link && (*link)->place.offset < place->offset + place->len)
        return TC_EUNSUPPORTED;
    const size_t len = bytes ? bytes->len : 0;
    if (count >= EARLY_MAX || tc_yamux_check_room(y, sizeof **link + len))
        return TC_ELIMIT;
    struct tc_yamux_early *early = malloc(sizeof *early + len);
    if (!early)
        return TC_EMEMORY;
    *early = (struct tc_yamux_early){.next = *link, .place = *place, .is_lost = !bytes, .len = len};
    if (len > 0)
        memcpy(early->data, bytes->data, len);
    *link = early;
    y->buffered += sizeof *early + len;
    return 0;
}

/* Delivers `bytes` for the next `len` bytes of the stream. NULL: these are lost. */
static int deliver_next(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, uint64_t len,
                        const struct tc_slice *bytes)
{
    s->halves[from].offset += len;
    change_held(y, s, from, -(int64_t)len);
    s->is_broken |= !bytes;
    return s->is_broken ? 0 : tc_yamux_queue_bytes(y, s, from, *bytes);
}

/* Takes back a piece from the engine. `bytes` NULL: it is lost. TC_EUNSUPPORTED: it was taken back before. */
static int settle_piece(struct tc_yamux *y, uint32_t stream, unsigned from, const struct place *place,
                        const struct tc_slice *bytes)
{
    struct tc_yamux_stream *s = tc_yamux_find_stream(y, stream);
    if (!s || s->content != TC_YAMUX_BYTES || s->is_broken)
        return 0;
    struct tc_yamux_half *h = &s->halves[from];
    if (place->offset < h->offset || place->len > h->held || place->offset - h->offset > h->held - place->len)
        return TC_EUNSUPPORTED;
    int status =
        place->offset == h->offset ? deliver_next(y, s, from, place->len, bytes) : keep_early(y, h, place, bytes);
    while (status == 0 && h->early && h->early->place.offset == h->offset) {
        const struct tc_slice next = {h->early->data, h->early->len};
        status = deliver_next(y, s, from, h->early->place.len, h->early->is_lost ? NULL : &next);
        free_first_early(y, h);
    }
    s->is_broken |= status == TC_ELIMIT;
    tc_yamux_mark_stream(y, s);
    return status;
}

/* ---- messages on a stream of their own ---- */

/* A built message has only its name, which may be a topic. The run's shared memory tells them apart: it has a byte
 * with the index of each protocol that has had a stream. */
static bool is_seen(const struct tc_bytes *shared, int protocol)
{
    return shared && shared->len > 0 && protocol >= 0 && memchr(shared->data, protocol, shared->len);
}

bool tc_yamux_is_direct(const struct tc_layer *l, const struct tc_piece *piece)
{
    return (piece->flags & TC_PIECE_DIRECT) ||
           (piece->envelope.len == 0 && is_seen(l->config->shared, find_protocol(l->link, piece->name)));
}

static int hand_up_messages(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, struct tc_slice *rest)
{
    struct tc_yamux_half *h = &s->halves[from];
    struct tc_bytes *shared = y->base.config->shared;
    struct place place = {0};
    struct tc_piece piece = {.stream = s->id,
                             .flags = TC_PIECE_MESSAGE | TC_PIECE_DIRECT,
                             .name = tc_bytes_slice(&s->name),
                             .envelope = {(const uint8_t *)&place, sizeof place}};
    const uint8_t protocol = (uint8_t)find_protocol(y->base.link, piece.name);
    int status = shared && !is_seen(shared, protocol) ? tc_bytes_append(shared, (struct tc_slice){&protocol, 1}) : 0;
    int64_t size = 0;
    y->sides[from].has_messages = true;
    if (h->held == 0) {
        h->offset += h->pending.len;
        h->pending.len = 0;
    }
    while (status == 0 && (size = read_message(y->base.link, *rest, &piece.payload)) > 0) {
        tc_slice_take(rest, (size_t)size);
        place.offset = h->offset + h->pending.len;
        place.check = compute_check(&y->base, s->id, from, &place);
        change_held(y, s, from, 1);
        status = tc_bytes_append(&h->pending, TC_LIBP2P_TEXT("\1")) ? TC_EMEMORY : tc_layer_up(&y->base, from, &piece);
    }
    if (size != TC_FRAME_MALFORMED)
        return status;
    return tc_error_set(y->base.err, TC_EUNSUPPORTED,
                        "expected a %slength of at most 32 MiB in the stream %.80s of `types`",
                        y->base.link->length_bytes ? "" : "varint ", y->base.link->streams[protocol]);
}

/* The end of the stream no longer waits for this message. Its copies do not count again. */
static void settle_message(struct tc_yamux *y, unsigned from, const struct tc_piece *piece)
{
    struct tc_yamux_stream *s = tc_yamux_find_stream(y, piece->stream);
    struct place place;
    if (!s || !read_place(&y->base, from, piece, &place))
        return;
    struct tc_yamux_half *h = &s->halves[from];
    if (h->held > 0 && place.offset >= h->offset && place.offset - h->offset < h->pending.len) {
        change_held(y, s, from, -h->pending.data[place.offset - h->offset]);
        h->pending.data[place.offset - h->offset] = 0;
    }
}

static bool can_take_message(const struct tc_yamux_stream *s, unsigned from, struct tc_slice name)
{
    return s && s->content == TC_YAMUX_MESSAGES && s->halves[from].has_data && !s->halves[from].is_end_forwarded &&
           tc_slices_equal(tc_bytes_slice(&s->name), name);
}

/* A message without a stream takes the latest open one of its protocol, if possible one that the sender has opened. */
static int send_message(struct tc_yamux *y, unsigned from, const struct tc_piece *piece)
{
    struct tc_yamux_stream *s = tc_yamux_find_stream(y, piece->stream);
    for (size_t i = 0; piece->stream == 0 && i < y->stream_count; i++)
        if (can_take_message(y->streams[i], from, piece->name) &&
            (!s || s->opener != from || y->streams[i]->opener == from))
            s = y->streams[i];
    settle_message(y, from, piece);
    return can_take_message(s, from, piece->name) ? write_record(y, s, from, &piece->payload, 1) : TC_EUNSUPPORTED;
}

/* ---- all streams ---- */

int tc_yamux_send_piece(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct tc_yamux *y = (struct tc_yamux *)l;
    struct place place;
    if (tc_yamux_is_direct(l, piece))
        return send_message(y, !side, piece);
    if (!read_place(l, !side, piece, &place))
        return TC_EUNSUPPORTED;
    if (!tc_layer_is_traitor(l, !side) && place.digest != tc_random_fold_bytes(0, piece->payload))
        return TC_EUNSUPPORTED;
    return settle_piece(y, piece->stream, !side, &place, &piece->payload);
}

void tc_yamux_drop_piece(struct tc_layer *l, unsigned side, const struct tc_piece *piece)
{
    struct place place;
    if (piece->flags & TC_PIECE_DIRECT)
        settle_message((struct tc_yamux *)l, side, piece);
    else if (read_place(l, side, piece, &place))
        settle_piece((struct tc_yamux *)l, piece->stream, side, &place, NULL);
}

void tc_yamux_drop_waiting(struct tc_layer *l, unsigned side)
{
    struct tc_yamux *y = (struct tc_yamux *)l;
    for (size_t i = 0; i < y->stream_count && y->sides[side].held > 0; i++) {
        struct tc_yamux_stream *s = y->streams[i];
        if (s->halves[side].held == 0)
            continue;
        s->is_broken |= s->content == TC_YAMUX_BYTES;
        change_held(y, s, side, -(int64_t)s->halves[side].held);
    }
}

/* Handles the start of `rest`, and leaves an incomplete line or record in it. */
static int consume_data(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, struct tc_slice *rest)
{
    const int status = forward_lines(y, s, from, rest);
    if (status || s->halves[from].stage != TC_YAMUX_DATA || rest->len == 0)
        return status;
    s->halves[from].has_data = true;
    if (s->content == TC_YAMUX_RECORDS)
        return hand_up_records(y, s, from, rest);
    if (s->content == TC_YAMUX_MESSAGES)
        return hand_up_messages(y, s, from, rest);
    const struct tc_slice bytes = tc_slice_take(rest, rest->len);
    return s->content == TC_YAMUX_APART ? tc_yamux_queue_bytes(y, s, from, bytes) : hand_up_bytes(y, s, from, bytes);
}

static int keep_partial(struct tc_yamux *y, struct tc_bytes *partial, struct tc_slice bytes)
{
    int status = tc_yamux_check_room(y, bytes.len);
    if (status == 0)
        status = tc_bytes_append(partial, bytes);
    if (status == 0)
        y->buffered += bytes.len;
    return status;
}

int tc_yamux_receive_data(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, struct tc_slice data)
{
    struct tc_bytes *partial = &s->halves[from].partial;
    int status;
    if (partial->len == 0) {
        status = consume_data(y, s, from, &data);
        if (status == 0 && data.len > 0)
            status = keep_partial(y, partial, data);
    } else {
        status = keep_partial(y, partial, data);
        struct tc_slice rest = tc_bytes_slice(partial);
        if (status == 0)
            status = consume_data(y, s, from, &rest);
        y->buffered -= partial->len - rest.len;
        tc_bytes_drop(partial, partial->len - rest.len);
        tc_bytes_shrink(partial, PARTIAL_KEPT);
    }
    return status ? status : release_records(y, s->opener);
}

void tc_yamux_free_stream(struct tc_yamux *y, struct tc_yamux_stream *s)
{
    for (unsigned from = 0; from < 2; from++) {
        struct tc_yamux_half *h = &s->halves[from];
        while (h->early)
            free_first_early(y, h);
        y->sides[from].held -= h->held;
        y->sides[from].queued -= h->queue.len - h->sent;
        y->buffered -= h->partial.len;
        tc_bytes_free(&h->queue);
        tc_bytes_free(&h->partial);
        tc_bytes_free(&h->pending);
    }
    tc_bytes_free(&s->name);
    free(s);
}
