/* Makes the runs of a gate: those in virtual time in parallel, live ones alone, those that missed their premise again,
 * until the time is over. */
#include "gate.h"

#include "compare.h"
#include "findings.h"
#include "prune.h"
#include "running.h"

#include "proxy/base/net/loop.h"
#include "reports/out.h"
#include "reports/page/html_links.h"
#include "reports/record/recorder.h"
#include "reports/screen.h"

#include <stdio.h>
#include <string.h>

#define SECOND_NS       UINT64_C(1000000000)
#define PROGRESS_NS     (SECOND_NS / 4)
#define LOG_NS          (60 * SECOND_NS) /* between two lines of progress in a log */
#define FOUND_BYTES_MAX 65536
#define RESTS_MAX       48   /* runs that continue or vary one run */
#define SEED_STEP       1000 /* from a run to its repetition: more than a case has seeds */

struct gate {
    const struct tc_gate_request *request;
    struct tc_gate_result *result;
    struct tc_jobs *pool;
    bool is_exclusive; /* a run takes place with which nothing else may run */
    uint32_t next;     /* the first run that has not begun */
    uint64_t began_ns;
    uint64_t logged_ns; /* last line of progress */
    json_t *shown;      /* object: the headlines that were printed */
    bool is_stopped;    /* all runs were interrupted */
};

/* ---- starting ---- */

static bool needs_machine(const struct gate *g, uint32_t run)
{
    return g->result->cases[g->result->runs[run].at].is_exclusive;
}

/* The job for the next run; NULL: none can start now. */
static struct tc_gate_job *take_job(const struct gate *g)
{
    if (g->next == g->result->run_count || g->is_exclusive || (g->is_stopped && g->request->intercepts))
        return NULL;
    return tc_jobs_take(g->pool, needs_machine(g, g->next) ? 1 : g->request->jobs);
}

static int start_runs(struct gate *g, struct tc_error *err)
{
    for (struct tc_gate_job *job = take_job(g); job; job = take_job(g)) {
        struct tc_gate_run *run = &g->result->runs[g->next];
        const struct tc_suite_case *what = &g->request->cases[run->at];
        int status = tc_recorder_directory(g->request->out_dir, what->run_name, run->seed, job->dir, err);
        if (status == 0)
            status = tc_html_mark_gate(job->dir, g->result->dir, err);
        if (status == 0 && run->args)
            status = tc_gate_write_known(g->request, g->result, job->dir, err);
        if (status == 0)
            status = tc_gate_start(g->request, run, g->pool, job, err);
        if (status < 0)
            return status;
        tc_gate_set_text(&run->dir, job->dir);
        g->is_exclusive = needs_machine(g, g->next);
        job->run = g->next++;
    }
    return 0;
}

/* ---- ending ---- */

/* Plans a run that missed its premise again. The simulation would repeat it to the byte, so it gets another seed. */
static int repeat_run(struct gate *g, uint32_t at, struct tc_error *err)
{
    const struct tc_gate_run old = g->result->runs[at];
    if (old.verdict != TC_GATE_INCONCLUSIVE || !old.can_repeat || old.attempt == g->request->suite->repeats ||
        g->is_stopped)
        return 0;
    struct tc_gate_run *run = tc_gate_add_run(g->result);
    if (!run)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    run->at = old.at;
    run->attempt = old.attempt + 1;
    run->args = json_incref(old.args);
    run->seed = old.seed + SEED_STEP;
    g->result->runs[at].is_repeated = true;
    return 0;
}

/* Plans the case and seed of `old` with further arguments, unless that is planned already. `old` must be a copy,
 * because the runs move. */
static int plan_sequel(struct gate *g, const struct tc_gate_run *old, json_t *args, struct tc_error *err)
{
    for (const struct tc_gate_run *other = g->result->runs; other < g->result->runs + g->result->run_count; other++)
        if (other->at == old->at && other->seed == old->seed && json_equal(other->args, args))
            return 0;
    struct tc_gate_run *run = tc_gate_add_run(g->result);
    if (!run)
        return tc_error_set(err, TC_EMEMORY, "out of memory");
    run->at = old->at;
    run->seed = old->seed;
    run->args = json_incref(args);
    return 0;
}

/* An attack that walks through crash points or experiments ends at a finding, or when its cluster is spent. A fresh
 * cluster gets the rest of the walk. */
static int continue_run(struct gate *g, uint32_t at, struct tc_error *err)
{
    const struct tc_gate_run old = g->result->runs[at];
    uint32_t made = 0;
    for (uint32_t i = 0; i < g->result->run_count; i++)
        made += g->result->runs[i].at == old.at && g->result->runs[i].seed == old.seed;
    if (!old.rest || (old.verdict != TC_GATE_VIOLATED && old.verdict != TC_GATE_KNOWN && old.verdict != TC_GATE_PASSED))
        return 0;
    if (made > RESTS_MAX) {
        tc_gate_omit(&g->result->cases[old.at], TC_GATE_REST, "it was given up after %u runs", made);
        return 0;
    }
    return plan_sequel(g, &old, old.rest, err);
}

/* Looks for the other forms of a new finding at once, so that one --accept covers them. */
static int vary_run(struct gate *g, uint32_t at, struct tc_error *err)
{
    const struct tc_gate_run old = g->result->runs[at];
    int status = 0;
    for (size_t i = 0; status == 0 && old.verdict == TC_GATE_VIOLATED && i < json_array_size(old.variants); i++)
        status = plan_sequel(g, &old, json_array_get(old.variants, i), err);
    return status;
}

/* Prints each finding once, and at once. The gate may take minutes until its summary. */
static void show_finding(const struct gate *g, const char *headline)
{
    TC_AUTO(tc_buf) line = {0};
    tc_buf_escape(&line, TC_ESCAPE_TERMINAL, headline);
    if (!g->request->quiet && !json_object_get(g->shown, tc_buf_get(&line))) {
        json_object_set_new_nocheck(g->shown, tc_buf_get(&line), json_true());
        tc_screen_progress("");
        printf("found     %s\n", tc_buf_get(&line));
        (void)fflush(stdout);
    }
}

/* Those that the list has from this place on. */
static void show_findings(const struct gate *g, uint32_t first)
{
    const struct tc_found_list *list = &g->result->findings;
    for (uint32_t i = first; i < list->count; i++)
        if (tc_found_fails(&list->items[i]))
            show_finding(g, tc_buf_get(&list->items[i].headline));
}

/* The run of a probe that takes place now; NULL: none does. Nothing runs beside it. */
static const struct tc_gate_run *find_probe(const struct gate *g)
{
    const struct tc_gate_run *run = g->is_exclusive ? &g->result->runs[g->next - 1] : NULL;
    return run && g->request->cases[run->at].is_probe ? run : NULL;
}

static void show_probe_findings(const struct gate *g)
{
    const struct tc_gate_run *run = find_probe(g);
    TC_AUTO(tc_buf) text = {0};
    if (run && tc_out_read(run->dir, TC_GATE_FOUND_FILE, FOUND_BYTES_MAX, &text, NULL) == 0)
        for (char *line = text.data, *end; line && (end = strchr(line, '\n')); line = end + 1) {
            *end = '\0';
            show_finding(g, line);
        }
}

static bool is_unreachable(const struct tc_gate_run *run)
{
    return run->exit_code == tc_error_exit(TC_EUNREACHABLE) || run->exit_code == tc_error_exit(TC_EPERMISSION);
}

/* A running cluster keeps a fork or a dead replica, for which later runs would blame their own attacks. */
static void leave_cluster(struct gate *g, const struct tc_gate_run *run)
{
    g->is_stopped = true;
    snprintf(g->result->missing, sizeof g->result->missing, "%s",
             is_unreachable(run) ? "the running cluster could not be intercepted"
                                 : "a finding may have spoiled the running cluster");
}

static int end_run(struct gate *g, const struct tc_jobs_end *end, struct tc_error *err)
{
    const struct tc_gate_job *job = end->job;
    struct tc_gate_run *run = &g->result->runs[job->run];
    run->seconds = (double)end->took_ns / 1e9;
    run->exit_code = end->exit_code;
    g->is_exclusive = false;
    const uint32_t found_count = g->result->findings.count;
    tc_gate_read_outcome(g->request, tc_gate_last_line(end), g->result, job->run);
    show_findings(g, found_count);
    /* An interrupt that came from this gate says nothing about the run. */
    if (g->is_stopped && run->verdict == TC_GATE_ERROR)
        run->verdict = TC_GATE_NOT_RUN;
    if (run->is_other && run->dir) /* only its times count; it may lack any, which is said */
        run->verdict = run->exit_code == 130 ? TC_GATE_NOT_RUN : TC_GATE_PASSED;
    if (g->request->intercepts && !g->is_stopped && (run->verdict == TC_GATE_VIOLATED || is_unreachable(run)))
        leave_cluster(g, run);
    if (g->request->intercepts)
        g->is_stopped |= tc_gate_note_change(g->result, g->result->cases[run->at].name, job->dir);
    tc_gate_check_fit(g->request, job->dir, &g->result->cases[run->at], run);
    int status = repeat_run(g, job->run, err);
    if (status == 0)
        status = vary_run(g, job->run, err);
    return status < 0 ? status : continue_run(g, job->run, err);
}

/* Interrupts all runs. They write their reports, and stop the clusters that they started. */
static void stop_runs(struct gate *g)
{
    tc_jobs_stop(g->pool);
    g->is_stopped = true;
}

/* ---- the loop ---- */

/* A log shows nothing for minutes otherwise, and some CI services end such a job. */
static void show_progress(struct gate *g)
{
    char line[256], first[TC_NAME_MAX + 24] = "";
    uint32_t failed = 0;
    const uint64_t now_ns = tc_loop_clock_ns();
    show_probe_findings(g);
    if (g->request->quiet || (!g->request->terminal && now_ns - g->logged_ns < LOG_NS))
        return;
    for (const struct tc_gate_run *run = g->result->runs; run < g->result->runs + g->next; run++)
        if (run->exit_code >= 0 && !run->is_repeated && tc_gate_fails(run->verdict) && failed++ == 0)
            snprintf(first, sizeof first, " (the first was %s)", g->result->cases[run->at].scenario);
    const char *running = "";
    for (uint32_t i = 0; i < g->next && !*running; i++)
        if (g->result->runs[i].exit_code < 0)
            running = g->result->cases[g->result->runs[i].at].scenario;
    snprintf(line, sizeof line, "%u of %u runs have ended, %u did not pass%s · %.0f s%s%s",
             g->next - tc_jobs_busy(g->pool), g->result->run_count, failed, first, (double)(now_ns - g->began_ns) / 1e9,
             *running ? " · running " : "", running);
    g->logged_ns = now_ns;
    if (g->request->terminal) {
        tc_screen_progress(line);
    } else {
        printf("          %s\n", line);
        fflush(stdout);
    }
}

/* What is left of the budget; TC_NEVER_NS: there is none to watch. */
static uint64_t find_budget_left_ns(const struct gate *g)
{
    const uint64_t spent_ns = tc_loop_clock_ns() - g->began_ns;
    if (g->request->budget_ns == 0 || g->is_stopped)
        return TC_NEVER_NS;
    return spent_ns < g->request->budget_ns ? g->request->budget_ns - spent_ns : 0;
}

/* The time until the next line of progress; TC_NEVER_NS: none is shown. */
static uint64_t find_progress_wait_ns(const struct gate *g)
{
    const uint64_t period_ns = g->request->terminal ? PROGRESS_NS : LOG_NS;
    const uint64_t silent_ns = tc_loop_clock_ns() - g->logged_ns;
    if (g->request->quiet)
        return TC_NEVER_NS;
    if (find_probe(g))
        return PROGRESS_NS;
    return silent_ns < period_ns ? period_ns - silent_ns : 0;
}

static void note_interrupt(struct gate *g)
{
    g->result->interrupted = true;
    g->is_stopped = true;
    snprintf(g->result->missing, sizeof g->result->missing, "the gate was interrupted");
}

static void note_budget(struct gate *g)
{
    snprintf(g->result->missing, sizeof g->result->missing, "the budget of %.0f s was over",
             (double)g->request->budget_ns / 1e9);
}

/* Waits for the end of a run, an interrupt, the end of the budget, or the next line of progress. */
static int await_run(struct gate *g, struct tc_error *err)
{
    struct tc_jobs_end end;
    const uint64_t budget_ns = find_budget_left_ns(g);
    const uint64_t progress_ns = find_progress_wait_ns(g);
    const bool has_ended = tc_jobs_wait(g->pool, budget_ns < progress_ns ? budget_ns : progress_ns, &end);
    if (tc_jobs_is_interrupted(g->pool))
        note_interrupt(g);
    if (find_budget_left_ns(g) == 0) {
        note_budget(g);
        stop_runs(g);
    }
    return has_ended ? end_run(g, &end, err) : 0;
}

static int make_runs(struct gate *g, struct tc_error *err)
{
    const struct tc_jobs_options options = {.job_size = sizeof(struct tc_gate_job)};
    int status = tc_jobs_open(&options, &g->pool, err);
    if (status < 0)
        return status;
    status = start_runs(g, err);
    while (status == 0 && tc_jobs_busy(g->pool) > 0) {
        show_progress(g);
        status = await_run(g, err);
        if (status == 0)
            status = start_runs(g, err);
    }
    stop_runs(g); /* runs are left only after an error */
    while (tc_jobs_busy(g->pool) > 0) {
        show_progress(g);
        (void)await_run(g, NULL);
    }
    if (tc_jobs_close(g->pool))
        note_interrupt(g);
    return status;
}

/* Says of each run that did not end why. */
static void explain_missing(struct tc_gate_result *r)
{
    for (uint32_t i = 0; i < r->run_count; i++)
        if (r->runs[i].verdict == TC_GATE_NOT_RUN)
            tc_gate_set_text(&r->runs[i].text, r->missing);
}

/* Comparisons that were not made are no passes. */
static void report_uncompared(const struct tc_gate_request *request, struct tc_gate_result *result, const char *why)
{
    const enum tc_gate_verdict verdict = result->interrupted ? TC_GATE_NOT_RUN : TC_GATE_ERROR;
    for (uint32_t i = request->first_compared; i < result->case_count; i++)
        (void)tc_gate_add_finding(result, i, verdict, NULL, why, NULL, NULL);
}

/* The known findings, the suite, and then the trials that its findings need. A known finding whose attack may get a
 * validator punished must not precede the harmless cases. */
static int make_all_runs(struct gate *g, struct tc_error *err)
{
    const uint64_t deadline_ns = g->request->budget_ns > 0 ? g->began_ns + g->request->budget_ns : TC_NEVER_NS;
    int status = tc_gate_write_known(g->request, g->result, g->result->dir, err);
    if (status == 0)
        status = tc_gate_announce(g->request, g->result, err);
    if (status == 0 && !tc_gate_may_punish(g->request))
        status = tc_gate_try_first(g->request, g->result, deadline_ns, err);
    g->is_stopped = g->result->missing[0] != '\0';
    if (status == 0 && !g->result->interrupted)
        status = make_runs(g, err);
    if (status == 0)
        status = tc_gate_try_further(g->request, g->result, deadline_ns, err);
    if (g->result->interrupted)
        note_interrupt(g);
    else if (find_budget_left_ns(g) == 0)
        note_budget(g);
    return status;
}

int tc_gate(const struct tc_gate_request *request, struct tc_gate_result *result, struct tc_error *err)
{
    struct gate gate = {.request = request, .result = result, .began_ns = tc_loop_clock_ns()};
    gate.logged_ns = gate.began_ns;
    int status = tc_gate_plan(request, result, err);
    if (status < 0)
        return status;
    gate.shown = json_object();
    status = make_all_runs(&gate, err);
    json_decref(gate.shown);
    tc_screen_progress("");
    if (status < 0)
        snprintf(result->missing, sizeof result->missing, "a run could not be started");
    explain_missing(result);
    if (status < 0 || result->interrupted)
        report_uncompared(request, result, result->missing);
    else if ((status = tc_gate_compare(request, result, err)) < 0)
        report_uncompared(request, result, err->text);
    result->seconds = (double)(tc_loop_clock_ns() - gate.began_ns) / 1e9;
    const int concluded = tc_gate_conclude(request, result, status < 0 ? NULL : err);
    tc_gate_judge(result);
    tc_gate_note_coverage(result);
    tc_gate_note_waivers(request, result);
    tc_gate_note_quarantine(request, result);
    if (!request->keeps_files)
        tc_gate_prune(request, result);
    return status < 0 ? status : concluded;
}
