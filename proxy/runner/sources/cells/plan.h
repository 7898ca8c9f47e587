/* The plan of a walk: which of the offered *cells* are tried, and in which batches. It knows nothing of any attack.
 *
 * A cell is a JSON object that a run has offered (lua/experiment/tries.lua). Only `name` is required.
 *
 *   name        what the argument `cells` takes
 *   is_survey   it offers further cells, so it is made before the plan
 *   is_due      it is tried in any case. Other cells are tried only to cover pairs
 *   is_first    it needs the first slot of a cluster, so it gets a run of its own without the phase before the attack
 *   is_spread   it shows what earlier cells have left behind in a cluster, so each batch gets some of its like
 *   pairs       texts, each of which some tried cell should have
 *   seconds     the modelled time that it takes
 *   group       under which it is counted
 *   follows     the name of a point that its run must try, too
 *   like        for "missed", "void" and "stuck", a text that is equal for the cells which would have that outcome, too
 *
 * A *track* is a series of runs. The first track finds the cells. Each later one begins with one batch of the plan, and
 * takes the rest of it and alternatives for its pairs. These tracks know nothing of each other. Cells that would spoil
 * a cluster alike are therefore planned side by side, so that few clusters are lost to them. */
#ifndef TC_RUNNER_CELLS_PLAN_H
#define TC_RUNNER_CELLS_PLAN_H

#include "reports/json.h"

#define TC_CELLS_TEXT_MAX    1000 /* bytes of a batch's names, which must fit into an argument */
#define TC_CELLS_SPOILED_MAX 24   /* clusters of a track */
#define TC_CELLS_FUTILE_MAX  6    /* the same, as long as it has done no cell */
#define TC_CELLS_RUNS_MAX    128  /* of a track */

struct tc_cells_track {
    json_t *queue;    /* the cells that it has yet to try, in their order */
    json_t *pairs;    /* as keys: those of its own that are open */
    json_t *outcomes; /* by a cell's name */
    json_t *barred;   /* by an outcome: as keys, the texts of `like` that have had it */
    uint32_t runs, done, spoiled;
    uint32_t extra_runs; /* of alternatives alone */
    const char *end;     /* a clause: why it has given up its queue; NULL: it has not */
};

/* Initialise with tc_cells_init. The tracks move only in tc_cells_cut. */
struct tc_cells_plan {
    bool has_survey;      /* without one, the first track tries all that is offered, and stays the only one */
    json_t *cells;        /* by their names. The plan marks them with `is_planned` and `is_tried` */
    double start_seconds; /* what a fresh cluster costs */
    struct tc_cells_track *tracks;
    size_t track_count;
};

/* Makes the first track. Its queue has one cell, "survey" or "all". False: memory ran out. */
bool tc_cells_init(struct tc_cells_plan *plan, bool has_survey);
void tc_cells_free(struct tc_cells_plan *plan);

/* Call it once, when the first track has ended. It chooses the cells, and adds a track for each batch of them. False:
 * memory ran out. */
bool tc_cells_cut(struct tc_cells_plan *plan);

/* Appends the value of the argument `cells` for the track's next run. False: the track has ended. */
bool tc_cells_write_next(const struct tc_cells_track *track, struct tc_buf *out);

/* Takes what that run has reported: a list of cells, and the table `batch` of its result. Either may be NULL. */
void tc_cells_settle(struct tc_cells_plan *plan, struct tc_cells_track *track, const json_t *offers,
                     const json_t *batch);

/* The table `experiments` of the whole walk. `states` is that member of its surveys' tables. The caller releases it. */
json_t *tc_cells_count(const struct tc_cells_plan *plan, const json_t *states);

#endif
