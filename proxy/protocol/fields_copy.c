/* Deep copies. Messages of generated types are packed and unpacked. Those of types that were made at run time are
 * copied field by field, as they need not be valid protobuf. */
#include "fields.h"
#include "fields_alloc.h"

#include <string.h>

/* A message of JSON or MessagePack keeps its source as an unknown field, and its parts point into that. They point
 * into the copy in the same way, so that the bytes are copied once, whatever the depth is. */
struct region {
    struct tc_slice from, to;
};

static ProtobufCMessage *copy_message(const ProtobufCMessage *message, struct region region, struct tc_arena *arena);

/* Replaces `*data` by its copy. False, here and below: the arena is full. */
static bool copy_bytes(uint8_t **data, size_t len, const struct region *region, struct tc_arena *arena)
{
    const size_t offset = (uintptr_t)*data - (uintptr_t)region->from.data;
    if (len == 0)
        *data = NULL;
    else if (offset < region->from.len && len <= region->from.len - offset)
        *data = (uint8_t *)region->to.data + offset;
    else
        *data = (uint8_t *)tc_arena_copy(arena, (struct tc_slice){*data, len}).data;
    return len == 0 || *data;
}

/* Replaces what the value at `at` points to by a copy. */
static bool copy_element(const ProtobufCFieldDescriptor *field, void *at, const struct region *region,
                         struct tc_arena *arena)
{
    ProtobufCBinaryData *bytes = at;
    void **pointer = at;
    if (field->type == PROTOBUF_C_TYPE_BYTES)
        return copy_bytes(&bytes->data, bytes->len, region, arena);
    if (!*pointer || *pointer == field->default_value)
        return true;
    if (field->type == PROTOBUF_C_TYPE_STRING)
        return copy_bytes(at, strlen(*pointer) + 1, region, arena);
    *pointer = copy_message(*pointer, *region, arena);
    return *pointer != NULL;
}

static bool copy_field(struct tc_fields copy, const ProtobufCFieldDescriptor *field, const struct region *region,
                       struct tc_arena *arena)
{
    const void *quantifier = tc_fields_at(&copy, field->quantifier_offset);
    void *at = tc_fields_at(&copy, field->offset);
    const bool is_number = field->type < PROTOBUF_C_TYPE_STRING;
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        const bool is_other =
            (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) && *(const uint32_t *)quantifier != field->id;
        return is_number || is_other || copy_element(field, at, region, arena);
    }
    const size_t size = tc_fields_element_size(field), count = *(const size_t *)quantifier;
    uint8_t **list = at;
    bool is_done = copy_bytes(list, count * size, &(struct region){0}, arena);
    for (size_t i = 0; is_done && !is_number && *list && i < count; i++)
        is_done = copy_element(field, *list + i * size, region, arena);
    return is_done;
}

static ProtobufCMessage *copy_message(const ProtobufCMessage *message, struct region region, struct tc_arena *arena)
{
    const ProtobufCMessageDescriptor *type = message->descriptor;
    const size_t unknown_size = message->n_unknown_fields * sizeof *message->unknown_fields;
    ProtobufCMessage *copy = tc_arena_alloc(arena, type->sizeof_message);
    if (!copy)
        return NULL;
    memcpy(copy, message, type->sizeof_message);
    if (!copy_bytes((uint8_t **)&copy->unknown_fields, unknown_size, &(struct region){0}, arena))
        return NULL;
    for (unsigned i = 0; copy->unknown_fields && i < copy->n_unknown_fields; i++) {
        ProtobufCMessageUnknownField *unknown = &copy->unknown_fields[i];
        if (!copy_bytes(&unknown->data, unknown->len, &region, arena))
            return NULL;
        region = (struct region){{message->unknown_fields[i].data, unknown->len}, {unknown->data, unknown->len}};
    }
    for (unsigned i = 0; i < type->n_fields; i++)
        if (!copy_field((struct tc_fields){type, copy}, &type->fields[i], &region, arena))
            return NULL;
    return copy;
}

struct tc_fields tc_fields_copy(struct tc_fields fields, struct tc_arena *arena)
{
    const ProtobufCMessageDescriptor *type = fields.descriptor;
    struct tc_slice bytes;
    ProtobufCMessage *base = NULL;
    if (fields.base && !type->message_init)
        base = copy_message(fields.base, (struct region){0}, arena);
    else if (!fields.base || tc_fields_pack(fields.base, arena, &bytes) != 0 ||
             tc_fields_unpack(type, bytes, arena, &base) != 0)
        base = NULL;
    return (struct tc_fields){type, base};
}
