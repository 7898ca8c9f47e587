/* Default values: "[default = VALUE]" of proto2 and editions, and 0 for the parts of a map's entry. */
#include "proto_parts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

union value {
    int64_t whole;
    uint64_t positive;
    double real;
    float short_real;
    int32_t word; /* little-endian or not, 32 bits are at the start */
    protobuf_c_boolean truth;
    ProtobufCBinaryData bytes;
};

static void store_number(ProtobufCType type, const char *digits, union value *value)
{
    switch (type) {
    case PROTOBUF_C_TYPE_BOOL:
        value->truth = strcmp(digits, "true") == 0;
        break;
    case PROTOBUF_C_TYPE_FLOAT:
        value->short_real = (float)strtod(digits, NULL);
        break;
    case PROTOBUF_C_TYPE_DOUBLE:
        value->real = strtod(digits, NULL);
        break;
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        value->positive = strtoull(digits, NULL, 0);
        break;
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
        value->whole = strtoll(digits, NULL, 0);
        break;
    default:
        value->word = (int32_t)strtoll(digits, NULL, 0);
    }
}

const void *tc_proto_default(struct tc_proto_reader *r, const struct tc_proto_field *field)
{
    const struct tc_proto_token *token = &field->default_value;
    const ProtobufCType type = field->field.type;
    char digits[64];
    if (type == PROTOBUF_C_TYPE_MESSAGE || (token->word == TC_PROTO_END && !field->reads_as_zero))
        return NULL;
    union value *value = tc_build_alloc(&r->schema->build, sizeof *value);
    if (!value || field->reads_as_zero)
        return type == PROTOBUF_C_TYPE_STRING ? "" : (const void *)value;
    if (type != PROTOBUF_C_TYPE_STRING && type != PROTOBUF_C_TYPE_BYTES) {
        snprintf(digits, sizeof digits, "%s%.*s", field->has_negative_default ? "-" : "", (int)token->text.len,
                 (const char *)token->text.data);
        store_number(type, digits, value);
        return value;
    }
    if (token->word != TC_PROTO_STRING)
        return NULL;
    const struct tc_slice text = tc_proto_unquote(token->text, &r->scratch);
    char *kept = text.data ? tc_build_alloc(&r->schema->build, text.len + 1) : NULL;
    if (!kept)
        return NULL;
    memcpy(kept, text.data, text.len);
    value->bytes = (ProtobufCBinaryData){text.len, (uint8_t *)kept};
    return type == PROTOBUF_C_TYPE_STRING ? kept : (const void *)value;
}

void tc_proto_default_enums(struct tc_proto_reader *r)
{
    char name[TC_PROTO_NAME_MAX];
    for (struct tc_proto_field *field = r->fields; field; field = field->next) {
        if (field->field.type != PROTOBUF_C_TYPE_ENUM || field->default_value.word != TC_PROTO_NAME)
            continue;
        snprintf(name, sizeof name, "%.*s", (int)field->default_value.text.len,
                 (const char *)field->default_value.text.data);
        const ProtobufCEnumValue *value = protobuf_c_enum_descriptor_get_value_by_name(field->field.descriptor, name);
        if (value)
            *(int32_t *)(uintptr_t)field->field.fallback = value->value;
    }
}
