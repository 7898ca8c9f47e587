/* Blocks and proposals: making them, and checking those of others. */
#include "replica_internal.h"

static struct tc_slice executed_id(const struct tendermint *r)
{
    return (struct tc_slice){r->executed.block_id, TC_VALUE_SIZE};
}

/* ---- proposing ---- */

/* A new block after the executed one, and its requests. */
static bool make_block(struct tendermint *r, Tendermint__Block *block, Wire__Envelope *envelope)
{
    block->height = r->height;
    block->last_block_id = tc_wire_binary(executed_id(r));
    if (r->last_commit.len > 0 &&
        tc_replica_read_record(&r->base, &tendermint__commit__descriptor, tc_tendermint_slice(&r->last_commit),
                               &block->last_commit) != 0)
        return false;
    return tc_tendermint_evidence_put(r, block) &&
           tc_requests_collect(&r->base, 0, &envelope->requests, &envelope->n_requests);
}

/* The valid block of an earlier round, from its proposal. */
static bool reuse_block(struct tendermint *r, const struct proposal *valid, Tendermint__Block **block,
                        Wire__Envelope *envelope)
{
    void *body;
    const Wire__Envelope *old = tc_replica_read_packed(&r->base, (struct tc_slice){valid->packed, valid->packed_len});
    if (!old || tc_wire_get_body(old, &tendermint__proposal__descriptor, &r->base.arena, &body) != 0)
        return false;
    *block = ((Tendermint__Proposal *)body)->block;
    envelope->requests = old->requests;
    envelope->n_requests = old->n_requests;
    return true;
}

static void send_proposal(struct tendermint *r, Tendermint__Proposal *body, const Wire__Envelope *requests)
{
    uint8_t id[TC_VALUE_SIZE];
    Wire__Envelope envelope;
    if (tc_tendermint_block_id(body->block, requests, &r->base.arena, id) != 0)
        return;
    body->block_id = tc_wire_binary((struct tc_slice){id, TC_VALUE_SIZE});
    if (!tc_replica_envelope(&r->base, TENDERMINT__TYPE__PROPOSAL, &body->base, 0, &envelope))
        return;
    envelope.requests = requests->requests;
    envelope.n_requests = requests->n_requests;
    if (tc_tendermint_proposal_add(r, body->round, body->pol_round, id, &envelope))
        tc_replica_broadcast(&r->base, tc_replica_frame(&r->base, &envelope));
}

/* Lines 14 to 19. Without work, the first round of a height waits for a request. */
void tc_tendermint_propose(struct tendermint *r)
{
    const uint32_t round = tc_tendermint_round(r);
    Tendermint__Proposal body = TENDERMINT__PROPOSAL__INIT;
    Tendermint__Block block = TENDERMINT__BLOCK__INIT;
    Wire__Envelope requests = WIRE__ENVELOPE__INIT;
    if (r->step != STEP_PROPOSE || r->proposed || r->base.out_of_memory ||
        tc_tendermint_proposer(r, r->height, round) != r->base.id ||
        (!tc_tendermint_has_work(r) && r->evidence_count == 0))
        return;
    const bool is_new = r->valid.round < 0 || tc_tendermint_bug(r, TC_BUG_VALID_FORGOTTEN);
    const struct proposal *valid = is_new ? NULL : tc_tendermint_proposal_find(r, NULL, r->valid.block_id);
    body.height = r->height;
    body.round = round;
    body.block = &block;
    body.pol_round = valid ? r->valid.round : ROUND_NONE;
    r->proposed = true;
    r->dirty = true;
    if (valid ? reuse_block(r, valid, &body.block, &requests) : make_block(r, &block, &requests))
        send_proposal(r, &body, &requests);
}

/* ---- receiving ---- */

bool tc_tendermint_is_valid(struct tendermint *r, const Tendermint__Block *block, const Wire__Envelope *envelope,
                            bool decided)
{
    if (block->height != r->height || block->last_block_id.len != TC_VALUE_SIZE ||
        !tc_digest_same(block->last_block_id.data, r->executed.block_id))
        return false;
    const bool is_first = r->executed.height == 0;
    if (is_first
            ? block->last_commit != NULL
            : !tc_tendermint_commit_check(r, block->last_commit, &r->accused, r->executed.height, r->executed.block_id))
        return false;
    return tc_tendermint_evidence_check(r, block) && tc_requests_accept(&r->base, envelope, decided);
}

/* Who has the turn at later heights is not known yet. */
static bool has_turn(const struct tendermint *r, uint32_t sender, const Tendermint__Proposal *body)
{
    return body->height > r->height + 1 || sender == tc_tendermint_proposer(r, body->height, body->round) ||
           tc_tendermint_bug(r, TC_BUG_PROPOSER_UNCHECKED);
}

/* The body if it is well-formed and the proposer's; what it proposes is checked later. */
static const Tendermint__Proposal *read_proposal(struct tendermint *r, const Wire__Envelope *envelope)
{
    void *base;
    if (tc_wire_get_body(envelope, &tendermint__proposal__descriptor, &r->base.arena, &base) != 0)
        return NULL;
    const Tendermint__Proposal *body = base;
    if (!body->block || body->height == 0 || body->round > ROUND_MAX || body->pol_round < ROUND_NONE ||
        body->pol_round >= (int32_t)body->round || body->block_id.len != TC_VALUE_SIZE ||
        !has_turn(r, envelope->sender, body))
        return NULL;
    return tc_replica_authentic(&r->base, envelope) ? body : NULL;
}

void tc_tendermint_on_proposal(struct tendermint *r, const Wire__Envelope *envelope)
{
    uint8_t id[TC_VALUE_SIZE];
    const Tendermint__Proposal *body = read_proposal(r, envelope);
    if (!body) {
        tc_replica_complain(&r->base, r->base.from, "bad proposal of node %u", envelope->sender);
        return;
    }
    if (body->height < r->height || !tc_tendermint_is_current(r, body->height, envelope))
        return;
    const struct round *round = tc_tendermint_round_find(r, body->round);
    if (round && tc_tendermint_proposal_find(r, round, body->block_id.data))
        return;
    if (tc_tendermint_block_id(body->block, envelope, &r->base.arena, id) != 0 ||
        !tc_digest_same(id, body->block_id.data) || !tc_tendermint_is_valid(r, body->block, envelope, false)) {
        tc_replica_complain(&r->base, r->base.from, "invalid block in a proposal of node %u", envelope->sender);
        return;
    }
    (void)tc_tendermint_proposal_add(r, body->round, body->pol_round, id, envelope);
}
