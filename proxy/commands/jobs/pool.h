/* A pool of jobs that run side by side, each in a child process. Gates, probes, sweeps and hunts use it.
 *
 * The pool has numbered slots. Each has the memory of one job, which the caller fills and which the slot's process
 * shares. A job is either a call of `work` in a worker, a forked process that stays for further jobs, or a program.
 *
 * Every child has its own process group, so only the pool interrupts it, and gets SIGTERM if this process ends. While
 * the pool is open, it takes SIGINT, SIGTERM and SIGCHLD in place of the process's handlers: the first interrupt stops
 * all jobs, and the second kills them. So a process has one pool at a time, and no threads. */
#ifndef TC_JOBS_POOL_H
#define TC_JOBS_POOL_H

#include "proxy/base/error.h"

#define TC_JOBS_MAX      256
#define TC_JOBS_GRACE_NS UINT64_C(30000000000) /* enough for a run to stop its cluster and write its report */

struct tc_jobs;

struct tc_jobs_options {
    size_t job_size; /* bytes */
    /* Does a job in a worker; NULL if all jobs are programs. A worker has the signal handlers of its parent, and
     * /dev/null as its standard streams. SIGTERM asks it to return early; it then gets no further job. */
    void (*work)(void *self, uint32_t slot, void *job);
    void *self;
    bool keeps_stderr; /* workers write to the parent's standard error, in place of /dev/null */
    uint64_t grace_ns; /* from asking a job to stop until it is killed; 0: TC_JOBS_GRACE_NS */
};

/* How a job ended. */
struct tc_jobs_end {
    void *job; /* unchanged until the next tc_jobs_take; it may also be started again */
    uint32_t slot;
    bool is_complete; /* `work` returned, or the program exited. If not, the job's memory may be half written */
    bool is_overdue;  /* it was stopped because it passed the time limit */
    int signal;       /* that ended the process; 0: none */
    int exit_code;    /* of the process; 0 if `work` returned; that of an internal error after a signal */
    uint64_t took_ns;
    /* Of a program; else "". */
    char error[TC_ERROR_TEXT_MAX];     /* what it gave to tc_failure_print, or which signal ended it; "": neither */
    char last_line[TC_ERROR_TEXT_MAX]; /* of its output */
};

/* Starts no process yet. TC_EMEMORY, TC_EIO; *out is then NULL. */
int tc_jobs_open(const struct tc_jobs_options *options, struct tc_jobs **out, struct tc_error *err);

/* Stops the jobs that are left, waits for all children, and restores the signals. Returns whether an interrupt came
 * while the pool was open. `pool` may be NULL. */
bool tc_jobs_close(struct tc_jobs *pool);

/* The zeroed job of the lowest idle slot, which stays idle until the job is started. NULL: `limit` jobs are busy, all
 * slots are, or the pool is stopped. */
void *tc_jobs_take(struct tc_jobs *pool, uint32_t limit);

/* Has the worker of an idle job's slot do it, and forks that worker if there is none. In a pool that was stopped
 * meanwhile, the job is asked to stop at once. TC_EIO: the job stays idle. */
int tc_jobs_start(struct tc_jobs *pool, void *job, struct tc_error *err);

/* The same for a pool without `work`: runs the program with these words, which end with NULL. SIGINT asks it to stop.
 */
int tc_jobs_spawn(struct tc_jobs *pool, void *job, const char *program, const char *const *words, struct tc_error *err);

/* Waits for the end of a job, and fills `end`; each started job ends exactly once. False: `wait_ns` have passed
 * (TC_NEVER_NS: no limit), an interrupt came, or no job is busy. */
bool tc_jobs_wait(struct tc_jobs *pool, uint64_t wait_ns, struct tc_jobs_end *end);

/* Asks all busy jobs to stop, and kills them after the grace. tc_jobs_wait still reports their ends. */
void tc_jobs_stop(struct tc_jobs *pool);

/* Limits the real time of all jobs, busy ones too, from their start or last heartbeat. 0, as at first: no limit. */
void tc_jobs_set_limit(struct tc_jobs *pool, uint64_t limit_ns);

/* A heartbeat, for `work` to call with its job: the time limit counts from now. */
void tc_jobs_beat(void *job);

/* Adds to the time limit until the next heartbeat. It reads no clock, so it also works in virtual time. */
void tc_jobs_extend(void *job, uint64_t added_ns);

/* The number of jobs that were started and not yet reported as ended. */
uint32_t tc_jobs_busy(const struct tc_jobs *pool);

/* Whether SIGINT or SIGTERM has come, also since the last wait. The pool is then stopped. */
bool tc_jobs_is_interrupted(struct tc_jobs *pool);

#endif
