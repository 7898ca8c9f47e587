/* Reads the files that `key` and `public_key` name. The content decides how a file is read, not its name or PEM
 * label. 'turncoat help key' lists the formats and limits. */
#include "bundle.h"
#include "fields.h"
#include "keystore.h"

#include "proxy/base/clean.h"
#include "proxy/base/cursor.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <sodium.h>
#include <string.h>

#define EXPECTED   "expected a key or certificate as PEM, DER, PKCS#12, hexadecimal digits or base64"
#define BYTES_MAX  ((size_t)1 << 20)
#define ROUNDS_MAX 5000000 /* of a password's hash; Java has the same limit */
#define SECRET_MAX 16384   /* bytes of DER; OpenSSL computes with a secret key when it reads it */
#define DEPTH_MAX  24      /* of ASN.1 elements; PKCS#12 needs 15 */

/* Why a part of the file was not read. The highest one is reported. */
enum obstacle { NONE = 0, DAMAGED, OPENSSH, LOCKED, NO_CIPHER, COSTLY, TOO_MANY };

struct reader {
    struct tc_bundle *out;
    const char *password; /* not NULL */
    enum obstacle obstacle;
};

static void note_obstacle(struct reader *r, enum obstacle obstacle)
{
    r->obstacle = obstacle > r->obstacle ? obstacle : r->obstacle;
}

static void keep_key(EVP_PKEY **to, EVP_PKEY *key)
{
    if (*to)
        EVP_PKEY_free(key);
    else
        *to = key;
}

static void keep_certificate(struct reader *r, X509 *certificate)
{
    if (sk_X509_num(r->out->certificates) < TC_BUNDLE_CERTIFICATES_MAX &&
        sk_X509_push(r->out->certificates, certificate))
        return;
    note_obstacle(r, TOO_MANY);
    X509_free(certificate);
}

/* False: no key has this length. A secret key takes the place of another one. */
static bool keep_bare(struct reader *r, struct tc_slice bytes, enum tc_bare_kind kind)
{
    static const uint8_t sizes[] = {32, 33, 48, 49, 64, 65, 96, TC_BARE_KEY_MAX};
    struct tc_bundle *out = r->out;
    if (bytes.len > TC_BARE_KEY_MAX || !memchr(sizes, (int)bytes.len, sizeof sizes))
        return false;
    if (out->bare_len == 0 || (kind == TC_BARE_SECRET && out->bare_kind != TC_BARE_SECRET)) {
        memcpy(out->bare, bytes.data, bytes.len);
        out->bare_len = bytes.len;
        out->bare_kind = kind;
    }
    return true;
}

/* ---- passwords ---- */

/* True if a password would be hashed more than ROUNDS_MAX times. In each scheme that number follows the salt. */
static bool is_costly(const uint8_t *at, long len, int depth)
{
    const uint8_t *end = at + len;
    for (int tag, class, before = 0; at < end && depth < DEPTH_MAX; at += len, before = tag) {
        const int form = ASN1_get_object(&at, &len, &tag, &class, end - at);
        if (form & 0x80)
            return false;
        uint64_t number = 0;
        for (long i = 0; tag == V_ASN1_INTEGER && before == V_ASN1_OCTET_STRING && i < len && number <= ROUNDS_MAX; i++)
            number = number << 8 | at[i];
        const bool has_elements = (form & V_ASN1_CONSTRUCTED) || (tag == V_ASN1_OCTET_STRING && len && at[0] == 0x30);
        if (number > ROUNDS_MAX || (has_elements && is_costly(at, len, depth + 1)))
            return true;
    }
    return false;
}

/* Returns the passwords to try: the given one, then the empty one, then NULL. */
static const char *next_password(const struct reader *r, const char *tried)
{
    return !tried ? r->password : tried[0] ? "" : NULL;
}

/* OpenSSL 3.0 refuses a password for a store without a MAC, so such a store is given one. */
static bool parse_pkcs12(struct reader *r, PKCS12 *store, bool has_mac, const char *password)
{
    uint8_t salt[8] = {0};
    EVP_PKEY *key = NULL;
    X509 *own = NULL;
    STACK_OF(X509) *others = NULL;
    const bool is_read = (has_mac || PKCS12_set_mac(store, password, -1, salt, sizeof salt, 1, NULL)) &&
                         PKCS12_parse(store, password, &key, &own, &others);
    keep_key(&r->out->secret, key);
    if (own)
        keep_certificate(r, own);
    while (sk_X509_num(others) > 0)
        keep_certificate(r, sk_X509_shift(others));
    sk_X509_free(others);
    if (!is_read && has_mac && PKCS12_verify_mac(store, password, -1))
        note_obstacle(r, NO_CIPHER);
    return is_read;
}

static bool decrypt_pkcs8(struct reader *r, const X509_SIG *sealed, const char *password)
{
    PKCS8_PRIV_KEY_INFO *plain = PKCS8_decrypt(sealed, password, (int)strlen(password));
    EVP_PKEY *key = plain ? EVP_PKCS82PKEY(plain) : NULL;
    PKCS8_PRIV_KEY_INFO_free(plain);
    keep_key(&r->out->secret, key);
    return key != NULL;
}

/* False: it is neither PKCS#12 nor encrypted PKCS#8. */
static bool read_protected(struct reader *r, struct tc_slice der)
{
    const uint8_t *at = der.data, *again = der.data;
    PKCS12 *store = d2i_PKCS12(NULL, &at, (long)der.len);
    X509_SIG *sealed = store ? NULL : d2i_X509_SIG(NULL, &again, (long)der.len);
    if (!store && !sealed)
        return false;
    const bool is_refused = is_costly(der.data, (long)der.len, 0);
    const bool has_mac = store && PKCS12_mac_present(store);
    bool is_read = false;
    for (const char *password = NULL; !is_refused && !is_read && (password = next_password(r, password));)
        is_read = store ? parse_pkcs12(r, store, has_mac, password) : decrypt_pkcs8(r, sealed, password);
    if (!is_read)
        note_obstacle(r, is_refused ? COSTLY : LOCKED);
    PKCS12_free(store);
    X509_SIG_free(sealed);
    return true;
}

/* ---- DER ---- */

static bool read_secret(struct reader *r, struct tc_slice der)
{
    EVP_PKEY *key = der.len <= SECRET_MAX ? d2i_AutoPrivateKey(NULL, &der.data, (long)der.len) : NULL;
    keep_key(&r->out->secret, key);
    return key != NULL;
}

static bool read_public(struct reader *r, struct tc_slice der)
{
    const uint8_t *at = der.data;
    EVP_PKEY *key = d2i_PUBKEY(NULL, &at, (long)der.len);
    if (!key)
        key = d2i_PublicKey(EVP_PKEY_RSA, NULL, &der.data, (long)der.len);
    keep_key(&r->out->public_key, key);
    return key != NULL;
}

static bool read_certificates(struct reader *r, struct tc_slice der)
{
    const uint8_t *end = der.data + der.len;
    bool is_any = false;
    for (X509 *found; der.data < end && (found = d2i_X509(NULL, &der.data, end - der.data)); is_any = true)
        keep_certificate(r, found);
    return is_any;
}

/* Two forms that OpenSSL 3.0 refuses: SEC1 that names no curve, and PKCS#8 with the public key at its end (RFC 5958),
 * which Rust's libraries write. */
static bool read_unusual_secret(struct reader *r, struct tc_slice der)
{
    ASN1_SEQUENCE_ANY *parts = d2i_ASN1_SEQUENCE_ANY(NULL, &der.data, (long)der.len);
    const ASN1_TYPE *version = sk_ASN1_TYPE_value(parts, 0), *second = sk_ASN1_TYPE_value(parts, 1);
    const ASN1_TYPE *third = sk_ASN1_TYPE_value(parts, 2);
    const bool has_version = second && version->type == V_ASN1_INTEGER;
    bool is_read = false;
    if (has_version && second->type == V_ASN1_OCTET_STRING) {
        const ASN1_STRING *number = second->value.octet_string;
        const bool has_curve = third && third->type == V_ASN1_OTHER && third->value.asn1_string->data[0] == 0xa0;
        is_read = !has_curve && keep_bare(r, (struct tc_slice){number->data, (size_t)number->length}, TC_BARE_SECRET);
    } else if (has_version && third && ASN1_INTEGER_set(version->value.integer, 0)) {
        uint8_t *shorter = NULL;
        while (sk_ASN1_TYPE_num(parts) > 3)
            ASN1_TYPE_free(sk_ASN1_TYPE_pop(parts));
        const int len = i2d_ASN1_SEQUENCE_ANY(parts, &shorter);
        is_read = len > 0 && read_secret(r, (struct tc_slice){shorter, (size_t)len});
        OPENSSL_clear_free(shorter, len > 0 ? (size_t)len : 0);
    }
    sk_ASN1_TYPE_pop_free(parts, ASN1_TYPE_free);
    return is_read;
}

static bool read_der(struct reader *r, struct tc_slice der)
{
    return der.len > 0 && der.data[0] == 0x30 &&
           (read_certificates(r, der) || read_protected(r, der) || read_secret(r, der) || read_public(r, der) ||
            read_unusual_secret(r, der));
}

/* ---- PEM ---- */

static bool is_blank(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static int give_password(char *to, int size, int is_writing, void *self)
{
    const struct reader *r = self;
    const size_t len = strnlen(r->password, (size_t)size);
    memcpy(to, r->password, len);
    return (int)len;
}

static void read_block(struct reader *r, const char *label, char *header, uint8_t *data, long len)
{
    EVP_CIPHER_INFO cipher = {0};
    const enum tc_bare_kind kind = strstr(label, "PUBLIC")                               ? TC_BARE_PUBLIC
                                   : strstr(label, "PRIVATE") || strstr(label, "SECRET") ? TC_BARE_SECRET
                                                                                         : TC_BARE_UNKNOWN;
    const bool is_encrypted = strstr(header, "ENCRYPTED") != NULL;
    if (strstr(label, "PARAMETERS")) /* "openssl ecparam -genkey" puts the curve in front */
        return;
    if (strstr(label, "OPENSSH"))
        note_obstacle(r, OPENSSH);
    else if (is_encrypted &&
             !(PEM_get_EVP_CIPHER_INFO(header, &cipher) && PEM_do_header(&cipher, data, &len, give_password, r)))
        note_obstacle(r, LOCKED);
    else if (!read_der(r, (struct tc_slice){data, (size_t)len}) &&
             !keep_bare(r, (struct tc_slice){data, (size_t)len}, kind))
        note_obstacle(r, is_encrypted ? LOCKED : DAMAGED);
}

/* Writes the text without what OpenSSL refuses: indentation, the byte-order marks of files that were joined, and
 * marks that have no line of their own. */
static void write_lines(BIO *to, struct tc_slice text)
{
    bool is_line_start = true, is_in_mark = false;
    for (size_t i = 0; i < text.len; i++) {
        const bool is_mark = text.len - i >= 5 && memcmp(text.data + i, "-----", 5) == 0;
        if (is_mark) {
            BIO_puts(to, is_in_mark ? "-----\n" : is_line_start ? "-----" : "\n-----");
            is_line_start = is_in_mark;
            is_in_mark = !is_in_mark;
            i += 4;
            while (is_line_start && i + 1 < text.len && is_blank(text.data[i + 1]))
                i++;
        } else if (text.data[i] < 0x80 && !(is_line_start && (text.data[i] == ' ' || text.data[i] == '\t'))) {
            BIO_write(to, text.data + i, 1);
            is_line_start = text.data[i] == '\n';
            is_in_mark = is_in_mark && !is_line_start;
        }
    }
}

/* False: the text has no PEM. */
static bool read_pem(struct reader *r, struct tc_slice text)
{
    if (text.len == 0 || !memmem(text.data, text.len, "-----BEGIN ", 11))
        return false;
    BIO *lines = BIO_new(BIO_s_mem());
    char *label, *header;
    uint8_t *data;
    long len;
    if (lines)
        write_lines(lines, text);
    for (int count = 0; lines && r->obstacle < COSTLY && PEM_read_bio(lines, &label, &header, &data, &len); count++) {
        if (count > TC_BUNDLE_CERTIFICATES_MAX)
            note_obstacle(r, TOO_MANY);
        if (!r->out->secret || !strstr(label, "PRIVATE"))
            read_block(r, label, header, data, len);
        OPENSSL_free(label);
        OPENSSL_free(header);
        OPENSSL_clear_free(data, (size_t)len);
    }
    BIO_free(lines); /* wipes its buffer */
    return true;
}

/* ---- hexadecimal digits and base64 ---- */

static bool is_text(struct tc_slice text)
{
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] >= 0x7f || (text.data[i] < ' ' && !is_blank(text.data[i])))
            return false;
    return true;
}

bool tc_bundle_decode(struct tc_slice text, bool in_hex, uint8_t *to, size_t *len)
{
    const char *digits = (const char *)text.data;
    const size_t prefix = text.len > 2 && digits[0] == '0' && (digits[1] | 0x20) == 'x' ? 2 : 0;
    if (in_hex)
        return sodium_hex2bin(to, text.len, digits + prefix, text.len - prefix, ": \t\r\n", len, NULL) == 0;
    const bool is_url = memchr(digits, '-', text.len) || memchr(digits, '_', text.len);
    while (text.len > 0 && digits[text.len - 1] == '=')
        text.len--;
    return sodium_base642bin(to, text.len, digits, text.len, " \t\r\n", len, NULL,
                             is_url ? sodium_base64_VARIANT_URLSAFE_NO_PADDING
                                    : sodium_base64_VARIANT_ORIGINAL_NO_PADDING) == 0;
}

/* libp2p's PrivateKey is a protobuf of a type and bytes. Older Ed25519 keys have their public half twice. */
static bool read_libp2p(struct reader *r, struct tc_slice bytes)
{
    enum { RSA_KEY, ED25519_KEY, SECP256K1_KEY, ECDSA_KEY };
    struct tc_cursor c = tc_cursor_over(bytes);
    const bool has_type = tc_cursor_u8(&c) == 0x08;
    const uint8_t type = tc_cursor_u8(&c);
    if (!has_type || tc_cursor_u8(&c) != 0x12)
        return false;
    const uint64_t len = tc_cursor_varint(&c);
    const struct tc_slice key = tc_cursor_rest(&c);
    if (len != key.len)
        return false;
    if (type == ED25519_KEY && (len == 64 || len == 96))
        return keep_bare(r, (struct tc_slice){key.data, 64}, TC_BARE_SECRET);
    if (type == SECP256K1_KEY && len == 32)
        return keep_bare(r, key, TC_BARE_SECRET);
    return (type == RSA_KEY || type == ECDSA_KEY) && read_der(r, key);
}

static int read_binary(struct reader *r, struct tc_slice bytes, struct tc_error *err)
{
    if (read_der(r, bytes) || read_pem(r, bytes) || read_libp2p(r, bytes) || keep_bare(r, bytes, TC_BARE_UNKNOWN))
        return 0;
    if (bytes.len >= 4 && (!memcmp(bytes.data, "\xfe\xed\xfe\xed", 4) || !memcmp(bytes.data, "\xce\xce\xce\xce", 4)))
        return tc_error_set(err, TC_EUSAGE,
                            "expected PKCS#12, found a Java keystore (JKS); 'keytool -importkeystore -srckeystore FILE "
                            "-destkeystore FILE.p12 -deststoretype pkcs12' converts it");
    return tc_error_set(err, TC_EUSAGE, EXPECTED "; found %zu bytes %s", bytes.len,
                        bytes.len > 0 && bytes.data[0] == 0x30 ? "of DER that is damaged or of another kind"
                                                               : "without a format (a secret key has 32)");
}

static int read_text(struct reader *r, struct tc_slice text, struct tc_error *err)
{
    size_t len = 0;
    if (read_pem(r, text))
        return 0;
    if (text.len == 0)
        return tc_error_set(err, TC_EUSAGE, EXPECTED "; found nothing");
    uint8_t *decoded = OPENSSL_zalloc(text.len);
    if (!decoded)
        return tc_error_set(err, TC_EMEMORY, "no memory for a key");
    const bool is_decoded = tc_bundle_decode(text, true, decoded, &len) ||
                            tc_bundle_decode(text, false, decoded, &len) ||
                            (text.data[text.len - 1] == ']' && tc_key_field_read(text, "", decoded, &len, NULL) == 0);
    const bool has_fields = memchr(text.data, '=', text.len) || memchr(text.data, ':', text.len) || text.data[0] == '[';
    const int rc = is_decoded ? read_binary(r, (struct tc_slice){decoded, len}, err)
                   : has_fields
                       ? tc_error_set(err, TC_EUSAGE, EXPECTED "; found %s: name its field, as in FILE#private_key",
                                      text.data[0] == '{' ? "JSON" : "other text")
                       : tc_error_set(err, TC_EUSAGE, EXPECTED "; found %zu characters of other text", text.len);
    OPENSSL_clear_free(decoded, text.len);
    return rc;
}

/* ---- the whole ---- */

/* TC_ENOT_FOUND: the text is no keystore. */
static int read_keystore(struct reader *r, struct tc_slice text, struct tc_error *err)
{
    if (text.len == 0 || !memmem(text.data, text.len, "\"cipher\"", 8))
        return TC_ENOT_FOUND;
    const int rc = tc_keystore_read(text, r->password, r->out->bare, err);
    if (rc == 0) {
        r->out->bare_len = TC_KEYSTORE_SECRET_SIZE;
        r->out->bare_kind = TC_BARE_SECRET;
    }
    return rc;
}

static int check_result(const struct reader *r, bool needs_secret, struct tc_error *err)
{
    const struct tc_bundle *b = r->out;
    const bool has_secret = b->secret || (b->bare_len && b->bare_kind != TC_BARE_PUBLIC);
    const bool has_any = has_secret || b->public_key || b->bare_len || sk_X509_num(b->certificates) > 0;
    if (r->obstacle == TOO_MANY)
        return tc_error_set(err, TC_EUSAGE, "expected at most %d certificates and keys", TC_BUNDLE_CERTIFICATES_MAX);
    if (has_secret || (has_any && (!needs_secret || r->obstacle == NONE)))
        return 0;
    switch (r->obstacle) {
    case COSTLY:
        return tc_error_set(err, TC_EUSAGE, "expected a password that is hashed at most %d times", ROUNDS_MAX);
    case NO_CIPHER:
        return tc_error_set(err, TC_EUSAGE,
                            "the password is right, but the content cannot be decrypted: its key has another password, "
                            "or its cipher needs OpenSSL's legacy provider, which is not installed");
    case LOCKED:
        return tc_error_set(err, TC_EUSAGE, "it is encrypted, and %s",
                            r->password[0] ? "the password does not decrypt it"
                                           : "has no password: give key_password, or password in tls");
    case OPENSSH:
        return tc_error_set(err, TC_EUSAGE, "expected a key in PKCS#8 or SEC1, found one in OpenSSH's own format");
    case DAMAGED:
        return tc_error_set(err, TC_EUSAGE,
                            "expected a key or certificate, found PEM that is damaged or of another kind");
    default:
        return tc_error_set(err, TC_EUSAGE, "expected a key or certificate, found a file without a complete one");
    }
}

int tc_bundle_read(struct tc_slice bytes, const char *password, bool needs_secret, struct tc_bundle *out,
                   struct tc_error *err)
{
    struct reader r = {out, password ? password : "", NONE};
    struct tc_slice text = bytes;
    *out = (struct tc_bundle){.certificates = sk_X509_new_null()};
    if (!out->certificates)
        return tc_error_set(err, TC_EMEMORY, "no memory for a key");
    if (bytes.len > BYTES_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected at most %zu bytes, found %zu", BYTES_MAX, bytes.len);
    ERR_set_mark(); /* the next TLS call would take OpenSSL's failures for its own */
    const bool is_clean = tc_clean("", &text, NULL) == 0;
    int rc = is_clean ? read_keystore(&r, text, err) : TC_ENOT_FOUND;
    if (rc == TC_ENOT_FOUND)
        rc = is_clean && is_text(text) ? read_text(&r, text, err) : read_binary(&r, bytes, err);
    ERR_pop_to_mark();
    if (rc < 0 && !is_clean)
        rc = tc_clean("its text", &text, err);
    return rc < 0 ? rc : check_result(&r, needs_secret, err);
}

void tc_bundle_free(struct tc_bundle *bundle)
{
    EVP_PKEY_free(bundle->secret);
    EVP_PKEY_free(bundle->public_key);
    sk_X509_pop_free(bundle->certificates, X509_free);
    sodium_memzero(bundle, sizeof *bundle);
}
