/* The user's names of replicas in a document. reports/replica_names.h says what `names` is. */
#ifndef TC_DOCUMENT_NAMES_H
#define TC_DOCUMENT_NAMES_H

#include "document.h"
#include "reports/replica_names.h"

/* Replaces replicas' numbers by their names in all the text that `node` has now, so call it when the node is complete.
 * Commands, code, drawings, the plain text of listings and JUnit's suites stay as they are. Later calls skip the node,
 * also if `names` is NULL. So a document about several clusters names each part by itself, and NULL protects a user's
 * own text. */
void tc_doc_name_replicas(struct tc_doc *node, const json_t *names);

/* Adds a paragraph for pages and Markdown that says which number each name has; nothing without names. */
void tc_doc_names_legend(struct tc_doc *parent, const json_t *names);

#endif
