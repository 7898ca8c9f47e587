/* The code that no run of a hunt reached, for replicas that are built with coverage. The supervisors of the runs sum up
 * the counters (injectors/process/counters.h), and the toolchains' own tools turn the sums into lines of source.
 * reference/manual/code-coverage.md describes the result. */
#ifndef TC_HUNT_CODE_COVERAGE_H
#define TC_HUNT_CODE_COVERAGE_H

#include "result.h"

/* Call it before the first job is started. `dir` is the hunt's, and exists. Without memory nothing is collected. */
void tc_code_coverage_open(const char *dir, const struct tc_hunt_result *result);

/* Call it after the last job has ended. If a program had counters, it sets result->code and writes TC_HUNT_UNREACHED;
 * else it changes nothing. A step that fails is named in the program's `problem`, and its data is kept in the folder
 * code-coverage of the hunt. Safe without tc_code_coverage_open. */
void tc_code_coverage_finish(struct tc_hunt_result *result);

#endif
