#include "cells.h"

#include "plan.h"
#include "proxy/runner/sources/outcome.h"
#include "reports/findings/known.h"
#include "reports/result/result.h"

#include <inttypes.h>
#include <stdio.h>

#define REST "the rest of its walk" /* a part of a case, as a suite's `untested` names it */

/* An outcome gets its place when its batch is added. It has its `track` from then on, and its `argument` once taken. */
struct walk {
    enum { NEW, FINDING_CELLS, TRYING_CELLS } stage;
    struct tc_cells_plan plan;
    json_t *tracks;   /* for each track, and then for the variants, the list of its outcomes */
    json_t *narrowed; /* as keys: the identities that were narrowed */
    json_t *varied;   /* as keys: the variants that were tried */
};

static json_t *list_outcomes(const struct walk *walk)
{
    json_t *outcomes = json_array();
    TC_JSON_EACH (track, walk->tracks)
        json_array_extend(outcomes, track);
    return outcomes;
}

static bool is_new(const json_t *finding)
{
    return tc_json_is(finding, "state", "new") && !tc_known_has(tc_json_string(finding, "id"));
}

/* ---- the runs ---- */

static void take_run(struct tc_campaign *campaign, const struct tc_batch_end *end);

static void add_run(struct tc_campaign *campaign, size_t track, const char *argument, bool is_everywhere)
{
    const struct walk *walk = campaign->state;
    char name[48];
    while (json_array_size(walk->tracks) <= track)
        json_array_append_new(walk->tracks, json_array());
    json_t *outcomes = json_array_get(walk->tracks, track);
    const size_t place = json_array_size(outcomes);
    const bool is_variant = track == walk->plan.track_count;
    const json_t *queue = is_variant ? NULL : walk->plan.tracks[track].queue;
    json_t *tests = json_pack("{s:s}", "argument", argument);
    tc_json_share(tests, json_array_get(queue, 0), "is_first");
    (void)snprintf(name, sizeof name, "batch %zu.%zu", track, place + 1);
    json_array_append_new(outcomes, json_pack("{s:o}", "track", tc_json_count(track)));
    tc_campaign_add(campaign, &(struct tc_test_batch){.name = is_variant ? argument : name,
                                                      .tests = tests,
                                                      .work = tc_cells_make_run,
                                                      .take = take_run,
                                                      .owner = json_array_get(outcomes, place),
                                                      .size = json_array_size(queue),
                                                      .need = tc_json_integer(campaign->spec, "need"),
                                                      .rank = track == 0 ? -1 : 0,
                                                      .is_everywhere = is_everywhere,
                                                      .track = "batches",
                                                      .turn = track});
}

static void continue_track(struct tc_campaign *campaign, size_t track)
{
    const struct walk *walk = campaign->state;
    TC_AUTO(tc_buf) argument = {0};
    tc_buf_add(&argument, "cells=");
    if (tc_cells_write_next(&walk->plan.tracks[track], &argument))
        add_run(campaign, track, tc_buf_get(&argument), track == 0 && walk->plan.has_survey);
}

/* A run that has no verdict for another reason than a finding would have none the next time. --until ends a track. */
static bool can_go_on(const json_t *outcome)
{
    const json_t *report = json_object_get(outcome, "walk"), *excused = json_object_get(report, "excused");
    return report && !tc_json_true(report, "is_over") &&
           (tc_json_integer(outcome, "exit") == 1 || tc_json_is(excused ? excused : outcome, "status", "passed"));
}

static void take_run(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct walk *walk = campaign->state;
    json_t *outcome = end->owner;
    if (end->state == TC_BATCH_ELSEWHERE)
        return;
    const size_t track = (size_t)tc_json_integer(outcome, "track");
    json_object_update_new(outcome, tc_outcome_take(end, tc_json_seed(campaign->spec)));
    json_object_update(outcome, end->tests);
    TC_JSON_EACH (finding, tc_json_true(campaign->spec, "is_inside") ? NULL : json_object_get(outcome, "findings"))
        if (is_new(finding))
            tc_campaign_show_found(campaign, tc_json_string(finding, "id"), tc_json_string(finding, "headline"));
    const json_t *report = json_object_get(outcome, "walk");
    if (track == walk->plan.track_count || !report)
        return;
    tc_cells_settle(&walk->plan, &walk->plan.tracks[track], json_object_get(report, "offers"),
                    json_object_get(report, "batch"));
    if (can_go_on(outcome))
        continue_track(campaign, track);
}

/* Returns whether it has added a batch. */
static bool begin_tracks(struct tc_campaign *campaign)
{
    struct walk *walk = campaign->state;
    if (!tc_cells_cut(&walk->plan))
        tc_campaign_fail(campaign, &(struct tc_error){TC_EMEMORY, "no memory for the plan of a walk"});
    for (size_t i = 1; i < walk->plan.track_count; i++)
        continue_track(campaign, i);
    return walk->plan.track_count > 1;
}

/* ---- the findings ---- */

static bool narrow_findings(struct tc_campaign *campaign, json_t *outcome)
{
    const struct walk *walk = campaign->state;
    json_auto_t *ids = json_array();
    TC_JSON_EACH (finding, tc_json_true(outcome, "can_narrow") ? json_object_get(outcome, "findings") : NULL) {
        const char *id = tc_json_string(finding, "id");
        if (!tc_known_has(id) && !tc_json_has(walk->narrowed, id))
            json_array_append_new(ids, json_string(id));
        tc_json_set(walk->narrowed, id, json_true());
    }
    if (json_array_size(ids) == 0)
        return false;
    tc_outcome_narrow(campaign, tc_json_string(outcome, "argument"), tc_cells_list_words(campaign->spec, outcome),
                      json_incref(ids), outcome);
    return true;
}

/* Adds a run with this argument, unless the walk has had it. Returns whether it did. */
static bool add_variant(struct tc_campaign *campaign, const char *key, const json_t *points)
{
    const struct walk *walk = campaign->state;
    json_auto_t *argument = json_sprintf("%s=%s", key, json_string_value(points));
    if (!argument || tc_json_has(walk->varied, json_string_value(argument)))
        return false;
    tc_json_set(walk->varied, json_string_value(argument), json_true());
    add_run(campaign, walk->plan.track_count, json_string_value(argument), true);
    return true;
}

/* Looks for the other forms of a new finding at once, so that one --accept covers them. If it is only a broken rule,
 * these include the fork or halt that the attack can press it to. */
static bool try_variants(struct tc_campaign *campaign, const json_t *outcome)
{
    const json_t *batch = json_object_get(json_object_get(outcome, "walk"), "batch");
    bool has_added = false, has_broken_rule = false;
    TC_JSON_EACH (variant, json_object_get(outcome, "variants"))
        has_added |= add_variant(campaign, "point", variant);
    TC_JSON_EACH (finding, json_object_get(outcome, "findings"))
        has_broken_rule |= is_new(finding) && tc_json_is(finding, "harm", "safety");
    TC_JSON_EACH (press, has_broken_rule ? json_object_get(batch, "presses") : NULL)
        has_added |= add_variant(campaign, "cells", press);
    return has_added;
}

/* It waits for all tracks, so that the first run of the plan with a finding is narrowed, whichever has ended first.
 * Returns whether it has added a batch. */
static bool examine_findings(struct tc_campaign *campaign)
{
    json_auto_t *outcomes = list_outcomes(campaign->state);
    bool has_added = false;
    TC_JSON_EACH (outcome, tc_json_true(campaign->spec, "is_inside") ? NULL : outcomes) {
        has_added |= try_variants(campaign, outcome);
        has_added |= narrow_findings(campaign, outcome);
    }
    return has_added;
}

/* ---- the result ---- */

/* A run without a weight shows the premise of the whole attack. */
static int64_t get_weight(const json_t *outcome)
{
    const json_t *batch = json_object_get(json_object_get(outcome, "walk"), "batch");
    return tc_json_has(batch, "weight") ? tc_json_integer(batch, "weight") : INT64_MAX;
}

/* A shard cannot tell what the others have shown, and leaves that to the merge. */
static void excuse_premises(const struct tc_campaign *campaign, const json_t *outcomes)
{
    static const char *const replaced[] = {"text", "can_retry", "lacks_check", "remarks"};
    int64_t shown = campaign->is_partial ? INT64_MAX : -1;
    TC_JSON_EACH (outcome, outcomes)
        if (tc_json_true(json_object_get(outcome, "walk"), "shows_premise") && get_weight(outcome) > shown)
            shown = get_weight(outcome);
    TC_JSON_EACH (outcome, outcomes) {
        json_t *excused = json_object_get(json_object_get(outcome, "walk"), "excused");
        if (!excused || get_weight(outcome) > shown)
            continue;
        for (size_t k = 0; k < sizeof replaced / sizeof *replaced; k++)
            json_object_del(outcome, replaced[k]);
        json_object_del(excused, "dir");
        json_object_del(excused, "findings");
        json_object_update(outcome, excused);
    }
}

/* A track that has ended for lack of a verdict fails its case by that outcome. */
static void omit_rest(const struct walk *walk, const json_t *outcomes, json_t *result)
{
    const char *why = NULL;
    size_t left = 0;
    for (size_t i = 0; i < walk->plan.track_count; i++) {
        const json_t *own = json_array_get(walk->tracks, i), *last = json_array_get(own, json_array_size(own) - 1);
        const struct tc_cells_track *track = &walk->plan.tracks[i];
        if (!track->end || !can_go_on(last) || tc_json_true(last, "lacks_check"))
            continue;
        left += json_array_size(track->queue);
        why = why ? why : track->end;
    }
    if (why)
        tc_outcome_omit(result, REST, "%zu of its points and stages were left, because %s", left, why);
    TC_JSON_EACH (outcome, outcomes)
        if (tc_json_true(json_object_get(outcome, "walk"), "lacks_offers"))
            tc_outcome_omit(result, REST, "the attack has found more points than a walk can list");
}

static void note_skipped(const json_t *outcomes, json_t *result)
{
    json_auto_t *names = json_object();
    const char *pattern = NULL;
    TC_JSON_EACH (outcome, outcomes) {
        const json_t *skipped = json_array_get(json_object_get(json_object_get(outcome, "walk"), "skipped"), 0);
        pattern = skipped ? tc_json_string(skipped, "pattern") : pattern;
        TC_JSON_EACH (name, json_object_get(skipped, "names"))
            if (json_object_set(names, json_string_value(name), json_true()) == 0)
                tc_outcome_remark(result, TC_REMARK_GAP, NULL, "because of skip: %s", json_string_value(name));
    }
    if (json_object_size(names) > 0)
        tc_outcome_note(result, "%s: skip \"%s\" left %zu untried, such as \"%s\".", tc_json_string(result, "scenario"),
                        pattern, json_object_size(names), json_object_iter_key(json_object_iter(names)));
    else if (pattern && tc_json_integer(result, "exit") == 0)
        tc_outcome_note(result, "%s: not used: skip \"%s\" matched nothing.", tc_json_string(result, "scenario"),
                        pattern);
}

/* The oracles excuse a replica that lacks messages which were lost for good, for example. */
static void note_stuck(const json_t *outcomes, json_t *result)
{
    TC_JSON_EACH (outcome, outcomes) {
        const json_t *cells = json_object_get(json_object_get(json_object_get(outcome, "walk"), "batch"), "outcomes");
        const json_t *stuck = tc_json_find(cells, "outcome", "stuck");
        if (stuck && json_array_size(json_object_get(outcome, "findings")) == 0)
            tc_outcome_note(result,
                            "Not all replicas had recovered from \"%s\" when its run ended, but no oracle "
                            "blames them.",
                            tc_json_string(stuck, "name"));
    }
}

static void note_coverage(const struct walk *walk, json_t *result)
{
    json_auto_t *surveyed = json_object();
    TC_JSON_EACH (survey, json_array_get(walk->tracks, 0))
        json_object_update(surveyed, json_object_get(json_object_get(survey, "walk"), "states"));
    json_auto_t *coverage = tc_cells_count(&walk->plan, surveyed);
    const json_t *states = json_object_get(coverage, "states"), *pairs = json_object_get(coverage, "pairs");
    int64_t tried = 0, possible = 0;
    size_t covered = 0;
    TC_JSON_KEYS (name, states) {
        tried += tc_json_integer(json_object_get(states, name), "tried");
        possible += tc_json_integer(json_object_get(states, name), "listed");
    }
    TC_JSON_KEYS (name, pairs)
        covered += tc_json_true(pairs, name);
    if (possible == 0)
        return;
    json_object_set(result, "experiments", coverage);
    tc_outcome_note(result,
                    "The walk made %" PRId64 " of %" PRId64 " possible experiments. They cover %zu of %zu pairs of "
                    "scenes, protocol steps, disturbances and moments.",
                    tried, possible, covered, json_object_size(pairs));
}

static json_t *conclude(const struct tc_campaign *campaign)
{
    const struct walk *walk = campaign->state;
    json_t *outcomes = list_outcomes(walk);
    for (size_t i = json_array_size(outcomes); i-- > 0;)
        if (!tc_json_has(json_array_get(outcomes, i), "status")) /* another shard has it */
            json_array_remove(outcomes, i);
    excuse_premises(campaign, outcomes);
    json_t *result = tc_outcome_conclude(campaign, outcomes);
    if (!result)
        return NULL;
    if (!tc_json_true(campaign->spec, "waives_rest"))
        omit_rest(walk, outcomes, result);
    note_skipped(outcomes, result);
    if (walk->plan.has_survey) {
        note_stuck(outcomes, result);
        note_coverage(walk, result);
    }
    TC_JSON_EACH (outcome, outcomes) {
        json_object_del(outcome, "walk");
        json_object_del(outcome, "track");
    }
    return result;
}

/* ---- the source ---- */

static json_t *advance(struct tc_campaign *campaign)
{
    struct walk *walk = campaign->state;
    if (walk->stage == NEW) {
        *walk =
            (struct walk){FINDING_CELLS, .tracks = json_array(), .narrowed = json_object(), .varied = json_object()};
        if (tc_cells_init(&walk->plan, tc_json_true(campaign->spec, "has_survey")) && walk->tracks)
            continue_track(campaign, 0);
        return NULL;
    }
    if (walk->stage == FINDING_CELLS) {
        walk->stage = TRYING_CELLS;
        if (begin_tracks(campaign))
            return NULL;
    }
    return examine_findings(campaign) ? NULL : conclude(campaign);
}

static void release(struct tc_campaign *campaign)
{
    struct walk *walk = campaign->state;
    tc_cells_free(&walk->plan);
    json_decref(walk->tracks);
    json_decref(walk->narrowed);
    json_decref(walk->varied);
}

const struct tc_test_source tc_cells_source = {
    .name = "cells", .state_size = sizeof(struct walk), .advance = advance, .release = release};
