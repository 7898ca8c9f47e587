/* HTTP/1.1 on both sides of a pair.
 *
 *    dialler ── request ─→ call ── frame ─→ engine ── frame ─→ post ── request ─→ target
 *    dialler ←─ answer ─── call ←─ frame ── engine ←─ frame ──────── answer ───── target
 *
 * `calls` are the dialler's requests in their order, in which it gets the answers. `posts` are the requests to the
 * target in the order of sending, in which the answers arrive; the next one is sent when the one before was answered,
 * because some servers drop requests that come earlier. */
#include "call.h"
#include "http.h"
#include "http1_message.h"

#include <stdlib.h>
#include <string.h>

#define CALLS_MAX 1024 /* requests of a connection that wait for answers, in either list */
#define PATHS_MAX 8    /* heads that are kept as patterns for scripted requests */

const struct tc_http_options tc_http_defaults = {.dropped_status = 200, .dropped_grpc_status = 14};

enum call_state {
    CALL_ASKED = 0, /* the engine has the request */
    CALL_POSTED,    /* it was forwarded */
    CALL_ANSWERED,  /* the engine has the answer */
    CALL_READY      /* `reply` can be written */
};

struct call {
    struct call *next;
    uint32_t stream;
    enum call_state state;
    struct tc_http1_message request, answer;
    struct tc_bytes reply;
};

struct post {
    struct post *next;
    uint32_t stream; /* 0: the answer is discarded */
    bool is_head, is_written;
    struct tc_bytes bytes;
};

/* The newest request's head for a path. */
struct pattern {
    struct tc_bytes path, head;
};

struct tc_transport {
    struct tc_http_options options;
    uint32_t last_stream;
    struct tc_http1_message in[2];
    struct call *calls;
    struct post *posts;
    size_t call_count, post_count;
    struct pattern patterns[PATHS_MAX];
    size_t pattern_count;    /* of all so far: the oldest is replaced */
    bool continued;          /* the incomplete request was told to go on */
    bool ended[2];           /* the side has sent its last byte */
    bool is_tunnel;          /* after an upgrade: bytes pass as they are */
    uint64_t long_passed[2]; /* for the caller's tc_transport_io */
};

static struct tc_transport *http1_create(const struct tc_transport_config *config)
{
    struct tc_transport *t = calloc(1, sizeof *t);
    if (t)
        t->options = config->http ? *config->http : tc_http_defaults;
    return t;
}

static int http1_start(struct tc_transport *t, struct tc_transport_io *io, struct tc_error *err)
{
    return 0;
}

static void free_call(struct call *call)
{
    tc_http1_free(&call->request);
    tc_http1_free(&call->answer);
    tc_bytes_free(&call->reply);
    free(call);
}

static void free_post(struct post *post)
{
    tc_bytes_free(&post->bytes);
    free(post);
}

static struct call *find_call(const struct tc_transport *t, uint32_t stream)
{
    struct call *call = t->calls;
    while (call && call->stream != stream)
        call = call->next;
    return stream == 0 ? NULL : call;
}

static bool is_same(struct tc_slice a, struct tc_slice b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

/* ---- patterns for scripted requests ---- */

static int keep_pattern(struct tc_transport *t, const struct tc_http1_message *request)
{
    const struct tc_slice path = tc_http1_path(request);
    struct pattern *kept = NULL;
    for (size_t i = 0; i < PATHS_MAX && !kept; i++)
        if (t->patterns[i].head.len > 0 && is_same(tc_bytes_slice(&t->patterns[i].path), path))
            kept = &t->patterns[i];
    if (!kept)
        kept = &t->patterns[t->pattern_count++ % PATHS_MAX];
    kept->path.len = kept->head.len = 0;
    const int failed = tc_bytes_append(&kept->path, path) ||
                       tc_bytes_append(&kept->head, (struct tc_slice){request->raw.data, request->head_len});
    return failed ? TC_EMEMORY : 0;
}

/* Makes a request like the newest one to the same path, else like any to this node. */
static int make_request(const struct tc_transport *t, const struct tc_http_call *call, struct tc_bytes *out)
{
    static const char plain[] = "POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n\r\n";
    struct tc_slice head = {(const uint8_t *)plain, sizeof plain - 1};
    for (size_t i = 0; i < PATHS_MAX; i++) {
        const struct pattern *kept = &t->patterns[i];
        if (kept->head.len > 0 && is_same(tc_bytes_slice(&kept->path), call->path))
            return tc_http1_rewrite(tc_bytes_slice(&kept->head), NULL, 0, call->body, out);
        if (kept->head.len > 5 && memcmp(kept->head.data, "POST ", 5) == 0)
            head = tc_bytes_slice(&kept->head);
    }
    return tc_http1_rewrite(head, &call->path, 0, call->body, out);
}

/* ---- from the dialler ---- */

static int receive_request(struct tc_transport *t, struct tc_transport_io *io)
{
    struct call *call = t->call_count < CALLS_MAX ? calloc(1, sizeof *call) : NULL;
    if (!call)
        return t->call_count < CALLS_MAX ? TC_EMEMORY : TC_ELIMIT;
    struct call **last = &t->calls;
    while (*last)
        last = &(*last)->next;
    *last = call;
    t->call_count++;
    t->last_stream += t->last_stream == UINT32_MAX ? 2 : 1;
    call->stream = t->last_stream;
    call->request = t->in[0];
    t->in[0] = (struct tc_http1_message){0};
    t->continued = false;
    const struct tc_http_call asked = {.part = TC_CALL_REQUEST,
                                       .stream = call->stream,
                                       .path = tc_http1_path(&call->request),
                                       .body = tc_http1_body(&call->request)};
    bool is_long;
    const int status = tc_call_append(asked, &io->frames[0], &is_long);
    return status ? status : keep_pattern(t, &call->request);
}

/* ---- from the target ---- */

static struct post *take_post(struct tc_transport *t)
{
    struct post *post = t->posts;
    t->posts = post->next;
    t->post_count--;
    return post;
}

/* Hands out the answer to the first post. */
static int receive_answer(struct tc_transport *t, struct tc_transport_io *io)
{
    struct post *post = take_post(t);
    struct call *call = find_call(t, post->stream);
    free_post(post);
    if (!call || call->state != CALL_POSTED) {
        tc_http1_free(&t->in[1]);
        return 0;
    }
    call->answer = t->in[1];
    call->state = CALL_ANSWERED;
    t->in[1] = (struct tc_http1_message){0};
    bool is_long;
    return tc_call_append((struct tc_http_call){.part = TC_CALL_ANSWER,
                                                .stream = call->stream,
                                                .status = call->answer.status,
                                                .path = tc_http1_path(&call->request),
                                                .body = tc_http1_body(&call->answer)},
                          &io->frames[1], &is_long);
}

/* An answer that no request asked for, as some servers send before they close an idle connection. */
static int pass_unasked(struct tc_transport *t, struct tc_transport_io *io)
{
    const int status = t->calls ? 0 : tc_bytes_append(&io->wire[0], tc_bytes_slice(&t->in[1].raw));
    tc_http1_free(&t->in[1]);
    return status;
}

/* Status 101: the connection speaks another protocol from here on. The answer is written at once; its frame only tells
 * the engine's observers that what follows is not read. */
static int begin_tunnel(struct tc_transport *t, struct tc_transport_io *io)
{
    t->is_tunnel = true;
    const int status = tc_bytes_append(&io->wire[0], tc_bytes_slice(&t->in[1].raw));
    const struct tc_http_call answer = {.part = TC_CALL_ANSWER, .stream = UINT32_MAX, .status = TC_CALL_TUNNEL};
    bool is_long;
    tc_http1_free(&t->in[1]);
    return status ? status : tc_call_append(answer, &io->frames[1], &is_long);
}

static int handle_message(struct tc_transport *t, unsigned side, struct tc_transport_io *io)
{
    if (side == 0)
        return receive_request(t, io);
    const uint16_t status = t->in[1].status;
    if (status == 101)
        return begin_tunnel(t, io);
    if (status < 200) { /* the dialler was told to go on here, and its whole request was forwarded */
        tc_http1_free(&t->in[1]);
        return 0;
    }
    return t->posts && t->posts->is_written ? receive_answer(t, io) : pass_unasked(t, io);
}

/* ---- writing ---- */

static int write_posts(struct tc_transport *t, struct tc_bytes *wire)
{
    /* After its last byte the dialler's connection may be closed at any moment: nothing waits any more. */
    for (struct post *post = t->posts; post && (post == t->posts || t->ended[0]); post = post->next) {
        if (post->is_written)
            continue;
        post->is_written = true;
        if (tc_bytes_append(wire, tc_bytes_slice(&post->bytes)))
            return TC_EMEMORY;
        tc_bytes_free(&post->bytes);
    }
    return 0;
}

static int write_replies(struct tc_transport *t, struct tc_bytes *wire)
{
    while (t->calls && t->calls->state == CALL_READY) {
        struct call *call = t->calls;
        t->calls = call->next;
        t->call_count--;
        const int status = tc_bytes_append(wire, tc_bytes_slice(&call->reply));
        free_call(call);
        if (status)
            return status;
    }
    return 0;
}

/* A dialler that expects it sends the body only after this. The target gets the whole request at once. */
static int write_continue(struct tc_transport *t, struct tc_bytes *wire)
{
    static const char go_on[] = "HTTP/1.1 100 Continue\r\n\r\n";
    if (t->continued || t->calls || !t->in[0].expects_continue || t->in[0].head_len == 0)
        return 0;
    t->continued = true;
    return tc_bytes_append(wire, (struct tc_slice){(const uint8_t *)go_on, sizeof go_on - 1});
}

static int http1_flush(struct tc_transport *t, struct tc_transport_io *io)
{
    if (write_posts(t, &io->wire[1]) || write_replies(t, &io->wire[0]) || write_continue(t, &io->wire[0]))
        return TC_EMEMORY;
    io->long_waits[0] = io->long_waits[1] = false;
    for (const struct call *call = t->calls; call; call = call->next) {
        io->long_waits[0] |= call->state == CALL_ASKED;
        io->long_waits[1] |= call->state == CALL_ANSWERED;
    }
    for (unsigned side = 0; side < 2; side++) {
        if (t->long_passed[side] > 0)
            io->long_passed[side] = t->long_passed[side];
        t->long_passed[side] = 0;
    }
    return 0;
}

static int http1_receive(struct tc_transport *t, unsigned side, struct tc_slice wire, struct tc_transport_io *io,
                         struct tc_error *err)
{
    int status = 0;
    while (status == 0 && wire.len > 0) {
        struct tc_http1_message *in = &t->in[side];
        if (t->is_tunnel) {
            status = tc_bytes_append(&io->wire[!side], wire);
            break;
        }
        in->is_answer = side == 1;
        in->is_answer_to_head = side == 1 && t->posts && t->posts->is_head;
        status = tc_http1_read(in, &wire, err);
        if (status == 0 && in->state == TC_HTTP1_DONE)
            status = handle_message(t, side, io);
        if (status == TC_ELIMIT && err->code == 0)
            tc_error_set(err, status, "more than %d requests wait for their answers", CALLS_MAX);
    }
    return status ? status : http1_flush(t, io);
}

/* An answer may end with the connection. What is incomplete is passed on, so that the dialler sees what the target
 * did. */
static int http1_end(struct tc_transport *t, unsigned side, struct tc_transport_io *io, struct tc_error *err)
{
    struct tc_http1_message *in = &t->in[side];
    int status = 0;
    t->ended[side] = true;
    if (side == 1 && in->state == TC_HTTP1_REST) {
        in->state = TC_HTTP1_DONE;
        status = handle_message(t, side, io);
    } else if (side == 1 && in->raw.len > 0) {
        const struct post *post = t->posts;
        if (post && t->calls && t->calls->stream == post->stream && t->calls->state == CALL_POSTED)
            status = tc_bytes_append(&io->wire[0], tc_bytes_slice(&in->raw));
        tc_http1_free(in);
    }
    return status ? status : http1_flush(t, io);
}

/* ---- from the engine ---- */

/* Writes the message as it came, or with what the frame changed. */
static int write_message(struct tc_transport *t, const struct tc_http1_message *m, const struct tc_http_call *call,
                         struct tc_bytes *out)
{
    const struct tc_slice body = tc_http1_body(m), head = {m->raw.data, m->head_len}, path = tc_http1_path(m);
    const bool was_long = TC_CALL_HEAD + call->path.len + body.len > TC_FRAME_MAX;
    const bool is_same_path = m->is_answer || is_same(path, call->path);
    const bool is_same_status = !m->is_answer || call->status == m->status;
    if (was_long && call->body.len == 0)
        t->long_passed[m->is_answer] = m->raw.len;
    if (is_same_path && is_same_status && (is_same(body, call->body) || (was_long && call->body.len == 0)))
        return tc_bytes_append(out, tc_bytes_slice(&m->raw));
    return tc_http1_rewrite(head, is_same_path ? NULL : &call->path, is_same_status ? 0 : call->status, call->body,
                            out);
}

static int send_request(struct tc_transport *t, const struct tc_http_call *asked)
{
    struct call *call = find_call(t, asked->stream);
    if (t->post_count >= CALLS_MAX)
        return TC_ELIMIT;
    struct post *post = calloc(1, sizeof *post);
    if (!post)
        return TC_EMEMORY;
    const int status =
        call ? write_message(t, &call->request, asked, &post->bytes) : make_request(t, asked, &post->bytes);
    if (status) {
        free_post(post);
        return status;
    }
    post->is_head = post->bytes.len > 5 && memcmp(post->bytes.data, "HEAD ", 5) == 0;
    if (call && call->state == CALL_ASKED) { /* else it is a repetition */
        call->state = CALL_POSTED;
        post->stream = call->stream;
    }
    struct post **last = &t->posts;
    while (*last)
        last = &(*last)->next;
    *last = post;
    t->post_count++;
    return 0;
}

/* An answer instead of the target's is allowed as long as the call waits. */
static int send_answer(struct tc_transport *t, const struct tc_http_call *answer)
{
    struct call *call = find_call(t, answer->stream);
    if (!call || call->state == CALL_READY)
        return TC_EUNSUPPORTED;
    const int status = call->state == CALL_ANSWERED ? write_message(t, &call->answer, answer, &call->reply)
                                                    : tc_http1_answer(answer->status, answer->body, &call->reply);
    if (status == 0)
        call->state = CALL_READY;
    return status;
}

static int http1_send(struct tc_transport *t, unsigned side, struct tc_slice frame)
{
    struct tc_http_call call;
    if (tc_call_read(frame, &call))
        return TC_EMALFORMED;
    if (t->is_tunnel && call.status == TC_CALL_TUNNEL)
        return 0;
    if ((call.part == TC_CALL_REQUEST) != (side == 1) || t->is_tunnel)
        return TC_EUNSUPPORTED; /* the target cannot ask anything on this connection */
    return side == 1 ? send_request(t, &call) : send_answer(t, &call);
}

/* Answers in place of a request or answer that was dropped. */
static void answer_dropped(struct tc_transport *t, struct call *call)
{
    call->reply.len = 0;
    if (tc_http1_answer(t->options.dropped_status, (struct tc_slice){NULL, 0}, &call->reply) == 0)
        call->state = CALL_READY;
}

static void http1_drop(struct tc_transport *t, unsigned side, struct tc_slice frame)
{
    struct tc_http_call dropped;
    struct call *call = tc_call_read(frame, &dropped) ? NULL : find_call(t, dropped.stream);
    if (call && call->state == (side == 0 ? CALL_ASKED : CALL_ANSWERED))
        answer_dropped(t, call);
}

static void http1_drop_waiting(struct tc_transport *t, unsigned side)
{
    for (struct call *call = t->calls; call; call = call->next)
        if (call->state == (side == 0 ? CALL_ASKED : CALL_ANSWERED))
            answer_dropped(t, call);
}

static bool http1_is_open(const struct tc_transport *t)
{
    return true;
}

static const uint8_t *http1_get_key(const struct tc_transport *t, unsigned side)
{
    return NULL;
}

static void http1_destroy(struct tc_transport *t)
{
    if (!t)
        return;
    while (t->posts)
        free_post(take_post(t));
    while (t->calls) {
        struct call *call = t->calls;
        t->calls = call->next;
        free_call(call);
    }
    for (size_t i = 0; i < PATHS_MAX; i++) {
        tc_bytes_free(&t->patterns[i].path);
        tc_bytes_free(&t->patterns[i].head);
    }
    tc_http1_free(&t->in[0]);
    tc_http1_free(&t->in[1]);
    free(t);
}

const struct tc_transport_class tc_http1_transport = {
    .name = "http",
    .create = http1_create,
    .start = http1_start,
    .receive = http1_receive,
    .send = http1_send,
    .flush = http1_flush,
    .drop_waiting = http1_drop_waiting,
    .drop = http1_drop,
    .end = http1_end,
    .open = http1_is_open,
    .peer = http1_get_key,
    .destroy = http1_destroy,
};
