#include "listen.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define BACKLOG         1024
#define DATAGRAM_BUFFER (4 << 20) /* bytes; the kernel grants at most net.core.rmem_max */
#define NAME_MAX_BYTES  253       /* of a host name */

static int parse_port(const char *text, uint16_t *port)
{
    const unsigned long value = strtoul(text, NULL, 10);
    if (!*text || text[strspn(text, "0123456789")] || value > UINT16_MAX)
        return TC_EUSAGE;
    *port = (uint16_t)value;
    return 0;
}

static int parse_host(const char *host, bool bracketed, struct tc_endpoint *out)
{
    struct sockaddr_in *four = (struct sockaddr_in *)&out->address;
    struct sockaddr_in6 *six = (struct sockaddr_in6 *)&out->address;
    if (bracketed) {
        if (inet_pton(AF_INET6, host, &six->sin6_addr) != 1)
            return TC_EUSAGE;
        six->sin6_family = AF_INET6;
        out->length = sizeof *six;
        return 0;
    }
    if (inet_pton(AF_INET, strcmp(host, "localhost") == 0 ? "127.0.0.1" : host, &four->sin_addr) != 1)
        return TC_EUSAGE;
    four->sin_family = AF_INET;
    out->length = sizeof *four;
    return 0;
}

static void set_port(struct tc_endpoint *endpoint, uint16_t port)
{
    if (endpoint->address.ss_family == AF_INET)
        ((struct sockaddr_in *)&endpoint->address)->sin_port = htons(port);
    else if (endpoint->address.ss_family == AF_INET6)
        ((struct sockaddr_in6 *)&endpoint->address)->sin6_port = htons(port);
}

int tc_endpoint_parse(const char *text, struct tc_endpoint *out, struct tc_error *err)
{
    char host[INET6_ADDRSTRLEN + 2];
    uint16_t port = 0;
    memset(out, 0, sizeof *out);
    const char *colon = strrchr(text, ':');
    const size_t length = colon ? (size_t)(colon - text) : 0;
    if (!colon || length == 0 || length >= sizeof host || parse_port(colon + 1, &port))
        goto out_usage;
    memcpy(host, text, length);
    host[length] = '\0';
    const bool bracketed = length >= 2 && host[0] == '[' && host[length - 1] == ']';
    if (bracketed)
        host[length - 1] = '\0';
    if (parse_host(bracketed ? host + 1 : host, bracketed, out))
        goto out_usage;
    set_port(out, port);
    return 0;

out_usage:
    return tc_error_set(err, TC_EUSAGE,
                        "expected an address as 127.0.0.1:7000, [::1]:7000 or localhost:7000, found \"%.80s\"", text);
}

/* Accepts "validator-0" and "node_1.example.org", but not what the resolver would parse as a short or hexadecimal IPv4
 * address. */
static bool is_host_name(const char *host)
{
    struct in_addr ignored;
    const size_t len = strlen(host);
    return len > 0 && host[0] != '-' && host[0] != '.' &&
           strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") == len &&
           strspn(host, "0123456789.") < len && inet_aton(host, &ignored) == 0;
}

static int resolve_host(const char *host, struct tc_endpoint *out, struct tc_error *err)
{
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    const int status = getaddrinfo(host, NULL, &hints, &found);
    if (status)
        return tc_error_set(err, TC_EUNREACHABLE, "\"%.100s\" cannot be looked up: %s", host,
                            status == EAI_SYSTEM ? strerror(errno) : gai_strerror(status));
    const struct addrinfo *chosen = found;
    for (const struct addrinfo *at = found; at; at = at->ai_next)
        if (at->ai_family == AF_INET && chosen->ai_family != AF_INET)
            chosen = at;
    if (chosen->ai_addrlen <= sizeof out->address) {
        memcpy(&out->address, chosen->ai_addr, chosen->ai_addrlen);
        out->length = chosen->ai_addrlen;
    }
    freeaddrinfo(found);
    return 0;
}

int tc_endpoint_resolve(const char *text, struct tc_endpoint *out, struct tc_error *err)
{
    char host[NAME_MAX_BYTES + 1];
    uint16_t port = 0;
    const int parsed = tc_endpoint_parse(text, out, err);
    const char *colon = strrchr(text, ':');
    const size_t length = colon ? (size_t)(colon - text) : 0;
    if (parsed == 0 || length == 0 || length >= sizeof host || parse_port(colon + 1, &port))
        return parsed;
    memcpy(host, text, length);
    host[length] = '\0';
    if (!is_host_name(host))
        return parsed;
    const int status = resolve_host(host, out, err);
    set_port(out, port);
    return status;
}

uint16_t tc_endpoint_port(const struct tc_endpoint *endpoint)
{
    if (endpoint->address.ss_family == AF_INET)
        return ntohs(((const struct sockaddr_in *)&endpoint->address)->sin_port);
    if (endpoint->address.ss_family == AF_INET6)
        return ntohs(((const struct sockaddr_in6 *)&endpoint->address)->sin6_port);
    return 0;
}

const char *tc_endpoint_text(const struct tc_endpoint *endpoint, char buffer[static TC_ENDPOINT_TEXT_MAX])
{
    char host[INET6_ADDRSTRLEN];
    const unsigned port = tc_endpoint_port(endpoint);
    if (endpoint->address.ss_family == AF_INET &&
        inet_ntop(AF_INET, &((const struct sockaddr_in *)&endpoint->address)->sin_addr, host, sizeof host))
        snprintf(buffer, TC_ENDPOINT_TEXT_MAX, "%s:%u", host, port);
    else if (endpoint->address.ss_family == AF_INET6 &&
             inet_ntop(AF_INET6, &((const struct sockaddr_in6 *)&endpoint->address)->sin6_addr, host, sizeof host))
        snprintf(buffer, TC_ENDPOINT_TEXT_MAX, "[%s]:%u", host, port);
    else
        snprintf(buffer, TC_ENDPOINT_TEXT_MAX, "?");
    return buffer;
}

uint32_t tc_endpoint_ipv4(const struct tc_endpoint *endpoint)
{
    if (endpoint->address.ss_family == AF_INET)
        return ntohl(((const struct sockaddr_in *)&endpoint->address)->sin_addr.s_addr);
    const struct in6_addr *six = &((const struct sockaddr_in6 *)&endpoint->address)->sin6_addr;
    if (endpoint->address.ss_family != AF_INET6 || !IN6_IS_ADDR_V4MAPPED(six))
        return 0;
    uint32_t network_order;
    memcpy(&network_order, six->s6_addr + 12, sizeof network_order);
    return ntohl(network_order);
}

void tc_endpoint_ip(const struct tc_endpoint *endpoint, uint8_t ip[static 16])
{
    if (endpoint->address.ss_family == AF_INET6) {
        memcpy(ip, ((const struct sockaddr_in6 *)&endpoint->address)->sin6_addr.s6_addr, 16);
        return;
    }
    memset(ip, 0, 10);
    ip[10] = ip[11] = 0xff;
    memcpy(ip + 12, &((const struct sockaddr_in *)&endpoint->address)->sin_addr.s_addr, 4);
}

uint32_t tc_endpoint_recorded(const struct tc_endpoint *endpoint)
{
    uint8_t ip[16];
    uint32_t hash = 2166136261u; /* FNV-1a */
    if (tc_endpoint_ipv4(endpoint))
        return tc_endpoint_ipv4(endpoint);
    if (tc_endpoint_is_loopback(endpoint)) /* one host, told apart by the ports */
        return 0x0a060000u | tc_endpoint_port(endpoint);
    tc_endpoint_ip(endpoint, ip);
    for (size_t i = 0; i < sizeof ip; i++)
        hash = (hash ^ ip[i]) * 16777619u;
    return 0x0a800000u | (hash >> 9); /* 10.128.0.0/9 */
}

bool tc_endpoint_is_loopback(const struct tc_endpoint *endpoint)
{
    if (endpoint->address.ss_family == AF_INET6 &&
        IN6_IS_ADDR_LOOPBACK(&((const struct sockaddr_in6 *)&endpoint->address)->sin6_addr))
        return true;
    return tc_endpoint_ipv4(endpoint) >> 24 == 127;
}

bool tc_endpoint_same_host(const struct tc_endpoint *one, const struct tc_endpoint *other)
{
    uint8_t ip[16], other_ip[16];
    tc_endpoint_ip(one, ip);
    tc_endpoint_ip(other, other_ip);
    return memcmp(ip, other_ip, sizeof ip) == 0;
}

bool tc_endpoint_equal(const struct tc_endpoint *one, const struct tc_endpoint *other)
{
    return tc_endpoint_port(one) == tc_endpoint_port(other) && tc_endpoint_same_host(one, other);
}

bool tc_endpoint_same_machine(const struct tc_endpoint *one, const struct tc_endpoint *other)
{
    return tc_endpoint_same_host(one, other) || (tc_endpoint_is_loopback(one) && tc_endpoint_is_loopback(other));
}

struct tc_endpoint tc_endpoint_with_port(const struct tc_endpoint *endpoint, uint16_t port)
{
    struct tc_endpoint copy = *endpoint;
    set_port(&copy, port);
    return copy;
}

struct tc_endpoint tc_endpoint_of(const uint8_t ip[static 16], uint16_t port)
{
    struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    memcpy(&four.sin_addr, ip + 12, sizeof four.sin_addr);
    memcpy(&six.sin6_addr, ip, sizeof six.sin6_addr);
    const bool is_ipv4 = IN6_IS_ADDR_V4MAPPED(&six.sin6_addr);
    struct tc_endpoint endpoint = {.length = is_ipv4 ? sizeof four : sizeof six};
    memcpy(&endpoint.address, is_ipv4 ? (void *)&four : (void *)&six, endpoint.length);
    return endpoint;
}

int tc_socket_local(int fd, struct tc_endpoint *out)
{
    memset(out, 0, sizeof *out);
    out->length = sizeof out->address;
    return getsockname(fd, (struct sockaddr *)&out->address, &out->length) ? TC_EIO : 0;
}

int tc_socket_peer(int fd, struct tc_endpoint *out)
{
    memset(out, 0, sizeof *out);
    out->length = sizeof out->address;
    return getpeername(fd, (struct sockaddr *)&out->address, &out->length) ? TC_EIO : 0;
}

/* Returns the descriptor; closes it and returns -1, with errno, if that fails. */
static int bind_descriptor(int fd, const struct tc_endpoint *endpoint)
{
    const int one = 1;
    if (fd < 0)
        return -1;
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) ||
        bind(fd, (const struct sockaddr *)&endpoint->address, endpoint->length)) {
        const int reason = errno;
        close(fd);
        errno = reason;
        return -1;
    }
    return fd;
}

static int bind_socket(const struct tc_endpoint *endpoint)
{
    return bind_descriptor(socket(endpoint->address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0),
                           endpoint);
}

static int report_no_listener(const struct tc_endpoint *endpoint, int reason, struct tc_error *err)
{
    char text[TC_ENDPOINT_TEXT_MAX];
    return tc_error_set(err, TC_EUNREACHABLE, "cannot listen on %s: %s", tc_endpoint_text(endpoint, text),
                        reason == EADDRINUSE ? "the port is taken" : strerror(reason));
}

int tc_listen_bind(struct tc_endpoint *endpoint, struct tc_error *err)
{
    int fd = bind_socket(endpoint);
    if (fd >= 0 && tc_endpoint_port(endpoint) == 0) {
        /* The kernel releases a port that it selected when the socket stops listening, but not a port that was
         * requested by number. So bind a second socket to the number before closing the first. */
        const int chosen = fd;
        fd = tc_socket_local(chosen, endpoint) ? -1 : bind_socket(endpoint);
        close(chosen);
    }
    return fd < 0 ? report_no_listener(endpoint, errno, err) : fd;
}

static int start_listening(int fd, const struct tc_endpoint *endpoint, struct tc_error *err)
{
    if (listen(fd, BACKLOG) == 0)
        return fd;
    report_no_listener(endpoint, errno, err);
    close(fd);
    return TC_EUNREACHABLE;
}

int tc_listen_open(struct tc_endpoint *endpoint, struct tc_error *err)
{
    const int fd = tc_listen_bind(endpoint, err);
    return fd < 0 ? fd : start_listening(fd, endpoint, err);
}

int tc_listen_open_on(int fd, struct tc_endpoint *endpoint, struct tc_error *err)
{
    fd = bind_descriptor(fd, endpoint);
    return fd < 0 ? report_no_listener(endpoint, errno, err) : start_listening(fd, endpoint, err);
}

bool tc_listen_again(int fd)
{
    return listen(fd, BACKLOG) == 0;
}

int tc_datagram_open_on(int fd, struct tc_endpoint *endpoint, struct tc_error *err)
{
    const int size = DATAGRAM_BUFFER;
    if (fd < 0)
        return report_no_listener(endpoint, errno, err);
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof size);
    if (bind(fd, (const struct sockaddr *)&endpoint->address, endpoint->length) == 0 &&
        tc_socket_local(fd, endpoint) == 0)
        return fd;
    report_no_listener(endpoint, errno, err);
    close(fd);
    return TC_EUNREACHABLE;
}

static void set_nodelay(int fd)
{
    const int one = 1;
    /* Fails on a reset socket; the next read reports it. */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
}

int tc_listen_accept(int listen_fd, struct tc_endpoint *peer)
{
    struct tc_endpoint ignored = {0};
    struct tc_endpoint *from = peer ? peer : &ignored;
    memset(from, 0, sizeof *from);
    int fd;
    do {
        from->length = sizeof from->address;
        fd = accept4(listen_fd, (struct sockaddr *)&from->address, &from->length, SOCK_NONBLOCK | SOCK_CLOEXEC);
    } while (fd < 0 && (errno == EINTR || errno == ECONNABORTED));
    if (fd >= 0) {
        set_nodelay(fd);
        return fd;
    }
    if (errno == EAGAIN || errno == EWOULDBLOCK)
        return TC_ENOT_FOUND;
    return errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM ? TC_ELIMIT : TC_EIO;
}

static bool is_resource_shortage(int reason)
{
    return reason == EMFILE || reason == ENFILE || reason == ENOBUFS || reason == ENOMEM || reason == EAGAIN;
}

/* True if this machine has addresses of this family, in which case its loopback interface has one. */
static bool is_family_available(int family)
{
    struct tc_endpoint loopback;
    if ((family != AF_INET && family != AF_INET6) ||
        tc_endpoint_parse(family == AF_INET ? "127.0.0.1:0" : "[::1]:0", &loopback, NULL))
        return false;
    const int fd = bind_socket(&loopback);
    if (fd < 0)
        return is_resource_shortage(errno);
    close(fd);
    return true;
}

bool tc_connect_is_local_shortage(int family, int reason)
{
    return is_resource_shortage(reason) || (reason == EADDRNOTAVAIL && is_family_available(family));
}

static int choose_connect_code(int family, int reason)
{
    return tc_connect_is_local_shortage(family, reason) ? TC_ELIMIT : TC_EUNREACHABLE;
}

static int report_connect_failure(int family, int reason, const char *what, struct tc_error *err)
{
    const int code = tc_error_set(err, choose_connect_code(family, reason), "%s%s", what, strerror(reason));
    errno = reason;
    return code;
}

/* The kernel selects the port at connect(), when it knows the peer: the same port can then serve several peers. */
static void set_source(int fd, const struct tc_endpoint *source)
{
    struct tc_endpoint from = *source;
    const int one = 1;
    if (from.address.ss_family == AF_INET6)
        ((struct sockaddr_in6 *)&from.address)->sin6_port = 0;
    else
        ((struct sockaddr_in *)&from.address)->sin_port = 0;
    if (setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &one, sizeof one) == 0)
        (void)bind(fd, (const struct sockaddr *)&from.address, from.length);
}

int tc_connect_start(const struct tc_endpoint *endpoint, struct tc_error *err)
{
    return tc_connect_start_from(endpoint, NULL, err);
}

int tc_connect_start_from(const struct tc_endpoint *endpoint, const struct tc_endpoint *source, struct tc_error *err)
{
    return tc_connect_start_on(socket(endpoint->address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0),
                               endpoint, source, err);
}

int tc_connect_start_on(int fd, const struct tc_endpoint *endpoint, const struct tc_endpoint *source,
                        struct tc_error *err)
{
    if (fd < 0)
        return report_connect_failure(endpoint->address.ss_family, errno, "cannot make a socket: ", err);
    set_nodelay(fd);
    if (source)
        set_source(fd, source);
    if (connect(fd, (const struct sockaddr *)&endpoint->address, endpoint->length) && errno != EINPROGRESS) {
        const int reason = errno;
        close(fd);
        return report_connect_failure(endpoint->address.ss_family, reason, "", err);
    }
    return fd;
}

int tc_connect_finish(int fd, struct tc_error *err)
{
    int reason = 0;
    socklen_t length = sizeof reason;
    struct tc_endpoint peer, local;
    if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &reason, &length))
        reason = errno;
    const bool bound = tc_socket_local(fd, &local) == 0;
    if (reason)
        return report_connect_failure(bound ? local.address.ss_family : AF_UNSPEC, reason, "", err);
    if (tc_socket_peer(fd, &peer))
        return 1;
    /* A connection to an unused port of the ephemeral range may get that port as its source port: TCP then connects the
     * socket to itself. */
    if (bound && local.length == peer.length && memcmp(&local.address, &peer.address, peer.length) == 0)
        return report_connect_failure(AF_UNSPEC, ECONNREFUSED, "", err);
    return 0;
}

size_t tc_descriptors_raise(size_t wanted)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit))
        return 0;
    if (limit.rlim_cur >= wanted)
        return limit.rlim_cur;
    const struct rlimit more = {.rlim_cur = wanted, .rlim_max = limit.rlim_max > wanted ? limit.rlim_max : wanted};
    if (setrlimit(RLIMIT_NOFILE, &more) == 0)
        return wanted;
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit);
    return limit.rlim_cur;
}
