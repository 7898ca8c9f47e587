#include "rlp.h"

enum { STRING = 0x80, LIST = 0xc0, SHORT_MAX = 55 };

/* Makes the cursor fail unless the condition holds. Returns whether the cursor is still good. */
static bool require(struct tc_cursor *c, bool condition)
{
    if (!condition)
        (void)tc_cursor_bytes(c, tc_cursor_left(c) + 1);
    return tc_cursor_ok(c);
}

static uint64_t read_digits(struct tc_cursor *c, struct tc_slice digits)
{
    uint64_t value = 0;
    if (!require(c, digits.len == 0 || (digits.len <= sizeof value && digits.data[0] != 0)))
        return 0;
    for (size_t i = 0; i < digits.len; i++)
        value = value << 8 | digits.data[i];
    return value;
}

struct tc_rlp_item tc_rlp_next(struct tc_cursor *c)
{
    const size_t left = tc_cursor_left(c);
    const struct tc_slice first = tc_cursor_bytes(c, 1);
    if (!first.data || first.data[0] < STRING)
        return (struct tc_rlp_item){false, first, first};
    const bool is_list = first.data[0] >= LIST;
    uint64_t len = (uint64_t)first.data[0] - (is_list ? LIST : STRING);
    if (len > SHORT_MAX) {
        len = read_digits(c, tc_cursor_bytes(c, (size_t)len - SHORT_MAX));
        (void)require(c, len > SHORT_MAX && len <= left);
    }
    const struct tc_slice content = tc_cursor_bytes(c, (size_t)len);
    if (!require(c, is_list || content.len != 1 || content.data[0] >= STRING))
        return (struct tc_rlp_item){0};
    return (struct tc_rlp_item){is_list, content, {first.data, left - tc_cursor_left(c)}};
}

struct tc_slice tc_rlp_string(struct tc_cursor *c)
{
    const struct tc_rlp_item item = tc_rlp_next(c);
    return require(c, !item.is_list) ? item.content : (struct tc_slice){NULL, 0};
}

uint64_t tc_rlp_number(struct tc_cursor *c)
{
    return read_digits(c, tc_rlp_string(c));
}

struct tc_cursor tc_rlp_list(struct tc_cursor *c)
{
    const struct tc_rlp_item item = tc_rlp_next(c);
    return require(c, item.is_list) ? tc_cursor_over(item.content) : *c;
}

/* Returns how many bytes the number takes. */
static size_t write_digits(uint8_t digits[static 8], uint64_t value)
{
    size_t count = 0;
    for (int shift = 56; shift >= 0; shift -= 8)
        if (value >> shift > 0)
            digits[count++] = (uint8_t)(value >> shift);
    return count;
}

size_t tc_rlp_head(uint8_t head[static TC_RLP_HEAD_MAX], bool is_list, struct tc_slice content)
{
    if (!is_list && content.len == 1 && content.data[0] < STRING)
        return 0;
    const size_t count = content.len > SHORT_MAX ? write_digits(head + 1, content.len) : 0;
    head[0] = (uint8_t)((is_list ? LIST : STRING) + (count > 0 ? SHORT_MAX + count : content.len));
    return 1 + count;
}

void tc_rlp_put(struct tc_writer *w, bool is_list, struct tc_slice content)
{
    uint8_t head[TC_RLP_HEAD_MAX] = {0};
    tc_writer_slice(w, (struct tc_slice){head, tc_rlp_head(head, is_list, content)});
    tc_writer_slice(w, content);
}

void tc_rlp_put_number(struct tc_writer *w, uint64_t value)
{
    uint8_t digits[8] = {0};
    tc_rlp_put(w, false, (struct tc_slice){digits, write_digits(digits, value)});
}
