/* c:heard{…}: recent messages of the declared kinds, in a ring of 4096. */
#include "internal.h"

#include <stdlib.h>
#include <string.h>

static void forget_recent(struct tc_script *script, struct tc_heard *heard)
{
    script->heard_bytes -= heard->frame_len;
    free(heard->frame);
    *heard = (struct tc_heard){0};
}

void tc_heard_add(struct tc_script *script, const struct tc_message *message)
{
    if (!script->heard)
        script->heard = calloc(TC_HEARD_MAX, sizeof *script->heard);
    if (!script->heard || !message->decoded || message->frame.len > TC_HEARD_BYTES / 4)
        return;
    struct tc_heard *heard = &script->heard[script->heard_next % TC_HEARD_MAX];
    forget_recent(script, heard);
    /* Drops the oldest messages, from the entry after this one on, until the rest fits. */
    for (uint32_t i = 1; i < TC_HEARD_MAX && script->heard_bytes + message->frame.len > TC_HEARD_BYTES; i++)
        forget_recent(script, &script->heard[(script->heard_next + i) % TC_HEARD_MAX]);
    heard->frame = malloc(message->frame.len);
    if (!heard->frame)
        return;
    memcpy(heard->frame, message->frame.data, message->frame.len);
    heard->frame_len = message->frame.len;
    heard->neutral = *message;
    heard->first = message->statements[0];
    heard->first.body = heard->first.signature = (struct tc_slice){NULL, 0};
    script->heard_bytes += heard->frame_len;
    script->heard_next++;
}

void tc_heard_free(struct tc_script *script)
{
    for (uint32_t i = 0; script->heard && i < TC_HEARD_MAX; i++)
        forget_recent(script, &script->heard[i]);
    free(script->heard);
    script->heard = NULL;
}

/* c:heard{ kind = …, limit = 64 }: copies of the last `limit` matching messages, oldest first. A broadcast counts once
 * unless each_link = true. */
static int context_heard(lua_State *L)
{
    static const char *const own_keys[] = {"limit", "each_link", NULL};
    struct tc_script *script = tc_script_running(L);
    tc_script_use(L, TC_USE_HEARD);
    luaL_checktype(L, 2, LUA_TTABLE);
    tc_filter_check_keys(L, 2, "heard", true, own_keys);
    lua_getfield(L, 2, "limit");
    lua_Integer limit = luaL_optinteger(L, -1, 64);
    lua_getfield(L, 2, "each_link");
    bool each_link = lua_toboolean(L, -1);
    lua_settop(L, 2);
    luaL_argcheck(L, limit >= 1 && limit <= TC_HEARD_MAX, 2, "limit must be 1 to 4096");
    lua_newtable(L); /* 3: newest first */
    lua_newtable(L); /* 4: messages already in the result, by key and sender */
    lua_Integer count = 0;
    for (uint32_t i = 1; script->heard && i <= TC_HEARD_MAX && i <= script->heard_next && count < limit; i++) {
        const struct tc_heard *heard = &script->heard[(script->heard_next - i) % TC_HEARD_MAX];
        tc_sandbox_charge(L, 20);
        if (!heard->frame || !tc_filter_matches(L, 2, &heard->neutral, &heard->first))
            continue;
        lua_pushfstring(L, "%I/%d", (lua_Integer)heard->neutral.key, (int)heard->neutral.sender);
        lua_pushvalue(L, -1);
        bool again = lua_rawget(L, 4) != LUA_TNIL && !each_link;
        lua_pop(L, 1);
        lua_pushboolean(L, 1);
        lua_rawset(L, 4);
        if (again)
            continue;
        tc_lua_push_frame(L, (struct tc_slice){heard->frame, heard->frame_len}, heard->neutral.from, heard->neutral.to);
        lua_rawseti(L, 3, ++count);
    }
    lua_createtable(L, (int)count, 0);
    for (lua_Integer i = 1; i <= count; i++) {
        lua_rawgeti(L, 3, count + 1 - i);
        lua_rawseti(L, -2, i);
    }
    return 1;
}

void tc_api_heard_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"heard", context_heard}, {NULL, NULL}};
    tc_lua_register(L, methods);
}
