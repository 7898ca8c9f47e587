#include "group.h"

#include "sides.h"

#include "proxy/base/shell.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define TICK_MS 20 /* between two looks at a side service that is starting */

static volatile sig_atomic_t is_stopping;

static void note_stop(int number)
{
    is_stopping = 1;
}

static void report_failure(int fd, const char *const *arguments, int wait_status)
{
    char name[TC_SHELL_PROGRAM_MAX];
    const bool is_signal = WIFSIGNALED(wait_status);
    dprintf(fd, TC_PROCESS_BESIDE_FAILED "%s\" %s %d\n", tc_shell_program(arguments, name),
            is_signal ? "was ended by signal" : "ended with exit code",
            is_signal ? WTERMSIG(wait_status) : WEXITSTATUS(wait_status));
}

static _Noreturn void exit_alike(int wait_status)
{
    if (!WIFSIGNALED(wait_status))
        _exit(WEXITSTATUS(wait_status));
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    (void)signal(WTERMSIG(wait_status), SIG_DFL);
    (void)kill(getpid(), WTERMSIG(wait_status));
    _exit(128 + WTERMSIG(wait_status));
}

static _Noreturn void fail_start(const char *name)
{
    dprintf(STDERR_FILENO, "turncoat: cannot start %s: %s\n", name, strerror(errno));
    _exit(127);
}

/* ---- side services ---- */

const struct tc_process_child *tc_process_group_fork_sides(const struct tc_process_child *node,
                                                           struct tc_process_group *group)
{
    for (const struct tc_process_child *side = node->next_side; side; side = side->next_side) {
        int pair[2];
        char byte;
        assert(side->side.number == group->count + 1);
        const pid_t pid = socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) == 0 ? fork() : -1;
        if (pid < 0)
            fail_start(side->side.name);
        close(pair[pid > 0]);
        if (pid == 0) {
            *group = (struct tc_process_group){.count = 1, .sockets = {pair[1]}};
            tc_process_report_side(side->side.number);
            if (read(pair[1], &byte, 1) != 1)
                _exit(127);
            return side;
        }
        node->side_states[group->count].first_pid = group->pids[group->count] = pid;
        group->sockets[group->count++] = pair[0];
    }
    return node;
}

void tc_process_group_close_others(const struct tc_process_group *group, int first)
{
    for (size_t i = 0; i < group->count; i++) { /* each socket got the lowest free number, so they ascend */
        if (group->sockets[i] > first)
            close_range((unsigned)first, (unsigned)group->sockets[i] - 1, 0);
        first = group->sockets[i] + 1;
    }
    close_range((unsigned)first, ~0u, 0);
}

/* Reads the kernel's table, because a service may take its first connection for the replica's. */
static bool has_listener(const char *table, uint16_t port)
{
    char line[256], local[8], state[4];
    TC_AUTO_FILE file = fopen(table, "re");
    while (file && fgets(line, sizeof line, file))
        if (sscanf(line, "%*s %*[0-9A-F]:%7s %*s %3s", local, state) == 2 && strtoul(local, NULL, 16) == port &&
            strcmp(state, "0A") == 0)
            return true;
    return false;
}

static bool is_missing(uint16_t port)
{
    return port && !has_listener("/proc/self/net/tcp", port) && !has_listener("/proc/self/net/tcp6", port);
}

bool tc_process_group_report_failure(int fd, const struct tc_process_child *side, int wait_status)
{
    const char *const name[] = {side->side.name, NULL};
    if (side->side.is_optional)
        dprintf(fd, "turncoat: %s has failed, and the replica goes on without it\n", side->side.name);
    else
        report_failure(fd, side->side.number > 0 ? name : (const char *const *)side->commands[0], wait_status);
    return !side->side.is_optional;
}

static void handle_side_exit(const struct tc_process_child *node, const struct tc_process_child *side, int wait_status)
{
    if (tc_process_side_has_failed(&node->side_states[side->side.number - 1], wait_status) && !is_stopping &&
        tc_process_group_report_failure(STDERR_FILENO, side, wait_status))
        exit_alike(wait_status);
}

/* The run's ready_timeout ends this wait, and then shows the line that it prints. */
static void start_side(const struct tc_process_child *node, const struct tc_process_child *child, pid_t pid,
                       int socket_fd)
{
    const struct tc_process_side *side = &child->side;
    struct pollfd started = {.fd = socket_fd, .events = POLLIN};
    int status;
    (void)send(socket_fd, "", 1, MSG_NOSIGNAL);
    if (side->needed_port)
        return;
    if (side->ready_port)
        dprintf(STDERR_FILENO, "turncoat: waiting for %s to listen on port %u\n", side->name, side->ready_port);
    else
        dprintf(STDERR_FILENO, "turncoat: starting %s\n", side->name);
    while (!is_stopping && (started.fd >= 0 || is_missing(side->ready_port))) {
        if (poll(&started, 1, TICK_MS) == 1)
            started.fd = -1;
        if (waitpid(pid, &status, WNOHANG) == pid) {
            handle_side_exit(node, child, status);
            return;
        }
    }
}

/* ---- the whole group ---- */

/* After SIGTERM, which reaches all commands, the first one gets the time that it needs to end. */
static _Noreturn void await_commands(const struct tc_process_child *child, const struct tc_process_group *group,
                                     const pid_t *pids)
{
    for (;;) {
        int status;
        const pid_t pid = wait(&status);
        if (pid < 0 && errno != EINTR)
            _exit(0);
        if (pid == pids[0] && (status != 0 || !child->is_client))
            exit_alike(status);
        for (const struct tc_process_child *side = child->next_side; side; side = side->next_side)
            if (pid == group->pids[side->side.number - 1])
                handle_side_exit(child, side, status);
        for (size_t i = 1; i <= child->beside_count; i++) {
            if (pid != pids[i] || !tc_process_side_has_failed(&child->side_states[group->count + i - 1], status) ||
                is_stopping)
                continue;
            report_failure(STDERR_FILENO, (const char *const *)child->commands[i], status);
            exit_alike(status);
        }
    }
}

char *const *tc_process_group_start(const struct tc_process_child *child, const struct tc_process_group *group)
{
    while (is_missing(child->side.needed_port))
        (void)poll(NULL, 0, TICK_MS);
    if (child->side.number > 0 || child->beside_count + group->count == 0)
        return child->commands[0];
    assert(child->beside_count <= TC_PROCESS_BESIDE_MAX);
    pid_t pids[1 + TC_PROCESS_BESIDE_MAX];
    const pid_t leader = getpid();
    (void)signal(SIGTERM, note_stop);
    for (const struct tc_process_child *side = child->next_side; side; side = side->next_side)
        start_side(child, side, group->pids[side->side.number - 1], group->sockets[side->side.number - 1]);
    for (size_t i = 0; i <= child->beside_count; i++) {
        pids[i] = fork();
        if (pids[i] < 0)
            fail_start(child->commands[i][0]);
        if (pids[i] > 0 && i > 0)
            child->side_states[group->count + i - 1].first_pid = pids[i];
        if (pids[i] > 0)
            continue;
        (void)signal(SIGTERM, SIG_DFL);
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (is_stopping || getppid() != leader)
            (void)raise(SIGTERM);
        return child->commands[i];
    }
    await_commands(child, group, pids);
}
