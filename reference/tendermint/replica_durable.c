/* Writing and reading durable records.
 *
 *   kind (1 byte) ‖
 *     VALID     packed Envelope of a proposal: its block became the valid one; before the precommit for it
 *     VOTING    packed Voting: round, step, lock, own votes; before the votes are sent
 *     DECISION  packed Envelope of type DECISION: block, commit and requests; before they are executed
 *     SNAPSHOT  packed Snapshot; replaces all earlier records
 *
 * After a restart, the decisions since the snapshot are executed again. The last VOTING record of the present height
 * counts; without one, nothing was signed there. */
#include "proxy/protocol/fields_alloc.h"
#include "replica_internal.h"

#include <string.h>

enum { RECORD_VALID = 1, RECORD_VOTING, RECORD_DECISION, RECORD_SNAPSHOT };

static const struct tc_slice no_head = {NULL, 0};

/* ---- writing ---- */

static void write_packed(struct tendermint *r, uint8_t kind, struct tc_slice packed)
{
    if (!r->base.replaying)
        tc_replica_persist(&r->base, TC_OUT_PERSIST, tc_replica_record(&r->base, kind, packed, NULL));
}

void tc_tendermint_record_valid(struct tendermint *r, const struct proposal *proposal)
{
    write_packed(r, RECORD_VALID, (struct tc_slice){proposal->packed, proposal->packed_len});
}

void tc_tendermint_record_decision(struct tendermint *r, struct tc_slice packed)
{
    write_packed(r, RECORD_DECISION, packed);
}

/* The replica's own votes are kept for a second round, and all precommits with which it may have left that: others can
 * need them to leave it, too, when no other correct replica has the vote of a faulty one among them. */
static bool is_kept(const struct tendermint *r, const struct round *round, uint32_t type, uint32_t signer,
                    const struct vote *vote)
{
    if (signer == r->base.id && round->number + 1 >= r->base.view && vote->state != VOTE_NONE)
        return true;
    if (type == TENDERMINT__TYPE__PRECOMMIT && round->number + 1 == r->base.view && vote->state != VOTE_NONE)
        return true;
    return type == TENDERMINT__TYPE__PREVOTE && (int32_t)round->number == r->valid.round && vote->state == VOTE_BLOCK &&
           tc_digest_same(vote->block_id, r->valid.block_id);
}

static void put_votes(struct tendermint *r, Tendermint__Voting *out, uint32_t number)
{
    const struct round *round = tc_tendermint_round_find(r, number);
    for (uint32_t i = 0; round && i < 4 * r->base.n; i++) {
        const struct vote *vote = &round->votes[i / 2].items[i % 2];
        const uint32_t type = i / 2 < r->base.n ? TENDERMINT__TYPE__PREVOTE : TENDERMINT__TYPE__PRECOMMIT;
        const uint16_t signer = (uint16_t)(i / 2 % r->base.n);
        Tendermint__SignedVote *made = is_kept(r, round, type, signer, vote)
                                           ? tc_tendermint_vote_message(r, type, signer, r->height, number, vote)
                                           : NULL;
        if (made)
            out->votes[out->n_votes++] = made;
    }
}

static void make_voting(struct tendermint *r, Tendermint__Voting *out)
{
    *out = (Tendermint__Voting)TENDERMINT__VOTING__INIT;
    out->height = r->height;
    out->round = tc_tendermint_round(r);
    out->step = r->step;
    out->proposed = r->proposed;
    out->locked_round = r->locked.round;
    out->locked_block_id = tc_wire_binary((struct tc_slice){r->locked.block_id, TC_VALUE_SIZE});
    out->valid_round = r->valid.round;
    out->valid_block_id = tc_wire_binary((struct tc_slice){r->valid.block_id, TC_VALUE_SIZE});
    out->votes = tc_replica_scratch(&r->base, (size_t)12 * r->base.n * sizeof *out->votes);
    if (!out->votes)
        return;
    put_votes(r, out, out->round);
    if (out->round > 0)
        put_votes(r, out, out->round - 1);
    if (r->valid.round >= 0 && (uint32_t)r->valid.round + 1 < out->round)
        put_votes(r, out, (uint32_t)r->valid.round);
}

void tc_tendermint_record_voting(struct tendermint *r)
{
    Tendermint__Voting voting;
    if (tc_tendermint_bug(r, TC_BUG_VOTES_FORGOTTEN))
        return;
    make_voting(r, &voting);
    tc_replica_persist(&r->base, TC_OUT_PERSIST, tc_replica_record(&r->base, RECORD_VOTING, no_head, &voting.base));
}

void tc_tendermint_state_message(struct tendermint *r, Tendermint__State *out)
{
    *out = (Tendermint__State)TENDERMINT__STATE__INIT;
    out->height = r->stable.height;
    out->block_id = tc_wire_binary((struct tc_slice){r->stable.block_id, TC_VALUE_SIZE});
    out->snapshot = tc_wire_binary(tc_tendermint_slice(&r->snapshot));
    out->accused = tc_replica_scratch(&r->base, r->base.n * sizeof *out->accused);
    for (uint32_t i = 0; out->accused && i < r->base.n; i++)
        out->accused[out->n_accused++] = r->stable_accused.heights[i];
    if (tc_replica_read_record(&r->base, &tendermint__commit__descriptor, tc_tendermint_slice(&r->stable_commit),
                               &out->commit) != 0)
        r->base.out_of_memory = true;
}

/* A snapshot is taken when a height has just begun, so there is no valid block yet. The last decision stays with it:
 * the replica may be the only correct one that has it, and a state needs several equal ones. */
void tc_tendermint_record_snapshot(struct tendermint *r)
{
    Tendermint__Snapshot snapshot = TENDERMINT__SNAPSHOT__INIT;
    Tendermint__State state;
    Tendermint__Voting voting;
    tc_tendermint_state_message(r, &state);
    make_voting(r, &voting);
    snapshot.state = &state;
    snapshot.voting = &voting;
    snapshot.decision = tc_wire_binary(tc_tendermint_slice(&r->decisions[r->stable.height % r->base.window]));
    if (!r->base.out_of_memory)
        tc_replica_persist(&r->base, TC_OUT_SNAPSHOT,
                           tc_replica_record(&r->base, RECORD_SNAPSHOT, no_head, &snapshot.base));
}

/* ---- reading: signatures are not verified again, but a damaged record gives TC_EMALFORMED ---- */

static int read_envelope(struct tendermint *r, struct tc_slice bytes, const ProtobufCMessageDescriptor *descriptor,
                         Wire__Envelope **envelope, void *body)
{
    const int rc = tc_replica_read_record(&r->base, &wire__envelope__descriptor, bytes, envelope);
    return rc != 0 ? rc : tc_replica_read_record(&r->base, descriptor, tc_wire_slice((*envelope)->body), body);
}

static int replay_valid(struct tendermint *r, struct tc_slice bytes)
{
    Wire__Envelope *envelope;
    Tendermint__Proposal *body;
    const int rc = read_envelope(r, bytes, &tendermint__proposal__descriptor, &envelope, &body);
    if (rc != 0)
        return rc;
    if (!body->block || body->height != r->height || body->block_id.len != TC_VALUE_SIZE || body->round > ROUND_MAX)
        return TC_EMALFORMED;
    r->valid.round = (int32_t)body->round; /* keeps the rounds that follow from replacing it */
    memcpy(r->valid.block_id, body->block_id.data, TC_VALUE_SIZE);
    (void)tc_tendermint_proposal_add(r, body->round, body->pol_round, body->block_id.data, envelope);
    return r->base.out_of_memory ? TC_EMEMORY : 0;
}

static bool read_choice(int32_t round, ProtobufCBinaryData block_id, struct choice *choice)
{
    if (round < ROUND_NONE || round > (int32_t)ROUND_MAX || block_id.len != TC_VALUE_SIZE)
        return false;
    choice->round = round;
    memcpy(choice->block_id, block_id.data, TC_VALUE_SIZE);
    return true;
}

static int load_voting(struct tendermint *r, const Tendermint__Voting *voting)
{
    if (voting->height != r->height || voting->round > ROUND_MAX || voting->step >= STEP_COUNT ||
        !read_choice(voting->locked_round, voting->locked_block_id, &r->locked) ||
        !read_choice(voting->valid_round, voting->valid_block_id, &r->valid))
        return TC_EMALFORMED;
    tc_tendermint_start_round(r, voting->round);
    r->step = (enum step)voting->step;
    r->proposed = voting->proposed;
    for (size_t i = 0; i < voting->n_votes; i++) {
        const Tendermint__SignedVote *vote = voting->votes[i];
        if (!vote->vote || !tc_tendermint_is_vote(vote->type) || vote->validator_index >= r->base.n ||
            vote->signature.len != TC_SIGNATURE_SIZE ||
            (vote->vote->block_id.len != 0 && vote->vote->block_id.len != TC_VALUE_SIZE))
            return TC_EMALFORMED;
        tc_tendermint_add_vote(r, vote);
    }
    return r->base.out_of_memory ? TC_EMEMORY : 0;
}

static int replay_decision(struct tendermint *r, struct tc_slice bytes)
{
    Wire__Envelope *envelope;
    Tendermint__Decision *body;
    const int rc = read_envelope(r, bytes, &tendermint__decision__descriptor, &envelope, &body);
    if (rc != 0)
        return rc;
    if (!body->block || !body->commit || body->height != r->height || body->commit->block_id.len != TC_VALUE_SIZE)
        return TC_EMALFORMED;
    tc_tendermint_decide(r, body->block, body->commit, envelope);
    return r->base.out_of_memory ? TC_EMEMORY : 0;
}

struct accusations tc_tendermint_state_accused(const struct tendermint *r, const Tendermint__State *state)
{
    struct accusations out = {{0}};
    for (size_t i = 0; i < state->n_accused && i < r->base.n; i++)
        out.heights[i] = state->accused[i];
    return out;
}

int tc_tendermint_state_load(struct tendermint *r, const Tendermint__State *state)
{
    struct tc_store *store;
    struct tc_slice commit;
    uint64_t height;
    if (state->block_id.len != TC_VALUE_SIZE || !state->commit)
        return TC_EMALFORMED;
    const int rc = tc_store_load(tc_wire_slice(state->snapshot), &height, &store);
    if (rc != 0)
        return rc;
    if (height != state->height || tc_fields_pack(&state->commit->base, &r->base.arena, &commit) != 0 ||
        !tc_tendermint_keep(r, &r->last_commit, commit) || !tc_tendermint_keep(r, &r->stable_commit, commit) ||
        !tc_tendermint_keep(r, &r->snapshot, tc_wire_slice(state->snapshot))) {
        tc_store_free(store);
        return r->base.out_of_memory ? TC_EMEMORY : TC_EMALFORMED;
    }
    for (uint32_t i = 0; i < r->base.window; i++) /* of earlier heights, which may be far below */
        tc_tendermint_clear(&r->decisions[i]);
    tc_store_free(r->base.store);
    r->base.store = store;
    r->stable = (struct point){.height = height, .round = state->commit->round};
    memcpy(r->stable.block_id, state->block_id.data, TC_VALUE_SIZE);
    r->executed = r->stable;
    r->accused = r->stable_accused = tc_tendermint_state_accused(r, state);
    return 0;
}

static int replay_snapshot(struct tendermint *r, struct tc_slice bytes)
{
    Tendermint__Snapshot *snapshot;
    int rc = tc_replica_read_record(&r->base, &tendermint__snapshot__descriptor, bytes, &snapshot);
    if (rc == 0 && (!snapshot->state || !snapshot->voting))
        rc = TC_EMALFORMED;
    if (rc == 0)
        rc = tc_tendermint_state_load(r, snapshot->state);
    if (rc != 0)
        return rc;
    if (snapshot->decision.len > 0 &&
        !tc_tendermint_keep(r, &r->decisions[r->stable.height % r->base.window], tc_wire_slice(snapshot->decision)))
        return TC_EMEMORY;
    tc_tendermint_begin_height(r);
    return load_voting(r, snapshot->voting);
}

int tc_tendermint_replay(struct tendermint *r, struct tc_slice record)
{
    Tendermint__Voting *voting;
    if (record.len == 0)
        return TC_EMALFORMED;
    const struct tc_slice rest = {record.data + 1, record.len - 1};
    int rc;
    switch (record.data[0]) {
    case RECORD_VALID:
        return replay_valid(r, rest);
    case RECORD_VOTING:
        rc = tc_replica_read_record(&r->base, &tendermint__voting__descriptor, rest, &voting);
        return rc != 0 ? rc : load_voting(r, voting);
    case RECORD_DECISION:
        return replay_decision(r, rest);
    case RECORD_SNAPSHOT:
        return replay_snapshot(r, rest);
    default:
        return TC_EMALFORMED;
    }
}
