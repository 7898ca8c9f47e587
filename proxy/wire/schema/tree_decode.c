/* From values to messages. The input is copied into the arena once, and messages point into that copy. The tree is
 * needed only while they are made, and has an arena of its own. */
#include "json.h"
#include "tree.h"

#include <string.h>

/* A message remembers its bytes as an unknown field with this number: these are copied with it, and no function that
 * reads fields by name shows them. */
#define SOURCE_TAG ((1u << 29) - 1)

struct maker {
    const struct tc_syntax *syntax;
    struct tc_arena *arena;
    bool is_bare;      /* also an object becomes the field "value" */
    unsigned spelling; /* of the message around it */
};

static int make_message(const struct maker *m, const ProtobufCMessageDescriptor *type, const struct tc_tree *value,
                        ProtobufCMessage **out);
static int store_single(const struct maker *m, ProtobufCMessage *message, const ProtobufCFieldDescriptor *field,
                        const struct tc_tree *value);

/* Null is a variant without a field. */
static int make_variant(const struct maker *m, const ProtobufCMessageDescriptor *type, const struct tc_tree *value,
                        ProtobufCMessage **out)
{
    *out = tc_fields_make(type, m->arena);
    if (!*out)
        return TC_ELIMIT;
    for (unsigned i = 0; i < type->n_fields; i++)
        if (TC_TREE_KINDS(&type->fields[i]) & value->kind)
            return store_single(m, *out, &type->fields[i], value);
    return value->kind == TC_TREE_NULL ? 0 : TC_EMALFORMED;
}

/* Stores a value where a field, or an element of one, has it. TC_EMALFORMED: the field is for other kinds. */
static int store(const struct maker *m, const ProtobufCFieldDescriptor *field, const struct tc_tree *value, void *into)
{
    const unsigned kinds = TC_TREE_KINDS(field);
    if (field->flags & TC_FIELDS_FLAG_VARIANT)
        return make_variant(m, field->descriptor, value, into);
    if (kinds != TC_TREE_TEXT && !(kinds & value->kind))
        return TC_EMALFORMED;
    if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        return make_message(m, field->descriptor, value, into);
    if (field->type == PROTOBUF_C_TYPE_BOOL) {
        *(protobuf_c_boolean *)into = value->number != 0;
    } else if (field->type != PROTOBUF_C_TYPE_BYTES) {
        *(uint64_t *)into = value->number;
    } else {
        const struct tc_slice bytes = kinds == TC_TREE_TEXT ? value->text : m->syntax->read(value, m->arena);
        *(ProtobufCBinaryData *)into = (ProtobufCBinaryData){bytes.len, (uint8_t *)bytes.data};
        return bytes.data ? 0 : TC_ELIMIT;
    }
    return 0;
}

static int store_single(const struct maker *m, ProtobufCMessage *message, const ProtobufCFieldDescriptor *field,
                        const struct tc_tree *value)
{
    if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
        memcpy((uint8_t *)message + field->quantifier_offset, &field->id, sizeof field->id);
    return store(m, field, value, (uint8_t *)message + field->offset);
}

static int store_list(const struct maker *m, ProtobufCMessage *message, const ProtobufCFieldDescriptor *field,
                      const struct tc_tree *array)
{
    const size_t size = tc_fields_element_size(field), count = array->count;
    if (array->kind != TC_TREE_ARRAY)
        return TC_EMALFORMED;
    uint8_t *list = tc_arena_alloc(m->arena, count * size);
    struct tc_tree_elements elements = tc_tree_elements(m->syntax, array);
    int rc = list ? 0 : TC_ELIMIT;
    memcpy((uint8_t *)message + field->offset, (const void *)&list, sizeof list);
    memcpy((uint8_t *)message + field->quantifier_offset, &count, sizeof count);
    for (size_t i = 0; rc == 0 && i < count; i++)
        rc = store(m, field, tc_tree_next(&elements), list + i * size);
    return rc;
}

static int store_member(const struct maker *m, ProtobufCMessage *message, const ProtobufCFieldDescriptor *field,
                        const struct tc_tree *member)
{
    memset((uint8_t *)message + field->offset, 0, sizeof(ProtobufCBinaryData)); /* a name may come twice */
    memset((uint8_t *)message + field->quantifier_offset, 0, sizeof(size_t));
    if (member->kind == TC_TREE_NULL)
        return 0;
    return field->label == PROTOBUF_C_LABEL_REPEATED ? store_list(m, message, field, member)
                                                     : store_single(m, message, field, member);
}

static void set_source(ProtobufCMessage *message, struct tc_slice source)
{
    *message->unknown_fields = (ProtobufCMessageUnknownField){.tag = SOURCE_TAG,
                                                              .wire_type = PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED,
                                                              .len = source.len,
                                                              .data = (uint8_t *)source.data};
}

struct tc_slice tc_json_source(struct tc_fields fields)
{
    const ProtobufCMessage *message = fields.base;
    if (!message || !tc_tree_syntax(fields.descriptor) || message->n_unknown_fields == 0)
        return (struct tc_slice){NULL, 0};
    return (struct tc_slice){message->unknown_fields->data, message->unknown_fields->len};
}

static int make_message(const struct maker *m, const ProtobufCMessageDescriptor *type, const struct tc_tree *value,
                        ProtobufCMessage **out)
{
    ProtobufCMessage *message = *out = tc_fields_make(type, m->arena);
    ProtobufCMessageUnknownField *source = tc_arena_alloc(m->arena, sizeof *source);
    int rc = 0;
    if (!message || !source)
        return TC_ELIMIT;
    message->n_unknown_fields = 1;
    message->unknown_fields = source;
    set_source(message, value->text);
    if (tc_tree_is_bare(type))
        return store_member(m, message, type->fields, value);
    for (const struct tc_tree *member = value->first; rc == 0 && member; member = member->next) {
        const ProtobufCFieldDescriptor *field = member->field > 0
                                                    ? &type->fields[member->field - 1]
                                                    : tc_fields_find((struct tc_fields){type, message}, member->name);
        rc = field ? store_member(m, message, field, member) : 0;
    }
    return rc;
}

/* `source` lives as long as `arena`. */
static int decode_source(const struct maker *m, const ProtobufCMessageDescriptor *type, struct tc_slice source,
                         struct tc_arena *scratch, struct tc_fields *out)
{
    struct tc_scanner s = tc_tree_scanner(m->syntax, source, TC_TREE_DEPTH_MAX, scratch);
    struct tc_tree value = {0};
    ProtobufCMessage *message;
    if (!tc_tree_scan(&s, 0, &value) || !tc_tree_scan_end(&s))
        return s.rc;
    const bool is_bare = m->is_bare || value.kind != TC_TREE_OBJECT;
    if (type && (tc_tree_syntax(type) != m->syntax || tc_tree_is_bare(type) != is_bare))
        return TC_EMALFORMED;
    if (!type)
        type = tc_tree_make_type(m->syntax, m->spelling | s.spelling, &value, is_bare, m->arena, scratch);
    const int rc = type ? make_message(m, type, &value, &message) : TC_ELIMIT;
    if (rc != 0)
        return rc;
    set_source(message, source); /* with the spaces around it */
    *out = (struct tc_fields){type, message};
    return 0;
}

int tc_tree_decode(const struct tc_syntax *syntax, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                   struct tc_fields *out, size_t *used)
{
    struct tc_arena scratch;
    *out = (struct tc_fields){NULL, NULL};
    if (bytes.len > TC_LARGE_FRAME_MAX)
        return TC_ELIMIT;
    if (used) {
        struct tc_scanner s = tc_tree_scanner(syntax, bytes, 0, NULL);
        if (!tc_tree_scan(&s, 0, &(struct tc_tree){0}))
            return s.rc;
        *used = bytes.len = (size_t)(s.at - bytes.data);
    }
    const struct tc_slice source = tc_arena_copy(arena, bytes);
    if (!source.data)
        return TC_ELIMIT;
    tc_arena_init(&scratch, 2 * TC_MESSAGE_ARENA_MAX);
    const int rc = decode_source(&(struct maker){syntax, arena, false, 0}, type, source, &scratch, out);
    tc_arena_free(&scratch);
    return rc;
}

int tc_tree_decode_bare(struct tc_fields outer, struct tc_slice text, struct tc_arena *arena, struct tc_fields *out)
{
    const struct maker m = {tc_tree_syntax(outer.descriptor), arena, true, tc_tree_spelling(outer)};
    struct tc_arena scratch;
    tc_arena_init(&scratch, 2 * TC_MESSAGE_ARENA_MAX);
    const int rc = decode_source(&m, NULL, text, &scratch, out);
    tc_arena_free(&scratch);
    return rc;
}

const void *tc_tree_find(const struct tc_schema *schema, const char *name)
{
    return NULL;
}

void tc_tree_free(struct tc_schema *schema)
{
}
