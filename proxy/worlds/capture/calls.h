/* HTTP links of a capture: the frames (proxy/wire/http/call.h) that a run would have made of the same bytes. */
#ifndef TC_CAPTURE_CALLS_H
#define TC_CAPTURE_CALLS_H

#include "proxy/protocol/transport.h"

struct tc_capture_calls; /* of one stream */

/* The class and the options are borrowed. NULL: out of memory. */
struct tc_capture_calls *tc_capture_calls_new(const struct tc_transport_class *class,
                                              const struct tc_http_options *options);
void tc_capture_calls_free(struct tc_capture_calls *calls); /* safe on NULL */

/* Appends to `frames` what these bytes complete. Side 0 is the client. TC_EMALFORMED, TC_ELIMIT: they are no HTTP,
 * or exceed a bound (reason in err), and the stream cannot be read on; TC_EMEMORY. */
int tc_capture_calls_read(struct tc_capture_calls *calls, unsigned side, struct tc_slice bytes, struct tc_bytes *frames,
                          struct tc_error *err);

#endif
