/* A model's node as a replica: passes each event to node.lua, and keeps the sandboxes of nodes that have ended. */
#include "internal.h"
#include "lua/host/api/plain.h"
#include "proxy/base/names.h"
#include "proxy/protocol/wire.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OUTPUT_BYTES_MAX ((size_t)256 << 20) /* of one step */
#define IDLE_BYTES_MAX   ((size_t)4 << 20)   /* a sandbox that holds more after its node is not used again */
#define RUNTIME          "replica/node.lua"

/* Fixed positions on the stack of a node's sandbox. */
enum { AT_FILE = TC_AT_BASE + 1, AT_MAKE, AT_HOST, AT_STEP };

/* ---- sandboxes ---- */

static void free_node(struct tc_replica *node)
{
    if (node->box)
        node->model->boxes.close(node->box);
    tc_arena_free(&node->arena);
    free(node->outputs);
    free(node->bytes);
    free(node);
}

/* Arguments: the node, the environment. Returns the model's file as a function, and the host. */
static int compile_file(lua_State *L)
{
    struct tc_replica *node = lua_touserdata(L, 1);
    const struct tc_source *source = node->model->box->source;
    lua_pushfstring(L, "@%s", source->chunk);
    if (luaL_loadbufferx(L, source->text, source->len, lua_tostring(L, -1), "t") != LUA_OK)
        return lua_error(L);
    lua_pushvalue(L, 2);
    lua_setupvalue(L, -2, 1);
    tc_model_push_host(L, node);
    return 2;
}

static int open_box(struct tc_replica *node, struct tc_error *err)
{
    struct tc_sandbox *box = node->box = node->model->boxes.open(node->model->boxes.self, err);
    if (!box)
        return err->code;
    lua_pushcfunction(box->L, compile_file);
    lua_pushlightuserdata(box->L, node);
    lua_pushvalue(box->L, TC_AT_ENV);
    int rc = tc_sandbox_call(box, 2, 2, err);
    if (rc == 0)
        rc = tc_sandbox_run_library(box, RUNTIME, err);
    if (rc == 0)
        lua_insert(box->L, AT_MAKE);
    lua_gc(box->L, LUA_GCINC, 400, 400, 0);
    return rc;
}

static struct tc_replica *create_node(const struct tc_replica_config *config, struct tc_error *err)
{
    struct tc_model *model = (struct tc_model *)tc_replica_find(config->env.protocol->name);
    struct tc_replica *node = model->idle ? model->idle : calloc(1, sizeof *node);
    if (!node) {
        tc_error_set(err, TC_EMEMORY, "no memory for a node");
        return NULL;
    }
    model->idle = node->next_idle;
    node->model = model;
    node->config = *config;
    node->deadline_ns = TC_NEVER_NS;
    if (node->box)
        return node;
    tc_arena_init(&node->arena, OUTPUT_BYTES_MAX);
    if (open_box(node, err) == 0)
        return node;
    free_node(node);
    return NULL;
}

static void destroy_node(struct tc_replica *node)
{
    struct tc_sandbox *box = node->box;
    const bool is_sound = !node->is_in_step && !node->has_failed;
    if (is_sound)
        lua_settop(box->L, AT_HOST);
    if (is_sound && box->memory_used > IDLE_BYTES_MAX)
        lua_gc(box->L, LUA_GCCOLLECT);
    if (!is_sound || box->memory_used > IDLE_BYTES_MAX) {
        free_node(node);
        return;
    }
    node->next_idle = node->model->idle;
    node->model->idle = node;
}

void tc_model_free_idle(struct tc_model *model)
{
    while (model->idle) {
        struct tc_replica *node = model->idle;
        model->idle = node->next_idle;
        free_node(node);
    }
}

/* ---- the first event ---- */

static void set_seconds(lua_State *L, const char *key, uint64_t time_ns)
{
    lua_pushnumber(L, (double)time_ns / 1e9);
    lua_setfield(L, -2, key);
}

/* The table r, with what the cluster says. */
static void push_context(lua_State *L, const struct tc_replica *node)
{
    const struct tc_cluster *cluster = node->config.env.cluster;
    uint64_t total = 0;
    lua_createtable(L, 0, 32);
    tc_lua_set_integer(L, "id", node->config.id);
    tc_lua_set_integer(L, "n", cluster->n);
    tc_lua_set_integer(L, "f", cluster->f);
    tc_lua_set_integer(L, "quorum", cluster->quorum ? cluster->quorum : (cluster->n + cluster->f + 2) / 2);
    tc_lua_set_integer(L, "batch_max", cluster->batch_max);
    tc_lua_set_integer(L, "window", cluster->window);
    set_seconds(L, "timeout", cluster->view_timeout_ns);
    set_seconds(L, "timeout_max", cluster->view_timeout_max_ns);
    lua_createtable(L, (int)cluster->client_count, 0);
    for (uint32_t i = 0; i < cluster->client_count; i++) {
        lua_pushinteger(L, TC_CLIENT_FIRST + i);
        lua_rawseti(L, -2, i + 1);
    }
    lua_setfield(L, -2, "clients");
    lua_createtable(L, (int)cluster->n, 1);
    for (uint32_t i = 0; i < cluster->n; i++)
        total += cluster->powers[i];
    for (uint32_t i = 0; i < cluster->n; i++) {
        lua_pushinteger(L, total > 0 ? (lua_Integer)cluster->powers[i] : 1);
        lua_rawseti(L, -2, i);
    }
    lua_setfield(L, -2, "powers");
    lua_newtable(L);
    for (size_t i = 0; node->model->bugs[i].name; i++)
        tc_lua_set_boolean(L, node->model->bugs[i].name, (node->config.bugs & TC_BUG_BIT(i)) != 0);
    lua_setfield(L, -2, "bugs");
}

/* Arguments: the node, the environment, and the values from AT_FILE on. Returns the node's step function. */
static int make_step(lua_State *L)
{
    const struct tc_replica *node = lua_touserdata(L, 1);
    lua_getfield(L, 2, "settings");
    tc_lua_fill_settings(L, node->config.env.protocol->settings, node->config.env.cluster);
    lua_pop(L, 1);
    lua_pushvalue(L, 3);
    push_context(L, node);
    lua_call(L, 3, 1);
    return 1;
}

/* ---- steps ---- */

struct step {
    struct tc_replica *node;
    const struct tc_replica_event *event;
    char type[TC_NAME_MAX]; /* of the message; "": none was decoded */
    int status;
};

/* Pushes the message of a frame; false, with a complaint, if it is none. */
static bool push_frame(lua_State *L, struct step *step)
{
    const struct tc_slice frame = step->event->bytes;
    const int rc = frame.len < TC_WIRE_LENGTH_SIZE
                       ? TC_EMALFORMED
                       : tc_model_decode(L, step->node, tc_slice_after(frame, TC_WIRE_LENGTH_SIZE), true);
    if (rc != 0) {
        struct tc_observation *o = tc_model_observe(L, step->node, TC_OBS_COMPLAINT);
        o->peer = step->event->peer;
        o->text = rc == TC_ESIGNATURE ? "bad signature on a message" : "malformed message";
        return false;
    }
    lua_getfield(L, -1, "type");
    const size_t len = lua_rawlen(L, -1);
    memcpy(step->type, lua_tostring(L, -1), len + 1);
    lua_pop(L, 1);
    return true;
}

/* Arguments: the step, the node's step function. */
static int run_step(lua_State *L)
{
    struct step *step = lua_touserdata(L, 1);
    const struct tc_replica_event *event = step->event;
    struct tc_slice record = event->bytes;
    while (event->kind == TC_REPLICA_RECORD && record.len > 0) {
        tc_sandbox_arm(step->node->box);
        lua_pushvalue(L, 2);
        lua_pushinteger(L, event->kind);
        if (!tc_model_unpack(L, step->node, &record)) {
            step->status = TC_EMALFORMED;
            return 0;
        }
        lua_call(L, 4, 0);
    }
    lua_pushinteger(L, event->kind);
    lua_pushinteger(L, (lua_Integer)event->now_ns);
    lua_pushinteger(L, event->peer);
    if (event->kind == TC_REPLICA_RECORD || (event->kind == TC_REPLICA_FRAME && !push_frame(L, step)))
        return 0;
    lua_call(L, lua_gettop(L) - 2, 1);
    step->node->deadline_ns = lua_isnil(L, -1) ? TC_NEVER_NS : (uint64_t)lua_tointeger(L, -1);
    return 0;
}

static bool is_exhausted(const struct tc_replica *node)
{
    return node->box->exhausted && node->box->steps_left <= 0;
}

/* An error inside node.lua is placed at the line of the model that called it. */
static void describe_failure(const struct step *step, const char *error)
{
    static const char *const events[] = {[TC_REPLICA_RECORD] = "a record of its disk",
                                         [TC_REPLICA_START] = "its start",
                                         [TC_REPLICA_FRAME] = "a message",
                                         [TC_REPLICA_TIMER] = "a timer",
                                         [TC_REPLICA_LINK] = "a new connection"};
    struct tc_replica *node = step->node;
    const char *chunk = node->model->box->source->chunk, *caller = strstr(error, chunk);
    const long line = caller && caller[strlen(chunk)] == ':' ? strtol(caller + strlen(chunk) + 1, NULL, 10) : 0;
    const size_t word = strcspn(error, " ");
    const char *text = word > 0 && error[word - 1] == ':' ? error + word + 1
                       : caller == error                  ? strstr(error, ": ")
                                                          : error;
    char from[8], to[8], link[24] = "";
    snprintf(node->place, sizeof node->place, line > 0 ? "%s:%ld" : "%s", chunk, line);
    if (step->event->kind == TC_REPLICA_FRAME)
        snprintf(link, sizeof link, " (%s→%s)", tc_node_name(step->event->peer, from),
                 tc_node_name(node->config.id, to));
    text = is_exhausted(node) ? "endless loop" : text ? text + strspn(text, ": ") : error;
    const size_t len = strcspn(text, "\n");
    snprintf(node->failure, sizeof node->failure, "%.*s, on %s%s", (int)(len < 140 ? len : 140), text,
             step->type[0] ? step->type : events[step->event->kind], link);
}

static int step_node(struct tc_replica *node, const struct tc_replica_event *event, struct tc_outputs *out)
{
    struct tc_sandbox *box = node->box;
    lua_State *L = box->L;
    struct step step = {.node = node, .event = event};
    struct tc_error err;
    int rc = 0;
    if (node->has_failed)
        return TC_ESCRIPT;
    node->output_count = node->len = 0;
    tc_arena_reset(&node->arena);
    tc_sandbox_arm(box);
    if (node->config.is_guarded)
        lua_sethook(L, NULL, 0, 0);
    node->is_in_step = true;
    if (lua_gettop(L) < AT_STEP) {
        lua_pushcfunction(L, make_step);
        lua_pushlightuserdata(L, node);
        for (int at = TC_AT_ENV; at <= AT_HOST; at++)
            lua_pushvalue(L, at);
        rc = tc_sandbox_call(box, 5, 1, &err);
    }
    if (rc == 0) {
        lua_pushcfunction(L, run_step);
        lua_pushlightuserdata(L, &step);
        lua_pushvalue(L, AT_STEP);
        rc = tc_sandbox_call(box, 2, 0, &err);
    }
    node->is_in_step = false;
    node->has_failed = rc != 0;
    *out = (struct tc_outputs){node->outputs, rc == 0 ? node->output_count : 0};
    if (rc != 0)
        describe_failure(&step, err.text);
    return rc != 0 ? TC_ESCRIPT : step.status;
}

static uint64_t get_deadline_ns(const struct tc_replica *node)
{
    return node->deadline_ns;
}

static const char *get_failure(const struct tc_replica *node, const char **place)
{
    *place = node->place;
    return node->failure;
}

static void count_steps(struct tc_replica *node)
{
    if (node->is_in_step)
        tc_sandbox_count(node->box);
}

const struct tc_replica_class tc_model_class = {.create = create_node,
                                                .step = step_node,
                                                .deadline_ns = get_deadline_ns,
                                                .destroy = destroy_node,
                                                .failure = get_failure,
                                                .is_exhausted = is_exhausted,
                                                .count_steps = count_steps};
