/* Holds a description against the messages that it describes. */
#include "parts.h"
#include "reference/protocol/base.h"

#include <string.h>

#define ARENA_MAX ((size_t)32 << 20)

static void audit_encoding(struct tc_described *p, const struct tc_message *m, struct tc_audit *audit)
{
    struct tc_arena arena;
    struct tc_slice frame;
    tc_arena_init(&arena, ARENA_MAX);
    audit->encoded++;
    if (tc_described_encode(&p->base, m, &arena, &frame) == 0 && frame.len == m->frame.len &&
        memcmp(frame.data, m->frame.data, frame.len) == 0) {
        audit->identical++;
    } else if (audit->wrong_len == 0) {
        audit->wrong_len = m->frame.len < sizeof audit->wrong ? (uint32_t)m->frame.len : sizeof audit->wrong;
        memcpy(audit->wrong, m->frame.data, audit->wrong_len);
    }
    tc_arena_free(&arena);
}

static void audit_signature(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_statement *s,
                            struct tc_audit *audit)
{
    if (!tc_described_is_signed(p->description, s))
        return;
    const int rc = env->keys ? tc_described_verify(&p->base, env, s) : TC_EKEY;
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
        if (i == 0)
            audit_encoding(protocol, m, audit);
    }
}
