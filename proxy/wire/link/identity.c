#include "identity.h"

#include "proxy/wire/keys/secp256k1.h"

#include <sodium.h>
#include <string.h>

int tc_identity_make(enum tc_identity_kind kind, const uint8_t secret[static 32], struct tc_identity *out)
{
    uint8_t point[TC_SECP256K1_POINT_SIZE];
    *out = (struct tc_identity){0};
    if (kind == TC_IDENTITY_ED25519) {
        crypto_sign_seed_keypair(out->public_key, out->secret, secret);
        out->public_len = crypto_sign_PUBLICKEYBYTES;
    } else if (kind == TC_IDENTITY_SECP256K1 && tc_secp256k1_make_point(secret, point)) {
        memcpy(out->secret, secret, TC_SECP256K1_SECRET_SIZE);
        tc_secp256k1_compress_point(point, out->public_key);
        out->public_len = TC_SECP256K1_COMPRESSED_SIZE;
    } else {
        return TC_EKEY;
    }
    out->kind = kind;
    return 0;
}

bool tc_identity_is_same(const struct tc_identity *a, const struct tc_identity *b)
{
    return a->kind != TC_IDENTITY_NONE && a->kind == b->kind && a->public_len == b->public_len &&
           memcmp(a->public_key, b->public_key, a->public_len) == 0;
}
