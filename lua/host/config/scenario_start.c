/* Reads how the replicas of a foreign cluster are started: their commands, containers and readiness. */
#include "scenario_read.h"

#include "proxy/base/nodeset.h"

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
    const int type = lua_getfield(r->L, table, "start");
    if (type == LUA_TTABLE && lua_rawlen(r->L, -1) == 0 && tc_start_is_given(start)) {
        start->command = ""; /* the entrypoint gets no arguments */
    } else if (type != LUA_TNIL) {
        const struct tc_beside_spec read = append_command(r, full, begin_row());
        start->argument_count = read.argument_count;
        start->command = read.command;
    }
    lua_pop(r->L, 1);
}

/* True if the entry of `beside` at the top of the stack has keys, as a side service does. */
static bool is_side(lua_State *L)
{
    if (!lua_istable(L, -1) || lua_rawlen(L, -1) > 0)
        return false;
    const size_t count = tc_lua_keys(L, lua_gettop(L));
    lua_pop(L, 1);
    return count > 0;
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
    if (count > 0 && !tc_start_is_given(start))
        tc_read_fail(r, full, "%s: expected a start beside which these commands run, found none", full);
    for (size_t i = 1; i <= count && !r->code; i++) {
        if (lua_rawgeti(r->L, -1, (lua_Integer)i) == LUA_TSTRING && lua_tostring(r->L, -1)[0] == '-')
            tc_read_mistake(r, full, expected, -1); /* the arguments of one command */
        if (!is_side(r->L))
            start->beside[start->beside_count++] = append_command(r, full, row);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
}

/* A string of tc_start_keep; NULL: it is not given. */
static const char *read_text(struct tc_reader *r, int table, const char *path, const char *key)
{
    struct row *row = begin_row();
    if (!tc_read_string(r, table, path, key, row->bytes, sizeof row->bytes))
        return NULL;
    row->used = strlen(row->bytes) + 1;
    return keep_row(r, path, row, 0);
}

static struct tc_texts read_variables(struct tc_reader *r, int table, const char *path, const char *key)
{
    char full[160];
    struct row *row = begin_row();
    snprintf(full, sizeof full, "%s.%s", path, key);
    if (!tc_read_table(r, table, path, key, "a table like { LOG = \"debug\" }"))
        return (struct tc_texts){0};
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
    lua_settop(r->L, variables - 1);
    const char *kept = keep_row(r, full, row, 0);
    return (struct tc_texts){kept ? row->count : 0, kept};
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

/* ---- containers ---- */

/* Pushes the list under `key`, or nil. Returns its length; 0 after an error. */
static size_t push_list(struct tc_reader *r, int table, const char *path, const char *key, const char *expected,
                        size_t max)
{
    char full[160];
    snprintf(full, sizeof full, "%s%s%s", path, *path ? "." : "", key);
    if (!tc_read_table(r, table, path, key, expected)) {
        lua_pushnil(r->L);
        return 0;
    }
    tc_read_list(r, lua_gettop(r->L), full);
    const size_t count = lua_rawlen(r->L, -1);
    if (count > max)
        tc_read_fail(r, full, "%s: expected at most %zu entries, found %zu", key, max, count);
    return r->code ? 0 : count;
}

struct tc_texts tc_texts_read(struct tc_reader *r, int table, const char *path, const char *key)
{
    static const char expected[] = "a list of strings";
    char full[160];
    struct row *row = begin_row();
    snprintf(full, sizeof full, "%s.%s", path, key);
    const size_t count = push_list(r, table, path, key, expected, TC_COMMAND_WORDS_MAX);
    for (size_t i = 1; i <= count; i++) {
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        append_text(r, full, row, expected);
    }
    const char *kept = lua_isnil(r->L, -1) ? NULL : keep_row(r, full, row, 0);
    lua_pop(r->L, 1);
    return (struct tc_texts){kept ? row->count : 0, kept};
}

/* As read_text, for a path or a name. "" counts as not given. */
static const char *read_name(struct tc_reader *r, int table, const char *path, const char *key)
{
    char name[TC_PATH_MAX];
    return tc_read_string(r, table, path, key, name, sizeof name) && name[0] ? read_text(r, table, path, key) : NULL;
}

static bool is_plain_name(const char *name, size_t len_max)
{
    const size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");
    return len > 0 && len <= len_max && !name[len];
}

static void read_build(struct tc_reader *r, int table, const char *path, struct tc_container_spec *container)
{
    static const char *const keys[] = {"context", "dockerfile", "target", "args", "additional_contexts"};
    char full[160];
    if (!tc_read_table(r, table, path, "build", "a table like { context = \".\" }"))
        return;
    const int build = lua_gettop(r->L);
    snprintf(full, sizeof full, "%s.build", path);
    tc_read_keys(r, build, full, "build", keys, sizeof keys / sizeof *keys);
    const char *context = read_name(r, build, full, "context"), *dockerfile = read_name(r, build, full, "dockerfile");
    container->build.context = context ? context : ".";
    container->build.dockerfile = dockerfile ? dockerfile : "Dockerfile";
    container->build.target = read_name(r, build, full, "target");
    container->build.args = read_variables(r, build, full, "args");
    container->build.contexts = read_variables(r, build, full, "additional_contexts");
    lua_pop(r->L, 1);
}

/* The table at the top of the stack. */
static void read_mount(struct tc_reader *r, const char *path, struct tc_mount_spec *mount)
{
    static const char *const keys[] = {"target", "source", "volume", "content", "read_only", "memory"};
    const int table = lua_gettop(r->L);
    tc_read_keys(r, table, path, "a mount", keys, sizeof keys / sizeof *keys);
    mount->target = read_name(r, table, path, "target");
    mount->source = read_name(r, table, path, "source");
    mount->volume = read_name(r, table, path, "volume");
    mount->content = read_text(r, table, path, "content");
    mount->is_read_only = tc_read_flag(r, table, "read_only", path, "true or false for read_only");
    mount->is_memory = tc_read_flag(r, table, "memory", path, "true or false for memory");
    if (!mount->target || mount->target[0] != '/')
        tc_read_fail(r, path, "mounts: expected an absolute path as target, found %s",
                     mount->target ? mount->target : "nothing");
    else if (!!mount->source + !!mount->volume + !!mount->content > 1)
        tc_read_fail(r, path, "mounts: %s: expected one of source, volume and content, found several", mount->target);
    else if (mount->is_memory && (mount->source || mount->content))
        tc_read_fail(r, path, "mounts: %s: expected no source and no content with memory = true", mount->target);
    else if (mount->volume && !is_plain_name(mount->volume, 200))
        tc_read_fail(r, path, "mounts: expected a volume's name of letters, digits and ._-, found %s", mount->volume);
}

static void read_mounts(struct tc_reader *r, int table, const char *path, struct tc_container_spec *container)
{
    static const char expected[] = "a list like { { source = \"./keys\", target = \"/keys\" } }";
    char full[160];
    struct tc_mount_spec mounts[TC_MOUNTS_MAX];
    memset(mounts, 0, sizeof mounts); /* tc_start_keep compares the padding, too */
    snprintf(full, sizeof full, "%s.mounts", path);
    const size_t count = push_list(r, table, path, "mounts", expected, TC_MOUNTS_MAX);
    for (size_t i = 0; i < count && !r->code; i++) {
        if (lua_rawgeti(r->L, -1, (lua_Integer)i + 1) == LUA_TTABLE)
            read_mount(r, full, &mounts[i]);
        else
            tc_read_mistake(r, full, expected, -1);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
    container->mounts = (const void *)tc_start_keep((const char *)mounts, count * sizeof *mounts);
    if (!container->mounts)
        tc_read_fail(r, full, "mounts: no memory");
    container->mount_count = r->code ? 0 : (uint32_t)count;
}

static void read_container(struct tc_reader *r, int table, const char *path, struct tc_container_spec *container)
{
    char full[160];
    container->image = read_name(r, table, path, "image");
    read_build(r, table, path, container);
    container->entrypoint = tc_texts_read(r, table, path, "entrypoint");
    container->user = read_name(r, table, path, "user");
    container->workdir = read_name(r, table, path, "workdir");
    snprintf(full, sizeof full, "%s.workdir", path);
    if (container->workdir && container->workdir[0] != '/')
        tc_read_fail(r, full, "workdir: expected an absolute path, found %s", container->workdir);
    read_mounts(r, table, path, container);
    container->names = tc_texts_read(r, table, path, "names");
    snprintf(full, sizeof full, "%s.names", path);
    const char *name = container->names.row;
    for (uint32_t i = 0; i < container->names.count; i++, name += strlen(name) + 1)
        if (!is_plain_name(name, TC_ADDRESS_MAX - 1))
            tc_read_fail(r, full, "names: expected host names, found \"%.200s\"", name);
}

/* ---- the order of starts ---- */

static void read_healthy(struct tc_reader *r, int table, const char *path, struct tc_start_spec *start)
{
    static const char *const keys[] = {"command", "interval"};
    char full[160];
    if (!tc_read_table(r, table, path, "healthy", "a table like { command = \"./node --ping\", interval = 1 }"))
        return;
    const int healthy = lua_gettop(r->L);
    snprintf(full, sizeof full, "%s.healthy", path);
    tc_read_keys(r, healthy, full, "healthy", keys, sizeof keys / sizeof *keys);
    start->healthy_interval_ns = UINT64_C(1000000000);
    tc_read_seconds(r, healthy, full, "interval", 0.001, 86400, &start->healthy_interval_ns);
    lua_getfield(r->L, healthy, "command");
    const struct tc_beside_spec read = append_command(r, full, begin_row());
    start->healthy = (struct tc_texts){read.argument_count, read.command};
    lua_pop(r->L, 2);
}

static void read_after(struct tc_reader *r, int table, const char *path, struct tc_start_spec *start)
{
    static const char expected[] = "a list of replicas' ids like { 0, 1 }";
    char full[160];
    snprintf(full, sizeof full, "%s.after", path);
    const size_t count = push_list(r, table, path, "after", expected, TC_REPLICAS_MAX);
    for (size_t i = 1; i <= count; i++) {
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        const lua_Integer id = lua_isinteger(r->L, -1) ? lua_tointeger(r->L, -1) : -1;
        if (id >= 0 && id < TC_REPLICAS_MAX)
            tc_nodeset_add(&start->after, (uint32_t)id);
        else
            tc_read_mistake(r, full, expected, -1);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
}

bool tc_start_is_due(const struct tc_start_spec *start, const struct tc_nodeset *ready)
{
    for (uint32_t id = 0; id < TC_REPLICAS_MAX; id++)
        if (tc_nodeset_has(&start->after, id) && !tc_nodeset_has(ready, id))
            return false;
    return true;
}

/* ---- processes ---- */

static void read_origin(struct tc_reader *r, int table, const char *path, struct tc_start_spec *start)
{
    char full[160], origin[TC_PATH_MAX + 16];
    uint32_t line;
    const char *key = start->container.image ? "image" : start->container.build.context ? "build" : "start";
    snprintf(full, sizeof full, "%s.%s", path, key);
    start->line = tc_source_line(r->source, full, r->line);
    const struct tc_source *source = tc_read_find_source(r, full, &line);
    snprintf(origin, sizeof origin, "%s:%u", source->path, line);
    tc_read_string(r, table, path, "origin", origin, sizeof origin);
    start->origin = tc_start_keep(origin, strlen(origin) + 1);
    if (!start->origin)
        tc_read_fail(r, path, "%s: no memory", path);
}

static void read_process(struct tc_reader *r, int table, const char *path, struct tc_start_spec *start)
{
    *start = (struct tc_start_spec){0};
    read_container(r, table, path, &start->container);
    read_origin(r, table, path, start);
    read_command(r, table, path, start);
    read_beside(r, table, path, start);
    start->stop = read_text(r, table, path, "stop");
    tc_read_string(r, table, path, "directory", start->directory, sizeof start->directory);
    const struct tc_texts environment = read_variables(r, table, path, "environment");
    start->environment = environment.row;
    start->environment_count = environment.count;
    tc_read_string(r, table, path, "data", start->data, sizeof start->data);
    read_ready(r, table, path, start);
    read_healthy(r, table, path, start);
    read_after(r, table, path, start);
}

/* Adds the table at the top of the stack to owner->sides. */
static void read_side(struct tc_reader *r, struct tc_start_spec *owner)
{
    static const char *const keys[] = {"name",       "start",  "directory", "environment", "image",   "build",
                                       "entrypoint", "user",   "workdir",   "mounts",      "names",   "host",
                                       "data",       "origin", "optional",  "ready",       "healthy", "awaits"};
    static const char path[] = "beside";
    const int table = lua_gettop(r->L);
    struct tc_start_spec side;
    uint64_t port;
    tc_read_keys(r, table, path, "a side service", keys, sizeof keys / sizeof *keys);
    read_process(r, table, path, &side);
    side.name = read_name(r, table, path, "name");
    side.host = read_name(r, table, path, "host");
    side.is_optional = tc_read_flag(r, table, "optional", path, "true or false for optional");
    if (tc_read_integer(r, table, path, "awaits", 1, 65535, &port))
        side.needed_port = (uint16_t)port;
    if (!side.directory[0])
        memcpy(side.directory, owner->directory, sizeof side.directory);
    if (!side.name || !is_plain_name(side.name, TC_ADDRESS_MAX - 1) || !tc_start_is_given(&side)) {
        tc_read_fail(r, path,
                     "beside: a side service needs a name of letters, digits and ._-, and a start or an image");
        return;
    }
    if (side.ready[0])
        tc_read_fail(r, path, "beside: %s: expected a port as ready, found a text", side.name);
    for (uint32_t i = 0; i < owner->side_count; i++)
        if (strcmp(owner->sides[i]->name, side.name) == 0)
            tc_read_fail(r, path, "beside: the name %s is given twice", side.name);
    const struct tc_start_spec *kept = tc_start_keep_spec(&side);
    if (kept)
        owner->sides[owner->side_count++] = kept;
    else
        tc_read_fail(r, path, "beside: no memory");
}

void tc_start_read(struct tc_reader *r, int table, const char *path, struct tc_start_spec *start)
{
    read_process(r, table, path, start);
    const size_t count = push_list(r, table, path, "beside", "a list", TC_BESIDE_MAX);
    for (size_t i = 1; i <= count && !r->code; i++) {
        lua_rawgeti(r->L, -1, (lua_Integer)i);
        if (is_side(r->L))
            read_side(r, start);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
}

/* Adds the table at the top of the stack to spec->setup. */
static void read_step(struct tc_reader *r, struct tc_cluster_spec *spec)
{
    static const char *const keys[] = {"start",      "directory", "environment", "image",  "build",
                                       "entrypoint", "user",      "workdir",     "mounts", "names",
                                       "origin",     "runs",      "optional",    "ready",  "healthy"};
    static const char *const times[] = {"once", "throughout", "with load"};
    struct tc_start_spec *step = &spec->setup[spec->setup_count++];
    const int table = lua_gettop(r->L);
    int runs = TC_RUNS_ONCE;
    tc_read_service_line(r);
    tc_read_keys(r, table, "setup", "a command of setup", keys, sizeof keys / sizeof *keys);
    tc_start_read(r, table, "setup", step);
    tc_read_choice(r, table, "setup", "runs", times, sizeof times / sizeof *times, &runs);
    step->runs = (enum tc_step_runs)runs;
    step->is_optional = tc_read_flag(r, table, "optional", "setup", "true or false for optional");
    if (!tc_start_is_given(step))
        tc_read_fail(r, "setup", "setup[%u]: expected a start or an image, found neither", spec->setup_count);
    if (step->ready[0] || (runs != TC_RUNS_THROUGHOUT && (step->ready_port || step->healthy.count > 0)))
        tc_read_fail(r, "setup", "setup[%u]: ready and healthy need runs = \"throughout\", and ready is a port",
                     spec->setup_count);
    for (const struct tc_start_spec *other = spec->setup; other < step; other++)
        if (step->ready_port && other->ready_port == step->ready_port)
            tc_read_fail(r, "setup", "setup[%u]: an earlier command has port %u, and all share one network",
                         spec->setup_count, step->ready_port);
}

static void read_setup(struct tc_reader *r, int cluster, struct tc_cluster_spec *spec)
{
    static const char expected[] = "a list like { { start = \"./make-keys\" } }";
    const size_t count = push_list(r, cluster, "", "setup", expected, TC_SETUP_MAX);
    spec->setup_count = 0;
    if (count > 0 && !spec->commands)
        tc_read_fail(r, "setup", "setup: expected replicas with a start or an image, found none");
    for (size_t i = 1; i <= count && !r->code; i++) {
        if (lua_rawgeti(r->L, -1, (lua_Integer)i) == LUA_TTABLE)
            read_step(r, spec);
        else
            tc_read_mistake(r, "setup", expected, -1);
        lua_pop(r->L, 1);
    }
    lua_pop(r->L, 1);
}

/* Each round adds the replicas that wait only for those of earlier rounds. */
static void check_order(struct tc_reader *r, const struct tc_cluster_spec *spec)
{
    struct tc_nodeset started = {0};
    for (uint32_t round = 0; round < spec->cluster.n; round++)
        for (uint32_t i = 0; i < spec->cluster.n; i++)
            if (tc_start_is_due(&spec->nodes[i].start, &started))
                tc_nodeset_add(&started, i);
    for (uint32_t i = 0; i < spec->cluster.n; i++)
        if (!tc_nodeset_has(&started, i))
            tc_read_fail(r, "after", "after: replica %u would never start: expected ids from 0 to %u without a cycle",
                         i, spec->cluster.n - 1);
}

void tc_start_check(struct tc_reader *r, int cluster, struct tc_cluster_spec *spec)
{
    static const char *const networks[] = {"lab", "host"};
    int network = TC_NETWORK_LAB;
    uint32_t started = 0;
    for (uint32_t i = 0; i < spec->cluster.n; i++)
        started += tc_start_is_given(&spec->nodes[i].start);
    for (uint32_t i = 0; i < spec->cluster.n && started > 0 && !r->code; i++)
        if (!tc_start_is_given(&spec->nodes[i].start))
            tc_read_fail(r, "replicas", "replica %u has no start, others have: expected one for each, or for none", i);
    spec->commands = started > 0 && !spec->start;
    if (spec->clients.side_count > 0)
        tc_read_fail(r, "load.beside", "load.beside: expected commands, found a side service: move it to setup");
    read_setup(r, cluster, spec);
    tc_upgrades_read(r, cluster, spec);
    if (spec->commands)
        check_order(r, spec);
    tc_read_choice(r, cluster, "", "network", networks, 2, &network);
    spec->network = (enum tc_cluster_network)network;
    spec->skips_images = lua_getfield(r->L, cluster, "images") != LUA_TNIL &&
                         !tc_read_flag(r, cluster, "images", "images", "true or false for images");
    lua_pop(r->L, 1);
    if (!r->code && spec->start && started > 0)
        tc_read_fail(r, "replicas",
                     "start: only the replicas of cluster { … } have commands; turncoat knows how to "
                     "start those of reference { … }");
}
