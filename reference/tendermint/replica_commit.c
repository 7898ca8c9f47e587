/* Commits, which prove that a block was decided, and the evidence of double votes; both are parts of a block. */
#include "replica_internal.h"

/* ---- commits ---- */

static const struct vote *precommit_for(const struct tendermint *r, const struct vote_pair *pair,
                                        const uint8_t *block_id)
{
    if (tc_tendermint_bug(r, TC_BUG_COMMIT_UNFILTERED))
        return pair->items[0].state == VOTE_NONE ? NULL : &pair->items[0];
    for (uint32_t i = 0; i < 2; i++)
        if (pair->items[i].state == VOTE_BLOCK && tc_digest_same(pair->items[i].block_id, block_id))
            return &pair->items[i];
    return NULL;
}

Tendermint__Commit *tc_tendermint_commit_make(struct tendermint *r, const struct round *round, const uint8_t *block_id)
{
    const struct vote_pair *votes = tc_tendermint_votes_of(r, round, TENDERMINT__TYPE__PRECOMMIT);
    Tendermint__Commit *commit = tc_replica_scratch(&r->base, sizeof *commit);
    uint32_t *signers = tc_replica_scratch(&r->base, r->base.n * sizeof *signers);
    ProtobufCBinaryData *signatures = tc_replica_scratch(&r->base, r->base.n * sizeof *signatures);
    const struct tc_slice id = tc_arena_copy(&r->base.arena, (struct tc_slice){block_id, TC_VALUE_SIZE});
    if (!commit || !signers || !signatures || !id.data)
        return NULL;
    tendermint__commit__init(commit);
    commit->height = r->height;
    commit->round = round->number;
    commit->block_id = tc_wire_binary(id);
    commit->signers = signers;
    commit->signatures = signatures;
    for (uint32_t i = 0; i < r->base.n; i++) {
        const struct vote *vote = r->powers.of[i] > 0 ? precommit_for(r, &votes[i], block_id) : NULL;
        const struct tc_slice signature = {vote ? vote->signature : NULL, TC_SIGNATURE_SIZE};
        if (!vote)
            continue;
        signers[commit->n_signers++] = i;
        signatures[commit->n_signatures++] = tc_wire_binary(tc_arena_copy(&r->base.arena, signature));
    }
    return commit;
}

bool tc_tendermint_commit_check(struct tendermint *r, const Tendermint__Commit *commit,
                                const struct accusations *accused, uint64_t height, const uint8_t *block_id)
{
    const struct powers powers = tc_tendermint_powers(r, accused, height);
    struct tc_nodeset signers = {{0}};
    Tendermint__Vote vote = TENDERMINT__VOTE__INIT;
    Tendermint__SignedVote precommit = TENDERMINT__SIGNED_VOTE__INIT;
    if (!commit || commit->height != height || commit->block_id.len != TC_VALUE_SIZE ||
        !tc_digest_same(commit->block_id.data, block_id) || commit->n_signers != commit->n_signatures ||
        commit->n_signers > r->base.n)
        return false;
    vote.height = height;
    vote.round = commit->round;
    vote.block_id = commit->block_id;
    precommit.type = TENDERMINT__TYPE__PRECOMMIT;
    precommit.vote = &vote;
    for (size_t i = 0; i < commit->n_signers; i++) {
        precommit.validator_index = commit->signers[i];
        precommit.signature = commit->signatures[i];
        if (tc_nodeset_has(&signers, commit->signers[i]) || !tc_tendermint_is_signed(r, &precommit))
            return false;
        tc_nodeset_add(&signers, commit->signers[i]);
    }
    return tc_tendermint_is_quorum(r, &powers, &signers);
}

/* ---- evidence ---- */

void tc_tendermint_accuse(struct tendermint *r, const struct double_vote *votes)
{
    if (r->accused.heights[votes->signer] > 0 || r->evidence_count == EVIDENCE_MAX)
        return;
    for (uint32_t i = 0; i < r->evidence_count && !tc_tendermint_bug(r, TC_BUG_EVIDENCE_REPEATED); i++)
        if (r->evidence[i].signer == votes->signer)
            return;
    r->evidence[r->evidence_count++] = *votes;
    tc_replica_complain(&r->base, votes->signer, "node %u voted for two values in round %u of height %llu",
                        votes->signer, votes->round, (unsigned long long)votes->height);
}

static Tendermint__DuplicateVoteEvidence *evidence_message(struct tendermint *r, const struct double_vote *from)
{
    Tendermint__DuplicateVoteEvidence *out = tc_replica_scratch(&r->base, sizeof *out);
    if (!out)
        return NULL;
    tendermint__duplicate_vote_evidence__init(out);
    out->vote_a = tc_tendermint_vote_message(r, from->type, from->signer, from->height, from->round, &from->votes[0]);
    out->vote_b = tc_tendermint_vote_message(r, from->type, from->signer, from->height, from->round, &from->votes[1]);
    return out->vote_a && out->vote_b ? out : NULL;
}

bool tc_tendermint_evidence_put(struct tendermint *r, Tendermint__Block *block)
{
    block->evidence = tc_replica_scratch(&r->base, EVIDENCE_MAX * sizeof *block->evidence);
    for (uint32_t i = 0; block->evidence && i < r->evidence_count; i++) {
        block->evidence[i] = evidence_message(r, &r->evidence[i]);
        if (!block->evidence[i])
            return false;
        block->n_evidence++;
    }
    return block->evidence != NULL;
}

static bool is_contradiction(const Tendermint__SignedVote *a, const Tendermint__SignedVote *b)
{
    const bool is_same_value =
        a->vote->block_id.len == b->vote->block_id.len &&
        (a->vote->block_id.len == 0 || tc_digest_same(a->vote->block_id.data, b->vote->block_id.data));
    return a->type == b->type && a->validator_index == b->validator_index && a->vote->height == b->vote->height &&
           a->vote->round == b->vote->round && !is_same_value;
}

bool tc_tendermint_evidence_check(struct tendermint *r, const Tendermint__Block *block)
{
    struct tc_nodeset accused = {{0}};
    for (size_t i = 0; i < block->n_evidence; i++) {
        const Tendermint__SignedVote *a = block->evidence[i]->vote_a, *b = block->evidence[i]->vote_b;
        if (i == EVIDENCE_MAX || !a || !b || !tc_tendermint_is_signed(r, a) || !tc_tendermint_is_signed(r, b) ||
            a->vote->height > r->height || !is_contradiction(a, b) || r->accused.heights[a->validator_index] > 0 ||
            tc_nodeset_has(&accused, a->validator_index))
            return false;
        tc_nodeset_add(&accused, a->validator_index);
    }
    return true;
}

void tc_tendermint_evidence_prune(struct tendermint *r)
{
    for (uint32_t i = r->evidence_count; i > 0; i--)
        if (r->accused.heights[r->evidence[i - 1].signer] > 0)
            r->evidence[i - 1] = r->evidence[--r->evidence_count];
}

void tc_tendermint_evidence_settle(struct tendermint *r, const Tendermint__Block *block)
{
    for (size_t i = 0; i < block->n_evidence; i++)
        r->accused.heights[block->evidence[i]->vote_a->validator_index] = r->executed.height;
    tc_tendermint_evidence_prune(r);
}
