#include "module.h"

#include <stdio.h>
#include <string.h>

#define MODULES        "tc.modules" /* registry: path → what the file returned; false while it runs */
#define NAME_BYTES_MAX 128

/* Pushes the file as a function, or an error's text. Returns TC_ENOT_FOUND, another negative code, or 0. */
static int push_chunk(lua_State *L, const char *path)
{
    struct tc_source source;
    struct tc_error err = {0};
    char name[sizeof source.chunk + 1];
    int rc = tc_source_read(path, &source, &err);
    if (rc == 0) {
        snprintf(name, sizeof name, "@%s", source.chunk);
        rc = luaL_loadbufferx(L, source.text ? source.text : "", source.len, name, "t") == LUA_OK ? 0 : TC_ESCRIPT;
    }
    tc_source_free(&source);
    if (err.code)
        lua_pushstring(L, err.text);
    return rc;
}

bool tc_lua_push_module(lua_State *L, const char *path, int env)
{
    luaL_getsubtable(L, LUA_REGISTRYINDEX, MODULES);
    const int modules = lua_gettop(L), type = lua_getfield(L, modules, path);
    if (type == LUA_TBOOLEAN)
        luaL_error(L, "%s uses itself, directly or through other files", path);
    if (type != LUA_TNIL)
        return true;
    const int rc = push_chunk(L, path);
    if (rc == TC_ENOT_FOUND)
        return false;
    if (rc < 0)
        lua_error(L);
    lua_pushboolean(L, 0);
    lua_setfield(L, modules, path);
    lua_pushvalue(L, env);
    lua_setupvalue(L, -2, 1);
    lua_call(L, 0, 1);
    if (!lua_istable(L, -1) && !lua_isfunction(L, -1))
        luaL_error(L, "%s: expected it to return a table or a function, found %s", path, tc_lua_found(L, -1));
    lua_pushvalue(L, -1);
    lua_setfield(L, modules, path);
    return true;
}

/* require "probes.lib.scene". All dots become slashes, so a name cannot lead out of the library. */
static int require_module(lua_State *L)
{
    size_t len;
    const char *name = luaL_checklstring(L, 1, &len);
    if (len == 0 || len > NAME_BYTES_MAX || strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.") != len)
        return tc_lua_expected(L, 1, "the name of a module of turncoat's library, like \"probes.lib.scene\"");
    const char *file = luaL_gsub(L, name, ".", "/");
    if (tc_lua_push_module(L, lua_pushfstring(L, "%s/%s.lua", tc_sandbox_of(L)->lua_dir, file), lua_upvalueindex(1)))
        return 1;
    return luaL_error(L, "require: turncoat's library has no module '%s'; attack.use and probe.use load your own files",
                      name);
}

void tc_module_open(lua_State *L)
{
    lua_pushvalue(L, -1);
    lua_pushcclosure(L, require_module, 1);
    lua_setfield(L, -2, "require");
}
