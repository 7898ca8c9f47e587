/* What arrives in HTTP/1.1: messages are collected for the engine, or flow. */
#include "http1_parts.h"

static size_t get_held(const struct tc_http1_message *m)
{
    return m->head_len > 0 ? m->raw.len - m->head_len : 0;
}

static void clear_incoming(struct tc_http1_incoming *in)
{
    tc_http1_free(&in->message);
    *in = (struct tc_http1_incoming){0};
}

static bool is_asked(const struct tc_transport *t)
{
    return t->posts && t->posts->is_written;
}

/* The call that waits for the answer that is arriving; NULL: none does. */
static struct tc_http1_call *find_waiting(const struct tc_transport *t)
{
    struct tc_http1_call *call = is_asked(t) ? tc_http1_find_call(t, t->posts->stream) : NULL;
    return call && (call->state == TC_HTTP1_POSTED || call->state == TC_HTTP1_FLOWING) ? call : NULL;
}

/* Without its body and stream. For an answer, `call` is not NULL. */
static struct tc_http_call make_frame(const struct tc_http1_message *m, const struct tc_http1_call *call)
{
    return (struct tc_http_call){.part = m->is_answer ? TC_CALL_ANSWER : TC_CALL_REQUEST,
                                 .status = m->status,
                                 .path = tc_http1_path(m->is_answer ? &call->request : m)};
}

static int hand_out(struct tc_http1_message *m, const struct tc_http1_call *call, uint32_t stream,
                    struct tc_transport_io *io)
{
    if (tc_http1_inflate(m))
        return TC_EMEMORY;
    struct tc_http_call frame = make_frame(m, call);
    frame.stream = stream;
    frame.body = tc_http1_body(m);
    return tc_call_hand_out(frame, m->is_answer, io);
}

/* ---- flowing ---- */

/* A request flows only after all before it were written or dropped. */
static int begin_request_flow(struct tc_transport *t)
{
    const struct tc_http1_message *m = &t->in[0].message;
    for (const struct tc_http1_call *call = t->calls; call; call = call->next)
        if (call->state == TC_HTTP1_ASKED)
            return 0;
    for (const struct tc_http1_post *post = t->posts; post; post = post->next)
        if (!post->is_written)
            return 0;
    if (t->call_count >= TC_HTTP1_CALLS_MAX || t->post_count >= TC_HTTP1_CALLS_MAX)
        return 0;
    struct tc_http1_call *call = tc_http1_add_call(t, m);
    struct tc_http1_post *post = call ? tc_http1_add_post(t, tc_bytes_slice(&m->raw)) : NULL;
    if (!post)
        return TC_EMEMORY;
    call->state = TC_HTTP1_POSTED;
    call->is_continued = t->in[0].is_continued;
    call->request = (struct tc_http1_message){.head_len = m->head_len, .path_at = m->path_at, .path_len = m->path_len};
    post->stream = call->stream;
    post->is_written = t->in[0].is_flowing = true;
    return tc_bytes_append(&call->request.raw, (struct tc_slice){m->raw.data, m->head_len});
}

/* An answer flows only after all before it were written. */
static void begin_answer_flow(struct tc_transport *t)
{
    struct tc_http1_call *call = find_waiting(t);
    if (!is_asked(t) || (call && call != t->calls))
        return;
    t->in[1].is_flowing = true;
    t->in[1].is_discarded = !call;
    if (call)
        call->state = TC_HTTP1_FLOWING;
}

static int write_flow(struct tc_transport *t, unsigned side, struct tc_transport_io *io)
{
    struct tc_http1_incoming *in = &t->in[side];
    struct tc_http1_message *m = &in->message;
    const struct tc_slice fresh = {m->raw.data + in->written, m->raw.len - in->written};
    const bool is_written = !in->is_discarded && !(side == 1 && t->is_silent);
    if (is_written && tc_bytes_append(&io->wire[!side], fresh))
        return TC_EMEMORY;
    if (in->is_long || in->is_discarded)
        tc_http1_discard_body(m);
    in->written = m->raw.len;
    return 0;
}

/* The request that opens a WebSocket is a handshake, not a message: its empty body might decode as one. */
static bool is_handshake(const struct tc_http1_message *m)
{
    return m->is_websocket && !m->is_answer && get_held(m) == 0;
}

int tc_http1_flow(struct tc_transport *t, unsigned side, struct tc_transport_io *io)
{
    const struct tc_http1_incoming *in = &t->in[side];
    const struct tc_http1_message *m = &in->message;
    const bool should_flow =
        m->state == TC_HTTP1_DONE
            ? get_held(m) > TC_CALL_BODY_MAX || is_handshake(m)
            : m->head_len > 0 && (t->ended[side] || tc_body_should_flow(&m->body, get_held(m), io));
    if (!in->is_flowing && should_flow && side == 1)
        begin_answer_flow(t);
    else if (!in->is_flowing && should_flow && begin_request_flow(t))
        return TC_EMEMORY;
    return in->is_flowing ? write_flow(t, side, io) : 0;
}

/* Gives up the copy of a message that is too long for a frame. */
static int check_length(struct tc_transport *t, unsigned side, struct tc_transport_io *io, struct tc_error *err)
{
    struct tc_http1_incoming *in = &t->in[side];
    const struct tc_http1_message *m = &in->message;
    if (in->is_long || in->is_discarded || get_held(m) <= TC_CALL_BODY_MAX)
        return 0;
    if (!in->is_flowing)
        return tc_error_set(err, TC_ELIMIT, "a message of HTTP exceeds 64 MiB while one before it is delayed");
    in->is_long = true;
    const uint64_t len = m->body.length > get_held(m) ? m->body.length : get_held(m);
    return tc_call_report_long(make_frame(m, find_waiting(t)), len, side, io);
}

/* ---- complete messages ---- */

static int receive_request(struct tc_transport *t, struct tc_transport_io *io, struct tc_error *err)
{
    struct tc_http1_incoming *in = &t->in[0];
    if (in->is_flowing)
        return in->is_long || is_handshake(&in->message) ? 0 : hand_out(&in->message, NULL, TC_CALL_PASSED, io);
    if (t->call_count >= TC_HTTP1_CALLS_MAX)
        return tc_error_set(err, TC_ELIMIT, "more than %d requests wait for their answers", TC_HTTP1_CALLS_MAX);
    struct tc_http1_call *call = tc_http1_add_call(t, &in->message);
    if (!call)
        return TC_EMEMORY;
    call->is_continued = in->is_continued;
    call->request = in->message;
    in->message = (struct tc_http1_message){0};
    return hand_out(&call->request, call, call->stream, io);
}

static int hand_out_own(struct tc_http1_message *m, struct tc_slice path, struct tc_transport_io *io)
{
    if (tc_http1_inflate(m))
        return TC_EMEMORY;
    const struct tc_http_call frame = {
        .part = TC_CALL_ANSWER, .stream = TC_CALL_OWN, .status = m->status, .path = path, .body = tc_http1_body(m)};
    return tc_call_hand_out(frame, 1, io);
}

/* Hands out the answer to the first post. */
static int receive_answer(struct tc_transport *t, struct tc_transport_io *io)
{
    struct tc_http1_incoming *in = &t->in[1];
    struct tc_http1_call *call = find_waiting(t);
    const struct tc_slice own_path = tc_bytes_slice(&t->posts->own_path);
    const int status = own_path.len > 0 && !in->is_flowing ? hand_out_own(&in->message, own_path, io) : 0;
    tc_http1_remove_post(t);
    if (!call)
        return status;
    if (in->is_flowing) {
        call->state = TC_HTTP1_READY;
        return in->is_long ? 0 : hand_out(&in->message, call, TC_CALL_PASSED, io);
    }
    call->state = TC_HTTP1_ANSWERED;
    call->answer = in->message;
    in->message = (struct tc_http1_message){0};
    return hand_out(&call->answer, call, call->stream, io);
}

/* The connection speaks another protocol from here on. The answer is written at once. Unless it opens a WebSocket, a
 * frame tells the observers that what follows is not read. */
static int begin_tunnel(struct tc_transport *t, struct tc_transport_io *io)
{
    const struct tc_http1_message *m = &t->in[1].message;
    const struct tc_http1_call *call = find_waiting(t);
    const struct tc_http_call notice = {.part = TC_CALL_ANSWER, .stream = TC_CALL_PASSED, .status = TC_CALL_TUNNEL};
    t->is_tunnel = true;
    if (tc_bytes_append(&io->wire[0], tc_bytes_slice(&m->raw)))
        return TC_EMEMORY;
    if (!call || !m->is_websocket)
        return tc_call_hand_out(notice, 1, io);
    t->socket = tc_websocket_new(tc_http1_path(&call->request));
    return t->socket ? 0 : TC_EMEMORY;
}

static int handle_answer(struct tc_transport *t, struct tc_transport_io *io)
{
    const struct tc_http1_message *m = &t->in[1].message;
    const struct tc_http1_call *call = find_waiting(t);
    if (m->status == 101 || (m->is_answer_to_connect && m->status / 100 == 2))
        return begin_tunnel(t, io);
    if (m->status >= 200 && is_asked(t))
        return receive_answer(t, io);
    /* An interim answer, or one that some servers send unasked before they close an idle connection. */
    const bool is_due = is_asked(t) ? call && call == t->calls && !(m->status == 100 && call->is_continued) : !t->calls;
    return is_due && !t->is_silent ? tc_bytes_append(&io->wire[0], tc_bytes_slice(&m->raw)) : 0;
}

static int handle_message(struct tc_transport *t, unsigned side, struct tc_transport_io *io, struct tc_error *err)
{
    int status = tc_http1_flow(t, side, io);
    if (status == 0)
        status = check_length(t, side, io, err);
    if (status || t->in[side].message.state != TC_HTTP1_DONE)
        return status;
    status = side == 0 ? receive_request(t, io, err) : handle_answer(t, io);
    clear_incoming(&t->in[side]);
    return status;
}

int tc_http1_receive(struct tc_transport *t, unsigned side, struct tc_slice wire, struct tc_transport_io *io,
                     struct tc_error *err)
{
    int status = 0;
    while (status == 0 && wire.len > 0 && !t->is_tunnel) {
        struct tc_http1_message *m = &t->in[side].message;
        m->is_answer = side == 1;
        m->is_answer_to_head = side == 1 && t->posts && t->posts->is_head;
        m->is_answer_to_connect = side == 1 && t->posts && t->posts->is_connect;
        if (m->head_len == 0) {
            m->body.since_ns = io->now_ns;
            m->body.is_stream |= side == 1 && t->in[0].is_flowing; /* both ends talk at the same time */
        }
        status = tc_http1_read(m, &wire, err);
        if (status == 0)
            status = handle_message(t, side, io, err);
    }
    if (status || wire.len == 0)
        return status;
    return t->socket ? tc_websocket_receive(t->socket, side, wire, io, err) : tc_bytes_append(&io->wire[!side], wire);
}

/* An answer may end with the connection. What is incomplete flows, so that the receiver sees what the sender did. */
int tc_http1_end(struct tc_transport *t, unsigned side, struct tc_transport_io *io, struct tc_error *err)
{
    struct tc_http1_message *m = &t->in[side].message;
    t->ended[side] = true;
    if (t->is_tunnel)
        return t->socket ? tc_websocket_end(t->socket, side) : 0;
    if (m->state == TC_HTTP1_REST)
        m->state = TC_HTTP1_DONE;
    if (m->head_len > 0 || m->raw.len == 0)
        return handle_message(t, side, io, err);
    const bool is_due = side == 0 ? !t->calls : t->calls && t->calls == find_waiting(t) && !t->is_silent;
    const int status = is_due ? tc_bytes_append(&io->wire[!side], tc_bytes_slice(&m->raw)) : 0;
    clear_incoming(&t->in[side]);
    return status;
}
