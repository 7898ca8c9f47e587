#define _GNU_SOURCE
#include "text.h"
#include "read.h"

#include "proxy/base/clean.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define EXPECTED "expected a key as 64 hexadecimal digits, base64, PEM or DER"

static struct tc_slice skip(struct tc_slice text, size_t count)
{
    return (struct tc_slice){text.data + count, text.len - count};
}

/* The offset of `word`; text.len if it is not there. */
static size_t find(struct tc_slice text, const char *word)
{
    const uint8_t *at = text.len > 0 ? memmem(text.data, text.len, word, strlen(word)) : NULL;
    return at ? (size_t)(at - text.data) : text.len;
}

/* Keys in DER have bytes that no text has. */
static bool is_text(struct tc_slice text)
{
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] >= 0x7f || (text.data[i] < ' ' && !memchr("\t\r\n", text.data[i], 3)))
            return false;
    return true;
}

/* Lengths that no key in DER has. */
static bool is_bare_size(size_t len)
{
    return len == 32 || len == 33 || len == 64 || len == 65;
}

static int set_bytes(struct tc_slice bytes, struct tc_key_text *out, struct tc_error *err)
{
    if (!is_bare_size(bytes.len))
        return tc_error_set(err, TC_EUSAGE, EXPECTED "; found %zu bytes (a secret key has 32)", bytes.len);
    *out = (struct tc_key_text){.is_bare = true, .len = bytes.len};
    memcpy(out->bytes, bytes.data, bytes.len);
    return 0;
}

/* `decoded` has room for text.len bytes. False if the text is not base64, in the usual alphabet or in that of URLs. */
static bool decode_base64(struct tc_slice text, uint8_t *decoded, size_t *len)
{
    const bool is_url = find(text, "-") < text.len || find(text, "_") < text.len;
    while (text.len > 0 && memchr("= \t\r\n", text.data[text.len - 1], 5))
        text.len--;
    return sodium_base642bin(decoded, text.len, (const char *)text.data, text.len, " \t\r\n", len, NULL,
                             is_url ? sodium_base64_VARIANT_URLSAFE_NO_PADDING
                                    : sodium_base64_VARIANT_ORIGINAL_NO_PADDING) == 0;
}

static int read_base64(struct tc_slice text, bool is_der, struct tc_key_text *out, struct tc_error *err)
{
    size_t len = 0;
    int rc;
    uint8_t *decoded = calloc(1, text.len + 1);
    if (!decoded)
        return tc_error_set(err, TC_EMEMORY, "no memory for a key");
    if (!decode_base64(text, decoded, &len))
        rc = tc_error_set(err, TC_EUSAGE, EXPECTED "; found %zu characters that are none of them", text.len);
    else if (is_der || (decoded[0] == 0x30 && !is_bare_size(len)))
        rc = tc_key_der_read((struct tc_slice){decoded, len}, out, err);
    else
        rc = set_bytes((struct tc_slice){decoded, len}, out, err);
    sodium_memzero(decoded, text.len + 1);
    free(decoded);
    return rc;
}

static bool read_hex(struct tc_slice text, uint8_t *bytes, size_t size, size_t *len)
{
    if (text.len > 2 && text.data[0] == '0' && (text.data[1] | 0x20) == 'x')
        text = skip(text, 2);
    return text.len > 0 && text.len <= 2 * size &&
           sodium_hex2bin(bytes, size, (const char *)text.data, text.len, NULL, len, NULL) == 0;
}

/* Takes the next block off the text: its label, and what stands between its first and last line. */
static bool take_block(struct tc_slice *text, struct tc_slice *label, struct tc_slice *body)
{
    static const char begin[] = "-----BEGIN ", end[] = "-----END ", dashes[] = "-----";
    const size_t at = find(*text, begin);
    if (at == text->len)
        return false;
    *label = skip(*text, at + strlen(begin));
    const size_t label_len = find(*label, dashes);
    if (label_len == label->len)
        return false;
    *body = skip(*label, label_len + strlen(dashes));
    label->len = label_len;
    const size_t body_len = find(*body, end);
    *text = skip(*body, body_len);
    body->len = body_len;
    return text->len > 0;
}

static int read_block(struct tc_slice label, struct tc_slice body, struct tc_key_text *out, struct tc_error *err)
{
    if (find(body, "ENCRYPTED") < body.len)
        return tc_key_refuse_password(err);
    if (find(label, "OPENSSH") < label.len)
        return tc_error_set(err, TC_EUSAGE, "expected a key in PKCS#8 or SEC1, found one in OpenSSH's own format");
    return read_base64(body, true, out, err);
}

/* A secret key, if the file has one, else its first public key or certificate. */
static int read_pem(struct tc_slice text, struct tc_key_text *out, struct tc_error *err)
{
    struct tc_slice label, body;
    struct tc_key_text read;
    bool has_key = false;
    while (!(has_key && out->is_secret) && take_block(&text, &label, &body)) {
        if (find(label, "PARAMETERS") < label.len) /* "openssl ecparam -genkey" puts the curve in front */
            continue;
        const int rc = read_block(label, body, &read, err);
        if (rc == 0 && (!has_key || read.is_secret))
            *out = read;
        sodium_memzero(&read, sizeof read);
        if (rc < 0)
            return rc;
        has_key = true;
    }
    return has_key ? 0 : tc_error_set(err, TC_EUSAGE, "expected a key, found PEM without a complete one");
}

int tc_key_text_read(struct tc_slice text, struct tc_key_text *out, struct tc_error *err)
{
    uint8_t bytes[TC_KEY_BYTES_MAX];
    size_t len;
    if (text.len > 0 && text.data[0] == 0x30 && !is_text(text))
        return tc_key_der_read(text, out, err);
    int rc = tc_clean("key", &text, err);
    if (rc < 0)
        return rc;
    if (!is_text(text) || text.len == 0)
        return tc_error_set(err, TC_EUSAGE, EXPECTED "; found %s", text.len ? "other bytes" : "nothing");
    if (find(text, "-----BEGIN ") < text.len)
        return read_pem(text, out, err);
    if (!read_hex(text, bytes, sizeof bytes, &len))
        return read_base64(text, false, out, err);
    rc = set_bytes((struct tc_slice){bytes, len}, out, err);
    sodium_memzero(bytes, sizeof bytes);
    return rc;
}
