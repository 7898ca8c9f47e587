/* Lists the cases of a suite: scenarios × protocols × attacks × arguments. */
#include "overrides.h"
#include "suite.h"

#include "lua/host/api/probe.h"
#include "proxy/base/array.h"
#include "proxy/base/words.h"
#include "reference/replica/replica.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct list {
    struct tc_suite *suite;
    const char *lua_dir;
    struct tc_suite_case *cases;
    uint32_t count, room;
};

/* Puts the entry's place in the suite in front of the error. */
static int report_entry(const struct list *l, const struct tc_suite_entry *e, struct tc_error *err)
{
    return l->suite->path[0] && e->line ? tc_error_wrap(err, "%s:%u", l->suite->path, e->line) : err->code;
}

/* The operand with which `turncoat run` finds the scenario on this protocol. */
static void write_operand(const struct tc_suite_entry *e, const char *protocol, char operand[static TC_PATH_MAX])
{
    char name[TC_NAME_MAX];
    const int folder = tc_folder_len(e->scenario);
    tc_scenario_name_on(protocol, e->scenario + folder, name);
    snprintf(operand, TC_PATH_MAX, "%.*s%s", folder, e->scenario, name);
}

/* Chooses the world. TC_EUSAGE if the scenario cannot run in the one that the suite names. A cluster file, which takes
 * the place of the scenario's cluster, is read by the run. */
static int choose_world(struct tc_suite_case *c, const struct tc_scenario *scenario, struct tc_error *err)
{
    const struct tc_suite_entry *e = c->entry;
    const bool can = tc_replica_find(scenario->cluster.protocol) && scenario->cluster.start;
    c->world = e->world ? e->world : can && !e->cluster[0] ? TC_WORLD(sim) : TC_WORLD(live);
    if (!c->world->has_processes && !can && !e->cluster[0])
        return tc_error_set(err, TC_EUSAGE, "%s: world = \"%s\", but %s; use \"live\"", e->scenario, c->world->name,
                            scenario->cluster.start ? "its protocol has no simulated replicas"
                                                    : "its cluster consists of real processes");
    if (scenario->sweep.protocol_count > 0 || scenario->sweep.entry_count > 0)
        return tc_error_set(err, TC_EUSAGE, "%s has a sweep, which is no run with a verdict; use 'turncoat run'",
                            e->scenario);
    return 0;
}

/* The case's attack must exist and take the arguments. `scenario` has its own attack. */
static int check_attack(const struct list *l, const struct tc_suite_case *c, const struct tc_scenario *scenario,
                        struct tc_error *err)
{
    char path[512];
    struct tc_script *script = NULL;
    const char *attack = c->attack ? c->attack : scenario->attack;
    if (strcmp(attack, "none") == 0 || !*attack)
        return c->arg_count == 0 ? 0
                                 : tc_error_set(err, TC_EUSAGE, "%s: args, but there is no attack that takes them",
                                                c->entry->scenario);
    int rc = tc_script_find(l->lua_dir, "attacks", attack, path, err);
    if (rc)
        return rc;
    const struct tc_script_config config = {
        .path = path, .lua_dir = l->lua_dir, .args = c->args, .arg_count = c->arg_count};
    rc = tc_script_load(&config, &script, err);
    tc_script_free(script);
    return rc;
}

/* "slow-leader attack=… start=0.1" */
static void write_case_name(struct tc_suite_case *c, const char *scenario)
{
    int used = snprintf(c->name, sizeof c->name, "%s", scenario);
    if (c->attack) {
        used +=
            snprintf(c->name + used, sizeof c->name - (size_t)used, " attack=%.*s", TC_NAME_MAX, basename(c->attack));
    }
    for (uint32_t i = 0; i < c->arg_count && used < (int)sizeof c->name; i++)
        used += snprintf(c->name + used, sizeof c->name - (size_t)used, " %s", c->args[i]);
    for (uint32_t i = 0; !c->is_probe && !c->is_hunt && i < c->entry->setting_count && used < (int)sizeof c->name; i++)
        used += snprintf(c->name + used, sizeof c->name - (size_t)used, " %s",
                         tc_overrides_show(c->entry->settings[i], (char[TC_OVERRIDE_TEXT_MAX]){0}));
}

/* Adds a copy of `made` with its name. */
static int add_case(struct list *l, const struct tc_suite_case *made, const char *name, struct tc_error *err)
{
    if (l->count == TC_SUITE_CASES_MAX)
        return tc_error_set(err, TC_EUSAGE, "a suite has at most %d cases", TC_SUITE_CASES_MAX);
    if (!TC_RESERVE(l->cases, l->room, l->count + 1))
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    struct tc_suite_case *c = &l->cases[l->count];
    *c = *made;
    write_case_name(c, name);
    l->count++;
    return 0;
}

/* The length of an argument's name in "name=value". */
static size_t measure_name(const char *arg)
{
    return strcspn(arg, "=");
}

/* Chooses each combination of the arguments' values in turn, from argument `from` on, and adds a case for it. */
static int add_combinations(struct list *l, struct tc_suite_case *c, uint32_t from, const struct tc_scenario *scenario,
                            struct tc_error *err)
{
    const struct tc_suite_entry *e = c->entry;
    uint32_t end = from;
    if (from == e->arg_count) {
        const int rc = check_attack(l, c, scenario, err);
        return rc ? rc : add_case(l, c, scenario->name, err);
    }
    const size_t len = measure_name(e->args[from]);
    while (end < e->arg_count && measure_name(e->args[end]) == len && memcmp(e->args[end], e->args[from], len) == 0)
        end++;
    const uint32_t at = c->arg_count++;
    int rc = 0;
    for (uint32_t i = from; rc == 0 && i < end; i++) {
        c->args[at] = e->args[i];
        rc = add_combinations(l, c, end, scenario, err);
    }
    c->arg_count = at;
    return rc;
}

/* A case that hunts; `operand` is "" for the cluster alone. */
static int add_hunt(struct list *l, const struct tc_suite_entry *e, const char *operand, struct tc_error *err)
{
    static struct tc_scenario scenario;
    static struct tc_suite_case c;
    char name[TC_SUITE_CASE_MAX];
    const int rc = *operand ? tc_scenario_load(l->lua_dir, operand, &scenario, err) : 0;
    if (rc)
        return rc;
    const char *of = *operand ? scenario.name : "";
    const bool is_simulated =
        *operand && !e->cluster[0] && tc_replica_find(scenario.cluster.protocol) && scenario.cluster.start;
    if (tc_suite_is_hunt_name(of))
        of += strlen(TC_SUITE_HUNT "-");
    c = (struct tc_suite_case){.entry = e, .is_hunt = true};
    c.world = e->world ? e->world : is_simulated ? TC_WORLD(sim) : TC_WORLD(virtual);
    snprintf(c.scenario, sizeof c.scenario, "%s", operand);
    snprintf(c.protocol, sizeof c.protocol, "%s", *operand ? scenario.cluster.protocol : "");
    snprintf(c.run_name, sizeof c.run_name, TC_SUITE_HUNT "%s%.58s", *of ? "-" : "", of);
    snprintf(name, sizeof name, TC_SUITE_HUNT "%s%s%s%s", *of ? " " : "", of, e->hunt.strategy[0] ? " strategy=" : "",
             e->hunt.strategy);
    return add_case(l, &c, strcmp(e->scenario, TC_SUITE_HUNT) == 0 ? name : scenario.name, err);
}

/* The cases of one entry on one protocol; `scenario` runs on it. */
static int add_protocol(struct list *l, const struct tc_suite_entry *e, const struct tc_scenario *scenario,
                        const char *operand, struct tc_error *err)
{
    static struct tc_suite_case c;
    if (e->attack_count == 0 && !scenario->attack[0] && tc_suite_is_hunt_name(scenario->name))
        return add_hunt(l, e, operand, err);
    c = (struct tc_suite_case){.entry = e};
    snprintf(c.scenario, sizeof c.scenario, "%s", operand);
    snprintf(c.run_name, sizeof c.run_name, "%s", scenario->name);
    snprintf(c.protocol, sizeof c.protocol, "%s", scenario->cluster.protocol);
    int rc = choose_world(&c, scenario, err);
    for (uint32_t i = 0; rc == 0 && i < (e->attack_count ? e->attack_count : 1); i++) {
        c.attack = e->attack_count ? e->attacks[i] : NULL;
        rc = add_combinations(l, &c, 0, scenario, err);
    }
    return rc;
}

static int check_probe(const struct list *l, const char *name, struct tc_error *err)
{
    char path[512];
    struct tc_script *script = NULL;
    const struct tc_script_config config = {.path = path, .lua_dir = l->lua_dir};
    int rc = tc_script_find(l->lua_dir, "probes", name, path, err);
    if (rc == 0)
        rc = tc_script_load(&config, &script, err);
    if (rc == 0 && !tc_script_is_probe(script))
        rc = tc_error_set(err, TC_EUSAGE, "probes: %s is an attack, and no probe", name);
    tc_script_free(script);
    return rc;
}

/* The cases of the entry "probe": one for its cluster, or for each of its protocols. */
static int add_probes(struct list *l, const struct tc_suite_entry *e, struct tc_error *err)
{
    static struct tc_suite_case c;
    const uint32_t protocols = e->cluster[0] ? 0 : e->protocol_count;
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < e->probe_count; i++)
        if (strcmp(e->probes[i], TC_SUITE_REACTIONS) != 0)
            rc = check_probe(l, e->probes[i], err);
    for (uint32_t i = 0; rc == 0 && i < (protocols ? protocols : 1); i++) {
        c = (struct tc_suite_case){.entry = e, .is_probe = true};
        snprintf(c.protocol, sizeof c.protocol, "%s", protocols ? e->protocols[i] : "");
        snprintf(c.run_name, sizeof c.run_name, TC_SUITE_PROBE "%s%s", protocols ? "-" : "", c.protocol);
        const bool is_simulated = protocols ? tc_replica_find(c.protocol) != NULL : !e->cluster[0];
        c.world = e->world ? e->world : is_simulated ? TC_WORLD(sim) : TC_WORLD(virtual);
        rc = add_case(l, &c, c.run_name, err);
    }
    return rc;
}

/* One case for the entry's scenario or cluster, or else for the library's hunt of each of its protocols. */
static int add_hunts(struct list *l, const struct tc_suite_entry *e, struct tc_error *err)
{
    char operand[TC_PATH_MAX];
    int rc = 0;
    if (e->hunt.scenario[0] || e->cluster[0])
        return add_hunt(l, e, e->hunt.scenario, err);
    for (uint32_t i = 0; rc == 0 && i < (e->protocol_count ? e->protocol_count : 1); i++) {
        const char *protocol = e->protocol_count ? e->protocols[i] : tc_protocols[0]->name;
        snprintf(operand, sizeof operand, TC_SUITE_HUNT "-%s", protocol);
        rc = tc_replica_find(protocol)
                 ? add_hunt(l, e, operand, err)
                 : tc_error_set(err, TC_EUSAGE, "%s has no reference replicas: give the hunt a cluster or a scenario",
                                protocol);
    }
    return rc;
}

static int add_entry(struct list *l, const struct tc_suite_entry *e, struct tc_error *err)
{
    static struct tc_scenario scenario, chosen;
    char operand[TC_PATH_MAX];
    uint32_t found = 0;
    int rc = tc_scenario_load(l->lua_dir, e->scenario, &scenario, err);
    if (rc == 0 && e->protocol_count == 0)
        return add_protocol(l, e, &scenario, e->scenario, err);
    for (uint32_t i = 0; rc == 0 && i < e->protocol_count; i++) {
        const bool own = strcmp(scenario.cluster.protocol, e->protocols[i]) == 0;
        chosen = scenario;
        if (!tc_scenario_choose(&chosen, e->protocols[i])) {
            tc_suite_note(l->suite, "%s:%u: %s does not run on %s: its file does not list that protocol",
                          l->suite->path, e->line, e->scenario, e->protocols[i]);
            continue;
        }
        found++;
        snprintf(operand, sizeof operand, "%s", e->scenario);
        if (!own)
            write_operand(e, e->protocols[i], operand);
        rc = add_protocol(l, e, &chosen, operand, err);
    }
    if (rc == 0 && found == 0)
        rc = tc_error_set(err, TC_EUSAGE, "%s runs on %s, and not on any of the suite's protocols", e->scenario,
                          scenario.cluster.protocol);
    return rc;
}

/* ---- cases of one name ---- */

static const char *get_cluster(const struct tc_suite_case *c)
{
    return c->entry->cluster;
}

static const char *get_world(const struct tc_suite_case *c)
{
    return c->world->name;
}

static const char *get_file(const struct tc_suite_case *c)
{
    return c->is_hunt ? c->scenario : c->entry->scenario;
}

static const char *get_attack(const struct tc_suite_case *c)
{
    return c->attack ? c->attack : "";
}

/* A path as the suite names it, so that a name does not depend on the current directory. */
static const char *shorten_path(const struct tc_suite *suite, const struct tc_suite_entry *e, const char *path)
{
    const char *slash = strrchr(suite->path, '/');
    const size_t len = e->line == 0 ? strlen(suite->path) : slash ? (size_t)(slash - suite->path) : 0;
    return len > 0 && strncmp(path, suite->path, len) == 0 && path[len] == '/' ? path + len + 1 : path;
}

/* Adds " key=value" to the names of the cases that have the name of case `first`, if their values differ. */
static void add_difference(struct list *l, uint32_t first, const char *key,
                           const char *(*get)(const struct tc_suite_case *))
{
    char name[TC_SUITE_CASE_MAX];
    bool differs = false;
    memcpy(name, l->cases[first].name, sizeof name);
    for (uint32_t i = first + 1; i < l->count; i++)
        differs |= strcmp(l->cases[i].name, name) == 0 && strcmp(get(&l->cases[i]), get(&l->cases[first])) != 0;
    for (uint32_t i = first; differs && i < l->count; i++) {
        struct tc_suite_case *c = &l->cases[i];
        if (strcmp(c->name, name) == 0 && *get(c))
            snprintf(c->name + strlen(name), sizeof name - strlen(name), " %s=%s", key,
                     shorten_path(l->suite, c->entry, get(c)));
    }
}

/* Tells cases of one name apart. They are numbered if an option or a withheld value made them equal. */
static int make_names_unique(struct list *l, struct tc_error *err)
{
    for (uint32_t first = 0; first < l->count; first++) {
        uint32_t number = 1;
        add_difference(l, first, "cluster", get_cluster);
        add_difference(l, first, "world", get_world);
        add_difference(l, first, "file", get_file);
        add_difference(l, first, "script", get_attack);
        for (uint32_t i = first + 1; i < l->count; i++) {
            struct tc_suite_case *c = &l->cases[i];
            const size_t len = strlen(c->name);
            if (strcmp(c->name, l->cases[first].name) != 0)
                continue;
            if ((l->suite->is_overridden || strstr(c->name, "=" TC_SHELL_WITHHELD)) && len + 8 < sizeof c->name) {
                snprintf(c->name + len, sizeof c->name - len, " #%u", ++number);
                continue;
            }
            tc_error_set(err, TC_EUSAGE,
                         "there are two cases with the name '%s'; leave one out, or give it a scenario file with "
                         "another name",
                         c->name);
            return report_entry(l, c->entry, err);
        }
    }
    return 0;
}

/* ---- the lines of `untested` ---- */

/* Whether the text is this name, or goes on after it with `separator`. */
static bool begins_with(const char *text, const char *name, char separator)
{
    const size_t len = strlen(name);
    return strncmp(text, name, len) == 0 && (!text[len] || text[len] == separator);
}

/* A line may outlive its case while that is commented out, or while an option changes the names of cases. A name that
 * is no scenario at all is a mistake. A gate adds the cases "finding NAME" and "timings of NAME" later. */
static int check_omission(const struct list *l, const char *line, struct tc_error *err)
{
    static struct tc_scenario scenario;
    char word[TC_SUITE_UNTESTED_NAME_MAX];
    snprintf(word, sizeof word, "%.*s", (int)strcspn(line, ": "), line);
    bool exists = strcmp(word, TC_SUITE_PROBE) == 0 || strcmp(word, TC_SUITE_HUNT) == 0;
    for (const struct tc_suite_case *c = l->cases; c < l->cases + l->count; c++) {
        if (begins_with(line, c->name, ':') || begins_with(line, c->entry->scenario, ':'))
            return 0;
        exists |= begins_with(c->name, word, ' ');
    }
    if (strcmp(word, "finding") == 0 || strcmp(word, "timings") == 0)
        return 0;
    if (!exists && tc_scenario_load(l->lua_dir, word, &scenario, &(struct tc_error){0}) < 0)
        return tc_error_set(err, TC_EUSAGE, "%s: untested: there is no case \"%s\"; correct that line, or delete it",
                            l->suite->path, line);
    tc_suite_note(l->suite, "%s: `untested` names \"%s\", but this gate has no such case", l->suite->path, line);
    return 0;
}

int tc_suite_cases(struct tc_suite *suite, const char *lua_dir, struct tc_suite_case **cases, uint32_t *count,
                   struct tc_error *err)
{
    struct list l = {.suite = suite, .lua_dir = lua_dir};
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < suite->entry_count; i++) {
        const bool is_probe = strcmp(suite->entries[i].scenario, TC_SUITE_PROBE) == 0;
        const bool is_hunt = strcmp(suite->entries[i].scenario, TC_SUITE_HUNT) == 0;
        rc = (is_probe ? add_probes : is_hunt ? add_hunts : add_entry)(&l, &suite->entries[i], err);
        if (rc)
            rc = report_entry(&l, &suite->entries[i], err);
    }
    if (rc == 0)
        rc = make_names_unique(&l, err);
    for (uint32_t i = 0; rc == 0 && i < suite->omission_count; i++)
        rc = check_omission(&l, suite->omissions[i], err);
    if (rc) {
        free(l.cases);
        l = (struct list){0};
    }
    *cases = l.cases;
    *count = l.count;
    return rc;
}
