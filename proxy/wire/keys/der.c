#include "der.h"

#include <string.h>

/* Reads a length of at most three bytes, in its shortest form, from `at`; 0 bytes read if there is none. */
static size_t read_length(struct tc_slice in, size_t *length)
{
    if (in.len < 2)
        return 0;
    if (in.data[1] < 0x80) {
        *length = in.data[1];
        return 1;
    }
    const size_t count = in.data[1] & 0x7f;
    if (count < 1 || count > 3 || in.len < 2 + count)
        return 0;
    *length = 0;
    for (size_t i = 0; i < count; i++)
        *length = *length << 8 | in.data[2 + i];
    const bool is_shortest = count == 1 ? *length >= 0x80 : *length >> (8 * (count - 1)) != 0;
    return is_shortest ? 1 + count : 0;
}

bool tc_der_take(struct tc_slice *in, uint8_t tag, struct tc_slice *content)
{
    size_t length = 0;
    const size_t header = tc_der_tag(*in) == tag ? 1 + read_length(*in, &length) : 1;
    if (header == 1 || length > in->len - header)
        return false;
    *content = (struct tc_slice){in->data + header, length};
    in->data += header + length;
    in->len -= header + length;
    return true;
}

static size_t encode_number(const uint8_t number[static 32], uint8_t *out)
{
    size_t skip = 0;
    while (skip < 31 && number[skip] == 0)
        skip++;
    const size_t sign = number[skip] >> 7; /* a zero byte in front, or it would be negative */
    out[0] = TC_DER_INTEGER;
    out[1] = (uint8_t)(sign + 32 - skip);
    out[2] = 0;
    memcpy(out + 2 + sign, number + skip, 32 - skip);
    return 2 + sign + 32 - skip;
}

size_t tc_der_encode_signature(const uint8_t raw[static 64], uint8_t out[static TC_DER_SIGNATURE_MAX])
{
    size_t len = encode_number(raw, out + 2);
    len += encode_number(raw + 32, out + 2 + len);
    out[0] = TC_DER_SEQUENCE;
    out[1] = (uint8_t)len;
    return 2 + len;
}

static bool decode_number(struct tc_slice *in, uint8_t number[static 32])
{
    struct tc_slice value;
    if (!tc_der_take(in, TC_DER_INTEGER, &value) || value.len == 0 || value.data[0] >= 0x80)
        return false;
    if (value.len > 1 && value.data[0] == 0) {
        if (value.data[1] < 0x80)
            return false;
        value.data++;
        value.len--;
    }
    if (value.len > 32)
        return false;
    memset(number, 0, 32);
    memcpy(number + 32 - value.len, value.data, value.len);
    return true;
}

bool tc_der_decode_signature(struct tc_slice signature, uint8_t raw[static 64])
{
    struct tc_slice numbers;
    return tc_der_take(&signature, TC_DER_SEQUENCE, &numbers) && signature.len == 0 && decode_number(&numbers, raw) &&
           decode_number(&numbers, raw + 32) && numbers.len == 0;
}
