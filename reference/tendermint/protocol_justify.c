/* Justification: the rules of the paper, and the proposer as tendermint.proto defines it. */
#include "justify.h"
#include "protocol_parts.h"
#include "proxy/protocol/powers.h"

static uint64_t power_of(const struct tc_power_set *powers, uint32_t replica)
{
    return powers ? powers->of[replica] : 1;
}

/* The replica with power that has `before` others with power before it. */
static uint16_t find_nth(const struct tc_cluster *cluster, const struct tc_power_set *powers, uint64_t before)
{
    uint16_t at = 0;
    while (at + 1u < cluster->n && (power_of(powers, at) == 0 || before-- > 0))
        at++;
    return at;
}

static uint16_t find_proposer(const struct tc_protocol_env *env, const struct tc_power_set *powers, uint64_t height,
                              uint64_t round)
{
    const uint64_t turn = height - 1 + round;
    uint64_t total = 0, most = 0, voters = 0, sum = 0;
    if (env->leader)
        return env->leader(env->cluster, turn);
    for (uint32_t i = 0; i < env->cluster->n; i++) {
        const uint64_t power = power_of(powers, i);
        total += power;
        voters += power > 0;
        most = power > most ? power : most;
    }
    if (voters > 0 && most * voters == total)
        return find_nth(env->cluster, powers, turn % voters);
    const uint64_t point = (uint64_t)(((unsigned __int128)(turn * UINT64_C(0x9e3779b97f4a7c15)) * total) >> 64);
    for (uint16_t i = 0; i < env->cluster->n; i++) {
        sum += power_of(powers, i);
        if (point < sum)
            return i;
    }
    return TC_NODE_NONE;
}

uint16_t tc_tendermint_find_proposer(const struct tc_protocol *self, const struct tc_protocol_env *env, uint64_t round,
                                     uint64_t height)
{
    height = height > 0 ? height : 1; /* before anything was proposed */
    return find_proposer(env, env->powers ? tc_powers_at(env->powers, height) : NULL, height, round);
}

static const struct tc_tendermint_rules rules = {
    .protocol = &tc_tendermint, .locking = TC_TENDERMINT_LOCKS_PAPER, .proposer = find_proposer};

static struct tc_justifier *create(const struct tc_protocol_env *env, tc_breach_fn *sink, void *self)
{
    return tc_tendermint_justify_create(&rules, env, sink, self);
}

const struct tc_justifier_ops tc_tendermint_justifier = {
    .create = create,
    .sent = tc_tendermint_justify_sent,
    .delivered = tc_tendermint_justify_delivered,
    .observed = tc_tendermint_justify_observed,
    .set_time = tc_tendermint_justify_set_time,
    .finish = tc_tendermint_justify_finish,
    .counts = tc_tendermint_justify_counts,
    .unexplained = tc_tendermint_justify_unexplained,
    .destroy = tc_tendermint_justify_destroy,
};
