/* What an attack does to processes. It is known before the attack begins, because turncoat cannot do everything to
 * processes that it did not start, and not every world owns their machines. */
#include "internal.h"

#include "proxy/base/names.h"
#include <string.h>

static const enum tc_verb verbs[] = {TC_PAUSE,      TC_STOP,      TC_KILL,      TC_RESTART,   TC_WIPE,      TC_SKEW,
                                     TC_STEP_CLOCK, TC_SLOW_DOWN, TC_SLOW_SYNC, TC_FAIL_SYNC, TC_FILL_DISK, TC_TWIN};

#define VERB_COUNT (sizeof verbs / sizeof *verbs)

static uint32_t find_calls(const struct tc_source *source)
{
    uint32_t found = tc_source_uses(source, "pause_for") ? 1u << TC_PAUSE : 0;
    for (size_t i = 0; i < VERB_COUNT; i++)
        if (tc_source_calls(source, tc_verb_name(verbs[i])))
            found |= 1u << verbs[i];
    return found;
}

/* The verb of the name on top of the stack; 0: none. */
static uint32_t parse_verb(lua_State *L)
{
    const char *name = lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : "";
    for (size_t i = 0; i < VERB_COUNT; i++)
        if (strcmp(name, tc_verb_name(verbs[i])) == 0)
            return 1u << verbs[i];
    return 0;
}

/* processes = function(a) return { "pause" } end */
static int read_declared(lua_State *L)
{
    uint32_t *found = lua_touserdata(L, 1);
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
        const uint32_t verb = parse_verb(L);
        if (!verb)
            return luaL_error(L, "processes: expected names out of pause, stop, kill, restart, wipe, skew, step_clock, "
                                 "slow_down, slow_sync, fail_sync, fill_disk, twin");
        *found |= verb;
        lua_pop(L, 1);
    }
    return 0;
}

int tc_script_find_processes(struct tc_script *script, struct tc_error *err)
{
    script->info.processes = find_calls(&script->source);
    const int result = tc_sandbox_protect(&script->box, read_declared, &script->info.processes, err);
    script->info.needs_machines = (script->info.processes & ~(1u << TC_TWIN)) >> TC_SKEW != 0;
    return result;
}
