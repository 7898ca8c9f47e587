/* Shared by the files that make statements of a decoded message. */
#ifndef TC_DECODE_H
#define TC_DECODE_H

#include "parts.h"
#include "proxy/protocol/base.h"

struct tc_builder {
    struct tc_described *p;
    struct tc_parts *parts; /* of the envelope that is read */
    struct tc_statements list;
    bool counts;          /* see struct tc_item_source */
    bool is_draft;        /* see names.h */
    uint32_t depth;       /* how many `carries` lead to the message that is read */
    uint32_t first;       /* index of the statement that the envelope's sender makes */
    uint32_t carried;     /* index of the statement that `carries` names directly; UINT32_MAX: none */
    const void *decoded;  /* the message that was decoded last */
    struct tc_slice body; /* the carried bytes that are read; data NULL: those of the envelope */
};

/* ---- decode.c. Errors: TC_ELIMIT ---- */

/* Adds the statements of b->parts, at least one. */
int tc_builder_add_parts(struct tc_builder *b, uint32_t parent);
/* Adds what a row says of a message, and the statements inside that. */
int tc_builder_add_message(struct tc_builder *b, uint32_t row, struct tc_fields message, uint32_t parent);
/* Adds a statement of the kind other. */
int tc_builder_add_other(struct tc_builder *b, struct tc_fields message, uint32_t parent);
/* Sets the slot of a statement with a known place. */
void tc_builder_set_slot(const struct tc_builder *b, struct tc_statement *s);

/* ---- carried.c ---- */

/* Whether a field holds nothing: no bytes, no message, or the text of a null in a list of JSON. */
bool tc_builder_is_vacant(const struct tc_field_value *value);

/* Adds the statements that `carries` of its row finds in the statement at `index`. TC_ELIMIT. */
int tc_builder_add_carried(struct tc_builder *b, uint32_t index);

#endif
