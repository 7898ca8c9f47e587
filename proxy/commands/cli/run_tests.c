/* `turncoat run` with several runs: the spec of their source, and what the terminal and CI show of its result. */
#include "command.h"
#include "runner.h"
#include "sweep.h"

#include "proxy/base/virtual.h"
#include "proxy/base/words.h"
#include "proxy/nodes/start/open.h"
#include "proxy/run/run.h"
#include "proxy/runner/sources/cells/cells.h"
#include "proxy/runner/sources/outcome.h"
#include "reports/ci/ci.h"
#include "reports/document/idioms.h"
#include "reports/document/write.h"
#include "reports/failure.h"
#include "reports/out.h"
#include "reports/page/report.h"
#include "reports/page/summary.h"
#include "reports/result_read.h"
#include "reports/screen.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define SEEDS_SHOWN 8 /* for each way in which runs have ended */

/* ---- the spec ---- */

/* The scenario's attack if it walks, and these options leave the choice of its points open; else NULL. A cluster that
 * cannot be renewed gets one run. Valid until the next call. */
static const struct tc_script_info *find_walk(const struct tc_arguments *a, const struct tc_scenario *scenario)
{
    static struct tc_script_info attack;
    struct tc_error ignored = {0}; /* a run reports it */
    char path[TC_PATH_MAX];
    uint64_t times = 1;
    bool is_attack = false;
    for (uint32_t i = 0; i < scenario->arg_count; i++) {
        const char *arg = scenario->args[i];
        if ((strncmp(arg, "point=", 6) == 0 || strncmp(arg, "cells=", 6) == 0) && arg[6])
            return NULL;
    }
    if (tc_arguments_has(a, TC_OPTION_RUN_DIR) || tc_arguments_has(a, TC_OPTION_DRY_RUN) ||
        tc_arguments_u64(a, TC_OPTION_TIMES, 1, &times, &ignored) < 0 || times > 1 || !scenario->attack[0] ||
        !tc_command_can_renew(a, &scenario->cluster) ||
        tc_script_find(tc_command_lua_dir(a), "attacks", scenario->attack, path, &ignored) < 0 ||
        tc_script_describe(tc_command_lua_dir(a), path, &attack, &is_attack, &ignored) < 0 || !is_attack)
        return NULL;
    for (uint32_t i = 0; i < attack.arg_count; i++)
        if (strcmp(attack.args[i].name, "cells") == 0 && tc_script_has_tag(&attack, "walk"))
            return &attack;
    return NULL;
}

bool tc_command_is_walk(const struct tc_arguments *a, const struct tc_scenario *scenario)
{
    return find_walk(a, scenario) != NULL;
}

static void describe_walk(const struct tc_arguments *a, const struct tc_run_request *request, json_t *spec)
{
    const struct tc_script_info *attack = find_walk(a, request->scenario);
    TC_AUTO(tc_buf) summary = {0};
    if (!attack)
        return;
    tc_buf_escape(&summary, TC_ESCAPE_TERMINAL, attack->summary);
    tc_json_set_text(spec, "source", tc_cells_source.name);
    tc_json_set(spec, "has_survey", json_boolean(tc_script_has_tag(attack, "survey")));
    tc_json_set(spec, "waives_rest", json_boolean(tc_list_has(request->scenario->waive, "walk")));
    tc_json_set(spec, "head",
                json_sprintf("attack    %s\nseed      %s · %s\n", tc_buf_get(&summary), tc_json_string(spec, "seed"),
                             request->world->label));
}

static json_t *list_words(const struct tc_arguments *a, const char *date)
{
    static const enum tc_option_id omitted[] = {TC_OPTION_TIMES, TC_OPTION_COUNT};
    json_t *words = json_array();
    tc_argv_add(words, "run", a->operands[0]);
    tc_command_add_words(a, omitted, words);
    if (date)
        tc_argv_add(words, "--date", date);
    tc_argv_add(words, "--color", tc_command_has_color(a) ? "always" : "never");
    if (tc_arguments_has(a, TC_OPTION_QUIET))
        tc_argv_add(words, "--quiet", NULL);
    if (tc_arguments_has(a, TC_OPTION_VERBOSE))
        tc_argv_add(words, "--verbose", NULL);
    return words;
}

/* Only the runs themselves reach a running cluster. Its file is read because it tells which values are secret. */
static int load_scenario(const struct tc_arguments *a, struct tc_scenario *scenario, struct tc_error *err)
{
    const char *cluster = a->values[TC_OPTION_CLUSTER];
    if (!tc_arguments_has(a, TC_OPTION_INTERCEPT))
        return tc_command_load(a, scenario, err);
    const int status = tc_scenario_load(tc_command_lua_dir(a), a->operands[0], scenario, err);
    return status < 0 || !cluster ? status : tc_cluster_replace(tc_command_lua_dir(a), cluster, true, scenario, err);
}

/* As part of a gate, its runs lose their files with --drop-logs, and stay in its own directory with --out. */
json_t *tc_command_describe_run(const struct tc_arguments *a, struct tc_error *err)
{
    static struct tc_scenario scenario;
    struct tc_run_request request;
    char text[TC_VIRTUAL_DATE_SIZE];
    uint64_t times, content = 0;
    if (a->operand_count != 1 && tc_error_set(err, TC_EUSAGE, "expected one scenario to run"))
        return NULL;
    const int status = load_scenario(a, &scenario, err);
    if (status < 0 || tc_command_request(a, &scenario, &request, err) < 0 ||
        tc_arguments_u64(a, TC_OPTION_TIMES, 1, &times, err) < 0)
        return NULL;
    (void)tc_command_hash_content(&scenario, request.lua_dir, &content, &(struct tc_error){0}); /* a run reports it */
    const char *date = request.world->has_machines ? tc_virtual_format_date(request.date_s, text) : NULL;
    const bool is_inside = tc_arguments_has(a, TC_OPTION_OUT);
    json_t *spec =
        json_pack("{ss so so ss si sb so sb sb so}", "source", tc_list_source.name, "name", tc_json_text(scenario.name),
                  "words", list_words(a, date), "world", request.world->name, "need",
                  (int)tc_command_find_need(a, &scenario.cluster, request.world), "can_renew",
                  tc_command_can_renew(a, &scenario.cluster), "times", tc_json_count(times), "is_inside", is_inside,
                  "prunes", !is_inside && request.drop_logs, "content", json_sprintf("%016" PRIx64, content));
    tc_command_set_seed(spec, request.seed, date);
    describe_walk(a, &request, spec);
    return spec;
}

json_t *tc_command_describe_runs(const struct tc_arguments *a, struct tc_error *err)
{
    json_t *spec = tc_command_describe_run(a, err);
    json_object_del(spec, "is_inside");
    json_object_del(spec, "prunes");
    tc_json_set(spec, "folder", json_sprintf("run-%s", tc_json_string(spec, "name")));
    tc_json_set(spec, "shows_runs", json_true());
    return spec;
}

/* ---- the result ---- */

static const char *name_end(const json_t *outcome)
{
    static const char *const verdicts[] = {"passed", "violated", "missed a threshold", "inconclusive"};
    const int64_t code = tc_json_integer(outcome, "exit");
    if (!tc_json_has(outcome, "exit"))
        return "not run";
    if (code >= 0 && code <= 3)
        return verdicts[code];
    return code == 69 ? "unreachable" : code == 130 ? "interrupted" : "ended by an error";
}

/* The number of runs that ended in each way, and the seeds of all but the most frequent one. */
static void print_tally(const json_t *outcomes)
{
    json_auto_t *seeds = json_object();
    const json_t *most = NULL;
    for (size_t i = 0; i < json_array_size(outcomes); i++) {
        json_t *list = tc_outcome_open(seeds, name_end(json_array_get(outcomes, i)), json_array);
        json_array_append(list, json_object_get(json_array_get(outcomes, i), "seed"));
        most = json_array_size(list) > json_array_size(most) ? list : most;
    }
    printf("\nruns      %zu", json_array_size(outcomes));
    for (void *item = json_object_iter(seeds); item; item = json_object_iter_next(seeds, item))
        printf("%s %zu %s", item == json_object_iter(seeds) ? ":" : ",", json_array_size(json_object_iter_value(item)),
               json_object_iter_key(item));
    printf("\n");
    for (void *item = json_object_iter(seeds); item; item = json_object_iter_next(seeds, item)) {
        const json_t *list = json_object_iter_value(item);
        if (list == most)
            continue;
        printf("          %s: seed%s", json_object_iter_key(item), json_array_size(list) == 1 ? "" : "s");
        for (size_t i = 0; i < json_array_size(list) && i < SEEDS_SHOWN; i++)
            printf("%s %s", i > 0 ? "," : "", json_string_value(json_array_get(list, i)));
        if (json_array_size(list) > SEEDS_SHOWN)
            printf(" and %zu more", json_array_size(list) - SEEDS_SHOWN);
        printf("\n");
    }
}

/* Of equal ones, a run that was made and has passed by itself says most. */
static json_t *find_gravest(const json_t *outcomes)
{
    json_t *gravest = NULL;
    int most = -1;
    for (size_t i = 0; i < json_array_size(outcomes); i++) {
        json_t *outcome = json_array_get(outcomes, i);
        const json_t *findings = json_object_get(outcome, "findings");
        int weight = (int)tc_outcome_weigh(outcome) * 100 + (tc_json_has(outcome, "directory") ? 50 : 0);
        int harm = TC_HARM_COUNT;
        for (size_t k = 0; k < json_array_size(findings); k++) {
            const int own = (int)tc_harm_of(tc_json_string(json_array_get(findings, k), "harm"));
            harm = own < harm && tc_json_is(json_array_get(findings, k), "state", "new") ? own : harm;
        }
        weight += 2 * (TC_HARM_COUNT - harm) + (tc_json_integer(outcome, "exit") == 0);
        gravest = weight > most ? outcome : gravest;
        most = weight > most ? weight : most;
    }
    return gravest;
}

/* The runs of a walk are parts of one test, so the gravest stands for it, with the findings of all. */
static void print_walk(const struct tc_arguments *a, const json_t *result, const json_t *gravest)
{
    const json_t *outcomes = json_object_get(result, "outcomes"), *notes = json_object_get(result, "notes");
    json_t *omissions = json_object_get(result, "omissions");
    const char *dir = tc_json_string(gravest, "directory");
    json_auto_t *run = *dir ? tc_result_read(dir, &(struct tc_error){0}) : NULL;
    const int code = (int)tc_json_integer(result, "exit");
    TC_AUTO(tc_summary) s = {0};
    TC_AUTO(tc_buf) text = {0};
    struct tc_document document;
    const bool is_telling = code != 0 || json_array_size(outcomes) == 1; /* a pass is that of all runs */
    if (run && is_telling && tc_summary_outcome(tc_json_integer(run, "exit")) == tc_summary_outcome(code))
        tc_summary_of_run(&s, run);
    else if (code == 0)
        tc_buf_add(&s.headline, "the replicas behaved as expected in every run of the attack");
    else
        tc_buf_add(&s.headline, tc_json_has(gravest, "text") ? tc_json_string(gravest, "text") : "not all was tried");
    s.outcome = tc_summary_outcome(code);
    tc_found_list_free(&s.findings);
    for (size_t i = 0; i <= json_array_size(outcomes); i++)
        tc_found_read(json_object_get(i == 0 ? gravest : json_array_get(outcomes, i - 1), "findings"), &s.findings);
    const struct tc_found *lead = tc_summary_lead(&s);
    if (lead)
        tc_summary_adopt(&s, lead);
    for (void *item = json_object_iter(omissions); item; item = json_object_iter_next(omissions, item))
        tc_buf_format(tc_summary_entry(&s.untested), "%s: %s", json_object_iter_key(item),
                      tc_json_string(omissions, json_object_iter_key(item)));
    for (size_t i = 0; i < json_array_size(notes); i++)
        if (json_is_string(json_array_get(notes, i)))
            tc_buf_add(tc_summary_entry(&s.notices), json_string_value(json_array_get(notes, i)));
    struct tc_doc *root = tc_doc_begin(&document, NULL);
    tc_summary_terminal(root, &s, TC_SUMMARY_LINES);
    tc_doc_format(tc_doc_exit_line(root, code), "  %zu run%s%s%s%s", json_array_size(outcomes),
                  json_array_size(outcomes) == 1 ? "" : "s", *dir ? "   " : "", dir, *dir ? "/report.html" : "");
    tc_doc_terminal(&document, tc_command_has_color(a), &text);
    tc_doc_free(&document);
    tc_screen_painted(tc_buf_get(&text));
}

static void point_latest(const char *dir)
{
    char link[TC_SUBPATH_MAX];
    const char *name = strrchr(dir, '/');
    if (!name)
        return;
    (void)snprintf(link, sizeof link, "%.*s/latest", (int)(name - dir), dir);
    (void)tc_out_link(link, name + 1, NULL);
}

/* JUnit is green only if the command is, so an error stands for a failure that no run shows. */
static int write_junit(const char *path, const json_t *result, const json_t *shown, struct tc_error *err)
{
    const char *name = tc_json_string(result, "scenario");
    bool has_failure = tc_json_integer(result, "exit") == 0;
    int status = 0;
    size_t at = 0;
    for (; status == 0 && at < json_array_size(shown); at++) {
        const json_t *outcome = json_array_get(shown, at);
        has_failure |= tc_outcome_weigh(outcome) != TC_PART_HELD;
        status = tc_json_has(outcome, "directory")
                     ? tc_report_junit(tc_json_string(outcome, "directory"), path, at, err)
                     : tc_report_junit_error(name, tc_json_string(outcome, "text"), path, at, err);
    }
    return status < 0 || has_failure ? status : tc_report_junit_error(name, "not all tests were made", path, at, err);
}

int tc_command_show_runs(const struct tc_arguments *a, const json_t *result, struct tc_error *err)
{
    const json_t *outcomes = json_object_get(result, "outcomes");
    const char *out_dir = tc_arguments_text(a, TC_OPTION_OUT, "out"), *junit = a->values[TC_OPTION_JUNIT];
    const bool is_walk = !tc_json_is(result, "source", tc_list_source.name);
    const int code = (int)tc_json_integer(result, "exit");
    json_t *gravest = find_gravest(outcomes);
    json_auto_t *shown = is_walk ? json_pack("[O*]", gravest) : json_copy((json_t *)outcomes);
    struct tc_ci ci = {0};
    if (is_walk)
        print_walk(a, result, gravest);
    else
        print_tally(outcomes);
    point_latest(tc_json_string(json_array_get(shown, json_array_size(shown) - 1), "directory"));
    if (tc_json_has(result, "missing"))
        printf("missing   %s\n", tc_json_string(result, "missing"));
    printf("all runs  %s/index.html\n", out_dir);
    tc_run_index(out_dir);
    for (size_t i = 0; i < json_array_size(shown); i++)
        if (tc_json_has(json_array_get(shown, i), "directory"))
            tc_ci_add_run(&ci, tc_json_string(json_array_get(shown, i), "directory"));
    tc_ci_write(&ci, "run", tc_json_string(result, "scenario"));
    const int status = junit ? write_junit(junit, result, shown, err) : 0;
    if (status < 0 && code != 0) /* a file that is missing must not hide the verdict */
        tc_failure_print(err->text);
    return status < 0 && code == 0 ? status : code;
}
