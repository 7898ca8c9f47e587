/* Tells crashes, operators' stops and turncoat's own kills apart, for all ways of reaching a replica. It does no I/O:
 * relays and engines supply the facts. */
#ifndef TC_RUNNING_EXIT_H
#define TC_RUNNING_EXIT_H

#include "proxy/base/types.h"

/* What had begun to end a process, according to its engine or service manager. */
enum tc_ender {
    TC_ENDER_UNKNOWN = 0, /* the record is lost, incomplete or may not be read */
    TC_ENDER_NONE,        /* nothing: the record is whole and has no request, or the process has no manager */
    TC_ENDER_OPERATOR,    /* a stop, kill, restart, removal, rollout or drain */
    TC_ENDER_PROBE,       /* a failed liveness or startup probe */
    TC_ENDER_WATCHDOG,    /* the process did not report to its service manager in time */
    TC_ENDER_LIMIT,       /* the OOM killer, or an eviction for its own use of memory or disk */
    TC_ENDER_EVICTION,    /* a shortage on its machine, a preemption, or the machine's shutdown */
    TC_ENDER_COUNT
};

struct tc_ending {
    int status; /* an exit code, minus a signal, or TC_STATUS_UNKNOWN */
    enum tc_ender ender;
};

struct tc_exit_facts {
    struct tc_ending ending;
    bool is_asked;   /* turncoat had ordered its end */
    bool was_paused; /* by turncoat, at any time */
    bool is_set_up;  /* false: the run still waits for the operator to configure and restart the replicas */
};

enum tc_exit_cause {
    TC_EXIT_UNKNOWN = 0, /* the run is inconclusive */
    TC_EXIT_ASKED,       /* turncoat has ended it */
    TC_EXIT_STOPPED,     /* its operator has */
    TC_EXIT_CRASHED
};

struct tc_exit_verdict {
    enum tc_exit_cause cause;
    const char *why; /* a static clause about the process, such as "it exited with code 0"; "": the status says all */
};

struct tc_exit_verdict tc_exit_judge(const struct tc_exit_facts *facts);

#endif
