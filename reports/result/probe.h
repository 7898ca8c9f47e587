/* The result of `turncoat probe`, with the keys of reference/manual/keys/result.md. An *item* is a member of one of its
 * lists. No text is escaped. */
#ifndef TC_RESULT_PROBE_H
#define TC_RESULT_PROBE_H

#include "reports/json_items.h"
#include "result.h"

enum tc_item_kind {
    TC_ITEM_QUESTION,
    TC_ITEM_VIOLATION, /* a finding of an oracle */
    TC_ITEM_CELL,
    TC_ITEM_OFFENCE /* a finding of the map */
};

/* ---- probe_verdict.c ---- */

enum tc_item_kind tc_item_kind(const json_t *item);
/* What the item means for the probe. Only for a cell does that depend on `result`, which may be NULL. */
enum tc_row_verdict tc_item_verdict(const json_t *result, const json_t *item);
/* Negative if the cell's replica needs fewer messages than before, positive if it needs more. 0 if either is no number.
 */
int tc_cell_compare_count(const json_t *cell);
/* The list "cells" or "findings" of the map. Borrowed; NULL without a map. */
json_t *tc_probe_get_map(const json_t *result, const char *list);

/* The items with this verdict, or all for TC_ROW_VERDICTS: cells, the map's findings, questions and violations. Cells
 * that pass and waived violations are left out. Released by the caller. */
json_t *tc_probe_list(const json_t *result, enum tc_row_verdict verdict);
size_t tc_probe_count(const json_t *result, enum tc_row_verdict verdict);
/* How many variants of fields have an answer that can be compared. A cell that was asked alone counts, too. */
size_t tc_probe_count_variants(const json_t *result);
/* Whether a question has passed or a variant has an answer, or the result has `had_answers`. */
bool tc_probe_has_answers(const json_t *result);

/* Sets `exit`, `verdict` and `sentence`, and returns the exit code. `ended`: 0, or the exit code of what ended the
 * command early. An interrupt outweighs a finding, that an error, that an open question. */
int tc_probe_judge(json_t *result, int ended);
/* A copy of the result without its findings, which is judged anew. A question that a crash kept open counts as not
 * asked. The copy passes if the findings were all that it had asked. Released by the caller; NULL if out of memory. */
json_t *tc_probe_without_findings(const json_t *result);

/* ---- probe_findings.c ---- */

/* Adds the items that fail, also those of an interrupted probe, and the waived findings. `dir` has the result. */
void tc_found_of_probe(const json_t *result, const char *dir, struct tc_found_list *list);
/* Writes the id of a failed question, a changed cell or a finding into an empty buffer, and returns its text. */
const char *tc_item_write_id(const json_t *item, struct tc_buf *id);
/* Whether --known names that id. */
bool tc_item_is_known(const json_t *item);
/* Whether an oracle's finding is a fork or a crash, which is listed even beside the failed question of its time. */
bool tc_item_is_grave(const json_t *finding);

/* ---- probe_text.c ---- */

/* Fills an empty summary for an item. Its headline is one line. */
void tc_item_explain(const json_t *result, const json_t *item, struct tc_summary *summary);
/* Gives a run, in the form of a gate's, the item's `finding`, `text` and `repeat`, the `place` of a question, and the
 * `map` and `map_line` of a change. */
void tc_item_describe(const json_t *result, const json_t *item, json_t *run);

/* ---- probe_map.c ---- */

/* Adds remarks on what the map shows beside its verdict: a file to commit, new fields, scenes that were not reached. */
void tc_probe_remark_map(const json_t *result, json_t **remarks);
/* Adds the section with the whole map, if there is one. */
void tc_probe_add_map(struct tc_doc *root, const json_t *result);

#endif
