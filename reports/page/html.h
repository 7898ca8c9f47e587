/* The parts of report.html: html.c has the order of the sections, html_sections.c and html_figures.c their tables,
 * html_cells.c the table cells, html_style.c the style sheet. */
#ifndef TC_HTML_H
#define TC_HTML_H

#include "render.h"

extern const char tc_html_style[];
/* The only script of the page: the copy buttons. The page's content security policy names its SHA-256, so that no other
 * script runs. */
extern const char tc_html_script[];
extern const char tc_html_script_hash[]; /* base64; a unit test compares it with the script */

struct tc_html {
    const char *dir;
    const json_t *result; /* of a run; NULL for a hunt's page */
    struct tc_buf *out;
};

/* Adds the start of a page up to <body>: title, content security policy, style sheet. Takes and frees the title. */
void tc_html_begin(struct tc_buf *out, struct tc_buf *title);
/* Adds the script and the end of a page. */
void tc_html_end(struct tc_buf *out);
/* The start of a page with further styles, and with a script of its own in place of the copy buttons' (`script_hash`:
 * its SHA-256 in base64). The caller adds that script and the end of the page. */
void tc_html_begin_with(struct tc_buf *out, struct tc_buf *title, const char *style, const char *script_hash);

/* Adds untrusted text, escaped. */
void tc_html_text(struct tc_html *h, const char *text);
/* Begins a section with this heading; `lead` (may be NULL) is a sentence below it, in the protocol's words. All three
 * are turncoat's own texts and not escaped. The caller closes the section: </section>. */
void tc_html_section(struct tc_html *h, const char *id, const char *title, const char *lead);
/* Adds a text of turncoat's own in the words of the result's protocol; not escaped. */
void tc_html_words(struct tc_html *h, const char *text);
/* Adds a name (in the protocol's words) and a value (escaped) to a list <dl>; nothing if the value is "". */
void tc_html_pair(struct tc_html *h, const char *name, const char *value);
/* Adds a command in a box with a copy button. Only words longer than a line are broken. */
void tc_html_command(struct tc_buf *out, const char *line);
/* Adds a plot as tc_plots_make describes it, with its title and text; the picture becomes a part of the page. */
void tc_html_plot(struct tc_html *h, const json_t *made);
/* Adds a link to the finding's evidence file; plain text if the member is not such a file name. */
void tc_html_evidence_link(struct tc_html *h, const json_t *finding, const char *text);
/* The heading for a run's verdict: "holds", "violated", "beyond f", "interrupted" … */
const char *tc_html_heading(const json_t *result);
/* CSS class of a status: "good", "bad", "warn", "info" or "mute". */
const char *tc_html_class(const char *status);

#endif
