/* The transports of links that carry HTTP calls. They hand out frames of call.h: one for each request and
 * answer, and for each message of a gRPC stream. No I/O, no clock.
 *
 * tc_http1_transport: HTTP/1.1, and HTTP/1.0 as far as it has requests with a length.
 * tc_http2_transport: HTTP/2 without encryption, by prior knowledge: gRPC, and plain requests with a body.
 *
 * The sender of a request waits for the answer. A request that was dropped, or the answer to it, is therefore
 * answered here. A repeated or scripted request (stream 0) is a call of its own, and its answer is discarded.
 *
 * HTTP/1.1: the target gets a request when it has answered the one before. Where it closes the connection after each
 * answer, as servers of HTTP/1.0 do, a repetition is therefore lost. An answer passes once.
 *
 * gRPC: a message repeated in a stream stays in it, and so does a scripted one if a stream of its path is open. A call
 * with one message counts as unary: if that is dropped, the call is answered; of several, a dropped one is missing. */
#ifndef TC_HTTP_H
#define TC_HTTP_H

#include "reference/protocol/transport.h"

struct tc_http_options {
    uint16_t dropped_status;      /* of the empty answer to a dropped request; of HTTP/2 only outside gRPC */
    uint16_t dropped_grpc_status; /* 0: OK, with an empty message */
};

extern const struct tc_http_options tc_http_defaults; /* 200, and 14 (UNAVAILABLE) */

extern const struct tc_transport_class tc_http1_transport;
extern const struct tc_transport_class tc_http2_transport;

#endif
