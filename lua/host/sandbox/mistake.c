#include "mistake.h"

#include <lauxlib.h>
#include <stdarg.h>

#define LAST_MISTAKE "tc.mistake" /* key in the registry */

int tc_lua_raise_mistake(lua_State *L, const char *format, ...)
{
    va_list values;
    luaL_where(L, 1);
    va_start(values, format);
    lua_pushvfstring(L, format, values);
    va_end(values);
    lua_concat(L, 2);
    lua_pushvalue(L, -1);
    lua_setfield(L, LUA_REGISTRYINDEX, LAST_MISTAKE);
    return lua_error(L);
}

int tc_lua_is_mistake(lua_State *L)
{
    luaL_checkany(L, 1);
    const int type = lua_getfield(L, LUA_REGISTRYINDEX, LAST_MISTAKE);
    lua_pushboolean(L, type == LUA_TSTRING && lua_rawequal(L, 1, -1));
    return 1;
}
