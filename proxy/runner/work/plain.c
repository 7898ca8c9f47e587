#include "plain.h"

#include "proxy/base/characters.h"
#include "proxy/base/random.h"
#include "reports/buf.h"

#include <stdlib.h>

#define BYTES_KEY "$bytes"

/* Returns a new value in place of the given one, or NULL to keep that. */
typedef json_t *convert_fn(const json_t *value);

static void convert_members(json_t *value, convert_fn *convert);

static json_t *convert_member(json_t *member, convert_fn *convert)
{
    json_t *converted = convert(member);
    if (!converted)
        convert_members(member, convert);
    return converted;
}

static void convert_members(json_t *value, convert_fn *convert)
{
    for (void *at = json_object_iter(value); at; at = json_object_iter_next(value, at)) {
        json_t *converted = convert_member(json_object_iter_value(at), convert);
        if (converted)
            json_object_iter_set_new(value, at, converted);
    }
    for (size_t i = 0; i < json_array_size(value); i++) {
        json_t *converted = convert_member(json_array_get(value, i), convert);
        if (converted)
            json_array_set_new(value, i, converted);
    }
}

static json_t *encode_bytes(const json_t *value)
{
    const struct tc_slice bytes = {(const uint8_t *)json_string_value(value), json_string_length(value)};
    json_auto_t *checked = json_stringn(json_string_value(value), bytes.len);
    TC_AUTO(tc_buf) digits = {0};
    if (checked || !json_is_string(value))
        return NULL;
    tc_buf_hex(&digits, bytes);
    return json_pack("{s:s}", BYTES_KEY, tc_buf_get(&digits));
}

static json_t *decode_bytes(const json_t *value)
{
    const json_t *digits = json_object_get(value, BYTES_KEY);
    const size_t len = json_string_length(digits) / 2;
    uint8_t *bytes = len > 0 ? malloc(len) : NULL;
    const bool is_read = bytes && tc_hex_read(json_string_value(digits), bytes, len);
    json_t *string = is_read ? json_stringn_nocheck((const char *)bytes, len) : NULL;
    free(bytes);
    return string;
}

static char *write_line(const json_t *value, size_t flags)
{
    json_auto_t *copy = json_deep_copy(value);
    convert_members(copy, encode_bytes);
    return json_dumps(copy, JSON_COMPACT | JSON_ENCODE_ANY | flags);
}

char *tc_plain_write(const json_t *value)
{
    return write_line(value, 0);
}

void tc_plain_restore(json_t *parsed)
{
    convert_members(parsed, decode_bytes);
}

uint64_t tc_plain_hash(const json_t *value)
{
    char *text = write_line(value, JSON_SORT_KEYS);
    const uint64_t hash = tc_random_mix_text(0, text ? text : "");
    free(text);
    return hash;
}
