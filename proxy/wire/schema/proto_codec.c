/* The codec of messages whose types come from .proto files. */
#include "proto_parts.h"

#include <stdlib.h>

static const void *find(const struct tc_schema *schema, const char *name)
{
    return tc_build_find(&schema->build, name);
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

const struct tc_codec_class tc_proto_codec = {
    .name = "protobuf", .find = find, .decode = decode, .encode = encode, .free = release};
