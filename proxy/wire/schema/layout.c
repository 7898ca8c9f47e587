/* The encodings, and the schema of the codec. */
#include "layout_parts.h"

#include <stdlib.h>
#include <string.h>

#define MEMORY_MAX ((size_t)16 << 20) /* bytes of one schema */

static const struct tc_layout_encoding encodings[] = {
    {.name = "borsh", .attribute = "borsh", .length = 4, .tag = 1, .option = 1, .size = 8},
    {.name = "bincode", .attribute = "serde", .length = 8, .tag = 4, .option = 1, .size = 8},
    {.name = "bincode-varint",
     .attribute = "serde",
     .length = TC_LAYOUT_VARINT,
     .tag = TC_LAYOUT_VARINT,
     .option = 1,
     .size = 8,
     .varint = true},
    {.name = "bcs",
     .attribute = "serde",
     .length = TC_LAYOUT_ULEB128,
     .tag = TC_LAYOUT_ULEB128,
     .option = 1,
     .size = 8},
    {.name = "scale",
     .attribute = "codec",
     .length = TC_LAYOUT_COMPACT,
     .tag = 1,
     .option = 1,
     .size = 8,
     .is_by_value = true},
    {.name = "packed", .attribute = "", .tag = 4, .option = 1, .size = 8, .is_by_value = true},
    {.name = "packed-big", .attribute = "", .tag = 4, .option = 1, .size = 8, .is_by_value = true, .big_endian = true},
};

const char tc_layout_encodings[] = "borsh, bincode, bincode-varint, bcs, scale, packed, packed-big";

const struct tc_layout_encoding *tc_layout_encoding(const char *name)
{
    for (size_t i = 0; i < sizeof encodings / sizeof *encodings; i++)
        if (strcmp(encodings[i].name, name) == 0)
            return &encodings[i];
    return NULL;
}

static void free_schema(struct tc_schema *schema)
{
    if (!schema)
        return;
    tc_build_free(&schema->build);
    free(schema);
}

int tc_layout_load(const struct tc_layout_encoding *encoding, const char *name, struct tc_slice text,
                   struct tc_schema **out, struct tc_error *err)
{
    struct tc_schema *schema = calloc(1, sizeof *schema);
    *out = NULL;
    if (!schema)
        return tc_error_set(err, TC_EMEMORY, "%s: out of memory", name);
    schema->encoding = encoding;
    schema->source = name[strcspn(name, "{;\n")] ? "types" : name; /* a text may be its own name */
    tc_build_init(&schema->build, MEMORY_MAX);
    int rc = tc_layout_read(schema, text, err);
    if (rc == 0)
        rc = tc_layout_make_types(schema, err);
    schema->source = NULL;
    if (rc == 0)
        *out = schema;
    else
        free_schema(schema);
    return rc;
}

const struct tc_layout *tc_layout_of(const struct tc_schema *schema, const void *descriptor)
{
    const struct tc_layout *layout = descriptor ? schema->messages : NULL;
    while (layout && layout->descriptor != descriptor)
        layout = layout->next;
    return layout;
}

const char *tc_layout_missing(const struct tc_schema *schema, const void *type)
{
    const struct tc_layout *layout = tc_layout_of(schema, type);
    return layout ? layout->missing : NULL;
}

/* A declared name leads to what it stands for; other names are those of types inside others. */
static const void *find(const struct tc_schema *schema, const char *name)
{
    for (size_t i = 0; i < schema->declaration_count; i++)
        if (strcmp(schema->by_name[i]->name, name) == 0)
            return schema->by_name[i]->root->descriptor;
    return tc_build_find(&schema->build, name);
}

const struct tc_codec_class tc_layout_codec = {
    .name = "struct", .find = find, .decode = tc_layout_decode, .encode = tc_layout_encode, .free = free_schema};
