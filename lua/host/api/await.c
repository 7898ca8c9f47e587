/* The function `run` of an attack: a coroutine that c:await suspends. After the handler of each call, the event is
 * compared with what the coroutine waits for; if it matches, the coroutine continues within the same call, with the
 * same plan and the rest of its budget. */
#include "internal.h"

#include "pattern.h"
#include "sites.h"

/* Registry keys: the coroutine; the filter or function that it waits for; that pattern's `hold`; the function of
 * c:intercept. */
static const char thread_key, awaited_key, hold_key, intercept_key;

/* ---- c:await ---- */

/* Replaces the pattern at 2 by its filter, and puts its timeout at 3. */
static void read_pattern(lua_State *L, const struct tc_script *script)
{
    static const char *const keys[] = {"timeout", "hold", NULL};
    static const struct tc_pattern_use use = {
        .verb = "await", .keys = keys, .demand = TC_DEMAND_FIT, .takes_events = true};
    luaL_argcheck(L, lua_isnil(L, 3), 3, "the timeout of a pattern goes into it: { timeout = seconds }");
    const struct tc_filter *filter = tc_pattern_read(L, 2, &use);
    if (filter->kinds && !(filter->kinds & (script->handler.kinds | TC_SIGHTING_EVENTS)))
        luaL_error(L, "await: \"%s\" is not among the attack's kinds", filter->words);
    if (lua_getfield(L, 2, "timeout") != LUA_TNIL && lua_type(L, -1) != LUA_TNUMBER)
        luaL_error(L, "await: expected seconds as 'timeout', found %s", tc_lua_found(L, -1));
    lua_replace(L, 3);
    const int hold = lua_getfield(L, 2, "hold");
    if (hold != LUA_TNIL && hold != LUA_TSTRING && hold != LUA_TBOOLEAN)
        luaL_error(L, "await: expected true or a name as 'hold', found %s", tc_lua_found(L, -1));
    if (hold != LUA_TNIL && (filter->kinds & TC_SIGHTING_EVENTS))
        luaL_error(L, "await: an event cannot be held");
    lua_rawsetp(L, LUA_REGISTRYINDEX, &hold_key);
    lua_replace(L, 2);
}

/* Calls the condition at `index`. True: its result is left on the stack. */
static bool is_met(lua_State *L, int index)
{
    lua_pushvalue(L, index);
    lua_call(L, 0, 1);
    if (lua_toboolean(L, -1))
        return true;
    lua_pop(L, 1);
    return false;
}

/* c:await(pattern), c:await(condition [, timeout]), c:await(seconds) */
static int context_await(lua_State *L)
{
    struct tc_script *script = tc_script_running(L);
    struct tc_routine *routine = &script->routine;
    if (L != routine->thread)
        return luaL_error(L, "await works in the attack's `run` only, not in handlers, timers or conditions");
    if (!lua_isyieldable(L))
        return luaL_error(L, "await does not work in a function that a condition, table.sort or string.gsub calls");
    lua_settop(L, 3);
    enum tc_awaited awaited = TC_AWAITS_TIME;
    int timeout = 2;
    if (lua_istable(L, 2)) {
        read_pattern(L, script);
        awaited = TC_AWAITS_PATTERN;
        timeout = 3;
    } else if (lua_isfunction(L, 2)) {
        tc_sites_check_condition(L, 2, "await", false);
        awaited = TC_AWAITS_CONDITION;
        timeout = 3;
    } else if (lua_type(L, 2) != LUA_TNUMBER) {
        return tc_lua_expected(L, 2, "a pattern, a function or seconds");
    }
    const uint64_t wait_ns = lua_isnil(L, timeout) ? TC_NEVER_NS : tc_lua_seconds(L, timeout);
    if (awaited == TC_AWAITS_CONDITION && is_met(L, 2))
        return 1;
    lua_pushvalue(L, 2);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &awaited_key);
    routine->steps_left = tc_timer_budget(L, wait_ns);
    routine->deadline_ns = wait_ns == TC_NEVER_NS ? TC_NEVER_NS : script->call->now_ns + wait_ns;
    routine->awaited = awaited;
    routine->filter = lua_touserdata(L, 2);
    return lua_yield(L, 0);
}

/* c:intercept(function or nil) */
static int context_intercept(lua_State *L)
{
    tc_script_use(L, TC_USE_INTERCEPT);
    struct tc_script *script = tc_script_running(L);
    lua_settop(L, 2);
    if (!lua_isnil(L, 2) && !lua_isfunction(L, 2))
        return tc_lua_expected(L, 2, "a function or nil");
    script->is_intercepted = !lua_isnil(L, 2);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &intercept_key);
    return 0;
}

void tc_lua_push_intercept(lua_State *L)
{
    lua_rawgetp(L, LUA_REGISTRYINDEX, &intercept_key);
}

void tc_api_await_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"await", context_await}, {"intercept", context_intercept}, {NULL, NULL}};
    tc_lua_register(L, methods);
}

/* ---- running ---- */

/* One timer serves many waits: it is set only if none is due by the deadline. */
static void set_timer(lua_State *L, struct tc_script *script)
{
    struct tc_routine *routine = &script->routine;
    if (routine->awaited == TC_AWAITS_NOTHING || routine->deadline_ns >= routine->timer_ns)
        return;
    routine->token = tc_plan_timer(L, routine->deadline_ns);
    routine->timer_ns = routine->deadline_ns;
}

void tc_routine_continue(lua_State *L, int arguments)
{
    struct tc_script *script = tc_script_of(L);
    struct tc_routine *routine = &script->routine;
    const char *unreturned = script->unreturned; /* a verdict that `run` makes is for a later handler */
    routine->awaited = TC_AWAITS_NOTHING;
    routine->continued_ns = script->call->now_ns;
    tc_sandbox_resume(L, routine->thread, arguments);
    if (lua_status(routine->thread) == LUA_OK) {
        lua_xmove(routine->thread, L, 2);
        tc_sites_check_result(L, "run");
    }
    script->unreturned = unreturned;
    set_timer(L, script);
}

void tc_routine_start(lua_State *L)
{
    struct tc_script *script = tc_script_of(L);
    script->routine = (struct tc_routine){.thread = tc_sandbox_new_thread(L), .timer_ns = TC_NEVER_NS};
    lua_rawsetp(L, LUA_REGISTRYINDEX, &thread_key);
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.attack");
    lua_getfield(L, -1, "run");
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.context_object");
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.args");
    tc_routine_continue(L, 3);
}

/* Withholds the message, if the pattern says so. */
static void apply_hold(lua_State *L, struct tc_script *script)
{
    struct tc_verdict *verdict = &script->plan->verdict;
    const bool is_named = lua_rawgetp(L, LUA_REGISTRYINDEX, &hold_key) == LUA_TSTRING;
    if (lua_toboolean(L, -1))
        *verdict = (struct tc_verdict){.verb = is_named ? TC_HOLD : TC_DROP,
                                       .hold_name = is_named ? tc_plan_text(L, lua_tostring(L, -1)) : NULL,
                                       .why = "the script waited for it"};
    lua_pop(L, 1);
}

/* Pushes a copy of the call's message if it passes the filter. */
static bool push_awaited_message(lua_State *L, struct tc_script *script, int filter)
{
    const struct tc_message *m = script->call->message;
    if (!tc_filter_fits_message(lua_touserdata(L, filter), m))
        return false;
    tc_lua_push_copy(L, m);
    if (!tc_pattern_asks(L, filter))
        return false;
    apply_hold(L, script);
    return true;
}

/* Pushes the call's event if it passes the filter. */
static bool push_awaited_event(lua_State *L, const struct tc_call *call, int filter)
{
    const struct tc_sighting event = tc_pattern_read_event(call);
    if (!tc_filter_fits(lua_touserdata(L, filter), &event))
        return false;
    tc_lua_push_observation(L, call->observation, call->first);
    return tc_pattern_asks(L, filter);
}

/* Pushes the result of c:await if the call ends the wait. */
static bool push_result(lua_State *L, struct tc_script *script, bool is_own_timer)
{
    const struct tc_routine *routine = &script->routine;
    const struct tc_call *call = script->call;
    lua_rawgetp(L, LUA_REGISTRYINDEX, &awaited_key);
    const int awaited = lua_gettop(L);
    if (routine->awaited == TC_AWAITS_CONDITION && is_met(L, awaited))
        return true;
    if (routine->awaited == TC_AWAITS_PATTERN && call->kind == TC_CALL_MESSAGE)
        return push_awaited_message(L, script, awaited);
    if (routine->awaited == TC_AWAITS_PATTERN && (call->kind == TC_CALL_DECIDE || call->kind == TC_CALL_VIEW))
        return push_awaited_event(L, call, awaited);
    if (!is_own_timer || call->now_ns < routine->deadline_ns)
        return false;
    script->box.steps_left = routine->steps_left;
    script->routine.has_timed_out = routine->awaited != TC_AWAITS_TIME;
    lua_pushnil(L);
    return true;
}

bool tc_routine_follow(lua_State *L)
{
    struct tc_script *script = tc_script_of(L);
    struct tc_routine *routine = &script->routine;
    const struct tc_call *call = script->call;
    const bool is_own_timer = call->kind == TC_CALL_TIMER && call->token == routine->token;
    if (is_own_timer)
        routine->timer_ns = TC_NEVER_NS;
    const bool is_over = routine->awaited != TC_AWAITS_NOTHING && push_result(L, script, is_own_timer);
    if (is_over)
        tc_routine_continue(L, 1);
    else
        set_timer(L, script);
    routine->has_timed_out = false;
    return is_over;
}

static int step_routine(lua_State *L)
{
    const struct tc_call *call = tc_script_of(L)->call;
    if (call->kind == TC_CALL_MESSAGE)
        tc_lua_remember_requests(L, call->message);
    if (call->kind == TC_CALL_BEGIN)
        tc_routine_start(L);
    else
        tc_routine_follow(L);
    return 0;
}

int tc_routine_step(struct tc_script *script, struct tc_error *err)
{
    if (script->call->kind != TC_CALL_BEGIN && script->routine.awaited == TC_AWAITS_NOTHING)
        return 0;
    return tc_sandbox_protect(&script->box, step_routine, NULL, err);
}
