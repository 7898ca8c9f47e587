/* Makes the plots, the sequence diagram, junit.xml and report.html from result.json and the tables. */
#include "render.h"

#include "proxy/base/clean.h"
#include "report.h"
#include "reports/out.h"
#include "reports/record/recorder_parts.h"
#include "reports/result_read.h"

#include <stdio.h>
#include <string.h>

#define MESSAGES_MAX ((size_t)32 << 20)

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

/* The diagram for the page, also written as a file among the plots. */
static void draw_sequence(const char *dir, const json_t *result, struct tc_buf *svg, struct tc_buf *caption,
                          struct tc_error *first)
{
    struct tc_buf messages = {0}, copy = {0};
    struct tc_error err = {0};
    const char *table = read_messages(dir, &messages, &err);
    if (table)
        tc_sequence_draw(result, table, svg, caption);
    else if (err.code != TC_ENOT_FOUND)
        keep_first(first, &err);
    if (svg->len > 0) {
        tc_buf_bytes(&copy, tc_buf_get(svg), svg->len);
        tc_buf_add(&copy, "\n");
        write_rendered(dir, "plots/sequence.svg", &copy, first);
    }
    tc_buf_free(&messages);
}

void tc_report_sequence(const char *dir, struct tc_buf *text)
{
    struct tc_buf messages = {0};
    struct tc_error err = {0};
    json_t *result = tc_result_read(dir, &err);
    const char *table = result ? read_messages(dir, &messages, &err) : NULL;
    if (table)
        tc_sequence_write(result, table, text);
    tc_buf_free(&messages);
    json_decref(result);
}

int tc_render(const char *dir, json_t *result, struct tc_error *err)
{
    struct tc_buf svg = {0}, caption = {0}, junit = {0}, html = {0};
    struct tc_error first = {0};
    json_t *plots = json_array();
    tc_junit_write(result, dir, &junit);
    write_rendered(dir, "junit.xml", &junit, &first);
    tc_plots_make(dir, result, plots);
    draw_sequence(dir, result, &svg, &caption, &first);
    tc_html_write(dir, result, plots, tc_buf_get(&svg), tc_buf_get(&caption), &html);
    write_rendered(dir, "report.html", &html, &first);
    tc_buf_free(&svg);
    tc_buf_free(&caption);
    json_decref(plots);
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
    json_t *result = tc_result_read(dir, err);
    if (!result)
        return err->code;
    int rc = 0;
    if (tc_json_has(result, "gate"))
        rc = tc_error_set(err, TC_EUSAGE, "%s: expected the directory of a run, found that of a gate", dir);
    if (rc == 0)
        rc = tc_out_directory(dir, err);
    char plots[600];
    snprintf(plots, sizeof plots, "%s/plots", dir);
    if (rc == 0)
        rc = tc_out_directory(plots, err);
    if (rc == 0)
        rc = tc_render(dir, result, err);
    json_decref(result);
    return rc;
}
