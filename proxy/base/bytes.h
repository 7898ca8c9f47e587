/* Slices, values and integers as bytes. Nothing here checks bounds: cursor.h does, for input of unknown length. */
#ifndef TC_BASE_BYTES_H
#define TC_BASE_BYTES_H

#include "types.h"

#include <string.h>

/* Borrows the text, without its NUL. */
static inline struct tc_slice tc_slice_of(const char *text)
{
    return (struct tc_slice){(const uint8_t *)text, strlen(text)};
}

/* What follows the first `len` bytes, which it must have. */
static inline struct tc_slice tc_slice_after(struct tc_slice text, size_t len)
{
    return (struct tc_slice){text.data + len, text.len - len};
}

/* Removes the first `len` bytes from `rest`, or all if it has fewer, and returns them. */
static inline struct tc_slice tc_slice_take(struct tc_slice *rest, size_t len)
{
    const struct tc_slice first = {rest->data, len < rest->len ? len : rest->len};
    if (first.len > 0)
        *rest = (struct tc_slice){rest->data + first.len, rest->len - first.len};
    return first;
}

/* Removes from `rest` all up to and with the first separator, or all if it has none. Returns what stood before it. */
static inline struct tc_slice tc_slice_cut(struct tc_slice *rest, int separator)
{
    const uint8_t *end = rest->len > 0 ? memchr(rest->data, separator, rest->len) : NULL;
    const struct tc_slice first = tc_slice_take(rest, end ? (size_t)(end - rest->data) : rest->len);
    (void)tc_slice_take(rest, 1);
    return first;
}

/* Without the blanks and control characters at its ends. */
static inline struct tc_slice tc_slice_trim(struct tc_slice text)
{
    while (text.len > 0 && text.data[0] <= ' ')
        text = tc_slice_after(text, 1);
    while (text.len > 0 && text.data[text.len - 1] <= ' ')
        text.len--;
    return text;
}

static inline bool tc_slices_equal(struct tc_slice a, struct tc_slice b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

static inline bool tc_slice_is(struct tc_slice bytes, const char *text)
{
    return tc_slices_equal(bytes, tc_slice_of(text));
}

static inline bool tc_slice_has_prefix(struct tc_slice bytes, const char *prefix)
{
    const size_t len = strlen(prefix);
    return bytes.len >= len && memcmp(bytes.data, prefix, len) == 0;
}

static inline bool tc_values_equal(const struct tc_value *a, const struct tc_value *b)
{
    return a->state == b->state && (a->state != TC_VALUE_BYTES || memcmp(a->bytes, b->bytes, TC_VALUE_SIZE) == 0);
}

/* Little-endian and big-endian integers of `len` bytes, from 1 to 8, at any alignment. A store drops the higher bytes.
 * With a constant length, each is one access to memory. */
static inline uint64_t tc_load_le(const uint8_t *at, size_t len)
{
    uint64_t value = 0;
    memcpy(&value, at, len);
    return __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? value : __builtin_bswap64(value);
}

static inline uint64_t tc_load_be(const uint8_t *at, size_t len)
{
    return __builtin_bswap64(tc_load_le(at, len)) >> (64 - 8 * len);
}

static inline void tc_store_le(uint8_t *at, size_t len, uint64_t value)
{
    const uint64_t ordered = __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__ ? value : __builtin_bswap64(value);
    memcpy(at, &ordered, len);
}

static inline void tc_store_be(uint8_t *at, size_t len, uint64_t value)
{
    tc_store_le(at, len, __builtin_bswap64(value << (64 - 8 * len)));
}

#endif
