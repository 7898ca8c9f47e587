/* A replica's own files, its log, and its command. A file is copied to one that exists only in memory, so that the code
 * that reads keys needs no second way, and no key reaches a disk. */
#include "internal.h"
#include "proxy/base/pattern.h"
#include "proxy/base/words.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#define FILE_MAX ((size_t)16 << 20)

struct tc_running_copy {
    struct tc_running_copy *next;
    uint16_t node;
    int fd;        /* -1: there is no such file */
    char here[32]; /* its path on this machine, or "" */
    char path[];
};

/* A Compose file also serves for a laboratory, where an absolute path may be one of this machine. */
static bool is_inside(const struct tc_running_replica *replica, const char *named, const char *path)
{
    const enum tc_way way = replica ? tc_location_way(replica->given->at) : TC_WAY_NONE;
    return named[0] == '/' && way != TC_WAY_NONE && way != TC_WAY_ELSEWHERE &&
           (way != TC_WAY_COMPOSE || access(path, F_OK) != 0);
}

/* Returns the descriptor, or -1 with errno. */
static int copy_file(uint16_t node, const char *path)
{
    struct tc_inspected process;
    errno = ENOENT;
    char *bytes = tc_running_inspect(node, &process) ? malloc(FILE_MAX) : NULL;
    if (!bytes)
        return -1;
    const ssize_t len =
        tc_inspected_read(&process, &(struct tc_process_question){TC_PROCESS_FILE, path, 0}, bytes, FILE_MAX);
    int fd = len < 0 || len == FILE_MAX ? -1 : memfd_create("replica's file", MFD_CLOEXEC);
    if (fd >= 0 && write(fd, bytes, (size_t)len) != len) {
        close(fd);
        fd = -1;
    }
    explicit_bzero(bytes, len > 0 ? (size_t)len : 0);
    free(bytes);
    errno = len < 0 ? (int)-len : EFBIG;
    return fd;
}

const char *tc_running_map(uint16_t node, const char *named, const char *path)
{
    if (!is_inside(tc_running_get(node), named, path))
        return path;
    struct tc_running_copy *copy = tc_running->copies;
    while (copy && (copy->node != node || strcmp(copy->path, path) != 0))
        copy = copy->next;
    if (copy || tc_running->loop || !(copy = calloc(1, sizeof *copy + strlen(path) + 1)))
        return copy ? copy->here : "";
    copy->next = tc_running->copies;
    copy->node = node;
    memcpy(copy->path, path, strlen(path) + 1);
    copy->fd = copy_file(node, path);
    if (copy->fd >= 0)
        (void)snprintf(copy->here, sizeof copy->here, "/proc/self/fd/%d", copy->fd);
    else if (errno != ENOENT && errno != EFBIG)
        (void)fprintf(stderr, "turncoat: cannot read %s of replica %u: %s\n", path, node, strerror(errno));
    tc_running->copies = copy;
    return copy->here;
}

void tc_running_free_copies(void)
{
    for (struct tc_running_copy *copy = tc_running->copies, *next; copy; copy = next) {
        next = copy->next;
        if (copy->fd >= 0)
            close(copy->fd);
        free(copy);
    }
    tc_running->copies = NULL;
}

/* ---- commands ---- */

struct payload {
    uint8_t bytes[sizeof(struct tc_relay_command) + 2 * (size_t)TC_COMMAND_MAX + 4 * (size_t)TC_PATH_MAX];
    size_t len;
};

static void add_texts(struct payload *payload, const char *row, uint32_t count)
{
    for (; count > 0; count--) {
        const size_t size = strlen(row) + 1;
        memcpy(payload->bytes + payload->len, row, size);
        payload->len += size;
        row += size;
    }
}

static struct tc_slice write_command(const char *directory, const char *log, struct tc_texts arguments,
                                     struct tc_texts variables)
{
    static struct payload payload; /* large */
    const struct tc_relay_command head = {arguments.count, variables.count};
    memcpy(payload.bytes, &head, sizeof head);
    payload.len = sizeof head;
    add_texts(&payload, directory, 1);
    add_texts(&payload, log, 1);
    add_texts(&payload, arguments.row, arguments.count);
    add_texts(&payload, variables.row, variables.count);
    return (struct tc_slice){payload.bytes, payload.len};
}

/* A path of the cluster file as the relay needs it; "": it is not on the relay's machine. */
static const char *place_path(const struct tc_running_replica *replica, const char *named,
                              char path[static 2 * TC_PATH_MAX])
{
    const char *file = tc_running->spec->path;
    if (named[0] == '/')
        return named;
    if (!named[0] || tc_way_is_remote(replica->location.way))
        return "";
    (void)snprintf(path, 2 * (size_t)TC_PATH_MAX, "%.*s%s", tc_folder_len(file), file, named);
    return path;
}

/* The directory of a container is not this machine's. */
static bool has_start(const struct tc_running_replica *replica)
{
    const struct tc_start_spec *start = &replica->given->start;
    return start->argument_count > 0 && !tc_start_has_image(start) && start->container.entrypoint.count == 0 &&
           (replica->location.way == TC_WAY_SSH || !tc_running_has_own_network(replica->node));
}

const char *tc_running_start_obstacle(const struct tc_running_replica *replica)
{
    static const char *const of_units[TC_UNIT_COUNT] = {
        [TC_UNIT_UNREAD] = "systemctl does not describe its unit",
        [TC_UNIT_FORBIDDEN] = "its unit may not be stopped and started by hand, or only by root",
        [TC_UNIT_TRANSIENT] = "its unit is transient, so it would be gone after a stop",
        [TC_UNIT_CHANGED] = "the files of its unit have changed: run 'systemctl daemon-reload'",
        [TC_UNIT_NEEDED] = "other units would stop with its unit, and not start again",
    };
    const struct tc_cluster_node *given = replica->given;
    char log[2 * TC_PATH_MAX];
    if (replica->contact && replica->contact->service != TC_UNIT_NONE)
        return of_units[replica->contact->service];
    if (!has_start(replica))
        return "the cluster file gives no `start` by which to start it again";
    if (given->log_command.count > 0)
        return "its `log` is a command, which would miss the output after a restart by `start`: name a file as `log`";
    if (given->log[0] && !place_path(replica, given->log, log)[0])
        return "its `log` is a file of this machine, which would miss the output after a restart by `start`";
    return NULL;
}

void tc_running_send_start(struct tc_running_replica *replica)
{
    char directory[2 * TC_PATH_MAX], log[2 * TC_PATH_MAX];
    const struct tc_cluster_node *given = replica->given;
    const struct tc_start_spec *start = &given->start;
    const struct tc_slice command =
        write_command(place_path(replica, start->directory[0] ? start->directory : ".", directory),
                      tc_is_pattern(given->log) ? "" : place_path(replica, given->log, log),
                      (struct tc_texts){start->argument_count, start->command},
                      (struct tc_texts){start->environment_count, start->environment});
    tc_mux_send(&replica->contact->mux, TC_MUX_ACT, 0, TC_RESTART, command);
}

/* ---- the log ---- */

bool tc_running_has_relayed_log(const struct tc_running_replica *replica)
{
    const struct tc_cluster_node *given = replica->given;
    return given->log_command.count > 0 || is_inside(replica, given->log, given->log);
}

bool tc_running_has_output(uint16_t node)
{
    const struct tc_running_replica *replica = tc_running_get(node);
    return replica && (tc_running_has_relayed_log(replica) || (!replica->given->log[0] && tc_running_engine(replica)));
}

int tc_running_check_log(const struct tc_running_replica *replica, struct tc_error *err)
{
    struct tc_inspected process;
    const char *path = replica->given->log;
    char byte;
    if (!is_inside(replica, path, path))
        return 0;
    if (tc_is_pattern(path))
        return tc_error_set(err, TC_EUSAGE, "expected the name of one file of the replica, found the pattern %s", path);
    const ssize_t got =
        tc_running_inspect(replica->node, &process)
            ? tc_inspected_read(&process, &(struct tc_process_question){TC_PROCESS_FILE, path, 0}, &byte, 1)
            : -ESRCH;
    return got >= 0 ? 0
                    : tc_error_set(err, TC_EUSAGE, "expected a file of the replica, found %s: %s", path,
                                   strerror((int)-got));
}

int tc_running_follow_by_relay(const struct tc_running_replica *replica, struct tc_error *err)
{
    const struct tc_cluster_node *given = replica->given;
    struct tc_mux *mux = &replica->contact->mux;
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) < 0)
        return tc_error_set(err, TC_EIO, "cannot make a socket: %s", strerror(errno));
    struct tc_mux_stream *stream = tc_mux_add_stream(mux, 0, pair[0]);
    if (stream && given->log_command.count > 0)
        tc_mux_send(mux, TC_MUX_FOLLOW_COMMAND, stream->id, 0,
                    write_command("", "", given->log_command, (struct tc_texts){0}));
    else if (stream)
        tc_mux_send(mux, TC_MUX_FOLLOW_FILE, stream->id, 0,
                    (struct tc_slice){(const uint8_t *)given->log, strlen(given->log)});
    if (stream)
        tc_mux_pump(stream);
    return pair[1];
}
