/* Members of a laboratory that run already, in network namespaces of their own: what they send to the other members is
 * led to their gates, and back to where it went. For the helper. */
#ifndef TC_LAB_JOIN_H
#define TC_LAB_JOIN_H

#include "lab.h"

#define TC_LAB_JOIN_CABLE "turncoat" /* the interface in the member's namespace */

struct tc_joined;

/* Prepares it, without effect on the member so far. The caller must be in its namespace, where the interface exists.
 * TC_EPERMISSION, TC_EIO, TC_EMEMORY. `members` is borrowed. */
int tc_lab_join(const struct tc_lab_member *members, size_t count, size_t member, struct tc_joined **out,
                struct tc_error *err);

/* Its way to the others is changed in three steps, each for all members before the next: a replica refuses a second
 * connection with a peer that it believes to have, so all must lose theirs at nearly the same time.
 *
 * First: finds its connections with the others of these pairs, of which the next steps are; 0: of all that were led. */
void tc_lab_list_connections(struct tc_joined *joined, enum tc_lab_half pairs);
/* Second: from now on its way to them leads to its gate; or no longer. Then the interface stays, so that the others'
 * connections can still be closed through it. */
int tc_lab_divert(struct tc_joined *joined, struct tc_error *err);
void tc_lab_restore(struct tc_joined *joined);
/* Third: closes the connections that were found: both sides then dial again. */
void tc_lab_disconnect(struct tc_joined *joined);

void tc_lab_remove_cable(struct tc_joined *joined);

#endif
