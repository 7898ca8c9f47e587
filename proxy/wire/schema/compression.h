/* Formats of compression, by name. Each call handles one whole message, and the same input gives the same output. Any
 * number of threads may use them at a time.
 *
 *     snappy           Snappy's block, as in RLPx and Ethereum's gossip
 *     snappy-framed    Snappy's stream of chunks with checksums
 *     lz4              an LZ4 block alone
 *     lz4-sized        an LZ4 block after its plain length in 4 bytes, the lowest first
 *     lz4-frame, zstd  one or more frames
 *     gzip, zlib       RFC 1952 and RFC 1950 */
#ifndef TC_COMPRESSION_H
#define TC_COMPRESSION_H

#include "proxy/protocol/transport.h"

struct tc_compression;

/* The format with this name, which is static; NULL: none. All names are in tc_compression_names, for messages. */
const struct tc_compression *tc_compression_find(const char *name);
extern const char tc_compression_names[];

/* Both append to `out`, in which the input must not lie, and leave its length alone after an error. TC_EMEMORY.
 * TC_ELIMIT: the input is longer than TC_LARGE_FRAME_MAX, or the plain bytes are more than `plain_max`, which is at
 * most that. TC_EMALFORMED: the bytes are not of this format, or are cut short. */
int tc_compress(const struct tc_compression *format, struct tc_slice plain, struct tc_bytes *out);
int tc_decompress(const struct tc_compression *format, struct tc_slice packed, size_t plain_max, struct tc_bytes *out);

/* The CRC-32 with a polynomial in reflected form: 0xedb88320 for that of zlib. */
uint32_t tc_crc32(struct tc_slice bytes, uint32_t polynomial);

#endif
