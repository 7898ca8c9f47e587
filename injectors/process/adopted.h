/* Faults on processes that turncoat did not start: they can be paused, resumed, stopped and killed. A small guard
 * process resumes those that are paused when turncoat ends, for whatever reason. Signals are sent through pidfds, so
 * that none reaches a later process with the same pid.
 *
 * Open it before creating threads. Not thread-safe. */
#ifndef TC_ADOPTED_H
#define TC_ADOPTED_H

#include "process.h"

#include <sys/types.h>

struct tc_adopted;

/* Forks the guard. TC_EIO, TC_EMEMORY. */
int tc_adopted_open(struct tc_adopted **out, struct tc_error *err);

/* Resumes what is paused, starts again what TC_KILL ended, if it is known how, and ends the guard. The processes
 * continue. Safe on NULL. */
void tc_adopted_close(struct tc_adopted *adopted);

/* A pidfd of a process that turncoat may signal: it names this process even after another one has its pid. Check that
 * the pid still belongs to the process that is meant after this call. TC_ENOT_FOUND: it has ended; TC_EPERMISSION: it
 * is another user's, and the error names the remedy; TC_EIO. */
int tc_adopted_find(pid_t pid, struct tc_error *err);

/* Takes ownership of the pidfd: it is the process of `node` from now on. TC_EIO. */
int tc_adopted_add(struct tc_adopted *adopted, uint16_t node, int pidfd, struct tc_error *err);

/* Sets the function that starts a node's process again, which TC_RESTART needs. It returns the pid of what it started,
 * 0 if that is not known, or an error. This may be a shell: the node's own process is what tc_adopted_add names later.
 * Until then signals go to all of its process group, and it cannot be paused. */
typedef int tc_adopted_start_fn(void *self, uint16_t node, struct tc_error *err);
void tc_adopted_on_start(struct tc_adopted *adopted, tc_adopted_start_fn *start, void *self);
bool tc_adopted_can_start(const struct tc_adopted *adopted);

/* True if the node has a process that has not ended. */
bool tc_adopted_has(const struct tc_adopted *adopted, uint16_t node);

/* The pid of that process; 0: it has none. */
pid_t tc_adopted_pid(const struct tc_adopted *adopted, uint16_t node);

/* TC_PAUSE, TC_RESUME, TC_STOP and TC_KILL as tc_supervisor_act. TC_ENOT_FOUND: the node has no process that runs;
 * TC_EUNSUPPORTED: TC_WIPE, and TC_RESTART if it is not known how to start it; TC_EIO. TC_RESTART ends a process that
 * runs, and starts it again when tc_adopted_next reports the exit. */
int tc_adopted_act(struct tc_adopted *adopted, uint16_t node, enum tc_verb verb, struct tc_error *err);

/* Readable (poll, epoll) when a process ended. */
int tc_adopted_fd(const struct tc_adopted *adopted);

/* The next process that ended: true, or false if there is none. `status` is minus the signal with which turncoat ended
 * it; 0: it ended for another reason, which only its parent knows. Does not block. */
bool tc_adopted_next(struct tc_adopted *adopted, uint16_t *node, int *status);

#endif
