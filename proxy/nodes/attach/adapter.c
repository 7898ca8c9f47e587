/* Runs the adapter. The caller waits for each answer: a message cannot go on before it is decoded. */
#include "adapter.h"

#include "injectors/process/process.h"
#include "nodes.h"
#include "proxy/base/net/loop.h"
#include "proxy/base/random.h"
#include "proxy/base/words.h"
#include "proxy/worlds/live/live.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define START_NS         UINT64_C(60000000000) /* for its first answer: it may be compiled first */
#define LINE_BYTES_MAX   (3 * (size_t)TC_LARGE_FRAME_MAX)
#define READ_BYTES       65536
#define BANNER_BYTES_MAX 65536
#define KEPT             1024 /* answers */
#define KEPT_BYTES_MAX   ((size_t)64 << 20)
#define SHOWN_MAX        160
#define TAIL_BYTES       8192 /* of the log, in which its last output is sought */
#define QUOTED_MAX       240  /* bytes of that output; a claim of the verdict has room for them */

/* A message is decoded for each of its receivers, and again when an oracle looks at it. */
struct kept {
    struct tc_bytes request, answer;
};

struct tc_adapter_process {
    const struct tc_protocol *protocol;
    pid_t pid;
    int in_fd, out_fd, log_fd; /* its standard input, output and error */
    size_t banner_left;        /* bytes of other lines that may still come before its first answer */
    bool has_log;              /* otherwise its standard error is turncoat's */
    bool has_handshakes;
    char preset[TC_NAME_MAX]; /* of the standard form; empty without that form */
    uint64_t deadline_ns;
    pthread_mutex_t lock; /* of everything below */
    struct tc_bytes line;
    struct tc_error ended; /* why it is not asked any more; code 0: it is */
    struct kept kept[KEPT];
    size_t kept_bytes;
};

/* ---- its last output ---- */

/* Reads the last bytes of the log as a string, without the white space at their end. */
static void read_tail(const struct tc_adapter_process *a, char *text, size_t size)
{
    const off_t end = a->has_log ? lseek(a->log_fd, 0, SEEK_END) : 0, most = (off_t)size - 1;
    const ssize_t count = end > 0 ? pread(a->log_fd, text, size - 1, end > most ? end - most : 0) : 0;
    size_t len = count > 0 ? (size_t)count : 0;
    while (len > 0 && (uint8_t)text[len - 1] <= ' ')
        len--;
    for (size_t i = 0; i < len; i++)
        if ((uint8_t)text[i] < ' ' && text[i] != '\n')
            text[i] = ' ';
    text[len] = '\0';
}

/* Makes one line of ASCII, and returns its length. Indented lines are left out unless all are, because the frames of a
 * stack trace would displace its message. */
static size_t join_lines(char *text)
{
    size_t len = 0;
    bool has_heading = false;
    char *rest = NULL;
    for (const char *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        if (line[0] == ' ' && has_heading)
            continue;
        has_heading |= line[0] != ' ';
        if (len > 0)
            text[len++] = ' ';
        for (; *line; line++)
            text[len++] = (char)((uint8_t)*line <= '~' ? *line : '?');
    }
    text[len] = '\0';
    return len;
}

/* Adds it to the reason in a->ended. An unfinished line on its standard output counts, too. */
static void quote_last_output(struct tc_adapter_process *a)
{
    const struct tc_error cause = a->ended;
    char text[TAIL_BYTES];
    if (a->line.len > 0)
        dprintf(a->log_fd, "%.*s\n", (int)(a->line.len < SHOWN_MAX / 2 ? a->line.len : SHOWN_MAX / 2),
                (const char *)a->line.data);
    read_tail(a, text, sizeof text);
    const size_t len = join_lines(text), cut = len > QUOTED_MAX ? len - QUOTED_MAX : 0;
    if (len > 0)
        tc_error_set(&a->ended, cause.code, "%s; its last output: %s%s", cause.text, cut > 0 ? "…" : "", text + cut);
}

/* ---- one question ---- */

static int write_some(struct tc_adapter_process *a, struct tc_slice request, size_t *written)
{
    const struct iovec parts[2] = {{(uint8_t *)request.data + *written, request.len - *written}, {(char[]){'\n'}, 1}};
    const ssize_t count = writev(a->in_fd, parts, 2);
    if (count < 0 && errno != EAGAIN && errno != EINTR)
        return tc_error_set(&a->ended, TC_EIO, "it has ended, or closed its input");
    *written += count > 0 ? (size_t)count : 0;
    return 0;
}

static int refuse_output(struct tc_adapter_process *a, const char *expected)
{
    const size_t len = a->line.len < SHOWN_MAX ? a->line.len : SHOWN_MAX;
    for (size_t i = 0; i < len; i++)
        a->line.data[i] = a->line.data[i] >= ' ' && a->line.data[i] <= '~' ? a->line.data[i] : ' ';
    a->line.len = 0;
    return tc_error_set(&a->ended, TC_EIO, "expected %s on its standard output, found: %.*s", expected, (int)len,
                        (const char *)a->line.data);
}

/* Runtimes and build tools print banners and warnings before the program runs. Such lines go to its log. */
static void skip_banner(struct tc_adapter_process *a)
{
    while (a->line.len > 0 && a->line.data[0] != '{') {
        const uint8_t *end = memchr(a->line.data, '\n', a->line.len);
        const size_t len = end ? (size_t)(end - a->line.data) + 1 : 0;
        if (len == 0 || len > a->banner_left || write(a->log_fd, a->line.data, len) < 0)
            return;
        a->banner_left -= len;
        tc_bytes_drop(&a->line, len);
    }
}

/* 1: the line is complete. After anything but one object, later answers might belong to other requests. */
static int read_some(struct tc_adapter_process *a, bool is_asked)
{
    uint8_t *to = a->line.len < LINE_BYTES_MAX ? tc_bytes_reserve(&a->line, READ_BYTES) : NULL;
    if (!to)
        return tc_error_set(&a->ended, TC_EIO, "expected an answer of at most %zu MiB", LINE_BYTES_MAX >> 20);
    const ssize_t count = read(a->out_fd, to, READ_BYTES);
    if (count < 0 && (errno == EAGAIN || errno == EINTR))
        return 0;
    if (count <= 0)
        return tc_error_set(&a->ended, TC_EIO, "it has ended, or closed its output");
    a->line.len += (size_t)count;
    if (a->banner_left > 0)
        skip_banner(a);
    const size_t fresh = (size_t)count < a->line.len ? (size_t)count : a->line.len;
    const uint8_t *stop = a->line.data + a->line.len, *end = memchr(stop - fresh, '\n', fresh);
    if (end && (!is_asked || end + 1 != stop || a->line.data[0] != '{'))
        return refuse_output(a, "one JSON object for each request, and nothing else,");
    a->line.len -= end != NULL;
    return end != NULL;
}

/* Leaves the answer in a->line. */
static int exchange(struct tc_adapter_process *a, struct tc_slice request, uint64_t limit_ns)
{
    const uint64_t until_ns = tc_loop_clock_ns() + limit_ns;
    size_t written = 0;
    a->line.len = 0;
    int rc = write_some(a, request, &written);
    while (rc == 0) {
        const bool is_asked = written > request.len;
        /* A reader of JSON may answer before the newline, which is still to be written. */
        struct pollfd ready[2] = {{.fd = written == request.len ? -1 : a->out_fd, .events = POLLIN},
                                  {.fd = is_asked ? -1 : a->in_fd, .events = POLLOUT}};
        const uint64_t now_ns = tc_loop_clock_ns();
        const int count = poll(ready, 2, now_ns < until_ns ? (int)((until_ns - now_ns) / 1000000) + 1 : 0);
        if (count > 0 && ready[0].revents)
            rc = read_some(a, is_asked);
        else if (count > 0)
            rc = write_some(a, request, &written);
        if (rc == 0 && now_ns >= until_ns)
            rc = tc_error_set(&a->ended, TC_EIO, "no answer within %g s (is its output flushed after each line?)",
                              (double)limit_ns / 1e9);
    }
    tc_live_note_progress(); /* one step may have thousands of requests */
    return rc < 0 ? rc : 0;
}

static int exchange_or_explain(struct tc_adapter_process *a, struct tc_slice request)
{
    const int rc = exchange(a, request, a->deadline_ns);
    if (rc != 0)
        quote_last_output(a);
    return rc;
}

static void forget(struct tc_adapter_process *a, struct kept *kept)
{
    a->kept_bytes -= kept->request.len + kept->answer.len;
    tc_bytes_free(&kept->request);
    tc_bytes_free(&kept->answer);
}

/* Without memory the answer is not kept. */
static void keep(struct tc_adapter_process *a, struct kept *kept, struct tc_slice request)
{
    forget(a, kept);
    for (size_t i = 0; i < KEPT && a->kept_bytes > KEPT_BYTES_MAX; i++)
        forget(a, &a->kept[i]);
    const bool is_kept =
        tc_bytes_append(&kept->answer, tc_bytes_slice(&a->line)) == 0 && tc_bytes_append(&kept->request, request) == 0;
    a->kept_bytes += kept->request.len + kept->answer.len;
    if (!is_kept)
        forget(a, kept);
}

static int ask(void *self, struct tc_slice request, bool is_pure, struct tc_arena *arena, struct tc_slice *answer,
               struct tc_error *err)
{
    struct tc_adapter_process *a = self;
    struct kept *kept = &a->kept[tc_random_fold_bytes(1, request) % KEPT];
    int rc = 0;
    pthread_mutex_lock(&a->lock);
    const bool is_known =
        is_pure && kept->request.len == request.len && memcmp(kept->request.data, request.data, request.len) == 0;
    if (!is_known && a->ended.code != 0)
        rc = tc_error_set(err, TC_EIO, "not asked after an earlier failure: %s", a->ended.text);
    else if (!is_known && exchange_or_explain(a, request) != 0)
        rc = tc_error_set(err, TC_EIO, "%s", a->ended.text);
    else if (!(*answer = tc_arena_copy(arena, tc_bytes_slice(is_known ? &kept->answer : &a->line))).data)
        rc = tc_error_set(err, TC_ELIMIT, "its answer is too long");
    else if (is_pure && !is_known)
        keep(a, kept, request);
    pthread_mutex_unlock(&a->lock);
    return rc;
}

/* ---- the process ---- */

static _Noreturn void become_adapter(const char *command, const char *directory, int in_fd, int out_fd, int log_fd)
{
    sigset_t none;
    tc_process_take_environment();
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    (void)signal(SIGPIPE, SIG_DFL);
    setpgid(0, 0); /* an interrupt at the terminal is for turncoat, which still judges */
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(log_fd, STDERR_FILENO);
    if (dup2(in_fd, STDIN_FILENO) >= 0 && dup2(out_fd, STDOUT_FILENO) >= 0 && chdir(directory) == 0)
        execl("/bin/sh", "sh", "-c", command, (char *)NULL);
    perror(directory);
    _exit(127);
}

/* A log that is to be discarded becomes a file without a name, so that a failure can quote it. */
static int open_log(const char *log)
{
    if (!log)
        return fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
    const int flags = O_RDWR | O_APPEND | O_CLOEXEC;
    const int fd = strcmp(log, "/dev/null") == 0 ? open(P_tmpdir, flags | O_TMPFILE, 0600) : -1;
    return fd >= 0 ? fd : open(log, flags | O_CREAT, 0644);
}

static int spawn(struct tc_adapter_process *a, const struct tc_cluster_spec *spec, const char *log,
                 struct tc_error *err)
{
    char directory[TC_PATH_MAX];
    int in[2] = {-1, -1}, out[2] = {-1, -1};
    tc_resolve_path(spec->path, spec->adapter.directory[0] ? spec->adapter.directory : ".", directory, TC_PATH_MAX);
    (void)signal(SIGPIPE, SIG_IGN);
    a->log_fd = open_log(log);
    a->has_log = log != NULL;
    a->pid = a->log_fd >= 0 && pipe2(in, O_CLOEXEC) == 0 && pipe2(out, O_CLOEXEC) == 0 ? fork() : -1;
    const int cause = errno;
    if (a->pid == 0)
        become_adapter(spec->adapter.start, directory, in[0], out[1], a->log_fd);
    close(in[0]);
    close(out[1]);
    a->in_fd = in[1];
    a->out_fd = out[0];
    if (a->pid < 0)
        return tc_error_set(err, TC_EIO, "cannot start the adapter: %s", strerror(cause));
    setpgid(a->pid, a->pid);
    fcntl(a->in_fd, F_SETFL, O_NONBLOCK);
    fcntl(a->out_fd, F_SETFL, O_NONBLOCK);
    return 0;
}

/* Leaves the reason for a failure in a->ended. */
static int greet(struct tc_adapter_process *a, uint32_t replicas)
{
    char request[64];
    const int len = snprintf(request, sizeof request, "{\"op\":\"start\",\"replicas\":%u}", replicas);
    a->banner_left = BANNER_BYTES_MAX;
    int rc = exchange(a, (struct tc_slice){(const uint8_t *)request, (size_t)len}, START_NS);
    if (rc != 0) { /* it may have printed its usage and ended before the request was written */
        const struct tc_error cause = a->ended;
        (void)read_some(a, true);
        a->ended = cause;
    }
    a->banner_left = 0;
    if (rc != 0)
        return rc;
    json_auto_t *answer = json_loadb((const char *)a->line.data, a->line.len, 0, NULL);
    if (!answer || json_string_length(json_object_get(answer, "error")) > 0)
        rc = refuse_output(a, "a JSON object without \"error\"");
    a->has_handshakes = json_is_true(json_object_get(answer, "handshakes"));
    const char *form = json_string_value(json_object_get(answer, "form"));
    const char *preset = json_string_value(json_object_get(answer, "preset"));
    if (form && strcmp(form, "standard") == 0)
        snprintf(a->preset, sizeof a->preset, "%s", preset && preset[0] ? preset : "none");
    return rc;
}

int tc_adapter_start(const struct tc_cluster_spec *spec, const struct tc_protocol *protocol, const char *log,
                     struct tc_adapter_process **out, struct tc_error *err)
{
    char text[400];
    *out = NULL;
    if (!protocol || !protocol->set_adapter)
        return 0;
    if (!spec->adapter.start[0])
        return tc_error_set(err, TC_EUSAGE, "%s: the protocol %s needs an adapter: expected adapter = \"COMMAND\"",
                            spec->path, protocol->name);
    struct tc_adapter_process *a = malloc(sizeof *a);
    if (!a)
        return tc_error_set(err, TC_EMEMORY, "no memory for the adapter");
    *a = (struct tc_adapter_process){
        .protocol = protocol, .deadline_ns = spec->adapter.deadline_ns, .lock = PTHREAD_MUTEX_INITIALIZER};
    int rc = spawn(a, spec, log, err);
    if (rc == 0 && greet(a, spec->cluster.n) != 0) {
        read_tail(a, text, sizeof text); /* a run that does not begin leaves no directory */
        rc = tc_error_set(err, TC_EUSAGE, "%s: the adapter did not start: %s%s%s", spec->path, a->ended.text,
                          text[0] ? "\n" : "", text);
    }
    if (rc != 0) {
        tc_adapter_stop(a);
        return rc;
    }
    protocol->set_adapter(protocol, (struct tc_adapter){.self = a, .ask = ask, .has_handshakes = a->has_handshakes});
    *out = a;
    return 0;
}

const char *tc_adapter_preset(const struct tc_adapter_process *adapter)
{
    return adapter && adapter->preset[0] ? adapter->preset : NULL;
}

void tc_adapter_stop(struct tc_adapter_process *adapter)
{
    if (!adapter)
        return;
    adapter->protocol->set_adapter(adapter->protocol, (struct tc_adapter){0});
    close(adapter->in_fd);
    close(adapter->out_fd);
    close(adapter->log_fd);
    if (adapter->pid > 0) {
        kill(-adapter->pid, SIGKILL);
        waitpid(adapter->pid, NULL, 0);
    }
    for (size_t i = 0; i < KEPT; i++)
        forget(adapter, &adapter->kept[i]);
    tc_bytes_free(&adapter->line);
    free(adapter);
}
