#define _GNU_SOURCE
#include "adopted.h"

#include "pass.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define KILL_MS 1000 /* for the end of a process that was just killed */

struct process {
    int fd;                              /* pidfd; -1: none, or it has ended */
    bool paused, start_again, is_killed; /* is_killed: it has ended by TC_KILL, and was not started since */
    int signal;                          /* with which turncoat ended it; 0: none */
    pid_t group; /* it was just started, and may be a shell around the node's own process; 0: it is that */
};

struct tc_adopted {
    pid_t guard;
    int guard_fd, epoll_fd;
    tc_adopted_start_fn *start; /* NULL: not known */
    void *start_self;
    struct process nodes[TC_NODES_MAX];
};

/* To the guard: what it must do for this node if turncoat ends now. A new pidfd is attached. */
struct notice {
    uint16_t node;
    bool paused;
};

/* ---- the guard ---- */

static _Noreturn void run_guard(int control_fd)
{
    static int fds[TC_NODES_MAX];
    static bool paused[TC_NODES_MAX];
    struct notice notice;
    int fd = -1;
    size_t count = 1;
    setsid();                             /* an interrupt from the terminal must not end it before turncoat */
    prctl(PR_SET_NAME, "turncoat-pause"); /* nor may 'killall -9 turncoat' */
    for (int number = 1; number < NSIG; number++)
        signal(number, SIG_IGN);
    dup2(control_fd, 3);
    close_range(4, ~0u, 0);
    for (size_t i = 0; i < TC_NODES_MAX; i++)
        fds[i] = -1;
    while (tc_pass_receive(3, &notice, sizeof notice, &fd, &count, 0) == (int)sizeof notice) {
        if (fd >= 0) {
            if (fds[notice.node] >= 0)
                close(fds[notice.node]);
            fds[notice.node] = fd;
        }
        paused[notice.node] = notice.paused;
        fd = -1;
        count = 1;
    }
    for (size_t i = 0; i < TC_NODES_MAX; i++)
        if (paused[i])
            pidfd_send_signal(fds[i], SIGCONT, NULL, 0);
    _exit(0);
}

static int notify_guard(const struct tc_adopted *adopted, uint16_t node, bool paused, int fd, struct tc_error *err)
{
    const struct notice notice = {node, paused};
    const int result = tc_pass_send(adopted->guard_fd, &notice, sizeof notice, &fd, fd >= 0, 0);
    return result ? tc_error_set(err, TC_EIO, "cannot reach the guard of paused processes: %s", strerror(-result)) : 0;
}

/* ---- opening ---- */

static int start_guard(struct tc_adopted *adopted, struct tc_error *err)
{
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
        return tc_error_set(err, TC_EIO, "cannot make a socket for the guard: %s", strerror(errno));
    adopted->guard = fork();
    if (adopted->guard == 0)
        run_guard(pair[1]);
    close(pair[1]);
    adopted->guard_fd = pair[0];
    return adopted->guard < 0 ? tc_error_set(err, TC_EIO, "cannot fork the guard: %s", strerror(errno)) : 0;
}

int tc_adopted_open(struct tc_adopted **out, struct tc_error *err)
{
    *out = NULL;
    struct tc_adopted *adopted = calloc(1, sizeof *adopted);
    if (!adopted)
        return tc_error_set(err, TC_EMEMORY, "no memory for the processes of the cluster");
    for (size_t i = 0; i < TC_NODES_MAX; i++)
        adopted->nodes[i].fd = -1;
    adopted->guard_fd = -1;
    adopted->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    const int result = adopted->epoll_fd < 0 ? tc_error_set(err, TC_EIO, "cannot watch processes: %s", strerror(errno))
                                             : start_guard(adopted, err);
    if (result) {
        tc_adopted_close(adopted);
        return result;
    }
    *out = adopted;
    return 0;
}

/* A run may be interrupted between a kill and the restart that was to follow. */
static void start_killed(struct tc_adopted *adopted)
{
    uint16_t node;
    int status;
    for (size_t i = 0; i < TC_NODES_MAX; i++) {
        struct pollfd end = {.fd = adopted->nodes[i].fd, .events = POLLIN};
        if (end.fd >= 0 && adopted->nodes[i].signal == SIGKILL)
            poll(&end, 1, KILL_MS);
    }
    while (tc_adopted_next(adopted, &node, &status))
        ;
    for (size_t i = 0; i < TC_NODES_MAX; i++)
        if (adopted->nodes[i].is_killed)
            (void)adopted->start(adopted->start_self, (uint16_t)i, NULL);
}

void tc_adopted_close(struct tc_adopted *adopted)
{
    if (!adopted)
        return;
    if (adopted->start)
        start_killed(adopted);
    for (size_t i = 0; i < TC_NODES_MAX; i++)
        if (adopted->nodes[i].fd >= 0)
            close(adopted->nodes[i].fd);
    if (adopted->guard_fd >= 0)
        close(adopted->guard_fd); /* the guard then resumes what is paused */
    while (adopted->guard > 0 && waitpid(adopted->guard, NULL, 0) < 0 && errno == EINTR)
        ;
    if (adopted->epoll_fd >= 0)
        close(adopted->epoll_fd);
    free(adopted);
}

/* ---- processes ---- */

int tc_adopted_find(pid_t pid, struct tc_error *err)
{
    const int fd = pidfd_open(pid, 0);
    if (fd >= 0 && pidfd_send_signal(fd, 0, NULL, 0) == 0)
        return fd;
    const int reason = errno;
    if (fd >= 0)
        close(fd);
    if (reason == ESRCH || reason == EINVAL)
        return tc_error_set(err, TC_ENOT_FOUND, "there is no process %d", (int)pid);
    if (reason == EPERM)
        return tc_error_set(err, TC_EPERMISSION,
                            "process %d belongs to another user, so turncoat may not stop it: run turncoat by sudo",
                            (int)pid);
    return tc_error_set(err, TC_EIO, "process %d: %s", (int)pid, strerror(reason));
}

/* The guard has a copy of the descriptor, so closing it here would not end the watch. */
static void forget_process(const struct tc_adopted *adopted, struct process *process)
{
    if (process->fd >= 0) {
        epoll_ctl(adopted->epoll_fd, EPOLL_CTL_DEL, process->fd, NULL);
        close(process->fd);
    }
    *process = (struct process){.fd = -1};
}

int tc_adopted_add(struct tc_adopted *adopted, uint16_t node, int pidfd, struct tc_error *err)
{
    struct epoll_event event = {.events = EPOLLIN, .data.u32 = node};
    if (tc_adopted_has(adopted, node) && adopted->nodes[node].signal) { /* its end is still to be reported */
        close(pidfd);
        return 0;
    }
    forget_process(adopted, &adopted->nodes[node]);
    adopted->nodes[node].fd = pidfd;
    if (epoll_ctl(adopted->epoll_fd, EPOLL_CTL_ADD, pidfd, &event))
        return tc_error_set(err, TC_EIO, "cannot watch the process of replica %u: %s", (unsigned)node, strerror(errno));
    return notify_guard(adopted, node, false, pidfd, err);
}

void tc_adopted_on_start(struct tc_adopted *adopted, tc_adopted_start_fn *start, void *self)
{
    adopted->start = start;
    adopted->start_self = self;
}

bool tc_adopted_can_start(const struct tc_adopted *adopted)
{
    return adopted->start != NULL;
}

bool tc_adopted_has(const struct tc_adopted *adopted, uint16_t node)
{
    return node < TC_NODES_MAX && adopted->nodes[node].fd >= 0;
}

pid_t tc_adopted_pid(const struct tc_adopted *adopted, uint16_t node)
{
    char text[128];
    long pid = 0;
    if (!tc_adopted_has(adopted, node))
        return 0;
    snprintf(text, sizeof text, "/proc/self/fdinfo/%d", adopted->nodes[node].fd);
    FILE *info = fopen(text, "re");
    if (!info)
        return 0;
    while (pid == 0 && fgets(text, sizeof text, info))
        pid = strncmp(text, "Pid:", 4) == 0 ? strtol(text + 4, NULL, 10) : 0;
    fclose(info);
    return pid > 0 ? (pid_t)pid : 0;
}

static int send_signal(const struct process *process, int number, struct tc_error *err)
{
    /* The group is still this one's as long as the process lives. */
    return pidfd_send_signal(process->fd, process->group ? 0 : number, NULL, 0) == 0 &&
                   (!process->group || kill(-process->group, number) == 0)
               ? 0
               : tc_error_set(err, errno == ESRCH ? TC_ENOT_FOUND : TC_EIO, "signal %d: %s", number, strerror(errno));
}

/* The guard is told before a process is paused, so that it is resumed even if turncoat ends in between. */
static int pause_process(struct tc_adopted *adopted, uint16_t node, bool pause, struct tc_error *err)
{
    struct process *process = &adopted->nodes[node];
    int result = pause ? notify_guard(adopted, node, true, -1, err) : 0;
    if (result == 0)
        result = send_signal(process, pause ? SIGSTOP : SIGCONT, err);
    if (result == 0 && !pause)
        result = notify_guard(adopted, node, false, -1, err);
    if (result == 0)
        process->paused = pause;
    return result;
}

static int start_process(struct tc_adopted *adopted, uint16_t node, struct tc_error *err)
{
    const int pid = adopted->start(adopted->start_self, node, err);
    adopted->nodes[node].is_killed = pid < 0;
    const int fd = pid > 0 ? tc_adopted_find(pid, err) : pid;
    if (fd <= 0)
        return fd;
    const int result = tc_adopted_add(adopted, node, fd, err);
    adopted->nodes[node].group = getpgid(pid);
    return result;
}

int tc_adopted_act(struct tc_adopted *adopted, uint16_t node, enum tc_verb verb, struct tc_error *err)
{
    struct process *process = &adopted->nodes[node];
    if (verb == TC_WIPE || (verb == TC_RESTART && !adopted->start))
        return tc_error_set(err, TC_EUNSUPPORTED, "turncoat did not start it, and does not know how to");
    if (verb == TC_RESTART && !tc_adopted_has(adopted, node))
        return start_process(adopted, node, err);
    if (!tc_adopted_has(adopted, node))
        return tc_error_set(err, TC_ENOT_FOUND, "its process is not known, or has ended");
    if (process->group && (verb == TC_PAUSE || verb == TC_RESUME))
        return tc_error_set(err, TC_ENOT_FOUND, "it was just started, and does not listen yet");
    if (verb == TC_PAUSE || verb == TC_RESUME)
        return pause_process(adopted, node, verb == TC_PAUSE, err);
    process->start_again = verb == TC_RESTART;
    process->signal = verb == TC_STOP ? SIGTERM : SIGKILL;
    const int result = send_signal(process, process->signal, err);
    if (result == TC_ENOT_FOUND) /* it has just ended, which tc_adopted_next will report */
        return 0;
    /* A paused process must resume to handle SIGTERM. */
    return result == 0 && process->paused && verb == TC_STOP ? pause_process(adopted, node, false, err) : result;
}

/* ---- events ---- */

int tc_adopted_fd(const struct tc_adopted *adopted)
{
    return adopted->epoll_fd;
}

bool tc_adopted_next(struct tc_adopted *adopted, uint16_t *node, int *status)
{
    struct epoll_event ready;
    if (epoll_wait(adopted->epoll_fd, &ready, 1, 0) != 1)
        return false;
    struct process *process = &adopted->nodes[ready.data.u32];
    *node = (uint16_t)ready.data.u32;
    *status = -process->signal;
    const bool start_again = process->start_again, is_killed = process->signal == SIGKILL;
    forget_process(adopted, process);
    process->is_killed = is_killed;
    if (start_again)
        (void)start_process(adopted, *node, NULL); /* if it fails, the node stays down */
    return true;
}
