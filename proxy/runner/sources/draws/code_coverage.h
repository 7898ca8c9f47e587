/* The code that no run of a hunt reached, for replicas that are built with coverage. The supervisors of the runs sum up
 * the counters (injectors/process/counters.h), and the toolchains' own tools turn the sums into lines of source.
 * reference/manual/search.md describes the result.
 *
 * One command may have several hunts, so each function takes the hunt's directory. They do nothing for a hunt that was
 * not opened. */
#ifndef TC_DRAWS_CODE_COVERAGE_H
#define TC_DRAWS_CODE_COVERAGE_H

#include <jansson.h>
#include <stdbool.h>

/* In the command's process, before the hunt's first batch. Without memory nothing is collected. */
void tc_code_coverage_open(const char *dir);
void tc_code_coverage_close(const char *dir);
/* In a worker: its runs count for this hunt. */
void tc_code_coverage_join(const char *dir);
/* Whether a replica was started since the hunt was opened. */
bool tc_code_coverage_has_starts(const char *dir);

/* After the last run: writes unreached.txt, and returns `code_coverage` of the result. NULL: no program had counters. A
 * step that fails is named in the program's `problem`, and its data is kept in the folder code-coverage. */
json_t *tc_code_coverage_list(const char *dir, bool is_resumed);

#endif
