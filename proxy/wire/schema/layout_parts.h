/* What the files layout_*.c share. */
#ifndef TC_LAYOUT_PARTS_H
#define TC_LAYOUT_PARTS_H

#include "build.h"
#include "layout.h"

enum tc_layout_kind {
    /* only in declarations: */
    TC_LAYOUT_NAME, /* a name with arguments: `inner`, `second` */
    TC_LAYOUT_TUPLE,
    /* in messages: */
    TC_LAYOUT_UNIT, /* takes no bytes and has no field */
    TC_LAYOUT_MISSING,
    TC_LAYOUT_INTEGER,
    TC_LAYOUT_BOOL,
    TC_LAYOUT_FLOAT,
    TC_LAYOUT_STRING,
    TC_LAYOUT_BYTES,
    TC_LAYOUT_ENUM,
    TC_LAYOUT_LIST,
    TC_LAYOUT_OPTION,
    TC_LAYOUT_STRUCT,
    TC_LAYOUT_CHOICE
};

struct tc_layout_part;

/* How a value is written. */
struct tc_layout {
    enum tc_layout_kind kind;
    uint8_t size;     /* integer, float: bytes */
    uint8_t number;   /* integer, tag of an enum or choice, u128: how it is written, enum tc_layout_number */
    bool is_signed;   /* integer */
    bool is_fixed;    /* bytes, list: always `count` of them, and no length in front */
    uint32_t count;   /* see is_fixed */
    const char *name; /* name, missing */
    struct tc_layout *inner, *second;             /* element, value of an option; arguments of a name */
    const ProtobufCMessageDescriptor *descriptor; /* struct, choice */
    const ProtobufCEnumDescriptor *values;        /* enum */
    struct tc_layout_part *parts;                 /* struct, choice, tuple: fields or variants */
    uint32_t part_count;
    const char *missing;    /* struct, choice: a type in it that was not declared, or NULL */
    struct tc_layout *next; /* struct, choice: the next one of the schema */
};

/* A field of a struct, or a variant of an enum. */
struct tc_layout_part {
    struct tc_layout_part *next; /* while they are read; then they are an array */
    const char *name;
    struct tc_layout *layout; /* of a variant without data: TC_LAYOUT_UNIT */
    uint32_t tag;             /* of a variant */
    uint32_t field;           /* index in the descriptor, plus 1; 0: no field */
    unsigned line;
};

/* A declared name. */
struct tc_layout_declaration {
    struct tc_layout_declaration *next;
    const char *name;
    struct tc_layout *layout; /* of a newtype and an alias: that of the value */
    struct tc_layout *root;   /* as a whole message: always a struct or a choice */
    bool is_transparent;      /* a newtype or an alias */
    bool is_open, is_settled; /* layout_types.c: `layout` is being read, is ready */
    const char *unknown;      /* has parameters of its own, or several declarations: named so if it is missing */
    unsigned line;
};

struct tc_layout_constant {
    struct tc_layout_constant *next;
    const char *name;
    uint32_t value;
};

struct tc_schema {
    const struct tc_layout_encoding *encoding;
    const char *source; /* for errors; valid while loading */
    struct tc_build build;
    struct tc_layout_declaration *declarations; /* in the order of the text */
    struct tc_layout_constant *constants;
    struct tc_layout_declaration **by_name; /* sorted */
    size_t declaration_count;
    struct tc_layout *messages, **last_message; /* all structs and choices */
    struct tc_layout none;                      /* stands for what there was no memory for */
};

/* layout_read.c: the declarations of a text. TC_EUSAGE, TC_ELIMIT. */
int tc_layout_read(struct tc_schema *schema, struct tc_slice text, struct tc_error *err);

/* layout_types.c: makes messages of them. TC_EUSAGE, TC_ELIMIT. */
int tc_layout_make_types(struct tc_schema *schema, struct tc_error *err);

/* The layout of a message type; NULL: not one of this schema. */
const struct tc_layout *tc_layout_of(const struct tc_schema *schema, const void *descriptor);

/* codec_class.decode and .encode. */
int tc_layout_decode(const struct tc_schema *schema, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                     struct tc_fields *out, size_t *used);
int tc_layout_encode(const struct tc_schema *schema, struct tc_fields fields, struct tc_slice original,
                     struct tc_arena *arena, struct tc_slice *bytes);

#endif
