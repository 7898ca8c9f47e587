/* Plain data between Lua states and processes: facts, settings and the words of families, as JSON. */
#ifndef TC_LUA_PLAIN_H
#define TC_LUA_PLAIN_H

#include "lua/host/sandbox/sandbox.h"
#include "proxy/protocol/protocol.h"

#define TC_FACT_MAX 16384 /* bytes of a fact's text, with the NUL */

/* Pushes the table at `index` as JSON in ASCII, with sorted keys, and returns that text. Functions in it are left out.
 * Raises if it holds other values than numbers, UTF-8, booleans and such tables, or needs `size` bytes or more. */
const char *tc_lua_to_json(lua_State *L, int index, size_t size);

/* Pushes the table that a JSON object stands for; keys that are whole numbers become numbers. An empty table and false
 * for other text, or NULL. */
bool tc_lua_push_json(lua_State *L, const char *text);

/* Whether the text, which may be NULL, is a JSON object with this key. Unless `inner` is NULL, its value must have that
 * key. */
bool tc_json_has_key(const char *text, const char *key, const char *inner);

/* Makes the table on top hold the protocol's settings, with the values that the cluster gives (NULL: none). Raises if
 * that names a setting which the protocol does not have. */
void tc_lua_fill_settings(lua_State *L, const char *defaults, const struct tc_cluster *cluster);

/* The body of x:draw(bound, …), with the bound at 2. Every node and oracle of a run gets the same number for the same
 * arguments, since the key of replica 0 stands for the seed. */
int tc_lua_draw(lua_State *L, const struct tc_protocol_env *env);

#endif
