/* The syntax of MessagePack (github.com/msgpack/msgpack, spec.md). libmsgpack reads plain values and writes all. The
 * heads of maps and arrays are read here: the library would allocate as many elements as a head claims, and does not
 * tell where they stand. */
#include "msgpack_codec.h"
#include "numeral.h"
#include "proxy/base/bytes.h"
#include "proxy/base/characters.h"
#include "tree.h"

#include <inttypes.h>
#include <msgpack.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEY_BYTES_MAX 128 /* of a bin that names a field */
#define INTEGERS      (TC_TREE_NATURAL | TC_TREE_NEGATIVE | TC_TREE_LARGE)

enum { FIXMAP = 0x80, FIXARRAY = 0x90, FIXSTR = 0xa0, UNUSED = 0xc1, ARRAY16 = 0xdc, ARRAY32, MAP16, MAP32 };

enum { BIN8 = 0xc4, FLOAT32 = 0xca, UINT8 = 0xcc, INT8 = 0xd0, INT64 = 0xd3, STR8 = 0xd9, STR16 };

/* The formats whose number or length follows the first byte: the bytes of that, and the least that needs them. */
static const struct format {
    uint8_t size;
    uint64_t least;
} formats[MAP32 + 1] = {[BIN8] = {1, 0}, {2, 1 << 8},  {4, 1 << 16},           [UINT8] = {1, 1 << 7},
                        {2, 1 << 8},     {4, 1 << 16}, {8, UINT64_C(1) << 32}, [INT8] = {1, 1 << 7},
                        {2, 1 << 7},     {4, 1 << 15}, {8, UINT64_C(1) << 31}, [STR8] = {1, 32},
                        {2, 32},         {4, 1 << 16}, [ARRAY16] = {2, 16},    {4, 1 << 16},
                        {2, 16},         {4, 1 << 16}};

static struct format get_format(uint8_t first)
{
    return first <= MAP32 ? formats[first] : (struct format){0};
}

/* Whether a value has more bytes for its number or length than it needs. */
static bool is_wide(const struct tc_tree *value)
{
    const uint8_t first = *value->text.data;
    if (value->kind == TC_TREE_NEGATIVE)
        return ~value->number < (first == INT8 ? 32 : get_format(first).least);
    const bool has_content = value->kind & (TC_TREE_STRING | TC_TREE_BYTES);
    return (has_content ? value->text.len - value->head : value->number) < get_format(first).least;
}

/* ---- reading ---- */

static bool scan_head(struct tc_scanner *s, struct tc_tree *value)
{
    const uint8_t first = *s->at;
    const size_t size = get_format(first).size;
    if (size >= (size_t)(s->end - s->at))
        return tc_tree_expected(s, "the length of a map or array");
    value->kind = first < FIXARRAY || first >= MAP16 ? TC_TREE_OBJECT : TC_TREE_ARRAY;
    value->number = size == 0 ? first & 0x0f : 0;
    for (size_t i = 1; i <= size; i++)
        value->number = value->number << 8 | s->at[i];
    if (value->number >= (size_t)(s->end - s->at) - size)
        return tc_tree_expected(s, "a map or array that is no longer than the message");
    s->at += 1 + size;
    return true;
}

/* Returns the bytes of its content, with which the value ends. */
static size_t set_plain(struct tc_tree *value, const msgpack_object *object)
{
    switch (object->type) {
    case MSGPACK_OBJECT_BOOLEAN:
        value->kind = TC_TREE_BOOL;
        value->number = object->via.boolean;
        return 0;
    case MSGPACK_OBJECT_POSITIVE_INTEGER:
        value->kind = object->via.u64 > INT64_MAX ? TC_TREE_LARGE : TC_TREE_NATURAL;
        value->number = object->via.u64;
        return 0;
    case MSGPACK_OBJECT_NEGATIVE_INTEGER:
        value->kind = TC_TREE_NEGATIVE;
        value->number = (uint64_t)object->via.i64;
        return 0;
    case MSGPACK_OBJECT_FLOAT32:
    case MSGPACK_OBJECT_FLOAT64:
        value->kind = TC_TREE_FLOAT;
        memcpy(&value->number, &object->via.f64, sizeof value->number);
        return 0;
    case MSGPACK_OBJECT_STR:
        value->kind = TC_TREE_STRING;
        return object->via.str.size;
    case MSGPACK_OBJECT_BIN:
        value->kind = TC_TREE_BYTES;
        return object->via.bin.size;
    case MSGPACK_OBJECT_EXT:
        value->kind = TC_TREE_EXTENSION;
        return (size_t)object->via.ext.size + 1;
    default:
        value->kind = TC_TREE_NULL;
        return 0;
    }
}

static bool scan(struct tc_scanner *s, struct tc_tree *value)
{
    msgpack_zone zone = {0}; /* only maps and arrays allocate in it */
    msgpack_object object;
    size_t used = 0;
    if ((*s->at >= FIXMAP && *s->at < FIXSTR) || (*s->at >= ARRAY16 && *s->at <= MAP32))
        return scan_head(s, value);
    if (msgpack_unpack((const char *)s->at, (size_t)(s->end - s->at), &used, &zone, &object) <= 0)
        return tc_tree_expected(s, "a whole value");
    const size_t content = set_plain(value, &object);
    if (content >= used)
        return tc_tree_expected(s, "a whole value");
    value->head = (uint32_t)(used - content);
    value->text = (struct tc_slice){s->at, used};
    if (value->kind & INTEGERS && is_wide(value))
        s->spelling |= TC_SPELT_WIDE;
    if (value->kind == TC_TREE_NATURAL && *s->at >= INT8)
        s->spelling |= TC_SPELT_SIGNED;
    s->spelling |= *s->at == FLOAT32 ? TC_SPELT_SINGLE : *s->at == STR16 && content < 256 ? TC_SPELT_NO_STR8 : 0;
    s->at += used;
    return true;
}

static bool scan_gap(struct tc_scanner *s, const struct tc_tree *parent, uint32_t done)
{
    return done < parent->number;
}

static struct tc_slice read_content(const struct tc_tree *value, struct tc_arena *arena)
{
    double number;
    if (value->kind != TC_TREE_FLOAT)
        return (struct tc_slice){value->text.data + value->head, value->text.len - value->head};
    char *text = tc_arena_alloc(arena, TC_NUMERAL_SIZE);
    memcpy(&number, &value->number, sizeof number);
    return text ? tc_numeral_of_float(number, text) : (struct tc_slice){NULL, 0};
}

static bool scan_key(struct tc_scanner *s, unsigned depth, bool is_kept, struct tc_tree *member)
{
    struct tc_tree key = {0};
    if (!tc_tree_scan(s, depth, &key))
        return false;
    const struct tc_slice content = {key.text.data + key.head, key.text.len - key.head};
    const bool is_text = key.kind == TC_TREE_STRING && !memchr(content.data, 0, content.len);
    const bool is_bytes = key.kind == TC_TREE_BYTES && content.len <= KEY_BYTES_MAX;
    const bool is_number = key.kind & INTEGERS;
    member->key = key.text;
    if (!is_kept || !(is_text || is_bytes || is_number))
        return true;
    const size_t size = is_number ? 24 : (is_text ? 1 : 2) * content.len + 1;
    char *name = tc_arena_zalloc(s->arena, size);
    if (!name)
        return tc_tree_fail(s, TC_ELIMIT);
    if (is_text)
        memcpy(name, content.data, content.len);
    else if (key.kind == TC_TREE_NEGATIVE)
        snprintf(name, size, "%" PRId64, (int64_t)key.number);
    else if (is_number)
        snprintf(name, size, "%" PRIu64, key.number);
    else if (is_bytes)
        tc_hex_write(name, content.data, content.len);
    member->name = name;
    return true;
}

static int64_t measure(struct tc_slice stream)
{
    struct tc_scanner s = tc_tree_scanner(NULL, stream, 0, NULL);
    for (uint64_t left = 1; left > 0; left--) {
        struct tc_tree value = {0};
        if (s.at == s.end)
            return 0;
        if (!scan(&s, &value))
            return *s.at == UNUSED || value.number > TC_LARGE_FRAME_MAX ? -1 : 0;
        if (value.kind & (TC_TREE_OBJECT | TC_TREE_ARRAY))
            left += (value.kind == TC_TREE_OBJECT ? 2 : 1) * value.number;
    }
    return s.at - stream.data;
}

/* ---- writing: errors stay in the output ---- */

static int write_bytes(void *out, const char *bytes, size_t len)
{
    return tc_output_put(out, bytes, len) ? 0 : -1;
}

/* Writes a number or a length in this format. False, and nothing is written: it does not fit. */
static bool put_in_format(struct tc_output *out, uint8_t first, uint64_t number, bool is_negative)
{
    const size_t size = get_format(first).size;
    const bool is_signed = first >= INT8 && first <= INT64;
    uint8_t bytes[9] = {first};
    if (size == 0 || (is_negative && !is_signed) || (is_negative ? ~number : number) >> (8 * size - 1) >> !is_signed)
        return false;
    tc_store_be(bytes + 1, size, number);
    tc_output_put(out, bytes, 1 + size);
    return true;
}

/* The same in the format of an old value of these kinds, if its sender does not choose the shortest. */
static bool put_wide(struct tc_output *out, struct tc_tree_like like, unsigned kinds, uint64_t number, bool is_negative)
{
    return like.old && like.old->kind & kinds &&
           (is_wide(like.old) || (kinds == INTEGERS && like.spelling & TC_SPELT_WIDE)) &&
           put_in_format(out, *like.old->text.data, number, is_negative);
}

static void put_head(struct tc_output *out, enum tc_tree_kind kind, size_t count, const struct tc_tree *old)
{
    msgpack_packer packer = {out, write_bytes};
    if (!put_wide(out, (struct tc_tree_like){.old = old}, kind, count, false))
        (void)(kind == TC_TREE_OBJECT ? msgpack_pack_map(&packer, count) : msgpack_pack_array(&packer, count));
}

static void put_integer(msgpack_packer *packer, uint64_t number, bool is_negative, struct tc_tree_like like)
{
    const uint8_t was = like.old ? *like.old->text.data : 0;
    const bool is_signed = like.spelling & TC_SPELT_SIGNED && (was < UINT8 || was >= INT8) && number > INT8_MAX;
    if (put_wide(packer->data, like, INTEGERS, number, is_negative))
        return;
    for (uint8_t first = INT8; is_signed && !is_negative && first <= INT64; first++)
        if (put_in_format(packer->data, first, number, false))
            return;
    (void)(is_negative ? msgpack_pack_int64(packer, (int64_t)number) : msgpack_pack_uint64(packer, number));
}

static void put_string(msgpack_packer *packer, unsigned kind, struct tc_slice bytes, struct tc_tree_like like)
{
    const bool lacks_str8 = kind == TC_TREE_STRING && like.spelling & TC_SPELT_NO_STR8 && bytes.len >= 32;
    if (!put_wide(packer->data, like, kind, bytes.len, false) &&
        !(lacks_str8 && put_in_format(packer->data, STR16, bytes.len, false)))
        (void)(kind == TC_TREE_STRING ? msgpack_pack_str(packer, bytes.len) : msgpack_pack_bin(packer, bytes.len));
    tc_output_put(packer->data, bytes.data, bytes.len);
}

static bool put_float(msgpack_packer *packer, struct tc_slice digits, struct tc_tree_like like)
{
    const bool is_single = like.old && like.old->kind == TC_TREE_FLOAT ? *like.old->text.data == FLOAT32
                                                                       : (like.spelling & TC_SPELT_SINGLE) != 0;
    char text[TC_NUMERAL_SIZE] = "", *end;
    if (digits.len == 0 || digits.len >= sizeof text)
        return false;
    const double number = strtod(memcpy(text, digits.data, digits.len), &end);
    (void)(is_single ? msgpack_pack_float(packer, (float)number) : msgpack_pack_double(packer, number));
    return end == text + digits.len;
}

static void put(struct tc_output *out, unsigned kinds, const struct tc_field_value *value, struct tc_tree_like like)
{
    msgpack_packer packer = {out, write_bytes};
    const struct tc_slice bytes = value->bytes;
    if (value->type == TC_FIELD_BOOL)
        (void)(value->uint_value ? msgpack_pack_true(&packer) : msgpack_pack_false(&packer));
    else if (value->type == TC_FIELD_INT)
        put_integer(&packer, (uint64_t)value->int_value, value->int_value < 0, like);
    else if (value->type == TC_FIELD_UINT)
        put_integer(&packer, value->uint_value, false, like);
    else if (kinds == TC_TREE_STRING || kinds == TC_TREE_BYTES)
        put_string(&packer, kinds, bytes, like);
    else if (kinds == TC_TREE_EXTENSION && bytes.len > 0)
        (void)msgpack_pack_ext_with_body(&packer, bytes.data + 1, bytes.len - 1, (int8_t)bytes.data[0]);
    else if (kinds != TC_TREE_FLOAT || !put_float(&packer, bytes, like))
        tc_output_fail(out, TC_EUSAGE);
}

/* ---- the codec ---- */

static const struct tc_syntax syntax = {.object_name = "msgpack.map",
                                        .bare_name = "msgpack.value",
                                        .has_variants = true,
                                        .has_counts = true,
                                        .comma = "",
                                        .colon = "",
                                        .array_end = "",
                                        .object_end = "",
                                        .null = "\xc0",
                                        .empty_object = "\x80",
                                        .scan = scan,
                                        .scan_gap = scan_gap,
                                        .scan_key = scan_key,
                                        .read = read_content,
                                        .measure = measure,
                                        .put_head = put_head,
                                        .put = put};

TC_TREE_CODEC(tc_msgpack_codec, "msgpack", syntax);
