/* Majorities, weighed by the powers in force at a height. */
#include "justify_parts.h"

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
        return justify_count(set) >= tc_protocol_quorum(j->rules->protocol, j->env.cluster);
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

static bool is_own_vote_possible(const struct justify_height *h, uint16_t replica, enum justify_step step,
                                 uint64_t round, const struct tc_value *value)
{
    static const struct tc_value any = {.state = TC_VALUE_ABSENT};
    return !tc_tendermint_justify_find_said(h, replica, step, round, &any) ||
           tc_tendermint_justify_find_said(h, replica, step, round, value);
}

bool tc_tendermint_justify_could_have(const struct tc_justifier *j, const struct justify_height *h, uint16_t replica,
                                      enum justify_step step, uint64_t round, const struct tc_value *value, bool own)
{
    struct justify_set votes = {{0}};
    for (const struct justify_ballot *b = tc_tendermint_justify_bucket(h, step, round); b; b = b->next)
        if (b->step == step && b->round == round && justify_same(&b->value, value))
            votes = b->offered[replica];
    justify_drop(&votes, replica);
    if (own && is_own_vote_possible(h, replica, step, round, value))
        justify_add(&votes, replica);
    return tc_tendermint_justify_exceeds(j, h->height, &votes, 2);
}
