/* The bytes of DATA frames: messages of gRPC, or a plain body that is collected or flows. */
#include "http2_parts.h"

#define PREFIX 5 /* bytes in front of a gRPC message: flags, and 4 of length */

static struct tc_http_call make_frame(const struct tc_http2_call *call, unsigned side)
{
    uint64_t status = 0;
    if (side == 1)
        tc_http_read_number(tc_headers_get(&call->flows[1].head, ":status"), 10, &status);
    return (struct tc_http_call){.part = side == 0 ? TC_CALL_REQUEST : TC_CALL_ANSWER,
                                 .stream = call->flows[side].is_flowing ? TC_CALL_PASSED : call->stream,
                                 .status = (uint16_t)(status % 1000),
                                 .path = tc_headers_get(&call->flows[0].head, ":path")};
}

static int hand_out(struct tc_transport *t, struct tc_http2_call *call, unsigned side, struct tc_slice body,
                    uint8_t flags)
{
    struct tc_flow *flow = &call->flows[side];
    struct tc_flow_message message = {.flags = flags};
    struct tc_http_call frame = make_frame(call, side);
    TC_AUTO(tc_bytes) inflated = {0};
    const bool is_kept = frame.stream < TC_CALL_OWN; /* until its verdict */
    enum tc_coding coding = !call->is_grpc || (flags & 1) ? flow->body.coding : TC_CODING_NONE;
    int status = tc_coding_inflate(&coding, body, &inflated);
    frame.body = coding == TC_CODING_NONE ? body : tc_bytes_slice(&inflated);
    if (!call->is_grpc)
        flow->body.coding = coding;
    if (status == 0)
        status = tc_call_hand_out(frame, side, t->io);
    if (status == 0 && is_kept && coding != TC_CODING_NONE)
        status = tc_bytes_append(&message.packed, body);
    if (status == 0 && is_kept)
        status = tc_flow_keep(flow, message, frame.body);
    return status;
}

static int forward_bytes(struct tc_transport *t, struct tc_http2_call *call, unsigned side, struct tc_slice bytes)
{
    tc_http2_resume(t, call, side);
    return call->is_closed[!side] ? 0 : tc_bytes_append(&call->flows[side].out, bytes);
}

/* ---- gRPC ---- */

/* Forwards the beginning of `data`, as far as it belongs to a message that is too long. */
static int forward_long(struct tc_transport *t, struct tc_http2_call *call, unsigned side, struct tc_slice *data)
{
    struct tc_flow *flow = &call->flows[side];
    const struct tc_slice part = {data->data, flow->long_left < data->len ? (size_t)flow->long_left : data->len};
    flow->long_left -= part.len;
    *data = (struct tc_slice){data->data + part.len, data->len - part.len};
    return forward_bytes(t, call, side, part);
}

static int read_messages(struct tc_transport *t, struct tc_http2_call *call, unsigned side, struct tc_slice data)
{
    struct tc_flow *flow = &call->flows[side];
    int status = flow->long_left > 0 ? forward_long(t, call, side, &data) : 0;
    if (status || tc_bytes_append(&flow->in, data))
        return TC_EMEMORY;
    struct tc_slice rest = tc_bytes_slice(&flow->in);
    while (status == 0 && rest.len >= PREFIX) {
        const uint8_t *at = rest.data;
        const size_t len = (size_t)at[1] << 24 | (size_t)at[2] << 16 | (size_t)at[3] << 8 | at[4];
        /* One that is too long waits for the messages before it, but only as long as there is room. */
        if (len > TC_CALL_BODY_MAX && (flow->message_count == 0 || rest.len > TC_CALL_BODY_MAX)) {
            flow->long_left = PREFIX + len;
            flow->received++;
            flow->sent++;
            status = tc_call_report_long(make_frame(call, side), len, side, t->io);
            status = status ? status : forward_long(t, call, side, &rest);
        } else if (rest.len - PREFIX >= len) {
            status = hand_out(t, call, side, (struct tc_slice){at + PREFIX, len}, at[0]);
            rest = (struct tc_slice){at + PREFIX + len, rest.len - PREFIX - len};
        } else {
            break;
        }
    }
    tc_bytes_drop(&flow->in, flow->in.len - rest.len);
    return status;
}

/* ---- plain bodies ---- */

int tc_http2_try_flow(struct tc_transport *t, struct tc_http2_call *call, unsigned side,
                      const struct tc_transport_io *io)
{
    struct tc_flow *flow = &call->flows[side];
    if (call->is_grpc || !flow->has_head || flow->has_ended || flow->is_submitted || call->is_answered ||
        call->is_closed[0] || !tc_body_should_flow(&flow->body, flow->in.len, io))
        return 0;
    flow->is_flowing = true;
    const int status = tc_http2_submit(t, call, side);
    return status ? status : forward_bytes(t, call, side, tc_bytes_slice(&flow->in));
}

static int read_body(struct tc_transport *t, struct tc_http2_call *call, unsigned side, struct tc_slice data)
{
    struct tc_flow *flow = &call->flows[side];
    if ((!flow->is_long && tc_bytes_append(&flow->in, data)) ||
        (flow->is_flowing ? forward_bytes(t, call, side, data) : tc_http2_try_flow(t, call, side, t->io)))
        return TC_EMEMORY;
    const uint64_t len = flow->body.length > flow->in.len ? flow->body.length : flow->in.len;
    if (flow->is_long || len <= TC_CALL_BODY_MAX)
        return 0;
    flow->is_long = true;
    tc_bytes_free(&flow->in);
    return tc_call_report_long(make_frame(call, side), len, side, t->io);
}

/* ---- both ---- */

int tc_http2_read_data(struct tc_transport *t, struct tc_http2_call *call, unsigned side, struct tc_slice data)
{
    return call->is_grpc ? read_messages(t, call, side, data) : read_body(t, call, side, data);
}

int tc_http2_end_flow(struct tc_transport *t, struct tc_http2_call *call, unsigned side)
{
    struct tc_flow *flow = &call->flows[side];
    int status = 0;
    flow->has_ended = true;
    if (!call->is_grpc && !flow->is_long) {
        status = hand_out(t, call, side, tc_bytes_slice(&flow->in), 0);
        tc_bytes_free(&flow->in);
    }
    return status ? status : tc_http2_settle(t, call, side);
}
