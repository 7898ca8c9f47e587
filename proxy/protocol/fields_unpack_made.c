/* Unpacking of types that were made at run time (proxy/wire/schema). They are the users' own, so all that the encoding
 * allows is read, protobuf.dev/programming-guides/encoding: fields that repeat a message are merged; of a oneof the
 * last one counts; numbers may be packed or not, whatever the schema says. What the schema does not know is kept as
 * unknown fields, and so are groups, from the tag that opens one to the tag that closes it, and fields whose wire type
 * is not that of their type. */
#include "fields_read.h"
#include "proxy/base/bytes.h"
#include <string.h>

/* protobuf-c has no names for these wire types. */
enum { WIRE_TYPE_GROUP = 3, WIRE_TYPE_GROUP_END = 4 };

struct reader {
    struct tc_arena *arena;
    bool borrows, is_full;
};

static bool read_message(struct reader *r, struct tc_slice bytes, unsigned left, ProtobufCMessage *message);

static void *allocate(struct reader *r, size_t size)
{
    void *made = tc_arena_alloc(r->arena, size);
    r->is_full = r->is_full || !made;
    return made;
}

/* ---- values ---- */

const uint8_t *tc_fields_skip(uint64_t tag, const uint8_t *at, const uint8_t *end, unsigned left)
{
    struct tc_slice bytes;
    uint64_t value;
    switch (tag & 7) {
    case PROTOBUF_C_WIRE_TYPE_VARINT:
        return read_varint(at, end, VARINT_MAX_64, &value);
    case PROTOBUF_C_WIRE_TYPE_64BIT:
        return end - at >= 8 ? at + 8 : NULL;
    case PROTOBUF_C_WIRE_TYPE_32BIT:
        return end - at >= 4 ? at + 4 : NULL;
    case PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED:
        return read_bytes(at, end, &bytes);
    case WIRE_TYPE_GROUP:
        while (left > 0 && (at = read_varint(at, end, VARINT_MAX_32, &value))) {
            if ((value & 7) == WIRE_TYPE_GROUP_END)
                return value >> 3 == tag >> 3 ? at : NULL;
            at = tc_fields_skip(value, at, end, left - 1);
            if (!at)
                return NULL;
        }
        return NULL;
    default:
        return NULL;
    }
}

static unsigned get_wire_type(ProtobufCType type)
{
    switch (type) {
    case PROTOBUF_C_TYPE_FIXED32:
    case PROTOBUF_C_TYPE_SFIXED32:
    case PROTOBUF_C_TYPE_FLOAT:
        return PROTOBUF_C_WIRE_TYPE_32BIT;
    case PROTOBUF_C_TYPE_FIXED64:
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_DOUBLE:
        return PROTOBUF_C_WIRE_TYPE_64BIT;
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_BYTES:
    case PROTOBUF_C_TYPE_MESSAGE:
        return PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED;
    default:
        return PROTOBUF_C_WIRE_TYPE_VARINT;
    }
}

/* A number of the field's own wire type. */
static const uint8_t *read_number(ProtobufCType type, const uint8_t *at, const uint8_t *end, void *into)
{
    const unsigned wire_type = get_wire_type(type);
    const uint8_t *next = tc_fields_skip(wire_type, at, end, 0);
    uint64_t value = 0;
    if (!next)
        return NULL;
    if (wire_type == PROTOBUF_C_WIRE_TYPE_VARINT)
        (void)read_varint(at, end, VARINT_MAX_64, &value);
    else
        value = tc_load_le(at, (size_t)(next - at));
    if (type == PROTOBUF_C_TYPE_SINT32)
        value = (uint32_t)value;
    if (type == PROTOBUF_C_TYPE_SINT32 || type == PROTOBUF_C_TYPE_SINT64) /* 0, -1, 1, -2 … */
        value = value >> 1 ^ (0 - (value & 1));
    if (type == PROTOBUF_C_TYPE_BOOL)
        *(protobuf_c_boolean *)into = value != 0;
    else if (type == PROTOBUF_C_TYPE_INT64 || type == PROTOBUF_C_TYPE_UINT64 || type == PROTOBUF_C_TYPE_SINT64 ||
             wire_type == PROTOBUF_C_WIRE_TYPE_64BIT)
        *(uint64_t *)into = value;
    else
        *(uint32_t *)into = (uint32_t)value;
    return next;
}

static bool read_payload(struct reader *r, const ProtobufCFieldDescriptor *field, struct tc_slice bytes, unsigned left,
                         void *into)
{
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        ProtobufCMessage **message = into;
        if (!*message)
            *message = tc_fields_make(field->descriptor, r->arena);
        r->is_full = r->is_full || !*message;
        return *message && left > 0 && read_message(r, bytes, left - 1, *message);
    }
    const bool is_text = field->type == PROTOBUF_C_TYPE_STRING;
    uint8_t *copy = (uint8_t *)(uintptr_t)bytes.data;
    if (is_text || (!r->borrows && bytes.len > 0)) {
        copy = allocate(r, bytes.len + 1);
        if (!copy)
            return false;
        memcpy(copy, bytes.data, bytes.len);
        copy[bytes.len] = 0;
    }
    if (is_text)
        *(char **)into = (char *)copy;
    else
        *(ProtobufCBinaryData *)into = (ProtobufCBinaryData){bytes.len, bytes.len > 0 ? copy : NULL};
    return true;
}

/* ---- lists ---- */

/* How many elements a list of `count` has room for: it doubles, and its room need not be stored. */
static size_t get_room(size_t count)
{
    size_t room = count > 0;
    while (room < count)
        room *= 2;
    return room;
}

/* Room for `more` zeroed elements at the end of a list; NULL: no memory. */
static uint8_t *extend_list(struct reader *r, void **list, size_t count, size_t more, size_t size)
{
    if (get_room(count) < count + more) {
        uint8_t *wider = allocate(r, get_room(count + more) * size);
        if (!wider)
            return NULL;
        if (count > 0)
            memcpy(wider, *list, count * size);
        *list = wider;
    }
    uint8_t *first = (uint8_t *)*list + count * size;
    memset(first, 0, more * size);
    return first;
}

/* Numbers in one field. */
static const uint8_t *read_packed(struct reader *r, const ProtobufCFieldDescriptor *field, const uint8_t *at,
                                  const uint8_t *end, ProtobufCMessage *message)
{
    size_t *count = (size_t *)(void *)((uint8_t *)message + field->quantifier_offset);
    void *list = (uint8_t *)message + field->offset;
    const size_t size = tc_fields_element_size(field);
    struct tc_slice bytes;
    const uint8_t *next = read_bytes(at, end, &bytes), *stop = next;
    size_t more = 0;
    if (!next)
        return NULL;
    for (at = bytes.data; at < stop; more++) {
        at = tc_fields_skip(get_wire_type(field->type), at, stop, 0);
        if (!at)
            return NULL;
    }
    uint8_t *into = more > 0 ? extend_list(r, list, *count, more, size) : NULL;
    if (more > 0 && !into)
        return NULL;
    for (at = bytes.data; at < stop; into += size)
        at = read_number(field->type, at, stop, into);
    *count += more;
    return next;
}

/* ---- fields ---- */

static const uint8_t *keep_unknown(struct reader *r, uint64_t tag, const uint8_t *at, const uint8_t *end, unsigned left,
                                   ProtobufCMessage *message)
{
    const uint8_t *next = tc_fields_skip(tag, at, end, left);
    void *list = message->unknown_fields;
    if (!next)
        return NULL;
    ProtobufCMessageUnknownField *unknown =
        (void *)extend_list(r, &list, message->n_unknown_fields, 1, sizeof *unknown);
    const struct tc_slice value = {at, (size_t)(next - at)};
    const struct tc_slice kept = r->borrows ? value : tc_arena_copy(r->arena, value);
    r->is_full = r->is_full || !kept.data;
    if (!unknown || !kept.data)
        return NULL;
    *unknown = (ProtobufCMessageUnknownField){
        .tag = (uint32_t)(tag >> 3), .wire_type = tag & 7, .len = kept.len, .data = (uint8_t *)(uintptr_t)kept.data};
    message->unknown_fields = list;
    message->n_unknown_fields++;
    return next;
}

/* Notes that a single field is there. The value of a oneof's other field is forgotten. */
static void mark_present(const ProtobufCFieldDescriptor *field, ProtobufCMessage *message)
{
    void *mark = (uint8_t *)message + field->quantifier_offset;
    if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) {
        if (*(uint32_t *)mark != field->id)
            memset((uint8_t *)message + field->offset, 0, sizeof(ProtobufCBinaryData));
        *(uint32_t *)mark = field->id;
    } else if (field->quantifier_offset > 0) {
        *(protobuf_c_boolean *)mark = 1;
    }
}

static const uint8_t *read_field(struct reader *r, const ProtobufCFieldDescriptor *field, const uint8_t *at,
                                 const uint8_t *end, unsigned left, ProtobufCMessage *message)
{
    void *into = (uint8_t *)message + field->offset;
    const bool is_number = field->type < PROTOBUF_C_TYPE_STRING;
    struct tc_slice bytes;
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        size_t *count = (size_t *)(void *)((uint8_t *)message + field->quantifier_offset);
        into = extend_list(r, into, *count, 1, tc_fields_element_size(field));
        if (!into)
            return NULL;
        ++*count;
    } else {
        mark_present(field, message);
    }
    if (is_number)
        return read_number(field->type, at, end, into);
    at = read_bytes(at, end, &bytes);
    return at && read_payload(r, field, bytes, left, into) ? at : NULL;
}

const ProtobufCFieldDescriptor *tc_fields_of_tag(const ProtobufCMessageDescriptor *type, uint64_t tag)
{
    const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field(type, (unsigned)(tag >> 3));
    if (!field || (tag & 7) == get_wire_type(field->type))
        return field;
    const bool is_packed = (tag & 7) == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED && field->type < PROTOBUF_C_TYPE_STRING;
    return is_packed && field->label == PROTOBUF_C_LABEL_REPEATED ? field : NULL;
}

/* Adds the fields in `bytes` to a message. False: malformed, nested too deep, or no memory. */
static bool read_message(struct reader *r, struct tc_slice bytes, unsigned left, ProtobufCMessage *message)
{
    const uint8_t *at = bytes.data, *end = bytes.len > 0 ? at + bytes.len : at;
    while (at < end) {
        uint64_t tag;
        at = read_varint(at, end, VARINT_MAX_32, &tag);
        if (!at || tag >> 3 == 0 || tag > UINT32_MAX)
            return false;
        const ProtobufCFieldDescriptor *field = tc_fields_of_tag(message->descriptor, tag);
        if (!field)
            at = keep_unknown(r, tag, at, end, left, message);
        else if ((tag & 7) == get_wire_type(field->type))
            at = read_field(r, field, at, end, left, message);
        else
            at = read_packed(r, field, at, end, message);
        if (!at)
            return false;
    }
    return true;
}

int tc_fields_unpack_made(const ProtobufCMessageDescriptor *descriptor, struct tc_slice bytes, struct tc_arena *arena,
                          bool borrows, ProtobufCMessage **base)
{
    struct reader r = {.arena = arena, .borrows = borrows};
    ProtobufCMessage *message = tc_fields_make(descriptor, arena);
    if (!message)
        return TC_ELIMIT;
    if (!read_message(&r, bytes, TC_FIELDS_DEPTH_MADE_MAX, message))
        return r.is_full ? TC_ELIMIT : TC_EMALFORMED;
    *base = message;
    return 0;
}
