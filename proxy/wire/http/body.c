#include "body.h"

#include "proxy/base/characters.h"
#include "proxy/wire/schema/compression.h"

#include <string.h>

#define INFLATE_STEP ((size_t)16 << 10) /* bytes of output for which there is room at least */

/* ---- text ---- */

bool tc_http_is_word(struct tc_slice text, const char *word)
{
    return text.len == strlen(word) && (text.len == 0 || strncasecmp((const char *)text.data, word, text.len) == 0);
}

struct tc_slice tc_http_trim(struct tc_slice text)
{
    while (text.len > 0 && (text.data[0] == ' ' || text.data[0] == '\t'))
        text = (struct tc_slice){text.data + 1, text.len - 1};
    while (text.len > 0 && (text.data[text.len - 1] == ' ' || text.data[text.len - 1] == '\t'))
        text.len--;
    return text;
}

size_t tc_http_read_number(struct tc_slice text, unsigned base, uint64_t *number)
{
    size_t i = 0;
    *number = 0;
    for (; i < text.len; i++) {
        const unsigned digit = (unsigned)tc_hex_digit(text.data[i]);
        if (digit >= base)
            break;
        if (*number > UINT64_MAX / 32)
            return 0;
        *number = *number * base + digit;
    }
    return i;
}

/* ---- headers ---- */

static bool is_stream_type(struct tc_slice type)
{
    static const char *const types[] = {"text/event-stream",        "application/x-ndjson",    "application/ndjson",
                                        "application/jsonl",        "application/stream+json", "application/json-seq",
                                        "multipart/x-mixed-replace"};
    const uint8_t *parameters = type.len > 0 ? memchr(type.data, ';', type.len) : NULL;
    if (parameters)
        type = tc_http_trim((struct tc_slice){type.data, (size_t)(parameters - type.data)});
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (tc_http_is_word(type, types[i]))
            return true;
    return false;
}

bool tc_body_read_header(struct tc_body *body, struct tc_slice name, struct tc_slice value)
{
    value = tc_http_trim(value);
    if (tc_http_is_word(name, "content-length")) {
        uint64_t length;
        const size_t digits = tc_http_read_number(value, 10, &length);
        if (digits == 0 || digits != value.len || (body->has_length && length != body->length))
            return false;
        body->has_length = true;
        body->length = length;
    } else if (tc_http_is_word(name, "content-type")) {
        body->is_stream |= is_stream_type(value);
    } else if (tc_http_is_word(name, ":method")) {
        body->is_stream |= tc_http_is_word(value, "connect");
    } else if (tc_http_is_word(name, "content-encoding") || tc_http_is_word(name, "grpc-encoding")) {
        body->coding = tc_coding_find(value);
    } else if (tc_http_is_word(name, "expect")) {
        body->expects_continue = tc_http_is_word(value, "100-continue");
    }
    return true;
}

bool tc_body_should_flow(const struct tc_body *body, size_t held, const struct tc_transport_io *io)
{
    if (io->is_passive || held > TC_CALL_BODY_MAX)
        return true;
    if (body->has_length)
        return body->length > TC_CALL_BODY_MAX;
    return body->is_stream || io->now_ns - body->since_ns > TC_BODY_WAIT_NS;
}

/* ---- compression ---- */

enum tc_coding tc_coding_find(struct tc_slice name)
{
    if (tc_http_is_word(name, "gzip") || tc_http_is_word(name, "x-gzip"))
        return TC_CODING_GZIP;
    if (tc_http_is_word(name, "zstd"))
        return TC_CODING_ZSTD;
    return tc_http_is_word(name, "deflate") ? TC_CODING_ZLIB : TC_CODING_NONE;
}

/* zlib's parameter windowBits, which also chooses the header. */
static int get_window_bits(enum tc_coding coding)
{
    return coding == TC_CODING_GZIP ? MAX_WBITS + 16 : coding == TC_CODING_ZLIB ? MAX_WBITS : -MAX_WBITS;
}

int tc_coding_inflate_more(z_stream *z, struct tc_slice *in, struct tc_bytes *out)
{
    int result;
    z->next_in = in->data;
    z->avail_in = (uInt)in->len;
    do {
        z->next_out = tc_bytes_reserve(out, INFLATE_STEP);
        if (!z->next_out)
            return TC_EMEMORY;
        const size_t room = out->size - out->len, allowed = TC_CALL_BODY_MAX + 1 - out->len;
        z->avail_out = (uInt)(room < allowed ? room : allowed);
        result = inflate(z, Z_SYNC_FLUSH);
        out->len = (size_t)(z->next_out - out->data);
        if (out->len > TC_CALL_BODY_MAX)
            return TC_ELIMIT;
    } while (result == Z_OK && z->avail_out == 0);
    *in = (struct tc_slice){z->next_in, z->avail_in};
    if (result == Z_OK || result == Z_BUF_ERROR || result == Z_STREAM_END)
        return result == Z_STREAM_END;
    return result == Z_MEM_ERROR ? TC_EMEMORY : TC_EMALFORMED;
}

/* Returns 1 if all bytes were inflated. A gzip file may have several members (RFC 1952, 2.2). */
static int inflate_whole(enum tc_coding coding, struct tc_slice packed, struct tc_bytes *out)
{
    z_stream z = {0};
    int result;
    out->len = 0;
    if (coding == TC_CODING_ZSTD) {
        result = tc_decompress(tc_compression_find("zstd"), packed, TC_CALL_BODY_MAX, out);
        return result == 0 ? 1 : result;
    }
    if (inflateInit2(&z, get_window_bits(coding)) != Z_OK)
        return TC_EMEMORY;
    while ((result = tc_coding_inflate_more(&z, &packed, out)) == 1 && packed.len > 0 && coding == TC_CODING_GZIP)
        inflateReset(&z);
    inflateEnd(&z);
    return result == 1 && packed.len > 0 ? TC_EMALFORMED : result;
}

int tc_coding_inflate(enum tc_coding *coding, struct tc_slice packed, struct tc_bytes *out)
{
    int result = *coding == TC_CODING_NONE || packed.len == 0 ? 0 : inflate_whole(*coding, packed, out);
    if (result == TC_EMALFORMED && *coding == TC_CODING_ZLIB) { /* some senders omit the header (RFC 9110, 8.4.1.2) */
        *coding = TC_CODING_DEFLATE;
        result = inflate_whole(*coding, packed, out);
    }
    if (result == 1)
        return 0;
    *coding = TC_CODING_NONE;
    tc_bytes_free(out);
    return result == TC_EMEMORY ? TC_EMEMORY : 0;
}

int tc_coding_deflate(enum tc_coding coding, struct tc_slice plain, struct tc_bytes *out)
{
    z_stream z = {.next_in = plain.data, .avail_in = (uInt)plain.len};
    if (coding == TC_CODING_NONE)
        return tc_bytes_append(out, plain);
    if (coding == TC_CODING_ZSTD)
        return tc_compress(tc_compression_find("zstd"), plain, out);
    if (deflateInit2(&z, Z_BEST_SPEED, Z_DEFLATED, get_window_bits(coding), 8, Z_DEFAULT_STRATEGY) != Z_OK)
        return TC_EMEMORY;
    z.avail_out = (uInt)deflateBound(&z, plain.len);
    z.next_out = tc_bytes_reserve(out, z.avail_out);
    const bool is_done = z.next_out && deflate(&z, Z_FINISH) == Z_STREAM_END;
    out->len += is_done ? z.total_out : 0;
    deflateEnd(&z);
    return is_done ? 0 : TC_EMEMORY;
}
