/* The global `probe`: declares a probe, and loads the files that probes share. */
#include "probe.h"

#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MODULES "tc.probe_modules" /* registry: path → what the file returned; false while it runs */
#define LIST    "tc.probe_list"    /* registry: the frame's function that lists the questions */
#define HEARD   "tc.probe_heard"   /* registry: true if a shared file uses c:heard */

/* Pushes the file as a function, or an error's text. Returns TC_ENOT_FOUND, another negative code, or 0. */
static int push_chunk(lua_State *L, const char *path, bool *uses_heard)
{
    struct tc_source source;
    struct tc_error err = {0};
    char name[sizeof source.chunk + 1];
    int rc = tc_source_read(path, &source, &err);
    if (rc == 0) {
        snprintf(name, sizeof name, "@%s", source.chunk);
        *uses_heard = tc_source_uses(&source, "heard");
        rc = luaL_loadbufferx(L, source.text ? source.text : "", source.len, name, "t") == LUA_OK ? 0 : TC_ESCRIPT;
    }
    tc_source_free(&source);
    if (err.code)
        lua_pushstring(L, err.text);
    return rc;
}

/* Pushes what the file returns; it runs once, with the environment in upvalue 1. False, with an error's text on top:
 * there is no such file. Raises on other errors. */
static bool push_module(lua_State *L, const char *path)
{
    bool uses_heard = false;
    luaL_getsubtable(L, LUA_REGISTRYINDEX, MODULES);
    const int modules = lua_gettop(L), type = lua_getfield(L, modules, path);
    if (type == LUA_TBOOLEAN)
        luaL_error(L, "%s uses itself, directly or through other files", path);
    if (type != LUA_TNIL)
        return true;
    const int rc = push_chunk(L, path, &uses_heard);
    if (rc == TC_ENOT_FOUND)
        return false;
    if (rc < 0)
        lua_error(L);
    if (uses_heard) {
        lua_pushboolean(L, 1);
        lua_setfield(L, LUA_REGISTRYINDEX, HEARD);
    }
    lua_pushboolean(L, 0);
    lua_setfield(L, modules, path);
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_setupvalue(L, -2, 1);
    lua_call(L, 0, 1);
    if (!lua_istable(L, -1) && !lua_isfunction(L, -1))
        luaL_error(L, "%s: expected it to return a table or a function, found %s", path, tc_lua_found(L, -1));
    lua_pushvalue(L, -1);
    lua_setfield(L, modules, path);
    return true;
}

/* probe.use "name": lib/name.lua beside the probe, else that of the library. */
static int use_module(lua_State *L)
{
    const struct tc_sandbox *box = tc_sandbox_of(L);
    size_t len;
    const char *name = luaL_checklstring(L, 1, &len);
    if (len == 0 || len >= TC_NAME_MAX || strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_") != len)
        return tc_lua_expected(L, 1, "a name of lower-case letters, digits and dashes");
    const char *own = box->source ? box->source->path : "", *slash = strrchr(own, '/');
    const char *folder = lua_pushlstring(L, own, slash ? (size_t)(slash - own) + 1 : 0);
    if (push_module(L, lua_pushfstring(L, "%slib/%s.lua", folder, name)) ||
        push_module(L, lua_pushfstring(L, "%s/probes/lib/%s.lua", box->lua_dir, name)))
        return 1;
    return luaL_error(L, "probe.use: no file %s.lua in %slib or %s/probes/lib", name, folder, box->lua_dir);
}

/* The second call of `probe "name" { … }`. Upvalues: the environment, the name, the line. */
static int declare_probe(lua_State *L)
{
    struct tc_sandbox *box = tc_sandbox_of(L);
    const int line = (int)lua_tointeger(L, lua_upvalueindex(3));
    if (!lua_istable(L, 1))
        return luaL_error(L, "expected probe \"name\" { … }, found %s", tc_lua_found(L, 1));
    if (!push_module(L, lua_pushfstring(L, "%s/probe_prelude.lua", box->lua_dir)))
        return lua_error(L);
    lua_pushvalue(L, lua_upvalueindex(2));
    lua_pushvalue(L, 1);
    lua_pushfstring(L, "%s:%d", box->source ? box->source->chunk : "probe", line);
    lua_call(L, 3, 2);
    lua_setfield(L, LUA_REGISTRYINDEX, LIST);
    box->declared_line = (uint32_t)line;
    return 1;
}

/* probe "name": arguments are the table `probe` and the name. Upvalue 1: the environment. */
static int name_probe(lua_State *L)
{
    lua_Debug at;
    if (lua_type(L, 2) != LUA_TSTRING)
        return luaL_error(L, "expected probe \"name\" { … }, found %s", tc_lua_found(L, 2));
    const bool has_line = lua_getstack(L, 1, &at) && lua_getinfo(L, "l", &at) && at.currentline > 0;
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_pushvalue(L, 2);
    lua_pushinteger(L, has_line ? at.currentline : 1);
    lua_pushcclosure(L, declare_probe, 3);
    return 1;
}

void tc_api_probe_open(lua_State *L)
{
    const int env = lua_gettop(L);
    lua_createtable(L, 0, 1);
    lua_pushvalue(L, env);
    lua_pushcclosure(L, use_module, 1);
    lua_setfield(L, -2, "use");
    lua_createtable(L, 0, 1);
    lua_pushvalue(L, env);
    lua_pushcclosure(L, name_probe, 1);
    lua_setfield(L, -2, "__call");
    lua_setmetatable(L, -2);
    lua_setfield(L, env, "probe");
}

static bool is_registered(struct tc_script *script, const char *key)
{
    const bool has_value = lua_getfield(script->box.L, LUA_REGISTRYINDEX, key) != LUA_TNIL;
    lua_pop(script->box.L, 1);
    return has_value;
}

bool tc_script_is_probe(struct tc_script *script)
{
    return is_registered(script, LIST);
}

int tc_probe_finish_load(struct tc_script *script, struct tc_error *err)
{
    struct tc_script_info *info = &script->info;
    if (!tc_script_is_probe(script))
        return 0;
    info->needs_keys = info->needs_second = info->needs_vote_for = info->needs_build = false;
    if (script->heard || !is_registered(script, HEARD))
        return 0;
    script->heard = calloc(TC_HEARD_MAX, sizeof *script->heard);
    return script->heard ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for the messages of c:heard");
}

/* ---- the list of questions ---- */

struct listing {
    struct tc_question *questions;
    uint32_t count;
};

/* The readers take a member of the table on top, whose type the frame has checked. */
static void copy_text(lua_State *L, const char *key, char *to, size_t size)
{
    snprintf(to, size, "%s", lua_getfield(L, -1, key) == LUA_TSTRING ? lua_tostring(L, -1) : "");
    lua_pop(L, 1);
}

static uint32_t read_count(lua_State *L, const char *key)
{
    lua_getfield(L, -1, key);
    const lua_Integer value = lua_isboolean(L, -1) ? lua_toboolean(L, -1) : lua_tointeger(L, -1);
    lua_pop(L, 1);
    return (uint32_t)value;
}

static int list_questions(lua_State *L)
{
    struct listing *list = lua_touserdata(L, 1);
    lua_getfield(L, LUA_REGISTRYINDEX, LIST);
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.context_object");
    lua_call(L, 1, 1);
    const size_t count = lua_rawlen(L, -1);
    list->questions = calloc(count + 1, sizeof *list->questions);
    while (list->questions && list->count < count) {
        struct tc_question *q = &list->questions[list->count];
        q->number = ++list->count;
        lua_rawgeti(L, -1, q->number);
        copy_text(L, "name", q->name, sizeof q->name);
        copy_text(L, "text", q->text, sizeof q->text);
        copy_text(L, "group", q->group, sizeof q->group);
        q->unless = read_count(L, "unless");
        q->is_alone = read_count(L, "alone");
        q->restarts = read_count(L, "restarts");
        lua_pop(L, 1);
    }
    return 0;
}

int tc_script_questions(struct tc_script *script, struct tc_question **questions, uint32_t *count, struct tc_error *err)
{
    static const struct tc_call no_call; /* the frame reads only what the context knows before a run */
    struct listing list = {0};
    int rc =
        tc_script_is_probe(script)
            ? 0
            : tc_error_set(err, TC_EUSAGE,
                           "%s:%u: expected 'return probe \"name\" { … }', found an attack; 'turncoat run' runs it",
                           script->source.chunk, script->box.declared_line);
    script->call = &no_call;
    tc_sandbox_arm(&script->box);
    if (rc == 0)
        rc = tc_sandbox_protect(&script->box, list_questions, &list, err);
    script->call = NULL;
    *questions = list.questions;
    *count = list.count;
    return rc == 0 && !list.questions ? tc_error_set(err, TC_EMEMORY, "no memory for the questions") : rc;
}
