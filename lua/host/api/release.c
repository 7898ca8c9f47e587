/* c:release([name [, filter or message]]): sends messages that are on hold. */
#include "internal.h"

#include <stdlib.h>
#include <string.h>

/* Whether the selector at 3, a filter or a message, selects `m`. */
static bool is_selected(lua_State *L, const struct tc_message *m)
{
    struct tc_lua_message *handle;
    if (!lua_istable(L, 3)) {
        const uint64_t key = tc_lua_message_neutral(L, 3, &handle)->key;
        return key == m->key && handle->from == m->from && handle->to == m->to && handle->occurrence == m->occurrence;
    }
    if (!tc_filter_matches(L, 3, m, m->statement_count ? m->statements : NULL))
        return false;
    tc_lua_push_copy(L, m);
    const bool is_accepted = tc_filter_asks(L, 3);
    lua_pop(L, 1);
    return is_accepted;
}

/* The same for a message on hold, which is decoded in `scratch` if a filter needs that. */
static bool is_held_selected(lua_State *L, const struct tc_held_message *held, struct tc_arena *scratch)
{
    const struct tc_script *script = tc_script_of(L);
    struct tc_message m = {.from = held->from, .frame = held->frame, .sender = TC_NODE_NONE};
    if (lua_istable(L, 3)) {
        if (!tc_filter_has_number(L, 3, "to", true, held->to) || !tc_filter_has_number(L, 3, "from", true, held->from))
            return false;
        tc_sandbox_charge(L, 200 + held->frame.len / 8);
        tc_arena_reset(scratch);
        if (tc_protocol_decode(script->protocol, &script->env, held->frame, scratch, &m) != 0)
            m = (struct tc_message){.type = "other"};
    }
    m.from = held->from;
    m.to = held->to;
    m.frame = held->frame;
    m.key = held->key;
    m.occurrence = held->occurrence;
    return is_selected(L, &m);
}

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, TC_HELD_ID_SIZE);
}

/* The ids of the selected messages on hold, as tc_op.frame takes them. */
static struct tc_slice select_held(lua_State *L, const char *name)
{
    const struct tc_call *call = tc_script_of(L)->call;
    struct tc_arena *scratch = &tc_decoded_new(L, TC_FRAME_MAX / 64)->arena;
    struct tc_held_message held;
    luaL_Buffer ids;
    luaL_buffinit(L, &ids);
    scratch->total_max = TC_DECODED_BYTES;
    for (size_t i = 0; call->get_held && call->get_held(call->engine, i, &held); i++) {
        uint8_t id[TC_HELD_ID_SIZE];
        tc_sandbox_charge(L, 10);
        if ((name && strcmp(name, held.name) != 0) || !is_held_selected(L, &held, scratch))
            continue;
        tc_held_id(&held, id);
        luaL_addlstring(&ids, (const char *)id, sizeof id);
    }
    qsort(luaL_buffaddr(&ids), luaL_bufflen(&ids) / TC_HELD_ID_SIZE, TC_HELD_ID_SIZE, compare_ids);
    return tc_plan_copy(L, (struct tc_slice){(const uint8_t *)luaL_buffaddr(&ids), luaL_bufflen(&ids)});
}

static int context_release(lua_State *L)
{
    static const char *const own_keys[] = {"where", NULL};
    struct tc_script *script = tc_script_running(L);
    struct tc_verdict *verdict = &script->plan->verdict;
    const char *name = luaL_optstring(L, 2, NULL);
    lua_settop(L, 3);
    const bool has_selector = !lua_isnil(L, 3);
    if (lua_istable(L, 3))
        tc_filter_check_keys(L, 3, "release", true, own_keys);
    else if (has_selector && !luaL_testudata(L, 3, TC_META_MESSAGE))
        return tc_lua_expected(L, 3, "a filter or a message");
    /* `run` continues after the handler, and the engine holds the call's own message only after the actions. */
    const bool is_own = verdict->verb == TC_HOLD && (!name || strcmp(name, verdict->hold_name) == 0) &&
                        (!has_selector || is_selected(L, script->call->message));
    if (is_own)
        verdict->verb = TC_FORWARD;
    const struct tc_slice ids = has_selector ? select_held(L, name) : (struct tc_slice){NULL, 0};
    if (!has_selector || ids.len > 0) {
        struct tc_op *op = tc_plan_op(L, TC_RELEASE);
        op->name = name ? tc_plan_text(L, name) : NULL;
        op->frame = ids;
    }
    lua_pushinteger(L, (lua_Integer)(ids.len / TC_HELD_ID_SIZE) + is_own);
    return has_selector;
}

void tc_api_release_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"release", context_release}, {NULL, NULL}};
    tc_lua_register(L, methods);
}
