/* Recomputes a new view: V must be a quorum, and O must follow from V (OSDI'99 §4.4). */
#include "justify_parts.h"
#include <stdio.h>

#define ORDERS_MAX 65536 /* sequence numbers that one new view may order */

struct new_view_check {
    struct tc_justifier *j;
    struct justify_record *record;
    uint64_t view;
    char why[200];
    const Pbft__NewView *body;
    struct justify_change *changes; /* valid ones, of different replicas */
    uint32_t count;
    uint16_t leader;
};

static bool has_sender(const struct new_view_check *w, uint32_t sender)
{
    for (uint32_t i = 0; i < w->count; i++)
        if (w->changes[i].sender == sender)
            return true;
    return false;
}

/* false: out of scratch memory. */
static bool read_changes(struct new_view_check *w)
{
    struct tc_justifier *j = w->j;
    w->changes = tc_arena_alloc(&j->scratch, (w->body->n_view_changes + 1) * sizeof *w->changes);
    if (!w->changes)
        return false;
    for (size_t i = 0; i < w->body->n_view_changes; i++) {
        const Wire__Envelope *envelope = w->body->view_changes[i];
        void *body;
        if (envelope->type != PBFT__TYPE__VIEW_CHANGE || envelope->sender >= j->n || has_sender(w, envelope->sender))
            continue;
        const int rc = tc_wire_get_body(envelope, &pbft__view_change__descriptor, &j->scratch, &body);
        if (rc == TC_ELIMIT)
            return false;
        const Pbft__ViewChange *change = body;
        if (rc != 0 || change->view != w->view || !tc_justify_is_genuine(j, envelope))
            continue;
        if (!tc_justify_read_change(j, (uint16_t)envelope->sender, change, &w->changes[w->count]))
            return false;
        if (w->changes[w->count].stable_valid)
            w->count++;
    }
    return true;
}

/* The digest that O proposes for this sequence number; NULL: none, or two different ones. */
static const uint8_t *proposed_digest(const struct new_view_check *w, const Pbft__PrePrepare **proposals,
                                      uint64_t sequence)
{
    const uint8_t *found = NULL;
    for (size_t i = 0; i < w->body->n_pre_prepares; i++) {
        if (!proposals[i] || proposals[i]->sequence != sequence)
            continue;
        if (found && memcmp(found, proposals[i]->digest.data, TC_VALUE_SIZE) != 0)
            return NULL;
        found = proposals[i]->digest.data;
    }
    return found;
}

/* The valid proposals of O: of the leader, genuine, for this view. Entries of others are NULL. NULL: out of scratch
 * memory. */
static const Pbft__PrePrepare **read_proposals(const struct new_view_check *w)
{
    struct tc_justifier *j = w->j;
    const Pbft__PrePrepare **proposals =
        tc_arena_zalloc(&j->scratch, (w->body->n_pre_prepares + 1) * sizeof *proposals);
    for (size_t i = 0; proposals && i < w->body->n_pre_prepares; i++) {
        const Wire__Envelope *envelope = w->body->pre_prepares[i];
        void *body;
        if (envelope->type != PBFT__TYPE__PRE_PREPARE || envelope->sender != w->leader ||
            tc_wire_get_body(envelope, &pbft__pre_prepare__descriptor, &j->scratch, &body) != 0)
            continue;
        const Pbft__PrePrepare *proposal = body;
        if (proposal->view == w->view && proposal->digest.len == TC_VALUE_SIZE && tc_justify_is_genuine(j, envelope))
            proposals[i] = proposal;
    }
    return proposals;
}

/* Recomputes O and compares. `strict` ignores view changes with an invalid certificate; otherwise only the invalid
 * certificates are ignored. Implementations differ in this, so a new view is accepted if it is right either way. */
static bool matches_view_changes(struct new_view_check *w, const Pbft__PrePrepare **proposals, bool strict)
{
    struct justify_record *record = w->record;
    uint64_t stable = 0, top = 0;
    struct justify_set counted = {{0}};
    for (uint32_t i = 0; i < w->count; i++) {
        const struct justify_change *change = &w->changes[i];
        if (strict && !change->claims_valid)
            continue;
        justify_add(&counted, change->sender);
        stable = change->stable > stable ? change->stable : stable;
        for (uint32_t k = 0; k < change->claim_count; k++)
            if (change->claims[k].valid && change->claims[k].sequence > top)
                top = change->claims[k].sequence;
    }
    if (justify_count(&counted) < w->j->quorum) {
        record->verdict = JUSTIFY_NO_QUORUM;
        snprintf(w->why, sizeof w->why, "it needs valid view changes of %u replicas, and has %s", w->j->quorum,
                 tc_ballots_tally(&counted).text);
        return false;
    }
    const uint64_t count = top > stable ? top - stable : 0;
    record->verdict = JUSTIFY_WRONG_ORDERS;
    snprintf(w->why, sizeof w->why, "it orders %llu sequence numbers", (unsigned long long)count);
    record->orders = count <= ORDERS_MAX ? tc_arena_zalloc(&w->j->scratch, count * sizeof *record->orders) : NULL;
    if (!record->orders && count <= ORDERS_MAX)
        record->verdict = JUSTIFY_UNREADABLE;
    if (!record->orders)
        return false;
    for (uint64_t i = 0; i < count; i++) {
        const struct justify_claim *best = NULL;
        char wanted[16], found[16];
        for (uint32_t k = 0; k < w->count; k++) {
            const struct justify_claim *claim =
                strict && !w->changes[k].claims_valid ? NULL : tc_justify_claim(&w->changes[k], stable + 1 + i);
            if (claim && (!best || claim->view > best->view))
                best = claim;
        }
        if (best)
            memcpy(record->orders[i], best->digest, TC_VALUE_SIZE);
        const uint8_t *order = proposed_digest(w, proposals, stable + 1 + i);
        if (order && memcmp(order, record->orders[i], TC_VALUE_SIZE) == 0)
            continue;
        snprintf(w->why, sizeof w->why, "its view changes give %s for sequence %llu, it orders %s",
                 tc_justify_short(record->orders[i], wanted), (unsigned long long)(stable + 1 + i),
                 order ? tc_justify_short(order, found) : "nothing, or not in the primary's name");
        return false;
    }
    record->stable = stable;
    record->order_count = (uint32_t)count;
    record->verdict = JUSTIFY_VALID;
    return true;
}

static void check_frame(struct new_view_check *w)
{
    struct tc_justifier *j = w->j;
    struct justify_record *record = w->record;
    Wire__Envelope *envelope;
    void *body;
    record->verdict = JUSTIFY_UNREADABLE;
    tc_arena_reset(&j->scratch);
    if (record->frame.len == 0 || tc_wire_unpack(record->frame, &j->scratch, &envelope) != 0 ||
        tc_wire_get_body(envelope, &pbft__new_view__descriptor, &j->scratch, &body) != 0)
        return;
    if (!tc_justify_is_genuine(j, envelope)) {
        record->verdict = JUSTIFY_NO_QUORUM;
        snprintf(w->why, sizeof w->why, "its signature is false");
        return;
    }
    w->body = body;
    const Pbft__PrePrepare **proposals = read_proposals(w);
    if (!proposals || !read_changes(w))
        return;
    if (!matches_view_changes(w, proposals, true) && record->verdict != JUSTIFY_UNREADABLE)
        (void)matches_view_changes(w, proposals, false);
}

const struct justify_record *tc_justify_check_new_view(struct tc_justifier *j, struct tc_ballot_slot *slot,
                                                       const struct tc_ballot *ballot)
{
    struct justify_record *record = ballot->data;
    if (record->verdict != JUSTIFY_UNKNOWN)
        return record;
    struct new_view_check w = {
        .j = j, .record = record, .view = slot->number, .leader = tc_justify_leader(j, slot->number)};
    check_frame(&w);
    const size_t orders_size = record->order_count * sizeof *record->orders, why_size = strlen(w.why) + 1;
    uint8_t *kept = tc_ballots_alloc(slot, orders_size + why_size);
    if (!kept) {
        record->verdict = JUSTIFY_UNREADABLE;
        return record;
    }
    record->orders = orders_size > 0 ? memcpy(kept, record->orders, orders_size) : NULL;
    record->why = memcpy(kept + orders_size, w.why, why_size);
    return record;
}
