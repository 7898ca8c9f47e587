/* The validators with their voting power and the changes, from what replicas report of the set (TC_OBS_MEMBER) and of
 * evidence in blocks (TC_OBS_ACCUSED). For protocols with a fixed set the report has no such section. */
#ifndef TC_REPORT_MEMBERS_H
#define TC_REPORT_MEMBERS_H

#include "proxy/protocol/protocol.h"

#include <jansson.h>

struct tc_members_seen;

/* Records an observation of these two kinds; others are skipped. *seen is allocated on first use, and stays NULL if out
 * of memory. */
void tc_members_seen_observe(struct tc_members_seen **seen, const struct tc_observation *observation);
void tc_members_seen_free(struct tc_members_seen *seen);

/* For result.json, a new reference: the largest members at the start with their power at the end, the changes in order,
 * the replicas (of n) that do not vote at the start, and a summary of one sentence in the protocol's words. NULL if no
 * set was reported completely, or if out of memory. */
json_t *tc_members_seen_json(const struct tc_members_seen *seen, const struct tc_protocol *protocol, uint32_t n);

#endif
