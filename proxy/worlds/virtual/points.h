/* Crash points: a thread of a watched node stops just before and just after each call that changes or syncs a tracked
 * file (disk.h). The host first handles all that the node has sent and printed so far, and then gets the point. It may
 * kill the node or cut its power there. Meanwhile no node runs and no time passes, so there is one point at a time.
 *
 * A synchronous write counts as a write and then a sync, because the power can fail between them. */
#ifndef TC_WARP_POINTS_H
#define TC_WARP_POINTS_H

#include "internal.h"

/* Whether the running thread's next call is a crash point. If so, the two functions below refer to that call. */
bool tc_warp_find_point(const struct tc_warp_thread *t);

/* Both interrupt the thread's turn. `owes_sync`: the call was a synchronous write, and is not durable yet. */
void tc_warp_stop_before_call(struct tc_warp_thread *t);
void tc_warp_stop_after_call(struct tc_warp_thread *t, bool owes_sync);

bool tc_warp_has_point(void);
bool tc_warp_is_at_point(const struct tc_warp_thread *t);

/* Call it while there is a point, whenever the host has nothing to do. Returns the thread once its turn is to go on.
 * NULL: the host has been woken, or the thread is dead or paused. */
struct tc_warp_thread *tc_warp_advance_point(void);

#endif
