/* The addresses on which turncoat listens, one for each link.
 *
 * Replica FROM connects to 127.(64+FROM).TO.1 to reach replica TO, and clients connect to 127.192.TO.1: the address
 * identifies the link. For a cluster that turncoat did not start, the port is the node's port plus 10000, or minus
 * 10000 if that exceeds 65535. */
#ifndef TC_LISTEN_LINK_H
#define TC_LISTEN_LINK_H

#include "proxy/base/types.h"

#define TC_LINK_HOST_MAX 16

/* The host-order address to which `from` connects to reach `to`; TC_NODE_NONE: a client. */
uint32_t tc_link_ipv4(uint16_t from, uint16_t to);

/* The same as text: "127.65.0.1". Returns `host`. */
const char *tc_link_host(uint16_t from, uint16_t to, char host[static TC_LINK_HOST_MAX]);

/* The link that this address belongs to; `from` is TC_NODE_NONE for a client's. False: the address belongs to no
 * link. */
bool tc_link_of_ipv4(uint32_t ip, uint16_t *from, uint16_t *to);

/* The port on which turncoat listens in place of a node with this port. */
unsigned tc_link_port(unsigned port);

#endif
