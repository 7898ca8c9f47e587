/* What arrives on a session of nghttp2. */
#include "http2_parts.h"

#include <stdio.h>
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
    if (status == TC_ELIMIT)
        return fail(end, status, "headers of HTTP/2 exceed 1 MiB, or a path 65535 bytes");
    return status ? fail(end, status, tc_error_text(status)) : 0;
}

/* The window of the connection opens at once, so that a stream with a slow reader does not hold up the others. */
static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *data, size_t len, void *user)
{
    struct tc_http2_end *end = user;
    struct tc_http2_call *call = get_call(end, id);
    nghttp2_session_consume_connection(session, len);
    if (is_discarded(end, call)) {
        nghttp2_session_consume_stream(session, id, len);
        return 0;
    }
    call->flows[end->side].unconsumed += len;
    return check(end, tc_http2_read_data(end->t, call, end->side, (struct tc_slice){data, len}));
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
    end->t->last_stream = tc_call_next_stream(end->t->last_stream);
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
    if (name_len == 5 && memcmp(name, ":path", 5) == 0 && value_len > UINT16_MAX)
        return check(end, TC_ELIMIT);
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

static int pass_interim(struct tc_transport *t, struct tc_http2_call *call)
{
    struct tc_headers *head = &call->flows[1].head;
    const bool is_repeated = call->is_continued && tc_http_is_word(tc_headers_get(head, ":status"), "100");
    const int status = is_repeated ? 0 : tc_http2_send_interim(t, call, head);
    tc_headers_free(head);
    return status;
}

/* The target sees a request that is collected only when it is complete, so it cannot ask for the body. */
static int send_continue(struct tc_transport *t, struct tc_http2_call *call)
{
    TC_AUTO(tc_headers) head = {0};
    int status = tc_headers_add_text(&head, ":status", "100");
    if (status == 0)
        status = tc_http2_send_interim(t, call, &head);
    call->is_continued = true;
    return status;
}

/* Headers of gRPC are passed on at once, because a stream may wait for them; plain ones when their body is. */
static int handle_headers(struct tc_http2_end *end, struct tc_http2_call *call, bool is_last)
{
    struct tc_transport *t = end->t;
    struct tc_flow *flow = &call->flows[end->side];
    const struct tc_slice code = tc_headers_get(&flow->head, ":status");
    if (flow->has_head) /* trailers */
        return 0;
    if (end->side == 1 && code.len > 0 && code.data[0] == '1' && !is_last)
        return pass_interim(t, call);
    flow->has_head = true;
    flow->body = tc_headers_read_body(&flow->head);
    flow->body.since_ns = t->io->now_ns;
    if (end->side == 0) {
        call->is_grpc = tc_http2_is_grpc(&flow->head);
        if (keep_pattern(t, &flow->head))
            return TC_EMEMORY;
    } else {
        flow->body.is_stream |= call->flows[0].is_flowing && !call->flows[0].has_ended;
    }
    if (call->stream == TC_CALL_OWN) /* no caller waits for it */
        return 0;
    if (call->is_grpc) {
        flow->is_finished = is_last;
        return tc_http2_submit(t, call, end->side);
    }
    const int status = is_last ? 0 : tc_http2_try_flow(t, call, end->side, t->io);
    const bool is_waiting = end->side == 0 && flow->body.expects_continue && !is_last && !flow->is_flowing;
    return status == 0 && is_waiting ? send_continue(t, call) : status;
}

/* ---- frames ---- */

/* The dialler learns the target's limits and abilities. Windows and header tables are each session's own. */
static int pass_settings(struct tc_transport *t, const nghttp2_settings *settings)
{
    nghttp2_settings_entry passed[8];
    size_t count = 0;
    t->has_settings = true;
    for (size_t i = 0; i < settings->niv && count < sizeof passed / sizeof *passed; i++) {
        const nghttp2_settings_entry entry = settings->iv[i];
        if (entry.settings_id == NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE ||
            entry.settings_id == NGHTTP2_SETTINGS_ENABLE_CONNECT_PROTOCOL ||
            (entry.settings_id == NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS && entry.value < TC_HTTP2_CALLS_MAX))
            passed[count++] = entry;
    }
    const int status = count > 0 ? nghttp2_submit_settings(t->sessions[0], NGHTTP2_FLAG_NONE, passed, count) : 0;
    return status == NGHTTP2_ERR_NOMEM ? TC_EMEMORY : 0;
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *user)
{
    struct tc_http2_end *end = user;
    if (frame->hd.type == NGHTTP2_SETTINGS && end->side == 1)
        return check(end, pass_settings(end->t, &frame->settings));
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA)
        return 0;
    struct tc_http2_call *call = get_call(end, frame->hd.stream_id);
    if (is_discarded(end, call))
        return 0;
    const bool is_last = frame->hd.flags & NGHTTP2_FLAG_END_STREAM;
    int status = frame->hd.type == NGHTTP2_HEADERS ? handle_headers(end, call, is_last) : 0;
    if (status == 0 && is_last)
        status = tc_http2_end_flow(end->t, call, end->side);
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
    if (end->side == 0 && !(call->flows[0].is_finished && call->flows[1].has_ended)) {
        call->must_reset[1] = true;
        call->reset_code = code == NGHTTP2_NO_ERROR ? NGHTTP2_CANCEL : code;
    } else if (end->side == 1 && !call->flows[1].has_ended) {
        call->must_reset[0] = true;
        call->reset_code = call->is_refused ? NGHTTP2_REFUSED_STREAM : code;
    }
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
    end->t->has_written_data |= frame->hd.type == NGHTTP2_DATA && end->side == 0;
    if (frame->hd.type == NGHTTP2_GOAWAY)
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
    t->ends[side] =
        (struct tc_http2_end){.t = t, .side = side, .payload_left = side == 0 ? NGHTTP2_CLIENT_MAGIC_LEN : 0};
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
    /* What headers mean is for the nodes to judge: gRPC libraries send and accept values that RFC 9113 forbids. */
    nghttp2_option_set_no_http_messaging(option, 1);
    nghttp2_option_set_max_send_header_block_length(option, 2 * TC_HTTP2_HEADERS_MAX);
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
