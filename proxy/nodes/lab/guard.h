/* If turncoat is killed while replicas that run already are led to it, their connections must not end before they can
 * reach each other without it: a replica whose first attempt to dial again is refused may wait for many seconds. So a
 * guard shares turncoat's descriptors, and with them keeps its connections open for so long. */
#ifndef TC_LAB_GUARD_H
#define TC_LAB_GUARD_H

#include "proxy/base/error.h"
#include <sys/types.h>

struct tc_guard {
    pid_t pid;    /* 0: none */
    int turncoat; /* pidfd */
    void (*restore)(void *self);
    void *self;
};

/* Starts the guard. If turncoat is killed, `restore` must give the replicas their own ways back. It gets a copy of
 * `self` as it is now, in which other threads may hold locks: only system calls are safe in it. TC_EIO: there is no
 * guard. */
int tc_guard_open(void (*restore)(void *self), void *self, struct tc_guard *guard, struct tc_error *err);

/* Call it once turncoat itself has given the ways back: it may be killed until then. Safe on a guard that is all 0. */
void tc_guard_close(struct tc_guard *guard);

#endif
