/* What the files behind running.h share. */
#ifndef TC_RUNNING_INTERNAL_H
#define TC_RUNNING_INTERNAL_H

#include "running.h"

#include <pthread.h>
#include <stdatomic.h>

enum tc_running_job_kind {
    TC_JOB_NONE = 0,
    TC_JOB_ATTACH, /* starts a relay */
    TC_JOB_CHECK,  /* after its relay has ended: asks the engine whether the container has, too */
    TC_JOB_ACT     /* lets the engine carry out `verb` */
};

/* Until it is done, its thread reads the replica's `given`, `location`, `address` and `instance`, and writes only here.
 */
struct tc_running_job {
    enum tc_running_job_kind kind;
    pthread_t thread;
    bool has_thread;
    atomic_bool is_done;
    enum tc_verb verb;
    uint64_t known_network; /* of TC_JOB_ATTACH: in this network of the machine a relay searches already; 0: none */
    /* Results. */
    struct tc_location location;
    struct tc_socket_end address;
    struct tc_contact *contact; /* TC_JOB_CHECK gets the one that has ended, and frees it */
    struct tc_instance instance;
    struct tc_ending ending; /* of TC_JOB_CHECK */
    uint64_t network;
    struct tc_error error; /* TC_JOB_CHECK: the relay was lost */
};

struct tc_running_replica {
    uint16_t node;
    const struct tc_cluster_node *given;
    struct tc_location location;
    struct tc_socket_end address; /* its IP address is zero if only the replica's own network knows the name */
    struct tc_contact *contact;
    struct tc_loop_watch watch; /* of the contact's loop */
    struct tc_instance instance;
    uint64_t network; /* on this machine: the number of its network namespace */
    struct tc_error missing;
    struct tc_running_job job;
    struct tc_tool log;            /* the engine's command that prints its output */
    struct tc_running_log *output; /* log.c; NULL: none is followed */
    uint64_t text_ns;              /* when text of its log last came */

    bool is_up;                /* the sink believes that it has a process */
    bool is_new_relay;         /* no process was reported with this contact yet */
    bool is_lost;              /* for good */
    bool is_behind_proxy;      /* the process that its relay has found only forwards its port */
    bool has_exit;             /* its process has ended, which is reported at `exit_ns` */
    struct tc_exit_facts exit; /* of the present process, as far as they are known */
    uint64_t exit_ns;
    /* TC_STOP, TC_KILL or TC_RESTART; TC_FORWARD: none. The first was ordered for the present process. */
    enum tc_verb asked, for_engine, for_next_process;
    bool is_killed; /* by turncoat, and not started since */
    bool wants_start;
    bool is_starting;
    uint64_t start_ns; /* since when */
    uint32_t tries;    /* to attach since its last process */
    uint64_t retry_ns;
};

struct tc_running {
    const struct tc_cluster_spec *spec;
    struct tc_running_copy *copies; /* files.c */
    struct tc_loop *loop;           /* NULL until tc_running_watch */
    struct tc_running_sink sink;
    struct tc_loop_watch timer_watch;
    uint64_t ping_ns;
    uint64_t end_ns; /* when the run ended; 0: it goes on */
    bool is_closing;
    uint16_t count;
    struct tc_running_replica replicas[];
};

/* NULL: no cluster is open. */
extern struct tc_running *tc_running;

/* The sink is not called once the run has ended. */
#define TC_RUNNING_REPORT(event, ...)                                                                                  \
    (tc_running->sink.event ? tc_running->sink.event(tc_running->sink.self, __VA_ARGS__) : (void)0)

/* NULL: there is no such replica. */
static inline struct tc_running_replica *tc_running_get(uint16_t node)
{
    return tc_running && node < tc_running->count ? &tc_running->replicas[node] : NULL;
}

/* NULL: its relay kills it. */
static inline const struct tc_way_class *tc_running_engine(const struct tc_running_replica *replica)
{
    const struct tc_way_class *way = tc_way_of(replica->location.way);
    return way && way->inspect ? way : NULL;
}

/* ---- jobs.c ---- */

/* The replica must have no job. Without a thread, the job is done at once. */
void tc_running_begin_job(struct tc_running_replica *replica, enum tc_running_job_kind kind);
/* Waits for the job, and returns its kind. Its results stay until the next one begins. */
enum tc_running_job_kind tc_running_end_job(struct tc_running_replica *replica);
/* Takes over the results of TC_JOB_ATTACH. False: it has no contact, and `missing` says why. */
bool tc_running_take_contact(struct tc_running_replica *replica);

/* ---- watch.c ---- */

/* Brings the replicas back that turncoat has killed, and stops following. */
void tc_running_unwatch(void);

/* ---- files.c ---- */

/* Why a replica without an engine could not be started again as it was; NULL: it could. Static. */
const char *tc_running_start_obstacle(const struct tc_running_replica *replica);
/* Sends the command that starts the replica to its relay. */
void tc_running_send_start(struct tc_running_replica *replica);
void tc_running_free_copies(void);
/* True if its log is a command, or one of its own files. */
bool tc_running_has_relayed_log(const struct tc_running_replica *replica);
/* TC_EUSAGE: the log is one of its own files, which cannot be read. */
int tc_running_check_log(const struct tc_running_replica *replica, struct tc_error *err);
/* Returns the descriptor from which such a log is read from now on, or TC_EIO. */
int tc_running_follow_by_relay(const struct tc_running_replica *replica, struct tc_error *err);

/* ---- log.c ---- */

/* Follows the log of a replica with a new relay, unless it is a file of this machine. TC_EUSAGE, TC_EIO, TC_EMEMORY. */
int tc_running_follow_log(struct tc_running_replica *replica, bool is_first, struct tc_error *err);
/* Replaces a stream that has ended or is silent, or reports that the replica is unobserved. */
void tc_running_advance_log(struct tc_running_replica *replica);
/* Passes on what has arrived, also an unfinished line. */
void tc_running_drain_log(struct tc_running_replica *replica);
/* True until it is known whether lines are missing. */
bool tc_running_is_log_in_doubt(const struct tc_running_replica *replica);
void tc_running_free_log(struct tc_running_replica *replica);

#endif
