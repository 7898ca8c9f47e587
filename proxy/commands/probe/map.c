/* Takes the tracks of the map through their stages, and gathers the result. */
#include "map.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define IDLE_RUNS_MAX 3    /* in a row, until a job or the attack of a finding is given up */
#define RUNS_MAX      9000 /* of a track */
#define ROUNDS        2    /* the runs of the first round may show further types */
#define SHOWN_MAX     3    /* changes of a scene that are printed when they are confirmed */

const char *const tc_map_scenes[TC_MAP_SCENES] = {"steady", "catch-up", "prepared", "lost",
                                                  "behind", "twice",    "restarted"};

struct mapping {
    const struct tc_map_request *request;
    json_t *result;
    json_t *shown; /* the findings that were printed */
    struct tc_map_track tracks[TC_MAP_SCENES];
    uint32_t rounds; /* that have begun */
    struct tc_probe_scheduler scheduler;
};

static void list_cells(const struct tc_map_track *track, json_t *list)
{
    const char *type, *key;
    json_t *cells, *cell;
    json_object_foreach(track->cells, type, cells)
    {
        json_object_foreach(cells, key, cell)
        {
            json_array_append(list, cell);
        }
    }
}

/* ---- stages ---- */

static bool is_waived(const struct mapping *m, const json_t *finding)
{
    return tc_list_has(m->request->probe->waived, tc_json_string(finding, "name"));
}

static bool asks_one_cell(const struct mapping *m)
{
    return tc_json_has(m->request->part, "answer");
}

/* A gate may turn a finding's command into a test, so that is tried even if the map has the finding. */
static bool needs_attack(const struct mapping *m, const json_t *finding)
{
    if (asks_one_cell(m) || is_waived(m, finding) || tc_probe_is_known(finding))
        return false;
    return tc_json_true(finding, "tolerated") || !tc_json_true(finding, "known");
}

static void take_finding(struct mapping *m, struct tc_map_track *track, json_t *finding)
{
    tc_map_set_repeat(m->request, finding, tc_json_has(finding, "attack"));
    tc_map_add_finding(track->found, finding);
    if (!is_waived(m, finding) && tc_json_true(finding, "tolerated") && tc_map_add_finding(m->shown, finding))
        tc_probe_show_found(m->request->probe, m->result, finding);
}

/* Prints the confirmed changes, and makes a job of each finding whose attack must show that it repeats it. */
static void conclude_cells(struct mapping *m, struct tc_map_track *track)
{
    json_t *cells = json_array(), *findings = json_array(), *item;
    struct tc_error err = {0};
    size_t i, shown = 0;
    list_cells(track, cells);
    json_array_foreach(cells, i, item)
    {
        if (tc_json_has(item, "finding"))
            tc_map_add_finding(findings, item);
        json_object_del(item, "finding");
        if (!tc_json_is(item, "status", "changed") || tc_json_has(item, "attack"))
            continue;
        (void)tc_map_write_attack(m->request, track, item, &err);
        tc_map_set_repeat(m->request, item, true);
        if (shown++ < SHOWN_MAX)
            tc_probe_show_found(m->request->probe, m->result, item);
    }
    json_array_foreach(findings, i, item)
    {
        if (needs_attack(m, item))
            json_array_append(track->jobs, item);
        else if (tc_map_write_attack(m->request, track, item, &err) == 0)
            take_finding(m, track, item);
    }
    if (err.code)
        tc_probe_end_early(&m->scheduler, tc_error_exit(err.code), err.text);
    json_decref(cells);
    json_decref(findings);
}

/* Goes on to the next stage that has something to do. */
static void advance(struct mapping *m, struct tc_map_track *track)
{
    while (track->stage != TC_MAP_IDLE && json_array_size(track->jobs) == 0) {
        if (track->stage == TC_MAP_SURVEY || track->stage == TC_MAP_FINDINGS) {
            track->stage = TC_MAP_IDLE;
            return;
        }
        tc_map_settle_stage(track);
        json_object_clear(track->reports);
        track->stage++;
        if (track->stage < TC_MAP_FINDINGS)
            tc_map_plan_stage(track);
        else if (!m->request->is_base)
            conclude_cells(m, track);
    }
}

static bool is_mapped(const struct mapping *m, const char *type)
{
    for (size_t i = 0; i < TC_MAP_SCENES; i++)
        if (json_object_get(m->tracks[i].cells, type))
            return true;
    return false;
}

static void begin_round(struct mapping *m)
{
    const char *type;
    const json_t *is_once;
    for (struct tc_map_track *track = m->tracks; track < m->tracks + TC_MAP_SCENES; track++) {
        json_t *types = json_object_get(track->survey, "types");
        json_object_foreach(types, type, is_once)
        {
            if (!json_is_true(is_once) || !is_mapped(m, type))
                tc_map_cell(track, type, TC_MAP_COUNT_KEY);
        }
        if (json_object_size(track->cells) == 0)
            json_object_update_new(tc_map_cell(track, "-", TC_MAP_COUNT_KEY),
                                   json_pack("{s:s, s:s}", "answer", "unreached", "status", "new"));
        track->stage = TC_MAP_FIRST;
        tc_map_plan_stage(track);
        advance(m, track);
    }
}

/* ---- runs ---- */

static void remove_run(const struct mapping *m, const char *run)
{
    char plan[32];
    snprintf(plan, sizeof plan, "%s.lua", run);
    if (m->request->probe->keeps_runs)
        return;
    tc_probe_remove_run(m->request->probe->dir, run);
    tc_probe_remove_run(m->request->probe->dir, plan);
}

/* Whether the latest run has shown the finding again. */
static bool is_repeated(const struct tc_map_track *track, json_t *finding)
{
    const json_t *report = tc_map_get_report(track, finding);
    return json_equal(json_object_get(report, "finding"), json_object_get(finding, "kind")) &&
           tc_json_true(report, "tolerated") >= tc_json_true(finding, "tolerated") &&
           tc_json_is(report, "id", tc_json_string(finding, "id"));
}

/* The next try goes on with what this run has learned, unless that has led to an answer. Returns whether there is
 * one. */
static bool try_again(struct tc_map_track *track, json_t *job)
{
    if (tc_map_get_report(track, job))
        json_object_del(job, "memory");
    return ++track->idle_runs < IDLE_RUNS_MAX;
}

static void keep_run(const struct mapping *m, const char *run, json_t *item)
{
    tc_json_set(item, "run", tc_json_text(run));
    tc_probe_render_run(m->request->probe->dir, run);
}

/* A finding that two runs have shown among other variants stands, also if its attack does not repeat it. */
static void end_attack(struct mapping *m, struct tc_map_track *track, const char *run)
{
    json_t *finding = json_array_get(track->jobs, 0);
    if (is_repeated(track, finding)) {
        keep_run(m, run, finding);
    } else {
        remove_run(m, run);
        if (try_again(track, finding))
            return;
        json_object_del(finding, "attack");
        json_object_del(finding, "attack_command");
    }
    take_finding(m, track, finding);
    json_array_remove(track->jobs, 0);
    track->idle_runs = 0;
}

static void end_cell(struct mapping *m, struct tc_map_track *track, const char *run)
{
    json_t *job = json_array_get(track->jobs, 0), *cell = tc_map_settle_part(track, m->request);
    const bool has_failed = tc_json_has(cell, "finding") || tc_json_is(cell, "status", "changed");
    if (has_failed && !m->request->is_base) {
        keep_run(m, run, cell);
        conclude_cells(m, track);
    } else {
        remove_run(m, run);
    }
    if (cell || !try_again(track, job))
        json_array_clear(track->jobs);
}

static void end_asking(struct mapping *m, struct tc_map_track *track, const char *run, bool has_news)
{
    remove_run(m, run);
    track->idle_runs = has_news || track->stage == TC_MAP_SURVEY ? 0 : track->idle_runs + 1;
    if (track->idle_runs == IDLE_RUNS_MAX || track->runs >= RUNS_MAX) {
        json_array_remove(track->jobs, 0);
        track->idle_runs = 0;
    }
}

static void end_run(void *self, void *owner, const struct tc_jobs_end *end)
{
    struct mapping *m = self;
    struct tc_map_track *track = owner;
    char run[24];
    assert(track->is_running);
    track->is_running = false;
    tc_map_name_run(m->request, track, run);
    const struct tc_map_progress progress = tc_map_read_run(m->request, track);
    if (track->stage == TC_MAP_FINDINGS && !asks_one_cell(m))
        end_attack(m, track, run);
    else if (!progress.has_finished && (!progress.has_news || end->error[0]) && !m->scheduler.ended)
        tc_probe_fail_run(&m->scheduler, run, end);
    else if (asks_one_cell(m))
        end_cell(m, track, run);
    else
        end_asking(m, track, run, progress.has_news);
    if (track->stage == TC_MAP_FINDINGS)
        json_object_clear(track->reports);
    if (!m->scheduler.ended)
        advance(m, track);
}

static uint32_t count_busy(const struct mapping *m)
{
    uint32_t count = 0;
    for (size_t i = 0; i < TC_MAP_SCENES; i++)
        count += m->tracks[i].stage != TC_MAP_IDLE;
    return count;
}

static void start_runs(void *self)
{
    struct mapping *m = self;
    for (; m->rounds < ROUNDS && count_busy(m) == 0 && !m->scheduler.ended && !m->request->part; m->rounds++)
        begin_round(m);
    for (struct tc_map_track *track = m->tracks; track < m->tracks + TC_MAP_SCENES; track++)
        if (!track->is_running && track->stage != TC_MAP_IDLE && tc_probe_has_room(&m->scheduler))
            tc_map_start_run(m->request, track, &m->scheduler);
}

static void describe_progress(const void *self, char line[static TC_PROBE_PROGRESS_MAX])
{
    const struct mapping *m = self;
    uint32_t runs = 0;
    for (size_t i = 0; i < TC_MAP_SCENES; i++)
        runs += m->tracks[i].runs;
    snprintf(line, TC_PROBE_PROGRESS_MAX, "the map of reactions: run %u, and %u of %d scenes are left", runs,
             count_busy(m), TC_MAP_SCENES);
}

static const struct tc_probe_expectation by_map = {start_runs, end_run, describe_progress};

/* ---- the result ---- */

static void begin_part(struct mapping *m, struct tc_map_track *track)
{
    const json_t *part = m->request->part;
    if (strcmp(track->scene, tc_json_string(part, "scene")) != 0)
        return;
    if (asks_one_cell(m)) {
        track->stage = TC_MAP_FINDINGS;
        tc_map_plan_part(track, part);
        return;
    }
    tc_map_cell(track, tc_json_string(part, "type"), TC_MAP_COUNT_KEY);
    track->stage = TC_MAP_FIRST;
    tc_map_plan_stage(track);
    advance(m, track);
}

static void begin_track(struct mapping *m, uint32_t index)
{
    struct tc_map_track *track = &m->tracks[index];
    *track = (struct tc_map_track){.scene = tc_map_scenes[index],
                                   .index = index,
                                   .cells = json_object(),
                                   .jobs = json_array(),
                                   .reports = json_object(),
                                   .survey = json_object(),
                                   .found = json_array()};
    tc_map_load_base(track, m->request);
    if (m->request->part) {
        begin_part(m, track);
        return;
    }
    /* Only a survey lists new types that are no steps, and most of those come in the first scene. */
    if (index == 0 || m->request->updates || json_object_size(track->cells) == 0)
        track->stage = TC_MAP_SURVEY;
}

/* An interrupted track keeps the answers that agree with the map, and all that its runs have found. */
static void end_track(struct mapping *m, struct tc_map_track *track, json_t *reactions)
{
    if (track->stage == TC_MAP_FINDINGS && !asks_one_cell(m))
        json_array_extend(track->found, track->jobs);
    tc_map_close_cells(track);
    list_cells(track, json_object_get(reactions, "cells"));
    for (size_t i = 0; i < json_array_size(m->request->is_base ? NULL : track->found); i++) {
        json_t *finding = json_array_get(m->request->is_base ? NULL : track->found, i);
        json_object_del(finding, "memory"); /* it was a job */
        json_object_del(finding, "answers");
        tc_json_set(finding, "waived", json_boolean(is_waived(m, finding)));
        if (!tc_json_has(finding, "repeat"))
            tc_map_set_repeat(m->request, finding, true);
        tc_map_add_finding(json_object_get(reactions, "findings"), finding);
    }
    json_object_set(tc_map_branch(reactions, "scenes"), track->scene, json_object_get(track->survey, "text"));
    json_decref(track->cells);
    json_decref(track->jobs);
    json_decref(track->reports);
    json_decref(track->survey);
    json_decref(track->found);
}

int tc_map_ask(const struct tc_map_request *request, json_t *result)
{
    struct mapping m = {.request = request,
                        .result = result,
                        .shown = json_array(),
                        .scheduler = {.request = request->probe, .result = result}};
    json_t *reactions = tc_map_branch(result, "reactions");
    for (uint32_t i = 0; i < TC_MAP_SCENES; i++)
        begin_track(&m, i);
    tc_probe_schedule(&m.scheduler, &by_map, &m);
    tc_json_set(reactions, "cells", json_array());
    tc_json_set(reactions, "findings", json_array());
    for (size_t i = 0; i < TC_MAP_SCENES; i++)
        end_track(&m, &m.tracks[i], reactions);
    if (!tc_map_has_part(json_object_get(reactions, "cells"), request->part))
        tc_probe_end_early(
            &m.scheduler, 3,
            "The cell that --ask names got no clear answer. Check that its scene still has that message and field.");
    json_decref(m.shown);
    return m.scheduler.ended;
}
