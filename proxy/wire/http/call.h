/* Frames that the HTTP transports hand to the engine: one for each request, for each answer, and for each message of a
 * gRPC stream. The engine forwards, delays, drops, repeats and changes them like any other frame; the transports turn
 * them into HTTP/1.1 or HTTP/2 again, with its own connections, header compression and flow control on each side.
 *
 *    0        4      5        9        11          13
 *   +--------+------+--------+--------+-----------+------+------+
 *   | length | kind | stream | status | path size | path | body |      integers are big-endian
 *   +--------+------+--------+--------+-----------+------+------+
 *
 * length: bytes after it. stream: the call that request and answer belong to, unique in its connection pair; 0 in a
 * frame that a script made: a call of its own, whose answer is swallowed, or a message of an open gRPC stream (http.h).
 * status: of an answer; 0 in most requests. path: of the request, also in its answers ("/prepare",
 * "/ordering.Gorums/NodeStream"). body: of HTTP/1.1 the whole body; of gRPC one message, without its prefix of five
 * bytes. */
#ifndef TC_CALL_H
#define TC_CALL_H

#include "reference/protocol/transport.h"

#define TC_CALL_HEAD 13

#define TC_CALL_TUNNEL 101 /* status of the answer after which a connection passes unread */
#define TC_CALL_LONG   413 /* status of a request that lacks its body, which is too long */

enum tc_call_part { TC_CALL_REQUEST = 1, TC_CALL_ANSWER = 2 };

struct tc_http_call {
    enum tc_call_part part;
    uint32_t stream;
    uint16_t status;
    struct tc_slice path, body; /* borrowed from the frame */
};

static inline bool tc_call_is_long(const struct tc_http_call *call)
{
    return call->part == TC_CALL_REQUEST && call->status == TC_CALL_LONG;
}

/* tc_protocol.frame for these frames. */
int64_t tc_call_frame(struct tc_slice in);

/* Reads one whole frame. TC_EMALFORMED. */
int tc_call_read(struct tc_slice frame, struct tc_http_call *out);

/* Size of the frame, and writes it to `at` (of that size). The caller checks that it is at most TC_FRAME_MAX. */
size_t tc_call_size(const struct tc_http_call *call);
void tc_call_write(const struct tc_http_call *call, uint8_t *at);

/* The stream of a frame, of at least TC_CALL_HEAD bytes. */
uint32_t tc_call_stream(const uint8_t *frame);
void tc_call_set_stream(uint8_t *frame, uint32_t stream);

/* Appends the frame. A call that exceeds TC_FRAME_MAX gets a frame without its body, which represents it
 * (transport.h): *is_long is then true. TC_EMEMORY. */
int tc_call_append(struct tc_http_call call, struct tc_bytes *frames, bool *is_long);

#endif
