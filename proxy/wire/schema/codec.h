/* Codecs of protocols that are described at run time. A codec turns the bytes of a message into fields and back; its
 * descriptors are those of protobuf-c, whatever the encoding is, so scripts, mutation and reports read and write them
 * with proxy/protocol/fields.h. No I/O, no clock, no randomness, no global state. */
#ifndef TC_CODEC_H
#define TC_CODEC_H

#include "proxy/base/arena.h"
#include "proxy/base/error.h"
#include "proxy/base/types.h"

struct tc_schema; /* the message types of one codec; opaque, per codec; immutable once loaded */

/* Why bytes do not decode, apart from the offset. The texts are static or belong to the schema, so equal pointers mean
 * the same fault. NULL: it does not apply. */
struct tc_codec_fault {
    const char *type, *field;
    const char *expected;
};

struct tc_codec_class {
    const char *name;               /* "protobuf", "json", "borsh" … */
    bool describes_itself;          /* it has no schema and no types; a member that is 0 may be left out */
    const struct tc_syntax *syntax; /* of such an encoding (tree.h); else NULL */

    /* The type with this name: the full one, or its end where only one type has it ("Vote" for "hotstuffpb.Vote").
     * A `const ProtobufCMessageDescriptor *`; NULL: no such type, or several. */
    const void *(*find)(const struct tc_schema *schema, const char *name);

    /* Decodes a message of `type` at the start of `bytes`. Its fields may borrow from `bytes`. `used`: the bytes that
     * it takes; NULL: all of them, or TC_EMALFORMED. TC_ELIMIT: the arena is full. `type` is NULL where the encoding
     * describes itself (JSON). */
    int (*decode)(const struct tc_schema *schema, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                  struct tc_fields *out, size_t *used);

    /* Encodes. `original`: the bytes from which the fields were decoded, before any change ({NULL, 0}: none); what is
     * unchanged keeps its exact bytes where an encoding has several for one value. TC_EUSAGE: a field holds what the
     * encoding cannot express; TC_ELIMIT. */
    int (*encode)(const struct tc_schema *schema, struct tc_fields fields, struct tc_slice original,
                  struct tc_arena *arena, struct tc_slice *bytes);

    void (*free)(struct tc_schema *schema); /* safe on NULL */

    /* Says where and why `decode` refuses these bytes as a whole message; `err` is left alone if only the arena was too
     * small, and the result is then zeroed. NULL: the codec cannot tell. */
    struct tc_codec_fault (*explain)(const struct tc_schema *schema, const void *type, struct tc_slice bytes,
                                     struct tc_error *err);

    /* The types of the user's files, from index 0 until NULL. NULL: the encoding has no tags by which a type could be
     * told from other bytes. */
    const void *(*type_at)(const struct tc_schema *schema, size_t index);
};

/* Whether `name` is the full name of a type, or its end after a dot or "::". For codec_class.find. */
bool tc_codec_names(const char *full, const char *name);

/* The syntax of a message's descriptor; NULL: it is not one of JSON or MessagePack. */
const struct tc_syntax *tc_tree_syntax(const void *descriptor);

#endif
