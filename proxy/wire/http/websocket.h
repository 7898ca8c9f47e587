/* The messages of a WebSocket (RFC 6455), in both directions, as frames of call.h. Messages with permessage-deflate
 * (RFC 7692) are inflated. Sides and errors are those of tc_transport_class.
 *
 * A message that is sent on unchanged keeps its fragments, mask and compression. Any other is one fragment, without
 * compression. After bytes that cannot be read, their direction passes unread, and the observers are told. */
#ifndef TC_WEBSOCKET_H
#define TC_WEBSOCKET_H

#include "call.h"

struct tc_websocket;

/* Copies the path of the request that opened it. NULL: out of memory. */
struct tc_websocket *tc_websocket_new(struct tc_slice path);
void tc_websocket_free(struct tc_websocket *socket); /* safe on NULL */

/* TC_ELIMIT (reason in err): too many bytes wait behind a message that the engine has. TC_EMEMORY. */
int tc_websocket_receive(struct tc_websocket *socket, unsigned side, struct tc_slice wire, struct tc_transport_io *io,
                         struct tc_error *err);
/* `side` has sent its last byte: an incomplete message follows the complete ones as it is. TC_EMEMORY. */
int tc_websocket_end(struct tc_websocket *socket, unsigned side);

/* Queues a message for `side`. TC_EUNSUPPORTED: that direction is closed or unread. TC_EMEMORY. */
int tc_websocket_send(struct tc_websocket *socket, unsigned side, const struct tc_http_call *message);
/* Forgets the message with this stream that was received on `side`; with TC_CALL_PASSED all that the engine has. */
void tc_websocket_drop(struct tc_websocket *socket, unsigned side, uint32_t stream);
int tc_websocket_flush(struct tc_websocket *socket, struct tc_transport_io *io); /* TC_EMEMORY */

#endif
