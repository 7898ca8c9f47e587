/* The table of `turncoat probe`: a line for each question, in the order of the probes; below a finding its evidence. */
#include "probe.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define ANSWER_COLUMNS   14
#define TEXT_COLUMNS_MAX 64 /* to which the texts of questions are padded */
#define EVIDENCE_LINES   8
#define FOLDED_MIN       4 /* skipped questions that share a line */

struct table {
    struct tc_buf *out;
    const char *dir;
    bool color;
    size_t text_columns;
};

static const char *choose_color(enum tc_answer answer)
{
    return answer >= TC_ANSWER_ERROR     ? "\033[1;31m"
           : answer == TC_ANSWER_REFUSED ? "\033[32m"
           : answer == TC_ANSWER_SKIPPED ? "\033[2m"
                                         : "\033[33m";
}

static size_t count_columns(const char *text)
{
    size_t count = 0;
    for (; *text; text++)
        count += ((unsigned char)*text & 0xc0u) != 0x80u;
    return count;
}

static void add_padding(struct table *t, const char *text, size_t columns)
{
    const size_t used = count_columns(text);
    tc_buf_format(t->out, "%*s", used < columns ? (int)(columns - used) : 0, "");
}

static void add_painted(struct table *t, const char *color, const char *word, size_t columns)
{
    tc_buf_format(t->out, "%s%s%s", t->color ? color : "", word, t->color ? "\033[0m" : "");
    add_padding(t, word, columns);
}

static void add_answer(struct table *t, enum tc_answer answer)
{
    char word[ANSWER_COLUMNS];
    snprintf(word, sizeof word, "%s", tc_answer_name(answer));
    for (char *at = word; answer >= TC_ANSWER_ERROR && *at; at++)
        *at = (char)toupper((unsigned char)*at);
    tc_buf_add(t->out, "  ");
    add_painted(t, choose_color(answer), word, ANSWER_COLUMNS);
}

/* A line below a question, with at most `len_max` bytes of the text; nothing if that is "". */
static void add_labelled(struct table *t, const char *label, const char *text, size_t len_max)
{
    const size_t whole = strlen(text), len = whole < len_max ? whole : len_max;
    if (len == 0)
        return;
    tc_buf_add(t->out, "      ");
    add_painted(t, "\033[2m", label, ANSWER_COLUMNS - 4);
    tc_buf_escape_bytes(t->out, TC_ESCAPE_TERMINAL, text, len);
    tc_buf_add(t->out, "\n");
}

static void add_evidence(struct table *t, const json_t *lines)
{
    char more[48];
    for (size_t i = 0; i < json_array_size(lines) && i < EVIDENCE_LINES; i++) {
        const char *line = json_string_value(json_array_get(lines, i));
        add_labelled(t, i == 0 ? "evidence:" : "", line ? line : "", line ? tc_probe_measure_head(line) : 0);
    }
    snprintf(more, sizeof more, "and %zu more", json_array_size(lines) - EVIDENCE_LINES);
    add_labelled(t, "", json_array_size(lines) > EVIDENCE_LINES ? more : "", SIZE_MAX);
}

/* What questions and further findings have in common. */
static void add_origin(struct table *t, const json_t *item, bool has_page)
{
    char path[1024];
    snprintf(path, sizeof path, "%s/%s/report.html", t->dir, tc_json_string(item, "run"));
    add_labelled(t, "because:", tc_json_string(item, "because"), SIZE_MAX);
    add_labelled(t, "report:", has_page && tc_json_has(item, "run") ? path : "", SIZE_MAX);
    add_labelled(t, "repeat:", tc_json_string(item, "repeat"), SIZE_MAX);
}

static void add_question(struct table *t, const json_t *question)
{
    const enum tc_answer answer = tc_answer_of(question);
    struct tc_buf place = {0};
    add_answer(t, answer);
    tc_buf_escape(t->out, TC_ESCAPE_TERMINAL, tc_json_string(question, "text"));
    if (answer != TC_ANSWER_REFUSED)
        tc_probe_add_place(question, &place);
    if (place.len > 0) {
        add_padding(t, tc_json_string(question, "text"), t->text_columns);
        tc_buf_add(t->out, "   ");
        tc_buf_escape(t->out, TC_ESCAPE_TERMINAL, tc_buf_get(&place));
    }
    tc_buf_add(t->out, "\n");
    tc_buf_free(&place);
    if (answer < TC_ANSWER_INCONCLUSIVE)
        return;
    if (tc_answer_is_finding(answer))
        add_evidence(t, json_object_get(question, "evidence"));
    add_labelled(t, "oracle:", tc_json_string(question, "violation"), SIZE_MAX);
    add_origin(t, question, tc_answer_is_finding(answer));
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

static void add_questions(struct table *t, const json_t *questions)
{
    for (size_t i = 0; i < json_array_size(questions); i++) {
        json_t *question = json_array_get(questions, i);
        const char *probe = tc_json_string(question, "probe");
        if (i == 0 || strcmp(probe, tc_json_string(json_array_get(questions, i - 1), "probe")) != 0) {
            tc_buf_escape(t->out, TC_ESCAPE_TERMINAL, probe);
            tc_buf_add(t->out, "\n");
        }
        const size_t alike = count_alike(questions, i);
        json_t *line = alike >= FOLDED_MIN ? json_copy(question) : NULL;
        if (line) {
            tc_json_set(line, "text", json_sprintf("%s, and %zu more", tc_json_string(question, "text"), alike - 1));
            i += alike - 1;
        }
        add_question(t, line ? line : question);
        json_decref(line);
    }
}

static void add_note(struct table *t, const char *label, const char *text)
{
    for (const char *line = text; line && *line; label = "") {
        const size_t len = strcspn(line, "\n");
        tc_buf_format(t->out, "  %-*s", ANSWER_COLUMNS, label);
        tc_buf_escape_bytes(t->out, TC_ESCAPE_TERMINAL, line, len);
        tc_buf_add(t->out, "\n");
        line += len + (line[len] == '\n');
    }
}

static void add_verdict(struct table *t, const json_t *result)
{
    const int code = (int)tc_json_integer(result, "exit");
    tc_buf_add(t->out, "\n");
    add_painted(t,
                code == 0   ? "\033[1;32m"
                : code == 3 ? "\033[1;33m"
                            : "\033[1;31m",
                code == 0   ? "PASS"
                : code == 3 ? "INCONCLUSIVE"
                            : "FAIL",
                0);
    tc_buf_add(t->out, "  ");
    tc_buf_duration(t->out, (uint64_t)(tc_json_number(result, "seconds") * 1e9));
    if (code != 0)
        tc_buf_format(t->out, "   exit %d", code);
    tc_buf_add(t->out, "   ");
    tc_buf_escape(t->out, TC_ESCAPE_TERMINAL, tc_json_string(result, "sentence"));
    tc_buf_add(t->out, "\n");
}

void tc_probe_terminal(const json_t *result, const char *dir, bool color, struct tc_buf *out)
{
    struct table t = {.out = out, .dir = dir, .color = color};
    const json_t *item, *questions = json_object_get(result, "questions");
    size_t i;
    json_array_foreach(questions, i, item)
    {
        const size_t columns = count_columns(tc_json_string(item, "text"));
        if (tc_answer_of(item) != TC_ANSWER_REFUSED && columns > t.text_columns && columns <= TEXT_COLUMNS_MAX)
            t.text_columns = columns;
    }
    tc_buf_add(out, "\n");
    add_questions(&t, questions);
    json_array_foreach(json_object_get(result, "findings"), i, item)
    {
        add_answer(&t, TC_ANSWER_VIOLATED);
        tc_buf_escape(out, TC_ESCAPE_TERMINAL, tc_json_string(item, "violation"));
        tc_buf_add(out, "\n");
        add_labelled(&t, "during:",
                     tc_json_true(item, "unprovoked") ? "normal operation, without a question"
                                                      : tc_json_string(item, "during"),
                     SIZE_MAX);
        add_origin(&t, item, true);
    }
    json_array_foreach(json_object_get(result, "notes"), i, item)
    {
        add_note(&t, "note", json_string_value(item));
    }
    add_note(&t, "ended early", tc_json_string(result, "error"));
    add_verdict(&t, result);
}
