/* View changes: what they report, and what a new view must adopt of it. */
#include "parts.h"
#include "proxy/base/random.h"

#include <inttypes.h>
#include <string.h>

#define CLAIMS_MAX 2048 /* of one view change */

/* ---- records ---- */

/* Equal for copies of one view change, wherever they stand. */
static uint64_t fold_change(const struct tc_message *m, uint32_t index, uint32_t end)
{
    uint64_t hash = 1;
    for (uint32_t i = index; i < end; i++) {
        const struct tc_statement *s = &m->statements[i];
        hash = tc_random_mix(hash, s->view ^ s->sequence << 24 ^ (uint64_t)s->signer << 48 ^ s->signers.words[0]);
        hash = tc_random_fold_bytes(hash, s->signature);
        if (s->value.state == TC_VALUE_BYTES)
            hash = tc_random_fold_bytes(hash, (struct tc_slice){s->value.bytes, TC_VALUE_SIZE});
    }
    return hash;
}

static struct claim *find_claim(struct claim *claims, uint32_t *count, const struct tc_statement *change,
                                const struct tc_statement *s)
{
    const uint64_t sequence = s->has_sequence ? s->sequence : change->sequence;
    for (uint32_t i = *count; i-- > 0;)
        if (claims[i].sequence == sequence && claims[i].view == s->view && tc_values_equal(&claims[i].value, &s->value))
            return &claims[i];
    if (*count == CLAIMS_MAX)
        return NULL;
    claims[*count] = (struct claim){.view = s->view,
                                    .has_view = s->has_view,
                                    .sequence = sequence,
                                    .epoch = s->epoch,
                                    .has_epoch = s->has_epoch,
                                    .value = s->value};
    return &claims[(*count)++];
}

/* A claim without a quorum is invalid if turncoat may have made it. Without any proof in the protocol it is believed.
 */
static enum tc_truth check_claim(const struct tc_justifier *j, const struct claim *claim, bool is_checked)
{
    const struct tc_statement at = {
        .sequence = claim->sequence, .has_sequence = true, .epoch = claim->epoch, .has_epoch = claim->has_epoch};
    if (!claim->has_view)
        return TC_MAYBE;
    if (!j->has_claim_proofs)
        return is_checked ? TC_MAYBE : TC_YES;
    const enum tc_truth proved = tc_rules_is_quorum_at(j, &at, first_step(j), &claim->proof);
    return is_checked ? proved : truth_max(proved, TC_MAYBE);
}

/* False: there are too many. */
static bool read_claims(struct tc_justifier *j, struct reading *r, uint32_t index, uint32_t end, struct claim *claims,
                        uint32_t *count)
{
    const struct tc_statement *all = r->m->statements;
    for (uint32_t i = index + 1; i < end; i++) {
        const uint32_t step = tc_rules_step(j, &all[i]);
        if (step != TC_STEP_PROPOSAL && step != first_step(j))
            continue;
        struct claim *claim = find_claim(claims, count, &all[index], &all[i]);
        if (!claim)
            return false;
        j->has_claims = true;
        j->has_claim_proofs |= step != TC_STEP_PROPOSAL;
        const struct voices voices = tc_rules_voices(j, r, i);
        if (step != TC_STEP_PROPOSAL || j->rules->is_proposal_vote) {
            join_sets(&claim->proof.signers, &voices.signers);
            claim->proof.is_vague |= voices.is_vague;
        }
    }
    for (uint32_t i = 0; i < *count; i++)
        claims[i].is_valid = check_claim(j, &claims[i], r->is_checked);
    return true;
}

static uint64_t find_base(const struct tc_justifier *j, const struct tc_message *m, uint32_t index, uint32_t end)
{
    uint64_t base = m->statements[index].sequence;
    for (uint32_t i = index + 1; j->reader->is_complete && i < end; i++)
        if (m->statements[i].kind == TC_KIND_CHECKPOINT && m->statements[i].sequence > base)
            base = m->statements[i].sequence;
    return base;
}

/* A view change that is first seen inside another message may be an attack's, so its signatures are verified. */
struct change *tc_rules_change(struct tc_justifier *j, const struct tc_message *m, uint32_t index, uint16_t signer)
{
    const struct tc_statement *s = &m->statements[index];
    struct tc_ballot_slot *slot = tc_rules_slot(j, m, index, TC_STEP_VIEW_CHANGE);
    if (!slot)
        return NULL;
    struct slot_notes *notes = slot->data;
    const uint32_t end = tc_rules_end(m, index);
    const uint64_t id = fold_change(m, index, end);
    for (struct change *change = notes->changes; change; change = change->older)
        if (change->id == id && change->signer == signer && change->view == s->view)
            return change;
    const uint32_t room = end - index < CLAIMS_MAX ? end - index : CLAIMS_MAX;
    struct claim *claims = tc_arena_alloc(&j->scratch, room * sizeof *claims);
    struct reading r = tc_rules_read(j, m, m->touched || s->signer != m->from || index > 0);
    uint32_t count = 0;
    const bool is_read = claims && read_claims(j, &r, index, end, claims, &count);
    struct change *change = is_read ? tc_ballots_alloc(slot, sizeof *change + count * sizeof *claims) : NULL;
    slot->is_partial |= !change;
    if (!change)
        return NULL;
    *change =
        (struct change){.older = notes->changes, .view = s->view, .id = id, .signer = signer, .claim_count = count};
    change->base = find_base(j, m, index, end);
    for (uint32_t i = 0; i < count; i++)
        change->claims[i] = claims[i];
    notes->changes = change;
    return change;
}

static const struct tc_ballot_slot *find_slot(const struct tc_justifier *j, const struct place *at)
{
    return tc_ballots_slot(j->changes, change_number(j, at->view, at->sequence));
}

static const struct change *first_change(const struct tc_ballot_slot *slot)
{
    return slot && slot->data ? ((const struct slot_notes *)slot->data)->changes : NULL;
}

/* Whether view changes of signers that cannot be told were offered, or some were not kept. */
static bool are_vague(const struct tc_justifier *j, const struct place *at, const struct tc_ballot_slot *slot)
{
    const struct tc_ballot_key key = {.view = at->view, .step = TC_STEP_VIEW_CHANGE};
    const struct tc_ballot *b = slot ? tc_ballots_find(slot, &key) : NULL;
    struct justify_set recorded = {{0}};
    for (const struct change *change = first_change(slot); change; change = change->older)
        if (change->view == at->view && justify_has(&change->offered, at->replica))
            justify_add(&recorded, change->signer);
    return !tc_ballots_is_complete(j->changes, change_number(j, at->view, at->sequence)) ||
           (b && (justify_has(&b->strange, at->replica) ||
                  justify_count(&b->offered[at->replica]) > justify_count(&recorded)));
}

struct voices tc_rules_carried_changes(const struct tc_justifier *j, const struct place *at)
{
    const struct tc_ballot_slot *slot = find_slot(j, at);
    struct voices voices = {.is_vague = are_vague(j, at, slot)};
    for (const struct change *change = first_change(slot); change; change = change->older)
        if (change->view == at->view && justify_has(&change->carried, at->replica))
            justify_add(&voices.signers, change->signer);
    return voices;
}

/* ---- reports ---- */

static const struct tc_ballot *find_commit(const struct tc_justifier *j, const struct place *at, uint64_t sequence)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, sequence);
    const struct tc_ballot *newest = NULL;
    for (const struct tc_ballot *b = slot ? slot->newest : NULL; b; b = b->older)
        if (b->key.step == TC_STEP(TC_KIND_VOTE, j->rules->last) && b->key.value.state == TC_VALUE_BYTES &&
            b->key.view < at->view && justify_has(&b->sent, at->replica) && (!newest || b->key.view > newest->key.view))
            newest = b;
    return newest;
}

static bool is_reported(const struct change *change, uint64_t sequence, const struct tc_ballot *commit)
{
    for (uint32_t i = 0; i < change->claim_count; i++) {
        const struct claim *claim = &change->claims[i];
        const bool is_same = claim->value.state != TC_VALUE_BYTES || tc_values_equal(&claim->value, &commit->key.value);
        if (claim->sequence == sequence &&
            (!claim->has_view || claim->view > commit->key.view || (claim->view == commit->key.view && is_same)))
            return true;
    }
    return false;
}

/* Where the view change does not say from which sequence number on it reports, a slot is open if the replica cannot
 * have decided it. */
static bool is_open(struct tc_justifier *j, const struct place *at, uint64_t sequence)
{
    struct place decision = {.replica = at->replica, .sequence = sequence, .number = sequence, .is_decision = true};
    const enum tc_truth decided = j->rules->decide.premise ? tc_rules_may_decide(j, &decision) : TC_MAYBE;
    return decided == TC_NO && j->replicas[at->replica].catch_up_at <= tc_rules_since(j, &decision);
}

/* Judges a view change in which a due report was not read. True: it breaks the rule `reports`. If the report may stand
 * in an undescribed field, neither that rule nor `adopts` can be judged, and safety stays open. */
static bool is_omission(struct tc_justifier *j, const struct place *at)
{
    char name[TC_RULES_NAME_MAX];
    if (j->rules->has_reports || j->has_claims || !j->reader->name_report(j->protocol, at->message, name)) {
        j->applied[USE_REPORTS]++;
        return j->rules->reports && tc_rules_is_breach(j, at, TC_NO);
    }
    if (j->unexplained++ == 0)
        memcpy(j->undescribed, name, sizeof name);
    j->unjudged++;
    return false;
}

static void judge_reported_certificate(struct tc_justifier *j, const struct place *at, const struct change *change)
{
    const struct block_lock *extended = &j->replicas[at->replica].extended;
    const bool is_due = extended->view > 0 && extended->voted_view < at->view;
    bool is_kept = !is_due;
    for (uint32_t i = 0; i < change->claim_count; i++)
        is_kept |= !change->claims[i].has_view || change->claims[i].view >= extended->view;
    j->applied[USE_REPORTS] += is_due && is_kept;
    j->judged += is_kept && j->rules->reports;
    if (!is_kept && is_omission(j, at))
        tc_rules_report(j, at, "reports", "true",
                        "it had voted for a block with a certificate of %s %" PRIu64 ", and reports none as new",
                        tc_rules_view_word(j), extended->view);
}

void tc_rules_judge_reports(struct tc_justifier *j, const struct place *at, const struct change *change)
{
    if (j->rules->has_blocks) {
        judge_reported_certificate(j, at, change);
        return;
    }
    const bool names_base = at->statement->has_sequence || j->reader->is_complete;
    const bool has_base = names_base && !j->rules->has_rounds;
    const uint64_t high = j->rules->has_rounds ? at->sequence : j->replicas[at->replica].committed;
    const uint64_t count = j->rules->has_rounds ? 1 : TC_RULES_SLOTS;
    for (uint64_t back = 0; back < count && back <= high && (!has_base || high - back > change->base); back++) {
        const struct tc_ballot *commit = find_commit(j, at, high - back);
        if (!commit || is_reported(change, high - back, commit) || (!names_base && !is_open(j, at, high - back))) {
            j->applied[USE_REPORTS] += commit != NULL;
            continue;
        }
        struct place omitted = *at;
        omitted.number = high - back;
        if (is_omission(j, &omitted))
            tc_rules_report(j, at, "reports", "true",
                            "it had voted to commit %s at sequence %" PRIu64 " in %s %" PRIu64
                            ", and reports neither that nor a newer value",
                            tc_rules_value_text(&commit->key.value).text, high - back, tc_rules_view_word(j),
                            commit->key.view);
        return;
    }
    j->judged += j->rules->reports;
}

/* ---- adopts ---- */

static bool is_about(const struct tc_justifier *j, const struct claim *claim, const struct place *at)
{
    return j->rules->has_blocks || claim->sequence == at->sequence;
}

/* The newest claim about the place that a leader must not ignore. */
static const struct claim *find_binding(const struct tc_justifier *j, const struct change *change,
                                        const struct place *at)
{
    const struct claim *newest = NULL;
    for (uint32_t i = 0; i < change->claim_count; i++) {
        const struct claim *claim = &change->claims[i];
        if (is_about(j, claim, at) && claim->is_valid == TC_YES && (!newest || claim->view > newest->view))
            newest = claim;
    }
    return newest;
}

static bool is_usable(const struct change *change, const struct place *at, bool leads)
{
    return change->view == at->view &&
           (leads ? change->signer == at->replica || justify_has(&change->offered, at->replica)
                  : justify_has(&change->carried, at->replica));
}

/* 1 + the view of the newest certificate in the block. None can be newer than one of the view before. */
static uint64_t find_extended(const struct tc_justifier *j, const struct place *at)
{
    const struct tc_ballot *b = tc_rules_block(j, at->view, &at->value, NULL);
    uint64_t followed = b ? 0 : UINT64_MAX;
    for (; b; b = tc_rules_block(j, at->view, &at->value, b)) {
        const struct block *block = b->data;
        if (at->block && at->block != block)
            continue;
        if (block->is_proof_unplaced || (block->has_proof && block->proof_view + 1 == at->view))
            return UINT64_MAX;
        if (block->has_proof && block->proof_view >= followed)
            followed = block->proof_view + 1;
    }
    return followed;
}

/* 1 + the view of the newest report that the step follows; 0: it follows none. */
static uint64_t find_followed(const struct tc_justifier *j, const struct change *changes, const struct place *at,
                              bool leads)
{
    uint64_t followed = 0;
    if (j->rules->has_blocks)
        return find_extended(j, at);
    for (const struct change *change = changes; change; change = change->older)
        for (uint32_t i = 0; is_usable(change, at, leads) && i < change->claim_count; i++) {
            const struct claim *claim = &change->claims[i];
            const bool is_same = claim->value.state != TC_VALUE_BYTES || !j->has_proposed_values ||
                                 tc_values_equal(&claim->value, &at->value);
            const uint64_t view = claim->has_view && claim->view < UINT64_MAX ? claim->view + 1 : UINT64_MAX;
            if (is_about(j, claim, at) && claim->is_valid != TC_NO && is_same && view > followed)
                followed = view;
        }
    return followed;
}

/* The leader chooses its quorum, so the rule is kept if some quorum reports nothing newer than what it follows. Its own
 * view change may be unseen. Too few view changes are the business of the rule `enter`. */
enum tc_truth tc_rules_adopts(struct tc_justifier *j, const struct place *at, const struct claim **newest)
{
    const struct tc_ballot_slot *slot = find_slot(j, at);
    const bool leads = at->step == TC_STEP_PROPOSAL;
    if (!first_change(slot))
        return TC_YES;
    const uint64_t followed = find_followed(j, first_change(slot), at, leads);
    struct voices all = {0}, content = {.is_vague = are_vague(j, at, slot)};
    *newest = NULL;
    for (const struct change *change = first_change(slot); change; change = change->older) {
        if (!is_usable(change, at, leads))
            continue;
        const struct claim *claim = find_binding(j, change, at);
        justify_add(&all.signers, change->signer);
        if (!claim || claim->view < followed)
            justify_add(&content.signers, change->signer);
        else if (!*newest || claim->view > (*newest)->view)
            *newest = claim;
    }
    j->applied[USE_ADOPTS] += justify_count(&all.signers) > 0 && (followed > 0 || *newest);
    if (leads && (j->rules->has_blocks || !justify_has(&all.signers, at->replica))) {
        justify_add(&all.signers, at->replica);
        justify_add(&content.signers, at->replica);
    }
    if (!*newest || tc_rules_is_quorum(j, slot, TC_STEP_VIEW_CHANGE, &all) != TC_YES)
        return TC_YES;
    return tc_rules_is_quorum(j, slot, TC_STEP_VIEW_CHANGE, &content);
}
