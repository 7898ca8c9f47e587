/* The suspects of a run. Nothing for a run of a version without them. */
#include "run_parts.h"

#define WINDOWS_MIN 4 /* two to learn from, and two in a row that deviate */

static void add_span(const json_t *suspects, const json_t *suspect, struct tc_buf *out)
{
    tc_buf_format(out, "%lld of %lld windows, from %.0f s to %.0f s", (long long)tc_json_integer(suspect, "windows"),
                  (long long)tc_json_integer(suspects, "windows"), tc_json_number(suspect, "first_ns") / 1e9,
                  tc_json_number(suspect, "last_ns") / 1e9);
}

static void add_none(const json_t *suspects, struct tc_buf *out)
{
    const long long windows = tc_json_integer(suspects, "windows");
    if (windows >= WINDOWS_MIN)
        tc_buf_format(out, "none in %lld windows", windows);
    else
        tc_buf_format(out, "not judged: that takes %d windows of a second or more with votes, and the run has %lld",
                      WINDOWS_MIN, windows);
}

static void add_row(struct tc_doc *table, const json_t *suspects, const json_t *suspect)
{
    struct tc_doc *row = tc_doc_row(table);
    tc_doc_status(tc_doc_cell(row, NULL), TC_TONE_WARN, "suspect");
    tc_doc_addf(row, TC_DOC_CELL, "replica %lld", (long long)tc_json_integer(suspect, "replica"));
    struct tc_doc *why = tc_doc_cell(row, tc_json_string(suspect, "text"));
    tc_doc_text(tc_doc_only(why, TC_TERMINAL), ";");
    add_span(suspects, suspect, tc_doc_buf(tc_doc_cell(row, NULL)));
    if (tc_json_has(suspect, "is_traitor"))
        tc_doc_cell(row, tc_json_true(suspect, "is_traitor") ? "yes" : "no");
    else
        tc_doc_cell(row, "not known");
}

void tc_page_suspects(struct tc_doc *root, const json_t *result)
{
    static const struct tc_column columns[] = {
        {.width = TC_PAGE_STATUS_WIDTH, .formats = TC_TERMINAL},
        {.name = "Replica", .width = TC_PAGE_NAME_WIDTH},
        {.name = "Why"},
        {.name = "Named in"},
        {.name = "A traitor of the attack", .formats = TC_PAGE},
    };
    const json_t *suspects = json_object_get(result, "suspects"), *named = json_object_get(suspects, "named");
    const size_t count = json_array_size(named);
    if (!json_is_object(suspects))
        return;
    struct tc_doc *section = tc_page_section(
        root, result, "suspects", "Suspects",
        "Replicas whose votes were late, missing or sent unequally. This is statistics, not evidence: a "
        "failing machine looks the same, and the verdict does not depend on it.");
    if (count > 0) {
        struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
        table->headless = TC_TERMINAL;
        for (size_t i = 0; i < count; i++)
            add_row(table, suspects, json_array_get(named, i));
    }
    struct tc_doc *lines = tc_doc_pairs(tc_doc_only(section, TC_TERMINAL), TC_PAGE_STATUS_WIDTH);
    struct tc_doc *page = tc_doc_only(section, TC_PAGE);
    if (count == 0) {
        struct tc_buf *none = tc_doc_buf(tc_doc_pair(lines, "suspects", NULL));
        add_none(suspects, none);
        tc_doc_addf(page, TC_DOC_PARAGRAPH, "Suspects: %s.", tc_buf_get(none));
    }
    tc_doc_pair(lines, "incomplete", tc_json_string(suspects, "incomplete"));
    if (tc_json_integer(suspects, "windows") > 0) {
        struct tc_doc *fine = tc_doc_styled(page, TC_DOC_PARAGRAPH, "fine", NULL);
        tc_doc_text(fine, "The figures of each window are in windows.csv, unless a gate has pruned it, for ");
        tc_doc_add(fine, TC_DOC_CODE, "turncoat score");
        tc_doc_format(fine, ". %s", tc_json_string(suspects, "incomplete"));
    }
}
