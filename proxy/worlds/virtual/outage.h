/* The scheduler's part in an outage: dials fail, and idle threads wake less often. */
#ifndef TC_WARP_OUTAGE_H
#define TC_WARP_OUTAGE_H

#include "internal.h"

/* Counts a dial of the node to `address`, a struct sockaddr_in or sockaddr_in6, if that is the address of a replica.
 * True if an outage makes the dial fail. */
bool tc_warp_outage_dial(const struct tc_warp_node *node, const void *address);

/* The time at which the thread's wait ends: its `due_ns`, or a later time while all links are down. */
int64_t tc_warp_outage_due_ns(const struct tc_warp_thread *t);

#endif
