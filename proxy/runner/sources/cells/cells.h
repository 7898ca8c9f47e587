/* The source `cells` makes the walk of an attack: it finds the cells, has plan.h cut them into batches, and gives each
 * batch a fresh cluster. It then narrows each new finding once. A batch that has broken a rule may name *presses*,
 * points that could turn this into a fork or a halt. Each gets one run.
 *
 * Its spec is that of outcome.h with these members:
 *
 *   has_survey   the attack offers its cells before it tries any. Each shard then makes the first track
 *   waives_rest  the claim `walk` is waived, so the walk may give up
 *
 * Its result is a case's result. If the cells have pairs, it also has the table `experiments` of the whole walk. */
#ifndef TC_RUNNER_CELLS_H
#define TC_RUNNER_CELLS_H

#include "proxy/runner/work/source.h"

extern const struct tc_test_source tc_cells_source;

/* The words of the run that gets the `argument` of a batch's tests, without its seed. Released by the caller. */
json_t *tc_cells_list_words(const json_t *spec, const json_t *tests);

/* Makes that run. Its outcome lacks the claims that other runs settle, and has the member `walk` with these:
 *
 *   batch, offers, skipped   as in its result.json
 *   states                   of its table `experiments`
 *   lacks_offers             the run has offered more than result.json keeps
 *   shows_premise            true if it does
 *   excused                  its outcome if another run shows the premise; missing if no other run can */
tc_work_fn tc_cells_make_run;

#endif
