/* Nodes without an image share one copy of /dev/shm, so an entry belongs to a node only if no other has used it.
 *
 * These stay: what the machine itself has there, a node's own directories if they are mounted below /dev/shm, and all
 * files of a node that sees the machine's /dev/shm in place of a copy, as the reference replicas do. */
#include "shared_memory.h"

#include "proxy/base/words.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#define SHARED_MEMORY "/dev/shm"
#define MEMFD_PREFIX  "/memfd:" /* of its link in /proc */
#define DEPTH_MAX     32
#define ENTRIES_MAX   (1u << 20)
#define SEVERAL_NODES TC_NODE_NONE

struct owner {
    dev_t device;
    ino_t inode;
    uint16_t node;
};

struct removal {
    const struct tc_warp_disk *disk;
    void (*list)(const struct tc_warp_disk *disk, enum tc_disk_change change, const char *path, off_t bytes);
    uint64_t mount;      /* the id of the mount at /dev/shm */
    bool shows_machines; /* it is a copy of the machine's, and no empty directory */
};

static void *owners; /* a tree of tsearch */
static size_t owner_count;

static int compare_owners(const void *left, const void *right)
{
    const struct owner *a = left, *b = right;
    if (a->device != b->device)
        return a->device < b->device ? -1 : 1;
    return (a->inode > b->inode) - (a->inode < b->inode);
}

static struct owner *find_owner(const struct stat *status)
{
    const struct owner key = {.device = status->st_dev, .inode = status->st_ino};
    struct owner *const *found = tfind(&key, &owners, compare_owners);
    return found ? *found : NULL;
}

void tc_warp_use_shared_memory(const struct tc_warp_disk *disk, const char *path, const struct stat *status)
{
    if (!tc_find_below(path, SHARED_MEMORY))
        return;
    struct owner *owner = find_owner(status);
    if (owner) {
        owner->node = owner->node == disk->node ? disk->node : SEVERAL_NODES;
    } else if (owner_count == ENTRIES_MAX) {
        tc_warp_note_untracked(disk, "more than a million files in " SHARED_MEMORY, NULL);
    } else {
        owner = tc_warp_require(malloc(sizeof *owner));
        *owner = (struct owner){status->st_dev, status->st_ino, disk->node};
        (void)tc_warp_require(tsearch(owner, &owners, compare_owners));
        owner_count++;
    }
}

/* 0: it is not known. */
static uint64_t read_mount(int folder, const char *name)
{
    struct statx status;
    return statx(folder, name, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW, STATX_MNT_ID, &status) ? 0 : status.stx_mnt_id;
}

static void remove_if_own(const struct removal *removal, int folder, const char *name, const char *path,
                          const struct stat *status)
{
    struct owner *owner = find_owner(status);
    struct stat machines;
    if (!owner || owner->node != removal->disk->node || (removal->shows_machines && lstat(path, &machines) == 0))
        return;
    if (tc_warp_is_spared(path))
        return;
    if (unlinkat(folder, name, S_ISDIR(status->st_mode) ? AT_REMOVEDIR : 0))
        return; /* a directory with another node's files */
    (void)tdelete(owner, &owners, compare_owners);
    free(owner);
    owner_count--;
    if (S_ISREG(status->st_mode))
        removal->list(removal->disk, TC_DISK_LOST, path, status->st_size);
}

/* In the order of the names, so that a seed gives the same list of losses. */
static void empty_folder(const struct removal *removal, int folder, const char *folder_path, int depth)
{
    struct dirent **names = NULL;
    const int count = depth < DEPTH_MAX ? scandirat(folder, ".", &names, NULL, alphasort) : 0;
    for (int i = 0; i < count; i++) {
        const char *name = names[i]->d_name;
        char path[PATH_MAX];
        struct stat status;
        const bool is_in_memory = strcmp(name, ".") != 0 && strcmp(name, "..") != 0 &&
                                  read_mount(folder, name) == removal->mount &&
                                  snprintf(path, sizeof path, "%s/%s", folder_path, name) < (int)sizeof path &&
                                  fstatat(folder, name, &status, AT_SYMLINK_NOFOLLOW) == 0;
        const int inner = is_in_memory ? openat(folder, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) : -1;
        if (inner >= 0) {
            empty_folder(removal, inner, path, depth + 1);
            close(inner);
        }
        if (is_in_memory)
            remove_if_own(removal, folder, name, path, &status);
        free(names[i]);
    }
    free(names);
}

static bool is_machines(int folder)
{
    struct stat seen, own;
    return fstat(folder, &seen) || stat(SHARED_MEMORY, &own) ||
           (seen.st_dev == own.st_dev && seen.st_ino == own.st_ino);
}

bool tc_warp_is_shared_memory(const struct tc_warp_thread *t, int copy)
{
    char path[48], target[sizeof MEMFD_PREFIX] = "";
    snprintf(path, sizeof path, "/proc/self/fd/%d", copy);
    if (readlink(path, target, sizeof target - 1) > 0 && strcmp(target, MEMFD_PREFIX) == 0)
        return true;
    snprintf(path, sizeof path, "/proc/%d/root" SHARED_MEMORY, (int)t->tid);
    const int folder = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0)
        return false;
    const uint64_t mount = read_mount(copy, "");
    const bool is_inside = !is_machines(folder) && mount == read_mount(folder, "") && mount != read_mount(folder, "..");
    close(folder);
    return is_inside;
}

void tc_warp_lose_shared_memory(const struct tc_warp_disk *disk,
                                void (*list)(const struct tc_warp_disk *disk, enum tc_disk_change change,
                                             const char *path, off_t bytes))
{
    struct statfs system;
    const int folder = tc_warp_open_path(disk, SHARED_MEMORY, O_PATH | O_DIRECTORY);
    if (folder < 0)
        return;
    if (!is_machines(folder) && fstatfs(folder, &system) == 0) {
        const struct removal removal = {disk, list, read_mount(folder, ""), system.f_type == OVERLAYFS_SUPER_MAGIC};
        empty_folder(&removal, folder, SHARED_MEMORY, 0);
    }
    close(folder);
}
