/* Lock: a vote of a correct replica never conflicts with the lock that its earlier votes put on it, unless a
 * certificate of a later view justifies the vote. The protocol defines the rule (protocol->lock):
 *
 *  - HotStuff, basic: a commit vote for (x, v) locks x. A later first vote for y requires that y extends x, or that the
 *    certificate in y's proposal is of a view above v (Yin et al., PODC'19, safeNode).
 *  - HotStuff, chained: the same, and a vote locks the grandparent of its block if the three are of consecutive views
 *    (a view without a block has an empty one in the chain, which is no parent with a certificate: Algorithm 3).
 *  - Tendermint: a precommit for (x, height, round v) locks x. A later prevote of that height, in round r, for y
 * requires that a quorum prevoted for y in a round from v to r-1 (arXiv 1807.04938, algorithm 1, line 29).
 *  - PBFT: a commit vote for (x, v, n) states that its sender prepared x. Each of its view changes to later views
 *    contains a certificate for n of view v or later, until its checkpoint covers n (Castro & Liskov, OSDI'99, §4.4).
 *
 * No false alarm: a lock follows only from votes that the replica sent on its own link. Votes are ordered by view only,
 * because links may have different delays. A block counts as justified by the highest certificate that it was ever
 * proposed with. Where a block between two is unknown, nothing is judged. Both votes of a Byzantine replica become a
 * proof for the oracle accountability once their signatures are verified. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "oracles/facts/chain.h"
#include "oracles/facts/oracles.h"
#include "oracles/facts/proofs.h"
#include "oracles/facts/unread.h"
#include "proxy/base/random.h"

#define LOCKS_MAX 16 /* kept for one replica: as many as the views by which its links may differ */

/* A lock, with the vote that it follows from. */
struct lock {
    struct tc_point at, voted;
    bool spoken; /* the signer sent that vote on its own link */
};

struct replica {
    struct lock locks[LOCKS_MAX];
    uint32_t count;
    uint64_t last_change;  /* hash of the view change judged last */
    uint64_t last_message; /* hash of the message that it was; 0: it was embedded in one */
};

struct tc_oracle {
    const struct tc_oracle_env *env;
    enum tc_lock_rule rule;
    struct tc_chain *chain;
    struct replica *replicas; /* [n] */
    uint64_t locks, judged, unjudged;
};

static bool lock_init(struct tc_oracle *o)
{
    const struct tc_oracle_env *env = o->env;
    o->rule = env->protocol->lock;
    o->replicas = calloc(env->protocol_env.cluster->n, sizeof *o->replicas);
    const bool chained = o->rule == TC_LOCK_COMMIT || o->rule == TC_LOCK_TWO_CHAIN;
    o->chain = chained ? tc_chain_new(env) : NULL;
    return o->replicas && (o->chain || !chained);
}

static uint32_t lock_wants(const struct tc_oracle *o)
{
    if (o->rule == TC_LOCK_NONE)
        return 0;
    return o->rule == TC_LOCK_CARRIED ? TC_KIND_BIT(TC_KIND_VIEW_CHANGE) | TC_WANT_SPOKEN : ~TC_WANT_SPOKEN;
}

static void lock_release(struct tc_oracle *o)
{
    tc_chain_free(o->chain);
    free(o->replicas);
}

static struct tc_value find_value(const uint8_t *digest)
{
    struct tc_value value = {.state = TC_VALUE_BYTES};
    memcpy(value.bytes, digest, TC_VALUE_SIZE);
    return value;
}

static struct tc_slot *point_slot(const struct tc_oracle *o, const struct tc_point *at)
{
    const struct tc_statement s = {.kind = TC_KIND_VOTE,
                                   .view = at->view,
                                   .sequence = at->sequence,
                                   .has_view = true,
                                   .has_sequence = true,
                                   .slot = 1};
    return tc_votes_slot(o->env->votes, &s);
}

static uint8_t find_phase_column(const struct tc_oracle *o, enum tc_kind kind, enum tc_phase phase)
{
    const struct tc_statement s = {.kind = kind, .phase = phase};
    return tc_votes_column(o->env->votes, &s);
}

/* The phase of the vote that locks, and of the vote that is judged. */
static enum tc_phase locking_phase(const struct tc_oracle *o)
{
    return o->rule == TC_LOCK_TWO_CHAIN ? TC_PHASE_NONE
           : o->rule == TC_LOCK_ROUNDS  ? TC_PHASE_PRECOMMIT
                                        : TC_PHASE_COMMIT;
}

static enum tc_phase judged_phase(const struct tc_oracle *o)
{
    return o->rule == TC_LOCK_TWO_CHAIN ? TC_PHASE_NONE
           : o->rule == TC_LOCK_ROUNDS  ? TC_PHASE_PREVOTE
                                        : TC_PHASE_PREPARE;
}

/* Adds the signer's vote to the evidence. Returns whether its signature is valid. */
static bool add_signed_vote(const struct tc_oracle *o, struct tc_finding *f, const struct tc_point *at,
                            enum tc_kind kind, enum tc_phase phase, uint16_t signer)
{
    const uint8_t column = find_phase_column(o, kind, phase);
    const struct tc_value value = find_value(at->digest);
    struct tc_slot *slot = point_slot(o, at);
    const int index = slot && column != TC_NO_COLUMN ? tc_votes_value(slot, &value) : -1;
    return index >= 0 && tc_finding_vote(f, o->env, slot, column, (uint8_t)index, signer) &&
           f->evidence[f->evidence_count - 1].signature_valid;
}

/* Whether a replica that has only lost its disk has sent this vote since. */
static bool is_vote_since_loss(const struct tc_oracle *o, const struct tc_point *at, enum tc_phase phase,
                               uint16_t signer)
{
    const uint8_t column = find_phase_column(o, TC_KIND_VOTE, phase);
    const struct tc_value value = find_value(at->digest);
    const struct tc_slot *slot = point_slot(o, at);
    const int index = slot && column != TC_NO_COLUMN ? tc_votes_value(slot, &value) : -1;
    return index >= 0 && tc_nodeset_has(&o->env->faults->wiped, signer) &&
           tc_votes_is_remembered(o->env->votes, slot, column, (uint8_t)index, signer);
}

/* Reports a correct replica for a message that it sent itself; records every proven breach for accountability. */
static void conclude_finding(const struct tc_oracle *o, const struct tc_finding *f, uint16_t signer, bool spoken,
                             bool proven)
{
    if (proven)
        tc_proofs_add(o->env->proofs, signer, f);
    if (spoken && (f->binds_wiped || tc_oracle_judges(o->env, signer)))
        o->env->report(o->env->judge, f);
}

/* ---- chains: a vote against the lock ---- */

static void report_vote(struct tc_oracle *o, uint16_t signer, bool spoken, const struct tc_block *block,
                        const struct lock *lock, uint64_t now_ns)
{
    const uint16_t leader = tc_protocol_leader(o->env->protocol, &o->env->protocol_env, block->at.view);
    const struct tc_value voted = find_value(block->at.digest);
    const struct tc_value locked = find_value(lock->at.digest);
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_lock, now_ns, "vote");
    f.binds_wiped = is_vote_since_loss(o, &lock->voted, locking_phase(o), signer) &&
                    is_vote_since_loss(o, &block->at, judged_phase(o), signer);
    tc_nodeset_add(&f.suspects, signer);
    f.has_view = f.has_sequence = true;
    f.view = block->at.view;
    f.sequence = block->at.sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s voted for %s of view %" PRIu64 ", which does not extend ", tc_say_who(signer).text,
                tc_say_value(&voted).text, block->at.view);
    tc_text_add(&t, "%s of view %" PRIu64 ", on which its vote of view %" PRIu64 " locks it",
                tc_say_value(&locked).text, lock->at.view, lock->voted.view);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "the certificate in the proposal is of view %" PRIu64 ", not above the lock's",
                block->justify_view);
    bool proven = add_signed_vote(o, &f, &lock->voted, TC_KIND_VOTE, locking_phase(o), signer);
    proven &= add_signed_vote(o, &f, &block->at, TC_KIND_VOTE, judged_phase(o), signer);
    if (!add_signed_vote(o, &f, &block->at, TC_KIND_PROPOSE, judged_phase(o), leader))
        add_signed_vote(o, &f, &block->at, TC_KIND_PROPOSE, TC_PHASE_NONE, leader);
    conclude_finding(o, &f, signer, spoken, proven);
}

/* The highest lock that follows from the signer's votes of earlier views; `sequence` 0: at any sequence number. */
static const struct lock *find_lock_before(const struct replica *r, uint64_t view, uint64_t sequence, bool spoken_only)
{
    const uint32_t count = r->count < LOCKS_MAX ? r->count : LOCKS_MAX;
    const struct lock *best = NULL;
    for (uint32_t i = 0; i < count; i++) {
        const struct lock *lock = &r->locks[i];
        if (lock->voted.view < view && (sequence == 0 || lock->voted.sequence == sequence) &&
            (lock->spoken || !spoken_only) && (!best || lock->at.view > best->at.view))
            best = lock;
    }
    return best;
}

static void judge_vote(struct tc_oracle *o, uint16_t signer, bool spoken, const struct tc_point *at, uint64_t now_ns)
{
    const struct tc_block *block = tc_chain_find(o->chain, at->digest);
    const bool correct = tc_oracle_judges(o->env, signer);
    if (!block) {
        o->unjudged += spoken && correct;
        return;
    }
    o->judged += spoken && correct;
    const struct lock *lock = find_lock_before(&o->replicas[signer], at->view, 0, spoken && correct);
    if (!lock || block->justify_view > lock->at.view)
        return;
    const int extends = tc_chain_extends(o->chain, at->digest, &lock->at);
    /* A message that was not read may have proposed the block with a later certificate. */
    const bool is_unknown = extends < 0 || (extends == 0 && tc_unread_find_offer(o->env->unread, signer, at->sequence));
    if (extends == 0 && !is_unknown)
        report_vote(o, signer, spoken, block, lock, now_ns);
    else if (is_unknown && spoken && correct)
        o->unjudged++;
}

/* ---- rounds: a prevote against the lock ---- */

/* Whether a quorum may have prevoted for the value in the round of this slot; NULL: one without any vote. Faulty
 * replicas may have sent any vote anywhere, and the signer's own votes may be delayed on other links, so these count
 * as prevotes for it. */
static bool may_be_proved(const struct tc_oracle *o, const struct tc_point *vote, const struct tc_slot *slot,
                          uint16_t signer)
{
    const struct tc_value value = find_value(vote->digest);
    const int index = slot ? tc_votes_value(slot, &value) : -1;
    struct tc_nodeset voters = {{0}};
    if (index >= 0)
        voters = tc_votes_signers(o->env->votes, slot, find_phase_column(o, TC_KIND_VOTE, TC_PHASE_PREVOTE),
                                  (uint8_t)index, false);
    else if (slot && tc_votes_is_full(o->env->votes, slot))
        return true; /* its votes were not recorded */
    tc_nodeset_add(&voters, signer);
    for (uint32_t i = 0; i < o->env->protocol_env.cluster->n; i++)
        if (!tc_oracle_judges(o->env, i))
            tc_nodeset_add(&voters, i);
    return tc_is_quorum(o->env->protocol, &o->env->protocol_env, &voters, vote->sequence);
}

static void report_prevote(struct tc_oracle *o, uint16_t signer, const struct tc_point *at, const struct lock *lock,
                           uint64_t now_ns)
{
    const struct tc_value voted = find_value(at->digest), locked = find_value(lock->at.digest);
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_lock, now_ns, "prevote");
    f.binds_wiped = tc_votes_is_past_loss(o->env->votes, signer, at->sequence);
    tc_nodeset_add(&f.suspects, signer);
    f.has_view = f.has_sequence = true;
    f.view = at->view;
    f.sequence = at->sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "%s prevoted for %s in ", tc_say_who(signer).text, tc_say_value(&voted).text);
    tc_text_place(&t, o->env->protocol, &at->view, &at->sequence);
    tc_text_add(&t, ", but its precommit of round %" PRIu64 " locks it on ", lock->at.view);
    tc_text_add(&t, "%s", tc_say_value(&locked).text);
    t = tc_text_begin(f.because, sizeof f.because);
    tc_text_add(&t, "no quorum prevoted for that block from round %" PRIu64 " on", lock->at.view);
    add_signed_vote(o, &f, &lock->voted, TC_KIND_VOTE, locking_phase(o), signer);
    add_signed_vote(o, &f, at, TC_KIND_VOTE, judged_phase(o), signer);
    conclude_finding(o, &f, signer, true, false); /* that a quorum did not vote cannot be proved to others */
}

/* The same for all rounds from the lock to the vote. */
static bool may_be_unlocked(const struct tc_oracle *o, const struct lock *lock, const struct tc_point *at,
                            uint16_t signer)
{
    const struct tc_slot *slot;
    if (may_be_proved(o, at, NULL, signer))
        return true;
    for (uint32_t i = 0; (slot = tc_votes_slot_at(o->env->votes, i)) != NULL; i++)
        if (slot->has_view && slot->sequence == at->sequence && slot->view >= lock->at.view && slot->view < at->view &&
            may_be_proved(o, at, slot, signer))
            return true;
    return false;
}

static void judge_prevote(struct tc_oracle *o, uint16_t signer, const struct tc_point *at, uint64_t now_ns)
{
    const struct lock *lock = find_lock_before(&o->replicas[signer], at->view, at->sequence, true);
    if (!tc_oracle_judges(o->env, signer) && !tc_votes_is_past_loss(o->env->votes, signer, at->sequence))
        return;
    o->judged++;
    if (!lock || memcmp(lock->at.digest, at->digest, TC_VALUE_SIZE) == 0)
        return;
    if (!point_slot(o, &lock->at)) { /* forgotten, and perhaps with it the votes of later rounds */
        o->unjudged++;
        return;
    }
    if (may_be_unlocked(o, lock, at, signer))
        return;
    if (tc_unread_find_offer(o->env->unread, signer, at->sequence))
        o->unjudged++;
    else
        report_prevote(o, signer, at, lock, now_ns);
}

/* ---- votes ---- */

static void record_lock(struct tc_oracle *o, uint16_t signer, bool spoken, const struct tc_point *at)
{
    struct replica *r = &o->replicas[signer];
    struct lock lock = {.at = *at, .voted = *at, .spoken = spoken};
    if (o->rule == TC_LOCK_TWO_CHAIN) {
        const struct tc_block *block = tc_chain_find(o->chain, at->digest);
        const struct tc_block *one = block ? tc_chain_find(o->chain, block->parent) : NULL;
        const struct tc_block *zero = one ? tc_chain_find(o->chain, one->parent) : NULL;
        if (!zero || at->view != one->at.view + 1 || one->at.view != zero->at.view + 1)
            return;
        lock.at = zero->at;
    }
    o->locks += spoken && tc_oracle_judges(o->env, signer);
    struct lock *last = r->count > 0 ? &r->locks[(r->count - 1) % LOCKS_MAX] : NULL;
    /* The vote was first seen in another node's message. A forged one for another sequence number is not the same. */
    if (last && last->voted.view == at->view && last->voted.sequence == at->sequence &&
        memcmp(last->voted.digest, at->digest, TC_VALUE_SIZE) == 0)
        last->spoken |= spoken;
    else
        r->locks[r->count++ % LOCKS_MAX] = lock;
}

static void judge_votes(struct tc_oracle *o, uint64_t now_ns)
{
    size_t count;
    const struct tc_vote *votes = tc_votes_current(o->env->votes, &count);
    for (size_t i = 0; i < count; i++) {
        const struct tc_vote *vote = &votes[i];
        if (tc_votes_column_kind(o->env->votes, vote->column) != TC_KIND_VOTE ||
            !(vote->flags & (TC_VOTE_NEW | TC_VOTE_SPOKEN)) || vote->slot->values[vote->value].state != TC_VALUE_BYTES)
            continue;
        const enum tc_phase phase = tc_votes_column_phase(o->env->votes, vote->column);
        const bool spoken = vote->flags & TC_VOTE_SPOKEN;
        struct tc_point at = {.view = vote->slot->view, .sequence = vote->slot->sequence};
        memcpy(at.digest, vote->slot->values[vote->value].bytes, TC_VALUE_SIZE);
        if (phase == judged_phase(o) && o->rule == TC_LOCK_ROUNDS && spoken)
            judge_prevote(o, vote->signer, &at, now_ns);
        else if (phase == judged_phase(o) && o->rule != TC_LOCK_ROUNDS)
            judge_vote(o, vote->signer, spoken, &at, now_ns);
        if (phase == locking_phase(o))
            record_lock(o, vote->signer, spoken, &at);
    }
}

/* ---- PBFT: a view change that leaves out what its signer committed ---- */

/* The highest sequence number that a checkpoint in the view change covers. */
static uint64_t find_covered(const struct tc_message *m, uint32_t index)
{
    uint64_t most = 0;
    for (uint32_t i = index + 1; i < m->statement_count; i++)
        if (m->statements[i].parent == index && m->statements[i].kind == TC_KIND_CHECKPOINT &&
            m->statements[i].sequence > most)
            most = m->statements[i].sequence;
    return most;
}

static bool has_certificate(const struct tc_message *m, uint32_t index, uint64_t sequence, uint64_t view)
{
    for (uint32_t i = index + 1; i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        if (s->parent == index && s->kind == TC_KIND_CERTIFICATE && s->sequence == sequence && s->view >= view)
            return true;
    }
    return false;
}

/* Returns false if the vote turned out to be forged, or was lost with its signer's disk. */
static bool report_view_change(struct tc_oracle *o, const struct tc_observation *observation, uint32_t index,
                               bool spoken, struct tc_slot *slot, uint8_t column, uint8_t value)
{
    const struct tc_message *m = observation->message.message;
    const struct tc_statement *s = &m->statements[index];
    struct tc_finding f;
    tc_finding_begin(&f, &tc_oracle_lock, observation->time_ns, "view-change");
    f.binds_wiped = tc_nodeset_has(&o->env->faults->wiped, s->signer) &&
                    tc_votes_is_remembered(o->env->votes, slot, column, value, s->signer);
    tc_nodeset_add(&f.suspects, s->signer);
    f.has_view = f.has_sequence = true;
    f.view = s->view;
    f.sequence = slot->sequence;
    struct tc_text t = tc_text_begin(f.text, sizeof f.text);
    tc_text_add(&t, "the view change of %s", tc_say_who(s->signer).text);
    tc_text_add(&t, " to view %" PRIu64 " leaves out sequence %s, for which it had sent a %s in view %" PRIu64, s->view,
                tc_say_number(slot->sequence).text, tc_votes_column_name(o->env->votes, column), slot->view);
    bool proven = tc_finding_vote(&f, o->env, slot, column, value, s->signer) && f.evidence[0].signature_valid;
    const bool valid = tc_votes_check(o->env->votes, s) == 0;
    t = tc_finding_message(&f, observation->time_ns, m->from, m->to, s->signer, m->frame, valid);
    tc_finding_describe(&t, o->env, s, index == 0 ? m->type : "view-change");
    conclude_finding(o, &f, s->signer, spoken, proven && valid);
    return (spoken || proven) && (f.binds_wiped || !tc_nodeset_has(&o->env->faults->wiped, s->signer));
}

static void judge_change(struct tc_oracle *o, const struct tc_observation *observation, uint32_t index)
{
    const struct tc_message *m = observation->message.message;
    const struct tc_statement *s = &m->statements[index];
    if (s->signer >= o->env->protocol_env.cluster->n)
        return;
    const bool spoken = index == 0 && observation->message.sent && !m->touched && m->from == s->signer;
    struct replica *signer = &o->replicas[s->signer];
    const uint64_t message = index == 0 ? tc_random_fold(tc_message_fold(m), 1 + spoken) : 0;
    if (message != 0 && signer->last_message == message) /* the same broadcast */
        return;
    const uint64_t hash = tc_random_fold_bytes(1 + spoken, s->body);
    if (signer->last_change == hash)
        return;
    signer->last_change = hash;
    signer->last_message = message;
    o->judged += spoken && tc_oracle_judges(o->env, s->signer);
    const uint64_t low = find_covered(m, index);
    const uint8_t column = find_phase_column(o, TC_KIND_VOTE, TC_PHASE_COMMIT);
    struct tc_slot *slot;
    for (uint32_t i = 0; column != TC_NO_COLUMN && (slot = tc_votes_slot_at(o->env->votes, i)) != NULL; i++) {
        if (!slot->by_view || slot->view >= s->view || slot->sequence <= low)
            continue;
        for (uint8_t value = 0; value < slot->value_count; value++) {
            const bool sent = tc_votes_spoken(o->env->votes, slot, column, value, s->signer);
            const bool known = sent || tc_votes_knows(o->env->votes, slot, column, value, s->signer);
            if (!known || (spoken && !sent) || has_certificate(m, index, slot->sequence, slot->view))
                continue;
            /* one omission is enough */
            if (report_view_change(o, observation, index, spoken, slot, column, value))
                return;
        }
    }
}

static void judge_changes(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    if (m->statements[0].kind == TC_KIND_VOTE) { /* most messages are votes */
        size_t count;
        const struct tc_vote *votes = tc_votes_current(o->env->votes, &count);
        o->locks += count > 0 && (votes[0].flags & TC_VOTE_SPOKEN) && m->statements[0].phase == TC_PHASE_COMMIT;
        return;
    }
    for (uint32_t i = 0; i < m->statement_count; i++)
        if (m->statements[i].kind == TC_KIND_VIEW_CHANGE)
            judge_change(o, observation, i);
}

/* ---- the oracle ---- */

static void lock_observe(struct tc_oracle *o, const struct tc_observation *observation)
{
    const struct tc_message *m = observation->message.message;
    if (m->statement_count == 0 || o->rule == TC_LOCK_NONE)
        return;
    if (o->rule == TC_LOCK_CARRIED) {
        judge_changes(o, observation);
        return;
    }
    if (m->statements[0].kind == TC_KIND_PROPOSE && o->chain)
        tc_chain_learn(o->chain, m);
    judge_votes(o, observation->time_ns);
}

static void lock_finish(struct tc_oracle *o, uint64_t now_ns, struct tc_oracle_result *result)
{
    const char *what = o->rule == TC_LOCK_CARRIED ? "view change" : "vote";
    result->status = TC_HOLDS;
    result->compared = o->locks;
    snprintf(result->unit, sizeof result->unit, "locks");
    if (o->rule == TC_LOCK_NONE || !o->env->has_messages) {
        const char *no_rule = o->env->protocol->has_stated_rules
                                  ? "for a protocol file, the oracle justification checks locks"
                                  : "the protocol states no rule of locks";
        tc_oracle_not_judged(result, o->rule == TC_LOCK_NONE ? no_rule : "messages are not seen");
        result->foreign = o->rule == TC_LOCK_NONE;
        return;
    }
    if (o->judged == 0 && o->locks > 0 && o->unjudged == 0) {
        char why[96];
        struct tc_text t = tc_text_begin(why, sizeof why);
        tc_text_add(&t, "no %s put the %s lock%s to the test", what, tc_say_number(o->locks).text,
                    o->locks == 1 ? "" : "s");
        tc_oracle_not_judged(result, why);
        return;
    }
    struct tc_text t = tc_text_begin(result->reason, sizeof result->reason);
    tc_text_add(&t, "%s %s%s judged by %s lock%s", tc_say_number(o->judged).text, what, o->judged == 1 ? "" : "s",
                tc_say_number(o->locks).text, o->locks == 1 ? "" : "s");
    if (o->unjudged)
        tc_text_add(&t,
                    ", %" PRIu64 " %ss not (their block, its ancestors or a message to their signer could not be read)",
                    o->unjudged, what);
}

const struct tc_oracle_class tc_oracle_lock = {
    .name = "lock",
    .summary = "no correct replica votes against the lock that its own votes put on it",
    .property = TC_SAFETY,
    .needs_memory = true,
    .observations = TC_OBS_BIT(TC_OBS_MESSAGE),
    .kinds =
        TC_KIND_BIT(TC_KIND_PROPOSE) | TC_KIND_BIT(TC_KIND_VOTE) | TC_KIND_BIT(TC_KIND_VIEW_CHANGE) | TC_WANT_SPOKEN,
    .size = sizeof(struct tc_oracle),
    .init = lock_init,
    .wants = lock_wants,
    .observe = lock_observe,
    .finish = lock_finish,
    .release = lock_release,
};
