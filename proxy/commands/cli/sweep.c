/* turncoat sweep: joins the scenario's sweep and the options, checks every point, runs them and reports. */
#include "sweep.h"

#include "proxy/base/formats.h"
#include "proxy/commands/sweep/sweep.h"
#include "proxy/commands/sweep/verdict.h"
#include "proxy/run/run.h"
#include "reports/out.h"
#include "reports/record/recorder.h"
#include "reports/result/result.h"
#include "reports/screen.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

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
            snprintf(set, sizeof set, "%s=%.12g%s", plan.bisection.name,
                     is_at_most ? plan.bisection.most : plan.bisection.least, plan.bisection.is_time ? "s" : "");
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

static void add_option(struct tc_sweep_request *request, enum tc_option_id option, const char *value)
{
    static char names[TC_OPTION_COUNT][32];
    assert(request->word_count + 2 <= TC_SWEEP_WORDS_MAX);
    snprintf(names[option], sizeof names[option], "--%s", tc_options[option].name);
    request->words[request->word_count++] = names[option];
    if (tc_options[option].argument)
        request->words[request->word_count++] = value;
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

/* The options that each run gets. */
static void add_words(const struct tc_arguments *a, const struct tc_run_request *run, struct tc_sweep_request *request)
{
    static const enum tc_option_id own[] = {TC_OPTION_OUT,   TC_OPTION_SEED,  TC_OPTION_WORLD,     TC_OPTION_DATE,
                                            TC_OPTION_JUNIT, TC_OPTION_COLOR, TC_OPTION_QUIET,     TC_OPTION_VERBOSE,
                                            TC_OPTION_JOBS,  TC_OPTION_ARG,   TC_OPTION_THRESHOLD, TC_OPTION_SET};
    static char date[TC_VIRTUAL_DATE_SIZE];
    bool is_own[TC_OPTION_COUNT] = {false};
    for (size_t i = 0; i < sizeof own / sizeof *own; i++)
        is_own[own[i]] = true;
    for (int key = 0; key < TC_SWEEP_KEY_COUNT; key++)
        is_own[key_options[key]] = true;
    request->words[request->word_count++] = "turncoat";
    request->words[request->word_count++] = "run";
    request->words[request->word_count++] = a->operand_count ? a->operands[0] : "correct";
    for (int option = 0; option < TC_OPTION_COUNT; option++)
        if (a->values[option] && !is_own[option])
            add_option(request, (enum tc_option_id)option, a->values[option]);
    add_option(request, TC_OPTION_WORLD, run->world->name);
    if (run->world->has_machines)
        add_option(request, TC_OPTION_DATE, tc_virtual_format_date(run->date_s, date));
    for (size_t i = 0; i < a->arg_count; i++)
        add_option(request, TC_OPTION_ARG, a->args[i]);
    for (size_t i = 0; i < a->threshold_count; i++)
        add_option(request, TC_OPTION_THRESHOLD, a->thresholds[i]);
    for (size_t i = 0; i < a->listed_count; i++)
        if (a->listed[i].option == TC_OPTION_MEASURE || a->listed[i].option == TC_OPTION_HOLDS)
            add_option(request, a->listed[i].option, a->listed[i].value);
    for (size_t i = 0; i < a->set_count; i++)
        if (!is_fixed_variable(a->sets[i]))
            add_option(request, TC_OPTION_SET, a->sets[i]);
}

static int choose_jobs(const struct tc_arguments *a, const struct tc_run_request *run, uint32_t *jobs,
                       struct tc_error *err)
{
    const long processors = sysconf(_SC_NPROCESSORS_ONLN);
    uint64_t asked;
    if (tc_arguments_u64(a, TC_OPTION_JOBS,
                         processors < 1             ? 1
                         : processors > TC_JOBS_MAX ? TC_JOBS_MAX
                                                    : (uint64_t)processors,
                         &asked, err) < 0)
        return TC_EUSAGE;
    if (asked < 1 || asked > TC_JOBS_MAX)
        return tc_error_set(err, TC_EUSAGE, "--jobs expects 1 to %d", TC_JOBS_MAX);
    *jobs = run->world->has_virtual_time && tc_command_can_run_twice(a, &run->scenario->cluster, run->world) &&
                    !tc_arguments_has(a, TC_OPTION_METRICS) /* the runs share its port */
                ? (uint32_t)asked
                : 1;
    return 0;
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

static void print_head(const json_t *result, const struct tc_run_request *run, const struct tc_sweep_request *request)
{
    TC_AUTO(tc_buf) question = {0};
    printf("sweep     %s: %s\n", run->scenario->name, run->scenario->summary);
    printf("replicas  %s\n", tc_json_string(result, "replicas_text"));
    tc_sweep_add_question(result, &question);
    if (question.len > 0)
        printf("sought    %s\n", tc_buf_get(&question));
    printf("runs      %u point%s, %u seed%s from %" PRIu64 " · %s, %u at a time\n", plan.point_count,
           plan.point_count == 1 ? "" : "s", plan.seeds, plan.seeds == 1 ? "" : "s", request->first_seed,
           run->world->label, request->jobs);
    fflush(stdout);
}

/* `ended` is the result of tc_sweep_run, with its text in `why`. Returns the exit code. */
static int report_sweep(const struct tc_run_request *run, json_t *result, const char *dir, int ended,
                        const struct tc_error *why)
{
    struct tc_error err = {0};
    tc_json_set(result, "error", tc_json_text(ended < 0 ? why->text : ""));
    const int code = tc_sweep_judge(result, tc_error_exit(ended));
    const int status = tc_result_save(result, dir, run->junit_path, &err);
    tc_result_show(result, dir, run->color, !run->quiet);
    fflush(stdout);
    if (ended < 0)
        fprintf(stderr, "turncoat: %s\n", why->text);
    if (status < 0)
        fprintf(stderr, "turncoat: the directory of the sweep is not complete: %s\n", err.text);
    tc_run_index(run->out_dir);
    tc_result_show_ci(result, dir);
    return code == 0 ? tc_error_exit(status) : code;
}

int tc_command_sweep(const struct tc_arguments *given, struct tc_error *err)
{
    static struct tc_arguments arguments;
    static struct tc_scenario scenario;
    static struct tc_sweep_request request;
    static char dir[TC_PATH_MAX];
    const struct tc_arguments *a = &arguments;
    struct tc_run_request run = {0};
    char runs[600];
    if (given->operand_count > 1 || (given->operand_count == 0 && !tc_arguments_has(given, TC_OPTION_CLUSTER)))
        return tc_error_set(err, TC_EUSAGE, "'turncoat sweep' needs --cluster FILE, or one scenario, attack or model");
    arguments = *given;
    int status = prepare_sweep(&arguments, &scenario, &run, err);
    if (status < 0)
        return status;
    assert(run.world);
    request = (struct tc_sweep_request){.plan = &plan,
                                        .program = run.program,
                                        .dir = dir,
                                        .keeps_all = run.verbose,
                                        .shows_progress = run.terminal && !run.quiet};
    if ((status = tc_arguments_u64(a, TC_OPTION_SEED, 1, &request.first_seed, err)) < 0 ||
        (status = choose_jobs(a, &run, &request.jobs, err)) < 0)
        return status;
    add_words(a, &run, &request);
    json_auto_t *result = begin_result(a, &run, request.first_seed);
    status = result ? tc_sweep_describe(&scenario.sweep, scenario.path, &plan, result, err)
                    : tc_error_set(err, TC_EMEMORY, "no memory for a sweep");
    if (status == 0)
        status = tc_recorder_directory(run.out_dir, scenario.name, request.first_seed, dir, err);
    snprintf(runs, sizeof runs, "%s/runs", dir);
    if (status == 0)
        status = tc_files_make_path(runs, err);
    if (status == 0 && !run.quiet)
        print_head(result, &run, &request);
    if (status == 0)
        status = report_sweep(&run, result, dir, tc_sweep_run(&request, result, err), err);
    return status;
}
