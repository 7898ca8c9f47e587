/* The points of a sweep's result. Beside the keys in reference/manual/keys/result.md, the report reads `sentence`,
 * `error`, `seeds`, `variables`, `measures`, `plots` and `bisect`, `fails` of a point, and of a run `verdict`, `fails`,
 * `exit`, `seed`, `text`, `repeat`, `measures`, `trials` and `run` (the number of its directory, if that is kept). */
#ifndef TC_RESULT_POINTS_H
#define TC_RESULT_POINTS_H

#include "reports/json.h"

#define TC_SWEEP_LARGEST "largest" /* the label of what a bisection finds */
#define TC_SWEEP_NOT_RUN "not run" /* the verdict of a run before it has ended */

/* The verdicts of runs, the lightest first, and the place of a run's. Any other word weighs like the last. */
#define TC_SWEEP_VERDICTS 7u
extern const char *const tc_sweep_verdicts[TC_SWEEP_VERDICTS];
size_t tc_sweep_rank(const json_t *run);
/* Whether the run weighs more than `other`: one that fails the sweep first, then by verdict. */
bool tc_sweep_is_worse(const json_t *run, const json_t *other);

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

/* Adds a line for each different note of the runs, without control characters. */
void tc_sweep_add_notes(const json_t *result, struct tc_buf *out);

/* ---- sweep_plots.c, sweep_table.c ---- */

/* Draws into DIR/plots, and adds each picture to `made` as tc_plots_make does. */
void tc_sweep_plot(const json_t *result, const char *dir, json_t *made);
/* Adds the text of sweep.tsv. */
void tc_sweep_add_table(const json_t *result, struct tc_buf *out);

#endif
