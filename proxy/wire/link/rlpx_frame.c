#include "rlpx_frame.h"

#include "proxy/base/bytes.h"

#include <assert.h>
#include <openssl/evp.h>
#include <sodium.h>
#include <string.h>

#define BLOCK ((size_t)TC_RLPX_BLOCK)

int tc_rlpx_start_direction(struct tc_rlpx_direction *d, const struct tc_rlpx_secrets *secrets,
                            const uint8_t nonce[static 32], struct tc_slice packet)
{
    static const uint8_t iv[BLOCK] = {0};
    uint8_t seed[32];
    assert(!d->cipher);
    for (size_t i = 0; i < sizeof seed; i++)
        seed[i] = secrets->mac[i] ^ nonce[i];
    tc_keccak_add(&d->mac, (struct tc_slice){seed, sizeof seed});
    tc_keccak_add(&d->mac, packet);
    tc_keccak_read(&d->mac, d->digest);
    d->cipher = EVP_CIPHER_CTX_new();
    d->mac_cipher = EVP_CIPHER_CTX_new();
    const bool ok = d->cipher && d->mac_cipher &&
                    EVP_EncryptInit_ex(d->cipher, EVP_aes_256_ctr(), NULL, secrets->aes, iv) &&
                    EVP_EncryptInit_ex(d->mac_cipher, EVP_aes_256_ecb(), NULL, secrets->mac, NULL);
    return ok ? 0 : TC_EMEMORY;
}

void tc_rlpx_free_direction(struct tc_rlpx_direction *d)
{
    EVP_CIPHER_CTX_free(d->cipher);
    EVP_CIPHER_CTX_free(d->mac_cipher);
    tc_bytes_free(&d->body);
    sodium_memzero(d, sizeof *d);
}

static void apply_cipher(EVP_CIPHER_CTX *cipher, const uint8_t *in, size_t len, uint8_t *out)
{
    int written = 0;
    EVP_EncryptUpdate(cipher, out, &written, in, (int)len);
    assert((size_t)written == len);
}

/* Returns the next MAC. The seed is an encrypted head, or the digest after a body. */
static const uint8_t *advance_mac(struct tc_rlpx_direction *d, const uint8_t *seed)
{
    uint8_t block[BLOCK];
    apply_cipher(d->mac_cipher, d->digest, BLOCK, block);
    for (size_t i = 0; i < BLOCK; i++)
        block[i] ^= seed[i];
    tc_keccak_add(&d->mac, (struct tc_slice){block, BLOCK});
    tc_keccak_read(&d->mac, d->digest);
    return d->digest;
}

static const uint8_t *finish_body_mac(struct tc_rlpx_direction *d)
{
    tc_keccak_read(&d->mac, d->digest);
    return advance_mac(d, d->digest);
}

static size_t pad_length(size_t len)
{
    return (len + BLOCK - 1) / BLOCK * BLOCK;
}

/* True once the field has all of its `size` bytes. */
static bool fill_field(uint8_t *field, size_t *len, size_t size, struct tc_slice *in)
{
    const struct tc_slice part = tc_slice_take(in, size - *len);
    memcpy(field + *len, part.data, part.len);
    *len += part.len;
    return *len == size;
}

int tc_rlpx_open_frame(struct tc_rlpx_direction *d, struct tc_slice *in, struct tc_slice *body)
{
    if (d->head_len == 0) {
        d->body.len = 0;
        tc_bytes_shrink(&d->body, TC_RLPX_KEPT_MAX);
    }
    if (in->len == 0)
        return 0;
    if (d->head_len < sizeof d->head) {
        if (!fill_field(d->head, &d->head_len, sizeof d->head, in))
            return 0;
        if (crypto_verify_16(advance_mac(d, d->head), d->head + BLOCK) != 0)
            return TC_ESIGNATURE;
        apply_cipher(d->cipher, d->head, BLOCK, d->head);
        d->length = (size_t)d->head[0] << 16 | (size_t)d->head[1] << 8 | d->head[2];
    }
    const struct tc_slice part = tc_slice_take(in, pad_length(d->length) - d->body.len);
    if (part.len > 0) {
        uint8_t *plain = tc_bytes_reserve(&d->body, part.len);
        if (!plain)
            return TC_EMEMORY;
        tc_keccak_add(&d->mac, part);
        apply_cipher(d->cipher, part.data, part.len, plain);
        d->body.len += part.len;
    }
    if (!fill_field(d->tail, &d->tail_len, sizeof d->tail, in))
        return 0;
    if (crypto_verify_16(finish_body_mac(d), d->tail) != 0)
        return TC_ESIGNATURE;
    d->head_len = d->tail_len = 0;
    *body = (struct tc_slice){d->body.data, d->length};
    return 1;
}

int tc_rlpx_seal_frame(struct tc_rlpx_direction *d, struct tc_slice body, struct tc_bytes *wire)
{
    if (body.len > TC_RLPX_BODY_MAX)
        return TC_EMALFORMED;
    const size_t padded = pad_length(body.len);
    uint8_t *out = tc_bytes_reserve(wire, padded + 3 * BLOCK);
    if (!out)
        return TC_EMEMORY;
    /* The length is followed by the RLP list [0, 0], which all nodes send. */
    const uint8_t head[BLOCK] = {
        (uint8_t)(body.len >> 16), (uint8_t)(body.len >> 8), (uint8_t)body.len, 0xc2, 0x80, 0x80};
    apply_cipher(d->cipher, head, BLOCK, out);
    memcpy(out + BLOCK, advance_mac(d, out), BLOCK);

    uint8_t *sealed = out + 2 * BLOCK;
    if (body.len > 0)
        memcpy(sealed, body.data, body.len);
    memset(sealed + body.len, 0, padded - body.len);
    apply_cipher(d->cipher, sealed, padded, sealed);
    tc_keccak_add(&d->mac, (struct tc_slice){sealed, padded});
    memcpy(sealed + padded, finish_body_mac(d), BLOCK);
    wire->len += padded + 3 * BLOCK;
    return 0;
}
