/* The order of proposers. Each validator proposes in proportion to its power, and a failed round passes the turn on as
 * a height does. So while the powers stay the same, the proposer depends on height + round, and the order repeats.
 *
 * It is learnt from the run rather than computed, because it depends on every change of power since genesis. It counts
 * as known once all turns of one period are, and each validator has as many of them as its power demands: the
 * priorities that select the proposer are then what they were at its beginning. So it holds from there on, but not for
 * the first turns after a change of power, which make up for what was before. */
#include "justify_parts.h"

/* Starts anew if other powers are in force at the height. */
static void select_powers(struct tc_justifier *j, uint64_t height)
{
    struct justify_turns *t = &j->turns;
    const struct tc_power_set *powers = j->env.powers ? tc_powers_at(j->env.powers, height) : NULL;
    const uint64_t from = powers ? powers->from : 0, total = powers ? powers->total : j->n;
    if (t->total == total && t->from == from)
        return;
    const uint64_t unit = tc_powers_unit(powers, j->n);
    const uint64_t period = unit ? total / unit : 0;
    *t = (struct justify_turns){.from = from, .total = total};
    t->period = period <= JUSTIFY_TURNS_MAX && tc_tendermint_justify_knows_all(j, height) ? (uint32_t)period : 0;
}

/* A period with gaps is given up, and the next one begins. */
static void learn_turn(struct justify_turns *t, uint64_t turn, uint16_t proposer)
{
    if (t->is_complete && turn < t->first)
        return;
    if (!t->is_complete && (t->known == 0 || turn - t->first >= t->period)) {
        memset(t->of, 0xff, sizeof t->of); /* TC_NODE_NONE */
        t->known = 0;
        t->first = turn;
    }
    uint16_t *known = &t->of[turn % t->period];
    t->known += *known == TC_NODE_NONE;
    t->is_broken |= *known != TC_NODE_NONE && *known != proposer;
    *known = proposer;
}

/* A new block that a majority precommitted was accepted by correct validators, so its proposer had the turn. */
static uint16_t find_accepted(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                              const struct tc_ballot *proposal)
{
    const struct justify_set voters = tc_ballots_sent(h, JUSTIFY_PRECOMMIT, proposal->key.view, &proposal->key.value);
    if (justify_count(&proposal->sent) != 1 || !tc_tendermint_justify_exceeds(j, h->number, &voters, 2))
        return TC_NODE_NONE;
    uint16_t signer = 0;
    while (!justify_has(&proposal->sent, signer))
        signer++;
    return signer;
}

static uint32_t count_turns(const struct justify_turns *t, uint16_t proposer)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < t->period; i++)
        count += t->of[i] == proposer;
    return count;
}

static bool has_fair_shares(const struct tc_justifier *j, uint64_t height)
{
    const struct tc_power_set *powers = j->env.powers ? tc_powers_at(j->env.powers, height) : NULL;
    const uint64_t unit = tc_powers_unit(powers, j->n);
    bool fair = true;
    for (uint16_t i = 0; i < j->n; i++)
        fair &= count_turns(&j->turns, i) == (powers ? powers->of[i] / unit : 1);
    return fair;
}

void tc_tendermint_justify_learn(struct tc_justifier *j, const struct tc_ballot_slot *h)
{
    select_powers(j, h->number);
    struct justify_turns *t = &j->turns;
    if (t->period == 0 || t->is_broken)
        return;
    for (const struct tc_ballot *b = h->newest; b; b = b->older) {
        const bool is_new = b->key.step == JUSTIFY_PROPOSAL && b->key.value.state == TC_VALUE_BYTES &&
                            justify_pol_round(&b->key) == JUSTIFY_NO_POL;
        const uint16_t proposer = is_new ? find_accepted(j, h, b) : TC_NODE_NONE;
        if (proposer != TC_NODE_NONE)
            learn_turn(t, h->number + b->key.view, proposer);
    }
    if (t->known == t->period && !t->is_complete)
        t->is_complete = has_fair_shares(j, h->number);
}

uint16_t tc_tendermint_justify_proposer(const struct tc_justifier *j, uint64_t height, uint64_t round)
{
    const struct justify_turns *t = &j->turns;
    const struct tc_power_set *powers = j->env.powers ? tc_powers_at(j->env.powers, height) : NULL;
    if (j->rules.proposer)
        return j->rules.proposer(&j->env, powers, height, round);
    const bool is_same = t->from == (powers ? powers->from : 0) && t->total == (powers ? powers->total : j->n);
    const bool is_known = is_same && t->is_complete && !t->is_broken && height + round >= t->first;
    return is_known ? t->of[(height + round) % t->period] : TC_NODE_NONE;
}
