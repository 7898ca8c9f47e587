/* Reads the table of sockets by inet_diag, and closes connections of any process by SOCK_DESTROY. */
#include "internal.h"
#include "netlink.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <string.h>

#define STATES (1 << TC_SOCKET_ESTABLISHED | 1 << TC_SOCKET_LISTEN)

struct reading {
    struct tc_sockets *sockets;
    bool is_full;
};

static struct tc_socket_end read_end(uint8_t family, const __be32 ip[static 4], __be16 port)
{
    struct tc_socket_end end = {.ip = {[10] = 0xff, [11] = 0xff}, .port = ntohs(port)};
    memcpy(end.ip + (family == AF_INET ? 12 : 0), ip, family == AF_INET ? 4 : 16);
    return end;
}

static void take_message(void *self, const struct nlmsghdr *message)
{
    struct reading *reading = self;
    const struct inet_diag_msg *entry = (const void *)(message + 1);
    const struct tc_socket socket = {.local = read_end(entry->idiag_family, entry->id.idiag_src, entry->id.idiag_sport),
                                     .peer = read_end(entry->idiag_family, entry->id.idiag_dst, entry->id.idiag_dport),
                                     .inode = entry->idiag_inode,
                                     .uid = entry->idiag_uid,
                                     .cookie = {entry->id.idiag_cookie[0], entry->id.idiag_cookie[1]}};
    reading->is_full |= !tc_sockets_add(reading->sockets, entry->idiag_state, &socket);
}

int tc_sockets_read(struct tc_netspace *space, struct tc_sockets *sockets, struct tc_error *err)
{
    /* This request is older than address families: it returns IPv6 sockets as well. */
    const struct inet_diag_req head = {.idiag_family = AF_INET, .idiag_states = STATES};
    struct tc_nl_request request = {0};
    struct reading reading = {.sockets = sockets};
    sockets->listener_count = sockets->connection_count = 0;
    tc_nl_begin(&request, TCPDIAG_GETSOCK, NLM_F_DUMP, &head, sizeof head);
    const int reason = tc_nl_ask(space->fd, &request, take_message, &reading);
    if (reason)
        return tc_error_set(err, TC_EIO, "cannot read the kernel's table of TCP sockets: %s", strerror(reason));
    if (reading.is_full)
        return tc_error_set(err, TC_ELIMIT, "more than %u TCP sockets, or no memory for them", TC_SOCKETS_MAX);
    return 0;
}

static void write_end(const struct tc_socket_end *end, bool is_ipv4, __be32 ip[static 4], __be16 *port)
{
    memcpy(ip, end->ip + (is_ipv4 ? 12 : 0), is_ipv4 ? 4 : 16);
    *port = htons(end->port);
}

/* Returns 0 or an errno. */
static int destroy_in_family(int fd, uint8_t family, const struct tc_socket *connection)
{
    struct tc_nl_request request = {0};
    struct inet_diag_req_v2 head = {
        .sdiag_family = family, .sdiag_protocol = IPPROTO_TCP, .idiag_states = 1u << TC_SOCKET_ESTABLISHED};
    write_end(&connection->local, family == AF_INET, head.id.idiag_src, &head.id.idiag_sport);
    write_end(&connection->peer, family == AF_INET, head.id.idiag_dst, &head.id.idiag_dport);
    /* If the connection has ended meanwhile, the kernel finds the socket that listens on its port, and would close
     * that: the cookie keeps it from doing so. */
    memcpy(head.id.idiag_cookie, connection->cookie, sizeof head.id.idiag_cookie);
    tc_nl_begin(&request, SOCK_DESTROY, 0, &head, sizeof head);
    return tc_nl_ask(fd, &request, NULL, NULL);
}

static bool is_gone(int reason)
{
    return reason == ENOENT || reason == ESTALE; /* the latter: another socket's cookie */
}

int tc_socket_destroy(struct tc_netspace *space, const struct tc_socket *connection, struct tc_error *err)
{
    char from[TC_SOCKET_END_TEXT_MAX], to[TC_SOCKET_END_TEXT_MAX];
    const bool is_ipv4 = tc_socket_end_is_ipv4(&connection->local);
    int reason = destroy_in_family(space->fd, is_ipv4 ? AF_INET : AF_INET6, connection);
    /* A socket that was opened for IPv6 may have an IPv4 connection. */
    if (is_gone(reason) && is_ipv4)
        reason = destroy_in_family(space->fd, AF_INET6, connection);
    if (reason == 0)
        return 0;
    tc_socket_end_text(&connection->local, from);
    tc_socket_end_text(&connection->peer, to);
    if (is_gone(reason))
        return tc_error_set(err, TC_ENOT_FOUND, "the connection between %s and %s has ended", from, to);
    if (reason == EPERM || reason == EACCES)
        return tc_error_set(err, TC_EPERMISSION,
                            "connections of other processes may be closed only with CAP_NET_ADMIN: run turncoat by "
                            "sudo");
    return tc_error_set(err, TC_EIO, "cannot close the connection between %s and %s: %s%s", from, to, strerror(reason),
                        reason == EOPNOTSUPP ? ". The kernel needs CONFIG_INET_DIAG_DESTROY" : "");
}
