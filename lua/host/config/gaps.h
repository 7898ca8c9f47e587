/* Gaps: the kinds of bug that are out of reach with a protocol file and a cluster file. Gates, probes, init and
 * `turncoat help` all show the one table of gaps.c. */
#ifndef TC_GAPS_H
#define TC_GAPS_H

#include "scenario.h"

#include <jansson.h>

/* Names of the gaps on which other code depends. */
#define TC_GAP_RULES "rules"
#define TC_GAP_SIGN  "sign"
#define TC_GAP_KEY   "key"

struct tc_gap {
    const char *name; /* stays the same from version to version; static */
    const char *bugs; /* what cannot be found; static */
    const char *file; /* that lacks the line; borrowed from the protocol or the cluster */
    const char *part; /* of the file: "says", "says.NAME", "rules"; "": its outermost table. Valid during the call */
    const char *line; /* to add there; valid during the call */
    uint32_t hides;   /* bit set of enum tc_misbehaviour: what can go unseen because of it */
};

typedef void tc_gap_fn(void *self, const struct tc_gap *gap);

/* Calls `each` with every gap, the weightiest first. `spec` may be NULL: only those of the protocol file then. */
void tc_gaps_each(const struct tc_protocol *protocol, const struct tc_cluster_spec *spec, tc_gap_fn *each, void *self);
/* These gaps as the member `untested` of a result. `protocol` may be NULL. Released by the caller. */
json_t *tc_gaps_list(const struct tc_protocol *protocol, const struct tc_cluster_spec *spec);

/* As tc_gaps_each, with the gap that only a run can show. `lacks_states`: no replica reported the digest of a state. */
void tc_gaps_each_of_run(const struct tc_protocol *protocol, const struct tc_cluster_spec *spec, bool lacks_states,
                         tc_gap_fn *each, void *self);

#endif
