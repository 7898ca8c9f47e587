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
    TC_JSON_EACH (pair, json_object_get(cell, "pairs"))
        if (value)
            json_object_set(pairs, json_string_value(pair), value);
        else
            json_object_del(pairs, json_string_value(pair));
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

/* The quickest of the cells that have the most open pairs; NULL: none has any. */
static json_t *find_best(const json_t *cells, const json_t *open)
{
    json_t *best = NULL;
    size_t best_gain = 0;
    TC_JSON_EACH (cell, cells) {
        size_t gain = 0;
        TC_JSON_EACH (pair, json_object_get(cell, "pairs"))
            gain += json_object_get(open, json_string_value(pair)) != NULL;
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
    TC_JSON_EACH (cell, queue)
        mark_pairs(open, cell, NULL);
    for (json_t *cell; (cell = find_best(candidates, open));) {
        json_array_append(queue, cell);
        mark_pairs(open, cell, NULL);
    }
}

/* Each cell comes behind the earlier ones that would spoil a cluster alike. The spread ones come at equal distances,
 * and those for a first slot at the end. */
static json_t *order_cells(const json_t *chosen)
{
    json_auto_t *groups = json_object(), *spread = json_array(), *first = json_array();
    json_t *ordered = json_array();
    TC_JSON_EACH (cell, chosen) {
        const bool is_spread = tc_json_true(cell, "is_spread");
        json_t *group = is_spread ? spread : tc_outcome_open(groups, get_like(cell, "stuck"), json_array);
        json_array_append(tc_json_true(cell, "is_first") ? first : group, cell);
    }
    TC_JSON_KEYS (like, groups)
        json_array_extend(ordered, json_object_get(groups, like));
    const size_t grouped = json_array_size(ordered), count = json_array_size(spread);
    for (size_t i = 0; i < count; i++)
        json_array_insert(ordered, grouped * (i + 1) / count + i, json_array_get(spread, i));
    json_array_extend(ordered, first);
    return ordered;
}

static json_t *choose_cells(const struct tc_cells_plan *plan)
{
    json_auto_t *chosen = json_array(), *others = json_array(), *pairs = json_object();
    TC_JSON_KEYS (name, plan->cells) {
        json_t *cell = json_object_get(plan->cells, name);
        if (tc_json_true(cell, "is_survey"))
            continue;
        json_array_append(tc_json_true(cell, "is_due") ? chosen : others, cell);
        mark_pairs(pairs, cell, json_true());
    }
    cover_pairs(chosen, others, pairs);
    return order_cells(chosen);
}

/* ---- cutting ---- */

static double find_batch_seconds(const struct tc_cells_plan *plan, const json_t *chosen)
{
    const double least = BATCH_STARTS * plan->start_seconds;
    double share = 0;
    TC_JSON_EACH (cell, chosen)
        share += tc_json_number(cell, "seconds") / BATCHES_ENOUGH;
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
    size_t bytes = 0;
    TC_JSON_EACH (cell, chosen) {
        const size_t own_bytes = strlen(get_name(cell)) + strlen(JOINT);
        const bool is_full = seconds > seconds_max || bytes + own_bytes > TC_CELLS_TEXT_MAX;
        if (!track || is_full || tc_json_true(cell, "is_first")) {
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
    for (size_t i = 2; i < plan->track_count; i++) /* a pair belongs to the first track that has it */
        for (size_t earlier = 1; earlier < i; earlier++)
            TC_JSON_EACH (cell, plan->tracks[earlier].queue)
                mark_pairs(plan->tracks[i].pairs, cell, NULL);
    return true;
}

bool tc_cells_write_next(const struct tc_cells_track *track, struct tc_buf *out)
{
    json_auto_t *names = json_object();
    size_t bytes = 0;
    TC_JSON_EACH (item, track->end ? NULL : track->queue) {
        const char *after = tc_json_string(item, "follows");
        const bool needs_after = *after && !tc_json_has(names, after) && !tc_json_is(track->outcomes, after, "stuck");
        bytes += strlen(get_name(item)) + strlen(JOINT) + (needs_after ? strlen(after) + strlen(JOINT) : 0);
        if (json_object_size(names) > 0 && bytes > TC_CELLS_TEXT_MAX)
            break;
        if (needs_after)
            tc_json_set(names, after, json_true());
        tc_json_set(names, get_name(item), json_true());
    }
    const char *joint = "";
    TC_JSON_KEYS (name, names) {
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
    TC_JSON_EACH (cell, offers) {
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
    track->queue = json_array();
    TC_JSON_EACH (cell, old)
        if (is_open(track, cell) && !is_barred(track, cell, "stuck"))
            json_array_append(track->queue, cell);
        else if (is_open(track, cell) && tc_json_true(cell, "is_due"))
            json_array_append(last, cell);
    json_array_extend(track->queue, last);
}

static void add_alternatives(const struct tc_cells_plan *plan, struct tc_cells_track *track)
{
    json_auto_t *candidates = json_array();
    if (json_array_size(track->queue) == 0 && track->extra_runs++ >= EXTRA_RUNS_MAX)
        return;
    TC_JSON_KEYS (name, plan->cells) {
        json_t *cell = json_object_get(plan->cells, name);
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
    bool has_news = false;
    track->runs++;
    if (track == plan->tracks && track->runs == 1) {
        json_array_clear(track->queue);
        plan->start_seconds = tc_json_number(batch, "start_seconds");
    }
    if (track == plan->tracks)
        take_offers(plan, offers);
    TC_JSON_EACH (report, json_object_get(batch, "outcomes"))
        has_news |= settle_cell(plan, track, report);
    prune_queue(track);
    add_alternatives(plan, track);
    track->end = find_end(track, has_news);
}

/* ---- coverage ---- */

json_t *tc_cells_count(const struct tc_cells_plan *plan, const json_t *states)
{
    json_t *groups = json_object(), *pairs = json_object();
    TC_JSON_KEYS (name, states) {
        json_t *listed = json_object_get(json_object_get(states, name), "listed");
        tc_json_set(groups, name, json_pack("{s:O, s:i}", "listed", listed, "tried", 0));
    }
    TC_JSON_KEYS (name, plan->cells)
        mark_pairs(pairs, json_object_get(plan->cells, name), json_false());
    TC_JSON_KEYS (name, plan->cells) {
        const json_t *cell = json_object_get(plan->cells, name);
        json_t *tried = json_object_get(json_object_get(groups, tc_json_string(cell, "group")), "tried");
        if (!tc_json_true(cell, "is_tried"))
            continue;
        mark_pairs(pairs, cell, json_true());
        json_integer_set(tried, json_integer_value(tried) + 1);
    }
    return json_pack("{s:o, s:o}", "states", groups, "pairs", pairs);
}
