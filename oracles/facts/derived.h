/* Derives the value of a decision that a replica reports without one, from the messages of its sequence number.
 * 'turncoat help decided' states the rules. Bounded: the oldest sequence numbers are dropped. Pure. */
#ifndef TC_FACTS_DERIVED_H
#define TC_FACTS_DERIVED_H

#include "oracle.h"

struct tc_derived;

/* `env` is borrowed for as long as the store lives. NULL: out of memory. */
struct tc_derived *tc_derived_new(const struct tc_oracle_env *env);
void tc_derived_free(struct tc_derived *store); /* safe on NULL */

/* Reads any observation, and returns the one that oracles judge: the same, or a copy of an execution with another
 * value, which is valid until the next call. That value is absent if it is unknown. */
const struct tc_observation *tc_derived_observe(struct tc_derived *store, const struct tc_observation *observation);

/* The number of decisions whose value was derived; 0 for NULL. */
uint64_t tc_derived_count(const struct tc_derived *store);

#endif
