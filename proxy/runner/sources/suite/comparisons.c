/* Compares the runs of a gate with those of another build. Each comparison is one batch, which reads the directories of
 * these runs, so all of them are on one track.
 *
 * Timings are compared with a program whose live runs have taken turns with this build's; tests/bench/tools.md has the
 * method and its error rates. Stored runs are compared by what no machine changes. Simulated ones are compared seed by
 * seed. The others need a difference beyond chance, because another build or date orders their threads differently. */
#include "suite.h"

#include "reports/compare/compare.h"
#include "reports/out.h"
#include "reports/words.h"

#include <stdio.h>

#define LISTED_MAX (TC_DIFFERENCES_MAX / TC_GAUGES_MAX)

/* A case in the worker, which need not free it. */
struct compared {
    const json_t *hint; /* see describe_case */
    json_t *result;     /* that the case gets */
    struct tc_runs runs[TC_BUILDS];
};

struct work {
    const struct tc_job *job;
    const char *kind;
    bool is_baseline;
    struct tc_archive archive;
    /* The comparisons in which chance has a part, and their cases. They are judged together. */
    struct tc_comparison list[LISTED_MAX + 1];
    struct compared *listed[LISTED_MAX + 1];
    size_t list_count;
    size_t compared_count;
    struct tc_buf left_out, worse; /* cases, for the verdict of the baseline */
};

static json_t *add_outcome(json_t *result, const char *kind, int exit_code, const char *text)
{
    json_t *outcome = json_pack("{si ss}", "exit", exit_code, "finding", kind);
    tc_outcome_set_status(outcome, exit_code == 2 ? 0 : exit_code, text);
    if (exit_code == 2)
        tc_json_set(outcome, "thresholds", json_pack("[{ss so}]", "finding", kind, "text", tc_json_text(text)));
    return json_array_append_new(tc_outcome_open(result, "outcomes", json_array), outcome) == 0 ? outcome : NULL;
}

static void describe_worse(const struct tc_comparison *c, struct tc_buf *out)
{
    for (size_t i = 0; i < c->count; i++) {
        const struct tc_difference *one = &c->list[i];
        char change[32];
        if (!one->is_worse)
            continue;
        tc_compare_change(one, c->gauges[i]->unit, change);
        tc_buf_add(out, out->len > 0 ? "; " : "");
        tc_words_add(out, tc_words_protocol(c->a->first), c->gauges[i]->title);
        tc_buf_format(out, " %s: ", change);
        tc_buf_value(out, tc_sample_median(one->b), c->gauges[i]->unit);
        tc_buf_add(out, " instead of ");
        tc_buf_value(out, tc_sample_median(one->a), c->gauges[i]->unit);
    }
}

/* What is worse counts as a missed threshold. The page is OUT/compare-CASE/TIME-SEED/report.html. */
static int report_case(struct work *w, struct compared *one, const struct tc_comparison *c, struct tc_error *err)
{
    char safe[TC_NAME_MAX], dir[2 * TC_RUN_PATH_MAX];
    const char *name = tc_json_string(one->hint, "name");
    TC_AUTO(tc_buf) worse = {0}, sum = {0}, bound = {0};
    describe_worse(c, &worse);
    tc_compare_sum_up(c, &sum);
    tc_compare_list_bound(c, &bound);
    w->compared_count++;
    if (w->is_baseline && bound.len > 0)
        tc_outcome_remark(one->result, TC_REMARK_UNCOMPARED, "speed", "with the baseline: %s", tc_buf_get(&bound));
    if (w->is_baseline && worse.len == 0)
        return 0;
    tc_out_safe_name(name, safe, sizeof safe);
    (void)snprintf(dir, sizeof dir, "%s/compare-%s/%s", w->job->out_dir, safe, basename(w->job->dir));
    if (tc_files_claim(dir, err) < 0 || tc_compare_page(c, dir, err) < 0)
        return err->code;
    if (worse.len == 0 && c->can_tell) {
        tc_outcome_note(one->result, "%s: %s %s/report.html", name, tc_buf_get(&sum), dir);
        return 0;
    }
    json_t *outcome = add_outcome(one->result, w->kind, worse.len > 0 ? 2 : 3, tc_buf_get(worse.len ? &worse : &sum));
    tc_json_set_text(outcome, "page", dir + strlen(w->job->out_dir));
    if (worse.len > 0 && !tc_json_has(json_object_get(one->hint, "quarantine"), w->kind))
        tc_buf_format(&w->worse, "%s%s", w->worse.len > 0 ? ", " : "worse in ", name);
    return 0;
}

/* ---- timings ---- */

static void list_timings(struct work *w, struct compared *one)
{
    const char *const names[2] = {tc_json_string(w->job->spec, "against"), "this build"};
    struct tc_runs *own = &one->runs[TC_BUILD_OWN], *base = &one->runs[TC_BUILD_BASE];
    struct tc_error why = {0};
    if (own->count > 0 && base->count > 0)
        tc_runs_match_seeds(base, own); /* a round has two seeds */
    if (tc_json_true(one->hint, "is_identical")) {
        tc_error_set(&why, TC_EUSAGE,
                     "%s is identical to the program of this build, byte for byte: there is nothing to compare",
                     *names);
    } else if (base->count == 0 && tc_json_has(one->hint, "why")) {
        tc_error_set(&why, TC_EUSAGE, "no run of %s passed: %s", *names, tc_json_string(one->hint, "why"));
    } else if (tc_compare(&w->list[w->list_count], base, own, names, TC_COMPARE_TURNS, &why) == 0) {
        w->list_count++;
        return;
    }
    add_outcome(one->result, w->kind, 3, why.text);
}

/* ---- the baseline ---- */

static void leave_out(struct work *w, struct compared *one, const char *why)
{
    tc_buf_format(&w->left_out, "%s%s (%s)", w->left_out.len > 0 ? ", " : "", tc_json_string(one->hint, "name"), why);
    tc_outcome_remark(one->result, TC_REMARK_UNCOMPARED, TC_GATE_BASELINE, "with the baseline: %s", why);
}

/* NULL if no stored runs can be compared with this result; `why` is then the reason. Runs of seeded bugs are no measure
 * of correct replicas. */
static struct tc_runs *find_stored(const struct tc_archive *archive, const json_t *result,
                                   char why[static TC_MISMATCH_MAX])
{
    char other[TC_MISMATCH_MAX];
    (void)snprintf(why, TC_MISMATCH_MAX, "%s", result ? "no stored run" : "no run has a result");
    for (size_t i = 0; result && i < archive->count; i++) {
        const json_t *first = archive->kinds[i].first;
        const char *bug = tc_json_string(first, "bug");
        const bool is_plain = (!*bug || tc_json_is(result, "bug", bug)) && !*tc_json_string(first, "program");
        if (is_plain && tc_results_repeat(first, result, other) && tc_results_match(first, result, why))
            return &archive->kinds[i];
    }
    return NULL;
}

static int list_stored(struct work *w, struct compared *one, struct tc_error *err)
{
    const char *const names[2] = {tc_json_string(w->job->spec, "baseline"), "this build"};
    char why[TC_MISMATCH_MAX];
    struct tc_runs *own = &one->runs[TC_BUILD_OWN],
                   *stored = find_stored(&w->archive, own->count ? own->first : NULL, why);
    struct tc_comparison *c = &w->list[w->list_count];
    const struct tc_world *world = tc_world_of(tc_json_string(own->first, "world"));
    if (stored && world->can_repeat)
        tc_runs_match_seeds(stored, own);
    if (!stored || own->count == 0) {
        leave_out(w, one, stored ? "stored runs have other seeds" : why);
    } else if (w->list_count == LISTED_MAX) {
        leave_out(w, one, "too many cases with real processes");
    } else if (tc_compare(c, stored, own, names, TC_COMPARE_STORED, NULL) < 0) {
        leave_out(w, one, "no values that both have");
    } else if (tc_compare_is_exact(world)) {
        tc_compare_find_simulated(c);
        return report_case(w, one, c, err);
    } else {
        w->list_count++;
    }
    return 0;
}

/* The baseline's own case says what was compared. */
static json_t *sum_up(const struct work *w, bool lacks_runs)
{
    json_t *result = json_object();
    if (w->worse.len > 0) {
        add_outcome(result, w->kind, 2, tc_buf_get(&w->worse));
    } else if (w->compared_count == 0 || lacks_runs) {
        add_outcome(result, w->kind, 3, tc_buf_get(&w->left_out));
    } else {
        tc_outcome_note(result, TC_GATE_BASELINE ": %zu case%s compared%s%s", w->compared_count,
                        w->compared_count == 1 ? "" : "s", w->left_out.len > 0 ? "; not compared: " : "",
                        tc_buf_get(&w->left_out));
    }
    return result;
}

/* ---- the batch ---- */

static int list_case(struct work *w, const json_t *hint, json_t *result, struct tc_error *err)
{
    struct compared *one = w->listed[w->list_count] = calloc(1, sizeof *one);
    if (!one)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    one->hint = hint;
    one->result = result;
    for (enum tc_build build = TC_BUILD_OWN; build < TC_BUILDS; build++)
        TC_JSON_EACH (dir, json_array_get(json_object_get(hint, "dirs"), build))
            if (tc_runs_add(&one->runs[build], json_string_value(dir), err) < 0)
                return err->code;
    if (w->is_baseline)
        return list_stored(w, one, err);
    list_timings(w, one);
    return 0; /* NOLINT(clang-analyzer-unix.Malloc): see struct compared */
}

/* The outcome has a result for each case, by its name. */
static json_t *compare_cases(const struct tc_job *job, struct tc_error *err)
{
    static struct work w;
    json_auto_t *results = json_object();
    bool lacks_runs = false;
    w.job = job;
    w.kind = json_string_value(job->tests);
    w.is_baseline = strcmp(w.kind, TC_GATE_BASELINE) == 0;
    if (w.is_baseline && tc_archive_read(&w.archive, tc_json_string(job->spec, "baseline"), err) < 0)
        return NULL;
    TC_JSON_EACH (hint, job->hints)
        if (list_case(&w, hint, tc_outcome_open(results, tc_json_string(hint, "name"), json_object), err) < 0)
            return NULL;
    int status = tc_compare_find(w.list, w.list_count, err);
    for (size_t i = 0; status == 0 && i < w.list_count; i++) {
        const struct tc_comparison *c = &w.list[i];
        char why[TC_MISMATCH_MAX];
        (void)snprintf(why, sizeof why, "%zu stored and %zu new %s runs, %zu of each are needed", c->a->count,
                       c->b->count, tc_world_label(tc_json_string(c->b->first, "world")), c->runs_needed);
        lacks_runs |= !c->can_tell;
        if (w.is_baseline && !c->can_tell)
            leave_out(&w, w.listed[i], why);
        else
            status = report_case(&w, w.listed[i], c, err);
    }
    if (w.is_baseline)
        tc_json_set(results, TC_GATE_BASELINE, sum_up(&w, lacks_runs));
    return status < 0 ? NULL : json_pack("{sO}", "cases", results);
}

/* Comparisons that were not made are no passes. `page` leads from OUT, which is two levels above the gate. */
static void take_comparison(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    const struct tc_gate *gate = campaign->state;
    TC_JSON_EACH (c, end->state == TC_BATCH_ELSEWHERE ? NULL : gate->cases) {
        json_t *result = json_object_get(json_object_get(end->outcome, "cases"), tc_json_string(c, "name"));
        TC_JSON_EACH (outcome, json_object_get(result, "outcomes"))
            if (tc_json_has(outcome, "page"))
                tc_json_set(outcome, "directory",
                            json_sprintf("%s/../..%s", end->dir, tc_json_string(outcome, "page")));
        if (result)
            json_array_append(json_object_get(c, "plan"), result);
        else if (tc_json_is(c, "compares", json_string_value(end->tests)))
            json_array_append_new(json_object_get(c, "plan"), json_pack("{s[o]}", "outcomes", tc_outcome_take(end, 0)));
    }
}

/* `dirs` has the runs of each build. The timings of a run that failed on the other build would prove nothing. */
static json_t *describe_case(const json_t *c)
{
    json_t *hint = json_pack("{s[[][]]}", "dirs");
    tc_json_share(hint, c, "name is_identical quarantine");
    TC_JSON_EACH (unit, json_object_get(c, "plan")) {
        const json_t *outcome = json_array_get(json_object_get(unit, "outcomes"), 0);
        const bool is_other = tc_json_true(unit, "other");
        if (is_other && tc_json_integer(outcome, "exit") != 0)
            tc_json_set_text(hint, "why", tc_json_string(outcome, tc_json_has(outcome, "text") ? "text" : "status"));
        else if (!tc_json_true(unit, "is_retried"))
            json_array_append(json_array_get(json_object_get(hint, "dirs"), is_other),
                              json_object_get(outcome, "directory"));
    }
    return hint;
}

static bool add_comparison(struct tc_gate *gate, const char *kind)
{
    if (!tc_json_find(gate->cases, "compares", kind))
        return false;
    json_t *hints = json_array();
    TC_JSON_EACH (c, gate->cases)
        if (tc_json_has(c, "track") && (strcmp(kind, TC_GATE_BASELINE) == 0 || tc_json_is(c, "compares", kind)))
            json_array_append_new(hints, describe_case(c));
    tc_campaign_add(gate->campaign, &(struct tc_test_batch){.name = "comparison",
                                                            .tests = json_string(kind),
                                                            .hints = hints,
                                                            .work = compare_cases,
                                                            .take = take_comparison,
                                                            .track = TC_GATE_COMPARED});
    return true;
}

bool tc_gate_compare(struct tc_gate *gate)
{
    const bool has_timings = add_comparison(gate, TC_GATE_TIMINGS);
    return add_comparison(gate, TC_GATE_BASELINE) || has_timings;
}
