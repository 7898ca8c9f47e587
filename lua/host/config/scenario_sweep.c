/* sweep = { vary = { … }, measure = { … }, … }, or { protocol = { … }, n = { … }, decisions = 8 }: see tc_sweep_spec.
 */
#include "scenario_read.h"

#include <stdio.h>
#include <string.h>

#define DECISIONS     8
#define DECISIONS_MAX 1000

/* Calls `take` for each entry of the list under `key`, with the entry on top. */
static void for_each_entry(struct tc_reader *r, int sweep, const char *key, size_t max,
                           void (*take)(struct tc_reader *, struct tc_sweep_spec *), struct tc_sweep_spec *to)
{
    char path[32], expected[64];
    snprintf(path, sizeof path, "sweep.%s", key);
    snprintf(expected, sizeof expected, "a list of 1 to %zu", max);
    if (r->code)
        return;
    if (lua_getfield(r->L, sweep, key) != LUA_TTABLE || lua_rawlen(r->L, -1) < 1 || lua_rawlen(r->L, -1) > max) {
        tc_read_mistake(r, path, expected, -1);
        return;
    }
    const size_t count = lua_rawlen(r->L, -1);
    for (size_t i = 1; i <= count && !r->code; i++) {
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        take(r, to);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
}

static void add_protocol(struct tc_reader *r, struct tc_sweep_spec *to)
{
    const char *name = lua_type(r->L, -1) == LUA_TSTRING ? lua_tostring(r->L, -1) : NULL;
    if (!name)
        tc_read_mistake(r, "sweep.protocol", "names of protocols", -1);
    else
        tc_read_protocol(r, "sweep.protocol", name, "", to->protocols[to->protocol_count]);
    to->protocol_count += !r->code;
}

static void add_n(struct tc_reader *r, struct tc_sweep_spec *to)
{
    int exact;
    const lua_Integer n = lua_tointegerx(r->L, -1, &exact);
    if (lua_type(r->L, -1) == LUA_TNUMBER && exact && n >= TC_CLUSTER_N_MIN && n <= TC_REPLICAS_MAX)
        to->n[to->n_count++] = (uint32_t)n;
    else
        tc_read_mistake(r, "sweep.n", "numbers of replicas, 2 to 128", -1);
}

/* Appends the value on top, and `end`. */
static void append_value(struct tc_reader *r, const char *path, const char *end, struct tc_sweep_entry *entry)
{
    const int type = lua_type(r->L, -1);
    const size_t used = strlen(entry->text);
    size_t len;
    if (type != LUA_TSTRING && type != LUA_TNUMBER && type != LUA_TBOOLEAN) {
        tc_read_mistake(r, path, "a number, a string, true or false (choose among tables by a parameter)", -1);
        return;
    }
    const char *text = luaL_tolstring(r->L, -1, &len);
    if (strcspn(text, "\n") != len)
        tc_read_fail(r, path, "%s: expected one line of text", path);
    else if (used + len + strlen(end) >= sizeof entry->text)
        tc_read_fail(r, path, "%s: an entry is longer than %zu bytes", path, sizeof entry->text - 1);
    else
        snprintf(entry->text + used, sizeof entry->text - used, "%s%s", text, end);
    lua_pop(r->L, 1);
}

/* Adds the value on top as an entry. One of `vary` may be a list: its name, then its values. */
static void add_entry(struct tc_reader *r, enum tc_sweep_key key, const char *path, struct tc_sweep_spec *to)
{
    if (to->entry_count == TC_SWEEP_ENTRIES_MAX) {
        tc_read_fail(r, path, "sweep: expected at most %d entries in all its lists", TC_SWEEP_ENTRIES_MAX);
        return;
    }
    struct tc_sweep_entry *entry = &to->entries[to->entry_count++];
    *entry = (struct tc_sweep_entry){.key = key,
                                     .line = tc_source_line(r->source, path, r->line),
                                     .is_list = key == TC_SWEEP_VARY && lua_istable(r->L, -1)};
    if (!entry->is_list) {
        append_value(r, path, "", entry);
        return;
    }
    const size_t count = lua_rawlen(r->L, -1);
    tc_read_list(r, lua_gettop(r->L), path);
    if (count < 2)
        tc_read_fail(r, path, "%s: expected a name and its values, as in { \"n\", 4, 7, 10 }", path);
    for (size_t i = 1; i <= count && !r->code; i++) {
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        append_value(r, path, i == 1 ? "=" : "\n", entry);
        lua_pop(r->L, 1);
    }
}

/* Each key has one value, or a list of them. */
static void read_entries(struct tc_reader *r, int sweep, struct tc_sweep_spec *to)
{
#define NAME(ident, name) name,
    static const char *const names[] = {TC_SWEEP_KEYS(NAME)};
#undef NAME
    for (int key = 0; key < TC_SWEEP_KEY_COUNT && !r->code; key++) {
        char path[32];
        snprintf(path, sizeof path, "sweep.%s", names[key]);
        const int type = lua_getfield(r->L, sweep, names[key]), value = lua_gettop(r->L);
        const size_t count = type == LUA_TTABLE ? lua_rawlen(r->L, value) : 0;
        if (type == LUA_TTABLE && tc_lua_keys(r->L, value) != count)
            tc_read_fail(r, path, "%s: expected a list without keys%s", path,
                         key == TC_SWEEP_VARY ? ", as in { { \"n\", 4, 7, 10 }, { \"batch_max\", 1, 64 } }" : "");
        else if (type != LUA_TTABLE && type != LUA_TNIL)
            add_entry(r, (enum tc_sweep_key)key, path, to);
        for (size_t i = 1; i <= count && !r->code; i++) {
            lua_rawgeti(r->L, value, (lua_Integer)i);
            add_entry(r, (enum tc_sweep_key)key, path, to);
            lua_pop(r->L, 1);
        }
        lua_settop(r->L, sweep);
    }
}

void tc_sweep_read(struct tc_reader *r, int scenario, struct tc_sweep_spec *sweep)
{
    uint64_t decisions = DECISIONS;
    if (!tc_read_table(r, scenario, "", "sweep", "a table like { vary = { { \"n\", 4, 7, 10 } } }"))
        return;
    const int table = lua_gettop(r->L);
    tc_read_api_keys(r, table, "sweep", "a sweep", TC_API_SWEEP);
    read_entries(r, table, sweep);
    if (sweep->entry_count > 0) {
        static const char *const counting[] = {"protocol", "n", "decisions"};
        for (size_t i = 0; i < sizeof counting / sizeof *counting; i++)
            if (lua_getfield(r->L, table, counting[i]) != LUA_TNIL)
                tc_read_fail(r, "sweep",
                             "sweep.%s belongs to a count of messages, which has no other keys; write "
                             "vary = { { \"n\", 4, 7 }, … }",
                             counting[i]);
        lua_settop(r->L, table - 1);
        return;
    }
    for_each_entry(r, table, "protocol", TC_SWEEP_PROTOCOLS_MAX, add_protocol, sweep);
    for_each_entry(r, table, "n", TC_SWEEP_SIZES_MAX, add_n, sweep);
    tc_read_integer(r, table, "sweep", "decisions", 1, DECISIONS_MAX, &decisions);
    sweep->decisions = (uint32_t)decisions;
    lua_settop(r->L, table - 1);
}
