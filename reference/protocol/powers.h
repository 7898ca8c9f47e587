/* Voting power of replicas by sequence number, and the fault bounds and quorums that follow from it. Pure.
 *
 * Only protocols with weighted votes (tc_protocol.votes_weigh) have such a table (tc_protocol_env.powers). For others
 * it is NULL, and every replica has one vote. The table is filled from TC_OBS_MEMBER observations, one for each member
 * of a set. */
#ifndef TC_POWERS_H
#define TC_POWERS_H

#include "cluster.h"
#include "crypto.h"

struct tc_protocol;
struct tc_protocol_env;
struct tc_powers;

/* The validators in force from sequence number `from` on. */
struct tc_power_set {
    uint64_t from;
    uint64_t total;               /* of all validators, also those that are not in the cluster file */
    uint64_t of[TC_REPLICAS_MAX]; /* by replica; 0: it does not vote */
};

#define TC_SEQUENCE_LATEST UINT64_MAX /* selects the newest known set */

/* Starts with cluster->powers, if there are any. If `keys` (borrowed; NULL: all are known) lacks a replica's public
 * key, an unknown member may be that replica, so sets with unknown members are ignored. NULL: out of memory. */
struct tc_powers *tc_powers_new(const struct tc_cluster *cluster, const struct tc_keyring *keys);
void tc_powers_free(struct tc_powers *powers); /* safe on NULL */

/* Reads a TC_OBS_MEMBER; a set counts once its last member was reported. True: the newest set has changed. */
bool tc_powers_tell(struct tc_powers *powers, const struct tc_observation *observation);

/* The set in force at a sequence number; before the oldest known set, that one. NULL: none is known. Valid until the
 * next tc_powers_tell. */
const struct tc_power_set *tc_powers_at(const struct tc_powers *powers, uint64_t sequence);

/* Whether a replica reported the set in force at this sequence number. False if the set is from the cluster file, or if
 * the oldest known set begins later. */
bool tc_powers_told(const struct tc_powers *powers, uint64_t sequence);

/* The power of these nodes in the set. */
uint64_t tc_powers_sum(const struct tc_power_set *set, const struct tc_nodeset *nodes);

/* The power of members that are not in the cluster file. */
uint64_t tc_powers_outside(const struct tc_power_set *set);

/* The greatest common divisor of the powers of replicas 0 to n - 1; 0 if none has power. `set` NULL: each has 1. */
uint64_t tc_powers_unit(const struct tc_power_set *set, uint32_t n);

/* Whether the cluster tolerates these faulty replicas. Within the bound: at most f of them, or less than a third of the
 * power in force at the sequence number. */
enum tc_bound { TC_BOUND_WITHIN = 0, TC_BOUND_BEYOND, TC_BOUND_UNKNOWN /* the powers are not known */ };

enum tc_bound tc_bound_of(const struct tc_protocol_env *env, const struct tc_nodeset *faulty, uint64_t sequence);

/* Whether votes of these signers form a certificate at the sequence number. Where powers are not known, every replica
 * has one vote. */
bool tc_is_quorum(const struct tc_protocol *protocol, const struct tc_protocol_env *env,
                  const struct tc_nodeset *signers, uint64_t sequence);

#endif
