/* turncoat probe: reads the cluster and the options, asks the questions, and prints and writes the result. */
#include "proxy/commands/probe/probe.h"
#include "command.h"
#include "lua/host/config/compose_output.h"
#include "probe_map.h"
#include "proxy/base/formats.h"

#include "proxy/base/net/loop.h"
#include "proxy/base/virtual.h"
#include "proxy/commands/gate/gate.h"
#include "proxy/commands/jobs/foreground.h"
#include "proxy/nodes/start/names.h"
#include "proxy/protocol/registry/registry.h"
#include "proxy/run/run.h"
#include "reports/failure.h"
#include "reports/out.h"
#include "reports/record/recorder.h"
#include "reports/screen.h"

#include <assert.h>
#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define SCENARIO  "correct" /* its cluster and load are used; the probes take the place of its attack and phases */
#define DURING    "86400s"  /* the frame ends the attack */
#define MAP_NEEDS "the map of reactions needs replicas that turncoat starts in virtual time, or the simulation"

/* Everything that the command needs, too large for the stack. */
struct parts {
    struct tc_arguments arguments; /* as the runs get them */
    struct tc_scenario scenario;
    struct tc_probe_plan plan;
    struct tc_probe_request request;
    struct tc_probe_map map;
    const struct tc_world *world;
    uint64_t seed;
    char scenario_name[TC_NAME_MAX], program[512], dir[TC_PATH_MAX];
    char before[24], seed_text[24], date[TC_VIRTUAL_DATE_SIZE], repeat_with[TC_SHELL_LINE_MAX];
};

/* The options that runs and the line that repeats a question get as they were given. Runs do not get --known,
 * because they must be the same with and without it. */
static const enum tc_option_id passed_options[] = {
    TC_OPTION_CLUSTER, TC_OPTION_PROTOCOL, TC_OPTION_BUG,   TC_OPTION_REPLICAS,  TC_OPTION_CLIENTS, TC_OPTION_PROGRAM,
    TC_OPTION_BEFORE,  TC_OPTION_AFTER,    TC_OPTION_WAIVE, TC_OPTION_INTERCEPT, TC_OPTION_POLL,    TC_OPTION_LUA_DIR};

#define PASSED_COUNT (sizeof passed_options / sizeof *passed_options)

/* A protocol that has a scenario of its own, as one without a simulated replica does, gets that scenario's cluster. */
static int load_cluster(const char *lua_dir, struct parts *p, struct tc_error *err)
{
    const char *protocol = p->arguments.values[TC_OPTION_PROTOCOL];
    struct tc_error ignored = {0};
    int status = TC_ENOT_FOUND;
    if (protocol && !tc_script_is_path(protocol) && !tc_arguments_has(&p->arguments, TC_OPTION_CLUSTER)) {
        tc_scenario_name_on(protocol, SCENARIO, p->scenario_name);
        status = tc_scenario_load(lua_dir, p->scenario_name, &p->scenario, &ignored);
    }
    if (status == 0) {
        p->arguments.values[TC_OPTION_PROTOCOL] = NULL;
    } else {
        snprintf(p->scenario_name, sizeof p->scenario_name, SCENARIO);
        status = tc_scenario_load(lua_dir, SCENARIO, &p->scenario, err);
    }
    return status < 0 ? status : tc_command_apply(&p->arguments, lua_dir, &p->scenario, err);
}

static int choose_jobs(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    cpu_set_t allowed;
    const int processors = sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : 1;
    uint64_t jobs = processors < TC_JOBS_MAX ? (uint64_t)processors : TC_JOBS_MAX;
    const int status = tc_arguments_u64(a, TC_OPTION_JOBS, jobs, &jobs, err);
    if (status == 0 && (jobs < 1 || jobs > TC_JOBS_MAX))
        return tc_error_set(err, TC_EUSAGE, "--jobs expects 1 to %d", TC_JOBS_MAX);
    p->request.jobs = tc_command_can_run_twice(a, &p->scenario.cluster, p->world) ? (uint32_t)jobs : 1;
    return status;
}

/* Adds an option to the command of the runs; a value of NULL: a flag. */
static void add_run_option(struct parts *p, enum tc_option_id id, const char *value)
{
    static char names[TC_OPTION_COUNT][32];
    struct tc_probe_request *request = &p->request;
    assert(request->run_word_count + 2 <= TC_PROBE_WORDS_MAX);
    snprintf(names[id], sizeof names[id], "--%s", tc_options[id].name);
    request->run_words[request->run_word_count++] = names[id];
    if (value)
        request->run_words[request->run_word_count++] = value;
}

static void add_shared_option(struct parts *p, enum tc_option_id id, const char *value)
{
    add_run_option(p, id, value);
    tc_shell_option(p->repeat_with, sizeof p->repeat_with, tc_options[id].name, value);
}

/* Writes the command of the runs, and the options of the line that repeats a question. */
static int write_commands(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    /* Each decision outside the questions costs processor time. Only the real clock needs a margin. */
    const char *phase = !p->world->has_virtual_time ? "0.5s" : p->world->has_processes ? "0.1s" : "0.01s";
    const double timer_s = (double)p->scenario.cluster.cluster.view_timeout_ns / 1e9;
    const double before_s = timer_s / (p->world->has_virtual_time ? 10 : 4);
    snprintf(p->before, sizeof p->before, "%gs", before_s);
    int64_t date_s = tc_virtual_default_date(time(NULL));
    if (tc_arguments_has(a, TC_OPTION_DATE) && tc_virtual_parse_date(a->values[TC_OPTION_DATE], &date_s, err) < 0)
        return TC_EUSAGE;
    const bool wants_date = tc_arguments_has(a, TC_OPTION_DATE) && tc_arguments_has(a, TC_OPTION_WORLD);
    if (!p->world->has_machines && (wants_date || tc_arguments_has(a, TC_OPTION_POLL)))
        return tc_error_set(err, TC_EUSAGE, "--date and --poll expect --world virtual");
    p->request.run_words[0] = "turncoat";
    p->request.run_words[1] = "run";
    p->request.run_words[2] = p->scenario_name;
    p->request.run_word_count = 3;
    add_run_option(p, TC_OPTION_DURING, DURING);
    if (!tc_arguments_has(a, TC_OPTION_BEFORE))
        add_run_option(p, TC_OPTION_BEFORE, before_s > 0.5 ? p->before : phase);
    if (!tc_arguments_has(a, TC_OPTION_AFTER))
        add_run_option(p, TC_OPTION_AFTER, phase);
    add_run_option(p, TC_OPTION_MAX_WAIT, "0s");
    for (size_t i = 0; i < PASSED_COUNT; i++) {
        const enum tc_option_id id = passed_options[i];
        const char *value = tc_options[id].argument ? a->values[id] : NULL;
        if (tc_arguments_has(&p->arguments, id))
            add_run_option(p, id, value);
        if (tc_arguments_has(a, id))
            tc_command_repeat_option(a, id, p->world, p->repeat_with, sizeof p->repeat_with);
    }
    if (tc_arguments_has(a, TC_OPTION_ENVIRONMENT)) /* a question's command names the copy in its own run */
        add_run_option(p, TC_OPTION_ENVIRONMENT, a->values[TC_OPTION_ENVIRONMENT]);
    add_shared_option(p, TC_OPTION_WORLD, p->world->name);
    if (p->world->has_machines)
        add_shared_option(p, TC_OPTION_DATE, tc_virtual_format_date(date_s, p->date));
    snprintf(p->seed_text, sizeof p->seed_text, "0x%08" PRIx64, p->seed);
    add_shared_option(p, TC_OPTION_SEED, p->seed_text);
    return 0;
}

static int make_request(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    p->request =
        (struct tc_probe_request){.program = p->program,
                                  .dir = p->dir,
                                  .repeat_with = p->repeat_with,
                                  .waived = tc_arguments_text(a, TC_OPTION_WAIVE, ""),
                                  .required = tc_arguments_text(a, TC_OPTION_REQUIRE, ""),
                                  .can_renew = tc_command_can_renew(a, &p->scenario.cluster),
                                  .keeps_runs = tc_arguments_has(a, TC_OPTION_VERBOSE),
                                  .shows_findings = !tc_arguments_has(a, TC_OPTION_QUIET),
                                  .shows_progress = isatty(STDOUT_FILENO) && !tc_arguments_has(a, TC_OPTION_QUIET)};
    int status = tc_command_seed(a, &p->seed, err);
    if (status == 0)
        status = tc_command_program(p->program, err);
    if (status == 0)
        status = tc_command_select_world(a, &p->scenario.cluster, &p->world, err);
    if (status == 0)
        status = choose_jobs(a, p, err);
    if (status < 0)
        return status;
    for (uint32_t i = 0; !p->request.can_renew && i < p->scenario.cluster.cluster.n; i++)
        p->request.restarts_unseen |= tc_way_has_engine(tc_location_way(p->scenario.cluster.nodes[i].at));
    p->request.can_repeat = p->world->can_repeat && p->request.can_renew;
    if (p->map.is_demanded && !p->request.can_repeat)
        return tc_error_set(err, TC_EUSAGE, MAP_NEEDS);
    if (p->map.is_wanted && !p->request.can_repeat)
        return tc_error_set(err, TC_EUSAGE,
                            "%s cannot be checked: " MAP_NEEDS ". To ask only the questions, add "
                            "--baseline " TC_SUITE_NO_MAP,
                            p->map.file);
    return write_commands(a, p, err);
}

static void describe_subject(const struct parts *p, struct tc_buf *out)
{
    const struct tc_cluster_spec *spec = &p->scenario.cluster;
    const struct tc_registry_row *row = tc_registry_find(spec->protocol);
    tc_buf_format(out, "%s, %u replicas (f=%u), ", spec->protocol, spec->cluster.n, spec->cluster.f);
    if (!spec->start)
        tc_buf_format(out, "%s %s", p->request.can_renew ? "started from" : "already running,", spec->path);
    else
        tc_buf_add(out, !row || !row->replica ? "set up by turncoat"
                        : row->is_model       ? "a model"
                                              : "turncoat's own reference replicas");
    if (spec->bug[0])
        tc_buf_format(out, " with the seeded bug %s", spec->bug);
    if (spec->program[0])
        tc_buf_format(out, ", program %s", spec->program);
}

/* The members of the result that are known before the first run. */
static json_t *begin_result(const struct tc_arguments *a, const struct parts *p, const char *name)
{
    char started[32];
    struct tm utc;
    const time_t now = time(NULL);
    TC_AUTO(tc_buf) subject = {0};
    json_t *result = json_object();
    strftime(started, sizeof started, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &utc));
    describe_subject(p, &subject);
    const char *const texts[][2] = {{"version", TC_VERSION},
                                    {"name", name},
                                    {"protocol", p->scenario.cluster.protocol},
                                    {"subject", tc_buf_get(&subject)},
                                    {"assumed", tc_compose_join_notes(&p->scenario.cluster)},
                                    {"bug", p->scenario.cluster.bug},
                                    {"world", p->world->name},
                                    {"seed", p->seed_text},
                                    {"command", a->line},
                                    {"started", started},
                                    {"error", ""}};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        tc_json_set(result, texts[i][0], tc_json_text(texts[i][1]));
    tc_json_set(result, "untested",
                tc_gate_list_gaps(tc_protocol_find(p->scenario.cluster.protocol), &p->scenario.cluster));
    tc_json_set(result, "format", json_integer(tc_format_number(TC_FORMAT_PROBE)));
    json_auto_t *names = tc_cluster_names(&p->scenario.cluster);
    tc_names_store(result, names);
    return result;
}

static int make_probe_dir(const struct tc_arguments *a, struct parts *p, const char *name, struct tc_error *err)
{
    const char *given = a->values[TC_OPTION_RUN_DIR];
    char runs[sizeof p->dir + 8];
    if (!given)
        return tc_recorder_directory(tc_arguments_text(a, TC_OPTION_OUT, "out"), name, p->seed, p->dir, err);
    if ((size_t)snprintf(p->dir, sizeof p->dir, "%s", given) >= sizeof p->dir)
        return tc_error_set(err, TC_EUSAGE, "%.100s…: the path is too long", given);
    snprintf(runs, sizeof runs, "%s/runs", p->dir);
    if (access(runs, F_OK) == 0) /* its entries would be taken for runs of this command, and deleted */
        return tc_error_set(err, TC_EUSAGE, "--run-dir: %s exists already; choose another directory", runs);
    return tc_files_claim(p->dir, err);
}

/* Prints the result and writes its files. A file that is missing does not hide a finding. */
static int report_probes(const struct tc_arguments *a, const struct parts *p, json_t *result, int ended,
                         struct tc_error *err)
{
    const int code = tc_probe_judge(result, ended);
    const bool has_answers =
        tc_probe_count(result, TC_ANSWER_NOT_ASKED) + tc_probe_count(result, TC_ANSWER_SKIPPED) < p->plan.item_count ||
        (p->map.is_wanted && (code == 130 || !ended));
    const int status = tc_result_save(result, p->dir, a->values[TC_OPTION_JUNIT], err);
    if (code > 3 && !has_answers)
        tc_failure_print(tc_json_string(result, "error"));
    else
        tc_result_show(result, p->dir, tc_command_has_color(a), tc_arguments_has(a, TC_OPTION_VERBOSE));
    if (!tc_arguments_has(a, TC_OPTION_RUN_DIR)) { /* else a gate shows it */
        tc_run_index(tc_arguments_text(a, TC_OPTION_OUT, "out"));
        tc_result_show_ci(result, p->dir);
    }
    if (status < 0 && code != 0)
        tc_failure_print(err->text);
    return status < 0 && code == 0 ? status : code;
}

/* Lets a dry run of the first probe print the plan for a running cluster. Returns as tc_jobs_run_foreground. A gate
 * learns from the run directory that the probe does not fit. */
static int show_plan(const struct tc_arguments *a, const struct parts *p, struct tc_error *err)
{
    const char *dir = a->values[TC_OPTION_RUN_DIR];
    const char *const own[] = {"--attack", p->plan.files[0].path, "--dry-run", "--quiet", dir ? "--run-dir" : NULL, dir,
                               NULL};
    const char *words[TC_PROBE_WORDS_MAX + sizeof own / sizeof *own];
    if (!tc_arguments_has(a, TC_OPTION_INTERCEPT) && tc_arguments_has(a, TC_OPTION_DRY_RUN))
        return tc_error_set(err, TC_EUSAGE,
                            "--dry-run shows the plan for a running cluster, so it expects --intercept");
    if (!tc_arguments_has(a, TC_OPTION_INTERCEPT) || p->plan.file_count == 0)
        return 0;
    memcpy(words, p->request.run_words, p->request.run_word_count * sizeof *words);
    memcpy(words + p->request.run_word_count, own, sizeof own);
    return tc_jobs_run_foreground(p->program, words, err);
}

static int ask_questions(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    char name[TC_NAME_MAX];
    const uint64_t began_ns = tc_loop_clock_ns();
    snprintf(name, sizeof name, "probe-%s", p->scenario.cluster.protocol);
    int status = make_request(a, p, err);
    if (status == 0)
        status = show_plan(a, p, err);
    if (status != 0 || tc_arguments_has(a, TC_OPTION_DRY_RUN))
        return status;
    if ((status = make_probe_dir(a, p, name, err)) < 0)
        return status;
    json_auto_t *result = begin_result(a, p, name);
    if (!tc_arguments_has(a, TC_OPTION_QUIET)) {
        printf("cluster   %s\n", tc_json_string(result, "subject"));
        tc_cluster_print_names(&p->scenario.cluster);
        tc_compose_print_notes(&p->scenario.cluster);
        printf("probe     %s", p->map.is_wanted ? "the map of reactions" : "");
        if (p->plan.item_count > 0 || !p->map.is_wanted)
            printf("%s%u question%s", p->map.is_wanted ? " and " : "", p->plan.item_count,
                   p->plan.item_count == 1 ? "" : "s");
        printf(" · %s, %u run%s at a time\nseed      %s\n", p->world->label, p->request.jobs,
               p->request.jobs == 1 ? "" : "s", p->seed_text);
    }
    (void)fflush(stdout);
    const struct tc_map_request map = {.probe = &p->request, .seed = p->seed, .n = p->scenario.cluster.cluster.n};
    int ended = tc_probe_ask(&p->request, &p->plan, result); /* questions are cheaper, so their findings come sooner */
    if (!ended && p->map.is_wanted)
        ended = tc_probe_map_ask(a, &p->map, map, result);
    if (!ended && p->map.is_wanted && !p->map.part)
        ended = tc_map_judge_accepted(&p->request, result);
    if (!ended && tc_probe_map_write(a, &p->map, &p->scenario.cluster, result, err) < 0) {
        tc_json_set(result, "error", tc_json_text(err->text));
        ended = tc_error_exit(err->code);
    }
    tc_probe_finish_runs(p->dir, result, p->request.keeps_runs);
    tc_probe_remove_run(p->dir, TC_GATE_FOUND_FILE);
    tc_json_set(result, "seconds", json_real((double)(tc_loop_clock_ns() - began_ns) / 1e9));
    status = report_probes(a, p, result, ended, err);
    return status;
}

static void print_questions(const struct tc_probe_plan *plan)
{
    int width = 0;
    for (uint32_t i = 0; i < plan->item_count; i++)
        if ((int)strlen(plan->items[i].question.name) > width)
            width = (int)strlen(plan->items[i].question.name);
    for (uint32_t i = 0; i < plan->item_count; i++) {
        const struct tc_probe_item *item = &plan->items[i];
        if (i == 0 || item->file != item[-1].file)
            printf("%s\n", plan->files[item->file].name);
        printf("  %-*s  %s\n", width, item->question.name, item->question.text);
    }
}

int tc_command_probe(const struct tc_arguments *a, struct tc_error *err)
{
    static struct parts parts;
    const char *lua_dir = tc_command_lua_dir(a);
    parts.arguments = *a;
    int status = load_cluster(lua_dir, &parts, err);
    if (status == 0)
        status = tc_probe_map_open(a, &parts.scenario.cluster, &parts.map, err);
    parts.plan.has_map = parts.map.is_wanted;
    parts.plan.waived = a->values[TC_OPTION_WAIVE];
    if (status == 0 && (a->operand_count == 0 || parts.map.probe_count > 0))
        status = tc_probe_plan(lua_dir, &parts.scenario, parts.map.probes, parts.map.probe_count,
                               tc_arguments_text(a, TC_OPTION_ASK, ""), &parts.plan, err);
    if (status == 0)
        status = tc_probe_check_names(&parts.plan, "require", tc_arguments_text(a, TC_OPTION_REQUIRE, ""), err);
    if (status == 0 && tc_arguments_has(a, TC_OPTION_LIST))
        print_questions(&parts.plan);
    else if (status == 0)
        status = ask_questions(a, &parts, err);
    json_decref(parts.map.base);
    json_decref(parts.map.part);
    tc_probe_plan_free(&parts.plan);
    return status;
}
