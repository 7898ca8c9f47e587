/* One call from the engine into the script: sets the budget, runs the handler, reads the verdict, and invalidates the
 * handles. */
#include "audit.h"
#include "frame.h"
#include "internal.h"
#include "sites.h"
#include "steps.h"
#include "traitors.h"

#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"
#include <string.h>

/* Returns the index of the handle that now stands for the message. */
static int borrow_handle(struct tc_script *script, const struct tc_message *message)
{
    const uint32_t index = script->borrowed_next++ % TC_BORROWED_POOL;
    struct tc_lua_message *handle = script->borrowed[index];
    handle->message = message;
    handle->generation = script->generation;
    handle->from = message->from;
    handle->to = message->to;
    handle->conn = message->conn;
    handle->occurrence = message->occurrence;
    return (int)index;
}

void tc_lua_push_borrowed(struct tc_script *script, const struct tc_message *message)
{
    lua_pushvalue(script->box.L, script->at_borrowed + borrow_handle(script, message));
}

void tc_lua_push_current(lua_State *L, const struct tc_message *message)
{
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.borrowed");
    lua_rawgeti(L, -1, borrow_handle(tc_script_of(L), message) + 1);
    lua_remove(L, -2);
}

static int take_verdict(lua_State *L)
{
    tc_verdict_take(L, 2);
    return 0;
}

/* Reads the handler's result on top. */
static int read_call_verdict(struct tc_script *script, struct tc_error *err)
{
    lua_State *L = script->box.L;
    if (lua_isnil(L, -1)) {
        lua_pop(L, 1);
        return 0;
    }
    lua_pushcfunction(L, take_verdict);
    lua_insert(L, -2);
    lua_pushnil(L);
    lua_insert(L, -2);
    return tc_sandbox_call(&script->box, 2, 0, err);
}

static bool is_intercepted(const struct tc_script *script)
{
    return script->is_intercepted && script->call->kind == TC_CALL_MESSAGE;
}

static int call_message(struct tc_script *script, struct tc_error *err)
{
    lua_State *L = script->box.L;
    const struct tc_call *call = script->call;
    if (is_intercepted(script))
        tc_lua_push_intercept(L);
    else
        lua_pushvalue(L, script->at_handler[call->kind]);
    lua_pushvalue(L, script->at_context);
    tc_lua_push_borrowed(script, call->message);
    lua_pushvalue(L, script->at_args);
    int rc = tc_sandbox_call(&script->box, 3, 1, err);
    return rc ? rc : read_call_verdict(script, err);
}

/* ---- the other calls run inside one protected function, which may raise ---- */

static void set_crash_point(lua_State *L, const struct tc_observation *o)
{
    tc_lua_set_text(L, "call", tc_disk_call_name(o->disk.call));
    tc_lua_set_text(L, "when", o->disk.change == TC_DISK_BEFORE_CALL ? "before" : "after");
    tc_lua_set_text(L, "file", o->text);
    tc_lua_set_text(L, "program", o->disk.program);
    tc_lua_set_integer(L, "offset", o->disk.offset);
    tc_lua_set_integer(L, "bytes", o->disk.bytes);
    tc_lua_set_integer(L, "unsynced", o->disk.unsynced);
    tc_lua_set_boolean(L, "exclusive", o->disk.is_exclusive);
}

/* __index of a decision with an unknown view. */
static int refuse_unknown_view(lua_State *L)
{
    if (lua_type(L, 2) != LUA_TSTRING || strcmp(lua_tostring(L, 2), "view") != 0)
        return 0;
    return tc_lua_raise_mistake(L, "no message or log line shows the view of this decision. Test e.view_unknown first");
}

static void set_unknown_view(lua_State *L)
{
    tc_lua_set_boolean(L, "view_unknown", true);
    lua_createtable(L, 0, 1);
    tc_lua_set_function(L, "__index", refuse_unknown_view);
    lua_setmetatable(L, -2);
}

void tc_lua_push_observation(lua_State *L, const struct tc_observation *o, bool first)
{
    const struct tc_call *call = tc_script_of(L)->call;
    lua_createtable(L, 0, 6);
    tc_lua_set_integer(L, "node", o->node);
    if (o->kind == TC_OBS_DISK) {
        set_crash_point(L, o);
    } else if (o->kind == TC_OBS_VIEW) {
        tc_lua_set_integer(L, "view", o->view.view);
        if (call->has_view_sequence)
            tc_lua_set_integer(L, "sequence", call->view_sequence);
        tc_lua_set_boolean(L, "active", o->view.active);
        lua_pushnumber(L, (lua_Number)o->view.timeout_ns / 1e9);
        lua_setfield(L, -2, "timeout");
    } else if (o->kind == TC_OBS_EXECUTED) {
        if (call->is_view_unknown)
            set_unknown_view(L);
        else
            tc_lua_set_integer(L, "view", o->executed.view);
        if (o->text && o->text[0])
            tc_lua_set_text(L, "reported", o->text);
        tc_lua_set_integer(L, "sequence", o->executed.sequence);
        tc_lua_set_integer(L, "operations", o->executed.operation_count);
        tc_lua_set_boolean(L, "first", first);
        if (o->executed.value.state != TC_VALUE_ABSENT) {
            tc_lua_push_value(L, &o->executed.value);
            lua_setfield(L, -2, "value");
        }
    }
}

/* No function of the script is running, so the error names the line where the attack declares its traitors. */
static void refuse_traitors(lua_State *L, const char *why)
{
    const struct tc_sandbox *box = tc_sandbox_of(L);
    const struct tc_source *source = box->source;
    luaL_error(L, "%s:%d: traitors: %s", source ? source->chunk : "script",
               source ? (int)tc_source_line(source, "traitors", box->declared_line) : 0, why);
}

/* Arguments: the script's value; the set to fill. */
static int read_traitor_set(lua_State *L)
{
    tc_lua_nodeset(L, 1, lua_touserdata(L, 2));
    return 0;
}

static bool has_organisations(const struct tc_script *script)
{
    for (uint32_t node = 0; script->organisations && node < script->env.cluster->n; node++)
        if (script->organisations[node][0])
            return true;
    return false;
}

/* Calls the script's function that names the traitors. */
static void ask_traitors(lua_State *L, int context, int args, struct tc_nodeset *named)
{
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.attack");
    int type = lua_getfield(L, -1, "traitors");
    if (type == LUA_TFUNCTION) {
        lua_pushvalue(L, context);
        lua_pushvalue(L, args);
        lua_call(L, 2, 1);
    }
    *named = (struct tc_nodeset){0};
    if (lua_type(L, -1) == LUA_TSTRING && has_organisations(tc_script_running(L))) {
        *named = tc_lua_organisation(L, lua_tostring(L, -1));
    } else if (!lua_isnil(L, -1)) {
        lua_pushcfunction(L, read_traitor_set);
        lua_pushvalue(L, -2);
        lua_pushlightuserdata(L, named);
        int status = lua_pcall(L, 2, 0, 0);
        if (status == LUA_ERRRUN && !tc_sandbox_of(L)->exhausted && lua_isstring(L, -1))
            refuse_traitors(L, lua_tostring(L, -1));
        else if (status != LUA_OK)
            lua_error(L);
    }
    lua_pop(L, 2);
}

/* Keeps the traitors to the replicas in reach, and to the organisation that the user has named. */
static void keep_to_candidates(lua_State *L, struct tc_script *script, struct tc_nodeset *named)
{
    const bool has_organisation = script->traitors_of && script->traitors_of[0];
    if (!has_organisation && tc_nodeset_empty(&script->layout->elsewhere))
        return;
    const struct tc_nodeset members =
        has_organisation ? tc_lua_organisation(L, script->traitors_of) : tc_traitors_list_in_reach(script);
    const struct tc_nodeset candidates = tc_nodeset_without(&members, &script->layout->elsewhere);
    tc_traitors_replace(script, &candidates, named);
}

/* Arguments: the set to fill, context, args. */
static int forecast_traitors(lua_State *L)
{
    struct tc_nodeset *named = lua_touserdata(L, 1);
    ask_traitors(L, 2, 3, named);
    keep_to_candidates(L, tc_script_of(L), named);
    return 0;
}

int tc_script_forecast(struct tc_script *script, struct tc_script_forecast *out, struct tc_error *err)
{
    static struct tc_plan plan; /* large, and never read */
    const struct tc_call call = {.kind = TC_CALL_BEGIN};
    lua_State *L = script->box.L;
    memset(&plan, 0, sizeof plan);
    script->call = &call;
    script->plan = &plan;
    script->has_read_state = false;
    tc_sandbox_arm(&script->box);
    lua_pushcfunction(L, forecast_traitors);
    lua_pushlightuserdata(L, &out->traitors);
    lua_pushvalue(L, script->at_context);
    lua_pushvalue(L, script->at_args);
    const int rc = tc_sandbox_call(&script->box, 3, 0, err);
    out->is_certain = !script->has_read_state;
    script->call = NULL;
    script->plan = NULL;
    return rc;
}

/* Names the traitors and fixes them, because on_start may sign for them already. A script that is loaded during an
 * attack gets the fixed set and is not asked. */
static void begin_attack(lua_State *L, struct tc_script *script, int context, int args)
{
    struct tc_nodeset named;
    script->begins_again = false;
    script->has_finished = false;
    tc_script_fit_times(L, script, args);
    if (script->ledger && script->ledger->frozen)
        named = script->ledger->traitors;
    else
        ask_traitors(L, context, args, &named);
    keep_to_candidates(L, script, &named);
    script->traitors = named;
    script->plan->traitors = named;
    struct tc_error err = {0};
    if (script->ledger && tc_ledger_freeze(script->ledger, &named, &err))
        refuse_traitors(L, err.text);
}

static int push_other_arguments(lua_State *L, struct tc_script *script)
{
    const struct tc_call *call = script->call;
    switch (call->kind) {
    case TC_CALL_DECIDE:
    case TC_CALL_VIEW:
    case TC_CALL_TRANSFER:
    case TC_CALL_WRITE:
        tc_lua_push_observation(L, call->observation, call->first);
        return 1;
    case TC_CALL_PHASE:
        lua_pushstring(L, tc_run_phase_name(call->phase));
        return 1;
    default:
        return 0;
    }
}

/* A timer with a name calls on_timer; one with a function calls that function. */
static void call_timer(lua_State *L, struct tc_script *script, int handler, int context, int args)
{
    int type = tc_timer_take(L, script->call->token);
    if (type == LUA_TFUNCTION) {
        lua_pushvalue(L, context);
        lua_pushvalue(L, args);
        lua_call(L, 2, 0);
    } else if (type == LUA_TSTRING) {
        int name = lua_gettop(L);
        lua_pushvalue(L, handler);
        lua_pushvalue(L, context);
        lua_pushvalue(L, name);
        lua_pushvalue(L, args);
        lua_call(L, 3, 0);
    }
}

/* Arguments: handler or nil, context, args. */
static int call_other(lua_State *L)
{
    struct tc_script *script = tc_script_of(L);
    if (script->call->kind == TC_CALL_BEGIN)
        begin_attack(L, script, 2, 3);
    if (script->call->kind == TC_CALL_END) {
        tc_steps_end(L);
        tc_routine_end(L);
    }
    if (script->call->kind == TC_CALL_TIMER) {
        call_timer(L, script, 1, 2, 3);
        return 0;
    }
    if (lua_isnil(L, 1))
        return 0;
    lua_pushvalue(L, 1);
    lua_pushvalue(L, 2);
    int extra = push_other_arguments(L, script);
    lua_pushvalue(L, 3);
    lua_call(L, extra + 2, 2);
    if (luaL_testudata(L, -2, TC_META_VERDICT))
        return luaL_error(L, "only on_message and on_hear return actions");
    if (script->call->kind == TC_CALL_END)
        tc_sites_check_result(L, "on_end");
    return 0;
}

static int call_rest(struct tc_script *script, struct tc_error *err)
{
    lua_State *L = script->box.L;
    lua_pushcfunction(L, call_other);
    if (script->at_handler[script->call->kind])
        lua_pushvalue(L, script->at_handler[script->call->kind]);
    else
        lua_pushnil(L);
    lua_pushvalue(L, script->at_context);
    lua_pushvalue(L, script->at_args);
    return tc_sandbox_call(&script->box, 3, 0, err);
}

/* A verdict that is not returned has no effect, which is easily overlooked: adds one note. */
static int note_unreturned(lua_State *L)
{
    struct tc_script *script = tc_script_of(L);
    script->unreturned_noted = true;
    tc_plan_note(L, lua_pushfstring(L, "%s() was called, but not returned: it did nothing", script->unreturned));
    return 0;
}

/* Arguments: the context, the error as light userdata. */
static int leave_open(lua_State *L)
{
    const char *text = ((const struct tc_error *)lua_touserdata(L, 2))->text;
    lua_getfield(L, 1, "check");
    lua_pushvalue(L, 1);
    lua_pushliteral(L, "description");
    lua_pushnil(L);
    lua_pushlstring(L, text, strcspn(text, "\n"));
    lua_call(L, 4, 0);
    return 0;
}

/* A failure in the user's description is no error of the script, and neither is a message that lacks what an attack of
 * the library expects: the message is forwarded, and a claim stays open with the reason. */
static int excuse_failure(struct tc_script *script, int rc, struct tc_error *err)
{
    lua_State *L = script->box.L;
    const bool is_excused =
        script->has_protocol_failed || (script->is_of_library && script->protocol->has_partial_rows);
    if (!err || !is_excused || script->call->kind == TC_CALL_BEGIN || atomic_load(&script->box.halted))
        return rc;
    struct tc_error failure = *err;
    *err = (struct tc_error){0};
    script->plan->verdict.verb = TC_FORWARD;
    /* A probe whose coroutine has died can give no answer any more. */
    if (script->routine.thread && lua_status(script->routine.thread) > LUA_YIELD && tc_frame_is(script, TC_FRAME_PROBE))
        script->plan->finish = true;
    tc_sandbox_arm(&script->box);
    lua_pushcfunction(L, leave_open);
    lua_pushvalue(L, script->at_context);
    lua_pushlightuserdata(L, &failure);
    return tc_sandbox_call(&script->box, 2, 0, err);
}

/* Steps see messages of all kinds, but handlers get only those of the attack's `kinds`. */
static bool is_of_kinds(const struct tc_script *script, const struct tc_message *m)
{
    return !script->steps || (script->info.kinds >> (m->statement_count ? m->statements->kind : TC_KIND_OTHER) & 1u);
}

int tc_script_call(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    struct tc_script *script = self;
    bool message = call->kind == TC_CALL_MESSAGE || call->kind == TC_CALL_HEAR;
    script->call = call;
    script->plan = plan;
    script->unreturned = NULL;
    script->has_protocol_failed = script->has_guessed_view = false;
    script->refusal.code = 0;
    script->is_refused = false;
    if (++script->generation == 0)
        script->generation = 1;
    tc_sandbox_arm(&script->box);
    if (call->kind == TC_CALL_MESSAGE && tc_heard_is_kept(script) && is_of_kinds(script, call->message))
        tc_heard_add(script, call->message);
    int rc = 0;
    if (!message)
        rc = call_rest(script, err);
    else if ((script->at_handler[call->kind] || is_intercepted(script)) && is_of_kinds(script, call->message))
        rc = call_message(script, err);
    if (rc == 0 && script->has_run)
        rc = script->steps ? tc_steps_call(script, err) : tc_routine_step(script, err);
    if (rc == 0 && message && script->unreturned &&
        !script->unreturned_noted) /* other handlers may keep a verdict for later */
        rc = tc_sandbox_protect(&script->box, note_unreturned, NULL, err);
    if (rc == 0)
        rc = tc_audit_report(script, err);
    int flushed = tc_decoded_flush(script, rc ? NULL : err);
    rc = rc ? rc : flushed;
    if (tc_script_has_failed_action(script, rc, err))
        rc = tc_script_fail_action(script, err);
    else if (rc)
        rc = excuse_failure(script, rc, err);
    script->call = NULL;
    script->plan = NULL;
    return rc;
}
