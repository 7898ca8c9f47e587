/* The handshake and the ciphers of Noise XX. */
#include "noise_session.h"

#include "libp2p.h"
#include "proxy/base/bytes.h"

#include <assert.h>
#include <sodium.h>

#define KEY(bytes) ((struct tc_slice){(bytes), TC_NOISE_KEY_SIZE})

static void mix_hash(struct tc_noise_session *s, struct tc_slice bytes)
{
    crypto_hash_sha256_state state;
    crypto_hash_sha256_init(&state);
    crypto_hash_sha256_update(&state, s->_hash, sizeof s->_hash);
    crypto_hash_sha256_update(&state, bytes.data, bytes.len);
    crypto_hash_sha256_final(&state, s->_hash);
}

static void compute_hmac(const uint8_t *key, struct tc_slice first, struct tc_slice second, uint8_t *out)
{
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, key, TC_NOISE_KEY_SIZE);
    crypto_auth_hmacsha256_update(&state, first.data, first.len);
    crypto_auth_hmacsha256_update(&state, second.data, second.len);
    crypto_auth_hmacsha256_final(&state, out);
    sodium_memzero(&state, sizeof state);
}

/* HKDF with two outputs. `first` may be `chain`. */
static void derive_keys(const uint8_t *chain, struct tc_slice material, uint8_t *first, uint8_t *second)
{
    uint8_t secret[TC_NOISE_KEY_SIZE];
    compute_hmac(chain, material, TC_LIBP2P_TEXT(""), secret);
    compute_hmac(secret, TC_LIBP2P_TEXT(""), TC_LIBP2P_TEXT("\1"), first);
    compute_hmac(secret, KEY(first), TC_LIBP2P_TEXT("\2"), second);
    sodium_memzero(secret, sizeof secret);
}

static bool mix_keys(struct tc_noise_session *s, enum tc_noise_key own, enum tc_noise_key remote)
{
    uint8_t shared[TC_NOISE_KEY_SIZE];
    if (crypto_scalarmult(shared, s->_secrets[own], s->remote[remote]) != 0)
        return false;
    derive_keys(s->_chain, KEY(shared), s->_chain, s->_handshake.key);
    sodium_memzero(shared, sizeof shared);
    s->_handshake.nonce = 0;
    s->_has_key = true;
    return true;
}

static void take_nonce(struct tc_noise_cipher *cipher, uint8_t nonce[static 12])
{
    const uint64_t count = cipher->nonce++;
    memset(nonce, 0, 4);
    tc_store_le(nonce + 4, 8, count);
}

/* `out` has room for the result. */
static void seal_bytes(struct tc_noise_cipher *cipher, struct tc_slice context, struct tc_slice plain,
                       struct tc_bytes *out)
{
    uint8_t nonce[12];
    take_nonce(cipher, nonce);
    crypto_aead_chacha20poly1305_ietf_encrypt(out->data + out->len, NULL, plain.data, plain.len, context.data,
                                              context.len, NULL, nonce, cipher->key);
    out->len += plain.len + TC_NOISE_TAG_SIZE;
}

static bool open_bytes(struct tc_noise_cipher *cipher, struct tc_slice context, struct tc_slice sealed, uint8_t *plain)
{
    uint8_t nonce[12];
    take_nonce(cipher, nonce);
    return sealed.len >= TC_NOISE_TAG_SIZE &&
           crypto_aead_chacha20poly1305_ietf_decrypt(plain, NULL, NULL, sealed.data, sealed.len, context.data,
                                                     context.len, nonce, cipher->key) == 0;
}

/* Writes a key or the payload of a message of the handshake. `out` has room for it. */
static void write_part(struct tc_noise_session *s, struct tc_slice plain, struct tc_bytes *out)
{
    const size_t start = out->len;
    if (s->_has_key)
        seal_bytes(&s->_handshake, KEY(s->_hash), plain, out);
    else
        tc_bytes_append(out, plain);
    mix_hash(s, (struct tc_slice){out->data + start, out->len - start});
}

static bool read_part(struct tc_noise_session *s, struct tc_slice part, uint8_t *plain)
{
    if (s->_has_key && !open_bytes(&s->_handshake, KEY(s->_hash), part, plain))
        return false;
    if (!s->_has_key && part.len > 0)
        memcpy(plain, part.data, part.len);
    mix_hash(s, part);
    return true;
}

static bool read_key(struct tc_noise_session *s, enum tc_noise_key key, struct tc_slice *rest)
{
    const size_t size = TC_NOISE_KEY_SIZE + (s->_has_key ? TC_NOISE_TAG_SIZE : 0);
    return rest->len >= size && read_part(s, tc_slice_take(rest, size), s->remote[key]);
}

static bool is_own_turn(const struct tc_noise_session *s)
{
    return s->is_initiator == (s->step != 1);
}

static void finish_step(struct tc_noise_session *s)
{
    if (++s->step < TC_NOISE_STEPS)
        return;
    if (s->is_initiator)
        derive_keys(s->_chain, TC_LIBP2P_TEXT(""), s->_sending.key, s->_receiving.key);
    else
        derive_keys(s->_chain, TC_LIBP2P_TEXT(""), s->_receiving.key, s->_sending.key);
}

void tc_noise_init(struct tc_noise_session *s, bool is_initiator, const uint8_t ephemeral[static TC_NOISE_KEY_SIZE],
                   const uint8_t fixed[static TC_NOISE_KEY_SIZE])
{
    static const char name[TC_NOISE_KEY_SIZE + 1] = "Noise_XX_25519_ChaChaPoly_SHA256";
    *s = (struct tc_noise_session){.is_initiator = is_initiator};
    memcpy(s->_secrets[TC_NOISE_EPHEMERAL], ephemeral, TC_NOISE_KEY_SIZE);
    memcpy(s->_secrets[TC_NOISE_STATIC], fixed, TC_NOISE_KEY_SIZE);
    for (unsigned key = 0; key < TC_NOISE_KEYS; key++)
        crypto_scalarmult_base(s->own[key], s->_secrets[key]);
    memcpy(s->_chain, name, sizeof s->_chain);
    memcpy(s->_hash, name, sizeof s->_hash);
    mix_hash(s, TC_LIBP2P_TEXT(""));
}

int tc_noise_write(struct tc_noise_session *s, struct tc_slice payload, struct tc_bytes *message)
{
    if (!tc_bytes_reserve(message, payload.len + TC_NOISE_ADDED_MAX))
        return TC_EMEMORY;
    if (s->step == TC_NOISE_STEPS) {
        seal_bytes(&s->_sending, TC_LIBP2P_TEXT(""), payload, message);
        return 0;
    }
    assert(is_own_turn(s));
    if (s->step < 2)
        write_part(s, KEY(s->own[TC_NOISE_EPHEMERAL]), message);
    if (s->step == 1 && !mix_keys(s, TC_NOISE_EPHEMERAL, TC_NOISE_EPHEMERAL))
        return TC_EMALFORMED;
    if (s->step > 0) {
        write_part(s, KEY(s->own[TC_NOISE_STATIC]), message);
        if (!mix_keys(s, TC_NOISE_STATIC, TC_NOISE_EPHEMERAL))
            return TC_EMALFORMED;
    }
    write_part(s, payload, message);
    finish_step(s);
    return 0;
}

/* Removes the keys from the start of a message of the handshake. */
static bool read_keys(struct tc_noise_session *s, struct tc_slice *message)
{
    if (s->step < 2 && !read_key(s, TC_NOISE_EPHEMERAL, message))
        return false;
    if (s->step == 1 && !mix_keys(s, TC_NOISE_EPHEMERAL, TC_NOISE_EPHEMERAL))
        return false;
    return s->step == 0 || (read_key(s, TC_NOISE_STATIC, message) && mix_keys(s, TC_NOISE_EPHEMERAL, TC_NOISE_STATIC));
}

int tc_noise_read(struct tc_noise_session *s, struct tc_slice message, struct tc_bytes *payload)
{
    uint8_t *plain = tc_bytes_reserve(payload, message.len + 1);
    if (!plain)
        return TC_EMEMORY;
    if (s->step < TC_NOISE_STEPS) {
        if (is_own_turn(s) || !read_keys(s, &message) || !read_part(s, message, plain))
            return TC_EMALFORMED;
        finish_step(s);
    } else if (!open_bytes(&s->_receiving, TC_LIBP2P_TEXT(""), message, plain)) {
        return TC_EMALFORMED;
    }
    payload->len += message.len - (s->_has_key ? TC_NOISE_TAG_SIZE : 0);
    return 0;
}
