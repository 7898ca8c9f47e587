/* The reference Tendermint replica (arXiv 1807.04938, algorithm 1), with the interface of reference/replica/replica.h.
 */
#ifndef TC_TENDERMINT_REPLICA_H
#define TC_TENDERMINT_REPLICA_H

#include "reference/replica/bugs.h"
#include "reference/replica/replica.h"

extern const struct tc_replica_class tc_tendermint_replica;

extern const struct tc_bug_row tc_tendermint_bugs[]; /* as in tc_registry_row.bugs */

#endif
