/* Majorities, weighed by the powers in force at a height. */
#include "justify_parts.h"

#include <inttypes.h>
#include <stdio.h>

static const struct tc_power_set *find_powers(const struct tc_justifier *j, uint64_t height)
{
    return j->env.powers ? tc_powers_at(j->env.powers, height) : NULL;
}

static struct tc_nodeset widen(const struct justify_set *set)
{
    struct tc_nodeset wide = {{0}};
    memcpy(wide.words, set->words, sizeof set->words);
    return wide;
}

bool tc_tendermint_justify_exceeds(const struct tc_justifier *j, uint64_t height, const struct justify_set *set,
                                   uint32_t thirds)
{
    const struct tc_power_set *powers = find_powers(j, height);
    if (!powers && thirds == 2)
        return justify_count(set) >= tc_protocol_quorum(j->rules.protocol, j->env.cluster);
    if (!powers)
        return 3 * justify_count(set) > thirds * j->n;
    const struct tc_nodeset wide = widen(set);
    return 3 * (tc_powers_sum(powers, &wide) + tc_powers_outside(powers)) > thirds * powers->total;
}

bool tc_tendermint_justify_has_correct(const struct tc_justifier *j, uint64_t height, const struct justify_set *set)
{
    const struct tc_power_set *powers = find_powers(j, height);
    if (!powers)
        return 3 * justify_count(set) >= j->n;
    const struct tc_nodeset wide = widen(set);
    return 3 * (tc_powers_sum(powers, &wide) + tc_powers_outside(powers)) >= powers->total;
}

static bool has_key(const struct tc_justifier *j, uint32_t replica)
{
    return !j->env.keys || tc_keyring_can_verify(j->env.keys, replica);
}

static bool has_keys(const struct tc_justifier *j, const struct tc_power_set *powers)
{
    bool all = true;
    for (uint32_t i = 0; i < j->n; i++)
        all &= has_key(j, i) || (powers && powers->of[i] == 0);
    return all;
}

bool tc_tendermint_justify_knows_all(const struct tc_justifier *j, uint64_t height)
{
    const struct tc_power_set *powers = find_powers(j, height);
    return has_keys(j, powers) && (!powers || tc_powers_outside(powers) == 0);
}

bool tc_tendermint_justify_saw_genesis(const struct tc_justifier *j)
{
    return tc_tendermint_justify_knows_all(j, 1) && tc_tendermint_justify_exceeds(j, 1, &j->newborn, 2);
}

/* The powers of a cluster file are those of its first height. */
bool tc_tendermint_justify_can_weigh(const struct tc_justifier *j, uint64_t height)
{
    const struct tc_power_set *powers = find_powers(j, height);
    const bool is_told = !j->env.powers || tc_powers_told(j->env.powers, height);
    return has_keys(j, powers) && (is_told || (powers && tc_tendermint_justify_saw_genesis(j)));
}

void tc_tendermint_justify_describe(const struct tc_justifier *j, uint64_t height, const struct justify_set *set,
                                    uint16_t replica, char *text, size_t size)
{
    const struct tc_power_set *powers = find_powers(j, height);
    const struct tc_nodeset wide = widen(set);
    if (powers)
        snprintf(text, size, "replicas with more than 2/3 of the power, and received %s: %" PRIu64 " of %" PRIu64,
                 tc_ballots_tally_own(set, replica).text, tc_powers_sum(powers, &wide), powers->total);
    else
        snprintf(text, size, "%u replicas, and received %s", tc_protocol_quorum(j->rules.protocol, j->env.cluster),
                 tc_ballots_tally_own(set, replica).text);
}

/* A vote for nil needs only a timeout. */
static bool has_own_vote(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                         enum justify_step step, uint64_t round, const struct tc_value *value)
{
    if (!value)
        return true;
    const struct tc_ballot_key key = {.view = round, .step = step, .value = *value};
    const enum tc_own_vote own = tc_ballots_own_vote(h, &key, replica, false);
    if (own != TC_OWN_VOTE_UNSEEN || value->state != TC_VALUE_BYTES)
        return own != TC_OWN_VOTE_OTHER;
    return step == JUSTIFY_PREVOTE
               ? tc_tendermint_justify_can_prevote(j, h, replica, &key)
               : tc_tendermint_justify_could_have(j, h, replica, JUSTIFY_PREVOTE, round, value, true);
}

struct justify_set tc_tendermint_justify_votes(const struct tc_justifier *j, const struct tc_ballot_slot *h,
                                               uint16_t replica, enum justify_step step, uint64_t round,
                                               const struct tc_value *value)
{
    struct justify_set votes = tc_ballots_offered(h, step, round, value, replica);
    if (has_own_vote(j, h, replica, step, round, value))
        justify_add(&votes, replica);
    return votes;
}

/* Its own vote is examined only where it decides. */
bool tc_tendermint_justify_could_have(const struct tc_justifier *j, const struct tc_ballot_slot *h, uint16_t replica,
                                      enum justify_step step, uint64_t round, const struct tc_value *value, bool own)
{
    struct justify_set votes = tc_ballots_offered(h, step, round, value, replica);
    justify_drop(&votes, replica);
    if (tc_tendermint_justify_exceeds(j, h->number, &votes, 2))
        return true;
    justify_add(&votes, replica);
    return own && tc_tendermint_justify_exceeds(j, h->number, &votes, 2) &&
           has_own_vote(j, h, replica, step, round, value);
}
