/* Declarations that the files of this folder share. No other file includes this header.
 *
 *  - mutate.c: choosing an operator, copying, signing
 *  - walk.c: lists the parts of a body, and marks those that are messages
 *  - numbers.c: numbers, values, fields of earlier messages
 *  - any_field.c: any one field, for the strategy stress
 *  - lists.c: elements of lists
 *  - embedded.c: messages inside messages
 *  - forge.c: certificates
 *  - authenticator.c: vectors of MACs */
#ifndef TC_MUTATE_PARTS_H
#define TC_MUTATE_PARTS_H

#include "mutate.h"
#include "proxy/base/random.h"
#include "proxy/protocol/fields.h"

#define TC_MUTATE_PARTS_MAX 128
#define TC_MUTATE_DEPTH_MAX 2 /* maximum nesting of messages that operators change */

/* A message-typed field of the body, or the body itself. */
struct tc_part {
    struct tc_fields fields;
    struct tc_fields parent; /* base NULL: the body itself */
    const char *name;        /* name of the field in the parent */
    size_t index;
    bool is_message; /* an embedded message with its envelope */
};

/* The state of one mutation. */
struct tc_mutation {
    const struct tc_mutator *mutator;
    const struct tc_message *original;
    struct tc_message *edited; /* body and envelope may be changed */
    struct tc_arena *arena;
    uint64_t hash;
    uint32_t depth;
    struct tc_part parts[TC_MUTATE_PARTS_MAX];
    size_t part_count;
};

/* Each operator changes `edited` and returns 0 or TC_EUNSUPPORTED. The caller checks whether anything changed. */
typedef int tc_operator_fn(struct tc_mutation *mutation);
tc_operator_fn tc_mutate_nudge, tc_mutate_value, tc_mutate_empty, tc_mutate_extreme, tc_mutate_substitute,
    tc_mutate_bytes;
tc_operator_fn tc_mutate_duplicate, tc_mutate_remove, tc_mutate_swap, tc_mutate_repeat, tc_mutate_batch;
tc_operator_fn tc_mutate_embedded, tc_mutate_forge;

/* Lists the parts of the edited body, in the order of the descriptors; parts beyond TC_MUTATE_PARTS_MAX are ignored. */
void tc_mutate_walk(struct tc_mutation *mutation);

/* Applies an operator to a copy of the body, and signs the result. Errors as tc_mutate. */
int tc_mutate_body(const struct tc_mutator *mutator, tc_operator_fn *apply, uint64_t hash, uint32_t depth,
                   const struct tc_message *m, struct tc_arena *arena, struct tc_slice *frame);

/* Like tc_mutate, for an embedded message at this depth. */
int tc_mutate_nested(const struct tc_mutator *mutator, enum tc_operator op, uint64_t hash, uint32_t depth,
                     const struct tc_message *m, struct tc_arena *arena, struct tc_slice *frame);

/* Decodes the message in an embedded envelope. Errors as for decode. */
int tc_mutate_open(const struct tc_mutation *mutation, struct tc_fields envelope, struct tc_message *out);

/* A random number below `bound`, determined by the mutation's hash and `what`. */
static inline uint64_t tc_mutate_draw(const struct tc_mutation *mutation, uint64_t what, uint64_t bound)
{
    return tc_random_below(tc_random_mix(mutation->hash, what), bound);
}

static inline const struct tc_message_row *tc_mutate_row(const struct tc_mutator *mutator, const struct tc_message *m)
{
    const uint8_t type = m->statements[0].type;
    return type < mutator->protocol->row_count ? &mutator->protocol->rows[type] : NULL;
}

#endif
