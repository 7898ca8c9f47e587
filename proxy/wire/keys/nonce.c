#include "nonce.h"

#include <sodium.h>
#include <string.h>

static size_t hash_size(const struct tc_nonce *nonce)
{
    return nonce->is_sha512 ? 64 : 32;
}

/* out := HMAC(key, value ‖ tail). */
static void hash_value(const struct tc_nonce *nonce, const uint8_t *tail, size_t len, uint8_t *out)
{
    union {
        crypto_auth_hmacsha256_state sha256;
        crypto_auth_hmacsha512_state sha512;
    } state;
    if (nonce->is_sha512) {
        crypto_auth_hmacsha512_init(&state.sha512, nonce->key, 64);
        crypto_auth_hmacsha512_update(&state.sha512, nonce->value, 64);
        crypto_auth_hmacsha512_update(&state.sha512, tail, len);
        crypto_auth_hmacsha512_final(&state.sha512, out);
    } else {
        crypto_auth_hmacsha256_init(&state.sha256, nonce->key, 32);
        crypto_auth_hmacsha256_update(&state.sha256, nonce->value, 32);
        crypto_auth_hmacsha256_update(&state.sha256, tail, len);
        crypto_auth_hmacsha256_final(&state.sha256, out);
    }
    sodium_memzero(&state, sizeof state);
}

/* Steps d to g: mixes the tail into the key, then makes a new value. */
static void mix(struct tc_nonce *nonce, const uint8_t *tail, size_t len)
{
    hash_value(nonce, tail, len, nonce->key);
    hash_value(nonce, NULL, 0, nonce->value);
}

void tc_nonce_begin(struct tc_nonce *nonce, bool is_sha512, size_t size, const uint8_t *secret, const uint8_t *digest)
{
    uint8_t tail[1 + 2 * TC_CURVE_SIZE_MAX];
    nonce->size = size;
    nonce->is_sha512 = is_sha512;
    memset(nonce->key, 0, hash_size(nonce));
    memset(nonce->value, 1, hash_size(nonce));
    memcpy(tail + 1, secret, size);
    memcpy(tail + 1 + size, digest, size);
    for (uint8_t round = 0; round < 2; round++) {
        tail[0] = round;
        mix(nonce, tail, 1 + 2 * size);
    }
    sodium_memzero(tail, sizeof tail);
}

void tc_nonce_next(struct tc_nonce *nonce, uint8_t *out)
{
    static const uint8_t zero[1];
    for (size_t at = 0; at < nonce->size; at += hash_size(nonce)) {
        hash_value(nonce, NULL, 0, nonce->value);
        memcpy(out + at, nonce->value, nonce->size - at < hash_size(nonce) ? nonce->size - at : hash_size(nonce));
    }
    mix(nonce, zero, sizeof zero); /* in case that this one is refused */
}
