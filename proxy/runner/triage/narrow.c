/* Each question about a run has some *candidates*, shorter attacks that are tried in order until one shows the finding.
 *
 * Points. A walking attack lists its tries in result.json. The last try before a finding is usually its cause, but a
 * fork or a damaged file can show later. So the last few are tried alone, and then the last one with earlier tries on
 * the same replica. For example, a kill leaves unsynced data for a later loss of power.
 *
 * Lost files. A run in virtual time repeats exactly, so it can be made again with a loss of power that spares some
 * files: first all of them, and then all but one. */
#include "narrow.h"

#include "runs.h"

#include "proxy/base/shell.h"
#include "proxy/base/words.h"
#include "proxy/run/confirm.h"
#include "proxy/worlds/virtual/warp.h"
#include "reports/findings/known.h"
#include "reports/page/report.h"
#include "reports/result_read.h"
#include "reports/story/disk.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ALONE_MAX    3  /* tries before a finding that are repeated alone */
#define PAIRS_MAX    3  /* earlier tries that are each repeated with the last one */
#define TOGETHER_MAX 8  /* tries that are repeated together */
#define TRIALS_MAX   16 /* runs with points, for all findings of a run */
#define VARIANTS_MAX 12
#define FILES_MAX    8                      /* that are tried alone */
#define REAL_MAX_NS  UINT64_C(180000000000) /* for those runs, if each takes as long as the whole one */
#define POINT        "point="
#define TORN         ", torn"
#define STEADY       "decision: "

/* The arguments that say what a walk tries. A point takes their place. */
static const char *const replaced[] = {POINT, "cells=", NULL};

struct narrowing {
    const struct tc_run_request *request;
    json_t *result;  /* of the whole run */
    json_t *answers; /* the outcome */
    size_t trials;   /* runs with points */
    bool has_failed; /* a run has ended with an error */
    bool is_stopped;
};

static void add_line(const struct narrowing *n, const char *label, const char *text)
{
    json_t *line = json_pack("{s:s, s:o}", "label", label, "text", tc_json_text(text));
    json_array_append_new(json_object_get(n->answers, "lines"), line);
}

static bool shows_finding(struct narrowing *n, struct tc_run_request request, const json_t *finding)
{
    struct tc_error err = {0};
    request.dir = NULL;
    request.until = tc_json_string(finding, "id");
    json_auto_t *run = tc_triage_describe_run(tc_triage_run(request, NULL, &err));
    n->is_stopped = err.code == TC_EINTERRUPTED || tc_job_is_stopped();
    n->has_failed = !run || n->is_stopped;
    return tc_json_find(json_object_get(run, "findings"), "id", tc_json_string(finding, "id")) != NULL;
}

/* `ids` NULL: all findings. */
static bool is_wanted(const json_t *ids, const json_t *finding)
{
    bool is_listed = ids == NULL;
    TC_JSON_EACH (id, ids)
        is_listed |= json_equal(id, json_object_get(finding, "id"));
    return is_listed && json_is_object(finding) && !tc_json_true(finding, "waived") &&
           !tc_known_has(tc_json_string(finding, "id"));
}

/* ---- points ---- */

static bool try_point(struct narrowing *n, const char *point, const json_t *cause)
{
    static struct tc_scenario scenario;
    struct tc_run_request request = *n->request;
    uint32_t count = 0;
    scenario = *request.scenario;
    for (uint32_t i = 0; i < scenario.arg_count; i++)
        if (!tc_has_any_prefix(scenario.args[i], replaced))
            memmove(scenario.args[count++], scenario.args[i], sizeof scenario.args[i]);
    if (count < TC_SCRIPT_ARGS_MAX)
        snprintf(scenario.args[count++], sizeof scenario.args[0], POINT "%s", point);
    scenario.arg_count = count;
    request.scenario = &scenario;
    n->trials++;
    return shows_finding(n, request, cause);
}

/* Adds the attack with these points, which are listed from the last to the first, if they fit into an argument. */
static void add_points(json_t *candidates, const char *const *points, size_t count)
{
    TC_AUTO(tc_buf) text = {0};
    while (count-- > 0)
        tc_buf_format(&text, "%s%s", points[count], count ? "; " : "");
    if (sizeof POINT + text.len <= sizeof((struct tc_scenario *)NULL)->args[0])
        json_array_append_new(candidates, tc_json_text(tc_buf_get(&text)));
}

/* Lists the distinct points before the cause, the latest first, and returns their count. */
static size_t list_points(const json_t *tries, const json_t *cause, bool has_one_victim,
                          const char *points[static TOGETHER_MAX])
{
    size_t count = 0;
    int64_t victim = 0;
    for (size_t i = json_array_size(tries); i > 0 && count < TOGETHER_MAX; i--) {
        const json_t *item = json_array_get(tries, i - 1);
        bool is_listed = tc_json_ns(item, "time_ns") <= tc_json_ns(cause, "time_ns");
        if (count == 0)
            victim = tc_json_integer(item, "node");
        points[count] = tc_json_string(item, "point");
        for (size_t k = 0; k < count; k++)
            is_listed &= strcmp(points[k], points[count]) != 0;
        count += is_listed && (!has_one_victim || tc_json_integer(item, "node") == victim);
    }
    return count;
}

/* The run's command with this point. NULL: it has none. */
static json_t *aim_command(const json_t *result, const char *point)
{
    static struct tc_shell_words words;
    char line[TC_SHELL_LINE_MAX] = "";
    const char *whole = json_string_value(json_array_get(json_object_get(result, "repeat"), 0));
    if (!whole || !tc_shell_split(whole, &words))
        return NULL;
    for (size_t i = 0; i < words.count; i++) {
        if (strcmp(tc_shell_word(&words, i), "--arg") == 0 && tc_has_any_prefix(tc_shell_word(&words, i + 1), replaced))
            i++;
        else
            tc_shell_add(line, sizeof line, tc_shell_word(&words, i));
    }
    json_auto_t *argument = json_sprintf(POINT "%s", point);
    tc_shell_option(line, sizeof line, "arg", json_string_value(argument));
    return tc_json_text(line);
}

static json_t *list_variants(const json_t *result)
{
    const json_t *crashes = json_object_get(json_object_get(result, "crash_points"), "list");
    json_t *variants = json_array();
    for (size_t i = 0; i < json_array_size(crashes) && json_array_size(variants) < VARIANTS_MAX; i++) {
        const char *name = tc_json_string(json_array_get(crashes, i), "name"), *loss = strrchr(name, ',');
        if (!tc_has_prefix(name, STEADY) || !loss || strcmp(loss, TORN) != 0)
            continue;
        const int len = (int)(loss - name);
        json_array_append_new(variants, json_sprintf("%.*s, kill; %.*s, all", len, name, len, name));
        json_array_append_new(variants, json_sprintf("%.*s, kill; %s", len, name, name));
    }
    return variants;
}

/* One or two points that the run itself was given are short enough. */
static void narrow_points(struct narrowing *n, json_t *cause)
{
    const struct tc_scenario *scenario = n->request->scenario;
    const json_t *tries = json_object_get(n->result, "tries");
    const char *all[TOGETHER_MAX], *own[TOGETHER_MAX], *aims = "", *found = NULL;
    for (uint32_t i = 0; i < scenario->arg_count; i++)
        if (tc_has_prefix(scenario->args[i], POINT))
            aims = scenario->args[i] + strlen(POINT);
    const bool is_short = aims[0] && strchr(aims, ';') == strrchr(aims, ';');
    const size_t all_count = is_short ? 0 : list_points(tries, cause, false, all);
    const size_t own_count = is_short ? 0 : list_points(tries, cause, true, own);
    json_auto_t *candidates = json_array();
    for (size_t i = 0; i < all_count && i < ALONE_MAX; i++)
        add_points(candidates, &all[i], 1);
    for (size_t i = 1; i < own_count && i <= PAIRS_MAX; i++)
        add_points(candidates, (const char *[]){own[0], own[i]}, 2);
    if (own_count > 2)
        add_points(candidates, own, own_count);
    for (size_t i = 0; i < json_array_size(candidates) && !found && n->trials < TRIALS_MAX && !n->has_failed; i++)
        if (try_point(n, json_string_value(json_array_get(candidates, i)), cause))
            found = json_string_value(json_array_get(candidates, i));
    if (own_count > 1 && (!found || strchr(found, ';')))
        tc_json_set(n->answers, "variants", list_variants(n->result));
    const char *point = found ? found : aims;
    json_t *answer = point[0] ? json_pack("{s:s, s:o}", "point", point, "repeat", aim_command(n->result, point)) : NULL;
    if (json_object_update_new(cause, answer) == 0)
        add_line(n, "shortest", tc_json_string(cause, "repeat"));
}

/* ---- lost files ---- */

static const char *get_file(const json_t *entry)
{
    return tc_disk_shorten_path(tc_json_string(entry, "file"));
}

/* The time of the first loss. TC_NEVER_NS: there is none, or one that is no loss of power. */
static uint64_t find_first_loss(const json_t *result)
{
    json_auto_t *lost = tc_disk_select_changes(result);
    uint64_t since_ns = TC_NEVER_NS;
    TC_JSON_EACH (entry, lost) {
        const enum tc_verb verb = tc_verb_parse(tc_json_string(entry, "fault"));
        if (verb != TC_POWER_OFF && verb != TC_FAIL_SYNC)
            return TC_NEVER_NS;
        since_ns = tc_json_ns(entry, "time_ns") < since_ns ? tc_json_ns(entry, "time_ns") : since_ns;
    }
    return since_ns;
}

/* Only this file loses data; NULL: none does. */
static bool try_loss(struct narrowing *n, const char *file)
{
    const struct tc_warp_trial loss = {.since_ns = find_first_loss(n->result), .file = file};
    struct tc_run_request request = *n->request;
    request.prolonged_max_ns = tc_json_ns(n->result, "duration_ns");
    tc_warp_set_trial(&loss);
    const bool is_shown = shows_finding(n, request, json_object_get(n->result, "first"));
    tc_warp_set_trial(NULL);
    return is_shown;
}

/* If only one file has lost data, the whole run is the one with that loss. */
static void narrow_losses(struct narrowing *n, json_t *first)
{
    const uint64_t real_ns = (uint64_t)tc_json_integer(n->result, "real_ns");
    json_auto_t *lost = tc_disk_select_changes(n->result), *files = json_object();
    TC_JSON_EACH (entry, lost)
        if (json_array_append(json_object_get(files, get_file(entry)), entry) < 0)
            json_object_set_new(files, get_file(entry), json_pack("[O]", entry));
    json_auto_t *needs = try_loss(n, NULL) ? json_array() : NULL;
    size_t tried = 1;
    void *at = json_object_iter(files);
    if (!needs && !n->has_failed && json_object_size(files) == 1)
        needs = json_incref(lost);
    for (; at && !needs && !n->has_failed && tried <= FILES_MAX && tried * real_ns <= REAL_MAX_NS; tried++) {
        needs = try_loss(n, json_object_iter_key(at)) ? json_incref(json_object_iter_value(at)) : NULL;
        at = json_object_iter_next(files, at);
    }
    tc_json_set(first, "loss_trials", tc_json_count(tried - n->has_failed));
    if (needs) {
        json_object_set(first, "needs", needs);
        tc_disk_explain(n->result);
        add_line(n, "narrowed", tc_json_string(first, "disk"));
    } else if (!at && !n->has_failed) {
        add_line(n, "narrowed", "the loss of no single file is enough for this finding");
    } else {
        add_line(n, "narrowed", "the further runs did not show which file this finding needs");
    }
}

/* ---- the whole ---- */

bool tc_narrow_is_needed(const json_t *result)
{
    const json_t *causes = json_object_get(result, "causes");
    bool is_needed = is_wanted(NULL, json_object_get(result, "first")) && find_first_loss(result) != TC_NEVER_NS;
    for (size_t i = 0; tc_json_has(result, "tries") && i < json_array_size(causes); i++)
        is_needed |= is_wanted(NULL, json_array_get(causes, i));
    return is_needed && tc_json_has(result, "virtual") && tc_json_integer(result, "exit") == 1;
}

/* Returns the outcome. An error is one of its lines. */
static json_t *narrow_findings(const struct tc_run_request *request, const char *dir, const json_t *ids)
{
    char page[TC_SUBPATH_MAX];
    struct tc_error err = {0};
    json_auto_t *result = tc_result_read(dir, &err);
    json_t *causes = json_object_get(result, "causes"), *first = json_object_get(result, "first");
    struct narrowing n = {.request = request, .result = result, .answers = json_pack("{s:[]}", "lines")};
    for (size_t i = 0; tc_json_has(result, "tries") && i < json_array_size(causes); i++)
        if (is_wanted(ids, json_array_get(causes, i)))
            narrow_points(&n, json_array_get(causes, i));
    if (is_wanted(ids, first) && find_first_loss(result) != TC_NEVER_NS && !n.is_stopped)
        narrow_losses(&n, first);
    snprintf(page, sizeof page, "%s/report.html", dir);
    if (!result || tc_json_save(dir, "result.json", result, &err) < 0 ||
        (access(page, F_OK) == 0 && tc_report_render(dir, &err) < 0))
        add_line(&n, "narrowed", err.text);
    return n.answers;
}

void tc_narrow_print(const json_t *outcome)
{
    TC_JSON_EACH (line, json_object_get(outcome, "lines")) {
        char label[16];
        snprintf(label, sizeof label, "%-10s", tc_json_string(line, "label"));
        tc_run_print_line(label, tc_json_string(line, "text"));
    }
}

void tc_narrow_run(const struct tc_run_request *request, const char *dir)
{
    json_auto_t *result = request->world->has_machines ? tc_result_read(dir, &(struct tc_error){0}) : NULL;
    if (!tc_narrow_is_needed(result))
        return;
    if (!request->quiet)
        printf("\nThe run is repeated with fewer faults, to find those that matter.\n");
    (void)fflush(stdout);
    tc_job_catch_stop();
    json_auto_t *answers = narrow_findings(request, dir, NULL);
    if (!request->quiet)
        tc_narrow_print(answers);
}

static json_t *narrow_batch(const struct tc_job *job, struct tc_error *err)
{
    struct tc_run_request request;
    if (tc_job_load(job, json_object_get(job->hints, "words"), &request, err) < 0)
        return NULL;
    tc_job_catch_stop();
    return narrow_findings(&request, tc_json_string(job->hints, "dir"), json_object_get(job->hints, "ids"));
}

/* The tests become hints, since they have the paths of one shard. */
void tc_narrow_add(struct tc_campaign *campaign, struct tc_test_batch batch)
{
    batch.hints = batch.tests;
    batch.tests = NULL;
    batch.work = narrow_batch;
    batch.is_triage = batch.is_everywhere = true;
    tc_campaign_add(campaign, &batch);
}
