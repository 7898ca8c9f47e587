/* turncoat gate: reads the suite and the options into the spec of the source `suite`. */
#include "gate.h"

#include "lua/host/config/finding_file.h"
#include "proxy/base/virtual.h"
#include "proxy/base/words.h"
#include "reference/replica/bugs.h"
#include "reports/failure.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define BASELINE_SEEDS 6 /* with fewer, no test can tell live runs from stored ones */

/* ---- the suite ---- */

/* A finding's file may be missing in an older commit, which git must not take for a bad one. */
static bool names_finding(const char *path)
{
    return tc_finding_file_is(path) || (strstr(path, TC_GATE_FINDINGS "/") && access(path, F_OK) != 0);
}

/* NULL: each case has its own. */
static const char *choose_world_name(const struct tc_arguments *a)
{
    return tc_arguments_text(a, TC_OPTION_WORLD,
                             tc_arguments_has(a, TC_OPTION_INTERCEPT) ? TC_WORLD(live)->name : NULL);
}

/* Applies options of the command line to all entries: names of claims are added, other values replace the suite's. */
static int apply_options(const struct tc_arguments *a, struct tc_suite *suite, struct tc_error *err)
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
            (void)snprintf(e->cluster, sizeof e->cluster, "%s", cluster);
        if (tc_arguments_has(a, TC_OPTION_MAX_WAIT))
            e->max_wait = (struct tc_suite_time){.is_given = true, .ns = max_wait_ns};
        if (!tc_claim_names_add(e->require, tc_arguments_text(a, TC_OPTION_REQUIRE, "")) ||
            !tc_claim_names_add(e->waive, tc_arguments_text(a, TC_OPTION_WAIVE, "")))
            return tc_error_set(err, TC_EUSAGE, "--require, --waive: too many names, with those of the suite");
    }
    suite->is_overridden = world || cluster;
    if (quarantine)
        (void)snprintf(suite->quarantine, sizeof suite->quarantine, "%s", quarantine);
    return 0;
}

/* The directory beside the suite's file. The library's suites use that of the project in the current directory. */
static void choose_findings_dir(struct tc_gate_files *g)
{
    const struct tc_suite *suite = &g->suite;
    char *dir = g->findings_dir;
    if (g->is_single || suite->findings[0])
        (void)snprintf(dir, TC_PATH_MAX, "%s", g->is_single ? "." : suite->findings);
    else if (suite->entry_count > 0 && suite->entries[0].line == 0)
        (void)snprintf(dir, TC_PATH_MAX, "%.500s/" TC_GATE_FINDINGS, suite->path);
    else if (tc_script_is_path(g->a->operands[0]))
        (void)snprintf(dir, TC_PATH_MAX, "%.*s" TC_GATE_FINDINGS, tc_folder_len(suite->path), suite->path);
    else
        (void)snprintf(dir, TC_PATH_MAX, "%s" TC_GATE_FINDINGS, access("turncoat/.", F_OK) == 0 ? "turncoat/" : "");
}

static int check_options(const struct tc_gate_files *g, struct tc_error *err)
{
    const struct tc_arguments *a = g->a;
    const char *bug = a->values[TC_OPTION_BUG];
    if (bug && !tc_bug_find(bug))
        return tc_error_set(err, TC_EUSAGE, "unknown bug '%s'; 'turncoat list bugs' lists the seeded bugs", bug);
    if (a->set_count > 0 && !g->is_single)
        return tc_error_set(err, TC_EUSAGE, "--set expects the file of one finding; in a suite, give a case `set`");
    if (g->is_single && (tc_arguments_has(a, TC_OPTION_ACCEPT) || tc_arguments_has(a, TC_OPTION_BASELINE)))
        return tc_error_set(err, TC_EUSAGE, "--accept and --baseline need a suite, and not the file of a finding");
    if (!g->intercepts && tc_arguments_has(a, TC_OPTION_DRY_RUN))
        return tc_error_set(err, TC_EUSAGE,
                            "--dry-run shows the plan for a running cluster, so it expects --intercept");
    if (g->intercepts &&
        (tc_world_of(choose_world_name(a))->has_virtual_time || tc_arguments_has(a, TC_OPTION_AGAINST)))
        return tc_error_set(err, TC_EUSAGE,
                            "--intercept tests the running cluster, so it excludes --world and --against");
    return 0;
}

/* The result is static, and has the suite even after an error. */
static struct tc_gate_files *open_suite(const struct tc_arguments *a, int *status, struct tc_error *err)
{
    static struct tc_gate_files g;
    g = (struct tc_gate_files){.a = a,
                               .library = tc_command_lua_dir(a),
                               .is_single = names_finding(a->operands[0]),
                               .intercepts = tc_arguments_has(a, TC_OPTION_INTERCEPT),
                               .suite.name = "finding"};
    *status = g.is_single ? 0 : tc_suite_load(g.library, a->operands[0], &g.suite, err);
    if (*status == 0)
        *status = apply_options(a, &g.suite, err);
    if (*status == 0)
        *status = check_options(&g, err);
    choose_findings_dir(&g);
    return &g;
}

/* ---- the spec ---- */

static bool has_machines(const struct tc_gate_files *g)
{
    const json_t *single = g->is_single ? json_array_get(json_object_get(g->spec, "known"), 0) : NULL;
    const char *world = choose_world_name(g->a);
    bool has_any = single && tc_world_of(world ? world : tc_json_string(single, "world"))->has_machines;
    for (uint32_t i = 0; i < g->case_count; i++)
        has_any |= g->cases[i].world->has_machines;
    return has_any;
}

/* All runs get one date, also in a gate that lasts past midnight. */
static int add_seed_and_date(struct tc_gate_files *g, struct tc_error *err)
{
    char date[TC_VIRTUAL_DATE_SIZE], started[32];
    const char *given = g->a->values[TC_OPTION_DATE];
    const time_t now = time(NULL);
    int64_t date_s = tc_virtual_default_date(now);
    struct tm utc;
    int status = g->suite.has_fresh_seeds ? tc_command_seed(g->a, &g->seed, err)
                                          : tc_arguments_u64(g->a, TC_OPTION_SEED, 1, &g->seed, err);
    if (status == 0 && given)
        status = tc_virtual_parse_date(given, &date_s, err);
    tc_command_set_seed(g->spec, g->seed, tc_virtual_format_date(date_s, date));
    (void)strftime(started, sizeof started, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &utc));
    tc_json_set_text(g->spec, "started", started);
    tc_json_set_text(g->spec, "today", tc_gate_get_today());
    return status;
}

/* The options that a finding's file needs. */
static void add_trial_options(const struct tc_gate_files *g)
{
    const struct tc_arguments *a = g->a;
    json_t *words = tc_outcome_open(g->spec, "trial_options", json_array);
    if ((g->is_single || g->intercepts) && choose_world_name(a))
        tc_argv_add(words, "--world", choose_world_name(a));
    if (g->intercepts)
        tc_argv_add(words, "--intercept", NULL);
    if (tc_arguments_has(a, TC_OPTION_BUG))
        tc_argv_add(words, "--bug", a->values[TC_OPTION_BUG]);
    if (tc_arguments_has(a, TC_OPTION_LUA_DIR))
        tc_argv_add(words, "--lua-dir", a->values[TC_OPTION_LUA_DIR]);
}

static int begin_spec(struct tc_gate_files *g, struct tc_error *err)
{
    const struct tc_arguments *a = g->a;
    char line[TC_SHELL_LINE_MAX];
    uint64_t passes = 0;
    g->spec = json_pack("{ss so sI si sb sb sb s[] s[] s[] s[] s{so}}", "source", tc_suite_source.name, "folder",
                        json_sprintf("gate-%s", g->suite.name), "budget_ns", (json_int_t)g->suite.budget_ns, "repeats",
                        (int)g->suite.repeats, "is_single", g->is_single, "intercepts", g->intercepts, "keeps_files",
                        tc_arguments_has(a, TC_OPTION_KEEP_FILES), "cases", "known", "notes", "untested", "withheld",
                        "", tc_command_list_withheld(a));
    const char *const texts[][2] = {{"name", g->suite.name},
                                    {"library", g->library},
                                    {"findings_dir", g->findings_dir},
                                    {"cluster", a->values[TC_OPTION_CLUSTER]},
                                    {"against", a->values[TC_OPTION_AGAINST]},
                                    {"baseline", a->values[TC_OPTION_BASELINE]}};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        tc_json_set_text(g->spec, texts[i][0], texts[i][1]);
    tc_shell_line(line, sizeof line, "gate", a->operands[0]);
    if (tc_arguments_has(a, TC_OPTION_OUT))
        tc_shell_option(line, sizeof line, "out", a->values[TC_OPTION_OUT]);
    tc_json_set_text(g->spec, "accept", line);
    tc_json_set_text(g->spec, "command", a->set_count > 0 ? line : a->line); /* the value may be secret */
    add_trial_options(g);
    if (!g->spec)
        return tc_error_set(err, TC_EUSAGE, "expected a suite with a name in UTF-8");
    if (g->is_single && tc_arguments_u64(a, TC_OPTION_RUNS, 0, &passes, err) < 0)
        return TC_EUSAGE;
    if (passes > TC_FINDING_RUNS_MAX)
        return tc_error_set(err, TC_EUSAGE, "--runs expects at most %d", TC_FINDING_RUNS_MAX);
    tc_json_set(g->spec, "passes", tc_json_count(passes));
    return add_seed_and_date(g, err);
}

static void add_head(const struct tc_gate_files *g, uint32_t jobs)
{
    const json_t *cases = json_object_get(g->spec, "cases");
    size_t runs = 0, runs_in[TC_WORLD_COUNT] = {0};
    struct tc_buf head = {0};
    const struct tc_world *inexact = NULL;
    TC_JSON_EACH (c, cases) {
        const struct tc_world *world = tc_world_of(tc_json_string(c, "world"));
        const size_t count = json_array_size(json_object_get(c, "plan"));
        runs += count;
        runs_in[world - tc_worlds] += count;
        if (tc_json_has(c, "track") && world->has_processes && count > 0 && count < BASELINE_SEEDS)
            inexact = world;
    }
    tc_buf_format(&head, "gate      %s: ", g->suite.name);
    tc_buf_counted(&head, json_array_size(cases), "case");
    tc_buf_add(&head, ", ");
    tc_buf_counted(&head, runs, "run");
    for (size_t i = 0; i < TC_WORLD_COUNT; i++) {
        if (runs_in[i] > 0)
            tc_buf_format(&head, " · %zu %s", runs_in[i], tc_worlds[i].label);
        if (runs_in[i] > 0 && tc_worlds[i].has_virtual_time)
            tc_buf_format(&head, ", %u at a time", jobs);
    }
    if (g->suite.has_fresh_seeds)
        tc_buf_format(&head, " · --seed 0x%" PRIx64, g->seed);
    tc_buf_format(&head, "%s%s\n", has_machines(g) ? " · virtual date " : "", tc_json_string(g->spec, "date"));
    if (inexact)
        tc_buf_format(&head, "warning   --baseline needs %d or more runs of a %s case: give the suite seeds = %d\n",
                      BASELINE_SEEDS, inexact->label, BASELINE_SEEDS);
    tc_json_set(g->spec, "head", tc_json_take_text(&head));
}

/* A workflow gives all shards one date, whatever their suite runs. */
static int complete_spec(struct tc_gate_files *g, struct tc_error *err)
{
    uint32_t jobs;
    if (tc_gate_add_cases(g, err) < 0 || tc_gate_add_excuses(g, err) < 0 || tc_command_read_jobs(g->a, &jobs, err) < 0)
        return err->code;
    if (!has_machines(g) && tc_arguments_has(g->a, TC_OPTION_DATE) && !tc_arguments_has(g->a, TC_OPTION_SHARD))
        return tc_error_set(err, TC_EUSAGE,
                            "--date expects virtual runs, and this suite has none: add --world virtual");
    if (!has_machines(g))
        json_object_del(g->spec, "date");
    for (uint32_t i = 0; i < g->suite.note_count; i++)
        tc_outcome_note(g->spec, "%s", g->suite.notes[i]);
    json_array_append(json_object_get(g->spec, "notes"), json_object_get(g->spec, "harm"));
    if (!g->is_single)
        add_head(g, jobs);
    tc_gate_hash_file(g, g->suite.path);
    tc_gate_hash_program(g, "/proc/self/exe");
    tc_gate_hash_program(g, g->a->values[TC_OPTION_AGAINST]);
    tc_json_set(g->spec, "content", json_sprintf("%016" PRIx64, g->content));
    tc_json_set(g->spec, "build", json_sprintf("%016" PRIx64, g->build));
    return 0;
}

static json_t *describe_gate(const struct tc_arguments *a, struct tc_error *err)
{
    int status;
    struct tc_gate_files *g = open_suite(a, &status, err);
    if (status == 0 && !g->is_single)
        status = tc_suite_cases(&g->suite, g->library, &g->cases, &g->case_count, err);
    if (status == 0)
        status = begin_spec(g, err);
    if (status == 0)
        status = complete_spec(g, err);
    free(g->cases);
    tc_buf_free(&g->expendable);
    tc_buf_free(&g->punishable);
    tc_suite_free(&g->suite);
    if (status == 0)
        return g->spec;
    json_decref(g->spec);
    err->code = status;
    return NULL;
}

/* ---- the command ---- */

static int accept_findings(const struct tc_arguments *a, struct tc_error *err)
{
    int status;
    struct tc_gate_files *g = open_suite(a, &status, err);
    if (status == 0)
        status = tc_gate_accept(g, err);
    tc_suite_free(&g->suite);
    return status;
}

static int run_gate(const struct tc_arguments *a, struct tc_error *err)
{
    const bool is_dry = tc_arguments_has(a, TC_OPTION_DRY_RUN);
    if (is_dry || (tc_arguments_has(a, TC_OPTION_INTERCEPT) && !tc_arguments_has(a, TC_OPTION_QUIET))) {
        json_auto_t *spec = describe_gate(a, err);
        if (spec && is_dry)
            return tc_gate_show_plans(spec, err);
        if (!spec || tc_gate_announce(spec, err) < 0)
            return err->code;
    }
    return tc_command_run_tests(a, describe_gate, err);
}

int tc_command_gate(const struct tc_arguments *a, struct tc_error *err)
{
    if (a->operand_count < 1 || a->operand_count > 1u + tc_arguments_has(a, TC_OPTION_ACCEPT))
        return tc_error_set(
            err, TC_EUSAGE,
            "'turncoat gate' needs one suite: a file, a directory of scenarios, or a name from 'turncoat "
            "list suites'");
    const int status = tc_arguments_has(a, TC_OPTION_ACCEPT) ? accept_findings(a, err) : run_gate(a, err);
    if (status >= 0 || !names_finding(a->operands[0]))
        return status;
    tc_failure_print(err->text);
    return TC_GATE_CANNOT_TELL; /* any other code would tell git that the commit is bad */
}
