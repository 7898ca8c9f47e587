/* What a sweep keeps of the notes of its runs. */
#ifndef TC_SWEEP_NOTES_H
#define TC_SWEEP_NOTES_H

#include "reports/json.h"

/* Copies the notes and waivers in a run's result.json (NULL: it has none) to `run`, its entry in the sweep, as three
 * parallel lists: "notes", "note_kinds" and "note_keys". Notes with one key are counted together; those with the key ""
 * only if they are identical. */
void tc_sweep_keep_notes(const json_t *run_result, json_t *run);

#endif
