/* turncoat hunt: reads the options, creates or reopens the directory of the hunt, runs it, and prints the result. */
#include "proxy/commands/hunt/hunt.h"
#include "command.h"
#include "lua/host/config/compose_output.h"
#include "proxy/base/random.h"

#include "proxy/nodes/start/names.h"
#include "proxy/protocol/registry/registry.h"
#include "reference/replica/replica.h"
#include "reports/out.h"
#include "reports/screen.h"

#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define SETTING_SALT "0.1.0" /* stored hunts have it in their hash, by which they are resumed and merged */

#define BUDGET_DEFAULT_NS UINT64_C(60000000000)
#define DECISIONS_DEFAULT 10
#define SLOW_TIMEOUT_NS   UINT64_C(500000000)  /* the default view timer; a longer one needs longer phases */
#define SHORT_RUN_NS      UINT64_C(2200000000) /* that of shorten_phases */
#define LONG_RUN_NS       UINT64_C(4000000000) /* from here on the head names the options for shorter phases */
#define SHARDS_MAX        100000               /* for --shard: six digits */

/* TC_EUSAGE if the scenario cannot be simulated in a hunt that has to, or if it is a sweep over clusters of many sizes.
 */
static int check_huntable(const struct tc_scenario *scenario, const struct tc_world *world, struct tc_error *err)
{
    if (scenario->sweep.protocol_count > 0)
        return tc_error_set(
            err, TC_EUSAGE,
            "%s has a sweep, which measures the cost of a decision in clusters of many sizes, and cannot be hunted; "
            "measure it with 'turncoat run %s --world sim'",
            scenario->name, scenario->name);
    if (!world->has_processes && (!tc_replica_find(scenario->cluster.protocol) || !scenario->cluster.start))
        return tc_error_set(err, TC_EUSAGE, "--world sim: only reference replicas can be simulated, not these of %s",
                            scenario->cluster.protocol);
    return 0;
}

/* The strategy is the scenario's own attack. Such runs last for all phases; others end after some decisions. */
static bool hunts_with_script(const struct tc_arguments *a, const struct tc_scenario *scenario)
{
    return strcmp(tc_arguments_text(a, TC_OPTION_STRATEGY, scenario->attack[0] ? "script" : "all"), "script") == 0;
}

/* The phases of a scenario are made for one live run. Of an attack that is named without a scenario of its own, a hunt
 * simulates shorter ones, and so makes more runs; not if the options set phases, or if the cluster is slow. Returns the
 * options with the phases, so that all commands that repeat a run have them; static or `a`. */
static const struct tc_arguments *shorten_phases(const struct tc_arguments *a, const struct tc_scenario *scenario)
{
    static const struct {
        enum tc_option_id option;
        const char *time;
    } phases[] = {{TC_OPTION_BEFORE, "200ms"}, {TC_OPTION_DURING, "1s"}, {TC_OPTION_AFTER, "1s"}};
    static struct tc_arguments shortened;
    const uint64_t *phase_ns = scenario->phase_ns;
    const bool is_own =
        tc_arguments_has(a, TC_OPTION_ATTACK) || (a->operand_count && strcmp(scenario->attack, a->operands[0]) == 0);
    const bool is_slow = scenario->cluster.cluster.view_timeout_ns > SLOW_TIMEOUT_NS || scenario->world.has_network ||
                         scenario->cluster.links.given || scenario->cluster.signatures.name[0] ||
                         scenario->signatures.name[0];
    if (!is_own || is_slow || !hunts_with_script(a, scenario) || tc_arguments_has(a, TC_OPTION_DURATION) ||
        phase_ns[TC_RUN_BEFORE] + phase_ns[TC_RUN_DURING] + phase_ns[TC_RUN_AFTER] <= SHORT_RUN_NS)
        return a;
    shortened = *a;
    for (size_t i = 0; i < sizeof phases / sizeof *phases; i++) {
        if (tc_arguments_has(a, phases[i].option))
            return a;
        shortened.values[phases[i].option] = phases[i].time;
    }
    return &shortened;
}

static int read_shard(const struct tc_arguments *a, struct tc_hunt_request *request, struct tc_error *err)
{
    const char *text = a->values[TC_OPTION_SHARD];
    unsigned shard = 0, shards = 1;
    int end = 0;
    if (text && (sscanf(text, "%6u/%6u%n", &shard, &shards, &end) != 2 || text[end] || shards < 1 ||
                 shards > SHARDS_MAX || shard >= shards))
        return tc_error_set(err, TC_EUSAGE, "--shard expects I/N with I from 0 to N-1 and N up to %d, found '%s'",
                            SHARDS_MAX, text);
    request->shard = shard;
    request->shards = shards;
    return 0;
}

static bool is_among_all(const struct tc_hunt_request *request, const struct tc_adversary_class *strategy)
{
    const struct tc_registry_row *row = tc_registry_find(request->scenario->cluster.protocol);
    return !strategy->is_for_models || (row && row->is_model && !request->run->world->has_processes);
}

static int read_strategies(const struct tc_arguments *a, struct tc_hunt_request *request, struct tc_error *err)
{
    const char *name = a->values[TC_OPTION_STRATEGY];
    const bool has_attack = request->scenario->attack[0] != 0;
    if (!name)
        name = has_attack ? "script" : request->run->world->has_processes ? tc_hunt_swarm.name : "all";
    if (strcmp(name, "script") == 0) {
        request->strategy_count = 1;
        return has_attack ? 0
                          : tc_error_set(err, TC_EUSAGE, "--strategy script: scenario %s has no attack",
                                         request->scenario->name);
    }
    if (strcmp(name, tc_hunt_operations.name) == 0) {
        request->strategies[request->strategy_count++] = &tc_hunt_operations;
        return request->run->world->has_processes
                   ? 0
                   : tc_error_set(err, TC_EUSAGE, "--strategy %s expects real processes: add --cluster FILE", name);
    }
    const struct tc_adversary_class *named = tc_adversary_find(name);
    if (named && named->is_for_models && request->run->world->has_processes)
        return tc_error_set(err, TC_EUSAGE, "--strategy %s expects the simulation; on processes, use %s", name,
                            tc_hunt_swarm.name);
    if (strcmp(name, tc_hunt_swarm.name) == 0 || (strcmp(name, "all") == 0 && request->run->world->has_processes))
        request->strategies[request->strategy_count++] = &tc_hunt_swarm;
    for (size_t i = 0; tc_adversaries[i]; i++)
        if ((named ? named == tc_adversaries[i]
                   : strcmp(name, "all") == 0 && is_among_all(request, tc_adversaries[i])) &&
            request->strategy_count < TC_HUNT_STRATEGIES_MAX)
            request->strategies[request->strategy_count++] = tc_adversaries[i];
    if (request->strategy_count > 0)
        return 0;
    char known[512] = "";
    for (size_t i = 0, used = 0; tc_adversaries[i] && used < sizeof known; i++)
        used += (size_t)snprintf(known + used, sizeof known - used, "%s, ", tc_adversaries[i]->name);
    return tc_error_set(err, TC_EUSAGE, "unknown strategy '%s'; expected %s%s, %s, script or all", name, known,
                        tc_hunt_operations.name, tc_hunt_swarm.name);
}

static int read_hunt_limits(const struct tc_arguments *a, struct tc_hunt_request *request, struct tc_error *err)
{
    cpu_set_t allowed;
    const int processors = sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : 1;
    /* The scenario's own attack depends on the phases, which a limit of decisions would cut short. */
    const bool script = request->strategy_count == 1 && !request->strategies[0];
    uint64_t jobs, stop_after;
    int status = tc_arguments_u64(a, TC_OPTION_RUNS, 0, &request->runs, err);
    if (status == 0)
        status =
            tc_arguments_time_ns(a, TC_OPTION_BUDGET, request->runs ? 0 : BUDGET_DEFAULT_NS, &request->budget_ns, err);
    if (status == 0)
        status = tc_arguments_u64(a, TC_OPTION_JOBS,
                                  processors < TC_HUNT_JOBS_MAX ? (uint64_t)processors : TC_HUNT_JOBS_MAX, &jobs, err);
    if (status == 0)
        status = tc_arguments_u64(a, TC_OPTION_STOP_AFTER, 1, &stop_after, err);
    if (status == 0)
        status = tc_arguments_u64(a, TC_OPTION_DECISIONS, script ? 0 : DECISIONS_DEFAULT,
                                  &request->header.decisions_max, err);
    if (status < 0)
        return status;
    if (jobs < 1 || jobs > TC_HUNT_JOBS_MAX)
        return tc_error_set(err, TC_EUSAGE, "--jobs expects 1 to %d", TC_HUNT_JOBS_MAX);
    if (stop_after < 1 || stop_after > TC_HUNT_GROUPS_MAX)
        return tc_error_set(err, TC_EUSAGE, "--stop-after expects 1 to %d; to never stop, use --keep-going",
                            TC_HUNT_GROUPS_MAX);
    if (tc_arguments_has(a, TC_OPTION_RUNS) && request->runs == 0)
        return tc_error_set(err, TC_EUSAGE, "--runs expects at least 1");
    if (tc_arguments_has(a, TC_OPTION_BUDGET) && request->budget_ns == 0)
        return tc_error_set(err, TC_EUSAGE, "--budget expects a time greater than 0");
    request->jobs = (uint32_t)jobs;
    request->find_only = tc_arguments_has(a, TC_OPTION_FIND_ONLY);
    request->stop_after = tc_arguments_has(a, TC_OPTION_KEEP_GOING) ? 0 : (uint32_t)stop_after;
    return 0;
}

/* Writes the command that repeats the hunt to request->repeat. It needs only the hunt's seed, from which the seeds of
 * all runs are derived. */
static void write_hunt_command(const struct tc_arguments *a, const struct tc_run_request *run,
                               struct tc_hunt_request *request)
{
    static const enum tc_option_id repeated[] = {TC_OPTION_STRATEGY,   TC_OPTION_RUNS,      TC_OPTION_BUDGET,
                                                 TC_OPTION_SHARD,      TC_OPTION_DECISIONS, TC_OPTION_STOP_AFTER,
                                                 TC_OPTION_KEEP_GOING, TC_OPTION_CORPUS,    TC_OPTION_KNOWN};
    char seed[24], *line = request->repeat;
    snprintf(line, sizeof request->repeat, "turncoat hunt");
    if (a->operand_count > 0)
        tc_shell_add(line, sizeof request->repeat, run->named);
    const size_t used = strlen(line);
    if (*run->repeat_with) /* is quoted already */
        snprintf(line + used, sizeof request->repeat - used, " %s", run->repeat_with);
    snprintf(seed, sizeof seed, "0x%" PRIx64, request->seed);
    tc_shell_option(line, sizeof request->repeat, "seed", seed);
    for (size_t i = 0; i < sizeof repeated / sizeof *repeated; i++)
        if (tc_arguments_has(a, repeated[i]))
            tc_shell_option(line, sizeof request->repeat, tc_options[repeated[i]].name,
                            tc_options[repeated[i]].argument ? a->values[repeated[i]] : NULL);
}

/* ---- the directory: OUT/hunt-NAME/TIME-SEED or OUT/hunt-NAME/TIME-SEED-shard-I-of-N. The symbolic link `latest` or
 * `latest-shard-I-of-N` points to the newest. ---- */

struct place {
    char parent[512], link[600], dir[640];
    char shard[48]; /* suffix of the directory and of the link; "" for a single shard */
    bool is_given;  /* --run-dir: `link` is that directory */
};

static int find_hunt_place(const struct tc_arguments *a, const struct tc_hunt_request *request, struct place *out,
                           struct tc_error *err)
{
    if (request->shards > 1)
        snprintf(out->shard, sizeof out->shard, "-shard-%u-of-%u", request->shard, request->shards);
    const int status =
        tc_hunt_parent(tc_arguments_text(a, TC_OPTION_OUT, "out"), request->scenario->name, out->parent, err);
    snprintf(out->link, sizeof out->link, "%s/latest%s", out->parent, out->shard);
    out->is_given = tc_arguments_has(a, TC_OPTION_RUN_DIR);
    if (out->is_given && snprintf(out->link, sizeof out->link, "%s", a->values[TC_OPTION_RUN_DIR]) >= 512)
        return tc_error_set(err, TC_EUSAGE, "%.100s…: the path is too long", out->link);
    snprintf(out->dir, sizeof out->dir, "%s", out->link);
    return status;
}

static int make_hunt_dir(struct place *place, uint64_t seed, struct tc_error *err)
{
    if (place->is_given && tc_hunt_is(place->dir))
        return tc_error_set(err, TC_EUSAGE, "--run-dir: %s has a hunt already; --resume continues it", place->dir);
    if (place->is_given)
        return tc_files_claim(place->dir, err);
    return tc_out_new_directory(place->parent, time(NULL), seed, place->shard, place->dir, sizeof place->dir, err);
}

/* Hashes everything that the runs depend on and that the result does not contain: files and options. The path of
 * the library is left out because it may differ between machines; the files that are used are hashed by content. */
static int hash_setting(const char *lua_dir, struct tc_hunt_request *request, struct tc_error *err)
{
    static const char library[] = "lua-dir=";
    const struct tc_decisions_header *header = &request->header;
    uint64_t h;
    const int status = tc_run_content(request->scenario, lua_dir, &h, err);
    if (status < 0)
        return status;
    h = tc_random_mix(tc_random_mix_text(h, SETTING_SALT), request->run->ed25519);
    for (uint32_t i = 0; i < header->option_count; i++)
        if (strncmp(header->options[i], library, sizeof library - 1) != 0)
            h = tc_random_mix_text(h, header->options[i]);
    request->setting = h;
    return 0;
}

/* Reads the result of the newest hunt, to continue it. TC_EUSAGE if anything but its length (--runs, --budget) differs
 * from the hunt that is resumed. */
static int resume_hunt(const struct tc_arguments *a, struct place *place, struct tc_hunt_request *request,
                       struct tc_hunt_result *result, struct tc_error *err)
{
    static struct tc_hunt_result fresh;
    int status = tc_hunt_read(place->link, result, err);
    if (status < 0)
        return tc_error_wrap(err, "--resume");
    if (tc_arguments_has(a, TC_OPTION_SEED) && request->seed != result->seed)
        return tc_error_set(err, TC_EUSAGE, "--resume: %s was started with seed 0x%" PRIx64 ", found --seed 0x%" PRIx64,
                            place->link, result->seed, request->seed);
    request->seed = request->greedy->seed = result->seed;
    tc_hunt_init_result(request, &fresh);
    const bool same = strcmp(fresh.name, result->name) == 0 && strcmp(fresh.bug, result->bug) == 0 &&
                      fresh.shard == result->shard && fresh.shards == result->shards &&
                      fresh.decisions_max == result->decisions_max && fresh.strategy_count == result->strategy_count;
    for (uint32_t i = 0; same && i < result->strategy_count; i++)
        if (strcmp(fresh.strategies[i].name, result->strategies[i].name) != 0)
            return tc_error_set(err, TC_EUSAGE, "--resume: %s was started with other strategies", place->link);
    if (!same)
        return tc_error_set(err, TC_EUSAGE,
                            "--resume: %s was started with another scenario, bug, shard or number of decisions",
                            place->link);
    if (fresh.setting != result->setting)
        return tc_error_set(err, TC_EUSAGE,
                            "--resume: %s was started with other options, or before the scenario or "
                            "attack was changed; its command was: %s",
                            place->link, result->command);
    if (request->search == &tc_hunt_by_trials)
        request->jobs = result->jobs; /* each job continues with its own next run */
    char name[128];
    const ssize_t len = place->is_given ? -1 : readlink(place->link, name, sizeof name - 1);
    if (len > 0) /* a later hunt moves the link */
        snprintf(place->dir, sizeof place->dir, "%s/%.*s", place->parent, (int)len, name);
    result->interrupted = false;
    result->error[0] = 0;
    return tc_command_open_result(place->dir, err);
}

/* ---- */

/* How much time a run simulates: on it depends how many runs a hunt makes. */
static void print_run_length(const struct tc_hunt_request *request)
{
    const uint64_t *phase_ns = request->scenario->phase_ns;
    const uint64_t whole_ns = phase_ns[TC_RUN_BEFORE] + phase_ns[TC_RUN_DURING] + phase_ns[TC_RUN_AFTER];
    if (request->search == &tc_hunt_by_schedules && request->strategies[0])
        return;
    if (request->header.decisions_max > 0 && request->search == &tc_hunt_by_trials) {
        printf("each run  %" PRIu64 " decisions under attack, at most %.3g s simulated\n",
               request->header.decisions_max, (double)whole_ns / 1e9);
        return;
    }
    printf("each run  %.3g s %s: %.3g s before the attack, %.3g s during, %.3g s after%s\n", (double)whole_ns / 1e9,
           request->run->world->label, (double)phase_ns[TC_RUN_BEFORE] / 1e9, (double)phase_ns[TC_RUN_DURING] / 1e9,
           (double)phase_ns[TC_RUN_AFTER] / 1e9,
           whole_ns >= LONG_RUN_NS ? " (less makes more runs: --before, --during, --after)" : "");
}

static void print_hunt_head(const struct tc_hunt_request *request, const struct tc_hunt_result *result)
{
    struct tc_cluster cluster = request->scenario->cluster.cluster;
    struct tc_error ignored = {0}; /* the runs report it */
    if (request->run->quiet)
        return;
    const struct tc_protocol *protocol = tc_protocol_find(result->protocol);
    if (protocol)
        (void)tc_protocol_set_groups(protocol, &cluster, &ignored);
    printf("hunt      %s: %s, %u replicas (f=%u), ", result->name, result->protocol, cluster.n, cluster.f);
    if (request->scenario->cluster.start)
        printf("%u client%s", request->scenario->load.clients, request->scenario->load.clients == 1 ? "" : "s");
    else
        printf("started from %s", request->scenario->cluster.path);
    printf("%s%s · %s\n", *result->bug ? " · seeded bug " : "", result->bug, request->run->world->label);
    tc_cluster_print_names(&request->scenario->cluster);
    tc_compose_print_notes(&request->scenario->cluster);
    printf("strategy ");
    for (uint32_t i = 0; i < result->strategy_count; i++)
        printf("%s %s", i ? "," : "", result->strategies[i].name);
    printf(" · %u job%s", result->jobs, result->jobs == 1 ? "" : "s");
    if (result->shards > 1)
        printf(" · shard %u of %u", result->shard, result->shards);
    printf("\n");
    print_run_length(request);
    printf("seed      0x%08" PRIx64 "\n", result->seed);
    fflush(stdout);
}

static int report_hunt(const struct tc_arguments *a, const struct tc_hunt_request *request,
                       const struct tc_hunt_result *result, struct tc_error *err)
{
    json_auto_t *json = tc_hunt_json(result);
    if (!json)
        return tc_error_set(err, TC_EMEMORY, "no memory for the result of the hunt");
    const int status = tc_result_render(json, request->dir, a->values[TC_OPTION_JUNIT], err);
    tc_result_show(json, request->dir, request->run->color, tc_arguments_has(a, TC_OPTION_VERBOSE));
    if (!tc_arguments_has(a, TC_OPTION_RUN_DIR)) { /* else a gate shows it */
        tc_run_index(request->run->out_dir);
        tc_result_show_ci(json, request->dir);
    }
    return status;
}

/* Loads the scenario, chooses the world, and applies the options, which it may replace. Without a scenario, a cluster
 * is hunted under the name of its protocol. */
static int read_subject(const struct tc_arguments **given, struct tc_scenario *scenario, struct tc_run_request *run,
                        struct tc_error *err)
{
    static struct tc_arguments with_world;
    const struct tc_arguments *a = *given;
    const char *lua_dir = tc_command_lua_dir(a), *named = a->operand_count ? a->operands[0] : "correct";
    const struct tc_world *world = NULL;
    if (a->operand_count > 1 || (a->operand_count == 0 && !tc_arguments_has(a, TC_OPTION_CLUSTER)))
        return tc_error_set(
            err, TC_EUSAGE,
            "'turncoat hunt' needs --cluster FILE, or one scenario: a file, or a name from 'turncoat list scenarios'");
    int status = tc_scenario_load(lua_dir, named, scenario, err);
    const struct tc_arguments *shortened = status == 0 ? shorten_phases(a, scenario) : a;
    if (status < 0 || (status = tc_command_apply(a, lua_dir, scenario, err)) < 0 ||
        (status = tc_command_select_world(a, &scenario->cluster, &world, err)) < 0 ||
        (status = check_huntable(scenario, world, err)) < 0)
        return status;
    if (world->has_processes) {
        with_world = *a;
        with_world.values[TC_OPTION_WORLD] = world->name;
        a = &with_world;
    } else if (shortened != a) {
        a = shortened;
        status = tc_command_apply_times(a, scenario, err);
    }
    if (a->operand_count == 0)
        snprintf(scenario->name, sizeof scenario->name, "%s", scenario->cluster.protocol);
    *given = a;
    return status < 0 ? status : tc_command_request(a, scenario, run, err);
}

static int read_request(const struct tc_arguments *a, struct tc_hunt_request *request, struct tc_error *err)
{
    tc_command_header(a, a->operand_count ? a->operands[0] : "correct", &request->header);
    int status = hash_setting(tc_command_lua_dir(a), request, err);
    if (status < 0 || (status = read_shard(a, request, err)) < 0 || (status = read_strategies(a, request, err)) < 0 ||
        (status = read_hunt_limits(a, request, err)) < 0)
        return status;
    if (request->run->world->has_processes || request->strategies[0] == &tc_hunt_swarm)
        return tc_command_hunt_schedules(a, request, err);
    if (tc_arguments_has(a, TC_OPTION_CORPUS) || tc_arguments_has(a, TC_OPTION_LIVE))
        return tc_error_set(err, TC_EUSAGE, "--corpus and --live expect a hunt on processes, or --strategy swarm");
    request->search = &tc_hunt_by_trials;
    return 0;
}

/* Only swarm varies earlier runs, and only those of a corpus that the user has named. */
static void choose_corpus(const struct tc_arguments *a, struct tc_hunt_request *request, struct tc_hunt_result *result)
{
    const char *given = a->values[TC_OPTION_CORPUS];
    if (request->strategies[0] != &tc_hunt_swarm || (given && strcmp(given, "none") == 0))
        return;
    if (given)
        snprintf(result->corpus, sizeof result->corpus, "%s", given);
    else if (!result->corpus[0])
        snprintf(result->corpus, sizeof result->corpus, "%s/corpus", request->dir);
    request->corpus = result->corpus;
    request->has_feedback = given != NULL;
}

int tc_command_hunt(const struct tc_arguments *a, struct tc_error *err)
{
    static struct tc_scenario scenario;
    static struct tc_run_request run;
    static struct tc_hunt_request request;
    static struct tc_hunt_result result;
    static struct tc_greedy greedy;
    static struct place place;
    int status = read_subject(&a, &scenario, &run, err);
    if (status < 0)
        return status;
    request.scenario = &scenario;
    request.run = &run;
    request.seed = run.seed;
    request.greedy = &greedy;
    greedy.seed = run.seed;
    if ((status = read_request(a, &request, err)) < 0 || (status = find_hunt_place(a, &request, &place, err)) < 0)
        return status;
    if (tc_arguments_has(a, TC_OPTION_RESUME)) {
        status = resume_hunt(a, &place, &request, &result, err);
    } else {
        status = make_hunt_dir(&place, request.seed, err);
        tc_hunt_init_result(&request, &result);
    }
    if (status < 0)
        return status;
    write_hunt_command(a, &run, &request);
    snprintf(result.command, sizeof result.command, "%s", request.repeat);
    request.dir = place.dir;
    choose_corpus(a, &request, &result);
    tc_names_set_current(tc_cluster_names(&scenario.cluster));
    tc_hunt_set_names(&result, tc_names_current());
    print_hunt_head(&request, &result);
    if (request.search == &tc_hunt_by_schedules)
        status = tc_command_hunt_prepare(a, &request, err);
    if (status == 0)
        status = tc_hunt(&request, &result, err);
    free(request.prepared);
    if (status == 0)
        status = report_hunt(a, &request, &result, err);
    return status < 0 ? status : tc_hunt_exit_code(&result);
}
