/* The table of a script's steps, for the terminal, the page and JUnit. */
#include "run_parts.h"

#include "reports/document/idioms.h"
#include "reports/steps.h"

#include <stdio.h>

#define BRIEF_ROWS       16u
#define BRIEF_ROWS_AFTER 3u  /* that follow the decisive step in a table that is cut */
#define BRIEF_TEXT_BYTES 80u /* of a step, so that a row fits 120 columns */

static enum tc_tone choose_tone(const json_t *step)
{
    if (tc_step_has_outcome(step, "shown"))
        return TC_TONE_GOOD;
    if (tc_step_has_outcome(step, "broken"))
        return TC_TONE_BAD;
    return tc_step_has_outcome(step, "open") ? TC_TONE_WARN : TC_TONE_MUTE;
}

static void add_match(struct tc_doc *cell, const json_t *step, const char *member, const char *label)
{
    if (tc_json_has(step, member))
        tc_step_describe_match(step, member, tc_doc_buf(tc_doc_styled(cell, TC_DOC_PARAGRAPH, "fine", label)));
}

static void add_text(struct tc_doc *cell, const json_t *step, bool is_brief)
{
    const char *text = tc_json_string(step, "text");
    const int64_t carried = tc_json_integer(step, "carried");
    tc_doc_add(cell, TC_DOC_STRONG, tc_json_string(step, "verb"));
    tc_doc_addf(cell, TC_DOC_SPAN, "%s%s", *text ? ": " : "", text)->cut = is_brief ? BRIEF_TEXT_BYTES : 0;
    if (carried > 0)
        tc_doc_addf(cell, TC_DOC_PARAGRAPH, "%lld other message%s carried such a vote through", (long long)carried,
                    carried == 1 ? "" : "s")
            ->class
            = "fine";
    if (is_brief)
        return;
    tc_doc_styled(cell, TC_DOC_PARAGRAPH, "fine", tc_json_string(step, "why"));
    add_match(cell, step, "found", tc_step_has_outcome(step, "broken") ? "offending: " : "first: ");
    add_match(cell, step, "nearest", "nearest: ");
}

/* `file` is that of the table; a step of another file names its own. */
static void add_row(struct tc_doc *table, const json_t *step, const char *file, bool is_brief)
{
    struct tc_doc *row = tc_doc_row(table), *line = tc_doc_cell(row, NULL);
    char moment[24];
    if (tc_step_time_ns(step) != TC_NEVER_NS) {
        snprintf(moment, sizeof moment, "%llu", (unsigned long long)tc_step_time_ns(step));
        line = tc_doc_anchor(line, "timeline", NULL);
        tc_doc_attribute(line, "data-moment", moment);
    }
    if (!tc_json_is(step, "file", file))
        tc_doc_format(line, "%s:", tc_json_string(step, "file"));
    tc_doc_format(line, "%lld", (long long)tc_json_integer(step, "line"));
    tc_doc_cell_count(row, tc_step_has_outcome(step, "unreached") ? TC_NEVER_NS : tc_json_ns(step, "count"));
    tc_doc_status(tc_doc_cell(row, NULL), choose_tone(step), tc_step_word(step));
    struct tc_doc *text = tc_doc_cell(row, NULL);
    text->class = "words";
    add_text(text, step, is_brief);
}

/* The index after the last row of a brief table, which includes the decisive step. */
static size_t find_brief_end(const json_t *result)
{
    const json_t *steps = tc_steps_list(result), *decisive = tc_steps_find_decisive(result);
    size_t end = BRIEF_ROWS;
    for (size_t i = BRIEF_ROWS - BRIEF_ROWS_AFTER; i < json_array_size(steps); i++)
        if (json_array_get(steps, i) == decisive)
            end = i + 1 + BRIEF_ROWS_AFTER;
    return end < json_array_size(steps) ? end : json_array_size(steps);
}

void tc_page_steps(struct tc_doc *parent, const json_t *result, bool is_brief)
{
    static const struct tc_column columns[] = {
        {.name = "Line", .terminal_name = "line", .is_number = true, .width = TC_DOC_FIT},
        {.name = "Count", .terminal_name = "count", .is_number = true, .width = TC_DOC_FIT, .gap = 1},
        {.name = "Outcome", .terminal_name = "outcome", .width = TC_DOC_FIT, .gap = 1},
        {.name = "Step", .terminal_name = "step", .gap = 1}};
    const json_t *steps = tc_steps_list(result);
    const char *file = tc_json_string(json_array_get(steps, 0), "file");
    const size_t count = json_array_size(steps), end = is_brief ? find_brief_end(result) : count;
    const size_t first = is_brief && end > BRIEF_ROWS ? end - BRIEF_ROWS : 0;
    if (count == 0)
        return;
    struct tc_doc *lead = tc_doc_styled(parent, TC_DOC_PARAGRAPH, "lead", NULL);
    tc_doc_format(lead, "%s has %zu step%s.%s", file, count, count == 1 ? "" : "s", tc_steps_slot(result) ? " " : "");
    tc_steps_describe_slot(result, tc_doc_buf(lead));
    struct tc_doc *table = tc_doc_table(parent, columns, sizeof columns / sizeof *columns);
    table->class = "script";
    for (size_t i = first; i < end; i++)
        add_row(table, json_array_get(steps, i), file, is_brief);
    if (end - first < count)
        tc_doc_format(tc_doc_line(parent, 2), "These are steps %zu to %zu. The report has all of them.", first + 1,
                      end);
    tc_doc_add(parent, TC_DOC_GAP, NULL);
}

void tc_page_warnings(struct tc_doc *pairs, const char *label, const json_t *result)
{
    struct tc_buf text = {0};
    for (size_t i = 0; tc_unexecuted_describe(result, i, &text); i++) {
        tc_doc_pair(pairs, label, tc_buf_get(&text));
        tc_buf_free(&text);
    }
}
