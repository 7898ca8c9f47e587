/* A multiplexer: frames and byte streams over the standard input and output of a relay. Both ends use it, and neither
 * trusts the other.
 *
 * A stream joins a socket at one end with a socket at the other. Its sender stops reading while TC_MUX_WINDOW bytes
 * are not yet written at the other end, so a receiver that does not read slows its sender down, as TCP would.
 *
 * Between two processes of one machine, the relay lends the socket itself instead. It keeps a copy, so that the
 * connection does not end before the relay has restored the network, even if turncoat is killed. */
#ifndef TC_MUX_H
#define TC_MUX_H

#include "frames.h"
#include "proxy/base/net/loop.h"

#define TC_MUX_WINDOW      (128u << 10)
#define TC_MUX_BUDGET      (8u << 20) /* the same for all streams together */
#define TC_MUX_STREAMS_MAX 2048
#define TC_MUX_BUCKETS     256

struct tc_mux_frame {
    enum tc_mux_kind kind;
    uint32_t id;
    int32_t value;
    struct tc_slice payload;
    int fd; /* of a frame that arrives: a lent socket, which its handler must take or close; -1: none */
};

struct tc_mux_stream {
    struct tc_mux *mux;
    struct tc_mux_stream *next;
    struct tc_loop_watch watch;
    uint32_t id;
    int fd;         /* owned; -1: none */
    bool is_pumped; /* its bytes pass through the multiplexer. Else the socket is lent, or not connected yet */
    bool has_sent_finish, has_finish, is_shut; /* the latter two: FINISH has arrived, and was passed on */
    uint32_t unwritten;                        /* bytes that were sent, and for which no credit has come */
    uint32_t owed;                             /* bytes that were written, and for which no credit was sent */
    uint8_t *pending;                          /* bytes that the socket has not taken yet */
    uint32_t pending_len;
    /* For the owner: */
    struct tc_relay_ends ends;
    uint32_t tag;
};

struct tc_mux_config {
    struct tc_loop *loop;   /* the multiplexer takes its tc_loop_on_turn */
    int in_fd, out_fd;      /* borrowed; they may be the same socket */
    enum tc_mux_sender own; /* this end */
    bool can_lend;          /* both are one Unix socket, with the other end right behind it */
    /* Gets each frame except those of the streams. The payload has a size that suits the kind, and is borrowed. */
    void (*handle)(void *self, const struct tc_mux_frame *frame);
    void *self;
};

/* It must not move while it is open. */
struct tc_mux {
    struct tc_mux_config config;
    int reason;        /* why it has stopped working: EPIPE at the end of its input, EPROTO, or another errno */
    uint64_t heard_ns; /* when bytes last came, by the loop's clock */
    struct tc_loop_watch in_watch, out_watch;
    uint8_t *in, *out;
    size_t in_len, out_at, out_len;
    int lent_fd;     /* has arrived before its frame; -1: none */
    bool is_corked;  /* the frames of this turn of the loop are sent together, at its end */
    bool is_socket;  /* out_fd is */
    bool has_waiter; /* a stream waits for the budget or for room in `out` */
    struct tc_mux_stream *buckets[TC_MUX_BUCKETS];
    uint32_t stream_count, next_id;
    size_t unwritten, owed, pending; /* sums over the streams */
};

/* Makes the descriptors non-blocking. Returns 0 or an errno. Call tc_mux_close in either case. */
int tc_mux_open(struct tc_mux *mux, const struct tc_mux_config *config);
/* Closes the sockets of all streams. Safe on a zeroed one. */
void tc_mux_close(struct tc_mux *mux);

/* Sends a frame, or queues it. A failure sets mux->reason, after which nothing is sent. */
void tc_mux_send(struct tc_mux *mux, enum tc_mux_kind kind, uint32_t id, int32_t value, struct tc_slice payload);
static inline void tc_mux_tell(struct tc_mux *mux, enum tc_mux_kind kind, uint32_t id, int32_t value)
{
    tc_mux_send(mux, kind, id, value, (struct tc_slice){0});
}
#define TC_MUX_BYTES(object) ((struct tc_slice){(const uint8_t *)&(object), sizeof(object)})

/* True if so much waits to be sent that the sources of further bytes should wait, or lose them. */
bool tc_mux_is_congested(const struct tc_mux *mux);

/* Sends a frame with a copy of the stream's socket. False: it cannot do that now, and has sent nothing. */
bool tc_mux_lend(struct tc_mux_stream *stream, enum tc_mux_kind kind, struct tc_slice payload);

/* ---- streams.c ---- */

/* Adds a stream, and takes over the non-blocking socket, which may be -1. `id` is that of the other end's frame, or 0
 * for a new one. NULL, with the socket closed: there are too many, or the id is wrong. */
struct tc_mux_stream *tc_mux_add_stream(struct tc_mux *mux, uint32_t id, int fd);
struct tc_mux_stream *tc_mux_find_stream(const struct tc_mux *mux, uint32_t id); /* NULL: it has ended */
/* Iterates from NULL to NULL. Get the next one before you close a stream. */
struct tc_mux_stream *tc_mux_next_stream(const struct tc_mux *mux, const struct tc_mux_stream *stream);

/* Passes its bytes from now on. The stream frees itself when it ends, which may be within this call. */
void tc_mux_pump(struct tc_mux_stream *stream);
/* Frees it, and tells the other end. A socket that is not lent is reset. */
void tc_mux_reset(struct tc_mux_stream *stream);
/* Frees it, and tells nothing. */
void tc_mux_drop(struct tc_mux_stream *stream);

/* For mux.c. False: it is no frame of a stream. */
bool tc_mux_handle_stream(struct tc_mux *mux, const struct tc_mux_frame *frame);
void tc_mux_wake_streams(struct tc_mux *mux);

#endif
