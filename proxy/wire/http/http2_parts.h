/* Shared by the files http2*.c.
 *
 *    dialler ─→ sessions[0], a server ─→ call.flows[0] ─→ engine ─→ out ─→ sessions[1], a client ─→ target
 *
 * and back through flows[1]. Each session has its own numbers of streams, header compression and windows. */
#ifndef TC_HTTP2_PARTS_H
#define TC_HTTP2_PARTS_H

#include "body.h"
#include "version.h"

#include <nghttp2/nghttp2.h>

#define TC_HTTP2_HEADERS_MAX ((size_t)1 << 20) /* bytes of a list of headers */
#define TC_HTTP2_CALLS_MAX   16384             /* open at the same time */
#define TC_HTTP2_PATHS_MAX   8                 /* their newest headers are patterns for scripted requests */
#define TC_HTTP2_PACKED_KEPT 16

/* A list of headers in their order. Zeroed: empty. */
struct tc_headers {
    struct tc_bytes bytes;
    size_t count;
};

/* A message that the engine has as a frame. */
struct tc_flow_message {
    uint64_t hash;          /* of the frame's body */
    uint8_t flags;          /* of gRPC's prefix; bit 0: compressed */
    struct tc_bytes packed; /* the bytes that came, if the frame has them inflated */
};

/* What one end of a call sends. */
struct tc_flow {
    struct tc_headers head, trailers;
    struct tc_body body;
    bool has_head;      /* the head is complete */
    bool is_submitted;  /* … and was passed on */
    bool has_ended;     /* its last byte has arrived */
    bool is_finished;   /* `out` has the last byte */
    bool is_written;    /* … and nghttp2 has taken it */
    bool is_deferred;   /* nghttp2 waits for more of `out` */
    bool is_flowing;    /* not gRPC: the body goes to `out` as it comes, and `in` is a copy for the observers */
    bool is_long;       /* … that was given up */
    uint64_t long_left; /* gRPC: bytes of a message that is too long, which go to `out` as they come */
    struct tc_bytes in; /* an incomplete message */
    struct tc_bytes out;
    size_t out_at;     /* bytes of `out` that were written */
    size_t unconsumed; /* bytes received, for which the window was not opened again */
    struct tc_flow_message *messages;
    size_t message_count, message_size;
    uint32_t received, sent;                    /* messages */
    uint64_t packed_kept[TC_HTTP2_PACKED_KEPT]; /* hashes of the last messages that did not inflate, for repetitions */
    uint32_t packed_next;
};

struct tc_http2_call {
    struct tc_http2_call *next;
    uint32_t stream; /* in frames; made here: TC_CALL_OWN for a script, 0 for a repetition, whose answer is discarded */
    int32_t ids[2];  /* of the sessions' streams; 0: none */
    bool is_closed[2];  /* no stream, or it has ended */
    bool is_grpc;       /* else a body is one message */
    bool is_continued;  /* status 100 was sent from here */
    bool must_reset[2]; /* the stream of this side ends with reset_code, after the messages that came before */
    uint32_t reset_code;
    bool is_answered; /* from here, or by silence: what the target still sends is discarded */
    bool is_refused;  /* the target takes no more streams */
    struct tc_flow flows[2];
};

/* The user data of a session. */
struct tc_http2_end {
    struct tc_transport *t;
    unsigned side;
    bool has_ended;        /* the node has sent its last byte */
    size_t payload_left;   /* bytes that nghttp2 reads before the next frame begins */
    struct tc_bytes frame; /* the beginning of that frame */
};

struct tc_transport {
    struct tc_http_options options;
    nghttp2_session *sessions[2];
    struct tc_http2_end ends[2];
    struct tc_http2_call *calls; /* the newest first */
    uint32_t last_stream;
    struct tc_headers patterns[TC_HTTP2_PATHS_MAX];
    size_t pattern_count;        /* of all so far: the oldest is replaced */
    struct tc_transport_io *io;  /* of the current call of `receive` */
    struct tc_error *err;        /* … too; `code` is set if a callback failed */
    struct tc_bytes controls[2]; /* frames of PING and GOAWAY that are to be written to this side */
    bool has_settings;           /* the target's first SETTINGS have arrived */
    bool has_target_sent;        /* headers or data, since it last answered a PING */
    bool has_written_data;       /* to the dialler, since its last PING */
    bool has_goaway;             /* the target has named its last stream */
    uint32_t goaway_id;          /* … for which the dialler was told this one */
    uint32_t violated;           /* why nghttp2 has ended a session: the code of its GOAWAY; 0: it has not */
    char complaint[128];         /* … in its words, if there are any */
};

/* ---- http2.c ---- */

/* Within `receive`: writes what its session and `controls` have for `side`. TC_EMEMORY. */
int tc_http2_write(struct tc_transport *t, unsigned side);

/* ---- http2_headers.c ---- */

/* TC_ELIMIT: the list would exceed TC_HTTP2_HEADERS_MAX; TC_EMEMORY. */
int tc_headers_add(struct tc_headers *headers, struct tc_slice name, struct tc_slice value, uint8_t flags);
int tc_headers_add_text(struct tc_headers *headers, const char *name, const char *value);
int tc_headers_copy(const struct tc_headers *from, struct tc_headers *to);
/* The first value of this name; {NULL, 0}: none. Borrowed. */
struct tc_slice tc_headers_get(const struct tc_headers *headers, const char *name);
/* Replaces a value; without `value` removes the header. TC_EMEMORY. */
int tc_headers_set(struct tc_headers *headers, const char *name, const struct tc_slice *value);
bool tc_http2_is_grpc(const struct tc_headers *headers); /* by their content type */
struct tc_body tc_headers_read_body(const struct tc_headers *headers);
/* As nghttp2 takes them, which the caller frees. Its texts are borrowed. NULL: out of memory. */
nghttp2_nv *tc_headers_list(const struct tc_headers *headers);
void tc_headers_free(struct tc_headers *headers);

/* ---- http2_flow.c ---- */

/* Notes a message that was handed out. Takes over `message.packed`. TC_EMEMORY. */
int tc_flow_keep(struct tc_flow *flow, struct tc_flow_message message, struct tc_slice body);
/* True if the engine has a message with these bytes. */
bool tc_flow_has(struct tc_flow *flow, struct tc_slice body);
/* The engine has dropped, replaced or returned the message with these bytes. False: it had none such. */
bool tc_flow_resolve(struct tc_flow *flow, struct tc_slice body);
/* Appends a message to `out`, as it came or changed. TC_EMEMORY. */
int tc_flow_send(struct tc_flow *flow, bool is_grpc, struct tc_slice body);
void tc_flow_forget(struct tc_flow *flow); /* all messages that the engine has */
void tc_flow_free(struct tc_flow *flow);

/* ---- http2_body.c ---- */

/* Each of these returns 0 or TC_EMEMORY. */

/* Handles bytes of DATA frames from `side`. */
int tc_http2_read_data(struct tc_transport *t, struct tc_http2_call *call, unsigned side, struct tc_slice data);
/* Begins to forward a plain body as it comes, if tc_body_should_flow says so. */
int tc_http2_try_flow(struct tc_transport *t, struct tc_http2_call *call, unsigned side,
                      const struct tc_transport_io *io);
/* Handles the end of a stream, which is also the end of a plain body. */
int tc_http2_end_flow(struct tc_transport *t, struct tc_http2_call *call, unsigned side);

/* ---- http2_control.c ---- */

/* Reads bytes from `side`; t->io and t->err are set. TC_EMALFORMED, TC_ELIMIT (reason in t->err), TC_EMEMORY. */
int tc_http2_read(struct tc_transport *t, unsigned side, struct tc_slice wire);

/* ---- http2_call.c ---- */

struct tc_http2_call *tc_http2_add_call(struct tc_transport *t); /* NULL: out of memory */
void tc_http2_free_call(struct tc_http2_call *call);

/* Passes the headers that arrived on `side` on to the other. TC_EMEMORY. */
int tc_http2_submit(struct tc_transport *t, struct tc_http2_call *call, unsigned side);
/* Lets nghttp2 read on in `out`. */
void tc_http2_resume(struct tc_transport *t, struct tc_http2_call *call, unsigned side);
/* Ends the flow from `side` if all its messages are settled. A call counts as dropped if its only message was. */
int tc_http2_settle(struct tc_transport *t, struct tc_http2_call *call, unsigned side);
/* Answers in the target's place: with `body`, or if that is NULL as configured for dropped calls. TC_EMEMORY. */
int tc_http2_answer(struct tc_transport *t, struct tc_http2_call *call, const struct tc_slice *body);
/* Sends the dialler an answer with a status of 1xx. TC_EMEMORY. */
int tc_http2_send_interim(struct tc_transport *t, const struct tc_http2_call *call, const struct tc_headers *head);
/* Ends the stream of this side at once. */
void tc_http2_reset(struct tc_transport *t, struct tc_http2_call *call, unsigned side, uint32_t code);
/* A call to the target; its answer is discarded. TC_EMEMORY. */
int tc_http2_call_target(struct tc_transport *t, const struct tc_http_call *request);

/* ---- http2_session.c ---- */

/* Creates both sessions. TC_EMEMORY. */
int tc_http2_open_sessions(struct tc_transport *t);

#endif
