/* How the processes of commands.h see the machine's files. Private to this folder. Paths are
 * absolute, and the root directory is "". Errors are TC_EUSAGE with file and line, TC_EIO and TC_EMEMORY. */
#ifndef TC_CLUSTER_VIEW_H
#define TC_CLUSTER_VIEW_H

#include "commands.h"

#define TC_VIEW_COPIES_MAX 12
#define TC_VIEW_SHARED_MAX 8                    /* the temporary directories, and the root */
#define TC_VIEW_BINDS_MAX  (TC_MOUNTS_MAX + 32) /* with the volumes of an image, and turncoat's own */
#define TC_VIEW_VOLUMES    "/volumes"           /* in the scratch directory: those that no wipe empties */
#define TC_VIEW_COPY_BYTES ((uint64_t)1 << 30)  /* that are copied for one purpose */

#define TC_VIEWS_MAX (TC_NODES_MAX + TC_REPLICAS_MAX * TC_BESIDE_MAX) /* the nodes, then the side services */

/* A directory of the machine, and where its changes go. */
struct tc_view_copy {
    char at[TC_PATH_MAX], by[TC_PATH_MAX];
    const char *from; /* the machine's directory; NULL: `at` */
    bool is_named;    /* by `directory`, `home` or `data`: the node may bind its own sockets in place of those there */
};

/* A volume, or a part of a shared copy, that the process sees at `at`. */
struct tc_view_bind {
    char at[TC_PATH_MAX], by[TC_PATH_MAX];
    char source[TC_PATH_MAX]; /* on the machine; "": it is a volume */
    bool is_read_only;
    bool is_memory; /* a volume that is emptied before each start */
};

/* How one process sees the machine. From the bottom: its root, the shared copies unless it has an image, its own
 * copies, its binds. */
struct tc_view {
    const struct tc_start_spec *start;
    uint16_t side_count;      /* of the side services that run */
    struct tc_view_copy root; /* by is "": it has the machine's, read-only */
    struct tc_view_copy changed[TC_VIEW_COPIES_MAX];
    size_t changed_count;
    struct tc_view_bind *binds; /* owned; a twin borrows them */
    size_t bind_count;
    char directory[TC_PATH_MAX], data[TC_PATH_MAX];
    char wiped[TC_PATH_MAX]; /* what a wipe empties; "": nothing */
    struct tc_process_identity identity;
};

struct tc_commands {
    const struct tc_cluster_spec *spec;
    char scratch[TC_PATH_MAX];
    char settings[TC_REPLICAS_MAX][TC_PATH_MAX]; /* the file that replaces those in a home; "": none */
    char genesis[TC_PATH_MAX];                   /* likewise for the genesis file, in all homes */
    struct tc_view *views[TC_VIEWS_MAX];         /* NULL: there is no such process */
    /* Shared by all processes. If a mount has a source elsewhere, the last is the root, which only binds show. */
    struct tc_view_copy temporary[TC_VIEW_SHARED_MAX];
    size_t temporary_count;
    struct tc_process_files files; /* in which those are mounted, from the first start on */
    /* Those of the replicas' twins, then those of tc_commands_keep_fresh. NULL: there is none. */
    struct tc_twin_view *twins[2 * TC_REPLICAS_MAX];
    struct tc_nodeset joiners; /* of tc_commands_add_joiner */
    struct tc_nodeset afresh;  /* the replicas that start on their fresh copies */
    const struct tc_start_spec *starts[TC_REPLICAS_MAX][TC_START_KINDS]; /* with their programs; NULL: not given */
};

/* The place in `views` of a replica's side service, counted from 1. With 0 it is that of the node itself. */
static inline uint16_t tc_view_of_side(uint16_t node, uint16_t side)
{
    return side == 0 ? node : (uint16_t)(TC_NODES_MAX + node * TC_BESIDE_MAX + side - 1);
}

/* ---- view.c ---- */

/* Makes the scratch directory, the shared copies and the view of each process. */
int tc_views_make(struct tc_commands *c, struct tc_error *err);

/* The absolute path of a file that the cluster file names. It and its folders may not exist yet: links are resolved in
 * the folders that do. */
void tc_view_find_file(const struct tc_commands *c, const char *named, char out[static TC_PATH_MAX]);

/* Of the copies that hold `path`, the innermost; NULL: none does. */
const struct tc_view_copy *tc_view_find_copy(const struct tc_view_copy *list, size_t count, const char *path);

/* Where the changes go that the process makes to `path`, if no bind covers it. Without a view, `path` is the source of
 * a bind. 1, 0 if it is read-only, or an error. */
int tc_view_find_written(const struct tc_commands *c, const struct tc_view *view, const char *path,
                         char out[static TC_PATH_MAX], struct tc_error *err);

/* Gives a copy the place OWNER.NUMBER for its changes. */
int tc_view_place_copy(const struct tc_commands *c, struct tc_view_copy *copy, const char *owner, size_t number,
                       struct tc_error *err);

/* ---- container.c ---- */

/* Adds root, binds, working directory, data and identity to the view of `node`, as far as its entries ask for them.
 * All views must have their `start`. */
int tc_view_contain(struct tc_commands *c, uint16_t node, struct tc_error *err);

/* Gives the view of a replica another command, with the root, user and working directory of its image. What the replica
 * has written stays. */
int tc_view_switch(const struct tc_commands *c, struct tc_view *view, uint16_t node, const struct tc_start_spec *start,
                   struct tc_error *err);

/* The innermost bind that covers `path`; NULL: none does. */
const struct tc_view_bind *tc_view_find_bind(const struct tc_view *view, const char *path);

#endif
