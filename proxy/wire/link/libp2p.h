/* What the layers of libp2p share: records behind a varint, the lines of multistream-select, protobuf fields, and the
 * keys, signatures and ids of peers (github.com/libp2p/specs: connections/README.md, peer-ids/peer-ids.md). */
#ifndef TC_LINK_LIBP2P_H
#define TC_LINK_LIBP2P_H

#include "layer.h"
#include "proxy/base/cursor.h"

#include <string.h>

#define TC_LIBP2P_TEXT(literal) ((struct tc_slice){(const uint8_t *)(literal), sizeof(literal) - 1})
#define TC_LIBP2P_HEADER        TC_LIBP2P_TEXT("\023/multistream/1.0.0\n")

#define TC_LIBP2P_KEY_MAX       37 /* bytes of an encoded public key */
#define TC_LIBP2P_PEER_MAX      39 /* bytes of a peer id */
#define TC_LIBP2P_BASE58_MAX    56 /* bytes of a peer id as text, with the NUL */
#define TC_LIBP2P_SIGNATURE_MAX 72
#define TC_LIBP2P_HEAD_MAX      11 /* bytes of a field before its value */

static inline bool tc_libp2p_has_prefix(struct tc_slice bytes, struct tc_slice prefix)
{
    return prefix.len == 0 || (bytes.len >= prefix.len && memcmp(bytes.data, prefix.data, prefix.len) == 0);
}

static inline struct tc_slice tc_libp2p_wrap_text(const char *text)
{
    return (struct tc_slice){(const uint8_t *)text, text ? strlen(text) : 0};
}

/* These three return the bytes that their subject takes at the start of `in`, TC_FRAME_PARTIAL or TC_FRAME_MALFORMED.
 * A record is a varint and that many bytes, at most `len_max`. A line is a record that ends with a newline, which
 * `text` leaves out. The header is the first line of multistream-select. */
int64_t tc_libp2p_read_record(struct tc_slice in, size_t len_max, struct tc_slice *body);
int64_t tc_libp2p_read_line(struct tc_slice in, struct tc_slice *text);
int64_t tc_libp2p_read_header(struct tc_slice in);

struct tc_libp2p_field {
    uint32_t number;       /* 0: its wire type is not that of bytes and messages */
    struct tc_slice value; /* empty if `number` is 0 */
    struct tc_slice whole; /* with its tag and length */
};

/* Removes the next protobuf field from `rest`. False: there is none; if `rest` is not empty then, it is malformed. */
bool tc_libp2p_take_field(struct tc_slice *rest, struct tc_libp2p_field *field);

/* Writes the tag and length of a field of bytes with a number below 16, and returns them. */
struct tc_slice tc_libp2p_write_head(unsigned number, size_t len, uint8_t head[static TC_LIBP2P_HEAD_MAX]);

/* Appends such a field. False: out of memory. */
bool tc_libp2p_append_field(struct tc_bytes *out, unsigned number, struct tc_slice value);

/* Reads an encoded public key into `out`, which gets no secret. False: it is neither Ed25519 nor secp256k1. */
bool tc_libp2p_read_key(struct tc_slice encoded, struct tc_identity *out);

/* These write the encoded public key and the binary peer id, and return them. */
struct tc_slice tc_libp2p_write_key(const struct tc_identity *identity, uint8_t key[static TC_LIBP2P_KEY_MAX]);
struct tc_slice tc_libp2p_write_peer(const struct tc_identity *identity, uint8_t peer[static TC_LIBP2P_PEER_MAX]);

/* Writes a binary peer id of at most TC_LIBP2P_PEER_MAX bytes as text, and returns that without its NUL. */
struct tc_slice tc_libp2p_write_base58(struct tc_slice peer, char text[static TC_LIBP2P_BASE58_MAX]);

/* Signs as libp2p does with this kind of key, and returns the signature. It is empty if the secret is invalid. */
struct tc_slice tc_libp2p_sign(const struct tc_identity *identity, struct tc_slice bytes,
                               uint8_t signature[static TC_LIBP2P_SIGNATURE_MAX]);
bool tc_libp2p_verify(const struct tc_identity *identity, struct tc_slice bytes, struct tc_slice signature);

#endif
