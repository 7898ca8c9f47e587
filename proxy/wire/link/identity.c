#include "identity.h"

#include "proxy/wire/keys/ring.h"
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

static int take_key(const struct tc_foreign_key *key, unsigned kinds, struct tc_identity *out, struct tc_error *err)
{
    const bool takes_secp256k1 = kinds >> TC_IDENTITY_SECP256K1 & 1u, takes_ed25519 = kinds >> TC_IDENTITY_ED25519 & 1u;
    if (!key->has_secret)
        return tc_error_set(err, TC_EUSAGE, "expected a secret key, found a public one");
    if (takes_secp256k1 && key->can_verify[TC_SIGNATURE_SECP256K1])
        return tc_identity_make(TC_IDENTITY_SECP256K1, key->secret, out);
    if (takes_ed25519 && key->can_verify[TC_SIGNATURE_ED25519])
        return tc_identity_make(TC_IDENTITY_ED25519, key->secret, out);
    const char *expected = takes_ed25519 ? "Ed25519" : "secp256k1";
    return tc_error_set(err, TC_EUSAGE, "expected a key of %s%s for this link, found one of another kind", expected,
                        takes_ed25519 && takes_secp256k1 ? " or secp256k1" : "");
}

int tc_identity_read(struct tc_slice text, const char *password, unsigned kinds, struct tc_identity *out,
                     struct tc_error *err)
{
    struct tc_keyring *ring = tc_keyring_new(TC_SCHEME_ED25519);
    if (!ring)
        return tc_error_set(err, TC_EMEMORY, "no memory for a key");
    int status = tc_keyring_read_foreign(ring, 0, text, password, false, err);
    if (status == 0)
        status = take_key(&tc_keyring_foreign(ring)->nodes[0], kinds, out, err);
    tc_keyring_free(ring);
    return status;
}

bool tc_identity_is_same(const struct tc_identity *a, const struct tc_identity *b)
{
    return a->kind != TC_IDENTITY_NONE && a->kind == b->kind && a->public_len == b->public_len &&
           memcmp(a->public_key, b->public_key, a->public_len) == 0;
}
