#include "keys.h"

#include "proxy/wire/keys/hash.h"
#include "proxy/wire/keys/keys.h"

#include <sodium.h>
#include <string.h>

static const struct tc_signature_form secp256k1 = {.scheme = TC_SIGNATURE_SECP256K1, .s = TC_S_LOW, .is_raw = true};

bool tc_cometbft_key_name(const struct tc_signer_key *key, uint8_t name[static TC_PUBLIC_KEY_SIZE])
{
    uint8_t inner[32], outer[TC_HASH_MAX];
    memset(name, 0, TC_PUBLIC_KEY_SIZE);
    if (key->len < TC_COMETBFT_SECP256K1_SIZE) {
        memcpy(name, key->bytes, key->len);
        return key->len > 0;
    }
    tc_digest_sha256((struct tc_slice){key->bytes, key->len}, inner);
    if (tc_hash("ripemd160", (struct tc_slice){inner, sizeof inner}, outer) != TC_KEY_ADDRESS_SIZE)
        return false;
    memcpy(name, outer, TC_KEY_ADDRESS_SIZE);
    return true;
}

static struct tc_slice format_hex(const uint8_t *bytes, size_t len, char *text)
{
    sodium_bin2hex(text, 2 * len + 1, bytes, len);
    return (struct tc_slice){(const uint8_t *)text, 2 * len};
}

int tc_cometbft_key_add(struct tc_keyring *keys, uint32_t node, const struct tc_signer_key *key, struct tc_error *err)
{
    uint8_t name[TC_PUBLIC_KEY_SIZE];
    char text[2 * sizeof key->bytes + 1];
    if (!tc_cometbft_key_name(key, name))
        return tc_error_set(err, TC_EUNSUPPORTED,
                            "the address of a secp256k1 key needs RIPEMD-160, which OpenSSL has from 3.0.7 on");
    const int rc = key->len == TC_COMETBFT_SECP256K1_SIZE
                       ? tc_keyring_add_foreign_public(keys, node, format_hex(key->bytes, key->len, text), err)
                       : 0;
    return rc < 0 ? rc : tc_keyring_add_signer(keys, node, name, key);
}

/* The secret belongs to the public key if that verifies one of its signatures. */
int tc_cometbft_key_add_secret(struct tc_keyring *keys, uint32_t node, const uint8_t secret[static 32],
                               struct tc_error *err)
{
    char text[65];
    struct tc_arena arena;
    struct tc_slice signature = {0};
    const struct tc_signer_key key = tc_keyring_signer(keys, node);
    const struct tc_slice hex = format_hex(secret, 32, text), probe = {key.bytes, key.len};
    tc_arena_init(&arena, 4096);
    const bool is_pair = tc_keyring_add_foreign(keys, node, hex, NULL) == 0 &&
                         tc_sign_exact(keys, node, &secp256k1, probe, &arena, &signature) == 0 &&
                         tc_cometbft_key_add(keys, node, &key, NULL) == 0 &&
                         tc_verify_exact(keys, node, &secp256k1, probe, signature) == 0;
    const int rc = is_pair
                       ? tc_keyring_add_foreign(keys, node, hex, err)
                       : tc_error_set(err, TC_EUSAGE, "expected the \"priv_key\" of its \"pub_key\", found another");
    sodium_memzero(text, sizeof text);
    tc_arena_free(&arena);
    return rc;
}

int tc_cometbft_key_sign(const struct tc_keyring *keys, uint32_t node, struct tc_slice bytes, struct tc_arena *arena,
                         struct tc_slice *signature)
{
    uint8_t made[crypto_sign_BYTES];
    const uint8_t *secret = tc_keyring_signing_key(keys, node);
    if (tc_keyring_signer(keys, node).len == TC_COMETBFT_SECP256K1_SIZE)
        return tc_sign_exact(keys, node, &secp256k1, bytes, arena, signature);
    if (!secret)
        return TC_EKEY;
    crypto_sign_detached(made, NULL, bytes.data, bytes.len, secret);
    *signature = tc_arena_copy(arena, (struct tc_slice){made, sizeof made});
    return signature->data ? 0 : TC_ELIMIT;
}

int tc_cometbft_key_verify(const struct tc_keyring *keys, uint32_t node, struct tc_slice bytes,
                           struct tc_slice signature)
{
    const struct tc_signer_key key = tc_keyring_signer(keys, node);
    if (key.len == TC_COMETBFT_SECP256K1_SIZE)
        return tc_verify_exact(keys, node, &secp256k1, bytes, signature);
    if (key.len != crypto_sign_PUBLICKEYBYTES)
        return TC_EKEY;
    const bool is_valid = signature.len == crypto_sign_BYTES &&
                          crypto_sign_verify_detached(signature.data, bytes.data, bytes.len, key.bytes) == 0;
    return is_valid ? 0 : TC_ESIGNATURE;
}
