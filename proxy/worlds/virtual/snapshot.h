/* Stops a run in virtual time at a moment that an earlier, equal run has shown, and dumps the replicas' processes. */
#ifndef TC_WARP_SNAPSHOT_H
#define TC_WARP_SNAPSHOT_H

#include "proxy/base/nodeset.h"
#include "proxy/base/virtual.h"

#include <limits.h>
#include <sys/types.h>

#define TC_SNAPSHOT_PROCESSES_MAX 256 /* further ones are left out */

enum tc_runtime { TC_RUNTIME_NATIVE, TC_RUNTIME_GO, TC_RUNTIME_JVM, TC_RUNTIME_PYTHON };

struct tc_snapshot_process {
    uint16_t node;
    pid_t pid; /* in the run's namespace */
    enum tc_runtime runtime;
    char stem[1024];        /* the path of its files, without ".core", ".stacks" or ".files" */
    char program[PATH_MAX]; /* its executable, as the caller sees it */
    char command[200];      /* the beginning of its command line; not escaped */
    bool has_copies;        /* the caller lacks its executable or a library, so STEM.files has them all */
    bool is_stripped;       /* it is a Go program without DWARF */
    bool is_failing;        /* it was about to exit, to die of a signal, or to unwind a panic */
    bool is_asked;          /* it got SIGQUIT, and STEM.stacks has what it printed then */
};

struct tc_snapshot {
    /* set by the caller */
    char dir[600]; /* exists */
    char names[TC_REPLICAS_MAX][TC_NAME_MAX];
    struct tc_nodeset nodes; /* replicas */
    uint64_t time_ns;        /* of the run */
    bool is_crash;           /* a process that fails shortly before that time is dumped as it fails */
    bool asks_runtimes;      /* Go and the JVM print their stacks, after the cores are written */
    /* set by the host: `time_ns` on its monotonic clock; 0: not known yet */
    int64_t clock_ns;
    /* set by the scheduler */
    bool is_complete;
    struct tc_virtual record; /* up to the moment */
    uint32_t count;
    struct tc_snapshot_process processes[TC_SNAPSHOT_PROCESSES_MAX];
};

/* Applies to each later tc_warp_run, which ends with TC_EINTERRUPTED once the snapshot is complete, or with TC_EIO if
 * a file cannot be written. `plan` is borrowed, and must be in shared memory. NULL: runs take no snapshot. */
void tc_snapshot_plan(struct tc_snapshot *plan);
bool tc_snapshot_is_planned(void);

/* The functions below do nothing without a plan. */

/* ---- for the host ---- */

/* Traps exit_group in the calling process and its descendants. TC_EPERMISSION. */
int tc_snapshot_trap_exits(struct tc_error *err);
/* Relates the time of the run to the host's clock. */
void tc_snapshot_set_time(uint64_t now_ns);
/* The end of this run is not the moment. */
void tc_snapshot_cancel_time(void);

/* ---- for the scheduler ---- */

struct tc_warp_thread;

/* For each trapped call, with the thread's `args`. True: the scheduler must neither handle nor count it. */
bool tc_snapshot_take_call(struct tc_warp_thread *t, long number);
/* Before a signal is delivered. */
void tc_snapshot_note_signal(const struct tc_warp_thread *t, int signal);
/* Before the clock moves to `next_ns`, and with INT64_MAX when the record ends. True: the clock must not move yet. */
bool tc_snapshot_pass_time(int64_t next_ns);
/* After the moment, only the processes that print their stacks get turns. */
bool tc_snapshot_is_frozen(const struct tc_warp_thread *t);

#endif
