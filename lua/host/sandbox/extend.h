/* Files of the library that other Lua files build on: families, and the entry `extends` of a model. */
#ifndef TC_EXTEND_H
#define TC_EXTEND_H

#include <lua.h>
#include <stdbool.h>

/* Pushes the library's file that `chunk` names, like "@models/qbft.lua", as a function. It may push other values
 * before. False if there is no such file; raises if it cannot be read or compiled. */
bool tc_lua_load_library(lua_State *L, const char *chunk);

/* If the model's table, the only value on the stack, has `extends`: runs that model of the library in the environment
 * at the pseudo-index `env`, and completes the table with its entries. Raises if there is no such model, or if its
 * file fails. */
void tc_model_extend(lua_State *L, int env);

#endif
