/* Frames: what stands around the payload of a message in the byte stream.
 *
 * Some replicas read only one message from each connection. turncoat assumes so after a replica has received exactly
 * one message on each of three connections in a row. If an attack then sends copies or extra messages, each gets a
 * new connection. That is impossible if connections begin with a hello or a preamble. Each receiver then gets one of
 * the messages, and copies have no effect. */
#include "named.h"
#include "proxy/base/cursor.h"
#include "proxy/wire/schema/msgpack_codec.h"
#include "proxy/wire/schema/tree.h"

#include <string.h>

#define RAW_PIECE   65536
#define FIRST_PIECE 1024 /* bytes that a function gets first, since most need only a head */

static inline uint64_t read_number(const uint8_t *at, size_t bytes, bool little)
{
    uint64_t value = 0;
    if (bytes == 4 && !little) /* as most lengths */
        return (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 | (uint32_t)at[2] << 8 | at[3];
    for (size_t i = 0; i < bytes; i++)
        value = value << 8 | at[little ? bytes - 1 - i : i];
    return value;
}

static void write_number(uint8_t *at, size_t bytes, bool little, uint64_t value)
{
    for (size_t i = 0; i < bytes; i++)
        at[little ? i : bytes - 1 - i] = (uint8_t)(value >> (8 * i));
}

/* The size of everything up to the payload, and of the whole frame. */
static inline int64_t measure_length(const struct tc_frame_shape *shape, struct tc_slice in, size_t *front)
{
    uint64_t length;
    size_t size = shape->bytes;
    if (in.len < shape->before + (shape->kind == TC_FRAME_VARINT ? 1 : size))
        return TC_FRAME_PARTIAL;
    if (shape->kind == TC_FRAME_VARINT) {
        const int got = tc_varint_read(tc_slice_after(in, shape->before), TC_LENGTH_VARINT_MAX, &length);
        if (got <= 0)
            return got == 0 ? TC_FRAME_PARTIAL : TC_FRAME_MALFORMED;
        size = (size_t)got;
    } else {
        length = read_number(in.data + shape->before, size, shape->little_endian);
    }
    *front = shape->before + size;
    if (length > TC_LARGE_FRAME_MAX || (int64_t)length + shape->adds < (int64_t)shape->trailer)
        return TC_FRAME_MALFORMED;
    const int64_t whole = (int64_t)*front + (int64_t)length + shape->adds;
    if (whole <= 0 || whole > (int64_t)TC_LARGE_FRAME_MAX)
        return TC_FRAME_MALFORMED;
    return whole > (int64_t)in.len ? TC_FRAME_PARTIAL : whole;
}

static int64_t measure_delimited(const struct tc_frame_shape *shape, struct tc_slice in)
{
    const uint8_t *at = in.data, *end = in.data + in.len;
    while ((at = memchr(at, shape->end[0], (size_t)(end - at))) && (size_t)(end - at) >= shape->end_len) {
        if (memcmp(at, shape->end, shape->end_len) == 0)
            return at - in.data + (int64_t)shape->end_len;
        at++;
    }
    return TC_FRAME_PARTIAL;
}

/* The number that the function `size` or `preamble` returns, which is `least` or more; TC_PREAMBLE_PARTIAL if it
 * returns none, or more than there is; TC_FRAME_MALFORMED. */
static int64_t ask_size(struct tc_described *p, int function, bool is_dialler, struct tc_slice in, uint64_t least)
{
    const struct tc_functions *functions = &p->description->functions;
    struct tc_scope scope = {.is_dialler = is_dialler, .node = TC_NODE_NONE};
    struct tc_answer answer = {0};
    int rc = 0;
    for (size_t size = FIRST_PIECE; rc == 0 && answer.kind == TC_ANSWER_NONE && scope.text.len < in.len; size *= 8) {
        scope.text = scope.bytes = (struct tc_slice){in.data, in.len < size ? in.len : size};
        tc_arena_reset(&p->scratch);
        rc = tc_described_ask(p, function, &scope, &p->scratch, &answer);
    }
    if (rc == 0 && answer.kind == TC_ANSWER_NONE)
        return TC_PREAMBLE_PARTIAL;
    if (rc == 0 && answer.kind == TC_ANSWER_NUMBER && answer.number >= least && answer.number <= TC_LARGE_FRAME_MAX)
        return answer.number > in.len ? TC_PREAMBLE_PARTIAL : (int64_t)answer.number;
    if (rc == 0)
        (void)tc_described_fail(p, false, scope.bytes, functions->name(functions->self, function),
                                "expected a number of bytes up to 64 MiB as its result, or nil if more are needed");
    if (p->frame_error.code == 0)
        p->frame_error = p->last;
    return TC_FRAME_MALFORMED;
}

int64_t tc_described_preamble(const struct tc_protocol *self, bool is_dialler, struct tc_slice in)
{
    struct tc_described *p = tc_described_of(self);
    const struct tc_frame_shape *shape = &p->description->frame;
    const uint32_t size = is_dialler ? shape->preamble_bytes : 0;
    if (shape->preamble > 0)
        return ask_size(p, shape->preamble, is_dialler, in, 0);
    return in.len < size ? TC_PREAMBLE_PARTIAL : (int64_t)size;
}

int64_t tc_described_frame(const struct tc_protocol *self, struct tc_slice in)
{
    const struct tc_frame_shape *shape = &((const struct tc_described *)self)->description->frame;
    size_t front;
    int64_t size;
    switch (shape->kind) {
    case TC_FRAME_FUNCTION:
        size = ask_size(tc_described_of(self), shape->size, false, in, 1);
        return size == TC_PREAMBLE_PARTIAL ? TC_FRAME_PARTIAL : size;
    case TC_FRAME_LENGTH:
    case TC_FRAME_VARINT:
        return measure_length(shape, in, &front);
    case TC_FRAME_DELIMITED:
        return measure_delimited(shape, in);
    case TC_FRAME_VALUES:
        if (in.len <= shape->before)
            return TC_FRAME_PARTIAL;
        in = tc_slice_after(in, shape->before);
        size = tc_described_of(self)->description->codec->syntax->measure(in);
        return size > 0 ? size + shape->before : size == 0 ? TC_FRAME_PARTIAL : TC_FRAME_MALFORMED;
    case TC_FRAME_CALL:
        return tc_call_frame(in);
    case TC_FRAME_CONNECTION:
        return TC_FRAME_PARTIAL; /* ends with the connection: tc_protocol.is_whole_connection */
    default:
        return in.len < RAW_PIECE ? (int64_t)in.len : RAW_PIECE;
    }
}

/* The fields in front of the payload, if the file describes them. */
static int open_head(const struct tc_description *d, struct tc_arena *arena, struct tc_parts *parts)
{
    size_t used;
    if (!d->head_codec)
        return 0;
    const int rc = d->head_codec->decode(d->head_schema, d->head_type, parts->payload, arena, &parts->head, &used);
    if (rc != 0)
        return rc;
    parts->head_bytes = (struct tc_slice){parts->payload.data, used};
    parts->payload = tc_slice_after(parts->payload, used);
    return 0;
}

/* The function `open` returns the payload, and perhaps the fields of the head. */
static int ask_open(struct tc_described *p, struct tc_arena *arena, struct tc_parts *parts)
{
    const struct tc_scope scope = {.text = parts->frame,
                                   .bytes = parts->frame,
                                   .packs = true,
                                   .is_forged = parts->is_forged,
                                   .node = TC_NODE_NONE};
    struct tc_answer answer;
    int rc = tc_described_ask(p, p->description->frame.open, &scope, arena, &answer);
    if (rc == 0 && answer.kind == TC_ANSWER_NONE)
        return TC_EMALFORMED;
    if (rc == 0 && answer.kind != TC_ANSWER_BYTES)
        rc = tc_described_fail(p, parts->is_forged, parts->frame, "frame.open",
                               "expected the payload or nil as its first result");
    if (rc != 0)
        return tc_parts_fail(p, parts, arena);
    parts->payload = answer.bytes;
    return answer.packed.len > 0 ? tc_msgpack_codec.decode(NULL, NULL, answer.packed, arena, &parts->head, NULL) : 0;
}

static int ask_close(struct tc_described *p, const struct tc_parts *parts, struct tc_slice payload,
                     struct tc_arena *arena, struct tc_slice *frame)
{
    const struct tc_scope scope = {.text = payload,
                                   .has_other = true,
                                   .other = parts->head,
                                   .bytes = parts->frame,
                                   .is_forged = parts->is_forged,
                                   .node = TC_NODE_NONE};
    struct tc_answer answer;
    if (p->description->frame.close == 0)
        return tc_described_fail(p, true, parts->frame, "frame.close", "the protocol's file has no such function");
    const int rc = tc_described_ask(p, p->description->frame.close, &scope, arena, &answer);
    *frame = answer.bytes;
    if (rc != 0 || (answer.kind == TC_ANSWER_BYTES && frame->len > 0 && frame->len <= TC_LARGE_FRAME_MAX))
        return rc;
    return tc_described_fail(p, parts->is_forged, parts->frame, "frame.close",
                             "expected the bytes of a frame as its result");
}

/* Sets the bytes in front of the payload, apart from a length, and returns those behind it. The spaces between values
 * of JSON are no part of them. */
static inline size_t measure_margins(const struct tc_description *d, struct tc_slice frame, size_t *front)
{
    size_t end = frame.len;
    *front = 0;
    if (d->frame.kind != TC_FRAME_VALUES || !d->codec->syntax->skip)
        return d->frame.kind == TC_FRAME_DELIMITED ? d->frame.end_len : d->frame.trailer;
    while (end > 0 && frame.data[end - 1] <= ' ')
        end--;
    while (*front < end && frame.data[*front] <= ' ')
        ++*front;
    return frame.len - end;
}

int tc_parts_open(struct tc_described *p, struct tc_slice frame, struct tc_arena *arena, struct tc_parts *parts)
{
    const struct tc_description *d = p->description;
    const struct tc_frame_shape *shape = &d->frame;
    size_t front;
    const size_t back = measure_margins(d, frame, &front);
    parts->frame = parts->payload = frame;
    if (shape->open > 0)
        return ask_open(p, arena, parts);
    if (shape->kind == TC_FRAME_PIECE)
        return tc_named_open(d, parts);
    if (shape->kind == TC_FRAME_CALL) {
        const int rc = tc_call_read(frame, &parts->call);
        parts->payload = parts->call.body;
        return rc != 0 ? rc : open_head(d, arena, parts);
    }
    if ((shape->kind == TC_FRAME_LENGTH || shape->kind == TC_FRAME_VARINT) &&
        measure_length(shape, frame, &front) != (int64_t)frame.len)
        return TC_EMALFORMED;
    if (frame.len < front + back)
        return TC_EMALFORMED;
    parts->payload = (struct tc_slice){frame.data + front, frame.len - front - back};
    return open_head(d, arena, parts);
}

/* A call with another body. */
static int close_call(const struct tc_parts *parts, struct tc_slice payload, struct tc_arena *arena,
                      struct tc_slice *frame)
{
    struct tc_http_call call = parts->call;
    call.body = payload;
    const size_t size = tc_call_size(&call);
    uint8_t *bytes = size <= TC_LARGE_FRAME_MAX ? tc_arena_alloc(arena, size) : NULL;
    if (!bytes)
        return TC_ELIMIT;
    tc_call_write(&call, bytes);
    *frame = (struct tc_slice){bytes, size};
    return 0;
}

/* Whether the length in front can tell that so many bytes follow it. */
static bool has_length(const struct tc_frame_shape *shape, size_t inside)
{
    const int64_t length = (int64_t)inside - shape->adds;
    if (shape->kind != TC_FRAME_LENGTH && shape->kind != TC_FRAME_VARINT)
        return true;
    return length >= 0 && (shape->kind == TC_FRAME_VARINT || shape->bytes == 8 || length >> (8 * shape->bytes) == 0);
}

/* Writes what stands in front of the payload: bytes before the length as they came, then the length. */
static size_t write_front(const struct tc_frame_shape *shape, const struct tc_parts *parts, size_t inside, uint8_t *at)
{
    const uint64_t length = (uint64_t)((int64_t)inside - shape->adds);
    if (shape->before > 0)
        memcpy(at, parts->frame.data, shape->before);
    if (shape->kind == TC_FRAME_VARINT)
        return shape->before + tc_varint_write(at + shape->before, length);
    if (shape->kind != TC_FRAME_LENGTH)
        return 0;
    write_number(at + shape->before, shape->bytes, shape->little_endian, length);
    return shape->before + shape->bytes;
}

int tc_parts_close(struct tc_described *p, const struct tc_parts *parts, struct tc_slice payload,
                   struct tc_arena *arena, struct tc_slice *frame)
{
    const struct tc_description *d = p->description;
    const struct tc_frame_shape *shape = &d->frame;
    struct tc_slice head = {parts->frame.data, 0};
    const size_t back = measure_margins(d, parts->frame, &head.len);
    int rc = tc_parts_compress(d, parts, arena, &payload);
    if (rc != 0)
        return rc;
    if (shape->open > 0 || shape->close > 0)
        return ask_close(p, parts, payload, arena, frame);
    if (shape->kind == TC_FRAME_PIECE)
        return tc_named_close(parts, payload, arena, frame);
    if (d->head_codec)
        rc = d->head_codec->encode(d->head_schema, parts->head, parts->head_bytes, arena, &head);
    const size_t inside = head.len + payload.len + back, room = shape->before + 8 + inside;
    const bool fits = room <= TC_LARGE_FRAME_MAX && has_length(shape, inside);
    uint8_t *bytes = rc == 0 && fits ? tc_arena_alloc(arena, room) : NULL;
    if (!bytes)
        return rc != 0 ? rc : TC_ELIMIT;
    size_t size = shape->kind == TC_FRAME_CALL ? 0 : write_front(shape, parts, inside, bytes);
    if (head.len > 0)
        memcpy(bytes + size, head.data, head.len);
    size += head.len;
    if (payload.len > 0)
        memcpy(bytes + size, payload.data, payload.len);
    size += payload.len;
    if (shape->kind == TC_FRAME_CALL)
        return close_call(parts, (struct tc_slice){bytes, size}, arena, frame);
    if (back > 0 && parts->frame.len >= back)
        memcpy(bytes + size, parts->frame.data + parts->frame.len - back, back);
    *frame = (struct tc_slice){bytes, size + back};
    return 0;
}

void tc_described_fit(const struct tc_protocol *self, struct tc_slice replaced, uint8_t *frame, size_t len)
{
    const bool is_call = ((const struct tc_described *)self)->description->frame.kind == TC_FRAME_CALL;
    if (is_call && len >= TC_CALL_HEAD)
        tc_call_set_stream(frame, replaced.len >= TC_CALL_HEAD ? tc_call_stream(replaced.data) : 0);
}

size_t tc_described_head(const struct tc_protocol *self, struct tc_slice frame)
{
    struct tc_http_call call;
    const bool is_call = ((const struct tc_described *)self)->description->frame.kind == TC_FRAME_CALL;
    return is_call && tc_call_read(frame, &call) == 0 ? frame.len - call.body.len : 0;
}

struct tc_slice tc_described_path(const struct tc_protocol *self, struct tc_slice frame)
{
    struct tc_http_call call;
    return tc_call_read(frame, &call) == 0 ? call.path : (struct tc_slice){0};
}
