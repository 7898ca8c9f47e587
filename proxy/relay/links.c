/* The connections of the replica's port. The near leg is the one that the relay has accepted in the replica's place,
 * and the far leg the one that it has dialled. */
#include "internal.h"
#include "proxy/nodes/sockets/listeners.h"

#include <errno.h>
#include <ifaddrs.h>
#include <linux/capability.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define ORIGINAL_DESTINATION 80 /* SO_ORIGINAL_DST, for both versions of IP */
#define ACCEPTS_MAX          64 /* in one turn */
#define TAKEN_TRIES          20 /* a relay that has lost its turncoat keeps its table for a moment */
#define TAKEN_MS             50
#define OTHERS_MS            100 /* in which the other relays stop their rules, too */
#define FORGET_MS            200 /* in which the replica notices that its connections have ended */

/* In the tag of a stream. A far leg has its own port in the lower half. */
enum { NEAR_LEG = 1 << 16, FAR_LEG = 2 << 16, MAY_LEND = 4 << 16 };

static bool set_option(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof value) == 0;
}

bool tc_relay_is_peer(const struct tc_relay *relay, const struct tc_socket_end *end)
{
    for (size_t i = 0; i < relay->peer_count; i++)
        if (tc_socket_end_compare(&relay->peers[i], end) == 0)
            return true;
    return false;
}

bool tc_relay_is_replica(const struct tc_relay *relay, const struct tc_socket_end *end)
{
    const struct tc_socket_end *listener = &relay->replica.listener;
    return tc_socket_end_is_wildcard(listener) ? end->port == listener->port
                                               : tc_socket_end_compare(listener, end) == 0;
}

static void hand_over(struct tc_mux_stream *stream, enum tc_mux_kind kind, struct tc_slice payload)
{
    if ((stream->tag & MAY_LEND) && tc_mux_lend(stream, kind, payload))
        return;
    tc_mux_send(stream->mux, kind, stream->id, 0, payload);
    tc_mux_pump(stream);
}

/* ---- accepting ---- */

/* False: a process has dialled the door itself. */
static bool find_destination(const struct tc_relay_door *door, int fd, struct tc_socket_end *destination)
{
    struct tc_endpoint endpoint;
    if (tc_socket_local(fd, &endpoint) < 0)
        return false;
    *destination = tc_relay_end_of(&endpoint);
    if (destination->port != door->address.port)
        return true;
    const int level = tc_socket_end_is_ipv4(destination) ? IPPROTO_IP : IPPROTO_IPV6;
    if (getsockopt(fd, level, ORIGINAL_DESTINATION, &endpoint.address, &endpoint.length) < 0)
        return false;
    *destination = tc_relay_end_of(&endpoint);
    return tc_relay_is_peer(door->relay, destination) || tc_relay_is_replica(door->relay, destination);
}

static void accept_connections(void *self, uint32_t events)
{
    const struct tc_relay_door *door = self;
    struct tc_endpoint source;
    for (int i = 0, fd; i < ACCEPTS_MAX && (fd = tc_listen_accept(door->fd, &source)) >= 0; i++) {
        struct tc_mux_stream *stream = tc_mux_add_stream(&door->relay->mux, 0, fd);
        if (!stream)
            continue;
        stream->tag = NEAR_LEG | MAY_LEND;
        stream->ends.source = tc_relay_end_of(&source);
        if (find_destination(door, fd, &stream->ends.destination))
            hand_over(stream, TC_MUX_ACCEPTED, TC_MUX_BYTES(stream->ends));
        else
            tc_mux_drop(stream);
    }
}

static bool is_bridge(int fd, const char *name)
{
    struct ethtool_drvinfo info = {.cmd = ETHTOOL_GDRVINFO};
    struct ifreq request = {.ifr_data = (void *)&info};
    (void)snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name);
    return ioctl(fd, SIOCETHTOOL, &request) == 0 && strcmp(info.driver, "bridge") == 0;
}

/* True if a bridge has an address of this version of IP, and passes its packets through br_netfilter. `fd` is any
 * socket. */
static bool has_filtering_bridge(int fd, bool is_ipv4)
{
    struct ifaddrs *all = NULL;
    bool has_bridge = false;
    FILE *file = fopen(is_ipv4 ? "/proc/sys/net/bridge/bridge-nf-call-iptables"
                               : "/proc/sys/net/bridge/bridge-nf-call-ip6tables",
                       "re");
    const bool filters = file && fgetc(file) == '1';
    if (file)
        (void)fclose(file);
    if (!filters || getifaddrs(&all) != 0)
        return false;
    for (const struct ifaddrs *one = all; one && !has_bridge; one = one->ifa_next)
        if (one->ifa_addr && one->ifa_addr->sa_family == (is_ipv4 ? AF_INET : AF_INET6))
            has_bridge = is_bridge(fd, one->ifa_name);
    freeifaddrs(all);
    return has_bridge;
}

static int open_door(struct tc_relay *relay, struct tc_relay_door *door, bool is_ipv4, bool is_udp)
{
    struct tc_endpoint address;
    const int level = is_ipv4 ? IPPROTO_IP : IPPROTO_IPV6;
    (void)tc_endpoint_parse(is_ipv4 ? "127.0.0.1:0" : "[::1]:0", &address, NULL);
    int fd = socket(address.address.ss_family, (is_udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return errno;
    struct tc_socket_end end = tc_relay_end_of(&address);
    const bool is_bridged = has_filtering_bridge(fd, is_ipv4);
    if (is_bridged)
        (void)tc_endpoint_parse(is_ipv4 ? "0.0.0.0:0" : "[::]:0", &address, NULL);
    (void)set_option(fd, level, is_ipv4 ? IP_TRANSPARENT : IPV6_TRANSPARENT, 1);
    if (is_udp)
        (void)set_option(fd, level, is_ipv4 ? IP_RECVORIGDSTADDR : IPV6_RECVORIGDSTADDR, 1);
    fd = is_udp ? tc_datagram_open_on(fd, &address, NULL) : tc_listen_open_on(fd, &address, NULL);
    if (fd < 0)
        return EADDRNOTAVAIL;
    (void)tc_socket_local(fd, &address);
    end.port = tc_endpoint_port(&address);
    *door =
        (struct tc_relay_door){.relay = relay, .fd = fd, .address = end, .is_udp = is_udp, .is_bridged = is_bridged};
    return tc_loop_add(relay->loop, &door->watch, fd, EPOLLIN, is_udp ? tc_relay_receive_datagrams : accept_connections,
                       door)
               ? EIO
               : 0;
}

static bool may_administer(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[2];
    return syscall(SYS_capget, &header, sets) == 0 && (sets[0].effective & 1u << CAP_NET_ADMIN);
}

struct udp_search {
    const struct tc_relay *relay;
    bool is_found;
};

static void check_udp_socket(void *self, const struct tc_listener *listener)
{
    struct udp_search *search = self;
    search->is_found |= listener->local.port == search->relay->replica.listener.port;
}

int tc_relay_divert(struct tc_relay *relay, struct tc_slice peers)
{
    struct udp_search udp = {.relay = relay};
    if (relay->doors[0].fd >= 0 || !relay->replica.listener.port || !tc_relay_survey(relay, false))
        return EINVAL;
    if (!may_administer())
        return EPERM;
    relay->peer_count = peers.len / sizeof *relay->peers;
    memcpy(relay->peers, peers.data, relay->peer_count * sizeof *relay->peers);
    (void)tc_listeners_read(tc_netspace_fd(relay->survey.spaces[0].space), true, check_udp_socket, &udp);
    int reason = 0;
    for (size_t i = 0; reason == 0 && i < (udp.is_found ? 4u : 2u); i++) {
        const bool is_ipv4 = i % 2 == 0;
        reason = open_door(relay, &relay->doors[i], is_ipv4, i >= 2);
        reason = is_ipv4 ? reason : 0; /* the machine may lack IPv6 */
    }
    for (int tries = 1; reason == 0 && (reason = tc_relay_add_rules(relay)) == EEXIST && tries < TAKEN_TRIES; tries++)
        reason = poll(NULL, 0, TAKEN_MS) < 0 ? errno : 0;
    if (reason == 0)
        tc_relay_list_older(relay);
    return reason;
}

/* ---- dialling ---- */

static void finish_dial(void *self, uint32_t events)
{
    struct tc_mux_stream *stream = self;
    const int status = tc_connect_finish(stream->fd, NULL), reason = errno;
    if (status == 1)
        return;
    tc_loop_remove(stream->mux->config.loop, &stream->watch);
    if (status == 0 || reason == ECONNRESET || reason == EPIPE) { /* what came before a reset can still be read */
        hand_over(stream, TC_MUX_DIALLED, (struct tc_slice){0});
        return;
    }
    tc_mux_tell(stream->mux, TC_MUX_DIALLED, stream->id, reason);
    tc_mux_reset(stream);
}

/* The replica is to see the dialler's address. The relay can bind an address of this network, and needs NAT for others.
 * Returns the socket, or a negative number with errno. */
static int start_connection(struct tc_relay *relay, const struct tc_relay_ends *ends)
{
    const struct tc_endpoint from = tc_endpoint_of(ends->source.ip, 0);
    const struct tc_endpoint to = tc_endpoint_of(ends->destination.ip, ends->destination.port);
    const bool has_source = !tc_socket_end_is_wildcard(&ends->source) &&
                            tc_relay_is_replica(relay, &ends->destination) &&
                            from.address.ss_family == to.address.ss_family;
    const bool is_own =
        has_source && (tc_socket_end_is_loopback(&ends->source) || tc_process_has_address(0, ends->source.ip));
    const bool needs_nat = has_source && !is_own && !tc_socket_end_is_loopback(&ends->destination);
    const int fd = socket(to.address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && relay->rules.fd >= 0)
        (void)set_option(fd, SOL_SOCKET, SO_MARK,
                         (int)(needs_nat ? tc_relay_find_mark(relay, &ends->source) : TC_RELAY_MARK));
    return tc_connect_start_on(fd, &to, is_own ? &from : NULL, NULL);
}

void tc_relay_dial(struct tc_relay *relay, const struct tc_mux_frame *frame)
{
    struct tc_relay_ends ends;
    struct tc_endpoint local;
    memcpy(&ends, frame->payload.data, sizeof ends);
    const int fd = start_connection(relay, &ends), reason = fd < 0 ? errno : EMFILE;
    struct tc_mux_stream *stream = fd < 0 ? NULL : tc_mux_add_stream(&relay->mux, frame->id, fd);
    if (stream && tc_socket_local(fd, &local) == 0 &&
        tc_loop_add(relay->loop, &stream->watch, fd, EPOLLOUT, finish_dial, stream) == 0) {
        const uint16_t port = tc_endpoint_port(&local);
        stream->ends = ends;
        stream->tag = FAR_LEG | (frame->value == 1 ? MAY_LEND : 0) | port;
        relay->direct.far_ports[port / 8] |= (uint8_t)(1u << port % 8);
        return;
    }
    if (stream)
        tc_mux_drop(stream);
    tc_mux_tell(&relay->mux, TC_MUX_DIALLED, frame->id, reason);
    tc_mux_tell(&relay->mux, TC_MUX_RESET, frame->id, 0);
}

/* A far leg may have got another source address, but it keeps its port. */
bool tc_relay_is_leg(const struct tc_relay *relay, const struct tc_relay_ends *ends)
{
    for (const struct tc_mux_stream *stream = NULL; (stream = tc_mux_next_stream(&relay->mux, stream));) {
        const bool has_source = stream->tag & FAR_LEG ? (uint16_t)stream->tag == ends->source.port
                                                      : tc_socket_end_compare(&stream->ends.source, &ends->source) == 0;
        if (has_source && tc_socket_end_compare(&stream->ends.destination, &ends->destination) == 0)
            return true;
    }
    return false;
}

/* ---- the end ---- */

/* This also resets a socket of which turncoat has a copy. False: there was no such leg. */
static bool reset_legs(struct tc_relay *relay, uint32_t leg)
{
    const struct sockaddr none = {.sa_family = AF_UNSPEC};
    bool has_leg = false;
    for (const struct tc_mux_stream *stream = NULL; (stream = tc_mux_next_stream(&relay->mux, stream));)
        if (stream->tag & leg) {
            (void)!connect(stream->fd, &none, sizeof none);
            has_leg = true;
        }
    return has_leg;
}

void tc_relay_restore(struct tc_relay *relay)
{
    if (relay->rules.fd >= 0) {
        const bool is_sudden = !relay->rules.is_stopped;
        tc_relay_stop_rules(relay, NULL);
        for (size_t i = 0; i < relay->peer_count; i++)
            tc_relay_stop_rules(relay, &relay->peers[i]);
        (void)poll(NULL, 0, is_sudden ? OTHERS_MS : 0);
        if (reset_legs(relay, FAR_LEG))
            (void)poll(NULL, 0, FORGET_MS);
        (void)reset_legs(relay, NEAR_LEG);
    }
    for (struct tc_relay_door *door = relay->doors; door < relay->doors + TC_RELAY_DOORS; door++) {
        tc_loop_remove(relay->loop, &door->watch);
        if (door->fd >= 0)
            close(door->fd);
        door->fd = -1;
    }
    tc_relay_remove_rules(relay);
}
