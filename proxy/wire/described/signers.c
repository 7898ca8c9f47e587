#include "signers.h"
#include "edit.h"
#include "proxy/base/order.h"
#include "proxy/base/random.h"

#include <stdlib.h>

#define KEPT              2048 /* results, and makers of signatures; each replaces the one at its place */
#define PLACEHOLDERS_KEPT 16
#define PLACEHOLDER_SIZE  24 /* the first bytes of a signature; base64 needs no padding for them */

struct tc_signers {
    bool is_used;
    struct result {
        uint8_t id[TC_VALUE_SIZE]; /* the digest of the question */
        uint16_t node;             /* TC_NODE_NONE: the signature is wrong */
    } results[KEPT];
    struct maker {
        uint64_t signature; /* its hash */
        uint16_t node;
    } makers[KEPT];
    uint64_t placeholder_count;
    struct placeholder {
        uint32_t row;
        uint8_t bytes[PLACEHOLDER_SIZE];
    } placeholders[PLACEHOLDERS_KEPT]; /* a ring */
};

struct tc_signers *tc_signers_new(void)
{
    return calloc(1, sizeof(struct tc_signers));
}

static uint16_t count_replicas(const struct tc_described *p)
{
    return p->binding.env && p->binding.env->keys ? (uint16_t)p->binding.env->cluster->n : 0;
}

static bool has_key(const struct tc_described *p, uint16_t node)
{
    const struct tc_keyring *keys = p->binding.env->keys;
    char text[TC_FOREIGN_TEXT_MAX];
    tc_keyring_foreign_text(keys, node, text);
    return text[0] || tc_keyring_can_verify(keys, node) || tc_keyring_has_secret(keys, node);
}

uint16_t tc_signers_find_keyless(const struct tc_described *p)
{
    if (!p->description->key_names && !(p->recovers && p->base.foreign_keys))
        return TC_NODE_NONE;
    for (uint16_t node = 0; node < count_replicas(p); node++)
        if (!has_key(p, node))
            return node;
    return count_replicas(p) > 0 ? TC_NODE_NONE : 0;
}

void tc_signers_bind(const struct tc_protocol *self, const struct tc_binding *binding)
{
    struct tc_described *p = tc_described_of(self);
    if (p->signers->is_used)
        memset(p->signers, 0, sizeof *p->signers);
    p->binding = *binding;
}

void tc_signers_unbind(const struct tc_protocol *self, const struct tc_protocol_env *env)
{
    struct tc_described *p = tc_described_of(self);
    if (p->binding.env == env)
        p->binding = (struct tc_binding){0};
}

bool tc_signers_record(const struct tc_described *p, uint16_t node)
{
    return p->binding.record_signature && node < TC_NODES_MAX && p->binding.record_signature(p->binding.ledger, node);
}

/* ---- signatures ---- */

const struct tc_signing *tc_signers_find_signing(const struct tc_description *d, uint32_t row)
{
    if (row > 0 && d->says[row - 1].signing.given)
        return &d->says[row - 1].signing;
    for (uint32_t i = 0; i < d->says_count; i++)
        if (d->says[i].signing.given && d->rows[i + 1].kind != TC_KIND_REQUEST)
            return &d->says[i].signing;
    return NULL;
}

int tc_signers_find_bytes(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_signing *signing,
                          const struct tc_statement *s, struct tc_slice digest, struct tc_arena *arena,
                          struct tc_slice *bytes)
{
    struct tc_answer answer;
    *bytes = s->body;
    if (signing->over.kind != TC_TERM_FUNCTION)
        return 0;
    struct tc_scope scope = tc_statement_scope(s);
    scope.env = env;
    scope.bytes = s->body;
    scope.digest = digest;
    scope.is_forged = true;
    const int rc = tc_described_ask(p, signing->over.function, &scope, arena, &answer);
    *bytes = answer.bytes;
    if (rc == 0 && answer.kind != TC_ANSWER_BYTES && answer.kind != TC_ANSWER_NONE)
        return tc_described_fail(p, true, s->body, "over", "expected bytes or nil as its result");
    return rc != 0 ? rc : answer.kind == TC_ANSWER_BYTES ? 0 : TC_EKEY;
}

/* A keyring in which node 0 has the stranger's key. The caller frees it, also after an error. */
static int make_stranger(const struct tc_protocol_env *env, enum tc_signature_scheme scheme, struct tc_keyring **keys)
{
    const struct tc_slice secret = {tc_edit_stranger_seed, scheme == TC_SIGNATURE_P384 ? 48 : 32};
    struct tc_error err = {0};
    *keys = tc_edit_stranger_keys(&(struct tc_edit){.env = env}, 0);
    int rc = *keys ? 0 : TC_EMEMORY;
    if (rc == 0 && scheme == TC_SIGNATURE_BLS) {
        uint8_t number[TC_BLS_SECRET_SIZE] = {0}; /* below the order of the group */
        memcpy(number + 1, secret.data, sizeof number - 1);
        rc = tc_keyring_use_bls(*keys, tc_keyring_bls_library(env->keys));
        return rc != 0 ? rc : tc_keyring_read_bls(*keys, 0, (struct tc_slice){number, sizeof number}, NULL, &err);
    }
    if (rc == 0 && (!env->keys || tc_keyring_foreign(env->keys) || scheme != TC_SIGNATURE_ED25519))
        rc = tc_keyring_add_foreign(*keys, 0, secret, &err);
    if (rc == 0 && scheme == TC_SIGNATURE_HMAC)
        rc = tc_keyring_add_shared(*keys, TC_NODE_NONE, TC_NODE_NONE, secret);
    return rc;
}

int tc_signers_sign(struct tc_described *p, const struct tc_protocol_env *env, uint16_t node, struct tc_signed *what,
                    struct tc_arena *arena)
{
    const struct tc_signature_form *form = &what->signing->form;
    struct tc_keyring *keys;
    if (what->signing->by_adapter && (node != TC_NODE_NONE || what->signing->has_stranger))
        return tc_adapter_sign(p, node, what->type, what->bytes, arena, &what->signature);
    if (node != TC_NODE_NONE)
        return tc_sign_exact(env->keys, node, form, what->bytes, arena, &what->signature);
    if (what->signing->by_adapter || form->scheme == TC_SIGNATURE_RSA)
        return TC_EUNSUPPORTED;
    int rc = make_stranger(env, form->scheme, &keys);
    if (rc == 0)
        rc = tc_sign_exact(keys, 0, form, what->bytes, arena, &what->signature);
    tc_keyring_free(keys);
    return rc;
}

/* Bytes behind a signature of a fixed size do not make it less its signer's, and some receivers ignore them. */
static struct tc_slice trim_signature(const struct tc_signature_form *form, struct tc_slice signature)
{
    size_t size = signature.len;
    if (form->scheme == TC_SIGNATURE_ED25519)
        size = TC_SIGNATURE_SIZE;
    else if (form->scheme == TC_SIGNATURE_BLS)
        size = tc_bls_signature_size(form->placement);
    else if (form->is_raw || form->recovery != TC_RECOVERY_NONE)
        size = (form->scheme == TC_SIGNATURE_P384 ? 96u : 64u) + (form->recovery != TC_RECOVERY_NONE);
    return (struct tc_slice){signature.data, tc_min(signature.len, size)};
}

static int verify_anew(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_signed *what,
                       struct tc_arena *arena, uint16_t *node)
{
    const struct tc_signature_form *form = &what->signing->form;
    const struct tc_slice trimmed = trim_signature(form, what->signature);
    int rc = TC_ESIGNATURE;
    if (!what->signing->by_adapter)
        return *node == TC_NODE_NONE ? tc_recover_exact(env->keys, env->cluster->n, form, what->bytes, trimmed, node)
                                     : tc_verify_exact(env->keys, *node, form, what->bytes, trimmed);
    if (*node != TC_NODE_NONE)
        return tc_adapter_verify(p, *node, what->type, what->bytes, what->signature, arena);
    for (uint16_t tried = 0; rc == TC_ESIGNATURE && tried < env->cluster->n; tried++) {
        rc = tc_adapter_verify(p, tried, what->type, what->bytes, what->signature, arena);
        *node = rc == 0 ? tried : TC_NODE_NONE;
    }
    return rc;
}

int tc_signers_verify(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_signed *what,
                      struct tc_arena *arena, uint16_t *node)
{
    const struct tc_protocol_env *bound = p->binding.env;
    const uintptr_t question[] = {(uintptr_t)what->signing, (uintptr_t)what->type, *node};
    const struct tc_slice parts[] = {{(const uint8_t *)question, sizeof question}, what->bytes, what->signature};
    uint8_t id[TC_VALUE_SIZE];
    if (!env || (!env->keys && !what->signing->by_adapter))
        return TC_EKEY;
    /* The keyed hash of a simulation is faster than a lookup. */
    if (!bound || !env->keys || env->keys != bound->keys || tc_keyring_scheme(env->keys) == TC_SCHEME_KEYED_HASH)
        return verify_anew(p, env, what, arena, node);
    tc_digest_parts(parts, sizeof parts / sizeof *parts, id);
    struct result *kept = &p->signers->results[tc_random_mix_bytes(*node, what->signature) % KEPT];
    if (!tc_digest_same(kept->id, id)) {
        const int rc = verify_anew(p, env, what, arena, node);
        if (rc != 0 && rc != TC_ESIGNATURE)
            return rc;
        memcpy(kept->id, id, sizeof id);
        kept->node = rc == 0 ? *node : TC_NODE_NONE;
        p->signers->is_used = true;
    }
    if (kept->node == TC_NODE_NONE)
        return TC_ESIGNATURE;
    *node = kept->node;
    return 0;
}

uint16_t tc_signers_recover(struct tc_described *p, const struct tc_statement *s, struct tc_slice signature,
                            bool is_draft, struct tc_arena *arena)
{
    const struct tc_saying *says = &p->description->says[s->type - 1];
    struct tc_signed what = {.signing = &says->signing, .type = says->key, .signature = signature};
    const uint64_t hash = tc_random_mix_bytes(0, signature);
    struct maker *maker = &p->signers->makers[hash % KEPT];
    uint16_t node = TC_NODE_NONE;
    if (!p->binding.env || signature.len == 0 ||
        (says->signing.in_text && tc_text_decode(signature, says->signing.in_hex, arena, &what.signature) != 0))
        return TC_NODE_NONE;
    if (tc_signers_find_bytes(p, p->binding.env, what.signing, s, (struct tc_slice){0}, arena, &what.bytes) != 0 ||
        tc_signers_verify(p, p->binding.env, &what, arena, &node) != 0)
        return is_draft && maker->signature == hash ? maker->node : TC_NODE_NONE;
    *maker = (struct maker){hash, node};
    p->signers->is_used = true;
    return node;
}

void tc_signers_keep_placeholder(struct tc_described *p, uint32_t row, struct tc_slice signature)
{
    if (signature.len < PLACEHOLDER_SIZE)
        return;
    struct placeholder *kept = &p->signers->placeholders[p->signers->placeholder_count++ % PLACEHOLDERS_KEPT];
    kept->row = row;
    memcpy(kept->bytes, signature.data, PLACEHOLDER_SIZE);
    p->signers->is_used = true;
}

bool tc_signers_has_placeholder(const struct tc_described *p, const struct tc_statement *s, struct tc_arena *arena)
{
    const struct tc_parts *parts = s->parts;
    for (size_t i = 0; parts && i < p->signers->placeholder_count && i < PLACEHOLDERS_KEPT; i++) {
        const struct placeholder *kept = &p->signers->placeholders[i];
        struct tc_slice forms[3] = {{kept->bytes, PLACEHOLDER_SIZE}};
        if (kept->row != s->type || parts->payload.len == 0 || tc_text_encode(forms[0], true, arena, &forms[1]) != 0 ||
            tc_text_encode(forms[0], false, arena, &forms[2]) != 0)
            continue;
        for (size_t k = 0; k < sizeof forms / sizeof *forms; k++)
            if (memmem(parts->payload.data, parts->payload.len, forms[k].data, forms[k].len))
                return true;
    }
    return false;
}

/* ---- names ---- */

bool tc_signers_needs_key(const struct tc_description *d, const struct tc_statement *s)
{
    if (s->kind == TC_KIND_OTHER || s->kind == TC_KIND_REQUEST || s->kind == TC_KIND_SYNC) /* any node sends these */
        return false;
    const struct tc_saying *says = &d->says[s->type - 1];
    const bool has_name = says->signer.kind != TC_TERM_NONE || (says->sender.kind != TC_TERM_NONE && !says->is_inline);
    return (says->signer.kind == TC_TERM_OF_SIGNATURE || (d->key_names && has_name)) && tc_described_is_signed(d, s);
}

static enum tc_signature_scheme find_scheme(const struct tc_description *d)
{
    const struct tc_signing *signing = tc_signers_find_signing(d, 0);
    return signing && !signing->by_adapter ? signing->form.scheme : TC_SIGNATURE_SECP256K1;
}

size_t tc_signers_get_name(const struct tc_described *p, uint16_t node, size_t len,
                           uint8_t name[static TC_KEY_NAME_MAX])
{
    if (node >= count_replicas(p))
        return 0;
    return tc_keyring_foreign_name(p->binding.env->keys, node, find_scheme(p->description), len, name);
}

uint16_t tc_signers_find_node(const struct tc_described *p, struct tc_slice name)
{
    uint8_t buffer[TC_DIGEST_MAX], own[TC_KEY_NAME_MAX];
    name = tc_value_digest(name, buffer);
    for (uint16_t node = 0; name.len > 0 && node < count_replicas(p); node++)
        if (tc_signers_get_name(p, node, name.len, own) > 0 && memcmp(own, name.data, name.len) == 0)
            return node;
    return TC_NODE_NONE;
}

int tc_signers_write_name(const struct tc_described *p, uint16_t node, const struct tc_field_value *present,
                          struct tc_arena *arena, struct tc_field_value *out)
{
    const enum tc_signature_scheme scheme = find_scheme(p->description);
    uint8_t buffer[TC_DIGEST_MAX], *name = tc_arena_alloc(arena, TC_KEY_NAME_MAX);
    struct tc_keyring *stranger = NULL;
    size_t len = p->description->key_names == TC_KEY_NAMES_ADDRESS ? TC_KEY_ADDRESS_SIZE
                                                                   : tc_value_digest(present->bytes, buffer).len;
    if (!name || !p->binding.env)
        return name ? TC_EKEY : TC_ELIMIT;
    if (node < count_replicas(p))
        len = tc_signers_get_name(p, node, len, name);
    else if (make_stranger(p->binding.env, scheme, &stranger) == 0)
        len = tc_keyring_foreign_name(stranger, 0, scheme, len, name);
    else
        len = 0;
    tc_keyring_free(stranger);
    if (len == 0)
        return TC_EKEY;
    *out = *present; /* its text may have a checksum in the case of its letters */
    return tc_signers_find_node(p, present->bytes) == node
               ? 0
               : tc_value_write((struct tc_slice){name, len}, present, arena, out);
}
