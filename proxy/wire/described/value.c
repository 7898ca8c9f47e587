/* Digests and numbers, which protocols write in many ways. */
#include "parts.h"
#include "proxy/base/characters.h"
#include "proxy/protocol/crypto.h"
#include "proxy/protocol/fields.h"

#include <nettle/base64.h>
#include <sodium.h>
#include <string.h>

#define KEPT_MAX 64 /* bytes of the longest digest whose beginning is kept in its value */

enum form { FORM_PLAIN, FORM_HEX, FORM_BASE64 };

/* Without padding, a word of another length could be taken for base64. */
static bool is_usual_size(size_t size)
{
    return size == 16 || size == 20 || size == 28 || size == 32 || size == 48 || size == 64;
}

static struct tc_slice skip_0x(struct tc_slice text)
{
    const bool has_0x = text.len >= 2 && text.data[0] == '0' && (text.data[1] | 0x20) == 'x';
    return has_0x ? (struct tc_slice){text.data + 2, text.len - 2} : text;
}

static bool has_any(struct tc_slice text, const char *characters)
{
    for (; *characters && text.len > 0; characters++)
        if (memchr(text.data, *characters, text.len))
            return true;
    return false;
}

/* These two return the size of the digest that the text stands for, or 0 if it is none. */
static size_t read_hex_digest(struct tc_slice text, uint8_t out[static TC_DIGEST_MAX])
{
    const struct tc_slice digits = skip_0x(text);
    const size_t size = digits.len / 2;
    const bool has_size = digits.len % 2 == 0 && size >= TC_LISTED_MIN && size <= TC_DIGEST_MAX;
    return has_size && tc_hex_read(digits.data, out, size) ? size : 0;
}

/* Like the decoders of most replicas, it ignores the bits that are left over. Nettle would skip blanks too. */
static bool decode_base64(struct tc_slice text, struct base64_decode_ctx *state, uint8_t *out, size_t *len)
{
    while (text.len > 0 && text.data[text.len - 1] == '=')
        text.len--;
    if (has_any(text, "-_"))
        base64url_decode_init(state);
    else
        base64_decode_init(state);
    return base64_decode_update(state, len, out, text.len, (const char *)text.data) && !has_any(text, " \t\n\v\f\r");
}

static size_t read_base64_digest(struct tc_slice text, uint8_t out[static TC_DIGEST_MAX])
{
    size_t len = text.len;
    while (len > 0 && text.data[len - 1] == '=')
        len--;
    const size_t size = len * 3 / 4;
    const bool is_padded = len < text.len && text.len % 4 == 0 && size >= TC_LISTED_MIN && size <= TC_DIGEST_MAX;
    if ((!is_usual_size(size) && !is_padded) || text.len - len > 2 || len % 4 == 1)
        return 0;
    struct base64_decode_ctx state;
    const bool is_decoded = decode_base64(text, &state, out, &len);
    /* If bits were left over, two texts would be one value. */
    return is_decoded && state.word % (1U << state.bits) == 0 && len == size ? size : 0;
}

static enum form find_form(struct tc_slice bytes)
{
    uint8_t digest[TC_DIGEST_MAX];
    return read_hex_digest(bytes, digest) ? FORM_HEX : read_base64_digest(bytes, digest) ? FORM_BASE64 : FORM_PLAIN;
}

/* Whether it could be UTF-8 without control characters other than white space. */
static bool is_text(struct tc_slice bytes)
{
    for (size_t i = 0; i < bytes.len; i++) {
        const uint8_t c = bytes.data[i];
        const bool is_stray = (c & 0xc0) == 0x80 && (i == 0 || bytes.data[i - 1] < 0x80);
        if (is_stray || c > 0xf4 || (c < ' ' && (c < '\t' || c > '\r')))
            return false;
    }
    return true;
}

struct tc_slice tc_value_digest(struct tc_slice bytes, uint8_t buffer[static TC_DIGEST_MAX])
{
    size_t size = read_hex_digest(bytes, buffer);
    if (size == 0)
        size = read_base64_digest(bytes, buffer);
    return size > 0 ? (struct tc_slice){buffer, size} : bytes;
}

void tc_value_read_bytes(struct tc_slice bytes, struct tc_value *out)
{
    uint8_t digest[TC_DIGEST_MAX];
    bytes = tc_value_digest(bytes, digest);
    *out = (struct tc_value){.state = bytes.len > 0 ? TC_VALUE_BYTES : TC_VALUE_NIL};
    if (bytes.len > TC_VALUE_SIZE) {
        tc_digest_sha256(bytes, out->bytes);
        if (bytes.len <= KEPT_MAX && !is_text(bytes)) /* logs show the beginning of a digest */
            memcpy(out->bytes, bytes.data, TC_VALUE_KEPT);
    } else if (bytes.len > 0) {
        memcpy(out->bytes, bytes.data, bytes.len);
    }
}

void tc_value_read(const struct tc_field_value *field, struct tc_value *out)
{
    if (field->type == TC_FIELD_STRING || field->type == TC_FIELD_BYTES) {
        tc_value_read_bytes(field->bytes, out);
    } else if (field->type == TC_FIELD_MESSAGE) {
        tc_value_read_message(field->message, out);
    } else {
        const uint64_t number = field->type == TC_FIELD_INT ? (uint64_t)field->int_value : field->uint_value;
        *out = (struct tc_value){.state = TC_VALUE_BYTES};
        for (size_t i = 0; i < 8; i++)
            out->bytes[i] = (uint8_t)(number >> (56 - 8 * i));
    }
}

static bool read_number_text(struct tc_slice text, uint64_t *out)
{
    const struct tc_slice digits = skip_0x(text);
    const unsigned base = digits.len < text.len ? 16 : 10;
    uint64_t number = 0;
    size_t at = 0;
    for (; at < digits.len && digits.data[at] != '.'; at++) {
        const unsigned digit = (unsigned)tc_hex_digit(digits.data[at]);
        if (digit >= base || number > (UINT64_MAX - digit) / base)
            return false;
        number = number * base + digit;
    }
    for (size_t i = at + 1; i < digits.len; i++)
        if (digits.data[i] != '0')
            return false;
    *out = number;
    return at > 0;
}

bool tc_number_read(const struct tc_field_value *field, uint64_t *out)
{
    if (field->type == TC_FIELD_STRING || field->type == TC_FIELD_BYTES)
        return read_number_text(field->bytes, out);
    *out = field->type == TC_FIELD_INT ? (uint64_t)field->int_value : field->uint_value;
    return field->type == TC_FIELD_INT || field->type == TC_FIELD_UINT;
}

/* Text without padding is taken to have the alphabet for URLs, unless it shows the other one. */
static int choose_base64(struct tc_slice present)
{
    const bool is_padded = present.len % 4 == 0 || present.len == 1;
    if (has_any(present, "-_") || (!is_padded && !has_any(present, "+/")))
        return is_padded ? sodium_base64_VARIANT_URLSAFE : sodium_base64_VARIANT_URLSAFE_NO_PADDING;
    return is_padded ? sodium_base64_VARIANT_ORIGINAL : sodium_base64_VARIANT_ORIGINAL_NO_PADDING;
}

int tc_text_encode_like(struct tc_slice bytes, bool in_hex, struct tc_slice present, struct tc_arena *arena,
                        struct tc_slice *out)
{
    const size_t front = present.len - skip_0x(present).len;
    const size_t size = 1 + (in_hex ? front + 2 * bytes.len : (bytes.len + 2) / 3 * 4);
    char *text = tc_arena_alloc(arena, size);
    if (!text)
        return TC_ELIMIT;
    if (in_hex) {
        const bool is_upper = has_any(present, "ABCDEF");
        sodium_bin2hex(text + front, size - front, bytes.data, bytes.len);
        for (size_t i = 0; i < size; i++)
            text[i] = (char)(i < front ? present.data[i] : is_upper && text[i] >= 'a' ? text[i] - 'a' + 'A' : text[i]);
    } else {
        sodium_bin2base64(text, size, bytes.data, bytes.len, choose_base64(present));
    }
    *out = tc_slice_of(text);
    return 0;
}

int tc_value_write(struct tc_slice digest, const struct tc_field_value *present, struct tc_arena *arena,
                   struct tc_field_value *out)
{
    const enum form form = find_form(present->bytes);
    *out = (struct tc_field_value){.type = present->type, .bytes = digest};
    if (form == FORM_PLAIN)
        return present->type == TC_FIELD_BYTES ? 0 : TC_EUNSUPPORTED;
    return tc_text_encode_like(digest, form == FORM_HEX, present->bytes, arena, &out->bytes);
}

int tc_text_encode(struct tc_slice bytes, bool in_hex, struct tc_arena *arena, struct tc_slice *text)
{
    return tc_text_encode_like(bytes, in_hex, (struct tc_slice){NULL, 0}, arena, text);
}

int tc_text_decode(struct tc_slice text, bool in_hex, struct tc_arena *arena, struct tc_slice *bytes)
{
    uint8_t *out = tc_arena_alloc(arena, text.len + 1);
    const struct tc_slice digits = skip_0x(text);
    size_t len = digits.len / 2;
    struct base64_decode_ctx state;
    if (!out)
        return TC_ELIMIT;
    if (in_hex ? digits.len % 2 != 0 || !tc_hex_read(digits.data, out, len) : !decode_base64(text, &state, out, &len))
        return TC_EMALFORMED;
    *bytes = (struct tc_slice){out, len};
    return 0;
}
