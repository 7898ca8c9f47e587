#define _GNU_SOURCE
#include "commands.h"

#include "adopt.h"
#include "copy.h"
#include "injectors/process/mounts.h"
#include "movable.h"
#include "proxy/base/pattern.h"
#include "proxy/driver/launch_files.h"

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

#define TMPFS           "/dev/shm"
#define ROOM_BYTES      ((uint64_t)256 << 20) /* less on tmpfs: the changes go to the temporary directory */
#define ADOPTED_BYTES   ((uint64_t)256 << 20)
#define MOVABLE_BYTES   ((uint64_t)64 << 20) /* of all nodes together */
#define TWIN_BYTES      ((uint64_t)1 << 30)
#define MOVABLE_ENTRIES 4096 /* that are looked at for one node */
#define DIRECTORIES_MAX 4    /* directory, home, data, and the cluster file's */
#define TEMPORARY_MAX   7    /* see add_temporary */

/* A directory of the machine, and where its changes go. */
struct changed {
    char at[TC_PATH_MAX], by[TC_PATH_MAX];
    bool is_named; /* by `directory`, `home` or `data`: the node may bind its own sockets in place of those there */
};

/* How one process sees the machine. */
struct view {
    struct changed changed[DIRECTORIES_MAX];
    size_t changed_count;
    char directory[TC_PATH_MAX], data[TC_PATH_MAX], wiped[TC_PATH_MAX];
};

/* What the second process of a replica has in place of the first one's view and of the shared directories. */
struct twin {
    struct view view;
    struct changed temporary[TEMPORARY_MAX];
    struct tc_process_files files;
    bool is_wiped;
};

struct tc_commands {
    const struct tc_cluster_spec *spec;
    char scratch[TC_PATH_MAX];
    struct view views[TC_REPLICAS_MAX + 1];  /* the last: the clients' */
    struct changed temporary[TEMPORARY_MAX]; /* shared by all processes */
    size_t temporary_count;
    struct tc_process_files files;       /* in which those are mounted, from the first start on */
    struct twin *twins[TC_REPLICAS_MAX]; /* NULL: the replica has none */
};

static const struct tc_start_spec *get_start(const struct tc_commands *c, uint16_t node)
{
    return node < TC_REPLICAS_MAX ? &c->spec->nodes[node].start : &c->spec->clients;
}

static size_t get_index(const struct tc_commands *c, uint16_t node)
{
    return node < TC_REPLICAS_MAX ? node : TC_REPLICAS_MAX;
}

/* The rest of `path` below `directory`, with its slash; NULL if it is not below. */
static const char *find_below(const char *path, const char *directory)
{
    const size_t len = strlen(directory);
    return strncmp(path, directory, len) == 0 && (path[len] == '/' || path[len] == '\0') ? path + len : NULL;
}

/* The absolute path of a directory that the cluster file names; its own directory for "". */
static int find_directory(const struct tc_commands *c, const struct tc_start_spec *start, const char *what,
                          const char *named, char out[static TC_PATH_MAX], struct tc_error *err)
{
    char path[2 * TC_PATH_MAX], found[PATH_MAX];
    const char *file = c->spec->path, *slash = strrchr(file, '/');
    if (named[0] == '/')
        snprintf(path, sizeof path, "%s", named);
    else
        snprintf(path, sizeof path, "%.*s%s", slash ? (int)(slash - file + 1) : 0, file, *named ? named : ".");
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

/* Where the changes to `path` go: into the first of the directories that holds it. 1, 0 if none does, or TC_EUSAGE. */
static int find_changes(const struct changed *list, size_t count, const char *path, char out[static TC_PATH_MAX],
                        struct tc_error *err)
{
    for (size_t i = 0; i < count; i++) {
        const char *below = find_below(path, list[i].at);
        if (below)
            return snprintf(out, TC_PATH_MAX, "%s/changes%s", list[i].by, below) < TC_PATH_MAX
                       ? 1
                       : tc_error_set(err, TC_EUSAGE, "%s: path too long", path);
    }
    return 0;
}

/* True if another of the directories holds directories[i]. Of equal ones, the first holds the others. */
static bool is_nested(char (*directories)[TC_PATH_MAX], size_t count, size_t i)
{
    for (size_t other = 0; other < count; other++) {
        const char *below = find_below(directories[i], directories[other]);
        if (below && (*below || other < i))
            return true;
    }
    return false;
}

/* Gives each outermost directory a place for its changes, which is named after `owner`. */
static int list_changed(const struct tc_commands *c, const char *owner, char (*directories)[TC_PATH_MAX], size_t count,
                        struct changed *list, size_t *listed, struct tc_error *err)
{
    char path[TC_PATH_MAX + 16];
    int status = 0;
    for (size_t i = 0; status == 0 && i < count; i++) {
        if (is_nested(directories, count, i))
            continue;
        struct changed *changed = &list[(*listed)++];
        memcpy(changed->at, directories[i], sizeof changed->at);
        if (snprintf(changed->by, sizeof changed->by, "%s/%s.%zu", c->scratch, owner, i) >= (int)sizeof changed->by)
            return tc_error_set(err, TC_EUSAGE, "%s: path too long", c->scratch);
        snprintf(path, sizeof path, "%s/changes", changed->by);
        status = tc_make_directories(path, err);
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
    return strcmp(out, "/dev") != 0 && !find_below(out, "/proc");
}

/* In a user namespace an overlay cannot copy a directory of another user, and so nothing below it. If `directory` lies
 * in a shared one, it and its parents are therefore made among the changes beforehand. */
static int make_shared_parents(const struct tc_commands *c, const char *directory, struct tc_error *err)
{
    char changes[TC_PATH_MAX];
    const int found = geteuid() == 0 ? 0 : find_changes(c->temporary, c->temporary_count, directory, changes, err);
    return found > 0 ? tc_make_directories(changes, err) : found;
}

/* Lets an ordinary user rename directories. Those in `data` and `home` are the most likely ones, and come first. */
static void copy_movable(const struct tc_commands *c, const struct view *view, char (*directories)[TC_PATH_MAX],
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

/* The first `named` directories are those that the cluster file names. Only they are searched for files of other
 * users: the cluster file's own folder may be large, and `directory` is how a user avoids that search. */
static int add_changed(struct tc_commands *c, size_t index, char (*directories)[TC_PATH_MAX], size_t named,
                       struct tc_error *err)
{
    struct view *view = &c->views[index];
    char owner[24], changes[TC_PATH_MAX];
    const size_t count = named + find_own_folder(c, directories[named]);
    snprintf(owner, sizeof owner, "%zu", index);
    int status = list_changed(c, owner, directories, count, view->changed, &view->changed_count, err);
    for (size_t i = 0; status == 0 && i < view->changed_count; i++) {
        for (size_t k = 0; k < named; k++)
            view->changed[i].is_named |= strcmp(view->changed[i].at, directories[k]) == 0;
        status = make_shared_parents(c, view->changed[i].at, err);
    }
    for (size_t i = 0; status >= 0 && geteuid() != 0 && i < named; i++) {
        if (is_nested(directories, named, i))
            continue;
        status = find_changes(view->changed, view->changed_count, directories[i], changes, err);
        assert(status != 0);
        if (status > 0)
            status = tc_make_directories(changes, err);
        if (status == 0)
            status = tc_adopt_files(directories[i], changes, ADOPTED_BYTES, err);
    }
    if (status >= 0 && geteuid() != 0)
        copy_movable(c, view, directories, named, count);
    return status;
}

static int make_view(struct tc_commands *c, uint16_t node, struct tc_error *err)
{
    const struct tc_start_spec *start = get_start(c, node);
    const char *home = node < TC_REPLICAS_MAX ? c->spec->nodes[node].home : "";
    const size_t index = get_index(c, node);
    struct view *view = &c->views[index];
    char directories[DIRECTORIES_MAX][TC_PATH_MAX] = {0};
    size_t count = 0;
    int status = find_directory(c, start, "directory", start->directory, view->directory, err);
    memcpy(directories[count++], view->directory, TC_PATH_MAX);
    if (status == 0 && home[0])
        status = find_directory(c, start, "home", home, directories[count++], err);
    if (status == 0 && start->data[0]) {
        status = find_directory(c, start, "data", start->data, view->data, err);
        memcpy(directories[count++], view->data, TC_PATH_MAX);
        snprintf(view->wiped, sizeof view->wiped, "%.490s/%zu.wiped", c->scratch, index);
        if (status == 0)
            status = tc_make_directories(view->wiped, err);
    }
    return status < 0 ? status : add_changed(c, index, directories, count, err);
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
            status = tc_make_directories(changes, err);
        if (status == 0)
            (void)chmod(changes, modes[i] | S_IRWXU);
    }
    return status;
}

/* Mounts and their changes are compared by path, so the path must be free of links. */
static int make_scratch(struct tc_commands *c, struct tc_error *err)
{
    char found[PATH_MAX];
    const char *other = getenv("TMPDIR");
    other = other && *other ? other : "/tmp";
    const char *parent = access(TMPFS, W_OK | X_OK) == 0 ? tc_choose_directory(TMPFS, other, ROOM_BYTES) : other;
    if (realpath(parent, found) && tc_make_scratch(found, c->scratch, sizeof c->scratch))
        return 0;
    c->scratch[0] = '\0';
    return tc_error_set(err, TC_EIO, "%s: cannot make a directory for the replicas' changes: %s", parent,
                        strerror(errno));
}

int tc_commands_prepare(const struct tc_cluster_spec *spec, struct tc_commands **out, struct tc_error *err)
{
    struct tc_commands *c = calloc(1, sizeof *c);
    *out = NULL;
    if (!c)
        return tc_error_set(err, TC_EMEMORY, "no memory for the replicas' directories");
    c->spec = spec;
    c->files = TC_PROCESS_FILES_NONE;
    int status = make_scratch(c, err);
    if (status == 0)
        status = add_temporary(c, err);
    for (uint16_t node = 0; status == 0 && node < spec->cluster.n; node++)
        status = make_view(c, node, err);
    if (status == 0 && spec->clients.argument_count > 0)
        status = make_view(c, TC_CLIENT_FIRST, err);
    if (status < 0) {
        tc_commands_free(c);
        return status;
    }
    *out = c;
    return 0;
}

/* The absolute path of a file that the cluster file names. It and its folders may not exist yet: links are resolved in
 * the folders that do. */
static void find_file(const struct tc_commands *c, const char *named, char out[static TC_PATH_MAX])
{
    char path[2 * TC_PATH_MAX], folder[PATH_MAX];
    const char *file = c->spec->path, *slash = strrchr(file, '/');
    if (named[0] == '/')
        snprintf(path, sizeof path, "%s", named);
    else
        snprintf(path, sizeof path, "%.*s/%s", slash ? (int)(slash - file) : 1, slash ? file : ".", named);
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

static int create_empty(const char *path, struct tc_error *err)
{
    char folder[TC_PATH_MAX];
    snprintf(folder, sizeof folder, "%.*s", (int)(strrchr(path, '/') - path), path);
    const int status = tc_make_directories(folder, err);
    const int fd = status < 0 ? -1 : open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    if (fd < 0)
        return status < 0 ? status : tc_error_set(err, TC_EIO, "%s: %s", path, strerror(errno));
    close(fd);
    return 0;
}

/* As find_changes, for what the process with this view writes. Its own directories are mounted over the shared. */
static int find_written(const struct tc_commands *c, const struct view *view, const char *path,
                        char out[static TC_PATH_MAX], struct tc_error *err)
{
    const int found = find_changes(view->changed, view->changed_count, path, out, err);
    return found ? found : find_changes(c->temporary, c->temporary_count, path, out, err);
}

/* Empties the files of the machine that match a pattern, in the view's copy. */
static int empty_matches(const struct tc_commands *c, const struct view *view, const char *pattern,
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
        status = lstat(path, &st) == 0 && S_ISREG(st.st_mode) ? find_written(c, view, path, changes, err) : 0;
        if (status > 0)
            status = create_empty(changes, err);
    }
    globfree(&matches);
    return status;
}

int tc_commands_log(const struct tc_commands *c, uint16_t node, char out[static TC_PATH_MAX], struct tc_error *err)
{
    const struct view *view = &c->views[get_index(c, node)];
    char path[TC_PATH_MAX], target[PATH_MAX];
    struct stat st;
    find_file(c, c->spec->nodes[node].log, path);
    memcpy(out, path, sizeof path);
    int found = find_written(c, view, path, out, err);
    if (found == 0 && realpath(path, target)) /* a link in a read-only directory */
        found = find_written(c, view, target, out, err);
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

/* A `process` other than `node` is its twin. */
static int start_process(struct tc_commands *c, struct tc_supervisor *supervisor, uint16_t node, uint16_t process,
                         int user_fd, int net_fd, struct tc_error *err)
{
    const struct tc_start_spec *start = get_start(c, node);
    struct twin *twin = process != node ? c->twins[node] : NULL;
    const struct view *view = twin ? &twin->view : &c->views[get_index(c, node)];
    const struct changed *temporary = twin ? twin->temporary : c->temporary;
    struct tc_process_files *files = twin ? &twin->files : &c->files;
    _Static_assert(TC_BESIDE_MAX <= TC_PROCESS_BESIDE_MAX, "the supervisor takes all commands");
    const char *arguments[TC_COMMAND_WORDS_MAX + 1], *environment[TC_COMMAND_WORDS_MAX + 1];
    const char *beside[TC_COMMAND_WORDS_MAX + TC_BESIDE_MAX], **next = beside;
    struct tc_process_mount mounts[TEMPORARY_MAX + DIRECTORIES_MAX + 3];
    char hosts[TC_PATH_MAX + 16], resolver[TC_PATH_MAX + 16];
    size_t count = 0;
    tc_start_list(start->command, start->argument_count, arguments);
    tc_start_list(start->environment, start->environment_count, environment);
    for (uint32_t i = 0; i < start->beside_count; i++)
        next = tc_start_list(start->beside[i].command, start->beside[i].argument_count, next);
    for (size_t i = 0; i < c->temporary_count; i++)
        mounts[count++] = (struct tc_process_mount){TC_MOUNT_SHARED, temporary[i].at, temporary[i].by, NULL};
    const int status = files->mount_fd < 0 ? tc_mounts_open(mounts, count, user_fd, files, err) : 0;
    if (status < 0)
        return status;
    for (size_t i = 0; i < view->changed_count; i++)
        mounts[count++] = (struct tc_process_mount){view->changed[i].is_named ? TC_MOUNT_CHANGES : TC_MOUNT_SOCKETS,
                                                    view->changed[i].at, view->changed[i].by, NULL};
    if (view->data[0])
        mounts[count++] = (struct tc_process_mount){twin && twin->is_wiped ? TC_MOUNT_FILE : TC_MOUNT_WIPED, view->data,
                                                    view->wiped, NULL};
    snprintf(hosts, sizeof hosts, "%s/hosts", c->scratch);
    snprintf(resolver, sizeof resolver, "%s/resolv.conf", c->scratch);
    if (net_fd >= 0) {
        mounts[count++] = (struct tc_process_mount){TC_MOUNT_FILE, "/etc/hosts", hosts, NULL};
        mounts[count++] = (struct tc_process_mount){TC_MOUNT_FILE, "/etc/resolv.conf", resolver, NULL};
    }
    const struct tc_process_spec spec = {
        .node = process,
        .argv = arguments,
        .beside = beside,
        .beside_count = start->beside_count,
        .has_terminal = needs_terminal(c, node),
        .listen_fd = -1,
        .data_dir = view->wiped,
        .directory = view->directory,
        .stop = start->stop,
        .environment = environment,
        .mounts = mounts,
        .mount_count = count,
        .files = files,
        .net_fd = net_fd,
    };
    return tc_supervisor_spawn(supervisor, &spec, err);
}

int tc_commands_start(struct tc_commands *c, struct tc_supervisor *supervisor, uint16_t node, int user_fd, int net_fd,
                      struct tc_error *err)
{
    return start_process(c, supervisor, node, node, user_fd, net_fd, err);
}

/* ---- twins ---- */

/* Copies are named after their originals, and stand beside them: overlay.h leaves the scratch directory out. */
void tc_commands_twin_path(const struct tc_commands *c, uint16_t node, const char *path, char out[static TC_PATH_MAX])
{
    const char *below = find_below(path, c->scratch);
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
    const int status = *part || !*copy ? tc_make_directories(copy, err) : 0;
    return status < 0 ? status : tc_copy_changes(from, to, room_bytes, err);
}

int tc_commands_add_twin(struct tc_commands *c, uint16_t node, bool is_wiped, struct tc_error *err)
{
    uint64_t room_bytes = TWIN_BYTES;
    assert(!c->twins[node]);
    struct twin *twin = c->twins[node] = malloc(sizeof *twin);
    if (!twin)
        return tc_error_set(err, TC_EMEMORY, "no memory for its directories");
    *twin = (struct twin){.view = c->views[node], .files = TC_PROCESS_FILES_NONE, .is_wiped = is_wiped};
    memcpy(twin->temporary, c->temporary, sizeof twin->temporary);
    int status = twin->view.data[0] ? copy_for_twin(c, node, twin->view.wiped, "", &room_bytes, err) : 0;
    for (size_t i = 0; status == 0 && i < twin->view.changed_count; i++)
        status = copy_for_twin(c, node, twin->view.changed[i].by, "/changes", &room_bytes, err);
    for (size_t i = 0; status == 0 && i < c->temporary_count; i++)
        status = copy_for_twin(c, node, twin->temporary[i].by, "/changes", &room_bytes, err);
    if (status == TC_ELIMIT)
        return tc_error_set(err, TC_ELIMIT,
                            "expected at most 1 GiB to copy, but the replica has written more: start its twin earlier");
    return status;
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
    for (size_t i = 0; i < TC_REPLICAS_MAX; i++) {
        if (c->twins[i])
            tc_mounts_close(&c->twins[i]->files);
        free(c->twins[i]);
    }
    if (c->scratch[0])
        (void)tc_remove_tree(c->scratch, NULL);
    free(c);
}
