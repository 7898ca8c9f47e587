/* What the live world and the scheduler of virtual time share during an outage. They never run at the same time. */
#ifndef TC_OUTAGE_H
#define TC_OUTAGE_H

#include "types.h"

#define TC_OUTAGE_MAX_S      (2 * 86400)
#define TC_OUTAGE_ROUTES_MAX 256 /* of one replica; dials to further addresses are accepted and then reset */

/* An address at which a replica dials another one. */
struct tc_outage_route {
    uint8_t ip[16]; /* IPv4 is mapped into IPv6 */
    uint16_t port, to;
};

/* The dials of one replica to another one since the outage began. */
struct tc_outage_dials {
    uint64_t count;
    uint64_t last_ns;  /* on the monotonic clock of turncoat's own process */
    uint64_t pause_ns; /* the longest time between two dials */
};

struct tc_outage_dialler {
    uint32_t route_count;
    struct tc_outage_route routes[TC_OUTAGE_ROUTES_MAX];
    struct tc_outage_dials dials[TC_REPLICAS_MAX]; /* by receiver; the scheduler counts them */
};

/* Zeroed: there is no outage. */
struct tc_outage {
    struct tc_nodeset nodes; /* dials from and to these replicas fail */
    uint64_t began_ns;       /* on the same clock as `last_ns` */
    /* The most by which a replica's wait may end late; 0: waits are as usual. The scheduler sets it to 0 as soon as a
     * replica dials over a link that works. */
    uint64_t late_ns;
    struct tc_outage_dialler diallers[TC_REPLICAS_MAX];
};

#endif
