/* Reads the other commands of a replica (`upgrade` and `join`), and the stops that a cluster has planned. */
#include "scenario_read.h"

#include <string.h>

/* Copies the entries of the table at `from`, if it is one, into that at the top of the stack. False removes one. */
static void copy_entries(lua_State *L, int from)
{
    if (!lua_istable(L, from))
        return;
    for (lua_pushnil(L); lua_next(L, from); lua_pop(L, 1)) {
        lua_pushvalue(L, -2);
        if (lua_toboolean(L, -2))
            lua_pushvalue(L, -2);
        else
            lua_pushnil(L);
        lua_rawset(L, -5);
    }
}

static bool has_entry(lua_State *L, int table, const char *key)
{
    const bool has = lua_getfield(L, table, key) != LUA_TNIL;
    lua_pop(L, 1);
    return has;
}

/* Replaces a program or a command at the top of the stack by the table that means the same. */
static void expand_short_form(lua_State *L)
{
    if (lua_istable(L, -1) && lua_rawlen(L, -1) == 0)
        return;
    const bool is_word = lua_type(L, -1) == LUA_TSTRING && !strpbrk(lua_tostring(L, -1), " \t\n");
    lua_newtable(L);
    lua_insert(L, -2);
    lua_setfield(L, -2, is_word ? "program" : "start");
}

/* Pushes a table with the replica's entries, as far as `changes` does not replace them. Variables are added. */
static void push_merged(lua_State *L, int replica, int changes)
{
    lua_newtable(L);
    const int merged = lua_gettop(L);
    copy_entries(L, replica);
    lua_pushnil(L);
    lua_setfield(L, merged, "origin");
    if (has_entry(L, changes, "image") || has_entry(L, changes, "build")) {
        lua_pushnil(L);
        lua_setfield(L, merged, has_entry(L, changes, "image") ? "build" : "image");
    }
    copy_entries(L, changes);
    lua_getfield(L, replica, "environment");
    if (lua_getfield(L, changes, "environment") == LUA_TTABLE) {
        lua_newtable(L);
        copy_entries(L, merged + 1);
        copy_entries(L, merged + 2);
        lua_setfield(L, merged, "environment");
    }
    lua_settop(L, merged);
}

static void read_other(struct tc_reader *r, int replica, const char *key, const struct tc_start_spec **out)
{
    static const char *const keys[] = {"program", "start", "beside", "environment",
                                       "stop",    "image", "build",  "entrypoint"};
    struct tc_start_spec start;
    char program[TC_PATH_MAX];
    if (!lua_istable(r->L, -1) && (lua_type(r->L, -1) != LUA_TSTRING || lua_rawlen(r->L, -1) == 0))
        tc_read_mistake(r, key, "a program, a command, or a table like { image = \"node:2\" }", -1);
    expand_short_form(r->L);
    const int changes = lua_gettop(r->L);
    tc_read_keys(r, changes, key, key, keys, sizeof keys / sizeof *keys);
    push_merged(r->L, replica, changes);
    tc_start_read(r, changes + 1, key, &start);
    if (start.side_count > 0 && has_entry(r->L, changes, "beside"))
        tc_read_fail(r, key, "%s.beside: expected commands, because the side services stay as they are", key);
    const bool has_program = tc_read_string(r, changes, key, "program", program, sizeof program);
    start.program = has_program ? tc_start_keep(program, strlen(program) + 1) : NULL;
    start.has_other_image = has_entry(r->L, changes, "image") || has_entry(r->L, changes, "build");
    *out = tc_start_keep_spec(&start);
    if (!*out || (has_program && !start.program))
        tc_read_fail(r, key, "%s: no memory", key);
}

void tc_other_starts_read(struct tc_reader *r, int table, struct tc_cluster_node *node)
{
    static const char *const keys[TC_START_KINDS] = {[TC_START_UPGRADE] = "upgrade", [TC_START_JOIN] = "join"};
    const int top = lua_gettop(r->L);
    for (int kind = TC_START_UPGRADE; kind < TC_START_KINDS && !r->code; kind++) {
        lua_getfield(r->L, table, keys[kind]);
        if (lua_toboolean(r->L, -1))
            read_other(r, table, keys[kind], &node->others[kind]);
        lua_settop(r->L, top);
    }
}

static void read_planned_stop(struct tc_reader *r, int cluster, struct tc_planned_stop *stop)
{
    static const char *const keys[] = {"log", "exit", "height", "restart"};
    static const char path[] = "planned_stop";
    uint64_t code = 0;
    if (!tc_read_table(r, cluster, "", path, "a table like { log = \"halting for the upgrade\" }"))
        return;
    const int table = lua_gettop(r->L);
    tc_read_keys(r, table, path, path, keys, sizeof keys / sizeof *keys);
    if (tc_read_string(r, table, path, "log", stop->log, sizeof stop->log) && !stop->log[strspn(stop->log, "* ")])
        tc_read_fail(r, path, "planned_stop.log: expected some words of the line, found \"%s\"", stop->log);
    stop->has_exit = tc_read_integer(r, table, path, "exit", 0, 255, &code);
    stop->exit_code = (int)code;
    tc_read_integer(r, table, path, "height", 1, INT64_MAX, &stop->height);
    tc_read_seconds(r, table, path, "restart", 0.001, 86400, &stop->restart_ns);
    if (!stop->log[0] && !stop->has_exit && !stop->height)
        tc_read_fail(r, path, "planned_stop: expected log, exit or height, found none of them");
    lua_pop(r->L, 1);
}

void tc_upgrades_read(struct tc_reader *r, int cluster, struct tc_cluster_spec *spec)
{
    read_planned_stop(r, cluster, &spec->planned_stop);
    if (spec->start)
        tc_read_string(r, cluster, "", "upgrade", spec->upgrade, sizeof spec->upgrade);
}
