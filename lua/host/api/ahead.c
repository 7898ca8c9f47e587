/* The search begins at the waiting call, and goes outwards through the blocks around it and then through the callers.
 * In each block it looks for work in the remaining text: a check, a fault, a step, a wait for a message, or a call of a
 * helper that has one of these or is not in the text. Ending a fault is no work, since the attack's end does that.
 *
 * Many scripts repeat something for as long as the attack lasts. So the work within a `while` or `repeat` loop does not
 * count, and a fault within a `for` loop counts only until it has been executed once. */
#include "ahead.h"

#include "internal.h"
#include "sites.h"

#include <stdlib.h>

#define HELPERS_MAX    64   /* functions that one search looks into; the text of further ones counts as not known */
#define LOOKUPS_MAX    512  /* called functions that one search looks for in the text; likewise */
#define ENDLESS_ROUNDS 1000 /* a `for` loop up to such a number stands for an endless one */

enum work {
    WORK_NONE,
    WORK_REPEATED, /* a loop may have done it already */
    WORK_DUE
};

struct search {
    struct tc_script *script;
    struct tc_ahead ahead;
    struct tc_position due; /* the first call with WORK_DUE */
    bool has_premise;       /* only checks and steps are work */
    bool is_in_loop;
    bool is_endless; /* nothing further out is ever reached */
    struct tc_position helpers[HELPERS_MAX];
    enum work helper_work[HELPERS_MAX];
    size_t helper_count, lookup_count;
};

/* Whether the script calls premise_open or premise_shown, and so says itself when its faults have done enough. */
static bool has_premise(const struct tc_script *script)
{
    const struct tc_outline *o;
    for (size_t i = 0; (o = tc_sites_get_file(script, i)); i++)
        if (tc_source_uses(&o->source, "premise_open") || tc_source_uses(&o->source, "premise_shown"))
            return true;
    return false;
}

static bool has_outcome(const struct tc_outline *o, uint32_t call, const char *constants)
{
    const uint32_t outcome = tc_outline_find_argument(o, call, 2);
    return tc_outline_is(o, outcome, constants) && tc_outline_is(o, outcome + 1, ", )");
}

bool tc_ahead_can_pass(const struct tc_outline *o, uint32_t call)
{
    return tc_outline_is(o, call, "check") && !has_outcome(o, call, "false 'broken' \"broken\" nil 'open' \"open\"");
}

/* ---- what a call does ---- */

static enum work weigh_site(const struct search *s, const struct tc_site *site)
{
    const struct tc_outline *o = site->outline;
    if (site->is_step || tc_ahead_can_pass(o, site->token))
        return WORK_DUE;
    if (tc_outline_is(o, site->token, "check")) {
        /* A loop that ends only in a failure is a monitor. */
        const bool is_optional = s->ahead.loop.file || has_outcome(o, site->token, "nil 'open' \"open\"");
        return is_optional ? WORK_NONE : WORK_REPEATED;
    }
    if (s->has_premise)
        return WORK_NONE;
    return site->was_executed ? WORK_REPEATED : WORK_DUE;
}

/* A restart only cleans up if the script has stopped something. */
static bool is_cleanup(const struct tc_site *site, const struct tc_site *sites, size_t count)
{
    if (!tc_outline_is(site->outline, site->token, "restart restart_side"))
        return false;
    for (size_t i = 0; i < count; i++)
        if (sites[i].was_executed &&
            tc_outline_is(sites[i].outline, sites[i].token, "kill stop wipe power_off damage restore kill_side"))
            return true;
    return false;
}

/* The first function of the text that has the called name, preferably in the same file. */
static struct tc_position find_helper(const struct search *s, const struct tc_outline *caller, uint32_t call)
{
    char name[TC_NAME_MAX];
    tc_outline_text(caller, call, name);
    size_t next = 0;
    for (const struct tc_outline *o = caller; o; o = tc_sites_get_file(s->script, next++))
        for (uint32_t at = 0; at < o->source.token_count; at++)
            if (tc_outline_is(o, tc_outline_find_function_name(o, at), name))
                return (struct tc_position){o, at};
    return (struct tc_position){0};
}

static enum work weigh_call(struct search *s, const struct tc_outline *o, uint32_t call);

static enum work weigh_helper(struct search *s, struct tc_position helper)
{
    for (size_t i = 0; i < s->helper_count; i++)
        if (s->helpers[i].file == helper.file && s->helpers[i].token == helper.token)
            return s->helper_work[i];
    enum work *most = &s->helper_work[s->helper_count];
    s->helpers[s->helper_count++] = helper;
    for (uint32_t at = helper.token; at < tc_outline_end(helper.file, helper.token); at++) {
        const enum work work = weigh_call(s, helper.file, at);
        *most = work > *most ? work : *most;
    }
    return *most;
}

/* For a call that is neither a site nor a call of a function in the text. */
static bool may_act(const struct tc_outline *o, uint32_t call)
{
    static const char harmless[] = "math string table utf8 ipairs pairs next select tonumber tostring type rawget "
                                   "rawset rawlen rawequal getmetatable setmetatable forward sha256 peer_of is_own "
                                   "has_votes fixed_leader certificate_of phase_word";
    const uint32_t first = tc_outline_find_argument(o, call, 1);
    if (tc_outline_type(o, call - 1) != ':')
        return !tc_outline_is(o, tc_outline_find_start(o, call), harmless);
    if (tc_outline_is(o, call, "await"))
        return tc_outline_type(o, first) == '{';
    if (tc_outline_is(o, call, "after"))
        return !tc_outline_is(o, tc_outline_find_argument(o, call, 2), "function");
    return tc_outline_is(o, call, "intercept") && first != TC_NO_TOKEN && !tc_outline_is(o, first, "nil");
}

/* Whether the call is `resume(c)` after `local resume = pause_for(…)`. */
static bool is_end_of_pause(const struct tc_outline *o, uint32_t call)
{
    return tc_outline_is(o, tc_outline_find_declaration(o, call) + 2, "pause_for");
}

static enum work weigh_call(struct search *s, const struct tc_outline *o, uint32_t call)
{
    if (!tc_outline_is_call(o, call))
        return WORK_NONE;
    const struct tc_site *sites;
    const size_t count = tc_sites_list(s->script, &sites);
    for (size_t i = 0; i < count; i++)
        if (sites[i].outline == o && sites[i].token == call)
            return is_cleanup(&sites[i], sites, count) ? WORK_NONE : weigh_site(s, &sites[i]);
    if (++s->lookup_count > LOOKUPS_MAX)
        return !s->has_premise && may_act(o, call) ? WORK_REPEATED : WORK_NONE;
    const struct tc_position helper = find_helper(s, o, call);
    if (helper.file && s->helper_count < HELPERS_MAX)
        return weigh_helper(s, helper);
    return !s->has_premise && may_act(o, call) && !is_end_of_pause(o, call) ? WORK_REPEATED : WORK_NONE;
}

static void note_work(struct search *s, const struct tc_outline *o, uint32_t at)
{
    const enum work work = s->due.file ? WORK_NONE : weigh_call(s, o, at);
    if (work != WORK_NONE && !s->ahead.work.file)
        s->ahead.work = (struct tc_position){o, at};
    if (work == WORK_DUE)
        s->due = (struct tc_position){o, at};
}

/* ---- blocks ---- */

static uint32_t find_enclosing(const struct tc_outline *o, uint32_t at, const char *words)
{
    do
        at = tc_outline_parent(o, at);
    while (at != TC_NO_TOKEN && !tc_outline_is(o, at, words));
    return at;
}

/* The nearest keyword before `at` in the same block that tells what kind of statement `at` is part of. */
static uint32_t find_keyword(const struct tc_outline *o, uint32_t at)
{
    const uint32_t parent = tc_outline_parent(o, at);
    for (uint32_t before = at; before-- > 0 && before != parent;)
        if (tc_outline_parent(o, before) == parent &&
            tc_outline_is(o, before, "while for do repeat if then else elseif local return"))
            return before;
    return TC_NO_TOKEN;
}

static bool is_loop(const struct tc_outline *o, uint32_t block)
{
    return tc_outline_is(o, block, "repeat") ||
           (tc_outline_is(o, block, "do") && tc_outline_is(o, find_keyword(o, block), "while for"));
}

/* Whether the loop has one of the words, outside of the functions that are defined in it. */
static bool has_exit(const struct tc_outline *o, uint32_t loop, const char *words)
{
    for (uint32_t at = loop; at < tc_outline_end(o, loop); at++)
        if (tc_outline_is(o, at, words) && find_enclosing(o, at, "function") == find_enclosing(o, loop, "function"))
            return true;
    return false;
}

static bool has_endless_head(const struct tc_outline *o, uint32_t loop)
{
    char limit[TC_NAME_MAX];
    if (tc_outline_is(o, loop, "repeat"))
        return tc_outline_is(o, tc_outline_end(o, loop) + 1, "false");
    if (tc_outline_is(o, find_keyword(o, loop), "while"))
        return tc_outline_is(o, loop - 2, "while") && tc_outline_is(o, loop - 1, "true 1");
    return tc_outline_is(o, loop - 1, "huge maxinteger") ||
           (tc_outline_type(o, loop - 1) == 'd' && strtod(tc_outline_text(o, loop - 1, limit), NULL) >= ENDLESS_ROUNDS);
}

static void leave_open_loop(struct search *s, struct tc_position loop)
{
    s->is_in_loop = true;
    s->ahead.loop = loop;
    s->ahead.work = s->due = (struct tc_position){0};
}

/* False: the text after the loop is never reached. */
static bool leave_loop(struct search *s, const struct tc_outline *o, uint32_t loop)
{
    const bool is_endless = has_endless_head(o, loop);
    if (!is_endless && tc_outline_is(o, find_keyword(o, loop), "for")) {
        s->is_in_loop = true;
        s->ahead.work = s->due;
        return true;
    }
    leave_open_loop(s, (struct tc_position){o, loop});
    s->is_endless |= is_endless && !has_exit(o, loop, "break return goto");
    return !is_endless || has_exit(o, loop, "break goto");
}

/* The loop that has the token in its condition; TC_NO_TOKEN: none. After `until`, only the same line counts. */
static uint32_t find_loop_of_condition(const struct tc_outline *o, uint32_t at)
{
    const uint32_t keyword = find_keyword(o, at), until = tc_outline_end(o, keyword);
    if (tc_outline_is(o, keyword, "repeat") && tc_outline_line(o, until) == tc_outline_line(o, at))
        return keyword;
    if (!tc_outline_is(o, keyword, "while"))
        return TC_NO_TOKEN;
    while (tc_outline_type(o, at) && !tc_outline_is(o, at, "do"))
        at = tc_outline_end(o, at) + 1;
    return at;
}

/* Looks through the text after `from` in its group, except for other branches of an `if`. False: it returns. */
static bool search_rest(struct search *s, const struct tc_outline *o, uint32_t from)
{
    const uint32_t group = tc_outline_parent(o, from);
    bool is_in_condition = false, has_return = tc_outline_is(o, find_keyword(o, from), "return");
    for (uint32_t at = tc_outline_end(o, from) + 1; at < tc_outline_end(o, group); at++) {
        if (tc_outline_parent(o, at) == group && !is_in_condition) {
            if (tc_outline_is(o, at, "else elseif"))
                break;
            is_in_condition = tc_outline_is(o, at, "then");
            has_return |= tc_outline_is(o, at, "return");
        }
        note_work(s, o, at);
    }
    return !has_return;
}

/* Whether the function goes back to the wait by calling itself, or with `goto`. */
static bool has_way_back(const struct tc_outline *o, uint32_t function, uint32_t wait)
{
    char name[TC_NAME_MAX], label[TC_NAME_MAX];
    tc_outline_text(o, tc_outline_find_function_name(o, function), name);
    for (uint32_t at = wait + 1; at < tc_outline_end(o, function); at++) {
        if (tc_outline_is(o, at, name) && tc_outline_is_call(o, at) && !tc_outline_is_member(o, at))
            return true;
        if (!tc_outline_is(o, at, "goto"))
            continue;
        tc_outline_text(o, at + 1, label);
        for (uint32_t before = function; before < wait; before++)
            if (tc_outline_is(o, before, label) && tc_outline_type(o, before - 2) == ':')
                return true;
    }
    return false;
}

/* `arguments` is the first token of the arguments of the waiting call. */
static void search_function(struct search *s, const struct tc_outline *o, uint32_t arguments)
{
    const uint32_t function = find_enclosing(o, arguments, "function");
    bool is_reached = true;
    for (uint32_t at = arguments; at != function; at = tc_outline_parent(o, at)) {
        if (at != arguments && tc_outline_is(o, at, "( {")) /* as in c:check("name", c:await(…)) */
            note_work(s, o, at - 1);
        const uint32_t loop = is_loop(o, at) ? at : find_loop_of_condition(o, at);
        if (loop != TC_NO_TOKEN) {
            is_reached = is_reached && leave_loop(s, o, loop);
            at = loop > at ? loop : at;
        }
        is_reached = is_reached && search_rest(s, o, at);
    }
    if (has_way_back(o, function, arguments))
        leave_open_loop(s, (struct tc_position){o, function});
}

/* The first token of the arguments of the call at which the frame stands. Lua tells only the line and, for most calls,
 * the name. Of several such calls the last is taken, so that nothing counts as unreached that may have been done. */
static uint32_t find_waiting_call(const struct tc_outline *o, const lua_Debug *frame, const char *callee)
{
    uint32_t named = TC_NO_TOKEN, outermost = TC_NO_TOKEN;
    for (uint32_t at = 0; at < o->source.token_count; at++) {
        if (!tc_outline_is_on_line(o, at, (uint32_t)frame->currentline))
            continue;
        const bool is_computed = tc_outline_is(o, at, ") ]") && tc_outline_type(o, at + 1) == '(';
        const uint32_t last_line = tc_outline_line(o, tc_outline_end(o, find_enclosing(o, at, "function")));
        if (!(is_computed || tc_outline_is_call(o, at)) || last_line != (uint32_t)frame->lastlinedefined)
            continue;
        if (callee && tc_outline_is(o, at, callee))
            named = at + 1;
        if (outermost == TC_NO_TOKEN || at >= tc_outline_end(o, outermost))
            outermost = at + 1;
    }
    return named != TC_NO_TOKEN ? named : outermost;
}

struct tc_ahead tc_ahead_find(struct tc_script *script)
{
    const struct tc_routine *routine = &script->routine;
    struct search s = {.script = script, .has_premise = has_premise(script)};
    const char *callee = NULL;
    lua_Debug frame;
    for (int level = 0; !s.is_endless && lua_getstack(routine->thread, level, &frame); level++) {
        lua_getinfo(routine->thread, "Sln", &frame);
        const struct tc_outline *o = tc_sites_find_file(script, &frame);
        const uint32_t arguments = o ? find_waiting_call(o, &frame, callee) : TC_NO_TOKEN;
        callee = frame.name;
        if (arguments == TC_NO_TOKEN)
            continue;
        if (!s.ahead.wait.file)
            s.ahead.wait = (struct tc_position){o, arguments - 1};
        search_function(&s, o, arguments);
    }
    const bool needs_event = routine->awaited != TC_AWAITS_TIME && routine->awaited != TC_AWAITS_CONDITION &&
                             routine->deadline_ns == TC_NEVER_NS;
    s.ahead.is_unfinished = s.ahead.work.file || (s.ahead.wait.file && needs_event && !s.is_in_loop && !s.has_premise);
    return s.ahead;
}
