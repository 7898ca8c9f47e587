/* New messages of a described protocol: changed, signed, second proposals, votes for them. Each is made from the parts
 * of a frame, encoded, and decoded again. */
#include "aggregate.h"
#include "inner.h"
#include "names.h"
#include "nil_vote.h"
#include "proxy/protocol/base.h"
#include "proxy/protocol/fields.h"
#include "signers.h"

#include <stdio.h>
#include <string.h>

/* What makes a new message: the parts that are changed, and the message of the first statement in them. */
struct change {
    struct tc_described *p;
    struct tc_arena *arena;
    struct tc_message decoded;
    struct tc_parts *parts;
    const struct tc_saying *says; /* NULL: no row */
    struct tc_fields message;
};

/* Takes a message apart, so that its parts can be changed. */
static int open_change(struct change *c, const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena)
{
    *c = (struct change){.p = (struct tc_described *)(uintptr_t)self, .arena = arena, .decoded.touched = true};
    const int rc = tc_described_decode(self, frame, arena, &c->decoded);
    if (rc != 0)
        return rc;
    const struct tc_statement *first = &c->decoded.statements[0];
    c->parts = (struct tc_parts *)(uintptr_t)c->decoded.parts;
    c->says = first->type > 0 ? &c->p->description->says[first->type - 1] : NULL;
    c->message = first->fields;
    return c->says ? 0 : TC_EUNSUPPORTED;
}

/* For a function that changes the message. */
static struct tc_scope make_scope(const struct change *c, const struct tc_protocol_env *env, uint16_t node)
{
    struct tc_scope scope = tc_parts_scope(c->parts, c->message);
    scope.env = env;
    scope.writable = true;
    scope.statement = c->decoded.statements;
    scope.row = scope.statement->type;
    scope.node = node;
    return scope;
}

/* Encodes the parts and decodes the result into `out`. */
static int close_change(const struct change *c, const struct tc_message *like, struct tc_message *out)
{
    struct tc_slice frame;
    int rc = tc_parts_write(c->p, c->parts, c->arena, &frame);
    if (rc == 0)
        rc = tc_envelope_decode_new(&c->p->base, frame, like, c->arena, out);
    if (rc == 0)
        tc_described_attribute(&c->p->base, NULL, out);
    return rc;
}

int tc_described_encode(const struct tc_protocol *self, const struct tc_message *m, struct tc_arena *arena,
                        struct tc_slice *frame)
{
    struct tc_described *p = tc_described_of(self);
    if (!m->decoded || !m->parts || m->statement_count == 0)
        return TC_EMALFORMED;
    struct tc_parts parts = *(const struct tc_parts *)m->parts;
    /* A statement inside the last layer was changed where it stands. Its place may hold another variant by now. */
    if (!parts.slot && parts.layer_count > 0)
        parts.layers[parts.layer_count - 1].fields = m->statements[0].fields;
    return tc_parts_write(p, &parts, arena, frame);
}

#define VIEW_DEPTH_MAX 3 /* of the field from which a function computes the view */

/* A timeout names the view that it ends, and its row computes the next one. Finds the field in `at` that holds the view
 * before the statement's, and sets it so that the row's function gives `view`. False: there is none. */
static bool shift_view(struct tc_described *p, const struct tc_statement *s, struct tc_fields at, uint64_t view,
                       int depth, struct tc_arena *arena)
{
    struct tc_scope scope = tc_statement_scope(s);
    scope.is_forged = true;
    for (size_t i = 0; i < tc_fields_count(at); i++) {
        const char *name = tc_fields_name(at, i);
        struct tc_field_value old;
        struct tc_answer answer;
        uint64_t number;
        if (tc_fields_repeated(at, name) || tc_fields_get(at, name, 0, &old) != 0)
            continue;
        if (old.message.base && depth < VIEW_DEPTH_MAX && shift_view(p, s, old.message, view, depth + 1, arena))
            return true;
        const struct tc_field_value shifted = {
            .type = old.type, .uint_value = view - 1, .int_value = (int64_t)(view - 1)};
        const bool is_number = (old.type == TC_FIELD_UINT || old.type == TC_FIELD_INT) && tc_number_read(&old, &number);
        if (!is_number || number + 1 != s->view || tc_fields_set(at, name, 0, &shifted, arena) != 0)
            continue;
        if (tc_described_ask(p, tc_saying_of(&p->base, s)->view.function, &scope, arena, &answer) == 0 &&
            answer.kind == TC_ANSWER_NUMBER && answer.number == view)
            return true;
        (void)tc_fields_set(at, name, 0, &old, arena);
    }
    return false;
}

int tc_described_set_place(const struct tc_protocol *self, const struct tc_message *m, bool is_view, uint64_t number,
                           struct tc_arena *arena)
{
    const struct tc_saying *says = tc_saying_of(self, m->statements);
    struct tc_statement *s = m->statements;
    if (says && is_view && says->view.kind == TC_TERM_FUNCTION && s->has_view && number > 0)
        return shift_view(tc_described_of(self), s, s->fields, number, 0, arena) ? 0 : TC_ENOT_FOUND;
    const int rc =
        says ? tc_described_write_number(is_view ? &says->view : &says->sequence, s, number, arena) : TC_ENOT_FOUND;
    if (rc != 0 || !tc_names_are_used(says) || s->value.state != TC_VALUE_BYTES || says->value.kind == TC_TERM_FUNCTION)
        return rc;
    *(is_view ? &s->view : &s->sequence) = number;
    return tc_names_write(tc_described_of(self), s, arena); /* the value may have another name there */
}

/* ---- signatures ---- */

bool tc_described_is_signed(const struct tc_description *d, const struct tc_statement *s)
{
    const struct tc_signing *signing = s->type > 0 ? &d->says[s->type - 1].signing : NULL;
    return signing && signing->given && !signing->is_aggregate && (!signing->into.is_list || s->signature.len > 0);
}

/* Puts the signer's name where the message has one. */
static int set_signer(const struct change *c, const struct tc_term *term, uint16_t node)
{
    const int rc = term->kind == TC_TERM_PATH
                       ? tc_described_write_name(c->p, &term->path, c->decoded.statements, node, c->arena)
                       : 0;
    return rc == TC_ENOT_FOUND ? 0 : rc;
}

/* `node` TC_NODE_NONE: the stranger. */
static int add_signature(const struct change *c, const struct tc_protocol_env *env, const struct tc_statement *s,
                         uint16_t node)
{
    struct tc_signed what = {.signing = &c->says->signing, .type = c->says->key};
    int rc = tc_signers_find_bytes(c->p, env, what.signing, s, (struct tc_slice){0}, c->arena, &what.bytes);
    if (rc == 0)
        rc = tc_signers_sign(c->p, env, node, &what, c->arena);
    return rc != 0 ? rc : tc_signature_set(what.signing, c->parts, c->message, what.signature, c->arena);
}

/* Renews the inner signatures of the changed message, and takes it apart again. */
static int renew_inner(struct change *c, const struct tc_protocol_env *env, uint16_t node)
{
    struct tc_edit e = {.protocol = &c->p->base, .env = env, .arena = c->arena, .m.from = node};
    struct tc_slice frame;
    int rc = tc_parts_write(c->p, c->parts, c->arena, &frame);
    if (rc == 0)
        rc = tc_edit_open(&e, frame);
    if (rc == 0)
        rc = tc_inner_renew(&e, NULL, node);
    return rc != 0 ? rc : open_change(c, e.protocol, e.m.frame, e.arena);
}

/* Sets the fields that depend on others. */
static int fill_fields(const struct change *c, const struct tc_protocol_env *env, uint16_t node)
{
    struct tc_answer answer;
    const struct tc_scope scope = make_scope(c, env, node);
    return c->says->signing.fill > 0 ? tc_described_ask(c->p, c->says->signing.fill, &scope, c->arena, &answer) : 0;
}

static int sign_change(struct change *c, const struct tc_protocol_env *env, const struct tc_message *like,
                       uint16_t node, struct tc_message *out)
{
    struct tc_slice frame;
    if (!tc_described_is_signed(c->p->description, &c->decoded.statements[0]))
        return close_change(c, like, out);
    /* Signed bytes may be those of another layer, so they are made before they are signed. */
    int rc = tc_parts_write(c->p, c->parts, c->arena, &frame);
    if (rc == 0)
        rc = open_change(c, &c->p->base, frame, c->arena);
    if (rc == 0)
        rc = add_signature(c, env, c->decoded.statements, node);
    return rc != 0 ? rc : close_change(c, like, out);
}

int tc_described_sign(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *m,
                      uint16_t node, struct tc_arena *arena, struct tc_message *out)
{
    struct change c;
    struct tc_slice frame;
    int rc = tc_described_encode(self, m, arena, &frame);
    if (rc == 0)
        rc = open_change(&c, self, frame, arena);
    if (rc == 0)
        rc = set_signer(&c, &c.says->signer, node);
    if (rc == 0)
        rc = set_signer(&c, &c.p->description->sender, node);
    if (rc == 0 && c.says->value.kind == TC_TERM_OF_SIGNATURE && c.decoded.statements[0].value.state == TC_VALUE_BYTES)
        rc = tc_names_write(c.p, c.decoded.statements, arena); /* the old signature tells nothing of the new signer */
    if (rc == 0 && c.says->inner)
        rc = renew_inner(&c, env, node);
    if (rc == 0)
        rc = fill_fields(&c, env, node);
    if (rc == 0)
        rc = sign_change(&c, env, m, node, out);
    if (rc == 0 && tc_signers_has_placeholder(c.p, out->statements, arena))
        return tc_described_fail(c.p, true, (struct tc_slice){NULL, 0}, "c:sign",
                                 "a traitor's message keeps a signature that was asked for a correct replica, and is "
                                 "invalid: make it in `fill`, or describe it in `inner`");
    return rc;
}

int tc_described_sign_outer(struct tc_edit *e, uint16_t node)
{
    const uint16_t named = node == TC_NODE_NONE ? e->m.statements[0].signer : node;
    struct change c;
    struct tc_message made;
    int rc = open_change(&c, e->protocol, e->m.frame, e->arena);
    if (rc == 0)
        rc = fill_fields(&c, e->env, named == TC_NODE_NONE ? 0 : named);
    if (rc == TC_ESCRIPT) /* the attack has damaged what `fill` reads */
        rc = open_change(&c, e->protocol, e->m.frame, e->arena);
    if (rc == 0)
        rc = sign_change(&c, e->env, &e->m, node, &made);
    return rc != 0 ? rc : tc_edit_open(e, made.frame);
}

int tc_described_sign_embedded(struct tc_edit *e, uint32_t index)
{
    const struct tc_statement *s = &e->m.statements[index];
    const struct change c = {.p = tc_described_of(e->protocol),
                             .arena = e->arena,
                             .decoded.statements = &e->m.statements[index],
                             .parts = (struct tc_parts *)(uintptr_t)s->parts,
                             .says = tc_saying_of(e->protocol, s),
                             .message = s->fields};
    if (!c.says || !c.says->signing.given || c.says->signing.into.is_list)
        return tc_edit_refuse(e, "the statement has no signature of its own");
    const int rc = fill_fields(&c, e->env, s->signer);
    return rc != 0 ? rc : add_signature(&c, e->env, s, s->signer);
}

/* Whether the row names a field for the item that no message had so far. */
static bool is_misnamed(const struct tc_described *p, uint32_t row, enum tc_item item)
{
    const struct tc_reading *reading = &p->audits[row].items[item];
    return reading->absent + reading->unknown > 0 && reading->read == 0;
}

/* An unsigned message is proved by its link. Nothing proves what it says of others: the statements in it, and the
 * signers that a certificate names. */
static bool is_verifiable(const struct tc_described *p, const struct tc_statement *s)
{
    const struct tc_saying *says = s->type > 0 ? &p->description->says[s->type - 1] : NULL;
    if (!says || !says->signing.given)
        return s->parent == TC_PARENT_NONE && (!says || says->signers.count == 0);
    return !is_misnamed(p, s->type, TC_ITEM_INTO) && !is_misnamed(p, s->type, TC_ITEM_OVER) &&
           !is_misnamed(p, s->type, TC_ITEM_SIGNERS);
}

int tc_described_verify(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_statement *s)
{
    struct tc_described *p = (struct tc_described *)(uintptr_t)self;
    uint16_t node = s->signer;
    if (!is_verifiable(p, s))
        return TC_EKEY;
    if (self->rows[s->type].is_aggregate)
        return tc_aggregate_verify(p, env, s);
    if (!tc_described_is_signed(p->description, s))
        return 0;
    const struct tc_saying *says = &p->description->says[s->type - 1];
    struct tc_signed what = {.signing = &says->signing, .type = says->key, .signature = s->signature};
    if ((node == TC_NODE_NONE && !tc_signers_needs_key(p->description, s)) || !s->fields.base)
        return TC_EKEY;
    tc_arena_reset(&p->scratch);
    int rc = tc_signers_find_bytes(p, env, what.signing, s, (struct tc_slice){0}, &p->scratch, &what.bytes);
    if (rc == TC_ESCRIPT && s->parts && !((const struct tc_parts *)s->parts)->is_forged &&
        s->signer < TC_REPLICAS_MAX && tc_kind_is_vital(s->kind))
        tc_described_doubt(p); /* the oracles drop a finding that they cannot verify */
    if (rc == 0 && says->signing.in_text) {
        rc = tc_text_decode(s->signature, says->signing.in_hex, &p->scratch, &what.signature);
        rc = rc == TC_EMALFORMED ? TC_ESIGNATURE : rc;
    }
    if (rc == 0 && node == TC_NODE_NONE)
        return tc_signers_find_keyless(p) == TC_NODE_NONE ? TC_ESIGNATURE : TC_EKEY;
    return rc != 0 ? rc : tc_signers_verify(p, env, &what, &p->scratch, &node);
}

/* ---- other values ---- */

int tc_described_perturb(const struct tc_protocol *self, const struct tc_protocol_env *env,
                         const struct tc_message *proposal, uint64_t hash, bool omit_requests, struct tc_arena *arena,
                         struct tc_message *out, struct tc_error *err)
{
    struct change c;
    struct tc_answer answer;
    const int second = ((const struct tc_described *)self)->description->second;
    if (second < 0)
        return tc_error_set(err, TC_EUNSUPPORTED, "the protocol's file has no function 'second'");
    int rc = open_change(&c, self, proposal->frame, arena);
    if (rc != 0)
        return tc_error_set(err, TC_EUNSUPPORTED,
                            "the message cannot be changed: no entry of 'says' describes it, or it is too long");
    struct tc_scope scope = make_scope(&c, env, proposal->statements[0].signer);
    scope.hash = hash;
    scope.value = &proposal->statements[0].value;
    if (tc_described_ask(c.p, second, &scope, arena, &answer) != 0)
        return tc_error_set(err, TC_ESCRIPT, "%s", c.p->last.text);
    if (answer.kind == TC_ANSWER_NONE && answer.bytes.len > 0)
        return tc_error_set(err, TC_EUNSUPPORTED, "%.*s", (int)answer.bytes.len, (const char *)answer.bytes.data);
    if (c.says->inner && tc_signers_record(c.p, scope.node)) { /* the value may depend on them */
        rc = renew_inner(&c, env, scope.node);
        rc = rc != 0 ? rc : fill_fields(&c, env, scope.node);
    }
    if (rc == 0)
        rc = close_change(&c, proposal, out);
    if (rc == TC_EUNSUPPORTED && c.p->description->is_standard)
        return tc_error_set(err, rc, "%s", c.p->last.text);
    if (rc != 0)
        return tc_error_set(err, TC_ESCRIPT, "%s",
                            rc == TC_ESCRIPT ? c.p->last.text
                                             : "the message cannot be encoded as 'second' changed it, or is too long");
    if (memcmp(out->statements[0].value.bytes, proposal->statements[0].value.bytes, TC_VALUE_SIZE) == 0)
        return tc_error_set(err, TC_EUNSUPPORTED, "'second' left the proposal's value as it was");
    return 0;
}

/* The proposal's own field, for a value that is no digest. A message is decoded anew with the type that the vote has.
 */
static int copy_value(const struct change *c, const struct tc_message *proposal, const struct tc_field_value *present,
                      struct tc_field_value *out)
{
    const struct tc_description *d = c->p->description;
    const struct tc_statement *s = &proposal->statements[0];
    const struct tc_term *term = s->type > 0 ? &d->says[s->type - 1].value : NULL;
    struct tc_slice bytes;
    if (!term || term->kind != TC_TERM_PATH || !proposal->parts ||
        tc_path_get(&term->path, proposal->parts, s->fields, out) != 0 || out->type != present->type)
        return TC_EUNSUPPORTED;
    if (out->type != TC_FIELD_MESSAGE)
        return 0;
    const int rc = d->codec->encode(d->schema, out->message, (struct tc_slice){NULL, 0}, c->arena, &bytes);
    return rc != 0 ? rc
                   : d->codec->decode(d->schema, present->message.descriptor, bytes, c->arena, &out->message, NULL);
}

/* Writes the proposal's value into the vote's field, in the form that this has. */
static int set_value(const struct change *c, const struct tc_message *proposal, struct tc_slice digest)
{
    const struct tc_path *path = &c->says->value.path;
    struct tc_field_value present, value;
    int rc = c->says->value.kind == TC_TERM_PATH ? tc_path_get(path, c->parts, c->message, &present) : TC_EUNSUPPORTED;
    if (rc != 0)
        return rc;
    rc = tc_described_write_digest(path, c->decoded.statements, &proposal->statements[0].value, &digest, c->arena);
    if (rc != TC_EUNSUPPORTED)
        return rc;
    rc = copy_value(c, proposal, &present, &value);
    if (rc == TC_EUNSUPPORTED && present.type == TC_FIELD_STRING && !memchr(digest.data, 0, digest.len)) {
        value = (struct tc_field_value){.type = TC_FIELD_STRING, .bytes = digest};
        rc = 0;
    }
    return rc != 0 ? rc : tc_path_set(path, c->parts, c->message, &value, c->arena);
}

/* Such votes exist where the protocol has rounds, or its file says how nil is written. */
static int vote_for_nothing(const struct change *c, const struct tc_message *vote, struct tc_message *out)
{
    if (!c->p->description->has_rounds && c->says->null.state == TC_VALUE_ABSENT)
        return TC_EUNSUPPORTED;
    const int rc = tc_described_write_nil(c->p->description, c->decoded.statements, c->arena);
    return rc == 0 ? close_change(c, vote, out) : rc == TC_ELIMIT ? rc : TC_EUNSUPPORTED;
}

/* For a vote that uses another name. The file's function gets that name as c.value. */
static int vote_by_name(const struct change *c, const struct tc_statement *proposal, struct tc_scope *scope)
{
    struct tc_statement *s = c->decoded.statements;
    struct tc_answer answer;
    tc_names_learn(c->p, proposal, true, c->arena);
    s->value = proposal->value;
    int rc = c->says->value.kind == TC_TERM_FUNCTION ? 0 : tc_names_write(c->p, s, c->arena);
    if (rc != 0 || c->says->vote_for == 0)
        return rc;
    rc = tc_names_spell(c->p, c->says->named, s, c->arena, &scope->digest);
    return rc != 0 ? rc : tc_described_ask(c->p, c->says->vote_for, scope, c->arena, &answer);
}

/* Opens the vote again with a field that can take a value. If that fails, the file's function may still know how. */
static int shape_nil_vote(struct change *c, const struct tc_message *vote, const struct tc_message *proposal,
                          struct tc_slice digest)
{
    struct tc_slice frame;
    if (tc_nil_vote_shape(c->p->description, c->decoded.statements, proposal->statements, digest, c->arena) != 0 ||
        tc_parts_write(c->p, c->parts, c->arena, &frame) != 0)
        frame = vote->frame;
    return open_change(c, &c->p->base, frame, c->arena);
}

static int refuse_value(const struct change *c, const struct tc_scope *scope)
{
    return tc_described_fail(c->p, true, scope->bytes, "a vote for another proposal",
                             "the vote's field cannot hold the proposal's value: give its entry a function vote_for");
}

int tc_described_vote_for(const struct tc_protocol *self, const struct tc_message *vote,
                          const struct tc_message *proposal, struct tc_arena *arena, struct tc_message *out)
{
    struct change c;
    struct tc_answer answer;
    uint8_t buffer[TC_DIGEST_MAX];
    int rc = open_change(&c, self, vote->frame, arena);
    if (rc != 0 || !proposal)
        return rc != 0 ? rc : vote_for_nothing(&c, vote, out);
    const uint8_t state = vote->statements[0].value.state;
    if ((state == TC_VALUE_ABSENT && !tc_names_are_used(c.says)) ||
        proposal->statements[0].value.state != TC_VALUE_BYTES)
        return close_change(&c, vote, out);
    const struct tc_slice digest = tc_described_digest(c.p, proposal->statements, arena, buffer);
    if (state == TC_VALUE_NIL && (rc = shape_nil_vote(&c, vote, proposal, digest)) != 0)
        return rc;
    struct tc_scope scope = make_scope(&c, NULL, vote->statements[0].signer);
    scope.has_other = true;
    scope.other = proposal->statements[0].fields;
    scope.digest = digest;
    if (tc_names_are_used(c.says)) {
        rc = vote_by_name(&c, proposal->statements, &scope);
    } else if (c.says->vote_for > 0) {
        rc = tc_described_ask(c.p, c.says->vote_for, &scope, arena, &answer);
    } else if ((rc = set_value(&c, proposal, scope.digest)) != 0 && rc != TC_ELIMIT) {
        return refuse_value(&c, &scope);
    }
    rc = rc != 0 ? rc : close_change(&c, vote, out);
    if (rc == 0 && state == TC_VALUE_NIL && !tc_names_are_used(c.says) &&
        memcmp(&out->statements[0].value, &proposal->statements[0].value, sizeof(struct tc_value)) != 0)
        return refuse_value(&c, &scope);
    return rc;
}

const char *tc_described_cannot_change(const struct tc_description *d)
{
    if (d->frame.open > 0 && d->frame.close == 0)
        return "changed messages: `frame` in the protocol's file has no function 'close'";
    return d->decode > 0 && d->encode == 0 ? "changed messages: the protocol's file has no function 'encode'" : NULL;
}

bool tc_described_has_slots(const struct tc_description *d, enum tc_kind kind)
{
    for (uint32_t i = 0; i < d->says_count; i++)
        if (d->rows[i + 1].kind == kind &&
            (d->says[i].view.kind != TC_TERM_NONE || d->says[i].sequence.kind != TC_TERM_NONE))
            return true;
    return false;
}

const char *tc_described_cannot_vote(const struct tc_description *d)
{
    for (uint32_t i = 0; i < d->says_count; i++)
        if (d->rows[i + 1].kind == TC_KIND_VOTE && d->says[i].value.kind == TC_TERM_FUNCTION &&
            d->says[i].vote_for == 0)
            return "votes for another proposal: a function computes their value, and the protocol's file has no "
                   "function "
                   "'vote_for'";
    return NULL;
}

/* ---- other sessions ---- */

/* TC_ESIGNATURE: the sender's own message would be refused, so the receiver gets it as it is. */
static int bind_anew(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *m,
                     const struct tc_exporter *exporter, struct tc_arena *arena, struct tc_message *out)
{
    struct change c;
    struct tc_answer answer;
    struct tc_message bound = {0};
    int rc = open_change(&c, self, m->frame, arena);
    if (rc != 0)
        return rc;
    struct tc_scope scope = make_scope(&c, env, m->from);
    scope.exporter = exporter;
    rc = tc_described_ask(c.p, c.says->rebind, &scope, arena, &answer);
    if (rc == 0)
        rc = close_change(&c, m, &bound);
    if (rc != 0 || !c.says->signing.given || tc_slices_equal(bound.frame, m->frame)) {
        *out = bound;
        return rc;
    }
    rc = m->statements[0].signer == m->from ? tc_described_verify(self, env, &m->statements[0]) : TC_ESIGNATURE;
    return rc != 0 ? rc : tc_described_sign(self, env, &bound, m->from, arena, out);
}

bool tc_described_rebind(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *m,
                         const struct tc_exporter *exporter, struct tc_arena *arena, struct tc_slice *frame)
{
    struct tc_described *p = tc_described_of(self);
    const uint32_t row = m->statement_count > 0 ? m->statements[0].type : 0;
    struct tc_message bound = {0};
    char part[TC_NAME_MAX + 16], why[160];
    if (row == 0 || p->description->says[row - 1].rebind == 0)
        return false;
    const int rc = bind_anew(self, env, m, exporter, arena, &bound);
    *frame = rc == 0 ? bound.frame : m->frame;
    if (rc == 0 || m->from >= TC_REPLICAS_MAX)
        return true;
    snprintf(part, sizeof part, "says.%s.rebind", p->description->says[row - 1].key);
    snprintf(why, sizeof why,
             rc == TC_EKEY         ? "it needs the secret key of replica %u: see `key` in the cluster file"
             : rc == TC_ESIGNATURE ? "the signature is not by the key that the cluster file gives replica %u"
                                   : "the message of replica %u cannot be encoded",
             m->from);
    if (rc != TC_ESCRIPT)
        (void)tc_described_fail(p, false, (struct tc_slice){NULL, 0}, part, why);
    tc_described_doubt(p);
    return true;
}

/* ---- other types ---- */

/* A function that chooses the row may pass on the text of a field. */
static int set_computed_type(const struct change *c, const struct tc_saying *says)
{
    const struct tc_slice old = {(const uint8_t *)c->says->key, strlen(c->says->key)};
    for (size_t i = 0; c->message.base && i < tc_fields_count(c->message); i++) {
        const char *name = tc_fields_name(c->message, i);
        struct tc_field_value value;
        if (tc_fields_get(c->message, name, 0, &value) != 0 || !tc_slices_equal(value.bytes, old))
            continue;
        value.bytes = tc_slice_of(says->key);
        return tc_fields_set(c->message, name, 0, &value, c->arena);
    }
    return TC_EUNSUPPORTED;
}

/* Sets the field that chooses the row. */
static int set_type(const struct change *c, const struct tc_saying *says)
{
    const struct tc_path *path = &c->p->description->type.path;
    if (says->is_named || c->says->is_named) {
        c->parts->call.path = tc_slice_of(says->key);
        return says->is_named && !says->is_undecoded && !strchr(says->key, '*') ? 0 : TC_EUNSUPPORTED;
    }
    if (c->p->description->type.kind != TC_TERM_PATH)
        return set_computed_type(c, says);
    const uint32_t last = c->parts->layer_count - (c->says->body ? 2 : 1); /* the layer with the type field */
    const struct tc_slice key = {(const uint8_t *)says->key, strlen(says->key)};
    struct tc_field_value present, value;
    if (path->root == TC_PATH_CALL) {
        c->parts->call.path = key;
        return 0;
    }
    const struct tc_fields outer = c->parts->layer_count > 0 ? c->parts->layers[last].fields : c->parts->head;
    const int rc = tc_path_get(path, c->parts, outer, &present);
    if (rc != 0)
        return rc;
    value = (struct tc_field_value){
        .type = present.type, .uint_value = says->number, .int_value = (int64_t)says->number, .bytes = key};
    uint8_t *filled = present.bytes.len > key.len && present.bytes.data[present.bytes.len - 1] == 0
                          ? tc_arena_zalloc(c->arena, present.bytes.len)
                          : NULL;
    if (filled) /* a field of fixed size */
        value.bytes = (struct tc_slice){memcpy(filled, key.data, key.len), present.bytes.len};
    return tc_path_set(path, c->parts, outer, &value, c->arena);
}

/* Puts the message into the field of its message that has the other type. */
static int set_variant(const struct change *c, const struct tc_saying *says)
{
    const struct tc_description *d = c->p->description;
    const struct tc_fields outer = c->parts->layers[c->parts->layer_count - 1].fields;
    struct tc_field_value value = {.type = TC_FIELD_MESSAGE};
    struct tc_slice bytes;
    int rc = d->codec->encode(d->schema, c->message, (struct tc_slice){NULL, 0}, c->arena, &bytes);
    if (rc == 0)
        rc = d->codec->decode(d->schema, says->type, bytes, c->arena, &value.message, NULL);
    for (size_t i = 0; rc == 0 && i < tc_fields_count(outer); i++) {
        const ProtobufCFieldDescriptor *field = &((const ProtobufCMessageDescriptor *)outer.descriptor)->fields[i];
        if (field->descriptor == says->type)
            return tc_fields_set(outer, field->name, 0, &value, c->arena);
    }
    return TC_EUNSUPPORTED;
}

int tc_described_relabel(const struct tc_protocol *self, const struct tc_message *m, uint32_t row,
                         struct tc_arena *arena, struct tc_message *out)
{
    struct change c;
    const int rc = open_change(&c, self, m->frame, arena);
    if (rc != 0 || row == 0)
        return rc != 0 ? rc : TC_EUNSUPPORTED;
    const struct tc_saying *says = &c.p->description->says[row - 1];
    const bool is_sibling = strcmp(c.says->key, says->key) == 0;
    if (says->is_inline || (!is_sibling && (!c.says->type != !says->type || (c.says->type && !c.parts->slot))))
        return TC_EUNSUPPORTED;
    const int set = is_sibling && says->phase_key ? tc_described_set_phase(says, c.parts, c.message, arena)
                    : says->type                  ? set_variant(&c, says)
                                                  : set_type(&c, says);
    return set != 0 ? set : close_change(&c, m, out);
}
