/* Reads suites. */
#include "suite.h"

#include "proxy/base/words.h"
#include "scenario_read.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SUITE_THRESHOLDS_MAX 16
#define TIME_MAX_S           86400
#define REPEATS_DEFAULT      2
#define RUNS_MAX             1000000000
#define BUDGET_MAX_S         (7 * 86400)

/* The arguments of the protected reading. */
struct job {
    struct tc_reader reader;
    struct tc_suite *suite;
};

void tc_suite_note(struct tc_suite *suite, const char *format, ...)
{
    va_list arguments;
    if (suite->note_count == TC_SUITE_NOTES_MAX) {
        snprintf(suite->notes[TC_SUITE_NOTES_MAX - 1], sizeof suite->notes[0], "more parts of the suite do not run");
        return;
    }
    va_start(arguments, format);
    vsnprintf(suite->notes[suite->note_count++], sizeof suite->notes[0], format, arguments);
    va_end(arguments);
}

/* Makes a path that is relative to the suite's file relative to the current directory. `key` is the word that gives
 * it. */
static void join_path(struct tc_reader *r, const char *suite, const char *key, char path[static TC_PATH_MAX])
{
    char given[TC_PATH_MAX];
    if (r->code)
        return;
    memcpy(given, path, sizeof given);
    if (!tc_resolve_path(suite, given, path, TC_PATH_MAX))
        tc_read_fail(r, key, "%s%spath longer than %d bytes", key, *key ? ": " : "", TC_PATH_MAX - 1);
}

/* The same, and checks that it leads to something. */
static void resolve_path(struct tc_reader *r, const char *suite, const char *key, char path[static TC_PATH_MAX])
{
    join_path(r, suite, key, path);
    if (!r->code && access(path, R_OK) != 0)
        tc_read_fail(r, key, "%s%s%s: %s", key, *key ? ": " : "", path, strerror(errno));
}

/* The same for a text that may also be a name of the library, which stays. */
static void resolve_name(struct tc_reader *r, const char *suite, const char *key, char name[static TC_PATH_MAX])
{
    if (tc_script_is_path(name))
        resolve_path(r, suite, key, name);
}

/* ---- words that stand in an entry, or in the suite for all of them ---- */

/* Reads a list of at most `max` strings, or one string, into an array of texts of `size` bytes. */
static void read_texts(struct tc_reader *r, int table, const char *key, uint32_t max, char *to, size_t size,
                       uint32_t *count)
{
    char expected[96];
    lua_State *L = r->L;
    if (r->code)
        return;
    snprintf(expected, sizeof expected, "a list of 1 to %u names", max);
    const int type = lua_getfield(L, table, key);
    const lua_Unsigned many = type == LUA_TTABLE ? lua_rawlen(L, -1) : type == LUA_TSTRING;
    if (type == LUA_TTABLE)
        tc_read_list(r, lua_gettop(L), key);
    if (type != LUA_TNIL && (many < 1 || many > max))
        tc_read_mistake(r, key, expected, -1);
    if (type != LUA_TNIL)
        *count = 0;
    for (lua_Unsigned i = 1; i <= many && !r->code; i++) {
        if (type == LUA_TTABLE)
            lua_rawgeti(L, -1, (lua_Integer)i);
        else
            lua_pushvalue(L, -1);
        if (lua_type(L, -1) != LUA_TSTRING || lua_rawlen(L, -1) >= size)
            tc_read_mistake(r, key, "names in the list", -1);
        else
            snprintf(to + size * (*count)++, size, "%s", lua_tostring(L, -1));
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
}

static void add_arg(struct tc_reader *r, const char *name, int value, struct tc_suite_entry *e)
{
    char path[160];
    const int type = lua_type(r->L, value);
    snprintf(path, sizeof path, "args.%.120s", name);
    if (type != LUA_TNUMBER && type != LUA_TSTRING && type != LUA_TBOOLEAN) {
        tc_read_mistake(r, path, "a number, a string, true or false, or a list of them", value);
        return;
    }
    const char *text = luaL_tolstring(r->L, value, NULL);
    if (e->arg_count == TC_SCRIPT_ARGS_MAX)
        tc_read_fail(r, path, "args: expected at most %d values", TC_SCRIPT_ARGS_MAX);
    else if ((size_t)snprintf(e->args[e->arg_count++], sizeof e->args[0], "%s=%s", name, text) >= sizeof e->args[0])
        tc_read_fail(r, path, "%s: longer than %zu bytes", path, sizeof e->args[0] - 1);
    lua_pop(r->L, 1);
}

static void read_args(struct tc_reader *r, int entry, struct tc_suite_entry *e)
{
    lua_State *L = r->L;
    if (!tc_read_table(r, entry, "", "args", "a table like { share = { 1/3, 1/2 } }"))
        return;
    const int table = lua_gettop(L);
    const size_t count = tc_lua_keys(L, table);
    e->arg_count = 0;
    for (size_t i = 1; i <= count && !r->code; i++) {
        lua_rawgeti(L, table + 1, (lua_Integer)i);
        if (lua_type(L, -1) != LUA_TSTRING) {
            tc_read_mistake(r, "args", "names of arguments as keys", -1);
            break;
        }
        const char *name = lua_tostring(L, -1);
        if (lua_getfield(L, table, name) == LUA_TTABLE)
            tc_read_list(r, lua_gettop(L), "args");
        if (!lua_istable(L, -1))
            add_arg(r, name, lua_gettop(L), e);
        else if (lua_rawlen(L, -1) == 0)
            tc_read_fail(r, "args", "args.%s: expected a value or a list of values, found an empty list", name);
        else
            for (lua_Unsigned k = 1; k <= lua_rawlen(L, table + 3) && !r->code; k++) {
                lua_rawgeti(L, table + 3, (lua_Integer)k);
                add_arg(r, name, lua_gettop(L), e);
                lua_pop(L, 1);
            }
        lua_settop(L, table + 1);
    }
    lua_settop(L, table - 1);
}

static void read_seeds(struct tc_reader *r, int entry, struct tc_suite_entry *e)
{
    lua_State *L = r->L;
    uint64_t count = e->seed_count;
    if (r->code)
        return;
    if (lua_getfield(L, entry, "seeds") != LUA_TTABLE) {
        lua_pop(L, 1);
        e->seeds_listed &= !tc_read_integer(r, entry, "", "seeds", 1, TC_SUITE_SEEDS_MAX, &count);
        e->seed_count = (uint32_t)count;
        return;
    }
    count = lua_rawlen(L, -1);
    tc_read_list(r, lua_gettop(L), "seeds");
    if (count < 1 || count > TC_SUITE_LISTED_MAX)
        tc_read_fail(r, "seeds", "seeds: expected a number, or a list of 1 to %d seeds", TC_SUITE_LISTED_MAX);
    for (uint64_t i = 0; i < count && !r->code; i++) {
        int exact;
        lua_rawgeti(L, -1, (lua_Integer)i + 1);
        e->seeds[i] = (uint64_t)lua_tointegerx(L, -1, &exact);
        if (!exact || lua_type(L, -1) != LUA_TNUMBER || lua_tointeger(L, -1) < 0)
            tc_read_mistake(r, "seeds", "whole numbers in the list", -1);
        lua_pop(L, 1);
    }
    e->seed_count = (uint32_t)count;
    e->seeds_listed = true;
    lua_pop(L, 1);
}

static void read_world(struct tc_reader *r, int table, struct tc_suite_entry *e)
{
    const char *names[TC_WORLD_COUNT];
    size_t count = 0;
    int chosen;
    for (size_t i = TC_WORLD_COUNT; i-- > 0;)
        if (tc_worlds[i].can_attack)
            names[count++] = tc_worlds[i].name;
    if (tc_read_choice(r, table, "", "world", names, count, &chosen))
        e->world = tc_world_of(names[chosen]);
}

static void read_times(struct tc_reader *r, int table, struct tc_suite_entry *e)
{
    static const char *const known[TC_RUN_ENDED] = {"before", "during", "after"};
    e->max_wait.is_given |= tc_read_seconds(r, table, "", "max_wait", 0, TIME_MAX_S, &e->max_wait.ns);
    if (!tc_read_table(r, table, "", "phases", "a table like { before = 2, during = 5, after = 2 } (seconds)"))
        return;
    const int phases = lua_gettop(r->L);
    tc_read_keys(r, phases, "phases", "phases", known, TC_RUN_ENDED);
    for (int i = 0; i < TC_RUN_ENDED; i++)
        e->phases[i].is_given |= tc_read_seconds(r, phases, "phases", known[i], 0, TIME_MAX_S, &e->phases[i].ns);
    lua_pop(r->L, 1);
}

/* Reads what the table says of its scenarios. Thresholds, `require` and `waive` are added to those that `e` has; other
 * words replace its own. */
static void read_common(struct tc_reader *r, int table, const char *suite, struct tc_suite_entry *e)
{
    read_texts(r, table, "protocols", TC_SUITE_PROTOCOL_MAX, e->protocols[0], sizeof e->protocols[0],
               &e->protocol_count);
    for (uint32_t i = 0; i < e->protocol_count && !r->code; i++) {
        char name[TC_NAME_MAX];
        tc_read_protocol(r, "protocols", e->protocols[i], "", name);
        snprintf(e->protocols[i], sizeof e->protocols[i], "%s", name);
    }
    read_texts(r, table, "attacks", TC_SUITE_ATTACKS_MAX, e->attacks[0], sizeof e->attacks[0], &e->attack_count);
    if (lua_getfield(r->L, table, "attacks") != LUA_TNIL)
        for (uint32_t i = 0; i < e->attack_count; i++)
            resolve_name(r, suite, "attacks", e->attacks[i]);
    lua_pop(r->L, 1);
    read_texts(r, table, "probes", TC_SUITE_ATTACKS_MAX, e->probes[0], sizeof e->probes[0], &e->probe_count);
    if (lua_getfield(r->L, table, "probes") != LUA_TNIL)
        for (uint32_t i = 0; i < e->probe_count; i++)
            resolve_name(r, suite, "probes", e->probes[i]);
    lua_pop(r->L, 1);
    read_args(r, table, e);
    read_texts(r, table, "set", TC_SUITE_SETTINGS_MAX, e->settings[0], sizeof e->settings[0], &e->setting_count);
    for (uint32_t i = 0; i < e->setting_count && !r->code; i++)
        if (!strchr(e->settings[i], '='))
            tc_read_fail(r, "set", "set: expected NAME=VALUE, such as \"n=6\", found '%s'", e->settings[i]);
    read_seeds(r, table, e);
    read_world(r, table, e);
    if (tc_read_string(r, table, "", "cluster", e->cluster, sizeof e->cluster))
        resolve_path(r, suite, "cluster", e->cluster);
    read_times(r, table, e);
    tc_claim_names_read(r, table, "", "require", e->require);
    tc_claim_names_read(r, table, "", "waive", e->waive);
    tc_thresholds_read(r, table, "", e->thresholds, &e->threshold_count);
    if (e->threshold_count > SUITE_THRESHOLDS_MAX) /* a run's command line has no room for more */
        tc_read_fail(r, "thresholds", "thresholds: expected at most %d, found %u", SUITE_THRESHOLDS_MAX,
                     e->threshold_count);
}

/* ---- the suite ---- */

/* The line of the entry that was read last, of those with its name. */
static uint32_t find_entry_line(const struct tc_reader *r, const struct tc_suite *s)
{
    const char *name = s->entries[s->entry_count - 1].scenario;
    uint32_t nth = 0;
    for (uint32_t i = 0; i < s->entry_count; i++)
        nth += strcmp(s->entries[i].scenario, name) == 0;
    return tc_source_text_line(r->source, name, nth, r->line);
}

/* Refuses the first of these keys, which end with NULL, that the table has. */
static void refuse_keys(struct tc_reader *r, int table, const char *const *keys, const char *why, const char *entry)
{
    for (; *keys && !r->code; keys++) {
        if (lua_getfield(r->L, table, *keys) != LUA_TNIL)
            tc_read_fail(r, *keys, "%s: it has %s the entry \"%s\"", *keys, why, entry);
        lua_pop(r->L, 1);
    }
}

/* The suite has a budget of its own, so that key is the first. */
static const char *const hunt_keys[] = {"budget", "scenario", "runs", "strategy", "corpus", NULL};

bool tc_suite_is_hunt_name(const char *scenario)
{
    return strncmp(basename(scenario), TC_SUITE_HUNT "-", strlen(TC_SUITE_HUNT "-")) == 0;
}

/* The entries "probe" and "hunt", and those of scenarios, take different keys. */
static void check_entry_kind(struct tc_reader *r, int entry, const struct tc_suite_entry *e)
{
    static const char *const run_keys[] = {"attacks", "args",     "set",    "thresholds",
                                           "require", "max_wait", "phases", NULL};
    static const char *const probe_keys[] = {"probes", "map", NULL};
    const bool is_probe = strcmp(e->scenario, TC_SUITE_PROBE) == 0, is_hunt = strcmp(e->scenario, TC_SUITE_HUNT) == 0;
    if (is_probe || is_hunt)
        refuse_keys(r, entry, run_keys, "no meaning for", e->scenario);
    if (!is_probe)
        refuse_keys(r, entry, probe_keys, "a meaning only for", TC_SUITE_PROBE);
    if (!is_hunt && !tc_suite_is_hunt_name(e->scenario))
        refuse_keys(r, entry, hunt_keys, "a meaning only for", TC_SUITE_HUNT);
}

static void read_hunt(struct tc_reader *r, int entry, const char *suite, struct tc_suite_hunt *hunt)
{
    if (tc_read_string(r, entry, "", "scenario", hunt->scenario, sizeof hunt->scenario))
        resolve_name(r, suite, "scenario", hunt->scenario);
    if (tc_read_string(r, entry, "", "corpus", hunt->corpus, sizeof hunt->corpus) && strcmp(hunt->corpus, "none") != 0)
        join_path(r, suite, "corpus", hunt->corpus);
    tc_read_string(r, entry, "", "strategy", hunt->strategy, sizeof hunt->strategy);
    tc_read_integer(r, entry, "", "runs", 1, RUNS_MAX, &hunt->runs);
    hunt->budget.is_given = tc_read_seconds(r, entry, "", "budget", 1, BUDGET_MAX_S, &hunt->budget.ns);
}

/* The file may be missing, since the first gate records it. Its directory must exist. */
static void read_map(struct tc_reader *r, int entry, const char *suite, struct tc_suite_entry *e)
{
    char folder[TC_PATH_MAX];
    if (!tc_read_string(r, entry, "", "map", e->map, sizeof e->map) || strcmp(e->map, TC_SUITE_NO_MAP) == 0)
        return;
    if (!e->map[0])
        tc_read_fail(r, "map", "map: expected a file such as \"reactions.tsv\", or \"" TC_SUITE_NO_MAP "\"");
    else if (e->protocol_count > 1 && !e->cluster[0])
        tc_read_fail(r, "map", "map: a map is for one protocol; give each protocol an entry with its own map");
    const char *slash = strrchr(e->map, '/');
    snprintf(folder, sizeof folder, "%.*s", slash ? (int)(slash - e->map) + 1 : 0, e->map);
    if (slash)
        resolve_path(r, suite, "map", folder);
    join_path(r, suite, "map", e->map);
}

static void check_probes_used(struct tc_reader *r, const struct tc_suite *s, const struct tc_suite_entry *common)
{
    uint32_t at = 0;
    while (at < s->entry_count && strcmp(s->entries[at].scenario, TC_SUITE_PROBE) != 0)
        at++;
    if (!r->code && common->probe_count > 0 && at == s->entry_count)
        tc_read_fail(r, "probes", "probes: no entry asks them; add \"" TC_SUITE_PROBE "\" to scenarios");
}

/* Reads the entry on top as the suite's last: a name, or a table with the name at 1. */
static void read_entry(struct tc_reader *r, struct tc_suite *s)
{
    struct tc_suite_entry *e = &s->entries[s->entry_count - 1];
    lua_State *L = r->L;
    const int entry = lua_gettop(L);
    const uint32_t suite_line = r->line;
    const bool is_table = lua_istable(L, entry);
    if (is_table)
        lua_rawgeti(L, entry, 1);
    else
        lua_pushvalue(L, entry);
    const char *name = lua_type(L, -1) == LUA_TSTRING ? lua_tostring(L, -1) : NULL;
    if (!name || !*name || strlen(name) >= sizeof e->scenario) {
        tc_read_mistake(r, "scenarios", "names of scenarios, or tables like { \"slow-leader\", seeds = 3 }", -1);
        return;
    }
    snprintf(e->scenario, sizeof e->scenario, "%s", name);
    e->line = r->line = find_entry_line(r, s);
    if (is_table) {
        /* The reader of keys knows names only. */
        lua_pushnil(L);
        lua_rawseti(L, entry, 1);
        tc_read_api_keys(r, entry, "", "an entry of scenarios", TC_API_ENTRY);
        lua_rawseti(L, entry, 1);
        check_entry_kind(r, entry, e);
        read_common(r, entry, s->path, e);
        read_hunt(r, entry, s->path, &e->hunt);
        read_map(r, entry, s->path, e);
    }
    r->line = suite_line;
    lua_settop(L, entry);
}

/* An entry's own attacks and arguments replace the suite's. */
static void note_replaced(struct tc_suite *s, const struct tc_suite_entry *common, const struct tc_suite_entry *e)
{
    for (uint32_t i = 0; i < common->attack_count; i++) {
        if (TC_FIND_WORD(e->attacks, e->attack_count, common->attacks[i]) < 0)
            tc_suite_note(s, "%s:%u: %s has its own attacks, and does not run the suite's %s", s->path, e->line,
                          e->scenario, common->attacks[i]);
    }
    for (uint32_t i = 0; i < common->arg_count; i++) {
        uint32_t at = 0;
        while (at < e->arg_count && strncmp(e->args[at], common->args[i], strcspn(common->args[i], "=") + 1) != 0)
            at++;
        if (at == e->arg_count)
            tc_suite_note(s, "%s:%u: %s has its own args, and does not get the suite's %s", s->path, e->line,
                          e->scenario, common->args[i]);
    }
}

static void check_suite_keys(struct tc_reader *r)
{
    const char *known[64];
    if (lua_getfield(r->L, 1, "partial") != LUA_TNIL)
        tc_read_fail(r, "partial",
                     "partial: delete this key. A suite names each case that cannot be tested, as in untested = { "
                     "[\"power-loss\"] = \"it needs virtual time\" }. After a gate, --accept all writes these lines");
    lua_pop(r->L, 1);
    const size_t own = tc_api_names(TC_API_SUITE, known, 64);
    const size_t common = tc_api_names(TC_API_ENTRY, known + own, 64 - own);
    tc_read_keys(r, 1, "", "a suite", known, own + common);
    refuse_keys(r, 1, hunt_keys + 1, "a meaning only in", TC_SUITE_HUNT);
    refuse_keys(r, 1, (const char *const[]){"map", NULL}, "a meaning only in", TC_SUITE_PROBE);
}

static void read_untested(struct tc_reader *r, struct tc_suite *s)
{
    static const char expected[] = "a table like { [\"power-loss\"] = \"it needs virtual time\" }";
    lua_State *L = r->L;
    if (!tc_read_table(r, 1, "", "untested", expected))
        return;
    const int table = lua_gettop(L);
    const size_t count = tc_lua_keys(L, table);
    if (count > TC_SUITE_UNTESTED_MAX)
        tc_read_fail(r, "untested", "untested: expected at most %d lines", TC_SUITE_UNTESTED_MAX);
    else if (!(s->omissions = calloc(count + 1, sizeof *s->omissions)))
        r->code = tc_error_set(r->err, TC_EMEMORY, "out of memory");
    for (size_t i = 1; i <= count && !r->code; i++) {
        if (lua_rawgeti(L, table + 1, (lua_Integer)i) != LUA_TSTRING || lua_rawlen(L, -1) >= sizeof *s->omissions)
            tc_read_fail(r, "untested", "untested: expected %s", expected);
        else if (lua_getfield(L, table, lua_tostring(L, -1)) != LUA_TSTRING || lua_rawlen(L, -1) == 0)
            tc_read_fail(r, "untested", "untested: \"%s\" needs a reason, as in %s", lua_tostring(L, -2), expected);
        else
            snprintf(s->omissions[s->omission_count++], sizeof *s->omissions, "%s", lua_tostring(L, -2));
        lua_settop(L, table + 1);
    }
    lua_settop(L, table - 1);
}

bool tc_suite_has_untested(const struct tc_suite *suite, const char *name)
{
    return TC_FIND_WORD(suite->omissions, suite->omission_count, name) >= 0;
}

/* Arguments: the table, the job. */
static int read_suite(lua_State *L)
{
    struct job *job = lua_touserdata(L, 2);
    struct tc_reader *r = &job->reader;
    struct tc_suite *s = job->suite;
    static struct tc_suite_entry common;
    uint64_t repeats = s->repeats;
    r->L = L;
    r->source = tc_declared_source(L, 1, &r->line);
    check_suite_keys(r);
    tc_read_string(r, 1, "", "summary", s->summary, sizeof s->summary);
    tc_read_seconds(r, 1, "", "budget", 1, BUDGET_MAX_S, &s->budget_ns);
    tc_read_integer(r, 1, "", "repeats", 0, TC_SUITE_REPEATS_MAX, &repeats);
    s->repeats = (uint32_t)repeats;
    read_untested(r, s);
    s->has_fresh_seeds = tc_read_flag(r, 1, "fresh_seeds", "fresh_seeds", "true or false");
    if (tc_read_string(r, 1, "", "findings", s->findings, sizeof s->findings))
        join_path(r, s->path, "findings", s->findings);
    if (tc_read_string(r, 1, "", "quarantine", s->quarantine, sizeof s->quarantine))
        resolve_path(r, s->path, "quarantine", s->quarantine);
    common = (struct tc_suite_entry){.seed_count = 1};
    read_common(r, 1, s->path, &common);
    if (r->code)
        return 0;
    const lua_Unsigned count = lua_getfield(L, 1, "scenarios") == LUA_TTABLE ? lua_rawlen(L, -1) : 0;
    if (count < 1 || count > TC_SUITE_ENTRIES_MAX) {
        tc_read_mistake(r, "scenarios", "a list like { \"correct\", \"slow-leader\" }", lua_isnil(L, -1) ? 0 : -1);
        return 0;
    }
    tc_read_list(r, lua_gettop(L), "scenarios");
    s->entries = calloc(count, sizeof *s->entries);
    if (!s->entries)
        r->code = tc_error_set(r->err, TC_EMEMORY, "out of memory");
    for (lua_Unsigned i = 0; i < count && !r->code; i++) {
        s->entries[s->entry_count++] = common;
        lua_rawgeti(L, -1, (lua_Integer)i + 1);
        read_entry(r, s);
        note_replaced(s, &common, &s->entries[i]);
        lua_pop(L, 1);
    }
    check_probes_used(r, s, &common);
    /* Their lines are found by the names as they stand in the file, so paths are resolved last. */
    for (uint32_t i = 0; i < s->entry_count && !r->code; i++) {
        r->line = s->entries[i].line;
        resolve_name(r, s->path, "", s->entries[i].scenario);
    }
    return 0;
}

static int load_suite_file(const char *lua_dir, struct tc_suite *s, struct tc_error *err)
{
    struct tc_sandbox box = {0};
    struct tc_source source;
    struct job job = {.suite = s};
    int rc = tc_config_run(&box, &source, lua_dir, s->path, err);
    const char *kind = rc ? NULL : tc_declared_kind(box.L, -1);
    if (kind && strcmp(kind, "suite") == 0) {
        snprintf(s->name, sizeof s->name, "%s", box.declared_name);
        rc = tc_config_read(&box, read_suite, &job.reader, &job, err);
    } else if (!rc) {
        rc = tc_error_set(err, TC_EUSAGE, "%s:1: expected 'return suite \"name\" { … }', found %s%s", s->path,
                          kind ? kind : luaL_typename(box.L, -1),
                          kind && strcmp(kind, "scenario") == 0 ? "; 'turncoat run' runs one scenario" : "");
    }
    tc_sandbox_close(&box);
    tc_source_free(&source);
    return rc;
}

int tc_suite_load(const char *lua_dir, const char *name, struct tc_suite *out, struct tc_error *err)
{
    struct stat status;
    memset(out, 0, sizeof *out);
    out->repeats = REPEATS_DEFAULT;
    const bool is_directory = stat(name, &status) == 0 && S_ISDIR(status.st_mode);
    /* A name means a suite of the library, also if there is a directory of that name. */
    int rc = is_directory && tc_script_is_path(name) ? TC_ENOT_FOUND
                                                     : tc_script_find(lua_dir, "suites", name, out->path, err);
    if (rc != TC_ENOT_FOUND || !is_directory)
        return rc ? rc : load_suite_file(lua_dir, out, err);
    if (snprintf(out->path, sizeof out->path, "%s", name) >= (int)sizeof out->path)
        return tc_error_set(err, TC_EUSAGE, "%.100s…: path longer than %zu bytes", name, sizeof out->path - 1);
    for (size_t len = strlen(out->path); len > 1 && out->path[len - 1] == '/';)
        out->path[--len] = 0;
    return tc_suite_load_directory(lua_dir, out, err);
}

void tc_suite_free(struct tc_suite *suite)
{
    free(suite->entries);
    free(suite->omissions);
    suite->entries = NULL;
    suite->omissions = NULL;
    suite->entry_count = suite->omission_count = 0;
}
