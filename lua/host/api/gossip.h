/* What lua/gossip.lua needs to know of messages and actions. That file describes each function. */
#ifndef TC_LUA_GOSSIP_H
#define TC_LUA_GOSSIP_H

struct lua_State;

/* Pushes a table of these functions. */
void tc_lua_push_gossip_tools(struct lua_State *L);

/* Two of them, in verdict.c. */
int tc_verdict_inspect(struct lua_State *L);
int tc_verdict_postpone(struct lua_State *L);

#endif
