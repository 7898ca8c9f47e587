/* The word `extends`: a block's parent is certified, and each view between the two was skipped. */
#include "parts.h"

/* Whether the replica had a quorum of the step in another view. `value` NULL: for any one value. */
static enum tc_truth had_quorum_in(struct tc_justifier *j, const struct place *at, uint32_t step, uint64_t view,
                                   const struct tc_value *value)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, view);
    struct place then = {.replica = at->replica, .view = view, .number = view, .sequence = at->sequence};
    const bool is_unseen =
        !tc_ballots_is_complete(j->votes, view) || (!j->is_fresh && view <= j->replicas[at->replica].early_view);
    const struct shortfall before = j->shortfall;
    enum tc_truth best = is_unseen ? TC_MAYBE : TC_NO;
    for (const struct tc_ballot *b = NULL; slot && best != TC_YES && (b = tc_ballots_next(slot, b, step, view));) {
        then.value = b->key.value;
        if (!value || tc_values_equal(value, &then.value))
            best = truth_max(best, tc_rules_had_quorum(j, &then, step));
    }
    j->shortfall = before;
    return best;
}

/* Whether each view from `first` up to the place's own was skipped. A view change is kept under the view it asks for.
 */
static enum tc_truth had_skips(struct tc_justifier *j, const struct place *at, uint64_t first, struct shortfall *lack)
{
    enum tc_truth worst = TC_YES;
    for (uint64_t next = at->view; next > first && worst == TC_YES; next--) {
        worst = had_quorum_in(j, at, TC_STEP_VIEW_CHANGE, next, NULL);
        lack->step = TC_STEP_VIEW_CHANGE;
        lack->view = next - 1;
    }
    return worst;
}

/* View 0 is that of the genesis block, unless a replica has taken a step in it. */
static uint64_t get_first_view(const struct tc_justifier *j)
{
    return j->first_view == 0 ? 0 : 1;
}

static enum tc_truth had_parent_in(struct tc_justifier *j, const struct place *at, uint64_t view,
                                   const struct tc_value *value, struct shortfall *lack)
{
    const uint32_t last_step = TC_STEP(TC_KIND_VOTE, j->rules->last);
    lack->step = lack->premise->of;
    lack->view = view;
    if (view >= at->view)
        return TC_NO;
    enum tc_truth certified = view < get_first_view(j) ? TC_YES : had_quorum_in(j, at, lack->step, view, value);
    if (certified != TC_YES)
        certified = truth_max(certified, had_quorum_in(j, at, last_step, view, value));
    return certified == TC_NO ? TC_NO : truth_min(certified, had_skips(j, at, view + 1, lack));
}

/* It is the genesis block if all views were skipped. Otherwise it needs a quorum in or after the last view that was
 * not. */
static enum tc_truth had_unproposed_parent(struct tc_justifier *j, const struct place *at,
                                           const struct tc_value *parent, struct shortfall *lack)
{
    enum tc_truth best = had_skips(j, at, get_first_view(j), lack);
    if (!j->has_named_parents) /* parents may be spelt in another way than values */
        return truth_max(best, TC_MAYBE);
    struct shortfall unused = *lack;
    for (uint64_t view = lack->view; best == TC_NO && view < at->view; view++)
        best = had_parent_in(j, at, view, parent, &unused);
    return best;
}

/* A value may have been proposed in several views. */
static enum tc_truth had_named_parent(struct tc_justifier *j, const struct place *at, const struct tc_value *parent,
                                      struct shortfall *lack)
{
    enum tc_truth best = TC_NO;
    bool is_proposed = false;
    for (uint64_t back = 1; back <= at->view && back < TC_RULES_SLOTS && best != TC_YES; back++) {
        if (!tc_rules_block(j, at->view - back, parent, NULL))
            continue;
        is_proposed = true;
        best = truth_max(best, had_parent_in(j, at, at->view - back, parent, lack));
    }
    j->has_named_parents |= is_proposed;
    return is_proposed ? best : had_unproposed_parent(j, at, parent, lack);
}

static enum tc_truth had_parent_of(struct tc_justifier *j, const struct place *at, const struct block *block,
                                   struct shortfall *lack)
{
    if (block->has_parent_view) {
        const enum tc_truth is_genesis = block->parent_view <= 0 ? had_skips(j, at, get_first_view(j), lack) : TC_NO;
        if (block->parent_view < 0 || is_genesis == TC_YES)
            return is_genesis;
        return truth_max(is_genesis, had_parent_in(j, at, (uint64_t)block->parent_view, NULL, lack));
    }
    if (block->has_parent || block->has_proof)
        return had_named_parent(j, at, block->has_parent ? &block->parent : &block->proof_value, lack);
    return TC_MAYBE;
}

enum tc_truth tc_rules_had_parent(struct tc_justifier *j, const struct place *at, struct shortfall *shortfall)
{
    if (at->supposed != 0) /* else the search would follow the whole chain */
        return TC_YES;
    if (at->block)
        return had_parent_of(j, at, at->block, shortfall);
    enum tc_truth best = TC_NO;
    bool is_offered = false;
    for (const struct tc_ballot *b = NULL; best != TC_YES && (b = tc_rules_block(j, at->view, &at->value, b));) {
        if (tc_rules_had_proposal(j, at->replica, b) == TC_NO)
            continue;
        is_offered = true;
        best = truth_max(best, had_parent_of(j, at, b->data, shortfall));
    }
    return is_offered ? best : TC_MAYBE;
}
