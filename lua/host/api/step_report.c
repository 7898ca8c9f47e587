/* The check "steps", and the table of that name from which reports show each step. */
#include "steps.h"

#include "proxy/base/names.h"
#include "proxy/protocol/auditor.h"
#include "proxy/protocol/roles.h"
#include "sites.h"

#include <inttypes.h>
#include <string.h>

#define SOURCE_TEXT_MAX 100 /* bytes */

static void describe_pattern(const struct tc_step *step, struct tc_text *t)
{
    tc_filter_describe(step->filter, t);
    if (step->needed > 1 && (step->verb == TC_STEP_NEVER || step->needed != tc_nodeset_count(&step->filter->by)))
        tc_text_add(t, " (%" PRIu32 " different replicas)", step->needed);
}

struct tc_text tc_step_begin_why(struct tc_step *step, const char *words)
{
    struct tc_text t = tc_text_begin(step->why, sizeof step->why);
    tc_text_add(&t, "%s %s ", step->place, words);
    describe_pattern(step, &t);
    return t;
}

const struct tc_sighting *tc_step_find_nearest(const struct tc_steps *steps, struct tc_step *step,
                                               const struct tc_filter *f)
{
    const struct tc_sighting *nearest = tc_step_history_find_nearest(&steps->history, f);
    if (nearest)
        step->nearest = (struct tc_step_witness){true, *nearest};
    return nearest;
}

static void explain_idle_fault(const struct tc_steps *steps, struct tc_step *fault)
{
    const struct tc_sighting *nearest = tc_step_find_nearest(steps, fault, fault->filter);
    const bool has_fitted =
        nearest && tc_filter_fits(fault->filter, nearest) && !(fault->filter->parts & TC_FILTER_WHERE);
    struct tc_text t = tc_step_begin_why(fault, "never applied: it is for");
    if (fault->verb == TC_STEP_RELEASE)
        tc_text_add(&t, ", and freed none from a hold");
    else if (!has_fitted)
        tc_text_add(&t, ", and none came");
    else if ((size_t)(nearest - steps->history.items) < fault->history_count)
        tc_text_add(&t, ", which came before this line. Write the fault before the wait");
    else if (fault->healed_ns && nearest->time_ns >= fault->healed_ns)
        tc_text_add(&t, ", but the script had ended the fault before one came. Wait for something in between");
    else
        tc_text_add(&t, ", which another fault took");
}

/* ---- the check ---- */

static const struct tc_site *find_skipped_step(struct tc_script *script)
{
    const struct tc_site *sites;
    const size_t count = tc_sites_list(script, &sites);
    for (size_t i = 0; i < count; i++)
        if (sites[i].is_step && !sites[i].was_executed && !tc_sites_is_alternative(script, &sites[i]))
            return &sites[i];
    return NULL;
}

static void explain_unfinished_run(const struct tc_script *script, struct tc_text *t)
{
    const struct tc_steps *steps = script->steps;
    const bool is_waiting = steps->begun_ns != TC_NEVER_NS && lua_status(script->routine.thread) == LUA_YIELD;
    const char *file;
    const uint32_t line = tc_step_find_line(is_waiting ? script->routine.thread : script->box.L, &file);
    tc_text_add(t, "%s:%" PRIu32 " ", file, line);
    if (steps->begun_ns == TC_NEVER_NS && script->call->now_ns < steps->deadline_ns)
        tc_text_add(t, "never began, because the attack ended before a slot under test was chosen");
    else if (steps->begun_ns == TC_NEVER_NS)
        tc_text_add(t, "never began, because the cluster made too few proposals to choose a slot under test. It needs "
                       "load, and the right `leader` in the protocol file");
    else if (is_waiting)
        tc_text_add(t, "was still waiting when the attack ended");
    else
        tc_text_add(t, "%s", steps->returned_ns == TC_NEVER_NS ? "ended with an error" : "executed no step");
}

static const struct tc_step *find_open_step(const struct tc_steps *steps)
{
    for (uint32_t i = 0; i < steps->count; i++)
        if (steps->all[i]->outcome == TC_OPEN && !steps->all[i]->is_optional)
            return steps->all[i];
    return NULL;
}

/* A script that leaves this check open does not fit the cluster. A gate lists it as not tested, if nothing else is
 * open. */
static bool has_declined(const struct tc_script *script)
{
    for (uint32_t i = 0; i < script->check_count; i++)
        if (strcmp(script->checks[i].name, "applicable") == 0)
            return script->checks[i].outcome == TC_OPEN && !script->steps->stopper;
    return false;
}

/* The roles of the messages that a pattern names. A pattern with only nodes, or with an event, names none. */
static uint32_t find_named_roles(const struct tc_protocol *protocol, const struct tc_filter *f)
{
    uint32_t roles = 0;
    for (size_t i = 0; f && f->name_count > 0 && i < protocol->row_count; i++) {
        const struct tc_message_row *row = &protocol->rows[i];
        const struct tc_sighting s = {.kind = (uint8_t)row->kind, .phase = (uint8_t)row->phase, .type = (uint16_t)i};
        if (tc_filter_has_name(f, &s))
            roles |= tc_roles_of(row->kind, row->phase);
    }
    return roles;
}

/* A failed assertion rests on the proposal of the slot under test, and on all messages that the steps have named. */
static enum tc_outcome weigh_failure(lua_State *L, const struct tc_script *script, const char *why)
{
    uint32_t roles = TC_ROLE(TC_KIND_PROPOSE) | TC_ROLE_PARENT;
    for (uint32_t i = 0; i < script->steps->count; i++)
        roles |= find_named_roles(script->protocol, script->steps->all[i]->filter);
    const char *mark = tc_audit_find_mark(script->protocol, roles, "");
    if (!mark)
        return TC_BROKEN;
    tc_plan_check(L, TC_ROLES_CLAIM, TC_OPEN, lua_pushfstring(L, "%s, so this may be no bug: %s", mark, why));
    lua_pop(L, 1);
    return TC_OPEN;
}

static enum tc_outcome judge_steps(struct tc_script *script, struct tc_text *t)
{
    const struct tc_steps *steps = script->steps;
    const struct tc_step *open = find_open_step(steps);
    const struct tc_site *skipped = find_skipped_step(script);
    if (has_declined(script)) {
        tc_text_add(t, "the steps do not apply to this cluster");
        return TC_SHOWN;
    }
    if (steps->stopper) {
        const struct tc_step *idle = tc_step_find_idle_fault(steps, steps->stopper);
        if (idle && (idle->has_failed || steps->stopper->outcome == TC_BROKEN)) {
            tc_text_add(t, "%s. Without it, line %" PRIu32 " proves nothing", idle->why, steps->stopper->line);
            return TC_OPEN;
        }
        tc_text_add(t, "%s", steps->stopper->why);
        if (idle)
            tc_text_add(t, ". The fault in line %" PRIu32 " had not applied", idle->line);
        return steps->stopper->outcome;
    }
    if (steps->returned_ns == TC_NEVER_NS || steps->count == 0) {
        explain_unfinished_run(script, t);
    } else if (open && !skipped) {
        tc_text_add(t, "%s%s", open->why[0] ? open->why : open->place, open->why[0] ? "" : " raised an error");
    } else if (skipped) {
        tc_text_add(t, "%s:%" PRIu32 " was never reached, although `run` has returned", skipped->file, skipped->line);
    } else {
        tc_text_add(t, "%" PRIu32 " step%s held", steps->count, steps->count == 1 ? "" : "s");
        return TC_SHOWN;
    }
    return TC_OPEN;
}

/* ---- the table ---- */

static void set_witness(lua_State *L, const char *key, const struct tc_step *step,
                        const struct tc_step_witness *witness)
{
    const struct tc_sighting *s = &witness->sighting;
    char text[TC_STEP_WHY_MAX];
    struct tc_text t = tc_text_begin(text, sizeof text);
    if (!witness->is_set)
        return;
    tc_filter_describe_sighting(step->filter, tc_script_of(L)->protocol, s, &t);
    lua_newtable(L);
    tc_lua_set_text(L, "text", text);
    tc_lua_set_integer(L, "time_ns", s->time_ns);
    tc_lua_set_integer(L, "node", s->by == TC_NODE_NONE ? s->from : s->by);
    if (s->has_view)
        tc_lua_set_integer(L, "view", s->view);
    if (s->has_sequence)
        tc_lua_set_integer(L, "sequence", s->sequence);
    if (!tc_sighting_is_event(s)) {
        tc_lua_set_integer(L, "from", s->from);
        tc_lua_set_integer(L, "to", s->to);
        tc_lua_set_text(L, "type", s->message_type);
    }
    lua_setfield(L, -2, key);
}

static void push_entry(lua_State *L, const char *file, uint32_t line, const char *verb, const char *outcome)
{
    lua_newtable(L);
    tc_lua_set_text(L, "file", file);
    tc_lua_set_integer(L, "line", line);
    tc_lua_set_text(L, "verb", verb);
    tc_lua_set_text(L, "outcome", outcome);
    tc_lua_set_integer(L, "count", 0);
    tc_lua_set_integer(L, "carried", 0);
}

static void push_step(lua_State *L, const struct tc_step *step)
{
    char text[TC_STEP_WHY_MAX];
    struct tc_text t = tc_text_begin(text, sizeof text);
    const bool is_unused = step->is_optional && step->count == 0;
    push_entry(L, step->file, step->line, tc_step_verb_name(step->verb),
               is_unused ? "unused" : tc_outcome_name(step->outcome));
    describe_pattern(step, &t);
    if (step->within_ns)
        tc_text_add(&t, " within %s", tc_say_duration(step->within_ns).text);
    if (step->expected) {
        tc_text_add(&t, ", and each is ");
        tc_filter_describe(step->expected, &t);
    }
    tc_lua_set_text(L, "text", text);
    tc_lua_set_integer(L, "count", step->count);
    tc_lua_set_integer(L, "carried", step->carried);
    tc_lua_set_integer(L, "begun_ns", step->begun_ns);
    if (step->why[0])
        tc_lua_set_text(L, "why", step->why);
    set_witness(L, "found", step, &step->found);
    if (step->outcome != TC_SHOWN)
        set_witness(L, "nearest", step, &step->nearest);
}

/* The pattern of an unreached step was never evaluated, so its text is the rest of its line, as far as that is ASCII.
 */
static void set_source_text(lua_State *L, const struct tc_site *site)
{
    const struct tc_source *source = &site->outline->source;
    const char *rest = source->text + source->tokens[site->token + 1].start;
    size_t len = 0;
    while (len < SOURCE_TEXT_MAX && rest + len < source->text + source->len && rest[len] >= ' ' && rest[len] <= '~')
        len++;
    lua_pushlstring(L, rest, len);
    lua_setfield(L, -2, "text");
}

/* If `run` has returned and passed, the steps that it left out were in branches that do not apply. */
static void push_steps(lua_State *L, struct tc_script *script, enum tc_outcome outcome)
{
    const struct tc_site *sites;
    const size_t site_count = outcome == TC_SHOWN ? 0 : tc_sites_list(script, &sites);
    lua_Integer count = 0;
    lua_newtable(L);
    for (uint32_t i = 0; i < script->steps->count; i++) {
        push_step(L, script->steps->all[i]);
        lua_rawseti(L, -2, ++count);
    }
    for (size_t i = 0; i < site_count && count < TC_STEPS_MAX; i++) {
        if (!sites[i].is_step || sites[i].was_executed)
            continue;
        push_entry(L, sites[i].file, sites[i].line, sites[i].name, "unreached");
        set_source_text(L, &sites[i]);
        lua_rawseti(L, -2, ++count);
    }
}

void tc_steps_report(lua_State *L, struct tc_steps *steps)
{
    struct tc_script *script = tc_script_of(L);
    char text[TC_STEP_WHY_MAX];
    struct tc_text t = tc_text_begin(text, sizeof text);
    luaL_checkstack(L, LUA_MINSTACK, NULL);
    for (uint32_t i = 0; i < steps->count; i++) {
        struct tc_step *step = steps->all[i];
        if (tc_step_is_fault(step) && step->count == 0 && !step->is_optional && !step->why[0])
            explain_idle_fault(steps, step);
    }
    enum tc_outcome outcome = judge_steps(script, &t);
    if (outcome == TC_BROKEN)
        outcome = weigh_failure(L, script, text);
    for (uint32_t i = 0; outcome == TC_OPEN && i < steps->count; i++)
        if (steps->all[i]->outcome == TC_BROKEN)
            steps->all[i]->outcome = TC_OPEN;
    tc_plan_check(L, "steps", outcome, text);
    lua_newtable(L);
    push_steps(L, script, outcome);
    lua_setfield(L, -2, "steps");
    if (steps->begun_ns != TC_NEVER_NS) {
        lua_newtable(L);
        tc_lua_set_integer(L, "view", steps->slot.view);
        if (steps->slot.has_sequence)
            tc_lua_set_integer(L, "sequence", steps->slot.sequence);
        tc_lua_set_integer(L, "time_ns", steps->begun_ns);
        lua_setfield(L, -2, "slot");
    }
    const int table = lua_gettop(L);
    tc_plan_report(L, "steps", table, text);
    lua_settop(L, table - 1);
}
