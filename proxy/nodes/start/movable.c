#include "movable.h"

#include "adopt.h"
#include "proxy/nodes/driver/launch_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#define ENTRIES_MAX 256 /* below one directory */
#define LEVELS_MAX  4   /* below which no directory is looked for */
#define PAGE_BYTES  4096

/* Programs are not copied, because the changes may be on a file system that is mounted noexec. */
static bool can_copy(const FTSENT *entry, dev_t device)
{
    if (entry->fts_info == FTS_F)
        return !(entry->fts_statp->st_mode & 0111) && access(entry->fts_accpath, R_OK) == 0;
    if (entry->fts_info == FTS_D)
        return entry->fts_statp->st_dev == device;
    return entry->fts_info == FTS_DP || entry->fts_info == FTS_SL;
}

/* True if the directory can be copied; its size is then taken from the budget. */
static bool reserve_room(const char *directory, dev_t device, struct tc_movable_budget *budget)
{
    uint64_t bytes = 0;
    size_t entries = 0;
    TC_AUTO_TREE walk = tc_files_walk(directory, TC_FILES_OWN_TREE);
    bool fits = walk != NULL;
    for (const FTSENT *entry; fits && (entry = fts_read(walk));) {
        if (entry->fts_info == FTS_F)
            bytes += (uint64_t)entry->fts_statp->st_size + PAGE_BYTES;
        entries += entry->fts_info != FTS_DP;
        fits = can_copy(entry, device) && entries <= ENTRIES_MAX && bytes <= TC_MOVABLE_BYTES && bytes <= budget->bytes;
    }
    budget->entries -= entries < budget->entries ? entries : budget->entries;
    budget->bytes -= fits ? bytes : 0;
    return fits;
}

/* An entry that exists was copied before, as a file of another user. */
static bool copy_entry(const FTSENT *entry, const char *to)
{
    char target[PATH_MAX] = "";
    struct stat there;
    const struct stat *st = entry->fts_statp;
    if (entry->fts_info == FTS_D)
        return mkdir(to, S_IRWXU) == 0 || errno == EEXIST;
    bool is_copied = lstat(to, &there) == 0;
    if (!is_copied && entry->fts_info == FTS_F) {
        is_copied = tc_copy_file(entry->fts_accpath, to, st->st_mode & 0777, NULL) == 0;
        if (!is_copied)
            unlink(to);
    }
    if (!is_copied && entry->fts_info == FTS_SL)
        is_copied = readlink(entry->fts_accpath, target, sizeof target - 1) > 0 && symlink(target, to) == 0;
    if (is_copied && entry->fts_info != FTS_SL && st->st_uid == geteuid())
        (void)chmod(to, (st->st_mode & 0777) | (entry->fts_info == FTS_DP ? S_IRWXU : 0));
    (void)utimensat(AT_FDCWD, to, (const struct timespec[]){st->st_atim, st->st_mtim}, AT_SYMLINK_NOFOLLOW);
    return is_copied;
}

/* Only a complete copy hides the original. False: no directory can be marked. */
static bool copy_directory(const char *from, const char *to)
{
    static const char opaque[] = "user.overlay.opaque";
    char path[PATH_MAX];
    if (tc_files_make_path(to, NULL) < 0 || setxattr(to, opaque, "y", 1, 0))
        return false;
    TC_AUTO_TREE walk = tc_files_walk(from, TC_FILES_OWN_TREE);
    bool is_complete = walk != NULL;
    for (const FTSENT *entry; is_complete && (entry = fts_read(walk));)
        is_complete = snprintf(path, sizeof path, "%s%s", to, entry->fts_path + strlen(from)) < (int)sizeof path &&
                      copy_entry(entry, path);
    if (!is_complete)
        (void)removexattr(to, opaque);
    return true;
}

void tc_copy_movable(const char *from, const char *to, struct tc_movable_budget *budget)
{
    char path[PATH_MAX];
    TC_AUTO_TREE walk = tc_files_walk(from, TC_FILES_OWN_TREE);
    if (!walk)
        return;
    for (FTSENT *entry; budget->entries > 0 && (entry = fts_read(walk));) {
        budget->entries--;
        if (entry->fts_info != FTS_D || entry->fts_level == FTS_ROOTLEVEL)
            continue;
        const bool is_left_out =
            entry->fts_name[0] == '.' || strncmp(to, entry->fts_path, entry->fts_pathlen) == 0 ||
            entry->fts_level > LEVELS_MAX || entry->fts_statp->st_uid != geteuid() ||
            entry->fts_statp->st_dev != entry->fts_parent->fts_statp->st_dev ||
            snprintf(path, sizeof path, "%s%s", to, entry->fts_path + strlen(from)) >= (int)sizeof path;
        const bool fits = !is_left_out && reserve_room(entry->fts_path, entry->fts_statp->st_dev, budget);
        if (fits && !copy_directory(entry->fts_path, path))
            break;
        if (fits || is_left_out)
            (void)fts_set(walk, entry, FTS_SKIP);
    }
}
