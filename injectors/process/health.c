#include "health.h"

#include "process.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define FIRST_WAIT_NS (TC_SECOND_NS / 10)
#define TRY_S         10 /* after which a command that hangs is ended */

static volatile sig_atomic_t trying; /* the process of the command */

/* An alarm of the command itself would not do: programs in Go ignore that signal. */
static void end_try(int number)
{
    kill(trying, SIGKILL);
}

/* The exit code, as a shell gives it. */
static int try_command(char *const *arguments)
{
    int status;
    const pid_t pid = fork();
    if (pid == 0) {
        const int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
        if (null >= 0 && dup2(null, STDOUT_FILENO) >= 0 && dup2(null, STDERR_FILENO) >= 0)
            execvp(arguments[0], arguments);
        _exit(127);
    }
    if (pid < 0)
        return 126;
    trying = pid;
    signal(SIGALRM, end_try);
    alarm(TRY_S);
    const bool has_ended = waitpid(pid, &status, 0) == pid;
    alarm(0);
    if (!has_ended)
        return 126;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static void repeat_command(char *const *arguments, uint64_t interval_ns, int report_fd)
{
    int last = -1;
    for (uint64_t wait_ns = FIRST_WAIT_NS; last != 0; wait_ns *= 2) {
        wait_ns = wait_ns < interval_ns ? wait_ns : interval_ns;
        nanosleep(&(struct timespec){(time_t)(wait_ns / TC_SECOND_NS), (long)(wait_ns % TC_SECOND_NS)}, NULL);
        const int code = try_command(arguments);
        if (code != 0 && code != last)
            dprintf(STDERR_FILENO, "turncoat: the health check ended with exit code %d%s\n", code,
                    code == 127 ? ": its program was not found" : "");
        last = code;
    }
    dprintf(report_fd, TC_PROCESS_HEALTHY "\n");
}

/* It forks twice, so that the node's program has no child that it does not know. */
void tc_process_health_start(char *const *arguments, uint64_t interval_ns, int report_fd)
{
    const pid_t pid = fork();
    if (pid == 0) {
        if (fork() == 0)
            repeat_command(arguments, interval_ns, report_fd);
        _exit(0);
    }
    if (pid > 0)
        waitpid(pid, NULL, 0);
}
