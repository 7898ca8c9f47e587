/* Starts a replica again that ran already: by the command of the cluster file, in the user's own directory, with the
 * rights that it had, and not as a child of turncoat's, so that it goes on running. */
#define _GNU_SOURCE
#include "intercept.h"
#include "processes.h"
#include "proxy/base/pattern.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* What the new process needs; made before the fork, since another thread may hold a lock then. */
struct start {
    const char *arguments[TC_COMMAND_WORDS_MAX + 1], *environment[TC_COMMAND_WORDS_MAX + 1];
    char directory[TC_PATH_MAX];
    char home[TC_PATH_MAX + 8]; /* "": as turncoat's */
    const char *log;
    const struct tc_process_user *user;
    int report[2]; /* a pipe, for the new process's pid */
};

/* Only root can, and turncoat is root here. */
static bool take_rights(const struct tc_process_user *user)
{
    return geteuid() != 0 || user->user == 0 ||
           (setgroups(user->group_count, user->groups) == 0 && setresgid(user->group, user->group, user->group) == 0 &&
            setresuid(user->user, user->user, user->user) == 0);
}

static _Noreturn void execute(struct start *start)
{
    sigset_t none;
    const int input = open("/dev/null", O_RDONLY);
    int output = open(start->log, O_WRONLY | O_APPEND); /* which root may have opened for it */
    if (!take_rights(start->user))
        _exit(127);
    if (output < 0)
        output = open(start->log, O_WRONLY | O_CREAT | O_APPEND, 0644);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    for (int number = 1; number < NSIG; number++)
        signal(number, SIG_DFL);
    const pid_t own = setsid() < 0 ? -1 : fork();
    if (own != 0) /* the parent ends, and the system's first process adopts the child */
        _exit(own < 0 || write(start->report[1], &own, sizeof own) != (ssize_t)sizeof own);
    if (dup2(input, 0) < 0 || dup2(output, 1) < 0 || dup2(output, 2) < 0 || chdir(start->directory))
        _exit(127);
    close_range(3, ~0u, 0);
    if (start->home[0])
        putenv(start->home);
    for (const char *const *variable = start->environment; *variable; variable++)
        putenv((char *)(uintptr_t)*variable);
    execvp(start->arguments[0], (char *const *)(uintptr_t)start->arguments);
    _exit(127);
}

/* 'sudo' has given turncoat root's. */
static void find_home(struct start *start)
{
    const struct passwd *entry = start->user->user != geteuid() ? getpwuid(start->user->user) : NULL;
    if (entry)
        snprintf(start->home, sizeof start->home, "HOME=%s", entry->pw_dir);
}

/* The pid of the new process. */
static int fork_start(struct start *start, struct tc_error *err)
{
    pid_t started = 0;
    if (pipe2(start->report, O_CLOEXEC))
        return tc_error_set(err, TC_EIO, "cannot make a pipe: %s", strerror(errno));
    const pid_t child = fork();
    if (child == 0)
        execute(start);
    close(start->report[1]);
    if (child > 0 && read(start->report[0], &started, sizeof started) != (ssize_t)sizeof started)
        started = 0;
    close(start->report[0]);
    while (child > 0 && waitpid(child, NULL, 0) < 0 && errno == EINTR)
        ;
    return started > 0 ? started : tc_error_set(err, TC_EIO, "cannot fork a process with the rights of the last one");
}

static int start_again(void *self, uint16_t node, struct tc_error *err)
{
    const struct tc_run_nodes *nodes = self;
    const struct tc_cluster_spec *spec = &nodes->scenario->cluster;
    const struct tc_start_spec *how = &spec->nodes[node].start;
    const char *log = nodes->logs[node];
    struct start start = {.log = log[0] && !tc_is_pattern(log) ? log : "/dev/null",
                          .user = &tc_run_process(nodes, node)->user};
    if (tc_start_has_image(how) || how->container.entrypoint.count > 0)
        return tc_error_set(err, TC_EUNSUPPORTED, "an image is started only in a laboratory");
    find_home(&start);
    tc_start_list(how->command, how->argument_count, start.arguments);
    tc_start_list(how->environment, how->environment_count, start.environment);
    tc_run_resolve_path(spec->path, how->directory[0] ? how->directory : ".", start.directory);
    return fork_start(&start, err);
}

void tc_run_start_again(struct tc_run_nodes *nodes, struct tc_adopted *adopted)
{
    /* The directory of a container is not this machine's. */
    if (nodes->intercept && nodes->scenario->cluster.commands && tc_run_intercept_is_here(nodes))
        tc_adopted_on_start(adopted, start_again, nodes);
}
