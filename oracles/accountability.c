/* Accountability: when the log forks, signed messages convict replicas that caused the fork, and no others.
 *
 * A replica is convicted if it signed two different values for one slot (equivocation), or if its signed votes broke
 * the lock that they put on it (lock: in PBFT, a view change that leaves out what its signer committed). Two quorums
 * share 2q-n members, so at least that many replicas are to blame for a fork: f+1 where n = 3f+1. Fewer are found where
 * their messages were not seen, or where the protocol leaves no trace of it (Sheng et al., BFT Protocol Forensics,
 * CCS'21). The result then says so, and no further replica is blamed.
 *
 * No false alarm: both signatures of a proof were verified, votes in different views are no equivocation, and no
 * replica is blamed while there is no fork. A detector: blaming a replica outside the Byzantine set is a violation. */
#include <inttypes.h>
#include <stdio.h>

#include "oracles/facts/oracles.h"
#include "oracles/facts/proofs.h"

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint64_t executions;
};

static void accountability_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    o->executions++;
}

/* The least number of replicas that must be to blame for two quorums to have formed. */
static uint32_t count_to_blame(const struct tc_oracle *o)
{
    const struct tc_cluster *cluster = o->env->protocol_env.cluster;
    const struct tc_protocol *protocol = o->env->protocol;
    uint32_t both = 2 * tc_protocol_quorum(protocol, cluster);
    for (size_t i = 0; i < protocol->row_count; i++) { /* the smallest one counts */
        const uint32_t own =
            2 * tc_protocol_quorum_of(protocol, cluster, protocol->rows[i].kind, protocol->rows[i].phase);
        both = own < both ? own : both;
    }
    const uint32_t shared = both > cluster->n ? both - cluster->n : 0;
    return shared < cluster->f + 1 ? shared : cluster->f + 1;
}

/* Where votes have weights, the blamed replicas need a third of the voting power. */
static bool is_enough_blamed(const struct tc_oracle *o, const struct tc_nodeset *blamed, uint64_t sequence)
{
    const struct tc_powers *powers = o->env->protocol_env.powers;
    if (powers && tc_powers_at(powers, sequence))
        return tc_bound_of(&o->env->protocol_env, blamed, sequence) == TC_BOUND_BEYOND;
    return tc_nodeset_count(blamed) >= count_to_blame(o);
}

static void add_blamed(struct tc_oracle *o, uint16_t node, const struct tc_finding *proof, const struct tc_fork *fork)
{
    struct tc_finding f = *proof;
    f.oracle = tc_oracle_accountability.name;
    f.property = tc_oracle_accountability.property;
    f.needs_memory = true;
    f.suspects = (struct tc_nodeset){0};
    tc_nodeset_add(&f.suspects, node);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "blamed: %s", proof->text);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "the log forked at sequence %s; two signed messages convict %s", tc_say_number(fork->sequence).text,
                tc_say_who(node).text);
    o->env->report(o->env->judge, &f);
}

static void accountability_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    const struct tc_fork *fork = tc_proofs_forked(o->env->proofs);
    struct tc_nodeset blamed = {0};
    result->status = TC_HOLDS;
    result->compared = o->executions;
    snprintf(result->unit, sizeof result->unit, "executions");
    if (!o->env->has_executions || !o->env->has_messages) {
        tc_oracle_not_judged(result, o->env->has_executions
                                         ? "messages are not seen"
                                         : "no replica reports its decisions, so a fork would not be seen");
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    if (!fork) {
        tc_text_add(&t, "no fork, so no replica is blamed");
        return;
    }
    for (uint16_t i = 0; i < o->env->protocol_env.cluster->n; i++) {
        const struct tc_finding *proof = tc_proofs_against(o->env->proofs, i);
        if (!proof)
            continue;
        tc_nodeset_add(&blamed, i);
        add_blamed(o, i, proof, fork);
    }
    tc_text_add(&t, "fork at sequence %s; blamed by signed messages: %s", tc_say_number(fork->sequence).text,
                tc_say_whos(&blamed).text);
    if (is_enough_blamed(o, &blamed, fork->sequence))
        return;
    result->status = TC_INCONCLUSIVE;
    if (o->env->protocol_env.powers)
        tc_text_add(&t, " (with less than a third of the voting power: the other signed messages were not seen)");
    else
        tc_text_add(&t, " (%" PRIu32 " of at least %" PRIu32 ": the other signed messages were not seen)",
                    tc_nodeset_count(&blamed), count_to_blame(o));
}

const struct tc_oracle_class tc_oracle_accountability = {
    .name = "accountability",
    .summary = "when the log forks, signed messages convict the traitors and no other replica",
    .property = TC_DETECTOR,
    .needs_memory = true,
    .observations = TC_OBS_BIT(TC_OBS_EXECUTED),
    .size = sizeof(struct tc_oracle),
    .observe = accountability_observe,
    .finish = accountability_finish,
};
