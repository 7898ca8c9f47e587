/* Probabilities for findings that depend on the seed. */
#include "rates.h"

#include <assert.h>

/* By Laplace's rule of succession, the next run misses with the probability (misses + 1) / (runs + 2). */
uint32_t tc_rate_runs_needed(uint32_t shown, uint32_t runs, double probability, uint32_t limit)
{
    assert(shown <= runs);
    double all_miss = 1;
    for (uint32_t further = 1; further <= limit; further++) {
        all_miss *= (double)(runs - shown + further) / (runs + 1 + further);
        if (all_miss <= probability)
            return further;
    }
    return 0;
}

double tc_rate_test(uint32_t shown, uint32_t runs, uint32_t other_runs)
{
    assert(shown <= runs);
    double probability = 1;
    for (uint32_t i = 0; i < shown; i++)
        probability *= (double)(runs - i) / (runs + other_runs - i);
    return probability;
}
