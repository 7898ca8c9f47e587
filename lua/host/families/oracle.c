/* The oracles of a family in a judge: the first passes observations to the family's handlers, and each reads its own
 * result at the end. */
#include "internal.h"
#include "lua/host/api/plain.h"
#include "proxy/base/names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum handler {
    SENT,
    DELIVERED,
    DECIDED,
    VIEW,
    FACT,
    CALLED,
    DONE,
    STARTED,
    PHASE,
    FAULTS,
    WAITS,
    FINISH,
    HANDLER_COUNT
};

/* As HANDLERS in read.lua. */
static const char *const handler_names[HANDLER_COUNT] = {"sent", "delivered", "decided", "view",   "fact",  "called",
                                                         "done", "started",   "phase",   "faults", "waits", "finish"};

struct tc_oracle {
    const struct tc_oracle_env *env;
    const struct tc_family_oracle *class;
    struct tc_family_run *run;
};

/* The argument of a protected call. */
struct call {
    struct tc_family_run *run;
    enum handler handler;
    const struct tc_observation *observation;
    const struct tc_oracle *oracle;
    struct tc_oracle_result *result;
    bool is_true; /* what the handler returned */
};

/* After a failure the family judges nothing more: its state may be inconsistent. */
static void protect(lua_CFunction function, struct call *call)
{
    struct tc_family_run *run = call->run;
    const struct tc_family_owner *owner = &run->family->all->owner;
    struct tc_error err;
    owner->enter(owner->self, &run->env->protocol_env);
    run->family->running = run;
    if (tc_sandbox_protect(&owner->script->box, function, call, &err) != 0 && !run->failure[0]) {
        const size_t len = strcspn(err.text, "\n");
        snprintf(run->failure, sizeof run->failure, "the family %.60s failed: %.*s", run->family->name,
                 (int)(len < 230 ? len : 230), err.text);
    }
    run->family->running = NULL;
    owner->leave(owner->self);
}

/* ---- the beginning and the end of a run ---- */

static int start_run(lua_State *L)
{
    struct tc_family_run *run = ((struct call *)lua_touserdata(L, 1))->run;
    lua_rawgeti(L, LUA_REGISTRYINDEX, run->family->start);
    tc_family_push_context(L, run);
    lua_call(L, 1, 1);
    for (int i = 0; i < HANDLER_COUNT; i++, lua_pop(L, 1))
        run->handlers |= (uint32_t)(lua_getfield(L, 2, handler_names[i]) == LUA_TFUNCTION) << i;
    run->state = luaL_ref(L, LUA_REGISTRYINDEX);
    return 0;
}

static bool bind_oracle(struct tc_oracle *o, const struct tc_oracle_class *class)
{
    o->class = (const struct tc_family_oracle *)class;
    struct tc_family *family = o->class->family;
    if (!family->newest || family->newest->env != o->env) {
        struct tc_family_run *run = family->newest = malloc(sizeof *run);
        if (!run)
            return false;
        *run = (struct tc_family_run){.family = family, .env = o->env, .receiver = o, .state = LUA_NOREF};
        protect(start_run, &(struct call){.run = run});
    }
    o->run = family->newest;
    o->run->references++;
    return true;
}

static void release_oracle(struct tc_oracle *o)
{
    struct tc_family_run *run = o->run;
    if (!run || --run->references > 0)
        return;
    luaL_unref(run->family->all->owner.script->box.L, LUA_REGISTRYINDEX, run->state);
    if (run->family->newest == run)
        run->family->newest = NULL;
    free(run);
}

/* ---- handlers ---- */

static void set_value(lua_State *L, const char *key, const struct tc_value *value)
{
    if (value->state == TC_VALUE_ABSENT)
        return;
    tc_lua_push_value(L, value);
    lua_setfield(L, -2, key);
}

static void push_message(lua_State *L, const struct tc_message *m)
{
    struct tc_lua_message *handle = lua_newuserdatauv(L, sizeof *handle, 0);
    *handle = (struct tc_lua_message){.message = m,
                                      .generation = tc_script_of(L)->generation,
                                      .from = m->from,
                                      .to = m->to,
                                      .conn = m->conn,
                                      .occurrence = m->occurrence};
    luaL_setmetatable(L, TC_META_MESSAGE);
}

static void push_event(lua_State *L, const struct tc_protocol *protocol, const struct tc_observation *o)
{
    if (o->kind != TC_OBS_FACT)
        lua_createtable(L, 0, 6);
    else if (!tc_lua_push_json(L, o->text))
        luaL_error(L, "a fact was not read: %s", o->text);
    if (o->kind == TC_OBS_EXECUTED) {
        tc_lua_set_integer(L, "sequence", o->executed.sequence);
        if (o->executed.view > 0 || !protocol->hides_views) /* else its log may lack the view */
            tc_lua_set_integer(L, "view", o->executed.view);
        set_value(L, "value", &o->executed.value);
        set_value(L, "state", &o->executed.state);
        tc_lua_set_text(L, "origin", tc_execution_origin_name(o->executed.origin));
    } else if (o->kind == TC_OBS_VIEW) {
        tc_lua_set_integer(L, "view", o->view.view);
        tc_lua_set_boolean(L, "active", o->view.active);
    } else if (o->kind != TC_OBS_FACT) {
        tc_lua_set_integer(L, "number", o->client.timestamp);
        set_value(L, "value", &o->client.digest);
    }
    if (o->node != TC_NODE_NONE)
        tc_lua_set_integer(L, "node", o->node);
}

static int call_handler(lua_State *L)
{
    struct call *call = lua_touserdata(L, 1);
    const struct tc_observation *o = call->observation;
    lua_rawgeti(L, LUA_REGISTRYINDEX, call->run->state);
    lua_getfield(L, 2, handler_names[call->handler]);
    if (call->handler <= DELIVERED)
        push_message(L, o->message.message);
    else if (call->handler <= DONE)
        push_event(L, call->run->env->protocol, o);
    else if (call->handler == STARTED)
        lua_pushinteger(L, o->node);
    else if (call->handler == PHASE || call->handler == WAITS)
        lua_pushstring(L, tc_run_phase_name(o->phase.phase));
    lua_call(L, lua_gettop(L) - 3, 1);
    call->is_true = lua_toboolean(L, -1);
    return 0;
}

/* True if the handler returned that. */
static bool handle(struct tc_family_run *run, enum handler handler, const struct tc_observation *observation)
{
    struct call call = {.run = run, .handler = handler, .observation = observation};
    if (!run->failure[0] && (run->handlers >> handler & 1u))
        protect(call_handler, &call);
    return call.is_true;
}

static uint32_t get_wanted_kinds(const struct tc_oracle *o)
{
    return o == o->run->receiver && (o->run->handlers & (1u << SENT | 1u << DELIVERED)) ? UINT32_MAX : 0;
}

static void observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    static const enum handler handlers[TC_OBS_COUNT] = {
        [TC_OBS_EXECUTED] = DECIDED, [TC_OBS_VIEW] = VIEW,       [TC_OBS_FACT] = FACT,   [TC_OBS_REQUESTED] = CALLED,
        [TC_OBS_REPLIED] = DONE,     [TC_OBS_NODE_UP] = STARTED, [TC_OBS_PHASE] = PHASE, [TC_OBS_FAULTS] = FAULTS};
    struct tc_family_run *run = o->run;
    if (o != run->receiver)
        return;
    run->now_ns = observation->time_ns;
    if (observation->kind != TC_OBS_MESSAGE)
        (void)handle(run, handlers[observation->kind], observation);
    if (observation->kind == TC_OBS_MESSAGE && observation->message.sent)
        (void)handle(run, SENT, observation);
    if (observation->kind == TC_OBS_MESSAGE && observation->message.delivered)
        (void)handle(run, DELIVERED, observation);
}

static bool needs_time(const struct tc_oracle *o, enum tc_run_phase phase, uint64_t now_ns, uint64_t asked_ns)
{
    if (o != o->run->receiver)
        return false;
    o->run->now_ns = now_ns;
    return handle(o->run, WAITS, &(struct tc_observation){.phase.phase = phase});
}

/* ---- results ---- */

static int read_measures(lua_State *L)
{
    struct tc_family_run *run = ((struct call *)lua_touserdata(L, 1))->run;
    const struct tc_own_oracles *own = &run->family->all->own;
    lua_rawgeti(L, LUA_REGISTRYINDEX, run->state);
    lua_getfield(L, 2, "measured");
    for (size_t i = 0; i < own->measure_count; i++, lua_pop(L, 1))
        if (lua_getfield(L, 3, own->measures[i]) == LUA_TNUMBER)
            run->measures[run->measure_count++] = (struct tc_measure){own->measures[i], lua_tonumber(L, -1)};
    return 0;
}

static int read_result(lua_State *L)
{
    const struct call *call = lua_touserdata(L, 1);
    struct tc_oracle_result *result = call->result;
    lua_rawgeti(L, LUA_REGISTRYINDEX, call->run->state);
    lua_getfield(L, 2, "result");
    lua_pushstring(L, call->oracle->class->class.name);
    lua_call(L, 1, 4);
    result->has_failed = lua_toboolean(L, 6);
    result->compared = (uint64_t)lua_tointeger(L, 3);
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    if (lua_isstring(L, 4) || lua_isstring(L, 5)) {
        result->status = lua_isstring(L, 4) ? TC_INCONCLUSIVE : TC_NOT_JUDGED;
        tc_text_add(&t, "%s", lua_tostring(L, lua_isstring(L, 4) ? 4 : 5));
    } else {
        tc_text_add(&t, "%s %s", tc_say_number(result->compared).text, result->unit);
    }
    return 0;
}

static void finish_oracle(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    struct tc_family_run *run = o->run;
    if (!run->is_finished) {
        run->is_finished = true;
        run->now_ns = now_ns;
        (void)handle(run, FINISH, NULL);
        if (!run->failure[0])
            protect(read_measures, &(struct call){.run = run});
        result->measures = run->measures;
        result->measure_count = run->measure_count;
    }
    snprintf(result->unit, sizeof result->unit, "%s", o->class->unit);
    if (!run->failure[0])
        protect(read_result, &(struct call){.run = run, .oracle = o, .result = result});
    if (run->failure[0]) {
        result->status = TC_INCONCLUSIVE;
        result->has_failed = true;
        snprintf(result->reason, sizeof result->reason, "%s", run->failure);
    }
}

const struct tc_oracle_class tc_family_class = {
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE) | TC_OBS_BIT(TC_OBS_EXECUTED) | TC_OBS_BIT(TC_OBS_VIEW) |
                    TC_OBS_BIT(TC_OBS_FACT) | TC_OBS_BIT(TC_OBS_REQUESTED) | TC_OBS_BIT(TC_OBS_REPLIED) |
                    TC_OBS_BIT(TC_OBS_NODE_UP) | TC_OBS_BIT(TC_OBS_PHASE) | TC_OBS_BIT(TC_OBS_FAULTS),
    .size = sizeof(struct tc_oracle),
    .bind = bind_oracle,
    .wants = get_wanted_kinds,
    .observe = observe,
    .finish = finish_oracle,
    .needs_time = needs_time,
    .release = release_oracle,
};
