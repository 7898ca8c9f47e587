/* Unpacking. Plain messages (known fields only, encoded as their schema says) are read in one pass. All others are left
 * to protobuf-c or, of types made at run time, to fields_unpack_made.c: these are slower and decide whether they are
 * valid. */
#include "fields_alloc.h"
#include "fields_read.h"
#include "wire.pb-c.h"
#include <string.h>

#define VARINT_MAX 9 /* bytes; longer ones are left to protobuf-c */

/* Distinguishes a failed allocation from malformed input: protobuf-c returns NULL for both. */
struct unpack_state {
    struct tc_arena *arena;
    bool full;
};

static void *state_allocate(void *data, size_t size)
{
    struct unpack_state *state = data;
    void *made = tc_arena_alloc(state->arena, size);
    if (!made)
        state->full = true;
    return made;
}

static void state_release(void *data, void *pointer)
{
}

/* ---- limits that protobuf-c does not have ---- */

static bool has_messages(const ProtobufCMessageDescriptor *descriptor)
{
    for (unsigned i = 0; i < descriptor->n_fields; i++)
        if (descriptor->fields[i].type == PROTOBUF_C_TYPE_MESSAGE)
            return true;
    return false;
}

/* Whole fields, in at most `left` nested messages. */
static bool is_well_formed(const ProtobufCMessageDescriptor *descriptor, struct tc_slice bytes, unsigned left)
{
    static const uint8_t fixed[8] = {[PROTOBUF_C_WIRE_TYPE_64BIT] = 8, [PROTOBUF_C_WIRE_TYPE_32BIT] = 4};
    const uint8_t *at = bytes.data, *end = bytes.len > 0 ? at + bytes.len : at;
    if (left == 0 && has_messages(descriptor))
        return false;
    while (at < end) {
        uint64_t tag, number = 0;
        at = read_varint(at, end, VARINT_MAX_64, &tag);
        /* No field has number 0; protobuf-c accepts one written overlong, and refuses what it then packs itself. */
        if (!at || tag >> 3 == 0 || tag >> 3 > UINT32_MAX)
            return false;
        const unsigned wire_type = tag & 7;
        if (wire_type == PROTOBUF_C_WIRE_TYPE_VARINT || wire_type == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED)
            at = read_varint(at, end, VARINT_MAX_64, &number);
        else if (fixed[wire_type] == 0)
            return false;
        const uint64_t length = wire_type == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED ? number : fixed[wire_type];
        if (!at || length > (uint64_t)(end - at))
            return false;
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field(descriptor, (unsigned)(tag >> 3));
        if (field && field->type == PROTOBUF_C_TYPE_MESSAGE &&
            !is_well_formed(field->descriptor, (struct tc_slice){at, (size_t)length}, left - 1))
            return false;
        at += length;
    }
    return true;
}

/* ---- plain messages ---- */

/* Where messages are allocated, and whether their bytes fields point into the input instead of a copy. */
struct maker {
    struct tc_arena *arena;
    bool borrows;
};

static bool unpack_plain(const ProtobufCMessageDescriptor *descriptor, struct tc_slice bytes, const struct maker *maker,
                         unsigned left, ProtobufCMessage **out);

static inline const ProtobufCFieldDescriptor *find_field(const ProtobufCMessageDescriptor *descriptor, uint64_t id)
{
    if (id - 1 < descriptor->n_fields && descriptor->fields[id - 1].id == id) /* numbered from 1 on, as most are */
        return &descriptor->fields[id - 1];
    return id < INT32_MAX ? protobuf_c_message_descriptor_get_field(descriptor, (unsigned)id) : NULL;
}

/* Reads a varint into a field of that type. NULL also for types that are coded otherwise. */
static inline const uint8_t *read_number(const uint8_t *at, const uint8_t *end, ProtobufCType type, void *into)
{
    uint64_t value = 0;
    if (type == PROTOBUF_C_TYPE_UINT64 || type == PROTOBUF_C_TYPE_INT64) {
        at = read_varint(at, end, VARINT_MAX, &value);
        *(uint64_t *)into = value;
        return at;
    }
    if (type != PROTOBUF_C_TYPE_UINT32 && type != PROTOBUF_C_TYPE_INT32 && type != PROTOBUF_C_TYPE_ENUM &&
        type != PROTOBUF_C_TYPE_BOOL)
        return NULL;
    at = read_varint(at, end, VARINT_MAX_32, &value);
    if (type == PROTOBUF_C_TYPE_BOOL)
        *(protobuf_c_boolean *)into = value != 0;
    else
        *(uint32_t *)into = (uint32_t)value;
    return at;
}

static __attribute__((noinline)) bool copy_text(struct tc_slice bytes, struct tc_arena *arena, char **into)
{
    *into = tc_arena_alloc(arena, bytes.len + 1);
    if (!*into)
        return false;
    if (bytes.len > 0)
        memcpy(*into, bytes.data, bytes.len);
    (*into)[bytes.len] = '\0';
    return true;
}

/* Stores the payload of a length-prefixed field. */
static inline bool store_payload(const ProtobufCFieldDescriptor *field, struct tc_slice bytes,
                                 const struct maker *maker, unsigned left, void *into)
{
    if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        return unpack_plain(field->descriptor, bytes, maker, left, into);
    if (field->type != PROTOBUF_C_TYPE_BYTES)
        return field->type == PROTOBUF_C_TYPE_STRING && copy_text(bytes, maker->arena, into);
    const struct tc_slice kept = maker->borrows || bytes.len == 0 ? bytes : tc_arena_copy(maker->arena, bytes);
    /* As protobuf-c: no bytes, no pointer. */
    *(ProtobufCBinaryData *)into = (ProtobufCBinaryData){kept.len, kept.len ? (uint8_t *)(uintptr_t)kept.data : NULL};
    return kept.len == bytes.len;
}

/* Room for `count` elements of a repeated field that is empty so far; NULL if it is not, or if memory is exhausted. */
static uint8_t *make_list(const ProtobufCFieldDescriptor *field, size_t count, const struct maker *maker,
                          ProtobufCMessage *message)
{
    const size_t size = tc_fields_element_size(field);
    size_t *stored = (size_t *)(void *)((uint8_t *)message + field->quantifier_offset);
    uint8_t *list = *stored == 0 && count <= SIZE_MAX / 2 / size ? tc_arena_alloc(maker->arena, count * size) : NULL;
    if (!list)
        return NULL;
    *(void **)(void *)((uint8_t *)message + field->offset) = list;
    *stored = count;
    return list;
}

/* Numbers packed into one field: as many as there are bytes that end one. */
static __attribute__((noinline)) bool store_packed(const ProtobufCFieldDescriptor *field, struct tc_slice bytes,
                                                   const struct maker *maker, ProtobufCMessage *message)
{
    const uint8_t *at = bytes.data, *end = bytes.len > 0 ? at + bytes.len : at;
    size_t count = 0;
    for (size_t i = 0; i < bytes.len; i++)
        count += bytes.data[i] < 0x80;
    uint8_t *list = count > 0 ? make_list(field, count, maker, message) : NULL;
    const size_t size = tc_fields_element_size(field);
    for (; list && at && count > 0; count--, list += size)
        at = read_number(at, end, field->type, list);
    return list && at == end;
}

/* Reads a list with adjacent elements; `at` is after the tag of the first. */
static __attribute__((noinline)) const uint8_t *read_list(const ProtobufCFieldDescriptor *field, uint64_t tag,
                                                          const uint8_t *at, const uint8_t *end,
                                                          const struct maker *maker, unsigned left,
                                                          ProtobufCMessage *message)
{
    struct tc_slice element = {NULL, 0};
    uint64_t next = tag;
    size_t count = 0;
    for (const uint8_t *look = at; look && next == tag; count++) {
        look = read_bytes(look, end, &element);
        if (!look)
            return NULL;
        look = read_varint(look, end, VARINT_MAX_32, &next);
    }
    uint8_t *list = make_list(field, count, maker, message);
    if (!list)
        return NULL;
    const size_t size = tc_fields_element_size(field);
    for (;;) {
        at = read_bytes(at, end, &element);
        if (!store_payload(field, element, maker, left, list))
            return NULL;
        if (--count == 0)
            return at;
        list += size;
        at = read_varint(at, end, VARINT_MAX_32, &next);
    }
}

/* Reads one field; its tag was read already. */
static inline const uint8_t *read_field(const ProtobufCFieldDescriptor *field, uint64_t tag, const uint8_t *at,
                                        const uint8_t *end, const struct maker *maker, unsigned left,
                                        ProtobufCMessage *message)
{
    void *into = (uint8_t *)message + field->offset;
    const bool is_list = field->label == PROTOBUF_C_LABEL_REPEATED;
    struct tc_slice bytes;
    if ((field->label != PROTOBUF_C_LABEL_NONE && !is_list) || (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF))
        return NULL;
    if ((tag & 7) == PROTOBUF_C_WIRE_TYPE_VARINT)
        return is_list ? NULL : read_number(at, end, field->type, into);
    if ((tag & 7) != PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED)
        return NULL;
    if (is_list && field->type >= PROTOBUF_C_TYPE_STRING)
        return read_list(field, tag, at, end, maker, left, message);
    at = read_bytes(at, end, &bytes);
    if (is_list)
        return at && store_packed(field, bytes, maker, message) ? at : NULL;
    if (field->type == PROTOBUF_C_TYPE_MESSAGE && *(ProtobufCMessage **)into)
        return NULL; /* a repeated occurrence must be merged: left to protobuf-c */
    return at && store_payload(field, bytes, maker, left, into) ? at : NULL;
}

/* Reads the field with this tag of one byte, if it is next and has some bytes. */
static inline const uint8_t *take_bytes(const uint8_t *at, const uint8_t *end, uint8_t tag, ProtobufCBinaryData *into)
{
    struct tc_slice bytes;
    const uint8_t *next = at < end && *at == tag ? read_bytes(at + 1, end, &bytes) : NULL;
    if (!next || bytes.len == 0)
        return at;
    *into = (ProtobufCBinaryData){bytes.len, (uint8_t *)(uintptr_t)bytes.data};
    return next;
}

static inline const uint8_t *take_number(const uint8_t *at, const uint8_t *end, uint8_t tag, uint32_t *into)
{
    uint64_t value;
    const uint8_t *next = at < end && *at == tag ? read_varint(at + 1, end, VARINT_MAX_32, &value) : NULL;
    if (!next)
        return at;
    *into = (uint32_t)value;
    return next;
}

/* Half of all messages are envelopes. Reads the fields that they usually begin with, without their descriptors, and
 * returns the position of the first other one. */
static inline const uint8_t *read_envelope_head(const uint8_t *at, const uint8_t *end, Wire__Envelope *envelope)
{
    at = take_number(at, end, 1 << 3 | PROTOBUF_C_WIRE_TYPE_VARINT, &envelope->type);
    at = take_number(at, end, 2 << 3 | PROTOBUF_C_WIRE_TYPE_VARINT, &envelope->sender);
    at = take_bytes(at, end, 3 << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED, &envelope->body);
    return take_bytes(at, end, 4 << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED, &envelope->signature);
}

/* False if the message is not plain, malformed, nested too deep or too large; the slower reader then tells which. */
static bool unpack_plain(const ProtobufCMessageDescriptor *descriptor, struct tc_slice bytes, const struct maker *maker,
                         unsigned left, ProtobufCMessage **out)
{
    const uint8_t *at = bytes.data, *end = bytes.len > 0 ? at + bytes.len : at;
    if (left == 0 && has_messages(descriptor))
        return false;
    ProtobufCMessage *message = tc_fields_make(descriptor, maker->arena);
    if (!message)
        return false;
    if (descriptor == &wire__envelope__descriptor && maker->borrows)
        at = read_envelope_head(at, end, (Wire__Envelope *)message);
    while (at < end) {
        uint64_t tag;
        at = read_varint(at, end, VARINT_MAX_32, &tag);
        const ProtobufCFieldDescriptor *field = at ? find_field(descriptor, tag >> 3) : NULL;
        at = field ? read_field(field, tag, at, end, maker, left - 1, message) : NULL;
        if (!at)
            return false;
    }
    *out = message;
    return true;
}

/* By protobuf-c. */
__attribute__((cold)) static int unpack_other(const ProtobufCMessageDescriptor *descriptor, struct tc_slice bytes,
                                              struct tc_arena *arena, ProtobufCMessage **base)
{
    struct unpack_state state = {.arena = arena};
    ProtobufCAllocator allocator = {.alloc = state_allocate, .free = state_release, .allocator_data = &state};
    if (!is_well_formed(descriptor, bytes, TC_FIELDS_DEPTH_MAX))
        return TC_EMALFORMED;
    *base = protobuf_c_message_unpack(descriptor, &allocator, bytes.len, bytes.data);
    if (*base)
        return 0;
    return state.full ? TC_ELIMIT : TC_EMALFORMED;
}

static inline int unpack(const ProtobufCMessageDescriptor *descriptor, struct tc_slice bytes, const struct maker *maker,
                         ProtobufCMessage **base)
{
    if (unpack_plain(descriptor, bytes, maker, TC_FIELDS_DEPTH_MAX, base))
        return 0;
    return descriptor->message_init ? unpack_other(descriptor, bytes, maker->arena, base)
                                    : tc_fields_unpack_made(descriptor, bytes, maker->arena, maker->borrows, base);
}

int tc_fields_unpack(const ProtobufCMessageDescriptor *descriptor, struct tc_slice bytes, struct tc_arena *arena,
                     ProtobufCMessage **base)
{
    return unpack(descriptor, bytes, &(struct maker){.arena = arena}, base);
}

int tc_fields_unpack_borrowed(const ProtobufCMessageDescriptor *descriptor, struct tc_slice bytes,
                              struct tc_arena *arena, ProtobufCMessage **base)
{
    return unpack(descriptor, bytes, &(struct maker){.arena = arena, .borrows = true}, base);
}
