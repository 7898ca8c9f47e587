/* What the encodings that describe themselves have in common: a tree of values, from which descriptors and messages are
 * made, and which is consulted again when a message is encoded. An encoding supplies a struct tc_syntax. */
#ifndef TC_TREE_H
#define TC_TREE_H

#include "codec.h"
#include "output.h"
#include "proxy/protocol/fields_alloc.h"

#define TC_TREE_DEPTH_MAX 64 /* objects and arrays around a value */

/* One bit each, so that a set of them tells what a member is in several objects. */
enum tc_tree_kind {
    TC_TREE_NULL = 1,
    TC_TREE_BOOL = 2,
    TC_TREE_NATURAL = 4,  /* 0 … INT64_MAX */
    TC_TREE_NEGATIVE = 8, /* INT64_MIN … -0 */
    TC_TREE_LARGE = 16,   /* INT64_MAX + 1 … UINT64_MAX */
    TC_TREE_STRING = 32,
    TC_TREE_OBJECT = 64,
    TC_TREE_ARRAY = 128,
    TC_TREE_BYTES = 256,
    TC_TREE_FLOAT = 512,
    TC_TREE_EXTENSION = 1024,
    TC_TREE_TEXT = 2048 /* as it is written; a field of this kind takes values of all kinds */
};

/* The kinds that a field takes stand in the upper bits of its flags; its key, as written, in the reserved members. */
#define TC_TREE_KINDS_SHIFT  20
#define TC_TREE_KINDS(field) ((field)->flags >> TC_TREE_KINDS_SHIFT)
#define TC_TREE_KEY(field)   ((struct tc_slice){(field)->reserved2, (field)->reserved_flags})

/* A value in the input. Of the elements of an array only objects and arrays are kept: use struct tc_tree_elements. */
struct tc_tree {
    uint16_t kind;                /* enum tc_tree_kind */
    uint16_t kinds;               /* of an array: those of its elements */
    uint32_t count;               /* members or elements */
    struct tc_slice text;         /* from its first byte to its last */
    uint64_t number;              /* also of a bool; negative ones as two's complement; the bits of a double */
    uint32_t head;                /* bytes in front of the content of a string, or of the first member or element */
    uint32_t field;               /* tree_type.c: index of its field in the descriptor, plus 1 */
    struct tc_tree *first, *next; /* members or elements; the next one beside this */
    struct tc_tree *peer;         /* tree_type.c: the next value of the same field */
    const char *name;             /* of a member; NULL: its key cannot be the name of a field */
    struct tc_slice key;          /* of a member, as it is written */
};

/* What a message shows of its sender's encoder, in the choices that the encoding leaves to it. A replica may encode a
 * message again to verify its digest or signature, so a changed value must be written as that encoder would. */
enum tc_spelling {
    TC_SPELT_MEMBERS = 1 << 0,  /* an object has three members or more, so that their order means something */
    TC_SPELT_UNSORTED = 1 << 1, /* the members of an object are not in the order of their names */
    /* JSON */
    TC_SPELT_SPACED = 1 << 2,       /* a space follows a comma or colon */
    TC_SPELT_UTF8 = 1 << 3,         /* a character beyond ASCII stands for itself */
    TC_SPELT_ASCII = 1 << 4,        /* one is escaped */
    TC_SPELT_UPPER = 1 << 5,        /* an escape has a digit from A to F */
    TC_SPELT_LINES = 1 << 6,        /* U+2028 or U+2029 is escaped */
    TC_SPELT_SLASH = 1 << 7,        /* "\/" */
    TC_SPELT_ESCAPED = 1 << 8,      /* this bit and the next 14: the ASCII characters that json.c lists have "\u" */
    TC_SPELT_REPLACEMENT = 1 << 23, /* U+FFFD is escaped */
    /* MessagePack */
    TC_SPELT_WIDE = 1 << 24,   /* an integer has more bytes than it needs */
    TC_SPELT_SIGNED = 1 << 25, /* a positive one has a signed format */
    TC_SPELT_SINGLE = 1 << 26, /* a float has 32 bits */
    TC_SPELT_NO_STR8 = 1 << 27 /* a str of 32 to 255 bytes has a length of 16 bits, as in the first specification */
};

/* How to write a value. */
struct tc_tree_like {
    unsigned spelling;         /* enum tc_spelling, of the message */
    const struct tc_tree *old; /* the value that it replaces, or NULL */
};

struct tc_scanner {
    const struct tc_syntax *syntax;
    const uint8_t *at, *end;
    struct tc_arena *arena; /* for values that are kept */
    unsigned levels;        /* values nested in more others are only checked */
    unsigned spelling;      /* enum tc_spelling, of all that was read */
    int rc;
    const char *expected; /* with TC_EMALFORMED: what should stand at `at` */
};

/* Functions that return false, or NULL, have recorded the error in the scanner or output. */
struct tc_syntax {
    const char *object_name, *bare_name; /* of descriptors */
    bool has_variants;                   /* values of several kinds in one field stay values; else they are text */
    bool has_counts;                     /* objects and arrays begin with the number of their parts */
    const char *comma, *colon, *array_end, *object_end, *null, *empty_object;

    /* The first byte at or after `at` that is no space; NULL: the encoding has no spaces. */
    const uint8_t *(*skip)(const uint8_t *at, const uint8_t *end);
    /* Reads a plain value, or the beginning of an object or array; at least one byte is there. Sets kind, number and,
     * of a string, head. With has_counts, `number` of an object or array is that of its parts. */
    bool (*scan)(struct tc_scanner *s, struct tc_tree *value);
    /* Reads what follows the first `done` parts. False: there are no more. */
    bool (*scan_gap)(struct tc_scanner *s, const struct tc_tree *parent, uint32_t done);
    /* Reads up to the value of a member. Sets its key and, if `is_kept`, its name. */
    bool (*scan_key)(struct tc_scanner *s, unsigned depth, bool is_kept, struct tc_tree *member);
    /* What a field holds for a string, bytes, a float or an extension; borrowed, or in `arena`. Data NULL: it is full.
     */
    struct tc_slice (*read)(const struct tc_tree *value, struct tc_arena *arena);

    /* The bytes of the value with which a stream begins, with the spaces around it; the value is not checked. 0: it is
     * not complete; -1: no message begins so. */
    int64_t (*measure)(struct tc_slice stream);

    /* Writes the beginning of an object or array, in place of `old`, which may be NULL. */
    void (*put_head)(struct tc_output *out, enum tc_tree_kind kind, size_t count, const struct tc_tree *old);
    /* Writes a plain value of a field that takes these kinds. */
    void (*put)(struct tc_output *out, unsigned kinds, const struct tc_field_value *value, struct tc_tree_like like);
};

/* ---- tree_scan.c ---- */

/* A scanner at the start of `text`. `arena` may be NULL if `levels` is 0. */
struct tc_scanner tc_tree_scanner(const struct tc_syntax *syntax, struct tc_slice text, unsigned levels,
                                  struct tc_arena *arena);

/* Record the first error, and return false. */
bool tc_tree_fail(struct tc_scanner *s, int rc);
bool tc_tree_expected(struct tc_scanner *s, const char *what);

/* Reads the next value, which is nested in `depth` others, into a zeroed node. */
bool tc_tree_scan(struct tc_scanner *s, unsigned depth, struct tc_tree *value);

/* Checks that only spaces are left. */
bool tc_tree_scan_end(struct tc_scanner *s);

/* The elements of an array that was scanned, one by one. */
struct tc_tree_elements {
    struct tc_scanner _scanner;
    const struct tc_tree *_array, *_kept;
    struct tc_tree _plain;
    uint32_t _done;
};
struct tc_tree_elements tc_tree_elements(const struct tc_syntax *syntax, const struct tc_tree *array);

/* The next element, valid until the next call; NULL past the end, and if `array` was NULL. */
const struct tc_tree *tc_tree_next(struct tc_tree_elements *elements);

/* codec_class.explain. */
struct tc_codec_fault tc_tree_explain(const struct tc_syntax *syntax, struct tc_slice bytes, struct tc_error *err);

/* ---- tree_type.c ---- */

/* Makes one descriptor in `arena` for all `values`, which are linked by `peer`: objects, or, if `is_bare`, values that
 * are each the field "value" of a message. NULL: an arena is full. */
const ProtobufCMessageDescriptor *tc_tree_make_type(const struct tc_syntax *syntax, unsigned spelling,
                                                    struct tc_tree *values, bool is_bare, struct tc_arena *arena,
                                                    struct tc_arena *scratch);

/* The enum tc_spelling of the whole message that these fields were decoded in; 0 for another encoding. */
unsigned tc_tree_spelling(struct tc_fields fields);

/* Whether the message is no object but a value alone. The descriptor must have a syntax. */
bool tc_tree_is_bare(const ProtobufCMessageDescriptor *type);

/* ---- tree_replace.c ---- */

/* Makes the value in `text` the member `name`, whatever its field takes and also if it has no field. It is encoded so,
 * but reads as absent except through tc_tree_follow, and copies of the message share it. `text` must live as long as
 * `arena`. TC_EMALFORMED, TC_ELIMIT. */
int tc_tree_replace(struct tc_fields fields, const char *name, struct tc_slice text, struct tc_arena *arena);

/* If the member was replaced, changes the arguments to the field that holds it now, and returns true. The message may
 * be of any encoding. */
bool tc_tree_follow(struct tc_fields *fields, const char **name);

/* The replaced members of a message; `index` is below their count. */
struct tc_tree_replacement {
    const char *name;
    struct tc_fields bare;
};
size_t tc_tree_replacement_count(struct tc_fields fields);
struct tc_tree_replacement tc_tree_replacement(struct tc_fields fields, size_t index);

/* ---- tree_decode.c, tree_encode.c ---- */

/* Decodes any value, also an object, as the field "value" of a message, which borrows `text` and has the encoding and
 * spelling of `outer`. */
int tc_tree_decode_bare(struct tc_fields outer, struct tc_slice text, struct tc_arena *arena, struct tc_fields *out);

/* Writes the key of a member. */
void tc_tree_put_name(const struct tc_syntax *syntax, struct tc_output *out, const char *name, unsigned spelling);

/* ---- the functions of a codec ---- */

int tc_tree_decode(const struct tc_syntax *syntax, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                   struct tc_fields *out, size_t *used);
int tc_tree_encode(const struct tc_schema *schema, struct tc_fields fields, struct tc_slice original,
                   struct tc_arena *arena, struct tc_slice *bytes);
const void *tc_tree_find(const struct tc_schema *schema, const char *name);
void tc_tree_free(struct tc_schema *schema);

/* Defines the codec of a struct tc_syntax. It has no schema, so its functions cannot be given the syntax otherwise. */
#define TC_TREE_CODEC(codec, label, its_syntax)                                                                        \
    static int decode(const struct tc_schema *schema, const void *type, struct tc_slice bytes, struct tc_arena *arena, \
                      struct tc_fields *out, size_t *used)                                                             \
    {                                                                                                                  \
        return tc_tree_decode(&(its_syntax), type, bytes, arena, out, used);                                           \
    }                                                                                                                  \
    static struct tc_codec_fault explain(const struct tc_schema *schema, const void *type, struct tc_slice bytes,      \
                                         struct tc_error *err)                                                         \
    {                                                                                                                  \
        return tc_tree_explain(&(its_syntax), bytes, err);                                                             \
    }                                                                                                                  \
    const struct tc_codec_class codec = {.name = (label),                                                              \
                                         .describes_itself = true,                                                     \
                                         .syntax = &(its_syntax),                                                      \
                                         .find = tc_tree_find,                                                         \
                                         .decode = decode,                                                             \
                                         .encode = tc_tree_encode,                                                     \
                                         .free = tc_tree_free,                                                         \
                                         .explain = explain}

#endif
