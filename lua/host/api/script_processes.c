/* What is known of an attack's actions before it begins: what it declares, and what its text suggests.
 * script_actions.c checks what it really does. */
#include "internal.h"

#include "frame.h"
#include "proxy/base/nodeset.h"
#include <stdio.h>
#include <string.h>

/* Whether `processes` may list the action. */
static bool is_declarable(unsigned action)
{
    return tc_action_has(action, TC_ON_REPLICA | TC_NEEDS_VIRTUAL_TIME | TC_NEEDS_SNAPSHOT) &&
           !tc_action_has(action, TC_ENDS_FAULT);
}

static bool is_suggested(const struct tc_source *source, unsigned action)
{
    const char *name = tc_action_name(action);
    switch (action) {
    case TC_PAUSE:
        return tc_source_calls(source, name) || tc_source_uses(source, "pause_for");
    case TC_USE_SIGN:
        return tc_source_uses(source, name) || tc_source_calls_on(source, "c", "forge") ||
               tc_source_calls_on(source, "c", "equivocate") || tc_source_calls(source, "with_signers") ||
               tc_source_calls(source, "with_statements") || tc_source_calls(source, "with_certificate");
    case TC_USE_BUILD:
        return tc_source_calls(source, name) || tc_source_calls(source, "certificate");
    case TC_USE_KIND:
        return tc_source_uses(source, name);
    case TC_USE_SNAPSHOT:
        return false;
    default: /* A script's own objects may have methods with such common names as join and restore. */
        return tc_action_has(action, TC_NEEDS_PROGRAMS) ? tc_source_calls_on(source, "c", name)
                                                        : tc_source_calls(source, name);
    }
}

static void guess_actions(struct tc_script *script)
{
    struct tc_script_info *info = &script->info;
    const bool is_probe = tc_frame_is(script, TC_FRAME_PROBE);
    const bool is_frame = is_probe || tc_frame_is(script, TC_FRAME_SCHEDULE);
    for (unsigned action = 0; action < TC_ACTION_COUNT; action++) {
        const bool is_of_messages = tc_action_has(action, TC_NEEDS_DESCRIPTION);
        /* The library's code tries what the protocol allows, and deals with a failure by itself. */
        if (is_of_messages && (is_frame || script->is_of_library))
            script->allowed |= TC_ACTION_BIT(action);
        if (!(is_declarable(action) || tc_action_has(action, TC_NEEDS_DESCRIPTION | TC_PREPARES_MESSAGES)) ||
            !is_suggested(&script->source, action))
            continue;
        info->prepared |= TC_ACTION_BIT(action);
        if (is_of_messages ? !is_probe || action == TC_USE_KIND : !script->declares_processes)
            info->guessed |= TC_ACTION_BIT(action) & ~info->actions;
    }
    info->actions |= info->guessed;
    info->prepared |= info->actions;
    if (script->is_of_library) /* it spells its calls in one way, so its text is as good as a declaration */
        info->guessed = 0;
    info->needs_slots =
        script->is_of_library && (tc_source_uses(&script->source, "view") || tc_source_uses(&script->source, "slot"));
}

/* The actions of the name on top of the stack; 0: none. *is_optional: the name ends in a question mark. */
static uint64_t parse_verb(lua_State *L, bool *is_optional)
{
    char name[TC_NAME_MAX];
    const char *word = lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : "";
    *is_optional = *word && word[strlen(word) - 1] == '?';
    snprintf(name, sizeof name, "%.*s", (int)strlen(word) - *is_optional, word);
    const int action = tc_action_parse(name);
    if (action < 0 || !is_declarable((unsigned)action))
        return 0;
    return TC_ACTION_BIT(action) | (action == TC_USE_SNAPSHOT ? TC_ACTION_BIT(TC_JOIN) : 0);
}

static int refuse_verb(lua_State *L)
{
    luaL_Buffer names;
    luaL_buffinit(L, &names);
    for (unsigned action = 0; action < TC_ACTION_COUNT; action++)
        if (is_declarable(action)) {
            luaL_addstring(&names, luaL_bufflen(&names) ? ", " : "");
            luaL_addstring(&names, tc_action_name(action));
        }
    luaL_pushresult(&names);
    return luaL_error(L, "processes: expected names out of %s", lua_tostring(L, -1));
}

/* processes = function(a) return { "pause" } end */
static int read_declared(lua_State *L)
{
    struct tc_script *script = lua_touserdata(L, 1);
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.attack");
    const int type = lua_getfield(L, -1, "processes");
    if (type == LUA_TNIL)
        return 0;
    if (type != LUA_TFUNCTION)
        return luaL_error(L, "processes: expected a function that returns a list, found %s", luaL_typename(L, -1));
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.args");
    lua_call(L, 1, 1);
    script->declares_processes = true;
    for (lua_Integer i = 1; lua_istable(L, -1) && lua_rawgeti(L, -1, i) != LUA_TNIL; i++) {
        bool is_optional;
        const uint64_t verb = parse_verb(L, &is_optional);
        if (!verb)
            return refuse_verb(L);
        script->info.prepared |= verb;
        script->info.actions |= is_optional ? 0 : verb;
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
        script->info.actions |= TC_ACTION_BIT(TC_JOIN);
    }
    if (tc_nodeset_count(&script->handler.late) == (uint32_t)n)
        return luaL_error(L, "%s:%d: late: expected a cluster to join, but all %d replicas are late", file, line, n);
    return 0;
}

/* The kinds of messages that the attack signs, as far as its text shows. */
static uint32_t guess_signed_kinds(const struct tc_script *script)
{
    const struct tc_source *source = &script->source;
    if (tc_source_calls(source, "forge") || tc_source_calls(source, "equivocate"))
        return TC_SCRIPT_KINDS_ALL;
    if (!is_suggested(source, TC_USE_SIGN) && !is_suggested(source, TC_USE_FLOOD))
        return 0;
    return script->info.kinds ? script->info.kinds : TC_SCRIPT_KINDS_ALL;
}

/* punishable = true, or punishable = function(a) return a.lie end */
static int read_punishable(lua_State *L)
{
    struct tc_script *script = lua_touserdata(L, 1);
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.attack");
    if (lua_getfield(L, -1, "punishable") == LUA_TFUNCTION) {
        lua_getfield(L, LUA_REGISTRYINDEX, "tc.args");
        lua_call(L, 1, 1);
    }
    if (lua_isnil(L, -1))
        script->info.signed_kinds = guess_signed_kinds(script);
    else if (lua_isboolean(L, -1))
        script->info.signed_kinds = lua_toboolean(L, -1) ? TC_SCRIPT_KINDS_ALL : 0;
    else
        return luaL_error(L, "%s:%d: punishable: expected true or false, found %s", script->source.chunk,
                          (int)tc_source_line(&script->source, "punishable", script->box.declared_line),
                          tc_lua_found(L, -1));
    return 0;
}

int tc_script_find_actions(struct tc_script *script, struct tc_error *err)
{
    int result = tc_sandbox_protect(&script->box, read_declared, script, err);
    if (result == 0)
        result = tc_sandbox_protect(&script->box, read_late, script, err);
    if (result == 0)
        result = tc_sandbox_protect(&script->box, read_punishable, script, err);
    if (result == 0)
        guess_actions(script);
    return result;
}
