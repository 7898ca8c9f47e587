#include "process.h"

#include "proxy/base/net/pass.h"
#include "proxy/base/nodeset.h"
#include "wire.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

struct waiting {
    struct tc_process_event event;
    struct waiting *next;
};

struct tc_supervisor {
    pid_t pid;
    int fd;
    bool dead;
    struct tc_nodeset known, wiped;
    int pids[TC_NODES_MAX];
    struct tc_nodeset deferred;
    struct waiting *first, **end; /* events received while a command waited for space in the socket */
};

int tc_supervisor_start(struct tc_supervisor **out, struct tc_error *err)
{
    int pair[2];
    *out = NULL;
    struct tc_supervisor *supervisor = calloc(1, sizeof *supervisor);
    if (!supervisor)
        return tc_error_set(err, TC_EMEMORY, "no memory for the supervisor");
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair)) {
        tc_error_set(err, TC_EIO, "cannot make a socket for the supervisor: %s", strerror(errno));
        goto out_free_supervisor;
    }
    /* A packet must fit the socket's buffer, which the kernel makes twice as large as this. */
    (void)setsockopt(pair[0], SOL_SOCKET, SO_SNDBUF, &(int){TC_PROCESS_PACKET_MAX}, sizeof(int));
    supervisor->pid = fork();
    if (supervisor->pid < 0) {
        tc_error_set(err, TC_EIO, "cannot fork the supervisor: %s", strerror(errno));
        goto out_close_pair;
    }
    if (supervisor->pid == 0)
        tc_process_supervise(pair[1]);
    close(pair[1]);
    supervisor->fd = pair[0];
    supervisor->end = &supervisor->first;
    *out = supervisor;
    return 0;

out_close_pair:
    close(pair[0]);
    close(pair[1]);
out_free_supervisor:
    free(supervisor);
    return err ? err->code : TC_EIO;
}

static uint64_t sum_processor_ns(const struct rusage *usage)
{
    return (uint64_t)(usage->ru_utime.tv_sec + usage->ru_stime.tv_sec) * UINT64_C(1000000000) +
           (uint64_t)(usage->ru_utime.tv_usec + usage->ru_stime.tv_usec) * 1000;
}

uint64_t tc_supervisor_stop(struct tc_supervisor *supervisor)
{
    struct rusage usage = {0};
    if (!supervisor)
        return 0;
    close(supervisor->fd); /* the supervisor then kills all its descendants and exits */
    (void)TEMP_FAILURE_RETRY(wait4(supervisor->pid, NULL, 0, &usage));
    while (supervisor->first) {
        struct waiting *event = supervisor->first;
        supervisor->first = event->next;
        tc_files_close(event->event.stdout_fd);
        tc_files_close(event->event.stderr_fd);
        free(event);
    }
    free(supervisor);
    return sum_processor_ns(&usage);
}

/* Receives one event: 1, 0 if there is none, TC_EIO if the supervisor exited. */
static int receive_event(struct tc_supervisor *supervisor, struct tc_process_event *event)
{
    struct tc_process_report report;
    int descriptors[2] = {-1, -1};
    size_t count = 2;
    const int received = tc_pass_receive(supervisor->fd, &report, sizeof report, descriptors, &count, MSG_DONTWAIT);
    if (received == -EAGAIN)
        return 0;
    if (received != (int)sizeof report) {
        for (size_t i = 0; i < 2; i++)
            tc_files_close(descriptors[i]);
        supervisor->dead = true;
        return TC_EIO;
    }
    if (report.is_echo)
        return 0;
    if (report.up && report.node < TC_NODES_MAX)
        supervisor->pids[report.node] = report.pid;
    if (report.disk.verb == TC_RESTORE && !report.is_wiped)
        tc_nodeset_remove(&supervisor->wiped, report.node);
    *event = (struct tc_process_event){.node = report.node,
                                       .incarnation = report.incarnation,
                                       .up = report.up,
                                       .is_asked = report.is_asked,
                                       .status = report.status,
                                       .pid = report.pid,
                                       .stdout_fd = descriptors[0],
                                       .stderr_fd = descriptors[1],
                                       .side_verb = report.side_verb,
                                       .is_effective = report.is_effective,
                                       .disk = report.disk};
    return 1;
}

/* Waits for space in the socket, and receives events meanwhile: the supervisor may itself be waiting until they are
 * received, which would be a deadlock. */
static int wait_for_room(struct tc_supervisor *supervisor)
{
    struct pollfd ready = {.fd = supervisor->fd, .events = POLLIN | POLLOUT};
    if (poll(&ready, 1, -1) < 0 && errno != EINTR)
        return TC_EIO;
    if (!(ready.revents & POLLIN))
        return ready.revents & (POLLHUP | POLLERR) ? TC_EIO : 0;
    struct waiting *event = calloc(1, sizeof *event);
    if (!event)
        return TC_EMEMORY;
    const int got = receive_event(supervisor, &event->event);
    if (got <= 0) {
        free(event);
        return got;
    }
    *supervisor->end = event;
    supervisor->end = &event->next;
    return 0;
}

static int send_packet(struct tc_supervisor *supervisor, const struct tc_process_command *command,
                       const int *descriptors, size_t count, struct tc_error *err)
{
    const size_t size = sizeof *command + command->string_bytes;
    for (;;) {
        const int status =
            supervisor->dead ? -EPIPE : tc_pass_send(supervisor->fd, command, size, descriptors, count, MSG_DONTWAIT);
        if (status == 0)
            return 0;
        if (status != -EAGAIN)
            return tc_error_set(err, TC_EIO, "cannot reach the supervisor: %s", strerror(-status));
        const int room = wait_for_room(supervisor);
        if (room)
            return tc_error_set(err, room, "cannot reach the supervisor: it exited");
    }
}

/* Events that wait_for_room has queued would wake no poll, so an echo follows them. */
static int send_command(struct tc_supervisor *supervisor, const struct tc_process_command *command,
                        const int *descriptors, size_t count, struct tc_error *err)
{
    static const struct tc_process_command echo = {.op = TC_PROCESS_ECHO};
    const int status = send_packet(supervisor, command, descriptors, count, err);
    return status == 0 && supervisor->first ? send_packet(supervisor, &echo, NULL, 0, err) : status;
}

/* Appends `prefix` and the string with its NUL; false if it does not fit. */
static bool append_string(struct tc_process_command *command, const char *prefix, const char *text)
{
    const size_t before = strlen(prefix), size = before + strlen(text) + 1;
    if (size > TC_PROCESS_PACKET_MAX - sizeof *command - command->string_bytes)
        return false;
    memcpy(command->strings + command->string_bytes, prefix, before);
    memcpy(command->strings + command->string_bytes + before, text, size - before);
    command->string_bytes += (uint32_t)size;
    return true;
}

static bool append_list(struct tc_process_command *command, const char *const *list, uint16_t max, uint16_t *count)
{
    bool fits = true;
    for (*count = 0; fits && list && list[*count]; ++*count)
        fits = *count < max && append_string(command, "", list[*count]);
    return fits;
}

static bool append_commands(struct tc_process_command *command, const struct tc_process_spec *spec)
{
    bool fits = spec->beside_count <= TC_PROCESS_BESIDE_MAX;
    const char *const *list = spec->argv;
    for (size_t i = 0; fits && i <= spec->beside_count; i++) {
        fits = append_list(command, list, TC_PROCESS_ARGS_MAX - command->argument_count, &command->lengths[i]) &&
               command->lengths[i] > 0;
        command->argument_count += command->lengths[i];
        list = i == 0 ? spec->beside : list + command->lengths[i] + 1;
    }
    command->beside_count = (uint16_t)spec->beside_count;
    return fits;
}

static bool append_mounts(struct tc_process_command *command, const struct tc_process_spec *spec)
{
    bool fits = spec->mount_count <= TC_PROCESS_MOUNTS_MAX;
    for (size_t i = 0; fits && i < spec->mount_count; i++) {
        const struct tc_process_mount *one = &spec->mounts[i];
        const char kind[] = {(char)('0' + one->kind), 0};
        fits = append_string(command, kind, one->at) && append_string(command, "", one->by) &&
               append_string(command, "", one->from ? one->from : one->at);
    }
    command->mount_count = (uint16_t)spec->mount_count;
    return fits;
}

static bool append_spec(struct tc_process_command *command, const struct tc_process_spec *spec)
{
    /* "-" stands for standard output: no path that a caller gives is relative. */
    return spec->node < TC_NODES_MAX && append_string(command, "", spec->stderr_path ? spec->stderr_path : "-") &&
           append_string(command, "", spec->data_dir ? spec->data_dir : "") &&
           append_string(command, "", spec->directory ? spec->directory : "") &&
           append_string(command, "", spec->stop ? spec->stop : "") && append_commands(command, spec) &&
           append_list(command, spec->health, TC_PROCESS_ARGS_MAX, &command->health_count) &&
           append_list(command, spec->environment, TC_PROCESS_ENVIRONMENT_MAX, &command->environment_count) &&
           append_mounts(command, spec);
}

int tc_supervisor_set_disk(struct tc_supervisor *supervisor, uint16_t node, const struct tc_disk *disk,
                           struct tc_error *err)
{
    struct tc_process_command *command = malloc(sizeof *command + sizeof *disk);
    _Static_assert(sizeof *command + sizeof *disk <= TC_PROCESS_PACKET_MAX, "a disk fits in a packet");
    if (!command)
        return tc_error_set(err, TC_EMEMORY, "no memory to name the files of node %u", (unsigned)node);
    *command = (struct tc_process_command){.op = TC_PROCESS_DISK, .node = node, .string_bytes = sizeof *disk};
    command->side.number = disk->side;
    memcpy(command->strings, disk, sizeof *disk);
    const int status = send_command(supervisor, command, NULL, 0, err);
    free(command);
    return status;
}

static int set_home(struct tc_supervisor *supervisor, uint16_t node, const char *home, struct tc_error *err)
{
    char path[PATH_MAX];
    struct tc_disk disk = {.folder_count = 1};
    errno = ENAMETOOLONG;
    if (!realpath(home, path) || snprintf(disk.copies, TC_DISK_PATH_MAX, "%s.copies", path) >= TC_DISK_PATH_MAX)
        return tc_error_set(err, TC_EIO, "%s: %s", home, strerror(errno));
    snprintf(disk.folders[0].path, TC_DISK_PATH_MAX, "%s", path);
    snprintf(disk.folders[0].at, TC_DISK_PATH_MAX, "%s", path);
    snprintf(disk.directory, TC_DISK_PATH_MAX, "%s", path);
    return tc_supervisor_set_disk(supervisor, node, &disk, err);
}

int tc_supervisor_spawn(struct tc_supervisor *supervisor, const struct tc_process_spec *spec, struct tc_error *err)
{
    const struct tc_process_files files = spec->files ? *spec->files : TC_PROCESS_FILES_NONE;
    const int offered[] = {spec->listen_fd, spec->files ? spec->net_fd : -1, files.mount_fd, files.root_fd,
                           files.user_fd};
    int descriptors[TC_PROCESS_DESCRIPTORS_MAX];
    size_t count = 0;
    struct tc_process_command *command = calloc(1, TC_PROCESS_PACKET_MAX);
    if (!command)
        return tc_error_set(err, TC_EMEMORY, "no memory to start a process");
    command->op = TC_PROCESS_SPAWN;
    command->verb = tc_nodeset_has(&supervisor->deferred, spec->node) ? TC_KILL : TC_RESTART;
    if (spec->side.number == 0)
        tc_nodeset_remove(&supervisor->deferred, spec->node);
    command->node = spec->node;
    command->side = spec->side;
    command->identity = spec->identity;
    command->health_interval_ns = spec->health_interval_ns;
    command->has_terminal = spec->has_terminal;
    for (size_t i = 0; i < TC_PROCESS_DESCRIPTORS_MAX; i++) {
        if (offered[i] < 0)
            continue;
        descriptors[count++] = offered[i];
        command->attached |= (uint16_t)(1u << i);
    }
    int status = spec->home && spec->node < TC_REPLICAS_MAX ? set_home(supervisor, spec->node, spec->home, err) : 0;
    if (status == 0 && append_spec(command, spec))
        status = send_command(supervisor, command, descriptors, count, err);
    else if (status == 0)
        status = tc_error_set(
            err, TC_EIO,
            "node %u: expected a command of at most %u arguments and %u bytes, found a longer or an empty one",
            (unsigned)spec->node, TC_PROCESS_ARGS_MAX, TC_PROCESS_PACKET_MAX);
    if (status == 0)
        tc_nodeset_add(&supervisor->known, spec->node);
    free(command);
    return status;
}

void tc_supervisor_defer(struct tc_supervisor *supervisor, uint16_t node)
{
    tc_nodeset_add(&supervisor->deferred, node);
}

int tc_supervisor_scratch(struct tc_supervisor *supervisor, const char *path, struct tc_error *err)
{
    struct tc_process_command *command = calloc(1, TC_PROCESS_PACKET_MAX);
    if (!command)
        return tc_error_set(err, TC_EMEMORY, "no memory to name %s", path);
    command->op = TC_PROCESS_SCRATCH;
    const int status = append_string(command, "", path) ? send_command(supervisor, command, NULL, 0, err)
                                                        : tc_error_set(err, TC_EUSAGE, "%s: a path too long", path);
    free(command);
    return status;
}

int tc_supervisor_act(struct tc_supervisor *supervisor, uint16_t node, enum tc_verb verb, struct tc_error *err)
{
    if (!tc_nodeset_has(&supervisor->known, node))
        return tc_error_set(err, TC_ENOT_FOUND, "node %u is not a process that turncoat started", (unsigned)node);
    if (verb == TC_WIPE)
        tc_nodeset_add(&supervisor->wiped, node);
    const struct tc_process_command command = {.op = TC_PROCESS_ACT, .node = node, .verb = verb};
    return send_command(supervisor, &command, NULL, 0, err);
}

int tc_supervisor_act_on_side(struct tc_supervisor *supervisor, uint16_t node, uint16_t side, enum tc_verb verb,
                              struct tc_error *err)
{
    const struct tc_process_command command = {.op = TC_PROCESS_ACT, .node = node, .target = side, .verb = verb};
    return send_command(supervisor, &command, NULL, 0, err);
}

int tc_supervisor_damage(struct tc_supervisor *supervisor, uint16_t node, const struct tc_disk_damage *damage,
                         struct tc_error *err)
{
    const struct tc_process_command command = {
        .op = TC_PROCESS_ACT, .node = node, .verb = TC_DAMAGE, .damage = *damage};
    return send_command(supervisor, &command, NULL, 0, err);
}

int tc_supervisor_pid(const struct tc_supervisor *supervisor, uint16_t node)
{
    return node < TC_NODES_MAX ? supervisor->pids[node] : 0;
}

bool tc_supervisor_is_wiped(const struct tc_supervisor *supervisor, uint16_t node)
{
    return tc_nodeset_has(&supervisor->wiped, node);
}

int tc_supervisor_fd(const struct tc_supervisor *supervisor)
{
    return supervisor->fd;
}

int tc_supervisor_next(struct tc_supervisor *supervisor, struct tc_process_event *event)
{
    struct waiting *first = supervisor->first;
    if (!first)
        return supervisor->dead ? TC_EIO : receive_event(supervisor, event);
    *event = first->event;
    supervisor->first = first->next;
    if (!supervisor->first)
        supervisor->end = &supervisor->first;
    free(first);
    return 1;
}
