/* From messages to text. The text that a message came from is written again, and only what differs is replaced. */
#include "json_parts.h"
#include "output.h"

#include <stdio.h>
#include <string.h>

#define LEVELS 2 /* members, and the elements of those that are arrays */

static bool put_word(struct tc_output *out, const char *word)
{
    return tc_output_put(out, word, strlen(word));
}

/* What stands between two places of one text. */
static bool put_between(struct tc_output *out, const uint8_t *from, const uint8_t *to)
{
    return tc_output_put(out, from, (size_t)(to - from));
}

static const uint8_t *end_of(const struct tc_json_value *value)
{
    return value->text.data + value->text.len;
}

static void put_string(struct tc_output *out, const char *text)
{
    char escape[8];
    put_word(out, "\"");
    while (*text) {
        size_t plain = strcspn(text, "\"\\\x01\x02\x03\x04\x05\x06\x07\x08\x09\x0a\x0b\x0c\x0d\x0e\x0f\x10\x11\x12\x13"
                                     "\x14\x15\x16\x17\x18\x19\x1a\x1b\x1c\x1d\x1e\x1f");
        tc_output_put(out, text, plain);
        text += plain;
        if (!*text)
            break;
        const unsigned char c = (unsigned char)*text++;
        snprintf(escape, sizeof escape, c < 0x20 ? "\\u%04x" : "\\%c", c);
        put_word(out, escape);
    }
    put_word(out, "\"");
}

/* ---- values ---- */

static bool put_message(struct tc_output *out, struct tc_fields fields, struct tc_slice original);

static void put_json_text(struct tc_output *out, const char *text)
{
    struct tc_json_value value;
    const struct tc_slice bytes = {(const uint8_t *)text, strlen(text)};
    const int rc = tc_json_scan(bytes, 0, out->arena, &value);
    if (rc != 0 || *tc_json_skip(end_of(&value), bytes.data + bytes.len))
        tc_output_fail(out, TC_EUSAGE);
    else
        tc_output_put(out, text, bytes.len);
}

/* Whether `text` writes the value that the field has at `from`. */
static bool is_same(struct tc_output *out, const ProtobufCFieldDescriptor *field, const void *from,
                    const struct tc_json_value *text)
{
    size_t len;
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        const char *current = *(const char *const *)from;
        if (!current || text->kind != TC_JSON_STRING || field->flags & TC_JSON_FLAG_TEXT)
            return false;
        const char *old = tc_json_unescape(text->text, out->arena, &len);
        return old ? strcmp(old, current) == 0 : tc_output_fail(out, TC_ELIMIT);
    }
    if (field->type == PROTOBUF_C_TYPE_BOOL)
        return text->kind == TC_JSON_BOOL && text->number == (*(const protobuf_c_boolean *)from != 0);
    const unsigned large = field->type == PROTOBUF_C_TYPE_UINT64 ? TC_JSON_LARGE : TC_JSON_NEGATIVE;
    return (text->kind & (TC_JSON_NATURAL | large)) && text->number == *(const uint64_t *)from;
}

/* A value, or an element; `old`: what stood there, or NULL. */
static bool put_value(struct tc_output *out, const ProtobufCFieldDescriptor *field, const void *from,
                      const struct tc_json_value *old)
{
    char number[24];
    const char *text;
    if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        return put_message(out, (struct tc_fields){field->descriptor, *(void *const *)from},
                           (struct tc_slice){NULL, 0});
    if (old && is_same(out, field, from, old))
        return tc_output_put(out, old->text.data, old->text.len);
    switch (field->type) {
    case PROTOBUF_C_TYPE_BOOL:
        return put_word(out, *(const protobuf_c_boolean *)from ? "true" : "false");
    case PROTOBUF_C_TYPE_INT64:
        snprintf(number, sizeof number, "%lld", *(const long long *)from);
        return put_word(out, number);
    case PROTOBUF_C_TYPE_UINT64:
        snprintf(number, sizeof number, "%llu", *(const unsigned long long *)from);
        return put_word(out, number);
    default:
        text = *(const char *const *)from;
        if (field->flags & TC_JSON_FLAG_TEXT)
            put_json_text(out, text ? text : "");
        else
            put_string(out, text ? text : "");
        return out->rc == 0;
    }
}

/* The members or elements of a value, by position. */
static const struct tc_json_value **list_parts(struct tc_output *out, const struct tc_json_value *value)
{
    const struct tc_json_value **parts = tc_arena_alloc(out->arena, value->count * sizeof *parts);
    size_t count = 0;
    for (const struct tc_json_value *part = value->first; parts && part; part = part->next)
        parts[count++] = part;
    if (!parts)
        tc_output_fail(out, TC_ELIMIT);
    return parts;
}

/* What stands before the element at `index`: as in the old array, or as between its last elements. */
static void put_gap(struct tc_output *out, const struct tc_json_value *old, const struct tc_json_value *const *parts,
                    size_t index)
{
    const size_t had = old ? old->count : 0;
    if (index == 0 && had > 0)
        put_between(out, old->text.data, parts[0]->text.data);
    else if (index == 0)
        put_word(out, "[");
    else if (had < 2)
        put_word(out, ",");
    else if (index < had)
        put_between(out, end_of(parts[index - 1]), parts[index]->text.data);
    else
        put_between(out, end_of(parts[had - 2]), parts[had - 1]->text.data);
}

/* `old`: the array that was read, or NULL. */
static bool put_list(struct tc_output *out, const ProtobufCFieldDescriptor *field, const uint8_t *list, size_t count,
                     const struct tc_json_value *old)
{
    const size_t size = tc_fields_element_size(field), had = old ? old->count : 0;
    const struct tc_json_value **parts = had > 0 ? list_parts(out, old) : NULL;
    if (count == 0)
        return old && had == 0 ? tc_output_put(out, old->text.data, old->text.len) : put_word(out, "[]");
    if (had > 0 && !parts)
        return false;
    for (size_t i = 0; i < count; i++, list += size) {
        /* The element that was at this place, or, since others may have been removed or added, as far from the end. */
        const struct tc_json_value *near = i < had ? parts[i] : NULL;
        const struct tc_json_value *far = i + had >= count ? parts[i + had - count] : NULL;
        const bool is_near = near && (field->type == PROTOBUF_C_TYPE_MESSAGE || is_same(out, field, list, near));
        put_gap(out, old, parts, i);
        if (!put_value(out, field, list, is_near ? near : far))
            return false;
    }
    return had > 0 ? put_between(out, end_of(parts[had - 1]), end_of(old)) : put_word(out, "]");
}

/* ---- members ---- */

static bool is_present(struct tc_fields fields, const ProtobufCFieldDescriptor *field)
{
    const void *quantifier = tc_fields_at(&fields, field->quantifier_offset);
    if (field->label == PROTOBUF_C_LABEL_REPEATED)
        return *(const size_t *)quantifier > 0;
    if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        return *(void **)tc_fields_at(&fields, field->offset) != NULL;
    return *(const uint32_t *)quantifier == field->id;
}

/* The value of a field; `old`: the member that was read, or NULL. */
static bool put_field(struct tc_output *out, struct tc_fields fields, const ProtobufCFieldDescriptor *field,
                      const struct tc_json_value *old)
{
    const void *from = tc_fields_at(&fields, field->offset);
    const bool is_list = field->label == PROTOBUF_C_LABEL_REPEATED;
    if (!is_present(fields, field) && (!is_list || (old && old->kind == TC_JSON_NULL)))
        return put_word(out, "null");
    if (!is_list)
        return put_value(out, field, from, old);
    return put_list(out, field, *(const uint8_t *const *)from,
                    *(size_t *)tc_fields_at(&fields, field->quantifier_offset),
                    old && old->kind == TC_JSON_ARRAY ? old : NULL);
}

/* The object in a text. A value alone is the only member of one. */
struct object {
    struct tc_slice text;
    struct tc_json_value value, holder;
    const struct tc_json_value **parts;   /* its members, */
    const struct tc_json_value **members; /* and for each field the one that counts: the last with its name; or NULL */
    size_t count;
};

static bool read_object(struct tc_output *out, struct tc_fields fields, struct tc_slice text, struct object *object)
{
    const ProtobufCMessageDescriptor *type = fields.descriptor;
    const bool bare = tc_json_is_bare(type);
    *object = (struct object){.text = text};
    const int rc = tc_json_scan(text, LEVELS, out->arena, &object->value);
    if (rc != 0 || bare == (object->value.kind == TC_JSON_OBJECT))
        return tc_output_fail(out, rc ? rc : TC_EUSAGE);
    object->value.name = "value";
    object->holder = (struct tc_json_value){.kind = TC_JSON_OBJECT, .count = 1, .first = &object->value};
    const struct tc_json_value *parent = bare ? &object->holder : &object->value;
    object->count = parent->count;
    object->parts = list_parts(out, parent);
    object->members = tc_arena_zalloc(out->arena, type->n_fields * sizeof *object->members);
    if (!object->parts || !object->members)
        return tc_output_fail(out, TC_ELIMIT);
    for (size_t i = 0; i < object->count; i++) {
        const char *name = object->parts[i]->name;
        const ProtobufCFieldDescriptor *field = name ? tc_fields_find(fields, name) : NULL;
        if (field)
            object->members[field - type->fields] = object->parts[i];
    }
    return true;
}

/* Fields that the text has no member for, behind its last member and spaced as that one is. */
static void put_new_members(struct tc_output *out, struct tc_fields fields, const struct object *object)
{
    const ProtobufCMessageDescriptor *type = fields.descriptor;
    const struct tc_json_value *last = object->count > 0 ? object->parts[object->count - 1] : NULL;
    const uint8_t *gap = object->value.text.data; /* the bracket or comma before the last member */
    if (object->count > 1) {
        const uint8_t *from = end_of(object->parts[object->count - 2]);
        gap = memchr(from, ',', (size_t)(last->name_text - from));
    }
    bool is_first = !last;
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        if (object->members[i] || !is_present(fields, field))
            continue;
        put_word(out, is_first ? "" : ",");
        is_first = false;
        if (last)
            put_between(out, gap + 1, last->name_text);
        put_string(out, field->name);
        if (last)
            put_between(out, last->name_text + last->name_size, last->text.data);
        else
            put_word(out, ":");
        put_field(out, fields, field, NULL);
    }
}

static bool put_message(struct tc_output *out, struct tc_fields fields, struct tc_slice original)
{
    struct object object;
    const bool bare = tc_json_is_bare(fields.descriptor);
    struct tc_slice text = tc_json_source(fields);
    if (text.len == 0)
        text = original;
    if (text.len == 0)
        text = (struct tc_slice){(const uint8_t *)(bare ? "null" : "{}"), bare ? 4 : 2};
    if (!read_object(out, fields, text, &object))
        return false;
    const uint8_t *from = text.data;
    for (size_t i = 0; i < object.count; i++) {
        const struct tc_json_value *member = object.parts[i];
        const ProtobufCFieldDescriptor *field = member->name ? tc_fields_find(fields, member->name) : NULL;
        if (!field || object.members[field->id - 1] != member)
            continue;
        put_between(out, from, member->text.data);
        put_field(out, fields, field, member);
        from = end_of(member);
    }
    if (!bare) {
        const uint8_t *last = object.count > 0 ? end_of(object.parts[object.count - 1]) : object.value.text.data + 1;
        put_between(out, from, last);
        put_new_members(out, fields, &object);
        from = last;
    }
    return put_between(out, from, text.data + text.len);
}

/* ---- interface ---- */

int tc_json_member(struct tc_fields fields, const char *name, struct tc_arena *arena, struct tc_slice *text)
{
    struct tc_output out = {.arena = arena};
    struct object object;
    const ProtobufCFieldDescriptor *field = tc_fields_find(fields, name);
    struct tc_slice source = tc_json_source(fields);
    const struct tc_json_value *member = NULL;
    *text = (struct tc_slice){NULL, 0};
    if (!field)
        return TC_ENOT_FOUND;
    if (!tc_json_is_type(fields.descriptor))
        return TC_EUSAGE;
    if (source.len > 0) {
        if (!read_object(&out, fields, source, &object))
            return out.rc;
        member = object.members[field->id - 1];
    }
    if (!member && !is_present(fields, field))
        return TC_ENOT_FOUND;
    put_field(&out, fields, field, member);
    return tc_output_finish(&out, text);
}

static int encode(const struct tc_schema *schema, struct tc_fields fields, struct tc_slice original,
                  struct tc_arena *arena, struct tc_slice *bytes)
{
    struct tc_output out = {.arena = arena};
    *bytes = (struct tc_slice){NULL, 0};
    if (!fields.base || !tc_json_is_type(fields.descriptor))
        return TC_EUSAGE;
    put_message(&out, fields, original);
    return tc_output_finish(&out, bytes);
}

static const void *find(const struct tc_schema *schema, const char *name)
{
    return NULL;
}

static void free_schema(struct tc_schema *schema)
{
}

const struct tc_codec_class tc_json_codec = {.describes_itself = true,
                                             .name = "json",
                                             .find = find,
                                             .decode = tc_json_decode,
                                             .encode = encode,
                                             .free = free_schema};
