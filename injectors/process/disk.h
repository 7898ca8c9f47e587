/* The files of one node: copies of them, and damage to one of them. Only the supervisor calls the functions, and the
 * node must not run meanwhile. They follow no symbolic link, and write only in the folders and in `copies`. */
#ifndef TC_PROCESS_DISK_H
#define TC_PROCESS_DISK_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"

#define TC_DISK_FOLDERS_MAX 48
#define TC_DISK_PATH_MAX    1024
#define TC_DISK_COPY_BYTES  ((uint64_t)1 << 30) /* of one copy */

/* A directory in which only this node writes. All paths are absolute. */
struct tc_disk_folder {
    char at[TC_DISK_PATH_MAX];    /* where the node sees it */
    char path[TC_DISK_PATH_MAX];  /* where it is; it may be missing */
    char lower[TC_DISK_PATH_MAX]; /* `path` has an overlay's changes to this directory; "": it has not */
    bool is_shared;               /* `path` is in the namespace of the shared copies (mounts.h) */
    bool is_hidden_by_wipe;       /* a mount of kind TC_MOUNT_WIPED covers it */
};

struct tc_disk {
    char copies[TC_DISK_PATH_MAX];    /* a directory that is made on demand, and removed with the supervisor */
    char directory[TC_DISK_PATH_MAX]; /* files below it are reported by relative names */
    char log[TC_DISK_PATH_MAX];       /* name or pattern, as the node sees it, of files that never change; "": none */
    bool is_all_data; /* all files in the folders are data; else only those that differ from the first copy */
    uint16_t side;    /* the number of the side service that has these files; 0: the node itself */
    uint32_t folder_count;
    struct tc_disk_folder folders[TC_DISK_FOLDERS_MAX];
};

/* A node's disk as the supervisor keeps it. */
struct tc_disk_state {
    struct tc_disk *disk; /* owned; NULL: its files are not known */
    int shared_root_fd;   /* as in struct tc_process_files; borrowed */
    bool is_wiped;        /* mounts of kind TC_MOUNT_WIPED apply */
    bool has_backup, was_wiped_at_backup, is_wiped_since_backup;
    struct tc_error first_error; /* why there is no first copy */
};

struct tc_disk_damage {
    bool is_flip;      /* of one bit; else the file is truncated */
    uint64_t seed;     /* chooses the file and the place */
    char pattern[256]; /* the end of the file's name, in which * stands for any characters; "": any file of data */
};

/* What an action did. */
struct tc_disk_effect {
    enum tc_verb verb;
    enum tc_disk_change change;
    bool is_effective; /* data was changed */
    uint64_t offset;   /* of the first damaged byte */
    uint64_t bytes;    /* that were cut off or changed; of a copy: the size of the files that differed from it */
    char file[256];    /* the damaged file, or the directory that holds all files that differed */
    char failure[160]; /* why it did nothing, or only a part; "": it is complete */
};

/* Takes the first copy, before the node's first start. An error is kept for the actions that need the copy. */
void tc_disk_begin(struct tc_disk_state *state);

/* TC_WIPE puts the first copy back. TC_BACK_UP replaces the backup, and TC_RESTORE puts it back. TC_DAMAGE, which alone
 * needs `damage`, damages one file that is not empty. */
struct tc_disk_effect tc_disk_act(struct tc_disk_state *state, enum tc_verb verb, const struct tc_disk_damage *damage);

#endif
