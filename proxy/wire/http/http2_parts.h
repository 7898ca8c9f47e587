/* Shared by the files http2*.c.
 *
 *    dialler ─→ sessions[0], a server ─→ call.flows[0] ─→ engine ─→ out ─→ sessions[1], a client ─→ target
 *
 * and back through flows[1]. Each session has its own numbers of streams, header compression and windows. */
#ifndef TC_HTTP2_PARTS_H
#define TC_HTTP2_PARTS_H

#include "call.h"
#include "http.h"

#include <nghttp2/nghttp2.h>

#define TC_HTTP2_MESSAGE_MAX ((size_t)64 << 20) /* bytes */
#define TC_HTTP2_CALLS_MAX   1024               /* open at the same time */
#define TC_HTTP2_PATHS_MAX   8                  /* their newest headers are patterns for scripted requests */
#define TC_HTTP2_PACKED_KEPT 16

/* A list of headers in their order. Zeroed: empty. */
struct tc_headers {
    struct tc_bytes bytes;
    size_t count;
};

/* A gRPC message that the engine has as a frame. */
struct tc_flow_message {
    uint64_t hash;         /* of its bytes */
    bool is_packed;        /* compressed by gRPC */
    struct tc_bytes whole; /* if it fits no frame */
};

/* What one end of a call sends. */
struct tc_flow {
    struct tc_headers head, trailers;
    bool has_head;      /* the head is complete */
    bool is_submitted;  /* … and was passed on */
    bool has_ended;     /* its last byte has arrived */
    bool is_finished;   /* `out` has the last byte */
    bool is_written;    /* … and nghttp2 has taken it */
    bool is_deferred;   /* nghttp2 waits for more of `out` */
    struct tc_bytes in; /* an incomplete message */
    struct tc_bytes out;
    size_t out_at;     /* bytes of `out` that were written */
    size_t unconsumed; /* bytes received, for which the window was not opened again */
    struct tc_flow_message *messages;
    size_t message_count, message_size;
    uint32_t received, sent;                    /* messages */
    uint64_t packed_kept[TC_HTTP2_PACKED_KEPT]; /* hashes of the last compressed messages sent, for repetitions */
    uint32_t packed_next;
};

struct tc_http2_call {
    struct tc_http2_call *next;
    uint32_t stream;   /* in frames; 0: made here, its answer is discarded */
    int32_t ids[2];    /* of the sessions' streams; 0: none */
    bool is_closed[2]; /* no stream, or it has ended */
    bool is_grpc;      /* else a body is one message */
    bool is_answered;  /* from here: what the target still sends is discarded */
    bool is_refused;   /* the target takes no more streams */
    struct tc_flow flows[2];
};

/* The user data of a session. */
struct tc_http2_end {
    struct tc_transport *t;
    unsigned side;
};

struct tc_transport {
    struct tc_http_options options;
    nghttp2_session *sessions[2];
    struct tc_http2_end ends[2];
    struct tc_http2_call *calls; /* the newest first */
    uint32_t last_stream;
    struct tc_headers patterns[TC_HTTP2_PATHS_MAX];
    size_t pattern_count;    /* of all so far: the oldest is replaced */
    struct tc_bytes *frames; /* of the current call of `receive` */
    struct tc_error *err;    /* … too; `code` is set if a callback failed */
    uint64_t long_passed[2]; /* for the caller's tc_transport_io */
    bool has_goaway[2];      /* the other side's GOAWAY was passed on to this one */
    uint32_t violated;       /* why nghttp2 has ended a session: the code of its GOAWAY; 0: it has not */
    char complaint[128];     /* … in its words, if there are any */
};

/* ---- http2_headers.c ---- */

int tc_headers_add(struct tc_headers *headers, struct tc_slice name, struct tc_slice value, uint8_t flags);
int tc_headers_add_text(struct tc_headers *headers, const char *name, const char *value);
int tc_headers_copy(const struct tc_headers *from, struct tc_headers *to);
/* The first value of this name; {NULL, 0}: none. Borrowed. */
struct tc_slice tc_headers_get(const struct tc_headers *headers, const char *name);
/* Replaces a value; without `value` removes the header. TC_EMEMORY. */
int tc_headers_set(struct tc_headers *headers, const char *name, const struct tc_slice *value);
bool tc_http2_is_grpc(const struct tc_headers *headers); /* by their content type */
/* As nghttp2 takes them, which the caller frees. Its texts are borrowed. NULL: out of memory. */
nghttp2_nv *tc_headers_list(const struct tc_headers *headers);
void tc_headers_free(struct tc_headers *headers);

/* ---- http2_flow.c ---- */

/* Notes a message that was handed out. TC_EMEMORY. */
int tc_flow_keep(struct tc_flow *flow, struct tc_slice body, bool is_packed, bool is_long);
/* True if the engine has a message with these bytes. */
bool tc_flow_has(struct tc_flow *flow, struct tc_slice body);
/* The engine has dropped, replaced or returned the message with these bytes. False: it had none such. */
bool tc_flow_resolve(struct tc_flow *flow, struct tc_slice body);
/* Appends a message to `out`, as it came or changed. *long_len: its length if it fits no frame. TC_EMEMORY. */
int tc_flow_send(struct tc_flow *flow, bool is_grpc, struct tc_slice body, uint64_t *long_len);
void tc_flow_forget(struct tc_flow *flow); /* all messages that the engine has */
void tc_flow_free(struct tc_flow *flow);

/* ---- http2_call.c ---- */

struct tc_http2_call *tc_http2_add_call(struct tc_transport *t); /* NULL: out of memory */
void tc_http2_free_call(struct tc_http2_call *call);

/* Passes the headers that arrived on `side` on to the other. TC_EMEMORY. */
int tc_http2_submit(struct tc_transport *t, struct tc_http2_call *call, unsigned side);
/* Lets nghttp2 read on in `out`. */
void tc_http2_resume(struct tc_transport *t, struct tc_http2_call *call, unsigned side);
/* Ends the flow from `side` if all its messages are settled. A call is answered if its only message was dropped. */
int tc_http2_settle(struct tc_transport *t, struct tc_http2_call *call, unsigned side);
/* Answers in the target's place: with `body`, or if that is NULL as configured for dropped requests. TC_EMEMORY. */
int tc_http2_answer(struct tc_transport *t, struct tc_http2_call *call, const struct tc_slice *body);
/* Ends the stream of this side at once. */
void tc_http2_reset(struct tc_transport *t, struct tc_http2_call *call, unsigned side, uint32_t code);
/* A call to the target; its answer is discarded. TC_EMEMORY. */
int tc_http2_call_target(struct tc_transport *t, const struct tc_http_call *request);

/* ---- http2_session.c ---- */

/* Creates both sessions. TC_EMEMORY. */
int tc_http2_open_sessions(struct tc_transport *t);

#endif
