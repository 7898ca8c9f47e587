/* A worker writes its answer to a file in memory, and exits. The pool waits in one ppoll for signals and for the
 * earliest deadline. */
#include "pool.h"

#include "job.h"
#include "plain.h"

#include "proxy/base/files/files.h"
#include "proxy/base/net/loop.h"
#include "proxy/runner/queue.h"
#include "reports/failure.h"
#include "reports/json.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

/* In memory that a worker shares with the pool. */
struct signs {
    _Atomic uint64_t beat_ns;
    _Atomic bool is_stopped;
};

struct worker {
    enum { IDLE, RUNNING, STOPPING, KILLED } state;
    struct tc_worker_task task;
    pid_t pid;          /* not reaped yet, so no other process can have this number */
    int answer, output; /* files in memory */
    uint64_t began_ns, kill_ns;
    bool is_overdue;
};

struct tc_workers {
    struct worker workers[TC_QUEUE_JOBS_MAX];
    struct signs *signs; /* of each worker */
    uint32_t busy, interrupts;
    uint64_t grace_ns;
    pid_t parent;
    int signals; /* signalfd */
    sigset_t old_mask;
    struct sigaction old_child_action;
};

/* ---- in a worker ---- */

static struct signs unshared; /* lets the functions below be called outside a worker */
static struct signs *own = &unshared;

static void note_stop(int number)
{
    own->is_stopped = true;
}

void tc_job_catch_stop(void)
{
    const struct sigaction action = {.sa_handler = note_stop, .sa_flags = SA_RESTART};
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
}

bool tc_job_is_stopped(void)
{
    return own->is_stopped;
}

void tc_job_beat(void)
{
    own->beat_ns = tc_loop_clock_ns();
}

void tc_worker_extend(void *unused, uint64_t added_ns)
{
    own->beat_ns += added_ns;
}

/* If the parent is killed, the worker ends in an orderly way, and with it the cluster that it started. */
static bool detach_worker(const struct tc_workers *pool, const struct worker *worker)
{
    sigset_t none;
    if (prctl(PR_SET_PDEATHSIG, SIGTERM) < 0 || getppid() != pool->parent || setpgid(0, 0) < 0)
        return false;
    close(pool->signals);
    (void)signal(SIGINT, SIG_DFL); /* a shell ignores it for background commands, which would lose an early stop */
    (void)signal(SIGTERM, SIG_DFL);
    (void)signal(SIGTTOU, SIG_IGN); /* its process group is in the background of the terminal */
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    const int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (dup2(null, STDIN_FILENO) < 0)
        return false;
    return worker->task.output == TC_OUTPUT_TERMINAL ||
           (dup2(worker->output, STDOUT_FILENO) >= 0 && dup2(worker->output, STDERR_FILENO) >= 0);
}

static _Noreturn void serve_task(const struct tc_workers *pool, const struct worker *worker)
{
    struct tc_error err = {0};
    if (!detach_worker(pool, worker))
        _exit(tc_error_exit(TC_EIO));
    own = &pool->signs[worker - pool->workers];
    tc_files_begin_worker();
    json_t *value = worker->task.work(worker->task.owner, &err);
    tc_files_seal();
    (void)fflush(NULL);
    const json_t *answer =
        json_pack("{s:o*, s:i, s:o}", "value", value, "code", err.code, "error", tc_json_text(err.text));
    const char *text = tc_plain_write(answer);
    size_t len = text ? strlen(text) : 0;
    _exit(text && tc_files_write_all(worker->answer, &text, &len) == 0 ? 0 : tc_error_exit(TC_EIO));
}

/* ---- starting and stopping ---- */

int tc_workers_start(struct tc_workers *pool, const struct tc_worker_task *task, struct tc_error *err)
{
    struct worker *worker = pool->workers;
    assert(pool->busy < TC_QUEUE_JOBS_MAX);
    while (worker->state != IDLE)
        worker++;
    *worker = (struct worker){.task = *task, .began_ns = tc_loop_clock_ns(), .pid = -1};
    pool->signs[worker - pool->workers] = (struct signs){.beat_ns = worker->began_ns};
    worker->answer = memfd_create("turncoat-outcome", MFD_CLOEXEC);
    worker->output = worker->answer < 0 ? -1 : tc_failure_open();
    (void)fflush(NULL); /* otherwise the worker could write the buffers again */
    if (worker->output >= 0)
        worker->pid = fork();
    if (worker->pid == 0)
        serve_task(pool, worker);
    if (worker->pid < 0) {
        tc_error_set(err, TC_EIO, "cannot start a run: %s", strerror(errno));
        tc_files_close(worker->answer);
        tc_files_close(worker->output);
        return TC_EIO;
    }
    worker->state = RUNNING;
    pool->busy++;
    return 0;
}

static void stop_worker(const struct tc_workers *pool, struct worker *worker)
{
    assert(worker->state == RUNNING && worker->pid > 0);
    pool->signs[worker - pool->workers].is_stopped = true;
    kill(worker->pid, SIGINT);
    worker->state = STOPPING;
    worker->kill_ns = tc_loop_clock_ns() + pool->grace_ns;
}

void tc_workers_stop(struct tc_workers *pool, const void *owner)
{
    for (struct worker *worker = pool->workers; worker < pool->workers + TC_QUEUE_JOBS_MAX; worker++)
        if (worker->state == RUNNING && (!owner || worker->task.owner == owner))
            stop_worker(pool, worker);
}

static uint64_t find_deadline(const struct tc_workers *pool, const struct worker *worker)
{
    if (worker->state == STOPPING)
        return pool->interrupts > 1 ? 0 : worker->kill_ns;
    if (worker->state == RUNNING && worker->task.limit_ns > 0)
        return pool->signs[worker - pool->workers].beat_ns + worker->task.limit_ns;
    return TC_NEVER_NS;
}

/* Returns the earliest deadline that is still to come. */
static uint64_t enforce_deadlines(struct tc_workers *pool, uint64_t now_ns)
{
    uint64_t next_ns = TC_NEVER_NS;
    for (struct worker *worker = pool->workers; worker < pool->workers + TC_QUEUE_JOBS_MAX; worker++) {
        const bool is_due = find_deadline(pool, worker) <= now_ns;
        if (is_due && worker->state == RUNNING) {
            worker->is_overdue = true;
            stop_worker(pool, worker);
        } else if (is_due) {
            kill(worker->pid, SIGKILL);
            worker->state = KILLED;
        }
        if (find_deadline(pool, worker) < next_ns)
            next_ns = find_deadline(pool, worker);
    }
    return next_ns;
}

/* ---- ending ---- */

static void explain_death(const struct worker *worker, int status, struct tc_error *err)
{
    char text[TC_ERROR_TEXT_MAX];
    tc_failure_read(worker->output, text);
    if (!text[0])
        tc_failure_read_last_line(worker->output, text);
    if (WIFSIGNALED(status))
        tc_error_set(err, TC_EINTERNAL, "the run was ended by signal %d (%s)", WTERMSIG(status),
                     strsignal(WTERMSIG(status)));
    else
        tc_error_set(err, TC_EINTERNAL, "the run ended unexpectedly with the exit code %d%s%s", WEXITSTATUS(status),
                     text[0] ? ": " : "", text);
}

static json_t *read_answer(int fd)
{
    const off_t size = lseek(fd, 0, SEEK_END);
    char *text = size > 0 ? mmap(NULL, (size_t)size, PROT_READ, MAP_PRIVATE, fd, 0) : MAP_FAILED;
    if (text == MAP_FAILED)
        return NULL;
    json_t *answer = json_loadb(text, (size_t)size, JSON_ALLOW_NUL, NULL);
    munmap(text, (size_t)size);
    tc_plain_restore(answer);
    return answer;
}

static void report_end(const struct worker *worker, int status, struct tc_worker_end *end)
{
    json_auto_t *answer = read_answer(worker->answer);
    *end = (struct tc_worker_end){.owner = worker->task.owner,
                                  .value = json_incref(json_object_get(answer, "value")),
                                  .is_stopped = worker->state != RUNNING,
                                  .is_overdue = worker->is_overdue,
                                  .seconds = (double)(tc_loop_clock_ns() - worker->began_ns) / 1e9};
    const int code = (int)tc_json_integer(answer, "code");
    if (worker->is_overdue)
        tc_error_set(&end->error, TC_ELIMIT, "it did not end within %.0f real seconds",
                     (double)worker->task.limit_ns / 1e9);
    else if (!answer)
        explain_death(worker, status, &end->error);
    else if (!end->value)
        tc_error_set(&end->error, code < 0 ? code : TC_EMEMORY, "%s",
                     code < 0 ? tc_json_string(answer, "error") : "out of memory");
    /* A worker that has died by itself may have printed why, as a sanitizer does. */
    if (worker->task.output == TC_OUTPUT_COLLECTED || (!answer && !end->is_stopped))
        tc_failure_read_output(worker->output, &end->printed);
}

/* Collects a worker that has ended, the oldest first. False: none has. */
static bool reap_worker(struct tc_workers *pool, struct tc_worker_end *end)
{
    struct worker *first = NULL;
    for (struct worker *worker = pool->workers; worker < pool->workers + TC_QUEUE_JOBS_MAX; worker++) {
        siginfo_t info = {0};
        if (worker->state == IDLE || (first && first->began_ns < worker->began_ns))
            continue;
        if (waitid(P_PID, (id_t)worker->pid, &info, WEXITED | WNOHANG | WNOWAIT) < 0 || info.si_pid != 0)
            first = worker;
    }
    if (!first)
        return false;
    struct rusage used = {0};
    int status = W_EXITCODE(tc_error_exit(TC_EINTERNAL), 0); /* stays if other code has collected the worker */
    (void)wait4(first->pid, &status, 0, &used);
    report_end(first, status, end);
    end->processor_seconds = (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
                             (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
    close(first->answer);
    close(first->output);
    first->state = IDLE;
    pool->busy--;
    return true;
}

bool tc_workers_is_interrupted(struct tc_workers *pool)
{
    struct signalfd_siginfo signals[3]; /* each of the three is pending at most once */
    const ssize_t count = read(pool->signals, signals, sizeof signals) / (ssize_t)sizeof *signals;
    for (ssize_t i = 0; i < count; i++)
        pool->interrupts += signals[i].ssi_signo != SIGCHLD;
    for (struct worker *worker = pool->workers; worker < pool->workers + TC_QUEUE_JOBS_MAX; worker++)
        if (worker->state == RUNNING && pool->interrupts > 1)
            stop_worker(pool, worker);
    return pool->interrupts > 0;
}

/* Ends are collected before deadlines are enforced: a worker that is done is not overdue, however late this is. */
bool tc_workers_wait(struct tc_workers *pool, uint64_t wait_ns, struct tc_worker_end *end)
{
    const uint64_t until_ns = wait_ns == TC_NEVER_NS ? TC_NEVER_NS : tc_loop_clock_ns() + wait_ns;
    const uint32_t interrupts = pool->interrupts;
    while (pool->busy > 0) {
        (void)tc_workers_is_interrupted(pool);
        if (reap_worker(pool, end))
            return true;
        const uint64_t now_ns = tc_loop_clock_ns(), deadline_ns = enforce_deadlines(pool, now_ns);
        const uint64_t wake_ns = deadline_ns < until_ns ? deadline_ns : until_ns;
        if (pool->interrupts != interrupts || now_ns >= until_ns)
            break;
        const uint64_t sleep_ns = wake_ns > now_ns ? wake_ns - now_ns : 0;
        const struct timespec sleep = {(time_t)(sleep_ns / TC_SECOND_NS), (long)(sleep_ns % TC_SECOND_NS)};
        (void)ppoll(&(struct pollfd){.fd = pool->signals, .events = POLLIN}, 1, wake_ns == TC_NEVER_NS ? NULL : &sleep,
                    NULL);
    }
    return false;
}

uint32_t tc_workers_count(const struct tc_workers *pool)
{
    return pool->busy;
}

/* ---- the pool ---- */

int tc_workers_open(uint64_t grace_ns, struct tc_workers **out, struct tc_error *err)
{
    sigset_t signals;
    struct tc_workers *pool = calloc(1, sizeof *pool);
    *out = NULL;
    if (!pool)
        return tc_error_set(err, TC_EMEMORY, "no memory for the workers");
    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    pool->signals = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    pool->signs = pool->signals < 0 ? MAP_FAILED
                                    : mmap(NULL, TC_QUEUE_JOBS_MAX * sizeof *pool->signs, PROT_READ | PROT_WRITE,
                                           MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (pool->signs == MAP_FAILED) {
        tc_error_set(err, TC_EIO, "cannot start a run: %s", strerror(errno));
        tc_files_close(pool->signals);
        free(pool);
        return TC_EIO;
    }
    pool->grace_ns = grace_ns;
    pool->parent = getpid();
    sigprocmask(SIG_BLOCK, &signals, &pool->old_mask);
    /* If SIGCHLD is ignored, which exec inherits, the kernel discards the exit codes. */
    sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_DFL}, &pool->old_child_action);
    *out = pool;
    return 0;
}

bool tc_workers_close(struct tc_workers *pool)
{
    if (!pool)
        return false;
    assert(pool->parent == getpid());
    tc_workers_stop(pool, NULL);
    while (pool->busy > 0) {
        struct tc_worker_end end = {0};
        (void)tc_workers_wait(pool, TC_NEVER_NS, &end);
        json_decref(end.value);
        tc_buf_free(&end.printed);
    }
    const bool is_interrupted = tc_workers_is_interrupted(pool); /* a pending one would end the process below */
    close(pool->signals);
    sigaction(SIGCHLD, &pool->old_child_action, NULL);
    sigprocmask(SIG_SETMASK, &pool->old_mask, NULL);
    munmap(pool->signs, TC_QUEUE_JOBS_MAX * sizeof *pool->signs);
    free(pool);
    return is_interrupted;
}
