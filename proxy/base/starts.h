/* The commands by which a replica can be started, and the stops that are planned. */
#ifndef TC_STARTS_H
#define TC_STARTS_H

#include <stdbool.h>
#include <stdint.h>

/* By their keys in the cluster file: `start`, `upgrade` and `join`. */
enum tc_start_kind { TC_START_FIRST = 0, TC_START_UPGRADE, TC_START_JOIN, TC_START_KINDS };

/* `planned_stop` of a cluster. Each of log, exit code and height makes a stop a planned one. */
struct tc_planned_stop {
    char log[200]; /* a part of a line, in which * stands for any text; "": none */
    bool has_exit;
    int exit_code;
    uint64_t height;     /* 0: none */
    uint64_t restart_ns; /* from such an exit until the same program starts again; 0: it does not */
};

#endif
