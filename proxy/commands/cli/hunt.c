/* turncoat hunt: makes the spec of the source draws from the options. Its runs are those of `turncoat run`. */
#include "command.h"
#include "runner.h"

#include "lua/host/config/compose_output.h"
#include "proxy/base/virtual.h"
#include "proxy/base/words.h"
#include "proxy/nodes/start/names.h"
#include "proxy/nodes/start/powers.h"
#include "proxy/protocol/registry/registry.h"
#include "proxy/run/run.h"
#include "proxy/runner/sources/draws/draws.h"
#include "proxy/runner/sources/draws/schedule.h"
#include "reference/replica/replica.h"
#include "reports/out.h"
#include "reports/replica_names.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define BUDGET_DEFAULT_NS UINT64_C(60000000000)
#define DECISIONS_DEFAULT 10
#define LIVE_RUNS         3
#define LIVE_RUNS_MAX     100
#define SLOW_TIMEOUT_NS   UINT64_C(500000000)  /* the default view timer; a longer one needs longer phases */
#define SHORT_RUN_NS      UINT64_C(2200000000) /* that of shorten_phases */
#define LONG_RUN_NS       UINT64_C(4000000000) /* from here on the head names the options for shorter phases */

/* The hunt that was described last. Its arguments have the world and the phases that it has chosen. */
static struct tc_arguments arguments;
static struct tc_scenario scenario;
static struct tc_run_request run;

static bool has_set(const struct tc_arguments *a, const char *set)
{
    return TC_FIND_WORD(a->sets, a->set_count, set) >= 0;
}

int tc_command_add_setup(struct tc_arguments *a, struct tc_error *err)
{
    static struct tc_schedule_setup setup;
    const char *path = tc_arguments_text(a, TC_OPTION_ATTACK, a->operand_count > 0 ? a->operands[0] : "");
    if ((a->command != TC_COMMAND_RUN && a->command != TC_COMMAND_HUNT) || !tc_script_is_path(path))
        return 0;
    tc_schedule_read_setup(tc_command_lua_dir(a), path, &setup);
    for (size_t i = 0; i < TC_SETUP_SETS; i++) {
        if (!setup.sets[i][0] || has_set(a, setup.sets[i]))
            continue;
        if (a->set_count == TC_OPTION_SETS_MAX)
            return tc_error_set(err, TC_EUSAGE, "--set: with those of the schedule, expected at most %d",
                                TC_OPTION_SETS_MAX);
        a->sets[a->set_count++] = setup.sets[i];
    }
    return 0;
}

/* ---- the scenario and its world ---- */

static uint64_t sum_phases_ns(void)
{
    return scenario.phase_ns[TC_RUN_BEFORE] + scenario.phase_ns[TC_RUN_DURING] + scenario.phase_ns[TC_RUN_AFTER];
}

static int check_huntable(const struct tc_arguments *a, const struct tc_world *world, struct tc_error *err)
{
    if (scenario.sweep.protocol_count > 0)
        return tc_error_set(
            err, TC_EUSAGE,
            "%s has a sweep, which measures the cost of a decision in clusters of many sizes, and cannot be hunted; "
            "measure it with 'turncoat run %s --world sim'",
            scenario.name, scenario.name);
    if (!world->has_processes && (!tc_replica_find(scenario.cluster.protocol) || !scenario.cluster.start))
        return tc_error_set(err, TC_EUSAGE, "--world sim: only reference replicas can be simulated, not these of %s",
                            scenario.cluster.protocol);
    if (!world->has_processes && tc_arguments_has(a, TC_OPTION_PROGRAM))
        return tc_error_set(err, TC_EUSAGE, "--program expects real processes: the simulation has its own replicas");
    if (!tc_command_can_renew(a, &scenario.cluster))
        return tc_error_set(
            err, TC_EUSAGE,
            "a hunt needs a fresh cluster for each run, but this one runs already: give the cluster file a "
            "'start', or attack it with 'turncoat run'");
    return 0;
}

/* The strategy is the scenario's own attack. Such runs last for all phases; others end after some decisions. */
static bool hunts_with_script(const struct tc_arguments *a)
{
    const char *name = tc_arguments_text(a, TC_OPTION_STRATEGY, scenario.attack[0] ? TC_DRAWS_SCRIPT : "");
    return strcmp(name, TC_DRAWS_SCRIPT) == 0;
}

/* The phases of a scenario are made for one live run. Of an attack that is named without a scenario of its own, a hunt
 * simulates shorter ones, and so makes more runs; not if the options set phases, or if the cluster is slow. */
static bool may_shorten_phases(const struct tc_arguments *a)
{
    const bool is_own =
        tc_arguments_has(a, TC_OPTION_ATTACK) || (a->operand_count && strcmp(scenario.attack, a->operands[0]) == 0);
    const bool is_slow = scenario.cluster.cluster.view_timeout_ns > SLOW_TIMEOUT_NS || scenario.world.has_network ||
                         scenario.cluster.links.given || scenario.cluster.signatures.name[0] ||
                         scenario.signatures.name[0];
    const bool is_set = tc_arguments_has(a, TC_OPTION_DURATION) || tc_arguments_has(a, TC_OPTION_BEFORE) ||
                        tc_arguments_has(a, TC_OPTION_DURING) || tc_arguments_has(a, TC_OPTION_AFTER);
    return is_own && !is_slow && !is_set && hunts_with_script(a) && sum_phases_ns() > SHORT_RUN_NS;
}

/* They become options, so that all commands that repeat a run have them. */
static int shorten_phases(struct tc_arguments *a, struct tc_error *err)
{
    a->values[TC_OPTION_BEFORE] = "200ms";
    a->values[TC_OPTION_DURING] = a->values[TC_OPTION_AFTER] = "1s";
    return tc_command_apply_times(a, &scenario, err);
}

/* Without a scenario, a cluster is hunted under the name of its protocol. */
static int read_subject(struct tc_arguments *a, struct tc_error *err)
{
    const char *lua_dir = tc_command_lua_dir(a);
    const struct tc_world *world = NULL;
    if (a->operand_count > 1 || (a->operand_count == 0 && !tc_arguments_has(a, TC_OPTION_CLUSTER)))
        return tc_error_set(
            err, TC_EUSAGE,
            "'turncoat hunt' needs --cluster FILE, or one scenario: a file, or a name from 'turncoat list scenarios'");
    int status = tc_scenario_load(lua_dir, a->operand_count ? a->operands[0] : "correct", &scenario, err);
    const bool may_shorten = status == 0 && may_shorten_phases(a);
    if (status < 0 || (status = tc_command_apply(a, lua_dir, &scenario, err)) < 0 ||
        (status = tc_command_select_world(a, &scenario.cluster, &world, err)) < 0 ||
        (status = check_huntable(a, world, err)) < 0)
        return status;
    if (world->has_processes)
        a->values[TC_OPTION_WORLD] = world->name;
    else if (may_shorten)
        status = shorten_phases(a, err);
    if (a->operand_count == 0)
        (void)snprintf(scenario.name, sizeof scenario.name, "%s", scenario.cluster.protocol);
    return status < 0 ? status : tc_command_request(a, &scenario, &run, err);
}

/* ---- the spec ---- */

static bool is_among_all(const struct tc_adversary_class *strategy)
{
    const struct tc_registry_row *row = tc_registry_find(scenario.cluster.protocol);
    return !strategy->is_for_models || (row && row->is_model && !run.world->has_processes);
}

static int check_strategy(const char *name, struct tc_error *err)
{
    const struct tc_adversary_class *named = tc_adversary_find(name);
    TC_AUTO(tc_buf) known = {0};
    if (strcmp(name, TC_DRAWS_SCRIPT) == 0)
        return scenario.attack[0]
                   ? 0
                   : tc_error_set(err, TC_EUSAGE, "--strategy script: scenario %s has no attack", scenario.name);
    if (strcmp(name, tc_draws_operations.name) == 0)
        return run.world->has_processes
                   ? 0
                   : tc_error_set(err, TC_EUSAGE, "--strategy %s expects real processes: add --cluster FILE", name);
    if (named && named->is_for_models && run.world->has_processes)
        return tc_error_set(err, TC_EUSAGE, "--strategy %s expects the simulation; on processes, use %s", name,
                            tc_draws_swarm.name);
    if (named || tc_draws_find_strategy(name) || strcmp(name, "all") == 0)
        return 0;
    for (size_t i = 0; tc_adversaries[i]; i++)
        tc_buf_format(&known, "%s, ", tc_adversaries[i]->name);
    for (size_t i = 0; tc_draws_strategies[i]; i++)
        tc_buf_format(&known, "%s, ", tc_draws_strategies[i]->name);
    return tc_error_set(err, TC_EUSAGE, "unknown strategy '%s'; expected %sscript or all", name, tc_buf_get(&known));
}

static int read_strategies(const struct tc_arguments *a, json_t *spec, struct tc_error *err)
{
    const char *usual = run.world->has_processes ? tc_draws_swarm.name : "all";
    const char *name = tc_arguments_text(a, TC_OPTION_STRATEGY, scenario.attack[0] ? TC_DRAWS_SCRIPT : usual);
    const bool is_all = strcmp(name, "all") == 0;
    json_t *strategies = json_array();
    if (!is_all || run.world->has_processes)
        json_array_append_new(strategies, json_string(is_all ? tc_draws_swarm.name : name));
    for (size_t i = 0; is_all && tc_adversaries[i]; i++)
        if (is_among_all(tc_adversaries[i]))
            json_array_append_new(strategies, json_string(tc_adversaries[i]->name));
    tc_json_set(spec, "strategies", strategies);
    tc_json_set(spec, "by_schedules", json_boolean(run.world->has_processes || tc_draws_find_strategy(name)));
    return check_strategy(name, err);
}

static int read_limits(const struct tc_arguments *a, json_t *spec, struct tc_error *err)
{
    const bool is_trial = !tc_json_true(spec, "by_schedules");
    /* The scenario's own attack depends on the phases, which a limit of decisions would cut short. */
    const uint64_t usual_decisions = is_trial && !hunts_with_script(a) ? DECISIONS_DEFAULT : 0;
    uint64_t runs, stop_after, decisions, live;
    if (tc_arguments_u64(a, TC_OPTION_RUNS, 0, &runs, err) < 0 ||
        tc_arguments_u64(a, TC_OPTION_STOP_AFTER, is_trial, &stop_after, err) < 0 ||
        tc_arguments_u64(a, TC_OPTION_DECISIONS, usual_decisions, &decisions, err) < 0 ||
        tc_arguments_u64(a, TC_OPTION_LIVE, run.world->has_processes ? LIVE_RUNS : 0, &live, err) < 0)
        return TC_EUSAGE;
    if (tc_arguments_has(a, TC_OPTION_STOP_AFTER) && (stop_after < 1 || stop_after > TC_DRAWS_FINDINGS_MAX))
        return tc_error_set(err, TC_EUSAGE, "--stop-after expects 1 to %d; to never stop, use --keep-going",
                            TC_DRAWS_FINDINGS_MAX);
    if (tc_arguments_has(a, TC_OPTION_RUNS) && runs == 0)
        return tc_error_set(err, TC_EUSAGE, "--runs expects at least 1");
    if (is_trial && (tc_arguments_has(a, TC_OPTION_CORPUS) || tc_arguments_has(a, TC_OPTION_LIVE)))
        return tc_error_set(err, TC_EUSAGE, "--corpus and --live expect a hunt on processes, or --strategy swarm");
    if (live > LIVE_RUNS_MAX)
        return tc_error_set(err, TC_EUSAGE, "--live expects 0 to %d", LIVE_RUNS_MAX);
    tc_json_set(spec, "runs", tc_json_count(runs));
    tc_json_set(spec, "budget_ns", tc_json_count(runs ? 0 : BUDGET_DEFAULT_NS));
    tc_json_set(spec, "stop_after", tc_json_count(tc_arguments_has(a, TC_OPTION_KEEP_GOING) ? 0 : stop_after));
    tc_json_set(spec, "decisions_max", tc_json_count(decisions));
    tc_json_set(spec, "live", tc_json_count(live));
    tc_json_set(spec, "find_only", json_boolean(tc_arguments_has(a, TC_OPTION_FIND_ONLY)));
    return 0;
}

/* On processes and without a named scenario, the attack's file is the scenario. A schedule replaces the attack. */
static json_t *list_run_words(const struct tc_arguments *given, const json_t *spec)
{
    static const enum tc_option_id own[] = {TC_OPTION_RUNS,       TC_OPTION_STRATEGY,   TC_OPTION_DECISIONS,
                                            TC_OPTION_STOP_AFTER, TC_OPTION_KEEP_GOING, TC_OPTION_FIND_ONLY,
                                            TC_OPTION_CORPUS,     TC_OPTION_LIVE,       TC_OPTION_COUNT};
    static struct tc_arguments a;
    const bool by_schedules = tc_json_true(spec, "by_schedules"),
               has_schedules = by_schedules && !hunts_with_script(given);
    const char *unnamed = has_schedules ? "" : by_schedules ? scenario.attack : "correct";
    json_t *words = json_array();
    a = *given;
    a.values[TC_OPTION_WORLD] = run.world->name;
    if (has_schedules || (by_schedules && a.operand_count == 0))
        a.values[TC_OPTION_ATTACK] = NULL;
    if (has_schedules) {
        a.values[TC_OPTION_ARG] = NULL;
        a.arg_count = 0;
    }
    tc_argv_add(words, "run", a.operand_count > 0 ? a.operands[0] : unnamed);
    tc_command_add_words(&a, own, words);
    if (tc_json_has(spec, "date"))
        tc_argv_add(words, "--date", tc_json_string(spec, "date"));
    return words;
}

/* The command that repeats the hunt needs only its seed, from which the seeds of all runs are derived. */
static json_t *write_command(const struct tc_arguments *a)
{
    static const enum tc_option_id repeated[] = {TC_OPTION_STRATEGY,  TC_OPTION_RUNS,       TC_OPTION_BUDGET,
                                                 TC_OPTION_DECISIONS, TC_OPTION_STOP_AFTER, TC_OPTION_KEEP_GOING,
                                                 TC_OPTION_CORPUS,    TC_OPTION_KNOWN};
    char seed[24], line[TC_SHELL_LINE_MAX] = "turncoat hunt";
    if (a->operand_count > 0)
        tc_shell_add(line, sizeof line, run.named);
    const size_t used = strlen(line);
    if (*run.repeat_with) /* is quoted already */
        (void)snprintf(line + used, sizeof line - used, " %s", run.repeat_with);
    (void)snprintf(seed, sizeof seed, "0x%" PRIx64, run.seed);
    tc_shell_option(line, sizeof line, "seed", seed);
    for (size_t i = 0; i < sizeof repeated / sizeof *repeated; i++)
        if (tc_arguments_has(a, repeated[i]))
            tc_shell_option(line, sizeof line, tc_options[repeated[i]].name,
                            tc_options[repeated[i]].argument ? a->values[repeated[i]] : NULL);
    return tc_json_text(line);
}

static json_t *describe_subject(const struct tc_arguments *a)
{
    const struct tc_cluster_spec *cluster = &scenario.cluster;
    struct tc_decisions_header header;
    json_auto_t *names = tc_cluster_names(cluster);
    tc_command_header(a, a->operand_count ? a->operands[0] : "correct", &header);
    json_t *about =
        json_pack("{s:o, s:o, s:o, s:s, s:o, s:o, s:o, s:o}", "name", tc_json_text(scenario.name), "scenario",
                  tc_json_text(header.scenario), "protocol", tc_json_text(cluster->protocol), "world", run.world->name,
                  "cluster", tc_json_text(cluster->path), "bug", tc_json_text(cluster->bug), "command",
                  write_command(a), "seed", json_sprintf("0x%012" PRIx64, run.seed));
    tc_names_store(about, names);
    return about;
}

/* Scenarios of the library that are made for hunts have the prefix in their names already. */
static json_t *name_folder(void)
{
    char safe[TC_NAME_MAX];
    tc_out_safe_name(scenario.name, safe, sizeof safe);
    for (char *dot = strchr(safe, '.'); dot; dot = strchr(dot, '.'))
        *dot = '-';
    return json_sprintf("%s%s", strncmp(safe, "hunt-", strlen("hunt-")) == 0 ? "" : "hunt-", safe);
}

/* It tells how much time a run simulates, because the number of runs depends on that. */
static json_t *write_head(const struct tc_arguments *a, const json_t *spec)
{
    const json_t *strategies = json_object_get(spec, "strategies");
    const uint64_t *phase_ns = scenario.phase_ns;
    const bool is_trial = !tc_json_true(spec, "by_schedules");
    struct tc_buf head = {0};
    for (size_t i = 0; i < json_array_size(strategies); i++)
        tc_buf_format(&head, "%s %s", i ? "," : "strategy ", json_string_value(json_array_get(strategies, i)));
    if (is_trial && tc_json_integer(spec, "decisions_max") > 0)
        tc_buf_format(&head, "\neach run  %" PRId64 " decisions under attack, at most %.3g s simulated",
                      tc_json_integer(spec, "decisions_max"), (double)sum_phases_ns() / 1e9);
    else if (is_trial || hunts_with_script(a))
        tc_buf_format(&head, "\neach run  %.3g s %s: %.3g s before the attack, %.3g s during, %.3g s after%s",
                      (double)sum_phases_ns() / 1e9, run.world->label, (double)phase_ns[TC_RUN_BEFORE] / 1e9,
                      (double)phase_ns[TC_RUN_DURING] / 1e9, (double)phase_ns[TC_RUN_AFTER] / 1e9,
                      sum_phases_ns() >= LONG_RUN_NS ? " (less makes more runs: --before, --during, --after)" : "");
    tc_buf_format(&head, "\nseed      0x%08" PRIx64 "\n", run.seed);
    return tc_json_take_text(&head);
}

/* Live runs mostly wait, so several may share a processor unless they disturb each other. */
static enum tc_batch_need find_live_need(const struct tc_arguments *a)
{
    return tc_command_can_run_twice(a, &scenario.cluster, TC_WORLD(live)) ? TC_BATCH_NEEDS_CALM
                                                                          : TC_BATCH_NEEDS_MACHINE;
}

json_t *tc_command_describe_hunt(const struct tc_arguments *given, struct tc_error *err)
{
    const struct tc_arguments *a = &arguments;
    json_auto_t *spec = json_pack("{s:s}", "source", tc_draws_source.name);
    struct tc_error fixed = {0};
    char date[TC_VIRTUAL_DATE_SIZE];
    uint64_t content = 0;
    arguments = *given;
    if (read_subject(&arguments, err) < 0 || read_strategies(a, spec, err) < 0 || read_limits(a, spec, err) < 0 ||
        tc_command_hash_content(&scenario, run.lua_dir, &content, err) < 0)
        return NULL;
    const bool can_share = tc_command_can_run_twice(a, &scenario.cluster, run.world);
    (void)tc_cluster_check_powers(&scenario.cluster, &fixed);
    tc_command_set_seed(spec, run.seed, run.world->has_machines ? tc_virtual_format_date(run.date_s, date) : NULL);
    tc_json_set(spec, "content", json_sprintf("%016" PRIx64, content));
    tc_json_set(spec, "folder", name_folder());
    tc_json_set(spec, "words", list_run_words(a, spec));
    tc_json_set(spec, "need", json_integer(can_share ? TC_BATCH_NEEDS_CORE : TC_BATCH_NEEDS_MACHINE));
    tc_json_set(spec, "live_need", json_integer(find_live_need(a)));
    tc_json_set_text(spec, "corpus", a->values[TC_OPTION_CORPUS]);
    tc_json_set_text(spec, "lua_dir", run.lua_dir);
    tc_json_set_text(spec, "fixed_powers", fixed.text);
    tc_json_set(spec, "about", describe_subject(a));
    tc_json_set(spec, "head", write_head(a, spec));
    return json_incref(spec);
}

/* ---- the command ---- */

static void print_subject(void)
{
    struct tc_cluster cluster = scenario.cluster.cluster;
    const struct tc_protocol *protocol = tc_protocol_find(scenario.cluster.protocol);
    const char *bug = scenario.cluster.bug;
    if (protocol) /* the runs report its error */
        (void)tc_protocol_set_groups(protocol, &cluster, &(struct tc_error){0});
    printf("hunt      %s: %s, %u replicas (f=%u), ", scenario.name, scenario.cluster.protocol, cluster.n, cluster.f);
    if (scenario.cluster.start)
        printf("%u client%s", scenario.load.clients, scenario.load.clients == 1 ? "" : "s");
    else
        printf("started from %s", scenario.cluster.path);
    printf("%s%s · %s\n", *bug ? " · seeded bug " : "", bug, run.world->label);
    tc_cluster_print_names(&scenario.cluster);
    tc_compose_print_notes(&scenario.cluster);
}

/* A resumed hunt is described twice. */
static json_t *describe_aloud(const struct tc_arguments *a, struct tc_error *err)
{
    static bool is_printed;
    json_t *spec = tc_command_describe_hunt(a, err);
    if (!spec)
        return NULL;
    tc_names_set_current(tc_cluster_names(&scenario.cluster));
    if (!is_printed && !run.quiet)
        print_subject();
    is_printed = true;
    return spec;
}

int tc_command_hunt(const struct tc_arguments *a, struct tc_error *err)
{
    return tc_command_run_tests(a, describe_aloud, err);
}
