/* Messages for equivocation, parents of blocks, certificates, and the editor. */
#include "protocol_parts.h"
#include "proxy/protocol/editor.h"
#include <string.h>

/* ---- a second proposal ---- */

static int compute_digest(const Wire__Envelope *envelope, const ProtobufCMessage *body, struct tc_arena *arena,
                          uint8_t *digest)
{
    const Hotstuff__Proposal *proposal = (const Hotstuff__Proposal *)body;
    return tc_hotstuff_envelope_digest(envelope, proposal->view, proposal->sequence, proposal->parent.data, arena,
                                       digest);
}

int tc_hotstuff_message_perturb(const struct tc_protocol *self, const struct tc_protocol_env *env,
                                const struct tc_message *proposal, uint64_t hash, bool omit_requests,
                                struct tc_arena *arena, struct tc_message *out, struct tc_error *err)
{
    if (!proposal->decoded ||
        proposal->statements[0].fields.descriptor != (const void *)&hotstuff__proposal__descriptor)
        return tc_error_set(err, TC_EUNSUPPORTED, "a %s proposes no block of its own", proposal->type);
    const struct tc_statement *s = proposal->statements;
    struct tc_batch batch;
    Hotstuff__Proposal *body = tc_fields_copy(s->fields, arena).base;
    if (s->value.state != TC_VALUE_BYTES || (body && body->parent.len != TC_VALUE_SIZE))
        return tc_error_set(err, TC_EUNSUPPORTED, "the proposal names no block or no parent");
    int rc = body ? tc_envelope_other_batch(proposal, &body->base, compute_digest, hash, omit_requests, arena, &batch)
                  : TC_ELIMIT;
    if (rc != 0)
        return tc_error_set(
            err, rc, rc == TC_ELIMIT ? "the second proposal does not fit" : "an empty block has no second version");
    body->digest = (ProtobufCBinaryData){TC_VALUE_SIZE, batch.digest};
    rc = tc_envelope_remake(self, proposal, &body->base, &batch, arena, out);
    return rc == 0 ? 0 : tc_error_set(err, rc, "the second proposal cannot be encoded");
}

int tc_hotstuff_message_vote_for(const struct tc_protocol *self, const struct tc_message *vote,
                                 const struct tc_message *proposal, struct tc_arena *arena, struct tc_message *out)
{
    if (!vote->decoded || vote->statements[0].kind != TC_KIND_VOTE || !proposal || !proposal->decoded ||
        proposal->statements[0].kind != TC_KIND_PROPOSE || proposal->statements[0].value.state != TC_VALUE_BYTES)
        return TC_EUNSUPPORTED;
    struct tc_fields fields = tc_fields_copy(vote->statements[0].fields, arena);
    const struct tc_slice value = {proposal->statements[0].value.bytes, TC_VALUE_SIZE};
    const struct tc_slice digest = tc_arena_copy(arena, value);
    if (!fields.base || !digest.data)
        return TC_ELIMIT;
    Hotstuff__Vote *body = fields.base;
    body->digest = tc_wire_binary(digest);
    body->sequence = proposal->statements[0].sequence;
    return tc_envelope_remake(self, vote, &body->base, NULL, arena, out);
}

/* ---- the chain ---- */

bool tc_hotstuff_message_parent(const struct tc_protocol *self, const struct tc_message *proposal,
                                struct tc_value *parent)
{
    const struct tc_statement *s = proposal->statement_count > 0 ? &proposal->statements[0] : NULL;
    if (!s || s->fields.descriptor != (const void *)&hotstuff__proposal__descriptor || !s->fields.base)
        return false;
    const Hotstuff__Proposal *body = s->fields.base;
    if (body->parent.len != TC_VALUE_SIZE)
        return false;
    parent->state = TC_VALUE_BYTES;
    memcpy(parent->bytes, body->parent.data, TC_VALUE_SIZE);
    return true;
}

/* ---- certificates ---- */

int tc_hotstuff_message_certificate(const struct tc_protocol *self, const struct tc_message *const *votes, size_t count,
                                    struct tc_arena *arena, struct tc_slice *out)
{
    Hotstuff__Certificate certificate = HOTSTUFF__CERTIFICATE__INIT;
    if (count == 0 || count > TC_REPLICAS_MAX || !votes[0]->decoded || votes[0]->statements[0].kind != TC_KIND_VOTE)
        return TC_EUNSUPPORTED;
    const struct tc_statement *first = &votes[0]->statements[0];
    certificate.type = self->rows[first->type].wire_type;
    certificate.view = first->view;
    certificate.sequence = first->sequence;
    certificate.digest = ((const Hotstuff__Vote *)first->fields.base)->digest;
    certificate.signers = tc_arena_alloc(arena, count * sizeof *certificate.signers);
    certificate.signatures = tc_arena_alloc(arena, count * sizeof *certificate.signatures);
    if (!certificate.signers || !certificate.signatures)
        return TC_ELIMIT;
    certificate.n_signers = certificate.n_signatures = count;
    for (size_t i = 0; i < count; i++) {
        if (!votes[i]->decoded || votes[i]->statements[0].kind != TC_KIND_VOTE)
            return TC_EUNSUPPORTED;
        certificate.signers[i] = votes[i]->statements[0].signer;
        certificate.signatures[i] = tc_wire_binary(votes[i]->statements[0].signature);
    }
    return tc_fields_pack(&certificate.base, arena, out);
}

/* ---- the editor ---- */

static bool carries(const struct tc_protocol *self, enum tc_kind outer, enum tc_kind inner)
{
    if (outer == TC_KIND_PROPOSE || outer == TC_KIND_VIEW_CHANGE)
        return inner == TC_KIND_CERTIFICATE || inner == TC_KIND_NEW_VIEW || inner == TC_KIND_VOTE ||
               inner == TC_KIND_VIEW_CHANGE || (outer == TC_KIND_PROPOSE && inner == TC_KIND_REQUEST);
    return (outer == TC_KIND_NEW_VIEW && inner == TC_KIND_VIEW_CHANGE) ||
           (outer == TC_KIND_SYNC && inner == TC_KIND_REQUEST);
}

/* NULL: an announcement, or a malformed proposal. */
static Hotstuff__Proposal *get_proposal(const struct tc_edit *e)
{
    struct tc_value parent;
    return tc_hotstuff_message_parent(e->protocol, &e->m, &parent) ? e->m.statements[0].fields.base : NULL;
}

static int extend(struct tc_edit *e, struct tc_edit_source certificate)
{
    static const struct tc_statement genesis;
    const struct tc_statement *s = certificate.m ? &certificate.m->statements[certificate.index] : &genesis;
    Hotstuff__Proposal *proposal = get_proposal(e);
    if (!proposal || !proposal->justify)
        return tc_edit_refuse(e, "it proposes no block of its own");
    if (!certificate.m)
        proposal->justify->view = proposal->justify->n_signers = proposal->justify->n_signatures = 0;
    proposal->parent = tc_wire_binary((struct tc_slice){s->value.bytes, TC_VALUE_SIZE});
    proposal->sequence = s->sequence + 1;
    return 0;
}

static int renew(struct tc_edit *e)
{
    const Hotstuff__Proposal *proposal = get_proposal(e);
    uint8_t digest[TC_VALUE_SIZE];
    if (!proposal)
        return 0;
    const int rc = compute_digest(e->m.envelope.base, &proposal->base, e->arena, digest);
    return rc != 0 ? rc : tc_envelope_set_digest(e, digest);
}

const struct tc_editor tc_hotstuff_editor = {TC_ENVELOPE_EDITOR, .carries = carries, .extend = extend, .renew = renew};
