/* Decodes a frame into statements: one for the message itself, and one for every signed part that it contains.
 *
 *   proposal, decision   → requests; the block's last commit, and its evidence
 *   decision, state      → the commit
 *   status               → the votes that its sender has
 *   commit, evidence     → a statement, with the votes as children
 *
 * A vote inside another message carries no packed body; it is made again from the vote's fields. */
#include "protocol_parts.h"
#include "proxy/base/nodeset.h"

struct builder {
    const struct tc_protocol *self;
    struct tc_arena *arena;
    struct tc_statements list;
};

static void set_place(struct tc_statement *s, uint64_t height, uint32_t round, ProtobufCBinaryData block_id)
{
    tc_statement_set_view(s, round);
    tc_statement_set_sequence(s, height);
    tc_statement_set_value(s, block_id);
    if (s->kind == TC_KIND_VOTE && block_id.len == 0)
        s->value.state = TC_VALUE_NIL;
    if (s->kind != TC_KIND_CERTIFICATE)
        tc_statement_set_place(s);
}

/* ---- embedded parts ---- */

static int add_vote(struct builder *b, uint32_t parent, uint32_t type, uint32_t signer, const Tendermint__Vote *vote,
                    ProtobufCBinaryData signature)
{
    struct tc_slice body;
    if (!vote || !tc_tendermint_is_vote(type))
        return 0;
    const int index = tc_statements_add_row(&b->list, parent, b->self, tc_tendermint_row(type), vote);
    if (index < 0 || tc_fields_pack(&vote->base, b->arena, &body) != 0)
        return TC_ELIMIT;
    struct tc_statement *s = &b->list.items[index];
    s->signer = signer < TC_NODES_MAX ? (uint16_t)signer : TC_NODE_NONE;
    s->body = body;
    s->signature = tc_wire_slice(signature);
    set_place(s, vote->height, vote->round, vote->block_id);
    return 0;
}

static int add_signed_vote(struct builder *b, uint32_t parent, const Tendermint__SignedVote *vote)
{
    return vote ? add_vote(b, parent, vote->type, vote->validator_index, vote->vote, vote->signature) : 0;
}

static int add_commit(struct builder *b, uint32_t parent, const Tendermint__Commit *commit)
{
    if (!commit)
        return 0;
    const int index =
        tc_statements_add_row(&b->list, parent, b->self, tc_tendermint_row(TC_TENDERMINT_TYPE_COMMIT), commit);
    Tendermint__Vote *vote = tc_arena_alloc(b->arena, sizeof *vote);
    int rc = 0;
    if (index < 0 || !vote)
        return TC_ELIMIT;
    tendermint__vote__init(vote);
    vote->height = commit->height;
    vote->round = commit->round;
    vote->block_id = commit->block_id;
    set_place(&b->list.items[index], commit->height, commit->round, commit->block_id);
    for (size_t i = 0; i < commit->n_signers; i++)
        tc_nodeset_add(&b->list.items[index].signers, commit->signers[i]);
    for (size_t i = 0; rc == 0 && i < commit->n_signers && i < commit->n_signatures; i++)
        rc = add_vote(b, (uint32_t)index, TENDERMINT__TYPE__PRECOMMIT, commit->signers[i], vote, commit->signatures[i]);
    return rc;
}

/* The value of evidence is the block that holds it, computed: the message may name another. */
static int add_evidence(struct builder *b, uint32_t parent, const Tendermint__DuplicateVoteEvidence *evidence,
                        const uint8_t *block_id)
{
    const int index =
        tc_statements_add_row(&b->list, parent, b->self, tc_tendermint_row(TC_TENDERMINT_TYPE_EVIDENCE), evidence);
    if (index < 0)
        return index;
    tc_statement_set_value(&b->list.items[index], tc_wire_binary((struct tc_slice){block_id, TC_VALUE_SIZE}));
    const int rc = add_signed_vote(b, (uint32_t)index, evidence->vote_a);
    return rc != 0 ? rc : add_signed_vote(b, (uint32_t)index, evidence->vote_b);
}

static int add_block(struct builder *b, uint32_t parent, const Tendermint__Block *block, const Wire__Envelope *envelope)
{
    uint8_t id[TC_VALUE_SIZE];
    int rc = block ? add_commit(b, parent, block->last_commit) : 0;
    if (!block || rc != 0 || block->n_evidence == 0 || tc_tendermint_block_id(block, envelope, b->arena, id) != 0)
        return rc;
    for (size_t i = 0; rc == 0 && i < block->n_evidence; i++)
        rc = add_evidence(b, parent, block->evidence[i], id);
    return rc;
}

static int add_votes(struct builder *b, uint32_t parent, const Tendermint__Status *status)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < status->n_votes; i++)
        rc = add_signed_vote(b, parent, status->votes[i]);
    return rc;
}

/* ---- the message ---- */

/* Reads the neutral fields, then adds the parts. */
static int read_body(struct builder *b, const Wire__Envelope *envelope, const void *body, uint32_t index)
{
    struct tc_statement *s = &b->list.items[index];
    int rc;
    switch (tc_tendermint_type(envelope)) {
    case WIRE__TYPE__REQUEST:
        tc_statement_set_request(s, body);
        return 0;
    case WIRE__TYPE__REPLY:
        tc_statement_set_view(s, ((const Wire__Reply *)body)->view);
        return 0;
    case TENDERMINT__TYPE__PROPOSAL: {
        const Tendermint__Proposal *proposal = body;
        set_place(s, proposal->height, proposal->round, proposal->block_id);
        return add_block(b, index, proposal->block, envelope);
    }
    case TENDERMINT__TYPE__PREVOTE:
    case TENDERMINT__TYPE__PRECOMMIT: {
        const Tendermint__Vote *vote = body;
        set_place(s, vote->height, vote->round, vote->block_id);
        return 0;
    }
    case TENDERMINT__TYPE__STATUS:
        tc_statement_set_view(s, ((const Tendermint__Status *)body)->round);
        tc_statement_set_sequence(s, ((const Tendermint__Status *)body)->height);
        return add_votes(b, index, body);
    case TENDERMINT__TYPE__DECISION: {
        const Tendermint__Decision *decision = body;
        tc_statement_set_sequence(s, decision->height);
        if (decision->commit)
            tc_statement_set_value(s, decision->commit->block_id);
        rc = add_commit(b, index, decision->commit);
        return rc != 0 ? rc : add_block(b, index, decision->block, envelope);
    }
    case TENDERMINT__TYPE__STATE:
        tc_statement_set_sequence(s, ((const Tendermint__State *)body)->height);
        tc_statement_set_value(s, ((const Tendermint__State *)body)->block_id);
        return add_commit(b, index, ((const Tendermint__State *)body)->commit);
    default:
        return 0;
    }
}

/* Embedded envelopes are requests; any other type becomes a statement without fields. */
static int add_envelope(struct builder *b, const Wire__Envelope *envelope, uint32_t parent)
{
    const bool inner = parent != TC_PARENT_NONE;
    const uint32_t wire_type = tc_tendermint_type(envelope);
    const bool known = wire_type < TC_TENDERMINT_TYPE_COMMIT && (!inner || wire_type == WIRE__TYPE__REQUEST);
    const int row = known ? tc_tendermint_row(wire_type) : -1;
    ProtobufCMessage *body = NULL;
    int rc = row < 0 ? TC_EMALFORMED
                     : tc_fields_unpack_borrowed(b->self->rows[row].descriptor, tc_wire_slice(envelope->body), b->arena,
                                                 &body);
    if (rc != 0 && (rc != TC_EMALFORMED || !inner))
        return rc;
    const int index = tc_statements_add_row(&b->list, parent, b->self, rc == 0 ? row : -1, body);
    if (index < 0)
        return index;
    tc_statement_set_envelope(&b->list.items[index], envelope);
    if (rc != 0)
        return 0;
    rc = read_body(b, envelope, body, (uint32_t)index);
    for (size_t i = 0; !inner && rc == 0 && i < envelope->n_requests; i++)
        rc = add_envelope(b, envelope->requests[i], (uint32_t)index);
    return rc;
}

int tc_tendermint_message_decode(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                                 struct tc_message *m)
{
    struct builder b = {.self = self, .arena = arena, .list = {.arena = arena}};
    Wire__Envelope *envelope;
    int rc = tc_envelope_open(m, frame, arena, &envelope);
    if (rc == 0)
        rc = add_envelope(&b, envelope, TC_PARENT_NONE);
    if (rc == 0)
        tc_envelope_close(m, envelope, &b.list, self->rows);
    return rc;
}
