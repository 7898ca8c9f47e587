/* junit.xml: a suite for each scenario, a case for each claim and each oracle. Names are stable and contain no seeds.
 * The text of a failure contains the message, the seed and the commands that repeat it, because readers show different
 * parts of a case. */
#include "run_parts.h"

#include "report.h"
#include "reports/document/write.h"
#include "reports/result_read.h"
#include "reports/steps.h"

#include <string.h>

struct junit {
    const json_t *result;
    struct tc_doc *suite, *test; /* test: the latest case */
    struct tc_buf report;        /* the path of the page; empty: none */
};

static void open_case(struct junit *j, const char *name, double seconds)
{
    const struct tc_case test = {.name = name, .file = tc_json_string(j->result, "scenario_path"), .seconds = seconds};
    j->test = tc_doc_case(j->suite, &test);
}

/* Jenkins reads attachments of suites and of tests, GitLab only those of failed tests, by a path from the project's
 * directory. */
static void add_attachment(const struct junit *j, struct tc_doc *node)
{
    if (j->report.len > 0)
        tc_doc_attach(node, tc_buf_get(&j->report));
}

static void add_failure(struct junit *j, enum tc_case_outcome outcome, const char *type, const char *message,
                        const json_t *finding)
{
    const json_t *repeat = json_object_get(j->result, "repeat");
    tc_doc_outcome(j->test, outcome, type, message);
    tc_doc_add(j->test, TC_DOC_LISTING, message);
    struct tc_doc *pairs = tc_doc_pairs(j->test, 0);
    pairs->indent = 0;
    tc_doc_pair(pairs, "because", tc_json_string(finding, "because"));
    tc_doc_pair(pairs, "evidence:", tc_json_string(finding, "file"));
    if (finding)
        tc_doc_pair(pairs, "first bad fault", tc_json_string(json_object_get(j->result, "first_bad_decision"), "text"));
    tc_doc_pair(pairs, "seed:", tc_json_string(j->result, "seed"));
    for (size_t i = 0; i < json_array_size(repeat); i++)
        tc_doc_pair(pairs, "repeat:", json_string_value(json_array_get(repeat, i)));
    add_attachment(j, j->test);
}

static void add_skipped(struct junit *j, const char *reason)
{
    tc_doc_outcome(j->test, TC_CASE_SKIPPED, NULL, reason);
    tc_doc_text(j->test, reason);
}

static void add_oracle_case(struct junit *j, const json_t *oracle)
{
    const char *status = tc_json_string(oracle, "status"), *reason = tc_json_string(oracle, "reason");
    open_case(j, tc_json_string(oracle, "name"), 0);
    if (strcmp(status, "violated") == 0 && !tc_json_true(j->result, "as_expected")) {
        const json_t *finding = json_array_get(json_object_get(oracle, "findings"), 0);
        const char *text = tc_json_string(finding, "text");
        add_failure(j, TC_CASE_FAILED, "violated", *text ? text : *reason ? reason : "violated", finding);
    } else if (strcmp(status, "not judged") == 0 || strcmp(status, "inconclusive") == 0) {
        TC_AUTO(tc_buf) why = {0};
        tc_buf_format(&why, "%s%s%s", status, *reason ? ": " : "", reason);
        add_skipped(j, tc_buf_get(&why));
    }
}

/* An open claim is skipped, like an inconclusive run. */
static void add_claim_case(struct junit *j, const json_t *claim)
{
    const char *word = tc_claim_word(claim);
    const int64_t exit_code = tc_json_integer(j->result, "exit");
    TC_AUTO(tc_buf) name = {0}, message = {0};
    tc_buf_format(&name, "claim %s", tc_json_string(claim, "name"));
    tc_buf_format(&message, "%s: %s", word, tc_json_string(claim, "text"));
    open_case(j, tc_buf_get(&name), 0);
    if (strcmp(word, "broken") == 0 && exit_code == 1) {
        add_failure(j, TC_CASE_FAILED, word, tc_buf_get(&message), NULL);
    } else if (strcmp(word, "shown") != 0 && strcmp(word, "broken") != 0) {
        add_skipped(j, tc_buf_get(&message));
    }
}

static void add_threshold_case(struct junit *j, const json_t *threshold)
{
    TC_AUTO(tc_buf) name = {0}, message = {0};
    tc_buf_format(&name, "threshold %s %s", tc_json_string(threshold, "metric"),
                  tc_json_string(threshold, "condition"));
    open_case(j, tc_buf_get(&name), 0);
    if (tc_json_is_processor_bound(threshold) && !tc_json_true(threshold, "met")) {
        tc_buf_format(&message, "not judged: %s", tc_json_string(threshold, "reason"));
        add_skipped(j, tc_buf_get(&message));
    } else if (tc_json_is_missed(threshold)) {
        tc_buf_format(&message, "%s: ", tc_buf_get(&name));
        tc_page_add_measured(threshold, &message);
        add_failure(j, TC_CASE_FAILED, "threshold", tc_buf_get(&message), NULL);
    }
}

/* The run as a whole: an error, or an outcome that no single oracle shows (no fault took effect, or an expected breach
 * is missing). */
static void add_outcome_case(struct junit *j, double seconds)
{
    const json_t *r = j->result;
    const char *verdict = tc_json_string(r, "verdict"), *sentence = tc_json_string(r, "sentence");
    int64_t exit_code = tc_json_integer(r, "exit");
    open_case(j, "outcome", seconds);
    if (strcmp(verdict, "error") == 0) {
        add_failure(j, TC_CASE_ERROR, "error", *sentence ? sentence : "the run ended by an error", NULL);
    } else if (exit_code == 3) {
        add_skipped(j, *sentence ? sentence : "inconclusive");
    } else if (exit_code != 0) {
        TC_AUTO(tc_buf) message = {0};
        const json_t *first = json_object_get(r, "first");
        tc_buf_add(&message, *sentence ? sentence : verdict);
        if (strcmp(verdict, "violated") == 0 && json_is_object(first))
            tc_buf_format(&message, " (the run as a whole: the same violation is listed as the case %s)",
                          tc_json_string(first, "oracle"));
        add_failure(j, TC_CASE_FAILED, tc_json_beyond(r) ? "beyond f" : verdict, tc_buf_get(&message), first);
    }
}

/* The steps and the warnings are the output of the latest case. */
static void add_script_output(const struct junit *j)
{
    if (!tc_steps_list(j->result) && !tc_json_has(j->result, TC_UNEXECUTED_KEY))
        return;
    struct tc_doc *output = tc_doc_add(j->test, TC_DOC_OUTPUT, NULL);
    tc_page_steps(output, j->result, false);
    tc_page_warnings(tc_doc_pairs(output, 0), "warning:", j->result);
}

/* Begins the document, which the caller frees. */
static void describe_suite(struct tc_document *document, const json_t *result, const char *dir)
{
    static const char *const properties[] = {"version", "protocol", "world", "attack", "bug", "seed", "verdict"};
    const char *started = tc_json_string(json_object_get(result, "environment"), "started");
    const uint64_t duration_ns = tc_json_ns(result, "duration_ns");
    const double seconds = duration_ns == TC_NEVER_NS ? 0 : (double)duration_ns / 1e9;
    struct junit j = {.result = result};
    const json_t *item;
    size_t i;
    if (*dir)
        tc_buf_format(&j.report, "%s/report.html", dir);
    j.suite = tc_doc_suite(tc_doc_begin(document, NULL), tc_json_string(result, "name"), seconds, started);
    for (i = 0; i < sizeof properties / sizeof *properties; i++)
        tc_doc_property(j.suite, properties[i], tc_json_string(result, properties[i]));
    add_outcome_case(&j, seconds);
    add_script_output(&j);
    json_array_foreach(json_object_get(result, "claims"), i, item) add_claim_case(&j, item);
    json_array_foreach(json_object_get(result, "oracles"), i, item) add_oracle_case(&j, item);
    json_array_foreach(json_object_get(result, "thresholds"), i, item) add_threshold_case(&j, item);
    add_attachment(&j, j.suite);
    tc_buf_free(&j.report);
}

void tc_junit_write(const json_t *result, const char *dir, struct tc_buf *out)
{
    struct tc_document document;
    describe_suite(&document, result, dir);
    tc_doc_junit(&document, out);
    tc_doc_free(&document);
}

/* Adds a run to the file of --junit. Readers merge test cases with equal names, so those of later runs have a number.
 */
static int add_suite(json_t *result, const char *dir, const char *path, uint64_t earlier, struct tc_error *err)
{
    struct tc_document document;
    if (earlier > 0)
        tc_json_set(result, "name",
                    json_sprintf("%s run %llu", tc_json_string(result, "name"), (unsigned long long)earlier + 1));
    describe_suite(&document, result, dir);
    const int status = tc_doc_junit_file(&document, path, earlier > 0, err);
    tc_doc_free(&document);
    return status;
}

int tc_report_junit(const char *dir, const char *path, uint64_t earlier, struct tc_error *err)
{
    json_auto_t *result = tc_result_read(dir, err);
    if (!result)
        return tc_error_wrap(err, "cannot write %s", path);
    return add_suite(result, dir, path, earlier, err);
}

int tc_report_junit_error(const char *name, const char *why, const char *path, uint64_t earlier, struct tc_error *err)
{
    json_auto_t *result = json_object();
    tc_json_set(result, "name", tc_json_text(name));
    tc_json_set(result, "verdict", tc_json_text("error"));
    tc_json_set(result, "sentence", tc_json_text(why));
    return add_suite(result, "", path, earlier, err);
}
