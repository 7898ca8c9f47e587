/* turncoat run, demo, proxy: read the options and run. */
#include "proxy/run/run.h"
#include "command.h"
#include "lua/host/config/compose_output.h"
#include "proxy/nodes/images/images.h"
#include "proxy/nodes/running/running.h"
#include "proxy/nodes/start/open.h"
#include "proxy/nodes/start/powers.h"
#include "proxy/nodes/start/program.h"
#include "proxy/runner/triage/narrow.h"
#include "runner.h"
#include "sweep.h"

#include "proxy/protocol/registry/registry.h"
#include "proxy/run/dump.h"
#include "proxy/run/repeat.h"
#include "reports/ci/ci.h"
#include "reports/result_read.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define PROXY_WAIT_NS (10 * TC_SECOND_NS) /* timeout for the first decision; less if --duration is shorter */

bool tc_command_has_color(const struct tc_arguments *a)
{
    const char *when = tc_arguments_text(a, TC_OPTION_COLOR, "auto");
    if (strcmp(when, "always") == 0)
        return true;
    return strcmp(when, "never") != 0 && isatty(STDOUT_FILENO) && !getenv("NO_COLOR");
}

/* Adds an argument for the attack, or replaces the scenario's value for it. */
static int set_scenario_arg(struct tc_scenario *scenario, const char *text, struct tc_error *err)
{
    size_t name_len = strcspn(text, "=") + 1;
    uint32_t at = 0;
    while (at < scenario->arg_count && strncmp(scenario->args[at], text, name_len) != 0)
        at++;
    if (at == TC_SCRIPT_ARGS_MAX || strlen(text) >= sizeof scenario->args[0])
        return tc_error_set(err, TC_EUSAGE, "--arg %s: expected at most %d arguments of at most %zu bytes", text,
                            TC_SCRIPT_ARGS_MAX, sizeof scenario->args[0] - 1);
    snprintf(scenario->args[at], sizeof scenario->args[at], "%s", text);
    if (at == scenario->arg_count)
        scenario->arg_count++;
    return 0;
}

/* Adds the limits of --threshold to the scenario's own. */
static int apply_thresholds(const struct tc_arguments *a, struct tc_scenario *scenario, struct tc_error *err)
{
    for (size_t i = 0; i < a->threshold_count; i++) {
        const char *text = a->thresholds[i], *condition = strchr(text, '=') + 1;
        struct tc_threshold_spec *spec = &scenario->thresholds[scenario->threshold_count];
        if (scenario->threshold_count == TC_THRESHOLDS_MAX)
            return tc_error_set(err, TC_EUSAGE, "--threshold: a run has at most %d thresholds", TC_THRESHOLDS_MAX);
        if ((size_t)(condition - text) > sizeof spec->metric || strlen(condition) >= sizeof spec->condition)
            return tc_error_set(err, TC_EUSAGE, "--threshold %s: expected at most %zu bytes on each side", text,
                                sizeof spec->metric - 1);
        snprintf(spec->metric, sizeof spec->metric, "%.*s", (int)(condition - text) - 1, text);
        snprintf(spec->condition, sizeof spec->condition, "%s", condition);
        scenario->threshold_count++;
    }
    return 0;
}

int tc_command_apply_times(const struct tc_arguments *a, struct tc_scenario *scenario, struct tc_error *err)
{
    uint64_t *phase_ns = scenario->phase_ns;
    int result = 0;
    if (tc_arguments_has(a, TC_OPTION_DURATION))
        result = tc_arguments_time_ns(a, TC_OPTION_DURATION, 0, &phase_ns[TC_RUN_DURING], err);
    if (result == 0)
        result = tc_arguments_time_ns(a, TC_OPTION_BEFORE, phase_ns[TC_RUN_BEFORE], &phase_ns[TC_RUN_BEFORE], err);
    if (result == 0)
        result = tc_arguments_time_ns(a, TC_OPTION_DURING, phase_ns[TC_RUN_DURING], &phase_ns[TC_RUN_DURING], err);
    if (result == 0)
        result = tc_arguments_time_ns(a, TC_OPTION_AFTER, phase_ns[TC_RUN_AFTER], &phase_ns[TC_RUN_AFTER], err);
    if (result == 0)
        result = tc_arguments_time_ns(a, TC_OPTION_MAX_WAIT, scenario->max_wait_ns, &scenario->max_wait_ns, err);
    if (result == 0 && tc_arguments_has(a, TC_OPTION_MAX_WAIT) && scenario->max_wait_ns > 86400 * TC_SECOND_NS)
        return tc_error_set(err, TC_EUSAGE, "--max-wait expects at most 86400s, found %s",
                            a->values[TC_OPTION_MAX_WAIT]);
    scenario->is_during_given |= tc_arguments_has(a, TC_OPTION_DURING) || tc_arguments_has(a, TC_OPTION_DURATION);
    return result;
}

int tc_command_apply_claims(const struct tc_arguments *a, struct tc_scenario *scenario, struct tc_error *err)
{
    if (tc_claim_names_add(scenario->require, tc_arguments_text(a, TC_OPTION_REQUIRE, "")) &&
        tc_claim_names_add(scenario->waive, tc_arguments_text(a, TC_OPTION_WAIVE, "")))
        return 0;
    return tc_error_set(err, TC_EUSAGE, "--require, --waive: with the scenario's, expected at most %d bytes of names",
                        TC_CLAIM_NAMES_MAX - 2);
}

/* Loads the cluster of --cluster in place of the scenario's own. */
static int load_cluster(const struct tc_arguments *a, const char *lua_dir, struct tc_scenario *scenario,
                        struct tc_error *err)
{
    if (!tc_arguments_has(a, TC_OPTION_CLUSTER))
        return tc_homes_complete(&scenario->cluster, err);
    return tc_cluster_replace(lua_dir, a->values[TC_OPTION_CLUSTER], tc_arguments_has(a, TC_OPTION_INTERCEPT), scenario,
                              err);
}

static int apply_organisation(const struct tc_arguments *a, struct tc_scenario *scenario, struct tc_error *err)
{
    if (tc_arguments_has(a, TC_OPTION_ORGANISATION))
        snprintf(scenario->traitors_of, sizeof scenario->traitors_of, "%s", a->values[TC_OPTION_ORGANISATION]);
    for (uint32_t i = 0; i < scenario->cluster.cluster.n; i++)
        if (!scenario->traitors_of[0] || strcmp(scenario->cluster.nodes[i].organisation, scenario->traitors_of) == 0)
            return 0;
    return tc_error_set(err, TC_EUSAGE,
                        "the traitors are to be of '%s', but no replica has that `organisation` in the cluster file",
                        scenario->traitors_of);
}

static int apply_cluster(const struct tc_arguments *a, const char *lua_dir, struct tc_scenario *scenario,
                         struct tc_error *err)
{
    uint64_t replicas, clients;
    int result = load_cluster(a, lua_dir, scenario, err);
    if (result == 0)
        result = tc_command_reach_cluster(a, &scenario->cluster, err);
    const char *protocol = tc_overrides_take("protocol", a->values[TC_OPTION_PROTOCOL]);
    if (result == 0 && protocol)
        result = tc_scenario_set_protocol(lua_dir, protocol, scenario, err);
    if (result < 0 || (result = apply_organisation(a, scenario, err)) < 0 ||
        (result = tc_arguments_u64(a, TC_OPTION_REPLICAS, scenario->cluster.cluster.n, &replicas, err)) < 0 ||
        (result = tc_arguments_u64(a, TC_OPTION_CLIENTS, scenario->load.clients, &clients, err)) < 0)
        return result;
    if (tc_arguments_has(a, TC_OPTION_REPLICAS)) {
        if (!scenario->cluster.start || replicas < TC_CLUSTER_N_MIN || replicas > 100)
            return tc_error_set(err, TC_EUSAGE,
                                "--replicas expects 2 to 100, and a scenario that starts its own cluster");
        if (scenario->cluster.cluster.powers[0] > 0 && replicas != scenario->cluster.cluster.n)
            return tc_error_set(err, TC_EUSAGE, "--replicas: the scenario gives voting powers for %u replicas",
                                scenario->cluster.cluster.n);
        scenario->cluster.cluster.n = (uint32_t)replicas;
        scenario->cluster.cluster.f = tc_protocol_faults_max((uint32_t)replicas);
    }
    if (clients > TC_NODES_MAX - TC_CLIENT_FIRST)
        return tc_error_set(err, TC_EUSAGE, "--clients expects at most %d", TC_NODES_MAX - TC_CLIENT_FIRST);
    const struct tc_registry_row *row = tc_registry_find(scenario->cluster.protocol);
    if (row && row->has_no_clients)
        clients = scenario->cluster.cluster.client_count = 0;
    scenario->load.clients = (uint32_t)clients;
    const char *bug = tc_arguments_text(a, TC_OPTION_BUG, "");
    char protocols[TC_BUG_PROTOCOLS_SIZE];
    if (*bug && !tc_bug_find(bug))
        return tc_error_set(err, TC_EUSAGE, "unknown bug '%s'; 'turncoat list bugs' lists the seeded bugs", bug);
    if (*bug && !tc_bug_bit_of(scenario->cluster.protocol, bug))
        return tc_error_set(err, TC_EUSAGE, "bug '%s' exists only in %s; this scenario's protocol is %s", bug,
                            tc_bug_protocols(bug, protocols), scenario->cluster.protocol);
    if (*bug && !scenario->cluster.start)
        return tc_error_set(err, TC_EUSAGE,
                            "--bug expects turncoat's own reference replicas; this cluster has other programs");
    if (*bug)
        snprintf(scenario->cluster.bug, sizeof scenario->cluster.bug, "%s", bug);
    if (!tc_arguments_has(a, TC_OPTION_INTERCEPT) && tc_images_resolve(&scenario->cluster, err) < 0) {
        if (tc_arguments_has(a, TC_OPTION_DRY_RUN)) /* the roles can be checked without the images */
            tc_compose_print_notes(&scenario->cluster);
        return err->code;
    }
    return tc_arguments_has(a, TC_OPTION_PROGRAM)
               ? tc_cluster_program(&scenario->cluster, a->values[TC_OPTION_PROGRAM], err)
               : 0;
}

int tc_command_apply_attack(const struct tc_arguments *a, const char *attack, struct tc_scenario *scenario,
                            struct tc_error *err)
{
    int result = 0;
    if (attack && strlen(attack) >= sizeof scenario->attack)
        return tc_error_set(err, TC_EUSAGE, "%.100s…: path longer than %zu bytes", attack, sizeof scenario->attack - 1);
    if (attack) {
        snprintf(scenario->attack, sizeof scenario->attack, "%s", attack);
        scenario->arg_count = 0;
    }
    for (size_t i = 0; result == 0 && i < a->arg_count; i++)
        result = set_scenario_arg(scenario, a->args[i], err);
    return result;
}

int tc_command_apply_with(const struct tc_arguments *a, const char *lua_dir, const char *attack,
                          struct tc_scenario *scenario, struct tc_error *err)
{
    int result = apply_cluster(a, lua_dir, scenario, err);
    if (result == 0 && scenario->cluster.sets_powers && tc_cluster_check_powers(&scenario->cluster, err) < 0)
        return tc_error_wrap(err, "cannot set the voting powers");
    attack = tc_overrides_take("attack", attack);
    if (result == 0)
        result = tc_command_apply_attack(a, attack && strcmp(attack, "none") == 0 ? "" : attack, scenario, err);
    if (result == 0 && attack)
        tc_scenario_take_phases(lua_dir, scenario);
    if (result == 0 && !scenario->cluster.start)
        tc_scenario_fit_phases(scenario);
    if (result == 0)
        result = tc_command_apply_times(a, scenario, err);
    if (result == 0)
        result = apply_thresholds(a, scenario, err);
    if (result == 0)
        result = tc_overrides_finish(scenario, err);
    return result < 0 ? result : tc_command_apply_claims(a, scenario, err);
}

int tc_command_apply(const struct tc_arguments *a, const char *lua_dir, struct tc_scenario *scenario,
                     struct tc_error *err)
{
    return tc_command_apply_with(a, lua_dir, a->values[TC_OPTION_ATTACK], scenario, err);
}

/* The options that the command for repeating a run contains, apart from the seed. */
static const enum tc_option_id repeated_options[] = {
    TC_OPTION_CLUSTER,    TC_OPTION_ATTACK,     TC_OPTION_BUG,       TC_OPTION_REPLICAS,     TC_OPTION_CLIENTS,
    TC_OPTION_BEFORE,     TC_OPTION_DURING,     TC_OPTION_AFTER,     TC_OPTION_DURATION,     TC_OPTION_WORLD,
    TC_OPTION_SIGNATURES, TC_OPTION_VERIFY_ALL, TC_OPTION_INTERCEPT, TC_OPTION_PROGRAM,      TC_OPTION_MAX_WAIT,
    TC_OPTION_REQUIRE,    TC_OPTION_WAIVE,      TC_OPTION_POLL,      TC_OPTION_ORGANISATION, TC_OPTION_PROTOCOL};
_Static_assert(sizeof repeated_options / sizeof *repeated_options + 3 + TC_SCRIPT_ARGS_MAX + TC_OPTION_THRESHOLDS_MAX +
                       TC_OPTION_SETS_MAX <=
                   TC_DECISIONS_OPTIONS_MAX,
               "options in a header");

/* The library given by --lua-dir or $TURNCOAT_LUA; NULL if neither is set. */
static const char *get_named_library(const struct tc_arguments *a)
{
    const char *environment = getenv("TURNCOAT_LUA");
    if (tc_arguments_has(a, TC_OPTION_LUA_DIR))
        return a->values[TC_OPTION_LUA_DIR];
    return environment && *environment ? environment : NULL;
}

static const struct tc_recorded all_recorded = {.has_attack = true, .has_args = true};

static bool is_recorded(const struct tc_arguments *a, struct tc_recorded recorded, enum tc_option_id option)
{
    return tc_arguments_has(a, option) && (option != TC_OPTION_ATTACK || recorded.has_attack);
}

void tc_command_repeat_option(const struct tc_arguments *a, enum tc_option_id id, const struct tc_world *world,
                              char *line, size_t size)
{
    char path[PATH_MAX];
    const char *value = tc_options[id].argument ? a->values[id] : NULL;
    tc_shell_option(line, size, tc_options[id].name,
                    value && world->can_repeat ? tc_repeat_resolve(value, path) : value);
}

void tc_command_record_options(const struct tc_arguments *a, struct tc_recorded recorded,
                               const struct tc_run_request *request, char *out, size_t size)
{
    char date[TC_VIRTUAL_DATE_SIZE], path[PATH_MAX], shown[TC_OVERRIDE_TEXT_MAX];
    out[0] = 0;
    for (size_t i = 0; i < sizeof repeated_options / sizeof *repeated_options; i++)
        if (is_recorded(a, recorded, repeated_options[i]))
            tc_command_repeat_option(a, repeated_options[i], request->world, out, size);
    if (get_named_library(a))
        tc_shell_option(out, size, tc_options[TC_OPTION_LUA_DIR].name, tc_repeat_resolve(get_named_library(a), path));
    for (size_t i = 0; recorded.has_args && i < a->arg_count; i++)
        tc_shell_option(out, size, tc_options[TC_OPTION_ARG].name, a->args[i]);
    for (size_t i = 0; i < a->threshold_count; i++)
        tc_shell_option(out, size, tc_options[TC_OPTION_THRESHOLD].name, a->thresholds[i]);
    for (size_t i = 0; i < a->set_count; i++)
        tc_shell_option(out, size, tc_options[TC_OPTION_SET].name, tc_overrides_show(a->sets[i], shown));
    if (request->world->has_machines)
        tc_shell_option(out, size, "date", tc_virtual_format_date(request->date_s, date));
}

/* The absolute path of a file, so that the run can be repeated from any folder; `value` itself if it is no file, or if
 * the path does not fit into the header. */
static const char *resolve_path(const char *value, bool is_file, char path[static PATH_MAX])
{
    const size_t room = sizeof((struct tc_decisions_header *)0)->options[0] - sizeof "lua-dir=";
    return is_file && realpath(value, path) && strlen(path) < room ? path : value;
}

void tc_command_record_header(const struct tc_arguments *a, struct tc_recorded recorded, const char *named,
                              struct tc_decisions_header *out)
{
    char path[PATH_MAX], shown[TC_OVERRIDE_TEXT_MAX];
    memset(out, 0, sizeof *out);
    snprintf(out->scenario, sizeof out->scenario, "%s", named);
    for (size_t i = 0; i < sizeof repeated_options / sizeof *repeated_options; i++)
        if (is_recorded(a, recorded, repeated_options[i]) && tc_options[repeated_options[i]].argument &&
            repeated_options[i] != TC_OPTION_WORLD && repeated_options[i] != TC_OPTION_SIGNATURES)
            snprintf(out->options[out->option_count++], sizeof out->options[0], "%s=%s",
                     tc_options[repeated_options[i]].name,
                     resolve_path(a->values[repeated_options[i]],
                                  repeated_options[i] == TC_OPTION_CLUSTER ||
                                      tc_script_is_path(a->values[repeated_options[i]]),
                                  path));
    if (get_named_library(a))
        snprintf(out->options[out->option_count++], sizeof out->options[0], "%s=%s", tc_options[TC_OPTION_LUA_DIR].name,
                 resolve_path(get_named_library(a), true, path));
    for (size_t i = 0; recorded.has_args && i < a->arg_count && out->option_count < TC_DECISIONS_OPTIONS_MAX; i++)
        snprintf(out->options[out->option_count++], sizeof out->options[0], "arg=%s", a->args[i]);
    for (size_t i = 0; i < a->threshold_count && out->option_count < TC_DECISIONS_OPTIONS_MAX; i++)
        snprintf(out->options[out->option_count++], sizeof out->options[0], "threshold=%s", a->thresholds[i]);
    for (size_t i = 0; i < a->set_count && out->option_count < TC_DECISIONS_OPTIONS_MAX; i++)
        snprintf(out->options[out->option_count++], sizeof out->options[0], "set=%s",
                 tc_overrides_show(a->sets[i], shown));
}

void tc_command_header(const struct tc_arguments *a, const char *named, struct tc_decisions_header *out)
{
    tc_command_record_header(a, all_recorded, named, out);
}

int tc_command_apply_virtual(const struct tc_arguments *a, struct tc_run_request *request, struct tc_error *err)
{
    const char *date = a->values[TC_OPTION_DATE];
    request->date_s = tc_virtual_default_date(time(NULL));
    int result = date ? tc_virtual_parse_date(date, &request->date_s, err) : 0;
    if (result == 0)
        result = tc_arguments_time_ns(a, TC_OPTION_POLL, 0, &request->poll_ns, err);
    if (result == 0 && tc_arguments_has(a, TC_OPTION_POLL) &&
        (request->poll_ns < 1000 || request->poll_ns > TC_SECOND_NS))
        return tc_error_set(err, TC_EUSAGE, "--poll expects 1us to 1s, found %s", a->values[TC_OPTION_POLL]);
    if (result == 0 && tc_arguments_has(a, TC_OPTION_ENVIRONMENT))
        result = tc_repeat_load_environment(a->values[TC_OPTION_ENVIRONMENT], request, err);
    return result;
}

/* Applies --world and --signatures. */
static int apply_world(const struct tc_arguments *a, struct tc_run_request *request, struct tc_error *err)
{
    const char *world = a->values[TC_OPTION_WORLD];
    const char *signatures = tc_arguments_text(a, TC_OPTION_SIGNATURES, "");
    request->world = a->command == TC_COMMAND_HUNT ? TC_WORLD(sim) : TC_WORLD(live);
    request->ed25519 = strcmp(signatures, "ed25519") == 0;
    if (world && tc_world_parse(world, &request->world, err) < 0)
        return TC_EUSAGE;
    if (*signatures && !request->ed25519 && strcmp(signatures, "keyed-hash") != 0)
        return tc_error_set(err, TC_EUSAGE,
                            "--signatures expects keyed-hash or ed25519, found '%s'; for the cost of another scheme "
                            "see 'turncoat help signatures'",
                            signatures);
    if (!request->world->has_processes && a->command == TC_COMMAND_RUN && tc_arguments_has(a, TC_OPTION_PROGRAM))
        return tc_error_set(err, TC_EUSAGE, "--program expects real processes: the simulation has its own replicas");
    if (*signatures && !request->world->has_keyed_hash)
        return tc_error_set(err, TC_EUSAGE, "--signatures expects --world sim: live nodes always sign with Ed25519");
    if (!request->world->has_machines && (tc_arguments_has(a, TC_OPTION_DATE) || tc_arguments_has(a, TC_OPTION_POLL)))
        return tc_error_set(err, TC_EUSAGE, "--date and --poll expect --world virtual");
    if (!request->world->has_machines && tc_arguments_has(a, TC_OPTION_ENVIRONMENT))
        return tc_error_set(err, TC_EUSAGE, "--environment expects --world virtual");
    return tc_command_apply_virtual(a, request, err);
}

int tc_command_request(const struct tc_arguments *a, const struct tc_scenario *scenario, struct tc_run_request *request,
                       struct tc_error *err)
{
    static char program[512], repeat_with[TC_SHELL_LINE_MAX], command[TC_SHELL_LINE_MAX];
    tc_overrides_show_command(a->words, a->word_count, command);
    *request = (struct tc_run_request){
        .scenario = scenario,
        .lua_dir = tc_command_lua_dir(a),
        .program = program,
        .out_dir = tc_arguments_text(a, TC_OPTION_OUT, "out"),
        .command = command,
        .named = a->operand_count ? a->operands[0] : scenario->name,
        .junit_path = a->values[TC_OPTION_JUNIT],
        .dir = a->values[TC_OPTION_RUN_DIR],
        .metrics = a->values[TC_OPTION_METRICS],
        .on_finding = a->values[TC_OPTION_ON_FINDING],
        .until = a->values[TC_OPTION_UNTIL],
        .drop_logs = tc_arguments_has(a, TC_OPTION_DROP_LOGS),
        .tests_protection = tc_arguments_has(a, TC_OPTION_PROTECTION),
        .is_unrendered = tc_arguments_has(a, TC_OPTION_NO_REPORT),
        .bug = scenario->cluster.bug,
        .repeat_with = repeat_with,
        .capture = !tc_arguments_has(a, TC_OPTION_NO_CAPTURE),
        .captures_plaintext = tc_arguments_has(a, TC_OPTION_CAPTURE),
        .starts_adapter = tc_arguments_has(a, TC_OPTION_ADAPTER),
        .verify_all = tc_arguments_has(a, TC_OPTION_VERIFY_ALL),
        .intercept = tc_arguments_has(a, TC_OPTION_INTERCEPT),
        .quiet = tc_arguments_has(a, TC_OPTION_QUIET),
        .verbose = tc_arguments_has(a, TC_OPTION_VERBOSE),
        .color = tc_command_has_color(a),
        .terminal = isatty(STDOUT_FILENO),
        .judge = true,
        .has_claims = a->command != TC_COMMAND_HUNT,
        .notes = {scenario->cluster.note},
    };
    int result = apply_world(a, request, err);
    if (result == 0)
        tc_command_record_options(a, all_recorded, request, repeat_with, sizeof repeat_with);
    if (result == 0)
        result = tc_command_program(program, err);
    return result == 0 ? tc_command_seed(a, &request->seed, err) : result;
}

/* Whether it is the directory of a hunt or a gate, whose runs would stay behind in that of a new run. */
static bool holds_other_runs(const char *dir)
{
    json_auto_t *result = tc_result_read(dir, &(struct tc_error){0});
    return tc_json_has(result, "gate") || tc_json_has(result, "hunt");
}

/* Whether the command needs the runner. A scenario that counts messages makes its own series of runs. */
static int check_several(const struct tc_arguments *a, const struct tc_scenario *scenario, bool *has_several,
                         struct tc_error *err)
{
    uint64_t times;
    const bool counts = scenario->sweep.protocol_count > 0, has_dir = tc_arguments_has(a, TC_OPTION_RUN_DIR);
    if (tc_arguments_u64(a, TC_OPTION_TIMES, 1, &times, err) < 0)
        return TC_EUSAGE;
    *has_several = times > 1 || tc_arguments_has(a, TC_OPTION_SHARD) || tc_arguments_has(a, TC_OPTION_BUDGET) ||
                   tc_arguments_has(a, TC_OPTION_RESUME) || tc_command_is_walk(a, scenario);
    if (times < 1)
        return tc_error_set(err, TC_EUSAGE, "--times expects at least 1");
    if (has_dir && (*has_several || counts))
        return tc_error_set(err, TC_EUSAGE,
                            "--run-dir expects one run, without --times, --shard, --budget, --resume and sweep");
    if (has_dir && holds_other_runs(a->values[TC_OPTION_RUN_DIR]))
        return tc_error_set(err, TC_EUSAGE, "--run-dir: %s is that of a hunt or a gate; name another",
                            a->values[TC_OPTION_RUN_DIR]);
    if (counts && *has_several)
        return tc_error_set(err, TC_EUSAGE,
                            "%s counts messages in one run; leave out --times, --shard, --budget and --resume",
                            scenario->name);
    return 0;
}

static int run_scenario(const struct tc_arguments *a, bool narrows, struct tc_error *err)
{
    static struct tc_scenario scenario;
    static struct tc_decisions_header header;
    struct tc_run_request request;
    struct tc_run_result outcome;
    bool has_several = false;
    int result;
    if (a->operand_count != 1)
        return tc_error_set(err, TC_EUSAGE,
                            "'turncoat run' needs one scenario: a file, or a name from 'turncoat list scenarios'");
    if ((result = tc_command_load(a, &scenario, err)) < 0)
        return result;
    if (tc_command_is_sweep(a, &scenario))
        return tc_command_sweep(a, err);
    if ((result = tc_command_check_measures(a, &scenario, err)) < 0 ||
        (result = tc_command_request(a, &scenario, &request, err)) < 0 ||
        (result = tc_dump_check(a->values[TC_OPTION_DUMP], &request, err)) < 0 ||
        (result = check_several(a, &scenario, &has_several, err)) < 0)
        return result;
    if (tc_arguments_has(a, TC_OPTION_DRY_RUN))
        return tc_run_dry(&request, err);
    if (has_several) {
        tc_running_close(); /* each run starts its own relays */
        return tc_command_run_tests(a, tc_command_describe_runs, err);
    }
    tc_command_header(a, a->operands[0], &header);
    request.header = &header;
    result =
        scenario.sweep.protocol_count > 0 ? tc_run_sweep(&request, &outcome, err) : tc_run(&request, &outcome, err);
    if (result < 0)
        return result;
    if (narrows && outcome.exit_code == 1)
        tc_narrow_run(&request, outcome.dir);
    tc_dump_finding(a->values[TC_OPTION_DUMP], &request, &outcome);
    if (!request.dir) /* else the run is part of something that shows its runs itself */
        tc_ci_show_run("run", scenario.name, outcome.dir);
    return outcome.exit_code;
}

int tc_command_run(const struct tc_arguments *a, struct tc_error *err)
{
    return run_scenario(a, true, err);
}

int tc_command_run_once(const struct tc_arguments *a, struct tc_error *err)
{
    return run_scenario(a, false, err);
}

/* One run of the demo. TC_EINTERNAL if its exit code is not the expected one. */
static int run_demo_part(const struct tc_arguments *a, const char *scenario_name, int expected_exit,
                         char report[static 600], struct tc_error *err)
{
    static struct tc_scenario scenario;
    struct tc_run_request request;
    struct tc_run_result outcome;
    int result = tc_scenario_load(tc_command_lua_dir(a), scenario_name, &scenario, err);
    if (result == 0)
        result = tc_command_request(a, &scenario, &request, err);
    if (result == 0)
        result = tc_run(&request, &outcome, err);
    if (result < 0)
        return result;
    snprintf(report, 600, "%s/report.html", outcome.dir);
    if (outcome.exit_code == TC_STATUS_INTERRUPTED)
        return tc_error_set(err, TC_EINTERRUPTED, "interrupted");
    if (outcome.exit_code != expected_exit)
        return tc_error_set(err, TC_EINTERNAL, "demo run %s: expected exit code %d, found %d; see %s", scenario_name,
                            expected_exit, outcome.exit_code, report);
    return 0;
}

int tc_command_demo(const struct tc_arguments *a, struct tc_error *err)
{
    static char holds[600], breaks[600];
    printf("1. turncoat attacks a correct PBFT cluster. It makes the leader send conflicting proposals. This run "
           "should pass.\n\n");
    int result = run_demo_part(a, "equivocate-half", 0, holds, err);
    if (result < 0)
        return result;
    printf(
        "\n2. turncoat repeats the attack on replicas with a deliberate bug. They count votes without checking which\n"
        "   proposal the votes are for. This run should fail.\n\n");
    result = run_demo_part(a, "bug-prepare-digest-ignored", 1, breaks, err);
    if (result < 0)
        return result;
    printf("\nThe correct cluster passed, and turncoat found the bug in the second cluster. Open the reports in a "
           "browser:\n  %s\n  %s\nAll runs:\n  %s/index.html\n",
           holds, breaks, tc_arguments_text(a, TC_OPTION_OUT, "out"));
    return 0;
}

int tc_command_proxy(const struct tc_arguments *a, struct tc_error *err)
{
    static struct tc_scenario scenario;
    static char repeat[TC_SHELL_LINE_MAX];
    char seed[24];
    struct tc_run_request request;
    struct tc_run_result outcome;
    int result;
    if (!tc_arguments_has(a, TC_OPTION_CLUSTER))
        return tc_error_set(err, TC_EUSAGE,
                            "'turncoat proxy' needs --cluster FILE; %s/clusters/example.lua is an example",
                            tc_command_lua_dir(a));
    memset(&scenario, 0, sizeof scenario);
    snprintf(scenario.name, sizeof scenario.name, "proxy");
    scenario.traitors_max = -1;
    const char *lua_dir = tc_command_lua_dir(a);
    const char *observe = tc_arguments_text(a, TC_OPTION_OBSERVE, "oracles");
    if ((result = tc_command_apply(a, lua_dir, &scenario, err)) < 0 ||
        (result = tc_command_request(a, &scenario, &request, err)) < 0)
        return result;
    snprintf(repeat, sizeof repeat, "%s", request.command);
    snprintf(seed, sizeof seed, "0x%08" PRIx64, request.seed);
    if (!tc_arguments_has(a, TC_OPTION_SEED))
        tc_shell_option(repeat, sizeof repeat, "seed", seed);
    request.repeat = repeat;
    bool none = strcmp(observe, "none") == 0;
    if (!none && strcmp(observe, "messages") != 0 && strcmp(observe, "oracles") != 0)
        return tc_error_set(err, TC_EUSAGE, "--observe expects none, messages or oracles, found '%s'", observe);
    request.pass_through = none;
    request.judge = strcmp(observe, "oracles") == 0;
    if (none && request.metrics)
        return tc_error_set(err, TC_EUSAGE, "--metrics expects --observe messages or oracles: bytes are not measured");
    if (!request.judge && request.on_finding)
        return tc_error_set(err, TC_EUSAGE, "--on-finding expects --observe oracles, which make the findings");
    if (tc_arguments_has(a, TC_OPTION_DRY_RUN))
        return tc_run_dry(&request, err);
    request.interrupt_ends = !tc_arguments_has(a, TC_OPTION_DURATION);
    if (scenario.phase_ns[TC_RUN_DURING] > 0 && scenario.phase_ns[TC_RUN_DURING] < PROXY_WAIT_NS)
        request.start_timeout_ns = scenario.phase_ns[TC_RUN_DURING];
    if (request.interrupt_ends)
        scenario.phase_ns[TC_RUN_DURING] = TC_NEVER_NS;
    result = tc_run(&request, &outcome, err);
    return result < 0 ? result : outcome.exit_code;
}
