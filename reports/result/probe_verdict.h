/* The verdict of `turncoat probe`. */
#ifndef TC_PROBE_VERDICT_H
#define TC_PROBE_VERDICT_H

#include "reports/result/questions.h"

/* Whether a result.json is that of `turncoat probe`. */
bool tc_probe_is_result(const json_t *result);

/* Sets `exit`, `verdict` and `sentence` from the questions and findings, and returns the exit code. `ended`: 0, or the
 * exit code of what ended the command early. An interrupt outweighs a finding, that an error, that an open question. */
int tc_probe_judge(json_t *result, int ended);

/* A copy of the result without its findings, which is judged anew. A question that a crash kept open counts as not
 * asked. The copy passes if the findings were all that it had asked. Released by the caller; NULL if out of memory. */
json_t *tc_probe_without_findings(const json_t *result);

#endif
