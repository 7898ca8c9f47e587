#include "read.h"
#include "der.h"

#include <string.h>

#define TAG_CONTEXT_0 0xa0

/* What an object identifier names. */
struct algorithm {
    const char *name;
    bool is_supported;
    enum tc_signature_scheme scheme;
    uint8_t len, oid[9];
};

static const uint8_t ec_key[] = {0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02, 0x01};

static const struct algorithm algorithms[] = {
    {"Ed25519", true, TC_SIGNATURE_ED25519, 3, {0x2b, 0x65, 0x70}},
    {"P-256", true, TC_SIGNATURE_P256, 8, {0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07}},
    {"secp256k1", true, TC_SIGNATURE_SECP256K1, 5, {0x2b, 0x81, 0x04, 0x00, 0x0a}},
    {"RSA", false, 0, 9, {0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x01, 0x01}},
    {"P-384", false, 0, 5, {0x2b, 0x81, 0x04, 0x00, 0x22}},
    {"P-521", false, 0, 5, {0x2b, 0x81, 0x04, 0x00, 0x23}},
    {"Ed448", false, 0, 3, {0x2b, 0x65, 0x71}},
    {"X25519", false, 0, 3, {0x2b, 0x65, 0x6e}},
};

static int refuse_kind(const char *found, struct tc_error *err)
{
    return tc_error_set(err, TC_EUSAGE, "expected an Ed25519, P-256 or secp256k1 key, found %s", found);
}

static int refuse_damaged(struct tc_error *err)
{
    return tc_error_set(err, TC_EUSAGE, "expected a key, found one that is damaged or of an unknown format");
}

int tc_key_refuse_password(struct tc_error *err)
{
    return tc_error_set(err, TC_EUSAGE,
                        "expected a key without a password, found an encrypted one; 'openssl pkey -in KEY -out PLAIN' "
                        "writes it without");
}

/* Finds the scheme of an AlgorithmIdentifier. */
static int read_algorithm(struct tc_slice in, enum tc_signature_scheme *scheme, struct tc_error *err)
{
    struct tc_slice oid;
    if (!tc_der_take(&in, TC_DER_OID, &oid))
        return refuse_damaged(err);
    if (oid.len == sizeof ec_key && memcmp(oid.data, ec_key, sizeof ec_key) == 0 && !tc_der_take(&in, TC_DER_OID, &oid))
        return refuse_kind("one of a curve without a name", err);
    for (size_t i = 0; i < sizeof algorithms / sizeof *algorithms; i++) {
        const struct algorithm *a = &algorithms[i];
        if (oid.len != a->len || memcmp(oid.data, a->oid, a->len) != 0)
            continue;
        *scheme = a->scheme;
        return a->is_supported ? 0 : refuse_kind(a->name, err);
    }
    return refuse_kind("another kind", err);
}

/* Keeps the number of a secret key, without whose leading zeros some programs write it. */
static int set_secret(struct tc_slice number, struct tc_key_text *out, struct tc_error *err)
{
    if (number.len == 0 || number.len > 32)
        return refuse_damaged(err);
    out->is_secret = true;
    out->len = 32;
    memset(out->bytes, 0, 32);
    memcpy(out->bytes + 32 - number.len, number.data, number.len);
    return 0;
}

/* SEC1, after its version: the number, and perhaps the curve. */
static int read_sec1(struct tc_slice in, struct tc_key_text *out, struct tc_error *err)
{
    struct tc_slice number, curve;
    if (!tc_der_take(&in, TC_DER_OCTETS, &number))
        return refuse_damaged(err);
    if (tc_der_take(&in, TAG_CONTEXT_0, &curve)) {
        const int rc = tc_der_tag(curve) == TC_DER_OID ? read_algorithm(curve, &out->scheme, err)
                                                       : refuse_kind("one of a curve without a name", err);
        if (rc < 0)
            return rc;
    } else if (out->scheme == TC_SIGNATURE_ED25519) {
        out->is_bare = true; /* no curve is named: the form decides */
    }
    return set_secret(number, out, err);
}

/* PKCS#8, after its version: the algorithm, then an octet string that holds the key in the algorithm's own form. */
static int read_pkcs8(struct tc_slice in, struct tc_key_text *out, struct tc_error *err)
{
    struct tc_slice algorithm, key, inner, version;
    if (!tc_der_take(&in, TC_DER_SEQUENCE, &algorithm) || !tc_der_take(&in, TC_DER_OCTETS, &key))
        return refuse_damaged(err);
    const int rc = read_algorithm(algorithm, &out->scheme, err);
    if (rc < 0)
        return rc;
    if (out->scheme == TC_SIGNATURE_ED25519)
        return tc_der_take(&key, TC_DER_OCTETS, &inner) && inner.len == 32 ? set_secret(inner, out, err)
                                                                           : refuse_damaged(err);
    if (!tc_der_take(&key, TC_DER_SEQUENCE, &inner) || !tc_der_take(&inner, TC_DER_INTEGER, &version))
        return refuse_damaged(err);
    return read_sec1(inner, out, err);
}

/* A SubjectPublicKeyInfo's two elements. */
static int read_public(struct tc_slice algorithm, struct tc_slice bits, struct tc_key_text *out, struct tc_error *err)
{
    const int rc = read_algorithm(algorithm, &out->scheme, err);
    if (rc < 0)
        return rc;
    if (bits.len < 2 || bits.data[0] != 0 || bits.len - 1 > sizeof out->bytes)
        return refuse_damaged(err);
    out->len = bits.len - 1;
    memcpy(out->bytes, bits.data + 1, out->len);
    return 0;
}

/* The public key of a certificate: the seventh element of its first part, the sixth where the version is left out. */
static int read_certificate(struct tc_slice in, struct tc_key_text *out, struct tc_error *err)
{
    struct tc_slice skipped, key, algorithm, bits;
    (void)tc_der_take(&in, TAG_CONTEXT_0, &skipped);
    bool ok = tc_der_take(&in, TC_DER_INTEGER, &skipped);
    for (int i = 0; ok && i < 4; i++) /* signature, issuer, validity, subject */
        ok = tc_der_take(&in, TC_DER_SEQUENCE, &skipped);
    if (!ok || !tc_der_take(&in, TC_DER_SEQUENCE, &key) || !tc_der_take(&key, TC_DER_SEQUENCE, &algorithm) ||
        !tc_der_take(&key, TC_DER_BITS, &bits))
        return refuse_damaged(err);
    return read_public(algorithm, bits, out, err);
}

/* The first two elements tell the formats apart. */
int tc_key_der_read(struct tc_slice der, struct tc_key_text *out, struct tc_error *err)
{
    struct tc_slice in, first, bits;
    *out = (struct tc_key_text){0};
    if (!tc_der_take(&der, TC_DER_SEQUENCE, &in))
        return refuse_damaged(err);
    if (tc_der_take(&in, TC_DER_INTEGER, &first))
        return tc_der_tag(in) == TC_DER_SEQUENCE  ? read_pkcs8(in, out, err)
               : tc_der_tag(in) == TC_DER_OCTETS  ? read_sec1(in, out, err)
               : tc_der_tag(in) == TC_DER_INTEGER ? refuse_kind("RSA", err)
                                                  : refuse_damaged(err);
    if (!tc_der_take(&in, TC_DER_SEQUENCE, &first))
        return refuse_damaged(err);
    if (tc_der_take(&in, TC_DER_BITS, &bits))
        return read_public(first, bits, out, err);
    if (tc_der_tag(in) == TC_DER_OCTETS)
        return tc_key_refuse_password(err);
    return tc_der_tag(in) == TC_DER_SEQUENCE ? read_certificate(first, out, err) : refuse_damaged(err);
}
