/* Rules for view changes and new views, and for entering a view (OSDI'99 §4.4). */
#include "justify_parts.h"
#include "proxy/base/random.h"
#include <stdio.h>

#define VIEW_CHANGES      "OSDI'99 §4.4"
#define NEW_VIEW_SIZE_MAX (1u << 20)
#define EVIDENCE_MAX      (256u << 10) /* bytes of view changes that are kept for one view */

/* ---- ballots ---- */

static void keep_frame(struct tc_ballot_slot *slot, struct tc_ballot *ballot, struct tc_slice frame)
{
    struct justify_record *record = ballot->data;
    struct justify_view *view = slot->data;
    const bool is_evidence = ballot->key.step == JUSTIFY_VIEW_CHANGE;
    if (record->frame.len > 0 || frame.len > (is_evidence ? EVIDENCE_MAX - view->evidence_bytes : NEW_VIEW_SIZE_MAX))
        return;
    record->frame = tc_arena_copy(&slot->arena, frame);
    view->evidence_bytes += is_evidence ? frame.len : 0;
}

/* The ballot of a view change or new view, made if necessary; m is NULL if it is part of another message. NULL: there
 * is no room. */
static struct tc_ballot *add_ballot(struct tc_justifier *j, const struct tc_statement *s, const struct tc_message *m)
{
    struct tc_ballot_key key = {.view = s->view,
                                .step = s->kind == TC_KIND_NEW_VIEW ? JUSTIFY_NEW_VIEW : JUSTIFY_VIEW_CHANGE};
    if (m)
        key.tag = m->touched ? tc_random_fold_bytes(1, m->frame) : tc_message_fold(m);
    struct tc_ballot_slot *slot = tc_ballots_open(j->views, s->view);
    struct tc_ballot *ballot = slot ? tc_ballots_add(j->views, slot, &key) : NULL;
    if (ballot && m)
        keep_frame(slot, ballot, m->frame);
    return ballot;
}

void tc_justify_delivered_view(struct tc_justifier *j, uint16_t replica, const struct tc_statement *s,
                               const struct tc_message *m)
{
    struct tc_ballot *ballot = s->signer < j->n ? add_ballot(j, s, m) : NULL;
    if (ballot)
        justify_add(&ballot->offered[replica], s->signer);
}

/* Notes a view change or new view that the replica sent. Returns its ballot, or NULL if there is nothing to judge. */
static const struct tc_ballot *note_sent(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    tc_ballots_reach(j->views, replica, m->statements[0].view);
    struct tc_ballot *ballot = add_ballot(j, m->statements, m);
    j->unjudged += !ballot;
    if (!ballot || justify_has(&ballot->sent, replica))
        return NULL;
    justify_add(&ballot->sent, replica);
    return ballot;
}

/* ---- entering a view ---- */

/* Whether the new view proposes another digest for this sequence number. */
static bool is_contradicting(const struct justify_record *record, uint64_t sequence, const uint8_t *digest)
{
    return digest && sequence > record->stable && sequence - record->stable <= record->order_count &&
           memcmp(record->orders[sequence - record->stable - 1], digest, TC_VALUE_SIZE) != 0;
}

/* Whether the replica may have sent a view change for `view` before the observation began. Not if its first observed
 * view is earlier. A silent replica may have requested at most the view after the first observed views of the
 * others. */
static bool can_have_left(const struct tc_justifier *j, uint16_t replica, uint64_t view)
{
    const struct justify_replica *r = &j->replicas[replica];
    uint64_t last = r->first_view;
    for (uint32_t i = 0; !r->placed && i < j->n; i++)
        if (j->replicas[i].placed && j->replicas[i].first_view + 1 > last)
            last = j->replicas[i].first_view + 1;
    return !j->fresh && !r->fresh && view <= last;
}

/* Whether these view changes, with those that may precede the observation, can be a quorum. */
static bool can_have_quorum(const struct tc_justifier *j, uint16_t replica, struct justify_set senders, uint64_t view)
{
    for (uint16_t i = 0; i < j->n; i++)
        if (can_have_left(j, i, view))
            justify_add(&senders, i);
    return !j->replicas[replica].fresh && justify_count(&senders) >= j->quorum;
}

static bool check_leader(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, const char *verb,
                         uint64_t view, uint64_t sequence)
{
    const struct tc_ballot_slot *slot = tc_ballots_slot(j->views, view);
    struct justify_set senders =
        slot ? tc_ballots_offered(slot, JUSTIFY_VIEW_CHANGE, view, NULL, replica) : (struct justify_set){0};
    justify_add(&senders, replica); /* a view change needs only a timeout */
    if (justify_count(&senders) >= j->quorum) {
        j->replicas[replica].entered = view;
        j->replicas[replica].entered_top = UINT64_MAX;
        return true;
    }
    if (can_have_quorum(j, replica, senders, view)) {
        j->unjudged++;
        return true;
    }
    tc_justify_breach(
        j, replica, m, "view-without-quorum", VIEW_CHANGES, view, sequence,
        "replica %u %s in view %llu as its primary: it needs view changes of %u replicas, and received %s", replica,
        verb, (unsigned long long)view, j->quorum, tc_ballots_tally_own(&senders, replica).text);
    return false;
}

static void report_backup(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, const char *verb,
                          uint64_t view, uint64_t sequence, const uint8_t *digest, const char *invalid,
                          const struct justify_record *contradicting)
{
    const uint16_t leader = tc_justify_leader(j, view);
    char ours[16], theirs[16], at[48] = "";
    if (sequence > 0)
        snprintf(at, sizeof at, ", sequence %llu,", (unsigned long long)sequence);
    if (contradicting)
        tc_justify_breach(j, replica, m, "vote-against-new-view", VIEW_CHANGES, view, sequence,
                          "replica %u %s %s in view %llu, sequence %llu, where the new view of its primary, replica "
                          "%u, orders %s",
                          replica, verb, tc_justify_short(digest, ours), (unsigned long long)view,
                          (unsigned long long)sequence, leader,
                          tc_justify_short(contradicting->orders[sequence - contradicting->stable - 1], theirs));
    else if (invalid)
        tc_justify_breach(
            j, replica, m, "new-view-unchecked", VIEW_CHANGES, view, 0,
            "replica %u %s in view %llu%s although the new view it received from replica %u does not hold "
            "when recomputed: %s",
            replica, verb, (unsigned long long)view, at, leader, invalid);
    else
        tc_justify_breach(j, replica, m, "outside-view", VIEW_CHANGES, view, sequence,
                          "replica %u %s in view %llu%s but received no new view by its primary, replica %u", replica,
                          verb, (unsigned long long)view, at, leader);
}

/* Caches the entered view, so that most votes need no search. */
static void cache_entered(struct justify_replica *r, uint64_t view, const struct justify_record *record)
{
    if (view < r->entered)
        return;
    r->entered = view;
    r->entered_top = record->stable + record->order_count;
}

static bool check_backup(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, const char *verb,
                         uint64_t view, uint64_t sequence, const uint8_t *digest)
{
    const char *invalid = NULL;
    const struct justify_record *contradicting = NULL;
    struct tc_ballot_slot *slot = tc_ballots_slot(j->views, view);
    for (const struct tc_ballot *b = NULL; slot && (b = tc_ballots_next(slot, b, JUSTIFY_NEW_VIEW, view));) {
        if (justify_count(&b->offered[replica]) == 0)
            continue;
        const struct justify_record *record = tc_justify_check_new_view(j, slot, b);
        if (record->verdict == JUSTIFY_UNREADABLE)
            return true;
        if (record->verdict != JUSTIFY_VALID) {
            invalid = record->why;
        } else if (is_contradicting(record, sequence, digest)) {
            contradicting = record;
        } else {
            cache_entered(&j->replicas[replica], view, record);
            return true;
        }
    }
    if (!invalid && !contradicting && !j->replicas[replica].fresh &&
        can_have_left(j, tc_justify_leader(j, view), view)) { /* and may have sent its new view then */
        j->unjudged++;
        return true;
    }
    report_backup(j, replica, m, verb, view, sequence, digest, invalid, contradicting);
    return false;
}

bool tc_justify_in_view(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, const char *verb,
                        uint64_t view, uint64_t sequence, const uint8_t *digest)
{
    const struct justify_replica *r = &j->replicas[replica];
    if (view == 0 || view <= r->view_floor)
        return true;
    if (view == r->entered && (!digest || sequence > r->entered_top))
        return true;
    if (!tc_ballots_is_complete(j->views, view)) {
        j->unjudged++;
        return true;
    }
    if (tc_justify_leader(j, view) == replica)
        return view == r->entered || check_leader(j, replica, m, verb, view, sequence);
    return check_backup(j, replica, m, verb, view, sequence, digest);
}

/* ---- sending a view change ---- */

/* The replica's last commit for this slot before `view`. */
static const struct tc_ballot_key *last_commit(const struct tc_ballot_slot *slot, uint16_t replica, uint64_t view)
{
    const struct tc_ballot_key *best = NULL;
    for (const struct tc_ballot *b = slot->newest; b; b = b->older)
        if (b->key.step == JUSTIFY_COMMIT && b->key.view < view && justify_has(&b->sent, replica) &&
            (!best || b->key.view > best->view))
            best = &b->key;
    return best;
}

static bool judge_claims(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                         const struct justify_change *change)
{
    for (uint32_t i = 0; i < change->claim_count; i++) {
        const struct justify_claim *claim = &change->claims[i];
        char why[200];
        if (claim->valid)
            continue;
        snprintf(why, sizeof why, "it needs genuine matching prepares of %u backups, and has %s", j->quorum - 1,
                 tc_ballots_tally(&claim->backups).text);
        tc_justify_breach(j, replica, m, "view-change-bad-certificate", VIEW_CHANGES, claim->view, claim->sequence,
                          "replica %u asked for view %llu with a prepared certificate for sequence %llu that does not "
                          "hold: %s",
                          replica, (unsigned long long)change->view, (unsigned long long)claim->sequence,
                          claim->why ? claim->why : why);
        return false;
    }
    return true;
}

static bool judge_omission(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                           const struct justify_change *change, const struct tc_ballot_slot *slot)
{
    const uint64_t sequence = slot->number;
    const struct tc_ballot_key *commit = last_commit(slot, replica, change->view);
    const struct justify_claim *claim = commit ? tc_justify_claim(change, sequence) : NULL;
    const char *rule = "view-change-omits-prepared";
    char digest[16], other[16], how[80] = "holds no certificate for it";
    if (!commit)
        return true;
    if (claim) {
        if (claim->view > commit->view ||
            (claim->view == commit->view && memcmp(claim->digest, commit->value.bytes, TC_VALUE_SIZE) == 0))
            return true;
        rule = claim->view < commit->view ? "view-change-older-certificate" : "view-change-wrong-digest";
        snprintf(how, sizeof how, "names %s of view %llu for it", tc_justify_short(claim->digest, other),
                 (unsigned long long)claim->view);
    }
    tc_justify_breach(j, replica, m, rule, VIEW_CHANGES, commit->view, sequence,
                      "replica %u committed %s in view %llu, sequence %llu, so it was prepared there, but its view "
                      "change to view %llu (stable checkpoint %llu) %s",
                      replica, tc_justify_short(commit->value.bytes, digest), (unsigned long long)commit->view,
                      (unsigned long long)sequence, (unsigned long long)change->view,
                      (unsigned long long)change->stable, how);
    return false;
}

void tc_justify_sent_view_change(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    struct justify_link *link = &j->replicas[replica].links[m->to % TC_NODES_MAX];
    struct justify_change change;
    if (link->open && link->conn == m->conn && s->view > link->requested)
        link->requested = s->view;
    if (!note_sent(j, replica, m))
        return;
    tc_arena_reset(&j->scratch);
    if (!tc_justify_read_change(j, replica, s->fields.base, &change)) {
        j->unjudged++;
        return;
    }
    j->judged++;
    if (!change.stable_valid) {
        tc_justify_breach(j, replica, m, "view-change-bad-checkpoint", "OSDI'99 §4.3", s->view, 0,
                          "replica %u asked for view %llu with stable checkpoint %llu: its proof needs genuine "
                          "checkpoints of %u replicas, and has %s",
                          replica, (unsigned long long)s->view, (unsigned long long)change.stable, j->quorum,
                          tc_ballots_tally(&change.provers).text);
        return;
    }
    if (!judge_claims(j, replica, m, &change))
        return;
    const struct tc_ballot_slot *slot = tc_ballots_after(j->sequences, change.stable);
    while (slot && judge_omission(j, replica, m, &change, slot))
        slot = tc_ballots_after(j->sequences, slot->number);
}

/* ---- sending a new view ---- */

void tc_justify_sent_new_view(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    const struct tc_ballot *ballot = note_sent(j, replica, m);
    if (!ballot)
        return;
    if (tc_justify_leader(j, s->view) != replica) {
        j->judged++;
        tc_justify_breach(j, replica, m, "new-view-by-backup", VIEW_CHANGES, s->view, 0,
                          "replica %u announced view %llu, which replica %u leads", replica,
                          (unsigned long long)s->view, tc_justify_leader(j, s->view));
        return;
    }
    const struct justify_record *record = tc_justify_check_new_view(j, tc_ballots_slot(j->views, s->view), ballot);
    if (record->verdict == JUSTIFY_UNREADABLE) {
        j->unjudged++;
        return;
    }
    j->judged++;
    if (record->verdict == JUSTIFY_VALID) {
        for (uint32_t i = 1; i < m->statement_count; i++)
            if (m->statements[i].parent == 0 && m->statements[i].type == PBFT__TYPE__PRE_PREPARE)
                tc_justify_sent_proposal(j, replica, m, &m->statements[i]);
        return;
    }
    tc_justify_breach(
        j, replica, m, record->verdict == JUSTIFY_NO_QUORUM ? "new-view-without-quorum" : "new-view-wrong-proposals",
        VIEW_CHANGES, s->view, 0, "replica %u announced view %llu, which does not hold when recomputed: %s", replica,
        (unsigned long long)s->view, record->why);
}
