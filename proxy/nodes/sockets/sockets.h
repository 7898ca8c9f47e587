/* The kernel's table of TCP sockets. Reading it contacts no address and changes nothing.
 *
 * A network namespace has a table of its own. It is read through a netlink socket that was opened inside the namespace;
 * the calling process stays in its own. */
#ifndef TC_SOCKETS_H
#define TC_SOCKETS_H

#include "proxy/base/error.h"

#include <sys/types.h>

#define TC_SOCKETS_MAX         (1u << 20) /* in one table */
#define TC_SOCKET_END_TEXT_MAX 64

/* One end of a connection. */
struct tc_socket_end {
    uint8_t ip[16]; /* IPv4 as ::ffff:a.b.c.d */
    uint16_t port;  /* host order; 0: none, as the peer of a listener */
};

/* The states that matter here; the kernel's numbers. */
enum tc_socket_state { TC_SOCKET_ESTABLISHED = 1, TC_SOCKET_LISTEN = 10 };

struct tc_socket {
    struct tc_socket_end local, peer;
    uint32_t inode;     /* as in /proc/PID/fd; 0: no process has it, as a connection that is not accepted yet */
    uint32_t uid;       /* of the user who opened it */
    uint32_t cookie[2]; /* the kernel's name of this very socket */
};

/* The listeners and the established connections of one namespace. Start with {0}. */
struct tc_sockets {
    struct tc_socket *listeners, *connections;
    size_t listener_count, connection_count;
    size_t listener_size, connection_size; /* entries that there is memory for */
};

struct tc_netspace;

/* Opens the network namespace of a process; 0: the caller's own. A forked child enters it, so call this before
 * threads start or rarely. TC_EPERMISSION: the error names the rights that are missing; TC_ENOT_FOUND: the process has
 * ended; TC_EIO, TC_EMEMORY. */
int tc_netspace_open(pid_t pid, struct tc_netspace **out, struct tc_error *err);
void tc_netspace_free(struct tc_netspace *space); /* safe on NULL */

/* Its socket for tc_listeners_read. Borrowed. */
int tc_netspace_fd(const struct tc_netspace *space);

/* Replaces the content of `sockets` by the present table. TC_EIO, TC_EMEMORY, TC_ELIMIT: more than TC_SOCKETS_MAX. */
int tc_sockets_read(struct tc_netspace *space, struct tc_sockets *sockets, struct tc_error *err);
void tc_sockets_free(struct tc_sockets *sockets);

/* Closes a connection of the table: its owner sees ECONNABORTED, the other side a reset. TC_ENOT_FOUND: it has ended;
 * TC_EPERMISSION: it needs CAP_NET_ADMIN; TC_EIO. */
int tc_socket_destroy(struct tc_netspace *space, const struct tc_socket *connection, struct tc_error *err);

/* ---- ends of connections ---- */

/* Orders by address, then port. */
int tc_socket_end_compare(const struct tc_socket_end *a, const struct tc_socket_end *b);
bool tc_socket_end_is_ipv4(const struct tc_socket_end *end);
bool tc_socket_end_is_wildcard(const struct tc_socket_end *end); /* a listener on every address */
bool tc_socket_end_is_loopback(const struct tc_socket_end *end);

/* "127.0.0.1:7000" or "[::1]:7000". Returns `text`. */
const char *tc_socket_end_text(const struct tc_socket_end *end, char text[static TC_SOCKET_END_TEXT_MAX]);

#endif
