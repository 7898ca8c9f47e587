/* wslay reads and writes the frames (RFC 6455, 5.2). Their exact bytes are kept beside it:
 *
 *    wire ─→ in ─→ raw, payload ─→ items ─→ engine ─→ out ─→ wire
 *               └─→ rest: Close, or bytes that cannot be read, and all that follows; written after the items */
#include "websocket.h"

#include "body.h"
#include "proxy/base/random.h"

#include <stdlib.h>
#include <string.h>
#include <wslay/wslay.h>

#define RSV_PACKED 4 /* RSV1, as wslay gives it */
#define MASK_LEN   4
#define SIZE_KEPT  ((size_t)64 << 10)     /* larger buffers are shrunk to this once they are empty */
#define RAW_MAX    (2 * TC_CALL_BODY_MAX) /* bytes of a message with its framing, and of `rest` */

/* A message that the engine has, or a Ping or Pong. */
struct item {
    struct item *next;
    uint32_t stream;        /* 0: Ping or Pong */
    uint64_t packed_number; /* among the compressed messages, from 1; 0: it is not compressed */
    uint64_t hash;          /* of the frame's body */
    struct tc_bytes raw;
};

/* What one side sends. */
struct direction {
    wslay_frame_context_ptr codec;
    struct tc_bytes in;
    size_t frame_at, fed;         /* offsets in `in`: of the current frame; of what wslay reads next */
    uint64_t payload_read;        /* bytes of the current frame */
    struct tc_bytes raw, payload; /* of the incomplete message */
    bool is_begun, is_packed;     /* … which there is; … and it is compressed */
    uint8_t opcode;               /* of the newest message */
    uint8_t mask[MASK_LEN];       /* of the newest frame; used for those that are made here */
    z_stream inflater;
    bool has_inflater;
    uint64_t packed_read, packed_sent; /* compressed messages */
    struct item *items, **last;
    struct tc_bytes rest, out;
    bool has_rest, is_rest_written;
};

struct tc_websocket {
    struct tc_bytes path;
    uint32_t last_stream;
    struct direction directions[2];
};

/* ---- wslay's callbacks ---- */

static ssize_t give_bytes(uint8_t *at, size_t size, int flags, void *user)
{
    struct direction *d = user;
    const size_t len = d->in.len - d->fed < size ? d->in.len - d->fed : size;
    if (len > 0)
        memcpy(at, d->in.data + d->fed, len);
    d->fed += len;
    return (ssize_t)len;
}

static ssize_t take_bytes(const uint8_t *data, size_t len, int flags, void *user)
{
    return tc_bytes_append(&((struct direction *)user)->out, (struct tc_slice){data, len}) ? -1 : (ssize_t)len;
}

static int give_mask(uint8_t *at, size_t len, void *user)
{
    memcpy(at, ((const struct direction *)user)->mask, MASK_LEN);
    return 0;
}

/* ---- creation ---- */

struct tc_websocket *tc_websocket_new(struct tc_slice path)
{
    static const struct wslay_frame_callbacks callbacks = {take_bytes, give_bytes, give_mask};
    struct tc_websocket *socket = calloc(1, sizeof *socket);
    bool failed = !socket || tc_bytes_append(&socket->path, path);
    for (unsigned side = 0; side < 2 && !failed; side++) {
        struct direction *d = &socket->directions[side];
        d->last = &d->items;
        d->opcode = WSLAY_TEXT_FRAME;
        failed = wslay_frame_context_init(&d->codec, &callbacks, d) != 0;
    }
    if (!failed)
        return socket;
    tc_websocket_free(socket);
    return NULL;
}

static void remove_item(struct direction *d, struct item **at)
{
    struct item *item = *at;
    *at = item->next;
    if (!item->next)
        d->last = at;
    tc_bytes_free(&item->raw);
    free(item);
}

void tc_websocket_free(struct tc_websocket *socket)
{
    if (!socket)
        return;
    for (unsigned side = 0; side < 2; side++) {
        struct direction *d = &socket->directions[side];
        while (d->items)
            remove_item(d, &d->items);
        wslay_frame_context_free(d->codec);
        if (d->has_inflater)
            inflateEnd(&d->inflater);
        tc_bytes_free(&d->in);
        tc_bytes_free(&d->raw);
        tc_bytes_free(&d->payload);
        tc_bytes_free(&d->rest);
        tc_bytes_free(&d->out);
    }
    tc_bytes_free(&socket->path);
    free(socket);
}

/* ---- reading ---- */

/* TC_EMEMORY. */
static int add_item(struct direction *d, struct item fields, struct tc_slice raw)
{
    struct item *item = malloc(sizeof *item);
    fields.raw = (struct tc_bytes){.data = item ? malloc(raw.len) : NULL, .len = raw.len, .size = raw.len};
    if (!fields.raw.data) {
        free(item);
        return TC_EMEMORY;
    }
    memcpy(fields.raw.data, raw.data, raw.len);
    *item = fields;
    *d->last = item;
    d->last = &item->next;
    return 0;
}

/* Stops reading: the incomplete message and all later bytes pass as they are. */
static int begin_rest(struct direction *d)
{
    d->has_rest = true;
    d->rest = d->raw;
    d->raw = (struct tc_bytes){0};
    tc_bytes_drop(&d->in, d->frame_at);
    const int status = tc_bytes_append(&d->rest, tc_bytes_slice(&d->in));
    tc_bytes_free(&d->in);
    tc_bytes_free(&d->payload);
    return status;
}

/* A final block ends zlib's stream, but later messages may still refer to its window (RFC 7692, 7.2.3.4). */
static void restart_inflater(z_stream *z)
{
    uint8_t window[1 << MAX_WBITS];
    uInt len = 0;
    inflateGetDictionary(z, window, &len);
    inflateReset(z);
    inflateSetDictionary(z, window, len);
}

/* Replaces the payload by its inflated bytes. Errors as tc_coding_inflate_more. */
static int inflate_payload(struct direction *d)
{
    static const uint8_t tail[] = {0, 0, 0xff, 0xff}; /* removed by the sender */
    struct tc_bytes plain = {0};
    if (!d->has_inflater && inflateInit2(&d->inflater, -MAX_WBITS) != Z_OK)
        return TC_EMEMORY;
    d->has_inflater = true;
    if (tc_bytes_append(&d->payload, (struct tc_slice){tail, sizeof tail}))
        return TC_EMEMORY;
    struct tc_slice packed = tc_bytes_slice(&d->payload);
    const int result = tc_coding_inflate_more(&d->inflater, &packed, &plain);
    if (result == 1)
        restart_inflater(&d->inflater);
    tc_bytes_free(&d->payload);
    d->payload = plain;
    return result < 0 ? result : 0;
}

static int hand_out(struct tc_websocket *socket, unsigned side, struct tc_transport_io *io)
{
    struct direction *d = &socket->directions[side];
    int status = d->is_packed ? inflate_payload(d) : 0;
    if (status)
        return status;
    socket->last_stream = tc_call_next_stream(socket->last_stream);
    const struct tc_http_call message = {.part = TC_CALL_SOCKET,
                                         .stream = socket->last_stream,
                                         .status = d->opcode,
                                         .path = tc_bytes_slice(&socket->path),
                                         .body = tc_bytes_slice(&d->payload)};
    const struct item item = {.stream = message.stream,
                              .packed_number = d->is_packed ? ++d->packed_read : 0,
                              .hash = tc_random_fold_bytes(1, message.body)};
    status = add_item(d, item, tc_bytes_slice(&d->raw));
    if (status == 0)
        status = tc_call_hand_out(message, side, io);
    d->is_begun = false;
    d->raw.len = d->payload.len = 0;
    tc_bytes_shrink(&d->raw, SIZE_KEPT);
    tc_bytes_shrink(&d->payload, SIZE_KEPT);
    return status;
}

/* Takes the bytes of a complete frame. wslay accepts only the shortest form of a length. */
static struct tc_slice take_frame(struct direction *d, const struct wslay_frame_iocb *frame)
{
    const size_t head = frame->payload_length < 126 ? 2 : frame->payload_length <= UINT16_MAX ? 4 : 10;
    const struct tc_slice raw = {d->in.data + d->frame_at,
                                 head + (frame->mask ? MASK_LEN : 0) + (size_t)frame->payload_length};
    if (frame->mask)
        memcpy(d->mask, raw.data + head, MASK_LEN);
    d->frame_at += raw.len;
    d->payload_read = 0;
    return raw;
}

/* Handles a part of a frame. TC_EMALFORMED, TC_ELIMIT: the direction cannot be read on. TC_EMEMORY. */
static int read_part(struct tc_websocket *socket, unsigned side, const struct wslay_frame_iocb *frame,
                     struct tc_transport_io *io)
{
    struct direction *d = &socket->directions[side];
    const bool is_first = frame->opcode == WSLAY_TEXT_FRAME || frame->opcode == WSLAY_BINARY_FRAME;
    const uint64_t left = frame->payload_length - d->payload_read;
    d->payload_read += frame->data_length;
    if (frame->opcode == WSLAY_CONNECTION_CLOSE)
        return begin_rest(d);
    if (frame->opcode == WSLAY_PING || frame->opcode == WSLAY_PONG)
        return left > frame->data_length ? 0 : add_item(d, (struct item){0}, take_frame(d, frame));
    if (is_first ? d->is_begun || (frame->rsv & ~RSV_PACKED)
                 : frame->opcode != WSLAY_CONTINUATION_FRAME || !d->is_begun || frame->rsv)
        return TC_EMALFORMED;
    if (left > TC_CALL_BODY_MAX - d->payload.len || d->raw.len > RAW_MAX)
        return TC_ELIMIT;
    if (tc_bytes_append(&d->payload, (struct tc_slice){frame->data, frame->data_length}))
        return TC_EMEMORY;
    if (left > frame->data_length)
        return 0;
    if (is_first) {
        d->is_begun = true;
        d->is_packed = frame->rsv & RSV_PACKED;
        d->opcode = frame->opcode;
    }
    if (tc_bytes_append(&d->raw, take_frame(d, frame)))
        return TC_EMEMORY;
    return frame->fin ? hand_out(socket, side, io) : 0;
}

static int stop_reading(struct tc_websocket *socket, unsigned side, bool is_long, struct tc_transport_io *io)
{
    const struct tc_http_call notice = {.part = TC_CALL_SOCKET,
                                        .stream = TC_CALL_PASSED,
                                        .status = TC_CALL_TUNNEL,
                                        .path = tc_bytes_slice(&socket->path)};
    const int status =
        is_long ? tc_call_report_long(notice, TC_CALL_BODY_MAX + 1, side, io) : tc_call_hand_out(notice, side, io);
    return status ? status : begin_rest(&socket->directions[side]);
}

int tc_websocket_receive(struct tc_websocket *socket, unsigned side, struct tc_slice wire, struct tc_transport_io *io,
                         struct tc_error *err)
{
    struct direction *d = &socket->directions[side];
    if (d->rest.len > 2 * RAW_MAX)
        return tc_error_set(err, TC_ELIMIT, "more than 256 MiB of a WebSocket wait behind a delayed message");
    int status = tc_bytes_append(d->has_rest ? &d->rest : &d->in, wire);
    while (status == 0 && !d->has_rest) {
        struct wslay_frame_iocb frame;
        const ssize_t len = wslay_frame_recv(d->codec, &frame);
        if (len == WSLAY_ERR_WANT_READ) {
            tc_bytes_drop(&d->in, d->frame_at);
            tc_bytes_shrink(&d->in, 4 * SIZE_KEPT);
            d->fed -= d->frame_at;
            d->frame_at = 0;
            break;
        }
        status = len < 0 ? TC_EMALFORMED : read_part(socket, side, &frame, io);
        if (status == TC_EMALFORMED || status == TC_ELIMIT)
            status = stop_reading(socket, side, status == TC_ELIMIT, io);
    }
    return status;
}

int tc_websocket_end(struct tc_websocket *socket, unsigned side)
{
    struct direction *d = &socket->directions[side];
    return d->has_rest ? 0 : begin_rest(d);
}

/* ---- writing ---- */

/* Writes the Pings and Pongs in front of the message with this stream, and returns its place. It may be the end. */
static struct item **write_controls(struct direction *d, uint32_t stream, int *status)
{
    struct item **at = &d->items;
    while (*at && (*at)->stream != stream) {
        if ((*at)->stream != 0) {
            at = &(*at)->next;
            continue;
        }
        if (tc_bytes_append(&d->out, tc_bytes_slice(&(*at)->raw)))
            *status = TC_EMEMORY;
        remove_item(d, at);
    }
    return at;
}

static int write_new(struct direction *d, bool is_masked, const struct tc_http_call *message)
{
    const bool has_opcode = message->status == WSLAY_TEXT_FRAME || message->status == WSLAY_BINARY_FRAME;
    struct wslay_frame_iocb frame = {.fin = 1,
                                     .opcode = has_opcode ? (uint8_t)message->status : d->opcode,
                                     .payload_length = message->body.len,
                                     .mask = is_masked,
                                     .data = message->body.data,
                                     .data_length = message->body.len};
    return wslay_frame_send(d->codec, &frame) == (ssize_t)message->body.len ? 0 : TC_EMEMORY;
}

/* A compressed message may refer to those before it, so its bytes are valid only if the receiver got all of them. */
int tc_websocket_send(struct tc_websocket *socket, unsigned side, const struct tc_http_call *message)
{
    struct direction *d = &socket->directions[!side];
    int status = 0;
    if (d->is_rest_written)
        return TC_EUNSUPPORTED;
    struct item **at = message->stream != 0 ? write_controls(d, message->stream, &status) : d->last;
    const struct item *item = *at;
    if (status)
        return status;
    if (item && item->hash == tc_random_fold_bytes(1, message->body) &&
        (item->packed_number == 0 || item->packed_number == d->packed_sent + 1)) {
        d->packed_sent += item->packed_number > 0;
        status = tc_bytes_append(&d->out, tc_bytes_slice(&item->raw));
    } else {
        status = write_new(d, side == 1, message);
    }
    if (item)
        remove_item(d, at);
    return status;
}

void tc_websocket_drop(struct tc_websocket *socket, unsigned side, uint32_t stream)
{
    struct direction *d = &socket->directions[side];
    for (struct item **at = &d->items; *at;) {
        if ((*at)->stream != 0 && (stream == TC_CALL_PASSED || (*at)->stream == stream))
            remove_item(d, at);
        else
            at = &(*at)->next;
    }
}

int tc_websocket_flush(struct tc_websocket *socket, struct tc_transport_io *io)
{
    int status = 0;
    for (unsigned side = 0; side < 2 && status == 0; side++) {
        struct direction *d = &socket->directions[side];
        write_controls(d, TC_CALL_PASSED, &status);
        io->long_waits[side] = d->items != NULL;
        if (status == 0)
            status = tc_bytes_append(&io->wire[!side], tc_bytes_slice(&d->out));
        tc_bytes_free(&d->out);
        if (status || !d->has_rest || d->items)
            continue;
        d->is_rest_written = true;
        status = tc_bytes_append(&io->wire[!side], tc_bytes_slice(&d->rest));
        tc_bytes_free(&d->rest);
    }
    return status;
}
