/* The verdicts of a handler: drop(), delay(seconds), … return values that are read when the handler returns. */
#include "internal.h"

#include "gossip.h"
#include "injectors/forge.h"
#include "proxy/base/random.h"
#include "sites.h"
#include <math.h>

/* Uservalue 1: an array of messages (replace); 2: the name (hold); 3: the reason. */
struct verdict {
    enum tc_verb verb;
    const char *name; /* of the function that made it */
    uint64_t delay_ns, window_ns;
    uint32_t copies;
    bool corrupt;
};

uint64_t tc_lua_seconds(lua_State *L, int arg)
{
    lua_Number seconds = luaL_checknumber(L, arg);
    if (!(seconds >= 0 && seconds <= 86400))
        tc_lua_expected(L, arg, "seconds from 0 to 86,400");
    lua_Number whole = floor(seconds);
    return (uint64_t)whole * UINT64_C(1000000000) + (uint64_t)floor((seconds - whole) * 1e9 + 0.5);
}

static struct verdict *push_verdict(lua_State *L, enum tc_verb verb, const char *name)
{
    struct tc_script *script = tc_script_of(L);
    struct verdict *verdict = lua_newuserdatauv(L, sizeof *verdict, 3);
    *verdict = (struct verdict){.verb = verb, .name = name};
    luaL_setmetatable(L, TC_META_VERDICT);
    if (verb != TC_FORWARD)
        tc_sites_mark(L, name);
    if (script && !script->unreturned && verb != TC_FORWARD)
        script->unreturned = name;
    return verdict;
}

/* Stores the optional reason at `arg` in the verdict on top. */
static void set_why(lua_State *L, int arg)
{
    if (lua_isnoneornil(L, arg))
        return;
    if (lua_type(L, arg) != LUA_TSTRING)
        tc_lua_expected(L, arg,
                        lua_istable(L, arg) ? "a reason (the steps that take a pattern begin with c:)"
                                            : "a reason (a string)");
    size_t len;
    const char *why = lua_tolstring(L, arg, &len);
    lua_pushlstring(L, why, len < TC_WHY_MAX ? len : TC_WHY_MAX);
    lua_setiuservalue(L, -2, 3);
}

static int verdict_forward(lua_State *L)
{
    lua_settop(L, 0);
    push_verdict(L, TC_FORWARD, "forward");
    return 1;
}

static int verdict_drop(lua_State *L)
{
    lua_settop(L, 1);
    push_verdict(L, TC_DROP, "drop");
    set_why(L, 1);
    return 1;
}

static int verdict_delay(lua_State *L)
{
    uint64_t delay_ns = tc_lua_seconds(L, 1);
    lua_settop(L, 2);
    push_verdict(L, TC_DELAY, "delay")->delay_ns = delay_ns;
    set_why(L, 2);
    return 1;
}

static int verdict_duplicate(lua_State *L)
{
    lua_Integer copies = luaL_optinteger(L, 1, 1);
    if (copies < 1 || copies > TC_DUPLICATES_MAX)
        return tc_lua_expected(L, 1, "1 to 1000 extra copies");
    lua_settop(L, 2);
    push_verdict(L, TC_DUPLICATE, "duplicate")->copies = (uint32_t)copies;
    set_why(L, 2);
    return 1;
}

static int verdict_reorder(lua_State *L)
{
    uint64_t window_ns = tc_lua_seconds(L, 1);
    lua_settop(L, 2);
    push_verdict(L, TC_REORDER, "reorder")->window_ns = window_ns;
    set_why(L, 2);
    return 1;
}

/* replace(m, … [, why]) */
static int verdict_replace(lua_State *L)
{
    int top = lua_gettop(L);
    bool why = top > 0 && lua_type(L, top) == LUA_TSTRING;
    int count = why ? top - 1 : top;
    if (count < 1 || count > TC_PLAN_FRAMES_MAX)
        return luaL_error(L, "replace: expected 1 to %d messages (drop() leaves nothing), found %d", TC_PLAN_FRAMES_MAX,
                          count);
    push_verdict(L, TC_REPLACE, "replace");
    lua_createtable(L, count, 0);
    for (int i = 1; i <= count; i++) {
        tc_lua_message_check(L, i);
        lua_pushvalue(L, i);
        lua_rawseti(L, -2, i);
    }
    lua_setiuservalue(L, -2, 1);
    set_why(L, why ? top : top + 3);
    return 1;
}

static int verdict_hold(lua_State *L)
{
    luaL_checkstring(L, 1);
    lua_settop(L, 2);
    push_verdict(L, TC_HOLD, "hold");
    lua_pushvalue(L, 1);
    lua_setiuservalue(L, -2, 2);
    set_why(L, 2);
    return 1;
}

static int verdict_corrupt(lua_State *L)
{
    lua_settop(L, 1);
    push_verdict(L, TC_REPLACE, "corrupt")->corrupt = true;
    set_why(L, 1);
    return 1;
}

int tc_verdict_postpone(lua_State *L)
{
    verdict_delay(L);
    ((struct verdict *)lua_touserdata(L, -1))->verb = TC_REORDER;
    return 1;
}

int tc_verdict_inspect(lua_State *L)
{
    struct tc_script *script = tc_script_running(L);
    const struct verdict *verdict = luaL_testudata(L, 1, TC_META_VERDICT);
    if (!verdict)
        return 0;
    if (script->unreturned == verdict->name)
        script->unreturned = NULL;
    lua_pushstring(L, verdict->name);
    lua_pushnumber(L, (lua_Number)(verdict->delay_ns + verdict->window_ns) / 1e9);
    lua_getiuservalue(L, 1, 1);
    return 3;
}

/* ---- from the value to the plan ---- */

static void take_frames(lua_State *L, int index, struct tc_verdict *out)
{
    lua_getiuservalue(L, index, 1);
    out->frame_count = 0;
    size_t count = lua_rawlen(L, -1);
    for (size_t i = 1; i <= count; i++) {
        lua_rawgeti(L, -1, (lua_Integer)i);
        out->frames[out->frame_count++] = tc_plan_copy(L, tc_lua_frame(L, -1));
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
}

static void take_corrupted(lua_State *L, struct tc_script *script, struct tc_verdict *out)
{
    const struct tc_message *m = script->call->message;
    uint64_t hash = tc_random_mix_text(tc_random_mix(script->seed_rule, m->key), "corrupt");
    hash = tc_random_mix(tc_random_mix(hash, m->occurrence), (uint64_t)m->from << 16 | m->to);
    int rc = tc_forge_corrupt_frame(script->protocol, hash, m->frame, script->plan->arena, &out->frames[0]);
    if (rc == TC_EMALFORMED) { /* an empty answer: nothing in it can change */
        out->verb = TC_FORWARD;
        return;
    }
    if (rc)
        luaL_error(L, "corrupt: %s", tc_error_text(rc));
    out->frame_count = 1;
}

/* The handler has returned, so the error can name only the line of its definition. */
static void refuse_result(lua_State *L, const struct tc_script *script, int index)
{
    lua_Debug at;
    const char *found = tc_lua_found(L, index);
    bool hear = script->call->kind == TC_CALL_HEAR;
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.attack");
    const char *handler = hear ? "on_hear" : script->is_intercepted ? "function of c:intercept" : "on_message";
    if (!hear && script->is_intercepted)
        tc_lua_push_intercept(L);
    else
        lua_getfield(L, -1, handler);
    if (!lua_isfunction(L, -1) || !lua_getinfo(L, ">S", &at))
        at.linedefined = (int)script->box.declared_line;
    luaL_error(L,
               "%s:%d: a handler returns an action (drop(), delay(seconds), replace(m), …) or nothing; this %s "
               "returned %s",
               script->source.chunk, at.linedefined, handler, found);
}

void tc_verdict_take(lua_State *L, int index)
{
    struct tc_script *script = tc_script_of(L);
    struct verdict *verdict = luaL_testudata(L, index, TC_META_VERDICT);
    if (!verdict)
        refuse_result(L, script, index);
    struct tc_verdict *out = &script->plan->verdict;
    if (script->unreturned == verdict->name)
        script->unreturned = NULL;
    out->verb = verdict->verb;
    out->delay_ns = verdict->delay_ns;
    out->duplicates = verdict->copies;
    out->reorder_window_ns = verdict->window_ns;
    if (verdict->corrupt)
        take_corrupted(L, script, out);
    else if (verdict->verb == TC_REPLACE)
        take_frames(L, index, out);
    if (lua_getiuservalue(L, index, 2) == LUA_TSTRING)
        out->hold_name = tc_plan_text(L, lua_tostring(L, -1));
    if (lua_getiuservalue(L, index, 3) == LUA_TSTRING)
        out->why = tc_plan_text(L, lua_tostring(L, -1));
    lua_pop(L, 2);
}

static int verdict_tostring(lua_State *L)
{
    const struct verdict *verdict = luaL_checkudata(L, 1, TC_META_VERDICT);
    lua_pushstring(L, verdict->name);
    return 1;
}

/* Environment on top. */
void tc_api_verdict_open(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"forward", verdict_forward},     {"drop", verdict_drop},       {"delay", verdict_delay},
        {"duplicate", verdict_duplicate}, {"reorder", verdict_reorder}, {"replace", verdict_replace},
        {"hold", verdict_hold},           {"corrupt", verdict_corrupt}, {NULL, NULL}};
    tc_lua_register(L, functions);
    luaL_newmetatable(L, TC_META_VERDICT);
    tc_lua_set_function(L, "__tostring", verdict_tostring);
    tc_lua_set_boolean(L, "__metatable", false);
    lua_pop(L, 1);
}
