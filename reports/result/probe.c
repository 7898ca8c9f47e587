/* What is particular to a probe: its summary, its questions, findings and cells as tests, and their sections. With
 * --verbose, a terminal has a line for each question, in the order of the probes, and the evidence below that line. */
#include "view.h"

#include "questions.h"
#include "reactions.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define FURTHER_SHOWN    3u   /* open answers that get a line of their own in the summary */
#define CELLS_MAX        100u /* that become tests */
#define CHANGES_SHOWN    50u  /* in full; the drawing marks all */
#define TEXT_COLUMNS_MAX 64u  /* to which a terminal pads the texts of questions */
#define FOLDED_MIN       4u   /* skipped questions that share a line there */

/* The findings, and the questions and cells that failed, ended in an error or are open: changes first, and then the
 * worst. Released by the caller. */
static json_t *list_worst(const json_t *result)
{
    const json_t *questions = json_object_get(result, "questions");
    json_t *list = json_array();
    tc_reactions_list(result, TC_SUMMARY_FAILED, list);
    for (enum tc_answer answer = TC_ANSWERS - 1; answer >= TC_ANSWER_INCONCLUSIVE; answer--) {
        if (answer == TC_ANSWER_VIOLATED)
            json_array_extend(list, json_object_get(result, "findings"));
        for (size_t i = 0; i < json_array_size(questions); i++)
            if (tc_answer_of(json_array_get(questions, i)) == answer)
                json_array_append(list, json_array_get(questions, i));
    }
    if (tc_summary_outcome(tc_result_exit_code(result)) != TC_SUMMARY_INTERRUPTED)
        tc_reactions_list(result, TC_SUMMARY_INCONCLUSIVE, list);
    return list;
}

/* ---- the summary ---- */

/* The items after the first that have its outcome, which is no failure. Those with its cause are only counted. */
static void add_further(const json_t *result, const json_t *items, struct tc_summary *s)
{
    const char *cause = tc_json_string(json_array_get(items, 0), "detail");
    size_t shown = 0, counted = 0;
    for (size_t i = 1; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const char *detail = tc_json_string(item, "detail");
        TC_AUTO(tc_summary) other = {0};
        tc_probe_explain(result, item, &other);
        if (other.outcome != s->outcome || strcmp(detail, cause) == 0 || shown++ >= FURTHER_SHOWN)
            counted += other.outcome == s->outcome;
        else if (tc_reactions_is_cell(item))
            tc_buf_add(tc_summary_entry(&s->also), tc_buf_get(&other.headline));
        else
            tc_buf_format(tc_summary_entry(&s->also), "%s: %s", tc_json_string(item, "name"), detail);
    }
    if (counted > 0)
        tc_buf_format(tc_summary_entry(&s->also), "%zu more%s", counted, shown == 0 ? ", for the same reason" : "");
}

static const char *find_detail(const json_t *result, enum tc_answer answer)
{
    const json_t *questions = json_object_get(result, "questions");
    for (size_t i = 0; i < json_array_size(questions); i++)
        if (tc_answer_of(json_array_get(questions, i)) == answer)
            return tc_json_string(json_array_get(questions, i), "detail");
    return "";
}

/* The command has ended early, or no question has failed or is open. */
static void add_plain_verdict(const json_t *result, struct tc_summary *s)
{
    const size_t passed = tc_probe_count(result, TC_ANSWER_REFUSED);
    if (s->outcome == TC_SUMMARY_INTERRUPTED) {
        tc_buf_add(&s->headline, "no question had failed when the probe was stopped");
    } else if (*tc_json_string(result, "error")) {
        tc_buf_add(&s->headline, "the probe ended before it had asked all questions");
        tc_buf_add(&s->happened, tc_json_string(result, "error"));
    } else if (tc_probe_count(result, TC_ANSWER_NOT_ASKED) > 0) {
        tc_buf_add(&s->headline, "not all questions could be asked");
        tc_buf_add(&s->happened, find_detail(result, TC_ANSWER_NOT_ASKED));
        tc_buf_add(&s->check, "Supply what is missing, or leave these questions out with --waive.");
    } else if (tc_probe_has_answers(result)) {
        if (passed > 0)
            tc_buf_format(&s->happened, "%zu question%s passed.", passed, passed == 1 ? "" : "s");
        if (tc_reactions_count_variants(result) > 0)
            tc_reactions_explain_pass(result, s);
        else
            tc_buf_add(&s->headline, "the replicas refused every invalid message that turncoat sent");
    } else if (tc_reactions_of(result)) {
        tc_buf_add(&s->headline, "no variant of any message could be tested on this cluster");
        tc_buf_add(&s->check, "Check that the cluster has load, and that turncoat can decode and sign its messages.");
    } else {
        tc_buf_add(&s->headline, "no question could be asked of this cluster");
        tc_buf_add(&s->happened, find_detail(result, TC_ANSWER_SKIPPED));
        tc_buf_add(&s->check, "Choose other probes or questions, or describe more messages in the protocol file.");
    }
}

static void add_caveats(const json_t *result, struct tc_summary *s)
{
    const json_t *notes = json_object_get(result, "notes");
    const size_t unasked = tc_probe_count(result, TC_ANSWER_NOT_ASKED);
    const size_t untested = unasked + tc_probe_count(result, TC_ANSWER_SKIPPED);
    if (untested > 0)
        tc_buf_format(&s->untested, "%zu question%s (--verbose says why)", untested, untested == 1 ? "" : "s");
    tc_reactions_add_unreached(result, &s->untested);
    tc_untested_summarise(result, s);
    tc_reactions_add_reminder(result, s->outcome == TC_SUMMARY_PASSED ? &s->check : &s->notes);
    tc_reactions_add_notes(result, &s->notes);
    if (s->outcome == TC_SUMMARY_FAILED && *tc_json_string(result, "error"))
        tc_buf_format(tc_summary_entry(&s->notes), "The probe ended early: %s", tc_json_string(result, "error"));
    for (size_t i = 0; i < json_array_size(notes); i++)
        if (json_is_string(json_array_get(notes, i)))
            tc_buf_add(tc_summary_entry(&s->notes), json_string_value(json_array_get(notes, i)));
}

/* The item that the finding was made from; NULL for a fork or crash that followed an answer. */
static const json_t *find_item(const json_t *items, const struct tc_found *found)
{
    const json_t *match = NULL;
    for (size_t i = 0; !match && i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        TC_AUTO(tc_buf) id = {0};
        tc_probe_add_id(item, &id);
        if (strcmp(tc_buf_get(&id), tc_buf_get(&found->id)) == 0 &&
            tc_json_is(item, "repeat", tc_buf_get(&found->repeat)))
            match = item;
    }
    return match;
}

/* The command that accepts a change is shown even if another finding is graver. */
static void add_gravest(const json_t *result, const json_t *items, const struct tc_found *found, struct tc_summary *s)
{
    const json_t *item = find_item(items, found), *first = json_array_get(items, 0);
    TC_AUTO(tc_summary) change = {0};
    if (item)
        tc_probe_explain(result, item, s);
    tc_summary_adopt(s, found);
    if (s->changed.len == 0 && tc_reactions_is_cell(first))
        tc_probe_explain(result, first, &change);
    if (change.changed.len > 0) {
        tc_buf_format(&s->changed, "%s. %s", tc_buf_get(&change.headline), tc_buf_get(&change.changed));
        tc_buf_add(&s->intended, tc_buf_get(&change.intended));
    }
}

static void summarise(const json_t *result, const char *dir, struct tc_summary *s)
{
    json_auto_t *items = list_worst(result);
    const json_t *worst = json_array_get(items, 0);
    const struct tc_found *gravest = tc_summary_lead(s);
    if (gravest) {
        add_gravest(result, items, gravest, s);
    } else if (worst && !*tc_json_string(result, "error")) {
        tc_probe_explain(result, worst, s);
        tc_buf_add(&s->repeat, tc_json_string(worst, "repeat"));
        add_further(result, items, s);
    } else {
        add_plain_verdict(result, s);
    }
    add_caveats(result, s);
}

/* ---- tests ---- */

static bool is_of_map(const json_t *item)
{
    return tc_reactions_is_cell(item) || tc_reactions_is_finding(item);
}

static enum tc_row_verdict judge_item(const json_t *result, const json_t *item)
{
    static const enum tc_row_verdict of_answers[TC_ANSWERS] = {
        [TC_ANSWER_SKIPPED] = TC_ROW_UNTESTED,  [TC_ANSWER_REFUSED] = TC_ROW_PASSED,
        [TC_ANSWER_NOT_ASKED] = TC_ROW_NOT_RUN, [TC_ANSWER_INCONCLUSIVE] = TC_ROW_INCONCLUSIVE,
        [TC_ANSWER_ERROR] = TC_ROW_ERROR,       [TC_ANSWER_VIOLATED] = TC_ROW_VIOLATED,
        [TC_ANSWER_STUCK] = TC_ROW_VIOLATED,    [TC_ANSWER_ACCEPTED] = TC_ROW_VIOLATED};
    static const enum tc_row_verdict of_map[] = {[TC_SUMMARY_PASSED] = TC_ROW_ALLOWED,
                                                 [TC_SUMMARY_FAILED] = TC_ROW_VIOLATED,
                                                 [TC_SUMMARY_INCONCLUSIVE] = TC_ROW_INCONCLUSIVE};
    if (is_of_map(item))
        return of_map[tc_reactions_judge(result, item)];
    return tc_json_has(item, "answer") ? of_answers[tc_answer_of(item)] : TC_ROW_VIOLATED;
}

static void set_facts(const json_t *item, json_t *facts)
{
    static const char *const reasons[TC_REASONS + 1] = {
        [TC_REASON_TURNCOAT] = "turncoat: it could not stage this question, which says nothing about the replica",
        [TC_REASON_DESCRIPTION] = "description: the protocol file or the cluster file lacks a part, or does not fit",
        [TC_REASON_REPLICA] = "replica: it did not take a step that it took before, or that the rules expect"};
    tc_json_set_text(facts, "during",
                     tc_json_true(item, "unprovoked") ? "normal operation, without a question"
                                                      : tc_json_string(item, "during"));
    tc_json_set_text(facts, "reason", reasons[tc_reason_of(item)]);
    tc_json_set_text(facts, "variant", tc_json_string(item, "variant"));
    if (tc_json_true(item, "confirmed"))
        tc_json_set_text(facts, "control", "with the same seed and no invalid message, this does not happen");
    if (tc_json_has(item, "answer"))
        tc_json_set_text(facts, "oracle", tc_json_string(item, "violation"));
}

/* An item as a run, which the caller releases. Only the runs of findings have a page. */
static json_t *describe_item(const struct tc_view *view, const json_t *item)
{
    static const char *const copied[] = {"because", "repeat", "evidence", "evidence_heads"};
    const enum tc_row_verdict verdict = judge_item(view->result, item);
    TC_AUTO(tc_summary) summary = {0};
    TC_AUTO(tc_buf) text = {0}, place = {0}, id = {0};
    json_t *run = tc_row_make_run(verdict, tc_json_string(item, "violation"));
    tc_probe_explain(view->result, item, &summary);
    tc_result_store_summary(run, &summary);
    for (size_t i = 0; i < sizeof copied / sizeof *copied; i++)
        json_object_set(run, copied[i], json_object_get(item, copied[i]));
    if (is_of_map(item)) {
        tc_reactions_describe(view->result, item, run);
    } else if (tc_json_has(item, "answer")) {
        tc_probe_add_sentence(item, &text);
        tc_probe_add_place(item, &place);
        tc_json_set_text(run, "finding", tc_json_string(item, "answer"));
        tc_json_set_text(run, "text", tc_buf_get(&text));
        tc_json_set_text(run, "place", tc_buf_get(&place));
    }
    if (!is_of_map(item))
        set_facts(item, json_object_get(run, "facts"));
    if (verdict == TC_ROW_VIOLATED)
        tc_probe_add_id(item, &id);
    tc_json_set_text(run, "id", tc_buf_get(&id));
    if ((verdict == TC_ROW_VIOLATED || verdict == TC_ROW_ALLOWED) && *tc_json_string(item, "run"))
        tc_json_set(run, "directory", json_sprintf("%s/%s", view->dir, tc_json_string(item, "run")));
    else
        tc_json_set_text(json_object_get(run, "facts"), "run", tc_json_string(item, "run"));
    if (*tc_json_string(item, "attack"))
        tc_json_set(run, "attack", json_sprintf("%s/%s", view->dir, tc_json_string(item, "attack")));
    return run;
}

static void add_map_test(struct tc_view *view, const json_t *item)
{
    TC_AUTO(tc_buf) name = {0};
    tc_reactions_add_name(item, &name);
    tc_row_add_run(tc_row_add(view, "reactions/%s", tc_buf_get(&name)), describe_item(view, item));
}

/* The cells that did not pass are tests. If there are none, one test stands for the map. */
static void list_map(struct tc_view *view)
{
    const json_t *result = view->result, *findings = tc_reactions_findings(result);
    json_auto_t *items = json_array();
    size_t cells = 0;
    tc_reactions_list(result, TC_SUMMARY_FAILED, items);
    tc_reactions_list(result, TC_SUMMARY_INCONCLUSIVE, items);
    for (size_t i = 0; i < json_array_size(items); i++)
        if (tc_reactions_is_cell(json_array_get(items, i)) && cells++ < CELLS_MAX)
            add_map_test(view, json_array_get(items, i));
    if (cells > CELLS_MAX)
        tc_remark_add(&view->remarks, TC_REMARK_NOTE, NULL, "%zu more cells are changed or open; the map has them",
                      cells - CELLS_MAX);
    for (size_t i = 0; i < json_array_size(findings); i++)
        add_map_test(view, json_array_get(findings, i));
    if (cells > 0)
        return;
    enum tc_row_verdict verdict = tc_reactions_count_variants(result) > 0 ? TC_ROW_PASSED : TC_ROW_UNTESTED;
    if (*tc_json_string(result, "error"))
        verdict = TC_ROW_NOT_RUN;
    tc_row_add_run(tc_row_add(view, "reactions"), tc_row_make_run(verdict, tc_json_string(result, "sentence")));
}

static void list_remarks(const json_t *result, json_t **remarks)
{
    struct tc_buf text = {0};
    tc_reactions_add_reminder(result, &text);
    if (text.len > 0)
        tc_remark_add(remarks, TC_REMARK_RECORDED, "map", "%s", tc_buf_get(&text));
    tc_buf_free(&text);
    tc_reactions_add_unreached(result, &text);
    for (char *rest = text.data; rest;) {
        const char *gap = strsep(&rest, "\n");
        tc_remark_add(remarks, TC_REMARK_GAP, gap, "%s", gap);
    }
    tc_buf_free(&text);
    tc_reactions_add_notes(result, &text);
    tc_remark_add_lines(remarks, TC_REMARK_MAP, &text);
    if (*tc_json_string(result, "assumed"))
        tc_remark_add(remarks, TC_REMARK_NOTE, NULL, "%s", tc_json_string(result, "assumed"));
    if (*tc_json_string(result, "error"))
        tc_remark_add(remarks, TC_REMARK_NOTE, NULL, "The probe ended early: %s", tc_json_string(result, "error"));
}

static void list_tests(struct tc_view *view)
{
    const json_t *questions = json_object_get(view->result, "questions");
    const json_t *findings = json_object_get(view->result, "findings");
    json_auto_t *skipped = json_object();
    if (tc_reactions_of(view->result))
        list_map(view);
    for (size_t i = 0; i < json_array_size(findings); i++) {
        const json_t *item = json_array_get(findings, i);
        const bool has_rule = *tc_json_string(item, "rule");
        json_t *test = tc_row_add(view, "oracle %s%s%s", tc_json_string(item, "oracle"), has_rule ? ", " : "",
                                  has_rule ? tc_json_string(item, "because") : "");
        tc_row_add_run(test, describe_item(view, item));
    }
    for (size_t i = 0; i < json_array_size(questions); i++) {
        const json_t *item = json_array_get(questions, i);
        const char *name = tc_json_string(item, "name");
        json_t *test = tc_row_add(view, "%s/%s", tc_json_string(item, "probe"), name);
        tc_json_set_text(test, "title", tc_json_string(item, "text"));
        tc_json_set_text(test, "part", name);
        tc_row_add_run(test, describe_item(view, item));
        if (tc_json_true(item, "waived"))
            tc_remark_add(&view->remarks, TC_REMARK_WAIVED, name, "question %s", name);
        else if (tc_answer_of(item) == TC_ANSWER_SKIPPED)
            tc_set_add(skipped, name, NULL);
    }
    TC_AUTO(tc_buf) names = {0};
    tc_set_add_keys(skipped, SIZE_MAX, false, &names);
    if (names.len > 0)
        tc_remark_add(&view->remarks, TC_REMARK_NOTE, NULL, "skipped, as the probe's page explains: %s", names.data);
    list_remarks(view->result, &view->remarks);
}

/* ---- sections ---- */

/* Begins a terminal's line with the answer, in capitals if it is a bad one. */
static struct tc_doc *begin_line(struct tc_doc *parent, enum tc_answer answer, const json_t *run)
{
    char word[TC_VIEW_WORD_COLUMNS];
    (void)snprintf(word, sizeof word, "%s", tc_answer_name(answer));
    for (char *at = word; answer >= TC_ANSWER_ERROR && *at; at++)
        *at = (char)toupper((unsigned char)*at);
    return tc_view_begin_line(parent, tc_row_tone(run), word);
}

/* The characters of the longest text that something follows, not counting very long ones. */
static unsigned measure_texts(const json_t *questions)
{
    unsigned most = 0;
    for (size_t i = 0; i < json_array_size(questions); i++) {
        const json_t *question = json_array_get(questions, i);
        unsigned columns = 0;
        for (const char *at = tc_json_string(question, "text"); *at; at++)
            columns += ((unsigned char)*at & 0xc0u) != 0x80u;
        if (tc_answer_of(question) != TC_ANSWER_REFUSED && columns > most && columns <= TEXT_COLUMNS_MAX)
            most = columns;
    }
    return most;
}

/* How many questions from `first` on were skipped for one reason. */
static size_t count_alike(const json_t *questions, size_t first)
{
    const char *why = tc_json_string(json_array_get(questions, first), "detail");
    const char *probe = tc_json_string(json_array_get(questions, first), "probe");
    size_t end = first;
    while (end < json_array_size(questions) && tc_answer_of(json_array_get(questions, end)) == TC_ANSWER_SKIPPED &&
           tc_json_is(json_array_get(questions, end), "detail", why) &&
           tc_json_is(json_array_get(questions, end), "probe", probe))
        end++;
    return end - first;
}

static void add_questions(struct tc_doc *terminal, const struct tc_view *view)
{
    const json_t *questions = json_object_get(view->result, "questions");
    const unsigned width = measure_texts(questions);
    for (size_t i = 0; i < json_array_size(questions); i++) {
        const json_t *question = json_array_get(questions, i);
        const enum tc_answer answer = tc_answer_of(question);
        const size_t alike = count_alike(questions, i);
        json_auto_t *run = describe_item(view, question);
        if (i == 0 || !tc_json_is(json_array_get(questions, i - 1), "probe", tc_json_string(question, "probe")))
            tc_doc_add(terminal, TC_DOC_HEADING, tc_json_string(question, "probe"));
        struct tc_doc *line = begin_line(terminal, answer, run);
        struct tc_doc *text = tc_doc_add(line, TC_DOC_SPAN, tc_json_string(question, "text"));
        text->width = width;
        if (tc_json_has(run, "place") && answer != TC_ANSWER_REFUSED)
            tc_doc_format(line, "   %s", tc_json_string(run, "place"));
        if (answer >= TC_ANSWER_INCONCLUSIVE)
            tc_view_add_facts(terminal, view, run);
        if (alike >= FOLDED_MIN) {
            tc_doc_format(text, ", and %zu more", alike - 1);
            i += alike - 1;
        }
    }
}

/* A question has its line on a terminal already. */
static void add_item(struct tc_doc *root, const struct tc_view *view, const json_t *item)
{
    json_auto_t *run = describe_item(view, item);
    const char *headline = tc_json_string(json_object_get(run, "summary"), "headline");
    const char *word = tc_reactions_is_finding(item) ? "found" : "changed";
    if (tc_reactions_is_finding(item) && !tc_row_fails(run))
        word = tc_json_true(item, "waived") ? "waived" : "beyond f";
    if (is_of_map(item))
        tc_doc_text(tc_view_begin_line(root, tc_row_tone(run), word), tc_json_string(run, "text"));
    else if (!tc_json_has(item, "answer"))
        tc_doc_text(begin_line(root, TC_ANSWER_VIOLATED, run), tc_json_string(item, "violation"));
    struct tc_doc *section = tc_view_explain(root, view, headline, run);
    if (!is_of_map(item) && tc_json_has(item, "answer"))
        section->formats = TC_PAGE;
}

static void add_sections(struct tc_doc *root, const struct tc_view *view)
{
    json_auto_t *items = list_worst(view->result);
    size_t changes = 0;
    add_questions(tc_doc_only(root, TC_TERMINAL), view);
    tc_reactions_list(view->result, TC_SUMMARY_PASSED, items);
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        if (!tc_reactions_is_cell(item) || (tc_cell_status_of(item) == TC_CELL_CHANGED && changes++ < CHANGES_SHOWN))
            add_item(root, view, item);
    }
    if (changes > CHANGES_SHOWN)
        tc_doc_format(tc_doc_line(root, 2), "The map in the report marks all %zu changes.", changes);
    tc_reactions_add_map(root, view->result);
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
