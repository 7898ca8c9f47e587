/* The verdict for the terminal, made from result.json: the summary, or with --verbose the full lists. */
#include "run_parts.h"

#include "reports/document/write.h"
#include "reports/story/story.h"

#include <string.h>

#define LABEL_WIDTH 10u

/* Whether no oracle judged anything. */
static bool has_nothing_judged(const json_t *list)
{
    TC_JSON_EACH (oracle, list) {
        /* That no process has crashed yet says nothing. */
        const bool is_empty = tc_json_is(oracle, "name", "crashes") && tc_json_is(oracle, "status", "holds");
        if (!is_empty && !tc_json_is(oracle, "status", "not judged") && tc_json_integer(oracle, "compared") > 0)
            return false;
    }
    return json_array_size(list) > 0;
}

static void add_each(struct tc_doc *pairs, const char *label, const json_t *texts)
{
    TC_JSON_EACH (text, texts)
        tc_doc_pair(pairs, label, json_string_value(text));
}

static void add_repeat_block(struct tc_doc *pairs, const json_t *result)
{
    add_each(pairs, "repeat", json_object_get(result, "repeat"));
    tc_doc_pair(pairs, "but", tc_json_string(result, "repeat_caveat"));
}

/* What differs, why, and how to repeat it. */
static void add_breach(struct tc_doc *root, const json_t *result)
{
    const json_t *first = json_object_get(result, "first");
    const bool is_beyond = tc_json_beyond(result);
    const bool is_expected = !is_beyond && tc_json_is(result, "verdict", "expected");
    struct tc_doc *line = tc_doc_add(root, TC_DOC_PARAGRAPH, NULL);
    if (is_beyond)
        tc_doc_status(line, TC_TONE_WARN, "BEYOND f");
    else if (is_expected)
        tc_doc_status(line, TC_TONE_INFO, "EXPECTED");
    else
        tc_doc_status(line, TC_TONE_BAD, "VIOLATED");
    tc_doc_format(line, "   %s, with ", tc_json_string(first, "oracle"));
    tc_json_blame(result, tc_doc_buf(line));
    if (is_beyond)
        tc_doc_text(line, ": theory allows it, this scenario did not expect it");
    tc_doc_add(root, TC_DOC_PARAGRAPH, tc_json_string(first, "text"))->indent = 2;
    struct tc_doc *pairs = tc_doc_pairs(root, LABEL_WIDTH);
    tc_doc_pair(pairs, "because", tc_json_string(first, "because"));
    if (tc_json_is(first, "oracle", "replica-progress")) {
        tc_doc_pair(pairs, "last error", tc_json_string(tc_page_find_accused(result), "last_error"));
        tc_doc_pair(pairs, "last line", tc_json_string(tc_page_find_accused(result), "last_line"));
    }
    tc_doc_pair(pairs, "disk", tc_json_string(first, "disk"));
    tc_doc_pair(pairs, "evidence", tc_json_string(first, "file"));
    tc_doc_pair(pairs, "first bad", tc_json_string(json_object_get(result, "first_bad_decision"), "text"));
    if (!is_expected)
        add_repeat_block(pairs, result);
    tc_doc_add(root, TC_DOC_GAP, NULL);
}

static void add_story(struct tc_doc *root, const json_t *result)
{
    const json_t *waiting = json_object_get(json_object_get(result, "halt"), "waiting");
    tc_page_story(root, result, false);
    if (json_array_size(json_object_get(result, "story")) > 0 ||
        (tc_story_is_halt(result) && json_array_size(waiting) > 0))
        tc_doc_add(root, TC_DOC_GAP, NULL);
}

static void add_remarks(struct tc_doc *root, const json_t *result, bool has_breach)
{
    const json_t *validators = json_object_get(result, "validators");
    const char *sentence = tc_json_string(result, "sentence");
    struct tc_doc *pairs = tc_doc_pairs(root, LABEL_WIDTH);
    tc_page_warnings(pairs, "warning", result);
    add_each(pairs, "note", json_object_get(result, "notes"));
    tc_doc_pair(pairs, "power", tc_json_string(validators, "text"));
    if (has_breach)
        tc_doc_pair(pairs, "error", tc_json_string(result, "error"));
    if (has_breach || tc_json_integer(result, "exit") == 0)
        return;
    if (tc_json_is(result, "verdict", "error")) /* only the page has the lines of Lua's traceback */
        tc_doc_format(tc_doc_pair(pairs, "error", NULL), "%.*s", (int)strcspn(sentence, "\n"), sentence);
    else
        tc_doc_pair(pairs, "why", sentence);
    if (!has_nothing_judged(json_object_get(result, "oracles")))
        tc_doc_pair(pairs, "judged", tc_json_string(result, "judged"));
    add_repeat_block(pairs, result);
}

/* "PASS", and what the pass leaves out. */
static void add_pass(struct tc_doc *line, const json_t *result)
{
    const char *before = " with waivers: ";
    tc_doc_add(line, TC_DOC_STRONG, "PASS")->tone = TC_TONE_GOOD;
    TC_JSON_EACH (claim, json_object_get(result, "claims")) {
        if (!tc_json_true(claim, "waived"))
            continue;
        tc_doc_format(line, "%s%s", before, tc_json_string(claim, "name"));
        before = ", ";
    }
}

static void add_last_line(struct tc_doc *root, const json_t *result, const char *report_path)
{
    const int64_t exit_code = tc_json_integer(result, "exit");
    const uint64_t duration_ns = tc_json_ns(result, "duration_ns");
    struct tc_doc *line = tc_doc_add(root, TC_DOC_PARAGRAPH, NULL);
    if (exit_code == 0)
        add_pass(line, result);
    else if (exit_code == 3)
        tc_doc_status(line, TC_TONE_WARN, "INCONCLUSIVE");
    else if (exit_code == 130)
        tc_doc_status(line, TC_TONE_WARN, "INTERRUPTED");
    else
        tc_doc_status(line, TC_TONE_BAD, tc_json_is(result, "verdict", "error") ? "ERROR" : "FAIL");
    tc_doc_text(line, "  ");
    tc_buf_duration(tc_doc_buf(line), duration_ns == TC_NEVER_NS ? 0 : duration_ns);
    if (exit_code != 0)
        tc_doc_format(line, "   exit %lld", (long long)exit_code);
    if (report_path && *report_path)
        tc_doc_format(line, "   report %s", report_path);
}

static void add_lists(struct tc_doc *root, const json_t *result)
{
    const char *verdict = tc_json_string(result, "verdict");
    const bool has_breach = json_is_object(json_object_get(result, "first")) &&
                            (strcmp(verdict, "violated") == 0 || strcmp(verdict, "expected") == 0);
    tc_doc_add(root, TC_DOC_GAP, NULL);
    if (has_breach)
        add_breach(root, result);
    add_story(root, result);
    tc_page_steps(root, result, false);
    tc_page_claims(root, result);
    tc_page_oracles(root, result);
    tc_page_thresholds(root, result);
    tc_page_suspects(root, result);
    tc_doc_add(root, TC_DOC_GAP, NULL);
    add_remarks(root, result, has_breach);
}

void tc_terminal_write_steps(const json_t *result, bool color, struct tc_buf *out)
{
    struct tc_document document;
    struct tc_doc *root = tc_doc_begin(&document, NULL);
    tc_page_steps(root, result, true);
    tc_doc_name_replicas(root, tc_names_of(result));
    tc_doc_terminal(&document, color, out);
    tc_doc_free(&document);
}

void tc_terminal_write(const json_t *result, const char *report_path, bool color, bool verbose, struct tc_buf *out)
{
    struct tc_document document;
    struct tc_doc *root = tc_doc_begin(&document, NULL);
    if (verbose) {
        add_lists(root, result);
        tc_doc_name_replicas(root, tc_names_of(result));
    } else {
        TC_AUTO(tc_summary) summary = {0};
        tc_summary_of_run(&summary, result);
        tc_summary_terminal(root, &summary, TC_SUMMARY_LINES);
    }
    add_last_line(root, result, report_path);
    tc_doc_terminal(&document, color, out);
    tc_doc_free(&document);
}
