/* Completes a cluster's table with what it builds on: another cluster file (`extends`) or Compose files (`compose`).
 * The Lua modules of this folder do the work; C gives them files, variables and the events of libyaml. */
#ifndef TC_COMPOSE_H
#define TC_COMPOSE_H

#include <lua.h>

/* Makes the modules available to a sandbox, with its environment on top. Its scripts cannot reach them. */
void tc_compose_open(lua_State *L);

/* Pushes what lua/compose/NAME.lua returns, and raises the sandbox's budgets to what the modules need. Raises if the
 * file is missing or fails. Call it inside a protected call. */
void tc_compose_push_module(lua_State *L, const char *name);

/* host.yaml(text): a function that returns the next event as kind, line, anchor, tag, value, is_plain. The kinds are
 * "scalar", "alias", "list", "map", "end" (of a list or map) and "eof"; "error" has its reason as third result. */
int tc_compose_yaml(lua_State *L);

#endif
