/* HTTP/2 on both sides of a pair: the members of its class. */
#include "http2_parts.h"

#include <stdlib.h>
#include <string.h>

#define ROUNDS_MAX 8 /* of writing in one flush; two suffice as a rule */
/* Bytes of a flow that wait for their receiver, before the sender has to wait. */
#define BACKLOG_MAX ((size_t)1 << 20)

static void http2_destroy(struct tc_transport *t)
{
    for (unsigned side = 0; side < 2; side++) {
        nghttp2_session_del(t->sessions[side]);
        tc_bytes_free(&t->ends[side].frame);
        tc_bytes_free(&t->controls[side]);
    }
    while (t->calls) {
        struct tc_http2_call *call = t->calls;
        t->calls = call->next;
        tc_http2_free_call(call);
    }
    for (size_t i = 0; i < TC_HTTP2_PATHS_MAX; i++)
        tc_headers_free(&t->patterns[i]);
    free(t);
}

static struct tc_transport *http2_create(const struct tc_transport_config *config)
{
    struct tc_transport *t = calloc(1, sizeof *t);
    if (!t)
        return NULL;
    t->options = *config->http;
    if (tc_http2_open_sessions(t)) {
        http2_destroy(t);
        return NULL;
    }
    return t;
}

/* ---- bytes ---- */

/* Nothing is written to the dialler before the target has spoken: a client takes SETTINGS as a sign of life. */
static bool is_writable(const struct tc_transport *t, unsigned side)
{
    return side == 1 || t->has_settings;
}

/* A node that has closed its connection would answer further bytes with a reset. A dialler may have closed only its own
 * direction, and wait for answers. */
static int write_bytes(const struct tc_transport *t, unsigned side, struct tc_slice bytes, struct tc_transport_io *io)
{
    return side == 1 && t->ends[1].has_ended ? 0 : tc_bytes_append(&io->wire[side], bytes);
}

static int write_session(struct tc_transport *t, unsigned side, struct tc_transport_io *io)
{
    while (is_writable(t, side)) {
        const uint8_t *data;
        const ssize_t len = nghttp2_session_mem_send(t->sessions[side], &data);
        if (len <= 0)
            return len < 0 ? TC_EMEMORY : 0;
        if (write_bytes(t, side, (struct tc_slice){data, (size_t)len}, io))
            return TC_EMEMORY;
    }
    return 0;
}

static int write_controls(struct tc_transport *t, unsigned side, struct tc_transport_io *io)
{
    const int status = write_bytes(t, side, tc_bytes_slice(&t->controls[side]), io);
    t->controls[side].len = 0;
    return status;
}

int tc_http2_write(struct tc_transport *t, unsigned side)
{
    return write_session(t, side, t->io) ? TC_EMEMORY : write_controls(t, side, t->io);
}

/* Lets the peer send on, unless too much waits for the other side. */
static void open_window(struct tc_transport *t, struct tc_http2_call *call, unsigned side)
{
    struct tc_flow *flow = &call->flows[side];
    if (flow->unconsumed == 0 || (flow->out.len - flow->out_at > BACKLOG_MAX && !call->is_closed[!side]))
        return;
    nghttp2_session_consume_stream(t->sessions[side], call->ids[side], flow->unconsumed);
    flow->unconsumed = 0;
}

/* True if a complete flow waits for the window of its receiver. */
static bool is_blocked(const struct tc_transport *t, const struct tc_http2_call *call, unsigned side)
{
    const struct tc_flow *flow = &call->flows[side];
    return flow->is_finished && !flow->is_written && !call->is_closed[!side] && !t->ends[!side].has_ended;
}

/* Opens windows, passes resets on, and frees calls that have ended on both sides. */
static int sweep_calls(struct tc_transport *t, struct tc_transport_io *io)
{
    struct tc_http2_call **at = &t->calls;
    io->long_waits[0] = io->long_waits[1] = io->holds_end[0] = io->holds_end[1] = false;
    while (*at) {
        struct tc_http2_call *call = *at;
        for (unsigned side = 0; side < 2; side++) {
            if (tc_http2_try_flow(t, call, side, io))
                return TC_EMEMORY;
            open_window(t, call, side);
            if (call->must_reset[side])
                tc_http2_reset(t, call, side, call->reset_code);
            call->must_reset[side] = false;
            io->long_waits[side] |= call->flows[side].message_count > 0;
            io->holds_end[side] |= is_blocked(t, call, side);
        }
        /* The target answered before the request was complete, and wants no more of it. */
        if (call->is_closed[1] && call->flows[1].is_written)
            tc_http2_reset(t, call, 0, NGHTTP2_NO_ERROR);
        if (call->is_closed[0] && call->is_closed[1]) {
            *at = call->next;
            tc_http2_free_call(call);
        } else {
            at = &call->next;
        }
    }
    return 0;
}

/* Resets, PING and GOAWAY follow the messages that came before them. */
static int http2_flush(struct tc_transport *t, struct tc_transport_io *io)
{
    bool has_more = true;
    for (int round = 0; has_more && round < ROUNDS_MAX; round++) {
        if (write_session(t, 1, io) || write_session(t, 0, io) || sweep_calls(t, io))
            return TC_EMEMORY;
        has_more = (is_writable(t, 0) && nghttp2_session_want_write(t->sessions[0])) ||
                   nghttp2_session_want_write(t->sessions[1]);
    }
    return write_controls(t, 0, io) ? TC_EMEMORY : write_controls(t, 1, io);
}

static int http2_receive(struct tc_transport *t, unsigned side, struct tc_slice wire, struct tc_transport_io *io,
                         struct tc_error *err)
{
    err->code = 0;
    t->complaint[0] = 0;
    t->io = io;
    t->err = err;
    int status = tc_http2_read(t, side, wire);
    if (status == 0)
        status = write_session(t, side, io);
    if (status || t->violated == NGHTTP2_NO_ERROR)
        return status;
    return tc_error_set(err, TC_EMALFORMED, "HTTP/2 was violated: %s",
                        t->complaint[0] ? t->complaint : nghttp2_http2_strerror(t->violated));
}

static int http2_end(struct tc_transport *t, unsigned side, struct tc_transport_io *io, struct tc_error *err)
{
    t->ends[side].has_ended = true;
    return 0;
}

/* ---- frames ---- */

/* By its number; a scripted message belongs to the newest gRPC stream of its path to which the dialler may still add.
 */
static struct tc_http2_call *find_call(const struct tc_transport *t, const struct tc_http_call *frame)
{
    for (struct tc_http2_call *call = t->calls; call; call = call->next) {
        if (call->stream == 0 || call->stream == TC_CALL_OWN || (frame->stream != 0 && call->stream != frame->stream))
            continue;
        const struct tc_slice path = tc_headers_get(&call->flows[0].head, ":path");
        const bool is_open = call->is_grpc && !call->flows[0].has_ended && !call->is_closed[0] && path.len > 0 &&
                             path.len == frame->path.len && memcmp(path.data, frame->path.data, path.len) == 0;
        if (frame->stream != 0 || is_open)
            return call;
    }
    return NULL;
}

/* Adds the message to the flow from `side`. */
static int pass_message(struct tc_transport *t, struct tc_http2_call *call, unsigned side, struct tc_slice body)
{
    struct tc_flow *flow = &call->flows[side];
    if (flow->long_left > 0)
        return TC_ELIMIT;
    if (!call->is_grpc && !tc_flow_has(flow, body) && tc_headers_set(&flow->head, "content-length", NULL))
        return TC_EMEMORY;
    int status = tc_flow_send(flow, call->is_grpc, body);
    if (status == 0)
        status = tc_http2_settle(t, call, side);
    if (status == 0 && !flow->is_submitted)
        status = tc_http2_submit(t, call, side);
    tc_http2_resume(t, call, side);
    return status;
}

static bool is_unary(const struct tc_http2_call *call)
{
    return call->flows[0].has_ended && call->flows[0].received == 1;
}

static int send_request(struct tc_transport *t, const struct tc_http_call *request)
{
    struct tc_http2_call *call = find_call(t, request);
    struct tc_flow *flow = call ? &call->flows[0] : NULL;
    if (flow && !flow->is_finished && !flow->is_flowing && !call->is_answered &&
        (!call->is_closed[1] || !flow->is_submitted))
        return pass_message(t, call, 0, request->body);
    if (!flow || is_unary(call))
        return tc_http2_call_target(t, request);
    tc_flow_resolve(flow, request->body); /* the target has ended this stream */
    return tc_http2_settle(t, call, 0);
}

static int send_answer(struct tc_transport *t, const struct tc_http_call *answer)
{
    struct tc_http2_call *call = find_call(t, answer);
    if (!call || call->is_closed[0] || call->is_answered || call->flows[1].is_finished || call->flows[1].is_flowing)
        return TC_EUNSUPPORTED;
    if (!call->flows[1].has_head)
        return is_unary(call) ? tc_http2_answer(t, call, &answer->body) : TC_EUNSUPPORTED;
    if (is_unary(call) && call->flows[1].received < 2 && call->flows[1].sent > 0)
        return TC_EUNSUPPORTED; /* a second answer */
    return pass_message(t, call, 1, answer->body);
}

static int http2_send(struct tc_transport *t, unsigned side, struct tc_slice frame)
{
    struct tc_http_call call;
    if (tc_call_read(frame, &call))
        return TC_EMALFORMED;
    if (call.stream >= TC_CALL_OWN)
        return 0;
    if (call.part != (side == 1 ? TC_CALL_REQUEST : TC_CALL_ANSWER))
        return TC_EUNSUPPORTED;
    return side == 1 ? send_request(t, &call) : send_answer(t, &call);
}

static void http2_drop(struct tc_transport *t, unsigned side, struct tc_slice frame)
{
    struct tc_http_call dropped;
    struct tc_http2_call *call = tc_call_read(frame, &dropped) || dropped.stream == 0 ? NULL : find_call(t, &dropped);
    if (call && tc_flow_resolve(&call->flows[side], dropped.body))
        tc_http2_settle(t, call, side);
}

static void http2_drop_waiting(struct tc_transport *t, unsigned side)
{
    for (struct tc_http2_call *call = t->calls; call; call = call->next) {
        if (call->flows[side].message_count == 0)
            continue;
        tc_flow_forget(&call->flows[side]);
        tc_http2_settle(t, call, side);
    }
}

/* A call that was answered by silence has no finished answer. At its deadline the caller resets the stream. */
static bool http2_awaits_dropped(const struct tc_transport *t)
{
    for (const struct tc_http2_call *call = t->calls; call && !t->ends[0].has_ended; call = call->next)
        if (call->is_answered && !call->flows[1].is_finished && !call->is_closed[0])
            return true;
    return false;
}

const struct tc_transport_class tc_http2_version = {
    .create = http2_create,
    .receive = http2_receive,
    .send = http2_send,
    .flush = http2_flush,
    .drop_waiting = http2_drop_waiting,
    .drop = http2_drop,
    .awaits_dropped = http2_awaits_dropped,
    .end = http2_end,
    .destroy = http2_destroy,
};
