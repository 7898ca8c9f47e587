/* The worker processes of a hunt by schedules. A job lies in shared memory; one byte on a socket says that it may
 * begin, and one that it has ended. */
#define _GNU_SOURCE
#include "search.h"

#include "proxy/net/loop.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define WAIT_MS    200
#define RUN_MAX_NS (600 * SECOND_NS) /* real time of one run, unless a limit is set */
#define END_MAX_MS 30000             /* for an interrupted worker to stop its cluster */
#define SECOND_NS  UINT64_C(1000000000)

struct worker {
    pid_t pid; /* 0: not started */
    int fd;
    bool is_busy, is_overdue; /* overdue: it was interrupted, since a run took too long */
    uint32_t runs;            /* of its job, when they were last looked at */
    uint64_t since_ns;        /* when that number changed */
};

struct tc_workers {
    const struct tc_hunt_request *request;
    struct tc_job *jobs; /* shared, one for each worker */
    struct worker workers[TC_HUNT_JOBS_MAX];
    uint32_t busy;
    uint64_t run_max_ns;
};

int tc_workers_open(const struct tc_hunt_request *request, struct tc_workers **out, struct tc_error *err)
{
    struct tc_workers *pool = *out = calloc(1, sizeof *pool);
    void *jobs = pool ? mmap(NULL, TC_HUNT_JOBS_MAX * sizeof *pool->jobs, PROT_READ | PROT_WRITE,
                             MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0)
                      : MAP_FAILED;
    if (jobs == MAP_FAILED)
        return tc_error_set(err, TC_EMEMORY, "no memory for the jobs of a hunt");
    pool->request = request;
    pool->jobs = jobs;
    pool->run_max_ns = RUN_MAX_NS;
    return 0;
}

/* Only the parent gets the terminal's signals, and prints. Its handlers stay, so SIGTERM ends a job in an orderly way.
 */
static _Noreturn void serve_jobs(const struct tc_workers *pool, uint32_t at, int fd)
{
    const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    char byte;
    setpgid(0, 0);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    for (int standard = 0; standard <= STDERR_FILENO && null > STDERR_FILENO; standard++)
        dup2(null, standard);
    close(null);
    for (uint32_t i = 0; i < TC_HUNT_JOBS_MAX; i++)
        if (pool->workers[i].pid > 0)
            close(pool->workers[i].fd);
    while (!tc_hunt_interrupted() && read(fd, &byte, 1) == 1) {
        tc_job_do(pool->request, at, &pool->jobs[at]);
        if (send(fd, &byte, 1, MSG_NOSIGNAL) != 1)
            break;
    }
    _exit(0);
}

static int start_worker(struct tc_workers *pool, uint32_t at, struct tc_error *err)
{
    int fds[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) < 0)
        return tc_error_set(err, TC_EIO, "cannot start a process of the hunt: %s", strerror(errno));
    (void)fflush(NULL);
    const pid_t pid = fork();
    const int reason = errno;
    close(fds[pid != 0]);
    if (pid == 0)
        serve_jobs(pool, at, fds[1]);
    if (pid < 0) {
        close(fds[0]);
        return tc_error_set(err, TC_EIO, "cannot start a process of the hunt: %s", strerror(reason));
    }
    pool->workers[at] = (struct worker){.pid = pid, .fd = fds[0]};
    return 0;
}

/* Returns its status as of waitpid. */
static int kill_worker(struct worker *w)
{
    int status = 0;
    kill(w->pid, SIGKILL);
    while (waitpid(w->pid, &status, 0) < 0 && errno == EINTR)
        continue;
    close(w->fd);
    w->pid = 0;
    return status;
}

/* A worker closes its socket when it exits. */
static void await_exit(const struct worker *w)
{
    struct pollfd closed = {.fd = w->fd, .events = POLLRDHUP};
    (void)poll(&closed, 1, END_MAX_MS);
}

void tc_workers_free(struct tc_workers *pool)
{
    for (uint32_t i = 0; pool && i < TC_HUNT_JOBS_MAX; i++) {
        const struct worker *w = &pool->workers[i];
        if (w->pid > 0 && w->is_busy)
            kill(w->pid, SIGTERM);
        if (w->pid > 0)
            shutdown(w->fd, SHUT_WR);
    }
    for (uint32_t i = 0; pool && i < TC_HUNT_JOBS_MAX; i++) {
        if (pool->workers[i].pid <= 0)
            continue;
        await_exit(&pool->workers[i]);
        (void)kill_worker(&pool->workers[i]);
    }
    if (pool && pool->jobs)
        munmap(pool->jobs, TC_HUNT_JOBS_MAX * sizeof *pool->jobs);
    free(pool);
}

struct tc_job *tc_workers_take(struct tc_workers *pool, uint32_t limit)
{
    for (uint32_t i = 0; pool->busy < limit && i < TC_HUNT_JOBS_MAX; i++)
        if (!pool->workers[i].is_busy)
            return memset(&pool->jobs[i], 0, sizeof *pool->jobs);
    return NULL;
}

int tc_workers_start(struct tc_workers *pool, struct tc_job *job, struct tc_error *err)
{
    const uint32_t at = (uint32_t)(job - pool->jobs);
    struct worker *w = &pool->workers[at];
    const int status = w->pid > 0 ? 0 : start_worker(pool, at, err);
    if (status < 0)
        return status;
    (void)send(w->fd, "", 1, MSG_NOSIGNAL); /* tc_workers_wait notices a worker that has died */
    w->is_busy = true;
    w->runs = 0;
    w->since_ns = tc_loop_clock_ns();
    pool->busy++;
    return 0;
}

void tc_workers_limit(struct tc_workers *pool, uint64_t run_ns)
{
    pool->run_max_ns = run_ns > 0 && run_ns < RUN_MAX_NS ? run_ns : RUN_MAX_NS;
}

/* Interrupts a run that takes too long. True: that has not ended it either. */
static bool watch_worker(const struct tc_workers *pool, struct worker *w, const struct tc_job *job)
{
    const uint32_t runs = __atomic_load_n(&job->runs, __ATOMIC_RELAXED);
    if (runs != w->runs)
        w->since_ns = tc_loop_clock_ns();
    w->runs = runs;
    const uint64_t took_ns = tc_loop_clock_ns() - w->since_ns;
    if (took_ns > pool->run_max_ns && !w->is_overdue)
        w->is_overdue = kill(w->pid, SIGTERM) == 0;
    return took_ns > pool->run_max_ns + END_MAX_MS * (SECOND_NS / 1000);
}

/* An interrupted worker takes no further job, so it is replaced. */
static void end_job(const struct tc_workers *pool, struct worker *w, struct tc_job *job, bool has_answered)
{
    const int status = has_answered && !w->is_overdue ? 0 : kill_worker(w);
    if (!has_answered)
        job->outcome.is_finished = job->is_repeated = false;
    if (w->is_overdue)
        tc_error_set(&job->error, TC_ELIMIT, "it did not end within %.0f real seconds", (double)pool->run_max_ns / 1e9);
    else if (!has_answered)
        tc_error_set(&job->error, TC_EINTERNAL, "a process of the hunt ended unexpectedly: %s",
                     WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "it exited");
    w->is_busy = w->is_overdue = false;
}

const struct tc_job *tc_workers_wait(struct tc_workers *pool)
{
    struct pollfd fds[TC_HUNT_JOBS_MAX];
    char byte;
    for (uint32_t i = 0; i < TC_HUNT_JOBS_MAX; i++)
        fds[i] = (struct pollfd){.fd = pool->workers[i].is_busy ? pool->workers[i].fd : -1, .events = POLLIN};
    if (poll(fds, TC_HUNT_JOBS_MAX, WAIT_MS) < 0)
        return NULL;
    for (uint32_t i = 0; i < TC_HUNT_JOBS_MAX; i++) {
        struct worker *w = &pool->workers[i];
        struct tc_job *job = &pool->jobs[i];
        if (!w->is_busy || (!fds[i].revents && !watch_worker(pool, w, job)))
            continue;
        end_job(pool, w, job, fds[i].revents && read(w->fd, &byte, 1) == 1);
        pool->busy--;
        return job;
    }
    return NULL;
}

uint32_t tc_workers_busy(const struct tc_workers *pool)
{
    return pool->busy;
}
