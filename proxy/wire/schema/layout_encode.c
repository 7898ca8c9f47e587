/* From messages to bytes. */
#include "layout_parts.h"
#include "output.h"
#include "proxy/base/bytes.h"

struct writer {
    const struct tc_layout_encoding *encoding;
    struct tc_output out;
};

/* ---- numbers ---- */

static void put_fixed(struct writer *w, uint64_t value, size_t size, bool big_endian)
{
    uint8_t bytes[8];
    if (size < 8 && value >> (8 * size) > 0)
        tc_output_fail(&w->out, TC_EUSAGE);
    for (size_t i = 0; i < size && i < sizeof bytes; i++)
        bytes[i] = (uint8_t)(value >> 8 * (big_endian ? size - 1 - i : i));
    tc_output_put(&w->out, bytes, size);
}

static void put_uleb128(struct writer *w, uint64_t value)
{
    if (value > UINT32_MAX)
        tc_output_fail(&w->out, TC_EUSAGE);
    for (; value >= 0x80; value >>= 7)
        put_fixed(w, (value & 0x7f) | 0x80, 1, false);
    put_fixed(w, value, 1, false);
}

static void put_compact(struct writer *w, uint64_t value)
{
    size_t size = 4;
    if (value < 1u << 6) {
        put_fixed(w, value << 2, 1, false);
    } else if (value < 1u << 14) {
        put_fixed(w, value << 2 | 1, 2, false);
    } else if (value < 1u << 30) {
        put_fixed(w, value << 2 | 2, 4, false);
    } else {
        while (size < 8 && value >> (8 * size) > 0)
            size++;
        put_fixed(w, (size - 4) << 2 | 3, 1, false);
        put_fixed(w, value, size, false);
    }
}

static void put_varint(struct writer *w, uint64_t value)
{
    const unsigned more = value <= 250 ? 0 : value <= UINT16_MAX ? 1 : value <= UINT32_MAX ? 2 : 3;
    put_fixed(w, more > 0 ? 250 + more : value, 1, false);
    if (more > 0)
        put_fixed(w, value, (size_t)1 << more, w->encoding->big_endian);
}

static void put_number(struct writer *w, uint64_t value, uint8_t number)
{
    switch (number) {
    case TC_LAYOUT_ULEB128:
        put_uleb128(w, value);
        break;
    case TC_LAYOUT_COMPACT:
        put_compact(w, value);
        break;
    case TC_LAYOUT_VARINT:
        put_varint(w, value);
        break;
    default:
        put_fixed(w, value, number, w->encoding->big_endian);
    }
}

/* `from`: 4 or 8 bytes, as the field has them. */
static void put_integer(struct writer *w, const struct tc_layout *layout, const void *from)
{
    const unsigned unused = 64 - 8 * layout->size;
    uint64_t value = layout->size == 8 ? *(const uint64_t *)from : *(const uint32_t *)from;
    if (!layout->is_signed) {
        if (value << unused >> unused != value)
            tc_output_fail(&w->out, TC_EUSAGE);
        put_number(w, value, layout->number);
        return;
    }
    const int64_t number = layout->size == 8 ? (int64_t)value : *(const int32_t *)from;
    if ((int64_t)((uint64_t)number << unused) >> unused != number)
        tc_output_fail(&w->out, TC_EUSAGE);
    if (layout->number == TC_LAYOUT_VARINT)
        put_varint(w, (uint64_t)number << 1 ^ -(uint64_t)(number < 0));
    else
        put_number(w, (uint64_t)number << unused >> unused, layout->number);
}

/* ---- values ---- */

static void put_message(struct writer *w, const struct tc_layout *layout, const ProtobufCMessage *message);

static void put_length(struct writer *w, const struct tc_layout *layout, size_t len)
{
    if (layout->is_fixed && len != layout->count)
        tc_output_fail(&w->out, TC_EUSAGE);
    if (!layout->is_fixed && w->encoding->length != TC_LAYOUT_NONE)
        put_number(w, len, w->encoding->length);
}

/* A u128 as bincode's varint. */
static void put_wide(struct writer *w, const uint8_t *bytes)
{
    const uint64_t low = tc_load_le(bytes, 8), high = tc_load_le(bytes + 8, 8);
    if (high == 0) {
        put_varint(w, low);
        return;
    }
    put_fixed(w, 254, 1, false);
    tc_output_put(&w->out, bytes, 16);
}

static void put_bytes(struct writer *w, const struct tc_layout *layout, const void *data, size_t len)
{
    put_length(w, layout, len);
    if (layout->number == TC_LAYOUT_VARINT && w->out.rc == 0) {
        put_wide(w, data);
        return;
    }
    tc_output_put(&w->out, data, len);
}

static void put_single(struct writer *w, const struct tc_layout *layout, const void *from)
{
    const ProtobufCBinaryData *bytes = from;
    switch (layout->kind) {
    case TC_LAYOUT_INTEGER:
        put_integer(w, layout, from);
        break;
    case TC_LAYOUT_FLOAT:
        put_fixed(w, layout->size == 8 ? *(const uint64_t *)from : *(const uint32_t *)from, layout->size,
                  w->encoding->big_endian);
        break;
    case TC_LAYOUT_BOOL:
        put_fixed(w, *(const protobuf_c_boolean *)from != 0, 1, false);
        break;
    case TC_LAYOUT_ENUM:
        put_number(w, *(const uint32_t *)from, layout->number);
        break;
    case TC_LAYOUT_STRING:
    case TC_LAYOUT_BYTES:
        put_bytes(w, layout, bytes->data, bytes->len);
        break;
    case TC_LAYOUT_STRUCT:
    case TC_LAYOUT_CHOICE:
        put_message(w, layout, *(const ProtobufCMessage *const *)from);
        break;
    case TC_LAYOUT_UNIT:
        break;
    default:
        tc_output_fail(&w->out, TC_EUNSUPPORTED);
    }
}

/* ---- fields ---- */

bool tc_layout_is_there(const ProtobufCFieldDescriptor *field, const ProtobufCMessage *message)
{
    if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        return *(void *const *)(const void *)((const uint8_t *)message + field->offset) != NULL;
    return *(const protobuf_c_boolean *)(const void *)((const uint8_t *)message + field->quantifier_offset) != 0;
}

static void put_part(struct writer *w, const struct tc_layout_part *part, const ProtobufCMessage *message)
{
    const struct tc_layout *layout = part->layout;
    const ProtobufCFieldDescriptor *field = part->field > 0 ? &message->descriptor->fields[part->field - 1] : NULL;
    const uint8_t *from = field ? (const uint8_t *)message + field->offset : NULL;
    if (layout->kind == TC_LAYOUT_OPTION) {
        const bool has = field && tc_layout_is_there(field, message);
        put_number(w, has, w->encoding->option);
        if (has)
            put_single(w, layout->inner, from);
    } else if (layout->kind == TC_LAYOUT_LIST) {
        const size_t count =
            field ? *(const size_t *)(const void *)((const uint8_t *)message + field->quantifier_offset) : 0;
        const size_t size = field ? tc_fields_element_size(field) : 0;
        const uint8_t *list = field ? *(const uint8_t *const *)(const void *)from : NULL;
        put_length(w, layout, count);
        for (size_t i = 0; i < count && w->out.rc == 0; i++)
            put_single(w, layout->inner, list + i * size);
    } else {
        put_single(w, layout, from);
    }
}

const struct tc_layout_part *tc_layout_find_chosen(const struct tc_layout *choice, const ProtobufCMessage *message)
{
    for (const struct tc_layout_part *part = choice->parts; part < choice->parts + choice->part_count; part++) {
        const ProtobufCFieldDescriptor *field = part->field > 0 ? &message->descriptor->fields[part->field - 1] : NULL;
        if (field &&
            *(const uint32_t *)(const void *)((const uint8_t *)message + field->quantifier_offset) == field->id)
            return part;
    }
    return NULL;
}

static void put_variant(struct writer *w, const struct tc_layout *layout, const ProtobufCMessage *message)
{
    const struct tc_layout_part *part = tc_layout_find_chosen(layout, message);
    if (!part) {
        tc_output_fail(&w->out, TC_EUSAGE);
        return;
    }
    put_number(w, part->tag, layout->number);
    put_single(w, part->layout, (const uint8_t *)message + message->descriptor->fields[part->field - 1].offset);
}

static void put_message(struct writer *w, const struct tc_layout *layout, const ProtobufCMessage *message)
{
    if (!message)
        tc_output_fail(&w->out, TC_EUSAGE);
    else if (layout->kind == TC_LAYOUT_CHOICE)
        put_variant(w, layout, message);
    else
        for (uint32_t i = 0; i < layout->part_count && w->out.rc == 0; i++)
            put_part(w, &layout->parts[i], message);
}

int tc_layout_encode(const struct tc_schema *schema, struct tc_fields fields, struct tc_slice original,
                     struct tc_arena *arena, struct tc_slice *bytes)
{
    const struct tc_layout *layout = tc_layout_of(schema, fields.descriptor);
    struct writer w = {.encoding = schema->encoding, .out = {.arena = arena}};
    *bytes = (struct tc_slice){NULL, 0};
    if (!layout || !fields.base)
        return TC_EUSAGE;
    if (w.encoding->is_rlp)
        tc_layout_put_rlp(&w.out, layout, fields.base);
    else
        put_message(&w, layout, fields.base);
    return tc_output_finish(&w.out, bytes);
}
