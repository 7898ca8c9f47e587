/* For files that read packed messages: varints and what they delimit. Readers return the position behind what they
 * read, or NULL if it does not end before `end`. */
#ifndef TC_FIELDS_READ_H
#define TC_FIELDS_READ_H

#include "fields_alloc.h"

#define VARINT_MAX_32 5 /* bytes */
#define VARINT_MAX_64 10

/* A varint of at most `max` bytes. */
static inline const uint8_t *read_varint(const uint8_t *at, const uint8_t *end, unsigned max, uint64_t *value)
{
    uint64_t result = 0;
    if (at < end && *at < 0x80) { /* most are one byte */
        *value = *at;
        return at + 1;
    }
    for (unsigned i = 0; i < max && at < end; i++) {
        const uint8_t byte = *at++;
        result |= (uint64_t)(byte & 0x7f) << (7 * i);
        if (byte < 0x80) {
            *value = result;
            return at;
        }
    }
    return NULL;
}

/* A length and as many bytes. */
static inline const uint8_t *read_bytes(const uint8_t *at, const uint8_t *end, struct tc_slice *bytes)
{
    uint64_t length;
    at = read_varint(at, end, VARINT_MAX_32, &length);
    if (!at || length > (uint64_t)(end - at))
        return NULL;
    *bytes = (struct tc_slice){at, (size_t)length};
    return at + length;
}

/* Behind the value of a field whose tag was read, groups and `left` groups inside them included. */
const uint8_t *tc_fields_skip(uint64_t tag, const uint8_t *at, const uint8_t *end, unsigned left);

/* The field of a made type that a value with this tag is read into; NULL: the value is an unknown field. */
const ProtobufCFieldDescriptor *tc_fields_of_tag(const ProtobufCMessageDescriptor *type, uint64_t tag);

/* tc_fields_unpack for types that were made at run time. */
int tc_fields_unpack_made(const ProtobufCMessageDescriptor *descriptor, struct tc_slice bytes, struct tc_arena *arena,
                          bool borrows, ProtobufCMessage **base);

#endif
