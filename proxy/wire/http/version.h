/* The versions of HTTP between which http.c chooses. Each has the members create, receive, send, flush, drop_waiting,
 * drop, end and destroy, and its own struct tc_transport. tc_transport_config.http is not NULL. */
#ifndef TC_HTTP_VERSION_H
#define TC_HTTP_VERSION_H

#include "http.h"

extern const struct tc_transport_class tc_http1_version;
extern const struct tc_transport_class tc_http2_version;

#endif
