/* The connections that the table would have redirected, and that do not pass the relay. Most are older than the table.
 * A younger one has bypassed it, or was dialled after its release. */
#include "internal.h"
#include "proxy/nodes/sockets/netlink.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/tcp.h>
#include <string.h>

#define DIRECT_MAX 512                 /* that one scan reports */
#define OLDER_NS   UINT64_C(250000000) /* in which a handshake may end that has begun before the table */

/* False: the socket is of no such connection. */
static bool is_direct(const struct tc_relay *relay, const struct tc_socket *socket, struct tc_relay_ends *ends)
{
    const bool is_arrival = tc_relay_is_replica(relay, &socket->local);
    *ends = is_arrival ? (struct tc_relay_ends){socket->peer, socket->local}
                       : (struct tc_relay_ends){socket->local, socket->peer};
    return (is_arrival || tc_relay_is_peer(relay, &socket->peer)) && !tc_relay_is_leg(relay, ends);
}

/* ---- their age ---- */

static bool is_older(const struct tc_relay_direct *direct, const struct tc_socket *socket)
{
    for (size_t i = 0; i < direct->cookie_count; i++)
        if (memcmp(direct->cookies[i], socket->cookie, sizeof socket->cookie) == 0)
            return true;
    return direct->cookie_count == TC_RELAY_OLD_MAX;
}

static void add_older(struct tc_relay *relay, const struct tc_sockets *table)
{
    struct tc_relay_direct *direct = &relay->direct;
    struct tc_relay_ends ends;
    for (size_t i = 0; i < table->connection_count; i++) {
        const struct tc_socket *socket = &table->connections[i];
        if (is_direct(relay, socket, &ends) && !is_older(direct, socket))
            memcpy(direct->cookies[direct->cookie_count++], socket->cookie, sizeof socket->cookie);
    }
}

/* An empty table if it cannot be read. The survey of tc_relay_divert has opened the network. */
static const struct tc_sockets *read_table(struct tc_relay *relay)
{
    static const struct tc_sockets empty;
    struct tc_survey_space *space = relay->rules.fd >= 0 && relay->survey.space_count > 0 ? relay->survey.spaces : NULL;
    return space && tc_sockets_read(space->space, &space->sockets, NULL) == 0 ? &space->sockets : &empty;
}

void tc_relay_list_older(struct tc_relay *relay)
{
    add_older(relay, read_table(relay));
    relay->direct.diverted_ns = tc_loop_refresh_ns(relay->loop);
}

/* The replica's end of a far leg outlives that leg while the replica does not read. */
static bool was_far_leg(const struct tc_relay *relay, const struct tc_relay_ends *ends)
{
    return relay->direct.far_ports[ends->source.port / 8] >> ends->source.port % 8 & 1;
}

/* ---- their traffic ---- */

static void take_quiet(void *self, const struct nlmsghdr *message)
{
    struct tcp_info info = {0};
    struct nlattr head;
    for (size_t at = NLMSG_SPACE(sizeof(struct inet_diag_msg)); at + sizeof head <= message->nlmsg_len;
         at += NLA_ALIGN((size_t)head.nla_len)) {
        memcpy(&head, (const char *)message + at, sizeof head);
        if (head.nla_len < sizeof head || at + head.nla_len > message->nlmsg_len)
            return;
        const size_t size = head.nla_len - sizeof head;
        if (head.nla_type == INET_DIAG_INFO)
            memcpy(&info, (const char *)message + at + sizeof head, size < sizeof info ? size : sizeof info);
    }
    *(uint32_t *)self =
        info.tcpi_last_data_recv < info.tcpi_last_data_sent ? info.tcpi_last_data_recv : info.tcpi_last_data_sent;
}

/* For how many milliseconds the connection has carried nothing; 0 if that is not known. */
static int32_t read_quiet_ms(const struct tc_relay *relay, const struct tc_socket *socket)
{
    const bool is_ipv4 = tc_socket_end_is_ipv4(&socket->local);
    const size_t size = is_ipv4 ? 4 : 16;
    struct inet_diag_req head = {.idiag_family = is_ipv4 ? AF_INET : AF_INET6,
                                 .idiag_ext = 1 << (INET_DIAG_INFO - 1),
                                 .id = {.idiag_sport = htons(socket->local.port),
                                        .idiag_dport = htons(socket->peer.port),
                                        .idiag_cookie = {socket->cookie[0], socket->cookie[1]}}};
    struct tc_nl_request request = {0};
    uint32_t quiet_ms = 0;
    memcpy(head.id.idiag_src, socket->local.ip + 16 - size, size);
    memcpy(head.id.idiag_dst, socket->peer.ip + 16 - size, size);
    tc_nl_begin(&request, TCPDIAG_GETSOCK, 0, &head, sizeof head);
    (void)tc_nl_ask(tc_netspace_fd(relay->survey.spaces[0].space), &request, take_quiet, &quiet_ms);
    return quiet_ms < INT32_MAX ? (int32_t)quiet_ms : INT32_MAX;
}

/* ---- orders ---- */

/* A socket without an inode waits to be accepted, perhaps by the relay. */
void tc_relay_scan(struct tc_relay *relay)
{
    const struct tc_sockets *table = read_table(relay);
    struct tc_relay_ends ends;
    if (tc_loop_now_ns(relay->loop) < relay->direct.diverted_ns + OLDER_NS)
        add_older(relay, table);
    for (size_t i = 0, count = 0; i < table->connection_count && count < DIRECT_MAX; i++) {
        const struct tc_socket *socket = &table->connections[i];
        if (socket->inode == 0 || !is_direct(relay, socket, &ends))
            continue;
        const bool is_new = !is_older(&relay->direct, socket);
        if (is_new && !relay->rules.is_stopped && was_far_leg(relay, &ends))
            continue;
        tc_mux_send(&relay->mux, TC_MUX_DIRECT, 0, is_new ? TC_DIRECT_NEW : read_quiet_ms(relay, socket),
                    TC_MUX_BYTES(ends));
        count++;
    }
    tc_mux_tell(&relay->mux, TC_MUX_SCANNED, 0, 0);
}

int tc_relay_cut(struct tc_relay *relay, const struct tc_relay_ends *ends)
{
    struct tc_relay_ends found;
    if (relay->rules.fd < 0)
        return EINVAL;
    struct tc_survey_space *space = &relay->survey.spaces[0];
    for (size_t i = 0; i < space->sockets.connection_count; i++) {
        const struct tc_socket *socket = &space->sockets.connections[i];
        if (!is_direct(relay, socket, &found) || memcmp(&found, ends, sizeof found) != 0)
            continue;
        const int status = tc_socket_destroy(space->space, socket, NULL);
        return status == 0 || status == TC_ENOT_FOUND ? 0 : EOPNOTSUPP;
    }
    return 0;
}
