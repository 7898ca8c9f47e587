/* The record of a run in virtual time, as the member "virtual" of result.json and of decisions.jsonl's last line. */
#ifndef TC_REPORTS_VIRTUAL_H
#define TC_REPORTS_VIRTUAL_H

#include "json.h"
#include "proxy/base/virtual.h"

/* Without the real time, so that two equal runs have equal records. The caller owns it; NULL: no memory. */
json_t *tc_virtual_json(const struct tc_virtual *record);

/* Reads what tc_virtual_json wrote. A member that is missing or has another type counts as empty, and lists are cut at
 * their limits. */
void tc_virtual_read(const json_t *object, struct tc_virtual *record);

/* Adds "cometbft was preempted by force 3 times, first at 2.1 s; …" for the record's events. */
void tc_virtual_describe_events(const struct tc_virtual *record, struct tc_buf *out);

#endif
