/* `defaults` of a protocol file: the times of a system, for cluster files that leave them out. */
#include "protocol_read.h"

enum { VIEW_TIMEOUT, VIEW_TIMEOUT_MAX }; /* positions in `keys` */

static const char *const keys[] = {"view_timeout",     "view_timeout_max", "recovery_bound", "ready_timeout",
                                   "decision_timeout", "start_time",       "time_tolerance"};
_Static_assert(sizeof keys / sizeof *keys == TC_DEFAULTS_COUNT, "a protocol file has room for each default");

void tc_protocol_defaults(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    if (!tc_read_table(r, table, "", "defaults", "a table like { view_timeout = 10 }"))
        return;
    const int defaults = lua_gettop(r->L);
    tc_read_keys(r, defaults, "defaults", "defaults", keys, TC_DEFAULTS_COUNT);
    for (size_t i = 0; i < TC_DEFAULTS_COUNT; i++)
        tc_read_number(r, defaults, "defaults", keys[i], 0.001, 3600, &file->defaults_s[i]);
    lua_settop(r->L, defaults - 1);
}

/* The factor by which the cluster file has raised the view timeout, or 1. The back-off needs as much more room. */
static double find_timeout_factor(struct tc_reader *r, int cluster, const struct tc_protocol_file *file)
{
    lua_getfield(r->L, cluster, keys[VIEW_TIMEOUT]);
    const double given_s = lua_tonumber(r->L, -1), default_s = file->defaults_s[VIEW_TIMEOUT];
    lua_pop(r->L, 1);
    return default_s > 0 && given_s > default_s ? given_s / default_s : 1;
}

void tc_cluster_add_defaults(struct tc_reader *r, int cluster, const char *protocol)
{
    const struct tc_described *described = tc_described_of(tc_protocol_find(protocol));
    const struct tc_protocol_file *file = described ? described->description->functions.self : NULL;
    if (!file)
        return;
    const double factor = find_timeout_factor(r, cluster, file);
    for (size_t i = 0; i < TC_DEFAULTS_COUNT; i++) {
        if (lua_getfield(r->L, cluster, keys[i]) == LUA_TNIL && file->defaults_s[i] > 0) {
            lua_pushnumber(r->L, file->defaults_s[i] * (i == VIEW_TIMEOUT_MAX ? factor : 1));
            lua_setfield(r->L, cluster, keys[i]);
        }
        lua_pop(r->L, 1);
    }
}
