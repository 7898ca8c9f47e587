/* Shared by the run's side (monitor.c, events.c) and the agent's (agent.c, serve.c, command.c). */
#ifndef TC_MONITOR_INTERNAL_H
#define TC_MONITOR_INTERNAL_H

#include "monitor.h"
#include "oracles/metrics/readings.h"
#include "reports/buf.h"

#include <stdatomic.h>
#include <sys/types.h>

#define TC_MONITOR_QUEUE_BYTES ((size_t)4 << 20)
#define TC_MONITOR_EVENT_MAX   ((size_t)1 << 20) /* bytes of one event's JSON */
#define TC_MONITOR_EVENTS_MAX  256               /* that wait for the command */
#define TC_MONITOR_KINDS_MAX   64                /* oracles, and other kinds of event */

enum tc_call_outcome { TC_CALL_DONE, TC_CALL_FAILED, TC_CALL_TIMEOUT, TC_CALL_SKIPPED, TC_CALL_OUTCOME_COUNT };

/* The memory that both processes have. */
struct tc_monitor_shared {
    /* readings[version % 2] is complete. The run fills the other one, and then raises the version. */
    _Atomic uint64_t version;
    struct tc_readings readings[2];
    /* Events are lines of JSON in a ring. Only the run raises `written`, only the agent `taken`. */
    _Atomic uint64_t written_bytes, taken_bytes, written_events, taken_events;
    char queue[TC_MONITOR_QUEUE_BYTES];
    _Atomic uint64_t calls[TC_CALL_OUTCOME_COUNT];
    _Atomic bool has_ended;
};

/* How many events of one kind may still be passed on. */
struct tc_monitor_budget {
    const char *kind;
    uint64_t spent, refilled_ns;
    uint64_t skipped; /* since the last one that was passed on */
};

struct tc_monitor {
    struct tc_monitor_shared *shared;
    pid_t agent;
    const char *command; /* NULL: none */
    char url[96];        /* "": nothing is served */

    struct tc_session *session;
    const char *dir;
    struct tc_health *health;
    uint64_t now_ns;
    struct tc_monitor_budget budgets[TC_MONITOR_KINDS_MAX];
    struct {
        bool is_stalled, is_slow, is_partitioned;
    } announced;
    struct tc_monitor_suspicion {
        bool is_known, is_announced;
        char reason[16], text[256]; /* "": it is no suspect */
    } suspicions[TC_REPLICAS_MAX];
};

/* ---- events.c ---- */

/* A tc_judge_listener_fn; `self` is the monitor. */
void tc_monitor_announce_finding(void *self, const struct tc_finding *finding, enum tc_status status);
/* Announces each condition that has begun or ended. */
void tc_monitor_announce_health(struct tc_monitor *m, const struct tc_health_state *state);
/* The same for each suspicion. */
void tc_monitor_announce_suspects(struct tc_monitor *m);
/* In the agent: moves the oldest event to `line`. False: there is none. */
bool tc_monitor_take_event(struct tc_monitor_shared *shared, struct tc_buf *line);

/* ---- serve.c ---- */

/* Answers on the listening socket from now on, in a thread. False: libmicrohttpd did not start. */
bool tc_monitor_serve(struct tc_monitor *m, int listener);

/* ---- agent.c ---- */

/* The agent's process. `listener` is -1 if nothing is served. */
_Noreturn void tc_monitor_run_agent(struct tc_monitor *m, int listener, pid_t parent);

#endif
