/* Dials of replicas that missed a link because the laboratory has only the addresses of the cluster file. What
 * follows from them is no fault of a replica. */
#ifndef TC_DIAGNOSE_DIALS_H
#define TC_DIAGNOSE_DIALS_H

#include "injectors/network.h"
#include "proxy/nodes/lab/dials.h"

#define TC_RUN_DIALS_MAX 64

/* Zero-initialised. */
struct tc_run_dials {
    struct tc_run_dial {
        struct tc_lab_dial dial;
        uint16_t from;
    } list[TC_RUN_DIALS_MAX]; /* the first different ones */
    bool has_request;         /* one reached a replica: without a failed dial, its silence is not for lack of a way */
    size_t count;
    uint64_t due_ns;                            /* when the laboratory is asked next */
    struct tc_links linked;                     /* replicas that had a connection */
    struct tc_nodeset reached[TC_REPLICAS_MAX]; /* for each replica, those that it dialled or sent a message to */
};

struct tc_run_checks;

/* Call it before the judge gets the observation. Does nothing unless turncoat made a laboratory. */
void tc_run_dials_observe(struct tc_run_checks *checks, const struct tc_observation *observation);

/* Call it before the verdict. If a dial failed that the cluster needed, findings about liveness are withdrawn, and the
 * run is inconclusive if there are such, or if replicas were never connected to the rest. */
void tc_run_dials_end(struct tc_run_checks *checks);

#endif
