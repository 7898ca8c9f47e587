/* Lists the findings of a run. */
#ifndef TC_FOUND_RUN_H
#define TC_FOUND_RUN_H

#include "reports/findings/found.h"

/* The harm of a finding as result.json has it, by its `oracle` and `property`. */
enum tc_harm tc_found_harm(const json_t *finding);

/* Fills an empty entry with all that such a finding tells, which is not its state, command or directory. It needs
 * `id`, `oracle` and `text`. `result` gives the replicas' names, and may be NULL. */
void tc_found_describe(const json_t *result, const json_t *finding, struct tc_found *found);

/* Whether the finding is a c:must for which nothing came in time, or a check that failed as a c:await timed out. */
bool tc_found_is_timeout(const json_t *finding);

/* Adds the findings in the result.json of a run, whose directory is `dir`. Each is new or waived. A run that exits with
 * 1 because of an oracle has at least one that is new. */
void tc_found_of_run(const json_t *result, const char *dir, struct tc_found_list *list);

#endif
