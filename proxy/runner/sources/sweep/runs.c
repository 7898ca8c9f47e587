/* The source of a sweep. A test is one point with one seed: a single run, or a bisection, in which each run follows
 * from the one before. Its spec has the `words` that all runs share, the `sets` of each point, and the `result` with
 * points that have no runs yet. reference/manual/keys/result.md describes the sweep's directory. */
#include "sweep.h"
#include "verdict.h"

#include "proxy/base/files/files.h"
#include "reports/index/entry.h"
#include "reports/page/report.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEPT_MAX     16                /* directories of runs that fail the sweep; as many of other marked runs */
#define MEASURES_MAX ((size_t)1 << 20) /* bytes */

struct test {
    uint32_t point, nth_seed;
    /* Of a bisection: the candidate under way; the largest that held, if `best` is set; the least that did not. */
    uint64_t step, low, high;
    json_t *best, *worst, *trials; /* the run at `low`; the one that fails the sweep most; all */
};

struct sweep {
    json_t *result;
    struct tc_sweep_bisection bisection; /* without a name: there is none */
    struct test *tests;
    uint32_t test_count, kept[2];
    struct tc_error ending; /* why a run is missing */
};

/* ---- in a worker ---- */

/* Why a run has no verdict. One that had begun may have a finding, too. */
static json_t *explain_error(const struct tc_job_run *run)
{
    const char *recorded = tc_json_string(run->result, "error");
    struct tc_buf text = {0};
    if (tc_json_is(run->result, "verdict", "violated"))
        tc_buf_format(&text, "%s. ", tc_json_string(run->result, "sentence"));
    tc_buf_add(&text, *recorded ? recorded : run->error);
    return tc_json_take_text(&text);
}

static json_t *label_measures(const json_t *spec, const json_t *values)
{
    const json_t *labels = json_object_get(spec, "labels");
    json_t *measures = json_object();
    for (size_t i = 0; i < json_array_size(labels); i++)
        json_object_set(measures, json_string_value(json_array_get(labels, i)), json_array_get(values, i));
    return measures;
}

/* The outcome has the `run` as the result shows it, and what it found of the bisection's `conditions`. Most runs are
 * only needed for these values, so one that holds loses its directory at once. */
static json_t *make_run(const struct tc_job *job, struct tc_error *err)
{
    char dir[TC_SUBPATH_MAX];
    struct tc_job_run made;
    json_t *words = json_copy(json_object_get(job->spec, "words"));
    json_array_extend(words, json_object_get(job->tests, "words"));
    tc_argv_add(words, "--quiet", NULL);
    tc_argv_add(words, "--no-report", NULL);
    tc_argv_add(words, "--drop-logs", NULL);
    (void)snprintf(dir, sizeof dir, "%s/runs/%" PRId64, job->dir, tc_json_integer(job->tests, "number"));
    tc_job_run(job, words, dir, &made);
    const bool is_judged = made.exit_code <= TC_STATUS_INCONCLUSIVE && made.result;
    const json_t *entry = is_judged ? tc_index_entry(made.result) : NULL;
    const json_t *file = is_judged ? tc_json_load(dir, TC_MEASURES_FILE, MEASURES_MAX, &(struct tc_error){0}) : NULL;
    const int exit_code =
        is_judged || made.exit_code > TC_STATUS_INCONCLUSIVE ? made.exit_code : tc_error_exit(TC_EINTERNAL);
    json_t *run =
        json_pack("{s:s, s:i, s:o, s:o}", "verdict", entry ? tc_json_string(entry, "verdict") : "error", "exit",
                  exit_code, "text", entry ? tc_json_text(tc_json_string(entry, "text")) : explain_error(&made),
                  "measures", label_measures(job->spec, json_object_get(file, "measures")));
    tc_sweep_keep_notes(made.result, run);
    const bool is_cut = exit_code == tc_error_exit(TC_EINTERRUPTED) || (tc_job_is_stopped() && !is_judged);
    if (is_cut || (tc_json_is(run, "verdict", "holds") && !tc_json_true(job->spec, "keeps_all")))
        (void)tc_files_remove(dir, NULL);
    if (is_cut) {
        tc_error_set(err, TC_EINTERRUPTED, "interrupted");
        return NULL;
    }
    return json_pack("{s:o, s:O*, s:b}", "run", run, "conditions", json_object_get(file, "holds"), "has_begun",
                     tc_json_integer(made.result, "duration_ns") > 0);
}

/* ---- planning ---- */

static void take_run(struct tc_campaign *campaign, const struct tc_batch_end *end);

static uint64_t get_seed(const struct tc_campaign *campaign, const struct test *test)
{
    return strtoull(tc_json_string(campaign->spec, "seed"), NULL, 0) + test->nth_seed;
}

static json_t *get_point(const struct sweep *s, const struct test *test)
{
    return json_array_get(json_object_get(s->result, "points"), test->point);
}

/* The points are dealt out to the shards in turn. */
static void add_run(struct tc_campaign *campaign, struct test *test)
{
    const struct sweep *s = campaign->state;
    const json_t *sets = json_array_get(json_object_get(campaign->spec, "sets"), test->point);
    char set[TC_SWEEP_SET_SIZE], seed[24], name[TC_SHELL_LINE_MAX] = "";
    json_t *words = json_array();
    for (size_t i = 0; i < json_array_size(sets); i++)
        tc_argv_add(words, "--set", json_string_value(json_array_get(sets, i)));
    if (s->bisection.name[0]) {
        tc_sweep_format_candidate(&s->bisection, test->step, set);
        tc_argv_add(words, "--set", set);
    }
    (void)snprintf(seed, sizeof seed, "%" PRIu64, get_seed(campaign, test));
    tc_argv_add(words, "--seed", seed);
    for (size_t i = 0; i < json_array_size(words); i++)
        tc_shell_add(name, sizeof name, json_string_value(json_array_get(words, i)));
    const size_t number = 1 + (size_t)(test - s->tests) + json_array_size(test->trials) * s->test_count;
    tc_campaign_add(campaign,
                    &(struct tc_test_batch){
                        .name = name,
                        .tests = json_pack("{s:o, s:I}", "words", words, "number", (json_int_t)number),
                        .work = make_run,
                        .take = take_run,
                        .owner = test,
                        .need = tc_json_true(campaign->spec, "is_alone") ? TC_BATCH_NEEDS_MACHINE : TC_BATCH_NEEDS_CORE,
                        .rank = test - s->tests,
                        .track = "points",
                        .turn = test->point});
}

static void finish_test(const struct sweep *s, const struct test *test, json_t *run)
{
    json_array_set(json_object_get(get_point(s, test), "runs"), test->nth_seed, run);
}

/* ---- bisections ---- */

/* `found`: "between", "most" (the whole range holds), "none" or "unknown". The verdict is that of the worst run that
 * fails the sweep, else that of the run at the largest value, else that of `last`. */
static void finish_bisection(const struct tc_campaign *campaign, const struct test *test, json_t *last,
                             const char *found)
{
    const struct sweep *s = campaign->state;
    const bool has_value = test->best && strcmp(found, "unknown") != 0;
    json_auto_t *run = json_copy(test->worst ? test->worst : has_value ? test->best : last);
    json_t *measures = has_value ? json_copy(json_object_get(test->best, "measures")) : json_object();
    bool is_bound = false;
    for (size_t i = 0; i < json_array_size(test->trials); i++)
        is_bound |= tc_json_true(json_array_get(test->trials, i), "processor_bound");
    json_t *value = has_value ? json_real(tc_sweep_candidate(&s->bisection, test->low)) : json_null();
    tc_json_set(measures, TC_SWEEP_LARGEST,
                json_pack("{s:o, s:b, s:s}", "value", value, "processor_bound", is_bound, "found", found));
    tc_json_set(run, "measures", measures);
    json_object_set(run, "trials", test->trials);
    if (!has_value && !tc_json_true(run, "fails")) { /* the question has no answer */
        const json_t *allowed = json_array_get(json_object_get(campaign->spec, "allowed"), TC_STATUS_INCONCLUSIVE);
        tc_json_set(run, "verdict", json_string("inconclusive"));
        tc_json_set(run, "exit", json_integer(TC_STATUS_INCONCLUSIVE));
        tc_json_set(run, "fails", json_boolean(!json_is_true(allowed)));
        tc_json_set(run, "text",
                    json_string(strcmp(found, "none") == 0
                                    ? "the condition does not hold even at the least value"
                                    : "at the least value, a metric of the condition has no data"));
    }
    finish_test(s, test, run);
}

static bool has_conditions(const struct sweep *s)
{
    return json_array_size(json_object_get(json_object_get(s->result, "bisect"), "holds")) > 0;
}

/* Tries the least value, then the greatest, then halves. As with a threshold, a metric without data does not hold. */
static void continue_bisection(struct tc_campaign *campaign, struct test *test, json_t *run, const json_t *conditions)
{
    const struct sweep *s = campaign->state;
    const struct tc_sweep_bisection *b = &s->bisection;
    const int64_t code = tc_json_integer(run, "exit");
    bool holds = has_conditions(s) ? json_array_size(conditions) > 0 : code == 0, has_data = true, is_bound = false;
    for (size_t i = 0; i < json_array_size(conditions); i++) {
        holds &= tc_json_true(json_array_get(conditions, i), "met");
        has_data &= tc_json_has(json_array_get(conditions, i), "value");
        is_bound |= tc_json_true(json_array_get(conditions, i), "processor_bound");
    }
    json_array_append_new(test->trials,
                          json_pack("{s:f, s:b, s:b, s:O, s:O*}", "value", tc_sweep_candidate(b, test->step), "holds",
                                    holds, "processor_bound", is_bound, "verdict", json_object_get(run, "verdict"),
                                    "run", json_object_get(run, "run")));
    if (tc_json_true(run, "fails") && (!test->worst || tc_sweep_is_worse(run, test->worst))) {
        json_decref(test->worst);
        test->worst = json_incref(run);
    }
    if (holds) {
        test->low = test->step;
        json_decref(test->best);
        test->best = json_incref(run);
    } else {
        test->high = test->step;
    }
    if (code > TC_STATUS_INCONCLUSIVE || (!test->best && !has_data)) {
        finish_bisection(campaign, test, run, "unknown");
    } else if (!test->best || test->low == b->steps) {
        finish_bisection(campaign, test, run, test->best ? "most" : "none");
    } else if (test->step > 0 && test->high - test->low == 1) {
        finish_bisection(campaign, test, run, "between");
    } else {
        test->step = test->step == 0 ? b->steps : test->low + (test->high - test->low) / 2;
        add_run(campaign, test);
    }
}

/* ---- outcomes ---- */

/* Makes the run's page, or removes its directory. A merge leaves the shards' runs to their own pages. */
static void keep_or_remove(const struct tc_campaign *campaign, json_t *number, json_t *run)
{
    struct sweep *s = campaign->state;
    char dir[TC_SUBPATH_MAX];
    const bool keeps_all = tc_json_true(campaign->spec, "keeps_all");
    if (!keeps_all && tc_json_is(run, "verdict", "holds"))
        return;
    (void)snprintf(dir, sizeof dir, "%s/runs/%" JSON_INTEGER_FORMAT, campaign->dir, json_integer_value(number));
    if (!keeps_all && s->kept[tc_json_true(run, "fails")]++ >= KEPT_MAX)
        (void)tc_files_remove(dir, NULL);
    else if (tc_report_render(dir, &(struct tc_error){0}) == 0)
        json_object_set(run, "run", number);
}

/* The entry of the run in the result. */
static json_t *describe_run(const struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    const struct sweep *s = campaign->state;
    char repeat[TC_SHELL_LINE_MAX];
    json_t *run = json_copy(json_object_get(end->outcome, "run"));
    if (!run)
        run = json_pack("{s:s, s:i, s:o, s:{}}", "verdict", "error", "exit", tc_error_exit(TC_EINTERNAL), "text",
                        tc_json_text(end->error.text), "measures");
    json_auto_t *words = json_copy(json_object_get(campaign->spec, "words"));
    json_array_extend(words, json_object_get(end->tests, "words"));
    tc_argv_write(words, repeat, sizeof repeat);
    const int64_t code = tc_json_integer(run, "exit");
    const bool is_sought = s->bisection.name[0] && !has_conditions(s) && code <= TC_STATUS_INCONCLUSIVE;
    const bool is_allowed = json_is_true(json_array_get(json_object_get(campaign->spec, "allowed"), (size_t)code));
    tc_json_set(run, "seed", json_sprintf("0x%08" PRIx64, get_seed(campaign, end->owner)));
    tc_json_set(run, "fails", json_boolean(code != 0 && !is_allowed && !is_sought));
    tc_json_set(run, "repeat", tc_json_text(repeat));
    keep_or_remove(campaign, json_object_get(end->tests, "number"), run);
    return run;
}

static void take_run(struct tc_campaign *campaign, const struct tc_batch_end *end)
{
    struct sweep *s = campaign->state;
    struct test *test = end->owner;
    if (end->state == TC_BATCH_ELSEWHERE) {
        json_array_clear(json_object_get(get_point(s, test), "runs"));
        return;
    }
    if (end->state == TC_BATCH_NOT_RUN) {
        s->ending = s->ending.code ? s->ending : end->error;
        if (test->worst)
            finish_bisection(campaign, test, test->worst, "unknown");
        return;
    }
    json_auto_t *run = describe_run(campaign, end);
    if (tc_json_integer(run, "exit") == tc_error_exit(TC_EUSAGE) && !tc_json_true(end->outcome, "has_begun")) {
        if (!s->ending.code)
            tc_error_set(&s->ending, TC_EUSAGE, "%s\n  in: %s", tc_json_string(run, "text"),
                         tc_json_string(run, "repeat"));
        tc_campaign_stop(campaign, "a run was refused");
    } else if (s->bisection.name[0]) {
        continue_bisection(campaign, test, run, json_object_get(end->outcome, "conditions"));
    } else {
        finish_test(s, test, run);
    }
}

/* ---- the source ---- */

static json_t *conclude_sweep(const struct tc_campaign *campaign)
{
    struct sweep *s = campaign->state;
    json_t *points = json_object_get(s->result, "points");
    for (size_t i = json_array_size(points); i-- > 0;)
        if (json_array_size(json_object_get(json_array_get(points, i), "runs")) == 0)
            json_array_remove(points, i);
    if (!s->ending.code && tc_campaign_get_lost(campaign))
        tc_error_set(&s->ending, TC_EPOINTLESS, "%s", tc_campaign_get_lost(campaign));
    tc_json_set(s->result, "error", tc_json_text(s->ending.code == TC_EINTERRUPTED ? "interrupted" : s->ending.text));
    (void)tc_sweep_judge(s->result, tc_error_exit(s->ending.code));
    return json_incref(s->result);
}

static json_t *advance_sweep(struct tc_campaign *campaign)
{
    struct sweep *s = campaign->state;
    if (s->result)
        return conclude_sweep(campaign);
    s->result = json_deep_copy(json_object_get(campaign->spec, "result"));
    tc_sweep_read_bisection(json_object_get(s->result, "bisect"), &s->bisection);
    const uint64_t seeds = (uint64_t)tc_json_integer(s->result, "seeds");
    const uint64_t count = json_array_size(json_object_get(s->result, "points")) * seeds;
    s->tests = seeds <= TC_SWEEP_SEEDS_MAX && count <= TC_SWEEP_RUNS_MAX ? calloc(count + 1, sizeof *s->tests) : NULL;
    s->test_count = s->tests ? (uint32_t)count : 0;
    for (uint32_t i = 0; i < s->test_count; i++) {
        s->tests[i] =
            (struct test){.point = (uint32_t)(i / seeds), .nth_seed = (uint32_t)(i % seeds), .trials = json_array()};
        add_run(campaign, &s->tests[i]);
    }
    return NULL;
}

static void release_sweep(struct tc_campaign *campaign)
{
    struct sweep *s = campaign->state;
    for (uint32_t i = 0; i < s->test_count; i++) {
        json_decref(s->tests[i].best);
        json_decref(s->tests[i].worst);
        json_decref(s->tests[i].trials);
    }
    free(s->tests);
    json_decref(s->result);
}

const struct tc_test_source tc_sweep_source = {
    .name = "points", .state_size = sizeof(struct sweep), .advance = advance_sweep, .release = release_sweep};
