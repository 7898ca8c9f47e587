/* The monitor thread of a Go program (sysmon), which would take a third of all turns. */
#ifndef TC_WARP_MONITOR_H
#define TC_WARP_MONITOR_H

#include "internal.h"

/* For a thread that begins a sleep: the nanoseconds that the sleep lasts at least because the thread is a monitor that
 * has nothing to do. 0 for any other thread. */
int64_t tc_warp_monitor_rest_ns(struct tc_warp_thread *t);

/* For a thread that was just parked: shortens the rest of its process's monitor if the thread needs that. */
void tc_warp_rouse_monitor(const struct tc_warp_thread *t);

#endif
