/* Tells a run what the map of a running cluster shows: the voters, the replicas that suit an attack, and the unseen
 * links. Without a map only the cluster file counts. */
#ifndef TC_RUN_LAYOUT_H
#define TC_RUN_LAYOUT_H

#include "internal.h"

/* Sets the session's powers, f and followers, adds the validators' keys that it lacks, and gives it the layout for
 * scripts. Call it once the keys of the cluster file are read. TC_EKEY: a key of the map cannot be used. */
int tc_run_layout_open(struct tc_run *run, struct tc_error *err);

/* Tells the judge the seeds, which links are hidden, and whose answers count in place of the hidden validators'. Call
 * it before the first observation. */
void tc_run_layout_tell_judge(const struct tc_run *run);

#endif
