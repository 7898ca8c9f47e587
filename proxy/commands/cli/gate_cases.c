/* Describes the cases of a gate: the command of each, its seeds, and what its files do not let it test. */
#include "gate.h"

#include "lua/host/config/gaps.h"
#include "lua/host/config/overrides.h"
#include "lua/host/config/protocol_file.h"
#include "proxy/base/random.h"
#include "proxy/base/words.h"
#include "proxy/nodes/images/images.h"
#include "proxy/run/session/decisions.h"
#include "proxy/runner/sources/probe/map_file.h"
#include "reports/compare/compare.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define COMPARED_MAX 16 /* cases that compare timings */
#define RUNS_USUAL   16 /* of each build in such a case; tests/unit/test_compare_rates.c measures what they find */

/* ---- maps ---- */

/* The file with the case's map, which may not exist yet. NULL: the case has none, or cannot check it in its world. */
static const char *get_map(const struct tc_suite_case *c)
{
    const char *map = c->entry->map;
    return c->is_probe && *map && strcmp(map, TC_SUITE_NO_MAP) != 0 && c->world->can_repeat ? map : NULL;
}

static bool has_reactions(const struct tc_suite_case *c)
{
    return (c->is_probe && TC_FIND_WORD(c->entry->probes, c->entry->probe_count, TC_SUITE_REACTIONS) >= 0) ||
           get_map(c) != NULL;
}

/* A map's file comes before the program of --against, since a commit accepts a changed reaction by updating it. */
static bool compares_reactions(const struct tc_gate_files *g, const struct tc_suite_case *c)
{
    const bool has_file = get_map(c) && access(get_map(c), F_OK) == 0;
    return tc_arguments_has(g->a, TC_OPTION_AGAINST) && has_reactions(c) && !has_file;
}

static void remark_map(const struct tc_gate_files *g, const struct tc_suite_case *c, json_t *out)
{
    char path[TC_SUBPATH_MAX];
    const struct tc_suite_entry *e = c->entry;
    bool is_named = !e->cluster[0];
    for (uint32_t i = 0; i < g->case_count; i++)
        is_named |= g->cases[i].entry->map[0] && strcmp(g->cases[i].entry->cluster, e->cluster) == 0;
    (void)snprintf(path, sizeof path, "%.*s" TC_SUITE_REACTIONS ".tsv", tc_folder_len(e->cluster), e->cluster);
    if (!c->world->can_repeat && (e->map[0] || (g->intercepts && has_reactions(c))))
        tc_outcome_omit(out, "map", "the map of reactions needs virtual time");
    else if (e->map[0] && compares_reactions(g, c))
        tc_outcome_remark(out, TC_REMARK_MAP, NULL, "%s took the place of %s, which turncoat probe --update writes.",
                          g->a->values[TC_OPTION_AGAINST], e->map);
    else if (!is_named && access(path, F_OK) == 0)
        tc_outcome_remark(out, TC_REMARK_MAP, NULL,
                          "%s was not checked. Name it as `map` in the suite's entry \"probe\".", path);
}

/* A damaged map ends the gate before its first run. A missing one is recorded by its case. */
static int check_map(const struct tc_suite_case *c, const struct tc_cluster_spec *cluster, struct tc_error *err)
{
    json_auto_t *cells = NULL;
    struct tc_error why = {0};
    const int status =
        tc_map_read(get_map(c), c->protocol[0] ? c->protocol : cluster->protocol, cluster->cluster.n, &cells, &why);
    return status < 0 && status != TC_ENOT_FOUND ? tc_error_set(err, status, "%s", why.text) : 0;
}

/* ---- the command of a case ---- */

static void add_option(json_t *words, const char *name, const char *value)
{
    if (value && *value)
        tc_argv_add(words, name, value);
}

static void add_time(json_t *words, const char *name, const struct tc_suite_time *time)
{
    char text[40];
    int len = snprintf(text, sizeof text - 1, "%.9f", (double)time->ns / 1e9);
    while (text[len - 1] == '0')
        len--;
    memcpy(text + len - (text[len - 1] == '.'), "s", 2);
    add_option(words, name, time->is_given ? text : NULL);
}

static void add_probe_words(const struct tc_gate_files *g, const struct tc_suite_case *c, json_t *words)
{
    tc_argv_add(words, "probe", NULL);
    for (uint32_t i = 0; i < c->entry->probe_count; i++)
        if (!g->intercepts || strcmp(c->entry->probes[i], TC_SUITE_REACTIONS) != 0)
            tc_argv_add(words, c->entry->probes[i], NULL);
    add_option(words, "--protocol", c->protocol);
    if (compares_reactions(g, c))
        add_option(words, "--against", g->a->values[TC_OPTION_AGAINST]);
    else
        add_option(words, "--baseline", get_map(c) ? get_map(c) : TC_SUITE_NO_MAP);
}

/* A simulated hunt would end at its first finding, which would then hide the others. */
static void add_hunt_words(const struct tc_suite_case *c, json_t *words)
{
    const struct tc_suite_hunt *hunt = &c->entry->hunt;
    char runs[24];
    tc_argv_add(words, "hunt", c->scenario[0] ? c->scenario : NULL);
    add_time(words, "--budget", &hunt->budget);
    (void)snprintf(runs, sizeof runs, "%" PRIu64, hunt->runs);
    add_option(words, "--runs", hunt->runs ? runs : NULL);
    add_option(words, "--strategy", hunt->strategy);
    add_option(words, "--corpus", hunt->corpus);
    if (hunt->runs > 0 && !c->world->has_processes)
        tc_argv_add(words, "--keep-going", NULL);
}

static void add_run_words(const struct tc_gate_files *g, const struct tc_suite_case *c, json_t *words)
{
    static const char *const phases[TC_RUN_ENDED] = {"--before", "--during", "--after"};
    const struct tc_suite_entry *e = c->entry;
    json_t *withheld = json_object_get(g->spec, "withheld");
    char text[TC_OVERRIDE_TEXT_MAX + sizeof *e->thresholds];
    tc_argv_add(words, "run", c->scenario);
    add_option(words, "--attack", c->attack);
    for (uint32_t i = 0; i < c->arg_count; i++)
        add_option(words, "--arg", c->args[i]);
    for (uint32_t i = 0; i < e->setting_count; i++) {
        const char *shown = tc_overrides_show(e->settings[i], text);
        add_option(words, "--set", shown);
        if (shown != text)
            continue;
        tc_json_set_text(tc_outcome_open(withheld, c->name, json_object), shown, e->settings[i]);
        if (!tc_json_has(json_object_get(withheld, ""), shown))
            tc_json_set_text(json_object_get(withheld, ""), shown, e->settings[i]);
    }
    for (uint32_t i = 0; i < e->threshold_count; i++) {
        (void)snprintf(text, sizeof text, "%s=%s", e->thresholds[i].metric, e->thresholds[i].condition);
        add_option(words, "--threshold", text);
    }
    for (int i = 0; i < TC_RUN_ENDED; i++)
        add_time(words, phases[i], &e->phases[i]);
    add_time(words, "--max-wait", &e->max_wait);
    add_option(words, "--require", e->require);
}

/* The command as a user would type it, apart from the seed. A probe or hunt chooses its own world. */
static void add_command(const struct tc_gate_files *g, const struct tc_suite_case *c, json_t *out)
{
    json_t *words = tc_outcome_open(out, "words", json_array);
    const bool is_run = !c->is_probe && !c->is_hunt;
    if (c->is_probe)
        add_probe_words(g, c, words);
    else if (c->is_hunt)
        add_hunt_words(c, words);
    else
        add_run_words(g, c, words);
    add_option(words, "--cluster", c->entry->cluster);
    add_option(words, "--bug", g->a->values[TC_OPTION_BUG]);
    add_option(words, "--world", is_run || c->entry->world ? c->world->name : NULL);
    add_option(words, "--date", c->world->has_machines ? tc_json_string(g->spec, "date") : NULL);
    if (g->intercepts)
        tc_argv_add(words, "--intercept", NULL);
    add_option(words, "--waive", c->entry->waive);
    add_option(words, "--lua-dir", g->a->values[TC_OPTION_LUA_DIR]);
}

/* ---- what cannot be tested ---- */

/* What the case needs and its files lack; NULL: it can run. */
static const char *find_need(const struct tc_gate_files *g, const struct tc_suite_case *c,
                             const struct tc_protocol *protocol, const struct tc_script_info *attack,
                             const json_t *gaps)
{
    const bool lacks_key = tc_json_find(gaps, "name", TC_GAP_KEY);
    if (has_reactions(c) && g->intercepts && c->entry->probe_count == 1)
        return "virtual time";
    if (has_reactions(c) && protocol->is_undecoded)
        return "a protocol file that decodes the messages";
    if (has_reactions(c))
        return lacks_key ? "`key` in the cluster file" : NULL;
    if (c->is_probe && c->entry->probe_count == 0 && tc_json_find(gaps, "name", TC_GAP_RULES))
        return "`rules` in the protocol file";
    if (attack && tc_script_needs(attack, TC_NEEDS_KEYS) && lacks_key)
        return "`key` in the cluster file";
    const bool may_lack =
        attack && (protocol->has_partial_rows || attack->need_count > 0 || attack->protocol_count > 0);
    return may_lack ? tc_protocol_lacks(protocol, attack) : NULL;
}

static void find_untested(const struct tc_gate_files *g, const struct tc_suite_case *c,
                          const struct tc_cluster_spec *cluster, const struct tc_script_info *attack, json_t *out)
{
    const struct tc_protocol *protocol =
        tc_protocol_find(c->is_probe && *c->protocol ? c->protocol : cluster->protocol);
    json_auto_t *gaps = tc_gaps_list(protocol, cluster);
    json_t *all = json_object_get(g->spec, "untested");
    TC_JSON_EACH (gap, gaps) {
        bool is_listed = false;
        TC_JSON_EACH (listed, all)
            is_listed |= json_equal(listed, gap) != 0;
        if (!is_listed)
            json_array_append(all, gap);
    }
    if (!protocol || c->is_hunt || tc_json_has(out, "omissions"))
        return;
    const char *need = find_need(g, c, protocol, attack, gaps);
    if (need) {
        tc_outcome_omit(out, "", "it needs %s", need);
        tc_json_set_text(out, "protocol", protocol->name);
    }
    if (attack && tc_actions_traits(attack->prepared) & TC_NEEDS_KEYS && tc_json_find(gaps, "name", TC_GAP_SIGN))
        tc_json_set(out, "may_need_sign", json_true());
}

/* ---- a case ---- */

void tc_gate_hash_file(struct tc_gate_files *g, const char *path)
{
    g->content = tc_random_mix(g->content, tc_command_hash_script(path));
}

/* It builds and unpacks the images once for all runs. The runs report a mistake in the scenario or the cluster. */
static int read_files(struct tc_gate_files *g, const struct tc_suite_case *c, json_t *out, struct tc_error *err)
{
    struct tc_scenario *scenario = tc_gate_load_scenario(g, c, &(struct tc_error){0});
    if (!scenario)
        return 0;
    struct tc_cluster_spec *cluster = &scenario->cluster;
    const bool has_images = c->world->has_processes && !g->intercepts;
    if ((get_map(c) && check_map(c, cluster, err) < 0) || (has_images && tc_images_resolve(cluster, err) < 0))
        return err->code;
    if (has_images && tc_images_note(cluster) && !tc_json_has(g->spec, "images"))
        tc_json_set_text(g->spec, "images", tc_images_note(cluster));
    const char *name = c->attack ? c->attack : scenario->attack;
    struct tc_script_info *attack = tc_command_find_attack(g->library, name);
    if (attack)
        attack->actions &= ~attack->guessed; /* the run shows whether the attack really uses them */
    find_untested(g, c, cluster, attack, out);
    (void)tc_command_hash_content(scenario, g->library, &g->content, &(struct tc_error){0});
    tc_gate_hash_file(g, attack ? attack->path : c->entry->map);
    json_object_set_new(out, "replicas", tc_gate_describe_replicas(g, c, cluster));
    tc_json_set(out, "is_provided", json_boolean(cluster->start));
    tc_json_set(out, "can_measure", json_boolean(tc_command_can_renew(g->a, cluster)));
    tc_json_set(out, "has_attack", json_boolean(*name && strcmp(name, "none") != 0));
    tc_json_set(out, "is_punishable",
                json_boolean(g->intercepts && tc_gate_add_harm(g, c, cluster, attack, !tc_json_has(out, "omissions"))));
    if (tc_arguments_has(g->a, TC_OPTION_BASELINE) && !tc_json_true(out, "is_search") &&
        !(attack && tc_script_has_tag(attack, "walk")))
        tc_json_set_text(out, "track", TC_GATE_COMPARED);
    return 0;
}

static void add_seed(json_t *out, uint64_t seed, bool is_other, int64_t rank)
{
    json_array_append_new(json_object_get(out, "plan"),
                          json_pack("{so sb sI}", "seed", json_sprintf("0x%08" PRIx64, seed), "other", is_other, "rank",
                                    (json_int_t)rank));
}

/* A hunt's budget runs while its batches wait. So a hunt follows the cases above it, and those below follow it. */
static int64_t find_tier(const struct tc_gate_files *g, const struct tc_suite_case *c)
{
    int64_t tier = c->is_hunt;
    for (const struct tc_suite_case *above = g->cases; above < c; above++)
        tier += 2 * above->is_hunt;
    return tier;
}

/* Within a tier, the first seed of every case comes before any second one, and all tests of a case come before those
 * of the next. On a running cluster, the cases that get a
 * validator punished follow the harmless ones. A probe is the last of all there, because its last questions may spoil
 * it. */
static void add_seeds(const struct tc_gate_files *g, const struct tc_suite_case *c, json_t *out)
{
    const struct tc_suite_entry *e = c->entry;
    const int64_t turn = c->is_probe ? 2 : tc_json_true(out, "is_punishable"), tier = find_tier(g, c);
    for (uint32_t i = 0; i < e->seed_count; i++)
        add_seed(out, e->seeds_listed ? e->seeds[i] : g->seed + i, false,
                 g->intercepts ? turn << 58 | (int64_t)(c - g->cases) << 44 | (int64_t)i << 34
                               : tier << 44 | (int64_t)i << 20 | (c - g->cases) << 1);
}

static json_t *add_case(struct tc_gate_files *g, const struct tc_suite_case *c)
{
    char conformance[TC_SUBPATH_MAX];
    const struct tc_suite_entry *e = c->entry;
    (void)snprintf(conformance, sizeof conformance, "%.400s/conformance/%.200s.lua", g->library,
                   c->attack ? c->attack : e->scenario);
    json_t *out =
        json_pack("{so so so so ss sb sb so s[]}", "name", tc_json_text(c->name), "scenario", tc_json_text(c->run_name),
                  "entry", tc_json_text(e->scenario), "protocol", tc_json_text(c->protocol), "world", c->world->name,
                  "is_search", c->is_probe || c->is_hunt, "is_conformance", access(conformance, F_OK) == 0, "subject",
                  tc_gate_name_subject(g, e->cluster, c->protocol), "plan");
    tc_json_set_text(out, "file", tc_script_is_path(e->scenario) ? e->scenario : NULL);
    tc_json_set_text(out, "cluster", e->cluster);
    tc_json_set_text(out, "require", e->require);
    add_command(g, c, out);
    g->content = tc_random_mix_text(g->content, c->name);
    return json_array_append_new(json_object_get(g->spec, "cases"), out) == 0 ? out : NULL;
}

static int add_suite_case(struct tc_gate_files *g, const struct tc_suite_case *c, struct tc_error *err)
{
    json_t *out = add_case(g, c);
    if (!out)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    if (g->intercepts && (c->is_hunt || c->entry->setting_count > 0))
        tc_outcome_omit(out, "", "it needs clusters that turncoat starts");
    const int status = read_files(g, c, out, err);
    if (status < 0 || tc_json_has(out, "omissions"))
        return status;
    if (c->is_probe && strcmp(c->entry->map, TC_SUITE_NO_MAP) != 0)
        remark_map(g, c, out);
    for (uint32_t i = 0; c->is_probe && i < c->entry->probe_count; i++)
        tc_gate_hash_file(g, c->entry->probes[i]);
    if (get_map(c) && access(get_map(c), F_OK) != 0 && !compares_reactions(g, c))
        tc_json_set(out, "is_first_map", json_true());
    add_seeds(g, c, out);
    return 0;
}

/* ---- comparisons ---- */

/* An attack would decide the timings. */
static bool is_timed(const struct tc_gate_files *g, uint32_t at)
{
    const json_t *c = json_array_get(json_object_get(g->spec, "cases"), at);
    return !tc_json_true(c, "is_search") && json_is_false(json_object_get(c, "has_attack"));
}

/* The runs are live, because only a real processor shows which build computes faster. Chance deals the four runs of
 * each round to the two builds: in a fixed order, a program that works at regular times could meet one more often. */
static int add_timings(struct tc_gate_files *g, uint32_t at, uint64_t runs, struct tc_error *err)
{
    static const unsigned deals[] = {3, 5, 6, 9, 10, 12};
    struct tc_suite_case c = g->cases[at];
    uint64_t seeds[2] = {g->seed, g->seed};
    bool is_identical;
    if (tc_gate_check_against(g, &c, &is_identical, err) < 0)
        return err->code;
    c.world = TC_WORLD(live);
    (void)snprintf(c.name, sizeof c.name, "timings of %.240s", g->cases[at].name);
    json_t *out = add_case(g, &c);
    const int status = read_files(g, &c, out, err);
    tc_json_set_text(out, "track", TC_GATE_COMPARED);
    tc_json_set_text(out, "compares", TC_GATE_TIMINGS);
    tc_json_set(out, "is_identical", json_boolean(is_identical));
    for (uint32_t i = 0; !is_identical && i < 2 * runs; i++) {
        const bool is_other = deals[tc_random_below(tc_random_mix(tc_random_mix(g->seed, at), i / 4), 6)] >> i % 4 & 1;
        add_seed(out, seeds[is_other]++, is_other, (int64_t)(at + 1) << 32 | i);
    }
    return status;
}

/* If no timings are compared, the other build must still fit some case, for its reactions or findings. */
static int check_against(const struct tc_gate_files *g, bool has_timings, struct tc_error *err)
{
    bool is_identical, has_use = has_timings || g->case_count == 0;
    for (uint32_t i = 0; i < g->case_count; i++) {
        has_use |= compares_reactions(g, &g->cases[i]);
        if (compares_reactions(g, &g->cases[i]) && tc_gate_check_against(g, &g->cases[i], &is_identical, err) < 0)
            return err->code;
    }
    for (uint32_t i = 0; !has_use && i < g->case_count; i++)
        if (g->cases[i].world->has_processes)
            return tc_gate_check_against(g, &g->cases[i], &is_identical, err);
    return has_use ? 0
                   : tc_error_set(err, TC_EUSAGE,
                                  "--against compares cases without an attack, and this suite has none: add one, such "
                                  "as 'correct', or a case that runs real processes");
}

static int add_against(struct tc_gate_files *g, struct tc_error *err)
{
    uint32_t count = 0;
    uint64_t runs;
    for (uint32_t i = 0; i < g->case_count; i++)
        count += is_timed(g, i);
    if (count > COMPARED_MAX)
        return tc_error_set(err, TC_EUSAGE,
                            "--against: expected at most %d cases without an attack to compare; split the suite",
                            COMPARED_MAX);
    const size_t needed = count > 0 ? tc_runs_needed(count * tc_gauge_count, TC_COMPARE_LEVEL, true) : 0;
    int status = tc_arguments_u64(g->a, TC_OPTION_RUNS, needed > RUNS_USUAL ? needed : RUNS_USUAL, &runs, err);
    if (status == 0 && count > 0 && (runs > TC_SAMPLE_MAX || runs < needed))
        return tc_error_set(err, TC_EUSAGE,
                            "--runs %" PRIu64 ": with fewer than %zu runs of each build, no difference could be told "
                            "from chance; at most %d are possible",
                            runs, needed, TC_SAMPLE_MAX);
    g->content = tc_random_mix(g->content, runs);
    for (uint32_t i = 0; status == 0 && i < g->case_count; i++)
        status = is_timed(g, i) ? add_timings(g, i, runs, err) : 0;
    return status < 0 ? status : check_against(g, count > 0, err);
}

/* A mistake in the baseline ends the gate before its first run. */
static int add_baseline(struct tc_gate_files *g, const char *baseline, struct tc_error *err)
{
    TC_AUTO(tc_archive) archive = {0};
    if (tc_gate_is_same_file(baseline, tc_arguments_text(g->a, TC_OPTION_OUT, "out")))
        return tc_error_set(err, TC_EUSAGE,
                            "--baseline %s: this gate writes its runs there, too; choose another directory with --out",
                            baseline);
    if (tc_archive_read(&archive, baseline, err) < 0)
        return tc_error_wrap(err, "--baseline");
    json_array_append_new(json_object_get(g->spec, "cases"),
                          json_pack("{ss ss ss ss ss s[]}", "name", TC_GATE_BASELINE, "scenario", TC_GATE_BASELINE,
                                    "compares", TC_GATE_BASELINE, "protocol", "", "world", g->cases->world->name,
                                    "plan"));
    return 0;
}

int tc_gate_add_cases(struct tc_gate_files *g, struct tc_error *err)
{
    int status = 0;
    for (uint32_t i = 0; status == 0 && i < g->case_count; i++)
        status = add_suite_case(g, &g->cases[i], err);
    if (status == 0 && tc_arguments_has(g->a, TC_OPTION_AGAINST))
        status = add_against(g, err);
    if (status == 0 && tc_arguments_has(g->a, TC_OPTION_BASELINE))
        status = add_baseline(g, g->a->values[TC_OPTION_BASELINE], err);
    json_array_append(json_object_get(g->spec, "notes"), json_object_get(g->spec, "images"));
    return status;
}
