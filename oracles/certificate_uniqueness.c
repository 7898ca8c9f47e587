/* Certificate uniqueness: in one slot and phase at most one value has a quorum of valid votes by distinct signers.
 * Different sets of signers for one value are no breach. */
#include <stdio.h>

#include "oracles/facts/oracles.h"
#include "proxy/protocol/roles.h"

struct tc_oracle {
    const struct tc_oracle_env *env;
    uint64_t certificates;
    bool spent;
    bool is_undecided; /* a second quorum had votes that could not be verified */
};

/* Drops votes with invalid signatures, then counts again. */
static bool is_certified(struct tc_oracle *o, struct tc_slot *slot, uint8_t column, uint8_t value)
{
    struct tc_votes *votes = o->env->votes;
    struct tc_nodeset proven = {0};
    for (uint8_t at = 0; at < tc_votes_column_count(votes); at++) {
        bool proposes = tc_votes_column_kind(votes, at) == TC_KIND_PROPOSE &&
                        tc_votes_column_phase(votes, column) == TC_PHASE_PREPARE;
        if (at != column && !proposes)
            continue;
        for (uint16_t i = 0; i < o->env->protocol_env.cluster->n; i++) {
            if (!tc_votes_knows(votes, slot, at, value, i))
                continue;
            int status = tc_votes_attribute(votes, slot, at, value, i);
            if (status == 0)
                tc_nodeset_add(&proven, i);
            o->spent |= status == TC_ELIMIT;
        }
    }
    if (tc_votes_is_quorum(votes, slot, column, &proven))
        return true;
    const struct tc_nodeset left = tc_votes_signers(votes, slot, column, value, true);
    o->is_undecided |= tc_votes_is_quorum(votes, slot, column, &left);
    return false;
}

static void attach_votes(struct tc_oracle *o, struct tc_slot *slot, uint8_t column, uint8_t value, uint32_t most,
                         struct tc_finding *f)
{
    struct tc_nodeset signers = tc_votes_signers(o->env->votes, slot, column, value, false);
    for (uint16_t i = 0; i < TC_REPLICAS_MAX && f->evidence_count < most; i++)
        if (tc_nodeset_has(&signers, i))
            tc_finding_vote(f, o->env, slot, column, value, i);
}

static void report_two_certificates(struct tc_oracle *o, const struct tc_vote *vote, uint8_t other, uint64_t now_ns)
{
    struct tc_votes *votes = o->env->votes;
    const char *name = tc_votes_column_name(votes, vote->column);
    struct tc_slot *slot = vote->slot;
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_certificate_uniqueness, now_ns, "two-quorums");
    f.roles = tc_roles_of(tc_votes_column_kind(votes, vote->column), tc_votes_column_phase(votes, vote->column));
    f.has_view = slot->has_view;
    f.view = slot->view;
    f.has_sequence = slot->has_sequence;
    f.sequence = slot->sequence;
    struct tc_nodeset left = tc_votes_signers(votes, slot, vote->column, other, true);
    struct tc_nodeset right = tc_votes_signers(votes, slot, vote->column, vote->value, true);
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_place(&t, NULL, slot->has_view ? &slot->view : NULL, slot->has_sequence ? &slot->sequence : NULL);
    tc_text_add(&t, ": two values have a quorum of %ss: %s from %s, %s from %s", name,
                tc_say_value(&slot->values[other]).text, tc_say_nodes(&left).text,
                tc_say_value(&slot->values[vote->value]).text, tc_say_nodes(&right).text);
    struct tc_nodeset twice = left;
    for (size_t i = 0; i < TC_NODES_MAX / 64; i++)
        twice.words[i] &= right.words[i];
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "%s voted for both", tc_say_whos(&twice).text);
    attach_votes(o, slot, vote->column, other, TC_EVIDENCE_MAX / 2, &f);
    attach_votes(o, slot, vote->column, vote->value, TC_EVIDENCE_MAX, &f);
    /* `suspects` stays empty: the votes breach the property together, whichever of their signers are Byzantine. */
    o->env->report(o->env->judge, &f);
}

static void check_certified(struct tc_oracle *o, const struct tc_vote *vote, uint64_t now_ns)
{
    struct tc_votes *votes = o->env->votes;
    o->certificates++;
    for (uint8_t other = 0; other < vote->slot->value_count; other++) {
        if (other == vote->value || !tc_votes_are_rivals(votes, vote->slot, vote->column, other, vote->value))
            continue;
        struct tc_nodeset signers = tc_votes_signers(votes, vote->slot, vote->column, other, true);
        if (tc_votes_is_quorum(votes, vote->slot, vote->column, &signers) &&
            is_certified(o, vote->slot, vote->column, other) && is_certified(o, vote->slot, vote->column, vote->value))
            report_two_certificates(o, vote, other, now_ns);
    }
}

static void certificate_uniqueness_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    size_t count;
    const struct tc_vote *votes = tc_votes_current(o->env->votes, &count);
    for (size_t i = 0; i < count; i++)
        if ((votes[i].flags & TC_VOTE_QUORUM) && tc_votes_column_kind(o->env->votes, votes[i].column) == TC_KIND_VOTE)
            check_certified(o, &votes[i], observation->time_ns);
}

static void certificate_uniqueness_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = o->spent || o->is_undecided ? TC_INCONCLUSIVE : TC_HOLDS;
    result->compared = o->certificates;
    snprintf(result->unit, sizeof result->unit, "certificates");
    if (!o->env->has_messages) {
        tc_oracle_not_judged(result, "messages are not seen");
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    if (tc_votes_has_unjudged_rivals(o->env->votes)) {
        result->status = TC_INCONCLUSIVE;
        tc_text_add(&t,
                    "two correct replicas proposed for one slot, so votes for both values were not judged. If replicas "
                    "propose side by side, add `leader = false` to the protocol file; otherwise add %s; ",
                    o->env->protocol->has_one_proposer ? "`view` to its proposals and votes" : "`rules`");
    }
    tc_text_add(&t, "%s", tc_say_number(o->certificates).text);
    tc_text_add(&t, " quorums of votes%s", o->spent ? "; the budget of verifications ran out" : "");
    if (o->is_undecided && !o->spent)
        tc_text_add(&t, "; two values seem to have a quorum, but not all of their votes can be verified: give each "
                        "replica's public_key in the cluster file");
    if (tc_votes_crowded(o->env->votes))
        tc_text_add(&t, "; votes for more values than fit in their slots were not counted");
}

const struct tc_oracle_class tc_oracle_certificate_uniqueness = {
    .name = "certificate-uniqueness",
    .summary = "one slot and phase has a quorum of valid votes for at most one value",
    .property = TC_SAFETY,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE),
    .kinds = TC_WANT_QUORUM,
    .size = sizeof(struct tc_oracle),
    .observe = certificate_uniqueness_observe,
    .finish = certificate_uniqueness_finish,
};
