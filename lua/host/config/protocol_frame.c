/* Reads how a protocol file's messages travel, where they end, and which types they have. */
#include "protocol_link.h"
#include "proxy/wire/http/http.h"
#include "proxy/wire/schema/json.h"
#include "proxy/wire/schema/layout.h"
#include "proxy/wire/schema/msgpack_codec.h"
#include "proxy/wire/schema/proto.h"

#include <protobuf-c/protobuf-c.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- encoding ---- */

bool tc_protocol_is_adapter(struct tc_reader *r, int index)
{
    char made[16] = "";
    if (lua_istable(r->L, index))
        tc_read_string(r, index, "", "made", made, sizeof made);
    return strcmp(made, "adapter") == 0;
}

void tc_protocol_encoding(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    struct tc_description *d = &file->description;
    const int top = lua_gettop(r->L);
    const bool has_schema = lua_getfield(r->L, table, "schema") != LUA_TNIL;
    lua_getfield(r->L, table, "link");
    const bool by_message = tc_protocol_is_adapter(r, top + 1), by_link = tc_protocol_is_adapter(r, top + 2);
    lua_settop(r->L, top);
    d->decode = tc_protocol_entry(r, file, table, "decode");
    d->encode = tc_protocol_entry(r, file, table, "encode");
    if (d->encode > 0 && d->decode == 0)
        tc_read_fail(r, "encode", "encode: expected the function `decode` beside it");
    if ((by_link && has_schema && !by_message) || ((by_link || by_message) && d->decode > 0))
        tc_read_fail(r, by_link ? "link" : "schema",
                     "the adapter decodes the messages: expected no other `schema`, and no `decode`");
    if (by_link || by_message)
        d->codec = &tc_json_codec;
    else if (d->decode > 0 && !has_schema)
        d->codec = &tc_msgpack_codec;
    else
        tc_protocol_schema(r, file, table);
    if (by_message && !by_link)
        d->plain = TC_PLAIN_ADAPTER;
    else if (d->decode > 0)
        d->plain = has_schema ? TC_PLAIN_BYTES : TC_PLAIN_TABLE;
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
    char maker[16] = "";
    uint64_t status = 0;
    struct tc_http_options *http = &file->description.http;
    if (!tc_read_table(
            r, table, "", "link",
            "tcp { }, http { … }, grpc { … }, websocket { }, rlpx { … }, libp2p { … }, stack { … } or adapter { }"))
        return;
    const int link = lua_gettop(r->L);
    tc_read_string(r, link, "", "made", maker, sizeof maker);
    const char *made = tc_protocol_stack(r, file, link, maker);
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
    if (strcmp(made, "adapter") == 0) {
        file->description.frame = (struct tc_frame_shape){.kind = TC_FRAME_LENGTH, .bytes = 4};
        file->description.transport = &tc_adapter_transport;
        return;
    }
    file->description.frame.kind = TC_FRAME_CALL;
    file->description.transport = is_grpc ? &tc_http2_transport : &tc_http1_transport;
}

/* What every kind of frame may have. */
static void read_frame_functions(struct tc_reader *r, struct tc_protocol_file *file, int frame)
{
    struct tc_frame_shape *shape = &file->description.frame;
    uint64_t bytes = 0;
    const bool is_number = lua_getfield(r->L, frame, "preamble") == LUA_TNUMBER;
    lua_pop(r->L, 1);
    strcpy(file->where, "frame.");
    if (is_number)
        tc_read_integer(r, frame, "frame", "preamble", 0, 65536, &bytes);
    else
        shape->preamble = tc_protocol_entry(r, file, frame, "preamble");
    shape->preamble_bytes = (uint32_t)bytes;
    shape->size = tc_protocol_entry(r, file, frame, "size");
    shape->open = tc_protocol_entry(r, file, frame, "open");
    shape->close = tc_protocol_entry(r, file, frame, "close");
    file->where[0] = '\0';
    if ((shape->size > 0) != (shape->kind == TC_FRAME_FUNCTION))
        tc_read_fail(r, "frame", "frame: expected the function `size` in custom { … }, and only there");
    if (shape->open > 0 && file->description.head_codec)
        tc_read_fail(r, "frame", "frame: expected `head` or `open`, which returns the head itself; found both");
}

void tc_protocol_frame(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    static const char *const kinds[] = {"length", "varint", "delimited", "connection", "custom", "values"};
    static const enum tc_frame_kind kind_of[] = {TC_FRAME_LENGTH,     TC_FRAME_VARINT,   TC_FRAME_DELIMITED,
                                                 TC_FRAME_CONNECTION, TC_FRAME_FUNCTION, TC_FRAME_VALUES};
    struct tc_frame_shape *shape = &file->description.frame;
    int kind = 4;
    read_link(r, file, table);
    if (!tc_read_table(
            r, table, "", "frame",
            "length { bytes = 4 }, varint { }, delimited \"\\n\", values { }, connection { } or custom { size = "
            "function(bytes) … end }"))
        return;
    const int frame = lua_gettop(r->L);
    tc_protocol_keys(r, frame, "frame", "frame", TC_API_FRAME);
    tc_read_choice(r, frame, "frame", "made", kinds, 6, &kind);
    if (shape->kind == TC_FRAME_PIECE)
        tc_read_fail(r, "frame", "frame: this link delimits its messages itself, expected no frame");
    else if (shape->kind != TC_FRAME_RAW)
        tc_read_fail(r, "frame", "frame: messages over %s have no frame of their own",
                     shape->kind == TC_FRAME_CALL ? "HTTP" : "link = adapter { }");
    shape->kind = kind_of[kind];
    if (shape->kind == TC_FRAME_DELIMITED)
        read_delimiter(r, frame, shape);
    else
        read_length(r, file, frame, shape);
    read_frame_functions(r, file, frame);
    const struct tc_description *d = &file->description;
    const bool has_values = d->codec && d->codec->syntax && d->plain <= TC_PLAIN_BYTES;
    if (shape->kind == TC_FRAME_VALUES &&
        (!has_values || d->head_codec || (shape->before && !shape->open) || shape->trailer))
        tc_read_fail(r, "frame",
                     "frame: values { } needs schema = json { } or msgpack { }, and has no bytes around a value, but "
                     "for `before` with `open`");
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

/* "Batch.data", "Message.payload", "Request": each type, and the field with the bytes of the next one. JSON and
 * MessagePack have no types: "payload". */
static void read_layer(struct tc_reader *r, struct tc_protocol_file *file, const char *text)
{
    struct tc_description *d = &file->description;
    char name[256];
    const void *type = NULL;
    if (d->codec->describes_itself) {
        tc_protocol_path(r, file, "layers", text, &d->layers[d->layer_count++].next);
        return;
    }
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
    const uint32_t unnamed = d->codec && d->codec->describes_itself; /* the innermost layer has no entry */
    const size_t count = tc_protocol_strings(r, file, lua_gettop(r->L), layers, TC_LAYERS_MAX - unnamed);
    if (!d->codec)
        tc_read_fail(r, "layers", "layers: expected schema = … beside it, which says how messages are encoded");
    d->layer_count = 0;
    for (size_t i = 0; d->codec && i < count && !r->code; i++)
        read_layer(r, file, layers[i]);
    d->layer_count += unnamed;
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
