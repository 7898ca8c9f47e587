/* draft-ietf-opsawg-pcapng:
 *
 *   4 type | 4 total length | … | 4 total length     in the byte order of the section's magic
 *
 *   section            4 magic | …                      resets the byte order and the list of interfaces
 *   interface          2 link type | 2 | 4 snap length | options
 *   packet             4 interface | 8 time, high half first | 4 captured | 4 length | bytes
 *   packet (obsolete)  2 interface | 2 drops | …        as above
 *   simple packet      4 length | bytes                 on interface 0, without a timestamp */
#include "blocks.h"

#include "proxy/base/bytes.h"
#include "proxy/base/error.h"

#include <pcap.h>
#include <stdlib.h>

#define SECTION       0x0a0d0d0au
#define INTERFACE     1u
#define OLD_PACKET    2u
#define SIMPLE_PACKET 3u
#define PACKET        6u

#define OPTION_RESOLUTION 9u
#define OPTION_OFFSET     14u

#define FRAME          12u /* bytes of a block without a body */
#define BLOCK_MAX      (16u << 20)
#define INTERFACES_MAX 1024u
#define LINKTYPE_RAW   101 /* the only supported type with another number in files than libpcap's DLT_… */

struct interface {
    int link_type;
    uint32_t snap_length;  /* 0: none */
    uint64_t ticks_second; /* ticks in a second */
    uint64_t offset_s;     /* offset of its clock; wraps if negative */
};

struct tc_capture_blocks {
    FILE *file;
    bool big_endian;
    uint32_t type; /* type of the current block */
    struct tc_slice body;
    uint64_t wall_ns; /* time of the last packet with a timestamp */
    uint32_t interface_count;
    struct interface interfaces[INTERFACES_MAX];
    uint8_t block[BLOCK_MAX];
};

struct tc_capture_blocks *tc_capture_blocks_new(FILE *file)
{
    struct tc_capture_blocks *b = malloc(sizeof *b); /* unused pages are never touched */
    if (b) {
        b->file = file;
        b->big_endian = false;
        b->interface_count = 0;
        b->wall_ns = 0;
    }
    return b;
}

void tc_capture_blocks_free(struct tc_capture_blocks *b)
{
    free(b);
}

static uint32_t u32(const struct tc_capture_blocks *b, const uint8_t *p)
{
    return (uint32_t)(b->big_endian ? tc_load_be(p, 4) : tc_load_le(p, 4));
}

static uint32_t u16(const struct tc_capture_blocks *b, const uint8_t *p)
{
    return (uint32_t)(b->big_endian ? tc_load_be(p, 2) : tc_load_le(p, 2));
}

static int report_damage(const char **damage, const char *why)
{
    *damage = why;
    return TC_EMALFORMED;
}

/* Reads the next block: 1, 0 at the end, TC_EMALFORMED. */
static int read_pcapng_block(struct tc_capture_blocks *b, const char **damage)
{
    const size_t got = fread(b->block, 1, FRAME, b->file);
    if (got < FRAME)
        return got ? report_damage(damage, "a block is cut") : 0;
    b->type = u32(b, b->block);
    if (b->type == SECTION) { /* the same in both byte orders */
        b->big_endian = b->block[8] == 0x1a;
        b->interface_count = 0;
        if (u32(b, b->block + 8) != 0x1a2b3c4d)
            return report_damage(damage, "a section lacks its magic number");
    }
    const uint32_t total = u32(b, b->block + 4);
    if (total < FRAME || total > BLOCK_MAX || total % 4)
        return report_damage(damage, "a block has an impossible length");
    if (fread(b->block + FRAME, 1, total - FRAME, b->file) != total - FRAME)
        return report_damage(damage, "a block is cut");
    if (u32(b, b->block + total - 4) != total)
        return report_damage(damage, "a block's two lengths differ");
    b->body = (struct tc_slice){b->block + 8, total - FRAME};
    return 1;
}

/* Ticks per second: a power of ten, or of two if the highest bit is set. 0: exceeds 64 bits. */
static uint64_t parse_resolution(uint8_t exponent)
{
    uint64_t ticks = 1;
    if (exponent & 0x80)
        return exponent < 0x80 + 64 ? ticks << (exponent & 0x7f) : 0;
    for (; exponent > 0 && ticks; exponent--)
        ticks = ticks <= UINT64_MAX / 10 ? ticks * 10 : 0;
    return ticks;
}

static void read_option(const struct tc_capture_blocks *b, struct interface *i, uint32_t code, struct tc_slice value)
{
    if (code == OPTION_RESOLUTION && value.len == 1)
        i->ticks_second = parse_resolution(value.data[0]);
    if (code == OPTION_OFFSET && value.len == 8)
        i->offset_s =
            (uint64_t)u32(b, value.data + (b->big_endian ? 0 : 4)) << 32 | u32(b, value.data + (b->big_endian ? 4 : 0));
}

static int read_interface(struct tc_capture_blocks *b, const char **damage)
{
    const struct tc_slice body = b->body;
    if (body.len < 8 || b->interface_count == INTERFACES_MAX)
        return report_damage(damage, body.len < 8 ? "an interface is cut" : "it has too many interfaces");
    struct interface *i = &b->interfaces[b->interface_count++];
    const int type = (int)u16(b, body.data);
    *i = (struct interface){.link_type = type == LINKTYPE_RAW ? DLT_RAW : type,
                            .snap_length = u32(b, body.data + 4),
                            .ticks_second = 1000000};
    for (size_t at = 8; at + 4 <= body.len;) {
        const uint32_t code = u16(b, body.data + at), len = u16(b, body.data + at + 2);
        if (code == 0 || len > body.len - at - 4)
            break;
        read_option(b, i, code, (struct tc_slice){body.data + at + 4, len});
        at += 4 + (len + 3) / 4 * 4;
    }
    return i->ticks_second ? 0 : report_damage(damage, "an interface counts time in parts too small");
}

static uint64_t get_packet_time(const struct tc_capture_blocks *b, const struct interface *i)
{
    const uint64_t ticks = (uint64_t)u32(b, b->body.data + 4) << 32 | u32(b, b->body.data + 8);
    const uint64_t part = ticks % i->ticks_second;
    return (ticks / i->ticks_second + i->offset_s) * 1000000000u +
           (uint64_t)((unsigned __int128)part * 1000000000u / i->ticks_second);
}

static int read_packet(struct tc_capture_blocks *b, struct tc_capture_raw *out, const char **damage)
{
    const struct tc_slice body = b->body;
    const bool simple = b->type == SIMPLE_PACKET;
    const size_t head = simple ? 4 : 20;
    if (body.len < head)
        return report_damage(damage, "a packet is cut");
    const uint32_t number = simple ? 0 : b->type == PACKET ? u32(b, body.data) : u16(b, body.data);
    if (number >= b->interface_count)
        return report_damage(damage, "a packet is of an interface that is not there");
    const struct interface *i = &b->interfaces[number];
    size_t len = u32(b, body.data + (simple ? 0 : 12));
    if (simple && i->snap_length && len > i->snap_length)
        len = i->snap_length;
    if (len > body.len - head)
        return report_damage(damage, "a packet is longer than its block");
    if (!simple)
        b->wall_ns = get_packet_time(b, i);
    *out = (struct tc_capture_raw){i->link_type, b->wall_ns, {body.data + head, len}};
    return 1;
}

int tc_capture_blocks_next(struct tc_capture_blocks *b, struct tc_capture_raw *out, const char **damage)
{
    int status;
    while ((status = read_pcapng_block(b, damage)) == 1) {
        if (b->type == PACKET || b->type == OLD_PACKET || b->type == SIMPLE_PACKET)
            return read_packet(b, out, damage);
        if (b->type == INTERFACE && (status = read_interface(b, damage)) < 0)
            return status;
    }
    return status;
}
