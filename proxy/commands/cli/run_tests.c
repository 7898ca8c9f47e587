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
#include <limits.h>
#include <stdio.h>

/* ---- the spec ---- */

struct tc_script_info *tc_command_find_attack(const char *lua_dir, const char *name)
{
    static struct tc_script_info info;
    struct tc_error ignored = {0};
    char path[TC_PATH_MAX];
    bool is_attack = false;
    const bool is_read = *name && tc_script_find(lua_dir, "attacks", name, path, &ignored) == 0 &&
                         tc_script_describe(lua_dir, path, &info, &is_attack, &ignored) == 0;
    return is_read && is_attack ? &info : NULL;
}

/* The scenario's attack if it walks, and these options leave the choice of its points open; else NULL. A cluster that
 * cannot be renewed gets one run. Valid until the next call. */
static const struct tc_script_info *find_walk(const struct tc_arguments *a, const struct tc_scenario *scenario)
{
    uint64_t times = 1;
    for (uint32_t i = 0; i < scenario->arg_count; i++) {
        const char *arg = scenario->args[i];
        if ((strncmp(arg, "point=", 6) == 0 || strncmp(arg, "cells=", 6) == 0) && arg[6])
            return NULL;
    }
    if (tc_arguments_has(a, TC_OPTION_RUN_DIR) || tc_arguments_has(a, TC_OPTION_DRY_RUN) ||
        tc_arguments_u64(a, TC_OPTION_TIMES, 1, &times, &(struct tc_error){0}) < 0 || times > 1 ||
        !tc_command_can_renew(a, &scenario->cluster))
        return NULL;
    const struct tc_script_info *attack = tc_command_find_attack(tc_command_lua_dir(a), scenario->attack);
    for (uint32_t i = 0; attack && i < attack->arg_count; i++)
        if (strcmp(attack->args[i].name, "cells") == 0 && tc_script_has_tag(attack, "walk"))
            return attack;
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

/* The run with the leading finding, or else the heaviest. Of equal ones, a run that was made and has passed by itself
 * says most. */
static json_t *find_gravest(const json_t *outcomes, const struct tc_found *lead)
{
    json_t *gravest = lead ? tc_json_find(outcomes, "directory", tc_buf_get(&lead->directory)) : NULL;
    int most = gravest ? INT_MAX : -1;
    TC_JSON_EACH (outcome, outcomes) {
        const int weight = 4 * (int)tc_outcome_weigh(outcome) + 2 * tc_json_has(outcome, "directory") +
                           (tc_json_integer(outcome, "exit") == 0);
        gravest = weight > most ? outcome : gravest;
        most = weight > most ? weight : most;
    }
    return gravest;
}

/* "4 runs: 1 violated, 3 passed" */
static void add_tally(const json_t *outcomes, struct tc_buf *out)
{
    static const char *const words[TC_PART_STATUS_COUNT] = {[TC_PART_HELD] = "passed",
                                                            [TC_PART_UNTESTED] = "not run",
                                                            [TC_PART_OPEN] = "inconclusive",
                                                            [TC_PART_MISSED] = "missed a threshold",
                                                            [TC_PART_ERROR] = "ended by an error",
                                                            [TC_PART_VIOLATED] = "violated"};
    size_t counts[TC_PART_STATUS_COUNT] = {0}, shown = 0;
    TC_JSON_EACH (outcome, outcomes)
        counts[tc_outcome_weigh(outcome)]++;
    tc_buf_counted(out, json_array_size(outcomes), "run");
    for (enum tc_part_status status = TC_PART_STATUS_COUNT; status-- > 0;)
        if (counts[status] > 0)
            tc_buf_format(out, "%s %zu %s", shown++ > 0 ? "," : ":", counts[status], words[status]);
}

/* The gravest run stands for all, with the findings of all. Returns its outcome, or NULL if there is none. */
static json_t *print_summary(const struct tc_arguments *a, const json_t *result)
{
    const json_t *outcomes = json_object_get(result, "outcomes"), *omissions = json_object_get(result, "omissions");
    const int code = (int)tc_json_integer(result, "exit");
    TC_AUTO(tc_summary) s = {0}, all = {0};
    TC_AUTO(tc_buf) text = {0};
    struct tc_document document;
    TC_JSON_EACH (outcome, outcomes)
        tc_found_read(json_object_get(outcome, "findings"), &all.findings);
    const struct tc_found *lead = tc_summary_lead(&all);
    json_t *gravest = find_gravest(outcomes, lead);
    const char *dir = tc_json_string(gravest, "directory");
    json_auto_t *run = *dir ? tc_result_read(dir, &(struct tc_error){0}) : NULL;
    const bool is_telling = code != 0 || json_array_size(outcomes) == 1; /* a pass is that of all runs */
    if (run && is_telling && tc_summary_outcome(tc_json_integer(run, "exit")) == tc_summary_outcome(code))
        tc_summary_of_run(&s, run);
    else if (code == 0)
        tc_buf_add(&s.headline, "the replicas behaved as expected in every run");
    else
        tc_buf_add(&s.headline, tc_json_has(gravest, "text") ? tc_json_string(gravest, "text") : "not all was tried");
    s.outcome = tc_summary_outcome(code);
    tc_found_list_free(&s.findings);
    tc_found_copy(&all.findings, &s.findings);
    if (lead)
        tc_summary_adopt(&s, tc_summary_lead(&s));
    TC_JSON_KEYS (part, omissions)
        tc_buf_format(tc_summary_entry(&s.untested), "%s: %s", part, tc_json_string(omissions, part));
    TC_JSON_EACH (note, json_object_get(result, "notes"))
        tc_buf_add(tc_summary_entry(&s.notices), json_is_string(note) ? json_string_value(note) : "");
    struct tc_doc *root = tc_doc_begin(&document, NULL);
    if (tc_json_is(result, "source", tc_list_source.name)) /* its runs have printed their own summaries */
        tc_doc_add(root, TC_DOC_GAP, NULL);
    tc_summary_terminal(root, &s, TC_SUMMARY_LINES);
    struct tc_doc *line = tc_doc_exit_line(root, code);
    tc_doc_text(line, "  ");
    add_tally(outcomes, tc_doc_buf(line));
    if (*dir)
        tc_doc_format(line, "   %s/report.html", dir);
    tc_doc_terminal(&document, tc_command_has_color(a), &text);
    tc_doc_free(&document);
    tc_screen_painted(tc_buf_get(&text));
    return gravest;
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
    json_t *gravest = print_summary(a, result);
    json_auto_t *shown = is_walk ? json_pack("[O*]", gravest) : json_copy((json_t *)outcomes);
    struct tc_ci ci = {0};
    tc_out_point_latest(tc_json_string(json_array_get(shown, json_array_size(shown) - 1), "directory"));
    if (tc_json_has(result, "missing"))
        printf("missing   %s\n", tc_json_string(result, "missing"));
    printf("all runs  %s/index.html\n", out_dir);
    tc_run_index(out_dir);
    TC_JSON_EACH (outcome, shown)
        if (tc_json_has(outcome, "directory"))
            tc_ci_add_run(&ci, tc_json_string(outcome, "directory"));
    tc_ci_write(&ci, "run", tc_json_string(result, "scenario"));
    const int status = junit ? write_junit(junit, result, shown, err) : 0;
    if (status < 0 && code != 0) /* a file that is missing must not hide the verdict */
        tc_failure_print(err->text);
    return status < 0 && code == 0 ? status : code;
}
