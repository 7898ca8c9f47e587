#include "numbers.h"

#include "proxy/base/bytes.h"

#include <ctype.h>
#include <string.h>

#define DAY_NS (86400 * TC_SECOND_NS)

static bool read_unit(struct tc_slice *text, uint64_t *unit_ns)
{
    static const struct {
        const char *name;
        uint64_t ns;
    } units[] = {{"ns", 1},
                 {"us", 1000},
                 {"\xc2\xb5s", 1000}, /* the micro sign, and the letter mu */
                 {"\xce\xbcs", 1000},
                 {"ms", 1000000},
                 {"s", TC_SECOND_NS},
                 {"m", 60 * TC_SECOND_NS},
                 {"h", 3600 * TC_SECOND_NS}};
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (!tc_slice_has_prefix(*text, units[i].name))
            continue;
        const size_t len = strlen(units[i].name);
        *text = tc_slice_after(*text, len);
        *unit_ns = units[i].ns;
        return true;
    }
    return false;
}

/* Reads a whole number, which is limited to a day of nanoseconds. Returns the number of digits. */
static size_t read_digits(struct tc_slice *text, uint64_t *value)
{
    size_t count = 0;
    *value = 0;
    for (; count < text->len && text->data[count] >= '0' && text->data[count] <= '9'; count++)
        *value = *value > DAY_NS ? *value : *value * 10 + (text->data[count] - '0');
    *text = tc_slice_after(*text, count);
    return count;
}

/* Reads a number with an optional fraction, and its unit. */
static bool read_duration_part(struct tc_slice *text, uint64_t *ns)
{
    uint64_t whole, unit_ns, fraction = 0, scale = 1;
    size_t digits = read_digits(text, &whole);
    if (tc_slice_has_prefix(*text, ".")) {
        *text = tc_slice_after(*text, 1);
        for (; text->len > 0 && text->data[0] >= '0' && text->data[0] <= '9'; digits++) {
            if (scale < 1000000) { /* further digits are ignored */
                fraction = fraction * 10 + (text->data[0] - '0');
                scale *= 10;
            }
            *text = tc_slice_after(*text, 1);
        }
    }
    if (digits == 0 || !read_unit(text, &unit_ns))
        return false;
    *ns = whole > DAY_NS / unit_ns ? DAY_NS : whole * unit_ns + unit_ns / scale * fraction;
    return true;
}

bool tc_cometbft_duration(struct tc_slice text, uint64_t *ns)
{
    uint64_t part_ns;
    struct tc_slice digits = text;
    *ns = 0;
    if (tc_slice_has_prefix(text, "+"))
        text = digits = tc_slice_after(text, 1);
    if (read_digits(&digits, ns) > 0 && digits.len == 0) { /* nanoseconds without a unit */
        *ns = *ns > DAY_NS ? DAY_NS : *ns;
        return true;
    }
    *ns = 0;
    do {
        if (!read_duration_part(&text, &part_ns))
            return false;
        *ns = *ns + part_ns > DAY_NS ? DAY_NS : *ns + part_ns;
    } while (text.len > 0);
    return true;
}

bool tc_cometbft_integer(struct tc_slice text, uint64_t *value)
{
    static const char digits[] = "0123456789abcdef";
    const size_t base = tc_slice_has_prefix(text, "0x")   ? 16
                        : tc_slice_has_prefix(text, "0o") ? 8
                        : tc_slice_has_prefix(text, "0b") ? 2
                                                          : 10;
    const size_t first = base == 10 ? tc_slice_has_prefix(text, "+") : 2;
    *value = 0;
    for (size_t i = first; i < text.len; i++) {
        const char *digit = memchr(digits, tolower(text.data[i]), base);
        if (!digit && text.data[i] != '_')
            return false;
        if (digit)
            *value = *value * base + (uint64_t)(digit - digits);
        *value = *value > DAY_NS ? DAY_NS : *value;
    }
    return text.len > first;
}

uint16_t tc_cometbft_port(struct tc_slice text)
{
    uint64_t port;
    const uint8_t *colon = text.len > 0 ? memrchr(text.data, ':', text.len) : NULL;
    const size_t at = colon ? (size_t)(colon + 1 - text.data) : 0;
    struct tc_slice digits = tc_slice_after(text, at);
    return at > 0 && read_digits(&digits, &port) > 0 && digits.len == 0 && port <= 65535 ? (uint16_t)port : 0;
}
