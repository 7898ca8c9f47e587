/* Fits the default times of an attack to a cluster with long timers or a slow start. */
#include "internal.h"

#include <math.h>

#define TIME_MAX_S 43200.0 /* half of what c:after takes, which leaves room for a random factor */
#define ROUNDS     2       /* how often the attack can go through its times */

void tc_script_fit_times(lua_State *L, struct tc_script *script, int args)
{
    double raised_s = 0;
    for (uint32_t i = 0; script->env.cluster && i < script->info.arg_count; i++) {
        const struct tc_script_arg *arg = &script->info.args[i];
        const double least_ns = fmax(arg->timers * (double)script->env.cluster->view_timeout_ns,
                                     arg->starts * (double)script->call->start_time_ns);
        const double least_s = fmin(round(least_ns) / 1e9, arg->has_max ? arg->max : TIME_MAX_S);
        const int top = lua_gettop(L);
        if (least_ns > 0 && lua_getfield(L, args, arg->name) == LUA_TNUMBER && least_s > lua_tonumber(L, -1)) {
            lua_pushnumber(L, least_s);
            lua_setfield(L, args, arg->name);
            tc_plan_note(L, lua_pushfstring(L, "%s = %f s in place of %s s, to fit the cluster", arg->name,
                                            round(least_s * 1000) / 1000, arg->value));
            raised_s += least_s;
        }
        lua_settop(L, top);
    }
    if (raised_s > 0)
        script->prolonged_ns = script->call->now_ns + (uint64_t)(fmin(ROUNDS * raised_s, TIME_MAX_S) * 1e9);
}
