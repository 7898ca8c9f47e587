/* The rules `fills` and `ordered`: what a new view must propose, and what may follow a view change on a connection. */
#include "parts.h"

#include <inttypes.h>

/* ---- fills ---- */

static bool is_part(const struct tc_justifier *j, const struct tc_message *m, uint32_t index, uint32_t step)
{
    const struct tc_statement *s = &m->statements[index];
    return s->parent == 0 && s->view == m->statements[0].view && tc_rules_step(j, s) == step;
}

/* The first sequence number above `base` for which the new view has no proposal of its sender. 0: out of memory. */
static uint64_t find_unproposed(struct tc_justifier *j, struct reading *r, uint64_t base)
{
    const struct tc_message *m = r->m;
    bool *is_proposed = tc_arena_zalloc(&j->scratch, m->statement_count);
    if (!is_proposed)
        return 0;
    for (uint32_t i = 1; i < m->statement_count; i++) {
        const uint64_t sequence = m->statements[i].sequence;
        if (!is_part(j, m, i, TC_STEP_PROPOSAL) || sequence <= base || sequence - base >= m->statement_count)
            continue;
        const struct voices voices = tc_rules_voices(j, r, i);
        is_proposed[sequence - base - 1] |= voices.is_vague || justify_has(&voices.signers, m->statements[0].signer);
    }
    uint32_t count = 0;
    while (is_proposed[count]) /* the last entry is never set */
        count++;
    return base + count + 1;
}

static bool reports_from(const struct change *change, uint64_t sequence)
{
    for (uint32_t i = 0; i < change->claim_count; i++)
        if (change->claims[i].is_valid == TC_YES && change->claims[i].sequence >= sequence)
            return true;
    return false;
}

/* A sequence number that the new view leaves out, although every quorum of its view changes reports that or a higher
 * one. 0: there is none, or that cannot be told. */
static uint64_t find_gap(struct tc_justifier *j, struct reading *r, const struct tc_ballot_slot *slot)
{
    const struct tc_message *m = r->m;
    const struct change **changes = tc_arena_alloc(&j->scratch, m->statement_count * sizeof(struct change *));
    uint32_t count = 0;
    uint64_t base = 0;
    for (uint32_t i = 1; changes && i < m->statement_count; i++) {
        if (!is_part(j, m, i, TC_STEP_VIEW_CHANGE))
            continue;
        const struct change *change = tc_rules_change(j, m, i, m->statements[i].signer);
        if (!change || change->signer >= j->n)
            return 0;
        base = change->base > base ? change->base : base;
        changes[count++] = change;
    }
    const uint64_t gap = find_unproposed(j, r, base);
    struct voices all = {0}, content = {0};
    for (uint32_t i = 0; gap > base && i < count; i++) {
        justify_add(&all.signers, changes[i]->signer);
        if (!reports_from(changes[i], gap))
            justify_add(&content.signers, changes[i]->signer);
    }
    if (tc_rules_is_quorum(j, slot, TC_STEP_VIEW_CHANGE, &all) != TC_YES)
        return 0; /* too few view changes break the rule `enter` */
    return tc_rules_is_quorum(j, slot, TC_STEP_VIEW_CHANGE, &content) == TC_NO ? gap : 0;
}

void tc_rules_note_new_view(struct tc_justifier *j, uint16_t replica, struct reading *r)
{
    const struct tc_statement *s = r->m->statements;
    if (!j->rules->fills || r->m->statement_count == 0 || s->kind != TC_KIND_NEW_VIEW || !s->has_view)
        return;
    const struct tc_ballot_slot *slot = tc_rules_slot(j, r->m, 0, TC_STEP_NEW_VIEW);
    if (!slot)
        return;
    struct slot_notes *notes = slot->data;
    const uint64_t gap = find_gap(j, r, slot);
    justify_add(gap > 0 ? &notes->had_gap : &notes->had_whole, replica);
    notes->gap = gap > 0 ? gap : notes->gap;
}

void tc_rules_judge_filling(struct tc_justifier *j, const struct place *at)
{
    const struct tc_ballot_slot *slot = j->rules->fills ? tc_ballots_slot(j->changes, at->view) : NULL;
    const struct slot_notes *notes = slot ? slot->data : NULL;
    if (!notes)
        return;
    const bool had_whole = justify_has(&notes->had_whole, at->replica);
    const bool had_gap = justify_has(&notes->had_gap, at->replica);
    j->applied[USE_FILLS] += had_whole || had_gap;
    if (had_gap && !had_whole && tc_rules_is_breach(j, at, slot->is_partial ? TC_MAYBE : TC_NO))
        tc_rules_report(j, at, "fills", "true",
                        "the new view proposes nothing for sequence %" PRIu64
                        ", although its view changes report a value there or later",
                        notes->gap);
}

/* ---- ordered ---- */

/* A repeated vote proves nothing, as it may have been cast in time. */
static void judge_vote_order(struct tc_justifier *j, const struct place *at, const struct request *last)
{
    uint64_t *voted_below = &j->replicas[at->replica].voted_below[TC_STEP_PHASE(at->step)];
    if (at->view < *voted_below)
        return;
    *voted_below = at->view + 1;
    if (last->view == 0 || last->conn != at->message->conn)
        return;
    j->applied[USE_ORDERED]++;
    if (at->view < last->view)
        tc_rules_report(j, at, "ordered", "true", "it had already asked for %s %" PRIu64 " on the same connection",
                        tc_rules_view_word(j), last->view);
}

/* Connections have no common order, and bytes from before a restart may arrive late on another one. A vote inside
 * another message is only reported there. */
void tc_rules_judge_order(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    if (!j->rules->is_ordered || m->statement_count == 0 || s->signer != replica || !s->has_view || m->to >= j->n)
        return;
    struct request *last = &j->replicas[replica].requests[m->to];
    if (s->kind == TC_KIND_VIEW_CHANGE && (m->conn != last->conn || s->view > last->view))
        *last = (struct request){.conn = m->conn, .view = s->view};
    if (s->kind != TC_KIND_VOTE)
        return;
    const struct place at = tc_rules_place(j, replica, m, s);
    if (j->rules->only == 0 || tc_rules_ask(j, &at, j->rules->only) == TC_YES)
        judge_vote_order(j, &at, last);
}
