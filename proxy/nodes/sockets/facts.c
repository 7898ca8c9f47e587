#include "facts.h"

#include "processes.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define PROC_PATH_SIZE 64

static int open_entry(pid_t pid, const char *name, int flags)
{
    char path[PROC_PATH_SIZE];
    (void)snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, name);
    return open(path, flags | O_CLOEXEC);
}

int tc_process_open_root(pid_t pid)
{
    return open_entry(pid, "root", O_PATH | O_DIRECTORY);
}

int tc_process_open_file(int root_fd, const char *path)
{
    const struct open_how how = {.flags = O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC, .resolve = RESOLVE_IN_ROOT};
    return (int)syscall(SYS_openat2, root_fd, path, &how, sizeof how);
}

/* Reads a regular file, and closes it. */
static ssize_t read_file(int fd, uint64_t offset, char *out, size_t size)
{
    struct stat status;
    size_t len = 0;
    if (fd < 0)
        return -errno;
    ssize_t got = fstat(fd, &status) == 0 && S_ISREG(status.st_mode) && offset < INT64_MAX / 2 ? 1 : -1;
    errno = EINVAL;
    while (got > 0 && len < size) {
        got = pread(fd, out + len, size - len, (off_t)(offset + len));
        len += got > 0 ? (size_t)got : 0;
    }
    const int reason = errno;
    close(fd);
    return got < 0 ? -reason : (ssize_t)len;
}

static ssize_t read_link(pid_t pid, const char *name, char *out, size_t size)
{
    errno = ENAMETOOLONG;
    return size > 0 && tc_process_link(pid, name, out, size) ? (ssize_t)strlen(out) + 1 : -errno;
}

static ssize_t find_output(pid_t pid, char *out, size_t size)
{
    static const char *const names[] = {"fd/1", "fd/2"};
    char path[PROC_PATH_SIZE];
    struct stat status;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        (void)snprintf(path, sizeof path, "/proc/%d/%s", (int)pid, names[i]);
        if (stat(path, &status) == 0 && S_ISREG(status.st_mode) && status.st_nlink > 0)
            return read_link(pid, names[i], out, size);
    }
    return -ENOENT;
}

/* Writes the name of an entry, or where it leads. False: it is left out. */
static bool describe_entry(DIR *folder, const char *name, bool wants_target, char text[static PATH_MAX])
{
    struct stat status;
    if (wants_target) {
        const ssize_t len = readlinkat(dirfd(folder), name, text, PATH_MAX - 1);
        text[len > 0 ? len : 0] = '\0';
        return text[0] == '/';
    }
    const bool is_folder = fstatat(dirfd(folder), name, &status, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(status.st_mode);
    (void)snprintf(text, PATH_MAX, "%s%s", name, is_folder ? "/" : "");
    return strcmp(name, ".") != 0 && strcmp(name, "..") != 0;
}

/* Lists a directory, and closes it. */
static ssize_t list_folder(int fd, bool wants_targets, char *out, size_t size)
{
    char text[PATH_MAX];
    size_t len = 0;
    DIR *folder = fd < 0 ? NULL : fdopendir(fd);
    if (!folder) {
        const int reason = errno;
        if (fd >= 0)
            close(fd);
        return -reason;
    }
    for (const struct dirent *entry; (entry = readdir(folder));) {
        if (!describe_entry(folder, entry->d_name, wants_targets, text))
            continue;
        const size_t needed = strlen(text) + 1;
        if (needed > size - len)
            break;
        memcpy(out + len, text, needed);
        len += needed;
    }
    closedir(folder);
    return (ssize_t)len;
}

static int open_path(pid_t pid, const char *path)
{
    const int root_fd = tc_process_open_root(pid);
    if (root_fd < 0)
        return -1;
    const int fd = tc_process_open_file(root_fd, path), reason = errno;
    close(root_fd);
    errno = reason;
    return fd;
}

/* Names an open file, and closes it. */
static ssize_t find_target(int fd, char *out, size_t size)
{
    char path[PROC_PATH_SIZE];
    if (fd < 0)
        return -errno;
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    const ssize_t len = readlink(path, out, size);
    const int reason = len < 0 ? errno : ENAMETOOLONG;
    close(fd);
    if (len < 0 || (size_t)len == size)
        return -reason;
    out[len] = '\0';
    return len + 1;
}

ssize_t tc_process_fact(pid_t pid, const struct tc_process_question *question, char *out, size_t size)
{
    switch (question->fact) {
    case TC_PROCESS_ARGUMENTS:
        return read_file(open_entry(pid, "cmdline", O_RDONLY), 0, out, size);
    case TC_PROCESS_ENVIRONMENT:
        return read_file(open_entry(pid, "environ", O_RDONLY), 0, out, size);
    case TC_PROCESS_PROGRAM:
        return read_link(pid, "exe", out, size);
    case TC_PROCESS_DIRECTORY:
        return read_link(pid, "cwd", out, size);
    case TC_PROCESS_OUTPUT:
        return find_output(pid, out, size);
    case TC_PROCESS_OPEN_FILES:
        return list_folder(open_entry(pid, "fd", O_RDONLY | O_DIRECTORY), true, out, size);
    case TC_PROCESS_MOUNTS:
        return read_file(open_entry(pid, "mounts", O_RDONLY), 0, out, size);
    case TC_PROCESS_GROUPS:
        return read_file(open_entry(pid, "cgroup", O_RDONLY), 0, out, size);
    case TC_PROCESS_FILE:
        return read_file(open_path(pid, question->path), question->offset, out, size);
    case TC_PROCESS_FOLDER:
        return list_folder(open_path(pid, question->path), false, out, size);
    case TC_PROCESS_TARGET:
        return find_target(open_path(pid, question->path), out, size);
    default:
        return -EINVAL;
    }
}

ssize_t tc_inspected_read(const struct tc_inspected *process, const struct tc_process_question *question, char *out,
                          size_t size)
{
    return process->read ? process->read(process->self, process->pid, question, out, size)
                         : tc_process_fact(process->pid, question, out, size);
}

size_t tc_inspected_text(const struct tc_inspected *process, enum tc_process_fact fact, char *out, size_t size)
{
    const ssize_t got = tc_inspected_read(process, &(struct tc_process_question){.fact = fact}, out, size - 1);
    const size_t len = got > 0 ? (size_t)got : 0;
    out[len] = '\0';
    return len;
}
