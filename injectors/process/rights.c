#include "rights.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NO_PROFILES "--security-opt seccomp=unconfined --security-opt apparmor=unconfined"

static bool write_line(const char *path, const char *text)
{
    const int fd = open(path, O_WRONLY | O_CLOEXEC);
    const bool done = fd >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text);
    tc_files_close(fd);
    return done;
}

static long read_number(const char *path, long missing)
{
    char text[32];
    return tc_files_read_text(path, text, sizeof text) > 0 ? strtol(text, NULL, 10) : missing;
}

/* Says what forbids a user namespace here, and the command that allows it. */
static int refuse(struct tc_error *err)
{
    const char *remedy = "run turncoat as root; in a container, add to 'docker run': " NO_PROFILES
                         " --security-opt systempaths=unconfined";
    if (geteuid() == 0)
        remedy = "this container lacks the right. Add to 'docker run': --cap-add SYS_ADMIN --cap-add NET_ADMIN "
                 "--cap-add SYS_PTRACE " NO_PROFILES;
    else if (read_number("/proc/sys/kernel/apparmor_restrict_unprivileged_userns", 0) == 1)
        remedy = "run turncoat as root, or allow it to all users: 'sudo sysctl "
                 "kernel.apparmor_restrict_unprivileged_userns=0'";
    else if (read_number("/proc/sys/kernel/unprivileged_userns_clone", 1) == 0)
        remedy = "run turncoat as root, or allow it to all users: 'sudo sysctl kernel.unprivileged_userns_clone=1'";
    else if (read_number("/proc/sys/user/max_user_namespaces", 1) == 0)
        remedy = "run turncoat as root, or allow it to all users: 'sudo sysctl user.max_user_namespaces=10000'";
    return tc_error_set(err, TC_EPERMISSION, "namespaces for the replicas are not permitted here: %s", remedy);
}

/* Enters a new user namespace, in which the process has this user and group, and the other `namespaces`. */
static bool enter_as(int namespaces, unsigned user, unsigned group)
{
    char users[64], groups[64];
    snprintf(users, sizeof users, "%u %u 1", user, geteuid());
    snprintf(groups, sizeof groups, "%u %u 1", group, getegid());
    return unshare(CLONE_NEWUSER | namespaces) == 0 && write_line("/proc/self/setgroups", "deny") &&
           write_line("/proc/self/uid_map", users) && write_line("/proc/self/gid_map", groups);
}

int tc_rights_unshare(int namespaces, struct tc_error *err)
{
    if (unshare(namespaces) == 0)
        return 0;
    if (errno != EPERM)
        return tc_error_set(err, TC_EIO, "cannot make a namespace: %s", strerror(errno));
    return enter_as(namespaces, geteuid(), getegid()) ? 1 : refuse(err);
}

bool tc_rights_become(const struct tc_process_identity *identity)
{
    if (setgroups(identity->group_count, identity->groups) || setgid(identity->group))
        return enter_as(0, identity->user, identity->group);
    /* Programs open their pipes again as /dev/stdout. A device, such as /dev/null, keeps its owner. */
    for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++) {
        struct stat st;
        if (fstat(fd, &st) == 0 && (S_ISFIFO(st.st_mode) || isatty(fd)))
            (void)!fchown(fd, identity->user, identity->group);
    }
    return setuid(identity->user) == 0;
}

void tc_rights_open_ports(void)
{
    (void)write_line("/proc/sys/net/ipv4/ip_unprivileged_port_start", "0");
}
