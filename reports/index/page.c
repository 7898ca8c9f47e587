#include "index.h"

#include "proxy/base/words.h"
#include "proxy/base/worlds.h"
#include "reports/out.h"
#include "reports/page/summary.h"
#include "reports/result_read.h"

#include <string.h>

#define TITLE       "All runs" /* of the page; tells it from a page of the user */
#define CHOICES_MAX 500u       /* values of a filter; further ones are only in the table */

/* The different values of a member, with the number of runs that have each. */
struct choices {
    const char *values[CHOICES_MAX];
    unsigned counts[CHOICES_MAX];
    size_t count;
};

static void count_choices(const json_t *list, const char *member, struct choices *out)
{
    out->count = 0;
    TC_JSON_EACH (entry, list) {
        const char *value = tc_json_string(entry, member);
        size_t at = 0;
        while (at < out->count && strcmp(out->values[at], value) != 0)
            at++;
        if (!*value || at == CHOICES_MAX)
            continue;
        if (at == out->count) {
            out->values[at] = value;
            out->counts[out->count++] = 0;
        }
        out->counts[at]++;
    }
}

/* Orders verdicts by how much they need attention; other values by name. */
static int compare_choices(const char *a, const char *b)
{
    static const char *const worst[] = {"violated",     "error",   "threshold", "beyond f", "interrupted",
                                        "inconclusive", "skipped", "expected",  "holds"};
    const size_t count = sizeof worst / sizeof *worst;
    const size_t x = (size_t)TC_FIND_WORD(worst, count, a), y = (size_t)TC_FIND_WORD(worst, count, b); /* -1 is last */
    return x != y ? (x < y ? -1 : 1) : strcmp(a, b);
}

static void sort_choices(struct choices *c)
{
    for (size_t i = 1; i < c->count; i++)
        for (size_t k = i; k > 0 && compare_choices(c->values[k], c->values[k - 1]) < 0; k--) {
            const char *value = c->values[k];
            const unsigned count = c->counts[k];
            c->values[k] = c->values[k - 1];
            c->counts[k] = c->counts[k - 1];
            c->values[k - 1] = value;
            c->counts[k - 1] = count;
        }
}

static bool is_gate(const json_t *entry)
{
    return tc_json_is(entry, "kind", "gate");
}

/* A violation needs no attention if the scenario expects it, or if the run's gate, which may be NULL, has passed. */
static enum tc_tone choose_tone(const json_t *entry, const json_t *gate)
{
    const char *verdict = tc_json_string(entry, "verdict");
    const bool has_passed = tc_json_integer(entry, "exit") == 0 || (gate && tc_json_integer(gate, "exit") == 0);
    return has_passed && strcmp(verdict, "violated") == 0 ? TC_TONE_INFO : tc_page_tone(verdict);
}

static void add_link(struct tc_doc *parent, const json_t *entry)
{
    TC_AUTO(tc_buf) path = {0};
    tc_buf_format(&path, "./%s/%s", tc_json_string(entry, "path"), tc_json_string(entry, "page"));
    tc_doc_link(parent, tc_buf_get(&path), tc_json_string(entry, "name"));
}

/* The findings are read from the gate's result, since the list of runs would grow by those of every earlier gate. */
static void add_gate(struct tc_doc *root, const char *out_dir, const json_t *entry)
{
    const enum tc_summary_outcome outcome = tc_summary_outcome(tc_json_integer(entry, "exit"));
    struct tc_headline words = {tc_summary_tone(outcome), tc_summary_word(outcome), "the latest gate", NULL};
    if (tc_json_is(entry, "verdict", "skipped")) {
        words.tone = TC_TONE_WARN;
        words.status = "skipped";
    }
    struct tc_doc *box = tc_doc_headline(root, &words);
    add_link(tc_doc_title(box), entry);
    tc_doc_format(tc_doc_title(box), ": %s", tc_json_string(entry, "text"));
    if (tc_json_integer(entry, "findings") == 0)
        return;
    TC_AUTO(tc_buf) dir = {0};
    struct tc_error ignored = {0};
    TC_AUTO(tc_found_list) list = {0};
    tc_buf_format(&dir, "%s/%s", out_dir, tc_json_string(entry, "path"));
    json_auto_t *result = tc_result_read(tc_buf_get(&dir), &ignored);
    tc_found_read(json_object_get(result, "findings"), &list);
    tc_found_show(box, &list, &(struct tc_found_view){.has_states = true, .is_brief = true});
}

/* Adds the latest gate of each suite, and returns all gates by their path. Released by the caller. */
static json_t *add_gates(struct tc_doc *root, const char *out_dir, const json_t *list)
{
    json_t *gates = json_object(), *suites = json_object();
    TC_JSON_EACH (entry, list) {
        if (!is_gate(entry))
            continue;
        json_object_set(gates, tc_json_string(entry, "path"), entry);
        if (tc_json_true(entry, "single") || json_object_get(suites, tc_json_string(entry, "name")))
            continue;
        json_object_set(suites, tc_json_string(entry, "name"), entry);
        add_gate(root, out_dir, entry);
    }
    json_decref(suites);
    return gates;
}

/* The figures leave out the gates and their runs, since one bug fails many runs, and a known one fails no gate. */
static void add_head(struct tc_doc *root, const struct tc_index_runs *runs, const json_t *gates)
{
    struct choices verdicts;
    json_auto_t *others = json_array();
    const size_t count = json_array_size(runs->list);
    struct tc_doc *title = tc_doc_title(tc_doc_headline(root, &(struct tc_headline){0}));
    if (runs->left_out > 0) {
        tc_doc_text(title, "The newest ");
        tc_buf_count(tc_doc_buf(title), count);
        tc_doc_text(title, " of ");
    }
    tc_buf_count(tc_doc_buf(title), count + runs->left_out);
    tc_doc_text(title, count == 1 ? " run" : " runs");
    for (size_t i = 0; i < count; i++) {
        json_t *entry = json_array_get(runs->list, i);
        if (!is_gate(entry) && !json_object_get(gates, tc_json_string(entry, "gate")))
            json_array_append(others, entry);
    }
    if (json_array_size(others) > 0 && json_array_size(others) < count)
        tc_doc_styled(root, TC_DOC_PARAGRAPH, "fine", "Outside of gates:");
    count_choices(others, "verdict", &verdicts);
    sort_choices(&verdicts);
    struct tc_doc *figures = tc_doc_styled(root, TC_DOC_GROUP, "figures", NULL);
    for (size_t i = 0; i < verdicts.count; i++) {
        struct tc_doc *figure = tc_doc_add(figures, TC_DOC_GROUP, NULL);
        tc_buf_count(tc_doc_buf(tc_doc_add(figure, TC_DOC_STRONG, NULL)), verdicts.counts[i]);
        tc_doc_status(figure, tc_page_tone(verdicts.values[i]), verdicts.values[i]);
    }
}

/* A document has no controls, so those of the page's script are a drawing. */
static void draw_filter(struct tc_buf *out, const struct tc_index_runs *runs, const char *label, const char *member)
{
    struct choices choices;
    count_choices(runs->list, member, &choices);
    sort_choices(&choices);
    tc_buf_format(out, "<label>%s <select name=\"%s\"><option value=\"\">all</option>", label, member);
    for (size_t i = 0; i < choices.count; i++) {
        tc_buf_add(out, "<option value=\"");
        tc_buf_escape(out, TC_ESCAPE_MARKUP, choices.values[i]);
        tc_buf_add(out, "\">");
        tc_buf_escape(out, TC_ESCAPE_MARKUP, choices.values[i]);
        tc_buf_format(out, " (%u)</option>", choices.counts[i]);
    }
    tc_buf_add(out, "</select></label>\n");
}

static void draw_filters(struct tc_buf *out, const struct tc_index_runs *runs)
{
    tc_buf_add(out, "<form>\n");
    draw_filter(out, runs, "Verdict", "verdict");
    draw_filter(out, runs, "Scenario", "name");
    draw_filter(out, runs, "Protocol", "protocol");
    tc_buf_add(out, "<output></output></form>\n");
}

static void add_time_cell(struct tc_doc *row, const char *time)
{
    struct tc_doc *cell = tc_doc_styled(row, TC_DOC_CELL, "plain when", NULL);
    if (strlen(time) != 16) {
        tc_doc_text(cell, "–");
        return;
    }
    tc_doc_addf(cell, TC_DOC_SPAN, "%.4s-%.2s-%.2s", time, time + 4, time + 6);
    tc_doc_format(cell, " %.2s:%.2s", time + 9, time + 11);
}

void tc_index_add_setting(struct tc_doc *cell, const json_t *entry)
{
    const char *kind = tc_json_string(entry, "kind"), *bug = tc_json_string(entry, "bug"),
               *args = tc_json_string(entry, "args");
    tc_doc_text(cell, " ");
    struct tc_buf *text = tc_doc_buf(tc_doc_styled(cell, TC_DOC_SPAN, "fine", NULL));
    if (strcmp(kind, "run") != 0)
        tc_buf_add(text, kind);
    if (*args)
        tc_buf_format(text, "%s%s", text->len > 0 ? ", " : "", args);
    if (*bug)
        tc_buf_format(text, "%sseeded bug %s", text->len > 0 ? ", " : "", bug);
}

static void add_name_cell(struct tc_doc *row, const json_t *entry)
{
    struct tc_doc *cell = tc_doc_styled(row, TC_DOC_CELL, "name", NULL);
    add_link(cell, entry);
    tc_index_add_setting(cell, entry);
    tc_doc_add(cell, TC_DOC_SMALL, tc_json_string(entry, "text"));
}

static void add_run(struct tc_doc *table, const json_t *entry, const json_t *gate)
{
    struct tc_doc *row = tc_doc_row(table);
    tc_doc_attribute(row, "data-verdict", tc_json_string(entry, "verdict"));
    tc_doc_attribute(row, "data-name", tc_json_string(entry, "name"));
    tc_doc_attribute(row, "data-protocol", tc_json_string(entry, "protocol"));
    tc_doc_status(tc_doc_cell(row, NULL), choose_tone(entry, gate), tc_json_string(entry, "verdict"));
    add_name_cell(row, entry);
    struct tc_doc *protocol = tc_doc_styled(row, TC_DOC_CELL, "plain", tc_json_string(entry, "protocol"));
    tc_doc_add(protocol, TC_DOC_SMALL, tc_world_label(tc_json_string(entry, "world")));
    add_time_cell(row, tc_json_string(entry, "time"));
    tc_doc_cell_duration(row, tc_json_ns(entry, "latency_ns"));
    tc_page_cell_rate(row, entry, "rate");
}

/* A gate begins before its runs, but its row stands above theirs. */
static void add_rows(struct tc_doc *table, const json_t *list, json_t *gates)
{
    json_auto_t *waiting = json_copy(gates);
    TC_JSON_EACH (entry, list) {
        const char *gate = tc_json_string(entry, is_gate(entry) ? "path" : "gate");
        if (json_object_get(waiting, gate))
            add_run(table, json_object_get(waiting, gate), NULL);
        json_object_del(waiting, gate);
        if (!is_gate(entry))
            add_run(table, entry, json_object_get(gates, gate));
    }
}

static void add_table(struct tc_doc *root, const struct tc_index_runs *runs, json_t *gates)
{
    static const struct tc_column columns[] = {
        {.name = "verdict"},
        {.name = "run"},
        {.name = "protocol"},
        {.name = "started (UTC)"},
        {.name = "latency", .is_number = true},
        {.name = "decisions/s", .is_number = true},
    };
    struct tc_doc *section = tc_doc_section(root, "runs", NULL);
    draw_filters(tc_doc_drawing(section), runs);
    add_rows(tc_doc_table(section, columns, sizeof columns / sizeof *columns), runs->list, gates);
    struct tc_doc *more = tc_doc_styled(section, TC_DOC_PARAGRAPH, "more", NULL);
    tc_buf_add(tc_doc_drawing(more), "<button type=\"button\">Show all</button>");
    if (runs->left_out > 0) {
        struct tc_doc *note = tc_doc_styled(section, TC_DOC_PARAGRAPH, "note", NULL);
        tc_buf_count(tc_doc_buf(note), runs->left_out);
        tc_doc_format(note, " older run%s left out: this page has the newest %u.",
                      runs->left_out == 1 ? " is" : "s are", TC_INDEX_RUNS_MAX);
    }
}

static void write_page(const char *out_dir, const struct tc_index_runs *runs, struct tc_buf *out)
{
    struct tc_document document;
    struct tc_doc *root = tc_doc_begin(&document, TITLE);
    struct tc_doc *mast = tc_doc_mast(root);
    tc_doc_style(root, tc_index_style);
    tc_doc_script(root, tc_index_script);
    tc_doc_add(mast, TC_DOC_SPAN, "all runs");
    json_auto_t *gates = add_gates(root, out_dir, runs->list);
    add_head(root, runs, gates);
    add_table(root, runs, gates);
    if (tc_index_trends(root, runs))
        tc_doc_anchor(mast, "trends", "trends");
    tc_doc_add(root, TC_DOC_FOOTER, "Made by turncoat " TC_VERSION ". Every run brings this page up to date.");
    tc_doc_page(&document, out);
    tc_doc_free(&document);
}

int tc_index_update(const char *out_dir, struct tc_error *err)
{
    struct tc_index_runs runs;
    TC_AUTO(tc_buf) page = {0};
    /* --out may name the directory of a web site */
    int status = tc_files_check(out_dir, "index.html", "<title>" TITLE " · turncoat</title>", err);
    if (status < 0)
        return status;
    status = tc_index_runs_read(out_dir, &runs, err);
    if (status == 0) {
        write_page(out_dir, &runs, &page);
        status = tc_out_replace(out_dir, "index.html", &page, err);
    }
    tc_index_runs_free(&runs);
    return status;
}
