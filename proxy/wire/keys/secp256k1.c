/* The library's static context serves all calls but those that multiply the generator by a secret. These make a context
 * of their own, which takes about a microsecond, so that no state is shared. */
#include "secp256k1.h"

#include <secp256k1_ecdh.h>
#include <secp256k1_recovery.h>
#include <string.h>

static bool parse_point(const uint8_t point[static 64], secp256k1_pubkey *key)
{
    uint8_t tagged[65] = {SECP256K1_TAG_PUBKEY_UNCOMPRESSED};
    memcpy(tagged + 1, point, 64);
    return secp256k1_ec_pubkey_parse(secp256k1_context_static, key, tagged, sizeof tagged);
}

static void write_point(const secp256k1_pubkey *key, uint8_t point[static 64])
{
    uint8_t tagged[65];
    size_t len = sizeof tagged;
    secp256k1_ec_pubkey_serialize(secp256k1_context_static, tagged, &len, key, SECP256K1_EC_UNCOMPRESSED);
    memcpy(point, tagged + 1, 64);
}

bool tc_secp256k1_make_point(const uint8_t secret[static 32], uint8_t point[static 64])
{
    secp256k1_pubkey key;
    secp256k1_context *context = secp256k1_context_create(SECP256K1_CONTEXT_NONE);
    const bool ok = secp256k1_ec_pubkey_create(context, &key, secret);
    secp256k1_context_destroy(context);
    if (ok)
        write_point(&key, point);
    return ok;
}

bool tc_secp256k1_read_point(struct tc_slice bytes, uint8_t point[static 64])
{
    secp256k1_pubkey key;
    uint8_t tagged[66] = {SECP256K1_TAG_PUBKEY_UNCOMPRESSED};
    const size_t added = bytes.len == TC_SECP256K1_POINT_SIZE;
    if (bytes.len == 0 || bytes.len >= sizeof tagged)
        return false;
    memcpy(tagged + added, bytes.data, bytes.len);
    const bool ok = secp256k1_ec_pubkey_parse(secp256k1_context_static, &key, tagged, added + bytes.len);
    if (ok)
        write_point(&key, point);
    return ok;
}

void tc_secp256k1_compress_point(const uint8_t point[static 64], uint8_t compressed[static 33])
{
    compressed[0] = point[63] & 1 ? SECP256K1_TAG_PUBKEY_ODD : SECP256K1_TAG_PUBKEY_EVEN;
    memcpy(compressed + 1, point, 32);
}

bool tc_secp256k1_sign(const uint8_t secret[static 32], const uint8_t digest[static 32], uint8_t signature[static 65])
{
    secp256k1_ecdsa_recoverable_signature made;
    int id;
    secp256k1_context *context = secp256k1_context_create(SECP256K1_CONTEXT_NONE);
    const bool ok = secp256k1_ecdsa_sign_recoverable(context, &made, digest, secret, NULL, NULL);
    secp256k1_context_destroy(context);
    if (!ok)
        return false;
    secp256k1_ecdsa_recoverable_signature_serialize_compact(secp256k1_context_static, signature, &id, &made);
    signature[64] = (uint8_t)id;
    return true;
}

bool tc_secp256k1_verify(const uint8_t point[static 64], const uint8_t digest[static 32],
                         const uint8_t signature[static 64])
{
    secp256k1_pubkey key;
    secp256k1_ecdsa_signature parsed;
    if (!parse_point(point, &key) ||
        !secp256k1_ecdsa_signature_parse_compact(secp256k1_context_static, &parsed, signature))
        return false;
    secp256k1_ecdsa_signature_normalize(secp256k1_context_static, &parsed, &parsed);
    return secp256k1_ecdsa_verify(secp256k1_context_static, &parsed, digest, &key);
}

bool tc_secp256k1_recover(const uint8_t signature[static 65], const uint8_t digest[static 32], uint8_t point[static 64])
{
    secp256k1_pubkey key;
    secp256k1_ecdsa_recoverable_signature parsed;
    const int id = signature[64]; /* The library aborts on one that is out of range. */
    if (id > 3 ||
        !secp256k1_ecdsa_recoverable_signature_parse_compact(secp256k1_context_static, &parsed, signature, id) ||
        !secp256k1_ecdsa_recover(secp256k1_context_static, &key, &parsed, digest))
        return false;
    write_point(&key, point);
    return true;
}

size_t tc_secp256k1_write_der(const uint8_t signature[static 64], uint8_t der[static TC_SECP256K1_DER_MAX])
{
    secp256k1_ecdsa_signature parsed;
    size_t len = TC_SECP256K1_DER_MAX;
    if (!secp256k1_ecdsa_signature_parse_compact(secp256k1_context_static, &parsed, signature))
        return 0;
    secp256k1_ecdsa_signature_serialize_der(secp256k1_context_static, der, &len, &parsed);
    return len;
}

bool tc_secp256k1_read_der(struct tc_slice der, uint8_t signature[static 64])
{
    secp256k1_ecdsa_signature parsed;
    return der.len > 0 && secp256k1_ecdsa_signature_parse_der(secp256k1_context_static, &parsed, der.data, der.len) &&
           secp256k1_ecdsa_signature_serialize_compact(secp256k1_context_static, signature, &parsed);
}

static int copy_x(unsigned char *out, const unsigned char *x, const unsigned char *y, void *unused)
{
    memcpy(out, x, 32);
    return 1;
}

bool tc_secp256k1_agree(const uint8_t secret[static 32], const uint8_t point[static 64], uint8_t x[static 32])
{
    secp256k1_pubkey key;
    return parse_point(point, &key) && secp256k1_ecdh(secp256k1_context_static, x, &key, secret, copy_x, NULL);
}
