/* The agent's process: starts the server, and calls the command for one event after another. It looks at the shared
 * memory at intervals, because the run makes no system call to wake it. */
#include "injectors/process/descendants.h"
#include "internal.h"
#include "proxy/base/files/files.h"
#include "proxy/base/net/loop.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define TURN_MS     50
#define LIMIT_S     10 /* for one call, and for all that remain at the end of the run */
#define LIMIT_NS    (LIMIT_S * UINT64_C(1000000000))
#define OUTPUT_MAX  8192 /* bytes of one call's output that are shown */
#define REPORTS_MAX 8    /* failures that are printed; further ones are counted */
#define KILL_TURNS  40
#define NICENESS    5

struct agent {
    struct tc_monitor *m;
    pid_t parent;
    uint64_t end_ns; /* when it ends at the latest; TC_NEVER_NS while the run lasts */
    uint32_t reports;
};

struct call {
    pid_t pid;
    int output; /* -1 after its end */
    uint64_t output_bytes;
};

static bool must_end(struct agent *a)
{
    if (a->m->shared->has_ended && a->end_ns == TC_NEVER_NS)
        a->end_ns = tc_loop_clock_ns() + LIMIT_NS;
    return getppid() != a->parent || tc_loop_clock_ns() >= a->end_ns;
}

/* The input is a file, so that a command need not read it. 0, or an errno. */
static int start_call(const char *command, const struct tc_buf *event, struct call *call)
{
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): posix_spawn does not change its arguments */
    char *const arguments[] = {(char[]){"sh"}, (char[]){"-c"}, (char *)(uintptr_t)command, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t all, none;
    int pipe_ends[2] = {-1, -1}, reason = 0;
    const int input = memfd_create("event", MFD_CLOEXEC);
    if (input < 0 || pwrite(input, tc_buf_get(event), event->len, 0) != (ssize_t)event->len ||
        pipe2(pipe_ends, O_CLOEXEC) != 0)
        reason = errno;
    sigfillset(&all);
    sigemptyset(&none);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, pipe_ends[1], STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&actions, pipe_ends[1], STDERR_FILENO);
    if (reason == 0)
        reason = posix_spawn(&call->pid, "/bin/sh", &actions, &attributes, arguments, environ);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    tc_files_close(input);
    tc_files_close(pipe_ends[1]);
    call->output = pipe_ends[0];
    return reason;
}

/* Waits for output, and copies its beginning to standard error if that takes it at once. Beyond that it reads at a
 * limited rate, so that a flood costs no processor. */
static void pass_output(struct call *call, int wait_ms)
{
    static char bytes[65536];
    const bool is_flood = call->output_bytes > OUTPUT_MAX;
    if (is_flood || call->output < 0)
        poll(NULL, 0, wait_ms < 2 ? wait_ms : 2);
    if (call->output < 0 || poll(&(struct pollfd){call->output, POLLIN, 0}, 1, wait_ms) <= 0)
        return;
    const ssize_t got = read(call->output, bytes, sizeof bytes);
    if (got <= 0) {
        close(call->output);
        call->output = -1;
        return;
    }
    const size_t room = is_flood ? 0 : OUTPUT_MAX - call->output_bytes;
    call->output_bytes += (size_t)got;
    if (room > 0 && poll(&(struct pollfd){STDERR_FILENO, POLLOUT, 0}, 1, 0) > 0)
        fwrite(bytes, 1, (size_t)got < room ? (size_t)got : room, stderr);
}

/* Orphans become children of the agent, so none is missed. It gives up on one that it may not kill. */
static void kill_children(void)
{
    for (int turn = 0; turn < KILL_TURNS; turn++) {
        pid_t dead;
        while ((dead = waitpid(-1, NULL, WNOHANG)) > 0)
            continue;
        if (dead < 0)
            return;
        tc_process_kill_descendants(getpid());
        poll(NULL, 0, TURN_MS);
    }
}

/* Returns the wait status, or -1 if the call took too long. No process that it started is left. */
static int await_call(struct agent *a, struct call *call)
{
    const uint64_t deadline_ns = tc_loop_clock_ns() + LIMIT_NS;
    int status = -1;
    while (waitpid(call->pid, &status, WNOHANG) == 0 && tc_loop_clock_ns() < deadline_ns && !must_end(a))
        pass_output(call, TURN_MS);
    if (status < 0)
        kill(-call->pid, SIGKILL);
    kill_children();
    pass_output(call, 0);
    return status;
}

static void call_command(struct agent *a, const struct tc_buf *event)
{
    struct call call = {.output = -1};
    char why[128] = "";
    const int reason = event->failed ? ENOMEM : start_call(a->m->command, event, &call);
    const int status = reason ? 0 : await_call(a, &call);
    tc_files_close(call.output);
    if (reason)
        snprintf(why, sizeof why, "could not be started: %s", strerror(reason));
    else if (status < 0)
        snprintf(why, sizeof why, "was killed, because it did not end within %d s", LIMIT_S);
    else if (WIFSIGNALED(status))
        snprintf(why, sizeof why, "ended by a signal: %s", strsignal(WTERMSIG(status)));
    else if (status != 0)
        snprintf(why, sizeof why, "ended with exit code %d", WEXITSTATUS(status));
    else if (call.output_bytes > OUTPUT_MAX)
        snprintf(why, sizeof why, "wrote more than %d bytes; the rest is not shown", OUTPUT_MAX);
    a->m->shared->calls[status < 0 ? TC_CALL_TIMEOUT : reason || status ? TC_CALL_FAILED : TC_CALL_DONE]++;
    if (why[0] && a->reports++ < REPORTS_MAX)
        fprintf(stderr, "%sturncoat: --on-finding: the command %s%s\n", call.output_bytes > OUTPUT_MAX ? "\n" : "", why,
                a->reports == REPORTS_MAX ? "; further failures are only counted" : "");
}

_Noreturn void tc_monitor_run_agent(struct tc_monitor *m, int listener, pid_t parent)
{
    struct agent a = {.m = m, .parent = parent, .end_ns = TC_NEVER_NS};
    /* A signal that ends the run must not end the agent: the last findings follow it. */
    static const int ignored[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE};
    for (size_t i = 0; i < sizeof ignored / sizeof *ignored; i++)
        signal(ignored[i], SIG_IGN);
    signal(SIGCHLD, SIG_DFL);
    setsid();
    prctl(PR_SET_NAME, "turncoat-agent");
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + NICENESS);
    if (listener >= 0 && !tc_monitor_serve(m, listener))
        _exit(1);
    while (!must_end(&a)) {
        struct tc_buf event = {0};
        if (tc_monitor_take_event(m->shared, &event))
            call_command(&a, &event);
        else if (a.end_ns != TC_NEVER_NS)
            break;
        else
            poll(NULL, 0, TURN_MS);
        tc_buf_free(&event);
    }
    _exit(0);
}
