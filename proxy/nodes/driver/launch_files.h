/* Directories for the nodes that turncoat starts. An edge. */
#ifndef TC_LAUNCH_FILES_H
#define TC_LAUNCH_FILES_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"

/* Creates a directory and its parents unless they exist. TC_EUSAGE: the path is empty or too long; TC_EIO (names the
 * path). */
int tc_make_directories(const char *path, struct tc_error *err);

/* Removes a file, or a directory with its contents, if it exists. Does not follow links. TC_EIO (names the path). */
int tc_remove_tree(const char *path, struct tc_error *err);

/* Free space below this directory in bytes; UINT64_MAX if it is unknown or has no limit. */
uint64_t tc_free_bytes(const char *path);

/* Chooses the directory for `needed` bytes: the first if it has enough space, otherwise the one with more. */
const char *tc_choose_directory(const char *first, const char *other, uint64_t needed);

/* True if the process that made this directory by tc_make_scratch still runs. */
bool tc_scratch_is_used(const char *path);

/* Creates a new directory in `parent`, which must exist, and writes its path to `path`. False if it cannot be created
 * or the path does not fit. */
bool tc_make_scratch(const char *parent, char *path, size_t size);

#endif
