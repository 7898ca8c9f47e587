/* One byte on a worker's socket says that its job may begin, and one that it is done. The pool waits in one ppoll for
 * these bytes, for signals, and for the earliest deadline. */
#include "pool.h"

#include "proxy/base/files/files.h"
#include "proxy/base/net/loop.h"
#include "reports/failure.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdalign.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define SECOND_NS  UINT64_C(1000000000)
#define CACHE_LINE 64 /* bytes */

/* The states of a job, in the order in which it passes them. It may skip STOPPING and KILLED. */
enum slot_state { IDLE, RUNNING, STOPPING, KILLED, ENDED };

struct slot {
    enum slot_state state;
    pid_t pid; /* not reaped yet, so no other process can have this number; 0: none */
    int fd;    /* a worker's socket, or a program's output; -1: none */
    uint64_t began_ns;
    uint64_t kill_ns;  /* STOPPING: the end of the grace */
    uint64_t ended_ns; /* ENDED: when the pool noticed it */
    int wait_status;   /* ENDED: as of waitpid; 0 if the worker has answered */
    bool is_complete, is_overdue;
};

/* Precedes each job in the shared memory. */
struct job_head {
    alignas(CACHE_LINE) _Atomic uint64_t beat_ns;
};

struct tc_jobs {
    struct tc_jobs_options options;
    struct slot slots[TC_JOBS_MAX];
    uint32_t slot_count; /* later slots have never had a job, and are not initialised */
    uint32_t busy;       /* slots that are not IDLE */
    struct job_head *memory;
    size_t stride; /* from one job's head to the next, in heads */
    uint64_t limit_ns;
    pid_t owner;
    int signals; /* signalfd */
    uint32_t interrupts;
    bool is_stopped;
    sigset_t old_mask;
    struct sigaction old_child_action;
};

/* ---- slots ---- */

static bool is_under_way(const struct slot *slot)
{
    return slot->state != IDLE && slot->state != ENDED;
}

static void assert_invariants(const struct tc_jobs *pool)
{
    uint32_t busy = 0;
    assert(pool->slot_count <= TC_JOBS_MAX);
    assert(pool->interrupts == 0 || pool->is_stopped);
    for (const struct slot *slot = pool->slots; slot < pool->slots + pool->slot_count; slot++) {
        busy += slot->state != IDLE;
        assert(!is_under_way(slot) || slot->pid > 0);
        assert(slot->pid == 0 || slot->fd >= 0);
        assert(slot->state != RUNNING || !pool->is_stopped);
        assert(pool->options.work || is_under_way(slot) || slot->pid == 0); /* only workers outlive their jobs */
    }
    assert(busy == pool->busy);
}

static struct job_head *get_head(const struct tc_jobs *pool, const struct slot *slot)
{
    return pool->memory + (size_t)(slot - pool->slots) * pool->stride;
}

static void *get_job(const struct tc_jobs *pool, const struct slot *slot)
{
    return get_head(pool, slot) + 1;
}

static struct slot *get_idle_slot(struct tc_jobs *pool, const void *job)
{
    const size_t at = (size_t)((const struct job_head *)job - pool->memory) / pool->stride;
    assert(at < pool->slot_count);
    struct slot *slot = &pool->slots[at];
    assert(job == get_job(pool, slot) && slot->state == IDLE);
    return slot;
}

static void close_descriptor(struct slot *slot)
{
    tc_files_close(slot->fd);
    slot->fd = -1;
}

static uint64_t add_time(uint64_t time_ns, uint64_t span_ns)
{
    return span_ns > TC_NEVER_NS - time_ns ? TC_NEVER_NS : time_ns + span_ns;
}

/* ---- stopping ---- */

static void stop_job(const struct tc_jobs *pool, struct slot *slot)
{
    assert(slot->state == RUNNING && slot->pid > 0);
    kill(slot->pid, pool->options.work ? SIGTERM : SIGINT);
    slot->state = STOPPING;
    slot->kill_ns = add_time(tc_loop_clock_ns(), pool->options.grace_ns);
}

static void kill_job(struct slot *slot)
{
    assert(slot->state == STOPPING && slot->pid > 0);
    kill(slot->pid, SIGKILL);
    slot->state = KILLED;
}

void tc_jobs_stop(struct tc_jobs *pool)
{
    pool->is_stopped = true;
    for (uint32_t i = 0; i < pool->slot_count; i++)
        if (pool->slots[i].state == RUNNING)
            stop_job(pool, &pool->slots[i]);
}

static uint64_t find_deadline(const struct tc_jobs *pool, const struct slot *slot)
{
    if (slot->state == STOPPING)
        return pool->interrupts > 1 ? 0 : slot->kill_ns;
    if (slot->state == RUNNING && pool->limit_ns > 0)
        return add_time(atomic_load(&get_head(pool, slot)->beat_ns), pool->limit_ns);
    return TC_NEVER_NS;
}

static void enforce_deadlines(struct tc_jobs *pool)
{
    const uint64_t now_ns = tc_loop_clock_ns();
    for (struct slot *slot = pool->slots; slot < pool->slots + pool->slot_count; slot++) {
        if (now_ns < find_deadline(pool, slot))
            continue;
        if (slot->state == RUNNING) {
            slot->is_overdue = true;
            stop_job(pool, slot);
        } else {
            kill_job(slot);
        }
    }
}

/* ---- events ---- */

static void end_job(struct slot *slot, bool is_complete, int wait_status)
{
    assert(is_under_way(slot));
    slot->state = ENDED;
    slot->ended_ns = tc_loop_clock_ns();
    slot->is_complete = is_complete;
    slot->wait_status = wait_status;
}

static bool receive_answer(const struct slot *slot)
{
    char byte;
    return recv(slot->fd, &byte, 1, MSG_DONTWAIT) == 1;
}

/* Collects the slot's process if it has ended, and ends its job. `flags` are those of waitpid. */
static void reap_child(const struct tc_jobs *pool, struct slot *slot, int flags)
{
    int status = W_EXITCODE(tc_error_exit(TC_EINTERNAL), 0); /* stays if other code has collected the child */
    assert(slot->pid > 0);
    if (TEMP_FAILURE_RETRY(waitpid(slot->pid, &status, flags)) == 0)
        return;
    slot->pid = 0;
    if (!pool->options.work) {
        end_job(slot, WIFEXITED(status), status);
        return;
    }
    if (is_under_way(slot)) {
        const bool has_answered = receive_answer(slot);
        end_job(slot, has_answered, has_answered ? 0 : status);
    }
    close_descriptor(slot);
}

/* For a worker that is between jobs, or is exiting already. */
static void remove_worker(const struct tc_jobs *pool, struct slot *slot)
{
    assert(pool->options.work && slot->pid > 0);
    kill(slot->pid, SIGKILL);
    reap_child(pool, slot, 0);
}

/* The worker has answered, or closed its socket. One that was asked to stop remembers that, and so is replaced. */
static void read_worker(const struct tc_jobs *pool, struct slot *slot)
{
    if (slot->state == RUNNING && receive_answer(slot))
        end_job(slot, true, 0);
    else
        remove_worker(pool, slot);
}

/* A worker's socket alone would not show its death, since its own children may hold the socket open. */
static void read_signals(struct tc_jobs *pool)
{
    struct signalfd_siginfo signals[3]; /* each of the three is pending at most once */
    const ssize_t count = read(pool->signals, signals, sizeof signals) / (ssize_t)sizeof *signals;
    for (ssize_t k = 0; k < count; k++) {
        if (signals[k].ssi_signo != SIGCHLD) {
            pool->interrupts++;
            tc_jobs_stop(pool);
            continue;
        }
        for (uint32_t i = 0; i < pool->slot_count; i++)
            if (pool->slots[i].pid > 0)
                reap_child(pool, &pool->slots[i], WNOHANG);
    }
}

/* Answers are read before deadlines are enforced: a job that is done is not overdue, however late the caller waits. */
static void await_events(struct tc_jobs *pool, uint64_t until_ns)
{
    struct pollfd fds[TC_JOBS_MAX + 1];
    const uint32_t count = pool->slot_count;
    for (uint32_t i = 0; i < count; i++) {
        const struct slot *slot = &pool->slots[i];
        const uint64_t deadline_ns = slot->state == ENDED ? 0 : find_deadline(pool, slot);
        const bool can_answer = pool->options.work && is_under_way(slot);
        fds[i] = (struct pollfd){.fd = can_answer ? slot->fd : -1, .events = POLLIN};
        if (deadline_ns < until_ns)
            until_ns = deadline_ns;
    }
    fds[count] = (struct pollfd){.fd = pool->signals, .events = POLLIN};
    const uint64_t now_ns = tc_loop_clock_ns();
    const uint64_t wait_ns = until_ns > now_ns ? until_ns - now_ns : 0;
    const struct timespec wait = {.tv_sec = (time_t)(wait_ns / SECOND_NS), .tv_nsec = (long)(wait_ns % SECOND_NS)};
    (void)ppoll(fds, count + 1, until_ns == TC_NEVER_NS ? NULL : &wait, NULL); /* a failure sets no `revents` */
    for (uint32_t i = 0; i < count; i++)
        if (fds[i].revents)
            read_worker(pool, &pool->slots[i]);
    if (fds[count].revents)
        read_signals(pool);
    enforce_deadlines(pool);
    assert_invariants(pool);
}

/* The job that ended first, so that quick jobs in low slots do not starve the others. NULL: none has ended. */
static struct slot *find_ended(struct tc_jobs *pool)
{
    struct slot *first = NULL;
    for (struct slot *slot = pool->slots; slot < pool->slots + pool->slot_count; slot++)
        if (slot->state == ENDED && (!first || slot->ended_ns < first->ended_ns))
            first = slot;
    return first;
}

static void read_output(struct slot *slot, struct tc_jobs_end *end)
{
    tc_failure_read(slot->fd, end->error);
    tc_failure_read_last_line(slot->fd, end->last_line);
    if (end->signal)
        snprintf(end->error, sizeof end->error, "the run was ended by signal %d (%s)", end->signal,
                 strsignal(end->signal));
    close_descriptor(slot);
}

static void report_end(struct tc_jobs *pool, struct slot *slot, struct tc_jobs_end *end)
{
    const int status = slot->wait_status;
    assert(slot->state == ENDED && pool->busy > 0);
    *end = (struct tc_jobs_end){
        .job = get_job(pool, slot),
        .slot = (uint32_t)(slot - pool->slots),
        .is_complete = slot->is_complete,
        .is_overdue = slot->is_overdue,
        .signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0,
        .exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : tc_error_exit(TC_EINTERNAL),
        .took_ns = slot->ended_ns - slot->began_ns,
    };
    if (!pool->options.work)
        read_output(slot, end);
    slot->state = IDLE;
    pool->busy--;
}

bool tc_jobs_wait(struct tc_jobs *pool, uint64_t wait_ns, struct tc_jobs_end *end)
{
    const uint64_t until_ns = add_time(tc_loop_clock_ns(), wait_ns);
    const uint32_t interrupts = pool->interrupts;
    while (pool->busy > 0) {
        await_events(pool, until_ns);
        struct slot *slot = find_ended(pool);
        if (slot) {
            report_end(pool, slot, end);
            return true;
        }
        if (pool->interrupts != interrupts || tc_loop_clock_ns() >= until_ns)
            break;
    }
    return false;
}

/* ---- in a child ---- */

/* Detaches the child from the terminal and from the pool. `output` becomes its standard output and error; -1: none. */
static void enter_child(const struct tc_jobs *pool, int output)
{
    sigset_t none;
    const int null = open("/dev/null", O_RDWR);
    const bool keeps_stderr = output < 0 && pool->options.keeps_stderr;
    if (output < 0)
        output = null;
    sigemptyset(&none);
    /* If the parent is killed, the job ends in an orderly way, and with it the cluster that it started. */
    if (prctl(PR_SET_PDEATHSIG, SIGTERM) < 0 || getppid() != pool->owner || setpgid(0, 0) < 0)
        _exit(tc_error_exit(TC_EIO));
    close(pool->signals);
    for (uint32_t i = 0; i < pool->slot_count; i++)
        tc_files_close(pool->slots[i].fd);
    if (dup2(output, STDOUT_FILENO) < 0 || dup2(null, STDIN_FILENO) < 0)
        _exit(tc_error_exit(TC_EIO));
    if (keeps_stderr)
        signal(SIGTTOU, SIG_IGN); /* its process group is in the background of the terminal */
    else if (dup2(output, STDERR_FILENO) < 0)
        _exit(tc_error_exit(TC_EIO));
    if (null > STDERR_FILENO)
        close(null);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

static _Noreturn void serve_jobs(const struct tc_jobs *pool, const struct slot *slot, int fd)
{
    char byte;
    enter_child(pool, -1);
    while (read(fd, &byte, 1) == 1) {
        pool->options.work(pool->options.self, (uint32_t)(slot - pool->slots), get_job(pool, slot));
        if (send(fd, &byte, 1, MSG_NOSIGNAL) != 1)
            break;
    }
    _exit(0);
}

/* ---- starting ---- */

void *tc_jobs_take(struct tc_jobs *pool, uint32_t limit)
{
    if (pool->is_stopped || pool->busy >= limit || pool->busy == TC_JOBS_MAX)
        return NULL;
    if (pool->busy == pool->slot_count)
        pool->slots[pool->slot_count++] = (struct slot){.fd = -1};
    const struct slot *slot = pool->slots;
    while (slot->state != IDLE)
        slot++;
    assert(slot < pool->slots + pool->slot_count);
    return memset(get_job(pool, slot), 0, pool->options.job_size);
}

static void begin_job(struct tc_jobs *pool, struct slot *slot)
{
    *slot = (struct slot){.state = RUNNING, .pid = slot->pid, .fd = slot->fd, .began_ns = tc_loop_clock_ns()};
    tc_jobs_beat(get_job(pool, slot));
    pool->busy++;
    if (pool->is_stopped)
        stop_job(pool, slot);
    assert_invariants(pool);
}

/* Reports errno, and closes `fd` unless it is -1. */
static int fail_start(int fd, struct tc_error *err)
{
    tc_error_set(err, TC_EIO, "cannot start a run: %s", strerror(errno));
    tc_files_close(fd);
    return TC_EIO;
}

static int fork_worker(const struct tc_jobs *pool, struct slot *slot, struct tc_error *err)
{
    int fds[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) < 0)
        return fail_start(-1, err);
    (void)fflush(NULL); /* otherwise the worker could write the buffers again */
    const pid_t pid = fork();
    if (pid == 0) {
        close(fds[0]);
        serve_jobs(pool, slot, fds[1]);
    }
    close(fds[1]);
    if (pid < 0)
        return fail_start(fds[0], err);
    slot->pid = pid;
    slot->fd = fds[0];
    return 0;
}

int tc_jobs_start(struct tc_jobs *pool, void *job, struct tc_error *err)
{
    struct slot *slot = get_idle_slot(pool, job);
    assert(pool->options.work);
    if (slot->pid > 0)
        reap_child(pool, slot, WNOHANG); /* a worker that died between jobs must not cost this one */
    if (slot->pid == 0 && fork_worker(pool, slot, err) < 0)
        return TC_EIO;
    (void)send(slot->fd, "", 1, MSG_NOSIGNAL); /* tc_jobs_wait notices a worker that has died */
    begin_job(pool, slot);
    return 0;
}

int tc_jobs_spawn(struct tc_jobs *pool, void *job, const char *program, const char *const *words, struct tc_error *err)
{
    struct slot *slot = get_idle_slot(pool, job);
    assert(!pool->options.work && slot->fd < 0);
    const int output = tc_failure_open();
    const pid_t pid = output < 0 ? -1 : fork();
    if (pid < 0)
        return fail_start(output, err);
    if (pid == 0) {
        struct tc_error why = {0};
        (void)signal(SIGINT, SIG_DFL); /* a shell ignores it for background commands, which would lose an early stop */
        enter_child(pool, output);
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): the cast only drops const, and exec leaves the words alone */
        execv(program, (char *const *)(uintptr_t)words);
        tc_error_set(&why, TC_EIO, "cannot start %s: %s", program, strerror(errno));
        tc_failure_print(why.text);
        _exit(tc_error_exit(why.code));
    }
    slot->pid = pid;
    slot->fd = output;
    begin_job(pool, slot);
    return 0;
}

/* ---- the pool ---- */

void tc_jobs_set_limit(struct tc_jobs *pool, uint64_t limit_ns)
{
    pool->limit_ns = limit_ns;
}

void tc_jobs_beat(void *job)
{
    struct job_head *head = (struct job_head *)job - 1;
    atomic_store(&head->beat_ns, tc_loop_clock_ns());
}

void tc_jobs_extend(void *job, uint64_t added_ns)
{
    atomic_fetch_add(&((struct job_head *)job - 1)->beat_ns, added_ns);
}

uint32_t tc_jobs_busy(const struct tc_jobs *pool)
{
    return pool->busy;
}

bool tc_jobs_is_interrupted(struct tc_jobs *pool)
{
    read_signals(pool);
    return pool->interrupts > 0;
}

static size_t get_memory_size(const struct tc_jobs *pool)
{
    return TC_JOBS_MAX * pool->stride * sizeof *pool->memory;
}

static int take_signals(struct tc_jobs *pool, struct tc_error *err)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    pool->signals = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    if (pool->signals < 0)
        return fail_start(-1, err);
    sigprocmask(SIG_BLOCK, &signals, &pool->old_mask);
    /* If SIGCHLD is ignored, which exec inherits, the kernel discards the exit codes. */
    sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_DFL}, &pool->old_child_action);
    return 0;
}

int tc_jobs_open(const struct tc_jobs_options *options, struct tc_jobs **out, struct tc_error *err)
{
    int status;
    struct tc_jobs *pool = calloc(1, sizeof *pool);
    assert(options->job_size > 0);
    *out = NULL;
    if (!pool)
        return tc_error_set(err, TC_EMEMORY, "no memory for the jobs");
    pool->options = *options;
    if (options->grace_ns == 0)
        pool->options.grace_ns = TC_JOBS_GRACE_NS;
    pool->owner = getpid();
    pool->stride = 1 + (options->job_size + sizeof *pool->memory - 1) / sizeof *pool->memory;
    pool->memory =
        mmap(NULL, get_memory_size(pool), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (pool->memory == MAP_FAILED) {
        status = tc_error_set(err, TC_EMEMORY, "no memory for the jobs");
        goto out_free_pool;
    }
    status = take_signals(pool, err);
    if (status < 0)
        goto out_unmap;
    *out = pool;
    return 0;
out_unmap:
    munmap(pool->memory, get_memory_size(pool));
out_free_pool:
    free(pool);
    return status;
}

bool tc_jobs_close(struct tc_jobs *pool)
{
    struct tc_jobs_end end;
    if (!pool)
        return false;
    assert(pool->owner == getpid());
    tc_jobs_stop(pool);
    while (pool->busy > 0)
        (void)tc_jobs_wait(pool, TC_NEVER_NS, &end);
    for (struct slot *slot = pool->slots; slot < pool->slots + pool->slot_count; slot++) {
        if (slot->pid > 0)
            remove_worker(pool, slot);
        assert(slot->state == IDLE && slot->pid == 0 && slot->fd < 0);
    }
    const bool is_interrupted = tc_jobs_is_interrupted(pool); /* a pending one would end the process below */
    close(pool->signals);
    sigaction(SIGCHLD, &pool->old_child_action, NULL);
    sigprocmask(SIG_SETMASK, &pool->old_mask, NULL);
    munmap(pool->memory, get_memory_size(pool));
    free(pool);
    return is_interrupted;
}
