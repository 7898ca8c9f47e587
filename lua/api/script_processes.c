/* What an attack does to processes. It is known before the attack begins, because turncoat cannot do everything to
 * processes that it did not start, and not every world owns their machines. */
#include "internal.h"

#include "proxy/base/names.h"
#include <string.h>

#define VERBS                                                                                                          \
    (TC_VERB_BIT(TC_PAUSE) | TC_VERBS(TC_KILL, TC_WIPE) | TC_VERBS(TC_STOP, TC_FILL_DISK) |                            \
     TC_VERBS(TC_TWIN, TC_OUTAGE))

static uint64_t find_calls(const struct tc_source *source)
{
    uint64_t found = tc_source_uses(source, "pause_for") ? TC_VERB_BIT(TC_PAUSE) : 0;
    for (enum tc_verb verb = TC_PAUSE; verb < TC_VERB_COUNT; verb++) {
        /* A script's own objects may have methods with such common names as join and restore. */
        const char *name = tc_verb_name(verb);
        if (verb > TC_POWER_OFF ? tc_source_calls_on(source, "c", name) : tc_source_calls(source, name))
            found |= TC_VERB_BIT(verb);
    }
    return found & VERBS;
}

/* The verb of the name on top of the stack; 0: none. */
static uint64_t parse_verb(lua_State *L)
{
    const char *name = lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : "";
    for (enum tc_verb verb = TC_PAUSE; verb < TC_VERB_COUNT; verb++)
        if (strcmp(name, tc_verb_name(verb)) == 0)
            return TC_VERB_BIT(verb) & VERBS;
    return 0;
}

static int refuse_verb(lua_State *L)
{
    luaL_Buffer names;
    luaL_buffinit(L, &names);
    for (enum tc_verb verb = TC_PAUSE; verb < TC_VERB_COUNT; verb++)
        if (TC_VERB_BIT(verb) & VERBS) {
            luaL_addstring(&names, verb == TC_PAUSE ? "" : ", ");
            luaL_addstring(&names, tc_verb_name(verb));
        }
    luaL_pushresult(&names);
    return luaL_error(L, "processes: expected names out of %s", lua_tostring(L, -1));
}

/* processes = function(a) return { "pause" } end */
static int read_declared(lua_State *L)
{
    uint64_t *found = lua_touserdata(L, 1);
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.attack");
    const int type = lua_getfield(L, -1, "processes");
    if (type == LUA_TNIL)
        return 0;
    if (type != LUA_TFUNCTION)
        return luaL_error(L, "processes: expected a function that returns a list, found %s", luaL_typename(L, -1));
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.args");
    lua_call(L, 1, 1);
    *found = 0;
    for (lua_Integer i = 1; lua_istable(L, -1) && lua_rawgeti(L, -1, i) != LUA_TNIL; i++) {
        const uint64_t verb = parse_verb(L);
        if (!verb)
            return refuse_verb(L);
        *found |= verb;
        lua_pop(L, 1);
    }
    return 0;
}

int tc_script_find_processes(struct tc_script *script, struct tc_error *err)
{
    script->info.processes = script->info.calls = find_calls(&script->source);
    const int result = tc_sandbox_protect(&script->box, read_declared, &script->info.processes, err);
    script->info.needs_machines = script->info.processes & TC_VERBS_OF_MACHINES;
    return result;
}
