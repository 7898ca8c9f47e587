/* Which kind of fault a shrunk run needs. */
#ifndef TC_ATTRIBUTION_H
#define TC_ATTRIBUTION_H

#include "reports/json.h"

enum tc_hunt_cause {
    TC_HUNT_UNKNOWN = 0, /* not determined, because the hunt was interrupted */
    TC_HUNT_NETWORK,     /* network faults and crashes are enough */
    TC_HUNT_TRAITOR,     /* needs a Byzantine replica that signs */
    TC_HUNT_FORGED,      /* needs messages with a forged or without a signature */
    TC_HUNT_OUTSIDE      /* more than f faulty: outside of the model */
};

/* Whether the violation is known to need no traitor, even if its run has named one. */
bool tc_violation_is_without_traitor(const json_t *violation);

/* Adds "network alone suffices, without a traitor; shrunk from 9 faults to 2", unescaped, for a violation of a hunt
 * or a shrunk run. It reads `cause`, `traitors`, `decisions`, `shrunk`, `minimal`, `without_attack` and `known`. */
void tc_violation_add_cause(const json_t *violation, struct tc_buf *out);

#endif
