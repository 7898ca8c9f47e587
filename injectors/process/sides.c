/* The leader of a node's group starts its side services, and then enters the node's namespaces. From there it could
 * not start one again. So the supervisor does that, and the new process joins the group. */
#include "sides.h"

#include "descendants.h"
#include "group.h"
#include "terminal.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#define END_MS 10000 /* for a killed process to free its memory */

bool tc_process_sides_open(struct tc_process_child *nodes)
{
    struct tc_process_side_state *states = mmap(NULL, sizeof *states * TC_NODES_MAX * (size_t)TC_PROCESS_SIDES_MAX,
                                                PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    for (size_t i = 0; states != MAP_FAILED && i < TC_NODES_MAX; i++)
        nodes[i].side_states = states + i * (size_t)TC_PROCESS_SIDES_MAX;
    return states != MAP_FAILED;
}

static void forget_later(struct tc_process_side_state *state)
{
    if (state->later_pid)
        close(state->errors_fd);
    state->later_pid = 0;
}

void tc_process_sides_reset(struct tc_process_child *node)
{
    for (int i = 0; i < TC_PROCESS_SIDES_MAX; i++) {
        forget_later(&node->side_states[i]);
        node->side_states[i] = (struct tc_process_side_state){0};
    }
}

bool tc_process_side_has_failed(struct tc_process_side_state *state, int wait_status)
{
    state->first_pid = 0;
    return !state->is_dismissed && (wait_status != 0 || state->is_disturbed);
}

/* 0: it does not run. */
static pid_t get_pid(const struct tc_process_side_state *state)
{
    return state->is_dismissed ? state->later_pid : state->first_pid;
}

/* What to execute for it, as a node of its own. False: the node has no such side service. */
static bool describe_side(const struct tc_process_child *node, uint16_t number, struct tc_process_child *out)
{
    static char *const no_check[] = {NULL};
    const struct tc_process_child *side = node->next_side;
    for (; side && number > 1; side = side->next_side)
        number--;
    if (!side && (number < 1 || number > node->beside_count))
        return false;
    *out = side ? *side : *node;
    out->commands[0] = side ? side->commands[0] : node->commands[number];
    out->beside_count = 0;
    out->next_side = NULL;
    out->health = no_check;
    out->group = node->pid;
    out->has_groups_view = !side;
    return true;
}

/* ---- signals ---- */

static void send_signal(pid_t pid, void *number)
{
    (void)kill(pid, *(const int *)number);
}

static void signal_tree(pid_t pid, int number)
{
    (void)kill(pid, number);
    tc_process_visit_descendants(pid, send_signal, &number);
}

/* A process holds its ports and files until it has ended. */
static void kill_and_await(pid_t pid, void *unused)
{
    struct pollfd end = {.fd = pidfd_open(pid, 0), .events = POLLIN};
    (void)kill(pid, SIGKILL);
    if (end.fd < 0)
        return;
    (void)poll(&end, 1, END_MS);
    close(end.fd);
}

static void kill_side(struct tc_process_side_state *state)
{
    const pid_t pid = get_pid(state);
    state->is_dismissed = true;
    state->is_disturbed = state->is_paused = false;
    forget_later(state);
    signal_tree(pid, SIGSTOP); /* none of them forks, or notices the end of another */
    tc_process_visit_descendants(pid, kill_and_await, NULL);
    kill_and_await(pid, NULL);
}

void tc_process_sides_keep_paused(const struct tc_process_child *node)
{
    for (int i = 0; i < TC_PROCESS_SIDES_MAX; i++)
        if (node->side_states[i].is_paused && get_pid(&node->side_states[i]))
            signal_tree(get_pid(&node->side_states[i]), SIGSTOP);
}

/* ---- connections ---- */

/* A pair of sockets without addresses is a program's own means to wake its threads. */
static bool is_connection(int fd)
{
    struct sockaddr_storage address;
    socklen_t own_size = sizeof address, peer_size = sizeof address;
    int type = 0;
    return getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){sizeof type}) == 0 &&
           (type == SOCK_STREAM || type == SOCK_SEQPACKET) &&
           getsockname(fd, (struct sockaddr *)&address, &own_size) == 0 &&
           getpeername(fd, (struct sockaddr *)&address, &peer_size) == 0 &&
           (own_size > sizeof(sa_family_t) || peer_size > sizeof(sa_family_t));
}

static void close_connections(pid_t pid, void *self)
{
    struct tc_process_report *report = self;
    char path[32];
    snprintf(path, sizeof path, "/proc/%d/fd", (int)pid);
    const int process = pidfd_open(pid, 0);
    TC_AUTO_DIR descriptors = process >= 0 ? opendir(path) : NULL;
    if (!descriptors && errno == EACCES)
        report->status = errno;
    for (const struct dirent *entry; descriptors && (entry = readdir(descriptors));) {
        if (entry->d_name[0] == '.')
            continue;
        const int copy = pidfd_getfd(process, (int)strtol(entry->d_name, NULL, 10), 0);
        if (copy < 0 && (errno == EPERM || errno == ENOSYS))
            report->status = errno;
        if (copy < 0)
            continue;
        report->is_effective |= is_connection(copy) && shutdown(copy, SHUT_RDWR) == 0;
        close(copy);
    }
    tc_files_close(process);
}

/* ---- starting ---- */

/* 0 or an errno. */
static int start_side(struct tc_process_child *side, uint16_t node, struct tc_process_side_state *state,
                      int outputs[static 2])
{
    const pid_t own = getpid();
    int output[2] = {-1, -1}, errors[2] = {-1, -1};
    if (!side->has_groups_view)
        tc_process_child_empty_memory(side);
    const bool is_scheduled = tc_process_report_restart(node);
    const int opened = side->has_terminal ? tc_terminal_open(output, is_scheduled) : pipe2(output, O_CLOEXEC);
    const pid_t pid = opened == 0 && pipe2(errors, O_CLOEXEC) == 0 ? fork() : -1;
    const int reason = pid < 0 ? errno : 0;
    if (pid == 0) {
        if (side->side.number > 0)
            tc_process_report_side(side->side.number);
        side->side.number = 0;
        tc_process_child_execute(side, output[1], errors[1], own);
    }
    tc_files_close(output[1]);
    outputs[0] = output[0];
    outputs[1] = errors[0];
    if (pid < 0) {
        tc_files_close(errors[1]);
        return reason;
    }
    (void)setpgid(pid, side->group); /* also here, so that a kill of the group finds it at once */
    (void)fcntl(outputs[0], F_SETFL, O_NONBLOCK);
    (void)fcntl(outputs[1], F_SETFL, O_NONBLOCK);
    state->later_pid = pid;
    state->errors_fd = errors[1];
    return 0;
}

void tc_process_side_act(struct tc_process_child *node, uint16_t number, struct tc_process_report *report,
                         int outputs[static 2])
{
    struct tc_process_child side;
    outputs[0] = outputs[1] = -1;
    if (node->pid <= 0 || node->is_stopping || !describe_side(node, number, &side))
        return;
    struct tc_process_side_state *state = &node->side_states[number - 1];
    const pid_t pid = get_pid(state);
    const enum tc_verb verb = report->side_verb;
    if (pid && (verb == TC_KILL_SIDE || verb == TC_RESTART_SIDE)) {
        kill_side(state);
        report->is_effective = true;
    } else if (pid && verb == TC_CUT_SIDE) {
        state->is_disturbed = true;
        close_connections(pid, report);
        tc_process_visit_descendants(pid, close_connections, report);
    } else if (pid) {
        report->is_effective = state->is_paused != (verb == TC_PAUSE_SIDE);
        state->is_paused = verb == TC_PAUSE_SIDE;
        if (!node->is_paused)
            signal_tree(pid, state->is_paused ? SIGSTOP : SIGCONT);
    }
    if (verb != TC_RESTART_SIDE || !state->is_dismissed)
        return;
    report->status = start_side(&side, report->node, state, outputs);
    report->is_effective = report->status == 0;
    if (report->is_effective && node->is_paused)
        (void)kill(state->later_pid, SIGSTOP);
}

/* ---- exits ---- */

static bool has_leader_ended(const struct tc_process_child *node)
{
    siginfo_t info = {0};
    return waitid(P_PID, (id_t)node->pid, &info, WEXITED | WNOHANG | WNOWAIT) < 0 || info.si_pid != 0;
}

bool tc_process_sides_reap(struct tc_process_child *node, pid_t pid, int wait_status)
{
    for (uint16_t number = 1; node->pid > 0 && number <= TC_PROCESS_SIDES_MAX; number++) {
        struct tc_process_side_state *state = &node->side_states[number - 1];
        struct tc_process_child side;
        if (state->later_pid != pid)
            continue;
        const bool has_failed = (wait_status != 0 || state->is_disturbed) && !node->is_stopping &&
                                !has_leader_ended(node) && describe_side(node, number, &side);
        const bool ends_node = has_failed && tc_process_group_report_failure(state->errors_fd, &side, wait_status);
        forget_later(state);
        if (ends_node) {
            node->has_lost_side = node->is_stopping = true;
            node->side_status = wait_status;
        }
        return ends_node;
    }
    return false;
}
