/* A process that is killed cannot clean up. Where a run changes the way of other people's connections, it therefore
 * runs in a child, which ends in an orderly way when its parent is killed. */
#include "command.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

static pid_t child;

static void pass_signal(int number)
{
    kill(child, number);
}

void tc_command_survive(void)
{
    const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    const pid_t parent = getpid();
    int status = 0;
    child = fork();
    if (child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGTERM);
        setpgid(0, 0); /* an interrupt from the terminal comes through the parent, once */
        if (getppid() != parent)
            exit(130);
        return;
    }
    if (child < 0)
        return; /* no memory for another process: the run itself tells */
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        signal(signals[i], pass_signal);
    (void)TEMP_FAILURE_RETRY(waitpid(child, &status, 0));
    _exit(WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status));
}
