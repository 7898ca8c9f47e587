/* Waiting for descriptors. The scheduler polls copies of them, and the call enters the kernel only when it will not
 * block. */
#include "internal.h"
#include "proxy/base/array.h"
#include "proxy/base/net/loop.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>

#define CLOSED_FD    INT_MAX /* poll answers POLLNVAL */
#define THREAD_PIDFD O_EXCL
#define LOOKS_MAX    16 /* at a descriptor cost about as much as putting it into an epoll set */

static struct pollfd all[WATCHES_MAX]; /* also a thread's own array, while its call is read */
static uint32_t watch_total;

/* A process's pidfd reaches the descriptors through its first thread. Linux 6.9 and later have one for each thread. */
static int borrow_from_thread(const struct tc_warp_process *p, int fd)
{
    for (uint32_t i = 0; i < tc_warp.thread_count; i++) {
        const struct tc_warp_thread *t = tc_warp.threads[i];
        if (t->process != p || t->state == ZOMBIE || t->state == DEAD)
            continue;
        const int pidfd = (int)syscall(SYS_pidfd_open, t->tid, THREAD_PIDFD);
        if (pidfd < 0)
            return -1;
        const int copy = (int)syscall(SYS_pidfd_getfd, pidfd, fd, 0);
        close(pidfd);
        return copy;
    }
    errno = ESRCH;
    return -1;
}

int tc_warp_borrow(const struct tc_warp_process *p, int fd)
{
    int copy = (int)syscall(SYS_pidfd_getfd, p->pidfd, fd, 0);
    if (copy < 0 && errno == ESRCH)
        copy = borrow_from_thread(p, fd);
    if (copy >= 0 || errno == EBADF || errno == ESRCH) /* the latter: the process is ending */
        return copy;
    if (errno == EMFILE || errno == ENFILE)
        tc_warp_fail(TC_ELIMIT,
                     "virtual time needs a descriptor for each one that a thread waits for: raise ulimit -n");
    if (errno == EPERM || errno == ENOSYS)
        tc_warp_fail(TC_EPERMISSION,
                     "virtual time needs pidfd_getfd: %s; in a container, add to 'docker run': --cap-add SYS_PTRACE",
                     strerror(errno));
    tc_warp_count_unemulated(p, "no first thread");
    return -1;
}

void tc_warp_add_watch(struct tc_warp_thread *t, int copy, short events)
{
    if (!TC_RESERVE(t->watches, t->watch_size, t->watch_count + 1) || ++watch_total > WATCHES_MAX)
        tc_warp_fail(TC_ELIMIT, "%s: in virtual time threads can wait for %d descriptors", t->process->name,
                     WATCHES_MAX);
    t->watches[t->watch_count++] = (struct pollfd){copy < 0 ? CLOSED_FD : copy, events, 0};
}

void tc_warp_close_watches(struct tc_warp_thread *t)
{
    for (uint32_t i = 0; i < t->watch_count; i++)
        close(t->watches[i].fd);
    watch_total -= t->watch_count;
    t->has_waited_long = t->looks > 0 ? t->looks >= LOOKS_MAX : t->has_waited_long;
    t->watch_count = t->first_watch = t->looks = 0;
    t->is_ready = false;
}

/* Polling an epoll set on behalf of another process would take its signalfd off the ready list. */
static bool is_watched(const struct tc_warp_thread *t)
{
    return t->watch_count > 0 && !t->is_signalled && !t->process->is_paused;
}

/* From now on one epoll set stands for all of the thread's watches, so idle ones cost nothing. A set refuses some
 * descriptors, such as regular files. Most of those are always ready, and end the wait soon. */
static void fold_watches(struct tc_warp_thread *t)
{
    const int set = epoll_create1(EPOLL_CLOEXEC);
    bool has_all = set >= 0 && watch_total < WATCHES_MAX;
    for (const struct pollfd *watch = t->watches; has_all && watch < t->watches + t->watch_count; watch++)
        has_all = !epoll_ctl(set, EPOLL_CTL_ADD, watch->fd, &(struct epoll_event){.events = (uint16_t)watch->events});
    if (!has_all) {
        close(set);
        return;
    }
    t->first_watch = t->watch_count;
    tc_warp_add_watch(t, set, POLLIN);
}

void tc_warp_poll_watches(void)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < tc_warp.thread_count; i++) {
        struct tc_warp_thread *t = tc_warp.threads[i];
        t->looks += is_watched(t) && t->looks <= LOOKS_MAX;
        if (is_watched(t) && t->watch_count - t->first_watch > 1 && t->looks == (t->has_waited_long ? 2 : LOOKS_MAX))
            fold_watches(t);
        for (uint32_t k = t->first_watch; k < t->watch_count && is_watched(t); k++)
            all[count++] = t->watches[k];
    }
    while (poll(all, count, 0) < 0)
        if (errno != EINTR)
            tc_warp_fail(TC_EIO, "virtual time: poll: %s", strerror(errno));
    count = 0;
    for (uint32_t i = 0; i < tc_warp.thread_count; i++) {
        struct tc_warp_thread *t = tc_warp.threads[i];
        t->is_ready = false;
        for (uint32_t k = t->first_watch; k < t->watch_count && is_watched(t); k++)
            t->is_ready |= all[count++].revents != 0;
    }
}

bool tc_warp_needs_attempt(struct tc_warp_thread *t)
{
    if (!t->process->has_blocked_signal || t->is_attempted)
        return false;
    t->process->has_blocked_signal = false;
    for (uint32_t i = 0; i < tc_warp.thread_count; i++)
        if (tc_warp.threads[i]->process == t->process)
            (void)tc_warp_check_signals(tc_warp.threads[i]);
    return t->process->has_blocked_signal;
}

/* pselect6 has a pointer to the address of its mask. */
static void read_mask(struct tc_warp_thread *t)
{
    uint64_t address = t->call->mask ? t->args[t->call->mask] : 0;
    if (address && t->call->handle == tc_warp_on_select && !tc_warp_peek(t, address, &address, sizeof address))
        return;
    t->has_wait_mask = address && tc_warp_peek(t, address, &t->wait_mask, sizeof t->wait_mask);
}

/* `watch` adds the call's descriptors; false: the kernel would return at once, or refuse them. */
static enum tc_warp_next wait_for_any(struct tc_warp_thread *t, bool (*watch)(struct tc_warp_thread *t))
{
    if (tc_warp_read_timeout(t, FROM_NOW) <= 0)
        return GO_ON;
    read_mask(t);
    if (t->has_wait_mask && tc_warp_check_signals(t))
        return GO_ON;
    if (tc_warp_needs_attempt(t))
        return ATTEMPT;
    if (watch(t))
        return tc_warp_wait(t, ON_FILES, 0);
    tc_warp_close_watches(t);
    return GO_ON;
}

/* TC_NEVER_NS without the mark is NEVER. */
static bool watch_loop(struct tc_warp_thread *t)
{
    t->deadline.at_ns = MIN(t->deadline.at_ns, (int64_t)(t->args[5] & ~TC_LOOP_DEADLINE_MARK));
    tc_warp_add_watch(t, tc_warp_borrow(t->process, (int)t->args[0]), POLLIN);
    return true;
}

static bool watch_epoll(struct tc_warp_thread *t)
{
    static int stranger = -1; /* it is in no set, which only a set says with ENOENT */
    const int copy = tc_warp_borrow(t->process, (int)t->args[0]);
    stranger = stranger < 0 ? epoll_create1(EPOLL_CLOEXEC) : stranger;
    tc_warp_add_watch(t, copy, POLLIN);
    return (int)t->args[2] > 0 && !(epoll_ctl(copy, EPOLL_CTL_DEL, stranger, NULL) && errno == EINVAL);
}

/* `revents` is cleared now, in case the call times out. A poll of one descriptor only gives a read or write its
 * timeout. Like those, it ends no turn if the descriptor is ready. */
static bool watch_poll(struct tc_warp_thread *t)
{
    const uint32_t count = (uint32_t)t->args[1];
    bool has_results = false;
    if (count > WATCHES_MAX || (count && !tc_warp_peek(t, t->args[0], all, count * sizeof *all)))
        return false;
    for (uint32_t i = 0; i < count; i++) {
        if (all[i].fd >= 0)
            tc_warp_add_watch(t, tc_warp_borrow(t->process, all[i].fd), all[i].events);
        has_results |= all[i].revents != 0;
        all[i].revents = 0;
    }
    if (count == 1 && poll(t->watches, t->watch_count, 0) > 0)
        return false;
    return !has_results || tc_warp_poke(t, t->args[0], all, count * sizeof *all);
}

static size_t get_set_size(const struct tc_warp_thread *t)
{
    return ((size_t)(uint32_t)t->args[0] + 7) / 8;
}

static bool watch_select(struct tc_warp_thread *t)
{
    static const short events[3] = {POLLIN, POLLOUT, POLLPRI};
    uint8_t sets[3][WATCHES_MAX / 8];
    const uint32_t count = (uint32_t)t->args[0];
    if (count > WATCHES_MAX)
        return false;
    for (int i = 0; i < 3; i++) {
        memset(sets[i], 0, get_set_size(t));
        if (count && t->args[1 + i] && !tc_warp_peek(t, t->args[1 + i], sets[i], get_set_size(t)))
            return false;
    }
    for (uint32_t fd = 0; fd < count; fd++) {
        int wanted = 0;
        for (int i = 0; i < 3; i++)
            wanted |= sets[i][fd / 8] >> fd % 8 & 1 ? events[i] : 0;
        if (wanted)
            tc_warp_add_watch(t, tc_warp_borrow(t->process, (int)fd), (short)wanted);
    }
    return true;
}

/* The kernel then takes it as the call's timeout, and leaves it unchanged: STICKY_TIMEOUTS. */
void tc_warp_write_time_left(struct tc_warp_thread *t)
{
    const bool is_returned = t->call->handle == tc_warp_on_select || t->call->handle == tc_warp_on_poll;
    const int64_t left_ns = t->deadline.at_ns - tc_warp_read_clock(t->process->node, false);
    if (is_returned && t->call->unit != MILLISECONDS && t->deadline.at_ns != NEVER)
        (void)tc_warp_poke_time(t, t->args[t->call->time], t->call->unit, left_ns > 0 ? left_ns : 0);
}

void tc_warp_time_out(struct tc_warp_thread *t)
{
    static const uint8_t empty[WATCHES_MAX / 8];
    if (t->call->handle != tc_warp_on_select)
        return;
    for (int i = 1; i <= 3; i++)
        (void)tc_warp_poke(t, t->args[i], empty, get_set_size(t));
}

enum tc_warp_next tc_warp_on_epoll(struct tc_warp_thread *t)
{
    const bool is_own_loop = tc_warp_is_host(t) && t->call->mask && t->args[5] & TC_LOOP_DEADLINE_MARK;
    t->process->refused = NULL; /* libuv and others try io_uring, and fall back on this */
    return wait_for_any(t, is_own_loop ? watch_loop : watch_epoll);
}

enum tc_warp_next tc_warp_on_poll(struct tc_warp_thread *t)
{
    return wait_for_any(t, watch_poll);
}

enum tc_warp_next tc_warp_on_select(struct tc_warp_thread *t)
{
    return wait_for_any(t, watch_select);
}
