/* Checks the declarations of an attack when it is loaded; errors name the line. */
#include "api.h"
#include "internal.h"

#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEYS_MAX 32

/* In the order of enum tc_call_kind. */
static const char *const handlers[TC_CALL_COUNT] = {"on_start", "on_message", "on_hear", "on_decide",   "on_view",
                                                    "on_timer", "on_phase",   "on_end",  "on_transfer", "on_write"};

static int report_mistake(struct tc_script *script, struct tc_error *err, const char *key, const char *expected,
                          int found)
{
    lua_State *L = script->box.L;
    uint32_t line = tc_source_line(&script->source, key, script->box.declared_line);
    tc_error_set(err, TC_EUSAGE, "%s:%u: %s: expected %s, found %s", script->source.chunk, line, key, expected,
                 tc_lua_found(L, found));
    return TC_EUSAGE;
}

static int check_attack_keys(struct tc_script *script, struct tc_error *err)
{
    lua_State *L = script->box.L;
    const char *keys[KEYS_MAX];
    size_t key_count = tc_api_names(TC_API_ATTACK, keys, KEYS_MAX);
    key_count += tc_api_names(TC_API_HANDLER, keys + key_count, KEYS_MAX - key_count);
    lua_pushnil(L);
    while (tc_lua_next(L, script->at_attack)) {
        lua_pop(L, 1);
        const char *name = lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : NULL;
        bool known = false;
        for (size_t i = 0; name && i < key_count; i++)
            known |= strcmp(name, keys[i]) == 0;
        if (known)
            continue;
        const char *near = name ? tc_lua_nearest(name, keys, key_count) : NULL;
        uint32_t line = tc_source_line(&script->source, name ? name : "", script->box.declared_line);
        return tc_error_set(err, TC_EUSAGE, "%s:%u: unknown key '%s' in an attack%s%s%s", script->source.chunk, line,
                            name ? name : "(not a string)", near ? "; did you mean '" : "", near ? near : "",
                            near ? "'?" : "");
    }
    return 0;
}

/* Copies a string of the attack into a buffer; `needed`: it is an error if it is missing. */
static int read_attack_text(struct tc_script *script, const char *key, bool needed, char *to, size_t size,
                            struct tc_error *err)
{
    lua_State *L = script->box.L;
    int type = lua_getfield(L, script->at_attack, key);
    if (type == LUA_TSTRING)
        snprintf(to, size, "%s", lua_tostring(L, -1));
    else if (type != LUA_TNIL || needed)
        return report_mistake(script, err, key, "a string", lua_gettop(L));
    lua_pop(L, 1);
    return 0;
}

/* Copies a list of strings, if there is one, into `count` buffers of `size` bytes. */
static int read_strings(struct tc_script *script, const char *key, char *to, size_t size, size_t most, uint32_t *count,
                        struct tc_error *err)
{
    lua_State *L = script->box.L;
    const int type = lua_getfield(L, script->at_attack, key);
    if (type != LUA_TNIL && type != LUA_TTABLE)
        return report_mistake(script, err, key, "a list of strings", lua_gettop(L));
    const size_t found = type == LUA_TTABLE ? lua_rawlen(L, -1) : 0;
    if (found > most)
        return tc_error_set(err, TC_EUSAGE, "%s:%u: %s: expected at most %zu, found %zu", script->source.chunk,
                            tc_source_line(&script->source, key, script->box.declared_line), key, most, found);
    for (size_t i = 0; i < found; i++) {
        if (lua_rawgeti(L, -1, (lua_Integer)i + 1) != LUA_TSTRING)
            return report_mistake(script, err, key, "a list of strings", lua_gettop(L));
        snprintf(to + size * (*count)++, size, "%s", lua_tostring(L, -1));
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
    return 0;
}

static int read_needs(struct tc_script *script, struct tc_error *err)
{
    struct tc_script_info *info = &script->info;
    const int rc = read_strings(script, "needs", info->needs[0], sizeof info->needs[0],
                                sizeof info->needs / sizeof info->needs[0], &info->need_count, err);
    for (uint32_t i = 0; rc == 0 && i < info->need_count; i++) {
        if (tc_script_is_need(info->needs[i]))
            continue;
        lua_pushstring(script->box.L, info->needs[i]);
        return report_mistake(script, err, "needs", "\"KIND in KIND\", \"PHASE votes\" or \"parent\"", -1);
    }
    return rc;
}

/* One kind; with a question mark, protocols that lack it will do, too. */
static bool add_kind(struct tc_script_info *info, const char *word)
{
    char name[32];
    const size_t len = strlen(word);
    const bool is_optional = len > 1 && len < sizeof name && word[len - 1] == '?';
    snprintf(name, sizeof name, "%.*s", (int)(is_optional ? len - 1 : len), word);
    const int kind = tc_kind_parse(name);
    if (kind < 0)
        return false;
    info->kinds |= 1u << kind;
    info->kinds_optional |= is_optional ? 1u << kind : 0;
    return true;
}

/* kinds = { "propose", "vote" }, or "all". Required only with on_message or on_hear; `run` gets all by default. */
static int read_kinds(struct tc_script *script, struct tc_error *err)
{
    lua_State *L = script->box.L;
    static const char expected[] = "a list of kinds (request, propose, vote, certificate, new_view, view_change, "
                                   "checkpoint, reply, sync, other), or \"all\"";
    int type = lua_getfield(L, script->at_attack, "kinds");
    const bool is_unlimited = type == LUA_TNIL && script->has_run;
    if (is_unlimited || (type == LUA_TSTRING && strcmp(lua_tostring(L, -1), "all") == 0)) {
        script->info.kinds = TC_SCRIPT_KINDS_ALL;
    } else if (type == LUA_TTABLE) {
        size_t count = lua_rawlen(L, -1);
        for (size_t i = 1; i <= count; i++) {
            if (lua_rawgeti(L, -1, (lua_Integer)i) != LUA_TSTRING || !add_kind(&script->info, lua_tostring(L, -1)))
                return report_mistake(script, err, "kinds", expected, lua_gettop(L));
            lua_pop(L, 1);
        }
    } else if (type != LUA_TNIL || script->at_handler[TC_CALL_MESSAGE] || script->at_handler[TC_CALL_HEAR]) {
        return report_mistake(script, err, "kinds", expected, lua_gettop(L));
    }
    lua_pop(L, 1);
    return 0;
}

static int read_handlers(struct tc_script *script, struct tc_error *err)
{
    lua_State *L = script->box.L;
    for (int call = 0; call < TC_CALL_COUNT; call++) {
        int type = lua_getfield(L, script->at_attack, handlers[call]);
        if (type == LUA_TFUNCTION) {
            script->at_handler[call] = lua_gettop(L); /* it stays on the stack */
            continue;
        }
        if (type != LUA_TNIL)
            return report_mistake(script, err, handlers[call], "a function", lua_gettop(L));
        lua_pop(L, 1);
    }
    int type = lua_getfield(L, script->at_attack, "run");
    if (type != LUA_TNIL && type != LUA_TFUNCTION)
        return report_mistake(script, err, "run", "a function", lua_gettop(L));
    script->has_run = type == LUA_TFUNCTION;
    lua_pop(L, 1);
    type = lua_getfield(L, script->at_attack, "traitors");
    if (type != LUA_TNIL && type != LUA_TFUNCTION && type != LUA_TTABLE && type != LUA_TSTRING)
        return report_mistake(script, err, "traitors", "a function that returns a list of nodes, or a list",
                              lua_gettop(L));
    lua_pop(L, 1);
    return 0;
}

static enum tc_expect describe_expected(lua_State *L, int table, const char *name)
{
    enum tc_expect expect = TC_EXPECT_UNSET;
    if (lua_getfield(L, table, name) != LUA_TNIL)
        expect = lua_toboolean(L, -1) ? TC_EXPECT_YES : TC_EXPECT_NO;
    lua_pop(L, 1);
    return expect;
}

static int read_attack_expect(struct tc_script *script, struct tc_error *err)
{
    lua_State *L = script->box.L;
    struct tc_script_info *info = &script->info;
    info->expect_safety = info->expect_liveness = info->expect_evidence = TC_EXPECT_UNSET;
    int type = lua_getfield(L, script->at_attack, "expect");
    if (type == LUA_TTABLE) {
        int table = lua_gettop(L);
        info->expect_safety = describe_expected(L, table, "safety");
        info->expect_liveness = describe_expected(L, table, "liveness");
        info->expect_evidence = describe_expected(L, table, "evidence");
    } else if (type != LUA_TNIL) {
        return report_mistake(script, err, "expect", "a table like { safety = true, evidence = true }", lua_gettop(L));
    }
    lua_getfield(L, script->at_attack, "always");
    script->handler.always = lua_toboolean(L, -1);
    lua_pop(L, 2);
    return 0;
}

static int read_attack_phases(struct tc_script *script, struct tc_error *err)
{
    static const char expected[] = "a table like { before = 1, during = 5, after = 1 }, of 0 to 86,400 seconds";
    lua_State *L = script->box.L;
    const int type = lua_getfield(L, script->at_attack, "phases"), table = lua_gettop(L);
    if (type != LUA_TNIL && type != LUA_TTABLE)
        return report_mistake(script, err, "phases", expected, table);
    for (int phase = 0; phase < TC_RUN_ENDED; phase++) {
        script->info.phase_ns[phase] = TC_NEVER_NS;
        if (type == LUA_TNIL || lua_getfield(L, table, tc_run_phase_name((enum tc_run_phase)phase)) == LUA_TNIL)
            continue;
        const double seconds = lua_type(L, -1) == LUA_TNUMBER ? lua_tonumber(L, -1) : -1;
        if (!(seconds >= 0 && seconds <= 86400))
            return report_mistake(script, err, "phases", expected, lua_gettop(L));
        script->info.phase_ns[phase] = tc_lua_seconds(L, -1);
    }
    lua_settop(L, table - 1);
    return 0;
}

static int read_attack_savings(struct tc_script *script, struct tc_error *err)
{
    lua_State *L = script->box.L;
    const int type = lua_getfield(L, script->at_attack, "pace");
    const double seconds = type == LUA_TNUMBER ? lua_tonumber(L, -1) : -1;
    if (type != LUA_TNIL && !(seconds > 0 && seconds <= 3600))
        return report_mistake(script, err, "pace", "more than 0 and at most 3,600 seconds", lua_gettop(L));
    script->info.pace_ns = type == LUA_TNIL ? 0 : tc_lua_seconds(L, -1);
    if (lua_getfield(L, script->at_attack, "brief") != LUA_TNIL && !lua_isboolean(L, -1))
        return report_mistake(script, err, "brief", "true or false", lua_gettop(L));
    script->info.is_brief = lua_toboolean(L, -1);
    lua_pop(L, 2);
    return 0;
}

/* ---- arguments ---- */

static bool is_in_range(const struct tc_script_arg *arg, double value)
{
    return !(arg->has_min && value < arg->min) && !(arg->has_max && value > arg->max);
}

/* "from 0 to 1", "0 or more", "at most 1" */
static const char *describe_range(const struct tc_script_arg *arg, char text[static 96])
{
    if (arg->has_min && arg->has_max)
        snprintf(text, 96, "from %.14g to %.14g", arg->min, arg->max);
    else if (arg->has_min)
        snprintf(text, 96, "%.14g or more", arg->min);
    else
        snprintf(text, 96, "at most %.14g", arg->max);
    return text;
}

/* Reads min and max of the declaration at `table`, whose default is at `given`. Returns what is wrong with them, or
 * NULL. */
static const char *read_range(lua_State *L, int table, int given, struct tc_script_arg *arg)
{
    static const char *const bounds[] = {"min", "max"};
    for (int i = 0; i < 2; i++) {
        int type = lua_getfield(L, table, bounds[i]);
        double bound = type == LUA_TNUMBER ? lua_tonumber(L, -1) : 0;
        lua_pop(L, 1);
        if (type == LUA_TNIL)
            continue;
        if (type != LUA_TNUMBER || lua_type(L, given) != LUA_TNUMBER || !isfinite(bound))
            return "min and max that are numbers, of a number";
        *(i ? &arg->has_max : &arg->has_min) = true;
        *(i ? &arg->max : &arg->min) = bound;
    }
    if (lua_type(L, given) == LUA_TNUMBER && !is_in_range(arg, lua_tonumber(L, given)))
        return "a default between min and max";
    return NULL;
}

/* Reads `timers` or `starts` of the declaration at `table`. False: it is no fitting number. */
static bool read_multiple(lua_State *L, int table, const char *key, double *to)
{
    const int type = lua_getfield(L, table, key);
    *to = type == LUA_TNUMBER ? lua_tonumber(L, -1) : 0;
    lua_pop(L, 1);
    return type == LUA_TNIL || (*to > 0 && *to <= 1000);
}

/* args = { share = { 1/2, "help" } }: stores the defaults in tc.args, and name, text and help in info, sorted by
 * name. */
static int declare_args(struct tc_script *script, struct tc_error *err)
{
    lua_State *L = script->box.L;
    struct tc_script_info *info = &script->info;
    lua_newtable(L);
    int values = lua_gettop(L);
    int type = lua_getfield(L, script->at_attack, "args");
    if (type != LUA_TNIL && type != LUA_TTABLE)
        return report_mistake(script, err, "args", "a table like { share = { 1/2, \"what it is\" } }", lua_gettop(L));
    int table = lua_gettop(L);
    size_t count = type == LUA_TTABLE ? tc_lua_keys(L, table) : 0;
    if (count > TC_SCRIPT_ARGS_MAX)
        return tc_error_set(err, TC_EUSAGE, "%s: more than %d arguments", script->source.chunk, TC_SCRIPT_ARGS_MAX);
    for (size_t i = 1; i <= count; i++) {
        char path[TC_NAME_MAX + 8];
        lua_rawgeti(L, table + 1, (lua_Integer)i);
        const char *name = lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : "?";
        snprintf(path, sizeof path, "args.%s", name);
        if (strlen(name) >= TC_NAME_MAX || lua_getfield(L, table, name) != LUA_TTABLE)
            return report_mistake(script, err, path, "{ default, \"what it is\" }", lua_gettop(L));
        int given = lua_rawgeti(L, -1, 1), help = lua_rawgeti(L, -2, 2);
        if ((given != LUA_TNUMBER && given != LUA_TSTRING && given != LUA_TBOOLEAN) || help != LUA_TSTRING)
            return report_mistake(script, err, path, "{ default (number, string, true or false), \"what it is\" }", -3);
        struct tc_script_arg *arg = &info->args[info->arg_count++];
        snprintf(arg->name, sizeof arg->name, "%s", name);
        snprintf(arg->help, sizeof arg->help, "%s", lua_tostring(L, -1));
        const char *wrong = read_range(L, table + 3, table + 4, arg);
        if (!read_multiple(L, table + 3, "timers", &arg->timers) ||
            !read_multiple(L, table + 3, "starts", &arg->starts))
            wrong = "timers and starts above 0 and at most 1000";
        if (wrong)
            return report_mistake(script, err, path, wrong, table + 4);
        snprintf(arg->value, sizeof arg->value, "%s", luaL_tolstring(L, table + 4, NULL));
        lua_pushvalue(L, table + 4);
        lua_setfield(L, values, name);
        lua_settop(L, table + 1);
    }
    lua_settop(L, values);
    lua_setfield(L, LUA_REGISTRYINDEX, "tc.args");
    return 0;
}

/* All accesses to the table run protected, because its keys may be any values. */
static int check_attack(lua_State *L)
{
    struct tc_script *script = tc_script_of(L);
    struct tc_error *err = lua_touserdata(L, 1);
    lua_pushvalue(L, 2);
    lua_setfield(L, LUA_REGISTRYINDEX, "tc.attack");
    script->at_attack = 2;
    struct tc_script_info *info = &script->info;
    int rc = check_attack_keys(script, err);
    if (!rc)
        rc = read_attack_text(script, "summary", true, script->info.summary, sizeof script->info.summary, err);
    if (!rc)
        rc = read_attack_text(script, "source", false, script->info.source, sizeof script->info.source, err);
    if (!rc)
        rc = read_attack_text(script, "verdict", false, script->info.verdict_sample, sizeof script->info.verdict_sample,
                              err);
    if (!rc)
        rc = read_strings(script, "tags", info->tags[0], sizeof info->tags[0], sizeof info->tags / sizeof info->tags[0],
                          &info->tag_count, err);
    if (!rc)
        rc = read_strings(script, "protocols", info->protocols[0], sizeof info->protocols[0],
                          sizeof info->protocols / sizeof info->protocols[0], &info->protocol_count, err);
    if (!rc)
        rc = read_strings(script, "require", info->require[0], sizeof info->require[0],
                          sizeof info->require / sizeof info->require[0], &info->require_count, err);
    if (!rc)
        rc = read_needs(script, err);
    if (!rc)
        rc = read_handlers(script, err);
    if (!rc)
        rc = read_kinds(script, err);
    if (!rc)
        rc = read_attack_expect(script, err);
    if (!rc)
        rc = read_attack_phases(script, err);
    if (!rc)
        rc = read_attack_savings(script, err);
    if (!rc)
        rc = declare_args(script, err);
    return 0;
}

int tc_script_check(struct tc_script *script, struct tc_error *err)
{
    lua_State *L = script->box.L;
    int attack = script->at_attack;
    struct tc_error found = {0};
    lua_pushcfunction(L, check_attack);
    lua_pushlightuserdata(L, &found);
    lua_pushvalue(L, attack);
    int rc = tc_sandbox_call(&script->box, 2, 0, err);
    if (!rc && found.code)
        rc = tc_error_set(err, found.code, "%s", found.text);
    if (rc)
        return rc;
    script->at_attack = attack;
    for (int call = 0; call < TC_CALL_COUNT; call++) {
        script->at_handler[call] = 0;
        if (lua_getfield(L, attack, handlers[call]) == LUA_TFUNCTION)
            script->at_handler[call] = lua_gettop(L);
        else
            lua_pop(L, 1);
    }
    return 0;
}

/* "0.5", "1/2" or "3" as a number; false for other texts. */
static bool parse_number(lua_State *L, const char *text)
{
    const char *slash = strchr(text, '/');
    if (!slash)
        return lua_stringtonumber(L, text) == strlen(text) + 1;
    char *end_over, *end_under;
    double over = strtod(text, &end_over), under = strtod(slash + 1, &end_under);
    if (end_over != slash || *end_under || end_over == text || end_under == slash + 1 || under == 0)
        return false;
    lua_pushnumber(L, over / under);
    return true;
}

/* Pushes `text` with the type of the default at `index`; false if it cannot be converted. */
static bool push_typed(lua_State *L, int index, const char *text, const char **expected)
{
    switch (lua_type(L, index)) {
    case LUA_TBOOLEAN:
        *expected = "true or false";
        lua_pushboolean(L, strcmp(text, "true") == 0);
        return strcmp(text, "true") == 0 || strcmp(text, "false") == 0;
    case LUA_TSTRING:
        *expected = "a string";
        lua_pushstring(L, text);
        return true;
    default:
        *expected = lua_isinteger(L, index) ? "a whole number" : "a number";
        if (!parse_number(L, text) || !isfinite(lua_tonumber(L, -1)))
            return false;
        if (!lua_isinteger(L, index))
            return true;
        lua_Number number = lua_tonumber(L, -1);
        if (floor(number) != number || fabs(number) > 9e15)
            return false;
        lua_pushinteger(L, (lua_Integer)number);
        return true;
    }
}

static int unknown_argument(struct tc_script *script, const char *name, struct tc_error *err)
{
    const char *words[TC_SCRIPT_ARGS_MAX];
    for (uint32_t i = 0; i < script->info.arg_count; i++)
        words[i] = script->info.args[i].name;
    const char *near = tc_lua_nearest(name, words, script->info.arg_count);
    char has[512] = "";
    size_t used = 0;
    for (uint32_t i = 0; i < script->info.arg_count && used < sizeof has; i++)
        used += (size_t)snprintf(has + used, sizeof has - used, "%s%s", i ? ", " : "", words[i]);
    return tc_error_set(err, TC_EUSAGE, "%s: attack '%s' has no argument '%s'%s%s%s; it has: %s", script->source.chunk,
                        script->info.name, name, near ? " (did you mean '" : "", near ? near : "", near ? "'?)" : "",
                        used ? has : "none");
}

/* The arguments of one protected call. */
struct setting {
    struct tc_script *script;
    const char *text; /* "name=value" */
    struct tc_error *err;
};

/* Whether the value on top is within the range that its argument was declared with. */
static int check_range(struct setting *job, lua_State *L, const char *name, const char *given)
{
    char text[96], path[TC_NAME_MAX + 8];
    snprintf(path, sizeof path, "args.%s", name);
    for (uint32_t i = 0; i < job->script->info.arg_count; i++) {
        const struct tc_script_arg *arg = &job->script->info.args[i];
        if (strcmp(arg->name, name) == 0 && lua_type(L, -1) == LUA_TNUMBER && !is_in_range(arg, lua_tonumber(L, -1)))
            return tc_error_set(job->err, TC_EUSAGE, "%s:%u: argument '%s': expected %s, found %s",
                                job->script->source.chunk,
                                tc_source_line(&job->script->source, path, job->script->box.declared_line), name,
                                describe_range(arg, text), given);
    }
    return 0;
}

/* Whether the argument's default, which is on top, is a replica's number: by its name, or by `replica = true`. */
static bool is_replica_argument(lua_State *L, const char *name)
{
    static const char *const names[] = {"traitor", "victim", "replica", "peer"};
    const int top = lua_gettop(L);
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.attack");
    bool is_replica = lua_getfield(L, -1, "args") == LUA_TTABLE && lua_getfield(L, -1, name) == LUA_TTABLE &&
                      lua_getfield(L, -1, "replica") == LUA_TBOOLEAN && lua_toboolean(L, -1);
    lua_settop(L, top);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        is_replica |= strcmp(name, names[i]) == 0;
    return is_replica && lua_isinteger(L, top);
}

/* Pushes the value of an argument whose default is on top. A script that is loaded without a cluster, only to be
 * checked, keeps its default in place of a replica's name. */
static int push_value(const struct setting *job, lua_State *L, const char *name, const char *text)
{
    const struct tc_script *script = job->script;
    const struct tc_layout *layout = script->layout;
    const bool is_replica = is_replica_argument(L, name);
    const int given = lua_gettop(L);
    const char *expected;
    uint16_t node;
    if (push_typed(L, given, text, &expected))
        return 0;
    if (!is_replica || (script->env.cluster && !layout->find_replica))
        return tc_error_set(job->err, TC_EUSAGE, "%s: argument '%s': expected %s, found \"%s\"", script->source.chunk,
                            name, expected, text);
    if (!layout->find_replica)
        lua_pushvalue(L, given);
    else if (layout->find_replica(layout->self, text, &node, job->err) == 0)
        lua_pushinteger(L, node);
    else
        return tc_error_wrap(job->err, "%s: argument '%s'", script->source.chunk, name);
    return 0;
}

/* Whether the value on top names a traitor to which turncoat has access. */
static int check_traitor(const struct setting *job, lua_State *L, const char *name)
{
    const lua_Integer node = strcmp(name, "traitor") == 0 && lua_isinteger(L, -1) ? lua_tointeger(L, -1) : -1;
    if (node < 0 || node >= TC_REPLICAS_MAX || !tc_nodeset_has(&job->script->layout->elsewhere, (uint32_t)node))
        return 0;
    return tc_error_set(job->err, TC_EUSAGE,
                        "%s: argument 'traitor': expected a replica in reach, found replica %d, which is elsewhere",
                        job->script->source.chunk, (int)node);
}

static int set_argument(lua_State *L)
{
    struct setting *job = lua_touserdata(L, 1);
    const char *equals = strchr(job->text, '=');
    char name[TC_NAME_MAX] = "";
    if (!equals || equals == job->text || (size_t)(equals - job->text) >= sizeof name) {
        tc_error_set(job->err, TC_EUSAGE, "argument '%s': expected name=value", job->text);
        return 0;
    }
    memcpy(name, job->text, (size_t)(equals - job->text));
    lua_getfield(L, LUA_REGISTRYINDEX, "tc.args");
    if (lua_getfield(L, -1, name) == LUA_TNIL) {
        unknown_argument(job->script, name, job->err);
        return 0;
    }
    if (push_value(job, L, name, equals + 1) || check_range(job, L, name, equals + 1) || check_traitor(job, L, name))
        return 0;
    lua_setfield(L, 2, name);
    for (uint32_t i = 0; i < job->script->info.arg_count; i++) {
        struct tc_script_arg *arg = &job->script->info.args[i];
        if (strcmp(arg->name, name) == 0)
            arg->timers = arg->starts = 0;
    }
    return 0;
}

int tc_script_set_args(struct tc_script *script, const char *const *args, size_t count, struct tc_error *err)
{
    for (size_t i = 0; i < count; i++) {
        struct tc_error found = {0};
        struct setting job = {.script = script, .text = args[i], .err = &found};
        int rc = tc_sandbox_protect(&script->box, set_argument, &job, err);
        if (!rc && found.code)
            rc = tc_error_set(err, found.code, "%s", found.text);
        if (rc)
            return rc;
    }
    return 0;
}
