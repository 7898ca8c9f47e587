/* The document of a sweep: the verdict, the plots, a row for each point with its runs, and a test for each point. */
#include "sweep.h"

#include "proxy/base/worlds.h"
#include "reports/document/idioms.h"
#include "reports/out.h"
#include "reports/page/blocks.h"

#include <stdio.h>
#include <string.h>

#define SHOWN_MAX   5u /* failed points with their causes, on a terminal */
#define LABEL_WIDTH 12u

static const char style[] =
    ".pictures{display:grid;grid-template-columns:repeat(auto-fill,minmax(min(420px,100%),1fr));gap:34px "
    "28px;align-items:end}"
    "main section{margin-top:40px}header .why{margin-bottom:22px}figcaption{overflow-wrap:anywhere}"
    "#points div.wide{overflow-x:auto}#points th{overflow-wrap:anywhere}#points td{border-top:0}"
    "#points tr.point td{border-top:1px solid var(--rule);padding-bottom:0}"
    "#points tr.runs td{padding:0 0 6px}#points summary{margin:0;font-size:13px}#points p{margin:8px 0 4px}"
    "@media(max-width:640px){#points tr.point td{border:0}#points tr.point{padding-bottom:0}"
    "#points tr.runs{border:0;padding:0}#points tr.runs td{display:block;text-align:left;font-weight:400}"
    "#points tr.runs td::before{display:none}#points td::before{flex:0 1 auto}}";

/* A note for each line of the text. A terminal puts `label` before each, unless it is NULL. */
static void add_notes(struct tc_doc *parent, const char *label, const char *text)
{
    if (*text)
        tc_doc_add(parent, TC_DOC_GAP, NULL);
    while (*text) {
        const size_t len = strcspn(text, "\n");
        struct tc_doc *note = tc_doc_styled(parent, TC_DOC_PARAGRAPH, "note", NULL);
        note->indent = 2;
        if (label)
            tc_doc_add(tc_doc_only(note, TC_TERMINAL), TC_DOC_SPAN, label)->width = LABEL_WIDTH + 1;
        tc_buf_bytes(tc_doc_buf(note), text, len);
        text += len + (text[len] != '\0');
    }
}

static void add_facts(struct tc_doc *pairs, const json_t *result)
{
    const json_t *item, *value, *worst = NULL;
    size_t i, k;
    tc_doc_pair(pairs, "Scenario", tc_json_string(result, "summary"));
    struct tc_doc *varied = tc_doc_pair(pairs, "Varied", NULL);
    json_array_foreach(json_object_get(result, "variables"), i, item)
    {
        tc_doc_format(varied, "%s%s: ", i ? " · " : "", tc_json_string(item, "name"));
        json_array_foreach(json_object_get(item, "values"), k, value)
        {
            tc_doc_text(varied, k ? ", " : "");
            tc_sweep_add_value(value, tc_json_string(item, "unit"), tc_doc_buf(varied));
        }
    }
    tc_sweep_add_question(result, tc_doc_buf(tc_doc_pair(pairs, "Sought", NULL)));
    tc_doc_pair(pairs, "Replicas", tc_json_string(result, "replicas_text"));
    tc_doc_pair(pairs, "World", tc_world_label(tc_json_string(result, "world")));
    json_array_foreach(json_object_get(result, "points"), i, item)
    {
        if (tc_json_true(item, "fails") && (!worst || tc_sweep_is_worse(item, worst)))
            worst = item;
    }
    if (worst) {
        struct tc_doc *pair = tc_doc_pair(pairs, "Worst point", NULL);
        tc_sweep_add_point(result, worst, tc_doc_buf(pair));
        tc_doc_format(pair, ": %s", tc_json_string(tc_sweep_worst_run(worst), "text"));
    }
}

static void add_head(struct tc_doc *root, const json_t *result)
{
    char detail[32];
    struct tc_doc *mast = tc_doc_mast(root);
    tc_doc_addf(mast, TC_DOC_SPAN, "sweep %s", tc_json_string(result, "name"));
    tc_doc_link(mast, "../../index.html", "all runs");
    snprintf(detail, sizeof detail, "exit %d", (int)tc_json_integer(result, "exit"));
    const struct tc_headline verdict = {.tone = tc_page_tone(tc_json_string(result, "verdict")),
                                        .status = tc_json_string(result, "verdict"),
                                        .detail = detail,
                                        .title = tc_json_string(result, "sentence")};
    struct tc_doc *headline = tc_doc_page_headline(root, &verdict);
    add_facts(tc_doc_pairs(headline, 0), result);
    add_notes(headline, NULL, tc_json_string(result, "error"));
    tc_doc_add(headline, TC_DOC_COMMAND, json_string_value(json_array_get(json_object_get(result, "repeat"), 0)));
}

static void add_plots(struct tc_doc *root, const json_t *result, const char *dir, const json_t *plots)
{
    if (json_array_size(plots) == 0)
        return;
    struct tc_doc *section = tc_doc_section(root, "plots", "Plots");
    if (tc_json_integer(result, "seeds") > 1)
        tc_doc_page_lead(section,
                         "A point is the median over the seeds; its bars reach from the least to the greatest value.");
    else
        tc_doc_page_lead(section, "Each point has one seed; with --seeds, bars show how much depends on chance.");
    struct tc_doc *pictures = tc_doc_styled(section, TC_DOC_GROUP, "pictures", NULL);
    for (size_t i = 0; i < json_array_size(plots); i++)
        tc_page_plot(pictures, dir, json_array_get(plots, i));
}

static void add_status(struct tc_doc *parent, const json_t *item)
{
    const char *verdict = tc_json_string(item, "verdict");
    tc_doc_status(parent, strcmp(verdict, TC_SWEEP_NOT_RUN) == 0 ? TC_TONE_MUTE : tc_page_tone(verdict), verdict);
}

static void add_link(struct tc_doc *parent, const json_t *run)
{
    char path[48];
    if (!tc_json_has(run, "run"))
        return;
    snprintf(path, sizeof path, "runs/%d/report.html", (int)tc_json_integer(run, "run"));
    tc_doc_text(parent, " ");
    tc_doc_link(parent, path, "report");
}

static void add_run(struct tc_doc *fold, const json_t *run, const char *unit)
{
    const json_t *trial;
    size_t i;
    struct tc_doc *line = tc_doc_add(fold, TC_DOC_PARAGRAPH, NULL);
    add_status(line, run);
    tc_doc_format(line, " %s", tc_json_string(run, "text"));
    add_link(line, run);
    struct tc_doc *trials = tc_doc_add(fold, TC_DOC_PARAGRAPH, NULL);
    json_array_foreach(json_object_get(run, "trials"), i, trial)
    {
        tc_doc_text(trials, i ? " · " : "Tried: ");
        tc_sweep_add_value(json_object_get(trial, "value"), unit, tc_doc_buf(trials));
        tc_doc_text(trials, tc_json_true(trial, "holds") ? " yes" : " no");
        add_link(trials, trial);
    }
    tc_doc_add(fold, TC_DOC_COMMAND, tc_json_string(run, "repeat"));
}

/* The spread stands below the median on a page, and in a column of its own on a terminal. */
static void add_measure(struct tc_doc *row, const json_t *point, const json_t *measure)
{
    TC_AUTO(tc_buf) spread = {0};
    struct tc_doc *median = tc_doc_cell(row, NULL);
    struct tc_doc *beside = tc_doc_cell(row, NULL);
    tc_sweep_add_measure(point, measure, tc_doc_buf(median), &spread);
    tc_doc_add(median, TC_DOC_SMALL, tc_buf_get(&spread))->formats = TC_PAGE;
    if (spread.len > 0)
        tc_doc_format(beside, "(%s)", tc_buf_get(&spread));
}

static void add_point(struct tc_doc *table, const json_t *result, const json_t *point)
{
    const json_t *variables = json_object_get(result, "variables"), *measures = json_object_get(result, "measures");
    const json_t *item;
    size_t i;
    struct tc_doc *row = tc_doc_styled(table, TC_DOC_ROW, "point", NULL);
    struct tc_doc *verdict = tc_doc_cell(row, NULL);
    add_status(verdict, point);
    add_link(verdict, tc_sweep_worst_run(point));
    json_array_foreach(variables, i, item)
    {
        const json_t *value = json_object_get(json_object_get(point, "values"), tc_json_string(item, "name"));
        tc_sweep_add_value(value, tc_json_string(item, "unit"), tc_doc_buf(tc_doc_cell(row, NULL)));
    }
    for (i = 0; i < json_array_size(measures); i++)
        add_measure(row, point, json_array_get(measures, i));
    tc_doc_cell(row, tc_json_string(point, "verdict"));

    row = tc_doc_styled(table, TC_DOC_ROW, "runs", NULL);
    row->formats = TC_PAGE;
    struct tc_doc *below = tc_doc_cell(row, NULL);
    struct tc_doc *fold = tc_doc_add(below, TC_DOC_FOLD, "runs");
    below->is_wide = true;
    json_array_foreach(json_object_get(point, "runs"), i, item)
    {
        add_run(fold, item, tc_json_string(json_array_get(measures, 0), "unit"));
    }
}

static void add_table(struct tc_doc *parent, const json_t *result)
{
    struct tc_column number = {.is_number = true, .width = TC_DOC_FIT, .gap = 1};
    const json_t *item;
    size_t i;
    struct tc_doc *table = tc_doc_table(parent, &(struct tc_column){.name = "verdict", .formats = TC_PAGE}, 1);
    table->indent = 1;
    json_array_foreach(json_object_get(result, "variables"), i, item)
    {
        number.name = tc_json_string(item, "name");
        tc_doc_column(table, &number);
    }
    json_array_foreach(json_object_get(result, "measures"), i, item)
    {
        number.name = tc_json_string(item, "label");
        tc_doc_column(table, &number);
        tc_doc_column(table, &(struct tc_column){.width = TC_DOC_FIT, .formats = TC_TERMINAL});
    }
    tc_doc_column(table, &(struct tc_column){.name = "verdict", .gap = 1, .formats = TC_TERMINAL});
    json_array_foreach(json_object_get(result, "points"), i, item)
    {
        add_point(table, result, item);
    }
}

/* The notes and the legend stand above the table on a page, and below it on a terminal. */
static void add_points(struct tc_doc *root, const json_t *result)
{
    TC_AUTO(tc_buf) notes = {0}, legend = {0};
    tc_sweep_add_notes(result, &notes);
    tc_sweep_add_legend(result, &legend);
    if (notes.len > 0)
        add_notes(tc_doc_only(tc_doc_section(root, "notes", "Notes"), TC_PAGE), NULL, tc_buf_get(&notes));
    struct tc_doc *section = tc_doc_section(root, "points", "Points");
    add_notes(tc_doc_only(section, TC_PAGE), NULL, tc_buf_get(&legend));
    tc_doc_add(section, TC_DOC_GAP, NULL);
    add_table(tc_doc_styled(section, TC_DOC_GROUP, "wide", NULL), result);
    add_notes(tc_doc_only(section, TC_TERMINAL), NULL, tc_buf_get(&legend));
    add_notes(tc_doc_only(section, TC_TERMINAL), "note", tc_buf_get(&notes));
}

static void add_failure(struct tc_doc *terminal, const json_t *result, const json_t *point, const char *dir)
{
    const json_t *run = tc_sweep_worst_run(point);
    struct tc_doc *name = tc_doc_pair(tc_doc_pairs(terminal, LABEL_WIDTH), NULL, NULL);
    add_status(tc_doc_title(name), run);
    tc_sweep_add_point(result, point, tc_doc_buf(name));
    struct tc_doc *pairs = tc_doc_pairs(terminal, LABEL_WIDTH - 2);
    pairs->indent += 2;
    tc_doc_pair(pairs, "because", tc_json_string(run, "text"));
    if (tc_json_has(run, "run"))
        tc_doc_format(tc_doc_pair(pairs, "report", NULL), "%s/runs/%d/report.html", dir,
                      (int)tc_json_integer(run, "run"));
    tc_doc_pair(pairs, "repeat", tc_json_string(run, "repeat"));
    tc_doc_add(terminal, TC_DOC_GAP, NULL);
}

static void add_closing(struct tc_doc *terminal, const json_t *result, const char *dir)
{
    const int code = (int)tc_json_integer(result, "exit");
    const json_t *point;
    size_t i, failed = 0;
    tc_doc_add(terminal, TC_DOC_GAP, NULL);
    json_array_foreach(json_object_get(result, "points"), i, point)
    {
        if (tc_json_true(point, "fails") && failed++ < SHOWN_MAX)
            add_failure(terminal, result, point, dir);
    }
    if (failed > SHOWN_MAX) {
        tc_doc_format(tc_doc_line(terminal, 2), "and %zu more: see the report", failed - SHOWN_MAX);
        tc_doc_add(terminal, TC_DOC_GAP, NULL);
    }
    struct tc_doc *line = tc_doc_exit_line(terminal, code);
    tc_doc_format(line, "  %s", tc_json_string(result, "sentence"));
    if (code != 0)
        tc_doc_format(line, "   exit %d", code);
    tc_doc_format(line, "   report %s/report.html", dir);
}

static void add_test(struct tc_doc *suite, const json_t *result, const json_t *point)
{
    const json_t *run = tc_sweep_worst_run(point);
    const char *verdict = tc_json_string(point, "verdict");
    const bool fails = tc_json_true(point, "fails"), is_missing = strcmp(verdict, TC_SWEEP_NOT_RUN) == 0;
    TC_AUTO(tc_buf) name = {0};
    tc_sweep_add_point(result, point, &name);
    struct tc_doc *test = tc_doc_case(suite, &(struct tc_case){.name = tc_buf_get(&name)});
    if (is_missing || (fails && strcmp(verdict, "error") == 0))
        tc_doc_outcome(test, TC_CASE_ERROR, NULL, verdict);
    else if (fails)
        tc_doc_outcome(test, TC_CASE_FAILED, NULL, verdict);
    else if (tc_json_integer(run, "exit") != 0)
        tc_doc_outcome(test, TC_CASE_SKIPPED, NULL, verdict);
    tc_doc_case_line(test, "", is_missing ? tc_json_string(result, "error") : tc_json_string(run, "text"));
    tc_doc_case_line(test, "repeat: ", tc_json_string(run, "repeat"));
}

/* `plots` may be NULL. */
static void describe_sweep(struct tc_document *document, const json_t *result, const char *dir, const json_t *plots,
                           bool has_table)
{
    const json_t *points = json_object_get(result, "points");
    struct tc_doc *root = tc_doc_begin(document, "sweep ");
    tc_doc_text(tc_doc_title(root), tc_json_string(result, "name"));
    tc_doc_style(root, style);
    add_head(root, result);
    add_plots(root, result, dir, plots);
    if (has_table)
        add_points(root, result);
    add_closing(tc_doc_only(root, TC_TERMINAL), result, dir);
    struct tc_doc *suite = tc_doc_suite(root, tc_json_string(result, "name"), 0, NULL);
    for (size_t i = 0; i < json_array_size(points); i++)
        add_test(suite, result, json_array_get(points, i));
    tc_page_footer(root, TC_VERSION, (const char *[]){"sweep.tsv", "result.json", "junit.xml", NULL});
}

void tc_sweep_terminal(const json_t *result, const char *dir, bool has_table, bool color, struct tc_buf *out)
{
    struct tc_document document;
    describe_sweep(&document, result, dir, NULL, has_table);
    tc_doc_terminal(&document, color, out);
    tc_doc_free(&document);
}

int tc_sweep_render(const json_t *result, const char *dir, const char *junit, struct tc_error *err)
{
    struct tc_document document;
    TC_AUTO(tc_buf) table = {0};
    tc_sweep_add_table(result, &table);
    int status = tc_out_file(dir, "sweep.tsv", &table, err);
    if (status < 0)
        return status;
    json_auto_t *plots = json_array();
    tc_sweep_plot(result, dir, plots);
    describe_sweep(&document, result, dir, plots, true);
    status = tc_doc_save_all(&document, dir, junit, err);
    tc_doc_free(&document);
    return status;
}
