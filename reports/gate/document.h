/* A gate as a document. */
#ifndef TC_GATE_DOCUMENT_H
#define TC_GATE_DOCUMENT_H

#include "gate.h"
#include "reports/document/idioms.h"

/* Adds a suite with a test for each case, which fails if the case fails the gate. */
void tc_gate_add_tests(struct tc_doc *root, const struct tc_gate_result *result);

/* Writes DIR/report.html. TC_EIO, TC_EMEMORY. */
int tc_gate_page(const struct tc_gate_result *result, struct tc_error *err);

#endif
