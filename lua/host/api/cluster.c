/* Links and processes: peers; partition, sever, heal; pause, resume, kill, restart, wipe; broken handshakes; twins;
 * incidents of operation. */
#include "injectors/network.h"
#include "internal.h"
#include "proxy/base/names.h"
#include "proxy/base/outage.h"
#include "proxy/protocol/transport.h"
#include "steps.h"

#include <math.h>

/* c:peers(replica): the replicas with which it has a link on the map, or has had a connection; all others where none is
 * known. */
static int context_peers(lua_State *L)
{
    struct tc_script *script = tc_script_running(L);
    const uint16_t node = tc_lua_node(L, 2);
    struct tc_nodeset others = {0}, linked = node < TC_REPLICAS_MAX ? script->layout->peers[node] : others;
    script->has_read_state |= tc_nodeset_empty(&linked);
    for (uint32_t peer = 0; peer < script->env.cluster->n; peer++) {
        if (peer == node || tc_nodeset_has(&script->layout->seeds, peer))
            continue;
        tc_nodeset_add(&others, peer);
        if (script->call->linked && tc_links_has(script->call->linked, node, peer))
            tc_nodeset_add(&linked, peer);
    }
    tc_lua_push_nodes(L, tc_nodeset_empty(&linked) ? &others : &linked);
    return 1;
}

/* c:is_hub(replica) */
static int context_is_hub(lua_State *L)
{
    const struct tc_script *script = tc_script_running(L);
    lua_pushboolean(L, tc_nodeset_has(&script->layout->hubs, tc_lua_node(L, 2)));
    return 1;
}

/* Lua ignores surplus arguments, so the attack would pass with a smaller fault than the script names. */
static void refuse_further_nodes(lua_State *L, int argument, const char *expected)
{
    if (lua_type(L, argument) == LUA_TNUMBER || lua_istable(L, argument))
        luaL_argerror(L, argument, lua_pushfstring(L, "expected %s", expected));
}

/* c:partition{ {0, 1}, {2, 3} }: nodes of different blocks cannot communicate; nodes that are not listed form one more
 * block. */
static int context_partition(lua_State *L)
{
    luaL_checktype(L, 2, LUA_TTABLE);
    refuse_further_nodes(L, 3, "one list of all blocks, as in c:partition { { 0 }, { 1 } }");
    size_t count = lua_rawlen(L, 2);
    struct tc_op *op = tc_plan_op(L, TC_PARTITION);
    if (count < 1 || count > sizeof op->blocks / sizeof op->blocks[0])
        return luaL_error(L, "partition: expected 1 to 8 blocks, found %d", (int)count);
    struct tc_nodeset all = {0};
    for (size_t i = 0; i < count; i++) {
        lua_rawgeti(L, 2, (lua_Integer)i + 1);
        tc_lua_nodeset(L, -1, &op->blocks[i]);
        lua_pop(L, 1);
        for (size_t w = 0; w < TC_NODES_MAX / 64; w++)
            if (all.words[w] & op->blocks[i].words[w])
                return luaL_error(L, "partition: a node is in two blocks");
        tc_nodeset_union(&all, &op->blocks[i]);
    }
    op->block_count = (uint32_t)count;
    return 0;
}

static void add_sever(lua_State *L, uint16_t from, uint16_t to)
{
    struct tc_op *op = tc_plan_op(L, TC_SEVER);
    op->from = from;
    op->to = to;
}

/* c:sever{ from = a, to = b }: that direction; c:sever(a, b): both. */
static int context_sever(lua_State *L)
{
    refuse_further_nodes(L, lua_istable(L, 2) ? 3 : 4, "one link in each call");
    if (lua_istable(L, 2)) {
        lua_getfield(L, 2, "from");
        lua_getfield(L, 2, "to");
        if (!lua_isinteger(L, -2) || !lua_isinteger(L, -1))
            return luaL_error(L, "sever: expected { from = node, to = node }, or two nodes");
        uint16_t from = tc_lua_node(L, -2), to = tc_lua_node(L, -1);
        add_sever(L, from, to);
        return 0;
    }
    uint16_t a = tc_lua_node(L, 2);
    uint16_t b = tc_lua_node(L, 3);
    add_sever(L, a, b);
    add_sever(L, b, a);
    return 0;
}

/* c:heal(): ends all partitions and restores all cut links. */
static int context_heal(lua_State *L)
{
    const bool has_steps = tc_script_running(L)->steps != NULL;
    if (!has_steps || lua_gettop(L) < 2)
        tc_plan_op(L, TC_HEAL);
    if (has_steps)
        tc_step_faults_end(L, false);
    return 0;
}

/* c:kill(replica) and the other actions that take nothing else. The upvalue is the verb. */
static int context_act_on_replica(lua_State *L)
{
    refuse_further_nodes(L, 3, "one replica in each call");
    tc_plan_replica_op(L, (enum tc_verb)lua_tointeger(L, lua_upvalueindex(1)));
    return 0;
}

/* c:break_handshake(fault, from, to [, times]): damages the next handshakes of the link, towards `to`. */
static int context_break_handshake(lua_State *L)
{
    static const char *const faults[] = {"ephemeral-withheld", "ephemeral-bad", "auth-withheld",
                                         "auth-bad",           "auth-garbled",  NULL};
    const int fault = luaL_checkoption(L, 2, NULL, faults);
    const uint16_t from = tc_lua_node(L, 3), to = tc_lua_node(L, 4);
    const lua_Integer times = luaL_optinteger(L, 5, 1);
    if (from >= TC_CLIENT_FIRST || to >= TC_CLIENT_FIRST)
        return tc_lua_expected(L, from >= TC_CLIENT_FIRST ? 3 : 4, "a replica");
    if (times < 1 || times > 1000000)
        return tc_lua_expected(L, 5, "1 to 1000000");
    struct tc_op *op = tc_plan_op(L, TC_HANDSHAKE);
    op->handshake = (uint8_t)(TC_HANDSHAKE_EPHEMERAL_WITHHELD + fault);
    op->from = from;
    op->to = to;
    op->times = (uint32_t)times;
    return 0;
}

/* Why the world or the cluster cannot do this; NULL: it can. */
static const char *find_obstacle(const struct tc_call *call, unsigned action)
{
    if (call->cannot)
        return call->cannot[action];
    if (tc_action_has(action, TC_NEEDS_VIRTUAL_TIME))
        return "it needs --world virtual";
    return tc_action_has(action, TC_NEEDS_PROGRAMS) ? "it needs real processes: run with --world virtual or live"
                                                    : NULL;
}

/* c:can(action) */
static int context_can(lua_State *L)
{
    const struct tc_call *call = tc_script_running(L)->call;
    const unsigned action = (unsigned)tc_action_parse(luaL_checkstring(L, 2));
    if (!tc_action_has(action, TC_ON_LINKS | TC_ON_REPLICA | TC_NEEDS_SNAPSHOT))
        return tc_lua_expected(L, 2, "an action on links, processes or machines, such as \"kill\" or \"twin\"");
    const char *why = find_obstacle(call, action);
    if (!why) {
        lua_pushboolean(L, 1);
        return 1;
    }
    lua_pushnil(L);
    lua_pushstring(L, why);
    return 2;
}

/* c:twin(replica, nodes) */
static int context_twin(lua_State *L)
{
    const struct tc_script *script = tc_script_running(L);
    const uint16_t node = tc_lua_node(L, 2);
    struct tc_nodeset nodes;
    if (node >= TC_CLIENT_FIRST)
        return tc_lua_expected(L, 2, "a replica");
    refuse_further_nodes(L, 4, "one list of all nodes");
    tc_lua_nodeset(L, 3, &nodes);
    tc_script_use(L, TC_TWIN);
    if (!tc_nodeset_has(&script->traitors, node) &&
        !(script->call->traitors && tc_nodeset_has(script->call->traitors, node)))
        return luaL_error(L, "twin: replica %d is no traitor; name it in `traitors`, or by c:betray", node);
    struct tc_op *op = tc_plan_op(L, TC_TWIN);
    op->node = node;
    op->blocks[0] = nodes;
    op->block_count = 1;
    return 0;
}

/* Adds an action on the replica in argument 2. Raises an error if the cluster does not allow it. */
struct tc_op *tc_plan_replica_op(lua_State *L, enum tc_verb verb)
{
    const uint16_t node = tc_lua_node(L, 2);
    if (node >= TC_CLIENT_FIRST)
        tc_lua_expected(L, 2, "a replica");
    struct tc_op *op = tc_plan_op(L, verb);
    op->node = node;
    return op;
}

static enum tc_how read_how(lua_State *L, int argument, enum tc_verb verb, const char *expected)
{
    const int how = tc_how_parse(verb, luaL_optstring(L, argument, ""));
    if (how < 0)
        tc_lua_expected(L, argument, expected);
    return (enum tc_how)how;
}

/* c:power_off(replica [, how]) */
static int context_power_off(lua_State *L)
{
    const enum tc_how how = read_how(L, 3, TC_POWER_OFF, "\"all\", \"suffix\" or \"torn\"");
    tc_plan_replica_op(L, TC_POWER_OFF)->how = how;
    return 0;
}

/* c:damage(replica [, how [, files]]) */
static int context_damage(lua_State *L)
{
    const enum tc_how how = read_how(L, 3, TC_DAMAGE, "\"truncate\" or \"flip\"");
    const char *files = luaL_optstring(L, 4, NULL);
    if (files && lua_rawlen(L, 4) > UINT8_MAX)
        return tc_lua_expected(L, 4, "a pattern of at most 255 bytes");
    struct tc_op *op = tc_plan_replica_op(L, TC_DAMAGE);
    op->how = how;
    op->name = files ? tc_plan_text(L, files) : NULL;
    return 0;
}

static int context_is_damaged(lua_State *L)
{
    const struct tc_nodeset *damaged = tc_script_running(L)->call->damaged;
    const uint16_t node = tc_lua_node(L, 2);
    lua_pushboolean(L, damaged && tc_nodeset_has(damaged, node));
    return 1;
}

/* c:join(replica [, how]) */
static int context_join(lua_State *L)
{
    const enum tc_how how = read_how(L, 3, TC_JOIN, "\"blocks\" or \"snapshot\"");
    if (how == TC_HOW_SNAPSHOT)
        tc_script_use(L, TC_USE_SNAPSHOT);
    tc_plan_replica_op(L, TC_JOIN)->how = how;
    return 0;
}

/* c:burst(replica, count [, bytes | "queries"]) */
static int context_burst(lua_State *L)
{
    static const char expected[] = "a size of at most 32 MiB in bytes, or \"queries\"";
    const bool has_word = lua_type(L, 4) == LUA_TSTRING;
    const enum tc_how how = has_word ? read_how(L, 4, TC_BURST, expected) : TC_HOW_ANY;
    const lua_Integer count = luaL_checkinteger(L, 3), bytes = has_word ? 0 : luaL_optinteger(L, 4, 0);
    if (count < 1 || count > TC_BURST_COUNT_MAX)
        return tc_lua_expected(L, 3, "1 to 100,000 requests");
    if (bytes < 0 || bytes > TC_BURST_BYTES_MAX)
        return tc_lua_expected(L, 4, expected);
    struct tc_op *op = tc_plan_replica_op(L, TC_BURST);
    op->how = how;
    op->request_count = (uint32_t)count;
    op->request_bytes = (uint32_t)bytes;
    return 0;
}

/* c:outage(replicas, seconds [, "exact"]) */
static int context_outage(lua_State *L)
{
    const lua_Number seconds = luaL_checknumber(L, 3);
    const enum tc_how how = read_how(L, 4, TC_OUTAGE, "\"exact\"");
    struct tc_nodeset nodes;
    tc_lua_nodeset(L, 2, &nodes);
    for (uint32_t node = TC_CLIENT_FIRST; node < TC_NODES_MAX; node++)
        if (tc_nodeset_has(&nodes, node))
            return tc_lua_expected(L, 2, "replicas, and no client");
    if (tc_nodeset_empty(&nodes))
        return tc_lua_expected(L, 2, "at least one replica");
    if (!(seconds >= 0.001 && seconds <= TC_OUTAGE_MAX_S))
        return tc_lua_expected(L, 3, "seconds from 0.001 to 172,800");
    struct tc_op *op = tc_plan_op(L, TC_OUTAGE);
    op->blocks[0] = nodes;
    op->block_count = 1;
    op->amount_ns = llround(seconds * 1e9);
    op->how = how;
    return 0;
}

void tc_api_cluster_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"peers", context_peers},
                                       {"is_hub", context_is_hub},
                                       {"partition", context_partition},
                                       {"sever", context_sever},
                                       {"heal", context_heal},
                                       {"outage", context_outage},
                                       {"twin", context_twin},
                                       {"power_off", context_power_off},
                                       {"damage", context_damage},
                                       {"is_damaged", context_is_damaged},
                                       {"join", context_join},
                                       {"burst", context_burst},
                                       {"can", context_can},
                                       {"break_handshake", context_break_handshake},
                                       {NULL, NULL}};
    static const enum tc_verb on_replica[] = {TC_PAUSE, TC_RESUME,    TC_STOP,      TC_KILL,    TC_RESTART,
                                              TC_WIPE,  TC_BACK_UP,   TC_RESTORE,   TC_UPGRADE, TC_DOWNGRADE,
                                              TC_MOVE,  TC_FAIL_SYNC, TC_FILL_DISK, TC_REPAIR};
    tc_lua_register(L, methods);
    for (size_t i = 0; i < sizeof on_replica / sizeof on_replica[0]; i++) {
        lua_pushinteger(L, on_replica[i]);
        lua_pushcclosure(L, context_act_on_replica, 1);
        lua_setfield(L, -2, tc_action_name(on_replica[i]));
    }
}
