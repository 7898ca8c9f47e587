#include "commands.h"

#include "driver.h"
#include "injectors/process/copy.h"
#include "injectors/process/mounts.h"
#include "powers.h"
#include "program.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/pattern.h"
#include "proxy/base/words.h"
#include "view.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* What the second process of a replica has in place of the first one's view and of the shared directories. */
struct tc_twin_view {
    struct tc_view views[1 + TC_BESIDE_MAX]; /* the replica's, then those of its side services */
    struct tc_view_copy temporary[TC_VIEW_SHARED_MAX];
    struct tc_process_files files;
    bool is_wiped;
    uint16_t number; /* its place in tc_commands.twins, after which its copies are named */
};

static int list_starts(struct tc_commands *c, uint16_t node, struct tc_error *err)
{
    const struct tc_cluster_node *given = &c->spec->nodes[node];
    c->starts[node][TC_START_FIRST] = &given->start;
    for (int kind = 0; kind < TC_START_KINDS; kind++) {
        if (!given->others[kind])
            continue;
        struct tc_start_spec start = *given->others[kind];
        if (!start.left_out && tc_cluster_other_program(c->spec, &start, err) < 0)
            return tc_error_wrap(err, "to run %s, give the whole command", start.program);
        c->starts[node][kind] = tc_start_keep_spec(&start);
        if (!c->starts[node][kind])
            return tc_error_set(err, TC_EMEMORY, "no memory for a command");
    }
    return 0;
}

int tc_commands_prepare(const struct tc_cluster_spec *spec, struct tc_commands **out, struct tc_error *err)
{
    struct tc_commands *c = calloc(1, sizeof *c);
    *out = NULL;
    if (!c)
        return tc_error_set(err, TC_EMEMORY, "no memory for the replicas' directories");
    c->spec = spec;
    c->files = TC_PROCESS_FILES_NONE;
    int status = tc_views_make(c, err);
    if (status == 0)
        status = tc_commands_write_powers(c, err);
    for (uint16_t node = 0; status == 0 && node < spec->cluster.n; node++)
        status = list_starts(c, node, err);
    if (status < 0) {
        tc_commands_free(c);
        return status;
    }
    *out = c;
    return 0;
}

static int create_empty(const char *path, struct tc_error *err)
{
    char folder[TC_PATH_MAX];
    snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(path, '/') - path), path);
    const int status = tc_files_make_path(folder, err);
    const int fd = status < 0 ? -1 : open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    if (fd < 0)
        return status < 0 ? status : tc_error_set(err, TC_EIO, "%s: %s", path, strerror(errno));
    close(fd);
    return 0;
}

/* Empties the files of the machine that match a pattern, in the view's copy. */
static int empty_matches(const struct tc_commands *c, const struct tc_view *view, const char *pattern,
                         struct tc_error *err)
{
    char escaped[2 * TC_PATH_MAX], changes[TC_PATH_MAX];
    glob_t matches = {0};
    struct stat st;
    int status = 0;
    if (tc_pattern_escape(pattern, escaped, sizeof escaped))
        (void)glob(escaped, 0, NULL, &matches);
    for (size_t i = 0; status >= 0 && i < matches.gl_pathc; i++) {
        const char *path = matches.gl_pathv[i];
        status = lstat(path, &st) == 0 && S_ISREG(st.st_mode) ? tc_view_find_written(c, view, path, changes, err) : 0;
        if (status > 0)
            status = create_empty(changes, err);
    }
    globfree(&matches);
    return status;
}

int tc_commands_log(const struct tc_commands *c, uint16_t node, char out[static TC_PATH_MAX], struct tc_error *err)
{
    const struct tc_view *view = c->views[node];
    char path[TC_PATH_MAX], target[PATH_MAX];
    struct stat st;
    tc_commands_inner_path(c, node, c->spec->nodes[node].log, path);
    memcpy(out, path, sizeof path);
    const struct tc_view_bind *bind = tc_view_find_bind(view, path);
    if (bind && !bind->source[0]) {
        snprintf(out, TC_PATH_MAX, "%s%s", bind->by, path + strlen(bind->at));
        return 0;
    }
    if (bind) {
        snprintf(path, sizeof path, "%s%s", bind->source, out + strlen(bind->at));
        view = NULL;
    }
    int found = tc_view_find_written(c, view, path, out, err);
    if (found == 0 && realpath(path, target)) /* a link in a read-only directory */
        found = tc_view_find_written(c, view, target, out, err);
    if (found <= 0)
        return found;
    if (tc_is_pattern(path))
        return empty_matches(c, view, path, err);
    /* The empty file also replaces a link, so the log is where turncoat reads it. */
    return lstat(path, &st) == 0 && !S_ISDIR(st.st_mode) ? create_empty(out, err) : 0;
}

/* On a terminal a program writes each line at once. It may then use colours, which the driver has to remove. */
static bool needs_terminal(const struct tc_commands *c, uint16_t node)
{
    const struct tc_protocol *protocol = tc_protocol_find(c->spec->protocol);
    return node < TC_REPLICAS_MAX && protocol && protocol->may_buffer_output;
}

/* The mounts of one process, with the paths that were made for them. */
struct mount_list {
    struct tc_process_mount items[TC_PROCESS_MOUNTS_MAX];
    char paths[TC_PROCESS_MOUNTS_MAX][TC_PATH_MAX];
    size_t count;
};
_Static_assert(TC_VIEW_SHARED_MAX + TC_VIEW_COPIES_MAX + TC_VIEW_BINDS_MAX + 7 <= TC_PROCESS_MOUNTS_MAX,
               "the supervisor takes all mounts");

/* Adds a mount before those from `first` on that it would hide. */
static void insert_mount(struct mount_list *list, size_t first, struct tc_process_mount mount)
{
    size_t at = list->count++;
    for (; at > first && strlen(list->items[at - 1].at) > strlen(mount.at); at--)
        list->items[at] = list->items[at - 1];
    list->items[at] = mount;
}

static void list_copy(struct mount_list *list, enum tc_process_mount_kind kind, const struct tc_view_copy *copy)
{
    list->items[list->count++] = (struct tc_process_mount){kind, copy->at, copy->by, copy->from};
}

static void list_mounts(const struct tc_commands *c, uint16_t node, const struct tc_view *view,
                        const struct tc_twin_view *twin, struct mount_list *list)
{
    const struct tc_view_copy *temporary = twin ? twin->temporary : c->temporary;
    list->count = 0;
    if (view->root.by[0])
        list_copy(list, TC_MOUNT_CHANGES, &view->root);
    for (size_t i = 0; i < c->temporary_count && temporary[i].at[0] && !tc_start_has_image(view->start); i++)
        list_copy(list, TC_MOUNT_SHARED, &temporary[i]);
    for (size_t i = 0; i < view->changed_count; i++)
        list_copy(list, view->changed[i].is_named ? TC_MOUNT_CHANGES : TC_MOUNT_SOCKETS, &view->changed[i]);
    const size_t first = list->count;
    for (size_t i = 0; i < view->bind_count; i++) {
        const struct tc_view_bind *bind = &view->binds[i];
        char *copy = list->paths[list->count];
        tc_commands_twin_path(c, twin ? twin->number : node, bind->by, copy);
        const enum tc_process_mount_kind kind = bind->is_memory      ? TC_MOUNT_MEMORY
                                                : bind->is_read_only ? TC_MOUNT_READ_ONLY
                                                                     : TC_MOUNT_BIND;
        insert_mount(list, first, (struct tc_process_mount){kind, bind->at, twin && *copy ? copy : bind->by, NULL});
    }
    if (view->data[0])
        insert_mount(list, first,
                     (struct tc_process_mount){twin && twin->is_wiped ? TC_MOUNT_BIND : TC_MOUNT_WIPED, view->data,
                                               view->wiped, NULL});
}

/* The laboratory's file `path` of /etc. An image may lack it. */
static void list_name_file(const struct tc_commands *c, const struct tc_view *view, const char *path,
                           struct mount_list *list)
{
    char *by = list->paths[list->count];
    snprintf(by, TC_PATH_MAX, "%s%s", c->scratch, strrchr(path, '/'));
    (void)chmod(by, 0644); /* for every user, whatever the umask */
    list->items[list->count++] =
        (struct tc_process_mount){view->start->container.root ? TC_MOUNT_BIND : TC_MOUNT_FILE, path, by, NULL};
}

static void list_home_file(const struct tc_commands *c, uint16_t node, enum tc_process_mount_kind kind,
                           const char *name, const char *by, struct mount_list *list)
{
    char named[2 * TC_PATH_MAX], *at = list->paths[list->count];
    snprintf(named, sizeof named, "%s/%s", c->spec->nodes[node].home, name);
    tc_commands_inner_path(c, node, name[0] == '/' ? name : named, at);
    list->items[list->count++] = (struct tc_process_mount){kind, at, by, NULL};
}

/* The files that an operator puts into the home of a replica that joins, or that gets other voting powers. */
static void list_home_files(const struct tc_commands *c, uint16_t node, const struct tc_view *view,
                            struct mount_list *list)
{
    const struct tc_protocol *protocol = tc_protocol_find(c->spec->protocol);
    const struct tc_driver *driver = protocol ? tc_driver_of(protocol) : NULL;
    if (node >= TC_REPLICAS_MAX || !c->spec->nodes[node].home[0] || !driver || !driver->homes)
        return;
    struct tc_settings settings;
    const bool is_joiner = view->wiped[0] && tc_nodeset_has(&c->joiners, node);
    if (is_joiner || c->genesis[0])
        (void)driver->homes->settings(c->spec, node, &settings, NULL);
    if (is_joiner)
        list_home_file(c, node, TC_MOUNT_DEFAULT, settings.files.signing_state, driver->homes->fresh_text, list);
    if (c->genesis[0])
        list_home_file(c, node, TC_MOUNT_CONTENT, settings.files.genesis, c->genesis, list);
    if (c->settings[node][0])
        list_home_file(c, node, TC_MOUNT_CONTENT, driver->settings->file, c->settings[node], list);
}

void tc_commands_add_joiner(struct tc_commands *c, uint16_t node)
{
    tc_nodeset_add(&c->joiners, node);
}

const char *tc_commands_replace_settings(struct tc_commands *c, uint16_t node)
{
    assert(node < TC_REPLICAS_MAX);
    snprintf(c->settings[node], TC_PATH_MAX, "%s/settings.%u", c->scratch, node);
    return c->settings[node];
}

static int open_shared(const struct tc_view_copy *copies, size_t count, int user_fd, struct tc_process_files *files,
                       struct tc_error *err)
{
    struct tc_process_mount mounts[TC_VIEW_SHARED_MAX];
    for (size_t i = 0; i < count; i++)
        mounts[i] = (struct tc_process_mount){TC_MOUNT_SHARED, copies[i].at, copies[i].by, NULL};
    return files->mount_fd < 0 ? tc_mounts_open(mounts, count, user_fd, files, err) : 0;
}

static struct tc_process_side describe_side(const struct tc_start_spec *start, uint16_t number)
{
    if (number == 0)
        return (struct tc_process_side){0};
    struct tc_process_side side = {number, start->ready_port, start->needed_port, start->is_optional, ""};
    snprintf(side.name, sizeof side.name, "%s", start->name);
    return side;
}

/* Registers a side service, or with `side` 0 starts the node. */
static int spawn_part(struct tc_commands *c, struct tc_supervisor *supervisor, uint16_t node, uint16_t side,
                      uint16_t process, int user_fd, int net_fd, struct tc_error *err)
{
    struct tc_twin_view *twin = process != node ? c->twins[node] : NULL;
    if (tc_nodeset_has(&c->afresh, node))
        twin = c->twins[TC_REPLICAS_MAX + node];
    const struct tc_view *view = twin ? &twin->views[side] : c->views[tc_view_of_side(node, side)];
    const struct tc_start_spec *start = view->start;
    struct tc_process_files *files = twin ? &twin->files : &c->files;
    _Static_assert(TC_BESIDE_MAX <= TC_PROCESS_BESIDE_MAX, "the supervisor takes all commands");
    const char *arguments[TC_COMMAND_WORDS_MAX + 1], *health[TC_COMMAND_WORDS_MAX + 1];
    const char *beside[TC_COMMAND_WORDS_MAX + TC_BESIDE_MAX], **next = beside;
    char hostname[sizeof view->identity.hostname + 16];
    const char *environment[TC_COMMAND_WORDS_MAX + 2] = {hostname};
    struct mount_list mounts;
    snprintf(hostname, sizeof hostname, "HOSTNAME=%s", view->identity.hostname);
    tc_start_list(start->command, start->argument_count, arguments);
    tc_start_list(start->healthy.row, start->healthy.count, health);
    tc_start_list(start->environment, start->environment_count, environment + 1);
    for (uint32_t i = 0; i < start->beside_count; i++)
        next = tc_start_list(start->beside[i].command, start->beside[i].argument_count, next);
    const int status = open_shared(twin ? twin->temporary : c->temporary, c->temporary_count, user_fd, files, err);
    if (status < 0)
        return status;
    list_mounts(c, node, view, twin, &mounts);
    if (side == 0)
        list_home_files(c, node, view, &mounts);
    if (net_fd >= 0) {
        list_name_file(c, view, "/etc/hosts", &mounts);
        list_name_file(c, view, "/etc/resolv.conf", &mounts);
    }
    const struct tc_process_spec spec = {
        .node = process,
        .side = describe_side(start, side),
        .argv = arguments,
        .beside = beside,
        .beside_count = start->beside_count,
        .health =
            node != TC_CLIENT_FIRST && (!twin || side > 0) && !start->ready[0] && !start->ready_port ? health : NULL,
        .health_interval_ns = start->healthy_interval_ns,
        .identity = view->identity,
        .has_terminal = needs_terminal(c, node),
        .listen_fd = -1,
        .data_dir = view->wiped,
        .directory = view->directory,
        .stop = start->stop,
        .environment = view->identity.hostname[0] ? environment : environment + 1,
        .mounts = mounts.items,
        .mount_count = mounts.count,
        .files = files,
        .net_fd = net_fd,
    };
    return tc_supervisor_spawn(supervisor, &spec, err);
}

/* A `process` other than `node` is its twin. */
static int start_process(struct tc_commands *c, struct tc_supervisor *supervisor, uint16_t node, uint16_t process,
                         int user_fd, int net_fd, struct tc_error *err)
{
    int status = 0;
    for (uint16_t side = 1; status == 0 && side <= c->views[node]->side_count; side++)
        status = spawn_part(c, supervisor, node, side, process, user_fd, net_fd, err);
    return status < 0 ? status : spawn_part(c, supervisor, node, 0, process, user_fd, net_fd, err);
}

int tc_commands_start(struct tc_commands *c, struct tc_supervisor *supervisor, uint16_t node, int user_fd, int net_fd,
                      struct tc_error *err)
{
    return start_process(c, supervisor, node, node, user_fd, net_fd, err);
}

int tc_commands_choose(struct tc_commands *c, uint16_t node, enum tc_start_kind kind, struct tc_error *err)
{
    const struct tc_start_spec *start = c->starts[node][kind];
    assert(start);
    if (start->left_out)
        return tc_error_set(err, TC_EUSAGE, "%s: %s", start->origin, start->left_out);
    return tc_view_switch(c,
                          tc_nodeset_has(&c->afresh, node) ? c->twins[TC_REPLICAS_MAX + node]->views : c->views[node],
                          node, start, err);
}

/* ---- setup ---- */

/* Adds the changes of `made` to those of the copies that show the same files of the machine. */
static int pass_changes(const struct tc_view_copy *made, const struct tc_view_copy *copies, size_t count,
                        struct tc_error *err)
{
    char from[2 * TC_PATH_MAX], to[2 * TC_PATH_MAX];
    int status = 0;
    for (size_t i = 0; status == 0 && i < count; i++) {
        uint64_t room_bytes = TC_VIEW_COPY_BYTES;
        const char *inner = tc_find_below(copies[i].at, made->at), *outer = tc_find_below(made->at, copies[i].at);
        snprintf(from, sizeof from, "%s/changes%s", made->by, inner ? inner : "");
        snprintf(to, sizeof to, "%s/changes%s", copies[i].by, outer ? outer : "");
        if (!copies[i].from && (inner || outer) && access(from, F_OK) == 0)
            status = tc_copy_changes(from, to, &room_bytes, err);
    }
    return status;
}

int tc_commands_end_step(struct tc_commands *c, uint16_t step, struct tc_error *err)
{
    const struct tc_view *view = c->views[step];
    int status = 0;
    if (tc_start_has_image(view->start))
        return 0;
    /* An overlay must not be mounted while its changes are written, and a service keeps the shared ones mounted. */
    bool has_service = false;
    for (uint16_t node = TC_SETUP_FIRST; node < step; node++)
        has_service |= c->views[node] && c->views[node]->start->runs == TC_RUNS_THROUGHOUT;
    if (!has_service)
        tc_mounts_close(&c->files);
    for (size_t i = 0; status == 0 && i < view->changed_count; i++) {
        status = has_service ? 0 : pass_changes(&view->changed[i], c->temporary, c->temporary_count, err);
        for (size_t node = 0; status == 0 && node < TC_VIEWS_MAX; node++)
            if ((node < TC_SETUP_FIRST || node > step) && c->views[node])
                status = pass_changes(&view->changed[i], c->views[node]->changed, c->views[node]->changed_count, err);
    }
    return status;
}

/* ---- twins ---- */

/* Copies are named after their originals, and stand beside them: overlay.h leaves the scratch directory out. */
void tc_commands_twin_path(const struct tc_commands *c, uint16_t node, const char *path, char out[static TC_PATH_MAX])
{
    const char *below = tc_find_below(path, c->scratch);
    if (!below || !*below || snprintf(out, TC_PATH_MAX, "%s/twin%u.%s", c->scratch, node, below + 1) >= TC_PATH_MAX)
        out[0] = '\0';
}

/* Copies the directory `path` with `part` appended, and replaces `path` by that of the copy. */
static int copy_for_twin(const struct tc_commands *c, uint16_t node, char path[static TC_PATH_MAX], const char *part,
                         uint64_t *room_bytes, struct tc_error *err)
{
    char from[TC_PATH_MAX + 16], to[TC_PATH_MAX + 16], copy[TC_PATH_MAX];
    tc_commands_twin_path(c, node, path, copy);
    snprintf(from, sizeof from, "%s%s", path, part);
    snprintf(to, sizeof to, "%s%s", copy, part);
    memcpy(path, copy, sizeof copy);
    const int status = *part || !*copy ? tc_files_make_path(copy, err) : 0;
    return status < 0 ? status : tc_copy_changes(from, to, room_bytes, err);
}

static int copy_view(const struct tc_commands *c, uint16_t number, struct tc_view *view, uint64_t *room_bytes,
                     struct tc_error *err)
{
    int status = view->wiped[0] ? copy_for_twin(c, number, view->wiped, "", room_bytes, err) : 0;
    if (status == 0 && view->root.by[0])
        status = copy_for_twin(c, number, view->root.by, "/changes", room_bytes, err);
    for (size_t i = 0; status == 0 && i < view->changed_count; i++)
        status = copy_for_twin(c, number, view->changed[i].by, "/changes", room_bytes, err);
    return status;
}

/* Makes c->twins[number]. */
static int copy_replica(struct tc_commands *c, uint16_t node, uint16_t number, bool is_wiped, struct tc_error *err)
{
    uint64_t room_bytes = TC_VIEW_COPY_BYTES;
    char volumes[TC_PATH_MAX];
    int status = 0;
    assert(!c->twins[number]);
    struct tc_twin_view *twin = c->twins[number] = malloc(sizeof *twin);
    if (!twin)
        return tc_error_set(err, TC_EMEMORY, "no memory for its directories");
    *twin = (struct tc_twin_view){.files = TC_PROCESS_FILES_NONE, .is_wiped = is_wiped, .number = number};
    memcpy(twin->temporary, c->temporary, sizeof twin->temporary);
    for (uint16_t side = 0; status == 0 && side <= c->views[node]->side_count; side++) {
        twin->views[side] = *c->views[tc_view_of_side(node, side)];
        status = copy_view(c, number, &twin->views[side], &room_bytes, err);
    }
    snprintf(volumes, sizeof volumes, "%s" TC_VIEW_VOLUMES, c->scratch);
    if (status == 0 && access(volumes, F_OK) == 0)
        status = copy_for_twin(c, number, volumes, "", &room_bytes, err);
    for (size_t i = 0; status == 0 && i < c->temporary_count; i++)
        status = copy_for_twin(c, number, twin->temporary[i].by, "/changes", &room_bytes, err);
    if (status == TC_ELIMIT)
        return tc_error_set(err, TC_ELIMIT,
                            "expected at most 1 GiB to copy, but the replica has written more: start its twin earlier");
    return status;
}

int tc_commands_add_twin(struct tc_commands *c, uint16_t node, bool is_wiped, struct tc_error *err)
{
    return copy_replica(c, node, node, is_wiped, err);
}

void tc_commands_keep_fresh(struct tc_commands *c, uint16_t node)
{
    struct tc_error ignored = {0};
    if (copy_replica(c, node, TC_REPLICAS_MAX + node, false, &ignored) == 0)
        return;
    free(c->twins[TC_REPLICAS_MAX + node]);
    c->twins[TC_REPLICAS_MAX + node] = NULL;
}

bool tc_commands_use_fresh(struct tc_commands *c, uint16_t node)
{
    if (c->twins[TC_REPLICAS_MAX + node])
        tc_nodeset_add(&c->afresh, node);
    return tc_nodeset_has(&c->afresh, node);
}

int tc_commands_start_twin(struct tc_commands *c, struct tc_supervisor *supervisor, uint16_t node, uint16_t process,
                           int user_fd, int net_fd, struct tc_error *err)
{
    assert(c->twins[node] && process != node);
    return start_process(c, supervisor, node, process, user_fd, net_fd, err);
}

const char *tc_commands_scratch(const struct tc_commands *c)
{
    return c->scratch;
}

void tc_commands_free(struct tc_commands *c)
{
    if (!c)
        return;
    tc_mounts_close(&c->files);
    for (size_t i = 0; i < (size_t)2 * TC_REPLICAS_MAX; i++) {
        if (c->twins[i])
            tc_mounts_close(&c->twins[i]->files);
        free(c->twins[i]);
    }
    for (size_t i = 0; i < TC_VIEWS_MAX; i++) {
        if (c->views[i])
            free(c->views[i]->binds);
        free(c->views[i]);
    }
    if (c->scratch[0])
        tc_files_discard(c->scratch);
    free(c);
}
