/* The state of the layer yamux. yamux.c has its frames and windows, and yamux_streams.c what the streams carry. The
 * layer gossipsub calls the last three functions. */
#ifndef TC_LINK_YAMUX_H
#define TC_LINK_YAMUX_H

#include "libp2p.h"

#define TC_YAMUX_HEAD        12
#define TC_YAMUX_STREAMS_MAX 16384               /* open streams of a connection */
#define TC_YAMUX_BUFFER_MAX  ((size_t)128 << 20) /* bytes that wait in all streams of a connection */

enum tc_yamux_content {
    TC_YAMUX_BYTES = 0, /* The engine gets pieces as they come. */
    TC_YAMUX_APART,     /* The bytes pass apart from attacks. */
    TC_YAMUX_MESSAGES,  /* The engine gets each record as a piece with TC_PIECE_DIRECT. */
    TC_YAMUX_RECORDS    /* gossipsub gets each RPC as a piece with TC_PIECE_MESSAGE. */
};

/* What one side sends on a stream. */
struct tc_yamux_half {
    enum { TC_YAMUX_HEADER = 0, TC_YAMUX_LINES, TC_YAMUX_DATA } stage;
    bool has_data;           /* something has followed the negotiation */
    struct tc_bytes partial; /* an incomplete line or record */

    uint64_t held;                /* bytes that an attack has not delivered yet; of records: messages */
    uint64_t offset;              /* of the next byte to deliver */
    struct tc_yamux_early *early; /* pieces that have overtaken that byte, in their order */
    struct tc_bytes pending;      /* of TC_YAMUX_MESSAGES: a byte for each message from `offset` on; 1: it is held */

    struct tc_bytes queue; /* from `sent` on, bytes that wait for the receiver's window */
    size_t sent;
    int64_t credit; /* bytes that the sender may still send */
    int64_t window; /* bytes that the receiver still accepts */

    bool has_ended, is_end_forwarded, has_reset;
    uint32_t reset_code;
};

struct tc_yamux_stream {
    uint32_t id;
    unsigned opener; /* a side */
    enum tc_yamux_content content;
    struct tc_bytes name; /* the protocol that the opener has proposed last */
    bool is_broken;       /* an attack has taken bytes out of it, so both sides get a reset */
    bool is_marked;
    struct tc_yamux_stream *next_marked;
    struct tc_yamux_half halves[2];
};

/* What one side sends on the connection. */
struct tc_yamux_side {
    uint8_t head[TC_YAMUX_HEAD];
    size_t head_len;
    uint32_t stream, length, left; /* of the present frame; `left` counts the bytes of its data that are to come */
    uint16_t flags;

    bool has_closed; /* it has closed the connection, and will grant no more window */
    bool is_leaving; /* its Go Away waits behind its data */
    uint32_t leaving_code;
    uint64_t held; /* the sums over its halves */
    size_t queued;

    bool has_messages;       /* it has sent on a stream of TC_YAMUX_MESSAGES */
    uint32_t record_stream;  /* the stream on which it has sent its latest record; 0: none */
    struct tc_bytes records; /* records of an attack that wait for such a stream */
};

struct tc_yamux {
    struct tc_layer base;
    struct tc_yamux_side sides[2];
    struct tc_yamux_stream **streams; /* sorted by id */
    size_t stream_count, stream_size;
    struct tc_yamux_stream *first_marked, *last_marked;
    size_t buffered;   /* bytes of all incomplete records and early pieces */
    bool is_throttled; /* delayed messages have cost a stream some credit, so the next flush looks at all streams */
};

/* NULL: no such stream is open. Streams are freed only by a flush. */
struct tc_yamux_stream *tc_yamux_find_stream(const struct tc_yamux *y, uint32_t id);

/* Makes the next flush look at the stream. */
void tc_yamux_mark_stream(struct tc_yamux *y, struct tc_yamux_stream *s);

/* 0 if `len` more bytes may wait in the connection; else TC_ELIMIT. */
int tc_yamux_check_room(const struct tc_yamux *y, size_t len);

/* Queues bytes of the side `from` for the other side. TC_ELIMIT, TC_EMEMORY. */
int tc_yamux_queue_bytes(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, struct tc_slice bytes);

/* Begins a frame with `len` bytes of the side `from`, which the caller then hands down itself. That saves a copy.
 * False: they must be queued. */
bool tc_yamux_begin_data(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, size_t len);

/* Handles data of a stream. Errors as tc_layer_class.receive. */
int tc_yamux_receive_data(struct tc_yamux *y, struct tc_yamux_stream *s, unsigned from, struct tc_slice data);

/* Frees the stream and what waits in it. */
void tc_yamux_free_stream(struct tc_yamux *y, struct tc_yamux_stream *s);

/* The functions of tc_layer_class. */
int tc_yamux_send_piece(struct tc_layer *l, unsigned side, const struct tc_piece *piece);
void tc_yamux_drop_piece(struct tc_layer *l, unsigned side, const struct tc_piece *piece);
void tc_yamux_drop_waiting(struct tc_layer *l, unsigned side);
bool tc_yamux_can_send(const struct tc_layer *l, unsigned side);

/* Whether a piece from the engine is a message for a stream of its own protocol. */
bool tc_yamux_is_direct(const struct tc_layer *l, const struct tc_piece *piece);

/* Counts a message of a stream of records that goes to the engine (1) or has come back (-1). The end of the stream
 * waits for those in between. */
void tc_yamux_count_message(struct tc_layer *l, unsigned from, uint32_t stream, int change);

/* Sends the parts to `side` as one record. If `stream` is 0 or closed, the record takes the sender's present stream of
 * records, or waits for its next one. TC_ELIMIT, TC_EMEMORY. */
int tc_yamux_send_record(struct tc_layer *l, unsigned side, uint32_t stream, const struct tc_slice *parts,
                         size_t count);

#endif
