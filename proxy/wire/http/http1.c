/* HTTP/1.1: calls and posts, and what the engine's verdicts make of them. */
#include "http1_parts.h"
#include "proxy/base/bytes.h"

#include <stdlib.h>
#include <string.h>

/* ---- patterns for scripted requests ---- */

static int keep_pattern(struct tc_transport *t, const struct tc_http1_message *request)
{
    const struct tc_slice path = tc_http1_path(request);
    struct tc_http1_pattern *kept = NULL;
    for (size_t i = 0; i < TC_HTTP1_PATHS_MAX && !kept; i++)
        if (t->patterns[i].head.len > 0 && tc_slices_equal(tc_bytes_slice(&t->patterns[i].path), path))
            kept = &t->patterns[i];
    if (!kept)
        kept = &t->patterns[t->pattern_count++ % TC_HTTP1_PATHS_MAX];
    kept->path.len = kept->head.len = 0;
    kept->coding = request->body.coding;
    const int failed = tc_bytes_append(&kept->path, path) ||
                       tc_bytes_append(&kept->head, (struct tc_slice){request->raw.data, request->head_len});
    return failed ? TC_EMEMORY : 0;
}

/* Makes a request like the newest one to the same path, else like any to this node. */
static int make_request(const struct tc_transport *t, const struct tc_http_call *call, struct tc_bytes *out)
{
    static const char plain[] = "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n\r\n";
    struct tc_slice head = {(const uint8_t *)plain, sizeof plain - 1};
    enum tc_coding coding = TC_CODING_NONE;
    for (size_t i = 0; i < TC_HTTP1_PATHS_MAX; i++) {
        const struct tc_http1_pattern *kept = &t->patterns[i];
        if (kept->head.len > 0 && tc_slices_equal(tc_bytes_slice(&kept->path), call->path))
            return tc_http1_rewrite(tc_bytes_slice(&kept->head), NULL, 0, call->body, kept->coding, out);
        if (tc_slice_has_prefix(tc_bytes_slice(&kept->head), "POST ")) {
            head = tc_bytes_slice(&kept->head);
            coding = kept->coding;
        }
    }
    return tc_http1_rewrite(head, &call->path, 0, call->body, coding, out);
}

/* ---- calls and posts ---- */

struct tc_http1_call *tc_http1_find_call(const struct tc_transport *t, uint32_t stream)
{
    struct tc_http1_call *call = t->calls;
    while (call && call->stream != stream)
        call = call->next;
    return call;
}

struct tc_http1_call *tc_http1_add_call(struct tc_transport *t, const struct tc_http1_message *request)
{
    struct tc_http1_call *call = keep_pattern(t, request) ? NULL : calloc(1, sizeof *call), **last = &t->calls;
    if (!call)
        return NULL;
    while (*last)
        last = &(*last)->next;
    *last = call;
    t->call_count++;
    call->stream = t->last_stream = tc_call_next_stream(t->last_stream);
    return call;
}

static void remove_call(struct tc_transport *t)
{
    struct tc_http1_call *call = t->calls;
    t->calls = call->next;
    t->call_count--;
    tc_http1_free(&call->request);
    tc_http1_free(&call->answer);
    tc_bytes_free(&call->reply);
    free(call);
}

struct tc_http1_post *tc_http1_add_post(struct tc_transport *t, struct tc_slice start)
{
    struct tc_http1_post *post = calloc(1, sizeof *post), **last = &t->posts;
    if (!post)
        return NULL;
    while (*last)
        last = &(*last)->next;
    *last = post;
    t->post_count++;
    post->is_head = tc_slice_has_prefix(start, "HEAD ");
    post->is_connect = tc_slice_has_prefix(start, "CONNECT ");
    return post;
}

void tc_http1_remove_post(struct tc_transport *t)
{
    struct tc_http1_post *post = t->posts;
    t->posts = post->next;
    t->post_count--;
    tc_bytes_free(&post->bytes);
    tc_bytes_free(&post->own_path);
    free(post);
}

/* ---- writing ---- */

static int write_posts(struct tc_transport *t, struct tc_transport_io *io)
{
    /* After its last byte the dialler's connection may be closed at any moment: nothing waits any more. */
    const bool writes_all = t->ended[0] || io->is_passive;
    if (t->in[0].is_flowing)
        return 0;
    for (struct tc_http1_post *post = t->posts; post && (post == t->posts || writes_all); post = post->next) {
        if (post->is_written)
            continue;
        post->is_written = true;
        if (tc_bytes_append(&io->wire[1], tc_bytes_slice(&post->bytes)))
            return TC_EMEMORY;
        tc_bytes_free(&post->bytes);
    }
    return 0;
}

static int write_replies(struct tc_transport *t, struct tc_bytes *wire)
{
    while (t->calls && t->calls->state >= TC_HTTP1_READY) {
        t->is_silent |= t->calls->state == TC_HTTP1_SILENT;
        if (!t->is_silent && tc_bytes_append(wire, tc_bytes_slice(&t->calls->reply)))
            return TC_EMEMORY;
        remove_call(t);
    }
    return 0;
}

/* The target sees a request that is collected only when it is complete, so it cannot ask for the body. */
static int write_continue(struct tc_transport *t, struct tc_bytes *wire)
{
    static const char go_on[] = "HTTP/1.1 100 Continue\r\n\r\n";
    struct tc_http1_incoming *in = &t->in[0];
    if (in->is_continued || in->is_flowing || t->calls || t->is_silent || !in->message.body.expects_continue ||
        in->message.head_len == 0)
        return 0;
    in->is_continued = true;
    return tc_bytes_append(wire, (struct tc_slice){(const uint8_t *)go_on, sizeof go_on - 1});
}

static int http1_flush(struct tc_transport *t, struct tc_transport_io *io)
{
    io->long_waits[0] = io->long_waits[1] = false;
    if (t->is_tunnel)
        return t->socket ? tc_websocket_flush(t->socket, io) : 0;
    if (write_posts(t, io) || write_replies(t, &io->wire[0]) || tc_http1_flow(t, 0, io) || tc_http1_flow(t, 1, io) ||
        write_continue(t, &io->wire[0]))
        return TC_EMEMORY;
    for (const struct tc_http1_call *call = t->calls; call; call = call->next) {
        io->long_waits[0] |= call->state == TC_HTTP1_ASKED;
        io->long_waits[1] |= call->state == TC_HTTP1_ANSWERED;
    }
    io->holds_end[1] = t->is_silent && !t->ended[0]; /* the end of the connection would be an empty answer */
    return 0;
}

/* ---- from the engine ---- */

/* Writes the message as it came, or with what the frame changed. */
static int write_message(const struct tc_http1_message *m, const struct tc_http_call *call, struct tc_bytes *out)
{
    const bool is_same_path = m->is_answer || tc_slices_equal(tc_http1_path(m), call->path);
    const bool is_same_status = !m->is_answer || call->status == m->status;
    if (is_same_path && is_same_status && tc_slices_equal(tc_http1_body(m), call->body))
        return tc_bytes_append(out, tc_bytes_slice(&m->raw));
    return tc_http1_rewrite((struct tc_slice){m->raw.data, m->head_len}, is_same_path ? NULL : &call->path,
                            is_same_status ? 0 : call->status, call->body, m->body.coding, out);
}

static int send_request(struct tc_transport *t, const struct tc_http_call *asked)
{
    struct tc_http1_call *call = tc_http1_find_call(t, asked->stream);
    struct tc_bytes bytes = {0};
    if (t->post_count >= TC_HTTP1_CALLS_MAX)
        return TC_ELIMIT;
    const int status = call ? write_message(&call->request, asked, &bytes) : make_request(t, asked, &bytes);
    struct tc_http1_post *post = status ? NULL : tc_http1_add_post(t, tc_bytes_slice(&bytes));
    if (!post) {
        tc_bytes_free(&bytes);
        return TC_EMEMORY;
    }
    post->bytes = bytes;
    if (call && call->state == TC_HTTP1_ASKED) { /* else it is a repetition */
        call->state = TC_HTTP1_POSTED;
        post->stream = call->stream;
    }
    return asked->stream == 0 ? tc_bytes_append(&post->own_path, asked->path) : 0;
}

/* An answer instead of the target's is allowed as long as the call waits. */
static int send_answer(struct tc_transport *t, const struct tc_http_call *answer)
{
    struct tc_http1_call *call = tc_http1_find_call(t, answer->stream);
    if (!call || call->state >= TC_HTTP1_READY || call->state == TC_HTTP1_FLOWING)
        return TC_EUNSUPPORTED;
    const int status = call->state == TC_HTTP1_ANSWERED ? write_message(&call->answer, answer, &call->reply)
                                                        : tc_http1_answer(answer->status, answer->body, &call->reply);
    if (status == 0)
        call->state = TC_HTTP1_READY;
    return status;
}

static int http1_send(struct tc_transport *t, unsigned side, struct tc_slice frame)
{
    struct tc_http_call call;
    if (tc_call_read(frame, &call))
        return TC_EMALFORMED;
    if (call.stream >= TC_CALL_OWN)
        return 0;
    if (t->socket && call.part == TC_CALL_SOCKET)
        return tc_websocket_send(t->socket, side, &call);
    if (call.part != (side == 1 ? TC_CALL_REQUEST : TC_CALL_ANSWER) || t->is_tunnel)
        return TC_EUNSUPPORTED; /* the target cannot ask anything on this connection */
    return side == 1 ? send_request(t, &call) : send_answer(t, &call);
}

static void drop_call(struct tc_transport *t, unsigned side, struct tc_http1_call *call)
{
    if (!call || call->state != (side == 0 ? TC_HTTP1_ASKED : TC_HTTP1_ANSWERED))
        return;
    const uint16_t status = t->options.dropped_status;
    const bool is_answered =
        status != TC_HTTP_SILENT && tc_http1_answer(status, (struct tc_slice){NULL, 0}, &call->reply) == 0;
    call->state = is_answered ? TC_HTTP1_READY : TC_HTTP1_SILENT;
}

static void http1_drop(struct tc_transport *t, unsigned side, struct tc_slice frame)
{
    struct tc_http_call dropped;
    if (tc_call_read(frame, &dropped) || dropped.stream == TC_CALL_PASSED)
        return;
    if (dropped.part != TC_CALL_SOCKET)
        drop_call(t, side, tc_http1_find_call(t, dropped.stream));
    else if (t->socket)
        tc_websocket_drop(t->socket, side, dropped.stream);
}

static bool http1_awaits_dropped(const struct tc_transport *t)
{
    return t->is_silent && !t->ended[0];
}

static void http1_drop_waiting(struct tc_transport *t, unsigned side)
{
    if (t->socket)
        tc_websocket_drop(t->socket, side, TC_CALL_PASSED);
    for (struct tc_http1_call *call = t->calls; call; call = call->next)
        drop_call(t, side, call);
}

/* ---- the class ---- */

static struct tc_transport *http1_create(const struct tc_transport_config *config)
{
    struct tc_transport *t = calloc(1, sizeof *t);
    if (t)
        t->options = *config->http;
    return t;
}

static void http1_destroy(struct tc_transport *t)
{
    while (t->posts)
        tc_http1_remove_post(t);
    while (t->calls)
        remove_call(t);
    for (size_t i = 0; i < TC_HTTP1_PATHS_MAX; i++) {
        tc_bytes_free(&t->patterns[i].path);
        tc_bytes_free(&t->patterns[i].head);
    }
    tc_http1_free(&t->in[0].message);
    tc_http1_free(&t->in[1].message);
    tc_websocket_free(t->socket);
    free(t);
}

const struct tc_transport_class tc_http1_version = {
    .create = http1_create,
    .receive = tc_http1_receive,
    .send = http1_send,
    .flush = http1_flush,
    .drop_waiting = http1_drop_waiting,
    .drop = http1_drop,
    .awaits_dropped = http1_awaits_dropped,
    .end = tc_http1_end,
    .destroy = http1_destroy,
};
