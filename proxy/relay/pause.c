/* A pause. A child of the relay, the holder, stops the replica's process, and resumes it when its socket to the relay
 * is closed. So the pause also ends if the relay is killed. */
#include "internal.h"

#include <dirent.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define LOOKS_MAX  1000 /* a millisecond apart */
#define PROCESS_FD 0
#define RELAY_FD   1

/* True if the thread is stopped, or has ended. */
static bool is_still(pid_t pid, long thread)
{
    char name[32], text[256];
    (void)snprintf(name, sizeof name, "task/%ld/stat", thread);
    return tc_process_read(pid, name, text, sizeof text) == 0 || strchr("tTZX", *tc_process_stat_field(text, 3));
}

/* Looks at each thread, and with `traces` interrupts those that run. True: none ran. */
static bool check_threads(pid_t pid, bool traces)
{
    char path[32];
    bool are_still = true;
    (void)snprintf(path, sizeof path, "/proc/%d/task", (int)pid);
    DIR *threads = opendir(path);
    for (const struct dirent *entry; threads && (entry = readdir(threads));) {
        const long thread = strtol(entry->d_name, NULL, 10);
        if (thread <= 0 || is_still(pid, thread))
            continue;
        are_still = false;
        if (traces) {
            (void)ptrace(PTRACE_SEIZE, (pid_t)thread, NULL, NULL);
            (void)ptrace(PTRACE_INTERRUPT, (pid_t)thread, NULL, NULL);
        }
    }
    if (threads)
        closedir(threads);
    return are_still;
}

static _Noreturn void hold_process(const struct tc_relay_replica *replica, int relay_fd)
{
    bool is_paused = false;
    char end;
    (void)setsid();
    (void)prctl(PR_SET_NAME, "turncoat-pause");
    for (int number = 1; number < NSIG; number++)
        (void)signal(number, SIG_IGN);
    if (dup2(replica->pid_fd, PROCESS_FD) < 0 || dup2(relay_fd, RELAY_FD) < 0)
        _exit(1);
    tc_relay_close_from(RELAY_FD + 1);
    const bool traces = replica->search.prefers_tracing && ptrace(PTRACE_SEIZE, replica->pid, NULL, NULL) == 0;
    if (!traces)
        (void)syscall(SYS_pidfd_send_signal, PROCESS_FD, SIGSTOP, NULL, 0);
    for (int looks = 0; looks < LOOKS_MAX && !(is_paused = check_threads(replica->pid, traces)); looks++)
        (void)poll(NULL, 0, 1);
    if (is_paused && write(RELAY_FD, "", 1) == 1)
        (void)!read(RELAY_FD, &end, 1);
    if (!traces)
        (void)syscall(SYS_pidfd_send_signal, PROCESS_FD, SIGCONT, NULL, 0);
    _exit(0);
}

int tc_relay_pause(struct tc_relay_replica *replica)
{
    int pair[2];
    char confirmation;
    if (replica->holder)
        return 0;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
        return errno;
    const pid_t holder = fork();
    if (holder == 0)
        hold_process(replica, pair[1]);
    close(pair[1]);
    if (holder < 0) {
        close(pair[0]);
        return EAGAIN;
    }
    replica->holder = holder;
    replica->holder_fd = pair[0];
    if (read(pair[0], &confirmation, 1) == 1)
        return 0;
    tc_relay_resume(replica);
    return ETIMEDOUT;
}

void tc_relay_resume(struct tc_relay_replica *replica)
{
    if (!replica->holder)
        return;
    close(replica->holder_fd);
    int status = 0;
    while (waitpid(replica->holder, &status, 0) < 0 && errno == EINTR)
        ;
    if (WIFSIGNALED(status)) /* the holder was killed before it could do so */
        (void)syscall(SYS_pidfd_send_signal, replica->pid_fd, SIGCONT, NULL, 0);
    replica->holder = 0;
}
