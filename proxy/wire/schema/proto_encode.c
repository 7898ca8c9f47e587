/* Writes a changed message so that all else keeps its bytes: digests and signatures are over bytes, and one message has
 * many encodings. The original is read field by field. What is unchanged, and what the schema does not know, is copied
 * where it stood; a changed field is written where it first stood; a new one before the first field with a higher
 * number. */
#include "output.h"
#include "proto_parts.h"

#include <string.h>

#include "proxy/base/cursor.h"
#include "proxy/protocol/fields_read.h"

struct output {
    struct tc_output bytes;
    struct tc_arena before; /* the original's fields, and where they stand */
    struct tc_arena packed; /* one field or message at a time */
};

struct change { /* of one message */
    const ProtobufCMessage *now, *before;
    struct tc_slice original;
};

static void put_message(struct output *out, const struct change *change);

/* ---- comparing ---- */

static bool is_same_message(const ProtobufCMessage *a, const ProtobufCMessage *b);

static const void *get_value(const ProtobufCMessage *message, size_t offset)
{
    return (const uint8_t *)message + offset;
}

static bool has_field(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
    const void *mark = get_value(message, field->quantifier_offset);
    if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
        return *(const uint32_t *)mark == field->id;
    if (field->label == PROTOBUF_C_LABEL_OPTIONAL && field->quantifier_offset > 0)
        return *(const protobuf_c_boolean *)mark != 0;
    if (field->label == PROTOBUF_C_LABEL_OPTIONAL)
        return *(const void *const *)get_value(message, field->offset) != field->default_value;
    return true;
}

static bool is_same_element(const ProtobufCFieldDescriptor *field, const void *a, const void *b)
{
    if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        return is_same_message(*(const ProtobufCMessage *const *)a, *(const ProtobufCMessage *const *)b);
    if (field->type == PROTOBUF_C_TYPE_BYTES) {
        const ProtobufCBinaryData *left = a, *right = b;
        return left->len == right->len && (left->len == 0 || memcmp(left->data, right->data, left->len) == 0);
    }
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        const char *left = *(const char *const *)a, *right = *(const char *const *)b;
        return strcmp(left ? left : "", right ? right : "") == 0;
    }
    return memcmp(a, b, tc_fields_element_size(field)) == 0;
}

static bool is_same_field(const ProtobufCFieldDescriptor *field, const ProtobufCMessage *a, const ProtobufCMessage *b)
{
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        const bool is_there = has_field(a, field);
        return is_there == has_field(b, field) &&
               (!is_there || is_same_element(field, get_value(a, field->offset), get_value(b, field->offset)));
    }
    const size_t size = tc_fields_element_size(field), count = *(const size_t *)get_value(a, field->quantifier_offset);
    const uint8_t *left = *(const uint8_t *const *)get_value(a, field->offset);
    const uint8_t *right = *(const uint8_t *const *)get_value(b, field->offset);
    if (count != *(const size_t *)get_value(b, field->quantifier_offset))
        return false;
    for (size_t i = 0; i < count; i++)
        if (!is_same_element(field, left + i * size, right + i * size))
            return false;
    return true;
}

static bool is_same_unknown(const ProtobufCMessage *a, const ProtobufCMessage *b)
{
    if (a->n_unknown_fields != b->n_unknown_fields)
        return false;
    for (unsigned i = 0; i < a->n_unknown_fields; i++) {
        const ProtobufCMessageUnknownField *left = &a->unknown_fields[i], *right = &b->unknown_fields[i];
        if (left->tag != right->tag || left->wire_type != right->wire_type || left->len != right->len ||
            memcmp(left->data, right->data, left->len) != 0)
            return false;
    }
    return true;
}

static bool is_same_message(const ProtobufCMessage *a, const ProtobufCMessage *b)
{
    if (!a || !b)
        return a == b;
    for (unsigned i = 0; i < a->descriptor->n_fields; i++)
        if (!is_same_field(&a->descriptor->fields[i], a, b))
            return false;
    return is_same_unknown(a, b);
}

/* ---- writing ---- */

static void put(struct output *out, struct tc_slice bytes)
{
    tc_output_put(&out->bytes, bytes.data, bytes.len);
}

static void put_packed(struct output *out, const ProtobufCMessage *message)
{
    struct tc_slice bytes;
    if (tc_fields_pack(message, &out->packed, &bytes) == 0)
        put(out, bytes);
    else
        tc_output_fail(&out->bytes, TC_ELIMIT);
    tc_arena_reset(&out->packed);
}

/* One field, as protobuf-c packs a message that has no other. Nothing if it is absent itself. */
static void put_field(struct output *out, const ProtobufCFieldDescriptor *field, const ProtobufCMessage *message)
{
    const bool is_list = field->label == PROTOBUF_C_LABEL_REPEATED;
    if (!is_list && !has_field(message, field))
        return;
    ProtobufCMessage *alone = tc_fields_make(message->descriptor, &out->packed);
    if (!alone) {
        tc_output_fail(&out->bytes, TC_ELIMIT);
        return;
    }
    if (field->quantifier_offset > 0)
        memcpy((uint8_t *)alone + field->quantifier_offset, get_value(message, field->quantifier_offset),
               is_list ? sizeof(size_t) : sizeof(uint32_t));
    memcpy((uint8_t *)alone + field->offset, get_value(message, field->offset),
           is_list ? sizeof(void *) : tc_fields_element_size(field));
    ProtobufCMessageDescriptor type = *message->descriptor;
    type.fields = field;
    type.n_fields = 1;
    alone->descriptor = &type;
    put_packed(out, alone);
}

/* A list of numbers is packed if the field with this tag was, whatever the schema says. */
static void put_like(struct output *out, ProtobufCFieldDescriptor field, const ProtobufCMessage *message, uint64_t tag)
{
    if (field.type != PROTOBUF_C_TYPE_STRING && field.type != PROTOBUF_C_TYPE_BYTES) {
        field.flags &= ~(uint32_t)PROTOBUF_C_FIELD_FLAG_PACKED;
        field.flags |= (tag & 7) == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED ? PROTOBUF_C_FIELD_FLAG_PACKED : 0;
    }
    put_field(out, &field, message);
}

/* The message is written first, and then moved behind its length. */
static void put_nested(struct output *out, const ProtobufCFieldDescriptor *field, const struct change *change)
{
    uint8_t number[VARINT_MAX_64];
    put(out, (struct tc_slice){
                 number, tc_varint_write(number, (uint64_t)field->id << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED)});
    const size_t start = out->bytes.len;
    put_message(out, change);
    const size_t len = out->bytes.len - start;
    const struct tc_slice length = (struct tc_slice){number, tc_varint_write(number, len)};
    if (!tc_output_put(&out->bytes, length.data, length.len))
        return;
    memmove(out->bytes.data + start + length.len, out->bytes.data + start, len);
    memcpy(out->bytes.data + start, length.data, length.len);
}

/* Reads the next field of an original, which has been decoded before and so is whole. Returns the position behind it.
 */
static const uint8_t *read_one(const uint8_t *at, const uint8_t *end, uint64_t *tag, const uint8_t **value)
{
    *tag = 0;
    *value = read_varint(at, end, VARINT_MAX_32, tag);
    return *value ? tc_fields_skip(*tag, *value, end, TC_FIELDS_DEPTH_MADE_MAX) : NULL;
}

/* ---- lists of messages ---- */

struct elements { /* of a field with messages; a single one is a list of one or none */
    ProtobufCMessage *const *first;
    size_t count;
};

static struct elements get_elements(const ProtobufCFieldDescriptor *field, const ProtobufCMessage *message)
{
    ProtobufCMessage *const *value = get_value(message, field->offset);
    if (field->label == PROTOBUF_C_LABEL_REPEATED)
        return (struct elements){*(ProtobufCMessage *const *const *)(const void *)value,
                                 *(const size_t *)get_value(message, field->quantifier_offset)};
    return (struct elements){value, has_field(message, field) && *value};
}

/* The bytes of `count` elements in the original. NULL: no memory, or there are not so many, as one that comes twice. */
static struct tc_slice *find_originals(struct output *out, const ProtobufCFieldDescriptor *field, size_t count,
                                       struct tc_slice original)
{
    struct tc_slice *found = tc_arena_alloc(&out->before, count * sizeof *found);
    const uint8_t *at = original.data, *end = at + original.len, *value;
    size_t seen = 0;
    uint64_t tag;
    while (found && at && at < end) {
        at = read_one(at, end, &tag, &value);
        if (tag != ((uint64_t)field->id << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED))
            continue;
        if (seen < count)
            (void)read_bytes(value, end, &found[seen]);
        seen++;
    }
    return seen == count ? found : NULL;
}

/* An element may be inserted or removed: those before and behind the changed ones keep their own bytes. */
static void put_elements(struct output *out, const ProtobufCFieldDescriptor *field, const struct change *change)
{
    const struct elements now = get_elements(field, change->now), before = get_elements(field, change->before);
    const struct tc_slice *originals = find_originals(out, field, before.count, change->original);
    const size_t common = now.count < before.count ? now.count : before.count;
    size_t head = 0, tail = 0;
    if (!originals) {
        put_field(out, field, change->now);
        return;
    }
    while (head < common && is_same_message(now.first[head], before.first[head]))
        head++;
    while (tail < common - head &&
           is_same_message(now.first[now.count - 1 - tail], before.first[before.count - 1 - tail]))
        tail++;
    for (size_t i = 0; i < now.count; i++) {
        const bool is_tail = i >= now.count - tail, has_before = is_tail || i < before.count - tail;
        const size_t from = is_tail ? before.count - (now.count - i) : i;
        put_nested(out, field,
                   &(struct change){now.first[i], has_before ? before.first[from] : NULL,
                                    has_before ? originals[from] : (struct tc_slice){NULL, 0}});
    }
}

/* ---- messages ---- */

/* Where a field is in the original. */
enum place {
    NOWHERE = 0,
    SAME,    /* there, and its bytes stay */
    CHANGED, /* there, with another value, or now absent */
    WRITTEN  /* the latter, when the new value is written */
};

/* New fields with numbers from that of fields[*next] to below `id`. */
static void put_new(struct output *out, const struct change *change, const uint8_t *places, unsigned *next, uint64_t id)
{
    const ProtobufCMessageDescriptor *type = change->now->descriptor;
    for (; *next < type->n_fields && type->fields[*next].id < id; ++*next)
        if (places[*next] == NOWHERE && !is_same_field(&type->fields[*next], change->now, change->before))
            put_field(out, &type->fields[*next], change->now);
}

/* Whether the bytes of a field can stay. Of a oneof the last field counts: if it changes, the others must go as well.
 */
static bool can_stay(const struct change *change, const ProtobufCFieldDescriptor *field)
{
    if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) {
        const uint32_t chosen = *(const uint32_t *)get_value(change->before, field->quantifier_offset);
        if (chosen != *(const uint32_t *)get_value(change->now, field->quantifier_offset))
            return false;
        field = protobuf_c_message_descriptor_get_field(change->now->descriptor, chosen);
    }
    return !field || is_same_field(field, change->now, change->before);
}

static void find_places(const struct change *change, uint8_t *places)
{
    const ProtobufCMessageDescriptor *type = change->now->descriptor;
    const uint8_t *at = change->original.data, *end = at + change->original.len, *value;
    uint64_t tag;
    while (at && at < end) {
        at = read_one(at, end, &tag, &value);
        const ProtobufCFieldDescriptor *field = tc_fields_of_tag(type, tag);
        if (field && places[field - type->fields] == NOWHERE)
            places[field - type->fields] = can_stay(change, field) ? SAME : CHANGED;
    }
}

/* The original has been decoded, so its fields are whole. */
static void put_fields(struct output *out, const struct change *change, uint8_t *places)
{
    const ProtobufCMessageDescriptor *type = change->now->descriptor;
    const uint8_t *at = change->original.data, *end = at + change->original.len, *value;
    unsigned next = 0;
    uint64_t tag;
    find_places(change, places);
    while (at && at < end && out->bytes.rc == 0) {
        const uint8_t *start = at;
        at = read_one(at, end, &tag, &value);
        const ProtobufCFieldDescriptor *field = tc_fields_of_tag(type, tag);
        put_new(out, change, places, &next, tag >> 3);
        if (!field || places[field - type->fields] == SAME) {
            put(out, (struct tc_slice){start, (size_t)(at - start)});
        } else if (places[field - type->fields] == CHANGED) {
            places[field - type->fields] = WRITTEN;
            if (field->type == PROTOBUF_C_TYPE_MESSAGE)
                put_elements(out, field, change);
            else
                put_like(out, *field, change->now, tag);
        }
    }
    put_new(out, change, places, &next, UINT64_MAX);
}

/* Without an original, or if another message took its place, the message is packed as it is. */
static void put_message(struct output *out, const struct change *change)
{
    if (!change->before || change->original.len == 0 || !is_same_unknown(change->now, change->before)) {
        put_packed(out, change->now);
    } else if (is_same_message(change->now, change->before)) {
        put(out, change->original);
    } else {
        uint8_t *places = tc_arena_zalloc(&out->before, change->now->descriptor->n_fields);
        if (places)
            put_fields(out, change, places);
        else
            tc_output_fail(&out->bytes, TC_ELIMIT);
    }
}

int tc_proto_encode(struct tc_fields fields, struct tc_slice original, struct tc_arena *arena, struct tc_slice *bytes)
{
    struct output out = {.bytes = {.arena = arena}};
    ProtobufCMessage *before = NULL;
    int rc = 0;
    tc_arena_init(&out.before, 2 * TC_MESSAGE_ARENA_MAX);
    tc_arena_init(&out.packed, TC_MESSAGE_ARENA_MAX);
    if (original.len == 0 || tc_fields_unpack_borrowed(fields.descriptor, original, &out.before, &before) != 0) {
        rc = tc_fields_pack(fields.base, arena, bytes);
    } else if (is_same_message(fields.base, before)) {
        *bytes = original;
    } else {
        put_message(&out, &(struct change){fields.base, before, original});
        rc = tc_output_finish(&out.bytes, bytes);
    }
    tc_arena_free(&out.before);
    tc_arena_free(&out.packed);
    return rc;
}
