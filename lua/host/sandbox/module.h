/* Modules: Lua files that run once in a sandbox, and return a table or a function. */
#ifndef TC_SANDBOX_MODULE_H
#define TC_SANDBOX_MODULE_H

#include "sandbox.h"

/* Pushes what the file returns, and may push other values before. The first call runs the file in the environment at
 * the pseudo-index `env`. False, with an error's text on top: there is no such file. Raises if the file cannot be read,
 * fails, uses itself, or returns something else. */
bool tc_lua_push_module(lua_State *L, const char *path, int env);

/* Adds `require` to the environment on top. It loads only files of the library. */
void tc_module_open(lua_State *L);

#endif
