/* protobuf-c on an arena. Apart from fields.h, so that only files which need protobuf-c include it. */
#ifndef TC_FIELDS_ALLOC_H
#define TC_FIELDS_ALLOC_H

#include "fields.h"
#include <protobuf-c/protobuf-c.h>

#define TC_FIELDS_DEPTH_MAX      8  /* messages inside messages; deeper input is malformed */
#define TC_FIELDS_DEPTH_MADE_MAX 32 /* of types made at run time */

/* Flags of fields of types that are made at run time, beside those of protobuf-c. */
#define TC_FIELDS_FLAG_TEXT (1u << 16) /* bytes that are read and written as a string, which may have a NUL in it */
/* The field's messages are choices (a oneof) between values of several types. Each is read and written as the value
 * that it holds; without one it reads as an absent message. */
#define TC_FIELDS_FLAG_VARIANT (1u << 17)

/* Makes an empty message in its memory, of a type that was made at run time. */
ProtobufCMessage *tc_fields_init(const ProtobufCMessageDescriptor *descriptor, ProtobufCMessage *message);

/* An empty message in `arena`, of any type: generated, or made at run time, when its descriptor has no message_init.
 * NULL: the arena is full. */
static inline ProtobufCMessage *tc_fields_make(const ProtobufCMessageDescriptor *descriptor, struct tc_arena *arena)
{
    ProtobufCMessage *message = tc_arena_alloc(arena, descriptor->sizeof_message);
    if (!message)
        return NULL;
    if (!descriptor->message_init)
        return tc_fields_init(descriptor, message);
    protobuf_c_message_init(descriptor, message);
    return message;
}

/* Whether fields of a type that was made at run time have default values. Stands where protobuf-c leaves room. */
#define TC_FIELDS_HAVE_DEFAULTS(type) ((type)->reserved1 != NULL)

/* Unpacks `bytes` as a message of type `descriptor` into `arena`. TC_EMALFORMED: not such a message, or nested deeper
 * than the bounds above (protobuf-c recurses without a bound, so the depth is checked first); TC_ELIMIT: the arena is
 * full. */
int tc_fields_unpack(const ProtobufCMessageDescriptor *descriptor, struct tc_slice bytes, struct tc_arena *arena,
                     ProtobufCMessage **base);

/* The same, but bytes fields of the message point into `bytes`, which must outlive the arena's content. They are
 * read-only: change a field by pointing it to other bytes. */
int tc_fields_unpack_borrowed(const ProtobufCMessageDescriptor *descriptor, struct tc_slice bytes,
                              struct tc_arena *arena, ProtobufCMessage **base);

/* The packed bytes of a message in `arena`. TC_ELIMIT if they do not fit. */
int tc_fields_pack(const ProtobufCMessage *base, struct tc_arena *arena, struct tc_slice *bytes);

/* The same with `head` bytes in front, which the caller fills. */
int tc_fields_pack_behind(const ProtobufCMessage *base, size_t head, struct tc_arena *arena, struct tc_slice *bytes);

/* The address of a field inside a message. */
static inline void *tc_fields_at(const struct tc_fields *fields, size_t offset)
{
    return (uint8_t *)fields->base + offset;
}

/* The descriptor of the field with that name; NULL if there is none or the message is absent. */
const ProtobufCFieldDescriptor *tc_fields_find(struct tc_fields fields, const char *name);

/* tc_fields_get with the field's descriptor, which must be of this message's type. */
int tc_fields_read(struct tc_fields fields, const ProtobufCFieldDescriptor *field, size_t index,
                   struct tc_field_value *value);

/* The field itself, or of a variant the field that holds the value of this element. NULL: it holds none. */
const ProtobufCFieldDescriptor *tc_fields_chosen(struct tc_fields fields, const ProtobufCFieldDescriptor *field,
                                                 size_t index);

/* The type that scripts see; TC_FIELD_NONE for types they cannot access (floating point). */
enum tc_field_type tc_fields_type_of(const ProtobufCFieldDescriptor *field);

/* Bytes that one element of a field takes in memory. */
size_t tc_fields_element_size(const ProtobufCFieldDescriptor *field);

#endif
