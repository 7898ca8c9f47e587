/* Other names of proposed values. A statement that uses one gets the value of the proposal that has this name. Until
 * there is such a proposal its value is absent, so that it neither confirms nor contradicts a value.
 *
 * A draft is a message that an attack has made and not sent. Proposals that are drafts resolve only names in drafts:
 * oracles then know the same in a run, in its replay and in its trace. */
#ifndef TC_DESCRIBED_NAMES_H
#define TC_DESCRIBED_NAMES_H

#include "parts.h"

static inline bool tc_naming_is_given(struct tc_naming named)
{
    return named.function > 0 || named.name > 0;
}

/* Whether the row gives its value by another name, or by a signature. */
static inline bool tc_names_are_used(const struct tc_saying *says)
{
    return tc_naming_is_given(says->named) || says->value.kind == TC_TERM_OF_SIGNATURE;
}

struct tc_names *tc_names_new(void);         /* NULL: out of memory; released with free */
void tc_names_clear(struct tc_names *names); /* safe on NULL */

/* The number of proposals that were learnt so far; 0 for NULL. */
uint64_t tc_names_count(const struct tc_names *names);

/* Remembers the value and names of a proposal; the oldest are forgotten. Of any other statement, the value is taken as
 * its own name. Requires p->names, as do the next three. */
void tc_names_learn(struct tc_described *p, const struct tc_statement *s, bool is_draft, struct tc_arena *arena);

/* Replaces the name in s->value by its value, or makes it absent. */
void tc_names_resolve(const struct tc_item_source *from, struct tc_statement *s, bool is_draft);

/* The name of s->value in the statement's view. Valid until the next proposal is learnt. TC_ENOT_FOUND, TC_ESCRIPT. */
int tc_names_spell(struct tc_described *p, struct tc_naming named, const struct tc_statement *s, struct tc_arena *arena,
                   struct tc_slice *name);

/* Writes the name of s->value into the statement's fields. In place of a signature that tells the value, it writes a
 * mark that signing replaces. Errors as above, and as tc_described_write_digest. */
int tc_names_write(struct tc_described *p, const struct tc_statement *s, struct tc_arena *arena);

/* The digest that a value stands for; empty if it has no bytes. Valid as `value`, and as tc_names_spell's result. */
struct tc_slice tc_names_find_digest(const struct tc_described *p, const struct tc_value *value);

/* The value of a decision that has `named` or a suffix; absent unless exactly one proposed value fits.
 * `is_ambiguous`: several do. */
struct tc_value tc_names_find_decided(const struct tc_described *p, const struct tc_answer *decision,
                                      bool *is_ambiguous);

/* tc_protocol.read_name */
bool tc_names_read(const struct tc_protocol *self, const struct tc_statement *s, struct tc_value *name);

#endif
