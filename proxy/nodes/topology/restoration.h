/* Compares a cluster after a run with its map from before the run: peers, heights and powers. The caller reads the map
 * again and again, until it matches or the time is up. */
#ifndef TC_TOPOLOGY_RESTORATION_H
#define TC_TOPOLOGY_RESTORATION_H

#include "oracles/facts/text.h"
#include "topology.h"

/* The caller sets the first group of fields, and zeroes the rest. */
struct tc_restoration {
    const struct tc_topology *before;   /* borrowed */
    bool is_cut[TC_TOPOLOGY_LINKS_MAX]; /* by link of `before`: turncoat has closed it, so it must come back */
    struct tc_nodeset punished;         /* replicas of which the plan said that they may lose power */
    uint64_t held_ns;                   /* for which turncoat stood on the links */
    bool may_idle;                      /* the chain makes blocks only when it has work */

    bool has_begun;
    uint64_t first_height; /* of the chain in the first reading after the run */
};

/* The longest time that a healthy cluster may need to match its map again. */
uint64_t tc_restoration_wait_ns(const struct tc_restoration *restoration);

/* True if the cluster is as it was; `text` then gets a sentence that says what was seen. Otherwise it gets the gravest
 * difference, and what to do about it. */
bool tc_restoration_check(struct tc_restoration *restoration, const struct tc_topology *now, struct tc_text *text);

#endif
