/* A call such as x:drop(…) may be a step, or a method of one of the script's own objects. If the text defines no method
 * of that name, x can only be the context. Otherwise x must be recognizable as the context. */
#include "sites.h"

#include "frame.h"
#include "internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Further files and sites work as usual, but are not known here. */
#define FILES_MAX 64
#define SITES_MAX 1024

struct tc_sites {
    struct tc_outline *files[FILES_MAX];
    size_t file_count;
    struct tc_site *all; /* the listed ones come first */
    size_t count, listed_count, executed_count;
    char nil_key[TC_NAME_MAX];
};

static const char *const verdicts[] = {"drop", "delay", "duplicate", "reorder", "replace", "hold", "corrupt", NULL};
static const char *const steps[] = {"drop",  "hold",       "release", "delay", "reorder", "duplicate",
                                    "forge", "equivocate", "given",   "must",  "never",   NULL};
static const char *const other_methods[] = {"check", "flood", "break_handshake", NULL};

static const char *find_name(const struct tc_outline *o, uint32_t at, const char *const *names)
{
    while (*names && !tc_outline_is(o, at, *names))
        names++;
    return *names;
}

static bool has_table_argument(const struct tc_outline *o, uint32_t call)
{
    return tc_outline_type(o, tc_outline_find_argument(o, call, 1)) == '{';
}

/* The name of the site that the call may be; NULL: it is none. */
static const char *find_site_name(const struct tc_outline *o, uint32_t call)
{
    char text[TC_NAME_MAX];
    if (!tc_outline_is_member(o, call)) {
        const char *verdict = find_name(o, call, verdicts);
        return verdict && tc_outline_find_declaration(o, call) == TC_NO_TOKEN ? verdict : NULL;
    }
    if (tc_outline_type(o, call - 1) != ':' || tc_outline_find_argument(o, call, 1) == TC_NO_TOKEN)
        return NULL;
    if (tc_outline_is(o, call, "release") && !has_table_argument(o, call))
        return NULL;
    if (find_name(o, call, steps))
        return find_name(o, call, steps);
    const enum tc_verb verb = tc_verb_parse(tc_outline_text(o, call, text));
    if (tc_verb_is_op(verb) && !tc_action_has(verb, TC_ENDS_FAULT) && verb != TC_WATCH_WRITES && verb != TC_BACK_UP)
        return tc_action_name(verb);
    return find_name(o, call, other_methods);
}

/* Whether the name may get a function there, as a member of a table. */
static bool is_method_definition(const struct tc_outline *o, uint32_t at)
{
    if (!tc_outline_is_member(o, at) && tc_outline_type(o, tc_outline_parent(o, at)) != '{')
        return false;
    return tc_outline_is_definition(o, at) || (tc_outline_is_assigned(o, at) && tc_outline_type(o, at + 2) == 'n' &&
                                               !tc_outline_is(o, at + 2, "true false nil"));
}

/* Whether the name is read there, other than to export it as in `name = name`. */
static bool is_use(const struct tc_outline *o, uint32_t at)
{
    char name[TC_NAME_MAX];
    if (tc_outline_is_definition(o, at) || tc_outline_is_assigned(o, at))
        return false;
    return !tc_outline_is_assigned(o, at - 2) || !tc_outline_is(o, at - 2, tc_outline_text(o, at, name));
}

static bool has_token(const struct tc_sites *sites, const char *name, bool (*fits)(const struct tc_outline *, uint32_t))
{
    for (size_t i = 0; i < sites->file_count; i++)
        for (uint32_t at = 0; at < sites->files[i]->source.token_count; at++)
            if (tc_outline_is(sites->files[i], at, name) && fits(sites->files[i], at))
                return true;
    return false;
}

/* Whether the name is a parameter called c, or the first parameter of a handler. */
static bool is_context(const struct tc_outline *o, uint32_t at)
{
    char name[TC_NAME_MAX];
    if (tc_outline_is_member(o, at))
        return false;
    const uint32_t declared = tc_outline_find_declaration(o, at), list = tc_outline_parent(o, declared);
    if (tc_outline_type(o, list) != '(')
        return false;
    tc_outline_text(o, tc_outline_find_function_name(o, tc_outline_parent(o, list)), name);
    const bool is_handler = strcmp(name, "run") == 0 || strncmp(name, "on_", 3) == 0;
    return tc_outline_is(o, at, "c") || (is_handler && declared == list + 1);
}

/* A module may serve several scripts, each of which uses only some of its functions. */
static bool is_in_unused_function(const struct tc_sites *sites, const struct tc_site *site)
{
    char name[TC_NAME_MAX];
    const struct tc_outline *o = site->outline;
    uint32_t outermost = TC_NO_TOKEN;
    for (uint32_t at = site->token; at != TC_NO_TOKEN; at = tc_outline_parent(o, at))
        if (tc_outline_is(o, at, "function"))
            outermost = at;
    tc_outline_text(o, tc_outline_find_function_name(o, outermost), name);
    return name[0] && strcmp(name, "run") != 0 && strncmp(name, "on_", 3) != 0 && !has_token(sites, name, is_use);
}

static bool is_listed(const struct tc_sites *sites, const struct tc_site *site)
{
    if (site->outline != sites->files[0] && is_in_unused_function(sites, site))
        return false;
    if (!tc_outline_is_member(site->outline, site->token) || is_context(site->outline, site->token - 2))
        return true;
    if (site->is_step && !has_table_argument(site->outline, site->token))
        return false;
    /* The modules that `require` loads have objects with such methods, too. */
    return !has_token(sites, site->name, is_method_definition) && !has_token(sites, "require", tc_outline_is_call);
}

static int compare_sites(const void *left, const void *right)
{
    const struct tc_site *a = left, *b = right;
    return a->is_listed != b->is_listed ? b->is_listed - a->is_listed : (int)a->order - (int)b->order;
}

/* False: out of memory. */
static bool add_sites(struct tc_sites *sites, const struct tc_outline *o)
{
    for (uint32_t at = 0; at < o->source.token_count && sites->count < SITES_MAX; at++) {
        const char *name = tc_outline_is_call(o, at) ? find_site_name(o, at) : NULL;
        if (!name)
            continue;
        struct tc_site *grown = realloc(sites->all, (sites->count + 1) * sizeof *grown);
        if (!grown)
            return false;
        sites->all = grown;
        grown[sites->count] = (struct tc_site){.file = o->name,
                                               .line = tc_outline_line(o, at),
                                               .name = name,
                                               .is_step = tc_outline_is_member(o, at) && find_name(o, at, steps),
                                               .outline = o,
                                               .token = at,
                                               .first_line = tc_outline_line(o, tc_outline_find_start(o, at)),
                                               .last_line = tc_outline_line(o, at + 1),
                                               .order = (uint32_t)sites->count};
        sites->count++;
    }
    sites->listed_count = 0;
    for (size_t i = 0; i < sites->count; i++) { /* the new file may define or use a name of an earlier one */
        sites->all[i].is_listed = is_listed(sites, &sites->all[i]);
        sites->listed_count += sites->all[i].is_listed;
    }
    if (sites->count > 0)
        qsort(sites->all, sites->count, sizeof *sites->all, compare_sites);
    return true;
}

/* False: out of memory. */
static bool add_file(struct tc_sites *sites, const char *path)
{
    struct tc_error ignored = {0}; /* it is reported when the file is loaded */
    for (size_t i = 0; i < sites->file_count; i++)
        if (strcmp(sites->files[i]->source.path, path) == 0)
            return true;
    struct tc_outline *o = malloc(sizeof *o);
    if (!o)
        return false;
    const int rc = tc_outline_read(path, o, &ignored);
    if (rc || sites->file_count == FILES_MAX) {
        tc_outline_free(o);
        free(o);
        return rc != TC_EMEMORY;
    }
    sites->files[sites->file_count++] = o;
    return add_sites(sites, o);
}

int tc_sites_add_file(struct tc_script *script, const char *path, struct tc_error *err)
{
    if (!script->sites)
        script->sites = calloc(1, sizeof *script->sites);
    if (!script->sites || !add_file(script->sites, path))
        return tc_error_set(err, TC_EMEMORY, "%s: out of memory", path);
    return 0;
}

void tc_sites_free(struct tc_script *script)
{
    struct tc_sites *sites = script->sites;
    if (!sites)
        return;
    for (size_t i = 0; i < sites->file_count; i++) {
        tc_outline_free(sites->files[i]);
        free(sites->files[i]);
    }
    free(sites->all);
    free(sites);
    script->sites = NULL;
}

size_t tc_sites_list(struct tc_script *script, const struct tc_site **sites)
{
    *sites = NULL;
    if (!script->sites || tc_frame_is(script, TC_FRAME_PROBE) || tc_frame_is(script, TC_FRAME_SCHEDULE))
        return 0;
    *sites = script->sites->all;
    return script->sites->listed_count;
}

const struct tc_outline *tc_sites_get_file(const struct tc_script *script, size_t index)
{
    return script->sites && index < script->sites->file_count ? script->sites->files[index] : NULL;
}

const struct tc_outline *tc_sites_find_file(const struct tc_script *script, const lua_Debug *function)
{
    const struct tc_outline *o;
    for (size_t i = 0; (o = tc_sites_get_file(script, i)); i++)
        if (function->source[0] == '@' && strcmp(function->source + 1, o->source.chunk) == 0)
            return o;
    return NULL;
}

/* Whether the site is a check whose text spells out another name than the running c:check has. */
static bool is_other_check(lua_State *L, const struct tc_site *site)
{
    char written[TC_NAME_MAX], called[TC_NAME_MAX];
    if (strcmp(site->name, "check") != 0 || !tc_outline_is(site->outline, site->token + 3, ","))
        return false;
    const char quote = tc_outline_text(site->outline, site->token + 2, written)[0];
    snprintf(called, sizeof called, "%c%s%c", quote, lua_tostring(L, 2), quote);
    const bool is_plain =
        (quote == '"' || quote == '\'') && !strchr(written, '\\') && strlen(written) < TC_NAME_MAX - 1;
    return is_plain && strcmp(written, called) != 0;
}

/* Lua keeps the caller's frame during a tail call of a C function, so `return drop()` has its line too. */
void tc_sites_mark(lua_State *L, const char *name)
{
    const struct tc_script *script = tc_script_of(L);
    struct tc_sites *sites = script ? script->sites : NULL;
    lua_Debug caller;
    if (!sites || sites->executed_count == sites->count || !lua_getstack(L, 1, &caller))
        return;
    lua_getinfo(L, "l", &caller);
    const uint32_t line = (uint32_t)caller.currentline;
    for (struct tc_site *site = sites->all; site < sites->all + sites->count; site++) {
        if (site->was_executed || line < site->first_line || line > site->last_line || strcmp(site->name, name) != 0)
            continue;
        lua_getinfo(L, "S", &caller);
        site->was_executed = tc_sites_find_file(script, &caller) == site->outline && !is_other_check(L, site);
        sites->executed_count += site->was_executed;
    }
}

size_t tc_sites_count_executed(const struct tc_script *script)
{
    return script->sites ? script->sites->executed_count : 0;
}

bool tc_sites_is_alternative(const struct tc_script *script, const struct tc_site *site)
{
    const struct tc_outline *text = site->outline;
    const struct tc_sites *sites = script->sites;
    uint32_t branch = site->token;
    for (uint32_t at = site->token; at < tc_outline_end(text, site->token + 1); at++)
        if (tc_outline_is(text, at, "optional"))
            return true;
    while (branch != TC_NO_TOKEN && !tc_outline_is(text, branch, "if"))
        branch = tc_outline_parent(text, branch);
    uint32_t body = branch;
    while (body < site->token && !tc_outline_is(text, body, "then"))
        body++;
    for (const struct tc_site *s = sites->all; branch != TC_NO_TOKEN && s < sites->all + sites->listed_count; s++)
        if (s->was_executed && (site->is_step || s->name == site->name) && s->outline == text && s->token > body &&
            s->token < tc_outline_end(text, branch))
            return true;
    return false;
}

/* The call of the method on this line; TC_NO_TOKEN: there is none, or more than one. */
static uint32_t find_only_call(const struct tc_outline *o, const char *name, uint32_t line)
{
    uint32_t found = TC_NO_TOKEN;
    for (uint32_t at = 1; at < o->source.token_count; at++) {
        if (o->source.tokens[at - 1].type != ':' || !tc_outline_is(o, at, name) || !tc_outline_is_on_line(o, at, line))
            continue;
        if (found != TC_NO_TOKEN)
            return TC_NO_TOKEN;
        found = at;
    }
    return found;
}

/* Whether the table on top, which is written from this token on, has fewer entries than its text. */
static bool is_list_short(lua_State *L, const struct tc_outline *o, uint32_t list)
{
    int count = 0;
    for (lua_pushnil(L); lua_next(L, -2); lua_pop(L, 1))
        count++;
    return tc_outline_type(o, list) == '{' && tc_outline_find_entry(o, list, count + 1) != TC_NO_TOKEN;
}

const char *tc_sites_find_nil_key(lua_State *L, const char *name, int argument)
{
    const struct tc_script *script = tc_script_of(L);
    lua_Debug caller;
    if (!script || !lua_istable(L, argument) || !lua_getstack(L, 1, &caller) || !lua_getinfo(L, "Sl", &caller))
        return NULL;
    const struct tc_outline *o = tc_sites_find_file(script, &caller);
    if (!o)
        return NULL;
    const uint32_t call = find_only_call(o, name, (uint32_t)caller.currentline);
    uint32_t table = tc_outline_find_argument(o, call, argument - 1);
    if (tc_outline_type(o, table) == 'n' && tc_outline_is(o, table + 1, ", )")) { /* local pattern = { … } */
        const uint32_t declared = tc_outline_find_declaration(o, table);
        table = declared != TC_NO_TOKEN && tc_outline_is(o, declared - 1, "local") ? declared + 2 : TC_NO_TOKEN;
    }
    if (tc_outline_type(o, table) != '{')
        return NULL;
    uint32_t entry;
    for (int nth = 1; (entry = tc_outline_find_entry(o, table, nth)) != TC_NO_TOKEN; nth++) {
        const bool has_key = tc_outline_is_assigned(o, entry);
        if (tc_outline_is(o, has_key ? entry + 2 : entry, "nil ["))
            continue;
        const char *key = has_key ? tc_outline_text(o, entry, script->sites->nil_key) : "1";
        const int type = has_key ? lua_getfield(L, argument, key) : lua_rawgeti(L, argument, 1);
        const bool is_short = type == LUA_TTABLE && is_list_short(L, o, has_key ? entry + 2 : entry);
        lua_pop(L, 1);
        if (type == LUA_TNIL || is_short)
            return key;
    }
    return NULL;
}

static bool can_return_true(const struct tc_outline *o, uint32_t function)
{
    const uint32_t end = tc_outline_end(o, function);
    for (uint32_t at = function; at < end; at++)
        if (tc_outline_is(o, at, "return") && !tc_outline_is(o, at + 1, "false nil end else elseif ;"))
            return true;
    return tc_outline_type(o, function + 2) == ')' && end <= function + 5;
}

/* Whether the name at `at` is a local variable that is declared with the result of c:given or c:must. */
static bool is_match(const struct tc_outline *o, uint32_t at)
{
    return !tc_outline_is_member(o, at) && tc_outline_is(o, tc_outline_find_declaration(o, at) + 4, "given must");
}

/* Whether the name at `at` is `key` of a match or of the context, or a local variable that is declared with it. */
static bool is_relative(const struct tc_outline *o, uint32_t at, const char *key)
{
    if (tc_outline_type(o, at) == 'n' && !tc_outline_is_member(o, at))
        at = tc_outline_find_declaration(o, at) + 4;
    if (tc_outline_is(o, at, "given must"))
        return tc_outline_is(o, tc_outline_end(o, at + 1) + 2, key);
    return tc_outline_is(o, at, key) && tc_outline_is_member(o, at) && (is_match(o, at - 2) || is_context(o, at - 2));
}

/* Whether the function reads `key` both of its own argument, and as a number that counts from the slot under test. */
static bool mixes_numbers(const struct tc_outline *o, uint32_t function, const char *key)
{
    bool has_real = false, has_relative = false;
    for (uint32_t at = function; at < tc_outline_end(o, function); at++) {
        const bool is_key = tc_outline_is(o, at, key) && tc_outline_is_member(o, at);
        has_real |=
            is_key && tc_outline_parent(o, tc_outline_parent(o, tc_outline_find_declaration(o, at - 2))) == function;
        has_relative |= is_relative(o, at, key);
    }
    return has_real && has_relative;
}

void tc_sites_check_condition(lua_State *L, int index, const char *verb, bool may_mix)
{
    lua_Debug f;
    lua_pushvalue(L, index);
    lua_getinfo(L, ">S", &f);
    const struct tc_outline *o = tc_sites_find_file(tc_script_of(L), &f);
    for (uint32_t at = 0; o && at < o->source.token_count && (int)tc_outline_line(o, at) <= f.linedefined; at++) {
        if ((int)tc_outline_line(o, at) != f.linedefined || !tc_outline_is(o, at, "function") ||
            (int)tc_outline_line(o, tc_outline_end(o, at)) != f.lastlinedefined)
            continue;
        if (!can_return_true(o, at))
            luaL_error(L, "%s: the function can never be true. Write `return` before its condition", verb);
        const char *key = may_mix && mixes_numbers(o, at, "view") ? "view" : "sequence";
        if (may_mix && mixes_numbers(o, at, key))
            luaL_error(L,
                       "%s: `where` mixes a message's real %s with one that counts from the slot under test. Compare "
                       "with first.message.%s, or write %s = first.%s in the pattern",
                       verb, key, key, key, key);
    }
}

/* Whether the value on top is a table without a metatable. The match that a step returns has one. */
static bool is_plain_table(lua_State *L)
{
    if (!lua_getmetatable(L, -1))
        return lua_istable(L, -1);
    lua_pop(L, 1);
    return false;
}

void tc_sites_check_result(lua_State *L, const char *name)
{
    const struct tc_script *script = tc_script_of(L);
    lua_remove(L, lua_isnil(L, -2) ? -2 : -1); /* in `return nil, why`, the second result tells of a failure */
    if (is_plain_table(L) || lua_isboolean(L, -1) || lua_isstring(L, -1) || luaL_testudata(L, -1, TC_META_VERDICT))
        luaL_error(L, "%s:%d: `%s` returned %s, but its result is no verdict. Write c:check(\"name\", condition)",
                   script->source.chunk, (int)tc_source_line(&script->source, name, script->box.declared_line), name,
                   tc_lua_found(L, -1));
    lua_pop(L, 1);
}
