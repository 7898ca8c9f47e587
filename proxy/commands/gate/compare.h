/* The gate's comparisons with another build. Timings are compared with a program whose runs take turns with this
 * build's (--against). Runs from another day (--baseline) are compared by what no machine changes. */
#ifndef TC_GATE_COMPARE_H
#define TC_GATE_COMPARE_H

#include "gate.h"
#include "reports/compare/compare.h"

#define TC_GATE_TIMINGS      "timings" /* findings, which can be in quarantine */
#define TC_GATE_BASELINE     "baseline"
#define TC_GATE_COMPARED_MAX 16 /* cases that compare timings */

/* Adds the cases of the comparisons. For request->against these are live runs of each case without an attack, since an
 * attack decides the timings; for request->baseline it is one case without runs. Sets first_compared and runs_compared;
 * `runs` is the number that the user wants, or 0. `cases` is realloc'ed. TC_EUSAGE: no case can be compared, or the
 * tests need more runs; TC_EMEMORY. */
int tc_gate_add_compared(struct tc_gate_request *request, const char *lua_dir, uint64_t runs,
                         struct tc_suite_case **cases, struct tc_error *err);

/* How many runs are planned for a case. */
uint32_t tc_gate_count_planned(const struct tc_gate_request *request, uint32_t at);

/* Plans the runs of such a case: both builds in turn, with the same seeds. TC_EMEMORY. */
int tc_gate_plan_compared(const struct tc_gate_request *request, uint32_t at, struct tc_gate_result *result,
                          struct tc_error *err);

/* Compares the runs when all have ended. What is worse is added as a finding to its case, as a missed threshold is. A
 * comparison that compares nothing is inconclusive. TC_EMEMORY, TC_EIO, and errors of reading the baseline. */
int tc_gate_compare(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err);

/* The part of tc_gate_compare for request->baseline. */
int tc_gate_compare_baseline(const struct tc_gate_request *request, struct tc_gate_result *result,
                             struct tc_error *err);

/* Adds the result of a comparison to a case: what is worse as a finding of this name, else a note. Writes the page of
 * the comparison, OUT/compare-CASE/TIME-SEED/report.html. TC_EMEMORY, TC_EIO. */
int tc_gate_report_comparison(const struct tc_gate_request *request, struct tc_gate_result *result, uint32_t at,
                              const struct tc_comparison *comparison, const char *finding, struct tc_error *err);

/* The runs of a case that have a result: of this build in runs[1], of the other in runs[0]. Errors as tc_runs_add. */
int tc_gate_read_runs(const struct tc_gate_result *result, uint32_t at, struct tc_runs runs[2], struct tc_error *err);

/* Adds a finding to a case, with the page of the comparison in `dir` (NULL: none). TC_EMEMORY. */
int tc_gate_add_finding(struct tc_gate_result *result, uint32_t at, enum tc_gate_verdict verdict, const char *finding,
                        const char *text, const char *dir, struct tc_error *err);

#endif
