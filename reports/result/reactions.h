/* The member `reactions` of a probe's result: the cells of the map, and its findings. reference/manual/formats.md
 * lists their keys. An *item* is a cell or a finding. Every function takes the whole result, which need not have
 * that member. */
#ifndef TC_RESULT_REACTIONS_H
#define TC_RESULT_REACTIONS_H

#include "reports/page/summary.h"

/* In the order of reports. */
enum tc_cell_status {
    TC_CELL_CHANGED,
    TC_CELL_OPEN,
    TC_CELL_NEW,
    TC_CELL_GONE,
    TC_CELL_SKIPPED,
    TC_CELL_SAME,
    TC_CELL_STATUSES
};

/* "changed", "open", … Static. */
const char *tc_cell_status_name(enum tc_cell_status status);
/* TC_CELL_OPEN for an unknown word. */
enum tc_cell_status tc_cell_status_of(const json_t *cell);
/* Whether the cell is about a whole type: its count, or a step of the replica. */
bool tc_cell_is_of_type(const json_t *cell);
/* Negative if the replica needs fewer messages than before, positive if it needs more. 0 if either is no number. */
int tc_cell_compare_count(const json_t *cell);

/* The member `reactions`, and its lists. Borrowed; NULL if missing. */
const json_t *tc_reactions_of(const json_t *result);
const json_t *tc_reactions_cells(const json_t *result);
const json_t *tc_reactions_findings(const json_t *result);

/* These tell items from each other, from questions and from the findings of oracles. */
bool tc_reactions_is_cell(const json_t *item);
bool tc_reactions_is_finding(const json_t *item);

/* TC_SUMMARY_FAILED or TC_SUMMARY_INCONCLUSIVE if the item gives the probe that verdict, else TC_SUMMARY_PASSED. */
enum tc_summary_outcome tc_reactions_judge(const json_t *result, const json_t *item);
/* How many items have this outcome. */
size_t tc_reactions_count(const json_t *result, enum tc_summary_outcome outcome);
/* Appends them to `list`: cells before findings, and the gravest first. */
void tc_reactions_list(const json_t *result, enum tc_summary_outcome outcome, json_t *list);
/* How many variants of fields have an answer that can be compared. A cell that was asked alone counts, too. */
size_t tc_reactions_count_variants(const json_t *result);
size_t tc_reactions_count_cells(const json_t *result, enum tc_cell_status status);
/* Whether the map was written without anything to compare it with. */
bool tc_reactions_is_recorded(const json_t *result);

/* ---- reactions_text.c; no text is escaped ---- */

/* The scene in words, or else its name. Borrowed. */
const char *tc_reactions_describe_scene(const json_t *result, const char *scene);
/* Adds "steady commit view +1" for a cell, and the name of a finding. */
void tc_reactions_add_name(const json_t *item, struct tc_buf *out);
/* Fills an empty summary for a finding, or a changed or open cell. */
void tc_reactions_explain(const json_t *result, const json_t *item, struct tc_summary *summary);
/* Fills headline and happened for a probe that passed with a map. */
void tc_reactions_explain_pass(const json_t *result, struct tc_summary *summary);
/* Adds "412 cells: 1 changed, 411 same; 1 finding". */
void tc_reactions_add_sums(const json_t *result, struct tc_buf *out);
/* Adds an entry that asks to commit the map if it was written, and warns if it shows holes. */
void tc_reactions_add_reminder(const json_t *result, struct tc_buf *out);
/* Adds entries about what does not count for the verdict, such as new fields and waived findings. */
void tc_reactions_add_notes(const json_t *result, struct tc_buf *out);
/* Adds entries about the scenes that were not reached, and the types that led to no step. */
void tc_reactions_add_unreached(const json_t *result, struct tc_buf *out);

/* Gives a run, in the form of a gate's, the `finding` and `text` of the item, and the `map` and `map_line` of a change.
 */
void tc_reactions_describe(const json_t *result, const json_t *item, json_t *run);

/* ---- reactions_section.c ---- */

/* Adds the section with the whole map, if there is one. */
void tc_reactions_add_map(struct tc_doc *root, const json_t *result);

#endif
