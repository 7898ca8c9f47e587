#include "base.h"
#include "fields_alloc.h"
#include "proxy/base/bytes.h"
#include "proxy/base/random.h"

#include <string.h>

/* ---- statements ---- */

int tc_statements_add(struct tc_statements *list, uint32_t parent)
{
    if (list->count == list->room) {
        const uint32_t room = list->room * 2 + 2 < TC_STATEMENTS_MAX ? list->room * 2 + 2 : TC_STATEMENTS_MAX;
        if (list->count == TC_STATEMENTS_MAX)
            return TC_ELIMIT;
        struct tc_statement *items = tc_arena_alloc(list->arena, room * sizeof *items);
        if (!items)
            return TC_ELIMIT;
        if (list->count > 0)
            memcpy(items, list->items, list->count * sizeof *items);
        list->items = items;
        list->room = room;
    }
    list->items[list->count] = (struct tc_statement){
        .signer = TC_NODE_NONE,
        .parent = (uint16_t)parent,
        .origin = parent == TC_PARENT_NONE ? TC_ORIGIN_DIRECT : TC_ORIGIN_EMBEDDED,
    };
    return (int)list->count++;
}

int tc_statements_add_row(struct tc_statements *list, uint32_t parent, const struct tc_protocol *protocol, int row,
                          const void *fields)
{
    const int index = tc_statements_add(list, parent);
    if (index < 0 || row < 0)
        return index;
    struct tc_statement *s = &list->items[index];
    s->type = (uint8_t)row;
    s->kind = protocol->rows[row].kind;
    s->phase = protocol->rows[row].phase;
    s->fields = (struct tc_fields){protocol->rows[row].descriptor, (void *)(uintptr_t)fields};
    return index;
}

void tc_statement_set_view(struct tc_statement *s, uint64_t view)
{
    s->has_view = true;
    s->view = view;
}

void tc_statement_set_sequence(struct tc_statement *s, uint64_t sequence)
{
    s->has_sequence = true;
    s->sequence = sequence;
}

void tc_statement_set_value(struct tc_statement *s, ProtobufCBinaryData digest)
{
    if (digest.len != TC_VALUE_SIZE)
        return;
    memcpy(s->value.bytes, digest.data, TC_VALUE_SIZE);
    s->value.state = TC_VALUE_BYTES;
}

/* The type is mixed in, so that statements of different types never conflict. */
void tc_statement_set_slot(struct tc_statement *s, uint64_t major, uint64_t minor)
{
    if (s->value.state == TC_VALUE_ABSENT)
        return;
    const uint64_t slot = tc_random_mix(tc_random_mix(s->type + UINT64_C(1), major), minor);
    s->slot = slot ? slot : 1;
}

void tc_statement_set_place(struct tc_statement *s)
{
    if (s->value.state == TC_VALUE_ABSENT)
        return;
    const uint64_t slot = tc_random_mix(s->view + (s->type + UINT64_C(1)) * UINT64_C(0xd6e8feb86659fd93), s->sequence);
    s->slot = slot ? slot : 1;
}

void tc_statement_set_envelope(struct tc_statement *s, const Wire__Envelope *envelope)
{
    s->signer = envelope->sender < TC_NODES_MAX ? (uint16_t)envelope->sender : TC_NODE_NONE;
    s->body = tc_wire_slice(envelope->body);
    s->signature = tc_wire_slice(envelope->signature.len > 0 ? envelope->signature : envelope->macs);
}

void tc_statement_set_request(struct tc_statement *s, const Wire__Request *request)
{
    s->value.state = TC_VALUE_BYTES;
    tc_wire_request_digest(s->signer, request->timestamp, tc_wire_slice(request->operation), s->value.bytes);
    tc_statement_set_slot(s, s->signer, request->timestamp);
}

/* ---- decoding and encoding ---- */

/* Begins decoding: m has the frame, and no statements yet. */
static void begin_envelope(struct tc_message *m, struct tc_slice frame)
{
    m->frame = frame;
    m->decoded = false;
    m->sender = TC_NODE_NONE;
    m->type = "other";
    m->envelope = (struct tc_fields){&wire__envelope__descriptor, NULL};
    m->statements = NULL;
    m->statement_count = 0;
}

int tc_envelope_open(struct tc_message *m, struct tc_slice frame, struct tc_arena *arena, Wire__Envelope **envelope)
{
    begin_envelope(m, frame);
    return tc_wire_unpack(frame, arena, envelope);
}

void tc_envelope_close(struct tc_message *m, Wire__Envelope *envelope, const struct tc_statements *list,
                       const struct tc_message_row *rows)
{
    m->decoded = true;
    m->envelope.base = envelope;
    m->sender = list->items[0].signer;
    m->type = rows[list->items[0].type].name;
    m->statements = list->items;
    m->statement_count = list->count;
}

/* Packs `now` and compares it with the message in `wire`, packed by the same encoder: the received bytes may order
 * fields differently or hold unknown ones. *changed = false means that the received bytes can be sent as they are. */
static int pack_if_changed(const ProtobufCMessage *now, struct tc_slice wire, struct tc_arena *arena, bool *changed,
                           struct tc_slice *packed)
{
    ProtobufCMessage *before;
    struct tc_slice packed_before;
    int rc = tc_fields_pack(now, arena, packed);
    if (rc != 0)
        return rc;
    *changed = true;
    if (tc_slices_equal(*packed, wire)) {
        *changed = false;
        return 0;
    }
    rc = tc_fields_unpack(now->descriptor, wire, arena, &before);
    if (rc == 0)
        rc = tc_fields_pack(before, arena, &packed_before);
    if (rc == 0)
        *changed = !tc_slices_equal(*packed, packed_before);
    return rc == TC_EMALFORMED ? 0 : rc;
}

/* The body of m's first statement to send: the received bytes if no field was changed, else the fields packed anew. */
static int pack_body(const struct tc_message *m, struct tc_arena *arena, struct tc_slice *body)
{
    const Wire__Envelope *envelope = m->envelope.base;
    struct tc_slice packed;
    bool changed;
    const int rc = pack_if_changed(m->statements[0].fields.base, m->statements[0].body, arena, &changed, &packed);
    if (rc == 0)
        *body = changed ? packed : tc_wire_slice(envelope->body);
    return rc;
}

int64_t tc_envelope_frame(const struct tc_protocol *self, struct tc_slice in)
{
    return tc_wire_frame(in);
}

int tc_envelope_encode(const struct tc_protocol *self, const struct tc_message *m, struct tc_arena *arena,
                       struct tc_slice *frame)
{
    struct tc_slice body, packed, inner;
    bool changed;
    if (!m->decoded) {
        *frame = tc_arena_copy(arena, m->frame);
        return frame->data || m->frame.len == 0 ? 0 : TC_ELIMIT;
    }
    int rc = pack_body(m, arena, &body);
    if (rc != 0)
        return rc;
    Wire__Envelope envelope = *(const Wire__Envelope *)m->envelope.base;
    envelope.body = tc_wire_binary(body);
    inner = (struct tc_slice){m->frame.data + TC_WIRE_LENGTH_SIZE, m->frame.len - TC_WIRE_LENGTH_SIZE};
    rc = pack_if_changed(&envelope.base, inner, arena, &changed, &packed);
    if (rc != 0)
        return rc;
    if (changed)
        return tc_wire_pack(&envelope, arena, frame);
    *frame = tc_arena_copy(arena, m->frame);
    return frame->data ? 0 : TC_ELIMIT;
}

int tc_envelope_hello(const struct tc_protocol *self, const struct tc_message *m, uint16_t *node)
{
    if (!m->decoded || m->statement_count == 0 || m->sender == TC_NODE_NONE ||
        m->statements[0].fields.descriptor != (const void *)&wire__hello__descriptor)
        return TC_EMALFORMED;
    *node = m->sender;
    return 0;
}

/* ---- new messages ---- */

int tc_envelope_decode_new(const struct tc_protocol *self, struct tc_slice frame, const struct tc_message *like,
                           struct tc_arena *arena, struct tc_message *out)
{
    *out = like ? (struct tc_message){.from = like->from, .to = like->to, .conn = like->conn, .touched = true}
                : (struct tc_message){.from = TC_NODE_NONE, .to = TC_NODE_NONE, .touched = true};
    return self->decode(self, frame, arena, out);
}

int tc_envelope_build(const struct tc_protocol *self, const char *type, struct tc_arena *arena, struct tc_message *out)
{
    Wire__Envelope envelope = WIRE__ENVELOPE__INIT;
    struct tc_slice frame;
    for (size_t i = 0; i < self->row_count; i++) {
        const struct tc_message_row *row = &self->rows[i];
        const bool is_hello = row->wire_type == WIRE__TYPE__HELLO;
        /* Apart from the hello, unsigned types are certificates, which have no envelope of their own. */
        if (strcmp(row->name, type) != 0 || (!row->is_signed && !is_hello))
            continue;
        envelope.type = row->wire_type;
        /* With all fields zero, a hello would pack to an empty frame, which is malformed: sender 1 is a placeholder. */
        envelope.sender = is_hello ? 1 : 0;
        const int rc = tc_wire_pack(&envelope, arena, &frame);
        return rc != 0 ? rc : tc_envelope_decode_new(self, frame, NULL, arena, out);
    }
    return TC_ENOT_FOUND;
}

int tc_envelope_sign(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_message *m,
                     uint16_t node, struct tc_arena *arena, struct tc_message *out)
{
    struct tc_slice body, frame;
    uint32_t client = 0;
    if (!m->decoded)
        return TC_EMALFORMED;
    int rc = pack_body(m, arena, &body);
    if (rc != 0)
        return rc;
    Wire__Envelope envelope = *(const Wire__Envelope *)m->envelope.base;
    envelope.body = tc_wire_binary(body);
    envelope.sender = node;
    if (envelope.type == WIRE__TYPE__REPLY)
        client = ((const Wire__Reply *)m->statements[0].fields.base)->client;
    rc = tc_wire_seal(env, &envelope, client, arena);
    if (rc == 0)
        rc = tc_wire_pack(&envelope, arena, &frame);
    return rc != 0 ? rc : tc_envelope_decode_new(self, frame, m, arena, out);
}

int tc_envelope_relabel(const struct tc_protocol *self, const struct tc_message *m, uint32_t row,
                        struct tc_arena *arena, struct tc_message *out)
{
    struct tc_slice frame;
    if (!m->decoded || self->rows[row].kind != m->statements[0].kind)
        return TC_EUNSUPPORTED;
    Wire__Envelope envelope = *(const Wire__Envelope *)m->envelope.base;
    envelope.type = self->rows[row].wire_type;
    const int rc = tc_wire_pack(&envelope, arena, &frame);
    return rc != 0 ? rc : tc_envelope_decode_new(self, frame, m, arena, out);
}

int tc_envelope_remake(const struct tc_protocol *self, const struct tc_message *m, const ProtobufCMessage *body,
                       const struct tc_batch *batch, struct tc_arena *arena, struct tc_message *out)
{
    Wire__Envelope envelope = *(const Wire__Envelope *)m->envelope.base;
    struct tc_slice frame;
    int rc = tc_wire_set_body(&envelope, body, arena);
    if (rc != 0)
        return rc;
    if (batch) {
        envelope.requests = batch->requests;
        envelope.n_requests = batch->count;
    }
    envelope.signature = (ProtobufCBinaryData){0, NULL};
    envelope.macs = (ProtobufCBinaryData){0, NULL};
    rc = tc_wire_pack(&envelope, arena, &frame);
    return rc != 0 ? rc : tc_envelope_decode_new(self, frame, m, arena, out);
}

/* Whether the proposal's digest changes with this batch. */
static bool is_other_batch(const struct tc_message *proposal, const ProtobufCMessage *body, tc_batch_digest_fn *digest,
                           struct tc_arena *arena, struct tc_batch *batch)
{
    Wire__Envelope envelope = *(const Wire__Envelope *)proposal->envelope.base;
    envelope.requests = batch->requests;
    envelope.n_requests = batch->count;
    return digest(&envelope, body, arena, batch->digest) == 0 &&
           memcmp(batch->digest, proposal->statements[0].value.bytes, TC_VALUE_SIZE) != 0;
}

int tc_envelope_other_batch(const struct tc_message *proposal, const ProtobufCMessage *body, tc_batch_digest_fn *digest,
                            uint64_t hash, bool omit_requests, struct tc_arena *arena, struct tc_batch *out)
{
    const Wire__Envelope *envelope = proposal->envelope.base;
    const size_t count = envelope->n_requests;
    *out = (struct tc_batch){.requests = tc_arena_alloc(arena, (count + 1) * sizeof *out->requests),
                             .count = count,
                             .digest = tc_arena_alloc(arena, TC_VALUE_SIZE)};
    uint32_t *order = tc_arena_alloc(arena, (count + 1) * sizeof *order);
    if (!out->requests || !out->digest || !order)
        return TC_ELIMIT;
    if (!omit_requests && count > 1 && count <= TC_WIRE_BATCH_MAX) {
        tc_random_order(hash, order, (uint32_t)count);
        for (size_t i = 0; i < count; i++)
            out->requests[i] = envelope->requests[order[i]];
        if (is_other_batch(proposal, body, digest, arena, out))
            return 0;
        /* Only identical requests changed places. Moving the first one to the end works unless all are identical. */
        for (size_t i = 0; i < count; i++)
            out->requests[i] = envelope->requests[(i + 1) % count];
        if (is_other_batch(proposal, body, digest, arena, out))
            return 0;
    }
    out->count = 0;
    return is_other_batch(proposal, body, digest, arena, out) ? 0 : TC_EUNSUPPORTED;
}

/* ---- verifying ---- */

/* A MAC can be checked only with the key of its sender or its receiver. Of the entries with a known key, one wrong
 * entry makes the vector invalid and one correct entry makes it valid; with none, TC_EKEY. A reply has one entry, for
 * its client. */
static int verify_macs(const struct tc_protocol_env *env, const Wire__Envelope *envelope, const Wire__Reply *reply)
{
    const uint32_t first = reply ? reply->client : 0;
    const uint32_t count = reply ? 1 : env->cluster->n;
    int result = TC_EKEY;
    for (uint32_t i = 0; i < count; i++) {
        if (!tc_keyring_has_secret(env->keys, first + i) && !tc_keyring_has_secret(env->keys, envelope->sender))
            continue;
        const int rc = tc_wire_check_mac(env, envelope, first + i, first);
        if (rc == TC_ESIGNATURE)
            return rc;
        if (rc == 0)
            result = 0;
    }
    return result;
}

int tc_envelope_verify(const struct tc_protocol *self, const struct tc_protocol_env *env, const struct tc_statement *s)
{
    const struct tc_message_row *row = &self->rows[s->type];
    Wire__Envelope envelope = WIRE__ENVELOPE__INIT;
    if (!s->fields.base || !row->is_signed)
        return s->fields.base ? 0 : TC_ESIGNATURE;
    if (s->signer == TC_NODE_NONE)
        return TC_ESIGNATURE;
    envelope.type = row->wire_type;
    envelope.sender = s->signer;
    envelope.body = tc_wire_binary(s->body);
    if (!tc_wire_uses_macs(env->cluster, row->wire_type)) {
        envelope.signature = tc_wire_binary(s->signature);
        return tc_wire_verify(env, &envelope);
    }
    envelope.macs = tc_wire_binary(s->signature);
    return verify_macs(env, &envelope, row->wire_type == WIRE__TYPE__REPLY ? s->fields.base : NULL);
}

/* ---- rules ---- */

uint16_t tc_protocol_in_turn(const struct tc_protocol *self, const struct tc_cluster *cluster, uint64_t view)
{
    return cluster->n > 0 ? (uint16_t)(view % tc_cluster_voters(cluster)) : TC_NODE_NONE;
}

uint32_t tc_protocol_majority(const struct tc_protocol *self, const struct tc_cluster *cluster)
{
    return (tc_cluster_voters(cluster) + cluster->f + 2) / 2;
}

uint64_t tc_protocol_recovery_ns(const struct tc_cluster *cluster, uint64_t timeout_now_ns, uint32_t leaders)
{
    uint64_t timer = timeout_now_ns ? timeout_now_ns : cluster->view_timeout_ns;
    const uint64_t cap = cluster->view_timeout_max_ns > timer ? cluster->view_timeout_max_ns : timer;
    uint64_t total = timer + cluster->view_timeout_ns;
    for (uint32_t i = 0; i < leaders + cluster->leader_count; i++) {
        timer = timer > cap / 2 ? cap : timer * 2;
        if (total > UINT64_MAX - 1 - timer)
            return UINT64_MAX - 1;
        total += timer;
    }
    return total;
}

uint64_t tc_protocol_cost_all_to_all(const struct tc_protocol *self, uint32_t n, uint64_t *by_row)
{
    const uint64_t peers = n > 0 ? n - 1 : 0;
    uint64_t sum = 0;
    for (size_t i = 0; i < self->row_count; i++) {
        const enum tc_kind kind = self->rows[i].kind;
        const uint64_t count = kind == TC_KIND_PROPOSE ? peers : kind == TC_KIND_VOTE ? n * peers : 0;
        if (by_row)
            by_row[i] = count;
        sum += count;
    }
    return sum;
}
