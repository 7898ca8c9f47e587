/* Shows the results of all commands in CI.
 *
 * On GitHub, a commit gets at most ten annotations, at the scenario's file if that is in the repository. Runs with
 * the same finding share an annotation, which has the command that repeats the first run. The output of a replica or
 * script must never be read as a workflow command. So turncoat writes ": :" for "::" at the start of a line, and
 * "## [" for "##[". On GitLab, a failed test has its reports as attachments. */
#include "ci_parts.h"

#include "reports/index/entry.h"
#include "reports/page/found_run.h"
#include "reports/page/report.h"
#include "reports/result_read.h"
#include "reports/screen.h"
#include "reports/steps.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static bool is_set(const char *variable)
{
    const char *value = getenv(variable);
    return value && *value && strcmp(value, "false") != 0;
}

enum tc_ci_system tc_ci_system(void)
{
    return is_set("GITHUB_ACTIONS") ? TC_CI_GITHUB : is_set("GITLAB_CI") ? TC_CI_GITLAB : TC_CI_NONE;
}

enum tc_ci_weight tc_ci_weight(const json_t *item)
{
    return (enum tc_ci_weight)tc_json_integer(item, "weight");
}

static int rank_case(const json_t *item)
{
    return 2 * (int)tc_ci_weight(item) + (tc_json_is(item, "verdict", "violated"));
}

const json_t *tc_ci_worst(const struct tc_ci *ci)
{
    const json_t *worst = NULL;
    const struct tc_found *gravest = tc_found_gravest(&ci->findings);
    TC_JSON_EACH (item, ci->cases) {
        if (gravest && tc_json_is(item, "id", tc_buf_get(&gravest->id)))
            return item;
        if (!worst || rank_case(item) > rank_case(worst))
            worst = item;
    }
    return worst;
}

json_t *tc_ci_add(struct tc_ci *ci, enum tc_ci_weight weight)
{
    if (tc_ci_system() == TC_CI_NONE)
        return NULL;
    if (!ci->cases)
        ci->cases = json_array();
    json_t *item = json_object();
    tc_json_set(item, "weight", json_integer(weight));
    return json_array_append_new(ci->cases, item) == 0 ? item : NULL;
}

/* The missed threshold that comes first. */
static const char *find_metric(const json_t *result)
{
    TC_JSON_EACH (threshold, json_object_get(result, "thresholds"))
        if (tc_json_is_missed(threshold))
            return tc_json_string(threshold, "metric");
    return "";
}

/* What only results of runs have. */
static void copy_details(json_t *item, const json_t *result)
{
    const json_t *first = json_object_get(result, "first"),
                 *repeat = json_array_get(json_object_get(result, "repeat"), 0);
    TC_AUTO(tc_buf) time = {0};
    if (tc_json_ns(result, "duration_ns") != TC_NEVER_NS)
        tc_buf_duration(&time, tc_json_ns(result, "duration_ns"));
    tc_json_set_text(item, "time", tc_buf_get(&time));
    tc_json_set_text(item, "finding", json_is_object(first) ? tc_json_string(first, "oracle") : find_metric(result));
    tc_json_set_text(item, "text", tc_json_string(first, "text")); /* without the name of the oracle */
    tc_json_set_text(item, "because", tc_json_string(first, "because"));
    tc_json_set_text(item, "first_bad", tc_json_string(json_object_get(result, "first_bad_decision"), "text"));
    tc_json_set_text(item, "repeat",
                     json_is_string(repeat) ? json_string_value(repeat) : tc_json_string(result, "command"));
    tc_json_set_text(item, "file", tc_json_string(result, "scenario_path"));
    if (!json_is_object(first) || tc_steps_read_finding(first))
        json_object_update_new(item, tc_steps_locate(result));
}

static void add_findings(struct tc_ci *ci, json_t *item, const json_t *result, const char *dir)
{
    TC_AUTO(tc_found_list) own = {0};
    tc_found_of_run(result, dir, &own);
    tc_found_sort(&own);
    const struct tc_found *gravest = tc_found_gravest(&own);
    if (gravest) {
        tc_json_set(item, "listed", json_true());
        tc_json_set_text(item, "id", tc_buf_get(&gravest->id));
        tc_json_set_text(item, "dir", tc_buf_get(&gravest->directory));
        if (!tc_json_has(item, "finding"))
            tc_json_set_text(item, "finding", tc_buf_get(&gravest->oracle));
    }
    for (uint32_t i = 0; i < own.count; i++) {
        tc_found_add_case(&own.items[i], tc_json_string(item, "name"));
        tc_found_add(&ci->findings, &own.items[i]);
    }
    tc_found_sort(&ci->findings);
}

void tc_ci_add_run(struct tc_ci *ci, const char *dir)
{
    static const char *const copied[] = {"name", "protocol", "world", "verdict", "text"};
    struct tc_error err = {0};
    if (tc_ci_system() == TC_CI_NONE)
        return;
    json_auto_t *result = tc_result_read(dir, &err), *entry = result ? tc_index_entry(result) : NULL;
    const int64_t code = tc_json_integer(entry, "exit");
    json_t *item = entry ? tc_ci_add(ci, code == 0                  ? TC_CI_PASSED
                                         : code == 3 || code == 130 ? TC_CI_UNSURE
                                                                    : TC_CI_FAILED)
                         : NULL;
    for (size_t i = 0; item && i < sizeof copied / sizeof *copied; i++)
        tc_json_set_text(item, copied[i], tc_json_string(entry, copied[i]));
    if (item) {
        if (code == 0 && tc_json_is(entry, "verdict", "violated"))
            tc_json_set_text(item, "verdict", "violated, as expected");
        tc_json_set_text(item, "dir", dir);
        tc_names_store(item, tc_names_of(result));
        copy_details(item, result);
        add_findings(ci, item, result, dir);
    }
}

/* The runner reads the file when the step has ended; other commands of the step may have written to it. */
static void append_summary(const struct tc_buf *text)
{
    const char *path = getenv("GITHUB_STEP_SUMMARY");
    if (!path || !*path || text->failed)
        return;
    FILE *file = fopen(path, "ae");
    const bool written = file && fputs(tc_buf_get(text), file) >= 0;
    if ((file && fclose(file) != 0) || !written)
        fprintf(stderr, "turncoat: no summary of the job: %s: %s\n", path, strerror(errno));
}

/* A section that the log shows collapsed. The control sequences are those that GitLab's log reads. */
static void print_section(const char *name, const char *title, const char *text)
{
    TC_AUTO(tc_buf) out = {0};
    const long long now = (long long)time(NULL);
    tc_buf_format(&out, "\033[0Ksection_start:%lld:%s[collapsed=true]\r\033[0K%s\n%s", now, name, title, text);
    tc_buf_format(&out, "\033[0Ksection_end:%lld:%s\r\033[0K\n", now, name);
    tc_screen_painted(tc_buf_get(&out));
}

static void print_messages(const struct tc_ci *ci)
{
    const json_t *worst = tc_ci_worst(ci);
    TC_AUTO(tc_buf) messages = {0};
    if (tc_ci_weight(worst) == TC_CI_FAILED)
        tc_report_sequence(tc_json_string(worst, "dir"), &messages);
    if (messages.len > 0)
        print_section("turncoat_messages", "The messages of the first violation", tc_buf_get(&messages));
}

void tc_ci_write(struct tc_ci *ci, const char *command, const char *name)
{
    TC_AUTO(tc_buf) annotations = {0}, summary = {0};
    if (ci->cases && tc_ci_system() == TC_CI_GITHUB) {
        tc_ci_annotations(ci, &annotations);
        tc_screen_commands(tc_buf_get(&annotations));
        tc_ci_markdown(ci, command, name, &summary);
        append_summary(&summary);
    } else if (ci->cases) {
        print_messages(ci);
    }
    tc_found_list_free(&ci->findings);
    json_decref(ci->cases);
    json_decref(ci->remarks);
    ci->cases = ci->remarks = NULL;
}

void tc_ci_show_run(const char *command, const char *name, const char *dir)
{
    struct tc_ci ci = {0};
    tc_ci_add_run(&ci, dir);
    tc_ci_write(&ci, command, name);
}

void tc_ci_error(const char *text)
{
    TC_AUTO(tc_buf) out = {0}, file = {0};
    const size_t len = strcspn(text, ":"); /* errors in files begin with FILE:LINE: */
    const unsigned line = text[len] ? (unsigned)strtoul(text + len + 1, NULL, 10) : 0;
    if (tc_ci_system() != TC_CI_GITHUB)
        return;
    tc_buf_bytes(&file, text, line > 0 ? len : 0);
    tc_ci_annotate(&out, TC_CI_FAILED, "turncoat", tc_buf_get(&file), line, text);
    tc_screen_commands(tc_buf_get(&out));
}
