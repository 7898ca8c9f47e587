/* Judges the variants that the map has newly found accepted. The map cannot, since all replicas are traitors in its
 * runs. Each variant that f traitors could make becomes a point of the attack `experiments`, whose runs have one
 * traitor and all oracles. Their findings join those of the probe, so that a harmful answer is never recorded in
 * silence. */
#include "map.h"

#include <stdio.h>
#include <string.h>

#define POINT_BYTES_MAX    160  /* of the attack */
#define ARGUMENT_BYTES_MAX 1000 /* of a run */
#define ARGUMENT           "point="
#define JOINT              "; "

/* A replica that ignores the genuine message after a variant has stored that variant. That is usual for a vote. But
 * where one message suffices for a step, it can keep all replicas from that step. */
static bool has_effect(const json_t *cell)
{
    const char *answer = tc_json_string(cell, "answer");
    if (strcmp(answer, "blocks") == 0)
        return tc_json_true(cell, "suffices");
    return strcmp(answer, "accepted") == 0 || strncmp(answer, "does ", strlen("does ")) == 0;
}

/* The variants in brackets are valid messages, and a pair with "&" is a finding already. */
static bool is_due(const json_t *cell)
{
    const char *status = tc_json_string(cell, "status");
    return (strcmp(status, "new") == 0 || strcmp(status, "changed") == 0) && tc_json_true(cell, "tolerated") &&
           has_effect(cell) && !strchr("-(", *tc_json_string(cell, "field")) &&
           !strchr(tc_json_string(cell, "variant"), '&');
}

json_t *tc_map_plan_harm(const json_t *cells, int64_t *count)
{
    json_t *batches = json_array();
    size_t used = ARGUMENT_BYTES_MAX;
    for (size_t i = 0; i < json_array_size(cells); i++) {
        const json_t *cell = json_array_get(cells, i);
        char point[POINT_BYTES_MAX + 1];
        if (!is_due(cell))
            continue;
        ++*count;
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
    const json_t *tries = json_object_get(run, "tries");
    const char *point = "";
    for (size_t i = 0; i < json_array_size(tries); i++) {
        const json_t *item = json_array_get(tries, i);
        if (i == 0 || tc_json_ns(item, "time_ns") <= tc_json_ns(cause, "time_ns"))
            point = tc_json_string(item, "point");
    }
    return tc_json_has(cause, "point") ? tc_json_string(cause, "point") : point;
}

/* Returns whether the finding is new to the list. */
static bool add_finding(json_t *findings, const char *name, const json_t *run, const json_t *cause)
{
    json_auto_t *finding = json_object();
    json_t *repeat = json_object_get(cause, "repeat");
    tc_probe_set_violation(finding, cause);
    tc_json_set(finding, "unprovoked", json_boolean(tc_json_true(cause, "unprovoked")));
    tc_json_set(finding, "during", json_sprintf("an accepted variant, %s", find_point(run, cause)));
    tc_json_set(finding, "run", tc_json_text(name));
    tc_json_set(finding, "minimal", json_boolean(tc_json_has(cause, "point")));
    json_object_set(finding, "repeat", repeat ? repeat : json_array_get(json_object_get(run, "repeat"), 0));
    const bool is_new = !tc_json_true(cause, "waived") && !tc_probe_has_violation(findings, finding);
    return is_new && json_array_append(findings, finding) == 0;
}

/* Returns the points that the run has left, which are borrowed from its result. */
static const json_t *walk(const struct tc_job *job, const json_t *points, int64_t *tried, json_t *outcome)
{
    TC_AUTO(tc_buf) argument = {0};
    char name[48];
    const char *state;
    json_t *words = tc_probe_make_words(job->spec, TC_PROBE_RUN_WALK, "experiments"), *item;
    bool has_finding = false;
    size_t i;
    json_array_foreach(points, i, item)
    {
        tc_buf_format(&argument, "%s%s", i ? JOINT : ARGUMENT, json_string_value(item));
    }
    tc_argv_add(words, "--arg", tc_buf_get(&argument));
    snprintf(name, sizeof name, "%s-%04u", tc_json_string(job->hints, "name"),
             (unsigned)tc_json_integer(outcome, "runs") + 1);
    const struct tc_job_run run = tc_probe_run(job, words, name, outcome);
    const json_t *experiments = json_object_get(run.result, "experiments");
    json_array_foreach(run.exit_code == 1 ? json_object_get(run.result, "causes") : NULL, i, item)
    {
        has_finding |= add_finding(json_object_get(outcome, "findings"), name, run.result, item);
    }
    json_object_foreach(json_object_get(experiments, "states"), state, item)
    {
        *tried += tc_json_integer(item, "tried");
    }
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
    json_t *outcome = json_pack("{s:[]}", "findings");
    const json_t *points = job->tests;
    const int64_t all = (int64_t)json_array_size(points);
    int64_t tried = 0;
    for (size_t before = SIZE_MAX; json_array_size(points) > 0 && json_array_size(points) < before;) {
        before = json_array_size(points);
        points = walk(job, points, &tried, outcome);
        if (tc_job_is_stopped() || tc_json_has(outcome, "ended"))
            break;
    }
    tc_json_set(outcome, "tried", json_integer(tried < all ? tried : all));
    return outcome;
}
