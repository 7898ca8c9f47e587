/* A writable copy of a directory, made of overlay mounts: it shows the directory's files, and what is written there
 * goes to another directory. Private to this folder.
 *
 * An overlay does not show what is mounted below its directory, and a user namespace refuses such an overlay. So a
 * directory with mounts below it is rebuilt entry by entry: a subdirectory gets an overlay of its own, a small file is
 * copied, and any other entry is mounted read-only. */
#ifndef TC_OVERLAY_H
#define TC_OVERLAY_H

#include "process.h"

/* Mounts the copy of `copy->from`, or else of `at`, at `copy->by`/view, in the caller's mount namespace, which must be
 * private. The changes to `at`/PATH are in `by`/changes/PATH, which must exist for the empty PATH; those of earlier
 * calls are kept. Nothing in the parent directory of `by` is copied. Unless its kind is TC_MOUNT_CHANGES, the copy also
 * leads to the Unix sockets that are bound below `at` now, in the caller's network namespace. is_user: the caller is in
 * a user namespace that turncoat made.
 *
 * 0; TC_EIO with the path and the reason; TC_EMEMORY. Mounts made before an error stay: leave the namespace. */
int tc_overlay_mount(const struct tc_process_mount *copy, bool is_user, struct tc_error *err);

#endif
