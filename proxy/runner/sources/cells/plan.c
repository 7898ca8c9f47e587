#include "plan.h"

#include "proxy/runner/sources/outcome.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define JOINT          "; "
#define BATCH_STARTS   10 /* a batch may take as long as so many starts of a cluster */
#define BATCHES_ENOUGH 8  /* a plan is not cut into more for the sake of time */
#define EXTRA_RUNS_MAX 2  /* of a track */

static const char *get_name(const json_t *cell)
{
    return tc_json_string(cell, "name");
}

static const char *get_like(const json_t *cell, const char *outcome)
{
    return tc_json_string(json_object_get(cell, "like"), outcome);
}

/* Puts the cell's pairs into the object with this value, or removes them for NULL. */
static void mark_pairs(json_t *pairs, const json_t *cell, json_t *value)
{
    const json_t *list = json_object_get(cell, "pairs");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *pair = json_string_value(json_array_get(list, i));
        if (pair && value)
            json_object_set(pairs, pair, value);
        else if (pair)
            json_object_del(pairs, pair);
    }
}

static struct tc_cells_track *add_track(struct tc_cells_plan *plan)
{
    struct tc_cells_track *tracks = realloc(plan->tracks, (plan->track_count + 1) * sizeof *tracks);
    if (!tracks)
        return NULL;
    plan->tracks = tracks;
    tracks[plan->track_count] = (struct tc_cells_track){
        .queue = json_array(), .pairs = json_object(), .outcomes = json_object(), .barred = json_object()};
    return &tracks[plan->track_count++];
}

bool tc_cells_init(struct tc_cells_plan *plan, bool has_survey)
{
    *plan = (struct tc_cells_plan){.has_survey = has_survey, .cells = json_object()};
    return add_track(plan) &&
           json_array_append_new(plan->tracks->queue, json_pack("{s:s}", "name", has_survey ? "survey" : "all")) == 0;
}

void tc_cells_free(struct tc_cells_plan *plan)
{
    for (size_t i = 0; i < plan->track_count; i++) {
        json_decref(plan->tracks[i].queue);
        json_decref(plan->tracks[i].pairs);
        json_decref(plan->tracks[i].outcomes);
        json_decref(plan->tracks[i].barred);
    }
    free(plan->tracks);
    json_decref(plan->cells);
}

/* ---- choosing ---- */

static size_t count_gain(const json_t *cell, const json_t *open)
{
    const json_t *list = json_object_get(cell, "pairs");
    size_t gain = 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *pair = json_string_value(json_array_get(list, i));
        gain += pair && json_object_get(open, pair);
    }
    return gain;
}

/* The quickest of the cells that have the most open pairs; NULL: none has any. */
static json_t *find_best(const json_t *cells, const json_t *open)
{
    json_t *best = NULL, *cell;
    size_t best_gain = 0, i;
    json_array_foreach(cells, i, cell)
    {
        const size_t gain = count_gain(cell, open);
        const bool is_quicker = tc_json_number(cell, "seconds") < tc_json_number(best, "seconds");
        if (gain > best_gain || (best && gain == best_gain && is_quicker)) {
            best = cell;
            best_gain = gain;
        }
    }
    return best;
}

/* Adds candidates to the queue, until its cells have all of these pairs that any candidate has. */
static void cover_pairs(json_t *queue, const json_t *candidates, json_t *pairs)
{
    json_auto_t *open = json_copy(pairs);
    for (size_t i = 0; i < json_array_size(queue); i++)
        mark_pairs(open, json_array_get(queue, i), NULL);
    for (json_t *cell; (cell = find_best(candidates, open));) {
        json_array_append(queue, cell);
        mark_pairs(open, cell, NULL);
    }
}

/* The cells in their order, but each behind the earlier ones that would spoil a cluster alike. */
static json_t *group_spoilers(const json_t *cells)
{
    json_auto_t *groups = json_object();
    json_t *grouped = json_array(), *item;
    const char *like;
    size_t i;
    json_array_foreach(cells, i, item)
    {
        json_array_append(tc_outcome_open(groups, get_like(item, "stuck"), json_array), item);
    }
    json_object_foreach(groups, like, item)
    {
        json_array_extend(grouped, item);
    }
    return grouped;
}

static json_t *choose_cells(const struct tc_cells_plan *plan)
{
    json_auto_t *chosen = json_array(), *others = json_array(), *pairs = json_object();
    const char *name;
    json_t *cell;
    json_object_foreach(plan->cells, name, cell)
    {
        if (tc_json_true(cell, "is_survey"))
            continue;
        json_array_append(tc_json_true(cell, "is_due") ? chosen : others, cell);
        mark_pairs(pairs, cell, json_true());
    }
    cover_pairs(chosen, others, pairs);
    return group_spoilers(chosen);
}

/* ---- cutting ---- */

static double find_batch_seconds(const struct tc_cells_plan *plan, const json_t *chosen)
{
    const double least = BATCH_STARTS * plan->start_seconds;
    double share = 0;
    for (size_t i = 0; i < json_array_size(chosen); i++)
        share += tc_json_number(json_array_get(chosen, i), "seconds") / BATCHES_ENOUGH;
    return share > least ? share : least;
}

bool tc_cells_cut(struct tc_cells_plan *plan)
{
    assert(plan->track_count == 1);
    if (!plan->has_survey)
        return true;
    json_auto_t *chosen = choose_cells(plan);
    const double seconds_max = find_batch_seconds(plan, chosen);
    struct tc_cells_track *track = NULL;
    double seconds = 0;
    size_t bytes = 0, i;
    json_t *cell;
    json_array_foreach(chosen, i, cell)
    {
        const size_t own_bytes = strlen(get_name(cell)) + strlen(JOINT);
        if (!track || seconds > seconds_max || bytes + own_bytes > TC_CELLS_TEXT_MAX) {
            track = add_track(plan);
            seconds = 0;
            bytes = 0;
        }
        if (!track)
            return false;
        seconds += tc_json_number(cell, "seconds");
        bytes += own_bytes;
        json_array_append(track->queue, cell);
        tc_json_set(cell, "is_planned", json_true());
        mark_pairs(track->pairs, cell, json_true());
    }
    for (i = 2; i < plan->track_count; i++) /* a pair belongs to the first track that has it */
        for (size_t earlier = 1; earlier < i; earlier++)
            for (size_t k = 0; k < json_array_size(plan->tracks[earlier].queue); k++)
                mark_pairs(plan->tracks[i].pairs, json_array_get(plan->tracks[earlier].queue, k), NULL);
    return true;
}

bool tc_cells_write_next(const struct tc_cells_track *track, struct tc_buf *out)
{
    json_auto_t *names = json_object();
    size_t bytes = 0, i;
    const char *name;
    json_t *item;
    json_array_foreach(track->end ? NULL : track->queue, i, item)
    {
        const char *after = tc_json_string(item, "follows");
        const bool needs_after = *after && !tc_json_has(names, after) && !tc_json_is(track->outcomes, after, "stuck");
        bytes += strlen(get_name(item)) + strlen(JOINT) + (needs_after ? strlen(after) + strlen(JOINT) : 0);
        if (i > 0 && bytes > TC_CELLS_TEXT_MAX)
            break;
        if (needs_after)
            tc_json_set(names, after, json_true());
        tc_json_set(names, get_name(item), json_true());
    }
    const char *joint = "";
    json_object_foreach(names, name, item)
    {
        tc_buf_format(out, "%s%s", joint, name);
        joint = JOINT;
    }
    return json_object_size(names) > 0;
}

/* ---- settling ---- */

static bool is_barred(const struct tc_cells_track *track, const json_t *cell, const char *outcome)
{
    return tc_json_has(json_object_get(track->barred, outcome), get_like(cell, outcome));
}

/* Returns whether the outcome is news. A point that is tried again for another's sake may still spoil a cluster. */
static bool settle_cell(const struct tc_cells_plan *plan, struct tc_cells_track *track, const json_t *report)
{
    const char *name = get_name(report), *outcome = tc_json_string(report, "outcome");
    const bool is_done = strcmp(outcome, "done") == 0, is_stuck = strcmp(outcome, "stuck") == 0;
    json_t *cell = json_object_get(plan->cells, name);
    if (is_stuck ? tc_json_is(track->outcomes, name, outcome) : tc_json_has(track->outcomes, name))
        return false;
    tc_json_set(track->outcomes, name, json_string(outcome));
    track->done += is_done;
    track->spoiled += is_stuck;
    if (*get_like(cell, outcome))
        tc_json_set(tc_outcome_open(track->barred, outcome, json_object), get_like(cell, outcome), json_true());
    if (is_done || is_stuck) {
        mark_pairs(track->pairs, cell, NULL);
        json_object_set_new(cell, "is_tried", json_true());
    }
    return true;
}

static void take_offers(struct tc_cells_plan *plan, const json_t *offers)
{
    json_t *cell;
    size_t i;
    json_array_foreach(offers, i, cell)
    {
        if (!*get_name(cell) || json_object_get(plan->cells, get_name(cell)))
            continue;
        json_object_set(plan->cells, get_name(cell), cell);
        if (!plan->has_survey || tc_json_true(cell, "is_survey"))
            json_array_append(plan->tracks->queue, cell);
    }
}

static bool is_open(const struct tc_cells_track *track, const json_t *cell)
{
    return !tc_json_has(track->outcomes, get_name(cell)) && !is_barred(track, cell, "missed") &&
           !is_barred(track, cell, "void");
}

/* A cell like one that has spoiled a cluster would mostly do so again, and a halt takes long to judge. So it goes last
 * if it is due, and is left out otherwise. */
static void prune_queue(struct tc_cells_track *track)
{
    json_auto_t *old = track->queue, *last = json_array();
    json_t *cell;
    size_t i;
    track->queue = json_array();
    json_array_foreach(old, i, cell)
    {
        if (is_open(track, cell) && !is_barred(track, cell, "stuck"))
            json_array_append(track->queue, cell);
        else if (is_open(track, cell) && tc_json_true(cell, "is_due"))
            json_array_append(last, cell);
    }
    json_array_extend(track->queue, last);
}

static void add_alternatives(const struct tc_cells_plan *plan, struct tc_cells_track *track)
{
    json_auto_t *candidates = json_array();
    const char *name;
    json_t *cell;
    if (json_array_size(track->queue) == 0 && track->extra_runs++ >= EXTRA_RUNS_MAX)
        return;
    json_object_foreach(plan->cells, name, cell)
    {
        if (!tc_json_true(cell, "is_planned") && is_open(track, cell) && !is_barred(track, cell, "stuck"))
            json_array_append(candidates, cell);
    }
    cover_pairs(track->queue, candidates, track->pairs);
}

static const char *find_end(const struct tc_cells_track *track, bool has_news)
{
    if (json_array_size(track->queue) == 0)
        return NULL;
    if (!has_news)
        return "a run got to none of them";
    if (track->spoiled >= TC_CELLS_FUTILE_MAX && track->done == 0)
        return "each of the first points spoiled its cluster";
    if (track->spoiled >= TC_CELLS_SPOILED_MAX)
        return "too many points spoiled their clusters";
    return track->runs >= TC_CELLS_RUNS_MAX ? "the walk needed too many runs" : NULL;
}

void tc_cells_settle(struct tc_cells_plan *plan, struct tc_cells_track *track, const json_t *offers,
                     const json_t *batch)
{
    const json_t *reports = json_object_get(batch, "outcomes");
    bool has_news = false;
    track->runs++;
    if (track == plan->tracks && track->runs == 1) {
        json_array_clear(track->queue);
        plan->start_seconds = tc_json_number(batch, "start_seconds");
    }
    if (track == plan->tracks)
        take_offers(plan, offers);
    for (size_t i = 0; i < json_array_size(reports); i++)
        has_news |= settle_cell(plan, track, json_array_get(reports, i));
    prune_queue(track);
    add_alternatives(plan, track);
    track->end = find_end(track, has_news);
}

/* ---- coverage ---- */

json_t *tc_cells_count(const struct tc_cells_plan *plan, json_t *listed)
{
    json_t *groups = json_object(), *pairs = json_object(), *item;
    const char *name;
    json_object_foreach(listed, name, item)
    {
        tc_json_set(groups, name, json_pack("{s:O, s:i}", "listed", item, "tried", 0));
    }
    json_object_foreach(plan->cells, name, item)
    {
        mark_pairs(pairs, item, json_false());
    }
    json_object_foreach(plan->cells, name, item)
    {
        json_t *tried = json_object_get(json_object_get(groups, tc_json_string(item, "group")), "tried");
        if (!tc_json_true(item, "is_tried"))
            continue;
        mark_pairs(pairs, item, json_true());
        json_integer_set(tried, json_integer_value(tried) + 1);
    }
    return json_pack("{s:o, s:o}", "states", groups, "pairs", pairs);
}
