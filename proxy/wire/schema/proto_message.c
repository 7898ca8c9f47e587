/* Message types, enums and their fields. Where the language is stricter than reading messages requires, this reader is
 * not: the label that proto2 demands may lack. */
#include "proto_parts.h"
#include "proxy/base/bytes.h"

#include <string.h>

/* ---- names ---- */

/* "SCOPE.TEXT", kept as long as the schema. "": too long, or no memory; the error is set. */
static const char *join_names(struct tc_proto_reader *r, const char *scope, struct tc_slice text)
{
    const char *joined = "";
    if (strlen(scope) + text.len + 2 > TC_PROTO_NAME_MAX)
        tc_proto_fail(&r->words, TC_ELIMIT, "a full name has more than 510 bytes");
    else
        joined = tc_build_text(&r->schema->build, "%s%s%.*s", scope, *scope ? "." : "", (int)text.len,
                               (const char *)text.data);
    if (!joined)
        tc_proto_fail(&r->words, TC_ELIMIT, "the schema takes too much memory");
    return joined ? joined : "";
}

const char *tc_proto_take_name(struct tc_proto_reader *r, const char *scope, const char *what)
{
    if (r->words.now.word != TC_PROTO_NAME) {
        tc_proto_expected(&r->words, what);
        return "";
    }
    const char *name = join_names(r, scope, r->words.now.text);
    tc_proto_next(&r->words);
    return name;
}

/* Blanks may stand between the parts, so these are joined. */
const char *tc_proto_take_path(struct tc_proto_reader *r, const char *what)
{
    struct tc_proto_words *words = &r->words;
    char path[TC_PROTO_NAME_MAX];
    size_t len = 0;
    bool has_more = true;
    if (tc_proto_take_if(words, "."))
        path[len++] = '.';
    while (has_more) {
        const struct tc_slice part = words->now.text;
        if (words->now.word != TC_PROTO_NAME)
            tc_proto_expected(words, what);
        if (part.len + 1 >= sizeof path - len)
            tc_proto_fail(words, TC_ELIMIT, "the name of a type has more than 510 bytes");
        if (words->rc != 0)
            return "";
        memcpy(path + len, part.data, part.len);
        len += part.len;
        tc_proto_next(words);
        has_more = tc_proto_take_if(words, ".");
        if (has_more)
            path[len++] = '.';
    }
    return join_names(r, "", (struct tc_slice){(const uint8_t *)path, len});
}

/* ---- types ---- */

/* Notes a type and declares it to the builder. NULL: an error. */
static struct tc_proto_type *add_type(struct tc_proto_reader *r, const char *name, bool is_enum)
{
    struct tc_proto_type *type = r->words.rc == 0 ? tc_proto_alloc(r, sizeof *type) : NULL;
    if (!type)
        return NULL;
    *type = (struct tc_proto_type){.name = name, .file = r->words.file, .line = r->words.now.line};
    if (is_enum)
        type->enumeration = tc_build_enum(&r->schema->build, name);
    else
        type->message = tc_build_message(&r->schema->build, name);
    if (!type->message && !type->enumeration) {
        tc_proto_fail(&r->words, TC_ELIMIT, "the schema takes too much memory");
        return NULL;
    }
    *r->last_type = type;
    r->last_type = &type->next;
    r->type_count++;
    return type;
}

static void parse_value(struct tc_proto_reader *r, ProtobufCEnumDescriptor *type)
{
    struct tc_proto_features ignored = {0};
    const char *name = tc_proto_take_name(r, "", "the name of an enum's value, or '}'");
    tc_proto_take(&r->words, "=", "'=' after the name of an enum's value");
    const int64_t number = tc_proto_take_number(&r->words, INT32_MIN, INT32_MAX, "a whole number of 32 bits");
    tc_proto_parse_options(&r->words, &ignored, NULL);
    tc_proto_take(&r->words, ";", "';' after an enum's value");
    (void)tc_build_value(&r->schema->build, type, name, (int32_t)number);
}

void tc_proto_parse_enum(struct tc_proto_reader *r, const char *scope)
{
    struct tc_proto_words *words = &r->words;
    tc_proto_next(words);
    const char *name = tc_proto_take_name(r, scope, "the name of an enum");
    struct tc_proto_type *type = add_type(r, name, true);
    tc_proto_take(words, "{", "'{' after the name of an enum");
    while (type && words->rc == 0 && !tc_proto_take_if(words, "}")) {
        if (tc_proto_is(words, "option") || tc_proto_is(words, "reserved") || tc_proto_is(words, ";"))
            tc_proto_skip(words);
        else
            parse_value(r, type->enumeration);
    }
}

/* ---- fields ---- */

/* NULL: an error. */
static struct tc_proto_field *add_field(struct tc_proto_reader *r, ProtobufCMessageDescriptor *message)
{
    struct tc_proto_field *field = r->words.rc == 0 ? tc_proto_alloc(r, sizeof *field) : NULL;
    if (!field)
        return NULL;
    field->message = message;
    field->field.file = r->words.file;
    field->field.line = r->words.now.line;
    *r->last_field = field;
    r->last_field = &field->next;
    r->field_count++;
    return field;
}

/* "MyMapEntry" for a map "my_map", as protoc calls its type. */
static const char *name_entry(struct tc_proto_reader *r, const char *scope, const char *field)
{
    char name[TC_PROTO_NAME_MAX + sizeof "Entry"];
    size_t len = 0;
    for (bool is_start = true; *field; field++) {
        const bool is_lower = *field >= 'a' && *field <= 'z';
        if (*field != '_')
            name[len++] = (char)(is_start && is_lower ? *field - 'a' + 'A' : *field);
        is_start = *field == '_';
    }
    memcpy(name + len, "Entry", sizeof "Entry");
    return join_names(r, scope, tc_slice_of(name));
}

/* A map is a repeated message with a key and a value, and implementations write both even if they are 0. */
static void add_entry(struct tc_proto_reader *r, struct tc_proto_field *field, const char *const types[2])
{
    static const char *const names[2] = {"key", "value"};
    const char *name = name_entry(r, field->message->name, field->field.name);
    const struct tc_proto_type *entry = add_type(r, name, false);
    for (uint32_t i = 0; i < 2 && entry; i++) {
        struct tc_proto_field *part = add_field(r, entry->message);
        if (!part)
            return;
        part->type = types[i];
        part->reads_as_zero = true;
        part->field.name = names[i];
        part->field.id = i + 1;
        part->field.label = TC_BUILD_OPTIONAL;
    }
    field->type = name;
    field->is_absolute = true;
}

static void take_map(struct tc_proto_reader *r, const char *types[2])
{
    tc_proto_next(&r->words);
    types[0] = tc_proto_take_path(r, "the type of a map's keys");
    tc_proto_take(&r->words, ",", "',' after the type of a map's keys");
    types[1] = tc_proto_take_path(r, "the type of a map's values");
    tc_proto_take(&r->words, ">", "'>' after the type of a map's values");
}

static void parse_body(struct tc_proto_reader *r, const char *name, bool is_own);

/* A field from its type on. `label`: what stood before it; TC_BUILD_PLAIN: nothing. */
static void parse_field(struct tc_proto_reader *r, ProtobufCMessageDescriptor *message, enum tc_build_label label,
                        unsigned oneof)
{
    struct tc_proto_words *words = &r->words;
    struct tc_proto_features features = r->features;
    struct tc_proto_field *field = add_field(r, message);
    const char *map[2];
    if (!field)
        return;
    field->type = tc_proto_take_path(r, "the type of a field, or '}'");
    const bool is_map = strcmp(field->type, "map") == 0 && tc_proto_is(words, "<");
    const bool is_group = strcmp(field->type, "group") == 0;
    if (is_map)
        take_map(r, map);
    field->field.name = tc_proto_take_name(r, "", "the name of a field");
    tc_proto_take(words, "=", "'=' after the name of a field");
    field->field.id = (uint32_t)tc_proto_take_number(words, 1, TC_BUILD_ID_MAX, "a field's number, 1 to 536870911");
    tc_proto_parse_options(words, &features, field);
    if (label == TC_BUILD_PLAIN && oneof == 0 && !features.is_implicit)
        label = TC_BUILD_OPTIONAL;
    field->field.label = is_map ? TC_BUILD_REPEATED : label;
    field->field.oneof = oneof;
    field->field.is_packed = features.is_packed;
    field->is_delimited = is_group || (features.is_delimited && !is_map);
    if (is_map)
        add_entry(r, field, map);
    if (is_group)
        parse_body(r, join_names(r, message->name, tc_slice_of(field->field.name)), false);
    else
        tc_proto_take(words, ";", "';' after a field");
}

static void parse_oneof(struct tc_proto_reader *r, ProtobufCMessageDescriptor *message, unsigned oneof)
{
    struct tc_proto_words *words = &r->words;
    tc_proto_next(words);
    (void)tc_proto_take_name(r, "", "the name of a oneof");
    tc_proto_take(words, "{", "'{' after the name of a oneof");
    while (words->rc == 0 && !tc_proto_take_if(words, "}")) {
        if (tc_proto_is(words, "option") || tc_proto_is(words, ";"))
            tc_proto_skip(words);
        else
            parse_field(r, message, TC_BUILD_PLAIN, oneof);
    }
}

void tc_proto_skip_visibility(struct tc_proto_words *words)
{
    const bool is_visibility = tc_proto_is(words, "export") || tc_proto_is(words, "local");
    if (is_visibility && (tc_proto_is_before(words, "message") || tc_proto_is_before(words, "enum")))
        tc_proto_next(words);
}

static bool is_ignored(const struct tc_proto_words *words)
{
    static const char *const statements[] = {"option", "reserved", "extensions", "extend", ";"};
    for (size_t i = 0; i < sizeof statements / sizeof *statements; i++)
        if (tc_proto_is(words, statements[i]))
            return true;
    return false;
}

static enum tc_build_label take_label(struct tc_proto_words *words)
{
    if (tc_proto_take_if(words, "repeated"))
        return TC_BUILD_REPEATED;
    /* A required field that is absent all the same must not be there when the message is written again. */
    return tc_proto_take_if(words, "optional") || tc_proto_take_if(words, "required") ? TC_BUILD_OPTIONAL
                                                                                      : TC_BUILD_PLAIN;
}

/* From the '{' on. */
static void parse_body(struct tc_proto_reader *r, const char *name, bool is_own)
{
    struct tc_proto_words *words = &r->words;
    struct tc_proto_type *type = add_type(r, name, false);
    unsigned oneofs = 0;
    if (!type)
        return;
    type->is_own = is_own;
    if (++r->depth > TC_PROTO_DEPTH_MAX)
        tc_proto_fail(words, TC_ELIMIT, "more than 32 messages are declared inside each other");
    tc_proto_take(words, "{", "'{' after the name of a message");
    while (words->rc == 0 && !tc_proto_take_if(words, "}")) {
        tc_proto_skip_visibility(words);
        if (tc_proto_is(words, "message"))
            tc_proto_parse_message(r, name);
        else if (tc_proto_is(words, "enum"))
            tc_proto_parse_enum(r, name);
        else if (tc_proto_is(words, "oneof"))
            parse_oneof(r, type->message, ++oneofs);
        else if (is_ignored(words))
            tc_proto_skip(words);
        else
            parse_field(r, type->message, take_label(words), 0);
    }
    r->depth--;
}

void tc_proto_parse_message(struct tc_proto_reader *r, const char *scope)
{
    tc_proto_next(&r->words);
    parse_body(r, tc_proto_take_name(r, scope, "the name of a message"), !r->file->is_known);
}
