/* What an attack knows of a cluster of real replicas before its first message. The run fills it from the cluster file
 * and, with --intercept, from the map of the cluster. */
#ifndef TC_API_LAYOUT_H
#define TC_API_LAYOUT_H

#include "proxy/base/error.h"
#include "proxy/base/types.h"

struct tc_layout {
    struct tc_nodeset elsewhere; /* replicas that cannot be traitors, because turncoat has no access to them */
    struct tc_nodeset hubs;      /* without their links, turncoat would not see the other validators work together */
    struct tc_nodeset seeds;     /* they close their connections by themselves, so they are no replica's peers */
    struct tc_nodeset peers[TC_REPLICAS_MAX]; /* by replica: the other ends of its links in reach; empty: not known */
    /* Finds the replica that the user means by a name. TC_EUSAGE with the names that there are. */
    int (*find_replica)(const void *self, const char *name, uint16_t *node, struct tc_error *err);
    const void *self;
};

#endif
