/* The document of `turncoat probe`. A page has the findings with their evidence first, and then all questions. With
 * --verbose, a terminal has a line for each question, in the order of the probes, and the evidence below that line. */
#include "probe.h"

#include "proxy/base/worlds.h"
#include "reactions.h"
#include "reports/document/idioms.h"
#include "reports/document/names.h"
#include "reports/gate/untested.h"
#include "reports/page/blocks.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* These apply to a terminal. */
#define ANSWER_COLUMNS   14u
#define TEXT_COLUMNS_MAX 64u /* to which the texts of questions are padded */
#define SUMMARY_LINES    14u /* at most, so that the whole output fits a screen of 24 lines */
#define FOLDED_MIN       4u  /* skipped questions that share a line */

static const char style[] =
    "section.finding{margin-top:40px}.finding h2 .pill{margin-left:10px}"
    ".finding .why{margin-top:12px}.finding .repeat{margin-top:18px}"
    ".evidence{padding-left:1.6em}.evidence li{font:13px/1.5 ui-monospace,Menlo,Consolas,'DejaVu Sans Mono',monospace}"
    ".evidence summary{color:var(--ink);margin:0;list-style:none}"
    ".evidence summary::after{content:' · fields';color:var(--info)}.evidence details{color:var(--muted)}"
    "#questions td:first-child{width:8.5em}#questions td:nth-child(2){width:46%}"
    "#questions h3{margin-top:28px}#setup .why{margin-bottom:22px}"
    "@media(max-width:640px){#questions td:nth-child(n){width:auto}}";

static enum tc_tone choose_tone(enum tc_answer answer)
{
    if (answer == TC_ANSWER_REFUSED)
        return TC_TONE_GOOD;
    if (answer == TC_ANSWER_SKIPPED)
        return TC_TONE_MUTE;
    return answer >= TC_ANSWER_ERROR ? TC_TONE_BAD : TC_TONE_WARN;
}

static bool has_only_map(const json_t *result)
{
    return tc_reactions_of(result) && json_array_size(json_object_get(result, "questions")) == 0;
}

/* Returns as tc_probe_summarise does. */
static bool add_head(struct tc_doc *root, const json_t *result, const char *dir)
{
    const int code = (int)tc_json_integer(result, "exit");
    char detail[64];
    struct tc_doc *mast = tc_doc_mast(root);
    tc_doc_addf(mast, TC_DOC_SPAN, "probe %s", tc_json_string(result, "protocol"));
    tc_page_link_owners(mast, dir);
    tc_doc_add(mast, TC_DOC_TIME, tc_json_string(result, "started"));

    snprintf(detail, sizeof detail, "exit %d, after %.1f s", code, tc_json_number(result, "seconds"));
    TC_AUTO(tc_summary) summary = {0};
    const bool has_worst = tc_probe_summarise(result, &summary);
    const bool has_gaps = json_array_size(json_object_get(result, "untested")) > 0;
    const char *listing = has_only_map(result) ? "map" : "questions";
    tc_untested_add_head(root, &summary, detail, has_gaps ? "untested" : listing);
    return has_worst;
}

static void add_setup(struct tc_doc *root, const json_t *result)
{
    struct tc_doc *section = tc_doc_section(root, "setup", "What ran");
    struct tc_doc *pairs = tc_doc_pairs(section, 0);
    section->formats = TC_PAGE;
    tc_doc_pair(pairs, "Cluster", tc_json_string(result, "subject"));
    tc_doc_pair(pairs, "Assumed", tc_json_string(result, "assumed"));
    tc_doc_pair(pairs, "World", tc_world_label(tc_json_string(result, "world")));
    tc_doc_pair(pairs, "Seed", tc_json_string(result, "seed"));
    tc_doc_add(section, TC_DOC_COMMAND, tc_json_string(result, "command"));
    tc_doc_names_legend(section, tc_names_of(result));
}

/* The fields of a message follow the first `head` bytes and ": ". A page folds them, and a terminal leaves them out. */
static void add_evidence_line(struct tc_doc *item, const char *text, json_int_t head)
{
    const json_int_t gap = (json_int_t)strlen(": ");
    if (!text || head <= 0 || head >= (json_int_t)strlen(text) - gap) {
        tc_doc_text(item, text);
        return;
    }
    struct tc_doc *fold = tc_doc_addf(tc_doc_only(item, TC_PAGE), TC_DOC_FOLD, "%.*s", (int)head, text);
    tc_doc_text(fold, text + head + gap);
    tc_doc_format(tc_doc_only(item, TC_TERMINAL), "%.*s", (int)head, text);
}

static void add_evidence(struct tc_doc *pair, const json_t *question)
{
    const json_t *lines = json_object_get(question, "evidence"), *heads = json_object_get(question, "evidence_heads");
    struct tc_doc *list = tc_doc_styled(pair, TC_DOC_STEPS, "evidence", NULL);
    for (size_t i = 0; i < json_array_size(lines); i++) {
        struct tc_doc *item = tc_doc_add(list, TC_DOC_ITEM, NULL);
        add_evidence_line(item, json_string_value(json_array_get(lines, i)),
                          json_integer_value(json_array_get(heads, i)));
    }
}

/* Only the runs of findings have a page. */
static void add_run(struct tc_doc *pairs, const char *run, bool is_finding, const char *dir)
{
    TC_AUTO(tc_buf) path = {0};
    if (!is_finding || !*run) {
        tc_doc_pair_as(pairs, NULL, "Run", run);
        return;
    }
    tc_buf_format(&path, "./%s/report.html", run);
    tc_doc_link(tc_doc_pair_as(pairs, NULL, "Run", NULL), tc_buf_get(&path),
                "its report, with the messages as a diagram");
    tc_doc_format(tc_doc_pair_as(pairs, "report:", NULL, NULL), "%s/%s/report.html", dir, run);
}

static const char *explain_reason(const json_t *question)
{
    static const char *const texts[TC_REASONS + 1] = {
        [TC_REASON_TURNCOAT] = "turncoat: it could not stage this question, which says nothing about the replica",
        [TC_REASON_DESCRIPTION] = "description: the protocol file or the cluster file lacks a part, or does not fit",
        [TC_REASON_REPLICA] = "replica: it did not take a step that it took before, or that the rules expect",
        [TC_REASONS] = ""};
    return texts[tc_reason_of(question)];
}

/* The lines below a question, or below a further finding of an oracle, on a terminal. */
static void add_details(struct tc_doc *terminal, const json_t *item, enum tc_answer answer, const char *dir)
{
    struct tc_doc *pairs = tc_doc_pairs(terminal, 9);
    pairs->indent = 6;
    tc_doc_pair(pairs, "during:",
                tc_json_true(item, "unprovoked") ? "normal operation, without a question"
                                                 : tc_json_string(item, "during"));
    tc_doc_pair(pairs, "reason:", explain_reason(item));
    tc_doc_pair(pairs, "variant:", tc_json_string(item, "variant"));
    if (tc_json_true(item, "confirmed"))
        tc_doc_pair(pairs, "control:", "with the same seed and no invalid message, this does not happen");
    if (tc_answer_is_finding(answer))
        add_evidence(tc_doc_pair(pairs, "evidence:", NULL), item);
    if (answer != TC_ANSWER_VIOLATED)
        tc_doc_pair(pairs, "oracle:", tc_json_string(item, "violation"));
    tc_doc_pair(pairs, "because:", tc_json_string(item, "because"));
    add_run(pairs, tc_json_string(item, "run"), tc_answer_is_finding(answer), dir);
    tc_doc_pair(pairs, "repeat:", tc_json_string(item, "repeat"));
}

/* The section of a page about the same. `is_in_head`: the head of the page explains this item. */
static void add_finding(struct tc_doc *root, const json_t *result, const json_t *item, bool is_in_head, const char *dir)
{
    TC_AUTO(tc_summary) s = {0};
    tc_probe_explain(result, item, &s);
    const bool has_failed = s.outcome == TC_SUMMARY_FAILED;
    struct tc_doc *section = tc_doc_section(root, NULL, is_in_head ? "Details" : tc_buf_get(&s.headline));
    struct tc_doc *pairs = tc_doc_pairs(section, 0);
    section->formats = TC_PAGE;
    section->class = "finding";
    if (!is_in_head) {
        tc_doc_text(tc_doc_title(section), " ");
        tc_doc_status(tc_doc_title(section), tc_summary_tone(s.outcome), tc_summary_word(s.outcome));
        tc_doc_pair(pairs, "What happened", tc_buf_get(&s.happened));
        tc_doc_pair(pairs, has_failed ? "What to check" : "What to do", tc_buf_get(&s.check));
        tc_doc_repeat(section, pairs, "repeat", tc_json_string(item, "repeat"));
    }
    add_evidence(tc_doc_pair(pairs, "Evidence", NULL), item);
    if (tc_json_has(item, "answer"))
        tc_doc_pair(pairs, "Oracle", tc_json_string(item, "violation"));
    tc_doc_pair(pairs, "Because", tc_json_string(item, "because"));
    add_run(pairs, tc_json_string(item, "run"), has_failed, dir);
}

/* Begins a terminal's line with the answer, in capitals if it is a bad one. */
static struct tc_doc *begin_line(struct tc_doc *parent, enum tc_answer answer)
{
    char word[ANSWER_COLUMNS];
    snprintf(word, sizeof word, "%s", tc_answer_name(answer));
    for (char *at = word; answer >= TC_ANSWER_ERROR && *at; at++)
        *at = (char)toupper((unsigned char)*at);
    struct tc_doc *line = tc_doc_line(parent, 2);
    tc_doc_status(line, choose_tone(answer), word)->width = ANSWER_COLUMNS;
    return line;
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

/* Adds the terminal's line of a question, and returns for how many questions it stands. */
static size_t add_line(struct tc_doc *section, const json_t *questions, size_t at, unsigned width)
{
    const json_t *question = json_array_get(questions, at);
    const size_t alike = count_alike(questions, at);
    TC_AUTO(tc_buf) place = {0};
    struct tc_doc *line = begin_line(section, tc_answer_of(question));
    struct tc_doc *text = tc_doc_add(line, TC_DOC_SPAN, tc_json_string(question, "text"));
    text->width = width;
    tc_probe_add_place(question, &place);
    if (place.len > 0 && tc_answer_of(question) != TC_ANSWER_REFUSED)
        tc_doc_format(line, "   %s", tc_buf_get(&place));
    if (alike < FOLDED_MIN)
        return 1;
    tc_doc_format(text, ", and %zu more", alike - 1);
    return alike;
}

static void add_row(struct tc_doc *table, const json_t *question)
{
    const enum tc_answer answer = tc_answer_of(question);
    struct tc_doc *row = tc_doc_row(table);
    tc_doc_status(tc_doc_cell(row, NULL), choose_tone(answer), tc_answer_word(answer));
    tc_doc_add(tc_doc_cell(row, tc_json_string(question, "text")), TC_DOC_SMALL, tc_json_string(question, "name"));
    tc_probe_add_place(question, tc_doc_buf(tc_doc_cell(row, NULL)));
}

static void add_questions(struct tc_doc *root, const json_t *questions, const char *dir)
{
    static const struct tc_column columns[] = {{.name = "result"}, {.name = "question"}, {.name = "what happened"}};
    const unsigned width = measure_texts(questions);
    struct tc_doc *section = tc_doc_section(root, "questions", "Questions");
    tc_doc_page_lead(section,
                     "In each question, a correct replica receives an invalid message, or too few valid messages. "
                     "The question passes if the replica waits for the valid message that follows.");

    struct tc_doc *table = NULL;
    size_t next_line = 0;
    for (size_t i = 0; i < json_array_size(questions); i++) {
        const json_t *question = json_array_get(questions, i);
        const char *probe = tc_json_string(question, "probe");
        if (i == 0 || strcmp(probe, tc_json_string(json_array_get(questions, i - 1), "probe")) != 0) {
            tc_doc_add(section, TC_DOC_HEADING, probe);
            table = tc_doc_table(tc_doc_only(section, TC_PAGE), columns, sizeof columns / sizeof *columns);
        }
        add_row(table, question);
        if (i == next_line)
            next_line += add_line(section, questions, i, width);
        if (tc_answer_of(question) >= TC_ANSWER_INCONCLUSIVE)
            add_details(tc_doc_only(section, TC_TERMINAL), question, tc_answer_of(question), dir);
    }
}

static void add_remarks(struct tc_doc *terminal, const json_t *result, const char *dir)
{
    const json_t *item;
    size_t i;
    json_array_foreach(json_object_get(result, "findings"), i, item)
    {
        tc_doc_text(begin_line(terminal, TC_ANSWER_VIOLATED), tc_json_string(item, "violation"));
        add_details(terminal, item, TC_ANSWER_VIOLATED, dir);
    }
    struct tc_doc *notes = tc_doc_pairs(terminal, ANSWER_COLUMNS - 1);
    json_array_foreach(json_object_get(result, "notes"), i, item)
    {
        tc_doc_add(tc_doc_pair(notes, "note", NULL), TC_DOC_LISTING, json_string_value(item));
    }
    tc_doc_pair(notes, "note", tc_json_string(result, "assumed"));
    tc_doc_add(tc_doc_pair(notes, "ended early", NULL), TC_DOC_LISTING, tc_json_string(result, "error"));
    tc_doc_add(terminal, TC_DOC_GAP, NULL);
}

static void add_closing(struct tc_doc *root, const json_t *result)
{
    const int code = (int)tc_json_integer(result, "exit");
    const bool lacks_verdict = tc_summary_outcome(code) == TC_SUMMARY_INTERRUPTED && !tc_probe_has_findings(result);
    struct tc_doc *line =
        lacks_verdict ? tc_doc_verdict_line(root, TC_TONE_WARN, "INTERRUPTED") : tc_doc_exit_line(root, code);
    tc_doc_text(line, "  ");
    tc_buf_duration(tc_doc_buf(line), (uint64_t)(tc_json_number(result, "seconds") * 1e9));
    if (code != 0)
        tc_doc_format(line, "   exit %d", code);
    tc_doc_format(line, "   %s", tc_json_string(result, "sentence"));
    tc_untested_add_count(line, json_object_get(result, "untested"));
}

static void describe_probe(struct tc_document *document, const json_t *result, const char *dir)
{
    struct tc_doc *root = tc_doc_begin(document, "probe ");
    tc_doc_text(tc_doc_title(root), tc_json_string(result, "protocol"));
    tc_doc_style(root, style);
    const bool has_worst = add_head(root, result, dir);
    json_t *items = tc_probe_list_worst(result);
    tc_doc_add(root, TC_DOC_GAP, NULL);
    tc_reactions_add_changes(root, result, dir);
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        if (!tc_reactions_is_cell(item) && !tc_reactions_is_finding(item))
            add_finding(root, result, item, i == 0 && has_worst, dir);
    }
    json_decref(items);
    tc_reactions_add_map(root, result);
    if (!has_only_map(result))
        add_questions(root, json_object_get(result, "questions"), dir);
    tc_untested_add_section(root, json_object_get(result, "untested"));
    add_setup(root, result);
    add_remarks(tc_doc_only(root, TC_TERMINAL), result, dir);
    add_closing(root, result);
    tc_doc_name_replicas(root, tc_names_of(result));
    if (!tc_probe_add_tests(root, result, dir))
        tc_doc_fail(root);
    tc_page_footer(root, TC_VERSION, (const char *[]){"result.json", "junit.xml", NULL});
}

void tc_probe_terminal_summary(const json_t *result, bool color, struct tc_buf *out)
{
    struct tc_document document;
    TC_AUTO(tc_summary) summary = {0};
    struct tc_doc *root = tc_doc_begin(&document, NULL);
    tc_probe_summarise(result, &summary);
    tc_summary_terminal(root, &summary, SUMMARY_LINES);
    add_closing(root, result);
    tc_doc_terminal(&document, color, out);
    tc_doc_free(&document);
}

void tc_probe_terminal(const json_t *result, const char *dir, bool color, struct tc_buf *out)
{
    struct tc_document document;
    describe_probe(&document, result, dir);
    tc_doc_terminal(&document, color, out);
    tc_doc_free(&document);
}

void tc_probe_write(const json_t *result, const char *dir, tc_probe_writer *writer, struct tc_buf *out)
{
    struct tc_document document;
    describe_probe(&document, result, dir);
    writer(&document, out);
    tc_doc_free(&document);
}

int tc_probe_render(const json_t *result, const char *dir, const char *junit, struct tc_error *err)
{
    struct tc_document document;
    describe_probe(&document, result, dir);
    const int status = tc_doc_save_all(&document, dir, junit, err);
    tc_doc_free(&document);
    return status;
}
