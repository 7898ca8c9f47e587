/* encode(m, options) and without(fields, options) of protocol files. */
#include "lua/host/api/assign.h"
#include "protocol_read.h"
#include "proxy/protocol/fields.h"
#include "proxy/wire/schema/proto.h"
#include "proxy/wire/schema/rewrite.h"

#include <string.h>

/* The value on top is a path or a list of them, which must stay referenced while `how` is used. */
static void read_paths(lua_State *L, const char *key, enum tc_rewrite_action action, struct tc_rewrite *how)
{
    const size_t listed = lua_istable(L, -1) ? lua_rawlen(L, -1) : 0;
    for (size_t i = 1; i == 1 || i <= listed; i++) {
        if (listed > 0)
            lua_rawgeti(L, -1, (lua_Integer)i);
        else
            lua_pushvalue(L, -1);
        if (lua_type(L, -1) != LUA_TSTRING || lua_rawlen(L, -1) == 0)
            luaL_error(L, "%s: expected a field like \"sig\" or a list of fields, found %s", key, tc_lua_found(L, -1));
        if (how->path_count == TC_REWRITE_PATHS_MAX)
            luaL_error(L, "%s: expected at most %d fields in all options", key, TC_REWRITE_PATHS_MAX);
        how->paths[how->path_count++] = (struct tc_rewrite_path){lua_tostring(L, -1), action};
        lua_pop(L, 1);
    }
}

static bool read_flag(lua_State *L, const char *key)
{
    if (!lua_isboolean(L, -1))
        luaL_error(L, "%s: expected true or false, found %s", key, tc_lua_found(L, -1));
    return lua_toboolean(L, -1);
}

/* Adds the options in argument 2, which may be nil. */
static void read_options(lua_State *L, struct tc_rewrite *how)
{
    lua_settop(L, 2);
    if (lua_isnil(L, 2))
        return;
    luaL_checktype(L, 2, LUA_TTABLE);
    const size_t count = tc_lua_keys(L, 2);
    for (size_t i = 1; i <= count; i++, lua_settop(L, 3)) {
        lua_rawgeti(L, 3, (lua_Integer)i);
        const char *key = luaL_tolstring(L, -1, NULL);
        lua_getfield(L, 2, key);
        if (strcmp(key, "without") == 0)
            read_paths(L, key, TC_REWRITE_WITHOUT, how);
        else if (strcmp(key, "empty") == 0)
            read_paths(L, key, TC_REWRITE_EMPTY, how);
        else if (strcmp(key, "null") == 0)
            read_paths(L, key, TC_REWRITE_NULL, how);
        else if (strcmp(key, "sorted") == 0)
            how->is_sorted = read_flag(L, key);
        else if (strcmp(key, "spaces") == 0)
            how->spaces = read_flag(L, key) ? TC_SPACES_ONE : TC_SPACES_NONE;
        else
            luaL_error(L, "expected the options without, empty, null, sorted or spaces, found '%s'", key);
    }
    lua_settop(L, 2);
}

/* A copy of a message of the schema, to which the paths were applied. */
static struct tc_fields rewrite_copy(lua_State *L, struct tc_fields fields, const struct tc_rewrite *how)
{
    const struct tc_protocol_file *file = tc_protocol_file_of(L);
    const bool omits_zero = file->description.codec == &tc_proto_codec;
    const struct tc_fields copy = tc_fields_copy(fields, file->arena);
    for (const struct tc_rewrite_path *path = how->paths; path < how->paths + how->path_count; path++) {
        const int rc = copy.base ? tc_rewrite_fields(copy, *path, omits_zero, file->arena) : TC_ELIMIT;
        if (rc == TC_ENOT_FOUND)
            luaL_error(L, "encode: this message has no field '%s'", path->text);
        if (rc == TC_EUSAGE)
            luaL_error(L, "encode: the field '%s' cannot be absent: name it in `empty`, or encode a part", path->text);
        if (rc != 0)
            luaL_error(L, "encode: %s", tc_error_text(rc));
    }
    return copy;
}

/* Pushes the bytes of argument 1. `how`: NULL without options. */
static int push_encoded(lua_State *L, const struct tc_rewrite *how)
{
    const struct tc_protocol_file *file = tc_protocol_file_of(L);
    const struct tc_description *d = &file->description;
    struct tc_slice bytes = {NULL, 0};
    struct tc_fields fields = {0};
    const char *list = NULL;
    int rc = 0;
    if (!file->arena || !d->codec)
        return luaL_error(L, "encode is for functions that get a message");
    if (lua_isnil(L, 1) && file->script.was_member_unknown) /* a misspelt name must not give the digest of null */
        return luaL_error(L, "encode: expected a part of the message, found nil: it has no field of that name");
    const bool is_part = tc_lua_to_part(L, 1, &fields, &list);
    const struct tc_syntax *syntax = is_part ? tc_tree_syntax(fields.descriptor) : d->codec->syntax;
    if (syntax) {
        bytes =
            tc_lua_encode_value(L, 1, syntax, file->scope ? file->scope->message : (struct tc_fields){0}, file->arena);
        rc = how ? tc_rewrite_text(syntax, bytes, how, file->arena, &bytes) : 0;
    } else if (!is_part || list) {
        return luaL_error(L, "encode: expected a message, found %s",
                          list ? "a list: encode its elements" : tc_lua_found(L, 1));
    } else {
        fields = how && how->path_count > 0 ? rewrite_copy(L, fields, how) : fields;
        rc = d->codec->encode(d->schema, fields, (struct tc_slice){NULL, 0}, file->arena, &bytes);
        tc_sandbox_charge(L, 50 + bytes.len / 8);
    }
    if (rc != 0)
        return luaL_error(L, "encode: %s", tc_error_text(rc));
    lua_pushlstring(L, (const char *)bytes.data, bytes.len);
    return 1;
}

/* As a row's function, it gets the context in place of options. */
int tc_protocol_encode(lua_State *L)
{
    struct tc_rewrite how = {0};
    if (lua_isnoneornil(L, 2) || lua_isuserdata(L, 2))
        return push_encoded(L, NULL);
    read_options(L, &how);
    return push_encoded(L, &how);
}

/* Upvalues: the two arguments of without(…). */
static int encode_without(lua_State *L)
{
    struct tc_rewrite how = {0};
    lua_settop(L, 1);
    lua_pushvalue(L, lua_upvalueindex(2));
    lua_pushvalue(L, lua_upvalueindex(1));
    read_paths(L, "without", TC_REWRITE_WITHOUT, &how);
    read_options(L, &how);
    return push_encoded(L, &how);
}

int tc_protocol_without(lua_State *L)
{
    struct tc_rewrite how = {0}; /* only read here so that a mistake is found with the file */
    read_options(L, &how);
    lua_pushvalue(L, 1);
    read_paths(L, "without", TC_REWRITE_WITHOUT, &how);
    lua_settop(L, 2);
    lua_pushcclosure(L, encode_without, 2);
    return 1;
}
