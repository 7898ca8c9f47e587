#include "tool.h"
#include "proxy/base/array.h"
#include "proxy/base/files/files.h"
#include "proxy/base/order.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define ERRORS_SIZE 16384
#define QUOTED_MAX  500 /* bytes of its errors */
#define OUTPUT_MAX  ((size_t)64 << 20)
#define FAILING_MS  1000 /* for a tool to print its reason */

void tc_words_append(struct tc_words *words, const char *const *list)
{
    for (; *list; list++) {
        assert(words->count < TC_TOOL_WORDS_MAX);
        words->list[words->count++] = *list;
    }
}

/* ---- starting ---- */

/* A user enters the network of an own container through its user namespace. */
static void enter_network(pid_t pid)
{
    const int fd = pidfd_open(pid, 0);
    if (fd >= 0 && setns(fd, CLONE_NEWNET) < 0)
        (void)setns(fd, CLONE_NEWUSER | CLONE_NEWNET);
}

/* Only system calls: other threads of the parent may have held locks. */
static _Noreturn void execute_tool(const struct tc_words *words, const struct tc_tool_options *options, int fd,
                                   int errors_fd)
{
    static const char missing[] = "cannot be started: is it installed, and on the PATH?\n";
    char *const *arguments = (char *const *)words->list;
    sigset_t none;
    (void)setsid();
    if (options->is_log)
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (options->network)
        enter_network(options->network);
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    if (dup2(fd, STDIN_FILENO) < 0 || dup2(fd, STDOUT_FILENO) < 0 ||
        dup2(options->is_log ? fd : errors_fd, STDERR_FILENO) < 0)
        _exit(127);
    (void)close_range(STDERR_FILENO + 1, ~0u, 0);
    const int program = options->program.len > 0 ? memfd_create(arguments[0], MFD_CLOEXEC) : -1;
    if (options->program.len == 0)
        execvp(arguments[0], arguments);
    else if (write(program, options->program.data, options->program.len) == (ssize_t)options->program.len)
        fexecve(program, arguments, environ);
    _exit(write(STDERR_FILENO, missing, sizeof missing - 1) < 0 ? 126 : 127);
}

/* The file cannot grow, so a tool cannot fill the memory with its errors. */
static int open_errors(void)
{
    const int fd = memfd_create("errors", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (fd >= 0 && ftruncate(fd, ERRORS_SIZE) == 0)
        (void)fcntl(fd, F_ADD_SEALS, F_SEAL_GROW);
    return fd;
}

int tc_tool_start(const struct tc_words *words, const struct tc_tool_options *options, struct tc_tool *tool,
                  struct tc_error *err)
{
    int pair[2];
    *tool = (struct tc_tool){0};
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) < 0)
        return tc_error_set(err, TC_EIO, "cannot start %s: %s", words->list[0], strerror(errno));
    const int errors_fd = open_errors();
    const pid_t pid = errors_fd < 0 ? -1 : fork();
    if (pid == 0)
        execute_tool(words, options ? options : &(struct tc_tool_options){0}, pair[1], errors_fd);
    const int reason = errno;
    close(pair[1]);
    if (pid < 0) {
        close(pair[0]);
        tc_files_close(errors_fd);
        return tc_error_set(err, TC_EIO, "cannot start %s: %s", words->list[0], strerror(reason));
    }
    (void)fcntl(pair[0], F_SETFL, O_NONBLOCK);
    *tool = (struct tc_tool){.pid = pid, .fd = pair[0], .errors_fd = errors_fd};
    (void)snprintf(tool->name, sizeof tool->name, "%s", words->list[0]);
    return 0;
}

/* ---- talking ---- */

static bool await_events(int fd, short events, int wait_ms)
{
    struct pollfd wanted = {.fd = fd, .events = events};
    const int count = (int)TEMP_FAILURE_RETRY(poll(&wanted, 1, wait_ms));
    return count == 1;
}

bool tc_tool_write(const struct tc_tool *tool, struct tc_slice bytes)
{
    while (bytes.len > 0 && await_events(tool->fd, POLLOUT, TC_TOOL_WAIT_MS)) {
        const ssize_t sent = send(tool->fd, bytes.data, bytes.len, MSG_NOSIGNAL);
        if (sent < 0)
            break;
        bytes = (struct tc_slice){bytes.data + sent, bytes.len - (size_t)sent};
    }
    return bytes.len == 0;
}

bool tc_tool_await_output(const struct tc_tool *tool, int wait_ms)
{
    return await_events(tool->fd, POLLIN, wait_ms);
}

static ssize_t read_output(const struct tc_tool *tool, char *bytes, size_t size)
{
    return tc_tool_await_output(tool, TC_TOOL_WAIT_MS) ? read(tool->fd, bytes, size) : -1;
}

bool tc_tool_read_line(const struct tc_tool *tool, char *line, size_t size)
{
    for (size_t len = 0; len < size; len++) {
        if (read_output(tool, &line[len], 1) != 1)
            return false;
        if (line[len] == '\n' || len + 1 == size) {
            line[len] = '\0';
            break;
        }
    }
    return true;
}

/* ---- ending ---- */

static bool await_exit(pid_t pid, int wait_ms)
{
    const int fd = pidfd_open(pid, 0);
    const bool has_ended = fd < 0 || await_events(fd, POLLIN, wait_ms);
    tc_files_close(fd);
    return has_ended;
}

static void close_input(const struct tc_tool *tool)
{
    if (tool->fd >= 0)
        (void)shutdown(tool->fd, SHUT_WR);
}

bool tc_tool_end(struct tc_tool *tool, int wait_ms)
{
    int status = -1;
    if (!tool->pid)
        return false;
    close_input(tool);
    if (!await_exit(tool->pid, wait_ms))
        (void)kill(tool->pid, SIGKILL);
    (void)TEMP_FAILURE_RETRY(waitpid(tool->pid, &status, 0));
    tc_files_close(tool->fd);
    close(tool->errors_fd);
    *tool = (struct tc_tool){0};
    return status == 0;
}

/* The end of its errors, as one line. */
static const char *read_errors(const struct tc_tool *tool, char text[static ERRORS_SIZE + 1])
{
    const ssize_t got = pread(tool->errors_fd, text, ERRORS_SIZE, 0);
    size_t len = strnlen(text, got > 0 ? (size_t)got : 0);
    for (size_t i = 0; i < len; i++)
        if ((unsigned char)text[i] < ' ')
            text[i] = ' ';
    while (len > 0 && (text[len - 1] == ' ' || text[len - 1] == '.'))
        len--;
    text[len] = '\0';
    return text + (len > QUOTED_MAX ? len - QUOTED_MAX : 0);
}

static int explain_failure(const struct tc_tool *tool, struct tc_error *err)
{
    char text[ERRORS_SIZE + 1];
    const char *words = read_errors(tool, text);
    const bool is_denied = strcasestr(words, "forbidden") || strcasestr(words, "permission denied") ||
                           strstr(words, "Unauthorized") || strstr(words, "sudo");
    return tc_error_set(err, is_denied ? TC_EPERMISSION : TC_EUNREACHABLE, "%s: %s", tool->name,
                        *words                      ? words
                        : !await_exit(tool->pid, 0) ? "it does not answer"
                                                    : "it has ended without a reason");
}

int tc_tool_fail(struct tc_tool *tool, struct tc_error *err)
{
    close_input(tool);
    (void)await_exit(tool->pid, FAILING_MS);
    const int code = explain_failure(tool, err);
    (void)tc_tool_end(tool, 0);
    return code;
}

/* ---- whole commands ---- */

/* NULL: it is too long, does not end in time, or there is no memory. */
static char *read_all(const struct tc_tool *tool)
{
    size_t len = 0, size = 0;
    char *text = NULL;
    for (ssize_t got = 1; got != 0; len += (size_t)got) {
        const bool has_room = len + 1 < OUTPUT_MAX && TC_RESERVE(text, size, tc_max(len + 2, 4096));
        got = has_room ? read_output(tool, text + len, size - len - 1) : -1;
        if (got < 0) {
            free(text);
            return NULL;
        }
    }
    text[len - (len > 0 && text[len - 1] == '\n')] = '\0';
    return text;
}

static bool has_succeeded(const struct tc_tool *tool)
{
    siginfo_t end = {0};
    return await_exit(tool->pid, TC_TOOL_WAIT_MS) && waitid(P_PID, (id_t)tool->pid, &end, WEXITED | WNOWAIT) == 0 &&
           end.si_code == CLD_EXITED && end.si_status == 0;
}

int tc_tool_run(const struct tc_words *words, struct tc_slice input, char **output, struct tc_error *err)
{
    struct tc_tool tool;
    const int status = tc_tool_start(words, NULL, &tool, err);
    if (status < 0)
        return status;
    const bool is_sent = tc_tool_write(&tool, input);
    close_input(&tool);
    char *text = is_sent ? read_all(&tool) : NULL;
    if (!text || !has_succeeded(&tool)) {
        free(text);
        return tc_tool_fail(&tool, err);
    }
    (void)tc_tool_end(&tool, 0);
    if (output)
        *output = text;
    else
        free(text);
    return 0;
}

int tc_tool_ask(const struct tc_words *words, json_t **answer, struct tc_error *err)
{
    char *text = NULL;
    const int status = tc_tool_run(words, (struct tc_slice){0}, &text, err);
    *answer = status < 0 ? NULL : json_loads(text, 0, NULL);
    free(text);
    if (status < 0 || *answer)
        return status;
    return tc_error_set(err, TC_EUNREACHABLE, "%s: expected JSON as its answer", words->list[0]);
}

json_t *tc_tool_member(const json_t *object, const char *path)
{
    const size_t len = strcspn(path, ".");
    json_t *member = json_object_getn(object, path, len);
    return path[len] ? tc_tool_member(member, path + len + 1) : member;
}

const char *tc_tool_text(const json_t *object, const char *path)
{
    const char *text = json_string_value(tc_tool_member(object, path));
    return text ? text : "";
}
