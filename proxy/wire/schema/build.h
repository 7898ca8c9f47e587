/* Message types that are made at run time: protobuf-c descriptors from declarations, for readers of schemas. Messages
 * of these types are structs in memory like those of generated code, and proxy/protocol/fields.h reads and writes
 * them.
 *
 *     tc_build_init(&build, TC_BUILD_MEMORY_MAX);
 *     vote = tc_build_message(&build, "demo.Vote");       may be named by fields before it has fields itself
 *     tc_build_field(&build, vote, &(struct tc_build_field){.name = "view", .id = 1, .type = PROTOBUF_C_TYPE_UINT64});
 *     tc_build_finish(&build, err);                       only now can messages of the types be made
 *
 * Names are borrowed and must live as long as the builder: tc_build_text makes such texts. Functions that return NULL,
 * or false, have reached the bound of memory; tc_build_finish then fails as well, so that one check is enough. */
#ifndef TC_BUILD_H
#define TC_BUILD_H

#include "codec.h"
#include "proxy/protocol/fields_alloc.h"

#define TC_BUILD_MEMORY_MAX ((size_t)64 << 20) /* bytes; some 100,000 fields */
#define TC_BUILD_FIELDS_MAX 4096               /* of one message, and values of one enum */
#define TC_BUILD_ID_MAX     ((1u << 29) - 1)

struct tc_build_message; /* a message type and an enum while they are declared: opaque */
struct tc_build_enum;

struct tc_build {
    struct tc_arena _kept, _scratch; /* the latter until tc_build_finish */
    struct tc_build_message *_first_message, **_last_message;
    struct tc_build_enum *_first_enum, **_last_enum;
    bool _full;

    /* All types, in the order of their declaration. Set by tc_build_finish. */
    const ProtobufCMessageDescriptor **messages;
    const ProtobufCEnumDescriptor **enums;
    size_t message_count, enum_count;
};

/* Whether a field may be absent, and what protobuf writes. */
enum tc_build_label {
    TC_BUILD_PLAIN = 0, /* always there, except in a oneof; 0 and empty are not written, an absent message neither */
    TC_BUILD_OPTIONAL,  /* may be absent, a number too; 0 and empty are written */
    TC_BUILD_REQUIRED,  /* always there, always written */
    TC_BUILD_REPEATED
};

/* One field. 0 and NULL are right for what a plain field does not need. */
struct tc_build_field {
    const char *name;
    uint32_t id;            /* 1 … TC_BUILD_ID_MAX, unique in its message, whose fields are sorted by it */
    ProtobufCType type;     /* PROTOBUF_C_TYPE_… */
    const void *descriptor; /* of type MESSAGE: from tc_build_message; of type ENUM: from tc_build_enum */
    enum tc_build_label label;
    bool is_packed;       /* protobuf writes the numbers of a repeated field into one */
    bool is_text;         /* of type BYTES: TC_FIELDS_FLAG_TEXT */
    unsigned oneof;       /* 1 … TC_BUILD_FIELDS_MAX: fields with the same number exclude each other; 0: none */
    const void *fallback; /* of an optional field: what it reads as while absent, a value of its type in memory (of a
                           * string its characters), borrowed as names are; NULL: it reads as absent */
    const char *file;     /* where it is declared, for errors; NULL: unknown */
    unsigned line;
};

/* An empty builder that takes at most `memory_max` bytes. */
void tc_build_init(struct tc_build *build, size_t memory_max);

/* Frees all types and texts. Safe on a zeroed builder. */
void tc_build_free(struct tc_build *build);

/* A text that lives as long as the builder. NULL: no memory. */
const char *tc_build_text(struct tc_build *build, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Memory that lives as long as the builder, zeroed, for what belongs to the types. NULL: none left. */
void *tc_build_alloc(struct tc_build *build, size_t size);

/* Declares a type with its full name ("package.Outer.Inner"). The result is the descriptor that fields name, at its
 * final address. NULL: no memory. */
ProtobufCMessageDescriptor *tc_build_message(struct tc_build *build, const char *name);
ProtobufCEnumDescriptor *tc_build_enum(struct tc_build *build, const char *name);

/* Adds a field to a message type, or a value to an enum, whose numbers may repeat. False: no memory, or `to` is NULL.
 */
bool tc_build_field(struct tc_build *build, ProtobufCMessageDescriptor *to, const struct tc_build_field *field);
bool tc_build_value(struct tc_build *build, ProtobufCEnumDescriptor *to, const char *name, int32_t number);

/* Lays out all types; nothing can be declared afterwards. TC_EUSAGE: two fields of a message have the same name or
 * number, or a number out of range; TC_ELIMIT: too many fields, or no memory. After an error only tc_build_free is
 * allowed. */
int tc_build_finish(struct tc_build *build, struct tc_error *err);

/* The type with this name, as tc_codec_class.find. */
const ProtobufCMessageDescriptor *tc_build_find(const struct tc_build *build, const char *name);

#endif
