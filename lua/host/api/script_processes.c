/* What an attack does to processes. It is known before the attack begins, because turncoat cannot do everything to
 * processes that it did not start, and not every world owns their machines. */
#include "internal.h"

#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"
#include <stdio.h>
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

/* The verb of the name on top of the stack; 0: none. *is_optional: the name ends in a question mark. */
static uint64_t parse_verb(lua_State *L, bool *is_optional)
{
    char name[TC_NAME_MAX];
    const char *word = lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : "";
    *is_optional = *word && word[strlen(word) - 1] == '?';
    snprintf(name, sizeof name, "%.*s", (int)strlen(word) - *is_optional, word);
    for (enum tc_verb verb = TC_PAUSE; verb < TC_VERB_COUNT; verb++)
        if (strcmp(name, tc_verb_name(verb)) == 0)
            return TC_VERB_BIT(verb) & VERBS;
    return strcmp(name, tc_how_name(TC_HOW_SNAPSHOT)) == 0 ? TC_VERB_BIT(TC_JOIN) | TC_VERB_BIT(TC_LIMIT_SNAPSHOT) : 0;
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
    return luaL_error(L, "processes: expected names out of %s, snapshot", lua_tostring(L, -1));
}

/* processes = function(a) return { "pause" } end */
static int read_declared(lua_State *L)
{
    struct tc_script_info *info = lua_touserdata(L, 1);
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.attack");
    const int type = lua_getfield(L, -1, "processes");
    if (type == LUA_TNIL)
        return 0;
    if (type != LUA_TFUNCTION)
        return luaL_error(L, "processes: expected a function that returns a list, found %s", luaL_typename(L, -1));
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.args");
    lua_call(L, 1, 1);
    info->processes = 0;
    for (lua_Integer i = 1; lua_istable(L, -1) && lua_rawgeti(L, -1, i) != LUA_TNIL; i++) {
        bool is_optional;
        const uint64_t verb = parse_verb(L, &is_optional);
        if (!verb)
            return refuse_verb(L);
        info->calls |= verb;
        info->processes |= is_optional ? 0 : verb;
        lua_pop(L, 1);
    }
    return 0;
}

/* late = { 3 }, or late = function(a, n) return { n - 1 } end */
static int read_late(lua_State *L)
{
    struct tc_script *script = lua_touserdata(L, 1);
    const int n = script->env.cluster ? (int)script->env.cluster->n : TC_REPLICAS_MAX;
    const char *file = script->source.chunk;
    const int line = (int)tc_source_line(&script->source, "late", script->box.declared_line);
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.attack");
    if (lua_getfield(L, -1, "late") == LUA_TFUNCTION) {
        lua_getfield(L, LUA_REGISTRYINDEX, "tc.args");
        lua_pushinteger(L, n);
        lua_call(L, 2, 1);
    }
    if (lua_isnil(L, -1))
        return 0;
    if (!lua_istable(L, -1))
        return luaL_error(L, "%s:%d: late: expected a list of replicas, found %s", file, line, tc_lua_found(L, -1));
    for (lua_pushnil(L); lua_next(L, -2); lua_pop(L, 1)) {
        const lua_Integer node = lua_isinteger(L, -1) ? lua_tointeger(L, -1) : -1;
        if (node < 0 || node >= n)
            return luaL_error(L, "%s:%d: late: expected replicas from 0 to %d, found %s", file, line, n - 1,
                              tc_lua_found(L, -1));
        tc_nodeset_add(&script->handler.late, (uint32_t)node);
        script->info.processes |= TC_VERB_BIT(TC_JOIN);
    }
    if (tc_nodeset_count(&script->handler.late) == (uint32_t)n)
        return luaL_error(L, "%s:%d: late: expected a cluster to join, but all %d replicas are late", file, line, n);
    return 0;
}

int tc_script_find_processes(struct tc_script *script, struct tc_error *err)
{
    script->info.processes = script->info.calls = find_calls(&script->source);
    const int result = tc_sandbox_protect(&script->box, read_declared, &script->info, err);
    script->info.needs_machines = script->info.processes & TC_VERBS_OF_MACHINES;
    return result ? result : tc_sandbox_protect(&script->box, read_late, script, err);
}
