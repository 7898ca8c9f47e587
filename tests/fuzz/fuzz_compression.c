/* A format (one byte) and bytes. They decompress within the limit or are refused, and they survive compression. */
#include "proxy/wire/schema/compression.h"

#include <stdlib.h>
#include <string.h>

#define PLAIN_MAX 100000 /* bytes */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const names[] = {"snappy",    "snappy-framed", "lz4",  "lz4-sized",
                                        "lz4-frame", "zstd",          "gzip", "zlib"};
    struct tc_bytes plain = {0}, packed = {0};
    if (size == 0)
        return 0;
    const struct tc_compression *format = tc_compression_find(names[data[0] % (sizeof names / sizeof *names)]);
    const struct tc_slice input = {data + 1, size - 1};
    const int rc = tc_decompress(format, input, PLAIN_MAX, &plain);
    if (plain.len > (rc == 0 ? PLAIN_MAX : 0))
        abort();
    plain.len = 0;
    if (tc_compress(format, input, &packed) != 0 ||
        tc_decompress(format, tc_bytes_slice(&packed), input.len, &plain) != 0 || plain.len != input.len ||
        memcmp(plain.data, input.data, input.len) != 0)
        abort();
    tc_bytes_free(&plain);
    tc_bytes_free(&packed);
    return 0;
}
