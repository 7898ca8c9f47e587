#include "rules.h"

#include <dirent.h>
#include <stdio.h>
#include <string.h>

#define PRESETS_MAX 64

static const char module_key; /* registry key: what words.lua returned */

/* Runs the chunk on top in the environment at `env`, and leaves its result. */
static void run_chunk(lua_State *L, int env)
{
    lua_pushvalue(L, env);
    lua_setupvalue(L, -2, 1);
    lua_call(L, 0, 1);
}

static void run_file(lua_State *L, const char *name, int env)
{
    char path[TC_SUBPATH_MAX], chunk[96];
    struct tc_source source;
    struct tc_error err = {0};
    snprintf(path, sizeof path, "%.500s/rules/%.63s.lua", tc_sandbox_of(L)->lua_dir, name);
    snprintf(chunk, sizeof chunk, "@rules/%.63s.lua", name);
    const int rc = tc_source_read(path, &source, &err);
    const int status = rc == 0 ? luaL_loadbufferx(L, source.text ? source.text : "", source.len, chunk, "t") : LUA_OK;
    tc_source_free(&source);
    if (rc != 0)
        luaL_error(L, "%s", err.text);
    if (status != LUA_OK)
        lua_error(L);
    run_chunk(L, env);
}

/* The files see Lua's own functions, not what a script has made of its globals. */
static void push_library(lua_State *L)
{
    static const char *const names[] = {"error", "ipairs", "pairs", "tostring", "type", "math", "table"};
    lua_newtable(L);
    lua_getfield(L, LUA_REGISTRYINDEX, LUA_LOADED_TABLE);
    lua_getfield(L, -1, LUA_GNAME);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (lua_getfield(L, -1, names[i]) == LUA_TNIL) {
            lua_pop(L, 1);
            lua_getfield(L, -2, names[i]);
        }
        lua_setfield(L, -4, names[i]);
    }
    lua_pop(L, 2);
}

/* Every other Lua file beside words.lua is a preset of its name. */
static size_t list_presets(const char *lua_dir, char names[static PRESETS_MAX][TC_NAME_MAX])
{
    char path[TC_SUBPATH_MAX];
    size_t count = 0;
    snprintf(path, sizeof path, "%s/rules", lua_dir);
    DIR *folder = opendir(path);
    for (const struct dirent *entry; folder && count < PRESETS_MAX && (entry = readdir(folder));) {
        const size_t len = strspn(entry->d_name, "abcdefghijklmnopqrstuvwxyz0123456789_");
        if (len > 0 && len < TC_NAME_MAX && strcmp(entry->d_name + len, ".lua") == 0 &&
            strcmp(entry->d_name, "words.lua") != 0)
            snprintf(names[count++], TC_NAME_MAX, "%.*s", (int)len, entry->d_name);
    }
    if (folder)
        closedir(folder);
    return count;
}

static void push_module(lua_State *L)
{
    if (lua_rawgetp(L, LUA_REGISTRYINDEX, &module_key) == LUA_TTABLE)
        return;
    lua_pop(L, 1);
    luaL_checkstack(L, 8, NULL);
    push_library(L);
    run_file(L, "words", lua_gettop(L));
    lua_remove(L, -2);
    lua_getfield(L, -1, "words");
    const int words = lua_gettop(L);
    char presets[PRESETS_MAX][TC_NAME_MAX];
    const size_t count = list_presets(tc_sandbox_of(L)->lua_dir, presets);
    for (size_t i = 0; i < count; i++) {
        run_file(L, presets[i], words);
        lua_setfield(L, words, presets[i]);
    }
    lua_pop(L, 1);
    lua_pushvalue(L, -1);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &module_key);
}

void tc_rules_push_part(lua_State *L, const char *part)
{
    push_module(L);
    lua_getfield(L, -1, part);
    lua_remove(L, -2);
}

void tc_rules_open(lua_State *L)
{
    const struct tc_source *source = tc_sandbox_of(L)->source;
    if (!source || !(tc_source_uses(source, "rules") || tc_source_uses(source, "extends")))
        return;
    tc_rules_push_part(L, "words");
    lua_pushnil(L);
    while (lua_next(L, -2)) {
        lua_pushvalue(L, -2);
        lua_insert(L, -2);
        lua_rawset(L, -5);
    }
    lua_pop(L, 1);
}

void tc_rules_push(lua_State *L, const char *text)
{
    if (!text) {
        lua_pushnil(L);
        return;
    }
    tc_rules_push_part(L, "words");
    const int words = lua_gettop(L);
    tc_rules_push_part(L, "complete");
    const char *chunk = lua_pushfstring(L, "return %s", text);
    if (luaL_loadbufferx(L, chunk, strlen(chunk), "=rules", "t") != LUA_OK)
        lua_error(L);
    lua_remove(L, -2);
    run_chunk(L, words);
    lua_call(L, 1, 1);
    lua_remove(L, words);
}
