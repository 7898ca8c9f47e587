/* Reads how the replicas of a foreign cluster are started: start, beside, stop, directory, environment, data, ready. */
#include "scenario_read.h"

#include <stdio.h>
#include <string.h>

void tc_start_inherit(struct tc_reader *r, int cluster, int replica, uint32_t id)
{
    const char *names[64], *own[64];
    const size_t count = tc_api_names(TC_API_REPLICA, names, 64), own_count = tc_api_names(TC_API_CLUSTER, own, 64);
    for (size_t i = 0; i < count && !r->code; i++) {
        bool is_clusters = false;
        for (size_t k = 0; k < own_count; k++)
            is_clusters |= strcmp(names[i], own[k]) == 0;
        if (is_clusters)
            continue;
        const bool has_own = lua_getfield(r->L, replica, names[i]) != LUA_TNIL;
        lua_pop(r->L, 1);
        if (lua_getfield(r->L, cluster, names[i]) == LUA_TFUNCTION) {
            lua_pushinteger(r->L, (lua_Integer)id);
            lua_call(r->L, 1, 1);
        }
        if (has_own)
            lua_pop(r->L, 1);
        else
            lua_setfield(r->L, replica, names[i]);
    }
}

/* Texts in a row, while they are read. */
struct row {
    char bytes[TC_COMMAND_MAX];
    size_t used;
    uint32_t count;
};

/* Static, because it is large: one row is read at a time. */
static struct row *begin_row(void)
{
    static struct row row;
    row.used = row.count = 0;
    return &row;
}

/* Appends the string at the top of the stack, with its NUL, and pops it. */
static void append_text(struct tc_reader *r, const char *path, struct row *row, const char *expected)
{
    size_t len = 0;
    const char *text = lua_type(r->L, -1) == LUA_TSTRING ? lua_tolstring(r->L, -1, &len) : NULL;
    if (!text || strlen(text) != len) {
        tc_read_mistake(r, path, expected, -1);
    } else if (len + 1 > TC_COMMAND_MAX - row->used || row->count == TC_COMMAND_WORDS_MAX) {
        tc_read_fail(r, path, "%s: expected at most %d bytes in %d texts, found more", path, TC_COMMAND_MAX - 1,
                     TC_COMMAND_WORDS_MAX);
    } else {
        memcpy(row->bytes + row->used, text, len + 1);
        row->used += len + 1;
        row->count++;
    }
    lua_pop(r->L, 1);
}

/* The row from its byte `from` on. */
static const char *keep_row(struct tc_reader *r, const char *path, const struct row *row, size_t from)
{
    const char *kept = r->code ? NULL : tc_start_keep(row->bytes + from, row->used - from);
    if (!kept)
        tc_read_fail(r, path, "%s: no memory", path);
    return kept;
}

/* Appends the command at the top of the stack: a line for the shell, or a list of arguments, which no shell reads. */
static struct tc_beside_spec append_command(struct tc_reader *r, const char *path, struct row *row)
{
    static const char expected[] = "a command, or a list like { \"./node\", \"--id\", \"1\" }";
    const size_t from = row->used;
    const uint32_t before = row->count;
    if (lua_type(r->L, -1) == LUA_TSTRING) {
        lua_pushliteral(r->L, "/bin/sh");
        append_text(r, path, row, expected);
        lua_pushliteral(r->L, "-c");
        append_text(r, path, row, expected);
        lua_pushvalue(r->L, -1);
        append_text(r, path, row, expected);
    }
    for (size_t i = 1; lua_istable(r->L, -1) && i <= lua_rawlen(r->L, -1) && !r->code; i++) {
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        append_text(r, path, row, expected);
    }
    if (!r->code && row->used - from == row->count - before) /* no argument, or only empty ones */
        tc_read_mistake(r, path, expected, -1);
    const char *command = keep_row(r, path, row, from);
    return (struct tc_beside_spec){command ? row->count - before : 0, command};
}

static void read_command(struct tc_reader *r, int table, const char *path, struct tc_start_spec *start)
{
    char full[160];
    if (r->code)
        return;
    snprintf(full, sizeof full, "%s.start", path);
    if (lua_getfield(r->L, table, "start") != LUA_TNIL) {
        const struct tc_beside_spec read = append_command(r, full, begin_row());
        start->argument_count = read.argument_count;
        start->command = read.command;
    }
    lua_pop(r->L, 1);
}

static void read_beside(struct tc_reader *r, int table, const char *path, struct tc_start_spec *start)
{
    static const char expected[] = "a list of commands like { \"./worker --id 1\", { \"./monitor\", \"-v\" } }";
    char full[160];
    if (!tc_read_table(r, table, path, "beside", expected))
        return;
    snprintf(full, sizeof full, "%s.beside", path);
    tc_read_list(r, lua_gettop(r->L), full);
    const size_t count = lua_rawlen(r->L, -1);
    struct row *row = begin_row();
    if (count > TC_BESIDE_MAX)
        tc_read_fail(r, full, "%s: expected at most %d commands, found %zu", full, TC_BESIDE_MAX, count);
    if (count > 0 && start->argument_count == 0)
        tc_read_fail(r, full, "%s: expected a start beside which these commands run, found none", full);
    for (size_t i = 1; i <= count && !r->code; i++) {
        if (lua_rawgeti(r->L, -1, (lua_Integer)i) == LUA_TSTRING && lua_tostring(r->L, -1)[0] == '-')
            tc_read_mistake(r, full, expected, -1); /* the arguments of one command */
        start->beside[start->beside_count++] = append_command(r, full, row);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
}

static void read_stop(struct tc_reader *r, int table, const char *path, struct tc_start_spec *start)
{
    struct row *row = begin_row();
    if (!tc_read_string(r, table, path, "stop", row->bytes, sizeof row->bytes))
        return;
    row->used = strlen(row->bytes) + 1;
    start->stop = keep_row(r, path, row, 0);
}

static void read_environment(struct tc_reader *r, int table, const char *path, struct tc_start_spec *start)
{
    char full[160];
    struct row *row = begin_row();
    snprintf(full, sizeof full, "%s.environment", path);
    if (!tc_read_table(r, table, path, "environment", "a table like { LOG = \"debug\" }"))
        return;
    const int variables = lua_gettop(r->L);
    const size_t count = tc_lua_keys(r->L, variables);
    for (size_t i = 1; i <= count && !r->code; i++) {
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        if (lua_type(r->L, -1) != LUA_TSTRING) {
            tc_read_mistake(r, full, "names with values, like { LOG = \"debug\" }", -1);
            break;
        }
        const char *name = lua_tostring(r->L, -1);
        lua_getfield(r->L, variables, name);
        if (lua_type(r->L, -1) != LUA_TSTRING && lua_type(r->L, -1) != LUA_TNUMBER)
            tc_read_mistake(r, full, "a string or a number for each name", -1);
        lua_pushfstring(r->L, "%s=%s", name, r->code ? "" : lua_tostring(r->L, -1));
        append_text(r, full, row, "names with values");
        lua_pop(r->L, 2);
    }
    start->environment = keep_row(r, full, row, 0);
    start->environment_count = start->environment ? row->count : 0;
    lua_settop(r->L, variables - 1);
}

/* A port, a path for HTTP, or a text in the output. */
static void read_ready(struct tc_reader *r, int table, const char *path, struct tc_start_spec *start)
{
    uint64_t port;
    if (r->code)
        return;
    const int type = lua_getfield(r->L, table, "ready");
    lua_pop(r->L, 1);
    if (type == LUA_TNUMBER && tc_read_integer(r, table, path, "ready", 1, 65535, &port))
        start->ready_port = (uint16_t)port;
    else if (type != LUA_TNUMBER)
        tc_read_string(r, table, path, "ready", start->ready, sizeof start->ready);
}

void tc_ports_read(struct tc_reader *r, int table, const char *path, uint16_t ports[static TC_PORTS_MAX])
{
    char full[160];
    if (!tc_read_table(r, table, path, "ports", "a list of ports like { 26657, 9090 }"))
        return;
    snprintf(full, sizeof full, "%s.ports", path);
    const size_t count = lua_rawlen(r->L, -1);
    if (count > TC_PORTS_MAX)
        tc_read_fail(r, full, "%s: expected at most %d, found %zu", full, TC_PORTS_MAX, count);
    for (size_t i = 1; i <= count && !r->code; i++) {
        int is_integer;
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        const lua_Integer port = lua_tointegerx(r->L, -1, &is_integer);
        if (is_integer && port >= 1 && port <= 65535)
            ports[i - 1] = (uint16_t)port;
        else
            tc_read_mistake(r, full, "ports from 1 to 65535", -1);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
}

void tc_start_read(struct tc_reader *r, int table, const char *path, struct tc_start_spec *start)
{
    char full[160];
    snprintf(full, sizeof full, "%s.start", path);
    *start = (struct tc_start_spec){.line = tc_source_line(r->source, full, r->line)};
    read_command(r, table, path, start);
    read_beside(r, table, path, start);
    read_stop(r, table, path, start);
    tc_read_string(r, table, path, "directory", start->directory, sizeof start->directory);
    read_environment(r, table, path, start);
    tc_read_string(r, table, path, "data", start->data, sizeof start->data);
    read_ready(r, table, path, start);
}

void tc_start_check(struct tc_reader *r, int cluster, struct tc_cluster_spec *spec)
{
    static const char *const networks[] = {"lab", "host"};
    int network = TC_NETWORK_LAB;
    uint32_t started = 0;
    for (uint32_t i = 0; i < spec->cluster.n; i++)
        started += spec->nodes[i].start.argument_count > 0;
    for (uint32_t i = 0; i < spec->cluster.n && started > 0 && !r->code; i++)
        if (spec->nodes[i].start.argument_count == 0)
            tc_read_fail(r, "replicas", "replica %u has no start, others have: expected one for each, or for none", i);
    spec->commands = started > 0 && !spec->start;
    tc_read_choice(r, cluster, "", "network", networks, 2, &network);
    spec->network = (enum tc_cluster_network)network;
    if (!r->code && spec->start && started > 0)
        tc_read_fail(r, "replicas",
                     "start: only the replicas of cluster { … } have commands; turncoat knows how to "
                     "start those of reference { … }");
}
