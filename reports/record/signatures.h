/* What the model of another signature scheme charged, for result.json. */
#ifndef TC_RECORD_SIGNATURES_H
#define TC_RECORD_SIGNATURES_H

#include "injectors/signature_cost.h"
#include "reports/json.h"

/* The member `signatures` (tests/bench/signatures.md), released by the caller. NULL if out of memory. */
json_t *tc_signatures_json(const struct tc_signature_totals *totals);

/* The row of the largest message; -1 if no message was charged. */
int tc_signatures_largest(const struct tc_signature_totals *totals);

#endif
