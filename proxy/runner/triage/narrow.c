/* A first batch reads the run's result.json, and plans a *search* for each question: {id, candidates}. A triage then
 * tries the candidates of each. A last batch writes the answers into the run's files.
 *
 * Points. A walking attack lists its tries in result.json. The last try before a finding is usually its cause, but a
 * fork or a damaged file can show later. So the last few are tried alone, and then the last one with earlier tries on
 * the same replica. For example, a kill leaves unsynced data for a later loss of power.
 *
 * Lost files. A run in virtual time repeats exactly, so it can be made again with a loss of power that spares some
 * files: first all of them, and then all but one. */
#include "narrow.h"

#include "runs.h"
#include "triage.h"

#include "proxy/base/shell.h"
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
static const char *const replaced[] = {POINT, "cells="};

static bool has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool is_replaced(const char *argument)
{
    for (size_t i = 0; i < sizeof replaced / sizeof *replaced; i++)
        if (has_prefix(argument, replaced[i]))
            return true;
    return false;
}

/* ---- the kind: an attack has `point`; or `since_ns`, `duration_ns`, and as `parts` the file that loses data ---- */

static void aim_at_point(struct tc_scenario *scenario, const char *point)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < scenario->arg_count; i++)
        if (!is_replaced(scenario->args[i]))
            memmove(scenario->args[count++], scenario->args[i], sizeof scenario->args[i]);
    if (count < TC_SCRIPT_ARGS_MAX)
        snprintf(scenario->args[count++], sizeof scenario->args[0], POINT "%s", point);
    scenario->arg_count = count;
}

static json_t *run_narrowed(const struct tc_attempt *attempt, struct tc_error *err)
{
    static struct tc_scenario scenario;
    static struct tc_warp_trial loss;
    const json_t *attack = attempt->attack;
    struct tc_run_request request;
    if (tc_job_load(attempt->job, json_object_get(attempt->job->spec, "words"), &request, err) < 0)
        return NULL;
    scenario = *request.scenario;
    request.scenario = &scenario;
    request.dir = NULL;
    if (tc_json_has(attack, "point")) {
        aim_at_point(&scenario, tc_json_string(attack, "point"));
    } else {
        loss.since_ns = tc_json_ns(attack, "since_ns");
        loss.file = json_string_value(json_array_get(json_object_get(attack, "parts"), 0));
        request.prolonged_max_ns = tc_json_ns(attack, "duration_ns");
        tc_warp_set_trial(&loss);
    }
    return tc_triage_describe_run(tc_triage_run(request, NULL, err));
}

static json_t *list_candidates(const json_t *spec)
{
    return json_copy(json_object_get(spec, "candidates"));
}

static const struct tc_attack_kind kind = {
    .name = "narrowed", .counts = {.tries = 1}, .run = run_narrowed, .list_candidates = list_candidates};

/* ---- planning the searches, in a worker ---- */

/* Adds the attack with these points, which are listed from the last to the first, if they fit into an argument. */
static void add_points(json_t *candidates, const char *const *points, size_t count)
{
    TC_AUTO(tc_buf) text = {0};
    while (count-- > 0)
        tc_buf_format(&text, "%s%s", points[count], count ? "; " : "");
    if (sizeof POINT + text.len <= sizeof((struct tc_scenario *)NULL)->args[0])
        json_array_append_new(candidates, json_pack("{s:s}", "point", tc_buf_get(&text)));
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

/* `aims` are the points that the run itself was given, or "". One or two are short enough. */
static json_t *plan_points(const json_t *tries, const json_t *cause, const char *aims)
{
    const char *all[TOGETHER_MAX], *own[TOGETHER_MAX];
    const bool is_short = aims[0] && strchr(aims, ';') == strrchr(aims, ';');
    const size_t all_count = is_short ? 0 : list_points(tries, cause, false, all);
    const size_t own_count = is_short ? 0 : list_points(tries, cause, true, own);
    json_t *candidates = json_array();
    for (size_t i = 0; i < all_count && i < ALONE_MAX; i++)
        add_points(candidates, &all[i], 1);
    for (size_t i = 1; i < own_count && i <= PAIRS_MAX; i++)
        add_points(candidates, (const char *[]){own[0], own[i]}, 2);
    if (own_count > 2)
        add_points(candidates, own, own_count);
    return json_pack("{s:O, s:o, s:o, s:b}", "id", json_object_get(cause, "id"), "candidates", candidates, "aims",
                     tc_json_text(aims), "has_pairs", own_count > 1);
}

static const char *get_file(const json_t *entry)
{
    return tc_disk_shorten_path(tc_json_string(entry, "file"));
}

/* NULL: the first finding is known, or does not follow only losses of power. The search has the names of all `files`.
 */
static json_t *plan_losses(const json_t *result)
{
    const json_t *first = json_object_get(result, "first");
    json_auto_t *lost = tc_disk_select_changes(result), *files = json_object();
    uint64_t since_ns = TC_NEVER_NS;
    for (size_t i = 0; i < json_array_size(lost); i++) {
        const json_t *entry = json_array_get(lost, i);
        const enum tc_verb verb = tc_verb_parse(tc_json_string(entry, "fault"));
        if (verb != TC_POWER_OFF && verb != TC_FAIL_SYNC)
            return NULL;
        since_ns = tc_json_ns(entry, "time_ns") < since_ns ? tc_json_ns(entry, "time_ns") : since_ns;
        json_object_set_new(files, get_file(entry), json_true());
    }
    if (since_ns == TC_NEVER_NS || !json_is_object(first) || tc_known_has(tc_json_string(first, "id")))
        return NULL;
    const uint64_t real_ns = (uint64_t)tc_json_integer(result, "real_ns");
    json_t *spared = json_pack("{s:I, s:O, s:[]}", "since_ns", (json_int_t)since_ns, "duration_ns",
                               json_object_get(result, "duration_ns"), "parts");
    json_t *candidates = json_pack("[o]", spared), *names = json_array(), *unused;
    const char *file;
    json_object_foreach(files, file, unused)
    {
        json_array_append_new(names, json_string(file));
        const size_t count = json_array_size(names);
        if (json_object_size(files) > 1 && count <= FILES_MAX && count * real_ns <= REAL_MAX_NS)
            json_array_append_new(candidates, tc_attack_with(spared, "parts", json_pack("[s]", file)));
    }
    return json_pack("{s:O, s:o, s:o}", "id", json_object_get(first, "id"), "candidates", candidates, "files", names);
}

/* `ids` NULL: all findings. */
static bool is_wanted(const json_t *ids, const json_t *finding)
{
    bool is_listed = ids == NULL;
    for (size_t i = 0; i < json_array_size(ids); i++)
        is_listed |= json_equal(json_array_get(ids, i), json_object_get(finding, "id"));
    return is_listed && !tc_json_true(finding, "waived") && !tc_known_has(tc_json_string(finding, "id"));
}

static json_t *list_searches(const json_t *result, const json_t *ids, const char *aims)
{
    const json_t *causes = json_object_get(result, "causes"), *tries = json_object_get(result, "tries");
    json_t *searches = json_array();
    for (size_t i = 0; tries && i < json_array_size(causes); i++)
        if (is_wanted(ids, json_array_get(causes, i)))
            json_array_append_new(searches, plan_points(tries, json_array_get(causes, i), aims));
    if (is_wanted(ids, json_object_get(result, "first")))
        json_array_append_new(searches, plan_losses(result));
    return searches;
}

bool tc_narrow_is_needed(const json_t *result)
{
    const bool is_violated = tc_json_has(result, "virtual") && tc_json_integer(result, "exit") == 1;
    json_auto_t *searches = is_violated ? list_searches(result, NULL, "") : NULL;
    const size_t count = json_array_size(searches);
    return count > 0;
}

static json_t *plan_searches(const struct tc_job *job, struct tc_error *err)
{
    struct tc_run_request request;
    const char *aims = "";
    json_auto_t *result = tc_result_read(tc_json_string(job->spec, "dir"), err);
    if (!result || tc_job_load(job, json_object_get(job->spec, "words"), &request, err) < 0)
        return NULL;
    for (uint32_t i = 0; i < request.scenario->arg_count; i++)
        if (has_prefix(request.scenario->args[i], POINT))
            aims = request.scenario->args[i] + strlen(POINT);
    return json_pack("{s:o}", "searches", list_searches(result, json_object_get(job->spec, "ids"), aims));
}

/* ---- writing the answers, in a worker. A search has `found`, the candidate that showed it, if one has; `tried`; and
 * `is_sure` if no run has failed ---- */

static void add_line(json_t *answers, const char *label, const char *text)
{
    json_t *line = json_pack("{s:s, s:o}", "label", label, "text", tc_json_text(text));
    json_array_append_new(json_object_get(answers, "lines"), line);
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
        if (strcmp(tc_shell_word(&words, i), "--arg") == 0 && is_replaced(tc_shell_word(&words, i + 1)))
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
        if (!has_prefix(name, STEADY) || !loss || strcmp(loss, TORN) != 0)
            continue;
        const int len = (int)(loss - name);
        json_array_append_new(variants, json_sprintf("%.*s, kill; %.*s, all", len, name, len, name));
        json_array_append_new(variants, json_sprintf("%.*s, kill; %s", len, name, name));
    }
    return variants;
}

static void answer_points(const json_t *search, json_t *result, json_t *answers)
{
    const char *found = tc_json_string(json_object_get(search, "found"), "point"), *id = tc_json_string(search, "id");
    const char *point = found[0] ? found : tc_json_string(search, "aims");
    if (tc_json_true(search, "has_pairs") && (!found[0] || strchr(found, ';')))
        tc_json_set(answers, "variants", list_variants(result));
    json_auto_t *answer = json_pack("{s:s, s:s, s:o}", "id", id, "point", point, "repeat", aim_command(result, point));
    if (!point[0] || !answer)
        return;
    json_object_update(tc_json_find(json_object_get(result, "causes"), "id", id), answer);
    json_array_append(json_object_get(answers, "causes"), answer);
    add_line(answers, "shortest", tc_json_string(answer, "repeat"));
}

/* If only one file has lost data, the whole run is the one with that loss. */
static void answer_losses(const json_t *search, json_t *result, json_t *answers)
{
    const json_t *found = json_object_get(search, "found"), *files = json_object_get(search, "files");
    const bool is_sure = tc_json_true(search, "is_sure");
    json_t *first = json_object_get(result, "first");
    json_auto_t *lost = tc_disk_select_changes(result);
    tc_json_set(first, "loss_trials", json_integer(tc_json_integer(search, "tried")));
    if (found || (is_sure && json_array_size(files) == 1)) {
        const char *file = json_string_value(json_array_get(found ? json_object_get(found, "parts") : files, 0));
        json_t *needs = json_array();
        for (size_t i = 0; file && i < json_array_size(lost); i++)
            if (strcmp(get_file(json_array_get(lost, i)), file) == 0)
                json_array_append(needs, json_array_get(lost, i));
        tc_json_set(first, "needs", needs);
        tc_disk_explain(result);
        add_line(answers, "narrowed", tc_json_string(first, "disk"));
    } else if (is_sure && tc_json_integer(search, "tried") > (int64_t)json_array_size(files)) {
        add_line(answers, "narrowed", "the loss of no single file is enough for this finding");
    } else {
        add_line(answers, "narrowed", "the further runs did not show which file this finding needs");
    }
    json_object_set(answers, "first", first);
}

static json_t *write_answers(const struct tc_job *job, struct tc_error *err)
{
    const char *dir = tc_json_string(job->spec, "dir");
    char page[TC_SUBPATH_MAX];
    json_auto_t *result = tc_result_read(dir, err), *answers = json_pack("{s:[], s:[]}", "causes", "lines");
    for (size_t i = 0; result && i < json_array_size(job->tests); i++) {
        const json_t *search = json_array_get(job->tests, i);
        if (tc_json_has(search, "files"))
            answer_losses(search, result, answers);
        else
            answer_points(search, result, answers);
    }
    snprintf(page, sizeof page, "%s/report.html", dir);
    if (!result || tc_json_save(dir, "result.json", result, err) < 0)
        return NULL;
    return access(page, F_OK) == 0 && tc_report_render(dir, err) < 0 ? NULL : json_incref(answers);
}

/* ---- the source ---- */

struct narrowing {
    enum { PLANNING, SEARCHING, ENDED } stage;
    json_t *searches, *answers;
    size_t at;      /* the next search */
    int64_t trials; /* runs with points */
};

static void take_plan(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct narrowing *n = campaign->state;
    n->searches = json_deep_copy(json_object_get(end->outcome, "searches"));
    n->stage = json_array_size(n->searches) > 0 ? SEARCHING : ENDED;
}

static void take_search(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct narrowing *n = campaign->state;
    json_t *search = json_array_get(n->searches, n->at++);
    const bool is_sure = end->outcome && !tc_json_has(end->outcome, "error") && !tc_json_has(end->outcome, "cut");
    if (tc_json_true(end->outcome, "repeated"))
        json_object_set(search, "found", json_object_get(end->outcome, "attack"));
    tc_json_set(search, "tried", json_integer(tc_json_integer(end->outcome, "tried")));
    tc_json_set(search, "is_sure", json_boolean(is_sure));
    n->trials += is_sure ? tc_json_integer(end->outcome, "tried") : TRIALS_MAX;
}

static void add_search(struct tc_campaign *campaign, struct narrowing *n)
{
    const json_t *search = json_array_get(n->searches, n->at);
    json_t *candidates = json_object_get(search, "candidates");
    char name[32];
    for (size_t count = json_array_size(candidates); !tc_json_has(search, "files") && count > 0; count--)
        if (n->trials + (int64_t)count > TRIALS_MAX)
            json_array_remove(candidates, count - 1);
    json_t *spec = json_pack("{s:O, s:O, s:{}, s:{s:s}}", "words", json_object_get(campaign->spec, "words"),
                             "candidates", candidates, "attack", "finding", "id", tc_json_string(search, "id"));
    snprintf(name, sizeof name, "search %zu", n->at + 1);
    tc_triage_add(campaign, &kind, (struct tc_test_batch){.name = name, .tests = spec, .take = take_search});
}

static void take_answers(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct narrowing *n = campaign->state;
    n->answers = json_incref(end->outcome);
    n->stage = ENDED;
    if (end->state == TC_BATCH_FAILED) {
        n->answers = json_pack("{s:[]}", "lines");
        add_line(n->answers, "narrowed", end->error.text);
    }
}

static json_t *advance(struct tc_campaign *campaign)
{
    struct narrowing *n = campaign->state;
    if (n->stage == ENDED)
        return n->answers ? json_incref(n->answers) : json_object();
    if (n->stage == PLANNING)
        tc_campaign_add(campaign, &(struct tc_test_batch){
                                      .name = "plan", .tests = json_array(), .work = plan_searches, .take = take_plan});
    else if (n->at < json_array_size(n->searches))
        add_search(campaign, n);
    else
        tc_campaign_add(campaign, &(struct tc_test_batch){.name = "answers",
                                                          .tests = json_incref(n->searches),
                                                          .work = write_answers,
                                                          .take = take_answers,
                                                          .is_closing = true});
    return NULL;
}

static void release(struct tc_campaign *campaign)
{
    const struct narrowing *n = campaign->state;
    json_decref(n->searches);
    json_decref(n->answers);
}

const struct tc_test_source tc_source_narrow = {
    .name = "narrow", .state_size = sizeof(struct narrowing), .advance = advance, .release = release};

void tc_narrow_add(struct tc_campaign *campaign, struct tc_test_batch batch)
{
    batch.source = &tc_source_narrow;
    batch.is_triage = batch.is_everywhere = true;
    tc_campaign_add(campaign, &batch);
}

void tc_narrow_print(const json_t *result)
{
    const json_t *lines = json_object_get(result, "lines");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        char label[16];
        snprintf(label, sizeof label, "%-10s", tc_json_string(json_array_get(lines, i), "label"));
        tc_run_print_line(label, tc_json_string(json_array_get(lines, i), "text"));
    }
}
