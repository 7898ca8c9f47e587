/* Copies the changes of an overlay, so that a second overlay of the same directory shows the same files. */
#ifndef TC_PROCESS_COPY_H
#define TC_PROCESS_COPY_H

#include "proxy/base/error.h"

/* Copies the directory or file `from` to `to`, whose parents are made and must be no links. Directories that exist are
 * merged, and other entries replaced. It copies with permissions, times, extended attributes, holes, the
 * marks of removed files and, for root, owners. Sockets and entries that vanish meanwhile are left out; hard links
 * become separate files. The bytes of data are taken from *room_bytes. TC_ELIMIT: that is used up; TC_EIO with the
 * path. What was copied before an error stays. */
int tc_copy_changes(const char *from, const char *to, uint64_t *room_bytes, struct tc_error *err);

/* Copies what `changes` lacks of "/DIRECTORY/…/NAME" from `lower`, as an overlay does before a write: the directories
 * without their contents, and a file at the end. It stops at what `lower` lacks, and at what is no directory among the
 * changes. The overlay must not be mounted. Errors as above. */
int tc_copy_up(const char *lower, const char *changes, const char *path, uint64_t *room_bytes, struct tc_error *err);

#endif
