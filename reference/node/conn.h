/* One TCP connection of a reference node (replica or client). It receives frames and sends bytes through bounded
 * buffers.
 *
 * Sending only queues bytes until the owner calls tc_node_conn_flush, so that a replica can sync its disk first.
 * Callbacks may close their connection. The owner provides the memory, which must not move while the connection is
 * open. */
#ifndef TC_NODE_CONN_H
#define TC_NODE_CONN_H

#include "proxy/base/net/loop.h"
#include "proxy/base/types.h"

struct tc_node_conn;

/* Callbacks of the owner. `self` is the argument of tc_node_conn_open. */
struct tc_node_conn_ops {
    int64_t (*frame)(struct tc_slice in); /* the protocol's framing; NULL: received bytes are discarded */
    void (*connected)(void *self, struct tc_node_conn *conn); /* an outgoing connection is established; may be NULL */
    /* A whole frame, valid during the call. */
    void (*received)(void *self, struct tc_node_conn *conn, struct tc_slice frame);
    /* Called after the connection was closed, but not by tc_node_conn_close; `why` is a static text. */
    void (*closed)(void *self, struct tc_node_conn *conn, const char *why);
    size_t out_max; /* limit of queued bytes; the connection is closed if it is exceeded */
};

/* A byte queue: bytes from `start` to `end` are in use. */
struct tc_node_buffer {
    uint8_t *data;
    size_t start, end, capacity;
};

struct tc_node_conn {
    const struct tc_node_conn_ops *ops;
    void *self;
    struct tc_loop *loop;
    struct tc_loop_watch watch;
    struct tc_node_buffer in, out;
    int fd;              /* -1: closed, which the owner sets before the first opening */
    uint16_t node;       /* set by the owner: the node at the other end; TC_NODE_NONE: unknown */
    bool connecting;     /* outgoing, not yet established */
    bool blocked;        /* the socket's buffer is full */
    bool has_peer_ended; /* for the callback `closed`: the other side closed or reset the connection */
};

/* Takes over a connected or connecting socket (tc_connect_start) and watches it. TC_EIO: the socket was closed. */
int tc_node_conn_open(struct tc_node_conn *conn, struct tc_loop *loop, int fd, bool connecting,
                      const struct tc_node_conn_ops *ops, void *self);

/* Closes without a callback and discards queued bytes. Safe on a closed connection. */
void tc_node_conn_close(struct tc_node_conn *conn);

static inline bool tc_node_conn_is_up(const struct tc_node_conn *conn)
{
    return conn->fd >= 0 && !conn->connecting;
}

/* Queues bytes. TC_ELIMIT, TC_EMEMORY: out_max would be exceeded or memory is exhausted, so the connection was closed
 * with a callback. TC_EREFUSED: not connected, nothing was queued. */
int tc_node_conn_send(struct tc_node_conn *conn, struct tc_slice bytes);

/* Sends queued bytes until the socket's buffer is full; a later flush sends the rest. May close the connection. */
void tc_node_conn_flush(struct tc_node_conn *conn);

/* ---- the byte queue, also used for standard output ---- */

/* Reserves `len` bytes at the end. NULL: more than `max` would be in use, or memory is exhausted. */
uint8_t *tc_node_buffer_reserve(struct tc_node_buffer *buffer, size_t len, size_t max);
void tc_node_buffer_consume(struct tc_node_buffer *buffer, size_t len);
void tc_node_buffer_free(struct tc_node_buffer *buffer);

static inline size_t tc_node_buffer_len(const struct tc_node_buffer *buffer)
{
    return buffer->end - buffer->start;
}

#endif
