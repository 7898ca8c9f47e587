#include "keys.h"
#include "curve.h"
#include "der.h"
#include "text.h"

#include "proxy/base/nodeset.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

/* The schemes that a key without a format may be of have each their public key here, made when the key is read: threads
 * that verify only read. */
struct foreign_key {
    bool has_secret;
    bool can_sign[3], can_verify[3]; /* by scheme */
    uint8_t secret[32];
    uint8_t ed25519[TC_PUBLIC_KEY_SIZE];
    uint8_t points[TC_CURVE_COUNT][64];
};

/* An HMAC secret of at most 64 bytes: of a longer one HMAC itself takes the SHA-256. */
struct shared_secret {
    uint8_t len; /* 0: none */
    uint8_t bytes[64];
};

struct tc_foreign_keys {
    struct tc_curve *curves[TC_CURVE_COUNT];
    struct foreign_key nodes[TC_NODES_MAX];
    struct shared_secret of_all;
    struct shared_secret *pairs[TC_NODES_MAX]; /* TC_NODES_MAX each, by the higher node; NULL: none */
    struct tc_nodeset paired;                  /* nodes with a secret in `pairs` */
};

static void free_foreign(struct tc_foreign_keys *f)
{
    for (size_t i = 0; i < TC_CURVE_COUNT; i++)
        tc_curve_free(f->curves[i]);
    for (size_t i = 0; i < TC_NODES_MAX; i++) {
        if (f->pairs[i])
            sodium_memzero(f->pairs[i], TC_NODES_MAX * sizeof *f->pairs[i]);
        free(f->pairs[i]);
    }
    sodium_memzero(f, sizeof *f);
    free(f);
}

static bool has_secret(const struct tc_foreign_keys *f, uint32_t node)
{
    return node < TC_NODES_MAX && (f->nodes[node].has_secret || f->of_all.len > 0 || tc_nodeset_has(&f->paired, node));
}

/* The keyring's foreign keys, made at the first call. NULL: out of memory. */
static struct tc_foreign_keys *open_foreign(struct tc_keyring *keys)
{
    static const struct tc_foreign_class class = {has_secret, free_foreign};
    struct tc_foreign_keys *f = tc_keyring_foreign(keys);
    if (f)
        return f;
    f = calloc(1, sizeof *f);
    if (!f)
        return NULL;
    f->curves[TC_CURVE_P256] = tc_curve_new(TC_CURVE_P256);
    f->curves[TC_CURVE_SECP256K1] = tc_curve_new(TC_CURVE_SECP256K1);
    if (!f->curves[TC_CURVE_P256] || !f->curves[TC_CURVE_SECP256K1]) {
        free_foreign(f);
        return NULL;
    }
    tc_keyring_set_foreign(keys, f, &class);
    return f;
}

static enum tc_signature_scheme scheme_of(size_t curve)
{
    return curve == TC_CURVE_P256 ? TC_SIGNATURE_P256 : TC_SIGNATURE_SECP256K1;
}

/* ---- reading ---- */

static bool fits(const struct tc_key_text *text, enum tc_signature_scheme scheme)
{
    return text->is_bare || text->scheme == scheme;
}

static void expand_seed(const uint8_t seed[static 32], uint8_t secret_key[static crypto_sign_ed25519_SECRETKEYBYTES])
{
    uint8_t public_key[TC_PUBLIC_KEY_SIZE];
    crypto_sign_ed25519_seed_keypair(public_key, secret_key, seed);
}

/* Makes the public keys of a secret one, for each scheme that it may be of. False: there is none. */
static bool set_secret(const struct tc_foreign_keys *f, struct foreign_key *key, const struct tc_key_text *text)
{
    uint8_t secret_key[crypto_sign_ed25519_SECRETKEYBYTES];
    bool is_any = fits(text, TC_SIGNATURE_ED25519);
    key->has_secret = true;
    memcpy(key->secret, text->bytes, sizeof key->secret);
    if (is_any) {
        expand_seed(key->secret, secret_key);
        memcpy(key->ed25519, secret_key + 32, sizeof key->ed25519);
        sodium_memzero(secret_key, sizeof secret_key);
        key->can_sign[TC_SIGNATURE_ED25519] = key->can_verify[TC_SIGNATURE_ED25519] = true;
    }
    for (size_t i = 0; i < TC_CURVE_COUNT && text->len == 32; i++)
        if (fits(text, scheme_of(i)) && tc_curve_point(f->curves[i], key->secret, key->points[i]))
            is_any = key->can_sign[scheme_of(i)] = key->can_verify[scheme_of(i)] = true;
    return is_any;
}

static bool set_public(const struct tc_foreign_keys *f, struct foreign_key *key, const struct tc_key_text *text)
{
    bool is_any = fits(text, TC_SIGNATURE_ED25519) && text->len == sizeof key->ed25519;
    if (is_any) {
        memcpy(key->ed25519, text->bytes, sizeof key->ed25519);
        key->can_verify[TC_SIGNATURE_ED25519] = true;
    }
    for (size_t i = 0; i < TC_CURVE_COUNT; i++)
        if (fits(text, scheme_of(i)) &&
            tc_curve_read_point(f->curves[i], (struct tc_slice){text->bytes, text->len}, key->points[i]))
            is_any = key->can_verify[scheme_of(i)] = true;
    return is_any;
}

/* 64 bytes are a secret key only if the second half is the public key of the first. */
static bool is_seed_and_public(const struct tc_key_text *text)
{
    uint8_t secret_key[crypto_sign_ed25519_SECRETKEYBYTES];
    if (text->len != sizeof secret_key)
        return false;
    expand_seed(text->bytes, secret_key);
    const bool is_same = sodium_memcmp(secret_key, text->bytes, sizeof secret_key) == 0;
    sodium_memzero(secret_key, sizeof secret_key);
    return is_same;
}

/* Adds what one text says to `key`. */
static int read_key(const struct tc_foreign_keys *f, struct tc_slice text, bool is_public, struct foreign_key *key,
                    struct tc_error *err)
{
    struct tc_key_text read = {0};
    int rc = tc_key_text_read(text, &read, err);
    if (rc == 0) {
        const bool is_seed = read.is_bare && ((!is_public && read.len == 32) || is_seed_and_public(&read));
        if (!(read.is_secret || is_seed ? set_secret : set_public)(f, key, &read))
            rc = tc_error_set(err, TC_EUSAGE,
                              "expected a key, found %zu bytes that are none of Ed25519, P-256 or secp256k1", read.len);
    }
    sodium_memzero(&read, sizeof read);
    return rc;
}

/* Takes the first of several keys in hexadecimal digits off the text, or all of any other text. */
static struct tc_slice take_key(struct tc_slice *text)
{
    struct tc_slice key = *text;
    size_t digits = 0;
    while (digits < text->len && text->data[digits] && strchr("0123456789abcdefABCDEF", text->data[digits]))
        digits++;
    if (digits < 64 || digits == text->len || text->data[digits] != ' ')
        digits = text->len;
    key.len = digits;
    if (digits < text->len)
        digits++;
    text->data += digits;
    text->len -= digits;
    return key;
}

static int add_key(struct tc_keyring *keys, uint32_t node, struct tc_slice text, bool is_public, struct tc_error *err)
{
    struct foreign_key key = {0};
    if (node >= TC_NODES_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected a node below %d, found %u", TC_NODES_MAX, (unsigned)node);
    struct tc_foreign_keys *f = open_foreign(keys);
    if (!f)
        return tc_error_set(err, TC_EMEMORY, "no memory for keys");
    int rc;
    do
        rc = read_key(f, is_public ? take_key(&text) : text, is_public, &key, err);
    while (rc == 0 && is_public && text.len > 0);
    if (is_public) {
        sodium_memzero(key.secret, sizeof key.secret);
        memset(key.can_sign, 0, sizeof key.can_sign);
        key.has_secret = false;
    }
    if (rc == 0)
        f->nodes[node] = key;
    sodium_memzero(&key, sizeof key);
    return rc;
}

int tc_keyring_add_foreign(struct tc_keyring *keys, uint32_t node, struct tc_slice text, struct tc_error *err)
{
    return add_key(keys, node, text, false, err);
}

int tc_keyring_add_foreign_public(struct tc_keyring *keys, uint32_t node, struct tc_slice text, struct tc_error *err)
{
    return add_key(keys, node, text, true, err);
}

void tc_keyring_foreign_text(const struct tc_keyring *keys, uint32_t node, char text[static TC_FOREIGN_TEXT_MAX])
{
    const struct tc_foreign_keys *f = tc_keyring_foreign(keys);
    size_t len = 0;
    text[0] = 0;
    if (!f || node >= TC_NODES_MAX)
        return;
    const struct foreign_key *key = &f->nodes[node];
    if (key->can_verify[TC_SIGNATURE_ED25519]) {
        sodium_bin2hex(text, TC_FOREIGN_TEXT_MAX, key->ed25519, sizeof key->ed25519);
        len = 2 * sizeof key->ed25519;
    }
    for (size_t i = 0; i < TC_CURVE_COUNT; i++) {
        if (!key->can_verify[scheme_of(i)])
            continue;
        if (len > 0)
            text[len++] = ' ';
        text[len++] = '0';
        text[len++] = '4';
        sodium_bin2hex(text + len, TC_FOREIGN_TEXT_MAX - len, key->points[i], sizeof key->points[i]);
        len += 2 * sizeof key->points[i];
    }
}

int tc_keyring_add_shared(struct tc_keyring *keys, uint32_t a, uint32_t b, struct tc_slice secret)
{
    const uint32_t low = a < b ? a : b, high = a < b ? b : a;
    const bool is_of_all = a == TC_NODE_NONE && b == TC_NODE_NONE;
    if (secret.len == 0 || (!is_of_all && high >= TC_NODES_MAX))
        return TC_EUSAGE;
    struct tc_foreign_keys *f = open_foreign(keys);
    if (!f)
        return TC_EMEMORY;
    if (!is_of_all && !f->pairs[low])
        f->pairs[low] = calloc(TC_NODES_MAX, sizeof *f->pairs[low]);
    if (!is_of_all && !f->pairs[low])
        return TC_EMEMORY;
    struct shared_secret *to = is_of_all ? &f->of_all : &f->pairs[low][high];
    memset(to, 0, sizeof *to);
    if (secret.len > sizeof to->bytes)
        crypto_hash_sha256(to->bytes, secret.data, secret.len);
    else
        memcpy(to->bytes, secret.data, secret.len);
    to->len = secret.len > sizeof to->bytes ? 32 : (uint8_t)secret.len;
    if (!is_of_all) {
        tc_nodeset_add(&f->paired, a);
        tc_nodeset_add(&f->paired, b);
    }
    return 0;
}

/* ---- signing ---- */

/* The bytes that ECDSA signs. `digest` has room for a SHA-512. */
static struct tc_slice hash_bytes(enum tc_signature_hash hash, struct tc_slice bytes, uint8_t digest[static 64])
{
    if (hash == TC_SIGNATURE_DIGEST)
        return bytes;
    if (hash == TC_SIGNATURE_SHA512)
        crypto_hash_sha512(digest, bytes.data, bytes.len);
    else
        crypto_hash_sha256(digest, bytes.data, bytes.len);
    return (struct tc_slice){digest, hash == TC_SIGNATURE_SHA512 ? 64 : 32};
}

static int make_hmac(const struct tc_foreign_keys *f, uint32_t node, uint32_t peer, struct tc_slice bytes,
                     uint8_t mac[static 32])
{
    const uint32_t low = node < peer ? node : peer, high = node < peer ? peer : node;
    const struct shared_secret *shared = high < TC_NODES_MAX && f->pairs[low] ? &f->pairs[low][high] : &f->of_all;
    crypto_auth_hmacsha256_state state;
    if (shared->len == 0)
        shared = &f->of_all;
    if (shared->len > 0)
        crypto_auth_hmacsha256_init(&state, shared->bytes, shared->len);
    else if (f->nodes[node].has_secret)
        crypto_auth_hmacsha256_init(&state, f->nodes[node].secret, sizeof f->nodes[node].secret);
    else
        return TC_EKEY;
    crypto_auth_hmacsha256_update(&state, bytes.data, bytes.len);
    crypto_auth_hmacsha256_final(&state, mac);
    sodium_memzero(&state, sizeof state);
    return 0;
}

static int sign_ecdsa(const struct tc_foreign_keys *f, const struct foreign_key *key,
                      const struct tc_signature_form *form, struct tc_slice bytes,
                      uint8_t out[static TC_DER_SIGNATURE_MAX], size_t *len)
{
    uint8_t digest[64], raw[64];
    const bool is_p256 = form->scheme == TC_SIGNATURE_P256;
    const bool low_s = form->s != TC_S_ANY;
    const int rc = tc_curve_sign(f->curves[is_p256 ? TC_CURVE_P256 : TC_CURVE_SECP256K1], key->secret,
                                 hash_bytes(form->hash, bytes, digest), form->hash == TC_SIGNATURE_SHA512, low_s, raw);
    if (rc < 0)
        return rc;
    *len = sizeof raw;
    if (form->is_raw)
        memcpy(out, raw, sizeof raw);
    else
        *len = tc_der_encode_signature(raw, out);
    return 0;
}

int tc_sign_exact(const struct tc_keyring *keys, uint32_t node, const struct tc_signature_form *form,
                  struct tc_slice bytes, struct tc_arena *arena, struct tc_slice *signature)
{
    const struct tc_foreign_keys *f = tc_keyring_foreign(keys);
    uint8_t out[TC_DER_SIGNATURE_MAX], secret_key[crypto_sign_ed25519_SECRETKEYBYTES];
    size_t len = 0;
    int rc = 0;
    if (!f || node >= TC_NODES_MAX)
        return TC_EKEY;
    const struct foreign_key *key = &f->nodes[node];
    if (form->scheme == TC_SIGNATURE_HMAC) {
        len = 32;
        rc = make_hmac(f, node, form->peer, bytes, out);
    } else if (!key->can_sign[form->scheme]) {
        return TC_EKEY;
    } else if (form->scheme == TC_SIGNATURE_ED25519) {
        len = TC_SIGNATURE_SIZE;
        memcpy(secret_key, key->secret, 32);
        memcpy(secret_key + 32, key->ed25519, 32);
        crypto_sign_ed25519_detached(out, NULL, bytes.data, bytes.len, secret_key);
        sodium_memzero(secret_key, sizeof secret_key);
    } else {
        rc = sign_ecdsa(f, key, form, bytes, out, &len);
    }
    if (rc < 0)
        return rc;
    *signature = tc_arena_copy(arena, (struct tc_slice){out, len});
    return signature->data ? 0 : TC_ELIMIT;
}

static int verify_ecdsa(const struct tc_foreign_keys *f, const struct foreign_key *key,
                        const struct tc_signature_form *form, struct tc_slice bytes, struct tc_slice signature)
{
    uint8_t digest[64], raw[64];
    const enum tc_curve_name curve = form->scheme == TC_SIGNATURE_P256 ? TC_CURVE_P256 : TC_CURVE_SECP256K1;
    if (form->is_raw ? signature.len != sizeof raw : !tc_der_decode_signature(signature, raw))
        return TC_ESIGNATURE;
    if (form->is_raw)
        memcpy(raw, signature.data, sizeof raw);
    return tc_curve_verify(f->curves[curve], key->points[curve], hash_bytes(form->hash, bytes, digest),
                           form->s == TC_S_LOW, raw);
}

int tc_verify_exact(const struct tc_keyring *keys, uint32_t node, const struct tc_signature_form *form,
                    struct tc_slice bytes, struct tc_slice signature)
{
    const struct tc_foreign_keys *f = tc_keyring_foreign(keys);
    if (!f || node >= TC_NODES_MAX)
        return TC_EKEY;
    const struct foreign_key *key = &f->nodes[node];
    if (form->scheme == TC_SIGNATURE_HMAC) {
        uint8_t mac[32];
        const int rc = make_hmac(f, node, form->peer, bytes, mac);
        if (rc < 0)
            return rc;
        return signature.len == sizeof mac && sodium_memcmp(mac, signature.data, sizeof mac) == 0 ? 0 : TC_ESIGNATURE;
    }
    if (!key->can_verify[form->scheme])
        return TC_EKEY;
    if (form->scheme != TC_SIGNATURE_ED25519)
        return verify_ecdsa(f, key, form, bytes, signature);
    const bool is_good = signature.len == TC_SIGNATURE_SIZE &&
                         crypto_sign_ed25519_verify_detached(signature.data, bytes.data, bytes.len, key->ed25519) == 0;
    return is_good ? 0 : TC_ESIGNATURE;
}
