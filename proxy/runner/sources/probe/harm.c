/* Judges the variants that the map has newly found accepted. The map cannot, since all replicas are traitors in its
 * runs. Each variant that f traitors could make becomes a point of the attack `experiments`, whose runs have one
 * traitor and all oracles. Their findings join those of the probe, so that a harmful answer is never recorded in
 * silence. A crash by more keys is tried too, since it may come before the check of the stale inner signatures. */
#include "map.h"

#include <stdio.h>

#define POINT_BYTES_MAX    160  /* of the attack */
#define ARGUMENT_BYTES_MAX 1000 /* of a run */
#define ARGUMENT           "point="
#define JOINT              "; "

/* A replica that ignores the genuine message after a variant has stored that variant. That is usual for a vote. But
 * where one message suffices for a step, it can keep all replicas from that step. */
static bool has_effect(const json_t *cell)
{
    return tc_answer_is(cell, tc_json_true(cell, "suffices") ? "accepted,blocks" : "accepted") ||
           tc_has_prefix(tc_json_string(cell, "answer"), "does ");
}

/* The variants in brackets are valid messages, and a pair with "&" is a finding already. */
static bool is_due(const json_t *cell)
{
    const bool is_crash = tc_json_is(cell, "kind", "crash") && !tc_json_true(cell, "waived");
    const bool is_accepted = tc_list_has("new,changed", tc_json_string(cell, "status")) && has_effect(cell);
    return (tc_json_true(cell, "tolerated") ? is_accepted : is_crash) &&
           !strchr("-(", *tc_json_string(cell, "field")) && !strchr(tc_json_string(cell, "variant"), '&');
}

json_t *tc_map_plan_harm(json_t *outcome)
{
    json_t *batches = json_array();
    size_t used = ARGUMENT_BYTES_MAX;
    json_auto_t *cells = json_copy(json_object_get(outcome, "cells"));
    json_array_extend(cells, json_object_get(outcome, "found"));
    TC_JSON_EACH (cell, cells) {
        char point[POINT_BYTES_MAX + 1];
        if (!is_due(cell))
            continue;
        tc_json_set(outcome, "accepted", json_integer(tc_json_integer(outcome, "accepted") + 1));
        const int len =
            snprintf(point, sizeof point, "%s: %s: field %s %s: instead", tc_json_string(cell, "scene"),
                     tc_json_string(cell, "type"), tc_json_string(cell, "field"), tc_json_string(cell, "variant"));
        if (len > POINT_BYTES_MAX || strchr(point, ';'))
            continue;
        if (used + strlen(JOINT) + (size_t)len >= ARGUMENT_BYTES_MAX) {
            json_array_append_new(batches, json_array());
            used = strlen(ARGUMENT);
        }
        used += strlen(JOINT) + (size_t)len;
        json_array_append_new(json_array_get(batches, json_array_size(batches) - 1), tc_json_text(point));
    }
    return batches;
}

/* The point that was tried last before the finding. */
static const char *find_point(const json_t *run, const json_t *cause)
{
    const char *point = "";
    TC_JSON_EACH (item, json_object_get(run, "tries"))
        if (item_at == 0 || tc_json_ns(item, "time_ns") <= tc_json_ns(cause, "time_ns"))
            point = tc_json_string(item, "point");
    return point;
}

/* Returns whether the finding is new to the list, or replaces one whose run had several points. */
static bool add_finding(json_t *findings, const char *name, const json_t *run, const json_t *cause, bool is_alone)
{
    json_auto_t *finding = tc_probe_make_violation(cause);
    json_t *old = tc_json_find(findings, "id", tc_json_string(cause, "id"));
    tc_json_set(finding, "unprovoked", json_boolean(tc_json_true(cause, "unprovoked")));
    tc_json_set(finding, "during", json_sprintf("a variant of the map, %s", find_point(run, cause)));
    tc_json_set(finding, "run", tc_json_text(name));
    tc_json_set(finding, "minimal", json_boolean(is_alone));
    tc_json_set_text(finding, "point", find_point(run, cause));
    json_object_set(finding, "repeat", json_array_get(json_object_get(run, "repeat"), 0));
    if (old && is_alone && !tc_json_true(old, "minimal"))
        return json_object_update(old, finding) == 0;
    const bool is_new = !tc_json_true(cause, "waived") && !tc_probe_has_violation(findings, finding);
    return is_new && json_array_append(findings, finding) == 0;
}

/* Returns the points that the run has left, which are borrowed from its result. */
static const json_t *walk(const struct tc_job *job, const json_t *points, int64_t *tried, json_t *outcome)
{
    TC_AUTO(tc_buf) argument = {0};
    char name[TC_NAME_MAX];

    json_t *words = tc_probe_make_words(job->spec, TC_PROBE_RUN_WALK, "experiments");
    bool has_finding = false;
    TC_JSON_EACH (item, points)
        tc_buf_format(&argument, "%s%s", item_at ? JOINT : ARGUMENT, json_string_value(item));
    tc_argv_add(words, "--arg", tc_buf_get(&argument));
    tc_map_name_run(tc_json_string(job->tests, "key"), outcome, name);
    const struct tc_job_run run = tc_probe_run(job, words, name, outcome);
    const json_t *experiments = json_object_get(run.result, "experiments");
    TC_JSON_EACH (item, run.exit_code == 1 ? json_object_get(run.result, "causes") : NULL)
        has_finding |=
            add_finding(json_object_get(outcome, "harm"), name, run.result, item, json_array_size(points) == 1);
    const json_t *states = json_object_get(experiments, "states");
    TC_JSON_KEYS (state, states)
        *tried += tc_json_integer(json_object_get(states, state), "tried");
    *tried += run.exit_code == 1; /* the point that ended the run */
    if (run.exit_code > 3)
        tc_probe_fail_run(job, &run, name, outcome);
    if (!tc_json_has(outcome, "ended"))
        tc_probe_end_run(job, name, has_finding);
    return json_object_get(experiments, "left");
}

/* A run that ends early leaves points, which the next one gets. Each run must use up at least one. */
json_t *tc_map_judge_harm(const struct tc_job *job, struct tc_error *err)
{
    json_t *outcome = json_pack("{s:[]}", "harm");
    const json_t *points = json_object_get(job->tests, "points");
    const int64_t all = (int64_t)json_array_size(points);
    int64_t tried = 0;
    for (size_t before = SIZE_MAX; json_array_size(points) > 0 && json_array_size(points) < before;) {
        before = json_array_size(points);
        points = walk(job, points, &tried, outcome);
        if (tc_job_is_stopped() || tc_json_has(outcome, "ended"))
            break;
    }
    /* With another seed, an earlier point may end the run first. So each finding's own point is tried alone. */
    TC_JSON_EACH (finding, json_object_get(outcome, "harm")) {
        json_auto_t *alone = json_pack("[O]", json_object_get(finding, "point"));
        const bool is_long = !tc_json_true(finding, "minimal") && *tc_json_string(finding, "point");
        if (is_long && !tc_item_is_known(finding) && !tc_job_is_stopped() && !tc_json_has(outcome, "ended"))
            walk(job, alone, &(int64_t){0}, outcome);
    }
    tc_json_set(outcome, "tried", json_integer(tried < all ? tried : all));
    return outcome;
}
