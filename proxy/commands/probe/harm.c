/* Judges the variants that the map has newly found accepted. The map cannot, since all replicas are traitors in its
 * runs. Each variant that f traitors could make becomes a point of the attack `experiments`, whose runs have one
 * traitor and all oracles. Their findings join those of the probe, so that a harmful answer is never recorded in
 * silence. */
#include "map.h"

#include "reports/result_read.h"

#include <stdio.h>
#include <string.h>

#define ATTACK          "experiments"
#define POINT           "point="
#define POINT_BYTES_MAX 160  /* of lua/attacks/lib/trail.lua */
#define BATCH_BYTES_MAX 1000 /* of an argument */
#define RUNS_MAX        200

struct judging {
    const struct tc_probe_request *probe;
    json_t *result;
    json_t *points; /* array: those that no run has tried */
    struct tc_probe_scheduler scheduler;
    size_t batch_count;                 /* points of the present run; 0: none is running */
    char name[24], dir[TC_SUBPATH_MAX]; /* of that run */
    int64_t tried;
    uint32_t runs;
};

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

/* Returns the number of variants, of which some may have no point. */
static int64_t list_points(const json_t *cells, json_t *points)
{
    int64_t count = 0;
    for (size_t i = 0; i < json_array_size(cells); i++) {
        const json_t *cell = json_array_get(cells, i);
        char point[POINT_BYTES_MAX + 1];
        if (!is_due(cell))
            continue;
        count++;
        const int len =
            snprintf(point, sizeof point, "%s: %s: field %s %s: instead", tc_json_string(cell, "scene"),
                     tc_json_string(cell, "type"), tc_json_string(cell, "field"), tc_json_string(cell, "variant"));
        if (len <= POINT_BYTES_MAX && !strchr(point, ';'))
            json_array_append_new(points, tc_json_text(point));
    }
    return count;
}

/* Moves as many points into the argument as fit. Returns their number. */
static size_t take_batch(json_t *points, char argument[static BATCH_BYTES_MAX])
{
    size_t count = 0, used = (size_t)snprintf(argument, BATCH_BYTES_MAX, POINT);
    for (; json_array_size(points) > 0; count++) {
        const char *point = json_string_value(json_array_get(points, 0));
        if (used + strlen("; ") + strlen(point) >= BATCH_BYTES_MAX)
            break;
        used += (size_t)snprintf(argument + used, BATCH_BYTES_MAX - used, "%s%s", count ? "; " : "", point);
        json_array_remove(points, 0);
    }
    return count;
}

/* One run follows the other, since it gets the points that the one before has left. */
static void start_run(void *self)
{
    struct judging *j = self;
    if (j->batch_count > 0 || json_array_size(j->points) == 0 || j->runs == RUNS_MAX ||
        !tc_probe_has_room(&j->scheduler))
        return;
    char argument[BATCH_BYTES_MAX];
    j->batch_count = take_batch(j->points, argument);
    snprintf(j->name, sizeof j->name, "runs/h-%04u", ++j->runs);
    snprintf(j->dir, sizeof j->dir, "%s/%s", j->probe->dir, j->name);
    const char *const own[] = {"--attack", ATTACK,    "--arg",       argument, "--run-dir",
                               j->dir,     "--quiet", "--no-report", NULL};
    const char *words[TC_PROBE_WORDS_MAX + sizeof own / sizeof *own];
    /* The runs of questions have fixed lengths, but these must last until the oracles have judged. */
    memcpy(words + tc_probe_copy_words(j->probe, "--during,--max-wait", words), own, sizeof own);
    tc_probe_spawn(&j->scheduler, NULL, words);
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

/* Returns whether the finding is new to the probe. */
static bool add_finding(const struct judging *j, const char *name, const json_t *run, const json_t *cause)
{
    json_t *finding = json_object(), *findings = json_object_get(j->result, "findings");
    tc_probe_set_violation(finding, cause);
    tc_json_set(finding, "unprovoked", json_boolean(tc_json_true(cause, "unprovoked")));
    tc_json_set(finding, "during", json_sprintf("an accepted variant, %s", find_point(run, cause)));
    tc_json_set(finding, "run", tc_json_text(name));
    tc_json_set(finding, "minimal", json_boolean(tc_json_has(cause, "point")));
    json_t *repeat = json_object_get(cause, "repeat");
    json_object_set(finding, "repeat", repeat ? repeat : json_array_get(json_object_get(run, "repeat"), 0));
    const bool is_new = !tc_json_true(cause, "waived") && !tc_probe_has_violation(findings, finding);
    if (is_new) {
        json_array_append(findings, finding);
        tc_probe_show_found(j->probe, j->result, finding);
    }
    json_decref(finding);
    return is_new;
}

/* A run that ends early leaves points, which the next one gets. Each run must use up at least one. */
static void read_run(struct judging *j)
{
    const char *name = j->name;
    json_t *run = tc_result_read(j->dir, &(struct tc_error){0}), *item;
    json_t *experiments = json_object_get(run, "experiments"), *left = json_object_get(experiments, "left");
    const char *state;
    bool has_finding = false;
    size_t i;
    json_array_foreach(tc_json_integer(run, "exit") == 1 ? json_object_get(run, "causes") : NULL, i, item)
    {
        has_finding |= add_finding(j, name, run, item);
    }
    json_object_foreach(json_object_get(experiments, "states"), state, item)
    {
        j->tried += tc_json_integer(item, "tried");
    }
    j->tried += tc_json_integer(run, "exit") == 1; /* the point that ended the run */
    if (json_array_size(left) < j->batch_count)
        json_array_extend(j->points, left);
    if (has_finding || j->probe->keeps_runs)
        tc_probe_render_run(j->probe->dir, name);
    else
        tc_probe_remove_run(j->probe->dir, name);
    json_decref(run);
}

static void end_run(void *self, void *owner, const struct tc_jobs_end *end)
{
    struct judging *j = self;
    if (end->exit_code > 3 && !j->scheduler.ended)
        tc_probe_fail_run(&j->scheduler, j->name, end);
    else
        read_run(j);
    j->batch_count = 0;
}

static void describe_progress(const void *self, char line[static TC_PROBE_PROGRESS_MAX])
{
    const struct judging *j = self;
    snprintf(line, TC_PROBE_PROGRESS_MAX, "the accepted variants are run on with the oracles, and %zu are left",
             json_array_size(j->points) + j->batch_count);
}

static const struct tc_probe_expectation by_oracles = {start_run, end_run, describe_progress};

int tc_map_judge_accepted(const struct tc_probe_request *probe, json_t *result)
{
    json_t *reactions = json_object_get(result, "reactions");
    struct judging j = {
        .probe = probe, .result = result, .points = json_array(), .scheduler = {.request = probe, .result = result}};
    const int64_t count = list_points(json_object_get(reactions, "cells"), j.points);
    tc_probe_schedule(&j.scheduler, &by_oracles, &j);
    j.tried = j.tried < count ? j.tried : count;
    json_decref(j.points);
    tc_json_set(reactions, "judged",
                json_pack("{s:I, s:I}", "accepted", (json_int_t)count, "tried", (json_int_t)j.tried));
    if (j.tried < count && !j.scheduler.ended) {
        json_t *notes = json_object_get(result, "notes");
        tc_probe_note(&notes,
                      "%lld of the %lld accepted variants could not be staged with one traitor, so the oracles "
                      "have not judged them",
                      (long long)(count - j.tried), (long long)count);
    }
    return j.scheduler.ended;
}
