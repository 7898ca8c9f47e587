/* Chains of blocks. An attack may propose a known value with another view, parent or certificate, so every search takes
 * all proposals of a value, and succeeds if one of them does. */
#include "parts.h"

#define VISITS_MAX 4096 /* blocks in one search */

static const struct tc_ballot *next_block(const struct tc_ballot *b, const struct tc_value *value)
{
    while (b && (b->key.step != TC_STEP_PROPOSAL || (value && !tc_values_equal(&b->key.value, value))))
        b = b->older;
    return b;
}

const struct tc_ballot *tc_rules_block(const struct tc_justifier *j, uint64_t view, const struct tc_value *value,
                                       const struct tc_ballot *after)
{
    const struct tc_ballot_slot *slot = after ? NULL : tc_ballots_slot(j->votes, view);
    return next_block(after ? after->older : slot ? slot->newest : NULL, value);
}

bool tc_rules_find_view(const struct tc_justifier *j, const struct tc_value *value, bool lowest, uint64_t *view)
{
    const uint64_t top = tc_ballots_top(j->votes);
    bool is_found = false;
    for (uint64_t back = 0; back < TC_RULES_SLOTS && back <= top && (lowest || !is_found); back++) {
        if (!tc_rules_block(j, top - back, value, NULL))
            continue;
        *view = top - back;
        is_found = true;
    }
    return is_found;
}

/* ---- ancestors ---- */

static enum tc_truth extends(struct tc_justifier *j, const struct tc_ballot *b, const struct tc_value *value,
                             uint64_t view);

/* TC_MAYBE: no such block is kept. */
static enum tc_truth extends_at(struct tc_justifier *j, uint64_t at, const struct tc_value *block,
                                const struct tc_value *value, uint64_t view)
{
    const struct tc_ballot *b = tc_rules_block(j, at, block, NULL);
    enum tc_truth best = b ? TC_NO : TC_MAYBE;
    for (; b && best != TC_YES; b = tc_rules_block(j, at, block, b))
        best = truth_max(best, extends(j, b, value, view));
    return best;
}

static bool is_zero(const struct tc_value *value)
{
    static const struct tc_value zero = {.state = TC_VALUE_BYTES};
    return tc_values_equal(value, &zero);
}

/* A parent that is not the certified block may be one that never crosses the wire. */
static enum tc_truth extends_by_parent(struct tc_justifier *j, const struct tc_ballot *b, const struct tc_value *value,
                                       uint64_t view)
{
    const struct block *block = b->data;
    if (tc_values_equal(&block->parent, value))
        return TC_YES;
    for (uint64_t at = b->key.view - 1; at > view && b->key.view - at < TC_RULES_SLOTS; at--)
        if (tc_rules_block(j, at, &block->parent, NULL))
            return extends_at(j, at, &block->parent, value, view);
    uint64_t known;
    return is_zero(&block->parent) || tc_rules_find_view(j, &block->parent, false, &known) ? TC_NO : TC_MAYBE;
}

static enum tc_truth extends(struct tc_justifier *j, const struct tc_ballot *b, const struct tc_value *value,
                             uint64_t view)
{
    const struct block *block = b->data;
    if (tc_values_equal(&b->key.value, value) || (block->has_proof && tc_values_equal(&block->proof_value, value)))
        return TC_YES;
    if (b->key.view <= view)
        return TC_NO;
    if (j->budget == 0 || block->is_proof_unplaced)
        return TC_MAYBE;
    j->budget--;
    if (block->has_parent_view && (block->parent_view < 0 || (uint64_t)block->parent_view >= b->key.view))
        return TC_NO;
    if (block->has_parent_view)
        return (uint64_t)block->parent_view < view ? TC_NO
                                                   : extends_at(j, (uint64_t)block->parent_view, NULL, value, view);
    enum tc_truth best = block->has_proof || block->has_parent || j->has_proofs ? TC_NO : TC_MAYBE;
    if (block->has_proof && block->proof_view > view && block->proof_view < b->key.view)
        best = extends_at(j, block->proof_view, &block->proof_value, value, view);
    if (best != TC_YES && block->has_parent &&
        !(block->has_proof && tc_values_equal(&block->parent, &block->proof_value)))
        best = truth_max(best, extends_by_parent(j, b, value, view));
    return best;
}

enum tc_truth tc_rules_extends(struct tc_justifier *j, const struct tc_ballot *block, const struct tc_value *value,
                               uint64_t view)
{
    const uint32_t outer = j->budget;
    j->budget = VISITS_MAX;
    const enum tc_truth truth = extends(j, block, value, view);
    j->budget = outer;
    return truth;
}

/* ---- certified chains ---- */

enum tc_truth tc_rules_is_consecutive(const struct tc_justifier *j, const struct place *at, uint32_t step)
{
    const struct tc_value *value = at->is_entry ? NULL : &at->value;
    const struct tc_ballot *b = tc_rules_block(j, at->view, value, NULL);
    enum tc_truth best = at->view <= 1 ? TC_YES : b && j->has_proofs ? TC_NO : TC_MAYBE;
    for (; b && best != TC_YES; b = tc_rules_block(j, at->view, value, b)) {
        const struct block *block = b->data;
        if (block->is_proof_unplaced)
            best = TC_MAYBE;
        else if (block->has_proof && block->proof_step == step && block->proof_view + 1 == at->view)
            best = truth_max(best, block->is_proved);
    }
    return best;
}

/* Whether `length` blocks of consecutive views end with this one, and the first extends the place's value. */
static enum tc_truth ends_chain(struct tc_justifier *j, const struct place *at, uint64_t view,
                                const struct tc_value *value, uint32_t length)
{
    if (length == 1)
        return tc_values_equal(value, &at->value) ? TC_YES : extends_at(j, view, value, &at->value, at->view);
    const struct tc_ballot *b = tc_rules_block(j, view, value, NULL);
    enum tc_truth best = b ? TC_NO : TC_MAYBE;
    for (; b && best != TC_YES; b = tc_rules_block(j, view, value, b)) {
        const struct block *block = b->data;
        if (j->budget == 0)
            return TC_MAYBE;
        j->budget--;
        if (block->has_proof && block->proof_view + 1 == view)
            best = truth_max(best, ends_chain(j, at, view - 1, &block->proof_value, length - 1));
        else if (!j->has_proofs || block->is_proof_unplaced)
            best = truth_max(best, TC_MAYBE);
    }
    return best;
}

/* The same for this block or an ancestor. A certified block vouches for the certificates below it, as correct replicas
 * checked them before they voted: a replica that fetches the ancestors needs none of those. */
static enum tc_truth tops_chain(struct tc_justifier *j, const struct place *at, uint64_t view,
                                const struct tc_value *value, uint32_t length)
{
    enum tc_truth best = ends_chain(j, at, view, value, length);
    const struct tc_ballot *b = length > 1 ? tc_rules_block(j, view, value, NULL) : NULL;
    for (; b && best != TC_YES; b = tc_rules_block(j, view, value, b)) {
        const struct block *block = b->data;
        if (j->budget == 0)
            return TC_MAYBE;
        if (block->has_proof && block->proof_view < view && block->proof_view > at->view)
            best = truth_max(best, tops_chain(j, at, block->proof_view, &block->proof_value, length));
    }
    return best;
}

static enum tc_truth had_chain_in(struct tc_justifier *j, const struct place *at, const struct tc_ballot_slot *slot,
                                  uint32_t step, uint32_t length)
{
    enum tc_truth best = TC_NO;
    for (const struct tc_ballot *b = slot->newest; b && best != TC_YES; b = b->older) {
        if (b->key.step != step || b->key.value.state != TC_VALUE_BYTES)
            continue;
        const struct place last = {.replica = at->replica,
                                   .view = slot->number,
                                   .number = slot->number,
                                   .sequence = ((const struct slot_notes *)slot->data)->members.sequence,
                                   .value = b->key.value,
                                   .supposed = at->supposed};
        const struct shortfall before = j->shortfall;
        const enum tc_truth certified = tc_rules_had_quorum(j, &last, step);
        j->shortfall = before;
        j->budget = VISITS_MAX;
        if (certified != TC_NO)
            best = truth_max(best, truth_min(certified, tops_chain(j, at, last.view, &last.value, length)));
    }
    return best;
}

enum tc_truth tc_rules_had_chain(struct tc_justifier *j, const struct place *at, uint32_t step, uint32_t length)
{
    const uint64_t top = tc_ballots_top(j->votes);
    enum tc_truth best = length > 1 && !j->has_proofs ? TC_MAYBE : TC_NO; /* the description may lack certificates */
    for (uint64_t ahead = length - 1; top >= at->view && ahead <= top - at->view && best != TC_YES; ahead++) {
        const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, at->view + ahead);
        if (ahead > TC_RULES_SLOTS)
            return TC_MAYBE;
        if (!tc_ballots_is_complete(j->votes, at->view + ahead))
            best = truth_max(best, TC_MAYBE);
        if (slot && slot->data)
            best = truth_max(best, had_chain_in(j, at, slot, step, length));
    }
    return best;
}
