/* Filters of messages, as c:heard, c:await and c:release take them: { kind = "vote", to = { 1, 2 } }. */
#include "internal.h"

#include "proxy/base/names.h"
#include <string.h>

#define KEYS_MAX 16

static const char *const message_keys[] = {"kind",   "phase", "type", "view",  "sequence", "slot",
                                           "signer", "from",  "to",   "value", NULL};

void tc_filter_check_keys(lua_State *L, int filter, const char *what, bool of_messages, const char *const *own)
{
    const char *known[KEYS_MAX];
    size_t count = 0;
    for (const char *const *key = message_keys; of_messages && *key; key++)
        known[count++] = *key;
    while (*own && count < KEYS_MAX)
        known[count++] = *own++;
    const size_t keys = tc_lua_keys(L, filter);
    for (size_t key = 1; key <= keys; key++) {
        const char *name = lua_rawgeti(L, -1, (lua_Integer)key) == LUA_TSTRING ? lua_tostring(L, -1) : "?";
        size_t at = 0;
        while (at < count && strcmp(known[at], name) != 0)
            at++;
        const char *near = at == count ? tc_lua_nearest(name, known, count) : NULL;
        if (near)
            luaL_error(L, "%s: unknown filter '%s'; did you mean '%s'?", what, name, near);
        if (at == count)
            luaL_error(L, "%s: unknown filter '%s'", what, name);
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
}

/* Whether the entry of the filter, below the top, is the value on top or a list with it. Pops both. */
static bool is_wanted(lua_State *L, bool has)
{
    bool is_found = has && lua_rawequal(L, -1, -2);
    const size_t count = has && lua_istable(L, -2) ? lua_rawlen(L, -2) : 0;
    tc_sandbox_charge(L, count);
    for (size_t i = 1; i <= count && !is_found; i++) {
        lua_rawgeti(L, -2, (lua_Integer)i);
        is_found = lua_rawequal(L, -1, -2);
        lua_pop(L, 1);
    }
    lua_pop(L, 2);
    return is_found;
}

/* Pushes the filter's entry. False, and nothing is pushed: it has none. */
static bool push_entry(lua_State *L, int filter, const char *name)
{
    if (lua_getfield(L, filter, name) != LUA_TNIL)
        return true;
    lua_pop(L, 1);
    return false;
}

bool tc_filter_has_number(lua_State *L, int filter, const char *name, bool has, uint64_t number)
{
    if (!push_entry(L, filter, name))
        return true;
    lua_pushinteger(L, (lua_Integer)number);
    return is_wanted(L, has);
}

bool tc_filter_has_text(lua_State *L, int filter, const char *name, const char *text)
{
    if (!push_entry(L, filter, name))
        return true;
    lua_pushstring(L, text);
    return is_wanted(L, true);
}

bool tc_filter_has_value(lua_State *L, int filter, const struct tc_value *value)
{
    if (!push_entry(L, filter, "value"))
        return true;
    tc_lua_push_value(L, value);
    return is_wanted(L, value->state != TC_VALUE_ABSENT);
}

bool tc_filter_matches(lua_State *L, int filter, const struct tc_message *m, const struct tc_statement *s)
{
    static const struct tc_statement other = {.signer = TC_NODE_NONE};
    s = s ? s : &other;
    return tc_filter_has_text(L, filter, "kind", tc_kind_name(s->kind)) &&
           tc_filter_has_number(L, filter, "from", true, m->from) &&
           tc_filter_has_number(L, filter, "to", true, m->to) &&
           tc_filter_has_text(L, filter, "phase", tc_lua_phase_name(L, s->phase)) &&
           tc_filter_has_text(L, filter, "type", m->type ? m->type : "") &&
           tc_filter_has_number(L, filter, "view", tc_lua_has_view(s), s->view) &&
           tc_filter_has_number(L, filter, "sequence", s->has_sequence, s->sequence) &&
           tc_filter_has_number(L, filter, "slot", tc_lua_slot(s) != 0, tc_lua_slot(s)) &&
           tc_filter_has_number(L, filter, "signer", s->signer != TC_NODE_NONE, s->signer) &&
           tc_filter_has_value(L, filter, &s->value);
}

bool tc_filter_asks(lua_State *L, int filter)
{
    if (!push_entry(L, filter, "where"))
        return true;
    lua_pushvalue(L, -2);
    lua_call(L, 1, 1);
    const bool is_accepted = lua_toboolean(L, -1);
    lua_pop(L, 1);
    return is_accepted;
}
