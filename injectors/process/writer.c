#include "writer.h"

#include "proxy/base/files/files.h"

#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Files are compared by name, since an overlay shows other inodes. The mode of a descriptor's link tells its access. */
static bool has_file_open(pid_t pid, const char *suffix)
{
    char path[PATH_MAX];
    struct stat link;
    const size_t len = strlen(suffix);
    bool has_file = false;
    (void)snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
    TC_AUTO_DIR descriptors = opendir(path);
    for (const struct dirent *entry; descriptors && !has_file && (entry = readdir(descriptors));) {
        const ssize_t got = readlinkat(dirfd(descriptors), entry->d_name, path, sizeof path);
        if (got <= (ssize_t)len)
            continue;
        const char *end = path + (size_t)got - len;
        has_file = memcmp(end, suffix, len) == 0 && (*suffix == '/' || end[-1] == '/') &&
                   fstatat(dirfd(descriptors), entry->d_name, &link, AT_SYMLINK_NOFOLLOW) == 0 &&
                   link.st_mode & S_IWUSR;
    }
    return has_file;
}

static bool has_number(const char *text, pid_t number)
{
    for (const char *at = text; *at; at++)
        if (isdigit((unsigned char)*at) && (at == text || !isdigit((unsigned char)at[-1])) &&
            strtol(at, NULL, 10) == number)
            return true;
    return false;
}

static int find_node(const pid_t *pids, size_t count, pid_t pid)
{
    const pid_t group = getpgid(pid);
    int found = -1;
    for (size_t i = 0; i < count; i++)
        if (pids[i] == pid || (found < 0 && pids[i] > 0 && pids[i] == group))
            found = (int)i;
    return found;
}

int tc_process_find_writer(const pid_t *pids, size_t count, const char *suffix)
{
    int writer = -1, named = -1;
    TC_AUTO_DIR all = opendir("/proc");
    for (const struct dirent *entry; all && writer < 0 && (entry = readdir(all));) {
        const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        const int node = pid > 0 ? find_node(pids, count, pid) : -1;
        if (node >= 0 && has_file_open(pid, suffix))
            writer = node;
        if (node >= 0 && has_number(suffix, pid))
            named = node;
    }
    return writer >= 0 ? writer : named;
}
