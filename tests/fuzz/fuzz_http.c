/* Arbitrary bytes from both ends of an HTTP connection, while frames are forwarded, dropped, repeated, delayed and
 * changed. Every frame is complete and of the right kind; requests of HTTP/1.1 give the same frames in pieces.
 *
 * The input: 1 byte (bit 0: the class of HTTP/2; it also varies what happens to frames), then records. A record has 1
 * byte (bit 0: the side; bits 1 to 3: 0 to 4 bytes arrive, 5 the side ends, 6 no frame waits, 7 a scripted frame; bit
 * 4: no attack; bit 5: two seconds pass), 1 byte of length, and so many bytes. */
#include "proxy/wire/http/call.h"
#include "proxy/wire/http/http.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool truth)
{
    if (!truth)
        abort();
}

struct run {
    const struct tc_transport_class *class;
    struct tc_transport *t;
    struct tc_transport_io io;
    struct tc_bytes delayed[2];
    uint32_t variety;
};

static void change_frame(struct run *r, unsigned side, const struct tc_http_call *call)
{
    struct tc_http_call changed = *call;
    struct tc_bytes frame = {0};
    bool is_long;
    changed.body.len /= 2;
    changed.stream = r->variety & 64 ? 0 : changed.stream;
    require(tc_call_append(changed, &frame, &is_long) == 0);
    r->class->send(r->t, !side, tc_bytes_slice(&frame));
    tc_bytes_free(&frame);
}

static void handle_frame(struct run *r, unsigned side, struct tc_slice frame)
{
    struct tc_http_call call;
    require(tc_call_read(frame, &call) == 0);
    require(call.part != (side == 0 ? TC_CALL_ANSWER : TC_CALL_REQUEST) && call.stream != 0);
    r->variety = r->variety * 1103515245u + 12345;
    switch (r->variety >> 16 & 7) {
    case 0:
        r->class->drop(r->t, side, frame);
        break;
    case 1:
        require(tc_bytes_append(&r->delayed[side], frame) == 0);
        break;
    case 2:
        change_frame(r, side, &call);
        r->class->drop(r->t, side, frame);
        break;
    case 3:
        r->class->send(r->t, !side, frame);
        r->class->send(r->t, !side, frame);
        break;
    default:
        r->class->send(r->t, !side, frame);
        break;
    }
}

static void handle_frames(struct run *r, unsigned side, struct tc_slice frames)
{
    while (frames.len > 0) {
        const int64_t len = tc_call_frame(frames);
        require(len > 0);
        handle_frame(r, side, (struct tc_slice){frames.data, (size_t)len});
        frames = (struct tc_slice){frames.data + len, frames.len - (size_t)len};
    }
}

static void send_delayed(struct run *r, unsigned side)
{
    struct tc_slice rest = tc_bytes_slice(&r->delayed[side]);
    while (rest.len > 0) {
        const size_t len = (size_t)tc_call_frame(rest);
        r->class->send(r->t, !side, (struct tc_slice){rest.data, len});
        rest = (struct tc_slice){rest.data + len, rest.len - len};
    }
    r->delayed[side].len = 0;
}

static int run_record(struct run *r, unsigned side, unsigned kind, struct tc_slice bytes)
{
    struct tc_error err = {0};
    int status = 0;
    if (kind < 5 && bytes.len > 0) {
        status = r->class->receive(r->t, side, bytes, &r->io, &err);
    } else if (kind == 5 && r->class->end) {
        status = r->class->end(r->t, side, &r->io, &err);
    } else if (kind == 6) {
        send_delayed(r, side);
        r->class->drop_waiting(r->t, side);
    } else if (kind == 7) {
        const struct tc_http_call call = {.part = bytes.len & 4 ? TC_CALL_SOCKET
                                                  : side == 1   ? TC_CALL_REQUEST
                                                                : TC_CALL_ANSWER,
                                          .stream = bytes.len % 4,
                                          .path = bytes,
                                          .body = bytes};
        struct tc_bytes frame = {0};
        bool is_long;
        require(tc_call_append(call, &frame, &is_long) == 0);
        r->class->send(r->t, side, tc_bytes_slice(&frame));
        tc_bytes_free(&frame);
    }
    struct tc_bytes frames = r->io.frames[side];
    r->io.frames[side] = (struct tc_bytes){0};
    if (status == 0)
        handle_frames(r, side, tc_bytes_slice(&frames));
    tc_bytes_free(&frames);
    if (status == 0)
        handle_frames(r, side, tc_bytes_slice(&r->io.passed[side]));
    tc_bytes_free(&r->io.passed[side]);
    if (status == 0)
        status = r->class->flush(r->t, &r->io);
    r->io.wire[0].len = r->io.wire[1].len = 0;
    return status;
}

static void run_records(struct run *r, struct tc_slice in)
{
    const struct tc_transport_config config = {.number = 1};
    struct tc_error err = {0};
    int status = 0;
    r->t = r->class->create(&config);
    require(r->t != NULL && r->class->start(r->t, &r->io, &err) == 0);
    while (status == 0 && in.len >= 2) {
        const uint8_t head = in.data[0];
        const size_t len = in.data[1] < in.len - 2 ? in.data[1] : in.len - 2;
        r->io.is_passive = head & 16;
        r->io.now_ns += head & 32 ? 2000000000u : 0;
        status = run_record(r, head & 1, head >> 1 & 7, (struct tc_slice){in.data + 2, len});
        in = (struct tc_slice){in.data + 2 + len, in.len - 2 - len};
    }
    r->class->destroy(r->t);
    for (unsigned side = 0; side < 2; side++) {
        tc_bytes_free(&r->io.wire[side]);
        tc_bytes_free(&r->io.frames[side]);
        tc_bytes_free(&r->delayed[side]);
    }
}

static int read_requests(struct tc_slice in, size_t step, struct tc_transport_io *io)
{
    const struct tc_transport_config config = {.number = 1};
    struct tc_transport *t = tc_http1_transport.create(&config);
    struct tc_error err = {0};
    int status = 0;
    for (size_t at = 0; status == 0 && at < in.len; at += step) {
        const size_t len = in.len - at < step ? in.len - at : step;
        status = tc_http1_transport.receive(t, 0, (struct tc_slice){in.data + at, len}, io, &err);
    }
    tc_http1_transport.destroy(t);
    return status;
}

static void compare_pieces(struct tc_slice in)
{
    struct tc_transport_io io[2] = {{.long_noted = {false}}, {.long_noted = {false}}};
    const int whole = read_requests(in, in.len + 1, &io[0]), pieces = read_requests(in, 1, &io[1]);
    const struct tc_bytes *a = &io[0].frames[0], *b = &io[1].frames[0];
    const bool has_flowed = io[1].wire[1].len > 0; /* a stream in pieces does */
    require(whole == pieces);
    require(has_flowed || (a->len == b->len && (a->len == 0 || memcmp(a->data, b->data, a->len) == 0)));
    for (size_t i = 0; i < 4; i++) {
        tc_bytes_free(&io[i / 2].wire[i % 2]);
        tc_bytes_free(&io[i / 2].frames[i % 2]);
        tc_bytes_free(&io[i / 2].passed[i % 2]);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 1)
        return 0;
    struct run r = {.class = data[0] & 1 ? &tc_http2_transport : &tc_http1_transport, .variety = data[0]};
    run_records(&r, (struct tc_slice){data + 1, size - 1});
    if (size < 4 || memcmp(data + 1, "PRI", 3) != 0) /* not HTTP/2 */
        compare_pieces((struct tc_slice){data + 1, size - 1});
    return 0;
}
