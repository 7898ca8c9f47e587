/* The writers of a document. Each appends to `out`, and sets out->failed if the document or the text is incomplete. */
#ifndef TC_DOCUMENT_WRITE_H
#define TC_DOCUMENT_WRITE_H

#include "document.h"
#include "proxy/base/error.h"

/* Lines without control characters, except for ANSI colours if `color` is set. */
void tc_doc_terminal(const struct tc_document *document, bool color, struct tc_buf *out);
/* One HTML file that loads nothing else. */
void tc_doc_page(const struct tc_document *document, struct tc_buf *out);
/* The suites of the document. */
void tc_doc_junit(const struct tc_document *document, struct tc_buf *out);
/* Markdown as GitHub shows it in the summary of a step. */
void tc_doc_markdown(const struct tc_document *document, struct tc_buf *out);

/* Prints the terminal's lines to standard output, or to standard error that there was no memory for them. */
void tc_doc_print(const struct tc_document *document, bool color);
/* Writes DIR/report.html for TC_PAGE, or DIR/junit.xml for TC_JUNIT. TC_EIO, TC_EMEMORY. */
int tc_doc_save(const struct tc_document *document, enum tc_format format, const char *dir, struct tc_error *err);
/* Writes the suites to a JUnit file; with `append`, after those of earlier calls. The file is complete after each call.
 * A pipe or a terminal gets a whole file each time. TC_EIO, TC_EMEMORY. */
int tc_doc_junit_file(const struct tc_document *document, const char *path, bool append, struct tc_error *err);

#endif
