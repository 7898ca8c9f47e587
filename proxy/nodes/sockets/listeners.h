/* The sockets at which a network namespace can be reached: TCP listeners and bound UDP sockets. A reading takes some
 * ten microseconds, whatever the number of TCP connections. */
#ifndef TC_SOCKETS_LISTENERS_H
#define TC_SOCKETS_LISTENERS_H

#include "sockets.h"

struct tc_listener {
    struct tc_socket_end local;
    uint32_t inode; /* as in struct tc_socket */
    bool is_udp;
    bool is_connected; /* UDP: it receives from one peer only */
    bool is_ipv6_only; /* on every address of IPv6, and on none of IPv4 */
};

/* Calls `found` for each socket of TCP or of UDP. `fd` is a socket of the kind NETLINK_SOCK_DIAG in the namespace.
 * False: the kernel does not tell, or not of all. */
bool tc_listeners_read(int fd, bool is_udp, void (*found)(void *self, const struct tc_listener *listener), void *self);

/* For a world that sees all calls of its processes. `read_version` returns another number, never 0, whenever a listener
 * of any namespace may have changed. */
void tc_listeners_follow(uint64_t (*read_version)(void));

/* False if no listener has changed since the last call with this `version`, which begins as 0 and is updated. */
bool tc_listeners_may_differ(uint64_t *version);

/* True if what is sent to this address and the listener's port arrives there. IPv4 as ::ffff:a.b.c.d. */
bool tc_listener_has_address(const struct tc_listener *listener, const uint8_t ip[static 16]);

#endif
