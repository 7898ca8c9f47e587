/* A loss of power: undoes changes of the journal (disk.h), the newest first, and lists them for the host. */
#include "disk.h"
#include "proxy/base/words.h"
#include "shared_memory.h"

#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define SECTOR_BYTES 512 /* a disk overwrites them all or none */
#define ROUTE_SIZE   (NAME_MAX + 32)

static uint32_t first_loss; /* of the present loss of power, in tc_warp.shared->losses */
static off_t removed_bytes; /* by remove_entry */

/* Changes of one kind to one path share an entry. */
static void list_loss(const struct tc_warp_disk *disk, struct tc_warp_loss loss, const char *path)
{
    struct tc_warp_shared *shared = tc_warp.shared;
    const size_t length = strlen(path);
    loss.node = disk->node;
    snprintf(loss.path, sizeof loss.path, "%s", path + length - MIN(length, sizeof loss.path - 1));
    for (struct tc_warp_loss *same = shared->losses + first_loss; same < shared->losses + shared->loss_count; same++) {
        if (same->change != loss.change || same->verb != loss.verb || strcmp(same->path, loss.path) != 0)
            continue;
        same->offset = MIN(same->offset, loss.offset);
        same->bytes += loss.change == TC_DISK_LOST ? loss.bytes : 0;
        return;
    }
    if (shared->loss_count - first_loss < LOSSES_MAX && shared->loss_count < COUNT(shared->losses))
        shared->losses[shared->loss_count++] = loss;
}

static void list_entry(const struct tc_warp_disk *disk, enum tc_disk_change change, const char *path, off_t bytes)
{
    list_loss(disk, (struct tc_warp_loss){.verb = TC_POWER_OFF, .change = change, .bytes = (uint64_t)bytes}, path);
}

/* ---- data ---- */

static bool write_zeros(int fd, off_t from, off_t to)
{
    static const uint8_t zeros[DISK_PAGE_BYTES];
    for (; from < to; from += DISK_PAGE_BYTES)
        if (pwrite(fd, zeros, (size_t)MIN(DISK_PAGE_BYTES, to - from), from) < 0)
            return false;
    return true;
}

/* Keeps the first `kept` bytes of the change. Appended bytes become zeros if later ones are durable. */
static bool undo_data(const struct tc_warp_disk *disk, const struct tc_warp_change *c, off_t kept)
{
    const off_t from = c->offset + kept, to = c->offset + c->length, old_bytes = MIN(c->old_bytes, c->length) - kept;
    const int fd = tc_warp_open_path(disk, c->file->path, O_WRONLY);
    const off_t size = lseek(fd, 0, SEEK_END);
    bool is_undone = size >= 0;
    if (is_undone && size == c->new_size && to >= size)
        is_undone = ftruncate(fd, kept ? MAX(from, c->old_size) : c->old_size) == 0;
    else if (is_undone && c->is_write)
        is_undone = write_zeros(fd, MAX(from, c->old_size), MIN(to, size));
    if (is_undone && old_bytes > 0)
        is_undone = pwrite(fd, c->old + kept, (size_t)old_bytes, from) == old_bytes;
    close(fd);
    const struct tc_warp_loss loss = {.verb = c->is_dropped ? TC_FAIL_SYNC : TC_POWER_OFF,
                                      .change = kept ? TC_DISK_TORN : TC_DISK_LOST,
                                      .offset = (uint64_t)from,
                                      .bytes = (uint64_t)(to - from)};
    if (is_undone)
        list_loss(disk, loss, c->file->path);
    return is_undone;
}

/* How many bytes of a torn write are kept. Only an appended part can end within a sector. */
static off_t draw_tear(struct tc_warp_disk *disk, const struct tc_warp_change *c)
{
    if (!c->is_write || c->length < 2)
        return 0;
    const off_t end = c->offset + 1 + (off_t)(tc_warp_draw(&disk->random) % (uint64_t)(c->length - 1));
    return MAX(0, (end < c->old_size ? end - end % SECTOR_BYTES : end) - c->offset);
}

/* ---- entries ---- */

/* Opens the directory of a path, for the caller to close, and writes a path by which the scheduler reaches the entry.
 */
static int open_route(const struct tc_warp_disk *disk, const char *path, char route[static ROUTE_SIZE])
{
    char folder[PATH_MAX];
    snprintf(folder, sizeof folder, "%.*s", (int)(basename(path) - path), path);
    const int fd = tc_warp_open_path(disk, folder, O_PATH | O_DIRECTORY);
    snprintf(route, ROUTE_SIZE, "/proc/self/fd/%d/%s", fd, basename(path));
    return fd;
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *walk)
{
    removed_bytes += kind == FTW_F ? status->st_size : 0;
    return remove(path);
}

/* A directory takes its contents with it. A marked file is temporary, and its renaming has been listed. */
static bool undo_creation(struct tc_warp_disk *disk, const struct tc_warp_change *c, const char *route)
{
    removed_bytes = 0;
    if (nftw(route, remove_entry, 16, FTW_DEPTH | FTW_PHYS))
        return false;
    for (struct tc_warp_file *file = disk->files; file; file = file->next)
        file->is_removed |= !file->is_removed && tc_find_below(file->path, c->file->path);
    if (!c->file->is_marked)
        list_entry(disk, TC_DISK_UNCREATED, c->file->path, removed_bytes);
    return true;
}

static bool make_again(const struct tc_warp_change *c, const char *route)
{
    if (S_ISLNK(c->mode))
        return symlink((const char *)c->old, route) == 0;
    if (S_ISDIR(c->mode))
        return mkdir(route, 0700) == 0;
    const int fd = open(route, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    const bool is_made = fd >= 0 && (!c->old || write(fd, c->old, (size_t)c->old_bytes) == c->old_bytes);
    close(fd);
    return is_made;
}

static bool undo_removal(struct tc_warp_disk *disk, const struct tc_warp_change *c, const char *path, const char *route)
{
    if (!make_again(c, route))
        return false;
    (void)!lchown(route, c->user, c->group);
    if (!S_ISLNK(c->mode))
        (void)chmod(route, c->mode & ALLPERMS);
    c->file->is_removed = false;
    tc_warp_set_path(c->file, path, "");
    if (!c->is_replaced)
        list_entry(disk, TC_DISK_UNREMOVED, path, c->old_bytes);
    return true;
}

static bool undo_renaming(struct tc_warp_disk *disk, const struct tc_warp_change *c, const char *path,
                          const char *route)
{
    char present[ROUTE_SIZE];
    const int folder = open_route(disk, c->file->path, present);
    const bool is_undone = renameat2(AT_FDCWD, present, AT_FDCWD, route, RENAME_NOREPLACE) == 0;
    close(folder);
    if (!is_undone)
        return false;
    list_entry(disk, TC_DISK_UNRENAMED, c->file->path, c->old_size);
    tc_warp_move_file(disk, c->file, path);
    c->file->is_marked = true;
    return true;
}

static bool undo_entry(struct tc_warp_disk *disk, const struct tc_warp_change *c)
{
    char path[PATH_MAX], route[ROUTE_SIZE];
    if (c->folder->is_removed)
        return true;
    if (snprintf(path, sizeof path, "%s/%s", c->folder->path, c->name) >= (int)sizeof path)
        return false;
    const int folder = open_route(disk, path, route);
    const bool is_undone = c->kind == CHANGE_REMOVE ? undo_removal(disk, c, path, route)
                           : c->kind == CHANGE_RENAME
                               ? undo_renaming(disk, c, path, route)
                               : strcmp(path, c->file->path) == 0 && undo_creation(disk, c, route);
    close(folder);
    return is_undone;
}

/* ---- the loss of power ---- */

/* The oldest change that is lost with a suffix. Pinned files do not count, so that at least one change is lost. */
static uint32_t draw_cut(struct tc_warp_disk *disk)
{
    uint32_t cut = 0, candidates = 0;
    for (uint32_t i = 0; i < disk->count; i++)
        if (!disk->changes[i].file->is_pinned && !(i > 0 && disk->changes[i - 1].is_replaced) &&
            tc_warp_draw(&disk->random) % ++candidates == 0)
            cut = i;
    return cut;
}

static void undo_changes(struct tc_warp_disk *disk, enum tc_how how)
{
    const uint32_t cut = how == TC_HOW_ALL ? 0 : how == TC_HOW_SUFFIX ? draw_cut(disk) : disk->count;
    for (uint32_t i = disk->count; i-- > 0;) {
        const struct tc_warp_change *c = &disk->changes[i];
        bool is_undone = true;
        if (c->file->is_pinned || (c->file->is_removed && c->kind != CHANGE_REMOVE))
            continue;
        if (i >= cut || c->is_dropped) {
            is_undone = c->file->is_spared || (c->kind == CHANGE_DATA ? undo_data(disk, c, 0) : undo_entry(disk, c));
        } else if (how == TC_HOW_TORN && c->kind == CHANGE_DATA && !c->file->is_marked) {
            c->file->is_marked = true;
            const off_t kept = draw_tear(disk, c); /* also for a spared file, so that the others tear as before */
            is_undone = c->file->is_spared || undo_data(disk, c, kept);
        }
        if (!is_undone)
            tc_warp_note_untracked(disk, "changes that could not be undone", c->file->path);
    }
}

bool tc_warp_is_spared(const char *path)
{
    if (!tc_warp.shared->is_trial)
        return false;
    const char *end = tc_warp.trial->file;
    return !end || strlen(path) < strlen(end) || strcmp(path + strlen(path) - strlen(end), end) != 0;
}

static void lose_changes(struct tc_warp_disk *disk, enum tc_how how)
{
    static const enum tc_how hows[] = {TC_HOW_ALL, TC_HOW_SUFFIX, TC_HOW_TORN};
    if (disk->root_fd >= 0) {
        for (struct tc_warp_file *file = disk->files; file; file = file->next) {
            tc_warp_compare_image(disk, file, 0, DISK_END);
            file->is_spared = tc_warp_is_spared(file->path);
        }
        tc_warp_pin_logs(disk);
        undo_changes(disk, how == TC_HOW_ANY ? hows[tc_warp_draw(&disk->random) % COUNT(hows)] : how);
        tc_warp_lose_shared_memory(disk, list_entry);
    } else if (disk->count > 0) {
        tc_warp_note_untracked(disk, "the files of a replica that was just being started", NULL);
    }
    tc_warp_clear_disk(disk);
}

void tc_warp_power_off(uint16_t node, enum tc_how how)
{
    first_loss = tc_warp.shared->loss_count;
    for (struct tc_warp_disk *disk = tc_warp_disks[node]; disk; disk = disk->next)
        lose_changes(disk, how);
    /* The supervisor would miss a process that has left its group and its parent. */
    for (uint32_t i = 0; i < tc_warp.thread_count; i++)
        if (tc_warp.threads[i]->process->node->id == node && tc_warp.threads[i]->state != DEAD)
            kill(tc_warp.threads[i]->process->pid, SIGKILL);
    tc_warp.has_news = true;
}
