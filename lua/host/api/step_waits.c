/* The steps c:given, c:must and c:never. Each first reads the history, and then what comes. */
#include "steps.h"

#include <assert.h>

#define GLANCES_IN_TIMER 100 /* a c:never watches for at least this part of a view timeout, or for one decision */
#define FAILURE_MARGIN   3   /* a default wait that can fail the run is so many times as long */
#define WATCH_TIMERS     2   /* view timeouts for which a c:never without `within` is watched at least */

static const char doubt_unknown[] = "turncoat could not read the view, sequence number or value of one that may fit";
static const char doubt_traitor[] = "assertions ignore the traitor that sent one";
static const char doubt_gap[] = "turncoat had not kept all messages from before this line";
static const char doubt_epoch[] = "the epoch of the slot under test ended meanwhile";

/* ---- what a wait returns ---- */

static void set_number(lua_State *L, const char *key, bool has, uint64_t number)
{
    if (!has)
        return;
    tc_lua_set_integer(L, key, number);
}

void tc_step_push_match(lua_State *L, const struct tc_tested_slot *origin, const struct tc_sighting *s)
{
    lua_createtable(L, 0, 8);
    set_number(L, "view", s->has_view, s->view - origin->view);
    set_number(L, "sequence", s->has_sequence && origin->has_sequence, s->sequence - origin->sequence);
    set_number(L, "by", s->by != TC_NODE_NONE, s->by);
    set_number(L, "from", s->from != TC_NODE_NONE, s->from);
    set_number(L, "to", s->to != TC_NODE_NONE, s->to);
    lua_pushnumber(L, (lua_Number)s->time_ns / 1e9);
    lua_setfield(L, -2, "time");
    if (s->value.state != TC_VALUE_ABSENT) {
        tc_lua_push_value(L, &s->value);
        lua_setfield(L, -2, "value");
    }
    if (!tc_sighting_is_event(s)) {
        tc_lua_push_frame(L, s->frame, s->from, s->to);
        lua_setfield(L, -2, "message");
    }
    luaL_setmetatable(L, TC_META_MATCH);
}

/* A missing property must not become nil, because a nil would vanish from the next pattern. */
static int refuse_property(lua_State *L)
{
    char text[160];
    struct tc_text t = tc_text_begin(text, sizeof text);
    const size_t count = tc_lua_keys(L, 1);
    for (size_t i = 1; i <= count; i++) {
        lua_rawgeti(L, 3, (lua_Integer)i);
        tc_text_add(&t, "%s%s", i > 1 ? ", " : "", tc_lua_text(L, 4));
        lua_settop(L, 3);
    }
    return luaL_error(L, "what this step has found has no '%s'. It has %s", tc_lua_text(L, 2), text);
}

/* ---- comparing ---- */

static bool is_complete(const struct tc_step *step)
{
    return step->needed == 1 ? step->count > 0 : tc_nodeset_count(&step->signers) >= step->needed;
}

static void fail_assertion(lua_State *L, struct tc_step *step, const struct tc_sighting *s)
{
    struct tc_text t = tc_step_begin_why(step, step->expected ? "expected" : "forbids");
    struct tc_filter shown = *step->filter;
    if (step->expected) {
        step->count++;
        shown.parts |= step->expected->parts;
        tc_text_add(&t, " to be ");
        tc_filter_describe(step->expected, &t);
    }
    tc_text_add(&t, ", but ");
    tc_filter_describe_sighting(&shown, tc_script_of(L)->protocol, s, &t);
    step->found = (struct tc_step_witness){true, *s};
    tc_step_stop(L, step, TC_BROKEN);
}

/* Whether a sighting that fits the first pattern of c:must fits the second. It is no failure if that cannot be told. */
static bool is_as_expected(lua_State *L, struct tc_step *step, const struct tc_sighting *s)
{
    const uint32_t misses = tc_filter_misses(step->expected, s);
    if (misses & TC_FILTER_CARRIER)
        return false;
    if (misses && !(misses & ~tc_filter_unknown_parts(s)))
        step->doubt = doubt_unknown;
    else if (misses || !tc_step_asks(L, step, step->expected, s))
        fail_assertion(L, step, s);
    return !misses && step->is_active;
}

/* A forged message that names a correct replica says nothing about that replica. */
static bool is_match(lua_State *L, struct tc_step *step, const struct tc_sighting *s)
{
    const struct tc_script *script = tc_script_of(L);
    const struct tc_filter *f = step->filter;
    const uint32_t misses = tc_filter_misses(f, s);
    if (misses & ~tc_filter_unknown_parts(s))
        return false;
    const bool is_traitor = tc_nodeset_has(&script->traitors, s->by);
    if (is_traitor && step->verb != TC_STEP_GIVEN) {
        if (!misses && f->kinds == 1u << TC_KIND_PROPOSE && f->view.count == 1) /* no other replica leads that view */
            step->doubt = doubt_traitor;
        return false;
    }
    if (s->is_forged && !is_traitor)
        return false;
    if (misses && (f->parts & TC_FILTER_NAME) && s->carrier == TC_CARRIER_NONE)
        step->doubt = doubt_unknown;
    return !misses && tc_step_asks(L, step, f, s) && (!step->expected || is_as_expected(L, step, s));
}

static void keep_match(lua_State *L, struct tc_step *step, const struct tc_sighting *s)
{
    step->found = (struct tc_step_witness){true, *s};
    tc_step_push(L, step);
    tc_step_push_match(L, &step->filter->origin, s);
    lua_setiuservalue(L, -2, TC_STEP_AT_MATCH);
    lua_pop(L, 1);
}

/* `is_fresh`: the sighting came after the script's latest action. */
static void compare_sighting(lua_State *L, struct tc_step *step, const struct tc_sighting *s, bool is_fresh)
{
    struct tc_steps *steps = tc_script_of(L)->steps;
    if (!(step->filter->kinds >> s->kind & 1) || !is_match(L, step, s))
        return;
    if (step->count == 0 && step->verb != TC_STEP_NEVER)
        keep_match(L, step, s);
    step->count += s->carrier == TC_CARRIER_NONE || !tc_nodeset_has(&step->signers, s->by);
    step->is_fresh |= is_fresh && (s->carrier == TC_CARRIER_NONE || !tc_nodeset_has(&step->signers, s->by));
    steps->has_changed |= step->outcome == TC_OPEN || !tc_nodeset_has(&step->signers, s->by);
    tc_nodeset_add(&step->signers, s->by);
    if (!is_complete(step))
        return;
    if (step->verb == TC_STEP_NEVER && is_fresh) {
        fail_assertion(L, step, s);
    } else if (step->verb == TC_STEP_NEVER) {
        step->found = (struct tc_step_witness){true, *s};
        tc_step_waits_settle(L, step);
    } else if (step->verb == TC_STEP_GIVEN || step->is_fresh) {
        step->outcome = TC_SHOWN;
        step->is_active = step->expected != NULL;
    }
}

void tc_step_waits_observe(lua_State *L, struct tc_steps *steps, const struct tc_sighting *s)
{
    for (uint32_t i = 0; i < steps->count; i++) {
        struct tc_step *step = steps->all[i];
        if (!step->is_active || tc_step_is_fault(step))
            continue;
        tc_situation_follow(tc_script_of(L), step, s, true);
        /* A step that starts at its own line is not about the old statements that new messages carry. */
        if (s->carrier == TC_CARRIER_NONE || step->filter->scope != TC_SCOPE_ONWARD ||
            (step->filter->parts & TC_FILTER_CARRIER))
            compare_sighting(L, step, s, true);
    }
}

static void read_history(lua_State *L, struct tc_script *script, struct tc_step *step)
{
    const struct tc_step_history *history = &script->steps->history;
    const bool looks_back = step->filter->scope != TC_SCOPE_ONWARD;
    if (looks_back && tc_step_history_has_gap(history, step->filter))
        step->doubt = doubt_gap;
    const bool has_gap = step->doubt != NULL;
    for (size_t i = 0; i < history->count && step->is_active; i++) {
        const struct tc_sighting s = history->items[i]; /* a function `where` can make the history grow */
        const bool is_fresh = i >= script->steps->acted_history_count;
        tc_situation_follow(script, step, &s, is_fresh);
        if (looks_back && !s.is_only_delivered)
            compare_sighting(L, step, &s, is_fresh);
    }
    if (has_gap && step->expected && step->is_active) {
        struct tc_text t = tc_step_begin_why(step, "is about every case of");
        tc_text_add(&t, ", but %s", doubt_gap);
        tc_step_stop(L, step, TC_OPEN);
    }
}

/* ---- deadlines ---- */

uint64_t tc_step_waits_deadline_ns(const struct tc_script *script, const struct tc_step *step)
{
    const struct tc_steps *steps = script->steps;
    const uint64_t timeout_ns = script->env.cluster->view_timeout_ns, arisen_ns = step->situation.arisen_ns;
    const bool is_standing = step->verb == TC_STEP_NEVER && !step->within_ns;
    const uint64_t margin = step->verb == TC_STEP_MUST && !step->expected ? FAILURE_MARGIN : 1;
    if (step->verb != TC_STEP_NEVER && step->outcome == TC_OPEN)
        return step->begun_ns + (step->within_ns ? step->within_ns : margin * tc_steps_patience_ns(script));
    if ((step->verb != TC_STEP_NEVER || is_standing) && steps->returned_ns == TC_NEVER_NS)
        return TC_NEVER_NS;
    if (step->verb != TC_STEP_NEVER) {
        const struct tc_nodeset missing = tc_step_find_missing(script, step);
        const bool expects_more =
            !tc_nodeset_subset(&missing, &steps->down) && step->filter->kinds != 1u << TC_KIND_PROPOSE;
        return steps->returned_ns + (expects_more ? timeout_ns / 2 : 0);
    }
    if (arisen_ns == TC_NEVER_NS)
        return (is_standing ? steps->returned_ns : step->begun_ns) + tc_steps_patience_ns(script);
    if (!is_standing)
        return arisen_ns + step->within_ns;
    return (arisen_ns > steps->acted_ns ? arisen_ns : steps->acted_ns) + WATCH_TIMERS * timeout_ns;
}

/* Appends why the absence of a match proves nothing. False: it does prove something. */
static bool add_doubt(const struct tc_script *script, struct tc_step *step, struct tc_text *t)
{
    const struct tc_filter *f = step->filter;
    const struct tc_leaders *leaders = script->call->leaders;
    const struct tc_nodeset missing = tc_step_find_missing(script, step);
    const char *doubt = step->doubt;
    const bool has_epoch_ended = leaders && f->origin.has_epoch && leaders->epoch > f->origin.epoch;
    if (has_epoch_ended && (f->parts & TC_FILTER_VIEW) && step->verb != TC_STEP_NEVER)
        doubt = doubt_epoch;
    if (leaders && leaders->decided == 0 && (f->kinds >> TC_SIGHTING_DECIDE & 1))
        doubt = "turncoat has seen no decision of any replica in this run";
    if (tc_nodeset_empty(&missing) && step->count == 0)
        doubt = "all its replicas have become traitors, which assertions ignore";
    tc_situation_find_unheard(script, step, true);
    if (!tc_nodeset_empty(&step->unheard)) {
        tc_text_add(t, ", but the script had stopped or cut off %s%s", tc_say_whos(&step->unheard).text,
                    (f->parts & TC_FILTER_TO) ? ", or the receiver" : "");
        return true;
    }
    if (doubt)
        tc_text_add(t, ", but %s", doubt);
    return doubt != NULL;
}

static void settle_wait(lua_State *L, struct tc_script *script, struct tc_step *step, bool is_due)
{
    const bool is_demanded = step->verb == TC_STEP_MUST && (!step->expected || step->within_ns);
    struct tc_text t = tc_step_begin_why(step, is_demanded ? "expected" : "waited for");
    struct tc_filter rest = *step->filter;
    if (step->count > 0) {
        rest.by = tc_step_find_missing(script, step);
        rest.parts |= TC_FILTER_BY;
    }
    tc_step_find_nearest(script->steps, step, &rest);
    tc_text_add(&t, ", and none came");
    if (step->count > 0)
        tc_text_add(&t, " from %s", tc_say_whos(&rest.by).text);
    tc_text_add(&t, is_due ? " within " : " before the attack ended, after ");
    tc_text_add(&t, "%s", tc_say_duration(script->call->now_ns - step->begun_ns).text);
    const bool is_doubtful = add_doubt(script, step, &t);
    tc_step_stop(L, step, is_demanded && is_due && !is_doubtful ? TC_BROKEN : TC_OPEN);
}

static void settle_never(lua_State *L, struct tc_script *script, struct tc_step *step, bool is_due)
{
    struct tc_text t = tc_step_begin_why(step, "forbids");
    const bool has_arisen = !tc_situation_explain(step, &t);
    if (has_arisen && !is_due) {
        tc_text_add(&t, ", but the attack ended before that was watched long enough");
    } else if (has_arisen && !add_doubt(script, step, &t)) {
        step->why[0] = '\0';
        step->outcome = TC_SHOWN;
        step->is_active = false;
        return;
    }
    tc_step_find_nearest(script->steps, step, step->filter);
    tc_step_stop(L, step, TC_OPEN);
}

void tc_step_waits_settle(lua_State *L, struct tc_step *step)
{
    struct tc_script *script = tc_script_of(L);
    assert(step->is_active && !tc_step_is_fault(step));
    if (step->outcome == TC_SHOWN)
        return;
    const bool is_due = script->call->now_ns >= tc_step_waits_deadline_ns(script, step);
    if (is_complete(step)) {
        struct tc_text t = tc_step_begin_why(step, step->verb == TC_STEP_NEVER ? "forbids" : "expected");
        tc_text_add(
            &t, ", which came already before the script's latest action. Name a later view, or add sequence = \"any\"");
        step->nearest = step->found;
        tc_step_stop(L, step, TC_OPEN);
    } else if (step->verb == TC_STEP_NEVER) {
        settle_never(L, script, step, is_due);
    } else {
        settle_wait(L, script, step, is_due);
    }
}

/* ---- the methods ---- */

/* Refuses a c:never that no replica could break. */
static void check_breakable(lua_State *L, const struct tc_script *script, const struct tc_step *step)
{
    const struct tc_filter *f = step->filter;
    const uint64_t glance_ns = script->env.cluster->view_timeout_ns / GLANCES_IN_TIMER;
    if (step->within_ns && step->within_ns < glance_ns && step->within_ns < script->call->pace_ns)
        luaL_error(L,
                   "never: 'within' is too short for a replica to react. It counts seconds, as in c.view_timeout / 4");
    if (step->needed > 1 && f->kinds == 1u << TC_KIND_PROPOSE && f->view.count == 1 && script->protocol->rules)
        luaL_error(L, "never: 'count' counts different replicas, but a view has one leader");
}

static void read_limits(lua_State *L, const struct tc_script *script, struct tc_step *step)
{
    const char *verb = tc_step_verb_name(step->verb);
    const struct tc_nodeset candidates = tc_step_find_missing(script, step);
    const uint32_t most = tc_nodeset_count(&candidates);
    const bool needs_each = step->verb != TC_STEP_NEVER && (step->filter->parts & TC_FILTER_BY);
    step->needed = needs_each ? most : 1;
    if (most == 0)
        luaL_error(
            L, "%s: the pattern is only about traitors, of which nothing can be demanded. c:given can wait for them",
            verb);
    if (lua_getfield(L, 2, "count") != LUA_TNIL) {
        const lua_Integer count = lua_tointeger(L, -1);
        const bool is_relayed = (step->filter->parts & (TC_FILTER_FROM | TC_FILTER_BY)) == TC_FILTER_FROM;
        const uint32_t limit = is_relayed ? script->env.cluster->n : most;
        if (count < 1 || count > limit)
            luaL_error(L, "%s: expected 1 to %d different replicas as 'count', found %s", verb, (int)limit,
                       tc_lua_found(L, -1));
        step->needed = (uint32_t)count;
    }
    if (lua_getfield(L, 2, "within") != LUA_TNIL) {
        const lua_Number seconds = lua_type(L, -1) == LUA_TNUMBER ? lua_tonumber(L, -1) : 0;
        if (!(seconds >= 1e-6 && seconds <= 3600))
            luaL_error(L, "%s: expected more than 0 and at most 3,600 seconds as 'within', found %s", verb,
                       tc_lua_found(L, -1));
        step->within_ns = tc_lua_seconds(L, -1);
    }
    lua_pop(L, 2);
}

/* The step is on top. */
static void read_expected(lua_State *L, struct tc_step *step)
{
    const struct tc_pattern_use use = {.verb = "must",
                                       .demand = TC_DEMAND_EACH,
                                       .carrier = TC_CARRIER_ANY,
                                       .takes_events = true,
                                       .is_expectation = true};
    struct tc_filter *expected = tc_step_read_pattern(L, 3, &use);
    if (expected->parts == 0)
        luaL_error(L, "must: the second pattern is empty, so it asserts nothing");
    if (!(expected->kinds & step->filter->kinds))
        luaL_error(L, "must: nothing can fit both patterns. The second one describes the same message as the first");
    lua_setiuservalue(L, -2, TC_STEP_AT_EXPECTED);
    step->expected = expected;
}

/* c:given(pattern), c:must(pattern [, expected]), c:never(pattern). Upvalue 1: the verb. */
static int context_wait(lua_State *L)
{
    static const char *const keys[] = {"within", "count", NULL};
    const enum tc_step_verb verb = (enum tc_step_verb)lua_tointeger(L, lua_upvalueindex(1));
    const bool has_expected = lua_gettop(L) > 2;
    const struct tc_pattern_use use = {.verb = tc_step_verb_name(verb),
                                       .keys = keys,
                                       .demand = TC_DEMAND_EACH,
                                       .carrier = TC_CARRIER_ANY,
                                       .takes_events = true};
    tc_step_check_call(L, verb, verb == TC_STEP_MUST ? 2 : 1);
    struct tc_script *script = tc_script_of(L);
    if (tc_step_read_pattern(L, 2, &use)->parts == 0)
        return luaL_error(L, "%s: the pattern is empty, so every message would fit", use.verb);
    struct tc_step *step = tc_step_add(L, verb);
    step->is_active = false; /* until it is known to be right, because the script may catch an error */
    read_limits(L, script, step);
    if (verb == TC_STEP_NEVER)
        check_breakable(L, script, step);
    if (has_expected)
        read_expected(L, step);
    step->is_active = true;
    script->steps->ends_with_action = false;
    if (verb == TC_STEP_NEVER)
        tc_situation_begin(script, step);
    read_history(L, script, step);
    const bool is_standing = verb == TC_STEP_NEVER && !step->within_ns;
    if (step->outcome == TC_SHOWN || (is_standing && step->is_active)) {
        lua_getiuservalue(L, -1, TC_STEP_AT_MATCH);
        return 1;
    }
    script->steps->waiting = step;
    return lua_yield(L, 0);
}

void tc_step_waits_register(lua_State *L)
{
    luaL_newmetatable(L, TC_META_MATCH);
    tc_lua_set_function(L, "__index", refuse_property);
    tc_lua_set_boolean(L, "__metatable", false);
    lua_pop(L, 1);
    for (enum tc_step_verb verb = TC_STEP_GIVEN; verb < TC_STEP_VERBS; verb++) {
        lua_pushinteger(L, verb);
        lua_pushcclosure(L, context_wait, 1);
        lua_setfield(L, -2, tc_step_verb_name(verb));
    }
}
