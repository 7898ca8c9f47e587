#include "inner.h"
#include "names.h"
#include "proxy/protocol/base.h"
#include "signers.h"

#include <assert.h>

#define PAIR_SIZE 64 /* bytes of a signature that is stored as two numbers */

static const struct tc_inner *get_inner(const struct tc_described *p, const struct tc_statement *s, uint32_t index)
{
    assert(index < p->description->rows[s->type].inner_count);
    return &p->description->says[s->type - 1].inner[index];
}

int tc_inner_read(struct tc_described *p, const struct tc_statement *s, uint32_t index, struct tc_arena *arena,
                  struct tc_slice *signature)
{
    const struct tc_inner *inner = get_inner(p, s, index);
    struct tc_answer answer;
    if (inner->read > 0) {
        struct tc_scope scope = tc_statement_scope(s);
        scope.is_forged = true;
        const int rc = tc_described_ask(p, inner->read, &scope, arena, &answer);
        *signature = answer.bytes;
        return rc != 0 ? rc : answer.kind == TC_ANSWER_BYTES ? 0 : TC_ENOT_FOUND;
    }
    int rc = tc_signature_get(&inner->signing, s->parts, s->fields, 0, arena, signature);
    if (rc == 0 && inner->signing.in_text)
        rc = tc_text_decode(*signature, inner->signing.in_hex, arena, signature);
    if (rc != 0)
        *signature = (struct tc_slice){NULL, 0};
    return rc == TC_ELIMIT ? rc : 0;
}

/* Sets all of `what` but the signature. */
static int find_signed(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_statement *s,
                       uint32_t index, struct tc_arena *arena, struct tc_signed *what)
{
    const struct tc_saying *says = &p->description->says[s->type - 1];
    const struct tc_inner *inner = get_inner(p, s, index);
    const bool tells_value = says->value.kind == TC_TERM_OF_SIGNATURE && says->value_inner == index;
    struct tc_slice name = {NULL, 0};
    what->signing = &inner->signing;
    what->type = p->description->rows[s->type].inner_names[index];
    if (inner->signing.over.kind == TC_TERM_PATH)
        return tc_path_get_bytes(&inner->signing.over.path, s->parts, s->fields, &what->bytes) == 0 ? 0 : TC_EKEY;
    if ((tells_value || tc_naming_is_given(inner->named)) && tc_names_spell(p, inner->named, s, arena, &name) != 0)
        return TC_EKEY;
    return tc_signers_find_bytes(p, env, &inner->signing, s, name, arena, &what->bytes);
}

int tc_inner_verify(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_statement *s,
                    uint32_t index, struct tc_arena *arena)
{
    const bool is_by_any = get_inner(p, s, index)->is_by_any;
    uint16_t node = is_by_any ? TC_NODE_NONE : s->signer;
    struct tc_signed what;
    int rc = tc_inner_read(p, s, index, arena, &what.signature);
    if (rc == 0)
        rc = find_signed(p, env, s, index, arena, &what);
    if (rc == 0 && !is_by_any && node == TC_NODE_NONE)
        return TC_EKEY;
    return rc != 0 ? rc : tc_signers_verify(p, env, &what, arena, &node);
}

void tc_inner_audit(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_statement *s)
{
    struct tc_audit *audit = &p->audits[s->type];
    for (uint32_t i = 0; i < p->description->rows[s->type].inner_count; i++) {
        tc_arena_reset(&p->scratch);
        const int rc = tc_inner_verify(p, env, s, i, &p->scratch);
        if (rc == TC_ESCRIPT && p->error.code == 0)
            p->error = p->last;
        audit->inner_verified[i] += rc == 0;
        audit->inner_refused[i] += rc == TC_ESIGNATURE;
    }
}

/* A receiver need not look into a block that a message only reports, and a carrier may leave the seals of votes out. */
static bool is_binding(struct tc_described *p, const struct tc_statement *s, uint32_t index)
{
    struct tc_slice signature;
    return s->parent == TC_PARENT_NONE ||
           (p->description->rows[s->type].kind == TC_KIND_VOTE &&
            tc_inner_read(p, s, index, &p->scratch, &signature) == 0 && signature.len > 0);
}

/* If most genuine messages have a wrong one, the description is wrong. */
bool tc_inner_is_wrong(const struct tc_protocol *self, const struct tc_statement *s)
{
    struct tc_described *p = tc_described_of(self);
    const struct tc_audit *audit = &p->audits[s->type];
    for (uint32_t i = 0; s->parts && i < self->rows[s->type].inner_count; i++) {
        tc_arena_reset(&p->scratch);
        if (audit->inner_refused[i] <= audit->inner_verified[i] && is_binding(p, s, i) &&
            tc_inner_verify(p, p->binding.env, s, i, &p->scratch) == TC_ESIGNATURE)
            return true;
    }
    return false;
}

/* ---- changes ---- */

int tc_inner_get(struct tc_edit *e, uint32_t index, struct tc_slice *signature)
{
    const int rc = tc_inner_read(tc_described_of(e->protocol), e->m.statements, index, e->arena, signature);
    return rc == TC_ENOT_FOUND
               ? tc_edit_refuse(e, "`read` in the protocol file gives no such signature for this message")
               : rc;
}

int tc_inner_check(struct tc_edit *e, uint32_t index)
{
    return tc_inner_verify(tc_described_of(e->protocol), e->env, e->m.statements, index, e->arena);
}

/* Calls a function that changes the message. */
static int ask_to_edit(struct tc_edit *e, int function, uint16_t node, struct tc_slice signature)
{
    struct tc_scope scope = tc_statement_scope(e->m.statements);
    struct tc_answer answer;
    scope.env = e->env;
    scope.writable = true;
    scope.node = node;
    scope.signature = signature;
    return tc_described_ask(tc_described_of(e->protocol), function, &scope, e->arena, &answer);
}

int tc_inner_set(struct tc_edit *e, uint32_t index, struct tc_slice signature)
{
    const struct tc_statement *s = e->m.statements;
    const struct tc_inner *inner = get_inner(tc_described_of(e->protocol), s, index);
    if (inner->write > 0)
        return ask_to_edit(e, inner->write, s->signer, signature);
    if ((inner->signing.into_s.count > 0 || inner->signing.numbers) && signature.len != PAIR_SIZE)
        return tc_edit_refuse(e, "a signature that is stored as two numbers has 64 bytes");
    return tc_signature_set(&inner->signing, s->parts, s->fields, signature, e->arena);
}

int tc_inner_make(struct tc_edit *e, uint32_t index, uint16_t node, bool is_over_other, struct tc_slice *signature)
{
    struct tc_described *p = tc_described_of(e->protocol);
    uint8_t other[TC_VALUE_SIZE] = {0};
    struct tc_signed what = {0};
    int rc = find_signed(p, e->env, e->m.statements, index, e->arena, &what);
    if (rc != 0)
        return rc == TC_EKEY ? tc_edit_refuse(e, "the bytes that this inner signature covers are unknown") : rc;
    if (is_over_other && p->description->is_standard) { /* the adapter signs only steps; see lua/standard/form.lua */
        rc = tc_signers_find_bytes(p, e->env, what.signing, e->m.statements, (struct tc_slice){other, sizeof other},
                                   e->arena, &what.bytes);
    } else if (is_over_other) {
        tc_digest(what.bytes, other);
        what.bytes = (struct tc_slice){other, sizeof other};
    }
    if (rc == 0)
        rc = tc_signers_sign(p, e->env, node, &what, e->arena);
    *signature = what.signature;
    return rc == TC_EUNSUPPORTED ? tc_edit_refuse(e, "turncoat has no stranger's key for RSA or an adapter") : rc;
}

/* Whether an attack has chosen this signature, or left none that can be read. */
static bool is_chosen(const struct tc_edit *e, const struct tc_statement *before, uint32_t index)
{
    struct tc_described *p = tc_described_of(e->protocol);
    struct tc_slice old, now;
    return before->type != e->m.statements[0].type || tc_inner_read(p, before, index, e->arena, &old) != 0 ||
           tc_inner_read(p, e->m.statements, index, e->arena, &now) != 0 || !tc_slices_equal(old, now) ||
           tc_inner_verify(p, e->env, before, index, e->arena) != 0;
}

/* A valid signature stays, because a new one could change the hash of its block. */
static int renew_one(struct tc_edit *e, uint32_t index, uint16_t node)
{
    struct tc_described *p = tc_described_of(e->protocol);
    const uint8_t row = e->m.statements[0].type;
    const struct tc_inner *inner = get_inner(p, e->m.statements, index);
    struct tc_slice signature = {NULL, 0};
    int rc = inner->signing.fill > 0 ? ask_to_edit(e, inner->signing.fill, node, signature) : 0;
    if (rc == 0 && inner->signing.fill > 0)
        rc = tc_edit_commit(e);
    if (rc != 0 || e->m.statements[0].type != row)
        return rc;
    e->m.statements[0].signer = node;
    rc = tc_inner_check(e, index);
    if (rc != TC_ESIGNATURE && rc != TC_EKEY)
        return rc == TC_ENOT_FOUND ? 0 : rc;
    rc = tc_inner_make(e, index, node, false, &signature);
    if (rc == TC_EUNSUPPORTED)
        return 0;
    if (rc == 0)
        rc = tc_inner_set(e, index, signature);
    return rc != 0 ? rc : tc_edit_commit(e);
}

int tc_inner_renew(struct tc_edit *e, const struct tc_message *before, uint16_t node)
{
    int rc = 0;
    for (uint32_t i = 0; rc == 0 && i < e->protocol->rows[e->m.statements[0].type].inner_count; i++) {
        const struct tc_slice frame = e->m.frame;
        if (!before || !is_chosen(e, before->statements, i))
            rc = renew_one(e, i, node);
        if (before && rc == TC_ESCRIPT) /* the attack has damaged what the file's functions read */
            rc = tc_edit_open(e, frame);
    }
    return rc;
}

int tc_inner_sign_around(struct tc_edit *e, const struct tc_message *before, uint16_t node)
{
    const int rc = tc_inner_renew(e, before, node);
    return rc != 0 ? rc : tc_described_sign_outer(e, node);
}
