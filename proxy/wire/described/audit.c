/* Holds a description against the messages that it describes. */
#include "inner.h"
#include "proxy/protocol/base.h"

#include <string.h>

/* A translator may write other bytes than the sender did, if it reads the same from them. */
static int audit_translation(struct tc_described *p, const struct tc_message *m, struct tc_arena *arena)
{
    struct tc_parts again = *(const struct tc_parts *)m->parts;
    const struct tc_slice plain = again.plain;
    if (p->description->plain == TC_PLAIN_PAYLOAD || again.layer_count == 0)
        return 0;
    int rc = tc_parts_translate_back(p, &again, plain, arena, &again.payload);
    if (rc == 0)
        rc = tc_parts_translate(p, arena, &again);
    return rc != 0 ? rc : tc_slices_equal(plain, again.plain) ? 0 : TC_EMALFORMED;
}

static void audit_encoding(struct tc_described *p, const struct tc_message *m, struct tc_audit *audit)
{
    struct tc_arena arena;
    struct tc_slice frame;
    if (tc_described_cannot_change(p->description))
        return;
    tc_arena_init(&arena, TC_MESSAGE_ARENA_MAX);
    int rc = audit_translation(p, m, &arena);
    if (rc == 0)
        rc = tc_described_encode(&p->base, m, &arena, &frame);
    audit->encoded += rc != TC_ESCRIPT; /* a failure is reported as such */
    if (rc == 0 && tc_slices_equal(frame, m->frame)) {
        audit->identical++;
    } else if (rc != TC_ESCRIPT && audit->wrong_len == 0) {
        audit->wrong_len = m->frame.len < sizeof audit->wrong ? (uint32_t)m->frame.len : sizeof audit->wrong;
        memcpy(audit->wrong, m->frame.data, audit->wrong_len);
    }
    tc_arena_free(&arena);
}

static void audit_signature(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_statement *s,
                            struct tc_audit *audit)
{
    if (!tc_described_is_signed(p->description, s) && !p->base.rows[s->type].is_aggregate)
        return;
    const int rc = env->keys ? tc_described_verify(&p->base, env, s) : TC_EKEY;
    if (rc == TC_ESCRIPT && p->error.code == 0)
        p->error = p->last;
    if (rc == TC_ESCRIPT && s->signer < TC_REPLICAS_MAX && tc_kind_is_vital(s->kind))
        tc_described_doubt(p);
    audit->verified += rc == 0;
    audit->refused += rc == TC_ESIGNATURE;
    audit->unknown += rc != 0 && rc != TC_ESIGNATURE;
}

void tc_described_audit(struct tc_described *protocol, const struct tc_protocol_env *env, const struct tc_message *m)
{
    for (uint32_t i = 0; i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        struct tc_audit *audit = &protocol->audits[s->type];
        audit->disowned += s->parent == TC_PARENT_NONE && s->signer == TC_NODE_NONE && m->from != TC_NODE_NONE;
        if (audit->messages++ >= protocol->audit_max)
            continue;
        audit_signature(protocol, env, s, audit);
        if (s->origin != TC_ORIGIN_RELAYED || m->from == TC_NODE_NONE)
            tc_inner_audit(protocol, env, s);
        if (i == 0 && protocol->base.parent)
            (void)protocol->base.parent(&protocol->base, m, &(struct tc_value){0});
        if (i == 0)
            audit_encoding(protocol, m, audit);
    }
}
