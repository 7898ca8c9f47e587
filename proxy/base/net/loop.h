/* A small event loop for one thread: epoll, one timerfd, signalfd. Live runs, `turncoat replica` and `turncoat client`
 * use it.
 *
 * Times are absolute nanoseconds of CLOCK_MONOTONIC. Watches are level-triggered and belong to the caller, so watching
 * a descriptor does not allocate. A watch may be removed (and its memory freed) in any callback: its events that were
 * already fetched are discarded. */
#ifndef TC_LOOP_H
#define TC_LOOP_H

#include "proxy/base/error.h"
#include <sys/epoll.h>

/* Nanoseconds before a precise deadline at which the loop wakes to poll until it is due: a timerfd alone fires 65–165
 * µs late on an idle machine. */
#define TC_LOOP_EARLY_NS UINT64_C(150000)

/* Marks the deadline that tc_loop_pass_deadlines puts into the last argument of epoll_pwait. */
#define TC_LOOP_DEADLINE_MARK (UINT64_C(1) << 63)

struct tc_loop;

/* One watched descriptor. The caller's memory, which must not move while the watch is added; set by tc_loop_add. */
struct tc_loop_watch {
    int fd;
    uint32_t events; /* EPOLLIN, EPOLLOUT, EPOLLRDHUP as last requested */
    void (*ready)(void *self, uint32_t events);
    void *self;
};

/* NULL with the reason in err (TC_EIO, TC_EMEMORY). */
struct tc_loop *tc_loop_new(struct tc_error *err);

/* Unblocks the signals of tc_loop_signals and discards pending ones. Watched descriptors stay open; they are the
 * caller's. Safe on NULL. */
void tc_loop_free(struct tc_loop *loop);

/* Watches fd for `events` (EPOLL… flags; EPOLLERR and EPOLLHUP are always included). `ready` receives the events that
 * occurred. TC_EIO if the kernel refuses (errno gives the reason): the watch is then not added. */
int tc_loop_add(struct tc_loop *loop, struct tc_loop_watch *watch, int fd, uint32_t events,
                void (*ready)(void *self, uint32_t events), void *self);

/* Readable while a watch has events, so that another loop can watch this one. Borrowed. */
int tc_loop_fd(const struct tc_loop *loop);

/* Changes the events; no system call if they are the same. TC_EIO. */
int tc_loop_mod(struct tc_loop *loop, struct tc_loop_watch *watch, uint32_t events);

/* Stops watching. Call it before closing the descriptor. Does nothing for a watch that is not added (zeroed, or removed
 * before). */
void tc_loop_remove(struct tc_loop *loop, struct tc_loop_watch *watch);

/* True if the watch is added. A zeroed watch is not. */
bool tc_loop_watching(const struct tc_loop_watch *watch);

/* Sets the function that is called when the deadline is reached. The deadline is cleared before the call; set the next
 * one in it. */
void tc_loop_on_deadline(struct tc_loop *loop, void (*due)(void *self), void *self);

/* Sets the one deadline; TC_NEVER_NS clears it. `early_ns`: nanoseconds before it at which the loop wakes and polls
 * until it is due (TC_LOOP_EARLY_NS), 0 for a deadline where a few hundred microseconds do not matter. Cheap: the
 * timerfd is armed only before the loop sleeps, and only if it would fire too late otherwise. */
void tc_loop_set_deadline(struct tc_loop *loop, uint64_t at_ns, uint64_t early_ns);

/* For the host of a run in virtual time, where arming a timerfd costs as much as a wait. From now on each wait names
 * its deadline in an argument that the kernel ignores, and the scheduler ends it then. */
void tc_loop_pass_deadlines(struct tc_loop *loop);

/* Sets a function that is called at the end of every turn, after its events and its deadline; NULL: none. For work that
 * is needed once a turn, such as one fdatasync for all writes of the turn. */
void tc_loop_on_turn(struct tc_loop *loop, void (*turned)(void *self), void *self);

/* Handles these signals: blocks them and reads them from a descriptor; the loop calls `arrived`. Call it once per loop,
 * before creating threads, which inherit the mask. TC_EIO. */
int tc_loop_signals(struct tc_loop *loop, const int *signals, size_t count, void (*arrived)(void *self, int signal),
                    void *self);

/* The time of the last wake-up: use it for everything that happens in a callback. */
uint64_t tc_loop_now_ns(const struct tc_loop *loop);

/* The current time, read from the clock. */
uint64_t tc_loop_clock_ns(void);
/* The same of any clock of clock_gettime. */
uint64_t tc_clock_ns(int clock);

/* Reads the clock and makes it the loop's time. */
uint64_t tc_loop_refresh_ns(struct tc_loop *loop);

/* Runs until tc_loop_stop; returns at once if that was called before. 0, or TC_EIO if epoll fails (a programmer error
 * or a lost descriptor). */
int tc_loop_run(struct tc_loop *loop);

/* Runs one turn: waits at most wait_max_ns (0: does not wait; TC_NEVER_NS: no limit; rounded up to milliseconds) and
 * handles the events. For tests, and for cleanup after tc_loop_run. Errors as there. A tc_loop_stop before the turn is
 * ignored; one during it ends only this turn. */
int tc_loop_turn(struct tc_loop *loop, uint64_t wait_max_ns);

/* Ends tc_loop_run after the current callback. The remaining events of this turn are delivered in the next run, because
 * watches are level-triggered. */
void tc_loop_stop(struct tc_loop *loop);

#endif
