/* The globals `probe` and `schedule`. Each declares an attack in another form: a Lua file of the library, its frame,
 * makes an ordinary attack of the table. They and `attack` load modules with NAME.use. */
#include "frame.h"

#include "gossip.h"
#include "internal.h"
#include "lua/host/sandbox/module.h"
#include "proxy/base/words.h"
#include "sites.h"

#include <string.h>

#define OWN_MODULES "tc.own_modules" /* registry: the paths for tc_script_each_module, as a list and as keys */
#define OWNER       "tc.owner"       /* registry: the frame of which a part is being loaded, as light userdata */
#define NO_FLOOD    "tc.no_flood"    /* registry: true in a control run */

struct frame {
    const char *name;
    const char *file;      /* below the library; NULL: the form is an attack already */
    const char *beside;    /* the first folder of NAME.use, beside the script; NULL: none */
    const char *shared[4]; /* its further folders, below the library, up to a NULL */
    bool owns_shared;      /* the files in `shared` are parts of the frame */
};

static const struct frame frames[] = {
    {"attack", NULL, "lib", {"attacks/lib"}, false},
    {TC_FRAME_PROBE, "probe_prelude.lua", "lib", {"probes/lib"}, false},
    {TC_FRAME_SCHEDULE, "hunt/schedule.lua", NULL, {"hunt", "probes/lib", "attacks/lib"}, true},
};

/* All functions have the environment and their frame as the first upvalues. */
static const struct frame *get_frame(lua_State *L)
{
    return &frames[lua_tointeger(L, lua_upvalueindex(2))];
}

/* As tc_lua_push_module, with the environment in upvalue 1. */
static bool push_module(lua_State *L, const char *path)
{
    return tc_lua_push_module(L, path, lua_upvalueindex(1));
}

static void list_own_module(lua_State *L, const char *path)
{
    luaL_getsubtable(L, LUA_REGISTRYINDEX, OWN_MODULES);
    if (lua_getfield(L, -1, path) == LUA_TNIL) {
        lua_pushboolean(L, 1);
        lua_setfield(L, -3, path);
        lua_pushstring(L, path);
        lua_rawseti(L, -3, (lua_Integer)lua_rawlen(L, -3) + 1);
    }
    lua_pop(L, 2);
}

void tc_script_each_module(struct tc_script *script, void (*each)(const char *path))
{
    lua_State *L = script->box.L;
    const size_t count = lua_getfield(L, LUA_REGISTRYINDEX, OWN_MODULES) == LUA_TTABLE ? lua_rawlen(L, -1) : 0;
    for (size_t i = 1; i <= count; i++) {
        lua_rawgeti(L, -1, (lua_Integer)i);
        each(lua_tostring(L, -1));
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
}

/* The frame of which a part is being loaded; NULL: none. */
static const struct frame *get_owner(lua_State *L)
{
    lua_getfield(L, LUA_REGISTRYINDEX, OWNER);
    const struct frame *owner = lua_touserdata(L, -1);
    lua_pop(L, 1);
    return owner;
}

static void set_owner(lua_State *L, const struct frame *owner)
{
    lua_pushlightuserdata(L, (void *)owner);
    lua_setfield(L, LUA_REGISTRYINDEX, OWNER);
}

/* As push_module, for the first of the frame's shared folders that has the file. */
static bool push_shared(lua_State *L, const struct frame *frame, const char *name)
{
    const struct frame *owner = get_owner(L);
    bool is_found = false;
    set_owner(L, frame->owns_shared ? frame : NULL);
    for (const char *const *shared = frame->shared; *shared && !is_found; shared++)
        is_found = push_module(L, lua_pushfstring(L, "%s/%s/%s.lua", tc_sandbox_of(L)->lua_dir, *shared, name));
    set_owner(L, owner);
    return is_found;
}

/* NAME.use "module". A part of a frame gets its own modules from that frame, also if it was written for another. */
static int use_module(lua_State *L)
{
    const struct tc_sandbox *box = tc_sandbox_of(L);
    const struct frame *frame = get_owner(L) ? get_owner(L) : get_frame(L);
    size_t len;
    luaL_checkstack(L, 32, NULL); /* each folder that lacks the file leaves some values */
    const char *name = luaL_checklstring(L, 1, &len);
    if (len == 0 || len >= TC_NAME_MAX || strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_") != len)
        return tc_lua_expected(L, 1, "a name of lower-case letters, digits and dashes");
    const char *own = box->source ? box->source->path : "";
    const char *folder = lua_pushlstring(L, own, tc_folder_len(own));
    const char *beside = frame->beside ? lua_pushfstring(L, "%s%s/%s.lua", folder, frame->beside, name) : NULL;
    struct tc_error err = {0};
    if (beside && !frame->file && box->script && box->script->sites && tc_sites_add_file(box->script, beside, &err))
        return luaL_error(L, "%s", err.text);
    if (beside && push_module(L, beside)) {
        if (!frame->file)
            list_own_module(L, beside);
        return 1;
    }
    if (push_shared(L, frame, name))
        return 1;
    if (strcmp(name, "states") == 0)
        return luaL_error(L, "%s.use: no file states.lua. For the library's, write require \"experiment.states\"",
                          frame->name);
    const char *first = frame->beside ? lua_pushfstring(L, "%s%s or ", folder, frame->beside) : "";
    return luaL_error(L, "%s.use: no file %s.lua in %s%s/%s", frame->name, name, first, box->lua_dir, frame->shared[0]);
}

/* by_signer(handler). Its file is loaded at the first call. */
static int wrap_by_signer(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TFUNCTION);
    if (!push_module(L, lua_pushfstring(L, "%s/gossip.lua", tc_sandbox_of(L)->lua_dir)))
        return lua_error(L);
    lua_pushvalue(L, 1);
    tc_lua_push_gossip_tools(L);
    lua_call(L, 2, 1);
    return 1;
}

/* c:flood(m [, options]). Its file is loaded at the first call. */
static int context_flood(lua_State *L)
{
    tc_script_use(L, TC_USE_FLOOD);
    tc_sites_mark(L, "flood");
    const struct tc_script *script = tc_script_running(L);
    tc_lua_message_check(L, 2);
    lua_settop(L, 3);
    luaL_argexpected(L, lua_isnil(L, 3) || lua_istable(L, 3), 3, "table");
    if (!push_module(L, lua_pushfstring(L, "%s/flood.lua", script->box.lua_dir)))
        return lua_error(L);
    lua_insert(L, 1);
    lua_settop(L, 4);
    lua_getfield(L, LUA_REGISTRYINDEX, NO_FLOOD);
    lua_call(L, 4, 0);
    return 0;
}

void tc_api_flood_method(lua_State *L, int env)
{
    lua_pushvalue(L, env);
    lua_pushcclosure(L, context_flood, 1);
    lua_setfield(L, -2, "flood");
}

void tc_script_omit_flood(struct tc_script *script)
{
    lua_pushboolean(script->box.L, 1);
    lua_setfield(script->box.L, LUA_REGISTRYINDEX, NO_FLOOD);
}

/* The second call of `NAME "name" { … }`. Further upvalues: the name, the line. */
static int declare_table(lua_State *L)
{
    struct tc_sandbox *box = tc_sandbox_of(L);
    const struct frame *frame = get_frame(L);
    const int line = (int)lua_tointeger(L, lua_upvalueindex(4));
    if (!lua_istable(L, 1))
        return luaL_error(L, "expected %s \"name\" { … }, found %s", frame->name, tc_lua_found(L, 1));
    if (!push_module(L, lua_pushfstring(L, "%s/%s", box->lua_dir, frame->file)))
        return lua_error(L);
    lua_pushvalue(L, lua_upvalueindex(3));
    lua_pushvalue(L, 1);
    lua_pushfstring(L, "%s:%d", box->source ? box->source->chunk : frame->name, line);
    lua_call(L, 3, 2);
    lua_setfield(L, LUA_REGISTRYINDEX, frame->name);
    box->declared_line = (uint32_t)line;
    return 1;
}

/* NAME "name": the arguments are the table NAME and the name. */
static int declare_name(lua_State *L)
{
    lua_Debug at;
    if (lua_type(L, 2) != LUA_TSTRING)
        return luaL_error(L, "expected %s \"name\" { … }, found %s", get_frame(L)->name, tc_lua_found(L, 2));
    const bool has_line = lua_getstack(L, 1, &at) && lua_getinfo(L, "l", &at) && at.currentline > 0;
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_pushvalue(L, lua_upvalueindex(2));
    lua_pushvalue(L, 2);
    lua_pushinteger(L, has_line ? at.currentline : 1);
    lua_pushcclosure(L, declare_table, 4);
    return 1;
}

/* Pushes a table with this one function. */
static void push_table(lua_State *L, int env, size_t frame, const char *key, lua_CFunction function)
{
    lua_createtable(L, 0, 1);
    lua_pushvalue(L, env);
    lua_pushinteger(L, (lua_Integer)frame);
    lua_pushcclosure(L, function, 2);
    lua_setfield(L, -2, key);
}

void tc_api_frames_open(lua_State *L)
{
    const int env = lua_gettop(L);
    for (size_t i = 0; i < sizeof frames / sizeof *frames; i++) {
        push_table(L, env, i, "use", use_module);
        tc_lua_set_function(L, "is_mistake", tc_lua_is_mistake);
        if (frames[i].file)
            push_table(L, env, i, "__call", declare_name);
        else
            tc_declare_push_metatable(L, env, frames[i].name);
        lua_setmetatable(L, -2);
        lua_setfield(L, env, frames[i].name);
    }
    lua_pushvalue(L, env);
    lua_pushcclosure(L, wrap_by_signer, 1);
    lua_setfield(L, env, "by_signer");
}

bool tc_frame_is(struct tc_script *script, const char *name)
{
    const bool has_value = lua_getfield(script->box.L, LUA_REGISTRYINDEX, name) != LUA_TNIL;
    lua_pop(script->box.L, 1);
    return has_value;
}
