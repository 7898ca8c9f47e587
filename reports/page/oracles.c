/* The result of each oracle, the worst first. */
#include "run_parts.h"

#include <string.h>

#define FINDINGS_SHOWN 3u /* of an oracle, on the page */

static void add_findings(struct tc_doc *parent, const json_t *oracle)
{
    const json_t *findings = json_object_get(oracle, "findings");
    const int64_t total = tc_json_integer(oracle, "findings_total");
    size_t shown = 0;
    tc_doc_text(parent, tc_json_string(oracle, "reason"));
    for (; shown < json_array_size(findings) && shown < FINDINGS_SHOWN; shown++) {
        const json_t *finding = json_array_get(findings, shown);
        struct tc_doc *text = tc_doc_addf(parent, TC_DOC_PARAGRAPH, "%s ", tc_json_string(finding, "text"));
        tc_page_evidence_link(text, finding,
                              *tc_json_string(finding, "file") ? "evidence" : "(its file could not be written)");
    }
    if (shown > 0 && total > (int64_t)shown)
        tc_doc_addf(parent, TC_DOC_PARAGRAPH, "and %lld more", (long long)(total - (int64_t)shown));
}

/* One line: the first finding, else the reason, else what was compared. */
static void add_brief(struct tc_doc *parent, const json_t *oracle)
{
    const json_t *finding = json_array_get(json_object_get(oracle, "findings"), 0);
    const int64_t total = tc_json_integer(oracle, "findings_total");
    if (finding && !tc_json_is(oracle, "status", "not judged")) {
        tc_doc_text(parent, tc_json_string(finding, "text"));
        if (*tc_json_string(finding, "file"))
            tc_doc_format(parent, " (%s)", tc_json_string(finding, "file"));
        if (total > 1)
            tc_doc_format(parent, " and %lld more", (long long)(total - 1));
    } else if (*tc_json_string(oracle, "reason")) {
        tc_doc_text(parent, tc_json_string(oracle, "reason"));
    } else {
        tc_buf_count(tc_doc_buf(parent), (uint64_t)tc_json_integer(oracle, "compared"));
        tc_doc_format(parent, " %s compared", tc_json_string(oracle, "unit"));
    }
}

static struct tc_doc *add_row(struct tc_doc *table, const json_t *result, const json_t *oracle)
{
    const char *status = tc_json_string(oracle, "status");
    if (tc_json_beyond(result) && strcmp(status, "expected") == 0)
        status = "beyond f";
    struct tc_doc *row = tc_doc_row(table);
    tc_page_status(tc_doc_cell(row, NULL), tc_page_tone(status), status);
    struct tc_doc *name = tc_doc_cell(row, NULL);
    tc_doc_add(name, TC_DOC_STRONG, tc_json_string(oracle, "name"));
    tc_doc_add(name, TC_DOC_SMALL, tc_json_string(oracle, "summary"))->formats = TC_PAGE;
    struct tc_doc *compared = tc_doc_cell_count(row, (uint64_t)tc_json_integer(oracle, "compared"));
    tc_doc_add(compared, TC_DOC_SMALL, tc_json_string(oracle, "unit"));
    struct tc_doc *words = tc_doc_styled(row, TC_DOC_CELL, "words", NULL);
    add_findings(tc_doc_only(words, TC_PAGE), oracle);
    add_brief(tc_doc_only(words, TC_TERMINAL), oracle);
    return row;
}

void tc_page_oracles(struct tc_doc *root, const json_t *result)
{
    static const struct tc_column columns[] = {
        {.name = "Verdict", .width = TC_PAGE_STATUS_WIDTH},
        {.name = "Oracle", .width = TC_PAGE_NAME_WIDTH},
        {.name = "Compared", .is_number = true, .formats = TC_PAGE},
        {.name = "In words"},
    };
    /* A terminal ends with the oracles that hold. */
    static const struct {
        const char *status;
        unsigned formats;
    } order[] = {{"violated", 0},     {"expected", 0},        {"threshold", 0},
                 {"inconclusive", 0}, {"caught", 0},          {"not judged", TC_TERMINAL},
                 {"holds", 0},        {"not judged", TC_PAGE}};
    struct tc_doc *section = tc_page_section(root, result, "oracles", "Results of the oracles",
                                             "An oracle checks one property of the correct replicas. If an oracle "
                                             "could not test its property, the table says why.");
    struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
    table->class = "oracles";
    table->headless = TC_TERMINAL;
    for (size_t k = 0; k < sizeof order / sizeof *order; k++)
        TC_JSON_EACH (oracle, json_object_get(result, "oracles"))
            if (tc_json_is(oracle, "status", order[k].status))
                add_row(table, result, oracle)->formats = order[k].formats;
}
