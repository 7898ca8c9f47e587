/* Shared by http1.c and http1_receive.c: HTTP/1.1 on both sides of a pair.
 *
 *    dialler ── request ─→ call ── frame ─→ engine ── frame ─→ post ── request ─→ target
 *    dialler ←─ answer ─── call ←─ frame ── engine ←─ frame ──────── answer ───── target
 *
 * `calls` are the dialler's requests in their order, in which it gets the answers. `posts` are the requests to the
 * target in the order of sending, in which the answers arrive. During an attack the next one is sent when the one
 * before was answered, because some servers drop requests that come earlier. A message that flows (body.h) bypasses the
 * engine: its bytes are written as they come. */
#ifndef TC_HTTP1_PARTS_H
#define TC_HTTP1_PARTS_H

#include "http1_message.h"
#include "version.h"
#include "websocket.h"

#define TC_HTTP1_CALLS_MAX 1024 /* requests of a connection that wait for answers, in either list */
#define TC_HTTP1_PATHS_MAX 8    /* heads that are kept as patterns for scripted requests */

enum tc_http1_call_state {
    TC_HTTP1_ASKED = 0, /* the engine has the request */
    TC_HTTP1_POSTED,    /* it was forwarded */
    TC_HTTP1_FLOWING,   /* the answer is being written */
    TC_HTTP1_ANSWERED,  /* the engine has the answer */
    TC_HTTP1_READY,     /* `reply` can be written */
    TC_HTTP1_SILENT     /* it was dropped, and gets no answer */
};

struct tc_http1_call {
    struct tc_http1_call *next;
    uint32_t stream;
    enum tc_http1_call_state state;
    bool is_continued;                       /* status 100 was sent from here */
    struct tc_http1_message request, answer; /* of a request that flows, only the head */
    struct tc_bytes reply;
};

struct tc_http1_post {
    struct tc_http1_post *next;
    uint32_t stream; /* 0: the answer is discarded */
    bool is_head, is_connect, is_written;
    struct tc_bytes bytes;
    struct tc_bytes own_path; /* of a script's call, whose answer is handed out as TC_CALL_OWN; else empty */
};

/* The newest request's head for a path. */
struct tc_http1_pattern {
    struct tc_bytes path, head;
    enum tc_coding coding;
};

/* The message that a side is sending. Zeroed: none has begun. */
struct tc_http1_incoming {
    struct tc_http1_message message;
    bool is_flowing;
    bool is_discarded; /* … into nothing: the dialler does not wait for this answer */
    bool is_long;      /* … and its body is not kept for the observers */
    bool is_continued; /* status 100 was sent from here */
    size_t written;    /* bytes of message.raw */
};

struct tc_transport {
    struct tc_http_options options;
    uint32_t last_stream;
    struct tc_http1_incoming in[2];
    struct tc_http1_call *calls;
    struct tc_http1_post *posts;
    size_t call_count, post_count;
    struct tc_http1_pattern patterns[TC_HTTP1_PATHS_MAX];
    size_t pattern_count;        /* of all so far: the oldest is replaced */
    bool ended[2];               /* the side has sent its last byte */
    bool is_silent;              /* a call got no answer, so the dialler cannot get a later one */
    bool is_tunnel;              /* after an upgrade or CONNECT: no more HTTP */
    struct tc_websocket *socket; /* what reads the tunnel; NULL: its bytes pass as they are */
};

/* ---- http1.c ---- */

struct tc_http1_call *tc_http1_find_call(const struct tc_transport *t, uint32_t stream); /* NULL: none, or 0 */
/* Appends a call for this request, and keeps its head as a pattern. NULL: out of memory. */
struct tc_http1_call *tc_http1_add_call(struct tc_transport *t, const struct tc_http1_message *request);
/* Appends a post that has no bytes yet, for a request that begins with `start`. NULL: out of memory. */
struct tc_http1_post *tc_http1_add_post(struct tc_transport *t, struct tc_slice start);
void tc_http1_remove_post(struct tc_transport *t); /* the first */

/* ---- http1_receive.c ---- */

/* As the members of tc_transport_class. They write only what flows. */
int tc_http1_receive(struct tc_transport *t, unsigned side, struct tc_slice wire, struct tc_transport_io *io,
                     struct tc_error *err);
int tc_http1_end(struct tc_transport *t, unsigned side, struct tc_transport_io *io, struct tc_error *err);

/* Lets the incomplete message from `side` flow if it should and can, and writes what has come of it. TC_EMEMORY. */
int tc_http1_flow(struct tc_transport *t, unsigned side, struct tc_transport_io *io);

#endif
