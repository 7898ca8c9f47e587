/* Compares what a witness has decided with the commits on the wire: the quorums of signed votes of the last phase. Any
 * replica that receives a commit decides its value, so a commit for another value is a fork, even if the replica that
 * has followed it is out of sight. */
#ifndef TC_FACTS_COMMITS_H
#define TC_FACTS_COMMITS_H

#include "oracle.h"

/* Zero it. */
struct tc_commits {
    uint64_t confirmed; /* sequence numbers whose decided value has a commit */
    uint64_t highest;   /* the last of them */
};

/* Ignores all observations but a witness's executions. Reports a fork as a finding of the oracle agreement. */
void tc_commits_compare(struct tc_commits *commits, const struct tc_oracle_env *env,
                        const struct tc_observation *observation);

#endif
