/* Each format writes into a given room. Few of them state their plain length, and none can be trusted with it, so
 * decompression starts again with more room until the output fits or reaches the limit. */
#include "compression.h"
#include "proxy/base/cursor.h"

#define ZLIB_CONST
#include <assert.h>
#include <lz4.h>
#include <lz4frame.h>
#include <snappy-c.h>
#include <string.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#define ROOM_MIN 1024 /* bytes */
#define GROWTH   4    /* of the room from one attempt to the next */

/* `*len` is the room at `out`, and after success the bytes written. TC_ELIMIT: the room is too small. */
struct tc_compression {
    const char *name;
    int (*pack)(struct tc_slice in, uint8_t *out, size_t *len);
    int (*unpack)(struct tc_slice in, uint8_t *out, size_t *len);
};

uint32_t tc_crc32(struct tc_slice bytes, uint32_t polynomial)
{
    uint32_t sum = UINT32_MAX;
    for (size_t i = 0; i < bytes.len; i++) {
        sum ^= bytes.data[i];
        for (int bit = 0; bit < 8; bit++)
            sum = sum >> 1 ^ (sum & 1 ? polynomial : 0);
    }
    return ~sum;
}

/* ---- Snappy ---- */

static int pack_snappy(struct tc_slice in, uint8_t *out, size_t *len)
{
    return snappy_compress((const char *)in.data, in.len, (char *)out, len) == SNAPPY_OK ? 0 : TC_ELIMIT;
}

static int unpack_snappy(struct tc_slice in, uint8_t *out, size_t *len)
{
    const snappy_status status = snappy_uncompress((const char *)in.data, in.len, (char *)out, len);
    return status == SNAPPY_OK ? 0 : status == SNAPPY_BUFFER_TOO_SMALL ? TC_ELIMIT : TC_EMALFORMED;
}

/* The library lacks the framed format. A chunk has its kind, 3 bytes of length and, before data, a checksum. */
enum { CHUNK_PACKED = 0, CHUNK_PLAIN = 1, CHUNK_SKIPPED = 0x80, CHUNK_HEAD = 8, CHUNK_MAX = 65536 };
static const uint8_t first_chunk[] = {0xff, 6, 0, 0, 's', 'N', 'a', 'P', 'p', 'Y'};

static uint32_t sum_chunk(struct tc_slice plain)
{
    const uint32_t sum = tc_crc32(plain, 0x82f63b78);
    return (sum >> 15 | sum << 17) + 0xa282ead8;
}

static int pack_chunks(struct tc_slice in, uint8_t *out, size_t *len)
{
    size_t used = sizeof first_chunk;
    memcpy(out, first_chunk, used);
    for (size_t at = 0; at < in.len; at += CHUNK_MAX) {
        const struct tc_slice plain = {in.data + at, in.len - at < CHUNK_MAX ? in.len - at : CHUNK_MAX};
        assert(used + CHUNK_HEAD <= *len);
        size_t size = *len - used - CHUNK_HEAD;
        if (pack_snappy(plain, out + used + CHUNK_HEAD, &size) != 0)
            return TC_ELIMIT;
        struct tc_writer head = tc_writer_into(out + used, CHUNK_HEAD);
        tc_writer_u32le(&head, (uint32_t)(size + 4) << 8 | CHUNK_PACKED);
        tc_writer_u32le(&head, sum_chunk(plain));
        used += CHUNK_HEAD + size;
    }
    *len = used;
    return 0;
}

static int unpack_chunk(uint8_t kind, struct tc_slice chunk, uint8_t *out, size_t *len)
{
    struct tc_cursor c = tc_cursor_over(chunk);
    const uint32_t sum = tc_cursor_u32le(&c);
    const struct tc_slice data = tc_cursor_rest(&c);
    if (!tc_cursor_ok(&c) || kind > CHUNK_PLAIN)
        return TC_EMALFORMED;
    const int rc = kind == CHUNK_PACKED ? unpack_snappy(data, out, len) : data.len > *len ? TC_ELIMIT : 0;
    if (rc != 0)
        return rc;
    if (kind == CHUNK_PLAIN) {
        memcpy(out, data.data, data.len);
        *len = data.len;
    }
    return *len <= CHUNK_MAX && sum == sum_chunk((struct tc_slice){out, *len}) ? 0 : TC_EMALFORMED;
}

static int unpack_chunks(struct tc_slice in, uint8_t *out, size_t *len)
{
    struct tc_cursor c = tc_cursor_over(in);
    size_t used = 0;
    if (in.len < sizeof first_chunk || memcmp(in.data, first_chunk, sizeof first_chunk) != 0)
        return TC_EMALFORMED;
    while (tc_cursor_left(&c) > 0) {
        const uint32_t head = tc_cursor_u32le(&c);
        const struct tc_slice chunk = tc_cursor_bytes(&c, head >> 8);
        if (head & CHUNK_SKIPPED)
            continue;
        size_t size = *len - used;
        const int rc = unpack_chunk((uint8_t)head, chunk, out + used, &size);
        if (rc != 0)
            return rc;
        used += size;
    }
    *len = used;
    return tc_cursor_ok(&c) ? 0 : TC_EMALFORMED;
}

/* ---- LZ4 ---- */

static int pack_lz4(struct tc_slice in, uint8_t *out, size_t *len)
{
    *len = (size_t)LZ4_compress_default((const char *)in.data, (char *)out, (int)in.len, (int)*len);
    return *len > 0 ? 0 : TC_ELIMIT;
}

static int unpack_lz4(struct tc_slice in, uint8_t *out, size_t *len)
{
    const int room = (int)*len, size = LZ4_decompress_safe((const char *)in.data, (char *)out, (int)in.len, room);
    *len = (size_t)size;
    if (size >= 0)
        return 0;
    /* The library has one error for both causes. */
    const int fitting = LZ4_decompress_safe_partial((const char *)in.data, (char *)out, (int)in.len, room, room);
    return fitting == room ? TC_ELIMIT : TC_EMALFORMED;
}

static int pack_lz4_sized(struct tc_slice in, uint8_t *out, size_t *len)
{
    struct tc_writer head = tc_writer_into(out, 4);
    size_t size = *len - 4;
    tc_writer_u32le(&head, (uint32_t)in.len);
    const int rc = pack_lz4(in, out + 4, &size);
    *len = size + 4;
    return rc;
}

static int unpack_lz4_sized(struct tc_slice in, uint8_t *out, size_t *len)
{
    struct tc_cursor c = tc_cursor_over(in);
    const uint32_t size = tc_cursor_u32le(&c);
    const int rc = tc_cursor_left(&c) > 0 ? unpack_lz4(tc_cursor_rest(&c), out, len) : TC_EMALFORMED;
    return rc == 0 && *len != size ? TC_EMALFORMED : rc;
}

static int pack_lz4_frame(struct tc_slice in, uint8_t *out, size_t *len)
{
    *len = LZ4F_compressFrame(out, *len, in.data, in.len, NULL);
    return LZ4F_isError(*len) ? TC_EMEMORY : 0;
}

static int unpack_lz4_frames(struct tc_slice in, uint8_t *out, size_t *len)
{
    LZ4F_dctx *context;
    const size_t room = *len;
    size_t wanted = 0; /* 0 at the end of a frame */
    if (LZ4F_isError(LZ4F_createDecompressionContext(&context, LZ4F_VERSION)))
        return TC_EMEMORY;
    *len = 0;
    for (size_t at = 0; at < in.len && wanted == 0;) {
        size_t read = in.len - at, written = room - *len;
        wanted = LZ4F_decompress(context, out + *len, &written, in.data + at, &read, NULL);
        at += read;
        *len += written;
    }
    (void)LZ4F_freeDecompressionContext(context);
    return wanted == 0 ? 0 : !LZ4F_isError(wanted) && *len == room ? TC_ELIMIT : TC_EMALFORMED;
}

/* ---- Zstandard ---- */

static int pack_zstd(struct tc_slice in, uint8_t *out, size_t *len)
{
    *len = ZSTD_compress(out, *len, in.data, in.len, ZSTD_CLEVEL_DEFAULT);
    return ZSTD_isError(*len) ? TC_EMEMORY : 0;
}

static int unpack_zstd(struct tc_slice in, uint8_t *out, size_t *len)
{
    *len = ZSTD_decompress(out, *len, in.data, in.len);
    if (!ZSTD_isError(*len))
        return 0;
    return ZSTD_getErrorCode(*len) == ZSTD_error_dstSize_tooSmall ? TC_ELIMIT : TC_EMALFORMED;
}

/* ---- Deflate ---- */

#define GZIP_BITS (MAX_WBITS + 16) /* the size of the window by which zlib chooses the head of gzip */

static int pack_deflate(struct tc_slice in, uint8_t *out, size_t *len, int window_bits)
{
    z_stream stream = {.next_in = in.data, .avail_in = (uInt)in.len, .avail_out = (uInt)*len};
    stream.next_out = out;
    if (deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, window_bits, 8, Z_DEFAULT_STRATEGY) != Z_OK)
        return TC_EMEMORY;
    const int status = deflate(&stream, Z_FINISH);
    *len = stream.total_out;
    (void)deflateEnd(&stream);
    return status == Z_STREAM_END ? 0 : TC_ELIMIT;
}

static int unpack_deflate(struct tc_slice in, uint8_t *out, size_t *len, int window_bits)
{
    z_stream stream = {.next_in = in.data, .avail_in = (uInt)in.len, .avail_out = (uInt)*len};
    stream.next_out = out;
    if (inflateInit2(&stream, window_bits) != Z_OK)
        return TC_EMEMORY;
    const int status = inflate(&stream, Z_FINISH);
    *len = stream.total_out;
    (void)inflateEnd(&stream);
    if (status == Z_BUF_ERROR && stream.avail_out == 0)
        return TC_ELIMIT;
    return status == Z_STREAM_END && stream.avail_in == 0 ? 0 : TC_EMALFORMED;
}

static int pack_gzip(struct tc_slice in, uint8_t *out, size_t *len)
{
    return pack_deflate(in, out, len, GZIP_BITS);
}

static int unpack_gzip(struct tc_slice in, uint8_t *out, size_t *len)
{
    return unpack_deflate(in, out, len, GZIP_BITS);
}

static int pack_zlib(struct tc_slice in, uint8_t *out, size_t *len)
{
    return pack_deflate(in, out, len, MAX_WBITS);
}

static int unpack_zlib(struct tc_slice in, uint8_t *out, size_t *len)
{
    return unpack_deflate(in, out, len, MAX_WBITS);
}

/* ---- the table ---- */

static const struct tc_compression formats[] = {
    {"snappy", pack_snappy, unpack_snappy},
    {"snappy-framed", pack_chunks, unpack_chunks},
    {"lz4", pack_lz4, unpack_lz4},
    {"lz4-sized", pack_lz4_sized, unpack_lz4_sized},
    {"lz4-frame", pack_lz4_frame, unpack_lz4_frames},
    {"zstd", pack_zstd, unpack_zstd},
    {"gzip", pack_gzip, unpack_gzip},
    {"zlib", pack_zlib, unpack_zlib},
};

const char tc_compression_names[] = "snappy, snappy-framed, lz4, lz4-sized, lz4-frame, zstd, gzip, zlib";

const struct tc_compression *tc_compression_find(const char *name)
{
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++)
        if (strcmp(formats[i].name, name) == 0)
            return &formats[i];
    return NULL;
}

int tc_compress(const struct tc_compression *format, struct tc_slice plain, struct tc_bytes *out)
{
    if (plain.len > TC_LARGE_FRAME_MAX)
        return TC_ELIMIT;
    if (plain.len == 0)
        plain.data = (const uint8_t *)"";
    size_t len = plain.len + plain.len / 5 + ROOM_MIN; /* Snappy has the worst bound, with a sixth more. */
    uint8_t *at = tc_bytes_reserve(out, len);
    const int rc = at ? format->pack(plain, at, &len) : TC_EMEMORY;
    if (rc == 0)
        out->len += len;
    return rc;
}

int tc_decompress(const struct tc_compression *format, struct tc_slice packed, size_t plain_max, struct tc_bytes *out)
{
    assert(plain_max <= TC_LARGE_FRAME_MAX);
    if (packed.len == 0 || packed.len > TC_LARGE_FRAME_MAX)
        return packed.len == 0 ? TC_EMALFORMED : TC_ELIMIT;
    for (size_t room = 2 * packed.len + ROOM_MIN;; room *= GROWTH) {
        size_t len = room < plain_max ? room : plain_max;
        uint8_t *at = tc_bytes_reserve(out, len + 1); /* An empty buffer has no address. */
        const int rc = at ? format->unpack(packed, at, &len) : TC_EMEMORY;
        if (rc == 0)
            out->len += len;
        if (rc != TC_ELIMIT || room >= plain_max)
            return rc;
    }
}
