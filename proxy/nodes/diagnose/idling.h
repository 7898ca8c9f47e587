/* Whether a chain makes blocks without transactions. Its files do not settle that, because flags and variables override
 * them. It counts as waiting for work until its nodes' processes, or its blocks, show that it does not. */
#ifndef TC_DIAGNOSE_IDLING_H
#define TC_DIAGNOSE_IDLING_H

#include "proxy/base/types.h"

/* Zero-initialised. */
struct tc_run_idling {
    bool has_begun, has_phase; /* there was an observation; one of a phase */
    bool is_assumed;           /* cluster.waits_for_work is set only for lack of knowledge */
    uint64_t sequence;         /* the highest that was proposed */
    uint32_t proposals;        /* for new sequence numbers, since the last request */
};

struct tc_run_checks;

/* Updates session->cluster; when the first phase begins, with the settings of the nodes' processes. Call it before the
 * judge gets the observation. */
void tc_run_idling_observe(struct tc_run_checks *checks, const struct tc_observation *observation);

#endif
