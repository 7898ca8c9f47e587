/* The live world's part in an outage. Without machines, these functions change nothing. */
#ifndef TC_LIVE_OUTAGE_H
#define TC_LIVE_OUTAGE_H

#include "internal.h"

/* Passes changes of the engine's outage to the scheduler. While all links are down, it stops the queries to the nodes
 * and puts off the chores. Call it before the loop's deadline is set. */
void tc_live_outage_follow(struct tc_live *live);

/* Adds the dials to a TC_OBS_OUTAGE of a link. Where either end may dial, `node` becomes the one that dialled last. */
void tc_live_outage_add_dials(const struct tc_live *live, struct tc_observation *o);

#endif
