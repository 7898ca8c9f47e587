/* Reads how a protocol file's messages are encoded, and the files of their schema. */
#include "protocol_read.h"
#include "proxy/base/clean.h"
#include "proxy/wire/schema/json.h"
#include "proxy/wire/schema/layout.h"
#include "proxy/wire/schema/proto.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SCHEMA_FILES_MAX 64
#define SCHEMA_PATHS_MAX 16
#define SCHEMA_TEXT_MAX  ((size_t)4 << 20) /* bytes of one file */

/* ---- files beside the protocol file ---- */

/* The path from where the protocol file stands. False: too long. */
static bool find_path(const struct tc_protocol_file *file, const char *folder, const char *name, char out[TC_PATH_MAX])
{
    const char *slash = strrchr(file->path, '/'), *home = getenv("HOME");
    const int base = slash ? (int)(slash - file->path) + 1 : 0;
    const char *gap = folder[0] ? "/" : "";
    int len;
    if (name[0] == '/')
        len = snprintf(out, TC_PATH_MAX, "%s", name);
    else if (folder[0] == '~' && home)
        len = snprintf(out, TC_PATH_MAX, "%s%s/%s", home, folder + 1, name);
    else
        len = snprintf(out, TC_PATH_MAX, "%.*s%s%s%s", folder[0] == '/' ? 0 : base, file->path, folder, gap, name);
    return len < TC_PATH_MAX;
}

/* Reads a text into the file's memory. TC_ENOT_FOUND, TC_EIO, TC_ELIMIT. */
static int read_text(struct tc_protocol_file *file, const char *path, struct tc_slice *text)
{
    FILE *stream = fopen(path, "rbe");
    if (!stream)
        return errno == ENOENT || errno == ENOTDIR ? TC_ENOT_FOUND : TC_EIO;
    char *bytes = NULL;
    size_t len = 0;
    for (size_t size = 65536; len < SCHEMA_TEXT_MAX; size *= 2) {
        char *grown = realloc(bytes, size);
        if (grown) {
            bytes = grown;
            len += fread(bytes + len, 1, size - len, stream);
        } else {
            len = SCHEMA_TEXT_MAX;
        }
        if (len < size)
            break;
    }
    const bool is_wrong = ferror(stream);
    (void)fclose(stream);
    *text = (struct tc_slice){NULL, 0};
    if (bytes && !is_wrong && len < SCHEMA_TEXT_MAX)
        *text = tc_arena_copy(&file->texts, (struct tc_slice){(const uint8_t *)bytes, len});
    free(bytes);
    return is_wrong ? TC_EIO : text->data || len == 0 ? 0 : TC_ELIMIT;
}

/* The file of this name beside the cluster file, or where its `schemas` says. */
static int read_beside(struct tc_protocol_file *file, const char *name, struct tc_slice *text)
{
    char path[2 * PATH_MAX];
    if (!file->beside[0])
        return TC_ENOT_FOUND;
    snprintf(path, sizeof path, "%s/%s", file->beside, name);
    const int rc = read_text(file, path, text);
    file->has_beside |= rc == 0;
    return rc;
}

/* Lists a file that was read, so that a run can keep a copy. */
static void list_schema_file(struct tc_protocol_file *file, const char *name, struct tc_slice text)
{
    struct tc_description *d = &file->description;
    const struct tc_slice copy =
        tc_arena_copy(&file->texts, (struct tc_slice){(const uint8_t *)name, strlen(name) + 1});
    if (copy.data && d->schema_file_count < sizeof d->schema_files / sizeof *d->schema_files)
        d->schema_files[d->schema_file_count++] = (struct tc_schema_file){(const char *)copy.data, text};
}

/* The folders in which .proto files are looked for. */
struct search {
    struct tc_protocol_file *file;
    const char *folders[SCHEMA_PATHS_MAX];
    size_t count;
};

static int read_proto(void *self, const char *name, struct tc_slice *text)
{
    const struct search *search = self;
    char path[TC_PATH_MAX];
    int rc = TC_ENOT_FOUND;
    for (size_t i = 0; rc == TC_ENOT_FOUND && i < search->count; i++)
        if (find_path(search->file, search->folders[i], name, path))
            rc = read_text(search->file, path, text);
    if (rc == TC_ENOT_FOUND)
        rc = read_beside(search->file, name, text);
    if (rc == 0)
        list_schema_file(search->file, name, *text);
    return rc;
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

/* proto { path = "folder" or { … }, "a.proto", … } */
static void read_proto_schema(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    const char *files[SCHEMA_FILES_MAX] = {NULL};
    struct search search = {.file = file, .folders = {""}, .count = 1};
    const struct tc_proto_source source = {read_proto, &search};
    struct tc_error err = {0};
    const size_t count = tc_protocol_strings(r, file, table, files, SCHEMA_FILES_MAX);
    if (lua_getfield(r->L, table, "path") == LUA_TTABLE)
        search.count = tc_protocol_strings(r, file, lua_gettop(r->L), search.folders, SCHEMA_PATHS_MAX);
    else if (lua_type(r->L, -1) == LUA_TSTRING)
        search.folders[0] = tc_protocol_text(r, file, lua_tostring(r->L, -1));
    lua_pop(r->L, 1);
    if (!r->code && count == 0)
        tc_read_fail(r, "schema", "schema: expected proto { \"file.proto\", … }, found no file");
    file->description.codec = &tc_proto_codec;
    if (!r->code && tc_proto_load(&source, files, count, &file->schema, &err) != 0)
        tc_read_fail(r, "schema", "schema: %s", err.text);
}

/* layout("borsh", "types.rs"), or with the types themselves. */
static void read_layout_schema(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    const char *words[2] = {NULL};
    char path[TC_PATH_MAX];
    struct tc_error err = {0};
    if (tc_protocol_strings(r, file, table, words, 2) != 2) {
        tc_read_fail(r, "schema", "schema: expected layout(\"borsh\", \"types.rs\")");
        return;
    }
    const struct tc_layout_encoding *encoding = tc_layout_encoding(words[0]);
    struct tc_slice text = {(const uint8_t *)words[1], strlen(words[1])};
    file->description.codec = &tc_layout_codec;
    if (!encoding)
        tc_read_fail(r, "schema", "schema: unknown encoding '%s' (there is: %s)", words[0], tc_layout_encodings);
    else if (!strpbrk(words[1], "{;\n") &&
             (!find_path(file, "", words[1], path) || read_text(file, path, &text) != 0) &&
             read_beside(file, words[1], &text) != 0)
        tc_read_fail(r, "schema", "schema: cannot read %s", words[1]);
    else if (tc_layout_load(encoding, words[1], text, &file->schema, &err) != 0)
        tc_read_fail(r, "schema", "schema: %s", err.text);
    else if (text.data != (const uint8_t *)words[1])
        list_schema_file(file, words[1], text);
}

void tc_protocol_schema(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    char made[16] = "";
    if (!tc_read_table(r, table, "", "schema", "proto { … }, json { } or layout(\"borsh\", \"types.rs\")"))
        return;
    const int schema = lua_gettop(r->L);
    tc_read_string(r, schema, "", "made", made, sizeof made);
    if (strcmp(made, "proto") == 0)
        read_proto_schema(r, file, schema);
    else if (strcmp(made, "layout") == 0)
        read_layout_schema(r, file, schema);
    else if (strcmp(made, "json") == 0)
        file->description.codec = &tc_json_codec;
    else
        tc_read_mistake(r, "schema", "proto { … }, json { } or layout(\"borsh\", \"types.rs\")", schema);
    file->description.schema = file->schema;
    lua_settop(r->L, schema - 1);
}
