/* What the files json_*.c share. */
#ifndef TC_JSON_PARTS_H
#define TC_JSON_PARTS_H

#include "json.h"
#include "reference/protocol/fields_alloc.h"

/* One bit each, so that a set of them tells what a member is in several objects. */
enum tc_json_kind {
    TC_JSON_NULL = 1,
    TC_JSON_BOOL = 2,
    TC_JSON_NATURAL = 4,  /* 0 … INT64_MAX */
    TC_JSON_NEGATIVE = 8, /* INT64_MIN … -0 */
    TC_JSON_LARGE = 16,   /* INT64_MAX + 1 … UINT64_MAX */
    TC_JSON_STRING = 32,
    TC_JSON_OBJECT = 64,
    TC_JSON_ARRAY = 128,
    TC_JSON_OTHER = 256 /* other numbers; strings with a NUL */
};

/* A value in a text. */
struct tc_json_value {
    enum tc_json_kind kind;
    uint32_t count;                     /* members, elements; 0 if they were not asked for */
    struct tc_slice text;               /* from its first character to its last */
    uint64_t number;                    /* also of a bool; negative ones as two's complement */
    struct tc_json_value *first, *next; /* members or elements; the next one beside this */
    const char *name;                   /* of a member, without escapes; NULL: it has a NUL in it */
    const uint8_t *name_text;           /* its opening quote */
    uint32_t name_size;                 /* with both quotes */
    uint32_t field;                     /* json_type.c: index of its field in the descriptor, plus 1 */
    struct tc_json_value *peer;         /* json_type.c: the next object of the same type */
};

/* Reads the value at the start of `text`, spaces before it skipped; `out->text` tells where it ends. Values nested in
 * `levels` others are read too, those below are only checked. TC_EMALFORMED, TC_ELIMIT. */
int tc_json_scan(struct tc_slice text, unsigned levels, struct tc_arena *arena, struct tc_json_value *out);

/* The characters of a string value, NUL-terminated. NULL: the arena is full. */
char *tc_json_unescape(struct tc_slice quoted, struct tc_arena *arena, size_t *len);

/* The first byte at or after `at` that is no space. */
const uint8_t *tc_json_skip(const uint8_t *at, const uint8_t *end);

/* Makes one descriptor for all `objects` (linked by `peer`), which are nested in `depth` messages. NULL: the arena is
 * full. */
const ProtobufCMessageDescriptor *tc_json_make_type(struct tc_json_value *objects, bool bare, unsigned depth,
                                                    struct tc_arena *arena);

/* Gives the members of an object the fields of a type that there is already; others have none. False: one has another
 * type. */
bool tc_json_fit(struct tc_json_value *object, const ProtobufCMessageDescriptor *type);

/* Whether the message is no object but a value alone. `descriptor` must be of this codec. */
bool tc_json_is_bare(const ProtobufCMessageDescriptor *descriptor);
bool tc_json_is_type(const ProtobufCMessageDescriptor *descriptor);

/* tc_json_codec.decode. */
int tc_json_decode(const struct tc_schema *schema, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                   struct tc_fields *out, size_t *used);

/* protobuf-c ignores this flag: a string field that holds JSON text. */
#define TC_JSON_FLAG_TEXT (1u << 16)

/* A message remembers its text as an unknown field with this number: these are copied with it, and no function that
 * reads fields by name shows them. */
#define TC_JSON_SOURCE_TAG ((1u << 29) - 1)

#endif
