/* Declarations that the strategies share. Only files in this folder include this header.
 *
 *  - base.c: traitors, memory, common mutations
 *  - copies.c: second copies of traitors
 *  - partition.c: random partitions
 *  - round.c: rounds of messages
 *  - random.c, byzzfuzz.c, …: one strategy each */
#ifndef TC_ADVERSARY_BASE_H
#define TC_ADVERSARY_BASE_H

#include "adversary.h"
#include "injectors/mutate/mutate.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/random.h"

/* The strategies, for the table. */
extern const struct tc_adversary_class tc_adversary_random, tc_adversary_byzzfuzz, tc_adversary_strategic,
    tc_adversary_twins, tc_adversary_performance, tc_adversary_stress, tc_adversary_stages;

/* Handles one call; self is the strategy's struct. After the attack only actions on the traitors' own messages take
 * effect. */
typedef int tc_adversary_act_fn(void *self, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err);

/* First member of every strategy's struct. */
struct tc_adversary_base {
    struct tc_adversary_config config;
    tc_adversary_act_fn *act;
    struct tc_handler handler;
    struct tc_mutator mutator;
    struct tc_memory *delivered;
    struct tc_nodeset traitors; /* as many replicas as the ledger and f allow; perhaps also a client */
    uint16_t traitor;           /* the first of them */
    uint32_t n;
};

/* A strategy's struct of `size` bytes, zeroed behind its base. The seed determines the traitors. NULL: no memory. */
void *tc_adversary_new(size_t size, const struct tc_adversary_config *config, const char *name,
                       tc_adversary_act_fn *act);
void tc_adversary_deinit(struct tc_adversary_base *base);
/* tc_adversary_class.destroy for a strategy that owns nothing but its base. Accepts NULL. */
void tc_adversary_destroy(struct tc_adversary *adversary);

/* Whether this replica can be a traitor beside the others. Where votes have weights, it must vote, and together they
 * must have less than a third of the power. */
bool tc_adversary_may_join(const struct tc_protocol_env *env, const struct tc_nodeset *traitors, uint32_t replica);

/* Whether the protocol has a type of message of one of these kinds (bit set of enum tc_kind). */
bool tc_adversary_has_rows(const struct tc_protocol *protocol, uint32_t kinds);

/* Whether the protocol's votes are of several phases. */
bool tc_adversary_has_phases(const struct tc_protocol *protocol);

/* Whether a leader keeps its view for many slots: a view begins with a message of its own. */
bool tc_adversary_has_stable_leader(const struct tc_protocol *protocol);

/* A random number below `bound`, determined by the seed, `what` and `which`. */
static inline uint64_t tc_adversary_draw(const struct tc_adversary_base *base, uint64_t what, uint64_t which,
                                         uint64_t bound)
{
    return tc_random_below(tc_random_mix(tc_random_mix(base->config.seed, what), which), bound);
}

/* A hash of the message, the same for all receivers of a broadcast. */
static inline uint64_t tc_adversary_hash_message(const struct tc_adversary_base *base, const struct tc_message *m)
{
    return tc_random_mix(tc_random_mix(base->config.seed, m->key), m->from);
}

/* A hash of the message, its receiver and its occurrence. */
static inline uint64_t tc_adversary_hash_delivery(const struct tc_adversary_base *base, const struct tc_message *m)
{
    return tc_random_mix(tc_adversary_hash_message(base, m), (uint64_t)m->to << 32 | m->occurrence);
}

static inline bool tc_adversary_is_traitor(const struct tc_adversary_base *base, uint16_t node)
{
    return tc_nodeset_has(&base->traitors, node);
}

/* True if a traitor sends this message in its own name on its own link. */
static inline bool tc_adversary_is_traitor_message(const struct tc_adversary_base *base, const struct tc_message *m)
{
    return m->decoded && m->sender == m->from && tc_adversary_is_traitor(base, m->from);
}

/* Set the verdict. `why` must be static. */
void tc_adversary_drop(struct tc_plan *plan, const char *why);
void tc_adversary_replace(struct tc_plan *plan, struct tc_slice frame, const char *why);

/* Adds an action to the plan; NULL if it is full. */
struct tc_op *tc_adversary_add_op(struct tc_plan *plan, enum tc_verb verb);

/* Sends an additional frame on a link. */
void tc_adversary_send(struct tc_plan *plan, uint16_t from, uint16_t to, struct tc_slice frame);

/* Replaces the message by a mutation of it, by one of `operators`, chosen by `hash`; false, and no verdict, if none
 * changes it. */
bool tc_adversary_mutate(struct tc_adversary_base *base, const struct tc_message *m, uint32_t operators, uint64_t hash,
                         struct tc_plan *plan);

/* Replays an earlier message of any replica to a receiver; `hash` chooses both. */
void tc_adversary_replay(struct tc_adversary_base *base, uint64_t hash, struct tc_plan *plan);

/* ---- partition.c ---- */

/* A uniformly random partition of `n` nodes (at most TC_REPLICAS_MAX) into two blocks or more, by Stam's urns: block[i]
 * is the number of node i's block. Returns the number of blocks; 1 if n < 2. */
uint32_t tc_partition_draw(uint64_t hash, uint32_t n, uint8_t *block);

/* ---- round.c ---- */

#define TC_ROUNDS_MAX 64

/* Assigns messages to rounds. A round is a slot and phase, numbered in the order in which they first appear, so that
 * pipelined slots are separate rounds. If votes have no phases, the round is 2·view + {propose, vote}, from the first
 * view seen. */
struct tc_rounds {
    uint64_t keys[TC_ROUNDS_MAX];
    uint32_t count;
    uint32_t seen; /* the last round that has a key; 0: none */
    uint64_t seen_key;
    uint32_t last[TC_NODES_MAX]; /* last round of each sender, which its messages without a slot belong to */
    bool has_first, without_phases;
    uint64_t first_view;
};

void tc_rounds_init(struct tc_rounds *rounds, const struct tc_protocol *protocol);

/* The message's round: 1, 2, …; TC_ROUNDS_MAX + 1 for all later ones. */
uint32_t tc_rounds_of(struct tc_rounds *rounds, const struct tc_message *message);

#endif
