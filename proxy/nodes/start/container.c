/* What a process has of a container: a root directory of its own, mounts, a user and a hostname. */
#include "adopt.h"
#include "injectors/process/copy.h"
#include "injectors/process/mounts.h"
#include "injectors/process/paths.h"
#include "proxy/base/words.h"
#include "proxy/nodes/images/images.h"
#include "view.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- paths ---- */

static bool is_directory(const char *path)
{
    struct stat st;
    return stat(*path ? path : "/", &st) == 0 && S_ISDIR(st.st_mode);
}

/* Removes ".", ".." and needless slashes from an absolute path. */
static void normalise_path(const char *path, char out[static TC_PATH_MAX])
{
    out[0] = '\0';
    (void)tc_follow_path(out, TC_PATH_MAX, path);
}

/* As tc_view_find_file, and the last part is no link either. */
static void find_source(const struct tc_commands *c, const char *named, char out[static TC_PATH_MAX])
{
    char path[TC_PATH_MAX], real[PATH_MAX];
    tc_view_find_file(c, named, path);
    normalise_path(realpath(path, real) ? real : path, out);
}

static void find_target(const struct tc_commands *c, const struct tc_view *view, const char *path,
                        char out[static TC_PATH_MAX])
{
    if (view->start->container.root)
        normalise_path(path, out);
    else
        find_source(c, path, out);
}

const struct tc_view_bind *tc_view_find_bind(const struct tc_view *view, const char *path)
{
    const struct tc_view_bind *found = NULL;
    for (size_t i = 0; i < view->bind_count; i++)
        if (tc_find_below(path, view->binds[i].at) && (!found || tc_find_below(view->binds[i].at, found->at)))
            found = &view->binds[i];
    return found;
}

void tc_commands_inner_path(const struct tc_commands *c, uint16_t node, const char *named, char out[static TC_PATH_MAX])
{
    const struct tc_view *view = c->views[node];
    const struct tc_container_spec *container = &view->start->container;
    char path[2 * TC_PATH_MAX] = "", source[TC_PATH_MAX];
    size_t longest = 0;
    tc_view_find_file(c, named, out);
    if (tc_start_has_image(view->start))
        snprintf(path, sizeof path, "%s/%s", named[0] == '/' ? "" : view->directory, named);
    for (uint32_t i = 0; i < container->mount_count; i++) {
        if (!container->mounts[i].source)
            continue;
        find_source(c, container->mounts[i].source, source);
        if (!tc_find_below(out, source) || strlen(source) <= longest)
            continue;
        longest = strlen(source);
        snprintf(path, sizeof path, "%s%s", container->mounts[i].target, out + longest);
    }
    if (path[0])
        find_target(c, view, path, out);
}

/* In a user namespace an overlay cannot copy a directory of another user. So a directory of the machine in which
 * something will be made is made among the changes beforehand. If that fails, the start of the process says why. */
static void make_writable(const struct tc_commands *c, const struct tc_view *view, const char *path)
{
    char folder[TC_PATH_MAX], changes[TC_PATH_MAX];
    if (geteuid() == 0 || (view && view->start->container.root))
        return;
    snprintf(folder, sizeof folder, "%s", path);
    if (tc_view_find_written(c, view, is_directory(path) ? path : dirname(folder), changes, NULL) <= 0)
        return;
    const int fd = tc_path_make(AT_FDCWD, changes, true);
    tc_files_close(fd);
}

/* ---- in place of an image ---- */

/* True if a mount at `path` could hide programs of the machine, or what an earlier COPY has brought. */
static bool would_hide(const struct tc_view *view, const char *path)
{
    static const char *const folders[] = {"/usr", "/etc", "/lib", "/lib64", "/var"};
    const char *programs = getenv("PATH");
    for (size_t i = 0; i < view->changed_count; i++)
        if (tc_find_below(view->changed[i].at, path))
            return true;
    if (!is_directory(path))
        return false;
    for (size_t i = 0; i < sizeof folders / sizeof *folders; i++)
        if (tc_find_below(path, folders[i]))
            return true;
    return !programs || strstr(programs, path);
}

/* A directory is mounted where that is possible, since a build's context may be large. The rest is copied. */
static int add_copies(struct tc_commands *c, struct tc_view *view, const char *owner, struct tc_error *err)
{
    const struct tc_texts *copies = &view->start->container.copies;
    const char *paths[TC_COMMAND_WORDS_MAX + 1];
    char target[TC_PATH_MAX], changes[TC_PATH_MAX];
    uint64_t room_bytes = TC_VIEW_COPY_BYTES;
    int status = 0;
    tc_start_list(copies->row, copies->count, paths);
    for (uint32_t i = 0; status == 0 && i < copies->count; i += 2) {
        find_source(c, paths[i + 1], target);
        if (!is_directory(paths[i]) || would_hide(view, target) || view->changed_count == TC_VIEW_COPIES_MAX)
            continue;
        make_writable(c, view, target);
        struct tc_view_copy *copy = &view->changed[view->changed_count++];
        *copy = (struct tc_view_copy){.from = paths[i], .is_named = true};
        memcpy(copy->at, target, sizeof target);
        status = tc_view_place_copy(c, copy, owner, view->changed_count, err);
        paths[i] = NULL;
    }
    for (uint32_t i = 0; status == 0 && i < copies->count; i += 2) {
        find_source(c, paths[i + 1], target);
        status = paths[i] ? tc_view_find_written(c, view, target, changes, err) : 0;
        if (status > 0)
            status = tc_copy_changes(paths[i], changes, &room_bytes, err);
    }
    return status;
}

static int add_root(struct tc_commands *c, uint16_t node, struct tc_error *err)
{
    struct tc_view *view = c->views[node];
    char owner[24];
    snprintf(owner, sizeof owner, "%u.root", node);
    view->root.from = view->start->container.root;
    int status = tc_view_place_copy(c, &view->root, owner, 0, err);
    if (status == 0 && tc_start_has_image(view->start) && !view->root.from)
        make_writable(c, view, "/var/tmp");
    if (status == 0)
        status = add_copies(c, view, owner, err);
    make_writable(c, view, view->directory);
    return status;
}

/* ---- mounts ---- */

/* All processes see a source in one copy, as containers would see the same files. */
static int bind_source(struct tc_commands *c, const char *named, struct tc_view_bind *bind, struct tc_error *err)
{
    char changes[TC_PATH_MAX];
    find_source(c, named, bind->source);
    const struct tc_view_copy *copy = tc_view_find_copy(c->temporary, c->temporary_count, bind->source);
    if ((!copy || !copy->at[0]) && tc_mounts_is_kernels(bind->source)) {
        memcpy(bind->by, bind->source, sizeof bind->by);
        bind->is_read_only = true;
        return access(bind->by, F_OK) ? tc_error_set(err, TC_EUSAGE, "this machine has no %s", named) : 0;
    }
    if (!copy) {
        struct tc_view_copy *root = &c->temporary[c->temporary_count++];
        if (tc_view_place_copy(c, root, "machine", 0, err) < 0)
            return err->code;
        copy = root;
    }
    make_writable(c, NULL, bind->source);
    if (geteuid() != 0 && !bind->is_read_only && tc_view_find_written(c, NULL, bind->source, changes, NULL) > 0)
        (void)tc_adopt_files(bind->source, changes, TC_VIEW_COPY_BYTES, NULL); /* it fails for a second process */
    if (snprintf(bind->by, TC_PATH_MAX, "%s/" TC_OVERLAY_VIEW "%s", copy->by, bind->source + strlen(copy->at)) >=
        TC_PATH_MAX)
        return tc_error_set(err, TC_EUSAGE, "%s: path too long", named);
    return 0;
}

static int write_content(const char *path, const char *content, struct tc_error *err)
{
    const int status = tc_files_create(path, 0644, content, strlen(content), err);
    return status < 0 || chmod(path, 0644) == 0 ? status : tc_files_fail(path, errno, err);
}

/* The mounts of all processes that name the volume. */
static size_t count_uses(const struct tc_commands *c, const char *volume)
{
    size_t count = 0;
    for (size_t node = 0; node < TC_VIEWS_MAX; node++) {
        for (uint32_t i = 0; c->views[node] && i < c->views[node]->start->container.mount_count; i++) {
            const char *other = c->views[node]->start->container.mounts[i].volume;
            count += other && strcmp(other, volume) == 0;
        }
    }
    return count;
}

static int make_wiped(const struct tc_commands *c, uint16_t node, struct tc_error *err)
{
    struct tc_view *view = c->views[node];
    snprintf(view->wiped, sizeof view->wiped, "%.490s/%u.wiped", c->scratch, node);
    const int status = tc_files_make_path(view->wiped, err);
    if (status == 0 && view->identity.has_user)
        (void)!chown(view->wiped, view->identity.user, view->identity.group);
    return status;
}

/* A new volume gets what the image has at its target. Otherwise the first process that mounts it makes it. */
static int fill_volume(const struct tc_view *view, const struct tc_view_bind *bind, struct tc_error *err)
{
    char from[2 * TC_PATH_MAX];
    uint64_t room_bytes = TC_VIEW_COPY_BYTES;
    const struct tc_view_copy *copy = tc_view_find_copy(view->changed, view->changed_count, bind->at);
    copy = copy ? copy : &view->root;
    if (!copy->from || access(bind->by, F_OK) == 0)
        return 0;
    const int root = open(copy->from, O_PATH | O_CLOEXEC);
    if (root < 0)
        return tc_error_set(err, TC_EIO, "%s: %s", copy->from, strerror(errno));
    const int fd = tc_path_open(root, bind->at + strlen(copy->at), O_PATH | O_DIRECTORY);
    close(root);
    if (fd < 0)
        return 0;
    snprintf(from, sizeof from, "/proc/self/fd/%d/.", fd);
    const int status = tc_copy_changes(from, bind->by, &room_bytes, err);
    close(fd);
    return status;
}

/* A wipe empties view->wiped, and mounts it at `data`. So a volume that it must empty lies in there. */
static int bind_volume(struct tc_commands *c, uint16_t node, const char *name, struct tc_view_bind *bind,
                       struct tc_error *err)
{
    const struct tc_view *view = c->views[node];
    const char *below = view->data[0] ? tc_find_below(bind->at, view->data) : NULL;
    int status = 0;
    if (name && count_uses(c, name) > 1) {
        snprintf(bind->by, sizeof bind->by, "%s" TC_VIEW_VOLUMES "/named.%s", c->scratch, name);
    } else if (below && *below) {
        snprintf(bind->by, sizeof bind->by, "%s%s", view->wiped, below);
    } else if (!view->data[0] && !bind->is_read_only && !tc_mounts_is_kernels(bind->at)) {
        status = make_wiped(c, node, err);
        snprintf(bind->by, sizeof bind->by, "%s/%zu", view->wiped, view->bind_count);
    }
    return status < 0 ? status : fill_volume(view, bind, err);
}

/* Of two mounts with the same target, the first stays. */
static int add_mount(struct tc_commands *c, uint16_t node, const struct tc_mount_spec *mount, struct tc_error *err)
{
    struct tc_view *view = c->views[node];
    struct tc_view_bind bind = {.is_read_only = mount->is_read_only};
    find_target(c, view, mount->target, bind.at);
    const struct tc_view_bind *outer = tc_view_find_bind(view, bind.at);
    if (outer && strcmp(outer->at, bind.at) == 0)
        return 0;
    if (!bind.at[0])
        return tc_error_set(err, TC_EUSAGE, "mounts: expected a target below the root directory, found %s",
                            mount->target);
    if (view->bind_count == TC_VIEW_BINDS_MAX)
        return tc_error_set(err, TC_EUSAGE, "expected at most %d mounts and volumes", TC_VIEW_BINDS_MAX);
    make_writable(c, view, bind.at);
    snprintf(bind.by, sizeof bind.by, "%s" TC_VIEW_VOLUMES "/%u.%zu", c->scratch, node, view->bind_count);
    bind.is_memory = mount->is_memory && !bind.is_read_only && (!mount->volume || count_uses(c, mount->volume) == 1);
    const int status = mount->source    ? bind_source(c, mount->source, &bind, err)
                       : mount->content ? write_content(bind.by, mount->content, err)
                       : bind.is_memory ? 0
                                        : bind_volume(c, node, mount->volume, &bind, err);
    assert(view->binds);
    view->binds[view->bind_count++] = bind;
    return status < 0 ? tc_error_wrap(err, "the mount at %s", mount->target) : 0;
}

/* Shows an image a file of the machine at its own path. */
static int add_machine_file(struct tc_commands *c, uint16_t node, const char *path, struct tc_error *err)
{
    if (!c->views[node]->root.from || access(path, F_OK))
        return 0;
    return add_mount(c, node, &(struct tc_mount_spec){.target = path, .source = path, .is_read_only = true}, err);
}

static int add_mounts(struct tc_commands *c, uint16_t node, struct tc_error *err)
{
    struct tc_view *view = c->views[node];
    const struct tc_container_spec *container = &view->start->container;
    const char *volume = container->volumes.row;
    char folder[2 * TC_PATH_MAX];
    view->binds = calloc(TC_VIEW_BINDS_MAX, sizeof *view->binds);
    if (!view->binds)
        return tc_error_set(err, TC_EMEMORY, "no memory for its mounts");
    snprintf(folder, sizeof folder, "%s" TC_VIEW_VOLUMES, c->scratch);
    int status = tc_files_make_path(folder, err);
    for (uint32_t i = 0; status == 0 && i < container->mount_count; i++)
        status = add_mount(c, node, &container->mounts[i], err);
    for (uint32_t i = 0; status == 0 && i < container->volumes.count; i++, volume += strlen(volume) + 1)
        status = add_mount(c, node, &(struct tc_mount_spec){.target = volume}, err);
    if (status == 0 && tc_start_has_image(view->start) && is_directory("/dev/shm"))
        status = add_mount(c, node, &(struct tc_mount_spec){.target = "/dev/shm"}, err);
    if (status == 0)
        status = add_machine_file(c, node, c->spec->program, err);
    if (status == 0 && c->spec->network == TC_NETWORK_HOST)
        status = add_machine_file(c, node, "/etc/hosts", err);
    if (status == 0 && c->spec->network == TC_NETWORK_HOST)
        status = add_machine_file(c, node, "/etc/resolv.conf", err);
    return status;
}

/* ---- the whole ---- */

static int set_identity(const struct tc_commands *c, struct tc_view *view, uint16_t node, struct tc_error *err)
{
    const struct tc_container_spec *container = &view->start->container;
    struct tc_process_identity *identity = &view->identity;
    const char *name = container->names.count > 0 ? container->names.row : "";
    char home[TC_PATH_MAX];
    if (!*name && tc_start_has_image(view->start) && node < TC_REPLICAS_MAX)
        name = c->spec->nodes[node].address;
    if (c->spec->network == TC_NETWORK_LAB) /* elsewhere the name would have no address */
        snprintf(identity->hostname, sizeof identity->hostname, "%.*s", (int)strcspn(name, ":["), name);
    identity->has_own_environment = container->root != NULL;
    return container->user ? tc_images_find_user(container->root, container->user, identity, home, err) : 0;
}

static int find_data(const struct tc_commands *c, uint16_t node, struct tc_error *err)
{
    struct tc_view *view = c->views[node];
    char path[TC_PATH_MAX];
    tc_commands_inner_path(c, node, view->start->data, path);
    find_target(c, view, path, view->data);
    if (!view->data[0])
        return tc_error_set(err, TC_EUSAGE, "data: expected a directory of the replicas, found /");
    return make_wiped(c, node, err);
}

static int contain(struct tc_commands *c, uint16_t node, struct tc_error *err)
{
    struct tc_view *view = c->views[node];
    const struct tc_container_spec *container = &view->start->container;
    const bool has_image = tc_start_has_image(view->start);
    if (has_image && !container->is_resolved)
        return tc_error_set(err, TC_EUSAGE, "this command cannot start an image: use 'turncoat run'");
    if (container->workdir)
        find_target(c, view, container->workdir, view->directory);
    int status = set_identity(c, view, node, err);
    if (status == 0 && view->start->data[0])
        status = find_data(c, node, err);
    const bool lacks_data =
        view->data[0] && !has_image && !tc_view_find_copy(view->changed, view->changed_count, view->data);
    const bool has_root = has_image || lacks_data || container->workdir || container->mount_count > 0;
    if (status == 0 && has_root)
        status = add_root(c, node, err);
    if (status == 0 && has_root)
        status = add_mounts(c, node, err);
    if (status == 0 && lacks_data && !tc_view_find_bind(view, view->data))
        status = add_mount(c, node, &(struct tc_mount_spec){.target = view->data}, err);
    if (status == 0 && view->data[0])
        make_writable(c, view, view->data);
    return status;
}

int tc_view_contain(struct tc_commands *c, uint16_t node, struct tc_error *err)
{
    const char *origin = c->views[node]->start->origin;
    return contain(c, node, err) < 0 ? tc_error_wrap(err, "%s", origin ? origin : c->spec->path) : 0;
}

int tc_view_switch(const struct tc_commands *c, struct tc_view *view, uint16_t node, const struct tc_start_spec *start,
                   struct tc_error *err)
{
    assert(!view->root.from == !start->container.root);
    view->start = start;
    view->root.from = start->container.root;
    if (start->container.workdir)
        find_target(c, view, start->container.workdir, view->directory);
    view->identity = (struct tc_process_identity){0};
    return set_identity(c, view, node, err);
}
