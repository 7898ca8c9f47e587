/* What turncoat sees of a cluster when it stands on all links in reach, and which claims it can judge from there. */
#ifndef TC_TOPOLOGY_SIGHT_H
#define TC_TOPOLOGY_SIGHT_H

#include "topology.h"

#define TC_TOPOLOGY_WHY_SIZE 256 /* bytes of a reason, with its NUL */

enum tc_topology_claim {
    TC_TOPOLOGY_AGREEMENT,
    TC_TOPOLOGY_PROGRESS,
    TC_TOPOLOGY_EVIDENCE,
    TC_TOPOLOGY_RULES, /* and the other oracles that need all messages */
    TC_TOPOLOGY_CLAIM_COUNT
};

/* "agreement", "progress", "evidence" or "the voting rules". */
const char *tc_topology_claim_name(enum tc_topology_claim claim);

/* True if a run can judge the claim. Otherwise `why` gets the reason as one clause. `has_decisions`: the decisions of
 * some replica can be read. */
bool tc_topology_can_judge(const struct tc_topology *map, enum tc_topology_claim claim, bool has_decisions,
                           char why[static TC_TOPOLOGY_WHY_SIZE]);

/* True if turncoat is to read the link for the whole run: it joins two replicas, one is in reach, and none is a seed,
 * which need not dial again. */
bool tc_topology_is_read(const struct tc_topology *map, const struct tc_topology_link *link);

/* True if the node has such a link. */
bool tc_topology_is_heard(const struct tc_topology *map, uint16_t node);

/* True if two other validators are connected only through this node, or if it is an end of every link that is read. If
 * it passed on nothing, turncoat could not see the others go on. */
bool tc_topology_is_hub(const struct tc_topology *map, uint16_t node);

/* How many validators may be faulty: fewer than a third of them, but one if any has less than a third of the power. */
uint32_t tc_topology_count_bearable(const struct tc_topology *map);

#endif
