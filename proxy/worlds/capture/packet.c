/* IPv4 and TCP headers (RFC 791, RFC 9293):
 *
 *   0               1               2               3
 *   |version|  IHL  |      TOS      |          total length         |
 *   |        identification         |flags|     fragment offset     |
 *   |      TTL      |    protocol   |            checksum           |
 *   |                         source address                        |
 *   |                       destination address                     |
 *   |          source port          |        destination port       |
 *   |                        sequence number                        |
 *   |                     acknowledgement number                    |
 *   | offset|       |     flags     |             window            |
 *   |            checksum           |         urgent pointer        | */
#include "packet.h"
#include "proxy/base/bytes.h"

#include <assert.h>
#include <string.h>

/* Adds 16-bit words in network order. It reads 32 bits at a time in the machine's order, which gives the same sum once
 * the carries are folded. */
static uint64_t sum_u16(uint64_t sum, const uint8_t *data, size_t size)
{
    for (; size >= 4; data += 4, size -= 4) {
        uint32_t word;
        memcpy(&word, data, sizeof word);
        sum += word;
    }
    uint32_t rest = 0;
    memcpy(&rest, data, size);
    return sum + rest;
}

/* The sum and the stored value both use the machine's byte order, so no swap is needed (RFC 1071, 2(B)). */
static void put_checksum(uint8_t *at, uint64_t sum)
{
    while (sum >> 16)
        sum = (sum & 0xffff) + (sum >> 16);
    const uint16_t checksum = (uint16_t)~sum;
    memcpy(at, &checksum, sizeof checksum);
}

void tc_packet_stream_init(struct tc_packet_stream *s, const uint32_t ip[2], const uint16_t port[2], uint32_t salt)
{
    memset(s, 0, sizeof *s);
    for (unsigned side = 0; side < 2; side++) {
        s->ip[side] = ip[side];
        s->port[side] = port[side];
        s->next[side] = (2 * salt + side + 1) * 2654435761u;
    }
}

size_t tc_packet_make(struct tc_packet_stream *s, unsigned from, unsigned flags, struct tc_slice payload,
                      uint8_t packet[static TC_PACKET_HEADERS + TC_PACKET_PAYLOAD_MAX])
{
    assert(payload.len <= TC_PACKET_PAYLOAD_MAX && from < 2);
    const size_t size = TC_PACKET_HEADERS + payload.len;
    uint8_t *ip = packet, *tcp = packet + 20;
    memset(packet, 0, TC_PACKET_HEADERS);
    ip[0] = 0x45;
    tc_store_be(ip + 2, 2, (uint32_t)size);
    tc_store_be(ip + 4, 2, s->identification++);
    ip[6] = 0x40; /* do not fragment */
    ip[8] = 64;
    ip[9] = 6;
    tc_store_be(ip + 12, 4, s->ip[from]);
    tc_store_be(ip + 16, 4, s->ip[!from]);
    put_checksum(ip + 10, sum_u16(0, ip, 20));

    tc_store_be(tcp, 2, s->port[from]);
    tc_store_be(tcp + 2, 2, s->port[!from]);
    tc_store_be(tcp + 4, 4, s->next[from]);
    tc_store_be(tcp + 8, 4, flags & TC_TCP_ACK ? s->next[!from] : 0);
    tcp[12] = 0x50;
    tcp[13] = (uint8_t)flags;
    tc_store_be(tcp + 14, 2, 65535);
    if (payload.len > 0 && payload.data != packet + TC_PACKET_HEADERS)
        memcpy(packet + TC_PACKET_HEADERS, payload.data, payload.len);
    uint8_t pseudo[4] = {0, 6, 0, 0};
    tc_store_be(pseudo + 2, 2, (uint32_t)(20 + payload.len));
    put_checksum(tcp + 16, sum_u16(sum_u16(sum_u16(0, ip + 12, 8), pseudo, 4), tcp, 20 + payload.len));

    s->next[from] += (uint32_t)payload.len + ((flags & (TC_TCP_SYN | TC_TCP_FIN)) != 0);
    return size;
}
