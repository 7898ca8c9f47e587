/* One Lua state with a limit on memory and a budget of steps.
 *
 * Steps are counted by the interpreter's count hook, in slices, and by turncoat's own functions, which charge for their
 * work in C. Large allocations are charged too, because one instruction may copy megabytes. After the budget is spent
 * the hook raises an error at every instruction, and turncoat's pcall passes it on, so that a script cannot
 * continue. */
#include "sandbox.h"

#include "mistake.h"
#include "module.h"

#include <lualib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SLICE         1000 /* instructions between two checks of the budget */
#define PAY_ALLOC_MIN 4096 /* smaller allocations are not charged */

#ifdef TC_SANITIZE
#define SPARE_BYTES_MAX 0 /* so that a use after free is found */
#else
#define SPARE_BYTES_MAX ((size_t)4 << 20)
#endif

static void exhausted_hook(lua_State *L, lua_Debug *at);

static lua_State *running_thread(const struct tc_sandbox *box)
{
    return box->resumed ? box->resumed : box->L;
}

/* Memory errors have no traceback, so the place is recorded when an allocation is refused. Allocates nothing. From Lua
 * 5.4.6 on an allocation may occur while the stack must not be read: the place is then unknown. */
static void note_place(struct tc_sandbox *box)
{
    lua_Debug at;
    if (LUA_VERSION_RELEASE_NUM >= 50406)
        return;
    for (int level = 0; box->L && lua_getstack(running_thread(box), level, &at); level++) {
        if (!lua_getinfo(running_thread(box), "Sl", &at) || at.currentline < 1)
            continue;
        snprintf(box->refused_at, sizeof box->refused_at, "%s:%d", at.short_src, at.currentline);
        return;
    }
}

/* Most blocks are small and live for one call. Reusing them takes a fraction of the time of malloc and free. */
static size_t find_spare_index(size_t size)
{
    const size_t index = (size + TC_SPARE_STEP / 2 - 1) / TC_SPARE_STEP;
    return index < TC_SPARE_SIZES && SPARE_BYTES_MAX > 0 ? index : TC_SPARE_SIZES;
}

static void *take_block(struct tc_sandbox *box, size_t size)
{
    const size_t index = find_spare_index(size);
    void **block = index < TC_SPARE_SIZES ? box->spare[index] : NULL;
    if (!block)
        return malloc(index < TC_SPARE_SIZES ? index * TC_SPARE_STEP + TC_SPARE_STEP / 2 : size);
    box->spare[index] = *block;
    __builtin_prefetch(*block, 1); /* spare blocks have left the cache */
    box->spare_bytes -= (index + 1) * TC_SPARE_STEP;
    return block;
}

static void drop_block(struct tc_sandbox *box, void *block, size_t size)
{
    const size_t index = find_spare_index(size);
    if (!block || index == TC_SPARE_SIZES || box->spare_bytes + 1 > SPARE_BYTES_MAX) {
        free(block);
        return;
    }
    *(void **)block = box->spare[index];
    box->spare[index] = block;
    box->spare_bytes += (index + 1) * TC_SPARE_STEP;
}

static void *resize_block(struct tc_sandbox *box, void *old, size_t old_size, size_t new_size)
{
    if (find_spare_index(new_size) == TC_SPARE_SIZES)
        return realloc(old, new_size);
    void *made = take_block(box, new_size);
    if (made && old) {
        memcpy(made, old, old_size < new_size ? old_size : new_size);
        drop_block(box, old, old_size);
    }
    return made;
}

static void *allocate(void *self, void *old, size_t old_size, size_t new_size)
{
    struct tc_sandbox *box = self;
    /* for a new object Lua passes its type here */
    if (!old)
        old_size = 0;
    if (new_size == 0) {
        drop_block(box, old, old_size);
        box->memory_used -= old_size;
        return NULL;
    }
    if (box->calling && new_size > old_size && box->memory_used + (new_size - old_size) > box->memory_max) {
        note_place(box);
        return NULL;
    }
    void *made = resize_block(box, old, old_size, new_size);
    if (!made)
        return NULL;
    box->memory_used += new_size - old_size;
    if (new_size > PAY_ALLOC_MIN && new_size > old_size) {
        box->steps_left -= (int64_t)(new_size / 32);
        if (box->steps_left <= 0 && box->L)
            lua_sethook(running_thread(box), exhausted_hook, LUA_MASKCOUNT, 1);
    }
    return made;
}

/* Raises "the budget is spent" until the next call, unless the owner renews the budget. */
static void raise_exhausted(lua_State *L)
{
    struct tc_sandbox *box = tc_sandbox_of(L);
    if (!box->exhausted && box->may_go_on && box->may_go_on(box->owner)) {
        tc_sandbox_arm(box);
        return;
    }
    if (!box->exhausted) {
        box->exhausted = true;
        lua_sethook(L, exhausted_hook, LUA_MASKCOUNT, 1);
    }
    if (atomic_load_explicit(&box->halted, memory_order_relaxed))
        luaL_error(L, "the script blocks the run: its calls take too long (a long loop?)");
    luaL_error(L, "the call used up its budget of %I instructions (an endless loop?)", (lua_Integer)box->steps_max);
}

static void exhausted_hook(lua_State *L, lua_Debug *at)
{
    raise_exhausted(L);
}

static void slice_hook(lua_State *L, lua_Debug *at)
{
    struct tc_sandbox *box = tc_sandbox_of(L);
    box->steps_left -= SLICE;
    if (box->steps_left <= 0 || atomic_load_explicit(&box->halted, memory_order_relaxed))
        raise_exhausted(L);
}

void tc_sandbox_charge(lua_State *L, uint64_t steps)
{
    struct tc_sandbox *box = tc_sandbox_of(L);
    box->steps_left -= (int64_t)(steps < INT32_MAX ? steps : INT32_MAX);
    if (box->steps_left <= 0)
        raise_exhausted(L);
}

void tc_sandbox_arm(struct tc_sandbox *box)
{
    box->steps_left = (int64_t)box->steps_max;
    box->exhausted = false;
    tc_sandbox_count(box);
}

void tc_sandbox_count(struct tc_sandbox *box)
{
    lua_sethook(box->L, slice_hook, LUA_MASKCOUNT, SLICE);
}

/* Pushes "file:line: " of the innermost running Lua function. False (nothing pushed) if `message` begins with a file
 * already, or no Lua function runs. */
static bool push_place(lua_State *L, const char *message)
{
    lua_Debug at;
    for (int level = 1; lua_getstack(L, level, &at); level++) {
        if (!lua_getinfo(L, "Sl", &at) || at.currentline < 1)
            continue;
        size_t len = strlen(at.short_src);
        if (strncmp(message, at.short_src, len) == 0 && message[len] == ':')
            return false;
        lua_pushfstring(L, "%s:%d: ", at.short_src, at.currentline);
        return true;
    }
    return false;
}

/* Removes traceback lines of functions without a name or a position, which do not help script authors. */
static void push_without_c(lua_State *L, const char *text)
{
    static const char noise[] = "\n\t[C]: in ?";
    luaL_Buffer kept;
    luaL_buffinit(L, &kept);
    for (const char *next; (next = strstr(text, noise)); text = next + sizeof noise - 1)
        luaL_addlstring(&kept, text, (size_t)(next - text));
    luaL_addstring(&kept, text);
    luaL_pushresult(&kept);
    size_t len, heading = sizeof "\nstack traceback:" - 1;
    text = lua_tolstring(L, -1, &len);
    if (len >= heading && strcmp(text + len - heading, "\nstack traceback:") == 0)
        lua_pushlstring(L, text, len - heading); /* no line is left: the file did not load */
}

/* The message handler of every call: adds the traceback to the message. After the budget is spent no code of the script
 * may run here, not even a __tostring. */
static int append_traceback(lua_State *L)
{
    const char *message = lua_tostring(L, 1);
    if (!message)
        message = tc_sandbox_of(L)->exhausted ? "the call used up its budget" : tc_lua_text(L, 1);
    if (push_place(L, message)) {
        lua_pushstring(L, message);
        lua_concat(L, 2);
        message = lua_tostring(L, -1);
    }
    luaL_traceback(L, L, message, 1);
    push_without_c(L, lua_tostring(L, -1));
    return 1;
}

static void set_error(struct tc_sandbox *box, int status, struct tc_error *err)
{
    lua_State *L = box->L;
    if (status == LUA_ERRMEM) {
        tc_error_set(err, TC_ELIMIT, "%s: the script passed its memory cap of %zu bytes",
                     box->refused_at[0] ? box->refused_at
                     : box->source      ? box->source->chunk
                                        : "script",
                     box->memory_max);
        return;
    }
    size_t len;
    const char *text = lua_tolstring(L, -1, &len);
    if (!text)
        text = "unknown error";
    tc_error_set(err, box->exhausted ? TC_ELIMIT : TC_ESCRIPT, "%s", text);
}

int tc_sandbox_call(struct tc_sandbox *box, int arguments, int results, struct tc_error *err)
{
    bool outer = box->calling;
    box->calling = true;
    int status = lua_pcall(box->L, arguments, results, TC_AT_TRACEBACK);
    box->calling = outer;
    if (status == LUA_OK)
        return 0;
    set_error(box, status, err);
    lua_pop(box->L, 1);
    return status == LUA_ERRMEM || box->exhausted ? TC_ELIMIT : TC_ESCRIPT;
}

int tc_sandbox_protect(struct tc_sandbox *box, lua_CFunction function, void *argument, struct tc_error *err)
{
    lua_pushcfunction(box->L, function);
    lua_pushlightuserdata(box->L, argument);
    return tc_sandbox_call(box, 1, 0, err);
}

static int end_thread(lua_State *L, int status, lua_KContext context)
{
    return status == LUA_OK || status == LUA_YIELD ? 2 : lua_error(L);
}

/* The body of a coroutine: calls its first argument with the others, with the message handler of every call. */
static int run_thread(lua_State *L)
{
    lua_pushcfunction(L, append_traceback);
    lua_insert(L, 1);
    return end_thread(L, lua_pcallk(L, lua_gettop(L) - 2, 2, 1, 0, end_thread), 0);
}

lua_State *tc_sandbox_new_thread(lua_State *L)
{
    lua_State *thread = lua_newthread(L);
    lua_pushcfunction(thread, run_thread);
    return thread;
}

void tc_sandbox_resume(lua_State *L, lua_State *thread, int arguments)
{
    struct tc_sandbox *box = tc_sandbox_of(L);
    int results;
    tc_sandbox_charge(L, 1);
    if (!lua_checkstack(thread, arguments))
        luaL_error(L, "no memory to continue a coroutine");
    lua_xmove(L, thread, arguments);
    lua_sethook(thread, slice_hook, LUA_MASKCOUNT, SLICE);
    box->resumed = thread;
    box->resume_count++;
    const int status = lua_resume(thread, L, arguments, &results);
    box->resumed = NULL;
    if (status == LUA_OK || status == LUA_YIELD)
        return;
    lua_xmove(thread, L, 1);
    lua_error(L);
}

/* Hints for missing globals. */
static const struct {
    const char *name, *advice;
} removed[] = {
    {"print", "use c:note(text)"},
    {"os", "scripts do no input or output; c.now is the time"},
    {"io", "scripts do no input or output"},
    {"debug", "it would bypass the sandbox"},
    {"package", "a script is one file"},
    {"dofile", "a script is one file"},
    {"loadfile", "a script is one file"},
    {"loadstring", "scripts cannot compile code"},
    {"coroutine", "use c:await in the attack's `run`, or c:after(seconds, function)"},
    {"collectgarbage", "scripts must not depend on garbage collection"},
    {"_G", "globals are not a table here; use locals or c.state"},
    {"xpcall", "use pcall; errors carry a traceback"},
};

static int missing_global(lua_State *L)
{
    const char *name = lua_type(L, 2) == LUA_TSTRING ? lua_tostring(L, 2) : "?";
    for (size_t i = 0; i < sizeof removed / sizeof removed[0]; i++)
        if (strcmp(name, removed[i].name) == 0)
            return luaL_error(L, "'%s' is not available: %s", name, removed[i].advice);
    return tc_lua_raise_mistake(L, "undeclared global '%s'", name);
}

static int new_global(lua_State *L)
{
    return tc_lua_raise_mistake(L, "assignment to undeclared global '%s' (write 'local', or keep it in c.state)",
                                lua_type(L, 2) == LUA_TSTRING ? lua_tostring(L, 2) : "?");
}

void tc_lua_register(lua_State *L, const luaL_Reg *functions)
{
    luaL_setfuncs(L, functions, 0);
}

static void make_strict(lua_State *L)
{
    lua_createtable(L, 0, 3);
    tc_lua_set_function(L, "__index", missing_global);
    tc_lua_set_function(L, "__newindex", new_global);
    tc_lua_set_boolean(L, "__metatable", false);
    lua_setmetatable(L, -2);
}

/* Builds the whole environment; runs protected, because every step may run out of memory. */
static int open_all(lua_State *L)
{
    luaL_requiref(L, LUA_GNAME, luaopen_base, 0);
    luaL_requiref(L, LUA_STRLIBNAME, luaopen_string, 0);
    luaL_requiref(L, LUA_TABLIBNAME, luaopen_table, 0);
    luaL_requiref(L, LUA_MATHLIBNAME, luaopen_math, 0);
    luaL_requiref(L, LUA_UTF8LIBNAME, luaopen_utf8, 0);
    lua_settop(L, 1);
    lua_pushvalue(L, lua_upvalueindex(1));
    tc_base_open(L);
    tc_string_open(L);
    tc_declare_open(L);
    lua_settop(L, 2);
    tc_module_open(L);
    if (tc_sandbox_of(L)->open_api)
        tc_sandbox_of(L)->open_api(L);
    return 0;
}

int tc_sandbox_run_library(struct tc_sandbox *box, const char *name, struct tc_error *err)
{
    char path[600];
    struct tc_source source;
    snprintf(path, sizeof path, "%s/%s", box->lua_dir, name);
    int rc = tc_source_read(path, &source, err);
    if (!rc) {
        const struct tc_source *before = box->source;
        box->source = &source;
        rc = tc_sandbox_run(box, &source, err);
        box->source = before;
    }
    tc_source_free(&source);
    return rc;
}

int tc_sandbox_refuse(const struct tc_sandbox *box, const char *path, const char *why, struct tc_error *err)
{
    return tc_error_set(err, TC_EUSAGE, "%s:%u: %s: %s", box->source->path,
                        tc_source_line(box->source, path, box->declared_line), path, why);
}

void tc_lua_new_weak(lua_State *L)
{
    lua_newtable(L);
    lua_createtable(L, 0, 1);
    tc_lua_set_text(L, "__mode", "k");
    lua_setmetatable(L, -2);
}

/* Runs a prelude, which defines the functions written in Lua. Its globals are declared before the environment becomes
 * strict. */
static int run_prelude(struct tc_sandbox *box, const char *name, struct tc_error *err)
{
    const int rc = tc_sandbox_run_library(box, name, err);
    if (!rc)
        lua_pop(box->L, 1);
    return rc;
}

int tc_sandbox_open(struct tc_sandbox *box, uint64_t steps_max, size_t memory_max, const char *lua_dir,
                    struct tc_error *err)
{
    *box = (struct tc_sandbox){.steps_max = steps_max ? steps_max : TC_STEPS_DEFAULT,
                               .memory_max = memory_max ? memory_max : TC_MEMORY_DEFAULT,
                               .script = box->script,
                               .source = box->source,
                               .lua_dir = lua_dir,
                               .open_api = box->open_api};
    if (box->steps_max > INT64_MAX)
        box->steps_max = INT64_MAX;
    lua_State *L = lua_newstate(allocate, box);
    if (!L)
        return tc_error_set(err, TC_EMEMORY, "no memory for a script");
    box->L = L;
    *(struct tc_sandbox **)lua_getextraspace(L) = box;
    tc_sandbox_arm(box);
    lua_pushcfunction(L, append_traceback);
    lua_createtable(L, 0, 64); /* about as many names as it gets */
    lua_pushvalue(L, TC_AT_ENV);
    lua_pushcclosure(L, open_all, 1);
    lua_pushlightuserdata(L, NULL);
    int rc = tc_sandbox_call(box, 1, 0, err);
    if (!rc)
        rc = run_prelude(box, "prelude.lua", err);
    if (!rc && box->second_prelude)
        rc = run_prelude(box, box->second_prelude, err);
    if (rc)
        return rc;
    lua_pushvalue(L, TC_AT_ENV);
    make_strict(L);
    lua_pop(L, 1);
    return 0;
}

void tc_sandbox_close(struct tc_sandbox *box)
{
    if (!box->L)
        return;
    lua_sethook(box->L, NULL, 0, 0);
    lua_close(box->L);
    box->L = NULL;
    for (size_t i = 0; i < TC_SPARE_SIZES; i++)
        while (box->spare[i])
            free(take_block(box, i * TC_SPARE_STEP));
}

/* At 1: the source as light userdata. Loads text only, with the sandbox's environment as its _ENV. */
static int load_and_run(lua_State *L)
{
    const struct tc_source *source = lua_touserdata(L, 1);
    lua_pushfstring(L, "@%s", source->chunk);
    if (luaL_loadbufferx(L, source->text ? source->text : "", source->len, lua_tostring(L, -1), "t") != LUA_OK)
        return lua_error(L);
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_setupvalue(L, -2, 1);
    lua_call(L, 0, 1);
    return 1;
}

int tc_sandbox_run(struct tc_sandbox *box, const struct tc_source *source, struct tc_error *err)
{
    lua_State *L = box->L;
    tc_sandbox_arm(box);
    lua_pushvalue(L, TC_AT_ENV);
    lua_pushcclosure(L, load_and_run, 1);
    lua_pushlightuserdata(L, (void *)(uintptr_t)source);
    return tc_sandbox_call(box, 1, 1, err);
}

void tc_lua_set_integer(lua_State *L, const char *key, uint64_t number)
{
    lua_pushinteger(L, (lua_Integer)number);
    lua_setfield(L, -2, key);
}

void tc_lua_set_boolean(lua_State *L, const char *key, bool value)
{
    lua_pushboolean(L, value);
    lua_setfield(L, -2, key);
}

void tc_lua_set_function(lua_State *L, const char *key, lua_CFunction function)
{
    lua_pushcfunction(L, function);
    lua_setfield(L, -2, key);
}

void tc_lua_set_text(lua_State *L, const char *key, const char *text)
{
    lua_pushstring(L, text);
    lua_setfield(L, -2, key);
}
