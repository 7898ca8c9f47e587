/* The lines of observations.jsonl and decisions.jsonl. */
#ifndef TC_RECORD_LINE_H
#define TC_RECORD_LINE_H

#include "reports/buf.h"

/* A line is written in two steps. The first adds it with its newline, as the hash of a recording covers it. The second
 * inserts the other members at its end. If there are any, they begin with TC_RECORD_UNHASHED. Digests, keys and bytes
 * are hexadecimal texts; nodes are numbers. */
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
