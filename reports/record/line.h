/* The lines of observations.jsonl and decisions.jsonl. */
#ifndef TC_RECORD_LINE_H
#define TC_RECORD_LINE_H

#include "reports/buf.h"

/* Adds one line, newline included. Digests, keys and bytes are hexadecimal texts; nodes are numbers. */
void tc_record_observation(struct tc_buf *line, const struct tc_observation *observation);
/* `protocol` names the phase; it may be NULL. */
struct tc_protocol;
void tc_record_decision(struct tc_buf *line, const struct tc_protocol *protocol, const struct tc_decision *decision);

#endif
