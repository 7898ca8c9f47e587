/* What lines of output say beside decisions: changes of the members, operations of clients, facts for families. */
#include "lua/host/api/plain.h"
#include "protocol_read.h"
#include "proxy/base/characters.h"
#include "proxy/base/random.h"
#include "proxy/base/words.h"

#include <string.h>

#define TEXT_MAX 200 /* bytes of a line that are kept as evidence */

void tc_protocol_history(struct tc_reader *r, struct tc_protocol_file *file, int table)
{
    const int top = lua_gettop(r->L);
    if (!r->code && lua_getfield(r->L, table, "history") != LUA_TNIL &&
        (file->description.history = tc_protocol_log(r, file, top + 1, "history")) == 0)
        tc_read_mistake(r, "history", "log(\"pattern\", function(…) … end)", top + 1);
    lua_settop(r->L, top);
    if (!r->code && lua_getfield(r->L, table, "facts") != LUA_TNIL &&
        (file->description.facts = tc_protocol_log(r, file, top + 1, "facts")) == 0)
        tc_read_mistake(r, "facts", "log(\"pattern\", function(…) … end)", top + 1);
    lua_settop(r->L, top);
}

static struct tc_observation *add_observations(lua_State *L, size_t count, struct tc_answer *out)
{
    out->observations = tc_arena_zalloc(tc_protocol_file_of(L)->arena, count * sizeof *out->observations);
    if (!out->observations)
        luaL_error(L, "the result is too long");
    return out->observations;
}

/* A misspelt key would silently change what the line says. */
static void check_keys(lua_State *L, int table, const char *const *keys, size_t count)
{
    for (lua_pushnil(L); tc_lua_next(L, table); lua_pop(L, 1)) {
        const char *key = lua_type(L, -2) == LUA_TSTRING ? lua_tostring(L, -2) : "";
        if (TC_FIND_WORD(keys, count, key) < 0)
            luaL_error(L, "the result has the unknown key %s: 'turncoat help api' lists them", tc_lua_found(L, -2));
    }
}

/* The whole number on top, which is popped; a text of digits is one, too. */
static uint64_t pop_number(lua_State *L, const char *key, lua_Integer max)
{
    int is_whole;
    const lua_Integer number = lua_tointegerx(L, -1, &is_whole);
    if (!is_whole || number < 0 || number > max)
        luaL_error(L, "%s: expected a whole number from 0 to %I, found %s", key, max, tc_lua_found(L, -1));
    lua_pop(L, 1);
    return (uint64_t)number;
}

/* { sequence = 7, members = { 0, 1, 2 } } or { sequence = 7, powers = { 2, 1, 1, 0 } } */
static void take_members(lua_State *L, int table, struct tc_answer *out)
{
    static const char *const keys[] = {"sequence", "members", "powers"};
    check_keys(L, table, keys, sizeof keys / sizeof *keys);
    lua_getfield(L, table, "sequence");
    const uint64_t sequence = pop_number(L, "sequence", LUA_MAXINTEGER);
    const bool has_powers = lua_getfield(L, table, "powers") != LUA_TNIL;
    const bool has_members = lua_getfield(L, table, "members") != LUA_TNIL;
    const int list = lua_gettop(L) - has_powers;
    const size_t count = lua_istable(L, list) ? lua_rawlen(L, list) : 0;
    if (has_powers == has_members || count == 0 || count > TC_REPLICAS_MAX)
        luaL_error(L, "expected either `members` or `powers` in the result, a list of 1 to %d numbers",
                   TC_REPLICAS_MAX);
    struct tc_observation *o = add_observations(L, count, out);
    for (uint32_t i = 0; i < count; i++) {
        lua_rawgeti(L, list, (lua_Integer)i + 1);
        o[i] = (struct tc_observation){.kind = TC_OBS_MEMBER, .text = ""};
        o[i].member.sequence = sequence;
        o[i].member.index = i;
        o[i].member.count = (uint32_t)count;
        o[i].member.power = has_powers ? pop_number(L, "powers", TC_POWER_MAX / TC_REPLICAS_MAX) : 1;
        o[i].member.node = (uint16_t)(has_powers ? i : pop_number(L, "members", TC_REPLICAS_MAX - 1));
    }
    out->observation_count = count;
}

/* ---- histories ---- */

/* The hash of a string or number, never 0 or 1; 0 if it is absent and not needed. `name` may be NULL. */
static uint64_t take_hash(lua_State *L, int table, const char *key, bool is_needed, char *name, size_t size)
{
    struct tc_slice bytes;
    if (lua_getfield(L, table, key) == LUA_TNIL && !is_needed)
        return 0;
    if (!lua_isstring(L, -1))
        luaL_error(L, "%s: expected a string or a number, found %s", key, tc_lua_found(L, -1));
    bytes.data = (const uint8_t *)lua_tolstring(L, -1, &bytes.len);
    if (name)
        tc_copy_printable(bytes, name, size);
    return tc_random_mix_bytes(0, bytes) | 2;
}

/* The bits of a double from 0 on are in its order. Times that become equal by rounding count as overlapping. */
static bool take_time(lua_State *L, int table, const char *key, uint64_t *at)
{
    int is_number;
    if (lua_getfield(L, table, key) == LUA_TNIL)
        return false;
    const double time = lua_tonumberx(L, -1, &is_number) + 0.0;
    if (!is_number || !(time >= 0))
        luaL_error(L, "%s: expected a time from 0 on, found %s", key, tc_lua_found(L, -1));
    memcpy(at, &time, sizeof *at);
    return true;
}

static bool take_truth(lua_State *L, int table, const char *key, bool *truth)
{
    const int type = lua_getfield(L, table, key);
    if (type != LUA_TNIL && type != LUA_TBOOLEAN)
        luaL_error(L, "%s: expected true or false, found %s", key, tc_lua_found(L, -1));
    *truth = lua_toboolean(L, -1);
    return type != LUA_TNIL;
}

static void take_call(lua_State *L, int table, struct tc_history_entry *h)
{
    static const char *const operations[] = {"get", "put", "delete", "swap"}; /* enum tc_kv_code */
    const char *name = lua_getfield(L, table, "operation") == LUA_TSTRING ? lua_tostring(L, -1) : "";
    while (h->code <= TC_KV_COMPARE_AND_SWAP && strcmp(name, operations[h->code]) != 0)
        h->code++;
    if (h->code > TC_KV_COMPARE_AND_SWAP)
        luaL_error(L, "operation: expected \"get\", \"put\", \"delete\" or \"swap\", found %s", tc_lua_found(L, -1));
    h->key = take_hash(L, table, "key", false, h->key_name, sizeof h->key_name);
    h->value = take_hash(L, table, "value", h->code == TC_KV_PUT || h->code == TC_KV_COMPARE_AND_SWAP, NULL, 0);
    h->expected = take_hash(L, table, "expected", false, NULL, 0);
    if (h->code == TC_KV_GET && h->value)
        luaL_error(L, "value: expected it only for put and swap; what get has read is its `result`");
}

static void take_entry(lua_State *L, int table, struct tc_answer *out)
{
    static const char *const keys[] = {"client", "called",   "returned", "operation", "key",
                                       "value",  "expected", "result",   "found",     "ok"};
    const struct tc_protocol_file *file = tc_protocol_file_of(L);
    struct tc_observation *o = add_observations(L, 1, out);
    struct tc_history_entry *h = &o->history;
    char *text = tc_arena_alloc(file->arena, TEXT_MAX);
    bool is_ok;
    luaL_checkstack(L, LUA_MINSTACK, NULL);
    check_keys(L, table, keys, sizeof keys / sizeof *keys);
    h->client = take_hash(L, table, "client", true, h->client_name, sizeof h->client_name);
    h->has_call = take_time(L, table, "called", &h->call_at);
    h->has_return = take_time(L, table, "returned", &h->return_at);
    if (h->has_call ? h->has_return && h->return_at < h->call_at : !h->has_return)
        luaL_error(L, "expected the time `called`, `returned`, or both in this order");
    if (h->has_call)
        take_call(L, table, h);
    h->result = take_hash(L, table, "result", false, NULL, 0);
    h->has_found = take_truth(L, table, "found", &h->found);
    h->is_unknown = take_truth(L, table, "ok", &is_ok) && !is_ok;
    if (text)
        tc_copy_printable(file->scope->text, text, TEXT_MAX);
    o->kind = TC_OBS_HISTORY;
    o->text = text ? text : "";
    out->observation_count = 1;
}

/* ---- facts ---- */

bool tc_protocol_take_fact(lua_State *L, int index, size_t count, struct tc_answer *out)
{
    const bool is_fact = lua_istable(L, index) && lua_getfield(L, index, "fact") == LUA_TSTRING;
    lua_pop(L, lua_istable(L, index));
    if (!is_fact)
        return false;
    if (!out->observations)
        add_observations(L, count, out);
    const char *text = tc_lua_to_json(L, index, TC_FACT_MAX);
    text = (const char *)tc_arena_copy(tc_protocol_file_of(L)->arena,
                                       (struct tc_slice){(const uint8_t *)text, lua_rawlen(L, -1) + 1})
               .data;
    if (!text)
        luaL_error(L, "the result is too long");
    lua_pop(L, 1);
    out->observations[out->observation_count++] = (struct tc_observation){.kind = TC_OBS_FACT, .text = text};
    return true;
}

static void take_fact_list(lua_State *L, int table, struct tc_answer *out)
{
    const size_t count = lua_rawlen(L, table);
    bool is_taken = count > 0 || tc_protocol_take_fact(L, table, 1, out) || tc_lua_keys(L, table) == 0;
    for (size_t i = 1; is_taken && i <= count; i++, lua_pop(L, 1)) {
        lua_rawgeti(L, table, (lua_Integer)i);
        is_taken = tc_protocol_take_fact(L, lua_gettop(L), count, out);
    }
    if (!is_taken)
        luaL_error(L, "expected a fact like { fact = \"head\", … }, a list of them, or nil");
}

void tc_protocol_take_facts(lua_State *L, int index, struct tc_answer *out)
{
    if (!lua_istable(L, index))
        luaL_error(L, "expected a table or nil, found %s", tc_lua_found(L, index));
    if (tc_protocol_file_of(L)->scope->result == TC_RESULT_MEMBERS)
        take_members(L, index, out);
    else if (tc_protocol_file_of(L)->scope->result == TC_RESULT_FACTS)
        take_fact_list(L, index, out);
    else
        take_entry(L, index, out);
}
