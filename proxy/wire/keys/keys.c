/* Stores the keys of foreign protocols in a keyring, and writes their public halves down. */
#include "bundle.h"
#include "ring.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KINDS "Ed25519, P-256, P-384, secp256k1 or RSA"

static const struct {
    enum tc_signature_scheme scheme;
    const char *group; /* OpenSSL's name */
} curves[TC_CURVE_COUNT] = {
    [TC_CURVE_P256] = {TC_SIGNATURE_P256, SN_X9_62_prime256v1},
    [TC_CURVE_SECP256K1] = {TC_SIGNATURE_SECP256K1, SN_secp256k1},
    [TC_CURVE_P384] = {TC_SIGNATURE_P384, SN_secp384r1},
};

static void free_foreign(struct tc_foreign_keys *f)
{
    for (size_t i = 0; i < TC_CURVE_COUNT; i++)
        tc_curve_free(f->curves[i]);
    for (size_t i = 0; i < TC_NODES_MAX; i++) {
        if (f->pairs[i])
            sodium_memzero(f->pairs[i], TC_NODES_MAX * sizeof *f->pairs[i]);
        free(f->pairs[i]);
        EVP_PKEY_free(f->nodes[i].rsa);
    }
    sodium_memzero(f, sizeof *f);
    free(f);
}

static bool has_secret(const struct tc_foreign_keys *f, uint32_t node)
{
    return node < TC_NODES_MAX &&
           (f->nodes[node].has_secret || f->nodes[node].bls.has_secret || f->own[node][TC_SECRET_ANY].len > 0 ||
            f->of_all.len > 0 || tc_nodeset_has(&f->paired, node));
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
    for (size_t i = 0; i < TC_CURVE_COUNT; i++) {
        f->curves[i] = tc_curve_new((enum tc_curve_name)i);
        if (!f->curves[i]) {
            free_foreign(f);
            return NULL;
        }
    }
    tc_keyring_set_foreign(keys, f, &class);
    return f;
}

int tc_keyring_use_bls(struct tc_keyring *keys, const struct tc_bls_library *library)
{
    struct tc_foreign_keys *f = open_foreign(keys);
    if (!f)
        return TC_EMEMORY;
    f->uses_bls = true;
    f->bls_library = library;
    return 0;
}

/* ---- reading ---- */

/* A key of Ed25519 or of a curve: a seed, a number, an Ed25519 public key, or a point. */
struct key_bytes {
    bool is_secret;
    bool is_bare; /* no scheme is named: `scheme` is not valid */
    enum tc_signature_scheme scheme;
    uint8_t bytes[TC_BARE_KEY_MAX];
    size_t len;
};

static bool fits(const struct key_bytes *read, enum tc_signature_scheme scheme)
{
    return read->is_bare || read->scheme == scheme;
}

static void derive_ed25519(const uint8_t seed[static 32], uint8_t public_key[static TC_PUBLIC_KEY_SIZE])
{
    uint8_t secret_key[crypto_sign_ed25519_SECRETKEYBYTES];
    crypto_sign_ed25519_seed_keypair(public_key, secret_key, seed);
    sodium_memzero(secret_key, sizeof secret_key);
}

/* Sets the public key of each scheme that the bytes may be of. False: there is none. */
static bool set_key(const struct tc_foreign_keys *f, const struct key_bytes *read, struct tc_foreign_key *key)
{
    bool is_any = fits(read, TC_SIGNATURE_ED25519) && read->len == 32;
    key->can_verify[TC_SIGNATURE_ED25519] |= is_any;
    if (is_any && read->is_secret)
        derive_ed25519(read->bytes, key->ed25519);
    else if (is_any)
        memcpy(key->ed25519, read->bytes, 32);
    for (size_t i = 0; i < TC_CURVE_COUNT; i++) {
        const struct tc_curve *curve = f->curves[i];
        if (fits(read, curves[i].scheme) &&
            (read->is_secret ? read->len == tc_curve_size(curve) && tc_curve_point(curve, read->bytes, key->points[i])
                             : tc_curve_read_point(curve, (struct tc_slice){read->bytes, read->len}, key->points[i])))
            is_any = key->can_verify[curves[i].scheme] = true;
    }
    if (f->uses_bls && read->is_bare && !read->is_secret)
        is_any |= tc_bls_take_public(&key->bls, (struct tc_slice){read->bytes, read->len});
    tc_foreign_make_address(key->points[TC_CURVE_SECP256K1], key->address);
    if (is_any && read->is_secret) {
        key->has_secret = true;
        key->secret_len = read->len;
        memcpy(key->secret, read->bytes, read->len);
    }
    return is_any;
}

/* Decides by their length whether bytes without a format are a secret key. */
static void take_bare(const struct tc_bundle *bundle, bool is_public, struct key_bytes *out)
{
    uint8_t public_key[TC_PUBLIC_KEY_SIZE];
    const size_t sign = bundle->bare_len == 33 && bundle->bare[0] == 0; /* of Java's BigInteger; no point begins so */
    *out = (struct key_bytes){.is_bare = true, .len = bundle->bare_len - sign};
    memcpy(out->bytes, bundle->bare + sign, out->len);
    out->is_secret = (out->len == 32 || out->len == 48) &&
                     (bundle->bare_kind == TC_BARE_UNKNOWN ? !is_public || sign : bundle->bare_kind == TC_BARE_SECRET);
    if (out->len != 64)
        return;
    derive_ed25519(out->bytes, public_key);
    if (memcmp(public_key, out->bytes + 32, 32) == 0) { /* a seed and its public key, as Go and libsodium have them */
        out->is_secret = true;
        out->is_bare = false;
        out->scheme = TC_SIGNATURE_ED25519;
        out->len = 32;
    }
}

/* Leaves out->len 0 if the key is damaged. */
static int take_parsed(const struct tc_foreign_keys *f, const EVP_PKEY *parsed, struct key_bytes *out,
                       struct tc_error *err)
{
    char group[64] = "";
    size_t curve = 0;
    BIGNUM *number = NULL;
    if (EVP_PKEY_is_a(parsed, "ED25519")) {
        out->scheme = TC_SIGNATURE_ED25519;
        EVP_PKEY_get_octet_string_param(parsed, out->is_secret ? OSSL_PKEY_PARAM_PRIV_KEY : OSSL_PKEY_PARAM_PUB_KEY,
                                        out->bytes, sizeof out->bytes, &out->len);
        return 0;
    }
    EVP_PKEY_get_group_name(parsed, group, sizeof group, NULL);
    while (curve < TC_CURVE_COUNT && strcmp(group, curves[curve].group) != 0)
        curve++;
    if (curve == TC_CURVE_COUNT) {
        const char *type = EVP_PKEY_get0_type_name(parsed);
        return tc_error_set(err, TC_EUSAGE, "expected a key of " KINDS ", found one of %s",
                            group[0] ? group
                            : type   ? type
                                     : "another kind");
    }
    out->scheme = curves[curve].scheme;
    const size_t size = tc_curve_size(f->curves[curve]);
    if (!out->is_secret &&
        !EVP_PKEY_get_octet_string_param(parsed, OSSL_PKEY_PARAM_PUB_KEY, out->bytes, sizeof out->bytes, &out->len))
        out->len = 0;
    if (out->is_secret && EVP_PKEY_get_bn_param(parsed, OSSL_PKEY_PARAM_PRIV_KEY, &number))
        out->len = BN_bn2binpad(number, out->bytes, (int)size) > 0 ? size : 0;
    BN_clear_free(number);
    return 0;
}

static int set_rsa(const EVP_PKEY *parsed, bool with_secret, struct tc_foreign_key *key, struct tc_error *err)
{
    const int bits = EVP_PKEY_get_bits(parsed);
    if (bits < TC_RSA_BITS_MIN || bits > TC_RSA_BITS_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected an RSA key of %d to %d bits, found %d", TC_RSA_BITS_MIN,
                            TC_RSA_BITS_MAX, bits);
    EVP_PKEY_free(key->rsa);
    key->rsa = tc_rsa_copy(parsed, with_secret);
    /* The public half must fit into TC_FOREIGN_TEXT_MAX. */
    if (!key->rsa || i2d_PUBKEY(key->rsa, NULL) > TC_RSA_SIZE_MAX + 64)
        return tc_error_set(err, TC_EUSAGE, "expected an RSA key, found one that is damaged");
    key->has_secret = with_secret;
    key->can_verify[TC_SIGNATURE_RSA] = true;
    return 0;
}

/* Adds the file's secret key to `key`, else its public key, else that of its first certificate. */
static int take_bundle(const struct tc_foreign_keys *f, const struct tc_bundle *bundle, bool is_public,
                       struct tc_foreign_key *key, struct tc_error *err)
{
    struct key_bytes read = {.is_secret = bundle->secret != NULL};
    const X509 *certificate = sk_X509_value(bundle->certificates, 0);
    const EVP_PKEY *parsed = bundle->secret       ? bundle->secret
                             : bundle->public_key ? bundle->public_key
                             : certificate        ? X509_get0_pubkey(certificate)
                                                  : NULL;
    int rc = 0;
    if (!bundle->secret && bundle->bare_len > 0 && (!parsed || bundle->bare_kind == TC_BARE_SECRET))
        take_bare(bundle, is_public, &read);
    else if (!parsed)
        return tc_error_set(err, TC_EUSAGE, "expected a key of " KINDS ", found a certificate with another");
    else if (EVP_PKEY_is_a(parsed, "RSA") || EVP_PKEY_is_a(parsed, "RSA-PSS"))
        return set_rsa(parsed, read.is_secret && !is_public, key, err);
    else
        rc = take_parsed(f, parsed, &read, err);
    if (rc == 0 && !set_key(f, &read, key))
        rc = tc_error_set(err, TC_EUSAGE, "expected a key, found %zu bytes that are none of " KINDS, read.len);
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

/* Bytes with control characters are no text, and stay whole. */
static struct tc_slice trim_text(struct tc_slice text)
{
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] < '\t' || (text.data[i] > '\r' && text.data[i] < ' '))
            return text;
    if (text.len >= 3 && memcmp(text.data, "\xef\xbb\xbf", 3) == 0)
        text = (struct tc_slice){text.data + 3, text.len - 3};
    while (text.len > 0 && (text.data[text.len - 1] == '\n' || text.data[text.len - 1] == '\r'))
        text.len--;
    return text;
}

/* 40 hexadecimal digits, perhaps behind 0x. */
static bool read_address(struct tc_slice text, struct tc_foreign_key *key)
{
    uint8_t address[TC_KEY_ADDRESS_SIZE];
    size_t len = 0;
    text = trim_text(text);
    const size_t skipped = text.len > 2 && text.data[0] == '0' && (text.data[1] | 0x20) == 'x' ? 2 : 0;
    if (text.len < 2 * sizeof address ||
        sodium_hex2bin(address, sizeof address, (const char *)text.data + skipped, text.len - skipped, " ", &len,
                       NULL) != 0 ||
        len != sizeof address)
        return false;
    EVP_PKEY_free(key->rsa);
    *key = (struct tc_foreign_key){.is_address_only = true, .can_verify[TC_SIGNATURE_SECP256K1] = true};
    memcpy(key->address, address, sizeof address);
    return true;
}

int tc_keyring_read_foreign(struct tc_keyring *keys, uint32_t node, struct tc_slice text, const char *password,
                            bool is_public, struct tc_error *err)
{
    struct tc_foreign_key key = {0};
    struct tc_bundle bundle;
    if (node >= TC_NODES_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected a node below %d, found %u", TC_NODES_MAX, (unsigned)node);
    struct tc_foreign_keys *f = open_foreign(keys);
    if (!f)
        return tc_error_set(err, TC_EMEMORY, "no memory for keys");
    if (is_public && read_address(text, &f->nodes[node]))
        return 0;
    int rc;
    ERR_set_mark();
    do {
        rc = tc_bundle_read(is_public ? take_key(&text) : text, password, !is_public, &bundle, err);
        if (rc == 0)
            rc = take_bundle(f, &bundle, is_public, &key, err);
        tc_bundle_free(&bundle);
    } while (rc == 0 && is_public && text.len > 0);
    ERR_pop_to_mark();
    if (is_public) {
        sodium_memzero(key.secret, sizeof key.secret);
        key.secret_len = 0;
        key.has_secret = false;
    }
    EVP_PKEY_free(rc == 0 ? f->nodes[node].rsa : key.rsa);
    if (rc == 0)
        f->nodes[node] = key;
    sodium_memzero(&key, sizeof key);
    return rc;
}

int tc_keyring_add_foreign(struct tc_keyring *keys, uint32_t node, struct tc_slice text, struct tc_error *err)
{
    return tc_keyring_read_foreign(keys, node, text, NULL, false, err);
}

int tc_keyring_add_foreign_public(struct tc_keyring *keys, uint32_t node, struct tc_slice text, struct tc_error *err)
{
    return tc_keyring_read_foreign(keys, node, text, NULL, true, err);
}

#define SCHEME_NAMES_SIZE 80

static void name_schemes(uint32_t schemes, char text[static SCHEME_NAMES_SIZE])
{
    static const char *const names[TC_SIGNATURE_SCHEMES] = {
        [TC_SIGNATURE_ED25519] = "Ed25519", [TC_SIGNATURE_P256] = "P-256", [TC_SIGNATURE_SECP256K1] = "secp256k1",
        [TC_SIGNATURE_HMAC] = "HMAC",       [TC_SIGNATURE_P384] = "P-384", [TC_SIGNATURE_RSA] = "RSA",
        [TC_SIGNATURE_BLS] = "BLS"};
    text[0] = '\0';
    for (size_t i = 0, len = 0; i < TC_SIGNATURE_SCHEMES; i++, len = strlen(text))
        if (schemes >> i & 1u)
            snprintf(text + len, SCHEME_NAMES_SIZE - len, "%s%s", len > 0 ? " or " : "", names[i]);
}

int tc_keyring_check_scheme(const struct tc_keyring *keys, uint32_t node, uint32_t schemes, struct tc_error *err)
{
    const struct tc_foreign_keys *f = tc_keyring_foreign(keys);
    char expected[SCHEME_NAMES_SIZE], found[SCHEME_NAMES_SIZE];
    uint32_t fitting = 0;
    for (uint32_t i = 0; f && node < TC_NODES_MAX && i < TC_SIGNATURE_SCHEMES; i++)
        fitting |= (uint32_t)f->nodes[node].can_verify[i] << i;
    if (schemes == 0 || (schemes >> TC_SIGNATURE_HMAC & 1u) || fitting == 0 || (schemes & fitting) != 0)
        return 0;
    name_schemes(schemes, expected);
    name_schemes(fitting, found);
    return tc_error_set(err, TC_EUSAGE, "expected a key for %s, with which the protocol's file signs, found one for %s",
                        expected, found);
}

/* ---- writing ---- */

static void append_key(char text[static TC_FOREIGN_TEXT_MAX], bool is_point, const uint8_t *bytes, size_t count)
{
    size_t len = strlen(text);
    if (len > 0)
        text[len++] = ' ';
    if (is_point) {
        text[len++] = '0';
        text[len++] = '4';
    }
    sodium_bin2hex(text + len, TC_FOREIGN_TEXT_MAX - len, bytes, count);
}

void tc_keyring_foreign_text(const struct tc_keyring *keys, uint32_t node, char text[static TC_FOREIGN_TEXT_MAX])
{
    const struct tc_foreign_keys *f = tc_keyring_foreign(keys);
    uint8_t *der = NULL;
    text[0] = 0;
    if (!f || node >= TC_NODES_MAX)
        return;
    const struct tc_foreign_key *key = &f->nodes[node];
    if (key->is_address_only) {
        append_key(text, false, key->address, sizeof key->address);
        return;
    }
    if (key->can_verify[TC_SIGNATURE_ED25519])
        append_key(text, false, key->ed25519, sizeof key->ed25519);
    for (size_t i = 0; i < TC_CURVE_COUNT; i++)
        if (key->can_verify[curves[i].scheme])
            append_key(text, true, key->points[i], 2 * tc_curve_size(f->curves[i]));
    const int len = key->rsa ? i2d_PUBKEY(key->rsa, &der) : 0;
    if (len > 0)
        append_key(text, false, der, (size_t)len);
    OPENSSL_free(der);
    for (enum tc_bls_placement placement = 0; placement < TC_BLS_PLACEMENTS; placement++)
        if (key->bls.has_point[placement])
            append_key(text, false, key->bls.points[placement], tc_bls_key_size(placement));
}

/* Writes the form of a point that has `len` bytes. False: there is none. */
static bool write_point(const uint8_t *point, size_t size, size_t len, uint8_t name[static TC_KEY_NAME_MAX])
{
    if (len != size + 1 && len != 2 * size && len != 2 * size + 1)
        return false;
    name[0] = len == size + 1 ? 2 + (point[2 * size - 1] & 1) : 4;
    memcpy(name + len % 2, point, len - len % 2);
    return true;
}

static size_t write_bls_key(const struct tc_bls_key *key, size_t len, uint8_t name[static TC_KEY_NAME_MAX])
{
    for (enum tc_bls_placement placement = 0; placement < TC_BLS_PLACEMENTS; placement++) {
        const size_t size = tc_bls_key_size(placement);
        if (key->has_point[placement] && (len == 0 || len == size)) {
            memcpy(name, key->points[placement], size);
            return size;
        }
    }
    return 0;
}

size_t tc_keyring_foreign_name(const struct tc_keyring *keys, uint32_t node, enum tc_signature_scheme scheme,
                               size_t len, uint8_t name[static TC_KEY_NAME_MAX])
{
    const struct tc_foreign_keys *f = tc_keyring_foreign(keys);
    if (!f || node >= TC_NODES_MAX)
        return 0;
    const struct tc_foreign_key *key = &f->nodes[node];
    if (scheme == TC_SIGNATURE_BLS)
        return write_bls_key(&key->bls, len, name);
    if (!key->can_verify[scheme])
        return 0;
    if (scheme == TC_SIGNATURE_SECP256K1 && len == sizeof key->address) {
        memcpy(name, key->address, len);
        return len;
    }
    if (scheme == TC_SIGNATURE_ED25519 && (len == 0 || len == sizeof key->ed25519)) {
        memcpy(name, key->ed25519, sizeof key->ed25519);
        return sizeof key->ed25519;
    }
    for (size_t i = 0; i < TC_CURVE_COUNT && !key->is_address_only; i++) {
        const size_t size = tc_curve_size(f->curves[i]), wanted = len > 0 ? len : 2 * size;
        if (curves[i].scheme == scheme && write_point(key->points[i], size, wanted, name))
            return wanted;
    }
    return 0;
}

/* ---- secrets of HMAC ---- */

static void set_secret(struct tc_shared_secret *to, struct tc_slice secret)
{
    memset(to, 0, sizeof *to);
    if (secret.len > sizeof to->bytes)
        crypto_hash_sha256(to->bytes, secret.data, secret.len);
    else
        memcpy(to->bytes, secret.data, secret.len);
    to->len = secret.len > sizeof to->bytes ? 32 : (uint8_t)secret.len;
}

int tc_keyring_add_hmac(struct tc_keyring *keys, uint32_t node, struct tc_slice text)
{
    size_t len;
    text = trim_text(text);
    if (text.len == 0 || node >= TC_NODES_MAX || memmem(text.data, text.len, "-----BEGIN ", 11))
        return TC_EUSAGE;
    struct tc_foreign_keys *f = open_foreign(keys);
    uint8_t *decoded = f ? OPENSSL_zalloc(text.len) : NULL;
    if (!decoded)
        return TC_EMEMORY;
    set_secret(&f->own[node][TC_SECRET_ANY], text);
    set_secret(&f->own[node][TC_SECRET_TEXT], text);
    for (int form = TC_SECRET_HEX; form <= TC_SECRET_BASE64; form++)
        if (tc_bundle_decode(text, form == TC_SECRET_HEX, decoded, &len))
            set_secret(&f->own[node][form], (struct tc_slice){decoded, len});
    OPENSSL_clear_free(decoded, text.len);
    return 0;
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
    struct tc_shared_secret *to = is_of_all ? &f->of_all : &f->pairs[low][high];
    set_secret(to, secret);
    if (!is_of_all) {
        tc_nodeset_add(&f->paired, a);
        tc_nodeset_add(&f->paired, b);
    }
    return 0;
}
