/* Context functions that act beside the current message: send, after, note, report, check, finish. Their effects are
 * collected in the plan. */
#include "internal.h"

#include "audit.h"
#include "plain.h"
#include "proxy/base/names.h"
#include "proxy/base/random.h"
#include "sites.h"
#include "steps.h"

#include <assert.h>
#include <string.h>

#define CHECK_WHY_MAX     400                 /* bytes of a reason that are kept */
#define CHECK_REASONS_MAX 1024                /* reports in a run that change only the reason of a check */
#define TABLE_BYTES_MAX   ((size_t)256 << 10) /* of one table of c:report, as JSON */
#define TABLES_BYTES_MAX  ((size_t)64 << 20)  /* of all such tables of a run, with their notes */

static const char timers_key; /* registry key: token → function or name, -token → its budget */

struct tc_slice tc_plan_copy(lua_State *L, struct tc_slice bytes)
{
    struct tc_slice copy = tc_arena_copy(tc_script_running(L)->plan->arena, bytes);
    if (bytes.len && !copy.data)
        luaL_error(L, "what this call does passed %d MiB", (int)(tc_script_running(L)->plan->arena->total_max >> 20));
    return copy;
}

const char *tc_plan_text(lua_State *L, const char *text)
{
    return (const char *)tc_plan_copy(L, (struct tc_slice){(const uint8_t *)text, strlen(text) + 1}).data;
}

struct tc_op *tc_plan_op(lua_State *L, enum tc_verb verb)
{
    struct tc_plan *plan = tc_script_running(L)->plan;
    tc_script_use(L, verb);
    tc_sites_mark(L, verb == TC_HANDSHAKE ? "break_handshake" : tc_action_name(verb));
    tc_steps_note_action(L);
    if (plan->op_count == TC_PLAN_OPS_MAX)
        tc_lua_raise_mistake(L, "more than %d actions in one call", TC_PLAN_OPS_MAX);
    struct tc_op *op = &plan->ops[plan->op_count++];
    *op = (struct tc_op){.verb = verb, .from = TC_NODE_NONE, .to = TC_NODE_NONE, .node = TC_NODE_NONE};
    return op;
}

static void append_note(lua_State *L, const char *text)
{
    struct tc_plan *plan = tc_script_running(L)->plan;
    if (plan->note_count == sizeof plan->notes / sizeof plan->notes[0]) {
        plan->notes[plan->note_count - 1] = "more than 32 notes in one call: the others are not kept";
        return;
    }
    const char *copy = tc_plan_text(L, text);
    plan->notes[plan->note_count++] = copy;
}

void tc_plan_note(lua_State *L, const char *text)
{
    struct tc_script *script = tc_script_running(L);
    const size_t before = script->note_bytes;
    if (script->call->kind != TC_CALL_END && (script->note_bytes += strlen(text)) > TC_NOTES_BYTES) {
        if (before > TC_NOTES_BYTES)
            return;
        text = "the notes of this run passed 16 MiB: from now on only those of on_end are kept";
    }
    append_note(L, text);
}

/* c:note(text) */
static int context_note(lua_State *L)
{
    luaL_checkany(L, 2);
    tc_plan_note(L, tc_lua_text(L, 2));
    return 0;
}

/* Unlike a text, a table is never left out: past a limit, the script fails. */
void tc_plan_report(lua_State *L, const char *name, int index, const char *text)
{
    struct tc_script *script = tc_script_running(L);
    struct tc_plan *plan = script->plan;
    if (plan->table_count == TC_PLAN_TABLES_MAX)
        tc_lua_raise_mistake(L, "report: more than %d tables in one call", TC_PLAN_TABLES_MAX);
    const char *json = tc_lua_to_json(L, index, TABLE_BYTES_MAX + 1);
    script->table_bytes += strlen(json) + strlen(text);
    if (script->table_bytes > TABLES_BYTES_MAX)
        luaL_error(L, "report: the tables of this run passed %d MiB", (int)(TABLES_BYTES_MAX >> 20));
    struct tc_plan_table table = {.name = tc_plan_text(L, name), .json = tc_plan_text(L, json)};
    append_note(L, text);
    assert(plan->note_count > 0);
    table.note = plan->note_count - 1;
    if (plan->table_count > 0 && plan->tables[plan->table_count - 1].note == table.note)
        tc_lua_raise_mistake(L, "report: more than 32 notes and tables in one call");
    plan->tables[plan->table_count++] = table;
}

/* c:report(name, table [, text]) */
static int context_report(lua_State *L)
{
    tc_script_running(L);
    size_t len;
    const char *name = luaL_checklstring(L, 2, &len);
    const char *text = luaL_optstring(L, 4, name);
    luaL_argcheck(L, len > 0 && len < TC_NAME_MAX && strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-_.") == len, 2,
                  "expected a name of 1 to 63 lower-case letters, digits, dashes, dots and underscores");
    luaL_checktype(L, 3, LUA_TTABLE);
    tc_plan_report(L, name, 3, text);
    return 0;
}

static enum tc_outcome read_outcome(lua_State *L, int index)
{
    enum tc_outcome outcome = TC_OPEN;
    if (lua_isboolean(L, index))
        return lua_toboolean(L, index) ? TC_SHOWN : TC_BROKEN;
    const bool is_word = lua_type(L, index) == LUA_TSTRING && tc_outcome_parse(lua_tostring(L, index), &outcome);
    luaL_argcheck(L, is_word || lua_isnil(L, index), index,
                  "expected true or \"shown\", false or \"broken\", nil or \"open\"");
    return outcome;
}

/* The script's entry for the check; a new one has the outcome TC_OUTCOME_COUNT. */
static struct tc_script_checked *find_check(lua_State *L, struct tc_script *script, const char *name)
{
    for (uint32_t i = 0; i < script->check_count; i++)
        if (strcmp(script->checks[i].name, name) == 0)
            return &script->checks[i];
    if (script->check_count == TC_CHECKS_MAX)
        luaL_error(L, "more than %d different checks", TC_CHECKS_MAX);
    struct tc_script_checked *checked = &script->checks[script->check_count++];
    memcpy(checked->name, name, strlen(name) + 1);
    checked->outcome = TC_OUTCOME_COUNT;
    return checked;
}

/* Scripts check something for every message, so only changes are reported. */
void tc_plan_check(lua_State *L, const char *name, enum tc_outcome outcome, const char *why)
{
    struct tc_script *script = tc_script_running(L);
    struct tc_plan *plan = script->plan;
    struct tc_script_checked *checked = find_check(L, script, name);
    const uint64_t why_hash = tc_random_mix_bytes(1, (struct tc_slice){(const uint8_t *)why, strlen(why)});
    if (checked->outcome == TC_BROKEN || (checked->outcome == outcome && checked->why_hash == why_hash))
        return;
    if (checked->outcome == outcome && script->call->kind != TC_CALL_END && ++script->check_reasons > CHECK_REASONS_MAX)
        return;
    checked->outcome = outcome;
    checked->why_hash = why_hash;
    uint32_t at = 0;
    while (at < plan->check_count && strcmp(plan->checks[at].name, name) != 0)
        at++;
    why = lua_pushlstring(L, why, strnlen(why, CHECK_WHY_MAX));
    plan->checks[at] = (struct tc_script_check){tc_plan_text(L, name), tc_plan_text(L, why), outcome};
    plan->check_count += at == plan->check_count;
    lua_pop(L, 1);
}

/* c:check(name, outcome [, why]) */
static int context_check(lua_State *L)
{
    const struct tc_script *script = tc_script_running(L);
    if (script->has_guessed_view && !script->is_of_library)
        return tc_lua_raise_mistake(L, "this check follows a use of c.view, but no message or log line shows the view");
    size_t len;
    const char *name = luaL_checklstring(L, 2, &len), *why = luaL_optstring(L, 4, "");
    luaL_argcheck(L, len > 0 && len < TC_NAME_MAX && strcspn(name, ",:\n") == len, 2,
                  "expected a name of 1 to 63 bytes, without a comma or colon");
    luaL_checkany(L, 3);
    enum tc_outcome outcome = read_outcome(L, 3);
    if (outcome == TC_BROKEN && strcmp(name, "premise") == 0) /* a premise that is false accuses no replica */
        outcome = TC_OPEN;
    tc_sites_mark(L, "check");
    char explained[CHECK_WHY_MAX];
    if (outcome == TC_BROKEN && find_check(L, tc_script_of(L), name)->outcome != TC_BROKEN)
        why = tc_audit_explain_failure(L, why, explained, sizeof explained);
    tc_plan_check(L, name, outcome, why);
    return 0;
}

/* c:finish() */
static int context_finish(lua_State *L)
{
    tc_script_running(L)->plan->finish = true;
    tc_script_of(L)->has_finished = true;
    return 0;
}

static uint16_t read_endpoint(lua_State *L, const char *name, uint16_t otherwise)
{
    if (lua_getfield(L, 3, name) == LUA_TNIL) {
        lua_pop(L, 1);
        return otherwise;
    }
    if (lua_type(L, -1) != LUA_TNUMBER)
        luaL_error(L, "send: expected a node as '%s', found %s", name, tc_lua_found(L, -1));
    uint16_t node = tc_lua_node(L, -1);
    lua_pop(L, 1);
    return node;
}

/* c:send(m, { from = …, to = … }): `from` defaults to the sender that m names; `to` is a node or a list. c:send(m): on
 * the link on which it came. */
static int context_send(lua_State *L)
{
    struct tc_lua_message *handle;
    tc_script_running(L);
    const struct tc_message *m = tc_lua_message_neutral(L, 2, &handle);
    if (lua_isnone(L, 3) && handle->from != TC_NODE_NONE && handle->to != TC_NODE_NONE) {
        lua_createtable(L, 0, 2);
        lua_pushinteger(L, handle->from);
        lua_setfield(L, 3, "from");
        lua_pushinteger(L, handle->to);
        lua_setfield(L, 3, "to");
    }
    luaL_checktype(L, 3, LUA_TTABLE);
    uint16_t sender = m->decoded && m->sender != TC_NODE_NONE ? m->sender : handle->from;
    uint16_t from = read_endpoint(L, "from", sender);
    if (from == TC_NODE_NONE)
        return luaL_error(L, "send: this message names no sender; say { from = …, to = … }");
    struct tc_slice frame = tc_plan_copy(L, tc_lua_frame(L, 2));
    struct tc_nodeset to;
    lua_getfield(L, 3, "to");
    if (lua_isnil(L, -1))
        return luaL_error(L, "send: expected { from = …, to = … }, found no 'to'");
    tc_lua_nodeset(L, -1, &to);
    for (uint32_t node = 0; node < TC_NODES_MAX; node++) {
        if (!tc_nodeset_has(&to, node) || node == from)
            continue;
        struct tc_op *op = tc_plan_op(L, TC_SEND);
        op->from = from;
        op->to = (uint16_t)node;
        op->frame = frame;
        tc_step_send(L, m, from, op->to);
    }
    return 0;
}

int64_t tc_timer_budget(lua_State *L, uint64_t wait_ns)
{
    if (wait_ns >= TC_SOON_NS)
        return (int64_t)tc_sandbox_of(L)->steps_max;
    tc_sandbox_charge(L, 1000);
    return tc_sandbox_of(L)->steps_left;
}

uint64_t tc_plan_timer(lua_State *L, uint64_t due_ns)
{
    struct tc_script *script = tc_script_running(L);
    struct tc_plan *plan = script->plan;
    if (plan->timer_count == sizeof plan->timers / sizeof plan->timers[0])
        tc_lua_raise_mistake(L, "too many timers (32 in one call, %d pending)", TC_TIMERS_MAX);
    plan->timers[plan->timer_count].due_ns = due_ns;
    plan->timers[plan->timer_count++].token = ++script->token_next;
    return script->token_next;
}

/* c:after(seconds, function or name): the function is called as f(c, args); a name goes to on_timer(c, name, args). */
static int context_after(lua_State *L)
{
    struct tc_script *script = tc_script_running(L);
    struct tc_plan *plan = script->plan;
    uint64_t wait_ns = tc_lua_seconds(L, 2);
    if (lua_type(L, 3) != LUA_TFUNCTION && lua_type(L, 3) != LUA_TSTRING)
        return tc_lua_expected(L, 3, "a function, or a name for on_timer");
    if (lua_type(L, 3) == LUA_TSTRING && !script->at_handler[TC_CALL_TIMER])
        return luaL_error(L, "after: the attack has no on_timer to take \"%s\"", lua_tostring(L, 3));
    if (plan->timer_count == sizeof plan->timers / sizeof plan->timers[0] || script->timer_count == TC_TIMERS_MAX)
        return tc_lua_raise_mistake(L, "after: too many timers (32 in one call, %d pending)", TC_TIMERS_MAX);
    uint64_t token = tc_plan_timer(L, script->call->now_ns + wait_ns);
    lua_rawgetp(L, LUA_REGISTRYINDEX, &timers_key);
    lua_pushvalue(L, 3);
    lua_rawseti(L, -2, (lua_Integer)token);
    lua_pushinteger(L, tc_timer_budget(L, wait_ns));
    lua_rawseti(L, -2, -(lua_Integer)token);
    script->timer_count++;
    return 0;
}

int tc_timer_take(lua_State *L, uint64_t token)
{
    struct tc_script *script = tc_script_of(L);
    lua_rawgetp(L, LUA_REGISTRYINDEX, &timers_key);
    int type = lua_rawgeti(L, -1, (lua_Integer)token);
    if (type != LUA_TNIL) {
        lua_pushnil(L);
        lua_rawseti(L, -3, (lua_Integer)token);
        script->timer_count--;
        lua_rawgeti(L, -2, -(lua_Integer)token);
        script->box.steps_left = lua_tointeger(L, -1);
        lua_pop(L, 1);
        lua_pushnil(L);
        lua_rawseti(L, -3, -(lua_Integer)token);
    }
    lua_remove(L, -2);
    return type;
}

void tc_api_act_methods(lua_State *L)
{
    static const luaL_Reg methods[] = {{"note", context_note},
                                       {"report", context_report},
                                       {"check", context_check},
                                       {"finish", context_finish},
                                       {"send", context_send},
                                       {"after", context_after},
                                       {NULL, NULL}};
    lua_newtable(L);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &timers_key);
    tc_lua_register(L, methods);
}
