/* The view and the files of each node with a tracked disk (disk.h). */
#include "disk.h"
#include "injectors/process/mounts.h"
#include "injectors/process/paths.h"
#include "proxy/base/words.h"
#include "shared_memory.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct tc_warp_disk *tc_warp_disks[NODE_HOST + 1];

void *tc_warp_require(void *memory)
{
    if (!memory)
        tc_warp_fail(TC_EMEMORY, "no memory for the replicas' unsynced data");
    return memory;
}

void tc_warp_note_untracked(const struct tc_warp_disk *disk, const char *what, const char *path)
{
    char *text = tc_warp.shared->untracked;
    const size_t used = strlen(text);
    if (disk->node < TC_REPLICAS_MAX && !strstr(text, what))
        snprintf(text + used, sizeof tc_warp.shared->untracked - used, "%s%s (replica %u%s%.120s)", used ? "; " : "",
                 what, disk->node, path ? ", " : "", path ? path : "");
}

/* ---- the view ---- */

int tc_warp_open_path(const struct tc_warp_disk *disk, const char *path, int flags)
{
    return tc_path_open(disk->root_fd, path, flags | O_NOFOLLOW | (flags & O_PATH ? 0 : O_NONBLOCK));
}

bool tc_warp_stat_path(const struct tc_warp_disk *disk, const char *path, struct stat *status)
{
    const int fd = tc_warp_open_path(disk, path, O_PATH);
    const bool exists = fstat(fd, status) == 0;
    close(fd);
    return exists;
}

static struct tc_warp_disk *make_disk(uint16_t node, uint16_t side)
{
    struct tc_warp_disk *disk = tc_warp_require(calloc(1, sizeof *disk));
    disk->node = node;
    disk->root_fd = disk->mounts_fd = -1;
    disk->random = tc_random_mix(tc_random_mix_text(tc_warp.seed, "power"), (uint64_t)side << 16 | node);
    return disk;
}

struct tc_warp_disk *tc_warp_find_disk(const struct tc_warp_thread *t)
{
    struct tc_warp_disk *disk = tc_warp_disks[t->process->node->id];
    for (uint16_t side = 0; disk && side < t->process->side; side++, disk = disk->next)
        if (!disk->next)
            disk->next = make_disk(disk->node, side + 1);
    return disk;
}

static void close_view(struct tc_warp_disk *disk)
{
    for (struct tc_warp_file *file = disk->files; file; file = file->next) {
        tc_warp_compare_image(disk, file, 0, DISK_END);
        tc_warp_free_image(disk, file);
        file->device = 0; /* another node's overlay may get that number now */
    }
    close(disk->root_fd);
    close(disk->mounts_fd);
    disk->root_fd = disk->mounts_fd = -1;
}

void tc_warp_start_disk(uint16_t node)
{
    if (tc_warp.shared->tracks_disks && !tc_warp_disks[node])
        tc_warp_disks[node] = make_disk(node, 0);
    for (struct tc_warp_disk *disk = tc_warp_disks[node]; disk; disk = disk->next) {
        close_view(disk);
        disk->started_ns = tc_warp.now_ns;
    }
}

void tc_warp_start_side_disk(const struct tc_warp_thread *t)
{
    struct tc_warp_disk *disk = tc_warp_find_disk(t);
    if (!disk || disk->root_fd < 0)
        return;
    close_view(disk);
    disk->started_ns = tc_warp.now_ns;
}

static void open_view(struct tc_warp_disk *disk, pid_t tid)
{
    char link[48], root[PATH_MAX];
    snprintf(link, sizeof link, "/proc/%d/ns/mnt", (int)tid);
    disk->mounts_fd = open(link, O_RDONLY | O_CLOEXEC);
    snprintf(link, sizeof link, "/proc/%d/root", (int)tid);
    disk->root_fd = open(link, O_PATH | O_CLOEXEC);
    const ssize_t length = readlink(link, root, sizeof root);
    if (disk->root_fd < 0 || disk->mounts_fd < 0)
        tc_warp_fail(TC_EPERMISSION, "cannot track the files of node %u: %s cannot be opened", disk->node, link);
    disk->root_length = length > 1 ? (size_t)length : 0;
    for (struct tc_warp_file *file = disk->files; file; file = file->next) {
        struct stat status = {0};
        file->is_removed = file->is_removed || !tc_warp_stat_path(disk, file->path, &status);
        file->device = status.st_dev;
        file->inode = status.st_ino;
    }
}

/* What a start script writes before it executes the replica stands for an installation that was made long ago. */
void tc_warp_attach_disk(const struct tc_warp_thread *t)
{
    struct tc_warp_disk *disk = tc_warp_find_disk(t);
    if (disk && disk->root_fd < 0)
        open_view(disk, t->tid);
    if (disk && disk->active_ns <= disk->installed_ns)
        tc_warp_sync_disk(disk);
}

void tc_warp_reset_disk(uint16_t node)
{
    for (struct tc_warp_disk *disk = tc_warp_disks[node]; disk; disk = disk->next) {
        tc_warp_clear_disk(disk);
        disk->installed_ns = tc_warp.now_ns;
    }
}

/* ---- files ---- */

void tc_warp_pin_path(struct tc_warp_disk *disk, const char *path)
{
    for (struct tc_warp_file *file = disk->files; file; file = file->next)
        file->is_pinned |= !file->is_removed && tc_find_below(path, file->path);
}

struct tc_warp_file *tc_warp_find_inode(const struct tc_warp_disk *disk, dev_t device, ino_t inode)
{
    struct tc_warp_file *file = disk->files;
    while (file && (file->is_removed || file->inode != inode || file->device != device))
        file = file->next;
    return file;
}

/* One node's loss of power must not take what another has written. */
static void pin_if_shared(struct tc_warp_disk *disk, const char *path, const struct stat *status)
{
    for (size_t node = 0; node < TC_NODES_MAX; node++) {
        for (struct tc_warp_disk *other = tc_warp_disks[node]; other; other = other->next) {
            const struct tc_warp_file *same =
                other != disk ? tc_warp_find_inode(other, status->st_dev, status->st_ino) : NULL;
            if (!same)
                continue;
            tc_warp_pin_path(other, same->path);
            tc_warp_pin_path(disk, path);
            if (S_ISREG(status->st_mode))
                tc_warp_note_untracked(disk, "files that several nodes write", path);
        }
    }
}

/* Python syncs no compiled module, and does not start with a torn one. That is no bug of the replica. */
static bool is_ignored(const char *path)
{
    return (tc_mounts_is_kernels(path) && !tc_find_below(path, "/dev/shm")) || strstr(path, "/__pycache__");
}

struct tc_warp_file *tc_warp_find_file(struct tc_warp_disk *disk, const char *path)
{
    struct tc_warp_file *file = disk->files;
    struct stat status;
    if (is_ignored(path) || !tc_warp_stat_path(disk, path, &status))
        return NULL;
    while (file && (file->is_removed || strcmp(file->path, path) != 0))
        file = file->next;
    if (!file) {
        file = tc_warp_require(malloc(sizeof *file));
        *file = (struct tc_warp_file){.next = disk->files, .path = tc_warp_require(strdup(path))};
        disk->files = file;
    }
    if (file->device != status.st_dev || file->inode != status.st_ino)
        pin_if_shared(disk, path, &status);
    file->device = status.st_dev;
    file->inode = status.st_ino;
    tc_warp_use_shared_memory(disk, path, &status);
    return file;
}

void tc_warp_set_path(struct tc_warp_file *file, const char *head, const char *tail)
{
    const size_t size = strlen(head) + strlen(tail) + 1;
    char *path = tc_warp_require(malloc(size));
    snprintf(path, size, "%s%s", head, tail);
    free(file->path);
    file->path = path;
}

void tc_warp_move_file(struct tc_warp_disk *disk, struct tc_warp_file *file, const char *path)
{
    char *old = tc_warp_require(strdup(file->path));
    for (struct tc_warp_file *below = disk->files; below; below = below->next)
        if (!below->is_removed && tc_find_below(below->path, old))
            tc_warp_set_path(below, path, below->path + strlen(old));
    free(old);
}

/* The host opens a log among the changes of an overlay, where it has another path, device and inode. */
static void pin_log(struct tc_warp_disk *disk, const char *name, const struct stat *log)
{
    struct stat status;
    for (const struct tc_warp_file *file = disk->files; file; file = file->next) {
        if (file->is_removed || strcmp(basename(file->path), name) != 0 ||
            !tc_warp_stat_path(disk, file->path, &status) || status.st_size != log->st_size ||
            memcmp(&status.st_ctim, &log->st_ctim, sizeof log->st_ctim) != 0)
            continue;
        tc_warp_pin_path(disk, file->path);
        tc_warp_note_untracked(disk, "the logs that turncoat reads", file->path);
    }
}

void tc_warp_pin_logs(struct tc_warp_disk *disk)
{
    char folder[40];
    snprintf(folder, sizeof folder, "/proc/%d/fd", (int)tc_warp.host_pid);
    DIR *descriptors = tc_warp_require(opendir(folder));
    for (const struct dirent *entry; (entry = readdir(descriptors));) {
        char path[PATH_MAX] = "";
        struct stat log;
        if (fstatat(dirfd(descriptors), entry->d_name, &log, 0) == 0 && S_ISREG(log.st_mode) &&
            readlinkat(dirfd(descriptors), entry->d_name, path, sizeof path - 1) > 0)
            pin_log(disk, basename(path), &log);
    }
    closedir(descriptors);
}

void tc_warp_free_unused_files(struct tc_warp_disk *disk)
{
    for (struct tc_warp_file **at = &disk->files; *at;) {
        struct tc_warp_file *file = *at;
        file->is_marked = false;
        if (file->users > 0 || file->image) {
            at = &file->next;
            continue;
        }
        *at = file->next;
        free(file->path);
        free(file);
    }
}
