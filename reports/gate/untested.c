#include "untested.h"

#include "gate.h"

#include <string.h>

#define LABEL_WIDTH 12u
#define HINT        " (--verbose says what to add)"

bool tc_untested_has(const json_t *untested, const char *name)
{
    return tc_json_find(untested, "name", name) != NULL;
}

/* "`says.new_view` in protocol.lua" */
static void add_place(const json_t *gap, struct tc_buf *out)
{
    const char *part = tc_json_string(gap, "part"), *file = tc_json_string(gap, "file");
    if (strstr(file, "/protocols/tcp.lua")) /* the library's, which describes nothing */
        tc_buf_format(out, "a protocol file, which 'turncoat init' writes");
    else
        tc_buf_format(out, "%s%s%s%s", *part ? "`" : "", part, *part ? "` in " : "",
                      *file ? tc_gate_shorten_path(file) : "the cluster");
}

void tc_untested_add_section(struct tc_doc *root, const json_t *untested)
{
    static const struct tc_column columns[] = {
        {.name = "kind of bug"}, {.name = "to test it, add to"}, {.name = "this line"}};
    if (json_array_size(untested) == 0)
        return;
    tc_doc_style(root, "#untested td{min-width:10em}");
    struct tc_doc *section = tc_doc_section(root, "untested", "Not tested");
    struct tc_doc *table = tc_doc_table(tc_doc_only(section, TC_PAGE), columns, sizeof columns / sizeof *columns);
    struct tc_doc *pairs = tc_doc_pairs(tc_doc_only(section, TC_TERMINAL), LABEL_WIDTH);
    for (size_t i = 0; i < json_array_size(untested); i++) {
        const json_t *gap = json_array_get(untested, i);
        TC_AUTO(tc_buf) place = {0};
        add_place(gap, &place);
        struct tc_doc *row = tc_doc_row(table);
        tc_doc_cell(row, tc_json_string(gap, "bugs"));
        tc_doc_cell(row, tc_buf_get(&place));
        tc_doc_add(tc_doc_cell(row, NULL), TC_DOC_CODE, tc_json_string(gap, "line"));
        struct tc_doc *pair = tc_doc_pair(pairs, TC_GATE_GAP, NULL);
        tc_doc_text(tc_doc_line(pair, 0), tc_json_string(gap, "bugs"));
        tc_doc_format(tc_doc_line(pair, 0), "  add to %s:  %s", tc_buf_get(&place), tc_json_string(gap, "line"));
    }
}

void tc_untested_add_count(struct tc_doc *line, const json_t *untested)
{
    const size_t count = json_array_size(untested);
    if (count > 0)
        tc_doc_format(line, "; %zu kind%s of bug not tested", count, count == 1 ? "" : "s");
}

void tc_untested_add_sentence(const json_t *gap, struct tc_buf *out)
{
    tc_buf_format(out, "%s. To test that, add this to ", tc_json_string(gap, "bugs"));
    add_place(gap, out);
    tc_buf_format(out, ": %s", tc_json_string(gap, "line"));
}

void tc_untested_summarise(const json_t *untested, struct tc_summary *summary)
{
    const json_t *first = json_array_get(untested, 0);
    if (!first)
        return;
    const size_t more = json_array_size(untested) - 1;
    struct tc_buf *out = tc_summary_entry(&summary->untested);
    if (summary->outcome != TC_SUMMARY_FAILED) {
        tc_untested_add_sentence(first, out);
        if (more == 1)
            tc_buf_format(tc_summary_entry(out), "%s" HINT, tc_json_string(json_array_get(untested, 1), "bugs"));
        else if (more > 1)
            tc_buf_format(tc_summary_entry(out), "%zu more kinds of bug" HINT, more);
    } else if (more > 0) {
        tc_buf_format(out, "%zu kinds of bug" HINT, more + 1);
    } else {
        tc_buf_format(out, "%s" HINT, tc_json_string(first, "bugs"));
    }
}

struct tc_doc *tc_untested_add_head(struct tc_doc *root, struct tc_summary *summary, const char *detail, const char *id)
{
    struct tc_doc *headline = tc_summary_headline(root, summary, detail);
    const bool has_untested = summary->untested.len > 0;
    tc_buf_free(&summary->untested);
    tc_summary_details(headline, summary);
    if (has_untested) {
        struct tc_doc *note = tc_doc_styled(headline, TC_DOC_PARAGRAPH, "note", "Not everything was tested. ");
        tc_doc_anchor(note, id, "See what was left out.");
    }
    return headline;
}
