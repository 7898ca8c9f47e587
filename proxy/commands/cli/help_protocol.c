/* turncoat help pbft, help mine.lua: the messages of a protocol, and what attacks can do with a described one. */
#include "command.h"

#include "lua/host/config/gaps.h"
#include "lua/host/config/protocol_file.h"
#include "lua/host/config/scenario.h"
#include "proxy/base/names.h"
#include "reports/result/result.h"

#include <protobuf-c/protobuf-c.h>
#include <stdio.h>
#include <string.h>

#define ARENA_MAX   ((size_t)1 << 20)
#define SCHEMAS_MAX 64

static const char *get_type_name(ProtobufCType type)
{
    switch (type) {
    case PROTOBUF_C_TYPE_BOOL:
        return "true or false";
    case PROTOBUF_C_TYPE_STRING:
        return "string";
    case PROTOBUF_C_TYPE_BYTES:
        return "bytes";
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_SINT32:
    case PROTOBUF_C_TYPE_SFIXED32:
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
        return "whole number";
    case PROTOBUF_C_TYPE_FLOAT:
    case PROTOBUF_C_TYPE_DOUBLE:
        return "number";
    default:
        return "whole number ≥ 0";
    }
}

/* Nested schemas. Their fields are printed after those of the messages, each once. */
struct schemas {
    const ProtobufCMessageDescriptor *items[SCHEMAS_MAX];
    size_t count;
};

static void add_schema(struct schemas *schemas, const ProtobufCMessageDescriptor *schema)
{
    for (size_t i = 0; i < schemas->count; i++)
        if (schemas->items[i] == schema)
            return;
    if (schemas->count < SCHEMAS_MAX)
        schemas->items[schemas->count++] = schema;
}

static void print_fields(const ProtobufCMessageDescriptor *schema, const struct tc_message_row *row,
                         struct schemas *nested)
{
    for (unsigned i = 0; i < schema->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &schema->fields[i];
        const ProtobufCMessageDescriptor *inner = field->type == PROTOBUF_C_TYPE_MESSAGE ? field->descriptor : NULL;
        printf("      %-18s %s%s", field->name, field->label == PROTOBUF_C_LABEL_REPEATED ? "list of " : "",
               inner ? inner->short_name : get_type_name(field->type));
        if (row && row->view_field && strcmp(row->view_field, field->name) == 0)
            printf("   = m.view");
        if (row && row->sequence_field && strcmp(row->sequence_field, field->name) == 0)
            printf("   = m.sequence");
        if (row && row->value_field && strcmp(row->value_field, field->name) == 0)
            printf("   = m.value (there in hexadecimal)");
        printf("\n");
        if (inner)
            add_schema(nested, inner);
    }
    if (!schema->n_fields)
        printf("      (no fields)\n");
}

static const ProtobufCMessageDescriptor *build_envelope(const struct tc_protocol *protocol, struct tc_arena *arena)
{
    struct tc_message m = {.sender = TC_NODE_NONE};
    if (!protocol->build || !protocol->row_count || protocol->build(protocol, protocol->rows[0].name, arena, &m) < 0)
        return NULL;
    return m.envelope.base ? m.envelope.descriptor : NULL;
}

struct fit {
    const struct tc_protocol *protocol;
    bool fits; /* print those that do, or those that do not */
    size_t column;
};

static void print_fit(void *self, const struct tc_script_info *info)
{
    struct fit *fit = self;
    const char *lacks = tc_protocol_lacks(fit->protocol, info);
    if (!lacks != fit->fits)
        return;
    if (lacks && tc_script_has_tag(info, TC_SCRIPT_CONFORMANCE)) /* most of them are for other presets */
        return;
    if (fit->fits && fit->column + strlen(info->name) + 1 > 110)
        fit->column = (size_t)printf("\n         ") - 1;
    fit->column +=
        fit->fits ? (size_t)printf(" %s", info->name) : (size_t)printf("  %-22s needs %s\n", info->name, lacks);
}

static void print_gaps(const struct tc_protocol *protocol)
{
    json_auto_t *gaps = tc_gaps_list(protocol, NULL);
    TC_JSON_EACH (gap, gaps) {
        TC_AUTO(tc_buf) text = {0};
        tc_untested_add_sentence(gap, &text);
        printf("%s%s\n            Not tested: %s\n", gap_at > 0 ? "          " : "\nmissing   ",
               tc_json_string(gap, "name"), tc_buf_get(&text));
    }
}

static void print_uses(const char *lua_dir, const struct tc_protocol *protocol)
{
    print_gaps(protocol);
    printf("\nattacks  ");
    tc_script_each(lua_dir, "attacks", print_fit, &(struct fit){protocol, true, 9});
    printf("\nothers\n");
    tc_script_each(lua_dir, "attacks", print_fit, &(struct fit){protocol, false, 0});
    if (protocol->files.path)
        printf("file      %s\n", protocol->files.path);
}

int tc_help_protocol(const char *lua_dir, const char *name, struct tc_error *err)
{
    const struct tc_protocol *protocol;
    struct schemas nested = {.count = 0};
    struct tc_arena arena;
    const int status = tc_protocol_named(lua_dir, name, &protocol, err);
    if (status < 0)
        return status;
    printf("protocol %s: %s\n\nMessage types, for m.type, c:build(type, fields) and m.fields:\n", protocol->name,
           protocol->summary);
    for (size_t i = 0; i < protocol->row_count; i++) {
        const struct tc_message_row *row = &protocol->rows[i];
        const char *phase = tc_protocol_phase_name(protocol, row->phase);
        printf("\n  %s   kind %s%s%s%s\n", row->name, tc_kind_name(row->kind), *phase ? ", phase " : "", phase,
               row->is_signed ? ", signed" : "");
        if (row->descriptor)
            print_fields(row->descriptor, row, &nested);
    }
    tc_arena_init(&arena, ARENA_MAX);
    const ProtobufCMessageDescriptor *envelope = build_envelope(protocol, &arena);
    if (envelope) {
        printf("\n  envelope of every message, for m.envelope\n");
        print_fields(envelope, NULL, &nested);
    }
    tc_arena_free(&arena);
    for (size_t i = 0; i < nested.count; i++) { /* grows during the loop, by the schemas nested in these */
        printf("\n  %s, nested in other types\n", nested.items[i]->short_name);
        print_fields(nested.items[i], NULL, &nested);
    }
    print_uses(lua_dir, protocol);
    return 0;
}
