/* What is known about a run's claims before its attack begins. */
#ifndef TC_JUDGE_PROSPECTS_H
#define TC_JUDGE_PROSPECTS_H

#include "judge.h"

/* Whether the run passes only if it shows this claim or oracle. */
bool tc_judge_needs_claim(const struct tc_judge *judge, const char *name);

/* Why such a claim will stay open whatever happens; NULL: no reason is known. Valid as long as the judge. */
const char *tc_judge_find_lasting_doubt(const struct tc_judge *judge);

#endif
