/* A tally is what some runs of a hunt add up to, as a JSON object. It does not depend on the order of the runs, so a
 * worker adds up its runs, and the source adds up the workers' tallies, by the same function. Members are optional:
 *
 *   sums          by strategy: the counts of `total` in the result
 *   types, rules  by name: the runs that reached each
 *   lives, lost   `lost` runs had findings without room in a list
 *   oracles       by name, an *occurrence*: {runs, first_run, first_seconds}, and in `first` something of that run
 *   doubts        likewise for "failure", the runs without a verdict, and "unconfirmed"; `first` is a text
 *   waived        likewise by identity; `first` is the finding
 *   findings      likewise, and `first` is {finding, attack, traitors, run, effective}. It also has the occurrences by
 *                 `strategies`, its runs by the `mixes` of faults before it, and those `provoked` by their attack */
#ifndef TC_DRAWS_SUMS_H
#define TC_DRAWS_SUMS_H

#include "proxy/run/outcome.h"

#include <jansson.h>

/* One run. */
struct tc_sums_run {
    bool is_violated, is_expected; /* expected: a breach with more than f faulty, as theory allows */
    bool has_missed;               /* the premise of its attack is open */
    uint64_t effective, decided, busy_ns;
};

/* Adds `part`, which has ended so many seconds after the hunt began. It shares the values of `first`. */
void tc_sums_add(json_t *tally, const json_t *part, double seconds);
/* The same, but it takes over the reference. */
void tc_sums_add_new(json_t *tally, json_t *part);

void tc_sums_add_run(json_t *tally, const char *strategy, const struct tc_sums_run *sum);
/* Counts the run under this name in the member `list`. Takes over `first`, which may be NULL. */
void tc_sums_add_occurrence(json_t *tally, const char *list, const char *name, uint64_t run, json_t *first);
/* Counts a finding of the run that `origin` describes, which is `first` without its `finding`. It is `provoked` if its
 * finding is not `without_attack`, and `strategy` is that of its run. */
void tc_sums_add_finding(json_t *tally, const char *strategy, const json_t *origin, json_t *finding);

/* As tc_triage_describe_finding, but it is also `without_attack` if the hunt's facts say so. They may be NULL. */
json_t *tc_sums_pack_finding(const struct tc_outcome_finding *finding, const json_t *facts);

#endif
