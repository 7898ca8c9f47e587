/* The proposals and votes of the present height, by round, and what they amount to. */
#include "replica_internal.h"

#include <stdlib.h>
#include <string.h>

/* ---- rounds ---- */

static void clear_round(struct round *round)
{
    while (round->proposals) {
        struct proposal *proposal = round->proposals;
        round->proposals = proposal->next;
        free(proposal->packed);
        free(proposal);
    }
    free(round->votes);
    *round = (struct round){0};
}

void tc_tendermint_rounds_clear(struct tendermint *r)
{
    for (uint32_t i = 0; i < ROUND_SLOTS; i++)
        if (r->rounds[i].used)
            clear_round(&r->rounds[i]);
}

struct round *tc_tendermint_round_find(struct tendermint *r, uint32_t number)
{
    struct round *round = &r->rounds[number % ROUNDS_KEPT];
    for (uint32_t i = ROUNDS_KEPT; i < ROUND_SLOTS && !(round->used && round->number == number); i++)
        round = &r->rounds[i];
    return round->used && round->number == number ? round : NULL;
}

static bool is_past(const struct tendermint *r, uint32_t number)
{
    return number + ROUNDS_KEPT / 2 <= r->base.view;
}

/* Whether a round in the past is needed: that of the valid block, with its proposal and prevotes, or the one that the
 * present proposal names as its proof. */
static bool is_needed(struct tendermint *r, uint32_t number)
{
    const struct round *now = tc_tendermint_round_find(r, tc_tendermint_round(r));
    return (int32_t)number == r->valid.round || (now && now->proposals && (int32_t)number == now->proposals->pol_round);
}

/* Room for a round that is needed; there is as much as can be. */
static struct round *free_slot(struct tendermint *r)
{
    struct round *slot = &r->rounds[ROUNDS_KEPT];
    while (slot + 1 < r->rounds + ROUND_SLOTS && slot->used && is_needed(r, slot->number))
        slot++;
    clear_round(slot);
    return slot;
}

/* Empties the slot for a round, if what it holds lies far in the past, or comes later: a faulty replica may name any
 * round in the future. */
static bool make_room(struct tendermint *r, struct round *slot, uint32_t number)
{
    if (!slot->used)
        return true;
    if (!is_past(r, slot->number) && (slot->number <= r->base.view || number > slot->number))
        return false;
    if (is_past(r, slot->number) && is_needed(r, slot->number)) {
        *free_slot(r) = *slot;
        *slot = (struct round){0};
    }
    clear_round(slot);
    return true;
}

struct round *tc_tendermint_round_open(struct tendermint *r, uint32_t number)
{
    struct round *round = tc_tendermint_round_find(r, number);
    if (round || number > ROUND_MAX || (is_past(r, number) && !is_needed(r, number)))
        return round;
    round = is_past(r, number) ? free_slot(r) : &r->rounds[number % ROUNDS_KEPT];
    if (!make_room(r, round, number))
        return NULL;
    round->votes = tc_replica_alloc(&r->base, (size_t)2 * r->base.n * sizeof *round->votes);
    if (!round->votes)
        return NULL;
    round->used = true;
    round->number = number;
    return round;
}

/* ---- proposals ---- */

static struct proposal *find_in_round(const struct round *round, const uint8_t *block_id)
{
    struct proposal *proposal = round->proposals;
    while (proposal && block_id && !tc_digest_same(proposal->block_id, block_id))
        proposal = proposal->next;
    return proposal;
}

struct proposal *tc_tendermint_proposal_find(struct tendermint *r, const struct round *in, const uint8_t *block_id)
{
    if (in)
        return find_in_round(in, block_id);
    for (uint32_t i = 0; i < ROUND_SLOTS; i++) {
        struct proposal *proposal = r->rounds[i].used ? find_in_round(&r->rounds[i], block_id) : NULL;
        if (proposal)
            return proposal;
    }
    return NULL;
}

struct proposal *tc_tendermint_proposal_add(struct tendermint *r, uint32_t round, int32_t pol_round,
                                            const uint8_t *block_id, const Wire__Envelope *envelope)
{
    struct round *in = tc_tendermint_round_open(r, round);
    if (!in || in->proposal_count == PROPOSALS_ROUND_MAX)
        return NULL;
    struct proposal *proposal = tc_replica_alloc(&r->base, sizeof *proposal);
    if (!proposal || !tc_replica_keep_packed(&r->base, envelope, &proposal->packed, &proposal->packed_len)) {
        free(proposal);
        return NULL;
    }
    proposal->pol_round = pol_round;
    memcpy(proposal->block_id, block_id, TC_VALUE_SIZE);
    struct proposal **end = &in->proposals;
    while (*end)
        end = &(*end)->next;
    *end = proposal;
    in->proposal_count++;
    return proposal;
}

/* ---- counting ---- */

struct vote_pair *tc_tendermint_votes_of(const struct tendermint *r, const struct round *round, uint32_t type)
{
    return round->votes + (type == TENDERMINT__TYPE__PRECOMMIT ? r->base.n : 0);
}

static bool matches(const struct vote *vote, enum vote_state state, const uint8_t *block_id)
{
    if (vote->state == VOTE_NONE || state == VOTE_ANY)
        return vote->state != VOTE_NONE;
    return vote->state == state && (state == VOTE_NIL || tc_digest_same(vote->block_id, block_id));
}

/* Seeded bugs: one vote for a block too few. */
static bool is_nearly_quorum(const struct tendermint *r, uint32_t type, enum vote_state state,
                             const struct tc_nodeset *voters)
{
    const int bug = type == TENDERMINT__TYPE__PREVOTE ? TC_BUG_PREPARE_QUORUM : TC_BUG_COMMIT_QUORUM;
    return tc_tendermint_bug(r, bug) && state == VOTE_BLOCK && tc_nodeset_count(voters) + 1 >= r->base.quorum;
}

bool tc_tendermint_has_quorum(const struct tendermint *r, const struct round *round, uint32_t type,
                              enum vote_state state, const uint8_t *block_id)
{
    struct tc_nodeset voters = {{0}};
    const struct vote_pair *votes = tc_tendermint_votes_of(r, round, type);
    for (uint32_t i = 0; i < r->base.n; i++)
        if (matches(&votes[i].items[0], state, block_id) || matches(&votes[i].items[1], state, block_id))
            tc_nodeset_add(&voters, i);
    return tc_tendermint_is_quorum(r, &r->powers, &voters) || is_nearly_quorum(r, type, state, &voters);
}

const uint8_t *tc_tendermint_chosen(const struct tendermint *r, const struct round *round, uint32_t type)
{
    const struct vote_pair *votes = tc_tendermint_votes_of(r, round, type);
    for (uint32_t i = 0; i < r->base.n; i++)
        for (uint32_t k = 0; k < 2; k++) {
            const struct vote *vote = &votes[i].items[k];
            const bool is_new =
                vote->state == VOTE_BLOCK && (i == 0 || !matches(&votes[i - 1].items[0], VOTE_BLOCK, vote->block_id));
            if (is_new && tc_tendermint_has_quorum(r, round, type, VOTE_BLOCK, vote->block_id))
                return vote->block_id;
        }
    return NULL;
}

bool tc_tendermint_is_joined(struct tendermint *r, const struct round *round)
{
    struct tc_nodeset senders = {{0}};
    if (round->proposals)
        tc_nodeset_add(&senders, tc_tendermint_proposer(r, r->height, round->number));
    for (uint32_t i = 0; i < r->base.n; i++)
        if (round->votes[i].items[0].state != VOTE_NONE || round->votes[r->base.n + i].items[0].state != VOTE_NONE)
            tc_nodeset_add(&senders, i);
    if (tc_tendermint_bug(r, TC_BUG_ROUND_JOINED))
        return tc_nodeset_count(&senders) > 0;
    return tc_tendermint_has_correct(r, &senders);
}
