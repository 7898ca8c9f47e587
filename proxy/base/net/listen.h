/* Addresses and TCP sockets: parse, bind, listen, accept, connect. Every socket is non-blocking and close-on-exec, and
 * has TCP_NODELAY if it carries data. */
#ifndef TC_LISTEN_H
#define TC_LISTEN_H

#include "proxy/base/error.h"
#include <sys/socket.h>

#define TC_ENDPOINT_TEXT_MAX 64

/* One end of a TCP connection, IPv4 or IPv6. */
struct tc_endpoint {
    struct sockaddr_storage address;
    socklen_t length;
};

/* Parses "127.0.0.1:7000", "[::1]:7000" or "localhost:7000" (which is 127.0.0.1). Other names are not resolved, because
 * a resolver would block the event loop. TC_EUSAGE with the expected format. */
int tc_endpoint_parse(const char *text, struct tc_endpoint *out, struct tc_error *err);

/* The same, but also resolves names such as "validator-0:26656" by the system's resolver, which may block for seconds:
 * call it before the event loop runs. IPv4 is preferred if the name has both. TC_EUNREACHABLE with the reason: the name
 * has no address. */
int tc_endpoint_resolve(const char *text, struct tc_endpoint *out, struct tc_error *err);

/* "127.0.0.1:7000" or "[::1]:7000"; "?" for anything else. Returns `buffer`. */
const char *tc_endpoint_text(const struct tc_endpoint *endpoint, char buffer[static TC_ENDPOINT_TEXT_MAX]);

/* 0 if the endpoint has no port. */
uint16_t tc_endpoint_port(const struct tc_endpoint *endpoint);

/* Host-order IPv4 address (also of a v4-mapped IPv6 one); 0 if it is not IPv4. */
uint32_t tc_endpoint_ipv4(const struct tc_endpoint *endpoint);

/* The IPv4 address under which a capture shows the endpoint, since trace.pcap has no others: its own, or an invented
 * one that follows from it. */
uint32_t tc_endpoint_recorded(const struct tc_endpoint *endpoint);

/* The 16 bytes of the address as IPv6; IPv4 as ::ffff:a.b.c.d. */
void tc_endpoint_ip(const struct tc_endpoint *endpoint, uint8_t ip[static 16]);

bool tc_endpoint_is_loopback(const struct tc_endpoint *endpoint);

/* True if they differ at most in the port. */
bool tc_endpoint_same_host(const struct tc_endpoint *one, const struct tc_endpoint *other);

bool tc_endpoint_equal(const struct tc_endpoint *one, const struct tc_endpoint *other); /* in host and port */

/* True if they have the same host, or both a loopback address. */
bool tc_endpoint_same_machine(const struct tc_endpoint *one, const struct tc_endpoint *other);

struct tc_endpoint tc_endpoint_with_port(const struct tc_endpoint *endpoint, uint16_t port);
struct tc_endpoint tc_endpoint_of(const uint8_t ip[static 16], uint16_t port); /* the reverse of tc_endpoint_ip */

/* The local address and the peer's address of a socket. TC_EIO if it has none. */
int tc_socket_local(int fd, struct tc_endpoint *out);
int tc_socket_peer(int fd, struct tc_endpoint *out);

/* Binds without listening, for a child process that inherits the descriptor and listens itself. Port 0 selects a free
 * port, which stays bound even if the socket stops listening; `endpoint` receives it. A descriptor, or TC_EUNREACHABLE
 * naming the address (port in use, address not local). */
int tc_listen_bind(struct tc_endpoint *endpoint, struct tc_error *err);

/* tc_listen_bind, then listens. A descriptor, or as above. */
int tc_listen_open(struct tc_endpoint *endpoint, struct tc_error *err);

/* The same with a socket that was made already, perhaps in another network namespace. It is closed on failure. */
int tc_listen_open_on(int fd, struct tc_endpoint *endpoint, struct tc_error *err);

/* Listens again on a socket that was shut down. False with errno. */
bool tc_listen_again(int fd);

/* Binds a UDP socket that was made already, and closes it on failure. With the port 0, `endpoint` receives a free one.
 * The descriptor, or as above. */
int tc_datagram_open_on(int fd, struct tc_endpoint *endpoint, struct tc_error *err);

/* Accepts the next connection: a descriptor; TC_ENOT_FOUND if none waits, TC_ELIMIT if no descriptors are left (stop
 * accepting for a while), TC_EIO otherwise. `peer` may be NULL. */
int tc_listen_accept(int listen_fd, struct tc_endpoint *peer);

/* Starts a connection. Returns a descriptor that becomes writable when the connection is established or has failed. An
 * immediate failure is TC_EUNREACHABLE, or TC_ELIMIT if this machine ran out of descriptors, memory or local ports,
 * which says nothing about the peer. errno is set, too. */
int tc_connect_start(const struct tc_endpoint *endpoint, struct tc_error *err);

/* The same from the address of `source`, ignoring its port; NULL: the kernel selects the address, as it does when
 * `source` cannot be bound. */
int tc_connect_start_from(const struct tc_endpoint *endpoint, const struct tc_endpoint *source, struct tc_error *err);

/* The same with a non-blocking socket that was made already. It is closed on failure. */
int tc_connect_start_on(int fd, const struct tc_endpoint *endpoint, const struct tc_endpoint *source,
                        struct tc_error *err);

/* Call it when the descriptor is writable: 0 if connected, 1 if still in progress, else TC_EUNREACHABLE or TC_ELIMIT as
 * above, and errno. */
int tc_connect_finish(int fd, struct tc_error *err);

/* True if this errno of socket() or connect() means that this machine ran out of a resource, false if it concerns the
 * peer or its address. An address family that is disabled on this machine counts as the latter. */
bool tc_connect_is_local_shortage(int family, int reason);

/* Raises the soft descriptor limit to at least `wanted` (and the hard limit, given the permission). Returns the limit
 * in force. */
size_t tc_descriptors_raise(size_t wanted);

#endif
