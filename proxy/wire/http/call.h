/* Frames that the HTTP transport hands to the engine: one for each request, for each answer, and for each message of a
 * gRPC stream or a WebSocket. The engine forwards, delays, drops, repeats and changes them like any other frame; the
 * transport turns them into HTTP again, with its own header compression and flow control on each side.
 *
 *    0        4      5        9        11          13
 *   +--------+------+--------+--------+-----------+------+------+
 *   | length | kind | stream | status | path size | path | body |      integers are big-endian
 *   +--------+------+--------+--------+-----------+------+------+
 *
 * length: bytes after it. stream: the call that request and answer belong to, or the number of a WebSocket's message;
 * unique in its connection pair; 0 in a frame that a script made: a call of its own, answered with TC_CALL_OWN, or a
 * message of an open stream. status: of an answer; a WebSocket's opcode; 0 in most requests. path: of the request, also
 * in its answers and in the WebSocket that it opened ("/prepare", "/ordering.Gorums/NodeStream"). body: a whole body,
 * or one message without the framing of gRPC or WebSocket; inflated if it came in gzip, deflate or zstd. */
#ifndef TC_CALL_H
#define TC_CALL_H

#include "proxy/protocol/transport.h"

#define TC_CALL_HEAD     13
#define TC_CALL_BODY_MAX ((size_t)TC_LARGE_FRAME_MAX - TC_CALL_HEAD - UINT16_MAX) /* bytes; fits beside any path */

#define TC_CALL_PASSED UINT32_MAX       /* stream of a frame in tc_transport_io.passed: sending it does nothing */
#define TC_CALL_OWN    (UINT32_MAX - 1) /* stream of the answer to a script's call: likewise, but scripts get it */

#define TC_CALL_TUNNEL      101  /* status of the answer after which a connection passes unread */
#define TC_CALL_LONG        413  /* status of a request or WebSocket message that lacks its body, which is too long */
#define TC_CALL_LONG_ANSWER 1413 /* the same of an answer */

/* A WebSocket's messages are TC_CALL_SOCKET in both directions, and are described like requests. */
enum tc_call_part { TC_CALL_REQUEST = 1, TC_CALL_ANSWER = 2, TC_CALL_SOCKET = 3 };

struct tc_http_call {
    enum tc_call_part part;
    uint32_t stream;
    uint16_t status;
    struct tc_slice path, body; /* borrowed from the frame */
};

static inline bool tc_call_is_long(const struct tc_http_call *call)
{
    return call->status == (call->part == TC_CALL_ANSWER ? TC_CALL_LONG_ANSWER : TC_CALL_LONG);
}

/* tc_protocol.frame for these frames. */
int64_t tc_call_frame(struct tc_slice in);

/* Reads one whole frame. TC_EMALFORMED. */
int tc_call_read(struct tc_slice frame, struct tc_http_call *out);

/* Size of the frame, and writes it to `at` (of that size). The caller checks TC_LARGE_FRAME_MAX. */
size_t tc_call_size(const struct tc_http_call *call);
void tc_call_write(const struct tc_http_call *call, uint8_t *at);

/* The stream of a frame, of at least TC_CALL_HEAD bytes. */
uint32_t tc_call_stream(const uint8_t *frame);
void tc_call_set_stream(uint8_t *frame, uint32_t stream);

/* Appends the frame. A call that exceeds TC_LARGE_FRAME_MAX gets one without its body: *is_long is then true.
 * TC_EMEMORY. */
int tc_call_append(struct tc_http_call call, struct tc_bytes *frames, bool *is_long);

/* Hands out a message that was received on `side`: for a verdict, or to the observers if its stream is TC_CALL_PASSED.
 * TC_EMEMORY. */
int tc_call_hand_out(struct tc_http_call call, unsigned side, struct tc_transport_io *io);

/* Tells the observers of a message of at least `len` bytes that is forwarded without being decoded. TC_EMEMORY. */
int tc_call_report_long(struct tc_http_call call, uint64_t len, unsigned side, struct tc_transport_io *io);

/* The stream that follows `last`: not 0, TC_CALL_OWN or TC_CALL_PASSED. */
static inline uint32_t tc_call_next_stream(uint32_t last)
{
    return last % (TC_CALL_OWN - 1) + 1;
}

#endif
