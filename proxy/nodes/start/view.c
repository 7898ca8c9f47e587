/* The files that replicas, clients and `stop` commands see in a laboratory. They write to copies.
 * 'turncoat help laboratory' says which copies are shared, and how a copy differs from the original.
 *
 * The copies guard against mistakes only. A replica that runs as root could undo the mounts. */
#include "view.h"

#include "adopt.h"
#include "movable.h"
#include "proxy/base/words.h"
#include "proxy/nodes/driver/launch_files.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#define TMPFS           "/dev/shm"
#define ROOM_BYTES      ((uint64_t)256 << 20) /* less on tmpfs: the changes go to the temporary directory */
#define ADOPTED_BYTES   ((uint64_t)256 << 20)
#define MOVABLE_BYTES   ((uint64_t)64 << 20)     /* of all nodes together */
#define MOVABLE_ENTRIES 4096                     /* that are looked at for one node */
#define DIRECTORIES_MAX 4                        /* directory, home, data, and the cluster file's */
#define TEMPORARY_MAX   (TC_VIEW_SHARED_MAX - 1) /* see add_temporary */

/* The absolute path of a directory that the cluster file names; its own directory for "". */
static int find_directory(const struct tc_commands *c, const struct tc_start_spec *start, const char *what,
                          const char *named, char out[static TC_PATH_MAX], struct tc_error *err)
{
    char path[2 * TC_PATH_MAX], found[PATH_MAX];
    const char *file = c->spec->path;
    tc_resolve_path(file, *named ? named : ".", path, sizeof path);
    struct stat st;
    if (!realpath(path, found) || stat(found, &st) < 0 || !S_ISDIR(st.st_mode))
        return tc_error_set(err, TC_EUSAGE, "%s:%u: %s: expected a directory, found %s at %s", file, start->line, what,
                            access(path, F_OK) == 0 ? "a file" : "nothing", path);
    if (strlen(found) >= TC_PATH_MAX || strcmp(found, "/") == 0)
        return tc_error_set(err, TC_EUSAGE, "%s:%u: %s: expected a directory of the replicas, found %s", file,
                            start->line, what, found);
    memcpy(out, found, strlen(found) + 1);
    return 0;
}

void tc_view_find_file(const struct tc_commands *c, const char *named, char out[static TC_PATH_MAX])
{
    char path[2 * TC_PATH_MAX], folder[PATH_MAX];
    const char *file = c->spec->path;
    tc_resolve_path(strchr(file, '/') ? file : "./", named, path, sizeof path);
    snprintf(out, TC_PATH_MAX, "%s", path);
    for (size_t end = strlen(path); end-- > 1;) {
        if (path[end] != '/')
            continue;
        path[end] = '\0';
        const bool exists = realpath(path, folder) != NULL;
        path[end] = '/';
        if (exists) {
            snprintf(out, TC_PATH_MAX, "%s%s", strcmp(folder, "/") == 0 ? "" : folder, path + end);
            return;
        }
    }
}

const struct tc_view_copy *tc_view_find_copy(const struct tc_view_copy *list, size_t count, const char *path)
{
    const struct tc_view_copy *found = NULL;
    for (size_t i = 0; i < count; i++)
        if (tc_find_below(path, list[i].at) && (!found || tc_find_below(list[i].at, found->at)))
            found = &list[i];
    return found;
}

/* Where the changes to `path` go. 1, 0 if none of the directories holds it, or TC_EUSAGE. */
static int find_changes(const struct tc_view_copy *list, size_t count, const char *path, char out[static TC_PATH_MAX],
                        struct tc_error *err)
{
    const struct tc_view_copy *copy = tc_view_find_copy(list, count, path);
    if (copy && snprintf(out, TC_PATH_MAX, "%s/changes%s", copy->by, path + strlen(copy->at)) >= TC_PATH_MAX)
        return tc_error_set(err, TC_EUSAGE, "%s: path too long", path);
    return copy != NULL;
}

int tc_view_find_written(const struct tc_commands *c, const struct tc_view *view, const char *path,
                         char out[static TC_PATH_MAX], struct tc_error *err)
{
    if (!view)
        return find_changes(c->temporary, c->temporary_count, path, out, err);
    const struct tc_view_copy *shared = tc_view_find_copy(c->temporary, c->temporary_count, path);
    const int found = find_changes(view->changed, view->changed_count, path, out, err);
    if (found)
        return found;
    if (shared && shared->at[0] && !tc_start_has_image(view->start))
        return find_changes(shared, 1, path, out, err);
    return view->root.by[0] ? find_changes(&view->root, 1, path, out, err) : 0;
}

int tc_view_place_copy(const struct tc_commands *c, struct tc_view_copy *copy, const char *owner, size_t number,
                       struct tc_error *err)
{
    char path[TC_PATH_MAX + 16];
    if (snprintf(copy->by, sizeof copy->by, "%s/%s.%zu", c->scratch, owner, number) >= (int)sizeof copy->by)
        return tc_error_set(err, TC_EUSAGE, "%s: path too long", c->scratch);
    snprintf(path, sizeof path, "%s/changes", copy->by);
    return tc_files_make_path(path, err);
}

/* True if another of the directories holds directories[i]. Of equal ones, the first holds the others. */
static bool is_nested(char (*directories)[TC_PATH_MAX], size_t count, size_t i)
{
    for (size_t other = 0; other < count; other++) {
        const char *below = tc_find_below(directories[i], directories[other]);
        if (below && (*below || other < i))
            return true;
    }
    return false;
}

/* Gives each outermost directory a place for its changes, which is named after `owner`. */
static int list_changed(const struct tc_commands *c, const char *owner, char (*directories)[TC_PATH_MAX], size_t count,
                        struct tc_view_copy *list, size_t *listed, struct tc_error *err)
{
    int status = 0;
    for (size_t i = 0; status == 0 && i < count; i++) {
        if (is_nested(directories, count, i))
            continue;
        struct tc_view_copy *changed = &list[(*listed)++];
        memcpy(changed->at, directories[i], sizeof changed->at);
        status = tc_view_place_copy(c, changed, owner, i, err);
    }
    return status;
}

/* False if the cluster file is in the root directory or in a shared one, or comes from a pipe: a node gets no copy of
 * its own of these. */
static bool find_own_folder(const struct tc_commands *c, char out[static TC_PATH_MAX])
{
    if (find_directory(c, &c->spec->clients, "directory", "", out, NULL) < 0)
        return false;
    for (size_t i = 0; i < c->temporary_count; i++)
        if (strcmp(out, c->temporary[i].at) == 0)
            return false;
    return strcmp(out, "/dev") != 0 && !tc_find_below(out, "/proc");
}

/* In a user namespace an overlay cannot copy a directory of another user, and so nothing below it. If `directory` lies
 * in a shared one, it and its parents are therefore made among the changes beforehand. */
static int make_shared_parents(const struct tc_commands *c, const char *directory, struct tc_error *err)
{
    char changes[TC_PATH_MAX];
    const int found = geteuid() == 0 ? 0 : find_changes(c->temporary, c->temporary_count, directory, changes, err);
    return found > 0 ? tc_files_make_path(changes, err) : found;
}

/* Lets an ordinary user rename directories. Those in `data` and `home` are the most likely ones, and come first. */
static void copy_movable(const struct tc_commands *c, const struct tc_view *view, char (*directories)[TC_PATH_MAX],
                         size_t named, size_t count)
{
    struct tc_movable_budget budget = {MOVABLE_BYTES / (c->spec->cluster.n + 1), MOVABLE_ENTRIES};
    char changes[TC_PATH_MAX];
    for (size_t k = 0; k < count; k++) {
        const char *directory = directories[k < named ? named - 1 - k : k];
        const bool is_again = k > 0 && strcmp(directory, directories[k < named ? named - k : 0]) == 0;
        if (!is_again && find_changes(view->changed, view->changed_count, directory, changes, NULL) > 0)
            tc_copy_movable(directory, changes, &budget);
    }
}

/* Lets an ordinary user write the files of others: all in `home` and `data`, and the nearest ones in `directory`, which
 * is the first of the directories. That is often a whole project. */
static int adopt_files(const struct tc_view *view, char (*directories)[TC_PATH_MAX], size_t count, struct tc_error *err)
{
    char changes[TC_PATH_MAX];
    int status = 0;
    for (size_t i = count; status == 0 && i-- > 0;) {
        if (i > 0 && is_nested(directories + 1, count - 1, i - 1))
            continue;
        status = find_changes(view->changed, view->changed_count, directories[i], changes, err);
        assert(status != 0);
        if (status > 0)
            status = tc_files_make_path(changes, err);
        if (status == 0 && i > 0)
            status = tc_adopt_files(directories[i], changes, ADOPTED_BYTES, err);
        else if (status == 0)
            tc_adopt_nearest(directories[i], changes, ADOPTED_BYTES);
    }
    return status;
}

/* The first `named` directories are the process's `directory`, `home` and `data`. */
static int add_changed(struct tc_commands *c, size_t index, char (*directories)[TC_PATH_MAX], size_t named,
                       struct tc_error *err)
{
    struct tc_view *view = c->views[index];
    char owner[24];
    const size_t count = named + find_own_folder(c, directories[named]);
    snprintf(owner, sizeof owner, "%zu", index);
    int status = list_changed(c, owner, directories, count, view->changed, &view->changed_count, err);
    for (size_t i = 0; status == 0 && i < view->changed_count; i++) {
        for (size_t k = 0; k < named; k++)
            view->changed[i].is_named |= strcmp(view->changed[i].at, directories[k]) == 0;
        status = make_shared_parents(c, view->changed[i].at, err);
    }
    if (status >= 0 && geteuid() != 0)
        status = adopt_files(view, directories, named, err);
    if (status >= 0 && geteuid() != 0)
        copy_movable(c, view, directories, named, count);
    return status;
}

/* The directories of the machine that the process has at their own paths. */
static int add_directories(struct tc_commands *c, uint16_t node, struct tc_error *err)
{
    struct tc_view *view = c->views[node];
    const struct tc_start_spec *start = view->start;
    const char *home = node < TC_REPLICAS_MAX ? c->spec->nodes[node].home : "";
    char directories[DIRECTORIES_MAX][TC_PATH_MAX] = {0}, data[TC_PATH_MAX];
    size_t count = 0;
    if (tc_start_has_image(start) && start->container.workdir)
        return 0;
    int status = find_directory(c, start, "directory", start->directory, view->directory, err);
    if (tc_start_has_image(start))
        return status;
    memcpy(directories[count++], view->directory, TC_PATH_MAX);
    if (status == 0 && home[0])
        status = find_directory(c, start, "home", home, directories[count++], err);
    tc_view_find_file(c, start->data, data);
    if (status == 0 && start->data[0] && access(data, F_OK) == 0)
        status = find_directory(c, start, "data", start->data, directories[count++], err);
    return status < 0 ? status : add_changed(c, node, directories, count, err);
}

/* The directories in which programs expect to create files. In a user namespace an overlay cannot copy a directory of
 * another user, such as /run/lock, so those that lie in others are made among the changes beforehand. */
static int add_temporary(struct tc_commands *c, struct tc_error *err)
{
    const char *const names[TEMPORARY_MAX] = {
        "/tmp", "/var/tmp", "/run", TMPFS, "/run/lock", getenv("TMPDIR"), getenv("XDG_RUNTIME_DIR")};
    char directories[TEMPORARY_MAX][TC_PATH_MAX] = {0}, found[PATH_MAX], changes[TC_PATH_MAX];
    mode_t modes[TEMPORARY_MAX];
    size_t count = 0;
    struct stat st;
    for (size_t i = 0; i < TEMPORARY_MAX; i++) {
        if (!names[i] || !realpath(names[i], found) || strlen(found) >= TC_PATH_MAX || strcmp(found, "/") == 0 ||
            stat(found, &st) || !S_ISDIR(st.st_mode) || access(found, R_OK | X_OK))
            continue;
        modes[count] = st.st_mode & 07777;
        memcpy(directories[count++], found, strlen(found) + 1);
    }
    int status = list_changed(c, "shared", directories, count, c->temporary, &c->temporary_count, err);
    for (size_t i = 0; status == 0 && geteuid() != 0 && i < count; i++) {
        status = find_changes(c->temporary, c->temporary_count, directories[i], changes, err);
        if (status > 0)
            status = tc_files_make_path(changes, err);
        if (status == 0)
            (void)chmod(changes, modes[i] | S_IRWXU);
    }
    return status;
}

/* An overlay cannot keep its changes on another overlay, such as a container's /tmp. */
static const char *choose_scratch_parent(void)
{
    struct statfs st;
    const char *other = getenv("TMPDIR");
    other = other && *other ? other : "/tmp";
    if (access(TMPFS, W_OK | X_OK))
        return other;
    if (statfs(other, &st) == 0 && st.f_type == OVERLAYFS_SUPER_MAGIC)
        return TMPFS;
    return tc_choose_directory(TMPFS, other, ROOM_BYTES);
}

/* Mounts and their changes are compared by path, so the path must be free of links. */
static int make_scratch(struct tc_commands *c, struct tc_error *err)
{
    char found[PATH_MAX];
    const char *parent = choose_scratch_parent();
    if (realpath(parent, found) && tc_make_scratch(found, c->scratch, sizeof c->scratch))
        return 0;
    c->scratch[0] = '\0';
    return tc_error_set(err, TC_EIO, "%s: cannot make a directory for the replicas' changes: %s", parent,
                        strerror(errno));
}

static int add_view(struct tc_commands *c, uint32_t node, const struct tc_start_spec *start, struct tc_error *err)
{
    c->views[node] = calloc(1, sizeof *c->views[node]);
    if (!c->views[node])
        return tc_error_set(err, TC_EMEMORY, "no memory for the replicas' directories");
    c->views[node]->start = start;
    return 0;
}

static int add_replica_views(struct tc_commands *c, uint16_t node, struct tc_error *err)
{
    const struct tc_start_spec *start = &c->spec->nodes[node].start;
    int status = add_view(c, node, start, err);
    for (uint32_t i = 0; c->views[node] && status == 0 && i < start->side_count; i++)
        if (!start->sides[i]->left_out)
            status = add_view(c, tc_view_of_side(node, ++c->views[node]->side_count), start->sides[i], err);
    return status;
}

int tc_views_make(struct tc_commands *c, struct tc_error *err)
{
    const struct tc_cluster_spec *spec = c->spec;
    int status = make_scratch(c, err);
    if (status == 0)
        status = add_temporary(c, err);
    for (uint32_t node = 0; status == 0 && node < spec->cluster.n; node++)
        status = add_replica_views(c, (uint16_t)node, err);
    if (status == 0 && tc_start_is_given(&spec->clients))
        status = add_view(c, TC_CLIENT_FIRST, &spec->clients, err);
    for (uint32_t step = 0; status == 0 && step < spec->setup_count; step++)
        status = spec->setup[step].left_out ? 0 : add_view(c, TC_SETUP_FIRST + step, &spec->setup[step], err);
    for (uint16_t node = 0; status == 0 && node < TC_VIEWS_MAX; node++) {
        if (!c->views[node])
            continue;
        status = add_directories(c, node, err);
        if (status == 0)
            status = tc_view_contain(c, node, err);
    }
    return status;
}
