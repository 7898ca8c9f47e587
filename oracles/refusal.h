/* Tells a replica's refusal to start on a damaged disk from a crash. Private to the oracle `crashes`. */
#ifndef TC_ORACLES_REFUSAL_H
#define TC_ORACLES_REFUSAL_H

#include "oracles/facts/excuses.h"

/* Of one replica; zeroed at first. */
struct tc_refusal {
    enum tc_verb erased_by; /* the fault of its disk, until it has decided again; 0: none */
    uint64_t sequence;      /* of its latest decision */
    bool was_wiped;
};

/* For each start of its process. is_wiped: it is among tc_faults.wiped. */
void tc_refusal_record_start(struct tc_refusal *refusal, const struct tc_observation *start, bool is_wiped);

void tc_refusal_record_decision(struct tc_refusal *refusal, const struct tc_observation *executed);

/* The excuse for an exit, halt or panic: TC_EXCUSE_REFUSED, TC_EXCUSE_EMPTY_DISK, or TC_EXCUSE_KINDS if it has none.
 * `*words` becomes what the replica said, or "", borrowed from the observation. */
enum tc_excuse_kind tc_refusal_find_excuse(const struct tc_refusal *refusal, const struct tc_observation *failure,
                                           const char **words);

#endif
