/* Outputs of a step: records, frames and observations; signing and verifying of messages. */
#include "base.h"
#include "proxy/protocol/fields_alloc.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COMPLAINT_PERIOD_NS UINT64_C(1000000000)
#define COMPLAINTS_PERIOD   8 /* complaints about one peer in a period */
#define COMPLAINT_SIZE      200

/* Not inlined: compilers merge malloc and memset into calloc, which is slower here. */
__attribute__((noinline)) void *tc_replica_alloc_bytes(struct tc_replica_base *base, size_t size)
{
    void *made = malloc(size > 0 ? size : 1);
    if (!made)
        base->out_of_memory = true;
    return made;
}

void *tc_replica_alloc(struct tc_replica_base *base, size_t size)
{
    void *made = tc_replica_alloc_bytes(base, size);
    if (made)
        memset(made, 0, size);
    return made;
}

void *tc_replica_scratch(struct tc_replica_base *base, size_t size)
{
    void *made = tc_replica_scratch_bytes(base, size);
    if (made)
        memset(made, 0, size);
    return made;
}

static struct tc_output *add_output(struct tc_replica_base *base, enum tc_output_kind kind)
{
    if (base->output_count == base->output_capacity) {
        const size_t capacity = base->output_capacity ? base->output_capacity * 2 : 64;
        struct tc_output *grown = realloc(base->outputs, capacity * sizeof *grown);
        if (!grown) {
            base->out_of_memory = true;
            return NULL;
        }
        base->outputs = grown;
        base->output_capacity = capacity;
    }
    struct tc_output *output = &base->outputs[base->output_count++];
    memset(output, 0, offsetof(struct tc_output, observation)); /* large, and set where it is used */
    output->kind = kind;
    output->to = TC_NODE_NONE;
    return output;
}

struct tc_slice tc_replica_record(struct tc_replica_base *base, uint8_t kind, struct tc_slice head,
                                  const ProtobufCMessage *message)
{
    struct tc_slice record = {NULL, 1 + head.len};
    if (!message)
        record.data = tc_arena_alloc(&base->arena, record.len);
    else if (tc_fields_pack_behind(message, 1 + head.len, &base->arena, &record) != 0)
        record.data = NULL;
    if (!record.data) {
        base->out_of_memory = true;
        return (struct tc_slice){NULL, 0};
    }
    uint8_t *bytes = (uint8_t *)(uintptr_t)record.data;
    bytes[0] = kind;
    if (head.len > 0)
        memcpy(bytes + 1, head.data, head.len);
    return record;
}

int tc_replica_read_record(struct tc_replica_base *base, const ProtobufCMessageDescriptor *descriptor,
                           struct tc_slice bytes, void *out)
{
    ProtobufCMessage *message;
    const int rc = tc_fields_unpack(descriptor, bytes, &base->arena, &message);
    if (rc == 0)
        memcpy(out, &message, sizeof message);
    return rc == TC_ELIMIT ? TC_EMEMORY : rc;
}

void tc_replica_persist(struct tc_replica_base *base, enum tc_output_kind kind, struct tc_slice record)
{
    if (base->replaying || record.len == 0)
        return;
    struct tc_output *output = add_output(base, kind);
    if (output)
        output->bytes = record;
}

void tc_replica_send(struct tc_replica_base *base, uint32_t to, struct tc_slice frame)
{
    if (to == TC_NODE_NONE) {
        tc_replica_broadcast(base, frame);
        return;
    }
    if (base->replaying || frame.len == 0 || to == base->id)
        return;
    struct tc_output *output = add_output(base, TC_OUT_SEND);
    if (!output)
        return;
    output->to = (uint16_t)to;
    output->bytes = frame;
}

void tc_replica_broadcast(struct tc_replica_base *base, struct tc_slice frame)
{
    for (uint32_t i = 0; i < base->n; i++)
        tc_replica_send(base, i, frame);
}

void tc_replica_observe(struct tc_replica_base *base, const struct tc_observation *observation)
{
    struct tc_output *output = add_output(base, TC_OUT_OBSERVE);
    if (!output)
        return;
    output->observation = *observation;
    output->observation.node = base->id;
    output->observation.time_ns = base->now_ns;
    if (!output->observation.text)
        output->observation.text = "";
}

void tc_replica_observe_view(struct tc_replica_base *base)
{
    struct tc_observation observation = {.kind = TC_OBS_VIEW, .peer = TC_NODE_NONE};
    observation.view.view = base->view;
    observation.view.active = base->active;
    observation.view.timeout_ns = tc_replica_view_timeout_ns(base);
    if (!base->replaying)
        tc_replica_observe(base, &observation);
}

void tc_replica_observe_stable(struct tc_replica_base *base, uint64_t sequence,
                               const uint8_t state[static TC_VALUE_SIZE])
{
    struct tc_observation observation = {.kind = TC_OBS_STABLE, .peer = TC_NODE_NONE};
    observation.stable.sequence = sequence;
    observation.stable.state.state = TC_VALUE_BYTES;
    memcpy(observation.stable.state.bytes, state, TC_VALUE_SIZE);
    tc_replica_observe(base, &observation);
}

void tc_replica_observe_executed(struct tc_replica_base *base, struct tc_observation *executed)
{
    executed->kind = TC_OBS_EXECUTED;
    executed->peer = TC_NODE_NONE;
    executed->executed.state.state = TC_VALUE_BYTES;
    tc_store_digest(base->store, executed->executed.state.bytes);
    tc_replica_observe(base, executed);
}

/* Limits complaints about one peer, so that a traitor cannot flood the log. */
static bool can_complain(struct tc_replica_base *base, uint32_t peer)
{
    struct tc_complaint_account *account = &base->complaints[peer < TC_NODES_MAX ? peer : base->id];
    if (account->count == 0 || base->now_ns - account->period_start_ns >= COMPLAINT_PERIOD_NS) {
        account->period_start_ns = base->now_ns;
        account->count = 0;
    }
    return account->count++ < COMPLAINTS_PERIOD;
}

void tc_replica_complain(struct tc_replica_base *base, uint32_t peer, const char *format, ...)
{
    if (!can_complain(base, peer))
        return;
    char *text = tc_replica_scratch(base, COMPLAINT_SIZE);
    if (!text)
        return;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, COMPLAINT_SIZE, format, arguments);
    va_end(arguments);
    struct tc_observation observation = {.kind = TC_OBS_COMPLAINT, .peer = (uint16_t)peer, .text = text};
    tc_replica_observe(base, &observation);
}

Wire__Envelope *tc_replica_open(struct tc_replica_base *base, struct tc_slice frame)
{
    Wire__Envelope *envelope;
    if (tc_wire_unpack(frame, &base->arena, &envelope) != 0) {
        tc_replica_complain(base, base->from, "malformed frame of %zu bytes", frame.len);
        return NULL;
    }
    return envelope->type == WIRE__TYPE__HELLO ? NULL : envelope;
}

bool tc_replica_keep_packed(struct tc_replica_base *base, const Wire__Envelope *envelope, uint8_t **packed, size_t *len)
{
    struct tc_slice frame;
    if (tc_wire_pack(envelope, &base->arena, &frame) != 0)
        return false;
    *len = frame.len - TC_WIRE_LENGTH_SIZE;
    *packed = tc_replica_alloc_bytes(base, *len);
    if (*packed)
        memcpy(*packed, frame.data + TC_WIRE_LENGTH_SIZE, *len);
    return *packed != NULL;
}

Wire__Envelope *tc_replica_read_packed(struct tc_replica_base *base, struct tc_slice packed)
{
    Wire__Envelope *envelope;
    if (tc_wire_read_envelope(packed, &base->arena, &envelope) == 0)
        return envelope;
    base->out_of_memory = true;
    return NULL;
}

bool tc_replica_envelope_packed(struct tc_replica_base *base, uint32_t type, struct tc_slice body, uint32_t client,
                                Wire__Envelope *envelope)
{
    *envelope = (Wire__Envelope)WIRE__ENVELOPE__INIT;
    envelope->type = type;
    envelope->sender = base->id;
    envelope->body = tc_wire_binary(body);
    const int rc = tc_wire_seal(&base->env, envelope, client, &base->arena);
    if (rc != 0)
        tc_replica_complain(base, base->id, "cannot make message of type %u: %s", type, tc_error_text(rc));
    return rc == 0;
}

bool tc_replica_envelope(struct tc_replica_base *base, uint32_t type, const ProtobufCMessage *body, uint32_t client,
                         Wire__Envelope *envelope)
{
    Wire__Envelope packed;
    const int rc = tc_wire_set_body(&packed, body, &base->arena);
    if (rc != 0)
        tc_replica_complain(base, base->id, "cannot make message of type %u: %s", type, tc_error_text(rc));
    return rc == 0 && tc_replica_envelope_packed(base, type, tc_wire_slice(packed.body), client, envelope);
}

struct tc_slice tc_replica_frame(struct tc_replica_base *base, const Wire__Envelope *envelope)
{
    struct tc_slice frame = {NULL, 0};
    if (tc_wire_pack(envelope, &base->arena, &frame) != 0)
        tc_replica_complain(base, base->id, "message of type %d is too large for a frame", (int)envelope->type);
    return frame;
}

struct tc_slice tc_replica_message(struct tc_replica_base *base, uint32_t type, const ProtobufCMessage *body,
                                   uint32_t client)
{
    Wire__Envelope envelope;
    if (base->replaying || !tc_replica_envelope(base, type, body, client, &envelope))
        return (struct tc_slice){NULL, 0};
    return tc_replica_frame(base, &envelope);
}

struct tc_slice tc_replica_reply(struct tc_replica_base *base, uint16_t client)
{
    Wire__Reply body = WIRE__REPLY__INIT;
    body.view = base->view;
    body.timestamp = tc_store_last(base->store, client);
    body.client = client;
    body.result = tc_wire_binary(tc_store_reply(base->store, client));
    return tc_replica_message(base, WIRE__TYPE__REPLY, &body.base, client);
}

void tc_replica_send_reply(struct tc_replica_base *base, uint16_t client)
{
    tc_replica_send(base, client, tc_replica_reply(base, client));
}

bool tc_replica_is_executed(struct tc_replica_base *base, uint16_t client, uint64_t timestamp)
{
    const uint64_t last = tc_store_last(base->store, client);
    if (timestamp == last)
        tc_replica_send_reply(base, client);
    return timestamp <= last;
}

bool tc_replica_has_room(struct tc_replica_base *base, uint16_t client)
{
    if (tc_pending_has_room(&base->pending, client))
        return true;
    tc_replica_complain(base, base->from, "more than %d requests of client %u wait", TC_PENDING_CLIENT_MAX,
                        (unsigned)client);
    return false;
}

void tc_replica_execute(struct tc_replica_base *base, struct tc_slice bytes, struct tc_operation *operation,
                        struct tc_slice *reply)
{
    if (tc_store_execute(base->store, operation->client, operation->timestamp, bytes, &base->arena,
                         &operation->fresh) == TC_EMEMORY)
        base->out_of_memory = true;
    if (operation->fresh)
        *reply = tc_replica_reply(base, operation->client);
}

bool tc_replica_may_answer(const struct tc_replica_base *base, uint64_t *last_ns, uint64_t interval_ns)
{
    if (*last_ns != TC_NEVER_NS && base->now_ns - *last_ns < interval_ns)
        return false;
    *last_ns = base->now_ns;
    return true;
}

bool tc_replica_authentic(struct tc_replica_base *base, const Wire__Envelope *envelope)
{
    return tc_verified_authentic(&base->verified, &base->env, base->id, envelope);
}

bool tc_replica_verify(struct tc_replica_base *base, const Wire__Envelope *envelope, const char *name)
{
    if (tc_replica_authentic(base, envelope))
        return true;
    tc_replica_complain(base, base->from, "bad signature on %s", name);
    return false;
}

const void *tc_replica_body(struct tc_replica_base *base, const Wire__Envelope *envelope,
                            const ProtobufCMessageDescriptor *descriptor, const char *name)
{
    void *body;
    if (tc_wire_get_body(envelope, descriptor, &base->arena, &body) == 0)
        return body;
    tc_replica_complain(base, base->from, "malformed %s", name);
    return NULL;
}

const Wire__Request *tc_replica_request(struct tc_replica_base *base, const Wire__Envelope *envelope)
{
    void *body;
    if (envelope->type != WIRE__TYPE__REQUEST || !tc_replica_is_client(base, envelope->sender) ||
        envelope->body.len + envelope->signature.len + envelope->macs.len > TC_WIRE_REQUEST_MAX)
        return NULL;
    if (tc_wire_get_body(envelope, &wire__request__descriptor, &base->arena, &body) != 0)
        return NULL;
    const Wire__Request *request = body;
    return request->timestamp == 0 || request->operation.len > TC_WIRE_OPERATION_MAX ? NULL : request;
}
