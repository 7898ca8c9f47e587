#include "dials.h"

#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>
#include <netinet/tcp.h>
#include <string.h>

#define PACKET_MAX  384  /* bytes that are kept of a packet: the headers and a question to a resolver */
#define PACKETS_MAX 1024 /* in one call */
#define IPV6_HEADER 40
#define DNS_PORT    53
#define DNS_NAME    20 /* where the question's name begins, from the UDP header on */

/* ARP, ICMP, UDP to a resolver, and TCP with the flag RST. The numbers are the instructions that a jump skips. */
bool tc_dials_watch(int fd)
{
    static struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_H | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_PROTOCOL)),
        BPF_JUMP(BPF_JMP | BPF_JEQ, ETH_P_ARP, 15, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, ETH_P_IP, 0, 3),
        BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0), /* X: the header's length */
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, 9),  /* A: the protocol */
        BPF_STMT(BPF_JMP | BPF_JA, 3),
        BPF_JUMP(BPF_JMP | BPF_JEQ, ETH_P_IPV6, 0, 11),
        BPF_STMT(BPF_LDX | BPF_IMM, IPV6_HEADER),
        BPF_STMT(BPF_LD | BPF_B | BPF_ABS, 6),
        BPF_JUMP(BPF_JMP | BPF_JEQ, IPPROTO_ICMP, 7, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, IPPROTO_ICMPV6, 6, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ, IPPROTO_UDP, 0, 2),
        BPF_STMT(BPF_LD | BPF_H | BPF_IND, 2),
        BPF_JUMP(BPF_JMP | BPF_JEQ, DNS_PORT, 3, 4),
        BPF_JUMP(BPF_JMP | BPF_JEQ, IPPROTO_TCP, 0, 3),
        BPF_STMT(BPF_LD | BPF_B | BPF_IND, 13),
        BPF_JUMP(BPF_JMP | BPF_JSET, TH_RST, 0, 1),
        BPF_STMT(BPF_RET, PACKET_MAX),
        BPF_STMT(BPF_RET, 0),
    };
    const struct sock_fprog filter = {sizeof code / sizeof *code, code};
    const struct sockaddr_ll all = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL)};
    return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) == 0 &&
           bind(fd, (const struct sockaddr *)&all, sizeof all) == 0;
}

/* `port`: two bytes in the network's order; NULL: none. */
static bool set_dial(struct tc_lab_dial *dial, enum tc_lab_dial_kind kind, bool is_ipv6, const uint8_t *ip,
                     const uint8_t *port)
{
    struct sockaddr_in four = {.sin_family = AF_INET};
    struct sockaddr_in6 six = {.sin6_family = AF_INET6};
    *dial = (struct tc_lab_dial){.kind = kind, .address.length = is_ipv6 ? sizeof six : sizeof four};
    memcpy(is_ipv6 ? (void *)&six.sin6_addr : (void *)&four.sin_addr, ip, is_ipv6 ? 16 : 4);
    if (port)
        memcpy(is_ipv6 ? &six.sin6_port : &four.sin_port, port, 2);
    memcpy(&dial->address.address, is_ipv6 ? (void *)&six : (void *)&four, dial->address.length);
    return true;
}

/* The name in a question for an address (RFC 1035, section 4.1.2). */
static bool read_question(struct tc_slice udp, struct tc_lab_dial *dial)
{
    size_t at = DNS_NAME, next_label = DNS_NAME;
    *dial = (struct tc_lab_dial){.kind = TC_DIAL_NAME};
    for (; at < udp.len && udp.data[at] != 0; at++) {
        const uint8_t byte = udp.data[at];
        if (at > DNS_NAME && at - DNS_NAME < sizeof dial->name)
            dial->name[at - DNS_NAME - 1] = (char)(at == next_label ? '.' : byte > ' ' && byte <= '~' ? byte : '?');
        next_label += at == next_label ? byte + 1u : 0;
    }
    return at + 2 < udp.len && udp.data[at + 1] == 0 && (udp.data[at + 2] == 1 || udp.data[at + 2] == 28); /* A, AAAA */
}

/* "Port unreachable" quotes the datagram's headers after 8 bytes (RFC 792; RFC 4443, section 3.1). */
static bool read_unreachable(struct tc_slice icmp, bool is_ipv6, struct tc_lab_dial *dial)
{
    const uint8_t *ip = icmp.data + 8;
    if (icmp.len < 8 + 20 || icmp.data[0] != (is_ipv6 ? ICMP6_DST_UNREACH : ICMP_DEST_UNREACH) ||
        icmp.data[1] != (is_ipv6 ? ICMP6_DST_UNREACH_NOPORT : ICMP_PORT_UNREACH))
        return false;
    const size_t header = is_ipv6 ? IPV6_HEADER : (size_t)(ip[0] & 15) * 4;
    return icmp.len >= 8 + header + 4 &&
           set_dial(dial, TC_DIAL_DATAGRAM, is_ipv6, ip + (is_ipv6 ? 24 : 16), ip + header + 2) &&
           tc_endpoint_port(&dial->address) != DNS_PORT;
}

bool tc_dials_parse(struct tc_slice packet, uint16_t type, bool is_sent, struct tc_lab_dial *dial)
{
    const uint8_t *p = packet.data;
    const bool is_ipv6 = type == ETH_P_IPV6;
    if (packet.len < 28)
        return false;
    if (type == ETH_P_ARP) /* a request */
        return is_sent && p[7] == 1 && set_dial(dial, TC_DIAL_HOST, false, p + 24, NULL);
    const size_t header = is_ipv6 ? IPV6_HEADER : (size_t)(p[0] & 15) * 4;
    if (packet.len < header + 8)
        return false;
    const struct tc_slice body = {p + header, packet.len - header};
    const uint8_t *from = p + (is_ipv6 ? 8 : 12);
    switch (p[is_ipv6 ? 6 : 9]) {
    case IPPROTO_UDP:
        return is_sent && body.data[2] == 0 && body.data[3] == DNS_PORT && read_question(body, dial);
    case IPPROTO_ICMP:
        return !is_sent && read_unreachable(body, false, dial);
    case IPPROTO_TCP: /* the reset that answers a SYN has the sequence number 0 (RFC 9293, section 3.10.7.1) */
        return !is_sent && body.len >= 14 && body.data[13] == (TH_RST | TH_ACK) &&
               memcmp(body.data + 4, "\0\0\0", 4) == 0 && set_dial(dial, TC_DIAL_REFUSED, is_ipv6, from, body.data);
    case IPPROTO_ICMPV6: /* the kernel itself asks for link-local addresses, which begin with fe80 */
        if (!is_sent)
            return read_unreachable(body, true, dial);
        return body.len >= 24 && body.data[0] == ND_NEIGHBOR_SOLICIT && body.data[8] != 0xfe &&
               set_dial(dial, TC_DIAL_HOST, true, body.data + 8, NULL);
    default:
        return false;
    }
}

bool tc_dials_next(int fd, struct tc_lab_dial *dial)
{
    uint8_t packet[PACKET_MAX];
    for (int i = 0; i < PACKETS_MAX; i++) {
        struct sockaddr_ll link = {0};
        socklen_t size = sizeof link;
        const ssize_t len = recvfrom(fd, packet, sizeof packet, MSG_DONTWAIT, (struct sockaddr *)&link, &size);
        if (len < 0)
            return false;
        if (tc_dials_parse((struct tc_slice){packet, (size_t)len}, ntohs(link.sll_protocol),
                           link.sll_pkttype == PACKET_OUTGOING, dial))
            return true;
    }
    return false;
}
