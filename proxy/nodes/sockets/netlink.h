/* Requests to the kernel over netlink. The relay is linked statically, so it cannot use libnl, whose licence is the
 * LGPL. */
#ifndef TC_SOCKETS_NETLINK_H
#define TC_SOCKETS_NETLINK_H

#include "proxy/base/types.h"

#include <linux/netlink.h>

#define TC_NL_REQUEST_BYTES 8192

/* One or more messages. Start with {0}. It is a programmer's error to add more than fits. */
struct tc_nl_request {
    uint32_t words[TC_NL_REQUEST_BYTES / 4];
    size_t len;  /* bytes of all messages */
    size_t last; /* offset of the message that is being written */
};

/* Begins a message with its fixed part. NLM_F_REQUEST is added to `flags`. */
void tc_nl_begin(struct tc_nl_request *request, uint16_t type, uint16_t flags, const void *head, size_t size);

/* These add an attribute to the last message. Numbers are written in network byte order. */
void tc_nl_put(struct tc_nl_request *request, uint16_t type, const void *data, size_t size);
void tc_nl_put_number(struct tc_nl_request *request, uint16_t type, uint32_t number);
void tc_nl_put_text(struct tc_nl_request *request, uint16_t type, const char *text);

/* Begins an attribute that contains the following ones, until tc_nl_end is called with the result. */
size_t tc_nl_nest(struct tc_nl_request *request, uint16_t type);
void tc_nl_end(struct tc_nl_request *request, size_t nest);

/* Sends the request, and passes each message of the reply to `take`, which may be NULL. It never waits, because the
 * kernel handles a request within the call. Returns 0, or the errno of the first failure. */
int tc_nl_ask(int fd, const struct tc_nl_request *request, void (*take)(void *self, const struct nlmsghdr *message),
              void *self);

#endif
