/* PING and GOAWAY pass from end to end. They are taken out of the bytes before nghttp2 reads them: it would answer the
 * one, and it rejects the other if a client names a stream of its own in it, as grpc-go does.
 *
 *    0        3      4       5        9
 *   +--------+------+-------+--------+---------+
 *   | length | type | flags | stream | payload |      RFC 9113, 4.1; GOAWAY's payload begins with the last stream
 *   +--------+------+-------+--------+---------+ */
#include "http2_parts.h"
#include "proxy/base/bytes.h"

#include <string.h>

#define FRAME_HEAD  9
#define PAYLOAD_MAX 16384 /* bytes: the default of SETTINGS_MAX_FRAME_SIZE */

/* Malformed ones are left to nghttp2, which reports them. */
static bool is_end_to_end(const uint8_t *head)
{
    const size_t len = tc_load_be(head, 3);
    if (memcmp(head + 5, "\0\0\0", 4) != 0)
        return false;
    return head[3] == NGHTTP2_PING ? len == 8 : head[3] == NGHTTP2_GOAWAY && len >= 8 && len <= PAYLOAD_MAX;
}

static int feed_session(struct tc_transport *t, unsigned side, struct tc_slice bytes)
{
    const ssize_t len = nghttp2_session_mem_recv(t->sessions[side], bytes.data, bytes.len);
    if (len >= 0 || t->err->code != 0)
        return t->err->code;
    if (len == NGHTTP2_ERR_NOMEM)
        return TC_EMEMORY;
    return tc_error_set(t->err, TC_EMALFORMED, "not HTTP/2: %s", nghttp2_strerror((int)len));
}

/* gRPC clients send a PING after data, to measure the link, and gRPC servers close a connection with several PINGs
 * between which they sent nothing. A message that was collected here leaves after the target has sent it, so the PINGs
 * that it causes are answered here. */
static int pass_ping(struct tc_transport *t, unsigned side, uint8_t *frame)
{
    unsigned to = !side;
    if (frame[4] & NGHTTP2_FLAG_ACK) {
        t->has_target_sent &= side == 0;
    } else if (side == 0) {
        if (t->has_written_data && !t->has_target_sent) {
            frame[4] = NGHTTP2_FLAG_ACK;
            to = 0;
        }
        t->has_written_data = false;
    }
    return tc_bytes_append(&t->controls[to], (struct tc_slice){frame, FRAME_HEAD + 8});
}

/* The target's last stream has another number on the dialler's side. The dialler is told its newest one, and the calls
 * that the target did not take are refused one by one. The first GOAWAY of a graceful end names no stream. */
static int pass_goaway(struct tc_transport *t, unsigned side, struct tc_bytes *frame)
{
    uint8_t *last = frame->data + FRAME_HEAD;
    if (side == 1 && memcmp(last, "\x7f\xff\xff\xff", 4) != 0) {
        const int status = feed_session(t, 1, tc_bytes_slice(frame));
        if (status)
            return status;
        if (!t->has_goaway)
            t->goaway_id = (uint32_t)nghttp2_session_get_last_proc_stream_id(t->sessions[0]);
        t->has_goaway = true;
        tc_store_be(last, 4, t->goaway_id);
    }
    return tc_bytes_append(&t->controls[!side], tc_bytes_slice(frame));
}

/* Reads the head of a frame, or the payload of one that passes from end to end. */
static int read_frame(struct tc_transport *t, unsigned side, struct tc_slice *wire)
{
    struct tc_http2_end *end = &t->ends[side];
    struct tc_bytes *frame = &end->frame;
    const size_t wanted = FRAME_HEAD + (frame->len < FRAME_HEAD ? 0 : tc_load_be(frame->data, 3));
    if (tc_bytes_append(frame, tc_slice_take(wire, wanted - frame->len)))
        return TC_EMEMORY;
    if (frame->len < wanted || (wanted == FRAME_HEAD && is_end_to_end(frame->data)))
        return 0;
    int status;
    if (wanted == FRAME_HEAD) {
        end->payload_left = tc_load_be(frame->data, 3);
        t->has_target_sent |= side == 1 && frame->data[3] <= NGHTTP2_HEADERS;
        status = feed_session(t, side, tc_bytes_slice(frame));
    } else {
        status = frame->data[3] == NGHTTP2_PING ? pass_ping(t, side, frame->data) : pass_goaway(t, side, frame);
        if (status == 0 && t->io->frames[side].len == 0) /* else it waits until the engine has handled those */
            status = tc_http2_write(t, !side);
    }
    frame->len = 0;
    return status;
}

int tc_http2_read(struct tc_transport *t, unsigned side, struct tc_slice wire)
{
    struct tc_http2_end *end = &t->ends[side];
    int status = 0;
    while (status == 0 && wire.len > 0) {
        if (end->payload_left == 0) {
            status = read_frame(t, side, &wire);
            continue;
        }
        const struct tc_slice part = tc_slice_take(&wire, end->payload_left);
        end->payload_left -= part.len;
        status = feed_session(t, side, part);
    }
    return status;
}
