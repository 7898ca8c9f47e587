/* Finds the directories that hold a replica's files, for the faults of its disk. With `data` that is the only one.
 * Otherwise they are all in which no other replica can write. */
#include "injectors/process/disk.h"

#include "injectors/process/copy.h"
#include "injectors/process/mounts.h"
#include "proxy/base/words.h"
#include "view.h"

#include <stdio.h>
#include <string.h>

/* Folders beyond the limit are only counted, and overwrite the last. */
static struct tc_disk_folder *add_folder(struct tc_disk *disk, const char *at, const char *path, const char *below)
{
    const uint32_t index = disk->folder_count++;
    struct tc_disk_folder *folder = &disk->folders[index < TC_DISK_FOLDERS_MAX ? index : TC_DISK_FOLDERS_MAX - 1];
    snprintf(folder->at, sizeof folder->at, "%s", at);
    snprintf(folder->path, sizeof folder->path, "%s%s", path, below);
    return folder;
}

/* Adds the directory `at`, which the bind covers. A read-only bind may be the machine's own directory. */
static void add_bound(struct tc_disk *disk, const struct tc_view_bind *bind, const char *at)
{
    if (!bind->is_read_only && !bind->is_memory)
        add_folder(disk, at, bind->by, at + strlen(bind->at))->is_shared = bind->source[0] != '\0';
}

/* Adds the directory `at`, which the copy covers. */
static void add_changed(struct tc_disk *disk, const struct tc_view_copy *copy, const char *at)
{
    const char *below = at + strlen(copy->at);
    char changes[TC_DISK_PATH_MAX];
    snprintf(changes, sizeof changes, "%s/changes", copy->by);
    struct tc_disk_folder *folder = add_folder(disk, at, changes, below);
    snprintf(folder->lower, sizeof folder->lower, "%s%s/.", copy->from ? copy->from : copy->at, below);
}

/* Its directory is made among the changes, so that old files are found even if the replica writes nothing. */
static int add_data(const struct tc_view *view, struct tc_disk *disk, struct tc_error *err)
{
    const struct tc_view_bind *bind = tc_view_find_bind(view, view->data);
    const struct tc_view_copy *copy = tc_view_find_copy(view->changed, view->changed_count, view->data);
    char changes[TC_DISK_PATH_MAX];
    disk->is_all_data = true;
    add_folder(disk, view->data, view->wiped, "");
    disk->folders[disk->folder_count].is_hidden_by_wipe = true;
    if (bind) {
        add_bound(disk, bind, view->data);
        return 0;
    }
    copy = copy ? copy : &view->root;
    const char *lower = copy->from ? copy->from : copy->at, *below = view->data + strlen(copy->at);
    snprintf(changes, sizeof changes, "%s/changes", copy->by);
    add_changed(disk, copy, view->data);
    return tc_copy_up(lower, changes, below, &(uint64_t){TC_DISK_COPY_BYTES}, err);
}

static bool has_bind_below(const struct tc_view *view, const struct tc_view_bind *bind)
{
    for (size_t i = 0; i < view->bind_count; i++)
        if (tc_find_below(view->binds[i].by, bind->by))
            return true;
    return false;
}

/* What a replica shares with its own side service counts as the replica's. */
static bool is_shared(const struct tc_commands *c, uint16_t node, uint16_t side, const struct tc_view_bind *bind)
{
    for (uint32_t other = 0; other < c->spec->cluster.n; other++)
        for (uint16_t theirs = 0; theirs <= c->views[other]->side_count; theirs++)
            if ((other != node || theirs < side) &&
                has_bind_below(c->views[tc_view_of_side((uint16_t)other, theirs)], bind))
                return true;
    return false;
}

/* Of a mount that replicas share, each has its `home`. */
static void add_own_folders(const struct tc_commands *c, uint16_t node, struct tc_disk *disk)
{
    const struct tc_view *view = c->views[tc_view_of_side(node, disk->side)];
    char home[TC_PATH_MAX] = "";
    if (disk->side == 0 && c->spec->nodes[node].home[0])
        tc_commands_inner_path(c, node, c->spec->nodes[node].home, home);
    if (view->root.by[0])
        add_changed(disk, &view->root, "");
    for (size_t i = 0; i < view->changed_count; i++)
        add_changed(disk, &view->changed[i], view->changed[i].at);
    for (size_t i = 0; i < view->bind_count; i++) {
        const struct tc_view_bind *bind = &view->binds[i];
        if (!tc_mounts_is_kernels(bind->at) && !is_shared(c, node, disk->side, bind))
            add_bound(disk, bind, bind->at);
        else if (tc_view_find_bind(view, home) == bind && strcmp(home, bind->at) != 0)
            add_bound(disk, bind, home);
    }
}

static int set_disk(const struct tc_commands *c, struct tc_supervisor *supervisor, uint16_t node, uint16_t side,
                    struct tc_error *err)
{
    const struct tc_view *view = c->views[tc_view_of_side(node, side)];
    struct tc_disk disk = {.side = side};
    int status = 0;
    snprintf(disk.copies, sizeof disk.copies, "%s/%u.copies", c->scratch, tc_view_of_side(node, side));
    snprintf(disk.directory, sizeof disk.directory, "%s", view->directory);
    if (c->spec->nodes[node].log[0])
        tc_commands_inner_path(c, node, c->spec->nodes[node].log, disk.log);
    if (view->data[0])
        status = add_data(view, &disk, err);
    else
        add_own_folders(c, node, &disk);
    if (disk.folder_count > TC_DISK_FOLDERS_MAX)
        return tc_error_set(err, TC_EUSAGE, "replica %u can write in more than %d mounts: name its data by data = …",
                            node, TC_DISK_FOLDERS_MAX);
    return status < 0 ? status : tc_supervisor_set_disk(supervisor, node, &disk, err);
}

int tc_commands_set_disk(const struct tc_commands *c, struct tc_supervisor *supervisor, uint16_t node,
                         struct tc_error *err)
{
    int status = 0;
    for (uint16_t side = 0; status == 0 && side <= c->views[node]->side_count; side++)
        status = set_disk(c, supervisor, node, side, err);
    return status;
}
