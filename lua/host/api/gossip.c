#include "gossip.h"

#include "internal.h"
#include "proxy/protocol/relay.h"

static int find_author(lua_State *L)
{
    const struct tc_script *script = tc_script_running(L);
    const struct tc_protocol *protocol = script->protocol;
    const uint32_t n = script->env.cluster->n;
    struct tc_lua_message *handle;
    const struct tc_message *m = tc_lua_message_neutral(L, 1, &handle);
    const uint16_t author = tc_relay_find_author(protocol, n, m);
    if (!(protocol->gossips || protocol->may_gossip) || author == TC_NODE_NONE || m->from >= n || m->to >= n)
        return 0;
    lua_pushinteger(L, author);
    lua_pushboolean(L, m->touched && !handle->owned);
    return 2;
}

static int hash_content(lua_State *L)
{
    struct tc_lua_message *handle;
    const struct tc_message *m = tc_lua_message_neutral(L, 1, &handle);
    lua_pushinteger(L, (lua_Integer)tc_relay_hash_content(tc_script_running(L)->protocol, m));
    return 1;
}

static int copy_to_link(lua_State *L)
{
    const uint16_t from = tc_lua_node(L, 2), to = tc_lua_node(L, 3);
    tc_lua_push_frame(L, tc_lua_frame(L, 1), from, to);
    return 1;
}

void tc_lua_push_gossip_tools(lua_State *L)
{
    static const luaL_Reg tools[] = {{"find_author", find_author},      {"hash_content", hash_content},
                                     {"copy_to_link", copy_to_link},    {"inspect", tc_verdict_inspect},
                                     {"postpone", tc_verdict_postpone}, {NULL, NULL}};
    lua_newtable(L);
    tc_lua_register(L, tools);
    tc_lua_set_text(L, "hold_name", TC_HOLD_RELAYED);
}
