/* What is particular to a sweep: a test for each point, the plots, and the table of the measures. */
#include "view.h"

#include "points.h"
#include "reports/out.h"

#include <string.h>

#define FAILED_SHOWN 5u /* points with their causes */

static void summarise(const json_t *result, const char *dir, struct tc_summary *s)
{
    const json_t *worst = NULL;
    TC_JSON_EACH (point, json_object_get(result, "points"))
        if (tc_json_true(point, "fails") && (!worst || tc_sweep_is_worse(point, worst)))
            worst = point;
    tc_buf_format(&s->headline, "the sweep has %s", tc_json_string(result, "sentence"));
    tc_buf_add(&s->notes, tc_json_string(result, "error"));
    if (!worst)
        return;
    tc_buf_add(&s->happened, "The worst point is ");
    tc_sweep_add_point(result, worst, &s->happened);
    tc_buf_format(&s->happened, ": %s", tc_json_string(tc_sweep_worst_run(worst), "text"));
    tc_buf_add(&s->repeat, tc_json_string(tc_sweep_worst_run(worst), "repeat"));
}

/* Any other word that fails, such as "beyond f", is a violation. */
static enum tc_row_verdict judge_run(const json_t *run)
{
    if (tc_json_is(run, "verdict", TC_SWEEP_NOT_RUN))
        return TC_ROW_NOT_RUN;
    if (!tc_json_true(run, "fails"))
        return tc_json_integer(run, "exit") == 0 ? TC_ROW_PASSED : TC_ROW_ALLOWED;
    return tc_json_is(run, "verdict", tc_row_word(tc_row_verdict(run))) ? tc_row_verdict(run) : TC_ROW_VIOLATED;
}

static json_t *describe_run(const struct tc_view *view, const json_t *stored)
{
    const json_t *trials = json_object_get(stored, "trials");
    const char *unit = tc_json_string(json_array_get(json_object_get(view->result, "measures"), 0), "unit");
    const enum tc_row_verdict verdict = judge_run(stored);
    json_t *run = tc_row_make_run(verdict, verdict == TC_ROW_NOT_RUN ? tc_json_string(view->result, "error")
                                                                     : tc_json_string(stored, "text"));
    TC_AUTO(tc_buf) tried = {0};
    tc_json_set_text(run, "seed", tc_json_string(stored, "seed"));
    tc_json_set_text(run, "repeat", tc_json_string(stored, "repeat"));
    if (tc_json_has(stored, "run"))
        tc_json_set(run, "directory", json_sprintf("%s/runs/%d", view->dir, (int)tc_json_integer(stored, "run")));
    for (size_t i = 0; i < json_array_size(trials); i++) {
        tc_buf_add(&tried, i > 0 ? " · " : "");
        tc_sweep_add_value(json_object_get(json_array_get(trials, i), "value"), unit, &tried);
        tc_buf_add(&tried, tc_json_true(json_array_get(trials, i), "holds") ? " holds" : " fails");
    }
    tc_json_set_text(json_object_get(run, "facts"), "tried", tc_buf_get(&tried));
    return run;
}

static void list_tests(struct tc_view *view)
{
    struct tc_buf notes = {0};
    TC_JSON_EACH (point, json_object_get(view->result, "points")) {
        TC_AUTO(tc_buf) name = {0};
        tc_sweep_add_point(view->result, point, &name);
        json_t *test = tc_row_add(view, "%s", tc_buf_get(&name));
        TC_JSON_EACH (run, json_object_get(point, "runs"))
            tc_row_add_run(test, describe_run(view, run));
    }
    tc_sweep_add_notes(view->result, &notes);
    tc_remark_add_lines(&view->remarks, TC_REMARK_NOTE, &notes);
}

static int write_files(struct tc_view *view, struct tc_error *err)
{
    TC_AUTO(tc_buf) table = {0};
    view->plots = json_array();
    tc_sweep_plot(view->result, view->dir, view->plots);
    tc_sweep_add_table(view->result, &table);
    return tc_out_file(view->dir, "sweep.tsv", &table, err);
}

static void add_plots(struct tc_doc *root, const struct tc_view *view)
{
    if (json_array_size(view->plots) == 0)
        return;
    struct tc_doc *section = tc_doc_section(root, "plots", "Plots");
    tc_doc_page_lead(section,
                     tc_json_integer(view->result, "seeds") > 1
                         ? "A point is the median over the seeds; its bars reach from the least to the greatest value."
                         : "Each point has one seed; with --seeds, bars show how much depends on chance.");
    struct tc_doc *pictures = tc_doc_styled(section, TC_DOC_GROUP, "pictures", NULL);
    TC_JSON_EACH (plot, view->plots)
        tc_page_plot(pictures, view->dir, plot);
}

/* The spread of a measure stands below its median on a page, and in a column of its own on a terminal. */
static void add_point(struct tc_doc *row, const json_t *result, const json_t *point)
{
    const json_t *measures = json_object_get(result, "measures");
    TC_JSON_EACH (variable, json_object_get(result, "variables")) {
        const json_t *value = json_object_get(json_object_get(point, "values"), tc_json_string(variable, "name"));
        tc_sweep_add_value(value, tc_json_string(variable, "unit"), tc_doc_buf(tc_doc_cell(row, NULL)));
    }
    TC_JSON_EACH (measure, measures) {
        TC_AUTO(tc_buf) spread = {0};
        struct tc_doc *median = tc_doc_cell(row, NULL), *beside = tc_doc_cell(row, NULL);
        tc_sweep_add_measure(point, measure, tc_doc_buf(median), &spread);
        tc_doc_add(median, TC_DOC_SMALL, tc_buf_get(&spread))->formats = TC_PAGE;
        if (spread.len > 0)
            tc_doc_format(beside, "(%s)", tc_buf_get(&spread));
    }
    const char *verdict = tc_json_string(point, "verdict");
    tc_doc_status(tc_doc_cell(row, NULL), tc_page_tone(verdict), verdict);
}

static void add_table(struct tc_doc *section, const json_t *result)
{
    const json_t *measures = json_object_get(result, "measures");
    const json_t *points = json_object_get(result, "points");
    struct tc_column number = {.is_number = true, .width = TC_DOC_FIT, .gap = 1};
    struct tc_doc *table = tc_doc_table(tc_doc_styled(section, TC_DOC_GROUP, "wide", NULL), NULL, 0);
    table->indent = 1;
    TC_JSON_EACH (variable, json_object_get(result, "variables")) {
        number.name = tc_json_string(variable, "name");
        tc_doc_column(table, &number);
    }
    TC_JSON_EACH (measure, measures) {
        number.name = tc_json_string(measure, "label");
        tc_doc_column(table, &number);
        tc_doc_column(table, &(struct tc_column){.width = TC_DOC_FIT, .formats = TC_TERMINAL});
    }
    tc_doc_column(table, &(struct tc_column){.name = "verdict", .gap = 1});
    TC_JSON_EACH (point, points)
        add_point(tc_doc_row(table), result, point);
}

static void add_sections(struct tc_doc *root, const struct tc_view *view)
{
    TC_AUTO(tc_buf) legend = {0};
    add_plots(root, view);
    struct tc_doc *section = tc_doc_section(root, "points", "Points");
    tc_sweep_add_question(view->result, tc_doc_buf(tc_doc_page_lead(section, NULL)));
    add_table(section, view->result);
    tc_sweep_add_legend(view->result, &legend);
    for (char *rest = legend.data; rest;)
        tc_doc_styled(section, TC_DOC_PARAGRAPH, "note", strsep(&rest, "\n"))->indent = 2;
    tc_doc_add(root, TC_DOC_GAP, NULL);
    for (size_t i = 0, shown = 0; i < json_array_size(view->tests) && shown < FAILED_SHOWN; i++) {
        const json_t *test = json_array_get(view->tests, i);
        if (!tc_row_fails(test) || tc_row_verdict(test) == TC_ROW_NOT_RUN)
            continue;
        tc_view_explain_test(root, view, test);
        shown++;
    }
    tc_view_add_tests(root, view, "Runs", NULL);
}

const struct tc_result_kind tc_result_sweep = {
    .key = "points",
    .command = "sweep",
    .suite = "",
    .summary_lines = TC_SUMMARY_LINES,
    .summarise = summarise,
    .list_tests = list_tests,
    .add_sections = add_sections,
    .write_files = write_files,
};
