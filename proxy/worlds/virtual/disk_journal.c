/* The journal of a node's unsynced changes (disk.h): what enters it, and what a sync takes out of it. */
#include "disk.h"
#include "proxy/base/words.h"

#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define LOG_CHANGES 1024 /* a file with so many may be a log, which should not fill the journal */
#define OVER_LIMIT  "unsynced data beyond the limit of 128 MiB or 16,384 changes"

static off_t round_down(off_t offset)
{
    return offset - offset % DISK_PAGE_BYTES;
}

static bool read_bytes(const struct tc_warp_disk *disk, const char *path, uint8_t *out, off_t offset, off_t size)
{
    const int fd = tc_warp_open_path(disk, path, O_RDONLY);
    const bool is_read = pread(fd, out, (size_t)size, offset) == size;
    close(fd);
    return is_read;
}

/* ---- adding and removing ---- */

/* `sign` is 1 for a change that enters the journal, and -1 for one that leaves it. */
static void count_change(struct tc_warp_disk *disk, const struct tc_warp_change *change, int sign)
{
    change->file->users += (uint32_t)sign;
    if (change->folder)
        change->folder->users += (uint32_t)sign;
    if (change->new_folder)
        change->new_folder->users += (uint32_t)sign;
    disk->held_bytes += sign * change->old_bytes;
    assert(disk->held_bytes >= 0);
}

static void remove_durable(struct tc_warp_disk *disk)
{
    uint32_t kept = 0;
    for (const struct tc_warp_change *c = disk->changes; c < disk->changes + disk->count; c++) {
        if (!c->is_durable) {
            disk->changes[kept++] = *c;
            continue;
        }
        count_change(disk, c, -1);
        free(c->name);
        free(c->old);
    }
    disk->count = kept;
}

/* The oldest quarter becomes durable, as if the kernel had written it back. False if that cannot make enough room. */
static bool make_room(struct tc_warp_disk *disk, off_t bytes, uint32_t changes)
{
    while (disk->count + changes > DISK_CHANGES_MAX || disk->held_bytes + bytes > DISK_HELD_BYTES_MAX) {
        tc_warp_note_untracked(disk, OVER_LIMIT, NULL);
        if (disk->count == 0)
            return false;
        for (uint32_t i = 0; i < disk->count && (i <= disk->count / 4 || disk->changes[i - 1].is_replaced); i++)
            disk->changes[i].is_durable = true;
        remove_durable(disk);
    }
    return true;
}

bool tc_warp_save_old(struct tc_warp_disk *disk, struct tc_warp_change *change)
{
    const off_t size = MAX(0, MIN(change->length, change->old_size - change->offset));
    const char *path = change->file->path;
    bool is_saved = make_room(disk, size, 0);
    if (is_saved && size > 0) {
        change->old = tc_warp_require(calloc(1, (size_t)size + 1));
        change->old_bytes = size;
        const int link = S_ISLNK(change->mode) ? tc_warp_open_path(disk, path, O_PATH) : -1;
        is_saved = link >= 0 ? readlinkat(link, "", (char *)change->old, (size_t)size) == size
                             : read_bytes(disk, path, change->old, change->offset, size);
        close(link);
        if (!is_saved)
            tc_warp_note_untracked(disk, "files that cannot be read", path);
    }
    change->file->is_pinned |= !is_saved;
    return is_saved;
}

/* Hard links are one file. */
static bool is_data_of(const struct tc_warp_change *change, const struct tc_warp_file *file)
{
    return change->kind == CHANGE_DATA && !change->file->is_removed && change->file->inode == file->inode &&
           change->file->device == file->device;
}

static bool shares_page(const struct tc_warp_change *change, off_t from, off_t to)
{
    return round_down(change->offset) < to && round_down(from) < change->offset + change->length;
}

/* After a failed sync Linux keeps the pages, but marks them as clean. A write to such a page makes all of it dirty. */
static void revive_pages(struct tc_warp_disk *disk, const struct tc_warp_change *write)
{
    for (struct tc_warp_change *c = disk->changes; c < disk->changes + disk->count; c++) {
        if (!c->is_dropped || !is_data_of(c, write->file) ||
            !shares_page(c, write->offset, write->offset + write->length))
            continue;
        if (c->offset < round_down(write->offset))
            c->length = round_down(write->offset) - c->offset;
        else
            c->is_dropped = false;
    }
}

/* The data of a file that has a further name stays at risk under that name. */
static void remove_name(struct tc_warp_disk *disk, struct tc_warp_file *file)
{
    file->is_removed = true;
    tc_warp_free_image(disk, file);
    struct tc_warp_file *other = tc_warp_find_inode(disk, file->device, file->inode);
    for (struct tc_warp_change *c = disk->changes; other && c < disk->changes + disk->count; c++) {
        if (c->kind != CHANGE_DATA || c->file != file)
            continue;
        count_change(disk, c, -1);
        c->file = other;
        other->has_failed |= c->is_dropped;
        count_change(disk, c, 1);
    }
}

void tc_warp_add_change(struct tc_warp_disk *disk, const struct tc_warp_change *change)
{
    if (change->kind == CHANGE_DATA && change->file->has_failed)
        revive_pages(disk, change);
    if (change->kind == CHANGE_REMOVE)
        remove_name(disk, change->file);
    (void)make_room(disk, change->old_bytes, 1);
    assert(disk->count < DISK_CHANGES_MAX);
    disk->changes[disk->count++] = *change;
    count_change(disk, change, 1);
    if (change->file->users == LOG_CHANGES)
        tc_warp_pin_logs(disk);
}

/* ---- syncs ---- */

/* Call it for the newest entry first. A marked directory is synced up to the present change. A renaming is atomic, so
 * it becomes durable in both of its directories, together with all that happened there before it. */
static void sync_entry(struct tc_warp_disk *disk, struct tc_warp_change *c, const struct tc_warp_file *synced)
{
    c->is_durable = c->folder->is_marked || (c->new_folder && c->new_folder->is_marked) ||
                    (c->is_implied && !c->file->is_removed && tc_find_below(synced->path, c->file->path));
    if (!c->is_durable)
        return;
    c->folder->is_marked = true;
    c->file->is_pinned |= c->kind == CHANGE_REMOVE;
    if (c->new_folder && c->new_folder != c->folder) {
        c->new_folder->is_marked = true;
        tc_warp_pin_path(disk, c->new_folder->path); /* else the file would be lost under both names */
    }
}

/* A sync of some bytes also writes the file's size, and with it what was appended. */
void tc_warp_sync_file(struct tc_warp_disk *disk, struct tc_warp_file *file, off_t from, off_t to)
{
    tc_warp_compare_image(disk, file, from, to);
    file->is_marked = true;
    for (uint32_t i = disk->count; i-- > 0;) {
        struct tc_warp_change *c = &disk->changes[i];
        if (c->kind != CHANGE_DATA)
            sync_entry(disk, c, file);
        else if (c->file->is_removed && c->file->is_pinned) /* it never comes back */
            c->is_durable = true;
        else if (is_data_of(c, file) && !c->is_dropped)
            c->is_durable = c->old_size != c->new_size || shares_page(c, from, to);
    }
    remove_durable(disk);
}

void tc_warp_fail_sync(struct tc_warp_disk *disk, struct tc_warp_file *file, off_t from, off_t to)
{
    tc_warp_compare_image(disk, file, from, to);
    file->has_failed = true;
    for (struct tc_warp_change *c = disk->changes; c < disk->changes + disk->count; c++)
        c->is_dropped |= c->is_write && c->file == file && shares_page(c, from, to);
}

void tc_warp_sync_disk(struct tc_warp_disk *disk)
{
    for (struct tc_warp_file *file = disk->files; file; file = file->next)
        tc_warp_compare_image(disk, file, 0, DISK_END);
    for (uint32_t i = 0; i < disk->count; i++)
        disk->changes[i].is_durable = !disk->changes[i].is_dropped;
    remove_durable(disk);
}

void tc_warp_clear_disk(struct tc_warp_disk *disk)
{
    for (struct tc_warp_file *file = disk->files; file; file = file->next)
        tc_warp_free_image(disk, file);
    for (uint32_t i = 0; i < disk->count; i++)
        disk->changes[i].is_durable = true;
    remove_durable(disk);
    tc_warp_free_unused_files(disk);
    assert(!disk->files && disk->held_bytes == 0);
}

/* ---- mapped files ---- */

void tc_warp_free_image(struct tc_warp_disk *disk, struct tc_warp_file *file)
{
    disk->held_bytes -= file->image_bytes;
    free(file->image);
    file->image = NULL;
    file->image_bytes = 0;
}

void tc_warp_update_image(struct tc_warp_disk *disk, struct tc_warp_file *file, off_t from, off_t to)
{
    struct stat status = {0};
    bool is_kept = tc_warp_stat_path(disk, file->path, &status);
    const off_t size = status.st_size, added = size - file->image_bytes;
    if (size > DISK_IMAGE_BYTES_MAX)
        tc_warp_note_untracked(disk, "mapped files of more than 32 MiB", file->path);
    tc_warp.shared->has_blind_writes |= size > DISK_IMAGE_BYTES_MAX && disk->node < TC_REPLICAS_MAX;
    is_kept = is_kept && size <= DISK_IMAGE_BYTES_MAX && make_room(disk, added, 0);
    if (is_kept) {
        from = MIN(from, MIN(size, file->image_bytes));
        to = added > 0 ? size : MIN(to, size);
        file->image = tc_warp_require(realloc(file->image, (size_t)size + 1));
        file->image_bytes = size;
        disk->held_bytes += added;
        is_kept = read_bytes(disk, file->path, file->image + from, from, to - from);
    }
    if (!is_kept)
        tc_warp_free_image(disk, file);
}

void tc_warp_compare_image(struct tc_warp_disk *disk, struct tc_warp_file *file, off_t from, off_t to)
{
    uint8_t page[DISK_PAGE_BYTES];
    if (!file->image)
        return;
    const int fd = tc_warp_open_path(disk, file->path, O_RDONLY);
    for (off_t at = round_down(from); at < MIN(to, file->image_bytes); at += DISK_PAGE_BYTES) {
        const ssize_t size = pread(fd, page, (size_t)MIN(DISK_PAGE_BYTES, file->image_bytes - at), at);
        if (size <= 0 || memcmp(page, file->image + at, (size_t)size) == 0)
            continue;
        const struct tc_warp_change change = {.file = file,
                                              .offset = at,
                                              .length = size,
                                              .old_size = file->image_bytes,
                                              .new_size = file->image_bytes,
                                              .old = tc_warp_require(calloc(1, (size_t)size + 1)),
                                              .old_bytes = size,
                                              .is_write = true};
        memcpy(change.old, file->image + at, (size_t)size);
        memcpy(file->image + at, page, (size_t)size);
        tc_warp_add_change(disk, &change);
    }
    close(fd);
}
