/* The list of tests, and JUnit and the summary for CI, which are made from it. A test that fails the command fails in
 * JUnit too, whatever the reason. Names have no seeds. */
#include "view.h"

#include "reports/ci/ci.h"
#include "reports/findings/groups.h"
#include "reports/json_items.h"

#include <assert.h>

#define RUNS_SHOWN 5u /* failed runs of one test that JUnit explains */

static const struct {
    const char *word;
    enum tc_tone tone;
    enum tc_case_outcome junit;
    enum tc_summary_outcome outcome;
} verdicts[TC_ROW_VERDICTS] = {
    [TC_ROW_PASSED] = {"passed", TC_TONE_GOOD, TC_CASE_PASSED, TC_SUMMARY_PASSED},
    [TC_ROW_UNTESTED] = {"not tested", TC_TONE_MUTE, TC_CASE_SKIPPED, TC_SUMMARY_PASSED},
    [TC_ROW_ALLOWED] = {"allowed", TC_TONE_INFO, TC_CASE_SKIPPED, TC_SUMMARY_PASSED},
    [TC_ROW_KNOWN] = {"known", TC_TONE_INFO, TC_CASE_SKIPPED, TC_SUMMARY_PASSED},
    [TC_ROW_QUARANTINED] = {"quarantined", TC_TONE_INFO, TC_CASE_SKIPPED, TC_SUMMARY_PASSED},
    [TC_ROW_SKIPPED] = {"skipped", TC_TONE_WARN, TC_CASE_ERROR, TC_SUMMARY_INCONCLUSIVE},
    [TC_ROW_INCONCLUSIVE] = {"inconclusive", TC_TONE_WARN, TC_CASE_ERROR, TC_SUMMARY_INCONCLUSIVE},
    [TC_ROW_NOT_RUN] = {"not run", TC_TONE_WARN, TC_CASE_ERROR, TC_SUMMARY_INCONCLUSIVE},
    [TC_ROW_THRESHOLD] = {"threshold", TC_TONE_BAD, TC_CASE_FAILED, TC_SUMMARY_FAILED},
    [TC_ROW_ERROR] = {"error", TC_TONE_BAD, TC_CASE_ERROR, TC_SUMMARY_ERROR},
    [TC_ROW_VIOLATED] = {"violated", TC_TONE_BAD, TC_CASE_FAILED, TC_SUMMARY_FAILED},
};

enum tc_row_verdict tc_row_verdict(const json_t *item)
{
    for (enum tc_row_verdict verdict = 0; verdict < TC_ROW_VERDICTS; verdict++)
        if (tc_json_is(item, "verdict", verdicts[verdict].word))
            return verdict;
    return TC_ROW_ERROR;
}

const char *tc_row_word(enum tc_row_verdict verdict)
{
    assert(verdict < TC_ROW_VERDICTS);
    return verdicts[verdict].word;
}

enum tc_tone tc_row_tone(const json_t *item)
{
    return verdicts[tc_row_verdict(item)].tone;
}

enum tc_summary_outcome tc_row_outcome(const json_t *run)
{
    return verdicts[tc_row_verdict(run)].outcome;
}

bool tc_row_fails(const json_t *item)
{
    return tc_row_verdict(item) >= TC_ROW_SKIPPED && !tc_json_true(item, "repeated");
}

bool tc_rows_fail(const json_t *tests)
{
    TC_JSON_EACH (test, tests)
        if (tc_row_fails(test))
            return true;
    return false;
}

json_t *tc_row_make_run(enum tc_row_verdict verdict, const char *text)
{
    return json_pack("{ss so s{}}", "verdict", tc_row_word(verdict), "text", tc_json_text(text), "facts");
}

json_t *tc_row_add(struct tc_view *view, const char *format, ...)
{
    struct tc_buf name = {0};
    va_list arguments;
    va_start(arguments, format);
    tc_buf_vformat(&name, format, arguments);
    va_end(arguments);
    json_t *test = json_pack("{so ss s[]}", "name", tc_json_take_text(&name), "verdict", "passed", "results");
    tc_json_set_text(test, "protocol", tc_json_string(view->result, "protocol"));
    tc_json_set_text(test, "world", tc_json_string(view->result, "world"));
    if (json_array_append_new(view->tests, test) == 0)
        return test;
    view->summary.headline.failed = true; /* so that no report is written without the test */
    return NULL;
}

void tc_row_add_run(json_t *test, json_t *run)
{
    if (tc_row_verdict(run) > tc_row_verdict(test) && !tc_json_true(run, "repeated"))
        tc_json_set_text(test, "verdict", tc_row_word(tc_row_verdict(run)));
    json_array_append_new(json_object_get(test, "results"), run);
}

bool tc_row_is_change(const json_t *run)
{
    return tc_row_verdict(run) == TC_ROW_VIOLATED && tc_json_has(run, "changed");
}

/* Among violations, the gravest is least. Of two with the same harm, a change leads more directly to the code. */
unsigned tc_row_rank_violation(const json_t *result, const json_t *run)
{
    const json_t *found = tc_json_find(json_object_get(result, "findings"), "id", tc_json_string(run, "id"));
    return 2 * (found ? tc_harm_of(tc_json_string(found, "harm")) : TC_HARM_OTHER) + !tc_row_is_change(run);
}

const json_t *tc_row_decisive(const json_t *result, const json_t *test)
{
    const json_t *best = NULL;
    TC_JSON_EACH (run, json_object_get(test, "results")) {
        if (tc_json_true(run, "repeated") || tc_row_verdict(run) != tc_row_verdict(test))
            continue;
        if (tc_row_verdict(run) != TC_ROW_VIOLATED)
            return run;
        if (!best || tc_row_rank_violation(result, run) < tc_row_rank_violation(result, best))
            best = run;
    }
    return best;
}

bool tc_row_is_listed(const struct tc_found_list *findings, const json_t *run)
{
    const struct tc_found *found = tc_json_has(run, "id") ? tc_found_get(findings, tc_json_string(run, "id")) : NULL;
    return found && tc_found_fails(found);
}

const json_t *tc_row_summary(const json_t *run)
{
    const json_t *summary = json_object_get(run, "summary");
    const bool agrees = tc_json_is(summary, "outcome", tc_summary_word(tc_row_outcome(run)));
    const bool has_failed = tc_row_fails(run) && tc_row_verdict(run) != TC_ROW_NOT_RUN;
    return agrees && has_failed && tc_json_has(summary, "headline") ? summary : NULL;
}

void tc_row_add_message(const json_t *run, struct tc_buf *out)
{
    const char *finding = tc_json_string(run, "finding"), *text = tc_json_string(run, "text");
    tc_buf_add(out, finding);
    if (tc_json_has(run, "rule"))
        tc_buf_format(out, " (%s)", tc_json_string(run, "rule"));
    tc_buf_format(out, "%s%s", *finding && *text ? ": " : "", text);
    if (!*finding && !*text)
        tc_buf_add(out, tc_json_string(run, "verdict"));
}

static double sum_seconds(const json_t *test)
{
    double seconds = tc_json_number(test, "seconds");
    TC_JSON_EACH (run, json_object_get(test, "results"))
        seconds += tc_json_number(run, "seconds");
    return seconds;
}

/* ---- JUnit ---- */

/* GitLab shows attachments of failed tests only, by a path from the project's directory. */
static void add_failed_runs(struct tc_doc *node, const struct tc_view *view, const json_t *runs)
{
    for (size_t i = 0, shown = 0; i < json_array_size(runs) && shown < RUNS_SHOWN; i++) {
        const json_t *run = json_array_get(runs, i);
        TC_AUTO(tc_buf) page = {0};
        if (!tc_row_fails(run))
            continue;
        if (shown++ > 0)
            tc_doc_add(node, TC_DOC_GAP, NULL);
        tc_row_add_message(run, tc_doc_buf(tc_doc_add(node, TC_DOC_LISTING, NULL)));
        tc_doc_pair(tc_view_add_facts(node, view, run), "seed", tc_json_string(run, "seed"));
        tc_buf_format(&page, "%s/report.html", tc_view_shorten_path(tc_json_string(run, "directory")));
        if (tc_json_has(run, "directory"))
            tc_doc_attach(node, tc_buf_get(&page));
    }
}

/* Few viewers show the output of a test that passed, so what a pass leaves out is a skipped test as well. */
static void add_remarks(struct tc_doc *suite, struct tc_doc *output, const char *owner, const json_t *remarks)
{
    TC_JSON_EACH (remark, remarks) {
        const char *kind = tc_json_string(remark, "kind"), *text = tc_json_string(remark, "text");
        const bool is_waived = strcmp(kind, TC_REMARK_WAIVED) == 0 || strcmp(kind, TC_REMARK_SET_ASIDE) == 0;
        const bool is_uncompared = strcmp(kind, TC_REMARK_UNCOMPARED) == 0 || strcmp(kind, TC_REMARK_RECORDED) == 0;
        TC_AUTO(tc_buf) name = {0};
        tc_doc_addf(output, TC_DOC_LISTING, "%s: %s", kind, text);
        if (!owner || (!is_waived && !is_uncompared))
            continue;
        tc_buf_format(&name, "%s: %s %s", owner, tc_json_string(remark, "name"), kind);
        tc_doc_outcome(tc_doc_case(suite, &(struct tc_case){.name = tc_buf_get(&name)}), TC_CASE_SKIPPED, NULL, text);
    }
}

static void add_case(struct tc_doc *suite, const struct tc_view *view, const json_t *test)
{
    const json_t *run = tc_row_decisive(view->result, test);
    const char *name = tc_json_string(test, "name"), *group = json_string_value(json_object_get(test, "group"));
    const enum tc_row_verdict verdict = tc_row_verdict(test);
    struct tc_doc *node = tc_doc_case(suite, &(struct tc_case){name, group, NULL, sum_seconds(test)});
    TC_AUTO(tc_buf) message = {0};
    if (verdict == TC_ROW_UNTESTED && tc_json_has(test, "need"))
        tc_buf_add(&message, tc_json_string(test, "need"));
    else
        tc_row_add_message(run ? run : test, &message);
    if (verdict != TC_ROW_PASSED)
        tc_doc_outcome(node, verdicts[verdict].junit, tc_row_fails(test) ? verdicts[verdict].word : NULL,
                       tc_buf_get(&message));
    if (tc_row_fails(test)) {
        tc_found_show_tests(node, &view->summary.findings, name);
        add_failed_runs(node, view, json_object_get(test, "results"));
    }
    if (json_array_size(json_object_get(test, "remarks")) > 0)
        add_remarks(suite, tc_doc_add(node, TC_DOC_OUTPUT, NULL), name, json_object_get(test, "remarks"));
}

/* Appends what was out of reach to a list of remarks. */
static void list_gaps(const json_t *result, json_t **remarks)
{
    TC_JSON_EACH (gap, json_object_get(result, "untested")) {
        TC_AUTO(tc_buf) text = {0};
        tc_untested_add_sentence(gap, &text);
        tc_remark_add(remarks, TC_REMARK_GAP, NULL, "%s", tc_buf_get(&text));
    }
}

void tc_rows_add_suite(struct tc_doc *root, const struct tc_view *view)
{
    TC_AUTO(tc_buf) name = {0};
    json_auto_t *remarks = json_copy(view->remarks);
    tc_buf_format(&name, "%s%s", view->kind->suite, tc_json_string(view->result, "name"));
    struct tc_doc *suite = tc_doc_suite(root, tc_buf_get(&name), tc_json_number(view->result, "seconds"),
                                        tc_json_string(view->result, "started"));
    TC_JSON_EACH (test, view->tests)
        add_case(suite, view, test);
    struct tc_doc *output = tc_doc_add(suite, TC_DOC_OUTPUT, NULL);
    tc_found_show_tests(output, &view->summary.findings, NULL);
    tc_doc_case_line(output, "to accept: ", tc_buf_get(&view->summary.accept));
    tc_doc_case_line(output, "missing: ", tc_json_string(view->result, "missing"));
    if (view->kind->add_sums)
        view->kind->add_sums(view->result, tc_doc_buf(tc_doc_line(output, 0)));
    list_gaps(view->result, &remarks);
    add_remarks(suite, output, NULL, remarks);
}

/* ---- CI ---- */

static void add_ci_run(json_t *item, const struct tc_view *view, const json_t *run)
{
    tc_json_share(item, run, "id finding text because repeat changed first_bad");
    tc_json_set_text(item, "dir", tc_json_string(run, "directory"));
    tc_json_set_text(item, "file", tc_json_string(run, "map"));
    tc_json_set_text(item, "intended", tc_json_string(run, "update"));
    tc_names_store(item, tc_names_of(tc_names_of(run) ? run : view->result));
    tc_json_set(item, "listed", json_boolean(tc_row_is_listed(&view->summary.findings, run)));
    tc_json_set_text(item, "headline", tc_json_string(tc_row_summary(run), "headline"));
    tc_json_set(item, "line", json_integer(tc_json_integer(run, "map_line")));
    json_object_update(item, json_object_get(run, "step"));
}

static void add_ci_test(struct tc_ci *ci, const struct tc_view *view, const json_t *test)
{
    const json_t *run = tc_row_decisive(view->result, test);
    const enum tc_ci_weight weight = tc_row_outcome(test) == TC_SUMMARY_INCONCLUSIVE ? TC_CI_UNSURE : TC_CI_FAILED;
    json_t *item = tc_ci_add(ci, tc_row_fails(test) ? weight : TC_CI_PASSED);
    TC_AUTO(tc_buf) time = {0};
    tc_json_share(item, test, "name protocol world verdict file");
    if (sum_seconds(test) > 0)
        tc_buf_duration(&time, (uint64_t)(sum_seconds(test) * 1e9));
    tc_json_set_text(item, "time", tc_buf_get(&time));
    if (run && tc_row_verdict(test) != TC_ROW_PASSED)
        add_ci_run(item, view, run);
    TC_JSON_EACH (remark, json_object_get(test, "remarks")) {
        if (!tc_remark_is_reason(remark))
            continue;
        json_t *reason = json_copy(remark);
        tc_json_set_text(reason, "cases", tc_json_string(test, "name"));
        tc_names_store(reason, tc_names_of(run));
        json_array_append_new(ci->remarks, reason);
    }
}

/* A map that is not committed is recorded anew in each job, and never compared. */
static void warn_of_recorded_map(struct tc_ci *ci, const json_t *remark)
{
    const char *cases = tc_json_string(remark, "cases");
    json_t *item = tc_ci_add(ci, TC_CI_UNSURE);
    tc_json_set_text(item, "name", *cases ? cases : "reactions");
    tc_json_set_text(item, "verdict", "map recorded");
    tc_json_set_text(item, "text", tc_json_string(remark, "text"));
}

void tc_rows_show_ci(const struct tc_view *view)
{
    if (tc_ci_system() == TC_CI_NONE)
        return;
    struct tc_ci ci = {
        .remarks = json_array(), .summary = &view->summary, .verdict = tc_summary_word(view->summary.outcome)};
    json_auto_t *groups = tc_view_group_remarks(view);
    tc_found_copy(&view->summary.findings, &ci.findings);
    TC_JSON_EACH (test, view->tests)
        add_ci_test(&ci, view, test);
    TC_JSON_EACH (group, groups)
        if (tc_json_is(group, "kind", TC_REMARK_RECORDED))
            warn_of_recorded_map(&ci, group);
    list_gaps(view->result, &ci.remarks);
    json_array_extend(ci.remarks, groups);
    tc_found_drop_members(&ci.findings);
    tc_ci_write(&ci, view->kind->command, tc_json_string(view->result, "name"));
}
