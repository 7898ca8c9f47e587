/* Arbitrary bytes as a .proto file, and what follows a byte 0xff in them as a message of each type in it. What decodes
 * must be written to the same bytes, and after a change to bytes that decode to the changed message. */
#include "proxy/protocol/fields_alloc.h"
#include "proxy/wire/schema/proto.h"

#include <stdlib.h>
#include <string.h>

#define TYPES_MAX 64 /* that are tried */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The file that is loaded imports itself and nothing else. */
static int read_file(void *self, const char *path, struct tc_slice *text)
{
    if (strcmp(path, "x.proto") != 0)
        return TC_ENOT_FOUND;
    *text = *(const struct tc_slice *)self;
    return 0;
}

/* False: the arena is full. */
static bool pack(struct tc_fields fields, struct tc_arena *arena, struct tc_slice *bytes)
{
    const int rc = tc_fields_pack(fields.base, arena, bytes);
    if (rc != 0 && rc != TC_ELIMIT)
        abort();
    return rc == 0;
}

static bool encode_and_decode(const struct tc_schema *schema, struct tc_fields fields, struct tc_slice original,
                              struct tc_arena *arena, struct tc_fields *out, struct tc_slice *bytes)
{
    int rc = tc_proto_codec.encode(schema, fields, original, arena, bytes);
    if (rc == 0)
        rc = tc_proto_codec.decode(schema, fields.descriptor, *bytes, arena, out, NULL);
    if (rc != 0 && rc != TC_ELIMIT)
        abort();
    return rc == 0;
}

/* Changes the index-th field: a number to 1, of a list its last element, which is repeated or removed. */
static void change(struct tc_fields fields, size_t index, struct tc_arena *arena)
{
    const char *name = tc_fields_name(fields, index);
    const size_t length = tc_fields_length(fields, name);
    const struct tc_field_value one = {
        .type = tc_fields_type(fields, name), .uint_value = 1, .int_value = 1, .bytes = {(const uint8_t *)"1", 1}};
    struct tc_fields nested;
    if (tc_fields_repeated(fields, name) && length > 0 && length % 2 == 0)
        (void)tc_fields_remove(fields, name, length / 2);
    else if (tc_fields_repeated(fields, name) && length > 0)
        (void)tc_fields_duplicate(fields, name, length - 1, 0, arena);
    else if (one.type == TC_FIELD_MESSAGE && !tc_fields_repeated(fields, name))
        (void)tc_fields_open(fields, name, arena, &nested);
    else if (one.type != TC_FIELD_MESSAGE)
        (void)tc_fields_set(fields, name, 0, &one, arena);
}

static void read_message(const struct tc_schema *schema, const void *type, struct tc_slice bytes,
                         struct tc_arena *arena)
{
    struct tc_fields fields, again;
    struct tc_slice packed, written, packed_again;
    char text[256];
    const int rc = tc_proto_codec.decode(schema, type, bytes, arena, &fields, NULL);
    if (rc != 0 && rc != TC_EMALFORMED && rc != TC_ELIMIT)
        abort();
    if (rc != 0)
        return;
    (void)tc_fields_text(fields, text, sizeof text);
    if (encode_and_decode(schema, fields, bytes, arena, &again, &written) &&
        (written.len != bytes.len || (bytes.len > 0 && memcmp(written.data, bytes.data, bytes.len) != 0)))
        abort();
    for (size_t i = 0; i < tc_fields_count(fields) && i < 8; i++) {
        change(fields, i, arena);
        if (!encode_and_decode(schema, fields, bytes, arena, &again, &written) || !pack(fields, arena, &packed) ||
            !pack(again, arena, &packed_again))
            return;
        if (packed.len != packed_again.len ||
            (packed.len > 0 && memcmp(packed.data, packed_again.data, packed.len) != 0))
            abort();
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const path = "x.proto";
    const uint8_t *end = size > 0 ? memchr(data, 0xff, size) : NULL;
    struct tc_slice text = {data, end ? (size_t)(end - data) : size};
    const struct tc_slice bytes = {end ? end + 1 : NULL, end ? size - text.len - 1 : 0};
    const struct tc_proto_source source = {read_file, &text};
    struct tc_error err = {0};
    struct tc_schema *schema;
    struct tc_arena arena;
    char skeleton[4096];
    const int rc = tc_proto_load(&source, &path, 1, &schema, &err);
    if ((rc != 0) != (schema == NULL) || (rc != 0 && !err.text[0]))
        abort();
    if (rc != 0)
        return 0;
    tc_arena_init(&arena, 1 << 20);
    (void)tc_proto_skeleton(schema, skeleton, sizeof skeleton);
    for (size_t i = 0; i < TYPES_MAX; i++) {
        const void *type = tc_proto_type(schema, i);
        if (!type)
            break;
        read_message(schema, type, bytes, &arena);
        tc_arena_reset(&arena);
    }
    tc_arena_free(&arena);
    tc_proto_codec.free(schema);
    return 0;
}
