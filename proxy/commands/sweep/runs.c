/* The runs of a sweep. A task is one point with one seed: a single run, or the runs of a bisection.
 *
 * Reference replicas and models are simulated, and other programs run in virtual time by default. Such
 * runs execute in parallel. Live runs execute one after another, and so do runs that share the port of --metrics.
 *
 * reference/manual/formats.md describes the sweep's directory. */
#include "sweep.h"

#include "injectors/process/process.h"
#include "lua/host/config/overrides.h"
#include "reports/index/entry.h"
#include "reports/page/report.h"
#include "reports/result_read.h"
#include "reports/screen.h"
#include "verdict.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define KEPT_MAX     16                /* directories of runs that fail the sweep; as many of other marked runs */
#define MEASURES_MAX ((size_t)1 << 20) /* bytes */
#define EXIT_USAGE   64
#define EXIT_ERROR   70
#define INTERRUPTED  130

/* A job of the pool. A bisection starts it again for each run. */
struct task {
    bool is_running;
    uint32_t index;  /* point * seeds + number of the seed */
    uint32_t number; /* of the run under way, which names its directory */
    char repeat[TC_SHELL_LINE_MAX];
    bool has_begun; /* the last run was not refused at once, so other points may do better */
    /* Of a bisection: the candidate under way; the largest that held, if `best` is set; the least that did not. */
    uint64_t step, low, high;
    json_t *best, *worst, *trials; /* the run at `low`; the one that fails the sweep most; all. Owned */
};

struct sweep {
    const struct tc_sweep_request *request;
    const struct tc_sweep_plan *plan;
    json_t *result;
    struct tc_jobs *pool;
    uint32_t begun, done, runs, kept[2];
    int status; /* the first error: no run starts after it */
    struct tc_error *err;
};

/* Ends the runs under way. s->err has the reason. */
static void stop_sweep(struct sweep *s, int status)
{
    s->status = status;
    tc_jobs_stop(s->pool);
}

static void start_run(struct sweep *s, struct task *task)
{
    const struct tc_sweep_plan *plan = s->plan;
    const char *words[TC_SWEEP_WORDS_MAX + 2 * TC_SWEEP_VARIABLES_MAX + 16];
    char sets[TC_SWEEP_VARIABLES_MAX + 1][TC_SWEEP_SET_SIZE], seed[24], dir[TC_SUBPATH_MAX];
    size_t count = s->request->word_count;
    memcpy(words, s->request->words, count * sizeof *words);
    for (uint32_t i = 0; i < plan->variable_count + (plan->bisection.name[0] != '\0'); i++) {
        if (i < plan->variable_count)
            tc_sweep_format_set(plan, task->index / plan->seeds, i, sets[i]);
        else
            snprintf(sets[i], sizeof sets[i], "%s=%.12g%s", plan->bisection.name,
                     tc_sweep_candidate(&plan->bisection, task->step), plan->bisection.is_time ? "s" : "");
        words[count++] = "--set";
        words[count++] = sets[i];
    }
    snprintf(seed, sizeof seed, "%" PRIu64, s->request->first_seed + task->index % plan->seeds);
    words[count++] = "--seed";
    words[count++] = seed;
    tc_overrides_show_command(words, s->request->word_count, task->repeat);
    for (size_t i = s->request->word_count; i < count; i++) /* the varied values name the points of the sweep */
        tc_shell_add(task->repeat, sizeof task->repeat, words[i]);
    task->number = ++s->runs;
    snprintf(dir, sizeof dir, "%s/runs/%u", s->request->dir, task->number);
    const char *const more[] = {"--run-dir", dir, "--color", "never", "--quiet", "--no-report", "--drop-logs", NULL};
    memcpy(words + count, more, sizeof more);
    task->is_running = tc_jobs_spawn(s->pool, task, s->request->program, words, s->err) == 0;
    if (!task->is_running)
        stop_sweep(s, TC_EIO);
}

/* ---- the end of a run ---- */

/* Makes the run's page, or removes its directory: most runs of a sweep are only needed for their values. */
static void keep_or_remove(struct sweep *s, const struct task *task, const char *dir, bool has_result, json_t *run)
{
    const bool is_marked = !tc_json_is(run, "verdict", "holds");
    struct tc_error ignored = {0};
    if (!s->request->keeps_all && (!is_marked || s->kept[tc_json_true(run, "fails")]++ >= KEPT_MAX))
        (void)tc_files_remove(dir, NULL);
    else if (has_result && tc_report_render(dir, &ignored) == 0)
        tc_json_set(run, "run", json_integer(task->number));
}

/* Why a run has no verdict. One that had begun may have a finding, too. */
static json_t *explain_error(const json_t *result, const char *output)
{
    const char *error = *tc_json_string(result, "error") ? tc_json_string(result, "error") : output;
    struct tc_buf text = {0};
    if (tc_json_is(result, "verdict", "violated"))
        tc_buf_format(&text, "%s. ", tc_json_string(result, "sentence"));
    tc_buf_add(&text, error);
    return tc_json_take_text(&text);
}

/* The entry of a run that has ended. `conditions` gets what it found of the bisection's; the caller releases both. */
static json_t *read_run(struct sweep *s, const struct tc_jobs_end *end, json_t **conditions)
{
    struct task *task = end->job;
    const struct tc_sweep_plan *plan = s->plan;
    struct tc_error ignored = {0};
    char dir[TC_SUBPATH_MAX];
    const char *error = end->error;
    const int code = end->exit_code;
    const bool is_judged = code <= 3, is_sought = plan->bisection.name[0] && plan->condition_count == 0;
    snprintf(dir, sizeof dir, "%s/runs/%u", s->request->dir, task->number);
    json_t *result = tc_result_read(dir, &ignored), *entry = result ? tc_index_entry(result) : NULL;
    json_auto_t *file = is_judged ? tc_json_load(dir, TC_MEASURES_FILE, MEASURES_MAX, &ignored) : NULL;
    json_t *measures = json_object();
    for (uint32_t i = 0; i < plan->measure_count; i++)
        json_object_set(measures, plan->measures[i].label, json_array_get(json_object_get(file, "measures"), i));
    json_t *run =
        json_pack("{s:o, s:o, s:i, s:b, s:o, s:o, s:o}", "seed",
                  json_sprintf("0x%08" PRIx64, s->request->first_seed + task->index % plan->seeds), "verdict",
                  tc_json_text(is_judged && entry ? tc_json_string(entry, "verdict") : "error"), "exit", code, "fails",
                  code != 0 && !(is_judged && (plan->is_allowed[code] || is_sought)), "text",
                  is_judged || !*error ? tc_json_text(tc_json_string(entry, "text")) : explain_error(result, error),
                  "repeat", tc_json_text(task->repeat), "measures", measures);
    tc_sweep_keep_notes(result, run);
    task->has_begun = tc_json_integer(result, "duration_ns") > 0;
    *conditions = json_incref(json_object_get(file, "holds"));
    if (code == INTERRUPTED || (s->status < 0 && !is_judged))
        (void)tc_files_remove(dir, NULL);
    else
        keep_or_remove(s, task, dir, result != NULL, run);
    json_decref(entry);
    json_decref(result);
    return run;
}

/* Stores the task's result, and takes it. */
static void finish_task(struct sweep *s, struct task *task, json_t *run)
{
    const json_t *point = json_array_get(json_object_get(s->result, "points"), task->index / s->plan->seeds);
    json_array_set_new(json_object_get(point, "runs"), task->index % s->plan->seeds, run);
    s->done++;
}

/* `found`: "between", "most" (the whole range holds), "none" or "unknown". The verdict is that of the worst run that
 * fails the sweep, else that of the run at the largest value, else that of `last`. */
static void finish_bisection(struct sweep *s, struct task *task, json_t *last, const char *found, bool is_bound)
{
    const bool has_value = task->best && strcmp(found, "unknown") != 0;
    json_t *run = json_copy(task->worst ? task->worst : has_value ? task->best : last);
    json_t *measures = has_value ? json_copy(json_object_get(task->best, "measures")) : json_object();
    tc_json_set(measures, TC_SWEEP_LARGEST,
                json_pack("{s:o, s:b, s:s}", "value",
                          has_value ? json_real(tc_sweep_candidate(&s->plan->bisection, task->low)) : json_null(),
                          "processor_bound", is_bound, "found", found));
    tc_json_set(run, "measures", measures);
    json_object_set(run, "trials", task->trials);
    if (!has_value && !tc_json_true(run, "fails")) { /* the question has no answer */
        tc_json_set(run, "verdict", json_string("inconclusive"));
        tc_json_set(run, "exit", json_integer(3));
        tc_json_set(run, "fails", json_boolean(!s->plan->is_allowed[3]));
        tc_json_set(run, "text",
                    json_string(strcmp(found, "none") == 0
                                    ? "the condition does not hold even at the least value"
                                    : "at the least value, a metric of the condition has no data"));
    }
    finish_task(s, task, run);
}

/* Tries the least value, then the greatest, then halves. As with a threshold, a metric without data does not hold. */
static void continue_bisection(struct sweep *s, struct task *task, json_t *run, const json_t *conditions)
{
    const struct tc_sweep_bisection *b = &s->plan->bisection;
    const int64_t code = tc_json_integer(run, "exit");
    bool holds = s->plan->condition_count ? json_array_size(conditions) > 0 : code == 0, has_data = true,
         is_bound = false;
    for (size_t i = 0; i < json_array_size(conditions); i++) {
        holds &= tc_json_true(json_array_get(conditions, i), "met");
        has_data &= tc_json_has(json_array_get(conditions, i), "value");
        is_bound |= tc_json_true(json_array_get(conditions, i), "processor_bound");
    }
    json_t *trial = json_pack("{s:f, s:b, s:b, s:O, s:O*}", "value", tc_sweep_candidate(b, task->step), "holds", holds,
                              "processor_bound", is_bound, "verdict", json_object_get(run, "verdict"), "run",
                              json_object_get(run, "run"));
    json_array_append_new(task->trials, trial);
    for (size_t i = 0; i < json_array_size(task->trials); i++)
        is_bound |= tc_json_true(json_array_get(task->trials, i), "processor_bound");
    if (tc_json_true(run, "fails") && (!task->worst || tc_sweep_is_worse(run, task->worst))) {
        json_decref(task->worst);
        task->worst = json_incref(run);
    }
    if (holds) {
        task->low = task->step;
        json_decref(task->best);
        task->best = json_incref(run);
    } else {
        task->high = task->step;
    }
    if (code > 3 || (!task->best && !has_data))
        finish_bisection(s, task, run, "unknown", is_bound);
    else if (!task->best || task->low == b->steps)
        finish_bisection(s, task, run, task->best ? "most" : "none", is_bound);
    else if (task->step > 0 && task->high - task->low == 1)
        finish_bisection(s, task, run, "between", is_bound);
    else if (s->status < 0 && task->worst) /* stopped, but its failure is kept */
        finish_bisection(s, task, task->worst, "unknown", is_bound);
    else if (s->status == 0) {
        task->step = task->step == 0 ? b->steps : task->low + (task->high - task->low) / 2;
        start_run(s, task);
    }
}

/* Frees what the task owns, unless it goes on with another run. */
static void release_task(struct task *task)
{
    if (task->is_running)
        return;
    json_decref(task->best);
    json_decref(task->worst);
    json_decref(task->trials);
}

static void collect_run(struct sweep *s, const struct tc_jobs_end *end)
{
    struct task *task = end->job;
    assert(task->is_running);
    task->is_running = false;
    json_t *conditions, *run = read_run(s, end, &conditions);
    const int64_t code = run ? tc_json_integer(run, "exit") : EXIT_ERROR;
    if (s->status == 0 && !run)
        stop_sweep(s, tc_error_set(s->err, TC_EMEMORY, "no memory for the result of a run"));
    else if (s->status == 0 && code == EXIT_USAGE && !task->has_begun)
        stop_sweep(s, tc_error_set(s->err, TC_EUSAGE, "%s\n  in: %s", tc_json_string(run, "text"), task->repeat));
    else if (s->status == 0 && code == INTERRUPTED)
        stop_sweep(s, tc_error_set(s->err, TC_EINTERRUPTED, "interrupted"));
    else if ((s->status == 0 || code <= 3) && s->plan->bisection.name[0])
        continue_bisection(s, task, run, conditions);
    else if (s->status == 0 || code <= 3)
        finish_task(s, task, json_incref(run));
    json_decref(conditions);
    json_decref(run);
    release_task(task);
}

/* ---- all runs ---- */

static void start_tasks(struct sweep *s)
{
    while (s->begun < s->plan->point_count * s->plan->seeds) {
        struct task *task = tc_jobs_take(s->pool, s->request->jobs);
        if (!task)
            return;
        task->index = s->begun++;
        task->trials = json_array();
        start_run(s, task);
        release_task(task);
    }
}

static void show_progress(const struct sweep *s)
{
    char line[96];
    snprintf(line, sizeof line, "%u of %u %s", s->done, s->plan->point_count * s->plan->seeds,
             s->plan->bisection.name[0] ? "bisections" : "runs");
    tc_screen_progress(line);
}

int tc_sweep_run(const struct tc_sweep_request *request, json_t *result, struct tc_error *err)
{
    const struct tc_jobs_options options = {.job_size = sizeof(struct task)};
    struct sweep s = {.request = request, .plan = request->plan, .result = result, .err = err};
    s.status = tc_jobs_open(&options, &s.pool, err);
    if (s.status < 0)
        return s.status;
    for (start_tasks(&s); tc_jobs_busy(s.pool) > 0; start_tasks(&s)) {
        struct tc_jobs_end end;
        if (request->shows_progress)
            show_progress(&s);
        const bool has_ended = tc_jobs_wait(s.pool, TC_NEVER_NS, &end);
        if (s.status == 0 && tc_jobs_is_interrupted(s.pool))
            stop_sweep(&s, tc_error_set(err, TC_EINTERRUPTED, "interrupted"));
        if (has_ended)
            collect_run(&s, &end);
    }
    (void)tc_jobs_close(s.pool); /* a late interrupt must not cost the result */
    if (request->shows_progress)
        tc_screen_progress("");
    return s.status;
}
