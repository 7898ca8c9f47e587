/* What arrives on a session of nghttp2. */
#include "http2_parts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STREAM_WINDOW     (1 << 20) /* bytes that a peer may send ahead of what was passed on */
#define CONNECTION_WINDOW (8 << 20)

static struct tc_http2_call *get_call(const struct tc_http2_end *end, int32_t id)
{
    return nghttp2_session_get_stream_user_data(end->t->sessions[end->side], id);
}

/* True if what the target sends in this call is not passed on. */
static bool is_discarded(const struct tc_http2_end *end, const struct tc_http2_call *call)
{
    return !call || (end->side == 1 && (call->is_answered || call->stream == 0));
}

/* Ends the session's function with an error. */
static int fail(const struct tc_http2_end *end, int status, const char *reason)
{
    tc_error_set(end->t->err, status, "%s", reason);
    return NGHTTP2_ERR_CALLBACK_FAILURE;
}

static int check(const struct tc_http2_end *end, int status)
{
    return status ? fail(end, status, tc_error_text(status)) : 0;
}

/* ---- messages ---- */

static int hand_out(struct tc_http2_end *end, struct tc_http2_call *call, struct tc_slice body, bool is_packed)
{
    struct tc_transport *t = end->t;
    struct tc_http_call frame = {.part = end->side == 0 ? TC_CALL_REQUEST : TC_CALL_ANSWER,
                                 .stream = call->stream,
                                 .path = tc_headers_get(&call->flows[0].head, ":path"),
                                 .body = body};
    const struct tc_slice status = tc_headers_get(&call->flows[1].head, ":status");
    for (size_t i = 0; end->side == 1 && i < status.len && i < 3; i++)
        frame.status = (uint16_t)(frame.status * 10 + (status.data[i] - '0'));
    bool is_long;
    const int failed = tc_call_append(frame, t->frames, &is_long);
    return failed ? failed : tc_flow_keep(&call->flows[end->side], body, is_packed, is_long);
}

/* Each message of gRPC has a prefix: 1 byte, which says whether it is compressed, and 4 bytes of length. */
static int read_messages(struct tc_http2_end *end, struct tc_http2_call *call)
{
    struct tc_bytes *in = &call->flows[end->side].in;
    size_t at = 0;
    int status = 0;
    while (status == 0 && in->len - at >= 5) {
        const uint8_t *prefix = in->data + at;
        const size_t len =
            (size_t)prefix[1] << 24 | (size_t)prefix[2] << 16 | (size_t)prefix[3] << 8 | (size_t)prefix[4];
        if (len > TC_HTTP2_MESSAGE_MAX)
            return TC_ELIMIT;
        if (in->len - at - 5 < len)
            break;
        status = hand_out(end, call, (struct tc_slice){prefix + 5, len}, prefix[0] & 1);
        at += 5 + len;
    }
    tc_bytes_drop(in, at);
    return status;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *data, size_t len, void *user)
{
    struct tc_http2_end *end = user;
    struct tc_http2_call *call = get_call(end, id);
    if (is_discarded(end, call)) {
        nghttp2_session_consume(session, id, len);
        return 0;
    }
    struct tc_flow *flow = &call->flows[end->side];
    flow->unconsumed += len;
    if (flow->in.len + len > TC_HTTP2_MESSAGE_MAX + 5)
        return fail(end, TC_ELIMIT, "a message of HTTP/2 is too long");
    if (tc_bytes_append(&flow->in, (struct tc_slice){data, len}))
        return check(end, TC_EMEMORY);
    return call->is_grpc ? check(end, read_messages(end, call)) : 0;
}

/* ---- headers ---- */

static int on_begin(nghttp2_session *session, const nghttp2_frame *frame, void *user)
{
    struct tc_http2_end *end = user;
    if (end->side != 0 || frame->hd.type != NGHTTP2_HEADERS || frame->headers.cat != NGHTTP2_HCAT_REQUEST)
        return 0;
    struct tc_http2_call *call = tc_http2_add_call(end->t);
    if (!call)
        return check(end, TC_EMEMORY);
    end->t->last_stream += end->t->last_stream == UINT32_MAX ? 2 : 1;
    call->stream = end->t->last_stream;
    call->ids[0] = frame->hd.stream_id;
    call->is_closed[0] = false;
    nghttp2_session_set_stream_user_data(session, frame->hd.stream_id, call);
    return 0;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name, size_t name_len,
                     const uint8_t *value, size_t value_len, uint8_t flags, void *user)
{
    struct tc_http2_end *end = user;
    struct tc_http2_call *call = get_call(end, frame->hd.stream_id);
    if (is_discarded(end, call))
        return 0;
    struct tc_flow *flow = &call->flows[end->side];
    struct tc_headers *headers = flow->has_head ? &flow->trailers : &flow->head;
    return check(end, tc_headers_add(headers, (struct tc_slice){name, name_len}, (struct tc_slice){value, value_len},
                                     flags & NGHTTP2_NV_FLAG_NO_INDEX));
}

static int keep_pattern(struct tc_transport *t, const struct tc_headers *head)
{
    const struct tc_slice path = tc_headers_get(head, ":path");
    for (size_t i = 0; i < TC_HTTP2_PATHS_MAX; i++) {
        const struct tc_slice known = tc_headers_get(&t->patterns[i], ":path");
        if (known.len > 0 && known.len == path.len && memcmp(known.data, path.data, path.len) == 0)
            return tc_headers_copy(head, &t->patterns[i]);
    }
    return tc_headers_copy(head, &t->patterns[t->pattern_count++ % TC_HTTP2_PATHS_MAX]);
}

/* The end of a stream, which is also the end of a plain body. */
static int end_flow(struct tc_http2_end *end, struct tc_http2_call *call)
{
    struct tc_flow *flow = &call->flows[end->side];
    int status = 0;
    flow->has_ended = true;
    if (!call->is_grpc) {
        status = hand_out(end, call, tc_bytes_slice(&flow->in), false);
        tc_bytes_free(&flow->in);
    }
    return status ? status : tc_http2_settle(end->t, call, end->side);
}

/* Headers of gRPC are passed on at once, because a stream may wait for them; plain ones together with their body. */
static int handle_headers(struct tc_http2_end *end, struct tc_http2_call *call, bool is_last)
{
    struct tc_flow *flow = &call->flows[end->side];
    const struct tc_slice status = tc_headers_get(&flow->head, ":status");
    if (flow->has_head)
        return 0;                                                    /* trailers */
    if (end->side == 1 && status.len > 0 && status.data[0] == '1') { /* an interim answer */
        tc_headers_free(&flow->head);
        return 0;
    }
    flow->has_head = true;
    if (end->side == 0) {
        call->is_grpc = tc_http2_is_grpc(&flow->head);
        if (keep_pattern(end->t, &flow->head))
            return TC_EMEMORY;
    }
    flow->is_finished = is_last && call->is_grpc;
    return call->is_grpc ? tc_http2_submit(end->t, call, end->side) : 0;
}

/* ---- frames ---- */

/* The other side sees the same. The first of two, in a graceful end, names no last stream. */
static void pass_goaway(struct tc_http2_end *end, const nghttp2_goaway *goaway)
{
    nghttp2_session *to = end->t->sessions[!end->side];
    end->t->has_goaway[!end->side] = true;
    if (end->side == 1 && goaway->last_stream_id == INT32_MAX)
        nghttp2_submit_shutdown_notice(to);
    else
        nghttp2_submit_goaway(to, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(to), goaway->error_code,
                              goaway->opaque_data, goaway->opaque_data_len);
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *user)
{
    struct tc_http2_end *end = user;
    if (frame->hd.type == NGHTTP2_GOAWAY)
        pass_goaway(end, &frame->goaway);
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA)
        return 0;
    struct tc_http2_call *call = get_call(end, frame->hd.stream_id);
    if (is_discarded(end, call))
        return 0;
    const bool is_last = frame->hd.flags & NGHTTP2_FLAG_END_STREAM;
    int status = frame->hd.type == NGHTTP2_HEADERS ? handle_headers(end, call, is_last) : 0;
    if (status == 0 && is_last)
        status = end_flow(end, call);
    return check(end, status);
}

/* A call that one side cancelled ends on the other, too. */
static int on_close(nghttp2_session *session, int32_t id, uint32_t code, void *user)
{
    struct tc_http2_end *end = user;
    struct tc_http2_call *call = get_call(end, id);
    if (!call)
        return 0;
    call->is_closed[end->side] = true;
    if (is_discarded(end, call))
        return 0;
    if (end->side == 0 && !(call->flows[0].is_finished && call->flows[1].has_ended))
        tc_http2_reset(end->t, call, 1, code == NGHTTP2_NO_ERROR ? NGHTTP2_CANCEL : code);
    else if (end->side == 1 && !call->flows[1].has_ended)
        tc_http2_reset(end->t, call, 0, call->is_refused ? NGHTTP2_REFUSED_STREAM : code);
    return 0;
}

/* After the target's GOAWAY. The stream is closed next. */
static int on_not_sent(nghttp2_session *session, const nghttp2_frame *frame, int error, void *user)
{
    struct tc_http2_call *call = get_call(user, frame->hd.stream_id);
    if (call && frame->hd.type == NGHTTP2_HEADERS && error == NGHTTP2_ERR_START_STREAM_NOT_ALLOWED)
        call->is_refused = true;
    return 0;
}

/* nghttp2 itself sends a GOAWAY with an error to a peer that violates the protocol. */
static int on_sent(nghttp2_session *session, const nghttp2_frame *frame, void *user)
{
    struct tc_http2_end *end = user;
    if (frame->hd.type == NGHTTP2_GOAWAY && !end->t->has_goaway[end->side])
        end->t->violated = frame->goaway.error_code;
    return 0;
}

static int on_complaint(nghttp2_session *session, int error, const char *text, size_t len, void *user)
{
    struct tc_transport *t = ((struct tc_http2_end *)user)->t;
    snprintf(t->complaint, sizeof t->complaint, "%.*s", (int)(len < 100 ? len : 100), text);
    return 0;
}

/* ---- creation ---- */

static void set_callbacks(nghttp2_session_callbacks *callbacks)
{
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session_callbacks_set_on_frame_not_send_callback(callbacks, on_not_sent);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_sent);
    nghttp2_session_callbacks_set_error_callback2(callbacks, on_complaint);
}

static int open_session(struct tc_transport *t, unsigned side, const nghttp2_session_callbacks *callbacks,
                        const nghttp2_option *option)
{
    const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, STREAM_WINDOW},
        side == 0 ? (nghttp2_settings_entry){NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, TC_HTTP2_CALLS_MAX}
                  : (nghttp2_settings_entry){NGHTTP2_SETTINGS_ENABLE_PUSH, 0},
    };
    nghttp2_session **session = &t->sessions[side];
    t->ends[side] = (struct tc_http2_end){t, side};
    const int status = side == 0 ? nghttp2_session_server_new2(session, callbacks, &t->ends[side], option)
                                 : nghttp2_session_client_new2(session, callbacks, &t->ends[side], option);
    if (status || nghttp2_submit_settings(*session, NGHTTP2_FLAG_NONE, settings, 2) ||
        nghttp2_session_set_local_window_size(*session, NGHTTP2_FLAG_NONE, 0, CONNECTION_WINDOW))
        return TC_EMEMORY;
    return 0;
}

int tc_http2_open_sessions(struct tc_transport *t)
{
    nghttp2_session_callbacks *callbacks = NULL;
    nghttp2_option *option = NULL;
    int status = TC_EMEMORY;
    if (nghttp2_session_callbacks_new(&callbacks) || nghttp2_option_new(&option))
        goto out_free;
    set_callbacks(callbacks);
    nghttp2_option_set_no_auto_window_update(option, 1);
    /* Clients cancel the calls that a quorum made superfluous. The library's own limit would also read the clock. */
    nghttp2_option_set_stream_reset_rate_limit(option, UINT64_MAX, UINT64_MAX);
    status = open_session(t, 0, callbacks, option);
    if (status == 0)
        status = open_session(t, 1, callbacks, option);
out_free:
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_option_del(option);
    return status;
}
