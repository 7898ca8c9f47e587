/* turncoat-relay [lend | remove]. With `lend`, its standard input is a Unix socket of turncoat's. With `remove`, it
 * deletes its own file first, so that none stays on the replica's machine. */
#include "relay.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

int main(int argc, char **argv)
{
    const char *mode = argc > 1 ? argv[1] : "";
    const bool can_lend = strcmp(mode, "lend") == 0;
    if (strcmp(mode, "remove") == 0)
        (void)unlink(argv[0]);
    (void)prctl(PR_SET_NAME, "turncoat-relay");
    (void)prctl(PR_SET_DUMPABLE, 0); /* it handles secret keys */
    (void)signal(SIGPIPE, SIG_IGN);
    const int reason = tc_relay_serve(STDIN_FILENO, can_lend ? STDIN_FILENO : STDOUT_FILENO, can_lend);
    if (reason)
        (void)fprintf(stderr, "the relay has ended: %s\n",
                      reason == ETIMEDOUT ? "it heard nothing from turncoat" : strerror(reason));
    return reason != 0;
}
