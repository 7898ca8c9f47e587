/* Finds groups of replicas that reported no decision in common, so that nothing shows that they agree. Pure.
 *
 * Replicas are in one group if a chain of common decisions connects them. A replica that is behind or down has no
 * decisions of its own, and so splits nothing. */
#ifndef TC_OVERLAP_H
#define TC_OVERLAP_H

#include "proxy/base/types.h"

/* A sequence number, and the correct replicas that reported it. */
struct tc_decided_by {
    uint64_t sequence;
    struct tc_nodeset replicas;
};

/* Two groups without a common decision from sequence number `from` on. */
struct tc_split {
    struct tc_nodeset sides[2];
    uint64_t from;
};

/* True if two groups have nothing in common, and each has more than f replicas or several decisions; but not if one is
 * a minority that lags. If `is_sparse`, also if that is so from some sequence number on; `decisions` is then sorted. */
bool tc_overlap_find_split(struct tc_decided_by *decisions, size_t count, uint32_t f, bool is_sparse,
                           struct tc_split *out);

#endif
