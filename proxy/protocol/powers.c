#include "powers.h"

#include "groups.h"
#include "protocol.h"
#include "proxy/base/array.h"
#include "proxy/base/nodeset.h"

#include <stdlib.h>
#include <string.h>

#define SETS_MAX 4096 /* bound of remembered sets; beyond it the older half is dropped */

/* A set that one replica is reporting, member by member. */
struct reported_set {
    struct tc_power_set set;
    uint32_t next; /* index of the member expected next */
    bool broken;   /* a member is missing: the set is ignored */
};

struct tc_powers {
    uint32_t n;
    const struct tc_keyring *keys; /* borrowed; NULL: the keys of all replicas are known */
    struct reported_set *sources;  /* [n] */
    struct tc_power_set *sets;     /* sorted by `from`, ascending */
    size_t count, size;
    bool assumed;                       /* the only set is from the cluster file; the first reported set replaces it */
    const struct tc_protocol *by_epoch; /* states all sets itself, for `cluster`; NULL: they are in `sets` */
    const struct tc_cluster *cluster;
};

static bool insert_set(struct tc_powers *powers, const struct tc_power_set *set)
{
    if (powers->count == SETS_MAX || !TC_RESERVE(powers->sets, powers->size, powers->count + 1)) {
        if (powers->count <= 1)
            return false;
        powers->count /= 2;
        memmove(powers->sets, powers->sets + powers->count, powers->count * sizeof *powers->sets);
    }
    size_t at = powers->count;
    while (at > 0 && powers->sets[at - 1].from > set->from)
        at--;
    memmove(&powers->sets[at + 1], &powers->sets[at], (powers->count - at) * sizeof *powers->sets);
    powers->sets[at] = *set;
    powers->count++;
    return at + 1 == powers->count;
}

struct tc_powers *tc_powers_new(const struct tc_cluster *cluster, const struct tc_keyring *keys)
{
    struct tc_power_set first = {0};
    struct tc_powers *powers = calloc(1, sizeof *powers);
    if (!powers)
        return NULL;
    powers->n = cluster->n;
    powers->keys = keys;
    powers->sources = calloc(cluster->n, sizeof *powers->sources);
    for (uint32_t i = 0; i < cluster->n; i++) {
        first.of[i] = cluster->powers[i];
        first.total += cluster->powers[i];
    }
    if (!powers->sources || (first.total > 0 && !insert_set(powers, &first))) {
        tc_powers_free(powers);
        return NULL;
    }
    powers->assumed = first.total > 0;
    return powers;
}

bool tc_powers_weigh(const struct tc_protocol *protocol, const struct tc_cluster *cluster)
{
    bool has_powers = protocol->votes_weigh;
    for (uint32_t i = 0; protocol->has_stated_powers && i < cluster->n; i++)
        has_powers |= cluster->powers[i] > 0;
    return has_powers;
}

/* One vote for each member of the cluster's only group. */
static bool insert_group(struct tc_powers *powers, const struct tc_cluster *cluster)
{
    struct tc_power_set set = {.total = tc_group_size(cluster)};
    for (uint32_t i = 0; i < cluster->n; i++)
        set.of[i] = tc_group_counts(cluster, i);
    return insert_set(powers, &set);
}

int tc_powers_open(const struct tc_protocol *protocol, const struct tc_cluster *cluster, const struct tc_keyring *keys,
                   struct tc_powers **out)
{
    const bool has_weights = tc_powers_weigh(protocol, cluster), has_powers = has_weights || cluster->group > 0;
    struct tc_powers *powers = *out = has_powers ? tc_powers_new(cluster, keys) : NULL;
    if (!powers)
        return has_powers ? TC_EMEMORY : 0;
    if (protocol->has_stated_powers)
        powers->assumed = false;
    powers->cluster = cluster;
    powers->by_epoch = protocol->has_epochs ? protocol : NULL;
    if (!has_weights)
        return insert_group(powers, cluster) ? 0 : TC_EMEMORY;
    const bool is_stated = protocol->members && !protocol->has_epochs && powers->count == 0;
    const struct tc_power_set *first =
        is_stated ? protocol->members(protocol, cluster, &(struct tc_statement){.has_epoch = true}) : NULL;
    return !first || insert_set(powers, first) ? 0 : TC_EMEMORY;
}

void tc_powers_free(struct tc_powers *powers)
{
    if (!powers)
        return;
    free(powers->sources);
    free(powers->sets);
    free(powers);
}

static bool has_known_replicas(const struct tc_powers *powers, const struct tc_power_set *set)
{
    bool all = true;
    for (uint32_t i = 0; powers->keys && i < powers->n; i++)
        all &= tc_keyring_public(powers->keys, i) != NULL;
    return all || tc_powers_outside(set) == 0;
}

/* Adds a complete set, unless it equals the set in force. True: it is now the newest. */
static bool add_reported_set(struct tc_powers *powers, const struct tc_power_set *set)
{
    if (!has_known_replicas(powers, set))
        return false;
    if (powers->assumed)
        powers->count = 0;
    powers->assumed = false;
    for (size_t i = powers->count; i > 0; i--) {
        const struct tc_power_set *known = &powers->sets[i - 1];
        if (known->from > set->from)
            continue;
        if (known->from == set->from || (known->total == set->total && memcmp(known->of, set->of, sizeof set->of) == 0))
            return false;
        break;
    }
    return insert_set(powers, set);
}

bool tc_powers_tell(struct tc_powers *powers, const struct tc_observation *observation)
{
    if (observation->node >= powers->n || observation->member.count == 0)
        return false;
    struct reported_set *reported = &powers->sources[observation->node];
    if (observation->member.index == 0)
        *reported = (struct reported_set){.set = {.from = observation->member.sequence}};
    const uint64_t power = observation->member.power;
    reported->broken |= observation->member.index != reported->next ||
                        observation->member.sequence != reported->set.from ||
                        power > TC_POWER_MAX - reported->set.total;
    if (reported->broken)
        return false;
    reported->next++;
    reported->set.total += power;
    uint16_t node = observation->member.node;
    if (node == TC_NODE_NONE && powers->keys) /* its key may have been learnt after this was recorded */
        node = tc_keyring_find(powers->keys, powers->n, observation->member.public_key);
    if (node < powers->n)
        reported->set.of[node] += power;
    return reported->next == observation->member.count && reported->set.total > 0 &&
           add_reported_set(powers, &reported->set);
}

const struct tc_power_set *tc_powers_at(const struct tc_powers *powers, uint64_t sequence)
{
    if (powers->by_epoch)
        return tc_powers_of(powers, &(struct tc_statement){.has_sequence = true, .sequence = sequence});
    if (powers->count == 0)
        return NULL;
    size_t low = 0, high = powers->count; /* the last set with from <= sequence is in [low, high) */
    while (high - low > 1) {
        const size_t middle = low + (high - low) / 2;
        if (powers->sets[middle].from <= sequence)
            low = middle;
        else
            high = middle;
    }
    return &powers->sets[low];
}

const struct tc_power_set *tc_powers_of(const struct tc_powers *powers, const struct tc_statement *s)
{
    if (powers->by_epoch)
        return powers->by_epoch->members(powers->by_epoch, powers->cluster, s);
    return s->has_sequence || powers->count == 1 ? tc_powers_at(powers, s->sequence) : NULL;
}

bool tc_powers_told(const struct tc_powers *powers, uint64_t sequence)
{
    if (powers->by_epoch)
        return tc_powers_at(powers, sequence) != NULL;
    return powers->count > 0 && !powers->assumed && powers->sets[0].from <= sequence;
}

uint64_t tc_powers_sum(const struct tc_power_set *set, const struct tc_nodeset *nodes)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < TC_REPLICAS_MAX; i++)
        sum += tc_nodeset_has(nodes, i) ? set->of[i] : 0;
    return sum;
}

uint64_t tc_powers_outside(const struct tc_power_set *set)
{
    uint64_t outside = set->total;
    for (uint32_t i = 0; i < TC_REPLICAS_MAX; i++)
        outside -= set->of[i];
    return outside;
}

uint64_t tc_powers_unit(const struct tc_power_set *set, uint32_t n)
{
    uint64_t unit = 0;
    for (uint32_t i = 0; set && i < n; i++)
        for (uint64_t other = set->of[i]; other > 0;) {
            const uint64_t rest = unit % other;
            unit = other;
            other = rest;
        }
    return set ? unit : 1;
}

static uint32_t count_replicas(const struct tc_nodeset *nodes, uint32_t n)
{
    uint32_t count = 0;
    for (uint32_t first = 0; first < n && first < TC_NODES_MAX; first += 64) {
        const uint64_t word = nodes->words[first / 64];
        count += tc_bits_count(n - first < 64 ? word & ((UINT64_C(1) << (n - first)) - 1) : word);
    }
    return count;
}

/* Every group must tolerate its own faulty members. */
static enum tc_bound find_groups_bound(const struct tc_protocol_env *env, const struct tc_nodeset *faulty,
                                       uint64_t sequence)
{
    const struct tc_cluster *cluster = env->cluster;
    const struct tc_power_set *set = env->powers ? tc_powers_at(env->powers, sequence) : NULL;
    const uint32_t last = cluster->group ? cluster->group : cluster->group_count;
    for (uint32_t group = tc_group_chosen(cluster); group <= last; group++) {
        const struct tc_nodeset members = tc_group_members(cluster, group),
                                within = tc_group_within(cluster, group, faulty);
        if (tc_nodeset_empty(&within))
            continue;
        if (env->powers && !set)
            return TC_BOUND_UNKNOWN;
        const bool weighs = set && (cluster->group == 0 || tc_powers_weigh(env->protocol, cluster));
        if (weighs ? 3 * tc_powers_sum(set, &within) >= tc_powers_sum(set, &members)
                   : tc_nodeset_count(&within) > tc_group_bearable(cluster, group))
            return TC_BOUND_BEYOND;
    }
    return TC_BOUND_WITHIN;
}

static enum tc_bound find_bound(const struct tc_protocol_env *env, const struct tc_nodeset *faulty, uint64_t sequence)
{
    if (env->cluster->group_count > 0)
        return find_groups_bound(env, faulty, sequence);
    const uint32_t count = count_replicas(faulty, env->powers ? env->cluster->n : tc_cluster_voters(env->cluster));
    if (!env->powers)
        return count <= tc_protocol_bearable(env->cluster) ? TC_BOUND_WITHIN : TC_BOUND_BEYOND;
    const struct tc_power_set *set = tc_powers_at(env->powers, sequence);
    if (count == 0)
        return TC_BOUND_WITHIN;
    if (!set)
        return TC_BOUND_UNKNOWN;
    return 3 * tc_powers_sum(set, faulty) < set->total ? TC_BOUND_WITHIN : TC_BOUND_BEYOND;
}

enum tc_bound tc_bound_of(const struct tc_protocol_env *env, const struct tc_nodeset *faulty, uint64_t sequence)
{
    const bool may_change = sequence == TC_SEQUENCE_LATEST && env->powers && env->powers->by_epoch;
    if (may_change && find_bound(env, faulty, TC_SEQUENCE_COMING) == TC_BOUND_BEYOND)
        return TC_BOUND_BEYOND;
    return find_bound(env, faulty, sequence);
}

uint64_t tc_powers_needed(const struct tc_protocol *protocol, const struct tc_power_set *set, enum tc_kind kind,
                          enum tc_phase phase)
{
    return protocol->quorum_power ? protocol->quorum_power(protocol, set->total, tc_kind_counted(kind), phase)
                                  : 2 * set->total / 3 + 1;
}

/* `set` NULL: every replica has one vote. */
static bool is_quorum_in(const struct tc_protocol *protocol, const struct tc_cluster *cluster,
                         const struct tc_power_set *set, const struct tc_nodeset *signers, enum tc_kind kind,
                         enum tc_phase phase)
{
    if (set)
        return tc_powers_sum(set, signers) >= tc_powers_needed(protocol, set, kind, phase);
    return count_replicas(signers, tc_cluster_voters(cluster)) >= tc_protocol_quorum_of(protocol, cluster, kind, phase);
}

bool tc_is_quorum_of(const struct tc_protocol *protocol, const struct tc_protocol_env *env,
                     const struct tc_nodeset *signers, enum tc_kind kind, enum tc_phase phase, uint64_t sequence)
{
    const struct tc_power_set *set = env->powers ? tc_powers_at(env->powers, sequence) : NULL;
    return is_quorum_in(protocol, env->cluster, set, signers, kind, phase);
}

bool tc_is_quorum_for(const struct tc_protocol *protocol, const struct tc_protocol_env *env,
                      const struct tc_nodeset *signers, const struct tc_statement *what)
{
    const struct tc_power_set *set = env->powers ? tc_powers_of(env->powers, what) : NULL;
    return is_quorum_in(protocol, env->cluster, set, signers, what->kind, what->phase);
}

bool tc_is_quorum(const struct tc_protocol *protocol, const struct tc_protocol_env *env,
                  const struct tc_nodeset *signers, uint64_t sequence)
{
    return tc_is_quorum_of(protocol, env, signers, TC_KIND_OTHER, TC_PHASE_NONE, sequence);
}
