/* ASCII in any locale, hexadecimal digits, UTF-8, and a terminal's colours. */
#ifndef TC_CHARACTERS_H
#define TC_CHARACTERS_H

#include "types.h"

static inline bool tc_is_digit(int c)
{
    return c >= '0' && c <= '9';
}

static inline bool tc_is_capital(int c)
{
    return c >= 'A' && c <= 'Z';
}

static inline bool tc_is_letter(int c)
{
    return tc_is_capital(c) || (c >= 'a' && c <= 'z');
}

/* The value of a digit in either case; -1: it is none. */
static inline int tc_hex_digit(uint8_t c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    c |= 0x20;
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* Decodes 2 * len digits. False: one is none, and nothing behind it was read. */
bool tc_hex_read(const void *digits, uint8_t *out, size_t len);

/* Writes 2 * len digits in lower case, and a NUL. Returns `out`. */
char *tc_hex_write(char *out, const void *bytes, size_t len);

/* Reads the character at the start of `len` > 0 bytes, and returns its length; 0: it is no UTF-8. Half a surrogate pair
 * counts as a character. */
size_t tc_utf8_read(const uint8_t *at, size_t len, uint32_t *c);

/* Copies as many bytes as fit before a NUL, with '?' for each that is no printable ASCII. `size` >= 1. */
void tc_copy_printable(struct tc_slice bytes, char *to, size_t size);

/* Writes at most four bytes, and returns their end. */
uint8_t *tc_utf8_put(uint8_t *out, uint32_t c);

/* Copies the line's beginning without colours and trailing spaces. Control characters become spaces. `size` >= 1. `to`
 * may be the line itself. */
void tc_log_clean(struct tc_slice line, char *to, size_t size);

#endif
