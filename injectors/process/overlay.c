#include "overlay.h"

#include "mounts.h"
#include "proxy/base/words.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#define OPTIONS_MAX      4096              /* bytes that mount(2) reads */
#define COPIED_FILE_MAX  ((off_t)1 << 20)  /* bytes; a larger file of a rebuilt directory is read-only */
#define COPIED_TOTAL_MAX ((off_t)16 << 20) /* bytes of all such files in one copy */

struct builder {
    const struct tc_process_mount *copy;
    const char *from; /* the directory that is copied; "": the root */
    bool is_user;
    char scratch[PATH_MAX]; /* the parent of copy->by */
    char *points;           /* the mount points below `from`, each NUL-terminated */
    size_t points_len;
    off_t copied_bytes;
};

/* One file or directory: on the machine, among the changes, and in the copy. */
struct entry {
    char source[PATH_MAX], changes[PATH_MAX], view[PATH_MAX];
    struct stat st; /* of source */
};

/* Fills in the entry for `name` in `directory`, or for `directory` itself if `name` is "". False with errno. */
static bool find_entry(const struct builder *b, const char *directory, const char *name, struct entry *entry)
{
    const char *by = b->copy->by;
    errno = ENAMETOOLONG;
    if (snprintf(entry->source, PATH_MAX, "%s%s%s", directory, *name ? "/" : "", name) >= PATH_MAX)
        return false;
    const char *below = entry->source + strlen(b->from);
    return snprintf(entry->changes, PATH_MAX, "%s/changes%s", by, below) < PATH_MAX &&
           snprintf(entry->view, PATH_MAX, "%s/" TC_OVERLAY_VIEW "%s", by, below) < PATH_MAX &&
           lstat(*entry->source ? entry->source : "/", &entry->st) == 0;
}

/* ---- mount points ---- */

static int list_points(struct builder *b, struct tc_error *err)
{
    FILE *table = setmntent("/proc/self/mounts", "re");
    if (!table)
        return tc_error_set(err, TC_EIO, "cannot read /proc/self/mounts: %s", strerror(errno));
    FILE *points = open_memstream(&b->points, &b->points_len);
    for (const struct mntent *row; points && (row = getmntent(table));)
        if (tc_is_inside(row->mnt_dir, b->from) && !tc_is_inside(row->mnt_dir, b->scratch))
            fwrite(row->mnt_dir, 1, strlen(row->mnt_dir) + 1, points);
    endmntent(table);
    return points && fclose(points) == 0 ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for the list of mounts");
}

static bool has_mounts_below(const struct builder *b, const char *directory)
{
    for (size_t at = 0; at < b->points_len; at += strlen(b->points + at) + 1)
        if (tc_is_inside(b->points + at, directory))
            return true;
    return false;
}

/* ---- single mounts ---- */

/* Appends an option with a path, in which the characters that separate options are escaped. False if it does not
 * fit. */
static bool add_option(char options[static OPTIONS_MAX], const char *name, const char *path)
{
    size_t len = strlen(options);
    if (len + strlen(name) + 2 * strlen(path) + 3 > OPTIONS_MAX)
        return false;
    len += (size_t)snprintf(options + len, OPTIONS_MAX - len, "%s%s=", len ? "," : "", name);
    for (; *path; path++) {
        if (*path == ',' || *path == ':' || *path == '\\')
            options[len++] = '\\';
        options[len++] = *path;
    }
    options[len] = '\0';
    return true;
}

/* Each mount has a work directory of its own: a node's `stop` command mounts the copy while the node still uses it.
 * False with errno. */
static bool mount_with(const struct builder *b, const struct entry *entry, const char *option)
{
    char options[OPTIONS_MAX], work[PATH_MAX];
    snprintf(options, sizeof options, "%s", option);
    snprintf(work, sizeof work, "%s/work-XXXXXX", b->copy->by);
    if (!mkdtemp(work))
        return false;
    errno = ENAMETOOLONG;
    return add_option(options, "lowerdir", entry->source) && add_option(options, "upperdir", entry->changes) &&
           add_option(options, "workdir", work) && mount("overlay", entry->view, "overlay", 0, options) == 0;
}

/* Redirects let directories of the machine be renamed. The kernel refuses them in a user namespace. */
static bool mount_overlay(const struct builder *b, const struct entry *entry)
{
    if (b->is_user)
        return mount_with(b, entry, "userxattr");
    return mount_with(b, entry, "redirect_dir=on") || mount_with(b, entry, "");
}

/* The tree is attached only after it has become read-only, so a failure never leaves the source writable. */
static void mount_read_only(const struct entry *entry)
{
    struct mount_attr read_only = {.attr_set = MOUNT_ATTR_RDONLY};
    const int tree =
        open_tree(AT_FDCWD, entry->source, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE | AT_SYMLINK_NOFOLLOW);
    if (tree < 0)
        return;
    if (mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &read_only, sizeof read_only) == 0)
        (void)move_mount(tree, "", AT_FDCWD, entry->view, MOVE_MOUNT_F_EMPTY_PATH);
    close(tree);
}

/* ---- entries of a rebuilt directory ---- */

/* Only root can keep the owner. Other users become the owner, and keep the right to remove the changes. */
static void copy_permissions(const struct entry *entry)
{
    (void)!lchown(entry->changes, entry->st.st_uid, entry->st.st_gid);
    (void)chmod(entry->changes, (entry->st.st_mode & 07777) | (S_ISDIR(entry->st.st_mode) ? S_IRWXU : S_IRUSR));
}

/* Programs are not copied, because the changes may be on a file system that is mounted noexec. */
static bool copy_small_file(struct builder *b, const struct entry *entry)
{
    const off_t size = entry->st.st_size;
    if (!S_ISREG(entry->st.st_mode) || entry->st.st_mode & 0111 || size > COPIED_FILE_MAX ||
        b->copied_bytes + size > COPIED_TOTAL_MAX || access(entry->source, W_OK))
        return false;
    const int in = open(entry->source, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (in < 0)
        return false;
    const int out = open(entry->changes, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    const bool is_copied = out >= 0 && sendfile(out, in, NULL, (size_t)size) == size;
    close(in);
    if (out < 0)
        return false;
    close(out);
    if (!is_copied) {
        unlink(entry->changes);
        return false;
    }
    b->copied_bytes += size;
    copy_permissions(entry);
    return true;
}

static void copy_link(const struct entry *entry)
{
    char target[PATH_MAX];
    const ssize_t len = readlink(entry->source, target, sizeof target - 1);
    if (len < 0)
        return;
    target[len] = '\0';
    (void)!symlink(target, entry->changes);
}

/* An empty file without permissions is the mount point of a read-only entry. Any other file among the changes is a
 * change, and stays. */
static void add_file(struct builder *b, const struct entry *entry)
{
    struct stat st;
    if (lstat(entry->changes, &st) == 0) {
        if (st.st_mode == S_IFREG)
            mount_read_only(entry);
    } else if (S_ISLNK(entry->st.st_mode)) {
        copy_link(entry);
    } else if (!copy_small_file(b, entry) && mknod(entry->changes, S_IFREG, 0) == 0) {
        mount_read_only(entry);
    }
}

static bool make_directory(const struct entry *entry)
{
    struct stat st;
    (void)mkdir(entry->changes, 0700);
    if (lstat(entry->changes, &st) || !S_ISDIR(st.st_mode))
        return false;
    copy_permissions(entry);
    return true;
}

/* The directory's changes must be visible at its view already. Entries that vanish meanwhile, or that this user cannot
 * reach, are left out. It recurses only along the paths of mount points. False with errno. */
static bool rebuild_directory(struct builder *b, const char *directory)
{
    struct entry entry;
    TC_AUTO_DIR listing = opendir(*directory ? directory : "/");
    if (!listing)
        return false;
    for (const struct dirent *row; (row = readdir(listing));) {
        if (strcmp(row->d_name, ".") == 0 || strcmp(row->d_name, "..") == 0 ||
            !find_entry(b, directory, row->d_name, &entry) || strcmp(entry.source, b->scratch) == 0 ||
            (!*directory && tc_mounts_is_kernels(entry.source)))
            continue;
        if (!S_ISDIR(entry.st.st_mode))
            add_file(b, &entry);
        else if (make_directory(&entry) &&
                 (access(entry.source, R_OK | X_OK) ||
                  !(has_mounts_below(b, entry.source) ? rebuild_directory(b, entry.source) : mount_overlay(b, &entry))))
            mount_read_only(&entry);
    }
    return true;
}

/* ---- the whole copy ---- */

static bool is_mount_point(const char *path)
{
    struct statx st;
    return statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, 0, &st) == 0 && st.stx_attributes & STATX_ATTR_MOUNT_ROOT;
}

/* A socket is found by its inode, and an overlay shows another one. Without these mounts a node could not connect to
 * the machine's services, such as a database or the system log. */
static void mount_sockets(const struct builder *b)
{
    char line[512], path[PATH_MAX];
    struct entry entry;
    TC_AUTO_FILE table = fopen("/proc/self/net/unix", "re");
    while (table && fgets(line, sizeof line, table)) {
        const char *bound = strstr(line, " /");
        line[strcspn(line, "\n")] = '\0';
        if (bound && realpath(bound + 1, path) && tc_is_inside(path, b->from) && find_entry(b, path, "", &entry) &&
            S_ISSOCK(entry.st.st_mode) && !is_mount_point(entry.view))
            mount_read_only(&entry);
    }
}

static bool mount_copy(struct builder *b)
{
    struct entry top = {0};
    if (!find_entry(b, b->from, "", &top) || !make_directory(&top) || (mkdir(top.view, 0700) && errno != EEXIST))
        return false;
    if (!has_mounts_below(b, top.source)) {
        if (mount_overlay(b, &top))
            return true;
        /* A node must be able to write everywhere in a directory of its own. In a shared one, new files suffice. */
        if (b->copy->kind != TC_MOUNT_SHARED)
            return false;
    }
    return mount(top.changes, top.view, NULL, MS_BIND, NULL) == 0 && rebuild_directory(b, top.source);
}

int tc_overlay_mount(const struct tc_process_mount *copy, bool is_user, struct tc_error *err)
{
    assert(copy->by[0] == '/');
    struct builder b = {.copy = copy, .from = copy->from ? copy->from : copy->at, .is_user = is_user};
    snprintf(b.scratch, sizeof b.scratch, "%.*s", (int)(strrchr(copy->by, '/') - copy->by), copy->by);
    int status = list_points(&b, err);
    if (status == 0 && !mount_copy(&b))
        status = tc_error_set(err, TC_EIO, "cannot mount a copy of %s with its changes in %s: %s",
                              *b.from ? b.from : "/", b.scratch, strerror(errno));
    if (status == 0 && copy->kind != TC_MOUNT_CHANGES)
        mount_sockets(&b);
    free(b.points);
    return status;
}
