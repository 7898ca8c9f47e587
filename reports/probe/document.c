/* The document of `turncoat probe`. A page has the findings with their evidence first, and then all questions. A
 * terminal has a line for each question, in the order of the probes, and the evidence below that line. */
#include "probe.h"

#include "proxy/base/worlds.h"
#include "reports/document/idioms.h"
#include "reports/gate/untested.h"
#include "reports/page/blocks.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* These apply to a terminal. */
#define ANSWER_COLUMNS   14u
#define TEXT_COLUMNS_MAX 64u /* to which the texts of questions are padded */
#define EVIDENCE_LINES   8u
#define FOLDED_MIN       4u /* skipped questions that share a line */

static const char style[] =
    "section.finding{margin-top:40px}.finding h2 .pill{margin-left:10px}"
    ".finding .why{margin-top:12px}.finding .repeat{margin-top:18px}"
    ".evidence{padding-left:1.6em}.evidence li{font:13px/1.5 ui-monospace,Menlo,Consolas,'DejaVu Sans Mono',monospace}"
    ".evidence summary{color:var(--ink);margin:0;list-style:none}"
    ".evidence summary::after{content:' · fields';color:var(--info)}.evidence details{color:var(--muted)}"
    "#questions td:first-child{width:8.5em}#questions td:nth-child(2){width:46%}"
    "#questions h3{margin-top:28px}header .why{margin-bottom:22px}"
    "@media(max-width:640px){#questions td:nth-child(n){width:auto}}";

static enum tc_tone choose_tone(enum tc_answer answer)
{
    if (answer == TC_ANSWER_REFUSED)
        return TC_TONE_GOOD;
    if (answer == TC_ANSWER_SKIPPED)
        return TC_TONE_MUTE;
    return answer >= TC_ANSWER_ERROR ? TC_TONE_BAD : TC_TONE_WARN;
}

static void add_head(struct tc_doc *root, const json_t *result, const char *dir)
{
    const int code = (int)tc_json_integer(result, "exit");
    const json_t *notes = json_object_get(result, "notes");
    char detail[64];
    struct tc_doc *mast = tc_doc_mast(root);
    tc_doc_addf(mast, TC_DOC_SPAN, "probe %s", tc_json_string(result, "protocol"));
    tc_page_link_owners(mast, dir);
    tc_doc_add(mast, TC_DOC_TIME, tc_json_string(result, "started"));

    snprintf(detail, sizeof detail, "exit %d, after %.1f s", code, tc_json_number(result, "seconds"));
    const struct tc_headline verdict = {.tone = tc_page_tone(tc_json_string(result, "verdict")),
                                        .status = tc_json_string(result, "verdict"),
                                        .detail = detail,
                                        .title = tc_json_string(result, "sentence")};
    struct tc_doc *headline = tc_doc_page_headline(root, &verdict);
    struct tc_doc *pairs = tc_doc_pairs(headline, 0);
    tc_doc_pair(pairs, "Cluster", tc_json_string(result, "subject"));
    tc_doc_pair(pairs, "World", tc_world_label(tc_json_string(result, "world")));
    tc_doc_pair(pairs, "Seed", tc_json_string(result, "seed"));
    tc_doc_styled(headline, TC_DOC_PARAGRAPH, "note", tc_json_string(result, "error"));
    for (size_t i = 0; i < json_array_size(notes); i++)
        tc_doc_styled(headline, TC_DOC_PARAGRAPH, "note", json_string_value(json_array_get(notes, i)));
    tc_doc_add(headline, TC_DOC_COMMAND, tc_json_string(result, "command"));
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
        if (i >= EVIDENCE_LINES)
            item->formats = TC_PAGE;
    }
    if (json_array_size(lines) > EVIDENCE_LINES)
        tc_doc_format(tc_doc_line(pair, 0), "and %zu more", json_array_size(lines) - EVIDENCE_LINES);
}

/* Only the runs of findings have a page. */
static void add_run(struct tc_doc *pairs, const char *run, bool is_finding, const char *dir)
{
    struct tc_buf path = {0};
    if (!is_finding || !*run) {
        tc_doc_pair_as(pairs, NULL, "Run", run);
        return;
    }
    tc_buf_format(&path, "./%s/report.html", run);
    tc_doc_link(tc_doc_pair_as(pairs, NULL, "Run", NULL), tc_buf_get(&path),
                "its report, with the messages as a diagram");
    tc_doc_format(tc_doc_pair_as(pairs, "report:", NULL, NULL), "%s/%s/report.html", dir, run);
    tc_buf_free(&path);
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

/* `item` is a question, or a further finding of an oracle. */
static void add_details(struct tc_doc *parent, const json_t *item, enum tc_answer answer, const char *dir)
{
    const bool is_question = answer != TC_ANSWER_VIOLATED, is_finding = tc_answer_is_finding(answer);
    const char *during = tc_json_string(item, "during");
    struct tc_doc *pairs = tc_doc_pairs(parent, 9);
    pairs->indent = 6;
    tc_probe_add_place(item, tc_doc_buf(tc_doc_pair_as(pairs, NULL, "What happened", NULL)));
    tc_doc_pair_as(pairs, NULL, "During", during);
    if (!is_question)
        tc_doc_pair_as(pairs, "during:", NULL,
                       tc_json_true(item, "unprovoked") ? "normal operation, without a question" : during);
    tc_doc_pair_as(pairs, "reason:", "Reason", explain_reason(item));
    tc_doc_pair_as(pairs, "variant:", "Rules that allow this", tc_json_string(item, "variant"));
    tc_doc_pair_as(pairs, "control:", "Control",
                   tc_json_true(item, "confirmed") ? "with the same seed and no doubtful message, this does not happen"
                                                   : "");
    add_evidence(tc_doc_pair_as(pairs, is_finding ? "evidence:" : NULL, "Evidence", NULL), item);
    tc_doc_pair_as(pairs, is_question ? "oracle:" : NULL, "Oracle", tc_json_string(item, "violation"));
    tc_doc_pair_as(pairs, "because:", "Because", tc_json_string(item, "because"));
    add_run(pairs, tc_json_string(item, "run"), is_finding, dir);
    tc_doc_repeat(parent, pairs, "repeat:", tc_json_string(item, "repeat"));
}

static struct tc_doc *begin_finding(struct tc_doc *root, const char *title, enum tc_answer answer)
{
    struct tc_doc *section = tc_doc_section(root, NULL, title);
    section->formats = TC_PAGE;
    section->class = "finding";
    tc_doc_text(tc_doc_title(section), " ");
    tc_doc_status(tc_doc_title(section), choose_tone(answer), tc_answer_name(answer));
    return section;
}

static void add_findings(struct tc_doc *root, const json_t *result, const char *dir)
{
    const json_t *item;
    size_t i;
    json_array_foreach(json_object_get(result, "findings"), i, item)
    {
        const char *title = tc_json_true(item, "unprovoked") ? "Without any question" : "Found by an oracle";
        add_details(begin_finding(root, title, TC_ANSWER_VIOLATED), item, TC_ANSWER_VIOLATED, dir);
    }
    for (enum tc_answer answer = TC_ANSWERS - 1; answer >= TC_ANSWER_INCONCLUSIVE; answer--)
        json_array_foreach(json_object_get(result, "questions"), i, item)
        {
            if (tc_answer_of(item) == answer)
                add_details(begin_finding(root, tc_json_string(item, "text"), answer), item, answer, dir);
        }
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
           strcmp(tc_json_string(json_array_get(questions, end), "detail"), why) == 0 &&
           strcmp(tc_json_string(json_array_get(questions, end), "probe"), probe) == 0)
        end++;
    return end - first;
}

/* Adds the terminal's line of a question, and returns for how many questions it stands. */
static size_t add_line(struct tc_doc *section, const json_t *questions, size_t at, unsigned width)
{
    const json_t *question = json_array_get(questions, at);
    const size_t alike = count_alike(questions, at);
    struct tc_buf place = {0};
    struct tc_doc *line = begin_line(section, tc_answer_of(question));
    struct tc_doc *text = tc_doc_add(line, TC_DOC_SPAN, tc_json_string(question, "text"));
    text->width = width;
    tc_probe_add_place(question, &place);
    if (place.len > 0 && tc_answer_of(question) != TC_ANSWER_REFUSED)
        tc_doc_format(line, "   %s", tc_buf_get(&place));
    tc_buf_free(&place);
    if (alike < FOLDED_MIN)
        return 1;
    tc_doc_format(text, ", and %zu more", alike - 1);
    return alike;
}

static void add_row(struct tc_doc *table, const json_t *question)
{
    const enum tc_answer answer = tc_answer_of(question);
    struct tc_doc *row = tc_doc_row(table);
    tc_doc_status(tc_doc_cell(row, NULL), choose_tone(answer), tc_answer_name(answer));
    tc_doc_add(tc_doc_cell(row, tc_json_string(question, "text")), TC_DOC_SMALL, tc_json_string(question, "name"));
    tc_probe_add_place(question, tc_doc_buf(tc_doc_cell(row, NULL)));
}

static void add_questions(struct tc_doc *root, const json_t *questions, const char *dir)
{
    static const struct tc_column columns[] = {{.name = "answer"}, {.name = "question"}, {.name = "what happened"}};
    const unsigned width = measure_texts(questions);
    struct tc_doc *section = tc_doc_section(root, "questions", "Questions");
    struct tc_doc *lead =
        tc_doc_page_lead(section, "Each gives a correct replica a message that it should not act on. ");
    tc_doc_add(lead, TC_DOC_STRONG, "Refused");
    tc_doc_text(lead, ": it did not, and it did act on the genuine message that followed. ");
    tc_doc_add(lead, TC_DOC_STRONG, "Stuck");
    tc_doc_text(lead, ": it acted on neither.");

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

static void add_closing(struct tc_doc *terminal, const json_t *result, const char *dir)
{
    const int code = (int)tc_json_integer(result, "exit");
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
    tc_doc_add(tc_doc_pair(notes, "ended early", NULL), TC_DOC_LISTING, tc_json_string(result, "error"));
    tc_doc_add(terminal, TC_DOC_GAP, NULL);
    struct tc_doc *line = tc_doc_exit_line(terminal, code);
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
    add_head(root, result, dir);
    add_findings(root, result, dir);
    tc_doc_add(root, TC_DOC_GAP, NULL);
    add_questions(root, json_object_get(result, "questions"), dir);
    tc_untested_add_section(root, json_object_get(result, "untested"));
    add_closing(tc_doc_only(root, TC_TERMINAL), result, dir);
    if (!tc_probe_add_tests(root, result, dir))
        tc_doc_fail(root);
    tc_page_footer(root, TC_VERSION, (const char *[]){"result.json", "junit.xml", NULL});
}

void tc_probe_terminal(const json_t *result, const char *dir, bool color, struct tc_buf *out)
{
    struct tc_document document;
    describe_probe(&document, result, dir);
    tc_doc_terminal(&document, color, out);
    tc_doc_free(&document);
}

void tc_probe_page(const json_t *result, struct tc_buf *out)
{
    struct tc_document document;
    describe_probe(&document, result, "");
    tc_doc_page(&document, out);
    tc_doc_free(&document);
}

void tc_probe_junit(const json_t *result, const char *dir, struct tc_buf *out)
{
    struct tc_document document;
    describe_probe(&document, result, dir);
    tc_doc_junit(&document, out);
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
