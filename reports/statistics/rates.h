/* What a few runs with different seeds say about a finding that appears only in some of them. Pure. */
#ifndef TC_RATES_H
#define TC_RATES_H

#include "proxy/base/types.h"

/* A finding has appeared in `shown` of `runs` runs. Returns the fewest further runs that all miss it with at most this
 * probability, if any rate was equally likely beforehand. 0: more than `limit` are needed. */
uint32_t tc_rate_runs_needed(uint32_t shown, uint32_t runs, double probability, uint32_t limit);

/* Fisher's exact test: the probability that equal builds have all `shown` findings in the `runs` runs of one, and none
 * in the `other_runs` runs of the other. */
double tc_rate_test(uint32_t shown, uint32_t runs, uint32_t other_runs);

#endif
