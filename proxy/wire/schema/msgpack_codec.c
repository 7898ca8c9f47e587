/* The syntax of MessagePack (github.com/msgpack/msgpack, spec.md). libmsgpack reads plain values and writes all. The
 * heads of maps and arrays are read here: the library would allocate as many elements as a head claims, and does not
 * tell where they stand. */
#include "msgpack_codec.h"
#include "tree.h"

#include <inttypes.h>
#include <msgpack.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FLOAT_SIZE    32  /* bytes of a double in decimal digits, with the NUL */
#define KEY_BYTES_MAX 128 /* of a bin that names a field */

enum { FIXMAP = 0x80, FIXARRAY = 0x90, FIXSTR = 0xa0, UNUSED = 0xc1, ARRAY16 = 0xdc, ARRAY32, MAP16, MAP32 };

/* ---- reading ---- */

static bool scan_head(struct tc_scanner *s, struct tc_tree *value)
{
    const uint8_t first = *s->at;
    const size_t size = first < FIXSTR ? 0 : first == ARRAY16 || first == MAP16 ? 2 : 4;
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
    s->at += used;
    return true;
}

static bool scan_gap(struct tc_scanner *s, const struct tc_tree *parent, uint32_t done)
{
    return done < parent->number;
}

/* The shortest of 15, 16 and 17 digits that gives the same number. Whole numbers of 64 bits get no exponent. */
static struct tc_slice format_float(uint64_t bits, struct tc_arena *arena)
{
    char *text = tc_arena_alloc(arena, FLOAT_SIZE);
    double number;
    memcpy(&number, &bits, sizeof number);
    for (int digits = 15; text && digits <= 17; digits++) {
        snprintf(text, FLOAT_SIZE, "%.*g", number >= 1e15 || number < -1e15 ? 20 : digits, number);
        if (strtod(text, NULL) == number)
            break;
    }
    return (struct tc_slice){(const uint8_t *)text, text ? strlen(text) : 0};
}

static struct tc_slice read_content(const struct tc_tree *value, struct tc_arena *arena)
{
    if (value->kind == TC_TREE_FLOAT)
        return format_float(value->number, arena);
    return (struct tc_slice){value->text.data + value->head, value->text.len - value->head};
}

static bool scan_key(struct tc_scanner *s, unsigned depth, bool is_kept, struct tc_tree *member)
{
    struct tc_tree key = {0};
    if (!tc_tree_scan(s, depth, &key))
        return false;
    const struct tc_slice content = {key.text.data + key.head, key.text.len - key.head};
    const bool is_text = key.kind == TC_TREE_STRING && !memchr(content.data, 0, content.len);
    const bool is_bytes = key.kind == TC_TREE_BYTES && content.len <= KEY_BYTES_MAX;
    const bool is_number = key.kind & (TC_TREE_NATURAL | TC_TREE_NEGATIVE | TC_TREE_LARGE);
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
    for (size_t i = 0; is_bytes && i < content.len; i++)
        snprintf(name + 2 * i, 3, "%02x", content.data[i]);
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

static void put_head(struct tc_output *out, enum tc_tree_kind kind, size_t count)
{
    msgpack_packer packer = {out, write_bytes};
    (void)(kind == TC_TREE_OBJECT ? msgpack_pack_map(&packer, count) : msgpack_pack_array(&packer, count));
}

static bool put_float(msgpack_packer *packer, struct tc_slice digits)
{
    char text[2 * FLOAT_SIZE] = "", *end;
    if (digits.len == 0 || digits.len >= sizeof text)
        return false;
    memcpy(text, digits.data, digits.len);
    (void)msgpack_pack_double(packer, strtod(text, &end));
    return end == text + digits.len;
}

static void put(struct tc_output *out, unsigned kinds, const struct tc_field_value *value)
{
    msgpack_packer packer = {out, write_bytes};
    const struct tc_slice bytes = value->bytes;
    if (value->type == TC_FIELD_BOOL)
        (void)(value->uint_value ? msgpack_pack_true(&packer) : msgpack_pack_false(&packer));
    else if (value->type == TC_FIELD_INT)
        (void)msgpack_pack_int64(&packer, value->int_value);
    else if (value->type == TC_FIELD_UINT)
        (void)msgpack_pack_uint64(&packer, value->uint_value);
    else if (kinds == TC_TREE_STRING)
        (void)msgpack_pack_str_with_body(&packer, bytes.data, bytes.len);
    else if (kinds == TC_TREE_BYTES)
        (void)msgpack_pack_bin_with_body(&packer, bytes.data, bytes.len);
    else if (kinds == TC_TREE_EXTENSION && bytes.len > 0)
        (void)msgpack_pack_ext_with_body(&packer, bytes.data + 1, bytes.len - 1, (int8_t)bytes.data[0]);
    else if (kinds != TC_TREE_FLOAT || !put_float(&packer, bytes))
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

static int decode(const struct tc_schema *schema, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                  struct tc_fields *out, size_t *used)
{
    return tc_tree_decode(&syntax, type, bytes, arena, out, used);
}

static struct tc_codec_fault explain(const struct tc_schema *schema, const void *type, struct tc_slice bytes,
                                     struct tc_error *err)
{
    return tc_tree_explain(&syntax, bytes, err);
}

const struct tc_codec_class tc_msgpack_codec = {.name = "msgpack",
                                                .describes_itself = true,
                                                .syntax = &syntax,
                                                .find = tc_tree_find,
                                                .decode = decode,
                                                .encode = tc_tree_encode,
                                                .free = tc_tree_free,
                                                .explain = explain};
