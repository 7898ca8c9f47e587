#define _GNU_SOURCE
#include "commands.h"

#include "adopt.h"
#include "proxy/driver/launch_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TMPFS           "/dev/shm"
#define ROOM_BYTES      ((uint64_t)256 << 20) /* less on tmpfs: the changes go to the temporary directory */
#define ADOPTED_BYTES   ((uint64_t)256 << 20)
#define DIRECTORIES_MAX 3 /* directory, home, data */

/* A directory of the machine, and where its changes go. */
struct changed {
    char at[TC_PATH_MAX], by[TC_PATH_MAX];
};

/* How one process sees the machine. */
struct view {
    struct changed changed[DIRECTORIES_MAX];
    size_t changed_count;
    char directory[TC_PATH_MAX], data[TC_PATH_MAX], wiped[TC_PATH_MAX];
};

struct tc_commands {
    const struct tc_cluster_spec *spec;
    char scratch[TC_PATH_MAX];
    struct view views[TC_REPLICAS_MAX + 1]; /* the last: the clients' */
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

/* Changes in `directory` go to a new one, unless those of a directory around it do already. */
static int add_changed(struct tc_commands *c, size_t index, const char *directory, struct tc_error *err)
{
    struct view *view = &c->views[index];
    for (size_t i = 0; i < view->changed_count; i++)
        if (find_below(directory, view->changed[i].at))
            return 0;
    struct changed *changed = &view->changed[view->changed_count];
    char path[TC_PATH_MAX + 16];
    snprintf(changed->at, sizeof changed->at, "%s", directory);
    if (snprintf(changed->by, sizeof changed->by, "%s/%zu.%zu", c->scratch, index, view->changed_count) >=
        (int)sizeof changed->by)
        return tc_error_set(err, TC_EUSAGE, "%s: path too long", c->scratch);
    view->changed_count++;
    snprintf(path, sizeof path, "%s/changes", changed->by);
    int status = tc_make_directories(path, err);
    if (status == 0 && geteuid() != 0)
        status = tc_adopt_files(directory, path, ADOPTED_BYTES, err);
    snprintf(path, sizeof path, "%s/work", changed->by);
    return status < 0 ? status : tc_make_directories(path, err);
}

static int make_view(struct tc_commands *c, uint16_t node, struct tc_error *err)
{
    const struct tc_start_spec *start = get_start(c, node);
    const char *home_named = node < TC_REPLICAS_MAX ? c->spec->nodes[node].home : "";
    const size_t index = get_index(c, node);
    struct view *view = &c->views[index];
    char home[TC_PATH_MAX];
    int status = find_directory(c, start, "directory", start->directory, view->directory, err);
    if (status == 0)
        status = add_changed(c, index, view->directory, err);
    if (status == 0 && home_named[0])
        status = find_directory(c, start, "home", home_named, home, err);
    if (status == 0 && home_named[0])
        status = add_changed(c, index, home, err);
    if (status < 0 || !start->data[0])
        return status;
    status = find_directory(c, start, "data", start->data, view->data, err);
    if (status == 0)
        status = add_changed(c, index, view->data, err);
    snprintf(view->wiped, sizeof view->wiped, "%.490s/%zu.wiped", c->scratch, index);
    return status < 0 ? status : tc_make_directories(view->wiped, err);
}

int tc_commands_prepare(const struct tc_cluster_spec *spec, struct tc_commands **out, struct tc_error *err)
{
    const char *other = getenv("TMPDIR");
    struct tc_commands *c = calloc(1, sizeof *c);
    *out = NULL;
    if (!c)
        return tc_error_set(err, TC_EMEMORY, "no memory for the replicas' directories");
    c->spec = spec;
    other = other && *other ? other : "/tmp";
    const char *parent = access(TMPFS, W_OK | X_OK) == 0 ? tc_choose_directory(TMPFS, other, ROOM_BYTES) : other;
    int status = 0;
    if (!tc_make_scratch(parent, c->scratch, sizeof c->scratch)) {
        c->scratch[0] = '\0';
        status = tc_error_set(err, TC_EIO, "%s: cannot make a directory for the replicas' changes: %s", parent,
                              strerror(errno));
    }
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

/* The absolute path of a file that the cluster file names, and that may not exist yet. */
static void find_file(const struct tc_commands *c, const char *named, char out[static TC_PATH_MAX])
{
    char path[2 * TC_PATH_MAX], folder[PATH_MAX];
    const char *file = c->spec->path, *slash = strrchr(file, '/');
    snprintf(path, sizeof path, "%.*s/%s", slash ? (int)(slash - file) : 1, slash ? file : ".", named);
    char *name = strrchr(named[0] == '/' ? strcpy(path, named) : path, '/');
    *name = '\0';
    snprintf(out, TC_PATH_MAX, "%s/%s", realpath(path, folder) ? folder : path, name + 1);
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

int tc_commands_log(const struct tc_commands *c, uint16_t node, char out[static TC_PATH_MAX], struct tc_error *err)
{
    const struct view *view = &c->views[get_index(c, node)];
    const char *below = NULL;
    char path[TC_PATH_MAX];
    struct stat st;
    find_file(c, c->spec->nodes[node].log, path);
    memcpy(out, path, sizeof path);
    for (size_t i = 0; i < view->changed_count; i++) {
        const char *found = find_below(path, view->changed[i].at);
        if (found && snprintf(out, TC_PATH_MAX, "%s/changes%s", view->changed[i].by, found) >= TC_PATH_MAX)
            return tc_error_set(err, TC_EUSAGE, "%s: path too long", path);
        below = found ? found : below;
    }
    return below && stat(path, &st) == 0 && !S_ISDIR(st.st_mode) ? create_empty(out, err) : 0;
}

/* Points to each of the texts in a row; ends with NULL. */
static void list_texts(const char *row, uint32_t count, const char **list)
{
    for (uint32_t i = 0; i < count; i++, row += strlen(row) + 1)
        list[i] = row;
    list[count] = NULL;
}

int tc_commands_start(const struct tc_commands *c, struct tc_supervisor *supervisor, uint16_t node, int user_fd,
                      int net_fd, struct tc_error *err)
{
    const struct tc_start_spec *start = get_start(c, node);
    const struct view *view = &c->views[get_index(c, node)];
    const char *arguments[TC_COMMAND_MAX + 1], *environment[TC_COMMAND_MAX + 1];
    struct tc_process_mount mounts[DIRECTORIES_MAX + 3];
    char hosts[TC_PATH_MAX + 16], resolver[TC_PATH_MAX + 16];
    size_t count = 0;
    list_texts(start->command, start->argument_count, arguments);
    list_texts(start->environment, start->environment_count, environment);
    for (size_t i = 0; i < view->changed_count; i++)
        mounts[count++] = (struct tc_process_mount){TC_MOUNT_CHANGES, view->changed[i].at, view->changed[i].by};
    if (view->data[0])
        mounts[count++] = (struct tc_process_mount){TC_MOUNT_WIPED, view->data, view->wiped};
    snprintf(hosts, sizeof hosts, "%s/hosts", c->scratch);
    snprintf(resolver, sizeof resolver, "%s/resolv.conf", c->scratch);
    if (net_fd >= 0) {
        mounts[count++] = (struct tc_process_mount){TC_MOUNT_FILE, "/etc/hosts", hosts};
        mounts[count++] = (struct tc_process_mount){TC_MOUNT_FILE, "/etc/resolv.conf", resolver};
    }
    const struct tc_process_spec spec = {
        .node = node,
        .argv = arguments,
        .listen_fd = -1,
        .data_dir = view->wiped,
        .directory = view->directory,
        .stop = start->stop,
        .environment = environment,
        .mounts = mounts,
        .mount_count = count,
        .is_inside = true,
        .user_fd = user_fd,
        .net_fd = net_fd,
    };
    return tc_supervisor_spawn(supervisor, &spec, err);
}

const char *tc_commands_scratch(const struct tc_commands *c)
{
    return c->scratch;
}

void tc_commands_free(struct tc_commands *c)
{
    if (!c)
        return;
    if (c->scratch[0])
        (void)tc_remove_tree(c->scratch, NULL);
    free(c);
}
