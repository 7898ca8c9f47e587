#include "rsa.h"
#include "hash.h"
#include "proxy/base/error.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/objects.h>
#include <openssl/rsa.h>
#include <string.h>

#define PKCS1_PADDING_MIN 11 /* 00 01, eight times ff, 00 */
#define PSS_TRAILER       0xbc

EVP_PKEY *tc_rsa_copy(const EVP_PKEY *key, bool with_secret)
{
    const int parts = with_secret ? EVP_PKEY_KEYPAIR : EVP_PKEY_PUBLIC_KEY;
    OSSL_PARAM *numbers = NULL;
    EVP_PKEY *copy = NULL;
    ERR_set_mark();
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, "RSA", NULL);
    if (ctx && EVP_PKEY_todata(key, parts, &numbers) == 1 && EVP_PKEY_fromdata_init(ctx) == 1)
        EVP_PKEY_fromdata(ctx, &copy, parts, numbers);
    OSSL_PARAM_free(numbers);
    EVP_PKEY_CTX_free(ctx);
    ERR_pop_to_mark();
    return copy;
}

/* Raises `size` bytes to the secret or the public exponent. TC_ESIGNATURE: they are not below the modulus. */
static int apply_key(EVP_PKEY *key, bool is_secret, const uint8_t *in, uint8_t *out, size_t size)
{
    size_t len = size;
    int rc = TC_EMEMORY;
    ERR_set_mark();
    EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(key, NULL);
    if (ctx && (is_secret ? EVP_PKEY_sign_init : EVP_PKEY_verify_recover_init)(ctx) == 1 &&
        EVP_PKEY_CTX_set_rsa_padding(ctx, RSA_NO_PADDING) == 1)
        rc = (is_secret ? EVP_PKEY_sign : EVP_PKEY_verify_recover)(ctx, out, &len, in, size) == 1 ? 0 : TC_ESIGNATURE;
    EVP_PKEY_CTX_free(ctx);
    ERR_pop_to_mark();
    return rc;
}

/* ---- PKCS#1 v1.5 (section 9.2) ---- */

/* Empty: there is none. */
static struct tc_slice find_identifier(const char *hash)
{
    ERR_set_mark();
    EVP_MD *md = EVP_MD_fetch(NULL, hash, NULL);
    const ASN1_OBJECT *object = md ? OBJ_nid2obj(EVP_MD_get_type(md)) : NULL;
    EVP_MD_free(md);
    ERR_pop_to_mark();
    return (struct tc_slice){OBJ_get0_data(object), OBJ_length(object)};
}

bool tc_rsa_can_name(const char *hash)
{
    return find_identifier(hash).len > 0;
}

/* 00 01 ff … ff 00, then SEQUENCE { SEQUENCE { identifier, NULL }, digest }. False: it does not fit. */
static bool pad_pkcs1(const struct tc_rsa_input *input, uint8_t *out, size_t size)
{
    const struct tc_slice digest = input->digest,
                          id = input->hash ? find_identifier(input->hash) : (struct tc_slice){0};
    const size_t len = digest.len + (input->hash ? 10 + id.len : 0);
    if (len + PKCS1_PADDING_MIN > size || (input->hash && id.len == 0))
        return false;
    uint8_t *at = out + size - len;
    memset(out, 0xff, size);
    out[0] = at[-1] = 0;
    out[1] = 1;
    if (input->hash) {
        memcpy(at, (const uint8_t[]){0x30, (uint8_t)(len - 2), 0x30, (uint8_t)(id.len + 4), 6, (uint8_t)id.len}, 6);
        memcpy(at + 6, id.data, id.len);
        memcpy(at + 6 + id.len, (const uint8_t[]){5, 0, 4, (uint8_t)digest.len}, 4);
    }
    if (digest.len > 0)
        memcpy(out + size - digest.len, digest.data, digest.len);
    return true;
}

/* ---- PSS (section 9.1) ---- */

/* The parts of an encoded message: block (00 … 00 01 salt, masked), hash, trailer. */
struct pss {
    uint8_t *block, *hash;
    size_t block_len;
    uint8_t first_bits; /* of block[0], those that are below the modulus' highest bit */
};

static bool split_pss(uint8_t *message, int modulus_bits, size_t hash_len, struct pss *out)
{
    const size_t bits = (size_t)modulus_bits - 1, len = (bits + 7) / 8;
    if (hash_len == 0 || hash_len > TC_HASH_MAX || len < hash_len + 2)
        return false;
    out->block = message + (bits % 8 == 0);
    out->block_len = len - hash_len - 1;
    out->hash = out->block + out->block_len;
    out->first_bits = (uint8_t)(0xff >> (8 * len - bits));
    return true;
}

/* Adds or removes the mask that MGF1 derives from the hash. */
static bool toggle_mask(const struct tc_rsa_input *input, const struct pss *pss)
{
    const size_t len = input->digest.len;
    uint8_t seed[TC_HASH_MAX + 4] = {0}, mask[TC_HASH_MAX];
    memcpy(seed, pss->hash, len);
    for (size_t i = 0; i < pss->block_len; i++) {
        seed[len + 2] = (uint8_t)(i / len >> 8);
        seed[len + 3] = (uint8_t)(i / len);
        if (i % len == 0 && tc_hash(input->hash, (struct tc_slice){seed, len + 4}, mask) != len)
            return false;
        pss->block[i] ^= mask[i % len];
    }
    pss->block[0] &= pss->first_bits;
    return true;
}

static bool hash_with_salt(const struct tc_rsa_input *input, struct tc_slice salt, uint8_t out[static TC_HASH_MAX])
{
    uint8_t text[8 + TC_HASH_MAX + TC_RSA_SIZE_MAX] = {0};
    const size_t len = input->digest.len;
    memcpy(text + 8, input->digest.data, len);
    memcpy(text + 8 + len, salt.data, salt.len);
    return tc_hash(input->hash, (struct tc_slice){text, 8 + len + salt.len}, out) == len;
}

/* `message` is zero. */
static bool pad_pss(const struct tc_rsa_input *input, uint8_t *message, int bits)
{
    struct pss pss;
    uint8_t salt[TC_HASH_MAX], hash[TC_HASH_MAX];
    const size_t len = input->digest.len;
    if (!split_pss(message, bits, len, &pss) || tc_hash(input->hash, input->digest, salt) != len)
        return false;
    const size_t salt_len = len < pss.block_len ? len : pss.block_len - 1;
    if (!hash_with_salt(input, (struct tc_slice){salt, salt_len}, hash))
        return false;
    pss.block[pss.block_len - salt_len - 1] = 1;
    memcpy(pss.hash - salt_len, salt, salt_len);
    memcpy(pss.hash, hash, len);
    pss.hash[len] = PSS_TRAILER;
    return toggle_mask(input, &pss);
}

static bool is_pss(const struct tc_rsa_input *input, uint8_t *message, int bits)
{
    struct pss pss;
    uint8_t hash[TC_HASH_MAX];
    const size_t len = input->digest.len;
    size_t at = 0;
    if (!split_pss(message, bits, len, &pss) || (pss.block != message && message[0] != 0) ||
        (pss.block[0] & ~pss.first_bits) || pss.hash[len] != PSS_TRAILER || !toggle_mask(input, &pss))
        return false;
    while (at + 1 < pss.block_len && pss.block[at] == 0)
        at++;
    return pss.block[at] == 1 &&
           hash_with_salt(input, (struct tc_slice){pss.block + at + 1, pss.block_len - at - 1}, hash) &&
           memcmp(hash, pss.hash, len) == 0;
}

/* ---- signatures ---- */

int tc_rsa_sign(EVP_PKEY *key, const struct tc_rsa_input *input, uint8_t signature[static TC_RSA_SIZE_MAX], size_t *len)
{
    uint8_t message[TC_RSA_SIZE_MAX] = {0};
    const int bits = EVP_PKEY_get_bits(key);
    *len = ((size_t)bits + 7) / 8;
    if (!(input->is_pss ? pad_pss(input, message, bits) : pad_pkcs1(input, message, *len)))
        return TC_EKEY;
    const int rc = apply_key(key, true, message, signature, *len);
    return rc == TC_ESIGNATURE ? TC_EKEY : rc;
}

int tc_rsa_verify(EVP_PKEY *key, const struct tc_rsa_input *input, struct tc_slice signature)
{
    uint8_t message[TC_RSA_SIZE_MAX] = {0}, expected[TC_RSA_SIZE_MAX];
    const int bits = EVP_PKEY_get_bits(key);
    const size_t size = ((size_t)bits + 7) / 8;
    const int rc = signature.len == size ? apply_key(key, false, signature.data, message, size) : TC_ESIGNATURE;
    if (rc < 0)
        return rc;
    const bool is_good = input->is_pss ? is_pss(input, message, bits)
                                       : pad_pkcs1(input, expected, size) && memcmp(message, expected, size) == 0;
    return is_good ? 0 : TC_ESIGNATURE;
}
