/* From values to messages. */
#include "json_parts.h"
#include "proxy/base/cursor.h"

#include <string.h>

/* Objects in arrays in objects …: two values for each message. */
#define LEVELS (2 * TC_FIELDS_DEPTH_MAX + 2)

#define VARINT_MAX 5 /* bytes, for a length of at most TC_FRAME_MAX */

static ProtobufCMessage *make_message(const ProtobufCMessageDescriptor *type, const struct tc_json_value *object,
                                      struct tc_slice source, struct tc_arena *arena);

static char *copy_text(struct tc_slice text, struct tc_arena *arena)
{
    char *copy = tc_arena_alloc(arena, text.len + 1);
    if (!copy)
        return NULL;
    memcpy(copy, text.data, text.len);
    copy[text.len] = '\0';
    return copy;
}

/* Stores a value where a field, or an element of one, has it. */
static bool store(const ProtobufCFieldDescriptor *field, const struct tc_json_value *value, struct tc_arena *arena,
                  void *into)
{
    size_t len;
    void *made;
    switch (field->type) {
    case PROTOBUF_C_TYPE_BOOL:
        *(protobuf_c_boolean *)into = value->number != 0;
        return true;
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_UINT64:
        *(uint64_t *)into = value->number;
        return true;
    case PROTOBUF_C_TYPE_MESSAGE:
        made = make_message(field->descriptor, value, value->text, arena);
        break;
    default:
        made = field->flags & TC_JSON_FLAG_TEXT ? copy_text(value->text, arena)
                                                : tc_json_unescape(value->text, arena, &len);
    }
    *(void **)into = made;
    return made != NULL;
}

static bool store_list(const ProtobufCFieldDescriptor *field, const struct tc_json_value *array, struct tc_arena *arena,
                       void *into, size_t *count)
{
    const size_t size = tc_fields_element_size(field);
    uint8_t *list = tc_arena_alloc(arena, array->count * size);
    if (!list)
        return false;
    *(void **)into = list;
    *count = array->count;
    for (const struct tc_json_value *element = array->first; element; element = element->next, list += size)
        if (!store(field, element, arena, list))
            return false;
    return true;
}

static bool store_member(ProtobufCMessage *message, const struct tc_json_value *member, struct tc_arena *arena)
{
    const ProtobufCFieldDescriptor *field = &message->descriptor->fields[member->field - 1];
    uint8_t *into = (uint8_t *)message + field->offset, *quantifier = (uint8_t *)message + field->quantifier_offset;
    const bool is_list = field->label == PROTOBUF_C_LABEL_REPEATED;
    *(void **)(void *)into = NULL; /* a member with the same name may have been there */
    *(size_t *)(void *)quantifier = 0;
    if (member->kind == TC_JSON_NULL)
        return true;
    if (is_list)
        return store_list(field, member, arena, into, (size_t *)(void *)quantifier);
    if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
        *(uint32_t *)(void *)quantifier = field->id;
    return store(field, member, arena, into);
}

/* The text of a message as an unknown field of it, whose data begin with their length as a varint. */
static ProtobufCMessageUnknownField *make_source(struct tc_slice source, struct tc_arena *arena)
{
    ProtobufCMessageUnknownField *field = tc_arena_alloc(arena, sizeof *field);
    const size_t size = source.len + VARINT_MAX;
    uint8_t *data = tc_arena_alloc(arena, size);
    if (!field || !data)
        return NULL;
    struct tc_writer writer = tc_writer_into(data, size);
    tc_writer_varint(&writer, source.len);
    tc_writer_slice(&writer, source);
    *field = (ProtobufCMessageUnknownField){.tag = TC_JSON_SOURCE_TAG,
                                            .wire_type = PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED,
                                            .len = tc_writer_bytes(&writer).len,
                                            .data = data};
    return field;
}

struct tc_slice tc_json_source(struct tc_fields fields)
{
    const ProtobufCMessage *message = fields.base;
    for (unsigned i = 0; message && i < message->n_unknown_fields; i++) {
        const ProtobufCMessageUnknownField *field = &message->unknown_fields[i];
        struct tc_cursor cursor = tc_cursor_over((struct tc_slice){field->data, field->len});
        if (field->tag == TC_JSON_SOURCE_TAG && tc_cursor_varint(&cursor) > 0)
            return tc_cursor_rest(&cursor);
    }
    return (struct tc_slice){NULL, 0};
}

static ProtobufCMessage *make_message(const ProtobufCMessageDescriptor *type, const struct tc_json_value *object,
                                      struct tc_slice source, struct tc_arena *arena)
{
    ProtobufCMessage *message = tc_arena_zalloc(arena, type->sizeof_message);
    ProtobufCMessageUnknownField *text = make_source(source, arena);
    if (!message || !text)
        return NULL;
    *message = (ProtobufCMessage){.descriptor = type, .n_unknown_fields = 1, .unknown_fields = text};
    for (const struct tc_json_value *member = object->first; member; member = member->next)
        if (member->field > 0 && !store_member(message, member, arena))
            return NULL;
    return message;
}

int tc_json_decode(const struct tc_schema *schema, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                   struct tc_fields *out, size_t *used)
{
    struct tc_json_value value;
    *out = (struct tc_fields){NULL, NULL};
    if (bytes.len > TC_FRAME_MAX)
        return TC_ELIMIT;
    const int rc = tc_json_scan(bytes, LEVELS, arena, &value);
    if (rc != 0)
        return rc;
    const uint8_t *end = value.text.data + value.text.len;
    if (used)
        *used = (size_t)(end - bytes.data);
    else if (tc_json_skip(end, bytes.data + bytes.len) != bytes.data + bytes.len)
        return TC_EMALFORMED;
    const struct tc_slice source = {bytes.data, used ? *used : bytes.len};
    const bool bare = value.kind != TC_JSON_OBJECT;
    struct tc_json_value holder = {.kind = TC_JSON_OBJECT, .count = 1, .first = &value};
    value.name = "value";
    const ProtobufCMessageDescriptor *made = type;
    if (!type)
        made = tc_json_make_type(bare ? &holder : &value, bare, 0, arena);
    else if (!tc_json_is_type(type) || tc_json_is_bare(type) != bare || !tc_json_fit(bare ? &holder : &value, type))
        return TC_EMALFORMED;
    out->base = made ? make_message(made, bare ? &holder : &value, source, arena) : NULL;
    out->descriptor = out->base ? made : NULL;
    return out->base ? 0 : TC_ELIMIT;
}
