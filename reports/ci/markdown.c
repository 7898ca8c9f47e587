/* The summary of a step: the findings or the worst case in full, a table of the cases, and the remarks. */
#include "ci_parts.h"

#include "proxy/base/worlds.h"
#include "reports/document/names.h"
#include "reports/document/write.h"
#include "reports/page/blocks.h"
#include "reports/page/report.h"
#include "reports/result_read.h"
#include "reports/story/story.h"

static void add_rows(struct tc_doc *table, const struct tc_ci *ci, enum tc_ci_weight weight, size_t *shown)
{
    static const enum tc_tone tones[] = {
        [TC_CI_PASSED] = TC_TONE_GOOD, [TC_CI_UNSURE] = TC_TONE_WARN, [TC_CI_FAILED] = TC_TONE_BAD};
    TC_JSON_EACH (item, ci->cases) {
        const char *world = tc_json_string(item, "world");
        if (tc_ci_weight(item) != weight || (*shown)++ >= TC_CI_ROWS_MAX)
            continue;
        struct tc_doc *row = tc_doc_row(table);
        tc_doc_status(tc_doc_cell(row, NULL), tones[weight], tc_summary_translate(tc_json_string(item, "verdict")));
        tc_doc_cell(row, tc_json_string(item, "name"));
        tc_doc_addf(row, TC_DOC_CELL, "%s%s%s", tc_json_string(item, "protocol"), *world ? ", " : "",
                    tc_world_label(world));
        tc_doc_cell(row, tc_json_string(item, "time"));
        tc_doc_cell(row, tc_json_string(item, tc_json_has(item, "headline") ? "headline" : "text"));
        tc_doc_name_replicas(row, tc_names_of(item));
    }
}

/* All cases. If some did not pass, the others are folded. */
static void add_tables(struct tc_doc *root, const struct tc_ci *ci)
{
    static const struct tc_column columns[] = {{.name = "verdict"},
                                               {.name = "run"},
                                               {.name = "protocol"},
                                               {.name = "time", .is_number = true},
                                               {.name = "found"}};
    struct tc_doc *rest = root;
    size_t passed = 0, shown = 0;
    TC_JSON_EACH (item, ci->cases)
        passed += tc_ci_weight(item) == TC_CI_PASSED;
    if (passed < json_array_size(ci->cases)) {
        struct tc_doc *table = tc_doc_table(root, columns, sizeof columns / sizeof *columns);
        add_rows(table, ci, TC_CI_FAILED, &shown);
        add_rows(table, ci, TC_CI_UNSURE, &shown);
        rest = tc_doc_addf(root, TC_DOC_FOLD, "%zu passed", passed);
    }
    if (passed > 0)
        add_rows(tc_doc_table(rest, columns, sizeof columns / sizeof *columns), ci, TC_CI_PASSED, &shown);
    if (shown > TC_CI_ROWS_MAX) {
        struct tc_doc *line = tc_doc_addf(root, TC_DOC_PARAGRAPH, "%zu more are left out; ", shown - TC_CI_ROWS_MAX);
        tc_doc_add(line, TC_DOC_CODE, "index.html");
        tc_doc_text(line, " beside the run directories has them.");
    }
}

static void add_remarks(struct tc_doc *root, const json_t *remarks)
{
    struct tc_doc *list = tc_doc_add(root, TC_DOC_LIST, NULL);
    for (size_t i = 0; i < json_array_size(remarks) && i < TC_CI_ROWS_MAX; i++) {
        const json_t *remark = json_array_get(remarks, i);
        struct tc_doc *item = tc_doc_add(list, TC_DOC_ITEM, NULL);
        tc_doc_add(item, TC_DOC_STRONG, tc_summary_translate(tc_json_string(remark, "kind")));
        tc_doc_format(item, " %s", tc_json_string(remark, "text"));
        if (*tc_json_string(remark, "cases"))
            tc_doc_format(item, " · %s", tc_json_string(remark, "cases"));
        tc_doc_name_replicas(item, tc_names_of(remark));
    }
    if (json_array_size(remarks) > TC_CI_ROWS_MAX)
        tc_doc_add(list, TC_DOC_ITEM, "The page of the gate has more remarks.");
}

/* The result of a run has the best words. Other items, such as a hunt without a finding, have only their text. */
static void summarise_item(const struct tc_ci *ci, const json_t *item, struct tc_summary *summary)
{
    struct tc_error ignored = {0};
    json_auto_t *result = *tc_json_string(item, "dir") ? tc_result_read(tc_json_string(item, "dir"), &ignored) : NULL;
    if (tc_json_has(result, "claims") || json_is_object(json_object_get(result, "first")))
        tc_summary_of_run(summary, result);
    else
        tc_buf_escape(&summary->headline, TC_ESCAPE_TERMINAL, tc_json_string(item, "text"));
    tc_buf_free(&summary->repeat);
    tc_buf_add(&summary->repeat, tc_json_string(item, "repeat"));
    tc_found_list_free(&summary->findings);
    tc_found_copy(&ci->findings, &summary->findings);
    const struct tc_found *gravest = tc_summary_lead(summary);
    if (gravest && !tc_json_beyond(result))
        tc_summary_adopt(summary, gravest);
}

static void add_worst(struct tc_doc *root, const json_t *item, const struct tc_summary *summary)
{
    const char *dir = tc_json_string(item, "dir");
    struct tc_doc *section = tc_doc_section(root, NULL, tc_buf_get(&summary->headline));
    tc_summary_details(section, summary);
    if (*dir && tc_ci_weight(item) != TC_CI_PASSED) {
        json_auto_t *told = tc_story_load(dir, tc_json_string(item, "finding"));
        tc_page_story(tc_doc_add(section, TC_DOC_LISTING, NULL), told, false);
        tc_report_sequence(dir, tc_doc_buf(tc_doc_add(section, TC_DOC_LISTING, NULL)));
    }
    struct tc_doc *pairs = tc_doc_pairs(section, 0);
    tc_doc_pair(pairs, "Because", tc_json_string(item, "because"));
    tc_doc_pair(pairs, "First bad fault", tc_json_string(item, "first_bad"));
    tc_doc_pair(pairs, "Results", dir);
    tc_doc_name_replicas(section, tc_names_of(item));
}

void tc_ci_markdown(const struct tc_ci *ci, const char *command, const char *name, struct tc_buf *out)
{
    const json_t *worst = tc_ci_worst(ci);
    const char *verdict = ci->verdict ? ci->verdict : tc_json_string(worst, "verdict");
    const struct tc_headline headline = {.status = tc_summary_translate(verdict)};
    struct tc_document document;
    TC_AUTO(tc_summary) own = {0};
    struct tc_doc *root = tc_doc_begin(&document, NULL);
    tc_doc_format(tc_doc_title(tc_doc_headline(root, &headline)), "turncoat %s %s", command, name);
    if (!ci->summary)
        summarise_item(ci, worst, &own);
    add_worst(root, worst, ci->summary ? ci->summary : &own);
    add_tables(root, ci);
    if (json_array_size(ci->remarks) > 0)
        add_remarks(ci->summary ? tc_doc_add(root, TC_DOC_FOLD, "All remarks") : root, ci->remarks);
    tc_doc_markdown(&document, out);
    tc_doc_free(&document);
}
