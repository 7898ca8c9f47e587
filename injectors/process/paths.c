#include "paths.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define TRIES_MAX 1000 /* the kernel gives up on ".." if anything was renamed or mounted meanwhile */

int tc_path_open(int root_fd, const char *path, int flags)
{
    const struct open_how how = {.flags = (unsigned)(flags | O_CLOEXEC),
                                 .resolve = root_fd == AT_FDCWD ? RESOLVE_NO_SYMLINKS
                                                                : RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS};
    for (int tries = 1;; tries++) {
        const int fd = (int)syscall(SYS_openat2, root_fd, *path ? path : "/", &how, sizeof how);
        if (fd >= 0 || errno != EAGAIN || tries == TRIES_MAX)
            return fd;
    }
}

/* Another process may make it at the same time. */
static bool make_entry(int parent, const char *name, bool is_directory)
{
    struct stat st;
    if (fstatat(parent, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISLNK(st.st_mode))
        (void)unlinkat(parent, name, 0);
    const mode_t mask = umask(0);
    const int made = is_directory ? mkdirat(parent, name, 0755) : mknodat(parent, name, S_IFREG | 0644, 0);
    umask(mask);
    return made == 0 || errno == EEXIST;
}

int tc_path_make(int root_fd, const char *path, bool is_directory)
{
    char part[PATH_MAX] = "";
    int fd = tc_path_open(root_fd, path, O_PATH);
    if (fd >= 0 || errno != ENOENT) /* also if it is longer than PATH_MAX */
        return fd;
    fd = tc_path_open(root_fd, "/", O_PATH);
    for (size_t at = strspn(path, "/"); fd >= 0 && path[at]; at += strspn(path + at, "/")) {
        const char *name = part + at;
        const int parent = fd;
        at += strcspn(path + at, "/");
        memcpy(part, path, at);
        fd = tc_path_open(root_fd, part, O_PATH);
        if (fd < 0 && errno == ENOENT && make_entry(parent, name, is_directory || path[at]))
            fd = tc_path_open(root_fd, part, O_PATH);
        close(parent);
    }
    return fd;
}
