/* How the writers of this folder read a document. */
#ifndef TC_DOCUMENT_TREE_H
#define TC_DOCUMENT_TREE_H

#include "write.h"

#define TC_DOC_DASH "–" /* in place of a number that was not measured */

/* Whether every node and every text could be stored. */
bool tc_doc_is_whole(const struct tc_document *document);

bool tc_doc_is_block(const struct tc_doc *node);
/* Whether the format shows the node: it is meant for that format, and has something to show. */
bool tc_doc_is_shown(const struct tc_doc *node, enum tc_format format);
/* The first child, and the next sibling, that the format shows; NULL: none. */
const struct tc_doc *tc_doc_first(const struct tc_doc *parent, enum tc_format format);
const struct tc_doc *tc_doc_next(const struct tc_doc *node, enum tc_format format);
/* Whether a cell stands for a number that is missing. */
bool tc_doc_is_dash(const struct tc_doc *cell, enum tc_format format);

/* The value of a field or an attribute; "" if the node has none of this name. Borrowed. */
const char *tc_doc_field(const struct tc_doc *node, const char *name);

/* Adds the children of a node as a terminal shows them, without colours. */
void tc_doc_plain(const struct tc_doc *node, struct tc_buf *out);
/* The same, escaped for HTML or XML. */
void tc_doc_plain_escaped(const struct tc_doc *node, struct tc_buf *out);

#endif
