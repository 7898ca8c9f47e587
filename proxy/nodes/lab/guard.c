#define _GNU_SOURCE
#include "guard.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define STACK_SIZE ((size_t)64 << 10)

static int guard_connections(void *self)
{
    const struct tc_guard *guard = self;
    struct pollfd end = {.fd = guard->turncoat, .events = POLLIN};
    prctl(PR_SET_NAME, "turncoat-guard"); /* 'killall -9 turncoat' must not end it */
    setsid();                             /* an interrupt from the terminal is turncoat's to handle */
    while (poll(&end, 1, -1) < 0)
        ;
    guard->restore(guard->self);
    _exit(0); /* closes turncoat's connections, all at nearly the same time */
}

static int start_process(struct tc_guard *guard)
{
    static _Alignas(16) char stack[STACK_SIZE];
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, &before);
    const int pid = clone(guard_connections, stack + sizeof stack, CLONE_FILES | SIGCHLD, guard);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return pid;
}

int tc_guard_open(void (*restore)(void *self), void *self, struct tc_guard *guard, struct tc_error *err)
{
    *guard = (struct tc_guard){0, pidfd_open(getpid(), 0), restore, self};
    const int pid = guard->turncoat < 0 ? -1 : start_process(guard);
    const int reason = errno;
    guard->pid = pid > 0 ? pid : 0;
    if (pid > 0)
        return 0;
    tc_guard_close(guard);
    return tc_error_set(err, TC_EIO, "cannot start the guard of connections: %s", strerror(reason));
}

void tc_guard_close(struct tc_guard *guard)
{
    if (guard->pid > 0)
        kill(guard->pid, SIGKILL);
    while (guard->pid > 0 && waitpid(guard->pid, NULL, 0) < 0 && errno == EINTR)
        ;
    if (guard->turncoat > 0)
        close(guard->turncoat);
    *guard = (struct tc_guard){0};
}
