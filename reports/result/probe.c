/* What is particular to a probe: its summary, its items as tests, and their sections. */
#include "probe.h"

#include "view.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define FURTHER_SHOWN 3u   /* open answers that get a line of their own in the summary */
#define CELLS_MAX     100u /* that become tests */

static void add_name(const json_t *item, struct tc_buf *out)
{
    const bool has_rule = *tc_json_string(item, "rule");
    if (tc_item_kind(item) == TC_ITEM_VIOLATION)
        tc_buf_format(out, "oracle %s%s%s", tc_json_string(item, "oracle"), has_rule ? ", " : "",
                      has_rule ? tc_json_string(item, "because") : "");
    else
        tc_buf_format(out, "%s/%s", tc_json_has(item, "scene") ? "reactions" : tc_json_string(item, "probe"),
                      tc_json_string(item, tc_item_kind(item) == TC_ITEM_CELL ? "scene" : "name"));
    for (const char *const *key = (const char *[]){"type", "field", "variant", NULL}; *key; key++)
        if (tc_item_kind(item) == TC_ITEM_CELL && !tc_json_is(item, *key, "-"))
            tc_buf_format(out, " %s", tc_json_string(item, *key));
}

/* ---- the summary ---- */

/* The command that accepts a change is shown even if another finding is graver. */
static void add_gravest(const json_t *result, const struct tc_found *found, struct tc_summary *s)
{
    json_auto_t *items = tc_probe_list(result, TC_ROW_VIOLATED);
    TC_AUTO(tc_summary) first = {0};
    TC_JSON_EACH (item, items) {
        TC_AUTO(tc_buf) id = {0};
        if (s->headline.len == 0 && strcmp(tc_item_write_id(item, &id), tc_buf_get(&found->id)) == 0 &&
            tc_json_is(item, "repeat", tc_buf_get(&found->repeat)))
            tc_item_explain(result, item, s);
    }
    tc_summary_adopt(s, found);
    tc_item_explain(result, json_array_get(items, 0), &first);
    if (s->changed.len == 0 && first.changed.len > 0) {
        tc_buf_format(&s->changed, "%s. %s", tc_buf_get(&first.headline), tc_buf_get(&first.changed));
        tc_buf_add(&s->intended, tc_buf_get(&first.intended));
    }
}

/* Explains the first item with this verdict, and names some that have other causes. False: there is none. */
static bool add_open(const json_t *result, enum tc_row_verdict verdict, struct tc_summary *s)
{
    json_auto_t *items = tc_probe_list(result, verdict);
    const json_t *first = json_array_get(items, 0);
    size_t shown = 1;
    if (!first)
        return false;
    tc_item_explain(result, first, s);
    tc_buf_add(&s->repeat, tc_json_string(first, "repeat"));
    for (size_t i = 1; i < json_array_size(items) && shown <= FURTHER_SHOWN; i++) {
        const char *detail = tc_json_string(json_array_get(items, i), "detail");
        if (tc_json_is(first, "detail", detail))
            continue;
        add_name(json_array_get(items, i), tc_summary_entry(&s->also));
        tc_buf_format(&s->also, ": %s", detail);
        shown++;
    }
    if (json_array_size(items) > shown)
        tc_buf_format(tc_summary_entry(&s->also), "%zu more", json_array_size(items) - shown);
    return true;
}

/* No item has failed or is open. */
static void add_plain_verdict(const json_t *result, struct tc_summary *s)
{
    const json_t *questions = json_object_get(result, "questions"), *map = json_object_get(result, "reactions");
    const json_t *unasked = tc_json_find(questions, "answer", "not asked");
    if (unasked) {
        tc_buf_add(&s->headline, "not all questions could be asked");
        tc_buf_add(&s->happened, tc_json_string(unasked, "detail"));
        tc_buf_add(&s->check, "Supply what is missing, or leave these questions out with --waive.");
    } else if (!tc_probe_has_answers(result)) {
        tc_buf_format(&s->headline, "no %s could be tested on this cluster",
                      map ? "variant of any message" : "question");
        tc_buf_add(&s->happened, tc_json_string(json_array_get(questions, 0), "detail"));
        tc_buf_add(&s->check,
                   map ? "Check that the cluster has load, and that turncoat can decode and sign its messages."
                       : "Choose other probes or questions, or describe more messages in the protocol file.");
    } else if (tc_probe_count_variants(result) == 0) {
        tc_buf_add(&s->headline, "the replicas refused every invalid message that turncoat sent");
    } else if (!tc_json_true(map, "compared")) {
        tc_buf_add(&s->headline, "turncoat learned how the replicas react, and had no map to compare that with");
    } else if (tc_json_true(map, "written")) {
        tc_buf_add(&s->headline, "the map was updated");
    } else if (tc_json_true(map, "updates")) {
        tc_buf_add(&s->headline, "the merge of the shards will update the map");
    } else {
        tc_buf_format(&s->headline, "the replicas react as %s says",
                      tc_json_string(map, tc_json_has(map, "against") ? "against" : "file"));
    }
}

static void add_caveats(const json_t *result, struct tc_summary *s)
{
    const size_t untested = tc_probe_count(result, TC_ROW_NOT_RUN) + tc_probe_count(result, TC_ROW_UNTESTED);
    json_auto_t *remarks = NULL;
    if (untested > 0)
        tc_buf_format(&s->untested, "%zu question%s (--verbose says why)", untested, untested == 1 ? "" : "s");
    tc_probe_remark_map(result, &remarks);
    TC_JSON_EACH (remark, remarks) {
        struct tc_buf *text = tc_json_is(remark, "kind", TC_REMARK_GAP) ? &s->untested : &s->notes;
        if (tc_json_is(remark, "kind", TC_REMARK_RECORDED) && s->outcome == TC_SUMMARY_PASSED)
            text = &s->check;
        tc_buf_add(tc_summary_entry(text), tc_json_string(remark, "text"));
    }
    tc_untested_summarise(result, s);
    if (s->outcome == TC_SUMMARY_FAILED && *tc_json_string(result, "error"))
        tc_buf_format(tc_summary_entry(&s->notes), "The probe ended early: %s", tc_json_string(result, "error"));
    TC_JSON_EACH (note, json_object_get(result, "notes"))
        if (json_is_string(note))
            tc_buf_add(tc_summary_entry(&s->notes), json_string_value(note));
}

static void summarise(const json_t *result, const char *dir, struct tc_summary *s)
{
    const struct tc_found *gravest = tc_summary_lead(s);
    if (gravest) {
        add_gravest(result, gravest, s);
    } else if (s->outcome == TC_SUMMARY_INTERRUPTED || *tc_json_string(result, "error")) {
        tc_buf_add(&s->headline, "the probe ended before it had asked all questions");
        tc_buf_add(&s->happened, s->outcome == TC_SUMMARY_INTERRUPTED ? "" : tc_json_string(result, "error"));
    } else if (!add_open(result, TC_ROW_ERROR, s) && !add_open(result, TC_ROW_INCONCLUSIVE, s)) {
        add_plain_verdict(result, s);
    }
    add_caveats(result, s);
}

/* ---- tests ---- */

/* An item as a run, which the caller releases. Only the runs of findings have a page. */
static json_t *describe_item(const struct tc_view *view, const json_t *item)
{
    const enum tc_row_verdict verdict = tc_item_verdict(view->result, item);
    json_t *run = tc_row_make_run(verdict, NULL), *facts = json_object_get(run, "facts");
    TC_AUTO(tc_summary) summary = {0};
    TC_AUTO(tc_buf) id = {0};
    tc_item_describe(view->result, item, run);
    if (verdict > TC_ROW_UNTESTED && verdict != TC_ROW_NOT_RUN)
        tc_item_explain(view->result, item, &summary);
    tc_result_store_summary(run, &summary);
    tc_json_share(run, item, "because evidence evidence_heads");
    tc_json_set_text(facts, "during",
                     tc_json_true(item, "unprovoked") ? "normal operation" : tc_json_string(item, "during"));
    if (tc_item_kind(item) == TC_ITEM_QUESTION) {
        tc_json_set_text(facts, "reason", tc_json_string(item, "reason"));
        tc_json_set_text(facts, "variant", tc_json_string(item, "variant"));
        tc_json_set_text(facts, "oracle", tc_json_string(item, "violation"));
    }
    if (verdict == TC_ROW_VIOLATED)
        tc_json_set_text(run, "id", tc_item_write_id(item, &id));
    if ((verdict == TC_ROW_VIOLATED || verdict == TC_ROW_ALLOWED) && *tc_json_string(item, "run"))
        tc_json_set(run, "directory", json_sprintf("%s/%s", view->dir, tc_json_string(item, "run")));
    else
        tc_json_set_text(facts, "run", tc_json_string(item, "run"));
    if (*tc_json_string(item, "attack"))
        tc_json_set(run, "attack", json_sprintf("%s/%s", view->dir, tc_json_string(item, "attack")));
    return run;
}

static void add_test(struct tc_view *view, const json_t *item, json_t *skipped)
{
    const char *name = tc_json_string(item, "name");
    TC_AUTO(tc_buf) whole = {0};
    add_name(item, &whole);
    json_t *test = tc_row_add(view, "%s", tc_buf_get(&whole));
    tc_row_add_run(test, describe_item(view, item));
    if (tc_item_kind(item) != TC_ITEM_QUESTION)
        return;
    tc_json_set_text(test, "title", tc_json_string(item, "text"));
    tc_json_set_text(test, "part", name);
    if (tc_json_true(item, "waived"))
        tc_remark_add(&view->remarks, TC_REMARK_WAIVED, name, "question %s", name);
    else if (tc_row_verdict(test) == TC_ROW_UNTESTED)
        tc_set_add(skipped, name, NULL);
}

/* If no cell is a test, one test stands for the map. */
static void list_tests(struct tc_view *view)
{
    const json_t *result = view->result;
    const char *error = tc_json_string(result, "error");
    json_auto_t *items = tc_probe_list(result, TC_ROW_VERDICTS), *skipped = json_object();
    TC_AUTO(tc_buf) names = {0};
    size_t cells = 0;
    TC_JSON_EACH (item, items)
        if (tc_item_kind(item) != TC_ITEM_CELL || cells++ < CELLS_MAX)
            add_test(view, item, skipped);
    if (cells == 0 && tc_json_has(result, "reactions")) {
        const enum tc_row_verdict verdict = tc_probe_count_variants(result) > 0 ? TC_ROW_PASSED : TC_ROW_UNTESTED;
        tc_row_add_run(tc_row_add(view, "reactions"),
                       tc_row_make_run(*error ? TC_ROW_NOT_RUN : verdict, tc_json_string(result, "sentence")));
    }
    if (cells > CELLS_MAX)
        tc_remark_add(&view->remarks, TC_REMARK_NOTE, NULL, "%zu more cells are changed or open; the map has them",
                      cells - CELLS_MAX);
    tc_set_add_keys(skipped, SIZE_MAX, false, &names);
    if (names.len > 0)
        tc_remark_add(&view->remarks, TC_REMARK_NOTE, NULL, "skipped, as the probe's page explains: %s", names.data);
    tc_probe_remark_map(result, &view->remarks);
    if (*tc_json_string(result, "assumed"))
        tc_remark_add(&view->remarks, TC_REMARK_NOTE, NULL, "%s", tc_json_string(result, "assumed"));
    if (*error)
        tc_remark_add(&view->remarks, TC_REMARK_NOTE, NULL, "The probe ended early: %s", error);
}

/* ---- sections ---- */

/* A terminal has a line for each test. That of a question begins with the answer, in capitals if it is a bad one. */
static void add_section(struct tc_doc *root, const struct tc_view *view, const json_t *test)
{
    const json_t *run = json_array_get(json_object_get(test, "results"), 0);
    const char *headline = tc_json_string(json_object_get(run, "summary"), "headline");
    const bool is_question = tc_json_has(test, "title");
    char word[TC_VIEW_WORD_COLUMNS];
    (void)snprintf(word, sizeof word, "%s", tc_json_string(run, is_question ? "finding" : "verdict"));
    for (char *at = word; tc_row_verdict(run) >= TC_ROW_ERROR && *at; at++)
        *at = (char)toupper((unsigned char)*at);
    struct tc_doc *line = tc_view_begin_line(root, tc_row_tone(run), word);
    tc_doc_text(line, is_question ? tc_json_string(test, "title") : tc_json_string(run, "text"));
    if (tc_json_has(run, "place") && tc_row_verdict(run) != TC_ROW_PASSED)
        tc_doc_format(line, "   %s", tc_json_string(run, "place"));
    if (*headline && !tc_json_is(run, "finding", "open"))
        tc_view_explain(root, view, headline, run);
}

static void add_sections(struct tc_doc *root, const struct tc_view *view)
{
    TC_JSON_EACH (test, view->tests)
        add_section(root, view, test);
    tc_probe_add_map(root, view->result);
    tc_view_add_tests(root, view, "Questions",
                      "In each question, a correct replica receives an invalid message, or too few valid messages. "
                      "The question passes if the replica waits for the valid message that follows.");
}

const struct tc_result_kind tc_result_probe = {
    .key = "questions",
    .command = "probe",
    .suite = "",
    .summary_lines = 14,
    .list_findings = tc_found_of_probe,
    .summarise = summarise,
    .list_tests = list_tests,
    .add_sections = add_sections,
};
