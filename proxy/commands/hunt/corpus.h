/* The schedules that reached new states. */
#ifndef TC_HUNT_CORPUS_H
#define TC_HUNT_CORPUS_H

#include "oracles/metrics/reach.h"
#include "schedule.h"

struct tc_corpus;

/* Reads the directory, which is made if it does not exist; NULL: nothing is read or kept, and states are only counted.
 * A Lua file that is no schedule, or is too large, is left out whole, and named on standard error. Free the corpus in
 * every case. TC_EUSAGE, TC_EIO: it cannot be made or read; TC_EMEMORY. */
int tc_corpus_open(const char *dir, struct tc_schedule_reader *reader, struct tc_corpus **out, struct tc_error *err);
void tc_corpus_free(struct tc_corpus *corpus);
/* Counts the states of a run. If one is new and `faults` is neither NULL nor empty, keeps a reference, for the runs
 * from `usable_from` on, which never decreases. A full corpus says so once, and keeps no more. TC_EIO, TC_EMEMORY. */
int tc_corpus_add(struct tc_corpus *corpus, const struct tc_reach *reach, json_t *faults, uint64_t usable_from,
                  struct tc_error *err);
/* An entry for run `index` to vary, chosen by `seed`; NULL: there is none. */
const json_t *tc_corpus_pick(const struct tc_corpus *corpus, uint64_t index, uint64_t seed);
uint64_t tc_corpus_states(const struct tc_corpus *corpus);
uint64_t tc_corpus_size(const struct tc_corpus *corpus);

#endif
