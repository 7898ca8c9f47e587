/* Prevotes for a block (algorithm 1, lines 22 to 32). The round's proposer must have proposed the block, and the lock
 * must allow it. */
#include "justify_parts.h"

static const struct justify_rule unproposed = {"prevote-without-proposal", JUSTIFY_PAPER "lines 22, 28",
                                               "which the proposer did not propose to it"};
static const struct justify_rule unproved = {
    "prevote-without-proof-of-lock", JUSTIFY_PAPER "line 28",
    "though it was proposed with a proof of lock for which it had too few prevotes"};
static const struct justify_rule locked = {
    "prevote-against-lock", JUSTIFY_PAPER "lines 23, 29",
    "though it was locked on another block by its precommit, and had no later majority of prevotes"};

const struct justify_said *tc_tendermint_justify_lock(const struct justify_height *h, uint16_t replica, uint64_t round)
{
    const struct justify_said *lock = NULL;
    for (const struct justify_said *s = h->said[replica]; s; s = s->older)
        if (s->step == JUSTIFY_PRECOMMIT && s->value.state == TC_VALUE_BYTES && s->round < round &&
            (!lock || s->round > lock->round))
            lock = s;
    return lock;
}

/* ---- what was proposed ---- */

/* Whether the replica was offered this proposal by the proposer of the round. */
static bool is_offered(const struct tc_justifier *j, const struct justify_height *h, uint16_t replica,
                       const struct justify_ballot *proposal)
{
    const uint16_t proposer = tc_tendermint_justify_proposer(j, h->height, proposal->round);
    if (justify_has(&proposal->strange, replica) && !tc_tendermint_justify_knows_all(j, h->height))
        return true;
    return proposer == TC_NODE_NONE ? !justify_is_empty(&proposal->offered[replica])
                                    : justify_has(&proposal->offered[replica], proposer);
}

static bool is_about(const struct justify_ballot *proposal, const struct justify_said *s)
{
    return proposal->step == JUSTIFY_PROPOSAL && proposal->round == s->round &&
           (justify_same(&proposal->value, &s->value) ||
            (s->parts.state == TC_VALUE_BYTES && justify_same(&proposal->value, &s->parts)));
}

static bool did_another_propose(const struct justify_height *h, uint16_t replica, uint64_t round)
{
    struct justify_set senders = {{0}};
    for (const struct justify_ballot *b = tc_tendermint_justify_bucket(h, JUSTIFY_PROPOSAL, round); b; b = b->next)
        if (b->step == JUSTIFY_PROPOSAL && b->round == round && b->value.state == TC_VALUE_ABSENT)
            senders = b->sent;
    justify_drop(&senders, replica);
    return !justify_is_empty(&senders);
}

/* Whether the replica may have proposed the block itself. Its proposal need not have reached any peer. */
static bool may_have_proposed(const struct tc_justifier *j, const struct justify_height *h, uint16_t replica,
                              const struct justify_said *s)
{
    static const struct tc_value any = {.state = TC_VALUE_ABSENT};
    const uint16_t proposer = tc_tendermint_justify_proposer(j, h->height, s->round);
    if (tc_tendermint_justify_find_said(h, replica, JUSTIFY_PROPOSAL, s->round, &any))
        return tc_tendermint_justify_find_said(h, replica, JUSTIFY_PROPOSAL, s->round, &s->value) != NULL;
    return proposer == TC_NODE_NONE ? !did_another_propose(h, replica, s->round) : proposer == replica;
}

/* ---- locks ---- */

/* Whether the replica can have had a majority of prevotes that counts against its lock: for this block, or for any
 * other value if `any`. */
static bool is_outvoted(const struct tc_justifier *j, const struct justify_height *h, uint16_t replica,
                        const struct justify_said *lock, const struct justify_said *s, bool any)
{
    for (const struct justify_ballot *b = h->newest; b; b = b->older) {
        if (b->step != JUSTIFY_PREVOTE || b->value.state == TC_VALUE_ABSENT || b->round < lock->round ||
            b->round > s->round)
            continue;
        if ((any ? !justify_same(&b->value, &lock->value) : justify_same(&b->value, &s->value)) &&
            tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, b->round, &b->value, b->round < s->round))
            return true;
    }
    return false;
}

bool tc_tendermint_justify_may_have_locked(const struct tc_justifier *j, const struct justify_height *h,
                                           uint16_t replica, const struct tc_value *value,
                                           const struct justify_said *after, uint64_t before)
{
    static const struct tc_value any = {.state = TC_VALUE_ABSENT};
    for (const struct justify_ballot *b = h->newest; b; b = b->older)
        if (b->step == JUSTIFY_PREVOTE && b->round < before && (!after || b->round > after->round) &&
            justify_same(&b->value, value) &&
            !tc_tendermint_justify_find_said(h, replica, JUSTIFY_PRECOMMIT, b->round, &any) &&
            tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, b->round, &b->value, true))
            return true;
    return false;
}

/* ---- the two rules ---- */

/* As the paper has it: the proof of lock that the proposal names must be there, and no older than the lock. */
static const struct justify_rule *judge_proposal(const struct tc_justifier *j, const struct justify_height *h,
                                                 uint16_t replica, const struct justify_said *lock,
                                                 const struct justify_said *s, const struct justify_ballot *proposal)
{
    const bool is_free = !lock || justify_same(&lock->value, &s->value) ||
                         tc_tendermint_justify_may_have_locked(j, h, replica, &s->value, lock, s->round);
    if (proposal->pol_round == JUSTIFY_NO_POL)
        return is_free ? NULL : &locked;
    if (proposal->pol_round < 0 || (uint64_t)proposal->pol_round >= s->round ||
        !tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, (uint64_t)proposal->pol_round, &s->value,
                                          true))
        return &unproved;
    return is_free || lock->round <= (uint64_t)proposal->pol_round ? NULL : &locked;
}

static const struct justify_rule *judge_by_paper(const struct tc_justifier *j, const struct justify_height *h,
                                                 uint16_t replica, const struct justify_said *s)
{
    const struct justify_said *lock = tc_tendermint_justify_lock(h, replica, s->round);
    const struct justify_rule *broken = &unproposed;
    for (const struct justify_ballot *b = tc_tendermint_justify_bucket(h, JUSTIFY_PROPOSAL, s->round); b; b = b->next) {
        if (!is_about(b, s) || !is_offered(j, h, replica, b))
            continue;
        broken = judge_proposal(j, h, replica, lock, s, b);
        if (!broken)
            return NULL;
    }
    if (!may_have_proposed(j, h, replica, s))
        return broken;
    return !lock || justify_same(&lock->value, &s->value) || is_outvoted(j, h, replica, lock, s, false) ? NULL
                                                                                                        : &locked;
}

static bool has_block(const struct tc_justifier *j, const struct justify_height *h, uint16_t replica,
                      const struct justify_said *s)
{
    for (const struct justify_ballot *b = tc_tendermint_justify_bucket(h, JUSTIFY_PROPOSAL, s->round); b; b = b->next)
        if (is_about(b, s) && is_offered(j, h, replica, b))
            return true;
    return may_have_proposed(j, h, replica, s);
}

/* A majority of prevotes in the same round tells CometBFT which block to fetch, and it prevotes that one. */
static bool was_told(const struct tc_justifier *j, const struct justify_height *h, uint16_t replica,
                     const struct justify_said *s)
{
    return j->rules->is_released &&
           tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, s->round, &s->value, false);
}

static const struct justify_rule *judge_by_release(const struct tc_justifier *j, const struct justify_height *h,
                                                   uint16_t replica, const struct justify_said *s)
{
    const struct justify_said *lock = tc_tendermint_justify_lock(h, replica, s->round);
    if ((lock && justify_same(&lock->value, &s->value)) ||
        tc_tendermint_justify_may_have_locked(j, h, replica, &s->value, NULL, s->round))
        return NULL;
    if (!has_block(j, h, replica, s))
        return &unproposed;
    return !lock || is_outvoted(j, h, replica, lock, s, true) ? NULL : &locked;
}

const struct justify_rule *tc_tendermint_justify_prevote(const struct tc_justifier *j, const struct justify_height *h,
                                                         uint16_t replica, const struct justify_said *s)
{
    const enum tc_tendermint_locking locking = j->replicas[replica].locking;
    if (was_told(j, h, replica, s))
        return NULL;
    const struct justify_rule *broken =
        locking == TC_TENDERMINT_LOCKS_RELEASED ? NULL : judge_by_paper(j, h, replica, s);
    if (locking == TC_TENDERMINT_LOCKS_PAPER || (locking == TC_TENDERMINT_LOCKS_UNKNOWN && !broken))
        return broken;
    return judge_by_release(j, h, replica, s);
}
