#include "html_cells.h"

#include "reports/out.h"
#include "reports/words.h"

#include <string.h>

#define PLOT_MAX ((size_t)8 << 20)

void tc_cell_begin(struct tc_html *h, const char *label, const char *class)
{
    tc_buf_format(h->out, "<td data-l=\"%s\"%s%s%s>", label, *class ? " class=\"" : "", class, *class ? "\"" : "");
}

void tc_cell_duration(struct tc_html *h, const char *label, const json_t *o, const char *name)
{
    uint64_t ns = tc_json_ns(o, name);
    tc_cell_begin(h, label, ns == TC_NEVER_NS ? "num none" : "num");
    if (ns == TC_NEVER_NS)
        tc_buf_add(h->out, "–");
    else
        tc_buf_duration(h->out, ns);
    tc_buf_add(h->out, "</td>");
}

void tc_cell_number(struct tc_html *h, const char *label, uint64_t value)
{
    tc_cell_begin(h, label, value == TC_NEVER_NS ? "num none" : "num");
    if (value == TC_NEVER_NS)
        tc_buf_add(h->out, "–");
    else
        tc_buf_count(h->out, value);
    tc_buf_add(h->out, "</td>");
}

void tc_cell_count(struct tc_html *h, const char *label, const json_t *o, const char *name)
{
    const double count = tc_json_has(o, name) ? tc_json_number(o, name) : -1;
    tc_cell_number(h, label, count >= 0 && count < 1.8e19 ? (uint64_t)count : TC_NEVER_NS);
}

void tc_cell_rate(struct tc_html *h, const char *label, const json_t *o, const char *name)
{
    const double rate = tc_json_number(o, name);
    if (!tc_json_has(o, name) || !(rate > 0 && rate < 9.95)) {
        tc_cell_count(h, label, o, name);
        return;
    }
    tc_cell_begin(h, label, "num");
    tc_buf_format(h->out, "%.1f</td>", rate);
}

void tc_cell_text(struct tc_html *h, const char *label, const char *text)
{
    tc_cell_begin(h, label, "");
    tc_html_text(h, text);
    tc_buf_add(h->out, "</td>");
}

void tc_cell_last(struct tc_html *h, const char *label, struct tc_buf *value)
{
    tc_cell_begin(h, label, value->len > 0 ? "num" : "num none");
    tc_html_text(h, value->len > 0 ? tc_buf_get(value) : "–");
    tc_buf_free(value);
    tc_buf_add(h->out, "</td></tr>\n");
}

void tc_cell_header(struct tc_html *h, const char *const *names, size_t count, size_t first_number)
{
    tc_buf_add(h->out, "<table><thead><tr>");
    for (size_t i = 0; i < count; i++)
        tc_buf_format(h->out, "<th%s>%s</th>", i >= first_number ? " class=\"num\"" : "", names[i]);
    tc_buf_add(h->out, "</tr></thead><tbody>\n");
}

void tc_html_text(struct tc_html *h, const char *text)
{
    tc_buf_escape(h->out, TC_ESCAPE_MARKUP, text);
}

void tc_html_words(struct tc_html *h, const char *text)
{
    tc_words_add(h->out, tc_words_protocol(h->result), text);
}

void tc_html_pair(struct tc_html *h, const char *name, const char *value)
{
    if (!*value)
        return;
    tc_buf_add(h->out, "<dt>");
    tc_html_words(h, name);
    tc_buf_add(h->out, "</dt><dd>");
    tc_html_text(h, value);
    tc_buf_add(h->out, "</dd>\n");
}

void tc_html_section(struct tc_html *h, const char *id, const char *title, const char *lead)
{
    tc_buf_format(h->out, "<section id=\"%s\"><h2>%s</h2>\n", id, title);
    if (!lead || !*lead)
        return;
    tc_buf_add(h->out, "<p class=\"lead\">");
    tc_html_words(h, lead);
    tc_buf_add(h->out, "</p>\n");
}

void tc_html_command(struct tc_buf *out, const char *line)
{
    tc_buf_add(out, "<div class=\"cmd\"><code>");
    while (*line) {
        const size_t len = strcspn(line, " "), gap = strspn(line + len, " ");
        tc_buf_add(out, "<span>");
        tc_buf_escape_bytes(out, TC_ESCAPE_MARKUP, line, len);
        tc_buf_add(out, "</span>");
        tc_buf_bytes(out, line + len, gap);
        line += len + gap;
    }
    tc_buf_add(out, "</code><button type=\"button\">Copy</button></div>\n");
}

const char *tc_html_class(const char *status)
{
    if (strcmp(status, "holds") == 0)
        return "good";
    if (strcmp(status, "violated") == 0 || strcmp(status, "error") == 0)
        return "bad";
    if (strcmp(status, "caught") == 0 || strcmp(status, "expected") == 0)
        return "info";
    return strcmp(status, "not judged") == 0 ? "mute" : "warn";
}

const char *tc_html_heading(const json_t *result)
{
    if (tc_json_integer(result, "exit") == 130)
        return "interrupted";
    return tc_json_beyond(result) ? "beyond f" : tc_json_string(result, "verdict");
}

void tc_html_begin(struct tc_buf *out, struct tc_buf *title)
{
    tc_html_begin_with(out, title, "", tc_html_script_hash);
}

void tc_html_begin_with(struct tc_buf *out, struct tc_buf *title, const char *style, const char *script_hash)
{
    tc_buf_add(out, "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">\n");
    tc_buf_format(out,
                  "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; img-src data:; style-src "
                  "'unsafe-inline'; script-src 'sha256-%s'; base-uri 'none'; form-action 'none'\">\n",
                  script_hash);
    tc_buf_add(out, "<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\n"
                    "<meta name=\"color-scheme\" content=\"light dark\">\n"
                    "<link rel=\"icon\" href=\"data:,\">\n<title>");
    tc_buf_escape(out, TC_ESCAPE_MARKUP, tc_buf_get(title));
    tc_buf_format(out, " · turncoat</title>\n<style>%s%s</style></head>\n<body>\n", tc_html_style, style);
    tc_buf_free(title);
}

void tc_html_end(struct tc_buf *out)
{
    tc_buf_format(out, "<script>%s</script>\n</body></html>\n", tc_html_script);
}

void tc_html_plot(struct tc_html *h, const json_t *made)
{
    struct tc_buf svg = {0};
    struct tc_error err = {0};
    const char *file = tc_json_string(made, "svg"), *error = tc_json_string(made, "error");
    if (*file && tc_out_read(h->dir, file, PLOT_MAX, &svg, &err) < 0)
        error = err.text;
    tc_buf_add(h->out, "<figure><figcaption><b>");
    tc_html_text(h, tc_json_string(made, "title"));
    tc_buf_add(h->out, "</b> ");
    tc_html_text(h, tc_json_string(made, "about"));
    tc_buf_add(h->out, "</figcaption>");
    if (*error) {
        tc_buf_add(h->out, "<p class=\"note\">No picture: ");
        tc_html_text(h, error);
        tc_buf_add(h->out, ". The table is in plots/.</p>");
    } else {
        tc_buf_add(h->out, "<div class=\"card\"><img alt=\"");
        tc_html_text(h, tc_json_string(made, "title"));
        tc_buf_add(h->out, "\" src=\"data:image/svg+xml;base64,");
        tc_buf_base64(h->out, (struct tc_slice){(const uint8_t *)tc_buf_get(&svg), svg.len});
        tc_buf_add(h->out, "\"></div>");
    }
    tc_buf_add(h->out, "</figure>\n");
    tc_buf_free(&svg);
}
