#include "audit.h"

#include "ahead.h"
#include "frame.h"
#include "internal.h"
#include "lua/host/steps/filter.h"
#include "proxy/base/names.h"
#include "proxy/base/noun.h"
#include "sites.h"

#include <string.h>

#define UNDECLARED_MAX 32

/* The first read of an argument that is not declared. */
struct undeclared {
    const char *file;
    uint32_t line;
    char name[TC_NAME_MAX];
    const char *near; /* a similar declared name; NULL: none */
};

/* It is a userdata of the script's sandbox. */
struct tc_audit {
    struct undeclared undeclared[UNDECLARED_MAX];
    size_t undeclared_count;

    /* The latest report. With `always`, handlers go on after the attack and can make it obsolete. */
    bool has_ended, has_table, has_open_assertions;
    size_t fact_count; /* executed sites and undeclared arguments */

    /* The latest wait for which the attack could have been lengthened. */
    uint64_t resume_count; /* of the sandbox; it identifies the wait */
    struct tc_position loop;
    uint64_t until_ns; /* 0: it needs no time */
};

/* Keeps the reason of a check that is open already. */
static void leave_check_open(lua_State *L, const char *name, const char *why)
{
    const struct tc_script *script = tc_script_of(L);
    for (uint32_t i = 0; i < script->plan->check_count; i++)
        if (strcmp(script->plan->checks[i].name, name) == 0 && script->plan->checks[i].outcome == TC_OPEN)
            return;
    tc_plan_check(L, name, TC_OPEN, why);
}

/* The innermost running function of the script's text. NULL: there is none. */
static const struct tc_outline *find_caller(lua_State *L, lua_Debug *caller)
{
    for (int level = 1; lua_getstack(L, level, caller) && lua_getinfo(L, "Sl", caller); level++)
        if (caller->currentline > 0)
            return tc_sites_find_file(tc_script_of(L), caller);
    return NULL;
}

/* ---- an unfinished `run` ---- */

static bool is_waiting(const struct tc_script *script)
{
    return script->audit && !script->has_finished && script->routine.awaited != TC_AWAITS_NOTHING &&
           script->routine.thread && lua_status(script->routine.thread) == LUA_YIELD;
}

uint64_t tc_script_find_wait_end_ns(struct tc_script *script, uint64_t now_ns, uint64_t bound_ns)
{
    struct tc_audit *audit = script->audit;
    if (!is_waiting(script))
        return 0;
    if (audit->resume_count == script->box.resume_count)
        return audit->until_ns;
    audit->resume_count = script->box.resume_count;
    const struct tc_ahead ahead = tc_ahead_find(script);
    if (ahead.loop.file && ahead.loop.file == audit->loop.file && ahead.loop.token == audit->loop.token)
        return audit->until_ns; /* a loop that polls is one wait */
    audit->loop = ahead.loop;
    const uint64_t deadline_ns = script->routine.deadline_ns;
    if (!ahead.is_unfinished)
        audit->until_ns = 0;
    else if (deadline_ns == TC_NEVER_NS)
        audit->until_ns = now_ns + bound_ns;
    else /* a timer that is due has not fired yet */
        audit->until_ns = (deadline_ns > now_ns ? deadline_ns : now_ns) + (ahead.loop.file ? bound_ns : 1);
    return audit->until_ns;
}

static void report_unfinished(lua_State *L, const struct tc_ahead *ahead, enum tc_awaited awaited)
{
    char why[400], name[TC_NAME_MAX];
    const struct tc_position wait = ahead->wait, work = ahead->work;
    struct tc_text t = tc_text_begin(why, sizeof why);
    tc_text_add(&t, "%s:%u waited for ", wait.file->name, tc_outline_line(wait.file, wait.token));
    if (awaited == TC_AWAITS_PATTERN)
        tc_filter_describe(tc_script_of(L)->routine.filter, &t);
    else
        tc_text_add(&t, "%s", awaited == TC_AWAITS_TIME ? "its time to pass" : "its condition");
    tc_text_add(&t, " until the attack ended");
    if (work.file)
        tc_text_add(&t, ", so `run` did not reach `%s` at %s:%u", tc_outline_text(work.file, work.token, name),
                    work.file->name, tc_outline_line(work.file, work.token));
    leave_check_open(L, "steps", why);
}

static void note_wait(lua_State *L, lua_State *thread)
{
    lua_Debug at;
    for (int level = 0; lua_getstack(thread, level, &at); level++) {
        if (!lua_getinfo(thread, "Sl", &at) || at.currentline < 1)
            continue;
        tc_plan_note(L,
                     lua_pushfstring(L, "the attack ended while `run` waited at %s:%d", at.short_src, at.currentline));
        lua_pop(L, 1);
        return;
    }
}

void tc_routine_end(lua_State *L)
{
    struct tc_script *script = tc_script_of(L);
    const enum tc_awaited awaited = script->routine.awaited;
    const struct tc_ahead ahead = is_waiting(script) ? tc_ahead_find(script) : (struct tc_ahead){0};
    script->routine.awaited = TC_AWAITS_NOTHING;
    if (script->audit) /* the attack may begin again */
        script->audit->loop = (struct tc_position){0};
    if (ahead.is_unfinished)
        report_unfinished(L, &ahead, awaited);
    else if (awaited != TC_AWAITS_NOTHING && awaited != TC_AWAITS_TIME)
        note_wait(L, script->routine.thread);
}

/* ---- undeclared arguments ---- */

static const char *find_nearest_argument(const struct tc_script_info *info, const char *name)
{
    const char *names[TC_SCRIPT_ARGS_MAX] = {0};
    for (uint32_t i = 0; i < info->arg_count; i++)
        names[i] = info->args[i].name;
    return tc_lua_nearest(name, names, info->arg_count);
}

static const char *push_undeclared_text(lua_State *L, const struct undeclared *read)
{
    const char *advice = read->near ? lua_pushfstring(L, "the nearest declared name is '%s'", read->near)
                                    : "declare it in the attack's `args`";
    return lua_pushfstring(L, "the argument '%s' is not declared; %s", read->name, advice);
}

/* __index of the arguments. */
static int read_missing_argument(lua_State *L)
{
    struct tc_script *script = tc_script_of(L);
    struct tc_audit *audit = script->audit;
    if (lua_type(L, 2) != LUA_TSTRING || audit->undeclared_count == UNDECLARED_MAX)
        return 0;
    const char *name = lua_tostring(L, 2);
    for (size_t i = 0; i < audit->undeclared_count; i++)
        if (strcmp(audit->undeclared[i].name, name) == 0)
            return 0;
    lua_Debug caller;
    const struct tc_outline *file = find_caller(L, &caller);
    const char *near = file ? find_nearest_argument(&script->info, name) : NULL;
    if (!file || (near && strcmp(near, name) == 0)) /* the script may have set a declared one to nil */
        return 0;
    struct undeclared read = {.file = file->name, .line = (uint32_t)caller.currentline, .near = near};
    for (size_t i = 0; name[i] && i + 1 < sizeof read.name; i++) /* a computed name need not be text */
        read.name[i] = (char)(name[i] >= ' ' && name[i] <= '~' ? name[i] : '?');
    if (script->steps)
        return tc_lua_raise_mistake(L, "%s", push_undeclared_text(L, &read));
    audit->undeclared[audit->undeclared_count++] = read;
    return 0;
}

static int open_audit(lua_State *L)
{
    struct tc_audit *audit = lua_newuserdatauv(L, sizeof *audit, 0);
    *audit = (struct tc_audit){0};
    lua_setfield(L, LUA_REGISTRYINDEX, "tc.audit");
    tc_script_of(L)->audit = audit;
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.args");
    lua_createtable(L, 0, 1);
    tc_lua_set_function(L, "__index", read_missing_argument);
    lua_setmetatable(L, -2);
    return 0;
}

int tc_audit_open(struct tc_script *script, struct tc_error *err)
{
    const bool is_frame = tc_frame_is(script, TC_FRAME_PROBE) || tc_frame_is(script, TC_FRAME_SCHEDULE);
    const bool is_shipped = script->is_of_library || strcmp(script->source.chunk, "init/experiment.lua") == 0;
    if (is_frame || (is_shipped && !script->steps))
        return 0;
    return tc_sandbox_protect(&script->box, open_audit, NULL, err);
}

/* ---- the table "unexecuted" ---- */

/* Appends an entry to the list on top. `near` may be NULL. */
static void append_entry(lua_State *L, const char *file, uint32_t line, const char *name, const char *near)
{
    lua_createtable(L, 0, 4);
    tc_lua_set_text(L, "file", file);
    tc_lua_set_integer(L, "line", line);
    tc_lua_set_text(L, "name", name);
    tc_lua_set_text(L, "near", near);
    lua_rawseti(L, -2, (lua_Integer)lua_rawlen(L, -2) + 1);
}

/* Whether the script has a check of this name that is open or broken. */
static bool is_unshown(const struct tc_script *script, const char *name)
{
    for (uint32_t i = 0; i < script->check_count; i++)
        if (strcmp(script->checks[i].name, name) == 0)
            return script->checks[i].outcome != TC_SHOWN;
    return false;
}

/* The report of steps that have not passed lists the unreached ones itself. */
static void push_unexecuted_sites(lua_State *L, struct tc_script *script, struct tc_text *note)
{
    const struct tc_site *sites;
    const size_t count = tc_sites_list(script, &sites);
    lua_newtable(L);
    for (const struct tc_site *site = sites; count > 0 && site < sites + count; site++) {
        if (site->was_executed || (site->is_step && is_unshown(script, "steps")))
            continue;
        tc_text_add(note, "%s%s at %s:%u", note->len ? ", " : "the script never executed ", site->name, site->file,
                    site->line);
        append_entry(L, site->file, site->line, site->name, NULL);
    }
}

static void push_undeclared_arguments(lua_State *L, const struct tc_audit *audit, struct tc_text *note)
{
    lua_newtable(L);
    const int list = lua_gettop(L);
    for (size_t i = 0; i < audit->undeclared_count; i++) {
        const struct undeclared *read = &audit->undeclared[i];
        append_entry(L, read->file, read->line, read->name, read->near);
        const char *text = push_undeclared_text(L, read);
        text = lua_pushfstring(L, "at %s:%d, %s", read->file, (int)read->line, text);
        tc_text_add(note, "%s%s", note->len ? "; " : "", text);
        lua_getfield(L, LUA_REGISTRYINDEX, "tc.args");
        const bool is_variable = lua_getfield(L, -1, read->name) != LUA_TNIL; /* the script has set it meanwhile */
        if (read->near && tc_is_misspelling(read->name, read->near) && !is_variable)
            leave_check_open(L, "arguments", text);
        lua_settop(L, list);
    }
}

/* Whether the token is inside an `if` that begins with an argument of the attack, such as `if a.strict`. */
static bool depends_on_argument(const struct tc_outline *o, uint32_t at)
{
    while ((at = tc_outline_parent(o, at)) != TC_NO_TOKEN) {
        const uint32_t name = at + 1 + tc_outline_is(o, at + 1, "not");
        if (tc_outline_is(o, at, "if") && (tc_outline_is(o, name, "a args") || tc_outline_is(o, name + 2, "args")))
            return true;
    }
    return false;
}

/* Whether the script has executed a check with the same name as this one. */
static bool has_namesake(const struct tc_script *script, const struct tc_site *site)
{
    char name[TC_NAME_MAX];
    const size_t len = strlen(tc_outline_text(site->outline, site->token + 2, name));
    for (uint32_t i = 0; len > 2 && i < script->check_count; i++)
        if (strlen(script->checks[i].name) == len - 2 && strncmp(script->checks[i].name, name + 1, len - 2) == 0)
            return true;
    return false;
}

/* The first check that could have passed, and that the script has neither executed nor meant to leave out; or NULL. */
static const struct tc_site *find_missed_assertion(struct tc_script *script)
{
    const struct tc_site *sites;
    const size_t count =
        is_unshown(script, "steps") || is_unshown(script, "applicable") ? 0 : tc_sites_list(script, &sites);
    for (size_t i = 0; i < count; i++)
        if (!sites[i].was_executed && tc_ahead_can_pass(sites[i].outline, sites[i].token) &&
            !tc_sites_is_alternative(script, &sites[i]) && !has_namesake(script, &sites[i]) &&
            !depends_on_argument(sites[i].outline, sites[i].token))
            return &sites[i];
    return NULL;
}

static void report_idle_faults(lua_State *L, struct tc_script *script)
{
    static const char undone[] = "the script's %s took no effect: it ended as it began, or it touched nothing";
    const struct tc_mishaps *mishaps = script->call->mishaps;
    const struct tc_site *sites;
    if (script->has_run && mishaps && mishaps->undone)
        leave_check_open(L, "faults", lua_pushfstring(L, undone, tc_action_name(mishaps->undone)));
    for (size_t i = tc_sites_list(script, &sites); i-- > 0;)
        if (!tc_outline_is_member(sites[i].outline, sites[i].token) &&
            !tc_outline_is(sites[i].outline, sites[i].token - 1, "return = ( , { and or not"))
            leave_check_open(L, "faults",
                             lua_pushfstring(L, "%s() at %s:%d does nothing without `return`", sites[i].name,
                                             sites[i].file, (int)sites[i].line));
}

static int report_unexecuted(lua_State *L)
{
    struct tc_script *script = tc_script_of(L);
    struct tc_audit *audit = script->audit;
    const struct tc_plan *plan = script->plan;
    const struct tc_site *missed = find_missed_assertion(script);
    if (missed)
        leave_check_open(
            L, "assertions",
            lua_pushfstring(L, "the script never executed its check at %s:%d", missed->file, (int)missed->line));
    else if (audit->has_open_assertions)
        tc_plan_check(L, "assertions", TC_SHOWN, "the script executed a check after the attack");
    audit->has_open_assertions = missed != NULL;
    report_idle_faults(L, script);
    char text[TC_WHY_MAX];
    struct tc_text note = tc_text_begin(text, sizeof text);
    lua_newtable(L);
    push_unexecuted_sites(L, script, &note);
    lua_setfield(L, -2, "sites");
    push_undeclared_arguments(L, audit, &note);
    lua_setfield(L, -2, "arguments");
    if (note.len == 0 && !audit->has_table)
        return 0;
    if (note.len == 0)
        tc_text_add(&note, "the script has now executed all its faults and checks");
    audit->has_table = true;
    /* A warning must not fail the script if on_end has filled the plan. */
    if (plan->table_count == TC_PLAN_TABLES_MAX || plan->note_count == sizeof plan->notes / sizeof *plan->notes)
        tc_plan_note(L, text);
    else
        tc_plan_report(L, "unexecuted", lua_gettop(L), text);
    return 0;
}

int tc_audit_report(struct tc_script *script, struct tc_error *err)
{
    struct tc_audit *audit = script->audit;
    const bool is_end = script->call->kind == TC_CALL_END && !script->begins_again;
    if (!audit || script->is_of_library || !(is_end || audit->has_ended))
        return 0;
    const size_t fact_count = tc_sites_count_executed(script) + audit->undeclared_count;
    if (!is_end && fact_count == audit->fact_count)
        return 0;
    audit->has_ended = true;
    audit->fact_count = fact_count;
    tc_sandbox_arm(&script->box);
    return tc_sandbox_protect(&script->box, report_unexecuted, NULL, err);
}

/* ---- a failed check ---- */

static void describe_message(struct tc_text *t, const struct tc_protocol *protocol, const struct tc_message *m)
{
    const struct tc_statement *s = m->statement_count ? m->statements : NULL;
    tc_text_add(t, ", on the %s from %s to %s", tc_noun_of_type(m->decoded ? m->type : "unreadable message").text,
                tc_say_who(m->from).text, tc_say_who(m->to).text);
    if (!s)
        return;
    if (s->has_view || s->has_sequence) {
        tc_text_add(t, " for ");
        tc_text_place(t, protocol, s->has_view ? &s->view : NULL, s->has_sequence ? &s->sequence : NULL);
    }
    if (s->value.state != TC_VALUE_ABSENT)
        tc_text_add(t, ", value %s", tc_say_value(&s->value).text);
    if (s->signer != TC_NODE_NONE && s->signer != m->from)
        tc_text_add(t, ", signed by %s", tc_say_who(s->signer).text);
}

static void describe_event(struct tc_text *t, const struct tc_protocol *protocol, const struct tc_call *call)
{
    const struct tc_observation *o = call->observation;
    tc_text_add(t, ", when %s", tc_say_who(o->node).text);
    if (call->kind == TC_CALL_WRITE) {
        tc_text_add(t, " called %s on %s", tc_disk_call_name(o->disk.call), o->text);
    } else if (call->kind == TC_CALL_VIEW) {
        tc_text_add(t, " entered ");
        tc_text_view(t, protocol, o->view.view);
    } else {
        tc_text_add(t, " %s ", call->kind == TC_CALL_DECIDE ? "decided" : "caught up to");
        tc_text_add(t, "%s", tc_say_sequence(protocol, o->executed.sequence).text);
    }
}

const char *tc_audit_explain_failure(lua_State *L, const char *why, char *text, size_t size)
{
    const struct tc_script *script = tc_script_running(L);
    const struct tc_call *call = script->call;
    lua_Debug caller;
    const struct tc_outline *file = script->audit ? find_caller(L, &caller) : NULL;
    if (!file)
        return why;
    char place[256];
    struct tc_text t = tc_text_begin(place, sizeof place);
    tc_text_add(&t, "at %s:%d", file->name, caller.currentline);
    if (call->message)
        describe_message(&t, script->protocol, call->message);
    else if (call->observation)
        describe_event(&t, script->protocol, call);
    else if (script->routine.has_timed_out)
        tc_text_add(&t, ", after a wait had timed out");
    else if (call->kind == TC_CALL_BEGIN || call->kind == TC_CALL_END)
        tc_text_add(&t, ", when the attack %s", call->kind == TC_CALL_BEGIN ? "began" : "ended");
    t = tc_text_begin(text, size);
    tc_text_shortened(&t, why[0] ? why : "the check failed", size - strlen(place) - sizeof " ()");
    tc_text_add(&t, " (%s)", place);
    return text;
}
