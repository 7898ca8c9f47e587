/* The processes that the relay starts for turncoat: a replica again, and the reader of its log. */
#include "internal.h"
#include "proxy/nodes/sockets/facts.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define WORDS_MAX 1024 /* arguments; variables */
#define LOG_MS    10   /* between two looks at a log that has not grown */

struct command {
    char *directory, *log, *arguments[WORDS_MAX + 1], *variables[WORDS_MAX + 1];
};

void tc_relay_close_from(int first)
{
    (void)syscall(SYS_close_range, first, ~0u, 0);
}

/* Points `count` entries to the next texts. False: there are fewer. */
static bool take_texts(struct tc_slice *rest, size_t count, char **texts)
{
    for (size_t i = 0; i < count; i++) {
        const uint8_t *end = memchr(rest->data, '\0', rest->len);
        if (!end)
            return false;
        texts[i] = (char *)rest->data;
        *rest = (struct tc_slice){end + 1, rest->len - (size_t)(end + 1 - rest->data)};
    }
    return true;
}

/* The command borrows its texts from `bytes`. */
static bool parse_command(struct tc_slice bytes, struct command *command)
{
    struct tc_relay_command head;
    if (bytes.len < sizeof head)
        return false;
    memcpy(&head, bytes.data, sizeof head);
    struct tc_slice rest = {bytes.data + sizeof head, bytes.len - sizeof head};
    memset(command, 0, sizeof *command);
    return head.argument_count > 0 && head.argument_count <= WORDS_MAX && head.variable_count <= WORDS_MAX &&
           take_texts(&rest, 1, &command->directory) && take_texts(&rest, 1, &command->log) &&
           take_texts(&rest, head.argument_count, command->arguments) &&
           take_texts(&rest, head.variable_count, command->variables);
}

bool tc_relay_set_streams(int output)
{
    sigset_t none;
    const int input = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (dup2(input, STDIN_FILENO) < 0 || dup2(output, STDOUT_FILENO) < 0 || dup2(output, STDERR_FILENO) < 0)
        return false;
    for (int number = 1; number < NSIG; number++)
        (void)signal(number, SIG_DFL);
    return sigemptyset(&none) == 0 && sigprocmask(SIG_SETMASK, &none, NULL) == 0;
}

/* ---- the replica ---- */

/* 'sudo' has given the relay root's home. */
static bool take_rights(const struct tc_process_user *user)
{
    const struct passwd *entry = user->user == geteuid() ? NULL : getpwuid(user->user);
    if (entry)
        (void)setenv("HOME", entry->pw_dir, 1);
    return geteuid() != 0 || user->user == 0 ||
           (setgroups(user->group_count, user->groups) == 0 && setresgid(user->group, user->group, user->group) == 0 &&
            setresuid(user->user, user->user, user->user) == 0);
}

/* Returns only if it fails, with errno. The first process of the system adopts the new one. */
static void execute_replica(const struct tc_relay_replica *replica, const struct command *command)
{
    const char *log = command->log[0] ? command->log : "/dev/null";
    int output = open(log, O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC); /* which root may have opened for it */
    if (!take_rights(&replica->user) || setsid() < 0)
        return;
    if (output < 0)
        output = open(log, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (output < 0 || !tc_relay_set_streams(output) ||
        chdir(command->directory[0] ? command->directory : replica->directory))
        return;
    const pid_t pid = fork();
    if (pid > 0)
        _exit(0);
    for (char *const *variable = command->variables; *variable; variable++)
        (void)putenv(*variable);
    if (pid == 0)
        execvp(command->arguments[0], command->arguments);
}

int tc_relay_start(const struct tc_relay_replica *replica, struct tc_slice bytes)
{
    static struct command command;
    int report[2], reason = 0;
    if (!parse_command(bytes, &command))
        return EINVAL;
    if (pipe2(report, O_CLOEXEC) < 0)
        return errno;
    const pid_t child = fork();
    if (child == 0) {
        execute_replica(replica, &command);
        reason = errno;
        _exit(write(report[1], &reason, sizeof reason) < 0);
    }
    close(report[1]);
    if (child < 0 || read(report[0], &reason, sizeof reason) < 0)
        reason = EAGAIN;
    close(report[0]);
    while (child > 0 && waitpid(child, NULL, 0) < 0 && errno == EINTR)
        ;
    return reason;
}

/* ---- its log ---- */

/* True if the path names another file than `fd` by now, and the writer has moved there. Until then it may add to the
 * old one. */
static bool is_replaced(int fd, int next_fd)
{
    struct stat old, now;
    return fstat(next_fd, &now) == 0 && S_ISREG(now.st_mode) && now.st_size > 0 &&
           (fstat(fd, &old) < 0 || old.st_ino != now.st_ino || old.st_dev != now.st_dev);
}

static void write_output(const char *bytes, size_t len)
{
    if (write(STDOUT_FILENO, bytes, len) != (ssize_t)len)
        _exit(0);
}

static void copy_rest(int fd)
{
    static char bytes[TC_MUX_CHUNK_MAX];
    for (ssize_t got; (got = read(fd, bytes, sizeof bytes)) > 0;)
        write_output(bytes, (size_t)got);
}

/* Copies what is added to the file to the standard output, also after the file was rotated or truncated. */
static _Noreturn void follow_file(int root_fd, const char *path)
{
    struct pollfd closed = {.fd = STDOUT_FILENO};
    struct stat status;
    int fd = tc_process_open_file(root_fd, path);
    (void)lseek(fd, 0, SEEK_END);
    while (poll(&closed, 1, LOG_MS) <= 0) {
        const int next_fd = tc_process_open_file(root_fd, path);
        const bool moves = is_replaced(fd, next_fd);
        if (fstat(fd, &status) == 0 && status.st_size < lseek(fd, 0, SEEK_CUR)) {
            write_output(TC_RELAY_TRUNCATED, strlen(TC_RELAY_TRUNCATED));
            (void)lseek(fd, 0, SEEK_SET);
        }
        copy_rest(fd);
        if (next_fd >= 0)
            close(moves ? fd : next_fd);
        fd = moves ? next_fd : fd;
    }
    _exit(0);
}

static _Noreturn void read_log(const struct tc_relay *relay, const struct tc_mux_frame *frame, int output)
{
    static struct command command;
    char path[PATH_MAX];
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (!tc_relay_set_streams(output))
        _exit(1);
    tc_relay_close_from(STDERR_FILENO + 1);
    if (frame->kind == TC_MUX_FOLLOW_FILE) {
        (void)snprintf(path, sizeof path, "%.*s", (int)frame->payload.len, (const char *)frame->payload.data);
        follow_file(tc_process_open_root(relay->replica.pid), path);
    }
    if (parse_command(frame->payload, &command))
        execvp(command.arguments[0], command.arguments);
    perror("turncoat cannot start the command that prints this log");
    _exit(1);
}

void tc_relay_follow(struct tc_relay *relay, const struct tc_mux_frame *frame)
{
    int pair[2];
    struct tc_mux_stream *stream = NULL;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) == 0) {
        stream = tc_mux_add_stream(&relay->mux, frame->id, pair[0]);
        if (stream && fork() == 0)
            read_log(relay, frame, pair[1]);
        close(pair[1]);
    }
    if (stream && fcntl(stream->fd, F_SETFL, O_NONBLOCK) == 0)
        tc_mux_pump(stream);
    else
        tc_mux_tell(&relay->mux, TC_MUX_RESET, frame->id, 0);
}
