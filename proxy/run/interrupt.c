/* SIGINT and SIGTERM during a simulation and while a capture is read. The live world handles them itself. */
#include "internal.h"

#include <signal.h>

static volatile sig_atomic_t interrupted;

static void handle_signal(int number)
{
    interrupted = 1;
}

bool tc_run_is_interrupted(void *unused)
{
    return interrupted != 0;
}

int tc_run_interruptible(struct tc_run *run, int (*world)(struct tc_run *run, struct tc_error *err),
                         struct tc_error *err)
{
    struct sigaction old_interrupt, old_terminate;
    const struct sigaction action = {.sa_handler = handle_signal};
    interrupted = 0;
    sigaction(SIGINT, &action, &old_interrupt);
    sigaction(SIGTERM, &action, &old_terminate);
    const int status = world(run, err);
    sigaction(SIGINT, &old_interrupt, NULL);
    sigaction(SIGTERM, &old_terminate, NULL);
    return status;
}
