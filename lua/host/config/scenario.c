/* Scenarios: cluster, attack, load, phases, expectation, thresholds. */
#include "proxy/base/words.h"
#include "scenario_read.h"
#include "scenario_signatures.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void set_defaults(struct tc_scenario *s)
{
    memset(s, 0, sizeof *s);
    tc_scenario_cluster_defaults(&s->cluster, &s->load);
    s->phase_ns[TC_RUN_BEFORE] = 2 * TC_SECOND_NS;
    s->phase_ns[TC_RUN_DURING] = 5 * TC_SECOND_NS;
    s->phase_ns[TC_RUN_AFTER] = 2 * TC_SECOND_NS;
    s->max_wait_ns = TC_NEVER_NS;
    s->traitors_max = -1;
    s->expect_evidence = TC_EXPECT_UNSET;
}

static void read_phases(struct tc_reader *r, struct tc_scenario *s)
{
    static const char *const known[] = {"before", "during", "after"};
    if (!tc_read_table(r, 1, "", "phases", "a table like { before = 2, during = 5, after = 2 } (seconds)"))
        return;
    int table = lua_gettop(r->L);
    tc_read_keys(r, table, "phases", "phases", known, 3);
    s->has_fixed_phases = true;
    for (int i = 0; i < 3; i++)
        if (tc_read_seconds(r, table, "phases", known[i], 0, 86400, &s->phase_ns[i]) && i == TC_RUN_DURING)
            s->is_during_given = true;
    lua_pop(r->L, 1);
    if (!r->code && s->phase_ns[0] + s->phase_ns[1] + s->phase_ns[2] == 0)
        tc_read_fail(r, "phases", "phases: expected at least one phase longer than 0 seconds");
}

bool tc_claim_names_add(char list[static TC_CLAIM_NAMES_MAX], const char *names)
{
    const size_t used = strlen(list);
    if (used + 1 + strlen(names) >= TC_CLAIM_NAMES_MAX)
        return false;
    snprintf(list + used, TC_CLAIM_NAMES_MAX - used, "%s%s", used && *names ? "," : "", names);
    return true;
}

void tc_claim_names_read(struct tc_reader *r, int table, const char *path, const char *key,
                         char list[static TC_CLAIM_NAMES_MAX])
{
    static const char expected[] = "a list of names like { \"progress\" }";
    if (!tc_read_table(r, table, path, key, expected))
        return;
    const int names = lua_gettop(r->L);
    const lua_Unsigned count = lua_rawlen(r->L, names);
    if (tc_lua_keys(r->L, names) != count)
        tc_read_mistake(r, key, expected, names);
    for (lua_Unsigned i = 1; i <= count && !r->code; i++) {
        if (lua_rawgeti(r->L, names, (lua_Integer)i) != LUA_TSTRING)
            tc_read_mistake(r, key, expected, -1);
        else if (!tc_claim_names_add(list, lua_tostring(r->L, -1)))
            tc_read_fail(r, key, "%s: longer than %d bytes", key, TC_CLAIM_NAMES_MAX - 2);
        lua_pop(r->L, 1);
    }
    lua_settop(r->L, names - 1);
}

static void read_scenario_expect(struct tc_reader *r, struct tc_scenario *s)
{
    static const char *const known[] = {"verdict", "evidence"};
    static const char *const verdicts[] = {"holds", "violated", "expected"};
    int verdict;
    if (!tc_read_table(r, 1, "", "expect", "a table like { verdict = \"holds\", evidence = true }"))
        return;
    int table = lua_gettop(r->L);
    tc_read_keys(r, table, "expect", "expect", known, 2);
    if (tc_read_choice(r, table, "expect", "verdict", verdicts, 3, &verdict))
        snprintf(s->expect_verdict, sizeof s->expect_verdict, "%s", verdicts[verdict]);
    if (lua_getfield(r->L, table, "evidence") == LUA_TBOOLEAN)
        s->expect_evidence = lua_toboolean(r->L, -1) ? TC_EXPECT_YES : TC_EXPECT_NO;
    else if (!lua_isnil(r->L, -1))
        tc_read_mistake(r, "expect.evidence", "true or false", -1);
    lua_pop(r->L, 2);
}

/* Stores the arguments as texts "name=value", sorted by name. */
static void read_scenario_args(struct tc_reader *r, struct tc_scenario *s)
{
    lua_State *L = r->L;
    if (!tc_read_table(r, 1, "", "args", "a table like { share = 1/2 }"))
        return;
    int table = lua_gettop(L);
    size_t count = tc_lua_keys(L, table);
    if (count > TC_SCRIPT_ARGS_MAX)
        tc_read_fail(r, "args", "args: expected at most %d, found %zu", TC_SCRIPT_ARGS_MAX, count);
    for (size_t i = 1; i <= count && !r->code; i++) {
        char path[160];
        lua_rawgeti(L, table + 1, (lua_Integer)i);
        if (lua_type(L, -1) != LUA_TSTRING) {
            tc_read_mistake(r, "args", "names of arguments as keys", -1);
            break;
        }
        const char *name = lua_tostring(L, -1);
        snprintf(path, sizeof path, "args.%.120s", name);
        int type = lua_getfield(L, table, name);
        if (type != LUA_TNUMBER && type != LUA_TSTRING && type != LUA_TBOOLEAN) {
            tc_read_mistake(r, path, "a number, a string, true or false", -1);
            break;
        }
        const char *value = luaL_tolstring(L, -1, NULL);
        size_t size = sizeof s->args[0];
        if ((size_t)snprintf(s->args[s->arg_count++], size, "%s=%s", name, value) >= size)
            tc_read_fail(r, path, "%s: longer than %zu bytes", path, size - 1);
        lua_settop(L, table + 1);
    }
    lua_settop(L, table - 1);
}

/* A path is relative to the scenario's file; the caller looks names up in the library. */
static void read_attack(struct tc_reader *r, struct tc_scenario *s, const char *lua_dir)
{
    char name[TC_PATH_MAX], found[TC_PATH_MAX];
    struct tc_error err = {0};
    if (!tc_read_string(r, 1, "", "attack", name, sizeof name) || !name[0])
        return;
    snprintf(s->attack, sizeof s->attack, "%s", name);
    const char *slash = strrchr(s->path, '/');
    if (tc_script_is_path(name) && name[0] != '/' && slash) {
        int folder = (int)(slash - s->path) + 1;
        if ((size_t)snprintf(s->attack, sizeof s->attack, "%.*s%s", folder, s->path, name) >= sizeof s->attack)
            tc_read_fail(r, "attack", "attack: path longer than %d bytes", TC_PATH_MAX - 1);
    }
    if (!r->code && tc_script_find(lua_dir, "attacks", s->attack, found, &err))
        tc_read_fail(r, "attack", "attack: %s", err.text);
}

/* A name, or a list of names: the first is the scenario's own. */
static void read_protocols(struct tc_reader *r, struct tc_scenario *s)
{
    lua_State *L = r->L;
    if (lua_getfield(L, 1, "protocol") != LUA_TTABLE) {
        lua_pop(L, 1);
        char name[TC_PATH_MAX];
        if (tc_read_string(r, 1, "", "protocol", name, sizeof name))
            tc_read_protocol(r, "protocol", name, "", s->cluster.protocol);
        return;
    }
    const int table = lua_gettop(L);
    const lua_Unsigned count = lua_rawlen(L, table);
    if (count < 1 || count > TC_SCENARIO_OTHERS_MAX + 1)
        tc_read_mistake(r, "protocol", "a name or a list of 1 to 8 names", table);
    for (lua_Unsigned i = 0; i < count && !r->code; i++) {
        char *to = i == 0 ? s->cluster.protocol : s->others[s->other_count++];
        lua_rawgeti(L, table, (lua_Integer)i + 1);
        if (lua_type(L, -1) != LUA_TSTRING)
            tc_read_mistake(r, "protocol", "names of protocols in the list", -1);
        else
            tc_read_protocol(r, "protocol", lua_tostring(L, -1), "", to);
        lua_pop(L, 1);
    }
    lua_pop(L, 1);
}

static void read_cluster(struct tc_reader *r, struct tc_scenario *s)
{
    read_protocols(r, s);
    if (r->code)
        return;
    lua_getfield(r->L, 1, "cluster");
    tc_overrides_write_own_cluster(r, lua_gettop(r->L), true);
    if (r->code || lua_isnil(r->L, -1))
        return;
    const char *kind = tc_declared_kind(r->L, -1);
    if (!kind || (strcmp(kind, "cluster") != 0 && strcmp(kind, "reference") != 0)) {
        tc_read_mistake(r, "cluster", "reference { … }, cluster { … } or load \"file.lua\"", -1);
        return;
    }
    tc_cluster_read(r, lua_gettop(r->L), &s->cluster, &s->load);
    lua_pop(r->L, 1);
}

/* The arguments of the protected reading. */
struct job {
    const char *lua_dir;
    struct tc_scenario *scenario;
    struct tc_cluster_spec *cluster;
    struct tc_reader *reader;
    bool is_implied;  /* the file is an attack or a model: the table is empty but for the overrides */
    bool has_cluster; /* of a model, and read already */
};

/* Arguments: the table, the job. */
static int read_scenario(lua_State *L)
{
    struct job *job = lua_touserdata(L, 2);
    struct tc_reader *r = job->reader;
    struct tc_scenario *s = job->scenario;
    uint64_t traitors;
    r->L = L;
    r->source = job->is_implied ? tc_sandbox_of(L)->source : tc_declared_source(L, 1, &r->line);
    tc_overrides_write(r, 1, TC_OVERRIDE_SCENARIO);
    tc_read_api_keys(r, 1, "", "a scenario", TC_API_SCENARIO);
    if (!tc_read_string(r, 1, "", "summary", s->summary, sizeof s->summary) && !r->code && !job->is_implied)
        tc_read_fail(r, "", "summary: expected a string (one sentence), found nothing");
    if (!job->has_cluster)
        read_cluster(r, s);
    if (tc_read_table(r, 1, "", "load", "a table like { mode = \"closed\", clients = 4 }")) {
        tc_load_read(r, lua_gettop(L), "load", &s->load);
        tc_chain_load_read(r, lua_gettop(L), &s->chain_load);
        s->cluster.cluster.client_count = s->load.clients;
    }
    read_attack(r, s, job->lua_dir);
    read_scenario_args(r, s);
    read_phases(r, s);
    const bool names_organisation = lua_getfield(L, 1, "traitors") == LUA_TSTRING;
    lua_pop(L, 1);
    if (names_organisation)
        tc_read_string(r, 1, "", "traitors", s->traitors_of, sizeof s->traitors_of);
    else if (tc_read_integer(r, 1, "", "traitors", 0, s->cluster.cluster.n, &traitors))
        s->traitors_max = (int32_t)traitors;
    read_scenario_expect(r, s);
    tc_claim_names_read(r, 1, "", "require", s->require);
    tc_claim_names_read(r, 1, "", "waive", s->waive);
    tc_read_seconds(r, 1, "", "max_wait", 0, 86400, &s->max_wait_ns);
    tc_signatures_read(r, 1, &s->signatures);
    tc_thresholds_read(r, 1, "", s->thresholds, &s->threshold_count);
    tc_read_seconds(r, 1, "", "recovery_bound", 0, 86400, &s->recovery_bound_ns);
    tc_models_read(r, 1, &s->cluster.cluster, &s->world);
    tc_sweep_read(r, 1, &s->sweep);
    return 0;
}

static int read_cluster_file(lua_State *L)
{
    struct job *job = lua_touserdata(L, 2);
    job->reader->L = L;
    job->reader->source = tc_declared_source(L, 1, &job->reader->line);
    tc_overrides_write(job->reader, 1, TC_OVERRIDE_CLUSTER);
    tc_cluster_read(job->reader, 1, job->cluster, NULL);
    return 0;
}

static bool is_in_library(const char *lua_dir, const char *path)
{
    char library[PATH_MAX], whole[PATH_MAX], folder[PATH_MAX];
    snprintf(folder, sizeof folder, "%s/scenarios", lua_dir);
    return realpath(folder, library) && realpath(path, whole) && strncmp(whole, library, strlen(library)) == 0 &&
           whole[strlen(library)] == '/';
}

static int load_path(const char *lua_dir, const char *path, struct tc_scenario *out, struct tc_error *err)
{
    struct tc_sandbox box = {0};
    struct tc_source source;
    struct tc_reader reader = {0};
    struct job job = {.lua_dir = lua_dir, .scenario = out, .reader = &reader, .is_implied = true};
    snprintf(out->path, sizeof out->path, "%s", path);
    int rc = tc_config_run(&box, &source, lua_dir, path, err);
    const char *kind = rc ? NULL : tc_declared_kind(box.L, -1);
    if (tc_model_is_declared(&source)) { /* it needs the words of protocol files */
        *err = (struct tc_error){0};
        rc = tc_model_scenario(lua_dir, path, out, &job.has_cluster, err);
    } else if (kind && strcmp(kind, "scenario") == 0) {
        job.is_implied = false;
        snprintf(out->name, sizeof out->name, "%s", box.declared_name);
        rc = tc_config_read(&box, read_scenario, &reader, &job, err);
        if (is_in_library(lua_dir, path))
            out->is_during_given = out->has_fixed_phases = false;
    } else if (kind && strcmp(kind, "attack") == 0) {
        snprintf(out->name, sizeof out->name, "%s", box.declared_name);
        snprintf(out->attack, sizeof out->attack, "%s", path);
        if (lua_getfield(box.L, -1, "summary") == LUA_TSTRING)
            snprintf(out->summary, sizeof out->summary, "%s", lua_tostring(box.L, -1));
        if (lua_getfield(box.L, -2, "phases") != LUA_TNIL)
            tc_scenario_take_phases(lua_dir, out);
    } else if (!rc) {
        rc = tc_error_set(err, TC_EUSAGE, "%s:1: expected 'return scenario \"name\" { … }', found %s", path,
                          kind ? kind : luaL_typename(box.L, -1));
    }
    if (rc == 0 && job.is_implied && box.L && tc_overrides_exist()) {
        tc_sandbox_arm(&box);
        lua_newtable(box.L);
        rc = tc_config_read(&box, read_scenario, &reader, &job, err);
    }
    tc_sandbox_close(&box);
    tc_source_free(&source);
    return rc;
}

/* The name without the protocol in front, if there is one. */
static const char *skip_protocol(const char *name, const char *protocol)
{
    const size_t len = strlen(protocol);
    return strncmp(name, protocol, len) == 0 && name[len] == '-' ? name + len + 1 : name;
}

void tc_scenario_name_on(const char *protocol, const char *scenario, char name[static TC_NAME_MAX])
{
    for (size_t i = 0; tc_protocols[i]; i++)
        scenario = skip_protocol(scenario, tc_protocols[i]->name);
    snprintf(name, TC_NAME_MAX, "%s-%s", protocol, scenario);
}

bool tc_scenario_choose(struct tc_scenario *s, const char *protocol)
{
    char name[TC_NAME_MAX], summary[sizeof s->summary];
    if (strcmp(s->cluster.protocol, protocol) == 0)
        return true;
    if (TC_FIND_WORD(s->others, s->other_count, protocol) < 0)
        return false;
    tc_scenario_name_on(protocol, s->name, name);
    snprintf(s->name, sizeof s->name, "%s", name);
    snprintf(s->cluster.protocol, sizeof s->cluster.protocol, "%s", protocol);
    snprintf(summary, sizeof summary, "%s", s->summary);
    snprintf(s->summary, sizeof s->summary, "On %s: %.*s", protocol, (int)sizeof summary - TC_NAME_MAX - 8, summary);
    return true;
}

/* TC_ENOT_FOUND if there is no file `base`, or it does not list `protocol`. */
static int load_on(const char *lua_dir, const char *base, const char *protocol, struct tc_scenario *out,
                   struct tc_error *err)
{
    char path[512];
    struct tc_error missing = {0};
    set_defaults(out);
    if (tc_script_find(lua_dir, "scenarios", base, path, &missing) != 0)
        return TC_ENOT_FOUND;
    const int rc = load_path(lua_dir, path, out, err);
    return rc == 0 && !tc_scenario_choose(out, protocol) ? TC_ENOT_FOUND : rc;
}

/* "hotstuff-NAME" where NAME, or NAME of another protocol, runs on hotstuff too; "DIR/hotstuff-NAME.lua" likewise.
 * TC_ENOT_FOUND if there is none. */
static int load_derived(const char *lua_dir, const char *operand, struct tc_scenario *out, struct tc_error *err)
{
    const char *name = basename(operand);
    const int folder = (int)(name - operand);
    char base[512 + TC_NAME_MAX];
    int rc = TC_ENOT_FOUND;
    for (size_t i = 0; rc == TC_ENOT_FOUND && tc_protocols[i]; i++) {
        const char *protocol = tc_protocols[i]->name, *rest = skip_protocol(name, protocol);
        if (rest == name)
            continue;
        snprintf(base, sizeof base, "%.*s%s", folder, operand, rest);
        rc = load_on(lua_dir, base, protocol, out, err);
        for (size_t k = 0; rc == TC_ENOT_FOUND && tc_protocols[k]; k++) {
            snprintf(base, sizeof base, "%.*s%s-%s", folder, operand, tc_protocols[k]->name, rest);
            rc = k != i ? load_on(lua_dir, base, protocol, out, err) : TC_ENOT_FOUND;
        }
    }
    return rc;
}

int tc_scenario_load(const char *lua_dir, const char *name, struct tc_scenario *out, struct tc_error *err)
{
    char path[512];
    struct tc_error missing = {0}, attack_err = {0};
    set_defaults(out);
    int rc = tc_script_find(lua_dir, "scenarios", name, path, &missing);
    if (rc == 0)
        return load_path(lua_dir, path, out, err);
    if (rc == TC_ENOT_FOUND && (rc = load_derived(lua_dir, name, out, err)) != TC_ENOT_FOUND)
        return rc;
    set_defaults(out);
    if (rc == TC_ENOT_FOUND && tc_script_find(lua_dir, "models", name, path, NULL) == 0)
        return load_path(lua_dir, path, out, err);
    if (rc != TC_ENOT_FOUND || tc_script_find(lua_dir, "attacks", name, path, &attack_err) != 0) {
        *err = missing;
        return rc;
    }
    rc = load_path(lua_dir, path, out, err);
    snprintf(out->attack, sizeof out->attack, "%s", name);
    return rc;
}

int tc_cluster_load(const char *lua_dir, const char *path, struct tc_cluster_spec *out, struct tc_error *err)
{
    struct tc_sandbox box = {0};
    struct tc_source source;
    tc_scenario_cluster_defaults(out, NULL);
    int rc = tc_config_run(&box, &source, lua_dir, path, err);
    const char *kind = rc ? NULL : tc_declared_kind(box.L, -1);
    if (kind && (strcmp(kind, "cluster") == 0 || strcmp(kind, "reference") == 0)) {
        struct tc_reader reader = {0};
        struct job job = {.lua_dir = lua_dir, .cluster = out, .reader = &reader};
        rc = tc_config_read(&box, read_cluster_file, &reader, &job, err);
        snprintf(out->path, sizeof out->path, "%s", path);
    } else if (!rc) {
        rc = tc_error_set(err, TC_EUSAGE, "%s:1: expected 'return cluster { … }', found %s", path,
                          kind ? kind : luaL_typename(box.L, -1));
    }
    tc_sandbox_close(&box);
    tc_source_free(&source);
    return rc;
}
