/* The start of a node's process: what happens between fork and exec. */
#include "child.h"

#include "group.h"
#include "health.h"
#include "mounts.h"
#include "paths.h"
#include "rights.h"
#include "terminal.h"

#include "proxy/base/files/files.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

/* ---- storing a command ---- */

/* True if the packet has the number of strings that it claims. */
static bool is_valid_spawn(const struct tc_process_command *command)
{
    size_t strings = 0, arguments = 0;
    if (command->beside_count > TC_PROCESS_BESIDE_MAX || command->argument_count == 0 ||
        command->argument_count > TC_PROCESS_ARGS_MAX || command->string_bytes == 0 ||
        command->environment_count > TC_PROCESS_ENVIRONMENT_MAX || command->mount_count > TC_PROCESS_MOUNTS_MAX)
        return false;
    for (size_t i = 0; i < command->string_bytes; i++)
        strings += command->strings[i] == '\0';
    for (size_t i = 0; i <= command->beside_count; i++)
        arguments += command->lengths[i];
    return arguments == command->argument_count &&
           strings == 4u + command->argument_count + command->environment_count + command->health_count +
                          3u * command->mount_count &&
           command->strings[command->string_bytes - 1] == '\0';
}

static char *take_string(char **at)
{
    char *string = *at;
    *at += strlen(string) + 1;
    return string;
}

static void replace_descriptor(int *kept, int fd)
{
    tc_files_close(*kept);
    *kept = fd;
}

/* The number of pointers in the lists of arguments and variables. */
static size_t count_pointers(const struct tc_process_command *command)
{
    return (size_t)command->argument_count + command->beside_count + 1 + command->health_count + 1 +
           command->environment_count;
}

static void store_strings(struct tc_process_child *child, const struct tc_process_command *command, char **list)
{
    char *strings = memcpy(list + count_pointers(command), command->strings, command->string_bytes);
    free(child->texts);
    child->texts = list;
    child->stderr_path = take_string(&strings);
    child->data_dir = take_string(&strings);
    child->directory = take_string(&strings);
    child->stop = take_string(&strings);
    child->beside_count = command->beside_count;
    for (size_t i = 0; i <= command->beside_count; i++) {
        child->commands[i] = list;
        for (size_t k = 0; k < command->lengths[i]; k++)
            *list++ = take_string(&strings);
        *list++ = NULL;
    }
    child->health = list;
    for (size_t i = 0; i < command->health_count; i++)
        *list++ = take_string(&strings);
    *list++ = NULL;
    child->environment = list;
    child->environment_count = command->environment_count;
    for (size_t i = 0; i < command->environment_count; i++)
        *list++ = take_string(&strings);
    child->mount_count = command->mount_count;
    for (size_t i = 0; i < command->mount_count; i++) {
        const char *at = take_string(&strings);
        const char *by = take_string(&strings);
        child->mounts[i] =
            (struct tc_process_mount){(enum tc_process_mount_kind)(at[0] - '0'), at + 1, by, take_string(&strings)};
    }
}

bool tc_process_child_store(struct tc_process_child *child, const struct tc_process_command *command,
                            const int *descriptors, size_t count)
{
    int *const kept[] = {&child->listen_fd, &child->net_fd, &child->files.mount_fd, &child->files.root_fd,
                         &child->files.user_fd};
    char **texts =
        is_valid_spawn(command) ? malloc(count_pointers(command) * sizeof *texts + command->string_bytes) : NULL;
    size_t next = 0;
    for (size_t i = 0; i < TC_PROCESS_DESCRIPTORS_MAX; i++) {
        const int fd = command->attached >> i & 1 && next < count ? descriptors[next++] : -1;
        replace_descriptor(kept[i], fd);
    }
    if (!texts)
        return false;
    store_strings(child, command, texts);
    child->is_client = command->node >= TC_CLIENT_FIRST;
    child->side = command->side;
    child->identity = command->identity;
    child->health_interval_ns = command->health_interval_ns;
    child->has_terminal = command->has_terminal;
    child->address_length = sizeof child->address;
    if (child->listen_fd >= 0 &&
        getsockname(child->listen_fd, (struct sockaddr *)&child->address, &child->address_length))
        child->address_length = 0;
    /* Set before the first accept(): connections inherit it, and without it those in TIME_WAIT would prevent a new
     * bind. */
    const int one = 1;
    if (child->listen_fd >= 0)
        setsockopt(child->listen_fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
    child->disk.shared_root_fd = child->files.root_fd;
    if (!child->known)
        tc_disk_begin(&child->disk);
    child->known = true;
    return true;
}

/* ---- its view of the machine ---- */

void tc_process_child_empty_memory(const struct tc_process_child *child)
{
    for (; child; child = child->next_side)
        for (size_t i = 0; i < child->mount_count; i++)
            if (child->mounts[i].kind == TC_MOUNT_MEMORY)
                tc_files_discard(child->mounts[i].by); /* the mount makes it again */
}

/* Writes to standard error, which is the node's log by now. */
static _Noreturn void give_up(const char *what, const char *of, int reason)
{
    dprintf(STDERR_FILENO, "turncoat: cannot %s %s: %s\n", what, of, strerror(reason));
    _exit(127);
}

static int duplicate_high(int fd)
{
    return fd >= 0 ? fcntl(fd, F_DUPFD, 10) : -1;
}

static void enter_namespaces(const struct tc_process_child *child, const struct tc_process_files *files, int net_fd)
{
    struct tc_error err = {0};
    if (files->user_fd >= 0 && setns(files->user_fd, CLONE_NEWUSER))
        give_up("enter the laboratory with", child->commands[0][0], errno);
    if (child->has_groups_view)
        (void)tc_mounts_join(child->group, &err);
    else if (child->mount_count > 0)
        (void)tc_mounts_enter(files, child->mounts, child->mount_count, child->disk.is_wiped, &child->identity, &err);
    if (err.code) {
        dprintf(STDERR_FILENO, "turncoat: %s\n", err.text);
        _exit(127);
    }
    if (child->mount_count > 0 && !child->mounts[0].at[0]) /* in a root of its own */
        (void)tc_path_make(open("/", O_PATH), child->directory, true);
    /* The network comes last, because the mounts look for the machine's Unix sockets. */
    if (net_fd >= 0 && setns(net_fd, CLONE_NEWNET))
        give_up("enter the laboratory with", child->commands[0][0], errno);
}

static void take_identity(const struct tc_process_child *child)
{
    const struct tc_process_identity *identity = &child->identity;
    if (identity->hostname[0] && (unshare(CLONE_NEWUTS) || sethostname(identity->hostname, strlen(identity->hostname))))
        give_up("set the hostname", identity->hostname, errno);
    if (child->net_fd >= 0 && (identity->has_user || identity->hostname[0]))
        tc_rights_open_ports();
    if (identity->has_user && !tc_rights_become(identity))
        give_up("change the user for", child->commands[0][0], errno);
    if (identity->has_own_environment)
        clearenv();
}

/* ---- executing ---- */

/* Opens input, output and errors, and the listening socket as descriptor 3; closes all others. */
static void set_up_descriptors(const struct tc_process_child *child, int output_fd, int errors_fd)
{
    const char *path = *child->stderr_path ? child->stderr_path : "/dev/null";
    const int input = open("/dev/null", O_RDONLY);
    const int errors = errors_fd >= 0 ? errors_fd : open(path, O_WRONLY | O_CREAT | O_APPEND, 0644);
    if (input < 0 || errors < 0)
        _exit(127);
    /* The source descriptors may have the target numbers, so duplicate all of them above 10 first. */
    const int sources[4] = {fcntl(input, F_DUPFD, 10), fcntl(output_fd, F_DUPFD, 10), fcntl(errors, F_DUPFD, 10),
                            child->listen_fd >= 0 ? fcntl(child->listen_fd, F_DUPFD, 10) : -1};
    for (int target = 0; target < 4; target++)
        if (sources[target] >= 0 && dup2(sources[target], target) < 0)
            _exit(127);
}

bool tc_process_child_has_errors(const struct tc_process_child *child)
{
    return strcmp(child->stderr_path, "-") == 0;
}

_Noreturn void tc_process_child_execute(const struct tc_process_child *child, int output_fd, int errors_fd,
                                        pid_t supervisor_pid)
{
    if (setpgid(0, child->group) && child->group) /* the node has ended meanwhile */
        _exit(127);
    for (int number = 1; number < NSIG; number++)
        signal(number, SIG_DFL);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    /* Duplicated first, because their numbers may be those of standard input, output and errors. */
    const struct tc_process_files files = {duplicate_high(child->files.mount_fd), duplicate_high(child->files.root_fd),
                                           duplicate_high(child->files.user_fd)};
    const int net_fd = duplicate_high(child->net_fd);
    set_up_descriptors(child, output_fd, errors_fd);
    const pid_t leader = getpid();
    struct tc_process_group group = {0};
    child = tc_process_group_fork_sides(child, &group);
    const bool is_side = child->side.number > 0;
    enter_namespaces(child, &files, net_fd);
    take_identity(child);
    tc_process_group_close_others(&group, child->listen_fd >= 0 ? 4 : 3);
    /* The child is killed with the supervisor, which may have exited between fork and prctl. Entering a user namespace
     * would undo this. */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != (is_side ? leader : supervisor_pid))
        _exit(127);
    if (*child->directory && chdir(child->directory))
        give_up("change to the directory", child->directory, errno);
    for (size_t i = 0; i < child->environment_count; i++)
        putenv(child->environment[i]);
    if (child->health[0] && (is_side || child->incarnation == 1))
        tc_process_health_start(child->health, child->health_interval_ns, is_side ? group.sockets[0] : STDERR_FILENO);
    if (child->has_terminal)
        tc_terminal_hide_from_static();
    char *const *arguments = tc_process_group_start(child, &group);
    execvp(arguments[0], arguments);
    give_up("start", arguments[0], errno);
}

_Noreturn void tc_process_child_stop(struct tc_process_child *child, pid_t supervisor_pid)
{
    char shell[] = "/bin/sh", option[] = "-c";
    char *const arguments[] = {shell, option, (char *)(uintptr_t)child->stop, NULL};
    child->commands[0] = arguments;
    child->beside_count = 0;
    child->next_side = NULL;
    child->health = (char *const[]){NULL};
    child->stderr_path = "";
    child->listen_fd = -1;
    tc_process_child_execute(child, open("/dev/null", O_WRONLY), -1, supervisor_pid);
}
