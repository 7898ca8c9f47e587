/* The encodings and keys that the layers of libp2p share. */
#include "libp2p.h"

#include "proxy/base/bytes.h"
#include "proxy/protocol/fields_read.h"
#include "proxy/protocol/protocol.h"
#include "proxy/wire/keys/secp256k1.h"

#include <assert.h>
#include <sodium.h>

/* An encoded public key is a protobuf message of its type and its bytes, in exactly this form. */
#define ED25519_HEAD   TC_LIBP2P_TEXT("\x08\x01\x12\x20")
#define SECP256K1_HEAD TC_LIBP2P_TEXT("\x08\x02\x12\x21")

int64_t tc_libp2p_read_record(struct tc_slice in, size_t len_max, struct tc_slice *body)
{
    uint64_t len = 0;
    const uint8_t *at = in.len > 0 ? read_varint(in.data, in.data + in.len, VARINT_MAX_32, &len) : NULL;
    if (!at)
        return in.len < VARINT_MAX_32 ? TC_FRAME_PARTIAL : TC_FRAME_MALFORMED;
    if (len > len_max)
        return TC_FRAME_MALFORMED;
    const size_t size = (size_t)(at - in.data) + len;
    if (size > in.len)
        return TC_FRAME_PARTIAL;
    *body = (struct tc_slice){at, len};
    return (int64_t)size;
}

int64_t tc_libp2p_read_line(struct tc_slice in, struct tc_slice *text)
{
    const int64_t size = tc_libp2p_read_record(in, TC_PIECE_NAME_MAX, text);
    if (size <= 0)
        return size;
    if (text->len < 2 || text->data[text->len - 1] != '\n')
        return TC_FRAME_MALFORMED;
    text->len--;
    return size;
}

int64_t tc_libp2p_read_header(struct tc_slice in)
{
    if (tc_libp2p_has_prefix(in, TC_LIBP2P_HEADER))
        return (int64_t)TC_LIBP2P_HEADER.len;
    return tc_libp2p_has_prefix(TC_LIBP2P_HEADER, in) ? TC_FRAME_PARTIAL : TC_FRAME_MALFORMED;
}

/* Returns the position behind a number of this wire type; NULL: there is none. */
static const uint8_t *skip_number(const uint8_t *at, const uint8_t *end, uint64_t type)
{
    uint64_t value;
    switch (type) {
    case PROTOBUF_C_WIRE_TYPE_VARINT:
        return read_varint(at, end, VARINT_MAX_64, &value);
    case PROTOBUF_C_WIRE_TYPE_64BIT:
        return end - at >= 8 ? at + 8 : NULL;
    case PROTOBUF_C_WIRE_TYPE_32BIT:
        return end - at >= 4 ? at + 4 : NULL;
    default:
        return NULL;
    }
}

bool tc_libp2p_take_field(struct tc_slice *rest, struct tc_libp2p_field *field)
{
    if (rest->len == 0)
        return false;
    uint64_t tag = 0;
    const uint8_t *const end = rest->data + rest->len, *at = read_varint(rest->data, end, VARINT_MAX_32, &tag);
    if (!at || tag >> 3 == 0)
        return false;
    const bool has_length = (tag & 7) == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED;
    field->number = has_length ? (uint32_t)(tag >> 3) : 0;
    field->value = (struct tc_slice){NULL, 0};
    at = has_length ? read_bytes(at, end, &field->value) : skip_number(at, end, tag & 7);
    if (at)
        field->whole = tc_slice_take(rest, (size_t)(at - rest->data));
    return at != NULL;
}

struct tc_slice tc_libp2p_write_head(unsigned number, size_t len, uint8_t head[static TC_LIBP2P_HEAD_MAX])
{
    assert(number < 16);
    head[0] = (uint8_t)(number << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
    return (struct tc_slice){head, 1 + tc_varint_write(head + 1, len)};
}

bool tc_libp2p_append_field(struct tc_bytes *out, unsigned number, struct tc_slice value)
{
    uint8_t head[TC_LIBP2P_HEAD_MAX];
    return tc_bytes_append(out, tc_libp2p_write_head(number, value.len, head)) == 0 && tc_bytes_append(out, value) == 0;
}

bool tc_libp2p_read_key(struct tc_slice encoded, struct tc_identity *out)
{
    const struct tc_slice head = tc_slice_take(&encoded, ED25519_HEAD.len);
    *out = (struct tc_identity){.public_len = encoded.len};
    if (tc_slices_equal(head, ED25519_HEAD) && encoded.len == crypto_sign_PUBLICKEYBYTES)
        out->kind = TC_IDENTITY_ED25519;
    else if (tc_slices_equal(head, SECP256K1_HEAD) && encoded.len == TC_SECP256K1_COMPRESSED_SIZE)
        out->kind = TC_IDENTITY_SECP256K1;
    else
        return false;
    memcpy(out->public_key, encoded.data, encoded.len);
    return true;
}

struct tc_slice tc_libp2p_write_key(const struct tc_identity *identity, uint8_t key[static TC_LIBP2P_KEY_MAX])
{
    struct tc_writer w = tc_writer_into(key, TC_LIBP2P_KEY_MAX);
    tc_writer_slice(&w, identity->kind == TC_IDENTITY_ED25519 ? ED25519_HEAD : SECP256K1_HEAD);
    tc_writer_slice(&w, (struct tc_slice){identity->public_key, identity->public_len});
    return tc_writer_bytes(&w);
}

struct tc_slice tc_libp2p_write_peer(const struct tc_identity *identity, uint8_t peer[static TC_LIBP2P_PEER_MAX])
{
    const size_t len = tc_libp2p_write_key(identity, peer + 2).len;
    peer[0] = 0; /* A multihash with this code holds the key itself. */
    peer[1] = (uint8_t)len;
    return (struct tc_slice){peer, 2 + len};
}

struct tc_slice tc_libp2p_write_base58(struct tc_slice peer, char text[static TC_LIBP2P_BASE58_MAX])
{
    static const char alphabet[] = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
    uint8_t digits[TC_LIBP2P_BASE58_MAX] = {0}; /* the lowest first */
    size_t count = 0;
    assert(peer.len <= TC_LIBP2P_PEER_MAX);
    for (size_t i = 0; i < peer.len; i++) {
        size_t at = 0;
        for (unsigned carry = peer.data[i]; at < count || carry > 0; at++) {
            carry += digits[at] * 256u;
            digits[at] = (uint8_t)(carry % 58);
            carry /= 58;
        }
        count = at;
    }
    for (size_t i = 0; i < peer.len && peer.data[i] == 0; i++)
        count++;
    for (size_t i = 0; i < count; i++)
        text[i] = alphabet[digits[count - 1 - i]];
    text[count] = '\0';
    return (struct tc_slice){(const uint8_t *)text, count};
}

struct tc_slice tc_libp2p_sign(const struct tc_identity *identity, struct tc_slice bytes,
                               uint8_t signature[static TC_LIBP2P_SIGNATURE_MAX])
{
    uint8_t digest[crypto_hash_sha256_BYTES], compact[TC_SECP256K1_RECOVERABLE_SIZE];
    if (identity->kind == TC_IDENTITY_ED25519) {
        crypto_sign_detached(signature, NULL, bytes.data, bytes.len, identity->secret);
        return (struct tc_slice){signature, crypto_sign_BYTES};
    }
    crypto_hash_sha256(digest, bytes.data, bytes.len);
    const bool is_signed = tc_secp256k1_sign(identity->secret, digest, compact);
    return (struct tc_slice){signature, is_signed ? tc_secp256k1_write_der(compact, signature) : 0};
}

bool tc_libp2p_verify(const struct tc_identity *identity, struct tc_slice bytes, struct tc_slice signature)
{
    uint8_t digest[crypto_hash_sha256_BYTES], compact[TC_SECP256K1_COMPACT_SIZE], point[TC_SECP256K1_POINT_SIZE];
    if (identity->kind == TC_IDENTITY_ED25519)
        return signature.len == crypto_sign_BYTES &&
               crypto_sign_verify_detached(signature.data, bytes.data, bytes.len, identity->public_key) == 0;
    crypto_hash_sha256(digest, bytes.data, bytes.len);
    return signature.len > 0 && tc_secp256k1_read_der(signature, compact) &&
           tc_secp256k1_read_point((struct tc_slice){identity->public_key, identity->public_len}, point) &&
           tc_secp256k1_verify(point, digest, compact);
}
