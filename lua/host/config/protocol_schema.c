/* Reads how a protocol file's messages are encoded, and the files of their schema. */
#include "protocol_schema.h"
#include "protocol_read.h"
#include "proxy/wire/schema/json.h"
#include "proxy/wire/schema/layout.h"
#include "proxy/wire/schema/msgpack_codec.h"
#include "proxy/wire/schema/proto.h"
#include "schema_files.h"

#include <protobuf-c/protobuf-c.h>
#include <string.h>

#define FEATURES_MAX 64

static const char inline_name[] = "(the schema in the file)";
static const char schemas[] = "proto { … }, json { }, msgpack { } or layout(\"borsh\", \"types.rs\")";

/* ---- files ---- */

struct search {
    struct tc_protocol_file *file;
    struct tc_schema_search places;
    const char *text; /* of the schema, where it stands in the protocol file; NULL: in files */
};

/* Reads a file, and lists it so that a run can keep a copy. */
static int read_file(void *self, const char *name, struct tc_slice *text)
{
    struct search *search = self;
    struct tc_protocol_file *file = search->file;
    struct tc_description *d = &file->description;
    if (search->text && strcmp(name, inline_name) == 0) {
        *text = (struct tc_slice){(const uint8_t *)search->text, strlen(search->text)};
        return 0;
    }
    const int rc = tc_schema_search_read(&search->places, name, text);
    file->has_beside |= search->places.has_beside;
    const struct tc_slice copy =
        tc_arena_copy(&file->texts, (struct tc_slice){(const uint8_t *)name, strlen(name) + 1});
    if (rc == 0 && copy.data && d->schema_file_count < sizeof d->schema_files / sizeof *d->schema_files)
        d->schema_files[d->schema_file_count++] = (struct tc_schema_file){(const char *)copy.data, *text};
    return rc;
}

/* Files are looked for in `path` of the table, a folder or a list of them; without it, beside the protocol file. */
static struct search make_search(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_schema_search places = {
        .base = file->path, .folders = {""}, .folder_count = 1, .beside = file->beside, .texts = &file->texts};
    if (lua_getfield(r->L, table, "path") == LUA_TTABLE)
        places.folder_count = tc_protocol_strings(r, file, lua_gettop(r->L), places.folders, TC_SCHEMA_FOLDERS_MAX);
    else if (lua_type(r->L, -1) == LUA_TSTRING)
        places.folders[0] = tc_protocol_text(r, file, lua_tostring(r->L, -1));
    lua_pop(r->L, 1);
    return (struct search){file, places, NULL};
}

/* ---- schema ---- */

size_t tc_protocol_strings(struct tc_reader *r, struct tc_protocol_file *file, int table, const char **out, size_t max)
{
    const size_t count = lua_rawlen(r->L, table);
    if (count > max)
        tc_read_fail(r, "schema", "schema: expected at most %zu names, found %zu", max, count);
    for (size_t i = 0; i < count && !r->code; i++) {
        lua_rawgeti(r->L, table, (lua_Integer)i + 1);
        if (lua_type(r->L, -1) != LUA_TSTRING)
            tc_read_mistake(r, "schema", "names of files", -1);
        else
            out[i] = tc_protocol_text(r, file, lua_tostring(r->L, -1));
        lua_pop(r->L, 1);
    }
    return r->code ? 0 : count;
}

/* proto { path = "folder" or { … }, "a.proto", … }, or with the declarations in place of the last file. */
static void read_proto_schema(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct search search = make_search(r, file, table);
    const struct tc_proto_source source = {read_file, &search};
    struct tc_error err = {0};
    const size_t count = tc_protocol_strings(r, file, table, search.places.files, TC_SCHEMA_FILES_MAX);
    search.places.file_count = count;
    if (count > 0 && strchr(search.places.files[count - 1], '{')) {
        search.text = search.places.files[count - 1];
        search.places.files[count - 1] = inline_name;
    }
    if (!r->code && count == 0)
        tc_read_fail(r, "schema", "schema: expected proto { \"file.proto\", … }, found no file");
    file->description.codec = &tc_proto_codec;
    if (!r->code && tc_proto_load(&source, search.places.files, count, &file->schema, &err) != 0)
        tc_read_fail(r, "schema", "schema: %s", err.text);
}

/* layout("borsh", "types.rs", …, { features = { … } }), with the types themselves in place of any file. */
static void read_layout_schema(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    const char *words[1 + TC_SCHEMA_FILES_MAX] = {NULL}, *features[FEATURES_MAX];
    struct tc_layout_source sources[TC_SCHEMA_FILES_MAX];
    struct tc_layout_input input = {.sources = sources};
    struct search search = make_search(r, file, table);
    struct tc_error err = {0};
    const size_t count = tc_protocol_strings(r, file, table, words, 1 + TC_SCHEMA_FILES_MAX);
    const struct tc_layout_encoding *encoding = count > 1 ? tc_layout_encoding(words[0]) : NULL;
    file->description.codec = &tc_layout_codec;
    if (count < 2)
        tc_read_fail(r, "schema", "schema: expected layout(\"borsh\", \"types.rs\")");
    else if (!encoding)
        tc_read_fail(r, "schema", "schema: unknown encoding '%s' (there is: %s)", words[0], tc_layout_encodings);
    if (lua_getfield(r->L, table, "features") == LUA_TTABLE) {
        input.features = features;
        input.feature_count = tc_protocol_strings(r, file, lua_gettop(r->L), features, FEATURES_MAX);
    } else if (!lua_isnil(r->L, -1)) {
        tc_read_mistake(r, "schema", "features = { \"name\", … }", -1);
    }
    lua_pop(r->L, 1);
    for (size_t i = 1; i < count && !r->code; i++) {
        struct tc_layout_source *source = &sources[input.source_count++];
        const bool is_text = strpbrk(words[i], "{;\n");
        *source = (struct tc_layout_source){words[i], {(const uint8_t *)words[i], strlen(words[i])}, is_text && i > 1};
        const int rc = is_text ? 0 : read_file(&search, words[i], &source->text);
        if (rc != 0)
            tc_read_fail(r, "schema", "schema: cannot read %s%s", words[i],
                         rc == TC_ELIMIT       ? ": a schema has at most 4 MiB"
                         : rc == TC_ENOT_FOUND ? ": not found"
                                               : "");
    }
    if (!r->code && tc_layout_load_all(encoding, &input, &file->schema, &err) != 0)
        tc_read_fail(r, "schema", "schema: %s", err.text);
}

void tc_protocol_schema(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    char made[16] = "";
    if (!tc_read_table(r, table, "", "schema", schemas))
        return;
    const int schema = lua_gettop(r->L);
    tc_read_string(r, schema, "", "made", made, sizeof made);
    if (strcmp(made, "proto") == 0)
        read_proto_schema(r, file, schema);
    else if (strcmp(made, "layout") == 0)
        read_layout_schema(r, file, schema);
    else if (strcmp(made, "json") == 0)
        file->description.codec = &tc_json_codec;
    else if (strcmp(made, "msgpack") == 0)
        file->description.codec = &tc_msgpack_codec;
    else
        tc_read_mistake(r, "schema", schemas, schema);
    file->description.schema = file->schema;
    lua_settop(r->L, schema - 1);
}

/* ---- types that are not known ---- */

static void check_type(struct tc_reader *r, const struct tc_description *d, const void *type)
{
    const char *unknown = r->code ? NULL : tc_layout_obstacle(d->schema, d->layers[0].type, type);
    if (unknown)
        tc_read_fail(r, "schema",
                     "schema: no %s can be decoded: unknown type %s. Declare it as it is written, behind the files: "
                     "layout(…, [[ struct Name([u8; 32]); ]])",
                     ((const ProtobufCMessageDescriptor *)type)->name, unknown);
}

void tc_protocol_check_types(struct tc_reader *r, const struct tc_description *d)
{
    if (r->code || d->codec != &tc_layout_codec)
        return;
    check_type(r, d, d->prefix_type);
    check_type(r, d, d->layers[0].type);
    for (uint32_t i = 0; i < d->says_count; i++)
        if (tc_kind_is_vital(d->rows[i + 1].kind))
            check_type(r, d, d->says[i].type ? d->says[i].type : d->says[i].body);
}

/* ---- a file that is only examined ---- */

int tc_protocol_file_apart(const char *lua_dir, const char *path, const char *beside, const struct tc_protocol **out,
                           struct tc_error *err)
{
    static struct tc_protocol_file *files;
    struct tc_protocol_file *file;
    const int rc = tc_protocol_file_open(lua_dir, path, beside, &file, err);
    if (rc != 0)
        return rc;
    file->next = files;
    files = file;
    *out = tc_protocol_file_make(file);
    return *out ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for a protocol");
}

int tc_protocol_file_examine(const struct tc_protocol *protocol, struct tc_described **out, struct tc_error *err)
{
    *out = tc_described_of(protocol);
    if (*out)
        return 0;
    if (protocol && protocol->files.path)
        return tc_error_set(err, TC_EUSAGE,
                            "%s extends cometbft. To check it, run 'turncoat init --check' with its cluster file",
                            protocol->files.path);
    return tc_error_set(err, TC_EUSAGE, "expected a protocol file, found the built-in protocol '%s'",
                        protocol ? protocol->name : "");
}
