#include "full_disk.h"

#include "shared_memory.h"

#include <assert.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/vfs.h>
#include <unistd.h>

#define STAT_BLOCK_BYTES 512 /* the unit of st_blocks */

static bool is_kernels(int copy)
{
    struct statfs system;
    return fstatfs(copy, &system) == 0 &&
           (system.f_type == PROC_SUPER_MAGIC || system.f_type == SYSFS_MAGIC || system.f_type == CGROUP2_SUPER_MAGIC);
}

/* Where the file's extents stop covering the range without a gap. -1: its file system lists no extents. */
static off_t follow_extents(int copy, struct tc_warp_range range)
{
    union {
        struct fiemap map;
        uint8_t bytes[sizeof(struct fiemap) + sizeof(struct fiemap_extent)];
    } query = {.bytes = {0}};
    const struct fiemap_extent *extent = query.map.fm_extents;
    off_t end = range.from - range.from % DISK_PAGE_BYTES;
    while (end < range.to) {
        query.map =
            (struct fiemap){.fm_start = (uint64_t)end, .fm_length = (uint64_t)(range.to - end), .fm_extent_count = 1};
        if (ioctl(copy, FS_IOC_FIEMAP, &query))
            return -1;
        if (query.map.fm_mapped_extents == 0 || extent->fe_logical > (uint64_t)end ||
            extent->fe_logical + extent->fe_length <= (uint64_t)end)
            break;
        end = roundup((off_t)(extent->fe_logical + extent->fe_length), DISK_PAGE_BYTES);
    }
    return end;
}

/* The offset of the first block from `offset` on that the file lacks; it may be below `offset`. For tmpfs, whose
 * st_blocks counts only data. SEEK_HOLE takes preallocated space for a hole, so it is asked only if blocks are missing.
 */
static off_t find_missing_block(int copy, const struct stat *file, off_t offset)
{
    const off_t allocated = file->st_blocks * STAT_BLOCK_BYTES;
    if (allocated >= file->st_size)
        return roundup(allocated, DISK_PAGE_BYTES);
    const off_t position = lseek(copy, 0, SEEK_CUR); /* the node shares it */
    const off_t hole = lseek(copy, offset - offset % DISK_PAGE_BYTES, SEEK_HOLE);
    lseek(copy, position, SEEK_SET);
    return hole < 0 ? 0 : roundup(hole, DISK_PAGE_BYTES);
}

bool tc_warp_needs_block(const struct tc_warp_thread *t, int copy, const struct stat *file, uint64_t *room_bytes)
{
    assert(S_ISREG(file->st_mode));
    const struct tc_warp_range range = tc_warp_find_filled_range(t, copy, file);
    if (range.from >= range.to || is_kernels(copy) || tc_warp_is_shared_memory(t, copy))
        return false;
    const off_t covered = follow_extents(copy, range);
    const off_t missing = covered >= 0 ? covered : find_missing_block(copy, file, range.from);
    *room_bytes = (uint64_t)MAX(missing - range.from, 0);
    return missing < range.to;
}
