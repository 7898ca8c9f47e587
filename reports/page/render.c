/* Makes the plots, the sequence diagram, junit.xml and report.html from result.json and the tables. */
#include "render.h"

#include "proxy/base/clean.h"
#include "report.h"
#include "reports/out.h"
#include "reports/record/recorder_parts.h"
#include "reports/result_read.h"
#include "reports/story/story.h"
#include "timeline.h"

#include <stdio.h>
#include <string.h>

#define MESSAGES_MAX TC_BUF_MAX
#define LANES_MAX    ((size_t)8 << 20)

static void keep_first(struct tc_error *first, const struct tc_error *err)
{
    if (first && first->code == 0 && err->code != 0)
        *first = *err;
}

static void write_rendered(const char *dir, const char *name, struct tc_buf *text, struct tc_error *first)
{
    struct tc_error err = {0};
    tc_out_file(dir, name, text, &err);
    keep_first(first, &err);
    tc_buf_free(text);
}

/* The first line with another text in a column of numbers, such as a spreadsheet's 1,000 or 2e+08; 0: none. */
static unsigned find_misread_line(const char *table)
{
    static const char columns[] = "nnnn...nn..nn"; /* n: a number; .: a text; see reports/record/window_table.c */
    unsigned line = 2;
    for (const char *row = strchr(table, '\n'); row; row = strchr(row + 1, '\n'), line++) {
        const char *at = row + 1;
        for (const char *column = columns; *column; column++) {
            const char *end = at + strcspn(at, "\t\r\n");
            if (*column == 'n' && at + strspn(at, "0123456789 ") != end)
                return line;
            if (*end != '\t')
                break;
            at = end + 1;
        }
    }
    return 0;
}

/* The table without the bytes that editors add; it points into `text`. NULL with the reason in `err`. */
static const char *read_messages(const char *dir, struct tc_buf *text, struct tc_error *err)
{
    char path[640];
    snprintf(path, sizeof path, "%s/messages.tsv", dir);
    if (tc_out_read(dir, "messages.tsv", MESSAGES_MAX, text, err) < 0)
        return NULL;
    struct tc_slice clean = {(const uint8_t *)tc_buf_get(text), text->len};
    if (tc_clean(path, &clean, err) < 0)
        return NULL;
    const char *table = clean.len > 0 ? (const char *)clean.data : "";
    if (*table && strncmp(table, "said_ns\theard_ns\t", 17) != 0) {
        tc_error_set(err, TC_EMALFORMED, "%s: line 1: expected columns with tabs between them: said_ns, heard_ns, …",
                     path);
        return NULL;
    }
    const unsigned line = find_misread_line(table);
    if (line > 0) {
        tc_error_set(err, TC_EMALFORMED, "%s: line %u: expected whole numbers as times, nodes, view and sequence", path,
                     line);
        return NULL;
    }
    return table;
}

/* The diagram of a run directory, with what its files have; the first error is kept in `first` (may be NULL). The
 * caller releases *lanes. NULL if out of memory. */
static struct tc_sequence *read_sequence(const char *dir, const json_t *result, json_t **lanes, struct tc_error *first)
{
    TC_AUTO(tc_buf) messages = {0};
    struct tc_error err = {0};
    const char *table = read_messages(dir, &messages, &err);
    if (!table && err.code != TC_ENOT_FOUND)
        keep_first(first, &err);
    err = (struct tc_error){0};
    *lanes = tc_json_load(dir, "timeline.json", LANES_MAX, &err);
    if (!*lanes && err.code != TC_ENOT_FOUND)
        keep_first(first, &err);
    if (!*lanes)
        *lanes = tc_lanes_rebuild(dir);
    struct tc_sequence *s = tc_sequence_new(result, *lanes, table ? table : "");
    return s;
}

/* The page with its timeline, whose diagram is also written as a file among the plots. The result of an older version
 * gets its story from the same files. `html` stays empty if there is no memory for the timeline. */
static void draw_timeline(const char *dir, json_t *result, const json_t *plots, struct tc_buf *html,
                          struct tc_error *first)
{
    struct tc_buf svg = {0};
    json_t *lanes;
    struct tc_sequence *s = read_sequence(dir, result, &lanes, first);
    json_t *story = tc_json_has(result, "story") ? NULL : tc_story_make(dir, result, lanes);
    if (story)
        tc_json_set(result, "story", story);
    if (s) {
        tc_sequence_svg(s, &svg);
        tc_html_write(dir, result, plots, s, html);
    }
    if (svg.len > 0)
        write_rendered(dir, "plots/sequence.svg", &svg, first);
    if (!s || html->failed) {
        tc_buf_free(html);
        if (first->code == 0)
            tc_error_set(first, TC_EMEMORY, "%s/report.html: no memory for its timeline", dir);
    }
    tc_sequence_free(s);
    json_decref(lanes);
}

void tc_report_sequence(const char *dir, struct tc_buf *text)
{
    struct tc_error err = {0};
    json_auto_t *result = tc_result_read(dir, &err), *lanes = NULL;
    struct tc_sequence *s = result ? read_sequence(dir, result, &lanes, NULL) : NULL;
    if (s)
        tc_sequence_text(s, text);
    tc_sequence_free(s);
}

int tc_render(const char *dir, json_t *result, struct tc_error *err)
{
    struct tc_buf junit = {0}, html = {0};
    struct tc_error first = {0};
    json_auto_t *plots = json_array();
    tc_junit_write(result, dir, &junit);
    write_rendered(dir, "junit.xml", &junit, &first);
    if (!tc_json_true(result, "pruned")) { /* a gate keeps little of the runs that pass */
        tc_plots_make(dir, result, plots);
        draw_timeline(dir, result, plots, &html, &first);
    }
    if (html.len == 0)
        tc_html_write(dir, result, plots, NULL, &html);
    write_rendered(dir, "report.html", &html, &first);
    if (err && first.code != 0)
        *err = first;
    return first.code;
}

int tc_report_write(struct tc_recorder *recorder, const struct tc_report_input *input, struct tc_error *err)
{
    struct tc_error late = {0};
    tc_recorder_finish(recorder, input);
    if (recorder->result && !input->is_unrendered)
        tc_render(recorder->dir, recorder->result, &late);
    return tc_recorder_outcome(recorder, &late, err);
}

int tc_report_render(const char *dir, struct tc_error *err)
{
    json_auto_t *result = tc_result_read(dir, err);
    if (!result)
        return err->code;
    int rc = 0;
    if (tc_json_has(result, "gate"))
        rc = tc_error_set(err, TC_EUSAGE, "%s: expected the directory of a run, found that of a gate", dir);
    char plots[600];
    snprintf(plots, sizeof plots, "%s/plots", dir);
    if (rc == 0)
        rc = tc_files_make_path(plots, err);
    if (rc == 0)
        rc = tc_render(dir, result, err);
    return rc;
}
