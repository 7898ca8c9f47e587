/* Messages that belong to the script: copies, changed messages, second proposals, votes for them, newly signed
 * messages.
 *
 * An owned message is stored as its frame, a Lua string. Its decoded form is made on first access and exists only
 * during the present call, in an arena. So a script may keep thousands of messages for little memory. */
#include "internal.h"

#include <stdlib.h>

#define ARENA_SMALL ((size_t)64 << 10)
#define ARENA_KEEP  ((size_t)256 << 10) /* a larger arena is freed after the call */

static const char live_key; /* registry key: array of the handles with a decoded form */

struct tc_decoded *tc_decoded_new(lua_State *L, size_t bytes)
{
    struct tc_script *script = tc_script_of(L);
    if (!script)
        luaL_error(L, "messages exist in handlers only");
    if (script->decoded_count == TC_DECODED_MAX)
        tc_lua_raise_mistake(L, "more than %d owned messages decoded in one call", TC_DECODED_MAX);
    tc_sandbox_charge(L, 200 + bytes / 8);
    struct tc_decoded **place = &script->decoded[script->decoded_count];
    if (!*place) {
        *place = calloc(1, sizeof **place);
        if (!*place)
            luaL_error(L, "out of memory");
        tc_arena_init(&(*place)->arena, ARENA_SMALL);
    }
    size_t wanted = ARENA_SMALL + bytes * 1024;
    (*place)->arena.total_max = wanted < TC_DECODED_BYTES ? wanted : TC_DECODED_BYTES;
    (*place)->changed = (*place)->dirty = (*place)->fresh = false;
    (*place)->message = (struct tc_message){0};
    script->decoded_count++;
    return *place;
}

/* Keeps the handle on top alive until the flush. `decoded` is the latest one. */
static void anchor_handle(lua_State *L, uint32_t place)
{
    lua_rawgetp(L, LUA_REGISTRYINDEX, &live_key);
    lua_pushvalue(L, -2);
    lua_rawseti(L, -2, (lua_Integer)place);
    lua_pop(L, 1);
}

static void check_decode(lua_State *L, int rc)
{
    if (rc && rc != TC_EMALFORMED)
        luaL_error(L, "the message does not fit: %s", tc_lua_error_text(rc));
}

int tc_lua_fail_in_protocol(lua_State *L, const char *what, int rc, const char *text)
{
    struct tc_script *script = tc_script_of(L);
    script->has_protocol_failed = rc == TC_ESCRIPT && script->protocol->failure;
    return luaL_error(L, "%s: %s", what,
                      script->has_protocol_failed && !text ? script->protocol->failure(script->protocol)
                      : text && *text                      ? text
                                                           : tc_lua_error_text(rc));
}

/* Decodes `frame` into `m`, with the handle's link. */
static void decode_frame(lua_State *L, struct tc_slice frame, const struct tc_lua_message *handle,
                         struct tc_arena *arena, struct tc_message *m)
{
    struct tc_script *script = tc_script_of(L);
    *m = (struct tc_message){.from = handle->from, .frame = frame, .sender = TC_NODE_NONE, .touched = true};
    check_decode(L, tc_protocol_decode(script->protocol, &script->env, frame, arena, m));
    m->to = handle->to;
    m->conn = handle->conn;
    m->occurrence = handle->occurrence;
    tc_message_set_key(m);
}

/* Decodes the owned message at `arg` if this call has not done so yet. */
static void ensure_decoded(lua_State *L, int arg, struct tc_lua_message *handle)
{
    struct tc_script *script = tc_script_of(L);
    if (handle->decoded && handle->generation == script->generation)
        return;
    arg = lua_absindex(L, arg);
    size_t len;
    lua_getiuservalue(L, arg, 1);
    const char *bytes = lua_tolstring(L, -1, &len);
    struct tc_decoded *decoded = tc_decoded_new(L, len);
    uint32_t place = script->decoded_count;
    struct tc_slice frame = tc_arena_copy(&decoded->arena, (struct tc_slice){(const uint8_t *)bytes, len});
    if (len && !frame.data)
        luaL_error(L, "the message does not fit: %s", tc_lua_error_text(TC_ELIMIT));
    decode_frame(L, frame, handle, &decoded->arena, &decoded->message);
    lua_pop(L, 1);
    handle->decoded = decoded;
    handle->message = &decoded->message;
    handle->generation = script->generation;
    lua_pushvalue(L, arg);
    anchor_handle(L, place);
    lua_pop(L, 1);
}

const struct tc_message *tc_lua_message_get(lua_State *L, int arg, struct tc_lua_message **handle)
{
    *handle = tc_lua_message_check(L, arg);
    if ((*handle)->owned)
        ensure_decoded(L, arg, *handle);
    return (*handle)->message;
}

/* Stores `frame` in the owned handle at `arg`. */
static void store_frame(lua_State *L, int arg, struct tc_slice frame)
{
    arg = lua_absindex(L, arg);
    lua_pushlstring(L, (const char *)frame.data, frame.len);
    lua_setiuservalue(L, arg, 1);
}

/* Encodes a changed message and stores its frame in its arena and in the handle. Returns the protocol's error. */
static int try_encode(lua_State *L, int arg, struct tc_decoded *decoded)
{
    struct tc_script *script = tc_script_of(L);
    struct tc_slice frame;
    tc_sandbox_charge(L, 200);
    int rc = script->protocol->encode(script->protocol, &decoded->message, &decoded->arena, &frame);
    if (rc)
        return rc;
    decoded->message.frame = frame;
    decoded->dirty = false;
    store_frame(L, arg, frame);
    return 0;
}

static struct tc_slice encode_message(lua_State *L, int arg, struct tc_decoded *decoded)
{
    const int rc = try_encode(L, arg, decoded);
    if (rc)
        tc_lua_fail_in_protocol(L, "the message does not encode", rc, NULL);
    return decoded->message.frame;
}

const struct tc_message *tc_lua_message_neutral(lua_State *L, int arg, struct tc_lua_message **handle)
{
    const struct tc_message *m = tc_lua_message_get(L, arg, handle);
    if (!(*handle)->owned)
        return m;
    struct tc_decoded *decoded = (*handle)->decoded;
    if (!decoded->changed)
        return m;
    if (decoded->dirty)
        encode_message(L, arg, decoded);
    if (!decoded->fresh)
        decode_frame(L, decoded->message.frame, *handle, &decoded->arena, &decoded->neutral);
    decoded->fresh = true;
    return &decoded->neutral;
}

struct tc_slice tc_lua_frame(lua_State *L, int arg)
{
    struct tc_lua_message *handle = tc_lua_message_check(L, arg);
    if (handle->statement)
        luaL_error(L, "an embedded statement is no message of its own");
    const struct tc_message *m = tc_lua_message_get(L, arg, &handle);
    if (handle->owned && handle->decoded->dirty)
        return encode_message(L, arg, handle->decoded);
    return m->frame;
}

static struct tc_lua_message *push_owned_handle(lua_State *L, const struct tc_message *like)
{
    struct tc_lua_message *handle = lua_newuserdatauv(L, sizeof *handle, 1);
    *handle = (struct tc_lua_message){
        .owned = true, .from = like->from, .to = like->to, .conn = like->conn, .occurrence = like->occurrence};
    luaL_setmetatable(L, TC_META_MESSAGE);
    return handle;
}

void tc_lua_push_owned(lua_State *L, struct tc_decoded *decoded, const struct tc_message *like)
{
    struct tc_script *script = tc_script_of(L);
    uint32_t place = script->decoded_count;
    struct tc_lua_message *handle = push_owned_handle(L, like);
    handle->decoded = decoded;
    handle->message = &decoded->message;
    handle->generation = script->generation;
    struct tc_message *m = &decoded->message;
    m->from = like->from;
    m->to = like->to;
    m->conn = like->conn;
    m->occurrence = like->occurrence;
    tc_message_set_key(m);
    anchor_handle(L, place);
    if (m->frame.data && !decoded->dirty)
        store_frame(L, -1, m->frame);
    else
        encode_message(L, -1, decoded);
}

void tc_lua_push_copy(lua_State *L, const struct tc_message *m)
{
    push_owned_handle(L, m);
    store_frame(L, -1, m->frame);
}

void tc_lua_push_frame(lua_State *L, struct tc_slice frame, uint16_t from, uint16_t to)
{
    struct tc_message like = {.from = from, .to = to};
    push_owned_handle(L, &like);
    store_frame(L, -1, frame);
}

/* Runs protected after the call; encodes messages that were changed since their last encoding. One that does not encode
 * is an error only if it is used again, since the script may have given it up. */
static int flush_changed(lua_State *L)
{
    struct tc_script *script = lua_touserdata(L, 1);
    lua_rawgetp(L, LUA_REGISTRYINDEX, &live_key);
    for (uint32_t i = 0; i < script->decoded_count; i++) {
        if (lua_rawgeti(L, -1, (lua_Integer)i + 1) == LUA_TUSERDATA) {
            struct tc_lua_message *handle = lua_touserdata(L, -1);
            handle->is_broken = script->decoded[i]->dirty && try_encode(L, -1, script->decoded[i]) != 0;
            handle->decoded = NULL;
            handle->message = NULL;
        }
        lua_pop(L, 1);
        lua_pushnil(L);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    return 0;
}

int tc_decoded_flush(struct tc_script *script, struct tc_error *err)
{
    if (script->decoded_count == 0)
        return 0;
    int rc = tc_sandbox_protect(&script->box, flush_changed, script, err);
    for (uint32_t i = 0; i < script->decoded_count; i++) {
        struct tc_arena *arena = &script->decoded[i]->arena;
        if (arena->_total > ARENA_KEEP)
            tc_arena_free(arena);
        else
            tc_arena_reset(arena);
    }
    script->decoded_count = 0;
    return rc;
}

void tc_api_owned_open(lua_State *L)
{
    lua_newtable(L);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &live_key);
}
