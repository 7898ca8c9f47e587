/* Tables that functions of a protocol file return, as MessagePack, from which its codec makes fields. */
#include "protocol_read.h"

#include <msgpack.h>

#define DEPTH_MAX 32

static int append(void *self, const char *bytes, size_t len)
{
    lua_State *L = self;
    struct tc_bytes *packed = &tc_protocol_file_of(L)->packed;
    if (packed->len + len > TC_LARGE_FRAME_MAX ||
        tc_bytes_append(packed, (struct tc_slice){(const uint8_t *)bytes, len}) != 0)
        return luaL_error(L, "expected a table of at most 64 MiB as its result");
    return 0;
}

static void pack_value(lua_State *L, msgpack_packer *packer, unsigned depth);

/* The table on top: a list if its keys are 1 to n, else a map in the order of its keys. */
static void pack_table(lua_State *L, msgpack_packer *packer, unsigned depth)
{
    const int table = lua_gettop(L);
    if (depth == DEPTH_MAX)
        luaL_error(L, "expected at most %d tables in each other as its result", DEPTH_MAX);
    luaL_checkstack(L, 8, "tables in each other");
    const size_t count = tc_lua_keys(L, table);
    const bool is_list = count == lua_rawlen(L, table) && (count > 0 || depth > 0);
    if (is_list)
        msgpack_pack_array(packer, count);
    else
        msgpack_pack_map(packer, count);
    for (size_t i = 1; i <= count; i++) {
        size_t len;
        lua_rawgeti(L, table + 1, (lua_Integer)i);
        if (!is_list) {
            const char *key = luaL_tolstring(L, -1, &len);
            msgpack_pack_str_with_body(packer, key, len);
            lua_pop(L, 1);
        }
        lua_rawget(L, table);
        pack_value(L, packer, depth + 1);
    }
    lua_settop(L, table);
}

/* Packs the value on top, and pops it. A string may hold any bytes. */
static void pack_value(lua_State *L, msgpack_packer *packer, unsigned depth)
{
    size_t len;
    if (lua_isinteger(L, -1)) {
        msgpack_pack_int64(packer, lua_tointeger(L, -1));
    } else if (lua_type(L, -1) == LUA_TNUMBER) {
        msgpack_pack_double(packer, lua_tonumber(L, -1));
    } else if (lua_type(L, -1) == LUA_TSTRING) {
        const char *bytes = lua_tolstring(L, -1, &len);
        msgpack_pack_bin_with_body(packer, bytes, len);
    } else if (lua_isboolean(L, -1)) {
        (lua_toboolean(L, -1) ? msgpack_pack_true : msgpack_pack_false)(packer);
    } else if (lua_istable(L, -1)) {
        pack_table(L, packer, depth);
    } else {
        luaL_error(L, "expected numbers, strings, booleans and tables in its result, found %s", tc_lua_found(L, -1));
    }
    lua_pop(L, 1);
}

struct tc_slice tc_protocol_pack(lua_State *L, int index, struct tc_arena *arena)
{
    struct tc_bytes *packed = &tc_protocol_file_of(L)->packed;
    msgpack_packer packer;
    msgpack_packer_init(&packer, L, append);
    packed->len = 0;
    lua_pushvalue(L, index);
    pack_value(L, &packer, 0);
    const struct tc_slice copy = tc_arena_copy(arena, tc_bytes_slice(packed));
    if (!copy.data)
        luaL_error(L, "the result is too long: %d bytes", (int)packed->len);
    return copy;
}
