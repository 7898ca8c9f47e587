#include "foreground.h"

#include <errno.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

int tc_jobs_run_foreground(const char *program, const char *const *words, struct tc_error *err)
{
    pid_t pid;
    int status;
    char *const *argv; /* posix_spawn changes no word, although its type allows that */
    memcpy((void *)&argv, (const void *)&words, sizeof argv);
    (void)fflush(NULL);
    const int failure = posix_spawn(&pid, program, NULL, NULL, argv, environ);
    if (failure != 0)
        return tc_error_set(err, TC_EIO, "cannot start %s: %s", program, strerror(failure));
    while (waitpid(pid, &status, 0) < 0)
        if (errno != EINTR)
            return tc_error_set(err, TC_EIO, "cannot wait for %s: %s", program, strerror(errno));
    return WIFEXITED(status) ? WEXITSTATUS(status) : tc_error_exit(TC_EINTERRUPTED);
}
