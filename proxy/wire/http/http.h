/* The transport of links that carry HTTP/1.0, HTTP/1.1, HTTP/2, gRPC or WebSocket. It hands out frames of call.h: one
 * for each request and answer, and for each message of a gRPC stream or a WebSocket. No I/O, no clock.
 * 'turncoat help link' says what each verdict does to a call. tests/differential/README.md lists the differences
 * from a direct connection.
 *
 * The first bytes of a connection decide its version. The two classes differ only in the version that they assume for a
 * scripted request that is sent before those bytes. */
#ifndef TC_HTTP_H
#define TC_HTTP_H

#include "proxy/protocol/transport.h"

#define TC_HTTP_SILENT UINT16_MAX /* in place of a status: the caller gets no answer */

/* What the caller gets if its request, or the answer to it, is dropped. */
struct tc_http_options {
    uint16_t dropped_status;      /* of an empty answer; not for gRPC */
    uint16_t dropped_grpc_status; /* 0: OK, with an empty message */
};

extern const struct tc_http_options tc_http_defaults; /* both TC_HTTP_SILENT */

extern const struct tc_transport_class tc_http1_transport;
extern const struct tc_transport_class tc_http2_transport;

#endif
