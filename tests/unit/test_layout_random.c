/* Random types with random values, written here by a second, simple encoder: they decode, encode to the same bytes,
 * also as a copy, and a changed field that is changed back gives the same bytes again. */
#include "proxy/base/random.h"
#include "proxy/protocol/fields.h"
#include "proxy/wire/schema/layout.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define ROUNDS     6000
#define DEPTH_MAX  4
#define TYPES_MAX  4
#define NODES_MAX  512
#define TEXT_SIZE  65536
#define BYTES_SIZE 65536

static uint64_t seed, made;

static uint64_t draw(uint64_t bound)
{
    return tc_random_below(tc_random_mix(seed, made++), bound);
}

/* ---- types ---- */

enum kind { UNSIGNED, SIGNED, BOOL, STRING, BYTES, FIXED, LIST, ARRAY, OPTION, TUPLE, BOX, NAMED };

struct type {
    enum kind kind;
    unsigned size; /* bytes of an integer; elements of an array or a tuple; which named type */
    const struct type *inner[3];
};

/* Type i may only use those with smaller numbers. */
struct named {
    bool is_enum;
    unsigned count;
    const struct type *fields[4]; /* NULL: a variant without data */
};

static struct type nodes[NODES_MAX];
static struct named named[TYPES_MAX];
static unsigned node_count;

static const struct type *make_type(unsigned depth, unsigned below)
{
    static const unsigned sizes[] = {1, 2, 4, 8};
    struct type *type = &nodes[node_count++];
    assert_true(node_count < NODES_MAX);
    *type = (struct type){.kind = (enum kind)draw(depth < DEPTH_MAX ? NAMED + 1 : LIST), .size = sizes[draw(4)]};
    if (type->kind == NAMED && below == 0)
        type->kind = BOOL;
    if (type->kind == NAMED)
        type->size = (unsigned)draw(below);
    else if (type->kind >= FIXED)
        type->size = 1 + (unsigned)draw(3);
    for (unsigned i = 0; type->kind >= LIST && type->kind < NAMED && i < (type->kind == TUPLE ? type->size : 1); i++)
        type->inner[i] = make_type(depth + 1, below);
    return type;
}

static char text[TEXT_SIZE];
static size_t text_len;

__attribute__((format(printf, 1, 2))) static void write_text(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    text_len += (size_t)vsnprintf(text + text_len, sizeof text - text_len, format, arguments);
    va_end(arguments);
    assert_true(text_len < sizeof text);
}

static void write_type(const struct type *type)
{
    static const char *const before[] = {[STRING] = "String", [BYTES] = "Vec<u8>",  [BOOL] = "bool", [LIST] = "Vec<",
                                         [ARRAY] = "[",       [OPTION] = "Option<", [TUPLE] = "(",   [BOX] = "Box<"};
    if (type->kind <= SIGNED) {
        write_text("%c%u", type->kind == SIGNED ? 'i' : 'u', 8 * type->size);
    } else if (type->kind == FIXED) {
        write_text("[u8; %u]", type->size);
    } else if (type->kind == NAMED) {
        write_text("T%u", type->size);
    } else {
        write_text("%s", before[type->kind]);
        for (unsigned i = 0; i < 3 && type->inner[i]; i++) {
            write_text(i > 0 ? ", " : "");
            write_type(type->inner[i]);
        }
        if (type->kind == ARRAY)
            write_text("; %u]", type->size);
        else if (type->kind >= LIST)
            write_text(type->kind == TUPLE ? ")" : ">");
    }
}

static void make_types(void)
{
    node_count = 0;
    text_len = 0;
    for (unsigned i = 0; i < TYPES_MAX; i++) {
        struct named *type = &named[i];
        type->is_enum = draw(3) == 0;
        type->count = 1 + (unsigned)draw(4);
        write_text("%s T%u {\n", type->is_enum ? "enum" : "struct", i);
        for (unsigned k = 0; k < type->count; k++) {
            type->fields[k] = type->is_enum && draw(3) == 0 ? NULL : make_type(0, i);
            write_text("  f%u%s", k, type->is_enum ? "" : ": ");
            if (type->fields[k]) {
                write_text(type->is_enum ? "(" : "");
                write_type(type->fields[k]);
                write_text(type->is_enum ? ")" : "");
            }
            write_text(",\n");
        }
        write_text("}\n");
    }
}

/* ---- values ---- */

static uint8_t bytes[BYTES_SIZE];
static size_t bytes_len;

static void put(uint64_t value, unsigned size)
{
    for (unsigned i = 0; i < size && bytes_len < sizeof bytes; i++)
        bytes[bytes_len++] = (uint8_t)(value >> (8 * i));
}

static void put_varint(uint64_t value)
{
    const unsigned size = value < 251 ? 0 : value < 1u << 16 ? 2 : value < UINT64_C(1) << 32 ? 4 : 8;
    put(size == 0 ? value : size == 2 ? 251 : size == 4 ? 252 : 253, 1);
    put(value, size);
}

/* A length of a few elements: below 64, so one byte in three encodings. */
static void put_length(const struct tc_layout_encoding *encoding, uint64_t length)
{
    put(encoding->length == TC_LAYOUT_COMPACT ? length << 2 : length, encoding->length <= 8 ? encoding->length : 1);
}

static void put_value(const struct tc_layout_encoding *encoding, const struct type *type);

static void put_integer(const struct tc_layout_encoding *encoding, const struct type *type)
{
    const uint64_t value = tc_random_mix(seed, made++) >> draw(64);
    const unsigned unused = 64 - 8 * type->size;
    const int64_t number = (int64_t)(value << unused) >> unused;
    if (!encoding->varint || type->size == 1)
        put(value, type->size);
    else if (type->kind == SIGNED)
        put_varint(number < 0 ? ~(uint64_t)number * 2 + 1 : (uint64_t)number * 2);
    else
        put_varint(value << unused >> unused);
}

static void put_named(const struct tc_layout_encoding *encoding, const struct named *type)
{
    const unsigned chosen = (unsigned)draw(type->count);
    if (type->is_enum)
        put(chosen, encoding->tag <= 8 ? encoding->tag : 1);
    for (unsigned i = 0; i < type->count; i++)
        if (type->fields[i] && (!type->is_enum || i == chosen))
            put_value(encoding, type->fields[i]);
}

static void put_value(const struct tc_layout_encoding *encoding, const struct type *type)
{
    const unsigned count = type->kind == TUPLE || type->kind == BOX ? 1 : (unsigned)draw(type->kind == OPTION ? 2 : 4);
    switch (type->kind) {
    case UNSIGNED:
    case SIGNED:
        put_integer(encoding, type);
        break;
    case BOOL:
        put(draw(2), 1);
        break;
    case STRING:
    case BYTES:
        put_length(encoding, count);
        put(0x6162636465, count);
        break;
    case FIXED:
        put(draw(1u << 24), type->size);
        break;
    case NAMED:
        put_named(encoding, &named[type->size]);
        break;
    default:
        if (type->kind == LIST)
            put_length(encoding, count);
        else if (type->kind == OPTION)
            put(count, 1);
        for (unsigned k = 0; k < (type->kind == ARRAY ? type->size : count); k++)
            for (unsigned i = 0; i < 3 && type->inner[i]; i++)
                put_value(encoding, type->inner[i]);
    }
}

/* ---- checks ---- */

static void assert_same(const struct tc_schema *schema, struct tc_fields fields, struct tc_arena *arena)
{
    struct tc_slice again;
    assert_int_equal(tc_layout_codec.encode(schema, fields, (struct tc_slice){NULL, 0}, arena, &again), 0);
    assert_int_equal(again.len, bytes_len);
    if (bytes_len > 0)
        assert_memory_equal(again.data, bytes, bytes_len);
}

/* Changes a random number in the message, or in one of its messages, and changes it back. */
static bool change(const struct tc_schema *schema, struct tc_fields all, struct tc_fields fields,
                   struct tc_arena *arena)
{
    struct tc_field_value old, new;
    struct tc_slice changed;
    const size_t count = tc_fields_count(fields);
    const char *name = count > 0 ? tc_fields_name(fields, draw(count)) : NULL;
    const size_t length = name ? tc_fields_length(fields, name) : 0;
    const size_t index = length > 0 ? draw(length) : 0;
    if (length == 0 || tc_fields_get(fields, name, index, &old) != 0)
        return false;
    if (old.type == TC_FIELD_MESSAGE)
        return change(schema, all, old.message, arena);
    if (old.type != TC_FIELD_UINT && old.type != TC_FIELD_INT)
        return false;
    new = old;
    new.uint_value = old.uint_value != 100 ? 100 : 101;
    new.int_value = (int64_t) new.uint_value;
    assert_int_equal(tc_fields_set(fields, name, index, &new, arena), 0);
    assert_int_equal(tc_layout_codec.encode(schema, all, (struct tc_slice){NULL, 0}, arena, &changed), 0);
    assert_true(changed.len != bytes_len || memcmp(changed.data, bytes, bytes_len) != 0);
    assert_int_equal(tc_fields_set(fields, name, index, &old, arena), 0);
    assert_same(schema, all, arena);
    return true;
}

/* Whether a field was changed. */
static bool check(const struct tc_layout_encoding *encoding, struct tc_arena *arena)
{
    struct tc_schema *schema;
    struct tc_error err = {0};
    struct tc_fields fields;
    bytes_len = 0;
    put_named(encoding, &named[TYPES_MAX - 1]);
    assert_true(bytes_len < sizeof bytes);
    if (tc_layout_load(encoding, "types.rs", (struct tc_slice){(uint8_t *)text, text_len}, &schema, &err) != 0)
        fail_msg("seed %llu: %s", (unsigned long long)seed, err.text);
    const void *type = tc_layout_codec.find(schema, "T3");
    assert_int_equal(tc_layout_codec.decode(schema, type, (struct tc_slice){bytes, bytes_len}, arena, &fields, NULL),
                     0);
    assert_same(schema, fields, arena);
    const struct tc_fields copy = tc_fields_copy(fields, arena);
    assert_same(schema, copy, arena);
    const bool changed = change(schema, copy, copy, arena);
    tc_layout_codec.free(schema);
    return changed;
}

static void test_random_types(void **state)
{
    static const char *const encodings[] = {"borsh", "bincode", "bincode-varint", "bcs", "scale"};
    struct tc_arena arena;
    size_t changed = 0;
    tc_arena_init(&arena, 64 << 20);
    for (seed = 1; seed <= ROUNDS; seed++) {
        made = 0;
        make_types();
        tc_arena_reset(&arena);
        changed += check(tc_layout_encoding(encodings[seed % 5]), &arena);
    }
    assert_true(changed > ROUNDS / 5);
    tc_arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_random_types)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
