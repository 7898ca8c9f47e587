/* From bytes to messages. */
#include "layout_parts.h"
#include "proxy/base/bytes.h"

#include <string.h>

bool tc_layout_fail(struct tc_layout_decoder *r, int rc, const char *why)
{
    if (r->rc == 0) {
        r->rc = rc;
        r->why = why;
    }
    return false;
}

/* An enum or choice has no variant with this tag, or none that is known. */
static void refuse_tag(struct tc_layout_decoder *r, const struct tc_layout *layout)
{
    tc_layout_fail(r, layout->name ? TC_EUNSUPPORTED : TC_EMALFORMED,
                   layout->name ? layout->name : "the number of a variant");
}

/* ---- numbers: 0 after an error ---- */

static const uint8_t *take(struct tc_layout_decoder *r, size_t size)
{
    const uint8_t *at = r->at;
    if (r->rc != 0 || size > (size_t)(r->end - at)) {
        tc_layout_fail(r, TC_EMALFORMED, "more bytes than are left");
        return NULL;
    }
    r->at += size;
    return at;
}

static uint64_t read_fixed(struct tc_layout_decoder *r, size_t size, bool is_big_endian)
{
    const uint8_t *bytes = take(r, size);
    uint64_t value = 0;
    for (size_t i = 0; bytes && i < size; i++)
        value |= (uint64_t)bytes[i] << (8 * (is_big_endian ? size - 1 - i : i));
    return value;
}

/* A number must not have been written with more bytes than it needs, or it would not be encoded as it came. */
static uint64_t require(struct tc_layout_decoder *r, uint64_t value, bool is_shortest)
{
    if (!is_shortest)
        tc_layout_fail(r, TC_EMALFORMED, "a number in its range and shortest form");
    return r->rc == 0 ? value : 0;
}

static uint64_t read_uleb128(struct tc_layout_decoder *r)
{
    uint64_t value = 0;
    for (unsigned shift = 0; shift < 35; shift += 7) {
        const uint8_t *byte = take(r, 1);
        if (!byte)
            return 0;
        value |= (uint64_t)(*byte & 0x7f) << shift;
        if (*byte < 0x80)
            return require(r, value, (*byte > 0 || shift == 0) && value <= UINT32_MAX);
    }
    return require(r, 0, false);
}

static uint64_t read_compact(struct tc_layout_decoder *r)
{
    const uint8_t *first = take(r, 1);
    if (!first)
        return 0;
    const unsigned mode = *first & 3;
    if (mode == 3) {
        const size_t size = (*first >> 2) + 4u;
        const uint64_t value = size <= 8 ? read_fixed(r, size, false) : require(r, 0, false);
        return require(r, value, value >= UINT64_C(1) << 30 && value >> (8 * (size - 1)) > 0);
    }
    r->at--;
    const uint64_t value = read_fixed(r, (size_t)1 << mode, false) >> 2;
    return require(r, value, mode == 0 || value >= UINT64_C(1) << (mode == 1 ? 6 : 14));
}

static uint64_t read_varint(struct tc_layout_decoder *r)
{
    const uint8_t *first = take(r, 1);
    if (!first)
        return 0;
    if (*first <= 250)
        return *first;
    if (*first > 253)
        return require(r, 0, false);
    const size_t size = (size_t)2 << (*first - 251);
    const uint64_t value = read_fixed(r, size, r->encoding->big_endian);
    return require(r, value, size == 2 ? value > 250 : value >> (4 * size) > 0);
}

static uint64_t read_number(struct tc_layout_decoder *r, uint8_t number)
{
    switch (number) {
    case TC_LAYOUT_ULEB128:
        return read_uleb128(r);
    case TC_LAYOUT_COMPACT:
        return read_compact(r);
    case TC_LAYOUT_VARINT:
        return read_varint(r);
    default:
        return read_fixed(r, number, r->encoding->big_endian);
    }
}

static uint64_t read_integer(struct tc_layout_decoder *r, const struct tc_layout *layout)
{
    uint64_t value = read_number(r, layout->number);
    const unsigned unused = 64 - 8 * layout->size;
    if (layout->number == TC_LAYOUT_VARINT && layout->is_signed) /* zigzag */
        value = value >> 1 ^ -(value & 1);
    else if (layout->is_signed)
        value = (uint64_t)((int64_t)(value << unused) >> unused);
    const uint64_t fits =
        layout->is_signed ? (uint64_t)((int64_t)(value << unused) >> unused) : value << unused >> unused;
    return require(r, value, fits == value);
}

/* ---- values ---- */

static ProtobufCMessage *read_message(struct tc_layout_decoder *r, const struct tc_layout *layout, unsigned depth);

/* A u128 as bincode's varint: one of 64 bits, or 254 and 16 bytes. */
static struct tc_slice read_wide(struct tc_layout_decoder *r)
{
    uint8_t *bytes = tc_arena_zalloc(r->arena, 16);
    if (!bytes)
        tc_layout_fail(r, TC_ELIMIT, NULL);
    if (r->rc != 0)
        return (struct tc_slice){NULL, 0};
    if (r->at < r->end && *r->at == 254) {
        r->at++;
        const uint8_t *from = take(r, 16);
        uint64_t high = 0;
        if (from) {
            memcpy(bytes, from, 16);
            memcpy(&high, from + 8, 8);
        }
        require(r, high, high > 0);
    } else {
        const uint64_t value = read_varint(r);
        tc_store_le(bytes, 8, value);
    }
    return (struct tc_slice){bytes, 16};
}

static struct tc_slice read_bytes(struct tc_layout_decoder *r, const struct tc_layout *layout)
{
    if (layout->number == TC_LAYOUT_VARINT)
        return read_wide(r);
    const uint8_t length = r->encoding->length;
    uint64_t size = layout->count;
    if (!layout->is_fixed)
        size = length == TC_LAYOUT_NONE ? (size_t)(r->end - r->at) : read_number(r, length);
    const uint8_t *bytes = take(r, size);
    return (struct tc_slice){bytes, bytes ? (size_t)size : 0};
}

static void store_bits(uint64_t value, uint8_t size, void *into)
{
    const uint32_t word = (uint32_t)value;
    if (size == 8)
        memcpy(into, &value, 8);
    else
        memcpy(into, &word, 4);
}

/* A value that is neither a list nor an Option, to where a field or an element has it. */
static bool read_single(struct tc_layout_decoder *r, const struct tc_layout *layout, unsigned depth, void *into)
{
    uint64_t value = 0;
    struct tc_slice bytes;
    if (r->rc != 0)
        return false;
    r->start = r->at;
    switch (layout->kind) {
    case TC_LAYOUT_INTEGER:
    case TC_LAYOUT_FLOAT:
        value = layout->kind == TC_LAYOUT_FLOAT ? read_fixed(r, layout->size, r->encoding->big_endian)
                                                : read_integer(r, layout);
        store_bits(value, layout->size, into);
        break;
    case TC_LAYOUT_BOOL:
        value = read_fixed(r, 1, false);
        *(protobuf_c_boolean *)into = value == 1;
        require(r, value, value <= 1);
        break;
    case TC_LAYOUT_ENUM:
        value = read_number(r, layout->number);
        *(uint32_t *)into = (uint32_t)value;
        if (value > INT32_MAX || !protobuf_c_enum_descriptor_get_value(layout->values, (int)value))
            refuse_tag(r, layout);
        break;
    case TC_LAYOUT_STRING:
    case TC_LAYOUT_BYTES:
        bytes = read_bytes(r, layout);
        *(ProtobufCBinaryData *)into =
            (ProtobufCBinaryData){bytes.len, bytes.len ? (uint8_t *)(uintptr_t)bytes.data : NULL};
        break;
    case TC_LAYOUT_STRUCT:
    case TC_LAYOUT_CHOICE:
        *(ProtobufCMessage **)into = read_message(r, layout, depth + 1);
        break;
    case TC_LAYOUT_UNIT:
        break;
    default:
        tc_layout_fail(r, TC_EUNSUPPORTED, layout->name);
    }
    return r->rc == 0;
}

/* ---- fields ---- */

/* Elements up to the end of the message: how many is only known then. */
static void read_rest(struct tc_layout_decoder *r, const struct tc_layout *layout, size_t size, unsigned depth,
                      uint8_t **list, size_t *count)
{
    size_t room = 0;
    while (r->rc == 0 && r->at < r->end) {
        if (*count == room) {
            room = 2 * room + 4;
            uint8_t *wider = tc_arena_alloc(r->arena, room * size);
            if (!wider) {
                tc_layout_fail(r, TC_ELIMIT, NULL);
                return;
            }
            if (*count > 0)
                memcpy(wider, *list, *count * size);
            *list = wider;
        }
        const uint8_t *before = r->at;
        if (read_single(r, layout->inner, depth, *list + *count * size))
            ++*count;
        if (r->at == before) /* elements without bytes would never end */
            tc_layout_fail(r, TC_EMALFORMED, "the end of the message");
    }
}

static void read_list(struct tc_layout_decoder *r, const struct tc_layout *layout,
                      const ProtobufCFieldDescriptor *field, unsigned depth, ProtobufCMessage *message)
{
    const uint8_t length = r->encoding->length;
    uint64_t count = layout->count;
    if (!layout->is_fixed && length != TC_LAYOUT_NONE) {
        count = read_number(r, length);
        if (count > (size_t)(r->end - r->at))
            tc_layout_fail(r, TC_EMALFORMED, "a list that is no longer than the message");
    }
    const bool is_rest = !layout->is_fixed && length == TC_LAYOUT_NONE;
    if (!field && (is_rest ? r->at < r->end : count > 0))
        tc_layout_fail(r, TC_EUNSUPPORTED, layout->inner->name);
    if (r->rc != 0 || !field)
        return;
    const size_t size = tc_fields_element_size(field);
    uint8_t **list = (uint8_t **)(void *)((uint8_t *)message + field->offset);
    size_t *stored = (size_t *)(void *)((uint8_t *)message + field->quantifier_offset);
    if (is_rest) {
        read_rest(r, layout, size, depth, list, stored);
        return;
    }
    *list = count > 0 ? tc_arena_alloc(r->arena, (size_t)count * size) : NULL;
    if (count > 0 && !*list)
        tc_layout_fail(r, TC_ELIMIT, NULL);
    for (; r->rc == 0 && *stored < count; ++*stored)
        read_single(r, layout->inner, depth, *list + *stored * size);
}

static void read_option(struct tc_layout_decoder *r, const struct tc_layout *layout,
                        const ProtobufCFieldDescriptor *field, unsigned depth, ProtobufCMessage *message)
{
    const uint64_t is_there = read_number(r, r->encoding->option);
    if (is_there > 1)
        tc_layout_fail(r, TC_EMALFORMED, "0 or 1 in front of an Option");
    else if (is_there == 1 && !field)
        tc_layout_fail(r, TC_EUNSUPPORTED, layout->inner->name);
    if (r->rc != 0 || is_there == 0)
        return;
    if (field->type != PROTOBUF_C_TYPE_MESSAGE)
        *(protobuf_c_boolean *)(void *)((uint8_t *)message + field->quantifier_offset) = 1;
    read_single(r, layout->inner, depth, (uint8_t *)message + field->offset);
}

static void read_part(struct tc_layout_decoder *r, const struct tc_layout_part *part, unsigned depth,
                      ProtobufCMessage *message)
{
    const struct tc_layout *layout = part->layout;
    const ProtobufCFieldDescriptor *field = part->field > 0 ? &message->descriptor->fields[part->field - 1] : NULL;
    uint64_t nowhere[2];
    r->type = message->descriptor->name;
    r->field = part->name;
    r->start = r->at;
    if (layout->kind == TC_LAYOUT_LIST) {
        read_list(r, layout, field, depth, message);
    } else if (layout->kind == TC_LAYOUT_OPTION) {
        read_option(r, layout, field, depth, message);
    } else {
        if (layout->kind == TC_LAYOUT_FLOAT)
            *(protobuf_c_boolean *)(void *)((uint8_t *)message + field->quantifier_offset) = 1;
        read_single(r, layout, depth, field ? (void *)((uint8_t *)message + field->offset) : nowhere);
    }
}

static void read_variant(struct tc_layout_decoder *r, const struct tc_layout *layout, unsigned depth,
                         ProtobufCMessage *message)
{
    r->type = message->descriptor->name;
    r->field = NULL;
    const uint64_t tag = read_number(r, layout->number);
    const struct tc_layout_part *part = layout->parts, *end = part + layout->part_count;
    while (part < end && (part->tag != tag || part->condition))
        part++;
    if (part == end)
        refuse_tag(r, layout);
    if (r->rc != 0 || part == end)
        return;
    r->field = part->name;
    if (part->field == 0) {
        tc_layout_fail(r, TC_EUNSUPPORTED, part->layout->name);
        return;
    }
    const ProtobufCFieldDescriptor *field = &message->descriptor->fields[part->field - 1];
    void *into = (uint8_t *)message + field->offset;
    *(uint32_t *)(void *)((uint8_t *)message + field->quantifier_offset) = field->id;
    if (part->layout->kind == TC_LAYOUT_UNIT)
        *(protobuf_c_boolean *)into = 1;
    else
        read_single(r, part->layout, depth, into);
}

static ProtobufCMessage *read_message(struct tc_layout_decoder *r, const struct tc_layout *layout, unsigned depth)
{
    if (r->rc != 0 || depth > TC_FIELDS_DEPTH_MADE_MAX) {
        tc_layout_fail(r, TC_EMALFORMED, "messages that are nested at most 32 deep");
        return NULL;
    }
    ProtobufCMessage *message = tc_fields_make(layout->descriptor, r->arena);
    if (!message)
        tc_layout_fail(r, TC_ELIMIT, NULL);
    else if (layout->kind == TC_LAYOUT_CHOICE)
        read_variant(r, layout, depth, message);
    else
        for (uint32_t i = 0; i < layout->part_count && r->rc == 0; i++)
            read_part(r, &layout->parts[i], depth, message);
    return r->rc == 0 ? message : NULL;
}

static ProtobufCMessage *read_whole(struct tc_layout_decoder *r, const struct tc_layout *layout)
{
    return r->encoding->is_rlp ? tc_layout_read_rlp(r, layout) : read_message(r, layout, 0);
}

static struct tc_layout_decoder make_reader(const struct tc_schema *schema, struct tc_slice bytes,
                                            struct tc_arena *arena)
{
    static const uint8_t nothing[1] = {0};
    const uint8_t *data = bytes.len > 0 ? bytes.data : nothing;
    return (struct tc_layout_decoder){
        .encoding = schema->encoding, .arena = arena, .at = data, .end = data + bytes.len, .start = data};
}

int tc_layout_decode(const struct tc_schema *schema, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                     struct tc_fields *out, size_t *used)
{
    const struct tc_layout *layout = tc_layout_of(schema, type);
    struct tc_layout_decoder r = make_reader(schema, bytes, arena);
    *out = (struct tc_fields){NULL, NULL};
    if (!layout)
        return TC_EUSAGE;
    ProtobufCMessage *message = read_whole(&r, layout);
    if (used)
        *used = bytes.len - (size_t)(r.end - r.at);
    else if (r.rc == 0 && r.at != r.end)
        return TC_EMALFORMED;
    if (r.rc == 0)
        *out = (struct tc_fields){layout->descriptor, message};
    return r.rc;
}

struct tc_codec_fault tc_layout_explain(const struct tc_schema *schema, const void *type, struct tc_slice bytes,
                                        struct tc_error *err)
{
    const struct tc_layout *layout = tc_layout_of(schema, type);
    struct tc_arena arena;
    struct tc_layout_decoder r = make_reader(schema, bytes, &arena);
    if (!layout)
        return (struct tc_codec_fault){0};
    tc_arena_init(&arena, TC_MESSAGE_ARENA_MAX);
    (void)read_whole(&r, layout);
    tc_arena_free(&arena);
    const char *dot = r.field ? "." : "", *field = r.field ? r.field : "";
    if (r.rc == TC_EUNSUPPORTED)
        tc_error_set(err, r.rc, "%s%s%s: unknown type %s", r.type, dot, field, r.why);
    else if (r.rc == TC_EMALFORMED)
        tc_error_set(err, r.rc, "%s%s%s: expected %s at byte %zu of %zu", r.type, dot, field, r.why,
                     bytes.len - (size_t)(r.end - r.start), bytes.len);
    else if (r.rc == 0 && r.at != r.end)
        tc_error_set(err, TC_EMALFORMED, "%s ends before the message does, at byte %zu of %zu",
                     layout->descriptor->name, bytes.len - (size_t)(r.end - r.at), bytes.len);
    else
        return (struct tc_codec_fault){0};
    if (r.rc == 0)
        return (struct tc_codec_fault){.type = layout->descriptor->name};
    return (struct tc_codec_fault){r.type, r.field, r.why};
}
