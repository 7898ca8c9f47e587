/* New messages of a described protocol: changed, signed, second proposals, votes for them. Each is made from the parts
 * of a frame, encoded, and decoded again. */
#include "parts.h"
#include "proxy/wire/keys/keys.h"
#include "reference/protocol/base.h"
#include "reference/protocol/fields.h"

#include <string.h>

#define SCRATCH_MAX ((size_t)16 << 20)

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
    *c = (struct change){.p = (struct tc_described *)(uintptr_t)self, .arena = arena};
    const int rc = tc_described_decode(self, frame, arena, &c->decoded);
    if (rc != 0)
        return rc;
    const struct tc_statement *first = &c->decoded.statements[0];
    c->parts = (struct tc_parts *)(uintptr_t)c->decoded.parts;
    c->says = first->type > 0 ? &c->p->description->says[first->type - 1] : NULL;
    c->message = first->fields;
    return c->says ? 0 : TC_EUNSUPPORTED;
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
    const struct tc_described *p = (const struct tc_described *)self;
    if (!m->decoded || !m->parts || m->statement_count == 0)
        return TC_EMALFORMED;
    struct tc_parts parts = *(const struct tc_parts *)m->parts;
    /* The script may have put another message in place of the first statement's. */
    if (parts.slot)
        *parts.slot = m->statements[0].fields.base;
    else if (parts.layer_count > 0)
        parts.layers[parts.layer_count - 1].fields = m->statements[0].fields;
    return tc_parts_write(p, &parts, arena, frame);
}

/* ---- signatures ---- */

bool tc_described_is_signed(const struct tc_description *d, const struct tc_statement *s)
{
    const struct tc_signing *signing = s->type > 0 ? &d->says[s->type - 1].signing : NULL;
    return signing && signing->given && (!signing->into.is_list || s->signature.len > 0);
}

/* Puts the signer's name where the message has one. */
static int set_signer(const struct change *c, const struct tc_term *term, uint16_t node)
{
    struct tc_field_value present, name;
    if (term->kind != TC_TERM_PATH || tc_path_get(&term->path, c->parts, c->message, &present) != 0)
        return 0;
    const int rc = tc_described_name(c->p->description, node, &present, c->arena, &name);
    return rc != 0 ? rc : tc_path_set(&term->path, c->parts, c->message, &name, c->arena);
}

/* The bytes that the statement's signature covers. */
static int find_signed_bytes(struct tc_described *p, const struct tc_protocol_env *env, const struct tc_saying *says,
                             const struct tc_statement *s, struct tc_arena *arena, struct tc_slice *bytes)
{
    struct tc_answer answer;
    *bytes = s->body;
    if (says->signing.over.kind != TC_TERM_FUNCTION)
        return 0;
    const struct tc_scope scope = {.env = env, .message = s->fields, .text = s->body, .node = s->signer};
    const int rc = tc_described_ask(p, says->signing.over.function, &scope, arena, &answer);
    *bytes = answer.bytes;
    return rc != 0 ? rc : answer.kind == TC_ANSWER_BYTES ? 0 : TC_EKEY; /* not known yet: as without a key */
}

static int add_signature(const struct change *c, const struct tc_protocol_env *env, uint16_t node)
{
    const struct tc_signing *signing = &c->says->signing;
    struct tc_slice bytes, signature;
    int rc = find_signed_bytes(c->p, env, c->says, &c->decoded.statements[0], c->arena, &bytes);
    if (rc == 0)
        rc = tc_sign_exact(env->keys, node, &signing->form, bytes, c->arena, &signature);
    return rc != 0 ? rc : tc_signature_set(signing, c->parts, c->message, signature, c->arena);
}

/* Sets the fields that depend on others. */
static int fill_fields(const struct change *c, const struct tc_protocol_env *env, uint16_t node)
{
    struct tc_answer answer;
    const struct tc_scope scope = {.env = env, .message = c->message, .writable = true, .node = node};
    return c->says->signing.fill > 0 ? tc_described_ask(c->p, c->says->signing.fill, &scope, c->arena, &answer) : 0;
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
    if (rc == 0)
        rc = fill_fields(&c, env, node);
    if (rc != 0 || !tc_described_is_signed(c.p->description, &c.decoded.statements[0]))
        return rc != 0 ? rc : close_change(&c, m, out);
    /* Signed bytes may be those of another layer, so they are made before they are signed. */
    rc = tc_parts_write(c.p, c.parts, arena, &frame);
    if (rc == 0)
        rc = open_change(&c, self, frame, arena);
    if (rc == 0)
        rc = add_signature(&c, env, node);
    return rc != 0 ? rc : close_change(&c, m, out);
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
    struct tc_slice bytes, signature = s->signature;
    if (!is_verifiable(p, s))
        return TC_EKEY;
    if (!tc_described_is_signed(p->description, s))
        return 0;
    const struct tc_saying *says = &p->description->says[s->type - 1];
    if (s->signer == TC_NODE_NONE || !s->fields.base)
        return TC_EKEY;
    tc_arena_reset(&p->scratch);
    int rc = find_signed_bytes(p, env, says, s, &p->scratch, &bytes);
    if (rc == 0 && says->signing.in_text)
        rc = tc_text_decode(signature, says->signing.in_hex, &p->scratch, &signature);
    return rc != 0 ? rc : tc_verify_exact(env->keys, s->signer, &says->signing.form, bytes, signature);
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
        return tc_error_set(err, rc, "the message cannot be changed: no row of 'says' describes it, or it is too long");
    c.p->error = (struct tc_error){0};
    const struct tc_scope scope = {.env = env,
                                   .message = c.message,
                                   .writable = true,
                                   .text = c.decoded.statements[0].body,
                                   .hash = hash,
                                   .value = &proposal->statements[0].value,
                                   .node = proposal->statements[0].signer};
    rc = tc_described_ask(c.p, second, &scope, arena, &answer);
    if (rc != 0) {
        *err = c.p->error;
        return rc;
    }
    if (answer.kind == TC_ANSWER_NONE && answer.bytes.len > 0)
        return tc_error_set(err, TC_EUNSUPPORTED, "%.*s", (int)answer.bytes.len, (const char *)answer.bytes.data);
    rc = close_change(&c, proposal, out);
    if (rc != 0)
        return tc_error_set(err, rc, "the message cannot be encoded as 'second' changed it, or is too long");
    if (memcmp(out->statements[0].value.bytes, proposal->statements[0].value.bytes, TC_VALUE_SIZE) == 0)
        return tc_error_set(err, TC_EUNSUPPORTED, "'second' left the proposal's value as it was");
    return 0;
}

/* Writes a digest into a list of bytes, signed ones if the present ones are. */
static int set_listed(const struct change *c, const struct tc_value *value)
{
    struct tc_field_value element;
    struct tc_path at = c->says->value.path;
    struct tc_path_step *last = &at.steps[at.count - 1];
    uint32_t count = 0;
    bool is_signed = false;
    for (last->element = 0; count <= TC_VALUE_SIZE && tc_path_get(&at, c->parts, c->message, &element) == 0;
         last->element = ++count)
        is_signed |= element.type == TC_FIELD_INT && element.int_value < 0;
    int rc = count <= TC_VALUE_SIZE && tc_value_is_digest_size(count) ? 0 : TC_EUNSUPPORTED;
    for (last->element = 0; rc == 0 && last->element < count; last->element++) {
        const uint8_t byte = value->bytes[last->element];
        element = (struct tc_field_value){
            .type = TC_FIELD_INT, .uint_value = byte, .int_value = is_signed && byte > 127 ? byte - 256 : byte};
        rc = tc_path_set(&at, c->parts, c->message, &element, c->arena);
    }
    return rc;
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

int tc_described_vote_for(const struct tc_protocol *self, const struct tc_message *vote,
                          const struct tc_message *proposal, struct tc_arena *arena, struct tc_message *out)
{
    struct change c;
    struct tc_field_value present, value;
    int rc = proposal ? open_change(&c, self, vote->frame, arena) : TC_EUNSUPPORTED;
    if (rc != 0)
        return rc;
    if (vote->statements[0].value.state != TC_VALUE_BYTES || proposal->statements[0].value.state != TC_VALUE_BYTES)
        return close_change(&c, vote, out);
    if (c.says->value.kind != TC_TERM_PATH)
        return TC_EUNSUPPORTED;
    rc = tc_path_get(&c.says->value.path, c.parts, c.message, &present);
    const bool is_number = rc == 0 && (present.type == TC_FIELD_INT || present.type == TC_FIELD_UINT);
    if (is_number && set_listed(&c, &proposal->statements[0].value) == 0)
        return close_change(&c, vote, out);
    if (rc == 0)
        rc = tc_value_write(&proposal->statements[0].value, &present, arena, &value);
    if (rc == TC_EUNSUPPORTED)
        rc = copy_value(&c, proposal, &present, &value);
    if (rc == 0)
        rc = tc_path_set(&c.says->value.path, c.parts, c.message, &value, arena);
    return rc != 0 ? rc : close_change(&c, vote, out);
}

/* ---- other types ---- */

/* Sets the field that chooses the row. */
static int set_type(const struct change *c, const struct tc_saying *says)
{
    const struct tc_path *path = &c->p->description->type.path;
    const uint32_t last = c->parts->layer_count - (c->says->body ? 2 : 1); /* the layer with the type field */
    const struct tc_slice key = {(const uint8_t *)says->key, strlen(says->key)};
    struct tc_field_value present, value;
    if (path->root == TC_PATH_CALL) {
        c->parts->call.path = key;
        return 0;
    }
    const struct tc_fields outer = c->parts->layer_count > 0 ? c->parts->layers[last].fields : c->parts->head;
    const int rc = tc_path_get(path, c->parts, outer, &present);
    value = (struct tc_field_value){
        .type = present.type, .uint_value = says->number, .int_value = (int64_t)says->number, .bytes = key};
    return rc != 0 ? rc : tc_path_set(path, c->parts, outer, &value, c->arena);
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
    if (!c.says->type != !says->type || (c.says->type && !c.parts->slot))
        return TC_EUNSUPPORTED;
    const int set = says->type ? set_variant(&c, says) : set_type(&c, says);
    return set != 0 ? set : close_change(&c, m, out);
}
