/* Reads the runs of one build. */
#include "compare.h"
#include "find.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Whether the run was measured from its beginning to its end. */
static bool is_whole(const json_t *result)
{
    return !*tc_json_string(result, "error") && !tc_json_is(result, "verdict", "error") &&
           tc_json_integer(result, "exit") != 130;
}

static int make_room(struct tc_runs *runs, struct tc_error *err)
{
    if (!runs->dirs)
        runs->dirs = calloc(TC_SAMPLE_MAX, sizeof *runs->dirs);
    if (!runs->values)
        runs->values = calloc(tc_gauge_count, sizeof *runs->values);
    return runs->dirs && runs->values ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for the runs");
}

/* Whether the run can be counted together with the earlier ones: both are of one case and one build. */
static bool is_one_kind(const json_t *first, const json_t *result, char why[static TC_MISMATCH_MAX])
{
    static const char *const members[][2] = {{"bug", "seeded bug"}, {"program", "program"}};
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        const char *one = tc_json_string(first, members[i][0]), *other = tc_json_string(result, members[i][0]);
        snprintf(why, TC_MISMATCH_MAX, "%s: %.100s and %.100s", members[i][1], *one ? one : "none",
                 *other ? other : "none");
        if (strcmp(one, other) != 0)
            return false;
    }
    return tc_results_match(first, result, why) && tc_results_repeat(first, result, why);
}

static void swap_runs(struct tc_runs *runs, size_t i, size_t k)
{
    char dir[TC_RUN_PATH_MAX], began[sizeof *runs->began];
    const uint64_t seed = runs->seeds[i];
    memcpy(dir, runs->dirs[i], sizeof dir);
    memmove(runs->dirs[i], runs->dirs[k], sizeof dir);
    memcpy(runs->dirs[k], dir, sizeof dir);
    memcpy(began, runs->began[i], sizeof began);
    memmove(runs->began[i], runs->began[k], sizeof began);
    memcpy(runs->began[k], began, sizeof began);
    runs->seeds[i] = runs->seeds[k];
    runs->seeds[k] = seed;
    for (size_t gauge = 0; gauge < tc_gauge_count; gauge++) {
        const double value = runs->values[gauge][i];
        runs->values[gauge][i] = runs->values[gauge][k];
        runs->values[gauge][k] = value;
    }
}

/* Adds the run; takes its result. */
static int add_run(void *self, const char *dir, json_t *result, struct tc_error *err)
{
    struct tc_runs *runs = self;
    char why[TC_MISMATCH_MAX];
    int status = make_room(runs, err);
    if (status == 0 && runs->first && !is_one_kind(runs->first, result, why))
        status = tc_error_set(err, TC_EUSAGE, "%s and %s are not runs of one kind (%s): name a directory with one kind",
                              runs->dirs[0], dir, why);
    if (status < 0 || !is_whole(result) || runs->count == TC_SAMPLE_MAX) {
        runs->left_out += status == 0;
        json_decref(result);
        return status;
    }
    snprintf(runs->dirs[runs->count], sizeof *runs->dirs, "%s", dir);
    for (size_t i = 0; i < tc_gauge_count; i++) {
        bool is_bound;
        runs->values[i][runs->count] = tc_gauge_read(&tc_gauges[i], result, &is_bound);
        runs->bound |= (uint32_t)is_bound << i;
    }
    runs->seeds[runs->count] = strtoull(tc_json_string(result, "seed"), NULL, 0);
    snprintf(runs->began[runs->count], sizeof *runs->began, "%s",
             tc_json_string(json_object_get(result, "environment"), "started"));
    for (size_t i = runs->count++; i > 0 && strcmp(runs->began[i], runs->began[i - 1]) < 0; i--)
        swap_runs(runs, i, i - 1);
    if (runs->first)
        json_decref(result);
    else
        runs->first = result;
    return 0;
}

int tc_runs_add(struct tc_runs *runs, const char *dir, struct tc_error *err)
{
    json_t *result = tc_run_read(dir, err);
    return result ? add_run(runs, dir, result, err) : err->code;
}

int tc_runs_read(struct tc_runs *runs, const char *path, struct tc_error *err)
{
    const int status = tc_find_runs(path, add_run, runs, err);
    if (status == 0 && runs->count == 0)
        return tc_error_set(err, TC_ENOT_FOUND, "%s: no run in it came to its end", path);
    return status;
}

size_t tc_runs_middle(const struct tc_runs *runs)
{
    for (size_t gauge = 0; gauge < tc_gauge_count; gauge++) {
        const double *values = runs->values[gauge];
        for (size_t i = 0; i < runs->count; i++) {
            size_t lower = 0, equal = 0;
            for (size_t j = 0; j < runs->count; j++) {
                lower += values[j] < values[i];
                equal += values[j] == values[i];
            }
            if (equal > 0 && lower <= runs->count / 2 && runs->count / 2 < lower + equal)
                return i;
        }
    }
    return 0;
}

void tc_runs_free(struct tc_runs *runs)
{
    json_decref(runs->first);
    free(runs->dirs);
    free(runs->values);
    *runs = (struct tc_runs){0};
}

void tc_runs_match_seeds(struct tc_runs *a, struct tc_runs *b)
{
    size_t count = 0;
    for (size_t i = 0; i < b->count; i++) {
        size_t other = a->count; /* the newest with this seed */
        for (size_t k = count; k < a->count; k++)
            if (a->seeds[k] == b->seeds[i] && (other == a->count || strcmp(a->began[k], a->began[other]) >= 0))
                other = k;
        if (other == a->count)
            continue;
        swap_runs(a, count, other);
        swap_runs(b, count++, i);
    }
    a->count = b->count = count;
}

/* ---- runs of many kinds ---- */

static int add_to_archive(void *self, const char *dir, json_t *result, struct tc_error *err)
{
    struct tc_archive *archive = self;
    char why[TC_MISMATCH_MAX];
    size_t i = 0;
    while (i < archive->count && !is_one_kind(archive->kinds[i].first, result, why))
        i++;
    if (i == archive->count) {
        struct tc_runs *kinds = is_whole(result) ? realloc(archive->kinds, (i + 1) * sizeof *kinds) : NULL;
        if (!kinds) {
            const bool is_left_out = !is_whole(result);
            json_decref(result);
            return is_left_out ? 0 : tc_error_set(err, TC_EMEMORY, "no memory for the runs");
        }
        archive->kinds = kinds;
        archive->kinds[archive->count++] = (struct tc_runs){0};
    }
    return add_run(&archive->kinds[i], dir, result, err);
}

int tc_archive_read(struct tc_archive *archive, const char *path, struct tc_error *err)
{
    return tc_find_runs(path, add_to_archive, archive, err);
}

void tc_archive_free(struct tc_archive *archive)
{
    for (size_t i = 0; i < archive->count; i++)
        tc_runs_free(&archive->kinds[i]);
    free(archive->kinds);
    *archive = (struct tc_archive){0};
}
