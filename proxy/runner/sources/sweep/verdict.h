/* What a sweep makes of its runs. */
#ifndef TC_SWEEP_VERDICT_H
#define TC_SWEEP_VERDICT_H

#include "reports/result/points.h"

/* Gives each point its verdict and measures, and the result its verdict, sentence and exit code, which is returned.
 * `ended`: the exit code of what ended the sweep early; 0 if nothing did. */
int tc_sweep_judge(json_t *result, int ended);

/* Copies the notes and waivers in a run's result.json (NULL: it has none) to `run`, its entry in the sweep, as three
 * parallel lists: "notes", "note_kinds" and "note_keys". Notes with one key are counted together; those with the key ""
 * only if they are identical. */
void tc_sweep_keep_notes(const json_t *run_result, json_t *run);

#endif
