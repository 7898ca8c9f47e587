#include "fork.h"
#include "keys.h"
#include "protocol.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

void tc_fork_init(struct tc_fork *fork)
{
    assert(tc_cometbft_row_count + TC_FORK_MESSAGES_MAX <= TC_FORK_ROWS_MAX);
    fork->base = tc_cometbft;
    fork->base.rows = memcpy(fork->rows, tc_cometbft_rows, tc_cometbft_row_count * sizeof *fork->rows);
}

static bool is_on_channel(const struct tc_fork *fork, uint8_t channel, const struct tc_fork_message *entry)
{
    const ProtobufCMessageDescriptor *wrapper = fork->channels[channel];
    for (unsigned i = 0; wrapper && i < wrapper->n_fields; i++)
        if (&wrapper->fields[i] == entry->field)
            return true;
    return false;
}

const struct tc_fork_message *tc_fork_find(const struct tc_fork *fork, uint8_t channel, uint32_t number)
{
    for (uint32_t i = 0; fork && i < fork->message_count; i++)
        if (fork->messages[i].field->id == number && is_on_channel(fork, channel, &fork->messages[i]))
            return &fork->messages[i];
    return NULL;
}

const struct tc_fork_message *tc_fork_find_row(const struct tc_fork *fork, uint8_t channel, int row)
{
    for (uint32_t i = 0; fork && i < fork->message_count; i++)
        if (fork->messages[i].row == row && is_on_channel(fork, channel, &fork->messages[i]))
            return &fork->messages[i];
    return NULL;
}

/* ---- between the two schemas ---- */

/* Reads the bytes of a message as another type, one of the fork's or else one of CometBFT's. */
static int convert(const struct tc_fork *fork, struct tc_fields from, const ProtobufCMessageDescriptor *type,
                   bool is_to_fork, struct tc_arena *arena, struct tc_fields *to)
{
    struct tc_slice bytes = {0};
    ProtobufCMessage *made = NULL;
    int rc = !from.base   ? 0
             : is_to_fork ? tc_fields_pack(from.base, arena, &bytes)
                          : tc_proto_codec.encode(fork->schema, from, bytes, arena, &bytes);
    if (rc == 0 && is_to_fork)
        return tc_proto_codec.decode(fork->schema, type, bytes, arena, to, NULL);
    if (rc == 0)
        rc = tc_fields_unpack(type, bytes, arena, &made);
    *to = (struct tc_fields){type, made};
    return rc;
}

/* Moves `at` to the message that has the last field of a path such as "part.index", and `path` to that field's name. */
static int descend(struct tc_fields *at, const char **path, struct tc_arena *arena)
{
    for (const char *dot; (dot = strchr(*path, '.')); *path = dot + 1) {
        char name[TC_NAME_MAX];
        snprintf(name, sizeof name, "%.*s", (int)(dot - *path), *path);
        const int rc = tc_fields_open(*at, name, arena, at);
        if (rc != 0)
            return rc;
    }
    return 0;
}

static int copy_field(const struct tc_fork *fork, struct tc_fields from, const char *source, struct tc_fields *to,
                      const char *target, bool is_to_fork, struct tc_arena *arena)
{
    struct tc_field_value value = {.type = TC_FIELD_MESSAGE, .message = from};
    struct tc_fields holder = *to;
    int rc = descend(&from, &source, arena);
    if (rc == 0)
        rc = descend(&holder, &target, arena);
    if (rc == 0 && source[0])
        rc = tc_fields_get(from, source, 0, &value);
    if (rc == 0 && !target[0] && value.type == TC_FIELD_BYTES) {
        ProtobufCMessage *made = NULL;
        rc = tc_fields_unpack(to->descriptor, value.bytes, arena, &made);
        to->base = made;
        return rc;
    }
    if (rc == 0 && !source[0] && target[0] && tc_fields_type_of(tc_fields_find(holder, target)) == TC_FIELD_BYTES) {
        value = (struct tc_field_value){.type = TC_FIELD_BYTES};
        rc = tc_fields_pack(from.base, arena, &value.bytes);
    }
    if (rc == 0 && !target[0])
        return convert(fork, value.message, to->descriptor, is_to_fork, arena, to);
    if (rc == TC_ENOT_FOUND || (rc == 0 && value.type == TC_FIELD_MESSAGE && !value.message.base))
        return 0;
    if (rc == 0 && value.type == TC_FIELD_MESSAGE)
        rc =
            convert(fork, value.message, tc_fields_find(holder, target)->descriptor, is_to_fork, arena, &value.message);
    if (rc == 0)
        rc = tc_fields_set(holder, target, 0, &value, arena);
    return rc == TC_EUSAGE ? TC_EMALFORMED : rc;
}

static int open_carrier(const struct tc_fork *fork, const struct tc_fork_carrier *carrier, struct tc_arena *arena,
                        struct tc_fields *own)
{
    return tc_proto_codec.decode(fork->schema, carrier->entry->field->descriptor, carrier->bytes, arena, own, NULL);
}

int tc_fork_decode(const struct tc_fork *fork, const struct tc_fork_carrier *carrier, struct tc_arena *arena,
                   struct tc_fields *out)
{
    const struct tc_fork_message *entry = carrier->entry;
    const ProtobufCMessageDescriptor *type = fork->rows[entry->row].descriptor;
    int rc = open_carrier(fork, carrier, arena, out);
    if (rc != 0 || entry->field_count == 0)
        return rc;
    const struct tc_fields own = *out;
    *out = (struct tc_fields){type, tc_fields_make(type, arena)};
    rc = out->base ? 0 : TC_ELIMIT;
    for (uint32_t i = 0; rc == 0 && i < entry->field_count; i++)
        rc = copy_field(fork, own, entry->fields[i].own, out, entry->fields[i].standard, false, arena);
    return rc;
}

/* The carrier's message with these fields in it. */
static int merge(const struct tc_fork *fork, const struct tc_fork_carrier *carrier, struct tc_fields fields,
                 struct tc_arena *arena, struct tc_fields *own)
{
    const struct tc_fork_message *entry = carrier->entry;
    *own = fields;
    int rc = entry->field_count > 0 ? open_carrier(fork, carrier, arena, own) : 0;
    for (uint32_t i = 0; rc == 0 && i < entry->field_count; i++)
        rc = copy_field(fork, fields, entry->fields[i].standard, own, entry->fields[i].own, true, arena);
    return rc;
}

int tc_fork_encode(const struct tc_fork *fork, const struct tc_fork_carrier *carrier, struct tc_fields fields,
                   struct tc_arena *arena, struct tc_slice *out)
{
    struct tc_fields own;
    const int rc = merge(fork, carrier, fields, arena, &own);
    return rc != 0 ? rc : tc_proto_codec.encode(fork->schema, own, carrier->bytes, arena, out);
}

/* ---- the file's functions ---- */

/* Gives the statement a new carrier, since the old one belongs to the message that it was copied from. */
static int replace_carrier(const struct tc_fork *fork, struct tc_statement *s, struct tc_fields own,
                           struct tc_arena *arena)
{
    struct tc_fork_carrier *made = tc_arena_alloc(arena, sizeof *made);
    if (!made)
        return TC_ELIMIT;
    *made = *(const struct tc_fork_carrier *)s->parts;
    s->parts = made;
    const int rc = tc_proto_codec.encode(fork->schema, own, made->bytes, arena, &made->bytes);
    return rc != 0 ? rc : tc_fork_decode(fork, made, arena, &s->fields);
}

int tc_fork_fill(const struct tc_fork *fork, struct tc_statement *s, Cometbft__Part *parts, size_t count,
                 struct tc_arena *arena)
{
    const struct tc_fork_carrier *carrier = s->parts;
    if (!carrier || !carrier->entry->fill)
        return 0;
    Cometbft__PartSet set = COMETBFT__PART_SET__INIT;
    struct tc_fork_call call = {
        .function = carrier->entry->fill, .other = {&cometbft__part_set__descriptor, &set}, .edits = true};
    set.parts = tc_arena_alloc(arena, count * sizeof(Cometbft__Part *));
    if (!set.parts)
        return TC_ELIMIT;
    for (; set.n_parts < count; set.n_parts++)
        set.parts[set.n_parts] = &parts[set.n_parts];
    int rc = merge(fork, carrier, s->fields, arena, &call.message);
    if (rc == 0)
        rc = fork->call(fork->host, &call, arena, NULL);
    return rc != 0 ? rc : replace_carrier(fork, s, call.message, arena);
}

bool tc_fork_ask_for_parts(const struct tc_protocol *self, const struct tc_message *first, struct tc_arena *arena,
                           struct tc_slice *frame)
{
    const struct tc_fork *fork = tc_fork_of(self);
    const struct tc_fork_carrier carrier = {fork->request, {NULL, 0}};
    struct tc_fork_call call = {.function = fork->request->asks, .other = first->statements[0].fields, .edits = true};
    if (open_carrier(fork, &carrier, arena, &call.message) != 0 || fork->call(fork->host, &call, arena, NULL) != 0)
        return false;
    Cometbft__Wrapper wrapper = COMETBFT__WRAPPER__INIT;
    wrapper.channel = fork->request->channel;
    wrapper.number = fork->request->field->id;
    struct tc_statement request = {.fields = call.message, .parts = &carrier};
    const struct tc_message m = {.decoded = true,
                                 .envelope = {&cometbft__wrapper__descriptor, &wrapper},
                                 .statements = &request,
                                 .statement_count = 1};
    return tc_cometbft_encode(self, &m, arena, frame) == 0;
}

/* Sets the carrier's message, and the bytes that its signature covers. */
static int find_signed(const struct tc_fork *fork, const struct tc_protocol_env *env, const struct tc_statement *s,
                       struct tc_arena *arena, struct tc_fields *own, struct tc_slice *bytes)
{
    const struct tc_fork_carrier *carrier = s->parts;
    const int rc = merge(fork, carrier, s->fields, arena, own);
    const struct tc_fork_call call = {carrier->entry->over, env, *own, .bytes = carrier->bytes};
    return rc != 0 ? rc : fork->call(fork->host, &call, arena, bytes);
}

int tc_fork_sign(const struct tc_fork *fork, const struct tc_protocol_env *env, struct tc_statement *s, uint16_t node,
                 struct tc_arena *arena)
{
    const struct tc_fork_carrier *carrier = s->parts;
    struct tc_field_value signature = {.type = TC_FIELD_BYTES};
    struct tc_fields own;
    struct tc_slice bytes;
    if (!carrier || !carrier->entry->over)
        return 0;
    int rc = find_signed(fork, env, s, arena, &own, &bytes);
    if (rc == 0)
        rc = tc_cometbft_key_sign(env->keys, node, bytes, arena, &signature.bytes);
    if (rc == 0)
        rc = tc_fields_set(own, carrier->entry->signature, 0, &signature, arena);
    return rc != 0 ? rc : replace_carrier(fork, s, own, arena);
}

int tc_fork_verify(const struct tc_fork *fork, const struct tc_protocol_env *env, const struct tc_statement *s,
                   struct tc_arena *arena)
{
    const struct tc_fork_carrier *carrier = s->parts;
    struct tc_field_value signature = {0};
    struct tc_fields own;
    struct tc_slice bytes;
    if (!fork || !carrier || !carrier->entry->over)
        return 0;
    const int rc = find_signed(fork, env, s, arena, &own, &bytes);
    if (rc != 0)
        return rc;
    (void)tc_fields_get(own, carrier->entry->signature, 0, &signature);
    return tc_cometbft_key_verify(env->keys, s->signer, bytes, signature.bytes);
}

int tc_fork_signed_bytes(const struct tc_fork *fork, const struct tc_protocol_env *env, struct tc_fields fields,
                         struct tc_arena *arena, struct tc_slice *bytes)
{
    if (!fork || !fork->signs)
        return 0;
    return fork->call(fork->host, &(struct tc_fork_call){fork->signs, env, fields, .bytes = *bytes}, arena, bytes);
}

int tc_fork_complete_block(const struct tc_fork *fork, struct tc_arena *arena, struct tc_slice *bytes)
{
    if (!fork || !fork->second)
        return 0;
    struct tc_fork_call call = {.function = fork->second, .bytes = *bytes, .edits = true};
    int rc = tc_proto_codec.decode(fork->schema, fork->block, *bytes, arena, &call.message, NULL);
    if (rc == 0)
        rc = fork->call(fork->host, &call, arena, NULL);
    return rc != 0 ? rc : tc_proto_codec.encode(fork->schema, call.message, *bytes, arena, bytes);
}
