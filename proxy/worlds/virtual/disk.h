/* What the nodes have changed in their files and not yet made durable. The kernel executes each call as always, and a
 * journal keeps what is needed to undo it. A sync takes changes out of the journal, and a loss of power undoes the
 * rest. 'turncoat help c:power_off' has the rules.
 *
 * A file is known by its path in the node's view, because an overlay gives it another device at each start of the node,
 * and may give it another inode when it is first written. Files are read and changed only through that view, which
 * protects the machine's files. Whatever cannot be tracked counts as durable. Lack of memory ends the run. */
#ifndef TC_WARP_DISK_H
#define TC_WARP_DISK_H

#include "internal.h"

#include <sys/stat.h>

#define DISK_CHANGES_MAX     16384              /* of one node; beyond either limit the oldest become durable */
#define DISK_HELD_BYTES_MAX  ((off_t)128 << 20) /* of overwritten, removed and mapped data */
#define DISK_IMAGE_BYTES_MAX ((off_t)32 << 20)  /* of a mapped file that is tracked */
#define DISK_PAGE_BYTES      4096
#define DISK_END             INT64_MAX /* an offset past the end of every file */

/* A name of a file or directory. It is freed after the present call, unless it has `users` or an `image`. */
struct tc_warp_file {
    struct tc_warp_file *next;
    char *path; /* owned; absolute and without links; "" is the root */
    dev_t device;
    ino_t inode;
    uint32_t users; /* changes that refer to it */
    bool is_removed;
    bool is_pinned;  /* none of its changes is undone; those of a directory's entries still are */
    bool is_marked;  /* during one pass over the journal */
    bool is_spared;  /* by the present loss of power, which is a trial */
    bool has_failed; /* a sync of it has failed */
    uint8_t *image;  /* owned: its bytes as the journal knows them, if it was mapped for writing; else NULL */
    off_t image_bytes;
};

enum tc_warp_change_kind { CHANGE_DATA, CHANGE_CREATE, CHANGE_REMOVE, CHANGE_RENAME };

struct tc_warp_change {
    enum tc_warp_change_kind kind;
    struct tc_warp_file *file;
    struct tc_warp_file *folder, *new_folder; /* of the entry, NULL for DATA; RENAME: where it went, else NULL */
    char *name;                               /* owned: the entry in `folder` */
    off_t offset, length;                     /* DATA: the bytes that were written, added or cut off */
    off_t old_size, new_size;
    uint8_t *old; /* owned, with a NUL after it: the former bytes from `offset` on, or the target of a link */
    off_t old_bytes;
    mode_t mode; /* REMOVE */
    uid_t user;
    gid_t group;
    bool is_write;    /* DATA: it can be torn */
    bool is_dropped;  /* DATA: its sync has failed, and no later sync writes it */
    bool is_implied;  /* CREATE: a sync of the file, or of one below it, makes it durable */
    bool is_replaced; /* REMOVE: by the RENAME that follows it, in one atomic step */
    bool is_durable;  /* it is about to leave the journal */
};

/* A side service has its own view of the files, and so a disk of its own. */
struct tc_warp_disk {
    struct tc_warp_disk *next; /* owned: that of the node's next side service; NULL: none */
    uint16_t node;
    int64_t active_ns;      /* the last input or output of its processes */
    int root_fd, mounts_fd; /* the view of the node's latest start, which they keep alive; -1: it has none yet */
    size_t root_length;     /* of the root's path in the links of /proc */
    int64_t started_ns, installed_ns; /* the node's latest start; when turncoat last replaced its data */
    uint64_t random;
    off_t held_bytes;
    struct tc_warp_file *files;
    uint32_t count;
    struct tc_warp_change changes[DISK_CHANGES_MAX]; /* the oldest first */
};

/* ---- for the scheduler; they do nothing for a node that is not tracked ---- */

/* The node is about to be started. It is tracked from now on if the host has asked for that. */
void tc_warp_start_disk(uint16_t node);
/* The thread has become a side service, and is about to get a new view. */
void tc_warp_start_side_disk(const struct tc_warp_thread *t);
/* The disk of the thread's process, which is added for a new side service. NULL: the node is not tracked. */
struct tc_warp_disk *tc_warp_find_disk(const struct tc_warp_thread *t);
/* The thread has executed a program. */
void tc_warp_attach_disk(const struct tc_warp_thread *t);
/* As tc_machines.reset_disk and tc_machines.power_off. The latter kills the processes of any node. */
void tc_warp_reset_disk(uint16_t node);
void tc_warp_power_off(uint16_t node, enum tc_how how);
/* Whether the present loss of power is a trial that leaves this file alone. */
bool tc_warp_is_spared(const char *path);
/* Traps the calls that change files, in the calling process and its descendants. A failure ends the run. */
void tc_warp_trap_file_calls(void);
/* The row of a system call's number; NULL: it has none, or no disk is tracked. */
const struct tc_warp_file_call *tc_warp_find_file_call(long number);
/* Fills in `call`, `path`, `offset`, `bytes` and `is_exclusive` for the thread's `file_call`, which is not begun by
 * this. False: it would neither change nor sync a tracked file. */
bool tc_warp_describe_file_call(const struct tc_warp_thread *t, struct tc_warp_point *point);

enum tc_warp_call_outcome { CALL_FAILED, CALL_DONE, CALL_OWES_SYNC };
/* Just before the thread's `file_call` is executed or answered, and before anything else runs after that. With
 * `defers_sync`, a synchronous write ends as CALL_OWES_SYNC, and the caller makes it durable. */
void tc_warp_begin_file_call(struct tc_warp_thread *t);
enum tc_warp_call_outcome tc_warp_end_file_call(bool defers_sync);

struct tc_warp_range {
    off_t from, to;
};
/* The bytes that the thread's `call` would write or allocate in the regular file `copy`, also on a disk that is not
 * tracked. Empty if it only frees space, or if the kernel would refuse it. */
struct tc_warp_range tc_warp_find_filled_range(const struct tc_warp_thread *t, int copy, const struct stat *file);

/* ---- disk_files.c ---- */

/* NULL: the node's files are not tracked. */
extern struct tc_warp_disk *tc_warp_disks[NODE_HOST + 1];

/* Returns `memory`. NULL ends the run. */
void *tc_warp_require(void *memory);
/* Adds an entry to the run's list of what a loss of power spares, once for each `what`. `path` may be NULL. */
void tc_warp_note_untracked(const struct tc_warp_disk *disk, const char *what, const char *path);
/* As open() and lstat() in the node's view. A link at the end of the path is not followed. */
int tc_warp_open_path(const struct tc_warp_disk *disk, const char *path, int flags);
bool tc_warp_stat_path(const struct tc_warp_disk *disk, const char *path, struct stat *status);
/* The file at this path, which is added if it is new. NULL: there is none, or it is not tracked. */
struct tc_warp_file *tc_warp_find_file(struct tc_warp_disk *disk, const char *path);
/* A file with this inode that is not removed; NULL: none is known. */
struct tc_warp_file *tc_warp_find_inode(const struct tc_warp_disk *disk, dev_t device, ino_t inode);
/* Replaces the file's path by the two texts, which may be parts of it. */
void tc_warp_set_path(struct tc_warp_file *file, const char *head, const char *tail);
/* The file, with all below it, has been renamed. */
void tc_warp_move_file(struct tc_warp_disk *disk, struct tc_warp_file *file, const char *path);
/* Pins the file at this path, and the directories that lead to it. */
void tc_warp_pin_path(struct tc_warp_disk *disk, const char *path);
/* Pins the files that the host reads as logs. */
void tc_warp_pin_logs(struct tc_warp_disk *disk);
/* Also clears the marks of the others. */
void tc_warp_free_unused_files(struct tc_warp_disk *disk);

/* ---- disk_journal.c ---- */

/* Before a change: fills in `old` from its file, `offset`, `length` and `old_size`. False: it cannot be tracked, and
 * the file is pinned. */
bool tc_warp_save_old(struct tc_warp_disk *disk, struct tc_warp_change *change);
/* Appends a change that has happened, and takes its memory. */
void tc_warp_add_change(struct tc_warp_disk *disk, const struct tc_warp_change *change);
/* Makes the changes to these bytes of a file durable, or the entries of a directory. */
void tc_warp_sync_file(struct tc_warp_disk *disk, struct tc_warp_file *file, off_t from, off_t to);
/* Such a sync has failed. */
void tc_warp_fail_sync(struct tc_warp_disk *disk, struct tc_warp_file *file, off_t from, off_t to);
void tc_warp_sync_disk(struct tc_warp_disk *disk);
/* Empties the journal, and frees all files. */
void tc_warp_clear_disk(struct tc_warp_disk *disk);
/* Makes the file's image, or brings its size and these bytes up to date. */
void tc_warp_update_image(struct tc_warp_disk *disk, struct tc_warp_file *file, off_t from, off_t to);
/* Adds a change for each page of this range that differs from the image. Nothing without an image. */
void tc_warp_compare_image(struct tc_warp_disk *disk, struct tc_warp_file *file, off_t from, off_t to);
void tc_warp_free_image(struct tc_warp_disk *disk, struct tc_warp_file *file);

#endif
