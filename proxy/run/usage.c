#include "usage.h"

#include "internal.h"
#include "lua/host/api/script.h"
#include "outcome.h"
#include "proxy/base/files/files.h"
#include "proxy/nodes/attach/sampler.h"
#include "proxy/run/session/feed.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The least time between two samples for each directory entry, so that sampling takes about 1 % of a live run. */
#define ENTRY_NS UINT64_C(200000)
/* The real time that a hunt allows for a flood. */
#define FLOOD_REAL_NS UINT64_C(300000000000)

/* ---- sampling ---- */

int tc_run_usage_open(struct tc_run *run, struct tc_error *err)
{
    struct tc_run_usage *u = &run->usage;
    if (!run->request->world->has_processes || !run->session.judge)
        return 0;
    u->series = tc_usage_new(run->session.cluster.n);
    u->sampler = tc_sampler_new(&run->nodes);
    if (!u->series || !u->sampler)
        return tc_error_set(err, TC_EMEMORY, "no memory for the samples of the replicas' resources");
    u->samples = (struct tc_flood_samples){u->series, run->request->control};
    tc_session_meter(&run->session, &(struct tc_meter){.kind = TC_METER_USAGE, .samples = &u->samples});
    tc_metrics_set_usage(run->session.metrics, u->series);
    if (run->request->is_control && run->session.script)
        tc_script_omit_flood(run->session.script);
    return 0;
}

static void take_sample(struct tc_run *run, uint64_t now_ns)
{
    struct tc_run_usage *u = &run->usage;
    struct tc_usage_sample samples[TC_REPLICAS_MAX];
    if (run->request->is_lean && run->scenario->threshold_count == 0 && !tc_run_has_flood(run))
        return; /* nothing would read it */
    const uint64_t rested_ns = now_ns + tc_sampler_read(u->sampler, samples) * ENTRY_NS;
    tc_usage_add(u->series, now_ns, samples);
    const uint64_t next_ns = (now_ns / u->series->interval_ns + 1) * u->series->interval_ns;
    u->due_ns = next_ns > rested_ns ? next_ns : rested_ns;
}

void tc_run_usage_poll(struct tc_run *run, uint64_t now_ns)
{
    if (run->usage.series && run->usage.series->phase != TC_RUN_ENDED && now_ns >= run->usage.due_ns)
        take_sample(run, now_ns);
}

void tc_run_usage_observe(struct tc_run *run, const struct tc_observation *observation)
{
    const bool had_flood = tc_run_has_flood(run);
    if (!run->usage.series)
        return;
    if (observation->kind == TC_OBS_PHASE)
        take_sample(run, observation->time_ns);
    tc_usage_observe(run->usage.series, observation);
    /* Without its faults, a recording does not announce the flood. */
    if (!had_flood && run->request->is_control && run->request->replay && run->usage.series->phase == TC_RUN_DURING)
        run->usage.series->flood_begin_ns = observation->time_ns;
    if (had_flood || !tc_run_has_flood(run))
        return;
    take_sample(run, observation->time_ns);
    if (run->request->extend)
        run->request->extend(run->request->job, FLOOD_REAL_NS);
}

void tc_run_usage_close(struct tc_run *run)
{
    free(run->usage.series);
    free(run->usage.sampler);
}

/* ---- the control run ---- */

/* Only replicas that turncoat starts with fresh data can do the same again. */
static bool can_make_control(const struct tc_run *run)
{
    const struct tc_cluster_spec *cluster = &run->scenario->cluster;
    return !run->request->is_control && !run->request->control && !run->request->interrupt_ends &&
           (tc_run_has_commands(&run->nodes) || (cluster->start && !cluster->data_dir[0]));
}

void tc_run_usage_end(struct tc_run *run, struct tc_run_result *result)
{
    if (!tc_run_has_flood(run))
        return;
    const uint64_t now_ns = run->world->now_ns(run);
    const struct tc_nodeset *byzantine = &tc_engine_faults(run->session.engine)->signed_for;
    tc_flood_measure(run->usage.series, now_ns, &result->flood);
    const enum tc_flood_trend trend = tc_flood_worst_trend(&run->usage.samples, now_ns, byzantine);
    const bool is_suspect =
        trend == TC_TREND_UNBOUNDED || (trend == TC_TREND_STEADY && result->flood.length_ns >= TC_FLOOD_LONG_NS);
    if (!is_suspect || !can_make_control(run) || tc_judge_must_stop(run->session.judge))
        return;
    result->control_ns = run->usage.series->flood_begin_ns + result->flood.length_ns -
                         tc_metrics_phase_begin_ns(run->session.metrics, TC_RUN_DURING);
    char logs[sizeof run->dir + 8];
    snprintf(logs, sizeof logs, "%s/logs", run->dir);
    if (run->recorder) /* a directory that the request names is used again, and logs are appended to */
        (void)tc_files_remove(logs, NULL);
    tc_recorder_discard(run->recorder);
}

/* Recorded faults do not say which of them are the flood, so their control run has none of them. */
static int run_control(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err)
{
    static struct tc_scenario scenario;
    static bool all_faults[TC_TAPE_ITEMS_MAX];
    struct tc_run_request control = *request;
    scenario = *request->scenario;
    scenario.phase_ns[TC_RUN_DURING] = result->control_ns;
    scenario.phase_ns[TC_RUN_AFTER] = scenario.max_wait_ns = 0;
    scenario.is_during_given = true;
    control.scenario = &scenario;
    control.is_control = control.is_lean = control.silent = true;
    control.terminal = false;
    control.outcome = NULL;
    control.monitor = NULL;
    control.junit_path = NULL;
    control.lengths = NULL;
    if (request->replay) {
        assert(request->replay->choice_count <= TC_TAPE_ITEMS_MAX);
        control.left_out = memset(all_faults, true, request->replay->choice_count);
    }
    return tc_run_once(&control, result, err);
}

int tc_run_confirm_growth(const struct tc_run_request *request, struct tc_run_result *result, struct tc_error *err)
{
    static struct tc_flood_levels control;
    struct tc_run_request again = *request;
    assert(result->control_ns > 0 && !request->control);
    if (!request->quiet && !request->silent)
        printf("\ngrowth    is suspected, so the same seed runs without the flood, and then with it again\n\n");
    fflush(stdout);
    const int status = run_control(request, result, err);
    if (status < 0)
        return status;
    if (result->exit_code == tc_error_exit(TC_EINTERRUPTED))
        return tc_error_set(err, TC_EINTERRUPTED, "interrupted");
    control = result->flood;
    again.control = &control;
    if (again.outcome)
        memset(again.outcome, 0, sizeof *again.outcome);
    return tc_run_once(&again, result, err);
}
