#ifndef TC_PROCESS_DESCENDANTS_H
#define TC_PROCESS_DESCENDANTS_H

#include <sys/types.h>

/* Sends SIGKILL to the descendants of `root`, which may be outside its process group. Call it before root exits: its
 * orphans are then reparented and can no longer be attributed to it. */
void tc_process_kill_descendants(pid_t root);

/* Calls `visit` for each of them. Without memory there are no calls. */
void tc_process_visit_descendants(pid_t root, void (*visit)(pid_t pid, void *self), void *self);

#endif
