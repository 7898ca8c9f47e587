/* Directories for the nodes that turncoat starts. An edge. */
#ifndef TC_LAUNCH_FILES_H
#define TC_LAUNCH_FILES_H

#include "proxy/base/files/files.h"

/* Free space below this directory in bytes; UINT64_MAX if it is unknown or has no limit. */
uint64_t tc_free_bytes(const char *path);

/* Chooses the directory for `needed` bytes: the first if it has enough space, otherwise the one with more. */
const char *tc_choose_directory(const char *first, const char *other, uint64_t needed);

/* True if tc_make_scratch made this directory, in a process that has ended. */
bool tc_scratch_is_left(const char *path);

/* Creates and marks a new directory in `parent`, which must exist, and writes its path to `path`. False if it cannot be
 * created or the path does not fit. */
bool tc_make_scratch(const char *parent, char *path, size_t size);

#endif
