/* Justification of HotStuff (Yin et al., PODC'19, algorithms 1 to 3). Implements the paper's rules independently of the
 * replica's code, and over-approximates a replica's knowledge:
 *
 *  - one vote per phase and view, for one block, and none after the replica requested a later view;
 *  - a first vote only for a block that the view's leader proposed to the replica, with the certificate of its parent
 *    and, unless that is of the previous view, a timeout certificate for the view;
 *  - and only if that block extends the locked one, or its justification is of a later view. The lock follows from the
 *    replica's earlier votes: basic, a commit vote locks its block; chained, a vote locks its block's grandparent;
 *  - a vote of a later phase only with the certificate of the previous phase;
 *  - proposals, announcements and new-view messages contain the required certificates, all valid;
 *  - basic: a leader proposes on the highest certificate among the new-view messages of a quorum. This is a breach only
 *    if every quorum that the leader can have received contains a higher one. Not judged in chained HotStuff, where a
 *    leader may enter its view with a timeout certificate from another replica, without the new-view messages behind
 *    it;
 *  - execution only of decided blocks and their ancestors: basic, decided by a certificate of commit votes; chained, by
 *    three certified blocks of consecutive views.
 *
 * A replica knows a certificate if it was offered one, or enough votes to make it. Its own vote counts if it was seen,
 * or if the replica was offered its premise and was not seen to vote for another block. */
#include "justify_parts.h"
#include <stdlib.h>

#define BALLOTS_EXTRA 64 /* of one view, beyond one for each replica */

/* ---- creating and destroying ---- */

static void destroy(struct tc_justifier *j)
{
    if (!j)
        return;
    tc_ballots_free(j->views);
    tc_arena_free(&j->arena);
    free(j);
}

static struct tc_justifier *create(const struct tc_protocol_env *env, tc_breach_fn *sink, void *self, bool chained)
{
    const uint32_t n = env->cluster->n;
    struct tc_justifier *j = calloc(1, sizeof *j + (size_t)n * n * sizeof j->links[0]);
    if (!j)
        return NULL;
    j->env = *env;
    j->sink = sink;
    j->self = self;
    j->chained = chained;
    j->protocol = chained ? &tc_chained_hotstuff : &tc_hotstuff;
    j->n = n;
    j->quorum = tc_protocol_quorum(j->protocol, env->cluster);
    const size_t ballot_size = sizeof(struct tc_ballot) + n * sizeof(struct justify_set) + sizeof(union justify_data);
    j->views = tc_ballots_new(&(struct tc_ballots_options){.n = n,
                                                           .f = env->cluster->f,
                                                           .slots = JUSTIFY_VIEWS,
                                                           .slot_bytes = (n + BALLOTS_EXTRA) * ballot_size,
                                                           .ballot_data = sizeof(union justify_data)});
    tc_arena_init(&j->arena, 16u << 20);
    if (j->views)
        return j;
    destroy(j);
    return NULL;
}

static struct tc_justifier *create_basic(const struct tc_protocol_env *env, tc_breach_fn *sink, void *self)
{
    return create(env, sink, self, false);
}

static struct tc_justifier *create_chained(const struct tc_protocol_env *env, tc_breach_fn *sink, void *self)
{
    return create(env, sink, self, true);
}

/* ---- messages sent by a replica ---- */

static void note_view(struct tc_justifier *j, const struct tc_message *m, bool sent)
{
    const struct tc_statement *s = m->statements;
    if (!s->has_view || s->kind == TC_KIND_REPLY)
        return;
    if (sent && j->first_sent[m->sender] == 0)
        j->first_sent[m->sender] = s->view;
    if (sent)
        tc_ballots_reach(j->views, m->sender, s->view);
    if (j->started)
        return;
    j->started = true;
    j->first_view = s->view;
    tc_ballots_skip_to(j->views, s->view);
}

/* The ballot of a proposed block, made if necessary. NULL: the proposal does not match its digest, or there is no room.
 * The digest does not cover the certificate, so a valid one corrects the view of the parent. */
static struct tc_ballot *add_block(struct tc_justifier *j, const struct tc_message *m, const struct justify_flaw *flaw)
{
    struct tc_ballot_key key;
    uint8_t digest[TC_VALUE_SIZE];
    const Hotstuff__Proposal *body = m->statements[0].fields.base;
    if (!justify_is_block(m->statements) || !justify_key_of(m->statements, JUSTIFY_BLOCK, &key) ||
        body->parent.len != TC_VALUE_SIZE)
        return NULL;
    struct tc_ballot *ballot = justify_find(j, &key);
    const bool is_new = !ballot;
    if (is_new) {
        tc_arena_reset(&j->arena);
        const int rc =
            tc_hotstuff_envelope_digest(m->envelope.base, key.view, key.tag, body->parent.data, &j->arena, digest);
        ballot = rc == 0 && justify_same(digest, key.value.bytes) ? justify_put(j, &key) : NULL;
    }
    if (!ballot)
        return NULL;
    struct justify_block *block = &justify_data(ballot)->block;
    if (is_new) {
        block->parent.state = TC_VALUE_BYTES;
        memcpy(block->parent.bytes, body->parent.data, TC_VALUE_SIZE);
    }
    if (is_new || (!flaw->why && justify_same(block->parent.bytes, body->parent.data)))
        block->parent_view = body->justify ? body->justify->view : 0;
    return ballot;
}

static void sent(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    if (replica >= j->n || m->statement_count == 0 || m->sender != replica)
        return;
    const struct tc_statement *s = m->statements;
    note_view(j, m, true);
    if (s->kind == TC_KIND_PROPOSE) {
        const struct justify_flaw *flaw = tc_hotstuff_justify_carried(j, m);
        add_block(j, m, flaw);
        tc_hotstuff_justify_proposal(j, replica, m, flaw);
    } else if (s->fields.descriptor == (const void *)&hotstuff__new_view__descriptor) {
        tc_hotstuff_justify_new_view(j, replica, m);
    } else if (s->kind == TC_KIND_VOTE) {
        tc_hotstuff_justify_vote(j, replica, m);
    }
}

/* ---- messages offered to a replica ---- */

static void delivered_certificate(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, uint32_t index)
{
    struct tc_ballot_key key;
    const Hotstuff__Certificate *certificate = m->statements[index].fields.base;
    if (!justify_key_of(&m->statements[index], certificate->type, &key) || !tc_hotstuff_is_vote(certificate->type))
        return;
    struct tc_ballot *ballot = justify_put(j, &key);
    if (!ballot || justify_has(&justify_data(ballot)->certified, replica))
        return;
    const struct justify_set signers = tc_hotstuff_justify_signers(j, m, index);
    if (justify_count(&signers) >= j->quorum)
        justify_add(&justify_data(ballot)->certified, replica);
}

static void add_offered(struct tc_justifier *j, uint16_t replica, const struct tc_ballot_key *key, uint16_t signer)
{
    struct tc_ballot *ballot = signer < j->n ? justify_put(j, key) : NULL;
    if (ballot)
        justify_add(&ballot->offered[replica], signer);
}

static void delivered_vote(struct tc_justifier *j, uint16_t replica, const struct tc_statement *s, bool trusted)
{
    struct tc_ballot_key key;
    if (justify_key_of(s, j->protocol->rows[s->type].wire_type, &key) &&
        (trusted || tc_envelope_verify(j->protocol, &j->env, s) == 0))
        add_offered(j, replica, &key, s->signer);
}

static void delivered_proposal(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, bool trusted)
{
    const struct tc_statement *s = m->statements;
    if (!justify_is_block(s) || s->signer != justify_leader(j, s->view))
        return;
    if (!trusted && tc_envelope_verify(j->protocol, &j->env, s) != 0)
        return;
    const struct justify_flaw *flaw = tc_hotstuff_justify_carried(j, m);
    struct tc_ballot *ballot = add_block(j, m, flaw);
    if (ballot && !flaw->why) {
        justify_add(&ballot->offered[replica], s->signer);
    } else if (ballot) {
        struct justify_block *block = &justify_data(ballot)->block;
        if (!block->flaw)
            block->flaw = tc_ballots_alloc(tc_ballots_slot(j->views, s->view), sizeof *flaw);
        if (block->flaw)
            *block->flaw = *flaw;
        justify_add(&block->refused, replica);
    }
}

/* Basic only. Ignores a new-view message with a false signature, as every replica does. */
static void delivered_new_view(struct tc_justifier *j, uint16_t replica, const struct tc_statement *s, bool trusted)
{
    const Hotstuff__NewView *body = s->fields.base;
    const struct tc_ballot_key key = {
        .view = s->view, .tag = body->justify ? body->justify->view : 0, .step = HOTSTUFF__TYPE__NEW_VIEW};
    const int verified = trusted ? 0 : tc_envelope_verify(j->protocol, &j->env, s);
    if (verified == 0 || verified == TC_EKEY)
        add_offered(j, replica, &key, s->signer);
}

static void delivered(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, bool trusted)
{
    if (replica >= j->n || m->statement_count == 0)
        return;
    note_view(j, m, false);
    if (m->statements[0].kind == TC_KIND_PROPOSE)
        delivered_proposal(j, replica, m, trusted);
    else if (!j->chained && m->statements[0].fields.descriptor == (const void *)&hotstuff__new_view__descriptor)
        delivered_new_view(j, replica, &m->statements[0], trusted);
    for (uint32_t i = 0; i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        if (s->kind == TC_KIND_CERTIFICATE && s->parent == 0)
            delivered_certificate(j, replica, m, i);
        else if (s->kind == TC_KIND_VOTE && (i == 0 || s->parent == 0))
            delivered_vote(j, replica, s, trusted);
    }
}

/* ---- executions ---- */

static void observed(struct tc_justifier *j, const struct tc_observation *observation)
{
    if (observation->kind == TC_OBS_NODE_UP && observation->erased_by && observation->node < j->n)
        justify_add(&j->wiped, observation->node);
    if (observation->kind != TC_OBS_EXECUTED || observation->node >= j->n ||
        observation->executed.origin != TC_EXEC_EXECUTED || observation->executed.value.state != TC_VALUE_BYTES)
        return;
    const struct tc_ballot_key block = {.view = observation->executed.view,
                                        .tag = observation->executed.sequence,
                                        .step = JUSTIFY_BLOCK,
                                        .value = observation->executed.value};
    tc_hotstuff_justify_execution(j, observation->node, &block);
}

static void counts(const struct tc_justifier *j, uint64_t *judged, uint64_t *unjudged, uint64_t *late)
{
    *judged = j->judged;
    *unjudged = j->unjudged;
    *late = j->late;
}

const struct tc_justifier_ops tc_hotstuff_justifier = {
    .create = create_basic,
    .sent = sent,
    .delivered = delivered,
    .observed = observed,
    .counts = counts,
    .destroy = destroy,
};

const struct tc_justifier_ops tc_chained_hotstuff_justifier = {
    .create = create_chained,
    .sent = sent,
    .delivered = delivered,
    .observed = observed,
    .counts = counts,
    .destroy = destroy,
};
