/* The table `host`, which each module of this folder gets as its argument.
 *
 * It gives the modules files and environment variables, which cluster files themselves cannot read. */
#include "compose.h"

#include "lua/host/sandbox/extend.h"
#include "lua/host/sandbox/sandbox.h"
#include "proxy/base/files/files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define STEPS_MAX  UINT64_C(80000000)
#define MEMORY_MAX ((size_t)256 << 20)

static const char host; /* registry key */

/* host.read(path): the bytes of a regular file or of /dev/null, or nil and the reason. */
static int read_file(lua_State *L)
{
    const char *path = luaL_checkstring(L, 1);
    struct stat st;
    if (stat(path, &st) != 0)
        return tc_lua_refuse(L, strerror(errno));
    if (!S_ISREG(st.st_mode) && strcmp(path, "/dev/null") != 0)
        return tc_lua_refuse(L, "not a regular file");
    if ((uint64_t)st.st_size > TC_SOURCE_MAX)
        return tc_lua_refuse(L, lua_pushfstring(L, "larger than %d bytes", (int)TC_SOURCE_MAX));
    char *bytes = lua_newuserdatauv(L, (size_t)st.st_size, 0);
    const ssize_t len = tc_files_read(path, bytes, (size_t)st.st_size);
    if (len < 0)
        return tc_lua_refuse(L, strerror(errno));
    lua_pushlstring(L, bytes, (size_t)len);
    return 1;
}

/* host.find(path): "directory" or "file", and the absolute path without links; nothing if it does not exist. */
static int find_file(lua_State *L)
{
    char path[PATH_MAX];
    struct stat st;
    tc_sandbox_charge(L, 100);
    if (!realpath(luaL_checkstring(L, 1), path) || stat(path, &st) != 0)
        return 0;
    lua_pushstring(L, S_ISDIR(st.st_mode) ? "directory" : "file");
    lua_pushstring(L, path);
    return 2;
}

/* host.list(path): the names in a directory as keys; of a large one, those that fit into 16 KiB. */
static int list_directory(lua_State *L)
{
    char names[16384];
    size_t used = 0;
    DIR *directory = opendir(luaL_checkstring(L, 1));
    for (const struct dirent *entry; directory && used + NAME_MAX < sizeof names && (entry = readdir(directory));)
        used += (size_t)snprintf(names + used, sizeof names - used, "%s", entry->d_name) + 1;
    if (directory)
        closedir(directory);
    lua_newtable(L);
    for (size_t at = 0; at < used; at += strlen(names + at) + 1)
        tc_lua_set_boolean(L, names + at, true);
    return 1;
}

/* host.getenv(name): the value or nil. */
static int get_variable(lua_State *L)
{
    lua_pushstring(L, getenv(luaL_checkstring(L, 1)));
    return 1;
}

/* host.import(name): the module, which runs once. Upvalue 1: the environment. */
static int import_module(lua_State *L)
{
    const char *chunk = lua_pushfstring(L, "@compose/%s.lua", luaL_checkstring(L, 1));
    if (lua_getfield(L, LUA_REGISTRYINDEX, chunk) != LUA_TNIL)
        return 1;
    if (!tc_lua_load_library(L, chunk))
        return luaL_error(L, "the library %s has no %s", tc_sandbox_of(L)->lua_dir, chunk + 1);
    lua_pushvalue(L, lua_upvalueindex(1));
    lua_setupvalue(L, -2, 1);
    lua_rawgetp(L, LUA_REGISTRYINDEX, &host);
    lua_call(L, 1, 1);
    lua_pushvalue(L, -1);
    lua_setfield(L, LUA_REGISTRYINDEX, chunk);
    return 1;
}

void tc_compose_open(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"read", read_file},       {"list", list_directory},  {"find", find_file}, {"getenv", get_variable},
        {"import", import_module}, {"yaml", tc_compose_yaml}, {NULL, NULL}};
    lua_newtable(L);
    lua_pushvalue(L, -2);
    luaL_setfuncs(L, functions, 1);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &host);
}

void tc_compose_push_module(lua_State *L, const char *name)
{
    struct tc_sandbox *box = tc_sandbox_of(L);
    box->steps_max = STEPS_MAX;
    box->memory_max = MEMORY_MAX;
    tc_sandbox_arm(box);
    lua_rawgetp(L, LUA_REGISTRYINDEX, &host);
    lua_getfield(L, -1, "import");
    lua_remove(L, -2);
    lua_pushstring(L, name);
    lua_call(L, 1, 1);
}
