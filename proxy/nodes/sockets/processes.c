#include "processes.h"

#include "proxy/base/array.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int add_holder(struct tc_processes *p, uint32_t inode)
{
    if (p->holder_count == TC_SOCKET_HOLDERS_MAX)
        return TC_ELIMIT;
    if (!TC_RESERVE(p->holders, p->holder_size, p->holder_count + 1))
        return TC_EMEMORY;
    p->holders[p->holder_count++] = (struct tc_socket_holder){inode, (uint32_t)p->count};
    return 0;
}

/* Adds the sockets among the descriptors of the process that is about to be added. */
static int read_descriptors(struct tc_processes *p, int process)
{
    char target[64];
    int result = 0;
    const int folder = openat(process, "fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *descriptors = folder >= 0 ? fdopendir(folder) : NULL;
    if (!descriptors) {
        p->hidden += errno == EACCES || errno == EPERM;
        if (folder >= 0)
            close(folder);
        return 0;
    }
    for (struct dirent *entry; result == 0 && (entry = readdir(descriptors));) {
        uint32_t inode;
        const ssize_t len = readlinkat(folder, entry->d_name, target, sizeof target - 1);
        if (len <= 0)
            continue;
        target[len] = '\0';
        if (sscanf(target, "socket:[%" SCNu32 "]", &inode) == 1)
            result = add_holder(p, inode);
    }
    closedir(descriptors);
    return result;
}

static int read_process(struct tc_processes *p, pid_t pid)
{
    char path[32];
    struct stat netspace;
    int result = 0;
    if (p->count == TC_PROCESSES_MAX)
        return TC_ELIMIT;
    if (!TC_RESERVE(p->list, p->size, p->count + 1))
        return TC_EMEMORY;
    snprintf(path, sizeof path, "/proc/%d", (int)pid);
    const int process = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (process < 0)
        return 0;
    if (fstatat(process, "ns/net", &netspace, 0) == 0) {
        result = read_descriptors(p, process);
        p->list[p->count++] = (struct tc_process){pid, netspace.st_ino};
    } else {
        p->hidden += errno == EACCES || errno == EPERM;
    }
    close(process);
    return result;
}

static int read_all(struct tc_processes *p, struct tc_error *err)
{
    int result = 0;
    DIR *proc = opendir("/proc");
    if (!proc)
        return tc_error_set(err, TC_EIO, "cannot read /proc: %s", strerror(errno));
    for (struct dirent *entry; result == 0 && (entry = readdir(proc));) {
        const long pid = strtol(entry->d_name, NULL, 10);
        if (pid > 0)
            result = read_process(p, (pid_t)pid);
    }
    closedir(proc);
    return result;
}

static int compare_holders(const void *a, const void *b)
{
    const struct tc_socket_holder *one = a, *other = b;
    if (one->inode != other->inode)
        return one->inode < other->inode ? -1 : 1;
    return (one->process > other->process) - (one->process < other->process);
}

int tc_processes_read(struct tc_processes *p, const pid_t *only, size_t only_count, struct tc_error *err)
{
    int result = 0;
    p->count = p->holder_count = p->hidden = 0;
    if (only)
        for (size_t i = 0; result == 0 && i < only_count; i++)
            result = read_process(p, only[i]);
    else
        result = read_all(p, err);
    if (p->holder_count > 0)
        qsort(p->holders, p->holder_count, sizeof *p->holders, compare_holders);
    if (result == TC_ELIMIT)
        return tc_error_set(err, result, "more than %d processes or %u sockets", TC_PROCESSES_MAX,
                            TC_SOCKET_HOLDERS_MAX);
    return result == TC_EMEMORY ? tc_error_set(err, result, "no memory for the list of processes") : result;
}

void tc_processes_free(struct tc_processes *p)
{
    free(p->list);
    free(p->holders);
    *p = (struct tc_processes){0};
}

const struct tc_socket_holder *tc_processes_holders(const struct tc_processes *p, uint32_t inode, size_t *count)
{
    size_t from = 0, to = p->holder_count;
    while (from < to) {
        const size_t middle = from + (to - from) / 2;
        if (p->holders[middle].inode < inode)
            from = middle + 1;
        else
            to = middle;
    }
    for (*count = 0; from + *count < p->holder_count && p->holders[from + *count].inode == inode;)
        ++*count;
    return *count && inode ? &p->holders[from] : NULL;
}

/* ---- one process ---- */

size_t tc_process_read(pid_t pid, const char *name, char *text, size_t size)
{
    char path[64];
    size_t len = 0;
    snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    const int fd = open(path, O_RDONLY | O_CLOEXEC);
    for (ssize_t got; fd >= 0 && len + 1 < size && (got = read(fd, text + len, size - len - 1)) > 0;)
        len += (size_t)got;
    if (fd >= 0)
        close(fd);
    text[len] = '\0';
    return len;
}

const char *tc_process_stat_field(const char *stat, int field)
{
    const char *at = strrchr(stat, ')'); /* the end of the second field, a name that may contain any character */
    for (int passed = 2; at && passed < field; passed++)
        at = strchr(at + 1, ' ');
    return at ? at + 1 : "";
}

bool tc_process_link(pid_t pid, const char *name, char *path, size_t size)
{
    char link[64];
    snprintf(link, sizeof link, "/proc/%d/%s", (int)pid, name);
    const ssize_t len = readlink(link, path, size - 1);
    path[len > 0 ? len : 0] = '\0';
    return len > 0 && (size_t)len < size - 1;
}

uint64_t tc_process_started(pid_t pid)
{
    char text[1024];
    tc_process_read(pid, "stat", text, sizeof text);
    return strtoull(tc_process_stat_field(text, 22), NULL, 10);
}

/* The text after `name` at the beginning of a line; NULL: there is none. */
static const char *find_entry(const char *text, const char *name)
{
    const char *at = strstr(text, name);
    return at && at > text && at[-1] == '\n' ? at + strlen(name) : NULL;
}

bool tc_process_user(pid_t pid, struct tc_process_user *user)
{
    char text[4096], *end;
    tc_process_read(pid, "status", text, sizeof text);
    *user = (struct tc_process_user){.user = 0};
    const char *users = find_entry(text, "Uid:"), *groups = find_entry(text, "Gid:");
    const char *more = find_entry(text, "Groups:");
    /* Each has four numbers; the second is the effective one. */
    if (!users || !groups || !more || sscanf(users, " %*u %u", &user->user) != 1 ||
        sscanf(groups, " %*u %u", &user->group) != 1)
        return false;
    while (user->group_count < TC_ACCOUNT_GROUPS_MAX) {
        more += strspn(more, " \t");
        const unsigned long group = strtoul(more, &end, 10);
        if (*more == '\n' || end == more)
            break;
        user->groups[user->group_count++] = (gid_t)group;
        more = end;
    }
    return true;
}
