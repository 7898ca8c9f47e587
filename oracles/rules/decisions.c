/* Judges the decisions that replicas report, and notes their starts. */
#include "parts.h"

/* A slot that has overflowed cannot accuse, and to search all its views is slow. So only the view is tried in which
 * the replica was offered most votes of the last phase. */
static enum tc_truth may_decide_flooded(struct tc_justifier *j, const struct tc_ballot_slot *slot,
                                        const struct place *at)
{
    struct place then = *at;
    uint32_t most = 0;
    for (const struct tc_ballot *b = slot->newest; b; b = b->older) {
        const uint32_t count = justify_count(&b->offered[at->replica]);
        if (b->key.step != TC_STEP(TC_KIND_VOTE, j->rules->last) || count <= most ||
            !tc_values_equal(&b->key.value, &at->value))
            continue;
        most = count;
        then.view = b->key.view;
    }
    return truth_max(TC_MAYBE, tc_rules_meets(j, &then, j->rules->decide.premise));
}

/* A decision names no view, so the premise may be met in any. A value that no message of the slot has may be spelt
 * otherwise in the log: then any value will do, once the log has shown that its sequence numbers are the messages'. */
static enum tc_truth may_decide_slot(struct tc_justifier *j, struct place *at)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, at->number);
    const struct tc_ballot *newest = slot ? slot->newest : NULL;
    bool is_known = false;
    for (const struct tc_ballot *b = newest; b && at->value.state == TC_VALUE_BYTES; b = b->older)
        is_known |= tc_values_equal(&b->key.value, &at->value);
    j->has_decided_values |= is_known;
    if (is_known && slot->is_partial)
        return may_decide_flooded(j, slot, at);
    enum tc_truth best = is_known || j->has_decided_values || at->value.state == TC_VALUE_ABSENT ? TC_NO : TC_MAYBE;
    struct place then = *at;
    for (const struct tc_ballot *b = newest; b && best != TC_YES; b = b->older) {
        if (is_change_step(b->key.step) || (is_known && !tc_values_equal(&b->key.value, &at->value)))
            continue;
        then.view = b->key.view;
        then.value = b->key.value;
        best = truth_max(best, tc_rules_meets(j, &then, j->rules->decide.premise));
    }
    if (!newest)
        best = truth_max(best, tc_rules_meets(j, at, j->rules->decide.premise));
    struct voices alone = {0};
    justify_add(&alone.signers, at->replica);
    /* A replica that is a quorum alone may have decided in a view of which it has sent nothing yet. */
    if (best == TC_NO && !is_known &&
        tc_rules_is_quorum(j, slot, TC_STEP(TC_KIND_VOTE, j->rules->last), &alone) == TC_YES)
        return TC_MAYBE;
    if (best == TC_NO && j->shortfall.premise)
        at->view = j->shortfall.view;
    return best;
}

/* The newest proposal of the value is tried first, as that is quick. */
static enum tc_truth may_decide_block(struct tc_justifier *j, struct place *at)
{
    enum tc_truth best = TC_NO;
    if (!tc_rules_select_epoch_of(j, &at->value))
        return TC_MAYBE;
    for (int lowest = 0; lowest < 2 && best != TC_YES; lowest++) {
        if (at->value.state != TC_VALUE_BYTES || !tc_rules_find_view(j, &at->value, lowest, &at->view))
            return TC_MAYBE;
        at->number = at->view;
        best = truth_max(best, tc_rules_meets(j, at, j->rules->decide.premise));
    }
    return best;
}

enum tc_truth tc_rules_may_decide(struct tc_justifier *j, struct place *at)
{
    j->shortfall.premise = NULL;
    return j->rules->has_blocks ? may_decide_block(j, at) : may_decide_slot(j, at);
}

static void judge_decision(struct tc_justifier *j, struct place *at, enum tc_truth truth)
{
    const uint64_t judged = j->judged;
    if (tc_rules_is_breach(j, at, truth))
        tc_rules_report_shortfall(j, at, &j->rules->decide);
    j->applied[USE_DECIDE] += j->judged > judged;
}

/* Where log lines may be ahead of the messages, a decision without its premise waits until a later one has its own. */
static void judge_passively(struct tc_justifier *j, struct place *at, enum tc_truth truth)
{
    struct replica *r = &j->replicas[at->replica];
    if (truth == TC_NO) {
        j->unjudged += r->has_pending;
        r->pending = r->has_pending ? r->pending : *at;
        r->has_pending = true;
        return;
    }
    judge_decision(j, at, truth);
    if (truth != TC_YES || !r->has_pending || r->pending.sequence >= at->sequence)
        return;
    r->has_pending = false;
    judge_decision(j, &r->pending, tc_rules_may_decide(j, &r->pending));
}

void tc_rules_observed(struct tc_justifier *j, const struct tc_observation *observation)
{
    j->events++;
    if (observation->node >= j->n)
        return;
    if (observation->kind == TC_OBS_UNDECODED)
        tc_rules_note_undecoded(j, observation);
    if (observation->kind == TC_OBS_NODE_UP && observation->incarnation <= 1)
        j->replicas[observation->node].is_started = true;
    if (observation->kind == TC_OBS_NODE_UP && observation->erased_by && !j->protocol->views_restart) {
        j->replicas[observation->node].is_wiped = true;
        j->replicas[observation->node].rejoined_number = UINT64_MAX;
    }
    if (observation->kind != TC_OBS_EXECUTED || observation->executed.origin != TC_EXEC_EXECUTED)
        return;
    struct place at = {.replica = observation->node,
                       .view = observation->executed.view,
                       .sequence = observation->executed.sequence,
                       .number = observation->executed.sequence,
                       .value = observation->executed.value,
                       .time_ns = observation->time_ns,
                       .is_decision = true};
    j->decided = at.sequence > j->decided ? at.sequence : j->decided;
    if (!j->rules->has_blocks && at.number > j->committed)
        j->committed = at.number;
    if (!j->rules->decide.premise)
        return;
    const enum tc_truth truth = tc_rules_may_decide(j, &at);
    if (j->env.is_passive)
        judge_passively(j, &at, truth);
    else
        judge_decision(j, &at, truth);
}
