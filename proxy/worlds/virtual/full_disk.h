/* What a node can still write while its disk is full. Linux allocates whole blocks, so a write succeeds as far as the
 * file has them already. tests/differential/README.md lists the differences from a disk that is really full. */
#ifndef TC_WARP_FULL_DISK_H
#define TC_WARP_FULL_DISK_H

#include "disk.h"

/* Whether the thread's call needs a block that its file lacks. `copy` is a borrowed descriptor of that regular file. If
 * so, `room_bytes` is the number of the call's bytes that come before this block. */
bool tc_warp_needs_block(const struct tc_warp_thread *t, int copy, const struct stat *file, uint64_t *room_bytes);

#endif
