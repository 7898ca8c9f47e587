/* Sets of the roles that messages have. A finding names the roles that it rests on, and a protocol file can mark an
 * entry as unconfirmed. Where the two sets meet, the finding is inconclusive: see reference/manual/init.md. */
#ifndef TC_PROTOCOL_ROLES_H
#define TC_PROTOCOL_ROLES_H

#include "proxy/base/types.h"

/* A set has one bit for the votes of each phase, one for each other kind, one for the parents of proposals, and one
 * for the function that names the leader. */
#define TC_ROLE(kind)       (UINT32_C(1) << (TC_PHASE_COUNT + (kind)))
#define TC_ROLE_VOTE(phase) (UINT32_C(1) << (phase))
#define TC_ROLE_PARENT      TC_ROLE(TC_KIND_COUNT)
#define TC_ROLE_LEADER      TC_ROLE(TC_KIND_COUNT + 1)
#define TC_ROLES_VOTES      (TC_ROLE_VOTE(TC_PHASE_COUNT) - 1)
#define TC_ROLES_CHANGES    (TC_ROLE(TC_KIND_VIEW_CHANGE) | TC_ROLE(TC_KIND_NEW_VIEW))
#define TC_ROLES_BLOCKS     (TC_ROLE(TC_KIND_PROPOSE) | TC_ROLE(TC_KIND_CERTIFICATE) | TC_ROLE_PARENT)
#define TC_ROLES_CONSENSUS  (TC_ROLES_VOTES | TC_ROLES_CHANGES | TC_ROLES_BLOCKS)

_Static_assert(TC_PHASE_COUNT + TC_KIND_COUNT + 1 < 32, "a set of roles has 32 bits");

/* The claim that a finding opens if it rests on a mark. */
#define TC_ROLES_CLAIM "roles"

/* The set with the one role of such a statement. */
static inline uint32_t tc_roles_of(enum tc_kind kind, enum tc_phase phase)
{
    return kind == TC_KIND_VOTE ? TC_ROLE_VOTE(phase) : TC_ROLE(kind);
}

#endif
