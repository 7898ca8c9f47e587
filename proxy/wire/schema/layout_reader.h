/* What layout_read.c and layout_attribute.c share. */
#ifndef TC_LAYOUT_READER_H
#define TC_LAYOUT_READER_H

#include "layout_parts.h"
#include "layout_tokens.h"

#define TC_LAYOUT_NESTED_MAX 32 /* types, modules, conditions or expressions in each other */

struct tc_layout_reader {
    struct tc_tokens tokens;
    struct tc_schema *schema;
    const struct tc_layout_input *input;
    struct tc_layout_scope *scope;
    const char *owner;       /* the type that is being declared */
    struct tc_slice assumed; /* the latest condition under which the encoding was derived: it holds */
    struct tc_error *err;
    int rc;
};

/* What attributes say about the item, field or variant behind them. */
struct tc_layout_attributes {
    bool is_absent;              /* a #[cfg] does not hold */
    const char *condition;       /* a #[cfg] that may or may not hold; NULL: none */
    const char *doubt;           /* why the bytes are not known; NULL: they are */
    bool skip, compact, sized;   /* sized: bytes behind their length, as serde_bytes writes them */
    bool by_value, as_repr;      /* tags are the declared numbers; and of the type in #[repr] */
    bool has_derive, is_derived; /* anything; the encoding */
    bool is_written;             /* the writing is derived, not only the reading */
    uint8_t size;                /* bytes of the type in #[repr]; 0: not given */
    bool is_signed;
    struct tc_slice index;      /* the expression for a tag; empty: none */
    struct tc_slice written_as; /* the type that is encoded instead; empty: none */
};

static inline bool tc_layout_is_at(const struct tc_layout_reader *r, const char *text)
{
    return tc_tokens_is(&r->tokens, text);
}

/* Reads attributes and the visibility behind them. Attributes that are not closed end the reading with an error. */
struct tc_layout_attributes tc_layout_read_attributes(struct tc_layout_reader *r);

/* Goes behind the token if it is this one. Else records "expected …, found …" as the error, and returns false. */
bool tc_layout_expect(struct tc_layout_reader *r, const char *text);

#endif
