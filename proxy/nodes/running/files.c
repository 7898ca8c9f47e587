/* A replica's own files, its log, and its command. A file is copied to one that exists only in memory, so that the code
 * that reads keys needs no second way, and no key reaches a disk. */
#include "internal.h"
#include "proxy/base/pattern.h"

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
    const char *file = tc_running->spec->path, *slash = strrchr(file, '/');
    if (named[0] == '/')
        return named;
    if (!named[0] || tc_way_is_remote(replica->location.way))
        return "";
    (void)snprintf(path, 2 * (size_t)TC_PATH_MAX, "%.*s%s", slash ? (int)(slash + 1 - file) : 0, file, named);
    return path;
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

static bool has_relayed_log(const struct tc_running_replica *replica)
{
    const struct tc_cluster_node *given = replica->given;
    return given->log_command.count > 0 || is_inside(replica, given->log, given->log);
}

bool tc_running_has_output(uint16_t node)
{
    const struct tc_running_replica *replica = tc_running_get(node);
    return replica && (has_relayed_log(replica) || (!replica->given->log[0] && tc_running_engine(replica)));
}

static int check_file(const struct tc_running_replica *replica, struct tc_error *err)
{
    struct tc_inspected process;
    const char *path = replica->given->log;
    char byte;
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

/* Returns the descriptor from which the log is read. */
static int follow_by_relay(const struct tc_running_replica *replica, struct tc_error *err)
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

static int follow_by_engine(struct tc_running_replica *replica, bool from_start, struct tc_error *err)
{
    (void)tc_tool_end(&replica->log, 0);
    const int status =
        tc_running_engine(replica)->follow(&replica->location, &replica->instance, from_start, &replica->log, err);
    const int fd = status < 0 ? status : replica->log.fd;
    replica->log.fd = -1;
    return fd;
}

int tc_running_follow_log(struct tc_running_replica *replica, bool is_first, struct tc_error *err)
{
    const bool is_relayed = has_relayed_log(replica);
    const bool has_ended = replica->is_new_relay || (!is_relayed && !tc_tool_is_running(&replica->log));
    if (!tc_running_has_output(replica->node) || !has_ended || !tc_running->sink.output)
        return 0;
    if (is_first && is_relayed && replica->given->log_command.count == 0 && check_file(replica, err) < 0)
        return TC_EUSAGE;
    const int fd =
        is_relayed ? follow_by_relay(replica, err) : follow_by_engine(replica, replica->is_new_relay && !is_first, err);
    if (fd >= 0)
        tc_running->sink.output(tc_running->sink.self, replica->node, fd);
    return fd < 0 ? fd : 0;
}
