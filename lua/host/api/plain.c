#include "plain.h"

#include "internal.h"
#include "proxy/base/random.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEPTH_MAX   16
#define TEXT_USUAL  1024 /* bytes that a luaL_Buffer holds without an allocation */
#define META_HOLDER "tc.json"

/* ---- a value of jansson's, which is freed also if Lua raises ---- */

static int release_holder(lua_State *L)
{
    json_t **holder = lua_touserdata(L, 1);
    json_decref(*holder);
    *holder = NULL;
    return 0;
}

static json_t **push_holder(lua_State *L)
{
    json_t **holder = lua_newuserdatauv(L, sizeof(json_t *), 0);
    *holder = NULL;
    if (luaL_newmetatable(L, META_HOLDER))
        tc_lua_set_function(L, "__gc", release_holder);
    lua_setmetatable(L, -2);
    return holder;
}

/* ---- to JSON ---- */

static bool is_list(lua_State *L, int table)
{
    lua_Unsigned count = 0;
    const lua_Unsigned len = lua_rawlen(L, table);
    for (lua_pushnil(L); lua_next(L, table); lua_pop(L, 1))
        count += lua_isinteger(L, -2) && (lua_Unsigned)lua_tointeger(L, -2) - 1 < len ? 1 : len + 1;
    return len > 0 && count == len;
}

/* The value on top; of a table, the empty list or object. NULL: JSON has no such value. */
static json_t *make_value(lua_State *L)
{
    size_t len;
    const char *text;
    switch (lua_type(L, -1)) {
    case LUA_TBOOLEAN:
        return json_boolean(lua_toboolean(L, -1));
    case LUA_TNUMBER:
        return lua_isinteger(L, -1) ? json_integer(lua_tointeger(L, -1)) : json_real(lua_tonumber(L, -1));
    case LUA_TSTRING:
        text = lua_tolstring(L, -1, &len);
        return memchr(text, 0, len) ? NULL : json_stringn(text, len);
    case LUA_TTABLE:
        return is_list(L, lua_gettop(L)) ? json_array() : json_object();
    default:
        return NULL;
    }
}

/* Adds the members of the table on top. `room`: how many more values the text can hold. */
static void add_members(lua_State *L, json_t *to, int depth, size_t *room)
{
    const int table = lua_gettop(L);
    const bool is_array = json_is_array(to);
    const size_t count = is_array ? lua_rawlen(L, table) : tc_lua_keys(L, table);
    const int top = lua_gettop(L);
    if (depth > DEPTH_MAX || count > *room)
        luaL_error(L, "the table is too large, or nested more than %d deep", DEPTH_MAX);
    *room -= count;
    luaL_checkstack(L, 8, NULL);
    tc_sandbox_charge(L, 20 * count);
    for (size_t i = 1; i <= count; i++, lua_settop(L, top)) {
        if (is_array)
            lua_pushinteger(L, (lua_Integer)i);
        else
            lua_rawgeti(L, top, (lua_Integer)i);
        const char *key = luaL_tolstring(L, -1, NULL);
        lua_pushvalue(L, -2);
        if (lua_rawget(L, table) == LUA_TFUNCTION)
            continue;
        json_t *value = make_value(L);
        if ((is_array ? json_array_append_new(to, value) : json_object_set_new(to, key, value)) != 0)
            luaL_error(L, "'%s': expected a finite number, a text, a boolean or a table; write bytes with hex()", key);
        if (lua_istable(L, -1))
            add_members(L, value, depth + 1, room);
    }
    lua_settop(L, table);
}

const char *tc_lua_to_json(lua_State *L, int index, size_t size)
{
    luaL_Buffer text;
    size_t room = size;
    index = lua_absindex(L, index);
    json_t **holder = push_holder(L);
    *holder = json_object();
    lua_pushvalue(L, index);
    add_members(L, *holder, 0, &room);
    lua_pop(L, 1);
    const size_t flags = JSON_COMPACT | JSON_ENSURE_ASCII;
    size_t len = json_dumpb(*holder, luaL_buffinitsize(L, &text, TEXT_USUAL), TEXT_USUAL, flags);
    if (len == 0 || len >= size)
        luaL_error(L, "the table needs %d bytes as JSON: expected at most %d", (int)len, (int)size - 1);
    if (len > TEXT_USUAL)
        len = json_dumpb(*holder, luaL_prepbuffsize(&text, len), len, flags);
    luaL_pushresultsize(&text, len);
    json_decref(*holder);
    *holder = NULL;
    lua_remove(L, -2);
    return lua_tostring(L, -1);
}

/* ---- from JSON ---- */

static void push_key(lua_State *L, const char *key)
{
    char again[24];
    const long long number = strtoll(key, NULL, 10);
    if ((*key == '-' || (*key >= '0' && *key <= '9')) && snprintf(again, sizeof again, "%lld", number) > 0 &&
        strcmp(again, key) == 0)
        lua_pushinteger(L, number);
    else
        lua_pushstring(L, key);
}

static void push_value(lua_State *L, json_t *value, int depth)
{
    luaL_checkstack(L, 4, NULL);
    if (json_is_string(value)) {
        lua_pushlstring(L, json_string_value(value), json_string_length(value));
    } else if (json_is_integer(value)) {
        lua_pushinteger(L, json_integer_value(value));
    } else if (json_is_real(value)) {
        lua_pushnumber(L, json_real_value(value));
    } else if (json_is_boolean(value)) {
        lua_pushboolean(L, json_is_true(value));
    } else if (json_is_null(value) || depth > DEPTH_MAX) {
        lua_pushnil(L);
    } else {
        lua_createtable(L, (int)json_array_size(value), (int)json_object_size(value));
        for (size_t i = 0; i < json_array_size(value); i++) {
            push_value(L, json_array_get(value, i), depth + 1);
            lua_rawseti(L, -2, (lua_Integer)i + 1);
        }
        for (void *at = json_object_iter(value); at; at = json_object_iter_next(value, at)) {
            push_key(L, json_object_iter_key(at));
            push_value(L, json_object_iter_value(at), depth + 1);
            lua_rawset(L, -3);
        }
    }
}

bool tc_lua_push_json(lua_State *L, const char *text)
{
    if (!text || !*text) {
        lua_newtable(L);
        return false;
    }
    json_t **holder = push_holder(L);
    *holder = json_loads(text, 0, NULL);
    const bool is_object = json_is_object(*holder);
    if (is_object)
        push_value(L, *holder, 0);
    else
        lua_newtable(L);
    json_decref(*holder);
    *holder = NULL;
    lua_remove(L, -2);
    return is_object;
}

bool tc_json_has_key(const char *text, const char *key, const char *inner)
{
    json_auto_t *object = text ? json_loads(text, 0, NULL) : NULL;
    const json_t *member = json_object_get(object, key);
    return (inner ? json_object_get(member, inner) : member) != NULL;
}

/* ---- settings ---- */

/* Raises for the setting with the name at -2, which `known` lacks. */
static void refuse_setting(lua_State *L, int known)
{
    const char *name = luaL_tolstring(L, -2, NULL);
    const size_t count = tc_lua_keys(L, known);
    const int names = lua_gettop(L);
    lua_pushstring(L, count > 0 ? "" : " none");
    for (size_t i = 1; i <= count; i++) {
        lua_pushstring(L, i > 1 ? ", " : " ");
        lua_rawgeti(L, names, (lua_Integer)i);
        lua_concat(L, 3);
    }
    lua_pushfstring(L, "settings: the protocol has no setting '%s'; it has%s", name, lua_tostring(L, -1));
    lua_error(L);
}

void tc_lua_fill_settings(lua_State *L, const char *defaults, const struct tc_cluster *cluster)
{
    const int settings = lua_gettop(L), known = settings + 1, given = settings + 2;
    for (lua_pushnil(L); lua_next(L, settings); lua_pop(L, 1)) {
        lua_pushvalue(L, -2);
        lua_pushnil(L);
        lua_rawset(L, settings);
    }
    tc_lua_push_json(L, defaults);
    tc_lua_push_json(L, cluster ? cluster->settings : NULL);
    for (int from = known; from <= given; from++)
        for (lua_pushnil(L); tc_lua_next(L, from);) {
            lua_pushvalue(L, -2);
            const bool is_known = lua_rawget(L, known) != LUA_TNIL;
            lua_pop(L, 1);
            if (!is_known)
                refuse_setting(L, known);
            lua_pushvalue(L, -2);
            lua_insert(L, -2);
            lua_rawset(L, settings);
        }
    lua_settop(L, settings);
}

int tc_lua_draw(lua_State *L, const struct tc_protocol_env *env)
{
    const lua_Integer bound = luaL_checkinteger(L, 2);
    const uint8_t *key = env->keys ? tc_keyring_public(env->keys, 0) : NULL;
    luaL_argcheck(L, bound >= 1, 2, "expected a whole number from 1");
    if (!key)
        luaL_error(L, "draw: only models draw alike, by the key of replica 0, which is not known");
    const uint64_t seed = tc_random_fold_bytes(1, (struct tc_slice){key, TC_PUBLIC_KEY_SIZE});
    const uint64_t hash = tc_random_mix(tc_lua_mix(L, seed, 3, lua_gettop(L)), 0);
    lua_pushinteger(L, (lua_Integer)tc_random_below(hash, (uint64_t)bound));
    return 1;
}
