/* The codec of messages whose types come from .proto files. */
#include "proto_parts.h"

#include "proxy/protocol/fields_read.h"

#include <stdlib.h>

static const void *find(const struct tc_schema *schema, const char *name)
{
    return tc_build_find(&schema->build, name);
}

static const void *get_type(const struct tc_schema *schema, size_t index)
{
    return index < schema->own_count ? schema->own[index] : NULL;
}

static int decode(const struct tc_schema *schema, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                  struct tc_fields *out, size_t *used)
{
    ProtobufCMessage *base = NULL;
    if (used)
        *used = bytes.len; /* a protobuf message does not tell where it ends */
    out->descriptor = type;
    const int rc = type ? tc_fields_unpack_borrowed(type, bytes, arena, &base) : TC_EUSAGE;
    out->base = base;
    return rc;
}

static int encode(const struct tc_schema *schema, struct tc_fields fields, struct tc_slice original,
                  struct tc_arena *arena, struct tc_slice *bytes)
{
    if (!fields.base)
        return TC_EUSAGE;
    return tc_proto_encode(fields, original, arena, bytes);
}

static void release(struct tc_schema *schema)
{
    if (!schema)
        return;
    tc_build_free(&schema->build);
    free(schema);
}

/* Looks for the first field that is not whole, in `bytes` or a message in them. Zeroed: there is none. */
static struct tc_codec_fault find_damage(const ProtobufCMessageDescriptor *type, struct tc_slice bytes,
                                         struct tc_slice whole, unsigned left, struct tc_error *err)
{
    for (size_t done = 0; done < bytes.len;) {
        const uint8_t *at = bytes.data + done, *end = bytes.data + bytes.len;
        uint64_t tag = 0;
        struct tc_slice inner;
        const uint8_t *value = read_varint(at, end, VARINT_MAX_32, &tag);
        const bool is_tag = value && tag >> 3 > 0 && tag <= UINT32_MAX;
        const uint8_t *next = is_tag ? tc_fields_skip(tag, value, end, left) : NULL;
        const ProtobufCFieldDescriptor *field = is_tag ? tc_fields_of_tag(type, tag) : NULL;
        const bool is_message = field && field->type == PROTOBUF_C_TYPE_MESSAGE;
        if (!next || (is_message && left == 0)) {
            const char *expected = next ? "messages that are nested at most 32 deep" : "a whole field";
            tc_error_set(err, TC_EMALFORMED, "%s%s%s: expected %s at byte %zu of %zu", type->name, field ? "." : "",
                         field ? field->name : "", expected, (size_t)(at - whole.data), whole.len);
            return (struct tc_codec_fault){type->name, field ? field->name : NULL, expected};
        }
        if (is_message && read_bytes(value, end, &inner)) {
            const struct tc_codec_fault fault = find_damage(field->descriptor, inner, whole, left - 1, err);
            if (fault.expected)
                return fault;
        }
        done = (size_t)(next - bytes.data);
    }
    return (struct tc_codec_fault){0};
}

static struct tc_codec_fault explain(const struct tc_schema *schema, const void *type, struct tc_slice bytes,
                                     struct tc_error *err)
{
    if (!type)
        return (struct tc_codec_fault){0};
    return find_damage(type, bytes, bytes, TC_FIELDS_DEPTH_MADE_MAX, err);
}

const struct tc_codec_class tc_proto_codec = {.name = "protobuf",
                                              .find = find,
                                              .decode = decode,
                                              .encode = encode,
                                              .free = release,
                                              .explain = explain,
                                              .type_at = get_type};
