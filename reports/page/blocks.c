#include "run_parts.h"

#include "reports/out.h"

#include <string.h>

#define PLOT_MAX         ((size_t)8 << 20)
#define CLAUSES_BYTES    120u /* a shorter explanation stays in one piece */
#define CLAUSE_BYTES_MIN 40u  /* a shorter clause stays with the clause before it */

const char *tc_page_verdict(const json_t *result)
{
    if (tc_json_integer(result, "exit") == 130)
        return "interrupted";
    return tc_json_beyond(result) ? "beyond f" : tc_json_string(result, "verdict");
}

enum tc_tone tc_page_tone(const char *status)
{
    if (strcmp(status, "holds") == 0)
        return TC_TONE_GOOD;
    if (strcmp(status, "violated") == 0 || strcmp(status, "error") == 0)
        return TC_TONE_BAD;
    if (strcmp(status, "caught") == 0 || strcmp(status, "expected") == 0)
        return TC_TONE_INFO;
    return strcmp(status, "not judged") == 0 ? TC_TONE_MUTE : TC_TONE_WARN;
}

void tc_page_status(struct tc_doc *parent, enum tc_tone tone, const char *status)
{
    tc_doc_status(parent, tone, status)->formats = TC_TERMINAL;
    tc_doc_status(parent, tone, tc_summary_translate(status))->formats = TC_PAGE;
}

void tc_page_clauses(struct tc_doc *parent, enum tc_doc_kind kind, const json_t *result)
{
    TC_AUTO(tc_buf) named = {0};
    /* Whether a number stands for a replica can depend on an earlier clause. */
    tc_names_apply(tc_names_of(result), tc_json_string(json_object_get(result, "first"), "because"), &named);
    const char *text = tc_buf_get(&named);
    for (const char *end = text; named.len > CLAUSES_BYTES && (end = strstr(end, "; "));) {
        end += 2;
        if (strcspn(end, ";") < CLAUSE_BYTES_MIN)
            continue;
        tc_doc_addf(parent, kind, "%.*s", (int)(end - text), text);
        text = end;
    }
    tc_doc_add(parent, kind, text);
    if (tc_names_of(result))
        tc_doc_name_replicas(parent, NULL);
}

struct tc_doc *tc_page_table(struct tc_doc *parent, const char *const *names, size_t count, size_t first_number)
{
    struct tc_doc *table = tc_doc_table(parent, NULL, 0);
    for (size_t i = 0; i < count; i++)
        tc_doc_column(table, &(struct tc_column){.name = names[i], .is_number = i >= first_number});
    return table;
}

void tc_page_cell_count(struct tc_doc *row, const json_t *object, const char *name)
{
    const double count = tc_json_has(object, name) ? tc_json_number(object, name) : -1;
    tc_doc_cell_count(row, count >= 0 && count < 1.8e19 ? (uint64_t)count : TC_NEVER_NS);
}

void tc_page_cell_rate(struct tc_doc *row, const json_t *object, const char *name)
{
    const double rate = tc_json_number(object, name);
    if (rate > 0 && rate < 9.95)
        tc_doc_addf(row, TC_DOC_CELL, "%.1f", rate);
    else
        tc_page_cell_count(row, object, name);
}

void tc_page_plot(struct tc_doc *parent, const char *dir, const json_t *made)
{
    TC_AUTO(tc_buf) svg = {0};
    struct tc_error err = {0};
    const char *file = tc_json_string(made, "svg"), *error = tc_json_string(made, "error");
    if (*file && tc_out_read(dir, file, PLOT_MAX, &svg, &err) < 0)
        error = err.text;
    struct tc_doc *figure = tc_doc_add(parent, TC_DOC_FIGURE, NULL);
    tc_doc_add(tc_doc_title(figure), TC_DOC_STRONG, tc_json_string(made, "title"));
    tc_doc_format(tc_doc_title(figure), " %s", tc_json_string(made, "about"));
    if (*error)
        tc_doc_addf(figure, TC_DOC_PARAGRAPH, "No picture: %s. The table is in plots/.", error)->class = "note";
    else
        tc_doc_image(figure, tc_json_string(made, "title"), &svg);
}

void tc_page_footer(struct tc_doc *root, const char *version, const char *const *files)
{
    struct tc_doc *footer = tc_doc_addf(root, TC_DOC_FOOTER, "Made by turncoat %s", version);
    for (size_t i = 0; files[i]; i++) {
        tc_doc_text(footer, i == 0 ? ". Beside this page: " : ", ");
        tc_doc_link(footer, files[i], files[i]);
    }
    tc_doc_text(footer, ".");
}
