/* Votes: casting them, and checking those of others, which may come from their signer or through a peer. */
#include "proxy/protocol/fields_alloc.h"
#include "replica_internal.h"

#include <string.h>

Tendermint__SignedVote *tc_tendermint_vote_message(struct tendermint *r, uint32_t type, uint16_t signer,
                                                   uint64_t height, uint32_t round, const struct vote *vote)
{
    Tendermint__SignedVote *out = tc_replica_scratch(&r->base, sizeof *out);
    Tendermint__Vote *body = tc_replica_scratch(&r->base, sizeof *body);
    if (!out || !body)
        return NULL;
    tendermint__signed_vote__init(out);
    tendermint__vote__init(body);
    body->height = height;
    body->round = round;
    if (vote->state == VOTE_BLOCK)
        body->block_id = tc_wire_binary((struct tc_slice){vote->block_id, TC_VALUE_SIZE});
    out->type = type;
    out->validator_index = signer;
    out->vote = body;
    out->signature = tc_wire_binary((struct tc_slice){vote->signature, TC_SIGNATURE_SIZE});
    return out;
}

static struct vote read_vote(const Tendermint__SignedVote *signed_vote)
{
    struct vote vote = {.state = signed_vote->vote->block_id.len > 0 ? VOTE_BLOCK : VOTE_NIL};
    if (vote.state == VOTE_BLOCK)
        memcpy(vote.block_id, signed_vote->vote->block_id.data, TC_VALUE_SIZE);
    memcpy(vote.signature, signed_vote->signature.data, TC_SIGNATURE_SIZE);
    return vote;
}

static bool is_same_value(const struct vote *a, const struct vote *b)
{
    return a->state == b->state && (a->state != VOTE_BLOCK || tc_digest_same(a->block_id, b->block_id));
}

/* ---- checking ---- */

static bool is_well_formed(const struct tendermint *r, const Tendermint__SignedVote *signed_vote)
{
    const Tendermint__Vote *vote = signed_vote->vote;
    return vote && tc_tendermint_is_vote(signed_vote->type) && signed_vote->validator_index < r->base.n &&
           signed_vote->signature.len == TC_SIGNATURE_SIZE && vote->height > 0 && vote->round <= ROUND_MAX &&
           (vote->block_id.len == 0 || vote->block_id.len == TC_VALUE_SIZE);
}

/* The signature is checked over the body packed anew: other encodings of the same vote would not fit into a commit. */
bool tc_tendermint_is_signed(struct tendermint *r, const Tendermint__SignedVote *signed_vote)
{
    Wire__Envelope envelope = WIRE__ENVELOPE__INIT;
    if (!is_well_formed(r, signed_vote) || tc_wire_set_body(&envelope, &signed_vote->vote->base, &r->base.arena) != 0)
        return false;
    envelope.type = signed_vote->type;
    envelope.sender = signed_vote->validator_index;
    envelope.signature = signed_vote->signature;
    return tc_replica_authentic(&r->base, &envelope);
}

/* ---- storing ---- */

static void note_double_vote(struct tendermint *r, const Tendermint__SignedVote *signed_vote, const struct vote *first,
                             const struct vote *second)
{
    tc_tendermint_accuse(r, &(struct double_vote){.signer = (uint16_t)signed_vote->validator_index,
                                                  .type = signed_vote->type,
                                                  .round = signed_vote->vote->round,
                                                  .height = signed_vote->vote->height,
                                                  .votes = {*first, *second}});
}

/* Of votes that contradict each other, the first and the latest count, each for its value. A faulty replica could
 * otherwise keep a proof of lock from some replicas by sending them another vote first. For the same reason a vote that
 * belongs to a quorum is not replaced. */
void tc_tendermint_add_vote(struct tendermint *r, const Tendermint__SignedVote *signed_vote)
{
    struct round *round = tc_tendermint_round_open(r, signed_vote->vote->round);
    if (!round)
        return;
    const struct vote vote = read_vote(signed_vote);
    struct vote_pair *pair = &tc_tendermint_votes_of(r, round, signed_vote->type)[signed_vote->validator_index];
    if (pair->items[0].state == VOTE_NONE) {
        pair->items[0] = vote;
    } else if (!is_same_value(&pair->items[0], &vote)) {
        note_double_vote(r, signed_vote, &pair->items[0], &vote);
        if (pair->items[1].state == VOTE_NONE ||
            !tc_tendermint_has_quorum(r, round, signed_vote->type, (enum vote_state)pair->items[1].state,
                                      pair->items[1].block_id))
            pair->items[1] = vote;
    }
}

static bool is_stored(struct tendermint *r, const Tendermint__SignedVote *signed_vote)
{
    const struct round *round = tc_tendermint_round_find(r, signed_vote->vote->round);
    if (!round)
        return false;
    const struct vote vote = read_vote(signed_vote);
    const struct vote_pair *pair = &tc_tendermint_votes_of(r, round, signed_vote->type)[signed_vote->validator_index];
    return is_same_value(&pair->items[0], &vote) || is_same_value(&pair->items[1], &vote);
}

bool tc_tendermint_take_vote(struct tendermint *r, const Tendermint__SignedVote *signed_vote)
{
    if (!is_well_formed(r, signed_vote) || signed_vote->vote->height != r->height)
        return false;
    if (is_stored(r, signed_vote))
        return true;
    if (!tc_tendermint_is_signed(r, signed_vote))
        return false;
    tc_tendermint_add_vote(r, signed_vote);
    return true;
}

/* ---- casting and receiving ---- */

void tc_tendermint_cast(struct tendermint *r, uint32_t type, const uint8_t *block_id)
{
    Tendermint__Vote body = TENDERMINT__VOTE__INIT;
    Tendermint__SignedVote own = TENDERMINT__SIGNED_VOTE__INIT;
    Wire__Envelope envelope;
    if (r->powers.of[r->base.id] == 0)
        return;
    body.height = r->height;
    body.round = tc_tendermint_round(r);
    if (block_id)
        body.block_id = tc_wire_binary((struct tc_slice){block_id, TC_VALUE_SIZE});
    r->dirty = true;
    if (!tc_replica_envelope(&r->base, type, &body.base, 0, &envelope) || envelope.signature.len != TC_SIGNATURE_SIZE)
        return;
    own.type = type;
    own.validator_index = r->base.id;
    own.vote = &body;
    own.signature = envelope.signature;
    tc_tendermint_add_vote(r, &own);
    tc_replica_broadcast(&r->base, tc_replica_frame(&r->base, &envelope));
}

void tc_tendermint_on_vote(struct tendermint *r, const Wire__Envelope *envelope)
{
    void *body;
    Tendermint__SignedVote signed_vote = TENDERMINT__SIGNED_VOTE__INIT;
    if (tc_wire_get_body(envelope, &tendermint__vote__descriptor, &r->base.arena, &body) == 0) {
        signed_vote.type = tc_tendermint_type(envelope);
        signed_vote.validator_index = envelope->sender;
        signed_vote.vote = body;
        signed_vote.signature = envelope->signature;
        if (is_well_formed(r, &signed_vote) && signed_vote.vote->height < r->height)
            return; /* late: the height is decided */
        if (is_well_formed(r, &signed_vote) && tc_tendermint_is_signed(r, &signed_vote)) {
            if (tc_tendermint_is_current(r, signed_vote.vote->height, envelope))
                tc_tendermint_add_vote(r, &signed_vote);
            return;
        }
    }
    tc_replica_complain(&r->base, r->base.from, "bad vote of node %u", envelope->sender);
}
