/* Locks. They follow only from votes that a replica was seen to send, and are ordered by view, since connections have
 * no common order. */
#include "parts.h"

/* ---- where blocks form a chain ---- */

/* The block that the proposals of this value certify, if all agree and it is of the view before. */
static bool step_back(const struct tc_justifier *j, struct block_lock *lock)
{
    const struct tc_ballot *first = tc_rules_block(j, lock->view, &lock->value, NULL);
    const struct block *named = first ? first->data : NULL;
    for (const struct tc_ballot *b = first; b; b = tc_rules_block(j, lock->view, &lock->value, b)) {
        const struct block *block = b->data;
        if (!block->has_proof || block->proof_view + 1 != lock->view ||
            !tc_values_equal(&block->proof_value, &named->proof_value))
            return false;
    }
    if (!named)
        return false;
    lock->view = named->proof_view;
    lock->value = named->proof_value;
    return true;
}

/* The certificate counts if all proposals of the value agree in it. */
static void note_extended(struct tc_justifier *j, const struct place *at)
{
    const struct tc_ballot *b = tc_rules_block(j, at->view, &at->value, NULL);
    const struct block *named = b ? b->data : NULL;
    struct block_lock *extended = &j->replicas[at->replica].extended;
    for (; b; b = tc_rules_block(j, at->view, &at->value, b)) {
        const struct block *block = b->data;
        if (!block->has_proof || block->proof_view != named->proof_view)
            return;
    }
    if (named && named->proof_view > extended->view)
        *extended = (struct block_lock){at->view, named->proof_view, named->proof_value};
}

void tc_rules_note_lock(struct tc_justifier *j, const struct place *at)
{
    const struct tc_rules *rules = j->rules;
    const enum tc_phase phase = rules->lock_depth > 0 ? rules->first : rules->lock_phase;
    struct block_lock lock = {.voted_view = at->view, .view = at->view, .value = at->value};
    if (rules->has_blocks && (rules->reports || rules->adopts) && at->step == first_step(j))
        note_extended(j, at);
    if (!rules->has_blocks || phase == TC_PHASE_NONE || at->step != TC_STEP(TC_KIND_VOTE, phase))
        return;
    for (uint32_t i = 0; i < rules->lock_depth; i++)
        if (!step_back(j, &lock))
            return;
    struct replica *r = &j->replicas[at->replica];
    r->locks[r->lock_count++ % LOCKS_KEPT] = lock;
}

/* A block is free if it extends the lock, or carries a certificate that is no older. A leader may propose any. */
static enum tc_truth is_block_unlocked(struct tc_justifier *j, const struct place *at, struct block_lock *lock)
{
    const struct replica *r = &j->replicas[at->replica];
    const struct block_lock *newest = NULL;
    for (uint32_t i = 0; i < r->lock_count && i < LOCKS_KEPT; i++)
        if (r->locks[i].voted_view < at->view && (!newest || r->locks[i].view > newest->view))
            newest = &r->locks[i];
    if (!newest || at->step == TC_STEP_PROPOSAL || r->epoch != j->epoch)
        return TC_YES;
    *lock = *newest;
    const struct tc_ballot *b = tc_rules_block(j, at->view, &at->value, NULL);
    enum tc_truth best = b ? TC_NO : TC_MAYBE;
    for (; b && best != TC_YES; b = tc_rules_block(j, at->view, &at->value, b)) {
        const struct block *block = b->data;
        if (block->has_proof && block->proof_view >= lock->view)
            return TC_YES;
        best = truth_max(best, tc_rules_extends(j, b, &lock->value, lock->view));
    }
    return best;
}

/* ---- within one sequence number ---- */

static bool find_lock(const struct tc_ballot_slot *slot, const struct place *at, uint32_t step, struct block_lock *lock)
{
    bool is_found = false;
    for (const struct tc_ballot *b = slot ? slot->newest : NULL; b; b = b->older) {
        if (b->key.step != step || b->key.value.state != TC_VALUE_BYTES || b->key.view >= at->view ||
            !justify_has(&b->sent, at->replica) || (is_found && b->key.view <= lock->view))
            continue;
        *lock = (struct block_lock){.voted_view = b->key.view, .view = b->key.view, .value = b->key.value};
        is_found = true;
    }
    return is_found;
}

/* The newest proof that the value's proposals name, where the file says that replicas go by it. False: it does not. */
static bool find_named(const struct tc_justifier *j, const struct tc_ballot_slot *slot, const struct place *at,
                       int64_t *view)
{
    bool is_found = false;
    *view = -1;
    for (const struct tc_ballot *b = slot->newest; j->rules->justify && !j->rules->unlocks && b; b = b->older) {
        const struct block *block = b->data;
        if (!tc_rules_is_proposal_of(b, at) || block->has_proof || tc_rules_had_proposal(j, at->replica, b) == TC_NO)
            continue;
        is_found = true;
        if (block->names_proof && (int64_t)block->proof_view > *view)
            *view = (int64_t)block->proof_view;
    }
    return is_found;
}

/* A quorum of first votes since the lock frees the replica. If the proposal names an older proof, only one does on
 * which the replica may have locked again, unseen. */
static enum tc_truth is_outvoted(struct tc_justifier *j, const struct tc_ballot_slot *slot, const struct place *at,
                                 const struct block_lock *lock)
{
    const uint32_t lock_step = TC_STEP(TC_KIND_VOTE, j->rules->lock_phase);
    int64_t named;
    const bool is_named_older = find_named(j, slot, at, &named) && (named < 0 || (uint64_t)named < lock->view);
    enum tc_truth best = TC_NO;
    for (const struct tc_ballot *b = slot->newest; b && best != TC_YES; b = b->older) {
        const bool is_for = j->rules->unlocks ? !tc_values_equal(&b->key.value, &lock->value)
                                              : tc_values_equal(&b->key.value, &at->value);
        if (b->key.step != first_step(j) || !is_for || b->key.view < lock->view || b->key.view > at->view)
            continue;
        struct place then = *at;
        then.view = b->key.view;
        then.value = b->key.value;
        then.block = NULL;
        if (!is_named_older || (then.view < at->view && !tc_rules_said_otherwise(slot, &then, lock_step)))
            best = truth_max(best, tc_rules_had_quorum(j, &then, first_step(j)));
    }
    return best;
}

enum tc_truth tc_rules_is_unlocked(struct tc_justifier *j, const struct place *at, struct block_lock *lock)
{
    if (j->rules->has_blocks)
        return is_block_unlocked(j, at, lock);
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, at->number);
    if (j->rules->lock_phase == TC_PHASE_NONE ||
        !find_lock(slot, at, TC_STEP(TC_KIND_VOTE, j->rules->lock_phase), lock) ||
        tc_values_equal(&lock->value, &at->value))
        return TC_YES;
    return is_outvoted(j, slot, at, lock);
}

/* Votes for a value follow its first proposal. That proposal was missed if a vote came first, and may have been missed
 * if any value was not read. */
uint64_t tc_rules_unlockable_since(const struct tc_justifier *j, const struct place *at)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, at->number);
    if (!slot || j->rules->has_blocks || j->rules->unlocks)
        return 0;
    const struct block *first = NULL;
    for (const struct tc_ballot *b = slot->newest; b; b = b->older) {
        if (b->key.value.state == TC_VALUE_ABSENT && !is_change_step(b->key.step))
            return 0;
        if (tc_values_equal(&b->key.value, &at->value))
            first = b->key.step == TC_STEP_PROPOSAL ? b->data : NULL;
    }
    return first ? first->born : 0;
}
