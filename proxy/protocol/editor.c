#include "editor.h"

#include "base.h"
#include "fields_alloc.h"
#include "proxy/base/nodeset.h"

#include <string.h>

const uint8_t tc_edit_stranger_seed[TC_STRANGER_SEED_SIZE] =
    "\x01\xfe the key of a replica that is not a member \xfd\x02";

int tc_edit_open(struct tc_edit *e, struct tc_slice frame)
{
    const struct tc_message link = e->m;
    e->m = (struct tc_message){.from = link.from, .frame = frame, .sender = TC_NODE_NONE, .touched = true};
    const int rc = tc_protocol_decode(e->protocol, e->env, frame, e->arena, &e->m);
    e->m.to = link.to;
    e->m.conn = link.conn;
    e->m.occurrence = link.occurrence;
    if (rc == TC_EMALFORMED || (rc == 0 && e->m.statement_count == 0))
        return tc_edit_refuse(e, "the message does not decode");
    if (rc == 0)
        tc_message_set_key(&e->m);
    return rc;
}

int tc_edit_commit(struct tc_edit *e)
{
    struct tc_slice frame;
    const int rc = e->protocol->encode(e->protocol, &e->m, e->arena, &frame);
    return rc != 0 ? rc : tc_edit_open(e, frame);
}

int tc_edit_refuse(struct tc_edit *e, const char *why)
{
    e->why = why;
    return TC_EUNSUPPORTED;
}

int tc_edit_find_inner(struct tc_edit *e, const char *name, uint32_t *index, struct tc_slice *signature)
{
    const struct tc_message_row *row = &e->protocol->rows[e->m.statements->type];
    const char *why = "the message has no inner signature of that name";
    for (*index = 0; *index < row->inner_count; ++*index) {
        if (strcmp(row->inner_names[*index], name) != 0)
            continue;
        const int rc = e->protocol->editor->get_inner(e, *index, signature);
        if (rc != TC_EUNSUPPORTED)
            return rc;
        why = e->why;
    }
    return tc_edit_refuse(e, why);
}

struct tc_slice tc_edit_spoiled(struct tc_edit *e, struct tc_slice signature)
{
    uint8_t *bytes = signature.len > 0 ? tc_arena_alloc(e->arena, signature.len) : NULL;
    if (!bytes)
        return (struct tc_slice){NULL, 0};
    memcpy(bytes, signature.data, signature.len);
    bytes[signature.len * 3 / 4] ^= 1;
    return (struct tc_slice){bytes, signature.len};
}

struct tc_keyring *tc_edit_stranger_keys(const struct tc_edit *e, uint16_t node)
{
    struct tc_keyring *keys = tc_keyring_new(e->env->keys ? tc_keyring_scheme(e->env->keys) : TC_SCHEME_ED25519);
    if (keys)
        (void)tc_keyring_add_secret(keys, node, tc_edit_stranger_seed);
    return keys;
}

/* ---- quorums ---- */

/* What is embedded in a statement, at any depth, follows it without a gap. */
uint32_t tc_next_embedded(const struct tc_message *m, uint32_t carrier, uint32_t after)
{
    for (uint32_t i = after + 1; i < m->statement_count && m->statements[i].parent >= carrier; i++)
        if (m->statements[i].parent == carrier)
            return i;
    return 0;
}

uint32_t tc_quorum_next(const struct tc_message *m, struct tc_quorum quorum, uint32_t after)
{
    do
        after = tc_next_embedded(m, quorum.index, after);
    while (after > 0 && quorum.kind != TC_KIND_CERTIFICATE && m->statements[after].kind != quorum.kind);
    return after;
}

/* A single statement in a view change is no quorum, and neither is the leader's vote for the proposal around it. */
static bool is_senders_own(const struct tc_statement *carrier, const struct tc_statement *s)
{
    if (carrier->kind != TC_KIND_PROPOSE)
        return carrier->kind == TC_KIND_VIEW_CHANGE;
    return carrier->phase == TC_PHASE_NONE && s->kind == TC_KIND_VOTE && s->view == carrier->view &&
           s->sequence == carrier->sequence;
}

bool tc_quorum_at(const struct tc_protocol *protocol, const struct tc_message *m, uint32_t index, struct tc_quorum *out)
{
    static const enum tc_kind carried[] = {TC_KIND_VIEW_CHANGE, TC_KIND_VOTE};
    const struct tc_statement *s = &m->statements[index];
    *out = (struct tc_quorum){index, s->kind == TC_KIND_CERTIFICATE ? TC_KIND_CERTIFICATE : TC_KIND_VIEW_CHANGE};
    if (s->kind == TC_KIND_CERTIFICATE ||
        (s->kind == TC_KIND_NEW_VIEW && (!tc_nodeset_empty(&s->signers) || protocol->rows[s->type].is_aggregate)))
        return true;
    if (s->kind != TC_KIND_NEW_VIEW && s->kind != TC_KIND_PROPOSE && s->kind != TC_KIND_VIEW_CHANGE)
        return false;
    for (size_t i = 0; i < sizeof carried / sizeof *carried; i++) {
        out->kind = carried[i];
        const uint32_t first = tc_quorum_next(m, *out, index);
        if (first > 0 && (!is_senders_own(s, &m->statements[first]) || tc_quorum_next(m, *out, first) > 0))
            return true;
    }
    return false;
}

/* ---- places ---- */

/* What is searched in the fields of a message. */
struct target {
    struct tc_origin_of origin;
    const void *envelope; /* the type of messages that stand for the bytes in them; NULL: none */
};

static bool is_origin(const struct tc_field_value *value, const struct target *target)
{
    const struct tc_slice bytes = target->origin.bytes;
    struct tc_field_value inner;
    if (value->type != TC_FIELD_MESSAGE)
        return bytes.len > 0 && value->bytes.data == bytes.data && value->bytes.len == bytes.len;
    if (!value->message.base || value->message.descriptor != target->envelope)
        return value->message.base && value->message.base == target->origin.base;
    return tc_fields_get(value->message, "body", 0, &inner) == 0 && is_origin(&inner, target);
}

/* Decoders bound the depth. */
static bool find_in(struct tc_fields holder, const struct target *target, struct tc_place *out)
{
    for (size_t i = 0; i < tc_fields_count(holder); i++) {
        const ProtobufCFieldDescriptor *field = &((const ProtobufCMessageDescriptor *)holder.descriptor)->fields[i];
        const size_t count = field->type < PROTOBUF_C_TYPE_STRING ? 0 : tc_fields_length(holder, field->name);
        for (size_t element = 0; element < count; element++) {
            struct tc_field_value value;
            if (tc_fields_read(holder, field, element, &value) != 0)
                continue;
            if (is_origin(&value, target)) {
                *out = (struct tc_place){holder, field->name, element, value};
                return true;
            }
            if (value.type == TC_FIELD_MESSAGE && find_in(value.message, target, out))
                return true;
        }
    }
    return false;
}

bool tc_place_find(const struct tc_protocol *protocol, const struct tc_message *m, uint32_t index, struct tc_place *out)
{
    const struct tc_statement *s = &m->statements[index];
    struct target target = {.origin.base = s->fields.base};
    if (index == 0 || s->fields.base == m->statements[s->parent].fields.base)
        return false;
    if (s->body.data != m->statements[s->parent].body.data)
        target.origin.bytes = s->body;
    if (protocol->editor && protocol->editor->locate)
        protocol->editor->locate(m, index, &target.origin);
    else
        target.envelope = m->envelope.descriptor;
    return find_in(m->statements[0].fields, &target, out);
}

/* ---- replacing ---- */

static bool has_form(const struct tc_field_value *value, const struct tc_field_value *present)
{
    return value->type == present->type && value->message.descriptor == present->message.descriptor;
}

/* The source as a value for a field that holds `present`. */
static int read_source(struct tc_edit *e, struct tc_edit_source source, const struct tc_field_value *present,
                       struct tc_field_value *value)
{
    const struct tc_statement *s = &source.m->statements[source.index];
    struct tc_place place;
    *value = (struct tc_field_value){.type = TC_FIELD_MESSAGE, .message = s->fields};
    if (s->fields.base && has_form(value, present) && s->fields.descriptor != source.m->envelope.descriptor)
        return 0;
    if (source.index == 0)
        value->message = source.m->envelope;
    else if (tc_place_find(e->protocol, source.m, source.index, &place))
        *value = place.value;
    if (has_form(value, present))
        return 0;
    const struct tc_editor *editor = e->protocol->editor;
    const int rc = editor && editor->convert ? editor->convert(e, source, present, value) : TC_ENOT_FOUND;
    return rc == TC_ENOT_FOUND ? tc_edit_refuse(e, "the field cannot hold a statement of that type") : rc;
}

static int refuse_place(struct tc_edit *e)
{
    return tc_edit_refuse(e, "the statement has no field of its own, or another statement's signature covers it");
}

/* Puts the values in place of one element of a list. */
static int splice_list(const struct tc_place *place, const struct tc_field_value *values, size_t count,
                       struct tc_arena *arena)
{
    int rc = count == 0 ? tc_fields_remove(place->holder, place->name, place->element) : 0;
    for (size_t i = 1; rc == 0 && i < count; i++)
        rc = tc_fields_duplicate(place->holder, place->name, place->element, place->element, arena);
    for (size_t i = 0; rc == 0 && i < count; i++)
        rc = tc_fields_set(place->holder, place->name, place->element + i, &values[i], arena);
    return rc;
}

static int store_values(struct tc_edit *e, const struct tc_place *place, const struct tc_field_value *values,
                        size_t count)
{
    if (tc_fields_repeated(place->holder, place->name))
        return splice_list(place, values, count, e->arena);
    if (count > 1)
        return tc_edit_refuse(e, "the field holds one statement, not a list");
    return count == 0 ? tc_fields_clear(place->holder, place->name)
                      : tc_fields_set(place->holder, place->name, 0, values, e->arena);
}

int tc_edit_replace(struct tc_edit *e, uint32_t index, const struct tc_edit_source *sources, size_t count)
{
    struct tc_field_value *values = tc_arena_alloc(e->arena, (count + 1) * sizeof *values);
    struct tc_place place;
    int rc = values ? 0 : TC_ELIMIT;
    if (!tc_place_find(e->protocol, &e->m, index, &place))
        return refuse_place(e);
    for (size_t i = 0; rc == 0 && i < count; i++)
        rc = read_source(e, sources[i], &place.value, &values[i]);
    return rc != 0 ? rc : store_values(e, &place, values, count);
}

/* ---- signers ---- */

/* The entries of a quorum of which each is a statement in a field. */
struct entries {
    size_t count;
    struct entry {
        uint32_t index;
        struct tc_place place;
        bool is_listed, is_kept;
    } items[TC_EDIT_ENTRIES_MAX];
    const struct entry *first_listed; /* NULL: none stands in a list */
};

static int read_entries(struct tc_edit *e, struct tc_quorum quorum, struct entries *out)
{
    for (uint32_t at = quorum.index; (at = tc_quorum_next(&e->m, quorum, at)) > 0;) {
        if (out->count == TC_EDIT_ENTRIES_MAX)
            return tc_edit_refuse(e, "the certificate has more than 256 entries");
        struct entry *entry = &out->items[out->count++];
        entry->index = at;
        if (!tc_place_find(e->protocol, &e->m, at, &entry->place))
            return refuse_place(e);
        entry->is_listed = tc_fields_repeated(entry->place.holder, entry->place.name);
        if (out->first_listed && e->m.statements[at].kind == TC_KIND_PROPOSE) /* it may have a list of its own */
            entry->is_listed &= strcmp(entry->place.name, out->first_listed->place.name) == 0;
        if (entry->is_listed && !out->first_listed)
            out->first_listed = entry;
    }
    return out->first_listed ? 0 : tc_edit_refuse(e, "the certificate has no list of entries");
}

/* Where each decoding has types of its own, as in JSON, the entry is renamed, copied, and named as before. */
static int copy_renamed_in_place(struct tc_edit *e, const struct entry *entry, uint16_t node,
                                 struct tc_field_value *value)
{
    const struct tc_editor *editor = e->protocol->editor;
    const uint16_t signer = e->m.statements[entry->index].signer;
    if (signer == TC_NODE_NONE)
        return tc_edit_refuse(e, "the entry names no replica");
    const int rc = editor->set_signer(e, entry->index, node);
    if (rc != 0)
        return rc;
    *value = entry->place.value;
    value->message = tc_fields_copy(value->message, e->arena);
    return value->message.base ? editor->set_signer(e, entry->index, signer) : TC_ELIMIT;
}

/* The entry's field under another name, from a second decoding of the frame. */
static int copy_renamed(struct tc_edit *e, const struct entry *entry, uint16_t node, struct tc_field_value *value)
{
    const struct tc_editor *editor = e->protocol->editor;
    struct tc_edit copy = *e;
    struct tc_place place;
    int rc = tc_edit_open(&copy, e->m.frame);
    if (rc == 0 && (!editor || !editor->set_signer || !tc_place_find(e->protocol, &copy.m, entry->index, &place)))
        return refuse_place(e);
    if (rc == 0 && place.value.message.descriptor != entry->place.value.message.descriptor)
        return copy_renamed_in_place(e, entry, node, value);
    if (rc == 0)
        rc = editor->set_signer(&copy, entry->index, node);
    if (rc == 0)
        *value = place.value;
    e->why = copy.why;
    return rc;
}

static struct entry *find_entry(const struct tc_edit *e, struct entries *entries, uint16_t signer)
{
    for (size_t i = 0; i < entries->count; i++)
        if (e->m.statements[entries->items[i].index].signer == signer)
            return &entries->items[i];
    return NULL;
}

/* An entry outside the list, as the proposal of a prepared certificate, stays where it is if its signer is wanted. */
static int set_carried_signers(struct tc_edit *e, struct tc_quorum quorum, const uint16_t *signers, size_t count)
{
    struct entries *entries = tc_arena_zalloc(e->arena, sizeof *entries);
    struct tc_field_value *values = tc_arena_alloc(e->arena, (count + 1) * sizeof *values);
    size_t listed = 0;
    int rc = entries && values ? read_entries(e, quorum, entries) : TC_ELIMIT;
    for (size_t i = 0; rc == 0 && i < count; i++) {
        struct entry *entry = find_entry(e, entries, signers[i]);
        if (!entry)
            rc = copy_renamed(e, entries->first_listed, signers[i], &values[listed++]);
        else if (entry->is_listed || entry->is_kept)
            values[listed++] = entry->place.value;
        else
            entry->is_kept = true;
    }
    for (size_t i = rc == 0 ? entries->count : 0; rc == 0 && i-- > 0;) {
        const struct entry *entry = &entries->items[i];
        if (!entry->is_kept)
            rc = store_values(e, &entry->place, values, entry == entries->first_listed ? listed : 0);
    }
    return rc;
}

int tc_edit_set_signers(struct tc_edit *e, struct tc_quorum quorum, const uint16_t *signers, size_t count)
{
    const struct tc_editor *editor = e->protocol->editor;
    int rc = editor && editor->set_signers ? editor->set_signers(e, quorum.index, signers, count) : TC_ENOT_FOUND;
    if (rc == TC_ENOT_FOUND)
        rc = set_carried_signers(e, quorum, signers, count);
    return rc != 0 ? rc : tc_edit_commit(e);
}
