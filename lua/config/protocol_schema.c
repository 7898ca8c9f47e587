/* Reads how a protocol file's messages are framed and encoded. */
#include "protocol_read.h"
#include "proxy/base/clean.h"
#include "proxy/wire/http/http.h"
#include "proxy/wire/schema/json.h"
#include "proxy/wire/schema/layout.h"
#include "proxy/wire/schema/proto.h"

#include <errno.h>
#include <protobuf-c/protobuf-c.h>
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

static size_t read_strings(struct tc_reader *r, struct tc_protocol_file *file, int table, const char **out, size_t max)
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
    const size_t count = read_strings(r, file, table, files, SCHEMA_FILES_MAX);
    if (lua_getfield(r->L, table, "path") == LUA_TTABLE)
        search.count = read_strings(r, file, lua_gettop(r->L), search.folders, SCHEMA_PATHS_MAX);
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
    if (read_strings(r, file, table, words, 2) != 2) {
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

/* ---- frame ---- */

/* head = "kind: u8, sender: u64": fields in front of the payload. */
static void read_head(struct tc_reader *r, struct tc_protocol_file *file, int table, bool little)
{
    char fields[512], text[600];
    struct tc_description *d = &file->description;
    struct tc_error err = {0};
    if (!tc_read_string(r, table, "frame", "head", fields, sizeof fields))
        return;
    snprintf(text, sizeof text, "struct Head { %s }", fields);
    const struct tc_slice source = {(const uint8_t *)tc_protocol_text(r, file, text), strlen(text)};
    if (tc_layout_load(tc_layout_encoding(little ? "packed" : "packed-big"), "head", source, &file->head_schema, &err))
        tc_read_fail(r, "frame", "frame: head: %s", err.text);
    d->head_codec = &tc_layout_codec;
    d->head_schema = file->head_schema;
    d->head_type = file->head_schema ? tc_layout_codec.find(file->head_schema, "Head") : NULL;
    const char *unknown = d->head_type ? tc_layout_missing(file->head_schema, d->head_type) : NULL;
    if (unknown)
        tc_read_fail(r, "frame", "frame: head: unknown type '%s'; there are u8 … u64, [u8; 12] and others, as in Rust",
                     unknown);
}

static void read_delimiter(struct tc_reader *r, int table, struct tc_frame_shape *shape)
{
    size_t len = 0;
    lua_rawgeti(r->L, table, 1);
    const char *end = lua_type(r->L, -1) == LUA_TSTRING ? lua_tolstring(r->L, -1, &len) : NULL;
    if (!end || len == 0 || len > sizeof shape->end)
        tc_read_mistake(r, "frame", "delimited \"\\n\" (1 to 4 bytes)", -1);
    else
        memcpy(shape->end, end, len);
    shape->end_len = (uint32_t)len;
    lua_pop(r->L, 1);
}

static void read_length(struct tc_reader *r, struct tc_protocol_file *file, int table, struct tc_frame_shape *shape)
{
    static const char *const orders[] = {"big", "little"};
    uint64_t bytes = 4, before = 0, trailer = 0;
    double adds = 0;
    int order = 0;
    tc_read_choice(r, table, "frame", "order", orders, 2, &order);
    tc_read_integer(r, table, "frame", "bytes", 1, 8, &bytes);
    tc_read_integer(r, table, "frame", "before", 0, 1024, &before);
    tc_read_integer(r, table, "frame", "trailer", 0, 1024, &trailer);
    tc_read_number(r, table, "frame", "adds", -1024, 1024, &adds);
    shape->adds = (int32_t)adds;
    shape->bytes = (uint32_t)bytes;
    shape->before = (uint32_t)before;
    shape->trailer = (uint32_t)trailer;
    shape->little_endian = order == 1;
    read_head(r, file, table, shape->little_endian);
}

/* link = http { … } or grpc { … }: their messages are frames already. */
static void read_link(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    char made[16] = "";
    uint64_t status = 0;
    struct tc_http_options *http = &file->description.http;
    if (!tc_read_table(r, table, "", "link", "tcp { }, http { … } or grpc { … }"))
        return;
    const int link = lua_gettop(r->L);
    tc_read_string(r, link, "", "made", made, sizeof made);
    const bool is_given = tc_read_integer(r, link, "link", "dropped", 0, 999, &status),
               is_grpc = strcmp(made, "grpc") == 0;
    *http = tc_http_defaults;
    if (is_given && is_grpc)
        http->dropped_grpc_status = (uint16_t)status;
    else if (is_given)
        http->dropped_status = (uint16_t)status;
    lua_settop(r->L, link - 1);
    if (strcmp(made, "tcp") == 0)
        return;
    file->description.frame.kind = TC_FRAME_CALL;
    file->description.transport = is_grpc ? &tc_http2_transport : &tc_http1_transport;
}

void tc_protocol_frame(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    static const char *const kinds[] = {"length", "varint", "delimited", "connection"};
    static const enum tc_frame_kind kind_of[] = {TC_FRAME_LENGTH, TC_FRAME_VARINT, TC_FRAME_DELIMITED,
                                                 TC_FRAME_CONNECTION};
    struct tc_frame_shape *shape = &file->description.frame;
    int kind = -1;
    read_link(r, file, table);
    if (!tc_read_table(r, table, "", "frame", "length { bytes = 4 }, varint { }, delimited \"\\n\" or connection { }"))
        return;
    const int frame = lua_gettop(r->L);
    tc_protocol_keys(r, frame, "frame", "frame", TC_API_FRAME);
    tc_read_choice(r, frame, "frame", "made", kinds, 4, &kind);
    if (kind >= 0 && shape->kind == TC_FRAME_CALL)
        tc_read_fail(r, "frame", "frame: messages over HTTP have no frame of their own");
    else if (kind >= 0)
        shape->kind = kind_of[kind];
    if (kind == 2)
        read_delimiter(r, frame, shape);
    else if (kind >= 0)
        read_length(r, file, frame, shape);
    lua_settop(r->L, frame - 1);
}

/* ---- layers ---- */

/* The type of a remote method's request or answer. The method is named as HTTP does ("/pkg.Service/Method"), or with
 * dots. */
static const void *find_method_type(const struct tc_schema *schema, struct tc_slice name, bool is_answer)
{
    const struct tc_proto_method *method;
    for (size_t i = 0; (method = tc_proto_method(schema, i)); i++) {
        const char *text = name.len > 0 && name.data[0] == '/' ? method->path : method->name;
        if (strlen(text) == name.len && memcmp(text, name.data, name.len) == 0)
            return is_answer ? method->reply : method->request;
    }
    return NULL;
}

const char *tc_protocol_method(const struct tc_protocol_file *file, const char *name)
{
    const struct tc_description *d = &file->description;
    const struct tc_proto_method *method, *found = NULL;
    size_t count = 0;
    if (d->call_method.kind != TC_TERM_PATH)
        return NULL;
    for (size_t i = 0; (method = tc_proto_method(d->schema, i)); i++) {
        if (!tc_codec_names(method->name, name))
            continue;
        count++;
        found = method;
    }
    return count != 1 ? NULL : d->call_method.path.root == TC_PATH_CALL ? found->path : found->name;
}

static const void *find_type(struct tc_reader *r, struct tc_protocol_file *file, const char *key, const char *name)
{
    const struct tc_description *d = &file->description;
    const void *type = d->codec ? d->codec->find(d->schema, name) : NULL;
    if (!type)
        tc_read_fail(r, key, "%s: the schema has no message type '%s', or several that end so", key, name);
    return type;
}

/* "Batch.data", "Message.payload", "Request": each type, and the field with the bytes of the next one. */
static void read_layer(struct tc_reader *r, struct tc_protocol_file *file, const char *text)
{
    struct tc_description *d = &file->description;
    char name[256];
    const void *type = NULL;
    snprintf(name, sizeof name, "%s", text);
    size_t len = strlen(name);
    while (!(type = d->codec->find(d->schema, name)) && len > 0) {
        while (len > 0 && name[len - 1] != '.')
            len--;
        name[len > 0 ? --len : 0] = '\0';
    }
    struct tc_layer_shape *layer = &d->layers[d->layer_count];
    layer->type = type;
    if (!type)
        tc_read_fail(r, "layers", "layers: expected a type and its field, like \"Message.payload\", found \"%s\"",
                     text);
    else if (text[len])
        tc_protocol_path(r, file, "layers", text + len + 1, &layer->next);
    d->layer_count++;
}

/* One entry of message = { by = "frame.kind", C = "Consensus" }: the type's name is on top, its key under it. */
static void read_typed_message(struct tc_reader *r, struct tc_protocol_file *file)
{
    struct tc_description *d = &file->description;
    lua_pushvalue(r->L, -2);
    const char *key = lua_tostring(r->L, -1), *type = lua_type(r->L, -2) == LUA_TSTRING ? lua_tostring(r->L, -2) : "";
    if (key && strcmp(key, "by") != 0 && d->message_count == TC_TYPED_MESSAGES_MAX) {
        tc_read_fail(r, "message", "message: expected at most %d types", TC_TYPED_MESSAGES_MAX);
    } else if (key && strcmp(key, "by") != 0) {
        struct tc_typed_message *m = &d->messages[d->message_count++];
        m->key = tc_protocol_text(r, file, key);
        m->number = key[0] >= '0' && key[0] <= '9' ? strtoull(key, NULL, 0) : (unsigned char)key[0];
        m->type = find_type(r, file, "message", type);
    }
    lua_pop(r->L, 1);
}

/* message = "Envelope", or by a field of the head. */
static void read_message(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_description *d = &file->description;
    if (r->code)
        return;
    const int type = lua_getfield(r->L, table, "message"), message = lua_gettop(r->L);
    if (type == LUA_TSTRING)
        d->layers[0].type = find_type(r, file, "message", lua_tostring(r->L, message));
    else if (type == LUA_TTABLE)
        tc_protocol_term(r, file, message, "by", &d->message_by);
    else if (type != LUA_TNIL)
        tc_read_mistake(r, "message", "a type's name, or a table like { by = \"frame.kind\", [1] = \"Vote\" }",
                        message);
    const size_t count = type == LUA_TTABLE && !r->code ? tc_lua_keys(r->L, message) : 0;
    for (size_t i = 1; i <= count && !r->code; i++) {
        lua_rawgeti(r->L, message + 1, (lua_Integer)i);
        lua_pushvalue(r->L, -1);
        lua_gettable(r->L, message);
        read_typed_message(r, file);
        lua_settop(r->L, message + 1);
    }
    lua_settop(r->L, message - 1);
    if (type == LUA_TTABLE && !r->code && d->message_by.kind != TC_TERM_PATH)
        tc_read_fail(r, "message", "message: expected by = \"frame.NAME\", the field that chooses the type");
}

void tc_protocol_layers(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_description *d = &file->description;
    char name[256];
    const char *layers[TC_LAYERS_MAX] = {NULL};
    if (tc_read_string(r, table, "", "prefix", name, sizeof name))
        d->prefix_type = find_type(r, file, "prefix", name);
    read_message(r, file, table);
    d->layer_count = d->codec ? 1 : 0;
    tc_protocol_term(r, file, table, "method", &d->call_method);
    if (d->call_method.kind == TC_TERM_PATH)
        d->method_type = find_method_type;
    if (!tc_read_table(r, table, "", "layers", "a list like { \"Message.payload\", \"Request\" }"))
        return;
    const size_t count = read_strings(r, file, lua_gettop(r->L), layers, TC_LAYERS_MAX);
    if (!d->codec)
        tc_read_fail(r, "layers", "layers: expected schema = … beside it, which says how messages are encoded");
    d->layer_count = 0;
    for (size_t i = 0; i < count && !r->code; i++)
        read_layer(r, file, layers[i]);
    lua_pop(r->L, 1);
}

/* The enum that the last step of a path leads to. */
void tc_protocol_type_names(struct tc_reader *r, struct tc_protocol_file *file)
{
    const struct tc_description *d = &file->description;
    const struct tc_path *path = &d->type.path;
    const ProtobufCMessageDescriptor *at = d->layer_count > 0 ? d->layers[d->layer_count - 1].type : NULL;
    if (d->type.kind != TC_TERM_PATH || path->root == TC_PATH_CALL)
        return;
    if (path->root == TC_PATH_HEAD)
        at = d->head_type;
    else if (path->root == TC_PATH_PREFIX)
        at = d->prefix_type;
    else if (path->root == TC_PATH_LAYER)
        at = d->layers[path->layer].type;
    for (uint8_t i = 0; at && i < path->count; i++) {
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field_by_name(at, path->steps[i].name);
        if (!field)
            tc_read_fail(r, "type", "type: %s has no field '%s'", at->name, path->steps[i].name);
        if (field && field->type == PROTOBUF_C_TYPE_ENUM)
            file->type_names = field->descriptor;
        at = field && field->type == PROTOBUF_C_TYPE_MESSAGE ? field->descriptor : NULL;
    }
}
