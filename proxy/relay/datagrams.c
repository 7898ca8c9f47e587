/* UDP at the replica's port. A raw socket delivers a datagram, because its sender's address is either foreign or in
 * use. */
#include "internal.h"
#include "proxy/base/bytes.h"

#include <netinet/in.h>
#include <string.h>

#define DATAGRAMS_MAX 64 /* in one turn */
#define UDP_SIZE      8
#define IPV4_SIZE     20
#define IPV6_SIZE     40
#define HOPS          64

/* Reads from the control message to which address the datagram was sent. False: there is no such message. */
static bool read_destination(const struct msghdr *message, struct tc_socket_end *destination)
{
    struct tc_endpoint endpoint = {0};
    const struct cmsghdr *header = CMSG_FIRSTHDR(message);
    const size_t size = header ? header->cmsg_len - CMSG_LEN(0) : 0;
    if (size == 0 || size > sizeof endpoint.address)
        return false;
    memcpy(&endpoint.address, CMSG_DATA(header), size);
    *destination = tc_relay_end_of(&endpoint);
    return true;
}

void tc_relay_receive_datagrams(void *door_pointer, uint32_t events)
{
    static uint8_t payload[TC_ENDS_SIZE + TC_MUX_CHUNK_MAX];
    const struct tc_relay_door *door = door_pointer;
    struct tc_mux *mux = &door->relay->mux;
    for (int i = 0; i < DATAGRAMS_MAX; i++) {
        _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct sockaddr_in6))];
        struct tc_endpoint source = {0};
        struct iovec part = {payload + TC_ENDS_SIZE, TC_MUX_CHUNK_MAX};
        struct msghdr message = {.msg_name = &source.address,
                                 .msg_namelen = sizeof source.address,
                                 .msg_iov = &part,
                                 .msg_iovlen = 1,
                                 .msg_control = control,
                                 .msg_controllen = sizeof control};
        const ssize_t got = recvmsg(door->fd, &message, 0);
        if (got < 0)
            return;
        struct tc_relay_ends ends = {.source = tc_relay_end_of(&source)};
        if (!read_destination(&message, &ends.destination) || tc_mux_is_congested(mux))
            continue;
        if (door->is_bridged) /* the table may have rewritten the port */
            ends.destination.port = door->relay->replica.listener.port;
        if (!tc_relay_is_replica(door->relay, &ends.destination))
            continue;
        memcpy(payload, &ends, sizeof ends);
        tc_mux_send(mux, TC_MUX_DATAGRAM, 0, 0, (struct tc_slice){payload, TC_ENDS_SIZE + (size_t)got});
    }
}

/* The checksum of RFC 768. `addresses` are the source's and the destination's, which `udp` follows directly. */
static uint16_t sum_datagram(const uint8_t *addresses, const uint8_t *udp, size_t len)
{
    uint32_t sum = IPPROTO_UDP + (uint32_t)len;
    for (size_t i = 0; addresses + i < udp + len; i++)
        sum += i % 2 ? addresses[i] : (uint32_t)addresses[i] << 8;
    while (sum > UINT16_MAX)
        sum = (sum & UINT16_MAX) + (sum >> 16);
    return sum == UINT16_MAX ? UINT16_MAX : (uint16_t)~sum;
}

/* Returns the size of the packet. The kernel completes a header of IPv4. */
static size_t write_packet(const struct tc_relay_ends *ends, struct tc_slice bytes, uint8_t *packet)
{
    const bool is_ipv4 = tc_socket_end_is_ipv4(&ends->destination);
    const size_t ip_size = is_ipv4 ? 4 : 16, len = UDP_SIZE + bytes.len;
    uint8_t *udp = packet + (is_ipv4 ? IPV4_SIZE : IPV6_SIZE), *addresses = udp - 2 * ip_size;
    memset(packet, 0, IPV6_SIZE + UDP_SIZE);
    packet[0] = is_ipv4 ? 0x45 : 0x60;
    packet[is_ipv4 ? 9 : 6] = IPPROTO_UDP;
    packet[is_ipv4 ? 8 : 7] = HOPS;
    tc_store_be(packet + (is_ipv4 ? 2 : 4), 2, is_ipv4 ? IPV4_SIZE + len : len);
    memcpy(addresses, ends->source.ip + 16 - ip_size, ip_size);
    memcpy(addresses + ip_size, ends->destination.ip + 16 - ip_size, ip_size);
    tc_store_be(udp, 2, ends->source.port);
    tc_store_be(udp + 2, 2, ends->destination.port);
    tc_store_be(udp + 4, 2, len);
    memcpy(udp + UDP_SIZE, bytes.data, bytes.len);
    tc_store_be(udp + 6, 2, sum_datagram(addresses, udp, len));
    return (size_t)(udp - packet) + len;
}

/* It stays open, and receives nothing. -1: there is none. */
static int get_raw_socket(int family)
{
    static int fds[2] = {-1, -1};
    const uint32_t mark = TC_RELAY_MARK;
    int *fd = &fds[family == AF_INET6];
    if (*fd < 0 && (*fd = socket(family, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_RAW)) >= 0)
        (void)setsockopt(*fd, SOL_SOCKET, SO_MARK, &mark, sizeof mark);
    return *fd;
}

void tc_relay_send_datagram(const struct tc_relay *relay, struct tc_slice payload)
{
    static uint8_t packet[IPV6_SIZE + UDP_SIZE + TC_MUX_CHUNK_MAX];
    struct tc_relay_ends ends;
    memcpy(&ends, payload.data, sizeof ends);
    const struct tc_slice bytes = {payload.data + sizeof ends, payload.len - sizeof ends};
    const struct tc_endpoint to = tc_endpoint_of(ends.destination.ip, 0);
    const size_t size = write_packet(&ends, bytes, packet);
    if (relay->rules.fd >= 0 && ends.destination.port == relay->replica.listener.port)
        (void)sendto(get_raw_socket(to.address.ss_family), packet, size, 0, (const struct sockaddr *)&to.address,
                     to.length);
}
