/* Makes and verifies signatures with the keys of a keyring. */
#include "hash.h"
#include "ring.h"
#include "secp256k1.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#define RECOVERY_OFFSET 27 /* that Bitcoin and Ethereum add to the parity */

/* NULL: none. */
static const char *get_hash_name(const struct tc_signature_form *form)
{
    static const char *const names[] = {
        [TC_SIGNATURE_SHA256] = "sha256", [TC_SIGNATURE_SHA512] = "sha512", [TC_SIGNATURE_DIGEST] = NULL};
    return form->hash == TC_SIGNATURE_NAMED ? form->hash_name : names[form->hash];
}

/* Replaces the bytes by those that ECDSA or RSA signs. False: out of memory. */
static bool hash_bytes(const struct tc_signature_form *form, struct tc_slice *bytes, uint8_t digest[static TC_HASH_MAX])
{
    if (form->hash == TC_SIGNATURE_DIGEST || form->is_digest)
        return true;
    *bytes = (struct tc_slice){digest, tc_hash(get_hash_name(form), *bytes, digest)};
    return bytes->len > 0;
}

static enum tc_curve_name get_curve(enum tc_signature_scheme scheme)
{
    return scheme == TC_SIGNATURE_P256   ? TC_CURVE_P256
           : scheme == TC_SIGNATURE_P384 ? TC_CURVE_P384
                                         : TC_CURVE_SECP256K1;
}

static int make_hmac(const struct tc_foreign_keys *f, uint32_t node, const struct tc_signature_form *form,
                     struct tc_slice bytes, uint8_t mac[static 32])
{
    const uint32_t peer = form->peer;
    const uint32_t low = node < peer ? node : peer, high = node < peer ? peer : node;
    const struct tc_shared_secret *shared = high < TC_NODES_MAX && f->pairs[low] ? &f->pairs[low][high] : &f->of_all;
    crypto_auth_hmacsha256_state state;
    if (shared->len == 0)
        shared = &f->of_all;
    const bool is_key = form->secret == TC_SECRET_ANY && f->nodes[node].secret_len > 0;
    if (shared->len == 0 && !is_key)
        shared = &f->own[node][form->secret];
    if (shared->len > 0)
        crypto_auth_hmacsha256_init(&state, shared->bytes, shared->len);
    else if (is_key)
        crypto_auth_hmacsha256_init(&state, f->nodes[node].secret, f->nodes[node].secret_len);
    else
        return TC_EKEY;
    crypto_auth_hmacsha256_update(&state, bytes.data, bytes.len);
    crypto_auth_hmacsha256_final(&state, mac);
    sodium_memzero(&state, sizeof state);
    return 0;
}

/* ---- keys of the reference replicas ---- */

/* Their signatures are Ed25519 over `domain ‖ 0 ‖ text`, or in a simulation a keyed hash of both. Finds the text;
 * the domain is the string with which `bytes` begin. False: this is no such signature. */
static bool find_text(const struct tc_signature_form *form, struct tc_slice bytes, struct tc_slice *text)
{
    const uint8_t *end = bytes.len > 0 ? memchr(bytes.data, 0, bytes.len) : NULL;
    if (form->scheme != TC_SIGNATURE_ED25519 || !end)
        return false;
    *text = (struct tc_slice){end + 1, bytes.len - (size_t)(end + 1 - bytes.data)};
    return true;
}

static int sign_own(const struct tc_keyring *keys, uint32_t node, const struct tc_signature_form *form,
                    struct tc_slice bytes, uint8_t out[static TC_SIGNATURE_SIZE], size_t *len)
{
    struct tc_slice text;
    *len = TC_SIGNATURE_SIZE;
    return find_text(form, bytes, &text) ? tc_sign(keys, node, (const char *)bytes.data, text, out) : TC_EKEY;
}

static int verify_own(const struct tc_keyring *keys, uint32_t node, const struct tc_signature_form *form,
                      struct tc_slice bytes, struct tc_slice signature)
{
    struct tc_slice text;
    return find_text(form, bytes, &text) ? tc_verify(keys, node, (const char *)bytes.data, text, signature) : TC_EKEY;
}

/* ---- secp256k1, by the library that is made for it ---- */

void tc_foreign_make_address(const uint8_t point[static 64], uint8_t address[static TC_KEY_ADDRESS_SIZE])
{
    uint8_t digest[TC_HASH_MAX];
    (void)tc_hash("keccak-256", (struct tc_slice){point, TC_SECP256K1_POINT_SIZE}, digest);
    memcpy(address, digest + 32 - TC_KEY_ADDRESS_SIZE, TC_KEY_ADDRESS_SIZE);
}

/* ECDSA takes the first 32 bytes of a digest as a number. */
static void fit_digest(struct tc_slice digest, uint8_t number[static 32])
{
    const size_t len = digest.len < 32 ? digest.len : 32;
    memset(number, 0, 32);
    if (len > 0)
        memcpy(number + 32 - len, digest.data, len);
}

static int sign_secp256k1(const uint8_t *secret, struct tc_slice digest, struct tc_curve_signature *out)
{
    uint8_t number[32];
    fit_digest(digest, number);
    if (!tc_secp256k1_sign(secret, number, out->numbers))
        return TC_EKEY;
    out->parity = out->numbers[TC_SECP256K1_COMPACT_SIZE];
    return 0;
}

static bool has_allowed_s(const struct tc_signature_form *form, const struct tc_curve_signature *signature)
{
    static const char half_order[] = "\x7f\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff\xff"
                                     "\x5d\x57\x6e\x73\x57\xa4\x50\x1d\xdf\xe9\x2f\x46\x68\x1b\x20\xa0";
    return form->s != TC_S_LOW || memcmp(signature->numbers + 32, half_order, 32) <= 0;
}

/* The index of the key that made the signature; `count`: none did. An unknown parity may be either. */
static uint32_t recover_secp256k1(const struct tc_foreign_key *keys, uint32_t count, struct tc_slice digest,
                                  struct tc_curve_signature signature)
{
    uint8_t number[32], point[TC_SECP256K1_POINT_SIZE], address[TC_KEY_ADDRESS_SIZE];
    fit_digest(digest, number);
    for (uint8_t parity = 0; parity < 2; parity++) {
        signature.numbers[TC_SECP256K1_COMPACT_SIZE] = parity;
        if ((signature.parity >= 0 && signature.parity != parity) ||
            !tc_secp256k1_recover(signature.numbers, number, point))
            continue;
        tc_foreign_make_address(point, address);
        for (uint32_t i = 0; i < count; i++)
            if (keys[i].can_verify[TC_SIGNATURE_SECP256K1] && memcmp(keys[i].address, address, sizeof address) == 0)
                return i;
    }
    return count;
}

static bool verify_secp256k1(const struct tc_foreign_key *key, struct tc_slice digest,
                             const struct tc_curve_signature *signature)
{
    uint8_t number[32];
    if (key->is_address_only || signature->parity >= 0)
        return recover_secp256k1(key, 1, digest, *signature) == 0;
    fit_digest(digest, number);
    return tc_secp256k1_verify(key->points[TC_CURVE_SECP256K1], number, signature->numbers);
}

/* ---- signing ---- */

static int sign_ecdsa(const struct tc_foreign_keys *f, const struct tc_foreign_key *key,
                      const struct tc_signature_form *form, struct tc_slice digest, uint8_t *out, size_t *len)
{
    struct tc_curve_signature made;
    const struct tc_curve *curve = f->curves[get_curve(form->scheme)];
    const bool is_sha512 = form->hash == TC_SIGNATURE_SHA512, is_low = form->s != TC_S_ANY;
    /* libsecp256k1 always derives its nonce with SHA-256, and takes the lower s. */
    const int rc = form->scheme == TC_SIGNATURE_SECP256K1 && !is_sha512 && is_low
                       ? sign_secp256k1(key->secret, digest, &made)
                       : tc_curve_sign(curve, key->secret, digest, is_sha512, is_low, &made);
    if (rc < 0)
        return rc;
    if (!form->is_raw && !form->recovery) {
        *len = tc_curve_write_der(curve, &made, out);
        return *len > 0 ? 0 : TC_EMEMORY;
    }
    *len = 2 * tc_curve_size(curve);
    memcpy(out, made.numbers, *len);
    if (form->recovery)
        out[(*len)++] = (uint8_t)(made.parity + (form->recovery == TC_RECOVERY_27 ? RECOVERY_OFFSET : 0));
    return 0;
}

static int sign_bytes(const struct tc_foreign_keys *f, const struct tc_foreign_key *key,
                      const struct tc_signature_form *form, struct tc_slice bytes, uint8_t out[static TC_RSA_SIZE_MAX],
                      size_t *len)
{
    uint8_t secret_key[crypto_sign_ed25519_SECRETKEYBYTES], digest[TC_HASH_MAX];
    if (!key->has_secret || !key->can_verify[form->scheme])
        return TC_EKEY;
    if (form->scheme == TC_SIGNATURE_ED25519) {
        *len = TC_SIGNATURE_SIZE;
        memcpy(secret_key, key->secret, 32);
        memcpy(secret_key + 32, key->ed25519, 32);
        crypto_sign_ed25519_detached(out, NULL, bytes.data, bytes.len, secret_key);
        sodium_memzero(secret_key, sizeof secret_key);
        return 0;
    }
    if (!hash_bytes(form, &bytes, digest))
        return TC_EMEMORY;
    if (form->scheme == TC_SIGNATURE_RSA)
        return tc_rsa_sign(key->rsa, &(struct tc_rsa_input){get_hash_name(form), bytes, form->is_pss}, out, len);
    return sign_ecdsa(f, key, form, bytes, out, len);
}

int tc_sign_exact(const struct tc_keyring *keys, uint32_t node, const struct tc_signature_form *form,
                  struct tc_slice bytes, struct tc_arena *arena, struct tc_slice *signature)
{
    const struct tc_foreign_keys *f = tc_keyring_foreign(keys);
    uint8_t out[TC_RSA_SIZE_MAX];
    size_t len = crypto_auth_hmacsha256_BYTES;
    if (node >= TC_NODES_MAX)
        return TC_EKEY;
    const int rc = !f                                  ? sign_own(keys, node, form, bytes, out, &len)
                   : form->scheme == TC_SIGNATURE_HMAC ? make_hmac(f, node, form, bytes, out)
                   : form->scheme == TC_SIGNATURE_BLS  ? tc_bls_sign(f, node, form, bytes, out, &len)
                                                       : sign_bytes(f, &f->nodes[node], form, bytes, out, &len);
    if (rc < 0)
        return rc;
    *signature = tc_arena_copy(arena, (struct tc_slice){out, len});
    return signature->data ? 0 : TC_ELIMIT;
}

/* ---- verifying ---- */

static bool read_ecdsa(const struct tc_curve *curve, const struct tc_signature_form *form, struct tc_slice bytes,
                       struct tc_curve_signature *out)
{
    const size_t len = 2 * tc_curve_size(curve);
    if (!form->is_raw && !form->recovery)
        return tc_curve_read_der(curve, bytes, out);
    if (bytes.len != len + (form->recovery != TC_RECOVERY_NONE))
        return false;
    memcpy(out->numbers, bytes.data, len);
    out->parity = form->recovery ? bytes.data[len] : -1;
    if (out->parity >= RECOVERY_OFFSET)
        out->parity -= RECOVERY_OFFSET;
    return true;
}

static int verify_bytes(const struct tc_foreign_keys *f, const struct tc_foreign_key *key,
                        const struct tc_signature_form *form, struct tc_slice bytes, struct tc_slice signature)
{
    uint8_t digest[TC_HASH_MAX];
    struct tc_curve_signature read;
    if (!key->can_verify[form->scheme])
        return TC_EKEY;
    if (form->scheme == TC_SIGNATURE_ED25519)
        return signature.len == TC_SIGNATURE_SIZE &&
                       crypto_sign_ed25519_verify_detached(signature.data, bytes.data, bytes.len, key->ed25519) == 0
                   ? 0
                   : TC_ESIGNATURE;
    if (!hash_bytes(form, &bytes, digest))
        return TC_EMEMORY;
    if (form->scheme == TC_SIGNATURE_RSA)
        return tc_rsa_verify(key->rsa, &(struct tc_rsa_input){get_hash_name(form), bytes, form->is_pss}, signature);
    const enum tc_curve_name curve = get_curve(form->scheme);
    if (!read_ecdsa(f->curves[curve], form, signature, &read))
        return TC_ESIGNATURE;
    if (curve == TC_CURVE_SECP256K1)
        return has_allowed_s(form, &read) && verify_secp256k1(key, bytes, &read) ? 0 : TC_ESIGNATURE;
    return tc_curve_verify(f->curves[curve], key->points[curve], bytes, form->s == TC_S_LOW, &read);
}

int tc_verify_exact(const struct tc_keyring *keys, uint32_t node, const struct tc_signature_form *form,
                    struct tc_slice bytes, struct tc_slice signature)
{
    const struct tc_foreign_keys *f = tc_keyring_foreign(keys);
    uint8_t mac[crypto_auth_hmacsha256_BYTES];
    if (node >= TC_NODES_MAX)
        return TC_EKEY;
    if (!f)
        return verify_own(keys, node, form, bytes, signature);
    if (form->scheme == TC_SIGNATURE_BLS) {
        struct tc_nodeset signer = {0};
        tc_nodeset_add(&signer, node);
        return tc_verify_aggregate(keys, &signer, form, bytes, signature);
    }
    if (form->scheme != TC_SIGNATURE_HMAC)
        return verify_bytes(f, &f->nodes[node], form, bytes, signature);
    const int rc = make_hmac(f, node, form, bytes, mac);
    if (rc < 0)
        return rc;
    return signature.len == sizeof mac && sodium_memcmp(mac, signature.data, sizeof mac) == 0 ? 0 : TC_ESIGNATURE;
}

int tc_recover_exact(const struct tc_keyring *keys, uint32_t n, const struct tc_signature_form *form,
                     struct tc_slice bytes, struct tc_slice signature, uint16_t *node)
{
    const struct tc_foreign_keys *f = tc_keyring_foreign(keys);
    const bool is_direct = f && form->scheme == TC_SIGNATURE_SECP256K1;
    struct tc_curve_signature read = {0};
    uint8_t digest[TC_HASH_MAX];
    int result = TC_ESIGNATURE;
    assert(n <= TC_NODES_MAX);
    if (is_direct && !(read_ecdsa(f->curves[TC_CURVE_SECP256K1], form, signature, &read) && has_allowed_s(form, &read)))
        return TC_ESIGNATURE;
    if (is_direct && !hash_bytes(form, &bytes, digest))
        return TC_EMEMORY;
    const uint32_t found = is_direct ? recover_secp256k1(f->nodes, n, bytes, read) : n;
    for (uint32_t i = 0; i < n; i++) {
        const int rc = !is_direct                             ? tc_verify_exact(keys, i, form, bytes, signature)
                       : i == found                           ? 0
                       : f->nodes[i].can_verify[form->scheme] ? TC_ESIGNATURE
                                                              : TC_EKEY;
        if (rc == 0) {
            *node = (uint16_t)i;
            return 0;
        }
        result = rc == TC_ESIGNATURE ? result : rc;
    }
    return result;
}

bool tc_signature_can_use(enum tc_signature_scheme scheme, bool is_pss, const char *hash)
{
    uint8_t digest[TC_HASH_MAX];
    return tc_hash(hash, (struct tc_slice){(const uint8_t *)"", 0}, digest) > 0 &&
           (scheme != TC_SIGNATURE_RSA || is_pss || tc_rsa_can_name(hash));
}
