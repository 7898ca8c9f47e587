#include "numeral.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OLD_SIZE 24 /* bytes of a number whose form is kept, with the NUL */

struct tc_slice tc_numeral_of_float(double number, char out[static TC_NUMERAL_SIZE])
{
    const bool is_long_integer = fabs(number) >= 1e15 && fabs(number) < 1e20; /* it gets no exponent */
    for (int digits = 15; digits <= 17; digits++) {
        snprintf(out, TC_NUMERAL_SIZE, "%.*g", is_long_integer ? 20 : digits, number);
        if (strtod(out, NULL) == number)
            break;
    }
    return (struct tc_slice){(const uint8_t *)out, strlen(out)};
}

/* Copies the number without its sign. False, and `out` is empty: the text is none. */
static bool copy_numeral(struct tc_slice text, char out[static OLD_SIZE])
{
    const size_t sign = text.len > 0 && text.data[0] == '-', len = text.len - sign;
    char *end = NULL;
    memset(out, 0, OLD_SIZE);
    if (len > 0 && len < OLD_SIZE && text.data[sign] >= '0' && text.data[sign] <= '9')
        (void)strtod(memcpy(out, text.data + sign, len), &end);
    if (end != out + len)
        out[0] = '\0';
    return out[0] != '\0';
}

bool tc_numeral_is(struct tc_slice text)
{
    return copy_numeral(text, (char[OLD_SIZE]){0});
}

/* `mark` is the letter e in the old number, and `zeros` counts the zeros that are its whole fraction. */
static void format_exponent(uint64_t magnitude, const char *mark, int zeros, char *out, size_t size)
{
    char digits[OLD_SIZE];
    const int exponent = snprintf(digits, sizeof digits, "%" PRIu64, magnitude) - 1;
    const char *power = mark + 1 + strspn(mark + 1, "+-");
    int fraction = exponent;
    while (fraction > 0 && digits[fraction] == '0')
        fraction--;
    snprintf(out, size, "%c%s%.*s%c%s%0*d", digits[0], fraction + zeros > 0 ? "." : "", fraction > 0 ? fraction : zeros,
             fraction > 0 ? digits + 1 : "00000000", *mark, mark[1] == '+' ? "+" : "",
             *power == '0' ? (int)strlen(power) : 1, exponent);
}

struct tc_slice tc_numeral_like(uint64_t magnitude, bool is_negative, struct tc_slice old,
                                char out[static TC_NUMERAL_SIZE])
{
    char was[OLD_SIZE], *at = out + is_negative;
    const size_t size = TC_NUMERAL_SIZE - 1;
    const bool is_hex = copy_numeral(old, was) && (was[1] | 0x20) == 'x';
    const char *digits = was + (is_hex ? 2 : 0), *point = was + strcspn(was, "."), *mark = was + strcspn(was, "eE");
    const int len = (int)(point - digits), width = *digits == '0' && len > 1 ? len : 1;
    const int zeros = *point && strspn(point + 1, "0") == strcspn(point + 1, "eE") ? (int)strspn(point + 1, "0") : 0;
    out[0] = '-';
    if (is_hex)
        snprintf(at, size, digits[strcspn(digits, "ABCDEF")] ? "%.2s%0*" PRIX64 : "%.2s%0*" PRIx64, was, width,
                 magnitude);
    else if (*mark && mark[1] != '-')
        format_exponent(magnitude, mark, zeros, at, size);
    else
        snprintf(at, size, "%0*" PRIu64 "%.*s", width, magnitude, zeros > 0 ? zeros + 1 : 0, point);
    return (struct tc_slice){(const uint8_t *)out, strlen(out)};
}
