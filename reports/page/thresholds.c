/* The thresholds of the scenario: met, missed or not judged. */
#include "run_parts.h"

void tc_page_add_measured(const json_t *threshold, struct tc_buf *out)
{
    if (tc_json_has(threshold, "value"))
        tc_buf_format(out, "%s ", tc_json_threshold_verb(threshold));
    tc_json_threshold_value(threshold, out);
}

static void add_outcome(struct tc_doc *cell, const json_t *threshold)
{
    if (tc_json_true(threshold, "met")) {
        tc_page_status(cell, TC_TONE_GOOD, "met");
        return;
    }
    const bool is_judged = !tc_json_is_processor_bound(threshold);
    const char *word = is_judged ? "missed" : "not judged";
    tc_doc_status(cell, is_judged ? TC_TONE_BAD : TC_TONE_MUTE, tc_summary_translate(word))->formats = TC_PAGE;
    tc_doc_status(cell, TC_TONE_WARN, word)->formats = TC_TERMINAL;
}

static void add_row(struct tc_doc *table, const json_t *threshold)
{
    const char *metric = tc_json_string(threshold, "metric"), *condition = tc_json_string(threshold, "condition");
    struct tc_doc *row = tc_doc_row(table);
    tc_doc_cell(row, metric);
    tc_doc_cell(row, condition);
    add_outcome(tc_doc_cell(row, NULL), threshold);
    struct tc_doc *value = tc_doc_cell(row, NULL);
    struct tc_doc *line = tc_doc_addf(row, TC_DOC_CELL, "%s  %s", metric, condition);
    if (tc_json_is_processor_bound(threshold)) {
        tc_doc_format(line, ": %s", tc_json_string(threshold, "reason"));
        return;
    }
    tc_json_threshold_value(threshold, tc_doc_buf(value));
    tc_doc_text(line, ", ");
    tc_page_add_measured(threshold, tc_doc_buf(line));
}

void tc_page_thresholds(struct tc_doc *root, const json_t *result)
{
    const struct tc_column columns[] = {
        {.name = "Threshold", .formats = TC_PAGE},
        {.name = "Condition", .formats = TC_PAGE},
        {.name = "Verdict", .width = TC_PAGE_STATUS_WIDTH},
        {.name = tc_page_name_values(result), .is_number = true, .formats = TC_PAGE},
        {.formats = TC_TERMINAL},
    };
    const json_t *list = json_object_get(result, "thresholds");
    if (json_array_size(list) == 0)
        return;
    struct tc_doc *section = tc_doc_section(root, "thresholds", "Thresholds of the scenario");
    struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
    table->headless = TC_TERMINAL;
    for (size_t i = 0; i < json_array_size(list); i++)
        add_row(table, json_array_get(list, i));
}
