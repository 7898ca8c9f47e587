/* thresholds = { METRIC = { CONDITION, … } }, in scenarios and suites. */
#include "scenario_read.h"

#include <stdio.h>
#include <string.h>

void tc_read_list(struct tc_reader *r, int table, const char *path)
{
    const size_t count = tc_lua_keys(r->L, table);
    for (size_t i = 1; i <= count && !r->code; i++) {
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        if (!lua_isinteger(r->L, -1))
            tc_read_fail(r, path, "%s: expected a list, found a key, %s", path, tc_lua_found(r->L, -1));
        else if (lua_tointeger(r->L, -1) != (lua_Integer)i)
            tc_read_fail(r, path, "%s: expected a list, found nil in place %zu", path, i);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
}

/* Adds the condition at stack index `condition`. */
static void add_threshold(struct tc_reader *r, const char *prefix, const char *metric, int condition,
                          struct tc_threshold_spec *list, uint32_t *count)
{
    char path[300];
    const char *text = lua_type(r->L, condition) == LUA_TSTRING ? lua_tostring(r->L, condition) : NULL;
    if (*count == TC_THRESHOLDS_MAX) {
        tc_read_fail(r, prefix, "thresholds: expected at most %d", TC_THRESHOLDS_MAX);
        return;
    }
    if (!text || !strpbrk(text, "<>=")) {
        tc_read_mistake(r, prefix, "a condition like \"p(99)<800ms\"", condition);
        return;
    }
    struct tc_threshold_spec *spec = &list[*count];
    if ((size_t)snprintf(spec->metric, sizeof spec->metric, "%s", metric) >= sizeof spec->metric ||
        (size_t)snprintf(spec->condition, sizeof spec->condition, "%s", text) >= sizeof spec->condition)
        tc_read_fail(r, prefix, "thresholds: names and conditions have at most %zu bytes", sizeof spec->metric - 1);
    else
        (*count)++;
    snprintf(path, sizeof path, "%s.%s", prefix, metric);
    spec->line = tc_source_line(r->source, path, r->line);
}

void tc_thresholds_read(struct tc_reader *r, int from, const char *path, struct tc_threshold_spec *list,
                        uint32_t *count)
{
    static const char expected[] = "a table like { [\"decision_latency{phase:after}\"] = { \"p(99)<800ms\" } }";
    char prefix[160];
    lua_State *L = r->L;
    if (!tc_read_table(r, from, path, "thresholds", expected))
        return;
    snprintf(prefix, sizeof prefix, "%s%sthresholds", path, *path ? "." : "");
    int table = lua_gettop(L);
    size_t keys = tc_lua_keys(L, table);
    for (size_t i = 1; i <= keys && !r->code; i++) {
        lua_rawgeti(L, table + 1, (lua_Integer)i);
        if (lua_type(L, -1) != LUA_TSTRING) {
            tc_read_mistake(r, prefix, expected, table);
            break;
        }
        const char *metric = lua_tostring(L, -1);
        if (lua_getfield(L, table, metric) == LUA_TTABLE) {
            size_t conditions = lua_rawlen(L, -1);
            tc_read_list(r, lua_gettop(L), prefix);
            if (conditions == 0)
                tc_read_fail(r, prefix, "thresholds: %s: expected a condition, found an empty list", metric);
            for (size_t k = 1; k <= conditions && !r->code; k++) {
                lua_rawgeti(L, -1, (lua_Integer)k);
                add_threshold(r, prefix, metric, lua_gettop(L), list, count);
                lua_pop(L, 1);
            }
        } else {
            add_threshold(r, prefix, metric, lua_gettop(L), list, count);
        }
        lua_settop(L, table + 1);
    }
    lua_settop(L, table - 1);
}
