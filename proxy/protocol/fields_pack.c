/* Packing of plain messages, as fields_unpack.c unpacks them, into the rest of the arena's block; protobuf-c packs the
 * others, and those that do not fit there. The bytes are the same.
 *
 * Messages are written from the end, fields in falling order, because a length precedes the bytes it counts. Writers
 * begin at `floor` or above, and return the position of the first byte written. One below `floor` (also NULL) means
 * that there is no room, or that something is not plain; HEAD_MAX bytes lie below, so that tags need no check. */
#include "fields_alloc.h"
#include "wire.pb-c.h"

#include <string.h>

#define HEAD_MAX  20 /* bytes of a tag and a length, or of a tag and a number */
#define VARINT    PROTOBUF_C_WIRE_TYPE_VARINT
#define DELIMITED PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED

static inline uint8_t *put_varint(uint8_t *at, uint64_t value)
{
    if (value < 0x80) { /* most are one byte */
        *--at = (uint8_t)value;
        return at;
    }
    at -= (63 - __builtin_clzll(value)) / 7 + 1;
    uint8_t *next = at;
    for (; value >= 0x80; value >>= 7)
        *next++ = (uint8_t)(value | 0x80);
    *next = (uint8_t)value;
    return at;
}

static inline uint8_t *put_tag(uint8_t *at, uint32_t id, unsigned wire_type)
{
    return put_varint(at, (uint64_t)id << 3 | wire_type);
}

static inline uint8_t *put_payload(uint8_t *at, uint8_t *floor, uint32_t id, const void *data, size_t len)
{
    if ((size_t)(at - floor) < len)
        return NULL;
    at -= len;
    if (len > 0)
        memcpy(at, data, len);
    return put_tag(put_varint(at, len), id, DELIMITED);
}

/* False for types that are not coded as varints. */
static inline bool get_number(ProtobufCType type, const void *from, uint64_t *value)
{
    switch (type) {
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_INT64:
        *value = *(const uint64_t *)from;
        return true;
    case PROTOBUF_C_TYPE_UINT32:
        *value = *(const uint32_t *)from;
        return true;
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_ENUM: /* a negative one is coded with 64 bits */
        *value = (uint64_t)(int64_t) * (const int32_t *)from;
        return true;
    case PROTOBUF_C_TYPE_BOOL:
        *value = *(const protobuf_c_boolean *)from != 0;
        return true;
    default:
        return false;
    }
}

static uint8_t *put_message(uint8_t *at, uint8_t *floor, const ProtobufCMessage *message);

/* A payload, which is written even if it is empty. */
static inline uint8_t *put_element(uint8_t *at, uint8_t *floor, const ProtobufCFieldDescriptor *field, const void *from)
{
    if (field->type == PROTOBUF_C_TYPE_BYTES) {
        const ProtobufCBinaryData *bytes = from;
        return put_payload(at, floor, field->id, bytes->data, bytes->len);
    }
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        const ProtobufCMessage *message = *(const ProtobufCMessage *const *)from;
        uint8_t *first = message ? put_message(at, floor, message) : NULL;
        return first < floor ? NULL : put_tag(put_varint(first, (size_t)(at - first)), field->id, DELIMITED);
    }
    const char *text = *(const char *const *)from;
    return put_payload(at, floor, field->id, text, text ? strlen(text) : 0);
}

static inline bool is_empty(const ProtobufCFieldDescriptor *field, const void *from)
{
    if (field->type == PROTOBUF_C_TYPE_BYTES)
        return ((const ProtobufCBinaryData *)from)->len == 0;
    const char *pointer = *(const char *const *)from;
    return !pointer || (field->type == PROTOBUF_C_TYPE_STRING && !*pointer);
}

static inline uint8_t *put_list(uint8_t *at, uint8_t *floor, const ProtobufCFieldDescriptor *field,
                                const ProtobufCMessage *message)
{
    size_t count = *(const size_t *)(const void *)((const uint8_t *)message + field->quantifier_offset);
    if (count == 0)
        return at;
    const size_t size = tc_fields_element_size(field);
    const uint8_t *elements = *(const uint8_t *const *)(const void *)((const uint8_t *)message + field->offset);
    const uint8_t *end = at;
    if (field->type >= PROTOBUF_C_TYPE_STRING) {
        while (at >= floor && count-- > 0)
            at = put_element(at, floor, field, elements + count * size);
        return at;
    }
    while (count-- > 0) {
        uint64_t number;
        if (!(field->flags & PROTOBUF_C_FIELD_FLAG_PACKED) || at < floor ||
            !get_number(field->type, elements + count * size, &number))
            return NULL;
        at = put_varint(at, number);
    }
    return at < floor ? NULL : put_tag(put_varint(at, (size_t)(end - at)), field->id, DELIMITED);
}

static inline uint8_t *put_bytes(uint8_t *at, uint8_t *floor, uint32_t id, ProtobufCBinaryData bytes)
{
    return at >= floor && bytes.len > 0 ? put_payload(at, floor, id, bytes.data, bytes.len) : at;
}

static inline uint8_t *put_number(uint8_t *at, uint8_t *floor, uint32_t id, uint64_t number)
{
    return at >= floor && number > 0 ? put_tag(put_varint(at, number), id, VARINT) : at;
}

/* Half of all messages are envelopes: their fields are written without their descriptors. A field that is added to
 * wire.proto needs a line here. */
static uint8_t *put_envelope(uint8_t *at, uint8_t *floor, const Wire__Envelope *envelope)
{
    if (envelope->n_requests > 0)
        at = put_list(at, floor, &wire__envelope__descriptor.fields[6 - 1], &envelope->base);
    at = put_bytes(at, floor, 5, envelope->macs);
    at = put_bytes(at, floor, 4, envelope->signature);
    at = put_bytes(at, floor, 3, envelope->body);
    at = put_number(at, floor, 2, envelope->sender);
    return put_number(at, floor, 1, envelope->type);
}

/* Most fields of most messages are empty, and nothing is written for them. */
static uint8_t *put_message(uint8_t *at, uint8_t *floor, const ProtobufCMessage *message)
{
    if (message->n_unknown_fields > 0)
        return NULL;
    if (message->descriptor == &wire__envelope__descriptor)
        return put_envelope(at, floor, (const Wire__Envelope *)message);
    for (unsigned left = message->descriptor->n_fields; left > 0 && at >= floor; left--) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[left - 1];
        const void *from = (const uint8_t *)message + field->offset;
        uint64_t number;
        if (field->label == PROTOBUF_C_LABEL_REPEATED)
            at = put_list(at, floor, field, message);
        else if (field->label != PROTOBUF_C_LABEL_NONE || (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF))
            return NULL;
        else if (field->type >= PROTOBUF_C_TYPE_STRING)
            at = is_empty(field, from) ? at : put_element(at, floor, field, from);
        else if (!get_number(field->type, from, &number))
            return NULL;
        else
            at = put_number(at, floor, field->id, number);
    }
    return at;
}

int tc_fields_pack_behind(const ProtobufCMessage *base, size_t head, struct tc_arena *arena, struct tc_slice *bytes)
{
    const size_t size_max = base->descriptor->message_init ? TC_FRAME_MAX : TC_LARGE_FRAME_MAX;
    size_t room, size;
    uint8_t *rest = tc_arena_rest(arena, &room), *floor = room > head + HEAD_MAX ? rest + head + HEAD_MAX : NULL;
    uint8_t *out = floor ? put_message(rest + room, floor, base) : NULL;
    if (out && out >= floor) {
        size = (size_t)(rest + room - out);
        out = size <= size_max && tc_arena_take_end(arena, head + size) ? out - head : NULL;
    } else {
        size = protobuf_c_message_get_packed_size(base);
        out = size <= size_max ? tc_arena_alloc(arena, head + size) : NULL;
        if (out)
            protobuf_c_message_pack(base, out + head);
    }
    *bytes = (struct tc_slice){out, head + size};
    return out ? 0 : TC_ELIMIT;
}

int tc_fields_pack(const ProtobufCMessage *base, struct tc_arena *arena, struct tc_slice *bytes)
{
    return tc_fields_pack_behind(base, 0, arena, bytes);
}
