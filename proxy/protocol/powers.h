/* Voting power of replicas by sequence number, and the fault bounds and quorums that follow from it. Pure.
 *
 * Only protocols with weighted votes (tc_protocol.votes_weigh) have such a table (tc_protocol_env.powers). For others
 * it is NULL, and every replica has one vote. The table is filled from TC_OBS_MEMBER observations, one for each member
 * of a set. A described protocol may state its members instead (tc_protocol.members). */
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

#define TC_SEQUENCE_LATEST UINT64_MAX       /* selects the newest known set */
#define TC_SEQUENCE_COMING (UINT64_MAX - 1) /* selects that of the highest epoch in which a replica has acted */

/* Starts with cluster->powers, if there are any. If `keys` (borrowed; NULL: all are known) lacks a replica's public
 * key, an unknown member may be that replica, so sets with unknown members are ignored. NULL: out of memory. */
struct tc_powers *tc_powers_new(const struct tc_cluster *cluster, const struct tc_keyring *keys);
/* The table for a run of this protocol, with the members that it states; *out is NULL if every replica has one vote.
 * Protocol and cluster are borrowed for life. TC_EMEMORY. */
int tc_powers_open(const struct tc_protocol *protocol, const struct tc_cluster *cluster, const struct tc_keyring *keys,
                   struct tc_powers **out);
/* Whether votes have weights, or members change. The table for one of a cluster's groups exists also if not. */
bool tc_powers_weigh(const struct tc_protocol *protocol, const struct tc_cluster *cluster);
void tc_powers_free(struct tc_powers *powers); /* safe on NULL */

/* Reads a TC_OBS_MEMBER; a set counts once its last member was reported. True: the newest set has changed. */
bool tc_powers_tell(struct tc_powers *powers, const struct tc_observation *observation);

/* The set in force at a sequence number; before the oldest known set, that one. NULL: none is known. Valid until the
 * next tc_powers_tell. */
const struct tc_power_set *tc_powers_at(const struct tc_powers *powers, uint64_t sequence);

/* The set in force for a statement: that of its epoch, else that of its sequence number. NULL: not known, as for a
 * statement with neither where members change. Valid until the next call of a function of this file. */
const struct tc_power_set *tc_powers_of(const struct tc_powers *powers, const struct tc_statement *s);

/* Whether a replica reported the set in force at this sequence number, or a described protocol has it stated. False if
 * it is only assumed from the cluster file, or if the oldest known set begins later. */
bool tc_powers_told(const struct tc_powers *powers, uint64_t sequence);

/* The power of these nodes in the set. */
uint64_t tc_powers_sum(const struct tc_power_set *set, const struct tc_nodeset *nodes);

/* The power of members that are not in the cluster file. */
uint64_t tc_powers_outside(const struct tc_power_set *set);

/* The greatest common divisor of the powers of replicas 0 to n - 1; 0 if none has power. `set` NULL: each has 1. */
uint64_t tc_powers_unit(const struct tc_power_set *set, uint32_t n);

/* Whether the cluster tolerates these faulty replicas. Within the bound: at most f of them, or less than a third of the
 * power in force at the sequence number; with groups, in each of them. While the epoch changes, TC_SEQUENCE_LATEST
 * stands for the members of both. */
enum tc_bound { TC_BOUND_WITHIN = 0, TC_BOUND_BEYOND, TC_BOUND_UNKNOWN /* the powers are not known */ };

enum tc_bound tc_bound_of(const struct tc_protocol_env *env, const struct tc_nodeset *faulty, uint64_t sequence);

/* Whether votes of these signers form a certificate at the sequence number. Where powers are not known, every replica
 * has one vote. */
bool tc_is_quorum(const struct tc_protocol *protocol, const struct tc_protocol_env *env,
                  const struct tc_nodeset *signers, uint64_t sequence);

/* The same with the quorum that the protocol has for this kind and phase (tc_protocol_quorum_of). */
bool tc_is_quorum_of(const struct tc_protocol *protocol, const struct tc_protocol_env *env,
                     const struct tc_nodeset *signers, enum tc_kind kind, enum tc_phase phase, uint64_t sequence);

/* The same for kind, phase, epoch and sequence number of `what`. */
bool tc_is_quorum_for(const struct tc_protocol *protocol, const struct tc_protocol_env *env,
                      const struct tc_nodeset *signers, const struct tc_statement *what);

/* The power that such a quorum has at least in the set. */
uint64_t tc_powers_needed(const struct tc_protocol *protocol, const struct tc_power_set *set, enum tc_kind kind,
                          enum tc_phase phase);

/* What each signer of a statement of this kind says: a vote in a certificate, a view change in a new view. */
static inline enum tc_kind tc_kind_counted(enum tc_kind kind)
{
    return kind == TC_KIND_NEW_VIEW ? TC_KIND_VIEW_CHANGE : kind == TC_KIND_CERTIFICATE ? TC_KIND_VOTE : kind;
}

#endif
