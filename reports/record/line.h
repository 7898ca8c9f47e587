/* The lines of observations.jsonl and decisions.jsonl. */
#ifndef TC_RECORD_LINE_H
#define TC_RECORD_LINE_H

#include "reports/buf.h"

/* Adds one line, newline included. Digests, keys and bytes are hexadecimal texts; nodes are numbers. */
void tc_record_observation(struct tc_buf *line, const struct tc_observation *observation);

/* The two steps of tc_record_observation. The first adds the line that the hash of a recording covers, which must stay
 * as released versions wrote it. The second inserts the other members at the end of that line. If there are any, they
 * begin with TC_RECORD_UNHASHED. */
#define TC_RECORD_UNHASHED ",\"kind\":"
void tc_record_hashed_members(struct tc_buf *line, const struct tc_observation *observation);
void tc_record_unhashed_members(struct tc_buf *line, const struct tc_observation *observation);

/* The member "kind" of an exit, a halt or a panic. */
#define TC_RECORD_ENDLESS   "endless-loop"
#define TC_RECORD_DISK_FULL "disk-full"

/* `protocol` names the phase; it may be NULL. */
struct tc_protocol;
void tc_record_decision(struct tc_buf *line, const struct tc_protocol *protocol, const struct tc_decision *decision);

#endif
