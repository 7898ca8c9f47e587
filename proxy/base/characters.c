#include "characters.h"

#include <nettle/base16.h>
#include <sodium.h>

bool tc_hex_read(const void *digits, uint8_t *out, size_t len)
{
    return sodium_hex2bin(out, len, digits, 2 * len, NULL, NULL, NULL) == 0;
}

char *tc_hex_write(char *out, const void *bytes, size_t len)
{
    base16_encode_update(out, len, bytes);
    out[2 * len] = '\0';
    return out;
}

size_t tc_utf8_read(const uint8_t *at, size_t len, uint32_t *c)
{
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    const size_t size = *at < 0x80 ? 1 : *at < 0xc0 ? 0 : *at < 0xe0 ? 2 : *at < 0xf0 ? 3 : 4;
    *c = *at & 0xffu >> size;
    for (size_t i = 1; i < size; i++) {
        if (i == len || (at[i] & 0xc0) != 0x80)
            return 0;
        *c = *c << 6 | (at[i] & 0x3f);
    }
    return *c >= least[size] && *c <= 0x10ffff ? size : 0;
}

uint8_t *tc_utf8_put(uint8_t *out, uint32_t c)
{
    const int more = c < 0x80 ? 0 : c < 0x800 ? 1 : c < 0x10000 ? 2 : 3;
    *out++ = (uint8_t)((more > 0 ? 0xff00 >> (more + 1) : 0) | (c >> (6 * more)));
    for (int i = more - 1; i >= 0; i--)
        *out++ = (uint8_t)(0x80 | ((c >> (6 * i)) & 0x3f));
    return out;
}

void tc_log_clean(struct tc_slice line, char *to, size_t size)
{
    size_t len = 0;
    for (size_t i = 0; i < line.len && len + 1 < size; i++) {
        if (line.data[i] == '\033' && i + 1 < line.len && line.data[i + 1] == '[') {
            while (i < line.len && !tc_is_letter((char)line.data[i]))
                i++;
        } else {
            to[len++] = (char)(line.data[i] < ' ' || line.data[i] == 0x7f ? ' ' : line.data[i]);
        }
    }
    while (len > 0 && to[len - 1] == ' ')
        len--;
    to[len] = 0;
}

void tc_copy_printable(struct tc_slice bytes, char *to, size_t size)
{
    const size_t len = bytes.len < size ? bytes.len : size - 1;
    for (size_t i = 0; i < len; i++)
        to[i] = (char)(bytes.data[i] >= ' ' && bytes.data[i] < 0x7f ? bytes.data[i] : '?');
    to[len] = '\0';
}
