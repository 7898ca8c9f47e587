/* The file system that a node's process sees. Every mount of the machine is read-only there, except /proc. Where the
 * process may write, it sees a copy (overlay.h): one of its own, or one that all processes of the run share.
 *
 * Shared copies are mounted once, in a mount namespace that each process clones, because two overlays of the same
 * directories share neither Unix sockets nor locks. Needs Linux 5.12. */
#ifndef TC_MOUNTS_H
#define TC_MOUNTS_H

#include "process.h"

#include <sys/types.h>

/* The subdirectory of a mount's `by` at which its copy is mounted. */
#define TC_OVERLAY_VIEW "view"

/* Makes the namespace with the copies of `shared`, which are all TC_MOUNT_SHARED, in a short-lived child process.
 * user_fd: the user namespace that the nodes will enter, borrowed; -1: none, and one is made if this user needs it.
 * The caller owns the descriptors in *out, and releases them by tc_mounts_close. After an error they are all -1.
 *
 * 0; TC_EPERMISSION with the remedy: this user cannot have namespaces, or the kernel cannot make the machine's mounts
 * read-only; TC_EIO with the reason; TC_EMEMORY. Start no node after an error. */
int tc_mounts_open(const struct tc_process_mount *shared, size_t count, int user_fd, struct tc_process_files *out,
                   struct tc_error *err);

/* Closes the descriptors that are not -1, and sets them to -1. Processes in the namespace keep their mounts. */
void tc_mounts_close(struct tc_process_files *files);

/* True for /dev, /proc and /sys and what is below them. A copy of the root directory leaves them out, and a process
 * with a root of its own gets the machine's. */
bool tc_mounts_is_kernels(const char *path);

/* Gives the calling process its view, with `mounts` applied in their order, at most TC_PROCESS_MOUNTS_MAX. The process
 * must have one thread and be in the user namespace of `files` already, if there is one. It must change its working
 * directory and close its descriptors afterwards. is_wiped: mounts of kind TC_MOUNT_WIPED apply. `owner` gets the
 * directories that are made for it to write in.
 *
 * 0; TC_EIO with the reason; TC_EMEMORY. After an error the machine's files may be writable: the process must exit. */
int tc_mounts_enter(const struct tc_process_files *files, const struct tc_process_mount *mounts, size_t count,
                    bool is_wiped, const struct tc_process_identity *owner, struct tc_error *err);

/* As tc_mounts_enter, for the view that the process `pid` has. 0, TC_EIO. */
int tc_mounts_join(pid_t pid, struct tc_error *err);

#endif
