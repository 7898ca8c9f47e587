/* The encodings, and the schema of the codec. 'turncoat help layout' lists the supported types and
 * attributes, and how they appear in Lua. */
#include "layout_parts.h"
#include "proxy/base/clean.h"

#include <stdlib.h>
#include <string.h>

#define MEMORY_MAX ((size_t)32 << 20) /* bytes of one schema */

#define SERDE  .attribute = "serde", .writers = "Serialize Encode", .readers = "Deserialize Decode"
#define PACKED .attribute = "", .writers = "", .readers = "", .tag = 4, .option = 1, .size = 8, .is_by_value = true

static const struct tc_layout_encoding encodings[] = {
    {.name = "borsh",
     .attribute = "borsh",
     .writers = "BorshSerialize",
     .readers = "BorshDeserialize",
     .length = 4,
     .tag = 1,
     .option = 1,
     .size = 8},
    {.name = "bincode", SERDE, .length = 8, .tag = 4, .option = 1, .size = 8},
    {.name = "bincode-varint",
     SERDE,
     .length = TC_LAYOUT_VARINT,
     .tag = TC_LAYOUT_VARINT,
     .option = 1,
     .size = 8,
     .varint = true},
    {.name = "bcs", SERDE, .length = TC_LAYOUT_ULEB128, .tag = TC_LAYOUT_ULEB128, .option = 1, .size = 8},
    {.name = "scale",
     .attribute = "codec",
     .writers = "Encode WrapperTypeEncode",
     .readers = "Decode",
     .length = TC_LAYOUT_COMPACT,
     .tag = 1,
     .option = 1,
     .size = 8,
     .is_by_value = true,
     .counts_places = true},
    {.name = "packed", PACKED},
    {.name = "packed-big", PACKED, .big_endian = true},
    {.name = "rlp", PACKED, .is_rlp = true},
};

const char tc_layout_encodings[] = "borsh, bincode, bincode-varint, bcs, scale, packed, packed-big, rlp";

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

/* Types of the standard library, as the crates write them. */
static int read_builtin(struct tc_schema *schema, const struct tc_layout_input *input, struct tc_error *err)
{
    static const char common[] = "struct Duration { secs: u64, nanos: u32 } type SystemTime = Duration;"
                                 "struct Range<T> { start: T, end: T } type RangeInclusive<T> = Range<T>;"
                                 "type Ipv4Addr = [u8; 4]; type Ipv6Addr = [u8; 16];"
                                 "enum IpAddr { V4(Ipv4Addr), V6(Ipv6Addr) }"
                                 "struct SocketAddrV4 { ip: Ipv4Addr, port: u16 }"
                                 "struct SocketAddrV6 { ip: Ipv6Addr, port: u16 }"
                                 "enum SocketAddr { V4(SocketAddrV4), V6(SocketAddrV6) }";
    const bool is_borsh = strcmp(schema->encoding->attribute, "borsh") == 0;
    const char *text = tc_build_text(&schema->build, "%s enum Result<T, E> { %s }", common,
                                     is_borsh ? "Err(E), Ok(T)" : "Ok(T), Err(E)");
    struct tc_layout_scope *file = tc_build_alloc(&schema->build, sizeof *file);
    if (!text || !file || schema->encoding->length == TC_LAYOUT_NONE)
        return 0; /* packed structs have none of them; tc_build_finish tells if memory is lacking */
    *file = (struct tc_layout_scope){.name = "", .file = file, .source = "std", .is_builtin = true};
    return tc_layout_read(schema, input, file, (struct tc_slice){(const uint8_t *)text, strlen(text)}, err);
}

static int read_source(struct tc_schema *schema, const struct tc_layout_input *input,
                       const struct tc_layout_source *source, struct tc_error *err)
{
    const char *name =
        source->name[strcspn(source->name, "{;\n")] ? "types" : source->name; /* a text as its own name */
    const char *base = strrchr(name, '/') ? strrchr(name, '/') + 1 : name;
    struct tc_layout_scope *file = tc_build_alloc(&schema->build, sizeof *file);
    const struct tc_layout_scope scope = {.name = tc_build_text(&schema->build, "%.*s", (int)strcspn(base, "."), base),
                                          .file = file,
                                          .source = tc_build_text(&schema->build, "%s", name),
                                          .overrides = source->overrides};
    struct tc_slice text = source->text;
    if (!file || !scope.name || !scope.source)
        return tc_error_set(err, TC_ELIMIT, "%s declares too many types", name);
    *file = scope;
    const int rc = tc_clean(name, &text, err);
    return rc != 0 ? rc : tc_layout_read(schema, input, file, text, err);
}

int tc_layout_load_all(const struct tc_layout_encoding *encoding, const struct tc_layout_input *input,
                       struct tc_schema **out, struct tc_error *err)
{
    struct tc_schema *schema = calloc(1, sizeof *schema);
    *out = NULL;
    if (!schema)
        return tc_error_set(err, TC_EMEMORY, "no memory for the types");
    schema->encoding = encoding;
    schema->last_declaration = &schema->declarations;
    tc_build_init(&schema->build, MEMORY_MAX);
    int rc = read_builtin(schema, input, err);
    for (size_t i = 0; rc == 0 && i < input->source_count; i++)
        rc = read_source(schema, input, &input->sources[i], err);
    if (rc == 0)
        rc = tc_layout_make_types(schema, err);
    if (rc != 0) {
        free_schema(schema);
        return rc;
    }
    tc_layout_mark_missing(schema);
    *out = schema;
    return 0;
}

int tc_layout_load(const struct tc_layout_encoding *encoding, const char *name, struct tc_slice text,
                   struct tc_schema **out, struct tc_error *err)
{
    const struct tc_layout_source source = {.name = name, .text = text};
    return tc_layout_load_all(encoding, &(struct tc_layout_input){.sources = &source, .source_count = 1}, out, err);
}

const struct tc_layout *tc_layout_of(const struct tc_schema *schema, const void *descriptor)
{
    const struct tc_layout *layout = descriptor ? schema->messages : NULL;
    while (layout && layout->descriptor != descriptor)
        layout = layout->next;
    return layout;
}

const void *tc_layout_type(const struct tc_schema *schema, size_t index)
{
    for (const struct tc_layout *layout = schema->messages; layout; layout = layout->next)
        if (layout->descriptor && index-- == 0)
            return layout->descriptor;
    return NULL;
}

/* A declared name leads to what it stands for; other names are those of types inside others, or have arguments. */
static const void *find(const struct tc_schema *schema, const char *name)
{
    char bare[256];
    size_t len = 0;
    for (; *name && len + 1 < sizeof bare; name++)
        if (*name != ' ')
            bare[len++] = *name;
    bare[len] = '\0';
    const char *colons = strstr(bare, "::"), *last = colons ? colons + 2 : bare;
    const struct tc_layout_path path = {.module = {(const uint8_t *)bare, colons ? (size_t)(colons - bare) : 0},
                                        .name = {(const uint8_t *)last, strlen(last)}};
    const struct tc_layout_found found = tc_layout_find(schema, &path, TC_LAYOUT_TYPE);
    const struct tc_layout_declaration *d = found.declaration;
    const bool is_there =
        d &&
        (!colons || (strlen(d->scope->name) == path.module.len && memcmp(d->scope->name, bare, path.module.len) == 0));
    if (!is_there)
        return tc_build_find(&schema->build, bare);
    return d->root && (!found.rival || found.rival->scope == d->scope) ? d->root->descriptor : NULL;
}

const struct tc_codec_class tc_layout_codec = {.name = "struct",
                                               .find = find,
                                               .decode = tc_layout_decode,
                                               .encode = tc_layout_encode,
                                               .free = free_schema,
                                               .explain = tc_layout_explain};
