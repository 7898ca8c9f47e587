/* The schedules that reached new states. An *entry* is {states, faults}, as in `reached` of runs.h. */
#ifndef TC_DRAWS_CORPUS_H
#define TC_DRAWS_CORPUS_H

#include "schedule.h"

struct tc_corpus;

/* The entries of a directory's files, each with `is_stored`, as a new reference. NULL: TC_EUSAGE if the directory
 * cannot be read, or has a Lua file that is no schedule or is too large; errors of tc_schedule_reader_open. */
json_t *tc_corpus_read(const char *dir, const char *lua_dir, struct tc_error *err);

/* Begins an empty corpus. It writes into `dir`, which is made if it does not exist; NULL: states are only counted. If
 * it `is_copy`, it also writes the stored entries. Free it in every case. TC_EUSAGE: it cannot be made; TC_EMEMORY. */
int tc_corpus_open(const char *dir, bool is_copy, struct tc_corpus **out, struct tc_error *err);
void tc_corpus_free(struct tc_corpus *corpus);
/* Counts the states of an entry, and keeps its faults if it has some, and is stored or has a new state. A full corpus
 * says so once, and keeps no more. TC_EIO, TC_EMEMORY. */
int tc_corpus_add(struct tc_corpus *corpus, const json_t *entry, struct tc_error *err);
/* A schedule to vary, chosen by `seed`; NULL: there is none. Borrowed. */
json_t *tc_corpus_pick(const struct tc_corpus *corpus, uint64_t seed);
uint64_t tc_corpus_states(const struct tc_corpus *corpus);
uint64_t tc_corpus_size(const struct tc_corpus *corpus);

#endif
