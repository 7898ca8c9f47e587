/* What each replica did over the whole run, for the timeline of the report: counts in at most 256 bins of time, which
 * double in width as the run goes on, and a bounded list of events. reference/manual/formats.md describes
 * timeline.json.
 */
#ifndef TC_LANES_H
#define TC_LANES_H

#include "reports/json.h"

#define TC_LANES_BINS_MAX   256u
#define TC_LANES_EVENTS_MAX 2000u /* the first half of them, and the last */

struct tc_lanes;

/* NULL if out of memory. */
struct tc_lanes *tc_lanes_new(void);
void tc_lanes_free(struct tc_lanes *lanes);

/* Counts messages and executions, follows views and processes, and skips other observations. */
void tc_lanes_observe(struct tc_lanes *lanes, const struct tc_observation *observation);
/* Counts a message that the attack dropped, delayed, changed or made: for its sender or, if that is a client, for its
 * receiver. */
void tc_lanes_count_fault(struct tc_lanes *lanes, uint64_t time_ns, uint16_t from, uint16_t to);
/* Adds an action on links or processes that took effect: its line of decisions.jsonl, borrowed. NULL: nothing. */
void tc_lanes_add_action(struct tc_lanes *lanes, const json_t *line);

/* The content of timeline.json without "gaps", as a new reference. NULL if out of memory. */
json_t *tc_lanes_json(const struct tc_lanes *lanes);

/* The same for a run directory without timeline.json, from observations.jsonl and decisions.jsonl, as far as they exist
 * and can be read. Without the first, the member "unobserved" is true. */
json_t *tc_lanes_rebuild(const char *dir);

#endif
