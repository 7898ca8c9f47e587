/* Closes a connection of any process (SOCK_DESTROY). */
#include "internal.h"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netlink/errno.h>
#include <netlink/msg.h>
#include <string.h>

static void write_end(const struct tc_socket_end *end, bool is_ipv4, __be32 ip[static 4], __be16 *port)
{
    memcpy(ip, end->ip + (is_ipv4 ? 12 : 0), is_ipv4 ? 4 : 16);
    *port = htons(end->port);
}

/* Sends the request for one address family and waits for the kernel's answer: 0, or an error of libnl. */
static int send_request(struct nl_sock *netlink, uint8_t family, const struct tc_socket *connection)
{
    struct inet_diag_req_v2 request = {
        .sdiag_family = family, .sdiag_protocol = IPPROTO_TCP, .idiag_states = 1u << TC_SOCKET_ESTABLISHED};
    write_end(&connection->local, family == AF_INET, request.id.idiag_src, &request.id.idiag_sport);
    write_end(&connection->peer, family == AF_INET, request.id.idiag_dst, &request.id.idiag_dport);
    /* If the connection has ended meanwhile, the kernel finds the socket that listens on its port, and would close
     * that: the cookie keeps it from doing so. */
    memcpy(request.id.idiag_cookie, connection->cookie, sizeof request.id.idiag_cookie);
    const int result = nl_send_simple(netlink, SOCK_DESTROY, NLM_F_ACK, &request, sizeof request);
    return result < 0 ? result : nl_wait_for_ack(netlink);
}

static bool is_gone(int result)
{
    return result == -NLE_OBJ_NOTFOUND || result == -NLE_FAILURE; /* the latter: ESTALE, another socket's cookie */
}

int tc_socket_destroy(struct tc_netspace *space, const struct tc_socket *connection, struct tc_error *err)
{
    char from[TC_SOCKET_END_TEXT_MAX], to[TC_SOCKET_END_TEXT_MAX];
    const bool is_ipv4 = tc_socket_end_is_ipv4(&connection->local);
    int result = send_request(space->netlink, is_ipv4 ? AF_INET : AF_INET6, connection);
    /* A socket that was opened for IPv6 may have an IPv4 connection. */
    if (is_gone(result) && is_ipv4)
        result = send_request(space->netlink, AF_INET6, connection);
    if (result >= 0)
        return 0;
    tc_socket_end_text(&connection->local, from);
    tc_socket_end_text(&connection->peer, to);
    if (is_gone(result))
        return tc_error_set(err, TC_ENOT_FOUND, "the connection between %s and %s has ended", from, to);
    if (result == -NLE_PERM || result == -NLE_NOACCESS)
        return tc_error_set(err, TC_EPERMISSION,
                            "connections of other processes may be closed only with CAP_NET_ADMIN: run turncoat by "
                            "sudo");
    return tc_error_set(err, TC_EIO, "cannot close the connection between %s and %s: %s", from, to,
                        nl_geterror(result));
}
