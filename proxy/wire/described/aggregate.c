#include "aggregate.h"

#include "proxy/base/nodeset.h"
#include "signers.h"
#include "value.h"

#include <string.h>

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
    if (!says->signing.by_adapter)
        return tc_verify_aggregate(env->keys, &s->signers, &says->signing.form, bytes, signature);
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

static int add_shares(struct tc_edit *e, const struct tc_saying *says, const struct tc_share *shares, size_t count,
                      struct tc_slice bytes, struct tc_slice *sum)
{
    if (says->signing.by_adapter)
        return tc_adapter_aggregate(tc_described_of(e->protocol), shares, count, says->key, bytes, e->arena, sum);
    const size_t size = tc_bls_signature_size(says->signing.form.placement);
    uint8_t *joined = tc_arena_alloc(e->arena, count * size + 1);
    if (!joined)
        return TC_ELIMIT;
    for (size_t i = 0; i < count; i++)
        memcpy(joined + i * size, shares[i].signature.data, size);
    return tc_aggregate_exact(e->env->keys, &says->signing.form, (struct tc_slice){joined, count * size}, e->arena,
                              sum);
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
        struct tc_signed share = {.signing = &says->signing, .type = says->key, .bytes = bytes};
        rc = tc_signers_sign(p, e->env, signer, &share, e->arena);
        shares[i] = (struct tc_share){names[i], share.signature};
    }
    if (rc == 0)
        rc = add_shares(e, says, shares, count, bytes, &signature);
    return rc != 0 ? rc : tc_signature_set(&says->signing, s->parts, s->fields, signature, e->arena);
}
