/* turncoat sweep: joins the scenario's sweep and the options, checks every point, runs them and reports. */
#include "sweep.h"

#include "runner.h"

#include "proxy/base/formats.h"
#include "proxy/run/run.h"
#include "proxy/runner/sources/sweep/sweep.h"
#include "proxy/runner/sources/sweep/verdict.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define OPTION_OF(ident, name) TC_OPTION_##ident,
static const enum tc_option_id key_options[] = {TC_SWEEP_KEYS(OPTION_OF)};
#undef OPTION_OF

static const char *const default_measures[] = {"decisions:decisions{phase:during}=rate",
                                               "latency:decision_latency{phase:during}=p(50)", "view_changes"};

static struct tc_sweep_plan plan; /* large */

int tc_command_set(const struct tc_arguments *a, struct tc_error *err)
{
    tc_overrides_reset(tc_arguments_has(a, TC_OPTION_CLUSTER));
    for (size_t i = 0; i < a->set_count; i++)
        if (tc_overrides_add(a->sets[i], err) < 0)
            return tc_error_wrap(err, "--set");
    return tc_overrides_check_given(err);
}

/* Whether both texts begin with the same "NAME=". */
static bool has_same_name(const char *a, const char *b)
{
    return strncmp(a, b, strcspn(a, "=") + 1) == 0;
}

/* The last --set for the name of this "NAME=…"; NULL if there is none. */
static const char *find_set(const struct tc_arguments *a, const char *text)
{
    for (size_t i = a->set_count; i-- > 0;)
        if (has_same_name(a->sets[i], text))
            return a->sets[i];
    return NULL;
}

static bool is_variation(enum tc_sweep_key key)
{
    return key == TC_SWEEP_VARY || key == TC_SWEEP_BISECT;
}

/* A variable takes the place of the scenario's with its name. Plots and conditions replace all of the scenario's. */
static int add_entry(struct tc_sweep_spec *spec, enum tc_sweep_key key, const char *text, struct tc_error *err)
{
    struct tc_sweep_entry *place = NULL;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < spec->entry_count; i++) {
        const struct tc_sweep_entry *e = &spec->entries[i];
        if (e->line && is_variation(key) && is_variation(e->key) && has_same_name(e->text, text))
            place = &spec->entries[kept];
        if (!e->line || e->key != key || (key != TC_SWEEP_PLOT && key != TC_SWEEP_HOLDS))
            memmove(&spec->entries[kept++], e, sizeof *e);
    }
    spec->entry_count = kept;
    if (strlen(text) >= sizeof place->text || (!place && kept == TC_SWEEP_ENTRIES_MAX))
        return tc_error_set(err, TC_EUSAGE, "--%s: a sweep has at most %d entries of at most %zu bytes",
                            tc_options[key_options[key]].name, TC_SWEEP_ENTRIES_MAX, sizeof place->text - 1);
    place = place ? place : &spec->entries[spec->entry_count++];
    *place = (struct tc_sweep_entry){.key = key};
    snprintf(place->text, sizeof place->text, "%s", text);
    return 0;
}

int tc_command_load(const struct tc_arguments *a, struct tc_scenario *scenario, struct tc_error *err)
{
    const char *lua_dir = tc_command_lua_dir(a);
    struct tc_sweep_spec *spec = &scenario->sweep;
    int status = tc_scenario_load(lua_dir, a->operand_count ? a->operands[0] : "correct", scenario, err);
    if (status == 0)
        status = tc_command_apply(a, lua_dir, scenario, err);
    for (size_t i = 0; i < a->listed_count && status == 0; i++)
        for (int key = 0; key < TC_SWEEP_KEY_COUNT; key++)
            if (key_options[key] == a->listed[i].option)
                status = add_entry(spec, (enum tc_sweep_key)key, a->listed[i].value, err);
    if (status == 0 && spec->protocol_count > 0 && (spec->entry_count > 0 || a->command == TC_COMMAND_SWEEP))
        return tc_error_set(err, TC_EUSAGE, "%s counts messages by a sweep of its own: 'turncoat run %s --world sim'",
                            scenario->name, scenario->name);
    for (struct tc_sweep_entry *e = spec->entries; e < spec->entries + spec->entry_count && status == 0; e++) {
        const char *set = is_variation(e->key) ? find_set(a, e->text) : NULL;
        if (set && !e->line)
            return tc_error_set(err, TC_EUSAGE, "%.*s is both set and varied", (int)strcspn(set, "="), set);
        if (set) {
            *e = (struct tc_sweep_entry){.key = TC_SWEEP_VARY, .line = e->line, .is_list = true};
            snprintf(e->text, sizeof e->text, "%s\n", set);
        }
    }
    return status;
}

bool tc_command_is_sweep(const struct tc_arguments *a, const struct tc_scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->sweep.entry_count; i++)
        if (is_variation(scenario->sweep.entries[i].key) && !find_set(a, scenario->sweep.entries[i].text))
            return true;
    return false;
}

int tc_command_check_measures(const struct tc_arguments *a, const struct tc_scenario *scenario, struct tc_error *err)
{
    for (int key = 0; key < TC_SWEEP_KEY_COUNT; key++)
        if (key != TC_SWEEP_MEASURE && key != TC_SWEEP_HOLDS && tc_arguments_has(a, key_options[key]))
            return tc_error_set(err, TC_EUSAGE, "--%s expects a sweep: give --vary or --bisect",
                                tc_options[key_options[key]].name);
    memset(&plan, 0, sizeof plan);
    return scenario->sweep.entry_count ? tc_sweep_check_point(scenario, tc_command_lua_dir(a), &plan, err) : 0;
}

/* ---- before the first run ---- */

/* TC_EUSAGE if the variable would have no effect. */
static int check_variable(const struct tc_arguments *a, const struct tc_world *world, const char *name,
                          struct tc_error *err)
{
    static const struct {
        const char *name;
        enum tc_option_id option;
    } rivals[] = {{"n", TC_OPTION_REPLICAS}, {"clients", TC_OPTION_CLIENTS},   {"load.clients", TC_OPTION_CLIENTS},
                  {"bug", TC_OPTION_BUG},    {"max_wait", TC_OPTION_MAX_WAIT}, {"signatures", TC_OPTION_SIGNATURES}};
    static const char *const simulated[] = {"network.", "disk.", "clocks."};
    for (size_t i = 0; i < sizeof rivals / sizeof *rivals && !tc_overrides_is_parameter(name); i++)
        if (strcmp(name, rivals[i].name) == 0 && tc_arguments_has(a, rivals[i].option))
            return tc_error_set(err, TC_EUSAGE, "%s is varied, but --%s would fix it", name,
                                tc_options[rivals[i].option].name);
    for (size_t i = 0; i < sizeof simulated / sizeof *simulated && !world->has_models; i++)
        if (strncmp(name, simulated[i], strlen(simulated[i])) == 0)
            return tc_error_set(err, TC_EUSAGE,
                                "%s has an effect only in the simulation; links.* has one in every world", name);
    return 0;
}

/* Reads the files with the values of a point, and with one end of the bisection. */
static int check_point(const struct tc_arguments *a, uint32_t point, bool is_at_most, struct tc_scenario *scenario,
                       struct tc_error *err)
{
    char set[TC_SWEEP_SET_SIZE], all[512] = "";
    int status = tc_command_set(a, err);
    for (uint32_t i = 0; i < plan.variable_count + (plan.bisection.name[0] != '\0') && status == 0; i++) {
        if (i < plan.variable_count)
            tc_sweep_format_set(&plan, point, i, set);
        else
            tc_sweep_format_candidate(&plan.bisection, is_at_most ? plan.bisection.steps : 0, set);
        tc_shell_add(all, sizeof all, set);
        status = tc_overrides_add(set, err);
    }
    if (status == 0)
        status = tc_command_load(a, scenario, err);
    if (status == 0)
        status = tc_sweep_check_point(scenario, tc_command_lua_dir(a), &plan, err);
    return status < 0 ? tc_error_wrap(err, "with %s", all) : 0;
}

/* Leaves the first point in `scenario`. */
static int check_points(const struct tc_arguments *a, struct tc_scenario *scenario, struct tc_error *err)
{
    int status = check_point(a, 0, false, scenario, err);
    for (uint32_t point = plan.point_count; point-- > 0 && status == 0;) {
        if (plan.bisection.name[0])
            status = check_point(a, point, true, scenario, err);
        if (status == 0)
            status = check_point(a, point, false, scenario, err);
    }
    return status;
}

static bool is_fixed_variable(const char *set)
{
    char first[TC_SWEEP_SET_SIZE];
    for (uint32_t i = 0; i < plan.variable_count; i++) {
        tc_sweep_format_set(&plan, 0, i, first);
        if (has_same_name(set, first))
            return true;
    }
    return false;
}

/* The command that all runs share. */
static json_t *list_words(const struct tc_arguments *a, const struct tc_run_request *run, const char *date)
{
    static const enum tc_option_id own[] = {TC_OPTION_WORLD,     TC_OPTION_SET,   TC_OPTION_VARY,
                                            TC_OPTION_PLOT,      TC_OPTION_SEEDS, TC_OPTION_BISECT,
                                            TC_OPTION_PRECISION, TC_OPTION_ALLOW, TC_OPTION_COUNT};
    char shown[TC_OVERRIDE_TEXT_MAX];
    json_t *words = json_array();
    tc_argv_add(words, "run", a->operand_count ? a->operands[0] : "correct");
    tc_command_add_words(a, own, words);
    tc_argv_add(words, "--world", run->world->name);
    if (date)
        tc_argv_add(words, "--date", date);
    for (size_t i = 0; i < a->set_count; i++)
        if (!is_fixed_variable(a->sets[i]))
            tc_argv_add(words, "--set", tc_overrides_show(a->sets[i], shown));
    return words;
}

static json_t *list_sets(void)
{
    json_t *points = json_array();
    for (uint32_t point = 0; point < plan.point_count; point++) {
        json_t *sets = json_array();
        for (uint32_t i = 0; i < plan.variable_count; i++) {
            char set[TC_SWEEP_SET_SIZE];
            tc_sweep_format_set(&plan, point, i, set);
            json_array_append_new(sets, tc_json_text(set));
        }
        json_array_append_new(points, sets);
    }
    return points;
}

/* Makes the plan. A sweep that neither measures nor bisects gets the default measures as options. */
static int prepare_sweep(struct tc_arguments *a, struct tc_scenario *scenario, struct tc_run_request *run,
                         struct tc_error *err)
{
    static const enum tc_option_id single[] = {TC_OPTION_TIMES, TC_OPTION_RUN_DIR, TC_OPTION_DRY_RUN};
    bool has_output = false;
    for (size_t i = 0; i < sizeof single / sizeof *single; i++)
        if (tc_arguments_has(a, single[i]))
            return tc_error_set(err, TC_EUSAGE, "--%s expects one run, not a sweep; --seeds repeats a sweep's points",
                                tc_options[single[i]].name);
    int status = tc_command_load(a, scenario, err);
    if (status < 0 || (status = tc_sweep_plan(&scenario->sweep, scenario->path, &plan, err)) < 0)
        return status;
    for (uint32_t i = 0; i < scenario->sweep.entry_count; i++)
        has_output |=
            scenario->sweep.entries[i].key == TC_SWEEP_MEASURE || scenario->sweep.entries[i].key == TC_SWEEP_BISECT;
    for (size_t i = 0; i < sizeof default_measures / sizeof *default_measures && !has_output &&
                       a->listed_count < TC_OPTION_LISTED_MAX;
         i++)
        a->listed[a->listed_count++] = (struct tc_listed_option){TC_OPTION_MEASURE, default_measures[i]};
    if ((status = check_points(a, scenario, err)) < 0 || (status = tc_command_request(a, scenario, run, err)) < 0 ||
        (status = tc_command_select_world(a, &scenario->cluster, &run->world, err)) < 0 ||
        (status = tc_command_apply_virtual(a, run, err)) < 0)
        return status;
    for (uint32_t i = 0; i < plan.variable_count && status == 0; i++)
        status = check_variable(a, run->world, plan.variables[i].name, err);
    return status < 0 ? status : check_variable(a, run->world, plan.bisection.name, err);
}

/* ---- the sweep ---- */

/* Whose replicas run. */
static json_t *describe_replicas(const struct tc_arguments *a, const struct tc_cluster_spec *cluster)
{
    struct tc_buf text = {0};
    tc_buf_add(&text, cluster->start ? "turncoat's own" : "yours");
    if (tc_arguments_has(a, TC_OPTION_CLUSTER))
        tc_buf_format(&text, ", of %s", a->values[TC_OPTION_CLUSTER]);
    if (!is_fixed_variable("protocol="))
        tc_buf_format(&text, " (%s)", cluster->protocol);
    return tc_json_take_text(&text);
}

static json_t *begin_result(const struct tc_arguments *a, const struct tc_run_request *run, uint64_t seed)
{
    char line[TC_SHELL_LINE_MAX];
    tc_overrides_show_command(a->words, a->word_count, line);
    return json_pack("{s:s, s:i, s:o, s:o, s:s, s:o, s:o, s:o, s:o, s:[o]}", "version", TC_VERSION, "format",
                     tc_format_number(TC_FORMAT_SWEEP), "name", tc_json_text(run->scenario->name), "summary",
                     tc_json_text(run->scenario->summary), "world", run->world->name, "protocol",
                     tc_json_text(run->scenario->cluster.protocol), "replicas_text",
                     describe_replicas(a, &run->scenario->cluster), "seed", json_sprintf("0x%08" PRIx64, seed),
                     "command", tc_json_text(line), "repeat", tc_json_text(line));
}

static json_t *write_head(const json_t *result, const struct tc_run_request *run, uint64_t seed, uint32_t jobs)
{
    TC_AUTO(tc_buf) question = {0};
    struct tc_buf head = {0};
    tc_buf_format(&head, "sweep     %s: %s\nreplicas  %s\n", run->scenario->name, run->scenario->summary,
                  tc_json_string(result, "replicas_text"));
    tc_sweep_add_question(result, &question);
    if (question.len > 0)
        tc_buf_format(&head, "sought    %s\n", tc_buf_get(&question));
    tc_buf_format(&head, "runs      %u point%s, %u seed%s from %" PRIu64 " · %s, %u at a time\n", plan.point_count,
                  plan.point_count == 1 ? "" : "s", plan.seeds, plan.seeds == 1 ? "" : "s", seed, run->world->label,
                  jobs);
    return tc_json_take_text(&head);
}

static json_t *describe_sweep(const struct tc_arguments *given, struct tc_error *err)
{
    static struct tc_arguments arguments;
    static struct tc_scenario scenario;
    const struct tc_arguments *a = &arguments;
    struct tc_run_request run = {0};
    char date_text[TC_VIRTUAL_DATE_SIZE];
    uint64_t seed, content = 0;
    uint32_t jobs;
    arguments = *given;
    if (tc_command_set(a, err) < 0 || prepare_sweep(&arguments, &scenario, &run, err) < 0 ||
        tc_arguments_u64(a, TC_OPTION_SEED, 1, &seed, err) < 0 || tc_command_read_jobs(a, &jobs, err) < 0 ||
        tc_command_hash_content(&scenario, run.lua_dir, &content, err) < 0)
        return NULL;
    assert(run.world);
    json_auto_t *result = begin_result(a, &run, seed), *labels = json_array();
    if (tc_sweep_describe(&scenario.sweep, scenario.path, &plan, result, err) < 0)
        return NULL;
    for (uint32_t i = 0; i < plan.measure_count; i++)
        json_array_append_new(labels, tc_json_text(plan.measures[i].label));
    const char *date = run.world->has_machines ? tc_virtual_format_date(run.date_s, date_text) : NULL;
    const bool is_alone = tc_command_find_need(a, &scenario.cluster, run.world) != TC_BATCH_NEEDS_CORE;
    json_t *spec =
        json_pack("{s:s, s:o, s:O, s:O, s:o, s:o, s:[b, b, b, b], s:b, s:b, s:o, s:I}", "source", tc_sweep_source.name,
                  "folder", tc_json_text(scenario.name), "result", result, "labels", labels, "words",
                  list_words(a, &run, date), "sets", list_sets(), "allowed", 1, plan.is_allowed[1], plan.is_allowed[2],
                  plan.is_allowed[3], "keeps_all", run.verbose, "is_alone", is_alone, "head",
                  write_head(result, &run, seed, is_alone ? 1 : jobs), "content", (json_int_t)content);
    tc_command_set_seed(spec, seed, date);
    if (!spec)
        tc_error_set(err, TC_EMEMORY, "no memory for a sweep");
    return spec;
}

int tc_command_sweep(const struct tc_arguments *a, struct tc_error *err)
{
    if (a->operand_count > 1 || (a->operand_count == 0 && !tc_arguments_has(a, TC_OPTION_CLUSTER)))
        return tc_error_set(err, TC_EUSAGE, "'turncoat sweep' needs --cluster FILE, or one scenario, attack or model");
    return tc_command_run_tests(a, describe_sweep, err);
}
