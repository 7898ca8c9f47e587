#include "launch_files.h"

#include "injectors/process/process.h"
#include "proxy/base/files/files.h"
#include "proxy/base/random.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

uint64_t tc_free_bytes(const char *path)
{
    struct statvfs st;
    if (statvfs(path, &st) != 0 || st.f_blocks == 0) /* a tmpfs without a limit has no blocks */
        return UINT64_MAX;
    return (uint64_t)st.f_bavail * st.f_frsize;
}

const char *tc_choose_directory(const char *first, const char *other, uint64_t needed)
{
    const uint64_t room = tc_free_bytes(first);
    return room >= needed || room >= tc_free_bytes(other) ? first : other;
}

/* Locked as long as the process that made the directory runs, wherever the lock is looked at from. */
#define LOCK_FILE "lock"

/* As mkdtemp. In virtual time that function finds the same names in all runs that one process starts, and a run that
 * ends then removes the directory of one that has just begun. The kernel's UUIDs stay random there. */
static bool make_unique_directory(char *path)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    char uuid[40] = "", *name = path + strlen(path) - strlen("XXXXXX");
    const bool has_uuid = tc_files_read_text("/proc/sys/kernel/random/uuid", uuid, sizeof uuid) > 0;
    for (size_t i = 0; has_uuid && name[i]; i++)
        name[i] = letters[tc_random_below(tc_random_mix_text(i, uuid), sizeof letters - 1)];
    if (has_uuid && mkdir(path, 0700) == 0)
        return true;
    memset(name, 'X', strlen(name));
    return mkdtemp(path) != NULL;
}

bool tc_make_scratch(const char *parent, char *path, size_t size)
{
    static int lock_fd = -1; /* there is one run at a time */
    char name[1024];
    const int len = snprintf(path, size, "%s/turncoat-XXXXXX", parent);
    if (len <= 0 || (size_t)len >= size || !make_unique_directory(path))
        return false;
    tc_process_report_scratch(path);
    tc_files_close(lock_fd);
    snprintf(name, sizeof name, "%s/" LOCK_FILE, path);
    lock_fd = open(name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock_fd >= 0)
        (void)flock(lock_fd, LOCK_EX | LOCK_NB);
    return tc_files_mark(path, NULL) == 0;
}

bool tc_scratch_is_left(const char *path)
{
    char name[1024];
    snprintf(name, sizeof name, "%s/" LOCK_FILE, path);
    const int fd = open(name, O_RDWR | O_CLOEXEC);
    const bool is_left = fd >= 0 && tc_files_is_marked(path) && flock(fd, LOCK_EX | LOCK_NB) == 0;
    tc_files_close(fd);
    return is_left;
}
