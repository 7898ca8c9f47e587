/* turncoat gate: reads the suite and the options, makes the runs, and prints and writes the result. */
#include "command.h"
#include "finding.h"
#include "proxy/commands/gate/compare.h"
#include "proxy/commands/gate/findings.h"
#include "proxy/commands/gate/running.h"

#include "proxy/base/virtual.h"
#include "proxy/run/run.h"
#include "proxy/runner/sources/probe/map_file.h"
#include "reference/replica/bugs.h"
#include "reports/ci/ci.h"
#include "reports/failure.h"
#include "reports/out.h"
#include "reports/result/result.h"
#include "reports/screen.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define GATES_PATH_MAX 340 /* bytes; the directories of trials lie below it */
#define BASELINE_SEEDS 6   /* with fewer, no test can tell live runs from stored ones */

/* Everything that a gate needs, too large for the stack. */
struct parts {
    struct tc_suite suite;
    struct tc_quarantine quarantine;
    struct tc_suite_case *cases;
    struct tc_gate_request request;
    struct tc_gate_result result;
    struct tc_gate_findings findings;
    struct tc_finding_file *files;
    uint32_t file_count;
    char program[512], known[TC_SUBPATH_MAX], accept[TC_SHELL_LINE_MAX];
};

/* NULL: each case has its own. */
static const char *choose_world_name(const struct tc_arguments *a)
{
    return tc_arguments_text(a, TC_OPTION_WORLD,
                             tc_arguments_has(a, TC_OPTION_INTERCEPT) ? TC_WORLD(live)->name : NULL);
}

/* Applies options of the command line to all entries: names of claims are added, other values replace the suite's. */
static int apply_suite_options(const struct tc_arguments *a, struct tc_suite *suite, struct tc_error *err)
{
    const char *cluster = a->values[TC_OPTION_CLUSTER], *name = choose_world_name(a);
    const char *quarantine = a->values[TC_OPTION_QUARANTINE];
    const struct tc_world *world = NULL;
    uint64_t max_wait_ns;
    if ((name && tc_world_parse(name, &world, err) < 0) ||
        tc_arguments_time_ns(a, TC_OPTION_MAX_WAIT, 0, &max_wait_ns, err) < 0)
        return TC_EUSAGE;
    if ((cluster && strlen(cluster) >= TC_PATH_MAX) || (quarantine && strlen(quarantine) >= TC_PATH_MAX))
        return tc_error_set(err, TC_EUSAGE, "a path is longer than %d bytes", TC_PATH_MAX - 1);
    for (uint32_t i = 0; i < suite->entry_count; i++) {
        struct tc_suite_entry *e = &suite->entries[i];
        if (world)
            e->world = world;
        if (cluster)
            snprintf(e->cluster, sizeof e->cluster, "%s", cluster);
        if (tc_arguments_has(a, TC_OPTION_MAX_WAIT))
            e->max_wait = (struct tc_suite_time){.is_given = true, .ns = max_wait_ns};
        if (!tc_claim_names_add(e->require, tc_arguments_text(a, TC_OPTION_REQUIRE, "")) ||
            !tc_claim_names_add(e->waive, tc_arguments_text(a, TC_OPTION_WAIVE, "")))
            return tc_error_set(err, TC_EUSAGE, "--require, --waive: too many names, with those of the suite");
    }
    suite->is_overridden = world || cluster;
    if (quarantine)
        snprintf(suite->quarantine, sizeof suite->quarantine, "%s", quarantine);
    return 0;
}

static int read_gate_options(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    const long processors = sysconf(_SC_NPROCESSORS_ONLN);
    struct tc_gate_request *request = &p->request;
    const char *bug = a->values[TC_OPTION_BUG];
    uint64_t jobs;
    int status = p->suite.has_fresh_seeds ? tc_command_seed(a, &request->first_seed, err)
                                          : tc_arguments_u64(a, TC_OPTION_SEED, 1, &request->first_seed, err);
    if (status == 0)
        status = tc_arguments_u64(a, TC_OPTION_JOBS, processors > 0 ? (uint64_t)processors : 1, &jobs, err);
    if (status == 0)
        status = tc_arguments_time_ns(a, TC_OPTION_BUDGET, p->suite.budget_ns, &request->budget_ns, err);
    if (status < 0)
        return status;
    if (jobs < 1 || jobs > TC_JOBS_MAX)
        return tc_error_set(err, TC_EUSAGE, "--jobs expects 1 to %d", TC_JOBS_MAX);
    if (tc_arguments_has(a, TC_OPTION_BUDGET) && request->budget_ns == 0)
        return tc_error_set(err, TC_EUSAGE, "--budget expects a time greater than 0");
    if (bug && !tc_bug_find(bug))
        return tc_error_set(err, TC_EUSAGE, "unknown bug '%s'; 'turncoat list bugs' lists the seeded bugs", bug);
    if (a->set_count > 0 && !p->findings.is_single)
        return tc_error_set(err, TC_EUSAGE, "--set expects the file of one finding; in a suite, give a case `set`");
    request->sets = a->sets;
    request->set_count = a->set_count;
    request->jobs = (uint32_t)jobs;
    request->bug = bug;
    request->lua_dir = a->values[TC_OPTION_LUA_DIR];
    request->library = tc_command_lua_dir(a);
    request->out_dir = tc_arguments_text(a, TC_OPTION_OUT, "out");
    request->terminal = isatty(STDOUT_FILENO);
    request->intercepts = tc_arguments_has(a, TC_OPTION_INTERCEPT);
    request->keeps_files = tc_arguments_has(a, TC_OPTION_KEEP_FILES);
    request->quiet = tc_arguments_has(a, TC_OPTION_QUIET);
    return 0;
}

/* Gives all runs one date, also in a gate that lasts past midnight. */
static int choose_date(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    const char *given = a->values[TC_OPTION_DATE];
    int64_t date_s = tc_virtual_default_date(time(NULL));
    if (given && tc_virtual_parse_date(given, &date_s, err) < 0)
        return TC_EUSAGE;
    for (uint32_t i = 0; !p->request.date && i < p->request.case_count; i++)
        if (p->cases[i].world->has_machines)
            p->request.date = tc_virtual_format_date(date_s, p->result.date);
    if (p->findings.is_single && (p->findings.world ? p->findings.world : p->files->world)->has_machines)
        p->request.date = tc_virtual_format_date(date_s, p->result.date);
    if (given && !p->request.date)
        return tc_error_set(err, TC_EUSAGE,
                            "--date expects virtual runs, and this suite has none: add --world virtual");
    return 0;
}

/* With --intercept, all cases and known findings run live on the cluster that is there. */
static int fit_running_cluster(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    if (!p->request.intercepts && tc_arguments_has(a, TC_OPTION_DRY_RUN))
        return tc_error_set(err, TC_EUSAGE,
                            "--dry-run shows the plan for a running cluster, so it expects --intercept");
    if (!p->request.intercepts)
        return 0;
    if (tc_world_of(choose_world_name(a))->has_virtual_time || tc_arguments_has(a, TC_OPTION_AGAINST))
        return tc_error_set(err, TC_EUSAGE,
                            "--intercept tests the running cluster, so it excludes --world and --against");
    p->findings.world = TC_WORLD(live);
    return 0;
}

/* OUT/gate-NAME, which has the gates of a suite. */
static int name_gates(const struct tc_gate_request *request, char path[static TC_PATH_MAX], struct tc_error *err)
{
    char safe[TC_NAME_MAX];
    tc_out_safe_name(request->suite->name, safe, sizeof safe);
    if (snprintf(path, TC_PATH_MAX, "%s/gate-%s", request->out_dir, safe) >= GATES_PATH_MAX)
        return tc_error_set(err, TC_EUSAGE, "%s: the path is too long", request->out_dir);
    return 0;
}

/* Makes OUT/gate-NAME/TIME-SEED, and the link `latest` to it. */
static int make_gate_dir(const struct tc_gate_request *request, struct tc_gate_result *r, struct tc_error *err)
{
    char parent[TC_PATH_MAX];
    struct tm utc;
    const time_t now = time(NULL);
    gmtime_r(&now, &utc);
    strftime(r->started, sizeof r->started, "%Y-%m-%dT%H:%M:%SZ", &utc);
    if (name_gates(request, parent, err) < 0)
        return TC_EUSAGE;
    return tc_out_new_directory(parent, now, request->first_seed, "", r->dir, sizeof r->dir, err);
}

static void print_gate_head(const struct parts *p)
{
    uint32_t runs = 0, runs_in[TC_WORLD_COUNT] = {0};
    for (uint32_t i = 0; i < p->request.case_count; i++) {
        const uint32_t planned = tc_gate_count_planned(&p->request, i);
        runs += planned;
        runs_in[p->cases[i].world - tc_worlds] += planned;
    }
    printf("gate      %s: %u case%s, %u run%s", p->suite.name, p->request.case_count,
           p->request.case_count == 1 ? "" : "s", runs, runs == 1 ? "" : "s");
    for (size_t i = 0; i < TC_WORLD_COUNT; i++)
        if (runs_in[i] > 0 && tc_worlds[i].has_virtual_time)
            printf(" · %u %s, %u at a time", runs_in[i], tc_worlds[i].label, p->request.jobs);
    for (size_t i = 0; i < TC_WORLD_COUNT; i++)
        if (runs_in[i] > 0 && !tc_worlds[i].has_virtual_time)
            printf(" · %u %s", runs_in[i], tc_worlds[i].label);
    if (p->suite.has_fresh_seeds)
        printf(" · --seed 0x%" PRIx64, p->request.first_seed);
    printf("%s%s\n", p->request.date ? " · virtual date " : "", p->result.date);
    for (uint32_t i = 0; p->request.baseline && i < p->request.first_compared; i++) {
        if (tc_compare_is_exact(p->cases[i].world) || p->cases[i].entry->seed_count >= BASELINE_SEEDS)
            continue;
        printf("warning   --baseline needs %d or more runs of a %s case: give the suite seeds = %d\n", BASELINE_SEEDS,
               p->cases[i].world->label, BASELINE_SEEDS);
        break;
    }
    fflush(stdout);
}

/* Prints the result, and writes its files. */
static int report_gate(const struct tc_arguments *a, const struct tc_gate_result *r, struct tc_error *err)
{
    json_auto_t *result = tc_gate_json(r);
    const int status = tc_result_save(result, r->dir, a->values[TC_OPTION_JUNIT], err);
    if (!result)
        return status;
    tc_result_show(result, r->dir, tc_command_has_color(a), tc_arguments_has(a, TC_OPTION_VERBOSE));
    tc_run_index(tc_arguments_text(a, TC_OPTION_OUT, "out"));
    tc_result_show_ci(result, r->dir);
    const int code = tc_gate_exit_code(r);
    if (status < 0 && code != 0) /* a file that is missing must not hide the verdict */
        fprintf(stderr, "turncoat: %s\n", err->text);
    return status < 0 && code == 0 ? status : code;
}

/* Adds the cases of --against and --baseline. */
static int add_comparisons(const struct tc_arguments *a, struct parts *p, const char *lua_dir, struct tc_error *err)
{
    struct tc_gate_request *request = &p->request;
    uint64_t runs;
    int status = tc_arguments_u64(a, TC_OPTION_RUNS, 0, &runs, err);
    request->against = a->values[TC_OPTION_AGAINST];
    request->baseline = a->values[TC_OPTION_BASELINE];
    return status < 0 ? status : tc_gate_add_compared(request, lua_dir, runs, &p->cases, err);
}

/* A damaged map ends the gate before its first run. A missing one is recorded by its case. */
static int check_maps(const struct tc_gate_request *request, struct tc_error *err)
{
    for (uint32_t i = 0; i < request->first_compared; i++) {
        const struct tc_suite_case *c = &request->cases[i];
        const char *map = tc_gate_get_map(c);
        struct tc_error why = {0};
        const struct tc_scenario *scenario = map ? tc_gate_load_scenario(request, c, &why) : NULL;
        if (!scenario) /* the run reports a mistake in the cluster file */
            continue;
        json_t *cells;
        const char *protocol = c->protocol[0] ? c->protocol : scenario->cluster.protocol;
        const int status = tc_map_read(map, protocol, scenario->cluster.cluster.n, &cells, &why);
        json_decref(cells);
        if (status < 0 && status != TC_ENOT_FOUND)
            return tc_error_set(err, status, "%s", why.text);
    }
    return 0;
}

/* ---- known findings ---- */

/* The directory beside the suite's file. The library's suites use that of the project in the current directory. */
static void choose_findings_dir(const struct tc_arguments *a, struct parts *p)
{
    const struct tc_suite *suite = &p->suite;
    const char *slash = strrchr(suite->path, '/');
    char *dir = p->findings.dir;
    if (suite->findings[0])
        memcpy(dir, suite->findings, TC_PATH_MAX);
    else if (suite->entry_count > 0 && suite->entries[0].line == 0)
        snprintf(dir, TC_PATH_MAX, "%.500s/" TC_GATE_FINDINGS, suite->path);
    else if (tc_script_is_path(a->operands[0]))
        snprintf(dir, TC_PATH_MAX, "%.*s" TC_GATE_FINDINGS, slash ? (int)(slash - suite->path) + 1 : 0, suite->path);
    else
        snprintf(dir, TC_PATH_MAX, "%s" TC_GATE_FINDINGS, access("turncoat/.", F_OK) == 0 ? "turncoat/" : "");
}

/* A finding's file may be missing in an older commit, which git must not take for a bad one. */
static bool names_finding(const char *path)
{
    return tc_finding_file_is(path) || (strstr(path, TC_GATE_FINDINGS "/") && access(path, F_OK) != 0);
}

/* The file of a finding stands for a suite without cases. */
static int load_single(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    uint64_t passes;
    const char *world = a->values[TC_OPTION_WORLD];
    if (tc_arguments_u64(a, TC_OPTION_RUNS, 0, &passes, err) < 0 ||
        (world && tc_world_parse(world, &p->findings.world, err) < 0))
        return TC_EUSAGE;
    if (passes > TC_FINDING_RUNS_MAX)
        return tc_error_set(err, TC_EUSAGE, "--runs expects at most %d", TC_FINDING_RUNS_MAX);
    if (tc_arguments_has(a, TC_OPTION_ACCEPT) || tc_arguments_has(a, TC_OPTION_BASELINE))
        return tc_error_set(err, TC_EUSAGE, "--accept and --baseline need a suite, and not the file of a finding");
    p->findings.passes_asked = (uint32_t)passes;
    snprintf(p->suite.name, sizeof p->suite.name, "finding");
    snprintf(p->suite.findings, sizeof p->suite.findings, ".");
    p->files = calloc(1, sizeof *p->files);
    if (!p->files)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    p->file_count = 1;
    return tc_finding_file_load(tc_command_lua_dir(a), a->operands[0], p->files, err);
}

static int load_findings(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    const char *lua_dir = tc_command_lua_dir(a);
    int status =
        p->findings.is_single ? 0 : tc_finding_files_load(lua_dir, p->findings.dir, &p->files, &p->file_count, err);
    for (uint32_t i = 0; status == 0 && i < p->file_count; i++)
        status = tc_command_check_finding(lua_dir, &p->files[i], err);
    p->findings.cluster = a->values[TC_OPTION_CLUSTER];
    tc_shell_line(p->accept, sizeof p->accept, "gate", a->operands[0]);
    if (tc_arguments_has(a, TC_OPTION_OUT))
        tc_shell_option(p->accept, sizeof p->accept, "out", p->request.out_dir);
    return status < 0 ? status : tc_gate_track(&p->request, p->files, p->file_count, &p->result, err);
}

/* ---- the command ---- */

static int load_suite(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    p->request = (struct tc_gate_request){.suite = &p->suite,
                                          .quarantine = &p->quarantine,
                                          .findings = &p->findings,
                                          .known = p->known,
                                          .accept = p->accept,
                                          .program = p->program};
    p->result.is_single = p->findings.is_single = names_finding(a->operands[0]);
    int status = p->findings.is_single ? load_single(a, p, err)
                                       : tc_suite_load(tc_command_lua_dir(a), a->operands[0], &p->suite, err);
    if (status < 0)
        return status;
    choose_findings_dir(a, p);
    status = apply_suite_options(a, &p->suite, err);
    return status < 0 ? status : read_gate_options(a, p, err);
}

static int accept_findings(const struct tc_arguments *a, const struct parts *p, struct tc_error *err)
{
    char gates[TC_PATH_MAX];
    const int status = name_gates(&p->request, gates, err);
    return status < 0 ? status : tc_command_accept(a, gates, p->findings.dir, &p->suite, err);
}

static int run_gate(const struct tc_arguments *a, struct parts *p, struct tc_error *err)
{
    const char *lua_dir = tc_command_lua_dir(a);
    struct tc_gate_request *request = &p->request;
    int status = 0;
    if (p->suite.quarantine[0])
        status = tc_quarantine_load(lua_dir, p->suite.quarantine, &p->quarantine, err);
    if (status == 0 && !p->findings.is_single)
        status = tc_suite_cases(&p->suite, lua_dir, &p->cases, &request->case_count, err);
    if (status == 0)
        status = fit_running_cluster(a, p, err);
    if (status == 0)
        status = choose_date(a, p, err);
    if (status == 0)
        status = tc_command_program(p->program, err);
    if (status == 0)
        status = add_comparisons(a, p, lua_dir, err);
    if (status < 0)
        return status;
    request->cases = p->cases;
    snprintf(p->result.name, sizeof p->result.name, "%s", p->suite.name);
    p->result.command = a->set_count > 0 ? p->accept : a->line; /* the value may be secret */
    p->result.seed = request->first_seed;
    if ((status = tc_gate_check(request, err)) < 0 || (status = check_maps(request, err)) < 0 ||
        (status = load_findings(a, p, err)) < 0)
        return status;
    if (tc_arguments_has(a, TC_OPTION_DRY_RUN))
        return tc_gate_dry(request, &p->result, err);
    if ((status = make_gate_dir(request, &p->result, err)) < 0)
        return status;
    snprintf(p->known, sizeof p->known, "%s/" TC_GATE_KNOWN_FILE, p->result.dir);
    if (!tc_arguments_has(a, TC_OPTION_QUIET) && !p->findings.is_single)
        print_gate_head(p);
    status = tc_gate(request, &p->result, err);
    if (status < 0 && p->result.run_count == 0) /* the plan is incomplete, for example because an image is missing */
        return status;
    /* What has run is reported also if a later run could not be started. */
    struct tc_error writing = {0};
    const int reported = report_gate(a, &p->result, status < 0 ? &writing : err);
    return status < 0 ? status : reported;
}

int tc_command_gate(const struct tc_arguments *a, struct tc_error *err)
{
    static struct parts parts;
    if (a->operand_count < 1 || a->operand_count > 1u + tc_arguments_has(a, TC_OPTION_ACCEPT))
        return tc_error_set(
            err, TC_EUSAGE,
            "'turncoat gate' needs one suite: a file, a directory of scenarios, or a name from 'turncoat "
            "list suites'");
    int status = load_suite(a, &parts, err);
    if (status == 0)
        status = tc_arguments_has(a, TC_OPTION_ACCEPT) ? accept_findings(a, &parts, err) : run_gate(a, &parts, err);
    if (status < 0 && parts.findings.is_single) { /* any other code would tell git that the commit is bad */
        tc_failure_print(err->text);
        status = TC_GATE_CANNOT_TELL;
    }
    tc_gate_findings_free(&parts.findings);
    free(parts.files);
    tc_gate_result_free(&parts.result);
    free(parts.cases);
    tc_suite_free(&parts.suite);
    return status;
}
