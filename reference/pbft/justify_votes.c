/* Rules for pre-prepares, prepares and commits (OSDI'99 §4.2). */
#include "justify_parts.h"
#include "proxy/protocol/base.h"
#include <stdio.h>
#include <string.h>

#define NORMAL_CASE "OSDI'99 §4.2"

static const char *const class_verbs[] = {"proposed", "prepared", "committed"};
static const char *const class_conflicts[] = {"conflicting-pre-prepares", "conflicting-prepares",
                                              "conflicting-commits"};

/* Whether the view began during the observation. It did if it is later than the first observed view of every replica:
 * the views of a correct replica only grow, and no replica enters a view without messages of a quorum. */
static bool is_begun_here(const struct tc_justifier *j, uint64_t view)
{
    for (uint32_t i = 0; i < j->n; i++)
        if (!j->replicas[i].fresh && (!j->replicas[i].placed || view <= j->replicas[i].first_view))
            return false;
    return true;
}

bool tc_justify_is_judgeable(struct tc_justifier *j, uint16_t replica, const struct tc_ballot_slot *slot, uint64_t view)
{
    if (!slot || slot->is_partial) {
        j->unjudged++;
        return false;
    }
    const struct justify_replica *r = &j->replicas[replica];
    const bool unplaced = !r->seen && !r->fresh && !j->fresh; /* it executes before its first observed message */
    const bool late = (unplaced || slot->number <= r->floor) && (view == 0 || !is_begun_here(j, view));
    j->unjudged += late;
    j->late += late;
    return !late;
}

static struct tc_ballot_key with_step(const struct tc_ballot_key *key, enum justify_class class)
{
    return (struct tc_ballot_key){.view = key->view, .step = class, .value = key->value};
}

/* Whether the replica leads the key's view, or was offered the leader's pre-prepare for its value. */
static bool is_proposed(struct tc_justifier *j, uint16_t replica, const struct tc_ballot_slot *slot,
                        const struct tc_ballot_key *key)
{
    const struct tc_ballot_key proposal = with_step(key, JUSTIFY_PROPOSE);
    const uint16_t leader = tc_justify_leader(j, key->view);
    if (leader == replica)
        return true;
    const struct justify_set signers = tc_justify_offered(j, slot, &proposal, replica, 1);
    return justify_has(&signers, leader);
}

/* The backups with a matching prepare that the replica has, given that it has the pre-prepare: those that it was
 * offered, and itself unless it prepared another digest and has kept its data. */
static struct justify_set find_prepares(struct tc_justifier *j, uint16_t replica, const struct tc_ballot_slot *slot,
                                        const struct tc_ballot_key *key)
{
    const struct tc_ballot_key prepare = with_step(key, JUSTIFY_PREPARE);
    const bool has_own =
        tc_ballots_own_vote(slot, &prepare, replica, j->replicas[replica].is_wiped) != TC_OWN_VOTE_OTHER;
    for (uint32_t enough = 0;; enough = UINT32_MAX) {
        struct justify_set set = tc_justify_offered(j, slot, &prepare, replica, enough);
        if (has_own)
            justify_add(&set, replica);
        justify_drop(&set, tc_justify_leader(j, key->view));
        if (justify_count(&set) + 1 >= j->quorum || enough > 0)
            return set;
    }
}

bool tc_justify_is_prepared(struct tc_justifier *j, uint16_t replica, const struct tc_ballot_slot *slot,
                            const struct tc_ballot_key *key)
{
    const struct justify_set prepares = find_prepares(j, replica, slot, key);
    return justify_count(&prepares) + 1 >= j->quorum && is_proposed(j, replica, slot, key);
}

/* Checks that a vote has its pre-prepare. */
static bool check_proposed(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                           const struct tc_ballot_slot *slot, const struct tc_ballot_key *key)
{
    char digest[16], offered[48] = "no pre-prepare for that slot";
    if (is_proposed(j, replica, slot, key))
        return true;
    for (const struct tc_ballot *b = NULL; (b = tc_ballots_next(slot, b, JUSTIFY_PROPOSE, key->view));)
        if (is_proposed(j, replica, slot, &b->key))
            snprintf(offered, sizeof offered, "only %s", tc_justify_short(b->key.value.bytes, digest));
    tc_justify_breach(
        j, replica, m, key->step == JUSTIFY_PREPARE ? "prepare-without-pre-prepare" : "commit-without-pre-prepare",
        NORMAL_CASE, key->view, slot->number,
        "replica %u %s %s in view %llu, sequence %llu: it needs the pre-prepare of its primary, replica "
        "%u, and received %s",
        replica, class_verbs[key->step], tc_justify_short(key->value.bytes, digest), (unsigned long long)key->view,
        (unsigned long long)slot->number, tc_justify_leader(j, key->view), offered);
    return false;
}

static void judge_prepare(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                          const struct tc_ballot_slot *slot, const struct tc_ballot_key *key)
{
    char digest[16];
    if (tc_justify_leader(j, key->view) == replica)
        tc_justify_breach(j, replica, m, "prepare-by-primary", NORMAL_CASE, key->view, slot->number,
                          "replica %u prepared %s in view %llu, sequence %llu, though it leads that view: its "
                          "pre-prepare stands for its prepare",
                          replica, tc_justify_short(key->value.bytes, digest), (unsigned long long)key->view,
                          (unsigned long long)slot->number);
    else if (check_proposed(j, replica, m, slot, key))
        tc_justify_in_view(j, replica, m, "prepared", key->view, slot->number, key->value.bytes);
}

/* Names also the offered prepares for other digests: ". Replica 2 prepared 9c41… instead". */
static void report_commit(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                          const struct tc_ballot_slot *slot, const struct tc_ballot_key *key,
                          const struct justify_set *prepares)
{
    char digest[16], others[160] = "";
    size_t used = 0;
    for (const struct tc_ballot *b = NULL; (b = tc_ballots_next(slot, b, JUSTIFY_PREPARE, key->view));) {
        const struct justify_set signers = tc_justify_offered(j, slot, &b->key, replica, UINT32_MAX);
        for (uint32_t r = 0; r < j->n && used + 48 < sizeof others; r++)
            if (justify_has(&signers, r) && !justify_has(prepares, r) && !tc_values_equal(&b->key.value, &key->value))
                used += (size_t)snprintf(others + used, sizeof others - used, ". Replica %u prepared %s instead", r,
                                         tc_justify_short(b->key.value.bytes, digest));
    }
    tc_justify_breach(j, replica, m, "commit-without-prepared", NORMAL_CASE, key->view, slot->number,
                      "replica %u committed %s in view %llu, sequence %llu. It needed matching prepares from "
                      "%u backups, but had %s%s",
                      replica, tc_justify_short(key->value.bytes, digest), (unsigned long long)key->view,
                      (unsigned long long)slot->number, j->quorum - 1, tc_ballots_tally_own(prepares, replica).text,
                      others);
}

static void judge_commit(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                         const struct tc_ballot_slot *slot, const struct tc_ballot_key *key)
{
    if (!check_proposed(j, replica, m, slot, key))
        return;
    const struct justify_set prepares = find_prepares(j, replica, slot, key);
    if (justify_count(&prepares) + 1 < j->quorum)
        report_commit(j, replica, m, slot, key, &prepares);
    else
        tc_justify_in_view(j, replica, m, "committed", key->view, slot->number, NULL);
}

/* Connections preserve order: after a view change on a connection, the replica sends no vote of a lower view for a slot
 * that began while the connection was up. (Votes for earlier slots may be retransmissions, or be sent for the first
 * time after a crash.) */
static bool check_order(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                        const struct tc_ballot_slot *slot, uint64_t view)
{
    const struct justify_link *link = &j->replicas[replica].links[m->to % TC_NODES_MAX];
    const struct justify_sequence *sequence = slot->data;
    if (!link->open || link->conn != m->conn || link->born >= sequence->born || view >= link->requested)
        return true;
    tc_justify_breach(j, replica, m, "vote-after-view-change", "OSDI'99 §4.4", view, slot->number,
                      "replica %u voted in view %llu, sequence %llu after it had asked for view %llu on the same "
                      "connection",
                      replica, (unsigned long long)view, (unsigned long long)slot->number,
                      (unsigned long long)link->requested);
    return false;
}

/* Notes a proposal or vote that the replica sent, and reports a conflict with an earlier one. Returns its slot, or NULL
 * if there is nothing more to judge. */
static const struct tc_ballot_slot *note_statement(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                                                   uint64_t sequence, const struct tc_ballot_key *key)
{
    char ours[16], theirs[16];
    tc_ballots_reach(j->sequences, replica, sequence);
    struct tc_ballot_slot *slot = key->value.state != TC_VALUE_ABSENT ? tc_justify_slot(j, sequence) : NULL;
    struct tc_ballot *ballot = slot ? tc_ballots_add(j->sequences, slot, key) : NULL;
    j->unjudged += !ballot;
    if (!ballot || justify_has(&ballot->sent, replica))
        return NULL;
    justify_add(&ballot->sent, replica);
    tc_ballots_reach(j->views, replica, key->view);
    const struct tc_ballot *other = tc_ballots_sent_other(slot, key, replica);
    if (!other)
        return tc_justify_is_judgeable(j, replica, slot, key->view) ? slot : NULL;
    tc_justify_breach(j, replica, m, class_conflicts[key->step], NORMAL_CASE, key->view, sequence,
                      "replica %u %s %s in view %llu, sequence %llu after it %s %s there", replica,
                      class_verbs[key->step], tc_justify_short(key->value.bytes, ours), (unsigned long long)key->view,
                      (unsigned long long)sequence, class_verbs[key->step],
                      tc_justify_short(other->key.value.bytes, theirs));
    return j->replicas[replica].is_wiped && tc_justify_is_judgeable(j, replica, slot, key->view) ? slot : NULL;
}

void tc_justify_sent_vote(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    const struct tc_ballot_key key =
        tc_justify_key(s, s->type == PBFT__TYPE__PREPARE ? JUSTIFY_PREPARE : JUSTIFY_COMMIT);
    const struct tc_ballot_slot *slot = note_statement(j, replica, m, s->sequence, &key);
    if (!slot || !check_order(j, replica, m, slot, s->view))
        return;
    j->judged++;
    if (key.step == JUSTIFY_PREPARE)
        judge_prepare(j, replica, m, slot, &key);
    else
        judge_commit(j, replica, m, slot, &key);
}

/* Checks the requests of a proposal: the proposer must not accept one with a false signature. MACs can be verified only
 * by their receivers, so they are not judged. */
static bool judge_batch(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    const Wire__Envelope *envelope = m->envelope.base;
    const struct tc_statement *s = m->statements;
    uint8_t digest[TC_VALUE_SIZE];
    char named[16], found[16];
    tc_arena_reset(&j->scratch);
    if (envelope->n_requests == 0)
        return true;
    if (tc_wire_requests_digest(envelope, &j->scratch, digest) == 0 &&
        memcmp(digest, s->value.bytes, TC_VALUE_SIZE) != 0) {
        tc_justify_breach(j, replica, m, "pre-prepare-wrong-digest", NORMAL_CASE, s->view, s->sequence,
                          "replica %u proposed %s in view %llu, sequence %llu with a batch whose digest is %s", replica,
                          tc_justify_short(s->value.bytes, named), (unsigned long long)s->view,
                          (unsigned long long)s->sequence, tc_justify_short(digest, found));
        return false;
    }
    for (size_t i = 0; i < envelope->n_requests && !tc_wire_uses_macs(j->env.cluster, WIRE__TYPE__REQUEST); i++) {
        if (tc_justify_is_genuine(j, envelope->requests[i]))
            continue;
        tc_justify_breach(j, replica, m, "pre-prepare-invalid-request", NORMAL_CASE, s->view, s->sequence,
                          "replica %u proposed in view %llu, sequence %llu a request that names client %u but is not "
                          "signed by it",
                          replica, (unsigned long long)s->view, (unsigned long long)s->sequence,
                          envelope->requests[i]->sender);
        return false;
    }
    return true;
}

void tc_justify_sent_proposal(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                              const struct tc_statement *s)
{
    char digest[16];
    const struct tc_ballot_key key = tc_justify_key(s, JUSTIFY_PROPOSE);
    if (!note_statement(j, replica, m, s->sequence, &key))
        return;
    j->judged++;
    if (tc_justify_leader(j, s->view) != replica) {
        tc_justify_breach(j, replica, m, "pre-prepare-by-backup", NORMAL_CASE, s->view, s->sequence,
                          "replica %u proposed %s in view %llu, sequence %llu, which replica %u leads", replica,
                          tc_justify_short(s->value.bytes, digest), (unsigned long long)s->view,
                          (unsigned long long)s->sequence, tc_justify_leader(j, s->view));
        return;
    }
    if (s->parent == TC_PARENT_NONE && judge_batch(j, replica, m))
        tc_justify_in_view(j, replica, m, "proposed", s->view, s->sequence, NULL);
}
