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

/* Adds "adjtimex (python3, 3 times, first at 2.1 s); …" for the record's doubts. */
void tc_virtual_describe_doubts(const struct tc_virtual *record, struct tc_buf *out);

/* Adds a sentence on the record's standstill, which must have happened. */
void tc_virtual_describe_standstill(const struct tc_virtual *record, struct tc_buf *out);

/* The event of a program that was preempted so often that it seems to spin; NULL: there is none. */
const struct tc_virtual_event *tc_virtual_find_spinning(const struct tc_virtual *record);

/* Adds sentences on that event, which must exist, and on what the user can do. */
void tc_virtual_describe_spinning(const struct tc_virtual *record, struct tc_buf *out);

#endif
