/* The order in which turncoat closes the links of a running cluster, to take them over or to hand them back. A closed
 * link carries nothing until it is dialled again, so a link is closed only while the others carry a quorum. A link
 * without which there is none is closed alone. */
#ifndef TC_TOPOLOGY_ORDER_H
#define TC_TOPOLOGY_ORDER_H

#include "topology.h"

enum tc_order_stage {
    TC_ORDER_STAYS = 0, /* it carries messages, and is not to be closed */
    TC_ORDER_DUE,       /* it carries messages, and is still to be closed */
    TC_ORDER_AWAITED,   /* it was closed, and is expected back */
    TC_ORDER_LOST       /* it was closed, and nothing waits for it */
};

struct tc_order {
    const struct tc_topology *map;                     /* borrowed */
    bool gossips;                                      /* nodes pass on what others have sent */
    enum tc_order_stage stages[TC_TOPOLOGY_LINKS_MAX]; /* by link of the map */
};

enum tc_order_rating {
    TC_ORDER_WAIT = 0, /* it must stay for now */
    TC_ORDER_ALONE,    /* a validator or the quorum depends on it, but no other link is awaited */
    TC_ORDER_SPARE     /* the others carry its messages, or a quorum */
};

/* Whether this link of the map may be closed now. Close the spare links first, and mark each as awaited before you rate
 * the next. */
enum tc_order_rating tc_order_rate(const struct tc_order *order, uint32_t link);

/* True if turncoat closes the link: it joins two replicas of the cluster file, of which one is in reach. A seed closes
 * the connections of others by itself, but keeps its own, and passes votes on over them. Such a link is not awaited. */
bool tc_order_is_taken(const struct tc_topology *map, const struct tc_topology_link *link);

/* The longest pause before the link is dialled again, after turncoat has held it for this time. 0: the usual one. */
uint64_t tc_order_find_back_off_ns(const struct tc_topology *map, const struct tc_topology_link *link,
                                   uint64_t held_ns);

enum tc_order_obstacle {
    TC_ORDER_SAFE = 0,
    TC_ORDER_NO_RETURN, /* neither end would dial the link again */
    TC_ORDER_STANDSTILL /* it is dialled only at an exchange of peers, and no quorum is connected until then */
};

/* Why this link of the map cannot be taken over and handed back safely. A link that is not taken is safe. */
enum tc_order_obstacle tc_order_find_obstacle(const struct tc_topology *map, bool gossips, uint32_t link);

#endif
