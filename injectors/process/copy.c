#include "copy.h"

#include "paths.h"

#include "proxy/base/files/files.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#define ENTRY_BYTES 4096 /* that an entry counts for, beside its data */

/* The functions below return false with errno; EFBIG: there is no room left. */
static bool take_room(uint64_t *room_bytes, uint64_t bytes)
{
    errno = EFBIG;
    if (bytes > *room_bytes)
        return false;
    *room_bytes -= bytes;
    return true;
}

/* Databases map files of gigabytes that are mostly holes. */
static bool copy_data(int in, int out, off_t size, uint64_t *room_bytes)
{
    for (off_t at = 0; (at = lseek(in, at, SEEK_DATA)) >= 0 && at < size;) {
        const off_t end = lseek(in, at, SEEK_HOLE);
        if (end <= at)
            break;
        if (!take_room(room_bytes, (uint64_t)(end - at)) || lseek(out, at, SEEK_SET) < 0)
            return false;
        for (ssize_t sent = 1; sent > 0 && at < end;)
            if ((sent = sendfile(out, in, &at, (size_t)(end - at))) < 0)
                return false;
    }
    return ftruncate(out, size) == 0;
}

/* An empty file may have no permissions, and is not opened. */
static bool copy_file(const char *from, const char *to, off_t size, uint64_t *room_bytes)
{
    const int in = size > 0 ? open(from, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC) : -1;
    if (size > 0 && in < 0)
        return false;
    const int out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    const bool is_copied = out >= 0 && (size == 0 || copy_data(in, out, size, room_bytes));
    const int reason = errno;
    tc_files_close(in);
    tc_files_close(out);
    errno = reason;
    return is_copied;
}

/* An overlay marks opaque and renamed directories by extended attributes. */
static void copy_attributes(const char *from, const char *to, const struct stat *st)
{
    char names[4096], value[4096];
    const ssize_t len = llistxattr(from, names, sizeof names);
    (void)!lchown(to, st->st_uid, st->st_gid);
    for (ssize_t at = 0; at < len; at += (ssize_t)strlen(names + at) + 1) {
        const ssize_t size = lgetxattr(from, names + at, value, sizeof value);
        if (size >= 0)
            (void)lsetxattr(to, names + at, value, (size_t)size, 0);
    }
    if (!S_ISLNK(st->st_mode))
        (void)chmod(to, st->st_mode & 07777);
    (void)utimensat(AT_FDCWD, to, (const struct timespec[]){st->st_atim, st->st_mtim}, AT_SYMLINK_NOFOLLOW);
}

static bool make_entry(const FTSENT *entry, const char *to, uint64_t *room_bytes)
{
    char target[PATH_MAX] = "";
    const struct stat *st = entry->fts_statp;
    if (!take_room(room_bytes, ENTRY_BYTES))
        return false;
    if (unlink(to) && errno == EISDIR) {
        if (entry->fts_info == FTS_D)
            return true;
        tc_files_discard(to);
    }
    switch (entry->fts_info) {
    case FTS_D:
        return mkdir(to, S_IRWXU) == 0;
    case FTS_F:
        return copy_file(entry->fts_path, to, st->st_size, room_bytes);
    case FTS_SL:
        return readlink(entry->fts_path, target, sizeof target - 1) > 0 && symlink(target, to) == 0;
    case FTS_DEFAULT: /* a FIFO, or the device 0:0, which marks a removed file */
        return mknod(to, st->st_mode, st->st_rdev) == 0;
    default:
        errno = entry->fts_errno;
        return false;
    }
}

static bool copy_entry(const FTSENT *entry, const char *to, uint64_t *room_bytes)
{
    if (entry->fts_info == FTS_DEFAULT && S_ISSOCK(entry->fts_statp->st_mode))
        return true;
    if (entry->fts_info != FTS_DP && !make_entry(entry, to, room_bytes))
        return errno == ENOENT && entry->fts_level > FTS_ROOTLEVEL;
    if (entry->fts_info != FTS_D)
        copy_attributes(entry->fts_path, to, entry->fts_statp);
    return true;
}

int tc_copy_changes(const char *from, const char *to, uint64_t *room_bytes, struct tc_error *err)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s", to);
    const int parent = tc_path_make(AT_FDCWD, dirname(path), true);
    if (parent < 0)
        return tc_error_set(err, TC_EIO, "cannot copy %s to %s: %s", from, to, strerror(errno));
    close(parent);
    TC_AUTO_TREE walk = tc_files_walk(from, TC_FILES_OWN_TREE);
    if (!walk)
        return tc_error_set(err, TC_EIO, "cannot copy %s: %s", from, strerror(errno));
    int status = 0;
    for (const FTSENT *entry; status == 0 && (entry = fts_read(walk));) {
        const bool fits = snprintf(path, sizeof path, "%s%s", to, entry->fts_path + strlen(from)) < (int)sizeof path;
        errno = ENAMETOOLONG;
        if (!fits || !copy_entry(entry, path, room_bytes))
            status = tc_error_set(err, errno == EFBIG ? TC_ELIMIT : TC_EIO, "cannot copy %s: %s", entry->fts_path,
                                  strerror(errno));
    }
    return status;
}

int tc_copy_up(const char *lower, const char *changes, const char *path, uint64_t *room_bytes, struct tc_error *err)
{
    char from[PATH_MAX], to[PATH_MAX];
    struct stat st;
    for (int len = 0; path[len];) {
        len += 1 + (int)strcspn(path + len + 1, "/");
        (void)snprintf(from, sizeof from, "%s%.*s", lower, len, path);
        (void)snprintf(to, sizeof to, "%s%.*s", changes, len, path);
        const bool exists = lstat(to, &st) == 0;
        if (exists && S_ISDIR(st.st_mode))
            continue;
        if (exists || lstat(from, &st))
            return 0;
        if (!S_ISDIR(st.st_mode))
            return tc_copy_changes(from, to, room_bytes, err);
        if (mkdir(to, S_IRWXU))
            return tc_error_set(err, TC_EIO, "cannot copy %s: %s", from, strerror(errno));
        copy_attributes(from, to, &st);
    }
    return 0;
}
