/* The steps of an attack's script, and what the script never executed. reference/manual/keys/result.md specifies both
 * members of result.json. Every function accepts NULL and edited results, and every returned value is borrowed unless
 * its comment says otherwise. Appended texts are one line, and are not escaped for markup. */
#ifndef TC_REPORT_STEPS_H
#define TC_REPORT_STEPS_H

#include "json.h"

#define TC_STEPS_KEY      "steps"      /* the name of the table, of its member in result.json, and of the claim */
#define TC_UNEXECUTED_KEY "unexecuted" /* the name of the table and of its member */
#define TC_STEPS_KEPT_MAX 256u         /* entries of each list */

/* Copy the known members of a table that a script has handed over as JSON text. A script may use the same names for
 * tables of its own: NULL if the table has another shape, if it is empty, or without memory. The caller releases it. */
json_t *tc_steps_import(const char *table);
json_t *tc_unexecuted_import(const char *table);

/* The list of steps and the slot under test; NULL if the result has none. */
const json_t *tc_steps_list(const json_t *result);
const json_t *tc_steps_slot(const json_t *result);

/* The length of the "FILE:LINE" with which a text begins; 0 if it does not. */
size_t tc_steps_measure_place(const char *text);
/* Whether an entry of "claims" is turncoat's verdict on a line, and not a script's own check of the same name. */
bool tc_steps_is_claim(const json_t *claim);
/* The step that this claim is about. NULL also for a replay and for a wait in c:await, which have no table. */
const json_t *tc_steps_find_decisive(const json_t *result);
/* The sentence of a finding that a step has failed, from its "FILE:LINE" on; NULL for other findings. */
const char *tc_steps_read_finding(const json_t *finding);
/* Where the unmet claim points to, as a new object with `file` and `line`; NULL if there is none. The file is the
 * attack's path if the line is in the attack itself. The caller releases it. */
json_t *tc_steps_locate(const json_t *result);

bool tc_step_has_outcome(const json_t *step, const char *outcome);
/* False for a wait and for an assertion. */
bool tc_step_is_fault(const json_t *step);
/* "passed", "failed", "inconclusive", "not reached" or "not needed". Static. */
const char *tc_step_word(const json_t *step);
/* When a wait or an assertion was settled by a message, or else when the step began; TC_NEVER_NS: it never did. */
uint64_t tc_step_time_ns(const json_t *step);
/* Appends "replica 2 sent a prepare of view 2, at 3.41 s" for the member "found" or "nearest", if the step has it. */
void tc_step_describe_match(const json_t *step, const char *member, struct tc_buf *out);
/* Appends a sentence that says what the slot under test is; nothing without one. */
void tc_steps_describe_slot(const json_t *result, struct tc_buf *out);

/* Appends the warning with this index, as a clause. False after the last one. */
bool tc_unexecuted_describe(const json_t *result, size_t index, struct tc_buf *out);

#endif
