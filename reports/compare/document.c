/* The document of a comparison: the values of two builds with all runs of each, and plots side by side. */
#include "page.h"
#include "reports/document/idioms.h"
#include "reports/page/blocks.h"
#include "reports/words.h"

#include <math.h>
#include <stdio.h>

#define STRIP_WIDTH 200 /* of the drawing of a value's runs, in pixels */

static const char style[] =
    ".a{color:#0072b2}.b{color:#c77f00}"
    "@media(prefers-color-scheme:dark){.a{color:#56b4e9}.b{color:#e69f00}}"
    "td.runs{padding-left:14px}.strip{display:inline-block;vertical-align:middle;width:200px;max-width:100%;height:"
    "30px}"
    ".strip circle{fill:currentColor;fill-opacity:.55}.strip line{stroke:currentColor;stroke-width:2}"
    ".pairs{display:grid;grid-template-columns:1fr 1fr;gap:34px 28px;margin-top:34px}"
    "@media(max-width:640px){.pairs{grid-template-columns:1fr}td.runs{padding-left:0}}";

static void find_range(struct tc_sample sample, double *low, double *high)
{
    for (size_t i = 0; i < sample.count; i++) {
        *low = sample.values[i] < *low ? sample.values[i] : *low;
        *high = sample.values[i] > *high ? sample.values[i] : *high;
    }
}

/* A dot for each run and a line at the median. */
static void draw_sample(struct tc_buf *out, struct tc_sample sample, const char *class, int y, double low, double high)
{
    const double scale = high > low ? (STRIP_WIDTH - 12) / (high - low) : 0;
    const double middle = 6 + (tc_sample_median(sample) - low) * scale;
    tc_buf_format(out, "<g class=\"%s\">", class);
    for (size_t i = 0; i < sample.count; i++)
        tc_buf_format(out, "<circle cx=\"%.1f\" cy=\"%d\" r=\"3.5\"/>", 6 + (sample.values[i] - low) * scale, y);
    tc_buf_format(out, "<line x1=\"%.1f\" x2=\"%.1f\" y1=\"%d\" y2=\"%d\"/></g>", middle, middle, y - 7, y + 7);
}

static void draw_strip(struct tc_buf *out, const struct tc_difference *one)
{
    double low = INFINITY, high = -INFINITY;
    find_range(one->a, &low, &high);
    find_range(one->b, &low, &high);
    tc_buf_format(out, "<svg class=\"strip\" viewBox=\"0 0 %d 30\" aria-hidden=\"true\">", STRIP_WIDTH);
    draw_sample(out, one->a, "a", 8, low, high);
    draw_sample(out, one->b, "b", 22, low, high);
    tc_buf_add(out, "</svg>");
}

static enum tc_tone choose_tone(const struct tc_difference *list, size_t count)
{
    enum tc_tone tone = TC_TONE_MUTE;
    for (size_t i = 0; i < count; i++) {
        if (list[i].is_worse)
            return TC_TONE_BAD;
        if (list[i].is_better)
            tone = TC_TONE_GOOD;
    }
    return tone;
}

static void add_row(struct tc_doc *row, const struct tc_comparison *c, size_t i)
{
    const struct tc_difference *one = &c->list[i];
    const struct tc_gauge *gauge = c->gauges[i];
    const char *word = tc_compare_word(one);
    char change[32];
    tc_compare_change(one, gauge->unit, change);
    tc_doc_status(tc_doc_cell(row, NULL), choose_tone(one, 1), word);
    tc_words_add(tc_doc_buf(tc_doc_cell(row, NULL)), tc_words_protocol(c->a->first), gauge->title);
    tc_buf_value(tc_doc_buf(tc_doc_cell(row, NULL)), tc_sample_median(one->a), gauge->unit);
    tc_buf_value(tc_doc_buf(tc_doc_cell(row, NULL)), tc_sample_median(one->b), gauge->unit);
    tc_doc_cell(row, change);
    draw_strip(tc_doc_drawing(tc_doc_styled(row, TC_DOC_CELL, "runs", NULL)), one);
    tc_doc_status(tc_doc_cell(row, NULL), choose_tone(one, 1), *word ? word : "the same");
}

static void link_runs(struct tc_doc *parent, const struct tc_runs *runs, const char *dir)
{
    for (size_t i = 0; i < runs->count; i++) {
        char page[TC_RUN_PATH_MAX + 16], number[24];
        snprintf(page, sizeof page, "%s/report.html", runs->dirs[i]);
        snprintf(number, sizeof number, "%zu", i + 1);
        tc_doc_text(parent, " ");
        if (!tc_page_link(parent, dir, page, number))
            tc_doc_text(parent, number);
    }
}

static struct tc_doc *add_builds(struct tc_doc *parent, const struct tc_comparison *c, const char *dir)
{
    struct tc_doc *pairs = tc_doc_pairs(parent, 2);
    pairs->indent = 0;
    for (int side = 0; side < 2; side++) {
        const struct tc_runs *runs = side == 0 ? c->a : c->b;
        TC_AUTO(tc_buf) count = {0};
        tc_buf_format(&count, "%zu run%s", runs->count, runs->count == 1 ? "" : "s");
        if (runs->left_out > 0)
            tc_buf_format(&count, ", %zu left out", runs->left_out);
        struct tc_doc *pair = tc_doc_pair(pairs, NULL, c->names[side]);
        tc_doc_styled(tc_doc_title(pair), TC_DOC_STRONG, side == 0 ? "a" : "b", side == 0 ? "A" : "B");
        tc_doc_format(tc_doc_only(pair, TC_TERMINAL), "  (%s)", tc_buf_get(&count));
        link_runs(tc_doc_addf(tc_doc_only(pair, TC_PAGE), TC_DOC_SMALL, " %s:", tc_buf_get(&count)), runs, dir);
    }
    return pairs;
}

static void add_head(struct tc_doc *root, const struct tc_comparison *c, const char *dir)
{
    char index[TC_RUN_PATH_MAX + 16];
    struct tc_doc *mast = tc_doc_mast(root);
    tc_doc_add(mast, TC_DOC_SPAN, tc_json_string(c->a->first, "name"));
    tc_doc_add(mast, TC_DOC_SPAN, tc_json_string(c->a->first, "protocol"));
    snprintf(index, sizeof index, "%s/../index.html", dir);
    (void)tc_page_link(mast, dir, index, "all runs");

    const struct tc_headline verdict = {.tone = choose_tone(c->list, c->count), .status = "comparison"};
    struct tc_doc *headline = tc_doc_page_headline(root, &verdict);
    tc_compare_sum_up(c, tc_doc_buf(tc_doc_title(headline)));
    struct tc_doc *pairs = add_builds(headline, c, dir);
    tc_doc_pair(pairs, "Also differs", c->other);
    tc_compare_list_bound(c, tc_doc_buf(tc_doc_pair(pairs, "Not compared", NULL)));
    tc_doc_styled(headline, TC_DOC_PARAGRAPH, "note", tc_compare_caveat(c));

    add_builds(tc_doc_only(root, TC_TERMINAL), c, dir);
    if (*c->other)
        tc_doc_format(tc_doc_line(root, 0), "Beside the build, they differ in %s", c->other);
}

static void add_values(struct tc_doc *root, const struct tc_comparison *c)
{
    static const struct tc_column columns[] = {
        {.width = 7, .formats = TC_TERMINAL},
        {.name = "Value", .terminal_name = "", .width = 30},
        {.name = "A", .is_number = true, .width = 11},
        {.name = "B", .is_number = true, .width = 11},
        {.name = "Change", .terminal_name = "change", .is_number = true, .width = 11},
        {.name = "Runs", .formats = TC_PAGE},
        {.name = "B is", .formats = TC_PAGE},
    };
    struct tc_doc *section = tc_doc_section(root, "values", "Values");
    tc_doc_page_lead(section, "A and B are the medians of the runs. A difference counts if it matters and if chance "
                              "makes such a one in at most 1 of 100 comparisons of equal builds.");
    tc_doc_add(section, TC_DOC_GAP, NULL);
    struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
    for (size_t i = 0; i < c->count; i++)
        add_row(tc_doc_row(table), c, i);
}

static void add_plots(struct tc_doc *root, const struct tc_comparison *c, const char *dir, const json_t *plots)
{
    struct tc_doc *section = tc_doc_section(root, "plots", "Side by side");
    if (tc_world_of(tc_json_string(c->a->first, "world"))->has_machines)
        tc_doc_page_lead(section,
                         "In virtual time. Values that are not compared show the speed of the modelled processor.");
    tc_page_plot(section, dir, json_array_get(plots, 0));
    struct tc_doc *pairs = tc_doc_styled(section, TC_DOC_GROUP, "pairs", NULL);
    for (size_t i = 1; i < json_array_size(plots); i++)
        tc_page_plot(pairs, dir, json_array_get(plots, i));
}

static void add_closing(struct tc_doc *terminal, const struct tc_comparison *c)
{
    tc_doc_add(terminal, TC_DOC_GAP, NULL);
    if (c->bound)
        tc_compare_list_bound(c, tc_doc_buf(tc_doc_add(terminal, TC_DOC_PARAGRAPH, "Not compared: ")));
    tc_compare_sum_up(c, tc_doc_buf(tc_doc_line(terminal, 0)));
    tc_doc_add(terminal, TC_DOC_PARAGRAPH, tc_compare_caveat(c));
}

/* Without a page, `dir` is "" and `plots` is NULL. */
static void describe_comparison(struct tc_document *document, const struct tc_comparison *c, const char *dir,
                                const json_t *plots)
{
    struct tc_doc *root = tc_doc_begin(document, tc_json_string(c->a->first, "name"));
    tc_doc_text(tc_doc_title(root), ": comparison");
    tc_doc_style(root, style);
    add_head(root, c, dir);
    add_values(root, c);
    if (plots)
        add_plots(root, c, dir, plots);
    add_closing(tc_doc_only(root, TC_TERMINAL), c);
    tc_page_footer(root, TC_VERSION, (const char *[]){NULL});
}

void tc_compare_terminal(const struct tc_comparison *comparison, bool color, struct tc_buf *out)
{
    struct tc_document document;
    describe_comparison(&document, comparison, "", NULL);
    tc_doc_terminal(&document, color, out);
    tc_doc_free(&document);
}

int tc_compare_page(const struct tc_comparison *comparison, const char *dir, struct tc_error *err)
{
    json_auto_t *plots = json_array();
    int status = tc_compare_plots(comparison, dir, plots, err);
    if (status == 0) {
        struct tc_document document;
        describe_comparison(&document, comparison, dir, plots);
        status = tc_doc_save(&document, TC_PAGE, dir, err);
        tc_doc_free(&document);
    }
    return status;
}
