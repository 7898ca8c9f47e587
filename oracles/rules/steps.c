/* Judges the steps that replicas take: proposals, votes, new views and view changes. */
#include "parts.h"

#include <inttypes.h>
#include <stdio.h>

bool tc_rules_is_placed(const struct tc_justifier *j, const struct tc_statement *s, uint32_t step)
{
    if (is_change_step(step))
        return s->has_view && (s->has_sequence || !j->rules->has_rounds);
    return (s->slot != 0 || j->reader->is_complete) && (j->rules->has_blocks ? s->has_view : s->has_sequence);
}

struct place tc_rules_place(const struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                            const struct tc_statement *s)
{
    return (struct place){.replica = replica,
                          .step = tc_rules_step(j, s),
                          .view = s->view,
                          .sequence = s->sequence,
                          .number = j->rules->has_blocks ? s->view : s->sequence,
                          .value = s->value,
                          .statement = s,
                          .message = m};
}

static void judge_rule(struct tc_justifier *j, const struct place *at, const struct tc_rule *rule, enum use use)
{
    const uint64_t judged = j->judged;
    j->shortfall.premise = NULL;
    if (rule->premise && tc_rules_is_breach(j, at, tc_rules_meets(j, at, rule->premise)))
        tc_rules_report_shortfall(j, at, rule);
    j->applied[use] += j->judged > judged;
}

/* ---- views ---- */

/* The first view needs no reason, and protocols number it 0 or 1. */
static bool is_first_view(const struct tc_justifier *j, const struct place *at)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->changes, change_number(j, at->view, at->sequence));
    const struct tc_ballot_key key = {.view = at->view, .step = TC_STEP_VIEW_CHANGE};
    const struct tc_ballot *change = slot && !j->rules->has_blocks ? tc_ballots_find(slot, &key) : NULL;
    const bool is_requested = change && justify_count(&change->sent) > 0; /* not just by an attack */
    return at->view == 0 || ((!j->has_steps || at->view <= j->first_view) && !is_requested);
}

static void judge_entry(struct tc_justifier *j, const struct place *step)
{
    struct replica *r = &j->replicas[step->replica];
    const uint64_t number = j->rules->has_rounds ? step->sequence : 0;
    if (r->has_entered &&
        (number < r->entered_number || (number == r->entered_number && step->view <= r->entered_view)))
        return;
    r->has_entered = true;
    r->entered_number = number;
    r->entered_view = step->view;
    struct place at = *step;
    at.is_entry = true;
    at.block = NULL;
    if (!is_first_view(j, &at))
        judge_rule(j, &at, &j->rules->enter, USE_ENTER);
    tc_rules_judge_filling(j, &at);
}

static void note_left(struct tc_justifier *j, const struct place *at)
{
    struct replica *r = &j->replicas[at->replica];
    const uint64_t number = j->rules->has_rounds ? at->sequence : 0;
    if (number > r->left_number || (number == r->left_number && at->view > r->left_view)) {
        r->left_number = number;
        r->left_view = at->view;
    }
}

/* A first vote may have been cast before the replica left the view, unless the proposal came only afterwards. Later
 * votes may rest on a quorum alone, so the time of the proposal says nothing about them. */
static void judge_leaving(struct tc_justifier *j, const struct place *at)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, at->number);
    bool is_late = false;
    j->applied[USE_LEAVES] += at->view > j->first_view || j->replicas[at->replica].left_view > j->first_view;
    for (const struct tc_ballot *b = slot->newest; b; b = b->older) {
        const struct block *block = b->data;
        if (!tc_rules_is_proposal_of(b, at) || tc_rules_had_proposal(j, at->replica, b) == TC_NO)
            continue;
        if (!justify_has(&block->late, at->replica) || block->leader == at->replica ||
            justify_has(&b->sent, at->replica))
            return;
        is_late = true;
    }
    if (is_late && tc_rules_is_breach(j, at, TC_NO))
        tc_rules_report(j, at, "leaves", "true", "it had given up that %s before it first received the proposal",
                        tc_rules_view_word(j));
}

/* ---- duties ---- */

/* No replica's window can begin later than the last slot in which any voted to commit. */
static bool judge_window(struct tc_justifier *j, const struct place *at)
{
    const uint64_t window = j->rules->window == TC_WINDOW_OF_CLUSTER ? j->env.cluster->window : j->rules->window;
    if (window == 0 || !j->has_steps || (!j->is_fresh && j->committed == 0))
        return true;
    j->applied[USE_WINDOW]++;
    if (at->number <= j->committed || at->number - j->committed <= window)
        return true;
    char text[24];
    snprintf(text, sizeof text, "%" PRIu64, window);
    j->judged++;
    tc_rules_report(j, at, "window", text, "no replica had voted to commit anything after %" PRIu64, j->committed);
    return false;
}

static void judge_lock(struct tc_justifier *j, const struct place *at)
{
    struct block_lock lock = {0};
    char text[TC_NAME_MAX + 2];
    const enum tc_truth is_free = tc_rules_is_unlocked(j, at, &lock);
    j->applied[USE_LOCK] += lock.value.state != TC_VALUE_ABSENT && is_free != TC_MAYBE;
    if (is_free == TC_YES)
        return;
    struct place locked = *at;
    locked.since = tc_rules_unlockable_since(j, at);
    if (!tc_rules_is_breach(j, &locked, is_free))
        return;
    if (j->rules->lock_depth > 0)
        snprintf(text, sizeof text, "%" PRIu32, j->rules->lock_depth);
    else
        snprintf(text, sizeof text, "\"%s\"", tc_protocol_phase_name(j->protocol, j->rules->lock_phase));
    tc_rules_report(j, at, "lock", text, "it was locked on %s of %s %" PRIu64 ", and %s",
                    tc_rules_value_text(&lock.value).text, tc_rules_view_word(j), lock.view,
                    j->rules->has_blocks ? "the block neither extends that nor carries a newer certificate"
                                         : "had no quorum of first votes since then that frees it");
}

static void judge_adoption(struct tc_justifier *j, const struct place *step)
{
    const struct claim *newest = NULL;
    const enum tc_truth adopts = j->rules->adopts ? tc_rules_adopts(j, step, &newest) : TC_YES;
    struct place at = *step;
    at.needs_changes = true;
    if (adopts != TC_YES && newest && tc_rules_is_breach(j, &at, adopts))
        tc_rules_report(j, &at, "adopts", "true",
                        "the view changes that it had received required another value, such as %s of %s %" PRIu64,
                        tc_rules_value_text(&newest->value).text, tc_rules_view_word(j), newest->view);
}

/* Whether the replica was seen to take the step in this view of the place's sequence number. */
static bool has_taken(const struct tc_justifier *j, const struct place *at, uint32_t step, uint64_t view)
{
    const uint64_t named = view + (step == TC_STEP_VIEW_CHANGE);
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, j->rules->has_blocks ? named : at->sequence);
    for (const struct tc_ballot *b = NULL; slot && (b = tc_ballots_next(slot, b, step, named));)
        if (justify_has(&b->sent, at->replica) && b->key.value.state != TC_VALUE_NIL)
            return true;
    return false;
}

/* The replica's own two messages prove the breach, in either order, so nothing unseen excuses it. */
static void judge_exclusion(struct tc_justifier *j, const struct place *at)
{
    const struct tc_step_list *exclusive = &j->rules->exclusive;
    const uint64_t view = at->view - (at->step == TC_STEP_VIEW_CHANGE);
    if (!is_listed(exclusive, at->step) || at->value.state == TC_VALUE_NIL)
        return;
    j->judged++;
    j->applied[USE_EXCLUSIVE] += at->step == TC_STEP_VIEW_CHANGE || !is_listed(exclusive, TC_STEP_VIEW_CHANGE);
    for (uint32_t i = 0; i < exclusive->count; i++) {
        const uint32_t other = exclusive->steps[i];
        if (other == at->step || !has_taken(j, at, other, view))
            continue;
        if (other == TC_STEP_VIEW_CHANGE)
            tc_rules_report(j, at, "exclusive", exclusive->text, "it has also given up that %s", tc_rules_view_word(j));
        else
            tc_rules_report(j, at, "exclusive", exclusive->text, "it has also sent its %s vote in %s %" PRIu64,
                            tc_protocol_phase_name(j->protocol, TC_STEP_PHASE(other)), tc_rules_view_word(j), view);
    }
}

/* ---- what a replica sends ---- */

static void judge_view_change(struct tc_justifier *j, const struct place *step, const struct tc_message *m)
{
    struct place at = *step;
    at.is_entry = true; /* it is about a view, and no value */
    if (j->changes != j->votes)
        at.number = j->top_number;
    judge_rule(j, &at, &j->rules->view_change, USE_VIEW_CHANGE);
    const struct change *change = j->rules->needs_changes ? tc_rules_change(j, m, 0, at.replica) : NULL;
    if (change && (j->rules->reports || j->rules->adopts))
        tc_rules_judge_reports(j, step, change);
}

static void judge_proposal(struct tc_justifier *j, struct place *at, const struct tc_ballot *b)
{
    const struct block *block = at->block = b->data;
    if (block->leader != TC_NODE_NONE && j->rules->has_leaders) {
        j->judged++;
        j->applied[USE_PROPOSE] += !j->rules->propose.premise;
        if (block->leader != at->replica) {
            tc_rules_report(j, at, "propose", "only the leader", "the leader there is replica %u", block->leader);
            return;
        }
    }
    judge_entry(j, at);
    judge_rule(j, at, &j->rules->propose, USE_PROPOSE);
    if (at->value.state == TC_VALUE_BYTES)
        judge_lock(j, at);
    judge_adoption(j, at);
}

/* Whether a vote for nil answers a proposal of nothing, such as the null request with which a new view fills a gap. */
static bool backs_nothing(const struct tc_justifier *j, const struct place *at)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, at->number);
    for (const struct tc_ballot *b = NULL; (b = tc_ballots_next(slot, b, TC_STEP_PROPOSAL, at->view));)
        if (b->key.value.state != TC_VALUE_BYTES && tc_rules_had_proposal(j, at->replica, b) == TC_YES)
            return j->has_proposed_values && !j->rules->has_rounds;
    return false;
}

static void judge_vote(struct tc_justifier *j, const struct place *at)
{
    struct replica *r = &j->replicas[at->replica];
    const enum tc_phase phase = TC_STEP_PHASE(at->step);
    if (r->rejoined_number == UINT64_MAX)
        r->rejoined_number = j->top_number;
    if (j->rules->only != 0 && tc_rules_ask(j, at, j->rules->only) != TC_YES)
        return;
    judge_entry(j, at);
    if (at->value.state == TC_VALUE_NIL) {
        if (phase == j->rules->first && backs_nothing(j, at))
            judge_adoption(j, at);
        return;
    }
    judge_rule(j, at, &j->rules->votes[phase], (enum use)(USE_VOTE + phase));
    if (phase == j->rules->first) {
        if (j->rules->leaves)
            judge_leaving(j, at);
        judge_lock(j, at);
        judge_adoption(j, at);
    }
    tc_rules_note_lock(j, at);
    if (phase == j->rules->last && at->number > r->committed)
        r->committed = at->number;
}

/* `height` is the sequence number, or the view if there is none. In a chain, the first step may be a timeout. */
static void note_first_step(struct tc_justifier *j, uint64_t view, uint64_t number, uint64_t height)
{
    j->has_steps = true;
    j->is_fresh = height <= 1;
    j->first_view = view;
    for (uint32_t i = 0; i < j->n; i++) {
        j->replicas[i].early_number = number + 1;
        j->replicas[i].early_view = view + 1;
    }
}

/* Where the replicas are. */
static void note_progress(struct tc_justifier *j, const struct place *at)
{
    if (!j->has_steps)
        note_first_step(j, at->view, at->number, at->statement->has_sequence ? at->sequence : at->view);
    j->first_view = at->view < j->first_view ? at->view : j->first_view;
    j->top_number = at->number > j->top_number ? at->number : j->top_number;
    j->top_view = at->view > j->top_view ? at->view : j->top_view;
    if (at->step == TC_STEP(TC_KIND_VOTE, j->rules->last) && at->number > j->committed)
        j->committed = at->number;
}

/* False: the step is of an epoch that the replica has left, or that is not kept. Links have no common order. */
static bool follow_epoch(struct tc_justifier *j, struct replica *r, const struct tc_statement *s)
{
    if (!tc_rules_select_epoch(j, s, false) || j->epoch < r->epoch)
        return false;
    if (j->epoch > r->epoch) {
        r->epoch = j->epoch;
        r->has_entered = false;
        r->left_view = r->lock_count = 0;
        r->extended = (struct block_lock){0};
    }
    return true;
}

static void judge_step(struct tc_justifier *j, struct place *at, struct reading *r, uint32_t index)
{
    const bool is_change = is_change_step(at->step);
    if (!is_change)
        tc_ballots_reach(j->votes, at->replica, at->number);
    if (is_change || j->changes != j->votes)
        tc_ballots_reach(j->changes, at->replica, change_number(j, at->view, at->sequence));
    struct tc_ballot *b = tc_rules_ballot(j, r, index, at->step);
    if (b && justify_has(&b->sent, at->replica))
        return;
    if (b && at->step == TC_STEP_PROPOSAL && at->statement->signature.len == 0 &&
        justify_count(&b->offered[at->replica]) > 0)
        return; /* it passes another's proposal on */
    if (b)
        justify_add(&b->sent, at->replica);
    tc_rules_note_cast(j, at->replica, at->statement);
    if (TC_STEP_KIND(at->step) == TC_KIND_VOTE && !judge_window(j, at))
        return;
    if (!is_change)
        note_progress(j, at);
    else if (!j->has_steps && j->rules->has_blocks && at->step == TC_STEP_VIEW_CHANGE && at->view > 1)
        note_first_step(j, at->view - 1, at->view - 1, at->view - 1);
    judge_exclusion(j, at);
    if (!b) {
        j->unjudged++;
    } else if (at->step == TC_STEP_PROPOSAL) {
        judge_proposal(j, at, b);
    } else if (!is_change) {
        judge_vote(j, at);
    } else if (at->step == TC_STEP_VIEW_CHANGE) {
        judge_view_change(j, at, r->m);
    } else if (at->step == TC_STEP_NEW_VIEW && !j->rules->has_blocks) {
        judge_entry(j, at);
    }
    if (j->rules->leaves)
        note_left(j, at);
}

/* Inside its own message a replica may pass on what others forged in its name, so that must verify. The unsigned
 * proposals in its new view are its own. */
static bool is_own(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, uint32_t index)
{
    const struct tc_statement *first = m->statements, *s = &first[index];
    if (s->kind == TC_KIND_CERTIFICATE || (index > 0 && is_change_step(tc_rules_step(j, s))))
        return false;
    if (index == 0)
        return s->signer == replica;
    if (s->kind == TC_KIND_PROPOSE)
        return s->parent == 0 && first->kind == TC_KIND_NEW_VIEW && first->signer == replica &&
               s->view == first->view && (s->signer == replica || s->signer == TC_NODE_NONE);
    if (s->signer != replica || s->signature.len == 0 || !tc_rules_select_epoch(j, s, true))
        return false;
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, j->rules->has_blocks ? s->view : s->sequence);
    const struct tc_ballot_key key = {.view = s->view, .step = tc_rules_step(j, s), .value = s->value};
    const struct tc_ballot *b = slot ? tc_ballots_find(slot, &key) : NULL;
    return b && !justify_has(&b->sent, replica) && j->protocol->verify(j->protocol, &j->env, s) == 0;
}

/* A vote for an unknown name cannot be judged. If its signer had a proposal of that view, the proposal is not merely
 * late: either the replica or the description is wrong. */
static void note_unnamed_vote(struct tc_justifier *j, uint16_t replica, const struct tc_statement *s)
{
    struct replica *r = &j->replicas[replica];
    const uint64_t number = j->rules->has_blocks ? s->view : s->sequence;
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, number);
    j->unjudged++;
    for (const struct tc_ballot *b = NULL; slot && (b = tc_ballots_next(slot, b, TC_STEP_PROPOSAL, s->view));)
        if (r->misnamed == 0 && tc_rules_had_proposal(j, replica, b) == TC_YES)
            r->misnamed = number + 1;
}

void tc_rules_sent(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    j->events++;
    tc_rules_note_link(j, m);
    if (m->touched)
        return;
    tc_rules_judge_order(j, replica, m);
    if (j->reader->is_complete && m->frame_hash != 0 && m->frame_hash == j->replicas[replica].last_frame)
        return; /* another copy of a broadcast */
    j->replicas[replica].last_frame = m->frame_hash;
    tc_arena_reset(&j->scratch);
    struct reading r = tc_rules_read(j, m, false);
    if (m->statement_count > 0 && m->statements[0].kind == TC_KIND_NEW_VIEW)
        (void)tc_rules_new_view_voices(j, &r); /* to learn whether they show their view changes */
    tc_rules_note_new_view(j, replica, &r);
    for (uint32_t i = 0; i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        const uint32_t step = tc_rules_step(j, s);
        j->has_signers[s->type] |= !tc_nodeset_empty(&s->signers);
        if (i == 0 && step != 0 && s->signer == replica && tc_rules_is_unnamed(j, s))
            note_unnamed_vote(j, replica, s);
        if (step == 0 || !tc_rules_is_placed(j, s, step) || !is_own(j, replica, m, i))
            continue;
        struct place at = tc_rules_place(j, replica, m, s);
        if (follow_epoch(j, &j->replicas[replica], s))
            judge_step(j, &at, &r, i);
        else
            j->unjudged++;
    }
}
