#include "container.h"

#include "processes.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define ANSWER_MS   5000 /* longest wait for an answer of a container runtime */
#define ID_DIGITS   64
#define ID_LEAST    12 /* digits of the short form */
#define NAME_DIGITS "0123456789abcdef"
#define NAME_BYTES  NAME_DIGITS "ghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_.-"

extern char **environ;

bool tc_container_of(pid_t pid, char id[static TC_CONTAINER_ID_SIZE])
{
    char groups[4096];
    if (!tc_process_read(pid, "cgroup", groups, sizeof groups))
        return false;
    for (const char *at = groups; *at; at++) {
        const size_t len = strspn(at, NAME_DIGITS);
        if (len == ID_DIGITS) {
            memcpy(id, at, len);
            id[len] = '\0';
            return true;
        }
        at += len;
        if (!*at)
            break;
    }
    return false;
}

/* True if a part of a control group's path is this name, with the prefix and the suffix that systemd and LXC add
 * ("machine-NAME.scope", "lxc.payload.NAME"), or an id that begins so. */
static bool is_in_group(const char *groups, const char *name)
{
    const size_t len = strlen(name);
    const bool is_id = len >= ID_LEAST && strspn(name, NAME_DIGITS) == len;
    for (const char *at = groups; (at = strstr(at, name)); at++) {
        const bool begins = at > groups && strchr("/-.", at[-1]);
        const bool ends =
            strchr("/\n", at[len]) || strncmp(at + len, ".scope", 6) == 0 || strncmp(at + len, ".service", 8) == 0;
        if (begins && (ends || is_id))
            return true;
    }
    return false;
}

/* The process with the lowest pid in the container: its others descend from it. */
static pid_t find_by_group(const char *name)
{
    char groups[4096];
    long first = 0;
    DIR *proc = opendir("/proc");
    for (struct dirent *entry; proc && (entry = readdir(proc));) {
        const long pid = strtol(entry->d_name, NULL, 10);
        if (pid > 0 && (!first || pid < first) && tc_process_read((pid_t)pid, "cgroup", groups, sizeof groups) &&
            is_in_group(groups, name))
            first = pid;
    }
    if (proc)
        closedir(proc);
    return (pid_t)first;
}

/* Reads the number that the runtime prints. 0: none within the time. */
static pid_t read_answer(int fd)
{
    char text[32];
    size_t len = 0;
    struct pollfd ready = {.fd = fd, .events = POLLIN};
    while (len < sizeof text - 1 && poll(&ready, 1, ANSWER_MS) == 1) {
        const ssize_t got = read(fd, text + len, sizeof text - 1 - len);
        if (got <= 0)
            break;
        len += (size_t)got;
    }
    text[len] = '\0';
    return (pid_t)strtol(text, NULL, 10);
}

static pid_t ask_runtime(const char *runtime, const char *name)
{
    char *const arguments[] = {(char *)runtime, "inspect", "--format", "{{.State.Pid}}", (char *)name, NULL};
    int answer[2];
    pid_t child, pid = 0;
    posix_spawn_file_actions_t files;
    if (pipe2(answer, O_CLOEXEC))
        return 0;
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_adddup2(&files, answer[1], STDOUT_FILENO);
    posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addopen(&files, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    const bool started = posix_spawnp(&child, runtime, &files, NULL, arguments, environ) == 0;
    posix_spawn_file_actions_destroy(&files);
    close(answer[1]);
    if (started) {
        pid = read_answer(answer[0]);
        kill(child, SIGKILL); /* if it hangs; it has answered otherwise */
        while (waitpid(child, NULL, 0) < 0 && errno == EINTR)
            ;
    }
    close(answer[0]);
    return pid;
}

int tc_container_find(const char *name, pid_t *pid, struct tc_error *err)
{
    static const char *const runtimes[] = {"docker", "podman", "nerdctl"};
    *pid = 0;
    if (!name[0] || name[0] == '-' || strspn(name, NAME_BYTES) != strlen(name))
        return tc_error_set(err, TC_EUSAGE, "expected the name or the id of a container, found '%s'", name);
    for (size_t i = 0; *pid <= 0 && i < sizeof runtimes / sizeof *runtimes; i++)
        *pid = ask_runtime(runtimes[i], name);
    if (*pid <= 0)
        *pid = find_by_group(name);
    return *pid > 0
               ? 0
               : tc_error_set(err, TC_ENOT_FOUND, "no container '%s' runs here, as far as this user can see", name);
}
