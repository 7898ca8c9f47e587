/* Records what each replica is offered. */
#include "parts.h"

#include "proxy/base/words.h"
#include "proxy/protocol/auditor.h"

#include <string.h>

#define PROOF_VIEWS_MAX 16 /* of a chain, between a quorum and the proposal that carries it */

void tc_rules_note_link(struct tc_justifier *j, const struct tc_message *m)
{
    struct replica *to = m->to < j->n && m->from < j->n ? &j->replicas[m->to] : NULL;
    if (!to || justify_has(&to->heard, m->from))
        return;
    justify_add(&to->heard, m->from);
    if (j->has_steps && !to->is_started) {
        to->early_number = j->top_number + 1;
        to->early_view = j->top_view + 1;
    }
}

/* ---- messages without a row ---- */

bool tc_rules_is_ignored(const struct tc_rules *rules, const char *name)
{
    return TC_FIND_WORD(rules->ignored, rules->ignored_count, name) >= 0;
}

/* A message without a row may hold votes. So may one that an attack has garbled, for a replica that reads it more
 * leniently. */
static void note_hidden(struct tc_justifier *j, struct replica *to, const struct tc_message *m)
{
    char name[TC_RULES_NAME_MAX];
    if (j->reader->is_complete || (m->from >= TC_CLIENT_FIRST && m->from < TC_NODES_MAX))
        return;
    if (m->touched && (m->statement_count == 0 || m->statements[0].type == 0)) {
        to->unread_at = j->events;
    } else if (j->reader->name_hidden(j->protocol, m, name) && !tc_rules_is_ignored(j->rules, name)) {
        if (m->statement_count > 0 && j->rules->is_catch_up[m->statements[0].type]) {
            to->unread_at = j->events; /* the description need not say what a catch-up holds */
            return;
        }
        to->hidden_at = j->events;
        memcpy(to->hidden, name, sizeof name);
    }
}

void tc_rules_note_undecoded(struct tc_justifier *j, const struct tc_observation *observation)
{
    const char *type = tc_undecoded_type(observation);
    if (observation->peer >= j->n || tc_rules_is_ignored(j->rules, type))
        return;
    j->replicas[observation->peer].hidden_at = j->events;
    memcpy(j->replicas[observation->peer].hidden, type, strlen(type) + 1);
}

/* ---- undescribed proofs in proposals ---- */

/* Adds the authors of the proposals with such a proof that the replica was offered, and that come after the step. */
static void add_provers(const struct tc_justifier *j, const struct place *at, uint32_t step,
                        struct justify_set *provers)
{
    const uint64_t first = j->rules->has_blocks ? at->view : at->sequence;
    const uint64_t reach = j->rules->has_blocks ? PROOF_VIEWS_MAX : 1;
    for (uint64_t ahead = 0; ahead <= reach; ahead++) {
        const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, first + ahead);
        for (const struct tc_ballot *b = slot ? slot->newest : NULL; b; b = b->older) {
            const struct block *block = b->data;
            const bool is_later =
                ahead > 0 || b->key.view > at->view || (b->key.view == at->view && is_change_step(step));
            if (b->key.step == TC_STEP_PROPOSAL && is_later && justify_has(&block->briefed, at->replica))
                join_sets(provers, &b->offered[at->replica]);
        }
    }
}

/* A proof can hold only statements that exist: those that crossed any link, and its author's own. So a payload that
 * merely looks like a proof does not excuse a step for which no quorum has voted. */
bool tc_rules_may_have_proof(struct tc_justifier *j, const struct place *at, const struct tc_ballot_slot *slot,
                             uint32_t step, const struct tc_value *value)
{
    struct voices voices = {0};
    if (j->proof[0])
        add_provers(j, at, step, &voices.signers);
    if (justify_count(&voices.signers) == 0)
        return false;
    const bool counts_proposal = step == first_step(j) && j->rules->is_proposal_vote;
    for (const struct tc_ballot *b = slot ? slot->newest : NULL; b; b = b->older) {
        const bool is_step = step == 0 || b->key.step == step || (counts_proposal && b->key.step == TC_STEP_PROPOSAL);
        if (!is_step || b->key.view != at->view || (value && !tc_values_equal(&b->key.value, value)))
            continue;
        join_sets(&voices.signers, &b->sent);
        voices.is_vague |= justify_count(&b->strange) > 0;
        for (uint32_t i = 0; i < j->n; i++)
            join_sets(&voices.signers, &b->offered[i]);
    }
    if (tc_rules_is_quorum(j, slot, step, &voices) == TC_NO)
        return false;
    j->proof_needed_at = j->events;
    return true;
}

/* ---- statements ---- */

static bool has_left(const struct tc_justifier *j, const struct replica *r, const struct tc_statement *s)
{
    return r->epoch == j->epoch && s->view < r->left_view && (!j->rules->has_rounds || s->sequence == r->left_number);
}

static void offer(struct tc_ballot *b, uint16_t replica, const struct voices *voices)
{
    join_sets(&b->offered[replica], &voices->signers);
    if (voices->is_vague)
        justify_add(&b->strange, replica);
}

static void keep_early_vote(struct tc_justifier *j, uint16_t replica, struct reading *r, uint32_t index, uint32_t step)
{
    const struct tc_statement *s = &r->m->statements[index];
    if (TC_STEP_KIND(step) == TC_KIND_VOTE && s->value.state == TC_VALUE_BYTES && !j->reader->is_complete &&
        j->reader->lacks_view(j->protocol, s))
        j->early[j->early_count++ % EARLY_KEPT] =
            (struct early_vote){step, replica, s->has_sequence, s->sequence, s->value, tc_rules_voices(j, r, index), 0};
}

bool tc_rules_is_unnamed(const struct tc_justifier *j, const struct tc_statement *s)
{
    struct tc_value name;
    return s->kind == TC_KIND_VOTE && s->value.state == TC_VALUE_ABSENT && j->protocol->read_name &&
           j->protocol->read_name(j->protocol, s, &name);
}

/* A vote with an unknown name is for none of the proposals so far, but may be for any later one. True if that accounts
 * for it. It does not once replicas use unknown names themselves: a proposal was then missed or misread. */
static bool keep_unnamed_vote(struct tc_justifier *j, uint16_t replica, struct reading *r, uint32_t index,
                              uint32_t step)
{
    const struct tc_statement *s = &r->m->statements[index];
    if (!tc_rules_is_unnamed(j, s))
        return false;
    j->lacks_names |= !r->m->touched && s->signer == r->m->from;
    j->early[j->early_count++ % EARLY_KEPT] = (struct early_vote){
        step, replica, s->has_sequence, s->sequence, s->value, tc_rules_voices(j, r, index), s->view};
    return !j->lacks_names && index == 0 && s->has_view;
}

void tc_rules_place_early_votes(struct tc_justifier *j, struct tc_ballot_slot *slot, const struct tc_ballot *proposal)
{
    for (uint64_t i = 0; i < j->early_count && i < EARLY_KEPT; i++) {
        const struct early_vote *vote = &j->early[i];
        const bool is_unnamed = vote->value.state == TC_VALUE_ABSENT;
        if ((vote->has_sequence && !j->rules->has_blocks && vote->sequence != slot->number) ||
            (is_unnamed ? vote->view != proposal->key.view : !tc_values_equal(&vote->value, &proposal->key.value)))
            continue;
        const struct tc_ballot_key key = {.view = proposal->key.view, .step = vote->step, .value = proposal->key.value};
        struct tc_ballot *b = tc_ballots_add(j->votes, slot, &key);
        if (b)
            offer(b, vote->replica, &vote->voices);
    }
}

/* An unsigned proposal that a replica passes on unchanged is still the leader's. */
static void offer_proposal(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                           const struct tc_statement *s, struct tc_ballot *b, struct voices *voices)
{
    struct block *block = b->data;
    if (!m->touched && s->signature.len == 0 && s == m->statements && m->from < j->n)
        join_sets(&voices->signers, &b->offered[m->from]);
    if (justify_count(&b->offered[replica]) == 0 && !justify_has(&b->strange, replica) &&
        has_left(j, &j->replicas[replica], s))
        justify_add(&block->late, replica);
    if (s == m->statements && !j->reader->is_complete && j->reader->name_proof(j->protocol, m, j->proof))
        justify_add(&block->briefed, replica);
}

/* A proposal that catch-up brings may have a signature that is not described. It can only stand for one that exists. */
static void offer_fetched(struct tc_justifier *j, uint16_t replica, const struct tc_statement *s)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->votes, j->rules->has_blocks ? s->view : s->sequence);
    const struct place at = {.view = s->view, .value = s->value};
    for (struct tc_ballot *b = slot ? slot->newest : NULL; b; b = b->older)
        if (tc_rules_is_proposal_of(b, &at))
            justify_add(&b->strange, replica);
}

static void offer_change(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, uint32_t index,
                         const struct voices *voices)
{
    const struct tc_statement *first = m->statements, *s = &first[index];
    const bool is_carried =
        index > 0 && (first->kind == TC_KIND_NEW_VIEW || first->kind == TC_KIND_PROPOSE) && first->view == s->view;
    const bool is_share = j->reader->is_complete && index > 0 && first->kind != TC_KIND_NEW_VIEW;
    j->has_carried_changes |= is_carried;
    if (!j->rules->needs_changes || is_share || !justify_has(&voices->signers, s->signer))
        return;
    struct change *change = tc_rules_change(j, m, index, s->signer);
    if (change)
        justify_add(&change->offered, replica);
    if (change && is_carried)
        justify_add(&change->carried, replica);
}

/* A new view stands for the view changes of its signers. One that never shows them is believed if the leader sent it.
 * An aggregate, and the timeout certificate of a chain, can come from any replica. */
static void offer_new_view(struct tc_justifier *j, uint16_t replica, struct reading *r, uint32_t index,
                           const struct voices *sender)
{
    const struct tc_statement *s = &r->m->statements[index];
    const struct voices signers = index == 0 ? tc_rules_new_view_voices(j, r) : *sender;
    const bool is_certificate =
        j->has_signers[s->type] || j->protocol->rows[s->type].is_aggregate || j->rules->has_blocks;
    const uint16_t leader = is_certificate ? TC_NODE_NONE : tc_rules_leader(j, s->view, s->sequence);
    if (leader != TC_NODE_NONE && r->m->touched && !justify_has(&sender->signers, leader))
        return;
    struct tc_ballot *b = tc_rules_ballot(j, r, index, TC_STEP_VIEW_CHANGE);
    if (b)
        offer(b, replica, &signers);
}

/* The rules do not know what follows from a vote that `only` leaves out. */
static bool is_left_out(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, uint32_t index)
{
    const struct tc_statement *s = &m->statements[index];
    if (j->rules->only == 0 || (s->kind != TC_KIND_CERTIFICATE && (s->kind != TC_KIND_VOTE || index > 0)))
        return false;
    const struct place at = tc_rules_place(j, replica, m, s);
    return tc_rules_ask(j, &at, j->rules->only) != TC_YES;
}

static void offer_statement(struct tc_justifier *j, uint16_t replica, struct reading *r, uint32_t index)
{
    const struct tc_statement *s = &r->m->statements[index];
    struct replica *to = &j->replicas[replica];
    const uint32_t step = tc_rules_step(j, s);
    if (j->rules->is_catch_up[s->type])
        to->catch_up_at = j->events;
    if (step == 0 || keep_unnamed_vote(j, replica, r, index, step))
        return;
    keep_early_vote(j, replica, r, index, step);
    if (!tc_rules_is_placed(j, s, step) || is_left_out(j, replica, r->m, index)) {
        to->unread_at = j->events;
        return;
    }
    if (!tc_rules_select_epoch(j, s, r->m->touched))
        return;
    struct voices voices = tc_rules_voices(j, r, index);
    if (step == TC_STEP_NEW_VIEW)
        offer_new_view(j, replica, r, index, &voices);
    if (step == TC_STEP_PROPOSAL && voices.is_vague && index > 0) { /* an unsigned report, and no proposal */
        if (r->m->statements[0].kind == TC_KIND_SYNC)
            offer_fetched(j, replica, s);
        return;
    }
    struct tc_ballot *b = tc_rules_ballot(j, r, index, step);
    if (!b)
        return;
    if (step == TC_STEP_PROPOSAL)
        offer_proposal(j, replica, r->m, s, b, &voices);
    offer(b, replica, &voices);
    if (step == TC_STEP_VIEW_CHANGE)
        offer_change(j, replica, r->m, index, &voices);
}

/* Only what turncoat changed is verified: whatever else a replica sends counts, which can only excuse more. */
void tc_rules_delivered(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, bool trusted)
{
    j->events++;
    tc_rules_note_link(j, m);
    note_hidden(j, &j->replicas[replica], m);
    tc_arena_reset(&j->scratch);
    struct reading r = tc_rules_read(j, m, m->touched);
    for (uint32_t i = 0; i < m->statement_count; i++)
        offer_statement(j, replica, &r, i);
    tc_rules_note_new_view(j, replica, &r);
}
