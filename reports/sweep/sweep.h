/* The reports of a sweep. All are made from its result.json (reference/manual/sweep.md), which may have been edited. */
#ifndef TC_REPORTS_SWEEP_H
#define TC_REPORTS_SWEEP_H

#include "reports/json.h"

#define TC_SWEEP_LARGEST "largest" /* the label of what a bisection finds */
#define TC_SWEEP_NOT_RUN "not run" /* the verdict of a run before it has ended */

/* ---- summary.c ---- */

bool tc_sweep_is_result(const json_t *result);
/* Whether the run weighs more than `other`: one that fails the sweep first, then by verdict. */
bool tc_sweep_is_worse(const json_t *run, const json_t *other);
/* Gives each point its verdict and measures, and the result its verdict, sentence and exit code, which is returned.
 * `ended`: the exit code of what ended the sweep early; 0 if nothing did. */
int tc_sweep_judge(json_t *result, int ended);

/* Add plain text, not escaped. A value, "?" if it is unknown; unit "s" is a time. */
void tc_sweep_add_value(const json_t *value, const char *unit, struct tc_buf *out);
/* "n=4, batch_max=16" */
void tc_sweep_add_point(const json_t *result, const json_t *point, struct tc_buf *out);
/* A measure of a point: its median with marks; `spread` gets its range over the seeds, if there is one. */
void tc_sweep_add_measure(const json_t *point, const json_t *measure, struct tc_buf *median, struct tc_buf *spread);
/* A sentence on what is bisected; nothing without a bisection. */
void tc_sweep_add_question(const json_t *result, struct tc_buf *out);
/* What the marks in the table mean, one line each; nothing if it has none. */
void tc_sweep_add_legend(const json_t *result, struct tc_buf *out);
/* The worst run of a point; NULL if it has none. Borrowed. */
const json_t *tc_sweep_worst_run(const json_t *point);

/* ---- notes.c ---- */

/* Adds a line for each different note of the runs, without control characters. */
void tc_sweep_add_notes(const json_t *result, struct tc_buf *out);

/* ---- document.c ---- */

/* Adds the table and the verdict for a terminal, escaped. */
void tc_sweep_terminal(const json_t *result, const char *dir, bool has_table, bool color, struct tc_buf *out);
/* Writes sweep.tsv, junit.xml (also to `junit` unless it is NULL), the plots and report.html. TC_EIO, TC_EMEMORY. */
int tc_sweep_render(const json_t *result, const char *dir, const char *junit, struct tc_error *err);

/* ---- plot.c, table.c ---- */

/* Draws into DIR/plots, and adds each picture to `made` as tc_plots_make does. */
void tc_sweep_plot(const json_t *result, const char *dir, json_t *made);
/* Adds the text of sweep.tsv. */
void tc_sweep_add_table(const json_t *result, struct tc_buf *out);

#endif
