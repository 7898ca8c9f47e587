/* Random JSON: it encodes to the text that it came from, also as a copy, and a changed field changes only its own text.
 */
#include "proxy/base/random.h"
#include "proxy/protocol/fields.h"
#include "proxy/wire/schema/json.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define TEXTS    20000
#define TEXT_MAX 65536

static uint64_t state, made;

static unsigned draw(unsigned bound)
{
    return (unsigned)tc_random_below(tc_random_mix(state, made++), bound);
}

/* ---- texts ---- */

static char text[TEXT_MAX];
static size_t length;

static void put(const char *word)
{
    const size_t len = strlen(word);
    if (length + len < sizeof text) {
        memcpy(text + length, word, len);
        length += len;
    }
}

static void put_one_of(const char *const *words, unsigned count)
{
    put(words[draw(count)]);
}

static void put_space(void)
{
    static const char *const spaces[] = {"", "", "", " ", "\n  ", "\t", "\r\n"};
    put_one_of(spaces, 7);
}

static void put_string(void)
{
    static const char *const parts[] = {"a",       "view", "é",   "\\u00e9", "\\ud83d\\ude00",
                                        "\\ud83d", "\\n",  "\\/", "\xff",    "\\u0000"};
    put("\"");
    for (unsigned i = draw(4); i > 0; i--)
        put_one_of(parts, draw(20) == 0 ? 10 : 9);
    put("\"");
}

static void put_value(unsigned depth)
{
    static const char *const values[] = {"null",
                                         "true",
                                         "false",
                                         "0",
                                         "-0",
                                         "17",
                                         "-9223372036854775808",
                                         "1.50",
                                         "18446744073709551615",
                                         "18446744073709551616",
                                         "1E+3",
                                         "9223372036854775807"};
    const unsigned kind = draw(depth > 11 ? 4 : 8);
    if (kind < 3) {
        put_one_of(values, 12);
    } else if (kind == 3) {
        put_string();
    } else {
        const bool is_object = kind < 6;
        put(is_object ? "{" : "[");
        put_space();
        for (unsigned i = draw(4), first = i; i > 0; i--) {
            put(i == first ? "" : ",");
            put_space();
            if (is_object) {
                put_string();
                put_space();
                put(":");
            }
            put_space();
            put_value(depth + 1);
            put_space();
        }
        put(is_object ? "}" : "]");
    }
}

/* ---- changes ---- */

/* Changes a random field of the message, or of one in it. Its text before and after. */
static bool change(struct tc_fields fields, struct tc_arena *arena, struct tc_slice *old, struct tc_slice *new)
{
    struct tc_field_value value = {.type = TC_FIELD_NONE};
    const size_t count = tc_fields_count(fields);
    if (count == 0)
        return false;
    const char *name = tc_fields_name(fields, draw((unsigned)count));
    const size_t elements = tc_fields_length(fields, name);
    const size_t index = elements > 0 ? draw((unsigned)elements) : 0;
    if (elements > 0)
        assert_int_equal(tc_fields_get(fields, name, index, &value), 0);
    if (value.type == TC_FIELD_MESSAGE)
        return change(value.message, arena, old, new);
    if (tc_json_member(fields, name, arena, old) != 0)
        return false; /* a member of another object in the same array */
    value.type = tc_fields_type(fields, name);
    value.uint_value = value.type == TC_FIELD_BOOL ? !value.uint_value : draw(1000);
    value.int_value = (int64_t)value.uint_value;
    value.bytes = (struct tc_slice){(const uint8_t *)"\"new\"", 5};
    if (value.type == TC_FIELD_MESSAGE)
        return false;
    assert_int_equal(tc_fields_set(fields, name, index, &value, arena), 0);
    assert_int_equal(tc_json_member(fields, name, arena, new), 0);
    return true;
}

static size_t count_equal(const uint8_t *a, const uint8_t *b, size_t max, int step)
{
    size_t count = 0;
    while (count < max && a[(long)count * step] == b[(long)count * step])
        count++;
    return count;
}

/* Whether a field was changed. */
static bool check_change(struct tc_fields fields, struct tc_arena *arena)
{
    struct tc_slice old, new, all;
    if (!change(fields, arena, &old, &new))
        return false;
    assert_int_equal(tc_json_codec.encode(NULL, fields, (struct tc_slice){NULL, 0}, arena, &all), 0);
    assert_int_equal(all.len + old.len, length + new.len);
    const size_t shorter = all.len < length ? all.len : length;
    const uint8_t *before = (const uint8_t *)text;
    const size_t front = count_equal(before, all.data, shorter, 1);
    const size_t back = count_equal(before + length - 1, all.data + all.len - 1, shorter, -1);
    assert_true(front + back + old.len >= length);
    return true;
}

static void assert_same_text(struct tc_fields fields, struct tc_arena *arena)
{
    struct tc_slice again;
    assert_int_equal(tc_json_codec.encode(NULL, fields, (struct tc_slice){NULL, 0}, arena, &again), 0);
    assert_int_equal(again.len, length);
    assert_memory_equal(again.data, text, length);
}

static void test_random_texts(void **unused)
{
    struct tc_arena arena;
    struct tc_fields fields;
    size_t changed = 0;
    tc_arena_init(&arena, 256 << 20);
    for (state = 1; state <= TEXTS; state++) {
        tc_arena_reset(&arena);
        length = made = 0;
        put_space();
        put_value(0);
        put_space();
        if (length + 64 > sizeof text)
            continue;
        const struct tc_slice bytes = {(const uint8_t *)text, length};
        assert_int_equal(tc_json_codec.decode(NULL, NULL, bytes, &arena, &fields, NULL), 0);
        assert_same_text(fields, &arena);
        const struct tc_fields copy = tc_fields_copy(fields, &arena);
        assert_same_text(copy, &arena);
        changed += check_change(draw(2) ? copy : fields, &arena);
    }
    assert_true(changed > TEXTS / 4);
    tc_arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_random_texts)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
