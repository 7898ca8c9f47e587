/* Equivocation: two valid signatures of one identity, for one slot, under different values.
 *
 * A detector: it names the signer. The vote store finds the pair, and signatures are verified only then. A valid
 * signature convicts its signer in whichever message it is found, because turncoat signs for the Byzantine set
 * alone. Where a signature cannot be verified, a vote counts if its signer sent it on its own link. */
#include <inttypes.h>
#include <stdio.h>

#include "counts.h"
#include "equivocation_names.h"
#include "oracles/facts/oracles.h"
#include "oracles/facts/proofs.h"
#include "proxy/protocol/roles.h"

#define PROVEN_MAX TC_FINDINGS_MAX /* proofs against one identity; later conflicts are counted without verification */

struct tc_oracle {
    const struct tc_oracle_env *env;
    struct tc_named_votes *named; /* NULL: values have one name */
    uint32_t proven[TC_REPLICAS_MAX];
    uint64_t conflicts[TC_REPLICAS_MAX]; /* proven or unchecked */
    uint64_t unchecked, forged, unproven;
    bool spent; /* the budget of verifications was spent on an identity not convicted yet */
};

/* Whether the signer has also voted for this other value. */
static bool has_rival(const struct tc_oracle *o, const struct tc_vote *vote, uint8_t value)
{
    return value != vote->value && tc_votes_knows(o->env->votes, vote->slot, vote->column, value, vote->signer) &&
           tc_votes_are_rivals(o->env->votes, vote->slot, vote->column, value, vote->value);
}

static void report_equivocation(struct tc_oracle *o, const struct tc_observation *observation,
                                const struct tc_vote *vote, uint8_t value)
{
    const struct tc_slot *slot = vote->slot;
    struct tc_votes *votes = o->env->votes;
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_equivocation, observation->time_ns, "two-values");
    f.roles = tc_roles_of(tc_votes_column_kind(votes, vote->column), tc_votes_column_phase(votes, vote->column));
    tc_nodeset_add(&f.suspects, vote->signer);
    f.binds_wiped = tc_votes_is_remembered(votes, slot, vote->column, value, vote->signer) &&
                    tc_votes_is_remembered(votes, slot, vote->column, vote->value, vote->signer);
    f.has_view = slot->has_view;
    f.view = slot->view;
    f.has_sequence = slot->has_sequence;
    f.sequence = slot->sequence;
    struct tc_text t = tc_text_begin(f.signature, sizeof f.signature);
    tc_text_add(&t, "%s", tc_votes_column_name(votes, vote->column));
    t = tc_text_begin(f.text, sizeof f.text);
    const bool is_signed = tc_votes_column_signed(votes, vote->column);
    tc_text_add(&t, "%s", tc_say_who(vote->signer).text);
    tc_text_add(&t, is_signed ? " signed two %ss for " : " sent two %ss on its own link for ",
                tc_votes_column_name(votes, vote->column));
    if (slot->has_view)
        tc_text_add(&t, "view %" PRIu64 "%s", slot->view, slot->has_sequence ? ", " : "");
    if (slot->has_sequence)
        tc_text_add(&t, "sequence %s", tc_say_number(slot->sequence).text);
    tc_text_add(&t, ": %s and %s", tc_say_value(&slot->values[value]).text,
                tc_say_value(&slot->values[vote->value]).text);
    if (!is_signed) {
        t = tc_text_begin(f.because, sizeof f.because);
        tc_text_add(&t, "turncoat knows no signature of these messages, so there is no proof for others");
    }
    if (f.binds_wiped && tc_nodeset_has(&o->env->faults->wiped, vote->signer))
        snprintf(f.because, sizeof f.because, "it sent both after its restart, so the loss of its data is no excuse");
    tc_finding_vote(&f, o->env, vote->slot, vote->column, value, vote->signer);
    tc_finding_vote(&f, o->env, vote->slot, vote->column, vote->value, vote->signer);
    if (f.evidence_count == 2 && f.evidence[0].signature_valid && f.evidence[1].signature_valid)
        tc_proofs_add(o->env->proofs, vote->signer, &f);
    o->env->report(o->env->judge, &f);
}

/* Whether the signer's vote for this value is its own. Counts a vote that is forged, or that cannot be verified. */
static bool is_proven(struct tc_oracle *o, const struct tc_vote *vote, uint8_t value)
{
    struct tc_votes *votes = o->env->votes;
    /* Another oracle may have verified the vote first, which drops it if it is forged. */
    const int status = tc_votes_knows(votes, vote->slot, vote->column, value, vote->signer)
                           ? tc_votes_attribute(votes, vote->slot, vote->column, value, vote->signer)
                           : TC_ESIGNATURE;
    if (status == TC_ELIMIT)
        o->spent |= o->proven[vote->signer] == 0;
    else if (status == TC_ESIGNATURE)
        o->forged++;
    else
        o->unproven += status != 0;
    return status == 0;
}

static void check_conflict(struct tc_oracle *o, const struct tc_observation *observation, const struct tc_vote *vote)
{
    struct tc_votes *votes = o->env->votes;
    if (tc_votes_convicted(votes, vote->slot, vote->signer))
        return;
    if (o->proven[vote->signer] >= PROVEN_MAX && !tc_nodeset_has(&o->env->faults->wiped, vote->signer)) {
        tc_votes_convict(votes, vote->slot, vote->signer);
        o->unchecked++;
        o->conflicts[vote->signer]++;
        return;
    }
    if (!is_proven(o, vote, vote->value))
        return;
    for (uint8_t value = 0; value < vote->slot->value_count; value++) {
        if (!has_rival(o, vote, value) || !is_proven(o, vote, value))
            continue;
        report_equivocation(o, observation, vote, value);
        tc_votes_convict(votes, vote->slot, vote->signer);
        o->proven[vote->signer]++;
        o->conflicts[vote->signer]++;
        return;
    }
}

static void check_names(struct tc_oracle *o, const struct tc_observation *observation)
{
    const uint16_t signer = observation->message.message->statements[0].signer;
    struct tc_finding f;
    if (signer >= TC_REPLICAS_MAX || o->proven[signer] >= PROVEN_MAX ||
        !tc_named_votes_observe(o->named, o->env, observation, &f))
        return;
    o->proven[signer]++;
    o->conflicts[signer]++;
    if (f.evidence[0].signature_valid)
        tc_proofs_add(o->env->proofs, signer, &f);
    o->env->report(o->env->judge, &f);
}

static bool equivocation_init(struct tc_oracle *o)
{
    o->named = o->env->protocol->read_name ? tc_named_votes_new() : NULL;
    return o->named || !o->env->protocol->read_name;
}

static uint32_t equivocation_wants(const struct tc_oracle *o)
{
    return o->named ? UINT32_MAX : TC_WANT_CONFLICT;
}

static void equivocation_release(struct tc_oracle *o)
{
    tc_named_votes_free(o->named);
}

static void equivocation_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    size_t count;
    const struct tc_vote *votes = tc_votes_current(o->env->votes, &count);
    for (size_t i = 0; i < count; i++)
        if (votes[i].flags & TC_VOTE_CONFLICT)
            check_conflict(o, observation, &votes[i]);
    if (o->named)
        check_names(o, observation);
}

uint64_t tc_equivocation_count(const struct tc_oracle *o, uint16_t replica)
{
    return o->conflicts[replica];
}

static void equivocation_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    result->status = TC_HOLDS;
    result->compared = tc_votes_slots(o->env->votes);
    snprintf(result->unit, sizeof result->unit, "slots");
    if (!o->env->has_messages) {
        tc_oracle_not_judged(result, "messages are not seen");
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    uint64_t proven = 0;
    struct tc_nodeset named = {0};
    for (uint32_t i = 0; i < TC_REPLICAS_MAX; i++) {
        proven += o->proven[i];
        if (o->proven[i])
            tc_nodeset_add(&named, i);
    }
    if (proven) {
        tc_text_add(&t, "%s signed twice in %s slot%s", tc_say_whos(&named).text, tc_say_number(proven).text,
                    proven == 1 ? "" : "s");
        if (o->unchecked)
            tc_text_add(&t, ", and seemingly in %" PRIu64 " more that were not verified", o->unchecked);
    } else {
        tc_text_add(&t, "%s slots, no node signed two values for one", tc_say_number(result->compared).text);
    }
    if (o->unproven)
        tc_text_add(&t,
                    "; %" PRIu64
                    " conflicts could not be proven, because a key is missing or their messages were no longer stored",
                    o->unproven);
    if (tc_votes_crowded(o->env->votes))
        tc_text_add(&t, "; %" PRIu64 " values more than fit in their slots were not compared",
                    tc_votes_crowded(o->env->votes));
    if (o->spent)
        tc_text_add(&t, "; the budget of verifications ran out");
    if (o->spent || (!proven && (o->unproven || tc_votes_crowded(o->env->votes))))
        result->status = TC_INCONCLUSIVE;
}

const struct tc_oracle_class tc_oracle_equivocation = {
    .name = "equivocation",
    .summary = "catches nodes that sign two different values for one slot, with both messages",
    .property = TC_DETECTOR,
    .needs_memory = true,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE),
    .kinds = TC_WANT_CONFLICT | TC_KIND_BIT(TC_KIND_VOTE),
    .init = equivocation_init,
    .wants = equivocation_wants,
    .release = equivocation_release,
    .size = sizeof(struct tc_oracle),
    .observe = equivocation_observe,
    .finish = equivocation_finish,
};
