/* compose_services FILE…: prints the services that turncoat reads from Compose files, given by absolute paths, as JSON.
 * Exit code 1: the files are refused. */
#include "lua/host/compose/compose.h"
#include "lua/host/sandbox/sandbox.h"

#include <jansson.h>
#include <stdio.h>

/* Of the value on top. An empty table becomes an object. */
static json_t *make_json(lua_State *L)
{
    if (lua_type(L, -1) == LUA_TNUMBER)
        return json_real(lua_tonumber(L, -1));
    if (!lua_istable(L, -1))
        return lua_isstring(L, -1) ? json_string(lua_tostring(L, -1)) : json_boolean(lua_toboolean(L, -1));
    luaL_checkstack(L, 2, NULL);
    const size_t count = lua_rawlen(L, -1);
    json_t *made = count ? json_array() : json_object();
    for (size_t i = 1; i <= count; i++, lua_pop(L, 1)) {
        lua_rawgeti(L, -1, (lua_Integer)i);
        json_array_append_new(made, make_json(L));
    }
    if (count == 0)
        for (lua_pushnil(L); lua_next(L, -2); lua_pop(L, 1))
            json_object_set_new(made, lua_tostring(L, -2), make_json(L));
    return made;
}

static int print_services(lua_State *L)
{
    char **files = lua_touserdata(L, 1);
    tc_compose_push_module(L, "project");
    lua_newtable(L);
    lua_pushliteral(L, "arguments");
    lua_setfield(L, -2, "at");
    lua_newtable(L);
    for (int i = 0; files[i]; i++) {
        lua_pushstring(L, files[i]);
        lua_rawseti(L, -2, i + 1);
    }
    lua_setfield(L, -2, "files");
    const int status = lua_pcall(L, 1, 1, 0);
    if (lua_istable(L, -1))
        lua_getfield(L, -1, status == LUA_OK ? "services" : "text");
    if (status != LUA_OK)
        return lua_error(L);
    json_t *services = make_json(L);
    json_dumpf(services, stdout, JSON_SORT_KEYS);
    json_decref(services);
    return 0;
}

int main(int argc, char **argv)
{
    struct tc_sandbox box = {.open_api = tc_compose_open};
    struct tc_error err = {0};
    int status = tc_sandbox_open(&box, 0, 0, TC_SOURCE_LUA_DIR, &err);
    if (status == 0)
        status = tc_sandbox_protect(&box, print_services, argv + 1, &err);
    if (status != 0)
        (void)fprintf(stderr, "%s\n", err.text);
    tc_sandbox_close(&box);
    return status != 0;
}
