/* Reads `signatures` of a cluster or a scenario. */
#ifndef TC_SCENARIO_SIGNATURES_H
#define TC_SCENARIO_SIGNATURES_H

#include "injectors/signature_scheme.h"
#include "scenario_read.h"

/* Reads the key of the table at `table`: a scheme's name, or a table of TC_API_SIGNATURES. Without it `to` stays as it
 * is. A mistake is recorded in the reader. */
void tc_signatures_read(struct tc_reader *r, int table, struct tc_signature_model *to);

#endif
