/* The files that nodes keep in /dev/shm, which a loss of power takes whether they were synced or not. */
#ifndef TC_WARP_SHARED_MEMORY_H
#define TC_WARP_SHARED_MEMORY_H

#include "disk.h"

/* Call it for each file or directory that the disk's node creates, writes or syncs. Other paths are ignored. */
void tc_warp_use_shared_memory(const struct tc_warp_disk *disk, const char *path, const struct stat *status);

/* Whether this descriptor of a regular file is a memfd, or is in the thread's own copy of /dev/shm. */
bool tc_warp_is_shared_memory(const struct tc_warp_thread *t, int copy);

/* Removes from the disk's /dev/shm what only its node has used, and calls `list` for each file. The disk must have a
 * view. */
void tc_warp_lose_shared_memory(const struct tc_warp_disk *disk,
                                void (*list)(const struct tc_warp_disk *disk, enum tc_disk_change change,
                                             const char *path, off_t bytes));

#endif
