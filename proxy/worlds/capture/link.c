/* Link headers as in https://www.tcpdump.org/linktypes.html; IPv4 RFC 791, IPv6 RFC 8200, TCP RFC 9293.
 *
 *   Ethernet           6 target | 6 source | 2 type (0x0800, 0x86dd; 0x8100, 0x88a8: 2 tag | 2 type)
 *   Linux cooked       14 … | 2 type            Linux cooked v2   2 type | 18 …
 *   loopback           4 address family, in the byte order of the capturing machine (NULL) or of the network (LOOP) */
#include "link.h"
#include "proxy/base/bytes.h"
#include "proxy/base/order.h"

#include <pcap.h>
#include <string.h>

#define TYPE_IPV4    0x0800u
#define TYPE_IPV6    0x86ddu
#define TYPE_VLAN    0x8100u
#define TYPE_QINQ    0x88a8u
#define VLAN_MAX     4 /* nested tags */
#define EXTENSIONS   8 /* IPv6 extension headers */
#define PROTOCOL_TCP 6

void tc_capture_map_ipv4(uint32_t ip, uint8_t out[static TC_CAPTURE_IP_SIZE])
{
    memset(out, 0, 10);
    out[10] = out[11] = 0xff;
    for (int i = 0; i < 4; i++)
        out[12 + i] = (uint8_t)(ip >> (24 - 8 * i));
}

uint32_t tc_capture_mapped_ipv4(const uint8_t ip[static TC_CAPTURE_IP_SIZE])
{
    static const uint8_t prefix[12] = {[10] = 0xff, [11] = 0xff};
    return memcmp(ip, prefix, sizeof prefix) == 0 ? tc_load_be(ip + 12, 4) : 0;
}

static bool skip_bytes(struct tc_slice *bytes, size_t len)
{
    if (bytes->len < len)
        return false;
    bytes->data += len;
    bytes->len -= len;
    return true;
}

/* Skips VLAN tags after the type that was read; returns the type inside. */
static uint16_t skip_vlan_tags(struct tc_slice *bytes, uint16_t type)
{
    for (int i = 0; i < VLAN_MAX && (type == TYPE_VLAN || type == TYPE_QINQ) && bytes->len >= 4; i++) {
        type = tc_load_be(bytes->data + 2, 2);
        skip_bytes(bytes, 4);
    }
    return type;
}

/* Skips the link header; false if no IP packet follows. */
static bool skip_link_header(int link_type, struct tc_slice *bytes)
{
    uint16_t type = 0;
    size_t header;
    switch (link_type) {
    case DLT_EN10MB:
        header = 14;
        type = bytes->len >= header ? tc_load_be(bytes->data + 12, 2) : 0;
        break;
    case DLT_LINUX_SLL:
        header = 16;
        type = bytes->len >= header ? tc_load_be(bytes->data + 14, 2) : 0;
        break;
    case DLT_LINUX_SLL2:
        header = 20;
        type = bytes->len >= header ? tc_load_be(bytes->data, 2) : 0;
        break;
    case DLT_NULL:
    case DLT_LOOP: /* address families differ between systems: use the version in the IP header */
        return skip_bytes(bytes, 4);
    case DLT_RAW:
    case DLT_IPV4:
    case DLT_IPV6:
        return true;
    default:
        return false;
    }
    if (!skip_bytes(bytes, header))
        return false;
    type = skip_vlan_tags(bytes, type);
    return type == TYPE_IPV4 || type == TYPE_IPV6;
}

/* Parses and skips the IPv4 header, and removes Ethernet padding. `missing`: bytes that were not captured. */
static bool parse_ipv4(struct tc_slice *ip, struct tc_capture_packet *out, size_t *missing)
{
    const uint8_t *p = ip->data;
    size_t header = (size_t)(p[0] & 15u) * 4, total = ip->len >= 20 ? tc_load_be(p + 2, 2) : 0;
    if (ip->len < 20 || header < 20 || p[9] != PROTOCOL_TCP || (tc_load_be(p + 6, 2) & 0x3fffu))
        return false;
    if (total == 0) /* 0 with segmentation offload */
        total = ip->len;
    if (total < header)
        return false;
    *missing = total > ip->len ? total - ip->len : 0;
    ip->len = tc_min(ip->len, total);
    tc_capture_map_ipv4(tc_load_be(p + 12, 4), out->source.ip);
    tc_capture_map_ipv4(tc_load_be(p + 16, 4), out->target.ip);
    return skip_bytes(ip, header);
}

static bool parse_ipv6(struct tc_slice *ip, struct tc_capture_packet *out, size_t *missing)
{
    const uint8_t *p = ip->data;
    if (ip->len < 40)
        return false;
    size_t total = tc_load_be(p + 4, 2) ? (size_t)tc_load_be(p + 4, 2) + 40 : ip->len; /* 0: a jumbogram, or offload */
    *missing = total > ip->len ? total - ip->len : 0;
    ip->len = tc_min(ip->len, total);
    memcpy(out->source.ip, p + 8, TC_CAPTURE_IP_SIZE);
    memcpy(out->target.ip, p + 24, TC_CAPTURE_IP_SIZE);
    uint8_t next = p[6];
    skip_bytes(ip, 40);
    for (int i = 0; i < EXTENSIONS && (next == 0 || next == 43 || next == 60) && ip->len >= 8; i++) {
        next = ip->data[0]; /* hop-by-hop, routing, destination options; fragments are not parsed */
        if (!skip_bytes(ip, ((size_t)ip->data[1] + 1) * 8))
            return false;
    }
    return next == PROTOCOL_TCP;
}

static uint64_t add_words(uint64_t sum, const uint8_t *data, size_t size)
{
    for (size_t i = 0; i + 1 < size; i += 2)
        sum += tc_load_be(data + i, 2);
    return size % 2 ? sum + (uint64_t)data[size - 1] * 256 : sum;
}

static uint16_t fold_sum(uint64_t sum)
{
    while (sum >> 16)
        sum = (sum & 0xffff) + (sum >> 16);
    return (uint16_t)sum;
}

/* Classifies the segment's checksum: correct, wrong, or left to the network card (zero, or only the pseudo-header's
 * sum), as in a capture on the sending machine. */
static void check_checksum(struct tc_slice tcp, struct tc_capture_packet *out)
{
    bool mapped = tc_capture_mapped_ipv4(out->source.ip) && tc_capture_mapped_ipv4(out->target.ip);
    size_t from = mapped ? 12 : 0;
    uint64_t pseudo = add_words(0, out->source.ip + from, TC_CAPTURE_IP_SIZE - from);
    pseudo = add_words(pseudo, out->target.ip + from, TC_CAPTURE_IP_SIZE - from) + tcp.len + PROTOCOL_TCP;
    uint16_t sent = tc_load_be(tcp.data + 16, 2);
    out->sound = fold_sum(add_words(pseudo, tcp.data, tcp.len)) == 0xffff;
    out->damaged = !out->sound && sent != 0 && sent != fold_sum(pseudo);
}

static bool parse_tcp(struct tc_slice tcp, size_t missing, struct tc_capture_packet *out)
{
    const uint8_t *p = tcp.data;
    struct tc_slice whole = tcp;
    size_t header = tcp.len >= 20 ? (size_t)(p[12] >> 4) * 4 : 0;
    if (header < 20 || !skip_bytes(&tcp, header))
        return false;
    out->source.port = tc_load_be(p, 2);
    out->target.port = tc_load_be(p + 2, 2);
    out->sequence = tc_load_be(p + 4, 4);
    out->acknowledged = tc_load_be(p + 8, 4);
    out->fin = p[13] & 1u;
    out->syn = p[13] & 2u;
    out->rst = p[13] & 4u;
    out->ack = p[13] & 16u;
    out->cut = missing;
    out->payload = tcp;
    if (missing == 0)
        check_checksum(whole, out);
    return true;
}

bool tc_capture_link_known(int link_type)
{
    static const int known[] = {DLT_EN10MB, DLT_LINUX_SLL, DLT_LINUX_SLL2, DLT_NULL,
                                DLT_LOOP,   DLT_RAW,       DLT_IPV4,       DLT_IPV6};
    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        if (known[i] == link_type)
            return true;
    return false;
}

bool tc_capture_parse(int link_type, struct tc_slice bytes, struct tc_capture_packet *out)
{
    size_t missing = 0;
    memset(out, 0, sizeof *out);
    if (!skip_link_header(link_type, &bytes) || bytes.len == 0)
        return false;
    unsigned version = bytes.data[0] >> 4;
    if (version == 4 ? !parse_ipv4(&bytes, out, &missing) : version != 6 || !parse_ipv6(&bytes, out, &missing))
        return false;
    return parse_tcp(bytes, missing, out);
}
