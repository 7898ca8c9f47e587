/* What a relay or an engine knows about the end of a replica's process, and about starting it again. */
#ifndef TC_MUX_ENDING_H
#define TC_MUX_ENDING_H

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

/* Whether the replica is a service of systemd, and what keeps its unit from being stopped and started. */
enum tc_unit_state {
    TC_UNIT_NONE = 0,
    TC_UNIT_READY,
    TC_UNIT_UNREAD,    /* systemctl did not describe the unit */
    TC_UNIT_FORBIDDEN, /* the relay is not root, or the unit refuses a manual start or stop */
    TC_UNIT_TRANSIENT, /* the unit vanishes when it stops */
    TC_UNIT_CHANGED,   /* its files have changed since they were loaded */
    TC_UNIT_NEEDED,    /* other units would stop with it */
    TC_UNIT_COUNT
};

/* A relay adds this to a followed file's bytes where the file was truncated, and lines may be missing. */
#define TC_RELAY_TRUNCATED "[turncoat: the log was truncated here]\n"

#endif
