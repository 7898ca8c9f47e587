/* The replica's process. It is signalled through a pidfd, so that no signal reaches a later process with its pid. */
#include "internal.h"
#include "proxy/nodes/sockets/listeners.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define EXIT_FIELD 52 /* of /proc/PID/stat */

/* struct pidfd_info of Linux 6.15, as far as it is needed. */
struct pid_info {
    uint64_t mask, control_group;
    uint32_t ids[11];
    int32_t exit_code;
};
#define PID_INFO      _IOWR(0xff, 11, struct pid_info)
#define PID_INFO_EXIT 8u

bool tc_relay_survey(struct tc_relay *relay, bool is_whole)
{
    const struct tc_relay_replica *replica = &relay->replica;
    return tc_survey_update(&relay->survey, is_whole ? NULL : &replica->pid, replica->pid != 0, NULL) == 0 &&
           relay->survey.space_count > 0;
}

static int send_signal(int pid_fd, int number)
{
    return syscall(SYS_pidfd_send_signal, pid_fd, number, NULL, 0) == 0 ? 0 : errno;
}

/* ---- its end ---- */

/* Until its parent has waited for the process, /proc has the status. Afterwards newer kernels have it. -1: neither. */
static int read_status(const struct tc_relay_replica *replica)
{
    char text[1024];
    struct pid_info info = {.mask = PID_INFO_EXIT};
    tc_process_read(replica->pid, "stat", text, sizeof text);
    const bool is_zombie = *tc_process_stat_field(text, 3) == 'Z';
    const char *at = tc_process_stat_field(text, EXIT_FIELD);
    if (syscall(SYS_ioctl, replica->pid_fd, PID_INFO, &info) == 0 && (info.mask & PID_INFO_EXIT))
        return info.exit_code;
    return is_zombie && *at ? (int)strtol(at, NULL, 10) : -1;
}

static void handle_exit(void *self, uint32_t events)
{
    struct tc_relay *relay = self;
    struct tc_relay_replica *replica = &relay->replica;
    const int status = read_status(replica);
    tc_relay_resume(replica);
    struct tc_ending ending = tc_relay_explain_exit(&replica->service);
    if (status >= 0)
        ending.status = WIFSIGNALED(status) ? -WTERMSIG(status) : WEXITSTATUS(status);
    tc_loop_remove(relay->loop, &replica->watch);
    close(replica->pid_fd);
    replica->pid = 0;
    tc_mux_tell(&relay->mux, TC_MUX_EXITED, ending.ender, ending.status);
}

/* ---- finding it ---- */

/* Looks for the socket that fits the replica's address best. */
struct choice {
    const struct tc_socket_end *wanted;
    struct tc_socket_end local;
    uint32_t inode;
    int fit; /* 0: none was found */
};

/* The address may be one that only the other replicas know, as that of a Service. */
static void consider_listener(void *self, const struct tc_listener *listener)
{
    struct choice *choice = self;
    int fit = 4;
    if (listener->local.port != choice->wanted->port || listener->is_connected)
        return;
    if (tc_socket_end_is_wildcard(&listener->local))
        fit = 2 + (tc_relay_family(&listener->local) == AF_INET6);
    else if (tc_socket_end_compare(&listener->local, choice->wanted) != 0)
        fit = !tc_process_has_address(0, choice->wanted->ip);
    if (fit > choice->fit)
        *choice = (struct choice){choice->wanted, listener->local, listener->inode, fit};
}

/* A replica may use only UDP. */
static struct choice find_listener(struct tc_relay *relay)
{
    struct choice choice = {.wanted = &relay->replica.search.address};
    if (relay->survey.space_count == 0 && !tc_relay_survey(relay, false))
        return choice;
    for (int is_udp = 0; is_udp < 2 && choice.fit == 0; is_udp++)
        (void)tc_listeners_read(tc_netspace_fd(relay->survey.spaces[0].space), is_udp, consider_listener, &choice);
    return choice;
}

/* The path without the mark of a file that was replaced. */
static void read_program(pid_t pid, char path[static PATH_MAX])
{
    (void)tc_process_link(pid, "exe", path, PATH_MAX);
    char *mark = strstr(path, " (deleted)");
    if (mark)
        *mark = '\0';
}

/* A service manager may keep the listener while the replica is down, and must not be taken for the replica. */
static int choose_process(struct tc_relay *relay, pid_t *pid)
{
    struct tc_relay_replica *replica = &relay->replica;
    char program[PATH_MAX];
    const bool is_first = !replica->program[0];
    const struct choice listener = find_listener(relay);
    if (listener.fit && relay->rules.fd < 0)
        replica->listener = listener.local;
    *pid = is_first ? (pid_t)replica->search.pid : 0;
    if (*pid || !listener.fit)
        return *pid ? 0 : ESRCH;
    const uint32_t inode = listener.inode;
    const struct tc_process *owner = tc_relay_survey(relay, true) ? tc_survey_owner(&relay->survey, inode) : NULL;
    if (!owner)
        return relay->survey.processes.hidden ? EPERM : ESRCH;
    *pid = owner->pid;
    read_program(*pid, program);
    return *pid != 1 || is_first || strcmp(program, replica->program) == 0 ? 0 : ESRCH;
}

int tc_relay_find_process(struct tc_relay *relay)
{
    struct tc_relay_replica *replica = &relay->replica;
    pid_t pid = 0;
    int reason = replica->pid ? EINVAL : choose_process(relay, &pid);
    const int fd = reason ? -1 : (int)syscall(SYS_pidfd_open, pid, 0);
    if (fd < 0)
        return reason ? reason : ESRCH;
    reason = send_signal(fd, 0);
    if (reason == 0 &&
        (!tc_process_user(pid, &replica->user) || !tc_process_link(pid, "cwd", replica->directory, PATH_MAX)))
        reason = errno == EACCES ? EPERM : ESRCH;
    if (reason == 0 && tc_loop_add(relay->loop, &replica->watch, fd, EPOLLIN, handle_exit, relay))
        reason = EIO;
    if (reason) {
        close(fd);
        return reason;
    }
    read_program(pid, replica->program);
    replica->pid = pid;
    replica->pid_fd = fd;
    tc_relay_find_service(pid, &replica->service);
    tc_mux_tell(&relay->mux, TC_MUX_SERVICE, 0, replica->service.state);
    return 0;
}

enum tc_relay_owner tc_relay_find_owner(struct tc_relay *relay, uint16_t port)
{
    enum tc_relay_owner owner = TC_OWNER_NONE;
    size_t holders;
    /* A new process may have dialled since the last search. */
    if (!relay->replica.pid && relay->replica.search.address.port && tc_relay_find_process(relay) == 0)
        tc_mux_tell(&relay->mux, TC_MUX_FOUND, (uint32_t)relay->replica.pid, 0);
    if (!relay->replica.pid || !tc_relay_survey(relay, false))
        return owner;
    const struct tc_sockets *table = &relay->survey.spaces[0].sockets;
    for (size_t i = 0; i < table->connection_count && owner != TC_OWNER_REPLICA; i++)
        if (table->connections[i].local.port == port)
            owner = tc_processes_holders(&relay->survey.processes, table->connections[i].inode, &holders)
                        ? TC_OWNER_REPLICA
                        : TC_OWNER_OTHER;
    return owner;
}

/* The order to stop the unit keeps systemd from starting it again. It also sends SIGTERM, which a replica that is to be
 * killed must not handle. */
static int end_service(struct tc_relay_replica *replica, enum tc_verb verb)
{
    if (verb == TC_KILL)
        (void)tc_relay_pause(replica);
    const int reason = tc_relay_stop_service(&replica->service);
    return reason == 0 && verb == TC_KILL ? send_signal(replica->pid_fd, SIGKILL) : reason;
}

int tc_relay_act(struct tc_relay *relay, enum tc_verb verb, struct tc_slice command)
{
    struct tc_relay_replica *replica = &relay->replica;
    const bool is_service = replica->service.state == TC_UNIT_READY;
    int reason = 0;
    if (verb == TC_RESTART && (replica->pid || !replica->program[0]))
        return EBUSY;
    if (verb == TC_RESTART)
        return is_service ? tc_relay_start_service(&replica->service) : tc_relay_start(replica, command);
    if (!replica->pid)
        return ESRCH;
    if (verb == TC_PAUSE)
        return tc_relay_pause(replica);
    if (verb != TC_STOP && verb != TC_KILL && verb != TC_RESUME)
        return EINVAL;
    if (verb != TC_RESUME)
        reason =
            is_service ? end_service(replica, verb) : send_signal(replica->pid_fd, verb == TC_STOP ? SIGTERM : SIGKILL);
    tc_relay_resume(replica); /* a paused process cannot handle SIGTERM, and a traced one cannot end */
    return reason;
}
