#include "adopt.h"

#include "proxy/nodes/driver/launch_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#define PATH_SIZE   4096
#define UNMAPPED_ID 65534

int tc_copy_file(const char *from, const char *to, mode_t mode, struct tc_error *err)
{
    const int in = open(from, O_RDONLY | O_CLOEXEC), out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    ssize_t sent = in < 0 || out < 0 ? -1 : 1;
    while (sent > 0)
        sent = sendfile(out, in, NULL, (size_t)1 << 30);
    const int reason = errno;
    tc_files_close(in);
    tc_files_close(out);
    return sent < 0 ? tc_error_set(err, TC_EIO, "%s: cannot be copied to %s: %s", from, to, strerror(reason)) : 0;
}

/* In a user namespace, as in virtual time, other users and groups show as 65534, which may be this user's own id. */
static bool are_owners_hidden(void)
{
    unsigned long count = 0;
    TC_AUTO_FILE map = geteuid() == UNMAPPED_ID || getegid() == UNMAPPED_ID ? fopen("/proc/self/uid_map", "re") : NULL;
    return map && fscanf(map, "%*u %*u %lu", &count) == 1 && count == 1;
}

static bool is_foreign(const FTSENT *entry, bool is_hidden)
{
    const struct stat *st = entry->fts_statp;
    return (is_hidden || st->st_uid != geteuid() || st->st_gid != getegid()) && access(entry->fts_accpath, W_OK) == 0;
}

static int adopt_entry(const FTSENT *entry, const char *to, uint64_t *bytes_left, struct tc_error *err)
{
    const struct stat *st = entry->fts_statp;
    char path[PATH_SIZE], *slash;
    snprintf(path, sizeof path, "%s", to);
    if (entry->fts_info == FTS_D)
        return tc_files_make_path(path, err);
    if ((uint64_t)st->st_size > *bytes_left)
        return tc_error_set(err, TC_EUSAGE,
                            "%s belongs to another user or group, and with files like it is too large to copy: run "
                            "'chown -R $(id -u):$(id -g)' on its directory, or name a smaller 'directory'",
                            entry->fts_path);
    *bytes_left -= (uint64_t)st->st_size;
    slash = strrchr(path, '/');
    *slash = '\0';
    const int status = tc_files_make_path(path, err);
    return status < 0 ? status : tc_copy_file(entry->fts_accpath, to, st->st_mode & 0777, err);
}

int tc_adopt_files(const char *from, const char *to, uint64_t bytes_max, struct tc_error *err)
{
    char path[PATH_SIZE];
    int status = 0;
    const bool is_hidden = are_owners_hidden();
    TC_AUTO_TREE walk = tc_files_walk(from, TC_FILES_OWN_TREE);
    if (!walk)
        return tc_error_set(err, TC_EIO, "%s: cannot be read: %s", from, strerror(errno));
    for (FTSENT *entry; status == 0 && (entry = fts_read(walk));) {
        if ((entry->fts_info != FTS_D && entry->fts_info != FTS_F) || !is_foreign(entry, is_hidden))
            continue;
        snprintf(path, sizeof path, "%s%s", to, entry->fts_path + strlen(from));
        status = adopt_entry(entry, path, &bytes_max, err);
    }
    return status;
}
