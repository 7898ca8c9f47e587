/* Tells crashes, operators' stops and turncoat's own kills apart, for all ways of reaching a replica. It does no I/O:
 * relays and engines supply the facts. */
#ifndef TC_RUNNING_EXIT_H
#define TC_RUNNING_EXIT_H

#include "proxy/base/types.h"
#include "proxy/relay/mux/ending.h"

struct tc_exit_facts {
    struct tc_ending ending;
    bool is_asked;      /* turncoat had ordered its end */
    bool was_paused;    /* by turncoat, at any time */
    bool may_be_probed; /* it ran in a pod, and only its relay has told of the end */
    bool is_proxy;      /* the process only forwarded the port of the replica, whose own process is not known */
    bool is_set_up;     /* false: the run still waits for the operator to configure and restart the replicas */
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
