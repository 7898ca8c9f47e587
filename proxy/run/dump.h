/* The option --dump: the stacks or the cores of the replicas at the moment of a run's finding. */
#ifndef TC_RUN_DUMP_H
#define TC_RUN_DUMP_H

#include "run.h"

/* Call it before the run. `kind` is the option's value; NULL: it was not given. TC_EUSAGE: an unknown kind, or a world
 * without virtual machines. */
int tc_dump_check(const char *kind, const struct tc_run_request *request, struct tc_error *err);

/* Repeats the finished run up to its first finding, writes the folder dumps in its directory, and prints how to open
 * the files. Nothing if `kind` is NULL. Errors are printed, since no verdict depends on them. Afterwards
 * result->end.virtual_record is invalid. */
void tc_dump_finding(const char *kind, const struct tc_run_request *request, const struct tc_run_result *result);

#endif
