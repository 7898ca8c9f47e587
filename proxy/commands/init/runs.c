/* The functions of `host` that read cluster files and make runs. */
#include "host.h"

#include "lua/host/config/overrides.h"
#include "proxy/base/net/listen.h"
#include "proxy/nodes/images/images.h"
#include "proxy/nodes/start/names.h"
#include "proxy/nodes/start/open.h"
#include "proxy/runner/work/job.h"
#include "reports/failure.h"
#include "reports/json.h"

#include <string.h>
#include <unistd.h>

#define POLL_NS UINT64_C(500000000) /* between two readings of the processor time */

static void append_text(lua_State *L, const char *text)
{
    lua_pushstring(L, text);
    lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
}

static void set_row(lua_State *L, const char *key, const char *row, uint32_t count)
{
    lua_newtable(L);
    for (uint32_t i = 0; i < count; i++, row += strlen(row) + 1)
        append_text(L, row);
    lua_setfield(L, -2, key);
}

/* The same of a row that ends with an empty text, or is NULL. */
static void set_open_row(lua_State *L, const char *key, const char *row)
{
    uint32_t count = 0;
    for (const char *text = row; text && *text; text += strlen(text) + 1)
        count++;
    set_row(L, key, row, count);
}

static void push_replica(lua_State *L, const struct tc_cluster_node *node)
{
    lua_newtable(L);
    tc_lua_set_boolean(L, "is_follower", node->is_follower);
    lua_newtable(L);
    for (uint32_t i = 0; i < node->start.side_count; i++)
        append_text(L, node->start.sides[i]->name);
    lua_setfield(L, -2, "sides");
    tc_init_set_text(L, "name", node->name);
    tc_init_set_text(L, "address", node->address);
    tc_init_set_text(L, "log", node->log);
    tc_lua_set_boolean(L, "has_rpc", node->rpc[0] != '\0');
    tc_init_set_text(L, "home", node->home);
    tc_init_set_text(L, "organisation", node->organisation);
    tc_init_set_text(L, "key", node->key);
    tc_init_set_text(L, "identity", node->identity);
    tc_init_set_text(L, "key_password", node->key_password);
    tc_init_set_text(L, "directory", node->start.directory);
    set_row(L, "command", node->start.command, node->start.argument_count);
    set_row(L, "environment", node->start.environment, node->start.environment_count);
    lua_newtable(L);
    for (uint32_t i = 0; i < node->start.container.mount_count; i++)
        if (node->start.container.mounts[i].source)
            append_text(L, node->start.container.mounts[i].source);
    lua_setfield(L, -2, "mounts");
}

static void set_targets(lua_State *L, const struct tc_cluster_spec *spec)
{
    bool has_sides = false, has_names = spec->network == TC_NETWORK_LAB;
    for (uint32_t i = 0; i < spec->cluster.n; i++) {
        const struct tc_cluster_node *node = &spec->nodes[i];
        struct tc_endpoint numeric;
        has_sides |= node->start.side_count + node->start.beside_count > 0;
        has_names &= node->address[0] && tc_endpoint_parse(node->address, &numeric, NULL) < 0;
    }
    tc_lua_set_boolean(L, "has_sides", has_sides);
    tc_lua_set_boolean(L, "has_names", has_names);
}

static int read_cluster(lua_State *L)
{
    const struct tc_init_host *host = tc_init_host_of(L);
    struct tc_cluster_spec *spec = &host->scenario->cluster;
    struct tc_error err = {0};
    memset(spec, 0, sizeof *spec);
    if (tc_cluster_open(host->request->lua_dir, luaL_checkstring(L, 1), false, spec, &err) != 0 ||
        tc_images_resolve(spec, &err) != 0) {
        if (err.code != TC_EUSAGE && err.code != TC_EUNREACHABLE)
            return tc_init_fail(L, &err);
        const int count = tc_lua_refuse(L, err.text);
        lua_pushinteger(L, tc_error_exit(err.code));
        return count + 1;
    }
    tc_names_set_current(tc_cluster_names(spec));
    lua_newtable(L);
    set_open_row(L, "roles", spec->base_roles);
    set_open_row(L, "notes", spec->base_notes);
    tc_lua_set_boolean(L, "has_question", spec->has_base_question);
    set_open_row(L, "secrets", spec->base_secrets);
    tc_lua_set_boolean(L, "has_start_time", spec->start_time_ns > 0);
    tc_lua_set_boolean(L, "has_commands", spec->commands);
    tc_lua_set_boolean(L, "has_load", tc_start_is_given(&spec->clients));
    tc_lua_set_boolean(L, "has_upgrade", spec->nodes[0].others[TC_START_UPGRADE] != NULL);
    tc_lua_set_boolean(L, "has_join", spec->nodes[0].others[TC_START_JOIN] != NULL);
    tc_lua_set_boolean(L, "has_size", tc_overrides_is_parameter("n"));
    set_targets(L, spec);
    tc_lua_set_boolean(L, "has_adapter", spec->adapter.start[0] != '\0');
    tc_lua_set_boolean(L, "has_links", spec->links.given);
    lua_pushnumber(L, spec->links.has_latency ? (double)tc_link_latency_most_ns(&spec->links.conditions) / 1e9 : 0);
    lua_setfield(L, -2, "latency");
    tc_lua_set_boolean(L, "forgets_votes", spec->cluster.forgets_votes);
    tc_lua_set_boolean(L, "has_timer", spec->view_timeout_given);
    tc_lua_set_boolean(L, "is_isolated", spec->network == TC_NETWORK_LAB && !spec->data_dir[0]);
    for (uint32_t i = 0; i < spec->cluster.n; i++) {
        push_replica(L, &spec->nodes[i]);
        lua_rawseti(L, -2, i + 1);
    }
    lua_newtable(L);
    for (char **variable = environ; *variable; variable++)
        append_text(L, *variable);
    lua_setfield(L, -2, "environment");
    return 1;
}

struct command {
    int (*run)(const json_t *words);
    json_t *words; /* only while its worker is forked */
};

static json_t *make_run(void *owner, struct tc_error *err)
{
    const struct command *command = owner;
    char error[TC_ERROR_TEXT_MAX];
    const int exit_code = command->run(command->words);
    tc_failure_take(error);
    return json_pack("{s:i, s:o}", "exit", exit_code, "error", tc_json_text(error));
}

/* Starts the command that has this place in the list at 1. */
static void start_command(lua_State *L, struct command *command, lua_Integer place, uint64_t limit_ns)
{
    const struct tc_init_host *host = tc_init_host_of(L);
    struct tc_error err = {0};
    lua_rawgeti(L, 1, place);
    luaL_argcheck(L, lua_istable(L, -1) && host->request->run, 1, "expected lists of words");
    *command = (struct command){host->request->run, json_array()};
    for (int i = 1; lua_rawgeti(L, -1, i) == LUA_TSTRING; i++) {
        tc_argv_add(command->words, lua_tostring(L, -1), NULL);
        lua_pop(L, 1);
    }
    lua_pop(L, 2);
    const struct tc_worker_task task = {.work = make_run, .owner = command, .limit_ns = limit_ns};
    const int status = tc_workers_start(host->pool, &task, &err);
    json_decref(command->words);
    if (status != 0)
        tc_init_fail(L, &err);
}

static void push_ending(lua_State *L, const struct tc_worker_end *end, bool is_overdue)
{
    char error[TC_ERROR_TEXT_MAX];
    const lua_Integer exit_code = end->value ? tc_json_integer(end->value, "exit") : tc_error_exit(TC_EINTERNAL);
    (void)snprintf(error, sizeof error, "%s", end->value ? tc_json_string(end->value, "error") : end->error.text);
    json_decref(end->value); /* before Lua may raise an error */
    lua_newtable(L);
    tc_init_set_text(L, "error", error);
    tc_lua_set_boolean(L, "is_overdue", end->is_overdue || (is_overdue && end->is_stopped));
    tc_lua_set_integer(L, "exit", exit_code);
}

static int run_commands(lua_State *L)
{
    struct tc_init_host *host = tc_init_host_of(L);
    luaL_checktype(L, 1, LUA_TTABLE);
    const uint64_t limit_ns = (uint64_t)luaL_checkinteger(L, 2) * UINT64_C(1000000000);
    const double stop_s = tc_init_spent_s() + luaL_checknumber(L, 3);
    const lua_Integer count = (lua_Integer)lua_rawlen(L, 1);
    struct command *commands = lua_newuserdatauv(L, (size_t)count * sizeof *commands, 0);
    bool is_overdue = false;
    lua_newtable(L);
    for (lua_Integer next = 0;;) {
        struct tc_worker_end end;
        const bool is_interrupted = tc_workers_is_interrupted(host->pool);
        for (; next < count && !is_interrupted && tc_workers_count(host->pool) < host->request->jobs; next++)
            start_command(L, &commands[next], next + 1, limit_ns);
        if (is_interrupted || is_overdue)
            tc_workers_stop(host->pool, NULL);
        if (tc_workers_count(host->pool) == 0)
            break;
        if (tc_workers_wait(host->pool, POLL_NS, &end)) {
            push_ending(L, &end, is_overdue);
            lua_rawseti(L, -2, (struct command *)end.owner - commands + 1);
            continue;
        }
        const double spent_s = tc_init_spent_s();
        host->is_overdue |= spent_s >= host->deadline_s;
        is_overdue = host->is_overdue || spent_s >= stop_s;
    }
    return tc_init_may_go_on(host) ? 1 : luaL_error(L, "the runs were stopped");
}

static int name_replicas(lua_State *L)
{
    static struct tc_buf named; /* static, because Lua may raise an error before it is freed */
    tc_buf_free(&named);
    tc_names_apply(tc_names_current(), luaL_checkstring(L, 1), &named);
    lua_pushstring(L, named.failed ? lua_tostring(L, 1) : tc_buf_get(&named));
    tc_buf_free(&named);
    return 1;
}

const luaL_Reg tc_init_runs[] = {
    {"named", name_replicas}, {"cluster", read_cluster}, {"run", run_commands}, {NULL, NULL}};
