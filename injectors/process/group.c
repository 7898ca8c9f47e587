#define _GNU_SOURCE
#include "group.h"

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define SHOWN_MAX 100 /* bytes of a command in a message */

static volatile sig_atomic_t is_stopping;

static void note_stop(int number)
{
    is_stopping = 1;
}

static void report_failure(char *const *arguments, int wait_status)
{
    char name[SHOWN_MAX + 1] = "";
    const bool is_line = strcmp(arguments[0], "/bin/sh") == 0 && arguments[1] && strcmp(arguments[1], "-c") == 0;
    size_t len = 0;
    for (char *const *word = arguments + (is_line ? 2 : 0); *word && len < sizeof name; word++)
        len += (size_t)snprintf(name + len, sizeof name - len, "%s%s", len ? " " : "", *word);
    name[strcspn(name, "\r\n")] = '\0';
    const bool is_signal = WIFSIGNALED(wait_status);
    dprintf(STDERR_FILENO, TC_PROCESS_BESIDE_FAILED "%s\" %s %d\n", name,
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

/* After SIGTERM, which reaches all commands, the first one gets the time that it needs to end. */
static _Noreturn void await_commands(const struct tc_process_child *child, const pid_t *pids)
{
    for (;;) {
        int status;
        const pid_t pid = wait(&status);
        if (pid < 0 && errno != EINTR)
            _exit(0);
        if (pid == pids[0] && (status != 0 || !child->is_client))
            exit_alike(status);
        for (size_t i = 1; i <= child->beside_count; i++) {
            if (pid != pids[i] || status == 0 || is_stopping)
                continue;
            report_failure(child->commands[i], status);
            exit_alike(status);
        }
    }
}

char *const *tc_process_group_start(const struct tc_process_child *child)
{
    assert(child->beside_count <= TC_PROCESS_BESIDE_MAX);
    pid_t pids[1 + TC_PROCESS_BESIDE_MAX];
    const pid_t leader = getpid();
    (void)signal(SIGTERM, note_stop);
    for (size_t i = 0; i <= child->beside_count; i++) {
        pids[i] = fork();
        if (pids[i] < 0) {
            dprintf(STDERR_FILENO, "turncoat: cannot start %s: %s\n", child->commands[i][0], strerror(errno));
            _exit(127);
        }
        if (pids[i] > 0)
            continue;
        (void)signal(SIGTERM, SIG_DFL);
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (is_stopping || getppid() != leader)
            (void)raise(SIGTERM);
        return child->commands[i];
    }
    await_commands(child, pids);
}
