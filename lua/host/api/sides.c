/* Side services and addresses: sides, kill_side, restart_side, pause_side, resume_side, cut_side; move;
 * has_recovered. */
#include "proxy/base/sides.h"
#include "internal.h"

static uint16_t read_replica(lua_State *L)
{
    const uint16_t node = tc_lua_node(L, 2);
    if (node >= tc_script_running(L)->env.cluster->n)
        tc_lua_expected(L, 2, "a replica");
    return node;
}

static const struct tc_sides *get_sides(lua_State *L, uint16_t node)
{
    static const struct tc_sides none;
    const struct tc_sides *all = tc_script_running(L)->call->sides;
    return all ? &all[node] : &none;
}

/* c:sides(replica) */
static int context_sides(lua_State *L)
{
    const struct tc_sides *sides = get_sides(L, read_replica(L));
    lua_createtable(L, sides->count, 0);
    for (int i = 0; i < sides->count; i++) {
        lua_pushstring(L, sides->names[i]);
        lua_rawseti(L, -2, i + 1);
    }
    return 1;
}

static int refuse_side(lua_State *L, enum tc_verb verb, uint16_t node, const struct tc_sides *sides)
{
    const char *found = lua_isnoneornil(L, 3) ? "nothing" : tc_lua_text(L, 3);
    luaL_Buffer names;
    if (sides->count == 0)
        return luaL_error(L, "%s: replica %d has no side service", tc_action_name(verb), node);
    luaL_buffinit(L, &names);
    for (int i = 0; i < sides->count; i++) {
        luaL_addstring(&names, i > 0 ? ", " : "");
        luaL_addstring(&names, sides->names[i]);
    }
    luaL_pushresult(&names);
    return luaL_error(L, "%s: expected a side service of replica %d (%s), found %s", tc_action_name(verb), node,
                      lua_tostring(L, -1), found);
}

/* c:kill_side(replica, name) and its kin */
static int add_side_action(lua_State *L, enum tc_verb verb)
{
    const uint16_t node = read_replica(L);
    const struct tc_sides *sides = get_sides(L, node);
    tc_script_use(L, verb);
    const uint16_t side = tc_sides_find(sides, lua_type(L, 3) == LUA_TSTRING ? lua_tostring(L, 3) : NULL);
    if (side == 0)
        return refuse_side(L, verb, node, sides);
    struct tc_op *op = tc_plan_op(L, verb);
    op->node = node;
    op->name = sides->names[side - 1];
    return 0;
}

static int context_kill_side(lua_State *L)
{
    return add_side_action(L, TC_KILL_SIDE);
}

static int context_restart_side(lua_State *L)
{
    return add_side_action(L, TC_RESTART_SIDE);
}

static int context_pause_side(lua_State *L)
{
    return add_side_action(L, TC_PAUSE_SIDE);
}

static int context_resume_side(lua_State *L)
{
    return add_side_action(L, TC_RESUME_SIDE);
}

static int context_cut_side(lua_State *L)
{
    return add_side_action(L, TC_CUT_SIDE);
}

/* c:has_recovered(replica) */
static int context_has_recovered(lua_State *L)
{
    const struct tc_nodeset *recovered = tc_script_running(L)->call->recovered;
    const uint16_t node = read_replica(L);
    lua_pushboolean(L, recovered && tc_nodeset_has(recovered, node));
    return 1;
}

void tc_api_side_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"sides", context_sides},
                                       {"kill_side", context_kill_side},
                                       {"restart_side", context_restart_side},
                                       {"pause_side", context_pause_side},
                                       {"resume_side", context_resume_side},
                                       {"cut_side", context_cut_side},
                                       {"has_recovered", context_has_recovered},
                                       {NULL, NULL}};
    tc_lua_register(L, methods);
}
