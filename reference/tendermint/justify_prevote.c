/* Prevotes for a block (algorithm 1, lines 22 to 32). The round's proposer must have proposed the block, and the lock
 * must allow it. */
#include "justify_parts.h"

const struct tc_ballot_key *tc_tendermint_justify_lock(const struct tc_ballot_slot *h, uint16_t replica, uint64_t round)
{
    const struct tc_ballot_key *lock = NULL;
    for (const struct justify_said *s = justify_height(h)->of[replica].said; s; s = s->older)
        if (s->key.step == JUSTIFY_PRECOMMIT && s->key.value.state == TC_VALUE_BYTES && s->key.view < round &&
            (!lock || s->key.view > lock->view))
            lock = &s->key;
    return lock;
}

/* ---- what was proposed ---- */

/* Whether the replica was offered this proposal by the proposer of the round. */
static bool is_offered(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                       const struct tc_ballot *proposal)
{
    const uint16_t proposer = tc_tendermint_justify_proposer(j, h->number, proposal->key.view);
    if (justify_has(&proposal->strange, replica) && !tc_tendermint_justify_knows_all(j, h->number))
        return true;
    return proposer == TC_NODE_NONE ? justify_count(&proposal->offered[replica]) > 0
                                    : justify_has(&proposal->offered[replica], proposer);
}

static bool is_about(const struct tc_ballot *proposal, const struct justify_said *s)
{
    return tc_values_equal(&proposal->key.value, &s->key.value) ||
           (s->parts.state == TC_VALUE_BYTES && tc_values_equal(&proposal->key.value, &s->parts));
}

/* Whether the replica may have proposed the block itself. Its proposal need not have reached any peer. */
static bool may_have_proposed(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                              const struct justify_said *s)
{
    const uint16_t proposer = tc_tendermint_justify_proposer(j, h->number, s->key.view);
    const struct justify_set senders = tc_ballots_sent(h, JUSTIFY_PROPOSAL, s->key.view, NULL);
    const struct justify_set of_block = tc_ballots_sent(h, JUSTIFY_PROPOSAL, s->key.view, &s->key.value);
    if (justify_has(&senders, replica))
        return justify_has(&of_block, replica);
    return proposer == TC_NODE_NONE ? justify_count(&senders) == 0 : proposer == replica;
}

/* ---- locks ---- */

/* Whether the replica can have had a majority of prevotes that counts against its lock: for this block, or for any
 * other value if `any`. */
static bool is_outvoted(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                        const struct tc_ballot_key *lock, const struct justify_said *s, bool any)
{
    for (const struct tc_ballot *b = h->newest; b; b = b->older) {
        if (b->key.step != JUSTIFY_PREVOTE || b->key.view < lock->view || b->key.view > s->key.view)
            continue;
        if ((any ? !tc_values_equal(&b->key.value, &lock->value) : tc_values_equal(&b->key.value, &s->key.value)) &&
            tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, b->key.view, &b->key.value,
                                             b->key.view < s->key.view))
            return true;
    }
    return false;
}

bool tc_tendermint_justify_may_have_locked(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                           uint16_t replica, const struct tc_value *value,
                                           const struct tc_ballot_key *after, uint64_t before)
{
    for (const struct tc_ballot *b = h->newest; b; b = b->older) {
        if (b->key.step != JUSTIFY_PREVOTE || b->key.view >= before || (after && b->key.view <= after->view) ||
            !tc_values_equal(&b->key.value, value))
            continue;
        const struct justify_set seen = tc_ballots_sent(h, JUSTIFY_PRECOMMIT, b->key.view, NULL);
        if (!justify_has(&seen, replica) &&
            tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, b->key.view, &b->key.value, true))
            return true;
    }
    return false;
}

/* ---- the two rules ---- */

static struct justify_verdict judge_lock(const struct tc_ballot_key *lock, bool is_free)
{
    return is_free || !lock ? (struct justify_verdict){JUSTIFY_ALLOWED, 0}
                            : (struct justify_verdict){JUSTIFY_LOCKED, (int64_t)lock->view};
}

/* As the paper has it: the proof of lock that the proposal names must be there, and no older than the lock. */
static struct justify_verdict judge_proposal(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                             uint16_t replica, const struct tc_ballot_key *lock,
                                             const struct justify_said *s, int64_t pol_round)
{
    const bool is_free = !lock || tc_values_equal(&lock->value, &s->key.value) ||
                         tc_tendermint_justify_may_have_locked(j, h, replica, &s->key.value, lock, s->key.view);
    if (pol_round == JUSTIFY_NO_POL)
        return judge_lock(lock, is_free);
    if (pol_round < 0 || (uint64_t)pol_round >= s->key.view ||
        !tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, (uint64_t)pol_round, &s->key.value, true))
        return (struct justify_verdict){JUSTIFY_PREVOTE_UNPROVED, pol_round};
    return judge_lock(lock, is_free || lock->view <= (uint64_t)pol_round);
}

static struct justify_verdict judge_by_paper(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                             uint16_t replica, const struct justify_said *s)
{
    const struct tc_ballot_key *lock = tc_tendermint_justify_lock(h, replica, s->key.view);
    struct justify_verdict verdict = {JUSTIFY_UNPROPOSED, 0};
    for (const struct tc_ballot *b = NULL; (b = tc_ballots_next(h, b, JUSTIFY_PROPOSAL, s->key.view));) {
        if (!is_about(b, s) || !is_offered(j, h, replica, b))
            continue;
        verdict = judge_proposal(j, h, replica, lock, s, justify_pol_round(&b->key));
        if (verdict.rule == JUSTIFY_ALLOWED)
            return verdict;
    }
    if (!may_have_proposed(j, h, replica, s))
        return verdict;
    return judge_lock(lock, !lock || tc_values_equal(&lock->value, &s->key.value) ||
                                is_outvoted(j, h, replica, lock, s, false));
}

static bool has_block(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                      const struct justify_said *s)
{
    for (const struct tc_ballot *b = NULL; (b = tc_ballots_next(h, b, JUSTIFY_PROPOSAL, s->key.view));)
        if (is_about(b, s) && is_offered(j, h, replica, b))
            return true;
    return may_have_proposed(j, h, replica, s);
}

/* A majority of prevotes in the same round tells CometBFT which block to fetch, and it prevotes that one. */
static bool was_told(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                     const struct justify_said *s)
{
    return j->rules.is_released &&
           tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, s->key.view, &s->key.value, false);
}

static struct justify_verdict judge_by_release(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                               uint16_t replica, const struct justify_said *s)
{
    const struct tc_ballot_key *lock = tc_tendermint_justify_lock(h, replica, s->key.view);
    if ((lock && tc_values_equal(&lock->value, &s->key.value)) ||
        tc_tendermint_justify_may_have_locked(j, h, replica, &s->key.value, NULL, s->key.view))
        return judge_lock(lock, true);
    if (!has_block(j, h, replica, s))
        return (struct justify_verdict){JUSTIFY_UNPROPOSED, 0};
    return judge_lock(lock, !lock || is_outvoted(j, h, replica, lock, s, true));
}

struct justify_verdict tc_tendermint_justify_prevote(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                                     uint16_t replica, const struct justify_said *s)
{
    const enum tc_tendermint_locking locking = j->replicas[replica].locking;
    if (was_told(j, h, replica, s))
        return (struct justify_verdict){JUSTIFY_ALLOWED, 0};
    if (locking == TC_TENDERMINT_LOCKS_RELEASED)
        return judge_by_release(j, h, replica, s);
    const struct justify_verdict verdict = judge_by_paper(j, h, replica, s);
    return locking == TC_TENDERMINT_LOCKS_PAPER || verdict.rule == JUSTIFY_ALLOWED ? verdict
                                                                                   : judge_by_release(j, h, replica, s);
}

/* ---- prevotes that were not seen ---- */

/* Whether the block can have had a majority of prevotes in an earlier round, and so can be the replica's lock. Its own
 * prevote there counts unexamined, which keeps the cost linear. */
static bool had_majority(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                         const struct tc_ballot_key *prevote)
{
    for (const struct tc_ballot *b = h->newest; b; b = b->older) {
        if (b->key.step != JUSTIFY_PREVOTE || b->key.view >= prevote->view ||
            !tc_values_equal(&b->key.value, &prevote->value))
            continue;
        struct justify_set votes = b->offered[replica];
        justify_add(&votes, replica);
        if (tc_tendermint_justify_exceeds(j, h->number, &votes, 2))
            return true;
    }
    return false;
}

/* The second name of the block is taken from the statements of the other replicas. */
bool tc_tendermint_justify_can_prevote(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                                       const struct tc_ballot_key *prevote)
{
    struct justify_said own = {.key = *prevote};
    if (has_block(j, h, replica, &own) || was_told(j, h, replica, &own) ||
        (j->replicas[replica].locking != TC_TENDERMINT_LOCKS_PAPER && had_majority(j, h, replica, prevote)))
        return true;
    for (uint32_t i = 0; i < j->n; i++)
        for (const struct justify_said *s = justify_height(h)->of[i].said; s; s = s->older) {
            if (s->parts.state != TC_VALUE_BYTES || !tc_values_equal(&s->key.value, &prevote->value) ||
                tc_values_equal(&s->parts, &own.parts))
                continue;
            own.parts = s->parts;
            if (has_block(j, h, replica, &own))
                return true;
        }
    return false;
}
