/* The findings of the oracle agreement, and their explanation by votes. */
#ifndef TC_AGREEMENT_H
#define TC_AGREEMENT_H

#include "oracles.h"
#include "proxy/base/bytes.h"

/* One execution line. */
struct tc_execution_fact {
    uint64_t time_ns, view, sequence;
    uint16_t node;
    struct tc_value value;
};

/* Looks in the vote store for the votes behind two different values at one sequence number, writes the explanation into
 * f->because and attaches the messages. Changes neither if the votes were not seen. */
void tc_agreement_explain(const struct tc_oracle_env *env, const struct tc_execution_fact *a,
                          const struct tc_execution_fact *b, struct tc_finding *f);

#endif
