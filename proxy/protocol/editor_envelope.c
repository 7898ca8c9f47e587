/* Members of struct tc_editor for the envelopes and certificates of the reference protocols. */
#include "base.h"
#include "editor.h"

int tc_envelope_set_signer(struct tc_edit *e, uint32_t index, uint16_t node)
{
    struct tc_place place = {.value.message = e->m.envelope};
    if ((index > 0 && !tc_place_find(e->protocol, &e->m, index, &place)) ||
        place.value.message.descriptor != (const void *)&wire__envelope__descriptor)
        return tc_edit_refuse(e, "the statement has no envelope that names its signer");
    ((Wire__Envelope *)place.value.message.base)->sender = node;
    return 0;
}

int tc_envelope_sign_embedded(struct tc_edit *e, uint32_t index)
{
    struct tc_place place;
    if (!tc_place_find(e->protocol, &e->m, index, &place) ||
        place.value.message.descriptor != (const void *)&wire__envelope__descriptor)
        return tc_edit_refuse(e, "the statement has no envelope of its own");
    return tc_wire_sign(e->env, place.value.message.base, e->arena);
}

int tc_envelope_spoil(struct tc_edit *e)
{
    Wire__Envelope *envelope = e->m.envelope.base;
    ProtobufCBinaryData *field = envelope->signature.len > 0 ? &envelope->signature : &envelope->macs;
    if (field->len == 0)
        return tc_edit_refuse(e, "the message has no signature");
    *field = tc_wire_binary(tc_arena_copy(e->arena, tc_wire_slice(*field)));
    for (size_t i = 0; field->data && i < field->len; i += TC_MAC_SIZE) /* each MAC of a vector */
        field->data[i] ^= 1;
    return field->data ? 0 : TC_ELIMIT;
}

int tc_envelope_sign_as_stranger(struct tc_edit *e)
{
    const struct tc_statement *s = e->m.statements;
    const struct tc_message_row *row = &e->protocol->rows[s->type];
    struct tc_protocol_env env = *e->env;
    struct tc_message made;
    if (!row->is_signed || s->signer == TC_NODE_NONE || tc_wire_uses_macs(env.cluster, row->wire_type))
        return tc_edit_refuse(e, "the message has no signature");
    env.keys = tc_edit_stranger_keys(e, s->signer);
    const int rc = env.keys ? tc_envelope_sign(e->protocol, &env, &e->m, s->signer, e->arena, &made) : TC_EMEMORY;
    tc_keyring_free(env.keys);
    return rc != 0 ? rc : tc_edit_open(e, made.frame);
}

/* The element of the list `signers` with this node; 0 if there is none. */
static uint32_t find_signer(struct tc_fields certificate, uint16_t node)
{
    struct tc_field_value value;
    for (uint32_t i = 0; tc_fields_get(certificate, "signers", i, &value) == 0; i++)
        if (value.uint_value == node)
            return i;
    return 0;
}

int tc_envelope_set_signers(struct tc_edit *e, uint32_t index, const uint16_t *signers, size_t count)
{
    const struct tc_fields certificate = e->m.statements[index].fields;
    uint32_t picks[TC_EDIT_ENTRIES_MAX];
    if (!tc_fields_repeated(certificate, "signers"))
        return TC_ENOT_FOUND;
    for (size_t i = 0; i < count; i++)
        picks[i] = find_signer(certificate, signers[i]);
    int rc = tc_fields_select(certificate, "signatures", picks, count, e->arena);
    if (rc == 0)
        rc = tc_fields_select(certificate, "signers", picks, count, e->arena);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        const struct tc_field_value name = {.type = TC_FIELD_UINT, .uint_value = signers[i]};
        rc = tc_fields_set(certificate, "signers", i, &name, e->arena);
    }
    return rc == TC_ENOT_FOUND ? tc_edit_refuse(e, "the certificate has no entry that could be copied") : rc;
}

int tc_envelope_set_requests(struct tc_edit *e, const struct tc_message *source)
{
    Wire__Envelope *envelope = e->m.envelope.base;
    const Wire__Envelope *other = source->envelope.base;
    if (envelope->n_requests > 0 || e->m.statements[0].value.state != TC_VALUE_BYTES)
        return tc_edit_refuse(e, "it is no proposal of an empty block");
    envelope->requests = other->requests;
    envelope->n_requests = other->n_requests;
    return 0;
}

int tc_envelope_set_digest(struct tc_edit *e, const uint8_t digest[static TC_VALUE_SIZE])
{
    const struct tc_statement *s = e->m.statements;
    const struct tc_field_value value = {.type = TC_FIELD_BYTES, .bytes = {digest, TC_VALUE_SIZE}};
    return tc_fields_set(s->fields, e->protocol->rows[s->type].value_field, 0, &value, e->arena);
}
