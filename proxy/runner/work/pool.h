/* Workers that run side by side. Each is a fork that calls one function, and hands back a JSON value.
 *
 * Every worker has its own process group, so only the pool interrupts it, and gets SIGTERM if this process ends. While
 * the pool is open, it takes SIGINT, SIGTERM and SIGCHLD in place of the process's handlers: at the first interrupt the
 * caller stops the workers, and the second kills them. So a process has one pool at a time, and no threads. */
#ifndef TC_RUNNER_POOL_H
#define TC_RUNNER_POOL_H

#include "proxy/base/error.h"
#include "reports/buf.h"

#include <jansson.h>

#define TC_WORKERS_GRACE_NS UINT64_C(30000000000) /* enough for a run to stop its cluster and write its report */

struct tc_workers;

/* Where a worker's output goes. */
enum tc_worker_output { TC_OUTPUT_HIDDEN, TC_OUTPUT_COLLECTED, TC_OUTPUT_TERMINAL };

struct tc_worker_task {
    json_t *(*work)(void *owner, struct tc_error *err); /* NULL, with the reason, if it fails */
    void *owner;
    uint64_t limit_ns; /* of real time since its start or its last heartbeat; 0: none */
    enum tc_worker_output output;
};

struct tc_worker_end {
    void *owner;
    json_t *value;         /* the caller releases it. NULL: `error` says why there is none */
    struct tc_error error; /* also if it has a value, but is overdue */
    bool is_stopped;       /* it was asked to stop */
    bool is_overdue;       /* because it passed its time limit */
    double seconds, processor_seconds;
    struct tc_buf printed; /* if it was collected; the caller frees it */
};

/* `grace_ns` pass between asking a worker to stop and killing it. TC_EMEMORY, TC_EIO; *out is then NULL. */
int tc_workers_open(uint64_t grace_ns, struct tc_workers **out, struct tc_error *err);
/* Stops the workers that are left, waits for them, and restores the signals. Returns whether an interrupt came while
 * the pool was open. `pool` may be NULL. */
bool tc_workers_close(struct tc_workers *pool);

/* Fewer than TC_QUEUE_JOBS_MAX must be busy. TC_EIO. */
int tc_workers_start(struct tc_workers *pool, const struct tc_worker_task *task, struct tc_error *err);
/* Waits for the end of a worker; each ends exactly once. False: `wait_ns` have passed (TC_NEVER_NS: no limit), an
 * interrupt came, or none is busy. */
bool tc_workers_wait(struct tc_workers *pool, uint64_t wait_ns, struct tc_worker_end *end);
/* Sends SIGINT to the worker of this owner, or to all if it is NULL. A worker gets it only once. */
void tc_workers_stop(struct tc_workers *pool, const void *owner);
uint32_t tc_workers_count(const struct tc_workers *pool);
/* Whether SIGINT or SIGTERM has come, also since the last wait. */
bool tc_workers_is_interrupted(struct tc_workers *pool);

/* In a worker: adds to its time limit until the next heartbeat. It reads no clock, so it also works in virtual time. */
void tc_worker_extend(void *unused, uint64_t added_ns);

#endif
