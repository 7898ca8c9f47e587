/* Combinations of nodes that the documents of several commands use. The rules of document.h apply. */
#ifndef TC_DOCUMENT_IDIOMS_H
#define TC_DOCUMENT_IDIOMS_H

#include "write.h"

/* A paragraph that only a terminal shows, `indent` columns from the margin. */
struct tc_doc *tc_doc_line(struct tc_doc *parent, unsigned indent);
/* Such a line that begins with a bold word in its colour: "PASS". */
struct tc_doc *tc_doc_verdict_line(struct tc_doc *parent, enum tc_tone tone, const char *word);
/* The same with the word for an exit code: PASS for 0, INCONCLUSIVE for 3, else FAIL. */
struct tc_doc *tc_doc_exit_line(struct tc_doc *parent, int exit_code);

/* The characters in `len` bytes of UTF-8. */
size_t tc_doc_count_columns(const char *text, size_t len);
/* The bytes of the words that fit on a line. A longer word, such as a path, stays whole, and an option stays with the
 * word after it. */
size_t tc_doc_fit_line(const char *text, size_t columns);
/* Adds the whole text as such lines, which only a terminal shows. */
void tc_doc_wrap(struct tc_doc *parent, const char *text, size_t columns);

/* A headline that only a page shows. A terminal has the verdict in its last line. */
struct tc_doc *tc_doc_page_headline(struct tc_doc *root, const struct tc_headline *headline);
/* The paragraph that introduces a section of a page. */
struct tc_doc *tc_doc_page_lead(struct tc_doc *section, const char *text);

/* A pair that has one name on a terminal and another on a page. A format with the name NULL leaves it out. */
struct tc_doc *tc_doc_pair_as(struct tc_doc *pairs, const char *terminal_name, const char *page_name,
                              const char *value);
/* The command that repeats a result: the pair `name` on a terminal, a block at the end of `section` on a page. */
void tc_doc_repeat(struct tc_doc *section, struct tc_doc *pairs, const char *name, const char *command);

/* Adds `label` and `text`, with its line ends, to a test case or its output; nothing if the text is "" or NULL. */
void tc_doc_case_line(struct tc_doc *parent, const char *label, const char *text);

/* Marks the node's document as incomplete, because the caller had no memory for a part of it. */
void tc_doc_fail(struct tc_doc *node);

#endif
