/* Two votes of one signer for one slot, of which one has a name that no proposal has (tc_protocol.read_name). Its value
 * is unknown, so the vote store lacks it. The names still differ, and so do the values. */
#ifndef TC_EQUIVOCATION_NAMES_H
#define TC_EQUIVOCATION_NAMES_H

#include "oracles/facts/oracles.h"

/* The first vote of each signer in the recent slots. */
struct tc_named_votes;

struct tc_named_votes *tc_named_votes_new(void);        /* NULL: out of memory */
void tc_named_votes_free(struct tc_named_votes *votes); /* safe on NULL */

/* Reads the observation of a message. True: its first statement completes such a pair, for the first time in this slot.
 * `finding` is then set; its frames are valid until the next call. */
bool tc_named_votes_observe(struct tc_named_votes *votes, const struct tc_oracle_env *env,
                            const struct tc_observation *observation, struct tc_finding *finding);

#endif
