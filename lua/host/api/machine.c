/* The replicas' machines: skew, step_clock; slow_down; slow_sync, fail_sync, fill_disk; repair; watch_writes. */
#include "internal.h"

#include "proxy/base/machine.h"

#include <math.h>

static int add_machine_op(lua_State *L, enum tc_verb verb, int64_t amount_ns, int64_t drift_ppm)
{
    struct tc_op *op = tc_plan_replica_op(L, verb);
    op->amount_ns = amount_ns;
    op->drift_ppm = drift_ppm;
    return 0;
}

/* The third argument, in seconds, rounded to nanoseconds. */
static int64_t read_amount_ns(lua_State *L, int64_t least_ns, int64_t most_ns, const char *expected)
{
    const lua_Number seconds = luaL_checknumber(L, 3), whole = floor(seconds);
    if (!(seconds >= (lua_Number)least_ns / 1e9 && seconds <= (lua_Number)most_ns / 1e9))
        return tc_lua_expected(L, 3, expected);
    return (int64_t)whole * INT64_C(1000000000) + (int64_t)floor((seconds - whole) * 1e9 + 0.5);
}

static int64_t read_offset_ns(lua_State *L)
{
    return read_amount_ns(L, -TC_MACHINE_OFFSET_MAX_NS, TC_MACHINE_OFFSET_MAX_NS,
                          "seconds, at most 20 years in either direction");
}

static int64_t read_delay_ns(lua_State *L)
{
    return read_amount_ns(L, 0, (int64_t)TC_MACHINE_DELAY_MAX_NS, "seconds from 0 to 3,600");
}

static int context_skew(lua_State *L)
{
    const int64_t offset_ns = read_offset_ns(L);
    const lua_Number drift_ppm = floor((luaL_optnumber(L, 4, 1) - 1) * 1e6 + 0.5);
    if (!(drift_ppm >= TC_MACHINE_DRIFT_MIN_PPM && drift_ppm <= TC_MACHINE_DRIFT_MAX_PPM))
        return tc_lua_expected(L, 4, "a rate from 0.01 to 100");
    return add_machine_op(L, TC_SKEW, offset_ns, (int64_t)drift_ppm);
}

static int context_step_clock(lua_State *L)
{
    return add_machine_op(L, TC_STEP_CLOCK, read_offset_ns(L), 0);
}

static int context_slow_down(lua_State *L)
{
    return add_machine_op(L, TC_SLOW_DOWN, read_delay_ns(L), 0);
}

static int context_slow_sync(lua_State *L)
{
    return add_machine_op(L, TC_SLOW_SYNC, read_delay_ns(L), 0);
}

static int context_watch_writes(lua_State *L)
{
    if (!lua_isnoneornil(L, 3) && !lua_isboolean(L, 3))
        return tc_lua_expected(L, 3, "true or false");
    if (!tc_script_running(L)->at_handler[TC_CALL_WRITE])
        return luaL_error(L, "watch_writes: the attack has no handler on_write");
    const bool is_off = lua_isboolean(L, 3) && !lua_toboolean(L, 3);
    tc_plan_replica_op(L, TC_WATCH_WRITES)->how = is_off ? TC_HOW_OFF : TC_HOW_ANY;
    return 0;
}

void tc_api_machine_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {
        {"skew", context_skew},           {"step_clock", context_step_clock},     {"slow_down", context_slow_down},
        {"slow_sync", context_slow_sync}, {"watch_writes", context_watch_writes}, {NULL, NULL}};
    tc_lua_register(L, methods);
}
