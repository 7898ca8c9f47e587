/* Loads the words and presets of lua/rules into a sandbox. All functions run inside a protected call, and raise if a
 * file of the library cannot be read. */
#ifndef TC_API_RULES_H
#define TC_API_RULES_H

#include "lua/host/sandbox/sandbox.h"

/* Pushes the member of the table that words.lua returns: "words", with the presets, or one of its functions. The files
 * are read at the first call.
 */
void tc_rules_push_part(lua_State *L, const char *part);

/* Adds the words and presets to the environment on top, if the sandbox's file names `rules`. */
void tc_rules_open(lua_State *L);

/* Pushes the rules that `text` (tc_protocol.rules) stands for, as a new table; nil if it is NULL. */
void tc_rules_push(lua_State *L, const char *text);

#endif
