#include "aggregate.h"

#include "proxy/base/nodeset.h"
#include "signers.h"
#include "value.h"

int tc_aggregate_verify(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_statement *s)
{
    const struct tc_saying *says = tc_saying_of(&p->base, s);
    struct tc_slice bytes, signature = s->signature;
    if (!s->fields.base)
        return TC_EKEY;
    tc_arena_reset(&p->scratch);
    int rc = tc_signers_find_bytes(p, env, &says->signing, s, (struct tc_slice){0}, &p->scratch, &bytes);
    if (rc == 0 && says->signing.in_text)
        rc = tc_text_decode(s->signature, says->signing.in_hex, &p->scratch, &signature);
    if (rc != 0)
        return rc == TC_EMALFORMED ? TC_ESIGNATURE : rc;
    const struct tc_nodeset *signers = p->base.rows[s->type].has_signers ? &s->signers : NULL;
    return tc_adapter_verify_certificate(p, signers, says->key, bytes, signature, &p->scratch);
}

struct tc_nodeset tc_aggregate_list_signers(const struct tc_protocol *self, const struct tc_protocol_env *env,
                                            const struct tc_statement *s)
{
    const struct tc_message_row *row = &self->rows[s->type];
    struct tc_nodeset signers = s->signers;
    if (!row->is_aggregate || row->has_signers || tc_aggregate_verify(tc_described_of(self), env, s) != 0)
        return signers;
    for (uint32_t node = 0; node < env->cluster->n && !tc_is_quorum_for(self, env, &signers, s); node++)
        tc_nodeset_add(&signers, node);
    return signers;
}

int tc_aggregate_replace(struct tc_edit *e, const struct tc_statement *s, const uint16_t *signers,
                         const uint16_t *names, size_t count)
{
    struct tc_described *p = tc_described_of(e->protocol);
    const struct tc_saying *says = tc_saying_of(e->protocol, s);
    const struct tc_nodeset proved = tc_aggregate_list_signers(e->protocol, e->env, s);
    struct tc_share shares[TC_EDIT_ENTRIES_MAX];
    struct tc_slice bytes, signature;
    uint16_t first = 0;
    if (tc_nodeset_empty(&proved) || tc_aggregate_verify(p, e->env, s) != 0)
        return tc_edit_refuse(e, "the aggregate signature of the certificate does not verify");
    while (!tc_nodeset_has(&proved, first))
        first++;
    int rc = tc_signers_find_bytes(p, e->env, &says->signing, s, (struct tc_slice){0}, e->arena, &bytes);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        const uint16_t signer = tc_nodeset_has(&proved, signers[i]) ? signers[i] : first;
        shares[i].node = names[i];
        rc = tc_adapter_sign(p, signer, says->key, bytes, e->arena, &shares[i].signature);
    }
    if (rc == 0)
        rc = tc_adapter_aggregate(p, shares, count, says->key, bytes, e->arena, &signature);
    return rc != 0 ? rc : tc_signature_set(&says->signing, s->parts, s->fields, signature, e->arena);
}
