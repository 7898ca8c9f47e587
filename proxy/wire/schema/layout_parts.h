/* What the files layout_*.c share. */
#ifndef TC_LAYOUT_PARTS_H
#define TC_LAYOUT_PARTS_H

#include "build.h"
#include "layout.h"
#include "layout_tokens.h"
#include "output.h"

enum tc_layout_kind {
    /* only in declarations: */
    TC_LAYOUT_NAME, /* `path`, with its arguments in `parts` */
    TC_LAYOUT_TUPLE,
    TC_LAYOUT_AS_COMPACT, /* `inner` under #[codec(compact)] */
    TC_LAYOUT_AS_BYTES,   /* `inner` under #[serde(with = "serde_bytes")] */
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
    TC_LAYOUT_ENCODED, /* `inner` within a string of RLP */
    TC_LAYOUT_STRUCT,
    TC_LAYOUT_CHOICE
};

/* Which of several ways RLP takes for one kind; layout_rlp.c explains them. Other encodings ignore it. */
enum tc_layout_form {
    TC_FORM_USUAL = 0,
    TC_FORM_BARE, /* bytes, or a struct of one field, without an item around them */
    TC_FORM_BIG,
    TC_FORM_RAW,
    TC_FORM_REST,
    TC_FORM_OR_EMPTY,
    TC_FORM_OR_EMPTY_LIST,
    TC_FORM_PREFIXED
};

/* A file, a module or an impl. */
struct tc_layout_scope {
    const char *name;                     /* of a file without ".rs"; of an impl that of its type */
    struct tc_layout_scope *outer, *file; /* NULL in a file; the outermost one */
    const char *source;                   /* of a file: its name in messages */
    bool is_impl, is_builtin;
    bool overrides; /* see struct tc_layout_source */
    bool derives;   /* of a file: a type in it derives the encoding */
};

/* first::…::module::name, without crate, self and super. Its slices, like all here, are valid while loading. */
struct tc_layout_path {
    const struct tc_layout_scope *scope; /* from which it counts; NULL: none */
    struct tc_slice first, module, name; /* the first two are empty for a name alone */
};

/* How a value is written. */
struct tc_layout {
    enum tc_layout_kind kind;
    enum tc_layout_form form;
    uint8_t size;               /* integer, float: bytes */
    uint8_t number;             /* integer, tag of an enum or choice, u128: how it is written, enum tc_layout_number */
    bool is_signed;             /* integer */
    bool is_fixed;              /* bytes, list, integer of RLP: always `count` bytes or elements */
    bool is_by_value;           /* choice: declared numbers are tags */
    bool is_settled;            /* made by layout_types.c, and no longer as it was read */
    uint32_t count;             /* see is_fixed */
    const char *name;           /* missing: what is not known; enum, choice: why some tags are not, or NULL */
    struct tc_layout_path path; /* name; of a list its scope */
    struct tc_slice length;     /* list: the expression for `count` */
    struct tc_layout *inner;    /* element, value of an option; missing: what it was declared as, or NULL */
    const ProtobufCEnumDescriptor *values; /* enum */
    struct tc_layout_part *parts;          /* fields, variants or arguments */
    uint32_t part_count;
    /* struct, choice: */
    uint32_t index; /* among those of the schema */
    const ProtobufCMessageDescriptor *descriptor;
    const struct tc_layout_instance *in; /* the declaration in which it stands, or NULL */
    const char *missing, *needed;        /* what is not known of some values; of all values; NULL: nothing */
    struct tc_layout *next;
};

/* A field of a struct, a variant of an enum, a parameter or an argument. */
struct tc_layout_part {
    struct tc_layout_part *next; /* while they are read; then fields and variants are an array */
    const char *name;
    struct tc_layout *layout;   /* of a variant without data: TC_LAYOUT_UNIT; of a parameter its default, or NULL */
    struct tc_slice expression; /* the number of a variant; an argument or a default as it is written */
    const char *condition;      /* of a variant: why it may not be there; later, why its tag is not known; or NULL */
    bool is_skipped;            /* a variant that is never written */
    bool is_constant;           /* a parameter */
    uint32_t tag;               /* of a variant */
    uint32_t field;             /* index in the descriptor, plus 1; 0: no field */
    unsigned line;
};

struct tc_layout_argument {
    const char *text;         /* as it is written; NULL: not set */
    struct tc_layout *layout; /* of a type */
    uint32_t number;          /* of a constant */
    bool has_number;
};

/* A declared type with its arguments, if it has parameters. */
struct tc_layout_instance {
    struct tc_layout_instance *next;
    const struct tc_layout_declaration *declaration;
    const char *name;         /* "Signed<Vote>" */
    struct tc_layout *layout; /* of a newtype and an alias that of the value; NULL while it is made */
    struct tc_layout_argument arguments[];
};

enum tc_layout_item {
    TC_LAYOUT_TYPE,
    TC_LAYOUT_CONSTANT,
    TC_LAYOUT_USE,
    TC_LAYOUT_IMPL /* of the encoding, for the type `path`; its name is a sentence that says so */
};

struct tc_layout_declaration {
    struct tc_layout_declaration *next;
    enum tc_layout_item item;
    const char *name;
    const struct tc_layout_scope *scope;
    unsigned line;
    size_t order;
    struct tc_layout_path path; /* use, impl */
    /* constant: */
    struct tc_slice expression;
    bool is_open, has_number; /* its computation has begun; has succeeded */
    uint64_t number;
    /* type: */
    struct tc_layout *read;
    struct tc_layout_part *parameters;
    struct tc_layout_instance *instances;
    uint32_t parameter_count, instance_count;
    bool is_written;        /* it derives the encoding, so an impl of that name is of another crate's trait */
    bool lacks_derive;      /* it derives other traits only */
    const char *doubt;      /* why its bytes are not known; NULL: they are */
    struct tc_layout *root; /* as a whole message: a struct or a choice; NULL: its arguments are not known */
};

struct tc_schema {
    const struct tc_layout_encoding *encoding;
    struct tc_build build;
    struct tc_layout_declaration *declarations, **last_declaration; /* in the order of the texts */
    struct tc_layout_declaration **by_name;                         /* sorted */
    size_t declaration_count;
    struct tc_layout *messages, **last_message; /* all structs and choices */
    uint32_t message_count;
    bool is_full;
    struct tc_layout none; /* stands for what there was no memory for */
};

/* ---- layout_read.c ---- */

/* Adds the declarations of a text. TC_EUSAGE, TC_ELIMIT. */
int tc_layout_read(struct tc_schema *schema, const struct tc_layout_input *input, struct tc_layout_scope *file,
                   struct tc_slice text, struct tc_error *err);

/* ---- layout_names.c ---- */

/* "Vote.view (types.rs, line 3: why)", which lives as long as the schema. `part` may be NULL. */
const char *tc_layout_doubt(struct tc_schema *s, const struct tc_layout_scope *scope, const char *type,
                            const char *part, unsigned line, const char *why);

/* Appends the names at the current token to a path, which has a scope. Returns the last one, as tc_tokens_take_path. */
struct tc_tokens tc_layout_take_path(struct tc_tokens *t, struct tc_layout_path *path);

/* Prepares tc_layout_find, after all texts were read. */
void tc_layout_sort(struct tc_schema *s);

struct tc_layout_found {
    struct tc_layout_declaration *declaration; /* NULL: none */
    const struct tc_layout_declaration *rival; /* another one that fits as well; NULL: none */
    struct tc_layout_path path;                /* after `use` was followed */
};
struct tc_layout_found tc_layout_find(const struct tc_schema *s, const struct tc_layout_path *path,
                                      enum tc_layout_item item);

/* The argument for the parameter with this name. NULL: there is none, or `in` is NULL. */
const struct tc_layout_argument *tc_layout_argument(const struct tc_layout_instance *in, struct tc_slice name);

/* False: the expression is not understood, or is no number of 32 bits without a sign. */
bool tc_layout_compute(const struct tc_schema *s, const struct tc_layout_scope *scope,
                       const struct tc_layout_instance *in, struct tc_slice expression, uint32_t *out);

/* ---- layout_types.c, layout_missing.c ---- */

/* Makes messages of the declarations. TC_EUSAGE, TC_ELIMIT. */
int tc_layout_make_types(struct tc_schema *s, struct tc_error *err);

/* Sets `missing` and `needed` of all messages. */
void tc_layout_mark_missing(struct tc_schema *s);

/* ---- layout.c, layout_decode.c, layout_encode.c ---- */

/* The layout of a message type; NULL: not one of this schema. */
const struct tc_layout *tc_layout_of(const struct tc_schema *schema, const void *descriptor);

/* codec_class.decode, .explain and .encode. */
int tc_layout_decode(const struct tc_schema *schema, const void *type, struct tc_slice bytes, struct tc_arena *arena,
                     struct tc_fields *out, size_t *used);
struct tc_codec_fault tc_layout_explain(const struct tc_schema *schema, const void *type, struct tc_slice bytes,
                                        struct tc_error *err);
int tc_layout_encode(const struct tc_schema *schema, struct tc_fields fields, struct tc_slice original,
                     struct tc_arena *arena, struct tc_slice *bytes);

struct tc_layout_decoder {
    const struct tc_layout_encoding *encoding;
    struct tc_arena *arena;
    const uint8_t *at, *end;
    int rc;
    /* Where the reader is, and after an error where it was: */
    const char *type, *field; /* the latter may be NULL */
    const uint8_t *start;     /* of the value */
    const char *why;          /* TC_EMALFORMED: what was expected; TC_EUNSUPPORTED: what is missing */
};

/* Records the first error, and returns false. */
bool tc_layout_fail(struct tc_layout_decoder *r, int rc, const char *why);

/* Whether the field of an Option has a value. */
bool tc_layout_is_there(const ProtobufCFieldDescriptor *field, const ProtobufCMessage *message);

/* The variant that a message of a choice holds; NULL: none. */
const struct tc_layout_part *tc_layout_find_chosen(const struct tc_layout *choice, const ProtobufCMessage *message);

/* ---- layout_rlp.c ---- */

/* Read or write one message. Errors stay in the decoder or output, and the result is then NULL. */
ProtobufCMessage *tc_layout_read_rlp(struct tc_layout_decoder *r, const struct tc_layout *layout);
void tc_layout_put_rlp(struct tc_output *out, const struct tc_layout *layout, const ProtobufCMessage *message);

#endif
