/* Lists the findings of a run. */
#ifndef TC_FOUND_RUN_H
#define TC_FOUND_RUN_H

#include "reports/findings/found.h"

/* The harm of a finding as result.json has it, by its `oracle` and `property`. */
enum tc_harm tc_found_harm(const json_t *finding);

/* Fills an empty entry with all that such a finding tells, which is not its state, command or directory. It needs
 * `oracle` and `text`. Without `id`, as in an older result, that is made of its rule and cause. `result` gives the
 * replicas' names, and may be NULL. */
void tc_found_describe(const json_t *result, const json_t *finding, struct tc_found *found);

/* Adds the findings in the result.json of a run, whose directory is `dir`. Each is new or waived. A run that exits with
 * 1 because of an oracle has at least one that is new. */
void tc_found_of_run(const json_t *result, const char *dir, struct tc_found_list *list);

#endif
