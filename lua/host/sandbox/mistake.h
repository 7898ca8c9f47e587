/* Errors that only a mistake in the script can cause, such as a misspelt name. A library that catches errors passes
 * these on, and takes others as the reason why a protocol does not allow something. Errors stay strings, since scripts
 * rely on that, so the Lua state remembers its last mistake. */
#ifndef TC_SANDBOX_MISTAKE_H
#define TC_SANDBOX_MISTAKE_H

#include <lua.h>

/* Raises an error as luaL_error does, and remembers it. */
int tc_lua_raise_mistake(lua_State *L, const char *format, ...);

/* The Lua function is_mistake(error): whether the value that pcall has just caught is such an error. */
int tc_lua_is_mistake(lua_State *L);

#endif
