/* Looks up the types of fields and methods, from the innermost scope outwards, and gives the fields to the builder. */
#include "proto_parts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct index { /* all types, sorted by name */
    const struct tc_proto_type **types;
    size_t count;
};

/* ---- names ---- */

static int compare_types(const void *left, const void *right)
{
    const struct tc_proto_type *a = *(const struct tc_proto_type *const *)left;
    const struct tc_proto_type *b = *(const struct tc_proto_type *const *)right;
    return strcmp(a->name, b->name);
}

static int make_index(struct tc_proto_reader *r, struct index *index)
{
    *index = (struct index){.types = tc_proto_alloc(r, (r->type_count + 1) * sizeof *index->types)};
    if (!index->types)
        return TC_ELIMIT;
    for (const struct tc_proto_type *type = r->types; type; type = type->next)
        index->types[index->count++] = type;
    qsort(index->types, index->count, sizeof *index->types, compare_types);
    for (size_t i = 1; i < index->count; i++) {
        const struct tc_proto_type *a = index->types[i - 1], *b = index->types[i];
        if (strcmp(a->name, b->name) == 0)
            return tc_error_set(r->err, TC_EUSAGE, "%s is declared twice: %s, line %u, and %s, line %u", a->name,
                                a->file, a->line, b->file, b->line);
    }
    return 0;
}

static const struct tc_proto_type *find_exact(const struct index *index, const char *name)
{
    const struct tc_proto_type wanted = {.name = name}, *key = &wanted;
    const struct tc_proto_type *const *found =
        bsearch(&key, index->types, index->count, sizeof *index->types, compare_types);
    return found ? *found : NULL;
}

/* The type that `name` means inside `scope`; with a dot in front it is the full name. */
static const struct tc_proto_type *find_type(const struct index *index, const char *scope, const char *name)
{
    char full[2 * TC_PROTO_NAME_MAX + 1];
    size_t len = strlen(scope);
    if (*name == '.')
        return find_exact(index, name + 1);
    for (;;) {
        snprintf(full, sizeof full, "%.*s%s%s", (int)len, scope, len > 0 ? "." : "", name);
        const struct tc_proto_type *found = find_exact(index, full);
        if (found || len == 0)
            return found;
        while (len > 0 && scope[len - 1] != '.')
            len--;
        len -= len > 0;
    }
}

/* ---- fields ---- */

static bool find_number_type(const char *name, ProtobufCType *type)
{
    static const struct {
        const char *name;
        ProtobufCType type;
    } rows[] = {
        {"int32", PROTOBUF_C_TYPE_INT32},       {"int64", PROTOBUF_C_TYPE_INT64},
        {"uint32", PROTOBUF_C_TYPE_UINT32},     {"uint64", PROTOBUF_C_TYPE_UINT64},
        {"sint32", PROTOBUF_C_TYPE_SINT32},     {"sint64", PROTOBUF_C_TYPE_SINT64},
        {"fixed32", PROTOBUF_C_TYPE_FIXED32},   {"fixed64", PROTOBUF_C_TYPE_FIXED64},
        {"sfixed32", PROTOBUF_C_TYPE_SFIXED32}, {"sfixed64", PROTOBUF_C_TYPE_SFIXED64},
        {"float", PROTOBUF_C_TYPE_FLOAT},       {"double", PROTOBUF_C_TYPE_DOUBLE},
        {"bool", PROTOBUF_C_TYPE_BOOL},         {"string", PROTOBUF_C_TYPE_STRING},
        {"bytes", PROTOBUF_C_TYPE_BYTES},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        if (strcmp(name, rows[i].name) != 0)
            continue;
        *type = rows[i].type;
        return true;
    }
    return false;
}

static int leave_out(struct tc_proto_reader *r, const struct tc_proto_field *field, const char *reason)
{
    struct tc_proto_missing *missing = &r->schema->missing[r->schema->missing_count++];
    *missing = (struct tc_proto_missing){
        .field = tc_build_text(&r->schema->build, "%s.%s", field->message->name, field->field.name),
        .type = field->type,
        .reason = reason};
    return 0;
}

static int add_field(struct tc_proto_reader *r, const struct index *index, struct tc_proto_field *field)
{
    struct tc_build_field *made = &field->field;
    if (strcmp(field->type, "group") == 0)
        return leave_out(r, field, "groups are not decoded");
    if (field->is_absolute || !find_number_type(field->type, &made->type)) {
        const struct tc_proto_type *type =
            field->is_absolute ? find_exact(index, field->type) : find_type(index, field->message->name, field->type);
        if (!type && r->lacks_import)
            return leave_out(r, field, "no file that was found declares its type");
        if (!type)
            return tc_error_set(r->err, TC_EUSAGE, "%s, line %u: expected a type that is declared, found '%s'",
                                made->file, made->line, field->type);
        if (type->message && field->is_delimited)
            return leave_out(r, field, "groups are not decoded");
        made->type = type->message ? PROTOBUF_C_TYPE_MESSAGE : PROTOBUF_C_TYPE_ENUM;
        made->descriptor = type->message ? (const void *)type->message : type->enumeration;
    }
    made->fallback = tc_proto_default(r, field);
    (void)tc_build_field(&r->schema->build, field->message, made);
    return 0;
}

/* ---- the schema ---- */

static void add_methods(struct tc_proto_reader *r, const struct index *index)
{
    for (struct tc_proto_call *call = r->calls; call; call = call->next) {
        const struct tc_proto_type *request = find_type(index, call->scope, call->request);
        const struct tc_proto_type *reply = find_type(index, call->scope, call->reply);
        call->method.request = request ? request->message : NULL;
        call->method.reply = reply ? reply->message : NULL;
        r->schema->methods[r->schema->method_count++] = call->method;
    }
}

int tc_proto_resolve(struct tc_proto_reader *r)
{
    struct tc_schema *schema = r->schema;
    struct index index;
    int rc = make_index(r, &index);
    if (rc != 0)
        return rc;
    schema->methods = tc_build_alloc(&schema->build, r->call_count * sizeof *schema->methods);
    schema->missing = tc_build_alloc(&schema->build, r->field_count * sizeof *schema->missing);
    schema->own = tc_build_alloc(&schema->build, r->type_count * sizeof *schema->own);
    if (!schema->methods || !schema->missing || !schema->own)
        return tc_error_set(r->err, TC_ELIMIT, "the schema takes too much memory");
    for (const struct tc_proto_type *type = r->types; type; type = type->next)
        if (type->is_own)
            schema->own[schema->own_count++] = type->message;
    for (struct tc_proto_field *field = r->fields; field && rc == 0; field = field->next)
        rc = add_field(r, &index, field);
    if (rc != 0)
        return rc;
    add_methods(r, &index);
    rc = tc_build_finish(&schema->build, r->err);
    if (rc == 0)
        tc_proto_default_enums(r);
    return rc;
}
