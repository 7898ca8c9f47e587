/* What follows from the stored statements: the certificates that a replica can know, its lock, and decided blocks. */
#include "justify_parts.h"

/* ---- certificates ---- */

/* Whether the replica was offered the premise of this vote: the proposal, or the certificate of the phase before. */
static bool can_vote(const struct tc_justifier *j, uint16_t replica, const struct tc_ballot_key *vote)
{
    const bool is_first = vote->step == HOTSTUFF__TYPE__PREPARE_VOTE || vote->step == HOTSTUFF__TYPE__GENERIC_VOTE;
    const struct tc_ballot_key premise = justify_with_step(vote, is_first ? JUSTIFY_BLOCK : vote->step - 1);
    struct justify_set had;
    if (!is_first)
        return tc_hotstuff_justify_can_know(j, replica, &premise, &had);
    const struct tc_ballot *block = justify_find(j, &premise);
    return (block && justify_count(&block->offered[replica]) > 0) || justify_leader(j, vote->view) == replica;
}

/* A collector sends its own vote to itself, so that one is never seen. */
bool tc_hotstuff_justify_can_know(const struct tc_justifier *j, uint16_t replica, const struct tc_ballot_key *votes,
                                  struct justify_set *had)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->views, votes->view);
    const struct tc_ballot *ballot = slot ? tc_ballots_find(slot, votes) : NULL;
    *had = ballot ? ballot->offered[replica] : (struct justify_set){{0}};
    if (ballot && justify_has(&justify_data(ballot)->certified, replica))
        return true;
    const enum tc_own_vote own =
        slot ? tc_ballots_own_vote(slot, votes, replica, justify_has(&j->wiped, replica)) : TC_OWN_VOTE_UNSEEN;
    if (own == TC_OWN_VOTE_SEEN || (own == TC_OWN_VOTE_UNSEEN && can_vote(j, replica, votes)))
        justify_add(had, replica);
    return justify_count(had) >= j->quorum;
}

/* ---- chains ---- */

/* Finds the parent of a block; `parent` may be `block`. False: the block is not stored. */
static bool find_parent(const struct tc_justifier *j, const struct tc_ballot_key *block, struct tc_ballot_key *parent)
{
    const struct tc_ballot_key key = justify_with_step(block, JUSTIFY_BLOCK);
    const struct tc_ballot *ballot = key.tag > 0 ? justify_find(j, &key) : NULL;
    if (!ballot)
        return false;
    const struct justify_block *data = &justify_data(ballot)->block;
    *parent = (struct tc_ballot_key){
        .view = data->parent_view, .tag = key.tag - 1, .step = JUSTIFY_BLOCK, .value = data->parent};
    return true;
}

int tc_hotstuff_justify_extends(const struct tc_justifier *j, const struct tc_ballot_key *block,
                                const struct tc_ballot_key *ancestor)
{
    struct tc_ballot_key at = *block;
    while (at.tag > ancestor->tag)
        if (!find_parent(j, &at, &at))
            return -1;
    return justify_same(at.value.bytes, ancestor->value.bytes);
}

/* Chained: the grandparent, if the three blocks are of consecutive views (algorithm 3: direct parents); else NULL. */
static const struct tc_ballot_key *find_direct_grandparent(const struct tc_justifier *j,
                                                           const struct tc_ballot_key *block)
{
    struct tc_ballot_key at = *block;
    for (uint64_t i = 1; i <= 2; i++)
        if (!find_parent(j, &at, &at) || at.view + i != block->view)
            return NULL;
    const struct tc_ballot *grandparent = justify_find(j, &at);
    return grandparent ? &grandparent->key : NULL;
}

/* The latest vote that locks gives the highest lock. Votes are ordered by view, not by arrival, as links have different
 * latencies. */
const struct tc_ballot_key *tc_hotstuff_justify_lock(const struct tc_justifier *j, uint16_t replica, uint64_t view)
{
    const uint32_t type = j->chained ? HOTSTUFF__TYPE__GENERIC_VOTE : HOTSTUFF__TYPE__COMMIT_VOTE;
    for (uint64_t at = view; at-- > 0 && view - at < JUSTIFY_VIEWS;) {
        const struct tc_ballot_slot *slot = tc_ballots_slot(j->views, at);
        for (const struct tc_ballot *b = NULL; slot && (b = tc_ballots_next(slot, b, type, at));) {
            if (!justify_has(&b->sent, replica))
                continue;
            const struct tc_ballot_key *lock = j->chained ? find_direct_grandparent(j, &b->key) : &b->key;
            if (lock)
                return lock;
        }
    }
    return NULL;
}

/* Whether a certificate of these votes decides the block, as tc_hotstuff_justify_extends. Chained: the certified block
 * and its ancestors are all certified, and three of consecutive views decide the lowest. */
static int decides(const struct tc_justifier *j, const struct tc_ballot_key *votes, const struct tc_ballot_key *block)
{
    struct tc_ballot_key at = *votes;
    for (uint32_t links = 0; j->chained && links < 2;) {
        const uint64_t view = at.view;
        if (at.tag <= block->tag)
            return 0;
        if (!find_parent(j, &at, &at))
            return -1;
        links = at.view + 1 == view ? links + 1 : 0;
    }
    return tc_hotstuff_justify_extends(j, &at, block);
}

int tc_hotstuff_justify_is_decided(const struct tc_justifier *j, uint16_t replica, const struct tc_ballot_key *block)
{
    const uint32_t type = j->chained ? HOTSTUFF__TYPE__GENERIC_VOTE : HOTSTUFF__TYPE__COMMIT_VOTE;
    const uint64_t top = tc_ballots_top(j->views);
    struct justify_set had;
    int result = justify_find(j, block) ? 0 : -1;
    for (uint64_t i = 0; block->view <= top && i <= top - block->view; i++) {
        const struct tc_ballot_slot *slot = tc_ballots_slot(j->views, block->view + i);
        if (i == JUSTIFY_VIEWS)
            return -1;
        for (const struct tc_ballot *b = NULL; slot && (b = tc_ballots_next(slot, b, type, slot->number));) {
            if (b->key.tag < block->tag + (j->chained ? 2 : 0) ||
                !tc_hotstuff_justify_can_know(j, replica, &b->key, &had))
                continue;
            const int decided = decides(j, &b->key, block);
            if (decided > 0)
                return 1;
            result = decided < 0 ? -1 : result;
        }
        if (!tc_ballots_is_complete(j->views, block->view + i))
            result = -1;
    }
    return result;
}
