/* Models as protocol files, and as scenarios. */
#include "lua/host/api/plain.h"
#include "protocol_read.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMERS_DURING 50 /* the phases of a model's own scenario, in view timers */
#define TIMERS_AFTER  100

static const char cluster_key; /* registry key: the model's `cluster` */

/* ---- sandboxes of nodes: each is part of a file, where the functions of protocol files look for it ---- */

static void close_box(struct tc_sandbox *box)
{
    struct tc_protocol_file *file = (void *)((char *)box - offsetof(struct tc_protocol_file, script.box));
    tc_sandbox_close(box);
    free(file);
}

static struct tc_sandbox *open_box(void *self, struct tc_error *err)
{
    struct tc_protocol_file *model = self, *file = calloc(1, sizeof *file);
    if (!file) {
        tc_error_set(err, TC_EMEMORY, "no memory for a node");
        return NULL;
    }
    struct tc_sandbox *box = &file->script.box;
    *box =
        (struct tc_sandbox){.source = &model->script.source, .script = &file->script, .open_api = tc_protocol_open_api};
    if (tc_sandbox_open(box, 0, 0, model->lua_dir, err) == 0)
        return box;
    close_box(box);
    return NULL;
}

int tc_protocol_model(struct tc_protocol_file *file, struct tc_error *err)
{
    lua_State *L = file->script.box.L;
    lua_pushliteral(L, "cluster");
    lua_rawget(L, -2);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &cluster_key);
    const int rc =
        tc_model_open(&file->script.box, &(struct tc_model_boxes){file, open_box, close_box}, &file->model, err);
    file->description.is_model = true;
    if (rc == 0)
        file->row = tc_model_row(file->model);
    return rc;
}

/* ---- settings ---- */

static int fill_settings(lua_State *L)
{
    const struct tc_protocol_file *file = tc_protocol_file_of(L);
    tc_lua_fill_settings(L, file->description.settings, *(const struct tc_cluster **)lua_touserdata(L, 1));
    return 0;
}

int tc_protocol_configure(void *self, const struct tc_cluster *cluster, struct tc_error *err)
{
    struct tc_sandbox *box = &((struct tc_protocol_file *)self)->script.box;
    tc_sandbox_arm(box);
    lua_pushcfunction(box->L, fill_settings);
    lua_pushlightuserdata(box->L, &cluster);
    lua_getfield(box->L, TC_AT_ENV, "settings");
    const int rc = tc_sandbox_call(box, 2, 0, err);
    return rc == TC_ESCRIPT ? (err->code = TC_EUSAGE) : rc;
}

void tc_settings_read(struct tc_reader *r, int table, char out[static TC_SETTINGS_SIZE])
{
    const int top = lua_gettop(r->L);
    if (lua_getfield(r->L, table, "settings") == LUA_TSTRING && tc_lua_push_json(r->L, lua_tostring(r->L, -1)))
        lua_setfield(r->L, table, "settings"); /* as a run's directory keeps them */
    lua_settop(r->L, top);
    if (!tc_read_table(r, table, "", "settings", "a table like { epoch_length = 4 }"))
        return;
    const char *text = tc_lua_to_json(r->L, -1, TC_FACT_MAX);
    if (snprintf(out, TC_SETTINGS_SIZE, "%s", text) >= TC_SETTINGS_SIZE)
        tc_read_fail(r, "settings", "settings: expected at most %d bytes as JSON", TC_SETTINGS_SIZE - 1);
    lua_pop(r->L, 2);
}

/* ---- a model in place of a scenario ---- */

bool tc_model_is_declared(const struct tc_source *source)
{
    static const char word[] = "model";
    for (size_t i = 1; i + 2 < source->token_count; i++) {
        const struct tc_token *token = &source->tokens[i];
        if (token->type == 'n' && token->len == sizeof word - 1 && token[1].type == 's' && token[2].type == '{' &&
            token[-1].type != '.' && token[-1].type != ':' &&
            memcmp(source->text + token->start, word, token->len) == 0)
            return true;
    }
    return false;
}

struct job {
    struct tc_reader reader;
    struct tc_scenario *scenario;
};

/* Arguments: the model's `cluster`, the job. */
static int read_cluster(lua_State *L)
{
    struct job *job = lua_touserdata(L, 2);
    struct tc_reader *r = &job->reader;
    const char *kind = tc_declared_kind(L, 1);
    r->L = L;
    r->source = tc_sandbox_of(L)->source;
    r->line = tc_sandbox_of(L)->declared_line;
    tc_overrides_write_own_cluster(r, 1, false);
    if (kind && strcmp(kind, "reference") == 0)
        tc_cluster_read(r, 1, &job->scenario->cluster, &job->scenario->load);
    else if (!lua_isnil(L, 1))
        tc_read_mistake(r, "cluster", "reference { … }", 1);
    return 0;
}

int tc_model_scenario(const char *lua_dir, const char *path, struct tc_scenario *out, bool *has_cluster,
                      struct tc_error *err)
{
    const struct tc_protocol *protocol;
    struct job job = {.scenario = out};
    int rc = tc_protocol_file_load(lua_dir, path, ".", &protocol, err);
    if (rc != 0)
        return rc;
    struct tc_protocol_file *file = tc_described_of(protocol)->description->functions.self;
    snprintf(out->name, sizeof out->name, "%s", file->name);
    snprintf(out->summary, sizeof out->summary, "%.*s", (int)sizeof out->summary - 1, file->summary);
    snprintf(out->cluster.protocol, sizeof out->cluster.protocol, "%s", file->name);
    tc_sandbox_arm(&file->script.box);
    *has_cluster = lua_rawgetp(file->script.box.L, LUA_REGISTRYINDEX, &cluster_key) != LUA_TNIL;
    rc = tc_config_read(&file->script.box, read_cluster, &job.reader, &job, err);
    out->phase_ns[TC_RUN_BEFORE] = 0;
    out->phase_ns[TC_RUN_DURING] = TIMERS_DURING * out->cluster.cluster.view_timeout_ns;
    out->phase_ns[TC_RUN_AFTER] = TIMERS_AFTER * out->cluster.cluster.view_timeout_ns;
    return rc;
}
