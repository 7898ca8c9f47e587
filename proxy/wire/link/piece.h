/* What the layers of a link hand to each other, and the frames in which the engine gets it from a link with names.
 *
 *    0        4       5        9           11              15
 *   +--------+-------+--------+-----------+---------------+------+----------+---------+
 *   | length | flags | stream | name size | envelope size | name | envelope | payload |     integers are big-endian
 *   +--------+-------+--------+-----------+---------------+------+----------+---------+
 *
 * The length counts the bytes after it. */
#ifndef TC_LINK_PIECE_H
#define TC_LINK_PIECE_H

#include "proxy/protocol/transport.h"

#define TC_PIECE_HEAD         15
#define TC_PIECE_NAME_MAX     1024               /* bytes */
#define TC_PIECE_ENVELOPE_MAX ((size_t)24 << 20) /* bytes */
#define TC_PIECE_PAYLOAD_MAX  ((size_t)32 << 20) /* bytes, also after decompression */

/* The name of the first frame of a dialler that was recognised by its key. Its payload is the node, in two bytes. It is
 * for the trace, which lacks the handshake, and is not sent. */
#define TC_PIECE_DIALLER "turncoat/dialler"

enum tc_piece_flag {
    TC_PIECE_OPEN = 1,     /* the sender opens or accepts the stream, before the payload */
    TC_PIECE_END = 2,      /* the sender closes its half of the stream, after the payload */
    TC_PIECE_RESET = 4,    /* the sender aborts the stream */
    TC_PIECE_MESSAGE = 8,  /* the payload is one whole message of the application, which a schema can read */
    TC_PIECE_PLAIN = 16,   /* the layer of compression could not read the payload, and leaves it as it is */
    TC_PIECE_SAME_ID = 32, /* a script asks that the changed message keep its id */
    TC_PIECE_DIRECT = 64   /* the message has a stream of its own protocol, and is not published by gossipsub */
};

/* A message, or some bytes of a stream. The slices are borrowed until the call that gets the piece returns. */
struct tc_piece {
    /* The engine keeps the order of the pieces of one stream, and of no others. 0: the connection itself. From the
     * engine, 0 also marks a message that a script has built or has taken from another connection. */
    uint32_t stream;
    uint8_t flags;        /* bit set of enum tc_piece_flag */
    struct tc_slice name; /* "istanbul/17", a topic, the protocol of a stream; empty below the layer that names it */
    /* What the layer of messages needs to send the payload again, on any connection. It stays as it is when a script
     * changes the payload, and is empty in a message that a script has built. A script can damage it. */
    struct tc_slice envelope;
    struct tc_slice payload;
};

/* tc_protocol.frame for these frames. */
int64_t tc_piece_frame(struct tc_slice in);

/* Reads one whole frame, from which `out` borrows. TC_EMALFORMED. */
int tc_piece_read(struct tc_slice frame, struct tc_piece *out);

/* The size of the frame in bytes; 0 if a part exceeds its limit. */
size_t tc_piece_size(const struct tc_piece *piece);

/* Writes the frame to `at`, which has room for tc_piece_size bytes. */
void tc_piece_write(const struct tc_piece *piece, uint8_t *at);

/* Appends the frame. TC_ELIMIT, TC_EMEMORY. */
int tc_piece_append(const struct tc_piece *piece, struct tc_bytes *frames);

/* False: the piece is no TC_PIECE_DIALLER. */
bool tc_piece_read_dialler(const struct tc_piece *piece, uint16_t *node);

/* The stream of a frame; 0 if it is too short to have one. */
uint32_t tc_piece_stream(struct tc_slice frame);

/* Sets the stream of a frame of at least TC_PIECE_HEAD bytes. */
void tc_piece_set_stream(uint8_t *frame, uint32_t stream);

#endif
