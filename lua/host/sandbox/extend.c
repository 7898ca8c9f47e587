/* Completes a model with the entries of the library's model that it extends. */
#include "extend.h"

#include "sandbox.h"

#include <string.h>

enum { AT_MODEL = 1, AT_NAME, AT_PARENT };

bool tc_lua_load_library(lua_State *L, const char *chunk)
{
    struct tc_source source;
    struct tc_error err = {0};
    const int rc = tc_source_read(lua_pushfstring(L, "%s/%s", tc_sandbox_of(L)->lua_dir, chunk + 1), &source, &err);
    const int status = rc == 0 ? luaL_loadbufferx(L, source.text ? source.text : "", source.len, chunk, "t") : LUA_OK;
    tc_source_free(&source);
    if (rc == TC_ENOT_FOUND)
        return false;
    if (rc != 0)
        luaL_error(L, "%s", err.text);
    if (status != LUA_OK)
        lua_error(L);
    return true;
}

/* Pushes the file of the library's model as a function. It is compiled once, since a node runs it at each start. */
static void push_file(lua_State *L, const char *name, int env)
{
    const char *chunk = lua_pushfstring(L, "@models/%s.lua", name);
    if (lua_getfield(L, LUA_REGISTRYINDEX, chunk) == LUA_TFUNCTION)
        return;
    if (!tc_lua_load_library(L, chunk))
        luaL_error(L, "extends: the library has no model '%s'; 'turncoat list protocols' names its models", name);
    lua_pushvalue(L, env);
    lua_setupvalue(L, -2, 1);
    lua_pushvalue(L, -1);
    lua_setfield(L, LUA_REGISTRYINDEX, chunk);
}

/* Copies the entries of the table at `from` that the table at `to` lacks. Both indexes are absolute. */
static void add_missing(lua_State *L, int to, int from)
{
    for (lua_pushnil(L); lua_next(L, from); lua_settop(L, -3)) {
        lua_pushvalue(L, -2);
        if (lua_rawget(L, to) != LUA_TNIL)
            continue;
        lua_pushvalue(L, -3);
        lua_pushvalue(L, -3);
        lua_rawset(L, to);
    }
}

/* Calls upvalue 1 with the node, upvalue 2, and the further arguments. */
static int call_with_parent(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    lua_pushvalue(L, lua_upvalueindex(2));
    lua_insert(L, 2);
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_insert(L, 1);
    lua_call(L, lua_gettop(L) - 1, 1);
    return 1;
}

/* Pushes the entry of the model and that of its parent; true if both have this type. */
static bool push_both(lua_State *L, const char *key, int type)
{
    lua_settop(L, AT_PARENT);
    const int own = lua_getfield(L, AT_MODEL, key);
    return lua_getfield(L, AT_PARENT, key) == type && own == type;
}

void tc_model_extend(lua_State *L, int env)
{
    static const char *const merged[] = {"messages", "parts", "says", "bugs", "settings", "judged", NULL};
    static const char *const roles[] = {"replica", "client", NULL};
    if (lua_getfield(L, AT_MODEL, "extends") == LUA_TNIL) {
        lua_settop(L, AT_MODEL);
        return;
    }
    const char *name = lua_type(L, AT_NAME) == LUA_TSTRING ? lua_tostring(L, AT_NAME) : "";
    if (!name[0] || strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_") != lua_rawlen(L, AT_NAME))
        luaL_error(L, "extends: expected the name of a model of the library, like \"qbft\", found %s",
                   tc_lua_found(L, AT_NAME));
    push_file(L, name, env);
    lua_call(L, 0, 1);
    if (!lua_istable(L, -1))
        luaL_error(L, "extends: models/%s.lua returns no model", name);
    lua_insert(L, AT_PARENT);
    for (const char *const *key = merged; *key; key++)
        if (push_both(L, *key, LUA_TTABLE))
            add_missing(L, AT_PARENT + 1, AT_PARENT + 2);
    for (const char *const *key = roles; *key; key++)
        if (push_both(L, *key, LUA_TFUNCTION)) {
            lua_pushcclosure(L, call_with_parent, 2);
            lua_setfield(L, AT_MODEL, *key);
        }
    add_missing(L, AT_MODEL, AT_PARENT);
    lua_pushnil(L);
    lua_setfield(L, AT_MODEL, "extends");
    lua_settop(L, AT_MODEL);
}
