/* A gate as a document. */
#ifndef TC_GATE_DOCUMENT_H
#define TC_GATE_DOCUMENT_H

#include "gate.h"

/* Whether a finding in the list explains why the run fails the gate. */
bool tc_gate_is_listed(const struct tc_gate_result *result, const struct tc_gate_run *run);

/* Adds a suite with a test for each case, which fails if the case fails the gate. */
void tc_gate_add_tests(struct tc_doc *root, const struct tc_gate_result *result);

/* Writes DIR/report.html. TC_EIO, TC_EMEMORY. */
int tc_gate_page(const struct tc_gate_result *result, struct tc_error *err);

#endif
