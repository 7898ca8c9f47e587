/* Opens a netlink socket inside a network namespace. The socket stays in the namespace in which it was opened,
 * whichever process uses it: only a forked child, which ends at once, ever enters another namespace. */
#include "internal.h"
#include "proxy/base/net/pass.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/netlink.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static int open_netlink(void)
{
    const struct sockaddr_nl any = {.nl_family = AF_NETLINK};
    const int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (fd >= 0 && bind(fd, (const struct sockaddr *)&any, sizeof any) == 0)
        return fd;
    const int reason = errno;
    if (fd >= 0)
        close(fd);
    errno = reason;
    return -1;
}

static bool enter_namespace(int process, const char *name, int kind)
{
    const int fd = openat(process, name, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && setns(fd, kind) == 0;
}

/* Sends the descriptor, and errno as the message. Only system calls: other threads of the parent may have held locks.
 */
static _Noreturn void run_child(int process, int to)
{
    /* A user may enter the namespaces of an own container only through its user namespace. */
    const bool entered =
        enter_namespace(process, "ns/net", CLONE_NEWNET) ||
        (enter_namespace(process, "ns/user", CLONE_NEWUSER) && enter_namespace(process, "ns/net", CLONE_NEWNET));
    const int fd = entered ? open_netlink() : -1;
    const int reason = fd < 0 ? errno : 0;
    _exit(tc_pass_send(to, &reason, sizeof reason, &fd, fd >= 0, 0) < 0);
}

/* Receives what the child sent: a descriptor, or -1 with errno. */
static int receive_descriptor(int from)
{
    int reason = EPIPE, fd = -1;
    (void)tc_pass_receive(from, &reason, sizeof reason, &fd, &(size_t){1}, 0);
    errno = reason;
    return fd;
}

/* A netlink socket in the namespace of this process (a descriptor of its folder in /proc), or -1 with errno. */
static int open_in_namespace(int process)
{
    int pair[2], fd = -1, reason;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
        return -1;
    const pid_t child = fork();
    if (child == 0)
        run_child(process, pair[1]);
    reason = errno;
    close(pair[1]);
    if (child > 0) {
        fd = receive_descriptor(pair[0]);
        reason = errno;
        while (waitpid(child, NULL, 0) < 0 && errno == EINTR)
            ;
    }
    close(pair[0]);
    errno = reason;
    return fd;
}

static int open_other(pid_t pid, struct tc_error *err)
{
    char path[32];
    snprintf(path, sizeof path, "/proc/%d", (int)pid);
    const int process = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    const int fd = process >= 0 ? open_in_namespace(process) : -1;
    const int reason = errno;
    if (process >= 0)
        close(process);
    if (fd >= 0)
        return fd;
    if (reason == ENOENT || reason == ESRCH)
        return tc_error_set(err, TC_ENOT_FOUND, "there is no process %d", (int)pid);
    if (reason == EPERM || reason == EACCES)
        return tc_error_set(err, TC_EPERMISSION,
                            "the network namespace of process %d may be entered only with CAP_SYS_ADMIN: run turncoat "
                            "by sudo",
                            (int)pid);
    return tc_error_set(err, TC_EIO, "cannot enter the network namespace of process %d: %s", (int)pid,
                        strerror(reason));
}

int tc_netspace_open(pid_t pid, struct tc_netspace **out, struct tc_error *err)
{
    *out = NULL;
    const int fd = pid ? open_other(pid, err) : open_netlink();
    if (fd < 0)
        return pid ? fd : tc_error_set(err, TC_EIO, "cannot ask the kernel for its sockets: %s", strerror(errno));
    *out = malloc(sizeof **out);
    if (!*out) {
        close(fd);
        return tc_error_set(err, TC_EMEMORY, "no memory for the table of sockets");
    }
    (*out)->fd = fd;
    return 0;
}

int tc_netspace_fd(const struct tc_netspace *space)
{
    return space->fd;
}

void tc_netspace_free(struct tc_netspace *space)
{
    if (!space)
        return;
    close(space->fd);
    free(space);
}
