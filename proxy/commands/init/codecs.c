/* The functions of `host` that choose the encoding of `decode` and `encode`, and describe .proto files. */
#include "host.h"

#include "lua/host/config/schema_files.h"
#include "proxy/wire/schema/json.h"
#include "proxy/wire/schema/layout.h"
#include "proxy/wire/schema/msgpack_codec.h"
#include "proxy/wire/schema/proto.h"

#include <protobuf-c/protobuf-c.h>

static const struct tc_codec_class *check_codec(lua_State *L)
{
    static const char *const names[] = {"json", "msgpack", "proto", "rlp", NULL};
    static const struct tc_codec_class *const codecs[] = {&tc_json_codec, &tc_msgpack_codec, &tc_proto_codec,
                                                          &tc_layout_codec};
    return codecs[luaL_checkoption(L, 1, NULL, names)];
}

static int measure_value(lua_State *L)
{
    struct tc_arena *arena = &tc_init_host_of(L)->scratch;
    const struct tc_codec_class *codec = check_codec(L);
    size_t len, used = 0;
    const uint8_t *bytes = (const uint8_t *)luaL_checklstring(L, 2, &len);
    const size_t skipped = (size_t)luaL_checkinteger(L, 3) - 1;
    struct tc_fields fields;
    luaL_argcheck(L, codec->describes_itself, 1, "expected an encoding without a schema");
    tc_arena_reset(arena);
    if (skipped >= len ||
        codec->decode(NULL, NULL, (struct tc_slice){bytes + skipped, len - skipped}, arena, &fields, &used) != 0)
        return tc_lua_refuse(L, "no value begins there");
    lua_pushinteger(L, (lua_Integer)used);
    return 1;
}

static int choose_codec(lua_State *L)
{
    struct tc_init_host *host = tc_init_host_of(L);
    if (lua_isinteger(L, 1)) {
        const size_t index = (size_t)lua_tointeger(L, 1) - 1;
        luaL_argcheck(L, index < host->reader.file_count, 1, "expected the id of a reader");
        host->file->description.codec = host->reader.files[index]->description.codec;
        host->file->description.schema = host->reader.files[index]->description.schema;
        return 0;
    }
    const struct tc_codec_class *codec = check_codec(L);
    const size_t schema = codec->describes_itself ? 0 : (size_t)luaL_checkinteger(L, 2);
    luaL_argcheck(L, codec->describes_itself || (schema < host->schema_count && host->codecs[schema] == codec), 2,
                  "expected the id of a schema");
    host->file->description.codec = codec;
    host->file->description.schema = codec->describes_itself ? NULL : host->schemas[schema];
    return 0;
}

/* The wire type of one value, as the encoding numbers them. */
static int find_wire_type(ProtobufCType type)
{
    if (type == PROTOBUF_C_TYPE_STRING || type == PROTOBUF_C_TYPE_BYTES || type == PROTOBUF_C_TYPE_MESSAGE)
        return 2;
    if (type == PROTOBUF_C_TYPE_FIXED64 || type == PROTOBUF_C_TYPE_SFIXED64 || type == PROTOBUF_C_TYPE_DOUBLE)
        return 1;
    return type == PROTOBUF_C_TYPE_FIXED32 || type == PROTOBUF_C_TYPE_SFIXED32 || type == PROTOBUF_C_TYPE_FLOAT ? 5 : 0;
}

static void push_field(lua_State *L, const ProtobufCFieldDescriptor *field)
{
    lua_newtable(L);
    tc_init_set_text(L, "name", field->name);
    tc_lua_set_integer(L, "wire", find_wire_type(field->type));
    tc_lua_set_boolean(L, "is_list", field->label == PROTOBUF_C_LABEL_REPEATED);
    if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        tc_init_set_text(L, "message", ((const ProtobufCMessageDescriptor *)field->descriptor)->name);
    const ProtobufCEnumDescriptor *names = field->type == PROTOBUF_C_TYPE_ENUM ? field->descriptor : NULL;
    if (!names)
        return;
    lua_newtable(L);
    for (unsigned i = 0; i < names->n_values; i++) {
        lua_pushstring(L, names->values[i].name);
        lua_rawseti(L, -2, names->values[i].value);
    }
    lua_setfield(L, -2, "names");
}

static void set_types(lua_State *L, const struct tc_schema *schema,
                      const void *(*get_type)(const struct tc_schema *schema, size_t index))
{
    const ProtobufCMessageDescriptor *type;
    lua_newtable(L);
    for (size_t i = 0; (type = get_type(schema, i)); i++) {
        lua_newtable(L);
        for (unsigned field = 0; field < type->n_fields; field++) {
            push_field(L, &type->fields[field]);
            lua_rawseti(L, -2, type->fields[field].id);
        }
        lua_setfield(L, -2, type->name);
    }
    lua_setfield(L, -2, "types");
}

static void set_methods(lua_State *L, const struct tc_schema *schema)
{
    const struct tc_proto_method *method;
    lua_newtable(L);
    for (size_t i = 0; (method = tc_proto_method(schema, i)); i++) {
        const ProtobufCMessageDescriptor *request = method->request, *answer = method->reply;
        lua_newtable(L);
        tc_init_set_text(L, "request", request ? request->name : NULL);
        tc_init_set_text(L, "answer", answer ? answer->name : NULL);
        lua_setfield(L, -2, method->path);
    }
    lua_setfield(L, -2, "methods");
}

void tc_init_push_schema(lua_State *L, const struct tc_codec_class *codec, const struct tc_schema *schema, size_t id)
{
    lua_newtable(L);
    tc_lua_set_integer(L, "id", id);
    if (codec == &tc_proto_codec) {
        tc_init_set_text(L, "encoding", "proto");
        set_types(L, schema, tc_proto_type);
        set_methods(L, schema);
    } else if (codec == &tc_layout_codec) {
        tc_init_set_text(L, "encoding", "layout");
        set_types(L, schema, tc_layout_type);
    } else if (codec) {
        tc_init_set_text(L, "encoding", codec == &tc_json_codec ? "json" : "msgpack");
    }
}

static int read_schema_file(void *search, const char *path, struct tc_slice *text)
{
    return tc_schema_search_read(search, path, text);
}

static int load_schema(lua_State *L)
{
    struct tc_init_host *host = tc_init_host_of(L);
    struct tc_schema_search search = {.base = "", .beside = "", .texts = &host->scratch};
    struct tc_error err = {0};
    if (host->schema_count == TC_INIT_SCHEMAS_MAX || lua_gettop(L) > TC_SCHEMA_FILES_MAX)
        return tc_lua_refuse(L, "too many .proto files");
    for (int i = 1; i <= lua_gettop(L); i++)
        search.files[search.file_count++] = luaL_checkstring(L, i);
    tc_arena_reset(&host->scratch);
    const struct tc_proto_source source = {read_schema_file, &search};
    struct tc_schema **schema = &host->schemas[host->schema_count];
    if (tc_proto_load(&source, search.files, search.file_count, schema, &err) != 0)
        return tc_lua_refuse(L, err.text);
    const size_t id = host->schema_count++;
    host->codecs[id] = &tc_proto_codec;
    tc_init_push_schema(L, &tc_proto_codec, *schema, id);
    return 1;
}

static int load_rlp_schema(lua_State *L)
{
    struct tc_init_host *host = tc_init_host_of(L);
    const struct tc_slice text = tc_protocol_check_bytes(L, 1);
    struct tc_error err = {0};
    if (host->schema_count == TC_INIT_SCHEMAS_MAX)
        return tc_lua_refuse(L, "too many schemas");
    if (tc_layout_load(tc_layout_encoding("rlp"), "messages.rs", text, &host->schemas[host->schema_count], &err) != 0)
        return tc_lua_refuse(L, err.text);
    host->codecs[host->schema_count] = &tc_layout_codec;
    lua_pushinteger(L, (lua_Integer)host->schema_count++);
    return 1;
}

static int name_type(lua_State *L)
{
    if (!luaL_testudata(L, 1, TC_META_FIELDS))
        return 0;
    const ProtobufCMessageDescriptor *type = tc_lua_check_fields(L, 1).descriptor;
    lua_pushstring(L, type->name ? type->name : "");
    return 1;
}

static int evaluate_function(lua_State *L)
{
    struct tc_init_host *host = tc_init_host_of(L);
    luaL_checktype(L, 1, LUA_TFUNCTION);
    tc_arena_reset(&host->scratch);
    host->file->arena = &host->scratch;
    const int status = lua_pcall(L, lua_gettop(L) - 1, 1, 0);
    host->file->arena = &host->messages;
    return status == LUA_OK && (lua_isstring(L, -1) || lua_isboolean(L, -1));
}

const luaL_Reg tc_init_codecs[] = {{"codec", choose_codec},
                                   {"measure", measure_value},
                                   {"schema", load_schema},
                                   {"rlp_schema", load_rlp_schema},
                                   {"type_of", name_type},
                                   {"evaluate", evaluate_function},
                                   {NULL, NULL}};
