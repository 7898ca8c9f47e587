#include "overrides.h"
#include "lua/host/compose/compose.h"
#include "proxy/base/words.h"
#include "scenario_read.h"

#include <fnmatch.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PARAMETERS_MAX 64
#define WORDS_MAX      128 /* of clusters and scenarios */
#define NAME_LETTERS   "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"
#define CLUSTER_PREFIX "cluster."

struct override {
    char name[TC_NAME_MAX], value[TC_OVERRIDE_VALUE_MAX];
    bool is_used;
    bool is_declared; /* as a number, or in a file that has the value as a word */
};

static struct {
    struct override list[TC_OVERRIDES_MAX];
    size_t count;
    char parameters[PARAMETERS_MAX][TC_NAME_MAX];
    size_t parameter_count;
    bool has_cluster_file;
} overrides;

bool tc_quantity_parse(const char *text, size_t len, double *value, bool *is_whole)
{
    static const struct {
        const char *name;
        double per_second, seconds;
    } units[] = {{"", 1, 1}, {"us", 1e6, 1}, {"ms", 1e3, 1}, {"s", 1, 1}, {"m", 1, 60}};
    char copy[40], *unit;
    if (len == 0 || len >= sizeof copy)
        return false;
    memcpy(copy, text, len);
    copy[len] = '\0';
    const double number = strtod(copy, &unit);
    const size_t digits = (size_t)(unit - copy);
    if (digits == 0 || strspn(copy, "0123456789+-.eE") < digits || !(fabs(number) <= 1e15))
        return false;
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        if (strcmp(unit, units[i].name) != 0)
            continue;
        *value = number * units[i].seconds / units[i].per_second;
        if (is_whole)
            *is_whole = strspn(copy, "0123456789+-") == len;
        return true;
    }
    return false;
}

void tc_overrides_reset(bool has_cluster_file)
{
    overrides.count = overrides.parameter_count = 0;
    overrides.has_cluster_file = has_cluster_file;
}

static struct override *find_override(const char *name, size_t len)
{
    for (size_t i = 0; i < overrides.count; i++)
        if (strlen(overrides.list[i].name) == len && memcmp(overrides.list[i].name, name, len) == 0)
            return &overrides.list[i];
    return NULL;
}

int tc_overrides_add(const char *text, struct tc_error *err)
{
    const size_t len = strspn(text, NAME_LETTERS ".-");
    if (len == 0 || text[len] != '=' || text[0] == '.' || text[len - 1] == '.')
        return tc_error_set(err, TC_EUSAGE, "expected NAME=VALUE, as in links.latency=20ms, found '%.200s'", text);
    if (len >= TC_NAME_MAX || strlen(text + len + 1) >= TC_OVERRIDE_VALUE_MAX)
        return tc_error_set(err, TC_EUSAGE, "%.60s…: expected a name of at most %d bytes and a value of at most %d",
                            text, TC_NAME_MAX - 1, TC_OVERRIDE_VALUE_MAX - 1);
    struct override *entry = find_override(text, len);
    if (!entry && overrides.count == TC_OVERRIDES_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected at most %d names that are set or varied", TC_OVERRIDES_MAX);
    if (!entry)
        entry = &overrides.list[overrides.count++];
    *entry = (struct override){0};
    memcpy(entry->name, text, len);
    snprintf(entry->value, sizeof entry->value, "%s", text + len + 1);
    return 0;
}

bool tc_overrides_is_parameter(const char *name)
{
    return TC_FIND_WORD(overrides.parameters, overrides.parameter_count, name) >= 0;
}

const char *tc_overrides_take(const char *name, const char *otherwise)
{
    struct override *entry = find_override(name, strlen(name));
    if (!entry || tc_overrides_is_parameter(name))
        return otherwise;
    entry->is_used = true;
    return entry->value;
}

/* ---- what results show ---- */

static bool fits(const char *text, const char *pattern)
{
    return fnmatch(pattern, text, FNM_CASEFOLD | FNM_EXTMATCH) == 0;
}

static bool is_public(const char *text)
{
    const size_t len = strcspn(text, "=");
    const char *value = text + len + (text[len] != '\0');
    const struct override *entry = find_override(text, len);
    const bool is_number = fits(value, "?(-)*([0-9.,])?(us|ms|s|m)");
    if (fits(value, "@(true|false)") || (is_number && !fits(value, "*[0-9][0-9][0-9][0-9]*")))
        return true;
    if (fits(text, "?(*([!=]).)@(start|stop|upgrade|join|beside|setup|adapter|entrypoint|healthy|environment|build|"
                   "compose|rpc|password|key_password)[.=]*"))
        return false;
    if (entry && !tc_overrides_is_parameter(entry->name))
        return true;
    if (fits(text, "*([!=.])@(key|token|secret|pass|pw|pin|auth|cred|priv|seed|salt|code|otp)*([!=.])=*"))
        return false;
    return !entry || (entry->is_declared && strcmp(entry->value, value) == 0) ||
           (is_number && !fits(value, "*[0-9][0-9][0-9][0-9][0-9][0-9]*"));
}

const char *tc_overrides_show(const char *text, char out[static TC_OVERRIDE_TEXT_MAX])
{
    snprintf(out, TC_OVERRIDE_TEXT_MAX, "%.*s=" TC_SHELL_WITHHELD, (int)strcspn(text, "="), text);
    return is_public(text) ? text : out;
}

const char *tc_overrides_get(size_t index, const char **value)
{
    char text[TC_OVERRIDE_TEXT_MAX];
    if (index >= overrides.count)
        return NULL;
    const struct override *entry = &overrides.list[index];
    snprintf(text, sizeof text, "%s=%s", entry->name, entry->value);
    *value = is_public(text) ? entry->value : TC_SHELL_WITHHELD;
    return entry->name;
}

void tc_overrides_show_command(const char *const *words, size_t count, char line[static TC_SHELL_LINE_MAX])
{
    char shown[TC_OVERRIDE_TEXT_MAX];
    snprintf(line, TC_SHELL_LINE_MAX, "turncoat");
    for (size_t i = 1; i < count; i++) {
        const char *word = words[i], *equals = strchr(word, '=');
        if (!fits(word, "--@(set|on-finding)?(=*)") || (!equals && i + 1 == count)) {
            tc_shell_add(line, TC_SHELL_LINE_MAX, word);
            continue;
        }
        const char *value = equals ? equals + 1 : words[++i];
        if (fits(word, "--set*"))
            tc_shell_option(line, TC_SHELL_LINE_MAX, "set", tc_overrides_show(value, shown));
        else
            tc_shell_option(line, TC_SHELL_LINE_MAX, "on-finding", TC_SHELL_WITHHELD);
    }
}

int tc_overrides_check_given(struct tc_error *err)
{
    for (const struct override *entry = overrides.list; entry < overrides.list + overrides.count; entry++)
        if (strcmp(entry->value, TC_SHELL_WITHHELD) == 0)
            return tc_error_set(err, TC_EUSAGE,
                                "the value of %s was not recorded, because it may be secret: add --set %s=VALUE",
                                entry->name, entry->name);
    return 0;
}

static bool has_word(const struct tc_source *source, const char *word)
{
    const size_t len = strlen(word);
    for (const char *at = source->text; len > 0 && (at = strstr(at, word)); at++)
        if ((at == source->text || !strchr(NAME_LETTERS, at[-1])) && strspn(at + len, NAME_LETTERS) == 0)
            return true;
    return false;
}

/* ---- parameter(name, default) ---- */

/* Pushes a number or a boolean if the text is one, else the text. Returns the type. */
static int push_value(lua_State *L, const char *text)
{
    double number;
    bool is_whole;
    if (strcmp(text, "true") == 0 || strcmp(text, "false") == 0)
        lua_pushboolean(L, text[0] == 't');
    else if (!tc_quantity_parse(text, strlen(text), &number, &is_whole))
        lua_pushstring(L, text);
    else if (is_whole)
        lua_pushinteger(L, (lua_Integer)number);
    else
        lua_pushnumber(L, number);
    return lua_type(L, -1);
}

static int read_parameter(lua_State *L)
{
    const char *name = luaL_checkstring(L, 1);
    const int type = lua_type(L, 2);
    if (!*name || strlen(name) >= TC_NAME_MAX || name[strspn(name, NAME_LETTERS "-")])
        return tc_lua_expected(L, 1, "a short name of letters, digits, _ and -");
    if (type != LUA_TNUMBER && type != LUA_TSTRING && type != LUA_TBOOLEAN)
        return tc_lua_expected(L, 2, "the default: a number, a string, true or false");
    if (!tc_overrides_is_parameter(name) && overrides.parameter_count < PARAMETERS_MAX)
        snprintf(overrides.parameters[overrides.parameter_count++], TC_NAME_MAX, "%s", name);
    struct override *entry = find_override(name, strlen(name));
    lua_settop(L, 2);
    if (!entry)
        return 1;
    entry->is_used = true;
    entry->is_declared |= type == LUA_TNUMBER || has_word(tc_sandbox_of(L)->source, entry->value);
    if (type == LUA_TSTRING)
        lua_pushstring(L, entry->value);
    else if (push_value(L, entry->value) != type)
        return luaL_error(L, "parameter '%s': expected %s, like its default, found '%s'", name,
                          type == LUA_TNUMBER ? "a number" : "true or false", entry->value);
    return 1;
}

void tc_overrides_open_api(lua_State *L)
{
    tc_api_open(L);
    tc_compose_open(L);
    tc_lua_register(L, (const luaL_Reg[]){{"parameter", read_parameter}, {NULL, NULL}});
    lua_getfield(L, -1, "reference");
    lua_rawsetp(L, LUA_REGISTRYINDEX, &overrides);
}

/* ---- keys of tables ---- */

/* Whether the first part of the path is a key of this scope. */
static bool is_key_of(enum tc_api_scope scope, const char *path)
{
    const size_t len = strcspn(path, ".");
    for (const struct tc_api_row *row = tc_api_rows; row->name; row++)
        if (row->scope == scope && strlen(row->name) == len && memcmp(row->name, path, len) == 0)
            return true;
    return false;
}

/* The table that gets the override. Keys that both tables have go to the scenario, since its value counts. */
static enum tc_override_table choose_table(const struct override *entry)
{
    static const char *const applied_later[] = {"protocol", "attack", "args", "phases", "sweep", "cluster"};
    const char *name = entry->name;
    const size_t len = strcspn(name, ".");
    if (tc_overrides_is_parameter(name))
        return TC_OVERRIDE_NONE;
    if (tc_has_prefix(name, CLUSTER_PREFIX) || strcmp(name, "load.start") == 0 || strcmp(name, "network") == 0)
        return TC_OVERRIDE_CLUSTER;
    for (size_t i = 0; i < sizeof applied_later / sizeof *applied_later; i++)
        if (strlen(applied_later[i]) == len && memcmp(applied_later[i], name, len) == 0)
            return TC_OVERRIDE_NONE;
    if (is_key_of(TC_API_SCENARIO, name))
        return TC_OVERRIDE_SCENARIO;
    return is_key_of(TC_API_CLUSTER, name) || is_key_of(TC_API_REPLICA, name) ? TC_OVERRIDE_CLUSTER : TC_OVERRIDE_NONE;
}

static bool has_overrides(enum tc_override_table which)
{
    for (size_t i = 0; i < overrides.count; i++)
        if (choose_table(&overrides.list[i]) == which)
            return true;
    return false;
}

bool tc_overrides_exist(void)
{
    return overrides.count > 0;
}

/* Sets the key that `path` leads to, and makes the tables on the way. A part that is a number is a place in a list. */
static void set_path(struct tc_reader *r, int table, const char *path, const struct override *entry)
{
    lua_State *L = r->L;
    const int top = lua_gettop(L);
    lua_pushvalue(L, table);
    for (const char *at = path;; at += strcspn(at, ".") + 1) {
        const size_t len = strcspn(at, ".");
        if (len > 0 && len < 6 && strspn(at, "0123456789") == len)
            lua_pushinteger(L, strtol(at, NULL, 10));
        else
            lua_pushlstring(L, at, len);
        lua_pushvalue(L, -1);
        const int type = lua_rawget(L, -3);
        if (!at[len]) {
            lua_pop(L, 1);
            if (type == LUA_TSTRING) /* "1" stays a text where there was one */
                lua_pushstring(L, entry->value);
            else
                push_value(L, entry->value);
            lua_rawset(L, -3);
            break;
        }
        if (type == LUA_TNIL) {
            lua_pop(L, 1);
            lua_newtable(L);
            lua_pushvalue(L, -2);
            lua_pushvalue(L, -2);
            lua_rawset(L, -5);
        } else if (type != LUA_TTABLE) {
            tc_read_fail(r, path, "%s: %.*s is no table", entry->name, (int)(at + len - path), path);
            break;
        }
        lua_replace(L, -3);
        lua_pop(L, 1);
    }
    lua_settop(L, top);
}

void tc_overrides_write(struct tc_reader *r, int table, enum tc_override_table which)
{
    for (struct override *entry = overrides.list; entry < overrides.list + overrides.count && !r->code; entry++) {
        if (choose_table(entry) != which)
            continue;
        set_path(r, table, entry->name + (tc_has_prefix(entry->name, CLUSTER_PREFIX) ? strlen(CLUSTER_PREFIX) : 0),
                 entry);
        entry->is_used = true;
    }
}

/* Pushes `reference {}`, in a sandbox of tc_overrides_open_api. */
static void push_reference(lua_State *L)
{
    lua_rawgetp(L, LUA_REGISTRYINDEX, &overrides);
    lua_newtable(L);
    lua_call(L, 1, 1);
}

void tc_overrides_write_own_cluster(struct tc_reader *r, int index, bool can_make)
{
    if (overrides.has_cluster_file || !has_overrides(TC_OVERRIDE_CLUSTER))
        return;
    if (can_make && lua_isnil(r->L, index)) {
        push_reference(r->L);
        lua_replace(r->L, index);
    }
    if (lua_istable(r->L, index))
        tc_overrides_write(r, index, TC_OVERRIDE_CLUSTER);
}

/* ---- after the files ---- */

static int set_argument(struct tc_scenario *s, const char *name, const char *value, struct tc_error *err)
{
    const size_t len = strlen(name);
    char seconds[32];
    double number;
    uint32_t at = 0;
    if (!s->attack[0])
        return tc_error_set(err, TC_EUSAGE, "args.%s: the scenario has no attack", name);
    while (at < s->arg_count && (strncmp(s->args[at], name, len) != 0 || s->args[at][len] != '='))
        at++;
    if (at == TC_SCRIPT_ARGS_MAX)
        return tc_error_set(err, TC_EUSAGE, "args.%s: expected at most %d arguments", name, TC_SCRIPT_ARGS_MAX);
    const bool has_unit = tc_quantity_parse(value, strlen(value), &number, NULL) && strpbrk(value, "ms");
    if (has_unit)
        snprintf(seconds, sizeof seconds, "%.14g", number);
    snprintf(s->args[at], sizeof s->args[at], "%s=%s", name, has_unit ? seconds : value);
    s->arg_count += at == s->arg_count;
    return 0;
}

static int set_phase(struct tc_scenario *s, const char *name, const char *value, struct tc_error *err)
{
    static const char *const names[TC_RUN_ENDED] = {"before", "during", "after"};
    double seconds;
    for (int phase = 0; phase < TC_RUN_ENDED; phase++) {
        if (strcmp(name, names[phase]) != 0)
            continue;
        if (!tc_quantity_parse(value, strlen(value), &seconds, NULL) || seconds < 0 || seconds > 86400)
            return tc_error_set(err, TC_EUSAGE, "phases.%s: expected 0 to 86400 seconds, found '%s'", name, value);
        s->phase_ns[phase] = (uint64_t)llround(seconds * 1e9);
        s->is_during_given |= phase == TC_RUN_DURING;
        return 0;
    }
    return tc_error_set(err, TC_EUSAGE, "phases.%s: expected phases.before, phases.during or phases.after", name);
}

static int refuse_unknown(const struct tc_scenario *s, const char *name, struct tc_error *err)
{
    const char *known[PARAMETERS_MAX + WORDS_MAX];
    size_t count = 0;
    for (; count < overrides.parameter_count; count++)
        known[count] = overrides.parameters[count];
    for (const struct tc_api_row *row = tc_api_rows; row->name && count < sizeof known / sizeof *known; row++)
        if ((row->scope == TC_API_CLUSTER || row->scope == TC_API_SCENARIO) && strcmp(row->name, name) != 0)
            known[count++] = row->name;
    const char *near = tc_lua_nearest(name, known, count);
    const char *table = is_key_of(TC_API_LINKS, name)                 ? "links."
                        : is_key_of(TC_API_LOAD, name)                ? "load."
                        : !near && s->attack[0] && !strchr(name, '.') ? "args."
                                                                      : "";
    if (*table)
        near = name;
    return tc_error_set(err, TC_EUSAGE,
                        "'%s' is no key of a cluster or scenario that can be set, and no file declares it with "
                        "parameter(…)%s%s%s%s",
                        name, near ? "; did you mean '" : "", table, near ? near : "", near ? "'?" : "");
}

/* Whether the key configures only replicas and clients that are turncoat's own. */
static bool is_for_reference(const char *name)
{
    if (tc_list_has("batch_max,pipeline_max,view_timeout,view_timeout_max,window,checkpoint_interval,clients", name))
        return true;
    const bool is_of_chain = strcmp(name, "load.transactions") == 0 || strcmp(name, "load.queries") == 0 ||
                             tc_has_prefix(name, "load.burst") || tc_has_prefix(name, "load.bytes_");
    return tc_has_prefix(name, "load.") && strcmp(name, "load.start") != 0 && !is_of_chain;
}

int tc_overrides_finish(struct tc_scenario *s, struct tc_error *err)
{
    int status = 0;
    for (struct override *entry = overrides.list; entry < overrides.list + overrides.count && status == 0; entry++) {
        const char *name = entry->name, *dot = strrchr(name, '.');
        if (tc_has_prefix(name, "args."))
            status = set_argument(s, name + strlen("args."), entry->value, err);
        else if (tc_has_prefix(name, "phases."))
            status = set_phase(s, name + strlen("phases."), entry->value, err);
        else if (!s->cluster.start && is_for_reference(name) && !tc_overrides_is_parameter(name))
            status = tc_error_set(err, TC_EUSAGE,
                                  "%s would not reach your program: write parameter(\"%s\", DEFAULT) in the cluster "
                                  "file, pass it on in `start` or `environment`, and set that name",
                                  name, dot ? dot + 1 : name);
        else if (!entry->is_used)
            status = refuse_unknown(s, name, err);
    }
    return status;
}
