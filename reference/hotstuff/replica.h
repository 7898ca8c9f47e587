/* The reference HotStuff replicas (Yin et al., PODC'19), with the interface of reference/replica/replica.h. */
#ifndef TC_HOTSTUFF_REPLICA_H
#define TC_HOTSTUFF_REPLICA_H

#include "reference/replica/bugs.h"
#include "reference/replica/replica.h"

extern const struct tc_replica_class tc_hotstuff_replica;         /* "hotstuff": basic */
extern const struct tc_replica_class tc_chained_hotstuff_replica; /* "chained-hotstuff" */

extern const struct tc_bug_row tc_hotstuff_bugs[]; /* as in tc_registry_row.bugs */

#endif
