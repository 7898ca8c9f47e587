/* Which replicas reach each other where they pass on what others sent, as through sentries and relays. Pure. */
#ifndef TC_INJECTORS_REACH_H
#define TC_INJECTORS_REACH_H

#include "network.h"

/* True if the set has a link between each two of the replicas 0 … n-1. */
bool tc_links_complete(const struct tc_links *links, uint32_t n);

/* Adds to `into` the links of these nodes that are in `links`. True if they have any. */
bool tc_links_copy_of(struct tc_links *into, const struct tc_links *links, const struct tc_nodeset *nodes);

/* Adds to `faulty` the replicas outside of the heaviest group that working links connect. A link works if it is in
 * `links` and in none of `broken` (terminated by NULL), and neither end is in `faulty`. `weights` has one number per
 * replica; NULL: each weighs 1. Of groups with equal weight the larger one counts, then the one with the lowest
 * replica. */
void tc_links_unreachable(const struct tc_links *links, const struct tc_links *const broken[], uint32_t n,
                          const uint64_t *weights, struct tc_nodeset *faulty);

#endif
