/* What a model saves, as durable records: keys and values in turn, each a tag and its content. */
#include "internal.h"

#include <string.h>

#define DEPTH_MAX 32

enum tag { NIL, FALSE, TRUE, INTEGER, FLOAT, STRING, MESSAGE, TABLE }; /* a table: keys and values until NIL */

static void put_string(lua_State *L, struct tc_replica *node, enum tag tag, int index)
{
    size_t len;
    const char *bytes = lua_tolstring(L, index, &len);
    tc_model_put_varint(L, node, tag);
    tc_model_put_varint(L, node, len);
    tc_model_put(L, node, bytes, len);
    tc_sandbox_charge(L, len / 16);
}

static void put_value(lua_State *L, struct tc_replica *node, int index, int depth);

static void put_table(lua_State *L, struct tc_replica *node, int table, int depth)
{
    if (depth > DEPTH_MAX)
        luaL_error(L, "save: the table is nested more than %d deep, or holds itself", DEPTH_MAX);
    luaL_checkstack(L, 4, NULL);
    if (lua_getfield(L, table, "envelope") == LUA_TSTRING) {
        put_string(L, node, MESSAGE, -1);
    } else {
        tc_model_put_varint(L, node, TABLE);
        for (lua_pushnil(L); lua_next(L, table); lua_pop(L, 1)) {
            put_value(L, node, lua_gettop(L) - 1, depth + 1);
            put_value(L, node, lua_gettop(L), depth + 1);
        }
        tc_model_put_varint(L, node, NIL);
    }
    lua_pop(L, 1);
}

static void put_value(lua_State *L, struct tc_replica *node, int index, int depth)
{
    const int type = lua_type(L, index);
    tc_sandbox_charge(L, 2);
    if (type == LUA_TSTRING) {
        put_string(L, node, STRING, index);
    } else if (type == LUA_TTABLE) {
        put_table(L, node, index, depth);
    } else if (type == LUA_TNUMBER) {
        const double real = lua_tonumber(L, index);
        uint64_t bits = (uint64_t)lua_tointeger(L, index);
        if (!lua_isinteger(L, index))
            memcpy(&bits, &real, sizeof bits);
        tc_model_put_varint(L, node, lua_isinteger(L, index) ? INTEGER : FLOAT);
        tc_model_put_varint(L, node, bits);
    } else if (type == LUA_TNIL || type == LUA_TBOOLEAN) {
        tc_model_put_varint(L, node, type == LUA_TNIL ? NIL : lua_toboolean(L, index) ? TRUE : FALSE);
    } else {
        luaL_error(L, "save: expected numbers, strings, booleans and tables, found %s", tc_lua_found(L, index));
    }
}

void tc_model_pack(lua_State *L, struct tc_replica *node, int index)
{
    const size_t start = node->len;
    put_value(L, node, index, 0);
    put_value(L, node, index + 1, 0);
    lua_pushlstring(L, (const char *)node->bytes + start, node->len - start);
    node->len = start;
}

static bool push_value(lua_State *L, struct tc_replica *node, struct tc_slice *in, int depth);

static bool push_table(lua_State *L, struct tc_replica *node, struct tc_slice *in, int depth)
{
    lua_newtable(L);
    while (push_value(L, node, in, depth + 1)) {
        if (lua_isnil(L, -1)) {
            lua_pop(L, 1);
            return true;
        }
        if (!push_value(L, node, in, depth + 1))
            break;
        lua_rawset(L, -3);
    }
    return false;
}

static bool push_value(lua_State *L, struct tc_replica *node, struct tc_slice *in, int depth)
{
    uint64_t tag, number = 0;
    double real;
    if (depth > DEPTH_MAX + 1 || !lua_checkstack(L, 4) || !tc_model_take_varint(in, &tag) || tag > TABLE ||
        (tag >= INTEGER && tag < TABLE && !tc_model_take_varint(in, &number)))
        return false;
    if (tag == TABLE)
        return push_table(L, node, in, depth);
    if (tag == STRING || tag == MESSAGE) {
        const struct tc_slice bytes = {in->data, number};
        if (number > in->len)
            return false;
        *in = (struct tc_slice){in->data + number, in->len - number};
        if (tag == MESSAGE)
            return tc_model_decode(L, node, bytes, false) == 0;
        lua_pushlstring(L, (const char *)bytes.data, bytes.len);
    } else if (tag == FLOAT) {
        memcpy(&real, &number, sizeof real);
        lua_pushnumber(L, real);
    } else if (tag == INTEGER) {
        lua_pushinteger(L, (lua_Integer)number);
    } else if (tag == NIL) {
        lua_pushnil(L);
    } else {
        lua_pushboolean(L, tag == TRUE);
    }
    return true;
}

bool tc_model_unpack(lua_State *L, struct tc_replica *node, struct tc_slice *record)
{
    const struct tc_slice whole = *record;
    if (!push_value(L, node, record, 0) || lua_isnil(L, -1) || !push_value(L, node, record, 0))
        return false;
    lua_pushlstring(L, (const char *)whole.data, whole.len - record->len);
    return true;
}
